/*
 * query_plan.c: finds the streams, files and columns of a query.
 *
 * Module: query/engine.
 */
#include <stdio.h>

#include "databases.h"
#include "query_engine_private.h"
#include "series_scan.h"
#include "series_store.h"
#include "state_file.h"
#include "stream_catalog.h"

#define FIRST_DAY "0000-00-00"
#define LAST_DAY  "9999-99-99"
/* Opening a file compresses its logged rows, so the last ones stay open. */
#define OPEN_FILE_COUNT 4

/* ---- parts -------------------------------------------------------------- */

static bool has_part(const struct archive_query *query, const char *stream) {
    for (size_t i = 0; i < query->parts.count; i++) {
        if (strcmp(query->parts.items[i].stream, stream) == 0) {
            return true;
        }
    }
    return false;
}

static int add_part(struct archive_query *query, const char *stream) {
    struct query_part *part;

    RETURN_IF_ERROR(ARRAY_PUSH(&query->parts, (struct query_part){0}));
    part = &query->parts.items[query->parts.count - 1];
    memcpy(part->stream, stream, strlen(stream) + 1);
    if (query->parts.count > 1) {
        (void)stream_name_measurement(stream, part->measurement);
    }
    return query_time_zone(&part->zone, query->request.state, stream,
                           query->fault);
}

static int add_measurements(struct archive_query *query, const char *stream) {
    struct qres_buffer text = {0};
    int result = state_file_read(
        STATE_PATH("%s/archive/%s/measurements", query->request.state, stream),
        &text, query->fault);
    const char *name;
    size_t at = 0;

    while (result == QRES_OK && (name = state_file_line(&text, &at)) != NULL) {
        if (stream_name_is_stored(name) && !has_part(query, name)) {
            result = add_part(query, name);
        }
    }
    qres_buffer_free(&text);
    return result;
}

static int find_parts(struct archive_query *query) {
    char stream[STREAM_NAME_SIZE];
    const char *suffix;
    int result;

    if (!database_resolve_stream(query->request.state, query->request.stream,
                                 stream)) {
        return fault_set(query->fault, QRES_E_FOUND, "no such stream");
    }
    suffix = strrchr(stream, '.');
    if (suffix != NULL && strcmp(suffix, ".hours") == 0) {
        memcpy(query->summarised, stream, (size_t)(suffix - stream));
        if (!series_store_exists(query->request.state, query->summarised)) {
            query->summarised[0] = '\0';
        }
    }
    result = add_part(query, stream);
    return result == QRES_OK ? add_measurements(query, stream) : result;
}

/* ---- the range ---------------------------------------------------------- */

static int read_bound(struct archive_query *query, const char *name,
                      const char *text, struct query_bound *bound) {
    const struct query_request *request = &query->request;

    return text == NULL || query_time_bound(bound, text, request->state,
                                            query->parts.items[0].stream)
               ? QRES_OK
               : fault_set(query->fault, QRES_E_ARG,
                           "invalid %s%s value '%.60s': expected a time such "
                           "as 2025-06-01T12:00:00Z, or seconds or "
                           "milliseconds since 1970",
                           request->prefix, name, text);
}

static int find_range(struct archive_query *query, const char **parameter) {
    const struct query_request *request = &query->request;
    const struct query_part *own = &query->parts.items[0];
    int result;

    query->range = (struct query_range){{INT64_MIN, true}, {INT64_MAX, true}};
    if (request->last_s != 0) {
        bool knows_zone = own->zone != NULL || query->parts.count > 1 ||
                          query->summarised[0] != '\0' ||
                          series_store_exists(request->state, own->stream);

        query->range.from = query_time_since(
            request->state, knows_zone ? NULL : own->stream, request->last_s);
    }
    *parameter = "from";
    result = read_bound(query, *parameter, request->from, &query->range.from);
    if (result == QRES_OK) {
        *parameter = "to";
        result = read_bound(query, *parameter, request->to, &query->range.to);
    }
    return result;
}

/* ---- files -------------------------------------------------------------- */

/* Errors of the file become its damage, which its last step reports. */
static void add_steps(struct archive_query *query, struct query_day *day) {
    struct query_step step = {.day = (uint32_t)(day - query->days.items)};
    size_t step_count = query->steps.count; /* up to the last one in range */
    uint64_t timeless_rows = 0;             /* after that one */
    struct day_reader reader;
    struct day_bounds group;

    (void)day_reader_open(&reader, &day->file,
                          (struct day_selection){.is_time_only = true,
                                                 .is_typed = true,
                                                 .skips_damage = true});
    day->before = reader.clock.previous;
    while (day_reader_bounds(&reader, &group)) {
        bool is_in_range =
            query_range_overlaps(&query->range, group.first, group.last);

        if (!is_in_range && day->selection.end_row == 0) {
            day->selection.first_row = group.end_row;
            day->before = reader.clock.previous;
            query->timeless_rows += group.timeless_rows;
            continue;
        }
        step.end_row = group.end_row;
        step.floor_ns = is_in_range ? group.first.utc_ns : INT64_MAX;
        (void)fault_code(&reader.fault, ARRAY_PUSH(&query->steps, step));
        timeless_rows += group.timeless_rows;
        if (is_in_range) {
            day->selection.end_row = group.end_row;
            step_count = query->steps.count;
            timeless_rows = 0;
        }
    }
    query->steps.count = step_count;
    query->timeless_rows += timeless_rows;
    day_reader_close(&reader);
}

static int add_file(struct archive_query *query, size_t part, size_t index) {
    size_t count = query->days.count;
    const struct query_step end = {(uint32_t)count, UINT64_MAX, INT64_MAX};
    struct query_day *day;

    if (count >= OPEN_FILE_COUNT) {
        day_file_close(&query->days.items[count - OPEN_FILE_COUNT].file);
    }
    RETURN_IF_ERROR(ARRAY_PAD(&query->days, count + 1));
    day = &query->days.items[count];
    day->part = (uint32_t)part;
    day->selection.skips_damage = true;
    day->file.path = query->parts.items[part].files.paths[index];
    day->file.zone = query->parts.items[part].zone;
    if (day_file_describe(&day->file, query->request.form != QRES_CSV)) {
        add_steps(query, day);
    }
    return ARRAY_PUSH(&query->steps, end);
}

/* Without a day in the range, the latest one may have to name the columns. */
static int survey_files(struct archive_query *query, size_t index) {
    const struct query_range *range = &query->range;
    struct archive_list *files = &query->parts.items[index].files;
    size_t before = query->days.count;
    char first[ARCHIVE_DAY_SIZE];
    char last[ARCHIVE_DAY_SIZE];
    struct fault fault = {0};
    int result = archive_list(files, query->request.state,
                              query->parts.items[index].stream, FIRST_DAY,
                              LAST_DAY, &fault);

    if (result != QRES_OK) {
        return result == QRES_E_FOUND &&
                       (index != 0 || query->summarised[0] != '\0')
                   ? QRES_OK
                   : fault_set(query->fault, result, "%s", fault.reason);
    }
    /* A time zone can put a row into the file of the next or previous day. */
    archive_day_of(series_seconds(range->from.time_ns) - QUERY_DAY_S, first);
    archive_day_of(series_seconds(range->to.time_ns) + QUERY_DAY_S, last);
    for (size_t i = 0; i < files->count && result == QRES_OK; i++) {
        const char *day = strrchr(files->paths[i], '/') + 1;

        if ((range->from.time_ns <= 1 - INT64_MAX ||
             strncmp(day, first, ARCHIVE_DAY_SIZE - 1) >= 0) &&
            (range->to.time_ns == INT64_MAX ||
             strncmp(day, last, ARCHIVE_DAY_SIZE - 1) <= 0)) {
            result = add_file(query, index, i);
        }
    }
    return result == QRES_OK && files->count != 0 && query->days.count == before
               ? add_file(query, index, files->count - 1)
               : result;
}

static int survey_losses(const struct archive_query *query,
                         const struct query_part *part) {
    const struct query_request *request = &query->request;
    bool is_summarised = part->scan != NULL && query->summarised[0] != '\0';

    return request->losses == NULL
               ? QRES_OK
               : stream_losses_find(
                     request->state,
                     is_summarised ? query->summarised : part->stream,
                     part->scan != NULL ? &part->scan->snapshot : NULL,
                     (struct ns_range){query->range.from.time_ns,
                                       ns_add(query->range.to.time_ns, -1)},
                     request->losses);
}

static int survey_parts(struct archive_query *query) {
    if (query->parts.count > 1) {
        RETURN_IF_ERROR(series_log_read(&query->log, query->request.state, NULL,
                                        query->fault));
    }
    for (size_t i = 0; i < query->parts.count; i++) {
        struct query_part *part = &query->parts.items[i];

        if (i == 0 || query_conditions_allow(query, part->measurement)) {
            RETURN_IF_ERROR(survey_files(query, i));
            RETURN_IF_ERROR(query_series_survey(query, part));
            RETURN_IF_ERROR(survey_losses(query, part));
        }
    }
    return QRES_OK;
}

/* ---- columns ------------------------------------------------------------ */

static bool has_rows_in_range(const struct archive_query *query) {
    bool has_rows = false;

    for (size_t i = 0; i < query->parts.count; i++) {
        has_rows = has_rows || query->parts.items[i].is_in_range;
    }
    for (size_t i = 0; i < query->days.count; i++) {
        has_rows = has_rows || query->days.items[i].selection.end_row != 0;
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
        const struct name_table *names;

        if (part->schema == NULL || !(takes_all || part->is_in_range)) {
            continue;
        }
        names = role == QUERY_TAG ? &part->schema->tags : &part->schema->fields;
        begin_source(query, part);
        query_columns_name_time(&query->columns, qres_cell_of("time"),
                                qres_cell_of(""));
        for (uint32_t k = 0; k < names->count; k++) {
            uint32_t column = query_columns_add(
                &query->columns, name_table_at(names, k), qres_cell_of(""),
                role,
                role == QUERY_TAG ? 1u << SERIES_STRING
                                  : summary_types(part->schema, k));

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
    for (size_t i = 0; i < query->days.count; i++) {
        struct query_day *day = &query->days.items[i];

        if (takes_all || day->selection.end_row != 0) {
            begin_source(query, &query->parts.items[day->part]);
            query_columns_add_day(columns, &day->file);
        }
    }
    return add_series_columns(query, QUERY_FIELD, takes_all);
}

/* Skips a file that has none of the selected values. */
static int select_day_columns(const struct query_columns *columns,
                              struct query_day *day) {
    struct u32_array *selected = &day->selection.columns;
    bool has_value = !query_columns_need_value(columns);

    day->is_prefix = true;
    for (uint32_t i = 0; i < day->file.columns.count; i++) {
        uint32_t column = day->file.columns.items[i].column;

        if (i == 0 || columns->of[column].is_needed) {
            has_value |= query_columns_is_value(columns, column);
            day->is_prefix &= columns->of[column].position == selected->count;
            RETURN_IF_ERROR(ARRAY_PUSH(selected, i));
        }
    }
    day->selection.end_row = has_value ? day->selection.end_row : 0;
    return QRES_OK;
}

static int finish_steps(struct archive_query *query) {
    int64_t floor_ns = INT64_MAX;

    for (size_t i = query->steps.count; i-- > 0;) {
        struct query_step *step = &query->steps.items[i];
        struct query_day *day = &query->days.items[step->day];

        if (step->end_row == UINT64_MAX) {
            RETURN_IF_ERROR(select_day_columns(&query->columns, day));
        } else if (day->selection.end_row != 0 && step->floor_ns < floor_ns) {
            floor_ns = step->floor_ns;
        }
        step->floor_ns = floor_ns;
    }
    return QRES_OK;
}

int query_plan(struct archive_query *query, const char **parameter) {
    char option[16];

    *parameter = "where";
    RETURN_IF_ERROR(query_conditions_parse(query));
    RETURN_IF_ERROR(find_parts(query));
    RETURN_IF_ERROR(find_range(query, parameter));
    RETURN_IF_ERROR(survey_parts(query));
    RETURN_IF_ERROR(add_columns(query));
    query->has_columns =
        query->columns.count > 1 || query->columns.has_time_name;
    if (!query->has_columns) {
        query->request.columns = NULL;
        query->request.where_count = 0;
    }
    *parameter = "columns";
    (void)snprintf(option, sizeof option, "%scolumns", query->request.prefix);
    RETURN_IF_ERROR(query_columns_finish(
        &query->columns, query->request.columns, option, query->fault));
    *parameter = "where";
    RETURN_IF_ERROR(query_conditions_resolve(query));
    return finish_steps(query);
}
