/*
 * day_delete.h: deletes rows from the day files of a stream.
 *
 * Module: engine. Internal to the module. Spec: spec/deletion.md 3.
 */
#ifndef QRES_DAY_DELETE_H
#define QRES_DAY_DELETE_H

#include "time_ranges.h"

/*
 * Under the deletion lock. It includes STREAM.hours and, with ALL_TIME,
 * STREAM.text. Each file changes atomically, and sets `has_deleted`.
 */
int day_delete(const char *state, const char *stream, struct ns_range range,
               bool *has_deleted, struct fault *fault);

#endif
