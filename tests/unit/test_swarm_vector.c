/*
 * test_swarm_vector.c: nodes that average vectors over a simulated network.
 *
 * Tests: module swarm. Spec: spec/vector.md.
 */
#include "rows.h"
#include "vector_net.h"

/* ---- policies and submissions ------------------------------------------- */

static const struct layout {
    const char *name;
    uint32_t length, fleet;
    uint16_t datagram;
    uint32_t shards; /* 0: rejected */
} layouts[] = {
    {"one weight", 1, 1, 1200, 1},
    {"a full update", 179, 64, 1200, 1},
    {"one weight more", 180, 16, 1200, 2},
    {"4,096 weights", 4096, 16, 1200, 23},
    {"the longest vector", 8192, 16, 1200, 46},
    {"small radio frames", 170, 16, 100, 6},
    {"no weights", 0, 16, 1200, 0},
    {"too many weights", 8193, 16, 1200, 0},
    {"a length that wraps", UINT32_MAX, 16, 1200, 0},
    {"too many shards", 4096, 16, 100, 0},
    {"too many members", 8, 65, 1200, 0},
};

static void layout_is(void **state) {
    const struct layout *row = *state;
    struct qres_swarm_policy policy;
    struct qres_signer signer = conform_signer(policy.authority);
    uint8_t bytes[QRES_POLICY_SIZE];

    qres_policy_init(&policy);
    policy.fleet = row->fleet;
    policy.datagram = row->datagram;
    assert_int_equal(qres_policy_set_vector(&policy, row->length),
                     row->shards != 0 ? QRES_OK : QRES_E_RANGE);
    assert_int_equal(qres_policy_sign(&policy, &signer, bytes), QRES_OK);
    assert_int_equal(qres_policy_shards(&policy),
                     row->shards != 0 ? row->shards : 1);
}

static void invalid_options_are_rejected(void **state) {
    struct qres_swarm_policy good;
    struct qres_swarm_policy wrong[9];
    struct qres_signer signer = conform_signer(good.authority);
    uint8_t bytes[QRES_POLICY_SIZE];

    (void)state;
    qres_policy_init(&good);
    good.fleet = 8;
    assert_int_equal(qres_policy_set_vector(&good, 400), QRES_OK);
    for (size_t i = 0; i < 9; i++) {
        wrong[i] = good;
    }
    wrong[0].reserved |= QRES_POLICY_MEAN;
    wrong[1].reserved &= ~QRES_POLICY_CLIPPED; /* freshness, trimmed */
    wrong[2].reserved |= 1u << 15;
    wrong[3].reserved = QRES_POLICY_FORECAST;
    wrong[4].reserved = 100u << QRES_POLICY_LENGTH_SHIFT; /* below d */
    wrong[5].fleet = 9;
    wrong[6].norm = 0;
    wrong[7].history = 13;
    wrong[8].dimension = 6;
    for (size_t i = 0; i < 9; i++) {
        assert_int_equal(qres_policy_sign(&wrong[i], &signer, bytes),
                         QRES_E_RANGE);
    }
}

static void bad_submissions_change_nothing(void **state) {
    struct small_net *net = open_swarm(2, 0, 1, 1);
    struct qres_averager *averager = net->members[0].averager;
    size_t size = qres_averager_size(&net->policy);
    const int32_t limit[] = {600 * ONE, -800 * ONE, 0};
    const int32_t beyond[] = {600 * ONE, -800 * ONE - 1};
    const int32_t huge[] = {INT32_MIN, INT32_MAX};
    void *before = malloc(size);

    (void)state;
    assert_non_null(before);
    assert_int_equal(qres_averager_submit(averager, limit, 2, 16, 0), QRES_OK);
    memcpy(before, averager, size);
    assert_int_equal(qres_averager_submit(averager, limit, 3, 16, 0),
                     QRES_E_ARG);
    assert_int_equal(qres_averager_submit(averager, limit, 2, 63, 0),
                     QRES_E_ARG);
    assert_int_equal(qres_averager_submit(averager, beyond, 2, 16, 0),
                     QRES_E_RANGE);
    assert_int_equal(qres_averager_submit(averager, huge, 2, 0, 0),
                     QRES_E_RANGE);
    assert_memory_equal(before, averager, size);
    free(before);
    close_swarm(net);
}

/* ---- training ----------------------------------------------------------- */

static const struct shape {
    const char *name;
    uint32_t length;
} shapes[] = {{"mean of 8 weights", 8},
              {"mean of 179 weights", 179},
              {"mean of 400 weights", 400},
              {"mean of 4,096 weights", 4096}};

/* Submissions that are symmetric about their mean are clipped symmetrically. */
static void all_get_the_mean(void **state) {
    const struct shape *row = *state;
    struct small_net *net = open_swarm(row->length, 0, 7, 1);

    submit_all(net, 7);
    run_steps(net, 3);
    for (unsigned i = 0; i < 7; i++) {
        const struct qres_averager *averager = net->members[i].averager;

        assert_int_equal(seen.included[i], 1);
        assert_int_equal(seen.signed_updates[i],
                         qres_policy_shards(&net->policy));
        assert_int_equal(averager->model.members, 7);
        assert_int_equal(averager->model.fraction, 16);
        for (uint32_t j = 0; j < row->length; j++) {
            assert_int_equal(qres_averager_weights(averager)[j],
                             ONE + 3 * 1024 + j % 8 * 256);
        }
    }
    close_swarm(net);
}

static void train_with_faults(uint32_t length, uint64_t seed) {
    struct small_net *net = open_swarm(length, 0, 7, seed);

    net->loss = LOSS_30;
    seen.is_training = 1;
    submit_all(net, 7);
    run_steps(net, 4);
    net_run(net, net->now_us + seed * 1700000); /* anywhere in a step */
    net->members[3].is_off = 1;
    start(net, 7);
    submit(net, 7, 0);
    run_steps(net, 4);
    start(net, 5); /* a crash and an immediate restart */
    submit(net, 5, 999);
    run_steps(net, 5);
    seen.is_training = 0;
    run_steps(net, 4);
    for (unsigned i = 0; i < NET_NODES; i++) {
        if (i != 3) {
            assert_true(seen.included[i] >= 6);
            assert_int_equal(net->members[i].averager->submission,
                             QRES_SUBMISSION_INCLUDED);
            assert_memory_equal(net->members[i].averager->model.digest,
                                net->members[0].averager->model.digest,
                                QRES_BLAKE3_SIZE);
        }
    }
    close_swarm(net);
}

static void digests_are_equal_despite_faults(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 14 / THINNED; seed++) {
        train_with_faults(seed % 2 != 0 ? 20 : 500, seed);
    }
}

static void four_members_wait_for_a_fifth(void **state) {
    struct small_net *net = open_swarm(8, 0, 8, 1);

    (void)state;
    submit_all(net, 4);
    run_steps(net, 40);
    assert_int_equal(net->members[0].averager->model.members, 0);
    submit(net, 4, ONE);
    run_steps(net, 2);
    for (unsigned i = 0; i < NET_NODES; i++) {
        assert_int_equal(seen.included[i], i < 5);
        assert_int_equal(net->members[i].averager->model.members, 5);
    }
    close_swarm(net);
}

/* Its window would yield a model, from the others' previous vectors. */
static void isolated_member_gets_no_model(void **state) {
    struct small_net *net = open_swarm(8, 0, 8, 1);

    (void)state;
    submit_all(net, 8);
    run_steps(net, 3);
    net->loss = 256;
    submit(net, 0, 2 * ONE);
    run_steps(net, 2);
    assert_int_equal(seen.signed_updates[0], 3);
    assert_int_equal(seen.included[0], 1);
    net->loss = 0;
    run_steps(net, 6);
    assert_int_equal(seen.included[0], 2);
    close_swarm(net);
}

static void replaced_vector_is_never_mixed(void **state) {
    struct small_net *net = open_swarm(500, 0, 7, 1);
    const int32_t *weights = qres_averager_weights(net->members[6].averager);

    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        submit(net, i, ONE);
    }
    while (seen.signed_updates[0] < 2) {
        net_run(net, net->now_us + 1000);
    }
    for (unsigned i = 0; i < 5; i++) {
        submit(net, i, 2 * ONE);
    }
    run_steps(net, 1);
    assert_int_equal(net->members[6].averager->model.members, 0);
    run_steps(net, 1);
    assert_int_equal(weights[0], 2 * ONE);
    assert_int_equal(weights[496], 2 * ONE);
    close_swarm(net);
}

static void late_joiner_gets_the_same_model_or_none(void **state) {
    struct small_net *net = open_swarm(8, 0, 6, 1);
    const struct qres_averager *first = net->members[0].averager;

    (void)state;
    run_steps(net, 30);
    submit_all(net, 6);
    run_steps(net, 20);
    start(net, 6);
    run_steps(net, 1);
    assert_memory_equal(net->members[6].averager->model.digest,
                        first->model.digest, QRES_BLAKE3_SIZE);
    run_steps(net, 10);
    start(net, 7);
    run_steps(net, 30);
    assert_int_equal(net->members[7].averager->model.members, 0);
    assert_int_equal(first->model.members, 6);
    submit_all(net, 8);
    run_steps(net, 3);
    assert_int_equal(seen.included[7], 1);
    close_swarm(net);
}

static void saved_model_outlives_its_updates(void **state) {
    struct small_net *net = open_swarm(8, 0, 5, 1);
    struct qres_averager *first = net->members[0].averager;
    uint8_t saved[QRES_AVERAGER_SAVED_SIZE(8, NET_NODES)];
    size_t size;

    (void)state;
    assert_int_equal(qres_averager_save(first, saved), 0);
    submit_all(net, 5);
    run_steps(net, 60);
    size = qres_averager_save(first, saved);
    start(net, 0);
    assert_int_equal(qres_averager_restore(first, saved, size - 1),
                     QRES_E_DATA);
    saved[4] ^= 1; /* another swarm */
    assert_int_equal(qres_averager_restore(first, saved, size), QRES_E_DATA);
    saved[4] ^= 1;
    assert_int_equal(qres_averager_restore(first, saved, size), QRES_OK);
    run_steps(net, 2);
    assert_memory_equal(&first->model, &net->members[1].averager->model,
                        sizeof first->model);
    assert_int_equal(qres_averager_weights(first)[7], ONE + 2048 + 7 * 256);
    close_swarm(net);
}

/* Two publishers are too few witnesses, however many shards they send. */
static void joiner_publishes_beside_two_others(void **state) {
    struct small_net *net = open_swarm(1000, 0, 7, 1);

    (void)state;
    submit_all(net, 7);
    run_steps(net, 2);
    seen.is_training = 1;
    submit_all(net, 2);
    run_steps(net, 1);
    start(net, 7);
    submit(net, 7, ONE);
    run_steps(net, 4);
    assert_true(seen.included[7] >= 1);
    close_swarm(net);
}

/* ---- hostile updates ---------------------------------------------------- */

struct forged {
    struct qres_slot slot;
    uint8_t bytes[QRES_SLOT_SIZE_MAX(NET_DIMENSION)];
};

/* Signs a shard whose first value is `first`; returns the check's result. */
static int forge(struct small_net *net, unsigned author, uint64_t round,
                 int32_t first, uint8_t scale, struct forged *out) {
    const struct net_member *own = &net->members[author];
    struct qres_statement statement = {.values = {first}, .scale = scale};
    size_t size = qres_slot_write(&net->policy, &own->config.certificate, round,
                                  &statement, &own->parts.signer, out->bytes);

    assert_int_equal(
        qres_slot_read(&out->slot, &net->policy, round, out->bytes, size),
        QRES_OK);
    return qres_slot_check(&out->slot, &net->policy, &own->config.certificate,
                           &own->parts.signer);
}

static const struct forgery {
    const char *name;
    int32_t first; /* of both shards */
    uint8_t scales[2];
    unsigned shards;
    unsigned members;
} forgeries[] = {
    {"a complete vector counts", 700 * ONE, {0, 0}, 2, 6},
    {"shards that exceed the norm together", 710 * ONE, {0, 0}, 2, 5},
    {"shards of two scales", ONE, {0, 8}, 2, 5},
    {"a missing shard", ONE, {0, 0}, 1, 5},
    {"the largest values at the largest scale", INT32_MAX, {24, 24}, 2, 6},
};

static void forged_vector_is_contained(void **state) {
    const struct forgery *row = *state;
    struct small_net *net = open_swarm(200, 0, 5, 1);
    const struct qres_averager *first = net->members[0].averager;
    struct forged forged;

    for (unsigned i = 0; i < 5; i++) {
        submit(net, i, ONE);
    }
    net_run(net, net_round_us(net, 7));
    for (unsigned shard = 0; shard < row->shards; shard++) {
        assert_int_equal(
            forge(net, 7, 6 + shard, row->first, row->scales[shard], &forged),
            QRES_OK);
        (void)qres_window_add(net->members[2].parts.window, &forged.slot);
    }
    assert_int_equal(forge(net, 7, 8, ONE, 0, &forged), QRES_E_STATE);
    run_steps(net, 1);
    assert_int_equal(first->model.members, row->members);
    assert_int_equal(qres_averager_weights(first)[0], ONE);
    close_swarm(net);
}

/* One window follows the clock; another gets everything at once, shuffled. */
static void sharded_window_ignores_arrival_order(void **state) {
    enum { COUNT = 150 };
    static struct forged all[COUNT];
    struct small_net *net = open_swarm(400, 0, 0, 1);
    struct qres_window *live = net->members[0].parts.window;
    struct qres_window *late = net->members[1].parts.window;
    uint64_t seed = 5;
    size_t count = 0;

    (void)state;
    qres_window_init(live, &net->policy, 0);
    for (uint64_t round = 0; count + NET_NODES <= COUNT; round++) {
        qres_window_advance(live, round);
        for (unsigned i = 0; i < NET_NODES && round % 7 < 3; i++) {
            if (random_u64(&seed) % 4 != 0) {
                assert_int_equal(forge(net, i, round, ONE, 0, &all[count]),
                                 QRES_OK);
                (void)qres_window_add(live, &all[count++].slot);
            }
        }
    }
    qres_window_advance(live, live->round + 5);
    assert_int_equal(live->count, 3 * NET_NODES);
    qres_window_init(late, &net->policy, live->round);
    for (size_t i = 0; i < 20 * (size_t)COUNT; i++) {
        (void)qres_window_add(late, &all[random_u64(&seed) % count].slot);
    }
    assert_true(qres_window_digest(live, 1) == qres_window_digest(late, 1));
    close_swarm(net);
}

/* ---- scale, storms, convergence and reputation -------------------------- */

static void tiny_weights_survive(void **state) {
    (void)state;
    for (uint8_t is_fixed = 0; is_fixed <= 1; is_fixed++) {
        struct small_net *net = open_swarm(8, 0, 5, 1);
        const struct qres_averager *first = net->members[0].averager;

        for (unsigned i = 0; i < 5; i++) {
            net->members[i].averager->monitor.is_fixed = is_fixed;
            assert_int_equal(submit_ramp(net, i, 1024, 40, 0), QRES_OK);
        }
        run_steps(net, 3);
        assert_int_equal(first->model.members, 5);
        assert_int_equal(first->monitor.zeros, is_fixed ? 8 : 0);
        assert_int_equal(first->model.fraction, is_fixed ? 16 : 40);
        assert_int_equal(qres_averager_weights(first)[0], is_fixed ? 0 : 1024);
        close_swarm(net);
    }
}

static void storms_publish_short_models(void **state) {
    struct small_net *net = open_swarm(170, QRES_POLICY_SHORT_STORMS, 5, 1);

    (void)state;
    net->members[0].averager->is_storm = 1;
    submit_all(net, 5);
    run_steps(net, 3);
    assert_int_equal(net->members[0].stored_size + 6,
                     net->members[1].stored_size);
    assert_int_equal(qres_averager_weights(net->members[0].averager)[0],
                     ONE + 2048);
    close_swarm(net);
}

static void convergence_is_reported_on_entry(void **state) {
    static const uint16_t errors[] = {656, 655, 100, QRES_ERROR_UNKNOWN, 0};
    static const unsigned events[] = {0, 1, 1, 1, 2};
    struct small_net *net = open_swarm(8, 0, 7, 1);

    (void)state;
    for (size_t k = 0; k < 5; k++) {
        for (unsigned i = 0; i < 7; i++) { /* three always claim 0 */
            assert_int_equal(
                submit_ramp(net, i, ONE, 16, i < 3 ? 0 : errors[k]), QRES_OK);
        }
        run_steps(net, 3);
        assert_int_equal(net->members[6].averager->model.error, errors[k]);
        assert_int_equal(seen.converged[6], events[k]);
    }
    close_swarm(net);
}

static struct qres_reputation reputation;
static int32_t view[8];

static void watch_view(struct small_net *net, unsigned index,
                       const struct qres_node_event *event) {
    struct net_member *own = &net->members[index];

    watch(net, index, event);
    if (index == 0 && (own->averager_events & QRES_AVERAGER_MODEL) != 0) {
        qres_averager_view(own->averager, &own->parts, &reputation, view);
    }
}

static void outliers_lose_reputation(void **state) {
    struct small_net *net = open_swarm(8, 0, 8, 1);
    const int32_t *model = qres_averager_weights(net->members[0].averager);

    (void)state;
    net->watch = watch_view;
    for (unsigned step = 1; step <= 4; step++) {
        submit_all(net, 6);
        submit(net, 6, ONE + 12288); /* between two and three radii */
        submit(net, 7, 100 * ONE);   /* ignored */
        run_steps(net, 3);
        assert_int_equal(qres_reputation_points(&reputation, 107),
                         50 - 8 * step);
        assert_int_equal(qres_reputation_points(&reputation, 103),
                         50 + 2 * step);
    }
    /* The honest mean is ONE + 2560; `watch` has compared the digests. */
    assert_in_range(model[0], ONE + 2700, ONE + 5120);
    assert_in_range(view[0], ONE + 2048, ONE + 2560); /* it favours its own */
    close_swarm(net);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, layout_is, layouts);
    ROWS_TEST(&rows, invalid_options_are_rejected);
    ROWS_TEST(&rows, bad_submissions_change_nothing);
    ROWS_TABLE(&rows, all_get_the_mean, shapes);
    ROWS_TEST(&rows, digests_are_equal_despite_faults);
    ROWS_TEST(&rows, four_members_wait_for_a_fifth);
    ROWS_TEST(&rows, isolated_member_gets_no_model);
    ROWS_TEST(&rows, replaced_vector_is_never_mixed);
    ROWS_TEST(&rows, late_joiner_gets_the_same_model_or_none);
    ROWS_TEST(&rows, saved_model_outlives_its_updates);
    ROWS_TEST(&rows, joiner_publishes_beside_two_others);
    ROWS_TABLE(&rows, forged_vector_is_contained, forgeries);
    ROWS_TEST(&rows, sharded_window_ignores_arrival_order);
    ROWS_TEST(&rows, tiny_weights_survive);
    ROWS_TEST(&rows, storms_publish_short_models);
    ROWS_TEST(&rows, convergence_is_reported_on_entry);
    ROWS_TEST(&rows, outliers_lose_reputation);
    return rows_run("vector", &rows);
}
