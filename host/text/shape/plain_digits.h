/*
 * plain_digits.h: parses digits with an optional decimal mark.
 *
 * Module: text/shape. Spec: spec/table.md 3.
 *
 * Eight digits are read at once: they stand in one word, the last of them in
 * its highest byte, and zeros fill it in front. A byte of the word is the
 * digit's value, so that everything above 9 is no digit.
 */
#ifndef QRES_HOST_PLAIN_DIGITS_H
#define QRES_HOST_PLAIN_DIGITS_H

#include "text_shape.h"

#define WORD_SIZE   8u
#define DIGITS_MAX  (2 * WORD_SIZE) /* the decimal mark among them */
#define PRECISE_MAX 24

/* 1 to 8 bytes of text at the end of a word. */
static inline uint64_t load_digits(const uint8_t *text, size_t size) {
    return (qres_load64(text) ^ EIGHT_BYTES('0')) << (64 - 8 * size);
}

static inline bool are_digits(uint64_t word) {
    return (((word + EIGHT_BYTES(0x76)) | word) & EIGHT_BYTES(0x80)) == 0;
}

/* Pairs, fours, all eight: each step joins neighbours. */
static inline uint64_t join_digits(uint64_t word) {
    word = word * 10 + (word >> 8);
    return (((word & 0x000000ff000000ffu) * 0x000f424000000064u) +
            (((word >> 16) & 0x000000ff000000ffu) * 0x0000271000000001u)) >>
           32;
}

/* The lowest bit of the first byte that is the mark; 0: none is. */
static inline uint64_t find_mark(uint64_t word, uint64_t marks) {
    uint64_t other = word ^ marks;
    uint64_t hits = (other - EIGHT_BYTES(1)) & ~other & EIGHT_BYTES(0x80);

    return (hits & (0u - hits)) >> 7;
}

/* The digits before the mark move up to those behind it. */
static inline uint64_t close_gap(uint64_t word, uint64_t mark) {
    return (word & (0u - (mark << 8))) | (word & (mark - 1)) << 8;
}

/* Digits behind the byte. */
static inline unsigned count_behind(uint64_t mark) {
    return qres_clz64(mark) / 8;
}

/* Digits with or without a mark among them. */
struct plain {
    uint64_t mantissa;
    unsigned whole;
    unsigned decimals;
};

SPECIALISED bool read_short(struct plain *plain, const uint8_t *text,
                            size_t size, uint64_t marks) {
    uint64_t word = load_digits(text, size);
    uint64_t mark = find_mark(word, marks);

    plain->whole = (unsigned)size;
    plain->decimals = 0;
    if (mark != 0) {
        word = close_gap(word, mark);
        plain->decimals = count_behind(mark);
        plain->whole -= plain->decimals + 1;
    }
    plain->mantissa = join_digits(word);
    /* No digit follows a mark that is the last byte. */
    return are_digits(word) && (mark == 0 || plain->decimals != 0);
}

/* The mark is in the last eight bytes or before them. */
SPECIALISED bool read_long(struct plain *plain, const uint8_t *text,
                           size_t size, uint64_t marks) {
    uint64_t last = load_digits(text + size - WORD_SIZE, WORD_SIZE);
    uint64_t first = load_digits(text, size - WORD_SIZE);
    uint64_t mark = find_mark(last, marks);
    uint64_t factor = 100000000;

    plain->whole = (unsigned)size;
    plain->decimals = 0;
    if (mark != 0) {
        last = close_gap(last, mark);
        plain->decimals = count_behind(mark);
        plain->whole -= plain->decimals + 1;
        factor = 10000000;
    } else {
        mark = find_mark(first, marks);
        if (mark != 0) {
            first = close_gap(first, mark);
            plain->decimals = count_behind(mark) + WORD_SIZE;
            plain->whole -= plain->decimals + 1;
        }
    }
    plain->mantissa = join_digits(first) * factor + join_digits(last);
    return are_digits(first) && are_digits(last) &&
           (mark == 0 || plain->decimals != 0);
}

/* 17 to 24 bytes; a mark must be before the last eight. */
SPECIALISED bool read_longest(struct plain *plain, const uint8_t *text,
                              size_t size, uint64_t marks) {
    uint64_t first = load_digits(text, size - 2 * WORD_SIZE);
    uint64_t middle = load_digits(text + size - 2 * WORD_SIZE, WORD_SIZE);
    uint64_t last = load_digits(text + size - WORD_SIZE, WORD_SIZE);
    uint64_t mark = find_mark(middle, marks);
    uint64_t factor = 100000000;
    uint64_t high;

    if (mark != 0) {
        middle = close_gap(middle, mark);
        plain->decimals = count_behind(mark) + WORD_SIZE;
        factor = 10000000;
    } else {
        mark = find_mark(first, marks);
        first = mark != 0 ? close_gap(first, mark) : first;
        plain->decimals = mark != 0 ? count_behind(mark) + 2 * WORD_SIZE : 0;
    }
    plain->whole = (unsigned)size - plain->decimals - (mark != 0);
    high = join_digits(first) * factor + join_digits(middle);
    plain->mantissa = high * 100000000 + join_digits(last);
    return high < INT64_MAX / 100000000 && are_digits(first) &&
           are_digits(middle) && are_digits(last);
}

/* Whether the leading and trailing zeros are those that the shape prints. */
SPECIALISED bool has_printed_zeros(const struct qres_cell_run *run,
                                   const uint8_t *text, size_t size,
                                   const struct plain *plain) {
    return plain->whole >= run->width && plain->decimals >= run->least &&
           !((text[0] == '0') & (plain->whole > run->width)) &&
           !((text[size - 1] == '0') & (plain->decimals > run->padded));
}

/* False also for other zeros. */
SPECIALISED bool read_plain(const struct qres_cell_run *run,
                            const uint8_t *text, size_t size,
                            struct plain *plain) {
    if (size - 1 >= PRECISE_MAX ||
        !(size <= WORD_SIZE    ? read_short(plain, text, size, run->marks)
          : size <= DIGITS_MAX ? read_long(plain, text, size, run->marks)
                               : read_longest(plain, text, size, run->marks))) {
        return false;
    }
    return has_printed_zeros(run, text, size, plain);
}

/* Multiplies by 10^power; false unless the result is an int64. */
static inline bool shift_decimal(uint64_t mantissa, int power,
                                 uint64_t *magnitude) {
    uint64_t factor;

    if (power < -18 || power > 18) {
        return false;
    }
    if (power >= 0) {
        *magnitude = mantissa * qres_figures_powers[power];
        return mantissa < 9 * qres_figures_powers[18 - power];
    }
    /* Many processors divide 32 bits several times as fast. */
    factor = qres_figures_powers[-power];
    *magnitude = (mantissa | factor) >> 32 == 0
                     ? (uint32_t)mantissa / (uint32_t)factor
                     : mantissa / factor;
    return *magnitude * factor == mantissa;
}

#endif
