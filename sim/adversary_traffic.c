/*
 * adversary_traffic.c: too little, too much, and too late of it.
 *
 * Simulator.
 */
#include <string.h>

#include "adversary.h"

/* ---- omission ------------------------------------------------------------ */

#define SMALL 60 /* digests, greetings: whoever sends those seems alive */

static void omit(struct sim_attacker *attacker,
                 const struct qres_node_event *event,
                 struct qres_effects *effects) {
    uint32_t kept = 0;

    (void)event;
    if (!attacker->is_active) {
        return;
    }
    for (uint32_t i = 0; i < effects->send_count; i++) {
        if (effects->sends[i].size <= SMALL) {
            effects->sends[kept++] = effects->sends[i];
        }
    }
    effects->send_count = kept;
}

const struct sim_adversary adversary_omission = {
    "omission", "appears to be online but forwards nothing", NULL, omit, NULL};

/* ---- flood --------------------------------------------------------------- */

#define FLOOD_SIZE 296 /* whole numbers of 8 bytes */

/* Whatever happens, 16 datagrams go out: noise that begins like a frame. */
static void flood(struct sim_attacker *attacker,
                  const struct qres_node_event *event,
                  struct qres_effects *effects) {
    uint32_t nodes = attacker->scenario->world.nodes;

    if (!attacker->is_active || event->kind != QRES_EVENT_TICK) {
        return;
    }
    while (effects->send_count < QRES_SENDS_MAX) {
        struct qres_send *send = &effects->sends[effects->send_count++];

        sim_address((uint32_t)qres_rng_below(&attacker->rng, nodes), &send->to);
        send->size = FLOOD_SIZE;
        for (size_t i = 0; i < FLOOD_SIZE; i += 8) {
            qres_store64(send->bytes + i, qres_rng_u64(&attacker->rng));
        }
        send->bytes[0] = 1u << 6; /* the version */
        send->bytes[3] = (uint8_t)(1 + send->bytes[3] % 16);
    }
}

const struct sim_adversary adversary_flood = {
    "flood", "continuously sends random datagrams to random nodes", NULL, flood,
    NULL};

/* ---- replay -------------------------------------------------------------- */

static void record(struct sim_attacker *attacker,
                   struct qres_node_event *event) {
    if (event->kind == QRES_EVENT_DATAGRAM) {
        struct sim_kept *kept =
            &attacker->kept[qres_rng_below(&attacker->rng, ATTACK_KEPT)];

        if (event->size <= sizeof kept->bytes &&
            qres_rng_below(&attacker->rng, 16) == 0) {
            memcpy(kept->bytes, event->bytes, event->size);
            kept->size = (uint16_t)event->size;
            kept->round = 1;
        }
    }
}

/* Old datagrams of others, as if they were new and its own. */
static void repeat(struct sim_attacker *attacker,
                   const struct qres_node_event *event,
                   struct qres_effects *effects) {
    const struct sim_kept *kept =
        &attacker->kept[qres_rng_below(&attacker->rng, ATTACK_KEPT)];
    struct qres_send *send = &effects->sends[effects->send_count];

    (void)event;
    if (attacker->is_active && kept->round != 0 &&
        effects->send_count < QRES_SENDS_MAX) {
        sim_address((uint32_t)qres_rng_below(&attacker->rng,
                                             attacker->scenario->world.nodes),
                    &send->to);
        send->size = kept->size;
        memcpy(send->bytes, kept->bytes, kept->size);
        effects->send_count++;
    }
}

const struct sim_adversary adversary_replay = {
    "replay", "resends captured datagrams to random nodes", record, repeat,
    NULL};
