/*
 * folder.h: names that last.
 *
 * Module: base/io. A file that was written to the disk is lost with its name
 * where only the file was.
 */
#ifndef QRES_FOLDER_H
#define QRES_FOLDER_H

#include "fault.h"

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
