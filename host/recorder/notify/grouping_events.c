/*
 * grouping_events.c: detects flapping and bursts, and folds waiting entries.
 *
 * Module: recorder/notify. Spec: spec/notification-grouping.md 2 and 3. Times
 * are times of day, so that they survive a restart.
 */
#include "grouping.h"

#include <string.h>

#include "rule_report.h"
#include "utf8.h"
#include "wall_clock.h"

#define WINDOW_QUIET_MS (2 * MINUTE_MS)
#define WINDOW_MAX_MS   (5 * MINUTE_MS)

#define FLAPPING_STARTS 3
#define SETTLE_MIN_MS   (5 * MINUTE_MS)
/* A loose wire repeats more slowly, and its repair is not urgent news. */
#define READINGS_SETTLE_MAX_MS (75 * MINUTE_MS)
#define STAY_DECAY             8 /* forgotten in so many times its length */

#define RARE_STARTS    5
#define QUIET_GROUP_MS (180 * MINUTE_MS)
#define NEW_GROUP_MS   (720 * MINUTE_MS)

#define DIGEST_RETURNS   8
#define DIGEST_MEMORY_MS (14 * 1440 * MINUTE_MS)

/* Added to a group, these are the keys of its histories. */
enum group_history { GROUP_STARTS, GROUP_ENDS, GROUP_ANY_START, GROUP_DIGEST };

/* ---- histories ---------------------------------------------------------- */

/* Returns a zeroed one in place of one from before the clock was set back. */
static struct notify_history recall(const struct notify_queue *queue,
                                    uint64_t key, int64_t now_ms) {
    const struct notify_history *found = notify_history_find(queue, key);

    return found != NULL && found->last_ms <= now_ms &&
                   now_ms <= found->expiry_ms
               ? *found
               : (struct notify_history){.key = key};
}

static bool remember(struct notifier *notifier, struct notify_history *history,
                     int64_t now_ms, int64_t duration_ms) {
    history->last_ms = now_ms;
    history->expiry_ms = now_ms + duration_ms;
    if (!notify_history_put(&notifier->queue, history)) {
        return false;
    }
    notify_print_history(&notifier->queue, history);
    return true;
}

/* ---- flapping ----------------------------------------------------------- */

/* The time without a change after which the present state is final. */
static int64_t find_settle_ms(const struct notify_history *history) {
    int64_t max_ms = history->expiry_ms - history->last_ms;
    int64_t settle_ms = history->stays_ms[history->is_end] * 3 / 2;

    return settle_ms < SETTLE_MIN_MS ? SETTLE_MIN_MS
           : settle_ms > max_ms      ? max_ms
                                     : settle_ms;
}

static void note_stay(struct notify_history *history, int64_t stay_ms) {
    int64_t *longest_ms = &history->stays_ms[history->is_end];

    *longest_ms -= stay_ms / STAY_DECAY;
    *longest_ms = stay_ms > *longest_ms ? stay_ms : *longest_ms;
}

/* Returns whether the event is held because its alert is known to flap. */
static bool track_subject(struct notifier *notifier, struct notify_entry *model,
                          bool is_excursion, bool is_past) {
    struct notify_pacing *pacing = &model->pacing;
    const int64_t now_ms = pacing->queued_ms;
    const bool is_end = model->notification.is_end;
    struct notify_history history =
        recall(&notifier->queue, model->subject, now_ms);
    int64_t stay_ms = history.last_ms != 0 ? now_ms - history.last_ms : 0;
    /* After a final message that reported an end, the next start is news. */
    bool is_known = history.since_ms != 0 &&
                    !(history.is_end && stay_ms >= find_settle_ms(&history));

    note_stay(&history, stay_ms);
    history.is_end = is_end;
    if (is_excursion && !is_past && history.since_ms == 0 &&
        ++history.start_count >= FLAPPING_STARTS) {
        history.since_ms = now_ms;
    }
    (void)remember(notifier, &history, now_ms,
                   is_end && model->notification.class == NOTIFY_RULE &&
                           strcmp(model->notification.kind, "healthy") == 0
                       ? READINGS_SETTLE_MAX_MS
                       : SETTLE_MAX_MS);
    pacing->flapping_ms = history.since_ms;
    pacing->settle_ms = history.since_ms != 0 ? find_settle_ms(&history) : 0;
    return is_known && (is_end || is_excursion);
}

/* ---- groups ------------------------------------------------------------- */

static uint64_t identify_group(const struct hook_event *event,
                               const struct notification *notification) {
    /* One lost source leaves many rules unable to fire. */
    bool has_peers = notification->class == NOTIFY_INCIDENT ||
                     (event->key.kind == ALERT_UNPROTECTED &&
                      strncmp(notification->series, "rule:", 5) == 0);

    if (event->report != NULL) {
        return alert_hash(alert_hash(event->key.node != 0, "rule"),
                          event->report->rule);
    }
    /* Smoke must not wait in the window of a leak, or of any lesser fault. */
    if (event->alert != NULL && incident_is_alarm(event->alert)) {
        return alert_hash(alert_hash(0, event->alert->text),
                          notification->stream);
    }
    return alert_hash(
        alert_hash(alert_hash(0, event_pair_find(event->kind)->start),
                   notification->stream),
        has_peers ? "" : notification->series);
}

static int64_t end_window(const struct notify_history *window) {
    int64_t quiet_ms = window->last_ms + WINDOW_QUIET_MS;
    int64_t latest_ms = window->since_ms + WINDOW_MAX_MS;

    return window->since_ms == 0  ? window->last_ms
           : quiet_ms < latest_ms ? quiet_ms
                                  : latest_ms;
}

/* Returns the start of the window in which the event waits, or 0. */
static int64_t join_window(struct notifier *notifier,
                           const struct notify_pacing *pacing, bool is_end) {
    const int64_t now_ms = pacing->queued_ms;
    struct notify_history ends =
        recall(&notifier->queue, pacing->group + GROUP_ENDS, now_ms);
    struct notify_history own =
        is_end ? ends
               : recall(&notifier->queue, pacing->group + GROUP_STARTS, now_ms);
    /* No start has followed the group's good news, which must not stand. */
    bool is_relapse = !is_end && ends.start_count == 0 && ends.last_ms != 0 &&
                      end_window(&ends) <= now_ms;

    if (own.last_ms == 0 || now_ms - own.last_ms > WINDOW_QUIET_MS ||
        is_relapse) {
        own.since_ms = 0;
    } else if (end_window(&own) <= now_ms) {
        own.since_ms = now_ms;
    }
    own.start_count = 0;
    if (is_relapse) {
        ends.start_count = 1;
        (void)remember(notifier, &ends, ends.last_ms, 2 * WINDOW_MAX_MS);
    }
    return remember(notifier, &own, now_ms, 2 * WINDOW_MAX_MS) ? own.since_ms
                                                               : 0;
}

int64_t grouping_find_window_end(const struct notify_queue *queue,
                                 const struct notify_entry *entry,
                                 const struct notify_tally *tally) {
    const struct notify_history *window = notify_history_find(
        queue,
        entry->pacing.group +
            (tally->urgency == URGENCY_NONE ? GROUP_ENDS : GROUP_STARTS));

    return window != NULL && tally->window_ms != 0 &&
                   window->since_ms == tally->window_ms
               ? end_window(window)
               : 0;
}

static enum notify_urgency rate_start(struct notifier *notifier,
                                      const struct notify_pacing *pacing) {
    const int64_t now_ms = pacing->queued_ms;
    struct notify_history starts =
        recall(&notifier->queue, pacing->group + GROUP_ANY_START, now_ms);
    const int64_t pause_ms = now_ms - starts.last_ms;
    const bool is_rare =
        pause_ms > SETTLE_MAX_MS && starts.start_count < RARE_STARTS;

    starts.start_count += is_rare;
    (void)remember(notifier, &starts, now_ms, NEW_GROUP_MS);
    return pause_ms > NEW_GROUP_MS     ? URGENCY_NEW
           : pause_ms > QUIET_GROUP_MS ? URGENCY_QUIET
           : is_rare                   ? URGENCY_RARE
                                       : URGENCY_START;
}

/*
 * In some fleets, machines stop and resume at every hourly check. After several
 * such returns, only the first fault of a device has a message of its own.
 * Returns the time of the digest for which the event waits, or 0.
 */
static int64_t join_digest(struct notifier *notifier, const struct alert *alert,
                           const struct notify_entry *model) {
    const int64_t now_ms = model->pacing.queued_ms;
    const bool is_end = model->notification.is_end;
    struct notify_history digest =
        recall(&notifier->queue, model->pacing.group + GROUP_DIGEST, now_ms);
    struct notify_history device;
    bool is_known;
    bool is_waiting;

    if (alert == NULL || (alert->incident.kinds & 1u << ALERT_SUSPECT) == 0) {
        return 0;
    }
    device = recall(&notifier->queue,
                    alert_hash(alert_key_id(&alert->key), "digest"), now_ms);
    is_known = device.last_ms != 0;
    is_waiting = is_known && digest.start_count >= DIGEST_RETURNS;
    digest.start_count += is_known && !is_end && !is_waiting;
    if (is_waiting && digest.since_ms + WINDOW_QUIET_MS < now_ms) {
        digest.since_ms += DIGEST_INTERVAL_MS;
        digest.since_ms = digest.since_ms > now_ms ? digest.since_ms : now_ms;
    }
    (void)remember(notifier, &device, now_ms, DIGEST_MEMORY_MS);
    (void)remember(notifier, &digest, now_ms, DIGEST_MEMORY_MS / 2);
    return is_waiting ? digest.since_ms : 0;
}

/* ---- tallies ------------------------------------------------------------ */

/* A much worse finding, or the end of a silence, raises a start again. */
static bool is_new_excursion(struct notify_queue *queue,
                             const struct hook_event *event,
                             const struct notify_entry *model) {
    const struct notify_entry *latest =
        notify_queue_find(queue, model->subject);

    /* After late excursions, a rule repeats its present alert. */
    return !model->notification.is_end &&
           !(event->is_repeat && event->report != NULL) &&
           (latest == NULL || latest->notification.is_end ||
            !notify_entry_is_alert(latest) ||
            latest->notification.alert_id != model->notification.alert_id);
}

struct notify_tally grouping_assess(struct notifier *notifier,
                                    const struct hook_event *event,
                                    struct notify_entry *model) {
    const struct notification *own = &model->notification;
    const int64_t now_ms = (int64_t)(wall_clock_us() / 1000);
    const bool is_excursion = is_new_excursion(&notifier->queue, event, model);
    struct notify_tally tally = {
        .id = model->serial, .opened_ms = now_ms, .first_ms = own->time_ms};
    enum notify_urgency urgency;
    bool is_returning;
    bool is_held;

    if ((model->waiting & notifier->grouping_targets) == 0) {
        return tally;
    }
    model->pacing = (struct notify_pacing){
        .group = identify_group(event, own),
        .sort = event->report == NULL ? own->is_end
                : event->report->heading != NULL && own->is_end
                    ? REPORT_ENDED
                    : event->report->kind,
        .queued_ms = now_ms,
        .ended_ms = 1000 * message_find_end_s(own, event->report)};
    tally.count = is_excursion;
    if (event->report != NULL) {
        tally.count += event->report->unsent_count;
        tally.worst = grouping_find_worst(event->report);
    }
    if (is_excursion && event->alert != NULL &&
        event->alert->start_s >= UNSET_CLOCK_END_S &&
        event->alert->start_s <= now_ms / 1000) {
        tally.first_ms = 1000 * event->alert->start_s;
    }
    is_returning =
        recall(&notifier->queue, model->subject, now_ms).last_ms != 0;
    is_held = !model->is_single &&
              track_subject(notifier, model, is_excursion,
                            event->report != NULL && event->report->is_past);
    urgency = own->is_end ? URGENCY_NONE : rate_start(notifier, &model->pacing);
    if (!is_held) {
        /* An alert that may be about to flap leaves the reserve to others. */
        tally.urgency =
            urgency == URGENCY_RARE && is_returning ? URGENCY_START : urgency;
        tally.window_ms = join_digest(notifier, event->alert, model);
        if (tally.window_ms != 0) {
            model->pacing.sort = SORT_DIGEST;
        } else {
            tally.window_ms =
                join_window(notifier, &model->pacing, own->is_end);
        }
    }
    return tally;
}

struct notify_worst grouping_find_worst(const struct rule_report *report) {
    struct notify_worst worst = {.severity = report->severity};

    memcpy(worst.text, report->worst,
           utf8_prefix_size((const uint8_t *)report->worst,
                            strlen(report->worst), sizeof worst.text - 1));
    return worst;
}

void grouping_keep_worst(struct notify_worst *worst,
                         const struct notify_worst *other) {
    if (other->text[0] != '\0' &&
        (worst->text[0] == '\0' || other->severity > worst->severity)) {
        *worst = *other;
    }
}

static void add_tally(struct notify_tally *later,
                      const struct notify_tally *earlier) {
    if (earlier->is_reminder) {
        return;
    }
    /* If a failed attempt did arrive, the receiver sees the repetition. */
    later->id = earlier->id;
    later->opened_ms = earlier->opened_ms;
    if (earlier->count != 0) {
        later->first_ms = earlier->first_ms;
    }
    if (earlier->count != 0 || later->count == 0) {
        grouping_keep_worst(&later->worst, &earlier->worst);
    }
    later->count += earlier->count;
    if (earlier->urgency != URGENCY_NONE &&
        (later->urgency == URGENCY_NONE || later->window_ms != 0)) {
        later->window_ms = earlier->window_ms;
    }
    if (earlier->urgency > later->urgency) {
        later->urgency = earlier->urgency;
    }
}

/* Moves the tally of the previous waiting entry. Returns its serial, or 0. */
static uint64_t absorb_earlier(struct notify_queue *queue,
                               struct notify_entry *entry, size_t lane) {
    struct notify_entry *earlier = notify_entry_earlier(entry, lane);
    uint64_t serial;

    if (earlier == NULL || earlier->pacing.group == 0 ||
        (earlier->running >> lane & 1) != 0) {
        return 0;
    }
    add_tally(notify_entry_tally(entry, lane),
              notify_entry_tally(earlier, lane));
    entry->progress[lane].due_ms = earlier->progress[lane].due_ms;
    entry->progress[lane].attempts = earlier->progress[lane].attempts;
    serial = earlier->serial;
    notify_queue_set_waiting(queue, earlier, earlier->waiting & ~(1u << lane));
    notify_queue_release(queue, earlier);
    return serial;
}

void grouping_admit(struct notifier *notifier, struct notify_entry *entry,
                    const struct notify_tally *tally) {
    struct notify_queue *queue = &notifier->queue;

    for (size_t i = 0; i < notifier->target_count; i++) {
        if (((entry->waiting & notifier->grouping_targets) >> i & 1) != 0) {
            entry->progress[i].tally = *tally;
            notify_print_tally(queue, entry, i,
                               absorb_earlier(queue, entry, i));
        }
    }
}

bool grouping_has_absorbed(const struct notify_entry *entry, size_t lane) {
    const struct notify_tally *tally = &entry->progress[lane].tally;

    return tally->id != 0 && tally->id != entry->serial && !tally->is_reminder;
}

void grouping_fold(struct notifier_target *target) {
    struct notify_queue *queue = &target->notifier->queue;

    for (struct notify_entry *entry = queue->entries.first;
         entry != NULL && target->config.type->is_grouping;
         entry = entry->order.next) {
        const unsigned idle = entry->waiting & ~entry->running;
        uint64_t serial;

        if (entry->pacing.group != 0 && (idle >> target->lane & 1) != 0 &&
            (serial = absorb_earlier(queue, entry, target->lane)) != 0) {
            notify_print_tally(queue, entry, target->lane, serial);
        }
    }
}

/* ---- reminders ---------------------------------------------------------- */

void grouping_mark_reminder(struct notifier *notifier,
                            struct notify_entry *entry, unsigned targets) {
    for (size_t i = 0; i < notifier->target_count; i++) {
        if (((targets & notifier->grouping_targets) >> i & 1) == 0) {
            continue;
        }
        entry->progress[i].tally = (struct notify_tally){
            .id = alert_hash(entry->serial + entry->notification.repeat, "r"),
            .opened_ms = 1000 * entry->sent_s,
            .first_ms = entry->notification.time_ms,
            .is_reminder = true};
        notify_print_tally(&notifier->queue, entry, i, 0);
    }
}

unsigned grouping_find_reminded(const struct notifier *notifier,
                                const struct notify_entry *entry) {
    unsigned targets = 0;

    for (size_t i = 0; i < notifier->target_count; i++) {
        targets |= (unsigned)entry->progress[i].tally.is_reminder << i;
    }
    return targets & entry->waiting & ~entry->running;
}
