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
/* The link in the name of a record, "STREAM/FILE-tail LINK"; or 0. */
uint64_t tail_link_of(const char *name);

/* Adds a record to the collected ones, which are its context. */
shared_log_visit tail_link_keep;
/* Collects the records of a tail. A path outside an archive has none. */
int tail_link_collect(const char *path, uint64_t link,
                      struct qres_buffer *records, struct fault *fault);
/*
 * Appends to `text` what it lacks of them, and sets `begin` to the first byte
 * that they cover. Returns 0, QRES_E_MEMORY, or QRES_E_DATA if it completed the
 * text although rows were missing.
 */
int tail_link_apply(const struct qres_buffer *records, struct qres_buffer *text,
                    size_t *begin);

#endif
