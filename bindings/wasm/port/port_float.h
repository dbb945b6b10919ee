/*
 * port_float.h: the digits of a float, all of them.
 *
 * Bindings: wasm.
 */
#ifndef QRES_PORT_FLOAT_H
#define QRES_PORT_FLOAT_H

#include <stdint.h>

#define FLOAT_DIGITS_MAX 800 /* 2^-1074 times 2^54 has 767 */

/* 0.d1d2d3... * 10^exponent, d1 not 0; without digits: 0. */
struct float_digits {
    int exponent;
    int count;
    uint8_t digit[FLOAT_DIGITS_MAX]; /* 0..9 */
};

/* Of mantissa * 2^exponent, exponent from -1075 to 1023. */
void float_expand(struct float_digits *digits, uint64_t mantissa, int exponent);
/* Leaves the `count` first, rounded to the nearest, halves to even. */
void float_round(struct float_digits *digits, int count);
/* Reads an optional sign and digits. Saturates below one million. */
int float_read_integer(const char **text);

#endif
