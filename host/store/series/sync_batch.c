/*
 * sync_batch.c: makes the changes to many files durable with one sync.
 *
 * Module: store/series.
 */
#include "sync_batch.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "directories.h"
#include "fault.h"

#ifdef __linux__
#include <sys/statfs.h>
#include <sys/utsname.h>

#ifndef _GNU_SOURCE
int syncfs(int fd);
#endif

/*
 * syncfs() reports failed writes since Linux 5.8. On some file systems, such as
 * FUSE, it succeeds without making anything durable.
 */
static bool has_reliable_syncfs(int fd) {
    /* ext4, XFS, Btrfs and F2FS */
    static const uint32_t types[] = {0xef53, 0x58465342, 0x9123683e,
                                     0xf2f52010};
    struct utsname system;
    struct statfs facts;
    bool is_listed = false;
    long major;
    char *rest;

    if (uname(&system) != 0 || fstatfs(fd, &facts) != 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        is_listed |= (uint32_t)facts.f_type == types[i];
    }
    major = strtol(system.release, &rest, 10);
    return is_listed && (major > 5 || (major == 5 && *rest == '.' &&
                                       strtol(rest + 1, NULL, 10) >= 8));
}

/*
 * syncfs() ignores a file system that an error has made read-only, and may
 * write metadata after it has flushed the device. fsync() covers both.
 */
static bool sync_file_system(int fd) {
    return syncfs(fd) == 0 && folder_sync_file(fd) == 0;
}
#else
static bool has_reliable_syncfs(int fd) {
    (void)fd;
    return false;
}

static bool sync_file_system(int fd) {
    (void)fd;
    return false;
}
#endif

struct sync_batch sync_batch_open(const char *directory, size_t file_count) {
    struct sync_batch batch = {.fd = -1};
    struct stat facts;

    if (file_count >= SYNC_BATCH_FILES_MIN) {
        batch.fd = open(directory, O_RDONLY | O_CLOEXEC);
    }
    if (batch.fd >= 0 && has_reliable_syncfs(batch.fd) &&
        fstat(batch.fd, &facts) == 0) {
        batch.device = (uint64_t)facts.st_dev;
    } else {
        sync_batch_close(&batch);
    }
    return batch;
}

bool sync_batch_covers(const struct sync_batch *batch, const char *path) {
    struct stat facts;

    return batch->fd >= 0 && stat(path, &facts) == 0 &&
           (uint64_t)facts.st_dev == batch->device;
}

int sync_batch_commit(const struct sync_batch *batch, struct fault *fault) {
    return batch->fd < 0 || sync_file_system(batch->fd)
               ? QRES_OK
               : fault_system(fault, "cannot sync the file system");
}

void sync_batch_close(struct sync_batch *batch) {
    if (batch->fd >= 0) {
        (void)close(batch->fd);
    }
    batch->fd = -1;
}
