/*
 * written_files.h: files that this run wrote; -f does not replace them.
 *
 * Program: qres.
 */
#ifndef QRES_APP_WRITTEN_H
#define QRES_APP_WRITTEN_H

#include "base_platform.h"

struct written {
    struct platform_status status;
};

/* Whether `path` is one of the files [count]. */
bool written_has(const struct written *files, size_t count, const char *path);
void written_note(struct written *file, const char *path);
/* Whether an output would replace one of the inputs [count]. */
bool written_is_input(const char *path, const char *const *inputs,
                      size_t count);

#endif
