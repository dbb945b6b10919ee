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

static bool report_damage(void *context, const char *reason) {
    struct qres_error error = {.code = QRES_E_DATA};

    (void)snprintf(error.text, sizeof error.text, "%s", reason);
    return query_report_damage(context, &error);
}

/* A scan for the schema keeps quiet, and the one for the rows reports it. */
static bool note_damage(void *context, const char *reason) {
    struct archive_query *query = context;

    query->has_unreported_damage = true;
    return !query->is_running || report_damage(context, reason);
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

static int copy_names(struct name_table *to, const struct name_table *from) {
    for (uint32_t i = 0; i < from->count; i++) {
        if (name_table_add(to, name_table_at(from, i)) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static int name_hour_fields(struct query_part *part) {
    static const char *const names[] = {"column", "decimals", "readings",
                                        "sum",    "last",     "first_s",
                                        "last_s", "change_s", "same_s"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        uint8_t types = i == 0 ? 1u << SERIES_STRING : 1u << SERIES_INTEGER;

        if (name_table_add(&part->fields, qres_cell_of(names[i])) ==
                NAME_NONE ||
            qres_buffer_put(&part->types, &types, 1) != QRES_OK) {
            return QRES_E_MEMORY;
        }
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
    int result = copy_names(&part->tags, &schema->tags);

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
    if (result != QRES_OK || is_hours) {
        return result == QRES_OK ? name_hour_fields(part) : result;
    }
    if (part->is_in_range && digits > query->time_digits) {
        query->time_digits = digits;
    }
    result = copy_names(&part->fields, &schema->fields);
    return result == QRES_OK ? qres_buffer_put(&part->types, schema->types,
                                               schema->fields.count)
                             : result;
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
    result = series_scan_open(&scan, query->request.state, stream, &filter,
                              query->fault);
    if (result != QRES_OK) {
        return result;
    }
    result = take_schema(query, part, series_scan_schema(scan));
    if (query->part_count == 1 && !is_hours && query->request.columns == NULL &&
        !query->has_unreported_damage) {
        query->scan = scan;
    } else {
        series_scan_close(scan);
    }
    return fault_code(query->fault, result);
}

int query_series_add_tags(struct archive_query *query,
                          struct query_part *part) {
    part->tag_columns =
        calloc((size_t)part->tags.count + 1, sizeof *part->tag_columns);
    if (part->tag_columns == NULL) {
        return QRES_E_MEMORY;
    }
    query_columns_name_time(&query->columns, qres_cell_of("time"),
                            qres_cell_of(""));
    for (uint32_t i = 0; i < part->tags.count && query->summarised[0] == '\0';
         i++) {
        part->tag_columns[i] =
            query_columns_add(&query->columns, name_table_at(&part->tags, i),
                              qres_cell_of(""), QUERY_TAG, 1u << SERIES_STRING);
    }
    return QRES_OK;
}

int query_series_add_fields(struct archive_query *query,
                            struct query_part *part) {
    part->field_columns =
        calloc((size_t)part->fields.count + 1, sizeof *part->field_columns);
    if (part->field_columns == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < part->fields.count; i++) {
        part->field_columns[i] = query_columns_add(
            &query->columns, name_table_at(&part->fields, i), qres_cell_of(""),
            QUERY_FIELD, part->types.data[i]);
    }
    return QRES_OK;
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
    for (uint32_t i = 0; i < part->fields.count; i++) {
        if (query->columns.of[part->field_columns[i]].is_needed &&
            name_table_add(&query->scan_fields,
                           name_table_at(&part->fields, i)) == NAME_NONE) {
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

static int add_tags(struct archive_query *query, const struct query_part *part,
                    struct qres_cell key) {
    struct query_cell cell = {.value.type = SERIES_STRING};
    struct series_key_reader reader;
    struct series_tag tag;
    uint8_t *text;
    int result;

    query->texts.size = 0;
    result = qres_buffer_put(&query->texts, NULL, key.size);
    text = query->texts.data;
    reader.rest = key;
    while (result == QRES_OK && series_key_next(&reader, &tag)) {
        uint32_t number = name_table_find(&part->tags, tag.name);

        if (number != NAME_NONE) {
            memcpy(text, tag.value.text, tag.value.size);
            cell.column = part->tag_columns[number];
            cell.value.text = (struct qres_cell){text, tag.value.size};
            text += tag.value.size;
            result = qres_buffer_put(&query->cells, &cell, sizeof cell);
        }
    }
    return result;
}

/* A tag or field that first appeared after the query began has no column. */
int query_series_cells(struct archive_query *query,
                       const struct query_part *part,
                       const struct series_row *row) {
    struct query_cell cell = {
        .is_time = true,
        .value = {.type = SERIES_INTEGER, .integer = row->time_ns}};
    int result = qres_buffer_put(&query->cells, &cell, sizeof cell);

    if (result == QRES_OK) {
        result = add_tags(query, part, row->key);
    }
    for (size_t i = 0; i < row->field_count && result == QRES_OK; i++) {
        const struct series_field *field = &row->fields[i];
        uint32_t number = name_table_find(&part->fields, field->name);

        if (number != NAME_NONE && field->value.type != SERIES_NULL) {
            cell = (struct query_cell){.column = part->field_columns[number],
                                       .value = field->value};
            result = qres_buffer_put(&query->cells, &cell, sizeof cell);
        }
    }
    return result;
}
