/*
 * ghost.c: founds groups, plans who vanishes and lies, and checks every sum.
 *
 * Simulator.
 */
#include "ghost.h"

#include <stdlib.h>
#include <string.h>

#include "ghost_audit.h"
#include "ghost_judge.h"

#define STREAM_VANISH UINT64_C(0x900000000)
#define STREAM_LIE    UINT64_C(0xa00000000)
#define STREAM_VALUES UINT64_C(0xb00000000)

#define NO_LIAR 255

struct ghost {
    const struct sim_scenario *scenario;
    struct generators generators;
    struct qres_swarm_policy policy;
    struct mask_roster roster;
    uint8_t *roster_bytes;
    struct mask_mark *marks; /* [nodes], what their disks keep */
    uint8_t *vanishing;      /* [nodes], 1: in this round */
    uint8_t *barred;         /* [nodes], 1: it owes a proof */
    uint64_t *sent;          /* [nodes], bytes */
    uint32_t lies;           /* that were told */
    struct ghost_counts counts;
    struct ghost_group group;
};

/* ---- founding ------------------------------------------------------------ */

static void found_party(const struct sim_scenario *scenario, uint32_t node,
                        struct mask_party *party) {
    struct sim_signer signer;
    struct scalar sealing;
    uint8_t secret[32];

    sim_signer_open(&signer, scenario, node);
    sim_derive(scenario, "qres-sim sealing", node, secret);
    party->serial = node;
    memcpy(party->key, signer.modelled.key, QRES_KEY_SIZE);
    mask_sealing_derive(&sealing, &party->sealing, secret);
}

static int found_roster(struct ghost *ghost) {
    const struct sim_scenario *scenario = ghost->scenario;
    uint16_t nodes = (uint16_t)scenario->world.nodes;
    struct mask_party *parties = calloc(nodes, sizeof *parties);
    uint64_t norm = (uint64_t)scenario->swarm.norm * 65536 / 1000;
    struct mask_draft draft = {
        .swarm = ghost->policy.swarm, .parties = parties, .count = nodes};
    struct sim_signer authority;
    struct qres_signer signer;
    uint8_t random[32];
    int result = QRES_E_MEMORY;

    ghost->roster_bytes = malloc(MASK_ROSTER_SIZE(nodes));
    if (parties != NULL && ghost->roster_bytes != NULL) {
        for (uint32_t i = 0; i < nodes; i++) {
            found_party(scenario, i, &parties[i]);
        }
        draft.rules.number = 1;
        draft.rules.bound = norm * norm;
        draft.rules.most = (uint8_t)scenario->masks.group;
        draft.rules.dimension = (uint8_t)scenario->swarm.dimension;
        if (scenario->masks.audits == 0) {
            draft.rules.proof_size = (uint16_t)norm_proof_size(
                scenario->swarm.dimension, draft.rules.bound);
        }
        sim_derive(scenario, "qres-sim swarm", 0, ghost->policy.swarm);
        sim_derive(scenario, "qres-sim shuffle", 0, random);
        sim_signer_open(&authority, scenario, SIM_AUTHORITY);
        memcpy(ghost->policy.authority, authority.modelled.key, QRES_KEY_SIZE);
        signer = sim_signer_port(&authority);
        result =
            mask_roster_write(&draft, random, &signer, ghost->roster_bytes);
        if (result == QRES_OK) {
            result =
                mask_roster_read(&ghost->roster, &ghost->policy, &signer,
                                 ghost->roster_bytes, MASK_ROSTER_SIZE(nodes));
        }
    }
    free(parties);
    return result;
}

static void ghost_close(struct ghost *ghost) {
    if (ghost != NULL) {
        free(ghost->roster_bytes);
        free(ghost->marks);
        free(ghost->vanishing);
        free(ghost->barred);
        free(ghost->sent);
        generators_free(&ghost->generators);
        free(ghost);
    }
}

static struct ghost *ghost_open(const struct sim_scenario *scenario) {
    struct ghost *ghost = calloc(1, sizeof *ghost);
    size_t nodes = scenario->world.nodes;

    if (ghost == NULL) {
        return NULL;
    }
    ghost->scenario = scenario;
    ghost->marks = calloc(nodes, sizeof *ghost->marks);
    ghost->vanishing = calloc(nodes, 1);
    ghost->barred = calloc(nodes, 1);
    ghost->sent = calloc(nodes, sizeof *ghost->sent);
    ghost->group.scenario = scenario;
    ghost->group.generators = &ghost->generators;
    qres_blake3_init(&ghost->group.hash);
    if (ghost->marks == NULL || ghost->vanishing == NULL ||
        ghost->barred == NULL || ghost->sent == NULL ||
        generators_make(&ghost->generators, GENERATORS_MIN) != QRES_OK ||
        found_roster(ghost) != QRES_OK) {
        ghost_close(ghost);
        return NULL;
    }
    return ghost;
}

/* ---- plans --------------------------------------------------------------- */

/* Draws who vanishes, of all nodes alike: some groups lose more than others. */
static void draw_vanishing(struct ghost *ghost, uint32_t number) {
    uint32_t nodes = ghost->scenario->world.nodes;
    uint64_t left = nodes * ghost->scenario->masks.vanish / SIM_ALL;
    struct qres_rng rng;

    qres_rng_init(&rng, ghost->scenario->world.seed, STREAM_VANISH + number);
    for (uint32_t i = 0; i < nodes; i++) { /* `left` of those from i on */
        ghost->vanishing[i] = qres_rng_below(&rng, nodes - i) < left;
        left -= ghost->vanishing[i];
    }
}

/* One in a group lies, each lie in turn; it and the aggregator stay. */
static void plan_lie(struct ghost *ghost, struct ghost_plan *plan,
                     struct qres_rng *rng) {
    const struct mask_round *round = &ghost->group.round;

    if (qres_rng_below(rng, SIM_ALL) >= ghost->scenario->masks.lies) {
        return;
    }
    plan->lie = ghost->scenario->masks.audits != 0
                    ? ghost_lie_count
                    : 1 + ghost->lies++ % (ghost_lie_count - 1);
    QRES_ASSERT(round->count != 0);
    plan->liar = round->aggregator;
    if (ghost_lies[plan->lie].type != MASK_PARTNERS &&
        ghost_lies[plan->lie].type != MASK_MANIFEST &&
        ghost_lies[plan->lie].type != MASK_RESULT) {
        plan->liar = (uint8_t)((round->aggregator + 1 +
                                qres_rng_below(rng, round->count - 1u)) %
                               round->count);
    }
    plan->vanishing &= ~(UINT32_C(1) << plan->liar);
    plan->vanishing &= ~(UINT32_C(1) << round->aggregator);
}

static void plan_round(struct ghost *ghost) {
    const struct sim_scenario *scenario = ghost->scenario;
    struct ghost_group *group = &ghost->group;
    const struct mask_round *round = &group->round;
    uint64_t norm = (uint64_t)scenario->swarm.norm * 65536 / 1000;
    uint64_t stream =
        (uint64_t)round->number * ghost->roster.count + round->group;
    struct qres_rng rng;

    memset(&group->plan, 0, sizeof group->plan);
    group->plan.liar = NO_LIAR;
    group->plan.before = (enum ghost_step)(round->number % GHOST_STEPS);
    qres_rng_init(&rng, scenario->world.seed, STREAM_VALUES + stream);
    for (uint8_t i = 0; i < round->count; i++) {
        uint32_t node = (uint32_t)round->parties[i].serial;

        group->plan.vanishing |= (uint32_t)ghost->vanishing[node] << i;
        group->plan.barred |= (uint32_t)ghost->barred[node] << i;
        for (size_t j = 0; j < round->rules.dimension; j++) {
            group->values[i][j] =
                (int32_t)(qres_rng_below(&rng, norm / 2) - norm / 4);
        }
        group->hosts[i].mark = ghost->marks[node];
        sim_signer_open(&group->hosts[i].signer, scenario, node);
    }
    qres_rng_init(&rng, scenario->world.seed, STREAM_LIE + stream);
    plan_lie(ghost, &group->plan, &rng);
    if (group->plan.lie == ghost_lie_count) {
        group->values[group->plan.liar][0] = (int32_t)(3 * norm);
    }
}

/* ---- rounds -------------------------------------------------------------- */

static void take_bytes(struct ghost *ghost) {
    const struct ghost_group *group = &ghost->group;

    for (uint8_t i = 0; i < group->round.count; i++) {
        const struct ghost_host *host = &group->hosts[i];
        uint64_t passed_on =
            i == group->round.aggregator ? group->collector.sent_bytes : 0;
        uint32_t node = (uint32_t)group->round.parties[i].serial;

        ghost->marks[node] = host->mark;
        ghost->sent[node] += host->sent_bytes + passed_on;
    }
}

static void bar(struct ghost *ghost, uint32_t members) {
    const struct mask_round *round = &ghost->group.round;

    for (uint8_t i = 0; i < round->count; i++) {
        ghost->barred[round->parties[i].serial] |= members >> i & 1u;
    }
}

static int run_round(struct ghost *ghost, uint32_t number,
                     struct sim_row *row) {
    uint8_t parent[MASK_HASH_SIZE];

    sim_derive(ghost->scenario, "qres-sim state", number, parent);
    draw_vanishing(ghost, number);
    for (uint16_t k = 0; k < mask_roster_groups(&ghost->roster); k++) {
        int result = mask_round_init(&ghost->group.round, &ghost->roster, k,
                                     number, parent);

        if (result != QRES_OK) {
            return result;
        }
        plan_round(ghost);
        ghost_group_run(&ghost->group);
        if (ghost->scenario->masks.audits != 0) {
            bar(ghost, ghost_audit(&ghost->group, &ghost->counts));
        }
        ghost_look(&ghost->group, &ghost->counts, row);
        take_bytes(ghost);
    }
    row->events = ghost->group.tally.steps;
    return QRES_OK;
}

static void sum_up(struct ghost *ghost, uint32_t rounds,
                   struct sim_verdict *verdict) {
    const struct sim_scenario *scenario = ghost->scenario;
    double days = (double)rounds * (double)scenario->swarm.period_us / 864e8;
    uint64_t sent = 0;
    uint64_t most = 0;

    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        sent += ghost->sent[i];
        most = ghost->sent[i] > most ? ghost->sent[i] : most;
    }
    verdict->total = ghost->group.tally;
    verdict->bytes_mean =
        (uint64_t)((double)sent / scenario->world.nodes / days);
    verdict->bytes_worst = (uint64_t)((double)most / days);
    verdict->received_mean = verdict->bytes_mean;
    qres_blake3_pull(&ghost->group.hash, 0, verdict->digest, QRES_BLAKE3_SIZE);
    ghost_judge(&ghost->counts, &ghost->roster, scenario, verdict);
}

int ghost_run(const struct sim_scenario *scenario, struct sim_row *rows,
              uint32_t row_max, uint32_t *row_count,
              struct sim_verdict *verdict, ghost_progress *progress) {
    uint64_t period = scenario->swarm.period_us;
    uint64_t rounds = scenario->world.time_us / period;
    struct ghost *ghost = ghost_open(scenario);
    int result = ghost != NULL ? QRES_OK : QRES_E_MEMORY;

    *row_count = 0;
    while (result == QRES_OK && *row_count < rounds && *row_count < row_max) {
        struct sim_row *row = &rows[*row_count];

        if (progress != NULL) {
            progress(scenario, *row_count + 1, (uint32_t)rounds);
        }
        row->time_us = (*row_count + 1) * period;
        result = run_round(ghost, *row_count, row);
        *row_count += result == QRES_OK;
    }
    if (result == QRES_OK) {
        sum_up(ghost, *row_count, verdict);
    }
    ghost_close(ghost);
    return result;
}
