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

enum { PLAIN, SIGNED, WORD, TEXT, COLUMN_COUNT };

struct damage {
    const char *name;
    uint32_t column;
    char part; /* c: a cell, s: the shape, e: escapes, t: the text page */
    bool is_found_quickly;
};

static const struct damage damages[] = {
    {"a cell of the strict parser", PLAIN, 'c', false},
    {"a cell of the general parser", SIGNED, 'c', true},
    {"the shape", PLAIN, 's', true},
    {"lost escapes", PLAIN, 'e', true},
    {"the index of a word", WORD, 'c', true},
    {"the dictionary", WORD, 't', true},
    {"a text page", TEXT, 't', true},
};

static int read_row(void *context, uint8_t *out, size_t size, size_t *got) {
    unsigned *next = context;
    unsigned row = (*next)++;

    *got = row >= ROW_COUNT
               ? 0
               : (size_t)snprintf((char *)out, size,
                                  "%u.25%s,+%u,%s,unit %u of %u\n", row,
                                  row == 777 ? " (a long remark)" : "", row,
                                  row % 3 == 0 ? "open" : "shut", row, row * 7);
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

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_damage, damages);
    return rows_run("host_file_check", &rows);
}
