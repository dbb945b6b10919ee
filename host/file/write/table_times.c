/*
 * table_times.c: applies the check of row times to a new text table.
 *
 * Module: file/write. Spec: spec/inference.md 7.4.
 */
#include <stdio.h>

#include "fault.h"
#include "file_write_private.h"
#include "table_restorer.h"
#include "text_csv.h"
#include "time_columns.h"
#include "wall_clock.h"

static struct qres_cell get_group_cell(void *context, uint32_t row,
                                       uint32_t column,
                                       char room[TIME_ROOM_SIZE]) {
    const struct table_groups *groups = context;
    const struct qres_column *named = &groups->reader.schema.columns[column];

    room[0] = '\0';
    return row == TIME_NAME_ROW
               ? (struct qres_cell){(const uint8_t *)named->name,
                                    named->name_size}
               : qres_group_source_cell(&groups->table.group, row, column);
}

/* A spreadsheet counts days from 1900: 18264 is in 1950, and 54789 in 2050. */
static uint32_t find_serial_dates(const struct time_cells *cells) {
    for (uint32_t i = 0; i < cells->column_count; i++) {
        char room[TIME_ROOM_SIZE];
        struct qres_cell cell =
            time_cell_at(cells, cells->row_count / 2, i, room);
        struct qres_moment count;

        if (is_word_in(" date datum fecha datetime ",
                       time_cell_at(cells, TIME_NAME_ROW, i, room)) &&
            qres_moment_read("%s", cell, &count) &&
            count.clock_ns / 1000000000 >= 18264 &&
            count.clock_ns / 1000000000 <= 54789) {
            return i;
        }
    }
    return UINT32_MAX;
}

int table_times_check(struct table_groups *first,
                      const struct time_columns *guessed, bool is_given,
                      struct time_key *key, char warning[TIME_DOUBT_SIZE],
                      struct fault *fault) {
    const struct time_cells cells = {.get = get_group_cell,
                                     .context = first,
                                     .row_count = first->table.group.rows,
                                     .column_count = first->column_count,
                                     .now_s = wall_clock_s()};
    struct time_verdict verdict;
    struct time_columns times;
    uint32_t serial;

    if (first->table.group.spans == NULL) {
        return QRES_OK;
    }
    serial = find_serial_dates(&cells);
    if (!is_given && serial == UINT32_MAX && !time_check_may_apply(&cells)) {
        return QRES_OK;
    }
    if (guessed != NULL) {
        times = *guessed;
    } else {
        RETURN_IF_ERROR(time_columns_guess(&times, first, key, fault));
    }
    if (times.key.count == 0 && serial != UINT32_MAX) {
        char name[COLUMN_NAME_SIZE];

        (void)snprintf(
            warning, TIME_DOUBT_SIZE,
            "the rows have no timestamps, because \"%.40s\" seems to "
            "hold the day numbers of a spreadsheet; export it as dates",
            column_name(&first->reader.schema, serial, name));
        return QRES_OK;
    }
    if (times.key.count == 0 && is_given) {
        times.key = *key;
    }
    if (time_check_improve(&cells, &times.key, is_given, &verdict)) {
        *key = times.key;
        time_key_loosen(key);
    }
    time_verdict_warning(&verdict, warning);
    return QRES_OK;
}

void table_times_keep_stored(const struct input *file, struct time_key *key) {
    struct group_index index = {0};
    struct fault ignored = {0}; /* the append has read the same chunks */
    struct time_key stored;

    if (group_index_read(&index, file, GROUP_INDEX_NO_COLUMN, &ignored) ==
            QRES_OK &&
        time_note_read(&stored, file, index.note_offset, &ignored) == QRES_OK &&
        qres_moment_is_extended(stored.format) &&
        time_key_same_columns(key, &stored)) {
        *key = stored;
    }
    group_index_free(&index);
}
