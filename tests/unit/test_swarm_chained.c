/*
 * test_swarm_chained.c: weights, waiting, majorities and depth in committees.
 *
 * Tests: module swarm. Spec: spec/committee.md 7. A step lasts 1.28 s.
 */
#include "committee_fixture.h"

#include "internal/committee_progress.h"

#define STEP_US ((uint64_t)NET_STEP * NET_PHASE_US)

enum { TRUSTING, UNTRUSTING };

static uint8_t saved[NET_SAVED_SIZE];
static struct scene {
    unsigned side;   /* of a partition; one bit per node */
    unsigned doomed; /* become that side as soon as they adopt a model */
    size_t bytes;
    unsigned trained[NET_NODES_MAX]; /* phases */
    unsigned included[NET_NODES_MAX];
} scene;

static int apply_scene(void *context, struct net_datagram *datagram) {
    (void)context;
    scene.bytes += datagram->size;
    if ((nodes[datagram->from].events & QRES_COMMITTEE_MODEL) != 0) {
        scene.side |= scene.doomed & 1u << datagram->from;
    }
    return ((scene.side >> datagram->from ^ scene.side >> datagram->to) & 1) ==
           0;
}

/* Idles for one rotation, so that all have met and node 0 has rank 0. */
static void open_chained(unsigned count, unsigned seats, uint8_t faults) {
    net_open_chained(&net, count, seats, faults);
    net_run(&net, seats * NET_STEP);
    net.filter = apply_scene;
    scene = (struct scene){0};
}

static struct qres_committee_lineage lineage_of(unsigned node) {
    struct qres_committee_lineage lineage;

    qres_committee_get_lineage(nodes[node].member, &lineage);
    return lineage;
}

static uint32_t bits_of(float loss) {
    uint32_t bits;

    memcpy(&bits, &loss, sizeof bits);
    return bits;
}

static void offer(unsigned node, int32_t value, float loss, uint32_t examples) {
    const int32_t change[NET_COEFFICIENTS] = {value};
    const struct qres_committee_submission submission = {
        .change = change, .loss = bits_of(loss), .examples = examples};

    assert_int_equal(qres_committee_offer(nodes[node].member, &submission), 0);
}

static void restart(unsigned node) {
    size_t size = qres_committee_save(nodes[node].member, saved);

    net_start(&nodes[node]);
    assert_int_equal(qres_committee_restore(nodes[node].member, saved, size),
                     0);
}

static void set_clocks_back(unsigned steps) {
    net.now_us -= steps * STEP_US;
    for (unsigned i = 0; nodes[i].member != NULL; i++) {
        nodes[i].events |= qres_committee_tick(nodes[i].member, net.now_us);
    }
}

/* Node i needs phases[i] for a change; with 0 it has no trainer. */
static void train(const unsigned phases[NET_NODES_MAX], unsigned steps) {
    for (unsigned left = steps * NET_STEP; left != 0; left--) {
        for (unsigned i = 0; i < NET_NODES_MAX; i++) {
            if (phases[i] != 0 && !status_of(i).has_submission &&
                ++scene.trained[i] >= phases[i]) {
                scene.trained[i] = 0;
                offer(i, 1, 0, 0);
            }
        }
        net_run(&net, 1);
        for (unsigned i = 0; i < NET_NODES_MAX; i++) {
            scene.included[i] +=
                (nodes[i].events & QRES_COMMITTEE_INCLUDED) != 0;
            assert_false(nodes[i].events & QRES_COMMITTEE_FORKED);
            nodes[i].events = 0;
        }
    }
}

/* ---- weights and losses -------------------------------------------------- */

static void two_trusting_members_are_weighted(void **state) {
    (void)state;
    open_chained(2, 2, TRUSTING);
    offer(0, 100, 40000, 3000);
    offer(1, -20, -4000, 1000);
    net_run(&net, NET_STEP);
    expect_result(2, 0x03);
    assert_int_equal(model_of(0).coefficients[0], 70);
    assert_int_equal(lineage_of(1).loss, bits_of(29000));
}

static void untrusted_weight_and_loss_have_no_pull(void **state) {
    (void)state;
    open_chained(4, 4, UNTRUSTING);
    offer(0, 0, -2.3f, 1);
    offer(1, 0, 1e-5f, 1);
    offer(2, 0, -1e-5f, 1);
    offer(3, 100, 1e38f, UINT32_MAX);
    net_run(&net, NET_STEP);
    assert_int_equal(model_of(0).coefficients[0], 25);
    assert_int_equal(lineage_of(0).loss, bits_of(1e-5f));
}

/* ---- waiting ------------------------------------------------------------- */

/* Five members train for 60 steps, and all count in every model. */
static const struct pace_case {
    const char *name;
    uint8_t faults;
    unsigned seats;
    unsigned phases[NET_NODES_MAX];
    unsigned models_min;
} pace_cases[] = {
    {"trusting: a model per step", TRUSTING, 5, {43, 43, 43, 43, 43}, 60},
    {"untrusting: a model per step", UNTRUSTING, 5, {43, 43, 43, 43, 43}, 60},
    {"one seat", TRUSTING, 1, {5, 43, 43, 43, 43}, 60},
    {"trusting: slow seat", TRUSTING, 5, {9, 1400, 9, 9, 9}, 5},
    {"trusting: slow member", TRUSTING, 2, {9, 9, 9, 9, 1400}, 5},
    {"untrusting: slow member", UNTRUSTING, 4, {300, 300, 300, 300, 1400}, 5},
};

static void check_pace(void **state) {
    const struct pace_case *row = *state;

    open_chained(5, row->seats, row->faults);
    for (unsigned i = 0; i < 5; i++) {
        qres_committee_expect(nodes[i].member, net.now_us, 15000000);
    }
    train(row->phases, 60);
    assert_in_range(lineage_of(0).depth, row->models_min, 60);
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(scene.included[i], lineage_of(0).depth);
    }
}

enum departure { CRASHES, STOPS_TRAINING, SIGNS_OFF, CLAIMS_TO_TRAIN };

/* Node 4 departs, and the others train for 30 steps. */
static const struct departure_case {
    const char *name;
    uint8_t faults;
    enum departure departure;
    unsigned models_min;
} departure_cases[] = {
    {"trusting: crashed member", TRUSTING, CRASHES, 27},
    {"untrusting: crashed member", UNTRUSTING, CRASHES, 27},
    {"trainer that stops", TRUSTING, STOPS_TRAINING, 21},
    {"trainer that signs off", TRUSTING, SIGNS_OFF, 30},
    {"endless claim to be training", UNTRUSTING, CLAIMS_TO_TRAIN, 7},
};

static void check_departure(void **state) {
    const struct departure_case *row = *state;
    unsigned phases[NET_NODES_MAX] = {9, 9, 9, 9, 9};

    open_chained(5, 4, row->faults);
    train(phases, 2);
    phases[4] = 0;
    train(phases, 1);
    assert_int_equal(scene.included[4], 3);
    if (row->departure == CRASHES) {
        nodes[4].member = NULL;
    } else if (row->departure != STOPS_TRAINING) {
        qres_committee_expect(nodes[4].member, net.now_us,
                              row->departure == SIGNS_OFF ? 0 : UINT64_MAX);
    }
    train(phases, 30);
    assert_in_range(lineage_of(0).depth - 3, row->models_min, 30);
}

static void waiting_members_send_no_updates(void **state) {
    (void)state;
    open_chained(4, 4, TRUSTING);
    net_run(&net, 10 * NET_STEP);
    assert_in_range(scene.bytes / 10 / 4, 1, 40);
    qres_committee_expect(nodes[3].member, net.now_us, UINT64_MAX);
    scene.bytes = 0;
    train((const unsigned[NET_NODES_MAX]){1, 1, 1}, 10);
    assert_in_range(scene.bytes / 10 / 4, 1, 60);
    assert_true(qres_committee_is_waiting(nodes[0].member));
    qres_committee_withdraw(nodes[0].member);
    assert_int_equal(qres_committee_get_outcome(nodes[0].member),
                     QRES_OUTCOME_WITHDRAWN);
}

/* ---- one chain ----------------------------------------------------------- */

/* Node 5 replaces node 2, which keeps running and is never revoked. */
static void replaced_holder_forms_no_second_majority(void **state) {
    static const unsigned phases[NET_NODES_MAX] = {1, 1, 1, 0, 0, 1};
    uint32_t depth;

    (void)state;
    open_chained(3, 3, TRUSTING);
    net_step(&net);
    nodes[5].config.certificate.roles |= QRES_ROLE_AGGREGATOR;
    net_certify(&nodes[5]);
    net_start(&nodes[5]);
    net_run(&net, 6 * NET_STEP);
    depth = lineage_of(1).depth;
    scene.side = 0x06;
    train(phases, 16);
    assert_true(lineage_of(5).depth > depth);
    assert_int_equal(lineage_of(1).depth, depth);
}

static void only_a_majority_of_seats_trains(void **state) {
    const unsigned phases[NET_NODES_MAX] = {9, 9, 9, 9, 9, 9, 9, 9};

    (void)state;
    open_chained(8, 4, TRUSTING);
    train(phases, 1);
    scene.side = 0x33;
    train(phases, 12);
    expect_result(4, ALL);
    scene.side = 0xf1;
    train(phases, 12);
    assert_int_equal(lineage_of(0).depth, 1);
    assert_in_range(lineage_of(1).depth, 8, 10);
}

/* Node 0 certifies a result, and is cut off before it can announce it. */
static void isolate_leader(unsigned steps_ahead) {
    open_chained(3, 3, TRUSTING);
    net.now_us += steps_ahead * STEP_US;
    scene.doomed = 1;
    net_step(&net);
    scene.doomed = 0;
    assert_int_equal(contributors_of(0), 0x07);
    assert_int_equal(contributors_of(1) | contributors_of(2), 0);
}

static void majority_completes_a_hidden_result(void **state) {
    (void)state;
    for (unsigned restarted = 0; restarted < 3; restarted++) {
        isolate_leader(0);
        restart(restarted);
        net_run(&net, 3 * NET_STEP);
        expect_result(3, 0x07);
    }
}

static void candidate_survives_a_restart(void **state) {
    (void)state;
    isolate_leader(0);
    restart(1);
    restart(2);
    net_run(&net, 3 * NET_STEP);
    expect_result(3, 0x07);
    /* The ballots that completed it are later than the result itself. */
    restart(1);
    restart(2);
    train((const unsigned[NET_NODES_MAX]){0, 9, 9}, 9);
    assert_true(lineage_of(1).depth > 1);
}

/* Like a recorder, it saves when asked to, and before it stores a vote. */
static void run_until_crash(unsigned victims, unsigned phases) {
    static uint8_t disks[2][NET_SAVED_SIZE];
    size_t sizes[2] = {0};

    for (unsigned phase = 0; phase <= phases; phase++) {
        scene.side = phase == phases; /* the last datagrams are lost */
        for (unsigned i = 0; i < 2; i++) {
            if (phase == 0 || (nodes[i].events & QRES_COMMITTEE_UNSAVED) != 0) {
                sizes[i] = qres_committee_save(nodes[i].member, disks[i]);
            }
            nodes[i].events = 0;
        }
        net_run(&net, 1);
    }
    scene.side = 0;
    for (unsigned i = 0; i < 2; i++) {
        if ((victims >> i & 1) != 0) {
            net_start(&nodes[i]);
            assert_int_equal(
                qres_committee_restore(nodes[i].member, disks[i], sizes[i]), 0);
        }
    }
}

static void bare_majority_survives_a_crash_at_any_time(void **state) {
    static const unsigned phases[NET_NODES_MAX] = {1, 1};
    unsigned stalls = 0;

    (void)state;
    for (unsigned i = 0; i < 6 * NET_STEP; i++) {
        uint32_t depth;

        open_chained(3, 3, TRUSTING);
        nodes[2].member = NULL;
        train(phases, 6);
        if (i % 2 != 0) { /* the next leader repeats an undecided candidate */
            nodes[1].has_stuck_disk = 1;
            net_run(&net, NET_STEP);
            nodes[1].has_stuck_disk = 0;
        }
        run_until_crash(1 + i / 2 % 3, i / 6);
        depth = lineage_of(0).depth;
        train(phases, 12);
        stalls += lineage_of(0).depth < depth + 3;
    }
    assert_int_equal(stalls, 0);
}

/* Nodes 1 and 2 apply nothing until node 0 returns, and nothing is lost. */
static void expect_wait_for_leader(void) {
    const unsigned phases[NET_NODES_MAX] = {0, 9, 9};

    qres_committee_expect(nodes[0].member, net.now_us, 0);
    train(phases, 120);
    assert_int_equal(lineage_of(1).depth, 0);
    assert_int_not_equal(qres_committee_get_handover(nodes[1].member),
                         HANDOVER_DONE);
    scene.side = 0;
    train(phases, 12);
    assert_true(lineage_of(0).depth > 1);
    assert_int_equal(qres_committee_get_handover(nodes[1].member),
                     HANDOVER_DONE);
}

static void lost_candidate_is_awaited(void **state) {
    (void)state;
    isolate_leader(0);
    net_start(&nodes[1]);
    net_start(&nodes[2]);
    expect_wait_for_leader();
}

static void candidate_from_the_future_is_awaited(void **state) {
    (void)state;
    isolate_leader(900);
    set_clocks_back(900);
    expect_wait_for_leader();
}

/* Node 0 could have a candidate that would outrank any result of the others. */
static void promise_outlasts_a_clock_correction(void **state) {
    (void)state;
    open_chained(3, 3, TRUSTING);
    net.now_us += 900 * STEP_US;
    net_run(&net, NET_STEP);
    scene.side = 1;
    set_clocks_back(900);
    expect_wait_for_leader();
}

static void erased_member_gets_no_false_receipt(void **state) {
    (void)state;
    open_chained(5, 4, UNTRUSTING);
    net_step(&net);
    net_submit_all(&net);
    net_run(&net, 16);
    net_start(&nodes[4]);
    offer(4, 1000, 0, 0);
    net_run(&net, NET_STEP - 16);
    expect_result(5, 0x1f);
    assert_true(status_of(4).has_submission);
}

static void dropped_change_is_not_reported_as_included(void **state) {
    (void)state;
    open_chained(3, 3, TRUSTING);
    scene.side = 1;
    assert_int_equal(net_submit(&nodes[0], 1), 0);
    train((const unsigned[NET_NODES_MAX]){0, 9, 9}, 24);
    scene.side = 0;
    net_run(&net, 3 * NET_STEP);
    assert_true(nodes[0].events & QRES_COMMITTEE_DROPPED);
    assert_false(nodes[0].events & QRES_COMMITTEE_INCLUDED);
}

static void vote_from_the_future_is_given_up(void **state) {
    (void)state;
    open_chained(2, 2, TRUSTING);
    nodes[0].config.next_vote = 1000000;
    restart(0);
    train((const unsigned[NET_NODES_MAX]){9, 9}, 60);
    assert_in_range(lineage_of(1).depth, 5, 12);
}

/* ---- memory -------------------------------------------------------------- */

static void candidate_beyond_the_capacity_is_not_held(void **state) {
    (void)state;
    open_chained(7, 2, TRUSTING);
    nodes[1].config.capacity = 2;
    net_start(&nodes[1]);
    for (unsigned i = 0; i < 7; i += 2) { /* four runs of contributors */
        assert_int_equal(net_submit(&nodes[i], 100), 0);
    }
    net_run(&net, NET_STEP);
    assert_int_equal(status_of(0).updates, 4);
    assert_int_equal(model_of(1).coefficients[0], 0);
}

static void released_policies_need_no_more_memory(void **state) {
    static const struct {
        uint8_t faults;
        uint32_t members;
        uint16_t coefficients;
        size_t size; /* in release 0.5, with 64-bit pointers */
    } cases[] = {{1, 4, 1, 10568},
                 {1, 16, 512, 32632},
                 {1, 256, 512, 194632},
                 {10, 31, 1, 31328},
                 {10, 256, 512, 209328}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct qres_committee_config config = {
            .policy = {.fleet = cases[i].members,
                       .datagram = QRES_TRAINING_DATAGRAM_MIN,
                       .reserved = QRES_POLICY_COMMITTEE},
            .training = {.coefficients = cases[i].coefficients,
                         .change_bits = 4,
                         .faults = cases[i].faults},
            .certificate = {.roles = QRES_ROLE_AGGREGATOR},
            .contact_count = QRES_COMMITTEE_CONTACTS_MAX,
            .capacity = cases[i].members};

        assert_in_range(qres_committee_size(&config), 1, cases[i].size);
    }
}

/* ---- depth --------------------------------------------------------------- */

/* A member does not verify the votes in its own saved state. */
static void forge_depth(unsigned node, uint16_t depth) {
    size_t size = qres_committee_save(nodes[node].member, saved);
    uint8_t *result = saved + 8 + QRES_SWARM_ID_SIZE +
                      (size_t)qres_load16(saved + 6) *
                          (QRES_CERTIFICATE_SIZE + QRES_ADDRESS_SIZE);

    qres_store16(result + 12, depth);
    qres_store32(saved + size - 4, qres_crc32c(0, saved, size - 4));
    net_start(&nodes[node]);
    assert_int_equal(qres_committee_restore(nodes[node].member, saved, size),
                     0);
}

/* Three nodes roll back by three steps, and apply one without node 3. */
static void fork_beyond_16_bits(void) {
    static uint8_t backups[3][NET_SAVED_SIZE];
    size_t sizes[3];

    net_step(&net);
    for (unsigned i = 0; i < 4; i++) {
        forge_depth(i, UINT16_MAX - 1);
    }
    net_step(&net);
    for (unsigned i = 0; i < 3; i++) {
        sizes[i] = qres_committee_save(nodes[i].member, backups[i]);
    }
    for (unsigned i = 0; i < 3; i++) {
        net_step(&net);
    }
    scene = (struct scene){.side = 0x08};
    net.filter = apply_scene;
    for (unsigned i = 0; i < 3; i++) {
        net_start(&nodes[i]);
        assert_int_equal(
            qres_committee_restore(nodes[i].member, backups[i], sizes[i]), 0);
        offer(i, 1, 0, 0);
    }
    net_run(&net, 4 * NET_STEP);
    assert_int_equal(contributors_of(0), 0x07);
    scene.side = 0;
    net_run(&net, 12 * NET_STEP);
}

static void chained_depth_does_not_saturate(void **state) {
    (void)state;
    open_chained(4, 4, UNTRUSTING);
    fork_beyond_16_bits();
    expect_result(8, 0x0f);
    assert_int_equal(lineage_of(0).depth, UINT16_MAX + 3);
}

static void saturated_depth_reports_the_discarded_model(void **state) {
    (void)state;
    open_swarm(4);
    fork_beyond_16_bits();
    expect_result(5, 0x07);
    assert_int_equal(lineage_of(0).depth, UINT16_MAX);
    assert_true(nodes[3].events & QRES_COMMITTEE_FORKED);
    assert_false(nodes[0].events & QRES_COMMITTEE_FORKED);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, two_trusting_members_are_weighted);
    ROWS_TEST(&rows, untrusted_weight_and_loss_have_no_pull);
    ROWS_TABLE(&rows, check_pace, pace_cases);
    ROWS_TABLE(&rows, check_departure, departure_cases);
    ROWS_TEST(&rows, waiting_members_send_no_updates);
    ROWS_TEST(&rows, replaced_holder_forms_no_second_majority);
    ROWS_TEST(&rows, only_a_majority_of_seats_trains);
    ROWS_TEST(&rows, majority_completes_a_hidden_result);
    ROWS_TEST(&rows, candidate_survives_a_restart);
    ROWS_TEST(&rows, bare_majority_survives_a_crash_at_any_time);
    ROWS_TEST(&rows, lost_candidate_is_awaited);
    ROWS_TEST(&rows, candidate_from_the_future_is_awaited);
    ROWS_TEST(&rows, promise_outlasts_a_clock_correction);
    ROWS_TEST(&rows, erased_member_gets_no_false_receipt);
    ROWS_TEST(&rows, dropped_change_is_not_reported_as_included);
    ROWS_TEST(&rows, vote_from_the_future_is_given_up);
    ROWS_TEST(&rows, candidate_beyond_the_capacity_is_not_held);
    ROWS_TEST(&rows, released_policies_need_no_more_memory);
    ROWS_TEST(&rows, chained_depth_does_not_saturate);
    ROWS_TEST(&rows, saturated_depth_reports_the_discarded_model);
    return rows_run("chained", &rows);
}
