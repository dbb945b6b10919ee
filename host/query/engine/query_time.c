/*
 * query_time.c: the time range of a query.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "query_time.h"
#include "row_time.h"
#include "state_file.h"
#include "store_row.h"
#include "wall_clock.h"

#define EPOCH_DIGITS_MIN 9 /* shorter numbers are more likely years or dates */

int64_t query_time_duration(const char *text) {
    static const char units[] = "smhd";
    static const int64_t seconds[] = {1, 60, 3600, QUERY_DAY_S};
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

int64_t query_time_day(const char *path) {
    const struct qres_cell day = {(const uint8_t *)strrchr(path, '/') + 1,
                                  ARCHIVE_DAY_SIZE - 1};
    int64_t time_us = 0;

    (void)qres_moment_read_us("%Y-%m-%d", day, &time_us);
    return time_us / 1000000;
}

void query_time_latest(struct query_latest *latest, const char *state,
                       const char *stream) {
    struct qres_buffer *text = &latest->text;
    struct archive_list list;
    struct fault fault = {0};
    char tomorrow[ARCHIVE_DAY_SIZE];

    *latest = (struct query_latest){0};
    archive_day_of(wall_clock_s() + QUERY_DAY_S, tomorrow);
    if (archive_list(&list, state, stream, "0000-00-00", tomorrow, &fault) !=
        QRES_OK) {
        return;
    }
    for (size_t i = list.count; i > 0 && text->size == 0; i--) {
        struct query_clock clock;

        query_clock_start(&clock, NULL, query_time_day(list.paths[i - 1]));
        if (archive_last_time(list.paths[i - 1], text) &&
            query_clock_parse(&clock, qres_buffer_view(text),
                              &latest->moment)) {
            memcpy(latest->format, clock.format, sizeof latest->format);
        }
    }
    archive_list_free(&list);
}

/* The unit follows from the magnitude, which is unambiguous from 1973 on. */
static bool read_epoch(const char *text, struct qres_moment *moment) {
    size_t digits = strspn(text, "0123456789");
    const char *format = digits <= 11   ? "%s"
                         : digits <= 14 ? "%3s"
                         : digits <= 17 ? "%6s"
                                        : "%9s";

    return (digits >= EPOCH_DIGITS_MIN || strcmp(text, "0") == 0) &&
           qres_moment_read(format, qres_cell_of(text), moment);
}

static bool read_like_stream(const char *text, const char *state,
                             const char *stream, struct qres_moment *moment) {
    struct query_latest latest;
    bool is_epoch;

    query_time_latest(&latest, state, stream);
    qres_buffer_free(&latest.text);
    is_epoch = (qres_moment_parts(latest.format) & QRES_MOMENT_EPOCH) != 0;
    return (is_epoch && read_epoch(text, moment)) ||
           (latest.format[0] != '\0' &&
            qres_moment_read(latest.format, qres_cell_of(text), moment));
}

bool query_time_bound(struct query_bound *bound, const char *text,
                      const char *state, const char *stream) {
    struct qres_moment moment;

    if (!qres_moment_read_iso(qres_cell_of(text), &moment) &&
        !read_like_stream(text, state, stream, &moment) &&
        !read_epoch(text, &moment)) {
        return false;
    }
    *bound = (struct query_bound){qres_moment_utc(&moment), moment.has_zone};
    return true;
}

struct query_bound query_time_since(const char *state, const char *stream,
                                    int64_t duration_s) {
    struct query_latest latest = {0};
    bool has_zone;
    int64_t start_s;

    if (stream != NULL) {
        query_time_latest(&latest, state, stream);
        qres_buffer_free(&latest.text);
    }
    has_zone = latest.format[0] == '\0' || latest.moment.has_zone;
    start_s =
        (has_zone ? wall_clock_s() : series_seconds(latest.moment.clock_ns)) -
        duration_s;
    return (struct query_bound){start_s < INT64_MIN / SERIES_SECOND_NS
                                    ? INT64_MIN
                                    : start_s * SERIES_SECOND_NS,
                                has_zone};
}

int query_time_zone(struct time_zone **zone, const char *state,
                    const char *stream, struct fault *fault) {
    struct qres_buffer text = {0};
    struct fault problem = {0};
    int result = state_file_read(
        STATE_PATH("%s/archive/%s/time-zone", state, stream), &text, &problem);
    const char *name = state_file_line(&text, &(size_t){0});

    *zone = NULL;
    if (name != NULL && name[0] != '\0' &&
        time_zone_open(zone, name, &problem) != QRES_OK) {
        result = QRES_E_DATA;
    }
    qres_buffer_free(&text);
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result,
                           "cannot use the stream's time-zone file: %s",
                           problem.reason);
}
