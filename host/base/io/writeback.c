/*
 * writeback.c: moves written bytes from the caches to the disk.
 *
 * Module: base/io.
 */
#if defined(__linux__)
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): glibc wants it */
#define _GNU_SOURCE
#endif

#include "writeback.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#if defined(__APPLE__) && !defined(F_FULLFSYNC)
#error "durable syncs require F_FULLFSYNC; compile with -D_DARWIN_C_SOURCE"
#endif

void writeback_begin(int fd, uint64_t offset, uint64_t size) {
#if defined(SYNC_FILE_RANGE_WRITE)
    (void)sync_file_range(fd, (off_t)offset, (off_t)size,
                          SYNC_FILE_RANGE_WRITE);
#else
    (void)fd;
    (void)offset;
    (void)size;
#endif
}

int writeback_sync(int fd) {
#if defined(F_FULLFSYNC)
    if (fcntl(fd, F_FULLFSYNC) != -1) {
        return 0;
    }
    /*
     * Some file systems and devices lack the request. After any other error, a
     * successful fsync would hide the loss of data.
     */
    if (errno != ENOTSUP && errno != ENOTTY && errno != EINVAL &&
        errno != ENODEV && errno != EBADF) { /* EBADF: also for a pipe */
        return -1;
    }
#endif
    return fsync(fd);
}

int writeback_sync_data(int fd) {
#if defined(F_FULLFSYNC)
    return writeback_sync(fd);
#else
    return fdatasync(fd);
#endif
}
