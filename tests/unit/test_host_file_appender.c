/*
 * test_host_file_appender.c: tables that are written by qres-files.h.
 *
 * Tests: host room file.
 */
#include "made_table.h"

#include <math.h>
#include <sys/stat.h>

/* ---- text --------------------------------------------------------------- */

#define HEAD "time,temp\n"
#define ONE  "2025-06-01 00:00,20.5\n"
#define TWO  "2025-06-01 00:01,20.75\n"

struct text_row {
    const char *name;
    const char *before; /* in the file; NULL: there is none */
    const char *text;
    const char *after;
    uint64_t mode;
};

static const struct text_row text_rows[] = {
    {"new", NULL, HEAD ONE TWO, HEAD ONE TWO, QRES_NEW},
    {"replaced", "a,b\n1,2\n", HEAD ONE TWO, HEAD ONE TWO, QRES_REPLACE},
    {"replaced where nothing is", NULL, HEAD ONE, HEAD ONE, QRES_REPLACE},
    {"appended", HEAD ONE, TWO, HEAD ONE TWO, QRES_APPEND},
    {"appended below its head", HEAD ONE, HEAD TWO, HEAD ONE TWO, QRES_APPEND},
    {"appended to nothing", NULL, HEAD ONE TWO, HEAD ONE TWO, QRES_APPEND},
    {"no end of line", HEAD ONE "1,2", TWO, HEAD ONE "1,2\n" TWO, QRES_APPEND},
    {"a line in quotes", NULL, "a,b\n1,\"x\ny\"\n2,z\n",
     "a,b\n1,\"x\ny\"\n2,z\n", QRES_NEW},
    {"nothing at all", NULL, "", "", QRES_NEW},
    {"an open end", NULL, HEAD ONE "2025-06-01 00:01",
     HEAD ONE "2025-06-01 00:01", QRES_NEW},
};

/* All at once, then a byte at a time. */
static void write_text(const struct text_row *row, size_t piece) {
    struct qres_appender *appender;
    size_t size = strlen(row->text);

    remove_path(NULL);
    if (row->before != NULL) {
        appender = open_as(QRES_NEW, NULL, 0);
        assert_int_equal(qres_appender_text(appender, row->before,
                                            strlen(row->before), NULL),
                         QRES_OK);
        finish(appender);
    }
    appender = open_as(row->mode, NULL, 0);
    for (size_t at = 0; at < size; at += piece) {
        assert_int_equal(
            qres_appender_text(appender, row->text + at,
                               piece < size - at ? piece : size - at, NULL),
            QRES_OK);
    }
    finish(appender);
    expect(row->after);
}

static void test_text(void **state) {
    const struct text_row *row = *state;

    write_text(row, SIZE_MAX / 2);
    write_text(row, 1);
}

/* More than is coded at a time, with groups of its own. */
static void test_long_text(void **state) {
    struct qres_appender *appender = open_as(QRES_NEW, NULL, 0);
    struct qres_buffer all = {0};
    char line[64];
    char *text;

    (void)state;
    assert_int_equal(qres_buffer_put(&all, HEAD, strlen(HEAD)), QRES_OK);
    for (unsigned i = 0; i < 900000; i++) {
        int size = snprintf(line, sizeof line, "2025-06-%02u 10:%02u,%u.%u\n",
                            i / 60 % 30 + 1, i % 60, i % 97, i % 10);

        assert_int_equal(qres_buffer_put(&all, line, (size_t)size), QRES_OK);
    }
    for (size_t at = 0; at < all.size; at += 99991) {
        size_t rest = all.size - at;

        assert_int_equal(qres_appender_text(appender,
                                            (const char *)all.data + at,
                                            rest < 99991 ? rest : 99991, NULL),
                         QRES_OK);
    }
    finish(appender);
    text = read_back();
    assert_int_equal(strlen(text), all.size);
    assert_memory_equal(text, all.data, all.size);
    free(text);
    qres_buffer_free(&all);
}

/* ---- columns ------------------------------------------------------------ */

/* Missing, and as any kind may have it. */
static void test_kinds(void **state) {
    static const struct qres_field fields[] = {
        {.name = "time", .kind = QRES_TIME},
        {.name = "f64"},
        {.name = "f32", .kind = QRES_F32},
        {.name = "i8", .kind = QRES_I8},
        {.name = "u64", .kind = QRES_U64},
        {.name = "text", .kind = QRES_TEXT},
        {.name = "far", .kind = QRES_TIME_US},
        {.name = "i64", .kind = QRES_I64}};
    const int64_t times[] = {20240 * DAY, 20240 * DAY + 1500000000, INT64_MIN};
    const double f64[] = {20.5, 1.0 / 3, NAN};
    const float f32[] = {0.1f, 16777216.0f, -0.0f};
    const int8_t i8[] = {-128, 127, 0};
    const uint64_t u64[] = {0, UINT64_MAX, 7};
    const int64_t offsets[] = {0, 1, 6, 6};
    const int64_t far[] = {-62135596800000000, 1, INT64_MIN};
    const int64_t i64[] = {INT64_MIN, INT64_MAX, 1};
    const uint8_t present = 3;
    const struct qres_cells cells[] = {
        {.values = times}, {.values = f64},
        {.values = f32},   {.values = i8, .present = &present},
        {.values = u64},   {.values = "xa,\"b\n", .offsets = offsets},
        {.values = far},   {.values = i64}};
    struct qres_appender *appender = open_as(QRES_NEW, fields, 8);

    (void)state;
    assert_int_equal(qres_appender_push(appender, cells, 3, NULL), QRES_OK);
    finish(appender);
    expect("time,f64,f32,i8,u64,text,far,i64\n"
           "2025-06-01T00:00:00.000Z,20.5,0.1,-128,0,x,"
           "0001-01-01T00:00:00.000000Z,-9223372036854775808\n"
           "2025-06-01T00:00:01.500Z,0.3333333333333333,16777216,127,"
           "18446744073709551615,\"a,\"\"b\n\",1970-01-01T00:00:00.000001Z,"
           "9223372036854775807\n"
           ",,-0,,7,\"\",,1\n");
}

/* The spelling reads back as the same bits. */
static void test_reals(void **state) {
    static const struct qres_field field = {.name = "x"};
    static double values[20000];
    const struct qres_cells cells = {.values = values};
    struct qres_appender *appender = open_as(QRES_NEW, &field, 1);
    uint64_t seed = 1;
    char *text;
    char *at;

    (void)state;
    for (size_t i = 0; i < 20000; i++) {
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        if (i % 3 == 0) {
            memcpy(&values[i], &seed, sizeof seed);
            values[i] = isfinite(values[i]) ? values[i] : 1e300;
        } else {
            values[i] = (double)(int64_t)(seed >> 40) / (i % 3 == 1 ? 100 : 7);
        }
    }
    assert_int_equal(qres_appender_push(appender, &cells, 20000, NULL),
                     QRES_OK);
    finish(appender);
    text = read_back();
    at = strchr(text, '\n') + 1;
    for (size_t i = 0; i < 20000; i++) {
        double value = strtod(at, &at);

        assert_memory_equal(&value, &values[i], sizeof value);
        assert_int_equal(*at++, '\n');
    }
    free(text);
}

struct order_row {
    const char *name;
    const char *before;
    const char *after; /* NULL: refused */
};

static const struct order_row order_rows[] = {
    {"the same columns", "time,temp\n2025-06-01T00:00:00Z,1\n",
     "time,temp\n2025-06-01T00:00:00Z,1\n2025-06-01T00:01:00Z,2.5\n"},
    {"in another order", "temp,time\n1,2025-06-01T00:00:00Z\n",
     "temp,time\n1,2025-06-01T00:00:00Z\n2.5,2025-06-01T00:01:00Z\n"},
    {"one more", "time,hum,temp\n2025-06-01T00:00:00Z,3,1\n",
     "time,hum,temp\n2025-06-01T00:00:00Z,3,1\n2025-06-01T00:01:00Z,,2.5\n"},
    {"semicolons", "time;temp\n2025-06-01T00:00:00Z;1\n",
     "time;temp\n2025-06-01T00:00:00Z;1\n2025-06-01T00:01:00Z;2.5\n"},
    {"another name", "time,hum\n2025-06-01T00:00:00Z,1\n", NULL},
    {"decimal commas", "time;temp\n2025-06-01T00:00:00Z;1,5\n", NULL},
};

static void test_order(void **state) {
    const struct order_row *row = *state;
    struct qres_appender *appender = open_as(QRES_NEW, NULL, 0);
    struct qres_error error = {0};
    int result;

    assert_int_equal(
        qres_appender_text(appender, row->before, strlen(row->before), NULL),
        QRES_OK);
    finish(appender);
    appender = open_as(QRES_APPEND, log_fields, 2);
    result = push_one(appender, 1, 2.5, &error);
    assert_int_equal(result, row->after != NULL ? QRES_OK : QRES_E_DATA);
    assert_int_equal(error.text[0] != '\0', row->after == NULL);
    finish(appender);
    expect(row->after != NULL ? row->after : row->before);
}

/* ---- files -------------------------------------------------------------- */

static int keep_bytes(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

static int add_file(struct qres_appender *appender, const void *bytes,
                    size_t size) {
    const struct qres_options lent = {.bytes = bytes, .size = size};
    struct qres_file *file = NULL;
    int result;

    assert_int_equal(qres_open(&file, NULL, &lent, NULL), QRES_OK);
    result = qres_appender_file(appender, file, NULL, NULL);
    qres_file_close(file);
    return result;
}

static int add_text_file(struct qres_appender *appender, const char *text) {
    return add_file(appender, text, strlen(text));
}

/* Its last row group is damaged, after more rows than are held back. */
static void make_damaged(struct qres_buffer *file) {
    const struct qres_compression how = {.level = "fast", .write = keep_bytes};
    struct qres_options lent = {.context = file};
    struct qres_buffer text = {0};
    struct qres_compressed made;

    assert_int_equal(qres_buffer_put(&text, HEAD, strlen(HEAD)), QRES_OK);
    for (unsigned i = 0; i < 250000; i++) {
        char row[] = ONE;

        row[sizeof row - 3] = (char)('1' + i * i % 7);
        assert_int_equal(qres_buffer_put(&text, row, strlen(row)), QRES_OK);
    }
    lent.bytes = text.data;
    lent.size = text.size;
    assert_int_equal(qres_compress_file(NULL, NULL, &how, &lent, &made, NULL),
                     QRES_OK);
    file->data[file->size - 1000] ^= 1;
    qres_buffer_free(&text);
}

static void test_files(void **state) {
    struct qres_appender *appender = open_as(QRES_NEW, NULL, 0);
    struct qres_buffer damaged = {0};

    (void)state;
    make_damaged(&damaged);
    assert_int_equal(add_text_file(appender, HEAD ONE), QRES_OK);
    assert_int_equal(add_text_file(appender, HEAD ONE), QRES_OK);
    assert_int_equal(add_text_file(appender, "temp;time\n3;2025-06-02 00:00\n"),
                     QRES_OK);
    assert_int_equal(add_file(appender, damaged.data, damaged.size),
                     QRES_E_CHECKSUM);
    assert_int_equal(add_text_file(appender, "hum\n3\n"), QRES_E_DATA);
    assert_int_equal(add_text_file(appender, HEAD ONE), QRES_OK);
    finish(appender);
    expect(HEAD ONE ONE "2025-06-02 00:00,3\n" ONE);
    qres_buffer_free(&damaged);
}

/* Rows of columns and of files by turns. */
static void test_mixed(void **state) {
    struct qres_appender *appender = open_as(QRES_NEW, log_fields, 2);
    struct qres_buffer damaged = {0};

    (void)state;
    make_damaged(&damaged);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(push_one(appender, i, i, NULL), QRES_OK);
        assert_int_equal(
            add_text_file(appender, "temp,time\n3,2025-06-02 00:00\n"),
            QRES_OK);
    }
    assert_int_equal(add_file(appender, damaged.data, damaged.size),
                     QRES_E_CHECKSUM);
    finish(appender);
    expect("time,temp\n2025-06-01T00:00:00Z,0\n2025-06-02T00:00:00Z,3\n"
           "2025-06-01T00:01:00Z,1\n2025-06-02T00:00:00Z,3\n");
    qres_buffer_free(&damaged);
}

/* ---- what is refused ---------------------------------------------------- */

static void test_refused(void **state) {
    static const struct qres_field twice[] = {{.name = "a"}, {.name = "a"}};
    static const struct qres_field later = {.name = "a", .later = {1}};
    static const struct qres_field nameless = {.name = ""};
    static const struct qres_field kind = {.name = "a", .kind = 99};
    static const struct {
        struct qres_plan plan;
        struct qres_options options;
    } rows[] = {
        {{.later = {0, 0, 1}}, {0}},
        {{0}, {.later = {1}}},
        {{0}, {.bytes = "a", .size = 1}},
        {{0}, {.prior = "a.qprior"}},
        {{.mode = 3}, {0}},
        {{.source = "file"}, {0}},
        {{.level = "highest"}, {0}},
        {{.fields = twice, .field_count = 2}, {0}},
        {{.fields = &later, .field_count = 1}, {0}},
        {{.fields = &nameless, .field_count = 1}, {0}},
        {{.fields = &kind, .field_count = 1}, {0}},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct qres_appender *appender = NULL;
        struct qres_error error = {0};

        assert_int_equal(qres_appender_open(&appender, path, &rows[i].plan,
                                            &rows[i].options, &error),
                         QRES_E_ARG);
        assert_null(appender);
        assert_int_equal(error.code, QRES_E_ARG);
        assert_memory_equal(error.text, path, 10);
        assert_false(is_there(path));
        assert_false(is_there(tail));
    }
}

/* Each name and its number are a level, which the file keeps to. */
static void test_levels(void **state) {
    static const char *const levels[][2] = {
        {"fast", "0"}, {"edge", "1"}, {"best", "2"}, {"archive", "3"}};
    char text[12 * 4000] = "n\n";
    size_t sizes[4] = {0};
    size_t size = 2;

    (void)state;
    for (unsigned i = 0; i < 4000; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%u\n",
                                 i * i / 7 + i % 13);
    }
    for (unsigned i = 0; i < 8; i++) {
        struct qres_plan plan = {.mode = QRES_REPLACE,
                                 .level = levels[i / 2][i % 2]};
        struct qres_appender *appender = NULL;
        struct stat facts;

        assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                         QRES_OK);
        assert_int_equal(qres_appender_text(appender, text, size, NULL),
                         QRES_OK);
        finish(appender);
        expect(text);
        assert_int_equal(stat(path, &facts), 0);
        if (i % 2 == 1) {
            assert_int_equal(facts.st_size, sizes[i / 2]);
        }
        sizes[i / 2] = (size_t)facts.st_size;
        for (unsigned k = 0; k < i / 2; k++) {
            assert_int_not_equal(sizes[k], sizes[i / 2]);
        }
    }
}

static void test_exists(void **state) {
    struct qres_appender *appender = open_as(QRES_NEW, NULL, 0);
    struct qres_appender *other = NULL;
    struct qres_error error = {0};

    (void)state;
    finish(appender);
    assert_int_equal(qres_appender_open(&other, path, NULL, NULL, &error),
                     QRES_E_EXISTS);
    assert_non_null(strstr(error.text, "exists"));
    assert_null(strstr(error.text, "-f"));
}

/* Nothing of a push that has a bad cell goes in. */
static void test_bad_push(void **state) {
    static const struct qres_field field = {.name = "t", .kind = QRES_TEXT};
    const int64_t offsets[] = {0, 1, 3};
    const struct qres_cells good = {.values = "xyz", .offsets = offsets};
    const struct qres_cells bad = {.values = "xyz",
                                   .offsets = (const int64_t[]){0, 2, 1}};
    const struct qres_cells none = {.values = "xyz"};
    struct qres_appender *appender = open_as(QRES_NEW, &field, 1);

    (void)state;
    assert_int_equal(qres_appender_push(appender, &bad, 2, NULL), QRES_E_DATA);
    assert_int_equal(qres_appender_push(appender, &none, 2, NULL), QRES_E_ARG);
    assert_int_equal(qres_appender_push(appender, &good, 2, NULL), QRES_OK);
    assert_int_equal(qres_appender_push(appender, &bad, 2, NULL), QRES_E_DATA);
    assert_int_equal(qres_appender_text(appender, "a", 1, NULL), QRES_E_STATE);
    assert_int_equal(qres_appender_sync(appender, NULL), QRES_E_STATE);
    assert_int_equal(qres_appender_finish(appender, NULL), QRES_OK);
    assert_int_equal(qres_appender_push(appender, &good, 2, NULL),
                     QRES_E_STATE);
    qres_appender_close(appender);
    expect("t\nx\nyz\n");
}

static void test_not_finished(void **state) {
    struct qres_appender *appender = open_as(QRES_NEW, log_fields, 2);

    (void)state;
    assert_int_equal(push_one(appender, 0, 1, NULL), QRES_OK);
    qres_appender_close(appender);
    assert_false(is_there(path));
}

/* As text, and as a field that declares its unit. */
static void test_other_unit(void **state) {
    static const char old[] = HEAD "2025-06-01 00:00,20.5 °C\n";
    static const char added[] = "2025-06-01 00:01,68.9 °F\n";
    struct qres_appender *appender = open_as(QRES_NEW, NULL, 0);
    struct qres_field fields[2] = {log_fields[0], log_fields[1]};
    struct qres_error error;

    (void)state;
    assert_int_equal(qres_appender_text(appender, old, strlen(old), NULL),
                     QRES_OK);
    finish(appender);
    for (unsigned is_pushed = 0; is_pushed < 2; is_pushed++) {
        int result;

        fields[1].unit = "°F";
        appender =
            open_as(QRES_APPEND, is_pushed ? fields : NULL, 2 * is_pushed);
        result = is_pushed ? push_one(appender, 0, 1, &error)
                           : qres_appender_text(appender, added, strlen(added),
                                                &error);
        if (result == QRES_OK) {
            result = qres_appender_finish(appender, &error);
        }
        assert_int_equal(result, QRES_E_DATA);
        assert_non_null(strstr(error.text, "has the unit °F, but °C"));
        qres_appender_close(appender);
        expect(old);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_text, text_rows);
    ROWS_TEST(&rows, test_long_text);
    ROWS_TEST(&rows, test_kinds);
    ROWS_TEST(&rows, test_reals);
    ROWS_TABLE(&rows, test_order, order_rows);
    ROWS_TEST(&rows, test_files);
    ROWS_TEST(&rows, test_mixed);
    ROWS_TEST(&rows, test_refused);
    ROWS_TEST(&rows, test_other_unit);
    ROWS_TEST(&rows, test_levels);
    ROWS_TEST(&rows, test_exists);
    ROWS_TEST(&rows, test_bad_push);
    ROWS_TEST(&rows, test_not_finished);
    for (size_t i = 0; i < rows.count; i++) {
        rows.list[i].setup_func = make_path;
        rows.list[i].teardown_func = remove_path;
    }
    return rows_run("appender", &rows);
}
