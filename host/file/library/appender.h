/*
 * appender.h: what the functions of qres-files.h that write share.
 *
 * Module: file/library. A new file whose plan has fields is encoded as the
 * batches come. All other rows wait in memory until they are worth a row group,
 * and in PATH-tail once they are synced: as batches for a typed table, else as
 * text.
 */
#ifndef QRES_FILE_APPENDER_H
#define QRES_FILE_APPENDER_H

#include "c_locale.h"
#include "csv_format.h"
#include "fold.h"
#include "threads.h"
#include "typed_packer.h"

/* How pushed rows are printed for a text table. */
struct text_layout {
    struct format_writer writer;    /* with the plan's fields */
    struct qres_logical *plain;     /* [writer.count] zeroed types */
    struct printed_column *printed; /* [writer.count] */
    struct qres_buffer head;        /* names, and units if there are any */
    uint32_t head_lines;
    uint32_t *sources; /* [width] a field or LAYOUT_ABSENT; NULL: in order */
    uint32_t width;    /* cells of a row */
    size_t row_max;    /* bytes, with the line ending */
};
#define LAYOUT_ABSENT UINT32_MAX

enum appender_target { TARGET_NONE, TARGET_TYPED, TARGET_OTHER };

struct qres_appender {
    char *path;
    char *target; /* `path`, or what will get that name */
    char *max_error;
    struct qres_buffer bounds; /* max_error, with text columns exempted */
    char *time;
    char *time_format;
    uint64_t mode;
    struct pack_job wish;
    struct qres_threads *threads;
    bool has_level;             /* the plan names one */
    struct batch_schema plan;   /* without columns if the plan has none */
    uint64_t pushed;            /* rows so far; messages count from the first */
    struct typed_packer packer; /* of a new file whose plan has fields */
    struct fault broken;        /* what stopped that packer */
    enum appender_target found; /* see appender_find_target */
    struct batch_schema table;  /* of the batches that wait */
    struct batch_columns converted;
    struct text_layout layout;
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

/* Of timestamps whose field has none, until logical types are declared. */
extern const char appender_default_zone[];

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
/* appender_layout.c: prints pushed rows as the target's text table has them. */
int appender_put_text(struct qres_appender *appender,
                      const struct qres_batch *batch, struct fault *fault);
void appender_layout_free(struct text_layout *layout);

/* appender_batches.c */
static inline bool appender_is_direct(const struct qres_appender *appender) {
    return appender->mode != QRES_APPEND && appender->plan.count != 0;
}
/* Sets `found`, and `table` for a typed table. Nothing may wait. */
int appender_find_target(struct qres_appender *appender, struct fault *fault);
/*
 * Adds rows of the schema `given` to a typed table, all or none. `found` must
 * be up to date and not TARGET_OTHER. A check adds nothing, and is for a direct
 * appender only.
 */
int appender_put_batch(struct qres_appender *appender,
                       const struct batch_schema *given,
                       const struct qres_batch *batch, bool is_check,
                       struct fault *fault);
int appender_finish_direct(struct qres_appender *appender, struct fault *fault);

/* So many rows were added; on an error the caller takes them back. */
int appender_settle(struct qres_appender *appender, uint64_t row_count,
                    struct fault *fault);
/* Puts the whole rows, or with `all` everything, into the file. */
int appender_fold(struct qres_appender *appender, bool all,
                  struct fault *fault);

#endif
