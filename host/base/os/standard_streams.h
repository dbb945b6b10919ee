/*
 * standard_streams.h: stdout and stderr on non-blocking descriptors.
 *
 * Module: base/os. When such a descriptor is full, stdio discards its buffer.
 */
#ifndef QRES_STANDARD_STREAMS_H
#define QRES_STANDARD_STREAMS_H

/*
 * Replaces stdout and stderr, if they are non-blocking, by streams that wait.
 * For main(), before any output. Requires glibc or macOS, where the two can be
 * assigned; elsewhere a full descriptor remains a write error.
 */
void standard_streams_block(void);

#endif
