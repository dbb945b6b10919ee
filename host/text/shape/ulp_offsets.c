/*
 * ulp_offsets.c: codes how far texts stand from the number that was meant.
 *
 * Module: text/shape. Spec: spec/table.md 4.3.
 */
#include "text_shape.h"

#include <stdlib.h>
#include <string.h>

struct qres_nudge_model {
    struct qres_nudge_coder coder;
    struct qres_nudge_memory memory[1u << QRES_NUDGE_MEMORY_BITS];
};

static struct qres_nudge_model *make_model(void) {
    struct qres_nudge_model *model = malloc(sizeof *model);

    if (model != NULL) {
        qres_nudge_init(&model->coder, model->memory, QRES_NUDGE_MEMORY_BITS);
    }
    return model;
}

int qres_ulp_offsets_get(struct qres_ulp_offsets *ulp_offsets, uint64_t bits) {
    return ulp_offsets->model != NULL
               ? qres_nudge_get(&ulp_offsets->model->coder,
                                &ulp_offsets->decoder, bits)
               : 0;
}

void qres_ulp_offsets_apply(struct qres_ulp_offsets *ulp_offsets,
                            const int64_t *numbers, int64_t *floats,
                            size_t count) {
    const struct qres_front_map wide = {.wide = 1};

    if (ulp_offsets->model != NULL) {
        qres_nudge_restore(&ulp_offsets->model->coder, &ulp_offsets->decoder,
                           &wide, numbers, floats, count);
    }
}

int qres_ulp_offsets_pack(const struct qres_table_column *column,
                          const int8_t *offsets, uint32_t rows,
                          struct qres_buffer *out) {
    int64_t missing = qres_type_missing((enum qres_type)column->shape.type);
    /* A nudge takes at most 18 bits of at most 12 binary digits each. */
    size_t room = (size_t)rows * 27 + 16;
    uint32_t zeros = 0;
    struct qres_range_encoder encoder;
    struct qres_nudge_model *model;
    int result;

    while (zeros < rows && offsets[zeros] == 0) {
        zeros++;
    }
    if (zeros == rows) {
        return QRES_OK;
    }
    result = qres_buffer_put(out, NULL, room);
    if (result != QRES_OK) {
        return result;
    }
    model = make_model();
    if (model == NULL) {
        return QRES_E_MEMORY;
    }
    qres_range_encoder_init(&encoder, out->data + out->size - room, room);
    for (uint32_t row = 0; row < rows; row++) {
        if (column->cells[row] != missing) {
            qres_nudge_put(&model->coder, &encoder,
                           (uint64_t)column->cells[row], offsets[row]);
        }
    }
    free(model);
    result = qres_range_encoder_finish(&encoder);
    out->size = out->size - room + encoder.position;
    return result;
}

int qres_ulp_offsets_open(struct qres_ulp_offsets *ulp_offsets,
                          const struct qres_buffer *packed) {
    if (packed->size == 0) {
        return QRES_OK;
    }
    ulp_offsets->model = make_model();
    if (ulp_offsets->model == NULL) {
        return QRES_E_MEMORY;
    }
    qres_range_decoder_init(&ulp_offsets->decoder, packed->data, packed->size);
    return QRES_OK;
}

void qres_ulp_offsets_free(struct qres_ulp_offsets *ulp_offsets) {
    free(ulp_offsets->model);
    memset(ulp_offsets, 0, sizeof *ulp_offsets);
}
