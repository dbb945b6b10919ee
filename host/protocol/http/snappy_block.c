/*
 * snappy_block.c: decompresses Snappy's block format, which Prometheus sends.
 *
 * Module: protocol/http. A varint size is followed by literals and by copies of
 * earlier output. The two low bits of an element's first byte give its kind.
 */
#include "protocol_http_private.h"

#include <string.h>

#include "qres/bits.h"

#define SNAPPY_RATIO_MAX 22 /* a copy of 64 bytes takes 3 */
#define SNAPPY_SHORT_LITERAL_MAX                                               \
    60 /* 1 to 4 further bytes give a larger size */

enum { SNAPPY_LITERAL, SNAPPY_COPY_1, SNAPPY_COPY_2, SNAPPY_COPY_4 };

bool snappy_block_size(struct qres_cell block, size_t *size) {
    struct qres_reader in = {.data = block.text, .size = block.size};

    *size = qres_reader_size(&in, UINT32_MAX);
    return in.error == QRES_OK && *size / SNAPPY_RATIO_MAX <= block.size;
}

static uint32_t read_snappy_number(struct qres_reader *in, unsigned size) {
    uint32_t number = 0;

    for (unsigned i = 0; i < size; i++) {
        number |= (uint32_t)qres_reader_u8(in) << 8 * i;
    }
    return number;
}

/* Writes one element at `out + at`. Returns its size, or 0 if it is invalid. */
static size_t expand_snappy_element(struct qres_reader *in, uint8_t *out,
                                    size_t at, size_t room) {
    unsigned tag = qres_reader_u8(in);
    uint32_t size = tag / 4 + 1;
    uint32_t distance;

    if (tag % 4 == SNAPPY_LITERAL) {
        const uint8_t *bytes;

        if (size > SNAPPY_SHORT_LITERAL_MAX) {
            size = read_snappy_number(in, size - SNAPPY_SHORT_LITERAL_MAX) + 1;
        }
        bytes = qres_reader_bytes(in, size);
        if (in->error != QRES_OK || size > room) {
            return 0;
        }
        memcpy(out + at, bytes, size);
        return size;
    }
    if (tag % 4 == SNAPPY_COPY_1) {
        size = tag / 4 % 8 + 4;
        distance = tag / 32 * 256 + qres_reader_u8(in);
    } else {
        distance = read_snappy_number(in, tag % 4 == SNAPPY_COPY_2 ? 2 : 4);
    }
    if (in->error != QRES_OK || size > room || distance == 0 || distance > at) {
        return 0;
    }
    /* A copy may overlap its own output. */
    for (size_t i = at; i < at + size; i++) {
        out[i] = out[i - distance];
    }
    return size;
}

bool snappy_block_decode(struct qres_cell block, uint8_t *out, size_t size) {
    struct qres_reader in = {.data = block.text, .size = block.size};

    (void)qres_reader_varint(&in);
    for (size_t at = 0; at < size;) {
        size_t added = expand_snappy_element(&in, out, at, size - at);

        if (added == 0) {
            return false;
        }
        at += added;
    }
    return in.error == QRES_OK && in.position == in.size;
}
