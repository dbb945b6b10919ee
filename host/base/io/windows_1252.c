/*
 * windows_1252.c: converts text of unknown encoding to UTF-8.
 *
 * Module: base/io.
 */
#include "windows_1252.h"

#include <stdbool.h>
#include <string.h>

#include "utf8.h"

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
