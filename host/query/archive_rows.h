/*
 * archive_rows.h: rows of several days, one file behind the other.
 *
 * Host room: archive.
 */
#ifndef QRES_ARCHIVE_ROWS_H
#define QRES_ARCHIVE_ROWS_H

#include "archive.h"
#include "files_door.h"

/* Filled in are the wish, the form, `take` and its context; the rest is 0. */
struct archive_rows {
    struct qres_selection wish;
    enum qres_form form;
    /* Not 0 ends the work. */
    int (*take)(void *context, const void *bytes, size_t size);
    void *context;
    uint64_t count;            /* of all that were taken */
    char misfit[200];          /* why the last file has nothing of the wish */
    struct qres_buffer head;   /* the line with names that was taken last */
    struct qres_buffer begun;  /* that of this file */
    struct qres_counts counts; /* of the last file */
    bool is_past_head;
    bool has_rows; /* of this file, that were taken */
};

/*
 * NULL, and no error, for a file without rows yet, or that became too old since
 * it was listed.
 */
int archive_rows_open(struct archive_rows *rows, struct qres_file **file,
                      const char *path, struct qres_error *error);
/*
 * What is wanted of a file. In CSV the names stand above the first rows, and
 * where they change. QRES_E_ARG: it does not have what is wanted; others may.
 */
int archive_rows_take(struct archive_rows *rows, const char *path,
                      struct qres_error *error);
/* The names of the last file, if they were not taken yet. */
int archive_rows_head(struct archive_rows *rows);
void archive_rows_free(struct archive_rows *rows);

/*
 * The files of the days from `start` to `stop`, which may be NULL. If there are
 * none, the latest: an answer without rows has the names of its columns, too.
 */
int archive_rows_list(struct archive_list *list, const char *state,
                      const char *stream, const char *start, const char *stop,
                      struct fault *fault);

#endif
