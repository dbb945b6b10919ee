/*
 * adversary_servers.c: false answers to newcomers and to the stormed.
 *
 * Simulator.
 */
#include <string.h>

#include "adversary.h"
#include "qres/cure.h"
#include "wire.h"

/* ---- a state that nobody has --------------------------------------------- */

#define CONTEXT "qres/1/summary"
#define HISTORY 8 /* the summary's hash begins behind its round */

/* STATE: u64 nonce, certificate, summary, signature; it comes alone. */
static void sign_again(const struct sim_attacker *attacker, uint8_t *frame) {
    const struct qres_node_parts *parts = attacker->parts;
    const struct qres_swarm_policy *policy = &parts->config->policy;
    size_t size = QRES_SUMMARY_SIZE(policy->dimension);
    uint8_t *summary = frame + 1 + 8 + QRES_CERTIFICATE_SIZE;
    uint8_t message[320];
    uint8_t *place = message;

    summary[HISTORY] ^= 0x55;
    memcpy(place, CONTEXT, sizeof CONTEXT - 1);
    place += sizeof CONTEXT - 1;
    memcpy(place, policy->swarm, QRES_SWARM_ID_SIZE);
    place += QRES_SWARM_ID_SIZE;
    memcpy(place, frame + 1, 8);
    memcpy(place + 8, summary, size);
    parts->signer.sign(parts->signer.context, message,
                       (size_t)(place - message) + 8 + size, summary + size);
}

static void tell_false_state(struct sim_attacker *attacker,
                             const struct qres_node_event *event,
                             struct qres_effects *effects) {
    (void)event;
    for (uint32_t i = 0; attacker->is_active && i < effects->send_count; i++) {
        struct qres_send *send = &effects->sends[i];

        if (send->size > WIRE_HEAD && send->bytes[WIRE_HEAD] == WIRE_STATE) {
            sign_again(attacker, send->bytes + WIRE_HEAD);
        }
    }
}

const struct sim_adversary adversary_false_state = {
    "false-state", "sends joining nodes a false summary of the global model",
    NULL, tell_false_state, NULL};

/* ---- whoever a newcomer could meet --------------------------------------- */

/* By the number of the host: liars, and those that leave all out. */
static void serve_badly(struct sim_attacker *attacker,
                        const struct qres_node_event *event,
                        struct qres_effects *effects) {
    if (attacker->host % 2 != 0) {
        adversary_omission.after(attacker, event, effects);
    } else {
        adversary_forgery.after(attacker, event, effects);
        tell_false_state(attacker, event, effects);
    }
}

const struct sim_adversary adversary_bad_servers = {
    "bad-servers", "half use false-state and forgery, the other half omission",
    NULL, serve_badly, NULL};

/* ---- genes that do not exist --------------------------------------------- */

/* Whoever asks for a cure is offered a wonderful one. */
static void promise(struct sim_attacker *attacker,
                    const struct qres_node_event *event,
                    struct qres_effects *effects) {
    const struct qres_swarm_policy *policy = &attacker->parts->config->policy;
    struct qres_cure_offer offer = {{0}, 1, 1, 300};
    struct qres_send *send = &effects->sends[effects->send_count];
    size_t at = WIRE_HEAD;
    size_t frame;

    if (!attacker->is_active || event->kind != QRES_EVENT_DATAGRAM ||
        effects->send_count == QRES_SENDS_MAX) {
        return;
    }
    frame = wire_frame(policy, event->bytes, event->size, at);
    while (frame != 0 && event->bytes[at] != WIRE_REQUEST) {
        at += frame;
        frame = wire_frame(policy, event->bytes, event->size, at);
    }
    if (frame == 0) {
        return;
    }
    qres_store64(offer.id, qres_rng_u64(&attacker->rng));
    send->to = event->from;
    memset(send->bytes, 0, WIRE_HEAD);
    send->bytes[0] = 1u << 6; /* the version */
    send->bytes[WIRE_HEAD] = WIRE_OFFER;
    qres_cure_offer_pack(&offer, send->bytes + WIRE_HEAD + 1);
    send->size = WIRE_HEAD + 1 + QRES_CURE_SIZE;
    effects->send_count++;
}

const struct sim_adversary adversary_false_cure = {
    "false-cure", "offers nodes in a storm a gene that does not exist", NULL,
    promise, NULL};
