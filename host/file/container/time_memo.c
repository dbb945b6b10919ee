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
    int64_t invalid_cell; /* of the first column, on that day */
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
        memo->invalid_cell = memo->cells[0][row];
    }
}

static bool has_invalid_day(const struct time_memo *memo, uint32_t row) {
    int64_t cell = memo->cells[0][row];
    int64_t time_ns;

    if (memo->invalid_day < 0 || !has_stored_numbers(memo, row)) {
        return false;
    }
    time_ns = cell == memo->invalid_cell
                  ? memo->invalid_day * MEMO_DAY_NS
                  : find_stored_time(memo->first_shape, cell);
    return time_ns >= 0 && time_ns / MEMO_DAY_NS == memo->invalid_day;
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
    struct known_clock *known = find_known_clock(memo, row);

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
    if (*time_ns < 0 || *time_ns >= MEMO_DAY_NS) {
        return false;
    }
    *known = (struct known_clock){*time_ns, row, true};
    return true;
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

/* ---- texts --------------------------------------------------------------- */

/* The minutes or seconds of ":59" at `at`; negative if there are none. */
static inline int read_sixtieths(struct qres_cell text, size_t at) {
    return at + 3 <= text.size && text.text[at] == ':' &&
                   (uint8_t)(text.text[at + 1] - '0') < 6 &&
                   is_ascii_digit(text.text[at + 2])
               ? (text.text[at + 1] - '0') * 10 + text.text[at + 2] - '0'
               : -1;
}

/*
 * Parses H:MM[:SS][ AM] from `at` to the end. Returns 0 if that fails, or else
 * a number that tells which of the optional parts are present.
 */
static inline uint8_t read_plain_clock(const struct time_piece *piece,
                                       size_t at, int64_t *time_ns) {
    const struct qres_cell text = {piece->text, piece->size};
    size_t from = at;
    int hour = 0;
    int minute;
    int second;
    bool is_half;

    while (at < from + 2 && is_ascii_digit(qres_cell_byte(text, at))) {
        hour = hour * 10 + text.text[at++] - '0';
    }
    minute = at != from ? read_sixtieths(text, at) : -1;
    second = read_sixtieths(text, at + 3);
    at += second < 0 ? 3 : 6;
    is_half = at + 3 == text.size && hour >= 1 && hour <= 12 &&
              (memcmp(text.text + at, " AM", 3) == 0 ||
               memcmp(text.text + at, " PM", 3) == 0);
    if (minute < 0 || hour > 23 || (at != text.size && !is_half)) {
        return 0;
    }
    if (is_half) {
        hour = hour % 12 + (text.text[at + 1] == 'P' ? 12 : 0);
    }
    *time_ns = (hour * 3600 + minute * 60 + (second < 0 ? 0 : second)) *
               INT64_C(1000000000);
    return (uint8_t)(1 + is_half + 2 * (second >= 0));
}

/* Whether a format treats all plain times of one short date and form alike. */
static bool has_plain_clock(const char *format) {
    static const char *const clocks[] = {" %H:%M:%S", " %H:%M", " %I:%M:%S %p",
                                         " %I:%M %p"};

    if (qres_date_order(format) == QRES_ORDER_NONE) {
        return false;
    }
    for (size_t i = 0; i < sizeof clocks / sizeof *clocks; i++) {
        if (strcmp(format + strlen("%d/%m/%y"), clocks[i]) == 0) {
            return true;
        }
    }
    return false;
}

void time_memo_add_text(struct time_rows *rows, enum time_state state,
                        const struct qres_moment *moment, bool is_fallback) {
    const struct time_piece *piece = &rows->pieces[0];
    struct time_text_day day = {.state = (uint8_t)state,
                                .is_fallback = is_fallback};
    struct qres_short_date date;
    int64_t clock_ns = 0;

    if (rows->key.count != 1 || piece->size > TIME_CELL_MAX ||
        piece->size < sizeof day.text ||
        !qres_date_scan((struct qres_cell){piece->text, piece->size}, &date) ||
        !has_plain_clock(rows->key.format)) {
        return;
    }
    for (unsigned marks = 0; marks < 3 && day.size < sizeof day.text;
         day.size++) {
        day.text[day.size] = piece->text[day.size];
        marks += !is_ascii_digit(piece->text[day.size]);
    }
    day.form = read_plain_clock(piece, day.size, &clock_ns);
    if (day.form == 0 || day.text[day.size - 1] != ' ') {
        return;
    }
    if (state == TIME_KNOWN) {
        if (qres_abs64(moment->clock_ns) >= INT64_MAX - 4 * MEMO_DAY_NS) {
            return;
        }
        day.midnight = *moment;
        day.midnight.clock_ns -= clock_ns;
    }
    rows->day = day;
}

bool time_memo_recall_text(struct time_rows *rows, struct qres_moment *moment) {
    const struct time_text_day *day = &rows->day;
    const struct time_piece *piece = &rows->pieces[0];
    int64_t clock_ns = 0;

    if (day->size == 0 || piece->size > TIME_CELL_MAX ||
        memcmp(piece->text, day->text, day->size) != 0 ||
        read_plain_clock(piece, day->size, &clock_ns) != day->form) {
        return false;
    }
    rows->fallback_count += day->is_fallback;
    *moment = day->midnight;
    moment->clock_ns += clock_ns;
    return true;
}
