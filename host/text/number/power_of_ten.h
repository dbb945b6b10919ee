/*
 * power_of_ten.h: powers of ten that do not depend on the C library's pow().
 *
 * Module: text/number.
 */
#ifndef QRES_POWER_OF_TEN_H
#define QRES_POWER_OF_TEN_H

/* 10^exponent; correctly rounded from 10^-22 to 10^22. */
static inline double qres_power_of_ten(int exponent) {
    double power = 1;

    for (int left = exponent < 0 ? -exponent : exponent; left != 0; left--) {
        power *= 10;
    }
    return exponent < 0 ? 1 / power : power;
}

#endif
