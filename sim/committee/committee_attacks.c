/*
 * committee_attacks.c: malicious aggregators, and partitions during the vote.
 *
 * Simulator. Spec: spec/committee.md 4 and 5.
 *
 * An attacker is an unmodified member behind a filter. Equivocation needs no
 * special code either: two replicas share one key, and each talks to half of
 * the swarm. The halves alternate in the rotation, so that they divide every
 * committee evenly.
 */
#include "committee_swarm.h"

#include <string.h>

#define STREAM_SPLIT UINT64_C(0x2100000000)

enum { STATUS = 2, PUSH = 3, GET = 5, PIECE = 6, VOTE = 7 };
enum { RESULT, PROPOSAL };

/* Offsets in a datagram. */
enum { AT_STEP = 1, AT_DEPTH = 3, AT_HEIGHT = 5, AT_EXTENSION = 9 };

/* Offsets in its body. */
enum { AT_SUBJECT = 1, AT_HINTS = 2, AT_OFFSET = 5 };

enum {
    EXTENSION_SIZE = 3, /* of the header in a chained swarm */
    HINT_SIZE = 6 + QRES_ADDRESS_SIZE,
    SECOND_REPLICA = 0x80, /* in the type, between attackers */
    PHASE_PROPOSE = 80,
    PHASE_COUNT = 128
};

static int is_attacking(const struct sim_trainer *trainer) {
    return trainer->is_attacker &&
           faults_strike(trainer->swarm->scenario, trainer->swarm->time_us);
}

static uint32_t side_of(const struct sim_trainer *trainer) {
    return trainer->position % 2;
}

static uint64_t phase_of(const struct sim_committee *swarm) {
    uint64_t period_us = swarm->scenario->swarm.period_us;

    return swarm->time_us % period_us / (period_us / PHASE_COUNT);
}

static size_t body_offset(const struct sim_trainer *trainer) {
    return qres_policy_is_chained(&trainer->config.policy)
               ? AT_EXTENSION + EXTENSION_SIZE
               : AT_EXTENSION;
}

/* The bytes of a PIECE follow its offset and its total size. */
static size_t piece_offset(const struct sim_trainer *trainer) {
    return body_offset(trainer) + AT_OFFSET +
           (qres_policy_is_chained(&trainer->config.policy) ? 8 : 4);
}

static int is_about(const struct sim_plaintext *datagram, uint8_t type,
                    uint8_t object) {
    return datagram->size >= body_offset(datagram->peer) + AT_OFFSET + 2 &&
           datagram->bytes[0] == type &&
           datagram->bytes[body_offset(datagram->peer)] == object;
}

static int is_first_piece(const struct sim_plaintext *datagram,
                          uint8_t object) {
    return is_about(datagram, PIECE, object) &&
           qres_load16(datagram->bytes + body_offset(datagram->peer) +
                       AT_OFFSET) == 0;
}

static void add_to_field(uint8_t *field, uint32_t amount) {
    qres_store32(field, qres_load32(field) + amount);
}

/* ---- attacks ------------------------------------------------------------- */

/* Hides the attacker's result, but lets it fetch those of others. */
static int withhold_result(struct sim_plaintext *datagram) {
    qres_store16(datagram->bytes + AT_DEPTH, 0);
    qres_store32(datagram->bytes + AT_HEIGHT, 0);
    return !is_about(datagram, PIECE, RESULT);
}

/* Reveals a result only just before the next vote, and only to one side. */
static int release_late(const struct sim_committee *swarm,
                        struct sim_plaintext *datagram) {
    return (phase_of(swarm) >= PHASE_PROPOSE - 1 &&
            side_of(datagram->peer) == 0 &&
            qres_load32(datagram->bytes + AT_HEIGHT) <=
                qres_load16(datagram->bytes + AT_STEP)) ||
           withhold_result(datagram);
}

/* One side is offered a real result as that of the committee's next turn. */
static uint32_t forged_lead(const struct sim_trainer *victim) {
    return side_of(victim) == 0 ? victim->config.policy.fleet : 0;
}

/* The other side receives a result with an altered field. */
static void forge_result(struct qres_rng *rng, struct sim_plaintext *datagram) {
    uint32_t lead = forged_lead(datagram->peer);
    uint8_t *bytes = datagram->bytes;

    if (bytes[0] != GET) {
        add_to_field(bytes + AT_HEIGHT, lead);
    }
    if (!is_about(datagram, PIECE, RESULT)) {
        return;
    }
    add_to_field(bytes + body_offset(datagram->peer) + AT_SUBJECT, lead);
    if (lead == 0) {
        bytes[piece_offset(datagram->peer) +
              qres_rng_below(rng, datagram->size -
                                      piece_offset(datagram->peer))] ^= 1;
    } else if (is_first_piece(datagram, RESULT)) {
        add_to_field(bytes + piece_offset(datagram->peer), lead);
    }
}

static void forge_vote(struct sim_plaintext *datagram) {
    if (datagram->bytes[0] == VOTE &&
        datagram->size > body_offset(datagram->peer)) {
        datagram->bytes[body_offset(datagram->peer)] ^= 1;
    } else if (is_first_piece(datagram, PROPOSAL)) {
        datagram->bytes[piece_offset(datagram->peer)] ^= 1;
    }
}

/* Each hint names a random simulated address, half of which are unused. */
static void forge_addresses(struct sim_trainer *trainer,
                            struct sim_plaintext *datagram) {
    uint64_t nodes = trainer->swarm->scenario->world.nodes;

    for (size_t end = body_offset(datagram->peer) + AT_HINTS + HINT_SIZE;
         datagram->bytes[0] == STATUS && end <= datagram->size;
         end += HINT_SIZE) {
        struct qres_address address;

        sim_address((uint32_t)qres_rng_below(&trainer->rng, 2 * nodes),
                    &address);
        memcpy(datagram->bytes + end - sizeof address, &address,
               sizeof address);
    }
}

static void corrupt(struct qres_rng *rng, struct sim_plaintext *datagram) {
    uint64_t kind = qres_rng_below(rng, 8);
    size_t at = (size_t)qres_rng_below(rng, datagram->size);

    if (kind == 0) {
        datagram->size = at + 1;
    } else if (kind < 4) {
        datagram->bytes[kind == 1 ? at % piece_offset(datagram->peer) : at] ^=
            (uint8_t)(1u << qres_rng_below(rng, 8));
    }
}

/* Returns 0 if the datagram for an honest member is to be dropped. */
static int tamper(struct sim_replica *sender, struct sim_plaintext *datagram) {
    struct sim_trainer *trainer = sender->trainer;
    const struct sim_committee_part *part =
        &trainer->swarm->scenario->committee;

    switch (part->attack) {
    case SIM_COMMITTEE_SILENT:
        return 0;
    case SIM_COMMITTEE_TWINS:
    case SIM_COMMITTEE_EQUIVOCATE:
        return sender->index == side_of(datagram->peer);
    case SIM_COMMITTEE_SHUN: /* the proposers then appear to censor */
        return datagram->bytes[0] != PUSH ||
               sim_committee_rank(datagram->peer,
                                  qres_load16(datagram->bytes + AT_STEP)) >
                   part->faults;
    case SIM_COMMITTEE_WITHHOLD:
        return withhold_result(datagram);
    case SIM_COMMITTEE_RELEASE_LATE:
        return release_late(trainer->swarm, datagram);
    case SIM_COMMITTEE_STALL: /* announces a result that it cannot serve */
        add_to_field(datagram->bytes + AT_HEIGHT, 1);
        return !is_about(datagram, PIECE, RESULT);
    case SIM_COMMITTEE_FORGE_RESULTS:
        forge_result(&trainer->rng, datagram);
        return 1;
    case SIM_COMMITTEE_FORGE_VOTES:
        forge_vote(datagram);
        return 1;
    case SIM_COMMITTEE_FORGE_ADDRESSES:
        forge_addresses(trainer, datagram);
        return 1;
    case SIM_COMMITTEE_CORRUPT:
        corrupt(&trainer->rng, datagram);
        return 1;
    default:
        return 1;
    }
}

/* Competes with honest sources by announcing a result 32 times per step. */
uint64_t sim_committee_announce(struct sim_trainer *trainer) {
    const struct sim_scenario *scenario = trainer->swarm->scenario;
    uint32_t step = (uint32_t)sim_round(scenario, trainer->swarm->time_us);
    uint8_t status[AT_EXTENSION + EXTENSION_SIZE + AT_HINTS] = {STATUS};

    if (!is_attacking(trainer) ||
        scenario->committee.attack != SIM_COMMITTEE_STALL) {
        return SIM_NEVER;
    }
    if (trainer->now_us < trainer->announce_us) {
        return trainer->announce_us;
    }
    qres_store16(status + AT_STEP, (uint16_t)step);
    qres_store16(status + AT_DEPTH, UINT16_MAX);
    qres_store32(status + AT_HEIGHT, step + 1);
    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        struct qres_address to;

        if (!trainer->swarm->trainers[i].is_attacker) {
            sim_address(i, &to);
            qres_link_send(&trainer->link, trainer->now_us, &to, status,
                           body_offset(trainer) + AT_HINTS);
        }
    }
    trainer->announce_us = trainer->now_us + scenario->swarm.period_us / 32;
    return trainer->announce_us;
}

/* ---- filters ------------------------------------------------------------- */

int sim_committee_filter_out(struct sim_replica *sender,
                             struct sim_plaintext *datagram) {
    if (!is_attacking(sender->trainer)) {
        return sender->index == 0;
    }
    if (datagram->peer->is_attacker) {
        datagram->bytes[0] |= (uint8_t)(sender->index * SECOND_REPLICA);
        return 1;
    }
    return tamper(sender, datagram);
}

int sim_committee_filter_in(const struct sim_replica *receiver,
                            struct sim_plaintext *datagram) {
    const struct sim_trainer *trainer = receiver->trainer;
    uint32_t side = side_of(datagram->peer);
    uint8_t type = datagram->bytes[0];

    if (!is_attacking(trainer)) {
        return 1;
    }
    if (datagram->peer->is_attacker) {
        datagram->bytes[0] = type % SECOND_REPLICA;
        return type / SECOND_REPLICA == receiver->index;
    }
    switch (trainer->swarm->scenario->committee.attack) {
    case SIM_COMMITTEE_TWINS:
        return side == receiver->index;
    case SIM_COMMITTEE_EQUIVOCATE: /* both proposals list all contributors */
        return side == receiver->index || type == PUSH;
    case SIM_COMMITTEE_CENSOR:
        return side == 0 || type != PUSH;
    case SIM_COMMITTEE_FORGE_RESULTS:
        if (is_about(datagram, GET, RESULT)) {
            add_to_field(datagram->bytes + body_offset(datagram->peer) +
                             AT_SUBJECT,
                         0 - forged_lead(datagram->peer));
        }
        return 1;
    default:
        return 1;
    }
}

/* ---- partitions ---------------------------------------------------------- */

/* Returns 1 for about a third of the hosts. */
static int is_cut_off(struct qres_rng rng, uint32_t host) {
    qres_rng_skip(&rng, host);
    return qres_rng_below(&rng, 3) == 0;
}

/* A split lasts from shortly after the proposal to the next step. */
int sim_committee_is_partitioned(const struct sim_trainer *a,
                                 const struct sim_trainer *b) {
    const struct sim_scenario *scenario = a->swarm->scenario;
    const struct sim_committee_part *part = &scenario->committee;
    uint64_t time_us = a->swarm->time_us;
    uint64_t period_us = scenario->swarm.period_us;
    uint64_t start_us = period_us / PHASE_COUNT * PHASE_PROPOSE;
    struct qres_rng rng;

    if (!faults_strike(scenario, time_us) || a->is_attacker || b->is_attacker) {
        return 0;
    }
    if (part->attackers != 0 && part->attack == SIM_COMMITTEE_TWINS &&
        side_of(a) != side_of(b)) {
        return 1;
    }
    qres_rng_init(&rng, scenario->world.seed,
                  STREAM_SPLIT + time_us / period_us);
    start_us += qres_rng_below(&rng, 4 * scenario->links.delay_us +
                                         2 * scenario->links.jitter_us);
    return qres_rng_u32(&rng) < part->splits &&
           time_us % period_us >= start_us &&
           is_cut_off(rng, a->host) != is_cut_off(rng, b->host);
}
