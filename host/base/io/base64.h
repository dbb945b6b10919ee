/*
 * base64.h: Base64 encoding and decoding.
 *
 * Module: base/io. The standard base64 alphabet of RFC 4648, without padding.
 */
#ifndef QRES_HOST_BASE64_H
#define QRES_HOST_BASE64_H

#include <stdbool.h>
#include <stdint.h>

#include "base_collections.h"

#define BASE64_ENCODED_SIZE(size) (((size)*4 + 2) / 3)
#define BASE64_DECODED_SIZE(size) ((size)*3 / 4)

/* Writes BASE64_ENCODED_SIZE(bytes.size) digits. */
void base64_encode(struct qres_cell bytes, uint8_t *out);

/*
 * Writes BASE64_DECODED_SIZE(digits.size) bytes. Returns false if a character
 * is not a digit or the last byte is incomplete.
 */
bool base64_decode(struct qres_cell digits, uint8_t *out);

#endif
