/*
 * scalar_text.c: parses and prints single integers, floats and byte strings.
 *
 * Module: base/collections.
 */
#include "base_collections.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "qres/bits.h"

bool scalar_read_unsigned(struct qres_cell text, uint64_t *value) {
    uint64_t sum = 0;
    size_t i = 0;

    /* Timestamps are long, so eight digits are combined pairwise at once. */
    for (; i < 16 && i + 8 <= text.size; i += 8) {
        const uint64_t ones = UINT64_C(0x0101010101010101);
        uint64_t word = qres_load64(text.text + i) ^ '0' * ones;

        if (((word | (word + 6 * ones)) & 0xf0 * ones) != 0) {
            return false;
        }
        word = (word * 10 + (word >> 8)) & UINT64_C(0x00ff00ff00ff00ff);
        word = (word * 100 + (word >> 16)) & UINT64_C(0x0000ffff0000ffff);
        sum = sum * 100000000 + (uint32_t)(word * 10000 + (word >> 32));
    }
    for (; i < text.size; i++) {
        unsigned digit = text.text[i] - (unsigned)'0';

        if (digit > 9 || (i >= 19 && sum > (UINT64_MAX - digit) / 10)) {
            return false;
        }
        sum = sum * 10 + digit;
    }
    *value = sum;
    return text.size != 0;
}

bool scalar_read_signed(struct qres_cell text, int64_t *value) {
    size_t sign = text.size != 0 && text.text[0] == '-';
    uint64_t size;

    if (!scalar_read_unsigned(
            (struct qres_cell){text.text + sign, text.size - sign}, &size) ||
        size > (uint64_t)INT64_MAX + sign) {
        return false;
    }
    *value = sign != 0 && size != 0 ? -(int64_t)(size - 1) - 1 : (int64_t)size;
    return true;
}

uint64_t scalar_parse_count(const char *text, uint64_t max) {
    uint64_t count;

    return scalar_read_unsigned(qres_cell_of(text), &count) && count <= max
               ? count
               : 0;
}

bool scalar_take_digits(struct qres_cell *rest, uint64_t *value) {
    struct qres_cell digits = {rest->text, 0};

    while (is_ascii_digit(qres_cell_byte(*rest, digits.size))) {
        digits.size++;
    }
    *rest = qres_cell_after(*rest, digits.size);
    return scalar_read_unsigned(digits, value);
}

bool scalar_scan_digits(const char **at, uint64_t *value) {
    struct qres_cell rest = {(const uint8_t *)*at, SIZE_MAX}; /* NUL ends it */
    bool is_valid = scalar_take_digits(&rest, value);

    *at = (const char *)rest.text;
    return is_valid;
}

bool scalar_parse_integer(const char *text, int64_t min, int64_t max,
                          int64_t *value) {
    char *end;

    errno = 0;
    *value = strtoll(text, &end, 10);
    return errno == 0 && end != text && *end == '\0' && *value >= min &&
           *value <= max;
}

bool scalar_parse_real(const char *text, double min, double max,
                       double *value) {
    return scalar_read_real(qres_cell_of(text), value) && *value >= min &&
           *value <= max;
}

bool scalar_read_real(struct qres_cell text, double *value) {
    char copy[1100]; /* the longest exact decimal of a double */
    char *end;

    if (text.size == 0 || text.size >= sizeof copy) {
        return false;
    }
    memcpy(copy, text.text, text.size);
    copy[text.size] = '\0';
    *value = strtod(copy, &end);
    return end == copy + text.size;
}

bool scalar_is_word(struct qres_cell text, const char *word) {
    return text.size == strlen(word) &&
           strncasecmp((const char *)text.text, word, text.size) == 0;
}

size_t scalar_read_hex(const char *text, uint8_t *out, size_t max) {
    const uint8_t *at = (const uint8_t *)text;
    size_t size = 0;

    for (; size < max && qres_hex_value(at[0]) != QRES_NOT_HEX &&
           qres_hex_value(at[1]) != QRES_NOT_HEX;
         at += 2) {
        out[size++] =
            (uint8_t)(qres_hex_value(at[0]) << 4 | qres_hex_value(at[1]));
    }
    return size;
}

char *scalar_put_hex(const uint8_t *bytes, size_t size, char *out) {
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < size; i++) {
        out[2 * i] = digits[bytes[i] >> 4];
        out[2 * i + 1] = digits[bytes[i] & 15];
    }
    out[2 * size] = '\0';
    return out;
}

/* Most readings have up to three decimals, and printf() is slow. Or 0. */
static size_t put_short_real(double value, bool is_float, char *out) {
    const double size = fabs(value);
    const uint32_t units = size < 1000 ? (uint32_t)(size * 1000 + 0.5) : 0;
    char *at = signbit(value) ? out + 1 : out;

    if (is_float && units != 0 ? (float)(units / 1000.0) != (float)size
                               : units / 1000.0 != size) {
        return 0;
    }
    out[0] = '-';
    at += scalar_put_digits(units / 1000, 1, at);
    *at++ = '.';
    at += scalar_put_digits(units % 1000, 3, at);
    while (at[-1] == '0') {
        at--;
    }
    at -= at[-1] == '.';
    *at = '\0';
    return (size_t)(at - out);
}

size_t scalar_put_real(double value, int least, char out[SCALAR_TEXT_SIZE]) {
    const size_t short_size =
        least == 6 || least == 15 ? put_short_real(value, least == 6, out) : 0;

    if (short_size != 0) {
        return short_size;
    }
    for (int digits = least;; digits++) {
        int size = snprintf(out, SCALAR_TEXT_SIZE, "%.*g", digits, value);

        if (least <= 9 ? strtof(out, NULL) == (float)value || digits == 9
                       : strtod(out, NULL) == value || digits == 17) {
            return (size_t)size;
        }
    }
}
