/*
 * table_client.c: prints a table that it reads through qres-files.h.
 *
 * Tests: support of same_table.py. Usage: table_client PATH. Prints the names,
 * then each row, as lines of tab-separated cells. A cell is "-" for null, or
 * "n" and a number, "t" and nanoseconds, or "s" and bytes in hexadecimal.
 * `table_client PATH OUT` instead pushes the batches into a typed .qres file.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "qres-files.h"

static void print_hex(const char *text, size_t size) {
    putchar('s');
    for (size_t i = 0; i < size; i++) {
        printf("%02x", (unsigned char)text[i]);
    }
}

static void print_typed_cell(const struct qres_cells *cells, uint64_t kind,
                             uint64_t row) {
    if (cells->present != NULL &&
        (cells->present[row / 8] >> row % 8 & 1) == 0) {
        putchar('-');
    } else if (kind == QRES_TEXT) {
        print_hex((const char *)cells->values + cells->offsets[row],
                  (size_t)(cells->offsets[row + 1] - cells->offsets[row]));
    } else if (kind == QRES_TIME || kind == QRES_I64) {
        printf("%c%" PRId64, kind == QRES_TIME ? 't' : 'n',
               ((const int64_t *)cells->values)[row]);
    } else if (kind == QRES_F64) {
        printf("n%.17g", ((const double *)cells->values)[row]);
    } else if (kind == QRES_I32) {
        printf("n%" PRId32, ((const int32_t *)cells->values)[row]);
    } else if (kind == QRES_I16) {
        printf("n%d", ((const int16_t *)cells->values)[row]);
    } else {
        putchar('?');
    }
}

static int print_table(const struct qres_file *file, struct qres_error *error) {
    const struct qres_info *info = qres_file_info(file);
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(file, NULL, &rows, error);

    for (uint64_t i = 0; i < info->field_count; i++) {
        print_hex(info->fields[i].name, strlen(info->fields[i].name));
        putchar(i + 1 < info->field_count ? '\t' : '\n');
    }
    while (result == QRES_OK && (batch == NULL || batch->row_count != 0)) {
        result = qres_rows_next(rows, &batch, error);
        for (uint64_t row = 0; result == QRES_OK && row < batch->row_count;
             row++) {
            for (uint64_t i = 0; i < info->field_count; i++) {
                print_typed_cell(&batch->cells[i], info->fields[i].kind, row);
                putchar(i + 1 < info->field_count ? '\t' : '\n');
            }
        }
    }
    qres_rows_close(rows);
    return result;
}

static int copy_table(const struct qres_file *file, const char *path,
                      struct qres_error *error) {
    const struct qres_info *info = qres_file_info(file);
    const struct qres_plan plan = {.fields = info->fields,
                                   .field_count = info->field_count};
    struct qres_appender *appender = NULL;
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(file, NULL, &rows, error);

    if (result == QRES_OK) {
        result = qres_appender_open(&appender, path, &plan, NULL, error);
    }
    while (result == QRES_OK &&
           (result = qres_rows_next(rows, &batch, error)) == QRES_OK &&
           batch->row_count != 0) {
        result =
            qres_appender_push(appender, batch->cells, batch->row_count, error);
    }
    if (result == QRES_OK) {
        result = qres_appender_finish(appender, error);
    }
    qres_appender_close(appender);
    qres_rows_close(rows);
    return result;
}

int main(int count, char **words) {
    struct qres_error error = {0, "usage: table_client PATH [OUT]"};
    struct qres_file *file = NULL;
    int result =
        count >= 2 ? qres_open(&file, words[1], NULL, &error) : QRES_E_ARG;

    if (result == QRES_OK) {
        result = count == 2 ? print_table(file, &error)
                            : copy_table(file, words[2], &error);
    }
    if (result != QRES_OK) {
        (void)fprintf(stderr, "%s\n", error.text);
    }
    qres_file_close(file);
    return result != QRES_OK;
}
