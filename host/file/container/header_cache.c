/*
 * header_cache.c: what text tables with the same header have in common.
 *
 * Module: file/container.
 */
#include "header_cache.h"
#include "input.h"
#include "meaning.h"

void header_cache_free(struct header_cache *cache) {
    qres_buffer_free(&cache->packed);
    qres_buffer_free(&cache->is_real);
    qres_dialect_free(&cache->dialect);
    memset(cache, 0, sizeof *cache);
}

static void release_header_cache(void *cache) {
    header_cache_free(cache);
    free(cache);
}

struct header_cache *header_cache_of(const struct input *in) {
    return in != NULL && in->release == release_header_cache ? in->context
                                                             : NULL;
}

static int duplicate_dialect(struct qres_dialect *to,
                             const struct qres_dialect *from) {
    *to = *from;
    to->head = (struct qres_buffer){0};
    to->names = (struct span_array){0};
    if (qres_buffer_put(&to->head, from->head.data, from->head.size) !=
            QRES_OK ||
        ARRAY_APPEND(&to->names, from->names.items, from->names.count) !=
            QRES_OK) {
        qres_dialect_free(to);
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

/* Without memory, the cache is left empty. */
static void fill_header_cache(struct header_cache *cache,
                              const struct qres_dialect *dialect,
                              const uint8_t *packed, size_t size) {
    header_cache_free(cache);
    if (duplicate_dialect(&cache->dialect, dialect) == QRES_OK &&
        qres_buffer_put(&cache->packed, packed, size) != QRES_OK) {
        header_cache_free(cache);
    }
}

void header_cache_attach(struct input *in, const struct header_cache *earlier) {
    struct header_cache *cache = in->source == NULL && in->release == NULL
                                     ? calloc(1, sizeof *cache)
                                     : NULL;

    if (cache == NULL) {
        return;
    }
    fill_header_cache(cache, &earlier->dialect, earlier->packed.data,
                      earlier->packed.size);
    if (qres_buffer_put(&cache->is_real, earlier->is_real.data,
                        earlier->is_real.size) != QRES_OK) {
        header_cache_free(cache);
    }
    in->context = cache;
    in->release = release_header_cache;
}

void header_cache_update(struct header_cache *cache, const struct input *in,
                         const struct qres_meanings *meanings) {
    const struct header_cache *own = header_cache_of(in);

    if (own == NULL || !own->is_used || meanings->of == NULL) {
        return;
    }
    fill_header_cache(cache, &own->dialect, own->packed.data, own->packed.size);
    /* With other delimiters, one column can decide another's decimal mark. */
    if (own->dialect.separator != ',' ||
        qres_buffer_put(&cache->is_real, NULL, own->dialect.columns) !=
            QRES_OK) {
        return;
    }
    for (uint32_t i = 0; i < own->dialect.columns; i++) {
        const struct qres_meaning *meaning = &meanings->of[i];

        cache->is_real.data[i] = meaning->kind == QRES_MEANING_REAL &&
                                 !meaning->comma && meaning->unit == 0;
    }
}

int header_cache_unpack(struct header_cache *cache,
                        struct qres_dialect *dialect, const uint8_t *data,
                        size_t size) {
    bool is_same = size != 0 && size == cache->packed.size &&
                   memcmp(data, cache->packed.data, size) == 0;
    int result = is_same ? duplicate_dialect(dialect, &cache->dialect)
                         : qres_dialect_unpack(dialect, data, size);

    if (result == QRES_OK && !cache->is_used) {
        if (!is_same) {
            fill_header_cache(cache, dialect, data, size);
        }
        cache->is_used = true;
    }
    return result;
}
