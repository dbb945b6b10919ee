/*
 * committee_checks.c: the invariants and measurements of a committee swarm.
 *
 * Simulator. Spec: spec/committee.md 4.
 *
 * Votes are recorded when they are signed, so a second quorum is detected even
 * if no member assembles it or an attacker keeps it secret.
 */
#include "committee_swarm.h"

#include <string.h>

#include "invariants.h"
#include "measurements.h"

/* ---- the ledger ---------------------------------------------------------- */

static struct sim_ballot *find_ballot(struct sim_ledger *ledger, uint32_t step,
                                      const uint8_t *digest) {
    for (size_t i = ledger->ballots.count; i-- != 0;) {
        struct sim_ballot *ballot = &ledger->ballots.items[i];

        if (ballot->step == step &&
            memcmp(ballot->digest, digest, QRES_BLAKE3_SIZE) == 0) {
            return ballot;
        }
    }
    return NULL;
}

static int has_quorum(const struct sim_committee *swarm,
                      const struct sim_ballot *ballot) {
    return (uint32_t)__builtin_popcount(ballot->ranks) >
           2 * swarm->scenario->committee.faults;
}

void sim_committee_record_vote(struct sim_trainer *voter,
                               const uint8_t digest[QRES_BLAKE3_SIZE]) {
    const struct qres_swarm_policy *policy = &voter->config.policy;
    struct sim_ledger *ledger = &voter->swarm->ledger;
    uint32_t step =
        (uint32_t)((voter->now_us - policy->start_us) / policy->period_us);
    uint32_t rank = sim_committee_rank(voter, step);
    struct sim_ballot *ballot = find_ballot(ledger, step, digest);
    struct sim_ballot first = {.step = step};

    QRES_ASSERT(rank <= 3u * voter->config.training.faults);
    first.ranks = UINT32_C(1) << rank;
    for (size_t i = 0; i < ledger->ballots.count && !voter->is_attacker; i++) {
        const struct sim_ballot *other = &ledger->ballots.items[i];

        ledger->double_votes += other != ballot && other->step == step &&
                                (other->ranks & first.ranks) != 0;
    }
    if (ballot != NULL) {
        ballot->ranks |= first.ranks;
        return;
    }
    memcpy(first.digest, digest, sizeof first.digest);
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): just reserved */
    ledger->is_incomplete |= ARRAY_PUSH(&ledger->ballots, first) != QRES_OK;
}

void sim_committee_record_model(struct sim_trainer *trainer) {
    struct sim_ledger *ledger = &trainer->swarm->ledger;
    struct qres_committee_model model;
    struct sim_ballot *ballot;
    uint32_t checksum;

    if (!qres_committee_get_model(trainer->replicas[0].member, &model)) {
        return;
    }
    ballot = find_ballot(ledger, model.step, model.digest);
    if (ballot == NULL || !has_quorum(trainer->swarm, ballot)) {
        ledger->uncertified++;
        return;
    }
    checksum =
        qres_crc32c(0, (const uint8_t *)model.coefficients,
                    trainer->config.training.coefficients * sizeof(int32_t));
    if (ballot->contributors == 0) {
        ballot->contributors = model.contributors;
        ballot->checksum = checksum;
    }
    ledger->mismatches += ballot->checksum != checksum;
}

/* ---- rows ---------------------------------------------------------------- */

static int is_counted(const struct sim_committee *swarm, uint32_t host) {
    return !swarm->trainers[host].is_attacker &&
           !sim_is_wrong(swarm->scenario, host) &&
           sim_world_power(swarm->run->world, host) == SIM_POWER_ON;
}

static int read_model(const struct sim_committee *swarm, uint32_t host,
                      struct qres_committee_model *model) {
    return is_counted(swarm, host) &&
           qres_committee_get_model(swarm->trainers[host].replicas[0].member,
                                    model);
}

static void count_traffic(struct sim_trainer *trainer, uint64_t time_us) {
    const struct sim_run *run = trainer->swarm->run;
    struct sim_ledger *ledger = &trainer->swarm->ledger;
    uint64_t sent = sim_world_sent(run->world, trainer->host) - trainer->sent;

    trainer->sent += sent;
    if (run->counted_us != 0 && run->counted_us != time_us &&
        is_counted(trainer->swarm, trainer->host)) {
        ledger->sent += sent;
        ledger->sent_max = sent > ledger->sent_max ? sent : ledger->sent_max;
        ledger->member_steps++;
    }
}

void sim_committee_count(struct sim_committee *swarm, struct sim_row *row) {
    struct qres_committee_model models[QRES_TRAINING_MEMBERS_MAX];

    for (uint32_t i = 0; i < swarm->scenario->world.nodes; i++) {
        struct qres_committee_model *model = &models[row->joined];
        uint32_t equal = 1;

        count_traffic(&swarm->trainers[i], row->time_us);
        row->awake += (uint32_t)is_counted(swarm, i);
        if (!read_model(swarm, i, model)) {
            continue;
        }
        for (uint32_t k = 0; k < row->joined; k++) {
            equal += memcmp(models[k].digest, model->digest,
                            sizeof model->digest) == 0;
        }
        row->joined++;
        row->groups += equal == 1;
        if (equal > row->equal) {
            row->equal = equal;
            row->authors = (uint16_t)model->contributors;
            memcpy(row->digest, model->digest, sizeof row->digest);
        }
    }
}

/* ---- the verdict --------------------------------------------------------- */

struct step_totals {
    uint32_t contested;   /* steps with votes for several digests, */
    uint32_t conflicting; /* with several quorums, */
    uint32_t diverged;    /* with several adopted results */
    uint32_t adopted;     /* steps with at least one */
    uint32_t contributors;
    uint32_t contributors_min;
};

/* Counts a step at its first or second ballot of each kind. */
static void add_ballot(const struct sim_committee *swarm,
                       const struct sim_ballot *ballot,
                       struct step_totals *totals) {
    uint32_t digests = 0;
    uint32_t quorums = 0;
    uint32_t adopted = 0;

    for (const struct sim_ballot *earlier = swarm->ledger.ballots.items;
         earlier != ballot; earlier++) {
        if (earlier->step == ballot->step) {
            digests++;
            quorums += (uint32_t)has_quorum(swarm, earlier);
            adopted += earlier->contributors != 0;
        }
    }
    totals->contested += digests == 1;
    totals->conflicting += quorums == 1 && has_quorum(swarm, ballot);
    totals->diverged += adopted == 1 && ballot->contributors != 0;
    if (adopted == 0 && ballot->contributors != 0) {
        if (totals->adopted++ == 0 ||
            ballot->contributors < totals->contributors_min) {
            totals->contributors_min = ballot->contributors;
        }
        totals->contributors += ballot->contributors;
    }
}

static void judge_safety(const struct sim_committee *swarm,
                         const struct step_totals *totals) {
    const struct sim_ledger *ledger = &swarm->ledger;

    if (ledger->is_incomplete) {
        watch_find(swarm->run, 1, "out of memory while recording votes");
    }
    watch_find(swarm->run, totals->conflicting != 0,
               "%u steps have two certified results; honest nodes adopted both "
               "in %u; votes were divided in %u",
               totals->conflicting, totals->diverged, totals->contested);
    watch_find(
        swarm->run,
        (ledger->double_votes | ledger->uncertified | ledger->mismatches) != 0,
        "honest nodes cast %u double votes, and adopted %u uncertified results "
        "and %u with differing coefficients",
        ledger->double_votes, ledger->uncertified, ledger->mismatches);
}

static void require_share(struct sim_run *run, uint32_t part, uint32_t whole,
                          uint64_t minimum) {
    if (minimum != 0) {
        sim_require(run, part * SIM_ALL / whole < minimum, "required: %.0f %%",
                    100.0 * (double)minimum / (double)SIM_ALL);
    }
}

/* The remaining L1 distance to the optimum, for the worst running member. */
static void measure_training(const struct sim_committee *swarm) {
    double worst = -1;

    for (uint32_t i = 0; i < swarm->scenario->world.nodes; i++) {
        struct qres_committee_model model;
        double initial = 1;
        double rest = 0;

        if (!read_model(swarm, i, &model)) {
            continue;
        }
        for (uint32_t k = 0; k < swarm->scenario->committee.coefficients; k++) {
            initial += (double)qres_abs64(swarm->optimum[k]);
            rest += (double)qres_abs64((int64_t)swarm->optimum[k] -
                                       model.coefficients[k]);
        }
        worst = rest / initial > worst ? rest / initial : worst;
    }
    if (worst >= 0) {
        sim_measure(&swarm->run->verdict,
                    "at most %.1f %% of the initial training error remains",
                    100 * worst);
    }
}

static void measure_rejections(const struct sim_committee *swarm) {
    uint32_t rejected = 0;

    for (uint32_t i = 0; i < swarm->scenario->world.nodes; i++) {
        struct qres_committee_status status;

        qres_committee_get_status(swarm->trainers[i].replicas[0].member,
                                  &status);
        rejected += swarm->trainers[i].is_attacker ? 0 : status.rejected;
    }
    if (rejected != 0) {
        sim_measure(&swarm->run->verdict,
                    "honest nodes rejected %u invalid messages", rejected);
    }
}

void sim_committee_judge(struct sim_run *run) {
    const struct sim_committee *swarm = run->program.context;
    const struct sim_check_part *check = &run->scenario->check;
    const struct sim_ledger *ledger = &swarm->ledger;
    struct step_totals totals = {0};
    uint64_t mean =
        ledger->member_steps != 0 ? ledger->sent / ledger->member_steps : 0;

    for (size_t i = 0; i < ledger->ballots.count; i++) {
        add_ballot(swarm, &ledger->ballots.items[i], &totals);
    }
    judge_safety(swarm, &totals);
    sim_measure(&run->verdict, "%u of %u steps delivered a certified result",
                totals.adopted, run->row_count);
    require_share(run, totals.adopted, run->row_count, check->certified);
    sim_measure(
        &run->verdict, "results include %.1f nodes on average, and at least %u",
        totals.adopted != 0 ? (double)totals.contributors / totals.adopted
                            : 0.0,
        totals.contributors_min);
    require_share(run, totals.contributors_min, run->scenario->world.nodes,
                  check->included);
    sim_measure(
        &run->verdict,
        "an honest node sends up to %llu bytes in a step, and %llu on average",
        (unsigned long long)ledger->sent_max, (unsigned long long)mean);
    if (check->bytes_step != 0) {
        sim_require(run, mean == 0 || mean > check->bytes_step, "limit: %u",
                    check->bytes_step);
    }
    measure_training(swarm);
    measure_rejections(swarm);
}
