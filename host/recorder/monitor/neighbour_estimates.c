/*
 * neighbour_estimates.c: estimates a recorded sensor from its neighbours.
 *
 * Module: recorder/monitor.
 */
#include "neighbour_estimates.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive.h"
#include "archive_paths.h"
#include "dir_list.h"
#include "hour_track.h"
#include "series_review.h"
#include "series_store.h"
#include "table_review.h"

#define DAY_S        86400
#define HISTORY_DAYS 56 /* before the period, to learn the relationships */
#define SERIES_MAX   200000

/* Adds the other streams that have hourly summaries; edits `entries`. */
static void add_tables(struct settings *settings,
                       const struct string_array *entries) {
    for (size_t i = 0; i < entries->count && settings->count < STREAMS_MOST;
         i++) {
        char *name = entries->items[i];
        char *suffix = strrchr(name, '.');

        if (suffix != NULL && strcmp(suffix, ".hours") == 0) {
            *suffix = '\0';
            if (strcmp(name, settings->streams[0].name) != 0) {
                settings->streams[settings->count++].name = name;
            }
        }
    }
}

/* As in the hourly check, a neighbour can be a column of another table. */
static int check_tables(const struct estimate_request *request,
                        const struct findings *findings) {
    struct dir_list streams;
    struct settings *settings = calloc(1, sizeof *settings);
    char *stream = strdup(request->stream);
    char *qualified = review_join(request->stream, request->column);
    struct table_review review = {
        .settings = settings, .now_s = request->to_s, .findings = *findings};
    int result = QRES_E_MEMORY;

    (void)archive_list_streams(&streams, request->state);
    if (settings != NULL && stream != NULL && qualified != NULL) {
        settings->streams[settings->count++].name = stream;
        add_tables(settings, &streams.names);
        findings->focus->name =
            settings->count > 1 ? qualified : request->column;
        result = table_review_run(&review, request->state);
    }
    table_review_free(&review);
    dir_list_close(&streams);
    free(qualified);
    free(stream);
    free(settings);
    return result;
}

int neighbour_estimates_run(const struct estimate_request *request,
                            struct fault *fault) {
    int64_t first_day = request->from_s / DAY_S - HISTORY_DAYS;
    struct sensor_focus focus = {.name = request->column,
                                 .put = request->put,
                                 .context = request->context};
    const struct findings findings = {
        .clock = {first_day * DAY_S, HOUR_SECONDS}, .focus = &focus};
    char *path = archive_path(request->state, request->stream, NULL);
    int result = path == NULL              ? QRES_E_MEMORY
                 : access(path, F_OK) != 0 ? QRES_E_FOUND
                                           : QRES_OK;

    free(path);
    if (result == QRES_OK &&
        series_store_exists(request->state, request->stream)) {
        struct series_review review = {.state = request->state,
                                       .stream = request->stream,
                                       .now_s = request->to_s,
                                       .memory_size = REVIEW_MEMORY_SIZE,
                                       .budget.max = SERIES_MAX,
                                       .findings = findings};

        result = series_review_run(&review, fault);
        series_review_free(&review);
    }
    if (result == QRES_OK && !focus.is_found) {
        result = check_tables(request, &findings);
    }
    return fault_code(fault, result);
}
