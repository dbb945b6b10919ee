/*
 * test_swarm_judge.c: whose words a member trusts, learns from and repeats.
 *
 * Tests: unit of room swarm. Spec: spec/protocol.md 13.
 *
 * The samples of the judge go up and down by 100. So the weight -w on the last
 * step leaves |1 - w| of what no weights cost: -1 foresees all, 1 costs twice
 * as much.
 */
#include "made_net.h"

enum { ONE = 65536, GOOD = -ONE, HARMFUL = ONE, SAMPLES = 300, AUTHORS = 5 };

struct court {
    struct small_net net;
    struct qres_mind mind;
    struct qres_mind_desk desk;
    struct qres_cures cures;
    struct qres_judge judge;
};

/* Member 0 has seen samples; it knows nobody, and it is round 10. */
static struct court *begin(unsigned samples) {
    struct court *own = calloc(1, sizeof *own);
    struct qres_node_parts *parts = &own->net.members[0].parts;

    assert_non_null(own);
    assert_int_equal(net_init(&own->net, 1, 1200), QRES_OK);
    own->net.knows_peers = 1;
    qres_mind_init(&own->mind, NULL);
    for (unsigned i = 0; i < samples; i++) {
        (void)qres_mind_push(&own->mind, &own->desk, i % 2 * 100);
    }
    parts->mind = &own->mind;
    parts->desk = &own->desk;
    parts->cures = &own->cures;
    parts->judge = &own->judge;
    own->net.now_us = net_round_us(&own->net, 10);
    net_start(&own->net, 0, 0);
    return own;
}

static void set_weight(struct court *own, int32_t weight) {
    const int32_t weights[QRES_LAG_COUNT] = {weight};

    qres_weights_install(&own->mind.model, weights);
}

static int32_t weight_of(const struct court *own) {
    return own->mind.model.neuron.weights[0];
}

/* An author says a weight in a round, and member 0 hears it from the author. */
static void say(struct court *own, unsigned author, uint64_t round,
                int32_t weight) {
    struct qres_statement said = {.values = {weight}};

    made_speak(&own->net, 0, author, round, &said);
}

/* Only who measures the same kind of thing, and enough of it, can tell. */
static void judge_its_own_kind(void **state) {
    static const struct {
        unsigned samples;
        unsigned author;
        int32_t weight;
        int is_other_kind;
        unsigned points;
    } rows[] = {{SAMPLES, 1, GOOD, 0, QRES_POINTS_START + QRES_POINTS_GOOD},
                {SAMPLES, 1, HARMFUL, 0, QRES_POINTS_START - QRES_POINTS_HARM},
                {SAMPLES, 1, HARMFUL, 1, QRES_POINTS_START},
                {SAMPLES, 0, HARMFUL, 0, QRES_POINTS_START},
                {65, 1, HARMFUL, 0, QRES_POINTS_START - QRES_POINTS_HARM},
                {64, 1, HARMFUL, 0, QRES_POINTS_START}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct court *own = begin(rows[i].samples);

        own->net.members[1].config.certificate.hardware[31] =
            (uint8_t)rows[i].is_other_kind;
        say(own, rows[i].author, 8, rows[i].weight);
        assert_int_equal(qres_reputation_points(&own->judge.reputation,
                                                100 + rows[i].author),
                         rows[i].points);
        free(own);
    }
}

/* Returns how many peers member 0 drops when the round begins. */
static unsigned enter_round(struct court *own, uint64_t round) {
    struct qres_node_event tick = {.kind = QRES_EVENT_TICK};

    own->net.now_us = net_round_us(&own->net, round);
    net_step(&own->net, 0, &tick);
    return own->net.effects.drop_count;
}

static unsigned points_of(const struct court *own, unsigned author) {
    return qres_reputation_points(&own->judge.reputation, 100 + author);
}

static void forget_kind(struct court *own) {
    static const char unspecified[32] = QRES_KIND_UNSPECIFIED;

    for (unsigned i = 0; i < NET_NODES; i++) {
        memcpy(own->net.members[i].config.certificate.hardware, unspecified,
               sizeof unspecified);
    }
}

/* 50 - 4 x 8 are fewer than 20 points. */
static void drop_who_does_harm_four_times(void **state) {
    struct court *own = begin(SAMPLES);

    (void)state;
    for (unsigned word = 1; word <= 4; word++) {
        say(own, 3, 5 + word, HARMFUL);
        assert_int_equal(points_of(own, 3) < QRES_POINTS_LEAST, word == 4);
        assert_int_equal(own->net.effects.drop_count, 0);
    }
    assert_int_equal(enter_round(own, 11), 1);
    assert_int_equal(own->net.effects.drops[0].serial, 103);
    assert_int_equal(own->net.effects.drops[0].reason, QRES_DROP_DISTRUSTED);
    free(own);
}

/*
 * Nine windows later a sensor may have been mended. Who still does harm is
 * dropped at its first word.
 */
static void hear_it_again_after_nine_windows(void **state) {
    struct court *own = begin(SAMPLES);
    uint64_t history = own->net.policy.history;
    uint64_t again = (10 / history + 9) * history;
    struct qres_node_event greeting = {.kind = QRES_EVENT_TICK};

    (void)state;
    for (unsigned word = 1; word <= 4; word++) {
        say(own, 3, 5 + word, HARMFUL);
    }
    assert_int_equal(enter_round(own, 11), 1);
    assert_true(own->net.effects.drops[0].until_us ==
                net_round_us(&own->net, again));
    own->net.now_us = net_round_us(&own->net, again) - 1;
    say(own, 3, again - 1, GOOD);
    assert_int_equal(own->net.effects.drop_count, 1); /* unheard */
    own->net.now_us = net_round_us(&own->net, again);
    net_step(&own->net, 0, &greeting);
    say(own, 3, again, GOOD);
    assert_int_equal(own->net.effects.drop_count, 0);
    assert_int_equal(qres_reputation_points(&own->judge.reputation, 103),
                     QRES_POINTS_LEAST + QRES_POINTS_GOOD);
    say(own, 3, again + 1, HARMFUL);
    assert_int_equal(enter_round(own, again + 1), 1);
    free(own);
}

/* The distrusted peer may be relaying the suspect, but gains only G rounds. */
static void keep_a_link_while_there_is_a_suspect(void **state) {
    struct court *own = begin(SAMPLES);
    uint64_t last = 10 + own->net.policy.ripening;

    (void)state;
    say(own, 2, 9, HARMFUL);
    for (unsigned word = 1; word <= 4; word++) {
        say(own, 3, 5 + word, HARMFUL);
    }
    assert_true(last > 11);
    for (uint64_t round = 11; round <= last; round++) {
        assert_int_equal(enter_round(own, round), round == last);
    }
    assert_int_equal(own->net.effects.drops[0].serial, 103);
    free(own);
}

static void rate_earlier_updates_once(void **state) {
    struct court *own = begin(1);

    (void)state;
    say(own, 3, 9, HARMFUL);
    assert_int_equal(points_of(own, 3), QRES_POINTS_START);
    for (unsigned i = 1; i < SAMPLES; i++) {
        (void)qres_mind_push(&own->mind, &own->desk, i % 2 * 100);
    }
    say(own, 3, 10, HARMFUL);
    assert_int_equal(points_of(own, 3),
                     QRES_POINTS_START - 2 * QRES_POINTS_HARM);
    say(own, 3, 11, HARMFUL);
    assert_int_equal(points_of(own, 3),
                     QRES_POINTS_START - 3 * QRES_POINTS_HARM);
    free(own);
}

/* HARMFUL is the best predictor of a ramp; 1.5 times that predicts nothing. */
static void tolerate_other_sensors_of_an_unspecified_kind(void **state) {
    struct court *own = begin(SAMPLES);

    (void)state;
    forget_kind(own);
    say(own, 1, 9, HARMFUL);
    say(own, 2, 9, HARMFUL / 2 * 3);
    assert_int_equal(points_of(own, 1), QRES_POINTS_START + QRES_POINTS_GOOD);
    assert_int_equal(points_of(own, 2), QRES_POINTS_START - QRES_POINTS_HARM);
    free(own);
}

/* This is the way of a noised update, or of the mean of a masked sum. */
static void stabilise_a_model_of_the_host(void **state) {
    (void)state;
    for (int is_unspecified = 0; is_unspecified < 2; is_unspecified++) {
        struct court *own = begin(1);
        struct net_member *member = &own->net.members[0];

        member->parts.mind = NULL;
        memset(member->model, 0, sizeof member->model);
        member->model[0] = ONE / 8 * 9;
        for (unsigned k = 1; k < NET_NODES; k++) {
            net_start(&own->net, k, 0);
        }
        net_run(&own->net, net_round_us(&own->net, 20) + 50000);
        if (is_unspecified) {
            forget_kind(own);
        }
        net_run(&own->net, own->net.now_us + 100000);
        assert_int_equal(member->node.spoken, 21);
        assert_int_equal(qres_slot_value(member->stored + 8, 0),
                         is_unspecified ? ONE / 128 * 135 : ONE / 8 * 9);
        free(own);
    }
}

/*
 * It learns the mean of those words that cost less than none and less than its
 * own, whatever the majority says.
 */
static void learn_from_words_that_help(void **state) {
    static const struct {
        int32_t own;
        int32_t said[AUTHORS];
        int32_t learned;
    } rows[] = {
        {0, {GOOD, GOOD / 2, HARMFUL, HARMFUL, HARMFUL}, GOOD / 4 * 3},
        {GOOD / 2, {GOOD, GOOD / 4, GOOD / 4, GOOD / 4, GOOD / 4}, GOOD},
        {ONE / 2, {GOOD, ONE / 4, ONE / 4, ONE / 4, ONE / 4}, GOOD},
        {GOOD, {GOOD / 2, GOOD / 2, GOOD / 2, GOOD / 2, GOOD / 2}, GOOD}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct court *own = begin(SAMPLES);

        set_weight(own, rows[i].own);
        for (unsigned k = 0; k < AUTHORS; k++) {
            say(own, k + 1, 8, rows[i].said[k]);
        }
        assert_int_equal(own->net.members[0].node.authors, AUTHORS);
        assert_int_equal(weight_of(own), rows[i].learned);
        free(own);
    }
}

/* Without samples of its own it takes what was merged, up to the length 1. */
static void guess_modest_weights_alone(void **state) {
    static const struct {
        int32_t said[2];
        int judges;
        int32_t learned;
    } rows[] = {{{ONE, 0}, 1, ONE},
                {{ONE, ONE / 64}, 1, 0},
                {{ONE / 4 * 3, -ONE / 4 * 3}, 1, 0},
                {{ONE / 4 * 3, -ONE / 2}, 1, ONE / 4 * 3},
                {{ONE / 4 * 3, -ONE / 4 * 3}, 0, ONE / 4 * 3}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct court *own = begin(1);

        own->net.members[0].parts.judge = rows[i].judges ? &own->judge : NULL;
        for (unsigned k = 0; k < AUTHORS; k++) {
            struct qres_statement said = {
                .values = {rows[i].said[0], rows[i].said[1]}};

            made_speak(&own->net, 0, k + 1, 8, &said);
        }
        assert_int_equal(own->net.members[0].node.authors, AUTHORS);
        assert_int_equal(weight_of(own), rows[i].learned);
        free(own);
    }
}

/* The same holds for the model that a member tells a newcomer. */
static void guess_what_it_is_told(void **state) {
    (void)state;
    for (int32_t weight = ONE / 4; weight <= ONE / 2; weight *= 2) {
        struct court *own = begin(1);
        struct net_member *newcomer = &own->net.members[0];

        newcomer->parts.mind = NULL;
        for (unsigned k = 0; k < NET_NODES; k++) {
            for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
                own->net.members[k].model[i] = weight;
            }
            net_start(&own->net, k, 0);
        }
        net_run(&own->net, net_round_us(&own->net, 30));
        newcomer->parts.mind = &own->mind;
        net_start(&own->net, 0, 0);
        while (newcomer->node.join.state == QRES_JOIN_JOINING) {
            net_run(&own->net, own->net.now_us + 1000);
        }
        assert_int_equal(newcomer->node.join.state,
                         QRES_JOIN_RECEIVING_SUMMARY);
        assert_int_equal(weight_of(own), weight == ONE / 4 ? weight : 0);
        free(own);
    }
}

/* What is not ripe yet is in no state, however good it is. */
static void learn_from_ripe_words_alone(void **state) {
    struct court *own = begin(SAMPLES);

    (void)state;
    set_weight(own, 0);
    for (unsigned k = 0; k < AUTHORS; k++) {
        say(own, k + 1, 10, GOOD);
    }
    for (unsigned k = 0; k < AUTHORS; k++) {
        say(own, k + 1, 8, GOOD / 2);
    }
    assert_int_equal(own->net.members[0].node.authors, AUTHORS);
    assert_int_equal(weight_of(own), GOOD / 2);
    free(own);
}

/*
 * What does no good here, or was tried on too few samples, is not said. The
 * neuron keeps it: the sensor may only rest.
 */
static void say_what_it_vouches_for(void **state) {
    static const struct {
        unsigned samples;
        int32_t own;
        int32_t said;
    } rows[] = {{SAMPLES, GOOD, GOOD}, {SAMPLES, HARMFUL, 0}, {10, GOOD, 0}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct court *own = begin(rows[i].samples);
        const struct net_member *member = &own->net.members[0];

        for (unsigned k = 1; k < NET_NODES; k++) {
            net_start(&own->net, k, 0);
        }
        net_run(&own->net, net_round_us(&own->net, 20) + 50000);
        set_weight(own, rows[i].own);
        net_run(&own->net, own->net.now_us + 100000);
        assert_int_equal(member->node.spoken, 21);
        assert_int_equal(qres_slot_value(member->stored + 8, 0), rows[i].said);
        assert_int_equal(weight_of(own), rows[i].own);
        free(own);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(judge_its_own_kind),
        cmocka_unit_test(drop_who_does_harm_four_times),
        cmocka_unit_test(hear_it_again_after_nine_windows),
        cmocka_unit_test(keep_a_link_while_there_is_a_suspect),
        cmocka_unit_test(rate_earlier_updates_once),
        cmocka_unit_test(tolerate_other_sensors_of_an_unspecified_kind),
        cmocka_unit_test(stabilise_a_model_of_the_host),
        cmocka_unit_test(learn_from_words_that_help),
        cmocka_unit_test(guess_modest_weights_alone),
        cmocka_unit_test(guess_what_it_is_told),
        cmocka_unit_test(learn_from_ripe_words_alone),
        cmocka_unit_test(say_what_it_vouches_for),
    };

    return cmocka_run_group_tests_name("swarm_judge", tests, NULL, NULL);
}
