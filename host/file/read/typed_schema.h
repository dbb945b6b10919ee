/*
 * typed_schema.h: the logical schema of a typed table as bytes.
 *
 * Module: file/read. Spec: spec/table.md 10.
 */
#ifndef QRES_TYPED_SCHEMA_H
#define QRES_TYPED_SCHEMA_H

#include "batch_schema.h"

#define TYPED_FORMAT QRES_FORMAT(1, 2)

/* Bytes of the strings of a row group, and so of one row. */
#define TYPED_STRINGS_MAX (((size_t)1 << 24) - 64)
/* Bytes of the note and the categories. */
#define TYPED_EXTRAS_MAX ((size_t)1 << 24)

/* How the values of a column are stored under one SCHEMA chunk. */
struct typed_storage {
    struct batch_type type;
    int64_t phase; /* of timestamps, 0 or more: value = cell + phase */
    double bound;  /* of the error; 0: exact */
};

/* Both rotate the 2^64 - 1 values other than INT64_MIN, which is null. */
static inline int64_t typed_phase_add(int64_t cell, int64_t phase) {
    return cell == INT64_MIN           ? cell
           : cell <= INT64_MAX - phase ? cell + phase
                                       : cell - INT64_MAX + phase + INT64_MIN;
}
static inline int64_t typed_phase_remove(int64_t value, int64_t phase) {
    return value == INT64_MIN          ? value
           : value > INT64_MIN + phase ? value - phase
                                       : value - INT64_MIN - phase + INT64_MAX;
}

/* The part of a name that a column record of the core holds. */
size_t typed_short_name(const char *name);

/* Appends the field record of a column. Returns 0 or QRES_E_MEMORY. */
int typed_field_pack(const struct batch_schema *schema, uint32_t column,
                     const struct typed_storage *storage,
                     struct qres_buffer *out);
/*
 * Parses the note of `record` into `storage`, and into a column of `schema`
 * unless that is NULL. Returns 0, QRES_E_MEMORY or an error of the format.
 */
int typed_field_unpack(const struct qres_column *record,
                       struct typed_storage *storage,
                       struct batch_schema *schema, uint32_t column);

/*
 * Appends the payload of the META chunk with the note and the categories;
 * nothing if there are none. Returns 0, QRES_E_LIMIT or QRES_E_MEMORY.
 */
int typed_extras_pack(const struct batch_schema *schema,
                      struct qres_buffer *out);
int typed_extras_unpack(struct batch_schema *schema, struct qres_cell payload);

/* Whether a file can hold the schema; otherwise says which limit it exceeds. */
int typed_schema_check(const struct batch_schema *schema, struct fault *fault);

#endif
