/*
 * stored_models.h: reads a member's models without its recorder.
 *
 * Module: swarm/member. Spec: spec/model_history.md. Requires libsodium.
 */
#ifndef QRES_HOST_STORED_MODELS_H
#define QRES_HOST_STORED_MODELS_H

#include "join_file.h"
#include "model_history.h"

struct stored_models {
    struct model_history history; /* ends with the newest model */
    struct qres_swarm_policy policy;
    struct qres_training training;
    char name[JOIN_NAME_SIZE + 1];
    char *directory;
};

/* Stores what stored_models_open() would otherwise need the join file for. */
QRES_MUST_CHECK int stored_models_prepare(const char *directory,
                                          const struct join_file *join,
                                          struct fault *fault);

/*
 * Reads the history and the saved model. It writes and locks nothing.
 *
 *   state  in  a state directory, or that of one member in it
 *   join   in  any join file of the swarm, or NULL; release 0.5 requires one
 *
 * Returns 0, QRES_E_FOUND unless there is exactly one such member, QRES_E_IO or
 * QRES_E_MEMORY. `models` must not move, and must be closed in any case.
 */
QRES_MUST_CHECK int stored_models_open(struct stored_models *models,
                                       const char *state,
                                       const struct join_file *join,
                                       struct fault *fault);
void stored_models_close(struct stored_models *models);

#endif
