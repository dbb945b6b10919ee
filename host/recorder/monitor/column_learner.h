/*
 * column_learner.h: the model of a trained column or a custom predictor.
 *
 * Module: recorder/monitor. Spec: spec/mind.md 10. It replaces the compact
 * model of the column's gauge. While a swarm node trains on the column, the
 * state is the node's stream learner, and every sample goes through the node.
 */
#ifndef QRESD_LEARNER_H
#define QRESD_LEARNER_H

#include <stdbool.h>

#include "predictor_file.h"
#include "qres/mind.h"
#include "stream_name.h"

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

/* Allocate it zeroed, fill in the first four, and call learner_begin(). */
struct learner {
    char stream[STREAM_NAME_SIZE];
    char *column; /* or FIELD{KEY}; allocated */
    struct predictor_file file;
    struct qres_mind_desk *desk;

    struct learner *next;
    const struct learner_node *node; /* that has the state; or NULL */
    struct qres_mind mind;           /* the state otherwise */
    struct learner_neuron neuron;    /* or this, with file.neuron */
    int64_t last;
    uint64_t samples;       /* in this run */
    uint64_t saved_samples; /* their number at the last save */
    uint64_t saved_ms;
    int64_t awaited_s; /* the stream's first series row; 0: none yet */
    uint32_t run;      /* samples since the last gap, saturating */
    uint8_t decimals;
    bool is_blank;     /* it has learned nothing, so a node's state is better */
    bool is_inherited; /* from a node, which did not save the unit */
    bool is_apart;     /* a pause precedes the next sample */
    bool is_bound;     /* a gauge refers to it */
    bool is_trained;
    bool is_reported; /* it was part of a `storm` event that has no `calm` */
    bool is_unsaved;  /* `is_reported` has changed, or a save failed */
    bool has_new_anomaly; /* within its storm, since learner_note_event() */
    bool has_logged_absence;
};

/* Returns 0 or QRES_E_MEMORY. */
int learner_begin(struct learner *learner, uint64_t seed);
/* Frees the learner and what it points to, except its desk. */
void learner_free(struct learner *learner);

/* A blank learner takes only the weights of `other`, which may be NULL. */
void learner_take_weights(struct learner *learner,
                          const struct qres_mind *other);
/* Moves the state into a node, or with NULL out of the one that has it. */
void learner_move(struct learner *learner, const struct learner_node *node);

/* Adds a sample in units of 10^-decimals. A new unit restarts the learner. */
void learner_step(struct learner *learner, int64_t sample, uint32_t decimals);
/* A row has no number for the column. */
void learner_skip(struct learner *learner);
/* The column is gone for now. That ends its storm, as for any other column. */
void learner_unbind(struct learner *learner);
/* Notes whether the last event of its table or device was `storm`. */
void learner_note_event(struct learner *learner, bool is_storm);

/* NULL for a neuron. */
const struct qres_mind *learner_mind(const struct learner *learner);
const struct qres_detector *learner_detector(const struct learner *learner);
enum qres_regime learner_regime(const struct learner *learner);
int64_t learner_predict(const struct learner *learner);

/* Returns the size. */
size_t learner_pack(const struct learner *learner,
                    uint8_t out[LEARNER_SAVED_MAX]);
/*
 * Continues from saved state, before the first sample. Returns 0; QRES_E_STATE
 * if the state is that of another predictor, so that only `is_reported` is
 * restored; or another error if it is invalid.
 */
int learner_unpack(struct learner *learner, const uint8_t *in, size_t size);

#endif
