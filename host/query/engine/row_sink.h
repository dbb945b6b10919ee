/*
 * row_sink.h: the interface between the stages of a query.
 *
 * Module: query/engine. A stage pushes rows to the next one. All stages report
 * errors to the fault of the query.
 */
#ifndef QRES_ROW_SINK_H
#define QRES_ROW_SINK_H

#include "damage_report.h"
#include "name_table.h"
#include "series_run.h"
#include "time_ranges.h"

struct hour_rollup;

/* The first member of a stage. Arguments are valid only during a call. */
struct row_sink {
    /* Announces the key of the next rows, which follow only if it is wanted. */
    int (*select_key)(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted);
    /* `values` has each requested field, and nulls for missing ones. */
    int (*put_row)(struct row_sink *sink, int64_t time_ns,
                   const struct series_value *values);
    /* The same for a run without strings, in any order; or NULL. */
    int (*put_run)(struct row_sink *sink, const struct series_run *run);
    /* The same for some of the rows of an hour, if rollups were requested. */
    int (*put_hour)(struct row_sink *sink, int64_t hour_ns,
                    const struct hour_rollup *rollups);
    /*
     * The times that still matter for the key in an ordered read; or NULL. It
     * is called only when all rows up to some time have been passed.
     */
    struct ns_range (*find_needed)(struct row_sink *sink);
    /* Set by the stage if later rows of an ordered read would not matter. */
    bool is_complete;
} __attribute__((aligned(8))); /* as its stage is, also on 32-bit Arm */

enum read_order {
    ROWS_UNORDERED,
    ROWS_ASCENDING,
    ROWS_DESCENDING,
    ROWS_OLDEST_FIRST, /* periods in order, and their rows in any order */
    ROWS_NEWEST_FIRST
};

/* What all stages of a query share. */
struct query_control {
    struct fault fault;
    struct fault damage;        /* the first reason why a read was incomplete */
    damage_callback *on_damage; /* NULL: an unreadable part is an error */
    void *context;
    unsigned timeout_s; /* 0: no limit */
    uint64_t spill_max; /* bytes of rows that a sorter holds; 0: no limit */
    int64_t start_ms;
    unsigned step_count;
};

void query_control_start(struct query_control *control, unsigned timeout_s);
/* Returns 0 if the query continues after this result of reading a file. */
int query_control_skip(struct query_control *control,
                       const struct fault *error);
/* Returns 0, or QRES_E_LIMIT once the time is up. */
int query_control_check(struct query_control *control);
/* The same for loops with small steps; it rarely reads the clock. */
static inline int query_control_step(struct query_control *control) {
    return ++control->step_count % 1024 != 0 ? QRES_OK
                                             : query_control_check(control);
}

/* Which rows go to which stage. */
struct row_request {
    struct row_sink *sink;
    struct query_control *control;
    const struct name_table *fields; /* numbers the values of a row */
    /* Tags that every wanted key has; they allow row groups to be skipped. */
    const struct series_tag *tags;
    size_t tag_count;
    unsigned rollup_parts; /* bits 1 << enum rollup_part; 0: rows only */
    uint64_t key_limit; /* the rows per key that a sorted read needs; 0: all */
    struct fault *damage; /* why unreadable series were skipped; or NULL */
};

/* Passes on the rows that have a value. `values` is scratch for one row. */
int row_request_put_run(const struct row_request *request,
                        const struct series_run *run,
                        struct series_value *values);

#endif
