/*
 * column_sets.c: limits the day files that changing column names can start.
 *
 * Module: protocol/ingest. Each set of columns needs its own day file. Rows
 * that would exceed the limit become untagged series rows. An input row is one
 * row either way, so the choice does not affect the count on which the replay
 * of a followed file relies.
 */
#include "protocol_ingest_private.h"
#include "text_csv.h"

#define DAY_S           86400
#define WIDENED_MAX     4 /* files of a day, after which names widen no table */
#define HEADERS_MAX     8 /* the same for new header rows */
#define HEADER_SIZE_MAX 16384 /* so that names and cells fit a series row */

static void update_day(struct column_sets *sets, int64_t now_s) {
    if (now_s / DAY_S != sets->day) {
        sets->day = now_s / DAY_S;
        sets->count = 0;
        name_table_free(&sets->headers);
    }
}

bool column_sets_admit_names(struct lines *lines, size_t added) {
    struct column_sets *sets = &lines->sets;

    update_day(sets, lines->clock.now_s);
    if (lines->tick.columns.count + added > TICK_COLUMNS_MOST ||
        (lines->put_series != NULL && sets->count >= WIDENED_MAX)) {
        return false;
    }
    sets->count++;
    return true;
}

/* A table also allows names that are empty, long or repeated. */
static bool has_field_names(struct qres_cell header) {
    struct name_table names = {0};
    struct qres_cell name;
    bool is_valid = header.size <= HEADER_SIZE_MAX;

    for (uint32_t i = 0; is_valid && qres_row_next_cell(&header, ',', &name);
         i++) {
        is_valid = i < SERIES_FIELD_COUNT_MAX && !qres_cell_is_blank(name) &&
                   name.size <= SERIES_NAME_MAX &&
                   name_table_add(&names, i != 0 && lines_is_time_column(name)
                                              ? qres_cell_of(SECOND_TIME_NAME)
                                              : name) == i;
    }
    is_valid &= names.count > 1;
    name_table_free(&names);
    return is_valid;
}

bool column_sets_admit_header(struct lines *lines) {
    struct column_sets *sets = &lines->sets;
    struct qres_cell header = qres_buffer_view(&lines->order.head);

    if (lines->put_series == NULL || lines->order.is_admitted) {
        return true;
    }
    update_day(sets, lines->clock.now_s);
    if (name_table_find(&sets->headers, header) != NAME_NONE ||
        qres_cell_same(header, qres_buffer_view(&lines->stored))) {
        lines->order.is_admitted = true;
    } else if (sets->count < HEADERS_MAX) {
        /* Without memory, the header is merely counted again. */
        (void)name_table_add(&sets->headers, header);
        sets->count++;
        lines->order.is_admitted = true;
    } else {
        lines->order.is_admitted = !has_field_names(header);
    }
    return lines->order.is_admitted;
}
