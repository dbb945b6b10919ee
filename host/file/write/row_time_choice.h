/*
 * row_time_choice.h: applies the rule of time_guess.c to typed rows.
 *
 * Module: file/write. Spec: spec/inference.md 7.3.
 */
#ifndef QRES_HOST_ROW_TIME_CHOICE_H
#define QRES_HOST_ROW_TIME_CHOICE_H

#include "time_check.h"
#include "time_columns.h"

struct batch_schema;
struct typed_slice;

/* Typed rows as CSV. */
struct printed_rows {
    struct qres_cell text;
    uint32_t head_lines; /* the names, and the units if there are any */
    uint32_t column_count;
    uint8_t level; /* at which they are parsed; quick samples the formats */
};

/* `given` is as in time_columns_guess; NULL selects time_columns_guess_new. */
int row_time_of_printed(const struct printed_rows *rows,
                        const struct time_key *given,
                        struct time_columns *times, struct fault *fault);

/*
 * Chooses times->key and times->rival from the first rows of a table, of which
 * there may be none. `rows->cells` is the array of all columns. The key stays
 * empty if no column has the type of timestamps, because readers then infer it.
 * Returns 0 or QRES_E_MEMORY.
 */
int row_time_choose(const struct batch_schema *schema,
                    const struct typed_slice *rows, struct time_columns *times);

/*
 * Checks the row times of a new table against its first rows, and replaces
 * `key`, which may be empty, if they require another reading. `is_given`: a
 * user chose the columns. Returns 0 or QRES_E_MEMORY.
 */
int row_time_complete(const struct batch_schema *schema,
                      const struct typed_slice *rows, struct time_key *key,
                      bool is_given, char warning[TIME_DOUBT_SIZE]);

/* Returns 0, QRES_E_MEMORY, or QRES_E_ARG if the values are not timestamps. */
int row_time_check(const struct batch_schema *schema,
                   const struct typed_slice *rows, const struct time_key *key);

/* Adds the timestamp columns of a pandas index. Returns 0 or QRES_E_MEMORY. */
int row_time_find_index(const struct batch_schema *schema,
                        struct time_key *index);

/* Clears the format unless readers need it to tell the parts of a date, or
 * cannot infer it. */
void row_time_drop_format(struct time_key *key);

#endif
