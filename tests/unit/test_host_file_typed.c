/*
 * test_host_file_typed.c: typed tables return the batches that were pushed.
 *
 * Tests: host/file/read and its writer. Spec: spec/table.md 10.
 */
#include "made_table.h"

#include <math.h>

#include "appender_copy.h"
#include "table_batch.h"

#define KIND_COUNT (QRES_TIME_US + 1)

static struct qres_error error;

static void must(int result) {
    if (result != QRES_OK) {
        fail_msg("%s", error.text);
    }
}

static int keep_bytes(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

static void expect_export(const struct qres_selection *selection,
                          enum qres_form form, const char *wanted) {
    struct qres_buffer text = {0};
    struct qres_file *file;

    must(qres_open(&file, path, NULL, &error));
    must(qres_file_export(file, selection, form, keep_bytes, &text, &error));
    must(qres_buffer_put(&text, "", 1));
    assert_string_equal((const char *)text.data, wanted);
    qres_buffer_free(&text);
    qres_file_close(file);
}

static void read_whole(const char *name, struct qres_buffer *bytes) {
    FILE *file = fopen(name, "rb");

    assert_non_null(file);
    must(qres_buffer_put(bytes, NULL, 1 << 16));
    bytes->size = fread(bytes->data, 1, bytes->size, file);
    assert_int_equal(fclose(file), 0);
}

/* The default level cannot write the formats of the golden files. */
static struct qres_appender *open_at_edge(const struct qres_field *fields,
                                          uint64_t count) {
    const struct qres_plan plan = {fields, count, QRES_REPLACE,
                                   .level = "edge"};
    struct qres_appender *appender = NULL;

    must(qres_appender_open(&appender, path, &plan, NULL, &error));
    return appender;
}

static void expect_golden(const char *name) {
    struct qres_buffer made = {0};
    struct qres_buffer golden = {0};

    read_whole(path, &made);
    read_whole(name, &golden);
    assert_int_equal(made.size, golden.size);
    assert_memory_equal(made.data, golden.data, made.size);
    qres_buffer_free(&made);
    qres_buffer_free(&golden);
}

/* ---- random tables ------------------------------------------------------ */

/* Mostly small steps, with nulls and the values that pages use for null. */
static void draw_column(struct batch_column *column, size_t rows,
                        uint64_t *seed) {
    static const int64_t edges[] = {INT64_MIN + 1, INT64_MAX, -1,
                                    INT32_MIN,     INT16_MIN, INT8_MIN,
                                    INT64_MIN};
    uint64_t null_odds = random_u64(seed) % 3 * 9;
    uint64_t edge_odds = random_u64(seed) % 3 * 40;
    int64_t level = (int64_t)(random_u64(seed) % 1000);

    for (size_t row = 0; row < rows; row++) {
        struct series_value value = {.type = SERIES_INTEGER};
        uint64_t bits = random_u64(seed);
        bool is_edge = edge_odds != 0 && (bits >> 32) % edge_odds == 0;
        char text[8] = {(char)(bits % 3), (char)(bits >> 8 & 0xc1), '"', ','};

        level += (int64_t)(bits % 3) * 60;
        if (column->kind == QRES_TEXT) {
            value = value_of_text(
                (struct qres_cell){(const uint8_t *)text, bits >> 20 & 3});
        } else if (batch_is_real(column->kind)) {
            value.type = SERIES_FLOAT;
            value.real = !is_edge        ? (double)level / 100
                         : bits % 3 == 0 ? (double)NAN
                         : bits % 3 == 1 ? -0.0
                                         : 1e30;
        } else {
            value.integer =
                is_edge ? edges[bits % (batch_is_time(column->kind) ? 6 : 7)]
                        : level;
        }
        if (null_odds != 0 && (bits >> 40) % null_odds == 0) {
            value.type = SERIES_NULL;
        }
        must(batch_column_put(column, &value));
    }
}

/* With `piece_max`, syncs are rare enough for pushes to share a line. */
static void push_in_pieces(struct qres_appender *appender,
                           const struct qres_field *fields,
                           struct batch_columns *all, size_t piece_max,
                           uint64_t *seed, bool syncs) {
    struct batch_columns piece = {0};
    size_t rows = batch_column_rows(all->of);

    for (size_t first = 0, count; first < rows; first += count) {
        count = 1 + (size_t)(random_u64(seed) % (piece_max ? piece_max : rows));
        count = count < rows - first ? count : rows - first;
        must(batch_columns_reset(&piece, fields, KIND_COUNT));
        for (uint32_t i = 0; i < KIND_COUNT; i++) {
            must(batch_column_append(&piece.of[i], &all->cells[i], first,
                                     count));
        }
        must(batch_columns_lend(&piece, count));
        must(qres_appender_push(appender, piece.cells, count, &error));
        if (syncs && (piece_max == 0 || first + count == rows ||
                      random_u64(seed) % 50 == 0)) {
            must(qres_appender_sync(appender, &error));
        }
    }
    batch_columns_free(&piece);
}

static void expect_columns(const char *name, const struct batch_columns *all,
                           size_t first, size_t end) {
    const struct qres_selection some = {
        .first_row = first, .end_row = end, .batch_rows = UINT64_MAX};
    const struct qres_batch *batch;
    struct qres_file *file;
    struct qres_rows *rows;

    must(qres_open(&file, name, NULL, &error));
    must(qres_file_read(file, &some, &rows, &error));
    must(qres_rows_next(rows, &batch, &error));
    assert_int_equal(batch->row_count, end - first);
    for (uint32_t i = 0; i < KIND_COUNT; i++) {
        struct batch_column got = {0};
        struct batch_column wanted = {0};

        assert_int_equal(qres_file_info(file)->fields[i].kind, i);
        must(batch_column_reset(&got, i));
        must(batch_column_reset(&wanted, i));
        must(batch_column_append(&got, &batch->cells[i], 0, end - first));
        must(batch_column_append(&wanted, &all->cells[i], first, end - first));
        assert_int_equal(got.values.size, wanted.values.size);
        assert_memory_equal(got.values.data, wanted.values.data,
                            got.values.size);
        assert_memory_equal(got.marks.data, wanted.marks.data, end - first);
        assert_memory_equal(got.ends.items, wanted.ends.items,
                            got.ends.count * sizeof(int64_t));
        batch_column_free(&got);
        batch_column_free(&wanted);
    }
    qres_rows_close(rows);
    qres_file_close(file);
}

static const struct random_case {
    const char *name;
    const char *level;
    uint64_t mode;
    size_t rows;
    size_t piece_max; /* rows of a push; 0: any number */
} random_cases[] = {
    {"no_rows", NULL, QRES_NEW, 0, 0},
    {"one_row", NULL, QRES_NEW, 1, 0},
    {"few_rows_at_level_best", "best", QRES_NEW, 300, 0},
    {"one_row_short_of_a_group", "fast", QRES_NEW, 16383, 0},
    {"one_group", "edge", QRES_NEW, 16384, 0},
    {"one_row_past_a_group", "fast", QRES_REPLACE, 16385, 0},
    {"two_groups_at_level_archive", NULL, QRES_NEW, 65537 / THINNED, 0},
    {"rows_in_the_write_ahead_log", NULL, QRES_APPEND, 500, 0},
    {"groups_that_grow_a_file", "fast", QRES_APPEND, 40000, 0},
    {"single_rows", "fast", QRES_APPEND, 400, 1},
    {"short_and_longer_pushes", "fast", QRES_APPEND, 5000, 66},
};

static void random_table_round_trips(void **state) {
    const struct random_case *row = *state;
    static char names[KIND_COUNT][2];
    struct qres_field fields[KIND_COUNT] = {{0}};
    const struct qres_logical types[KIND_COUNT] = {{.has_nan = 1},
                                                   {.has_nan = 1}};
    const struct qres_plan plan = {.fields = fields,
                                   .field_count = KIND_COUNT,
                                   .mode = row->mode,
                                   .level = row->level};
    struct batch_columns all = {0};
    struct qres_appender *appender;
    struct qres_checked checked;
    uint64_t seed = 1 + row->rows;

    (void)make_path(state);
    for (uint32_t i = 0; i < KIND_COUNT; i++) {
        names[i][0] = (char)('a' + i);
        fields[i] = (struct qres_field){.name = names[i], .kind = i};
    }
    must(batch_columns_reset(&all, fields, KIND_COUNT));
    for (uint32_t i = 0; i < KIND_COUNT; i++) {
        draw_column(&all.of[i], row->rows, &seed);
    }
    must(batch_columns_lend(&all, row->rows));
    must(qres_appender_open(&appender, path, &plan, NULL, &error));
    must(qres_appender_logical(appender, types, &error));
    push_in_pieces(appender, fields, &all, row->piece_max, &seed,
                   row->mode == QRES_APPEND);
    if (row->mode == QRES_APPEND) {
        expect_columns(path, &all, 0, row->rows);
    }
    finish(appender);
    expect_columns(path, &all, 0, row->rows);
    expect_columns(path, &all, row->rows / 3, row->rows - row->rows / 5);
    must(qres_verify(path, NULL, &checked, &error));
    assert_int_equal(checked.row_count, row->rows);
    if (row->rows == 300) {
        expect_golden("tests/golden/1.3/kinds_2.qres");
        /* The same table, from an encoder that chose other steps. */
        expect_columns("tests/golden/1.3/kinds.qres", &all, 0, row->rows);
    }
    batch_columns_free(&all);
    (void)remove_path(state);
}

/* ---- logical types ------------------------------------------------------ */

static void write_logical_table(void) {
    static const int64_t times[] = {20240 * DAY, 20240 * DAY + HOUR + 5000000};
    static const int64_t days[] = {0, -DAY / 1000};
    static const uint8_t flags[] = {1, 0};
    static const int64_t counts[] = {-5, 3723004};
    static const int64_t ends[] = {0, 3, 7, 10};
    static const struct qres_cells levels = {"lowhighoff", NULL, ends};
    static const struct qres_field fields[] = {
        {.name = "at", .kind = QRES_TIME, .zone = "+05:30"},
        {.name = "day", .kind = QRES_TIME_US},
        {.name = "on", .kind = QRES_U8},
        {.name = "wait", .kind = QRES_I64},
        {.name = "price", .kind = QRES_I64, .unit = "EUR"},
        {.name = "level", .kind = QRES_TEXT}};
    static const struct qres_logical types[] = {
        {.time_unit = QRES_TIME_UNIT_MS, .origin = "tsm:"},
        {.type = QRES_LOGICAL_DATE},
        {.type = QRES_LOGICAL_BOOLEAN},
        {.type = QRES_LOGICAL_DURATION, .time_unit = QRES_TIME_UNIT_MS},
        {.type = QRES_LOGICAL_DECIMAL, .precision = 9, .scale = 2},
        {.categories = &levels, .category_count = 3, .is_ordered = 1}};
    const struct qres_cells cells[] = {{.values = times},  {.values = days},
                                       {.values = flags},  {.values = counts},
                                       {.values = counts}, levels};
    struct qres_appender *appender = open_at_edge(fields, 6);

    must(qres_appender_logical(appender, types, &error));
    must(qres_appender_push(appender, cells, 2, &error));
    assert_int_equal(qres_appender_logical(appender, types, &error),
                     QRES_E_STATE);
    finish(appender);
}

#define LOGICAL_CSV                                                            \
    "at,day,on,wait,price,level\n,,,,EUR,\n"                                   \
    "2025-06-01T05:30:00.000+05:30,1970-01-01,true,-5,-0.05,low\n"             \
    "2025-06-01T06:30:00.005+05:30,1969-12-31,false,3723004,37230.04,high\n"

static void logical_types_are_kept(void **state) {
    const struct qres_selection late = {.start = "2025-06-01 06:00"};
    const struct qres_logical *types;
    struct qres_file *file;

    (void)make_path(state);
    write_logical_table();
    expect_golden("tests/golden/1.2/logical.qres");
    must(qres_open(&file, path, NULL, &error));
    types = qres_file_logical(file);
    assert_string_equal(qres_file_info(file)->fields[0].zone, "+05:30");
    assert_string_equal(types[0].origin, "tsm:");
    assert_int_equal(types[3].time_unit, QRES_TIME_UNIT_MS);
    assert_int_equal(types[5].category_count, 3);
    assert_int_equal(types[5].is_ordered, 1);
    assert_memory_equal(types[5].categories->values, "lowhighoff", 10);
    qres_file_close(file);
    expect(LOGICAL_CSV);
    expect_export(
        &late, QRES_JSONL,
        "{\"at\": \"2025-06-01T06:30:00.005+05:30\", \"day\": "
        "\"1969-12-31\", \"on\": false, \"wait\": 3723004, \"price\": "
        "37230.04, \"level\": \"high\"}\n");
    (void)remove_path(state);
}

static int append_text(const char *text) {
    struct qres_appender *appender = open_as(QRES_APPEND, NULL, 0);
    int result = qres_appender_text(appender, text, strlen(text), &error);

    result =
        result == QRES_OK ? qres_appender_finish(appender, &error) : result;
    qres_appender_close(appender);
    return result;
}

static void exported_csv_can_be_appended(void **state) {
    char twice[2 * sizeof LOGICAL_CSV];

    (void)make_path(state);
    write_logical_table();
    must(append_text(LOGICAL_CSV));
    (void)snprintf(twice, sizeof twice, "%s%s", LOGICAL_CSV,
                   strstr(LOGICAL_CSV, "2025"));
    expect(twice);
    assert_int_equal(append_text("2025-06-02 10:00,2025-06-02,1,1,1,low\n"),
                     QRES_E_RANGE);
    assert_non_null(strstr(error.text, "timestamp[ms] with a time zone"));
    (void)remove_path(state);
}

static void finer_decimals_rewrite_the_table(void **state) {
    static const struct qres_field field = {.name = "price", .kind = QRES_F64};
    static const double prices[] = {0.5, 0.125, 0.30000000000000004};
    const char *names[] = {"price", "level", NULL};
    const struct qres_selection selection = {.names = names};
    struct qres_appender *appender;

    (void)make_path(state);
    write_logical_table();
    appender = open_as(QRES_APPEND, &field, 1);
    for (size_t i = 0; i < 3; i++) {
        const struct qres_cells cells = {.values = &prices[i]};

        assert_int_equal(qres_appender_push(appender, &cells, 1, &error),
                         i < 2 ? QRES_OK : QRES_E_RANGE);
        must(qres_appender_sync(appender, &error));
    }
    finish(appender);
    must(append_text(",,,,0.0625,off\n"));
    appender = open_as(QRES_APPEND, NULL, 0);
    for (size_t i = 0; i < 2; i++) {
        must(qres_appender_text(appender,
                                i == 0 ? ",,,,1.00000,\n" : ",,,,1.00001,\n",
                                13, &error));
        must(qres_appender_sync(appender, &error));
    }
    qres_appender_close(appender); /* the last rows stay in the log */
    expect_export(&selection, QRES_CSV,
                  "price,level\n-0.05000,low\n37230.04000,high\n0.50000,\n0."
                  "12500,\n0.06250,off\n1.00000,\n1.00001,\n");
    finish(open_as(QRES_APPEND, NULL, 0));
    (void)remove_path(state);
}

/* ---- appending other types ---------------------------------------------- */

static const struct widening_case {
    const char *name;
    uint64_t kind;
    int64_t stored;
    const char *text;
    uint64_t wider;       /* the kind afterwards */
    const char *expected; /* the rows, or the end of the error */
} widening_cases[] = {
    {"value_that_fits", QRES_I8, 5, "-128\n", QRES_I8, "5\n-128\n"},
    {"larger_integer", QRES_U8, 5, "v\n-1\n", QRES_I64, "5\n-1\n"},
    {"fraction", QRES_I64, 5, "1.5\n", QRES_F64, "5\n1.5\n"},
    {"fraction_beside_a_large_integer", QRES_I64, (INT64_C(1) << 53) + 1,
     "1.5\n", QRES_I64,
     "type int64, which cannot hold \"1.5\"; convert the new values"},
    {"short_decimal_in_float32", QRES_F32, 0, "0.1\n", QRES_F32, "0\n0.1\n"},
    {"long_decimal_in_float32", QRES_F32, 0, "0.123456789\n", QRES_F64,
     "0\n0.123456789\n"},
    {"word_among_numbers", QRES_F64, 0, "1\nERR\n", QRES_F64,
     "row 2: column v has the type float64, which cannot hold \"ERR\"; convert "
     "the new values"},
    {"far_year", QRES_TIME, 1000, "1500-01-01\n", QRES_TIME_US,
     "1970-01-01T00:00:00.000001Z\n1500-01-01T00:00:00.000000Z\n"},
    {"far_year_beside_nanoseconds", QRES_TIME, 1, "1500-01-01\n", QRES_TIME,
     "cannot hold \"1500-01-01\"; convert the new values"},
};

static void append_widens_or_fails(void **state) {
    const struct widening_case *row = *state;
    const struct qres_field field = {.name = "v", .kind = row->kind};
    int64_t value = 0;
    const struct qres_cells cells = {.values = &value};
    struct qres_appender *appender;
    struct qres_file *file;
    char wanted[128];
    int result;

    (void)make_path(state);
    batch_store(row->kind, &row->stored, 1, &value);
    appender = open_as(QRES_NEW, &field, 1);
    must(qres_appender_push(appender, &cells, 1, &error));
    finish(appender);
    result = append_text(row->text);
    must(qres_open(&file, path, NULL, NULL));
    assert_int_equal(qres_file_info(file)->fields[0].kind, row->wider);
    if (strchr(row->expected, '\n') != NULL) {
        must(result);
        (void)snprintf(wanted, sizeof wanted, "v\n%s", row->expected);
        expect_export(NULL, QRES_CSV, wanted);
    } else {
        assert_int_equal(result, QRES_E_RANGE);
        assert_non_null(strstr(error.text, row->expected));
        assert_int_equal(qres_file_info(file)->row_count, 1);
    }
    qres_file_close(file);
    (void)remove_path(state);
}

static void pushes_convert_units_and_widen(void **state) {
    static const struct qres_field fields[] = {
        {.name = "wait", .kind = QRES_I64}, {.name = "n", .kind = QRES_I16}};
    static const struct qres_field later[] = {
        {.name = "n"}, {.name = "wait", .kind = QRES_I64}};
    const struct qres_logical in_s[2] = {
        {QRES_LOGICAL_DURATION, .time_unit = QRES_TIME_UNIT_S}};
    const struct qres_logical in_ms[2] = {
        {0}, {QRES_LOGICAL_DURATION, .time_unit = QRES_TIME_UNIT_MS}};
    int64_t wait = 7;
    int16_t small = 3;
    double real = 4;
    const struct qres_cells first[] = {{.values = &wait}, {.values = &small}};
    const struct qres_cells next[] = {{.values = &real}, {.values = &wait}};
    struct qres_appender *appender;

    (void)make_path(state);
    appender = open_as(QRES_NEW, fields, 2);
    must(qres_appender_logical(appender, in_s, &error));
    must(qres_appender_push(appender, first, 1, &error));
    finish(appender);
    appender = open_as(QRES_APPEND, later, 2);
    must(qres_appender_logical(appender, in_ms, &error));
    assert_int_equal(qres_appender_push(appender, next, 1, &error),
                     QRES_E_RANGE);
    wait = 2000;
    must(qres_appender_push(appender, next, 1, &error));
    must(qres_appender_sync(appender, &error));
    real = 4.5;
    must(qres_appender_push(appender, next, 1, &error));
    must(qres_appender_sync(appender, &error));
    expect_export(NULL, QRES_CSV, "wait,n\n7,3\n2,4\n2,4.5\n");
    finish(appender);
    expect("wait,n\n7,3\n2,4\n2,4.5\n");
    (void)remove_path(state);
}

static void single_pushes_share_a_line(void **state) {
    static const struct qres_field field = {.name = "n", .kind = QRES_I64};
    struct qres_appender *appender;
    struct qres_buffer log = {0};
    char name[sizeof path + 8];
    size_t line_count = 0;

    (void)make_path(state);
    appender = open_as(QRES_APPEND, &field, 1);
    for (int64_t i = 0; i <= 100; i++) {
        must(qres_appender_push(appender, &(struct qres_cells){.values = &i}, 1,
                                &error));
        must(i % 100 == 0 ? qres_appender_sync(appender, &error) : QRES_OK);
    }
    (void)snprintf(name, sizeof name, "%s-tail", path);
    read_whole(name, &log);
    for (size_t i = 0; i < log.size; i++) {
        line_count += log.data[i] == '\n';
    }
    assert_in_range(line_count, 3, 9);
    qres_buffer_free(&log);
    finish(appender);
    (void)remove_path(state);
}

/* ---- other files -------------------------------------------------------- */

static void units_row_is_not_copied_as_data(void **state) {
    static const char text[] =
        "time,temp\n,degC\n2025-06-01 00:00,1.5\n2025-06-01 00:01,2.5\n";
    const struct qres_options lent = {.bytes = text, .size = sizeof text - 1};
    struct qres_appender *appender;
    struct qres_file *file;

    (void)make_path(state);
    must(qres_open(&file, NULL, &lent, &error));
    assert_int_equal(qres_file_info(file)->row_count, 2);
    appender = open_as(QRES_NEW, NULL, 0);
    must(qres_appender_file(appender, file, NULL, &error));
    finish(appender);
    qres_file_close(file);
    must(qres_open(&file, path, NULL, &error));
    assert_int_equal(qres_file_info(file)->row_count, 2);
    assert_int_equal(qres_file_info(file)->fields[1].kind, QRES_F64);
    qres_file_close(file);
    (void)remove_path(state);
}

static struct qres_file *write_lossy_text(void) {
    const struct qres_plan plan = {.mode = QRES_NEW, .max_error = "v=8"};
    struct qres_appender *appender;
    struct qres_file *file;
    char row[16];

    must(qres_appender_open(&appender, path, &plan, NULL, &error));
    must(qres_appender_text(appender, "a,v\n", 4, &error));
    for (unsigned i = 0; i < 300; i++) {
        (void)snprintf(row, sizeof row, "1,%u\n", i * i * i % 997);
        must(qres_appender_text(appender, row, strlen(row), &error));
    }
    finish(appender);
    must(qres_open(&file, path, NULL, &error));
    return file;
}

static void expect_bounds(double first, double second) {
    const double wanted[2] = {first, second};
    double bounds[2] = {0};
    struct qres_file *file;

    must(qres_open(&file, path, NULL, &error));
    assert_int_equal(qres_file_info(file)->field_count, 2);
    must(files_read_bounds(file, bounds, &error));
    assert_memory_equal(bounds, wanted, sizeof bounds);
    qres_file_close(file);
}

static void copy_keeps_error_bounds(void **state) {
    static const struct qres_field fields[] = {{.name = "v", .kind = QRES_I64},
                                               {.name = "a", .kind = QRES_I64}};
    static const int64_t one = 1;
    const struct qres_cells cells[] = {{.values = &one}, {.values = &one}};
    struct qres_appender *appender;
    struct qres_file *lossy;

    (void)make_path(state);
    lossy = write_lossy_text();
    appender = open_as(QRES_REPLACE, NULL, 0);
    must(qres_appender_file(appender, lossy, NULL, &error));
    finish(appender);
    expect_bounds(0, 8);

    appender = open_as(QRES_REPLACE, fields, 2);
    must(qres_appender_push(appender, cells, 1, &error));
    must(qres_appender_file(appender, lossy, NULL, &error));
    finish(appender);
    expect_bounds(8, 0);

    assert_int_equal(remove(path), 0);
    appender = open_as(QRES_APPEND, NULL, 0);
    must(qres_appender_text(appender, "v,a\n1,1\n", 8, &error));
    must(qres_appender_file(appender, lossy, NULL, &error));
    must(qres_appender_sync(appender, &error));
    qres_appender_close(appender);
    finish(open_as(QRES_APPEND, NULL, 0));
    expect_bounds(8, 0);
    qres_file_close(lossy);
    (void)remove_path(state);
}

static void count_lost_offsets(void *context, const struct qres_error *notice) {
    *(int *)context += strstr(notice->text, "several UTC offsets") != NULL;
}

static void copy_reports_lost_offsets(void **state) {
    static const char text[] = "time,v\n2025-01-15T10:00:00+01:00,1\n"
                               "2025-07-15T10:00:00+02:00,2\n";
    int count = 0;
    const struct qres_options options = {.bytes = text,
                                         .size = sizeof text - 1,
                                         .notice = count_lost_offsets,
                                         .context = &count};
    struct qres_file *file;

    (void)make_path(state);
    must(qres_open(&file, "year.csv", &options, &error));
    /* A text copy, a typed one, and an append to that. */
    for (int i = 0; i < 3; i++) {
        struct qres_appender *appender =
            i == 1 ? open_as(QRES_REPLACE, qres_file_info(file)->fields, 2)
                   : open_as(QRES_APPEND, NULL, 0);

        must(qres_appender_file(appender, file, NULL, &error));
        finish(appender);
        assert_int_equal(count, i);
    }
    qres_file_close(file);
    (void)remove_path(state);
}

static void copy_keeps_logical_types(void **state) {
    struct qres_appender *appender;
    struct qres_file *file;

    (void)make_path(state);
    write_logical_table();
    must(qres_open(&file, path, NULL, &error));
    appender = open_as(QRES_REPLACE, NULL, 0);
    must(qres_appender_file(appender, file, NULL, &error));
    finish(appender);
    qres_file_close(file);
    expect(LOGICAL_CSV);
    must(qres_open(&file, path, NULL, &error));
    assert_int_equal(qres_file_logical(file)[5].category_count, 3);
    qres_file_close(file);
    (void)remove_path(state);
}

static void rows_are_selected_by_unix_time(void **state) {
    static const struct qres_field fields[] = {
        {.name = "v"}, {.name = "ts", .kind = QRES_I64}};
    static const double values[] = {1.5, 2.5};
    static const int64_t seconds[] = {1748736000, 1748739600};
    const struct qres_cells cells[] = {{.values = values}, {.values = seconds}};
    const struct qres_selection late = {.start = "2025-06-01 00:30"};
    struct qres_appender *appender;

    (void)make_path(state);
    appender = open_as(QRES_NEW, fields, 2);
    must(qres_appender_push(appender, cells, 2, &error));
    finish(appender);
    expect_export(&late, QRES_CSV, "v,ts\n2.5,1748739600\n");
    (void)remove_path(state);
}

static void strings_of_one_format_are_numbers(void **state) {
    static const struct qres_field field = {.name = "s", .kind = QRES_TEXT};
    struct qres_buffer wanted = {0};
    struct qres_appender *appender;

    (void)make_path(state);
    appender = open_at_edge(&field, 1);
    must(qres_buffer_put(&wanted, "s\n", 2));
    for (unsigned i = 0; i < 40; i++) {
        char text[32];
        const int64_t ends[] = {
            0, snprintf(text, sizeof text, "2025-06-01 10:%02u\n", i) - 1};
        const struct qres_cells cell = {text, NULL, ends};

        must(qres_appender_push(appender, &cell, 1, &error));
        must(qres_buffer_put(&wanted, text, strlen(text)));
    }
    finish(appender);
    must(qres_buffer_put(&wanted, "", 1));
    expect((const char *)wanted.data);
    expect_golden("tests/golden/1.2/strings.qres");
    qres_buffer_free(&wanted);
    (void)remove_path(state);
}

/* Two counters in each string, and some nulls, over two row groups. */
static void numbers_inside_strings_are_series(void **state) {
    enum { COUNT = QRES_ROWS_DEFAULT + 3000 };
    static const struct qres_field field = {.name = "s", .kind = QRES_TEXT};
    const struct qres_plan plan = {
        .fields = &field, .field_count = 1, .mode = QRES_NEW, .level = "edge"};
    struct qres_buffer wanted = {0};
    struct qres_buffer made = {0};
    struct qres_appender *appender;

    (void)make_path(state);
    must(qres_appender_open(&appender, path, &plan, NULL, &error));
    for (unsigned i = 0; i < COUNT; i++) {
        char text[32];
        char line[64];
        const uint8_t present = i % 1000 != 7;
        const int64_t ends[] = {0, snprintf(text, sizeof text, "RX:%u/TX:%u",
                                            100000 + 37 * i, 900000 - 11 * i)};
        const struct qres_cells cell = {text, &present, ends};

        must(qres_appender_push(appender, &cell, 1, &error));
        (void)snprintf(line, sizeof line, "{\"s\": \"%s\"}\n", text);
        if (!present) {
            (void)snprintf(line, sizeof line, "{\"s\": null}\n");
        }
        must(qres_buffer_put(&wanted, line, strlen(line)));
    }
    finish(appender);
    must(qres_buffer_put(&wanted, "", 1));
    expect_export(NULL, QRES_JSONL, (const char *)wanted.data);
    /* As text, distinct strings would cost several bits each. */
    read_whole(path, &made);
    assert_in_range(made.size, 1, COUNT / 16);
    qres_buffer_free(&wanted);
    qres_buffer_free(&made);
    (void)remove_path(state);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, random_table_round_trips, random_cases);
    ROWS_TEST(&rows, logical_types_are_kept);
    ROWS_TEST(&rows, exported_csv_can_be_appended);
    ROWS_TEST(&rows, finer_decimals_rewrite_the_table);
    ROWS_TABLE(&rows, append_widens_or_fails, widening_cases);
    ROWS_TEST(&rows, pushes_convert_units_and_widen);
    ROWS_TEST(&rows, single_pushes_share_a_line);
    ROWS_TEST(&rows, units_row_is_not_copied_as_data);
    ROWS_TEST(&rows, strings_of_one_format_are_numbers);
    ROWS_TEST(&rows, numbers_inside_strings_are_series);
    ROWS_TEST(&rows, copy_keeps_error_bounds);
    ROWS_TEST(&rows, copy_reports_lost_offsets);
    ROWS_TEST(&rows, copy_keeps_logical_types);
    ROWS_TEST(&rows, rows_are_selected_by_unix_time);
    return rows_run("host_file_typed", &rows);
}
