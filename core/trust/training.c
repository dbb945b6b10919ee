/*
 * training.c: signs and verifies the training policy of a committee swarm.
 *
 * Module: trust. Spec: spec/protocol.md 1.1.
 */
#include "qres/training.h"

#include <string.h>

#define TRAINING_CONTEXT "qres/1/training"

enum {
    TRAINING_UNSIGNED_SIZE = QRES_TRAINING_SIZE - QRES_SIGNATURE_SIZE,
    LANE_BITS_MAX = 126,
    TRAINING_AT_SWARM = sizeof TRAINING_CONTEXT - 1,
    TRAINING_AT_FIELDS = TRAINING_AT_SWARM + QRES_SWARM_ID_SIZE,
    TRAINING_MESSAGE_SIZE = TRAINING_AT_FIELDS + TRAINING_UNSIGNED_SIZE
};

static int has_known_methods(const struct qres_training *training) {
    return (training->projection <= QRES_PROJECTION_FIXED ||
            qres_training_has_payloads(training)) &&
           training->rule <= QRES_RULE_MEAN;
}

static int is_valid_exact(const struct qres_training *training,
                          const struct qres_swarm_policy *policy) {
    static const uint8_t zeros[sizeof training->seed];
    int has_groups = qres_training_has_groups(training);

    return qres_policy_is_extended(policy) && training->weights != 0 &&
           training->weights <= QRES_TRAINING_WEIGHTS_MAX &&
           training->coefficients == QRES_COEFFICIENTS_ALL &&
           (has_groups || training->change_bits == 0) &&
           training->gain <= (has_groups ? LANE_BITS_MAX : 0) &&
           memcmp(training->seed, zeros, sizeof zeros) == 0 &&
           training->momentum == 0 &&
           training->rule ==
               (training->faults == 0 ? QRES_RULE_MEAN : QRES_RULE_CLIPPED);
}

static int has_valid_projection(const struct qres_training *training,
                                const struct qres_swarm_policy *policy) {
    if (qres_training_has_payloads(training)) {
        return is_valid_exact(training, policy);
    }
    if (training->coefficients == QRES_COEFFICIENTS_ALL) {
        return qres_policy_is_chained(policy) &&
               training->projection == QRES_PROJECTION_FIXED &&
               training->weights != 0 && training->gain != 0;
    }
    if (training->coefficients == 0 ||
        training->coefficients > QRES_LENGTH_MAX || training->gain == 0) {
        return 0;
    }
    return training->projection == QRES_PROJECTION_NONE
               ? training->weights == training->coefficients
               : training->weights >= training->coefficients;
}

static int has_valid_bits(const struct qres_training *training,
                          const struct qres_swarm_policy *policy) {
    if (training->change_bits == QRES_EXACT_BITS) {
        return qres_policy_is_extended(policy) && training->momentum == 0 &&
               training->rule != QRES_RULE_TRIMMED;
    }
    if (qres_training_has_groups(training)) {
        return qres_policy_is_extended(policy) && training->faults == 0 &&
               policy->datagram >= QRES_MASKED_DATAGRAM_MIN &&
               (training->norm <= QRES_MASKED_NORM_MAX ||
                qres_training_has_payloads(training));
    }
    if (training->change_bits == QRES_PRECISE_BITS) {
        return qres_policy_is_extended(policy) ||
               (qres_policy_is_chained(policy) &&
                training->coefficients != QRES_COEFFICIENTS_ALL);
    }
    return qres_training_has_payloads(training) ||
           (training->change_bits >= 2 && training->change_bits <= 8);
}

static int has_valid_encoding(const struct qres_training *training,
                              const struct qres_swarm_policy *policy) {
    return training->norm >= 1 && training->norm <= INT32_MAX &&
           training->fraction_bits >= 8 && training->fraction_bits <= 30 &&
           has_valid_bits(training, policy);
}

static int has_valid_trust(const struct qres_training *training,
                           const struct qres_swarm_policy *policy) {
    if (qres_policy_is_chained(policy)) {
        return !training->is_masked &&
               (training->faults != 0 ? !qres_policy_has_early_steps(policy)
                                      : training->rule == QRES_RULE_MEAN);
    }
    return training->is_masked <= 1 && training->faults != 0;
}

static int is_valid_training(const struct qres_training *training,
                             const struct qres_swarm_policy *policy) {
    return qres_policy_is_committee(policy) &&
           has_valid_projection(training, policy) &&
           has_valid_encoding(training, policy) &&
           has_known_methods(training) && has_valid_trust(training, policy) &&
           training->faults <= QRES_TRAINING_FAULTS_MAX &&
           3u * training->faults + 1 <= policy->fleet;
}

/* The message that the authority signs. It ends with the packed fields. */
static void pack_training(const struct qres_training *training,
                          const struct qres_swarm_policy *policy,
                          uint8_t message[TRAINING_MESSAGE_SIZE]) {
    uint8_t *out = message + TRAINING_AT_FIELDS;

    memcpy(message, TRAINING_CONTEXT, TRAINING_AT_SWARM);
    memcpy(message + TRAINING_AT_SWARM, policy->swarm, QRES_SWARM_ID_SIZE);
    memset(out, 0, TRAINING_UNSIGNED_SIZE);
    memcpy(out, "QRT1\1", 6);
    memcpy(out + 8, training->initial, sizeof training->initial);
    memcpy(out + 40, training->seed, sizeof training->seed);
    qres_store32(out + 56, training->weights);
    qres_store32(out + 60, training->gain);
    qres_store32(out + 64, training->norm);
    qres_store16(out + 68, training->coefficients);
    out[70] = training->projection;
    out[71] = training->fraction_bits;
    out[72] = training->change_bits;
    out[73] = training->momentum;
    out[74] = training->rule;
    out[75] = training->faults;
    out[76] = training->is_masked;
}

static void unpack_training(struct qres_training *training, const uint8_t *in) {
    memset(training, 0, sizeof *training);
    memcpy(training->initial, in + 8, sizeof training->initial);
    memcpy(training->seed, in + 40, sizeof training->seed);
    training->weights = qres_load32(in + 56);
    training->gain = qres_load32(in + 60);
    training->norm = qres_load32(in + 64);
    training->coefficients = qres_load16(in + 68);
    training->projection = in[70];
    training->fraction_bits = in[71];
    training->change_bits = in[72];
    training->momentum = in[73];
    training->rule = in[74];
    training->faults = in[75];
    training->is_masked = in[76];
}

int qres_training_sign(const struct qres_training *training,
                       const struct qres_swarm_policy *policy,
                       const struct qres_signer *authority,
                       uint8_t out[QRES_TRAINING_SIZE]) {
    uint8_t message[TRAINING_MESSAGE_SIZE];

    if (!is_valid_training(training, policy)) {
        return QRES_E_RANGE;
    }
    pack_training(training, policy, message);
    memcpy(out, message + TRAINING_AT_FIELDS, TRAINING_UNSIGNED_SIZE);
    authority->sign(authority->context, message, sizeof message,
                    out + TRAINING_UNSIGNED_SIZE);
    return QRES_OK;
}

int qres_training_read(struct qres_training *training,
                       const struct qres_swarm_policy *policy,
                       const struct qres_signer *signer,
                       const uint8_t in[QRES_TRAINING_SIZE]) {
    uint8_t message[TRAINING_MESSAGE_SIZE];
    struct qres_training read;

    if (memcmp(in, "QRT1", 4) != 0) {
        return QRES_E_DATA;
    }
    unpack_training(&read, in);
    if (qres_load16(in + 4) != 1 || !has_known_methods(&read)) {
        return QRES_E_VERSION;
    }
    pack_training(&read, policy, message); /* with zeros as reserved bytes */
    if (memcmp(in, message + TRAINING_AT_FIELDS, TRAINING_UNSIGNED_SIZE) != 0 ||
        !is_valid_training(&read, policy)) {
        return QRES_E_DATA;
    }
    if (!signer->verify(signer->context, policy->authority, message,
                        sizeof message, in + TRAINING_UNSIGNED_SIZE)) {
        return QRES_E_CHECKSUM;
    }
    *training = read;
    return QRES_OK;
}
