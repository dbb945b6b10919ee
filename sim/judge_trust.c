/*
 * judge_trust.c: whom members trust at the end, and what their models cost.
 *
 * Simulator.
 */
#include <stdlib.h>

#include "base_collections.h"
#include "invariants.h"
#include "measurements.h"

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
    struct sim_trust trust = {.row = run->trust.row,
                              .words = run->trust.words,
                              .lost_max = run->trust.lost_max};

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        if (run->scenario->swarm.judges != 0 &&
            !sim_members_attacks(run->members, i)) {
            count_trust(run, i, &trust);
        }
    }
    if (trust.liars_lost != run->trust.liars_lost) {
        trust.row = run->row_count;
    }
    if (trust.liars_lost > trust.lost_max) {
        trust.lost_max = trust.liars_lost;
    }
    run->trust = trust;
}

static double to_percent(uint64_t share) {
    return 100.0 * (double)share / (double)SIM_ALL;
}

/* `error` is in thousandths of the error with zero weights. */
static void judge_global_error(struct sim_run *run, uint32_t error) {
    const struct sim_check_part *check = &run->scenario->check;
    int is_high = check->merged != 0 && error > check->merged * 1000 / SIM_ALL;
    int is_low = error < check->merged_min * 1000 / SIM_ALL;

    sim_measure(&run->verdict,
                "median prediction error with the global model: %.1f %% of "
                "that of an untrained model",
                0.1 * error);
    if (check->merged != 0 && check->merged_min != 0) {
        sim_require(run, is_high || is_low, "required: %.0f to %.0f %%",
                    to_percent(check->merged_min), to_percent(check->merged));
    } else if (check->merged != 0) {
        sim_require(run, is_high, "limit: %.0f %%", to_percent(check->merged));
    } else if (check->merged_min != 0) {
        sim_require(run, is_low,
                    "required in this control run: at least %.0f %%",
                    to_percent(check->merged_min));
    }
}

static void judge_excess_error(struct sim_run *run) {
    double limit = to_percent(run->scenario->check.merged_excess);
    double excess;

    if (limit == 0) {
        return;
    }
    if (run->reference == NULL || run->reference->global_error == 0) {
        watch_find(run, 1,
                   "check.merged_excess requires an earlier run with "
                   "check.merged; set check.reference to its name");
        return;
    }
    excess = 0.1 *
             ((double)run->verdict.global_error - run->reference->global_error);
    watch_find(run, excess > limit,
               "the error of the global model exceeds that in the reference "
               "run by %.1f percentage points (limit: %.1f)",
               excess, limit);
}

/* What weights cost honest nodes, in thousandths of no weights at all. */
static void judge_costs(struct sim_run *run) {
    uint32_t nodes = run->scenario->world.nodes;
    uint32_t *own = calloc(2 * (size_t)nodes, sizeof *own);
    uint32_t *merged = own != NULL ? own + nodes : NULL;
    uint32_t count = 0;

    for (uint32_t i = 0; i < nodes && own != NULL; i++) {
        if (!sim_members_attacks(run->members, i)) {
            count += (uint32_t)sim_members_costs(run->members, i,
                                                 run->faces[i].round,
                                                 &own[count], &merged[count]);
        }
    }
    if (count != 0) {
        uint32_t middle = count / 2;

        qsort(own, count, sizeof *own, compare_u32s);
        qsort(merged, count, sizeof *merged, compare_u32s);
        watch_find(
            run, own[middle] > 1000,
            "median prediction error of %u honest nodes with their own "
            "weights: %.1f %% of that of an untrained model (limit: 100 %%)",
            count, 0.1 * own[middle]);
        run->verdict.global_error = merged[middle];
        judge_global_error(run, merged[middle]);
        judge_excess_error(run);
    } else if (run->scenario->check.merged != 0 ||
               run->scenario->check.merged_min != 0) {
        watch_find(run, 1,
                   "no honest node has a global model and samples to "
                   "measure its error on; set swarm.learns = yes or increase "
                   "world.time");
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
    if (broken) {
        watch_find(run, 1,
                   "attackers move the global model outside the range of the "
                   "honest updates");
    }
    if (worst.merged >= 0) {
        sim_measure(
            &run->verdict,
            "attackers move the global model by %.2f standard deviations of "
            "the honest updates; with Krum aggregation, by %.2f",
            worst.merged, worst.krum);
        if (most != 0) {
            sim_require(run, 100 * worst.merged > most, "limit: %.2f",
                        most / 100.0);
        }
    } else if (most != 0) {
        watch_find(run, 1,
                   "check.drift requires a global model with updates from both "
                   "attackers and honest nodes");
    }
}

static void judge_distrust(struct sim_run *run) {
    const struct sim_trust *trust = &run->trust;
    uint64_t asked = run->scenario->check.distrusted;

    if (trust->honest != 0) {
        watch_find(
            run, trust->honest_lost != 0,
            "%u of %u reputation scores between honest nodes are below the "
            "trust threshold (limit: 0)",
            trust->honest_lost, trust->honest);
    }
    if (trust->liars == 0 && asked == 0) {
        return;
    }
    sim_measure(&run->verdict,
                "in %u of %u cases, a node distrusts an attacker after "
                "evaluating %d or more of its updates; last change in round %u",
                trust->liars_lost, trust->liars, WORDS_ENOUGH, trust->row);
    if (asked != 0) {
        sim_require(run,
                    trust->liars == 0 ||
                        trust->liars_lost * SIM_ALL / trust->liars < asked,
                    "required: %.0f %%", to_percent(asked));
    }
}

/* Trust that was never lost does not count as regained. */
static void judge_regained(struct sim_run *run) {
    const struct sim_trust *trust = &run->trust;
    uint64_t asked = run->scenario->check.regained;

    if (asked != 0 && trust->lost_max == 0) {
        watch_find(run, 1,
                   "no attacker lost trust, so none could regain it; "
                   "strengthen the attack or remove check.regained");
    } else if (asked != 0) {
        watch_find(run,
                   trust->liars == 0 ||
                       trust->regained * SIM_ALL / trust->liars < asked,
                   "in %u of %u cases, a former attacker has regained trust; "
                   "up to %u were distrusted at once "
                   "(required: %.0f %%)",
                   trust->regained, trust->liars, trust->lost_max,
                   to_percent(asked));
    }
}

void judge_trust(struct sim_run *run) {
    const struct sim_trust *trust = &run->trust;
    uint32_t words = run->scenario->check.words;

    if (run->scenario->swarm.judges == 0) {
        if (run->scenario->attack.kind != 0 ||
            run->scenario->check.merged != 0 ||
            run->scenario->check.merged_min != 0 ||
            run->scenario->privacy.epsilon != 0) {
            judge_costs(run);
        }
        return;
    }
    judge_distrust(run);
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
    judge_regained(run);
    judge_costs(run);
}
