/*
 * test_member_stalls.c: stalls of a committee swarm are diagnosed, and end with
 * their cause.
 *
 * Tests: module swarm/member, and spec/committee.md 2.4.
 */
#include <stdlib.h>

#include "committee_fixture.h"
#include "stall_watch.h"
#include "traffic_budget.h"

enum policy_kind { RELEASED, UNTRUSTING, TRUSTING, KIND_COUNT };

#define STEP_US ((int64_t)NET_STEP * NET_PHASE_US)
#define HOUR_US INT64_C(3600000000)
#define YEAR_US (8760 * HOUR_US)

static struct {
    struct stall_watch watch;
    int64_t ahead_us;
    bool is_masking;
    bool abstains;
    unsigned phases;  /* that its training takes */
    unsigned trained; /* of those */
    unsigned included;
    unsigned causes; /* one bit for each that was reported */
} hosts[NET_SEATS];

static uint64_t true_us;
static unsigned trainers; /* one bit per node that always has a change */

/* ---- a swarm in which each node has its own clock ------------------------ */

static struct net_node *select_clock(unsigned node) {
    net.now_us = true_us + (uint64_t)hosts[node].ahead_us;
    return &nodes[node];
}

static void start_node(unsigned node) {
    struct net_node *own = select_clock(node);

    net_start(own);
    stall_watch_init(&hosts[node].watch, own->member, &own->config.policy,
                     &own->config.training);
}

static void restart_node(unsigned node) {
    uint8_t saved[NET_SAVED_SIZE];
    size_t size = qres_committee_save(nodes[node].member, saved);

    start_node(node);
    assert_int_equal(qres_committee_restore(nodes[node].member, saved, size),
                     0);
}

/* The certificates last two years. */
static void open_kind(unsigned kind, unsigned count) {
    open_swarm(0);
    if (kind != RELEASED) {
        net_open_chained(&net, 0, NET_SEATS, kind == UNTRUSTING);
        net.filter = apply_fault;
    }
    memset(hosts, 0, sizeof hosts);
    true_us = 2 * YEAR_US + 1000 * STEP_US;
    trainers = ALL;
    for (unsigned i = 0; i < NET_SEATS; i++) {
        nodes[i].config.policy.start_us = 2 * YEAR_US;
        nodes[i].config.certificate.last_epoch =
            2 * YEAR_US / STEP_US / QRES_EPOCH_ROUNDS;
        net_certify(&nodes[i]);
        if (i < count) {
            start_node(i);
        }
    }
}

static int abstain(struct net_node *node) {
    const struct qres_committee_submission submission = {.loss =
                                                             QRES_LOSS_UNKNOWN};
    const struct qres_committee_extension extension = {
        .kind = QRES_SUBMIT_ABSTENTION};

    return qres_committee_offer_extended(node->member, &submission, &extension);
}

static void tick_node(unsigned node) {
    struct net_node *own = select_clock(node);
    bool has_change;

    net_tick(own);
    own->events |= qres_committee_tick(own->member, net.now_us);
    has_change = status_of(node).has_submission;
    stall_watch_update(&hosts[node].watch, own->events,
                       hosts[node].is_masking ? CHANGE_MASKING
                       : has_change           ? CHANGE_WAITING
                                              : CHANGE_NONE);
    hosts[node].included += (own->events & QRES_COMMITTEE_INCLUDED) != 0;
    hosts[node].causes |= (1u << hosts[node].watch.stall.cause) & ~1u;
    own->events = 0;
    if (!has_change && (trainers >> node & 1) != 0 &&
        hosts[node].trained++ >= hosts[node].phases) {
        hosts[node].trained = 0;
        assert_int_equal(
            hosts[node].abstains ? abstain(own) : net_submit(own, 12), 0);
    }
}

static void run_steps(unsigned steps) {
    for (unsigned phase = 0; phase < steps * NET_STEP; phase++) {
        for (unsigned i = 0; i < NET_SEATS; i++) {
            if (nodes[i].member != NULL) {
                tick_node(i);
            }
        }
        while (net.delivered != net.sent) {
            struct net_datagram next =
                net.queue[net.delivered++ % NET_QUEUE_COUNT];

            if (select_clock(next.to)->member != NULL &&
                net.filter(NULL, &next)) {
                net_deliver(&net, &next);
                stall_watch_receive(&hosts[next.to].watch, next.from + 1u,
                                    next.bytes, next.size);
            }
        }
        true_us += NET_PHASE_US;
    }
}

static void set_clocks(unsigned set, int64_t ahead_us) {
    for (unsigned i = 0; i < NET_SEATS; i++) {
        hosts[i].ahead_us = (set >> i & 1) != 0 ? ahead_us : 0;
    }
}

static void expect_stall(unsigned node, const char *part) {
    char text[STALL_TEXT_SIZE];

    stall_describe(&hosts[node].watch, &hosts[node].watch.stall, text);
    if (strstr(text, part) == NULL) {
        fail_msg("policy %x, f = %u: \"%s\" lacks \"%s\"",
                 nodes[0].config.policy.reserved,
                 nodes[0].config.training.faults, text, part);
    }
}

/* Soon, every member contributes to every step and none reports a stall. */
static void expect_training(void) {
    trainers = ALL;
    run_steps(16);
    for (unsigned i = 0; i < NET_SEATS; i++) {
        hosts[i].included = 0;
    }
    run_steps(4);
    for (unsigned i = 0; i < NET_SEATS; i++) {
        assert_int_equal(hosts[i].included, 4);
        assert_int_equal(hosts[i].watch.stall.cause, STALL_NONE);
    }
}

static void expect_no_report(unsigned set) {
    for (unsigned i = 0; i < NET_SEATS; i++) {
        assert_int_equal((set >> i & 1) * hosts[i].causes, 0);
    }
}

/* ---- missing members ----------------------------------------------------- */

static void unreachable_members_are_named(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_kind(kind, 2);
        run_steps(20);
        expect_stall(0, "3 aggregators respond; nodes 3, 4 are unreachable");
        trainers = 0x3;
        start_node(2);
        run_steps(12);
        expect_stall(
            0, "node 3 is reachable but not submitting; node 4 is unreachable");
        start_node(3);
        expect_training();
    }
}

static void wait_for_an_absent_founder_is_explained(void **state) {
    (void)state;
    for (unsigned kind = RELEASED + 1; kind < KIND_COUNT; kind++) {
        open_kind(kind, 0);
        true_us += HOUR_US;
        for (unsigned i = 0; i < 3; i++) {
            start_node(i);
        }
        run_steps(30);
        expect_stall(0, "node 4 is unreachable; start them all, or training");
        start_node(3);
        expect_training();
    }
}

static void hanging_trainer_is_named_after_an_hour(void **state) {
    (void)state;
    open_kind(TRUSTING, NET_SEATS);
    trainers = 0x7;
    qres_committee_expect(nodes[3].member, true_us, UINT64_MAX);
    run_steps(HOUR_US / STEP_US - 10);
    expect_no_report(ALL);
    run_steps(20);
    expect_stall(0, "node 4 is still training");
    expect_training();
}

static void wait_for_a_masked_sum_is_reported(void **state) {
    (void)state;
    open_kind(RELEASED, NET_SEATS);
    trainers = 0;
    hosts[0].is_masking = true;
    run_steps(HOUR_US / 10 / STEP_US);
    expect_stall(0, "in no secure aggregation sum");
    hosts[0].is_masking = false;
    expect_training();
}

static void late_votes_suggest_longer_steps(void **state) {
    (void)state;
    open_kind(RELEASED, 3);
    drop(VOTE, ALL, ALL);
    run_steps(30);
    expect_stall(0, "a longer --round");
}

static void members_that_stop_submitting_are_named(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_kind(kind, 4);
        expect_training();
        trainers = 0x5;
        run_steps(40);
        expect_no_report(ALL);
        run_steps(20);
        expect_stall(0, "nodes 2, 4 are reachable but not submitting");
        expect_no_report(0xa);
        expect_training();
    }
}

static void idling_and_slow_training_are_no_stall(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_kind(kind, 2);
        trainers = 0;
        run_steps(30);
        start_node(2);
        start_node(3);
        for (unsigned round = 0; round < 3; round++) {
            for (unsigned i = 0; i < NET_SEATS; i++) {
                assert_int_equal(net_submit(&nodes[i], 12), 0);
                run_steps(40);
            }
        }
        assert_true(hosts[0].included >= 3);
        expect_no_report(ALL);
    }
}

static void failing_download_is_named(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_kind(kind, 4);
        expect_training();
        drop(PIECE, ALL, 0x8);
        run_steps(20);
        expect_stall(3, "the download of the model of step");
        expect_no_report(0x7);
        drop(0, 0, 0);
        expect_training();
    }
}

static void member_that_cannot_upload_blocks_nobody(void **state) {
    (void)state;
    for (unsigned node = 0; node < NET_SEATS; node++) {
        unsigned other = (node + 1) % NET_SEATS;

        open_kind(TRUSTING, NET_SEATS);
        expect_training();
        drop(PIECE, (uint8_t)(1u << node), ALL);
        hosts[other].included = 0;
        run_steps(20);
        assert_int_equal(hosts[other].included, 15); /* 5 steps are skipped */
        drop(0, 0, 0);
        expect_training();
    }
}

static void training_resumes_after_all_uploads_failed(void **state) {
    (void)state;
    open_kind(TRUSTING, NET_SEATS);
    expect_training();
    drop(PIECE, ALL, ALL);
    run_steps(30);
    expect_stall(0, "large UDP datagrams");
    drop(0, 0, 0);
    expect_training();
}

/* ---- members that are left out ------------------------------------------- */

static unsigned named[NET_SEATS]; /* one bit per peer that a node ever named */
static struct qres_rng loss_rng;

static const struct stall_peer *peer_of(unsigned node, unsigned other) {
    static const struct stall_peer unknown;
    const struct stall_watch *watch = &hosts[node].watch;

    for (uint32_t i = 0; i < watch->peer_count; i++) {
        if (watch->peers[i].number == other + 1) {
            return &watch->peers[i];
        }
    }
    return &unknown;
}

static void watch_steps(unsigned steps) {
    while (steps-- > 0) {
        run_steps(1);
        for (unsigned i = 0; i < NET_SEATS * NET_SEATS; i++) {
            if (peer_of(i / NET_SEATS, i % NET_SEATS)->omission.cause !=
                STALL_NONE) {
                named[i / NET_SEATS] |= 1u << i % NET_SEATS;
            }
        }
    }
}

/* Like a recorder, each watch knows its own number. */
static void open_watched(unsigned kind) {
    open_kind(kind, NET_SEATS);
    memset(named, 0, sizeof named);
    for (unsigned i = 0; i < NET_SEATS; i++) {
        hosts[i].watch.number = i + 1;
    }
    watch_steps(8);
}

/* The others name node 4 for this reason, and have never named anyone else. */
static void expect_named(enum stall_cause cause, const char *part) {
    char text[STALL_TEXT_SIZE];

    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(peer_of(i, 3)->omission.cause, cause);
        assert_int_equal(named[i], 0x8);
        stall_describe_peer(peer_of(i, 3), text);
        assert_true(cause == STALL_NONE || strstr(text, part) != NULL);
    }
    assert_int_equal(named[3], 0);
    expect_no_report(0x7);
}

static void expect_silence(void) {
    expect_no_report(ALL);
    assert_int_equal(named[0] | named[1] | named[2] | named[3], 0);
}

static int drop_large_uploads(void *context, struct net_datagram *datagram) {
    (void)context;
    return datagram->from != 3 || datagram->size < NET_DATAGRAM_SIZE - 8;
}

static void bad_uplink_is_named_everywhere(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_watched(kind);
        net.filter = drop_large_uploads;
        watch_steps(36);
        for (unsigned i = 0; i < 20; i++) { /* across two expiries */
            watch_steps(1);
            assert_int_equal(hosts[3].watch.stall.cause, STALL_LEFT_OUT);
        }
        expect_stall(3, "the models leave out this node: its changes do not");
        if (kind != RELEASED) { /* whose members do not report their activity */
            expect_named(STALL_LEFT_OUT, "node 4: its changes do not reach");
        }
        net.filter = apply_fault;
        watch_steps(2);
        assert_int_equal(hosts[3].watch.stall.cause, STALL_LEFT_OUT);
        expect_training();
        assert_int_equal(peer_of(0, 3)->omission.cause, STALL_NONE);
    }
}

static void member_that_gives_up_is_named_no_longer(void **state) {
    (void)state;
    open_watched(TRUSTING);
    net.filter = drop_large_uploads;
    watch_steps(40);
    expect_named(STALL_LEFT_OUT, "(MTU)");
    trainers = 0x7;
    watch_steps(80);
    expect_named(STALL_NONE, "");
    assert_int_equal(hosts[3].watch.stall.cause, STALL_NONE);
}

/* Node 4 holds no seat, and trainers need half a step. */
static void open_extended(uint32_t options) {
    open_kind(TRUSTING, 0);
    memset(named, 0, sizeof named);
    for (unsigned i = 0; i < NET_SEATS; i++) {
        net_extend(&nodes[i].config, options, 8);
        nodes[i].config.policy.fleet = 3;
        nodes[i].config.certificate.roles =
            i < 3 ? QRES_ROLE_MEMBER | QRES_ROLE_AGGREGATOR : QRES_ROLE_MEMBER;
        net_certify(&nodes[i]);
        start_node(i);
        hosts[i].watch.number = i + 1;
        hosts[i].phases = NET_STEP / 2;
    }
    watch_steps(8);
}

static void hang_trainer(unsigned node) {
    trainers &= ~(1u << node);
    qres_committee_expect(nodes[node].member, true_us, UINT64_MAX);
}

static void trainer_that_others_pass_is_named(void **state) {
    (void)state;
    open_watched(UNTRUSTING);
    hang_trainer(3);
    watch_steps(100);
    expect_named(STALL_LATE, "node 4: it is still training");
    expect_stall(3, "this node: it is still training");
    expect_training();
    expect_named(STALL_NONE, "");
}

static void trainer_that_stops_the_swarm_is_named_soon(void **state) {
    (void)state;
    open_watched(TRUSTING);
    hang_trainer(3);
    watch_steps(44);
    expect_silence();
    watch_steps(12);
    expect_stall(0, "node 4 is still training");
    expect_stall(3, "other members wait for this node");
    expect_training();

    /* A pause of this length is now usual. */
    for (unsigned i = 0; i < NET_SEATS; i++) {
        hosts[i].causes = 0;
    }
    hang_trainer(3);
    watch_steps(120);
    expect_silence();
}

static void trainer_beyond_its_deadline_is_named(void **state) {
    (void)state;
    for (unsigned is_early = 0; is_early < 2; is_early++) {
        open_extended(is_early ? QRES_POLICY_EARLY_STEPS : 0);
        hang_trainer(3);
        watch_steps(24);
        expect_silence();
        watch_steps(48);
        expect_named(STALL_LATE, "restart its script");
        expect_stall(3, "restart its script");
        trainers = ALL;
        watch_steps(12);
        expect_named(STALL_NONE, "");
        assert_int_equal(hosts[3].watch.stall.cause, STALL_NONE);
    }
}

/* Under early steps, the absent member also falls behind by many steps. */
static void abstaining_and_absent_members_are_not_named(void **state) {
    (void)state;
    for (unsigned is_early = 0; is_early < 2; is_early++) {
        open_extended(is_early ? QRES_POLICY_EARLY_STEPS : 0);
        hosts[1].abstains = true;
        for (unsigned steps = 4; steps <= 64; steps *= 4) {
            struct qres_committee *member = nodes[3].member;

            nodes[3].member = NULL;
            watch_steps(steps);
            nodes[3].member = member;
            hosts[3].included = 0;
            watch_steps(8);
            assert_true(hosts[3].included >= 4);
        }
        expect_silence();
        assert_int_equal(stall_watch_skipped(&hosts[3].watch), 0);
    }
}

/* Fewer than 2 f + 1 changes wait, and none at all make a step. */
static void abstentions_that_block_a_step_are_named(void **state) {
    (void)state;
    for (unsigned changes = 0; changes < NET_SEATS; changes++) {
        bool is_blocked = changes == 1 || changes == 2;

        open_kind(UNTRUSTING, 0);
        for (unsigned i = 0; i < NET_SEATS; i++) {
            net_extend(&nodes[i].config, 0, 8);
            net_certify(&nodes[i]);
            start_node(i);
            hosts[i].watch.number = i + 1;
            hosts[i].abstains = i >= changes;
        }
        run_steps(24);
        for (unsigned i = 0; i < NET_SEATS; i++) {
            assert_int_equal(hosts[i].included == 0, is_blocked);
            assert_int_equal(hosts[i].causes,
                             is_blocked ? 1u << STALL_FEW_CHANGES : 0);
            if (is_blocked) {
                expect_stall(i, changes == 1
                                    ? "only 1 of the required 3 members have a "
                                      "change, and abstentions do not count; "
                                      "nodes 2, 3, 4 are abstaining"
                                    : "only 2 of the required 3 members have a "
                                      "change, and abstentions do not count; "
                                      "nodes 3, 4 are abstaining");
            }
        }
    }
}

static void unreachable_seat_is_named_while_training_continues(void **state) {
    (void)state;
    for (unsigned kind = UNTRUSTING; kind < KIND_COUNT; kind++) {
        struct qres_committee *member;

        open_watched(kind);
        member = nodes[3].member;
        nodes[3].member = NULL;
        watch_steps(40);
        expect_silence();
        watch_steps(12);
        expect_named(STALL_UNREACHABLE, "node 4: it is always on but");
        nodes[3].member = member;
        restart_node(3);
        watch_steps(8);
        expect_named(STALL_NONE, "");
    }
}

static void member_without_a_script_is_not_named(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_watched(kind);
        for (unsigned turn = 0; turn < 4; turn++) {
            trainers = turn % 2 == 0 ? 0x7 : ALL;
            watch_steps(turn % 2 == 0 ? 50 : 2);
        }
        expect_silence();
    }
}

static int lose_a_third(void *context, struct net_datagram *datagram) {
    (void)context;
    (void)datagram;
    return qres_rng_u64(&loss_rng) % 10 >= 3;
}

static void loss_leaves_nobody_out(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_watched(kind);
        qres_rng_init(&loss_rng, kind, 0);
        net.filter = lose_a_third;
        watch_steps(150);
        assert_true(hosts[3].included > 75);
        expect_silence();
    }
}

/* ---- the traffic budget -------------------------------------------------- */

/* A seat sends `share` of the budget of a turn at once, when it leads. */
static const struct budget_case {
    const char *name;
    uint64_t period_s;
    uint64_t daily_bytes;
    double share;
    double most; /* of the budget that it may send in 96 turns or a day */
} budget_cases[] = {
    {"planned traffic stays within the budget", 10, 100000000, 0.99, 1},
    {"a step may send the budget of several days", 86400, 100000, 0.99, 1},
    {"twice the budget is limited", 10, 100000000, 2, 1.01},
    {"ten times the budget of long steps is limited", 900, 1000000, 10, 1.03},
};

/* While it is limited, the member sends half of its budget. */
static void check_budget(void **state) {
    const struct budget_case *row = *state;
    const struct qres_swarm_policy policy = {
        .fleet = 4, .period_us = row->period_s * 1000000};
    const struct qres_training training = {.weights = 512, .coefficients = 512};
    uint64_t turn_us = 4 * policy.period_us;
    double turn_bytes = (double)row->daily_bytes * (double)turn_us / 86400e6;
    uint64_t sent = 3 * (5 * 512 + 2000); /* to members that join */
    struct traffic_budget budget;
    uint64_t turn = 0;

    traffic_budget_init(&budget, row->daily_bytes, &policy, &training);
    for (; turn < 96 || turn * turn_us < 24 * HOUR_US; turn++) {
        for (unsigned part = 0; part < 16; part++) {
            sent += (uint64_t)(turn_bytes / 16 *
                               (budget.is_limiting ? 0.5 : row->share));
            traffic_budget_update(&budget, turn * turn_us, sent);
        }
        assert_true(row->share > 1 || !budget.is_reached);
    }
    assert_true((double)sent <= row->most * turn_bytes * (double)turn);
    assert_int_equal(budget.is_reached, row->share > 1);
    for (uint64_t end = turn + 100; turn < end; turn++) {
        traffic_budget_update(&budget, turn * turn_us, sent);
    }
    assert_false(budget.is_reached);
}

/* ---- clocks -------------------------------------------------------------- */

static const struct skew_case {
    const char *name;
    int64_t ahead_us;
} skew_cases[] = {
    {"a clock is half a step ahead", STEP_US / 2},
    {"a clock is half a step behind", -STEP_US / 2},
    {"a clock is 5/8 of a step behind", -STEP_US / 8 * 5},
    {"a clock is 3/4 of a step ahead", STEP_US / 4 * 3},
    {"a clock is 3/4 of a step behind", -STEP_US / 4 * 3},
    {"a clock is a step ahead", STEP_US},
    {"a clock is a step behind", -STEP_US},
    {"a clock is five steps behind", -5 * STEP_US},
    {"a clock is 20 minutes behind", -HOUR_US / 3},
    {"a clock is an hour ahead", HOUR_US},
    {"a clock is a year ahead", YEAR_US},
};

/* The member either still contributes, or reports its offset. */
static void check_skew(void **state) {
    const struct skew_case *row = *state;
    const struct stall_diagnosis *stall = &hosts[3].watch.stall;

    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_kind(kind, 4);
        expect_training();
        set_clocks(0x8, row->ahead_us);
        run_steps(8);
        hosts[3].included = 0;
        run_steps(12);
        if (hosts[3].included == 0) {
            expect_stall(3, "this node's clock is");
            assert_true(llabs(stall->ahead_us - row->ahead_us) <= STEP_US / 2);
        }
        expect_no_report(0x7);
        set_clocks(0, 0);
        expect_training();
    }
}

static void clock_before_the_creation_is_named(void **state) {
    (void)state;
    open_kind(RELEASED, 4);
    set_clocks(0x8, -YEAR_US);
    run_steps(2);
    expect_stall(3, "365.0 days behind the creation");
    set_clocks(0, 0);
    expect_training();
}

static void late_start_in_the_future_blocks_no_later_vote(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_kind(kind, 2);
        set_clocks(0xc, 200 * STEP_US + STEP_US / 4 * 3);
        start_node(2);
        start_node(3);
        run_steps(24);
        expect_stall(0, "nodes 3, 4 are about 257 s ahead");
        set_clocks(0, 0);
        expect_training();

        /* They may have voted in the step of their start, and still skip it. */
        true_us += (200 - 44) * STEP_US;
        run_steps(1);
        assert_int_equal(status_of(2).step, 1200);
        assert_true(nodes[2].config.next_vote <= 1200);
    }
}

static const struct future_case {
    const char *name;
    int64_t ahead_us;
    unsigned wrong; /* one bit per node */
    bool restarts;
} future_cases[] = {
    {"all clocks are set back by an hour", HOUR_US, ALL, false},
    {"all clocks are set back by a year", YEAR_US, ALL, false},
    {"all nodes restart a year earlier", YEAR_US, ALL, true},
    {"a member with the right time follows the others", YEAR_US, 0xe, false},
    {"the new step is beyond the certificates", 2 * YEAR_US - HOUR_US, ALL,
     true},
};

static void check_future_model(void **state) {
    const struct future_case *row = *state;

    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        uint32_t next_vote;
        int32_t trained;

        open_kind(kind, 4);
        expect_training();
        set_clocks(row->wrong, row->ahead_us);
        run_steps(12);
        assert_true(model_of(3).step > row->ahead_us / STEP_US);
        trained = model_of(3).coefficients[0];
        next_vote = nodes[3].config.next_vote;
        set_clocks(0, 0);
        for (unsigned i = 0; i < NET_SEATS && row->restarts; i++) {
            restart_node(i);
        }
        expect_training();
        assert_true(model_of(0).coefficients[0] > trained);
        assert_true(nodes[3].config.next_vote > next_vote);
    }
}

static void near_future_causes_no_wait(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < KIND_COUNT; kind++) {
        open_kind(kind, 4);
        set_clocks(ALL, 40 * STEP_US);
        expect_training();
        set_clocks(0, 0);
        expect_training();
        assert_true(model_of(0).step > 60000);
    }
}

static void member_follows_the_skip_of_a_slow_quorum(void **state) {
    (void)state;
    open_kind(RELEASED, 4);
    expect_training();
    set_clocks(0x7, -HOUR_US / 3);
    run_steps(30);
    assert_true(model_of(0).step > 60000);
    assert_int_equal(model_of(3).step, 1019);
    set_clocks(0, 0);
    expect_training();
    assert_int_equal(model_of(3).step, model_of(0).step);
}

static void vote_without_a_result_blocks_no_earlier_step(void **state) {
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        uint32_t stored;

        open_kind(i % 2 == 0 ? RELEASED : UNTRUSTING, 4);
        expect_training();
        drop(VOTE, ALL, ALL);
        set_clocks(ALL, i < 2 ? HOUR_US : -HOUR_US / 3);
        run_steps(4);
        stored = nodes[0].config.next_vote;
        assert_true(stored > 3000);
        set_clocks(0, 0);
        run_steps(3);

        /* They have now voted in these steps, and do not vote there again. */
        drop(0, 0, 0);
        true_us -= 2 * STEP_US;
        run_steps(2);
        assert_int_equal(model_of(0).step, 1019);
        expect_training();
        assert_int_equal(nodes[0].config.next_vote, stored);
        restart_node(0);
        run_steps(1);
        expect_stall(0, "has voted in a future step");
    }
}

/* ---- a Byzantine member -------------------------------------------------- */

static int claim_the_future(void *context, struct net_datagram *datagram) {
    (void)context;
    if (datagram->from == 3) {
        qres_store16(datagram->bytes + 3, 60000);
        qres_store32(datagram->bytes + 5, 20000000);
    }
    return 1;
}

static void one_member_causes_no_skip_and_no_report(void **state) {
    (void)state;
    for (unsigned kind = RELEASED; kind <= UNTRUSTING; kind++) {
        open_kind(kind, 4);
        expect_training();
        net.filter = claim_the_future;
        run_steps(20);
        assert_in_range(model_of(0).step, 1036, 1039);
        trainers = 0;
        run_steps(30);
        assert_int_equal(status_of(0).step, 1069);
        expect_no_report(0x7);
    }
}

static void one_member_relays_no_second_skip(void **state) {
    (void)state;
    for (unsigned kind = RELEASED; kind <= UNTRUSTING; kind++) {
        uint64_t step;

        open_kind(kind, 4);
        set_clocks(ALL, HOUR_US);
        expect_training();
        set_clocks(0, 0);
        expect_training();
        step = model_of(0).step;
        set_clocks(0xe, -HOUR_US / 3);
        run_steps(12);
        assert_true(model_of(3).step > step + 60000);
        set_clocks(0x6, -HOUR_US / 3);
        run_steps(12);
        assert_int_equal(model_of(0).step, step);
        set_clocks(0, 0);
        expect_training();
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, unreachable_members_are_named);
    ROWS_TEST(&rows, wait_for_an_absent_founder_is_explained);
    ROWS_TEST(&rows, hanging_trainer_is_named_after_an_hour);
    ROWS_TEST(&rows, wait_for_a_masked_sum_is_reported);
    ROWS_TEST(&rows, late_votes_suggest_longer_steps);
    ROWS_TEST(&rows, members_that_stop_submitting_are_named);
    ROWS_TEST(&rows, idling_and_slow_training_are_no_stall);
    ROWS_TEST(&rows, failing_download_is_named);
    ROWS_TEST(&rows, member_that_cannot_upload_blocks_nobody);
    ROWS_TEST(&rows, training_resumes_after_all_uploads_failed);
    ROWS_TEST(&rows, bad_uplink_is_named_everywhere);
    ROWS_TEST(&rows, member_that_gives_up_is_named_no_longer);
    ROWS_TEST(&rows, trainer_that_others_pass_is_named);
    ROWS_TEST(&rows, trainer_that_stops_the_swarm_is_named_soon);
    ROWS_TEST(&rows, trainer_beyond_its_deadline_is_named);
    ROWS_TEST(&rows, abstaining_and_absent_members_are_not_named);
    ROWS_TEST(&rows, abstentions_that_block_a_step_are_named);
    ROWS_TEST(&rows, unreachable_seat_is_named_while_training_continues);
    ROWS_TEST(&rows, member_without_a_script_is_not_named);
    ROWS_TEST(&rows, loss_leaves_nobody_out);
    ROWS_TABLE(&rows, check_budget, budget_cases);
    ROWS_TABLE(&rows, check_skew, skew_cases);
    ROWS_TEST(&rows, clock_before_the_creation_is_named);
    ROWS_TEST(&rows, late_start_in_the_future_blocks_no_later_vote);
    ROWS_TABLE(&rows, check_future_model, future_cases);
    ROWS_TEST(&rows, near_future_causes_no_wait);
    ROWS_TEST(&rows, member_follows_the_skip_of_a_slow_quorum);
    ROWS_TEST(&rows, vote_without_a_result_blocks_no_earlier_step);
    ROWS_TEST(&rows, one_member_causes_no_skip_and_no_report);
    ROWS_TEST(&rows, one_member_relays_no_second_skip);
    return rows_run("stalls", &rows);
}
