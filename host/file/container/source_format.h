/*
 * source_format.h: the format of a .qres file's input, and its stored note.
 *
 * Module: file/container. The note of the schema is empty for raw samples; else
 * its first byte is enum source_kind, and the kind's own bytes follow:
 * SOURCE_NPY the header of the .npy file as it was, SOURCE_CSV the dialect. One
 * more kind is a table whose text is spelled otherwise: how, then the dialect.
 */
#ifndef QRES_HOST_SOURCE_FORMAT_H
#define QRES_HOST_SOURCE_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres-files.h"
#include "qres/front.h"

struct fault;

/* The values are the first byte of the note, apart from SOURCE_COUNT. */
enum source_kind {
    SOURCE_RAW,
    SOURCE_NPY,
    SOURCE_CSV,
    SOURCE_COUNT, /* of the kinds of input file */
    SOURCE_TYPED  /* column batches, spec/table.md 10 */
};

struct source_format {
    uint8_t kind;
    const uint8_t *detail; /* in the schema's note */
    size_t detail_size;
    const uint8_t *rewrite; /* SOURCE_CSV, spec/table.md 8; NULL: none */
    size_t rewrite_size;
};

/* The first byte of the note of a table with a rewrite. */
#define SOURCE_REWRITTEN 3

/* QRES_E_DATA or QRES_E_VERSION if the note is not one of ours. */
int source_format_read(const struct qres_schema *schema,
                       struct source_format *source, struct fault *fault);
/* Whether the file was made from JSON Lines. */
bool source_is_json(const struct source_format *source);
bool source_is_json_array(const struct source_format *source);
/* False for JSON, and for columns that are aligned with spaces. */
bool source_is_delimited(const struct source_format *source);
/* The format in which the file is restored; QRES_ORIGINAL if it has no name. */
enum qres_form source_form(const struct source_format *source);
/* For the json_depth of its dialect. */
uint8_t source_json_depth(const struct source_format *source);
/* Whether the table's last column stores the layout of rows, and no data. */
bool source_has_layouts(const struct source_format *source);
/* The kind in its rewrite record (spec/table.md 8); 0 without one. */
unsigned source_rewrite_kind(const struct source_format *source);
/* ".raw", ".npy", ".csv"; and the kind that a name ends in, or COUNT. */
const char *source_suffix(enum source_kind kind);
enum source_kind source_by_name(const char *path);

/*
 * The kind of an input from its first bytes: .npy by its magic, text by the
 * absence of zero bytes, and SOURCE_TYPED for a format with a `read` function.
 * Anything else is SOURCE_RAW.
 */
enum source_kind source_detect(const uint8_t *bytes, size_t size);

/* What to say of SOURCE_RAW where no type was given; returns QRES_E_ARG. */
int source_refuse(const uint8_t *bytes, size_t size, struct fault *fault);

/* "i16", "f32le". */
const char *type_name(enum qres_type type);
/* The name of a column, "c3" if it has none. */
#define COLUMN_NAME_SIZE (QRES_NAME_MAX + 16)
const char *column_name(const struct qres_schema *schema, uint32_t column,
                        char out[COLUMN_NAME_SIZE]);
/* One of the first `count` columns by its name or number; UINT32_MAX: none. */
uint32_t column_find(const struct qres_schema *schema, uint32_t count,
                     const char *name, size_t size);

/* PATH without its suffix (if it has that one), with another; to be freed. */
char *name_with_suffix(const char *path, const char *old_suffix,
                       const char *suffix);

#endif
