/*
 * model_layout.c: the header and the sections of a model under an exact policy.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 2.
 */
#include "model_layout.h"

#include <sodium.h>

#include "qres/bits.h"

size_t model_layout_offset(const struct model_layout *layout,
                           enum value_type type) {
    size_t offset = MODEL_HEADER_SIZE;

    for (enum value_type before = 0; before < type; before++) {
        offset += layout->counts[before] * value_width(before);
    }
    return offset;
}

bool model_layout_read(struct model_layout *layout, const uint8_t *model,
                       size_t size, uint32_t weights) {
    uint64_t total = 0;

    if (size < MODEL_HEADER_SIZE) {
        return false;
    }
    for (size_t i = 0; i < VALUE_TYPE_COUNT; i++) {
        layout->counts[i] = qres_load32(model + MODEL_AT_COUNTS + 4 * i);
        total += layout->counts[i];
    }
    return total == weights &&
           qres_load32(model + MODEL_HEADER_SIZE - 4) == 0 &&
           model_layout_offset(layout, VALUE_TYPE_COUNT) <= size;
}

bool model_layout_next(const struct model_layout *layout,
                       struct model_block *block) {
    block->offset =
        block->offset == 0 ? MODEL_HEADER_SIZE : block->offset + block->size;
    for (; block->type < VALUE_TYPE_COUNT; block->type++) {
        size_t width = value_width(block->type);
        size_t left =
            (model_layout_offset(layout, block->type + 1) - block->offset) /
            width;

        if (left != 0) {
            block->count = left < MODEL_BLOCK_COUNT ? left : MODEL_BLOCK_COUNT;
            block->size = block->count * width;
            return true;
        }
    }
    return false;
}

void payload_identify(const uint8_t *bytes, size_t size,
                      uint8_t id[PAYLOAD_ID_SIZE]) {
    (void)crypto_generichash(id, PAYLOAD_ID_SIZE, bytes, size, NULL, 0);
}
