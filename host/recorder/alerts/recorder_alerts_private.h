/*
 * recorder_alerts_private.h: declarations that only this module uses.
 *
 * Module: recorder/alerts. Other modules include recorder_alerts.h.
 */
#ifndef QRES_HOST_RECORDER_ALERTS_PRIVATE_H
#define QRES_HOST_RECORDER_ALERTS_PRIVATE_H

#include "recorder_alerts.h"

/* ==== Alert list (alert_list.c) =========================================== */

/*
 * Copies an alert, which replaces the active one with its key. Returns false,
 * and changes nothing, without memory or beyond ALERT_ACTIVE_MAX.
 */
bool alert_list_put(struct alert_list *list, const struct alert *alert);

/* The active or the past incidents of a device. The visitor changes none. */
void alert_list_visit_key(struct alert_list *list, const struct alert_key *key,
                          bool is_active, alert_visitor *visit, void *context);
void alert_list_free(struct alert_list *list);

/* ==== Alert journal (alert_journal.c) ===================================== */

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

/* ==== Alert marks (alert_marks.c) ========================================= */

/* Returns 0 or QRES_E_MEMORY. */
int alert_marks_apply(struct alert_marks *marks,
                      const struct mark_change *change);

/* ==== Alert store (alert_store.c) ========================================= */

/* Removes a mark at once, if it exists, and saves that later. */
void alert_store_unmark(struct alert_store *store, uint64_t id);

/* ==== Incidents (incidents.c) ============================================= */

#define INCIDENT_SEPARATOR "\x1f" /* follows each entry of a list */

/* A fault has ended, and no longer keeps its incident active. */
void incident_release(struct alert_store *store, const struct alert *fault);

#endif
