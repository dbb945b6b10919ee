/*
 * quick_tile.c: converts the cells of a tile or a sample to planes and patches.
 *
 * Module: quick. Spec: spec/quick.md 2.
 */
#include "quick_encoder.h"

#include <string.h>

void qres_quick_tile_load(const struct quick_encoder *encoder,
                          const struct quick_sequence *sequence, size_t first,
                          size_t count, int64_t *cells) {
    const struct quick_dictionary *dictionary = &encoder->dictionary;
    size_t rest = sequence->count - first;
    size_t rows = count < rest ? count : rest;

    QRES_ASSERT(first < sequence->count);
    if (sequence->cells != NULL) {
        memcpy(cells, sequence->cells + first, rows * sizeof *cells);
    } else {
        for (size_t i = 0; i < rows; i++) {
            cells[i] = dictionary->ranks[dictionary->identifiers[first + i]];
        }
    }
    for (size_t i = rows; i < count; i++) {
        cells[i] = cells[rows - 1];
    }
}

static int mark_patches(struct quick_encoder *encoder, unsigned plane,
                        size_t count, uint32_t value) {
    if (value != 0 && (encoder->used >> plane & 1) == 0) {
        memset(encoder->patches, 0, count / 8);
        return 0;
    }
    return encoder->kernels->match(encoder->planes[plane], count, value,
                                   encoder->patches);
}

static int map_decimals(struct quick_encoder *encoder,
                        const struct quick_header *header, const int64_t *cells,
                        size_t count) {
    const struct quick_write_kernels *kernels = encoder->kernels;
    uint32_t *low = encoder->planes[QUICK_LOW];
    uint32_t *offsets = encoder->planes[QUICK_OFFSET];

    if (header->is_wide) {
        encoder->used =
            kernels->decimal64(header->mapping, cells, count, encoder->planes);
    } else {
        (void)kernels->split(cells, count, low, NULL);
        encoder->used =
            kernels->decimal32(header->mapping, low, count, offsets);
    }
    return mark_patches(encoder, QUICK_OFFSET, count, QUICK_NOT_DECIMAL);
}

/* Only nulls become patches. A null is its own ordered integer. */
static int map_bits(struct quick_encoder *encoder,
                    const struct quick_header *header, const int64_t *cells,
                    size_t count) {
    const struct quick_write_kernels *kernels = encoder->kernels;
    uint32_t *low = encoder->planes[QUICK_LOW];
    uint32_t *high = header->is_wide ? encoder->planes[QUICK_HIGH] : NULL;
    uint64_t null = (uint64_t)header->null;

    if (header->type == QRES_TYPE_F64) {
        kernels->order64(cells, count, encoder->ordered);
        cells = encoder->ordered;
    }
    encoder->used = kernels->split(cells, count, low, high);
    if (header->type == QRES_TYPE_F32) {
        kernels->order32(low, count);
    }
    if (high == NULL) {
        return mark_patches(encoder, QUICK_LOW, count, (uint32_t)null);
    }
    if (!mark_patches(encoder, QUICK_HIGH, count, quick_high(null))) {
        return 0;
    }
    (void)kernels->match(low, count, (uint32_t)null, encoder->residuals);
    for (size_t b = 0; b < count / QUICK_BLOCK; b++) {
        encoder->patches[b] &= encoder->residuals[b];
    }
    return 1;
}

/*
 * Divides by the step, and marks the integers that leave a remainder. For a
 * multiple of an odd number, the product with its inverse mod 2^64 is the
 * quotient; for all other integers it is larger than any quotient.
 */
static int divide_by_step(struct quick_encoder *encoder,
                          const struct quick_header *header, size_t count) {
    uint64_t even = header->step & (0 - header->step);
    unsigned shift = qres_bit_length64(even - 1);
    uint64_t odd = header->step >> shift;
    uint64_t limit = INT64_MAX / header->step;
    uint64_t base = header->base;
    uint64_t inverse = odd; /* correct to 3 bits; each round doubles them */
    uint32_t *low = encoder->planes[QUICK_LOW];
    uint32_t *high = encoder->planes[QUICK_HIGH];
    int has_patches = 0;

    for (unsigned i = 0; i < 5; i++) {
        inverse *= 2 - odd * inverse;
    }
    if (!header->is_wide) {
        memset(high, 0, count * sizeof *high);
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t x = quick_join(low[i], high[i]) - base;
        uint64_t n = (uint64_t)qres_asr64(qres_int64(x), shift) * inverse;

        low[i] = (uint32_t)n;
        high[i] = quick_high(n);
        if ((x & (even - 1)) != 0 || n + limit > 2 * limit) {
            encoder->patches[i / QUICK_BLOCK] |= (uint32_t)1 << i % QUICK_BLOCK;
            has_patches = 1;
        }
    }
    return has_patches;
}

int qres_quick_tile_map(struct quick_encoder *encoder,
                        const struct quick_header *header, const int64_t *cells,
                        size_t count) {
    int has_patches;

    QRES_ASSERT(count % QUICK_BLOCK == 0 && count <= QUICK_TILE);
    has_patches = header->mapping <= QUICK_PLACES_MAX
                      ? map_decimals(encoder, header, cells, count)
                      : map_bits(encoder, header, cells, count);
    if (header->step != 1) {
        encoder->used |= 1u << QUICK_HIGH;
        has_patches |= divide_by_step(encoder, header, count);
    }
    return has_patches;
}

void qres_quick_tile_fill(const struct quick_encoder *encoder,
                          const struct quick_predictor *predictor,
                          uint32_t *values, size_t count) {
    uint32_t is_delta = predictor->kind != QUICK_CONSTANT ? UINT32_MAX : 0;
    uint32_t bias = predictor->bias;

    for (size_t b = 0; b < count / QUICK_BLOCK; b++, values += QUICK_BLOCK) {
        for (uint32_t mask = encoder->patches[b]; mask != 0; mask &= mask - 1) {
            uint32_t *value = values + quick_first_bit(mask);

            *value = (value[-1] & is_delta) + bias;
        }
    }
}
