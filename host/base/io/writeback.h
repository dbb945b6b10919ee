/*
 * writeback.h: written bytes on their way to the disk before a sync wants them.
 *
 * Host room: io.
 */
#ifndef QRES_WRITEBACK_H
#define QRES_WRITEBACK_H

#include <stdint.h>

/* A hint: where the system has no such call, the sync does all of it. */
void writeback_begin(int fd, uint64_t offset, uint64_t size);

#endif
