/*
 * outage_watch.c: raises `silent`, with one notification for each cause.
 *
 * Module: recorder/silence. Spec: spec/behaviour.md 7. The first alert of a
 * cause leads it and is sent. The others are grouped for as long as it lasts.
 */
#include "recorder_silence_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "notify_queue.h"
#include "uplink_receiver.h"
#include "utf8.h"
#include "wall_clock.h"

#define RECHECK_S       60
#define REPORTERS_PER_S 2000 /* a large site is checked less often */
#define PAUSE_MIN_S     1800
#define HUB_QUIET_S     7200
#define OTHERS_MIN      2 /* devices that stop with another suggest a hub */
#define OTHERS_NAMED    3
#define NAME_MAX_SIZE   48

#define HUB_TEXT "check the hub"
#define HUB_ADVICE                                                             \
    HUB_TEXT ", broker or network" OUTAGE_OTHERS_TEXT "devices also stopped: "
#define INTEGRATION_ADVICE                                                     \
    HUB_TEXT " or integration" OUTAGE_OTHERS_TEXT "entities are too: "
#define MORE_TEXT     " more"
#define SCHEMA_ADVICE "its frames have an unknown schema; " UPLINK_SCHEMA_REMEDY

struct outage_leader {
    struct reporter *reporter;
    int64_t sent_s;
    bool is_shared; /* its alert names other devices, which are still down */
    bool has_more;  /* than it could name */
    bool is_unsent; /* a silence has kept its message back */
    bool is_left_behind; /* others have returned, so it is reported again */
};

struct outage_check {
    struct outage_watch *watch;
    struct hook *hook;
    struct notify_queue *queue;
    struct reporter_list list;
    ARRAY(struct reporter *) stopped; /* silent, due or well on the way */
    ARRAY(struct outage_leader) leaders;
    struct item_index senders; /* of `silent`, numbered as in `list` */
};

/* Distinct physical devices that stopped together with a reporter. */
struct other_devices {
    const struct reporter *items[OTHERS_NAMED + 1];
    size_t count; /* entities are also counted beyond the items */
};

/* ---- causes ------------------------------------------------------------- */

static bool has_stopped(const struct reporter *reporter, int64_t now_s) {
    const struct device_outlook *outlook = &reporter->watch->outlook;

    return reporter->is_silent || reporter->watch->is_due ||
           (device_outlook_is_watched(outlook) && reporter->span_s != 0 &&
            now_s > reporter->late_s &&
            (reporter->device != NAME_NONE ||
             device_silence_is_single(&reporter->stream->monitor.silence)));
}

static bool stopped_together(const struct reporter *a,
                             const struct reporter *b) {
    return stops_overlap(a->seen_s, a->span_s, b->seen_s, b->span_s) &&
           a->kind == b->kind && a->kind < REPORTER_NO_SCHEMA;
}

static bool is_reported(const struct reporter *reporter) {
    return reporter->is_silent && reporter->watch->role == OUTAGE_LEADER;
}

/* Programs act on single entities, so each unavailable one stands alone. */
static bool is_one_device(const struct reporter *a, const struct reporter *b) {
    return device_is_same(&a->identity, &b->identity) &&
           ((a->entity == NULL && b->entity == NULL) ||
            (a->identity.entity == b->identity.entity &&
             (a->entity == NULL || b->entity == NULL)));
}

/* It is late only because the recorder was not running. */
static bool was_unheard(const struct outage_check *check,
                        const struct reporter *reporter, int64_t time_s) {
    const struct outage pause = check->watch->restart;

    return reporter->entity == NULL && reporter->seen_s < pause.end_s &&
           time_s >= pause.end_s && time_s <= pause.end_s + reporter->span_s &&
           time_s - (pause.end_s - pause.start_s) <= reporter->late_s;
}

static bool overlaps(const struct reporter *a, const struct reporter *b) {
    return a == b || is_one_device(a, b) ||
           (a->stream == b->stream &&
            (a->device == NAME_NONE || b->device == NAME_NONE));
}

/* Whether `other` belongs to a reported outage that spared the reporter. */
static bool has_other_cause(const struct outage_check *check,
                            const struct reporter *reporter,
                            const struct reporter *other) {
    for (size_t i = 0; !reporter->is_silent && i < check->leaders.count; i++) {
        const struct outage_leader *leader = &check->leaders.items[i];

        if (leader->is_shared && stopped_together(leader->reporter, other) &&
            !stopped_together(leader->reporter, reporter)) {
            return true;
        }
    }
    return false;
}

/* They can all have stopped at `stop_s`. Those without an alert come first. */
static struct other_devices find_others(const struct outage_check *check,
                                        const struct reporter *reporter,
                                        int64_t stop_s) {
    const size_t count = check->stopped.count;
    struct other_devices others = {0};

    for (size_t i = 0; i < 2 * count && (others.count <= OTHERS_NAMED ||
                                         reporter->entity != NULL);
         i++) {
        const struct reporter *each = check->stopped.items[i % count];
        bool is_new =
            each->is_silent == (i >= count) &&
            each->seen_s + each->span_s >= stop_s &&
            stopped_together(reporter, each) && !overlaps(reporter, each) &&
            (each->entity == NULL || !is_reported(each)) &&
            !(each->is_silent ? has_other_cause(check, reporter, each)
                              : was_unheard(check, each, check->list.now_s));

        for (size_t k = 0; is_new && k < others.count && k <= OTHERS_NAMED;
             k++) {
            is_new = !overlaps(others.items[k], each);
        }
        if (is_new && !reporter_is_resting(&check->list, each)) {
            others.items[i64_min((int64_t)others.count++, OTHERS_NAMED)] = each;
        }
    }
    return others;
}

/* A hub cannot have stopped before the last row that it delivered. */
static size_t count_others(const struct outage_check *check,
                           const struct reporter *reporter) {
    int64_t stop_s = reporter->seen_s;

    for (size_t i = 0; i < check->stopped.count; i++) {
        const struct reporter *each = check->stopped.items[i];

        if (each->seen_s > stop_s && stopped_together(reporter, each)) {
            stop_s = each->seen_s;
        }
    }
    return find_others(check, reporter, stop_s).count;
}

/* Two entities that fail at once are no coincidence, but two sensors may be. */
static bool suggests_hub(const struct reporter *reporter, size_t other_count) {
    return other_count >= (reporter->entity != NULL ? 1 : OTHERS_MIN);
}

static void add_leader(struct outage_check *check,
                       struct outage_leader leader) {
    const struct alert_key key = reporter_key(leader.reporter);

    leader.is_unsent =
        hook_is_silenced(check->hook, key) &&
        notify_route_audience(
            check->queue, incident_of_fault(&check->hook->alerts.list, &key)) ==
            0;
    (void)ARRAY_PUSH(&check->leaders, leader);
    check->watch->is_settled &= !leader.is_shared && !leader.is_left_behind;
}

/* If so, their device has failed in a new way. Home Assistant notices late. */
static bool has_outlived(const struct reporter *reporter,
                         const struct reporter *first) {
    return reporter->entity == NULL &&
           reporter->seen_s > first->seen_s + 2 * first->gap_s;
}

/* ---- physical devices --------------------------------------------------- */

static bool has_sent(const struct reporter *reporter) {
    return reporter->is_silent && reporter->watch->role != OUTAGE_MUTED;
}

static void add_sender(struct outage_check *check,
                       const struct reporter *reporter) {
    if (has_sent(reporter)) {
        device_index_add(&check->senders, &reporter->identity,
                         (size_t)(reporter - check->list.all.items));
    }
}

static bool has_device_sent(const struct outage_check *check,
                            const struct reporter *reporter) {
    struct device_cursor at = {0};

    while (device_index_next(&check->senders, &reporter->identity, &at)) {
        const struct reporter *sender = &check->list.all.items[at.item];

        if (is_one_device(sender, reporter) &&
            !has_outlived(reporter, sender)) {
            return true;
        }
    }
    return false;
}

/* ---- groups ------------------------------------------------------------- */

/* Whether the reader of the leader's message knows that this one is down. */
static bool is_covered(struct outage_check *check,
                       const struct outage_leader *leader,
                       const struct reporter *reporter) {
    int64_t input_s = reporter->stream == leader->reporter->stream
                          ? reporter->stream->cadence.last_s
                          : check->watch->input_s;

    return leader->has_more || reporter->is_silent ||
           input_s <= leader->reporter->seen_s + leader->reporter->span_s ||
           ((leader->sent_s > reporter->late_s ||
             leader->sent_s == check->list.now_s) &&
            !was_unheard(check, reporter, leader->sent_s)) ||
           has_device_sent(check, reporter);
}

static const struct outage_leader *
find_leader(struct outage_check *check, const struct reporter *reporter) {
    for (size_t i = 0; i < check->leaders.count; i++) {
        const struct outage_leader *leader = &check->leaders.items[i];
        const struct reporter *first = leader->reporter;

        /* Silencing one device must not hide the others. */
        if (leader->is_unsent &&
            !hook_is_silenced(check->hook, reporter_key(reporter))) {
            continue;
        }
        if (is_one_device(first, reporter)
                ? !has_outlived(reporter, first)
                : leader->is_shared && stopped_together(first, reporter) &&
                      is_covered(check, leader, reporter)) {
            return leader;
        }
    }
    return NULL;
}

/* ---- alerts ------------------------------------------------------------- */

static void write_advice(const struct outage_check *check,
                         const struct reporter *reporter,
                         const struct other_devices *others,
                         char out[SILENCE_ADVICE_SIZE]) {
    char names[OTHERS_NAMED * (NAME_MAX_SIZE + 2) + 1] = "";
    char more[32] = "";

    for (size_t i = 0; i < others->count && i < OTHERS_NAMED; i++) {
        const struct alert_key key = reporter_key(others->items[i]);
        size_t size = strlen(names);
        struct display_name name;

        display_name_find(&check->hook->names, key.stream, key.series, &name);
        (void)snprintf(
            names + size, sizeof names - size, "%s%.*s", i != 0 ? ", " : "",
            (int)utf8_prefix_size((const uint8_t *)name.device,
                                  strlen(name.device), NAME_MAX_SIZE),
            name.device);
    }
    if (others->count > OTHERS_NAMED && reporter->entity != NULL) {
        (void)snprintf(more, sizeof more, " and %u" MORE_TEXT,
                       (unsigned)(others->count - OTHERS_NAMED));
    } else if (others->count > OTHERS_NAMED) {
        (void)snprintf(more, sizeof more, " and" MORE_TEXT);
    }
    (void)snprintf(out, SILENCE_ADVICE_SIZE, "%s%s%s",
                   reporter->entity != NULL ? INTEGRATION_ADVICE : HUB_ADVICE,
                   names, more);
}

/* Without `advice`, the alert gives the usual one. */
static void raise_silent(struct outage_check *check, struct reporter *reporter,
                         enum outage_role role, const char *advice) {
    struct device_silence *silence = &reporter->stream->monitor.silence;
    struct silence_report report = {advice, check->list.now_s, role,
                                    has_sent(reporter)};

    if (advice == NULL) {
        report.advice = reporter->entity != NULL ? UNAVAILABLE_ADVICE
                        : reporter->kind == REPORTER_NO_SCHEMA ? SCHEMA_ADVICE
                                                               : SILENCE_ADVICE;
    }
    if (reporter->entity != NULL) {
        availability_raise(check->hook->entities, reporter->entity, report);
    } else if (reporter->device != NAME_NONE) {
        device_silence_raise(silence, reporter->device,
                             &silence->entries.items[reporter->device].cadence,
                             report);
    } else {
        device_silence_raise(silence, NAME_NONE, &reporter->stream->cadence,
                             report);
        stream_set_silent(reporter->stream);
    }
    reporter->is_silent = true;
    add_sender(check, reporter);
}

static void lead_outage(struct outage_check *check, struct reporter *reporter) {
    const struct other_devices others =
        find_others(check, reporter, reporter->seen_s);
    bool is_shared = suggests_hub(reporter, count_others(check, reporter));
    char advice[SILENCE_ADVICE_SIZE];

    reporter->watch->member_max = 0;
    reporter->watch->alone_s = 0;
    if (is_shared) {
        write_advice(check, reporter, &others, advice);
    }
    raise_silent(check, reporter, OUTAGE_LEADER, is_shared ? advice : NULL);
    add_leader(check,
               (struct outage_leader){reporter, check->list.now_s, is_shared,
                                      .has_more = others.count > OTHERS_NAMED});
}

/* A change during a pause of the recorder is lost, so wait for the next one. */
static bool awaits_change(const struct outage_check *check,
                          const struct reporter *reporter) {
    const struct outage restart = check->watch->restart;
    /* Rows that a sensor has buffered hide a stop from the estimated pause. */
    const struct outage pause =
        reporter->watch->outlook.is_stated &&
                check->list.now_s <= restart.end_s + reporter->gap_s
            ? restart
            : check->watch->pause;

    return reporter->watch->outlook.is_irregular &&
           reporter->seen_s <= pause.start_s &&
           2 * (pause.end_s - pause.start_s) > pause.end_s - reporter->seen_s &&
           check->list.now_s <= pause.end_s + reporter->gap_s;
}

static bool is_hub_quiet(const struct outage_watch *watch, int64_t now_s) {
    return watch->change_s != 0 && now_s - watch->change_s >= HUB_QUIET_S &&
           now_s - watch->change_s < SILENCE_DAY_S;
}

/* One thermometer can be steady for hours, but not a whole house. */
static bool has_lost_hub(const struct outage_check *check,
                         const struct reporter *reporter) {
    return is_hub_quiet(check->watch, check->list.now_s) &&
           reporter->watch->outlook.is_irregular &&
           reporter->watch->outlook.is_mature &&
           count_others(check, reporter) > OTHERS_MIN;
}

/* When its group has ended, a reporter gets time for its next row. */
static bool has_outlasted_group(const struct reporter *reporter,
                                int64_t now_s) {
    struct silence_watch *watch = reporter->watch;

    if (watch->alone_s == 0 || watch->alone_s > now_s) {
        watch->alone_s = now_s;
    }
    return watch->is_due &&
           now_s - watch->alone_s >= SILENCE_MIN_S + reporter->gap_s;
}

/* Programs act on single devices, so each one that is due sends `silent`. */
static void join_outage(struct outage_check *check, struct reporter *reporter,
                        const struct outage_leader *leader) {
    struct silence_watch *watch = reporter->watch;
    int64_t now_s = check->list.now_s;
    /* Otherwise a slow sensor could become due just after the hub's return. */
    bool is_due = watch->is_due || reporter->entity != NULL;
    bool is_listed =
        is_due || (leader->is_shared && watch->outlook.is_irregular);
    bool is_sent;

    if (is_one_device(leader->reporter, reporter) ||
        has_device_sent(check, reporter)) {
        watch->muted_s = now_s;
    }
    is_sent = is_due &&
              llabs(now_s - watch->muted_s) > SILENCE_MIN_S + reporter->gap_s;
    if ((reporter->is_silent ? is_sent : is_listed) &&
        !reporter_is_resting(&check->list, reporter)) {
        raise_silent(check, reporter, is_sent ? OUTAGE_MEMBER : OUTAGE_MUTED,
                     NULL);
    }
}

static void check_reporter(struct outage_check *check,
                           struct reporter *reporter) {
    const struct outage_leader *leader = find_leader(check, reporter);
    struct silence_watch *watch = reporter->watch;
    int64_t now_s = check->list.now_s;

    if (leader == NULL) {
        if ((reporter->is_silent
                 ? has_outlasted_group(reporter, now_s)
                 : watch->is_due || has_lost_hub(check, reporter)) &&
            !awaits_change(check, reporter) &&
            !reporter_is_resting(&check->list, reporter)) {
            lead_outage(check, reporter);
        }
        return;
    }
    if (!has_sent(reporter)) {
        join_outage(check, reporter, leader);
    }
    watch->alone_s = 0;
    watch->has_group |= reporter->is_silent;
    leader->reporter->watch->has_group |= reporter->is_silent;
}

/* ---- checks ------------------------------------------------------------- */

/* If so, the hub is back, and its message hides the devices that are not. */
static bool has_member_returned(const struct outage_check *check,
                                const struct reporter *leader) {
    uint16_t count = 0;

    for (size_t i = 0; i < check->stopped.count && count < UINT16_MAX; i++) {
        const struct reporter *each = check->stopped.items[i];

        if (each->is_silent && stopped_together(leader, each)) {
            count++;
        }
    }
    if (count > leader->watch->member_max) {
        leader->watch->member_max = count;
    }
    return count < leader->watch->member_max;
}

static void restore_leader(struct outage_check *check,
                           struct reporter *reporter) {
    const struct alert_key key = reporter_key(reporter);
    const struct alert *alert =
        alert_list_find(&check->hook->alerts.list, &key);
    struct outage_leader leader = {.reporter = reporter};

    if (alert == NULL) {
        return;
    }
    leader.sent_s = alert->raised_s;
    if (strstr(alert->text, HUB_TEXT) != NULL) {
        const char *end = strchr(alert->text, '\0') - strlen(MORE_TEXT);
        const bool has_shrunk = has_member_returned(check, reporter);

        /* A device that has stopped since must not dissolve the group. */
        leader.has_more = strcmp(end, MORE_TEXT) == 0;
        leader.is_left_behind = has_shrunk && reporter->entity != NULL;
        leader.is_shared =
            !leader.is_left_behind && !(has_shrunk && leader.has_more) &&
            suggests_hub(reporter,
                         find_others(check, reporter, reporter->seen_s).count);
    }
    add_leader(check, leader);
}

static void list_stopped(struct outage_check *check,
                         struct silence_pass *pass) {
    reporters_collect(&check->list, pass->site);
    for (size_t i = 0; i < check->list.all.count; i++) {
        struct reporter *each = &check->list.all.items[i];

        if (!has_stopped(each, pass->now_s)) {
            continue;
        }
        if (each->entity != NULL && !each->is_silent &&
            coverage_is_complete(pass, reporter_key(each), each->seen_s)) {
            each->kind = REPORTER_RULED;
        }
        (void)ARRAY_PUSH(&check->stopped, each);
        add_sender(check, each);
    }
}

static void check_members(struct outage_check *check) {
    for (size_t i = 0; i < check->stopped.count; i++) {
        struct reporter *each = check->stopped.items[i];

        if (!is_reported(each)) {
            check_reporter(check, each);
            check->watch->is_settled &=
                !each->is_silent && !each->watch->is_due;
        }
    }
}

static void check_outages(struct silence_pass *pass) {
    struct outage_watch *watch = pass->watch;
    struct outage_check check = {.watch = watch,
                                 .hook = pass->hook,
                                 .queue = pass->site.queue,
                                 .list.now_s = pass->now_s};
    size_t known_count;

    list_stopped(&check, pass);
    watch->reporter_count = check.list.all.count;
    watch->checked_s = pass->now_s;
    watch->has_news = false;
    watch->is_settled = true;
    for (size_t i = 0; i < check.stopped.count; i++) {
        if (is_reported(check.stopped.items[i])) {
            restore_leader(&check, check.stopped.items[i]);
        }
    }
    known_count = check.leaders.count;
    for (size_t i = 0; i < known_count; i++) {
        const struct outage_leader leader = check.leaders.items[i];

        if (leader.is_left_behind &&
            has_outlasted_group(leader.reporter, pass->now_s)) {
            lead_outage(&check, leader.reporter);
        }
    }
    check_members(&check);
    if (check.leaders.count > known_count) { /* for those before their leader */
        check_members(&check);
    }
    for (size_t i = known_count; i < check.leaders.count; i++) {
        if (check.leaders.items[i].is_shared) { /* notes its size */
            (void)has_member_returned(&check, check.leaders.items[i].reporter);
        }
    }
    ARRAY_FREE(&check.list.all);
    ARRAY_FREE(&check.stopped);
    ARRAY_FREE(&check.leaders);
    item_index_free(&check.senders);
}

void outage_watch_restore(struct outage_watch *watch, int64_t input_s,
                          int64_t start_s, bool is_saved) {
    if (input_s > watch->pause.start_s) {
        watch->pause = (struct outage){input_s, start_s};
    }
    if (is_saved && input_s > watch->restart.start_s) {
        watch->restart = (struct outage){input_s, start_s};
    }
}

/* A shorter pause replaces a longer one as that recedes. */
static void note_site_input(struct outage_watch *watch, int64_t input_s,
                            int64_t now_s) {
    if (watch->input_s == 0 || watch->input_s > now_s) {
        watch->input_s = now_s;
    } else if (input_s > watch->input_s) {
        if (input_s - watch->input_s >= PAUSE_MIN_S &&
            input_s - watch->input_s + now_s - watch->pause.end_s >
                watch->pause.end_s - watch->pause.start_s) {
            watch->pause = (struct outage){watch->input_s, input_s};
        }
        watch->input_s = input_s;
    }
}

static void skip_stream(struct stream *stream, int64_t step_s, int64_t now_s) {
    struct device_silence *silence = &stream->monitor.silence;

    behaviour_table_interrupt(silence->behaviours, "");
    cadence_skip(&stream->cadence, step_s, now_s);
    cadence_skip(&silence->all, step_s, now_s);
    (void)clock_skip(&silence->start_s, step_s, now_s);
    stream->grace_end_s += stream->cadence.is_restored ? step_s : 0;
    for (size_t i = 0; i < silence->entries.count; i++) {
        cadence_skip(&silence->entries.items[i].cadence, step_s, now_s);
    }
}

/* Timestamps can show that time has passed, so they overrule a small step. */
void outage_watch_check_clock(struct outage_watch *watch,
                              struct source_set *set) {
    const struct clock_step step = clock_take_step(&watch->clock);
    const int64_t step_s = step.ms / 1000;
    const int64_t now_s = wall_clock_s();
    struct availability *all =
        set->config.hook != NULL ? set->config.hook->entities : NULL;

    for (size_t i = 0; step_s != 0 && i < set->count; i++) {
        struct stream *stream = &set->sources[i].stream;

        if (stream->monitor.silence.is_undated || step.is_certain) {
            skip_stream(stream, step_s, now_s);
        }
    }
    for (size_t i = 0; step_s != 0 && all != NULL && i < all->entities.count;
         i++) {
        (void)clock_skip(&all->entities.items[i].since_s, step_s, now_s);
        (void)clock_skip(&all->entities.items[i].failed_s, step_s, now_s);
    }
}

static void collect_news(struct outage_watch *watch, struct source_set *set,
                         int64_t now_s) {
    struct availability *entities = set->config.hook->entities;

    watch->row_s = 0;
    if (watch->change_s > now_s) { /* the clock was set back */
        watch->change_s = 0;
    }
    for (size_t i = 0; i < set->count; i++) {
        struct stream *stream = &set->sources[i].stream;

        watch->has_news |= stream->monitor.silence.has_news;
        stream->monitor.silence.has_news = false;
        if (stream->monitor.silence.is_mixed &&
            stream->cadence.last_s > watch->change_s) {
            watch->change_s = stream->cadence.last_s;
        }
        if (stream->cadence.last_s > watch->row_s) {
            watch->row_s = stream->cadence.last_s;
        }
    }
    if (entities != NULL) {
        watch->has_news |= entities->has_news;
        entities->has_news = false;
    }
    note_site_input(watch, watch->row_s, now_s);
}

/* Rules go first, because their messages say more and can cover the others. */
void outage_watch_tick(struct outage_watch *watch, struct silence_site site) {
    const int64_t rest_s = (int64_t)(watch->reporter_count / REPORTERS_PER_S);
    const int64_t now_s = wall_clock_s();
    struct hook *hook = site.set->config.hook;
    struct silence_pass pass = {watch, site, hook, .now_s = now_s};

    if (hook == NULL) { /* the start has failed */
        return;
    }
    collect_news(watch, site.set, now_s);
    if (hook->rules != NULL && hook->rules->checked_s != watch->rules_s) {
        watch->rules_s = hook->rules->checked_s;
        coverage_report_losses(&pass);
    }
    if ((watch->has_news || !watch->is_settled || is_hub_quiet(watch, now_s)) &&
        llabs(now_s - watch->checked_s) >=
            rest_s + (watch->has_news ? 0 : RECHECK_S)) {
        check_outages(&pass);
    }
    coverage_route_incidents(&pass);
    coverage_free(&pass);
}
