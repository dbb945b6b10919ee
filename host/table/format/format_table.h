/*
 * format_table.h: column batches as CSV, JSON Lines and NumPy.
 *
 * Module: table/format.
 */
#ifndef QRES_HOST_FORMAT_TABLE_H
#define QRES_HOST_FORMAT_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "qres/file.h"
#include "table_batch.h"
#include "unique_names.h"

struct input;
struct output;

/* ==== Format table (format_table.c) ======================================= */

/*
 * The file formats that column batches are read from and written to. To add a
 * format, define its entry in a file of its own and add a row to FORMAT_ROWS.
 */

/* One export. The caller zeroes it and sets all fields above `state`. */
struct format_writer {
    const struct format_entry *format;
    const struct qres_field *fields;  /* [count]; kinds may change by batch */
    const struct qres_logical *types; /* [count] */
    uint32_t count;
    bool is_array;  /* the columns are channels of samples */
    bool has_units; /* a format with a units row may write it */
    char delimiter; /* of CSV; 0: a comma */
    struct output *out;
    struct qres_counts *counts; /* of what the format cannot represent */
    struct fault *fault;
    struct qres_crew crew;   /* shares the rows of a text format; or zeroed */
    void *state;             /* the format's own */
    struct qres_buffer text; /* output that waits for format_flush */
    struct unique_names prefixes; /* of each cell: `,` or `, "name": ` */
};

typedef int format_take(struct format_writer *writer,
                        const struct qres_batch *batch);

/*
 * One import. A format's `read` calls `begin` once, and then `take` for each
 * batch. Both validate and copy their arguments; `types` may be NULL.
 */
struct format_reader {
    struct input *in; /* at its start; it can seek */
    struct fault *fault;
    int (*begin)(struct format_reader *reader, const struct qres_field *fields,
                 const struct qres_logical *types, uint32_t count);
    int (*take)(struct format_reader *reader, const struct qres_batch *batch);
};

#define FORMAT_EXTENSIONS_MAX 3
/* `detect` gets at least this many bytes, unless the file is shorter. */
#define FORMAT_DETECT_SIZE 1024

/* Functions return 0 or an error, which need not be in the fault yet. */
struct format_entry {
    const char *name;
    const char *extensions[FORMAT_EXTENSIONS_MAX]; /* the usual one first */
    /* Ends a row of text; NULL for a binary format. */
    const char *row_end;
    /* Whether the first bytes of a file are in this format; or NULL. */
    bool (*detect)(const uint8_t *bytes, size_t size);
    /* Imports a file as a typed table; NULL if its bytes are stored. */
    int (*read)(struct format_reader *reader);
    /* Sees all batches before `begin`, which costs a pass; or NULL. */
    format_take *survey;
    int (*begin)(struct format_writer *writer);
    format_take *write; /* NULL: the format is only read */
    /* Appends a value to writer->text, for value_printer_write. */
    int (*put_value)(struct format_writer *writer, uint32_t column,
                     const struct series_value *value);
    /* Frees what writer->state points to; or NULL. */
    void (*close)(struct format_writer *writer);
};

extern const struct format_entry csv_format;
extern const struct format_entry jsonl_format;
extern const struct format_entry npy_format;

/* Each returns NULL if there is no such format. */
const struct format_entry *format_of_form(enum qres_form form);
const struct format_entry *format_of_content(const uint8_t *bytes, size_t size);
const struct format_entry *format_of_name(const char *path, size_t size);
/* By the extension of a path; QRES_ORIGINAL if it names no format. */
enum qres_form format_form_of_path(const char *path);
bool format_is_binary(enum qres_form form);

/*
 * Writes a whole table. Each call of `pass` gives all of its batches to `take`;
 * a format with a survey needs two calls.
 */
int format_write_table(struct format_writer *writer,
                       int (*pass)(void *context, struct format_writer *writer,
                                   format_take *take),
                       void *context);

/* Adds the next column to the rows of a text format. */
int format_add_prefix(struct format_writer *writer, struct qres_cell name);
/* Appends what precedes a cell of that column to writer->text. */
static inline int format_put_prefix(struct format_writer *writer,
                                    uint32_t column) {
    const struct qres_buffer *prefix = &writer->prefixes.items[column];

    return prefix->size == 0
               ? QRES_OK
               : qres_buffer_put(&writer->text, prefix->data, prefix->size);
}
static inline int format_put(struct format_writer *writer, const char *text) {
    return qres_buffer_put(&writer->text, text, strlen(text));
}

/* Writes writer->text if it has at least `least` bytes. */
#define FORMAT_FLUSH_SIZE ((size_t)1 << 16)
int format_flush(struct format_writer *writer, size_t least);
void format_close(struct format_writer *writer);

/* ==== Value printer (value_printer.c) ===================================== */

/* Prints the values of batches for the text formats. */

/* What is remembered of a column between batches. */
struct printed_column {
    struct batch_type type;
    uint8_t decimals; /* of the second; it only grows, so rows stay alike */
};

/* Takes the type of each column from the writer, for the rows of this batch. */
void value_printer_prepare(const struct format_writer *writer,
                           const struct qres_batch *batch,
                           struct printed_column *columns);

/* ==== CSV format (csv_format.c) =========================================== */

/* The parts of the CSV writer, for rows that are appended to a text table. */

/* Seconds since 1970 of the years 1 and 10000: text tables hold no others. */
#define CSV_SECONDS_MIN INT64_C(-62135596800)
#define CSV_SECONDS_END INT64_C(253402300800)

/* Quotes whatever would otherwise be split, trimmed or read as null. */
int csv_put_string(struct qres_buffer *out, const uint8_t *text, size_t size);
/* Appends the header row, and the units row if there is one; counts both. */
int csv_put_header(const struct format_writer *writer, struct qres_buffer *out,
                   uint32_t *lines);
/* Appends one cell. `is_alone`: it is the only one in its row. */
int csv_put_cell(const struct format_writer *writer, uint32_t column,
                 const struct printed_column *printed,
                 const struct series_value *value, bool is_alone,
                 struct qres_buffer *out);

/* The cells of a CSV text, including its header row. */
struct csv_strings {
    struct batch_columns columns;
    struct batch_type type; /* of all columns */
    size_t count;
};

/* Parses rows of at most `column_count` cells into a zeroed `rows`. */
int csv_read_strings(struct qres_cell input, uint32_t column_count,
                     struct csv_strings *rows, struct fault *fault);

#endif
