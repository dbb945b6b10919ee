/*
 * batch_filter.h: evaluates filters on columns and on their statistics.
 *
 * Module: table/batch. The rules of comparison are in qres-scan.h.
 */
#ifndef QRES_BATCH_FILTER_H
#define QRES_BATCH_FILTER_H

#include "batch_column.h"
#include "qres-scan.h"

/* Whether both are numbers, both timestamps or both strings. */
bool scalar_kinds_compare(uint64_t left, uint64_t right);
/* Returns -1, 0 or 1. The kinds must be comparable. */
int scalar_compare(const struct qres_scalar *left,
                   const struct qres_scalar *right);
/* The value that has the given key of qres_type_order. */
struct qres_scalar scalar_of_order(uint64_t kind, int64_t order);
/* The least and the greatest value of a column that has rows and no nulls. */
void scalar_find_ends(const struct batch_column *column,
                      struct qres_scalar ends[2]);

/* Statistics that rule nothing out. Zeroed ones describe no rows at all. */
struct qres_statistics statistics_unknown(void);
/* Widens `total` to cover the rows of `part`, or one value that is not null. */
void statistics_merge(struct qres_statistics *total,
                      const struct qres_statistics *part);
void statistics_add(struct qres_statistics *total, struct qres_scalar value);

/* False only if no row with these statistics satisfies the filter. */
bool filter_may_match(const struct qres_filter *filter,
                      const struct qres_statistics *statistics);
/* Sets matches[row] to 1 where the filter holds, and leaves the others. */
void filter_mark(const struct qres_filter *filter,
                 const struct batch_column *column, uint8_t *matches);
/* Drops the rows for which `matches` is 0. */
void filter_compact(struct batch_column *column, const uint8_t *matches);

#endif
