/*
 * test_table_written.c: times by a format, and dressed numbers, at their
 * limits.
 *
 * Tests of host/text. Spec: spec/table.md 3.3, 3.4.
 */
#include <string.h>

#include "qres/file.h"
#include "rows.h"
#include "text_time.h"

/* ---- times -------------------------------------------------------------- */

#define DAY INT64_C(86400)

struct time_row {
    const char *name;
    const char *format;
    uint8_t scale;
    int64_t time;     /* of the text; or that has none */
    const char *text; /* NULL: there is none */
};

static const struct time_row time_rows[] = {
    {"midnight", "%Y-%m-%d %I:%M %p", 0, 0, "1970-01-01 12:00 AM"},
    {"noon", "%Y-%m-%d %I:%M %p", 0, DAY / 2, "1970-01-01 12:00 PM"},
    {"half a day unknown", "%-m/%-d/%y %-I:%M", 0, 3660, NULL},
    {"no zeros", "%-m/%-d/%y %-I:%M%~p", 0, 3660, "1/1/70 1:01am"},
    {"first of two digits", "%d.%m.%y", 0, -365 * DAY, "01.01.69"},
    {"last of two digits", "%d.%m.%y", 0, 36159 * DAY, "31.12.68"},
    {"first year", "%Y-%j", 0, -719162 * DAY, "0001-001"},
    {"last year", "%Y-%j", 0, 2932896 * DAY, "9999-365"},
    {"before the first year", "%Y-%j", 0, -719163 * DAY, NULL},
    {"after the last year", "%Y-%j", 0, 2932897 * DAY, NULL},
    {"leap day", "%a %^b %_d %Y", 0, 19782 * DAY, "Thu FEB 29 2024"},
    {"whole names", "%A, %~B %-d %Y", 0, 19784 * DAY, "Saturday, march 2 2024"},
    {"fraction", "%H:%M:%S.%f", 9, 1, "00:00:00.000000001"},
    {"fraction that goes", "%H:%M:%S%_f", 3, 1000, "00:00:01"},
    {"fraction that stays", "%H:%M:%S%_f", 3, 1500, "00:00:01.500"},
    {"fraction without zeros", "%H:%M:%S%-f", 3, 1500, "00:00:01.5"},
    {"a day later", "%H:%M", 0, DAY, NULL},
    {"hours beyond a day", "%E:%M:%S", 0, 25 * 3600 + 1, "25:00:01"},
    {"below zero", "%-E:%M:%S", 0, -61, "-0:01:01"},
    {"days", "%D days %H:%M:%S", 0, 12 * DAY + 5, "12 days 00:00:05"},
    {"per cent", "%H%%%M", 0, 60, "00%01"},
};

static struct qres_shape shape_of(const char *format, uint8_t scale) {
    struct qres_shape shape = {.kind = QRES_SHAPE_TIME,
                               .type = QRES_TYPE_I64,
                               .scale = scale,
                               .unit = 1};

    assert_true(strlen(format) < sizeof shape.written);
    memcpy(shape.written, format, strlen(format) + 1);
    return shape;
}

static void spells_times(void **state) {
    const struct time_row *row = *state;
    struct qres_shape shape = shape_of(row->format, row->scale);
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell = {text, 0};
    int64_t time = -1;

    cell.size = qres_written_write(&shape, row->time, text);
    if (row->text == NULL) {
        assert_true(cell.size == 0 || !qres_written_check(row->format));
        return;
    }
    assert_int_equal(cell.size, strlen(row->text));
    assert_memory_equal(text, row->text, cell.size);
    assert_int_equal(qres_written_read(&shape, cell, &time), QRES_OK);
    assert_true(time == row->time);
}

struct refused_row {
    const char *name;
    const char *format;
    const char *text;
};

static const struct refused_row refused_rows[] = {
    {"zero in front", "%-m/%-d/%Y", "06/1/2025"},
    {"no zero in front", "%m/%d/%Y", "6/01/2025"},
    {"the wrong weekday", "%a %d %b %Y", "Mon 01 Jun 2025"},
    {"30 February", "%Y-%m-%d", "2025-02-30"},
    {"13 o'clock PM", "%I:%M %p", "13:00 PM"},
    {"0 o'clock AM", "%I:%M %p", "00:30 AM"},
    {"24:00", "%H:%M", "24:00"},
    {"minute 60", "%E:%M", "12:60"},
    {"other letters", "%d-%b-%Y", "01-JUN-2025"},
    {"more text", "%d-%b-%Y", "01-Jun-2025 "},
    {"less text", "%d-%b-%Y %H:%M", "01-Jun-2025"},
};

static void refuses_other_spellings(void **state) {
    const struct refused_row *row = *state;
    struct qres_shape shape = shape_of(row->format, 0);
    struct qres_cell cell = {(const uint8_t *)row->text, strlen(row->text)};
    int64_t time;

    assert_int_equal(qres_written_read(&shape, cell, &time), QRES_E_RANGE);
}

/* ---- bytes of shapes ---------------------------------------------------- */

struct pack_row {
    const char *name;
    uint8_t bytes[24];
    size_t size;
    int result;
};

static const struct pack_row pack_rows[] = {
    {"a time", {0x36, 0, 0, 4, 5, '%', 'H', ':', '%', 'M', 1, 0}, 12, 0},
    {"no format", {0x36, 0, 0, 4, 0, 1, 0}, 7, QRES_E_DATA},
    {"no time", {0x36, 0, 0, 4, 2, '%', 'M', 1, 0}, 9, QRES_E_DATA},
    {"no such field",
     {0x36, 0, 0, 4, 4, '%', 'H', '%', 'q', 1, 0},
     11,
     QRES_E_DATA},
    {"an open field", {0x36, 0, 0, 4, 3, '%', 'H', '%', 1, 0}, 10, QRES_E_DATA},
    {"a zero byte", {0x36, 0, 0, 4, 3, '%', 'H', 0, 1, 0}, 10, QRES_E_DATA},
    {"a long format", {0x36, 0, 0, 4, 40, '%', 'H'}, 24, QRES_E_DATA},
    {"a width of 64", {0x30, 0x40, 1, 64, 0, 0, 0, 0, 1}, 9, 0},
    {"a width of 65", {0x30, 0x40, 1, 65, 0, 0, 0, 0, 1}, 9, QRES_E_DATA},
    {"dressed in nothing", {0x30, 0x40, 0, 0, 0, 0, 0, 0, 1}, 9, QRES_E_DATA},
    {"an integer printed", {0x30, 0x40, 8, 0, 0, 3, 0, 0, 1}, 9, QRES_E_DATA},
    {"dressed words", {0x38, 0x40, 1, 8, 0, 0}, 6, QRES_E_DATA},
    {"an unknown flag", {0x30, 0x80, 0, 0, 1}, 5, QRES_E_DATA},
};

static void checks_bytes(void **state) {
    const struct pack_row *row = *state;
    struct qres_shape shape;

    assert_int_equal(qres_shape_unpack(&shape, row->bytes, row->size),
                     row->result);
    if (row->result == QRES_OK) {
        assert_int_equal(qres_shape_format(&shape), QRES_FORMAT(1, 0));
    }
}

/* ---- numbers ------------------------------------------------------------ */

struct number_row {
    const char *name;
    struct qres_dress dress;
    int64_t number;
    const char *text;
};

static const struct number_row number_rows[] = {
    {"three digits", {.mark = ','}, 999, "999"},
    {"four digits", {.mark = ','}, -1000, "-1,000"},
    {"the least number",
     {.mark = '\''},
     -INT64_MAX,
     "-9'223'372'036'854'775'807"},
    {"narrow spaces", {.mark = 2}, 1000000, "1\u202f000\u202f000"},
    {"quotes at need", {.mark = ',', .quoted = true}, 1000, "\"1,000\""},
    {"no quotes", {.mark = ',', .quoted = true}, 999, "999"},
    {"right-aligned", {.pad = QRES_PAD_BEFORE, .width = 5}, -12, "  -12"},
    {"too wide", {.pad = QRES_PAD_BEFORE, .width = 2}, -12, "-12"},
    {"left-aligned", {.pad = QRES_PAD_BEHIND, .width = 5}, -12, "-12  "},
    {"zeros", {.pad = QRES_PAD_ZEROS, .width = 5}, -12, "-0012"},
    {"zeros before zero", {.pad = QRES_PAD_ZEROS, .width = 5}, 0, "00000"},
};

static void dresses_numbers(void **state) {
    const struct number_row *row = *state;
    struct qres_shape shape = {.kind = QRES_SHAPE_DECIMAL,
                               .type = QRES_TYPE_I64,
                               .width = 1,
                               .dress = row->dress};
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell = {text, 0};
    uint64_t bits = 0;
    int nudge = 1;

    cell.size = qres_shape_write(&shape, (uint64_t)row->number, 0, text);
    assert_int_equal(cell.size, strlen(row->text));
    assert_memory_equal(text, row->text, cell.size);
    assert_int_equal(qres_shape_read(&shape, cell, &bits, &nudge), QRES_OK);
    assert_true(bits == (uint64_t)row->number && nudge == 0);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, spells_times, time_rows);
    ROWS_TABLE(&rows, refuses_other_spellings, refused_rows);
    ROWS_TABLE(&rows, checks_bytes, pack_rows);
    ROWS_TABLE(&rows, dresses_numbers, number_rows);
    return rows_run("table written", &rows);
}
