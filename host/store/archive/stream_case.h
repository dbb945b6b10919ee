/*
 * stream_case.h: keeps streams apart on file systems that ignore case.
 *
 * Module: store/archive. Spec: spec/series.md 5.1. A stream is stored under its
 * *usual* name or, if the file system would confuse that with another stream,
 * under its *alias*. All files of the stream have that stored name, so only the
 * code that looks up or displays a name needs to know about aliases.
 */
#ifndef QRES_HOST_STREAM_CASE_H
#define QRES_HOST_STREAM_CASE_H

#include "state_paths.h"

/* Zeroed but for `state`. It saves listing STATE/archive for each stream. */
struct stream_locator {
    const char *state;
    struct name_table listed; /* exact names of directories */
};

/* The usual name for an alias. Any other name is copied. */
void stream_case_usual(const char *stored, char out[STREAM_NAME_SIZE]);

/*
 * Replaces a usual name with the stored name of that stream, which need not
 * exist. Returns 0, QRES_E_LIMIT if it requires an alias that would be too
 * long, QRES_E_IO or QRES_E_MEMORY.
 */
int stream_case_locate(struct stream_locator *locator,
                       char name[STREAM_NAME_SIZE], struct fault *fault);

/*
 * If the file system ignores case, creates the directory of a located stream,
 * without a sync. A writer calls it before it accepts rows. Returns 0,
 * QRES_E_STATE if another stream has the directory, QRES_E_IO or QRES_E_MEMORY.
 */
int stream_case_reserve(struct stream_locator *locator, const char *stored,
                        struct fault *fault);

static inline void stream_locator_free(struct stream_locator *locator) {
    name_table_free(&locator->listed);
}

#endif
