/*
 * notify_queue.h: the waiting notifications, in memory and in their file.
 *
 * Module: recorder/notify. Spec: spec/notifications.md.
 */
#ifndef QRES_HOST_NOTIFY_QUEUE_H
#define QRES_HOST_NOTIFY_QUEUE_H

#include <stddef.h>
#include <uv.h>

#include "base_collections.h"
#include "notification.h"

/* ==== Queue (notify_queue.c) ============================================== */

#define NOTIFY_TARGET_MAX    16
#define NOTIFY_PROBLEM_SIZE  320
#define NOTIFY_REPORT_SIZE   48
#define NOTIFY_REPORT_PREFIX "target:"
#define NOTIFY_ENTRY_MAX     25000
#define NOTIFY_HISTORY_MAX   10000
#define NOTIFY_TRANSIENT_MAX 1000

#define NOTIFY_HISTORIES_MAX 50000

/* While loading, an entry waits for this in place of the removed targets. */
#define NOTIFY_REMOVED_TARGET (1u << NOTIFY_TARGET_MAX)

/* How much of a target's budget a start may use. Part of the format. */
enum notify_urgency {
    URGENCY_NONE, /* an end, a reminder, or a start that is held for flapping */
    URGENCY_START,
    URGENCY_RARE,  /* its group has had only a few */
    URGENCY_QUIET, /* its group has had none for hours */
    URGENCY_NEW    /* its group has had none for half a day */
};

/* The part of a target's budget that allows a message. */
enum notify_funding { FUNDING_LOAD, FUNDING_RESERVE, FUNDING_SHARED };

struct notify_worst {
    double severity;
    char text[NOTIFICATION_WORST_SIZE]; /* empty: unknown */
};

/* The events of one subject that a grouping target has yet to receive. */
struct notify_tally {
    uint64_t id;       /* 0: not set */
    int64_t first_ms;  /* start of the first excursion */
    int64_t opened_ms; /* of the previous part, or else of the first event */
    int64_t window_ms; /* start of the window in which it waits; or 0 */
    unsigned count;    /* excursions */
    enum notify_urgency urgency;
    bool is_reminder;
    struct notify_worst worst;
};

/* What decides when a grouping target receives an entry. */
struct notify_pacing {
    uint64_t group; /* 0: it was queued without grouping */
    unsigned sort;  /* within the group, such as a start or a recovery */
    int64_t queued_ms;
    int64_t flapping_ms; /* when its subject began to flap; or 0 */
    int64_t settle_ms;   /* after `queued_ms`, the state is final */
    int64_t ended_ms;    /* by its rows, which may be older than the event */
};

struct notify_link {
    struct notify_entry *previous, *next;
};

struct notify_chain {
    struct notify_entry *first, *last;
};

/* The state of one notification for one target. */
struct notify_progress {
    struct notify_link link; /* among the waiting entries of its flow */
    uint64_t due_ms;
    unsigned attempts;
    unsigned strikes; /* failures that count towards giving up */
    int process;      /* as in struct notify_delivery */
    bool is_extra;    /* an attempt outside the schedule is due or running */
    /* The rest is for grouping targets; all but the tally, for an attempt. */
    bool is_interim;   /* the message marks the entry as flapping */
    bool is_continued; /* it lacks room for some entries */
    enum notify_funding funding;
    struct notify_entry *next_member; /* of the message, from its lead on */
    struct notify_tally tally;
};

struct notify_entry {
    struct notification notification;
    uint64_t subject;  /* entries that share it are delivered in order */
    uint64_t serial;   /* identifies the entry */
    uint64_t key_id;   /* of its alert, once that is known to be active */
    int64_t sent_s;    /* when it was queued or last repeated */
    unsigned waiting;  /* a bit for each target that has yet to receive it */
    unsigned running;  /* those of them with a running attempt */
    unsigned audience; /* targets that were ever given it, or its start */
    bool is_single;    /* it neither begins nor ends a condition */
    bool is_active;    /* its alert is, during a review */
    struct notify_pacing pacing;
    uint64_t number; /* grows along the queue */
    struct notify_flow *flow;
    struct notify_chain *losses; /* of its flow; NULL while it is running */
    struct notify_link loss;     /* in that chain */
    struct notify_link order;    /* in the queue */
    struct notify_entry *earlier, *later; /* with the same subject */
    struct notify_entry *next_latest;     /* in its bucket */
    struct notify_progress progress[];    /* [target_count], then the strings */
};

/* The order in which a flow loses its entries. */
enum notify_loss { LOSS_DELIVERED, LOSS_EXPENDABLE, LOSS_LATEST, LOSS_COUNT };

/*
 * The entries of one rule and priority, of the automatic alerts of one stream,
 * or of another class. Flows take turns, and the largest loses entries.
 */
struct notify_flow {
    const char *name; /* for people */
    enum notification_class class;
    unsigned priority; /* from 1 to 5; 0 for notices and findings */
    size_t count;
    size_t expendable_count;
    struct notify_chain losses[LOSS_COUNT];
    struct notify_share {
        struct notify_chain waiting;
        struct notify_entry *cursor; /* those before it cannot start yet */
        uint64_t turn;               /* of its last attempt; or 0 */
        uint64_t dropped_count;      /* in the present overflow */
    } shares[];                      /* [lane_count], then the name */
};

/* The recent messages to a grouping target, as times of day. */
struct notify_budget {
    int64_t paid_ms; /* when they no longer count */
    int64_t shared_ms;
    int64_t reminded_ms;
    int64_t reserve_ms; /* when the reserve is full again */
};

/* The recent events of a subject or a group. */
struct notify_history {
    uint64_t key;
    int64_t last_ms;
    int64_t expiry_ms;
    int64_t since_ms; /* start of the flapping, or of the window; or 0 */
    unsigned start_count;
    bool is_end;         /* the last event was one */
    int64_t stays_ms[2]; /* the longest as active, and as ended */
};

/* What the queue knows about a target. */
struct notify_lane {
    uint64_t digest; /* of its type and address */
    unsigned classes;
    const char *kind; /* NULL: no list of targets excludes it */
    const char *name; /* or NULL */
    bool is_restored; /* a file of the queue listed it */
    size_t waiting_count;
    int64_t failing_since_s;
    char problem[NOTIFY_PROBLEM_SIZE]; /* empty unless it is failing */
    char report[NOTIFY_REPORT_SIZE];   /* the cause of its alert, or empty */
    struct notify_budget budget;
};

/* Zeroed is empty. Lanes are added before entries. */
struct notify_queue {
    struct notify_lane lanes[NOTIFY_TARGET_MAX];
    size_t lane_count;
    const struct settings *settings; /* for routing; or NULL */
    struct notify_chain entries;
    struct notify_entry **latest; /* buckets with that of each subject */
    ARRAY(struct notify_flow *) flows;
    struct name_table flow_keys;
    size_t count;
    size_t waiting_count; /* entries that wait for any target */
    /* Entries that are no latest state: of other classes, and of alerts. */
    size_t expendable_counts[2];
    struct name_table history_keys;
    ARRAY(struct notify_history) histories; /* numbered likewise */
    struct qres_buffer records; /* the changes that its file lacks */
    bool lacks_records;         /* for want of memory */
    uint64_t next_number;
    /* A new file still lacks the entries from this one to that number. */
    struct notify_entry *unprinted;
    uint64_t unprinted_end;
};

static inline bool notify_entry_is_alert(const struct notify_entry *entry) {
    return (NOTIFY_ALERTS >> entry->notification.class & 1) != 0;
}

/* The nearest earlier entry of the subject that a target awaits, or NULL. */
struct notify_entry *notify_entry_earlier(const struct notify_entry *entry,
                                          size_t lane);
/* An entry that was queued without a tally for that target gets one. */
struct notify_tally *notify_entry_tally(struct notify_entry *entry,
                                        size_t lane);
/* The set of targets that receive a class. */
unsigned notify_queue_route(const struct notify_queue *queue,
                            enum notification_class class);
/* Appends a copy with its own strings. NULL without memory. */
struct notify_entry *notify_queue_add(struct notify_queue *queue,
                                      const struct notify_entry *model);
/* The latest entry of a subject, or NULL. */
struct notify_entry *notify_queue_find(struct notify_queue *queue,
                                       uint64_t subject);
void notify_queue_set_waiting(struct notify_queue *queue,
                              struct notify_entry *entry, unsigned waiting);
/* Marks the start or the end of an attempt, which protects the entry. */
void notify_queue_set_running(struct notify_entry *entry, size_t lane,
                              bool is_running);
/* Removes the entry, unless a target awaits it or a reminder may need it. */
void notify_queue_release(struct notify_queue *queue,
                          struct notify_entry *entry);
void notify_queue_remove(struct notify_queue *queue,
                         struct notify_entry *entry);
/* The entry to drop if the queue exceeds a limit; otherwise NULL. */
struct notify_entry *notify_queue_find_excess(const struct notify_queue *queue);
void notify_queue_clear(struct notify_queue *queue);

/* ==== History (notify_history.c) ========================================== */

/* NULL if there is none. The next change of any history invalidates it. */
const struct notify_history *
notify_history_find(const struct notify_queue *queue, uint64_t key);
/* Adds or replaces one. False if there is no room. */
bool notify_history_put(struct notify_queue *queue,
                        const struct notify_history *history);
void notify_history_expire(struct notify_queue *queue, int64_t now_ms);

/* ==== Routing (notify_route.c) ============================================ */

struct alert;
struct rule_report;

/* NULL if `name` is, or if the rule has been removed. */
const struct rule_setting *
notify_route_find_rule(const struct notify_queue *queue, const char *name);
/* Sets the rule, and its targets and priority unless it has been removed. */
void notify_route_describe(const struct notify_queue *queue,
                           const struct rule_report *report,
                           struct notification *notification);
/* Whether it starts or ends the alert of a failing target. */
bool notification_reports_target(const struct notification *notification);
/* The set of targets that its class and its list of targets select. */
unsigned notify_route_select(const struct notify_queue *queue,
                             const struct notification *notification);
/*
 * Narrows `waiting` of an entry that is about to be added. Its `to` may then
 * point into the previous entry of its subject.
 */
void notify_route_entry(struct notify_queue *queue, struct notify_entry *model);
/* The targets that were given the start of an alert, which may be NULL. */
unsigned notify_route_audience(struct notify_queue *queue,
                               const struct alert *alert);
/* The targets that take over an entry from a removed target. */
unsigned notify_route_heirs(const struct notify_queue *queue,
                            const struct notify_entry *entry);

/* ==== Records (notify_records.c) ========================================== */

/* Replaces the queue's `records` by the start of a file, without entries. */
void notify_print_start(struct notify_queue *queue, uint64_t owner);
/* Each appends lines to them, or sets `lacks_records`. */
void notify_print_lane(struct notify_queue *queue, size_t lane);
void notify_print_budget(struct notify_queue *queue, size_t lane);
void notify_print_history(struct notify_queue *queue,
                          const struct notify_history *history);
void notify_print_entry(struct notify_queue *queue,
                        const struct notify_entry *entry);
void notify_print_state(struct notify_queue *queue,
                        const struct notify_entry *entry);
void notify_print_attempt(struct notify_queue *queue,
                          const struct notify_entry *entry, size_t lane);
/* The next of the entries that the queue had at notify_print_start(). */
void notify_print_entries(struct notify_queue *queue, size_t count_max);
/* `absorbed` is the serial of an entry that no longer waits for it; or 0. */
void notify_print_tally(struct notify_queue *queue,
                        const struct notify_entry *entry, size_t lane,
                        uint64_t absorbed);

/* Whether the intact lines of a file belong to this recorder. */
bool notify_records_match(const struct notify_queue *queue, uint64_t owner,
                          const struct string_array *lines);
/*
 * Adds their entries, and modifies the lines. Returns the number of entries
 * that were waiting for a target that is gone and has no replacement.
 */
size_t notify_records_load(struct notify_queue *queue,
                           const struct string_array *lines);

/* ==== File (notify_file.c) ================================================ */

/* While the file cannot be written, the queue works from memory. */
struct notify_file {
    struct notify_queue *queue;
    const char *state; /* directory */
    uint64_t owner;
    char *path; /* NULL until one is locked; then it stays */
    int lock;
    uint64_t size;
    uint64_t compacted_size;
    uint64_t retry_ms;
    struct qres_buffer image; /* of the next file, while it is being printed */
    struct qres_buffer tail;  /* the changes since that began */
    bool is_stale;            /* it lacks changes */
    bool has_neighbours;      /* the queues of other recorders, at the start */
    bool has_warned;
    bool needs_sync;
    bool is_syncing;
    bool is_synced; /* the worker's result */
    uv_work_t work;
};

/* Loads what earlier runs have left. The first three members must be set. */
void notify_file_open(struct notify_file *file);
/* Writes the queue's `records` without a sync. */
void notify_file_append(struct notify_file *file);
/* After a failed write or sync: replaces the file, now or at the next retry. */
void notify_file_repair(struct notify_file *file);
/*
 * Appends, starts a sync, and replaces the file if it is stale or large. For a
 * long queue, that takes further calls while `image` is not empty.
 */
void notify_file_maintain(struct notify_file *file, uv_loop_t *loop);
/* After the loop has ended. */
void notify_file_close(struct notify_file *file);

#endif
