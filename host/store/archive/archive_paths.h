/*
 * archive_paths.h: where streams and their files are.
 *
 * Module: store/archive.
 */
#ifndef QRES_ARCHIVE_PATHS_H
#define QRES_ARCHIVE_PATHS_H

#include "buffer.h"
#include "dir_list.h"
#include "fault.h"

/* STATE/archive/STREAM or STATE/archive/STREAM/NAME, allocated. */
char *archive_path(const char *state, const char *stream, const char *name);
/* Creates a directory and its parents, durably. `path` is restored. */
int archive_make_folder(char *path, struct fault *fault);

#endif
