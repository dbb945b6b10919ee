/*
 * deletion_notice.h: notifies running recorders of a deletion.
 *
 * Module: store/archive. Spec: spec/deletion.md 3.1 and 5.
 */
#ifndef QRES_HOST_DELETION_NOTICE_H
#define QRES_HOST_DELETION_NOTICE_H

#include <stdbool.h>

#include "state_paths.h"

#define DROP_NOTICE_DIRECTORY "%s/dropped"
#define PURGE_REQUEST_PATH    "%s/deletes/.purge"

/* Series that no longer exist. Zeroed is empty. */
struct drop_notice {
    char stream[STREAM_NAME_SIZE];
    struct name_table keys; /* empty: the whole stream */
    struct name_table fields;
};

int drop_notice_write(const struct drop_notice *notice, const char *state,
                      struct fault *fault);
/* QRES_E_DATA if it is damaged or missing. Free the notice in any case. */
int drop_notice_read(struct drop_notice *notice, const char *path,
                     struct fault *fault);
void drop_notice_free(struct drop_notice *notice);

/*
 * Under the deletion lock: requests that recorders close the day files of a
 * stream and buffer its rows. Returns a descriptor or an error.
 */
int deletion_pause_begin(const char *state, const char *stream,
                         struct fault *fault);
void deletion_pause_end(const char *state, int descriptor);
/* The stream of the current request, or "". */
void deletion_pause_find(const char *state, char stream[STREAM_NAME_SIZE]);
/* Whether a request applies to a stream, which may be a part of a table. */
bool deletion_pause_covers(const char *requested, const char *stream);

#endif
