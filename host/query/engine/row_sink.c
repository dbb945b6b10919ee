/*
 * row_sink.c: the time limit of a query, and runs as rows.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include "row_sink.h"
#include "series_run.h"
#include "wall_clock.h"

void query_control_start(struct query_control *control, unsigned timeout_s) {
    *control = (struct query_control){.timeout_s = timeout_s,
                                      .start_ms = (int64_t)monotonic_ms()};
}

int query_control_check(struct query_control *control) {
    if (control->timeout_s == 0 || (int64_t)monotonic_ms() - control->start_ms <
                                       INT64_C(1000) * control->timeout_s) {
        return QRES_OK;
    }
    return fault_set(&control->fault, QRES_E_LIMIT,
                     "query timeout: the limit is %u s; select a shorter time "
                     "range, or raise max-query-seconds",
                     control->timeout_s);
}

int row_request_put_run(const struct row_request *request,
                        const struct series_run *run,
                        struct series_value *values) {
    struct row_sink *sink = request->sink;
    bool accepts_run = sink->put_run != NULL;

    for (size_t i = 0; i < run->column_count; i++) {
        accepts_run &= run->columns[i].type != SERIES_STRING;
    }
    if (accepts_run) {
        return sink->put_run(sink, run);
    }
    for (size_t row = run->first; row < run->end; row++) {
        bool has_value = request->fields->count == 0;

        for (uint32_t i = 0; i < request->fields->count; i++) {
            values[i].type = SERIES_NULL;
        }
        for (size_t i = 0; i < run->column_count; i++) {
            if (run->columns[i].marks[row] != 0) {
                values[run->columns[i].field] =
                    run_value(&run->columns[i], row);
                has_value = true;
            }
        }
        if (has_value) {
            RETURN_IF_ERROR(sink->put_row(sink, run->times_ns[row], values));
        }
    }
    return QRES_OK;
}
