/*
 * scan_reader.h: iterates over the batches of a file or a dataset.
 *
 * Module: file/library. It serves the Arrow export and the language bindings.
 * Errors and notices are reported as in qres-files.h.
 */
#ifndef QRES_HOST_SCAN_READER_H
#define QRES_HOST_SCAN_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "table_batch.h"

struct qres_file;

struct scan_reader;

/* A file or a dataset. A reader keeps it open. */
struct scan_source {
    const void *table;
    const struct qres_file *reporter;
    /*
     * Concatenates consecutive small batches. A Python consumer spends more
     * time on each batch than it takes to decode a small row group.
     */
    bool joins_batches;
    /* The consumer takes NaN for a null float, and selects only by number. */
    bool omits_float_nulls;
    /* Sets the reader's `iterator` and `column_count`. */
    int (*open)(struct scan_reader *reader,
                const struct qres_selection *selection);
    void (*describe)(const void *iterator, uint32_t column,
                     struct qres_field *field, struct qres_logical *type);
    /* Sets the reader's `batch` and `owner`. Not called after the end. */
    int (*next)(struct scan_reader *reader);
    void (*close)(void *iterator);
};

struct scan_reader {
    struct scan_source source;
    void *iterator;
    uint32_t column_count;
    struct qres_field *fields;  /* [column_count] */
    struct qres_logical *types; /* [column_count] */
    struct qres_batch batch;
    /* The memory of `batch`, if the caller may take its values; or NULL. */
    struct batch_columns *owner;
    struct batch_columns joined;
    bool has_ended;
    int deferred; /* an error that follows the rows of `batch` */
    struct qres_error error;
};

struct scan_source scan_source_of_file(const struct qres_file *file);

/* Like qres_file_read, but `selection` and `error` are required. */
int scan_reader_open(const struct scan_source *source,
                     const struct qres_selection *selection,
                     struct scan_reader **reader, struct qres_error *error);
/* Like qres_rows_next; the result is reader->batch. */
int scan_reader_next(struct scan_reader *reader, struct qres_error *error);
/* Accepts NULL. */
void scan_reader_close(struct scan_reader *reader);

/* A column of a batch that outlives its reader. */
struct owned_column {
    struct qres_cells cells;
    struct batch_column memory;
};

/*
 * Moves a column out of reader->batch, or copies it if the batch has no owner.
 * Returns NULL without memory.
 */
struct owned_column *scan_reader_take(struct scan_reader *reader,
                                      uint32_t column);
void owned_column_free(struct owned_column *column);

/*
 * Describes fields in one string, because a binding spends more time on a call
 * than on a column. Each has five parts that end in NUL: its name, unit, zone
 * and origin, and in decimal its kind, logical type, time unit, precision,
 * scale, has_nan, is_ordered, and whether it has an origin and categories.
 * Returns 0 or QRES_E_MEMORY.
 */
int scan_describe_fields(const struct qres_field *fields,
                         const struct qres_logical *types, size_t count,
                         struct qres_buffer *out);

/*
 * Numbers the distinct strings of a column in order of appearance, so that a
 * binding makes one object for each. Nulls count by their text.
 *
 *   codes   out  [count] the number of each row's string
 *   firsts  out  [count] the first row that has each number
 *
 * Returns the number of distinct strings, or a negative QRES_E_* code.
 */
int64_t scan_number_strings(const struct qres_cells *cells, size_t count,
                            int64_t *codes, int64_t *firsts);

#endif
