/*
 * swarm_model.h: a global model of a swarm, as clients receive it.
 *
 * Module: swarm/history.
 */
#ifndef QRES_HOST_SWARM_MODEL_H
#define QRES_HOST_SWARM_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/hash.h"
#include "qres/training.h"

struct json;

struct swarm_model {
    const char *swarm; /* its name */
    uint64_t step;
    uint64_t round;
    uint8_t digest[QRES_BLAKE3_SIZE]; /* of the global model, in either view */
    uint32_t members;
    uint64_t contributors[QRES_TRAINING_MEMBERS_MAX]; /* serials, ascending */
    double error; /* NAN: unknown, or 1 and above */
    bool is_converged;
    bool is_certified; /* by a committee */
    bool is_estimate;  /* not computed from the members' updates */
    uint64_t peer;     /* the serial of the node that sent an estimate */
    size_t length;
    const double *weights; /* unless it is certified */

    /* Only in a certified model: */
    const struct qres_training *training;
    const int32_t *coefficients; /* [length] */
    bool is_packed;              /* JSON has the coefficients in base64 */
    uint32_t applied_steps;
    uint32_t parent_height; /* the parent's step plus 1; 0: the initial model */
    double loss;            /* NAN: unknown */
};

/* Adds the fields of a model, except for its values, to an open object. */
void swarm_model_write_summary(const struct swarm_model *model,
                               struct json *json);
/* Adds all fields of `Model` in docs/openapi.json. */
void swarm_model_write(const struct swarm_model *model, struct json *json);

#endif
