/*
 * member_vector.c: converts submissions to fixed point and runs the averager.
 *
 * Module: swarm/member. Spec: spec/vector.md.
 */
#include "fault.h"
#include "host_member.h"
#include "swarm_member_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#define FRACTION_MAX 62      /* of qres_averager_submit() */
#define VALUE_BITS   30      /* of the largest weight in fixed point */
#define WEIGHT_MAX   32767.0 /* that an update can carry */

bool member_vector_open(struct member_vector *vector,
                        const struct qres_swarm_policy *policy) {
    size_t length = qres_policy_length(policy);

    if (length == 0) {
        return true;
    }
    vector->averager = malloc(qres_averager_size(policy));
    vector->view = calloc(length, sizeof *vector->view);
    vector->scratch = calloc(length, sizeof *vector->scratch);
    if (vector->averager == NULL || vector->view == NULL ||
        vector->scratch == NULL) {
        return false;
    }
    qres_averager_init(vector->averager, policy);
    return true;
}

void member_vector_close(struct member_vector *vector) {
    free(vector->averager);
    free(vector->view);
    free(vector->scratch);
}

static int refuse_norm(double norm, double limit, struct fault *fault) {
    return fault_set(fault, QRES_E_RANGE,
                     "the Euclidean norm of the weights is %.9g, above the "
                     "swarm's limit of %.9g; scale the weights down, or create "
                     "the swarm with a larger --norm",
                     norm, limit);
}

/* Validates the weights, and finds their norm and largest magnitude. */
static int measure(const double *weights, size_t count, double limit,
                   double *norm, double *largest, struct fault *fault) {
    size_t at = 0;

    *norm = 0;
    for (size_t i = 0; i < count; i++) {
        if (!isfinite(weights[i])) {
            return fault_set(fault, QRES_E_ARG,
                             "weights[%zu] is %s: expected a finite number; "
                             "check whether training has diverged",
                             i, isnan(weights[i]) ? "NaN" : "infinite");
        }
        *norm = hypot(*norm, weights[i]);
        at = fabs(weights[i]) > fabs(weights[at]) ? i : at;
    }
    *largest = fabs(weights[at]);
    /* Weights that the caller has clipped to the limit must pass. */
    if (*norm > limit * (1 + 1e-6)) {
        return refuse_norm(*norm, limit, fault);
    }
    if (*largest > WEIGHT_MAX) {
        return fault_set(fault, QRES_E_RANGE,
                         "weights[%zu] is %.9g: expected -32767 to 32767; "
                         "scale the weights down",
                         at, weights[at]);
    }
    return QRES_OK;
}

/* Rounds up, so that an error of 0.01 does not count as converged. */
uint16_t member_encode_error(double error) {
    double units = ceil(error * 65536);

    return units < QRES_ERROR_UNKNOWN ? (uint16_t)units : QRES_ERROR_UNKNOWN;
}

double member_decode_error(uint16_t error) {
    return error == QRES_ERROR_UNKNOWN ? (double)NAN : error / 65536.0;
}

int member_vector_submit(struct member_vector *vector, const double *weights,
                         size_t count, double error, struct fault *fault) {
    struct qres_averager *averager = vector->averager;
    uint32_t length = qres_policy_length(&averager->policy);
    double limit = averager->policy.norm / 65536.0;
    double norm = 0;
    double largest = 0;
    double shrink;
    uint32_t vanished = 0;
    int fraction;

    if (count != length) {
        return fault_set(fault, QRES_E_ARG,
                         "wrong number of weights: expected %" PRIu32
                         " (the swarm's --vector), got %zu",
                         length, count);
    }
    if (error < 0 || isinf(error)) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid error %g: expected a finite number, 0 or "
                         "more; omit it if it is unknown",
                         error);
    }
    if (measure(weights, count, limit, &norm, &largest, fault) != QRES_OK) {
        return fault->result;
    }
    shrink = norm > limit ? limit / norm : 1;
    (void)frexp(largest, &fraction);
    fraction = VALUE_BITS - fraction;
    fraction = fraction < FRACTION_MAX ? fraction : FRACTION_MAX;
    for (size_t i = 0; i < count; i++) {
        /* Rounding towards 0 cannot increase the norm. */
        vector->scratch[i] = (int32_t)ldexp(weights[i] * shrink, fraction);
        vanished += vector->scratch[i] == 0 && weights[i] != 0;
    }
    if (qres_averager_submit(averager, vector->scratch, count,
                             (unsigned)fraction,
                             member_encode_error(error)) != QRES_OK) {
        return refuse_norm(norm, limit, fault);
    }
    vector->submissions++;
    vector->vanished = vanished + averager->monitor.zeros;
    return QRES_OK;
}

unsigned member_vector_update(struct member_vector *vector,
                              const struct qres_node *node,
                              const struct qres_node_parts *parts,
                              uint32_t store_size,
                              struct qres_reputation *reputation) {
    unsigned events =
        vector->averager == NULL
            ? 0
            : qres_averager_update(vector->averager, node, parts, store_size);

    if (events != 0) {
        qres_averager_view(vector->averager, parts, reputation, vector->view);
        vector->is_unsaved = true;
    }
    return events;
}

size_t member_vector_pack(struct member_vector *vector,
                          uint8_t out[MEMBER_VECTOR_PACKED_MAX]) {
    size_t length;
    size_t size;

    if (!vector->is_unsaved) {
        return 0;
    }
    vector->is_unsaved = false;
    length = qres_policy_length(&vector->averager->policy);
    size = qres_averager_save(vector->averager, out);
    for (size_t i = 0; i < length; i++) {
        qres_store32(out + size + 4 * i, (uint32_t)vector->view[i]);
    }
    return size + 4 * length;
}

void member_vector_unpack(struct member_vector *vector, const uint8_t *in,
                          size_t size) {
    size_t length = vector->averager == NULL
                        ? 0
                        : qres_policy_length(&vector->averager->policy);

    if (length == 0 || size <= 4 * length ||
        qres_averager_restore(vector->averager, in, size - 4 * length) !=
            QRES_OK) {
        return;
    }
    in += size - 4 * length;
    for (size_t i = 0; i < length; i++) {
        vector->view[i] = qres_int32(qres_load32(in + 4 * i));
    }
}
