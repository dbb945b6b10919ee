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
#define NOTIFY_BUCKET_COUNT  256
#define NOTIFY_ENTRY_MAX     25000 /* more than there can be active alerts */
#define NOTIFY_HISTORY_MAX   10000
#define NOTIFY_TRANSIENT_MAX 1000

/* The state of one notification for one target. */
struct notify_progress {
    uint64_t due_ms;
    unsigned attempts;
    unsigned strikes; /* failures that count towards giving up */
    int process;      /* as in struct notify_delivery */
    bool is_extra;    /* an attempt outside the schedule is due or running */
};

struct notify_entry {
    struct notification notification;
    uint64_t subject;  /* entries that share it are delivered in order */
    uint64_t serial;   /* identifies the entry */
    int64_t sent_s;    /* when it was queued or last repeated */
    unsigned waiting;  /* a bit for each target that has yet to receive it */
    unsigned running;  /* those of them with a running attempt */
    unsigned audience; /* targets that were ever given it, or its start */
    bool is_single;    /* it neither begins nor ends a condition */
    bool is_active;    /* its alert is, during a review */
    struct notify_entry *previous, *next; /* in the queue */
    struct notify_entry *earlier, *later; /* with the same subject */
    struct notify_entry *next_latest;     /* in its bucket */
    struct notify_progress progress[];    /* [target_count], then the strings */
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
};

/* Zeroed is empty. Lanes are added before entries. */
struct notify_queue {
    struct notify_lane lanes[NOTIFY_TARGET_MAX];
    size_t lane_count;
    const struct settings *settings; /* for routing; or NULL */
    struct notify_entry *first, *last;
    struct notify_entry *latest[NOTIFY_BUCKET_COUNT]; /* of each subject */
    size_t count;
    size_t waiting_count; /* entries that wait for any target */
    /* Entries that are no latest state: of other classes, and of alerts. */
    size_t expendable_counts[2];
};

static inline bool notify_entry_is_alert(const struct notify_entry *entry) {
    return (NOTIFY_ALERTS >> entry->notification.class & 1) != 0;
}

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
/* Removes the entry, unless a target awaits it or a reminder may need it. */
void notify_queue_release(struct notify_queue *queue,
                          struct notify_entry *entry);
void notify_queue_remove(struct notify_queue *queue,
                         struct notify_entry *entry);
/* The entry to drop if the queue exceeds a limit; otherwise NULL. */
struct notify_entry *notify_queue_find_excess(const struct notify_queue *queue);
void notify_queue_clear(struct notify_queue *queue);

/* ==== Routing (notify_route.c) ============================================ */

struct rule_report;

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
/* The targets that take over an entry from a removed target. */
unsigned notify_route_heirs(const struct notify_queue *queue,
                            const struct notify_entry *entry);

/* ==== Records (notify_records.c) ========================================== */

/* Each appends lines, and returns 0 or QRES_E_MEMORY. */
int notify_print_queue(const struct notify_queue *queue, uint64_t owner,
                       struct qres_buffer *out);
int notify_print_lane(const struct notify_queue *queue, size_t lane,
                      struct qres_buffer *out);
int notify_print_entry(const struct notify_entry *entry,
                       struct qres_buffer *out);
int notify_print_state(const struct notify_entry *entry,
                       struct qres_buffer *out);
int notify_print_attempt(const struct notify_entry *entry, size_t lane,
                         struct qres_buffer *out);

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
    struct qres_buffer records; /* for notify_file_append() */
    uint64_t size;
    uint64_t compacted_size;
    uint64_t retry_ms;
    bool is_stale;       /* it lacks changes */
    bool has_neighbours; /* the queues of other recorders, at the start */
    bool has_warned;
    bool needs_sync;
    bool is_syncing;
    bool is_synced; /* the worker's result */
    uv_work_t work;
};

/* Loads what earlier runs have left. The first three members must be set. */
void notify_file_open(struct notify_file *file);
/* Writes `records` without a sync. `printed` is the result of printing them. */
void notify_file_append(struct notify_file *file, int printed);
/* After a failed write or sync: replaces the file, now or at the next retry. */
void notify_file_repair(struct notify_file *file);
/* Starts a sync, and replaces the file if it is stale or has grown. */
void notify_file_maintain(struct notify_file *file, uv_loop_t *loop);
/* After the loop has ended. */
void notify_file_close(struct notify_file *file);

#endif
