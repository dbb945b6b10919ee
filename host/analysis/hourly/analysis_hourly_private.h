/*
 * analysis_hourly_private.h: declarations that only this module uses.
 *
 * Module: analysis/hourly. Other modules include analysis_hourly.h.
 */
#ifndef QRES_HOST_ANALYSIS_HOURLY_PRIVATE_H
#define QRES_HOST_ANALYSIS_HOURLY_PRIVATE_H

#include "analysis_hourly.h"

/* ==== Forecast model (forecast_model.c) =================================== */

/* An hour from which forecasts are made, with what was known in that hour. */
struct forecast_origin {
    double value; /* NAN: the hour has none */
    double scale; /* the recent mean absolute step; 0: no inputs */
    /* (The value k hours earlier - value) / scale; NAN: unknown. */
    float past[FORECAST_LOOKBACK + 1];
    float means[2]; /* of `past` over 24 and 48 hours */
    bool is_constant;
    bool has_jump; /* a spike or a change of level dominates the scale */
};

/* Describes hour `index` of hourly values, from it and earlier hours only. */
void forecast_origin_init(struct forecast_origin *origin, const double *values,
                          size_t index);

/* The predicted change over `hours` hours, in units of the origin's scale. */
double forecast_model_predict(const double weights[FORECAST_INPUT_COUNT],
                              const struct forecast_origin *origin,
                              unsigned hours);

/* Whether the origin has inputs and the value `hours` later is known. */
bool forecast_model_has_example(const struct forecast_origin *origin,
                                unsigned hours);

/*
 * Fits the weights of one horizon to `count` consecutive hours. Returns false
 * if they hold fewer than FORECAST_EXAMPLES_MIN examples or have no solution.
 */
bool forecast_model_fit(const struct forecast_origin *origins, size_t count,
                        unsigned hours, double weights[FORECAST_INPUT_COUNT]);

/* ==== Forecast blend (forecast_blend.c) =================================== */

#define FORECAST_TEST_HOURS 672 /* the last four weeks */
#define FORECAST_TESTS_MIN  12  /* for a blend or an interval */

/* The forecasts of one hour, all made the same number of hours before it. */
struct forecast_target {
    double parts[FORECAST_PART_COUNT]; /* by method; NAN: it has none */
    double actual;                     /* NAN: missing, or in the future */
    bool is_fixed; /* this hour of day had one value throughout the week */
};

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

/* ==== Fleet weights (fleet_weights.c) ===================================== */

#define FLEET_WEIGHTS_FILE "forecast.json"

/* Returns 0, QRES_E_FOUND without a file, QRES_E_DATA or an I/O error. */
int fleet_weights_read(struct fleet_weights *weights, const char *state,
                       struct fault *fault);

#endif
