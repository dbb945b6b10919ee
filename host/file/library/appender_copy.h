/*
 * appender_copy.h: carries error bounds over to a copy of the rows.
 *
 * Module: file/library.
 */
#ifndef QRES_HOST_APPENDER_COPY_H
#define QRES_HOST_APPENDER_COPY_H

#include "qres-files.h"

struct ArrowArrayStream;
struct fault;
struct file_growth;

typedef int append_check(struct file_growth *growth, struct fault *fault);

/*
 * Raises bounds[places[i]] to the largest error bound of each field i of a
 * known file. Without `places`, it raises bounds[i].
 */
int files_raise_bounds(const struct qres_file *file, const uint32_t *places,
                       double *bounds, struct fault *fault);
/* The same for a binding; `bounds` has one item for each field. */
int files_read_bounds(const struct qres_file *file, double *bounds,
                      struct qres_error *error);
/*
 * Declares the error that the new values of a column already have. In a new
 * file whose plan has fields, it must precede the first row group.
 */
void appender_keep_bound(struct qres_appender *appender, uint32_t column,
                         double bound);
/* Announces the rows of a new file, so that the last ones need no copy. */
void appender_expect_rows(struct qres_appender *appender, uint64_t count);
/* Sets the `check` of its pack jobs, and its context. */
void appender_check_with(struct qres_appender *appender, append_check *check,
                         void *context);
/*
 * Gives pushed rows the formats of a text table (new_rows.h). They must not be
 * synced, because they are compared with the file only when they enter it.
 */
void appender_convert_rows(struct qres_appender *appender);

struct arrow_copy {
    const double *bounds; /* of a new file, one per column; or NULL */
    append_check *check;  /* or NULL */
};

/* qres_arrow_write with these settings. */
int arrow_import_copy(const char *path, struct ArrowArrayStream *stream,
                      const struct qres_plan *plan,
                      const struct qres_options *options,
                      const struct arrow_copy *copy, struct qres_error *error);

#endif
