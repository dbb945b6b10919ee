/*
 * number_symbols.c: units and separators of numbers in legacy encodings.
 *
 * Module: text/encoding.
 */
#include "text_encoding.h"

/* No first byte here can begin a character of UTF-8. */
static const struct {
    uint8_t first;
    uint8_t second; /* of Shift-JIS; 0: Windows-1252 */
    char utf8[4];
} symbols[] = {{0x80, 0, "€"},    {0x92, 0, "’"},    {0xa0, 0, "\xc2\xa0"},
               {0xa3, 0, "£"},    {0xb0, 0, "°"},    {0xb2, 0, "²"},
               {0xb3, 0, "³"},    {0xb5, 0, "µ"},    {0xba, 0, "º"},
               {0x81, 0x8b, "°"}, {0x81, 0x8e, "℃"}, {0x83, 0xb6, "Ω"},
               {0x83, 0xca, "μ"}};
#define SYMBOL_COUNT (sizeof symbols / sizeof symbols[0])

struct qres_cell number_symbols_to_utf8(struct qres_cell cell, uint8_t *room) {
    size_t used = 0;

    for (size_t at = 0; at < cell.size; at++) {
        uint8_t byte = cell.text[at];
        uint8_t next = at + 1 < cell.size ? cell.text[at + 1] : 0;
        size_t i = 0;

        if (byte < 0x80) {
            room[used++] = byte;
            continue;
        }
        while (symbols[i].first != byte ||
               (symbols[i].second != 0 && symbols[i].second != next)) {
            if (++i == SYMBOL_COUNT) {
                return cell;
            }
        }
        at += symbols[i].second != 0;
        for (const char *from = symbols[i].utf8; *from != '\0'; from++) {
            room[used++] = (uint8_t)*from;
        }
    }
    return (struct qres_cell){room, used};
}
