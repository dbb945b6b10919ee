/*
 * ghost_judge.c: is there a sum where there should be one, and is it right?
 *
 * Simulator.
 */
#include "ghost_judge.h"

#include "measurements.h"

#include <stdarg.h>
#include <stdio.h>

static unsigned is_in(uint32_t members, unsigned position) {
    return members >> position & 1u;
}

/* ---- a round ------------------------------------------------------------- */

/* How many of a group did not vanish. */
static unsigned count_stayed(const struct ghost_group *group) {
    unsigned count = 0;

    for (unsigned i = 0; i < group->round.count; i++) {
        count += !is_in(group->plan.vanishing | group->plan.barred, i);
    }
    return count;
}

/* Whose updates belong in the sum. */
static uint32_t find_updates(const struct ghost_group *group) {
    const struct ghost_plan *plan = &group->plan;
    uint32_t all = (uint32_t)((UINT64_C(1) << group->round.count) - 1);

    if (plan->before != GHOST_ANSWER) { /* else they had sent theirs */
        all &= ~plan->vanishing;
    }
    all &= ~plan->barred;
    if (ghost_lies[plan->lie].is_left_out) {
        all &= ~(UINT32_C(1) << plan->liar);
    }
    return all;
}

static int is_right(const struct ghost_group *group,
                    const struct ghost_host *host) {
    uint32_t updates = find_updates(group);
    unsigned count = 0;

    for (unsigned i = 0; i < group->round.count; i++) {
        count += is_in(updates, i);
    }
    for (unsigned j = 0; j < group->round.rules.dimension; j++) {
        int64_t sum = 0;

        for (unsigned i = 0; i < group->round.count; i++) {
            sum += is_in(updates, i) ? group->values[i][j] : 0;
        }
        if (sum != host->sums[j]) {
            return 0;
        }
    }
    return host->count == count;
}

/* What honest members blame others for. */
static void look_at_blame(const struct ghost_group *group,
                          struct ghost_counts *counts) {
    const struct ghost_plan *plan = &group->plan;
    uint32_t liars = plan->lie != 0 ? UINT32_C(1) << plan->liar : 0;
    uint32_t blamed = liars != 0 && plan->liar == group->round.aggregator
                          ? 0
                          : group->collector.blamed;

    for (unsigned i = 0; i < group->round.count; i++) {
        blamed |= is_in(liars, i) ? 0 : group->hosts[i].blamed;
    }
    counts->slandered += (blamed & ~liars) != 0;
    if (plan->lie == 0 || count_stayed(group) - ghost_lies[plan->lie].costs <
                              group->round.threshold) {
        return; /* most lies are not heard in a void round */
    }
    counts->liars += ghost_lies[plan->lie].is_traceable;
    counts->untraced += !ghost_lies[plan->lie].is_traceable;
    counts->named += (blamed & liars) != 0;
}

/* Why there should be no sum; MASK_CLOSED if there should be one. */
static uint32_t *expect(const struct ghost_group *group,
                        struct ghost_counts *counts) {
    const struct ghost_plan *plan = &group->plan;
    unsigned stayed = count_stayed(group);

    if (is_in(plan->vanishing | plan->barred, group->round.aggregator)) {
        return &counts->deserted;
    }
    if (stayed < group->round.threshold) {
        return &counts->few;
    }
    if (ghost_lies[plan->lie].is_fatal ||
        stayed - ghost_lies[plan->lie].costs < group->round.threshold) {
        return &counts->spoiled;
    }
    return &counts->closed;
}

void ghost_look(const struct ghost_group *group, struct ghost_counts *counts,
                struct sim_row *row) {
    uint32_t *expected = expect(group, counts);
    int is_closed = expected == &counts->closed;
    int is_wrong = 0;

    for (unsigned i = 0; i < group->round.count; i++) {
        const struct ghost_host *host = &group->hosts[i];
        int right = host->has_sum && is_right(group, host);

        row->sent_bytes += host->sent_bytes;
        if (host->sent_bytes > counts->own_most) {
            counts->own_most = host->sent_bytes;
        }
        if (!host->is_here || is_in(group->plan.barred, i)) {
            continue;
        }
        row->awake++;
        row->joined += host->has_sum;
        row->equal += (uint32_t)right;
        /* Liars may believe what they like. */
        is_wrong |= i != group->plan.liar &&
                    (right != is_closed || host->has_sum != is_closed);
    }
    row->sent_bytes += group->collector.sent_bytes;
    row->groups += (uint32_t)is_closed;
    counts->rounds++;
    if (group->collector.has_sum) {
        counts->passed_on += group->collector.sent_bytes;
        counts->told++;
    }
    counts->wrong += (uint32_t)is_wrong;
    ++*expected;
    look_at_blame(group, counts);
}

/* ---- findings ------------------------------------------------------------ */

__attribute__((format(printf, 3, 4))) static void
find(struct sim_verdict *verdict, int broken, const char *format, ...) {
    struct sim_finding *finding = &verdict->findings[verdict->count++];
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(finding->text, sizeof finding->text, format, arguments);
    va_end(arguments);
    finding->broken = broken != 0;
    verdict->violations += broken != 0;
}

static void judge_audits(const struct ghost_counts *counts,
                         struct sim_verdict *verdict) {
    find(verdict, counts->drawn != counts->proved + counts->caught,
         "%u of %u updates were audited; %u honest nodes failed an audit",
         counts->drawn, counts->taken,
         counts->drawn - counts->proved - counts->caught);
    if (counts->lengthy != 0) {
        find(verdict, counts->caught != counts->asked,
             "%u updates exceeded the norm bound; %u of the %u that were "
             "audited were detected and their senders excluded",
             counts->lengthy, counts->caught, counts->asked);
    }
}

#define TRAFFIC                                                                \
    "a node sends at most %llu bytes of its own per round, or %llu per day"

void ghost_judge(const struct ghost_counts *counts,
                 const struct mask_roster *roster,
                 const struct sim_scenario *scenario,
                 struct sim_verdict *verdict) {
    uint32_t asked = scenario->check.bytes_day;
    uint64_t day =
        counts->own_most * UINT64_C(86400000000) / scenario->swarm.period_us;

    find(verdict, counts->wrong != 0,
         "secure aggregation produced a sum in %u of %u rounds across %u "
         "groups; %u rounds had a wrong result",
         counts->closed, counts->rounds, mask_roster_groups(roster),
         counts->wrong);
    if (counts->closed != counts->rounds) {
        sim_measure(
            verdict,
            "rounds without a sum: %u lost too many nodes, %u lost the node "
            "that collects the updates, %u were disrupted by an attacker",
            counts->few, counts->deserted, counts->spoiled);
    }
    if (scenario->masks.audits != 0) {
        judge_audits(counts, verdict);
    } else if (scenario->masks.lies != 0) {
        find(verdict, counts->named != counts->liars,
             "the attacker was identified in %u of %u attacks that leave "
             "evidence (attacks without evidence: %u)",
             counts->named, counts->liars, counts->untraced);
        find(verdict, counts->slandered != 0,
             "an honest node was blamed in %u rounds", counts->slandered);
    }
    if (asked != 0) {
        find(verdict, day > asked, TRAFFIC " (limit: %u)",
             (unsigned long long)counts->own_most, (unsigned long long)day,
             asked);
    } else {
        sim_measure(verdict, TRAFFIC, (unsigned long long)counts->own_most,
                    (unsigned long long)day);
    }
    if (counts->told != 0) {
        sim_measure(
            verdict,
            "the node that collects a group's updates forwards %llu bytes per "
            "round on average",
            (unsigned long long)(counts->passed_on / counts->told));
    }
}
