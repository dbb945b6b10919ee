/*
 * test_swarm_vector_faults.c: vector swarms with wrong clocks and odd members.
 *
 * Tests: module swarm. Spec: spec/vector.md.
 */
#include "rows.h"
#include "vector_net.h"

/* ---- clocks ------------------------------------------------------------- */

static const struct skew {
    const char *name;
    uint32_t length;
    int tenths; /* of a round, by which member 0 is ahead */
} skews[] = {{"a clock one round ahead", 8, 10},
             {"a clock ahead, with shards", 400, 10},
             {"a clock behind, with shards", 400, -10}};

static void skewed_member_gets_the_model(void **state) {
    const struct skew *row = *state;
    struct small_net *net = open_swarm(row->length, 0, 0, 1);

    net->members[0].clock_us =
        (uint64_t)(row->tenths * (int64_t)net->policy.period_us / 10);
    for (unsigned i = 0; i < 6; i++) {
        start(net, i);
    }
    run_steps(net, 1);
    seen.is_training = 1;
    submit_all(net, 6);
    run_steps(net, 10);
    assert_true(seen.included[0] >= 4); /* `watch` has compared the digests */
    assert_true(seen.included[1] >= 8);
    close_swarm(net);
}

/* The node has planned to sign shard 1 when its clock returns to shard 0. */
static void clock_step_never_misplaces_a_shard(void **state) {
    struct small_net *net = open_swarm(200, 0, 6, 1);
    struct net_member *own = &net->members[0];
    struct qres_node_event tick = {.kind = QRES_EVENT_TICK};
    uint64_t rounds = qres_policy_step_rounds(&net->policy);

    (void)state;
    submit_all(net, 6);
    net_run(net, net_round_us(net, rounds + 1) + 1);
    assert_int_equal(seen.signed_updates[0], 1);
    own->clock_us -= (rounds + 1) * net->policy.period_us;
    net_step(net, 0, &tick);
    own->clock_us = 0;
    net_step(net, 0, &tick);
    net_run(net, net_round_us(net, 2 * rounds));
    assert_int_equal(seen.signed_updates[0], 1);
    assert_int_equal(net->members[1].averager->model.members, 5);
    run_steps(net, 1);
    assert_int_equal(seen.included[0], 1);
    close_swarm(net);
}

/* ---- scales ------------------------------------------------------------- */

/* Vectors of zeros have the largest scale, at which 1.0 does not fit. */
static void plain_mean_clamps_nothing(void **state) {
    struct small_net *net =
        open_swarm(1, QRES_POLICY_CLIPPED | QRES_POLICY_MEAN, 5, 1);
    const struct qres_averager *first = net->members[0].averager;

    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        submit(net, i, i < 3 ? 0 : 5 * ONE);
    }
    run_steps(net, 3);
    assert_int_equal(first->model.fraction, 16);
    assert_int_equal(qres_averager_weights(first)[0], 2 * ONE);
    close_swarm(net);
}

/* ---- Byzantine members -------------------------------------------------- */

/* Signs an update and gives it to member 0, which passes it on. */
static void publish(struct small_net *net, unsigned author, uint64_t round,
                    struct qres_statement *statement) {
    const struct net_member *own = &net->members[author];
    uint8_t bytes[QRES_SLOT_SIZE_MAX(NET_DIMENSION)];
    size_t size = qres_slot_write(&net->policy, &own->config.certificate, round,
                                  statement, &own->parts.signer, bytes);
    struct qres_slot slot;

    assert_int_equal(qres_slot_read(&slot, &net->policy, round, bytes, size),
                     QRES_OK);
    assert_int_equal(qres_slot_check(&slot, &net->policy,
                                     &own->config.certificate,
                                     &own->parts.signer),
                     QRES_OK);
    assert_int_equal(qres_window_add(net->members[0].parts.window, &slot),
                     QRES_WINDOW_NEW);
}

/* Member 7 publishes in every step, but never shows a digest. */
static void silent_witness_cannot_hold_back_a_joiner(void **state) {
    struct small_net *net = open_swarm(8, 0, 6, 1);
    struct qres_statement statement = {.values = {ONE}};

    (void)state;
    submit_all(net, 6);
    run_steps(net, 2);
    seen.is_training = 1;
    submit_all(net, 2);
    start(net, 6);
    submit(net, 6, ONE);
    for (uint64_t round = 15; round < 45; round += 5) {
        net_run(net, net_round_us(net, round) + 1);
        publish(net, 7, round, &statement);
    }
    assert_true(seen.included[6] >= 1);
    assert_int_equal(net->members[0].averager->model.members, 8);
    close_swarm(net);
}

/* The bounds of a rule refer to the contributors, not to the whole swarm. */
static void idle_members_stop_counting(void **state) {
    struct small_net *net = open_swarm(1, 0, 8, 1);
    const struct qres_averager *last = net->members[7].averager;

    (void)state;
    submit_all(net, 8);
    run_steps(net, 27);
    for (unsigned i = 0; i < 3; i++) {
        submit(net, i, 900 * ONE);
    }
    submit(net, 6, ONE);
    submit(net, 7, ONE);
    run_steps(net, 2);
    assert_int_equal(last->model.members, 5);
    assert_int_equal(qres_averager_weights(last)[0], 900 * ONE);
    close_swarm(net);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, skewed_member_gets_the_model, skews);
    ROWS_TEST(&rows, clock_step_never_misplaces_a_shard);
    ROWS_TEST(&rows, plain_mean_clamps_nothing);
    ROWS_TEST(&rows, silent_witness_cannot_hold_back_a_joiner);
    ROWS_TEST(&rows, idle_members_stop_counting);
    return rows_run("vector faults", &rows);
}
