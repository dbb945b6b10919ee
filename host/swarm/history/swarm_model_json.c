/*
 * swarm_model_json.c: writes a global model as JSON.
 *
 * Module: swarm/history.
 */
#include "swarm_model.h"

#include <math.h>

#include "base_json.h"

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
    }
}

static void write_model_values(const struct swarm_model *model,
                               struct json *json) {
    bool is_projected = model->is_certified &&
                        model->training->projection != QRES_PROJECTION_NONE;

    if (is_projected && model->is_packed) {
        json_packed(json, "packed_coefficients", model->coefficients,
                    model->length);
        return;
    }
    json_open(json, is_projected ? "coefficients" : "weights", '[');
    for (size_t i = 0; i < model->length; i++) {
        if (is_projected) {
            json_integer(json, NULL, model->coefficients[i]);
        } else if (model->is_certified) {
            json_exact(
                json, NULL,
                ldexp(model->coefficients[i], -model->training->fraction_bits));
        } else {
            json_exact(json, NULL, model->weights[i]);
        }
    }
    json_close(json, ']');
}

void swarm_model_write(const struct swarm_model *model, struct json *json) {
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
    write_model_values(model, json);
}
