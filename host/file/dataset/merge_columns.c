/*
 * merge_columns.c: finds the columns and types of a typed merge, and casts.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.
 */
#include "merge_private.h"

#include <float.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "append_job.h"
#include "files_rows.h"
#include "text_shape.h"

/* ---- columns ------------------------------------------------------------ */

static const char *keep_merged_text(struct typed_merge *typed,
                                    const char *text) {
    return batch_schema_keep(&typed->schema, text,
                             text != NULL ? strlen(text) : 0);
}

void typed_merge_set_type(struct typed_merge *typed, uint32_t column,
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

int typed_merge_add_column(struct typed_merge *typed,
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
    typed_merge_set_type(typed, schema->count++, field, type);
    return schema->lacks_memory
               ? QRES_E_MEMORY
               : column_union_add(&typed->names, qres_cell_of(field->name));
}

/* Whether the current input's index is data, and not that of a correction. */
static bool has_data_index(const struct typed_merge *typed) {
    return (typed->input == 0 || !merge_corrects_rows(typed->merge)) &&
           !frame_note_has_range(typed->file);
}

static bool is_path_key(const struct typed_merge *typed, uint32_t field) {
    return merge_is_path_key(&typed->merge->inputs[typed->input].path_keys,
                             field);
}

int typed_merge_place_fields(struct typed_merge *typed) {
    const struct qres_file *file = typed->file;
    uint32_t count = (uint32_t)file->info.field_count;
    struct fault *fault = &typed->merge->fault;
    uint32_t numbers = frame_note_row_numbers(file);
    bool is_data = numbers != COLUMN_NONE && has_data_index(typed);
    uint32_t new_count = 0;

    RETURN_IF_ERROR(
        typed_append_match(&typed->names, file->fields, count, typed->places));
    for (uint32_t i = 0; i < count; i++) {
        const struct qres_field *field = &file->fields[i];
        struct qres_field *own;

        if (is_path_key(typed, i)) {
            typed->places[i] = COLUMN_NONE;
            new_count++;
            continue;
        }
        if (typed->places[i] == COLUMN_NONE && i == numbers &&
            typed->input != 0 && !is_data) {
            new_count++;
            continue;
        }
        if (typed->places[i] == COLUMN_NONE && typed->categories != NULL) {
            return fault_set(fault, QRES_E_IO,
                             "its columns changed during the merge; retry");
        }
        if (typed->places[i] == COLUMN_NONE) {
            typed->places[i] = typed->schema.count;
            new_count++;
            RETURN_IF_ERROR(
                typed_merge_add_column(typed, field, &file->types[i]));
        }
        if (typed->places[i] == typed->row_numbers && numbers != COLUMN_NONE &&
            i != numbers) {
            typed->row_numbers = COLUMN_NONE; /* here it is a column of data */
        }
        typed->merge->has_data_index |= is_data;
        own = &typed->schema.fields[typed->places[i]];
        if (typed->categories != NULL) { /* all names are known */
            RETURN_IF_ERROR(merge_note_spelling(typed->merge, &typed->names,
                                                typed->places[i], field->name));
        }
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

struct batch_view typed_merge_view(const struct qres_rows *rows,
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

/* A float keeps the digits that it prints, as in 0.30000000000000004. */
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
    texts = typed_merge_view(typed->texts, field);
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

static int refuse_rounding(struct typed_merge *typed, uint32_t field,
                           const struct batch_type *type) {
    size_t row = 0;
    int result =
        !batch_is_real(type->kind)
            ? QRES_OK
            : check_digits(typed, field, type,
                           &typed->columns.of[typed->places[field]], &row);

    if (result != QRES_E_RANGE) {
        return result;
    }
    return fault_set(&typed->merge->fault, QRES_E_DATA,
                     "row %" PRIu64 " has more digits than the float column "
                     "\"%.60s\" holds; round it to 15 digits, or merge into a "
                     "text table",
                     typed->first_row + row + 1,
                     typed->file->fields[field].name);
}

static struct batch_view view_field_texts(const struct typed_merge *typed,
                                          uint32_t field) {
    const struct qres_meaning *meaning =
        file_meanings_of(&typed->file->printer.meanings, field);
    struct batch_view texts = typed_merge_view(typed->texts, field);

    texts.type.has_comma = meaning != NULL && meaning->comma;
    return texts;
}

/* Replaces `out` by a field of the batch; otherwise as batch_cast. */
static int cast_merged_field(const struct typed_merge *typed, uint32_t field,
                             const struct batch_type *type,
                             struct batch_column *out, size_t *row) {
    const struct batch_view values = typed_merge_view(typed->values, field);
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
    texts = type->logical == QRES_LOGICAL_DECIMAL
                ? view_field_texts(typed, field)
                : typed_merge_view(typed->texts, field);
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
    const struct batch_view view = typed_merge_view(
        typed->texts != NULL ? typed->texts : typed->values, field);

    return typed_append_reject(&typed->schema, typed->places[field], &view, row,
                               typed->first_row, &typed->merge->fault);
}

/* For the types that an append cannot widen, but a dataset does. */
static int adopt_common_type(struct typed_merge *typed, uint32_t field) {
    uint32_t column = typed->places[field];
    struct qres_logical *own = &typed->schema.types[column];
    struct qres_field common = typed->schema.fields[column];
    struct qres_logical logical = *own;
    struct batch_type type;
    size_t row;

    dataset_common_type(&common.kind, &logical, typed->file->fields[field].kind,
                        &typed->file->types[field]);
    type = batch_type_of(&common, &logical);
    /* A merge is permanent, so one stray value must not degrade a column. */
    if (type.kind == QRES_TEXT || own->type == QRES_LOGICAL_DECIMAL) {
        return QRES_E_RANGE;
    }
    RETURN_IF_ERROR(
        cast_merged_field(typed, field, &type, &typed->scratch, &row));
    logical.categories = own->categories;
    logical.is_ordered = own->is_ordered;
    typed->schema.fields[column].kind = common.kind;
    *own = logical;
    return QRES_OK;
}

static int survey_field(struct typed_merge *typed, uint32_t field) {
    uint32_t column = typed->places[field];
    const struct batch_view view = typed_merge_view(typed->values, field);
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
        typed_merge_set_type(typed, column, &typed->file->fields[field],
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
    if (result == QRES_E_RANGE && typed->texts != NULL) {
        const struct batch_view texts = view_field_texts(typed, field);

        result = typed_append_widen_decimal(logical, &texts, &typed->scratch);
    }
    if (result == QRES_E_RANGE) {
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
    result = result == QRES_E_RANGE ? adopt_common_type(typed, field) : result;
    return result == QRES_E_RANGE ? reject_merged_value(typed, field, row)
                                  : result;
}

int typed_merge_survey(struct typed_merge *typed) {
    for (uint32_t i = 0; i < typed->file->info.field_count; i++) {
        RETURN_IF_ERROR(typed->places[i] != COLUMN_NONE ? survey_field(typed, i)
                                                        : QRES_OK);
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

int typed_merge_conform(struct typed_merge *typed) {
    const struct series_value null = {.type = SERIES_NULL};
    const struct batch_schema *schema = &typed->schema;
    size_t count = (size_t)typed->values->batch.row_count;
    struct batch_columns *out = &typed->columns;

    RETURN_IF_ERROR(batch_columns_reset(out, schema->fields, schema->count));
    for (uint32_t i = 0; i < typed->file->info.field_count; i++) {
        uint32_t column = typed->places[i];
        struct batch_type type;
        size_t row = 0;
        int result;

        if (column == COLUMN_NONE) {
            continue;
        }
        type = batch_schema_type(schema, column);
        result = cast_merged_field(typed, i, &type, &out->of[column], &row);
        RETURN_IF_ERROR(result == QRES_E_RANGE
                            ? reject_merged_value(typed, i, row)
                            : result);
        RETURN_IF_ERROR(refuse_rounding(typed, i, &type));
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
