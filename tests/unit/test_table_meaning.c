/*
 * test_table_meaning.c: what a person would call a column, and its values.
 *
 * Tests of host/text. A row is a column; its cells are parted by '|', and the
 * last one's number or time is compared.
 */
#include <stdio.h>
#include <stdlib.h>

#include "meaning.h"
#include "text_shape.h"
#include "rows.h"
#include "table_round.h"
#include "text_codec_private.h"

#define NONE "none"
/* Ten tenths, so that a decimal comma is no flag of quality. */
#define TENTHS "1,0|2,1|3,2|4,3|5,4|6,5|7,6"

struct column {
    const char *name;
    const char *cells;
    const char *meaning;
    const char *value; /* of the last cell; NONE: it is no number */
    char separator;
};

static const struct column columns[] = {
    {"integers", "1|-2|+3", "integer", "3", ','},
    {"reals", "1|2.50", "real", "2.50", ','},
    {"bare point", ".5|-.25", "real", "-0.25", ','},
    {"point at the end", "5.|6.", "integer", "6", ','},
    {"padded", "  -1|   0", "integer", "0", ','},
    {"quoted", "\"1\"|\" 20 \"", "integer", "20", ','},
    {"as wide as a sign asks", "+0021|-0007", "integer", "-7", ','},
    {"as wide as a logger asks", "021.5|007.0", "real", "7.0", ','},
    {"exponents", "1.5E+03|2e-07", "real", "2e-07", ','},
    {"infinity", "1.5|-Inf", "real", "-1e999", ','},
    {"thousands between commas", "999|\"1,237\"", "integer", "1237", ','},
    {"thousands with decimals", "\"4,006.25\"", "real", "4006.25", ','},
    {"millions", "\"1,234,567\"", "integer", "1234567", ','},
    {"no thousands", "\"0,237\"|\"1,237\"", "real", "1.237", ','},
    {"thousands by spaces", "1 237|12 345", "integer", "12345", ';'},
    {"thousands by apostrophes", "1'237.5", "real", "1237.5", ';'},
    {"thousands by points", "1.237,5|1.000", "real", "1000", ';'},
    {"decimal commas", "1,25|3,5", "real", "3.5", ';'},
    {"decimal commas in quotes", TENTHS, "real", "7.6", ','},
    {"three decimals", "1.237|2.500", "real", "2.500", ';'},
    {"both marks", "1,5|1.5", "text", NONE, ';'},
    {"a value and its quality", "\"+0085,5\"|\"+0088,1\"", "text", NONE, ','},
    {"its quality, not padded", "\"10132,1\"|\"9987,5\"", "text", NONE, ','},
    {"percent", "83%|7 %", "integer", "7", ','},
    {"degrees", "21.4 °C|-3.0 °C", "real", "-3.0", ','},
    {"money", "\"$1,322.85\"", "real", "1322.85", ','},
    {"volumes", "12 m3|14 m3", "integer", "14", ','},
    {"two units", "5 kB|7 MB", "text", NONE, ','},
    {"seats", "12A|14A", "text", NONE, ','},
    {"amperes", "1.2A|0.4A", "real", "0.4", ','},
    {"names", "node-008|node-009", "text", NONE, ','},
    {"versions", "1.2.3|1.2.4", "text", NONE, ','},
    {"serial numbers", "00123|45678", "text", NONE, ','},
    {"hours with minutes", "0830|1215", "text", NONE, ','},
    {"padded counts", "000|045|007", "integer", "7", ','},
    {"padded decimals", "12.15|08.30", "real", "8.30", ','},
    {"names like exponents", "12E4|1E10", "text", NONE, ','},
    {"names in hexadecimal", "12E4|3A07", "text", NONE, ','},
    {"beyond 64 bits", "9223372036854775808", "text", NONE, ','},
    {"the most of 64 bits", "9223372036854775807", "integer",
     "9223372036854775807", ','},
    {"twenty digits", "40.060187056441399989", "real", "40.060187056441399989",
     ','},
    {"gaps", "1||NA|null|#DIV/0!|n/a|-|---|unavailable|\\N|NaN", "integer",
     NONE, ','},
    {"a mode among numbers", "21.5|auto", "text", NONE, ','},
    {"nothing", "|NaN|", "empty", NONE, ','},
    {"a region", "|NA|", "text", NONE, ','},
    {"errors of spreadsheets", "#DEEL/0!|Err:502|####|1", "integer", "1", ','},
    {"words", "open|closed|none", "text", NONE, ','},
};

static struct qres_cell next_cell(const char **at) {
    struct qres_cell cell = {(const uint8_t *)*at, strcspn(*at, "|")};

    *at += cell.size;
    *at = **at == '|' ? *at + 1 : NULL;
    return cell;
}

static void is_called(void **state) {
    const struct column *row = *state;
    struct qres_dialect dialect = {.columns = 1,
                                   .separator = (uint8_t)row->separator};
    struct qres_meanings meanings;
    struct qres_cell cell = {NULL, 0};
    char number[QRES_SHAPE_CELL_MAX] = NONE;

    assert_int_equal(qres_meanings_open(&meanings, &dialect), QRES_OK);
    for (const char *at = row->cells; at != NULL;) {
        cell = next_cell(&at);
        qres_meanings_cell(&meanings, 0, cell);
    }
    qres_meanings_decide(&meanings);
    assert_string_equal(qres_meaning_name(&meanings.of[0]), row->meaning);
    if (!qres_meaning_number(&meanings.of[0], cell, number)) {
        memcpy(number, NONE, sizeof NONE);
    }
    assert_string_equal(number, row->value);
    qres_meanings_close(&meanings);
}

/* ---- by shapes, and over groups ------------------------------------------ */

/* Meanings of a text's columns from its groups of `rows` rows. */
static void read_text(const char *text, uint32_t rows, const char *expected) {
    struct round round = {.text = (const uint8_t *)text, .size = strlen(text)};
    struct qres_table_encoder *encoder;
    const struct qres_table_group *group;
    struct qres_meanings meanings;
    char found[128] = "";

    assert_int_equal(
        qres_table_encoder_open(&encoder, rows, round_read, &round), QRES_OK);
    assert_int_equal(
        qres_meanings_open(&meanings, qres_table_encoder_dialect(encoder)),
        QRES_OK);
    for (;;) {
        assert_int_equal(qres_table_encoder_next(encoder, &group), QRES_OK);
        if (group == NULL) {
            break;
        }
        qres_meanings_choose(&meanings, group);
        assert_int_equal(qres_meanings_take(&meanings, group), QRES_OK);
    }
    qres_meanings_decide(&meanings);
    for (uint32_t i = 0; i < meanings.dialect->columns; i++) {
        strcat(strcat(found, i != 0 ? " " : ""),
               qres_meaning_name(&meanings.of[i]));
    }
    assert_string_equal(found, expected);
    qres_meanings_close(&meanings);
    qres_table_encoder_close(encoder);
}

/* A table of 2000 rows in which row `slip` has another text. */
static void slips(void **state) {
    static char text[1 << 16];
    size_t size = (size_t)sprintf(text, "a,b,c,d\n");

    (void)state;
    for (int i = 0; i < 2000; i++) {
        size += (size_t)sprintf(text + size, "%d.%d,%s,%s,%s\n", i % 40, i % 10,
                                i == 777     ? "ERR"
                                : i % 2 != 0 ? "15"
                                             : "16",
                                i % 100 == 7 ? "auto" : "21.5",
                                i % 100 == 7 ? "3A07" : "1234");
    }
    read_text(text, 0, "real integer text text");
    read_text(text, 500, "real integer text text");
}

static int count_shortest_digits(double value) {
    char text[32];
    int digits = 14;

    do {
        (void)snprintf(text, sizeof text, "%.*g", ++digits, value);
    } while (strtod(text, NULL) != value);
    return digits;
}

/* Columns that are counted cell by cell have shortcuts for repeats. */
static void counts_equal_those_of_cells(void **state) {
    static char text[1 << 18];
    size_t size = (size_t)sprintf(text, "a, b 2,c,d,e,f,g\n");
    struct round round = {.text = (const uint8_t *)text};
    struct qres_table_encoder *encoder;
    const struct qres_table_group *group;
    struct qres_meanings all[3];
    uint32_t random = 85;

    (void)state;
    for (unsigned i = 0; i < 2000; i++) {
        double value;
        double nudged;

        random = i % 3 != 0 ? random * 1664525 + 1013904223 : random;
        value = ((double)(random >> 18) - 4000) / 8;
        nudged = (double)(float)(value / 3) * (i % 5 == 0 ? 1 + 0x1p-52 : 1);
        size += (size_t)sprintf(
            text + size, "%g,%11.3e,%9.3f,%u%c,%.4e,%.9g,%.*g\n", value, value,
            value, i % 8 != 0 ? i : i / 256, "0AVqxyz:"[random >> 19 & 7],
            value, (double)(float)(value / 3), count_shortest_digits(nudged),
            nudged);
    }
    round.size = size;
    assert_int_equal(qres_table_encoder_open(&encoder, 0, round_read, &round),
                     QRES_OK);
    assert_int_equal(qres_table_encoder_next(encoder, &group), QRES_OK);
    assert_int_equal(group->column[3].shape.kind, QRES_SHAPE_TEXT);
    assert_true(group->column[6].shape.nudged);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(
            qres_meanings_open(&all[i], qres_table_encoder_dialect(encoder)),
            QRES_OK);
        memset(all[i].wanted, true, group->columns);
    }
    for (uint32_t i = 0; i < 7 * group->rows; i++) {
        qres_meanings_cell(all, i % 7,
                           qres_group_source_cell(group, i / 7, i % 7));
    }
    for (unsigned i = 1; i < 3; i++) {
        all[i].is_lossless = i == 2;
        assert_int_equal(qres_meanings_take(&all[i], group), QRES_OK);
        for (unsigned k = 0; k < 6; k++) {
            assert_memory_equal(all[i].counts[k].count, all->counts[k].count,
                                sizeof all->counts->count);
        }
    }
    /* Numbers count without their ULP offsets, unlike the cells. */
    assert_memory_equal(all[2].counts[6].count, all[1].counts[6].count,
                        sizeof all->counts->count);
    for (unsigned i = 0; i < 3; i++) {
        qres_meanings_close(&all[i]);
    }
    qres_table_encoder_close(encoder);
}

/* A failure is no value where it is rare, and a text where it is not. */
static void heeds_failures(void **state) {
    static const struct qres_meaning real = {.kind = QRES_MEANING_REAL};
    static const struct qres_meaning text = {.kind = QRES_MEANING_TEXT,
                                             .mixed = true};
    static const struct qres_cell error = {(const uint8_t *)"ERR", 3};
    static const struct qres_cell mode = {(const uint8_t *)"auto", 4};

    (void)state;
    assert_true(qres_meaning_is_null(&real, error));
    assert_false(qres_meaning_is_null(&text, error));
    assert_false(qres_meaning_is_null(&real, mode));
}

/* The type is that of all groups, whatever the first is like. */
static void groups_agree(void **state) {
    (void)state;
    read_text("t,a,b,c,d\n"
              "2025-06-01 01:00,,999,12E4,1\n2025-06-01 02:00,,998,5E3,2\n"
              "2025-06-01 03:00,,997,1E10,3\n2025-06-01 04:00,,996,7E2,4\n"
              "2025-06-01 24:00,5.5,\"1,001\",3A07,5\n"
              "1970-01-01 00:07,6.5,\"1,002\",77F2,6.5\n"
              "2025-06-02 02:00,7.5,\"1,003\",04E1,7\n"
              "2025-06-02 03:00,8.5,\"1,004\",9D88,8\n",
              4, "time real integer text real");
}

static void tells_times(void **state) {
    static const struct qres_meaning time = {.kind = QRES_MEANING_TIME};
    static const struct qres_meaning epoch = {
        .kind = QRES_MEANING_TIME, .epoch = true, .digits = 3};
    struct qres_cell cells[] = {
        {(const uint8_t *)"2025-06-01 23:00", 16},
        {(const uint8_t *)"2025-06-01 22:00", 16},
        {(const uint8_t *)"1970-01-01 00:07", 16},
        {(const uint8_t *)"2025-06-01 24:00", 16},
        {(const uint8_t *)"1748736000123.5", 15},
    };
    struct qres_shape shape;
    int64_t time_ns;

    (void)state;
    assert_int_equal(qres_shape_detect(&shape, cells, 2), QRES_OK);
    assert_true(qres_meaning_time(&time, &shape, cells[2], &time_ns));
    assert_true(time_ns == INT64_C(420000000000));
    assert_true(qres_meaning_time(&time, &shape, cells[3], &time_ns));
    assert_true(time_ns == INT64_C(1748822400000000000));
    assert_false(qres_meaning_time(&time, &shape, cells[4], &time_ns));
    assert_true(qres_meaning_time(&epoch, &shape, cells[4], &time_ns));
    assert_true(time_ns == INT64_C(1748736000123500000));
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, is_called, columns);
    ROWS_TEST(&tests, slips);
    ROWS_TEST(&tests, heeds_failures);
    ROWS_TEST(&tests, counts_equal_those_of_cells);
    ROWS_TEST(&tests, groups_agree);
    ROWS_TEST(&tests, tells_times);
    return rows_run("table_meaning", &tests);
}
