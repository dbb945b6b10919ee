/*
 * mask_roster_file.h: a roster as the members of a swarm are given it.
 *
 * Module: swarm/masking. Spec: spec/masking.md 2.
 */
#ifndef MASK_ROSTER_FILE_H
#define MASK_ROSTER_FILE_H

#include "fault.h"
#include "mask_round.h"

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
