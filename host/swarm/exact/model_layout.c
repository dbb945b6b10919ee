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

void payload_identify(const uint8_t *bytes, size_t size,
                      uint8_t id[PAYLOAD_ID_SIZE]) {
    (void)crypto_generichash(id, PAYLOAD_ID_SIZE, bytes, size, NULL, 0);
}
