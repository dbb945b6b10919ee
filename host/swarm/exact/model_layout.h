/*
 * model_layout.h: the header and the sections of a model under an exact policy.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 2.
 */
#ifndef QRES_HOST_MODEL_LAYOUT_H
#define QRES_HOST_MODEL_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PAYLOAD_ID_SIZE = 32,
    MODEL_AT_COUNTS = 32, /* after the layout digest */
    MODEL_HEADER_SIZE = 56,
    MODEL_BLOCK_COUNT = 16384, /* format */
    MODEL_BLOCK_SIZE = 8 * MODEL_BLOCK_COUNT
};

/* The sections of a model, in their order. */
enum value_type {
    VALUE_F64,
    VALUE_I64,
    VALUE_F32,
    VALUE_F16,
    VALUE_BF16,
    VALUE_TYPE_COUNT
};

struct model_layout {
    uint32_t counts[VALUE_TYPE_COUNT];
};

/* Returns the bytes of one value. */
static inline size_t value_width(enum value_type type) {
    return type <= VALUE_I64 ? 8 : type == VALUE_F32 ? 4 : 2;
}

/* Returns where a section starts; for VALUE_TYPE_COUNT, the model's size. */
size_t model_layout_offset(const struct model_layout *layout,
                           enum value_type type);

/*
 * Reads the header at the start of `size` bytes. Returns false unless it has
 * this number of weights, and the bytes contain at least the whole model.
 */
bool model_layout_read(struct model_layout *layout, const uint8_t *model,
                       size_t size, uint32_t weights);

/* Consecutive values of one section. */
struct model_block {
    enum value_type type;
    size_t offset; /* in the model */
    size_t count;
    size_t size;
};

/* Moves to the next block, or from zeros to the first. False after the last. */
bool model_layout_next(const struct model_layout *layout,
                       struct model_block *block);

/* Computes the id of a model or of another payload. */
void payload_identify(const uint8_t *bytes, size_t size,
                      uint8_t id[PAYLOAD_ID_SIZE]);

#endif
