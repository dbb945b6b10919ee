/*
 * policy.c: the rules of a swarm as signed bytes.
 *
 * Room: trust. Spec: spec/protocol.md 1.
 */
#include "qres/training.h"

#include <string.h>

#define CONTEXT      "qres/1/policy"
#define CONTEXT_SIZE (sizeof CONTEXT - 1)

#define CHAINED_OPTIONS  (QRES_POLICY_COMMITTEE | QRES_POLICY_CHAINED)
#define EXTENDED_OPTIONS (CHAINED_OPTIONS | QRES_POLICY_EXTENDED)

enum { LIMIT_BITS = 11, LIMIT_SHIFT_MAX = 31, METRIC_DATAGRAM_SIZE = 32 };

enum {
    AT_SWARM = 8,
    AT_AUTHORITY = 40,
    AT_NUMBERS = 72,
    POLICY_UNSIGNED = QRES_POLICY_SIZE - QRES_SIGNATURE_SIZE,
    POLICY_SIGNED = CONTEXT_SIZE + QRES_SWARM_ID_SIZE
};

/* Evidence, behind its author's certificate, must fit into a datagram. */
_Static_assert(3 + 1 + QRES_CERTIFICATE_SIZE + 1 +
                       2 * QRES_SLOT_SIZE_MAX(QRES_DIMENSION_MAX) <=
                   1200,
               "a pair that never travels silences a link");

size_t qres_policy_room(const struct qres_swarm_policy *policy) {
    size_t pieces = 4 * ((size_t)policy->datagram - QRES_PIECE_HEAD);

    QRES_ASSERT(policy->datagram > QRES_PIECE_HEAD);
    if (policy->datagram >= 500) {
        return policy->datagram;
    }
    return pieces < QRES_ASSEMBLY_SIZE ? pieces : QRES_ASSEMBLY_SIZE;
}

/* How long slots take to be everywhere, and some more: 60 to 100 nodes. */
uint16_t qres_policy_ripening(unsigned loss) {
    static const struct {
        uint8_t loss; /* up to here, Q0.8 */
        uint8_t rounds;
    } spread[] = {{13, 2}, {77, 3}, {128, 4}, {179, 6}, {205, 12}, {231, 32}};

    for (size_t i = 0; i < sizeof spread / sizeof spread[0]; i++) {
        if (loss <= spread[i].loss) {
            return spread[i].rounds;
        }
    }
    return QRES_RIPENING_MAX;
}

void qres_policy_init(struct qres_swarm_policy *policy) {
    const struct qres_swarm_policy usual = {.period_us = 300000000,
                                            .speakers = 16,
                                            .history = 64,
                                            .authors = 64,
                                            .ripening = 4,
                                            .dimension = 8,
                                            .datagram = 1200,
                                            .norm = 2u << 16};

    *policy = usual;
}

static int fits(uint32_t value, uint32_t least, uint32_t most) {
    return value >= least && value <= most;
}

int qres_policy_set_vector(struct qres_swarm_policy *policy, uint32_t length) {
    uint32_t dimension = QRES_DIMENSION_MAX;
    uint32_t shards;

    while (dimension > 1 &&
           4 + 2 * QRES_SLOT_SIZE_MAX(dimension) > qres_policy_room(policy)) {
        dimension--;
    }
    shards = (length + dimension - 1) / dimension;
    if (!fits(length, 1, QRES_LENGTH_MAX) || shards > QRES_SHARDS_MAX ||
        !fits(policy->fleet, 1, QRES_SPEAKERS_MAX)) {
        return QRES_E_RANGE;
    }
    policy->dimension = (uint16_t)((length + shards - 1) / shards);
    policy->speakers = (uint16_t)policy->fleet;
    policy->authors = (uint16_t)(policy->fleet < 5 ? 5 : policy->fleet);
    policy->history = QRES_HISTORY_MAX;
    policy->norm = 1000u << 16;
    policy->reserved = QRES_POLICY_CLIPPED | QRES_POLICY_FRESHNESS |
                       length << QRES_POLICY_LENGTH_SHIFT;
    return QRES_OK;
}

static uint64_t unpack_limit(uint32_t field) {
    return (uint64_t)(field % (1u << LIMIT_BITS)) << (field >> LIMIT_BITS);
}

static uint32_t pack_limit(uint64_t limit) {
    uint32_t shift = 0;

    for (; limit >> LIMIT_BITS != 0; limit /= 2) {
        shift++;
    }
    return shift > LIMIT_SHIFT_MAX ? UINT16_MAX
                                   : shift << LIMIT_BITS | (uint32_t)limit;
}

struct qres_policy_limits
qres_policy_get_limits(const struct qres_swarm_policy *policy) {
    uint32_t fields = qres_policy_is_extended(policy) ? policy->norm : 0;

    return (struct qres_policy_limits){unpack_limit(fields >> 16),
                                       unpack_limit(fields & UINT16_MAX)};
}

void qres_policy_set_limits(struct qres_swarm_policy *policy,
                            struct qres_policy_limits limits) {
    QRES_ASSERT(qres_policy_is_extended(policy));
    policy->norm =
        pack_limit(limits.daily_bytes) << 16 | pack_limit(limits.deadline_s);
}

static int has_extended_options(const struct qres_swarm_policy *policy) {
    uint32_t metrics = qres_policy_metrics(policy);

    return qres_policy_is_extended(policy) &&
           (policy->reserved & ~QRES_POLICY_EARLY_STEPS) ==
               (EXTENDED_OPTIONS | metrics << QRES_POLICY_METRIC_SHIFT) &&
           metrics <= QRES_METRICS_MAX;
}

/* Requires that the other fields are in range. */
static int has_valid_options(const struct qres_swarm_policy *policy) {
    uint32_t length = qres_policy_length(policy);
    uint32_t options =
        policy->reserved & (UINT16_MAX ^ QRES_POLICY_TRANSITIONS);
    uint32_t rule = options & (QRES_POLICY_CLIPPED | QRES_POLICY_MEAN);

    if (qres_policy_is_chained(policy)) {
        /* An update without a change must fit into one datagram. */
        return (policy->reserved == CHAINED_OPTIONS ||
                has_extended_options(policy)) &&
               policy->fleet <= QRES_TRAINING_MEMBERS_MAX &&
               policy->datagram >= QRES_TRAINING_DATAGRAM_MIN &&
               policy->datagram >=
                   (4 + qres_policy_metrics(policy)) * METRIC_DATAGRAM_SIZE;
    }
    if (qres_policy_is_committee(policy)) {
        return options == QRES_POLICY_COMMITTEE && length == 0 &&
               fits(policy->fleet, QRES_TRAINING_SEATS_MIN,
                    QRES_TRAINING_MEMBERS_MAX) &&
               policy->datagram >= QRES_TRAINING_DATAGRAM_MIN;
    }
    if (options >= 2 * QRES_POLICY_FORECAST ||
        rule == (QRES_POLICY_CLIPPED | QRES_POLICY_MEAN) ||
        (rule == 0 && (options & QRES_POLICY_FRESHNESS) != 0)) {
        return 0;
    }
    if (length == 0) {
        return (options & QRES_POLICY_FORECAST) == 0;
    }
    return (policy->reserved & QRES_POLICY_TRANSITIONS) == 0 &&
           fits(length, policy->dimension, QRES_LENGTH_MAX) &&
           qres_policy_shards(policy) <= QRES_SHARDS_MAX &&
           2 * qres_policy_step_rounds(policy) <= policy->history &&
           policy->fleet <= policy->speakers &&
           fits(policy->norm, 1, (uint32_t)INT16_MAX << 16);
}

static int is_in_range(const struct qres_swarm_policy *policy) {
    uint32_t period_min_us =
        qres_policy_is_chained(policy) ? QRES_CHAINED_PERIOD_MIN_US : 1000000;

    return policy->period_us >= period_min_us && policy->fleet >= 1 &&
           fits(policy->speakers, 1, QRES_SPEAKERS_MAX) &&
           fits(policy->history, 8, QRES_HISTORY_MAX) &&
           fits(policy->authors, 5, QRES_AUTHORS_MAX) &&
           fits(policy->ripening, 1, QRES_RIPENING_MAX) &&
           policy->ripening < policy->history &&
           fits(policy->dimension, 1, QRES_DIMENSION_MAX) &&
           fits(policy->datagram, 100, 1200) &&
           4 + 2 * QRES_SLOT_SIZE_MAX(policy->dimension) <=
               qres_policy_room(policy) &&
           has_valid_options(policy);
}

/* Earlier releases report a later version as unsupported, not as corrupt. */
static uint8_t policy_version(const struct qres_swarm_policy *policy) {
    int has_transitions = policy->reserved / QRES_POLICY_TRANSITIONS == 1;

    if (has_extended_options(policy)) {
        return 4;
    }
    if (policy->reserved == CHAINED_OPTIONS) {
        return 3;
    }
    return policy->reserved == QRES_POLICY_COMMITTEE || has_transitions ? 2 : 1;
}

static void pack(const struct qres_swarm_policy *policy, uint8_t *out) {
    uint8_t *numbers = out + AT_NUMBERS;

    memcpy(out, "QRP1\1\0\0", AT_SWARM);
    out[4] = policy_version(policy);
    memcpy(out + AT_SWARM, policy->swarm, QRES_SWARM_ID_SIZE);
    memcpy(out + AT_AUTHORITY, policy->authority, QRES_KEY_SIZE);
    qres_store64(numbers, policy->start_us);
    qres_store64(numbers + 8, policy->period_us);
    qres_store32(numbers + 16, policy->fleet);
    qres_store16(numbers + 20, policy->speakers);
    qres_store16(numbers + 22, policy->history);
    qres_store16(numbers + 24, policy->authors);
    qres_store16(numbers + 26, policy->ripening);
    qres_store16(numbers + 28, policy->dimension);
    qres_store16(numbers + 30, policy->datagram);
    qres_store32(numbers + 32, policy->norm);
    qres_store32(numbers + 36, policy->reserved);
}

static void unpack(struct qres_swarm_policy *policy, const uint8_t *in) {
    const uint8_t *numbers = in + AT_NUMBERS;

    memcpy(policy->swarm, in + AT_SWARM, QRES_SWARM_ID_SIZE);
    memcpy(policy->authority, in + AT_AUTHORITY, QRES_KEY_SIZE);
    policy->start_us = qres_load64(numbers);
    policy->period_us = qres_load64(numbers + 8);
    policy->fleet = qres_load32(numbers + 16);
    policy->speakers = qres_load16(numbers + 20);
    policy->history = qres_load16(numbers + 22);
    policy->authors = qres_load16(numbers + 24);
    policy->ripening = qres_load16(numbers + 26);
    policy->dimension = qres_load16(numbers + 28);
    policy->datagram = qres_load16(numbers + 30);
    policy->norm = qres_load32(numbers + 32);
    policy->reserved = qres_load32(numbers + 36);
}

/* What is signed: the id of the swarm, which the rules give. */
static void make_signed(const uint8_t *bytes, uint8_t message[POLICY_SIGNED]) {
    const struct qres_part parts[] = {
        {"qres/1/swarm", 12},
        {bytes + AT_AUTHORITY, POLICY_UNSIGNED - AT_AUTHORITY}};

    memcpy(message, CONTEXT, CONTEXT_SIZE);
    qres_blake3_short(parts, 2, message + CONTEXT_SIZE);
}

int qres_policy_sign(struct qres_swarm_policy *policy,
                     const struct qres_signer *authority,
                     uint8_t out[QRES_POLICY_SIZE]) {
    uint8_t message[POLICY_SIGNED];

    if (!is_in_range(policy)) {
        return QRES_E_RANGE;
    }
    pack(policy, out);
    make_signed(out, message);
    memcpy(policy->swarm, message + CONTEXT_SIZE, QRES_SWARM_ID_SIZE);
    memcpy(out + AT_SWARM, policy->swarm, QRES_SWARM_ID_SIZE);
    authority->sign(authority->context, message, sizeof message,
                    out + POLICY_UNSIGNED);
    return QRES_OK;
}

int qres_policy_read(struct qres_swarm_policy *policy,
                     const struct qres_signer *signer,
                     const uint8_t in[QRES_POLICY_SIZE]) {
    uint8_t message[POLICY_SIGNED];
    struct qres_swarm_policy read;

    if (memcmp(in, "QRP1", 4) != 0) {
        return QRES_E_DATA;
    }
    unpack(&read, in);
    if (qres_load16(in + 4) != policy_version(&read)) {
        return qres_load16(in + 4) == 1 ? QRES_E_DATA : QRES_E_VERSION;
    }
    make_signed(in, message);
    if (qres_load16(in + 6) != 0 || !is_in_range(&read) ||
        memcmp(message + CONTEXT_SIZE, read.swarm, sizeof read.swarm) != 0) {
        return QRES_E_DATA;
    }
    if (!signer->verify(signer->context, read.authority, message,
                        sizeof message, in + POLICY_UNSIGNED)) {
        return QRES_E_CHECKSUM;
    }
    *policy = read;
    return QRES_OK;
}
