/*
 * judge.c: what a run was asked to show, and whether it did.
 *
 * Simulator. Exact checks only: none depends on how fast this machine is.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "burden.h"
#include "files.h"
#include "invariants.h"
#include "measurements.h"

#define DAY_US UINT64_C(86400000000)

/* `part` of `whole` as a share of 2^32. */
static uint64_t share(uint64_t part, uint64_t whole) {
    return whole != 0 ? part * SIM_ALL / whole : 0;
}

static double percent(uint64_t part, uint64_t whole) {
    return whole != 0 ? 100.0 * (double)part / (double)whole : 0;
}

/* Every datagram has one end, or is still on its way. */
static void judge_conservation(struct sim_run *run) {
    const struct sim_tally *total = &run->verdict.total;
    uint64_t ended = sim_world_in_flight(run->world);
    uint64_t begun = total->sent + total->copies;

    for (unsigned i = 0; i < SIM_END_COUNT; i++) {
        ended += total->ends[i];
    }
    if (ended != begun) {
        watch_find(run, 1,
                   "%llu datagrams were sent, but %llu are accounted for; "
                   "please report this bug",
                   (unsigned long long)begun, (unsigned long long)ended);
    }
}

/* The first round in which all that was disturbed should have settled. */
static uint32_t settled_row(const struct sim_run *run) {
    const struct sim_scenario *scenario = run->scenario;
    uint64_t last = scenario->faults.until_us;

    if (scenario->join.share != 0 && scenario->join.until_us > last) {
        last = scenario->join.until_us;
    }
    return (uint32_t)((last + scenario->swarm.period_us - 1) /
                      scenario->swarm.period_us) +
           scenario->check.equal_after;
}

static void judge_agreement(struct sim_run *run) {
    const struct sim_scenario *scenario = run->scenario;
    uint64_t period_us = scenario->swarm.period_us;
    uint32_t first =
        scenario->check.equal_from_us != 0
            ? (uint32_t)((scenario->check.equal_from_us + period_us - 1) /
                         period_us)
            : settled_row(run);
    const struct sim_row *worst = NULL;

    if (scenario->check.equal == 0) {
        return;
    }
    for (uint32_t i = first; i < run->row_count; i++) {
        const struct sim_row *row = &run->rows[i];

        if (worst == NULL ||
            share(row->equal, row->awake) < share(worst->equal, worst->awake)) {
            worst = row;
        }
    }
    if (worst == NULL) {
        watch_find(
            run, 1,
            "the run ended before agreement could be checked; increase "
            "world.time, or reduce check.equal_after or check.equal_from");
        return;
    }
    watch_find(run, share(worst->equal, worst->awake) < scenario->check.equal,
               "at least %.1f %% of honest nodes hold the same global model in "
               "every round from round %u onwards (check.equal requires %.1f "
               "%%; lowest at %.1f s)",
               percent(worst->equal, worst->awake), first,
               percent(scenario->check.equal, SIM_ALL),
               (double)worst->time_us / 1e6);
}

/* A remark, no violation: some runs want to see what comes of it. */
static void judge_ripening(struct sim_run *run) {
    const struct sim_scenario *scenario = run->scenario;
    unsigned wanted =
        qres_policy_ripening((unsigned)(scenario->links.loss >> 24));

    if (wanted > scenario->swarm.ripening && scenario->links.loss != 0) {
        sim_measure(
            &run->verdict,
            "note: model updates become final after %u rounds, but %.0f "
            "%% loss requires %u; raise swarm.ripening, or global "
            "models may differ",
            scenario->swarm.ripening, percent(scenario->links.loss, SIM_ALL),
            wanted);
    }
}

static void judge_change(struct sim_run *run) {
    const struct sim_scenario *scenario = run->scenario;
    uint32_t first = settled_row(run);
    uint32_t changed = 0;

    if (scenario->check.changed == 0 || first >= run->row_count) {
        return;
    }
    for (uint32_t i = first; i < run->row_count; i++) {
        changed += run->rows[i].changed;
    }
    watch_find(
        run, share(changed, run->row_count - first) < scenario->check.changed,
        "the global model changed in %u of %u rounds (required: %.0f %%)",
        changed, run->row_count - first,
        percent(scenario->check.changed, SIM_ALL));
}

static void judge_joined(struct sim_run *run) {
    const struct sim_row *last = &run->rows[run->row_count - 1];

    if (run->scenario->check.joined != 0) {
        watch_find(run, last->joined != last->awake,
                   "%u of %u honest nodes are synchronised at the end",
                   last->joined, last->awake);
    }
}

/* Bytes a day, divided by `parts`, against what was asked; 0: nothing was. */
static void judge_budget(struct sim_run *run, const char *unit, uint64_t parts,
                         uint32_t mean, uint32_t busiest) {
    uint64_t sent = run->verdict.bytes_mean / parts;
    uint64_t worst = run->verdict.bytes_worst / parts;

    if (mean != 0) {
        watch_find(run, sent > mean,
                   "a node sends %llu bytes per %s on average (limit: %u)",
                   (unsigned long long)sent, unit, mean);
    }
    if (busiest != 0) {
        watch_find(run, worst > busiest,
                   "the busiest node sends %llu bytes per %s (limit: %u)",
                   (unsigned long long)worst, unit, busiest);
    }
}

static void judge_bytes(struct sim_run *run) {
    const struct sim_check_part *check = &run->scenario->check;
    struct sim_verdict *verdict = &run->verdict;
    uint64_t time_us = sim_world_now(run->world) - run->counted_us;
    uint32_t nodes = run->scenario->world.nodes;
    uint64_t sum = 0;
    uint64_t worst = 0;

    for (uint32_t i = 0; i < nodes; i++) {
        uint64_t sent = sim_world_sent(run->world, i) - run->sent_before[i];

        sum += sent;
        worst = sent > worst ? sent : worst;
    }
    if (time_us == 0) {
        return;
    }
    verdict->bytes_mean =
        (uint64_t)((double)sum / nodes * DAY_US / (double)time_us);
    verdict->bytes_worst = (uint64_t)((double)worst * DAY_US / (double)time_us);
    judge_budget(run, "day", 1, check->bytes_day, check->busiest_day);
    judge_budget(run, "second", 86400, check->bytes_second,
                 check->busiest_second);
}

/* No honest member is taken for one that said two things. */
static int judge_bans(struct sim_run *run) {
    uint32_t nodes = run->scenario->world.nodes;

    for (uint32_t author = 0; author < nodes; author++) {
        if (sim_members_attacks(run->members, author)) {
            continue;
        }
        for (uint32_t host = 0; host < nodes; host++) {
            if (run->faces[host].banned != 0 &&
                sim_members_banned(run->members, host, author)) {
                watch_find(run, 1,
                           "node %u holds evidence that honest node %u signed "
                           "conflicting updates (equivocation)",
                           host, author);
                return 1;
            }
        }
    }
    return 0;
}

/* Whatever is held of an honest author was said by it. */
static void judge_truth(struct sim_run *run) {
    uint32_t nodes = run->scenario->world.nodes;
    uint32_t checked = 0;

    for (uint32_t host = 0; host < nodes; host++) {
        if (!sim_members_attacks(run->members, host) &&
            sim_members_forged(run->members, host, &checked) != 0) {
            watch_find(run, 1, "node %u holds a forged model update", host);
            return;
        }
    }
    if (judge_bans(run) == 0) {
        watch_find(run, 0,
                   "all %u stored model updates are authentic; no honest node "
                   "is banned for equivocation",
                   checked);
    }
    if (run->verdict.total.banned_us != 0) {
        sim_measure(&run->verdict,
                    "the last ban for equivocation was in round %u",
                    (unsigned)(run->verdict.total.banned_us /
                               run->scenario->swarm.period_us));
    }
}

/*
 * What a newcomer saves in percent of what the same first samples cost alone;
 * with SIM_FIRSTS the best fixed weights instead of a newcomer.
 */
static double saving(const struct sim_run *run, uint32_t host,
                     enum sim_first first) {
    unsigned of = first == SIM_FIRSTS ? SIM_FIRST_ALL : first;
    uint32_t cost = first == SIM_FIRSTS
                        ? sim_members_best_cost(run->members, host)
                        : run->faces[host].first_costs[of];

    return 100 - 100.0 * cost / run->solo[host][of];
}

static int is_compared(const struct sim_run *run, uint32_t host) {
    return run->solo != NULL && !sim_members_attacks(run->members, host) &&
           sim_world_since(run->world, host) >= run->scenario->join.from_us &&
           run->solo[host][SIM_FIRST_EARLY] != 0;
}

/* Savings of all newcomers, the least first; returns how many. */
static uint32_t list_savings(const struct sim_run *run, enum sim_first first,
                             double *savings) {
    uint32_t count = 0;

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        if (is_compared(run, i)) {
            savings[count++] = saving(run, i, first);
        }
    }
    qsort(savings, count, sizeof *savings, compare_doubles);
    return count;
}

/* The mean saving of the newcomers that measure the worst column. */
static double worst_column(const struct sim_run *run) {
    const struct sim_files *files = run->scenario->files;
    uint32_t columns =
        files != NULL && files->column_count != 0 ? files->column_count : 1;
    double worst = 100;

    for (uint32_t column = 0; column < columns; column++) {
        double sum = 0;
        uint32_t count = 0;

        for (uint32_t i = column; i < run->scenario->world.nodes;
             i += columns) {
            if (is_compared(run, i)) {
                sum += saving(run, i, SIM_FIRST_ALL);
                count++;
            }
        }
        worst = count != 0 && sum / count < worst ? sum / count : worst;
    }
    return worst;
}

/* Whether liars leave newcomers enough of what they saved without them. */
static void judge_kept(struct sim_run *run) {
    double asked = percent(run->scenario->check.keeps, SIM_ALL);

    if (asked == 0) {
        return;
    }
    if (run->reference == NULL || run->reference->saving <= 0) {
        watch_find(
            run, 1,
            "check.keeps has no baseline: joining nodes saved nothing in the "
            "reference run; remove check.keeps or change check.reference");
    } else {
        double kept = 100 * run->verdict.saving / run->reference->saving;

        watch_find(run, kept < asked,
                   "joining nodes keep %.0f %% of the saving measured in the "
                   "reference run, which is %.2f %% (required: %.0f %%)",
                   kept, run->reference->saving, asked);
    }
}

static void judge_gain(struct sim_run *run) {
    const struct sim_check_part *check = &run->scenario->check;
    double asked = percent(check->gain, SIM_ALL);
    double harm = check->harm != 0 ? percent(check->harm, SIM_ALL) : asked;
    double *savings = calloc(run->scenario->world.nodes, sizeof *savings);
    uint32_t count =
        savings != NULL ? list_savings(run, SIM_FIRST_ALL, savings) : 0;

    if (count == 0) {
        watch_find(run, 1,
                   "check.gain requires joining nodes (join.share) and an "
                   "earlier run to compare with");
    } else {
        uint32_t middle = (count - 1) / 2;

        watch_find(run, savings[middle] < asked,
                   "%u joining nodes save a median of %.2f %% of the bits for "
                   "their first %d samples (required: %.2f %%)",
                   count, savings[middle], SIM_FIRST_SAMPLES, asked);
        run->verdict.saving = savings[middle];
        judge_kept(run);
        watch_find(run, worst_column(run) < -harm,
                   "the mean saving on the worst sensor column is %.2f %% "
                   "(required: %.2f %%)",
                   worst_column(run), -harm);
        (void)list_savings(run, SIM_FIRST_EARLY, savings);
        sim_measure(&run->verdict,
                    "the median saving on the first %d samples is %.2f %%",
                    SIM_EARLY_SAMPLES, savings[middle]);
        (void)list_savings(run, SIM_FIRSTS, savings);
        sim_measure(&run->verdict,
                    "the best fixed weights, fitted to the same samples in "
                    "advance, would save %.2f %%",
                    savings[middle]);
    }
    free(savings);
}

/* Least and greatest share of the stormed that are healed, and how many. */
struct cures {
    const struct sim_row *least;
    const struct sim_row *most;
};

static int is_less(const struct sim_row *a, const struct sim_row *b) {
    return share(a->healed, a->stormed) < share(b->healed, b->stormed);
}

static struct cures find_cures(const struct sim_run *run) {
    struct cures cures = {NULL, NULL};

    for (uint32_t i = 0; i < run->row_count; i++) {
        const struct sim_row *row = &run->rows[i];

        if (row->stormed == 0) {
            continue;
        }
        if (cures.least == NULL || is_less(row, cures.least)) {
            cures.least = row;
        }
        if (cures.most == NULL || is_less(cures.most, row)) {
            cures.most = row;
        }
    }
    return cures;
}

static void judge_cures(struct sim_run *run) {
    const struct sim_check_part *check = &run->scenario->check;
    struct cures cures = find_cures(run);

    if (check->healed == 0 && check->sick == 0) {
        return;
    }
    if (cures.least == NULL) {
        watch_find(
            run, 1,
            "no node was in the storm for as long as check.healed_after; lower "
            "it, or increase world.time or zone.radius");
        return;
    }
    if (check->healed != 0) {
        watch_find(run,
                   share(cures.least->healed, cures.least->stormed) <
                       check->healed,
                   "%u of %u nodes in the storm have recovered %.0f s after it "
                   "reached them (required: %.0f %%)",
                   cures.least->healed, cures.least->stormed,
                   (double)check->healed_after_us / 1e6,
                   percent(check->healed, SIM_ALL));
    }
    if (check->sick != 0) {
        watch_find(run,
                   share(cures.most->stormed - cures.most->healed,
                         cures.most->stormed) < check->sick,
                   "%u of %u nodes in the storm do not recover (required in "
                   "this control run: %.0f %%)",
                   cures.most->stormed - cures.most->healed,
                   cures.most->stormed, percent(check->sick, SIM_ALL));
    }
}

static void judge_season(struct sim_run *run) {
    const struct sim_check_part *check = &run->scenario->check;
    const struct sim_season *season = &run->season;

    if (check->season == 0 && check->seasonless == 0) {
        return;
    }
    if (season->row == 0) {
        watch_find(run, 1,
                   "no node found the pattern with a period of %u samples",
                   sim_zone_season(run->scenario));
        return;
    }
    if (season->profiting == 0) {
        watch_find(run, 1,
                   "no node benefits from the periodic pattern, or the run is "
                   "too short for check.season_within");
        return;
    }
    watch_find(run,
               share(season->using, season->profiting) < check->season ||
                   share(season->profiting - season->using, season->profiting) <
                       check->seasonless,
               "node %u found a period of %u samples in round %u; %u rounds "
               "later, %u of the %u nodes that would benefit use it",
               season->finder, sim_zone_season(run->scenario), season->row,
               check->season_within, season->using, season->profiting);
}

void sim_run_judge(struct sim_run *run) {
    sim_world_digest(run->world, run->verdict.digest);
    sim_world_total(run->world, &run->verdict.total);
    if (run->row_count == 0) {
        watch_find(run, 1,
                   "the run is shorter than a round; increase world.time");
        return;
    }
    judge_conservation(run);
    judge_agreement(run);
    if (run->protocol != NULL) {
        judge_change(run);
        judge_joined(run);
        judge_bytes(run);
        run->protocol->judge(run);
        return;
    }
    judge_ripening(run);
    judge_change(run);
    judge_joined(run);
    if (judges_arrivals(run->scenario)) {
        judge_arrivals(run);
    }
    judge_bytes(run);
    judge_burden(run);
    judge_truth(run);
    judge_cures(run);
    judge_season(run);
    judge_trust(run);
    judge_exclusion(run);
    judge_releases(run);
    if (run->scenario->attack.kind != 0) {
        judge_drift(run);
    }
    judge_stations(run);
    if (run->scenario->check.gain != 0) {
        judge_gain(run);
    }
}
