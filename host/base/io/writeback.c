/*
 * writeback.c: written bytes on their way to the disk before a sync wants them.
 *
 * Host room: io.
 */
#if defined(__linux__)
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): glibc wants it */
#define _GNU_SOURCE
#endif

#include "writeback.h"

#include <fcntl.h>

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
