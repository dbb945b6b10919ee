/*
 * files_arrow.h: qres_file_arrow with adjustments, for the language bindings.
 *
 * Module: file/library.
 */
#ifndef QRES_FILES_ARROW_H
#define QRES_FILES_ARROW_H

#include <stdbool.h>

#include "scan_reader.h"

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
