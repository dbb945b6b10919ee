/*
 * measurements.h: figures that a run reports without a requirement.
 *
 * Simulator. A measurement neither passes nor fails, so a verdict keeps it
 * apart from the findings, which are the results of checks.
 */
#ifndef SIM_MEASUREMENTS_H
#define SIM_MEASUREMENTS_H

#include "runs.h"

/* Adds a measurement, formatted as by printf. */
__attribute__((format(printf, 2, 3))) void
sim_measure(struct sim_verdict *verdict, const char *format, ...);

/*
 * Turns the newest measurement into a check, which has failed if `broken` is
 * not 0. The requirement, formatted as by printf, is appended in parentheses.
 */
__attribute__((format(printf, 3, 4))) void
sim_require(struct sim_run *run, int broken, const char *format, ...);

#endif
