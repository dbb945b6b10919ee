/*
 * forecaster.h: forecasts of hourly values, by the method that tests best.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 4 and 5.
 */
#ifndef QRES_FORECASTER_H
#define QRES_FORECASTER_H

#include "fault.h"
#include "forecast_blend.h"

#define FORECAST_HISTORY_MIN  24        /* hours with a value, to forecast */
#define FORECAST_HISTORY_MAX  (90 * 24) /* older hours are ignored */
#define FORECAST_SHARING_MIN  (14 * 24) /* hours with a value, to submit */
#define FORECAST_EVIDENCE_MIN 72        /* test forecasts, to verify a method */

/* For each horizon, its weights and the logarithm of its error quantile. */
#define FORECAST_HORIZON_LENGTH 10
#define FORECAST_VECTOR_LENGTH  240

struct forecast_fleet {
    const double *vector; /* [FORECAST_VECTOR_LENGTH]; NULL: there is none */
    /* It was fitted to this quantity, so it is used until it tests badly. */
    bool is_trusted;
};

/* The forecast for one horizon. */
struct forecast_point {
    struct forecast_blend blend;
    double low; /* the ends of the 90 % interval */
    double high;
    /* Mean absolute errors in the tests; persistence has 1. NAN: untested. */
    double own_error;
    double fleet_error;
    unsigned tests;   /* forecasts of past hours that were compared */
    bool is_verified; /* the choice rests on FORECAST_EVIDENCE_MIN tests */
};

struct forecaster {
    struct forecast_origin *origins; /* [count]; the last is the present */
    double *errors;                  /* scratch memory */
    struct forecast_blender *blender;
    double floor; /* of forecasts: 0, or -INFINITY after a negative value */
    size_t count;
    size_t known; /* hours with a value */
};

/*
 * Prepares forecasts from the last of `count` consecutive hourly values, which
 * must be known. Missing hours are NAN.
 *
 * Returns 0, QRES_E_STATE with fewer than FORECAST_HISTORY_MIN values, or
 * QRES_E_MEMORY. Call forecaster_free() in any case.
 */
int forecaster_init(struct forecaster *forecaster, const double *values,
                    size_t count, struct fault *fault);
void forecaster_free(struct forecaster *forecaster);

/* Forecasts 1 to FORECAST_HOURS_MAX hours ahead. */
void forecaster_predict(struct forecaster *forecaster,
                        const struct forecast_fleet *fleet, unsigned hours,
                        struct forecast_point *point);

/*
 * Fits the vector that a member submits to a forecast swarm. Returns 0, or
 * QRES_E_STATE if the history is too short, too sparse or constant.
 */
int forecaster_fit_vector(struct forecaster *forecaster,
                          double vector[FORECAST_VECTOR_LENGTH],
                          struct fault *fault);

#endif
