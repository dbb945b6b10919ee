/*
 * line_time.c: chooses the timestamp column, and reads each row's timestamp.
 *
 * Module: protocol/ingest.
 */
#include <string.h>

#include "protocol_ingest_private.h"
#include "text_csv.h"

#define DAY_S 86400

bool lines_use_arrival(const struct lines *lines) {
    return lines->options->uses_arrival;
}

bool lines_is_time_column(struct qres_cell name) {
    return qres_cell_same(qres_cell_bare(name), qres_cell_of("time"));
}

static bool is_time_field(const struct lines *lines, struct qres_cell name) {
    const char *field = lines->options->dialect->time_field;

    return field[0] != '\0' && qres_cell_is(qres_cell_bare(name), field);
}

unsigned lines_rank_time(const struct lines *lines, struct qres_cell name,
                         bool is_placed) {
    const char *setting = lines->options->time;

    if (lines_use_arrival(lines)) {
        return 0;
    }
    if (setting != NULL) {
        return qres_cell_same(qres_cell_bare(name), qres_cell_of(setting));
    }
    if (row_time_names_row(name)) {
        return 2;
    }
    return is_placed || is_time_field(lines, name);
}

bool lines_detect_time(struct lines *lines, struct qres_cell name,
                       struct qres_cell cell) {
    if (lines_use_arrival(lines)) {
        return false;
    }
    return lines->options->time != NULL || is_time_field(lines, name)
               ? row_time_parse(cell, lines->time_format)
               : row_time_detect(&lines->clock, name, cell, lines->time_format);
}

bool lines_accepts_date(struct lines *lines, struct qres_cell cell) {
    struct stream_dialect *dialect = lines->options->dialect;
    uint8_t order;

    return stream_dialect_order(dialect, cell, lines->clock.now_s, &order) ||
           stream_dialect_refuse_date(dialect, cell, &lines->refusal) ==
               QRES_OK;
}

void lines_order_date(struct lines *lines, struct qres_cell cell,
                      char format[QRES_MOMENT_FORMAT_SIZE]) {
    uint8_t order;

    (void)stream_dialect_order(lines->options->dialect, cell,
                               lines->clock.now_s, &order);
    if (order != QRES_ORDER_NONE) {
        (void)qres_date_reorder(format, order);
    }
}

bool lines_read_time(struct lines *lines, struct qres_cell cell,
                     int64_t *time_ns) {
    char format[QRES_MOMENT_FORMAT_SIZE];
    struct qres_short_date date;
    struct qres_moment moment;

    memcpy(format, lines->time_format, sizeof format);
    if (qres_date_scan(cell, &date)) {
        lines_order_date(lines, cell, format);
        /* The format of the table may not be that of this row. */
        if (!qres_moment_read(format, cell, &moment) &&
            row_time_parse(cell, format)) {
            lines_order_date(lines, cell, format);
        }
    }
    if (!row_time_read(format, cell, &moment)) {
        return false;
    }
    *time_ns = stream_dialect_place(lines->options->dialect, &moment,
                                    lines->clock.now_s);
    return true;
}

/*
 * Whether a query finds the instant of the row that the course has just taken.
 * It reads the file of a day in UTC, and follows the rows from its midnight on.
 */
static bool is_evident_instant(const struct lines *lines,
                               const struct row_course *before) {
    const struct stream_dialect *dialect = lines->options->dialect;
    const struct qres_moment local = {.clock_ns = dialect->course.clock_ns};
    int64_t time_ns = dialect->course.utc_ns;
    int64_t time_s = series_seconds(time_ns);
    int64_t day_s = time_s - (time_s % DAY_S + DAY_S) % DAY_S;
    int64_t last_s = series_seconds(before->utc_ns);

    if (row_time_utc(&local, dialect->zone, time_s - DAY_S) ==
        row_time_utc(&local, dialect->zone, time_s + DAY_S)) {
        return true;
    }
    if (series_seconds(before->latest_ns) < day_s &&
        lines->clock.recorded_s < day_s) {
        last_s = day_s;
    }
    return last_s >= day_s && last_s < day_s + DAY_S &&
           row_time_utc(&local, dialect->zone, last_s + ROW_ONWARD_S) ==
               time_ns;
}

static int add_offset(struct lines *lines, struct qres_cell *row, size_t size) {
    const struct row_course *course = &lines->options->dialect->course;
    const struct qres_moment moment = {
        .clock_ns = course->clock_ns,
        .offset_s = (int32_t)series_seconds(course->clock_ns - course->utc_ns),
        .has_zone = true};
    char text[QRES_MOMENT_TEXT_SIZE];

    lines->dated.size = 0;
    RETURN_IF_ERROR(qres_buffer_put(&lines->dated, text,
                                    qres_moment_write_iso(&moment, text)));
    RETURN_IF_ERROR(csv_output_raw(&lines->dated, qres_cell_after(*row, size)));
    *row = qres_buffer_view(&lines->dated);
    return QRES_OK;
}

int lines_time(struct lines *lines, struct qres_cell *row, bool *has_time,
               int64_t *time_s) {
    const struct stream_dialect *dialect = lines->options->dialect;
    const struct row_course before = dialect->course;
    struct qres_cell rest = *row;
    struct qres_cell cell = {NULL, 0};
    int64_t time_ns;

    *has_time = lines->has_time && qres_row_next_cell(&rest, ',', &cell) &&
                lines_read_time(lines, cell, &time_ns);
    if (!*has_time) {
        return QRES_OK;
    }
    if (lines->order.combined.count == 0) {
        struct time_key key = {.count = 1};

        memcpy(key.format, lines->time_format, sizeof key.format);
        column_time_follow(lines, &key, &cell, time_ns);
    }
    *time_s = series_seconds(time_ns);
    return dialect->course.is_local && !is_evident_instant(lines, &before)
               ? add_offset(lines, row,
                            (size_t)(cell.text - row->text) + cell.size)
               : QRES_OK;
}
