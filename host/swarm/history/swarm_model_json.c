/*
 * swarm_model_json.c: writes a global model as JSON, and its values as binary.
 *
 * Module: swarm/history.
 */
#include "swarm_model.h"

#include <math.h>
#include <stdlib.h>

#include "base_json.h"

static void write_named_metrics(const struct swarm_metrics *metrics,
                                struct json *json) {
    json_open(json, "metrics", '{');
    for (uint32_t i = 0; i < metrics->count; i++) {
        char name[QRES_METRIC_NAME_SIZE + 1] = "";

        memcpy(name, metrics->items[i].name, QRES_METRIC_NAME_SIZE);
        json_exact(json, name, swarm_binary64(metrics->items[i].value));
    }
    json_close(json, '}');
}

void swarm_model_write_evaluation(const struct swarm_model *model,
                                  struct json *json) {
    const struct swarm_evaluation *evaluation = &model->evaluation;

    if (evaluation->height == 0) {
        json_null(json, "evaluation");
        return;
    }
    json_open(json, "evaluation", '{');
    json_count(json, "members", evaluation->members);
    json_open(json, "contributors", '[');
    for (uint32_t i = 0; i < evaluation->members; i++) {
        json_count(json, NULL, evaluation->contributors[i]);
    }
    json_close(json, ']');
    json_exact(json, "loss", evaluation->loss);
    write_named_metrics(&evaluation->metrics, json);
    json_close(json, '}');
}

void swarm_model_write_summary(const struct swarm_model *model,
                               struct json *json) {
    json_count(json, "step", model->step);
    json_count(json, "members", model->members);
    json_open(json, "contributors", '[');
    for (uint32_t i = 0; !model->is_estimate && i < model->members; i++) {
        json_count(json, NULL, model->contributors[i]);
    }
    json_close(json, ']');
    json_hex(json, "digest", model->is_estimate ? NULL : model->digest,
             sizeof model->digest);
    json_exact(json, "error", model->error);
    if (model->is_certified) {
        json_count(json, "applied_steps", model->applied_steps);
        json_exact(json, "loss", model->loss);
        write_named_metrics(&model->metrics, json);
        json_open(json, "abstained", '[');
        for (uint32_t i = 0; i < model->abstained; i++) {
            json_count(json, NULL, model->contributors[model->members + i]);
        }
        json_close(json, ']');
        swarm_model_write_evaluation(model, json);
    }
}

static void write_model_units(const struct swarm_model *model,
                              const int32_t *units, struct json *json) {
    if (model->is_packed) {
        json_packed(json, "packed_coefficients", units, model->length);
        return;
    }
    json_open(json, "coefficients", '[');
    for (size_t i = 0; i < model->length; i++) {
        json_integer(json, NULL, units[i]);
    }
    json_close(json, ']');
}

/* A client that knows only units must not train on saturated ones. */
static void write_rounded_units(const struct swarm_model *model,
                                struct json *json) {
    const double scale = 1 << model->training->fraction_bits;
    int32_t *units = malloc(model->length * sizeof *units);
    bool is_valid = units != NULL;

    for (size_t i = 0; is_valid && i < model->length; i++) {
        double rounded = round(swarm_model_value(model, i) * scale);

        is_valid = rounded >= INT32_MIN && rounded <= INT32_MAX;
        units[i] = is_valid ? (int32_t)rounded : 0;
    }
    if (is_valid) {
        write_model_units(model, units, json);
    }
    free(units);
}

static void write_model_values(const struct swarm_model *model,
                               struct json *json) {
    bool is_projected = model->is_certified &&
                        model->training->projection != QRES_PROJECTION_NONE;

    if (is_projected && !model->is_exact) {
        write_model_units(model, model->coefficients, json);
        return;
    }
    if (is_projected) {
        write_rounded_units(model, json);
    }
    json_open(json, is_projected ? "exact_coefficients" : "weights", '[');
    for (size_t i = 0; i < model->length; i++) {
        json_exact(json, NULL,
                   model->is_certified ? swarm_model_value(model, i)
                                       : model->weights[i]);
    }
    json_close(json, ']');
}

void swarm_model_write_head(const struct swarm_model *model,
                            struct json *json) {
    json_text(json, "swarm", model->swarm);
    swarm_model_write_summary(model, json);
    json_count(json, "round", model->round);
    json_bool(json, "converged", model->is_converged);
    json_bool(json, "estimate", model->is_estimate);
    if (model->is_estimate) {
        json_count(json, "peer", model->peer);
    }
    if (model->is_certified) {
        json_bool(json, "certified", true);
    }
}

void swarm_model_write(const struct swarm_model *model, struct json *json) {
    swarm_model_write_head(model, json);
    if (!model->has_arrays) { /* those exist only in binary form */
        write_model_values(model, json);
    }
}

void swarm_model_store_values(const struct swarm_model *model, uint8_t *out) {
    const int32_t *units = model->coefficients;
    const uint32_t one = 1;

    if (model->length == 0) {
        return;
    }
    if (model->is_exact || model->has_arrays || *(const uint8_t *)&one == 1) {
        memcpy(out, model->coefficients, swarm_model_values_size(model));
        return;
    }
    for (size_t i = 0; i < model->length; i++) {
        qres_store32(out + 4 * i, (uint32_t)units[i]);
    }
}
