/*
 * alert_journal.h: the file STATE/alerts/journal.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#ifndef QRESD_ALERT_JOURNAL_H
#define QRESD_ALERT_JOURNAL_H

#include "alert_list.h"

/* Adds the valid records to `list`. False if the file could not be read. */
bool alert_journal_read(const char *state, struct alert_list *list);
/* Appends records, and compacts the file if due. Blocks. False on failure. */
bool alert_journal_append(const char *state, const struct qres_buffer *records,
                          bool needs_sync);

#endif
