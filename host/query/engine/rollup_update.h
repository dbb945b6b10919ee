/*
 * rollup_update.h: brings the rollups of a stream up to date.
 *
 * Module: query/engine. Spec: spec/rollups.md 1.
 */
#ifndef QRES_ROLLUP_UPDATE_H
#define QRES_ROLLUP_UPDATE_H

#include "fault.h"

/*
 * Undoes what an interrupted deletion has done to the rollups. Call it before
 * their sources can change, or the rows of those would count twice.
 */
int rollup_recover(const char *state, const char *stream, struct fault *fault);
/*
 * Writes the missing rollups of the days before `now_s`, and deletes outdated
 * ones. If `keep_days` is not 0, every source gets a rollup, and retained ones
 * expire after so many days. After an error, it continues with the other files.
 */
int rollup_update(const char *state, const char *stream, int64_t now_s,
                  unsigned keep_days, struct fault *fault);

#endif
