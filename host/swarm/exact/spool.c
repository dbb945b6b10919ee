/*
 * spool.c: temporary bytes, in memory if they are few and otherwise on disk.
 *
 * Module: swarm/exact.
 *
 * A file is read and written with system calls, because mapped pages would
 * count as the recorder's memory, and a full disk would raise a signal.
 */
#include "spool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "directories.h"
#include "qres/base.h"
#include "state_file.h"

struct payload_spool {
    size_t size;
    size_t size_max;
    int file; /* -1: the bytes follow */
    uint8_t bytes[];
};

/* A crash between the two calls leaves an empty file, which is used again. */
static int open_unlinked(const char *directory) {
    int file = platform_open(STATE_PATH("%s/spool", directory),
                             PLATFORM_READ_WRITE | PLATFORM_CREATE |
                                 PLATFORM_PRIVATE | PLATFORM_NO_FOLLOW);

    if (file >= 0 && platform_unlink(STATE_PATH("%s/spool", directory)) != 0) {
        (void)platform_close(file);
        return -1;
    }
    return file;
}

struct payload_spool *spool_open(const char *directory, size_t size_max) {
    bool is_file = size_max > SPOOL_RESIDENT_MAX;
    struct payload_spool *spool =
        malloc(sizeof *spool + (is_file ? 0 : size_max));

    if (spool == NULL) {
        return NULL;
    }
    spool->size = 0;
    spool->size_max = size_max;
    spool->file = is_file ? open_unlinked(directory) : -1;
    if (is_file && spool->file < 0) {
        free(spool);
        return NULL;
    }
    return spool;
}

void spool_close(struct payload_spool *spool) {
    if (spool != NULL && spool->file >= 0) {
        (void)platform_close(spool->file);
    }
    free(spool);
}

size_t spool_size(const struct payload_spool *spool) {
    return spool->size;
}

bool spool_write(struct payload_spool *spool, size_t offset, const void *bytes,
                 size_t size) {
    QRES_ASSERT(offset <= spool->size_max && size <= spool->size_max - offset);
    if (spool->file < 0) {
        memcpy(spool->bytes + offset, bytes, size);
    } else if (!file_write_at(spool->file, bytes, size, offset)) {
        return false;
    }
    if (spool->size < offset + size) {
        spool->size = offset + size;
    }
    return true;
}

bool spool_read(const struct payload_spool *spool, size_t offset, void *out,
                size_t size) {
    QRES_ASSERT(offset <= spool->size && size <= spool->size - offset);
    if (spool->file < 0) {
        memcpy(out, spool->bytes + offset, size);
        return true;
    }
    errno = EIO; /* for a short read */
    return platform_read_at(spool->file, out, size, offset) == (int64_t)size;
}
