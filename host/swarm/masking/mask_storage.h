/*
 * mask_storage.h: the state and roster files of secure aggregation.
 *
 * Module: swarm/masking. Requires libsodium.
 */
#ifndef QRES_HOST_MASK_STORAGE_H
#define QRES_HOST_MASK_STORAGE_H

#include <stdint.h>

#include "mask_audit.h"
#include "mask_step.h"

/* ==== Mask memory (mask_memory.c) ========================================= */

/*
 * What a member must know of masked rounds after a loss of power, in a file.
 * Spec: spec/masking.md 9.
 */

/* Zeroed: it never took part. */
struct mask_memory {
    struct mask_mark mark;
    uint8_t spent[MASK_HASH_SIZE]; /* name of the last update handed in */
    int32_t sums[MASK_MODEL_DIMENSION_MAX]; /* the last ones, */
    uint8_t count;                          /* of so many updates; 0: none */
    uint8_t dimension;
    struct mask_debts debts; /* of proofs on demand */
};

/* The "update" hash of the round's d values. */
void mask_update_hash(const struct mask_round *round, const int32_t *values,
                      uint8_t name[MASK_HASH_SIZE]);

/* Before UPLOAD leaves: the update is spent. */
void mask_memory_spend(struct mask_memory *memory,
                       const struct mask_round *round, const int32_t *values);

/*
 * Whether a member may take part in a round with an update, or without one
 * (NULL). Returns 0, or
 *   QRES_E_STATE  it has begun this round, or a later one
 *   QRES_E_FOUND  the update went into a sum before
 */
QRES_MUST_CHECK int mask_memory_check(const struct mask_memory *memory,
                                      const struct mask_round *round,
                                      const int32_t *values);

/*
 * Reads it; without a file it is zeros. Returns 0, or QRES_E_DATA (damaged, or
 * of a later version), QRES_E_IO, with `fault`: then the member takes no part.
 */
QRES_MUST_CHECK int mask_memory_read(struct mask_memory *memory,
                                     const char *path, struct fault *fault);
/* It is safe when this returns 0. */
QRES_MUST_CHECK int mask_memory_write(const struct mask_memory *memory,
                                      const char *path, struct fault *fault);

/* ==== Mask roster file (mask_roster_file.c) =============================== */

/* A roster as the members of a swarm are given it. Spec: spec/masking.md 2. */

/* Beside the join files of a swarm. */
#define MASK_ROSTER_NAME "masked.roster"

/* Zeroed: none. */
struct mask_roster_file {
    uint8_t *bytes; /* allocated */
    struct mask_roster roster;
};

/*
 * Reads the roster of a swarm. Returns 0, or QRES_E_FOUND, QRES_E_IO,
 * QRES_E_MEMORY, or what mask_roster_read() does, with `fault`; `file` is
 * untouched then. What was in it before is closed.
 */
QRES_MUST_CHECK int mask_roster_open(struct mask_roster_file *file,
                                     const char *path,
                                     const struct qres_swarm_policy *policy,
                                     const struct qres_signer *signer,
                                     struct fault *fault);
void mask_roster_close(struct mask_roster_file *file);

#endif
