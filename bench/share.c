/*
 * share.c: a prior that a swarm trains without a server.
 *
 * Bench. Spec: spec/protocol.md 12.
 */
#include "share.h"

#include "qres/fix.h"

#include <string.h>

#define BITS_LEAST 3  /* of an estimate, to know it */
#define EVEN       32 /* the code of a chance of 1/2 */
#define AWAY       16 /* 4 octaves: a chance of 1/32, or of 31/32 */
#define TRUST      2
#define CODE_MAX   63

_Static_assert(QRES_PRIOR_PARTS *QRES_PRIOR_PART_SIZE == QRES_PRIOR_SIZE,
               "parts of one size");

static void count_bits(const struct qres_trainer *trainer,
                       uint32_t counts[QRES_PRIOR_SIZE + 1]) {
    memset(counts, 0, (QRES_PRIOR_SIZE + 1) * sizeof *counts);
    for (size_t i = 0; i < trainer->bits.count; i++) {
        counts[trainer->bits.items[i].slow]++;
        counts[trainer->bits.items[i]
                   .quick]++; /* the last one stands for none */
    }
}

int qres_prior_say(const struct qres_trainer *trainer, uint64_t author,
                   int32_t values[QRES_PRIOR_SIZE]) {
    uint32_t counts[QRES_PRIOR_SIZE + 1];
    uint8_t even[QRES_PRIOR_SIZE];
    uint8_t prior[QRES_PRIOR_SIZE];
    const struct qres_trainer_choice choice = {
        .trainers = &trainer, .count = 1, .shipped = even};
    struct qres_rng rng;
    int result;

    memset(even, EVEN << 2, sizeof even);
    result = qres_trainer_fit(&choice, prior);
    if (result != QRES_OK) {
        return result;
    }
    count_bits(trainer, counts);
    qres_rng_init(&rng, author, 0);
    for (unsigned i = 0; i < QRES_PRIOR_SIZE; i++) {
        int32_t aside =
            qres_rng_u64(&rng) >> 63 != 0 ? EVEN + AWAY : EVEN - AWAY;

        values[i] = (counts[i] < BITS_LEAST ? aside : prior[i] >> 2) * 65536;
    }
    return QRES_OK;
}

void qres_prior_hear(const int32_t values[QRES_PRIOR_SIZE],
                     uint8_t prior[QRES_PRIOR_SIZE]) {
    for (unsigned i = 0; i < QRES_PRIOR_SIZE; i++) {
        int64_t code = qres_asr64((int64_t)values[i] + 32768, 16);

        code = code < 0 ? 0 : code > CODE_MAX ? CODE_MAX : code;
        prior[i] = (uint8_t)(code << 2 | TRUST);
    }
}
