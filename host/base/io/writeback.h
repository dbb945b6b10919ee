/*
 * writeback.h: moves written bytes from the caches to the disk.
 *
 * Module: base/io.
 */
#ifndef QRES_WRITEBACK_H
#define QRES_WRITEBACK_H

#include <stdint.h>

/* A hint: where the system has no such call, the sync does all of it. */
void writeback_begin(int fd, uint64_t offset, uint64_t size);

/*
 * Use these in place of fsync and fdatasync: on macOS, fsync leaves the data in
 * the drive's volatile cache. They return 0, or -1 and errno.
 */
int writeback_sync(int fd);
int writeback_sync_data(int fd);

#endif
