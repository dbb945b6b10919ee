/*
 * row_sink.c: the time limit of a query.
 *
 * Module: engine.
 */
#include "row_sink.h"

#include <time.h>

static int64_t read_clock_ms(void) {
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void query_control_start(struct query_control *control, unsigned timeout_s) {
    *control = (struct query_control){.timeout_s = timeout_s,
                                      .start_ms = read_clock_ms()};
}

int query_control_check(struct query_control *control) {
    if (control->timeout_s == 0 || read_clock_ms() - control->start_ms <
                                       INT64_C(1000) * control->timeout_s) {
        return QRES_OK;
    }
    return fault_set(&control->fault, QRES_E_LIMIT,
                     "query timeout: the limit is %u s; select a shorter time "
                     "range, or raise max-query-seconds",
                     control->timeout_s);
}
