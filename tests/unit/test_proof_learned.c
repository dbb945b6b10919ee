/*
 * test_proof_learned.c: steps that an auditor takes again.
 *
 * Tests: host room proof. Spec: spec/proof.md 10.
 */
#include "rows.h"

#include <string.h>

#include "swarm_proof.h"

enum { COUNT = 40 };

static int64_t samples[COUNT];

static struct learned_step made_step(void) {
    const struct learned_step step = {
        {1000, -2000, 0, 0, 0, 0, 0, 5}, samples, COUNT};

    for (int i = 0; i < COUNT; i++) {
        samples[i] = i * i % 37 * 1000 - 5000;
    }
    return step;
}

/* spec/reference hashes the same. */
static void blinding_is_that_of_the_reference(void **state) {
    static const uint8_t expected[SCALAR_SIZE] = {
        0x04, 0x58, 0x39, 0xdc, 0x0b, 0x00, 0xb4, 0x64, 0x06, 0xdb, 0x07,
        0x6c, 0x7f, 0x9d, 0x15, 0x97, 0x2c, 0xf8, 0x62, 0x56, 0x3a, 0xba,
        0xfd, 0x7b, 0x23, 0xd3, 0x04, 0xdf, 0x13, 0x4b, 0x68, 0x0b};
    struct learned_step step = made_step();
    struct scalar blinding;
    uint8_t nonce[32];

    (void)state;
    for (uint8_t i = 0; i < 32; i++) {
        nonce[i] = i;
    }
    blinding = learned_step_blinding(&step, nonce);
    assert_memory_equal(&blinding, expected, sizeof expected);
    samples[COUNT - 1]++;
    blinding = learned_step_blinding(&step, nonce);
    assert_memory_not_equal(&blinding, expected, sizeof expected);
}

static void same_samples_give_the_same_step(void **state) {
    struct learned_step step = made_step();
    int32_t first[QRES_LAG_COUNT];
    int32_t again[QRES_LAG_COUNT];

    (void)state;
    assert_int_equal(learned_step_take(&step, first), QRES_OK);
    assert_int_equal(learned_step_take(&step, again), QRES_OK);
    assert_memory_equal(first, again, sizeof first);
    samples[COUNT / 2] += 3000;
    assert_int_equal(learned_step_take(&step, again), QRES_OK);
    assert_memory_not_equal(first, again, sizeof first);
}

static void steps_have_ranges(void **state) {
    struct learned_step step = made_step();
    int32_t values[QRES_LAG_COUNT];

    (void)state;
    step.parent[7] = QRES_WEIGHT_MAX;
    assert_int_equal(learned_step_take(&step, values), QRES_E_RANGE);
    step.parent[7] = -QRES_WEIGHT_MAX;
    assert_int_equal(learned_step_take(&step, values), QRES_OK);
    step.count = 1;
    assert_int_equal(learned_step_take(&step, values), QRES_E_RANGE);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blinding_is_that_of_the_reference),
        cmocka_unit_test(same_samples_give_the_same_step),
        cmocka_unit_test(steps_have_ranges)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
