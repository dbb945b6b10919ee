/*
 * test_swarm_stability.c: which weights a node may publish without suspicion.
 *
 * Tests: unit of module swarm. Spec: spec/mind.md 8.3.
 */
#include "made_net.h"
#include "stability.h"

enum { ONE = 65536 };

/* Multiplies a polynomial in 1/z of degree `order` by 1 + a/z + b/z^2. */
static void add_roots(double *polynomial, unsigned order, double a, double b) {
    for (unsigned i = order + 2; i > 0; i--) {
        polynomial[i] +=
            a * polynomial[i - 1] + (i > 1 ? b * polynomial[i - 2] : 0);
    }
}

static double draw_fraction(struct qres_rng *rng) {
    return qres_rng_u32(rng) / 4294967296.0;
}

/* Weights with a pair of roots at `radius`. Returns 0 if they are too long. */
static int make_weights(struct qres_rng *rng, double radius, int32_t *weights) {
    double polynomial[QRES_LAG_COUNT + 1] = {1};
    double norm = 0;

    for (unsigned order = 0; order < QRES_LAG_COUNT; order += 2) {
        double own = order == 0 ? radius : 0.9 * draw_fraction(rng);
        double cosine = 2 * draw_fraction(rng) - 1;

        add_roots(polynomial, order, -2 * own * cosine, own * own);
    }
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        weights[i] = (int32_t)(-polynomial[i + 1] * ONE);
        norm += polynomial[i + 1] * polynomial[i + 1];
    }
    return norm < 3.99;
}

static void agree_with_known_roots(void **state) {
    static const double radii[] = {0.3, 1, 1.05, 1.08, 1.2};
    struct qres_rng rng;

    (void)state;
    qres_rng_init(&rng, 1, 0);
    for (size_t i = 0; i < sizeof radii / sizeof radii[0]; i++) {
        for (unsigned tried = 0; tried < 1000;) {
            int32_t weights[QRES_LAG_COUNT];

            if (make_weights(&rng, radii[i], weights)) {
                assert_int_equal(qres_weights_are_stable(weights),
                                 radii[i] < 16.0 / 15);
                tried++;
            }
        }
    }
}

/* The examples of the specification, and the extremes of the type. */
static void decide_at_the_limits(void **state) {
    static const struct {
        int32_t weights[QRES_LAG_COUNT];
        int is_stable;
    } rows[] = {{{0}, 1},
                {{69905}, 1},
                {{69906}, 0},
                {{-69905}, 1},
                {{-69906}, 0},
                {{117000, -58000}, 1},
                {{118000, -58000}, 0}, /* its norm is above 2 */
                {{INT32_MIN, INT32_MIN, INT32_MIN, INT32_MAX}, 0}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(qres_weights_are_stable(rows[i].weights),
                         rows[i].is_stable);
    }
}

static void shrink_only_what_is_unstable(void **state) {
    int32_t stable[QRES_LAG_COUNT] = {ONE / 2 + 7, -ONE / 4 - 7};
    int32_t unstable[QRES_LAG_COUNT] = {ONE, ONE / 4};

    (void)state;
    qres_weights_stabilise(stable, 2 * ONE, 0);
    assert_int_equal(stable[0], ONE / 2 + 6);
    assert_int_equal(stable[1], -ONE / 4 - 6);
    qres_weights_stabilise(unstable, 2 * ONE, 0);
    assert_int_equal(unstable[0], 57600);
    assert_int_equal(unstable[1], 12656);
}

/* Whatever a node has learned, its peers must read stable weights. */
static void stay_stable_when_encoded(void **state) {
    struct small_net *net = calloc(1, sizeof *net);
    struct qres_rng rng;

    (void)state;
    assert_non_null(net);
    assert_int_equal(net_init(net, 1, 1200), QRES_OK);
    net->policy.reserved |= QRES_POLICY_SHORT_STORMS;
    qres_rng_init(&rng, 2, 0);
    for (unsigned i = 0; i < 6000; i++) {
        struct qres_statement statement = {.is_short = i % 2};
        int32_t published[QRES_LAG_COUNT];
        uint8_t update[QRES_SLOT_SIZE_MAX(QRES_LAG_COUNT)];

        net->policy.norm = i % 3 * ONE;
        for (unsigned k = 0; k < QRES_LAG_COUNT; k++) {
            statement.values[k] =
                qres_int32(qres_rng_u32(&rng)) / (1 << i / 6 % 20);
        }
        qres_weights_stabilise(statement.values, net->policy.norm,
                               statement.is_short);
        memcpy(published, statement.values, sizeof published);
        (void)qres_slot_write(&net->policy, &net->members[0].config.certificate,
                              1, &statement, &net->members[0].parts.signer,
                              update);
        for (unsigned k = 0; k < QRES_LAG_COUNT; k++) {
            assert_int_equal(qres_slot_value(update, k), published[k]);
        }
        assert_true(qres_weights_are_stable(published));
    }
    free(net);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(agree_with_known_roots),
        cmocka_unit_test(decide_at_the_limits),
        cmocka_unit_test(shrink_only_what_is_unstable),
        cmocka_unit_test(stay_stable_when_encoded),
    };

    return cmocka_run_group_tests_name("swarm_stability", tests, NULL, NULL);
}
