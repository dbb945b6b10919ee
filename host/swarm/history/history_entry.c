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
    ENTRY_HEADER_SIZE = 80
};

static const uint8_t entry_magic[4] = {'Q', 'R', 'H', '1'};

static void store_binary64(uint8_t *out, double value) {
    uint64_t bits;

    memcpy(&bits, &value, sizeof bits);
    qres_store64(out, bits);
}

static double load_binary64(const uint8_t *in) {
    uint64_t bits = qres_load64(in);
    double value;

    memcpy(&value, &bits, sizeof value);
    return value;
}

size_t history_entry_size(size_t members, size_t length) {
    return ENTRY_HEADER_SIZE + 4 * members + 4 * length + 4;
}

int history_entry_encode(const struct history_entry *entry,
                         struct qres_buffer *file) {
    const struct swarm_model *model = &entry->model;
    size_t size = history_entry_size(model->members, model->length);
    uint8_t *out = malloc(size);

    if (out == NULL) {
        return QRES_E_MEMORY;
    }
    *file = (struct qres_buffer){out, size, size};
    memcpy(out, entry_magic, sizeof entry_magic);
    out[ENTRY_AT_FATE] = (uint8_t)entry->fate;
    out[ENTRY_AT_CONVERGED] = model->is_converged;
    qres_store16(out + ENTRY_AT_MEMBERS, (uint16_t)model->members);
    qres_store32(out + ENTRY_AT_LENGTH, (uint32_t)model->length);
    qres_store32(out + ENTRY_AT_STEP, (uint32_t)model->step);
    qres_store32(out + ENTRY_AT_PARENT, model->parent_height);
    qres_store32(out + ENTRY_AT_APPLIED, model->applied_steps);
    qres_store64(out + ENTRY_AT_TIME, (uint64_t)entry->time_s);
    store_binary64(out + ENTRY_AT_ERROR, model->error);
    store_binary64(out + ENTRY_AT_LOSS, model->loss);
    memcpy(out + ENTRY_AT_DIGEST, model->digest, sizeof model->digest);
    out += ENTRY_HEADER_SIZE;
    for (size_t i = 0; i < model->members; i++, out += 4) {
        qres_store32(out, (uint32_t)model->contributors[i]);
    }
    for (size_t i = 0; i < model->length; i++, out += 4) {
        qres_store32(out, (uint32_t)entry->coefficients[i]);
    }
    qres_store32(out, qres_crc32c(0, file->data, size - 4));
    return QRES_OK;
}

static bool is_valid_entry(const uint8_t *in, size_t size) {
    size_t members;
    size_t length;

    if (size < history_entry_size(0, 1) ||
        memcmp(in, entry_magic, sizeof entry_magic) != 0) {
        return false;
    }
    members = qres_load16(in + ENTRY_AT_MEMBERS);
    length = qres_load32(in + ENTRY_AT_LENGTH);
    return in[ENTRY_AT_FATE] < MODEL_FATE_COUNT &&
           in[ENTRY_AT_CONVERGED] <= 1 &&
           members <= QRES_TRAINING_MEMBERS_MAX && length != 0 &&
           length < size / 4 && size == history_entry_size(members, length) &&
           qres_load32(in + size - 4) == qres_crc32c(0, in, size - 4);
}

int history_entry_decode(struct history_entry *entry, struct qres_cell file) {
    struct swarm_model *model = &entry->model;
    const uint8_t *in = file.text;

    if (!is_valid_entry(in, file.size)) {
        return QRES_E_DATA;
    }
    *entry = (struct history_entry){
        .model = {.step = qres_load32(in + ENTRY_AT_STEP),
                  .round = qres_load32(in + ENTRY_AT_STEP),
                  .members = qres_load16(in + ENTRY_AT_MEMBERS),
                  .error = load_binary64(in + ENTRY_AT_ERROR),
                  .is_converged = in[ENTRY_AT_CONVERGED],
                  .is_certified = true,
                  .length = qres_load32(in + ENTRY_AT_LENGTH),
                  .applied_steps = qres_load32(in + ENTRY_AT_APPLIED),
                  .parent_height = qres_load32(in + ENTRY_AT_PARENT),
                  .loss = load_binary64(in + ENTRY_AT_LOSS)},
        .time_s = (int64_t)qres_load64(in + ENTRY_AT_TIME),
        .fate = (enum model_fate)in[ENTRY_AT_FATE]};
    memcpy(model->digest, in + ENTRY_AT_DIGEST, sizeof model->digest);
    entry->coefficients = malloc(model->length * sizeof *entry->coefficients);
    if (entry->coefficients == NULL) {
        return QRES_E_MEMORY;
    }
    in += ENTRY_HEADER_SIZE;
    for (size_t i = 0; i < model->members; i++, in += 4) {
        model->contributors[i] = qres_load32(in);
    }
    for (size_t i = 0; i < model->length; i++, in += 4) {
        entry->coefficients[i] = qres_int32(qres_load32(in));
    }
    return QRES_OK;
}
