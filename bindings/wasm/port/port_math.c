/*
 * port_math.c: log2 and exp2 without the 4 KB of tables of wasi-libc.
 *
 * Bindings: wasm. The relative error is below 1e-15. Only the sensor
 * comparison calls these functions; no stored byte depends on them.
 */
#include <math.h>

#define LN_2         0.6931471805599453
#define LOG10_2      0.3010299956639812
#define TERM_COUNT   18   /* ln(2)^18 / 18! is below 2^-61 */
#define EXPONENT_MAX 2000 /* gives infinity or zero */

double log2(double value) {
    return log10(value) / LOG10_2;
}

double exp2(double value) {
    double whole = floor(value);
    double sum = 1;

    if (!(fabs(value) < EXPONENT_MAX)) {
        return value < 0 ? 0 : value * HUGE_VAL;
    }
    for (int i = TERM_COUNT; i > 0; i--) {
        sum = 1 + sum * (value - whole) * LN_2 / i;
    }
    return ldexp(sum, (int)whole);
}
