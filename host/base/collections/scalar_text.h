/*
 * scalar_text.h: parses and prints single integers, floats and byte strings.
 *
 * Module: base/collections. A parser returns false for text that is invalid or
 * out of range. The numbers of table cells have more spellings; see number.h.
 */
#ifndef QRES_SCALAR_TEXT_H
#define QRES_SCALAR_TEXT_H

#include "byte_view.h"

#define SCALAR_TEXT_SIZE 32
#define QRES_NOT_HEX     16u

/* Only decimal digits, which may follow a minus sign in a signed integer. */
bool scalar_read_unsigned(struct qres_cell text, uint64_t *value);
bool scalar_read_signed(struct qres_cell text, int64_t *value);
/* Only decimal digits. Returns 0 unless they are a number from 1 to `max`. */
uint64_t scalar_parse_count(const char *text, uint64_t max);
/* Both consume all leading digits, even if their number is out of range. */
bool scalar_take_digits(struct qres_cell *rest, uint64_t *value);
bool scalar_scan_digits(const char **at, uint64_t *value);
/* The whole text, in the syntax of strtoll() or strtod(). */
bool scalar_parse_integer(const char *text, int64_t min, int64_t max,
                          int64_t *value);
bool scalar_parse_real(const char *text, double min, double max, double *value);
/* The same for any float, including NaN. */
bool scalar_read_real(struct qres_cell text, double *value);
/* Compares without regard to ASCII case. */
bool scalar_is_word(struct qres_cell text, const char *word);

/* The value of a hexadecimal digit of either case, or QRES_NOT_HEX. */
static inline unsigned qres_hex_value(uint8_t byte) {
    unsigned digit = (unsigned)byte - '0';
    unsigned letter = (byte | 0x20u) - 'a';

    return digit < 10 ? digit : letter < 6 ? letter + 10 : QRES_NOT_HEX;
}

/* Decodes up to `max` pairs of hexadecimal digits. Returns their count. */
size_t scalar_read_hex(const char *text, uint8_t *out, size_t max);
/* Writes 2 * `size` lower-case digits and a NUL byte. Returns `out`. */
char *scalar_put_hex(const uint8_t *bytes, size_t size, char *out);
/* The digits of a constant number of bytes, valid until the block ends. */
#define HEX_TEXT(bytes, size)                                                  \
    scalar_put_hex(bytes, size, (char[2 * (size) + 1]){0})

/* Pads to `least` digits, up to 20. Returns the size, and adds no NUL byte. */
static inline size_t scalar_put_digits(uint64_t value, unsigned least,
                                       char *out) {
    char digits[20];
    size_t count = 0;

    do {
        digits[count++] = (char)('0' + value % 10);
        value /= 10;
    } while (value != 0 || count < least);
    for (size_t i = 0; i < count; i++) {
        out[i] = digits[count - 1 - i];
    }
    return count;
}

/*
 * Prints %g with the lowest precision from `least` on that identifies the
 * value, which is a float32 if `least` is at most 9. Returns the length.
 */
size_t scalar_put_real(double value, int least, char out[SCALAR_TEXT_SIZE]);

#endif
