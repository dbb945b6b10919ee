/*
 * directory.h: lists a directory.
 *
 * Module: base/io.
 *
 *     struct directory files;
 *     const char *name;
 *
 *     if (!directory_open(&files, path)) {
 *         return fault_system(fault, "cannot list the files");
 *     }
 *     while ((name = directory_next(&files)) != NULL) {
 *         ...
 *     }
 *     directory_close(&files);
 *
 * All names are read first, so a listing is never silently incomplete, and the
 * caller may add and remove files in the loop.
 */
#ifndef QRES_DIRECTORY_H
#define QRES_DIRECTORY_H

#include <stdbool.h>
#include <sys/stat.h>

#include "typed_array.h"

struct directory {
    struct string_array names; /* in byte order, without "." and ".." */
    size_t next;
    void *stream;   /* or NULL */
    int descriptor; /* of the open directory */
};

/*
 * Reads the names. On failure, returns false with errno set, and the directory
 * is empty and need not be closed. A NULL path, the result of a failed
 * allocation, fails with ENOMEM.
 */
bool directory_open(struct directory *directory, const char *path);
void directory_close(struct directory *directory);

/* The next name, or NULL at the end. Names are valid until closing. */
const char *directory_next(struct directory *directory);
/* The same, but skips names that do not end with `suffix`. */
const char *directory_next_ending(struct directory *directory,
                                  const char *suffix);

/* Follows symbolic links. Returns false if the file is gone or unreadable. */
bool directory_stat(const struct directory *directory, const char *name,
                    struct stat *status);
/* Removes a file if possible. Does not sync the directory. */
void directory_remove(const struct directory *directory, const char *name);

#endif
