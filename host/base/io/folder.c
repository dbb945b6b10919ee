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
#include <sys/file.h>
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

static int open_parent(const char *path) {
    char *folder = folder_of(path);
    int file =
        folder != NULL ? open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    int error = errno;

    free(folder);
    errno = error;
    return file;
}

int folder_sync(const char *path) {
    int file = open_parent(path);
    int result;
    int error;

    if (file < 0) {
        return errno == EACCES ? 0 : -1;
    }
    result = folder_sync_file(file);
    error = errno;
    (void)close(file);
    errno = error;
    return result;
}

int folder_lock(const char *path) {
    int lock = open_parent(path);

    while (lock >= 0 && flock(lock, LOCK_EX) != 0) {
        if (errno != EINTR) {
            (void)close(lock);
            return -1;
        }
    }
    return lock;
}

bool folder_has_file(int fd, const char *path) {
    struct stat own;
    struct stat named;

    return fstat(fd, &own) == 0 && stat(path, &named) == 0 &&
           own.st_ino == named.st_ino && own.st_dev == named.st_dev;
}

bool file_write_at(int fd, const uint8_t *bytes, size_t size, uint64_t offset) {
    while (size != 0) {
        ssize_t count = pwrite(fd, bytes, size, (off_t)offset);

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
