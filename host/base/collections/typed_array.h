/*
 * typed_array.h: a growable array of any type.
 *
 * Module: base/collections.
 *
 *     ARRAY(struct point) points = {0};
 *
 *     RETURN_IF_ERROR(ARRAY_PUSH(&points, (struct point){x, y}));
 *     draw(points.items, points.count);
 *     ARRAY_FREE(&points);
 *
 * A zeroed array is empty. Callers read and write `items`, and may lower
 * `count`. The macros that add items return 0, or QRES_E_MEMORY and leave the
 * array unchanged. They can move the items, and they evaluate every argument
 * except a value more than once.
 */
#ifndef QRES_TYPED_ARRAY_H
#define QRES_TYPED_ARRAY_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "qres/base.h"

/* Defines `struct name`, for an array that is passed to functions. */
#define ARRAY_STRUCT(name, type)                                               \
    struct name {                                                              \
        type *items; /* NOLINT(bugprone-macro-parentheses): a type */          \
        size_t count;                                                          \
        size_t capacity;                                                       \
    }
#define ARRAY(type) ARRAY_STRUCT(, type)

/* NOLINTNEXTLINE(bugprone-sizeof-expression): the items can be pointers */
#define ARRAY_ITEM_SIZE(array) sizeof((array)->items[0])

/* Ensures that `extra` more items fit. The count stays. */
#define ARRAY_RESERVE(array, extra)                                            \
    ((size_t)(extra) <= (array)->capacity - (array)->count                     \
         ? QRES_OK                                                             \
         : array_grow(&(array)->items, &(array)->capacity, (array)->count,     \
                      (extra), ARRAY_ITEM_SIZE(array)))

/* Appends a value. It is evaluated once, after the items have moved. */
#define ARRAY_PUSH(array, ...)                                                 \
    (ARRAY_RESERVE(array, 1) != QRES_OK                                        \
         ? QRES_E_MEMORY                                                       \
         : ((array)->items[(array)->count] = (__VA_ARGS__), (array)->count++,  \
            QRES_OK))

/* Inserts a value before the item `index`, which is at most the count. */
#define ARRAY_INSERT(array, index, ...)                                        \
    (ARRAY_RESERVE(array, 1) != QRES_OK                                        \
         ? QRES_E_MEMORY                                                       \
         : (memmove((array)->items + (index) + 1, (array)->items + (index),    \
                    ((array)->count++ - (index)) * ARRAY_ITEM_SIZE(array)),    \
            (array)->items[index] = (__VA_ARGS__), QRES_OK))

/* Removes `removed` items from `index` on, and keeps the order of the rest. */
#define ARRAY_REMOVE(array, index, removed)                                    \
    ((array)->count -= (removed),                                              \
     (void)memmove((array)->items + (index),                                   \
                   (array)->items + (index) + (removed),                       \
                   ((array)->count - (index)) * ARRAY_ITEM_SIZE(array)))

/* Sets the count. Added items are not initialised. */
#define ARRAY_RESIZE(array, new_count)                                         \
    ((size_t)(new_count) > (array)->capacity &&                                \
             array_grow(&(array)->items, &(array)->capacity, 0, (new_count),   \
                        ARRAY_ITEM_SIZE(array)) != QRES_OK                     \
         ? QRES_E_MEMORY                                                       \
         : ((array)->count = (new_count), QRES_OK))

/* Appends `extra` items that are not initialised. */
#define ARRAY_EXTEND(array, extra)                                             \
    (ARRAY_RESERVE(array, extra) != QRES_OK                                    \
         ? QRES_E_MEMORY                                                       \
         : ((array)->count += (extra), QRES_OK))

/* Appends copies of `extra` items, which must not be in the array itself. */
#define ARRAY_APPEND(array, source, extra)                                     \
    ((extra) == 0 ? QRES_OK                                                    \
     : ARRAY_RESERVE(array, extra) != QRES_OK                                  \
         ? QRES_E_MEMORY                                                       \
         : (memcpy((array)->items + (array)->count, (source),                  \
                   (extra)*ARRAY_ITEM_SIZE(array)),                            \
            (array)->count += (extra), QRES_OK))

/* Appends zeroed items until there are at least `min_count`. */
#define ARRAY_PAD(array, min_count)                                            \
    array_pad(&(array)->items, &(array)->capacity, &(array)->count,            \
              (min_count), ARRAY_ITEM_SIZE(array))

#define ARRAY_SORT(array, compare)                                             \
    ((array)->count < 2 ? (void)0                                              \
                        : qsort((array)->items, (array)->count,                \
                                ARRAY_ITEM_SIZE(array), (compare)))

/* Leaves the array empty. Does not free what the items point to. */
#define ARRAY_FREE(array)                                                      \
    (free((array)->items), (void)memset((array), 0, sizeof *(array)))

ARRAY_STRUCT(u32_array, uint32_t);
ARRAY_STRUCT(u64_array, uint64_t);

/* A list of allocated strings, which it owns. */
ARRAY_STRUCT(string_array, char *);

/* Appends a copy of `text`. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int string_array_add(struct string_array *strings,
                                     const char *text);
/* Sorts by byte values, whatever the locale. */
void string_array_sort(struct string_array *strings);
void string_array_free(struct string_array *strings);

/* Like strndup, which Windows lacks. */
char *string_copy(const char *text, size_t size_max);

/* Ascending orders for qsort() and ARRAY_SORT(). There must be no NaN. */
int compare_doubles(const void *a, const void *b);
int compare_i64s(const void *a, const void *b);
int compare_u32s(const void *a, const void *b);
int compare_u64s(const void *a, const void *b);

/*
 * For the macros. `items` is the address of the pointer to the items. The
 * capacity doubles until `extra` items fit after the first `count`.
 */
QRES_MUST_CHECK int array_grow(void *items, size_t *capacity, size_t count,
                               size_t extra, size_t item_size);
QRES_MUST_CHECK int array_pad(void *items, size_t *capacity, size_t *count,
                              size_t min_count, size_t item_size);

#endif
