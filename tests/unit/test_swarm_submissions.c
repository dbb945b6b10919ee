/*
 * test_swarm_submissions.c: when a committee swarm counts a member's change.
 *
 * Tests: module swarm. Spec: spec/committee.md 2.1.
 */
#include "committee_fixture.h"

static void submissions_wait_for_a_quorum(void **state) {
    (void)state;
    open_swarm(4);
    assert_int_equal(net_submit(&nodes[0], 1) | net_submit(&nodes[1], 2), 0);
    net_run(&net, NET_STEP / 2);
    assert_int_equal(net_submit(&nodes[3], 6), 0); /* too late for this step */
    net_run(&net, NET_STEP / 2);
    expect_result(0, 0);
    net_run(&net, NET_STEP);
    expect_result(1, 0x0b);
    assert_int_equal(model_of(2).coefficients[0], 3);
    assert_false(nodes[2].events & QRES_COMMITTEE_INCLUDED);
}

static void replaced_submission_stays_pending(void **state) {
    (void)state;
    open_swarm(4);
    net_submit_all(&net);
    net_run(&net, 32);
    assert_int_equal(net_submit(&nodes[2], 100), 0);
    net_run(&net, NET_STEP - 32);
    assert_int_equal(model_of(2).coefficients[0], 30);
    assert_true(status_of(2).has_submission);
}

/* Some of seven nodes sign in step 1 before they have the result of step 0. */
static const struct late_case {
    const char *name;
    uint8_t late; /* one bit per node; node 1 proposes in step 1 */
} late_cases[] = {
    {"late contributor counts once", 0x10},
    {"late voter counts once", 0x04},
    {"late proposer counts once", 0x02},
    {"three late contributors count once", 0x70},
};

/* Runs step 0. Only the nodes that receive its result submit again. */
static void withhold_first_result(uint8_t late) {
    open_swarm(7);
    drop(PIECE, ALL, late);
    net_step(&net);
    assert_int_equal(contributors_of(0), 0x7f);
    for (unsigned i = 0; i < 7; i++) {
        if ((late >> i & 1) == 0) {
            assert_int_equal(net_submit(&nodes[i], 12), 0);
        }
    }
}

static void check_late_result(void **state) {
    const struct late_case *row = *state;

    withhold_first_result(row->late);
    net_run(&net, 8);
    drop(0, 0, 0);
    net_run(&net, NET_STEP - 8);
    expect_result(1, 0x7fu & ~(unsigned)row->late);
    for (unsigned i = 0; i < 7; i++) {
        assert_false(status_of(i).has_submission);
    }
    net_step(&net);
    expect_result(2, 0x7f);
}

static void new_change_of_a_late_member_counts(void **state) {
    (void)state;
    withhold_first_result(0x10);
    assert_int_equal(net_submit(&nodes[4], 12), 0);
    net_run(&net, 8);
    drop(0, 0, 0);
    net_run(&net, NET_STEP - 8);
    expect_result(1, 0x7f);
}

static void outdated_update_is_not_retransmitted(void **state) {
    (void)state;
    withhold_first_result(0x10);
    net_run(&net, 4);
    drop(0, 0x10, ALL);
    net_run(&net, 1);
    drop(PUSH, 0x10, ALL);
    net_run(&net, 24);
    assert_true(nodes[4].events & QRES_COMMITTEE_INCLUDED);
    drop(0, 0, 0);
    net_run(&net, NET_STEP - 29);
    assert_int_equal(contributors_of(0), 0x6f);
}

/* Node 1 makes voters fetch the update of node 6 again, with a false height. */
static int forge_height(void *context, struct net_datagram *datagram) {
    uint8_t *bytes = datagram->bytes;

    if (bytes[0] == PIECE && datagram->from == 1) {
        qres_store32(bytes + 5, 0);
        if (bytes[AT_BODY] == PROPOSAL) {
            bytes[datagram->size - 1] ^= 1;
        }
    }
    return apply_fault(context, datagram);
}

static void proposer_cannot_outdate_an_update(void **state) {
    (void)state;
    withhold_first_result(0);
    net.filter = forge_height;
    net_run(&net, NET_STEP);
    assert_int_not_equal(pieces[UPDATE], 0);
    assert_int_equal(model_of(2).step, 1);
    assert_int_equal(contributors_of(2), 0x7f);
}

static void member_without_results_counts_once(void **state) {
    (void)state;
    withhold_first_result(0x10);
    for (unsigned step = 1; step < 6; step++) {
        net_run(&net, NET_STEP);
        assert_int_equal(model_of(0).step, step);
        assert_int_equal(contributors_of(0), 0x6f);
        for (unsigned i = 0; i < 7; i++) {
            assert_true(i == 4 || net_submit(&nodes[i], 12) == 0);
        }
    }
    drop(0, 0, 0);
    net_run(&net, 2 * NET_STEP);
    expect_result(6, 0x6f);
    assert_true(nodes[4].events & QRES_COMMITTEE_DROPPED);
    assert_int_equal(qres_committee_get_outcome(nodes[4].member),
                     QRES_OUTCOME_UNKNOWN);
}

/* Node 4 signs with a slow clock, and then fetches a result that it missed. */
static void earlier_change_is_no_receipt(void **state) {
    (void)state;
    open_swarm(5);
    net_step(&net);
    drop(PIECE, ALL, 0x10);
    net_run(&net, 2 * NET_STEP);
    net_step(&net);
    assert_int_equal(net_submit(&nodes[4], 50), 0);
    (void)qres_committee_tick(nodes[4].member,
                              (uint64_t)(NET_STEP + 8) * NET_PHASE_US);
    drop(0, 0, 0);
    net_run(&net, 2 * NET_STEP);
    expect_result(3, 0x1f);
    assert_int_equal(qres_committee_get_outcome(nodes[4].member),
                     QRES_OUTCOME_UNKNOWN);
}

static void undelivered_change_expires(void **state) {
    (void)state;
    open_swarm(5);
    drop(PUSH, 0x10, ALL);
    assert_int_equal(net_submit(&nodes[4], 50), 0);
    for (unsigned step = 0; step < QRES_SUBMISSION_AGE_MAX; step++) {
        assert_true(status_of(4).has_submission);
        for (unsigned i = 0; i < 4; i++) {
            assert_int_equal(net_submit(&nodes[i], 1), 0);
        }
        net_run(&net, NET_STEP);
    }
    assert_int_equal(qres_committee_get_outcome(nodes[4].member),
                     QRES_OUTCOME_EXPIRED);
    assert_true(nodes[4].events & QRES_COMMITTEE_DROPPED);
    assert_false(nodes[4].events & QRES_COMMITTEE_INCLUDED);
}

static void withdrawn_change_does_not_count(void **state) {
    (void)state;
    open_swarm(4);
    assert_int_equal(net_submit(&nodes[3], 50), 0);
    net_run(&net, NET_STEP);
    qres_committee_withdraw(nodes[3].member);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(net_submit(&nodes[i], 1), 0);
    }
    net_run(&net, NET_STEP);
    expect_result(1, 0x07);
}

static void open_masked_swarm(unsigned count) {
    open_swarm(0);
    for (unsigned i = 0; i < count; i++) {
        nodes[i].config.training.is_masked = 1;
        net_start(&nodes[i]);
    }
}

static void masked_step_needs_equal_changes(void **state) {
    (void)state;
    open_masked_swarm(NET_SEATS);
    net_step(&net);
    expect_result(0, 0);
    net_run(&net, 1);
    net_submit_all(&net);
    assert_int_equal(net_submit(&nodes[3], 12), 0);
    net_run(&net, NET_STEP);
    assert_int_equal(model_of(2).coefficients[0], 12);
}

/* Three nodes miss the step, and would suffice to certify the next one. */
static void masked_mean_counts_once(void **state) {
    (void)state;
    open_masked_swarm(7);
    drop(PUSH, 0x70, ALL);
    for (unsigned i = 0; i < 7; i++) {
        assert_int_equal(net_submit(&nodes[i], 12), 0);
    }
    net_run(&net, NET_STEP);
    drop(0, 0, 0);
    net_run(&net, 2 * NET_STEP);
    expect_result(0, 0x0f);
}

static void late_result_includes_a_masked_mean(void **state) {
    (void)state;
    open_masked_swarm(5);
    drop(PIECE, ALL, 0x10);
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(net_submit(&nodes[i], 12), 0);
    }
    net_run(&net, NET_STEP + 1);
    assert_false(nodes[4].events & QRES_COMMITTEE_INCLUDED);
    drop(0, 0, 0);
    net_run(&net, NET_STEP);
    assert_true(nodes[4].events & QRES_COMMITTEE_INCLUDED);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, submissions_wait_for_a_quorum);
    ROWS_TEST(&rows, replaced_submission_stays_pending);
    ROWS_TABLE(&rows, check_late_result, late_cases);
    ROWS_TEST(&rows, new_change_of_a_late_member_counts);
    ROWS_TEST(&rows, outdated_update_is_not_retransmitted);
    ROWS_TEST(&rows, proposer_cannot_outdate_an_update);
    ROWS_TEST(&rows, member_without_results_counts_once);
    ROWS_TEST(&rows, earlier_change_is_no_receipt);
    ROWS_TEST(&rows, undelivered_change_expires);
    ROWS_TEST(&rows, withdrawn_change_does_not_count);
    ROWS_TEST(&rows, masked_step_needs_equal_changes);
    ROWS_TEST(&rows, masked_mean_counts_once);
    ROWS_TEST(&rows, late_result_includes_a_masked_mean);
    return rows_run("submissions", &rows);
}
