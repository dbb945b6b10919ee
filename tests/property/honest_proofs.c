/*
 * honest_proofs.c: whoever keeps to the rule can prove it.
 *
 * Tests: property of host room proof. Usage: honest_proofs COUNT. Draws rules
 * and values; a third has exactly the norm of the bound, and is refused with a
 * bound that is less by one. Proofs are checked in batches.
 */
#include <stdio.h>
#include <stdlib.h>

#include "qres/fix.h"
#include "swarm_proof.h"

enum { BATCH = 16, VALUES_MAX = 16 };

struct honest {
    struct norm_statement statement;
    struct point commitment;
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    int32_t values[VALUES_MAX];
};

static struct generators generators;
static struct honest list[BATCH];
static uint64_t exact; /* norms that are the bound */

/*
 * Values of 1 to 24 bits, mostly few of them, and a bound that they keep: in a
 * third of the cases exactly. Returns by how much they keep it, in its square.
 */
static uint64_t draw_rule(struct qres_rng *rng, struct honest *own) {
    uint64_t most = qres_rng_below(rng, VALUES_MAX) + 1;
    uint32_t dimension = (uint32_t)qres_rng_below(rng, most) + 1;
    uint64_t range = (uint64_t)1 << (qres_rng_below(rng, 24) + 1);
    uint64_t sum = 0;
    uint64_t spare;

    for (uint32_t j = 0; j < dimension; j++) {
        int32_t size = (int32_t)qres_rng_below(rng, range);

        own->values[j] = (qres_rng_u32(rng) & 1) != 0 ? size : -size;
        sum += (uint64_t)((int64_t)size * size);
    }
    spare = qres_rng_below(rng, 3) == 0 ? 0 : qres_rng_below(rng, sum + 9);
    spare += sum + spare == 0; /* a bound is above 0 */
    own->statement.generators = &generators;
    own->statement.dimension = dimension;
    own->statement.bound_squared = sum + spare;
    qres_store64(own->statement.context, qres_rng_u64(rng));
    return spare;
}

/* Returns 0, or 1 if something is not as it should be. */
static int prove(struct qres_rng *rng, struct honest *own) {
    uint8_t random[2][32] = {{0}};
    struct norm_witness witness = {own->values, {{0}}, random[0], random[1]};
    uint64_t spare;
    int result = QRES_E_RANGE;

    do { /* 16 long values exceed the generators */
        spare = draw_rule(rng, own);
    } while (norm_proof_slots(own->statement.dimension,
                              own->statement.bound_squared) > generators.count);
    qres_store64(random[0], qres_rng_u64(rng));
    witness.blinding = scalar_unsigned(qres_rng_u64(rng) | 1);
    if (spare == 0 && own->statement.bound_squared > 1) {
        own->statement.bound_squared--; /* they are too long by one */
        result =
            norm_prove(&own->statement, &witness, &own->commitment, own->proof);
        own->statement.bound_squared++;
        exact++;
    }
    return result != QRES_E_RANGE ||
           norm_prove(&own->statement, &witness, &own->commitment,
                      own->proof) != QRES_OK;
}

/* The number of proofs up to the first that fails, or `count`. */
static uint64_t try_all(struct qres_rng *rng, uint64_t count) {
    struct norm_claim claims[BATCH];
    int verdicts[BATCH];
    uint64_t done = 0;

    while (done < count) {
        size_t size = count - done < BATCH ? (size_t)(count - done) : BATCH;

        for (size_t i = 0; i < size; i++) {
            if (prove(rng, &list[i]) != 0) {
                return done + i;
            }
            claims[i] = (struct norm_claim){
                &list[i].statement, list[i].commitment.bytes, list[i].proof,
                norm_proof_size(list[i].statement.dimension,
                                list[i].statement.bound_squared)};
        }
        if (norm_verify_batch(claims, size, verdicts) != QRES_OK) {
            return done;
        }
        done += size;
    }
    return done;
}

int main(int argc, char **argv) {
    uint64_t count = argc > 1 ? strtoull(argv[1], NULL, 10) : 0;
    struct qres_rng rng;
    uint64_t done;

    if (count == 0 || generators_make(&generators, GENERATORS_MIN) != QRES_OK) {
        (void)fprintf(stderr, "usage: honest_proofs COUNT\n");
        return 2;
    }
    qres_rng_init(&rng, 19, 0);
    done = try_all(&rng, count);
    (void)printf(
        "1..1\n%sok 1 - %llu of %llu proofs hold, %llu with the norm of "
        "the bound\n",
        done == count ? "" : "not ", (unsigned long long)done,
        (unsigned long long)count, (unsigned long long)exact);
    return done == count ? 0 : 1;
}
