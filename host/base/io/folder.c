/*
 * folder.c: names that last.
 *
 * Module: base/io.
 */
#include "directories.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "fault.h"

/* To be freed; "." for a bare name. */
static char *folder_of(const char *path) {
    size_t size = strlen(path);
    size_t root = platform_root_size(path);
    char *folder;

    while (size > root && platform_is_separator(path[size - 1])) {
        size--;
    }
    while (size > root && !platform_is_separator(path[size - 1])) {
        size--;
    }
    folder = malloc(size + 2);
    if (folder != NULL) {
        memcpy(folder, path, size);
        memcpy(folder + size, ".", 2);
    }
    return folder;
}

int folder_sync_file(int file) {
    while (platform_sync(file) != 0) {
        if (errno != EINTR) {
            return errno == EINVAL || errno == ENOTSUP ? 0 : -1;
        }
    }
    return 0;
}

/* Frees a path and returns `result`, with errno unchanged. */
static int release_folder(char *folder, int result) {
    int error = errno;

    free(folder);
    errno = error;
    return result;
}

int folder_sync(const char *path) {
    char *folder = folder_of(path);

    return folder != NULL
               ? release_folder(folder, platform_sync_directory(folder))
               : -1;
}

int folder_lock(const char *path) {
    char *folder = folder_of(path);

    return folder != NULL
               ? release_folder(folder, platform_lock_directory(
                                            folder, PLATFORM_LOCK_WAIT))
               : -1;
}

bool folder_has_file(int fd, const char *path) {
    struct platform_status own;
    struct platform_status named;

    return platform_fstat(fd, &own) == 0 && platform_stat(path, &named) == 0 &&
           own.inode == named.inode && own.device == named.device;
}

bool file_write_at(int fd, const uint8_t *bytes, size_t size, uint64_t offset) {
    while (size != 0) {
        ptrdiff_t count = platform_write_at(fd, bytes, size, offset);

        if (count < 0 && errno != EINTR) {
            return false;
        }
        if (count > 0) {
            bytes += count;
            offset += (size_t)count;
            size -= (size_t)count;
        }
    }
    return true;
}

int folder_make(const char *path, uint32_t mode) {
    int error;

    if (platform_mkdir(path, mode) != 0) {
        return errno == EEXIST ? 0 : -1;
    }
    if (folder_sync(path) == 0) {
        return 0;
    }
    /* Otherwise the next attempt would find it and consider it durable. */
    error = errno;
    (void)platform_rmdir(path);
    errno = error;
    return -1;
}

int folder_keep(const char *path, struct fault *fault) {
    return folder_sync(path) == 0
               ? QRES_OK
               : fault_system(fault, "cannot sync the parent directory");
}

int folder_make_path(char *path, size_t synced_levels, struct fault *fault) {
    char *first = path + platform_root_size(path);
    size_t levels = 1;

    for (const char *at = first; *at != '\0'; at++) {
        levels += platform_is_separator(*at);
    }
    for (char *at = first; levels != 0; at++) {
        char end = *at;
        int result = QRES_OK;

        if (!platform_is_separator(end) && end != '\0') {
            continue;
        }
        *at = '\0';
        if (!platform_exists(path)) {
            result = folder_make(path, 0777) == 0
                         ? QRES_OK
                         : fault_system(fault, "cannot create the directory");
        } else if (levels <= synced_levels && folder_sync(path) != 0 &&
                   errno != EROFS) { /* a mount point in a read-only root */
            result = fault_system(fault, "cannot sync the directory");
        }
        *at = end;
        if (result != QRES_OK) {
            return result;
        }
        levels--;
    }
    return QRES_OK;
}
