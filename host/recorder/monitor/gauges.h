/*
 * gauges.h: what the models of its columns make of a stream.
 *
 * Program: qresd. A column that leaves its own past alone is often chance: the
 * stream is in a storm when a quarter of its columns are, or one that has a
 * learner.
 */
#ifndef QRESD_GAUGES_H
#define QRESD_GAUGES_H

#include "gauge.h"
#include "hook.h"
#include "hour_summary.h"
#include "learner_set.h"
#include "table.h"
#include "watch_absent.h"

/* Of STREAM.hours. Names that end in _s are seconds of the hour, or -1. */
#define HOURS_HEADER                                                           \
    "time,column,decimals,readings,sum,last,first_s,last_s,change_s,same_s"

struct column_gauge {
    struct gauge gauge;
    struct absent absent;
    struct hour_summary summary; /* of this hour so far */
};

/* Zeroed is a start. */
struct gauges {
    struct learner_set *learners;      /* NULL: no column has one */
    struct anomaly_monitor *anomalies; /* or NULL */
    struct column_gauge *columns;
    size_t count;
    uint32_t head; /* checksum of their names */
    struct qres_buffer names;
    bool is_storm;
    uint8_t quiet; /* see gauge_group_has_event() */
    int64_t hour;  /* since 1970; INT64_MIN: no row came */
    unsigned late; /* rows of earlier hours, without another between them */
    /* Lines of STREAM.hours, which the caller takes after each row. */
    struct qres_buffer past;
    int64_t past_s; /* their time */
};

/*
 * One row, as CSV below `head`; tells of a storm, of its end, and of columns
 * that stand still or move again. A column keeps its state, by name, when the
 * head changes. Without a hook nothing is told, but by the next row that has
 * one.
 */
void gauges_row(struct gauges *gauges, struct qres_cell head,
                struct qres_cell row, int64_t time_s, struct hook *hook,
                const char *stream);
/* Puts what came in this hour to `past`. */
void gauges_end_hour(struct gauges *gauges);
/*
 * The number in a column's cell, after its row, in units of 10^-decimals. False
 * also for -9999 and the like, which stand for nothing.
 */
bool gauges_reading(const struct gauges *gauges, size_t column,
                    struct qres_cell cell, uint32_t *decimals, int64_t *number);
void gauges_free(struct gauges *gauges);

#endif
