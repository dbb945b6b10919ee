/*
 * archive_query.c: turns the request for an export into a read of snapshots.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <stdio.h>
#include <stdlib.h>

#include "archive_query.h"
#include "databases.h"
#include "row_delivery.h"
#include "row_time.h"
#include "series_scan.h"
#include "series_store.h"
#include "state_file.h"
#include "stream_snapshot.h"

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
    return QRES_OK;
}

static int add_measurements(struct archive_query *query, const char *stream) {
    struct qres_buffer text = {0};
    int result = state_file_read(
        STATE_PATH("%s/archive/%s/measurements", query->request.state, stream),
        &text, &query->control.fault);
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
        return fault_set(&query->control.fault, QRES_E_FOUND, "no such stream");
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
               : fault_set(&query->control.fault, QRES_E_ARG,
                           "invalid %s%s value '%.60s': expected a time such "
                           "as 2025-06-01T12:00:00Z, or seconds or "
                           "milliseconds since 1970",
                           request->prefix, name, text);
}

static int find_range(struct archive_query *query, const char **parameter) {
    const struct query_request *request = &query->request;
    const struct query_part *own = &query->parts.items[0];

    query->range = (struct query_range){{INT64_MIN, true}, {INT64_MAX, true}};
    if (request->last_s != 0) {
        struct time_zone *zone;
        bool knows_zone;

        RETURN_IF_ERROR(query_time_zone(&zone, request->state, own->stream,
                                        &query->control.fault));
        knows_zone = zone != NULL || query->parts.count > 1 ||
                     query->summarised[0] != '\0' ||
                     series_store_exists(request->state, own->stream);
        time_zone_close(zone);
        query->range.from = query_time_since(
            request->state, knows_zone ? NULL : own->stream, request->last_s);
    }
    *parameter = "from";
    RETURN_IF_ERROR(
        read_bound(query, *parameter, request->from, &query->range.from));
    *parameter = "to";
    return read_bound(query, *parameter, request->to, &query->range.to);
}

/* ---- the query ---------------------------------------------------------- */

static int open_part(struct archive_query *query, size_t index) {
    const struct snapshot_request request = {
        .state = query->request.state,
        .stream = query->parts.items[index].stream,
        .log = query->parts.count > 1 ? &query->log : NULL};
    const struct original_request originals = {
        .range = &query->range,
        .infers_types = query->request.form != QRES_CSV,
        .summarised = query->summarised[0] != '\0' ? query->summarised : NULL};
    struct stream_snapshot *snapshot = &query->snapshots[index];

    RETURN_IF_ERROR(stream_snapshot_open_originals(
        snapshot, request, &originals, &query->control));
    if (index == 0 && snapshot->is_missing) {
        return fault_set(&query->control.fault, QRES_E_FOUND, "no such stream");
    }
    /* A source may have fed hundreds of measurements. */
    for (size_t i = 0; index != 0 && i < snapshot->paths.count; i++) {
        day_plan_suspend(&snapshot->plans[i]);
    }
    if (snapshot->scan != NULL && snapshot->scan->schema.row_count != 0 &&
        snapshot->scan->schema.last_ns > query->last_series_ns) {
        query->last_series_ns = snapshot->scan->schema.last_ns;
    }
    if (snapshot->has_series_in_range &&
        snapshot->schema.time_digits > query->writer.time_digits) {
        query->writer.time_digits = (snapshot->schema.time_digits + 2) / 3 * 3;
    }
    return query->control.fault.result;
}

static int open_export(struct archive_query *query, const char **parameter) {
    *parameter = "where";
    RETURN_IF_ERROR(query_conditions_parse(query));
    RETURN_IF_ERROR(find_parts(query));
    RETURN_IF_ERROR(find_range(query, parameter));
    query->snapshots = calloc(query->parts.count + 1, sizeof *query->snapshots);
    if (query->snapshots == NULL) {
        return QRES_E_MEMORY;
    }
    if (query->parts.count > 1) {
        RETURN_IF_ERROR(series_log_read(&query->log, query->request.state, NULL,
                                        &query->control.fault));
    }
    for (size_t i = 0; i < query->parts.count; i++) {
        if (i == 0 ||
            query_conditions_allow(query, query->parts.items[i].measurement)) {
            RETURN_IF_ERROR(open_part(query, i));
        }
    }
    return export_sink_open(query, parameter);
}

static int return_fault(const struct archive_query *query, int result,
                        struct fault *fault) {
    if (fault->result == QRES_OK) {
        *fault = query->control.fault;
    }
    return fault_code(fault, result);
}

int archive_query_open(struct archive_query **query,
                       const struct query_request *request,
                       const char **parameter, struct fault *fault) {
    QRES_ASSERT(request->write != NULL);
    QRES_ASSERT(request->from == NULL || request->last_s == 0);
    (void)row_delivery_sync(request->state, &(struct fault){0});
    *query = malloc(sizeof **query);
    if (*query == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    **query = (struct archive_query){
        .request = *request,
        .measurement_column = QUERY_NO_COLUMN,
        .last_series_ns = INT64_MIN,
        .control.records_damage = request->records_damage,
        .writer = {.columns = &(*query)->columns,
                   .form = request->form,
                   .escapes_formulas = request->escapes_formulas,
                   .write = request->write,
                   .context = request->context,
                   .fault = &(*query)->control.fault}};
    return return_fault(*query, open_export(*query, parameter), fault);
}

int archive_query_run(struct archive_query *query, struct query_counts *counts,
                      struct fault *fault) {
    struct query_writer *writer = &query->writer;
    const struct row_request rows = {&query->sink, .control = &query->control};
    int result = query_writer_open(writer);

    if (result == QRES_OK) {
        result = stream_snapshot_read_originals(query->snapshots,
                                                query->parts.count, &rows);
    }
    if (result == QRES_OK && query->has_columns) {
        result = query_writer_finish(writer);
    }
    *counts = (struct query_counts){writer->row_count, 0};
    for (size_t i = 0; i < query->parts.count; i++) {
        for (size_t k = 0; k < query->snapshots[i].paths.count; k++) {
            counts->timeless_rows += query->snapshots[i].plans[k].timeless_rows;
        }
    }
    return result != QRES_OK ? return_fault(query, result, fault) : QRES_OK;
}

bool archive_query_latest(const struct archive_query *query, char *out,
                          size_t size) {
    char printed[BATCH_TEXT_SIZE];
    struct query_latest latest;
    struct qres_cell text;

    query_time_latest(&latest, query->request.state,
                      query->parts.items[0].stream);
    text = (struct qres_cell){latest.text.data, latest.text.size};
    if (query->last_series_ns != INT64_MIN &&
        (latest.format[0] == '\0' ||
         qres_moment_utc(&latest.moment) < query->last_series_ns)) {
        text = (struct qres_cell){
            (const uint8_t *)printed,
            query_print_time(query->last_series_ns, 0, printed)};
    }
    if (text.size != 0) {
        (void)snprintf(out, size, "%.*s", (int)text.size,
                       (const char *)text.text);
    }
    qres_buffer_free(&latest.text);
    return text.size != 0;
}

void archive_query_close(struct archive_query *query) {
    if (query == NULL) {
        return;
    }
    query_writer_close(&query->writer);
    query_columns_free(&query->columns);
    for (size_t i = 0; query->snapshots != NULL && i < query->parts.count;
         i++) {
        stream_snapshot_close(&query->snapshots[i]);
        ARRAY_FREE(&query->parts.items[i].columns);
        name_table_free(&query->parts.items[i].fields);
    }
    free(query->snapshots);
    series_log_free(&query->log);
    ARRAY_FREE(&query->cells);
    ARRAY_FREE(&query->texts);
    qres_buffer_free(&query->room);
    ARRAY_FREE(&query->parts);
    free(query);
}
