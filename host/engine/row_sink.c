/*
 * row_sink.c: the time limit of a query.
 *
 * Module: engine.
 */
#include "row_sink.h"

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
