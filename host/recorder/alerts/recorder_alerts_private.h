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
 * and changes nothing, without memory.
 */
bool alert_list_put(struct alert_list *list, const struct alert *alert);
bool alert_is_correction(const struct alert *alert);

/* Whether it is about the rows of its stream, not the recorder or a swarm. */
static inline bool alert_is_of_rows(const struct alert_key *key) {
    return key->kind == ALERT_RULE ||
           (key->node == 0 && !alert_is_failure(key->kind));
}
/* STREAM, or with a device STREAM, a tab and DEVICE. Returns `out`. */
const char *alert_drop_name(const char *stream, const char *device,
                            char out[2 * ALERT_TEXT_SIZE]);
/* Whether those names include the stream, or the device of the series. */
bool alert_is_dropped(const struct name_table *names, const char *stream,
                      const char *series);
/* Removes the past alerts of those, and can flag the active ones. */
void alert_list_drop(struct alert_list *list, const struct name_table *names,
                     bool flags_active);

/* Like `discarded_s`, but also for a journal that does not record it. */
int64_t alert_list_discarded_s(const struct alert_list *list);

/* ==== Alert journal (alert_journal.c) ===================================== */

/* The starts of the lines that are not records. */
#define JOURNAL_DISCARDED "discarded\t"
#define JOURNAL_DROPPED   "dropped\t"
#define JOURNAL_MARKED    "marked\t"
#define JOURNAL_STORED    "stored\t"

/* Expands the line at `*at`, and moves past it. False if it is invalid. */
bool alert_journal_line(struct qres_cell file, size_t *at,
                        char line[ALERT_RECORD_SIZE]);
/* Appends records, if there are any. Blocks. False on failure. */
bool alert_journal_append(struct alert_journal *journal, const char *state,
                          const struct qres_buffer *records, bool needs_sync);
bool alert_journal_is_large(const struct alert_journal *journal);

/* ==== Alert history (alert_history.c) ===================================== */

/* Stores what follows the last `stored` line. `result` must be zeroed. */
int alert_history_store(const char *state, struct qres_cell file,
                        struct history_result *result);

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
/* Adapts an active incident that an earlier release has saved. */
void incident_restore(struct alert *alert);
/* Anomalies join until `until_s`; it stays active for at least `hold_s`. */
void incident_prolong(struct alert *alert, int64_t until_s, int64_t hold_s);

/* ==== Excursions (excursions.c) =========================================== */

#define EXCURSION_MAX    8 /* of an incident; they fit into a record */
#define INCIDENT_ONSET_S (3 * 86400) /* in which a slow fault develops */

enum {
    EXCURSION_FAR = 1,    /* from its usual range, now */
    EXCURSION_LASTING = 2 /* or reported again, so its end is reported too */
};

/* The line of the journal that precedes that of an incident. Zeroed is none. */
struct excursion_record {
    struct excursion items[EXCURSION_MAX];
    uint64_t alert_id;
    int64_t cleared_s;
    uint8_t count;
};

/* Adds the column's excursion. True if it is new; `found` is then invalid. */
bool excursion_begin(struct alert_store *store, const struct alert *found,
                     const char *column,
                     const struct incident_reading *reading);
/* Updates a listed incident in place, and can replace it. */
void excursion_observe(struct alert_store *store, struct alert *alert,
                       const char *column,
                       const struct incident_reading *reading);
/* Whether the value is far from the column's usual range. */
bool excursion_includes(const struct alert *alert, const char *column,
                        double value);
bool excursion_is_outside(const struct alert *alert, const char *column);
bool excursion_is_far(const struct alert *alert, const char *column);
/* Whether any excursion has one of these flags. */
bool excursions_have(const struct incident *incident, unsigned flags);
/* Whether to save the incident now. */
bool excursions_are_due(const struct alert *alert, int64_t now_s);
/* Adds the readings to a report that has its column. */
void excursions_describe(const struct alert *alert,
                         struct incident_report *report);

/* Writes a line as alert_format() does, or returns 0 if none is needed. */
size_t excursions_format(const struct alert *alert,
                         char out[ALERT_RECORD_SIZE]);
/* False, and changes nothing, if the line is of another kind. */
bool excursions_parse(char *line, struct excursion_record *record);
/* Lends a record to the alert on the next line, if it belongs to that. */
void excursions_attach(struct excursion_record *record, struct alert *alert);

#endif
