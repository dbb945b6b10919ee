/*
 * merge_columns.h: the state of a merge into a typed table, and its columns.
 *
 * Module: file/dataset.
 */
#ifndef QRES_HOST_MERGE_COLUMNS_H
#define QRES_HOST_MERGE_COLUMNS_H

#include "file_dataset_private.h"

struct typed_merge {
    struct merge_job *merge;
    struct batch_schema schema; /* with room for BATCH_COLUMNS_MAX */
    struct column_union names;
    double bounds[BATCH_COLUMNS_MAX];
    uint64_t declared_categories[BATCH_COLUMNS_MAX];
    bool has_values[BATCH_COLUMNS_MAX];
    uint32_t requested[BATCH_COLUMNS_MAX]; /* the columns of merge->fields */
    bool is_retyped[BATCH_COLUMNS_MAX];
    bool has_reported_rounding;
    struct name_table *categories; /* [schema.count] after the survey */
    bool lists_categories;         /* during that pass */
    bool has_text_input;
    struct u32_array orders[BATCH_COLUMNS_MAX]; /* see category_order_find */
    bool drops_attributes;
    uint32_t row_numbers; /* their column; or COLUMN_NONE */
    /* The input that is being read: */
    size_t input;
    struct qres_file *file;
    struct qres_rows *values;
    struct qres_rows *texts; /* the same cells of a text table; or NULL */
    uint32_t places[BATCH_COLUMNS_MAX]; /* in `schema`; or COLUMN_NONE */
    uint64_t first_row;                 /* of the batch */
    struct batch_column scratch;
    struct batch_columns columns; /* a batch in the types of `schema` */
    struct time_columns times;
    struct typed_times row_times;
    merge_visit *visit;
    void *visitor;
    struct qres_buffer record;
    struct qres_buffer key_cells;
    struct typed_packer packer;
};

void typed_merge_set_type(struct typed_merge *typed, uint32_t column,
                          const struct qres_field *field,
                          const struct qres_logical *type);
/* Appends a column to the schema. */
int typed_merge_add_column(struct typed_merge *typed,
                           const struct qres_field *field,
                           const struct qres_logical *type);
/* Sets `places` for the current input, and adds its new columns. */
int typed_merge_place_fields(struct typed_merge *typed);
struct batch_view typed_merge_view(const struct qres_rows *rows,
                                   uint32_t field);
/* Widens the schema until it holds the current batch. */
int typed_merge_survey(struct typed_merge *typed);
/* Fills `columns` with the current batch. */
int typed_merge_conform(struct typed_merge *typed);

#endif
