/*
 * decoder_input.c: input.c and result.c, reduced to reading a file in memory.
 *
 * Bindings: wasm, decoder.
 */
#include <string.h>

#include "fault.h"
#include "input.h"

void input_memory(struct input *input, const uint8_t *bytes, size_t size) {
    *input = (struct input){
        .memory = bytes, .fd = -1, .can_seek = true, .size = size};
}

void input_seek(struct input *input, uint64_t offset) {
    input->offset = offset;
}

int input_read(struct input *input, void *out, size_t size, size_t *got,
               struct fault *fault) {
    size_t left =
        input->offset < input->size ? (size_t)(input->size - input->offset) : 0;

    (void)fault;
    *got = size < left ? size : left;
    memcpy(out, input->memory + (size_t)input->size - left, *got);
    input->offset += *got;
    return QRES_OK;
}

/* The texts of the codes that decoding returns; the others are folded away. */
const char *qres_result_text(int result) {
#define DECODER_RESULT_TEXT(name, value, text)                                 \
    if (result == (value) &&                                                   \
        ((value) == QRES_E_DATA || (value) == QRES_E_END ||                    \
         (value) == QRES_E_CHECKSUM || (value) == QRES_E_VERSION ||            \
         (value) == QRES_E_LIMIT || (value) == QRES_E_MEMORY)) {               \
        return text;                                                           \
    }
    QRES_RESULTS(DECODER_RESULT_TEXT)
    return "the data cannot be decoded";
}
