/*
 * time_rows.c: the times of a group's rows.
 *
 * Module: file/container. Spec: spec/table.md 7.
 */
#include "time_rows.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "native_only.h"
#include "number_text.h"
#include "table_layout.h"
#include "text_csv.h"
#include "text_shape.h"
#include "text_time.h"
#include "time_memo.h"

#define HALF_DAY_NS INT64_C(43200000000000)

static int write_nothing(void *context, const uint8_t *text, size_t size) {
    (void)context;
    (void)text;
    (void)size;
    return QRES_OK;
}

bool time_key_has(const struct time_key *key, uint32_t column) {
    for (uint32_t i = 0; i < key->count; i++) {
        if (key->columns[i] == column) {
            return true;
        }
    }
    return false;
}

bool time_key_same_columns(const struct time_key *a, const struct time_key *b) {
    for (uint32_t i = 0; i < a->count; i++) {
        if (!time_key_has(b, a->columns[i])) {
            return false;
        }
    }
    return a->count == b->count;
}

struct qres_cell time_cell_trim(struct qres_cell cell) {
    /* Nearly every timestamp begins and ends with a digit or a letter. */
    return cell.size != 0 && cell.text[0] > '"' &&
                   cell.text[cell.size - 1] > '"'
               ? cell
               : qres_cell_trim(cell, " \t\"", " \t\"");
}

enum time_state time_cells_read(const char *format,
                                const struct qres_cell *cells, uint32_t count,
                                bool is_strict, struct qres_moment *moment,
                                uint64_t *fallback_count) {
    uint8_t text[TIME_COLUMNS_MAX * (TIME_CELL_MAX + 1)];
    struct qres_cell whole = {text, 0};

    for (uint32_t i = 0; i < count; i++) {
        struct qres_cell cell = cells[i];

        if (cell.size > TIME_CELL_MAX) { /* its text may not be at hand */
            return TIME_OTHER;
        }
        if (qres_survey_is_absent(cell)) {
            return TIME_MISSING;
        }
        if (i != 0) {
            text[whole.size++] = ' ';
        } else if (count >= 2 && cell.size >= 19 &&
                   memcmp(cell.text + 10, "T00:00:00", 9) == 0) {
            cell.size = 10; /* programs append a date as its midnight */
        }
        memcpy(text + whole.size, cell.text, cell.size);
        whole.size += cell.size;
    }
    if (qres_moment_read(format, whole, moment)) {
        return TIME_KNOWN;
    }
    if (qres_date_is_zero(whole) &&
        (qres_moment_parts(format) & QRES_MOMENT_DAY) != 0) {
        return TIME_MISSING;
    }
    if (qres_moment_read_iso(whole, moment) ||
        (!is_strict && qres_moment_read_related(format, whole, moment))) {
        ++*fallback_count;
        return TIME_KNOWN;
    }
    return qres_cell_has_digit(whole) ? TIME_OTHER : TIME_WORD;
}

static void keep_piece(struct time_rows *rows, uint32_t column,
                       struct qres_cell cell) {
    cell = time_cell_trim(cell);
    for (uint32_t i = 0; i < rows->key.count; i++) {
        if (rows->key.columns[i] == column) {
            struct time_piece *piece = &rows->pieces[i];

            piece->size = cell.size;
            if (cell.size != 0 && cell.size <= TIME_CELL_MAX) {
                memcpy(piece->text, cell.text, cell.size);
            }
        }
    }
}

/* All texts of a row are there. */
static enum time_state join_row(struct time_rows *rows,
                                struct qres_moment *moment) {
    struct qres_cell cells[TIME_COLUMNS_MAX] = {{0}};
    uint64_t fallback_count = rows->fallback_count;
    enum time_state state;

    if (NATIVE_ONLY(time_memo_recall_text(rows, moment))) {
        return (enum time_state)rows->day.state;
    }
    for (uint32_t i = 0; i < rows->key.count; i++) {
        cells[i] =
            (struct qres_cell){rows->pieces[i].text, rows->pieces[i].size};
    }
    state = time_cells_read(rows->key.format, cells, rows->key.count,
                            rows->is_strict, moment, &rows->fallback_count);
    if (NATIVE_ONLY(rows->extrapolates)) {
        time_memo_add_text(rows, state, moment,
                           rows->fallback_count != fallback_count);
    }
    if (state == TIME_OTHER && rows->unread.size == 0 &&
        cells[0].size <= TIME_CELL_MAX && qres_cell_has(cells[0], ':')) {
        rows->unread = rows->pieces[0];
    }
    return state;
}

/*
 * A format may read the day, the month or AM and PM differently from the shape,
 * but within half a day the two differ by a constant if they agree on one step.
 */
static bool is_near_anchor(const struct time_anchor *anchor, int64_t time_ns) {
    return anchor->is_set &&
           anchor->stored_ns / HALF_DAY_NS == time_ns / HALF_DAY_NS;
}

static enum time_state extrapolate(struct time_rows *rows, int64_t time_ns,
                                   struct qres_moment *moment) {
    struct time_anchor *anchor = &rows->anchor;
    bool is_near = is_near_anchor(anchor, time_ns);
    int64_t step = time_ns - anchor->stored_ns;
    int64_t expected = qres_add64_wrap(anchor->moment.clock_ns, step);
    enum time_state state;

    if (is_near && (anchor->is_linear || step == 0)) {
        *moment = anchor->moment;
        moment->clock_ns = expected;
        return TIME_KNOWN;
    }
    state = join_row(rows, moment);
    anchor->is_set = state == TIME_KNOWN;
    if (anchor->is_set) {
        anchor->is_linear = is_near && moment->clock_ns == expected;
        anchor->stored_ns = time_ns;
        anchor->moment = *moment;
    }
    return state;
}

static enum time_state read_row_time(struct time_rows *rows, uint32_t row) {
    const struct qres_table_column *stored = rows->stored;
    int64_t time_ns;

    return stored != NULL &&
                   stored->cells[row] != qres_type_missing(QRES_TYPE_I64) &&
                   qres_shape_time(&stored->shape, (uint64_t)stored->cells[row],
                                   &time_ns) &&
                   time_ns >= 0
               ? extrapolate(rows, time_ns, &rows->moments[row])
               : join_row(rows, &rows->moments[row]);
}

static void parse_row_time(struct time_rows *rows, uint32_t row) {
    uint64_t fallback_count = rows->fallback_count;

    rows->states[row] = (uint8_t)read_row_time(rows, row);
    if (NATIVE_ONLY(rows->memo != NULL &&
                    rows->fallback_count == fallback_count)) {
        time_memo_add(rows, row);
    }
}

static int take_cell(void *context, uint32_t row, uint32_t column,
                     struct qres_cell cell) {
    struct time_rows *rows = context;

    if (column == QRES_TABLE_ODD) {
        rows->states[row] =
            qres_line_is_extra(rows->dialect, cell) ? TIME_BLANK : TIME_ODD;
        return QRES_OK;
    }
    keep_piece(rows, column, cell);
    if (column == rows->last &&
        !NATIVE_ONLY(rows->memo != NULL &&
                     time_memo_fill(rows, row, row + 1) != row)) {
        parse_row_time(rows, row);
    }
    return QRES_OK;
}

/*
 * Extrapolates the rows from `row` on that are in the half day of a linear
 * anchor, which the row before must be in. Returns the next row.
 */
static uint32_t extrapolate_run(struct time_rows *rows, uint32_t row,
                                uint32_t end) {
    const struct qres_shape *shape = &rows->stored->shape;
    const int64_t *cells = rows->stored->cells;
    const int64_t first = cells[row - 1];
    const struct qres_moment moment = rows->moments[row - 1];
    int64_t first_ns;
    int64_t next_ns;
    uint64_t steps_max;

    if (!rows->anchor.is_linear ||
        !qres_shape_time(shape, (uint64_t)first, &first_ns) ||
        !qres_shape_time(shape, (uint64_t)first + 1, &next_ns) ||
        first_ns < 0 || first_ns > INT64_MAX - HALF_DAY_NS ||
        !is_near_anchor(&rows->anchor, first_ns)) {
        return row;
    }
    steps_max = (uint64_t)((HALF_DAY_NS - 1 - first_ns % HALF_DAY_NS) /
                           (next_ns - first_ns));
    for (; row < end && (uint64_t)cells[row] - (uint64_t)first <= steps_max;
         row++) {
        rows->states[row] = TIME_KNOWN;
        rows->moments[row] = moment;
        rows->moments[row].clock_ns = qres_add64_wrap(
            moment.clock_ns, (cells[row] - first) * (next_ns - first_ns));
    }
    return row;
}

/* Fetches only the texts that are parsed, and those of the last row. */
static int seek_rows(struct time_rows *rows, struct qres_cell_seeker *seekers,
                     uint32_t count) {
    for (uint32_t row = 0; row < count;) {
        for (uint32_t i = 0; i < rows->key.count; i++) {
            struct qres_cell cell;

            RETURN_IF_ERROR(qres_cell_seeker_get(&seekers[i], row, &cell));
            keep_piece(rows, rows->key.columns[i], cell);
        }
        parse_row_time(rows, row);
        row = rows->stored != NULL ? extrapolate_run(rows, row + 1, count - 1)
                                   : row + 1;
        if (NATIVE_ONLY(rows->memo != NULL)) {
            row = time_memo_fill(rows, row, count - 1);
        }
    }
    return QRES_OK;
}

int time_decoder_open(struct qres_table_decoder **decoder,
                      const struct qres_dialect *dialect, const bool *wanted,
                      qres_table_cell *take, void *context) {
    RETURN_IF_ERROR(
        qres_table_decoder_open(decoder, dialect, write_nothing, context));
    qres_table_decoder_tell(*decoder, wanted, take);
    return QRES_OK;
}

int time_rows_open(struct time_rows *rows, const struct qres_dialect *dialect,
                   const struct time_key *key) {
    QRES_ASSERT(key->count >= 1 && key->count <= TIME_COLUMNS_MAX);
    memset(rows, 0, sizeof *rows);
    rows->key = *key;
    rows->dialect = dialect;
    rows->wanted = calloc((size_t)dialect->columns + 1, sizeof *rows->wanted);
    if (rows->wanted == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < key->count; i++) {
        rows->wanted[key->columns[i]] = true;
        rows->last =
            key->columns[i] > rows->last ? key->columns[i] : rows->last;
    }
    return time_decoder_open(&rows->decoder, dialect, rows->wanted, take_cell,
                             rows);
}

int time_rows_read(struct time_rows *rows,
                   const struct qres_table_group *group) {
    const struct qres_table_column *column = &group->column[rows->last];
    struct qres_cell_seeker seekers[TIME_COLUMNS_MAX];

    /* Such times do not advance with their cells. */
    rows->extrapolates &= strstr(rows->key.format, "%L") == NULL;
    rows->stored = rows->extrapolates && rows->key.count == 1 &&
                           column->shape.type == QRES_TYPE_I64
                       ? column
                       : NULL;
    rows->anchor.is_set = false;
    if (NATIVE_ONLY(rows->extrapolates)) {
        free(rows->memo);
        rows->memo = time_memo_open(&rows->key, group);
    }
    if (group->rows > rows->room) {
        free(rows->moments);
        free(rows->states);
        rows->moments = calloc(group->rows, sizeof *rows->moments);
        rows->states = calloc(group->rows, sizeof *rows->states);
        rows->room = group->rows;
        if (rows->moments == NULL || rows->states == NULL) {
            rows->room = 0;
            return QRES_E_MEMORY;
        }
    }
    for (uint32_t i = 0; i < rows->key.count; i++) {
        if (!qres_cell_seeker_open(&seekers[i], rows->dialect, group,
                                   rows->key.columns[i])) {
            return qres_table_decoder_group(rows->decoder, group);
        }
    }
    return seek_rows(rows, seekers, group->rows);
}

void time_rows_close(struct time_rows *rows) {
    qres_table_decoder_close(rows->decoder);
    free(rows->memo);
    free(rows->wanted);
    free(rows->moments);
    free(rows->states);
    memset(rows, 0, sizeof *rows);
}
