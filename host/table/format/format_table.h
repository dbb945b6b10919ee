/*
 * format_table.h: the file formats that column batches are read from and
 * written to.
 *
 * Module: table/format. To add a format, define its entry in a file of its own,
 * add a value to enum qres_form and list the entry in format_table.c.
 */
#ifndef QRES_FORMAT_TABLE_H
#define QRES_FORMAT_TABLE_H

#include "batch_schema.h"
#include "output.h"
#include "unique_names.h"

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
    void *state;                  /* the format's own */
    struct qres_buffer text;      /* output that waits for format_flush */
    struct unique_names prefixes; /* of each cell: `,` or `, "name": ` */
};

typedef int format_take(struct format_writer *writer,
                        const struct qres_batch *batch);

/* A whole input, as a format's `read` returns it. Zeroed before the call. */
struct format_rows {
    struct batch_columns columns;
    struct batch_type type; /* of all columns */
    size_t count;
};

/* Functions return 0 or an error, which need not be in writer->fault yet. */
struct format_entry {
    const char *name;
    const char *extensions; /* each followed by a space */
    /* Ends a row of text; NULL for a binary format. */
    const char *row_end;
    /* Whether the first bytes of a file are in this format; or NULL. */
    bool (*detect)(const uint8_t *bytes, size_t size);
    /* Parses rows for a table of `column_count` columns; or NULL. */
    int (*read)(struct qres_cell input, uint32_t column_count,
                struct format_rows *rows, struct fault *fault);
    /* Sees all batches before `begin`, which costs a pass; or NULL. */
    format_take *survey;
    int (*begin)(struct format_writer *writer);
    format_take *write;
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
/* By the extension of a path; QRES_ORIGINAL if it names no format. */
enum qres_form format_form_of_path(const char *path);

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

#endif
