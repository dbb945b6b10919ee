/*
 * anomaly_events.c: groups the findings of one device into events.
 *
 * Module: analysis/detection. Spec: spec/anomaly-events.md.
 *
 * A score cannot separate faults from weather: a gust just above the earlier
 * ones scores as much as a jump of the barometer. The strength of a finding
 * therefore measures how abruptly the series changed.
 */
#include "analysis_detection_private.h"
#include "anomaly_events.h"
#include "qres/waveform.h"

#include <ctype.h>
#include <float.h>
#include <math.h>
#include <string.h>
#include <strings.h>

#define MINUTE_MS   6e4
#define HOUR_MS     36e5
#define HISTORY_MIN 64 /* samples before the history is trusted */
#define YOUTH_DAYS  2

/* ---- the history of a series -------------------------------------------- */

/* A fault must not hide the next one, so `largest` at most doubles. */
static void learn_step(struct anomaly_history *history) {
    double step = history->step;

    if (history->changes < 16) {
        history->recent = history->changes++ == 0 ? step : history->recent;
        history->largest = fmax(history->largest, step);
    } else if (step > history->largest) {
        history->largest = fmin(step, 2 * history->largest);
        step = fmin(step, 64 * history->largest);
    }
    history->largest *= 1 - 1.0 / 8192;
    history->recent += (step - history->recent) / 4;
}

void anomaly_history_add(struct anomaly_history *history, double value,
                         int64_t time_ms) {
    double step = history->samples != 0 ? fabs(value - history->last) : 0;

    /* One sample late, so that a finding is compared with earlier steps. */
    if (history->step > 0) {
        learn_step(history);
    }
    if (value < 0 || value > 360) {
        history->wraps = ANOMALY_NO_BEARING;
    } else if (step > 330 && history->wraps < ANOMALY_WRAPS_MIN &&
               fmin(value, history->last) > 0 &&
               fmax(value, history->last) >= 350) {
        history->wraps++;
    }
    if (++history->samples == UINT32_MAX) {
        history->samples /= 2;
        history->zeros /= 2;
    }
    if (step > 0) {
        if (history->run > history->longest_run) {
            history->longest_run = history->run;
        }
        history->run = 0;
    } else if (history->run != UINT16_MAX) {
        history->run++;
    }
    if (history->probation != 0) {
        history->probation--;
    }
    history->zeros += !(fabs(value) > 0);
    history->step = step < DBL_MAX ? step : DBL_MAX;
    history->last = value;
    history->previous_ms = history->time_ms;
    history->time_ms = time_ms;
}

void anomaly_history_pack(const struct anomaly_history *history,
                          uint8_t *bytes) {
    const double reals[] = {history->last,    history->step, history->recent,
                            history->largest, history->low,  history->high};

    for (size_t i = 0; i < 6; i++) {
        uint64_t bits;

        memcpy(&bits, &reals[i], sizeof bits);
        qres_store64(bytes + 8 * i, bits);
    }
    qres_store64(bytes + 48, (uint64_t)history->weak_ms);
    qres_store64(bytes + 56, (uint64_t)history->time_ms);
    qres_store32(bytes + 64, history->samples);
    qres_store32(bytes + 68, history->zeros);
    qres_store16(bytes + 72, history->probation);
    bytes[74] = history->changes;
    bytes[75] = history->wraps;
    qres_store16(bytes + 76, history->run);
    qres_store16(bytes + 78, history->longest_run);
}

void anomaly_history_unpack(struct anomaly_history *history,
                            const uint8_t *bytes) {
    double *const reals[] = {&history->last,   &history->step,
                             &history->recent, &history->largest,
                             &history->low,    &history->high};

    history->weak_ms = (int64_t)qres_load64(bytes + 48);
    history->time_ms = (int64_t)qres_load64(bytes + 56);
    history->previous_ms = history->time_ms;
    history->samples = qres_load32(bytes + 64);
    history->zeros = qres_load32(bytes + 68);
    history->probation = qres_load16(bytes + 72);
    history->changes = bytes[74];
    history->wraps = bytes[75];
    history->run = qres_load16(bytes + 76);
    history->longest_run = qres_load16(bytes + 78);
    for (size_t i = 0; i < 6; i++) {
        uint64_t bits = qres_load64(bytes + 8 * i);

        memcpy(reals[i], &bits, sizeof bits);
        if (!isfinite(*reals[i]) || (i >= 1 && i <= 3 && *reals[i] < 0)) {
            memset(history, 0, sizeof *history);
            return;
        }
    }
}

/* ---- evidence ----------------------------------------------------------- */

/* A unit or statistic may follow, but yaw_motor_temp is another quantity. */
static bool ends_quantity(const char *rest) {
    static const char *const words[] = {"angle", "avg", "d1",  "deg", "max",
                                        "mean",  "min", "rad", "true"};
    const char *next = rest + strspn(rest, " _-.");

    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (strncasecmp(next, words[i], strlen(words[i])) == 0) {
            return true;
        }
    }
    return !isalpha((unsigned char)*next);
}

/* The tags of a series, as in temp{dir=north}, do not name its quantity. */
static bool is_angle_name(const char *name) {
    static const char *const words[] = {
        "wd",       "wdir",     "winddir",      "winddirection", "wind_dir",
        "wind dir", "wind_deg", "wind_bearing", "direction",     "heading",
        "azimuth",  "yaw",      "windrichting", "windrichtung"};

    for (const char *at = name; *at != '\0' && *at != '{'; at++) {
        bool starts_word = at == name || !isalpha((unsigned char)at[-1]);

        for (size_t i = 0; starts_word && i < sizeof words / sizeof *words;
             i++) {
            size_t size = strlen(words[i]);

            if (strncasecmp(at, words[i], size) == 0 &&
                ends_quantity(at + size)) {
                return true;
            }
        }
    }
    return false;
}

static bool rests_at_zero(const struct anomaly_history *history) {
    return history->zeros > history->samples / 2;
}

/* An average passes its threshold slowly, so a high score is evidence. */
static double weigh_score(uint8_t kind, double score) {
    if (kind == QRES_WAVEFORM_REPETITION) {
        return score / 4;
    }
    return kind == QRES_WAVEFORM_ROUGHNESS ||
                   (kind != QRES_ANOMALY_STEP && kind < QRES_ANOMALY_RANGE)
               ? score / 8
               : 0;
}

static double measure_abruptness(const struct anomaly_history *history,
                                 double period_ms, double age_days) {
    /* Frequent samples have more chances of a large step. */
    double margin = sqrt(5 * sqrt(HOUR_MS / fmax(period_ms, MINUTE_MS)));

    if (history->changes == 0) {
        /* The first rain or sunrise also ends a constant. */
        return rests_at_zero(history)
                   ? age_days / 7
                   : 16 * (history->step / fmax(fabs(history->last), DBL_MIN));
    }
    if (history->zeros > history->samples / 16 && !(fabs(history->last) > 0)) {
        return 0; /* such as a daily total at midnight */
    }
    return rests_at_zero(history) ? history->step / history->largest / 16
                                  : history->step / sqrt(history->recent) /
                                        sqrt(history->largest) / margin;
}

/* Calm, darkness and saturated humidity last for hours. */
static bool is_frozen(const struct anomaly_history *history) {
    return history->run >= 4 * (history->longest_run + 3) &&
           fabs(history->last) > 0 && fabs(history->last - 100) > 0;
}

static bool has_worsened(const struct anomaly_history *history) {
    return history->probation != 0 &&
           (history->last < history->low || history->last > history->high ||
            is_frozen(history));
}

bool anomaly_escalate(const struct anomaly_history *history,
                      struct qres_anomaly_event *finding) {
    struct qres_anomaly_sample limit;

    if (!has_worsened(history)) {
        return false;
    }
    limit = anomaly_sample(
        history->last < history->low ? history->low : history->high, 0);
    *finding = (struct qres_anomaly_event){.nearest = limit.value,
                                           .exponent = limit.exponent,
                                           .score = QRES_ANOMALY_ONE,
                                           .kind = ANOMALY_RUNAWAY};
    if (is_frozen(history)) {
        finding->kind = ANOMALY_FROZEN;
        finding->nearest = (int64_t)history->run << 16;
        finding->exponent = -16;
    }
    return true;
}

void anomaly_set_limits(struct anomaly_history *history,
                        const struct qres_anomaly *detector, double margin) {
    const struct qres_anomaly_baseline *baseline = &detector->baseline;
    double low = (double)baseline->known[0].low - margin;
    double high =
        (double)baseline->known[baseline->known_count - 1].high + margin;

    history->low = fmax(ldexp(low, detector->exponent), -DBL_MAX);
    history->high = fmin(ldexp(high, detector->exponent), DBL_MAX);
}

/* Fixes limits now, because the detector goes on to learn a slow fault. */
static void start_probation(struct anomaly_history *history,
                            const struct qres_anomaly *detector,
                            const struct anomaly_evidence *evidence) {
    const struct qres_anomaly_baseline *baseline = &detector->baseline;
    double margin = (double)baseline->scale *
                    fmax(0.5, 10 / evidence->age_days) / evidence->sensitivity;

    if (history->probation != 0 || baseline->scale == 0 ||
        evidence->age_days < 1 || rests_at_zero(history)) {
        return;
    }
    anomaly_set_limits(history, detector, margin);
    history->weak_ms = evidence->time_ms;
    history->probation =
        (uint16_t)lround(7 * evidence->day_ms / evidence->interval_ms);
}

struct anomaly_evidence anomaly_weigh(struct anomaly_history *history,
                                      const struct qres_anomaly *detector,
                                      const char *name,
                                      const struct qres_anomaly_event *finding,
                                      uint32_t sensitivity, double discount) {
    double interval_ms = fmax((double)detector->interval / 16, 1);
    /* Without a clock, the detector has no daily profile. */
    double period_ms = detector->baseline.hour_samples == 0
                           ? 10 * MINUTE_MS
                           : fmin(fmax(interval_ms, MINUTE_MS / 6), HOUR_MS);
    double day_samples = 24 * HOUR_MS / period_ms;
    double elapsed_ms = (double)history->time_ms - (double)history->previous_ms;
    struct anomaly_evidence evidence = {
        .time_ms = detector->time_ms,
        .cause_ms = detector->time_ms,
        .is_escalation = finding->kind >= ANOMALY_RUNAWAY,
        .interval_ms = interval_ms,
        .day_ms = interval_ms * day_samples,
        .age_days =
            fmax(history->samples, detector->baseline.samples) / day_samples,
        .sensitivity =
            sensitivity != 0 ? (double)sensitivity / QRES_ANOMALY_ONE : 1};
    double score = (double)finding->score / QRES_ANOMALY_ONE;
    double strength;

    if (history->wraps == ANOMALY_WRAPS_MIN ||
        (fabs(history->last) <= 360 && is_angle_name(name))) {
        history->probation = 0;
        return evidence;
    }
    strength = history->samples < HISTORY_MIN
                   ? score / 16
                   : measure_abruptness(history, period_ms, evidence.age_days) /
                         fmax(fabs(elapsed_ms) / interval_ms, 1);
    strength /= discount;
    if (!rests_at_zero(history)) {
        strength = fmax(strength, weigh_score(finding->kind, score));
    }
    /* After an upgrade, the history is younger than the detector. */
    strength /= fmax(2 - history->samples / day_samples / YOUTH_DAYS, 1);
    evidence.strength = fmax(strength * evidence.sensitivity, DBL_MIN);
    if (evidence.strength < 1 && has_worsened(history)) {
        if (is_frozen(history)) {
            history->longest_run = history->run; /* reports it once */
        }
        evidence.strength = 1;
        evidence.cause_ms = history->weak_ms;
    }
    if (evidence.strength >= 1) {
        history->probation = 0;
    } else if (!finding->is_counter && finding->kind != QRES_ANOMALY_RESET) {
        start_probation(history, detector, &evidence);
    }
    return evidence;
}

/* ---- grouping ----------------------------------------------------------- */

static int64_t shift_time(int64_t time_ms, double span_ms) {
    return (int64_t)fmin(fmax((double)time_ms + span_ms, -0x1p62), 0x1p62);
}

/*
 * Random findings follow a pause of length Q at most once per e * Q, whatever
 * their rate. More series give more chances, so they require a longer pause.
 */
static bool follows_pause(const struct anomaly_grouper *grouper,
                          const struct anomaly_evidence *evidence,
                          size_t series_count) {
    double days =
        fmin(3 * ((double)series_count - 1), 7) / evidence->sensitivity;

    return evidence->age_days >= days + YOUTH_DAYS / evidence->sensitivity &&
           (!grouper->has_finding ||
            fabs((double)evidence->time_ms - (double)grouper->finding_ms) >=
                fmax(days * evidence->day_ms, 64 * evidence->interval_ms));
}

/* Whether it escalates a finding of an event that ended within the last day. */
static bool repeats_event(const struct anomaly_grouper *grouper,
                          const struct anomaly_evidence *evidence) {
    return anomaly_grouper_is_open(grouper, evidence->cause_ms) &&
           evidence->time_ms <= shift_time(grouper->end_ms, evidence->day_ms);
}

enum anomaly_verdict
anomaly_grouper_add(struct anomaly_grouper *grouper,
                    const struct anomaly_evidence *evidence,
                    size_t series_count) {
    double window_ms = fmax(8 * evidence->interval_ms, evidence->day_ms / 24);
    int64_t end_ms = shift_time(evidence->time_ms, window_ms);
    enum anomaly_verdict verdict = ANOMALY_WEAK;

    if (!(evidence->strength > 0)) {
        return ANOMALY_WEAK;
    }
    if (anomaly_grouper_is_open(grouper, evidence->time_ms)) {
        verdict = ANOMALY_JOINS;
        if (end_ms > grouper->end_ms &&
            evidence->time_ms <=
                shift_time(grouper->start_ms, evidence->day_ms)) {
            grouper->end_ms = end_ms;
        }
    } else if ((evidence->strength >= 1 && !repeats_event(grouper, evidence)) ||
               (!evidence->is_escalation &&
                follows_pause(grouper, evidence, series_count))) {
        verdict = ANOMALY_OPENS;
        /* The series of a device can arrive slightly out of order. */
        grouper->start_ms = shift_time(evidence->time_ms, -window_ms);
        grouper->end_ms = end_ms;
    }
    grouper->finding_ms = evidence->time_ms;
    grouper->has_finding = true;
    return verdict;
}

bool anomaly_grouper_is_open(const struct anomaly_grouper *grouper,
                             int64_t time_ms) {
    return grouper->start_ms < time_ms && time_ms <= grouper->end_ms;
}
