/*
 * forecast_model.h: the inputs and the linear model of one forecast horizon.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 2 and 3.
 */
#ifndef QRES_FORECAST_MODEL_H
#define QRES_FORECAST_MODEL_H

#include <stdbool.h>
#include <stddef.h>

#define FORECAST_HOURS_MAX    24 /* horizons */
#define FORECAST_INPUT_COUNT  9
#define FORECAST_LOOKBACK     48 /* hours */
#define FORECAST_EXAMPLES_MIN 48 /* for a fit */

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

#endif
