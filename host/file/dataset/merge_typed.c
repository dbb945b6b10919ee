/*
 * merge_typed.c: writes the result of a merge as a typed table.
 *
 * Module: file/dataset. Spec: spec/table.md 10. A survey of all rows finds the
 * columns and widens their types as an append would. Every cast is exact.
 */
#include <float.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "base_collections.h"
#include "file_dataset_private.h"
#include "row_time_choice.h"
#include "files_rows.h"
#include "text_shape.h"

/* Bytes of queued rows that are written as one batch. */
#define MERGE_BATCH_SIZE ((size_t)1 << 20)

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
    /* The input that is being read: */
    size_t input;
    struct qres_file *file;
    struct qres_rows *values;
    struct qres_rows *texts; /* the same cells of a text table; or NULL */
    uint32_t places[BATCH_COLUMNS_MAX]; /* of its fields in `schema` */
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

typedef int typed_merge_step(struct typed_merge *typed);

/* ---- columns ------------------------------------------------------------ */

static const char *keep_merged_text(struct typed_merge *typed,
                                    const char *text) {
    return batch_schema_keep(&typed->schema, text,
                             text != NULL ? strlen(text) : 0);
}

static void set_merged_type(struct typed_merge *typed, uint32_t column,
                            const struct qres_field *field,
                            const struct qres_logical *type) {
    static const struct qres_cells unlisted;
    struct qres_logical *own = &typed->schema.types[column];

    typed->schema.fields[column].kind = field->kind;
    typed->schema.fields[column].zone = keep_merged_text(typed, field->zone);
    *own = *type;
    own->origin = keep_merged_text(typed, type->origin);
    own->categories = type->categories != NULL ? &unlisted : NULL;
    own->category_count = 0;
    typed->declared_categories[column] = type->category_count;
}

static int add_merged_column(struct typed_merge *typed,
                             const struct qres_field *field,
                             const struct qres_logical *type) {
    struct batch_schema *schema = &typed->schema;

    if (schema->count == BATCH_COLUMNS_MAX) {
        return fault_set(&typed->merge->fault, QRES_E_LIMIT,
                         "the table would exceed the limit of %d columns; "
                         "merge fewer files",
                         BATCH_COLUMNS_MAX);
    }
    schema->fields[schema->count] =
        (struct qres_field){.name = keep_merged_text(typed, field->name),
                            .unit = keep_merged_text(typed, field->unit),
                            .missing = keep_merged_text(typed, field->missing)};
    set_merged_type(typed, schema->count++, field, type);
    return schema->lacks_memory
               ? QRES_E_MEMORY
               : column_union_add(&typed->names, qres_cell_of(field->name));
}

static int place_input_fields(struct typed_merge *typed) {
    const struct qres_file *file = typed->file;
    uint32_t count = (uint32_t)file->info.field_count;
    struct fault *fault = &typed->merge->fault;
    uint32_t new_count = 0;

    RETURN_IF_ERROR(
        typed_append_match(&typed->names, file->fields, count, typed->places));
    for (uint32_t i = 0; i < count; i++) {
        const struct qres_field *field = &file->fields[i];
        struct qres_field *own;

        if (typed->places[i] == COLUMN_NONE && typed->categories != NULL) {
            return fault_set(fault, QRES_E_IO,
                             "its columns changed during the merge; retry");
        }
        if (typed->places[i] == COLUMN_NONE) {
            typed->places[i] = typed->schema.count;
            new_count++;
            RETURN_IF_ERROR(add_merged_column(typed, field, &file->types[i]));
        }
        own = &typed->schema.fields[typed->places[i]];
        RETURN_IF_ERROR(typed_append_check_unit(own, field, fault));
        if (own->unit == NULL) {
            own->unit = keep_merged_text(typed, field->unit);
        }
    }
    return typed->input == 0 || new_count == 0 || new_count != count
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "no columns in common with earlier input; check its "
                           "header row");
}

/* ---- casts -------------------------------------------------------------- */

static struct batch_view view_merged_field(const struct qres_rows *rows,
                                           uint32_t field) {
    return (struct batch_view){
        batch_type_of(&rows->fields[field], &rows->types[field]),
        &rows->batch.cells[field], (size_t)rows->batch.row_count};
}

/* The first row with a value, or the number of rows. */
static size_t find_first_value(const struct batch_view *view) {
    size_t row = 0;

    while (row < view->count && !batch_is_present(view->cells, row)) {
        row++;
    }
    return row;
}

/* The same for a cell such as ERR, which its inferred type has made null. */
static size_t find_lost_cell(const struct batch_view *values,
                             const struct batch_view *texts) {
    for (size_t row = 0; values->cells->present != NULL && row < values->count;
         row++) {
        if (!batch_is_present(values->cells, row) &&
            batch_is_present(texts->cells, row)) {
            return row;
        }
    }
    return values->count;
}

/* Writes the significant digits of a number, and returns their count. */
static size_t list_digits(struct qres_cell number,
                          char out[QRES_SHAPE_CELL_MAX]) {
    size_t count = 0;

    for (size_t i = 0; i < number.size && count + 1 < QRES_SHAPE_CELL_MAX;
         i++) {
        uint8_t c = number.text[i];

        if (count != 0 && c > '9') { /* an exponent or a unit */
            break;
        }
        if (c >= (count == 0 ? '1' : '0') && c <= '9') {
            out[count++] = (char)c;
        }
    }
    while (count != 0 && out[count - 1] == '0') {
        count--;
    }
    out[count] = '\0';
    return count;
}

/* A float keeps the digits of 0.30000000000000004, which was printed from one. */
static bool keeps_digits(struct qres_cell cell, const struct batch_type *type,
                         const struct series_value *value) {
    char digits[QRES_SHAPE_CELL_MAX];
    char printed[2 * QRES_SHAPE_CELL_MAX];
    char kept[QRES_SHAPE_CELL_MAX];
    size_t count = list_digits(cell, digits);

    if (count <= DBL_DIG) {
        return true;
    }
    printed[batch_text_write(type, value, 0, printed)] = '\0';
    (void)list_digits(qres_cell_of(printed), kept);
    if (strcmp(kept, digits) != 0 && value->type == SERIES_FLOAT) {
        (void)snprintf(printed, sizeof printed, "%.*e", (int)count - 1,
                       value->real);
        (void)list_digits(qres_cell_of(printed), kept);
    }
    return strcmp(kept, digits) == 0;
}

/* QRES_E_RANGE and its row if a text cell lost digits on its way to `out`. */
static int check_digits(const struct typed_merge *typed, uint32_t field,
                        const struct batch_type *type, struct batch_column *out,
                        size_t *row) {
    struct batch_view texts;
    struct qres_cells cells;

    if (typed->texts == NULL || typed->values->fields[field].kind != QRES_F64 ||
        type->kind == QRES_TEXT) {
        return QRES_OK;
    }
    texts = view_merged_field(typed->texts, field);
    RETURN_IF_ERROR(batch_column_lend(out, texts.count, &cells));
    for (size_t i = 0; i < texts.count; i++) {
        const struct series_value cell =
            batch_value_at(&texts.type, texts.cells, i);
        const struct series_value value = batch_value_at(type, &cells, i);

        if (cell.type == SERIES_STRING && cell.text.size > DBL_DIG &&
            value.type != SERIES_NULL &&
            !keeps_digits(cell.text, type, &value)) {
            *row = i;
            return QRES_E_RANGE;
        }
    }
    return QRES_OK;
}

/* Decimals and integers are exact, but floats are expected to round. */
static int report_rounding(struct typed_merge *typed, uint32_t field,
                           const struct batch_type *type) {
    size_t row = 0;
    int result =
        typed->has_reported_rounding || !batch_is_real(type->kind)
            ? QRES_OK
            : check_digits(typed, field, type,
                           &typed->columns.of[typed->places[field]], &row);

    if (result != QRES_E_RANGE) {
        return result;
    }
    typed->has_reported_rounding = true;
    return merge_notice(typed->merge,
                        "rounded numbers with more digits than a float holds, "
                        "first in row %" PRIu64
                        " and column \"%.60s\" of %.160s; a text table or a "
                        "decimal column keeps them",
                        typed->first_row + row + 1,
                        typed->file->fields[field].name, typed->file->name);
}

/* Replaces `out` by a field of the batch; otherwise as batch_cast. */
static int cast_merged_field(const struct typed_merge *typed, uint32_t field,
                             const struct batch_type *type,
                             struct batch_column *out, size_t *row) {
    const struct batch_view values = view_merged_field(typed->values, field);
    struct batch_view texts;
    size_t unused;
    int result;

    RETURN_IF_ERROR(batch_column_reset(out, type->kind));
    *row = find_first_value(&values);
    if (*row != values.count && batch_is_time(values.type.kind) &&
        batch_is_time(type->kind) && values.type.has_zone != type->has_zone) {
        return QRES_E_RANGE;
    }
    if (typed->texts == NULL) {
        return batch_cast(&values, type, out, row);
    }
    texts = view_merged_field(typed->texts, field);
    if (type->kind != QRES_TEXT) {
        *row = find_lost_cell(&values, &texts);
        result = *row == values.count ? batch_cast(&values, type, out, row)
                                      : QRES_E_RANGE;
        if (result == QRES_OK && !batch_is_real(type->kind)) {
            result = check_digits(typed, field, type, out, row);
        }
        /* The cell 0.1 is a float32, although the float64 0.1 is not. */
        if (result != QRES_E_RANGE ||
            (values.type.kind == QRES_I64 && values.type.logical == 0)) {
            return result;
        }
    }
    RETURN_IF_ERROR(batch_column_reset(out, type->kind));
    RETURN_IF_ERROR(batch_cast(&texts, type, out, &unused));
    return batch_is_real(type->kind)
               ? QRES_OK
               : check_digits(typed, field, type, out, row);
}

static int reject_merged_value(struct typed_merge *typed, uint32_t field,
                               size_t row) {
    const struct batch_view view = view_merged_field(
        typed->texts != NULL ? typed->texts : typed->values, field);

    return typed_append_reject(&typed->schema, typed->places[field], &view, row,
                               typed->first_row, &typed->merge->fault);
}

static int survey_field(struct typed_merge *typed, uint32_t field) {
    uint32_t column = typed->places[field];
    const struct batch_view view = view_merged_field(typed->values, field);
    const struct batch_type type = batch_schema_type(&typed->schema, column);
    struct qres_logical *logical = &typed->schema.types[column];
    struct batch_type wider[WIDER_TYPES_MAX];
    size_t count = typed_append_wider_types(&type, wider);
    bool had_values = typed->has_values[column];
    size_t row = 0;
    int result = cast_merged_field(typed, field, &type, &typed->scratch, &row);

    if (find_first_value(&view) == view.count) {
        return result == QRES_E_RANGE ? QRES_OK : result;
    }
    typed->has_values[column] = true;
    if (!had_values &&
        (result == QRES_E_RANGE ||
         (type.kind == QRES_TEXT) != (view.type.kind == QRES_TEXT)) &&
        (typed->texts == NULL || type.kind != QRES_TEXT)) {
        set_merged_type(typed, column, &typed->file->fields[field],
                        &typed->file->types[field]);
        return result == QRES_E_RANGE ? QRES_OK : result;
    }
    if (logical->origin != NULL && strstr(logical->origin, ";type=n") != NULL) {
        logical->origin = NULL; /* Arrow's type of a column without values */
    }
    if (typed->texts == NULL && type.kind == QRES_TEXT &&
        view.type.kind != QRES_TEXT) {
        return reject_merged_value(typed, field, find_first_value(&view));
    }
    /* A text table is read as float64, which would round long decimals. */
    if (result == QRES_E_RANGE && typed->texts == NULL) {
        result = typed_append_widen_decimal(logical, &view, &typed->scratch);
    }
    for (size_t i = 0; i < count && result == QRES_E_RANGE; i++) {
        result =
            cast_merged_field(typed, field, &wider[i], &typed->scratch, &row);
        if (result == QRES_OK) {
            typed->schema.fields[column].kind = wider[i].kind;
            logical->time_unit = wider[i].time_unit;
            logical->origin = NULL;
        }
    }
    return result == QRES_E_RANGE ? reject_merged_value(typed, field, row)
                                  : result;
}

static int survey_batch(struct typed_merge *typed) {
    for (uint32_t i = 0; i < typed->file->info.field_count; i++) {
        RETURN_IF_ERROR(survey_field(typed, i));
    }
    return QRES_OK;
}

/* Fills the column of a partition key, unless the input stores it. */
static int put_key_value(struct typed_merge *typed, uint32_t key,
                         size_t count) {
    struct merge_job *merge = typed->merge;
    const char *value = merge->inputs[typed->input].keys[key];
    const int64_t offsets[2] = {0, value != NULL ? (int64_t)strlen(value) : 0};
    const struct qres_cells cells = {value, NULL, offsets};
    const struct batch_view view = {{.kind = QRES_TEXT}, &cells, 1};
    uint32_t column = column_union_find(
        &typed->names, qres_cell_of(merge->keys.fields[key].name),
        NAMES_IGNORE_PADDING);
    const struct batch_type type = batch_schema_type(&typed->schema, column);
    struct batch_column *out = &typed->columns.of[column];
    size_t row;
    int result;

    if (value == NULL || batch_column_rows(out) == count) {
        return QRES_OK;
    }
    result = batch_cast(&view, &type, out, &row);
    RETURN_IF_ERROR(result == QRES_E_RANGE
                        ? typed_append_reject(&typed->schema, column, &view, 0,
                                              0, &merge->fault)
                        : result);
    return batch_column_repeat(out, count - 1);
}

static int conform_batch(struct typed_merge *typed) {
    const struct series_value null = {.type = SERIES_NULL};
    const struct batch_schema *schema = &typed->schema;
    size_t count = (size_t)typed->values->batch.row_count;
    struct batch_columns *out = &typed->columns;

    RETURN_IF_ERROR(batch_columns_reset(out, schema->fields, schema->count));
    for (uint32_t i = 0; i < typed->file->info.field_count; i++) {
        uint32_t column = typed->places[i];
        const struct batch_type type = batch_schema_type(schema, column);
        size_t row = 0;
        int result = cast_merged_field(typed, i, &type, &out->of[column], &row);

        RETURN_IF_ERROR(result == QRES_E_RANGE
                            ? reject_merged_value(typed, i, row)
                            : result);
        RETURN_IF_ERROR(report_rounding(typed, i, &type));
    }
    for (uint32_t i = 0; i < typed->merge->keys.count; i++) {
        RETURN_IF_ERROR(put_key_value(typed, i, count));
    }
    for (uint32_t i = 0; i < schema->count; i++) {
        while (batch_column_rows(&out->of[i]) < count) {
            RETURN_IF_ERROR(batch_column_put(&out->of[i], &null));
        }
    }
    return batch_columns_lend(out, count);
}

/* ---- categories --------------------------------------------------------- */

static struct qres_cell bytes_of_value(const struct batch_column *column,
                                       size_t row) {
    const int64_t *ends = column->ends.items;

    return column->width != 0
               ? (struct qres_cell){column->values.data + row * column->width,
                                    column->width}
               : (struct qres_cell){column->values.data + ends[row],
                                    (size_t)(ends[row + 1] - ends[row])};
}

/* The inverse. */
static int put_value_bytes(struct batch_column *column,
                           struct qres_cell bytes) {
    const int64_t offsets[2] = {0, (int64_t)bytes.size};
    const struct qres_cells cells = {bytes.text, NULL, offsets};

    return batch_column_append(column, &cells, 0, 1);
}

static int add_categories(struct name_table *list,
                          const struct batch_column *values) {
    for (size_t row = 0;
         row < batch_column_rows(values) && list->text.size <= TYPED_EXTRAS_MAX;
         row++) {
        if (values->marks.data[row] != 0 &&
            name_table_add(list, bytes_of_value(values, row)) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static int add_listed_categories(struct typed_merge *typed, uint32_t column,
                                 const struct qres_field *field,
                                 const struct qres_logical *logical) {
    const struct batch_type type = batch_schema_type(&typed->schema, column);
    const struct batch_view list = {batch_type_of(field, logical),
                                    logical->categories,
                                    (size_t)logical->category_count};
    size_t row;

    if (list.count == 0 || typed->schema.types[column].categories == NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(batch_column_reset(&typed->scratch, type.kind));
    /* A category that does not fit the column is in no row. */
    return batch_cast(&list, &type, &typed->scratch, &row) == QRES_E_MEMORY
               ? QRES_E_MEMORY
               : add_categories(&typed->categories[column], &typed->scratch);
}

static int store_categories(struct typed_merge *typed, uint32_t column) {
    const struct name_table *list = &typed->categories[column];
    struct batch_schema *schema = &typed->schema;
    struct fault excess = {0};
    const char **origin = &schema->types[column].origin;
    struct qres_cells cells;

    /* The origin of a polars Enum repeats its categories. */
    if (list->count != typed->declared_categories[column] && *origin != NULL &&
        strstr(*origin, "_PL_ENUM") != NULL) {
        *origin = NULL;
    }
    RETURN_IF_ERROR(
        batch_column_reset(&typed->scratch, schema->fields[column].kind));
    for (uint32_t i = 0; i < list->count; i++) {
        RETURN_IF_ERROR(
            put_value_bytes(&typed->scratch, name_table_at(list, i)));
    }
    RETURN_IF_ERROR(batch_column_lend(&typed->scratch, list->count, &cells));
    RETURN_IF_ERROR(
        batch_schema_categories(schema, column, &cells, list->count));
    if (typed_schema_check(schema, &excess) != QRES_E_LIMIT) {
        return excess.result;
    }
    schema->types[column].category_count = 0;
    return merge_notice(typed->merge,
                        "the categories of column \"%.80s\" exceed 16 MiB, so "
                        "their order and unused ones are not stored",
                        schema->fields[column].name);
}

/* ---- inputs ------------------------------------------------------------- */

static int next_merged_batch(struct qres_rows *rows, struct fault *fault) {
    int result = rows != NULL ? files_rows_next(rows) : QRES_OK;

    if (rows != NULL && rows->fault.result != QRES_OK) {
        *fault = rows->fault;
        return fault->result;
    }
    return result;
}

/* Readers return a word such as ERR as null, but with its text. */
static int expose_null_words(struct qres_rows *texts) {
    size_t count = (size_t)texts->batch.row_count;

    for (uint32_t i = 0; i < texts->columns.count; i++) {
        struct batch_column *column = &texts->columns.of[i];

        for (size_t row = 0; row < count; row++) {
            column->marks.data[row] =
                column->marks.data[row] != 0 ||
                !qres_survey_is_absent(
                    qres_cell_trim(bytes_of_value(column, row), " \t", " \t"));
        }
    }
    return batch_columns_lend(&texts->columns, count);
}

static int read_input_batches(struct typed_merge *typed,
                              typed_merge_step *step) {
    const struct qres_selection as_text = {.as = QRES_AS_TEXT};
    struct fault *fault = &typed->merge->fault;
    uint64_t malformed;

    RETURN_IF_ERROR(
        files_rows_open(typed->file, NULL, false, &typed->values, fault));
    if (typed->file->printer.source.kind == SOURCE_CSV) {
        RETURN_IF_ERROR(files_rows_open(typed->file, &as_text, false,
                                        &typed->texts, fault));
    }
    for (typed->first_row = 0; typed->file->printer.index.is_complete ||
                               typed->first_row < typed->file->info.row_count;
         typed->first_row += typed->values->batch.row_count) {
        RETURN_IF_ERROR(next_merged_batch(typed->values, fault));
        RETURN_IF_ERROR(next_merged_batch(typed->texts, fault));
        if (typed->values->batch.row_count == 0) {
            break;
        }
        QRES_ASSERT(typed->texts == NULL || typed->texts->batch.row_count ==
                                                typed->values->batch.row_count);
        RETURN_IF_ERROR(typed->texts != NULL ? expose_null_words(typed->texts)
                                             : QRES_OK);
        RETURN_IF_ERROR(step(typed));
    }
    malformed = typed->values->batch.left_out;
    return malformed == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "has %" PRIu64 " malformed row%s, which a typed "
                           "table cannot store; correct the file",
                           malformed, malformed == 1 ? "" : "s");
}

static int read_typed_input(struct typed_merge *typed, typed_merge_step *step) {
    struct merge_job *merge = typed->merge;
    const struct qres_file *file = typed->file;

    RETURN_IF_ERROR(place_input_fields(typed));
    if (typed->input != 0 && merge->request.adds_columns_only) {
        return QRES_OK;
    }
    if (file->printer.source.kind == SOURCE_CSV &&
        file->printer.times.other.count != 0) {
        return merge_check_times(&file->printer.times, &merge->fault);
    }
    /* A cell that a reader would report as null is kept here, or an error. */
    typed->file->options.notice = NULL;
    if (typed->categories == NULL && file->printer.ambiguous[0].count != 0) {
        RETURN_IF_ERROR(
            merge_notice(merge, "ambiguous dates in %.200s were read as %s",
                         file->name, file->printer.ambiguous[0].format));
    }
    if (typed->categories == NULL) {
        RETURN_IF_ERROR(
            merge_note_input(merge, typed->input, file, typed->places));
        RETURN_IF_ERROR(
            merge_raise_bounds(merge, file, typed->places, typed->bounds));
    } else if (merge->inputs[typed->input].row_count != file->info.row_count) {
        /* Duplicates are found in one pass, and removed in another. */
        return fault_set(&merge->fault, QRES_E_IO,
                         "its write-ahead log grew during the merge; retry "
                         "when it is no longer being written");
    }
    for (uint32_t i = 0; typed->lists_categories && i < file->info.field_count;
         i++) {
        if (!typed->is_retyped[typed->places[i]]) {
            RETURN_IF_ERROR(add_listed_categories(
                typed, typed->places[i], &file->fields[i], &file->types[i]));
        }
    }
    typed->has_text_input |= file->printer.source.kind == SOURCE_CSV;
    merge->inputs[typed->input].row_count = file->info.row_count;
    return file->info.field_count != 0 ? read_input_batches(typed, step)
                                       : QRES_OK;
}

static int read_typed_inputs(struct typed_merge *typed, size_t first_input,
                             typed_merge_step *step) {
    struct merge_job *merge = typed->merge;

    for (size_t i = first_input; i < merge->input_count; i++) {
        int result = merge_open_input(merge, i, &typed->file);

        typed->input = i;
        result = result == QRES_OK ? read_typed_input(typed, step) : result;
        qres_rows_close(typed->values);
        qres_rows_close(typed->texts);
        qres_file_close(typed->file);
        typed->values = typed->texts = NULL;
        RETURN_IF_ERROR(result);
    }
    merge->blamed = merge->inputs[0].path;
    return QRES_OK;
}

/* ---- rows as bytes ------------------------------------------------------ */

/* For each column a varint, 0 for null or else 1 + the size, and the value. */
static int pack_merged_row(struct typed_merge *typed, size_t row) {
    struct qres_buffer *out = &typed->record;

    out->size = typed->key_cells.size = 0;
    for (uint32_t i = 0; i < typed->columns.count; i++) {
        const struct batch_column *column = &typed->columns.of[i];
        const struct qres_cell value = bytes_of_value(column, row);
        bool is_null = column->marks.data[row] == 0;
        size_t from = out->size;

        RETURN_IF_ERROR(qres_buffer_varint(out, is_null ? 0 : value.size + 1));
        RETURN_IF_ERROR(
            qres_buffer_put(out, value.text, is_null ? 0 : value.size));
        if (typed->merge->is_key[i]) {
            RETURN_IF_ERROR(qres_buffer_put(&typed->key_cells, out->data + from,
                                            out->size - from));
        }
    }
    return QRES_OK;
}

static int unpack_merged_row(struct typed_merge *typed, const uint8_t *bytes,
                             size_t size) {
    const struct series_value null = {.type = SERIES_NULL};
    struct qres_reader in;

    qres_reader_init(&in, bytes, size);
    for (uint32_t i = 0; i < typed->columns.count; i++) {
        struct batch_column *column = &typed->columns.of[i];
        size_t tag = (size_t)qres_reader_varint(&in);
        const struct qres_cell value = {bytes + in.position, tag - (tag != 0)};

        in.position += value.size;
        RETURN_IF_ERROR(tag == 0 ? batch_column_put(column, &null)
                                 : put_value_bytes(column, value));
    }
    return QRES_OK;
}

/* As for `qres cat`, a range refers to the clock that the input shows. */
static void restore_input_clock(const struct typed_merge *typed, size_t row,
                                struct qres_moment *moment) {
    const struct time_key *key = &typed->merge->inputs[typed->input].time;
    const struct batch_view view = view_merged_field(
        typed->texts != NULL ? typed->texts : typed->values, key->columns[0]);
    struct qres_moment own;

    if (key->count == 1 &&
        typed_cells_time(key->format, &view.type, view.cells, 1, row, &own) ==
            TIME_KNOWN &&
        qres_moment_utc(&own) == qres_moment_utc(moment)) {
        *moment = own;
    }
}

static int visit_batch_rows(struct typed_merge *typed) {
    struct typed_times *times = &typed->row_times;

    RETURN_IF_ERROR(conform_batch(typed));
    for (uint32_t i = 0; i < times->key.count; i++) {
        times->types[i] =
            batch_schema_type(&typed->schema, times->key.columns[i]);
        times->cells[i] = typed->columns.cells[times->key.columns[i]];
    }
    for (uint32_t i = 0; i < typed->values->batch.row_count; i++) {
        struct merge_row row = {.input = typed->input};

        RETURN_IF_ERROR(pack_merged_row(typed, i));
        row.bytes = (struct qres_cell){typed->record.data, typed->record.size};
        row.key_cells = qres_buffer_view(&typed->key_cells);
        row.has_time =
            times->key.count != 0 &&
            typed_cells_time(times->key.format, times->types, times->cells,
                             times->key.count, i, &row.moment) == TIME_KNOWN;
        if (row.has_time) { /* the stored value covers more years */
            row.key = times->is_timestamp
                          ? ((const int64_t *)times->cells[0].values)[i]
                          : qres_moment_utc(&row.moment);
        } else if (times->key.count == 1) {
            (void)typed_cells_time(MERGE_COUNT_FORMAT, times->types,
                                   times->cells, 1, i, &row.moment);
        }
        if (row.has_time && row.input != 0) {
            restore_input_clock(typed, i, &row.moment);
        }
        RETURN_IF_ERROR(typed->visit(typed->visitor, &row));
    }
    return QRES_OK;
}

static int walk_typed_inputs(void *context, size_t first_input,
                             merge_visit *visit, void *visitor) {
    struct typed_merge *typed = context;

    typed->visit = visit;
    typed->visitor = visitor;
    return read_typed_inputs(typed, first_input, visit_batch_rows);
}

/* The columns of the first input keep their positions, and so does its key. */
static int find_merged_times(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;
    const struct printer *first = &merge->first->printer;
    const struct qres_field *field;

    typed->times = first->times;
    if (!first->typed_times.is_timestamp && merge->first->info.row_count != 0) {
        RETURN_IF_ERROR(typed_infer_times(merge->first, &first->typed_times.key,
                                          &typed->times, &merge->fault));
    }
    field = &typed->schema.fields[typed->times.key.columns[0]];
    typed->row_times.key = typed->times.key;
    typed->row_times.is_timestamp =
        typed->times.key.count == 1 && batch_is_time(field->kind);
    for (uint32_t i = 0; i < typed->schema.count; i++) {
        merge->ignores_clock |=
            typed->row_times.is_timestamp && !first->typed_times.is_given &&
            typed->schema.types[i].type == QRES_LOGICAL_CLOCK;
    }
    return QRES_OK;
}

/* ---- writing ------------------------------------------------------------ */

static int write_merged_columns(struct typed_merge *typed) {
    const struct qres_batch batch = {.cells = typed->columns.cells,
                                     .row_count =
                                         batch_column_rows(typed->columns.of)};
    struct fault *fault = &typed->merge->fault;

    RETURN_IF_ERROR(batch_check_cells(
        &typed->schema, &batch, typed->packer.rows, TYPED_STRINGS_MAX, fault));
    return typed_packer_push(&typed->packer, &batch, fault);
}

static int write_input_batch(struct typed_merge *typed) {
    RETURN_IF_ERROR(conform_batch(typed));
    return write_merged_columns(typed);
}

static int write_selected_rows(struct typed_merge *typed) {
    const struct merge_source source = {walk_typed_inputs, typed,
                                        &typed->times};
    struct merge_job *merge = typed->merge;
    const uint8_t *bytes = NULL;
    const struct queued_row *row;

    RETURN_IF_ERROR(merge_needs_times(merge) ? find_merged_times(typed)
                                             : QRES_OK);
    RETURN_IF_ERROR(merge_select_rows(merge, &source));
    /* The remaining strings may no longer show the order of day and month. */
    if (qres_date_order(typed->times.key.format) != QRES_ORDER_NONE) {
        typed->packer.time = typed->times.key;
        typed->packer.chooses_time = false;
    }
    row = row_queue_peek(&merge->rows, &bytes);
    while (row != NULL) {
        size_t count = 0;

        RETURN_IF_ERROR(batch_columns_reset(
            &typed->columns, typed->schema.fields, typed->schema.count));
        for (size_t size = 0; row != NULL && size < MERGE_BATCH_SIZE; count++) {
            size += row->size;
            RETURN_IF_ERROR(unpack_merged_row(typed, bytes, row->size));
            RETURN_IF_ERROR(row_queue_pop(&merge->rows, &merge->fault));
            row = row_queue_peek(&merge->rows, &bytes);
        }
        RETURN_IF_ERROR(batch_columns_lend(&typed->columns, count));
        RETURN_IF_ERROR(write_merged_columns(typed));
    }
    return QRES_OK;
}

static int add_batch_categories(struct typed_merge *typed) {
    RETURN_IF_ERROR(conform_batch(typed));
    for (uint32_t i = 0; i < typed->schema.count; i++) {
        if (typed->categories[i].count != 0) {
            RETURN_IF_ERROR(
                add_categories(&typed->categories[i], &typed->columns.of[i]));
        }
    }
    return QRES_OK;
}

/* Readers expect unlisted categories only in a file that was appended to. */
static int unite_categories(struct typed_merge *typed) {
    const struct batch_schema *added = &typed->merge->fields;
    uint32_t count = typed->schema.count;

    typed->categories = calloc((size_t)count + 1, sizeof *typed->categories);
    if (typed->categories == NULL || typed->schema.lacks_memory) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < added->count; i++) {
        RETURN_IF_ERROR(add_listed_categories(
            typed, typed->requested[i], &added->fields[i], &added->types[i]));
    }
    for (uint32_t i = 0; i < count; i++) {
        typed->lists_categories |= typed->schema.types[i].categories != NULL;
    }
    if (typed->lists_categories) {
        RETURN_IF_ERROR(read_typed_inputs(typed, 0, add_batch_categories));
    }
    typed->lists_categories = false;
    for (uint32_t i = 0; i < count; i++) {
        if (typed->categories[i].count != 0) {
            RETURN_IF_ERROR(store_categories(typed, i));
        }
    }
    return QRES_OK;
}

/* The result keeps the row times of the first input, whatever columns it gains. */
static int keep_first_time(struct typed_merge *typed) {
    const struct qres_file *first = typed->merge->first;
    const struct typed_times *own = &first->printer.typed_times;
    struct typed_packer *packer = &typed->packer;
    struct time_columns inferred;

    packer->time = own->key;
    packer->is_time_inferred = !own->is_given;
    if (own->key.count == 0 && first->info.row_count != 0 &&
        typed_first_time(&typed->schema).count != 0) {
        RETURN_IF_ERROR(typed_infer_times(first, &own->key, &inferred,
                                          &typed->merge->fault));
        packer->time = inferred.key;
    }
    if (!own->is_given) {
        row_time_drop_format(&packer->time);
    }
    packer->chooses_time = packer->time.count == 0;
    return QRES_OK;
}

static int open_merged_packer(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;

    RETURN_IF_ERROR(typed_schema_check(&typed->schema, &merge->fault));
    RETURN_IF_ERROR(typed_packer_open(&typed->packer, &merge->pack,
                                      &typed->schema, &merge->fault));
    for (uint32_t i = 0; i < typed->schema.count; i++) {
        typed->packer.storage[i].bound =
            typed->is_retyped[i] && !batch_is_real(typed->schema.fields[i].kind)
                ? 0
                : typed->bounds[i];
    }
    return keep_first_time(typed);
}

static int write_typed_result(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;
    struct pack_counts counts = {0};

    RETURN_IF_ERROR(unite_categories(typed));
    RETURN_IF_ERROR(open_merged_packer(typed));
    RETURN_IF_ERROR(merge_edits_rows(merge)
                        ? write_selected_rows(typed)
                        : read_typed_inputs(typed, 0, write_input_batch));
    RETURN_IF_ERROR(
        typed_packer_finish(&typed->packer, &counts, &merge->fault));
    merge->result.row_count = counts.rows;
    return typed->has_text_input
               ? merge_notice(merge, "is a typed table, which keeps the values "
                                     "of text inputs but not their text")
               : QRES_OK;
}

static bool is_wider_decimal(const struct qres_logical *type,
                             const struct qres_logical *own) {
    return type->type == QRES_LOGICAL_DECIMAL && own->type == type->type &&
           type->scale >= own->scale && type->precision >= own->precision;
}

static int apply_requested_field(struct typed_merge *typed, uint32_t index) {
    struct merge_job *merge = typed->merge;
    const struct qres_field *field = &merge->fields.fields[index];
    const struct qres_logical *type = &merge->fields.types[index];
    uint32_t column = column_union_take(&typed->names,
                                        qres_cell_of(field->name), NAMES_EXACT);

    if (index >= merge->request.retyped_count) {
        /* A later input may store a partition key. */
        bool exists = column != COLUMN_NONE && merge->keys.count != 0;

        typed->requested[index] = exists ? column : typed->schema.count;
        return exists ? QRES_OK : add_merged_column(typed, field, type);
    }
    /* Skips namesakes whose type cannot change. */
    while (column != COLUMN_NONE && typed->has_values[column] &&
           !is_wider_decimal(type, &typed->schema.types[column])) {
        column = column_union_take(&typed->names, qres_cell_of(field->name),
                                   NAMES_EXACT);
    }
    if (column == COLUMN_NONE) {
        return fault_set(&merge->fault, QRES_E_RANGE,
                         "cannot change the type of column \"%.80s\", "
                         "because the file has changed; append again",
                         field->name);
    }
    typed->requested[index] = column;
    if (is_wider_decimal(type, &typed->schema.types[column])) {
        typed->schema.types[column].precision = type->precision;
        typed->schema.types[column].scale = type->scale;
        typed->schema.types[column].origin = NULL;
        return QRES_OK;
    }
    typed->is_retyped[column] = true;
    set_merged_type(typed, column, field, type);
    if (typed->schema.fields[column].unit == NULL) {
        typed->schema.fields[column].unit = field->unit;
    }
    return QRES_OK;
}

static int survey_typed_inputs(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;

    RETURN_IF_ERROR(batch_schema_open(&typed->schema, BATCH_COLUMNS_MAX));
    typed->schema.count = 0;
    typed->schema.note = merge->request.note != NULL ? merge->request.note
                                                     : merge->first->info.note;
    RETURN_IF_ERROR(read_typed_inputs(typed, 0, survey_batch));
    column_union_next_table(&typed->names);
    for (uint32_t i = 0; i < merge->fields.count; i++) {
        RETURN_IF_ERROR(apply_requested_field(typed, i));
    }
    merge->result.column_count = typed->schema.count;
    merge->result.added_columns =
        typed->schema.count - merge->first->info.field_count;
    return QRES_OK;
}

int merge_typed_tables(struct merge_job *merge) {
    struct typed_merge *typed = calloc(1, sizeof *typed);
    int result;

    if (typed == NULL) {
        return QRES_E_MEMORY;
    }
    typed->merge = merge;
    result = survey_typed_inputs(typed);
    if (result == QRES_OK && merge_has_result(merge)) {
        result = write_typed_result(typed);
    }
    for (uint32_t i = 0; typed->categories != NULL && i < typed->schema.count;
         i++) {
        name_table_free(&typed->categories[i]);
    }
    free(typed->categories);
    typed_packer_close(&typed->packer);
    batch_columns_free(&typed->columns);
    batch_column_free(&typed->scratch);
    qres_buffer_free(&typed->record);
    qres_buffer_free(&typed->key_cells);
    column_union_free(&typed->names);
    batch_schema_free(&typed->schema);
    free(typed);
    return result;
}
