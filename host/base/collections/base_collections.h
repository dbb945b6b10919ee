/*
 * base_collections.h: byte buffers, arrays, hash tables and single values.
 *
 * Module: base/collections. Nothing here uses the operating system.
 */
#ifndef QRES_HOST_BASE_COLLECTIONS_H
#define QRES_HOST_BASE_COLLECTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "qres/base.h"

/* ==== Byte view =========================================================== */

/* A view of bytes that are stored elsewhere. */

struct qres_cell {
    const uint8_t *text;
    size_t size;
};

static inline struct qres_cell qres_cell_of(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

/* The rest after the first `size` bytes, which must exist. */
static inline struct qres_cell qres_cell_after(struct qres_cell cell,
                                               size_t size) {
    return (struct qres_cell){cell.text + size, cell.size - size};
}

/* 0 outside the view; an index before the start wraps around. */
static inline uint8_t qres_cell_byte(struct qres_cell cell, size_t at) {
    return at < cell.size ? cell.text[at] : 0;
}

static inline bool qres_cell_same(struct qres_cell a, struct qres_cell b) {
    return a.size == b.size &&
           /* NOLINTNEXTLINE(clang-analyzer-core.NonNull*): size is not 0 */
           (a.size == 0 || memcmp(a.text, b.text, a.size) == 0);
}

static inline bool qres_cell_is(struct qres_cell cell, const char *text) {
    return qres_cell_same(cell, qres_cell_of(text));
}

static inline bool qres_cell_has(struct qres_cell cell, uint8_t byte) {
    return cell.size != 0 && memchr(cell.text, byte, cell.size) != NULL;
}

/* Orders as memcmp does, the shorter first. */
static inline int qres_cell_compare(struct qres_cell a, struct qres_cell b) {
    size_t common = a.size < b.size ? a.size : b.size;
    int order = common == 0 ? 0 : memcmp(a.text, b.text, common);

    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/* Accepts a char or a byte, and ignores the locale. */
static inline bool is_ascii_digit(int byte) {
    return (unsigned)byte - '0' <= 9;
}

/* The NUL that ends `set` is not one of its bytes. */
static inline bool is_byte_in(uint8_t byte, const char *set) {
    return byte != 0 && strchr(set, byte) != NULL;
}

/* ==== Typed array (typed_array.c) ========================================= */

/*
 * A growable array of any type.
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

/* ==== Buffer (buffer.c) =================================================== */

/* A growable byte buffer. */

ARRAY_STRUCT(cell_array, struct qres_cell);

struct qres_buffer {
    uint8_t *data;
    size_t size;
    size_t capacity;
};

/* Appends; QRES_E_MEMORY leaves the buffer as it was. `bytes` may be NULL
 * to append room that the caller fills. */
QRES_MUST_CHECK int qres_buffer_put(struct qres_buffer *buffer,
                                    const void *bytes, size_t size);
QRES_MUST_CHECK int qres_buffer_varint(struct qres_buffer *buffer,
                                       uint64_t value);
/* Appends the size as a varint, and then the bytes. */
QRES_MUST_CHECK int qres_buffer_put_sized(struct qres_buffer *buffer,
                                          const void *bytes, size_t size);
/* Frees the memory and zeroes the struct; a zeroed one is empty. */
void qres_buffer_free(struct qres_buffer *buffer);

/* Valid until the buffer changes. */
static inline struct qres_cell
qres_buffer_view(const struct qres_buffer *buffer) {
    return (struct qres_cell){buffer->data, buffer->size};
}

/* ==== Cell text (cell_text.c) ============================================= */

/* Trims, splits and quotes text. */

/* Without the bytes of `leading` at its start, and of `trailing` at its end. */
struct qres_cell qres_cell_trim(struct qres_cell cell, const char *leading,
                                const char *trailing);
/* Without a leading UTF-8 byte order mark. */
struct qres_cell qres_line_unmarked(struct qres_cell line);
/* The line at *at without LF or CRLF; advances *at. Empty at the end. */
struct qres_cell qres_text_next_line(struct qres_cell text, size_t *at);
/* Copies up to `size` bytes from *used on, which advances; returns how many. */
size_t qres_buffer_drain(const struct qres_buffer *buffer, size_t *used,
                         uint8_t *out, size_t size);
/* Appends the text in quotes, with its own quotes doubled. QRES_E_MEMORY. */
int qres_cell_put_quoted(struct qres_buffer *out, struct qres_cell text);
/* Decodes %XX in place, except %00. In a query, '+' becomes a space. */
void qres_percent_decode(char *text, bool is_query);

/* ==== Hash table (hash_table.c) =========================================== */

/*
 * Finds the number of a byte string. The owner of the table stores the keys,
 * numbered from 0, and the table reads them through a callback. "Name table" is
 * an owner that stores copies. The functions are inline so that the callback
 * is, too.
 */

#define HASH_NONE       UINT32_MAX
#define HASH_MULTIPLIER UINT64_C(0x9e3779b97f4a7c15)

struct hash_keys {
    struct qres_cell (*at)(const void *owner, uint32_t number);
    const void *owner;
    uint32_t count;
};

/* Zeroed is empty. Open addressing with linear probing, at most half full. */
struct hash_table {
    uint32_t *slots;     /* [slot_count] the number of a key + 1; 0: free */
    uint32_t slot_count; /* a power of two */
};

/* Ensures that `capacity` keys fit. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int hash_table_reserve(struct hash_table *table,
                                       struct hash_keys keys, size_t capacity);
/* Enters the keys again, after the owner has removed or renumbered some. */
void hash_table_refill(struct hash_table *table, struct hash_keys keys);
void hash_table_free(struct hash_table *table);

/* Depends on the byte order, so it must not reach stored data. */
static inline uint32_t hash_bytes(uint64_t hash, struct qres_cell key) {
    for (size_t at = 0; at < key.size; at += sizeof hash) {
        uint64_t word = 0;

        if (key.size - at >= sizeof word) {
            memcpy(&word, key.text + at, sizeof word);
        } else {
            for (size_t i = at; i < key.size; i++) {
                word = word << 8 | key.text[i];
            }
        }
        hash = (hash ^ word) * HASH_MULTIPLIER;
        hash = (hash ^ hash >> 29) * HASH_MULTIPLIER;
        hash ^= hash >> 32;
    }
    return (uint32_t)(hash + key.size);
}

/* The slot of the key, or the free one that it would take. Requires slots. */
static inline uint32_t *hash_table_probe(const struct hash_table *table,
                                         struct hash_keys keys,
                                         struct qres_cell key) {
    /* A sender cannot know the address, so it cannot choose colliding keys. */
    uint64_t seed = (uintptr_t)table->slots * HASH_MULTIPLIER;

    for (uint32_t at = hash_bytes(seed, key);; at++) {
        uint32_t *slot = &table->slots[at & (table->slot_count - 1)];

        if (*slot == 0 || qres_cell_same(keys.at(keys.owner, *slot - 1), key)) {
            return slot;
        }
    }
}

/* The number of the key, or HASH_NONE. */
static inline uint32_t hash_table_find(const struct hash_table *table,
                                       struct hash_keys keys,
                                       struct qres_cell key) {
    return keys.count == 0 ? HASH_NONE
                           : *hash_table_probe(table, keys, key) - 1;
}

/*
 * The slot of a key that may be new, or NULL without memory. If the slot is 0,
 * the owner can store the key and then set the slot to its new count of keys.
 */
static inline uint32_t *hash_table_slot(struct hash_table *table,
                                        struct hash_keys keys,
                                        struct qres_cell key) {
    if (keys.count >= table->slot_count / 2 &&
        hash_table_reserve(table, keys, (size_t)keys.count + 1) != QRES_OK) {
        return NULL;
    }
    return hash_table_probe(table, keys, key);
}

/* ==== Name table (name_table.c) =========================================== */

/* Numbers byte strings in the order of their first appearance. */

#define NAME_NONE HASH_NONE

/* Zeroed is empty. */
struct name_table {
    uint32_t count;
    struct qres_buffer text; /* the names, each followed by a NUL byte */
    struct u32_array ends;   /* offsets in `text` */
    struct hash_table index;
};

/* The number of a name, or NAME_NONE. */
uint32_t name_table_find(const struct name_table *table, struct qres_cell name);
/* The same, and faster if the name has the number `guess`, which may be any. */
uint32_t name_table_guess(const struct name_table *table, struct qres_cell name,
                          uint32_t guess);
/* As name_table_find(), but adds a new name; NAME_NONE only without memory. */
uint32_t name_table_add(struct name_table *table, struct qres_cell name);
/* NUL-terminated, and valid until the next name is added. */
struct qres_cell name_table_at(const struct name_table *table, uint32_t number);
/* Lists the numbers in the order of the names. Returns 0 or QRES_E_MEMORY. */
int name_table_order(const struct name_table *table, uint32_t *order);
/* Leaves it empty. */
void name_table_free(struct name_table *table);

/* ==== Column union (column_union.c) ======================================= */

/*
 * Matches the columns of several tables by name. Columns are numbered in the
 * order in which they are added. One table at a time takes columns, each at
 * most once, so names that repeat are matched in their order.
 */

#define COLUMN_NONE UINT32_MAX

/* The differences between two names that are ignored. */
enum name_rule {
    NAMES_EXACT,
    NAMES_IGNORE_CASE,    /* of ASCII letters */
    NAMES_IGNORE_PADDING, /* case, surrounding spaces and a leading '#' */
    NAMES_IGNORE_BLANKS,  /* spaces, tabs and quotes anywhere, but not case */
    NAMES_IGNORE_FORM     /* case, spaces, '.', '_', accents and width */
};

bool column_names_match(struct qres_cell a, struct qres_cell b,
                        enum name_rule rule);

/* Zeroed is empty. */
struct column_union {
    uint32_t count;
    uint32_t table; /* the number of the current one */
    struct name_table names;
    struct u32_array firsts; /* the first column of each name */
    ARRAY(struct union_entry) entries;
};

/* Begins a table, which has taken no column yet. */
static inline void column_union_next_table(struct column_union *all) {
    all->table++;
}

/* Adds the column all->count, as taken. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int column_union_add(struct column_union *all,
                                     struct qres_cell name);
/* The first column with this name, else with a similar one, or COLUMN_NONE. */
uint32_t column_union_find(const struct column_union *all,
                           struct qres_cell name, enum name_rule rule);
/* The same among the columns that the current table has not taken. */
uint32_t column_union_peek(const struct column_union *all,
                           struct qres_cell name, enum name_rule rule);
/* Takes the column that column_union_peek() returns, if there is one. */
uint32_t column_union_take(struct column_union *all, struct qres_cell name,
                           enum name_rule rule);
/*
 * Begins a table and takes its columns, those with exact names first. Sets
 * `columns` [count], to COLUMN_NONE for new names. Returns the number of these.
 */
uint32_t column_union_match(struct column_union *all,
                            const struct qres_cell *names, uint32_t count,
                            enum name_rule rule, uint32_t *columns);
/* NUL-terminated, and valid until the next column is added. */
struct qres_cell column_union_name(const struct column_union *all,
                                   uint32_t column);
/* Leaves it empty. */
void column_union_free(struct column_union *all);

/*
 * Inserts each column of `own` that `order` lacks after the one that it follows
 * in `own`. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int column_list_merge(struct u32_array *order,
                                      const struct u32_array *own);
/* The position of a column, which is likely `hint`; else the count. */
size_t column_list_find(const struct u32_array *order, uint32_t column,
                        size_t hint);

/* ==== Interleave (interleave.c) =========================================== */

/* Turns columns of samples into rows. */

struct sample_columns {
    const uint8_t *bytes;
    size_t stride; /* bytes from one column to the next */
    size_t width;  /* of a sample: 1, 2, 4 or 8 bytes */
    size_t count;
    size_t row_count;
};

/* Writes row_count * count samples. Neither side needs to be aligned. */
void interleave_samples(const struct sample_columns *columns, uint8_t *rows);

/* ==== Scalar text (scalar_text.c) ========================================= */

/*
 * Parses and prints single integers, floats and byte strings. A parser returns
 * false for text that is invalid or out of range. The numbers of table cells
 * have more spellings; see "Number" in number_format.h.
 */

#define SCALAR_TEXT_SIZE 32
#define QRES_NOT_HEX     16u

/* Only decimal digits, which may follow a minus sign in a signed integer. */
bool scalar_read_unsigned(struct qres_cell text, uint64_t *value);
bool scalar_read_signed(struct qres_cell text, int64_t *value);
/* Only decimal digits. Returns 0 unless they are a number from 1 to `max`. */
uint64_t scalar_parse_count(const char *text, uint64_t max);
/* Both consume all leading digits, even if their number is out of range. */
bool scalar_take_digits(struct qres_cell *rest, uint64_t *value);
bool scalar_scan_digits(const char **at, uint64_t *value);
/* The whole text, in the syntax of strtoll() or strtod(). */
bool scalar_parse_integer(const char *text, int64_t min, int64_t max,
                          int64_t *value);
bool scalar_parse_real(const char *text, double min, double max, double *value);
/* The same for any float, including NaN. */
bool scalar_read_real(struct qres_cell text, double *value);
/* Compares without regard to ASCII case. */
bool scalar_is_word(struct qres_cell text, const char *word);

/* The value of a hexadecimal digit of either case, or QRES_NOT_HEX. */
static inline unsigned qres_hex_value(uint8_t byte) {
    unsigned digit = (unsigned)byte - '0';
    unsigned letter = (byte | 0x20u) - 'a';

    return digit < 10 ? digit : letter < 6 ? letter + 10 : QRES_NOT_HEX;
}

/* Decodes up to `max` pairs of hexadecimal digits. Returns their count. */
size_t scalar_read_hex(const char *text, uint8_t *out, size_t max);
/* Writes 2 * `size` lower-case digits and a NUL byte. Returns `out`. */
char *scalar_put_hex(const uint8_t *bytes, size_t size, char *out);
/* The digits of a constant number of bytes, valid until the block ends. */
#define HEX_TEXT(bytes, size)                                                  \
    scalar_put_hex(bytes, size, (char[2 * (size) + 1]){0})

/* Pads to `least` digits, up to 20. Returns the size, and adds no NUL byte. */
static inline size_t scalar_put_digits(uint64_t value, unsigned least,
                                       char *out) {
    char digits[20];
    size_t count = 0;

    do {
        digits[count++] = (char)('0' + value % 10);
        value /= 10;
    } while (value != 0 || count < least);
    for (size_t i = 0; i < count; i++) {
        out[i] = digits[count - 1 - i];
    }
    return count;
}

/*
 * Prints %g with the lowest precision from `least` on that identifies the
 * value, which is a float32 if `least` is at most 9. Returns the length.
 */
size_t scalar_put_real(double value, int least, char out[SCALAR_TEXT_SIZE]);

/* ==== Series value ======================================================== */

/*
 * One value of a table, a series or a query. Spec: spec/series.md 1. In a
 * table, the type of the column determines whether an integer is a timestamp or
 * a decimal.
 */

/* The values are part of the format. */
enum series_type {
    SERIES_NULL,
    SERIES_FLOAT,
    SERIES_INTEGER,
    SERIES_UNSIGNED,
    SERIES_BOOLEAN,
    SERIES_STRING,
    SERIES_TYPE_COUNT
};

struct series_value {
    enum series_type type;
    union {
        struct qres_cell text; /* first, so that an initialiser clears all */
        double real;
        int64_t integer;  /* also a Boolean, as 0 or 1 */
        uint64_t natural; /* SERIES_UNSIGNED */
    };
};

#define NUMERIC_TYPES                                                          \
    (1u << SERIES_FLOAT | 1u << SERIES_INTEGER | 1u << SERIES_UNSIGNED)
#define NULL_VALUE ((struct series_value){.type = SERIES_NULL})

static inline bool value_is_number(const struct series_value *value) {
    return (NUMERIC_TYPES >> value->type & 1) != 0;
}

static inline double value_to_real(const struct series_value *value) {
    return value->type == SERIES_FLOAT      ? value->real
           : value->type == SERIES_UNSIGNED ? (double)value->natural
                                            : (double)value->integer;
}

static inline struct series_value value_of_integer(int64_t integer) {
    return (struct series_value){SERIES_INTEGER, {.integer = integer}};
}

static inline struct series_value value_of_boolean(bool is_true) {
    return (struct series_value){SERIES_BOOLEAN, {.integer = is_true}};
}

static inline struct series_value value_of_text(struct qres_cell text) {
    return (struct series_value){SERIES_STRING, {.text = text}};
}

#endif
