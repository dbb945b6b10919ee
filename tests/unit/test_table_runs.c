/*
 * test_table_runs.c: the short ways of cells and rows against the long ones.
 *
 * Tests of host/text. Spec: spec/table.md 2, 3.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/front.h"
#include "number_format.h"
#include "rewrite.h"
#include "text_codec_private.h"
#include "rows.h"
#include "text_csv_private.h"
#include "text_shape.h"

#define CELL_ROOM 48

/* ---- cells -------------------------------------------------------------- */

static struct qres_shape make_decimal(uint8_t scale, uint8_t least,
                                      uint8_t width) {
    struct qres_shape shape = {.kind = QRES_SHAPE_DECIMAL,
                               .type = QRES_TYPE_I64,
                               .scale = scale,
                               .least = least,
                               .width = width,
                               .unit = 1};

    return shape;
}

static struct qres_shape make_float(uint8_t least) {
    struct qres_shape shape = {.kind = QRES_SHAPE_SHORTEST64,
                               .type = QRES_TYPE_F64,
                               .least = least,
                               .width = 1,
                               .digits = 17,
                               .unit = 1};

    shape.notation.low = -4;
    shape.notation.high = 16;
    shape.notation.exponent = 2;
    return shape;
}

/* A float32, spelled as the float64 that it is. */
static struct qres_shape make_widened(uint8_t least) {
    struct qres_shape shape = make_float(least);

    shape.kind = QRES_SHAPE_WIDENED;
    shape.type = QRES_TYPE_F32;
    return shape;
}

static struct qres_shape make_time(uint8_t order, uint8_t scale, bool marked) {
    struct qres_shape shape = {.kind = QRES_SHAPE_TIME,
                               .type = QRES_TYPE_I64,
                               .scale = scale,
                               .unit = 1};

    shape.layout.order = order;
    shape.layout.date_mark = marked ? '-' : 0;
    shape.layout.join = marked ? ' ' : 'T';
    shape.layout.time_mark = marked ? ':' : 0;
    shape.layout.fields = 3;
    return shape;
}

/* Whether the short way takes the cell; if so, it must be right. */
static bool is_taken(const struct qres_shape *shape, const char *text,
                     size_t size) {
    uint8_t room[CELL_ROOM + QRES_CELL_RUN_SLACK];
    struct qres_span span = {0, (uint32_t)size};
    struct qres_cell_column column = {room, &span, 1, 1};
    struct qres_cell cell = {room, size};
    struct qres_cell_run run;
    uint64_t bits = 0;
    int64_t number = 0;
    int nudge = 0;

    /* What follows a cell must not matter. */
    memset(room, '7', sizeof room);
    memcpy(room, text, size);
    qres_cell_run_open(&run, shape);
    (void)qres_cell_run_read(&run, &column, &number);
    if (number == qres_type_missing((enum qres_type)shape->type)) {
        return false;
    }
    if ((shape->absent && size == shape->missing.size &&
         memcmp(text, shape->missing.text, size) == 0) ||
        qres_shape_read(shape, cell, &bits, &nudge) != QRES_OK || nudge != 0 ||
        (int64_t)bits != number) {
        fail_msg("%.*s is %lld, not %lld", (int)size, text, (long long)number,
                 (long long)bits);
    }
    return true;
}

struct cell_row {
    const char *name;
    const char *text;
    char kind; /* d: two decimals, m: up to two, i: integer, 0: "17.000", */
               /* f: float64, w: float32 as float64, t: time, c: compact time */
    bool taken;
};

static const struct cell_row cell_rows[] = {
    {"fixed", "999.08", 'd', true},
    {"fixed, negative", "-0.01", 'd', true},
    {"fixed, eight bytes", "12345.67", 'd', true},
    {"fixed, nine bytes", "123456.78", 'd', true},
    {"fixed, mark in the first word", "1234567890123456", 'm', true},
    {"fixed, 16 digits and sign", "-1234567890123456", 'm', true},
    {"fixed, 17 digits", "12345678901234567", 'm', true},
    {"fixed, beyond 64 bits", "92345678901234567", 'm', false},
    {"fixed, one decimal too few", "1.5", 'd', false},
    {"fixed, zeros in front", "01.50", 'd', false},
    {"negative zero", "-0.00", 'd', false},
    {"plus", "+1.00", 'd', false},
    {"two marks", "1.2.34", 'd', false},
    {"blank", "", 'd', false},
    {"mark alone", ".", 'm', false},
    {"mark at the end", "12.", 'm', false},
    {"mark in front", ".25", 'm', false},
    {"space in front", " 1.25", 'm', false},
    {"space behind", "1.25 ", 'm', false},
    {"minimal", "1.5", 'm', true},
    {"minimal, no decimals", "15", 'm', true},
    {"minimal, zero at the end", "1.50", 'm', false},
    {"minimal, three decimals", "1.255", 'm', false},
    {"integer", "-120", 'i', true},
    {"integer with decimals", "1.5", 'i', false},
    {"exponent", "1e5", 'i', false},
    {"zeros that the number does not have", "17.000", '0', true},
    {"a decimal more than it has", "17.001", '0', false},
    {"float", "273.15", 'f', true},
    {"float, integer", "-9999.0", 'f', true},
    {"float, 15 digits", "123456.789012345", 'f', true},
    {"float, 16 digits", "0.1234567890123456", 'f', true},
    {"float, 17 digits", "-5.8599999999999923", 'f', false},
    {"float, 17 digits that it takes", "0.30000000000000004", 'f', true},
    {"float, 17 digits, one further", "0.30000000000000005", 'f', false},
    {"float, 16 digits would do", "16.562981982455622", 'f', false},
    {"float32 as float64", "5.827000141143799", 'w', true},
    {"float32 as float64, short", "20.5", 'w', true},
    {"float32 as float64, none", "5.827", 'w', false},
    {"float32 as float64, the next one", "5.8270001411438", 'w', false},
    {"float, smallest without exponent", "0.0001", 'f', true},
    {"float, should have an exponent", "0.00001", 'f', false},
    {"time", "2016-01-31 00:10:59", 't', true},
    {"time, no such day", "2016-02-30 00:10:59", 't', false},
    {"time, no such hour", "2016-02-03 24:00:00", 't', false},
    {"time, another join", "2016-02-03T01:00:00", 't', false},
    {"time, no digit", "2016-02-03 0a:00:00", 't', false},
    {"time with decimals", "2016-02-03 01:00:00.5", 't', false},
    {"compact time", "20160131T001059.125", 'c', true},
    {"compact time, another mark", "20160131T001059,125", 'c', false},
};

static void test_cell(void **state) {
    const struct cell_row *row = *state;
    struct qres_shape shape =
        row->kind == 'd'   ? make_decimal(2, 2, 1)
        : row->kind == 'm' ? make_decimal(2, 0, 1)
        : row->kind == 'i' ? make_decimal(0, 0, 1)
        : row->kind == '0' ? make_decimal(0, 3, 1)
        : row->kind == 'f' ? make_float(1)
        : row->kind == 'w' ? make_widened(1)
                           : make_time(QRES_ORDER_YMD, row->kind == 'c' ? 3 : 0,
                                       row->kind == 't');

    assert_int_equal(is_taken(&shape, row->text, strlen(row->text)),
                     row->taken);
}

/* A number that stands for a missing one is not a number. */
static void test_absent(void **state) {
    struct qres_shape shape = make_decimal(1, 1, 1);

    (void)state;
    shape.absent = true;
    shape.missing = (struct qres_affix){6, "-999.0"};
    assert_false(is_taken(&shape, "-999.0", 6));
    assert_true(is_taken(&shape, "-999.1", 6));
    shape.missing = (struct qres_affix){3, "NaN"};
    assert_true(is_taken(&shape, "-999.0", 6));
    assert_false(is_taken(&shape, "NaN", 3));
}

static unsigned draw(uint64_t *random, unsigned bound) {
    return (unsigned)(random_u64(random) >> 33) % bound;
}

static struct qres_shape draw_shape(uint64_t *random) {
    struct qres_shape shape = make_float((uint8_t)draw(random, 3));

    if (draw(random, 4) == 0) {
        shape = make_widened((uint8_t)draw(random, 3));
    }
    if (draw(random, 3) != 0) {
        shape = make_decimal((uint8_t)draw(random, 6), (uint8_t)draw(random, 5),
                             (uint8_t)draw(random, 4));
    }
    if (draw(random, 8) == 0) {
        shape = make_decimal((uint8_t)draw(random, 19),
                             (uint8_t)draw(random, 19), 1);
    }
    shape.comma = draw(random, 4) == 0;
    shape.plus = draw(random, 20) == 0;
    shape.nudged = draw(random, 8) == 0;
    if (draw(random, 4) == 0) {
        shape.prefix = (struct qres_affix){1, "\""};
        shape.suffix = (struct qres_affix){2, "V\""};
    }
    if (draw(random, 4) == 0) {
        shape.absent = true;
        shape.missing = (struct qres_affix){1, "0"};
    }
    if (shape.kind == QRES_SHAPE_DECIMAL && draw(random, 6) == 0) {
        shape.kind = QRES_SHAPE_EPOCH;
        shape.unit = 1 + draw(random, 3);
        shape.phase = draw(random, (unsigned)shape.unit);
    }
    return shape;
}

/* Digits with a mark, which the shape may spell, and sometimes a wrong byte. */
static size_t draw_number(uint64_t *random, const struct qres_shape *shape,
                          char *text) {
    unsigned whole = 1 + draw(random, draw(random, 8) == 0 ? 18 : 5);
    unsigned decimals = draw(random, 3) == 0   ? draw(random, 20)
                        : draw(random, 2) == 0 ? shape->least
                                               : shape->scale;
    char bare[64];
    size_t size = 0;

    if (draw(random, 3) == 0) {
        bare[size++] = "-+"[draw(random, 9) == 0];
    }
    for (unsigned i = 0; i < whole; i++) {
        bare[size++] = (char)('0' + draw(random, 10));
    }
    if (decimals != 0 || draw(random, 20) == 0) {
        bare[size++] = shape->comma ? ',' : '.';
    }
    for (unsigned i = 0; i < decimals; i++) {
        bare[size++] =
            (char)('0' + (draw(random, 3) != 0 ? draw(random, 10) : 0));
    }
    if (draw(random, 10) == 0) {
        bare[draw(random, (unsigned)size)] =
            " 0.,-+eE/:\x80\xff"[draw(random, 12)];
    }
    return (size_t)snprintf(
        text, CELL_ROOM, "%.*s%.*s%.*s", (int)shape->prefix.size,
        (const char *)shape->prefix.text, (int)size, bare,
        (int)shape->suffix.size, (const char *)shape->suffix.text);
}

static void test_random_numbers(void **state) {
    uint64_t random = 1;
    unsigned taken = 0;

    (void)state;
    for (unsigned i = 0; i < 400; i++) {
        struct qres_shape shape = draw_shape(&random);

        for (unsigned j = 0; j < 500; j++) {
            char text[CELL_ROOM];
            size_t size = draw_number(&random, &shape, text);

            if (size < CELL_ROOM) {
                taken += is_taken(&shape, text, size);
            }
        }
    }
    assert_true(taken > 40000);
}

/* Floats as they are written, and texts beside them. */
static void test_random_floats(void **state) {
    uint64_t random = 3;
    unsigned taken = 0;

    (void)state;
    for (unsigned i = 0; i < 100000; i++) {
        bool is_narrow = draw(&random, 2) == 0;
        struct qres_shape shape = is_narrow ? make_widened(1) : make_float(1);
        double value = (double)(int64_t)random_u64(&random) *
                       (draw(&random, 2) == 0 ? 0x1p-63 : 0x1p-50);
        uint8_t room[QRES_SHAPE_CELL_MAX];
        float narrow = (float)value;
        uint32_t word;
        uint64_t bits;
        size_t size;

        memcpy(&bits, &value, sizeof bits);
        memcpy(&word, &narrow, sizeof word);
        size = qres_shape_write(&shape, is_narrow ? word : bits, 0, room);
        if (draw(&random, 3) == 0) {
            room[size - 1 - draw(&random, 3)] =
                (uint8_t) "0159."[draw(&random, 5)];
        }
        taken += is_taken(&shape, (char *)room, size);
    }
    assert_true(taken > 50000);
}

static void test_random_times(void **state) {
    uint64_t random = 2;
    unsigned taken = 0;

    (void)state;
    for (unsigned i = 0; i < 50000; i++) {
        bool marked = draw(&random, 3) != 0;
        struct qres_shape shape =
            make_time((uint8_t)draw(&random, 4),
                      (uint8_t)(draw(&random, 2) * draw(&random, 10)), marked);
        uint8_t room[QRES_SHAPE_CELL_MAX];
        char *text = (char *)room;
        unsigned most = shape.layout.order == QRES_ORDER_NONE ? 1440 : 4000000;
        size_t size;

        shape.unit = 1 + draw(&random, 2) * 59u;
        size = qres_shape_write(&shape, draw(&random, most), 0, room);
        if (size != 0 && draw(&random, 3) == 0) {
            text[draw(&random, (unsigned)size)] =
                "0129 :-.T/"[draw(&random, 10)];
        }
        taken += is_taken(&shape, text, size);
    }
    assert_true(taken > 25000);
}

/* ---- rows --------------------------------------------------------------- */

#define TEXT_SIZE 4000
#define ROWS_MAX  64

/* Rows that qres_row_cut cuts the same, from the first on. */
static uint32_t compare_rows(const struct qres_dialect *dialect,
                             const uint8_t *text, size_t size, bool is_flat,
                             uint32_t kernels) {
    static struct qres_span spans[ROWS_MAX * 8 + QRES_ROW_RUN_SLACK];
    struct qres_cut cut = {dialect->separator, is_flat, true};
    struct qres_row_run run = {dialect, text, size, 3, kernels, is_flat};
    size_t at = run.used;
    uint32_t rows = qres_row_run_cut(&run, spans, ROWS_MAX);

    for (uint32_t i = 0; i < rows; i++) {
        const struct qres_span *span = &spans[(size_t)i * dialect->columns];
        struct qres_span expected[8];
        struct qres_row row;

        assert_true(qres_row_cut(&row, &cut, text + at, size - at, expected,
                                 dialect->columns));
        assert_false(row.irregular);
        assert_int_equal(row.cells, dialect->columns);
        assert_true(row.ending == QRES_ENDING_CRLF ||
                    (row.ending == QRES_ENDING_LF && !dialect->crlf));
        if (row.ending == QRES_ENDING_CRLF && !dialect->crlf) {
            expected[row.cells - 1].size++;
        }
        for (uint32_t j = 0; j < row.cells; j++) {
            assert_int_equal(span[j].from, expected[j].from + at);
            assert_int_equal(span[j].size, expected[j].size);
        }
        at += row.size;
    }
    assert_int_equal(at, run.used);
    return rows;
}

static size_t draw_quoted(uint64_t *random, uint8_t *text) {
    size_t size = 0;

    text[size++] = '"';
    for (unsigned left = draw(random, draw(random, 20) == 0 ? 150 : 8);
         left != 0; left--) {
        text[size++] = (uint8_t) "\",;\r\nabc"[left > 10 ? 1 : draw(random, 8)];
        text[size] = '"';
        size += text[size - 1] == '"';
    }
    text[size++] = '"';
    return size;
}

static size_t draw_row(uint64_t *random, const struct qres_dialect *dialect,
                       bool has_quotes, uint8_t *text) {
    size_t size = 0;

    for (uint32_t i = 0; i < dialect->columns; i++) {
        if (i != 0) {
            text[size++] = dialect->separator;
        }
        if (has_quotes && draw(random, 3) == 0) {
            size += draw_quoted(random, text + size);
            continue;
        }
        for (unsigned left = draw(random, 12); left != 0; left--) {
            text[size++] = (uint8_t)('.' + draw(random, 12));
        }
    }
    if (draw(random, 100) == 0) {
        text[size++] = (uint8_t) "\",;\r\n\xac\x8a\xa2"[draw(random, 8)];
    }
    if (dialect->crlf || draw(random, 30) == 0) {
        text[size++] = '\r';
    }
    text[size++] = '\n';
    if (has_quotes && draw(random, 50) == 0) {
        size_t at = draw(random, (unsigned)size);

        text[at] = (uint8_t) "\",\r\nx"[draw(random, 5)];
    }
    return size;
}

static void test_random_rows(void **state) {
    static uint8_t text[2 * TEXT_SIZE];
    uint64_t random = 3;
    uint32_t rows[2] = {0, 0};

    (void)state;
    for (unsigned i = 0; i < 4000; i++) {
        struct qres_dialect dialect = {0};
        bool is_flat = i % 16 < 2;
        size_t size = 3;
        uint32_t count;

        dialect.columns = 1 + draw(&random, 8);
        dialect.separator = (uint8_t) ",;\t"[draw(&random, 3)];
        dialect.separator = dialect.columns == 1 ? 0 : dialect.separator;
        dialect.crlf = draw(&random, 3) == 0;
        while (size < TEXT_SIZE - 200) {
            size += draw_row(&random, &dialect, i % 2 != 0, text + size);
        }
        count = compare_rows(&dialect, text, size, is_flat, 0);
        assert_int_equal(
            compare_rows(&dialect, text, size, is_flat, qres_kernels_here()),
            count);
        rows[i % 2] += count;
    }
    assert_true(rows[0] > 40000 && rows[1] > 40000);
}

static void test_byte_masks(void **state) {
    uint64_t random = 4;

    (void)state;
    for (unsigned i = 0; i < 4096; i++) {
        uint8_t value = (uint8_t)i;
        uint8_t most = (i & 256) != 0 ? 9 : 0;
        unsigned size = (i & 512) != 0 ? 64 : 32;
        uint64_t expected = 0;
        uint8_t text[64];

        for (unsigned at = 0; at < sizeof text; at++) {
            text[at] =
                (uint8_t)(value ^ draw(&random, at % 3 == i % 3 ? 256 : 12));
            expected |= (uint64_t)(at < size && (text[at] ^ value) <= most)
                        << at;
        }
        assert_true(byte_mask_scalar(text, size, value, most) == expected);
        assert_true(byte_mask(text, size, value, most) == expected);
    }
}

static void test_printed_floats(void **state) {
    uint64_t random = 5;

    (void)state;
    for (unsigned i = 0; i < 50000; i++) {
        struct qres_shape shape = i % 2 != 0 ? make_widened(1) : make_float(1);
        double value = (double)(int64_t)random_u64(&random);
        uint8_t text[QRES_SHAPE_CELL_MAX] = {0};
        uint64_t bits;
        size_t size;

        value /= (double)(random_wide(&random) | 1) * (i % 3 != 0 ? 1 : 1e12);
        shape.dress.print = (uint8_t)(1 + draw(&random, 3));
        shape.dress.digits = (uint8_t)(17 + draw(&random, 12));
        size =
            qres_print_write(&shape, qres_float_bits(shape.type, value), text);
        text[size] = 0;
        value = i % 2 != 0 ? (double)strtof((char *)text, NULL)
                           : strtod((char *)text, NULL);
        assert_int_equal(
            qres_print_read(&shape, (struct qres_cell){text, size}, &bits),
            QRES_OK);
        assert_true(bits == qres_float_bits(shape.type, value));
    }
}

/* Without single spaces, `wide` changes nothing but disables the fast path. */
static void test_aligned_lines(void **state) {
    struct qres_rewrite rewrite = {.kind = QRES_REWRITE_SPACES, .columns = 3};
    struct qres_buffer cuts[2] = {{0}, {0}};
    uint64_t random = 6;

    (void)state;
    assert_int_equal(qres_rewrite_edge(&rewrite, QRES_GAP_END, 6), QRES_OK);
    assert_int_equal(qres_rewrite_edge(&rewrite, QRES_GAP_START, 8), QRES_OK);
    assert_int_equal(qres_rewrite_edge(&rewrite, QRES_GAP_END, 22), QRES_OK);
    assert_int_equal(qres_rewrite_add(&rewrite, qres_cell_of("")), QRES_OK);
    for (unsigned i = 0; i < 20000; i++) {
        static const char *const cells[] = {
            "1", "-2.5",     "ok",       "123456", "#",    "1234567",
            "",  "\"a  b\"", "\xc2\xb0", "1\t2",   "1  2", "a;"};
        const char *first = cells[draw(&random, 12)];
        const char *second = cells[draw(&random, 12)];
        char line[64];
        int results[2];

        (void)snprintf(line, sizeof line, "%6s  %-6s  %6s%s", first, second,
                       cells[draw(&random, 12)], i % 8 == 0 ? "  " : "");
        for (unsigned j = 0; j < 2; j++) {
            rewrite.wide = j != 0;
            results[j] =
                qres_spaces_cut(&rewrite, qres_cell_of(line), &cuts[j]);
        }
        assert_int_equal(results[0], results[1]);
        assert_int_equal(cuts[0].size, cuts[1].size);
    }
    assert_memory_equal(cuts[0].data, cuts[1].data, cuts[0].size);
    qres_buffer_free(&cuts[0]);
    qres_buffer_free(&cuts[1]);
    qres_rewrite_free(&rewrite);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_cell, cell_rows);
    ROWS_TEST(&rows, test_absent);
    ROWS_TEST(&rows, test_random_numbers);
    ROWS_TEST(&rows, test_random_floats);
    ROWS_TEST(&rows, test_random_times);
    ROWS_TEST(&rows, test_random_rows);
    ROWS_TEST(&rows, test_byte_masks);
    ROWS_TEST(&rows, test_printed_floats);
    ROWS_TEST(&rows, test_aligned_lines);
    return rows_run("table: runs", &rows);
}
