/*
 * fit_child.h: the child process that fits a recorder's forecast weights.
 *
 * Module: recorder/node.
 */
#ifndef QRESD_FIT_CHILD_H
#define QRESD_FIT_CHILD_H

#include "hourly_series.h"

#define FIT_OPTION "--forecast-fit" /* STATE STREAM COLUMN; "": the default */

/* The child's output. Both processes run the same executable. */
struct fit_result {
    struct fault fault; /* why there is no vector, or 0 */
    char column[HOURLY_NAME_SIZE];
    size_t known; /* hours with a value */
    double vector[FORECAST_VECTOR_LENGTH];
};

/* Writes a struct fit_result to standard output. Returns the exit code. */
int fit_child_run(char **words);

#endif
