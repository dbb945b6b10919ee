/*
 * absent_codes.c: error codes that stand for a missing value, such as -999.9.
 *
 * Module: text/number.
 */
#include "absent_codes.h"

#include <math.h>

#define LAST_EXTREME (ABSENT_EXTREME_COUNT - 1)
/* Nearer to zero, a constant may be a reading, such as -5 degrees. */
#define LARGE_MIN 90
#define HUGE_MIN  1e20 /* NetCDF, GRIB and SCPI use such codes */

static bool is_same(double a, double b) {
    return !(a < b) && !(a > b);
}

static void look(struct absent_end *end, double value, bool starts_run) {
    struct absent_extreme *extremes = end->extremes;
    size_t at = end->extreme_count;

    while (at != 0 && !(extremes[at - 1].value < value)) {
        at--;
    }
    if (at < end->extreme_count && is_same(extremes[at].value, value)) {
        extremes[at].count = 2;
        extremes[at].run_count = starts_run ? 2 : extremes[at].run_count;
    } else if (at < ABSENT_EXTREME_COUNT) {
        for (size_t i = LAST_EXTREME; i > at; i--) {
            extremes[i] = extremes[i - 1];
        }
        extremes[at] = (struct absent_extreme){value, 1, 1};
        if (end->extreme_count < ABSENT_EXTREME_COUNT) {
            end->extreme_count++;
        }
    }
}

void absent_look(struct absent *absent, double value) {
    if (isfinite(value)) {
        look(&absent->ends[0], value, !is_same(value, absent->last));
        look(&absent->ends[1], -value, !is_same(value, absent->last));
        absent->last = value;
    }
}

/* Nines or the limit of an integer type, with the point anywhere. */
static bool is_usual_code(double value) {
    static const double codes[] = {9.9,    9.99,   9.999,  9.9999,   9.99999,
                                   3.2767, 3.2768, 6.5535, 2.147484, 4.294967};
    double size = fabs(value);

    if (size < LARGE_MIN || size >= HUGE_MIN) {
        return size >= HUGE_MIN;
    }
    while (size >= 10) {
        size /= 10;
    }
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (fabs(size - codes[i]) < 1e-6) { /* the error of a float32 */
            return true;
        }
    }
    return size > 9.99999;
}

/* False for adjacent states, such as a signal strength of -95 or -94. */
static bool is_isolated(const struct absent_end *end, size_t index) {
    const struct absent_extreme *extreme = &end->extremes[index];

    return index + 1 == end->extreme_count ||
           extreme[1].value - extreme[0].value > fabs(extreme[0].value) / 4;
}

static bool is_code(const struct absent *column, size_t side, size_t index) {
    const struct absent_end *other = &column->ends[1 - side];
    const struct absent_extreme *extremes = column->ends[side].extremes;
    const struct absent_extreme *extreme = &extremes[index];
    /* Then the two ends share no value, and the other's codes can be passed. */
    bool is_varied =
        other->extreme_count == ABSENT_EXTREME_COUNT &&
        extremes[LAST_EXTREME].value < -other->extremes[LAST_EXTREME].value;
    double gap = extreme[1].value - extreme[0].value;
    double range =
        -other->extremes[is_varied ? LAST_EXTREME : 0].value - extreme[1].value;

    if (extreme->value >= 0) {
        return false; /* towards zero lies the idle state of a machine */
    }
    if (is_usual_code(extreme->value)) {
        return gap > (side == 0 ? range / 2 : range);
    }
    if (side == 0 && extreme->value <= -LARGE_MIN) {
        return gap > range && extreme->count == 2;
    }
    /* An exact value that recurs far from noisy ones, unless it is 100 %. */
    return gap > range && extreme->run_count == 2 && is_varied &&
           !is_same(extreme->value, -100);
}

/* Whatever lies beyond a code is not a reading either. */
static void find_codes(struct absent *column, size_t side) {
    struct absent_end *end = &column->ends[side];

    end->code_count = 0;
    for (uint8_t i = 0; i + 1 < end->extreme_count; i++) {
        if (is_isolated(end, i) && is_code(column, side, i)) {
            end->code_count = (uint8_t)(i + 1);
        }
    }
}

static void share_codes(const struct absent_end *from, struct absent_end *to) {
    for (size_t i = 0; i < from->code_count; i++) {
        size_t next = to->code_count;

        if (next < to->extreme_count && next < LAST_EXTREME &&
            is_same(to->extremes[next].value, from->extremes[i].value) &&
            is_isolated(to, next)) {
            to->code_count++;
        }
    }
}

void absent_decide(struct absent *columns, size_t count) {
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < count; i++) {
            find_codes(&columns[i], side);
        }
        for (size_t i = 0; i < count; i++) {
            const struct absent_end *end = &columns[i].ends[side];

            for (size_t k = 0; k < count && end->code_count != 0; k++) {
                share_codes(end, &columns[k].ends[side]);
            }
        }
    }
}

void absent_suspect(struct absent *column) {
    for (size_t side = 0; side < 2; side++) {
        struct absent_end *end = &column->ends[side];

        find_codes(column, side);
        for (uint8_t i = end->code_count;
             i < end->extreme_count && i < LAST_EXTREME; i++) {
            double value = end->extremes[i].value;

            if (value < 0 && is_usual_code(value) && is_isolated(end, i)) {
                end->code_count = (uint8_t)(i + 1);
            }
        }
    }
}

static bool is_beyond(const struct absent_end *end, double value) {
    return end->code_count != 0 &&
           value <= end->extremes[end->code_count - 1].value;
}

bool absent_is(const struct absent *absent, double value) {
    return is_beyond(&absent->ends[0], value) ||
           is_beyond(&absent->ends[1], -value);
}
