/*
 * manifest.h: the names of the files that a stream should have.
 *
 * Module: store/series. Spec: spec/damage.md 2. A manifest only reveals missing
 * files, so it may lag behind or be lost, and normally needs no sync.
 */
#ifndef QRES_MANIFEST_H
#define QRES_MANIFEST_H

#include "checked_lines.h"

#define MANIFEST_OF_SERIES "%s/manifest/series/%s"
#define MANIFEST_OF_DAYS   "%s/manifest/days/%s"

/* Creates the directories of a manifest, if possible. */
void manifest_prepare(const char *path);
/* Sorts the names, and writes them unless the manifest already has them. */
int manifest_write(const char *path, struct string_array *names,
                   bool has_missing, struct fault *fault);
/* Before files are removed on purpose: durably keeps only the missing ones. */
int manifest_reduce(const char *path, const struct string_array *missing,
                    struct fault *fault);

#endif
