/*
 * alert_journal.h: the file STATE/alerts/journal.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#ifndef QRESD_ALERT_JOURNAL_H
#define QRESD_ALERT_JOURNAL_H

#include "alert_list.h"
#include "name_table.h"

/* What a writer knows about the file. Zeroed is a start. */
struct alert_journal {
    struct name_table phrases;
    struct u32_array offsets; /* in the file, numbered like the phrases */
    uint64_t inode;
    uint64_t size; /* after this writer's last change */
    uint64_t compacted_size;
};

/* Expands the line at `*at`, and moves past it. False if it is invalid. */
bool alert_journal_line(struct qres_cell file, size_t *at,
                        char line[ALERT_RECORD_SIZE]);
/* Adds the valid records to `list`. False if the file could not be read. */
bool alert_journal_read(const char *state, struct alert_list *list);
/* Appends records, and compacts the file if due. Blocks. False on failure. */
bool alert_journal_append(struct alert_journal *journal, const char *state,
                          const struct qres_buffer *records, bool needs_sync);
/* Forgets the phrases. The journal stays usable. */
void alert_journal_free(struct alert_journal *journal);

#endif
