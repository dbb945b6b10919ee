/*
 * write_typed_tables.c: writes typed tables for the tests of the wasm modules.
 *
 * Tests: wasm. `write_typed_tables` writes its tables into the current
 * directory; `write_typed_tables IN OUT` stores the columns of IN in OUT.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "table_batch.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define START_S      INT64_C(1767225600)
#define LONG_NAME    300

static struct qres_error error;

static void require(int result) {
    if (result != QRES_OK) {
        (void)fprintf(stderr, "error %d: %s\n", result, error.text);
        exit(1);
    }
}

static const struct qres_cells grades = {
    .values = "lowmidhigh", .offsets = (const int64_t[]){0, 3, 6, 10}};
static const struct qres_cells sizes = {.values = (const int16_t[]){30, -10}};
static char long_name[LONG_NAME + 1];

/* Integers are first + row * step; they wrap in unsigned 64-bit columns. */
static const struct sample {
    struct qres_field field;
    struct qres_logical logical;
    int64_t first;
    int64_t step;
} samples[] = {
    {.field = {.name = "label, \"\"quoted\"\"", .kind = QRES_TEXT}},
    {{.name = "time", .zone = "Europe/Berlin", .kind = QRES_TIME},
     {.time_unit = QRES_TIME_UNIT_NS},
     START_S * 1000000000 + 7000,
     60000000000},
    {{.name = "far", .zone = "+05:30", .kind = QRES_TIME_US},
     {.time_unit = QRES_TIME_UNIT_MS},
     -20 * START_S * 1000000,
     86400001000},
    {{.name = "day", .kind = QRES_TIME_US},
     {.type = QRES_LOGICAL_DATE},
     START_S * 1000000,
     86400000000},
    {.field = {.name = "f64", .unit = "hPa", .kind = QRES_F64},
     .logical = {.has_nan = 1}},
    {.field = {.name = "f32", .kind = QRES_F32}},
    {{.name = "i8", .kind = QRES_I8}, {0}, INT8_MIN, 1},
    {{.name = "i64", .kind = QRES_I64}, {0}, INT64_MIN, 1234567890123456},
    {{.name = "u64", .kind = QRES_U64}, {0}, -1, -987654321987654},
    {{.name = long_name, .kind = QRES_U32}, {0}, UINT32_MAX, -77},
    {{.name = "on", .kind = QRES_U8}, {.type = QRES_LOGICAL_BOOLEAN}, 1, 0},
    {{.name = "wait", .kind = QRES_I64},
     {.type = QRES_LOGICAL_DURATION, .time_unit = QRES_TIME_UNIT_MS},
     -1500,
     250},
    {{.name = "clock", .kind = QRES_I64},
     {.type = QRES_LOGICAL_CLOCK, .time_unit = QRES_TIME_UNIT_US},
     0,
     61000500},
    {{.name = "price", .kind = QRES_I64},
     {.type = QRES_LOGICAL_DECIMAL, .precision = 9, .scale = 2},
     -105,
     35},
    {.field = {.name = "blob", .kind = QRES_TEXT},
     .logical = {.type = QRES_LOGICAL_BINARY}},
    {{.name = "pump", .kind = QRES_TEXT}, {0}, 1, 7}, /* stored as numbers */
    {.field = {.name = "grade", .kind = QRES_TEXT},
     .logical = {.categories = &grades, .category_count = 3, .is_ordered = 1}},
    {{.name = "size", .kind = QRES_I16},
     {.categories = &sizes, .category_count = 2},
     30,
     0}};

/* A table, and rows that widen each of its columns when they are appended. */
static const struct sample narrow[] = {
    {{.name = "time", .kind = QRES_TIME}, {0}, START_S * 1000000000, 1001000},
    {{.name = "micro", .kind = QRES_TIME_US}, {0}, START_S * 1000000, 1001},
    {{.name = "whole", .kind = QRES_I16}, {0}, -5, 1},
    {{.name = "real", .kind = QRES_I64}, {0}, 1000000000000000, 1},
    {.field = {.name = "single", .kind = QRES_F32}}};
static const struct sample wide[] = {
    {{.name = "time", .kind = QRES_TIME_US}, {0}, START_S * 9000000, 1},
    {{.name = "micro", .kind = QRES_TIME}, {0}, START_S * 1000000000, 1},
    {{.name = "whole", .kind = QRES_I64}, {0}, INT32_MAX, 1},
    {.field = {.name = "real", .kind = QRES_F64}},
    {.field = {.name = "single", .kind = QRES_F64}}};

static struct series_value sample_value(const struct sample *sample,
                                        uint32_t row) {
    static const char *const words[] = {
        "S\303\274d", "", "a \"b\"", "\"x\"", "NA", " 1,\n2", "low", "high"};
    static const double reals[] = {-0.0, INFINITY, NAN, 1e-30, -INFINITY};
    static char name[32];
    const char *word =
        words[sample->logical.categories != NULL ? 6 + row % 2 : row % 6];
    struct series_value value = value_of_integer(
        qres_int64((uint64_t)sample->first + (uint64_t)sample->step * row));

    if (sample->field.kind == QRES_TEXT && sample->step != 0) {
        (void)snprintf(name, sizeof name, "pump-%d", (int)(value.integer % 40));
        value = value_of_text(qres_cell_of(name));
    } else if (sample->field.kind == QRES_TEXT) {
        value = value_of_text(qres_cell_of(word));
    } else if (batch_is_real(sample->field.kind)) {
        value.type = SERIES_FLOAT;
        value.real = row < COUNT(reals) ? reals[row]
                     : row % 2 == 0     ? row / 10.0
                                        : row / 7.0;
    } else if (sample->logical.type == QRES_LOGICAL_BOOLEAN) {
        value.integer = row % 3 == 0;
    }
    return row % 7 == 6 ? NULL_VALUE : value;
}

struct rows {
    const struct sample *samples;
    uint32_t count;
    uint32_t first; /* row */
    uint32_t end;
};

/* Appends to the file if it exists, which starts a row group. */
static void append(const char *path, const char *level, struct rows rows) {
    struct qres_field fields[COUNT(samples)];
    struct qres_logical types[COUNT(samples)];
    const struct qres_plan plan = {.fields = fields,
                                   .field_count = rows.count,
                                   .mode =
                                       rows.end != 0 ? QRES_APPEND : QRES_NEW,
                                   .level = level};
    struct batch_columns columns = {0};
    struct qres_appender *appender;

    for (uint32_t i = 0; i < rows.count; i++) {
        fields[i] = rows.samples[i].field;
        types[i] = rows.samples[i].logical;
    }
    require(batch_columns_reset(&columns, fields, rows.count));
    for (uint32_t i = 0; i < rows.count; i++) {
        for (uint32_t row = rows.first; row < rows.end; row++) {
            struct series_value value = sample_value(&rows.samples[i], row);

            require(batch_column_put(&columns.of[i], &value));
        }
    }
    require(batch_columns_lend(&columns, rows.end - rows.first));
    require(qres_appender_open(&appender, path, &plan, NULL, &error));
    require(qres_appender_logical(appender, types, &error));
    require(qres_appender_push(appender, columns.cells, rows.end - rows.first,
                               &error));
    require(qres_appender_finish(appender, &error));
    qres_appender_close(appender);
    batch_columns_free(&columns);
}

static void convert(const char *from, const char *to) {
    const struct qres_selection all = {.batch_rows = UINT64_MAX};
    const struct qres_batch *batch;
    struct qres_appender *appender;
    struct qres_plan plan = {0};
    struct qres_file *file;
    struct qres_rows *rows;

    require(qres_open(&file, from, NULL, &error));
    plan.fields = qres_file_info(file)->fields;
    plan.field_count = qres_file_info(file)->field_count;
    require(qres_file_read(file, &all, &rows, &error));
    require(qres_rows_next(rows, &batch, &error));
    require(qres_appender_open(&appender, to, &plan, NULL, &error));
    require(
        qres_appender_push(appender, batch->cells, batch->row_count, &error));
    require(qres_appender_finish(appender, &error));
    qres_appender_close(appender);
    qres_rows_close(rows);
    qres_file_close(file);
}

int main(int argc, char **argv) {
    static const char *const levels[] = {"fast", "edge", "best", "archive",
                                         "standard"};

    if (argc == 3) {
        convert(argv[1], argv[2]);
        return 0;
    }
    memset(long_name, 'n', LONG_NAME);
    for (size_t i = 0; i < COUNT(levels); i++) {
        char path[32];

        (void)snprintf(path, sizeof path, "%s.qres", levels[i]);
        append(path, levels[i], (struct rows){samples, COUNT(samples), 0, 200});
        append(path, NULL, (struct rows){samples, COUNT(samples), 200, 250});
    }
    append("empty.qres", NULL, (struct rows){samples, COUNT(samples), 0, 0});
    append("single.qres", NULL, (struct rows){samples, 1, 0, 20});
    append("large.qres", "fast", (struct rows){samples, 2, 0, 70000});
    append("widened.qres", NULL, (struct rows){narrow, COUNT(narrow), 0, 30});
    append("widened.qres", NULL, (struct rows){wide, COUNT(wide), 0, 30});
    return 0;
}
