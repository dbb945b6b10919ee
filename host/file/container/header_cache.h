/*
 * header_cache.h: shares decoded headers between text tables.
 *
 * Module: file/container. Every reader of a text table decompresses its header
 * and infers its types, which for a small file costs more than a query. The
 * files of a dataset pass a cache along, attached to their inputs.
 */
#ifndef QRES_HOST_HEADER_CACHE_H
#define QRES_HOST_HEADER_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "native_only.h"
#include "text_table.h"

struct input;
struct qres_meanings;

/* Zeroed: empty. Only the first reader of its input changes it. */
struct header_cache {
    struct qres_buffer packed;
    struct qres_dialect dialect;
    /* By column: an earlier table with this header had plain fractions. */
    struct qres_buffer is_real;
    bool is_used;
};

/*
 * Attaches a copy of `earlier` to an input that is not read by a callback. The
 * input's `release` frees it. Without memory, the input has no cache.
 */
void header_cache_attach(struct input *in, const struct header_cache *earlier);
/* NULL if the input has none, or is NULL. */
struct header_cache *header_cache_of(const struct input *in);
/* Keeps the header of an input and its inferred types for the next one. */
void header_cache_update(struct header_cache *cache, const struct input *in,
                         const struct qres_meanings *meanings);
void header_cache_free(struct header_cache *cache);

int header_cache_unpack(struct header_cache *cache,
                        struct qres_dialect *dialect, const uint8_t *data,
                        size_t size);

/* Like qres_dialect_unpack, for a SCHEMA chunk of `in`. */
static inline int input_dialect(const struct input *in,
                                struct qres_dialect *dialect,
                                const uint8_t *data, size_t size) {
    return NATIVE_ONLY(header_cache_of(in) != NULL)
               ? header_cache_unpack(header_cache_of(in), dialect, data, size)
               : qres_dialect_unpack(dialect, data, size);
}

#endif
