/*
 * column_learner.h: learns and stores a predictor for each column.
 *
 * Module: recorder/monitor.
 */
#ifndef QRES_HOST_COLUMN_LEARNER_H
#define QRES_HOST_COLUMN_LEARNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "qres/mind.h"
#include "state_paths.h"

struct json;
struct settings;

/* ==== Predictor file (predictor_file.c) =================================== */

/* Loads a user's predictor, a gene or a shared library. */

/* Zeroed, it stands for the built-in predictor. */
struct predictor_file {
    const char *path;
    uint8_t *gene; /* [gene_size]; or NULL */
    size_t gene_size;
    uint8_t id[QRES_BLAKE3_SIZE];         /* of the gene, otherwise zeros */
    const struct qres_neuron_ops *neuron; /* or NULL */
    void *library;
    int library_fd; /* open while there is a library */
};

/* ==== Column learner (column_learner.c) =================================== */

/*
 * The model of a trained column or a custom predictor. Spec: spec/mind.md 10.
 * It replaces the compact model of the column's gauge. While a swarm node
 * trains on the column, the state is the node's stream learner, and every
 * sample goes through the node.
 */

#define LEARNER_FIRST     16 /* samples that set a neuron's scale */
#define LEARNER_HEAD_SIZE (5 + QRES_BLAKE3_SIZE)
#define LEARNER_SAVED_MAX (LEARNER_HEAD_SIZE + QRES_MIND_PACKED_MAX)

/* What a swarm node offers to the column on which it trains. */
struct learner_node {
    const struct qres_mind *mind;
    /* Replaces `mind` with the result of qres_mind_pack(). */
    void (*restore)(void *context, const uint8_t *packed, size_t size);
    /* Adds a sample to `mind`, after a pause if `is_apart`. */
    void (*push)(void *context, int64_t sample, bool is_apart);
    /* Sets the regime that the node reports to its owner. */
    void (*show)(void *context, enum qres_regime regime);
    void *context;
};

/* A predictor from a library, with the detector that watches its errors. */
struct learner_neuron {
    void *state;
    struct qres_detector detector;
    int64_t first[LEARNER_FIRST];
    unsigned seen; /* up to LEARNER_FIRST */
};

struct learner;

/* NULL for a neuron. */
const struct qres_mind *learner_mind(const struct learner *learner);
const struct qres_detector *learner_detector(const struct learner *learner);
enum qres_regime learner_regime(const struct learner *learner);
int64_t learner_predict(const struct learner *learner);

/* ==== Learner store (learner_store.c) ===================================== */

/* The saved state of learners, in STATE/learners. Spec: spec/mind.md 10. */

/* A copy of a learner's state, which another thread may write. */
struct learner_snapshot {
    char name[33]; /* of its files */
    uint32_t size;
    uint8_t bytes[LEARNER_SAVED_MAX];
};

/* ==== Learner set (learner_set.c) ========================================= */

/*
 * The columns of a recorder that have a learner. These are the columns that
 * `predictor` names, and the one on which a swarm node trains. Learners outlive
 * the node, so leaving and rejoining a swarm changes no regime.
 */

/* Zeroed, with the first two filled in, is ready for learner_set_open(). */
struct learner_set {
    const struct settings *settings;
    const char *state; /* directory; NULL: nothing is saved */
    struct learner *first;
    struct qres_mind_desk *desk;           /* shared; NULL without learners */
    struct learner_node node;              /* zeroed while there is none */
    char trained_stream[STREAM_NAME_SIZE]; /* empty until a node is attached */
    struct learner *trained;               /* NULL until its column is known */
    bool has_saved_state; /* of any column, from an earlier run */
    uv_work_t work;
    struct learner *saving; /* whose snapshot the worker has; or NULL */
    struct learner_snapshot snapshot;
    int save_result;
    uint64_t retry_ms; /* after a failed save; otherwise 0 */
};

/* Loads the predictors; false after logging why not. Close it in any case. */
bool learner_set_open(struct learner_set *set);
/* Whether the predictor files of `settings` are valid. Logs why not. */
bool learner_set_check(const struct settings *settings);
/* Once a second: saves a learner that has changed, on a worker thread. */
void learner_set_tick(struct learner_set *set, uv_loop_t *loop);
/* Saves and frees all. Call it after the loop and before freeing the node. */
void learner_set_close(struct learner_set *set);

/* A node starts to train on the column of `speaks`; NULL: it stops. */
void learner_set_attach(struct learner_set *set,
                        const struct learner_node *node);

/* Whether a column of the stream may have a learner. */
bool learner_set_covers(const struct learner_set *set, const char *stream);

bool learner_set_is_storm(const struct learner_set *set, const char *stream);
/* Adds the array "predictors" of a stream to the open JSON object. */
void learner_set_write(const struct learner_set *set, const char *stream,
                       struct json *json);

#endif
