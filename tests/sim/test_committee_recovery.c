/*
 * test_committee_recovery.c: members catch up over slow links, and the model
 * survives replacements.
 *
 * Tests: simulator. Spec: spec/committee.md 3.1 and 5.1.
 */
#include "rows.h"

#include "trial/fault_trial.h"

enum { EVERYONE = 0xff, LAST_STEP = 60 };

static struct trial_plan make_plan(enum trial_policy policy, uint32_t members,
                                   uint32_t seats) {
    return (struct trial_plan){.policy = policy,
                               .members = members,
                               .seats = seats,
                               .coefficients = 512,
                               .datagram_size = 1200,
                               .end = LAST_STEP * TRIAL_STEP};
}

static struct trial_fault *add_outage(struct trial_plan *plan,
                                      enum trial_fault_kind kind,
                                      uint32_t members, uint32_t first_step,
                                      uint32_t end_step) {
    struct trial_fault *fault = &plan->faults[plan->fault_count++];

    *fault = (struct trial_fault){.kind = kind,
                                  .members = members,
                                  .start = first_step * TRIAL_STEP,
                                  .end = end_step * TRIAL_STEP};
    if (fault->end > plan->recovery) {
        plan->recovery = fault->end;
    }
    return fault;
}

static void expect_violations(const struct trial_plan *plan,
                              uint32_t violations) {
    struct trial_outcome outcome;

    assert_int_equal(sim_trial_run(plan, NULL, &outcome), 0);
    if (outcome.violations != violations || outcome.discards != 0) {
        sim_trial_print(plan, stderr);
    }
    assert_int_equal(outcome.violations, violations);
    assert_int_equal(outcome.discards, 0);
}

/* ---- slow links ---------------------------------------------------------- */

/* With 8,192 coefficients, a model has 41 KB and a delta 9 KB. */
static const struct link_case {
    const char *name;
    enum trial_policy policy;
    uint32_t coefficients;
    int32_t delay; /* ticks, one way */
    int32_t loss;  /* percent */
    int32_t rate;  /* bytes per step towards the member; 0: unlimited */
} link_cases[] = {
    {"round trip of 3 % with loss", TRIAL_RELEASED, 8192, 2, 20, 0},
    {"round trip of 31 %", TRIAL_RELEASED, 8192, 20, 0, 0},
    {"link slower than a model per step", TRIAL_RELEASED, 8192, 2, 0, 25000},
    {"trusting, round trip of 16 % with loss", TRIAL_TRUSTING, 8192, 10, 10, 0},
    {"untrusting, model above 64 KB", TRIAL_UNTRUSTING, 20000, 2, 10, 0},
};

/* The link stays slow, and the others train without the late member. */
static void check_link(void **state) {
    const struct link_case *row = *state;
    struct trial_plan plan = make_plan(row->policy, 5, 4);
    struct trial_fault link = {TRIAL_DELAY, 0x0f,     0x10,
                               0,           plan.end, row->delay};

    plan.coefficients = row->coefficients;
    plan.end = 18 * TRIAL_STEP;
    add_outage(&plan, TRIAL_CRASH, 0x10, 0, 6);
    sim_trial_add_mutual(&plan, link);
    link.kind = TRIAL_LOSS;
    link.amount = row->loss;
    sim_trial_add_mutual(&plan, link);
    if (row->rate != 0) {
        link.kind = TRIAL_RATE;
        link.amount = row->rate;
        plan.faults[plan.fault_count++] = link;
    }
    expect_violations(&plan, 0);
}

/* Every uplink carries 64 kbit/s, and queues four datagrams. */
static void short_queues_do_not_stop_training(void **state) {
    (void)state;
    for (unsigned policy = 0; policy < TRIAL_POLICY_COUNT; policy++) {
        struct trial_plan plan = make_plan((enum trial_policy)policy, 4, 4);

        plan.coefficients = 8192;
        plan.queue_size = 4000;
        plan.recovery = 4 * TRIAL_STEP;
        plan.end = 10 * TRIAL_STEP;
        for (uint32_t i = 0; i < plan.members; i++) {
            plan.faults[plan.fault_count++] = (struct trial_fault){
                TRIAL_RATE, 1u << i, EVERYONE, 0, plan.end, 80000};
        }
        expect_violations(&plan, 0);
    }
}

/* ---- replacements -------------------------------------------------------- */

static const struct swarm_case {
    const char *name;
    enum trial_policy policy;
    uint32_t seats;
} swarm_cases[] = {
    {"replacements under the policy of 0.5", TRIAL_RELEASED, 4},
    {"replacements among four untrusting members", TRIAL_UNTRUSTING, 4},
    {"replacements among two trusting members", TRIAL_TRUSTING, 2},
    {"replacements among three trusting members", TRIAL_TRUSTING, 3},
};

/* The survivor is member 0. `informed` members have the revocations first. */
static void lose_all_but_one(struct trial_plan plan, enum trial_fault_kind kind,
                             uint32_t informed) {
    add_outage(&plan, kind, EVERYONE - 1, 5, 6)->others = informed;
    expect_violations(&plan, 0);
    add_outage(&plan, TRIAL_CRASH, 1, 5, 16); /* long enough to be overtaken */
    expect_violations(&plan, 0);
}

static void replace_one_after_another(struct trial_plan plan) {
    for (uint32_t i = 0; i < 2 * plan.seats; i++) {
        add_outage(&plan, TRIAL_REPLACE, 1u << i % plan.seats, 5 + 3 * i,
                   6 + 3 * i)
            ->others = EVERYONE;
    }
    expect_violations(&plan, 0);
}

/* Member 0 misses six steps, and returns before the others that have them. */
static void meet_a_stale_member(struct trial_plan plan,
                                enum trial_fault_kind kind) {
    add_outage(&plan, TRIAL_CRASH, 1, 5, 11);
    add_outage(&plan, TRIAL_CRASH, 4, 11, 26);
    add_outage(&plan, kind, EVERYONE - 5, 11, 12)->others = EVERYONE;
    expect_violations(&plan, 0);
}

static void check_replacements(void **state) {
    const struct swarm_case *row = *state;
    struct trial_plan plan = make_plan(row->policy, row->seats, row->seats);
    const uint32_t informed[] = {0, 1, EVERYONE - 1, EVERYONE};

    for (size_t i = 0; i < sizeof informed / sizeof informed[0]; i++) {
        lose_all_but_one(plan, TRIAL_REPLACE, informed[i]);
    }
    if (row->policy != TRIAL_RELEASED) {
        lose_all_but_one(plan, TRIAL_WIPE, 0);
    }
    replace_one_after_another(plan);
    meet_a_stale_member(plan, TRIAL_REPLACE);
    if (row->policy == TRIAL_TRUSTING) {
        meet_a_stale_member(plan, TRIAL_WIPE);
    }

    /* Without any survivor, the swarm refuses to train. */
    add_outage(&plan, TRIAL_REPLACE, EVERYONE, 5, 6);
    plan.end = 16 * TRIAL_STEP;
    expect_violations(&plan, 1u << TRIAL_STALL);
}

static void member_without_a_seat_hands_over(void **state) {
    (void)state;
    for (unsigned policy = 0; policy < TRIAL_POLICY_COUNT; policy++) {
        struct trial_plan plan = make_plan((enum trial_policy)policy, 5, 4);

        add_outage(&plan, TRIAL_REPLACE, 0x0f, 7, 8)->others = EVERYONE;
        expect_violations(&plan, 0);
    }
}

/* A trial's swarm is hours old, so the others wait for the absent seat. */
static void first_model_does_not_need_every_seat(void **state) {
    (void)state;
    for (unsigned policy = TRIAL_TRUSTING; policy < TRIAL_POLICY_COUNT;
         policy++) {
        struct trial_plan plan = make_plan((enum trial_policy)policy, 4, 4);
        struct trial_outcome outcome;

        add_outage(&plan, TRIAL_CRASH, 0x08, 0, 100);
        for (uint32_t steps = 55; steps <= 65; steps += 10) {
            plan.end = steps * TRIAL_STEP;
            assert_int_equal(sim_trial_run(&plan, NULL, &outcome), 0);
            assert_int_equal(outcome.counted[0] != 0, steps == 65);
        }
    }
}

static void audit_detects_training_from_zero(void **state) {
    struct trial_plan plan = make_plan(TRIAL_TRUSTING, 3, 3);

    (void)state;
    add_outage(&plan, TRIAL_WIPE, EVERYONE, 5, 6);
    expect_violations(&plan, 1u << TRIAL_FROM_ZERO);
}

/* ---- masked groups ------------------------------------------------------- */

/* Ten members, five seats and 10 % loss. Member 9 is in the second group. */
static const struct group_case {
    const char *name;
    bool has_early_steps;
    uint32_t outage_steps;  /* of member 9, from step 10 */
    uint32_t training;      /* ticks of member 9; the others require 16 */
    uint32_t steps_min;     /* results in 100 steps of the clock */
    uint32_t shares_min[2]; /* percent of the results that count each group */
} group_cases[] = {
    {"groups with loss", false, 0, 16, 90, {95, 95}},
    {"dead group", false, 90, 16, 90, {95, 0}},
    {"returning slow group", false, 20, 300, 40, {95, 50}},
    {"early steps, dead group", true, 90, 16, 200, {95, 0}},
    {"early steps, returning slow group", true, 20, 300, 70, {95, 25}},
};

static void check_groups(void **state) {
    const struct group_case *row = *state;
    struct trial_plan plan = make_plan(TRIAL_TRUSTING, 10, 5);
    struct trial_outcome outcome;

    plan.coefficients = 400; /* two datagrams */
    plan.groups = (struct trial_groups){.count = 2, .save_ticks = 2};
    plan.extension = (struct trial_extension){
        .is_on = true, .has_early_steps = row->has_early_steps};
    for (uint32_t i = 0; i < plan.members; i++) {
        plan.training[i] = i == 9 ? row->training : 16;
    }
    add_outage(&plan, TRIAL_CRASH, 1u << 9, 10, 10 + row->outage_steps);
    /* No recovery is possible this late, so the trial runs to its end. */
    plan.end = plan.recovery = 100 * TRIAL_STEP;
    plan.faults[plan.fault_count++] = (struct trial_fault){
        TRIAL_LOSS, UINT32_MAX, UINT32_MAX, 0, plan.end, 10};
    assert_int_equal(sim_trial_run(&plan, NULL, &outcome), 0);
    print_message("%s: %u results count the groups %u and %u times\n",
                  row->name, outcome.models, outcome.counted[0],
                  outcome.counted[1]);
    assert_int_equal(outcome.violations, 1u << TRIAL_STALL);
    assert_true(outcome.models >= row->steps_min);
    for (size_t i = 0; i < 2; i++) {
        assert_true(100 * outcome.counted[i] >=
                    row->shares_min[i] * outcome.models);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, check_link, link_cases);
    ROWS_TEST(&rows, short_queues_do_not_stop_training);
    ROWS_TABLE(&rows, check_replacements, swarm_cases);
    ROWS_TEST(&rows, member_without_a_seat_hands_over);
    ROWS_TEST(&rows, first_model_does_not_need_every_seat);
    ROWS_TEST(&rows, audit_detects_training_from_zero);
    ROWS_TABLE(&rows, check_groups, group_cases);
    return rows_run("committee_recovery", &rows);
}
