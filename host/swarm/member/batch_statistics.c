/*
 * batch_statistics.c: the scale on which a swarm averages means and variances.
 *
 * Module: swarm/member. Spec: spec/projection.md 5.
 *
 * All factors are powers of two, so fused multiply-add changes no result.
 */
#include <math.h>

#include "model_array.h"

#define STATISTIC_VALUE_MAX 0x1p128
#define STATISTIC_LEVEL_MAX 150

static double knee_of(enum array_role role) {
    return role == ARRAY_VARIANCE ? 0x1p-20 : 16;
}

static double octaves_per_unit(enum array_role role) {
    return role == ARRAY_VARIANCE ? 16 : 1;
}

static double clamp_statistic(enum array_role role, double value, double max) {
    return fmin(fmax(value, role == ARRAY_VARIANCE ? 0 : -max), max);
}

static double in_knees(enum array_role role, double value) {
    return clamp_statistic(role, value, STATISTIC_VALUE_MAX) / knee_of(role);
}

static double to_level(double x) {
    int exponent;
    double fraction = frexp(fabs(x) + 1, &exponent);

    return copysign(2 * fraction + (exponent - 2), x);
}

double batch_statistic_rebuild(enum array_role role, double initial,
                               double offset) {
    double sum =
        to_level(in_knees(role, initial)) + offset * octaves_per_unit(role);
    double level = clamp_statistic(role, sum, STATISTIC_LEVEL_MAX);
    double octave;
    double fraction = modf(fabs(level), &octave);
    double size = (ldexp(1 + fraction, (int)octave) - 1) * knee_of(role);

    return offset == 0 ? initial : copysign(size, level);
}

double batch_statistic_change(enum array_role role, double initial, double base,
                              double trained) {
    double before = in_knees(role, base);
    double after = in_knees(role, trained);
    double change = to_level(after) - to_level(before);

    /*
     * Tangents cancel at the members' arithmetic mean. Levels would cancel at
     * the geometric mean, which one member with a constant channel pulls to 0.
     */
    if (role == ARRAY_VARIANCE && base != initial) {
        change = fmin(ldexp(after - before, -ilogb(before + 1)),
                      fmax(change, 0) + 1);
    }
    return change / octaves_per_unit(role);
}
