/*
 * utf8.c: validates and escapes UTF-8.
 *
 * Module: base/io.
 */
#include "base_collections.h"
#include "utf8.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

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

bool utf8_is_printable(const char *text) {
    const uint8_t *at = (const uint8_t *)text;
    const uint8_t *end = at + strlen(text);

    for (size_t step; at != end; at += step) {
        step = utf8_sequence_size(at, (size_t)(end - at));
        if (step == 0 || *at < ' ' || *at == 0x7f) {
            return false;
        }
    }
    return true;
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

/* ---- windows-1252 -------------------------------------------------------- */

/* Converts text of unknown encoding to UTF-8. */

static bool is_utf8(const uint8_t *text, size_t size) {
    for (size_t at = 0; at < size;) {
        size_t count =
            text[at] < 0x80 ? 1 : utf8_sequence_size(text + at, size - at);

        if (count == 0) {
            return false;
        }
        at += count;
    }
    return true;
}

size_t windows_1252_to_utf8(const uint8_t *text, size_t size, uint8_t *out) {
    /* Bytes 0x80 to 0x9f; all others equal their code point. */
    static const uint16_t points[32] = {
        0x20ac, 0x0081, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021,
        0x02c6, 0x2030, 0x0160, 0x2039, 0x0152, 0x008d, 0x017d, 0x008f,
        0x0090, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014,
        0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0x009d, 0x017e, 0x0178};
    size_t used = 0;

    if (size != 0 && is_utf8(text, size)) {
        memcpy(out, text, size);
        return size;
    }
    for (size_t i = 0; i < size; i++) {
        unsigned point =
            (text[i] & 0xe0) == 0x80 ? points[text[i] - 0x80] : text[i];

        used += utf8_encode(point, out + used);
    }
    return used;
}
