/*
 * hour_rollup.h: the summary of one field and hour, and how it is stored.
 *
 * Module: query/engine. Spec: spec/rollups.md 2.
 */
#ifndef QRES_HOUR_ROLLUP_H
#define QRES_HOUR_ROLLUP_H

#include "segment_scan.h"
#include "value_math.h"

#define ROLLUP_NAME_MAX 246 /* bytes; longer field names have no rollups */

enum rollup_part {
    ROLLUP_COUNT,
    ROLLUP_SUM,
    ROLLUP_REST,
    ROLLUP_MIN,
    ROLLUP_MAX,
    ROLLUP_BOOLEANS,
    ROLLUP_STRINGS,
    ROLLUP_PART_COUNT
};

/* Zeroed is empty. */
struct hour_rollup {
    uint64_t count; /* of numbers */
    uint64_t boolean_count;
    uint64_t string_count;
    struct wide_sum sum;
    struct series_value min;
    struct series_value max;
};

void hour_rollup_add(struct hour_rollup *rollup,
                     const struct series_value *value);
/* Adds the rows `first` to `end - 1` of a column. */
void hour_rollup_add_cells(struct hour_rollup *rollup,
                           const struct run_column *column, size_t first,
                           size_t end);
static inline bool hour_rollup_is_empty(const struct hour_rollup *rollup) {
    return rollup->count + rollup->boolean_count + rollup->string_count == 0;
}

/* The values to store. */
void hour_rollup_split(const struct hour_rollup *rollup,
                       struct series_value parts[ROLLUP_PART_COUNT]);
/* The stored name of a part, such as `sum:temp`. */
struct qres_cell hour_rollup_name(struct qres_cell field, unsigned part,
                                  char out[SERIES_NAME_MAX + 1]);

/* Adds the tags and the original fields of a rollup file to a schema. */
int hour_rollup_fields(const struct segment_reader *reader,
                       struct segment_summary *schema);
/* Passes the requested parts of a file to put_hour(). */
int hour_rollup_scan(struct segment_reader *reader,
                     const struct time_ranges *hours,
                     const struct row_request *request);

#endif
