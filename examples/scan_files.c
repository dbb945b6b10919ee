/*
 * scan_files.c: counts the rows of many files in which a column is high.
 *
 * Example. Usage: scan_files PATTERN COLUMN LIMIT
 */
#include <stdio.h>
#include <stdlib.h>

#include "qres-scan.h"

static int count_above(const char *pattern, const char *column, double limit,
                       uint64_t *count, struct qres_error *error) {
    const char *paths[] = {pattern, NULL};
    const char *names[] = {column, NULL};
    struct qres_options options = {.threads = 1};
    struct qres_filter high = {.name = column,
                               .comparison = QRES_GREATER,
                               .value = {.kind = QRES_F64, .real = limit}};
    struct qres_query query = {
        .names = names, .filters = &high, .filter_count = 1};
    struct qres_dataset *dataset = NULL;
    struct qres_scan *scan = NULL;
    const struct qres_batch *batch;
    int failed = qres_dataset_open(&dataset, paths, &options, error) ||
                 qres_scan_open(dataset, &query, &scan, error);

    while (!failed && !(failed = qres_scan_next(scan, &batch, error)) &&
           batch->row_count != 0) {
        *count += batch->row_count;
    }
    qres_scan_close(scan);
    qres_dataset_close(dataset);
    return failed;
}

int main(int count, char **words) {
    struct qres_error error = {.text = "usage: scan_files FILES COLUMN LIMIT"};
    uint64_t rows = 0;

    if (count != 4 || count_above(words[1], words[2], strtod(words[3], NULL),
                                  &rows, &error)) {
        (void)fprintf(stderr, "%s\n", error.text);
        return 1;
    }
    return printf("%llu rows\n", (unsigned long long)rows) < 0;
}
