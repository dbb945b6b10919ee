/*
 * merge_series.h: the series that a merge names, and so may remove rows from.
 *
 * Module: file/dataset. Private to this module. Spec: spec/inference.md 10.2.
 * A series is the rows with equal partition keys and key columns. The first are
 * given here as a number `partition`, and the second as a sum of hashes.
 */
#ifndef QRES_HOST_MERGE_SERIES_H
#define QRES_HOST_MERGE_SERIES_H

#include "file_dataset_private.h"

struct merge_job;
struct merge_row;

struct series_label {
    const char *name;
    bool is_text; /* otherwise equal values are one key, such as 7 and 7.0 */
};

/* The instants from the first to the last row of a series in one input. */
struct series_period {
    int64_t first_ns;
    int64_t last_ns;
    size_t input;
};

struct series_instant {
    uint64_t series;
    int64_t time_ns;
};

ARRAY_STRUCT(series_periods, struct series_period);
ARRAY_STRUCT(series_instants, struct series_instant);

/* Zeroed: no key columns, and no new rows. */
struct merge_series {
    ARRAY(struct series_label) columns;
    /*
     * The user has named the columns. Otherwise they are labels, which select
     * no rows, but refuse a merge that would remove those of another sensor.
     */
    bool is_keyed;
    char names[64];  /* of the columns, as a value of --key */
    uint64_t wanted; /* the series that `where` selects */
    /* The new rows: */
    struct name_table named; /* their series and partitions, as 8 bytes each */
    ARRAY(struct series_periods) periods; /* [named.count] */
    struct series_instants instants;
};

/* Finds the key columns of the request, or the labels, in a stored file. */
int merge_series_open(struct merge_series *series, struct merge_job *merge,
                      const struct qres_file *file, const char *path);
void merge_series_close(struct merge_series *series);
/* Fills `fields` with that of each column in a file, or with COLUMN_NONE. */
int merge_series_locate(const struct merge_series *series,
                        const struct qres_file *file, struct u32_array *fields);
/* Whether the partition keys of a file's path agree with the plan's `where`. */
bool merge_series_selects_path(const struct merge_job *merge, const char *path);

/* The share of a value of the column `key` in its series. Null gives 0. */
uint64_t merge_series_hash(const struct merge_series *series, uint32_t key,
                           struct qres_cell value);
/* The same for the unquoted cell of a file's field. */
uint64_t merge_series_hash_cell(const struct merge_series *series, uint32_t key,
                                const struct qres_file *file, uint32_t field,
                                struct qres_cell cell);

/* Adds a new row that has a timestamp. The inputs must come in order. */
int merge_series_add(struct merge_series *series, uint64_t partition,
                     size_t input, const struct merge_row *row);
/* Call it after the last new row. */
void merge_series_finish(struct merge_series *series);
/* Whether a partition has new rows, in the span unless that is NULL. */
bool merge_series_overlaps(const struct merge_series *series,
                           uint64_t partition, const struct time_span *span);
/* Whether --replace selects a stored row, if it lies in the plan's range. */
bool merge_series_selects(const struct merge_job *merge,
                          const struct merge_row *row);
/* Refuses the replacement of a stored row, or adds it to `removed`. */
int merge_series_remove(struct merge_job *merge, const struct merge_row *row,
                        struct series_instants *removed);
/* Refuses the merge unless each of these rows has a successor. */
int merge_series_check(struct merge_job *merge, struct series_instants *removed,
                       bool has_zone);

/* ---- merge_labels.c ----------------------------------------------------- */

/* Lists the fields that may tell the sensors of a table apart. */
int merge_find_labels(const struct qres_file *file, struct u32_array *fields,
                      struct fault *fault);

#endif
