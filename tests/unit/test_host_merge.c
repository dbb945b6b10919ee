/*
 * test_host_merge.c: merges and new columns through the C interface.
 *
 * Tests: qres-merge.h. tests/daemon/test_merge.py covers text tables.
 */
#include "made_table.h"

#include <stdio.h>
#include <stdlib.h>

#include "qres-merge.h"

static const struct qres_field fields[] = {{.name = "t", .kind = QRES_TIME_US},
                                           {.name = "s", .kind = QRES_TEXT}};
static const char *const paths[] = {path, NULL};

/* The row stays in the write-ahead log, unless it creates the file. */
static void log_row(int64_t second, uint64_t field_count) {
    const int64_t time_us = second * 1000000;
    const int64_t offsets[] = {0, 2};
    const struct qres_cells cells[] = {{.values = &time_us},
                                       {.values = "on", .offsets = offsets}};
    struct qres_appender *appender = open_as(QRES_APPEND, fields, field_count);

    assert_int_equal(qres_appender_push(appender, cells, 1, NULL), QRES_OK);
    assert_int_equal(qres_appender_sync(appender, NULL), QRES_OK);
    assert_int_equal(qres_merge(paths, NULL, NULL, NULL, NULL), QRES_E_IO);
    qres_appender_close(appender);
}

static void logged_rows_get_new_columns_and_are_sorted(void **state) {
    const struct qres_merge_plan plan = {.sorts = 1, .removes_duplicates = 1};
    struct qres_merged merged;

    (void)make_path(state);
    log_row(3, 1);
    log_row(1, 1);
    for (unsigned i = 0; i < 2; i++) {
        assert_true(is_there(tail));
        assert_int_equal(qres_add_columns(path, fields, NULL, 2, NULL, NULL),
                         QRES_OK);
        log_row(2, 2);
    }
    assert_int_equal(qres_merge(paths, &plan, NULL, &merged, NULL), QRES_OK);
    assert_int_equal(merged.duplicate_rows, 1);
    assert_false(is_there(tail));
    expect("t,s\n1970-01-01T00:00:01Z,\n1970-01-01T00:00:02Z,on\n"
           "1970-01-01T00:00:03Z,\n");
    (void)remove_path(state);
}

static void on_notice(void *context, const struct qres_error *what) {
    *(struct qres_error *)context = *what;
}

static void a_later_time_column_is_reported(void **state) {
    static const struct qres_field times[] = {
        {.name = "built", .kind = QRES_TIME_US},
        {.name = "time", .kind = QRES_TIME_US}};
    static const int64_t values[2][3] = {{0}, {1000000, 2000000, 3000000}};
    const struct qres_cells cells[] = {{.values = values[0]},
                                       {.values = values[1]}};
    const struct qres_merge_plan deletion = {.range_action = QRES_RANGE_DELETE,
                                             .stop = "1970-01-01T00:00:03Z"};
    const uint64_t modes[] = {QRES_APPEND, QRES_REPLACE};

    (void)make_path(state);
    for (size_t i = 0; i < 2; i++) {
        const struct qres_plan plan = {
            .fields = times, .field_count = 2, .mode = modes[i]};
        struct qres_error notice = {0};
        const struct qres_options options = {.notice = on_notice,
                                             .context = &notice};
        struct qres_appender *appender;

        assert_int_equal(
            qres_appender_open(&appender, path, &plan, &options, NULL),
            QRES_OK);
        assert_int_equal(qres_appender_push(appender, cells, 3, NULL), QRES_OK);
        assert_int_equal(qres_appender_finish(appender, NULL), QRES_OK);
        qres_appender_close(appender);
        assert_non_null(strstr(notice.text, "apply to \"time\", not"));
        assert_int_equal(qres_merge(paths, &deletion, NULL, NULL, NULL),
                         QRES_OK);
        expect("built,time\n1970-01-01T00:00:00Z,1970-01-01T00:00:03Z\n");
    }
    (void)remove_path(state);
}

static void invalid_arguments_are_refused(void **state) {
    static const struct qres_merge_plan plans[] = {
        {.sorts = 2},    {.range_action = 3}, {.partitioning = 3},
        {.updates = 1},  {.key = "t"},        {.is_dry_run = 2},
        {.compacts = 2}, {.level = "zip"}};
    const struct qres_field unnamed = {0};

    (void)make_path(state);
    log_row(1, 1);
    for (size_t i = 0; i < sizeof plans / sizeof *plans; i++) {
        assert_int_equal(qres_merge(paths, &plans[i], NULL, NULL, NULL),
                         QRES_E_ARG);
    }
    assert_int_equal(qres_merge(paths + 1, NULL, NULL, NULL, NULL), QRES_E_ARG);
    assert_int_equal(qres_add_columns(path, &unnamed, NULL, 1, NULL, NULL),
                     QRES_E_ARG);
    (void)remove_path(state);
}

/* Returns the size of a file of two row groups and a half. */
static size_t write_in_pieces(uint64_t threads, uint8_t *bytes, size_t size) {
    const struct qres_field field = {.name = "v", .kind = QRES_I64};
    const struct qres_plan plan = {&field, 1, QRES_REPLACE, .level = "quick"};
    const struct qres_options options = {.threads = threads};
    struct qres_appender *appender = NULL;
    int64_t values[1000];
    const struct qres_cells cells = {.values = values};
    FILE *file;

    assert_int_equal(qres_appender_open(&appender, path, &plan, &options, NULL),
                     QRES_OK);
    for (int64_t row = 0; row < 160000; row++) {
        values[row % 1000] = row / 7;
        if (row % 1000 == 999) {
            assert_int_equal(qres_appender_push(appender, &cells, 1000, NULL),
                             QRES_OK);
        }
    }
    assert_int_equal(qres_appender_finish(appender, NULL), QRES_OK);
    qres_appender_close(appender);
    file = fopen(path, "rb");
    assert_non_null(file);
    size = fread(bytes, 1, size, file);
    (void)fclose(file);
    return size;
}

static void threads_encode_gathered_rows_alike(void **state) {
    static uint8_t bytes[2][1 << 18];
    size_t size;

    (void)make_path(state);
    size = write_in_pieces(0, bytes[0], sizeof bytes[0]);
    assert_in_range(size, 1, sizeof bytes[0] - 1);
    assert_int_equal(write_in_pieces(2, bytes[1], sizeof bytes[1]), size);
    assert_memory_equal(bytes[0], bytes[1], size);
    (void)remove_path(state);
}

/* Appends rows of noise, at `level` or at that of the file. */
static void write_noise(uint64_t mode, const char *level, uint64_t count) {
    const struct qres_field field = {.name = "v", .kind = QRES_I64};
    const struct qres_plan plan = {&field, 1, mode, .level = level};
    static int64_t values[3000];
    const struct qres_cells cells = {.values = values};
    struct qres_appender *appender = NULL;
    uint32_t seed = 1;

    for (size_t i = 0; i < count; i++) {
        seed = seed * 1103515245 + 12345;
        values[i] = (int64_t)(i * i / 7 + (seed >> 28));
    }
    assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                     QRES_OK);
    assert_int_equal(qres_appender_push(appender, &cells, count, NULL),
                     QRES_OK);
    assert_int_equal(qres_appender_finish(appender, NULL), QRES_OK);
    qres_appender_close(appender);
}

/* The file after a short and a long append at `appended`. */
static size_t write_thrice(const char *level, const char *appended,
                           uint8_t *bytes, size_t size) {
    FILE *file;

    write_noise(QRES_REPLACE, level, 3000);
    write_noise(QRES_APPEND, appended, 1);
    write_noise(QRES_APPEND, appended, 3000);
    file = fopen(path, "rb");
    assert_non_null(file);
    size = fread(bytes, 1, size, file);
    (void)fclose(file);
    return size;
}

static void appenders_continue_at_the_level_of_the_file(void **state) {
    static const char *const levels[] = {"standard", "archive"};
    static uint8_t bytes[2][1 << 16];

    (void)make_path(state);
    for (size_t i = 0; i < 2; i++) {
        size_t size = write_thrice(levels[i], NULL, bytes[0], sizeof bytes[0]);

        assert_in_range(size, 8, sizeof bytes[0] - 1);
        assert_memory_equal(bytes[0] + 6, "\1\5", 2);
        assert_int_equal(
            write_thrice(levels[i], levels[i], bytes[1], sizeof bytes[1]),
            size);
        assert_memory_equal(bytes[0], bytes[1], size);
    }
    (void)remove_path(state);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, logged_rows_get_new_columns_and_are_sorted);
    ROWS_TEST(&rows, a_later_time_column_is_reported);
    ROWS_TEST(&rows, invalid_arguments_are_refused);
    ROWS_TEST(&rows, threads_encode_gathered_rows_alike);
    ROWS_TEST(&rows, appenders_continue_at_the_level_of_the_file);
    /* A second writer is expected to fail. */
    (void)setenv("QRES_LOCK_WAIT", "0", 1);
    return rows_run("host_merge", &rows);
}
