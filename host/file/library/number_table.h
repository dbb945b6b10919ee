/*
 * number_table.h: loads the timestamps and numeric columns of any file.
 *
 * Module: file/library. Every analysis reads its files through this header, in
 * the C locale. Functions return 0, or an error with its reason in `fault`.
 */
#ifndef QRES_HOST_NUMBER_TABLE_H
#define QRES_HOST_NUMBER_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "table_batch.h"
#include "time_rows.h"

struct qres_file;
struct qres_rows;

#define NO_TIME  INT64_MIN
#define NO_FIELD UINT32_MAX

struct row_stamp {
    int64_t time_s; /* since 1970 UTC, or NO_TIME */
    uint32_t fraction_ns;
    int32_t offset_s; /* of the row's zone */
};

struct row_order {
    struct row_stamp *stamps; /* [row_count], in the order of the file */
    size_t row_count;         /* at most UINT32_MAX */
    uint32_t *rows;           /* [count] that have a time, oldest first */
    size_t count;
    bool is_sorted; /* `rows` is in the order of the file */
    bool has_zone;
    size_t null_count; /* rows whose timestamp is null */
};

/* It may be moved, and must be closed even if opening failed. */
struct number_table {
    struct qres_file *file;
    /* From number_table_describe(): */
    const struct qres_field *fields;
    uint32_t field_count;
    bool is_array;       /* made from raw samples or a .npy array of one type */
    struct time_key key; /* count 0: none; no format: a typed column */
    /* From number_table_load(); the counts also from number_table_times(): */
    struct qres_buffer *columns; /* [field_count]; empty unless loaded */
    size_t row_count;
};

enum time_need { TIMES_IGNORED, TIMES_OPTIONAL, TIMES_REQUIRED };

/* Opens any input of qres_open(). "-" without `bytes` is standard input. */
int number_table_open(struct number_table *table, const char *path,
                      const struct qres_options *options, struct fault *fault);
/* Infers the columns. Refuses ambiguous dates, unless times are ignored. */
int number_table_describe(struct number_table *table, enum time_need need,
                          struct fault *fault);
/* The field with this name, or else this index; or NO_FIELD. */
uint32_t number_table_find(const struct number_table *table,
                           struct qres_cell name);
void number_table_close(struct number_table *table);

/* ---- whole columns ------------------------------------------------------- */

/* Replaces table->columns. `as` must give values of a fixed width. */
int number_table_load(struct number_table *table, const uint32_t *fields,
                      size_t count, enum qres_as as, struct fault *fault);
void number_table_unload(struct number_table *table);

/* [row_count] values of a field that was loaded as QRES_AS_F64. */
static inline double *number_table_values(const struct number_table *table,
                                          uint32_t field) {
    return (void *)table->columns[field].data;
}

#define NO_NUMBERS_REASON                                                      \
    "no numeric columns found; check the header row and the number format"
/* Whether any value is not NaN. */
bool numbers_exist(const double *values, size_t count);

/*
 * Reads the stamps of a zeroed order. Without a key, row N has the time N
 * seconds. QRES_E_ARG if no row has a time.
 */
int number_table_times(struct number_table *table, struct row_order *order,
                       struct fault *fault);
/* Fails if a row has lost its stamp, unless its timestamp is null. */
int number_table_check_times(const struct number_table *table,
                             const struct row_order *order,
                             struct fault *fault);
/*
 * Fills in `rows`. Rows with equal timestamps keep their order, or reverse it
 * if the table is mostly newest first. Returns 0 or QRES_E_MEMORY.
 */
int row_order_sort(struct row_order *order);
void row_order_free(struct row_order *order);
/* The seconds from one row to another; both must have a time. */
double row_order_gap(const struct row_order *order, uint32_t from, uint32_t to);

static inline int64_t row_stamp_ns(const struct row_stamp *stamp) {
    return stamp->time_s * 1000000000 + stamp->fraction_ns;
}

/* The times of the first `count` rows since 1970 UTC, or NO_TIME. */
int number_table_row_times(const struct qres_file *file, int64_t *times_ns,
                           size_t count, struct qres_error *error);

/* ---- one row group at a time --------------------------------------------- */

/*
 * A cursor keeps its first error in `result`, where the caller may store one
 * too. It then yields no more rows, and closing it returns the error.
 */
struct table_cursor {
    const struct qres_cells *cells; /* one for each selected field */
    size_t first;                   /* the number of earlier rows */
    size_t count;
    int result;
    const struct number_table *table;
    struct qres_rows *rows;
    struct fault *fault;
    struct batch_type types[TIME_COLUMNS_MAX]; /* of the first fields */
};

/* `fields` is NULL for the first `count`. Without any, there are no rows. */
struct table_cursor table_cursor_open(const struct number_table *table,
                                      const uint32_t *fields, size_t count,
                                      enum qres_as as, struct fault *fault);
/* Selects the key. The UTC offset of each row costs the parsing of its text. */
struct table_cursor table_cursor_times(const struct number_table *table,
                                       bool needs_offsets, struct fault *fault);
bool table_cursor_next(struct table_cursor *cursor);
/* Advances two cursors of one table to the same rows. */
bool table_cursor_next_both(struct table_cursor *a, struct table_cursor *b);
/* Returns the cursor's error, or else `result`. */
int table_cursor_close(struct table_cursor *cursor, int result);

/* Closes it after the last row, and sets the counts of the table. */
int number_table_finish(struct number_table *table,
                        struct table_cursor *cursor);

/* For QRES_AS_TEXT. `index` is among the selected fields. */
struct qres_cell table_cursor_text(const struct table_cursor *cursor,
                                   size_t index, size_t row);
/* For table_cursor_times(). Sets `*has_zone` if the timestamp has one. */
struct row_stamp table_cursor_stamp(const struct table_cursor *cursor,
                                    size_t row, bool *has_zone);

#endif
