/*
 * qres/averager.h: federated averaging of an application's own model.
 *
 * Module: swarm. Spec: spec/vector.md.
 *
 * An averager accompanies a node (qres/swarm.h) of a vector swarm. The
 * application submits its weights, and the averager publishes them, in shards
 * if necessary, and computes the global model from the node's window:
 *
 *     qres_averager_submit(averager, weights, count, 16, QRES_ERROR_UNKNOWN);
 *     do {
 *         wait for the next event;
 *         qres_averager_prepare(averager, &config, &parts, event.now_us);
 *         qres_node_handle(&node, &parts, &event, &outlet);
 *         events = qres_averager_update(averager, &node, &parts,
 *                                       outlet.store_size);
 *     } while ((events & QRES_AVERAGER_INCLUDED) == 0);
 *     global = qres_averager_weights(averager);
 *
 * No function allocates. One averager must not be used by two threads at once.
 */
#ifndef QRES_AVERAGER_H
#define QRES_AVERAGER_H

#include "qres/aggregate.h"
#include "qres/monitor.h"
#include "qres/swarm.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_ERROR_UNKNOWN UINT16_MAX /* not reported, or 1 and above */

/* The progress of the weights that were submitted last. */
enum qres_submission {
    QRES_SUBMISSION_NONE,
    QRES_SUBMISSION_PENDING,   /* waits for a step in which it can be signed */
    QRES_SUBMISSION_PUBLISHED, /* waits for a confirmed global model */
    QRES_SUBMISSION_INCLUDED   /* a global model has included it */
};

/* The flags that qres_averager_update() returns. */
enum qres_averager_event {
    QRES_AVERAGER_MODEL = 1,    /* there is a new global model */
    QRES_AVERAGER_INCLUDED = 2, /* it is the first to include the submission */
    QRES_AVERAGER_CONVERGED = 4 /* its error has fallen below 0.01 */
};

/* A member whose vector is part of the global model. */
struct qres_contributor {
    uint64_t author; /* serial of its certificate */
    uint64_t step;   /* in which it published that vector */
    uint32_t factor; /* by which its offset is clipped; QRES_UNCLIPPED: not */
    uint32_t reserved;
};

/* A global model. Members with equal digests have equal weights. */
struct qres_global_model {
    uint64_t step;  /* of its newest update */
    uint64_t round; /* the last of that step */
    uint8_t digest[QRES_BLAKE3_SIZE];
    uint16_t members;     /* contributors; 0: there is no global model yet */
    uint16_t error;       /* trimmed mean of the reported errors, Q0.16 */
    uint8_t fraction;     /* weights are in units of 2^-fraction, 16 to 40 */
    uint8_t is_converged; /* 1: the error is below 0.01 */
    uint8_t reserved[2];
};

/*
 * An averager in the caller's memory of qres_averager_size() bytes, aligned to
 * 8. It has no pointers, so a byte copy is a snapshot. The caller may read the
 * first four fields, and set `is_storm` and `monitor.is_fixed`.
 */
struct qres_averager {
    struct qres_global_model model; /* the newest one that peers confirmed */
    struct qres_monitor monitor;    /* chooses the scale of submissions */
    uint8_t submission;             /* enum qres_submission */
    uint8_t is_storm; /* 1: publish in Q8.8 if the policy allows it */

    uint16_t error; /* of the submission */
    struct qres_swarm_policy policy;
    uint64_t round;          /* the last one that was prepared, plus 1 */
    uint64_t first_step;     /* in which the submission was published in full */
    uint64_t rated_step;     /* reputation covers the steps before this one */
    uint8_t state_digest[8]; /* of the window that was last evaluated */
    uint8_t members_hash[16]; /* of the updates in `model` */
    uint8_t signed_shards;    /* in the current step */
    uint8_t is_publishing;    /* the submission, in the current step */
    uint8_t is_offered;       /* a shard, in the current round */
    uint8_t reserved[5];
    /* contributors, weights and scratch memory follow */
};

/* Returns the bytes of an averager: 8 per weight, and about 30 per member. */
QRES_API size_t qres_averager_size(const struct qres_swarm_policy *policy);

/*
 * Initialises an averager in qres_averager_size() bytes. `policy` is copied,
 * and must be that of a vector swarm: qres_policy_length() is not 0.
 */
QRES_API void qres_averager_init(struct qres_averager *averager,
                                 const struct qres_swarm_policy *policy);

/*
 * Submits the application's weights, replacing any earlier submission. They are
 * published in the next step, and in each step after it until a global model
 * includes them. The node signs at most one update per round, however often
 * this is called.
 *
 *   weights   in  [count]  copied
 *   fraction  in           the weights are in units of 2^-fraction, 0 to 62
 *   error     in           the model's error, Q0.16, or QRES_ERROR_UNKNOWN
 *
 * Returns 0, QRES_E_ARG if `count` is not the length in the policy or
 * `fraction` is out of range, or QRES_E_RANGE if the norm exceeds the limit in
 * the policy. On error the averager is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_averager_submit(struct qres_averager *averager, const int32_t *weights,
                     size_t count, unsigned fraction, uint16_t error);

/*
 * Call before every step of the node. Sets `config->relays` and `parts->model`,
 * which then points into the averager.
 */
QRES_API void qres_averager_prepare(struct qres_averager *averager,
                                    struct qres_node_config *config,
                                    struct qres_node_parts *parts,
                                    uint64_t now_us);

/*
 * Call after every step of the node, with the step's `store_size`. Uses
 * `parts->work` as scratch memory. Returns a set of enum qres_averager_event.
 */
QRES_API unsigned qres_averager_update(struct qres_averager *averager,
                                       const struct qres_node *node,
                                       const struct qres_node_parts *parts,
                                       uint32_t store_size);

/*
 * Returns the weights of `averager->model`. The averager owns them, and they
 * change only with a new model.
 */
QRES_API const int32_t *
qres_averager_weights(const struct qres_averager *averager);

/* Returns that model's `members` contributors, the most recent first. */
QRES_API const struct qres_contributor *
qres_averager_contributors(const struct qres_averager *averager);

/*
 * Rates the contributors by how far their updates were clipped, and computes
 * the node's local view: the mean of the clipped updates, weighted by
 * reputation and freshness. The global model never depends on either. Call it
 * only directly after qres_averager_update() has reported a new model.
 *
 *   reputation  inout            zeroed at first
 *   view        out    [length]  in the unit of the global model
 */
QRES_API void qres_averager_view(struct qres_averager *averager,
                                 const struct qres_node_parts *parts,
                                 struct qres_reputation *reputation,
                                 int32_t *view);

/* The buffer size for qres_averager_save(), in bytes. */
#define QRES_AVERAGER_SAVED_SIZE(length, members)                              \
    (89 + 20 * (size_t)(members) + 4 * (size_t)(length))

/*
 * Writes the global model for storage (qres/store.h). Peers cannot supply it
 * again once the updates that it was computed from have expired.
 *
 *   out  out  QRES_AVERAGER_SAVED_SIZE(length, policy.authors) bytes
 *
 * Returns the size, or 0 if there is no model.
 */
QRES_API size_t qres_averager_save(const struct qres_averager *averager,
                                   uint8_t *out);

/*
 * Restores a saved global model after qres_averager_init(). Returns 0, or
 * QRES_E_DATA, leaving the averager unchanged, if it is malformed or belongs to
 * another swarm. The storage must detect corruption.
 */
QRES_MUST_CHECK QRES_API int
qres_averager_restore(struct qres_averager *averager, const uint8_t *in,
                      size_t size);

#ifdef __cplusplus
}
#endif

#endif
