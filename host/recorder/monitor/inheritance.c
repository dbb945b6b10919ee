/*
 * inheritance.c: checks a new series with a copy of a donor's detector.
 *
 * Module: recorder/monitor. Spec: spec/anomaly-events.md 6.
 *
 * The series' own detector learns and reports as usual. An unsuitable donor
 * therefore hides no fault, and dropping the copy starts no new warm-up.
 */
#include "recorder_monitor_private.h"

#include <math.h>
#include <stdio.h>

#include "anomaly_peers.h"
#include "utf8.h"
#include "wall_clock.h"

#define INHERITANCE_S    (14 * 86400)
#define INHERITANCES_MAX 4096 /* in a recorder: 5 MB */
#define SEARCH_FIRST_ROW 4    /* by which the interval and the steps show */
#define SEARCH_STRIDE    16   /* it tries this many rows, then one in as many */
#define INTERVAL_FACTOR  3
#define DRIFT_MARGIN     0.0625 /* of the scale, beyond the known values */
#define HEIR_HOLD_ROWS   8 /* so that the end of a spike is not another one */
#define HEIR_ALERTS_MAX  4
#define HEIR_LOG_LINES   100 /* per minute */

const char *peer_mismatch_text(enum peer_mismatch mismatch) {
    static const char *const texts[MISMATCH_COUNT] = {
        [MISMATCH_NONE] = "",
        [MISMATCH_NOISIER] = "its readings are much noisier",
        [MISMATCH_QUIETER] = "its readings are much quieter",
        [MISMATCH_COARSER] = "its readings have a coarser resolution",
        [MISMATCH_LEVEL] = "its readings have another level or unit",
        [MISMATCH_INTERVAL] = "it reports at another interval",
        [MISMATCH_ALERTS] = "it has raised too many alerts",
        [MISMATCH_NO_DONOR] =
            "none is an established, healthy measurement with recent rows"};

    return texts[mismatch];
}

static void log_inheritance(const struct row_check *check,
                            const struct gauge *gauge, const char *action,
                            const char *donor, enum peer_mismatch mismatch) {
    struct hook_quota *quota = &check->monitor->store.saver->peers->log_lines;
    char label[SERIES_LABEL_SIZE];
    struct qres_cell name;

    if (!event_limit_take(quota, HEIR_LOG_LINES, check->now_s)) {
        return;
    }
    name = name_gauge(check, gauge, label);
    news("%s: %s %.*s %s the detector of %s at %s%s%s%s",
         check->monitor->store.stream, name_kind(check), (int)name.size,
         (const char *)name.text, action, donor,
         UTC_TEXT(check->time_s, SECOND), mismatch != MISMATCH_NONE ? ": " : "",
         peer_mismatch_text(mismatch),
         quota->count == HEIR_LOG_LINES
             ? " (further such lines are omitted for a minute)"
             : "");
}

/* ---- the start ---------------------------------------------------------- */

static double to_reading(const struct qres_anomaly *state, int64_t value) {
    return ldexp((double)value, state->exponent);
}

/* A donor without a current reading supplies its usual one at that hour. */
static double expect_reading(const struct stored_detector *donor,
                             int64_t time_ms) {
    const struct qres_anomaly *state = &donor->state;
    size_t hour = (size_t)((uint64_t)time_ms / 3600000 % 24);
    double age_ms = fabs((double)time_ms - (double)state->time_ms);

    return age_ms > 2 * 36e5 && state->baseline.days[hour] != 0
               ? to_reading(state, state->baseline.profile[hour])
               : donor->history.last;
}

enum peer_mismatch inheritance_fit(const struct stored_detector *own,
                                   struct donor *donor) {
    const struct qres_anomaly *state = &donor->detector->state;
    double expected = expect_reading(donor->detector, own->history.time_ms);

    donor->offset = own->history.last - expected;
    if (own->state.interval / INTERVAL_FACTOR > state->interval ||
        state->interval / INTERVAL_FACTOR > own->state.interval) {
        return MISMATCH_INTERVAL;
    }
    if (!(fabs(donor->offset) <
          fmax(to_reading(state, state->baseline.scale), fabs(expected) / 2))) {
        return MISMATCH_LEVEL;
    }
    return fmax(own->history.step, own->history.recent) >
                   1.5 * donor->detector->history.largest
               ? MISMATCH_NOISIER
               : MISMATCH_NONE;
}

/* Continues from the series' latest reading, without the donor's anomalies. */
static void copy_donor(struct inheritance *copy, const struct donor *donor,
                       double value, int64_t time_ms) {
    struct qres_anomaly *state = &copy->state;
    const struct qres_anomaly_sample sample =
        anomaly_sample(value - donor->offset, time_ms);
    struct qres_anomaly_event ignored;
    char name[STREAM_NAME_SIZE + ALERT_TEXT_SIZE];

    *state = donor->detector->state;
    copy->offset = donor->offset;
    (void)qres_anomaly_step(state, &sample, 0, &ignored);
    state->peak = state->backoff = state->hold = 0;
    copy->history = donor->detector->history;
    copy->history.last = value - donor->offset;
    copy->history.time_ms = time_ms;
    copy->history.probation = copy->history.run = 0;
    (void)snprintf(name, sizeof name, "%s:%s", donor->stream, donor->label);
    memcpy(copy->donor, name,
           utf8_prefix_size((const uint8_t *)name, strlen(name),
                            DONOR_NAME_SIZE - 1));
}

/* The warning has no quota, which the series before this one have used up. */
static bool has_room_to_inherit(const struct detector_store *store) {
    struct anomaly_peers *peers = store->saver->peers;

    if (store->saver->inheritance_count < INHERITANCES_MAX) {
        return true;
    }
    if (!peers->has_reported_limit) {
        news("warning: anomaly-peers has reached its limit of %d inherited "
             "detectors; further new series are not checked during their "
             "first %d readings; list fewer fields",
             INHERITANCES_MAX, (int)QRES_ANOMALY_WARM_UP);
    }
    peers->has_reported_limit = true;
    return false;
}

static bool is_switch(const struct row_check *check,
                      const struct gauge *gauge) {
    const struct series_habits *habits = gauge_habits(check, gauge);

    return habits != NULL && (habits->traits & TRAIT_NUMERIC) == 0;
}

static void seek_donor(const struct row_check *check, struct gauge *gauge,
                       struct qres_cell field) {
    struct detector_store *store = &check->monitor->store;
    struct stored_detector *own = gauge->anomaly;
    uint32_t rows = own->history.samples;
    enum peer_mismatch mismatch;
    struct donor donor = {0};

    if (rows >= QRES_ANOMALY_WARM_UP ||
        own->state.baseline.samples >= QRES_ANOMALY_WARM_UP ||
        rows < SEARCH_FIRST_ROW ||
        (rows > SEARCH_STRIDE && rows % SEARCH_STRIDE != 0) ||
        is_switch(check, gauge) || gauge_is_ignored(check, gauge) ||
        !has_room_to_inherit(store)) {
        return;
    }
    mismatch = anomaly_peers_choose(check, gauge, field, &donor);
    if (donor.detector == NULL) {
        if (rows == SEARCH_STRIDE) {
            log_inheritance(check, gauge, "cannot inherit", "a peer", mismatch);
        }
    } else if (detector_store_inherit(store, own)) {
        copy_donor(own->inherited, &donor, own->history.last,
                   own->history.time_ms);
        own->inherited->start_s = check->time_s;
        log_inheritance(check, gauge, "inherits", own->inherited->donor,
                        MISMATCH_NONE);
    }
}

/* ---- findings ----------------------------------------------------------- */

/* Moves the levels of a finding from the donor's to those of the series. */
static void shift_finding(struct qres_anomaly_event *event, double offset) {
    double observed = ldexp((double)event->observed, event->exponent) + offset;
    double nearest = ldexp((double)event->nearest, event->exponent) + offset;
    double size = fabs(observed) + fabs(nearest);
    int exponent;

    if (event->kind == QRES_ANOMALY_STEP || event->kind == QRES_ANOMALY_NOISE ||
        event->kind == QRES_ANOMALY_DAILY || !isfinite(size)) {
        return;
    }
    (void)frexp(size, &exponent);
    event->exponent = exponent - 32;
    event->observed = llround(ldexp(observed, -event->exponent));
    event->nearest = llround(ldexp(nearest, -event->exponent));
}

/*
 * A weak finding must not hide a spike that follows it. The hourly check cannot
 * find a drift yet, so the limits are close if the donor has shown its range.
 */
static void watch_weak_finding(struct inheritance *copy,
                               const struct anomaly_evidence *evidence) {
    struct qres_anomaly *state = &copy->state;

    state->peak = state->backoff = state->hold = 0;
    if (copy->history.weak_ms == evidence->time_ms && evidence->age_days >= 7) {
        anomaly_set_limits(&copy->history, state,
                           (double)state->baseline.scale * DRIFT_MARGIN /
                               evidence->sensitivity);
    }
}

/* The copy knows the steps of its donor, so peers add no discount. */
static bool report_if_strong(const struct row_check *check, struct gauge *gauge,
                             struct qres_anomaly_event *event) {
    struct inheritance *copy = gauge->anomaly->inherited;
    double value = gauge->anomaly->history.last;
    /* The averages of two places differ, so a score alone is no evidence. */
    const struct qres_anomaly_event unscored = {.kind = event->kind};
    struct row_anomaly found = {.gauge = gauge};
    char label[SERIES_LABEL_SIZE];

    unquote_alert_name(name_gauge(check, gauge, label), found.series);
    found.evidence = anomaly_weigh(&copy->history, &copy->state, found.series,
                                   &unscored, check->monitor->sensitivity, 1);
    if (found.evidence.strength < 1 || gauge_is_ignored(check, gauge)) {
        watch_weak_finding(copy, &found.evidence);
        return false;
    }
    if (found.evidence.time_ms >
        anomaly_grouper_end_ms(&check->group->grouper)) {
        copy->alerts++;
    }
    copy->state.hold = HEIR_HOLD_ROWS;
    shift_finding(event, copy->offset);
    anomaly_reason(event, value, found.reason);
    if (check->hook != NULL) {
        monitor_report_anomaly(check, gauge, found.reason, event->score);
    }
    gauge->anomaly->finding_ms = found.evidence.time_ms;
    (void)ARRAY_PUSH(&check->monitor->row_anomalies, found);
    return true;
}

/* The detector tolerates twice the largest step, which hides many spikes. */
static bool find_record_step(const struct inheritance *copy,
                             struct qres_anomaly_event *event) {
    const struct anomaly_history *history = &copy->history;
    int exponent;

    if (copy->state.hold != 0 || history->step <= history->largest) {
        return false;
    }
    (void)frexp(history->step, &exponent);
    exponent -= 12;
    *event = (struct qres_anomaly_event){
        .observed = llround(ldexp(history->step, -exponent)),
        .nearest = llround(ldexp(history->largest, -exponent)),
        .exponent = exponent,
        .score = QRES_ANOMALY_ONE,
        .kind = QRES_ANOMALY_STEP};
    return true;
}

/* Stuck values and counters are left to the series' own detectors. */
static bool check_with_copy(const struct row_check *check,
                            struct gauge *gauge) {
    const struct anomaly_history *own = &gauge->anomaly->history;
    struct inheritance *copy = gauge->anomaly->inherited;
    double value = own->last - copy->offset;
    const struct qres_anomaly_sample sample =
        anomaly_sample(value, own->time_ms);
    struct qres_anomaly_event event;

    anomaly_history_add(&copy->history, value, own->time_ms);
    copy->history.run = 0;
    return (qres_anomaly_step(&copy->state, &sample,
                              check->monitor->sensitivity, &event) ||
            anomaly_escalate(&copy->history, &event) ||
            find_record_step(copy, &event)) &&
           !event.is_counter && report_if_strong(check, gauge, &event);
}

bool inheritance_step(const struct row_check *check, struct gauge *gauge,
                      struct qres_cell field) {
    struct stored_detector *own = gauge->anomaly;
    struct inheritance *copy = own->inherited;

    if (copy == NULL) {
        seek_donor(check, gauge, field);
        return false;
    }
    if (fabs((double)check->time_s - (double)copy->start_s) > INHERITANCE_S &&
        own->history.samples >= QRES_ANOMALY_WARM_UP) {
        if (copy->mismatch == MISMATCH_NONE) {
            log_inheritance(check, gauge, "no longer needs", copy->donor,
                            MISMATCH_NONE);
        }
        detector_store_disinherit(&check->monitor->store, own);
        return false;
    }
    if (copy->mismatch != MISMATCH_NONE) {
        return false;
    }
    if (!isfinite(own->history.last - copy->offset)) {
        copy->mismatch = MISMATCH_LEVEL;
    } else if (copy->alerts >= HEIR_ALERTS_MAX) {
        copy->mismatch = MISMATCH_ALERTS;
    }
    if (copy->mismatch != MISMATCH_NONE) {
        copy->drop_s = check->time_s;
        log_inheritance(check, gauge, "drops", copy->donor,
                        (enum peer_mismatch)copy->mismatch);
        return false;
    }
    return check_with_copy(check, gauge);
}

/* ---- saved state -------------------------------------------------------- */

/* Where members are saved. The bytes between them are unused. */
enum { SAVED_START = 40, SAVED_DROP = 48, SAVED_ALERTS = 57 };

void inheritance_pack(const struct inheritance *copy, uint8_t *bytes) {
    uint64_t bits;

    memset(bytes, 0, SAVED_ALERTS);
    memcpy(&bits, &copy->offset, sizeof bits);
    qres_store64(bytes, bits);
    qres_store64(bytes + SAVED_START, (uint64_t)copy->start_s);
    qres_store64(bytes + SAVED_DROP, (uint64_t)copy->drop_s);
    bytes += SAVED_ALERTS;
    *bytes++ = copy->alerts;
    *bytes++ = copy->mismatch;
    memcpy(bytes, copy->donor, DONOR_NAME_SIZE);
    bytes += DONOR_NAME_SIZE;
    anomaly_history_pack(&copy->history, bytes);
    qres_anomaly_pack(&copy->state, bytes + ANOMALY_HISTORY_PACKED_SIZE);
}

bool inheritance_unpack(struct inheritance *copy, const uint8_t *bytes) {
    const uint64_t bits = qres_load64(bytes);

    memcpy(&copy->offset, &bits, sizeof bits);
    copy->start_s = (int64_t)qres_load64(bytes + SAVED_START);
    copy->drop_s = (int64_t)qres_load64(bytes + SAVED_DROP);
    bytes += SAVED_ALERTS;
    copy->alerts = *bytes++;
    copy->mismatch = *bytes++;
    memcpy(copy->donor, bytes, DONOR_NAME_SIZE - 1);
    bytes += DONOR_NAME_SIZE;
    anomaly_history_unpack(&copy->history, bytes);
    return copy->mismatch < MISMATCH_COUNT &&
           qres_anomaly_unpack(&copy->state,
                               bytes + ANOMALY_HISTORY_PACKED_SIZE) == QRES_OK;
}
