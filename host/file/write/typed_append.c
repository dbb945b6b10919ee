/*
 * typed_append.c: converts new rows to the columns and types of a typed table.
 *
 * Module: file/write. Spec: spec/table.md 10.3.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "fault.h"
#include "native_only.h"
#include "table_batch.h"
#include "typed_table.h"

int typed_append_schema(const struct append_job *job,
                        struct batch_schema *schema, struct fault *fault) {
    struct typed_table table = {0};
    int result = typed_table_schema(&table, &job->reader, fault);

    if (result == QRES_OK) {
        result =
            typed_table_finalize(&table, job->reader.in, &job->index, fault);
    }
    *schema = table.schema;
    memset(&table.schema, 0, sizeof table.schema);
    typed_table_close(&table);
    return result;
}

/* ---- names -------------------------------------------------------------- */

int typed_append_index(struct column_union *names,
                       const struct qres_field *fields, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(column_union_add(names, qres_cell_of(fields[i].name)));
    }
    return QRES_OK;
}

int typed_append_match(struct column_union *names,
                       const struct qres_field *fields, uint32_t count,
                       uint32_t *places) {
    struct qres_cell *given = calloc((size_t)count + 1, sizeof *given);

    if (given == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < count; i++) {
        given[i] = qres_cell_of(fields[i].name);
    }
    (void)column_union_match(names, given, count, NAMES_IGNORE_PADDING, places);
    free(given);
    return QRES_OK;
}

int typed_append_check_unit(const struct qres_field *stored,
                            const struct qres_field *given,
                            struct fault *fault) {
    return stored->unit == NULL || given->unit == NULL ||
                   strcmp(stored->unit, given->unit) == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "column %.60s has the unit %.30s, but the new "
                           "rows use %.30s; convert them",
                           given->name, stored->unit, given->unit);
}

/* Fills `sources` [schema->count], which has room for rows->count more. */
static int match_fields(const struct batch_schema *schema,
                        const struct typed_rows *rows, uint32_t *sources,
                        struct fault *fault) {
    uint32_t *places = sources + schema->count;
    struct column_union names = {0};
    bool is_in_order = rows->count <= schema->count;
    int result = QRES_OK;

    for (uint32_t i = 0; i < rows->count; i++) {
        places[i] = i;
        is_in_order = is_in_order &&
                      strcmp(rows->fields[i].name, schema->fields[i].name) == 0;
    }
    if (!is_in_order &&
        (result = typed_append_index(&names, schema->fields, schema->count)) ==
            QRES_OK) {
        result = typed_append_match(&names, rows->fields, rows->count, places);
    }
    column_union_free(&names);
    memset(sources, 0xff, schema->count * sizeof *sources);
    for (uint32_t i = 0; i < rows->count && result == QRES_OK; i++) {
        if (places[i] == COLUMN_NONE) {
            return fault_set(
                fault, QRES_E_DATA,
                "the new rows have a column \"%.80s\" that the "
                "file does not have; drop or rename it, or use --add-columns",
                rows->fields[i].name);
        }
        sources[places[i]] = i;
        result = typed_append_check_unit(&schema->fields[places[i]],
                                         &rows->fields[i], fault);
    }
    return result;
}

/* ---- the stored rows ---------------------------------------------------- */

/* Walks the row groups. */
struct stored_cursor {
    struct input in;
    struct file_reader reader;
    struct file_chunk chunk;
    struct typed_table table;
    struct batch_column values; /* of the column that was read last */
    struct batch_column cast;
};

/* Close the cursor in any case. */
static int open_stored_cursor(struct stored_cursor *cursor,
                              const struct append_job *job,
                              struct fault *fault) {
    *cursor = (struct stored_cursor){.in = *job->reader.in};
    cursor->in.size = job->index.end;
    input_seek(&cursor->in, 0);
    return file_reader_open(&cursor->reader, &cursor->in,
                            &job->reader.own_prior, fault);
}

static void close_stored_cursor(struct stored_cursor *cursor) {
    batch_column_free(&cursor->values);
    batch_column_free(&cursor->cast);
    typed_table_close(&cursor->table);
    file_reader_close(&cursor->reader);
}

/* Returns false at the end, and after an error in `*result`. */
static bool next_stored_group(struct stored_cursor *cursor, int *result,
                              struct fault *fault) {
    struct file_reader *reader = &cursor->reader;

    while (*result == QRES_OK &&
           reader->offset + reader->current < cursor->in.size) {
        *result = file_reader_next(reader, &cursor->chunk, fault);
        if (*result != QRES_OK) {
            break;
        }
        if (cursor->chunk.view.type == QRES_CHUNK_SCHEMA) {
            *result = typed_table_schema(&cursor->table, reader, fault);
        } else if (cursor->chunk.view.type == QRES_CHUNK_GROUP) {
            *result = typed_table_group(&cursor->table, reader, &cursor->chunk,
                                        fault);
            return *result == QRES_OK;
        }
    }
    return false;
}

static int check_stored_group(struct stored_cursor *cursor, uint32_t column,
                              const struct batch_type *type,
                              struct fault *fault) {
    struct qres_cells cells;
    const struct batch_view view = {cursor->table.storage[column].type, &cells,
                                    cursor->table.rows};
    size_t row;

    RETURN_IF_ERROR(batch_column_reset(&cursor->values, view.type.kind));
    RETURN_IF_ERROR(typed_table_read(&cursor->table, &cursor->reader, column,
                                     NULL, &cursor->values, fault));
    if (type == NULL) {
        return view.count != 0 &&
                       memchr(cursor->values.marks.data, 1, view.count) != NULL
                   ? QRES_E_RANGE
                   : QRES_OK;
    }
    RETURN_IF_ERROR(batch_column_lend(&cursor->values, view.count, &cells));
    RETURN_IF_ERROR(batch_column_reset(&cursor->cast, type->kind));
    return batch_cast(&view, type, &cursor->cast, &row);
}

/*
 * Decodes a column of the whole file; QRES_E_RANGE if a value does not fit.
 * Without a `type`, only nulls fit.
 */
static int typed_stored_fit(const struct append_job *job, uint32_t column,
                            const struct batch_type *type,
                            struct fault *fault) {
    struct stored_cursor cursor;
    int result = open_stored_cursor(&cursor, job, fault);

    while (next_stored_group(&cursor, &result, fault)) {
        result = check_stored_group(&cursor, column, type, fault);
    }
    close_stored_cursor(&cursor);
    return result;
}

/* ---- widening ----------------------------------------------------------- */

size_t typed_append_wider_types(const struct batch_type *type,
                                struct batch_type wider[WIDER_TYPES_MAX]) {
    static const uint8_t times[][2] = {{QRES_TIME_US, QRES_TIME_UNIT_S},
                                       {QRES_TIME_US, QRES_TIME_UNIT_MS},
                                       {QRES_TIME_US, QRES_TIME_UNIT_US},
                                       {QRES_TIME, QRES_TIME_UNIT_NS}};
    size_t count = 0;

    if (type->logical != QRES_LOGICAL_PLAIN || type->kind == QRES_F64) {
        return 0;
    }
    if (batch_is_time(type->kind)) {
        size_t first = type->time_unit == QRES_TIME_UNIT_S    ? 0
                       : type->time_unit == QRES_TIME_UNIT_MS ? 1
                                                              : 2;

        for (size_t i = first; i < sizeof times / sizeof times[0]; i++) {
            wider[count] = *type;
            wider[count].kind = times[i][0];
            wider[count++].time_unit = times[i][1];
        }
        return count;
    }
    if (batch_is_integer(type->kind) && type->kind != QRES_I64) {
        wider[count++] = (struct batch_type){.kind = QRES_I64};
    }
    wider[count++] =
        (struct batch_type){.kind = QRES_F64, .has_nan = type->has_nan};
    return count;
}

int typed_append_widen_decimal(struct qres_logical *type,
                               const struct batch_view *view,
                               struct batch_column *out) {
    enum { WIDE_PRECISION = 38, SCALE_MAX = 18, FLOAT_SCALE_MAX = 9 };
    struct batch_type wider = {.kind = QRES_I64,
                               .logical = QRES_LOGICAL_DECIMAL,
                               .precision = type->precision > WIDE_PRECISION
                                                ? (uint8_t)type->precision
                                                : WIDE_PRECISION,
                               .scale = (uint8_t)type->scale};
    int result = QRES_E_RANGE;

    if (type->type != QRES_LOGICAL_DECIMAL) {
        return QRES_E_RANGE;
    }
    for (; result == QRES_E_RANGE && wider.scale <= SCALE_MAX; wider.scale++) {
        size_t row;

        RETURN_IF_ERROR(batch_column_reset(out, wider.kind));
        result = batch_cast(view, &wider, out, &row);
        if (result == QRES_OK) {
            type->precision = wider.precision;
            type->scale = wider.scale;
            type->origin = NULL;
        }
        /* A rounding error, as in 0.1 + 0.2, would use up the range. */
        if (view->type.logical != QRES_LOGICAL_DECIMAL &&
            wider.scale >= FLOAT_SCALE_MAX) {
            break;
        }
    }
    return result;
}

int typed_append_fit_decimal(struct qres_logical *type, uint64_t kind,
                             const struct qres_logical *given,
                             const struct qres_batch *column) {
    const struct qres_field fields[] = {{.kind = QRES_I64}, {.kind = kind}};
    const struct batch_type stored = batch_type_of(&fields[0], type);
    const struct batch_view view = {batch_type_of(&fields[1], given),
                                    column->cells, (size_t)column->row_count};
    struct batch_column cast = {0};
    size_t row;
    int result = batch_column_reset(&cast, QRES_I64);

    result =
        result == QRES_OK ? batch_cast(&view, &stored, &cast, &row) : result;
    if (result == QRES_E_RANGE) {
        result = typed_append_widen_decimal(type, &view, &cast);
        result = result == QRES_OK ? 1 : result;
    }
    batch_column_free(&cast);
    return result;
}

static int widen_column(const struct append_job *job,
                        struct batch_schema *schema, uint32_t column,
                        const struct batch_view *view, struct batch_column *out,
                        struct fault *fault) {
    struct batch_type type = batch_schema_type(schema, column);
    struct batch_type wider[WIDER_TYPES_MAX];
    size_t count = typed_append_wider_types(&type, wider);
    int result = QRES_E_RANGE;

    for (size_t i = 0; i < count && result == QRES_E_RANGE; i++) {
        size_t row;

        result = batch_column_reset(out, wider[i].kind);
        if (result == QRES_OK) {
            result = batch_cast(view, &wider[i], out, &row);
        }
        if (result == QRES_OK) {
            result = typed_stored_fit(job, column, &wider[i], fault);
        }
        if (result == QRES_OK) {
            schema->fields[column].kind = wider[i].kind;
            schema->types[column].time_unit = wider[i].time_unit;
            schema->types[column].origin = NULL;
        }
    }
    return result;
}

/* One ERR among readings must not make them strings. */
static bool is_mostly_numbers(const struct batch_view *view) {
    const struct batch_type real = {.kind = QRES_F64};
    size_t number_count = 0;
    size_t value_count = 0;

    for (size_t i = 0; i < view->count; i++) {
        struct batch_type type = view->type;
        struct series_value value = batch_value_at(&type, view->cells, i);

        value_count += value.type != SERIES_NULL;
        number_count +=
            value.type == SERIES_STRING &&
            batch_text_read(value.text, false, &real, &type, &value);
    }
    return 2 * number_count > value_count;
}

static int note_retyped(struct batch_schema *list,
                        const struct batch_schema *schema, uint32_t column) {
    const struct qres_field *field = &schema->fields[column];
    uint32_t at = list->count;

    RETURN_IF_ERROR(at == 0 ? batch_schema_open(list, schema->count) : QRES_OK);
    list->fields[at] = (struct qres_field){
        .name = batch_schema_keep(list, field->name, strlen(field->name)),
        .kind = field->kind,
        .zone = field->zone};
    list->types[at] = schema->types[column];
    list->types[at].categories = NULL; /* the list outlives `schema` */
    list->types[at].category_count = 0;
    list->count = at + 1;
    return list->lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

/*
 * Gives a column of numbers without values the first type that holds the new
 * cells. A file without rows has declared its types, and a timestamp column
 * must keep rejecting timestamps that are ambiguous.
 */
static int retype_column(const struct append_job *job,
                         struct batch_schema *schema, uint32_t column,
                         const struct batch_view *view,
                         struct batch_column *out, struct fault *fault) {
    static const struct qres_field choices[] = {
        {.kind = QRES_F64},
        {.kind = QRES_TIME_US},
        {.kind = QRES_TIME_US, .zone = "UTC"},
        {.kind = QRES_TEXT}};
    struct qres_field *field = &schema->fields[column];
    int result = QRES_E_RANGE;

    if (job->index.rows == 0 || batch_is_time(field->kind)) {
        return QRES_E_RANGE;
    }
    RETURN_IF_ERROR(typed_stored_fit(job, column, NULL, fault));
    for (size_t i = 0; result == QRES_E_RANGE; i++) { /* text holds anything */
        const struct qres_logical logical = {
            .time_unit = batch_is_time(choices[i].kind) ? QRES_TIME_UNIT_US
                                                        : QRES_TIME_UNIT_NONE};
        const struct batch_type type = batch_type_of(&choices[i], &logical);
        size_t row;

        if (type.kind == QRES_TEXT && is_mostly_numbers(view)) {
            return QRES_E_RANGE;
        }
        RETURN_IF_ERROR(batch_column_reset(out, type.kind));
        result = batch_cast(view, &type, out, &row);
        if (result == QRES_E_RANGE) {
            continue;
        }
        field->kind = choices[i].kind;
        field->zone = choices[i].zone;
        schema->types[column] = logical;
    }
    return result;
}

static bool has_namesake(const struct batch_schema *schema, uint32_t column) {
    for (uint32_t i = 0; i < schema->count; i++) {
        if (i != column &&
            strcmp(schema->fields[i].name, schema->fields[column].name) == 0) {
            return true;
        }
    }
    return false;
}

/* Makes room for larger values, if the stored decimals all end in zeros. */
static int lower_scale(const struct append_job *job,
                       struct batch_schema *schema, uint32_t column,
                       const struct batch_view *view, struct batch_column *out,
                       struct fault *fault) {
    struct batch_type type = batch_schema_type(schema, column);
    int result = QRES_E_RANGE;

    if (type.logical != QRES_LOGICAL_DECIMAL || has_namesake(schema, column)) {
        return QRES_E_RANGE;
    }
    while (result == QRES_E_RANGE && type.scale != 0) {
        size_t row;

        type.scale--;
        RETURN_IF_ERROR(batch_column_reset(out, type.kind));
        result = batch_cast(view, &type, out, &row);
    }
    RETURN_IF_ERROR(result);
    RETURN_IF_ERROR(typed_stored_fit(job, column, &type, fault));
    schema->types[column].scale = type.scale;
    schema->types[column].origin = NULL;
    return QRES_OK;
}

/* Finds a type that the column can have only in a rewritten file. */
static int plan_column_rewrite(const struct append_job *job,
                               struct batch_schema *schema, uint32_t column,
                               const struct batch_view *view,
                               struct batch_column *out, struct fault *fault) {
    int result = typed_append_widen_decimal(&schema->types[column], view, out);

    if (result == QRES_E_RANGE) {
        result = job->retry->is_for_decimals
                     ? lower_scale(job, schema, column, view, out, fault)
                     : retype_column(job, schema, column, view, out, fault);
    }
    return result == QRES_OK
               ? note_retyped(&job->retry->columns, schema, column)
               : result;
}

/* ---- columns ------------------------------------------------------------ */

int typed_append_reject(const struct batch_schema *schema, uint32_t column,
                        const struct batch_view *view, size_t row,
                        uint64_t first_row, struct fault *fault) {
    struct batch_type type = batch_schema_type(schema, column);
    struct series_value value = batch_value_at(&view->type, view->cells, row);
    char name[BATCH_TYPE_NAME_SIZE];
    char text[BATCH_TEXT_SIZE];

    if (value.type != SERIES_STRING) {
        value.text.size = batch_text_write(&view->type, &value, 0, text);
        value.text.text = (const uint8_t *)text;
    }
    return fault_set(
        fault, QRES_E_RANGE,
        "row %llu: column %.40s has the type %s%s, which cannot "
        "hold \"%.*s\"; convert the new values",
        (unsigned long long)(first_row + row) + 1, schema->fields[column].name,
        batch_type_name(&type, name),
        !batch_is_time(type.kind) || type.logical != QRES_LOGICAL_PLAIN ? ""
        : type.has_zone ? " with a time zone"
                        : " without a time zone",
        (int)(value.text.size < 40 ? value.text.size : 40),
        (const char *)value.text.text);
}

static int put_nulls(struct batch_column *column, size_t count) {
    const struct series_value null = {.type = SERIES_NULL};
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = batch_column_put(column, &null);
    }
    return result;
}

int typed_append_conform(const struct append_job *job,
                         struct batch_schema *schema,
                         const struct typed_rows *rows,
                         struct batch_columns *out, struct fault *fault) {
    uint32_t *sources =
        calloc((size_t)schema->count + rows->count, sizeof *sources);
    size_t count = rows->views[0].count;
    int result = sources != NULL
                     ? batch_columns_reset(out, schema->fields, schema->count)
                     : QRES_E_MEMORY;

    if (result == QRES_OK) {
        result = match_fields(schema, rows, sources, fault);
    }
    for (uint32_t i = 0; i < schema->count && result == QRES_OK; i++) {
        struct batch_type type = batch_schema_type(schema, i);
        const struct batch_view *view;
        size_t row = 0;

        if (sources[i] == COLUMN_NONE) {
            result = put_nulls(&out->of[i], count);
            continue;
        }
        view = &rows->views[sources[i]];
        result = batch_cast(view, &type, &out->of[i], &row);
        if (result == QRES_E_RANGE && job != NULL) {
            result = widen_column(job, schema, i, view, &out->of[i], fault);
        }
        if (NATIVE_ONLY(result == QRES_E_RANGE && job != NULL &&
                        job->retry != NULL)) {
            result =
                plan_column_rewrite(job, schema, i, view, &out->of[i], fault);
        }
        if (result == QRES_E_RANGE) {
            (void)typed_append_reject(schema, i, view, row, rows->first_row,
                                      fault);
        }
    }
    free(sources);
    return fault_code(fault, result == QRES_OK ? batch_columns_lend(out, count)
                                               : result);
}

int typed_append_batch(const struct append_job *job,
                       struct batch_schema *schema,
                       const struct typed_batch *given,
                       struct batch_columns *out, struct fault *fault) {
    uint32_t count = given->schema->count;
    struct batch_view *views = calloc(count, sizeof *views);
    const struct typed_rows rows = {given->schema->fields, views, count,
                                    given->first_row};
    int result;

    if (views == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    for (uint32_t i = 0; i < count; i++) {
        views[i] = (struct batch_view){batch_schema_type(given->schema, i),
                                       &given->batch->cells[i],
                                       (size_t)given->batch->row_count};
    }
    result = typed_append_conform(job, schema, &rows, out, fault);
    free(views);
    return result;
}

/* ---- finer decimals ----------------------------------------------------- */

struct refined_table {
    struct stored_cursor cursor;
    struct batch_schema schema;
    struct batch_columns columns;
    struct typed_packer packer;
};

static int refine_decimal(struct refined_table *table, uint32_t column,
                          const struct qres_logical *finer) {
    struct batch_schema *schema = &table->schema;
    struct qres_logical *own = &schema->types[column];
    const struct batch_view listed = {batch_schema_type(schema, column),
                                      own->categories,
                                      (size_t)own->category_count};
    const struct batch_type type =
        batch_type_of(&schema->fields[column], finer);
    struct batch_column *cast = &table->cursor.cast;
    struct qres_cells cells;
    size_t row;

    if (own->type != QRES_LOGICAL_DECIMAL ||
        (own->scale > finer->scale && has_namesake(schema, column))) {
        return QRES_OK; /* another column of the same name */
    }
    own->precision = finer->precision;
    own->scale = finer->scale;
    own->origin = NULL;
    if (listed.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(batch_column_reset(cast, QRES_I64));
    RETURN_IF_ERROR(batch_cast(&listed, &type, cast, &row));
    RETURN_IF_ERROR(batch_column_lend(cast, listed.count, &cells));
    return batch_schema_categories(schema, column, &cells, listed.count);
}

static int open_refined_table(struct refined_table *table,
                              const struct append_job *job,
                              const struct batch_schema *columns,
                              struct pack_job next, struct fault *fault) {
    struct batch_schema *schema = &table->schema;

    RETURN_IF_ERROR(open_stored_cursor(&table->cursor, job, fault));
    RETURN_IF_ERROR(typed_append_schema(job, schema, fault));
    for (uint32_t i = 0; i < schema->count; i++) {
        for (uint32_t k = 0; k < columns->count; k++) {
            RETURN_IF_ERROR(
                strcmp(schema->fields[i].name, columns->fields[k].name) == 0
                    ? refine_decimal(table, i, &columns->types[k])
                    : QRES_OK);
        }
    }
    next.level = job->level;
    RETURN_IF_ERROR(typed_packer_open(&table->packer, &next, schema, fault));
    for (uint32_t i = 0; i < schema->count; i++) {
        struct typed_storage last = {0};

        RETURN_IF_ERROR(
            typed_field_unpack(&job->reader.schema.columns[i], &last, NULL, 0));
        table->packer.storage[i].bound = last.bound;
    }
    RETURN_IF_ERROR(
        batch_columns_reset(&table->columns, schema->fields, schema->count));
    table->packer.is_time_inferred =
        time_note_is_inferred(job->reader.in, job->index.note_offset);
    return time_note_read(&table->packer.time, job->reader.in,
                          job->index.note_offset, fault);
}

static int write_refined_group(struct refined_table *table,
                               struct fault *fault) {
    const struct qres_batch batch = {.cells = table->columns.cells,
                                     .row_count = table->cursor.table.rows};

    for (uint32_t i = 0; i < table->schema.count; i++) {
        const struct batch_type type = batch_schema_type(&table->schema, i);
        int result = check_stored_group(&table->cursor, i, &type, fault);

        if (result == QRES_E_RANGE) {
            return fault_set(fault, result,
                             "column %.40s cannot hold its stored values with "
                             "%u decimal places; round the new values",
                             table->schema.fields[i].name,
                             (unsigned)type.scale);
        }
        RETURN_IF_ERROR(result);
        batch_column_swap(&table->cursor.cast, &table->columns.of[i]);
    }
    RETURN_IF_ERROR(
        batch_columns_lend(&table->columns, (size_t)batch.row_count));
    return typed_packer_push(&table->packer, &batch, fault);
}

int typed_append_refine(const struct append_job *job,
                        const struct batch_schema *columns,
                        const struct pack_job *next, struct fault *fault) {
    struct refined_table table = {0};
    struct pack_counts counts = {0};
    int result;

    if (job->tail.source.kind != SOURCE_TYPED) {
        return fault_set(
            fault, QRES_E_IO,
            "the file was replaced while it was being written; open it again");
    }
    result = open_refined_table(&table, job, columns, *next, fault);
    while (next_stored_group(&table.cursor, &result, fault)) {
        result = write_refined_group(&table, fault);
    }
    if (result == QRES_OK) {
        result = typed_packer_finish(&table.packer, &counts, fault);
    }
    typed_packer_close(&table.packer);
    batch_columns_free(&table.columns);
    batch_schema_free(&table.schema);
    close_stored_cursor(&table.cursor);
    return fault_code(fault, result);
}
