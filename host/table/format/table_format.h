/*
 * table_format.h: column batches as CSV, JSON Lines, NumPy and Arrow.
 *
 * Module: table/format. File formats are entries of one table. Arrow data
 * passes through its C data interface.
 */
#ifndef QRES_HOST_TABLE_FORMAT_H
#define QRES_HOST_TABLE_FORMAT_H

#include <stdbool.h>
#include <stdint.h>

#include "base_collections.h"
#include "base_io.h"
#include "table_batch.h"

/* ==== Format table (format_table.c) ======================================= */

/*
 * The file formats that column batches are read from and written to. To add a
 * format, define its entry in a file of its own, add a value to enum qres_form
 * and list the entry in format_table.c.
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

/* ==== Arrow ABI =========================================================== */

/*
 * The three structs of the Arrow C data and stream interfaces. Their layout is
 * fixed by the Arrow specification; programs that exchange them need no common
 * library. The guards are those that the specification asks for, as other
 * headers may define the same.
 */

#ifndef ARROW_C_DATA_INTERFACE
#define ARROW_C_DATA_INTERFACE

#define ARROW_FLAG_DICTIONARY_ORDERED 1
#define ARROW_FLAG_NULLABLE           2

struct ArrowSchema {
    const char *format; /* "g": float64 ... */
    const char *name;
    const char *metadata;
    int64_t flags;
    int64_t n_children;
    struct ArrowSchema **children;
    struct ArrowSchema *dictionary;
    void (*release)(struct ArrowSchema *schema); /* NULL: released */
    void *private_data;
};

struct ArrowArray {
    int64_t length;
    int64_t null_count;
    int64_t offset;
    int64_t n_buffers;
    int64_t n_children;
    const void **buffers; /* which rows have a value, [offsets,] values */
    struct ArrowArray **children;
    struct ArrowArray *dictionary;
    void (*release)(struct ArrowArray *array);
    void *private_data;
};
#endif

#ifndef ARROW_C_STREAM_INTERFACE
#define ARROW_C_STREAM_INTERFACE

/* Functions return 0 or an errno. */
struct ArrowArrayStream {
    int (*get_schema)(struct ArrowArrayStream *stream, struct ArrowSchema *out);
    /* A released array is the end. */
    int (*get_next)(struct ArrowArrayStream *stream, struct ArrowArray *out);
    const char *(*get_last_error)(struct ArrowArrayStream *stream);
    void (*release)(struct ArrowArrayStream *stream);
    void *private_data;
};
#endif

/* ==== Arrow type (arrow_type.c) =========================================== */

/*
 * Maps Arrow format strings to kinds and logical types. The mapping is listed
 * in docs/reference/data-types.md.
 */

#define ARROW_FORMAT_SIZE 32 /* holds any format without its time zone */
#define ARROW_VIEW_SIZE   16
#define ARROW_INLINE_MAX  12 /* bytes of a string inside its view */

enum arrow_layout {
    ARROW_LAYOUT_NULL,    /* no buffers */
    ARROW_LAYOUT_BITS,    /* one bit per value */
    ARROW_LAYOUT_SAME,    /* the bytes of the kind */
    ARROW_LAYOUT_HALF,    /* binary16 */
    ARROW_LAYOUT_SCALED,  /* a signed integer; times `factor` it is an int64 */
    ARROW_LAYOUT_OFFSETS, /* strings delimited by offsets */
    ARROW_LAYOUT_VIEWS,   /* string views */
    ARROW_LAYOUT_FIXED    /* strings of one size */
};

struct arrow_type {
    enum arrow_layout layout;
    uint32_t width; /* bytes of a value, an offset or a view in Arrow */
    uint64_t kind;  /* enum qres_kind */
    uint64_t logical;
    uint64_t time_unit;
    int64_t factor;
    uint64_t precision;
    uint64_t scale;
    const char *zone; /* points into the format; NULL: none */
};

/* Whether the values have the same bytes in Arrow and in cells. */
bool arrow_type_is_verbatim(const struct arrow_type *type);

/* ==== Arrow array (arrow_array.c) ========================================= */

/*
 * Builds Arrow arrays from cells. An array owns copies of its values, because
 * the consumer may keep it as long as it likes. Children and dictionaries can
 * be moved out and released alone, from any thread. After an error `out` must
 * still be released unless its `release` is NULL.
 */

/* Like arrow_array_make for a verbatim type, but takes over the values. */
int arrow_array_adopt(struct qres_buffer *values, const uint8_t *present,
                      uint64_t count, struct ArrowArray *out);
/* A record batch whose children are yet to be made. */
int arrow_array_make_batch(uint64_t row_count, size_t column_count,
                           struct ArrowArray *out);
/* Gives `indices` a dictionary that shares the buffers of `values`. */
int arrow_array_attach(struct ArrowArray *indices,
                       const struct ArrowArray *values);
void arrow_array_release(struct ArrowArray *array);

/* ==== Arrow origin (arrow_origin.c) ======================================= */

/*
 * The parts of an Arrow schema that logical types lack. They are stored in
 * qres_logical.origin and, for the metadata of the schema, in the note, as
 * "arrow" followed by ";KEY=VALUE" items:
 *
 *   type=FORMAT   of the values, if it is not the default of the logical type
 *   index=FORMAT  of a dictionary's indices
 *   name=NAME     if it is empty or repeated, so that the field has another
 *   required=1    the field is not nullable
 *   @KEY=VALUE    one pair of metadata
 *
 * The characters % ; = and bytes other than printable ASCII are written as %XX.
 * Readers skip unknown keys.
 */

/*
 * These fill an empty buffer, and leave it empty if `origin` is NULL, is from
 * another library or has no such item. They return 0 or QRES_E_MEMORY.
 *
 *   value     out  terminated by a NUL
 *   metadata  out  in Arrow's binary encoding
 */
int arrow_origin_get(const char *origin, const char *key,
                     struct qres_buffer *value);
int arrow_origin_get_metadata(const char *origin, unsigned omitted,
                              struct qres_buffer *metadata);

/* ==== Arrow values (arrow_values.c) ======================================= */

/*
 * Values as their bytes, and an ordered set of distinct ones. A value is a
 * qres_cell with the bytes of a number or a string; its text is NULL for null.
 * Unlike a series_value, it keeps every bit of a NaN. Functions return 0 or
 * QRES_E_MEMORY.
 */

/* One row of a column whose values have that width; 0 for strings. */
struct qres_cell arrow_value_at(const struct qres_cells *cells, unsigned width,
                                uint64_t row);
int arrow_value_put(struct batch_column *column, struct qres_cell value);

/* Zeroed, and then its column is reset. */
struct arrow_dictionary {
    struct batch_column values; /* in the order of their first appearance */
    struct hash_table index;
};

/* Adds a value that is not null, unless it is there, and returns its index. */
int arrow_dictionary_add(struct arrow_dictionary *dictionary,
                         struct qres_cell value, uint32_t *index);
void arrow_dictionary_free(struct arrow_dictionary *dictionary);

/* ==== Arrow source (arrow_source.c) ======================================= */

/*
 * Reads one column of an Arrow stream as cells. Functions return 0, or a fault
 * that names the column.
 */

struct arrow_source {
    const char *name;
    struct arrow_type type;  /* of the values */
    struct arrow_type index; /* if has_dictionary */
    bool has_dictionary;
    struct arrow_dictionary categories;
    struct batch_column rows; /* converted and not yet written */
};

/* Rows of one column of a record batch. */
struct arrow_slice {
    const struct ArrowArray *array;
    const uint8_t *parent_present; /* validity of the batch; or NULL */
    uint64_t first;                /* includes the offset of the batch */
    uint64_t count;
    uint64_t row; /* of `first` in the stream, for messages */
};

/* Checks the lengths and buffers. It must precede the other functions. */
int arrow_source_check(const struct arrow_source *source,
                       const struct arrow_slice *slice, struct fault *fault);
/* Adds the values of a dictionary to source->categories. */
int arrow_source_list(struct arrow_source *source,
                      const struct ArrowArray *dictionary, struct fault *fault);
/* Points `cells` into the array, and returns false if that is not possible. */
bool arrow_source_borrow(const struct arrow_source *source,
                         const struct arrow_slice *slice,
                         struct qres_cells *cells);
/* Appends the rows to source->rows. */
int arrow_source_convert(struct arrow_source *source,
                         const struct arrow_slice *slice, struct fault *fault);

/* ==== Arrow plan (arrow_plan.c) =========================================== */

/* Derives fields and logical types from an Arrow schema. */

/* What the field and the logical type of a column point to. */
struct arrow_declaration {
    struct qres_buffer name; /* if Arrow's is empty or repeated */
    struct qres_buffer origin;
    struct qres_buffer unit;
    struct qres_cells categories;
};

/* All arrays have `count` elements. */
struct arrow_plan {
    size_t count;
    bool is_struct; /* otherwise the stream is a single column */
    bool has_dictionary;
    struct arrow_source *sources;
    struct qres_field *fields;
    struct qres_logical *types;
    struct arrow_declaration *declarations;
    struct qres_buffer note;
};

/*
 * Fills a zeroed plan, which points into the schema and must be freed also
 * after a fault.
 */
int arrow_plan_make(struct arrow_plan *plan, const struct ArrowSchema *schema,
                    struct fault *fault);
/*
 * Points the logical types at the categories of the sources. With
 * `only_ordered`, unordered ones are declared with an empty list.
 */
void arrow_plan_list(struct arrow_plan *plan, bool only_ordered);
void arrow_plan_free(struct arrow_plan *plan);

/* ==== Arrow target (arrow_target.c) ======================================= */

/*
 * Chooses the Arrow type of an exported column, and applies it. A column has
 * the type that was written, unless appended rows no longer fit it. A stream
 * states its schema first, so columns for which that can happen are inspected
 * before. Functions return 0 or QRES_E_*.
 */

struct arrow_target {
    char *name;
    char *zone;
    const char *origin; /* NULL once its metadata no longer applies */
    unsigned omitted;   /* of its metadata: ARROW_OMIT_* */
    uint64_t kind;      /* of the cells */
    struct qres_logical logical;
    bool is_required;
    char format[ARROW_FORMAT_SIZE]; /* of the values, without the zone */
    struct arrow_type type;
    /* The rest is for categorical columns. */
    char index_format[2];
    struct arrow_type index;
    struct arrow_dictionary categories;
    struct ArrowArray dictionary;
};

/* Fills a zeroed target, except for its name and zone. */
int arrow_target_open(struct arrow_target *target, uint64_t kind,
                      const struct qres_logical *logical);
/*
 * Avoids what polars aborts on: metadata that is not UTF-8, dictionaries of
 * anything but strings, and decimal256, whose stored values fit decimal128.
 */
void arrow_target_suit_polars(struct arrow_target *target);
bool arrow_target_needs_inspection(const struct arrow_target *target);
/* Widens the type until it holds these rows. */
int arrow_target_inspect(struct arrow_target *target,
                         const struct qres_cells *cells, uint64_t count);
/* Ends the inspection and builds the dictionary. */
int arrow_target_settle(struct arrow_target *target);

/* Outputs must be released also after an error; see "Arrow array". */
int arrow_target_array(struct arrow_target *target,
                       const struct qres_cells *cells, uint64_t count,
                       struct ArrowArray *out);
void arrow_target_close(struct arrow_target *target);

/* ==== Arrow schema (arrow_schema.c) ======================================= */

/* Builds the Arrow schema of exported columns. */

/* `note` is the file's, or NULL. Returns 0 or QRES_E_MEMORY. */
int arrow_schema_make(const struct arrow_target *targets, size_t count,
                      const char *note, struct ArrowSchema *out);

#endif
