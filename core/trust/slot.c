/*
 * slot.c: what an author says in a round: written, read, judged.
 *
 * Room: trust. Spec: spec/protocol.md 4.
 */
#include "qres/trust.h"

#include "slot_model.h"

#include <string.h>

#define CONTEXT      "qres/1/slot"
#define CONTEXT_SIZE (sizeof CONTEXT - 1)

enum { TYPE = 1, SLOT_SIGNED = CONTEXT_SIZE + QRES_BLAKE3_SIZE };

/* What is signed: the context and the hash of the content. */
static void make_signed(const struct qres_swarm_policy *policy,
                        const uint8_t *bytes, size_t size, uint64_t round,
                        uint8_t message[SLOT_SIGNED]) {
    uint8_t number[8];
    const struct qres_part parts[] = {
        {CONTEXT, CONTEXT_SIZE},
        {policy->swarm, QRES_SWARM_ID_SIZE},
        {bytes + 2, 8},
        {number, sizeof number},
        {bytes, 2},
        {bytes + QRES_SLOT_MODEL,
         size - QRES_SLOT_MODEL - QRES_SIGNATURE_SIZE}};

    qres_store64(number, round);
    memcpy(message, CONTEXT, CONTEXT_SIZE);
    qres_blake3_short(parts, 6, message + CONTEXT_SIZE);
}

/* Age, digest, error, accused. */
static void write_tail(const struct qres_statement *statement, uint64_t round,
                       uint8_t *out, uint8_t *tail) {
    uint64_t age = round - statement->digest_round;

    QRES_ASSERT(statement->accused_count <= QRES_ACCUSED_MAX);
    out[1] |= statement->accused_count;
    memset(tail, 0, 9);
    if (statement->has_digest && age <= UINT8_MAX) {
        out[1] |= QRES_SLOT_HAS_DIGEST;
        tail[0] = (uint8_t)age;
        memcpy(tail + 1, statement->digest, sizeof statement->digest);
    }
    qres_store16(tail + 9, statement->error);
    for (size_t i = 0; i < statement->accused_count; i++) {
        QRES_ASSERT(i == 0 ||
                    statement->accused[i - 1] < statement->accused[i]);
        qres_store64(tail + 11 + 8 * i, statement->accused[i]);
    }
}

size_t qres_slot_write(const struct qres_swarm_policy *policy,
                       const struct qres_certificate *certificate,
                       uint64_t round, struct qres_statement *statement,
                       const struct qres_signer *signer, uint8_t *out) {
    uint8_t message[SLOT_SIGNED];
    size_t size;

    out[0] = TYPE;
    qres_store64(out + 2, certificate->serial);
    qres_store32(out + 10, (uint32_t)round);
    qres_slot_model_write(policy, statement, out);
    write_tail(statement, round, out,
               out + qres_slot_tail(out, policy->dimension));
    size = qres_slot_size(out, policy->dimension);
    make_signed(policy, out, size, round, message);
    signer->sign(signer->context, message, sizeof message,
                 out + size - QRES_SIGNATURE_SIZE);
    return size;
}

static int is_tail(const uint8_t *bytes, const uint8_t *tail) {
    unsigned digest = 0;

    for (unsigned i = 0; i < 9; i++) {
        digest |= tail[i];
    }
    for (unsigned i = 1; i < qres_slot_accused(bytes); i++) {
        if (qres_load64(tail + 3 + 8 * (size_t)i) >=
            qres_load64(tail + 11 + 8 * (size_t)i)) {
            return 0;
        }
    }
    return digest == 0 || (bytes[1] & QRES_SLOT_HAS_DIGEST) != 0;
}

/* Flags that a policy has, with a model that is scaled only if it is short. */
static int has_flags(const struct qres_swarm_policy *policy, uint8_t flags) {
    unsigned form = flags & ~(2u * QRES_SLOT_HAS_DIGEST - 1);

    if (qres_policy_length(policy) != 0) {
        form &= QRES_SLOT_IS_SHORT | QRES_SLOT_IS_SCALED; /* any scale */
    }
    return form == 0 || ((policy->reserved & QRES_POLICY_SHORT_STORMS) != 0 &&
                         (form == QRES_SLOT_IS_SHORT ||
                          form == (QRES_SLOT_IS_SHORT | QRES_SLOT_IS_SCALED)));
}

int qres_slot_read(struct qres_slot *slot,
                   const struct qres_swarm_policy *policy, uint64_t near_round,
                   const uint8_t *in, size_t size) {
    struct qres_slot read = {.bytes = in};

    if (size < 2) {
        return QRES_E_END;
    }
    if (in[0] != TYPE || !has_flags(policy, in[1]) ||
        qres_slot_accused(in) > QRES_ACCUSED_MAX) {
        return QRES_E_DATA;
    }
    read.size = (uint16_t)qres_slot_size(in, policy->dimension);
    if (size < read.size) {
        return QRES_E_END;
    }
    if (!is_tail(in, in + qres_slot_tail(in, policy->dimension))) {
        return QRES_E_DATA;
    }
    read.author = qres_load64(in + 2);
    read.round = near_round + (uint64_t)(int64_t)qres_int32(
                                  qres_load32(in + 10) - (uint32_t)near_round);
    *slot = read;
    return QRES_OK;
}

int qres_slot_check(struct qres_slot *slot,
                    const struct qres_swarm_policy *policy,
                    const struct qres_certificate *certificate,
                    const struct qres_signer *signer) {
    uint64_t epoch = slot->round / QRES_EPOCH_ROUNDS;
    uint8_t message[SLOT_SIGNED];
    uint64_t ticket;

    if (slot->author != certificate->serial) {
        return QRES_E_FOUND;
    }
    if (epoch < certificate->first_epoch || epoch > certificate->last_epoch) {
        return QRES_E_RANGE;
    }
    ticket = qres_ticket(certificate, slot->round);
    if ((certificate->roles & QRES_ROLE_MEMBER) == 0 ||
        !qres_ticket_wins(policy, ticket) ||
        slot->round % qres_policy_step_rounds(policy) >=
            qres_policy_shards(policy)) {
        return QRES_E_STATE;
    }
    if (!qres_slot_model_check(policy, slot->bytes)) {
        return QRES_E_DATA;
    }
    make_signed(policy, slot->bytes, slot->size, slot->round, message);
    if (!signer->verify(signer->context, certificate->key, message,
                        sizeof message,
                        slot->bytes + slot->size - QRES_SIGNATURE_SIZE)) {
        return QRES_E_CHECKSUM;
    }
    slot->ticket = ticket;
    slot->end =
        certificate->last_epoch * QRES_EPOCH_ROUNDS + (QRES_EPOCH_ROUNDS - 1);
    memcpy(slot->name, message + CONTEXT_SIZE, QRES_SLOT_NAME);
    return QRES_OK;
}

void qres_slot_open(const struct qres_slot *slot,
                    const struct qres_swarm_policy *policy,
                    struct qres_statement *statement) {
    const uint8_t *tail =
        slot->bytes + qres_slot_tail(slot->bytes, policy->dimension);

    memset(statement, 0, sizeof *statement);
    for (size_t i = 0; i < policy->dimension; i++) {
        statement->values[i] = qres_slot_value(slot->bytes, i);
    }
    statement->has_digest = (slot->bytes[1] & QRES_SLOT_HAS_DIGEST) != 0;
    statement->digest_round = slot->round - tail[0];
    memcpy(statement->digest, tail + 1, sizeof statement->digest);
    statement->error = qres_load16(tail + 9);
    statement->is_short = (slot->bytes[1] & QRES_SLOT_IS_SHORT) != 0;
    statement->scale = (uint8_t)qres_slot_scale(slot->bytes);
    statement->accused_count = (uint8_t)qres_slot_accused(slot->bytes);
    QRES_ASSERT(statement->accused_count <= QRES_ACCUSED_MAX);
    for (size_t i = 0; i < statement->accused_count; i++) {
        statement->accused[i] = qres_load64(tail + 11 + 8 * i);
    }
}
