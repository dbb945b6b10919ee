/*
 * iql_catalog.c: finds and opens measurements.
 *
 * Module: influxql. The last snapshot stays open, because planning and
 * execution both need it.
 */
#include "iql_catalog.h"

#include <stdlib.h>

#include "archive_paths.h"
#include "dir_list.h"
#include "stream_name.h"

struct iql_catalog {
    char stream[STREAM_NAME_SIZE];
    struct ns_range range;
    struct stream_snapshot snapshot;
};

void iql_catalog_find(struct iql_query *query, const struct iql_node *pattern,
                      struct name_table *names) {
    struct dir_list streams;
    const char *stream;

    if (pattern != NULL && pattern->kind == IQL_NAME) {
        (void)iql_add_name(query, names, pattern->name);
        return;
    }
    (void)archive_open_streams(&streams, query->request->state,
                               &query->control.fault);
    while ((stream = dir_list_next(&streams)) != NULL) {
        char text[STREAM_NAME_SIZE];
        const struct qres_cell name = {(const uint8_t *)text,
                                       stream_name_unescape(stream, text)};

        if (stream_name_is_stored(stream) && !stream_name_is_internal(stream) &&
            (pattern == NULL || iql_selects(query, pattern, name))) {
            (void)iql_add_name(query, names, name);
        }
    }
    dir_list_close(&streams);
}

void iql_catalog_streams(struct iql_query *query,
                         const struct iql_statement *statement,
                         struct qres_cell measurement,
                         struct name_table *streams) {
    char stream[STREAM_NAME_SIZE];

    (void)statement;
    if (stream_name_escape(measurement, stream)) {
        (void)iql_add_name(query, streams, qres_cell_of(stream));
    }
}

bool iql_catalog_has_files(const struct iql_query *query,
                           struct qres_cell name) {
    const char *state = query->request->state;
    char stream[STREAM_NAME_SIZE];
    struct segment_list segments = {0};
    struct archive_list days = {0};
    struct fault ignored = {0};
    bool has_files =
        stream_name_escape(name, stream) &&
        segment_list_read(&segments, state, stream, &ignored) == QRES_OK &&
        archive_list(&days, state, stream, "0000-00-00", "9999-99-99",
                     &ignored) == QRES_OK &&
        segments.count + days.count != 0;

    segment_list_free(&segments);
    archive_list_free(&days);
    return has_files;
}

struct stream_snapshot *iql_catalog_open(struct iql_query *query,
                                         struct qres_cell name,
                                         struct ns_range range) {
    struct iql_catalog *catalog = query->catalog;
    char stream[STREAM_NAME_SIZE];

    if (!iql_check(query, query_control_check(&query->control)) ||
        !stream_name_escape(name, stream)) {
        return NULL;
    }
    if (catalog != NULL && strcmp(catalog->stream, stream) == 0 &&
        catalog->range.first == range.first &&
        catalog->range.last == range.last) {
        return &catalog->snapshot;
    }
    iql_catalog_close(query);
    query->catalog = catalog = calloc(1, sizeof *catalog);
    if (catalog == NULL) {
        (void)iql_check(query, QRES_E_MEMORY);
        return NULL;
    }
    memcpy(catalog->stream, stream, strlen(stream) + 1);
    catalog->range = range;
    return stream_snapshot_open(&catalog->snapshot, query->request->state,
                                stream, range, &query->control) == QRES_OK
               ? &catalog->snapshot
               : NULL;
}

void iql_catalog_close(struct iql_query *query) {
    if (query->catalog != NULL) {
        stream_snapshot_close(&query->catalog->snapshot);
    }
    free(query->catalog);
    query->catalog = NULL;
}
