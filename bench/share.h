/*
 * share.h: a prior that a swarm trains without a server.
 *
 * Bench. Spec: spec/protocol.md 12.
 *
 * Each node says the prior of its own streams, a part to each of three swarms,
 * whose states together are the prior of all. A node that has hardly met an
 * estimate says a value far too low or far too high, as chance has it: what
 * merging trims away at both ends is then ignorance.
 */
#ifndef QRES_BENCH_SHARE_H
#define QRES_BENCH_SHARE_H

#include "trainer.h"

#define QRES_PRIOR_PARTS     3
#define QRES_PRIOR_PART_SIZE (QRES_PRIOR_SIZE / QRES_PRIOR_PARTS)

/*
 * What a node says, Q16.16.
 *
 *   trainer  in   of its own pages
 *   author   in   the node
 *   values   out  [QRES_PRIOR_SIZE]
 *
 * Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_prior_say(const struct qres_trainer *trainer,
                                   uint64_t author,
                                   int32_t values[QRES_PRIOR_SIZE]);

/* The prior that merged values mean. */
void qres_prior_hear(const int32_t values[QRES_PRIOR_SIZE],
                     uint8_t prior[QRES_PRIOR_SIZE]);

#endif
