/*
 * watch_absent.c: numbers that stand for a missing value, such as -9999.
 *
 * Host room: watch.
 */
#include "watch_absent.h"

#include <math.h>

#define LEAST 90 /* nearer to zero it may be a value: -5 degrees */

static void look(struct absent *absent, double value) {
    if (absent->values == 0) {
        *absent = (struct absent){.low = value,
                                  .next_low = HUGE_VAL,
                                  .next_high = -HUGE_VAL,
                                  .high = value,
                                  .values = 1};
    }
    if (value < absent->low) {
        absent->next_low = absent->low;
        absent->low = value;
        absent->lows = 0;
    } else if (value > absent->low && value < absent->next_low) {
        absent->next_low = value;
    }
    if (value > absent->high) {
        absent->next_high = absent->high;
        absent->high = value;
        absent->highs = 0;
    } else if (value < absent->high && value > absent->next_high) {
        absent->next_high = value;
    }
    absent->lows += !(value > absent->low);
    absent->highs += !(value < absent->high);
}

void absent_look(struct absent *absent, const double *values, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (isfinite(values[i])) {
            look(absent, values[i]);
        }
    }
}

static bool is_same(double a, double b) {
    return !(a < b) && !(a > b);
}

static bool is_nines(double value) {
    static const double nines[] = {999,   9999,  99999,  999999, 99.9,
                                   99.99, 999.9, 9999.9, 99999.9};

    for (size_t i = 0; i < sizeof nines / sizeof nines[0]; i++) {
        if (is_same(value, nines[i])) {
            return true;
        }
    }
    return false;
}

static bool is_far_low(const struct absent *column) {
    return column->lows >= 2 && column->low <= -LEAST &&
           floor(column->low) >= column->low &&
           column->next_low - column->low > column->high - column->next_low;
}

static bool is_far_high(const struct absent *column) {
    return column->highs >= 2 && is_nines(column->high) &&
           column->high - column->next_high > column->next_high - column->low;
}

void absent_decide(struct absent *columns, size_t count) {
    for (size_t i = 0; i < count; i++) {
        bool low = columns[i].values != 0 && is_far_low(&columns[i]);
        bool high = columns[i].values != 0 && is_far_high(&columns[i]);

        for (size_t k = 0; (low || high) && k < count; k++) {
            columns[k].has_low |=
                low && is_same(columns[k].low, columns[i].low);
            columns[k].has_high |=
                high && is_same(columns[k].high, columns[i].high);
        }
    }
}

bool absent_is(const struct absent *absent, double value) {
    return (absent->has_low && is_same(value, absent->low)) ||
           (absent->has_high && is_same(value, absent->high));
}
