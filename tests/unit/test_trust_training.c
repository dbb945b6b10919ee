/*
 * test_trust_training.c: the policy and training policy of a committee swarm.
 *
 * Tests: module trust. Spec: spec/protocol.md 1.1.
 */
#include "rows.h"

#include "made_swarm.h"
#include "qres/training.h"

static const struct qres_training example = {.initial = {1},
                                             .seed = {2},
                                             .weights = 0x10000,
                                             .gain = 256,
                                             .norm = 1 << 24,
                                             .coefficients = 512,
                                             .projection =
                                                 QRES_PROJECTION_FIXED,
                                             .fraction_bits = 20,
                                             .change_bits = 4,
                                             .momentum = 179,
                                             .rule = QRES_RULE_CLIPPED,
                                             .faults = 3};

static struct made_swarm swarm;
static struct qres_signer signer;
static uint8_t policy_bytes[QRES_POLICY_SIZE];

static int sign_policy(uint32_t fleet, uint32_t options, uint16_t datagram) {
    swarm = made_swarm();
    signer = modelled_signer_port(&swarm.authority);
    swarm.policy.fleet = fleet;
    swarm.policy.reserved = options;
    swarm.policy.datagram = datagram;
    return qres_policy_sign(&swarm.policy, &signer, policy_bytes);
}

static void committee_policy_has_limits(void **state) {
    (void)state;
    assert_int_equal(sign_policy(4, QRES_POLICY_COMMITTEE, 256), QRES_OK);
    assert_int_equal(sign_policy(256, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(sign_policy(3, QRES_POLICY_COMMITTEE, 1200), QRES_E_RANGE);
    assert_int_equal(sign_policy(257, QRES_POLICY_COMMITTEE, 1200),
                     QRES_E_RANGE);
    assert_int_equal(sign_policy(4, QRES_POLICY_COMMITTEE, 255), QRES_E_RANGE);
    for (uint32_t option = 1; option != 0; option <<= 1) {
        assert_int_equal(sign_policy(4, QRES_POLICY_COMMITTEE | option, 1200),
                         option == QRES_POLICY_COMMITTEE ||
                                 option == QRES_POLICY_CHAINED ||
                                 option == QRES_POLICY_TRANSITIONS
                             ? QRES_OK
                             : QRES_E_RANGE);
    }
}

static void committee_policy_has_version_2(void **state) {
    struct qres_swarm_policy read;

    (void)state;
    assert_int_equal(sign_policy(4, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(policy_bytes[4], 2);
    assert_int_equal(qres_policy_read(&read, &signer, policy_bytes), QRES_OK);
    assert_true(qres_policy_is_committee(&read));
    policy_bytes[4] = 1;
    assert_int_equal(qres_policy_read(&read, &signer, policy_bytes),
                     QRES_E_DATA);
    policy_bytes[4] = 2;
    policy_bytes[108] |= 128; /* an option of a later version */
    assert_int_equal(qres_policy_read(&read, &signer, policy_bytes),
                     QRES_E_VERSION);
}

/* A changed value that is in range fails only the signature. */
static const struct edit {
    const char *name;
    size_t at;
    uint8_t value;
    int result;
} edits[] = {{"another magic", 2, 'P', QRES_E_DATA},
             {"version 2", 4, 2, QRES_E_VERSION},
             {"first reserved byte", 6, 1, QRES_E_DATA},
             {"another digest", 39, 1, QRES_E_CHECKSUM},
             {"another seed", 55, 1, QRES_E_CHECKSUM},
             {"fewer weights than coefficients", 58, 0, QRES_E_DATA},
             {"gain 0", 61, 0, QRES_E_DATA},
             {"norm 0", 67, 0, QRES_E_DATA},
             {"norm below 2^31", 67, 127, QRES_E_CHECKSUM},
             {"norm 2^31", 67, 128, QRES_E_DATA},
             {"no coefficients", 69, 0, QRES_E_DATA},
             {"8192 coefficients", 69, 32, QRES_E_CHECKSUM},
             {"8448 coefficients", 69, 33, QRES_E_DATA},
             {"no projection, but more weights", 70, 0, QRES_E_DATA},
             {"arrays, but no extended policy", 70, 2, QRES_E_DATA},
             {"unknown projection", 70, 3, QRES_E_VERSION},
             {"7 fraction bits", 71, 7, QRES_E_DATA},
             {"8 fraction bits", 71, 8, QRES_E_CHECKSUM},
             {"30 fraction bits", 71, 30, QRES_E_CHECKSUM},
             {"31 fraction bits", 71, 31, QRES_E_DATA},
             {"changes of 1 bit", 72, 1, QRES_E_DATA},
             {"changes of 2 bits", 72, 2, QRES_E_CHECKSUM},
             {"changes of 8 bits", 72, 8, QRES_E_CHECKSUM},
             {"changes of 9 bits", 72, 9, QRES_E_DATA},
             {"precise changes without chaining", 72, 24, QRES_E_DATA},
             {"greatest momentum", 73, 255, QRES_E_CHECKSUM},
             {"plain mean", 74, 2, QRES_E_CHECKSUM},
             {"unknown rule", 74, 3, QRES_E_VERSION},
             {"no faults", 75, 0, QRES_E_DATA},
             {"10 faults", 75, 10, QRES_E_CHECKSUM},
             {"11 faults", 75, 11, QRES_E_DATA},
             {"masked", 76, 1, QRES_E_CHECKSUM},
             {"masked is not a flag", 76, 2, QRES_E_DATA},
             {"last reserved byte", 95, 1, QRES_E_DATA}};

static void edit_is_refused(void **state) {
    const struct edit *row = *state;
    struct qres_training read;
    uint8_t bytes[QRES_TRAINING_SIZE];

    assert_int_equal(sign_policy(64, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(
        qres_training_sign(&example, &swarm.policy, &signer, bytes), QRES_OK);
    assert_int_equal(qres_training_read(&read, &swarm.policy, &signer, bytes),
                     QRES_OK);
    bytes[row->at] = row->value;
    assert_int_equal(qres_training_read(&read, &swarm.policy, &signer, bytes),
                     row->result);
    assert_memory_equal(&read, &example,
                        offsetof(struct qres_training, is_masked) + 1);
}

static void training_belongs_to_one_swarm(void **state) {
    struct qres_training read;
    uint8_t bytes[QRES_TRAINING_SIZE];

    (void)state;
    assert_int_equal(sign_policy(9, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(
        qres_training_sign(&example, &swarm.policy, &signer, bytes),
        QRES_E_RANGE);
    assert_int_equal(sign_policy(10, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(
        qres_training_sign(&example, &swarm.policy, &signer, bytes), QRES_OK);
    assert_int_equal(sign_policy(11, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(qres_training_read(&read, &swarm.policy, &signer, bytes),
                     QRES_E_CHECKSUM);
    assert_int_equal(sign_policy(10, 0, 1200), QRES_OK);
    assert_int_equal(qres_training_read(&read, &swarm.policy, &signer, bytes),
                     QRES_E_DATA);
}

static void only_chained_policies_have_all_coefficients(void **state) {
    struct qres_training all = example;
    struct qres_training read;
    uint8_t bytes[QRES_TRAINING_SIZE];

    (void)state;
    all.coefficients = QRES_COEFFICIENTS_ALL;
    assert_int_equal(sign_policy(10, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(qres_training_sign(&all, &swarm.policy, &signer, bytes),
                     QRES_E_RANGE);
    assert_int_equal(
        sign_policy(10, QRES_POLICY_COMMITTEE | QRES_POLICY_CHAINED, 1200),
        QRES_OK);
    assert_int_equal(qres_training_sign(&all, &swarm.policy, &signer, bytes),
                     QRES_OK);
    assert_int_equal(qres_training_read(&read, &swarm.policy, &signer, bytes),
                     QRES_OK);
    assert_int_equal(qres_training_coefficients(&read), example.weights);
    read.weights = UINT32_MAX;
    assert_int_equal(qres_training_coefficients(&read), 1 << 20);
    read.weights = 0;
    assert_int_equal(qres_training_sign(&read, &swarm.policy, &signer, bytes),
                     QRES_E_RANGE);
    all.projection = QRES_PROJECTION_NONE;
    assert_int_equal(qres_training_sign(&all, &swarm.policy, &signer, bytes),
                     QRES_E_RANGE);
}

static int sign_training(uint8_t faults, uint8_t rule, uint8_t is_masked) {
    struct qres_training training = example;
    uint8_t bytes[QRES_TRAINING_SIZE];

    training.faults = faults;
    training.rule = rule;
    training.is_masked = is_masked;
    return qres_training_sign(&training, &swarm.policy, &signer, bytes);
}

static void only_chained_policies_can_be_trusting(void **state) {
    const uint32_t chained = QRES_POLICY_COMMITTEE | QRES_POLICY_CHAINED;
    struct qres_swarm_policy read;

    (void)state;
    assert_int_equal(sign_policy(4, QRES_POLICY_CHAINED, 1200), QRES_E_RANGE);
    assert_int_equal(sign_policy(4, QRES_POLICY_COMMITTEE, 1200), QRES_OK);
    assert_int_equal(sign_training(0, QRES_RULE_MEAN, 0), QRES_E_RANGE);
    assert_int_equal(sign_policy(2, chained, 1200), QRES_OK);
    assert_int_equal(policy_bytes[4], 3);
    assert_int_equal(qres_policy_read(&read, &signer, policy_bytes), QRES_OK);
    assert_int_equal(sign_training(0, QRES_RULE_MEAN, 0), QRES_OK);
    assert_int_equal(sign_training(1, QRES_RULE_MEAN, 0), QRES_E_RANGE);
    assert_int_equal(sign_training(0, QRES_RULE_CLIPPED, 0), QRES_E_RANGE);
    assert_int_equal(sign_training(0, QRES_RULE_MEAN, 1), QRES_E_RANGE);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, committee_policy_has_limits);
    ROWS_TEST(&rows, committee_policy_has_version_2);
    ROWS_TEST(&rows, only_chained_policies_can_be_trusting);
    ROWS_TABLE(&rows, edit_is_refused, edits);
    ROWS_TEST(&rows, training_belongs_to_one_swarm);
    ROWS_TEST(&rows, only_chained_policies_have_all_coefficients);
    return rows_run("training", &rows);
}
