/*
 * snappy_block.h: decompresses Snappy's block format, which Prometheus sends.
 *
 * Module: protocol/http. The Snappy library would load the C++ runtime into the
 * recorder for this one function.
 */
#ifndef QRES_SNAPPY_BLOCK_H
#define QRES_SNAPPY_BLOCK_H

#include <stdbool.h>

#include "buffer.h"

/* Reads the size after decompression. False if no such block can have it. */
bool snappy_block_size(struct qres_cell block, size_t *size);
/* Fills `out`, which has that size. False if the block is invalid. */
bool snappy_block_decode(struct qres_cell block, uint8_t *out, size_t size);

#endif
