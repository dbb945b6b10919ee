/*
 * base64.c: encodes and decodes base64.
 *
 * Module: base/io.
 */
#include "base64.h"

static const char alphabet[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void base64_encode(struct qres_cell bytes, uint8_t *out) {
    unsigned bits = 0;
    unsigned held = 0;

    for (size_t i = 0; i < bytes.size; i++) {
        bits = bits << 8 | bytes.text[i];
        for (held += 8; held >= 6; held -= 6) {
            *out++ = (uint8_t)alphabet[bits >> (held - 6) & 63];
        }
    }
    if (held != 0) {
        *out = (uint8_t)alphabet[bits << (6 - held) & 63];
    }
}

bool base64_decode(struct qres_cell digits, uint8_t *out) {
    uint8_t values[256] = {0}; /* 1 + that of a digit */
    unsigned bits = 0;
    unsigned held = 0;

    for (uint8_t i = 0; i < 64; i++) {
        values[(uint8_t)alphabet[i]] = (uint8_t)(i + 1);
    }
    for (size_t i = 0; i < digits.size; i++) {
        if (values[digits.text[i]] == 0) {
            return false;
        }
        bits = bits << 6 | (values[digits.text[i]] - 1u);
        held += 6;
        if (held >= 8) {
            held -= 8;
            *out++ = (uint8_t)(bits >> held);
        }
    }
    return held != 6;
}
