/*
 * time_library.c: the C tasks of run_interfaces.py; see languages.py.
 *
 * Usage: time_library TABLE.qres OUTPUT.qres OUTPUT.sqlite. The table has a
 * time, a string and seven doubles.
 */
#include <math.h>
#include <qres-files.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FIELD_COUNT     9
#define PUSHED_ROWS_MAX 200000
#define SYNCED_ROWS     500

struct task {
    const char *path;
    const struct qres_field *fields;
    const struct qres_cells *cells;
    uint64_t row_count;
    bool appends;
    bool syncs;
};

static struct qres_error error;

static void require(bool is_done) {
    if (!is_done) {
        (void)fprintf(stderr, "time_library: %s\n",
                      error.code != 0 ? error.text : "an SQLite call failed");
        exit(1);
    }
}

static double number_at(const struct task *task, int column, uint64_t row) {
    return ((const double *)task->cells[column].values)[row];
}

static void write_qres(const struct task *task) {
    static const uint8_t absent = 0;
    const struct qres_plan plan = {task->fields, FIELD_COUNT,
                                   .mode =
                                       task->appends ? QRES_APPEND : QRES_NEW};
    struct qres_appender *appender = NULL;

    require(!qres_appender_open(&appender, task->path, &plan, NULL, &error));
    for (uint64_t row = 0; row < task->row_count; row++) {
        struct qres_cells cells[FIELD_COUNT] = {
            {.values = (const int64_t *)task->cells[0].values + row},
            {task->cells[1].values, NULL, task->cells[1].offsets + row}};

        for (int i = 2; i < FIELD_COUNT; i++) {
            cells[i].values = (const double *)task->cells[i].values + row;
            cells[i].present = isnan(number_at(task, i, row)) ? &absent : NULL;
        }
        require(!qres_appender_push(appender, cells, 1, &error));
        require(!task->syncs || !qres_appender_sync(appender, &error));
    }
    require(!qres_appender_finish(appender, &error));
    qres_appender_close(appender);
}

static double sum_qres(const char *path) {
    const char *names[] = {"ta", NULL};
    const struct qres_selection selection = {.names = names};
    struct qres_file *file = NULL;
    struct qres_rows *rows = NULL;
    const struct qres_batch *batch = NULL;
    double sum = 0;

    require(!qres_open(&file, path, NULL, &error) &&
            !qres_file_read(file, &selection, &rows, &error));
    do {
        require(!qres_rows_next(rows, &batch, &error));
        for (uint64_t row = 0; row < batch->row_count; row++) {
            sum += ((const double *)batch->cells[0].values)[row];
        }
    } while (batch->row_count != 0);
    qres_rows_close(rows);
    qres_file_close(file);
    return sum;
}

/* SQLite stores a NaN as a null. */
static void write_sqlite(const struct task *task) {
    const int64_t *times = task->cells[0].values;
    const int64_t *ends = task->cells[1].offsets;
    const char *names = task->cells[1].values;
    sqlite3 *database = NULL;
    sqlite3_stmt *insert = NULL;

    require(
        !sqlite3_open(task->path, &database) &&
        !sqlite3_exec(database,
                      task->syncs ? "PRAGMA journal_mode = WAL;"
                                    "PRAGMA synchronous = FULL"
                                  : "BEGIN",
                      NULL, NULL, NULL) &&
        !sqlite3_exec(database,
                      "CREATE TABLE t (time, station, ta, b, c, d, e, f, g)",
                      NULL, NULL, NULL) &&
        !sqlite3_prepare_v2(database,
                            "INSERT INTO t VALUES (?,?,?,?,?,?,?,?,?)", -1,
                            &insert, NULL));
    for (uint64_t row = 0; row < task->row_count; row++) {
        require(!sqlite3_bind_int64(insert, 1, times[row]) &&
                !sqlite3_bind_text(insert, 2, names + ends[row],
                                   (int)(ends[row + 1] - ends[row]), NULL));
        for (int i = 2; i < FIELD_COUNT; i++) {
            require(
                !sqlite3_bind_double(insert, i + 1, number_at(task, i, row)));
        }
        require(sqlite3_step(insert) == SQLITE_DONE && !sqlite3_reset(insert));
    }
    require(task->syncs || !sqlite3_exec(database, "COMMIT", NULL, NULL, NULL));
    require(!sqlite3_finalize(insert) && !sqlite3_close(database));
}

static double sum_sqlite(const char *path) {
    sqlite3 *database = NULL;
    sqlite3_stmt *select = NULL;
    double sum;

    require(!sqlite3_open(path, &database) &&
            !sqlite3_prepare_v2(database, "SELECT sum(ta) FROM t", -1, &select,
                                NULL) &&
            sqlite3_step(select) == SQLITE_ROW);
    sum = sqlite3_column_double(select, 0);
    require(!sqlite3_finalize(select) && !sqlite3_close(database));
    return sum;
}

/* The answer is the sum of a column. Scans reuse the file that they write. */
static void run_task(struct task task, bool is_qres, const char *name) {
    static bool has_scanned[2];
    bool is_scan = strcmp(name, "scan") == 0;
    clock_t start;
    clock_t written;
    double sum;

    task.syncs = strcmp(name, "sync") == 0;
    task.appends = strcmp(name, "write") != 0;
    task.row_count = task.syncs ? SYNCED_ROWS : task.row_count;
    start = clock();
    if (!is_scan || !has_scanned[is_qres]) {
        (void)remove(task.path);
        start = clock();
        (is_qres ? write_qres : write_sqlite)(&task);
    }
    has_scanned[is_qres] = is_scan;
    written = clock();
    sum = (is_qres ? sum_qres : sum_sqlite)(task.path);
    printf("[%.6f, %.6f]\n",
           (double)(is_scan ? clock() - written : written - start) /
               CLOCKS_PER_SEC,
           sum);
    (void)fflush(stdout);
}

int main(int argc, char **argv) {
    const struct qres_selection selection = {.end_row = PUSHED_ROWS_MAX,
                                             .batch_rows = UINT64_MAX};
    struct qres_file *file = NULL;
    struct qres_rows *rows = NULL;
    const struct qres_batch *batch = NULL;
    char side[8];
    char name[8];

    if (argc != 4) {
        (void)fputs(
            "usage: time_library TABLE.qres OUTPUT.qres OUTPUT.sqlite\n",
            stderr);
        return 2;
    }
    require(!qres_open(&file, argv[1], NULL, &error) &&
            !qres_file_read(file, &selection, &rows, &error) &&
            !qres_rows_next(rows, &batch, &error));
    while (scanf("%7s %7s", side, name) == 2) {
        bool is_qres = strcmp(side, "qres") == 0;

        run_task((struct task){.path = argv[is_qres ? 2 : 3],
                               .fields = qres_file_info(file)->fields,
                               .cells = batch->cells,
                               .row_count = batch->row_count},
                 is_qres, name);
    }
    qres_rows_close(rows);
    qres_file_close(file);
    return 0;
}
