/*
 * qres/training.h: the training policy of a committee swarm.
 *
 * Module: trust. Spec: spec/protocol.md 1.1.
 *
 * No function allocates, and all are thread-safe if the signer is.
 */
#ifndef QRES_TRAINING_H
#define QRES_TRAINING_H

#include "qres/trust.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_TRAINING_SIZE         160 /* bytes of a signed training policy */
#define QRES_TRAINING_SEATS_MIN    4   /* of policy.fleet, unless f is 0 */
#define QRES_TRAINING_MEMBERS_MAX  256
#define QRES_TRAINING_FAULTS_MAX   10
#define QRES_TRAINING_DATAGRAM_MIN 256 /* lower limit of policy.datagram */

#define QRES_CHAINED_PERIOD_MIN_US 50000 /* lower limit of policy.period_us */

/*
 * As training.coefficients: one coefficient per weight, up to the limit below.
 * Only the policies of `qres swarm create` can have this value.
 */
#define QRES_COEFFICIENTS_ALL          0xffff
#define QRES_TRAINING_COEFFICIENTS_MAX 1048576

/* A chained policy can have this change_bits, which then applies to results. */
#define QRES_PRECISE_BITS 24
/* Under an extended policy: changes and coefficients are IEEE 754 binary64. */
#define QRES_EXACT_BITS 64
/*
 * Under an extended, trusting policy: members mask their changes in groups, and
 * results have QRES_PRECISE_BITS. Only qresd can contribute to such a swarm.
 */
#define QRES_MASKED_BITS         32
#define QRES_MASKED_DATAGRAM_MIN 1200 /* lower limit of policy.datagram */
#define QRES_MASKED_NORM_MAX     (INT32_MAX - 15)

/* The most weights of a policy with QRES_PROJECTION_ARRAYS. */
#define QRES_TRAINING_WEIGHTS_MAX 67108864

#define QRES_METRICS_MAX 8 /* upper limit of qres_policy_metrics() */

/* With 0, the library is smaller, and an extended policy is unsupported. */
#ifndef QRES_HAVE_EXTENDED_POLICY
#ifdef QRES_SMALL
#define QRES_HAVE_EXTENDED_POLICY 0
#else
#define QRES_HAVE_EXTENDED_POLICY 1
#endif
#endif

/* How the coefficients relate to the weights: spec/projection.md. */
enum qres_projection_kind {
    QRES_PROJECTION_NONE,  /* they are the weights, which start at 0 */
    QRES_PROJECTION_FIXED, /* seeded buckets and signs */
    /*
     * An exact policy (spec/exact_steps.md): arrays are averaged in their own
     * types. Only qresd can take part. change_bits is 0 or QRES_MASKED_BITS.
     */
    QRES_PROJECTION_ARRAYS
};

/* The model and the parameters of training. The authority signs it. */
struct qres_training {
    uint8_t initial[32];   /* digest of the initial weights and their layout */
    uint8_t seed[16];      /* of the projection */
    uint32_t weights;      /* n, at least K */
    uint32_t gain;         /* applied when projecting a change, Q24.8 */
    uint32_t norm;         /* limit on the L2 norm of a change, in units */
    uint16_t coefficients; /* 1 to QRES_LENGTH_MAX, or QRES_COEFFICIENTS_ALL */
    uint8_t projection;    /* enum qres_projection_kind */
    uint8_t fraction_bits; /* a unit is 2^-fraction_bits; 8 to 30 */
    uint8_t change_bits;   /* per coefficient: 2 to 8, 24, 32 or 64 */
    uint8_t momentum;      /* Q0.8 */
    uint8_t rule;          /* enum qres_rule; unused if is_masked */
    uint8_t faults;        /* f, with 3 f + 1 <= policy.fleet; 0: trusting */
    uint8_t is_masked;     /* 1: updates are means from secure aggregation */
};

/* Returns 1 for an exact policy, whose models travel as payloads. */
static inline int
qres_training_has_payloads(const struct qres_training *training) {
    return QRES_HAVE_EXTENDED_POLICY &&
           training->projection == QRES_PROJECTION_ARRAYS;
}

/* Returns K, the number of coefficients. */
static inline uint32_t
qres_training_coefficients(const struct qres_training *training) {
    if (training->coefficients != QRES_COEFFICIENTS_ALL) {
        return training->coefficients;
    }
    return training->weights < QRES_TRAINING_COEFFICIENTS_MAX ||
                   qres_training_has_payloads(training)
               ? training->weights
               : QRES_TRAINING_COEFFICIENTS_MAX;
}

/* Returns 1 if members mask their changes in fixed groups. */
static inline int
qres_training_has_groups(const struct qres_training *training) {
    return QRES_HAVE_EXTENDED_POLICY &&
           training->change_bits == QRES_MASKED_BITS;
}

/* Under an exact policy with masks, a lane's unit is 2 to the minus this. */
static inline int
qres_training_lane_bits(const struct qres_training *training) {
    return (int)training->gain;
}

/* Returns 1 if members run qres/committee.h instead of qres_node. */
static inline int
qres_policy_is_committee(const struct qres_swarm_policy *policy) {
    return (policy->reserved & QRES_POLICY_COMMITTEE) != 0;
}

/*
 * Returns 1 if updates name their parent model and report a loss, and steps
 * wait for members that are training. Only such a swarm permits f = 0.
 */
static inline int
qres_policy_is_chained(const struct qres_swarm_policy *policy) {
    return (policy->reserved & QRES_POLICY_CHAINED) != 0;
}

/*
 * Returns 1 if members can also abstain, evaluate and report metrics, and steps
 * have a deadline.
 */
static inline int
qres_policy_is_extended(const struct qres_swarm_policy *policy) {
    return QRES_HAVE_EXTENDED_POLICY &&
           (policy->reserved & QRES_POLICY_EXTENDED) != 0;
}

/* Returns 1 if a step begins as soon as the previous one is certified. */
static inline int
qres_policy_has_early_steps(const struct qres_swarm_policy *policy) {
    return QRES_HAVE_EXTENDED_POLICY &&
           (policy->reserved & QRES_POLICY_EARLY_STEPS) != 0;
}

/* Returns the number of named metrics that an update can carry. */
static inline uint32_t
qres_policy_metrics(const struct qres_swarm_policy *policy) {
    return QRES_HAVE_EXTENDED_POLICY
               ? policy->reserved >> QRES_POLICY_METRIC_SHIFT & 15
               : 0;
}

/* The limits of an extended policy. It stores 11 significant bits of each. */
struct qres_policy_limits {
    uint64_t daily_bytes; /* that a member may send; 0: any number */
    uint64_t deadline_s;  /* for training; 0: it follows the usual time */
};

/* Returns the limits, which are 0 unless the policy is extended. */
QRES_API struct qres_policy_limits
qres_policy_get_limits(const struct qres_swarm_policy *policy);

/* Rounds the limits down, and stores them in an extended policy's `norm`. */
QRES_API void qres_policy_set_limits(struct qres_swarm_policy *policy,
                                     struct qres_policy_limits limits);

/* Returns the number of seats, and of contributors, that a step requires. */
static inline uint32_t
qres_training_quorum(const struct qres_training *training,
                     const struct qres_swarm_policy *policy) {
    return training->faults == 0 ? policy->fleet / 2 + 1
                                 : 2u * training->faults + 1;
}

/*
 * Signs a training policy for the swarm of `policy`, which has the option
 * QRES_POLICY_COMMITTEE. Returns 0, or QRES_E_RANGE for a field out of range.
 */
QRES_MUST_CHECK QRES_API int
qres_training_sign(const struct qres_training *training,
                   const struct qres_swarm_policy *policy,
                   const struct qres_signer *authority,
                   uint8_t out[QRES_TRAINING_SIZE]);

/*
 * Parses and verifies a training policy. Returns 0, QRES_E_DATA, QRES_E_VERSION
 * or QRES_E_CHECKSUM. On error `training` is unchanged.
 */
QRES_MUST_CHECK QRES_API int qres_training_read(
    struct qres_training *training, const struct qres_swarm_policy *policy,
    const struct qres_signer *signer, const uint8_t in[QRES_TRAINING_SIZE]);

#ifdef __cplusplus
}
#endif

#endif
