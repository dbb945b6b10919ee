/*
 * model_evaluation.c: joins evaluations to their model.
 *
 * Module: swarm/history. Spec: spec/model_history.md 1.
 */
#include "swarm_model.h"

#include <math.h>

/* If the list is full, the metric that was added first gives way. */
static void put_metric(struct swarm_metrics *metrics,
                       const struct qres_metric *metric) {
    uint32_t at = 0;

    while (at < metrics->count && memcmp(metrics->items[at].name, metric->name,
                                         sizeof metric->name) != 0) {
        at++;
    }
    if (at == SWARM_METRICS_MAX) {
        at--;
        memmove(metrics->items, metrics->items + 1, at * sizeof *metric);
    } else if (at == metrics->count) {
        metrics->count++;
    }
    metrics->items[at] = *metric;
}

bool swarm_model_evaluate(struct swarm_model *model,
                          const struct swarm_model *evaluation) {
    struct swarm_evaluation *joined = &model->evaluation;

    if (evaluation->step < joined->height) {
        return false;
    }
    if (joined->height == 0 || !isnan(evaluation->loss)) {
        joined->loss = evaluation->loss;
    }
    if (evaluation->members != 0) {
        joined->members = evaluation->members;
    }
    for (uint32_t i = 0; i < evaluation->members; i++) {
        joined->contributors[i] = (uint32_t)evaluation->contributors[i];
    }
    for (uint32_t i = 0; i < evaluation->metrics.count; i++) {
        put_metric(&joined->metrics, &evaluation->metrics.items[i]);
    }
    joined->height = (uint32_t)evaluation->step + 1;
    model->results = evaluation->results;
    return true;
}

struct swarm_model swarm_model_infer(const struct swarm_model *evaluation) {
    struct swarm_model model = *evaluation;

    model.is_evaluation = false;
    model.is_converged = false;
    model.members = model.abstained = model.metrics.count = 0;
    model.error = model.loss = NAN;
    (void)swarm_model_evaluate(&model, evaluation);
    return model;
}
