/*
 * fit_child.c: the child process that fits a recorder's forecast weights.
 *
 * Module: recorder/node. Spec: spec/forecasting.md 6.
 */
#include "fit_child.h"

#include <stdio.h>
#include <string.h>

#include "wall_clock.h"

#define AGE_MAX_DAYS 7 /* a dead sensor must not hold the fleet in its season */

static void fit(const struct hourly_request *request,
                struct fit_result *result) {
    static struct hourly_series series;
    struct forecaster forecaster;

    if (hourly_series_read(&series, request, &result->fault) != QRES_OK) {
        return;
    }
    memcpy(result->column, series.column, sizeof result->column);
    if (request->now_s - series.last_s > AGE_MAX_DAYS * INT64_C(86400)) {
        (void)fault_set(&result->fault, QRES_E_RANGE,
                        "the last value is more than %d days old; check the "
                        "source and its timestamps",
                        AGE_MAX_DAYS);
        return;
    }
    if (forecaster_init(&forecaster, series.values, series.count,
                        &result->fault) == QRES_OK) {
        (void)forecaster_fit_vector(&forecaster, result->vector,
                                    &result->fault);
    }
    result->known = forecaster.known;
    forecaster_free(&forecaster);
}

int fit_child_run(char **words) {
    static struct fit_result result;
    const struct hourly_request request = {
        .state = words[0],
        .source = words[1],
        .column = words[2][0] == '\0' ? NULL : words[2],
        .now_s = wall_clock_s()};

    fit(&request, &result);
    return fwrite(&result, sizeof result, 1, stdout) != 1 ||
           fflush(stdout) != 0;
}
