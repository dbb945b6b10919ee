/*
 * test_host_file_note.c: what is kept of columns beside their texts.
 *
 * Tests: host room file.
 */
#include "made_table.h"

#include <math.h>

#include "file_reader.h"
#include "time_rows.h"

static const struct qres_field fields[] = {{.name = "zip", .kind = QRES_TEXT},
                                           {.name = "whole"},
                                           {.name = "count", .kind = QRES_I64},
                                           {.name = "large", .kind = QRES_U64},
                                           {.name = "when", .kind = QRES_TIME}};

static void write_file(const struct qres_cells *cells, uint64_t rows) {
    const struct qres_plan plan = {
        .fields = fields, .field_count = 5, .note = "of a program\n2"};
    struct qres_appender *appender = NULL;

    assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                     QRES_OK);
    assert_int_equal(qres_appender_push(appender, cells, rows, NULL), QRES_OK);
    finish(appender);
}

/* The kinds of the columns, and the program's words. */
static struct qres_file *check_info(const uint64_t *kinds, uint64_t rows) {
    const struct qres_info *info;
    struct qres_file *file = NULL;

    assert_int_equal(qres_open(&file, path, NULL, NULL), QRES_OK);
    info = qres_file_info(file);
    assert_int_equal(info->field_count, 5);
    assert_int_equal(info->row_count, rows);
    assert_string_equal(info->note, "of a program\n2");
    for (uint64_t i = 0; i < 5; i++) {
        assert_string_equal(info->fields[i].name, fields[i].name);
        assert_int_equal(info->fields[i].kind, kinds[i]);
    }
    return file;
}

/* Texts that look like numbers or like nothing, numbers like times. */
static void test_kinds_stay(void **state) {
    static const uint64_t kinds[] = {QRES_TEXT, QRES_F64, QRES_I64, QRES_U64,
                                     QRES_TIME};
    const int64_t offsets[] = {0, 5, 7, 7, 7};
    const uint8_t present = 7;
    const double whole[] = {1, 2, NAN, 4};
    const int64_t count[] = {1750000000, 1750000060, 1750000120, 1750000180};
    const uint64_t large[] = {0, 1, 2, UINT64_MAX};
    const int64_t when[] = {0, DAY, 2 * DAY, 3 * DAY};
    const struct qres_cells cells[] = {
        {.values = "00123NA", .offsets = offsets, .present = &present},
        {.values = whole},
        {.values = count},
        {.values = large},
        {.values = when}};
    const struct qres_selection all = {.batch_rows = UINT64_MAX};
    const struct qres_batch *batch = NULL;
    struct qres_appender *appender;
    struct qres_rows *rows = NULL;
    struct qres_file *file;

    (void)state;
    write_file(cells, 4);
    /* It holds for rows that come later, too. */
    appender = open_as(QRES_APPEND, fields, 5);
    assert_int_equal(qres_appender_push(appender, cells, 4, NULL), QRES_OK);
    finish(appender);
    file = check_info(kinds, 8);
    assert_int_equal(qres_file_read(file, &all, &rows, NULL), QRES_OK);
    assert_int_equal(qres_rows_next(rows, &batch, NULL), QRES_OK);
    assert_int_equal(batch->row_count, 8);
    assert_int_equal(batch->cells[0].present[0], 0x77);
    assert_memory_equal(batch->cells[0].values, "00123NA00123NA", 14);
    assert_true(((const double *)batch->cells[1].values)[7] == 4);
    assert_memory_equal(batch->cells[2].values, count, sizeof count);
    assert_memory_equal(batch->cells[3].values, large, sizeof large);
    qres_rows_close(rows);
    qres_file_close(file);
}

static void test_no_rows(void **state) {
    static const uint64_t kinds[] = {QRES_TEXT, QRES_F64, QRES_I64, QRES_U64,
                                     QRES_TIME};
    const struct qres_cells none[5] = {{0}};

    (void)state;
    write_file(none, 0);
    qres_file_close(check_info(kinds, 0));
}

/* A cell of tabs does not make them the separator. */
static void test_tabs(void **state) {
    const int64_t offsets[] = {0, 7};
    const int64_t number = 1;
    const struct qres_cells cells[] = {
        {.values = "\t\t\t\t\t\t\t", .offsets = offsets},
        {.values = &(const double){1}},
        {.values = &number},
        {.values = &number},
        {.values = &number}};

    (void)state;
    write_file(cells, 1);
    expect("zip,whole,count,large,when\n\t\t\t\t\t\t\t,1,1,1,"
           "1970-01-01T00:00:00.000000001Z\n");
}

static void test_note_refused(void **state) {
    const struct qres_plan plans[] = {
        {.note = "x"},
        {.fields = fields, .field_count = 5, .mode = QRES_APPEND, .note = "x"}};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct qres_appender *appender = NULL;

        assert_int_equal(
            qres_appender_open(&appender, path, &plans[i], NULL, NULL),
            QRES_E_ARG);
        assert_false(is_there(path));
    }
}

static void test_repeated_time_lines(void **state) {
    static const uint8_t note[] = "qres\ntime=0,1,2,3,4,5\ntime=9\n";
    struct qres_buffer bytes = {0};
    struct fault fault = {0};
    struct time_key key;
    struct input in;

    (void)state;
    assert_int_equal(qres_buffer_put(&bytes, "", 1), QRES_OK);
    assert_int_equal(chunk_put_meta(&bytes, note, sizeof note - 1), QRES_OK);
    input_memory(&in, bytes.data, bytes.size);
    assert_int_equal(time_note_read(&key, &in, 1, &fault), QRES_OK);
    assert_int_equal(key.count, TIME_COLUMNS_MAX);
    qres_buffer_free(&bytes);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, test_kinds_stay);
    ROWS_TEST(&rows, test_no_rows);
    ROWS_TEST(&rows, test_tabs);
    ROWS_TEST(&rows, test_note_refused);
    ROWS_TEST(&rows, test_repeated_time_lines);
    for (size_t i = 0; i < rows.count; i++) {
        rows.list[i].setup_func = make_path;
        rows.list[i].teardown_func = remove_path;
    }
    return rows_run("note", &rows);
}
