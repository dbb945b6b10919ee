/*
 * test_host_file_exact.c: pushed rows are stored exactly or rejected.
 *
 * Tests: host room file.
 */
#include "made_table.h"

#include "file_wal.h"
#include "typed_table.h"

static struct qres_file *open_file(uint64_t field_count, uint64_t row_count) {
    struct qres_file *file = NULL;

    assert_int_equal(qres_open(&file, path, NULL, NULL), QRES_OK);
    assert_int_equal(qres_file_info(file)->field_count, field_count);
    assert_int_equal(qres_file_info(file)->row_count, row_count);
    return file;
}

/* One row with this string in each of at most two columns. */
static int push_text(struct qres_appender *appender, const char *text) {
    const int64_t offsets[] = {0, (int64_t)strlen(text)};
    const struct qres_cells cells[] = {{.values = text, .offsets = offsets},
                                       {.values = text, .offsets = offsets}};

    return qres_appender_push(appender, cells, 1, NULL);
}

static char *make_text(size_t size) {
    char *text = calloc(size + 1, 1);

    assert_non_null(text);
    memset(text, 'x', size);
    return text;
}

static void test_note_after_row_groups(void **state) {
    static const struct qres_field field = {.name = "whole"};
    static const double values[QRES_ROWS_DEFAULT + 1];
    const struct qres_cells cells = {.values = values};
    struct qres_appender *appender = open_as(QRES_NEW, &field, 1);
    struct qres_file *file;

    (void)state;
    assert_int_equal(
        qres_appender_push(appender, &cells, QRES_ROWS_DEFAULT + 1, NULL),
        QRES_OK);
    finish(appender);
    file = open_file(1, QRES_ROWS_DEFAULT + 1);
    assert_int_equal(qres_file_info(file)->fields[0].kind, QRES_F64);
    qres_file_close(file);
}

static void test_verbatim_names(void **state) {
    char *long_name = make_text(2 * QRES_NAME_MAX);
    const char *names[] = {"#a", " a ", "\xef\xbb\xbf#", "\"\"", long_name};

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const struct qres_field fields[] = {
            {.name = names[i], .kind = QRES_TEXT},
            {.name = "a", .kind = QRES_TEXT}};
        struct qres_appender *appender = open_as(QRES_REPLACE, fields, 2);
        struct qres_file *file;

        assert_int_equal(push_text(appender, "1"), QRES_OK);
        finish(appender);
        file = open_file(2, 1);
        assert_string_equal(qres_file_info(file)->fields[0].name, names[i]);
        assert_string_equal(qres_file_info(file)->fields[1].name, "a");
        qres_file_close(file);
    }
    free(long_name);
}

static void test_header_limit(void **state) {
    char *name = make_text(QRES_NOTE_MAX);
    struct qres_field fields[] = {{.name = name, .kind = QRES_TEXT},
                                  {.name = "a", .kind = QRES_TEXT}};
    const struct qres_plan plan = {.fields = fields, .field_count = 2};
    struct qres_appender *appender = NULL;

    (void)state;
    assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                     QRES_E_ARG);
    assert_false(is_there(path));
    fields[0].name += 2 * QRES_NAME_MAX;
    appender = open_as(QRES_NEW, fields, 2);
    assert_int_equal(push_text(appender, "1"), QRES_OK);
    finish(appender);
    qres_file_close(open_file(2, 1));
    free(name);
}

static void test_row_limit(void **state) {
    static const struct qres_field fields[] = {
        {.name = "a", .kind = QRES_TEXT}, {.name = "b", .kind = QRES_TEXT}};
    char *text = make_text(TYPED_STRINGS_MAX / 2 + 1);
    struct qres_appender *appender = open_as(QRES_NEW, fields, 2);

    (void)state;
    assert_int_equal(push_text(appender, text), QRES_E_LIMIT);
    text[TYPED_STRINGS_MAX / 2 / THINNED] = '\0';
    assert_int_equal(push_text(appender, text), QRES_OK);
    finish(appender);
    qres_file_close(open_file(2, 1));
    free(text);
}

/* Synced rows are read from the write-ahead log, and later recovered. */
static void test_rows_like_the_header(void **state) {
    static const struct qres_field fields[] = {
        {.name = "a", .kind = QRES_TEXT, .missing = "1,5"}};
    static const char *const texts[] = {"x", "a", "1;2", "\x01"};
    const int64_t offsets[] = {0, 0};
    const uint8_t present = 0;
    const struct qres_cells null = {"", &present, offsets};
    struct qres_appender *appender = open_as(QRES_APPEND, fields, 1);

    (void)state;
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(push_text(appender, texts[i]), QRES_OK);
        assert_int_equal(qres_appender_sync(appender, NULL), QRES_OK);
    }
    qres_appender_close(appender);
    expect("a\nx\na\n1;2\n\x01\n");
    appender = open_as(QRES_APPEND, fields, 1);
    assert_int_equal(qres_appender_push(appender, &null, 1, NULL), QRES_OK);
    finish(appender);
    expect("a\nx\na\n1;2\n\x01\n\"\"\n");
}

static void test_bound_spares_strings(void **state) {
    static const struct qres_field field = {.name = "0", .kind = QRES_TEXT};
    const struct qres_plan plan = {
        .fields = &field, .field_count = 1, .max_error = "50"};
    struct qres_appender *appender = NULL;
    char expected[4 * 500 + 3] = "0\n";

    (void)state;
    assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                     QRES_OK);
    for (unsigned i = 0; i < 500; i++) {
        char *cell = expected + 2 + 4 * i;

        (void)snprintf(cell, 4, "%u", 100 + i * i * i % 887);
        assert_int_equal(push_text(appender, cell), QRES_OK);
        cell[3] = '\n';
    }
    finish(appender);
    expect(expected);
}

static void test_order_of_parts(void **state) {
    static const char *const sorted[] = {
        "2026-12-20.csv",     "2026-12-20.qres", "2026-12-20.2.qres",
        "2026-12-20.10.qres", "2026-12-21.qres", "v1.10.qres",
        "v1.2.qres"};
    const size_t count = sizeof sorted / sizeof sorted[0];

    (void)state;
    for (size_t i = 0; i < count * count; i++) {
        int order = recorded_name_compare(sorted[i / count], sorted[i % count]);

        assert_int_equal(order < 0, i / count < i % count);
        assert_int_equal(order > 0, i / count > i % count);
    }
    assert_int_equal(recorded_name_size("a.qres-tail"), 6);
    assert_int_equal(recorded_name_size("a-tail"), 6);
    assert_true(recorded_is_absent(path));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, test_note_after_row_groups);
    ROWS_TEST(&rows, test_verbatim_names);
    ROWS_TEST(&rows, test_header_limit);
    ROWS_TEST(&rows, test_row_limit);
    ROWS_TEST(&rows, test_rows_like_the_header);
    ROWS_TEST(&rows, test_bound_spares_strings);
    ROWS_TEST(&rows, test_order_of_parts);
    for (size_t i = 0; i < rows.count; i++) {
        rows.list[i].setup_func = make_path;
        rows.list[i].teardown_func = remove_path;
    }
    return rows_run("exact", &rows);
}
