/*
 * stream_history.c: what earlier runs recorded of a stream.
 *
 * Module: recorder/stream.
 */
#include <string.h>

#include "moment.h"
#include "stream.h"
#include "wall_clock.h"

/* The path of the latest file up to a day, which `days` owns; or NULL. */
static const char *find_latest(const struct stream *stream,
                               const char *last_day,
                               struct archive_list *days) {
    const struct stream_config *config = &stream_owner(stream)->config;
    struct fault fault = {0};

    if (archive_list(days, config->state, config->name, "0000-00-00", last_day,
                     &fault) != QRES_OK ||
        days->count == 0) {
        return NULL;
    }
    return days->paths[days->count - 1];
}

bool stream_last_day(const struct stream *stream, int64_t *time_s) {
    struct archive_list days;
    struct qres_moment moment = {0};
    const char *path;
    bool is_found = false;

    path = find_latest(stream, UTC_TEXT(wall_clock_s(), DAY), &days);
    if (path != NULL) {
        struct qres_cell day = {(const uint8_t *)strrchr(path, '/') + 1,
                                ARCHIVE_DAY_SIZE - 1};

        is_found = qres_moment_read("%Y-%m-%d", day, &moment);
    }
    if (is_found) {
        *time_s = moment.clock_ns / 1000000000;
    }
    archive_list_free(&days);
    return is_found;
}

bool stream_last_columns(const struct stream *stream, size_t file_count,
                         struct archive_columns *columns) {
    struct archive_list days;
    bool is_found = false;

    if (find_latest(stream, "9999-99-99", &days) != NULL) {
        for (size_t i = days.count > file_count ? days.count - file_count : 0;
             i < days.count; i++) {
            struct fault fault = {0};

            is_found =
                archive_columns_read(columns, days.paths[i], &fault) == QRES_OK;
        }
    }
    archive_list_free(&days);
    return is_found;
}
