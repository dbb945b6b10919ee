/*
 * proving.c: rounds in which every step is proved, or refused.
 *
 * Simulator. Proofs are those of host/swarm/proof; all chance comes from the
 * seed.
 */
#include "proving.h"

#include <stdlib.h>
#include <string.h>

#include "qres/fix.h"

enum {
    DIMENSION = 2,
    BOUND = 1 << 14,       /* 0.25 */
    REACH = BOUND / 3 * 2, /* of each coordinate: within the bound together */
    KNOWN_MAX = PROVING_NODES_MAX + 2
};

/* What a member sends in a round, and what only it knows. */
struct sent {
    struct proof_context context;
    struct norm_statement statement;
    struct point commitment;
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    int32_t step[DIMENSION];
    struct scalar blinding;
    enum proving_lie lie;
    enum transition_verdict verdict;
};

struct proving {
    const struct proving_plan *plan;
    struct proving_result *result;
    struct generators generators;
    struct qres_rng rng;
    struct qres_blake3 digest;
    uint64_t round;
    uint8_t parents[2][32]; /* digest of the model: of now, of before */
    struct sent sent[PROVING_NODES_MAX];
    struct sent proved[PROVING_NODES_MAX]; /* before anybody lied */
};

const char *proving_lie_text(enum proving_lie lie) {
    static const char *const texts[] = {
#define PROVING_TEXT(name, verdict, text) [name] = (text),
        PROVING_LIES(PROVING_TEXT)
#undef PROVING_TEXT
    };

    return texts[lie];
}

enum transition_verdict proving_lie_verdict(enum proving_lie lie) {
    static const enum transition_verdict verdicts[] = {
#define PROVING_VERDICT(name, verdict, text) [name] = (verdict),
        PROVING_LIES(PROVING_VERDICT)
#undef PROVING_VERDICT
            [PROVING_HONEST] = TRANSITION_HOLDS};

    return verdicts[lie];
}

/* ---- members ------------------------------------------------------------- */

/* What everybody knows of a member's step. */
static struct proof_context context_of(const struct proving *world,
                                       uint32_t node) {
    struct proof_context context = {.round = world->round,
                                    .purpose = PROOF_UPLOAD};

    qres_store32(context.sender, node + 1);
    memcpy(context.parent, world->parents[0], sizeof context.parent);
    return context;
}

/* Towards what its own samples say, as far as the bound lets it. */
static void learn(struct proving *world, int32_t *step) {
    for (uint32_t j = 0; j < DIMENSION; j++) {
        int32_t seen = (int32_t)qres_rng_below(&world->rng, 2048) - 1024;
        int32_t way = world->result->wanted[j] + seen - world->result->model[j];

        step[j] = way > REACH ? REACH : way < -REACH ? -REACH : way;
    }
}

static int prove(struct proving *world, struct sent *sent) {
    uint8_t random[2][32];
    struct blinding_source source = {random[0], random[1],
                                     sent->statement.context};
    struct norm_witness witness = {sent->step, {{0}}, random[0], random[1]};

    for (uint32_t i = 0; i < 64; i += 8) {
        qres_store64(random[i / 32] + i % 32, qres_rng_u64(&world->rng));
    }
    sent->statement = (struct norm_statement){
        &world->generators, DIMENSION, (uint64_t)BOUND * BOUND, {0}};
    proof_context_hash(&sent->context, sent->statement.context);
    sent->blinding = commitment_blinding(&source, sent->step, DIMENSION);
    witness.blinding = sent->blinding;
    return norm_prove(&sent->statement, &witness, &sent->commitment,
                      sent->proof);
}

/* The step is longer than what is proved. */
static int lengthen(const struct proving *world, struct sent *sent) {
    for (uint32_t j = 0; j < DIMENSION; j++) {
        sent->step[j] = 100 * BOUND;
    }
    return commitment_make(&sent->commitment, &world->generators, sent->step,
                           DIMENSION, &sent->blinding);
}

static int take_step(struct proving *world, uint32_t node) {
    struct sent *sent = &world->sent[node];
    struct sent before = world->proved[node];
    int result;

    sent->context = context_of(world, node);
    if (sent->lie == PROVING_STALE) {
        memcpy(sent->context.parent, world->parents[1], 32);
    }
    learn(world, sent->step);
    result = prove(world, sent);
    if (result != QRES_OK) {
        return result;
    }
    world->proved[node] = *sent;
    switch (sent->lie) {
    case PROVING_LONG:
        return lengthen(world, sent);
    case PROVING_LATE:
        *sent = before;
        sent->lie = PROVING_LATE;
        break;
    case PROVING_COPIED: /* of the first, who is honest */
        *sent = world->sent[0];
        sent->lie = PROVING_COPIED;
        break;
    case PROVING_ALIAS:
        sent->proof[POINT_SIZE - 1] |= 0x80;
        break;
    case PROVING_STALE:
    case PROVING_HONEST:
    default:
        break;
    }
    return QRES_OK;
}

/* ---- who checks ---------------------------------------------------------- */

/* What a false proof may have been made for. */
static size_t list_known(const struct proving *world, uint32_t node,
                         struct proof_context *known) {
    size_t count = 2;

    known[0] = context_of(world, node);
    memcpy(known[0].parent, world->parents[1], 32);
    known[1] = known[0];
    known[1].round--;
    for (uint32_t other = 0; other < world->plan->nodes; other++) {
        known[count++] = context_of(world, other);
    }
    return count;
}

static int judge(struct proving *world) {
    uint32_t count = world->plan->nodes;
    struct norm_statement statements[PROVING_NODES_MAX];
    struct norm_claim claims[PROVING_NODES_MAX] = {{0}};
    struct proof_context known[KNOWN_MAX];
    int verdicts[PROVING_NODES_MAX];
    int result;

    for (uint32_t i = 0; i < count; i++) {
        struct proof_context expected = context_of(world, i);
        struct sent *sent = &world->sent[i];

        statements[i] = sent->statement;
        proof_context_hash(&expected, statements[i].context);
        claims[i] = (struct norm_claim){
            &statements[i], sent->commitment.bytes, sent->proof,
            norm_proof_size(DIMENSION, (uint64_t)BOUND * BOUND)};
        qres_blake3_push(&world->digest, &sent->commitment, POINT_SIZE);
        qres_blake3_push(&world->digest, sent->proof, claims[i].size);
    }
    result = norm_verify_batch(claims, count, verdicts);
    for (uint32_t i = 0; result != QRES_E_MEMORY && i < count; i++) {
        struct proof_context expected = context_of(world, i);

        world->sent[i].verdict =
            verdicts[i] == QRES_OK
                ? TRANSITION_HOLDS
                : transition_check(&claims[i], &expected, known,
                                   list_known(world, i, known));
    }
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

static void count_verdicts(const struct proving *world) {
    struct proving_result *result = world->result;

    for (uint32_t i = 0; i < world->plan->nodes; i++) {
        const struct sent *sent = &world->sent[i];

        if (sent->lie == PROVING_HONEST) {
            result->steps++;
            result->accepted += sent->verdict == TRANSITION_HOLDS;
        } else {
            result->lies[sent->lie]++;
            result->named[sent->lie] +=
                sent->verdict == proving_lie_verdict(sent->lie);
        }
    }
}

/* The mean of the accepted steps; their sum has to open the commitments'. */
static int merge(struct proving *world) {
    struct proving_result *result = world->result;
    struct scalar blinding = {{0}};
    struct point sum = {{0}};
    struct point expected;
    int64_t total[DIMENSION] = {0};
    int64_t all[DIMENSION] = {0};
    int64_t accepted = 0;

    QRES_ASSERT(world->plan->nodes != 0);
    for (uint32_t i = 0; i < world->plan->nodes; i++) {
        const struct sent *sent = &world->sent[i];
        int holds = sent->verdict == TRANSITION_HOLDS;

        for (uint32_t j = 0; j < DIMENSION; j++) {
            all[j] += sent->step[j];
            total[j] += holds ? sent->step[j] : 0;
        }
        if (holds) {
            sum = point_add(&sum, &sent->commitment);
            blinding = scalar_add(&blinding, &sent->blinding);
            accepted++;
        }
    }
    if (commitment_sum(&expected, &world->generators, total, DIMENSION,
                       &blinding) != QRES_OK) {
        return QRES_E_ARG;
    }
    result->wrong_sums += !point_equal(&sum, &expected);
    for (uint32_t j = 0; j < DIMENSION; j++) {
        result->model[j] += accepted == 0 ? 0 : (int32_t)(total[j] / accepted);
        result->gullible[j] += (int32_t)(all[j] / world->plan->nodes);
    }
    return QRES_OK;
}

/* ---- rounds -------------------------------------------------------------- */

static void hash_model(struct proving *world) {
    struct qres_blake3 hash;

    memcpy(world->parents[1], world->parents[0], 32);
    qres_blake3_init(&hash);
    for (uint32_t j = 0; j < DIMENSION; j++) {
        uint8_t value[4];

        qres_store32(value, (uint32_t)world->result->model[j]);
        qres_blake3_push(&hash, value, sizeof value);
    }
    qres_blake3_pull(&hash, 0, world->parents[0], 32);
}

static int run_round(struct proving *world) {
    uint32_t liars = world->round == 0 ? 0 : (world->plan->nodes + 3) / 4;
    int result = QRES_OK;

    hash_model(world);
    for (uint32_t i = 0; i < world->plan->nodes && result == QRES_OK; i++) {
        world->sent[i].lie =
            i < world->plan->nodes - liars
                ? PROVING_HONEST
                : (enum proving_lie)((i + world->round) % PROVING_LIE_COUNT);
        result = take_step(world, i);
    }
    if (result == QRES_OK) {
        result = judge(world);
    }
    if (result == QRES_OK) {
        count_verdicts(world);
        result = merge(world);
    }
    world->round++;
    return result;
}

int proving_run(const struct proving_plan *plan,
                struct proving_result *result) {
    struct proving *world;
    int status;

    if (plan->nodes < 2 || plan->nodes > PROVING_NODES_MAX) {
        return QRES_E_ARG;
    }
    world = calloc(1, sizeof *world);
    if (world == NULL) {
        return QRES_E_MEMORY;
    }
    *result = (struct proving_result){.wanted = {1 << 16, -(1 << 15)}};
    world->plan = plan;
    world->result = result;
    qres_rng_init(&world->rng, plan->seed, 0);
    qres_blake3_init(&world->digest);
    status = generators_make(&world->generators, GENERATORS_MIN);
    while (status == QRES_OK && world->round < plan->rounds) {
        status = run_round(world);
    }
    qres_blake3_pull(&world->digest, 0, result->digest, QRES_BLAKE3_SIZE);
    generators_free(&world->generators);
    free(world);
    return status;
}
