/*
 * appender.h: what the functions of qres-files.h that write share.
 *
 * Host room: file. Whatever comes in becomes text of a table, which waits in
 * memory until it is worth a group, and in PATH-tail if it was synced before.
 */
#ifndef QRES_FILE_APPENDER_H
#define QRES_FILE_APPENDER_H

#include "c_locale.h"
#include "cells_text.h"
#include "fold.h"
#include "threads.h"

struct qres_appender {
    char *path;
    char *target; /* `path`, or what will get that name */
    char *max_error;
    struct qres_buffer bounds; /* max_error, with text columns exempted */
    char *note;
    char *time;
    char *time_format;
    uint64_t mode;
    struct pack_job wish;
    struct qres_threads *threads;
    struct cells_text cells; /* without columns if the plan has none */
    struct output out;       /* of NEW and REPLACE: the target */
    struct row_tail tail;    /* of APPEND */
    struct qres_buffer text; /* what waits */
    uint8_t kind;            /* of it: enum row_kind */
    uint8_t head_lines;      /* of it */
    uint64_t rows;           /* in it, about */
    bool fits;               /* it was held against the file */
    bool is_pushed;          /* it is in the layout of appender_align */
    bool is_finished;
    struct c_locale locale;
};

/*
 * Each function of the door begins with appender_enter and returns what
 * appender_leave makes of the fault.
 */
void appender_enter(struct qres_appender *appender, struct fault *fault);
int appender_leave(struct qres_appender *appender, const struct fault *fault,
                   struct qres_error *error);

/* Text of another kind follows: what waits goes into the file first. */
int appender_begin(struct qres_appender *appender, uint8_t kind,
                   uint8_t head_lines, struct fault *fault);
/*
 * Rows by name follow, below this head; it is written if nothing waits. On an
 * error the caller cuts the text to *before.
 */
int appender_head(struct qres_appender *appender, struct qres_cell head,
                  uint32_t lines, size_t *before, struct fault *fault);
/*
 * Prepares for pushed rows while nothing waits: sets the layout of `cells` to
 * that of the target file and begins the text with the matching header row.
 */
int appender_align(struct qres_appender *appender, struct fault *fault);
/* So many rows were added; on an error the caller takes them back. */
int appender_settle(struct qres_appender *appender, uint64_t row_count,
                    struct fault *fault);
/* Puts the whole rows, or with `all` everything, into the file. */
int appender_fold(struct qres_appender *appender, bool all,
                  struct fault *fault);

#endif
