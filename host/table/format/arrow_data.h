/*
 * arrow_data.h: column batches through Arrow's C data interface.
 *
 * Module: table/format.
 */
#ifndef QRES_HOST_ARROW_DATA_H
#define QRES_HOST_ARROW_DATA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "table_batch.h"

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
    uint32_t dropped_digits; /* final zeros of decimals; not part of `scale` */
    const char *zone;        /* points into the format; NULL: none */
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

/* Returns 0, QRES_E_MEMORY, or QRES_E_RANGE if a value does not fit. */
int arrow_array_make(const struct arrow_type *type,
                     const struct qres_cells *cells, uint64_t count,
                     struct ArrowArray *out);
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
 * Appends an item to `origin`, which stays terminated by a NUL that its size
 * does not count. Returns 0 or QRES_E_MEMORY.
 */
int arrow_origin_put(struct qres_buffer *origin, const char *key,
                     const char *value);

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
    /* Of the surveyed decimals: */
    uint32_t needed_scale;  /* the lowest at which all are exact */
    uint32_t excess_digits; /* to drop, so that all fit 64 bits */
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
/* Whether it has decimals that may fit 64 bits only at a lower scale. */
bool arrow_source_has_wide_decimals(const struct arrow_source *source);
/* Updates needed_scale and excess_digits of such a column. */
void arrow_source_survey(struct arrow_source *source,
                         const struct arrow_slice *slice);
/* Points `cells` into the array, and returns false if that is not possible. */
bool arrow_source_borrow(const struct arrow_source *source,
                         const struct arrow_slice *slice,
                         struct qres_cells *cells);
/* Appends the rows to source->rows. */
int arrow_source_convert(struct arrow_source *source,
                         const struct arrow_slice *slice, struct fault *fault);

/* ==== Arrow flattening (arrow_flat.c) ===================================== */

/*
 * A struct "a" becomes the columns "a.x", and a fixed-size list "a.0" and so
 * on. A null parent makes them null. Both functions replace their object by one
 * that owns it, whose children cannot be moved. It must be released also after
 * a fault. The values of other nested types are not to be read.
 *
 *   nested  the original, valid as long as `schema`; NULL if that was flat
 */
int arrow_flat_schema(struct ArrowSchema *schema,
                      const struct ArrowSchema **nested, struct fault *fault);
int arrow_flat_batch(const struct ArrowSchema *nested, struct ArrowArray *batch,
                     struct fault *fault);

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
/*
 * Lowers the scale of the surveyed columns that do not fit. Unless the survey
 * is complete, it leaves room for both more decimals and larger values.
 */
void arrow_plan_rescale(struct arrow_plan *plan, bool is_complete);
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
 * Strings become views, which polars would otherwise make of them.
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
