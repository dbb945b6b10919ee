/*
 * line_time.c: chooses the timestamp column, and reads each row's timestamp.
 *
 * Module: protocol/ingest.
 */
#include <stdio.h>
#include <string.h>

#include "protocol_ingest_private.h"
#include "text_csv.h"

static const char *time_setting(const struct lines *lines) {
    return lines->options != NULL ? lines->options->time : NULL;
}

bool lines_use_arrival(const struct lines *lines) {
    return lines->options != NULL && lines->options->uses_arrival;
}

bool lines_is_time_column(struct qres_cell name) {
    return qres_cell_same(qres_cell_bare(name), qres_cell_of("time"));
}

unsigned lines_rank_time(const struct lines *lines, struct qres_cell name,
                         bool is_placed) {
    const char *setting = time_setting(lines);

    if (lines_use_arrival(lines)) {
        return 0;
    }
    if (setting != NULL) {
        return qres_cell_same(qres_cell_bare(name), qres_cell_of(setting));
    }
    return row_time_names_row(name) ? 2 : is_placed;
}

bool lines_detect_time(struct lines *lines, struct qres_cell name,
                       struct qres_cell cell) {
    if (lines_use_arrival(lines)) {
        return false;
    }
    return time_setting(lines) != NULL
               ? row_time_parse(cell, lines->time_format)
               : row_time_detect(&lines->clock, name, cell, lines->time_format);
}

static void report_dates(struct lines *lines, enum date_event event,
                         struct qres_cell cell) {
    char message[256];

    if (event == DATE_EVENT_NONE) {
        return;
    }
    (void)snprintf(message, sizeof message,
                   event == DATE_EVENT_GUESSED
                       ? "the date in '%.*s' is ambiguous and is read as %s; "
                         "set date-order to dmy, mdy or ymd"
                       : "from '%.*s' on, dates are read as %s, so "
                         "earlier rows may be stored under the wrong day; set "
                         "date-order to dmy, mdy or ymd",
                   (int)(cell.size < 40 ? cell.size : 40),
                   (const char *)cell.text,
                   qres_date_order_name(lines->dates.order));
    lines_notify_once(lines,
                      event == DATE_EVENT_GUESSED ? NOTICE_DATES_GUESSED
                                                  : NOTICE_DATES_CHANGED,
                      message);
}

static void follow_dates(struct lines *lines, struct qres_cell cell,
                         const struct qres_short_date *date) {
    const struct date_context context = {
        .setting = lines->options != NULL ? lines->options->date_order : 0,
        .header = qres_buffer_view(&lines->head),
        .ahead = lines->ahead,
        .now_s = lines->clock.now_s,
        .recorded_s = lines->clock.recorded_s};

    report_dates(lines, stream_dates_add(&lines->dates, date, cell, &context),
                 cell);
}

bool lines_follow_dates(struct lines *lines, struct qres_cell cell) {
    struct qres_short_date date;

    if (!qres_date_scan(cell, &date)) {
        return false;
    }
    follow_dates(lines, cell, &date);
    return true;
}

bool lines_read_time(struct lines *lines, struct qres_cell cell,
                     int64_t *time_ns) {
    char format[QRES_MOMENT_FORMAT_SIZE];
    struct qres_moment moment;

    memcpy(format, lines->time_format, sizeof format);
    if (lines_follow_dates(lines, cell)) {
        /* The format of the table may not be that of this row. */
        if ((!qres_date_reorder(format, lines->dates.order) ||
             !qres_moment_read(format, cell, &moment)) &&
            row_time_parse(cell, format)) {
            (void)qres_date_reorder(format, lines->dates.order);
        }
    }
    return row_time_read(format, cell,
                         lines->options != NULL ? lines->options->zone : NULL,
                         lines->clock.now_s, time_ns);
}

bool lines_time(struct lines *lines, struct qres_cell row, int64_t *time_s) {
    struct qres_cell cell = {NULL, 0};
    int64_t time_ns;

    if (!lines->has_time || !qres_row_next_cell(&row, ',', &cell) ||
        !lines_read_time(lines, cell, &time_ns)) {
        return false;
    }
    if (lines->order.combined.count == 0) {
        struct time_key key = {.count = 1};

        memcpy(key.format, lines->time_format, sizeof key.format);
        column_time_follow(lines, &key, &cell, time_ns);
    }
    *time_s = series_seconds(time_ns);
    return true;
}
