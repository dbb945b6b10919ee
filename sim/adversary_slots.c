/*
 * adversary_slots.c: lies in what an author says, and in what others said.
 *
 * Simulator.
 */
#include <string.h>

#include "adversary.h"
#include "wire.h"

/* ---- late release -------------------------------------------------------- */

static struct sim_kept *find_kept(struct sim_attacker *attacker,
                                  uint64_t round) {
    for (unsigned i = 0; i < ATTACK_KEPT; i++) {
        struct sim_kept *kept = &attacker->kept[i];

        if (round == 0 ? kept->round == 0
                       : kept->round != 0 && kept->round <= round) {
            return kept;
        }
    }
    return NULL;
}

/*
 * A slot is released when the node hears that it was stored: it hears so up to
 * two thirds of the window later, or when the attack ends.
 */
static void hold_back(struct sim_attacker *attacker,
                      struct qres_node_event *event) {
    uint64_t history = attacker->scenario->swarm.history;
    struct sim_kept *kept;

    if (event->kind == QRES_EVENT_STORED && attacker->is_active) {
        kept = find_kept(attacker, 0);
        if (kept != NULL && event->size <= sizeof kept->bytes) {
            memcpy(kept->bytes, event->bytes, event->size);
            kept->size = (uint16_t)event->size;
            kept->round = attacker->node->round + 1 +
                          qres_rng_below(&attacker->rng, 2 * history / 3);
            event->kind = QRES_EVENT_TICK;
        }
        return;
    }
    kept = find_kept(attacker,
                     attacker->is_active ? attacker->node->round : UINT64_MAX);
    if (event->kind == QRES_EVENT_TICK && kept != NULL) {
        event->kind = QRES_EVENT_STORED;
        event->bytes = kept->bytes;
        event->size = kept->size;
        event->result = QRES_OK;
        kept->round = 0;
    }
}

const struct sim_adversary adversary_late_release = {
    "late-release",
    "delays its model updates by up to two thirds of the window", hold_back,
    NULL, NULL};

/* ---- digests ------------------------------------------------------------- */

static void lie_about_state(struct sim_attacker *attacker,
                            struct qres_node_event *event) {
    struct qres_node *node = attacker->node;

    (void)event;
    if (attacker->is_active) {
        qres_store64(node->digests[node->round % QRES_DIGESTS],
                     qres_rng_u64(&attacker->rng));
    }
}

const struct sim_adversary adversary_digest_lies = {
    "digest-lies", "advertises random digests of the global model",
    lie_about_state, NULL, NULL};

/* ---- equivocation -------------------------------------------------------- */

/* Another slot of the same round, of the same size; 0 if it has none. */
static size_t make_twin(const struct sim_attacker *attacker, const uint8_t *own,
                        size_t left,
                        uint8_t twin[QRES_SLOT_SIZE_MAX(QRES_DIMENSION_MAX)]) {
    const struct qres_node_parts *parts = attacker->parts;
    struct qres_statement *statement = &parts->work->statement;
    struct qres_slot slot;

    if (qres_slot_read(&slot, &parts->config->policy, attacker->node->round,
                       own, left) != QRES_OK ||
        slot.author != parts->config->certificate.serial) {
        return 0;
    }
    qres_slot_open(&slot, &parts->config->policy, statement);
    statement->values[0] = -statement->values[0] + 4096;
    return qres_slot_write(&parts->config->policy, &parts->config->certificate,
                           slot.round, statement, &parts->signer, twin);
}

/* Every second peer hears the twin instead. */
static void say_both(struct sim_attacker *attacker,
                     const struct qres_node_event *event,
                     struct qres_effects *effects) {
    const struct qres_swarm_policy *policy = &attacker->parts->config->policy;
    uint8_t twin[QRES_SLOT_SIZE_MAX(QRES_DIMENSION_MAX)];

    (void)event;
    for (uint32_t i = 0; attacker->is_active && i < effects->send_count; i++) {
        struct qres_send *send = &effects->sends[i];
        size_t at = WIRE_HEAD;
        size_t frame = wire_frame(policy, send->bytes, send->size, at);

        for (; frame != 0 && sim_address_host(&send->to) % 2 != 0;
             at += frame,
             frame = wire_frame(policy, send->bytes, send->size, at)) {
            if (send->bytes[at] == WIRE_SLOT &&
                make_twin(attacker, send->bytes + at + 1, frame - 1, twin) ==
                    frame - 1) {
                memcpy(send->bytes + at + 1, twin, frame - 1);
            }
        }
    }
}

const struct sim_adversary adversary_equivocation = {
    "equivocation",
    "signs two updates per round and sends each to half of its peers", NULL,
    say_both, NULL};

/* ---- framing ------------------------------------------------------------- */

void attack_restate(struct sim_attacker *attacker,
                    struct qres_node_event *event,
                    void (*change)(const struct sim_attacker *attacker,
                                   struct qres_statement *statement)) {
    const struct qres_node_parts *parts = attacker->parts;
    struct qres_statement *statement = &parts->work->statement;
    uint8_t *bytes = attacker->kept[0].bytes;
    struct qres_slot slot;

    if (!attacker->is_active || event->kind != QRES_EVENT_STORED ||
        event->size <= 8 ||
        qres_slot_read(&slot, &parts->config->policy, qres_load64(event->bytes),
                       event->bytes + 8, event->size - 8) != QRES_OK) {
        return;
    }
    qres_slot_open(&slot, &parts->config->policy, statement);
    change(attacker, statement);
    qres_store64(bytes, slot.round);
    event->size = 8 + (uint32_t)qres_slot_write(
                          &parts->config->policy, &parts->config->certificate,
                          slot.round, statement, &parts->signer, bytes + 8);
    event->bytes = bytes;
}

/* The same four members in each slot, which takes their place. */
static void accuse(const struct sim_attacker *attacker,
                   struct qres_statement *statement) {
    (void)attacker;
    statement->accused_count = QRES_ACCUSED_MAX;
    for (uint64_t i = 0; i < QRES_ACCUSED_MAX; i++) {
        statement->accused[i] = i + 1;
    }
}

static void frame(struct sim_attacker *attacker,
                  struct qres_node_event *event) {
    attack_restate(attacker, event, accuse);
}

const struct sim_adversary adversary_framing = {
    "framing", "falsely accuses the same four nodes in every update", frame,
    NULL, NULL};

/* ---- forgery ------------------------------------------------------------- */

/* Slots of others are passed on with a bit of their model changed. */
static void falsify(struct sim_attacker *attacker,
                    const struct qres_node_event *event,
                    struct qres_effects *effects) {
    const struct qres_swarm_policy *policy = &attacker->parts->config->policy;

    (void)event;
    for (uint32_t i = 0; attacker->is_active && i < effects->send_count; i++) {
        struct qres_send *send = &effects->sends[i];
        size_t at = WIRE_HEAD;
        size_t frame = wire_frame(policy, send->bytes, send->size, at);

        while (frame != 0) {
            if (send->bytes[at] == WIRE_SLOT) {
                send->bytes[at + 1 + QRES_SLOT_MODEL + 1] ^= 1;
            }
            at += frame;
            frame = wire_frame(policy, send->bytes, send->size, at);
        }
    }
}

const struct sim_adversary adversary_forgery = {
    "forgery", "alters the model updates that it forwards", NULL, falsify,
    NULL};
