/*
 * number.h: the text of numbers, taken apart and put together.
 *
 * Module: text/number. Spec: spec/table.md 3.
 */
#ifndef QRES_NUMBER_H
#define QRES_NUMBER_H

#include "qres/fix.h"
#include "table.h"

#define QRES_NUMBER_TEXT_MAX   64 /* longer cells are no numbers */
#define QRES_NUMBER_DIGITS_MAX 19 /* of the mantissa: it fits 64 bits */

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
size_t qres_ulp_text_write(const struct qres_shape *shape, uint64_t bits,
                           int nudge, uint8_t *out);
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
