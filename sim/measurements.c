/*
 * measurements.c: figures that a run reports without a requirement.
 *
 * Simulator.
 */
#include "measurements.h"

#include <stdarg.h>
#include <stdio.h>

#include "invariants.h"

void sim_measure(struct sim_verdict *verdict, const char *format, ...) {
    va_list arguments;

    /* In a full list, replace the newest: sim_require() may refer to it. */
    if (verdict->measurement_count == SIM_MEASUREMENTS_MAX) {
        verdict->measurement_count--;
    }
    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(verdict->measurements[verdict->measurement_count++],
                    SIM_FINDING_SIZE, format, arguments);
    va_end(arguments);
}

void sim_require(struct sim_run *run, int broken, const char *format, ...) {
    struct sim_verdict *verdict = &run->verdict;
    char requirement[SIM_FINDING_SIZE];
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(requirement, sizeof requirement, format, arguments);
    va_end(arguments);
    verdict->measurement_count--;
    watch_find(run, broken, "%s (%s)",
               verdict->measurements[verdict->measurement_count], requirement);
}
