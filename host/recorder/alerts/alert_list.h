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
#define ALERT_ACTIVE_MAX   10000     /* and as many incidents */
#define ALERT_PAST_MAX     1000      /* in each queue */
#define ALERT_TEXT_SIZE    400       /* of each string; more is cut */
#define ALERT_RECORD_SIZE  (5 * ALERT_TEXT_SIZE + 256)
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
    ALERT_INCIDENT,
    ALERT_RULE, /* its text starts with the name of the rule and a colon */
    ALERT_KIND_COUNT
};

/* At most one alert is active for each key, but any number of incidents. */
struct alert_key {
    enum alert_kind kind;
    const char *stream; /* or swarm */
    const char *series; /* column, FIELD{KEY}, {KEY} for a device, or "" */
    uint64_t node;      /* 0: none; for a rule, alert_hash() of its name */
};

enum incident_state {
    INCIDENT_LATE, /* all its findings come from late rows */
    INCIDENT_PENDING,
    INCIDENT_REPORTED,
    INCIDENT_RESOLVED
};

/* See incidents.h. */
struct incident {
    int64_t number;  /* among those of its device */
    int64_t until_s; /* anomalies with timestamps up to this one join it */
    int64_t hold_s;  /* without faults, it ends so long after `raised_s` */
    unsigned kinds;  /* a bit for each enum alert_kind */
    enum incident_state state;
    const char *columns;
    const char *faults; /* that are active */
};

struct alert {
    struct alert_key key;
    int64_t start_s;
    int64_t end_s;
    int64_t raised_s; /* when a detector last confirmed it, within a day */
    const char *text;
    struct incident incident; /* zeroed for the other kinds */
    bool is_confirmed;        /* since the last alert_store_end_check() */
    struct alert *next;
};

/* Zeroed is empty. */
struct alert_list {
    /* Incidents come last, because ending a fault in a visit replaces one. */
    struct alert *active[2 * ALERT_BUCKET_COUNT];
    size_t active_count;
    size_t incident_count; /* of those */
    /* Frequent anomalies must not displace faults, so each has a queue. */
    struct alert_queue {
        struct alert *oldest;
        struct alert *newest;
        size_t count;
    } past[4]; /* anomalies and storms, faults, incidents, rules */
};

const char *alert_kind_name(enum alert_kind kind);
static inline bool alert_is_fault(enum alert_kind kind) {
    return kind < ALERT_STORM;
}

/* Continues a hash, which is part of the format, with a string. */
uint64_t alert_hash(uint64_t hash, const char *text);
/* Identify all alerts with a key, and one of them. */
uint64_t alert_key_id(const struct alert_key *key);
uint64_t alert_id(const struct alert *alert);
/* One allocation holds the copy and its strings. NULL without memory. */
struct alert *alert_copy(const struct alert *alert);

/* Splits a line at its first tabs. False if it has too few fields. */
bool alert_split(char *line, char **fields, size_t count);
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
/* The active or the past incidents of a device. The visitor changes none. */
void alert_list_visit_key(struct alert_list *list, const struct alert_key *key,
                          bool is_active, alert_visitor *visit, void *context);
void alert_list_free(struct alert_list *list);

#endif
