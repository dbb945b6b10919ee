/*
 * folder.c: names that last.
 *
 * Host room: io.
 */
#include "folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "writeback.h"

/* To be freed; "." for a bare name. */
static char *folder_of(const char *path) {
    size_t size = strlen(path);
    char *folder;

    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    while (size != 0 && path[size - 1] != '/') {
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
    while (writeback_sync(file) != 0) {
        if (errno != EINTR) {
            return errno == EINVAL || errno == ENOTSUP ? 0 : -1;
        }
    }
    return 0;
}

int folder_sync(const char *path) {
    char *folder = folder_of(path);
    int file = -1;
    int result;
    int error;

    if (folder != NULL) {
        file = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    if (file < 0) {
        error = errno;
        free(folder);
        errno = error;
        return error == EACCES ? 0 : -1;
    }
    result = folder_sync_file(file);
    error = errno;
    (void)close(file);
    free(folder);
    errno = error;
    return result;
}

int folder_make(const char *path, mode_t mode) {
    int error;

    if (mkdir(path, mode) != 0) {
        return errno == EEXIST ? 0 : -1;
    }
    if (folder_sync(path) == 0) {
        return 0;
    }
    /* Otherwise the next attempt would find it and consider it durable. */
    error = errno;
    (void)rmdir(path);
    errno = error;
    return -1;
}

int folder_keep(const char *path, struct fault *fault) {
    return folder_sync(path) == 0
               ? QRES_OK
               : fault_system(fault, "cannot sync the parent directory");
}

int folder_make_path(char *path, size_t synced_levels, struct fault *fault) {
    size_t levels = 1;

    for (const char *at = path + 1; *at != '\0'; at++) {
        levels += *at == '/';
    }
    for (char *at = path + 1; levels != 0; at++) {
        char end = *at;
        int result = QRES_OK;

        if (end != '/' && end != '\0') {
            continue;
        }
        *at = '\0';
        if (access(path, F_OK) != 0) {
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
