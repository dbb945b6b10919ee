/*
 * number_format.h: parses and prints numbers in the format of a column.
 *
 * Module: text/number.
 */
#ifndef QRES_HOST_NUMBER_FORMAT_H
#define QRES_HOST_NUMBER_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "text_table.h"

/* ==== Number decoration (dress.c) ========================================= */

/*
 * What stands round the digits of a number. Spec: spec/table.md 3.4.
 *
 *   -1234.5  ->  -1,234.5  ->  "  -1,234.5"  ->  with affixes and quotes
 *    bare         marks          padded
 */

/* Marks of thousands that are more than one byte in UTF-8. */
enum qres_dress_mark {
    QRES_MARK_SPACE = 1,  /* U+00A0, no-break space */
    QRES_MARK_NARROW = 2, /* U+202F, narrow no-break space */
    QRES_MARK_QUOTE = 3   /* U+2019, as in Switzerland */
};
#define QRES_MARK_SIZE 4

#define QRES_DRESS_WIDTH_MAX 64
#define QRES_PRINT_MAX       40 /* digits */

bool qres_dress_is_plain(const struct qres_dress *dress);
/* The bytes of a mark, as a string. */
void qres_dress_mark_text(uint8_t mark, char text[QRES_MARK_SIZE]);
/*
 * Takes everything round the number off, affixes too. What is left is in the
 * cell itself or in `room`. False, if the shape would dress it another way.
 */
bool qres_dress_off(const struct qres_shape *shape, struct qres_cell *cell,
                    uint8_t room[QRES_SHAPE_CELL_MAX]);
/* Puts it on again; returns the size, or 0 if that is above the limit. */
size_t qres_dress_on(const struct qres_shape *shape, const uint8_t *bare,
                     size_t size, uint8_t out[QRES_SHAPE_CELL_MAX]);

/* Counts over the numbers among the cells of a column. */
#define QRES_DRESS_MARKS 7 /* that may part thousands */
struct qres_dress_looks {
    uint32_t cells;
    uint32_t quoted;
    uint32_t before;   /* with spaces before the number */
    uint32_t behind;   /* or behind it */
    uint32_t negative; /* with a minus and a leading zero */
    uint32_t points;   /* the last mark is a point */
    uint32_t commas;
    uint32_t mark[QRES_DRESS_MARKS + 1];
    uint32_t sizes[QRES_DRESS_WIDTH_MAX + 1]; /* of padded cells */
};
void qres_dress_look(struct qres_dress_looks *looks,
                     const struct qres_cell *cells, size_t count);
/*
 * Ways in which such numbers may be dressed, affixes as those of `probe`;
 * returns how many. None if nothing but affixes is there.
 */
#define QRES_DRESS_FRAMES 6
size_t qres_dress_guess(struct qres_cell probe,
                        const struct qres_dress_looks *looks,
                        struct qres_shape frames[QRES_DRESS_FRAMES]);

/* A float as printf spells it, with more digits than name it. */
int qres_print_read(const struct qres_shape *shape, struct qres_cell cell,
                    uint64_t *bits);
size_t qres_print_write(const struct qres_shape *shape, uint64_t bits,
                        uint8_t out[QRES_SHAPE_CELL_MAX]);

/* The formats of printf that may have given a text of many digits. */
#define QRES_PRINT_GUESSES 4
size_t qres_print_guess(struct qres_cell probe,
                        struct qres_shape shapes[QRES_PRINT_GUESSES]);

/* ==== Number (number.c) =================================================== */

/* The text of numbers, taken apart and put together. Spec: spec/table.md 3. */

/* A number as it is spelled: value = mantissa * 10^power. */
struct qres_number {
    uint64_t mantissa;
    int32_t power;
    int32_t written;  /* the exponent as spelled */
    uint8_t whole;    /* digits before the mark, leading zeros counted */
    uint8_t decimals; /* digits after it */
    uint8_t digits;   /* of the mantissa, without leading zeros */
    uint8_t trimmed;  /* of the mantissa, without trailing zeros as well */
    uint8_t exponent; /* digits of the exponent; 0: there is none */
    uint8_t sign;     /* '+', '-' or 0 */
    bool lead;        /* the first of several whole digits is 0 */
    bool zero_end;    /* the last decimal is 0 */
    bool marked;      /* there is a decimal mark */
    bool upper;       /* E */
    bool plus;        /* e+ */
};

/* False if the text is no number or has too many digits. */
bool qres_number_scan(struct qres_number *number, const uint8_t *text,
                      size_t size, uint8_t mark);
/* The power of ten of the first significant digit; 0 for zero. */
int32_t qres_number_magnitude(const struct qres_number *number);

/* 10^n, 0 <= n <= 19. */
uint64_t qres_number_power(unsigned n);

/* Whether a * b exceeds INT64_MAX. A division would take ten times as long. */
static inline bool qres_number_overflows(uint64_t a, uint64_t b) {
    qres_u128 product = qres_multiply64(a, b);

    return (product.high | product.low >> 63) != 0;
}

/* The kinds of shape; texts come without affixes. */
int qres_plain_read(const struct qres_shape *shape,
                    const struct qres_number *number, uint64_t *bits);
size_t qres_plain_write(const struct qres_shape *shape, uint64_t bits,
                        uint8_t *out);
int qres_real_read(const struct qres_shape *shape,
                   const struct qres_number *number, struct qres_cell cell,
                   uint64_t *bits);
size_t qres_real_write(const struct qres_shape *shape, uint64_t bits,
                       uint8_t *out);
/* The same for texts that stand beside the number: *nudge is not 0. */
int qres_ulp_text_read(const struct qres_shape *shape,
                       const struct qres_number *number, struct qres_cell cell,
                       uint64_t *bits, int *nudge);
/* The same from the float64 of a text that is known to be its shortest. */
bool qres_ulp_offset_find(const struct qres_shape *shape, double value,
                          uint64_t *bits, int *nudge);
size_t qres_ulp_text_write(const struct qres_shape *shape, uint64_t bits,
                           int nudge, uint8_t *out);
/* That function prints this float64, or null, in the following shape. */
int64_t qres_ulp_text_float(const struct qres_shape *shape, uint64_t bits,
                            int nudge);
struct qres_shape qres_ulp_text_shape(const struct qres_shape *shape);
/* The nearest float64 of a number, whose text is at hand. */
double qres_real_value(const struct qres_number *number, struct qres_cell cell);
/* Days since 1970-01-01 in the proleptic Gregorian calendar. */
int64_t qres_timestamp_days(int year, int month, int day);
bool qres_timestamp_is_day(int year, int month, int day);
/* Year, month, day; false outside the years 1 to 9999. */
bool qres_timestamp_date(int64_t days, int date[3]);
int qres_timestamp_read(const struct qres_shape *shape, struct qres_cell cell,
                        int64_t *time);
size_t qres_timestamp_write(const struct qres_shape *shape, int64_t time,
                            uint8_t *out);
/* Guesses layout, scale and suffix from one cell; `order` settles what
 * 03/04/2005 leaves open. */
bool qres_timestamp_guess(struct qres_shape *shape, struct qres_cell cell,
                          uint8_t order);
/* time = phase + unit * count, and back; QRES_E_RANGE if it is no multiple
 * or overflows. */
int qres_timestamp_count(const struct qres_shape *shape, int64_t time,
                         int64_t *count);
int qres_timestamp_time(const struct qres_shape *shape, int64_t count,
                        int64_t *time);

/* The value of a stored float32 or, for any other type, float64. */
static inline double qres_float_value(unsigned type, uint64_t bits) {
    uint32_t word = (uint32_t)bits;
    float narrow;
    double wide;

    memcpy(&narrow, &word, sizeof narrow);
    memcpy(&wide, &bits, sizeof wide);
    return type == QRES_TYPE_F32 ? (double)narrow : wide;
}

/* The reverse, which rounds for a float32. */
static inline uint64_t qres_float_bits(unsigned type, double value) {
    float narrow = type == QRES_TYPE_F32 ? (float)value : 0;
    uint32_t word;
    uint64_t bits;

    memcpy(&word, &narrow, sizeof word);
    memcpy(&bits, &value, sizeof bits);
    return type == QRES_TYPE_F32 ? word : bits;
}

#endif
