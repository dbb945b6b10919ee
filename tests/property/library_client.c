/*
 * library_client.c: writes and reads numbered rows through qres-files.h.
 *
 * Tests: support of boundaries.py and failing_writes.py.
 *
 *   library_client append|replace PATH LEVEL RETRIES FIRST_ID ROWS...
 *       Pushes each batch of ROWS, and syncs it if appending. Prints the next
 *       id whenever all rows before it are acknowledged as durable. A failed
 *       call is repeated RETRIES times.
 *   library_client compress FROM TO
 *   library_client read PATH FIRST_ROW END_ROW BATCH_ROWS THREADS
 *       Prints the ids, after checking the value of each row.
 */
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres-files.h"

enum step { STEP_PUSH, STEP_SYNC, STEP_FINISH };

struct writer {
    struct qres_appender *appender;
    uint64_t retries;
    struct qres_cells cells[2];
    uint64_t rows;
};

static struct qres_error error;

static uint64_t number(const char *text) {
    return strtoull(text, NULL, 10);
}

static double value_of(int64_t id) {
    return (double)(id * 7919 % 10007) / 100;
}

static bool take_step(const struct writer *writer, enum step step) {
    int result = QRES_E_IO;

    for (uint64_t i = 0; i <= writer->retries && result != QRES_OK; i++) {
        result = step == STEP_PUSH
                     ? qres_appender_push(writer->appender, writer->cells,
                                          writer->rows, &error)
                 : step == STEP_SYNC
                     ? qres_appender_sync(writer->appender, &error)
                     : qres_appender_finish(writer->appender, &error);
    }
    return result == QRES_OK;
}

static bool push_batch(struct writer *writer, int64_t first, uint64_t rows) {
    int64_t *ids = calloc((size_t)rows + 1, sizeof *ids);
    double *values = calloc((size_t)rows + 1, sizeof *values);
    bool is_pushed = ids != NULL && values != NULL;

    for (uint64_t i = 0; is_pushed && i < rows; i++) {
        ids[i] = first + (int64_t)i;
        values[i] = value_of(ids[i]);
    }
    writer->cells[0].values = ids;
    writer->cells[1].values = values;
    writer->rows = rows;
    is_pushed = is_pushed && take_step(writer, STEP_PUSH);
    free(ids);
    free(values);
    return is_pushed;
}

static void acknowledge(int64_t next) {
    (void)printf("%" PRId64 "\n", next);
    (void)fflush(stdout);
}

static bool write_rows(uint64_t mode, int count, char **words) {
    const struct qres_field fields[] = {{.name = "id", .kind = QRES_I64},
                                        {.name = "value", .kind = QRES_F64}};
    const struct qres_plan plan = {
        .fields = fields, .field_count = 2, .mode = mode, .level = words[1]};
    struct writer writer = {.retries = number(words[2])};
    int64_t next = (int64_t)number(words[3]);
    bool is_good = qres_appender_open(&writer.appender, words[0], &plan, NULL,
                                      &error) == QRES_OK;

    for (int i = 4; is_good && i < count; i++) {
        is_good = push_batch(&writer, next, number(words[i]));
        next += (int64_t)number(words[i]);
        if (is_good && mode == QRES_APPEND && i + 1 < count) {
            is_good = take_step(&writer, STEP_SYNC);
            if (is_good) {
                acknowledge(next);
            }
        }
    }
    is_good = is_good && take_step(&writer, STEP_FINISH);
    if (is_good) {
        acknowledge(next);
    }
    qres_appender_close(writer.appender);
    return is_good;
}

static bool print_batch(const struct qres_batch *batch) {
    const double *ids = batch->cells[0].values;
    const double *values = batch->cells[1].values;

    for (uint64_t i = 0; i < batch->row_count; i++) {
        if (values[i] != value_of((int64_t)ids[i])) {
            (void)snprintf(error.text, sizeof error.text,
                           "wrong value for id %.0f", ids[i]);
            return false;
        }
        (void)printf("%" PRId64 "\n", (int64_t)ids[i]);
    }
    return true;
}

static bool read_rows(char **words) {
    const struct qres_options options = {.threads = number(words[4])};
    const struct qres_selection selection = {.first_row = number(words[1]),
                                             .end_row = number(words[2]),
                                             .batch_rows = number(words[3]),
                                             .as = QRES_AS_F64};
    struct qres_file *file = NULL;
    struct qres_rows *rows = NULL;
    const struct qres_batch *batch = NULL;
    bool is_good = qres_open(&file, words[0], &options, &error) == QRES_OK &&
                   qres_file_read(file, &selection, &rows, &error) == QRES_OK;

    while (is_good && (batch == NULL || batch->row_count != 0)) {
        is_good = qres_rows_next(rows, &batch, &error) == QRES_OK &&
                  (selection.batch_rows == 0 ||
                   batch->row_count <= selection.batch_rows) &&
                  print_batch(batch);
    }
    qres_rows_close(rows);
    qres_file_close(file);
    return is_good;
}

int main(int count, char **words) {
    const struct qres_compression how = {.replaces = 1};
    bool is_good;

    if (count >= 7 && strcmp(words[1], "append") == 0) {
        is_good = write_rows(QRES_APPEND, count - 2, words + 2);
    } else if (count >= 7 && strcmp(words[1], "replace") == 0) {
        is_good = write_rows(QRES_REPLACE, count - 2, words + 2);
    } else if (count == 4 && strcmp(words[1], "compress") == 0) {
        is_good = qres_compress_file(words[2], words[3], &how, NULL, NULL,
                                     &error) == QRES_OK;
    } else if (count == 7 && strcmp(words[1], "read") == 0) {
        is_good = read_rows(words + 2);
    } else {
        (void)fputs("usage: see library_client.c\n", stderr);
        return 2;
    }
    if (!is_good) {
        (void)fprintf(stderr, "%s\n", error.text);
    }
    return is_good ? 0 : 3;
}
