/*
 * test_swarm_extended.c: exact means, abstentions, evaluations, deadlines,
 * early steps and budgets in committees.
 *
 * Tests: module swarm. Spec: spec/committee.md 8, spec/change.md 6. A step of
 * the clock lasts 1.28 s.
 */
#include "committee_fixture.h"
#include "example.h"

#include "../../core/swarm/exact.h"
#include "internal/committee_progress.h"

enum { TRUSTING, UNTRUSTING };
enum { SECOND = 100, HANGS = 1000000 }; /* phases */

struct swarm_case {
    unsigned count;
    unsigned seats;
    uint8_t faults;
    uint8_t bits;
    uint32_t options;
    uint32_t deadline_s;
};

static struct scene {
    unsigned mute;    /* nodes whose large datagrams are lost, one bit each */
    unsigned slow;    /* nodes that receive one piece per phase */
    uint64_t last_us; /* of that piece */
    size_t sent[NET_NODES_MAX];
    unsigned trained[NET_NODES_MAX]; /* phases */
    unsigned included[NET_NODES_MAX];
} scene;

static int apply_scene(void *context, struct net_datagram *datagram) {
    (void)context;
    scene.sent[datagram->from] += datagram->size;
    if ((scene.slow >> datagram->to & 1) != 0 && datagram->bytes[0] == PIECE) {
        if (scene.last_us == net.now_us) {
            return 0;
        }
        scene.last_us = net.now_us;
    }
    return (scene.mute >> datagram->from & 1) == 0 || datagram->size < 200;
}

static void open_extended(struct swarm_case swarm) {
    net_open_chained(&net, 0, swarm.seats, swarm.faults);
    for (unsigned i = 0; i < NET_NODES_MAX; i++) {
        struct qres_committee_config *config = &nodes[i].config;

        net_extend(config, swarm.options, swarm.bits);
        qres_policy_set_limits(
            &config->policy,
            (struct qres_policy_limits){.deadline_s = swarm.deadline_s});
        config->training.rule =
            swarm.faults != 0 ? QRES_RULE_CLIPPED : QRES_RULE_MEAN;
        if (i < swarm.count) {
            net_start(&nodes[i]);
        }
    }
    net_run(&net, swarm.seats * NET_STEP);
    net.filter = apply_scene;
    scene = (struct scene){0};
}

static uint64_t bits_of(double number) {
    uint64_t bits;

    memcpy(&bits, &number, sizeof bits);
    return bits;
}

static struct qres_committee_summary summary_of(unsigned node) {
    struct qres_committee_summary summary;

    qres_committee_get_summary(nodes[node].member, &summary);
    return summary;
}

static uint32_t applied_of(unsigned node) {
    struct qres_committee_lineage lineage;

    qres_committee_get_lineage(nodes[node].member, &lineage);
    return lineage.depth;
}

static enum qres_submission_outcome outcome_of(unsigned node) {
    return qres_committee_get_outcome(nodes[node].member);
}

/* Reports the value as every coefficient, and as the metric "score". */
static void offer(unsigned node, enum qres_submission_kind kind, int32_t value,
                  uint32_t examples) {
    const struct qres_metric metric = {"score", bits_of(value)};
    int32_t change[NET_COEFFICIENTS];

    for (unsigned i = 0; i < NET_COEFFICIENTS; i++) {
        change[i] = value;
    }
    assert_int_equal(qres_committee_offer_extended(
                         nodes[node].member,
                         &(struct qres_committee_submission){
                             change, QRES_LOSS_UNKNOWN, .examples = examples},
                         &(struct qres_committee_extension){NULL, &metric, 1,
                                                            (uint8_t)kind}),
                     0);
}

static void offer_all(enum qres_submission_kind kind, int32_t value) {
    for (unsigned i = 0; nodes[i].member != NULL; i++) {
        offer(i, kind, value, 0);
    }
}

/* Node i needs phases[i] for a change, and asks to be awaited without end. */
static void train(const unsigned phases[NET_NODES_MAX], unsigned duration) {
    for (; duration != 0; duration--) {
        for (unsigned i = 0; nodes[i].member != NULL; i++) {
            qres_committee_expect(nodes[i].member, net.now_us, UINT64_MAX);
            if (!status_of(i).has_submission &&
                ++scene.trained[i] >= phases[i]) {
                scene.trained[i] = 0;
                offer(i, QRES_SUBMIT_CHANGE, 1, 0);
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

/* ---- exact means --------------------------------------------------------- */

enum { VECTOR_SIZE_MAX = 6 * EXACT_SIZE, CHANGES_MAX = 20 };

static uint8_t golden_changes[CHANGES_MAX * VECTOR_SIZE_MAX];

static const uint8_t *golden_change(const void *size, size_t member) {
    return golden_changes + member * *(const size_t *)size;
}

static void check_aggregate(const struct example *example, enum qres_rule rule,
                            uint8_t result[VECTOR_SIZE_MAX]) {
    uint64_t work[CHANGES_MAX * EXACT_WORK_SIZE / 8];
    uint8_t expected[VECTOR_SIZE_MAX];
    uint8_t parent[VECTOR_SIZE_MAX];
    int64_t examples[CHANGES_MAX];
    size_t size = example_bytes(example, "parent", parent, sizeof parent);
    size_t count = example_integers(example, "examples", examples, CHANGES_MAX);

    for (size_t i = 0; i < count; i++) {
        memcpy((uint8_t *)work + 4 * i, &(uint32_t){(uint32_t)examples[i]}, 4);
    }
    (void)example_bytes(example, "changes", golden_changes,
                        sizeof golden_changes);
    qres_exact_aggregate(
        &(struct qres_training){.coefficients = (uint16_t)(size / EXACT_SIZE),
                                .rule = (uint8_t)rule},
        &(struct qres_changes){golden_change, &size, count, (int32_t *)work},
        parent, result);
    (void)example_bytes(example, rule == QRES_RULE_MEAN ? "mean" : "clipped",
                        expected, sizeof expected);
    assert_memory_equal(result, expected, size);
}

static void exact_means_match_the_reference(void **state) {
    static struct examples examples;
    uint8_t result[VECTOR_SIZE_MAX];
    int64_t units[VECTOR_SIZE_MAX];

    (void)state;
    examples_load(&examples, "tests/golden/1.4/exact.txt");
    assert_int_equal(examples.count, 7);
    for (size_t i = 0; i < examples.count; i++) {
        size_t count = example_integers(&examples.list[i], "units", units,
                                        VECTOR_SIZE_MAX);

        check_aggregate(&examples.list[i], QRES_RULE_CLIPPED, result);
        check_aggregate(&examples.list[i], QRES_RULE_MEAN, result);
        for (size_t k = 0; k < count; k++) {
            assert_int_equal(
                qres_exact_to_units(qres_load64(result + k * EXACT_SIZE), 20),
                units[k]);
            assert_int_equal(qres_exact_from_units((int32_t)units[k], 20),
                             bits_of((double)units[k] / (1 << 20)));
        }
    }
}

static void tiny_and_huge_weights_reach_a_joining_member(void **state) {
    (void)state;
    open_extended((struct swarm_case){2, 2, TRUSTING, .bits = QRES_EXACT_BITS});
    for (unsigned i = 0; i < 2; i++) {
        const uint64_t change[NET_COEFFICIENTS] = {
            bits_of(i * 0x4p-70), bits_of(i * -4e12), bits_of(i * 10.0)};

        assert_int_equal(
            qres_committee_offer_extended(
                nodes[i].member,
                &(struct qres_committee_submission){.examples = 3 - 2 * i},
                &(struct qres_committee_extension){.change = change}),
            0);
    }
    net_run(&net, NET_STEP);
    offer_all(QRES_SUBMIT_EVALUATION, 0);
    net_run(&net, NET_STEP);
    net_start(&nodes[2]);
    net_run(&net, NET_STEP);
    expect_result(3, 0x03);
    assert_int_equal(qres_load64(summary_of(2).coefficients), bits_of(0x1p-70));
    assert_int_equal(qres_load64(summary_of(2).coefficients + 8),
                     bits_of(-1e12));
    assert_int_equal(model_of(2).coefficients[1], INT32_MIN);
    assert_int_equal(model_of(2).coefficients[2], 2); /* 2.5 units */
}

static void invalid_extensions_are_refused(void **state) {
    const uint64_t infinite[NET_COEFFICIENTS] = {[199] = UINT64_C(0x7ff) << 52};
    const struct qres_metric metrics[] = {{"a", 0},
                                          {"a", 0},
                                          {"b", 0},
                                          {"c", 0},
                                          {"\n", 0},
                                          {"", 0},
                                          {"d", infinite[199]}};
    const struct qres_committee_extension invalid[] = {
        {NULL, metrics, 2, 1},     {NULL, metrics + 1, 3, 1},
        {NULL, metrics + 4, 1, 1}, {NULL, metrics + 5, 1, 1},
        {NULL, metrics + 6, 1, 1}, {.kind = 3}};
    const struct qres_committee_submission submission = {0};

    (void)state;
    open_extended((struct swarm_case){2, 2, TRUSTING, .bits = QRES_EXACT_BITS});
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_int_equal(qres_committee_offer_extended(
                             nodes[0].member, &submission, &invalid[i]),
                         QRES_E_ARG);
    }
    assert_int_equal(
        qres_committee_offer_extended(
            nodes[0].member, &submission,
            &(struct qres_committee_extension){.change = infinite}),
        QRES_E_RANGE);
    assert_int_equal(outcome_of(0), QRES_OUTCOME_NONE);
    net_open_chained(&net, 2, 2, TRUSTING);
    assert_int_equal(qres_committee_offer_extended(
                         nodes[0].member, &submission,
                         &(struct qres_committee_extension){.kind = 1}),
                     QRES_E_ARG);
}

/* ---- abstentions and evaluations ----------------------------------------- */

static void abstention_counts_only_for_the_quorum(void **state) {
    (void)state;
    for (uint8_t i = 0; i < 4; i++) {
        open_extended((struct swarm_case){4, 4, i % 2,
                                          .bits = i < 2 ? 8 : QRES_EXACT_BITS});
        offer_all(QRES_SUBMIT_ABSTENTION, 999);
        offer(2, QRES_SUBMIT_CHANGE, 127, 100);
        net_run(&net, NET_STEP);
        if (i % 2 != TRUSTING) { /* it waits for 2 f + 1 changes */
            assert_int_equal(contributors_of(0), 0);
            offer(1, QRES_SUBMIT_CHANGE, 127, 100);
            offer(3, QRES_SUBMIT_CHANGE, 127, 100);
            net_run(&net, NET_STEP);
        }
        expect_result(i % 2 == TRUSTING ? 4 : 5, 0x0f);
        assert_int_equal(model_of(0).coefficients[0], 127);
        assert_int_equal(summary_of(0).metric_count, 1);
        for (unsigned k = 0; k < 4; k++) {
            assert_int_equal(outcome_of(k), QRES_OUTCOME_INCLUDED);
            assert_int_equal(qres_committee_has_abstained(nodes[0].member, k),
                             i % 2 == TRUSTING ? k != 2 : k == 0);
        }
        offer_all(QRES_SUBMIT_ABSTENTION, 999);
        net_run(&net, NET_STEP);
        assert_int_equal(applied_of(3), 2);
        assert_int_equal(model_of(3).coefficients[0], 127);
    }
}

static int withhold_updates(void *context, struct net_datagram *datagram) {
    (void)context;
    return datagram->bytes[0] != PUSH || datagram->size < 20 ||
           datagram->from != 3 || datagram->to == 0;
}

static void voters_fetch_an_abstention_from_the_proposer(void **state) {
    (void)state;
    open_extended((struct swarm_case){4, 4, UNTRUSTING, .bits = 8});
    net.filter = withhold_updates;
    offer_all(QRES_SUBMIT_CHANGE, 127);
    offer(3, QRES_SUBMIT_ABSTENTION, 0, 0);
    net_run(&net, NET_STEP);
    expect_result(4, 0x0f);
}

static void evaluation_applies_no_step(void **state) {
    struct qres_committee_model trained;

    (void)state;
    open_extended((struct swarm_case){3, 2, TRUSTING, .bits = 8});
    offer_all(QRES_SUBMIT_CHANGE, 127);
    net_run(&net, NET_STEP);
    trained = model_of(0);
    scene = (struct scene){0};
    offer(0, QRES_SUBMIT_EVALUATION, 1, 2);
    offer(1, QRES_SUBMIT_EVALUATION, 0, 1);
    offer(2, QRES_SUBMIT_CHANGE, 127, 0); /* it is out of phase */
    net_run(&net, NET_STEP);
    expect_result(3, 0x07);
    assert_int_equal(applied_of(2), 1);
    assert_int_equal(model_of(2).coefficients[0], 127);
    assert_memory_equal(summary_of(2).digest, trained.digest,
                        sizeof trained.digest);
    assert_string_equal(summary_of(2).metrics[0].name, "score");
    assert_int_equal(summary_of(2).metrics[0].value, bits_of(2.0 / 3));
    assert_int_equal(outcome_of(0), QRES_OUTCOME_INCLUDED);
    assert_int_equal(outcome_of(2), QRES_OUTCOME_SENT);
    /* A second evaluation yields to a quorum of changes. */
    offer(0, QRES_SUBMIT_EVALUATION, 1, 0);
    offer(1, QRES_SUBMIT_CHANGE, 127, 0);
    net_run(&net, NET_STEP);
    assert_int_equal(model_of(2).coefficients[0], 254);
    assert_int_equal(outcome_of(0), QRES_OUTCOME_EXPIRED);
    assert_int_equal(outcome_of(2), QRES_OUTCOME_INCLUDED);
}

static void one_untrusted_evaluator_has_no_effect(void **state) {
    (void)state;
    open_extended((struct swarm_case){4, 4, UNTRUSTING, .bits = 8});
    offer_all(QRES_SUBMIT_CHANGE, 127);
    offer(3, QRES_SUBMIT_EVALUATION, 999, 0);
    net_run(&net, NET_STEP);
    assert_int_equal(applied_of(0), 1);
    offer_all(QRES_SUBMIT_EVALUATION, 5);
    offer(3, QRES_SUBMIT_EVALUATION, 999, UINT32_MAX);
    net_run(&net, NET_STEP);
    assert_true(summary_of(0).is_evaluation);
    assert_int_equal(summary_of(0).metrics[0].value, bits_of(5));
    offer_all(QRES_SUBMIT_ABSTENTION, 0);
    offer(2, QRES_SUBMIT_EVALUATION, 5, 0);
    offer(3, QRES_SUBMIT_EVALUATION, 999, 0);
    net_run(&net, NET_STEP);
    assert_true(summary_of(0).is_evaluation);
    assert_int_equal(summary_of(0).metric_count, 0);
}

/* ---- deadlines ----------------------------------------------------------- */

static const struct deadline_case {
    const char *name;
    struct swarm_case swarm;
    unsigned wait_min_s; /* for a hung member that usually takes 1 s */
    unsigned wait_max_s;
} deadline_cases[] = {
    {"by its usual time", {4, 3, TRUSTING, .bits = 8}, 36, 42},
    {"with early steps",
     {4, 3, TRUSTING, .bits = 8, QRES_POLICY_EARLY_STEPS},
     36,
     42},
    {"by the policy", {4, 3, TRUSTING, .bits = 8, 0, 10}, 8, 13},
    {"by the others' patience", {4, 4, UNTRUSTING, .bits = 8}, 2, 8},
    {"untrusting, by the policy", {4, 4, UNTRUSTING, .bits = 8, 0, 10}, 8, 13}};

static void hung_member_is_awaited_once(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof deadline_cases / sizeof *deadline_cases;
         i++) {
        const struct deadline_case *test = &deadline_cases[i];
        unsigned phases[NET_NODES_MAX] = {9, 9, 9, SECOND};
        uint32_t applied;

        print_message("%s\n", test->name);
        open_extended(test->swarm);
        while (scene.included[3] < 4) {
            train(phases, 1);
        }
        phases[3] = HANGS;
        applied = applied_of(3);
        train(phases, test->wait_min_s * SECOND);
        assert_int_equal(applied_of(0), applied);
        train(phases, (test->wait_max_s - test->wait_min_s) * SECOND);
        assert_true(applied_of(0) > applied);
        train(phases, 40 * SECOND);
        assert_true(qres_committee_get_peer_state(nodes[3].member, 4).is_late);
        assert_true(qres_committee_get_peer_state(nodes[0].member, 4).is_late);
        applied = applied_of(0);
        train(phases, 10 * NET_STEP);
        assert_true(applied_of(0) >= applied + 10);
        phases[3] = 9;
        train(phases, 3 * NET_STEP);
        assert_true(scene.included[3] > 4);
    }
}

static void slow_member_and_common_pause_leave_nobody_out(void **state) {
    static const unsigned uneven[NET_NODES_MAX] = {9, 9, 200 * SECOND};
    static const unsigned quick[NET_NODES_MAX] = {9, 9, 9};
    static const unsigned paused[NET_NODES_MAX] = {60 * SECOND, 60 * SECOND,
                                                   100 * SECOND};

    (void)state;
    open_extended((struct swarm_case){3, 3, TRUSTING, .bits = 8});
    train(uneven, 450 * SECOND);
    assert_int_equal(applied_of(0), 2);
    train(quick, 60 * SECOND);
    train(paused, 110 * SECOND);
    assert_int_equal(scene.included[2], applied_of(0));
}

/* ---- early steps and budgets --------------------------------------------- */

static void early_steps_do_not_wait_for_the_clock(void **state) {
    static const unsigned phases[NET_NODES_MAX] = {1, 2, 3, 4, 1};

    (void)state;
    open_extended((struct swarm_case){4, 3, TRUSTING, .bits = 8,
                                      QRES_POLICY_EARLY_STEPS});
    train(phases, 5 * NET_STEP);
    assert_in_range(applied_of(0), 80, 5 * NET_STEP / 4);
    for (unsigned i = 0; i < 4; i++) {
        assert_in_range(applied_of(0) - scene.included[i], 0, 1);
    }
    /* It needs longer for one model than the others for a step. */
    scene.slow = 1u << 4;
    net_start(&nodes[4]);
    train(phases, 4 * NET_STEP);
    assert_true(scene.included[4] > 10);
}

static void early_steps_pass_over_an_offline_leader(void **state) {
    static const unsigned phases[NET_NODES_MAX] = {4, 4, 4};
    uint32_t applied;

    (void)state;
    open_extended(
        (struct swarm_case){3, 3, TRUSTING, 8, QRES_POLICY_EARLY_STEPS, 0});
    train(phases, NET_STEP);
    nodes[2].member = NULL;
    train(phases, 5 * NET_STEP);
    applied = applied_of(0);
    train(phases, 5 * NET_STEP);
    assert_true(applied_of(0) > applied + 40);
}

static void member_at_its_budget_returns_to_the_clock(void **state) {
    static const unsigned phases[NET_NODES_MAX] = {1, 1, 1};

    (void)state;
    open_extended((struct swarm_case){3, 2, TRUSTING, .bits = 24,
                                      QRES_POLICY_EARLY_STEPS});
    qres_committee_set_over_budget(nodes[2].member, 1);
    train(phases, 10 * NET_STEP);
    assert_int_equal(applied_of(0), 10);
    assert_int_equal(scene.included[2], 10);
}

static void member_at_its_budget_repeats_no_large_datagram(void **state) {
    static const unsigned phases[NET_NODES_MAX] = {1, 1, 1};
    size_t sent[3];

    (void)state;
    for (int i = 0; i < 3; i++) {
        open_extended((struct swarm_case){3, 3, TRUSTING, .bits = 24});
        scene.mute = i != 0 ? 1u << 2 : 0;
        qres_committee_set_over_budget(nodes[2].member, i == 2);
        train(phases, 30 * NET_STEP);
        assert_true(applied_of(2) >= 15);
        sent[i] = scene.sent[2];
    }
    print_message("bytes: %zu, %zu, %zu\n", sent[0], sent[1], sent[2]);
    assert_true(sent[1] > 2 * sent[0]);
    assert_true(sent[2] < 6 * sent[0] / 5);
}

static void limits_keep_eleven_bits(void **state) {
    struct qres_swarm_policy policy = {.norm = 2 << 16};

    (void)state;
    assert_int_equal(qres_policy_get_limits(&policy).daily_bytes, 0);
    policy.reserved = QRES_POLICY_EXTENDED;
    qres_policy_set_limits(&policy, (struct qres_policy_limits){8001, 86400});
    assert_int_equal(qres_policy_get_limits(&policy).daily_bytes, 8000);
    assert_int_equal(qres_policy_get_limits(&policy).deadline_s, 86400);
    qres_policy_set_limits(&policy, (struct qres_policy_limits){UINT64_MAX, 0});
    assert_int_equal(qres_policy_get_limits(&policy).daily_bytes, UINT64_C(2047)
                                                                      << 31);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exact_means_match_the_reference),
        cmocka_unit_test(tiny_and_huge_weights_reach_a_joining_member),
        cmocka_unit_test(invalid_extensions_are_refused),
        cmocka_unit_test(abstention_counts_only_for_the_quorum),
        cmocka_unit_test(voters_fetch_an_abstention_from_the_proposer),
        cmocka_unit_test(evaluation_applies_no_step),
        cmocka_unit_test(one_untrusted_evaluator_has_no_effect),
        cmocka_unit_test(hung_member_is_awaited_once),
        cmocka_unit_test(slow_member_and_common_pause_leave_nobody_out),
        cmocka_unit_test(early_steps_do_not_wait_for_the_clock),
        cmocka_unit_test(early_steps_pass_over_an_offline_leader),
        cmocka_unit_test(member_at_its_budget_returns_to_the_clock),
        cmocka_unit_test(member_at_its_budget_repeats_no_large_datagram),
        cmocka_unit_test(limits_keep_eleven_bits)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
