/*
 * query_series.c: the series rows of a query, and their hourly summaries.
 *
 * Module: query/engine.
 */
#include <stdio.h>

#include "analysis_hourly.h"
#include "query_engine_private.h"
#include "series_scan.h"
#include "series_store.h"
#include "text_csv.h"

static bool note_damage(void *context, const char *reason) {
    struct qres_error error = {.code = QRES_E_DATA};

    (void)snprintf(error.text, sizeof error.text, "%s", reason);
    return query_report_damage(context, &error);
}

static int name_hour_fields(struct segment_summary *schema) {
    struct qres_cell names = qres_cell_of(HOURS_FIELDS);
    struct qres_cell name;

    for (uint32_t i = 0; qres_row_next_cell(&names, ',', &name); i++) {
        if (summary_add_field(schema, name) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        summary_field(schema, i)
            ->counts[i == 0 ? SERIES_STRING : SERIES_INTEGER] = 1;
    }
    return QRES_OK;
}

int query_series_survey(struct archive_query *query, struct query_part *part) {
    const struct series_filter filter = {
        .from_ns = query->range.from.time_ns,
        .to_ns = query->range.to.time_ns,
        .on_damage = note_damage,
        .context = query,
        .log = query->parts.count > 1 ? &query->log : NULL};
    bool is_hours = query->summarised[0] != '\0';
    const char *stream = is_hours ? query->summarised : part->stream;
    const struct segment_summary *rows;

    if (!series_store_exists(query->request.state, stream)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(series_scan_open(&part->scan, query->request.state, stream,
                                     &filter, query->fault));
    rows = &part->scan->schema;
    part->is_in_range = part->scan->snapshot.damage.count != 0;
    if (rows->row_count != 0) {
        part->is_in_range |=
            rows->last_ns >= filter.from_ns &&
            ns_add(rows->first_ns, is_hours ? -HOUR_NS : 0) < filter.to_ns;
        if (rows->last_ns > query->last_series_ns) {
            query->last_series_ns = rows->last_ns;
        }
    } else if (!part->is_in_range) {
        return QRES_OK;
    }
    part->schema = is_hours ? &query->hours_schema : rows;
    if (part->is_in_range && part->schema->time_digits > query->time_digits) {
        query->time_digits = (rows->time_digits + 2) / 3 * 3;
    }
    return is_hours ? name_hour_fields(&query->hours_schema) : QRES_OK;
}

/* ---- rows --------------------------------------------------------------- */

/* The scan applies the conditions on tags, and skips unneeded fields. */
static int narrow_scan(const struct archive_query *query,
                       const struct query_part *part, struct series_tag *tags,
                       struct name_table *fields) {
    const struct segment_summary *schema = part->schema;
    struct series_filter *filter = &part->scan->filter;

    filter->tags = tags;
    filter->fields = fields;
    for (size_t i = 0; i < query->request.where_count; i++) {
        uint32_t column = query->conditions[i].column;

        if ((query->columns.of[column].roles & QUERY_TAG) != 0 &&
            (part->measurement[0] == '\0' ||
             column != query->measurement_column)) {
            tags[filter->tag_count++] = query->conditions[i].tag;
        }
    }
    for (uint32_t i = 0; i < schema->fields.count; i++) {
        uint32_t column = part->columns.items[schema->tags.count + i];

        if (query->columns.of[column].is_needed &&
            name_table_add(fields, name_table_at(&schema->fields, i)) ==
                NAME_NONE) {
            return fault_memory(query->fault);
        }
    }
    return QRES_OK;
}

int query_series_read(struct archive_query *query, struct query_part *part,
                      series_row_put *put, void *context) {
    struct series_tag tags[QUERY_WHERE_MAX];
    struct name_table fields = {0};
    const struct series_row *row = NULL;
    int result;

    if (query->summarised[0] != '\0') {
        return series_hours_read(query->request.state, query->summarised,
                                 &part->scan->filter, put, context,
                                 query->fault);
    }
    result = narrow_scan(query, part, tags, &fields);
    while (result == QRES_OK &&
           (result = series_scan_next(part->scan, &row, query->fault)) ==
               QRES_OK &&
           row != NULL) {
        result = put(context, row, query->fault);
    }
    series_scan_close(part->scan);
    part->scan = NULL;
    name_table_free(&fields);
    return result;
}

/* A tag that first appeared after the query began has no column. */
static int add_named_cell(struct archive_query *query,
                          const struct query_part *part, bool is_tag,
                          struct series_field field) {
    const struct segment_summary *schema = part->schema;
    uint32_t number =
        name_table_find(is_tag ? &schema->tags : &schema->fields, field.name);
    struct query_cell cell = {.value = field.value};

    if (number == NAME_NONE) {
        return QRES_OK;
    }
    cell.column =
        part->columns.items[(is_tag ? 0 : schema->tags.count) + number];
    return ARRAY_PUSH(&query->cells, cell);
}

int query_series_cells(struct archive_query *query,
                       const struct query_part *part,
                       const struct series_row *row) {
    const struct query_cell time = {.value = value_of_integer(row->time_ns)};
    struct series_key_reader reader;
    struct series_tag tag;

    RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, time));
    RETURN_IF_ERROR(ARRAY_RESIZE(&query->texts, row->key.size));
    reader.rest = row->key;
    for (size_t at = 0; series_key_next(&reader, &tag); at += tag.value.size) {
        tag.value.text =
            memcpy(query->texts.items + at, tag.value.text, tag.value.size);
        RETURN_IF_ERROR(add_named_cell(
            query, part, true,
            (struct series_field){tag.name, value_of_text(tag.value)}));
    }
    for (size_t i = 0; i < row->field_count; i++) {
        RETURN_IF_ERROR(add_named_cell(query, part, false, row->fields[i]));
    }
    return QRES_OK;
}
