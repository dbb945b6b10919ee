/*
 * uplink_journal.h: the file in which a stream keeps its frames.
 *
 * Module: recorder/stream. Spec: spec/uplink_journal.md 1, 4 and 5. It is
 * opened on the event loop and then belongs to the worker of its stream.
 */
#ifndef QRESD_UPLINK_JOURNAL_H
#define QRESD_UPLINK_JOURNAL_H

#include "journal_record.h"

struct uplink_journal {
    char *directory;
    int lock;
    /* The synced content, from which a deleted file is written again. */
    struct qres_buffer image;
    bool must_rewrite;
    uint64_t message_count; /* that are synced */
};

/*
 * Locks and reads the journal of a stream. Returns 0, QRES_E_IO,
 * QRES_E_VERSION or QRES_E_MEMORY. Close it and free `found` in either case.
 */
int uplink_journal_open(struct uplink_journal *journal, const char *state,
                        const char *stream, struct journal_contents *found,
                        struct fault *fault);
/*
 * Keeps a damaged journal under another name, logs that, and continues with
 * its first `kept_size` bytes. Returns 0, QRES_E_IO or QRES_E_MEMORY.
 */
int uplink_journal_set_aside(struct uplink_journal *journal, const char *stream,
                             size_t kept_size, struct fault *fault);
/* Both sync. After an error, the same call may be repeated. */
int uplink_journal_append(struct uplink_journal *journal,
                          struct qres_cell records, uint64_t message_count,
                          struct fault *fault);
int uplink_journal_replace(struct uplink_journal *journal,
                           struct qres_cell records, struct fault *fault);
void uplink_journal_close(struct uplink_journal *journal);

#endif
