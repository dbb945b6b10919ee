/*
 * dataset_aggregate.h: the extremes or the count of a column, from statistics.
 *
 * Module: file/dataset.
 */
#ifndef QRES_DATASET_AGGREGATE_H
#define QRES_DATASET_AGGREGATE_H

#include "batch_column.h"
#include "qres-scan.h"

enum dataset_aggregate {
    DATASET_NO_AGGREGATE,
    DATASET_MIN,
    DATASET_MAX,
    DATASET_MIN_MAX, /* two rows */
    DATASET_COUNT    /* of the values that are not null */
};

/*
 * Computes the result of a full scan, but decodes only the row groups whose
 * statistics leave it open. Values are ordered as in filters.
 *
 *   range  in   only `start` and `stop` apply
 *   out    out  reset to the column's kind, or to QRES_I64 for a count
 *
 * Fails like qres_scan_open and qres_scan_next.
 */
int dataset_aggregate(const struct qres_dataset *dataset, const char *name,
                      const struct qres_query *range,
                      enum dataset_aggregate aggregate,
                      struct batch_column *out, struct qres_error *error);

#endif
