/*
 * text_number_private.h: declarations that only this module uses.
 *
 * Module: text/number.
 */
#ifndef QRES_HOST_TEXT_NUMBER_PRIVATE_H
#define QRES_HOST_TEXT_NUMBER_PRIVATE_H

#include "digits.h"

/* ==== Digits (digits.c) =================================================== */

/* d.ddd * 10^exponent */
struct qres_digits {
    bool negative;
    int exponent;
    unsigned count;                  /* 1..QRES_DIGITS_MAX */
    char digit[QRES_DIGITS_MAX + 1]; /* not terminated */
};

/* Rounded to `count` digits (1..17), exactly, ties to even; the value is a
 * finite float64. */
void qres_digits_round(struct qres_digits *digits, double value,
                       unsigned count);
/*
 * The digits of the fewest-digits name of a float64, or with `narrow` of the
 * float32 that the value is: the value rounded to 15, 16 or 17 (6 to 9)
 * digits, whichever first gives the value back.
 */
void qres_digits_shortest(struct qres_digits *digits, double value,
                          bool narrow);
/* Digits of an integer mantissa times 10^power. */
void qres_digits_integer(struct qres_digits *digits, uint64_t mantissa,
                         int power);

/* ==== Number (number.c) =================================================== */

#define QRES_NUMBER_TEXT_MAX   64 /* longer cells are no numbers */
#define QRES_NUMBER_DIGITS_MAX 19 /* of the mantissa: it fits 64 bits */

/* ==== Shortest decimals (shortest.c) ====================================== */

/* The magnitude of a finite float: mantissa * 2^exponent. */
struct qres_binary {
    uint64_t mantissa;
    int exponent;
    bool edge; /* the gap below is half the gap above */
};

/* With `narrow` as the float32 that the value is. */
struct qres_binary qres_binary_split(double value, bool narrow);

#endif
