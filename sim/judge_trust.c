/*
 * judge_trust.c: whom members trust at the end, and what their models cost.
 *
 * Simulator.
 */
#include <stdlib.h>

#include "invariants.h"

#define WORDS_ENOUGH 4 /* of a liar, until it should be found out */

static void count_trust(const struct sim_run *run, uint32_t judge,
                        struct sim_trust *trust) {
    const struct qres_reputation *reputation =
        sim_members_reputation(run->members, judge);
    int is_attacked =
        sim_world_now(run->world) < run->scenario->faults.until_us;

    for (uint32_t i = 0; i < reputation->count; i++) {
        uint32_t is_lost = reputation->points[i] < QRES_POINTS_LEAST;

        if (!sim_members_attacks(run->members,
                                 (uint32_t)reputation->authors[i] - 1)) {
            trust->honest++;
            trust->honest_lost += is_lost;
            continue;
        }
        if (is_attacked && !is_lost && reputation->words[i] > trust->words) {
            trust->words = reputation->words[i];
        }
        if (reputation->words[i] >= WORDS_ENOUGH) {
            trust->liars++;
            trust->liars_lost += is_lost;
            trust->regained += reputation->points[i] > QRES_POINTS_LEAST;
        }
    }
}

void trust_look(struct sim_run *run) {
    struct sim_trust trust = {.row = run->trust.row, .words = run->trust.words};

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        if (run->scenario->swarm.judges != 0 &&
            !sim_members_attacks(run->members, i)) {
            count_trust(run, i, &trust);
        }
    }
    if (trust.liars_lost != run->trust.liars_lost) {
        trust.row = run->row_count;
    }
    run->trust = trust;
}

static int compare(const void *a, const void *b) {
    const uint32_t *left = a;
    const uint32_t *right = b;

    return (*left > *right) - (*left < *right);
}

/* What weights cost honest nodes, in thousandths of no weights at all. */
static void judge_costs(struct sim_run *run) {
    uint32_t nodes = run->scenario->world.nodes;
    uint32_t *own = calloc(2 * (size_t)nodes, sizeof *own);
    uint32_t *merged = own != NULL ? own + nodes : NULL;
    uint64_t most = run->scenario->check.merged;
    uint32_t middle;
    uint32_t merged_middle;
    uint32_t count = 0;

    for (uint32_t i = 0; i < nodes && own != NULL; i++) {
        if (!sim_members_attacks(run->members, i)) {
            count += (uint32_t)sim_members_costs(run->members, i,
                                                 run->faces[i].round,
                                                 &own[count], &merged[count]);
        }
    }
    if (count != 0) {
        qsort(own, count, sizeof *own, compare);
        qsort(merged, count, sizeof *merged, compare);
        middle = own[count / 2];
        merged_middle = merged[count / 2];
        watch_find(run,
                   middle > 1000 ||
                       (most != 0 && merged_middle > most * 1000 / SIM_ALL),
                   "median prediction error of %u honest nodes, relative to "
                   "an untrained model: %.1f %% with their own weights, "
                   "%.1f %% with the global model",
                   count, 0.1 * (double)middle, 0.1 * (double)merged_middle);
    }
    free(own);
}

/* Of all honest nodes that whose merged model is the farthest away. */
void judge_drift(struct sim_run *run) {
    struct drift worst = {-1, 0, 0};
    uint32_t most = run->scenario->check.drift;
    int broken = 0;

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        struct drift drift;

        if (!sim_members_attacks(run->members, i) &&
            sim_members_drift(run->members, i, run->faces[i].round, &drift)) {
            /* Only the trimmed mean bounds each coordinate. */
            broken |= drift.is_broken &&
                      run->scenario->swarm.rule == QRES_RULE_TRIMMED;
            worst = drift.merged > worst.merged ? drift : worst;
        }
    }
    if (worst.merged >= 0) {
        watch_find(
            run, broken || (most != 0 && 100 * worst.merged > most),
            "attackers move the global model by %.2f standard deviations of "
            "the honest updates (with Krum aggregation: %.2f)",
            worst.merged, worst.krum);
    }
}

void judge_trust(struct sim_run *run) {
    const struct sim_trust *trust = &run->trust;
    uint64_t asked = run->scenario->check.distrusted;
    uint64_t regained = run->scenario->check.regained;
    uint32_t words = run->scenario->check.words;

    if (run->scenario->swarm.judges == 0) {
        if (run->scenario->attack.kind != 0 ||
            run->scenario->check.merged != 0 ||
            run->scenario->privacy.epsilon != 0) {
            judge_costs(run);
        }
        return;
    }
    watch_find(run, trust->honest_lost != 0,
               "%u of %u reputation scores between honest nodes are below the "
               "trust threshold (limit: 0)",
               trust->honest_lost, trust->honest);
    if (trust->liars != 0 || asked != 0) {
        watch_find(run,
                   trust->liars == 0 ||
                       trust->liars_lost * SIM_ALL / trust->liars < asked,
                   "in %u of %u cases, a node distrusts an attacker after "
                   "evaluating %d or more of its updates (required: %.0f %%; "
                   "last change in round %u)",
                   trust->liars_lost, trust->liars, WORDS_ENOUGH,
                   100.0 * (double)asked / (double)SIM_ALL, trust->row);
    }
    if (words != 0 && trust->liars == 0) {
        watch_find(run, 1,
                   "cannot measure how long an attacker is trusted: no node "
                   "evaluated enough of its updates; increase world.time");
    } else if (words != 0) {
        watch_find(run, trust->words >= words,
                   "an attacker is trusted for at most %u of its updates "
                   "(required: fewer than %u)",
                   trust->words, words);
    }
    if (regained != 0) {
        watch_find(run,
                   trust->liars == 0 ||
                       trust->regained * SIM_ALL / trust->liars < regained,
                   "in %u of %u cases, a former attacker has regained trust "
                   "(required: %.0f %%)",
                   trust->regained, trust->liars,
                   100.0 * (double)regained / (double)SIM_ALL);
    }
    judge_costs(run);
}
