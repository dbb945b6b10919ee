/*
 * typed_array.c: a growable array of any type.
 *
 * Module: base/collections.
 */
#include "base_collections.h"

#define FIRST_ALLOCATION_SIZE 64

int array_grow(void *items, size_t *capacity, size_t count, size_t extra,
               size_t item_size) {
    size_t grown = *capacity != 0 ? *capacity
                                  : (FIRST_ALLOCATION_SIZE - 1) / item_size + 1;
    void *memory;
    void *moved;

    QRES_ASSERT(count <= *capacity);
    while (grown - count < extra) {
        if (grown > SIZE_MAX / 2 / item_size) {
            return QRES_E_MEMORY;
        }
        grown *= 2;
    }
    /* The pointer has another type, so it is copied as bytes. */
    memcpy(&memory, items, sizeof memory);
    moved = realloc(memory, grown * item_size);
    if (moved == NULL) {
        return QRES_E_MEMORY;
    }
    memcpy(items, &moved, sizeof moved);
    *capacity = grown;
    return QRES_OK;
}

int array_pad(void *items, size_t *capacity, size_t *count, size_t min_count,
              size_t item_size) {
    char *memory;

    if (min_count <= *count) {
        return QRES_OK;
    }
    if (min_count > *capacity &&
        array_grow(items, capacity, 0, min_count, item_size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    memcpy(&memory, items, sizeof memory);
    memset(memory + *count * item_size, 0, (min_count - *count) * item_size);
    *count = min_count;
    return QRES_OK;
}

char *string_copy(const char *text, size_t size_max) {
    size_t size = 0;
    char *copy;

    while (size < size_max && text[size] != '\0') {
        size++;
    }
    copy = malloc(size + 1);
    if (copy != NULL) {
        memcpy(copy, text, size);
        copy[size] = '\0';
    }
    return copy;
}

int string_array_add(struct string_array *strings, const char *text) {
    size_t size = strlen(text) + 1;
    char *copy = ARRAY_RESERVE(strings, 1) == QRES_OK ? malloc(size) : NULL;

    if (copy == NULL) {
        return QRES_E_MEMORY;
    }
    strings->items[strings->count++] = memcpy(copy, text, size);
    return QRES_OK;
}

static int compare_string_items(const void *a, const void *b) {
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void string_array_sort(struct string_array *strings) {
    ARRAY_SORT(strings, compare_string_items);
}

void string_array_free(struct string_array *strings) {
    for (size_t i = 0; i < strings->count; i++) {
        free(strings->items[i]);
    }
    ARRAY_FREE(strings);
}

#define DEFINE_COMPARE(name, type)                                             \
    int name(const void *a, const void *b) {                                   \
        return (*(const type *)a > *(const type *)b) -                         \
               (*(const type *)a < *(const type *)b);                          \
    }

DEFINE_COMPARE(compare_doubles, double)
DEFINE_COMPARE(compare_i64s, int64_t)
DEFINE_COMPARE(compare_u32s, uint32_t)
DEFINE_COMPARE(compare_u64s, uint64_t)
