/*
 * fuzz_swarm.c: policies, certificates and slots of any bytes.
 *
 * Tests: fuzz of rooms trust and swarm. By the first byte mod 3: a policy and
 * a certificate are what packing makes of them; a slot that passes for one
 * can be opened, said again and held; a window is handed many small slots and
 * must stay in order.
 */
#include "fuzz.h"
#include "qres/training.h"
#include "qres/window.h"

/* Every signature is good: what is behind it is to be reached. */
static int accept(void *context, const uint8_t *key, const uint8_t *message,
                  size_t size, const uint8_t *signature) {
    (void)context;
    (void)key;
    (void)message;
    (void)size;
    (void)signature;
    return 1;
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t *signature) {
    (void)context;
    (void)message;
    (void)size;
    memset(signature, 0, QRES_SIGNATURE_SIZE);
}

static const struct qres_signer signer = {accept, sign, NULL};

static void read_training(const uint8_t bytes[QRES_TRAINING_SIZE]) {
    const struct qres_swarm_policy policy = {.fleet = 16,
                                             .reserved = QRES_POLICY_COMMITTEE};
    struct qres_training training;
    uint8_t again[QRES_TRAINING_SIZE];

    if (qres_training_read(&training, &policy, &signer, bytes) == QRES_OK) {
        FUZZ_REQUIRE(training.coefficients <= training.weights &&
                     training.faults <= 5);
        FUZZ_REQUIRE(qres_training_sign(&training, &policy, &signer, again) ==
                     QRES_OK);
        FUZZ_REQUIRE(memcmp(bytes, again, sizeof again - QRES_SIGNATURE_SIZE) ==
                     0);
    }
}

static void read_papers(struct dice dice) {
    uint8_t bytes[QRES_CERTIFICATE_SIZE] = {0};
    uint8_t again[QRES_CERTIFICATE_SIZE];
    struct qres_certificate certificate;
    struct qres_swarm_policy policy;

    memcpy(bytes, dice.data,
           dice.size < sizeof bytes ? dice.size : sizeof bytes);
    read_training(bytes);
    if (qres_certificate_unpack(&certificate, bytes) == QRES_OK) {
        qres_certificate_pack(&certificate, again);
        FUZZ_REQUIRE(memcmp(bytes, again, sizeof bytes) == 0);
    }
    if (qres_policy_read(&policy, &signer, bytes) == QRES_OK) {
        FUZZ_REQUIRE(qres_policy_sign(&policy, &signer, again) == QRES_OK);
        FUZZ_REQUIRE(
            memcmp(bytes, again, QRES_POLICY_SIZE - QRES_SIGNATURE_SIZE) == 0);
    }
}

static void read_slot(struct dice dice) {
    struct qres_swarm_policy policy = {.fleet = 1, .speakers = 1};
    struct qres_certificate certificate = {.roles = 1, .last_epoch = 1};
    static struct qres_statement statement;
    static uint8_t again[QRES_SLOT_SIZE_MAX(QRES_DIMENSION_MAX)];
    struct qres_slot slot;
    uint8_t *data;
    unsigned rules;

    policy.dimension = (uint16_t)(1 + dice_u8(&dice) % 40);
    rules = dice_u8(&dice);
    policy.norm = rules % 2 ? 0 : 1u << 24;
    policy.reserved = rules / 2 % 2; /* short storms */
    if (rules / 4 % 2 != 0) { /* a vector swarm, whose updates have a scale */
        policy.reserved |= (uint32_t)policy.dimension
                           << QRES_POLICY_LENGTH_SHIFT;
    }
    data = fuzz_copy(dice.data, dice.size);
    if (qres_slot_read(&slot, &policy, 5, data, dice.size) == QRES_OK) {
        certificate.serial = slot.author;
        if (qres_slot_check(&slot, &policy, &certificate, &signer) == QRES_OK) {
            qres_slot_open(&slot, &policy, &statement);
            FUZZ_REQUIRE(qres_slot_write(&policy, &certificate, slot.round,
                                         &statement, &signer,
                                         again) == slot.size);
            FUZZ_REQUIRE(memcmp(slot.bytes, again,
                                slot.size - QRES_SIGNATURE_SIZE) == 0);
        }
    }
    free(data);
}

static void check_order(struct qres_window *window) {
    for (uint32_t i = 1; i < window->count; i++) {
        const struct qres_held *one = qres_window_held(window, i - 1);
        const struct qres_held *next = qres_window_held(window, i);

        FUZZ_REQUIRE(
            one->round > next->round ||
            (one->round == next->round &&
             (one->ticket < next->ticket ||
              (one->ticket == next->ticket && one->author < next->author))));
    }
    for (uint32_t i = 1; i < window->banned_count; i++) {
        FUZZ_REQUIRE(window->banned[i - 1].author < window->banned[i].author);
    }
}

/* Three bytes a slot: author, round, content; ticket and id follow. */
static void fill_window(struct dice dice) {
    const struct qres_swarm_policy policy = {.fleet = 1,
                                             .speakers = 2,
                                             .history = 8,
                                             .authors = 5,
                                             .ripening = 2,
                                             .dimension = 1};
    struct qres_window *window = malloc(qres_window_size(&policy));
    static struct qres_state state;

    FUZZ_REQUIRE(window != NULL);
    qres_window_init(window, &policy, 0);
    while (dice.size >= 3) {
        uint8_t bytes[QRES_SLOT_SIZE(1, 0)] = {1};
        struct qres_slot slot = {.author = dice_u8(&dice),
                                 .round = window->round + dice_u8(&dice) % 16,
                                 .bytes = bytes,
                                 .size = sizeof bytes};

        slot.round -= slot.round < 13 ? slot.round : 13;
        slot.end = slot.round + slot.author % 7;
        slot.ticket = slot.author * UINT64_C(0x9e3779b97f4a7c15) >> 60;
        bytes[2] = (uint8_t)slot.author;
        slot.name[0] = dice_u8(&dice) % 4;
        bytes[QRES_SLOT_TAIL(1) + 9] = slot.name[0];
        if (slot.name[0] == 3 && slot.author < 128) {
            qres_window_advance(window, window->round + slot.author % 5);
        }
        (void)qres_window_wants(window, &slot);
        (void)qres_window_add(window, &slot);
        check_order(window);
    }
    (void)qres_window_state(window, window->round, &state);
    free(window);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};

    switch (dice_u8(&dice) % 3) {
    case 0:
        read_papers(dice);
        break;
    case 1:
        read_slot(dice);
        break;
    default:
        fill_window(dice);
        break;
    }
    return 0;
}
