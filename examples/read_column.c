/*
 * read_column.c: the mean of a column on one day.
 *
 * Usage: read_column FILE NAME FROM TO, days as in 2025-06-01.
 */
#include <qres-files.h>
#include <stdio.h>

int main(int count, char **words) {
    const char *names[] = {count == 5 ? words[2] : "", NULL};
    struct qres_selection day = {.names = names, .as = QRES_AS_F64};
    struct qres_file *file = NULL;
    struct qres_rows *rows = NULL;
    const struct qres_batch *batch;
    struct qres_error error = {.text = "usage: read_column FILE NAME FROM TO"};
    double sum = 0;
    double values = 0;
    int bad = count != 5 || qres_open(&file, words[1], NULL, &error);

    if (!bad) {
        day.start = words[3];
        day.stop = words[4];
        bad = qres_file_read(file, &day, &rows, &error);
    }
    while (!bad && !(bad = qres_rows_next(rows, &batch, &error)) &&
           batch->row_count != 0) {
        const double *value = batch->cells[0].values;

        for (uint64_t i = 0; i < batch->row_count; i++) {
            if (value[i] == value[i]) { /* a missing one is NaN */
                sum += value[i];
                values++;
            }
        }
    }
    (void)(bad ? fprintf(stderr, "%s\n", error.text)
               : printf("%.2f\n", sum / values));
    qres_rows_close(rows);
    qres_file_close(file);
    return bad != 0;
}
