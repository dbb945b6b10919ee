/*
 * conform_trust.c: conformance of policies, certificates and slots.
 *
 * Tests: conformance of room trust. Spec: spec/protocol.md 1 to 4.
 */
#include "conform_signer.h"

#include "conform.h"
#include "qres/training.h"

static struct qres_statement statement; /* 1.2 KB */

static void draw_statement(struct conform *c, unsigned count) {
    for (unsigned i = 0; i < QRES_DIMENSION_MAX; i++) {
        statement.values[i] = qres_int32((uint32_t)conform_wild(c));
    }
    statement.digest_round = count;
    statement.has_digest = count & 1;
    statement.digest[0] = (uint8_t)count;
    statement.error = (uint16_t)conform_random(c);
    statement.accused_count = (uint8_t)(count % (QRES_ACCUSED_MAX + 1));
    for (unsigned i = 0; i < QRES_ACCUSED_MAX; i++) {
        statement.accused[i] = (conform_random(c) >> 3) + ((uint64_t)i << 61);
    }
}

/* Of a size that Q8.8 cannot hold, that it holds, or would lose. */
static void draw_storm(unsigned turn) {
    statement.is_short = turn % 5 != 0;
    for (unsigned i = 0; i < QRES_DIMENSION_MAX; i++) {
        statement.values[i] = qres_asr32(statement.values[i], turn % 4 * 8);
    }
}

static void fold_statement(struct conform *c) {
    for (unsigned i = 0; i < QRES_DIMENSION_MAX; i++) {
        conform_i32(c, statement.values[i]);
    }
    conform_u64(c, statement.digest_round);
    conform_bytes(c, statement.digest, sizeof statement.digest);
    conform_u32(c, statement.error);
    for (unsigned i = 0; i < statement.accused_count; i++) {
        conform_u64(c, statement.accused[i]);
    }
}

static void fold_usual_policy(struct conform *c) {
    static uint8_t key[QRES_KEY_SIZE] = {1};
    const struct qres_signer authority = conform_signer(key);
    struct qres_swarm_policy policy;
    uint8_t bytes[QRES_POLICY_SIZE] = {0};

    conform_section(c, "trust.usual");
    qres_policy_init(&policy);
    policy.fleet = 100;
    conform_i32(c, qres_policy_sign(&policy, &authority, bytes));
    conform_bytes(c, bytes, sizeof bytes);
}

/* Every field of a policy in and out of its range. */
static void fold_policies(struct conform *c) {
    static uint8_t key[QRES_KEY_SIZE] = {1};
    const struct qres_signer authority = conform_signer(key);

    conform_section(c, "trust.policy");
    for (unsigned turn = 0; turn < 200; turn++) {
        struct qres_swarm_policy policy = {
            .authority = {1},
            .start_us = conform_random(c),
            .period_us = 1000000 + conform_random(c) % 1000,
            .fleet = 1 + (uint32_t)(conform_random(c) >> 40),
            .speakers = (uint16_t)(turn % 66),
            .history = (uint16_t)(8 + turn),
            .authors = (uint16_t)(5 + turn % 130),
            .ripening = (uint16_t)(turn % 17),
            .dimension = (uint16_t)(1 + 2 * turn),
            .datagram = 1200,
            .norm = (uint32_t)conform_random(c)};
        uint8_t bytes[QRES_POLICY_SIZE] = {0};

        conform_i32(c, qres_policy_sign(&policy, &authority, bytes));
        conform_bytes(c, bytes, sizeof bytes);
        bytes[turn % QRES_POLICY_SIZE] ^= (uint8_t)(turn % 3 == 0);
        conform_i32(c, qres_policy_read(&policy, &authority, bytes));
        conform_bytes(c, policy.swarm, sizeof policy.swarm);
        conform_i32(c, qres_ticket_wins(&policy, conform_random(c)));
    }
}

static void fold_slot(struct conform *c, const struct qres_swarm_policy *policy,
                      const struct qres_certificate *certificate,
                      const struct qres_signer *signer, unsigned turn) {
    static uint8_t bytes[QRES_SLOT_SIZE_MAX(QRES_DIMENSION_MAX)];
    struct qres_slot slot = {.round = 0};
    size_t size;

    draw_statement(c, turn);
    if (policy->reserved != 0) {
        draw_storm(turn);
    }
    size =
        qres_slot_write(policy, certificate, turn, &statement, signer, bytes);
    conform_bytes(c, bytes, size);
    bytes[conform_random(c) % size] ^= (uint8_t)(turn % 4 == 0);
    conform_i32(c, qres_slot_read(&slot, policy, turn, bytes, size));
    if (slot.size != 0) {
        conform_i32(c, qres_slot_check(&slot, policy, certificate, signer));
        conform_u64(c, slot.ticket);
        conform_bytes(c, slot.name, sizeof slot.name);
        qres_slot_open(&slot, policy, &statement);
        fold_statement(c);
    }
}

static void fold_slots(struct conform *c, const char *section,
                       uint32_t options) {
    static uint8_t key[QRES_KEY_SIZE] = {1};
    const struct qres_signer signer = conform_signer(key);

    conform_section(c, section);
    for (unsigned turn = 0; turn < 150; turn++) {
        struct qres_swarm_policy policy = {
            .authority = {1},
            .fleet = 1 + turn % 3,
            .speakers = 2,
            .dimension = (uint16_t)(1 + 13 * turn % QRES_DIMENSION_MAX),
            .norm = turn % 2 ? (uint32_t)conform_wild(c) : 0,
            .reserved = options};
        struct qres_certificate certificate = {
            .roles = 1, .key = {1}, .serial = turn, .last_epoch = 1};
        uint8_t packed[QRES_CERTIFICATE_SIZE];

        qres_certificate_sign(&certificate, &signer);
        qres_certificate_pack(&certificate, packed);
        conform_bytes(c, packed, sizeof packed);
        packed[turn] ^= (uint8_t)(turn & 1);
        conform_i32(c, qres_certificate_unpack(&certificate, packed));
        conform_i32(c, qres_certificate_check(&certificate, &policy, &signer));
        fold_slot(c, &policy, &certificate, &signer, turn);
    }
}

static void fold_ripening(struct conform *c) {
    conform_section(c, "trust.ripening");
    for (unsigned loss = 0; loss <= 256; loss++) {
        conform_u32(c, qres_policy_ripening(loss));
    }
}

void conform_trust(struct conform *c) {
    fold_ripening(c);
    fold_policies(c);
    fold_usual_policy(c);
    fold_slots(c, "trust.slot", 0);
    fold_slots(c, "trust.storm", QRES_POLICY_SHORT_STORMS);
}

/* A training policy, intact and with each of its bytes changed. */
void conform_training(struct conform *c) {
    static uint8_t key[QRES_KEY_SIZE] = {1};
    const struct qres_signer authority = conform_signer(key);
    struct qres_training training = {.weights = 1000003,
                                     .gain = 500001,
                                     .norm = 1048576001,
                                     .coefficients = 515,
                                     .projection = QRES_PROJECTION_FIXED,
                                     .fraction_bits = 20,
                                     .change_bits = 4,
                                     .momentum = 179,
                                     .faults = 3};
    struct qres_swarm_policy policy;
    uint8_t bytes[QRES_POLICY_SIZE] = {0};

    conform_section(c, "trust.training");
    qres_policy_init(&policy);
    policy.authority[0] = key[0];
    policy.fleet = 16;
    policy.reserved = QRES_POLICY_COMMITTEE;
    conform_i32(c, qres_policy_sign(&policy, &authority, bytes));
    conform_bytes(c, bytes, sizeof bytes);
    for (unsigned i = 0; i < QRES_TRAINING_SIZE; i++) {
        conform_i32(c,
                    qres_training_sign(&training, &policy, &authority, bytes));
        conform_bytes(c, bytes, QRES_TRAINING_SIZE);
        conform_i32(c,
                    qres_training_read(&training, &policy, &authority, bytes));
        bytes[i] ^= 128;
        conform_i32(c,
                    qres_training_read(&training, &policy, &authority, bytes));
    }
}
