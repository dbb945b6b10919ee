/*
 * export_sink.c: a stage that arranges original rows in one table.
 *
 * Module: query/engine. Spec: spec/recorder.md 6.
 */
#include <stdio.h>

#include "archive_query.h"
#include "query_engine_private.h"
#include "series_scan.h"
#include "stream_snapshot.h"
#include "text_csv.h"

/* ---- rows --------------------------------------------------------------- */

static int begin_cells(struct archive_query *query,
                       const struct query_part *part) {
    const struct query_cell cell = {
        .column = query->measurement_column,
        .value = value_of_text(qres_cell_of(part->measurement))};

    query->cells.count = 0;
    return part->measurement[0] != '\0' ? ARRAY_PUSH(&query->cells, cell)
                                        : QRES_OK;
}

static int write_cells(struct archive_query *query, int64_t time_ns) {
    const struct query_cell *cells = query->cells.items;
    size_t count = query->cells.count;
    bool is_wanted = !query_columns_need_value(&query->columns);
    int result = QRES_OK;

    for (size_t i = 0; i < count && !is_wanted; i++) {
        is_wanted = query_columns_is_value(&query->columns, cells[i].column);
    }
    if (is_wanted) {
        result = query_conditions_match(query, &is_wanted);
    }
    return result == QRES_OK && is_wanted
               ? query_writer_row(&query->writer, time_ns, cells, count)
               : result;
}

/* The surplus cells of a malformed row are dropped. */
static int write_table_row(struct archive_query *query,
                           const struct day_plan *day,
                           const struct original_row *row) {
    struct query_cell cell = {.value.type = SERIES_STRING};
    struct qres_cell line = row->bytes;
    char time[BATCH_TEXT_SIZE];

    RETURN_IF_ERROR(begin_cells(query, &query->parts.items[row->snapshot]));
    for (size_t i = 0; i < day->columns.count &&
                       qres_row_next_cell(&line, ',', &cell.value.text);
         i++) {
        cell.column = day->file.columns.items[day->columns.items[i]].column;
        cell.format = &day->file.columns.items[day->columns.items[i]].format;
        RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, cell));
    }
    if (query->columns.time_alias != 0 &&
        (row->origin & ORIGINAL_TIMELESS) == 0) {
        size_t size = query_print_time(
            row->time_ns, row->time_ns % 1000000 == 0 ? 3 : 9, time);

        cell = (struct query_cell){.column = query->columns.time_alias,
                                   .value = value_of_text((struct qres_cell){
                                       (const uint8_t *)time, size})};
        RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, cell));
    }
    return write_cells(query, (row->origin & ORIGINAL_TIMELESS) != 0
                                  ? INT64_MIN
                                  : row->time_ns);
}

static int write_series_row(struct archive_query *query,
                            const struct original_row *row) {
    const struct query_part *part = &query->parts.items[row->snapshot];
    const struct name_table *tags =
        &query->snapshots[row->snapshot].schema.tags;
    struct query_cell cell = {.value = value_of_integer(row->time_ns)};
    struct qres_cell rest = row->bytes;
    struct series_key_reader reader;
    struct series_tag tag;

    RETURN_IF_ERROR(begin_cells(query, part));
    RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, cell));
    (void)original_row_take(&rest, &cell.value);
    reader.rest = cell.value.text;
    RETURN_IF_ERROR(ARRAY_RESIZE(&query->texts, reader.rest.size));
    for (size_t at = 0; series_key_next(&reader, &tag); at += tag.value.size) {
        uint32_t number = name_table_find(tags, tag.name);

        /* A tag that first appeared after the query began has no column. */
        if (number != NAME_NONE) {
            cell.column = part->columns.items[number];
            cell.value.text = (struct qres_cell){
                memcpy(query->texts.items + at, tag.value.text, tag.value.size),
                tag.value.size};
            RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, cell));
        }
    }
    while (rest.size != 0) {
        uint32_t field = original_row_take(&rest, &cell.value);

        cell.column = part->columns.items[tags->count + field];
        RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, cell));
    }
    return write_cells(query, row->time_ns);
}

static int write_original(struct row_sink *sink,
                          const struct original_row *row) {
    struct archive_query *query = (struct archive_query *)sink;
    const struct day_plan *day;

    if (row->origin == ORIGINAL_SERIES) {
        return write_series_row(query, row);
    }
    day = &query->snapshots[row->snapshot]
               .plans[row->origin & ~ORIGINAL_TIMELESS];
    return day->is_verbatim ? query_writer_line(&query->writer, row->bytes,
                                                (uint32_t)day->columns.count)
                            : write_table_row(query, day, row);
}

/* ---- columns ------------------------------------------------------------ */

static bool has_rows_in_range(const struct archive_query *query) {
    bool has_rows = false;

    for (size_t i = 0; i < query->parts.count; i++) {
        const struct stream_snapshot *snapshot = &query->snapshots[i];

        has_rows |= snapshot->has_series_in_range;
        for (size_t k = 0; k < snapshot->paths.count; k++) {
            has_rows |= snapshot->plans[k].steps.count != 0;
        }
    }
    return has_rows;
}

/* The name of a measurement comes before its own tags and columns. */
static void begin_source(struct archive_query *query,
                         const struct query_part *part) {
    query_columns_next_source(&query->columns);
    if (part->measurement[0] != '\0') {
        (void)column_union_take(&query->columns.names,
                                qres_cell_of("measurement"), NAMES_EXACT);
    }
}

static int add_series_columns(struct archive_query *query, enum query_role role,
                              bool takes_all) {
    for (size_t i = 0; i < query->parts.count; i++) {
        struct query_part *part = &query->parts.items[i];
        const struct stream_snapshot *snapshot = &query->snapshots[i];
        const struct segment_summary *schema = &snapshot->schema;
        const struct name_table *names;

        if (!snapshot->has_series_in_range &&
            (!takes_all || snapshot->scan == NULL ||
             snapshot->scan->schema.row_count == 0)) {
            continue;
        }
        names = role == QUERY_TAG ? &schema->tags : &schema->fields;
        begin_source(query, part);
        query_columns_name_time(&query->columns, qres_cell_of("time"),
                                qres_cell_of(""));
        for (uint32_t k = 0; k < names->count; k++) {
            uint32_t column =
                query_columns_add(&query->columns, name_table_at(names, k),
                                  qres_cell_of(""), role,
                                  role == QUERY_TAG ? 1u << SERIES_STRING
                                                    : summary_types(schema, k));

            RETURN_IF_ERROR(ARRAY_PUSH(&part->columns, column));
        }
    }
    return QRES_OK;
}

/*
 * Sources without rows in the range add columns only if no other has any, or
 * if the request may name them.
 */
static int add_columns(struct archive_query *query) {
    struct query_columns *columns = &query->columns;
    bool takes_all = query->request.columns != NULL ||
                     query->request.where_count != 0 ||
                     !has_rows_in_range(query);

    RETURN_IF_ERROR(query_columns_open(columns));
    if (query->parts.count > 1) {
        query->measurement_column =
            query_columns_add(columns, qres_cell_of("measurement"),
                              qres_cell_of(""), QUERY_TAG, 1u << SERIES_STRING);
    }
    RETURN_IF_ERROR(add_series_columns(query, QUERY_TAG, takes_all));
    for (size_t i = 0; i < query->parts.count; i++) {
        for (size_t k = 0; k < query->snapshots[i].paths.count; k++) {
            struct day_plan *day = &query->snapshots[i].plans[k];

            if (takes_all || day->steps.count != 0) {
                begin_source(query, &query->parts.items[i]);
                query_columns_add_day(columns, &day->file);
            }
        }
    }
    return add_series_columns(query, QUERY_FIELD, takes_all);
}

/* Skips a file that has none of the selected values. */
static int select_day_columns(const struct query_columns *columns,
                              struct day_plan *day) {
    struct u32_array *selected = &day->columns;
    bool has_value = !query_columns_need_value(columns);

    for (uint32_t i = 0; i < day->file.columns.count; i++) {
        uint32_t column = day->file.columns.items[i].column;

        if (i == 0 || columns->of[column].is_needed) {
            has_value |= query_columns_is_value(columns, column);
            day->is_verbatim &= columns->of[column].position == selected->count;
            RETURN_IF_ERROR(ARRAY_PUSH(selected, i));
        }
    }
    day->steps.count = has_value ? day->steps.count : 0;
    return QRES_OK;
}

/* The scan applies the conditions on tags, and skips unneeded fields. */
static int narrow_scan(const struct archive_query *query,
                       struct query_part *part, struct series_scan *scan) {
    const struct segment_summary *schema = &scan->schema;
    struct series_filter *filter = &scan->filter;

    filter->tags = part->tags;
    filter->fields = &part->fields;
    for (size_t i = 0; i < query->request.where_count; i++) {
        uint32_t column = query->conditions[i].column;

        if ((query->columns.of[column].roles & QUERY_TAG) != 0 &&
            (part->measurement[0] == '\0' ||
             column != query->measurement_column)) {
            part->tags[filter->tag_count++] = query->conditions[i].tag;
        }
    }
    for (uint32_t i = 0; i < schema->fields.count; i++) {
        uint32_t column = part->columns.items[schema->tags.count + i];

        if (query->columns.of[column].is_needed &&
            name_table_add(&part->fields, name_table_at(&schema->fields, i)) ==
                NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static int narrow_snapshot(struct archive_query *query, size_t index) {
    const struct query_request *request = &query->request;
    struct stream_snapshot *snapshot = &query->snapshots[index];

    for (size_t i = 0; i < snapshot->paths.count; i++) {
        snapshot->plans[i].is_verbatim =
            index == 0 && request->form == QRES_CSV &&
            !request->escapes_formulas && request->where_count == 0 &&
            query->columns.time_alias == 0;
        RETURN_IF_ERROR(
            select_day_columns(&query->columns, &snapshot->plans[i]));
    }
    return snapshot->has_series_in_range && !snapshot->is_hourly
               ? narrow_scan(query, &query->parts.items[index], snapshot->scan)
               : QRES_OK;
}

int export_sink_open(struct archive_query *query, const char **parameter) {
    char option[16];

    query->sink.put_original = write_original;
    RETURN_IF_ERROR(add_columns(query));
    query->has_columns =
        query->columns.count > 1 || query->columns.has_time_name;
    if (!query->has_columns) {
        query->request.columns = NULL;
        query->request.where_count = 0;
    }
    *parameter = "columns";
    (void)snprintf(option, sizeof option, "%scolumns", query->request.prefix);
    RETURN_IF_ERROR(query_columns_finish(&query->columns,
                                         query->request.columns, option,
                                         &query->control.fault));
    *parameter = "where";
    RETURN_IF_ERROR(query_conditions_resolve(query));
    for (size_t i = 0; i < query->parts.count; i++) {
        RETURN_IF_ERROR(narrow_snapshot(query, i));
    }
    return QRES_OK;
}
