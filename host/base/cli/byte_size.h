/*
 * byte_size.h: reads sizes such as 500M.
 *
 * Module: base/cli.
 */
#ifndef BYTE_SIZE_H
#define BYTE_SIZE_H

#include <stdbool.h>
#include <stdint.h>

#define BYTE_SIZE_EXPECTED                                                     \
    "expected a size in bytes with an optional K, M or G, as in 500M"

/* K, M and G are powers of 1024. Returns false for 0 and for invalid text. */
bool byte_size_read(const char *text, uint64_t *bytes);

#endif
