/*
 * history_entry.c: encodes and decodes the file of a past model.
 *
 * Module: swarm/history. Spec: spec/model_history.md 1.
 */
#include "history_entry.h"

#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"
#include "qres/fix.h"

enum {
    ENTRY_AT_FATE = 4,
    ENTRY_AT_CONVERGED = 5,
    ENTRY_AT_MEMBERS = 6,
    ENTRY_AT_LENGTH = 8,
    ENTRY_AT_STEP = 12,
    ENTRY_AT_PARENT = 16,
    ENTRY_AT_APPLIED = 20,
    ENTRY_AT_TIME = 24,
    ENTRY_AT_ERROR = 32,
    ENTRY_AT_LOSS = 40,
    ENTRY_AT_DIGEST = 48,
    ENTRY_HEADER_SIZE = 80,
    /* Only under an extended policy: */
    ENTRY_AT_EXACT = 80,
    ENTRY_AT_METRICS = 82,
    ENTRY_AT_EVALUATED_METRICS = 83,
    ENTRY_AT_ABSTAINED = 84,
    ENTRY_AT_EVALUATORS = 86,
    ENTRY_AT_RESULTS = 88,
    ENTRY_AT_EVALUATED_HEIGHT = 92,
    ENTRY_AT_EVALUATED_LOSS = 96,
    ENTRY_EXTENDED_SIZE = 104,
    ENTRY_ARRAYS = 2, /* at ENTRY_AT_EXACT */
    ENTRY_METRIC_SIZE = QRES_METRIC_NAME_SIZE + 8
};

static const uint8_t entry_magics[2][4] = {{'Q', 'R', 'H', '1'},
                                           {'Q', 'R', 'H', '2'}};

static size_t entry_header_size(const struct swarm_model *model) {
    return model->is_extended ? ENTRY_EXTENDED_SIZE : ENTRY_HEADER_SIZE;
}

static size_t entry_size(const struct swarm_model *model) {
    const struct swarm_evaluation *evaluation = &model->evaluation;

    return entry_header_size(model) +
           4 * ((size_t)model->members + model->abstained +
                evaluation->members) +
           ENTRY_METRIC_SIZE *
               ((size_t)model->metrics.count + evaluation->metrics.count) +
           swarm_model_values_size(model) + 4;
}

size_t history_entry_estimate(const struct swarm_model *model) {
    return entry_header_size(model) + 4 * (size_t)QRES_TRAINING_MEMBERS_MAX +
           swarm_model_values_size(model) + 4;
}

/* ---- encoding ----------------------------------------------------------- */

static void store_entry_header(const struct history_entry *entry,
                               uint8_t *out) {
    const struct swarm_model *model = &entry->model;
    const struct swarm_evaluation *evaluation = &model->evaluation;

    memcpy(out, entry_magics[model->is_extended], sizeof *entry_magics);
    out[ENTRY_AT_FATE] = (uint8_t)entry->fate;
    out[ENTRY_AT_CONVERGED] = model->is_converged;
    qres_store16(out + ENTRY_AT_MEMBERS, (uint16_t)model->members);
    qres_store32(out + ENTRY_AT_LENGTH, (uint32_t)model->length);
    qres_store32(out + ENTRY_AT_STEP, (uint32_t)model->step);
    qres_store32(out + ENTRY_AT_PARENT, model->parent_height);
    qres_store32(out + ENTRY_AT_APPLIED, model->applied_steps);
    qres_store64(out + ENTRY_AT_TIME, (uint64_t)entry->time_s);
    qres_store64(out + ENTRY_AT_ERROR, swarm_binary64_bits(model->error));
    qres_store64(out + ENTRY_AT_LOSS, swarm_binary64_bits(model->loss));
    memcpy(out + ENTRY_AT_DIGEST, model->digest, sizeof model->digest);
    if (!model->is_extended) {
        return;
    }
    qres_store16(out + ENTRY_AT_EXACT,
                 model->has_arrays ? ENTRY_ARRAYS : model->is_exact);
    out[ENTRY_AT_METRICS] = (uint8_t)model->metrics.count;
    out[ENTRY_AT_EVALUATED_METRICS] = (uint8_t)evaluation->metrics.count;
    qres_store16(out + ENTRY_AT_ABSTAINED, (uint16_t)model->abstained);
    qres_store16(out + ENTRY_AT_EVALUATORS, (uint16_t)evaluation->members);
    qres_store32(out + ENTRY_AT_RESULTS, model->results);
    qres_store32(out + ENTRY_AT_EVALUATED_HEIGHT, evaluation->height);
    qres_store64(out + ENTRY_AT_EVALUATED_LOSS,
                 swarm_binary64_bits(evaluation->loss));
}

static uint8_t *store_entry_metrics(const struct swarm_metrics *metrics,
                                    uint8_t *out) {
    for (size_t i = 0; i < metrics->count; i++, out += ENTRY_METRIC_SIZE) {
        memcpy(out, metrics->items[i].name, QRES_METRIC_NAME_SIZE);
        qres_store64(out + QRES_METRIC_NAME_SIZE, metrics->items[i].value);
    }
    return out;
}

int history_entry_encode(const struct history_entry *entry,
                         struct qres_buffer *file) {
    struct swarm_model model = entry->model;
    size_t size = entry_size(&model);
    uint8_t *out = malloc(size);

    if (out == NULL) {
        return QRES_E_MEMORY;
    }
    *file = (struct qres_buffer){out, size, size};
    store_entry_header(entry, out);
    out += entry_header_size(&model);
    for (size_t i = 0; i < model.members + model.abstained; i++, out += 4) {
        qres_store32(out, (uint32_t)model.contributors[i]);
    }
    for (size_t i = 0; i < model.evaluation.members; i++, out += 4) {
        qres_store32(out, model.evaluation.contributors[i]);
    }
    out = store_entry_metrics(&model.metrics, out);
    out = store_entry_metrics(&model.evaluation.metrics, out);
    model.coefficients = entry->coefficients;
    swarm_model_store_values(&model, out);
    qres_store32(file->data + size - 4, qres_crc32c(0, file->data, size - 4));
    return QRES_OK;
}

/* ---- decoding ----------------------------------------------------------- */

/* Returns false if a field is out of range. */
static bool load_entry_extension(struct swarm_model *model, const uint8_t *in) {
    struct swarm_evaluation *evaluation = &model->evaluation;

    model->is_extended = true;
    model->is_exact = in[ENTRY_AT_EXACT] == 1;
    model->has_arrays = in[ENTRY_AT_EXACT] == ENTRY_ARRAYS;
    model->metrics.count = in[ENTRY_AT_METRICS];
    model->abstained = qres_load16(in + ENTRY_AT_ABSTAINED);
    model->results = qres_load32(in + ENTRY_AT_RESULTS);
    evaluation->metrics.count = in[ENTRY_AT_EVALUATED_METRICS];
    evaluation->members = qres_load16(in + ENTRY_AT_EVALUATORS);
    evaluation->height = qres_load32(in + ENTRY_AT_EVALUATED_HEIGHT);
    evaluation->loss =
        swarm_binary64(qres_load64(in + ENTRY_AT_EVALUATED_LOSS));
    return qres_load16(in + ENTRY_AT_EXACT) <= ENTRY_ARRAYS &&
           model->metrics.count <= SWARM_METRICS_MAX &&
           evaluation->metrics.count <= SWARM_METRICS_MAX &&
           evaluation->members <= QRES_TRAINING_MEMBERS_MAX;
}

/* Returns false unless the header and the checksum are valid. */
static bool load_entry_header(struct history_entry *entry, const uint8_t *in,
                              size_t size) {
    struct swarm_model *model = &entry->model;

    if (size < ENTRY_HEADER_SIZE) {
        return false;
    }
    *entry = (struct history_entry){
        .model = {.step = qres_load32(in + ENTRY_AT_STEP),
                  .round = qres_load32(in + ENTRY_AT_STEP),
                  .members = qres_load16(in + ENTRY_AT_MEMBERS),
                  .error = swarm_binary64(qres_load64(in + ENTRY_AT_ERROR)),
                  .is_converged = in[ENTRY_AT_CONVERGED],
                  .is_certified = true,
                  .length = qres_load32(in + ENTRY_AT_LENGTH),
                  .applied_steps = qres_load32(in + ENTRY_AT_APPLIED),
                  .results = qres_load32(in + ENTRY_AT_APPLIED),
                  .parent_height = qres_load32(in + ENTRY_AT_PARENT),
                  .loss = swarm_binary64(qres_load64(in + ENTRY_AT_LOSS))},
        .time_s = (int64_t)qres_load64(in + ENTRY_AT_TIME),
        .fate = (enum model_fate)in[ENTRY_AT_FATE]};
    memcpy(model->digest, in + ENTRY_AT_DIGEST, sizeof model->digest);
    if (memcmp(in, entry_magics[0], sizeof *entry_magics) != 0 &&
        (memcmp(in, entry_magics[1], sizeof *entry_magics) != 0 ||
         size < ENTRY_EXTENDED_SIZE || !load_entry_extension(model, in))) {
        return false;
    }
    return in[ENTRY_AT_FATE] < MODEL_FATE_COUNT &&
           in[ENTRY_AT_CONVERGED] <= 1 &&
           model->members + model->abstained <= QRES_TRAINING_MEMBERS_MAX &&
           (model->length != 0 || model->has_arrays) &&
           model->length < size / swarm_model_value_size(model) &&
           size == entry_size(model) &&
           qres_load32(in + size - 4) == qres_crc32c(0, in, size - 4);
}

static const uint8_t *load_entry_metrics(struct swarm_metrics *metrics,
                                         const uint8_t *in) {
    for (size_t i = 0; i < metrics->count; i++, in += ENTRY_METRIC_SIZE) {
        memcpy(metrics->items[i].name, in, QRES_METRIC_NAME_SIZE);
        metrics->items[i].value = qres_load64(in + QRES_METRIC_NAME_SIZE);
    }
    return in;
}

int history_entry_decode(struct history_entry *entry, struct qres_cell file) {
    struct swarm_model *model = &entry->model;
    const uint8_t *in = file.text;
    int32_t *units;

    if (!load_entry_header(entry, in, file.size)) {
        return QRES_E_DATA;
    }
    entry->coefficients = units = malloc(swarm_model_values_size(model) + 1);
    if (units == NULL) {
        return QRES_E_MEMORY;
    }
    in += entry_header_size(model);
    for (size_t i = 0; i < model->members + model->abstained; i++, in += 4) {
        model->contributors[i] = qres_load32(in);
    }
    for (size_t i = 0; i < model->evaluation.members; i++, in += 4) {
        model->evaluation.contributors[i] = qres_load32(in);
    }
    in = load_entry_metrics(&model->metrics, in);
    in = load_entry_metrics(&model->evaluation.metrics, in);
    if (model->is_exact || model->has_arrays) {
        memcpy(entry->coefficients, in, swarm_model_values_size(model));
        return QRES_OK;
    }
    for (size_t i = 0; i < model->length; i++, in += 4) {
        units[i] = qres_int32(qres_load32(in));
    }
    return QRES_OK;
}
