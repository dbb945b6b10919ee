/*
 * named_rows.c: turns values that have their own names into rows.
 *
 * Module: protocol/ingest. A new name widens the table, as far as column_sets.c
 * allows. Rows with further names become untagged series rows.
 */

#include "base_json.h"
#include "protocol_ingest_private.h"

bool named_row_column(const struct named_row *row, size_t index,
                      struct qres_cell *name) {
    if (index == row->dropped) {
        return false;
    }
    if (!row->is_part && lines_is_time_column(*name)) {
        *name = qres_cell_of(SECOND_TIME_NAME);
    }
    return true;
}

/* The number of the row's columns that `known` lacks. */
static size_t count_new_names(const struct tick *known,
                              const struct named_row *row) {
    struct qres_cell names = row->names;
    struct qres_cell name;
    size_t count = 0;

    for (size_t i = 0; qres_row_next_cell(&names, ',', &name); i++) {
        count += named_row_column(row, i, &name) && !tick_knows(known, name);
    }
    return count;
}

/* The first row continues the last file if that has all of its columns. */
static int continue_stored(struct lines *lines, const struct named_row *row) {
    int result = tick_know(&lines->tick, qres_buffer_view(&lines->stored));

    if (result != QRES_OK || count_new_names(&lines->tick, row) != 0 ||
        (!row->is_part && tick_knows(&lines->tick, qres_cell_of("time")))) {
        tick_free(&lines->tick);
    }
    return result;
}

static int put_table_row(struct lines *lines, const struct named_row *row) {
    struct qres_cell names = row->names;
    struct qres_cell values = row->values;
    struct qres_cell name;
    struct qres_cell value;
    int result = csv_output_cell(&lines->tick.time, row->time);

    for (size_t i = 0;
         result == QRES_OK && qres_row_next_cell(&names, ',', &name) &&
         qres_row_next_cell(&values, ',', &value);
         i++) {
        if (named_row_column(row, i, &name)) {
            lines->has_quoted_strings |=
                lines->is_json &&
                pairs_is_quoted_string(
                    name, value, qres_buffer_view(&lines->stored_numeric));
            result = tick_put(&lines->tick, name, value);
        }
    }
    return result == QRES_OK ? lines_put_tick(lines) : result;
}

int named_rows_put(struct lines *lines, const struct named_row *row) {
    size_t added;

    if (lines_has_key(lines)) {
        return series_lines_put_row(lines, row);
    }
    if (lines->tick.columns.count == 0 && lines->stored.size != 0 &&
        continue_stored(lines, row) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    added = count_new_names(&lines->tick, row);
    if (added == 0 || column_sets_admit_names(lines, added)) {
        return put_table_row(lines, row);
    }
    return lines->put_series != NULL
               ? series_lines_put_row(lines, row)
               : lines_keep_text(lines, row->text, row->arrival);
}

/* ---- JSON and key=value lines -------------------------------------------- */

/*
 * Sets the row's timestamp and returns the index of its pair, or SIZE_MAX. A
 * timestamp name comes first; then the first pair, or the key that held the
 * timestamp when it came first.
 */
static size_t find_time_pair(struct lines *lines, struct named_row *row,
                             struct qres_cell *key) {
    struct qres_cell names = row->names;
    struct qres_cell values = row->values;
    struct qres_cell name;
    struct qres_cell value;
    size_t found = SIZE_MAX;
    unsigned best = 0;

    for (size_t i = 0; qres_row_next_cell(&names, ',', &name) &&
                       qres_row_next_cell(&values, ',', &value);
         i++) {
        bool is_placed =
            i == 0
                ? values.text != NULL
                : lines->time_key.size != 0 &&
                      qres_cell_same(name, qres_buffer_view(&lines->time_key));
        unsigned rank = lines_rank_time(lines, name, is_placed);

        if (rank <= best || (i == 0 && values.text == NULL)) {
            continue;
        }
        value = csv_output_bare_number(value);
        if (lines_detect_time(lines, name, value)) {
            best = rank;
            found = i;
            *key = name;
            row->time = value;
        }
    }
    return found;
}

/* A column that the setting `time` selects later keeps receiving its values. */
static bool keeps_time_column(const struct lines *lines, struct qres_cell key) {
    struct qres_cell stored = qres_buffer_view(&lines->stored);
    struct qres_cell first;

    return stored.size != 0 && qres_row_next_cell(&stored, ',', &first) &&
           (lines->is_part || !lines_is_time_column(key)) &&
           pairs_has_name(stored, key);
}

int named_rows_take_pairs(struct lines *lines, struct qres_cell line,
                          const char *time) {
    struct named_row row = {.names = qres_buffer_view(&lines->pairs.names),
                            .values = qres_buffer_view(&lines->pairs.values),
                            .time = qres_cell_of(time),
                            .is_part = lines->is_part,
                            .text = line,
                            .arrival = time};
    struct qres_cell key = {NULL, 0};
    int result;

    lines->sends_pairs = true;
    result = header_lines_finish(lines, time);
    row.dropped = find_time_pair(lines, &row, &key);
    lines->has_pairs = true;
    lines->columns = lines->tick.columns.count;
    lines->is_json = json_begins(line, "{");
    lines->has_time = row.dropped != SIZE_MAX;
    if (result == QRES_OK && row.dropped == 0) {
        lines->time_key.size = 0;
        result = qres_buffer_put(&lines->time_key, key.text, key.size);
    }
    if (result == QRES_OK && lines->has_time &&
        stream_dialect_needs_survey(lines->options->dialect, row.time)) {
        result = stream_dialect_survey_named(lines->options->dialect,
                                             qres_cell_bare(key),
                                             line_input_ahead(lines));
    }
    if (result == QRES_OK && lines->has_time &&
        !lines_accepts_date(lines, row.time)) {
        return lines_refuse(lines, line, time);
    }
    if (lines->has_time && keeps_time_column(lines, key)) {
        row.dropped = SIZE_MAX;
    }
    return result == QRES_OK ? named_rows_put(lines, &row) : result;
}
