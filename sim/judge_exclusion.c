/*
 * judge_exclusion.c: how long honest nodes take to distrust all attackers.
 *
 * Simulator.
 */
#include "invariants.h"

void exclusion_look(struct sim_run *run) {
    uint32_t nodes = run->scenario->world.nodes;
    uint32_t attackers = 0;

    if (run->scenario->check.excluded == 0) {
        return;
    }
    for (uint32_t i = 0; i < nodes; i++) {
        attackers += sim_members_attacks(run->members, i) != 0;
    }
    for (uint32_t i = 0; i < nodes; i++) {
        const struct qres_reputation *reputation =
            sim_members_reputation(run->members, i);
        struct sim_exclusion *exclusion = &run->exclusions[i];
        uint32_t rated = 0;
        uint32_t distrusted = 0;

        for (uint32_t k = 0; k < reputation->count; k++) {
            if (sim_members_attacks(run->members,
                                    (uint32_t)reputation->authors[k] - 1)) {
                rated++;
                distrusted += reputation->points[k] < QRES_POINTS_LEAST;
            }
        }
        if (rated != 0 && !exclusion->is_complete) {
            exclusion->rounds++;
            exclusion->is_complete = distrusted == attackers;
        }
    }
}

void judge_exclusion(struct sim_run *run) {
    uint32_t limit = run->scenario->check.excluded;
    uint32_t honest = 0;
    uint32_t complete = 0;
    uint32_t rounds = 0;

    if (limit == 0) {
        return;
    }
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        const struct sim_exclusion *exclusion = &run->exclusions[i];

        if (!sim_members_attacks(run->members, i)) {
            honest++;
            complete += exclusion->is_complete;
            rounds = exclusion->rounds > rounds ? exclusion->rounds : rounds;
        }
    }
    watch_find(run, complete != honest || rounds > limit,
               "%u of %u honest nodes distrust all attackers, the slowest "
               "after evaluating them for %u rounds (limit: %u)",
               complete, honest, rounds, limit);
}
