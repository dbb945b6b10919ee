/*
 * forecast_blend.h: seasonal rules, and weighted means of several methods.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 5.2 to 5.4.
 */
#ifndef QRES_FORECAST_BLEND_H
#define QRES_FORECAST_BLEND_H

#include "forecast_model.h"

#define FORECAST_TEST_HOURS 672 /* the last four weeks */
#define FORECAST_TESTS_MIN  12  /* for a blend or an interval */

/* Among methods that test equally well, the earlier one is preferred. */
enum forecast_method {
    FORECAST_PERSISTENCE,
    FORECAST_OWN,
    FORECAST_FLEET,
    FORECAST_WEEKLY_MEDIAN,
    FORECAST_DAILY_MEDIAN,
    FORECAST_LAST_WEEK,
    FORECAST_YESTERDAY,
    FORECAST_DAILY_PROFILE,
    FORECAST_WEEKLY_CHANGE,
    FORECAST_DAILY_CHANGE,
    FORECAST_COMBINED /* of those above */
};

#define FORECAST_PART_COUNT ((size_t)FORECAST_COMBINED)

/* The forecasts of one hour, all made the same number of hours before it. */
struct forecast_target {
    double parts[FORECAST_PART_COUNT]; /* by method; NAN: it has none */
    double actual;                     /* NAN: missing, or in the future */
    bool is_fixed; /* this hour of day had one value throughout the week */
};

struct forecast_blend {
    double shares[FORECAST_PART_COUNT]; /* their sum is 1 */
    double value;
    double radius; /* of the 90 % interval */
    double error;  /* in the tests; persistence has 1. NAN: undefined */
    unsigned tests;
    enum forecast_method method;
};

struct forecast_blender;

/* Copies `count` hourly values. Returns NULL without memory; use free(). */
struct forecast_blender *forecast_blender_new(const double *values,
                                              size_t count);

/*
 * Starts a horizon. Returns the targets, indexed by the hour of their origin,
 * to which the caller adds the forecasts of the models.
 */
struct forecast_target *forecast_blender_start(struct forecast_blender *blender,
                                               unsigned hours);

/*
 * Finds the blend that tests best, or keeps `incumbent` if it is about as good.
 * Returns false with fewer than FORECAST_TESTS_MIN tests.
 */
bool forecast_blender_choose(struct forecast_blender *blender,
                             enum forecast_method incumbent,
                             struct forecast_blend *blend);

/* The error of rank 0.9 (count + 1), as in conformal prediction. Sorts them. */
double forecast_error_quantile(double *errors, size_t count);

#endif
