/*
 * grouping_messages.c: decides when entries are sent, and which go together.
 *
 * Module: recorder/notify. Spec: spec/notification-grouping.md 2 to 5.
 */
#include "grouping.h"

#include <string.h>

#include "rule_report.h"

#define SUMMARY_MIN_MS (15 * MINUTE_MS)
#define SUMMARY_MAX_MS (240 * MINUTE_MS)
/* A review queues a reminder a few seconds after it is due. */
#define REMINDER_SLACK_MS MINUTE_MS
#define OUTDATED_MS       (2 * MINUTE_MS) /* for the value in a start */

/* At most 46 + 120 + 16 + 12 a day, of the 250 that ntfy.sh accepts. */
#define MESSAGE_COST_MS    (12 * MINUTE_MS)
#define USUAL_LOAD_MAX     30
#define START_LOAD_MAX     45
#define LOAD_MAX           50
#define RESERVE_COST_MS    (120 * MINUTE_MS)
#define RESERVE_MAX        16
#define SHARED_INTERVAL_MS (15 * MINUTE_MS)

#define SHARED_REJECTION_MAX 3
#define PART_JSON_SIZE       350 /* without its stream, series and rule */

_Static_assert(NOTIFICATION_PARTS_SIZE / PART_JSON_SIZE < NOTIFICATION_PART_MAX,
               "a webhook receives every part");

/* The entries that may share a message have the same topic. */
enum { TOPIC_NONE, TOPIC_REMINDERS, TOPIC_SUMMARY };

static int64_t time_of_day_ms(const struct notifier_target *target) {
    return (int64_t)target->notifier->wall_ms;
}

static struct notify_budget *budget_of(const struct notifier_target *target) {
    return &target->notifier->queue.lanes[target->lane].budget;
}

/* A recorder that stops holds nothing back, because it may not run again. */
static bool is_flushing(const struct notifier_target *target) {
    return target->notifier->phase == NOTIFIER_STOPPING;
}

/* A wait ends at once if the clock was set back to before its start. */
static int64_t end_wait(const struct notifier_target *target, int64_t start_ms,
                        int64_t duration_ms) {
    return start_ms <= time_of_day_ms(target) ? start_ms + duration_ms : 0;
}

/* Entries that release 0.6 has queued keep their own messages. */
static bool can_share(const struct notifier_target *target,
                      const struct notify_entry *entry) {
    const struct notify_progress *progress = &entry->progress[target->lane];

    return (entry->pacing.group != 0 || progress->tally.is_reminder) &&
           progress->strikes < SHARED_REJECTION_MAX;
}

static bool is_flapping(const struct notifier_target *target,
                        const struct notify_entry *entry) {
    return !entry->progress[target->lane].tally.is_reminder &&
           end_wait(target, entry->pacing.queued_ms, entry->pacing.settle_ms) >
               time_of_day_ms(target);
}

static uint64_t find_topic(const struct notifier_target *target,
                           struct notify_entry *entry) {
    const struct notify_tally *tally = notify_entry_tally(entry, target->lane);

    if (tally->is_reminder) {
        return TOPIC_REMINDERS;
    }
    if (!is_flapping(target, entry)) {
        return entry->pacing.group + 1 + entry->pacing.sort;
    }
    return tally->urgency != URGENCY_NONE ? entry->pacing.group
           : tally->count != 0            ? TOPIC_SUMMARY
                                          : TOPIC_NONE;
}

/* ---- times -------------------------------------------------------------- */

/* The reminders of all alerts fall in step with the first one. */
static int64_t find_reminder_time(const struct notifier_target *target,
                                  const struct notify_tally *tally) {
    int64_t next_ms = end_wait(target, budget_of(target)->reminded_ms,
                               1000 * target->notifier->repeat_s);

    return tally->opened_ms >= next_ms ? 0 : next_ms + REMINDER_SLACK_MS;
}

static int64_t find_summary_time(const struct notifier_target *target,
                                 const struct notify_entry *entry,
                                 const struct notify_tally *tally) {
    int64_t age_ms = tally->opened_ms - entry->pacing.flapping_ms;
    int64_t interval_ms = SUMMARY_MIN_MS + (age_ms > 0 ? age_ms : 0);

    return end_wait(target, tally->opened_ms,
                    interval_ms < SUMMARY_MAX_MS ? interval_ms
                                                 : SUMMARY_MAX_MS);
}

/* The time of day from which an entry is due, if the budget allows. */
static int64_t find_due_time(const struct notifier_target *target,
                             struct notify_entry *entry) {
    const struct notify_tally *tally = notify_entry_tally(entry, target->lane);
    const uint64_t topic = find_topic(target, entry);
    const int64_t settled_ms =
        entry->pacing.queued_ms + entry->pacing.settle_ms;
    int64_t due_ms;

    if (topic == TOPIC_REMINDERS) {
        return find_reminder_time(target, tally);
    }
    if (topic == TOPIC_NONE) {
        return settled_ms;
    }
    if (is_flushing(target)) {
        return 0;
    }
    if (topic == TOPIC_SUMMARY) {
        due_ms = find_summary_time(target, entry, tally);
        return due_ms < settled_ms ? due_ms : settled_ms;
    }
    if (entry->pacing.sort == SORT_DIGEST) {
        return end_wait(target, tally->window_ms - DIGEST_INTERVAL_MS,
                        DIGEST_INTERVAL_MS);
    }
    due_ms = grouping_find_window_end(&target->notifier->queue, entry, tally);
    return due_ms <= time_of_day_ms(target) + SUMMARY_MIN_MS ? due_ms : 0;
}

/* ---- budget ------------------------------------------------------------- */

/* The time until earlier messages no longer count. */
static int64_t find_debt_ms(const struct notifier_target *target,
                            int64_t paid_ms, int64_t max_ms) {
    int64_t debt_ms = paid_ms - time_of_day_ms(target);

    /* Twice the limit is possible only if the clock was set back. */
    return debt_ms > 0 && debt_ms <= 2 * max_ms ? debt_ms : 0;
}

static int64_t find_load_ms(const struct notifier_target *target) {
    return find_debt_ms(target, budget_of(target)->paid_ms,
                        LOAD_MAX * MESSAGE_COST_MS);
}

static int64_t find_reserve_ms(const struct notifier_target *target) {
    return find_debt_ms(target, budget_of(target)->reserve_ms,
                        RESERVE_MAX * RESERVE_COST_MS);
}

/* `running` counts the other attempts, which are charged when they succeed. */
static enum notify_funding find_funding(const struct notifier_target *target,
                                        const struct notify_entry *entry,
                                        unsigned running) {
    enum notify_urgency urgency = entry->progress[target->lane].tally.urgency;
    int64_t load_max =
        urgency == URGENCY_NONE ? USUAL_LOAD_MAX : START_LOAD_MAX;
    int64_t reserve_max =
        urgency == URGENCY_QUIET ? RESERVE_MAX : RESERVE_MAX / 2;

    if (urgency == URGENCY_NEW ||
        find_load_ms(target) <= (load_max - running - 1) * MESSAGE_COST_MS) {
        return FUNDING_LOAD;
    }
    return urgency >= URGENCY_RARE &&
                   find_reserve_ms(target) <=
                       (reserve_max - running - 1) * RESERVE_COST_MS
               ? FUNDING_RESERVE
               : FUNDING_SHARED;
}

static void charge_message(struct notifier_target *target,
                           enum notify_funding funding, int64_t reminded_ms) {
    const int64_t now_ms = time_of_day_ms(target);
    const int64_t max_ms = LOAD_MAX * MESSAGE_COST_MS;
    const int64_t load_ms = find_load_ms(target) + MESSAGE_COST_MS;
    struct notify_budget *budget = budget_of(target);

    if (funding == FUNDING_RESERVE) {
        budget->reserve_ms = now_ms + find_reserve_ms(target) + RESERVE_COST_MS;
    } else {
        budget->paid_ms = now_ms + (load_ms < max_ms ? load_ms : max_ms);
    }
    if (reminded_ms != 0) {
        budget->reminded_ms = reminded_ms;
    }
    if (funding == FUNDING_SHARED) {
        budget->shared_ms = now_ms;
    }
    notify_print_budget(&target->notifier->queue, target->lane);
}

/*
 * The time of day from which a shared message may include an entry. A relapse
 * would have to wait for the next one, so an end must first have lasted.
 */
static int64_t find_sharing_time(const struct notifier_target *target,
                                 const struct notify_entry *entry) {
    const int64_t opened_ms = entry->progress[target->lane].tally.opened_ms;
    const int64_t queued_ms = entry->pacing.queued_ms;

    if (!entry->notification.is_end || is_flapping(target, entry) ||
        is_flushing(target)) {
        return 0;
    }
    return end_wait(target, opened_ms < queued_ms ? opened_ms : queued_ms,
                    SETTLE_MAX_MS);
}

bool grouping_holds(struct notifier_target *target,
                    struct notify_entry *entry) {
    const int64_t now_ms = time_of_day_ms(target);
    int64_t due_ms;
    uint64_t held_ms;

    if (!target->config.type->is_grouping || !can_share(target, entry)) {
        return false;
    }
    due_ms = find_due_time(target, entry);
    if (due_ms <= now_ms && !is_flushing(target) &&
        find_funding(target, entry, target->running) == FUNDING_SHARED) {
        const int64_t sharing_ms = find_sharing_time(target, entry);

        due_ms =
            end_wait(target, budget_of(target)->shared_ms, SHARED_INTERVAL_MS);
        due_ms = sharing_ms > due_ms ? sharing_ms : due_ms;
    }
    if (due_ms <= now_ms) {
        return false;
    }
    held_ms = target->notifier->now_ms + (uint64_t)(due_ms - now_ms);
    target->due_ms = held_ms < target->due_ms ? held_ms : target->due_ms;
    return true;
}

/* ---- composing ---------------------------------------------------------- */

static size_t measure_json(const char *text) {
    size_t size = 0;

    for (; text != NULL && *text != '\0'; text++) {
        size += *text >= '#' && *text <= '~' && *text != '\\' ? 1 : 6;
    }
    return size;
}

static size_t measure_part(const struct notification *own) {
    return PART_JSON_SIZE + measure_json(own->stream) +
           measure_json(own->series) + measure_json(own->rule);
}

/* An end that has absorbed a start which no flapping holds. */
static bool is_missed(const struct notifier_target *target,
                      const struct notify_entry *entry) {
    const struct notify_progress *progress = &entry->progress[target->lane];

    return entry->notification.is_end && !progress->is_interim &&
           progress->tally.count != 0 &&
           progress->tally.urgency != URGENCY_NONE;
}

static void enlist(const struct notifier_target *target,
                   struct notify_entry *entry, struct notify_entry *lead,
                   struct grouping_census *census) {
    struct notify_progress *progress = &entry->progress[target->lane];
    struct notify_progress *leading = &lead->progress[target->lane];

    if (entry != lead) {
        progress->next_member = leading->next_member;
        leading->next_member = entry;
    }
    notify_queue_set_running(entry, target->lane, true);
    census->count++;
    census->flapping_count += progress->is_interim;
    census->active_count += !progress->is_interim && !entry->is_single &&
                            !entry->notification.is_end;
    census->excursion_count += notify_entry_tally(entry, target->lane)->count;
    if (entry->notification.time_ms > census->latest_ms) {
        census->latest_ms = entry->notification.time_ms;
    }
    census->has_other_rules |= entry->pacing.group != lead->pacing.group;
    census->is_mixed |=
        census->has_other_rules ||
        entry->notification.is_end != lead->notification.is_end ||
        progress->is_interim != leading->is_interim ||
        (!progress->is_interim && entry->pacing.sort != lead->pacing.sort);
}

static bool can_join(const struct notifier_target *target,
                     struct notify_entry *entry, struct notify_entry *lead) {
    if ((entry->running >> target->lane & 1) != 0 ||
        notify_entry_earlier(entry, target->lane) != NULL ||
        !can_share(target, lead) || !can_share(target, entry) ||
        target_report_is_held(target, entry)) {
        return false;
    }
    if (lead->progress[target->lane].funding != FUNDING_SHARED) {
        return find_topic(target, entry) == find_topic(target, lead);
    }
    return find_topic(target, entry) != TOPIC_NONE &&
           find_sharing_time(target, entry) <= time_of_day_ms(target);
}

/* The members that a message describes, in the order of its parts. */
struct roster {
    struct roster_place {
        struct notify_entry *entry;
        uint64_t rank;
    } places[NOTIFICATION_PART_MAX];
    size_t count;
};

/*
 * Bad news comes first, by priority and then in turns, so that no rule pushes
 * another out of the list. `turns` counts the flow's active, missed and ended.
 */
static struct roster_place rank_member(const struct notifier_target *target,
                                       struct notify_entry *entry,
                                       uint64_t turns[3]) {
    const unsigned state = !entry->notification.is_end ? 0
                           : is_missed(target, entry)  ? 1
                                                       : 2;
    const uint64_t level = (state == 2 ? 16u : 8u) - entry->flow->priority;

    return (struct roster_place){entry,
                                 level << 48 | turns[state]++ << 2 | state};
}

/* Keeps the first `count_max` places. */
static void add_place(struct roster *roster, struct roster_place place,
                      size_t count_max) {
    size_t i = roster->count;

    for (; i != 0 && roster->places[i - 1].rank > place.rank; i--) {
        roster->places[i] = roster->places[i - 1];
    }
    roster->places[i] = place;
    roster->count += roster->count < count_max;
}

/* A webhook receives every part, so those that do not fit go on waiting. */
static void enlist_parts(const struct notifier_target *target,
                         struct notify_entry *lead, struct roster *roster,
                         struct grouping_census *census) {
    size_t size = measure_part(&lead->notification);

    for (size_t i = 0; i < roster->count; i++) {
        size += measure_part(&roster->places[i].entry->notification);
        if (size > NOTIFICATION_PARTS_SIZE) {
            lead->progress[target->lane].is_continued = true;
            roster->count = i;
        } else {
            enlist(target, roster->places[i].entry, lead, census);
        }
    }
}

static void select_members(struct notifier_target *target,
                           struct notify_entry *lead, struct roster *roster,
                           struct grouping_census *census) {
    const struct notify_queue *queue = &target->notifier->queue;
    const size_t lane = target->lane;
    struct roster_place leading = {.entry = lead};

    lead->progress[lane].is_interim = is_flapping(target, lead);
    enlist(target, lead, lead, census);
    lead->progress[lane].funding =
        find_funding(target, lead, target->running - 1);
    lead->progress[lane].is_continued = false;
    for (size_t i = 0; i < queue->flows.count; i++) {
        uint64_t turns[3] = {0};

        for (struct notify_entry *entry =
                 queue->flows.items[i]->shares[lane].waiting.first;
             entry != NULL; entry = entry->progress[lane].link.next) {
            if (entry == lead) {
                leading = rank_member(target, lead, turns);
                continue;
            }
            if (!can_join(target, entry, lead)) {
                continue;
            }
            entry->progress[lane].is_interim = is_flapping(target, entry);
            add_place(roster, rank_member(target, entry, turns),
                      NOTIFICATION_PART_MAX - 1);
            if (target->config.type->lists_parts) {
                entry->progress[lane].tally.window_ms = 0;
            } else {
                enlist(target, entry, lead, census);
            }
        }
    }
    if (target->config.type->lists_parts) {
        enlist_parts(target, lead, roster, census);
    }
    add_place(roster, leading, NOTIFICATION_PART_MAX);
}

/* Sets `present` to the entry's texts, with the present value of a rule. */
static struct notification_part
describe_member(struct notifier_target *target,
                const struct notify_entry *entry,
                struct outgoing_notification *present) {
    const struct notify_progress *progress = &entry->progress[target->lane];
    struct notification_part part = {&entry->notification,
                                     .id = progress->tally.id,
                                     .first_ms = progress->tally.first_ms,
                                     .ended_ms = entry->pacing.ended_ms,
                                     .excursion_count = progress->tally.count,
                                     .is_active = !entry->notification.is_end &&
                                                  !entry->is_single,
                                     .is_flapping = progress->is_interim,
                                     .is_missed = is_missed(target, entry)};
    struct notify_worst worst = progress->tally.worst;
    const struct notification *own = &entry->notification;
    const struct rule_setting *rule =
        notify_route_find_rule(&target->notifier->queue, own->rule);
    /* The present report of a rule would make it an ordinary reminder. */
    const bool is_update = !progress->tally.is_reminder &&
                           strstr(own->title, TITLE_MUCH_WORSE) != NULL;
    const bool is_news =
        is_update || (own->repeat == 0 && entry->pacing.flapping_ms == 0);
    const bool is_outdated =
        time_of_day_ms(target) - own->time_ms > OUTDATED_MS;

    notifier_describe(target, entry, !is_news || is_outdated, present);
    if (is_update) {
        present->notification.title = own->title;
    }
    if (is_news && part.excursion_count <= 1 &&
        present->worst.text[0] != '\0') {
        grouping_word_worst(present);
    }
    grouping_keep_worst(&worst, &present->worst);
    memcpy(part.worst, worst.text, sizeof part.worst);
    if (part.is_missed && rule != NULL && entry->pacing.sort != REPORT_ENDED) {
        message_compose_missed(&target->notifier->hook->names, rule, &part,
                               present->texts.title);
        present->notification.title = present->texts.title;
    }
    return part;
}

/* From 1 to 5, as ntfy counts. Its back end chooses the same defaults. */
static unsigned rate_priority(const struct notification *own, bool is_over) {
    unsigned usual = is_over || own->class == NOTIFY_INCIDENT ? 3 : 4;

    return own->priority == 0 || (is_over && own->priority > usual)
               ? usual
               : own->priority;
}

/* The same members in the same states give the same identifier. */
static void merge_member(const struct notifier_target *target,
                         const struct notify_entry *entry,
                         struct notification *message) {
    const struct notify_progress *progress = &entry->progress[target->lane];
    const struct notification *own = &entry->notification;
    const bool is_over = own->is_end && !progress->is_interim;
    const bool is_relief = is_over && !is_missed(target, entry);
    const unsigned priority = rate_priority(own, is_relief);

    if (priority > rate_priority(message, notification_is_relief(message))) {
        message->priority = is_relief ? priority : own->priority;
    }
    message->has_missed |= is_over && !is_relief;
    message->id +=
        alert_hash(progress->tally.id + progress->is_interim, "") + own->id;
    message->is_end &= is_over;
    message->class = own->class < message->class ? own->class : message->class;
    if (own->repeat == 0 || progress->tally.count != 0 ||
        progress->is_interim) {
        message->repeat = 0;
    }
    if (own->alert_id != message->alert_id) {
        message->alert_id = 0;
    }
    if (strcmp(own->stream, message->stream) != 0) {
        message->stream = "";
    }
    if (strcmp(own->series, message->series) != 0) {
        message->series = "";
    }
    if (message->rule != NULL &&
        (own->rule == NULL || strcmp(own->rule, message->rule) != 0)) {
        message->rule = NULL;
    }
}

static bool are_peers(const struct notify_entry *a,
                      const struct notify_entry *b) {
    const char *rule = a->notification.rule;

    return rule != NULL && b->notification.rule != NULL
               ? strcmp(rule, b->notification.rule) == 0
               : a->pacing.group != 0 && a->pacing.group == b->pacing.group;
}

/* Lists the alerts that stay active in the rules and groups of the ends. */
static void list_others(const struct notifier_target *target,
                        const struct roster *ends, struct grouping_list *list) {
    for (const struct notify_entry *entry =
             target->notifier->queue.entries.first;
         entry != NULL; entry = entry->order.next) {
        size_t i = 0;

        if (entry->later != NULL || entry->notification.is_end ||
            entry->is_single || (entry->audience >> target->lane & 1) == 0) {
            continue;
        }
        while (i < ends->count && !are_peers(entry, ends->places[i].entry)) {
            i++;
        }
        if (i < ends->count) {
            grouping_list_other(list, &entry->notification);
        }
    }
}

void grouping_prepare(struct notifier_target *target, struct notify_entry *lead,
                      struct grouped_notification *out) {
    struct notification *message = &out->outgoing.notification;
    struct message_address *address = &out->outgoing.address;
    struct grouping_census census = {0};
    struct grouping_list list = {0};
    struct roster roster = {0};

    if (!target->config.type->is_grouping) {
        notifier_describe(target, lead, lead->notification.repeat != 0,
                          &out->outgoing);
        message_address(target->notifier->queue.settings, message, address);
        return;
    }
    select_members(target, lead, &roster, &census);
    (void)describe_member(target, roster.places[0].entry, &out->outgoing);
    message->id = 0;
    message->parts = out->parts;
    message->part_count = roster.count;
    for (const struct notify_entry *entry = lead; entry != NULL;
         entry = entry->progress[target->lane].next_member) {
        merge_member(target, entry, message);
    }
    if (message->is_end) {
        list_others(target, &roster, &list);
    }
    for (size_t i = 0; i < roster.count; i++) {
        struct outgoing_notification present;

        out->parts[i] =
            describe_member(target, roster.places[i].entry, &present);
        grouping_list_add(&list, &census, &present.notification,
                          &out->parts[i]);
    }
    if (census.count > 1) {
        grouping_word_many(&list, &census, &out->outgoing);
    } else if (!grouping_word_one(&target->notifier->hook->names,
                                  lead->pacing.flapping_ms != 0 &&
                                      message->repeat == 0,
                                  out->parts, &out->outgoing)) {
        message->id = lead->notification.id;
    }
    if (list.other_count != 0) {
        grouping_word_others(&list, &out->outgoing);
    }
    if (lead->progress[target->lane].funding == FUNDING_SHARED &&
        message->is_end && can_share(target, lead)) {
        grouping_word_delay(&out->outgoing);
    }
    message_address(target->notifier->queue.settings, message, address);
    if (target->config.type->lists_parts) {
        message->message = notification_name_site(message, address->message);
    }
}

/* ---- outcomes ----------------------------------------------------------- */

/* Returns whether the entry goes on waiting, because its state is not final. */
static bool confirm_member(struct notifier_target *target,
                           struct notify_entry *entry, int64_t *reminded_ms) {
    struct notify_progress *progress = &entry->progress[target->lane];

    if (progress->tally.is_reminder &&
        progress->tally.opened_ms > *reminded_ms) {
        *reminded_ms = progress->tally.opened_ms;
    }
    if (!progress->is_interim) {
        return false;
    }
    *progress = (struct notify_progress){
        .link = progress->link,
        .tally = {.id = alert_hash(progress->tally.id, "summary"),
                  .opened_ms = time_of_day_ms(target),
                  .first_ms = entry->notification.time_ms}};
    notify_print_tally(&target->notifier->queue, entry, target->lane, 0);
    return true;
}

void grouping_settle(struct notifier_target *target, struct notify_entry *lead,
                     bool is_delivered) {
    const struct notify_progress own = lead->progress[target->lane];
    int64_t reminded_ms = 0;

    for (struct notify_entry *entry = lead, *next; entry != NULL;
         entry = next) {
        next = entry->progress[target->lane].next_member;
        entry->progress[target->lane].next_member = NULL;
        notify_queue_set_running(entry, target->lane, false);
        if (is_delivered && !confirm_member(target, entry, &reminded_ms)) {
            notifier_target_finish(target, entry);
        }
    }
    /* A list that needs several requests counts as one message. */
    if (is_delivered && target->config.type->is_grouping && !own.is_continued) {
        charge_message(target, own.funding, reminded_ms);
    }
}
