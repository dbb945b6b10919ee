/*
 * proving.h: members that prove their steps, and liars among them.
 *
 * Simulator. Needs libsodium. In each round every member takes a step from the
 * common model and proves that it is short. What all accept is added up, and
 * the sum is checked against the commitments.
 */
#ifndef SIM_PROVING_H
#define SIM_PROVING_H

#include "swarm_proof.h"

#define PROVING_NODES_MAX 64

/* What a liar sends: X(name, verdict that is due, text). */
#define PROVING_LIES(X)                                                        \
    X(PROVING_LONG, TRANSITION_UNPROVED, "update 100 times the bound")         \
    X(PROVING_LATE, TRANSITION_OTHER_ROUND, "proof from the previous round")   \
    X(PROVING_COPIED, TRANSITION_OTHER_SENDER, "proof copied from a peer")     \
    X(PROVING_STALE, TRANSITION_OTHER_PARENT, "update from an old model")      \
    X(PROVING_ALIAS, TRANSITION_MALFORMED, "non-canonical proof encoding")

enum proving_lie {
#define PROVING_LIE(name, verdict, text) name,
    PROVING_LIES(PROVING_LIE)
#undef PROVING_LIE
        PROVING_LIE_COUNT,
    PROVING_HONEST = PROVING_LIE_COUNT
};

const char *proving_lie_text(enum proving_lie lie);
/* With which it is to be refused. */
enum transition_verdict proving_lie_verdict(enum proving_lie lie);

struct proving_plan {
    uint32_t nodes; /* 2..PROVING_NODES_MAX, a quarter of them liars */
    uint32_t rounds;
    uint64_t seed;
};

struct proving_result {
    uint32_t steps;                    /* of honest members */
    uint32_t accepted;                 /* of those */
    uint32_t lies[PROVING_LIE_COUNT];  /* told */
    uint32_t named[PROVING_LIE_COUNT]; /* refused for the right reason */
    uint32_t wrong_sums;               /* rounds; 0 */
    int32_t model[2];                  /* Q16.16, as all have it */
    int32_t gullible[2];               /* if every step were believed */
    int32_t wanted[2];                 /* what honest members learn */
    uint8_t digest[QRES_BLAKE3_SIZE];  /* of all that was sent */
};

/* Returns 0, QRES_E_ARG, QRES_E_MEMORY or QRES_E_IO: no libsodium. */
QRES_MUST_CHECK int proving_run(const struct proving_plan *plan,
                                struct proving_result *result);

#endif
