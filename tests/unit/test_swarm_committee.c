/*
 * test_swarm_committee.c: the rules of a committee member, one at a time.
 *
 * Tests: module swarm. Spec: spec/committee.md. The committee scenarios of the
 * simulator cover large swarms and combined faults.
 */
#include "rows.h"

#include <stdio.h>

#include "committee_fixture.h"

/* Offsets in a result with one run of contributors. */
enum {
    AT_DELTA = 19,
    AT_VOTES = AT_DELTA + QRES_CHANGE_SIZE(NET_COEFFICIENTS, 8),
    VOTE_SIZE = 4 + QRES_SIGNATURE_SIZE,
    RESULT_SIZE = AT_VOTES + 3 * VOTE_SIZE + 4 * NET_COEFFICIENTS
};

static uint8_t saved[NET_SAVED_SIZE];

static void seal_saved(size_t size) {
    qres_store32(saved + size - 4, qres_crc32c(0, saved, size - 4));
}

static int restart_from_saved(unsigned node, size_t size) {
    net_start(&nodes[node]);
    return qres_committee_restore(nodes[node].member, saved, size);
}

/* ---- steps --------------------------------------------------------------- */

static void committee_slides_over_all_seats(void **state) {
    (void)state;
    for (uint32_t seats = 4; seats <= QRES_TRAINING_MEMBERS_MAX; seats++) {
        const struct qres_swarm_policy policy = {.swarm = {210, 0, 0, 0, 9},
                                                 .fleet = seats};
        uint8_t turns[QRES_TRAINING_MEMBERS_MAX] = {0};

        for (uint32_t step = UINT32_MAX - seats; step != UINT32_MAX; step++) {
            uint32_t seat = qres_committee_seat(&policy, step, 3);

            assert_in_range(seat, 0, seats - 1);
            assert_int_equal(++turns[seat], 1);
            assert_int_equal(seat, qres_committee_seat(&policy, step + 1, 2));
        }
    }
}

static void steps_add_the_mean_and_momentum(void **state) {
    (void)state;
    open_swarm(5);
    assert_int_equal(net_submit(&nodes[4], 100000), QRES_E_RANGE);
    assert_false(status_of(4).has_submission || status_of(4).is_current);
    net_step(&net);
    expect_result(0, 0x1f);
    assert_int_equal(model_of(4).coefficients[0], 36);
    assert_int_equal(model_of(4).error, 2);
    assert_true(nodes[4].events & QRES_COMMITTEE_INCLUDED);
    assert_int_equal(status_of(4).acknowledged, 4);
    assert_int_equal(status_of(4).aggregators, 4);
    assert_true(status_of(4).is_current && !status_of(4).is_aggregator);
    net_run(&net, NET_STEP); /* an included change is not sent again */
    expect_result(0, 0x1f);
    net_step(&net);
    expect_result(2, 0x1f);
    assert_int_equal(model_of(4).coefficients[0], 36 + 36 + 18);
}

/* ---- votes --------------------------------------------------------------- */

/* Six nodes. Node 0 proposes first, then node 1. */
static const struct vote_case {
    const char *name;
    struct fault fault;
    uint8_t is_accepted;  /* node 0 is sent votes */
    uint8_t contributors; /* of the result at node 1 */
} vote_cases[] = {
    {"lost proposal", {PIECE, 1, ALL, PROPOSAL, 0, 0}, 0, 0x3f},
    {"lost votes", {VOTE, ALL, 1, 0, 0, 0}, 1, 0x3f},
    {"only two votes", {VOTE, 0x0c, ALL, 0, 0, 0}, 1, 0},
    {"two forged votes", {VOTE, 0x0c, ALL, 0, AT_BODY, 1}, 1, 0},
    {"votes of another step", {VOTE, 0x0c, ALL, 0, 1, 1}, 1, 0},
    {"one omitted update", {PUSH, 0x10, 1, 0, 0, 0}, 1, 0x2f},
    {"two omitted updates", {PUSH, 0x30, 1, 0, 0, 0}, 0, 0x3f},
    {"author known only to the proposer", {0, 0x20, 0x0e, 0, 0, 0}, 1, 0x3f},
    {"altered update", {PUSH, 0x20, ALL, 0, 30, 1}, 1, 0x1f},
    {"update of another step", {PUSH, 0x20, ALL, 0, 1, 1}, 1, 0x1f},
    {"proposal of another step", {PIECE, 1, ALL, PROPOSAL, 1, 1}, 0, 0x3f},
    {"wrong digest", {PIECE, 1, ALL, PROPOSAL, AT_PIECE, 1}, 0, 0x3f},
    {"unknown parent", {PIECE, 1, ALL, PROPOSAL, AT_PIECE + 32, 1}, 0, 0x3f},
};

static void check_vote(void **state) {
    const struct vote_case *row = *state;

    open_swarm(6);
    fault = row->fault;
    net_step(&net);
    assert_int_equal(votes[0] != 0, row->is_accepted);
    expect_result(0, row->contributors);
}

static const struct list_case {
    const char *name;
    uint8_t count;
    uint8_t authors[3]; /* nodes 0, 2 and 4 have submitted */
    uint8_t revoked;
    uint8_t is_accepted;
} list_cases[] = {
    {"control: proposal built from the specification", 3, {0, 2, 4}, 0, 1},
    {"too few contributors", 2, {0, 2}, 0, 0},
    {"contributor counted twice", 3, {0, 0, 2}, 0, 0},
    {"revoked contributor", 3, {0, 2, 4}, 0x10, 0},
};

/* Each author forms a run, and the mean needs only scale 1. */
static void digest_list(const struct list_case *row, uint8_t *digest) {
    uint8_t bytes[QRES_SWARM_ID_SIZE + RESULT_SIZE] = {1};
    uint8_t *at = bytes + QRES_SWARM_ID_SIZE;
    size_t scales = QRES_CHANGE_SIZE(NET_COEFFICIENTS, 8) - NET_COEFFICIENTS;
    struct qres_blake3 hash;
    int mean = 0;

    qres_store32(at, 1);
    qres_store16(at + 8, row->authors[row->count / 2]);
    qres_store16(at + 10, row->count);
    qres_store16(at + 12, 1);
    at += 14;
    for (unsigned i = 0; i < row->count; i++, at += 5) {
        qres_store32(at, row->authors[i] + 1u);
        mean += 12 * (row->authors[i] + 1) / row->count;
    }
    memset(at, 1, scales);
    memset(at + scales, mean, NET_COEFFICIENTS);
    at += scales + NET_COEFFICIENTS;
    for (unsigned k = 0; k < NET_COEFFICIENTS; k++, at += 4) {
        qres_store32(at, (uint32_t)mean);
    }
    qres_blake3_init(&hash);
    qres_blake3_push(&hash, bytes, (size_t)(at - bytes));
    qres_blake3_pull(&hash, 0, digest, QRES_BLAKE3_SIZE);
}

/* The digest and the ids are correct, so only the list can be at fault. */
static void check_list(void **state) {
    const struct list_case *row = *state;
    uint8_t size = (uint8_t)(36 + 8 * row->count);
    struct net_datagram piece = {(size_t)AT_PIECE + size,
                                 0,
                                 3,
                                 {PIECE, [AT_BODY] = PROPOSAL, [16] = size}};
    uint8_t *proposal = piece.bytes + AT_PIECE;

    open_swarm(5);
    for (int32_t i = 0; i <= 4; i += 2) {
        assert_int_equal(net_submit(&nodes[i], 12 * (i + 1)), 0);
    }
    net_run(&net, 80);
    nodes[0].member = NULL;
    net.revoked = row->revoked;
    digest_list(row, proposal);
    for (size_t i = 0; i < row->count; i++) {
        const struct qres_part parts[] = {
            {proposal, QRES_BLAKE3_SIZE},
            {&updates[row->authors[i]][UPDATE_SIZE - QRES_SIGNATURE_SIZE],
             QRES_SIGNATURE_SIZE}};
        uint8_t id[QRES_BLAKE3_SIZE];

        qres_blake3_short(parts, 2, id);
        qres_store32(proposal + 36 + 8 * i, row->authors[i] + 1u);
        memcpy(proposal + 40 + 8 * i, id, 4);
    }
    net_deliver(&net, &piece);
    net_run(&net, 8);
    assert_int_equal(votes[0], row->is_accepted);
}

static void long_proposal_is_fetched_in_pieces(void **state) {
    struct net_datagram piece = {
        NET_DATAGRAM_SIZE,
        0,
        3,
        {PIECE, [AT_BODY] = PROPOSAL, [16] = 36 + 8 * 26}};
    const uint8_t *get;

    (void)state;
    open_swarm(3);
    nodes[3].config.capacity = 26;
    net_start(&nodes[3]);
    net_run(&net, 80);
    get = net.queue[net.sent % NET_QUEUE_COUNT].bytes;
    net_deliver(&net, &piece);
    assert_true(get[0] == GET && get[AT_BODY] == PROPOSAL);
    assert_int_equal(qres_load16(get + AT_BODY + 5),
                     NET_DATAGRAM_SIZE - AT_PIECE);
}

static int replay_node_4(void *context, struct net_datagram *datagram) {
    uint8_t *body = datagram->bytes + AT_BODY;

    (void)context;
    if (datagram->from == 4 && datagram->bytes[0] == PUSH) {
        memcpy(body + 2, updates[4] + qres_load16(body),
               datagram->size - AT_BODY - 2);
    }
    return 1;
}

static void replayed_update_is_refused(void **state) {
    (void)state;
    open_swarm(5);
    net_step(&net);
    net.filter = replay_node_4;
    net_step(&net);
    expect_result(1, 0x0f);
}

static void update_requires_the_member_role(void **state) {
    (void)state;
    open_swarm(3);
    nodes[3].config.certificate.roles = QRES_ROLE_GATEWAY;
    net_certify(&nodes[3]);
    net_start(&nodes[3]);
    net_step(&net);
    expect_result(0, 0x07);
}

static void wrong_aggregate_is_refused(void **state) {
    (void)state;
    open_swarm(4);
    nodes[0].config.training.rule = QRES_RULE_TRIMMED;
    net_start(&nodes[0]);
    net_submit_all(&net);
    assert_int_equal(net_submit(&nodes[3], 120), 0);
    net_run(&net, NET_STEP);
    assert_int_equal(votes[0], 0);
    assert_int_equal(model_of(0).coefficients[0], 48);
}

static void update_above_the_norm_is_refused(void **state) {
    (void)state;
    open_swarm(4);
    net_submit_all(&net);
    nodes[4].config.training.norm = INT32_MAX;
    net_start(&nodes[4]);
    assert_int_equal(net_submit(&nodes[4], 100000), 0);
    net_run(&net, NET_STEP);
    expect_result(0, 0x0f);
}

static void proposer_decides_between_two_updates(void **state) {
    (void)state;
    open_swarm(5);
    net_submit_all(&net);
    drop(PUSH, 0x10, 1);
    net_run(&net, 32);
    drop(0, 0, 0);
    net_start(&nodes[4]);
    assert_int_equal(net_submit(&nodes[4], -20), 0);
    net_run(&net, NET_STEP - 32);
    expect_result(0, 0x1f);
    assert_int_equal(model_of(2).coefficients[0], 20);
    assert_int_not_equal(pieces[UPDATE], 0);
}

static void vote_waits_for_the_disk(void **state) {
    (void)state;
    open_swarm(3);
    nodes[2].has_stuck_disk = 1;
    net_submit_all(&net);
    net_run(&net, 100);
    assert_int_equal(votes[0], 1);
    expect_result(0, 0);
    nodes[2].has_stuck_disk = 0;
    net_run(&net, 1);
    expect_result(0, 0x07);
}

static const struct restart_case {
    const char *name;
    uint32_t next_vote; /* 2 was stored */
    uint32_t step;      /* of the last result */
} restart_cases[] = {
    {"no second vote after a restart", 2, 0},
    {"no second vote after losing the disk", 0, 0},
    {"control: a disk that was rolled back permits one", 1, 1},
};

static void check_restart(void **state) {
    const struct restart_case *row = *state;

    open_swarm(3);
    net_step(&net);
    net_submit_all(&net);
    drop(VOTE, 1, ALL);
    net_run(&net, 84);
    assert_int_equal(nodes[0].config.next_vote, 2);
    nodes[0].config.next_vote = row->next_vote;
    net_start(&nodes[0]);
    drop(0, 0, 0);
    net_run(&net, NET_STEP - 84);
    expect_result(row->step, 0x07);
}

static void no_second_vote_after_the_clock_goes_back(void **state) {
    (void)state;
    open_swarm(4);
    drop(VOTE, ALL, ALL);
    net_step(&net);
    net_run(&net, 1);
    drop(0, 0, 0);
    net.now_us = 0;
    net_step(&net);
    expect_result(0, 0);
    net_step(&net);
    expect_result(1, 0x0f);
}

/* ---- results ------------------------------------------------------------- */

static const struct forgery_case {
    const char *name;
    size_t at;
    uint8_t flip;
    int signer; /* if not 0, node `signer - 1` signs the last vote */
    int is_adopted;
} forgery_cases[] = {
    {"control: another valid voter", 0, 0, 1, 1},
    {"repeated voter", 0, 0, 2, 0},
    {"voter without a seat", 0, 0, 5, 0},
    {"unknown voter", AT_VOTES, 0x40, 0, 0},
    {"forged signature", AT_VOTES + 2 * VOTE_SIZE + 4, 1, 0, 0},
    {"forged height", 0, 4, 0, 0},
    {"forged depth", 12, 4, 0, 0},
    {"forged error", 8, 1, 0, 0},
    {"forged contributors", AT_DELTA - 1, 1, 0, 0},
    {"forged delta", AT_VOTES - 1, 1, 0, 0},
    {"forged coefficient", RESULT_SIZE - 1, 1, 0, 0},
};

/* Node 0 restores an altered result and is the only peer of a joining node. */
static void check_forgery(void **state) {
    const struct forgery_case *row = *state;
    uint8_t text[23 + QRES_BLAKE3_SIZE] = "qres/1/committee-result";
    struct qres_committee_model model;
    uint8_t *result;
    size_t size;

    open_swarm(5);
    net_step(&net);
    drop(VOTE, 1, ALL);
    net_step(&net);
    model = model_of(0);
    size = qres_committee_save(nodes[0].member, saved);
    result = saved + size - 4 - RESULT_SIZE;
    result[row->at] ^= row->flip;
    if (row->signer != 0) {
        uint8_t *vote = result + AT_VOTES + (size_t)2 * VOTE_SIZE;

        memcpy(text + 23, model.digest, sizeof model.digest);
        qres_store32(vote, (uint32_t)row->signer);
        conform_sign(nodes[row->signer - 1].config.certificate.key, text,
                     sizeof text, vote + 4);
    }
    seal_saved(size);
    assert_int_equal(restart_from_saved(0, size), 0);
    net_start(&nodes[5]);
    drop(0, 0xfe, 0x20);
    net_run(&net, NET_STEP);
    assert_int_equal(contributors_of(5) != 0, row->is_adopted);
    drop(0, 0, 0);
    net_step(&net);
    assert_int_equal(model_of(5).step, 3);
}

static void joining_node_verifies_certificates(void **state) {
    (void)state;
    open_swarm(4);
    net_step(&net);
    nodes[2].member = nodes[3].member = NULL;
    fault = (struct fault){PIECE, ALL, ALL, CERTIFICATE, AT_PIECE + 80, 1};
    net_start(&nodes[4]);
    net_run(&net, NET_STEP);
    assert_int_equal(contributors_of(4), 0);
    assert_int_not_equal(status_of(4).rejected, 0);
    drop(0, 0, 0);
    net_run(&net, 2 * NET_STEP);
    expect_result(0, 0x0f);
}

static void deeper_result_prevails(void **state) {
    (void)state;
    open_swarm(4);
    for (unsigned i = 0; i < 3; i++) {
        net_step(&net);
    }
    for (unsigned i = 0; i < 3; i++) {
        net_start(&nodes[i]); /* a quorum loses the model */
    }
    drop(0, 0x08, ALL);
    net_step(&net);
    assert_int_equal(model_of(0).step, 3);
    assert_int_equal(model_of(3).step, 2);
    drop(0, 0, 0);
    net_run(&net, 2 * NET_STEP);
    expect_result(2, 0x0f);
    net_step(&net);
    expect_result(6, 0x0f);
}

static void false_heights_do_not_suspend_a_member(void **state) {
    struct net_datagram status = {
        11, 4, 0, {STATUS, [1] = 50, [3] = 1, [5] = 100}};

    (void)state;
    open_swarm(4);
    net_run(&net, 8);
    net_deliver(&net, &status); /* from another clock, so it is not fetched */
    assert_true(status_of(0).is_current);
    status.bytes[1] = 0;
    for (uint8_t height = 1; height <= 4; height++) {
        status.bytes[5] = height;
        net_deliver(&net, &status);
        assert_int_equal(status_of(0).is_current, height > 2);
    }
}

static void steps_continue_beyond_16_bits(void **state) {
    (void)state;
    open_swarm(0);
    net.now_us = (uint64_t)UINT16_MAX * NET_STEP * NET_PHASE_US;
    for (unsigned i = 0; i < NET_SEATS; i++) {
        nodes[i].config.certificate.last_epoch = 2000;
        net_certify(&nodes[i]);
        net_start(&nodes[i]);
    }
    net_step(&net);
    net_submit_all(&net);
    assert_false(status_of(0).is_in_flight);
    net_run(&net, NET_STEP / 2);
    assert_true(status_of(0).is_in_flight);
    net_run(&net, NET_STEP / 2);
    expect_result(UINT16_MAX + 1, 0x0f);
}

/* ---- membership ---------------------------------------------------------- */

static void replacement_inherits_the_seat(void **state) {
    (void)state;
    open_swarm(4);
    net_step(&net);
    net.revoked = 0x04; /* a voter of the parent, which keeps running */
    nodes[3].member = NULL;
    nodes[6].config.certificate.roles |= QRES_ROLE_AGGREGATOR;
    net_certify(&nodes[6]);
    net_start(&nodes[6]);
    net_step(&net);
    nodes[2].member = NULL;
    expect_result(1, 0x43);
}

static void result_of_revoked_voters_is_refused(void **state) {
    (void)state;
    open_swarm(3);
    net_step(&net);
    net.revoked = 0x06;
    net_start(&nodes[4]);
    net_run(&net, NET_STEP);
    assert_int_equal(contributors_of(4), 0);
    assert_int_not_equal(status_of(4).rejected, 0);
}

/* Node 5 succeeds a voter, and holds the parent. Only node 0 is a witness. */
static void replacement_needs_witnesses_once_it_has_voted(void **state) {
    (void)state;
    for (uint32_t has_voted = 0; has_voted <= 1; has_voted++) {
        size_t size;

        open_swarm(3);
        net_step(&net);
        size = qres_committee_save(nodes[1].member, saved);
        net_step(&net);
        net.revoked = 0x06;
        nodes[5].config.certificate.roles |= QRES_ROLE_AGGREGATOR;
        nodes[5].config.next_vote = has_voted;
        net_certify(&nodes[5]);
        assert_int_equal(restart_from_saved(5, size), 0);
        net_run(&net, NET_STEP);
        assert_int_equal(model_of(5).step, has_voted ? 0 : 1);
    }
}

/* Node 0 continues with the revoked nodes 1 and 2, and offers their result. */
static void replacement_needs_witnesses_once_it_has_caught_up(void **state) {
    size_t size;

    (void)state;
    open_swarm(4);
    net_step(&net);
    nodes[5].config.certificate.roles |= QRES_ROLE_AGGREGATOR;
    net_certify(&nodes[5]);
    size = qres_committee_save(nodes[1].member, saved);
    nodes[3].member = NULL;
    net_step(&net);
    net.revoked = 0x06;
    assert_int_equal(restart_from_saved(5, size), 0);
    for (uint8_t founder = 0; founder <= 3; founder += 3) {
        const struct net_datagram first_result = {
            AT_BODY + 2, founder, 5, {STATUS, 2, 0, 1, 0, 1}};

        net_deliver(&net, &first_result);
    }
    net_run(&net, 2 * NET_STEP);
    assert_int_equal(model_of(5).step, 0);
    assert_int_not_equal(status_of(5).rejected, 0);
}

/* Node 4 invents a result, and sends each piece just before it is given up. */
static void trickling_source_does_not_stop_training(void **state) {
    enum { COUNT = 2048, ROOM = NET_DATAGRAM_SIZE - AT_PIECE };
    static uint64_t memory[NET_SEATS][16384];
    static const int32_t change[COUNT] = {1};
    struct net_datagram piece = {
        NET_DATAGRAM_SIZE, 4, 0, {PIECE, 0, 0, 99, 0, 1, [AT_BODY + 1] = 1}};

    (void)state;
    net_open(&net, 0);
    for (unsigned i = 0; i < NET_SEATS; i++) {
        nodes[i].config.training.coefficients = COUNT;
        assert_true(qres_committee_size(&nodes[i].config) <= sizeof memory[i]);
        nodes[i].member = qres_committee_init(memory[i], &nodes[i].config, 0);
        assert_int_equal(qres_committee_submit(nodes[i].member, change, 0), 0);
    }
    qres_store16(piece.bytes + AT_PIECE - 2, 5 * COUNT);
    for (unsigned i = 0; status_of(0).step < 8; i++) {
        qres_store16(piece.bytes + AT_PIECE - 4, (uint16_t)(i * ROOM));
        for (piece.to = 0; piece.to < NET_SEATS; piece.to++) {
            net_deliver(&net, &piece);
        }
        net_run(&net, 48);
    }
    for (unsigned i = 0; i < NET_SEATS; i++) {
        assert_int_not_equal(contributors_of(i), 0);
    }
}

static void replacements_of_most_voters_keep_the_model(void **state) {
    (void)state;
    open_swarm(4);
    drop(VOTE, 0x08, ALL);
    net_step(&net);
    drop(0, 0, 0);
    net.revoked = 0x05;
    for (unsigned i = 0; i <= 2; i += 2) {
        nodes[i].member = NULL;
        nodes[4 + i].config.certificate.roles |= QRES_ROLE_AGGREGATOR;
        net_certify(&nodes[4 + i]);
        net_start(&nodes[4 + i]);
    }
    net_step(&net);
    expect_result(1, 0x5a);
    assert_int_equal(model_of(4).coefficients[0], 30 + 54 + 15);
}

static void expired_members_count_after_renewal(void **state) {
    (void)state;
    open_swarm(5);
    net_step(&net);
    net.now_us *= QRES_EPOCH_ROUNDS;
    net_step(&net);
    expect_result(0, 0x1f);
    for (unsigned i = 0; i < NET_SEATS; i++) {
        nodes[i].config.certificate.serial += QRES_SERIAL_STRIDE;
        nodes[i].config.certificate.last_epoch = 1;
        net_certify(&nodes[i]);
        qres_committee_renew(nodes[i].member, &nodes[i].config.certificate);
    }
    net_step(&net);
    expect_result(QRES_EPOCH_ROUNDS + 1, 0x0f);
}

static void small_member_follows_a_larger_swarm(void **state) {
    struct qres_committee_config unlimited;

    (void)state;
    open_swarm(NET_NODES_MAX);
    unlimited = nodes[3].config;
    unlimited.capacity = 0;
    nodes[3].config.capacity = NET_SEATS;
    assert_true(qres_committee_size(&nodes[3].config) <
                qres_committee_size(&unlimited) / 4);
    net_start(&nodes[3]);
    for (uint32_t step = 0; step < 6; step++) {
        net_step(&net);
        expect_result(step, ALL);
    }
}

static void departed_member_frees_its_entry(void **state) {
    (void)state;
    open_swarm(0);
    for (unsigned i = 0; i < NET_SEATS; i++) {
        nodes[i].config.capacity = NET_SEATS + 1;
        net_start(&nodes[i]);
    }
    for (uint32_t step = 0; step < 4; step++) {
        net_start(&nodes[NET_SEATS + step]);
        net_step(&net);
        expect_result(step, 0x0fu | 0x10u << step);
        nodes[NET_SEATS + step].member = NULL;
    }
}

static void moved_aggregator_is_found(void **state) {
    (void)state;
    open_swarm(5);
    net_step(&net);
    nodes[3].member = NULL;
    for (unsigned i = 0; i < 5; i++) {
        net_step(&net);
    }
    assert_int_equal(status_of(4).acknowledged, 3);
    assert_int_not_equal(nodes[4].reconnects, 0);
    nodes[3].address.bytes[17]++;
    net_start(&nodes[3]);
    net_step(&net);
    net_step(&net);
    expect_result(7, 0x1f);
    assert_int_equal(status_of(4).acknowledged, 4);
}

static void peers_are_located(void **state) {
    struct qres_address found[NET_NODES_MAX];

    (void)state;
    open_swarm(6);
    net_step(&net);
    net_run(&net, 1);
    for (uint32_t number = 6; number <= 7; number++) {
        assert_false(qres_committee_locate(nodes[4].member, number, 0, found));
        net_run(&net, 16);
        assert_int_equal(
            qres_committee_locate(nodes[4].member, number, 0, &found[number]),
            number == 6);
    }
    assert_memory_equal(&found[6], &nodes[5].address, sizeof found[6]);
    assert_true(qres_committee_locate(nodes[4].member, 1, 1, found));
    net_step(&net);
    assert_true(qres_committee_locate(nodes[4].member, 1, 0, found));
    assert_memory_equal(found, &nodes[0].address, sizeof *found);
}

/* ---- datagrams ----------------------------------------------------------- */

static void malformed_datagrams_get_no_response(void **state) {
    static const struct net_datagram cases[] = {
        {0, 1, 0, {0}},      {8, 1, 0, {QUERY}},
        {9, 1, 0, {0}},      {9, 1, 0, {VOTE + 1}},
        {9, 0, 0, {QUERY}},  {10, 1, 0, {STATUS}},
        {11, 1, 0, {PUSH}},  {12, 1, 0, {ACK}},
        {15, 1, 0, {GET}},   {18, 1, 0, {PIECE}},
        {19, 1, 0, {PIECE}}, {19, 1, 0, {PIECE, [16] = 2}},
        {72, 1, 0, {VOTE}}};

    (void)state;
    open_swarm(4);
    net_run(&net, 8);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        net_deliver(&net, &cases[i]);
        assert_int_equal(net.sent, net.delivered);
    }
    assert_int_equal(status_of(0).rejected, 8);
    net_step(&net);
    expect_result(0, 0x0f);
}

static void served_bytes_are_limited(void **state) {
    const struct net_datagram get = {16, 4, 0, {GET, [10] = 1}};

    (void)state;
    open_swarm(4);
    net_step(&net);
    pieces[RESULT] = 0;
    for (unsigned i = 0; i < 1000; i++) {
        net_deliver(&net, &get);
        net_run(&net, i % 10 == 0);
    }
    assert_in_range(pieces[RESULT], 6, 120);
}

static int corrupt_node_0(void *context, struct net_datagram *datagram) {
    uint64_t draw = random_u64(context) >> 8;

    if (datagram->from == 0 && draw % 3 == 0) {
        datagram->bytes[(draw >> 8) % (draw % 2 ? 32 : datagram->size)] ^=
            (uint8_t)(1u << (draw >> 32) % 8);
    }
    return (draw >> 40) % 5 != 0;
}

static void swarm_recovers_from_loss_and_corruption(void **state) {
    (void)state;
    for (uint64_t trial = 1; trial <= 70 / THINNED; trial++) {
        static uint64_t seed;

        seed = trial;
        open_swarm(6);
        net.context = &seed;
        for (unsigned step = 0; step < 20; step++) {
            net.filter = step < 16 ? corrupt_node_0 : NULL;
            net_step(&net);
        }
        expect_result(19, 0x3f);
    }
}

/* ---- saved state --------------------------------------------------------- */

/* Node 4 of five saved the file after two steps. */
static size_t load_frozen(void) {
    FILE *file = fopen("tests/golden/1.4/committee.state", "rb");
    size_t size;

    assert_non_null(file);
    size = fread(saved, 1, sizeof saved, file);
    (void)fclose(file);
    return size;
}

static void frozen_state_restores_the_swarm(void **state) {
    static uint8_t again[NET_SAVED_SIZE];
    size_t size = load_frozen();

    (void)state;
    open_swarm(4);
    net_run(&net, 2 * NET_STEP);
    nodes[4].config.contact_count = 0; /* it needs the saved addresses */
    assert_int_equal(restart_from_saved(4, size), 0);
    assert_int_equal(model_of(4).coefficients[NET_COEFFICIENTS - 1], 90);
    assert_in_range(qres_committee_save_bound(nodes[4].member), size,
                    sizeof again);
    assert_int_equal(qres_committee_save(nodes[4].member, again), size);
    assert_memory_equal(again, saved, size);
    net_step(&net);
    expect_result(2, 0x1f);
    assert_int_equal(model_of(0).coefficients[0], 90 + 36 + 27);
}

static void damaged_state_is_refused(void **state) {
    size_t size = load_frozen();

    (void)state;
    open_swarm(0);
    for (size_t at = 0; at < size; at++) {
        saved[at] ^= 2;
        assert_int_equal(restart_from_saved(4, size), at < 4 ? QRES_E_DATA
                                                      : at < 6
                                                          ? QRES_E_VERSION
                                                          : QRES_E_CHECKSUM);
        saved[at] ^= 2;
    }
    nodes[5].config.policy.swarm[31]++;
    assert_int_equal(restart_from_saved(5, size), QRES_E_DATA);
    for (size_t rest = size - 1; rest >= 4; rest--) {
        seal_saved(rest);
        assert_int_equal(restart_from_saved(4, rest),
                         rest == size - RESULT_SIZE ? QRES_OK : QRES_E_DATA);
        assert_int_equal(contributors_of(4), 0);
    }
}

static void a_small_save_omits_peers(void **state) {
    static uint8_t bytes[NET_SAVED_SIZE];
    struct net_node *node = &net.nodes[2];
    struct qres_committee_model model;
    size_t full;
    size_t size;

    (void)state;
    net_open(&net, NET_NODES_MAX);
    net_step(&net);
    full = qres_committee_save(node->member, bytes);
    assert_true(full <= qres_committee_get_sizes(&node->config).saved);
    assert_int_equal(qres_committee_save_within(node->member, bytes, full),
                     full);
    size = qres_committee_save_within(node->member, bytes, full - 1);
    assert_int_equal(full - size, QRES_CERTIFICATE_SIZE + QRES_ADDRESS_SIZE);
    net_start(node);
    assert_int_equal(qres_committee_restore(node->member, bytes, size), 0);
    assert_true(qres_committee_get_model(node->member, &model));
}

static int overwrite_scratch(void *context, struct net_datagram *datagram) {
    struct net_node *node = &net.nodes[5];
    unsigned *received = context;

    if (datagram->to == 5 && datagram->bytes[0] == PIECE && ++*received == 3) {
        memset(qres_committee_scratch(node->member), 0xa5,
               qres_committee_get_sizes(&node->config).scratch);
    }
    return 1;
}

static void lending_scratch_restarts_a_download(void **state) {
    static unsigned received;
    struct qres_committee_status status;

    (void)state;
    net_open(&net, NET_SEATS);
    net_step(&net);
    net_step(&net);
    net.filter = overwrite_scratch;
    net.context = &received;
    net_start(&net.nodes[5]);
    net_step(&net);
    qres_committee_get_status(net.nodes[5].member, &status);
    assert_true(received > 3 && status.is_current && !status.has_submission);
    assert_int_equal(status.rejected, 0);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, committee_slides_over_all_seats);
    ROWS_TEST(&rows, steps_add_the_mean_and_momentum);
    ROWS_TABLE(&rows, check_vote, vote_cases);
    ROWS_TABLE(&rows, check_list, list_cases);
    ROWS_TEST(&rows, long_proposal_is_fetched_in_pieces);
    ROWS_TEST(&rows, replayed_update_is_refused);
    ROWS_TEST(&rows, update_requires_the_member_role);
    ROWS_TEST(&rows, wrong_aggregate_is_refused);
    ROWS_TEST(&rows, update_above_the_norm_is_refused);
    ROWS_TEST(&rows, proposer_decides_between_two_updates);
    ROWS_TEST(&rows, vote_waits_for_the_disk);
    ROWS_TABLE(&rows, check_restart, restart_cases);
    ROWS_TEST(&rows, no_second_vote_after_the_clock_goes_back);
    ROWS_TABLE(&rows, check_forgery, forgery_cases);
    ROWS_TEST(&rows, joining_node_verifies_certificates);
    ROWS_TEST(&rows, replacement_inherits_the_seat);
    ROWS_TEST(&rows, result_of_revoked_voters_is_refused);
    ROWS_TEST(&rows, replacement_needs_witnesses_once_it_has_voted);
    ROWS_TEST(&rows, replacement_needs_witnesses_once_it_has_caught_up);
    ROWS_TEST(&rows, trickling_source_does_not_stop_training);
    ROWS_TEST(&rows, replacements_of_most_voters_keep_the_model);
    ROWS_TEST(&rows, deeper_result_prevails);
    ROWS_TEST(&rows, false_heights_do_not_suspend_a_member);
    ROWS_TEST(&rows, steps_continue_beyond_16_bits);
    ROWS_TEST(&rows, expired_members_count_after_renewal);
    ROWS_TEST(&rows, small_member_follows_a_larger_swarm);
    ROWS_TEST(&rows, departed_member_frees_its_entry);
    ROWS_TEST(&rows, moved_aggregator_is_found);
    ROWS_TEST(&rows, peers_are_located);
    ROWS_TEST(&rows, malformed_datagrams_get_no_response);
    ROWS_TEST(&rows, served_bytes_are_limited);
    ROWS_TEST(&rows, swarm_recovers_from_loss_and_corruption);
    ROWS_TEST(&rows, frozen_state_restores_the_swarm);
    ROWS_TEST(&rows, damaged_state_is_refused);
    ROWS_TEST(&rows, a_small_save_omits_peers);
    ROWS_TEST(&rows, lending_scratch_restarts_a_download);
    return rows_run("committee", &rows);
}
