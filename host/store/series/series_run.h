/*
 * series_run.h: consecutive rows of one series as columns.
 *
 * Module: store/series.
 */
#ifndef QRES_HOST_SERIES_RUN_H
#define QRES_HOST_SERIES_RUN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store_row.h"
#include "table_batch.h"

/* The revisions of untagged points and of readings count down from here. */
#define RUN_NEWER_CLASS (-2)

/* NaN is null. */
struct series_value value_of_real(double real);
/* Formats a number or Boolean in BATCH_TEXT_SIZE bytes. Returns the size. */
size_t value_format(const struct series_value *value, char *out);

/* The values of one field that have one type. */
struct run_column {
    uint32_t field;
    enum series_type type;
    const uint8_t *marks;   /* 1 for a value, 0 for a null */
    const void *values;     /* 8 bytes per number, 1 per Boolean; or text */
    const int64_t *offsets; /* of each string and of its end */
};

/* A view of the rows `first` to `end - 1` of some arrays. */
struct series_run {
    struct qres_cell key;
    size_t first;
    size_t end;
    const int64_t *times_ns;
    const int64_t *sequences; /* these two only on request */
    const int64_t *revisions; /* as in a segment; see run_head() */
    const struct run_column
        *columns; /* a row has one value per field at most */
    size_t column_count;
};

/* The row must be marked. */
static inline struct series_value run_value(const struct run_column *column,
                                            size_t row) {
    const uint8_t *bytes = column->values;
    struct series_value value = {.type = column->type};

    if (column->type == SERIES_STRING) {
        value.text.size =
            (size_t)(column->offsets[row + 1] - column->offsets[row]);
        value.text.text = value.text.size == 0 ? (const uint8_t *)""
                                               : bytes + column->offsets[row];
    } else if (column->type == SERIES_BOOLEAN) {
        value.integer = bytes[row] != 0;
    } else {
        value.natural = ((const uint64_t *)column->values)[row];
    }
    return value;
}

/* A row without its fields. The run must have sequences. */
static inline struct series_row run_head(const struct series_run *run,
                                         size_t row) {
    uint64_t sequence = (uint64_t)run->sequences[row];
    int64_t revision = run->revisions[row];
    bool counts_down = revision <= RUN_NEWER_CLASS;

    revision = counts_down ? RUN_NEWER_CLASS - revision : revision;
    return (struct series_row){
        .time_ns = run->times_ns[row],
        .sequence = sequence,
        .revision = sequence + (revision > 0 ? (uint64_t)revision : 0),
        .key = run->key,
        .has_own_time = revision >= 0,
        .is_point = revision >= 0 && counts_down == (run->key.size == 0)};
}

/* ---- building a run from rows ------------------------------------------- */

/* Zeroed before it is opened. Its functions return 0 or QRES_E_MEMORY. */
struct run_builder {
    size_t count; /* of rows */
    size_t capacity;
    size_t text_size;
    int64_t *heads;  /* [capacity] times, then sequences, then revisions */
    uint32_t *slots; /* by field and type: the index of the column, plus 1 */
    ARRAY(struct run_column) columns;
    ARRAY(struct batch_column) cells; /* of the columns, and spare ones */
};

int run_builder_open(struct run_builder *builder, uint32_t field_count);
bool run_builder_is_full(const struct run_builder *builder);
/* Adds a row without values, unless the builder is full. */
void run_builder_add(struct run_builder *builder,
                     const struct series_row *head);
/* Sets a field that the last row lacks to a value other than null. */
int run_builder_set(struct run_builder *builder, uint32_t field,
                    const struct series_value *value);
/* Valid until the builder changes. */
struct series_run run_builder_view(const struct run_builder *builder,
                                   struct qres_cell key);
void run_builder_clear(struct run_builder *builder);
void run_builder_free(struct run_builder *builder);

#endif
