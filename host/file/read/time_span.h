/*
 * time_span.h: from when to when the rows of a group and of a table are.
 *
 * Module: file/read. Spec: spec/table.md 7.
 */
#ifndef QRES_FILE_TIME_SPAN_H
#define QRES_FILE_TIME_SPAN_H

#include "time_columns.h"

struct time_span {
    struct qres_moment first; /* the earliest instant, as its row shows it */
    struct qres_moment last;
    uint64_t known;   /* groups with times; 0: first and last say nothing */
    uint64_t far;     /* cells outside the years 1678 to 2261, left out */
    uint64_t invalid; /* cells that are neither null nor timestamps */
};

/*
 * From what an INDEX says of the key's first column, without its cells. False
 * where that does not tell: some cells have no number, or their numbers do
 * not rise with the times.
 */
bool time_span_place(struct time_span *span, const struct time_key *key,
                     const struct qres_shape *shape,
                     const struct group_place *place);

/* Extends a span by the time of one row. */
void time_span_include(struct time_span *span,
                       const struct qres_moment *moment);
/* Of all rows. What cannot be decoded is left out. */
int time_span_find(struct time_span *span, const struct time_key *key,
                   struct table_groups *groups, struct fault *fault);
/*
 * Extends a span by a row group that is not in a file yet, with the same result
 * as time_span_find. Returns 0 or an error code.
 */
int time_span_add(struct time_span *span, const struct time_key *key,
                  const struct qres_dialect *dialect,
                  const struct qres_table_group *group);

#define TIME_SPAN_NO_ZONE INT32_MIN
/* The UTC offset in minutes; 0 also if the first and last offset differ. */
int32_t time_span_zone(const struct time_span *span);

/* Whether times rise with the numbers that the column is stored as. */
bool time_span_is_ordered(const struct qres_shape *shape, const char *format);

#endif
