/*
 * test_host_dataset.c: filters, statistics, threads and datasets of many files.
 *
 * Tests: qres-scan.h. The Python tests compare whole queries with Parquet.
 */
#include "made_table.h"

#include <math.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "table_batch.h"

#define ROW_COUNT 50000
#define REAL(x)                                                                \
    { .kind = QRES_F64, .real = (x) }
#define WHOLE(type, x)                                                         \
    { .kind = QRES_##type, .integer = (x) }

static struct qres_error error;

static void must(int result) {
    if (result != QRES_OK) {
        fail_msg("%s", error.text);
    }
}

/* ---- comparisons -------------------------------------------------------- */

static const struct order_case {
    const char *name;
    struct qres_scalar left;
    struct qres_scalar right;
    int order;
} order_cases[] = {
    {"zeros", REAL(-0.0), WHOLE(I8, 0), 0},
    {"signed zeros", REAL(-0.0), REAL(0.0), 0},
    {"NaN and infinity", REAL(NAN), REAL(INFINITY), 1},
    {"two NaNs", REAL(NAN), REAL(-NAN), 0},
    {"a fraction", WHOLE(I16, -2), REAL(-2.5), 1},
    {"beyond 2^53", WHOLE(I64, (INT64_C(1) << 53) + 1), REAL(0x1p53), 1},
    {"the largest integer", WHOLE(I64, INT64_MAX), REAL(0x1p63), -1},
    {"the least integer", WHOLE(I64, INT64_MIN), REAL(-0x1p63), 0},
    {"unsigned and signed", WHOLE(U64, -1), WHOLE(I64, -1), 1},
    {"unsigned and real", WHOLE(U64, -1), REAL(0x1p64), -1},
    {"float32", {.kind = QRES_F32, .real = 0.1f}, REAL(0.1), 1},
    {"units of time", WHOLE(TIME, -1001), WHOLE(TIME_US, -1), -1},
    {"a far time", WHOLE(TIME, INT64_MAX), WHOLE(TIME_US, INT64_MAX / 2), -1},
};

static bool holds(uint64_t comparison, int order) {
    const bool results[] = {order == 0,  order != 0, (order < 0), order <= 0,
                            (order > 0), order >= 0, false,       true};

    return results[comparison];
}

static void check_one_row(struct qres_scalar row, struct qres_scalar constant,
                          int order) {
    const struct series_value values[2] = {
        batch_is_real(row.kind)
            ? (struct series_value){SERIES_FLOAT, {.real = row.real}}
            : value_of_integer(row.integer),
        NULL_VALUE};
    struct qres_statistics statistics = {0};
    struct batch_column column = {0};

    must(batch_column_reset(&column, row.kind));
    must(batch_column_put(&column, &values[0]));
    must(batch_column_put(&column, &values[1]));
    statistics_add(&statistics, row);
    for (uint64_t comparison = 0; comparison <= QRES_IS_NOT_NULL;
         comparison++) {
        const struct qres_filter filter = {"x", comparison, constant, 0};
        uint8_t matches[2] = {0};

        filter_mark(&filter, &column, matches);
        assert_int_equal(matches[0], holds(comparison, order));
        assert_int_equal(matches[1], comparison == QRES_IS_NULL);
        if (matches[0] || statistics.has_bounds) {
            assert_int_equal(filter_may_match(&filter, &statistics),
                             matches[0]);
        }
    }
    batch_column_free(&column);
}

static void kinds_are_compared_exactly(void **state) {
    const struct order_case *own = *state;

    check_one_row(own->left, own->right, own->order);
    check_one_row(own->right, own->left, -own->order);
}

/* ---- one file ----------------------------------------------------------- */

static int64_t numbers[ROW_COUNT];
static double levels[ROW_COUNT];
static int64_t noise[ROW_COUNT];
static uint8_t present[ROW_COUNT / 8];

/* `level` rises, with one null and two NaNs of different bits. */
static void write_levels(const char *name, uint64_t first, uint64_t count) {
    static const struct qres_field fields[] = {
        {.name = "number", .kind = QRES_I64},
        {.name = "level"},
        {.name = "noise", .kind = QRES_I64}};
    static const struct qres_logical types[3] = {[1] = {.has_nan = 1}};
    const struct qres_plan plan = {.fields = fields,
                                   .field_count = 3,
                                   .mode = QRES_REPLACE,
                                   .level = "fast"};
    const struct qres_cells cells[] = {
        {.values = numbers + first},
        {.values = levels + first, .present = present + first / 8},
        {.values = noise + first}};
    struct qres_appender *appender;
    uint64_t seed = 1;

    for (int64_t i = 0; i < ROW_COUNT; i++) {
        numbers[i] = i;
        noise[i] = (int64_t)(random_u64(&seed) >> 8);
        levels[i] = (double)(i + noise[i] % 8) / 4;
    }
    memset(present, 0xff, sizeof present);
    present[100] = 0xfe;
    levels[17000] = NAN;
    levels[34000] = -NAN;
    must(qres_appender_open(&appender, name, &plan, NULL, &error));
    must(qres_appender_logical(appender, types, &error));
    must(qres_appender_push(appender, cells, count, &error));
    finish(appender);
}

static bool is_match(const struct qres_filter *filter, int64_t row) {
    double constant = filter->value.real;

    return row == 800
               ? filter->comparison == QRES_IS_NULL
               : holds(filter->comparison,
                       levels[row] < constant ? -1 : levels[row] != constant);
}

static void draw_filters(struct qres_filter filters[2], uint64_t *seed) {
    for (unsigned i = 0; i < 2; i++) {
        filters[i] = (struct qres_filter){.name = "level",
                                          .comparison = random_u64(seed) % 8};
        filters[i].value.real = (double)(random_u64(seed) % 60000) / 4;
        filters[i].is_alternative = random_u64(seed) % 2;
    }
}

/* The first matching row from `row` on, or ROW_COUNT. */
static int64_t find_match(const struct qres_filter filters[2], int64_t row) {
    while (row < ROW_COUNT &&
           is_match(&filters[0], row) + is_match(&filters[1], row) <
               (filters[1].is_alternative ? 1 : 2)) {
        row++;
    }
    return row;
}

static void check_batch(const struct qres_batch *batch,
                        const struct qres_filter filters[2], int64_t *row) {
    const int64_t *found = batch->cells[0].values;

    for (uint64_t i = 0; i < batch->row_count; i++) {
        *row = find_match(filters, *row);
        assert_int_equal(found[i], (*row)++);
    }
}

static const char *const only_number[] = {"number", NULL};

static void filters_select_the_matching_rows(void **state) {
    uint64_t seed = 2;

    (void)make_path(state);
    write_levels(path, 0, ROW_COUNT);
    for (unsigned round = 0; round < 60; round++) {
        const struct qres_options options = {.threads = round % 3};
        struct qres_filter filters[2];
        const struct qres_selection selection = {.names = only_number,
                                                 .first_row = round % 4 * 99,
                                                 .batch_rows = round % 5 * 3000,
                                                 .filters = filters,
                                                 .filter_count = 2};
        int64_t row = (int64_t)selection.first_row;
        const struct qres_batch *batch;
        struct qres_file *file;
        struct qres_rows *rows;

        draw_filters(filters, &seed);
        must(qres_open(&file, path, &options, &error));
        must(qres_file_read(file, &selection, &rows, &error));
        qres_file_close(file);
        while (must(qres_rows_next(rows, &batch, &error)),
               batch->row_count != 0) {
            check_batch(batch, filters, &row);
        }
        assert_int_equal(find_match(filters, row), ROW_COUNT);
        qres_rows_close(rows);
    }
    (void)remove_path(state);
}

struct counted {
    uint8_t *bytes;
    size_t size;
    atomic_size_t total;
};

static int64_t read_counted(void *context, uint64_t offset, void *out,
                            size_t size) {
    struct counted *source = context;

    if (offset >= source->size) {
        return 0;
    }
    size = size < source->size - offset ? size : source->size - (size_t)offset;
    memcpy(out, source->bytes + offset, size);
    source->total += size;
    return (int64_t)size;
}

static int count_selected(struct counted *source,
                          const struct qres_selection *selection,
                          uint64_t threads, uint64_t *count) {
    const struct qres_options options = {
        .read = read_counted, .context = source, .threads = threads};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    struct qres_file *file;
    int result;

    source->total = 0;
    *count = 0;
    must(qres_open(&file, "levels", &options, &error));
    result = qres_file_read(file, selection, &rows, &error);
    while (result == QRES_OK &&
           (result = qres_rows_next(rows, &batch, &error)) == QRES_OK &&
           batch->row_count != 0) {
        *count += batch->row_count;
    }
    qres_rows_close(rows);
    qres_file_close(file);
    return result;
}

static void pages_are_read_and_verified_singly(void **state) {
    struct qres_filter none = {"level", QRES_LESS, REAL(-1), 0};
    const struct qres_selection filtered = {.filters = &none,
                                            .filter_count = 1};
    const struct qres_selection narrow = {.names = only_number};
    struct counted source = {0};
    struct fault fault = {0};
    uint64_t counts[2];

    (void)make_path(state);
    write_levels(path, 0, ROW_COUNT);
    must(input_read_all(path, &source.bytes, &source.size, &fault));
    source.bytes[source.size / 2] ^= 1;
    must(count_selected(&source, &narrow, 0, counts));
    assert_true(counts[0] == ROW_COUNT && source.total < source.size / 10);
    must(count_selected(&source, &filtered, 0, counts));
    assert_true(counts[0] == 0 && source.total < source.size / 15);
    for (unsigned threads = 0; threads < 2; threads++) {
        assert_int_equal(
            count_selected(&source, NULL, threads, &counts[threads]),
            QRES_E_CHECKSUM);
        assert_true(strstr(error.text, "levels: ") &&
                    strstr(error.text, "column \"noise\""));
    }
    assert_true(counts[0] != 0 && counts[0] == counts[1]);
    source.size /= 2;
    assert_int_equal(count_selected(&source, &filtered, 1, counts), QRES_E_END);
    none.value.kind = QRES_TIME;
    assert_int_equal(count_selected(&source, &filtered, 0, counts), QRES_E_ARG);
    none.name = "other";
    assert_int_equal(count_selected(&source, &filtered, 0, counts),
                     QRES_E_FOUND);
    free(source.bytes);
    (void)remove_path(state);
}

static void statistics_describe_each_row_group(void **state) {
    const struct qres_filter high = {"level", QRES_GREATER, REAL(1e9), 0};
    const struct qres_selection selection = {.filters = &high,
                                             .filter_count = 1};
    struct qres_statistics statistics[16];
    struct qres_row_group groups[16];
    struct qres_file *file;
    uint64_t count;

    (void)make_path(state);
    write_levels(path, 0, ROW_COUNT);
    must(qres_open(&file, path, NULL, &error));
    assert_in_range(qres_file_group_count(file), 4, 16);
    must(qres_file_groups(file, NULL, groups, &count, &error));
    must(qres_file_statistics(file, "number", statistics, &error));
    assert_int_equal(count, qres_file_group_count(file));
    for (uint64_t i = 0; i < count; i++) {
        assert_true(statistics[i].has_bounds && !statistics[i].may_have_nulls);
        assert_int_equal(statistics[i].min.integer, groups[i].first_row);
        assert_int_equal(statistics[i].max.integer + 1,
                         groups[i].first_row + groups[i].row_count);
    }
    must(qres_file_groups(file, &selection, groups, &count, &error));
    assert_int_equal(count, 2); /* those with a NaN */
    qres_file_close(file);
    (void)remove_path(state);
}

/* ---- datasets ----------------------------------------------------------- */

/* A path in the directory `path`, valid until the next call. */
static const char *member(unsigned number) {
    static char name[600];

    (void)snprintf(name, sizeof name, "%s/%03u.qres", path, number);
    return name;
}

static void make_directory(void **state) {
    (void)make_path(state);
    assert_int_equal(mkdir(path, 0700), 0);
}

static void remove_directory(unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        (void)unlink(member(i));
    }
    assert_int_equal(rmdir(path), 0);
}

static int open_pattern(const char *suffix, uint64_t threads,
                        struct qres_dataset **dataset) {
    /* Too little memory to keep the files in it, but enough for the threads. */
    const struct qres_options options = {.threads = threads,
                                         .memory_max = 400000 * (threads + 1)};
    char pattern[600];
    const char *const paths[] = {pattern, NULL};

    (void)snprintf(pattern, sizeof pattern, "%s%s", path, suffix);
    return qres_dataset_open(dataset, paths, &options, &error);
}

static void many_files_need_few_descriptors(void **state) {
    static const char *const suffixes[] = {"", "/*.qres", "/**/0??.qres",
                                           "/**"};
    struct rlimit before;
    struct rlimit few;
    uint64_t seed = 3;

    make_directory(state);
    for (unsigned i = 0; i < 50; i++) {
        write_levels(member(i), i * UINT64_C(1000), 1000);
    }
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = (struct rlimit){32, before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    for (unsigned round = 0; round < 12; round++) {
        struct qres_filter filters[2];
        const struct qres_query query = {
            .names = only_number, .filters = filters, .filter_count = 2};
        const struct qres_batch *batch;
        struct qres_dataset *dataset;
        struct qres_scan *scan;
        int64_t row = round * INT64_C(1000);

        draw_filters(filters, &seed);
        must(open_pattern(suffixes[round % 4], round % 3, &dataset));
        assert_int_equal(qres_dataset_describe(dataset)->row_count, ROW_COUNT);
        must(qres_scan_open(dataset, &query, &scan, &error));
        qres_dataset_close(dataset);
        must(qres_scan_next(scan, &batch, &error));
        qres_scan_seek(scan, round, UINT64_MAX);
        while (must(qres_scan_next(scan, &batch, &error)),
               batch->row_count != 0) {
            check_batch(batch, filters, &row);
        }
        assert_int_equal(find_match(filters, row), ROW_COUNT);
        qres_scan_close(scan);
    }
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    remove_directory(50);
}

/* Returns the number of matching rows, or an error code. */
static int64_t count_matches(const struct qres_dataset *dataset,
                             const struct qres_filter *filter) {
    const struct qres_query query = {.names = only_number + 1,
                                     .filters = filter,
                                     .filter_count = filter != NULL};
    const struct qres_batch *batch;
    struct qres_scan *scan;
    int64_t count = 0;
    int result;

    must(qres_scan_open(dataset, &query, &scan, &error));
    while ((result = qres_scan_next(scan, &batch, &error)) == QRES_OK &&
           batch->row_count != 0) {
        count += (int64_t)batch->row_count;
    }
    qres_scan_close(scan);
    return result == QRES_OK ? count : result;
}

static void pruned_files_are_not_opened_again(void **state) {
    const struct qres_filter late = {"number", QRES_GREATER, REAL(5000), 0};
    struct qres_dataset *dataset;

    make_directory(state);
    assert_int_equal(open_pattern("", 0, &dataset), QRES_E_FOUND);
    for (unsigned i = 0; i < 10; i++) {
        write_levels(member(i), i * UINT64_C(5000), 5000);
    }
    must(open_pattern("", 0, &dataset));
    write_levels(member(0), 0, 10);
    assert_int_equal(count_matches(dataset, NULL), QRES_E_DATA);
    assert_non_null(strstr(error.text, "000.qres: the file has changed"));
    assert_int_equal(unlink(member(0)), 0);
    assert_int_equal(count_matches(dataset, &late), ROW_COUNT - 5001);
    qres_dataset_close(dataset);
    assert_int_equal(truncate(member(3), 9000), 0);
    assert_int_equal(open_pattern("", 0, &dataset), QRES_E_END);
    assert_non_null(strstr(error.text, "003.qres"));
    remove_directory(10);
}

static const struct union_case {
    const char *name;
    const char *texts[2];
    struct qres_filter filter;
    int64_t count;
} union_cases[] = {
    {"integers and floats",
     {"x,y\n1,0\n3,0\n", "y,x\n0,2.5\n0,0.5\n"},
     {"x", QRES_GREATER, REAL(2), 0},
     2},
    {"a missing column",
     {"w,y\n1,0\n3,0\n", "y,x\n0,2\n0,\n"},
     {"x", QRES_IS_NULL, {0}, 0},
     3},
    {"an empty column",
     {"y,x\n1,\n3,\n", "y,x\n0,1970-01-02\n0,1970-01-03\n"},
     {"x", QRES_EQUAL, WHOLE(TIME, DAY), 0},
     1},
    {"numbers and words",
     {"x,y\n1.50,0\n3.00,0\n", "x,y\non,0\noff,0\n"},
     {"x", QRES_EQUAL, {.kind = QRES_TEXT, .text = "1.50", .size = 4}, 0},
     1},
    {"different units",
     {"x,y\n20 kg,0\n21 kg,0\n", "x,y\n20 g,0\n21 g,0\n"},
     {"x", QRES_EQUAL, {.kind = QRES_TEXT, .text = "20 g", .size = 4}, 0},
     1},
    {"day first",
     {"x,y\n02/01/2000 00:00,0\n02/01/2000 01:00,0\n",
      "x,y\n13/01/2000 00:00,0\n13/01/2000 01:00,0\n"},
     {"x", QRES_LESS, WHOLE(TIME, 10980 * DAY), 0},
     4},
    {"month first",
     {"x,y\n01/02/2000 00:00,0\n01/02/2000 01:00,0\n",
      "x,y\n01/13/2000 00:00,0\n01/13/2000 01:00,0\n"},
     {"x", QRES_LESS, WHOLE(TIME, 10980 * DAY), 0},
     4},
    {"an inexact cast",
     {"x,y\n9007199254740993,0\n1,0\n", "x,y\n0.5,0\n1.5,0\n"},
     {"x", QRES_IS_NOT_NULL, {0}, 0},
     QRES_E_RANGE},
};

static void columns_are_united_by_name(void **state) {
    const struct union_case *own = *state;
    struct qres_dataset *dataset;

    make_directory(state);
    for (unsigned i = 0; i < 2; i++) {
        const struct qres_options text = {.bytes = own->texts[i],
                                          .size = strlen(own->texts[i])};

        must(qres_compress_file(NULL, member(i), NULL, &text, NULL, &error));
    }
    must(open_pattern("", 0, &dataset));
    assert_int_equal(count_matches(dataset, &own->filter), own->count);
    qres_dataset_close(dataset);
    remove_directory(2);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, kinds_are_compared_exactly, order_cases);
    ROWS_TEST(&rows, filters_select_the_matching_rows);
    ROWS_TEST(&rows, pages_are_read_and_verified_singly);
    ROWS_TEST(&rows, statistics_describe_each_row_group);
    ROWS_TEST(&rows, many_files_need_few_descriptors);
    ROWS_TEST(&rows, pruned_files_are_not_opened_again);
    ROWS_TABLE(&rows, columns_are_united_by_name, union_cases);
    return rows_run("host_dataset", &rows);
}
