/*
 * query_time.c: time ranges that are relative to the present.
 *
 * Module: query.
 */
#include "query_time.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "archive.h"
#include "moment.h"
#include "wall_clock.h"

#define DAY_S           86400
#define LOCAL_TIME_SIZE 19 /* characters before the zone */

int64_t query_time_duration(const char *text) {
    static const char units[] = "smhd";
    static const int seconds[] = {1, 60, 3600, DAY_S};
    char *end;
    long long count;
    const char *unit;

    errno = 0;
    count = strtoll(text, &end, 10);
    end += *end == ' ';
    unit = *end == '\0' || end[1] != '\0' ? NULL : strchr(units, *end);
    return errno != 0 || unit == NULL || count < 1 || count > 100000000
               ? 0
               : count * seconds[unit - units];
}

bool query_time_latest(const char *state, const char *stream,
                       struct qres_buffer *text) {
    struct archive_list list;
    struct fault fault = {0};
    char tomorrow[ARCHIVE_DAY_SIZE];
    bool is_found = false;

    archive_day_of(wall_clock_s() + DAY_S, tomorrow);
    if (archive_list(&list, state, stream, "0000-00-00", tomorrow, &fault) !=
        QRES_OK) {
        return false;
    }
    for (size_t i = list.count; i > 0 && !is_found; i--) {
        is_found =
            archive_last_time(list.paths[i - 1], text) && text->size != 0;
    }
    archive_list_free(&list);
    return is_found;
}

void query_time_since(const char *state, const char *stream, int64_t duration_s,
                      char out[QUERY_TIME_SIZE]) {
    struct qres_buffer latest = {0};
    char formats[1][QRES_MOMENT_FORMAT_SIZE];
    struct qres_moment moment = {.has_zone = true};
    int64_t end_s;

    if (query_time_latest(state, stream, &latest)) {
        struct qres_cell cell = {latest.data, latest.size};

        if (qres_moment_guess(cell, formats, 1) != 0 &&
            (qres_moment_parts(formats[0]) & QRES_MOMENT_EPOCH) == 0) {
            (void)qres_moment_read(formats[0], cell, &moment);
        }
    }
    end_s = moment.has_zone ? wall_clock_s() : moment.clock_ns / 1000000000;
    (void)wall_clock_format(end_s - duration_s, WALL_CLOCK_SECOND, out,
                            QUERY_TIME_SIZE);
    if (!moment.has_zone) {
        out[LOCAL_TIME_SIZE] = '\0';
    }
    qres_buffer_free(&latest);
}
