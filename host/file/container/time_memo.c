/*
 * time_memo.c: remembers the current date and the times of day of a key.
 *
 * Module: file/container. Spec: spec/table.md 7. Equal stored numbers have
 * equal texts, so a date is parsed once for a run of rows, and a time of day in
 * columns of its own once for all days.
 */
#include "time_memo.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "text_shape.h"
#include "text_time.h"
#include "number_format.h"

#define MEMO_DAY_NS     INT64_C(86400000000000)
#define MEMO_CLOCK_BITS 11

struct known_clock {
    int64_t time_ns;
    uint32_t row;
    bool is_set;
};

struct time_memo {
    const int64_t *cells[TIME_COLUMNS_MAX];
    const struct qres_shape *first_shape;
    const struct qres_shape *last_shape;
    uint32_t count;
    uint32_t date_count; /* the other columns have the time of day */
    const char *clock_format;
    bool has_date;
    uint32_t date_row;
    struct qres_moment date; /* of that row, without its clock columns */
    bool is_clock_stored; /* the shape and the format agree on times of day */
    int64_t invalid_day;  /* a stored day that the format rejects; or -1 */
    struct known_clock clocks[1u << MEMO_CLOCK_BITS];
};

/* Finds the columns and the end of the format that give only a time of day. */
static void split_key(struct time_memo *memo, const char *format) {
    const char *clock = strstr(format, "%H");
    uint32_t spaces = 0;

    clock = clock != NULL ? clock : strstr(format, "%I");
    memo->date_count = memo->count;
    if (clock == NULL || (clock != format && clock[-1] != ' ') ||
        qres_moment_parts(clock) != QRES_MOMENT_CLOCK) {
        return;
    }
    for (; format != clock; format++) {
        spaces += *format == ' ';
    }
    memo->clock_format = clock;
    memo->date_count = spaces < memo->count ? spaces : memo->count;
}

struct time_memo *time_memo_open(const struct time_key *key,
                                 const struct qres_table_group *group) {
    struct time_memo *memo = calloc(1, sizeof *memo);

    for (uint32_t i = 0; memo != NULL && i < key->count; i++) {
        const struct qres_table_column *column =
            &group->column[key->columns[i]];

        if (column->shape.type != QRES_TYPE_I64 || column->shape.nudged) {
            free(memo);
            return NULL;
        }
        memo->cells[memo->count++] = column->cells;
        memo->last_shape = &column->shape;
    }
    if (memo != NULL) {
        memo->first_shape = &group->column[key->columns[0]].shape;
        memo->invalid_day = -1;
        split_key(memo, key->format);
    }
    return memo;
}

/* False for nulls, and for cells whose text is stored elsewhere. */
static bool has_stored_numbers(const struct time_memo *memo, uint32_t row) {
    for (uint32_t i = 0; i < memo->count; i++) {
        if (memo->cells[i][row] == INT64_MIN) {
            return false;
        }
    }
    return true;
}

static bool have_same_numbers(const struct time_memo *memo, uint32_t a,
                              uint32_t b, uint32_t from, uint32_t end) {
    while (from < end && memo->cells[from][a] == memo->cells[from][b]) {
        from++;
    }
    return from == end;
}

static struct known_clock *find_known_clock(struct time_memo *memo,
                                            uint32_t row) {
    uint64_t number = 0;

    for (uint32_t i = memo->date_count; i < memo->count; i++) {
        number = 60 * number + (uint64_t)memo->cells[i][row];
    }
    return &memo->clocks[number * HASH_MULTIPLIER >> (64 - MEMO_CLOCK_BITS)];
}

/* Negative if there is none. */
static int64_t find_stored_time(const struct qres_shape *shape, int64_t cell) {
    int64_t time_ns;

    return shape->kind == QRES_SHAPE_TIME && cell != INT64_MIN &&
                   qres_shape_time(shape, (uint64_t)cell, &time_ns)
               ? time_ns
               : -1;
}

/* A format that reads 25/06 month first rejects every time of that day. */
static void note_invalid_day(struct time_memo *memo, const char *format,
                             uint32_t row) {
    int64_t time_ns = find_stored_time(memo->first_shape, memo->cells[0][row]);
    uint8_t stored = memo->first_shape->layout.order;
    uint8_t order = qres_date_order(format);
    int date[3];

    if (((stored == QRES_ORDER_DMY && order == QRES_ORDER_MDY) ||
         (stored == QRES_ORDER_MDY && order == QRES_ORDER_DMY)) &&
        memo->count <= 2 && memo->last_shape->kind == QRES_SHAPE_TIME &&
        time_ns >= 0 && qres_timestamp_date(time_ns / MEMO_DAY_NS, date) &&
        date[2] > 12) {
        memo->invalid_day = time_ns / MEMO_DAY_NS;
    }
}

static bool has_invalid_day(const struct time_memo *memo, uint32_t row) {
    int64_t time_ns =
        memo->invalid_day >= 0
            ? find_stored_time(memo->first_shape, memo->cells[0][row])
            : -1;

    return time_ns >= 0 && time_ns / MEMO_DAY_NS == memo->invalid_day &&
           has_stored_numbers(memo, row);
}

static bool learn_clock(struct time_memo *memo, const struct time_piece *pieces,
                        uint32_t row, int64_t *time_ns) {
    struct qres_cell cells[TIME_COLUMNS_MAX] = {{0}};
    uint32_t count = memo->count - memo->date_count;
    uint64_t fallback_count = 0;
    struct qres_moment clock;

    for (uint32_t i = 0; i < count; i++) {
        cells[i] = (struct qres_cell){pieces[i].text, pieces[i].size};
    }
    if (time_cells_read(memo->clock_format, cells, count, true, &clock,
                        &fallback_count) != TIME_KNOWN ||
        fallback_count != 0 || clock.has_zone) {
        return false;
    }
    *time_ns = clock.clock_ns;
    *find_known_clock(memo, row) = (struct known_clock){*time_ns, row, true};
    memo->is_clock_stored =
        count == 1 && *time_ns != 0 &&
        strcmp(memo->clock_format, "%H:%M:%S") == 0 &&
        memo->last_shape->written[0] == '\0' &&
        *time_ns == find_stored_time(memo->last_shape,
                                     memo->cells[memo->date_count][row]);
    return true;
}

static inline bool recall_clock(struct time_memo *memo, uint32_t row,
                                int64_t *time_ns) {
    const struct known_clock *known = find_known_clock(memo, row);

    *time_ns = known->time_ns;
    if (memo->date_count == memo->count ||
        (known->is_set && have_same_numbers(memo, row, known->row,
                                            memo->date_count, memo->count))) {
        return true;
    }
    *time_ns = memo->is_clock_stored
                   ? find_stored_time(memo->last_shape,
                                      memo->cells[memo->date_count][row])
                   : -1;
    return *time_ns >= 0 && *time_ns < MEMO_DAY_NS;
}

void time_memo_add(struct time_rows *rows, uint32_t row) {
    struct time_memo *memo = rows->memo;
    int64_t clock_ns = 0;

    if (!has_stored_numbers(memo, row)) {
        return;
    }
    if (rows->states[row] == TIME_OTHER) {
        note_invalid_day(memo, rows->key.format, row);
    }
    /* No time of this day may be out of range. */
    memo->has_date =
        rows->states[row] == TIME_KNOWN &&
        qres_abs64(rows->moments[row].clock_ns) < INT64_MAX - 4 * MEMO_DAY_NS &&
        (recall_clock(memo, row, &clock_ns) ||
         learn_clock(memo, rows->pieces + memo->date_count, row, &clock_ns));
    if (memo->has_date) {
        memo->date_row = row;
        memo->date = rows->moments[row];
        memo->date.clock_ns -= clock_ns;
    }
}

uint32_t time_memo_fill(struct time_rows *rows, uint32_t row, uint32_t end) {
    struct time_memo *memo = rows->memo;

    for (; row < end; row++) {
        int64_t clock_ns;

        if (memo->has_date &&
            have_same_numbers(memo, row, memo->date_row, 0, memo->date_count) &&
            recall_clock(memo, row, &clock_ns)) {
            rows->states[row] = TIME_KNOWN;
            rows->moments[row] = memo->date;
            rows->moments[row].clock_ns += clock_ns;
        } else if (has_invalid_day(memo, row)) {
            rows->states[row] = TIME_OTHER;
        } else {
            break;
        }
    }
    return row;
}
