/*
 * neighbour_estimates.c: estimates a recorded sensor from its neighbours.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "analysis_hourly.h"
#include "directories.h"
#include "sensor_review.h"
#include "series_store.h"
#include "settings.h"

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
                        const struct review_request *review,
                        struct findings *findings) {
    struct dir_list streams;
    struct settings *settings = calloc(1, sizeof *settings);
    char *stream = strdup(request->stream);
    char *qualified = review_join(request->stream, request->column);
    int result = QRES_E_MEMORY;

    (void)archive_list_streams(&streams, request->state);
    if (settings != NULL && stream != NULL && qualified != NULL) {
        settings->streams[settings->count++].name = stream;
        add_tables(settings, &streams.names);
        findings->focus->name =
            settings->count > 1 ? qualified : request->column;
        result = sensor_review_tables(review, settings, findings);
    }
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
    const struct review_request review = {.state = request->state,
                                          .now_s = request->to_s,
                                          .memory_size = REVIEW_MEMORY_SIZE,
                                          .exact_max = REVIEW_EXACT_MAX,
                                          .series_max = SERIES_MAX};
    struct findings findings = {.clock = {first_day * DAY_S, HOUR_SECONDS},
                                .focus = &focus};
    int result = QRES_OK;

    if (access(STATE_PATH("%s/archive/%s", request->state, request->stream),
               F_OK) != 0) {
        result = QRES_E_FOUND;
    } else if (series_store_exists(request->state, request->stream)) {
        result =
            sensor_review_series(&review, request->stream, &findings, fault);
    }
    if (result == QRES_OK && !focus.is_found) {
        result = check_tables(request, &review, &findings);
    }
    return fault_code(fault, result);
}
