/*
 * sensor_checks.h: how the last hourly check examined each sensor of a stream.
 *
 * Module: recorder/monitor. For each sensor, a list has its watch_method as a
 * digit, its name and a NUL byte. STATE/watched/STREAM:checks:last caches the
 * list for the HTTP API.
 */
#ifndef QRESD_SENSOR_CHECKS_H
#define QRESD_SENSOR_CHECKS_H

#include "state_file.h"
#include "watcher.h"

/* Returns 0 or QRES_E_MEMORY. */
int sensor_checks_add(struct qres_buffer *list, const char *name,
                      enum watch_method method);
/* Consumes one sensor and returns its name; NULL at the end or at damage. */
const char *sensor_checks_next(struct qres_cell *rest,
                               enum watch_method *method);
/* An empty list or an error removes the cache. */
void sensor_checks_save(const char *state, const char *stream,
                        struct qres_cell list);
/* Fills an empty buffer, which stays empty without a cache. */
int sensor_checks_load(const char *state, const char *stream,
                       struct qres_buffer *list, struct fault *fault);

#endif
