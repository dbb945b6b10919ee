/*
 * spool.h: temporary bytes, in memory if they are few and otherwise on disk.
 *
 * Module: swarm/exact.
 */
#ifndef QRES_HOST_SPOOL_H
#define QRES_HOST_SPOOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A spool that can grow beyond this is an unlinked file. */
#define SPOOL_RESIDENT_MAX (1u << 20)

struct payload_spool;

/*
 * Opens an empty spool for up to `size_max` bytes. Its file, if any, is in
 * `directory`. Returns NULL, with errno set, on failure.
 */
struct payload_spool *spool_open(const char *directory, size_t size_max);
/* Accepts NULL. */
void spool_close(struct payload_spool *spool);

/* Returns the end of the furthest write. */
size_t spool_size(const struct payload_spool *spool);

/* These return false, with errno set, on failure. Writes may leave gaps. */
bool spool_write(struct payload_spool *spool, size_t offset, const void *bytes,
                 size_t size);
bool spool_read(const struct payload_spool *spool, size_t offset, void *out,
                size_t size);

#endif
