/*
 * life_cycle.c: starts, ticks, reloads and stops the recorder.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base_os.h"
#include "change_notes.h"
#include "log_output.h"
#include "release_guard.h"
#include "remote_settings.h"
#include "row_delivery.h"
#include "series_role.h"
#include "setting_keys.h"
#include "recorder_node.h"
#include "source_type.h"
#include "space_reserve.h"
#include "target_check.h"
#include "unprotected.h"
#include "wall_clock.h"

#define TICK_MS    1000
#define LAST_TICKS 5 /* for a disk that is full when all is over */

bool recorder_check_files(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    return settings_mqtt_check_files(settings, reason) &&
           remote_settings_check_files(settings, reason) &&
           forwarders_check(settings, reason) &&
           receiver_link_check(settings, reason);
}

static void is_second(uv_timer_t *timer);

void recorder_stop(struct recorder *recorder) {
    recorder->is_ending = true;
    continuous_timer_stop(&recorder->continuous);
    source_set_close(&recorder->set);
    /* A swarm node without streams has no rows to wait for. */
    if (recorder->joined != NULL && recorder->set.count == 0 &&
        uv_is_active((uv_handle_t *)&recorder->timer)) {
        (void)uv_timer_start(&recorder->timer, is_second, 0, 0);
    }
}

/* A failing stream with rows that exist only in memory, or NULL. */
static const struct stream *find_unwritten(const struct recorder *recorder) {
    for (size_t i = 0; i < recorder->set.count; i++) {
        const struct source *source = &recorder->set.sources[i];
        const struct stream *stream = &source->stream;

        if (!source->is_replayable && stream->part_count == 0 &&
            stream_owner(stream)->is_failing &&
            !stream_has_synced(stream, stream_mark_input(stream))) {
            return stream;
        }
    }
    return NULL;
}

/* Returns whether a reload must wait, and logs the start of that wait. */
static bool postpone_reload(struct recorder *recorder) {
    const struct stream *stream = find_unwritten(recorder);

    if (stream != NULL && !recorder->is_reload_due) {
        news("%s: the reload waits until the buffered rows can be written: %s; "
             "fix that, or restart qresd to discard them",
             stream->config.name, stream_owner(stream)->failure.reason);
    }
    recorder->is_reload_due = stream != NULL;
    return recorder->is_reload_due;
}

/* A stop gives up on a failing disk, but a reload alone discards no rows. */
static bool gives_up_writing(struct recorder *recorder) {
    return recorder->last_ticks >= LAST_TICKS &&
           (!recorder->is_again || recorder->is_stop_deferred() ||
            !postpone_reload(recorder));
}

static bool can_restart_sources(const struct recorder *recorder) {
    for (size_t i = 0; i < recorder->settings.count; i++) {
        const struct source *source = &recorder->set.sources[i];

        if (source->type->can_restart != NULL &&
            !source->type->can_restart(source)) {
            return false;
        }
    }
    return true;
}

/* All ends as at a stop, so nothing is left of the old settings. */
static void begin_restart(struct recorder *recorder) {
    recorder->is_again = true;
    for (size_t i = 0; i < recorder->settings.count; i++) {
        struct source *source = &recorder->set.sources[i];

        if (source->type->hand_over != NULL) {
            source->type->hand_over(source);
        }
    }
    web_hand_on(recorder->web);
    recorder_stop(recorder);
    recorder->is_stopped = true;
    recorder->on_reload();
}

/* Invalid settings are reported, and the old ones stay in effect. */
void recorder_reload(struct recorder *recorder) {
    char reason[HOOK_TEXT_SIZE] = "out of memory";
    struct settings *next;
    bool is_possible;
    bool is_live;

    recorder->is_reload_due = recorder->next != NULL;
    if (recorder->is_reload_due) {
        return;
    }
    next = calloc(1, sizeof *next);
    news_copy_to(reason);
    is_possible = next != NULL && recorder->read_settings(recorder, next);
    is_live = is_possible && !recorder->is_test &&
              settings_differ_only_live(&recorder->settings, next);
    is_possible = is_live || (is_possible && can_restart_sources(recorder));
    news_copy_to(NULL);
    if (!is_possible) {
        self_check_refuse_reload(recorder, reason);
        news("the previous configuration stays in effect");
    } else if (!postpone_reload(recorder)) {
        settings_log_retention(&recorder->settings, next);
        news("reloading the configuration%s",
             is_live ? "" : ", which requires a new start");
        if (is_live) {
            live_reload_begin(recorder, next);
            return;
        }
        begin_restart(recorder);
    }
    if (next != NULL) {
        settings_free(next);
    }
    free(next);
}

static void resume_reload(struct recorder *recorder) {
    if (recorder->is_reload_due && !recorder->is_ending &&
        find_unwritten(recorder) == NULL) {
        recorder_reload(recorder);
    }
}

/* `qres node leave`. A node without streams has nothing else to do. */
void recorder_leave_swarm(struct recorder *recorder) {
    if (recorder->status.membership == NULL) {
        return;
    }
    news("leaving the swarm until the next start");
    learner_set_attach(&recorder->learners, NULL);
    recorder->joined = NULL;
    recorder->status.membership = NULL;
    membership_end(recorder->membership);
    if (recorder->settings.count == 0 && recorder->web == NULL &&
        recorder->settings.forward.receive == NULL) {
        recorder_stop(recorder);
    }
}

static bool join_swarm(struct recorder *recorder) {
    bool is_right = membership_open(&recorder->membership, &recorder->settings,
                                    recorder->state, &recorder->hook);
    struct learner_node node;

    if (is_right && membership_learner(recorder->membership, &node)) {
        learner_set_attach(&recorder->learners, &node);
    }
    recorder->joined = is_right ? recorder->membership : NULL;
    recorder->status.membership = recorder->membership;
    return is_right;
}

/* Asked for by HTTP. */
static bool steer(void *context, bool is_member) {
    struct recorder *recorder = context;

    if (is_member ==
        (recorder->status.membership != NULL || recorder->is_joining)) {
        return false;
    }
    recorder->is_joining = is_member;
    if (!is_member) {
        recorder_leave_swarm(recorder);
    }
    return true;
}

/* Handles of the last membership are gone by the next second. */
static void join_again(struct recorder *recorder) {
    if (recorder->is_joining && !recorder->is_ending &&
        membership_is_over(recorder->membership)) {
        recorder->is_joining = false;
        membership_free(recorder->membership);
        recorder->membership = NULL;
        if (!join_swarm(recorder)) {
            recorder_leave_swarm(recorder);
        }
    }
}

static void share_forecast(struct recorder *recorder, bool is_behind) {
    const struct forecast_sharing_config config = {
        &recorder->loop, &recorder->settings, recorder->state,
        recorder->status.membership, is_behind};

    forecast_sharing_tick(&recorder->forecast, &config);
}

/* A node without streams, or an InfluxDB endpoint, runs until it is stopped. */
static bool has_input_ended(const struct recorder *recorder) {
    const struct settings *settings = &recorder->settings;
    bool has_ended =
        recorder->is_test ||
        (settings->count != 0 && !settings_accept_measurements(settings));

    for (size_t i = 0; i < settings->count && has_ended; i++) {
        has_ended = recorder->set.sources[i].is_over;
    }
    return has_ended;
}

/* At the end of the input, its rows are sent first. A signal does not wait. */
static bool tick_forwarders(struct recorder *recorder, bool is_stored) {
    return forwarders_tick(&recorder->forwarders,
                           recorder->is_ending ? FORWARD_STOP
                           : is_stored         ? FORWARD_FINISH
                                               : FORWARD_CONTINUE);
}

/* An overdue node has no event, and a pending incident is about to get one. */
static void repeat_alert(struct recorder *recorder, const struct alert *alert) {
    const struct alert_key *key = &alert->key;

    if (incident_role(&recorder->hook.alerts.list, alert) >=
        (key->kind == ALERT_INCIDENT ? OUTAGE_MEMBER : OUTAGE_MUTED)) {
        return;
    }
    if (key->kind == ALERT_RULE) {
        rule_set_repeat(&recorder->rules, key);
    } else if (key->kind == ALERT_INCIDENT
                   ? alert->incident.state == INCIDENT_REPORTED
                   : key->kind != ALERT_OVERDUE) {
        char node[32] = "";
        char text[HOOK_TEXT_SIZE];

        if (key->node != 0 && key->kind != ALERT_UNPROTECTED) {
            (void)snprintf(node, sizeof node, "node %" PRIu64 ": ", key->node);
        }
        (void)snprintf(
            text, sizeof text, "still active after its silence: %s%s%s%s", node,
            key->series, key->series[0] != '\0' ? ": " : "", alert->text);
        hook_send(&recorder->hook,
                  &(struct hook_event){alert_kind_name(key->kind), text, *key,
                                       alert, .is_repeat = true,
                                       .reach = hook_reach_of(alert)});
    }
}

static void on_unsilenced(void *context, struct alert *const *alerts,
                          size_t count) {
    struct recorder *recorder = context;

    for (size_t i = 0; i < count; i++) {
        repeat_alert(recorder, alerts[i]);
    }
    rule_state_flush(&recorder->rules.state);
}

static void stop_services(struct recorder *recorder) {
    recorder->hook.alerts.on_unsilenced = NULL;
    rule_set_stop(&recorder->rules);
    event_limit_report_incidents(&recorder->hook, true);
    group_commit_stop(&recorder->group);
    recorder->on_finish(recorder);
    forward_receiver_close(&recorder->receiver);
    receiver_link_close(&recorder->receiving);
    heartbeat_close(recorder);
    notifier_stop(&recorder->notifier, recorder->is_again);
    mqtt_link_close(recorder->mqtt);
    membership_end(recorder->membership);
    status_close(&recorder->status, recorder->is_again);
    web_close(recorder->web);
    row_inbox_close(&recorder->inbox);
    tending_stop(&recorder->tending);
    cadence_store_stop(&recorder->cadences);
    forecast_sharing_stop(recorder->forecast);
}

/* Retention skips the streams that are being recovered, so it runs again. */
static void apply_retention(struct recorder *recorder) {
    struct tending *tending = &recorder->tending;

    if (tending->awaits_recovery && !recorder->group.is_recovering) {
        tending->trim_ticks = 0;
    }
    tending->awaits_recovery = recorder->group.is_recovering;
    tending_trim(tending, &recorder->settings, recorder->state);
}

static enum rule_input judge_input(const struct recorder *recorder,
                                   bool is_done, bool is_behind) {
    if (is_done && !recorder->is_ending) {
        return RULE_INPUT_ENDED;
    }
    if (recorder->status.set == NULL) { /* the start failed, or is a test */
        return RULE_INPUT_BEHIND;
    }
    return is_behind || (recorder->mqtt != NULL &&
                         mqtt_link_stats(recorder->mqtt)->protocol == NULL)
               ? RULE_INPUT_BEHIND
               : RULE_INPUT_CURRENT;
}

static void tick_alerting(struct recorder *recorder, bool is_over,
                          enum rule_input input) {
    self_check_tick(recorder, is_over);
    rule_set_tick(&recorder->rules, input);
    if (!is_over && rule_set_needs_scan(&recorder->rules)) {
        struct string_array streams = {0};

        cadence_store_list_streams(&recorder->set, &streams);
        rule_scan_start(&recorder->rules, &streams);
        string_array_free(&streams);
    }
    outage_watch_tick(&recorder->cadences.outages,
                      (struct silence_site){&recorder->set, recorder->mqtt,
                                            &recorder->notifier.queue});
    notifier_tick(&recorder->notifier);
    heartbeat_tick(recorder, is_over);
}

static void tick_process(struct recorder *recorder) {
    heap_release();
    log_output_tick();
    process_load_tick(&recorder->status.load);
    if (!recorder->is_ending) {
        web_check_tokens(recorder->web);
    }
}

static void is_second(uv_timer_t *timer) {
    struct recorder *recorder = timer->data;
    bool is_over = recorder->is_ending;
    bool is_done = true;
    bool is_failing = false;
    bool is_behind = false;
    bool was_busy = false; /* a slow attempt is not a failed one */

    tick_process(recorder);
    join_again(recorder);
    if (recorder->status.set != NULL) { /* the tokens are known */
        change_notes_take(recorder->state, web_log_line, recorder->web);
    }
    /* After a failed start, nothing would protect the unsent rows. */
    if (recorder->tending.guard.is_needed != NULL) {
        apply_retention(recorder);
    }
    outage_watch_check_clock(&recorder->cadences.outages, &recorder->set);
    source_set_tick(&recorder->set);
    mqtt_link_tick(recorder->mqtt);
    cadence_store_tick(&recorder->cadences);
    display_names_tick(&recorder->hook.names, &recorder->loop);
    anomaly_peers_tick(&recorder->anomaly_peers);
    learner_set_tick(&recorder->learners, &recorder->loop);
    event_limit_report_incidents(&recorder->hook, false);
    recorder_end_restored_failures(recorder);
    alert_store_tick(&recorder->hook.alerts, &recorder->loop);
    group_commit_tick(&recorder->group);
    if (!recorder->is_test) {
        damage_watch_update(&recorder->status.damage, recorder->state);
    }
    for (size_t i = 0; i < recorder->set.count; i++) {
        was_busy |= recorder->set.sources[i].stream.is_busy;
        if (recorder->set.sources[i].part ==
            NULL) { /* a table ticks its parts */
            source_tick(&recorder->set.sources[i]);
        }
        is_done &= source_is_done(&recorder->set.sources[i]);
        is_failing |= recorder->set.sources[i].stream.is_failing;
        is_behind |= source_is_behind(&recorder->set.sources[i]);
    }
    if (!is_over && has_input_ended(recorder)) {
        source_set_close(&recorder->set);
        continuous_timer_stop(&recorder->continuous);
        is_over = true;
    }
    is_done &= is_over;
    tick_alerting(recorder, is_over, judge_input(recorder, is_done, is_behind));
    is_done &= recorder->is_ending || (recorder->rules.review == NULL &&
                                       !notifier_is_busy(&recorder->notifier));
    recorder->last_ticks += is_over && is_failing && !was_busy;
    if (!is_over && !recorder->is_test && !is_behind &&
        (recorder->settings.count != 0 ||
         settings_accept_measurements(&recorder->settings))) {
        tending_tick(&recorder->tending);
        continuous_timer_tick(&recorder->continuous, &recorder->set);
    }
    share_forecast(recorder, is_behind || is_over);
    is_done |= gives_up_writing(recorder);
    resume_reload(recorder);
    is_done &= recorder->next == NULL;
    if (!tick_forwarders(recorder, is_done) || !is_done) {
        /* What is left need not wait for a second; a slow disk has its time. */
        (void)uv_timer_start(timer, is_second,
                             is_over && !is_failing ? 20 : TICK_MS, 0);
        return;
    }
    uv_close((uv_handle_t *)timer, NULL);
    stop_services(recorder);
}

int recorder_start_timer(struct recorder *recorder) {
    int bad;

    recorder->timer.data = recorder;
    bad = uv_timer_init(&recorder->loop, &recorder->timer);
    return bad != 0 ? bad : uv_timer_start(&recorder->timer, is_second, 100, 0);
}

static struct stream_monitor *monitor_of_source(void *context, size_t index) {
    struct source_set *set = context;

    return index < set->count ? &set->sources[index].stream.monitor : NULL;
}

static bool init_sources(struct recorder *recorder) {
    recorder->behaviours = (struct behaviour_set){
        .settings = &recorder->settings, .state = recorder->state};
    recorder->hook.behaviours = &recorder->behaviours;
    recorder->set =
        (struct source_set){.settings = &recorder->settings,
                            .routes = &recorder->routes,
                            .config = {.state = recorder->state,
                                       .hook = &recorder->hook,
                                       .group = &recorder->group,
                                       .learners = &recorder->learners,
                                       .detectors = &recorder->detectors,
                                       .swarm = &recorder->joined,
                                       .is_test = recorder->is_test}};
    recorder_limit_series(recorder);
    if (!recorder->is_test &&
        !source_set_reserve(&recorder->settings, recorder->state)) {
        return false;
    }
    recorder->anomaly_peers = (struct anomaly_peers){
        .monitor_at = monitor_of_source, .context = &recorder->set};
    recorder->detectors.peers = &recorder->anomaly_peers;
    if (source_set_init(&recorder->set) != QRES_OK ||
        anomaly_peers_open(&recorder->anomaly_peers,
                           recorder->settings.anomaly_peers) != QRES_OK) {
        news("out of memory");
        return false;
    }
    return true;
}

static bool open_notifier(struct recorder *recorder) {
    if (!recorder_add_targets(recorder)) {
        return false;
    }
    notifier_open(&recorder->notifier, &recorder->settings, &recorder->hook);
    recorder->status.notifier = &recorder->notifier;
    return true;
}

/* Restoring the rules can raise events. */
static bool open_alerting(struct recorder *recorder) {
    target_check_program(recorder->settings.exec);
    return recorder->is_test ||
           (open_notifier(recorder) && heartbeat_open(recorder) &&
            (!recorder->dashboard.runs_rules ||
             rule_set_open(&recorder->rules, &recorder->settings,
                           &recorder->hook)));
}

static void start_alerting(struct recorder *recorder) {
    rule_set_start(&recorder->rules, &recorder->cadences.unscanned);
    recorder->hook.alerts.on_unsilenced = on_unsilenced;
    recorder->hook.alerts.context = recorder;
    mqtt_link_attach(recorder->mqtt, &recorder->mqtt_events);
    recorder->shares_state = recorder->notifier.file.has_neighbours ||
                             row_delivery_has_other_recorder(recorder->state);
    recorder_end_restored_failures(recorder);
    notifier_start(&recorder->notifier);
}

static bool open_forwarding(struct recorder *recorder) {
    if (recorder->is_test) {
        return true;
    }
    if (!forwarders_open(&recorder->forwarders, &recorder->settings)) {
        return false;
    }
    recorder->tending.guard = forwarders_guard(&recorder->forwarders);
    recorder->status.forwarders = &recorder->forwarders;
    recorder->status.receiving = &recorder->receiving;
    if (!settings_accept_measurements(&recorder->settings)) {
        return true;
    }
    forward_receiver_open(&recorder->receiver, &recorder->set,
                          recorder->forwarders.site);
    return receiver_link_open(&recorder->receiving, &recorder->receiver);
}

static bool open_web(struct recorder *recorder) {
    const struct web_config config = {&recorder->settings,
                                      &recorder->status,
                                      &recorder->hook,
                                      &recorder->loop,
                                      steer,
                                      recorder,
                                      &recorder->dashboard};

    return recorder->settings.http == NULL || web_open(&recorder->web, &config);
}

static bool start_services(struct recorder *recorder) {
    recorder->status.set = &recorder->set;
    recorder->status.mqtt = recorder->mqtt;
    recorder->status.tending = &recorder->tending;
    recorder->status.continuous = &recorder->continuous;
    status_open(&recorder->status, &recorder->loop, recorder->state);
    start_alerting(recorder);
    row_inbox_open(&recorder->inbox, &recorder->set);
    if (release_defaults_secure(recorder->state)) {
        space_reserve_create(recorder->state);
    }
    settings_log_retention(&recorder->settings, NULL);
    news("recording to %s", recorder->state);
    if (!open_web(recorder)) {
        return false;
    }
    self_check_open(recorder);
    dashboard_settings_report(&recorder->dashboard);
    return true;
}

int recorder_open(struct recorder *recorder) {
    int bad;

    recorder->hook = (struct hook){
        .loop = &recorder->loop,
        .omitted_classes = ~event_classes_select(recorder->settings.notify)};
    recorder->tending.hook = &recorder->hook;
    recorder->tending.words = recorder->words;
    recorder->status.learners = &recorder->learners;
    recorder->learners.settings = &recorder->settings;
    recorder->learners.state = recorder->is_test ? NULL : recorder->state;
    recorder->detectors.has_shape = recorder->settings.anomaly_shape;
    recorder->detectors.is_hourly =
        settings_acknowledge_early(&recorder->settings);
    recorder->detectors.state = recorder->learners.state;
    recorder->forwarders =
        (struct forwarders){.state = recorder->state, .hook = &recorder->hook};
    recorder->group = (struct group_commit){
        .state = recorder->state,
        .hook = &recorder->hook,
        .interval_ms = settings_sync_ms(&recorder->settings)};
    if (!recorder->is_test) {
        display_names_open(&recorder->hook.names, &recorder->settings,
                           recorder->state);
        recorder->dashboard = (struct dashboard_settings){
            &recorder->settings, &recorder->hook, &recorder->rules,
            &recorder->notifier, .state = recorder->state};
        dashboard_settings_open(&recorder->dashboard);
        database_routes_open(&recorder->routes, recorder->state);
        alert_store_open(&recorder->hook.alerts, recorder->state);
        recorder->hook.alerts.marks.names = &recorder->hook.names;
        recorder->hook.alerts.marks.find_class = display_names_class;
        unprotected_open(&recorder->hook,
                         settings_identify(&recorder->settings));
        group_commit_open(&recorder->group);
    }
    bad = !init_sources(recorder) || !learner_set_open(&recorder->learners) ||
          !open_alerting(recorder) || !open_forwarding(recorder);
    if (bad == 0 && !recorder->is_test) {
        database_routes_warn(&recorder->set);
        cadence_store_open(&recorder->cadences, &recorder->set);
        series_end_exempt_alerts(&recorder->hook.alerts, &recorder->settings);
    }
    for (size_t i = 0; i < recorder->settings.count && bad == 0; i++) {
        bad = source_open(&recorder->set.sources[i]);
    }
    if (bad == 0) {
        bad = !mqtt_link_open(&recorder->mqtt, &recorder->set);
    }
    if (bad == 0 && recorder->settings.join_count != 0 && !recorder->is_test) {
        bad = !join_swarm(recorder);
    }
    if (bad == 0 && !recorder->is_test) {
        bad = !start_services(recorder);
    }
    if (bad != 0) {
        self_check_report_lockout(recorder);
        recorder_stop(recorder);
    }
    return bad;
}

void recorder_close(struct recorder *recorder) {
    secret_watch_close(&recorder->check.secrets);
    cadence_store_close(&recorder->cadences);
    source_set_free(&recorder->set, !recorder->is_stopped);
    database_routes_free(&recorder->routes);
    rule_set_close(&recorder->rules);
    behaviour_set_free(&recorder->behaviours);
    notifier_close(&recorder->notifier);
    mqtt_link_free(recorder->mqtt);
    receiver_link_free(&recorder->receiving);
    forward_receiver_free(&recorder->receiver);
    forwarders_close(&recorder->forwarders);
    group_commit_close(&recorder->group);
    anomaly_peers_close(&recorder->anomaly_peers);
    learner_set_close(&recorder->learners);
    membership_free(recorder->membership);
    web_free(recorder->web);
    (void)uv_loop_close(&recorder->loop);
    forecast_sharing_free(recorder->forecast);
    display_names_close(&recorder->hook.names);
    dashboard_file_free(&recorder->dashboard.file);
    tending_free(&recorder->tending);
    ARRAY_FREE(&recorder->status.damage.reports);
    alert_store_close(&recorder->hook.alerts);
    if (recorder->inbox.set != NULL && !recorder->is_again) {
        space_reserve_fit(recorder->state);
    }
    free(recorder->state);
    settings_free(&recorder->settings);
}
