/*
 * recorder_alerts.h: the alerts of a recorder and their journal.
 *
 * Module: recorder/alerts. Findings with one cause are combined into an
 * incident.
 */
#ifndef QRES_HOST_RECORDER_ALERTS_H
#define QRES_HOST_RECORDER_ALERTS_H

#include <stdbool.h>
#include <uv.h>

#include "base_collections.h"
#include "fault.h"

/* ==== Alert list (alert_list.c) =========================================== */

/*
 * Active and past alerts in memory, and their text records. Spec:
 * spec/alerts.md.
 */

#define ALERT_ACTIVE        INT64_MAX /* in place of an end */
#define ALERT_PAST_MAX      1000      /* in each queue */
#define ALERT_TEXT_SIZE     400       /* of each string; more is cut */
#define ALERT_RECORD_SIZE   (5 * ALERT_TEXT_SIZE + 256)
#define ALERT_DURATION_SIZE 48
#define ALERT_TIME_MAX_S    INT64_C(1000000000000)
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
    ALERT_BROKER_LOST,
    ALERT_FORWARD_FAILED, /* its series is the URL */
    ALERT_STALLED,
    ALERT_LEFT_OUT, /* its node is a peer */
    ALERT_OVER_BUDGET,
    ALERT_UNPROTECTED, /* its series is the cause, its node the recorder */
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

/* The readings of one column of an incident; see excursions.c. */
struct excursion {
    double low; /* of the usual range; infinite if there is none */
    double high;
    double lowest; /* of the readings */
    double highest;
    double last;
    double reported[2]; /* distances below and above the range, in events */
    int64_t last_s;     /* timestamps */
    int64_t far_s;      /* when it last went far from the range */
    int64_t back_s;     /* and returned; or 0 */
    int64_t held_s;     /* the last reading that prolonged its incident */
    uint32_t column;    /* a hash of its name */
    unsigned flags;
};

/* See "Incidents". */
struct incident {
    int64_t number;  /* among those of its device */
    int64_t until_s; /* anomalies with timestamps up to this one join it */
    int64_t hold_s;  /* without faults, it ends so long after `raised_s` */
    unsigned kinds;  /* a bit for each enum alert_kind */
    enum incident_state state;
    const char *columns;
    const char *faults; /* that are active */
    struct excursion *excursions;
    int64_t cleared_s; /* when its last fault ended; or 0 */
    int64_t saved_s;   /* when this run last put it into the journal */
    uint8_t excursion_count;
    bool is_observed; /* it has received a reading in this run */
    bool is_unsaved;  /* its excursions have changed since */
    bool is_exempt;   /* its series are no longer watched, so it ends */
};

struct alert {
    struct alert_key key;
    int64_t start_s;
    int64_t end_s;
    int64_t raised_s; /* when a detector last confirmed it, within a day */
    const char *text;
    struct incident incident; /* zeroed for the other kinds */
    bool is_confirmed;        /* since the last alert_store_end_check() */
    bool is_dropped;          /* with its series, so it leaves no history */
    struct alert *next;
};

struct past_alert {
    struct alert *alert;
    uint32_t hash;  /* of its key */
    uint32_t group; /* a hash of its kind and rule */
    uint32_t rank;  /* the number of newer alerts in that group */
};

/* Oldest first. */
ARRAY_STRUCT(alert_queue, struct past_alert);

/* Zeroed is empty. */
struct alert_list {
    /* Incidents come last, because ending a fault in a visit replaces one. */
    struct alert **active; /* [2 * bucket_count] */
    size_t bucket_count;   /* a power of two, which is constant in a visit */
    unsigned visit_depth;
    size_t active_count;
    size_t incident_count; /* of those */
    /* Frequent anomalies must not displace faults, so each has a queue. */
    struct alert_queue past[4]; /* anomalies, faults, incidents, rules */
    /* The latest end that has left a full queue, except the first; or 0. */
    int64_t discarded_s;
};

const char *alert_kind_name(enum alert_kind kind);
/* For people, as in "20 min". Returns `out`. */
const char *alert_duration(int64_t duration_s, char out[ALERT_DURATION_SIZE]);
/* Whether it is a failure of the recorder itself. */
static inline bool alert_is_failure(enum alert_kind kind) {
    return kind == ALERT_UNWRITTEN ||
           (kind >= ALERT_BROKER_LOST && kind <= ALERT_UNPROTECTED);
}
static inline bool alert_is_fault(enum alert_kind kind) {
    return kind < ALERT_STORM || alert_is_failure(kind);
}

/* Continues a hash, which is part of the format, with a string. */
uint64_t alert_hash(uint64_t hash, const char *text);
/* Identify all alerts with a key, and one of them. */
uint64_t alert_key_id(const struct alert_key *key);
uint64_t alert_id(const struct alert *alert);
/* Empty unless it is the alert of a rule. */
struct qres_cell alert_rule_name(const struct alert *alert);
/* The worst value that the text of a rule's alert gives; or empty. */
struct qres_cell alert_worst_text(const struct alert *alert);
/*
 * Allocates `size` zeroed bytes, followed by copies of the strings, to which it
 * points them. It skips those that are NULL. NULL without memory.
 */
void *alert_pack_strings(size_t size, const char **const *texts, size_t count);
/* One allocation holds the copy and its strings. NULL without memory. */
struct alert *alert_copy(const struct alert *alert);

/* What follows `start`, or NULL if the text does not begin with it. */
static inline const char *skip_start(const char *text, const char *start) {
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start)
                                                    : NULL;
}
/* Splits a line at its first tabs. False if it has too few fields. */
bool alert_split(char *line, char **fields, size_t count);
/* Writes a line with its line feed and a NUL byte. Returns its length. */
size_t alert_format(const struct alert *alert, char out[ALERT_RECORD_SIZE]);
/* Splits a line in place; `alert` points into it. False if it is invalid. */
bool alert_parse(char *line, struct alert *alert);

/* A rule's past alert with this in its text replaces the one with its start. */
#define ALERT_CORRECTED_WORDS "; corrected by late rows"
/* Precedes the worst value at the end of the text of a past alert. */
#define RULE_WORST_WORDS ", worst value "

/* The active alert, or NULL. */
struct alert *alert_list_find(struct alert_list *list,
                              const struct alert_key *key);
/* The active alert with that alert_key_id() and alert_id(); or NULL. */
struct alert *alert_list_find_id(struct alert_list *list, uint64_t key_id,
                                 uint64_t id);

typedef void alert_visitor(void *context, struct alert *alert);
/* The visitor may end the alert that it receives. */
void alert_list_visit_active(struct alert_list *list, alert_visitor *visit,
                             void *context);
void alert_list_visit_past(struct alert_list *list, alert_visitor *visit,
                           void *context);
/*
 * The active or else the past alerts with a key, the latter oldest first. A
 * visitor may replace an active one.
 */
void alert_list_visit_key(struct alert_list *list, const struct alert_key *key,
                          bool is_active, alert_visitor *visit, void *context);
/* Whether the list may have lost an alert of this rule that ended then. */
bool alert_list_may_lack(const struct alert_list *list,
                         const struct alert_key *key, int64_t end_s);
void alert_list_free(struct alert_list *list);

/* ==== Alert journal (alert_journal.c) ===================================== */

/* The file STATE/alerts/journal. Spec: spec/alerts.md. */

/* Adds the valid records to `list`. */
void alert_journal_read(const char *state, struct alert_list *list);

/* What a writer knows about the file. Zeroed is a start. */
struct alert_journal {
    struct name_table phrases;
    struct u32_array offsets; /* in the file, numbered like the phrases */
    uint64_t inode;
    uint64_t size; /* after this writer's last change */
    uint64_t compacted_size;
};

/* Forgets the phrases. The journal stays usable. */
void alert_journal_free(struct alert_journal *journal);

struct history_result {
    int64_t lost_s;  /* alerts that ended up to then were never stored; or 0 */
    bool has_stored; /* the stream has changed */
    struct fault fault;
};

/*
 * Brings the stream ALERT_STREAM up to date with the file, and then compacts
 * the file if that is due. Blocks.
 */
struct history_result alert_journal_store(struct alert_journal *journal,
                                          const char *state);

/* ==== Alert history (alert_history.c) ===================================== */

/* Copies a tag of a row of ALERT_STREAM. A missing one is empty. */
void alert_row_tag(struct qres_cell key, const char *name,
                   char out[ALERT_TEXT_SIZE]);

/* ==== Alert marks (alert_marks.c) ========================================= */

/*
 * Acknowledgements and silences, and the file that keeps them. Spec:
 * spec/alerts.md 8.
 */

#define ALERT_MARK_MAX 30000 /* more than the listed alerts */
#define MARK_NAME_SIZE 65

struct display_names;
struct silence_plan;

/* The last keeps a silence's name with its alert, after both have ended. */
enum mark_kind { MARK_ACKNOWLEDGED, MARK_SILENCED, MARK_WAS_SILENCED };

struct alert_mark {
    uint64_t id; /* by kind: alert_id(), alert_key_id() or ~alert_id() */
    enum mark_kind kind;
    bool is_used;   /* while sweeping */
    int64_t time_s; /* of the acknowledgement, or the end of the silence */
    char by[MARK_NAME_SIZE]; /* the token; empty if release 0.7 made the mark */
    struct alert *alert;     /* its own copy; NULL if it has a plan */
    struct silence_plan *plan; /* likewise, of a planned silence; or NULL */
};

/* An array, sorted by `id`. Zeroed is empty. */
struct alert_marks {
    struct alert_mark *items;
    size_t count;
    size_t capacity;
    /* For the selectors of planned silences. `names` may be NULL. */
    const char *state;
    const struct display_names *names;
    struct qres_cell (*find_class)(const struct display_names *names,
                                   const char *stream, struct qres_cell key);
};

/* Allocated and zeroed. The store frees it after `on_done`. */
struct mark_change {
    struct u64_array removed; /* identifiers */
    struct alert_mark added;  /* if it has an alert or plan; always `by` */
    char line[4 * ALERT_TEXT_SIZE]; /* for the record of changes, or empty */
    struct fault fault;
    void (*on_done)(const struct mark_change *change); /* or NULL */
    void *context;
    struct mark_change *next;
};

/* The `id` of a mark with this plan and end. */
uint64_t alert_mark_plan_id(const struct silence_plan *plan, int64_t end_s);
/* NULL if there is none. */
struct alert_mark *alert_marks_find(const struct alert_marks *marks,
                                    uint64_t id);
/* The longest silence that covers the events of a key, or NULL. */
const struct alert_mark *alert_marks_cover_key(const struct alert_marks *marks,
                                               const struct alert_key *key);
/* The same, but an incident is also covered if all its findings are. */
const struct alert_mark *alert_marks_cover(const struct alert_marks *marks,
                                           const struct alert *alert);

/* Adds the valid records of a text from state_file_read(), which it splits. */
int alert_marks_parse(struct alert_marks *marks,
                      const struct qres_buffer *text);
int alert_marks_read(struct alert_marks *marks, const char *state,
                     struct fault *fault);
/* Durably applies the change to the file, or sets its fault. Blocks. */
void alert_marks_save(const char *state, struct mark_change *change);
void alert_marks_free(struct alert_marks *marks);
/* Accepts NULL. */
void mark_change_free(struct mark_change *change);

/* ==== Alert store (alert_store.c) ========================================= */

/*
 * The alerts of a recorder, which survive restarts. Spec: spec/alerts.md. An
 * event reports a change and is rate-limited; an alert is the condition of one
 * sensor, device or node.
 */

/* Zeroed, it is closed and ignores all alerts. */
struct alert_store {
    const char *state; /* directory */
    struct alert_list list;
    int64_t began_s;           /* when a recorder first used `state` */
    uint64_t change_count;     /* in this run */
    uint64_t dropped_count;    /* changes that found no memory */
    uint64_t incident_count;   /* reported in this run */
    uint32_t incident_version; /* changes when an incident needs new readings */
    struct qres_buffer pending;   /* records */
    struct qres_buffer writing;   /* the worker's while `is_busy` */
    struct alert_journal journal; /* likewise */
    bool pending_needs_sync;
    bool writing_needs_sync;
    bool is_busy;
    bool is_written; /* the worker's result */
    bool is_failing;
    int64_t skipped_s; /* jumps of the clock, which expire no alert */
    unsigned ticks;
    uv_work_t work;

    unsigned history_due;       /* the tick at which to store the past alerts */
    unsigned history_debt;      /* ticks that pay for recent writes of them */
    bool is_storing;            /* the worker does that now */
    struct fault stored;        /* its result */
    struct fault history_fault; /* that of the last attempt */

    struct alert_marks marks;
    struct mark_change *changes; /* that are not durable yet, oldest first */
    struct mark_change *saving;  /* the worker's; or NULL */
    /* Receives the active alerts whose silence ends. If NULL, none ends. */
    void (*on_unsilenced)(void *context, struct alert *const *alerts,
                          size_t count);
    void *context;
};

/* Loads the journal. `state` must outlive the store. */
void alert_store_open(struct alert_store *store, const char *state);
/* Once a second: saves the changes on a worker thread. */
void alert_store_tick(struct alert_store *store, uv_loop_t *loop);
/* The same at any other time. */
void alert_store_flush(struct alert_store *store, uv_loop_t *loop);
/* Saves the rest and frees all. Call it after the loop has ended. */
void alert_store_close(struct alert_store *store);

/*
 * The time from which no alert is missing, apart from anomalies and storms.
 * It is later than the truth where that is not known. Spec: spec/alerts.md 3.
 */
int64_t alert_store_complete_from_s(struct alert_store *store);

/* Lists and saves an alert, in place of the active one with its key. */
void alert_store_put(struct alert_store *store, const struct alert *alert);
/* Starts an alert. If it is active already, only its text changes. */
void alert_store_raise(struct alert_store *store, struct alert_key key,
                       int64_t start_s, const char *text);
/* Does nothing unless the alert is active. */
void alert_store_end(struct alert_store *store, struct alert_key key,
                     int64_t end_s);
/* Ends the faults of a stream that this hourly check has not raised again. */
void alert_store_end_check(struct alert_store *store, const char *stream);

/*
 * Discards the past alerts of a dropped stream, or of its `devices` unless
 * there are none. End the active ones first.
 */
void alert_store_drop(struct alert_store *store, const char *stream,
                      const struct name_table *devices);

/* Queues a change, which takes effect when it is durable. */
void alert_store_change(struct alert_store *store, struct mark_change *change);

/* ==== Incidents (incidents.c) ============================================= */

/*
 * Combines the findings of one cause on one device. Spec: spec/alerts.md 5.
 * "Anomaly events" in anomaly_events.h groups the anomalies. An incident adds
 * the faults that slower detectors find later, and lasts as long as they do.
 */

struct incident_finding {
    struct alert_key key;
    int64_t onset_s; /* when its cause began */
    int64_t until_s; /* of an anomaly: the end of its group; or `onset_s` */
    const char *text;
    const double *value; /* the reading of a strong anomaly; or NULL */
    bool is_stuck;       /* an anomaly that reports a constant value */
    bool is_weak;     /* it can join an incident, but not open or prolong one */
    bool is_late;     /* it comes from a late row */
    bool is_restored; /* an earlier run has reported it */
    bool is_alarm;    /* see incident_is_alarm() */
};

void incident_add(struct alert_store *store,
                  const struct incident_finding *finding);

/*
 * Identifies the notifications of any alert. Successive incidents of a column,
 * or outages of a device, share it, so that they can be summarised as flapping.
 */
uint64_t incident_subject(const struct alert *alert);

struct incident_reading {
    struct alert_key key; /* of its series */
    double value;
    double low; /* the usual range, as the detector knows it now */
    double high;
    double known_low; /* that range, extended to all values that it knows */
    double known_high;
    int64_t time_s;
    int64_t hold_s; /* how long it must be back before its incident ends */
    bool is_angle;  /* for which every value is usual */
};

enum {
    READING_FOLLOWED = 1,
    READING_FIRST = 2, /* that an incident has received */
    READING_ACKNOWLEDGED = 4
};

/*
 * Keeps the incidents of the series active while it is far from normal, and
 * reports them again if it gets much worse. Returns those flags. If there are
 * none, the series has no incident until `incident_version` changes.
 */
unsigned incident_observe(struct alert_store *store,
                          const struct incident_reading *reading);
/* Whether the device of a series has any active incident. */
bool incident_is_on_device(struct alert_store *store, struct alert_key series);

/* Whether it stands for the alarm of a leak, smoke or gas sensor. */
bool incident_is_alarm(const struct alert *alert);
/* The alarm of such a series, if it is not over; or NULL. */
const struct alert *incident_find_alarm(struct alert_store *store,
                                        const struct alert_key *series);
/* Ends that, if it has. If another alarm replaces it, no end is reported. */
void incident_clear_alarm(struct alert_store *store, struct alert_key series,
                          int64_t time_s, bool is_replaced);

enum outage_role {
    OUTAGE_LEADER,
    OUTAGE_MEMBER, /* its incident is not sent: another has the same cause */
    OUTAGE_MUTED   /* nor are its findings */
};

/* The incident that includes an active fault, or NULL. */
const struct alert *incident_of_fault(struct alert_list *list,
                                      const struct alert_key *fault);
/* Reports the incident of an active fault again, with the fault's text. */
void incident_worsen(struct alert_store *store, const struct alert *fault);
/* Call it after raising `fault`. An incident that was sent stays a leader. */
void incident_set_role(struct alert_store *store, struct alert_key fault,
                       enum outage_role role);
/* For an incident, or for an active fault in one. `alert` may be NULL. */
enum outage_role incident_role(struct alert_list *list,
                               const struct alert *alert);

#define INCIDENT_VALUE_SIZE 32

/* What an incident says, apart from its device and its start. */
struct incident_report {
    char column[ALERT_TEXT_SIZE]; /* empty for the whole device */
    char reason[2 * ALERT_TEXT_SIZE];
    /* Readings of that column; each may be empty. */
    char value[INCIDENT_VALUE_SIZE]; /* the latest */
    char worst[INCIDENT_VALUE_SIZE];
    char other_worst[INCIDENT_VALUE_SIZE]; /* on the other side */
    int64_t value_s;
    int64_t end_s; /* of the problem, once it is over */
    bool is_outage;
    bool is_stuck;
    bool is_back; /* that column has returned from a lasting excursion */
    bool is_far;  /* a series is far from normal, so an end is no recovery */
};

void incident_describe(const struct alert *alert,
                       struct incident_report *report);

/*
 * A copy of an active incident whose text names its present problem. It is
 * valid while `alert` and `text` are.
 */
struct alert incident_bring_up_to_date(struct alert_list *list,
                                       const struct alert *alert,
                                       char text[ALERT_TEXT_SIZE]);

enum incident_news { INCIDENT_START, INCIDENT_REMINDER, INCIDENT_END };

/*
 * What follows the reason: the present value, or the duration and the worst
 * value. It is empty or starts with its separator. `unit` may be empty.
 */
void incident_remark(const struct alert *alert, enum incident_news news,
                     const char *unit, char out[ALERT_TEXT_SIZE]);
/* The text of its event. */
void incident_format(const struct alert *alert, enum incident_news news,
                     char out[ALERT_TEXT_SIZE]);

/* Reports an `incident` or `resolved` event. False: retry at the next tick. */
typedef bool incident_reporter(void *context, const char *kind,
                               const struct alert *alert, const char *text);
/* Once a second: reports new incidents, and ends those that are over. */
void incidents_tick(struct alert_store *store, incident_reporter *report,
                    void *context);

/* Whether it is an incident whose device is still silent. */
bool incident_is_offline(const struct alert *alert);
/* Some targets do not get its events, because another alert covers it. */
bool incident_is_withheld(const struct alert *alert);
/* Invalidates `alert`. */
void incident_set_withheld(struct alert_store *store, const struct alert *alert,
                           bool is_withheld);
/* Whether it is withheld, and its device has not recovered. */
bool incident_is_held_back(const struct alert *alert, int64_t now_s);

/* Moves the first entry of a list to `entry`. False if there is none. */
bool incident_next_entry(const char **list, struct qres_cell *entry);
/* The {KEY} at the end of a label. A column such as "t {C}" has none. */
const char *incident_find_device(const char *series);

#endif
