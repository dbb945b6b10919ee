/*
 * series_table.c: a time range of a stream as columns.
 *
 * Module: store/series.
 */
#include "store_series_private.h"

#include <stdlib.h>

#include "open_file.h"
#include "series_losses.h"
#include "series_scan.h"
#include "table_batch.h"

#define PARTITION_SIZE ((uint64_t)1 << 20) /* compressed bytes */

/* ---- planning ----------------------------------------------------------- */

static uint32_t choose_field_kind(unsigned types) {
    for (unsigned type = SERIES_FLOAT; type < SERIES_STRING; type++) {
        if (types == 1u << type) {
            return run_kind_of(type);
        }
    }
    return (types >> SERIES_STRING & 1) != 0 ? QRES_TEXT : QRES_F64;
}

static int list_series_columns(struct series_table *table) {
    const struct segment_summary *schema = &table->scan->schema;
    uint32_t count = 1 + schema->tags.count + schema->fields.count;
    struct series_column *next = calloc(count, sizeof *next);

    if (next == NULL) {
        return QRES_E_MEMORY;
    }
    table->columns = next;
    table->column_count = count;
    *next++ = (struct series_column){"time", SERIES_ROLE_TIME, QRES_TIME};
    for (uint32_t i = 0; i < schema->tags.count; i++) {
        *next++ = (struct series_column){
            (const char *)name_table_at(&schema->tags, i).text, SERIES_ROLE_TAG,
            QRES_TEXT};
    }
    for (uint32_t i = 0; i < schema->fields.count; i++) {
        *next++ = (struct series_column){
            (const char *)name_table_at(&schema->fields, i).text,
            SERIES_ROLE_FIELD, choose_field_kind(summary_types(schema, i))};
    }
    return QRES_OK;
}

static int add_table_cut(struct series_table *table, int64_t time_s) {
    const struct segment_summary *schema = &table->scan->schema;

    return time_s > series_seconds(schema->first_ns) &&
                   time_s <= series_seconds(schema->last_ns)
               ? ARRAY_PUSH(&table->cuts, time_s * SERIES_SECOND_NS)
               : QRES_OK;
}

/* Divides the days of a segment evenly by its size, and into months. */
static int cut_segment(struct series_table *table,
                       const struct segment *segment) {
    int64_t first_s = segment_day_start(segment->first_day);
    int64_t span_s = segment_day_start(segment->last_day) + 86400 - first_s;
    int64_t count = (int64_t)(segment->size / PARTITION_SIZE) + 1;

    for (int64_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(add_table_cut(table, first_s + span_s / count * i));
    }
    for (uint32_t i = 1; i < segment_month_count(segment); i++) {
        uint32_t month = segment_month(segment->first_day) + i;

        RETURN_IF_ERROR(add_table_cut(
            table, series_seconds(segment_month_times(month, month).first)));
    }
    table->cuts_ns = table->cuts.items;
    table->cut_count = table->cuts.count;
    return QRES_OK;
}

static int open_series_table(struct series_table **table,
                             const struct series_request *request,
                             const struct name_table *fields,
                             struct fault *fault) {
    const struct series_filter filter = {
        .from_ns = request->from_ns, .to_ns = request->to_ns, .fields = fields};

    *table = calloc(1, sizeof **table);
    if (*table == NULL) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(series_losses_refuse(
        request->state, request->stream,
        (struct ns_range){request->from_ns, ns_add(request->to_ns, -1)},
        fault));
    return series_scan_open(&(*table)->scan, request->state, request->stream,
                            &filter, fault);
}

int series_table_plan(struct series_table **table,
                      const struct series_request *request,
                      struct qres_error *error) {
    struct fault fault = {0};
    int result = open_series_table(table, request, NULL, &fault);

    if (result == QRES_OK) {
        result = list_series_columns(*table);
    }
    for (size_t i = 0;
         result == QRES_OK && i < (*table)->scan->snapshot->list.count; i++) {
        result =
            cut_segment(*table, &(*table)->scan->snapshot->list.segments[i]);
    }
    (void)fault_code(&fault, result);
    return files_fail(request->stream, &fault, error);
}

/* ---- reading ------------------------------------------------------------ */

/* The requested columns of one role. */
struct named_columns {
    struct name_table names;
    struct u32_array places; /* by the number of the name */
};

static int put_series_value(struct batch_column *column,
                            const struct series_value *value) {
    bool is_string = value->type == SERIES_STRING;
    struct series_value cell = *value;
    char text[BATCH_TEXT_SIZE];

    if (column->kind == QRES_TEXT && !is_string) {
        cell = value_of_text((struct qres_cell){(const uint8_t *)text,
                                                value_format(value, text)});
    } else if (column->kind == QRES_F64 && !is_string) {
        cell =
            (struct series_value){SERIES_FLOAT, {.real = value_to_real(value)}};
    } else if (column->kind != run_kind_of(value->type)) {
        return QRES_E_DATA;
    }
    return batch_column_put(column, &cell);
}

static int put_named_value(struct series_table *table,
                           const struct named_columns *columns,
                           const struct series_field *field,
                           struct fault *fault) {
    const uint32_t *places = columns->places.items;
    uint32_t number = name_table_find(&columns->names, field->name);
    int result = QRES_OK;

    if (number != NAME_NONE &&
        batch_column_rows(&table->values.of[places[number]]) ==
            table->batch.row_count) {
        result =
            put_series_value(&table->values.of[places[number]], &field->value);
    }
    return result != QRES_E_DATA
               ? result
               : fault_set(fault, result,
                           "field \"%.*s\" has gained another type since the "
                           "stream was opened; open it again",
                           (int)field->name.size,
                           (const char *)field->name.text);
}

static int put_series_row(struct series_table *table,
                          const struct named_columns *roles,
                          const struct series_row *row, struct fault *fault) {
    struct series_key_reader key;
    struct series_tag tag;
    int result = QRES_OK;

    key.rest = row->key;
    while (result == QRES_OK && series_key_next(&key, &tag)) {
        const struct series_field field = {tag.name, value_of_text(tag.value)};

        result = put_named_value(table, &roles[SERIES_ROLE_TAG], &field, fault);
    }
    for (size_t i = 0; i < row->field_count && result == QRES_OK; i++) {
        result = put_named_value(table, &roles[SERIES_ROLE_FIELD],
                                 &row->fields[i], fault);
    }
    for (uint32_t i = 0; i < table->values.count && result == QRES_OK; i++) {
        struct batch_column *column = &table->values.of[i];
        const struct series_value rest = {
            .type = column->kind == QRES_TIME ? SERIES_INTEGER : SERIES_NULL,
            .integer = row->time_ns};

        if (batch_column_rows(column) == table->batch.row_count) {
            result = batch_column_put(column, &rest);
        }
    }
    table->batch.row_count++;
    return result;
}

static int gather_series_rows(struct series_table *table,
                              const struct named_columns *roles,
                              struct fault *fault) {
    const struct series_row *row;

    while (series_scan_next(table->scan, &row, fault) == QRES_OK &&
           row != NULL) {
        RETURN_IF_ERROR(put_series_row(table, roles, row, fault));
    }
    RETURN_IF_ERROR(fault->result);
    table->batch.cells = table->values.cells;
    return batch_columns_lend(&table->values, (size_t)table->batch.row_count);
}

int series_table_read(struct series_table **table,
                      const struct series_request *request,
                      const struct series_column *columns, uint32_t count,
                      struct qres_error *error) {
    struct qres_field *fields = calloc((size_t)count + 1, sizeof *fields);
    struct named_columns roles[SERIES_ROLE_FIELD + 1] = {0};
    int result = fields != NULL ? QRES_OK : QRES_E_MEMORY;
    struct files_locale locale;
    struct fault fault = {0};

    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        struct named_columns *role = &roles[columns[i].role];
        struct qres_cell name = qres_cell_of(columns[i].name);

        fields[i].kind = columns[i].kind;
        result = name_table_add(&role->names, name) != NAME_NONE
                     ? ARRAY_PUSH(&role->places, i)
                     : QRES_E_MEMORY;
    }
    files_enter(&locale);
    if (result == QRES_OK) {
        result = open_series_table(table, request,
                                   &roles[SERIES_ROLE_FIELD].names, &fault);
    }
    if (result == QRES_OK) {
        result = batch_columns_reset(&(*table)->values, fields, count);
        result = result == QRES_OK ? gather_series_rows(*table, roles, &fault)
                                   : result;
        series_scan_close((*table)->scan);
        (*table)->scan = NULL;
    }
    files_leave(&locale);
    for (unsigned i = 0; i <= SERIES_ROLE_FIELD; i++) {
        name_table_free(&roles[i].names);
        ARRAY_FREE(&roles[i].places);
    }
    free(fields);
    (void)fault_code(&fault, result);
    (void)damage_explain(&fault);
    return files_fail(request->stream, &fault, error);
}

void series_table_close(struct series_table *table) {
    if (table != NULL) {
        series_scan_close(table->scan);
        batch_columns_free(&table->values);
        ARRAY_FREE(&table->cuts);
        free(table->columns);
        free(table);
    }
}
