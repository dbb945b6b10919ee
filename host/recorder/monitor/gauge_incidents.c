/*
 * gauge_incidents.c: passes the readings of a series to its active incidents.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 5.1.
 */
#include "recorder_monitor_private.h"

#include <float.h>
#include <math.h>

#include "recorder_alerts.h"

#define HOLD_S                3600
#define HOLD_SAMPLES          4
#define DETECTOR_COUNTER_MODE 3 /* spec/anomaly.md 3 */
#define PEAK_FACTOR           3
#define DAY_MS                864e5
#define ACCEPTANCE_MS         (7 * DAY_MS) /* as for an incident */
#define SEASON_MS             (30 * DAY_MS)
#define LASTING_MS            6e5 /* one row of a slower series is no spike */
#define NOISE_MARGIN          4   /* mean steps around the hourly means */

/*
 * The known values already include a slow fault, and earlier ones. The daily
 * profile learns more slowly, so they extend its range only by a limited
 * amount, and not at all after a jump.
 */
static void find_usual_range(const struct qres_anomaly *detector, double offset,
                             struct incident_reading *reading) {
    const struct qres_anomaly_baseline *baseline = &detector->baseline;
    double value = ldexp(reading->value - offset, -detector->exponent);
    double expected = baseline->days[baseline->hour] != 0
                          ? (double)baseline->profile[baseline->hour]
                          : (double)baseline->level;
    double low = expected;
    double high = expected;
    double margin;
    double width;

    for (size_t i = 0; i < QRES_ANOMALY_HOUR_COUNT; i++) {
        if (baseline->days[i] != 0) {
            low = fmin(low, (double)baseline->profile[i]);
            high = fmax(high, (double)baseline->profile[i]);
        }
    }
    margin = fmax((high - low) / 2, NOISE_MARGIN * (double)baseline->noise);
    /* A constant has no scale but its size. */
    margin = margin > fabs(expected) / 65536 ? margin : fabs(expected) / 64;
    low -= margin;
    high += margin;
    width = high - low;
    if (baseline->known_count != 0 && value >= low - width / 2 &&
        value <= high + width / 2) {
        const struct qres_anomaly_range *known = baseline->known;

        low = fmax(fmin(low, (double)known[0].low), low - width / 2);
        high = fmin(fmax(high, (double)known[baseline->known_count - 1].high),
                    high + width / 2);
    }
    reading->low = ldexp(low, detector->exponent) + offset;
    reading->high = ldexp(high, detector->exponent) + offset;
    if (baseline->known_count != 0) {
        low = fmin(low, (double)baseline->known[0].low);
        high =
            fmax(high, (double)baseline->known[baseline->known_count - 1].high);
    }
    reading->known_low = ldexp(low, detector->exponent) + offset;
    reading->known_high = ldexp(high, detector->exponent) + offset;
}

/* Dust and power have peaks that exceed all earlier ones in ordinary use. */
static void allow_peaks(const struct qres_anomaly *detector,
                        struct incident_reading *reading) {
    const struct qres_anomaly_baseline *baseline = &detector->baseline;
    double peak;

    if (!baseline_starts_at_zero(baseline)) {
        return;
    }
    peak = ldexp((double)baseline->known[baseline->known_count - 1].high,
                 detector->exponent);
    if (peak > PEAK_FACTOR * (reading->low + reading->high) / 2) {
        reading->high = fmax(reading->high, PEAK_FACTOR * peak);
    }
}

/* ---- faults that return ------------------------------------------------- */

bool usual_range_is_far(const struct usual_range *range, double value) {
    return fmax(value - range->high, range->low - value) >
           (range->high - range->low) / 2;
}

/* A lone spike is left to the detector, because many series have them. */
static void count_far_row(struct stored_detector *own) {
    uint8_t *rows = &own->usual.far_rows;

    if (!usual_range_is_far(&own->usual, own->history.last)) {
        *rows = 0;
    } else if (*rows != 0 ||
               (double)own->state.interval / 16 > 0.9 * LASTING_MS) {
        *rows = LASTING_ROWS;
    } else {
        *rows = 1;
    }
}

/* The range of a new incident, with the values that were known before it. */
static void note_range(struct stored_detector *own,
                       const struct incident_reading *reading) {
    const struct qres_anomaly_baseline *baseline = &own->state.baseline;
    struct usual_range range = {.low = reading->low, .high = reading->high};

    /* Its earlier rests were usual, even if this one is reported. */
    if (own->history.zeros > own->history.run + 1 + own->history.samples / 64) {
        range.low = fmin(range.low, 0);
        range.high = fmax(range.high, 0);
    }
    if (own->usual.low < own->usual.high) {
        range.low = fmin(range.low, own->usual.low);
        range.high = fmax(range.high, own->usual.high);
    }
    for (size_t i = 0; i < baseline->known_count; i++) {
        double low = ldexp((double)baseline->known[i].low, own->state.exponent);
        double high =
            ldexp((double)baseline->known[i].high, own->state.exponent);

        /* A jump has just added a range of its own. */
        if (low < high ||
            fabs(low - reading->value) > ldexp(2, own->state.exponent)) {
            range.low = fmin(range.low, low);
            range.high = fmax(range.high, high);
        }
    }
    own->usual =
        isfinite(range.high - range.low) ? range : (struct usual_range){0};
    count_far_row(own);
}

/* A level that returns on each day of a week after that is accepted. */
static void follow_range(struct stored_detector *own,
                         const struct incident_reading *reading, unsigned flags,
                         bool is_young) {
    struct usual_range *range = &own->usual;
    const int64_t time_ms = own->history.time_ms;

    if ((flags & READING_FIRST) != 0 && range->left_ms == 0) {
        note_range(own, reading);
    }
    if (!(range->low < range->high)) {
        return;
    }
    /* A daily defrost or backup is a surprise only on the first days. */
    if (is_young && range->left_ms == 0) {
        range->low = fmin(range->low, fmax(reading->value, -DBL_MAX / 4));
        range->high = fmax(range->high, fmin(reading->value, DBL_MAX / 4));
    } else if (range->far_rows == LASTING_ROWS) {
        if ((double)time_ms - (double)range->left_ms > 1e3 * DAILY_GAP_S) {
            range->acknowledged_ms = 0;
        }
        range->left_ms = time_ms;
    }
    if ((flags & READING_ACKNOWLEDGED) != 0 && range->acknowledged_ms == 0) {
        range->acknowledged_ms = time_ms;
    }
}

/* The season has changed, or someone has accepted the other values. */
static bool is_outdated(const struct stored_detector *own) {
    const struct usual_range *range = &own->usual;
    double pause_ms = (double)own->history.time_ms - (double)range->left_ms;
    double mean = detector_measure_mean(own);

    if (pause_ms > SEASON_MS) {
        return mean < range->low || mean > range->high;
    }
    return range->acknowledged_ms != 0 && pause_ms <= 1e3 * DAILY_GAP_S &&
           (double)own->history.time_ms - (double)range->acknowledged_ms >=
               ACCEPTANCE_MS;
}

bool gauge_repeats_fault(struct stored_detector *detector, bool is_found,
                         struct qres_anomaly_event *event) {
    struct usual_range *range = &detector->usual;
    double value = detector->history.last;
    bool was_reported = range->far_rows == LASTING_ROWS;
    struct qres_anomaly_sample edge;

    count_far_row(detector);
    if (range->far_rows == 0 || range->left_ms == 0) {
        return false;
    }
    if (is_outdated(detector)) {
        *range = (struct usual_range){0};
        return false;
    }
    if (was_reported || (range->far_rows != LASTING_ROWS && !is_found)) {
        return false;
    }
    range->far_rows = LASTING_ROWS;
    edge = anomaly_sample(value > range->high ? range->high : range->low, 0);
    *event = (struct qres_anomaly_event){.nearest = edge.value,
                                         .exponent = edge.exponent,
                                         .score = QRES_ANOMALY_ONE,
                                         .kind = ANOMALY_RELAPSE};
    return true;
}

/* ---- readings ----------------------------------------------------------- */

static struct incident_reading read_gauge(const struct row_check *check,
                                          const struct gauge *gauge) {
    const struct behaviour behaviour = gauge_behaviour(check, gauge);
    const struct stored_detector *own = gauge->anomaly;
    const struct inheritance *copy = own != NULL ? own->inherited : NULL;
    int64_t hold_s = HOLD_SAMPLES * (int64_t)behaviour.interval_s;
    struct incident_reading reading = {
        .value = reading_to_real(gauge->still.last, gauge->decimals),
        .low = -(double)INFINITY,
        .high = (double)INFINITY,
        .time_s = check->time_s,
        .hold_s = hold_s > HOLD_S ? hold_s : HOLD_S};

    if (own != NULL && check->monitor->sensitivity != 0) {
        reading.value = own->history.last;
        reading.time_s = own->history.time_ms / 1000;
        reading.is_angle = own->history.wraps == ANOMALY_WRAPS_MIN;
    }
    if (own == NULL || behaviour.kind == VALUE_COUNTER || !gauge->is_numeric ||
        own->state.mode >= DETECTOR_COUNTER_MODE) {
        return reading;
    }
    if (own->usual.left_ms != 0 && !is_outdated(own)) {
        reading.low = reading.known_low = own->usual.low;
        reading.high = reading.known_high = own->usual.high;
    } else if (copy != NULL && copy->mismatch == 0 &&
               own->state.baseline.daily_hours == 0) {
        find_usual_range(&copy->state, copy->offset, &reading);
    } else {
        find_usual_range(&own->state, 0, &reading);
        if (!gauge->is_temperature) {
            allow_peaks(&own->state, &reading);
        }
    }
    return reading;
}

void gauge_inform_incidents(const struct row_check *check,
                            struct gauge *gauge) {
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];
    struct alert_store *store = &check->hook->alerts;
    struct gauge_group *group = check->group;
    const struct alert_key key = {ALERT_ANOMALY, check->monitor->store.stream,
                                  series, 0};
    struct incident_reading reading;
    unsigned flags;

    unquote_alert_name(name_gauge(check, gauge, label), series);
    if (group->incident_version != store->incident_version) {
        bool has_incident = incident_is_on_device(store, key);

        group->incident_version = store->incident_version;
        for (struct gauge *each = group->first; each != NULL;
             each = each->next) {
            each->has_incident = has_incident;
        }
    }
    if (!gauge->has_incident || check->is_late || !gauge->has_sample) {
        return;
    }
    if (gauge_is_ignored(check, gauge)) {
        gauge->has_incident = false;
        return;
    }
    reading = read_gauge(check, gauge);
    reading.key = key;
    flags = incident_observe(store, &reading);
    gauge->has_incident = flags != 0;
    if (flags != 0 && gauge->anomaly != NULL) {
        const struct series_habits *habits = gauge_habits(check, gauge);

        follow_range(gauge->anomaly, &reading, flags,
                     habits != NULL && habits->span_s < BEHAVIOUR_MATURE_S);
    }
}
