/*
 * tail_link.h: rows of a -tail that are still in a recorder's log.
 *
 * Module: file/wal. Spec: spec/wal.md 7. The header of such a tail has a random
 * number, its link, which the records repeat. Replacing the header therefore
 * cancels them all at once.
 */
#ifndef QRES_TAIL_LINK_H
#define QRES_TAIL_LINK_H

#include "shared_log_writer.h"

/* A new link; 0 if the system has no random bytes. */
uint64_t tail_link_make(void);

/*
 * Adds rows that belong at `offset` of the text of a tail to the next commit.
 * `path` is STATE/archive/STREAM/FILE-tail. Returns as shared_log_add().
 */
int tail_link_log(struct shared_log_writer *log, const char *path,
                  uint64_t link, uint64_t offset, struct qres_cell rows,
                  struct fault *fault);
/* The link of a record, or 0. Its name is "STREAM/FILE-tail LINK". */
uint64_t tail_link_of(const struct shared_log_record *record);

/* Collects the records of a tail. A path outside an archive has none. */
int tail_link_collect(const char *path, uint64_t link,
                      struct qres_buffer *records, struct fault *fault);
/* Appends to `text` what it lacks of them. Returns 0 or QRES_E_MEMORY. */
int tail_link_apply(const struct qres_buffer *records,
                    struct qres_buffer *text);

#endif
