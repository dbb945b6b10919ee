/*
 * invariants.c: one look at all members of a run.
 *
 * Simulator.
 */
#include "invariants.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "burden.h"
#include "seasons.h"

void watch_find(struct sim_run *run, int broken, const char *format, ...) {
    struct sim_verdict *verdict = &run->verdict;
    struct sim_finding *finding = &verdict->findings[verdict->count];
    va_list arguments;

    verdict->violations += broken != 0;
    if (verdict->count == SIM_FINDINGS_MAX) {
        return;
    }
    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(finding->text, sizeof finding->text, format, arguments);
    va_end(arguments);
    finding->broken = broken != 0;
    finding->event = sim_world_events(run->world);
    verdict->count++;
}

/* Its vote is counted: honest, with power and the right time, not asleep. */
static int counts(const struct sim_run *run, uint32_t host) {
    return !run->faces[host].attacks && !sim_is_wrong(run->scenario, host) &&
           sim_world_power(run->world, host) == SIM_POWER_ON;
}

/* A host whose state is not that of the first one. */
struct vote {
    uint64_t digest; /* 0: none */
    uint32_t host;
};

static int compare_votes(const void *a, const void *b) {
    const struct vote *left = a;
    const struct vote *right = b;

    return left->digest != right->digest
               ? (left->digest > right->digest ? 1 : -1)
               : (left->host > right->host) - (left->host < right->host);
}

/* So many have the state of a vote; of two as large the lower one counts. */
static void count_group(const struct sim_run *run, const struct vote *vote,
                        uint32_t size, struct sim_row *row) {
    row->groups++;
    if (vote->digest != 0 &&
        (size > row->equal ||
         (size == row->equal && vote->digest < qres_load64(row->digest)))) {
        row->equal = size;
        row->authors = run->faces[vote->host].authors;
        qres_store64(row->digest, vote->digest);
    }
}

/*
 * The state that most have, how many they are, and how many states. Mostly all
 * have that of the first host: only the others are listed and sorted.
 */
static void count_votes(const struct sim_run *run, struct sim_row *row) {
    uint32_t nodes = run->scenario->world.nodes;
    struct vote *votes = malloc(nodes * sizeof *votes);
    struct vote usual = {0, 0};
    uint32_t alike = 0;
    uint32_t count = 0;

    if (votes == NULL) {
        return;
    }
    for (uint32_t i = 0; i < nodes; i++) {
        struct vote vote = {qres_load64(run->faces[i].digest), i};

        if (!counts(run, i)) {
            continue;
        }
        usual = alike == 0 ? vote : usual;
        if (vote.digest == usual.digest) {
            alike++;
        } else {
            votes[count++] = vote;
        }
    }
    if (alike != 0) {
        count_group(run, &usual, alike, row);
    }
    qsort(votes, count, sizeof *votes, compare_votes);
    for (uint32_t first = 0, i = 1; i <= count; i++) {
        if (i == count || votes[i].digest != votes[first].digest) {
            count_group(run, &votes[first], i - first, row);
            first = i;
        }
    }
    free(votes);
}

static uint32_t median_cost(const struct sim_run *run) {
    uint32_t nodes = run->scenario->world.nodes;
    uint32_t *costs = calloc(nodes + 1, sizeof *costs);
    uint32_t count = 0;
    uint32_t median = 0;

    if (costs == NULL) {
        return 0;
    }
    for (uint32_t i = 0; i < nodes; i++) {
        if (counts(run, i)) {
            costs[count++] = run->faces[i].cost;
        }
    }
    if (count != 0) {
        qsort(costs, count, sizeof *costs, compare_u32s);
        median = costs[count / 2];
    }
    free(costs);
    return median;
}

/* Costs are as in calm if they are at most a tenth higher. */
static int is_healed(const struct sim_face *face) {
    return 10 * (uint64_t)face->cost <= 11 * (uint64_t)face->calm_cost;
}

static void count_member(struct sim_run *run, uint32_t host,
                         struct sim_row *row) {
    const struct sim_face *face = &run->faces[host];

    row->awake++;
    row->joined += face->join == QRES_JOIN_SYNCED ? 1u : 0u;
    row->regimes[face->regime % 4]++;
    row->evolved += face->evolved;
    /* Memory that is not written is not there. */
    if (!sim_zone_covers(run->scenario, host, row->time_us)) {
        if (run->stormed_us[host] != 0) {
            run->stormed_us[host] = 0;
        }
    } else if (run->stormed_us[host] == 0) {
        run->stormed_us[host] = row->time_us;
    }
    if (run->stormed_us[host] != 0 &&
        row->time_us - run->stormed_us[host] >=
            run->scenario->check.healed_after_us) {
        row->stormed++;
        row->healed += is_healed(face) ? 1u : 0u;
    }
}

/* Rounds of a member never go back while it has power. */
static void check_round(struct sim_run *run, uint32_t host, uint64_t before) {
    uint64_t round = run->faces[host].round;

    if (sim_world_since(run->world, host) + run->scenario->swarm.period_us <
            sim_world_now(run->world) &&
        round < before) {
        watch_find(
            run, 1,
            "node %u went back from round %llu to %llu; please report this bug",
            host, (unsigned long long)before, (unsigned long long)round);
    }
}

/* From check.bytes_from on, what nodes send counts. */
static void begin_counting(struct sim_run *run, uint64_t time_us) {
    if (run->counted_us != 0 || time_us < run->scenario->check.bytes_from_us) {
        return;
    }
    run->counted_us = time_us;
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        run->sent_before[i] = sim_world_sent(run->world, i);
    }
}

static void look_at_gossip(struct sim_run *run, struct sim_row *row) {
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        uint64_t round = run->faces[i].round;

        sim_members_look(run->members, i,
                         sim_round(run->scenario, row->time_us),
                         &run->faces[i]);
        if (counts(run, i)) {
            count_member(run, i, row);
            check_round(run, i, round);
        }
    }
    if (run->scenario->check.season != 0 ||
        run->scenario->check.seasonless != 0) {
        seasons_look(run);
    }
    trust_look(run);
    exclusion_look(run);
    burden_look(run);
    stations_look(run);
    count_votes(run, row);
    row->cost = run->scenario->swarm.learns != 0 ? median_cost(run) : 0;
}

void watch_look(struct sim_run *run) {
    struct sim_row *row = &run->rows[run->row_count];
    const struct sim_row *before = run->row_count != 0 ? row - 1 : NULL;
    struct sim_tally total;

    QRES_ASSERT(run->row_count < run->row_max);
    row->time_us = sim_world_now(run->world);
    row->events = sim_world_events(run->world);
    begin_counting(run, row->time_us);
    if (run->protocol != NULL) {
        run->protocol->look(run, row);
    } else {
        look_at_gossip(run, row);
    }
    row->changed = before == NULL ||
                   memcmp(row->digest, before->digest, sizeof row->digest) != 0;
    sim_world_total(run->world, &total);
    row->sent_bytes = total.sent_bytes - run->sent_total;
    run->sent_total = total.sent_bytes;
    run->row_count++;
}
