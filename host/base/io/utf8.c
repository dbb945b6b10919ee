/*
 * utf8.c: validates and escapes UTF-8.
 *
 * Module: base/io.
 */
#include "utf8.h"

#include <stdio.h>

size_t utf8_sequence_size(const uint8_t *at, size_t rest) {
    size_t size = at[0] < 0x80                    ? 1
                  : at[0] >= 0xc2 && at[0] < 0xe0 ? 2
                  : at[0] >= 0xe0 && at[0] < 0xf0 ? 3
                  : at[0] >= 0xf0 && at[0] < 0xf5 ? 4
                                                  : 0;

    if (size == 0 || size > rest || (at[0] == 0xe0 && at[1] < 0xa0) ||
        (at[0] == 0xed && at[1] > 0x9f) || (at[0] == 0xf0 && at[1] < 0x90) ||
        (at[0] == 0xf4 && at[1] > 0x8f)) {
        return 0;
    }
    for (size_t i = 1; i < size; i++) {
        if ((at[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    return size;
}

int utf8_escape(struct qres_buffer *out, struct qres_cell *rest, size_t limit) {
    size_t at = 0;
    int result = QRES_OK;

    while (at < rest->size && at < limit && result == QRES_OK) {
        uint8_t byte = rest->text[at];
        size_t size = utf8_sequence_size(rest->text + at, rest->size - at);
        char escape[5];

        if (size == 0 || byte < ' ' || byte == 0x7f || byte == '\\') {
            (void)snprintf(escape, sizeof escape, "\\x%02x", byte);
            result = qres_buffer_put(out, escape, 4);
            at++;
        } else {
            result = qres_buffer_put(out, rest->text + at, size);
            at += size;
        }
    }
    *rest = (struct qres_cell){rest->text + at, rest->size - at};
    return result;
}

size_t utf8_prefix_size(const uint8_t *text, size_t size, size_t most) {
    if (size <= most) {
        return size;
    }
    while (most != 0 && text[most] >> 6 == 2) {
        most--;
    }
    return most;
}
