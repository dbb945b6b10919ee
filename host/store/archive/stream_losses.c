/*
 * stream_losses.c: the rows that a query of a stream cannot find any more.
 *
 * Module: store/archive. Spec: spec/damage.md 5.
 */
#include "stream_losses.h"

#include "day_manifest.h"

/* A time zone can put a row into the file of the next or previous day. */
static struct segment days_near(struct ns_range range) {
    return (struct segment){
        .first_day = segment_day(series_seconds(ns_add(range.first, -DAY_NS))),
        .last_day = segment_day(series_seconds(ns_add(range.last, DAY_NS)))};
}

int stream_losses_missing(const char *state, const char *stream,
                          const struct segment_list *list,
                          struct ns_range range, struct damage_list *found) {
    const struct segment near = days_near(range);
    struct string_array days = {0};
    int result = day_manifest_missing(state, stream, near.first_day,
                                      near.last_day, &days);

    for (size_t i = 0; i < days.count && result == QRES_OK; i++) {
        result =
            ARRAY_PUSH(found, damage_report_of_missing(STATE_PATH(
                                  "archive/%s/%s", stream, days.items[i])));
    }
    string_array_free(&days);
    for (size_t i = 0; i < list->missing.count && result == QRES_OK; i++) {
        const struct segment *segment = &list->missing.items[i];

        if (segment->last_day >= segment_day(series_seconds(range.first)) &&
            segment->first_day <= segment_day(series_seconds(range.last))) {
            char *path = segment_path(list, segment);

            result = path == NULL
                         ? QRES_E_MEMORY
                         : ARRAY_PUSH(found, damage_report_of_missing(
                                                 path + strlen(state) + 1));
            free(path);
        }
    }
    return result;
}

/* A log had the rows of any stream. */
static bool concerns_stream(const char *file, const char *stream) {
    const char *rest = file + strcspn(file, "/");
    size_t size = strlen(stream);

    return strncmp(file, "wal/", strlen("wal/")) == 0 ||
           (*rest == '/' && strncmp(rest + 1, stream, size) == 0 &&
            rest[1 + size] == '/');
}

static int add_recorded_losses(const char *state, const char *stream,
                               struct segment days, struct damage_list *found) {
    struct damage_list all = {0};
    int result = QRES_OK;

    (void)damage_list_read(&all, state, &(struct fault){0});
    for (size_t i = 0; i < all.count && result == QRES_OK; i++) {
        const struct damage_report *report = &all.items[i];

        if (report->kind == DAMAGE_LOST && report->last_day >= days.first_day &&
            report->first_day <= days.last_day &&
            concerns_stream(report->file, stream) &&
            !damage_list_has(found, DAMAGE_LOST, report->file)) {
            result = ARRAY_PUSH(found, *report);
        }
    }
    ARRAY_FREE(&all);
    return result;
}

int stream_losses_find(const char *state, const char *stream,
                       const struct series_snapshot *series,
                       struct ns_range range, struct damage_list *found) {
    struct segment_list own = {0};
    int result;

    if (series == NULL) {
        (void)segment_list_read(&own, state, stream, &(struct fault){0});
    } else if (series->gap_count != 0) {
        RETURN_IF_ERROR(
            ARRAY_PUSH(found, damage_report_of_gap(stream, series->gap_count)));
    }
    result = stream_losses_missing(
        state, stream, series != NULL ? &series->list : &own, range, found);
    segment_list_free(&own);
    return result != QRES_OK
               ? result
               : add_recorded_losses(state, stream, days_near(range), found);
}
