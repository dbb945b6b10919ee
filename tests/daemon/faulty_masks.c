/*
 * faulty_masks.c: a recorder that lies or vanishes in the middle of a masked
 * round.
 *
 * Tests: linked into qresd in the place of mask_message_sign(), by which all
 * messages go, and of mask_member_step(). $QRES_FAULTY says what it does:
 * "deal" gives one member shares that do not have the names in its keys;
 * "long" hands in an update that is longer than the roster allows; a number is
 * the type of the message (spec/masking.md 3) before which the process ends.
 *
 * "parent" runs the round on a forged parent. "proof" signs for the real round,
 * but proves and verifies with a forged parent. "frame", as the aggregator,
 * withholds all uploads and forwards altered and replayed ones as evidence.
 * "withhold" sends no PROVE.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "mask_aggregator.h"
#include "mask_member.h"
#include "mask_post.h"
#include "mask_seat.h"

size_t __real_mask_message_sign(uint8_t *out, size_t size,
                                const struct mask_round *round,
                                const struct qres_signer *signer);
size_t __wrap_mask_message_sign(uint8_t *out, size_t size,
                                const struct mask_round *round,
                                const struct qres_signer *signer);

size_t __wrap_mask_message_sign(uint8_t *out, size_t size,
                                const struct mask_round *round,
                                const struct qres_signer *signer) {
    const char *fault = getenv("QRES_FAULTY");
    unsigned victim = out[1] == 0;

    if (fault != NULL && strtol(fault, NULL, 10) == out[0]) {
        (void)raise(SIGKILL);
    }
    if (fault != NULL && strcmp(fault, "deal") == 0 && out[0] == MASK_KEYS) {
        out[MASK_KEYS_ROWS + (victim + 1) * MASK_ROW_SIZE - 1] ^= 1;
    }
    return __real_mask_message_sign(out, size, round, signer);
}

int __real_mask_member_step(struct mask_member *member,
                            const struct mask_event *event);
int __wrap_mask_member_step(struct mask_member *member,
                            const struct mask_event *event);

int __wrap_mask_member_step(struct mask_member *member,
                            const struct mask_event *event) {
    const char *fault = getenv("QRES_FAULTY");
    const struct mask_round *round = member->round;
    int32_t values[MASK_DIMENSION_MAX] = {0};
    struct mask_event own = *event;
    struct mask_round lax = *round;
    int result;

    if (fault == NULL || strcmp(fault, "long") != 0 ||
        event->kind != MASK_BEGIN) {
        return __real_mask_member_step(member, event);
    }
    while ((uint64_t)values[0] * (uint64_t)values[0] <= round->rules.bound) {
        values[0] += 1 << 16;
    }
    own.values = values;
    lax.rules.bound = MASK_BOUND_MAX;
    member->round = &lax;
    result = __real_mask_member_step(member, &own);
    member->round = round;
    return result;
}

static bool has_fault(const char *name) {
    const char *fault = getenv("QRES_FAULTY");

    return fault != NULL && strcmp(fault, name) == 0;
}

__typeof__(mask_seat_open) __real_mask_seat_open, __wrap_mask_seat_open;

struct mask_seat *__wrap_mask_seat_open(const struct mask_round *round,
                                        const struct mask_sitter *sitter,
                                        const struct mask_seat_port *port) {
    struct mask_round forged = *round;

    if (has_fault("parent") || has_fault("proof")) {
        forged.parent[0] ^= 1;
    }
    if (has_fault("parent")) {
        mask_round_move(&forged, forged.number);
    }
    return __real_mask_seat_open(&forged, sitter, port);
}

static void accuse(const struct mask_ports *ports, const uint8_t *upload,
                   size_t size) {
    const struct mask_effect effect = {.kind = MASK_SEND,
                                       .to = MASK_ALL,
                                       .bytes = upload,
                                       .size = size,
                                       .is_evidence = 1};

    (void)ports->effect(ports->context, &effect);
}

__typeof__(mask_aggregator_step) __real_mask_aggregator_step,
    __wrap_mask_aggregator_step;

int __wrap_mask_aggregator_step(struct mask_aggregator *aggregator,
                                const struct mask_event *event) {
    static uint8_t earlier[MASK_GROUP_MAX][MASK_UPLOAD_MAX];
    const struct mask_ports *ports = aggregator->ports;
    size_t size = event->size;
    uint8_t *copy;

    if (!has_fault("frame") || event->kind != MASK_HEAR ||
        event->bytes[0] != MASK_UPLOAD ||
        event->bytes[1] == aggregator->round->aggregator) {
        return __real_mask_aggregator_step(aggregator, event);
    }
    copy = earlier[event->bytes[1]];
    accuse(ports, copy, size); /* replayed */
    memcpy(copy, event->bytes, MASK_BODY);
    accuse(ports, copy, size); /* with this round's number */
    memcpy(copy, event->bytes, size);
    copy[size - QRES_SIGNATURE_SIZE - SCALAR_SIZE] ^= 1;
    accuse(ports, copy, size); /* with a damaged proof */
    (void)__real_mask_message_sign(copy, size - QRES_SIGNATURE_SIZE,
                                   aggregator->round, &ports->signer);
    accuse(ports, copy, size); /* signed by the aggregator */
    memcpy(copy, event->bytes, size);
    accuse(ports, copy, size); /* valid */
    return QRES_E_STATE;
}

__typeof__(mask_post_send) __real_mask_post_send, __wrap_mask_post_send;

int __wrap_mask_post_send(struct mask_post *post, uint8_t to,
                          const uint8_t *bytes, size_t size) {
    return has_fault("withhold") && bytes[0] == MASK_PROVE
               ? QRES_OK
               : __real_mask_post_send(post, to, bytes, size);
}
