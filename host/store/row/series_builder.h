/*
 * series_builder.h: assembles a row from tags and fields in any order.
 *
 * Module: store/row. Spec: spec/series.md 1. All input is copied. The first
 * error is kept and returned by series_builder_finish().
 */
#ifndef QRES_SERIES_BUILDER_H
#define QRES_SERIES_BUILDER_H

#include "name_table.h"
#include "series_row.h"

/* Zeroed is empty. */
struct series_builder {
    struct qres_cell prefix; /* the caller may set it for all field names */
    struct qres_buffer text; /* names, tag values and strings */
    ARRAY(struct series_tag) tags;
    ARRAY(struct series_field) fields;
    struct qres_buffer key;
    struct name_table field_names; /* numbers the fields of a wide row */
    struct fault fault;
};

/* Begins the next row, and keeps the memory. */
void series_builder_reset(struct series_builder *builder);
/* A tag with an empty value is ignored. The last value of a name applies. */
void series_builder_tag(struct series_builder *builder, struct qres_cell name,
                        struct qres_cell value);
/* Adds all tags of a key. */
void series_builder_key(struct series_builder *builder, struct qres_cell key);
/* The last value of a name applies. NaN is null. */
void series_builder_field(struct series_builder *builder, struct qres_cell name,
                          struct series_value value);
/* Joins the tags alone. Returns as series_builder_finish(). */
int series_builder_join(struct series_builder *builder, struct qres_cell *key,
                        struct fault *fault);
/*
 * Sets the key and fields of `row`, which are valid until the next reset. The
 * caller sets its time.
 *
 * Returns 0, QRES_E_DATA if a name is empty, a name or tag contains a NUL byte
 * or the row has no field, QRES_E_LIMIT beyond the limits of series_row.h, or
 * QRES_E_MEMORY.
 */
int series_builder_finish(struct series_builder *builder,
                          struct series_row *row, struct fault *fault);
void series_builder_free(struct series_builder *builder);

#endif
