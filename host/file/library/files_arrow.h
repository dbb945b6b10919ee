/*
 * files_arrow.h: Arrow import and export for the language bindings.
 *
 * Module: file/library.
 */
#ifndef QRES_HOST_FILES_ARROW_H
#define QRES_HOST_FILES_ARROW_H

#include <stdbool.h>

#include "qres-schema.h"

struct ArrowArray;
struct ArrowArrayStream;
struct ArrowSchema;
struct scan_source;

/* ==== Arrow import (arrow_import.c) ======================================= */

/*
 * qres_arrow_write for producers that push their batches. The arguments and
 * errors are those of qres_arrow_write. After an error, only arrow_import_close
 * may be called.
 */

struct arrow_import;

/*
 * Checks the types, level, error bounds and timestamp column without touching a
 * file, and flattens `schema`. `path` is for messages; `plan` and `options` are
 * required.
 */
int arrow_import_check(const char *path, struct ArrowSchema *schema,
                       const struct qres_plan *plan,
                       const struct qres_options *options,
                       struct qres_error *error);

/*
 * Takes over `schema` and sets `*import`, even on failure. `path` must stay
 * valid until arrow_import_close.
 */
int arrow_import_open(struct arrow_import **import, const char *path,
                      struct ArrowSchema *schema, const struct qres_plan *plan,
                      const struct qres_options *options,
                      struct qres_error *error);

/* Takes over `batch`, even on failure. */
int arrow_import_push(struct arrow_import *import, struct ArrowArray *batch,
                      struct qres_error *error);

int arrow_import_finish(struct arrow_import *import, struct qres_error *error);

/* Without arrow_import_finish, the file stays unchanged. Accepts NULL. */
void arrow_import_close(struct arrow_import *import);

/* ==== Files Arrow (files_arrow.c) ========================================= */

/* qres_file_arrow with adjustments, for the language bindings. */

/* Changes to the schema of one column. Zeroed: none. */
struct arrow_request {
    const char *name;
    const char *zone;
    const struct qres_logical *type; /* must outlive the stream */
    bool is_for_polars;
    bool is_plain; /* nullable and not categorical, which saves a pass */
};

/*
 * As qres_file_arrow.
 *
 *   requests  in  [chosen columns]  copied; or NULL
 *   note      in  must outlive the stream; NULL: that of the file
 */
int files_arrow(const struct scan_source *source,
                const struct qres_selection *selection,
                const struct arrow_request *requests, const char *note,
                struct ArrowArrayStream *stream, struct qres_error *error);

/* The next two accept only streams of files_arrow. */
const struct qres_error *
files_arrow_error(const struct ArrowArrayStream *stream);
/* Sets a function that is called after the stream has been released. */
void files_arrow_on_release(struct ArrowArrayStream *stream,
                            void (*call)(void *context), void *context);

#endif
