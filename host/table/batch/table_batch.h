/*
 * table_batch.h: typed columns in memory.
 *
 * Module: table/batch. Column batches are the data type between readers,
 * formats and writers. This module builds, converts, filters and prints them.
 */
#ifndef QRES_HOST_TABLE_BATCH_H
#define QRES_HOST_TABLE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres-scan.h"
#include "qres-schema.h"
#include "qres/bits.h"
#include "qres/front.h"

struct fault;

/* ==== Batch type (batch_type.c) =========================================== */

/* The type of a column, and single values of that type. */

/* What conversions need to know of a field and its logical type. */
struct batch_type {
    uint8_t kind;      /* enum qres_kind */
    uint8_t logical;   /* enum qres_logical_type */
    uint8_t time_unit; /* enum qres_time_unit */
    uint8_t precision;
    uint8_t scale;
    bool has_nan;
    bool has_zone;
    bool is_local;    /* the zone is not UTC */
    bool has_comma;   /* numbers in its strings use a decimal comma */
    bool is_general;  /* floats are printed as by %g, as samples are */
    int32_t offset_s; /* of a zone such as +02:00; 0 for a named zone */
};

/* `logical` may be NULL for a plain column. */
struct batch_type batch_type_of(const struct qres_field *field,
                                const struct qres_logical *logical);
/* Whether every value of `from` is the same value, bit for bit, in `to`. */
bool batch_type_fits(const struct batch_type *from,
                     const struct batch_type *to);
/* "int16", "timestamp[us]", "decimal(9, 2)". */
#define BATCH_TYPE_NAME_SIZE 32
const char *batch_type_name(const struct batch_type *type,
                            char out[BATCH_TYPE_NAME_SIZE]);

/* Bytes of a value; 0 for strings. */
unsigned batch_width(uint64_t kind);
/* The page type that stores a kind; a string is stored as an integer. */
enum qres_type batch_page_type(uint64_t kind);
uint64_t batch_kind_of_page(enum qres_type type);

static inline bool batch_is_time(uint64_t kind) {
    return kind == QRES_TIME || kind == QRES_TIME_US;
}
static inline bool batch_is_real(uint64_t kind) {
    return kind == QRES_F64 || kind == QRES_F32;
}
static inline bool batch_is_integer(uint64_t kind) {
    return kind >= QRES_I8 && kind <= QRES_U64;
}
static inline bool batch_is_present(const struct qres_cells *cells,
                                    uint64_t row) {
    return cells->present == NULL ||
           (cells->present[row / 8] >> (row % 8) & 1) != 0;
}

/* An integer is SERIES_UNSIGNED only above INT64_MAX, and never a Boolean. */
struct series_value batch_value_at(const struct batch_type *type,
                                   const struct qres_cells *cells,
                                   uint64_t row);

/*
 * Convert between values in host byte order and the cells of pages
 * (spec/format.md 4.1).
 */
void batch_load(uint64_t kind, const void *values, size_t count,
                int64_t *cells);
void batch_store(uint64_t kind, const int64_t *cells, size_t count,
                 void *values);

/* ==== Batch pool (batch_pool.c) =========================================== */

/* Reuses the memory of large columns from one read to the next. */

/*
 * For a binding, whose process reads many tables. From then on, the process
 * keeps up to 64 MiB of freed columns, and more that the system may reclaim.
 */
void batch_pool_enable(void);
/* Like qres_buffer_put without bytes, for a caller that fills all of them. */
int batch_buffer_extend(struct qres_buffer *buffer, size_t size);
/* Like qres_buffer_free, on any thread. */
void batch_buffer_free(struct qres_buffer *buffer);

/* ==== Batch column (batch_column.c) ======================================= */

/* A growable column of values. */

#define BATCH_WORDS_MAX 512 /* of a dictionary that a column keeps */

/* Zeroed before it is reset. Its functions return 0 or QRES_E_MEMORY. */
struct batch_column {
    uint64_t kind; /* enum qres_kind */
    unsigned width;
    struct qres_buffer values;
    ARRAY(int64_t) ends;      /* of strings: [rows + 1] */
    struct qres_buffer marks; /* uint8_t [rows]; 0: null */
    struct qres_buffer bits;  /* `marks` as the bitmap that was lent last */
    /* See batch_column_gather. */
    bool allows_words; /* set by the owner; it outlasts a reset */
    bool has_words;
    struct batch_column *words;
};

/* Empties the column and sets its kind; it keeps its memory. */
int batch_column_reset(struct batch_column *column, uint64_t kind);
void batch_column_free(struct batch_column *column);

static inline size_t batch_column_rows(const struct batch_column *column) {
    return column->marks.size;
}

static inline void batch_column_swap(struct batch_column *a,
                                     struct batch_column *b) {
    struct batch_column held = *a;

    *a = *b;
    *b = held;
}

/* The value must be null or fit the column's kind. */
int batch_column_put(struct batch_column *column,
                     const struct series_value *value);
/* Appends `count` copies of the last row. */
int batch_column_repeat(struct batch_column *column, size_t count);
/*
 * The bytes of `count` strings, or any size from 2^32 up if they reach it. The
 * offsets of nulls are ignored, because a caller need not set them.
 */
uint64_t batch_strings_size(const struct qres_cells *cells, uint64_t first,
                            uint64_t count);
/* Appends rows of the same kind. */
int batch_column_append(struct batch_column *column,
                        const struct qres_cells *cells, uint64_t first,
                        size_t count);
/* The same from a column without words. A null keeps its text. */
int batch_column_copy(struct batch_column *column,
                      const struct batch_column *from, size_t first,
                      size_t count);
/*
 * Appends the rows codes[0..count) of `words`, which has the same kind and is
 * left in any state. QRES_E_LIMIT: the values exceed `size_max` bytes.
 *
 * An empty column with `allows_words` may instead keep a dictionary of at most
 * BATCH_WORDS_MAX strings of valid UTF-8 in column->words. Until it is reset,
 * it then `has_words`, holds the codes as QRES_U32, and cannot be appended to.
 */
int batch_column_gather(struct batch_column *column, struct batch_column *words,
                        const uint32_t *codes, size_t count, size_t size_max);
/* Replaces the codes of a column that `has_words` by its strings. */
int batch_column_expand(struct batch_column *column);
/* Drops all rows but `count` from `first` on. */
void batch_column_keep(struct batch_column *column, size_t first, size_t count);
/* The first `count` rows, valid until the column changes or is lent again. */
int batch_column_lend(struct batch_column *column, size_t count,
                      struct qres_cells *cells);

/* Appends rows in the byte layout of spec/table.md 10.4. */
int batch_cells_pack(uint64_t kind, const struct qres_cells *cells,
                     uint64_t first, size_t count, struct qres_buffer *out);
/* The inverse; also returns QRES_E_DATA or QRES_E_END. */
int batch_column_unpack(struct batch_column *column, struct qres_reader *in,
                        size_t count);

/* An array of columns that are lent together. Zeroed before it is opened. */
struct batch_columns {
    struct batch_column *of;  /* [count] */
    struct qres_cells *cells; /* [count], after batch_columns_lend */
    uint32_t count;
};

/* Allocates on the first call, and resets each column to its field's kind. */
int batch_columns_reset(struct batch_columns *columns,
                        const struct qres_field *fields, uint32_t count);
int batch_columns_lend(struct batch_columns *columns, size_t row_count);
void batch_columns_free(struct batch_columns *columns);

/* ==== Batch cast (batch_cast.c) =========================================== */

/* Converts columns from one type to another. */

/* The first `count` rows of a column. */
struct batch_view {
    struct batch_type type;
    const struct qres_cells *cells;
    size_t count;
};

/*
 * Appends the rows to `out`, whose kind is that of `to`, if `to` can hold each
 * value exactly. Strings are parsed, and any value can become a string.
 *
 * Returns 0, QRES_E_MEMORY, or QRES_E_RANGE with the first row that does not
 * fit in *row. After an error, `out` has some of the rows.
 */
int batch_cast(const struct batch_view *from, const struct batch_type *to,
               struct batch_column *out, size_t *row);

/* Whether a value compares as equal to its cast (see struct qres_scalar). */
bool batch_cast_keeps_scalars(const struct batch_type *from,
                              const struct batch_type *to);

/*
 * Appends the nearest float64 values: timestamps as seconds since 1970, and
 * null for strings that are not numbers. Returns 0 or QRES_E_MEMORY.
 */
int batch_cast_real(const struct batch_view *from, struct batch_column *out);

/* ==== Batch filter (batch_filter.c) ======================================= */

/*
 * Evaluates filters on columns and on their statistics. The rules of comparison
 * are in qres-scan.h.
 */

/* Whether both are numbers, both timestamps or both strings. */
bool scalar_kinds_compare(uint64_t left, uint64_t right);
/* Returns -1, 0 or 1. The kinds must be comparable. */
int scalar_compare(const struct qres_scalar *left,
                   const struct qres_scalar *right);
/* The value that has the given key of qres_type_order. */
struct qres_scalar scalar_of_order(uint64_t kind, int64_t order);
/* The least and the greatest value of a column that has rows and no nulls. */
void scalar_find_ends(const struct batch_column *column,
                      struct qres_scalar ends[2]);

/* Statistics that rule nothing out. Zeroed ones describe no rows at all. */
struct qres_statistics statistics_unknown(void);
/* Widens `total` to cover the rows of `part`, or one value that is not null. */
void statistics_merge(struct qres_statistics *total,
                      const struct qres_statistics *part);
void statistics_add(struct qres_statistics *total, struct qres_scalar value);

/* False only if no row with these statistics satisfies the filter. */
bool filter_may_match(const struct qres_filter *filter,
                      const struct qres_statistics *statistics);
/* Sets matches[row] to 1 where the filter holds, and leaves the others. */
void filter_mark(const struct qres_filter *filter,
                 const struct batch_column *column, uint8_t *matches);
/* Drops the rows for which `matches` is 0. */
void filter_compact(struct batch_column *column, const uint8_t *matches);

/* ==== Batch kernels (batch_kernels.c) ===================================== */

/* Loops over whole columns that compile to vector code. */

/* The keys from low to high, inclusive, or all others. */
struct key_range {
    int64_t low;
    int64_t high;
    bool is_inverted;
};

/* Sets each mark to 0 if its cell is `null`, and to 1 otherwise. */
void kernel_mark_present(const int64_t *cells, size_t count, int64_t null,
                         uint8_t *marks);
/* The least and greatest cell other than INT64_MIN; low > high if none. */
void kernel_find_range(const int64_t *cells, size_t count,
                       struct key_range *range);
/*
 * Converts indices below `word_count` to codes, and INT64_MIN to `word_count`.
 * Counts those nulls, and the cells that are neither.
 */
struct code_counts {
    size_t nulls;
    size_t invalid;
};
void kernel_make_codes(const int64_t *cells, size_t count, uint32_t word_count,
                       uint32_t *codes, struct code_counts *found);
/* Replaces each cell by cell * factor + offset, modulo 2^64. */
void kernel_scale(int64_t *cells, size_t count, int64_t factor, int64_t offset);
/*
 * Divides the cells other than INT64_MIN by a positive divisor. Returns false,
 * and leaves `out` undefined, unless each is a multiple of it.
 */
bool kernel_divide_exactly(const int64_t *cells, size_t count, int64_t divisor,
                           int64_t *out);
/* The number of marks that are 1. The others must be 0. */
uint32_t kernel_count_marks(const uint8_t *marks, size_t count);
void kernel_count_equal(const int64_t *cells, size_t count, int64_t value,
                        size_t *found);
/* Counts the cells that exceed `limit` in the bits of `mask`. */
void kernel_count_above(const int64_t *cells, size_t count, int64_t mask,
                        int64_t limit, size_t *found);

/* ==== Batch schema (batch_schema.c) ======================================= */

/* The fields and logical types of a table. */

#define BATCH_COLUMNS_MAX (QRES_COLUMNS_MAX - 1)

/* Owns everything that its fields and types point to. Zeroed: empty. */
struct batch_schema {
    struct qres_field *fields;  /* [count] */
    struct qres_logical *types; /* [count] */
    uint32_t count;
    const char *note;                /* of the program that wrote it; or NULL */
    struct batch_columns categories; /* allocated with the first list */
    struct string_array strings;
    bool lacks_memory; /* batch_schema_keep failed */
};

/* Allocates zeroed fields and types. Returns 0 or QRES_E_MEMORY. */
int batch_schema_open(struct batch_schema *schema, uint32_t count);
/* A terminated copy that the schema owns; NULL for NULL or without memory. */
const char *batch_schema_keep(struct batch_schema *schema, const void *text,
                              size_t size);
/* Copies the categories of a column. Returns 0 or QRES_E_MEMORY. */
int batch_schema_categories(struct batch_schema *schema, uint32_t column,
                            const struct qres_cells *values, size_t count);
/*
 * Validates and copies a caller's fields; `types` and `note` may be NULL.
 * Returns 0, QRES_E_ARG or QRES_E_MEMORY. Free the schema in any case.
 */
int batch_schema_copy(struct batch_schema *schema,
                      const struct qres_field *fields,
                      const struct qres_logical *types, uint64_t count,
                      const char *note, struct fault *fault);
void batch_schema_free(struct batch_schema *schema);

static inline struct batch_type
batch_schema_type(const struct batch_schema *schema, uint32_t column) {
    return batch_type_of(&schema->fields[column], &schema->types[column]);
}

/* Whether a column of this kind can have the logical type. */
bool batch_logical_is_valid(uint64_t kind, const struct qres_logical *logical);

/*
 * Validates a caller's rows: values and offsets, and at most `row_max` bytes of
 * strings in a row. Messages count rows from `first_row` + 1.
 */
int batch_check_cells(const struct batch_schema *schema,
                      const struct qres_batch *batch, uint64_t first_row,
                      size_t row_max, struct fault *fault);

/* ==== Batch text (batch_text.c) =========================================== */

/* Typed values as text, and back. */

#define BATCH_TEXT_SIZE 64

/*
 * Formats a value that is neither null nor a string: numbers with the fewest
 * digits that parse to the same value, timestamps in ISO 8601 with at least
 * `decimals` digits of the second. Returns the size; `out` is not terminated.
 */
size_t batch_text_write(const struct batch_type *type,
                        const struct series_value *value, unsigned decimals,
                        char out[BATCH_TEXT_SIZE]);
/* Digits of the second that these rows need: 0, 3, 6 or 9. */
unsigned batch_text_decimals(const struct batch_type *type,
                             const struct qres_cells *cells, uint64_t count);

/*
 * Parses text for a column of type `wanted`. The result has the type `found`,
 * which may still have to be converted. Returns false if the text is not in a
 * format of that type.
 */
bool batch_text_read(struct qres_cell text, bool has_comma,
                     const struct batch_type *wanted, struct batch_type *found,
                     struct series_value *value);

#endif
