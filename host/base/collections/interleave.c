/*
 * interleave.c: turns columns of samples into rows.
 *
 * Module: base/collections.
 *
 * Storing a whole column at a time would pass over the output once per column.
 * This fills one tile of rows at a time, which stays in the first-level cache.
 * Memory limits the speed, so vectors of 16 bytes suffice.
 */
#include "base_collections.h"

#include <string.h>

#include "qres/base.h"

#define INTERLEAVE_TILE_SIZE 8192
#define INTERLEAVE_ROWS_MIN  16 /* of a tile; a multiple of four */

static inline void scatter_samples(const uint8_t *from, size_t count,
                                   size_t width, uint8_t *to, size_t row_size) {
    for (size_t i = 0; i < count; i++) {
        memcpy(to + i * row_size, from + i * width, width);
    }
}

static void interleave_scalar(const struct sample_columns *tile,
                              uint8_t *rows) {
    size_t row_size = tile->count * tile->width;

    for (size_t i = 0; i < tile->count; i++) {
        const uint8_t *from = tile->bytes + i * tile->stride;
        uint8_t *to = rows + i * tile->width;

        if (tile->width == 1) {
            scatter_samples(from, tile->row_count, 1, to, row_size);
        } else if (tile->width == 2) {
            scatter_samples(from, tile->row_count, 2, to, row_size);
        } else if (tile->width == 4) {
            scatter_samples(from, tile->row_count, 4, to, row_size);
        } else {
            scatter_samples(from, tile->row_count, 8, to, row_size);
        }
    }
}

#if defined(__GNUC__) && (defined(__SSE2__) || defined(__ARM_NEON))
typedef uint32_t word_quad __attribute__((vector_size(16)));

#ifdef __clang__
#define QUAD_PICK(a, b, ...) __builtin_shufflevector(a, b, __VA_ARGS__)
#else
#define QUAD_PICK(a, b, ...) __builtin_shuffle(a, b, (word_quad){__VA_ARGS__})
#endif

static inline word_quad load_quad(const uint8_t *from) {
    word_quad words;

    memcpy(&words, from, sizeof words);
    return words;
}

/* Stores the low halves of both vectors, and their high halves a row later. */
static inline void store_halves(word_quad a, word_quad b, uint8_t *to,
                                size_t row_size) {
    word_quad low = QUAD_PICK(a, b, 0, 1, 4, 5);
    word_quad high = QUAD_PICK(a, b, 2, 3, 6, 7);

    memcpy(to, &low, sizeof low);
    memcpy(to + row_size, &high, sizeof high);
}

/* Each kernel reads `size` bytes, a multiple of 16, from each column. */
static void interleave_four32(const uint8_t *from, size_t stride, size_t size,
                              uint8_t *to, size_t row_size) {
    for (size_t i = 0, at = 0; i < size; i += 16, at += 4 * row_size) {
        word_quad a = load_quad(from + i);
        word_quad b = load_quad(from + i + stride);
        word_quad c = load_quad(from + i + 2 * stride);
        word_quad d = load_quad(from + i + 3 * stride);

        store_halves(QUAD_PICK(a, b, 0, 4, 1, 5), QUAD_PICK(c, d, 0, 4, 1, 5),
                     to + at, row_size);
        store_halves(QUAD_PICK(a, b, 2, 6, 3, 7), QUAD_PICK(c, d, 2, 6, 3, 7),
                     to + at + 2 * row_size, row_size);
    }
}

static void interleave_two64(const uint8_t *from, size_t stride, size_t size,
                             uint8_t *to, size_t row_size) {
    for (size_t i = 0, at = 0; i < size; i += 16, at += 2 * row_size) {
        store_halves(load_quad(from + i), load_quad(from + i + stride), to + at,
                     row_size);
    }
}

/* For rows of exactly two samples. */
static void interleave_two32(const uint8_t *from, size_t stride, size_t size,
                             uint8_t *to) {
    for (size_t i = 0; i < size; i += 16) {
        word_quad a = load_quad(from + i);
        word_quad b = load_quad(from + i + stride);
        word_quad low = QUAD_PICK(a, b, 0, 4, 1, 5);
        word_quad high = QUAD_PICK(a, b, 2, 6, 3, 7);

        memcpy(to + 2 * i, &low, sizeof low);
        memcpy(to + 2 * i + 16, &high, sizeof high);
    }
}

static void interleave_tile(const struct sample_columns *tile, uint8_t *rows) {
    size_t row_size = tile->count * tile->width;
    size_t size = tile->row_count * tile->width;
    size_t step = tile->width == 4 ? 4 : 2;

    if (size % 16 == 0 && tile->width == 4 && tile->count == 2) {
        interleave_two32(tile->bytes, tile->stride, size, rows);
        return;
    }
    if (size % 16 != 0 || tile->width < 4 || tile->count < step) {
        interleave_scalar(tile, rows);
        return;
    }
    for (size_t i = 0; i < tile->count; i += step) {
        /* The last block of columns may overlap the previous one. */
        size_t first = i + step <= tile->count ? i : tile->count - step;
        const uint8_t *from = tile->bytes + first * tile->stride;
        uint8_t *to = rows + first * tile->width;

        if (tile->width == 4) {
            interleave_four32(from, tile->stride, size, to, row_size);
        } else {
            interleave_two64(from, tile->stride, size, to, row_size);
        }
    }
}
#else
#define interleave_tile interleave_scalar
#endif

void interleave_samples(const struct sample_columns *columns, uint8_t *rows) {
    size_t row_size = columns->count * columns->width;
    struct sample_columns tile = *columns;
    size_t step;

    QRES_ASSERT(columns->count != 0 && columns->width <= 8);
    step = (INTERLEAVE_TILE_SIZE / INTERLEAVE_ROWS_MIN / row_size + 1) *
           INTERLEAVE_ROWS_MIN;
    for (size_t row = 0; row < columns->row_count; row += step) {
        size_t left = columns->row_count - row;

        tile.bytes = columns->bytes + row * columns->width;
        tile.row_count = left < step ? left : step;
        interleave_tile(&tile, rows + row * row_size);
    }
}
