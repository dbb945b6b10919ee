/*
 * test_member_firmware.c: qres/member.h with libsodium and simulated flash.
 *
 * Tests: module member. Spec: spec/member.md.
 */
#include "rows.h"

#include <sodium.h>

#include "../conformance/member_net.h"
#include "qres/journal.h"
#include "swarm_crypto.h"

enum { GOSSIP_LENGTH = 200, GOSSIP_ROUNDS = 16 };

static struct device_net net;
static struct device *const device = &net.devices[3];

static void open_swarm(uint32_t count, uint32_t length) {
    assert_int_equal(device_net_open(&net, &sodium_crypto, count, length), 0);
}

static void train(unsigned rounds) {
    assert_int_equal(device_net_train(&net, rounds), QRES_OK);
}

static struct qres_member_model model_of(const struct device *each) {
    struct qres_member_model model;

    qres_member_get_model(each->member, &model);
    return model;
}

static struct qres_member_status status_of(const struct device *each) {
    struct qres_member_status status;

    qres_member_get_status(each->member, &status);
    return status;
}

/* Also checks that no member has written beyond its reported size. */
static void expect_agreement(uint32_t contributors) {
    const struct qres_member_model first = model_of(net.devices);

    assert_int_equal(first.contributors, contributors);
    for (uint32_t i = 0; i < contributors; i++) {
        const struct device *each = &net.devices[i];
        const struct qres_member_model model = model_of(each);
        const uint8_t *unused = (const uint8_t *)each->memory + each->size;

        assert_memory_equal(model.digest, first.digest, sizeof first.digest);
        assert_int_equal(each->events,
                         QRES_MEMBER_MODEL | QRES_MEMBER_INCLUDED);
        assert_int_equal(status_of(each).state, QRES_MEMBER_READY);
        assert_false(status_of(each).has_submission);
        assert_memory_equal(unused, unused + 1,
                            sizeof each->memory - each->size - 1);
    }
}

static void sixteen_members_take_turns(void **state) {
    unsigned turns = 0;

    (void)state;
    open_swarm(16, 0);
    device->config.checkpoint_s = 1;
    assert_int_equal(device_reset(device), QRES_OK);
    assert_in_range(device->size, 1, 60000);
    print_message("%zu bytes\n", device->size);
    device_net_run(&net, 2 * DEVICE_TICKS);
    for (unsigned step = 0; step < 16; step++) {
        train(1);
        expect_agreement(16);
        turns += status_of(device).is_aggregator;
    }
    assert_int_equal(turns, 10);
    assert_int_equal(status_of(&net.devices[0]).erases, 2);
}

static void members_train_under_chained_policies(void **state) {
    (void)state;
    for (uint8_t faults = 0; faults <= 1; faults++) {
        open_swarm(16, 0);
        net.policy.reserved |= QRES_POLICY_CHAINED;
        net.training.faults = faults;
        for (unsigned i = 0; i < 16; i++) {
            assert_int_equal(device_issue(&net.devices[i]), QRES_OK);
            assert_int_equal(device_reset(&net.devices[i]), QRES_OK);
        }
        assert_in_range(device->size, 1, 60000);
        device_net_run(&net, 2 * DEVICE_TICKS);
        for (unsigned step = 0; step < 6; step++) {
            train(1);
            expect_agreement(16);
        }
    }
}

/* Each member calls nine aggregators at once, and has two entries for that. */
static void offline_peers_do_not_block_handshakes(void **state) {
    (void)state;
    open_swarm(16, 0);
    for (unsigned i = 13; i < 16; i++) {
        net.devices[i].member = NULL;
    }
    for (unsigned step = 0; step < 16; step++) {
        assert_int_equal(device_reset(device), QRES_OK);
        train(0);
        for (unsigned tick = 0; tick < DEVICE_TICKS; tick++) {
            device_net_run(&net, 1);
            /* It has submitted before catching up with the other members. */
            if ((device->events & QRES_MEMBER_DROPPED) != 0) {
                assert_int_equal(device_train(device), QRES_OK);
            }
        }
        assert_int_equal(model_of(net.devices).step, step);
        assert_int_equal(model_of(net.devices).contributors, 13);
    }
}

static void members_train_despite_loss_and_resets(void **state) {
    unsigned included = 0;

    (void)state;
    open_swarm(6, 0);
    net.loss = 77;
    for (unsigned step = 0; step < 30; step++) {
        train(0);
        device_net_run(&net, 4 * step);
        if (step % 3 == 0) {
            assert_int_equal(device_reset(&net.devices[step / 3 % 6]), 0);
        }
        device_net_run(&net, DEVICE_TICKS - 4 * step);
        included += (device->events & QRES_MEMBER_INCLUDED) != 0;
    }
    assert_in_range(included, 10, 30);
    net.loss = 0;
    for (unsigned step = 0; step < 6; step++) {
        train(1);
    }
    expect_agreement(6);
}

/* All members submit the same change, which is then also their mean. */
static void arrays_follow_the_projection(void **state) {
    const struct qres_weight_span all = {.count = DEVICE_WEIGHTS};
    uint32_t expected[DEVICE_WEIGHTS];
    int64_t sums[512] = {0};
    int32_t change[512];

    (void)state;
    open_swarm(4, 0);
    train(1);
    assert_false(qres_projection_add(&net.training, &all, net.initial,
                                     device->weights, sums));
    assert_false(qres_projection_finish(&net.training, sums, change));
    /* The model has changed since the arrays were loaded. */
    for (unsigned i = 0; i < 4; i++) {
        assert_false(qres_member_submit_arrays(net.devices[i].member,
                                               net.devices[i].arrays, 2, 0));
    }
    device_net_run(&net, DEVICE_TICKS);
    for (unsigned k = 0; k < 512; k++) {
        assert_in_range(qres_abs64(model_of(device).values[k] - 2 * change[k]),
                        0, 40);
    }
    assert_false(qres_member_load_arrays(device->member, device->arrays, 2));
    assert_false(qres_projection_rebuild(&net.training, &all, net.initial,
                                         model_of(device).values, expected));
    assert_memory_equal(device->weights, expected, sizeof expected);
    assert_true(expected[999] > net.initial[999]);
}

static void invalid_submissions_are_refused(void **state) {
    static const int32_t large[512] = {INT32_MAX};
    struct qres_member_array *arrays = device->arrays;
    struct qres_member *member;

    (void)state;
    open_swarm(4, 0);
    member = device->member;
    assert_int_equal(qres_member_submit(member, large, 511, 0), QRES_E_ARG);
    assert_int_equal(qres_member_submit(member, large, 512, 0), QRES_E_RANGE);
    assert_int_equal(qres_member_submit_arrays(member, arrays, 2, 0),
                     QRES_E_STATE);
    assert_int_equal(qres_member_load_arrays(member, arrays, 1), QRES_E_ARG);
    assert_int_equal(qres_member_load_arrays(member, arrays, 2), QRES_OK);
    device->weights[17] = 0x7fc00000; /* NaN */
    assert_int_equal(qres_member_submit_arrays(member, arrays, 2, 0),
                     QRES_E_RANGE);
    arrays[1].rank = 6;
    assert_int_equal(qres_member_submit_arrays(member, arrays, 2, 0),
                     QRES_E_ARG);
    arrays[1].rank = 1;
    arrays[1].initial = arrays[1].weights;
    assert_int_equal(qres_member_load_arrays(member, arrays, 2), QRES_E_ARG);
    assert_false(status_of(device).has_submission);
}

static void expect_bytes(void *context, const uint8_t *bytes, size_t size) {
    const char **next = context;

    assert_memory_equal(bytes, *next, size);
    *next += size;
}

static void arrays_are_hashed_as_specified(void **state) {
    static const char expected[] = "qres weights 1"
                                   "\2\1\2\0\0\0\0\0\0\0\0\x3c\0\x40"
                                   "\x08\0\0\0\0\0\0\0\xf0\x3f";
    const uint16_t halves[] = {0x3c00, 0x4000};
    const double one = 1;
    const struct qres_member_array arrays[] = {
        {halves, NULL, {2}, 1, QRES_WEIGHT_F16},
        {&one, NULL, {0}, 0, QRES_WEIGHT_F64}};
    const char *next = expected;

    (void)state;
    qres_member_hash_arrays(arrays, 2, expect_bytes, &next);
    assert_int_equal(next - expected, sizeof expected - 1);
}

/* Two of four aggregators are too few for a quorum. */
static void votes_require_working_flash(void **state) {
    (void)state;
    open_swarm(4, 0);
    net.devices[2].journal.budget = device->journal.budget = 20;
    train(4);
    assert_int_equal(model_of(net.devices).contributors, 0);
    assert_int_equal(status_of(device).storage_error, QRES_E_IO);
    device->journal.budget = UINT32_MAX;
    train(2);
    expect_agreement(4);
    assert_int_equal(status_of(device).storage_error, QRES_OK);
    assert_int_equal(status_of(&net.devices[2]).storage_error, QRES_E_IO);
}

/* The clocks go back, and only the journals show that the step has passed. */
static void a_reset_permits_no_second_vote(void **state) {
    (void)state;
    for (unsigned has_new_keys = 0; has_new_keys < 2; has_new_keys++) {
        open_swarm(4, 0);
        train(1);
        expect_agreement(4);
        net.now_us = DEVICE_START_US;
        for (unsigned i = 0; i < 4; i++) {
            if (has_new_keys) {
                assert_int_equal(device_issue(&net.devices[i]), QRES_OK);
            } else {
                (void)device_format(&net.devices[i].checkpoints);
            }
            assert_int_equal(device_reset(&net.devices[i]), QRES_OK);
            assert_int_equal(model_of(&net.devices[i]).contributors, 0);
        }
        train(1);
        assert_int_equal(model_of(device).contributors, 4 * has_new_keys);
    }
}

static void a_torn_checkpoint_leaves_the_previous_one(void **state) {
    (void)state;
    for (uint32_t budget = 0; budget < 3500; budget = 3 * budget + 9) {
        open_swarm(4, 0);
        device->config.checkpoint_s = 1;
        assert_int_equal(device_reset(device), QRES_OK);
        train(1);
        device->checkpoints.budget = budget;
        train(1);
        assert_int_equal(status_of(device).storage_error, QRES_E_IO);
        device->checkpoints.budget = UINT32_MAX;
        assert_int_equal(device_reset(device), QRES_OK);
        assert_int_equal(model_of(device).contributors, 4);
        assert_int_equal(model_of(device).step, 0);
        train(2);
        expect_agreement(4);
        assert_int_equal(device_reset(device), QRES_OK);
        assert_int_equal(model_of(device).step, 2);
    }
}

/* A reset loop must not write more checkpoints than continuous operation. */
static void resets_do_not_wear_the_flash(void **state) {
    uint32_t budget;

    (void)state;
    open_swarm(4, 0);
    train(1);
    budget = device->checkpoints.budget;
    for (unsigned i = 0; i < 3; i++) {
        device->ahead_us = i == 0 ? 0 : i - net.now_us; /* an unset clock */
        assert_int_equal(device_reset(device), QRES_OK);
        device->ahead_us = 0;
        train(1);
        expect_agreement(4);
    }
    assert_int_equal(device->checkpoints.budget, budget);
    assert_int_equal(qres_member_close(device->member), QRES_OK);
    assert_true(sodium_is_zero((uint8_t *)device->memory, device->size));
    assert_int_equal(device_reset(device), QRES_OK);
    assert_int_equal(model_of(device).step, 3);
}

static void a_reset_permits_no_second_update(void **state) {
    (void)state;
    open_swarm(4, 0);
    train(0);
    device_net_run(&net, 20);
    assert_int_equal(device_reset(device), QRES_OK);
    assert_int_equal(device_train(device), QRES_OK);
    device_net_run(&net, DEVICE_TICKS - 20);
    assert_int_equal(model_of(device).contributors, 4);
    assert_true(status_of(device).has_submission);
    train(1);
    expect_agreement(4);
}

static void exceeded_limits_are_reported(void **state) {
    static uint8_t record[8000];
    struct qres_journal journal;

    (void)state;
    open_swarm(4, 0);
    train(1);
    assert_false(status_of(net.devices).is_over_limit);
    device_init(&net, 4);
    assert_false(device_issue(&net.devices[4]) ||
                 device_reset(&net.devices[4]));
    train(1);
    assert_true(status_of(net.devices).is_over_limit);
    assert_false(qres_journal_open(&journal, &device->config.checkpoints));
    for (unsigned is_own = 0; is_own < 2; is_own++) {
        memcpy(record, device->certificate.key, 8 * is_own);
        assert_false(qres_journal_append(&journal, record, sizeof record));
        assert_int_equal(device_reset(device), is_own ? QRES_E_LIMIT : QRES_OK);
    }
}

static void gossip_members_average_and_restart(void **state) {
    (void)state;
    open_swarm(5, GOSSIP_LENGTH);
    train(GOSSIP_ROUNDS);
    expect_agreement(5);
    assert_int_equal(device_reset(device), QRES_OK);
    assert_int_equal(model_of(device).values[GOSSIP_LENGTH - 1], 3 << 16);
    device->journal.budget = 0;
    train(GOSSIP_ROUNDS);
    assert_true(status_of(device).has_submission);
    device->journal.budget = UINT32_MAX;
    train(GOSSIP_ROUNDS);
    expect_agreement(5);
}

static void renewed_members_continue(void **state) {
    uint8_t files[6][QRES_CERTIFICATE_SIZE];
    const struct device *late = &net.devices[5];
    size_t size = sizeof *files;

    (void)state;
    for (uint32_t length = 0; length <= 8; length += 8) {
        open_swarm(6, length);
        net.now_us += (QRES_EPOCH_ROUNDS - 4) * net.policy.period_us;
        for (unsigned i = 0; i < 5; i++) {
            device_renewal(&net.devices[i], files[i]);
            assert_false(
                qres_member_renew(net.devices[i].member, files[i], size));
        }
        device_net_run(&net, 8 * DEVICE_TICKS);
        train(GOSSIP_ROUNDS);
        expect_agreement(5);
        device_renewal(late, files[5]);
        files[5][size - 1] ^= 1;
        assert_int_equal(qres_member_renew(late->member, files[5], size),
                         QRES_E_CHECKSUM);
        assert_int_equal(qres_member_renew(late->member, files[0], size),
                         QRES_E_DATA);
        assert_int_equal(status_of(late).state, QRES_MEMBER_EXPIRED);
        files[5][size - 1] ^= 1;
        assert_false(qres_member_renew(late->member, files[5], size));
        device_net_run(&net, 4 * DEVICE_TICKS);
        train(GOSSIP_ROUNDS);
        expect_agreement(6);
    }
}

/* The first member finds the revocation in its checkpoint. */
static void revocations_spread_and_survive_a_reset(void **state) {
    uint8_t record[9 + QRES_REVOCATION_SIZE] = {[8] = 1};
    struct device *revoked = &net.devices[5];
    struct qres_journal journal;

    (void)state;
    open_swarm(6, 0);
    train(2);
    memcpy(record, net.devices[0].certificate.key, 8);
    qres_revocation_sign(record + 9, 6, &net.authority);
    assert_false(
        qres_journal_open(&journal, &net.devices[0].config.checkpoints));
    assert_false(qres_journal_append(&journal, record, sizeof record));
    assert_int_equal(device_reset(net.devices), QRES_OK);
    for (unsigned step = 0; step < 6; step++) {
        train(1);
    }
    expect_agreement(5);
    assert_int_equal(device_reset(device), QRES_OK);
    assert_int_equal(status_of(device).revocations, 1);
    assert_int_equal(device_reset(revoked), QRES_OK);
    assert_int_equal(status_of(revoked).state, QRES_MEMBER_REVOKED);
}

static void a_wrong_clock_is_reported_and_can_be_set(void **state) {
    static const int64_t offsets_us[] = {-DEVICE_START_US, 20000000};

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        open_swarm(5, i / 2 * 8);
        device->ahead_us = (uint64_t)offsets_us[i % 2];
        assert_int_equal(device_reset(device), QRES_OK);
        device_net_run(&net, 4 * DEVICE_TICKS);
        assert_int_equal(status_of(device).state, QRES_MEMBER_CLOCK);
        assert_int_equal(status_of(net.devices).state, QRES_MEMBER_READY);
        device->ahead_us = 0;
        (void)qres_member_poll(device->member, net.now_us);
        device_net_run(&net, 4 * DEVICE_TICKS);
        train(GOSSIP_ROUNDS);
        expect_agreement(5);
    }
}

static void contacts_can_be_replaced(void **state) {
    (void)state;
    open_swarm(4, 0);
    net.devices[0].member = net.devices[1].member = NULL;
    device_net_run(&net, DEVICE_TICKS);
    assert_int_equal(status_of(device).state, QRES_MEMBER_JOINING);
    device->config.contacts = &net.devices[2].address;
    device->config.contact_count = 1;
    assert_int_equal(device_reset(device), QRES_OK);
    device_net_run(&net, DEVICE_TICKS);
    assert_int_equal(status_of(device).peers, 1);
}

static void the_required_size_is_exact(void **state) {
    (void)state;
    for (uint32_t length = 0; length <= 8; length += 8) {
        open_swarm(5, length);
        for (unsigned i = 0; i < 3; i++) {
            size_t size =
                i == 0 ? QRES_MEMBER_MEMORY_MIN : device->size + i - 2;
            void *memory = test_malloc(size);
            struct qres_member *member;

            assert_int_equal(qres_member_open(&member, &device->config, memory,
                                              &size, net.now_us),
                             i < 2 ? QRES_E_MEMORY : QRES_OK);
            assert_int_equal(size, device->size);
            test_free(memory);
        }
    }
}

/* Provides a new swarm for the next case. */
static void expect_refusal(int result) {
    assert_int_equal(device_reset(device), result);
    assert_null(device->member);
    open_swarm(4, 0);
}

static void errors_identify_their_cause(void **state) {
    static const uint8_t digest[32] = {1};

    (void)state;
    open_swarm(5, 8);
    device->config.protocol = qres_member_committee();
    expect_refusal(QRES_E_STATE);
    device->config.protocol = qres_member_gossip();
    expect_refusal(QRES_E_STATE);
    net.training.is_masked = 1;
    assert_false(device_issue(device));
    expect_refusal(QRES_E_STATE);
    net.policy.reserved |= QRES_POLICY_TRANSITIONS;
    assert_false(device_issue(device));
    expect_refusal(QRES_E_STATE);
    net.policy.reserved = 0;
    device->config.protocol = qres_member_gossip();
    assert_false(device_issue(device));
    expect_refusal(QRES_E_STATE);
    device->config.random = NULL;
    expect_refusal(QRES_E_ARG);
    device->config.journal.sync = NULL;
    expect_refusal(QRES_E_ARG);
    device->config.join_file_size--;
    expect_refusal(QRES_E_DATA);
    device->join_file[4] = 4;
    expect_refusal(QRES_E_VERSION);
    device->join_file[QRES_JOIN_AT_SECRET] ^= 1;
    device_checksum(device);
    expect_refusal(QRES_E_CHECKSUM);
    device->config.initial_digest = digest;
    expect_refusal(QRES_E_FOUND);
    device->config.checkpoints.slot_size = 4096;
    expect_refusal(QRES_E_SPACE);
    device->journal.read_error = QRES_E_IO;
    expect_refusal(QRES_E_IO);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sixteen_members_take_turns),
        cmocka_unit_test(members_train_under_chained_policies),
        cmocka_unit_test(offline_peers_do_not_block_handshakes),
        cmocka_unit_test(members_train_despite_loss_and_resets),
        cmocka_unit_test(arrays_follow_the_projection),
        cmocka_unit_test(invalid_submissions_are_refused),
        cmocka_unit_test(arrays_are_hashed_as_specified),
        cmocka_unit_test(votes_require_working_flash),
        cmocka_unit_test(a_reset_permits_no_second_vote),
        cmocka_unit_test(a_torn_checkpoint_leaves_the_previous_one),
        cmocka_unit_test(resets_do_not_wear_the_flash),
        cmocka_unit_test(a_reset_permits_no_second_update),
        cmocka_unit_test(exceeded_limits_are_reported),
        cmocka_unit_test(gossip_members_average_and_restart),
        cmocka_unit_test(renewed_members_continue),
        cmocka_unit_test(revocations_spread_and_survive_a_reset),
        cmocka_unit_test(a_wrong_clock_is_reported_and_can_be_set),
        cmocka_unit_test(contacts_can_be_replaced),
        cmocka_unit_test(the_required_size_is_exact),
        cmocka_unit_test(errors_identify_their_cause),
    };

    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
