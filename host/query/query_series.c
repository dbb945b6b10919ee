/*
 * query_series.c: the series rows of a query, and their hourly summaries.
 *
 * Module: query.
 */
#include <stdio.h>
#include <stdlib.h>

#include "query_state.h"
#include "series_hours.h"
#include "series_store.h"

/* A scan for the schema keeps quiet, and the one for the rows reports it. */
static bool note_damage(void *context, const char *reason) {
    struct archive_query *query = context;
    struct qres_error error = {.code = QRES_E_DATA};

    (void)snprintf(error.text, sizeof error.text, "%s", reason);
    query->has_unreported_damage = true;
    return !query->is_running || query_report_damage(query, &error);
}

/*
 * The scan applies the conditions on tags. Before the columns are known, all
 * conditions are assumed to be such.
 */
static struct series_filter make_filter(struct archive_query *query,
                                        const struct query_part *part) {
    struct series_filter filter = {.from_ns = query->range.from.time_ns,
                                   .to_ns = query->range.to.time_ns,
                                   .tags = query->scan_tags,
                                   .on_damage = note_damage,
                                   .context = query};

    for (size_t i = 0; i < query->request.where_count; i++) {
        const struct query_condition *condition = &query->conditions[i];

        if (!query->is_running ||
            ((query->columns.of[condition->column].roles & QUERY_TAG) != 0 &&
             (part->measurement[0] == '\0' ||
              condition->column != query->measurement_column))) {
            query->scan_tags[filter.tag_count++] = condition->tag;
        }
    }
    return filter;
}

/* ---- columns ------------------------------------------------------------ */

static int add_part_name(struct part_names *to, struct qres_cell name,
                         uint8_t types) {
    return name_table_add(&to->names, name) == NAME_NONE
               ? QRES_E_MEMORY
               : ARRAY_PUSH(&to->of, (struct part_name){0, types});
}

static int name_hour_fields(struct query_part *part) {
    static const char *const names[] = {"column", "decimals", "readings",
                                        "sum",    "last",     "first_s",
                                        "last_s", "change_s", "same_s"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        uint8_t types = i == 0 ? 1u << SERIES_STRING : 1u << SERIES_INTEGER;

        RETURN_IF_ERROR(
            add_part_name(&part->fields, qres_cell_of(names[i]), types));
    }
    return QRES_OK;
}

static int take_schema(struct archive_query *query, struct query_part *part,
                       const struct series_schema *schema) {
    const int64_t hour_ns = 3600 * SERIES_SECOND_NS;
    bool is_hours = query->summarised[0] != '\0';
    struct query_instant first = {schema->first_ns, schema->first_ns};
    const struct query_instant last = {schema->last_ns, schema->last_ns};
    unsigned digits = (schema->time_digits + 2) / 3 * 3;

    if (is_hours && first.utc_ns > INT64_MIN + hour_ns) {
        first.utc_ns = first.clock_ns = first.utc_ns - hour_ns;
    }
    part->has_series = schema->has_rows || query->has_unreported_damage;
    part->is_in_range =
        query->has_unreported_damage ||
        (schema->has_rows && query_range_overlaps(&query->range, first, last));
    if (schema->has_rows && schema->last_ns > query->last_series_ns) {
        query->last_series_ns = schema->last_ns;
    }
    for (uint32_t i = 0; i < schema->tags.count; i++) {
        RETURN_IF_ERROR(add_part_name(
            &part->tags, name_table_at(&schema->tags, i), 1u << SERIES_STRING));
    }
    if (is_hours) {
        return name_hour_fields(part);
    }
    if (part->is_in_range && digits > query->time_digits) {
        query->time_digits = digits;
    }
    for (uint32_t i = 0; i < schema->fields.count; i++) {
        RETURN_IF_ERROR(add_part_name(&part->fields,
                                      name_table_at(&schema->fields, i),
                                      schema->types[i]));
    }
    return QRES_OK;
}

int query_series_survey(struct archive_query *query, struct query_part *part) {
    const struct series_filter filter = make_filter(query, part);
    bool is_hours = query->summarised[0] != '\0';
    const char *stream = is_hours ? query->summarised : part->stream;
    struct series_scan *scan = NULL;
    int result;

    if (!series_store_exists(query->request.state, stream)) {
        return QRES_OK;
    }
    query->has_unreported_damage = false;
    RETURN_IF_ERROR(series_scan_open(&scan, query->request.state, stream,
                                     &filter, query->fault));
    result = take_schema(query, part, series_scan_schema(scan));
    if (query->parts.count == 1 && !is_hours &&
        query->request.columns == NULL && !query->has_unreported_damage) {
        query->scan = scan;
    } else {
        series_scan_close(scan);
    }
    return fault_code(query->fault, result);
}

/* ---- rows --------------------------------------------------------------- */

static int open_scan(struct archive_query *query,
                     const struct query_part *part) {
    struct series_filter filter = make_filter(query, part);

    if (query->scan != NULL && filter.tag_count == query->request.where_count) {
        return QRES_OK;
    }
    series_scan_close(query->scan);
    query->scan = NULL;
    name_table_free(&query->scan_fields);
    for (uint32_t i = 0; i < part->fields.of.count; i++) {
        if (query->columns.of[part->fields.of.items[i].column].is_needed &&
            name_table_add(&query->scan_fields,
                           name_table_at(&part->fields.names, i)) ==
                NAME_NONE) {
            return fault_code(query->fault, QRES_E_MEMORY);
        }
    }
    filter.fields = &query->scan_fields;
    return series_scan_open(&query->scan, query->request.state, part->stream,
                            &filter, query->fault);
}

int query_series_read(struct archive_query *query,
                      const struct query_part *part, series_row_put *put,
                      void *context) {
    const struct series_row *row = NULL;
    int result;

    if (query->summarised[0] != '\0') {
        struct series_filter filter = make_filter(query, part);

        filter.tag_count = 0; /* the summaries have no tags */
        return series_hours_read(query->request.state, query->summarised,
                                 &filter, put, context, query->fault);
    }
    result = open_scan(query, part);
    while (result == QRES_OK &&
           (result = series_scan_next(query->scan, &row, query->fault)) ==
               QRES_OK &&
           row != NULL) {
        result = put(context, row, query->fault);
    }
    series_scan_close(query->scan);
    query->scan = NULL;
    return result;
}

/* A tag or field that first appeared after the query began has no column. */
static int add_named_cell(struct archive_query *query,
                          const struct part_names *names,
                          struct series_field field) {
    uint32_t number = name_table_find(&names->names, field.name);
    struct query_cell cell = {.value = field.value};

    if (number == NAME_NONE || field.value.type == SERIES_NULL) {
        return QRES_OK;
    }
    cell.column = names->of.items[number].column;
    return ARRAY_PUSH(&query->cells, cell);
}

int query_series_cells(struct archive_query *query,
                       const struct query_part *part,
                       const struct series_row *row) {
    const struct query_cell time = {.is_time = true,
                                    .value = value_of_integer(row->time_ns)};
    struct series_key_reader reader;
    struct series_tag tag;

    RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, time));
    RETURN_IF_ERROR(ARRAY_RESIZE(&query->texts, row->key.size));
    reader.rest = row->key;
    for (size_t at = 0; series_key_next(&reader, &tag); at += tag.value.size) {
        tag.value.text =
            memcpy(query->texts.items + at, tag.value.text, tag.value.size);
        RETURN_IF_ERROR(add_named_cell(
            query, &part->tags,
            (struct series_field){tag.name, value_of_text(tag.value)}));
    }
    for (size_t i = 0; i < row->field_count; i++) {
        RETURN_IF_ERROR(add_named_cell(query, &part->fields, row->fields[i]));
    }
    return QRES_OK;
}
