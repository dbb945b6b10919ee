/*
 * packed_input.c: inputs that another program has packed.
 *
 * Module: base/io. Format of gzip: RFC 1952.
 */
#include "base_io_private.h"
#include "fault.h"
#include "input.h"

#include <string.h>

int input_unpack(struct input *input, struct fault *fault) {
    uint8_t first[INPUT_PEEK_MAX];
    size_t size = 0;
    int result = input_peek(input, first, &size, fault);

    if (result == QRES_OK && size >= 3 &&
        memcmp(first, "\x1f\x8b\x08", 3) == 0) {
        result = input_inflate(input, fault);
    }
    return result == QRES_OK ? foreign_refuse(input, QRES_E_ARG, fault)
                             : result;
}
