/*
 * fleet_weights.h: the global model of a forecast swarm in a state directory.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 7. The recorder writes
 * the file, and forecasts read it whether or not the recorder is running.
 */
#ifndef QRES_FLEET_WEIGHTS_H
#define QRES_FLEET_WEIGHTS_H

#include "hourly_series.h"

#define FLEET_WEIGHTS_FILE "forecast.json"

struct fleet_weights {
    char swarm[HOURLY_NAME_SIZE];
    /* What this node contributes or will contribute to the swarm. */
    char stream[HOURLY_NAME_SIZE]; /* "": it records none */
    char column[HOURLY_NAME_SIZE]; /* "": the first one with numbers */
    char digest[65];               /* hexadecimal */
    int64_t time_s;                /* when the model was completed */
    unsigned members;
    double vector[FORECAST_VECTOR_LENGTH];
};

/* Replaces the file atomically and durably. Returns 0 or an I/O error. */
int fleet_weights_write(const struct fleet_weights *weights, const char *state,
                        struct fault *fault);

/* Returns 0, QRES_E_FOUND without a file, QRES_E_DATA or an I/O error. */
int fleet_weights_read(struct fleet_weights *weights, const char *state,
                       struct fault *fault);

#endif
