/*
 * anomaly_value.c: real numbers and text for the detector of qres/anomaly.h.
 *
 * Module: analysis/detection. Spec: spec/anomaly.md 1.
 */
#include "analysis_detection_private.h"
#include "anomaly_events.h"
#include "qres/waveform.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIGURE_SIZE 32

struct qres_anomaly_sample anomaly_sample(double value, int64_t time_ms) {
    uint64_t bits;
    int64_t size;
    int exponent;

    memcpy(&bits, &value, sizeof bits);
    exponent = (int)(bits >> 52 & 0x7ff);
    size = (int64_t)(bits << 12 >> 12 | (uint64_t)(exponent != 0) << 52);
    QRES_ASSERT(exponent != 0x7ff);
    return (struct qres_anomaly_sample){
        size * (1 - 2 * (int)(bits >> 63)), time_ms,
        (int16_t)(exponent + (exponent == 0) - 1075), 0};
}

uint32_t anomaly_sensitivity(double sensitivity) {
    return sensitivity >= 0.01 && sensitivity <= 10
               ? (uint32_t)lround(sensitivity * QRES_ANOMALY_ONE)
               : 0;
}

uint32_t anomaly_sensitivity_parse(const char *text) {
    char *end;
    double sensitivity = strtod(text, &end);

    return *end == '\0' ? anomaly_sensitivity(sensitivity) : 0;
}

/* The text before and between the observed and the nearest value. */
struct wording {
    const char *name;
    const char *before;
    const char *between;
    bool is_mean;
};

static const struct wording wordings[] = {
    [QRES_ANOMALY_STEP] = {"step", "a step of ",
                           " is unusually large; nearest earlier step ", false},
    [QRES_ANOMALY_LEVEL] = {"level", "the moving average has shifted to ",
                            "; nearest earlier average ", true},
    [QRES_ANOMALY_NOISE] = {"noise", "the noise has changed to a mean step of ",
                            "; nearest earlier mean step ", true},
    [QRES_ANOMALY_DAILY] =
        {"daily", "values deviate by ",
         " from the usual ones at this time of day; nearest normal deviation ",
         true},
    [QRES_ANOMALY_DRIFT] = {"drift", "the moving average has drifted to ",
                            "; nearest long-term average ", true},
    [QRES_ANOMALY_RANGE] = {"range", "",
                            " is outside the usual range; nearest usual value ",
                            false},
    [QRES_ANOMALY_RARE] =
        {"rare", "",
         " is unusual although it is within the earlier range; "
         "nearest usual value ",
         false},
    [ANOMALY_RUNAWAY] = {"runaway", "",
                         " has moved far from the earlier range, "
                         "past the alert threshold of ",
                         false},
    [ANOMALY_RELAPSE] = {"relapse", "",
                         " is again far from the usual range, which ends at ",
                         false},
    [ANOMALY_FROZEN] = {"stuck", "the value is stuck at ",
                        "; repeated readings: ", false},
    [QRES_ANOMALY_RESET] = {"reset", "the counter fell to ", " from ", false},
    [QRES_WAVEFORM_REPETITION] =
        {"repetition", "the shape differs by ",
         " from the most similar recent stretch; largest earlier difference ",
         true},
    [QRES_WAVEFORM_ROUGHNESS] = {"roughness",
                                 " than before: successive steps differ by ",
                                 "; nearest earlier mean difference ", true},
};

const char *anomaly_kind_name(const struct qres_anomaly_event *event) {
    return wordings[event->kind].name;
}

/* Writes the fewest digits that are within `error` of the value. */
static void write_figure(double value, double error, char out[FIGURE_SIZE]) {
    if (fabs(value) <= error) {
        (void)snprintf(out, FIGURE_SIZE, "0");
        return;
    }
    for (int digits = 1; digits <= DBL_DECIMAL_DIG; digits++) {
        (void)snprintf(out, FIGURE_SIZE, "%.*g", digits, value);
        if (fabs(strtod(out, NULL) - value) <= error &&
            (fabs(value) >= 1e15 || strchr(out, '+') == NULL)) {
            break;
        }
    }
}

void anomaly_reason(const struct qres_anomaly_event *event, double value,
                    char out[ANOMALY_REASON_SIZE]) {
    const struct wording *wording = &wordings[event->kind];
    /* The detector saturates an extreme reading. */
    double observed = event->kind >= QRES_ANOMALY_RANGE && !wording->is_mean &&
                              !event->is_counter
                          ? value
                          : ldexp((double)event->observed, event->exponent);
    double nearest = ldexp((double)event->nearest, event->exponent);
    double coarse = fabs(observed - nearest) / 20;
    double precision = wording->is_mean ? 0.005 : 1e-7;
    double unit = ldexp(2, event->exponent);
    const char *texture = event->kind != QRES_WAVEFORM_ROUGHNESS ? ""
                          : observed > nearest                   ? "rougher"
                                                                 : "smoother";
    char figures[2][FIGURE_SIZE];

    write_figure(observed, unit + fmin(coarse, fabs(observed) * precision),
                 figures[0]);
    if (event->kind == ANOMALY_RUNAWAY || event->kind == ANOMALY_RELAPSE) {
        precision = 0.005; /* a computed threshold, not a reading */
    }
    write_figure(nearest, unit + fmin(coarse, fabs(nearest) * precision),
                 figures[1]);
    (void)snprintf(out, ANOMALY_REASON_SIZE, "%s%s%s%s%s%s",
                   event->is_counter ? "increase per sample: " : "", texture,
                   wording->before, figures[0], wording->between, figures[1]);
}
