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
#include <string.h>

#include "qres/bits.h"
#include "qres/committee.h"
#include "qres/hash.h"

struct json;

enum { SWARM_METRICS_MAX = 16 }; /* of all evaluations of one model */

struct swarm_metrics {
    struct qres_metric items[SWARM_METRICS_MAX];
    uint32_t count;
};

/* What members reported about a model after it was certified. */
struct swarm_evaluation {
    uint32_t height; /* the step of the last evaluation plus 1; 0: none */
    uint32_t members;
    uint32_t contributors[QRES_TRAINING_MEMBERS_MAX];
    double loss; /* NAN: unknown */
    struct swarm_metrics metrics;
};

struct swarm_model {
    const char *swarm; /* its name */
    uint64_t step;
    uint64_t round;
    uint8_t digest[QRES_BLAKE3_SIZE]; /* of the global model, in either view */
    uint32_t members;
    uint32_t abstained; /* members that counted only for the quorum */
    /* Serials: the `members`, and then the `abstained`, each ascending. */
    uint64_t contributors[QRES_TRAINING_MEMBERS_MAX];
    double error; /* NAN: unknown, or 1 and above */
    bool is_converged;
    bool is_certified; /* by a committee */
    bool is_estimate;  /* not computed from the members' updates */
    uint64_t peer;     /* the serial of the node that sent an estimate */
    size_t length;
    const double *weights; /* unless it is certified */

    /* Only in a certified model: */
    const struct qres_training *training;
    /* [length] int32_t units, or little-endian binary64 if `is_exact` */
    const void *coefficients;
    bool is_exact;
    /*
     * Under an exact policy, `coefficients` is a model of `length` bytes
     * (spec/exact_steps.md 2). Without any bytes, it is the initial model.
     */
    bool has_arrays;
    bool is_packed; /* JSON has the coefficients in base64 */
    uint32_t applied_steps;
    uint32_t parent_height; /* the parent's step plus 1; 0: the initial model */
    double loss;            /* NAN: unknown */
    uint32_t results;       /* applied steps plus evaluations */

    /* Only under an extended policy: */
    bool is_extended;
    /*
     * This is a result that applied no step. Only its digest, coefficients and
     * applied steps are those of the model: see swarm_model_evaluate().
     */
    bool is_evaluation;
    struct swarm_metrics metrics;
    struct swarm_evaluation evaluation;
};

static inline double swarm_binary64(uint64_t bits) {
    double value;

    memcpy(&value, &bits, sizeof value);
    return value;
}

static inline uint64_t swarm_binary64_bits(double value) {
    uint64_t bits;

    memcpy(&bits, &value, sizeof bits);
    return bits;
}

static inline size_t swarm_model_value_size(const struct swarm_model *model) {
    return model->has_arrays ? 1 : model->is_exact ? 8 : 4;
}

/* Returns the bytes of the coefficients of a certified model. */
static inline size_t swarm_model_values_size(const struct swarm_model *model) {
    return model->length * swarm_model_value_size(model);
}

/* Returns a coefficient of a certified model, in weights. */
static inline double swarm_model_value(const struct swarm_model *model,
                                       size_t index) {
    return model->is_exact
               ? swarm_binary64(qres_load64(
                     (const uint8_t *)model->coefficients + 8 * index))
               : ((const int32_t *)model->coefficients)[index] /
                     (double)(1 << model->training->fraction_bits);
}

/* Writes the coefficients in little-endian order. */
void swarm_model_store_values(const struct swarm_model *model, uint8_t *out);

/*
 * Adds an evaluation to its model. Its metrics replace those of the same name.
 * Returns false if the model has this evaluation or a later one already.
 */
bool swarm_model_evaluate(struct swarm_model *model,
                          const struct swarm_model *evaluation);
/* Returns the evaluated model, for a node that has missed its step. */
struct swarm_model swarm_model_infer(const struct swarm_model *evaluation);

/* Adds the fields of a model, except for its values, to an open object. */
void swarm_model_write_summary(const struct swarm_model *model,
                               struct json *json);
/* Adds "evaluation", which may be null. */
void swarm_model_write_evaluation(const struct swarm_model *model,
                                  struct json *json);
/* Adds the fields of `Model` except for its values. */
void swarm_model_write_head(const struct swarm_model *model, struct json *json);
/* Adds all fields of `Model` in docs/openapi.json. */
void swarm_model_write(const struct swarm_model *model, struct json *json);

#endif
