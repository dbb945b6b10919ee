/*
 * day_manifest.h: the day files that a stream should have.
 *
 * Module: store/archive. Spec: spec/damage.md 2.
 */
#ifndef QRES_DAY_MANIFEST_H
#define QRES_DAY_MANIFEST_H

#include "manifest.h"

/* Fills an empty list with the names of the missing files of some days. */
int day_manifest_missing(const char *state, const char *stream,
                         uint32_t first_day, uint32_t last_day,
                         struct string_array *missing);
/*
 * Adds the present files. If it `accepts` their loss, drops the missing ones.
 */
int day_manifest_update(const char *state, const char *stream, bool accepts,
                        struct fault *fault);
/* Updates the manifest for a new STATE/archive/STREAM/FILE, if possible. */
void day_manifest_add(const char *path);
/*
 * Removes such a file on purpose, and returns as unlink(). The stream's other
 * files are unlisted until the next update, so that many removals share a sync.
 */
int day_manifest_unlink(const char *path);

#endif
