/*
 * alert_list.h: active and past alerts in memory, and their text records.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#ifndef QRESD_ALERT_LIST_H
#define QRESD_ALERT_LIST_H

#include <stdbool.h>

#include "buffer.h"

#define ALERT_ACTIVE       INT64_MAX /* in place of an end */
#define ALERT_ACTIVE_MAX   10000
#define ALERT_PAST_MAX     1000 /* faults, and as many anomalies and storms */
#define ALERT_TEXT_SIZE    400  /* of each string; more is cut */
#define ALERT_RECORD_SIZE  (3 * ALERT_TEXT_SIZE + 128)
#define ALERT_BUCKET_COUNT 256
#define ALERT_TIME_MAX_S   INT64_C(1000000000000)
/* After this time, the sensor has probably been removed. */
#define ALERT_EXPIRY_S (INT64_C(30) * 86400)

/* The first three are those of enum watch_kind. */
enum alert_kind {
    ALERT_MISSING,
    ALERT_FROZEN,
    ALERT_SUSPECT,
    ALERT_STILL,
    ALERT_SILENT,
    ALERT_UNWRITTEN,
    ALERT_OVERDUE,
    ALERT_STORM,
    ALERT_ANOMALY,
    ALERT_KIND_COUNT
};

/* At most one alert is active for each key. */
struct alert_key {
    enum alert_kind kind;
    const char *stream; /* or swarm */
    const char *series; /* column, FIELD{KEY}, {KEY} for a device, or "" */
    uint64_t node;      /* 0: none */
};

struct alert {
    struct alert_key key;
    int64_t start_s;
    int64_t end_s;
    int64_t raised_s; /* when a detector last confirmed it, within a day */
    const char *text;
    bool is_confirmed; /* since the last alert_store_end_check() */
    struct alert *next;
};

/* Zeroed is empty. */
struct alert_list {
    struct alert *active[ALERT_BUCKET_COUNT];
    size_t active_count;
    /* Frequent anomalies must not displace faults, so each has a queue. */
    struct alert_queue {
        struct alert *oldest;
        struct alert *newest;
        size_t count;
    } past[2];
};

const char *alert_kind_name(enum alert_kind kind);
static inline bool alert_is_fault(enum alert_kind kind) {
    return kind < ALERT_STORM;
}

/* Writes a line with its line feed and a NUL byte. Returns its length. */
size_t alert_format(const struct alert *alert, char out[ALERT_RECORD_SIZE]);
/* Splits a line in place; `alert` points into it. False if it is invalid. */
bool alert_parse(char *line, struct alert *alert);

/* The active alert, or NULL. */
struct alert *alert_list_find(struct alert_list *list,
                              const struct alert_key *key);
/*
 * Copies an alert, which replaces the active one with its key. Returns false,
 * and changes nothing, without memory or beyond ALERT_ACTIVE_MAX.
 */
bool alert_list_put(struct alert_list *list, const struct alert *alert);

typedef void alert_visitor(void *context, struct alert *alert);
/* The visitor may end the alert that it receives. */
void alert_list_visit_active(struct alert_list *list, alert_visitor *visit,
                             void *context);
void alert_list_visit_past(struct alert_list *list, alert_visitor *visit,
                           void *context);
void alert_list_free(struct alert_list *list);

#endif
