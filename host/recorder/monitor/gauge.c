/*
 * gauge.c: the anomaly and stuck-value detectors of one column or series.
 *
 * Module: recorder/monitor.
 */
#include "gauge.h"

void gauge_set_decimals(struct gauge *gauge, uint32_t decimals) {
    if (decimals != gauge->decimals) {
        gauge->still = (struct qres_still){0};
        gauge->seen = 0;
        gauge->decimals = (uint8_t)decimals;
    }
}

static void start_model(struct gauge *gauge, int64_t sample) {
    unsigned scale = qres_model_scale(gauge->first, GAUGE_FIRST);

    qres_model_init(&gauge->model, sample, scale);
    qres_detector_init(&gauge->detector, gauge->model.neuron.shift, 0);
}

bool gauge_step(struct gauge *gauge, int64_t sample) {
    if (gauge_has_model(gauge)) {
        struct qres_model *model = &gauge->model;

        (void)qres_detector_step(
            &gauge->detector, sample,
            qres_sub64_wrap(sample, qres_model_predict(model)),
            qres_model_spread(model));
        qres_model_learn(model, sample);
    } else {
        gauge->first[gauge->seen++] = sample;
        if (gauge_has_model(gauge)) {
            start_model(gauge, sample);
        }
    }
    return qres_still_step(&gauge->still, sample) != 0;
}
