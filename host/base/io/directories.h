/*
 * directories.h: lists, creates and syncs directories.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_DIRECTORIES_H
#define QRES_HOST_DIRECTORIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"

struct fault;
struct platform_listing;
struct platform_status;

/* ==== Directory listing (dir_list.c) ====================================== */

/*
 * Lists a directory.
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

/* ==== Directory sync (folder.c) =========================================== */

/*
 * Names that last. A file that was written to the disk is lost with its name
 * where only the file was.
 */

/*
 * Syncs an open file or directory: 0, or -1 and errno. Succeeds if the file
 * system does not support syncing. EROFS is an error: ext4 returns it after a
 * disk error has made the file system read-only.
 */
int folder_sync_file(int file);

/*
 * Writes the folder of `path` to the disk: 0, or -1 and errno. A directory
 * that the process may not read cannot be synced and counts as synced.
 */
int folder_sync(const char *path);
/* The same with the reason; QRES_E_IO. */
int folder_keep(const char *path, struct fault *fault);
/*
 * Creates a directory unless it exists, and syncs its parent: 0, or -1 and
 * errno. A new directory whose name could not be synced is removed again.
 */
int folder_make(const char *path, uint32_t mode);
/*
 * Creates a directory and its parents, durably, and restores `path`. The names
 * of the last `synced_levels` are synced even if they exist: they may come from
 * a run that ended before its sync.
 */
int folder_make_path(char *path, size_t synced_levels, struct fault *fault);
/* Waits to lock the directory of `path`: a descriptor, or -1 and errno. */
int folder_lock(const char *path);
/* Whether `path` still leads to an open file. */
bool folder_has_file(int fd, const char *path);
/* Writes all bytes, or returns false and sets errno. */
bool file_write_at(int fd, const uint8_t *bytes, size_t size, uint64_t offset);

#endif
