/*
 * grouping.h: few messages for the targets that people read.
 *
 * Module: recorder/notify. Spec: spec/notification-grouping.md. Every event is
 * queued as for any target. Its entry may then be held, and a later entry of
 * its subject absorbs it. A message is composed only when an attempt starts.
 */
#ifndef QRES_HOST_GROUPING_H
#define QRES_HOST_GROUPING_H

#include "notifier.h"

#define MINUTE_MS     INT64_C(60000)
#define SETTLE_MAX_MS (31 * MINUTE_MS) /* a half-hourly cycle, with jitter */

/* The sort of the starts and ends that wait for the next digest of a group. */
#define SORT_DIGEST        100u
#define DIGEST_INTERVAL_MS (120 * MINUTE_MS)

/* ==== Events (grouping_events.c) ========================================== */

/* Call it before the event's entry is added, to set its `pacing`. */
struct notify_tally grouping_assess(struct notifier *notifier,
                                    const struct hook_event *event,
                                    struct notify_entry *model);
/* Prints the tallies of the added entry, in which it folds earlier ones. */
void grouping_admit(struct notifier *notifier, struct notify_entry *entry,
                    const struct notify_tally *tally);
/* The entry has just begun to wait for `targets` as a reminder. */
void grouping_mark_reminder(struct notifier *notifier,
                            struct notify_entry *entry, unsigned targets);
/* The targets for which the entry is a reminder that has not been started. */
unsigned grouping_find_reminded(const struct notifier *notifier,
                                const struct notify_entry *entry);
/* Whether its tally is that of an earlier entry, or follows a summary. */
bool grouping_has_absorbed(const struct notify_entry *entry, size_t lane);
/* Leaves one waiting entry for each subject, beside a running one. */
void grouping_fold(struct notifier_target *target);
struct notify_worst grouping_find_worst(const struct rule_report *report);
/* Keeps the worse of two values in `worst`. */
void grouping_keep_worst(struct notify_worst *worst,
                         const struct notify_worst *other);
/* The time of day at which a tally stops waiting for others of its group. */
int64_t grouping_find_window_end(const struct notify_queue *queue,
                                 const struct notify_entry *entry,
                                 const struct notify_tally *tally);

/* ==== Messages (grouping_messages.c) ====================================== */

/* A message, with room for its parts. */
struct grouped_notification {
    struct outgoing_notification outgoing;
    struct notification_part parts[NOTIFICATION_PART_MAX];
};

/*
 * Whether the entry must not start a message now. If so, it may lower the
 * target's `due_ms`.
 */
bool grouping_holds(struct notifier_target *target, struct notify_entry *entry);
/* Adds other entries to the attempt of `lead`, and words their message. */
void grouping_prepare(struct notifier_target *target, struct notify_entry *lead,
                      struct grouped_notification *out);
/* Ends that attempt. After a delivery, only flapping entries go on waiting. */
void grouping_settle(struct notifier_target *target, struct notify_entry *lead,
                     bool is_delivered);

/* ==== Texts (grouping_text.c) ============================================= */

/* What the entries of a message have in common. Zeroed has none. */
struct grouping_census {
    size_t count;
    size_t active_count;   /* of those that are not flapping */
    size_t flapping_count; /* the rest have ended */
    uint64_t excursion_count;
    int64_t latest_ms;
    bool has_other_rules;
    bool is_mixed; /* they differ in their group or in the sort of event */
};

/* The lines of a shared message. Zeroed is empty. */
struct grouping_list {
    char text[NOTIFICATION_MESSAGE_SIZE];
    size_t count;
    bool is_full;
    /* The alerts that stay active beside those that the message ends. */
    char others[200];
    size_t other_count;
    size_t named_count;
};

/* Extends the texts of a lone entry, unless they are complete; then false. */
bool grouping_word_one(const struct display_names *names, bool has_flapped,
                       const struct notification_part *part,
                       struct outgoing_notification *out);
/* Adds the line of one alert, whose texts are in `present`, if it fits. */
void grouping_list_add(struct grouping_list *list,
                       const struct grouping_census *census,
                       const struct notification *present,
                       const struct notification_part *part);
/* Replaces the texts of the first entry by those of the shared message. */
void grouping_word_many(const struct grouping_list *list,
                        const struct grouping_census *census,
                        struct outgoing_notification *out);
/* Adds the worst value so far to the first line of a start. */
void grouping_word_worst(struct outgoing_notification *out);
/* Counts an alert that stays active, and names it if it fits. */
void grouping_list_other(struct grouping_list *list,
                         const struct notification *start);
/* Puts those alerts before the message, and their number into the title. */
void grouping_word_others(const struct grouping_list *list,
                          struct outgoing_notification *out);
/* Warns that the message may be outdated before the next one can be sent. */
void grouping_word_delay(struct outgoing_notification *out);

#endif
