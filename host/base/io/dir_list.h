/*
 * dir_list.h: lists a directory.
 *
 * Module: base/io.
 *
 *     struct dir_list files;
 *     const char *name;
 *
 *     if (!dir_list_open(&files, path)) {
 *         return fault_system(fault, "cannot list the files");
 *     }
 *     while ((name = dir_list_next(&files)) != NULL) {
 *         ...
 *     }
 *     dir_list_close(&files);
 *
 * All names are read first, so a listing is never silently incomplete, and the
 * caller may add and remove files in the loop.
 */
#ifndef QRES_DIR_LIST_H
#define QRES_DIR_LIST_H

#include <stdbool.h>

#include "platform.h"
#include "typed_array.h"

struct dir_list {
    struct string_array names; /* in byte order, without "." and ".." */
    size_t next;
    struct platform_listing *stream; /* or NULL */
};

/*
 * Reads the names. On failure, returns false with errno set, and the directory
 * is empty and need not be closed. A NULL path, the result of a failed
 * allocation, fails with ENOMEM.
 */
bool dir_list_open(struct dir_list *list, const char *path);
void dir_list_close(struct dir_list *list);

/* The next name, or NULL at the end. Names are valid until closing. */
const char *dir_list_next(struct dir_list *list);
/* The same, but skips names that do not end with `suffix`. */
const char *dir_list_next_ending(struct dir_list *list, const char *suffix);

/* Follows symbolic links. Returns false if the file is gone or unreadable. */
bool dir_list_stat(const struct dir_list *list, const char *name,
                   struct platform_status *status);
/* Removes a file if possible. Does not sync the directory. */
void dir_list_remove(const struct dir_list *list, const char *name);

/*
 * Adds the matches of platform_glob to `paths` and sorts it by byte values.
 * Returns 0, QRES_E_MEMORY, QRES_E_LIMIT for a long path, or QRES_E_IO for an
 * unreadable directory.
 */
int path_match(const char *directory, const char *pattern,
               struct string_array *paths);
/* Returns "DIRECTORY/NAME", allocated; NULL without memory. */
char *path_join(const char *directory, const char *name);

#endif
