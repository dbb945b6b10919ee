/*
 * line_time.c: chooses the timestamp column, and reads each row's timestamp.
 *
 * Module: protocol/lines.
 */
#include "cell_form.h"
#include "line_parsers.h"

static struct qres_cell bare_name(struct qres_cell name) {
    return qres_cell_bare(name.text,
                          (struct qres_span){0, (uint32_t)name.size});
}

static const char *time_setting(const struct lines *lines) {
    return lines->options != NULL ? lines->options->time : NULL;
}

bool lines_is_time_column(struct qres_cell name) {
    return qres_cell_same(bare_name(name), lines_cell("time"));
}

unsigned lines_rank_time(const struct lines *lines, struct qres_cell name,
                         bool is_placed) {
    const char *setting = time_setting(lines);

    if (setting != NULL) {
        return qres_cell_same(bare_name(name), lines_cell(setting));
    }
    return row_time_names_row(name) ? 2 : is_placed;
}

bool lines_detect_time(struct lines *lines, struct qres_cell name,
                       struct qres_cell cell) {
    return time_setting(lines) != NULL
               ? row_time_parse(cell, lines->time_format)
               : row_time_detect(&lines->clock, name, cell, lines->time_format);
}

bool lines_read_time(const struct lines *lines, struct qres_cell cell,
                     int64_t *time_ns) {
    return row_time_read(lines->time_format, cell,
                         lines->options != NULL ? lines->options->zone : NULL,
                         lines->clock.now_s, time_ns);
}

bool lines_time(const struct lines *lines, struct qres_cell row,
                int64_t *time_s) {
    struct qres_cell cell = {NULL, 0};
    int64_t time_ns;

    if (!lines->has_time || !qres_row_next_cell(&row, ',', &cell) ||
        !lines_read_time(lines, cell, &time_ns)) {
        return false;
    }
    *time_s = series_seconds(time_ns);
    return true;
}
