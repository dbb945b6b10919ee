/*
 * gauge_triage.c: tells ordinary use from faults, for the live detectors.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 9. The detectors learn every
 * value. These functions run only when one of them has found something.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#define PEAK_FACTOR    3  /* times the usual peak of use is a finding */
#define SURGE_FACTOR   30 /* and this can be an incident */
#define WEEK_S         (7 * 86400) /* shows the habits of a series */
#define COLD_STORE_MAX 8           /* degrees Celsius */
#define BUSY_CHANGES   16          /* the history counts no further */
#define RARE_DIVISOR   16          /* of all samples */
#define BUSY_REST_S    3600
#define DEAD_FACTOR    4 /* calm weather often just exceeds the limit */
#define DEAD_S         (20 * 3600)
#define STEPS_MIN      64
#define CYCLES_MIN     8 /* resets; a young counter with as many is no meter */
#define PEER_REACH     256 /* series on either side that are searched */
#define TOGETHER_MS    (5 * 864e5)
#define STORM_ONSET    16 /* samples from an anomaly to its storm */
#define WIDE_COUNT     16 /* series; such a table covers several devices */
#define COMMON_SCORE   9  /* lists a weak finding beside active peers */

static bool is_among(const char *unit, const char *list) {
    char word[DISPLAY_UNIT_SIZE + 2];

    (void)snprintf(word, sizeof word, " %s ", unit);
    return strstr(list, word) != NULL;
}

static bool has_tag(const char *series, const char *name) {
    size_t size = strlen(name);

    for (const char *at = strchr(series, '{'); at != NULL;
         at = strchr(at + 1, ',')) {
        if (strncmp(at + 1, name, size) == 0 && at[1 + size] == '=') {
            return true;
        }
    }
    return false;
}

/* Telegraf and Prometheus also add their tag to the sensors that they relay. */
static bool names_server(const char *series) {
    return (has_tag(series, "host") || has_tag(series, "instance")) &&
           !has_tag(series, "topic") && !has_tag(series, "sensor") &&
           !has_tag(series, "entity") && !has_tag(series, "entity_id");
}

/* A known unit or field name settles what the first days of rows cannot. */
static void read_name(const struct row_check *check, struct gauge *gauge) {
    static const char *const temperatures[] = {"temp", "temperature", NULL};
    /* Digits are skipped, so "powerl" matches the phase in power_l1. */
    static const char *const loads[] = {
        "power",       "apower", "powerl",      "w",       "kw",
        "watt",        "watts",  "consumption", "current", "currentl",
        "illuminance", "lux",    "brightness",  NULL};
    const char *stream = check->monitor->store.stream;
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];
    struct display_name name = {0};

    unquote_alert_name(name_gauge(check, gauge, label), series);
    if (check->hook != NULL) {
        display_name_find(&check->hook->names, stream, series, &name);
        gauge->is_named = true;
    }
    gauge->is_radio = series_is_radio(stream, series);
    gauge->is_temperature = is_among(name.unit, " °C °F ") ||
                            series_is_named(stream, series, temperatures);
    gauge->is_load = is_among(name.unit, " W kW VA var A mA lx ") ||
                     series_is_named(stream, series, loads);
    gauge->is_server =
        names_server(series) && !gauge->is_temperature && !gauge->is_load;
}

static enum alerting_role find_role(const struct row_check *check,
                                    struct gauge *gauge,
                                    const struct behaviour *behaviour) {
    const struct series_habits *habits = gauge_habits(check, gauge);
    enum alerting_role role;

    if (!gauge->is_named) {
        read_name(check, gauge);
    }
    role = series_role_of(behaviour, gauge->is_radio);
    /* The model sees one row a second, so a fast import looks constant. */
    return role == ROLE_IDLE && !behaviour->is_operated && habits != NULL &&
                   habits->steps < STEPS_MIN
               ? ROLE_LEVEL
               : role;
}

bool gauge_is_ignored(const struct row_check *check, struct gauge *gauge) {
    const struct behaviour behaviour = gauge_behaviour(check, gauge);

    return find_role(check, gauge, &behaviour) == ROLE_IGNORED;
}

/* In the detector's unit. The first hour has only a moving average. */
static double find_daily_mean(const struct qres_anomaly_baseline *baseline) {
    double sum = 0;
    unsigned hours = 0;

    for (size_t i = 0; i < QRES_ANOMALY_HOUR_COUNT; i++) {
        sum += (double)baseline->profile[i];
        hours += baseline->days[i] != 0;
    }
    return hours != 0 ? sum / hours : (double)baseline->level;
}

/* A machine at rest can read slightly less, as with its standby power. */
bool baseline_starts_at_zero(const struct qres_anomaly_baseline *baseline) {
    return baseline->known_count != 0 &&
           baseline->known[0].low >=
               -(baseline->known[baseline->known_count - 1].high / 16);
}

/* Like power or light, it starts at zero, and is mostly far below its peaks. */
bool gauge_has_bursts(const struct gauge *gauge,
                      const struct stored_detector *detector) {
    const struct qres_anomaly_baseline *baseline;
    double mean;

    if (detector == NULL || gauge->is_temperature) {
        return false;
    }
    baseline = &detector->state.baseline;
    mean = find_daily_mean(baseline);
    if (gauge->is_load) { /* unless it is steady, like that of a pump */
        return 2 * (double)baseline->scale > fabs(mean);
    }
    return baseline_starts_at_zero(baseline) &&
           (double)baseline->known[0].low <= 0.75 * mean &&
           (double)baseline->scale > 3 * mean;
}

static bool is_bursty(const struct gauge *gauge) {
    return gauge_has_bursts(gauge, gauge->anomaly);
}

/* ---- anomalies ---------------------------------------------------------- */

/* How many times the usual peak a reading or an increase is. */
static double compare_with_peak(const struct stored_detector *detector,
                                const struct qres_anomaly_event *event) {
    if (event->kind == QRES_ANOMALY_RANGE && event->nearest != 0) {
        return event->observed < 0 && event->nearest >= 0
                   ? (double)-event->observed /
                         fmax((double)detector->state.baseline.scale, 1)
                   : fabs((double)event->observed) /
                         fmax(fabs((double)event->nearest), 1);
    }
    return 1;
}

double detector_measure_mean(const struct stored_detector *detector) {
    return ldexp(find_daily_mean(&detector->state.baseline),
                 detector->state.exponent);
}

static double measure_excursion(const struct stored_detector *detector) {
    return detector->history.last - detector_measure_mean(detector);
}

static bool is_established(const struct row_check *check,
                           const struct gauge *gauge) {
    const struct series_habits *habits = gauge_habits(check, gauge);

    return habits != NULL && habits->span_s >= WEEK_S;
}

/* Such as latencies or errors: nothing shows that people switch it at will. */
static bool is_metric(const struct gauge *gauge,
                      const struct behaviour *behaviour) {
    return behaviour->kind != VALUE_STATE && behaviour->kind != VALUE_COUNTER &&
           behaviour->reporting != REPORTING_ON_CHANGE && !gauge->is_load;
}

/* Whether a finding of a metric counts despite its bursts or rests. */
static bool is_telling(const struct row_check *check, const struct gauge *gauge,
                       const struct peer_evidence *peers, double peaks) {
    unsigned changes = gauge->anomaly->history.changes;

    return (changes >= BUSY_CHANGES && peers->burst_count < PEER_QUORUM) ||
           (is_established(check, gauge) &&
            (peaks > PEAK_FACTOR || changes == 0));
}

/* A steady freezer or boiler looks like a setpoint, but must not be missed. */
static bool is_steady_level(const struct gauge *gauge) {
    const struct stored_detector *detector = gauge->anomaly;
    const struct qres_anomaly_baseline *baseline = &detector->state.baseline;

    return gauge->is_temperature || baseline->known[0].high < 0 ||
           (detector->history.changes >= 2 && !gauge->is_load &&
            detector->history.zeros <= 1 &&
            2 * detector->history.largest < detector_measure_mean(detector) &&
            4 * fabs(measure_excursion(detector)) >
                detector_measure_mean(detector));
}

enum anomaly_triage
gauge_triage_anomaly(const struct row_check *check, struct gauge *gauge,
                     const struct peer_evidence *peers,
                     const struct qres_anomaly_event *event) {
    const struct behaviour behaviour = gauge_behaviour(check, gauge);
    enum alerting_role role = find_role(check, gauge, &behaviour);
    const struct stored_detector *detector = gauge->anomaly;
    double peaks = compare_with_peak(detector, event) *
                   check->monitor->sensitivity / QRES_ANOMALY_ONE;
    bool has_bursts = is_bursty(gauge);

    if (behaviour.is_unfiltered && event->kind != ANOMALY_FROZEN) {
        return TRIAGE_FAULT;
    }
    if (role == ROLE_IGNORED) {
        return TRIAGE_ORDINARY;
    }
    /* The first change of a constant shows nothing about its role. */
    if (role == ROLE_LEVEL && detector->history.changes < 2) {
        role = ROLE_IDLE;
    }
    if (event->kind == ANOMALY_FROZEN) {
        return gauge_may_rest(check, gauge) ? TRIAGE_ORDINARY : TRIAGE_FAULT;
    }
    if (behaviour.is_operated) {
        return detector->history.changes == 0 ? TRIAGE_NOTABLE
                                              : TRIAGE_ORDINARY;
    }
    if (role == ROLE_IDLE && is_steady_level(gauge)) {
        role = ROLE_LEVEL;
    }
    /* Peers have shown peaks that this series has not met yet. */
    if (peers->burst_count >= PEER_QUORUM && is_metric(gauge, &behaviour) &&
        measure_excursion(detector) > 0) {
        has_bursts = true;
        peaks = fmin(peaks, PEAK_FACTOR);
    }
    if (role == ROLE_LEVEL && !has_bursts) {
        return TRIAGE_FAULT;
    }
    if (is_metric(gauge, &behaviour) &&
        is_telling(check, gauge, peers, peaks)) {
        return TRIAGE_FAULT;
    }
    if (behaviour.kind != VALUE_STATE &&
        peaks >
            (has_bursts || role == ROLE_COUNTER ? SURGE_FACTOR : PEAK_FACTOR)) {
        return TRIAGE_FAULT;
    }
    if (role == ROLE_IDLE) {
        return detector->history.changes == 0 || peaks > PEAK_FACTOR
                   ? TRIAGE_NOTABLE
                   : TRIAGE_ORDINARY;
    }
    if (event->kind == QRES_ANOMALY_STEP || event->kind == QRES_ANOMALY_RANGE ||
        event->kind == QRES_ANOMALY_RARE) {
        return has_bursts && peaks <= PEAK_FACTOR ? TRIAGE_ORDINARY
                                                  : TRIAGE_NOTABLE;
    }
    /* The hourly check judges the lasting changes of a meter. */
    return event->kind == ANOMALY_RUNAWAY || (has_bursts && event->is_counter)
               ? TRIAGE_ORDINARY
               : TRIAGE_NOTABLE;
}

/* The rows of an entity do not show how long it has had each value. */
static bool is_entity_in_use(const struct row_check *check,
                             const struct gauge *gauge) {
    const struct series_habits *habits = gauge_habits(check, gauge);

    return habits != NULL && (habits->traits & TRAIT_ENTITY) != 0 &&
           gauge->anomaly->history.changes > 2 + habits->span_s / (WEEK_S / 2);
}

/*
 * A leak or smoke sensor, unlike a lamp, hardly ever changes. This relies on
 * the detector's history, because release 0.5 saved no behaviour.
 */
bool gauge_has_tripped(const struct row_check *check, struct gauge *gauge) {
    const struct anomaly_history *history = &gauge->anomaly->history;
    bool is_on = !islessgreater(history->last, 1);
    uint32_t alike = is_on ? history->samples - history->zeros : history->zeros;

    return (is_on || !islessgreater(history->last, 0)) &&
           !islessgreater(history->step, 1) && history->largest <= 1 &&
           (history->changes < BUSY_CHANGES ||
            gauge_behaviour(check, gauge).kind == VALUE_STATE) &&
           (alike == 1 || alike <= history->samples / RARE_DIVISOR) &&
           !is_entity_in_use(check, gauge) && !gauge_is_ignored(check, gauge);
}

/* Lists the gauges of the same field in nearby devices. Returns their count. */
static size_t list_peers(const struct row_check *check,
                         const struct gauge *gauge, const struct gauge **peers,
                         size_t count_max) {
    const struct stream_monitor *monitor = check->monitor;
    uint32_t at = gauge->number > PEER_REACH ? gauge->number - PEER_REACH : 0;
    uint32_t own_field;
    uint32_t key;
    size_t count = 0;

    if (check->row == NULL) {
        return 0;
    }
    series_index_at(monitor->index, gauge->number, &key, &own_field);
    for (; at < monitor->series.count && at <= gauge->number + PEER_REACH &&
           count < count_max;
         at++) {
        const struct gauge *peer = monitor->series.items[at].gauge;
        uint32_t field;

        series_index_at(monitor->index, at, &key, &field);
        if (field == own_field && peer != gauge && peer != NULL &&
            peer->anomaly != NULL) {
            peers[count++] = peer;
        }
    }
    return count;
}

/* The same for the other series of a wide table or device. */
static size_t list_siblings(const struct row_check *check,
                            const struct gauge *gauge,
                            const struct gauge **peers, size_t count_max) {
    const struct gauge *peer = check->group->first;
    size_t count = 0;

    if (check->group->count < WIDE_COUNT) {
        return 0;
    }
    for (; peer != NULL && count < count_max; peer = peer->next) {
        if (peer != gauge && peer->anomaly != NULL) {
            peers[count++] = peer;
        }
    }
    return count;
}

/* Whether a level is within its known values, plus a share of their scale. */
static bool has_seen(const struct stored_detector *detector, double level,
                     double share) {
    const struct qres_anomaly_baseline *baseline = &detector->state.baseline;
    double scaled = ldexp(level, -detector->state.exponent);
    double margin = share * (double)baseline->scale;

    return baseline->known_count != 0 &&
           scaled >= (double)baseline->known[0].low - margin &&
           scaled <=
               (double)baseline->known[baseline->known_count - 1].high + margin;
}

/* It alternates between zero and one other value, like the power of a lamp. */
static bool is_switched(const struct stored_detector *detector) {
    return detector->state.baseline.scale == 0 &&
           detector->history.zeros > detector->history.samples / RARE_DIVISOR;
}

/* One that reports only changes can have few samples. */
static bool is_active(const struct row_check *check,
                      const struct gauge *gauge) {
    const struct series_habits *habits = gauge_habits(check, gauge);

    return gauge->anomaly->history.changes != 0 &&
           (gauge->anomaly->history.samples >= STEPS_MIN ||
            (habits != NULL && habits->span_s >= WEEK_S / 7));
}

static void add_evidence(struct peer_evidence *evidence,
                         const struct gauge *gauge,
                         const struct stored_detector *peer) {
    const struct stored_detector *own = gauge->anomaly;

    evidence->active_count++;
    if (is_switched(peer) && !gauge->is_temperature) {
        evidence->has_switch = evidence->have_such_steps = true;
    }
    /* An oven shows nothing about a freezer. */
    if (has_seen(peer, detector_measure_mean(own), 0.5)) {
        evidence->burst_count +=
            gauge_has_bursts(gauge, peer) &&
            has_seen(peer, own->history.last / PEAK_FACTOR, 0.5);
        evidence->have_such_steps |=
            1.5 * fmax(peer->history.largest, peer->history.step) >=
            own->history.step;
        evidence->value_count +=
            has_seen(own, detector_measure_mean(peer), 0) &&
            has_seen(peer, own->history.last, 0);
    }
}

struct peer_evidence gauge_consult_peers(const struct row_check *check,
                                         struct gauge *gauge) {
    const struct behaviour behaviour = gauge_behaviour(check, gauge);
    const struct gauge *peers[PEER_REACH];
    struct peer_evidence evidence = {0};
    size_t count;

    (void)find_role(check, gauge, &behaviour);
    /* The load of one server says little about that of another. */
    if (gauge->is_server || behaviour.is_unfiltered) {
        return evidence;
    }
    count = list_peers(check, gauge, peers, PEER_REACH);
    count += list_siblings(check, gauge, peers + count, PEER_REACH - count);
    for (size_t i = 0; i < count; i++) {
        if (is_active(check, peers[i])) {
            add_evidence(&evidence, gauge, peers[i]->anomaly);
        }
    }
    return evidence;
}

/* An escalation replaces the weak finding that was withheld. */
bool anomaly_is_listed(const struct row_anomaly *found,
                       const struct qres_anomaly_event *event,
                       const struct peer_evidence *peers) {
    if (peers->active_count == 0) {
        return event->kind < ANOMALY_RUNAWAY;
    }
    /* A new texture comes from the sensor or machine, not from the weather. */
    return (!found->is_minor && (found->evidence.strength >= 1 ||
                                 event->kind == QRES_ANOMALY_NOISE ||
                                 event->kind == QRES_WAVEFORM_REPETITION ||
                                 event->kind == QRES_WAVEFORM_ROUGHNESS)) ||
           event->score * found->evidence.sensitivity >=
               COMMON_SCORE * QRES_ANOMALY_ONE;
}

static bool has_just_run_away(const struct gauge *gauge, int64_t time_ms) {
    return gauge->has_run_away &&
           fabs((double)time_ms - (double)gauge->anomaly->finding_ms) <
               TOGETHER_MS;
}

bool gauge_follows_peers(const struct row_check *check, struct gauge *gauge,
                         const struct anomaly_evidence *evidence) {
    const struct gauge *peers[PEER_REACH];
    /* A cloud of smoke reaches one station after the other. */
    bool runs_away = evidence->cause_ms != evidence->time_ms ||
                     (evidence->strength >= 1 && is_bursty(gauge));
    bool is_reported = has_just_run_away(gauge, evidence->time_ms);
    double own = measure_excursion(gauge->anomaly);
    unsigned count = 0;

    gauge->has_run_away = runs_away || is_reported;
    /* Each freezer that thaws has contents of its own. */
    if (!runs_away || gauge_behaviour(check, gauge).is_unfiltered ||
        (own > 0 && detector_measure_mean(gauge->anomaly) < COLD_STORE_MAX &&
         !is_bursty(gauge))) {
        return false;
    }
    for (size_t i = list_peers(check, gauge, peers, PEER_REACH); i-- > 0;) {
        if (3 * measure_excursion(peers[i]->anomaly) * own > own * own) {
            count++;
            is_reported |= has_just_run_away(peers[i], evidence->time_ms);
        }
    }
    return count >= PEER_QUORUM && is_reported;
}

void gauge_pool_wraps(const struct row_check *check, struct gauge *gauge) {
    const struct gauge *all[1 + PEER_REACH] = {gauge};
    const size_t count = 1 + list_peers(check, gauge, all + 1, PEER_REACH);
    unsigned wraps = 0;

    /* Supplies of 355 V that fail together have not turned there. */
    if (fabs(detector_measure_mean(gauge->anomaly) - 180) > 135) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (all[i]->anomaly->history.wraps == ANOMALY_NO_BEARING) {
            return;
        }
        wraps += all[i]->anomaly->history.wraps;
    }
    for (size_t i = 0; i < count && wraps >= ANOMALY_WRAPS_MIN; i++) {
        all[i]->anomaly->history.wraps = ANOMALY_WRAPS_MIN;
    }
}

/* ---- storms ------------------------------------------------------------- */

bool gauge_may_swing(const struct row_check *check, struct gauge *gauge) {
    const struct behaviour behaviour = gauge_behaviour(check, gauge);
    enum alerting_role role = find_role(check, gauge, &behaviour);

    /* The user has chosen this series. */
    if (gauge->has_learner || behaviour.is_unfiltered) {
        return behaviour.is_exempt;
    }
    /* Among active peers, sunshine or a shower causes one every day. */
    if (gauge->anomaly != NULL &&
        gauge->anomaly->state.baseline.daily_hours != 0 &&
        check->time_s - gauge->anomaly->finding_ms / 1000 >
            STORM_ONSET * behaviour.interval_s &&
        gauge_consult_peers(check, gauge).active_count != 0) {
        return true;
    }
    return role != ROLE_LEVEL || behaviour.reporting == REPORTING_ON_CHANGE ||
           is_bursty(gauge);
}

/* ---- repeated values ---------------------------------------------------- */

bool gauge_may_rest(const struct row_check *check, struct gauge *gauge) {
    const struct series_habits *habits = gauge_habits(check, gauge);
    const struct behaviour behaviour = gauge_behaviour(check, gauge);
    enum alerting_role role = find_role(check, gauge, &behaviour);

    if (role == ROLE_IGNORED) {
        return true;
    }
    /* Rows without timestamps can arrive too fast for the model. */
    if (habits == NULL || behaviour.interval_s == 0) {
        return false;
    }
    /* The hourly check knows the nights and tariffs of the other meters. */
    if (role == ROLE_COUNTER &&
        ((habits->span_s < BEHAVIOUR_MATURE_S && habits->resets < CYCLES_MIN) ||
         behaviour.rest_s > BUSY_REST_S)) {
        return true;
    }
    return role == ROLE_IDLE || series_may_rest(&behaviour, habits->last,
                                                check->time_s - gauge->moved_s);
}

/* A rain gauge or a solar panel is not stuck at zero. */
static bool is_usual_zero(const struct gauge *gauge) {
    int64_t run = gauge->still.run;

    return gauge->still.last == 0 &&
           (gauge->anomaly == NULL ||
            gauge->anomaly->history.zeros - run >
                (gauge->anomaly->history.samples - run) / 16);
}

bool gauge_is_dead(const struct row_check *check, const struct gauge *gauge) {
    int64_t length_s = check->time_s - gauge->moved_s;

    return !is_usual_zero(gauge) &&
           (gauge->still.run / DEAD_FACTOR >= qres_still_limit(&gauge->still) ||
            (length_s >= DEAD_S &&
             length_s >= DEAD_FACTOR * gauge_behaviour(check, gauge).rest_s));
}

/* Its text ends with the value. */
static const struct alert *find_still_alert(const struct row_check *check,
                                            const struct gauge *gauge) {
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];
    const struct alert_key key = {ALERT_STILL, check->monitor->store.stream,
                                  series, 0};

    if (check->hook == NULL || check->hook->alerts.list.active_count == 0) {
        return NULL;
    }
    unquote_alert_name(name_gauge(check, gauge, label), series);
    return alert_list_find(&check->hook->alerts.list, &key);
}

void gauge_resume_still(const struct row_check *check, struct gauge *gauge,
                        int64_t sample) {
    const struct series_habits *habits = gauge_habits(check, gauge);
    const struct alert *alert;

    if (habits == NULL) {
        return;
    }
    if (habits->interval_s != 0 &&
        habits->rises + habits->falls + habits->resets >= QRES_STILL_ARM) {
        int64_t run = recurrence_usual_s(&habits->rests) / habits->interval_s;

        gauge->still.runs = QRES_STILL_ARM;
        gauge->still.longest =
            run < QRES_STILL_MAX ? (uint32_t)run : QRES_STILL_MAX;
    }
    if (gauge->has_sample) {
        return;
    }
    alert = find_still_alert(check, gauge);
    gauge->was_still = alert != NULL;
    check->monitor->stuck_series += gauge->was_still && check->row != NULL;
    /* After a crash, the alert is newer than the saved habits. */
    gauge->has_moved =
        alert != NULL
            ? islessgreater(
                  strtod(alert->text + strcspn(alert->text, "-0123456789"),
                         NULL),
                  reading_to_real(sample, gauge->decimals))
            : (habits->traits & TRAIT_CHANGED) != 0 &&
                  habits->moved_s == habits->seen_s;
    if (!gauge->has_moved && (gauge->was_still || gauge->still.runs != 0)) {
        gauge->still.last = sample;
        gauge->still.run =
            gauge->anomaly != NULL && gauge->anomaly->history.run > 1
                ? gauge->anomaly->history.run
                : 1;
        gauge->moved_s = habits->moved_s;
    }
}
