/*
 * test_mind_reputation.c: what others' weights are worth on one's own samples.
 *
 * Tests: room mind. Spec: spec/mind.md 8. The vectors are written by
 * spec/reference/reputation.py.
 */
#include "qres/reputation.h"

#include <string.h>

#include "example.h"

#define SAMPLES 400

/* As stream() of the reference. */
static void draw_stream(const struct example *example, int64_t *samples) {
    size_t count = (size_t)example_integer(example, "count");
    struct qres_rng rng = {(uint64_t)example_integer(example, "seed"), 0};
    int64_t at = 0;

    for (size_t t = 0; t < count; t++) {
        uint64_t bits = qres_rng_u64(&rng);
        int64_t step = (int64_t)(bits % 65) - 32;

        if (example_is(example, "still")) {
            step = t % 40 != 0 ? 0 : 1;
        } else if (example_is(example, "jumps") && (bits >> 32 & 31) == 0) {
            step *= 1000000;
        } else if (example_is(example, "wide")) {
            step *= (int64_t)1 << 40;
        } else if (example_is(example, "ramp")) {
            step = step < 0 ? -step : step;
        } else if (example_is(example, "rests") && t / 50 % 2 != 0) {
            step = 0;
        }
        at += step;
        samples[t] = at;
    }
}

static void check_costs(const struct example *example) {
    int64_t samples[SAMPLES];
    struct qres_measure measure;

    draw_stream(example, samples);
    memset(&measure, 0xff, sizeof measure);
    qres_measure_take(&measure, samples,
                      (size_t)example_integer(example, "count"),
                      (unsigned)example_integer(example, "shift"));
    assert_int_equal(measure.moved, example_integer(example, "moved"));
    assert_int_equal(measure.none, example_integer(example, "none"));
    for (char k = '0'; k < '4' && measure.none != 0; k++) {
        const char name[] = {'w', 'e', 'i', 'g', 'h', 't', 's', k, '\0'};
        const char cost[] = {'c', 'o', 's', 't', k, '\0'};
        const char harm[] = {'h', 'a', 'r', 'm', k, '\0'};
        int64_t numbers[QRES_LAG_COUNT];
        int32_t weights[QRES_LAG_COUNT];

        assert_int_equal(
            example_integers(example, name, numbers, QRES_LAG_COUNT),
            QRES_LAG_COUNT);
        for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
            weights[i] = (int32_t)numbers[i];
        }
        assert_int_equal(qres_measure_cost(&measure, weights),
                         example_integer(example, cost));
        if (example_is(example, "ramp")) {
            assert_int_equal(qres_measure_verdict(&measure, weights),
                             example_integer(example, harm) != 0
                                 ? QRES_VERDICT_HARM
                                 : QRES_VERDICT_GOOD);
        }
    }
}

static void check_points(const struct example *example) {
    const char *verdicts = example_value(example, "verdicts");
    struct qres_reputation reputation = {0};

    for (; *verdicts != '\0'; verdicts++) {
        qres_reputation_note(&reputation, 7,
                             *verdicts == 'g'   ? QRES_VERDICT_GOOD
                             : *verdicts == 'h' ? QRES_VERDICT_HARM
                                                : QRES_VERDICT_FAULT);
    }
    assert_int_equal(qres_reputation_points(&reputation, 7),
                     example_integer(example, "points"));
    assert_int_equal(qres_reputation_points(&reputation, 8), QRES_POINTS_START);
}

static void says_what_the_reference_says(void **state) {
    const struct example *example = *state;

    if (example_is(example, "points")) {
        check_points(example);
    } else {
        check_costs(example);
    }
}

/* Weights that do no good here are not repeated. */
static void vouches_for_what_it_tried(void **state) {
    struct qres_measure measure = {.none = 0};
    int64_t samples[SAMPLES];
    int32_t weights[QRES_LAG_COUNT] = {65536};

    (void)state;
    assert_int_equal(qres_measure_vouch(&measure, weights), 0);
    assert_int_equal(weights[0], 0);
    for (int i = 0; i < SAMPLES; i++) { /* steps that repeat in pairs */
        samples[i] = (i / 2 % 2 != 0 ? 100 : -100) * (i % 2 != 0 ? 1 : 2);
    }
    qres_measure_take(&measure, samples, SAMPLES, 0);
    weights[0] = -65536 * 7;
    assert_int_equal(qres_measure_verdict(&measure, weights),
                     QRES_VERDICT_HARM);
    assert_int_equal(qres_measure_vouch(&measure, weights), 0);
    weights[0] = 655;
    assert_int_equal(qres_measure_vouch(&measure, weights), 1);
    assert_int_equal(weights[0], 655);
    /* They may cost an eighth more than none, and nothing above that. */
    measure.none = (8 * qres_measure_cost(&measure, weights) + 8) / 9;
    assert_int_equal(qres_measure_vouch(&measure, weights), 1);
    measure.none--;
    assert_int_equal(qres_measure_vouch(&measure, weights), 0);
}

/*
 * Half of the steps are no majority: the larger half is not cut. Fewer than 16
 * steps are no measure.
 */
static void cuts_to_what_is_usual(void **state) {
    struct qres_measure measure;
    int64_t samples[65] = {0};

    (void)state;
    for (int i = 1; i < 65; i++) {
        samples[i] = samples[i - 1] + (i % 2 != 0 ? 1 : 16);
    }
    qres_measure_take(&measure, samples, 65, 0);
    assert_int_equal(measure.inputs[1], 16);
    qres_measure_take(&measure, samples, 17, 0);
    assert_true(measure.none != 0);
    qres_measure_take(&measure, samples, 16, 0);
    assert_true(measure.none == 0);
    samples[64] = samples[63] + 1;
    qres_measure_take(&measure, samples, 65, 0);
    assert_int_equal(measure.inputs[1], 4);
}

/* Who is forgotten is one of whom little is known, never a liar. */
static void forgets_strangers_first(void **state) {
    struct qres_reputation reputation = {0};

    (void)state;
    for (int i = 0; i < 4; i++) {
        qres_reputation_note(&reputation, 1, QRES_VERDICT_HARM);
    }
    for (uint64_t author = 2; author < 3 * QRES_REPUTATION_MAX; author++) {
        qres_reputation_note(&reputation, author, QRES_VERDICT_GOOD);
    }
    assert_int_equal(reputation.count, QRES_REPUTATION_MAX);
    assert_true(qres_reputation_points(&reputation, 1) < QRES_POINTS_LEAST);
    assert_int_equal(reputation.words[0], 4);
    for (uint32_t i = 1; i < reputation.count; i++) {
        assert_int_equal(reputation.words[i], 1); /* not those of others */
    }
    assert_int_equal(
        qres_reputation_points(&reputation, 3 * QRES_REPUTATION_MAX - 1),
        QRES_POINTS_START + QRES_POINTS_GOOD);
}

/* In the ninth window after the last harm, and for one harmful word only. */
static void trusts_again_after_a_time(void **state) {
    const uint64_t last = 250; /* so that its low byte wraps */
    struct qres_reputation reputation = {0};

    (void)state;
    for (uint64_t window = last - 3; window <= last; window++) {
        assert_int_equal(qres_reputation_advance(&reputation, window), 0);
        qres_reputation_note(&reputation, 7, QRES_VERDICT_HARM);
        qres_reputation_note(&reputation, 8, QRES_VERDICT_GOOD);
    }
    assert_int_equal(qres_reputation_wait(&reputation, 7), 9);
    assert_int_equal(qres_reputation_wait(&reputation, 8), 0);
    assert_int_equal(qres_reputation_advance(&reputation, last + 8), 0);
    assert_int_equal(qres_reputation_wait(&reputation, 7), 1);
    assert_int_equal(qres_reputation_points(&reputation, 7),
                     QRES_POINTS_START - 4 * QRES_POINTS_HARM);
    assert_int_equal(qres_reputation_advance(&reputation, last + 9), 1);
    assert_int_equal(qres_reputation_advance(&reputation, last + 9), 0);
    assert_int_equal(qres_reputation_wait(&reputation, 7), 0);
    assert_int_equal(qres_reputation_points(&reputation, 7), QRES_POINTS_LEAST);
    qres_reputation_note(&reputation, 7, QRES_VERDICT_HARM);
    assert_int_equal(qres_reputation_wait(&reputation, 7), 9);
}

/*
 * A machine without a battery begins with the time at which it was last seen.
 * `since` holds the low byte of a window only.
 */
static void clocks_end_no_distrust(void **state) {
    struct qres_reputation reputation = {0};

    (void)state;
    (void)qres_reputation_advance(&reputation, 1000);
    for (unsigned i = 0; i < 4; i++) {
        qres_reputation_note(&reputation, 7, QRES_VERDICT_HARM);
    }
    (void)qres_reputation_advance(&reputation, 1002);
    assert_int_equal(qres_reputation_advance(&reputation, 990), 0);
    assert_int_equal(qres_reputation_wait(&reputation, 7), 7);
    assert_int_equal(qres_reputation_advance(&reputation, 996), 0);
    assert_int_equal(qres_reputation_advance(&reputation, 997), 1);
    qres_reputation_note(&reputation, 7, QRES_VERDICT_HARM);
    assert_int_equal(qres_reputation_advance(&reputation, 997 + 256), 1);
}

static void counts_words_up_to_a_limit(void **state) {
    struct qres_reputation reputation = {0};

    (void)state;
    for (unsigned word = 1; word <= 300; word++) {
        qres_reputation_note(&reputation, 7, QRES_VERDICT_GOOD);
        assert_int_equal(reputation.words[0], word < 255 ? word : 255);
    }
}

/* Entries of expired serials would fill the table, and never be evicted. */
static void keeps_points_across_renewals(void **state) {
    struct qres_reputation reputation = {0};

    (void)state;
    for (uint64_t renewal = 0; renewal < 4; renewal++) {
        uint64_t base = renewal * QRES_SERIAL_STRIDE;

        qres_reputation_note(&reputation, base + 7, QRES_VERDICT_HARM);
        qres_reputation_note(&reputation, base + 8, QRES_VERDICT_GOOD);
    }
    assert_int_equal(reputation.count, 2);
    assert_int_equal(qres_reputation_points(&reputation, 8),
                     QRES_POINTS_START + 4 * QRES_POINTS_GOOD);
    assert_int_not_equal(
        qres_reputation_wait(&reputation, 4 * QRES_SERIAL_STRIDE + 7), 0);
}

int main(void) {
    static struct examples examples;
    static struct rows rows;

    examples_load(&examples, "tests/golden/1.1/reputation.txt");
    assert_int_equal(examples.count, 15);
    for (size_t i = 0; i < examples.count; i++) {
        rows_add(&rows, examples.list[i].name, says_what_the_reference_says,
                 &examples.list[i]);
    }
    ROWS_TEST(&rows, vouches_for_what_it_tried);
    ROWS_TEST(&rows, cuts_to_what_is_usual);
    ROWS_TEST(&rows, forgets_strangers_first);
    ROWS_TEST(&rows, trusts_again_after_a_time);
    ROWS_TEST(&rows, clocks_end_no_distrust);
    ROWS_TEST(&rows, counts_words_up_to_a_limit);
    ROWS_TEST(&rows, keeps_points_across_renewals);
    return rows_run("reputation", &rows);
}
