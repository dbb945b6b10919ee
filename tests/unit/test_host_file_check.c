/*
 * test_host_file_check.c: the round-trip check of a row group finds damage.
 *
 * Tests of file/write. Spec: spec/table.md 1.
 */
#include <stdio.h>
#include <string.h>

#include "file_write_private.h"
#include "rows.h"

#define ROW_COUNT 2000

enum { PLAIN, GROUPED, WORD, TEXT, COLUMN_COUNT };

struct damage {
    const char *name;
    uint32_t column;
    char part; /* c: a cell, s: the shape, e: escapes, t: text, o: odd rows */
    bool is_found_quickly;
};

static const struct damage damages[] = {
    {"a cell of the strict parser", PLAIN, 'c', false},
    {"a cell of the general parser", GROUPED, 'c', true},
    {"the shape", PLAIN, 's', true},
    {"lost escapes", PLAIN, 'e', true},
    {"the index of a word", WORD, 'c', true},
    {"the dictionary", WORD, 't', true},
    {"a text page", TEXT, 't', true},
    {"a malformed row", PLAIN, 'o', true},
};

static int read_row(void *context, uint8_t *out, size_t size, size_t *got) {
    unsigned *next = context;
    unsigned row = (*next)++;

    *got = row >= ROW_COUNT
               ? 0
               : (size_t)snprintf((char *)out, size,
                                  "%u.25%s,%u'500,%s,unit %u of %u\n", row,
                                  row == 777   ? " (a long remark)"
                                  : row == 888 ? ",1"
                                               : "",
                                  row % 900 + 1, row % 3 == 0 ? "open" : "shut",
                                  row, row * 7);
    return QRES_OK;
}

static int check_damaged(const struct damage *damage, bool is_quick) {
    struct qres_table_encoder *encoder = NULL;
    const struct qres_table_group *group = NULL;
    struct qres_table_column *column;
    struct table_check check = {.trusts_parser = is_quick};
    struct qres_buffer side = {0};
    unsigned next = 0;
    int result;

    assert_int_equal(qres_table_encoder_open(&encoder, 0, read_row, &next),
                     QRES_OK);
    if (is_quick) {
        qres_table_encoder_level(encoder, QRES_LEVEL_QUICK);
    }
    assert_int_equal(qres_table_encoder_next(encoder, &group), QRES_OK);
    assert_int_equal(group->columns, COLUMN_COUNT);
    assert_int_equal(
        table_check_open(&check, qres_table_encoder_dialect(encoder)), QRES_OK);
    assert_int_equal(table_check_side(&check, group, &side, false), QRES_OK);
    column = &group->column[damage->column];
    if (damage->part == 'c') {
        column->cells[1000] ^= 1;
    } else if (damage->part == 's') {
        column->shape.scale++;
    } else if (damage->part == 'e') {
        column->escapes.size = 0;
    } else if (damage->part == 'o') {
        group->odd.data[group->odd.size / 2] ^= 1;
    } else {
        column->text.data[5] ^= 1;
    }
    result = table_check_side(&check, group, &side, false);
    table_check_close(&check);
    qres_buffer_free(&side);
    qres_table_encoder_close(encoder);
    return result;
}

static void test_damage(void **state) {
    const struct damage *damage = *state;

    assert_int_equal(check_damaged(damage, false), QRES_E_STATE);
    assert_int_equal(check_damaged(damage, true),
                     damage->is_found_quickly ? QRES_E_STATE : QRES_OK);
}

/* ---- what the short check omits ----------------------------------------- */

#define TABLE_COUNT 300
#define FORM_COUNT  16

static unsigned draw(uint64_t *state, unsigned bound) {
    return (unsigned)(random_u64(state) >> 33) % bound;
}

static void put_text(struct qres_buffer *text, const char *piece) {
    assert_int_equal(qres_buffer_put(text, piece, strlen(piece)), QRES_OK);
}

static void put_cell(struct qres_buffer *text, unsigned form, unsigned row,
                     int value) {
    char cell[64] = "";

#define FORM(number, ...)                                                      \
    (form == (number) ? (void)snprintf(cell, sizeof cell, __VA_ARGS__)         \
                      : (void)0)
    FORM(0, "%d", value);
    FORM(1, "%.2f", value / 100.0);
    FORM(2, "%6.1f", value / 10.0);
    FORM(3, "%-4d", value);
    FORM(4, "%+.4E", value / 7.0);
    FORM(5, "\"%g\"", value / 64.0);
    FORM(6, "%.16g", value * 0.01);
    FORM(7, "%.18e", value / 3.0);
    FORM(8, "%.20f", value / 3.0);
    FORM(9, "%u", 1700000000 + row * 10);
    FORM(10, "2024-02-%02u %02u:%02u", 28 + row / 500, row / 60, row % 60);
    FORM(11, "Jun 3 2024 %u:%02u PM", 1 + row / 60 % 12, row % 60);
    FORM(12, "%s", value < 0 ? "off" : "a longer word");
    FORM(13, "\"%d,\n\"\"%u\"", value, row);
    FORM(14, "%.*f", value % 97 == 0 ? 4 : 1, value / 7.0);
    put_text(text, cell);
}

/* One cell, delimiter or line ending in `rate` is irregular. */
static void draw_table(uint64_t *state, struct qres_buffer *text) {
    static const char *const strays[] = {
        "",  "NA",  "ERR", " ", "\r", "\"", "\"\"", "-0",
        "0", "1e3", ",",   ";", "\t", "\n", "\r\n", "\n\n"};
    const char delimiter[2] = {",;\t|"[draw(state, 4)]};
    const char *ending = draw(state, 2) == 0 ? "\n" : "\r\n";
    unsigned stray_count = 1 + draw(state, 16);
    unsigned rate = 8u << draw(state, 10);
    unsigned columns = 1 + draw(state, 4);
    unsigned rows = 1 + draw(state, 1400);
    unsigned forms[4];

    for (unsigned i = 0; i < columns; i++) {
        forms[i] = draw(state, FORM_COUNT);
    }
    for (unsigned i = 0; i < rows * columns; i++) {
        if (draw(state, rate) == 0) {
            put_text(text, strays[draw(state, stray_count)]);
        } else {
            put_cell(text, forms[i % columns], i / columns,
                     (int)draw(state, 3000) - 1500);
        }
        put_text(text, stray_count > 10 && draw(state, rate) == 0
                           ? strays[draw(state, 16)]
                       : (i + 1) % columns != 0 ? delimiter
                                                : ending);
    }
    text->size -= text->size > 4 ? draw(state, 4) : 0;
}

static int read_piece(void *context, uint8_t *out, size_t size, size_t *got) {
    struct qres_cell *rest = context;

    *got = rest->size < 3001 ? rest->size : 3001;
    assert_true(*got <= size);
    memcpy(out, rest->text, *got);
    *rest = qres_cell_after(*rest, *got);
    return QRES_OK;
}

static void print_all_groups(struct qres_cell text, uint8_t level,
                             unsigned seed) {
    struct qres_table_encoder *encoder = NULL;
    const struct qres_table_group *group = NULL;
    struct table_check check = {0};
    struct qres_buffer side = {0};
    size_t left = text.size;

    assert_int_equal(qres_table_encoder_open(&encoder, 300 + seed % 3 * 250,
                                             read_piece, &text),
                     QRES_OK);
    qres_table_encoder_level(encoder, level);
    qres_table_encoder_reserve(encoder, left);
    assert_int_equal(
        table_check_open(&check, qres_table_encoder_dialect(encoder)), QRES_OK);
    left -= check.dialect.head.size;
    while (qres_table_encoder_next(encoder, &group) == QRES_OK &&
           group != NULL) {
        for (unsigned i = 0; i < 2; i++) {
            check.trusts_parser = i != 0;
            if (table_check_side(&check, group, &side, false) != QRES_OK) {
                fail_msg("seed %u, level %u: the text differs", seed, level);
            }
        }
        left -= group->text_size;
    }
    assert_int_equal(left, 0);
    table_check_close(&check);
    qres_buffer_free(&side);
    qres_table_encoder_close(encoder);
}

/* Printing everything must never find a difference. */
static void test_random_tables(void **context) {
    (void)context;
    for (unsigned seed = 1; seed <= TABLE_COUNT / THINNED; seed++) {
        struct qres_buffer text = {0};
        uint64_t state = seed;

        draw_table(&state, &text);
        print_all_groups((struct qres_cell){text.data, text.size},
                         QRES_LEVEL_QUICK, seed);
        print_all_groups((struct qres_cell){text.data, text.size},
                         QRES_LEVEL_ARCHIVE, seed);
        qres_buffer_free(&text);
    }
}

/* ---- samples ------------------------------------------------------------ */

/* A column with one other cell, which the sample does not include. */
static const struct outlier {
    const char *name;
    unsigned form;
    const char *text;
} outliers[] = {
    {"a zero among Unix times", 9, "0"},
    {"a Unix time off the grid", 9, "1700000003"},
    {"a stray word", 1, "ERR"},
    {"a null", 2, ""},
    {"one more decimal", 0, "1.5"},
    {"a leading zero", 0, "0999"},
    {"a word among nulls", FORM_COUNT, "restarted"},
};

static void pack_detected(struct qres_cell text, uint8_t level,
                          struct qres_buffer *note) {
    struct qres_table_encoder *encoder = NULL;
    const struct qres_table_group *group = NULL;

    assert_int_equal(qres_table_encoder_open(&encoder, 0, read_piece, &text),
                     QRES_OK);
    qres_table_encoder_level(encoder, level);
    assert_int_equal(qres_table_encoder_next(encoder, &group), QRES_OK);
    assert_int_equal(qres_shape_pack(&group->column[1].shape, note), QRES_OK);
    qres_table_encoder_close(encoder);
}

static void test_outlier(void **state) {
    const struct outlier *outlier = *state;
    struct qres_buffer text = {0};
    struct qres_buffer sampled = {0};
    struct qres_buffer complete = {0};

    for (unsigned row = 0; row < 1000; row++) {
        put_text(&text, "1,");
        put_cell(&text, row == 500 ? FORM_COUNT : outlier->form, row,
                 1000 + (int)row);
        put_text(&text, row == 500 ? outlier->text : "");
        put_text(&text, "\n");
    }
    pack_detected((struct qres_cell){text.data, text.size}, QRES_LEVEL_ARCHIVE,
                  &sampled);
    pack_detected((struct qres_cell){text.data, text.size}, QRES_LEVEL_BEST,
                  &complete);
    assert_int_equal(sampled.size, complete.size);
    assert_memory_equal(sampled.data, complete.data, complete.size);
    qres_buffer_free(&text);
    qres_buffer_free(&sampled);
    qres_buffer_free(&complete);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_damage, damages);
    ROWS_TEST(&rows, test_random_tables);
    ROWS_TABLE(&rows, test_outlier, outliers);
    return rows_run("host_file_check", &rows);
}
