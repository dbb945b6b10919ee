/*
 * adversary_eclipse.c: whoever meets attackers is to meet nobody else.
 *
 * Simulator.
 */
#include <string.h>

#include "adversary.h"
#include "wire.h"

#define TRIES 64 /* to find an accomplice by lot */

static void name_accomplice(struct sim_attacker *attacker, uint8_t *address) {
    const struct sim_scenario *scenario = attacker->scenario;
    uint32_t host = attacker->host;
    struct qres_address known;
    struct qres_rng draws;

    for (unsigned i = 0; i < TRIES; i++) {
        uint32_t other =
            (uint32_t)qres_rng_below(&attacker->rng, scenario->world.nodes);

        if (attack_recruits(scenario, other, &draws)) {
            host = other;
            break;
        }
    }
    sim_address(host, &known);
    memcpy(address, known.bytes, QRES_ADDRESS_SIZE);
}

/* Whether a frame goes out; addresses in it become those of accomplices. */
static int bend_frame(struct sim_attacker *attacker, uint8_t *frame) {
    struct qres_rng draws;

    switch (frame[0]) {
    case WIRE_SLOT:
        return attack_recruits(attacker->scenario,
                               (uint32_t)qres_load64(frame + 3) - 1, &draws);
    case WIRE_WALK:
        name_accomplice(attacker, frame + 2);
        return 1;
    case WIRE_PEERS:
        for (unsigned i = 0; i < frame[1]; i++) {
            name_accomplice(attacker,
                            frame + 2 + (size_t)i * QRES_ADDRESS_SIZE);
        }
        return 1;
    default:
        return 1;
    }
}

static void bend_datagram(struct sim_attacker *attacker,
                          struct qres_send *send) {
    const struct qres_swarm_policy *policy = &attacker->parts->config->policy;
    size_t kept = WIRE_HEAD;
    size_t at = WIRE_HEAD;
    size_t frame = wire_frame(policy, send->bytes, send->size, at);

    if (frame == 0) {
        return; /* a piece */
    }
    while (frame != 0) {
        size_t next = at + frame;

        if (bend_frame(attacker, send->bytes + at)) {
            memmove(send->bytes + kept, send->bytes + at, frame);
            kept += frame;
        }
        at = next;
        frame = wire_frame(policy, send->bytes, send->size, at);
    }
    send->size = (uint16_t)kept;
}

/* And at each tick somebody is asked for a link, as if in need of one. */
static void surround(struct sim_attacker *attacker,
                     const struct qres_node_event *event,
                     struct qres_effects *effects) {
    static const uint8_t greeting[] = {1u << 6, 0, 0, WIRE_HELLO, 1};

    if (!attacker->is_active) {
        return;
    }
    for (uint32_t i = 0; i < effects->send_count; i++) {
        bend_datagram(attacker, &effects->sends[i]);
    }
    if (event->kind == QRES_EVENT_TICK &&
        effects->send_count < QRES_SENDS_MAX) {
        struct qres_send *send = &effects->sends[effects->send_count++];

        sim_address((uint32_t)qres_rng_below(&attacker->rng,
                                             attacker->scenario->world.nodes),
                    &send->to);
        send->size = sizeof greeting;
        memcpy(send->bytes, greeting, sizeof greeting);
    }
}

const struct sim_adversary adversary_eclipse = {
    "eclipse",
    "forwards and advertises only other attackers; shifts its weights", NULL,
    surround, attack_shift};
