/*
 * continuous_run.h: runs the continuous queries that are due.
 *
 * Module: query/influxql. Spec: spec/continuous.md 3.
 */
#ifndef QRES_CONTINUOUS_RUN_H
#define QRES_CONTINUOUS_RUN_H

#include "influxql.h"

#define CONTINUOUS_RETRY_NS INT64_C(60000000000)

struct continuous_report {
    int64_t next_ns; /* when another run is due */
    uint64_t query_count;
    uint64_t run_count;
    uint64_t failure_count;
    uint64_t row_count;
};

/*
 * Uses the state and time of `request`, and its limits for each run. Failures
 * go to its on_warning(). It waits while another process runs the queries.
 */
struct continuous_report continuous_run(const struct influxql_request *request);

#endif
