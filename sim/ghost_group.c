/*
 * ghost_group.c: hosts of a masked round: what one says, the others hear.
 *
 * Simulator. Messages arrive; who has vanished hears and says nothing.
 */
#include "ghost_group.h"

#include <string.h>

#include "mask_audit.h"

enum { DATAGRAM = 1200 };

static unsigned is_in(uint32_t members, unsigned position) {
    return members >> position & 1u;
}

/* ---- what is sent -------------------------------------------------------- */

void ghost_count_bytes(struct ghost_host *host, const uint8_t *bytes,
                       size_t size) {
    struct ghost_group *group = host->group;
    uint64_t datagrams = (size + DATAGRAM - 1) / DATAGRAM;

    host->sent_bytes += size + datagrams * SIM_WIRE_BYTES;
    group->tally.sent += datagrams;
    group->tally.ends[SIM_END_ARRIVED] += datagrams;
    qres_blake3_push(&group->hash, bytes, size);
}

static void tell(struct ghost_group *group, uint8_t to, const uint8_t *bytes,
                 size_t size) {
    const struct mask_event event = {
        .kind = MASK_HEAR, .bytes = bytes, .size = size};
    struct ghost_host *host = &group->hosts[to];

    if (host->is_here &&
        mask_audit_allows(group->plan.barred, &group->round, bytes, size)) {
        group->tally.steps++;
        group->refused += mask_member_step(&host->member, &event) != QRES_OK;
    }
}

static void hand_in(struct ghost_group *group, const uint8_t *bytes,
                    size_t size) {
    const struct mask_event event = {
        .kind = MASK_HEAR, .bytes = bytes, .size = size};

    if (size != 0 && group->hosts[group->round.aggregator].is_here &&
        mask_audit_allows(group->plan.barred, &group->round, bytes, size)) {
        group->tally.steps++;
        group->refused +=
            mask_aggregator_step(&group->aggregator, &event) != QRES_OK;
    }
}

/* What a liar sends for a message, signed as that was; returns its size. */
static size_t change(struct ghost_host *host, const struct mask_effect *effect,
                     uint8_t to) {
    struct ghost_group *group = host->group;
    struct ghost_message message = {&group->round, group->changed, effect->size,
                                    to};

    memcpy(message.bytes, effect->bytes, effect->size);
    ghost_lie_tell(group->plan.lie, &message);
    return mask_message_sign(message.bytes, message.size - QRES_SIGNATURE_SIZE,
                             &group->round, &host->ports.signer);
}

static int is_lie(const struct ghost_host *host, const uint8_t *bytes) {
    const struct ghost_plan *plan = &host->group->plan;

    return plan->lie != 0 && plan->liar == host->position &&
           ghost_lies[plan->lie].type == bytes[0];
}

/* What an audit begins with. */
static void note(struct ghost_group *group, const struct mask_effect *effect) {
    if (effect->bytes[0] == MASK_MANIFEST) {
        memcpy(group->manifest, effect->bytes, effect->size);
        group->manifest_size = effect->size;
    } else if (effect->bytes[0] == MASK_RESULT) {
        memcpy(group->result, effect->bytes, effect->size);
        group->result_size = effect->size;
    }
}

/* The aggregator's messages are heard at once, */
static void spread(struct ghost_host *host, const struct mask_effect *effect) {
    struct ghost_group *group = host->group;

    note(group, effect);
    for (uint8_t to = 0; to < group->round.count; to++) {
        const uint8_t *bytes = effect->bytes;
        size_t size = effect->size;

        if (effect->to != MASK_ALL && effect->to != to) {
            continue;
        }
        if (is_lie(host, bytes)) {
            size = change(host, effect, to);
            bytes = group->changed;
        }
        if (to != host->position) {
            ghost_count_bytes(host, bytes, size);
        }
        tell(group, to, bytes, size);
    }
}

/* those of members at the end of the step. */
static void keep(struct ghost_host *host, const struct mask_effect *effect) {
    struct ghost_group *group = host->group;

    if (is_lie(host, effect->bytes) && !ghost_lies[group->plan.lie].is_second) {
        host->size = change(host, effect, 0);
        memcpy(host->said, group->changed, host->size);
    } else {
        host->size = effect->size;
        memcpy(host->said, effect->bytes, effect->size);
    }
}

static int hear_effect(void *context, const struct mask_effect *effect) {
    struct ghost_host *host = context;

    switch (effect->kind) {
    case MASK_STORE:
        host->mark = effect->mark;
        break;
    case MASK_SEND:
        if (host == &host->group->collector) {
            spread(host, effect);
        } else {
            keep(host, effect);
        }
        break;
    case MASK_BLAME:
        host->blamed |= UINT32_C(1) << effect->who;
        break;
    case MASK_SUM:
        host->has_sum = 1;
        host->count = effect->count;
        memcpy(host->sums, effect->sums, sizeof host->sums);
        break;
    case MASK_VOID:
        host->reason = effect->reason;
        break;
    default:
        break;
    }
    return QRES_OK;
}

/* ---- proofs -------------------------------------------------------------- */

/* Only the world can make them, as it does modelled signatures. */
static void model_proof(const struct mask_claim *claim, uint8_t *proof) {
    const struct qres_part parts[] = {{claim->round->id, MASK_HASH_SIZE},
                                      {&claim->position, 1},
                                      {claim->commitment.bytes, POINT_SIZE}};

    mask_hash("qres-sim norm proof", parts, 3, proof,
              claim->round->rules.proof_size);
}

static int prove(const void *context, const struct mask_claim *claim,
                 const struct norm_witness *witness, uint8_t *proof) {
    uint64_t square = 0;

    (void)context;
    for (size_t i = 0; i < claim->round->rules.dimension; i++) {
        square += (uint64_t)((int64_t)witness->values[i] * witness->values[i]);
    }
    model_proof(claim, proof);
    return square <= claim->round->rules.bound ? QRES_OK : QRES_E_RANGE;
}

static int verify(const void *context, const struct mask_claim *claims,
                  size_t count) {
    (void)context;
    for (size_t i = 0; i < count; i++) {
        uint8_t proof[MASK_PROOF_MAX];

        model_proof(&claims[i], proof);
        if (memcmp(proof, claims[i].proof, claims[i].round->rules.proof_size) !=
            0) {
            return QRES_E_CHECKSUM;
        }
    }
    return QRES_OK;
}

/* ---- a round ------------------------------------------------------------- */

static void open_host(struct ghost_group *group, struct ghost_host *host,
                      uint8_t position) {
    const struct mask_prover modelled = {prove, verify, NULL};
    const struct mask_ports ports = {
        .generators = group->generators,
        .signer = sim_signer_port(&host->signer),
        .prover = group->scenario->swarm.signatures == SIM_SIGNATURES_ED25519
                      ? mask_norm_prover(group->generators)
                      : modelled,
        .effect = hear_effect,
        .context = host};

    host->group = group;
    host->ports = ports;
    host->position = position;
    host->is_here = 1;
    host->has_sum = 0;
    host->reason = MASK_CLOSED;
    host->blamed = 0;
    host->sent_bytes = 0;
    host->size = 0;
}

void ghost_fresh(const struct ghost_group *group, uint8_t position,
                 uint8_t fresh[32]) {
    sim_derive(group->scenario, "qres-sim fresh",
               (uint32_t)group->round.parties[position].serial +
                   group->round.number * group->scenario->world.nodes,
               fresh);
}

static void begin(struct ghost_group *group) {
    const struct ghost_plan *plan = &group->plan;

    group->lax = group->round;
    group->lax.rules.bound = MASK_BOUND_MAX;
    for (uint8_t i = 0; i < group->round.count; i++) {
        struct ghost_host *host = &group->hosts[i];
        uint32_t node = (uint32_t)group->round.parties[i].serial;
        uint8_t secret[32];
        uint8_t fresh[32];
        const struct mask_event event = {.kind = MASK_BEGIN,
                                         .values = group->values[i],
                                         .fresh = fresh,
                                         .mark = host->mark};

        if (host->is_here) {
            sim_derive(group->scenario, "qres-sim sealing", node, secret);
            ghost_fresh(group, i, fresh);
            mask_member_init(&host->member,
                             plan->lie == ghost_lie_count && plan->liar == i
                                 ? &group->lax
                                 : &group->round,
                             &host->ports, i, secret);
            group->tally.steps++;
            group->refused +=
                mask_member_step(&host->member, &event) != QRES_OK;
        }
    }
}

/* All say what they have to; who lies twice does so behind that. */
static void say_all(struct ghost_group *group) {
    for (uint8_t i = 0; i < group->round.count; i++) {
        struct ghost_host *host = &group->hosts[i];
        const struct mask_effect said = {.bytes = host->said,
                                         .size = host->size};

        if (!host->is_here || host->size == 0) {
            host->size = 0;
            continue;
        }
        ghost_count_bytes(host, host->said, host->size);
        hand_in(group, host->said, host->size);
        if (is_lie(host, host->said) && ghost_lies[group->plan.lie].is_second) {
            size_t size = change(host, &said, 0);

            hand_in(group, group->changed, size);
        }
        host->size = 0;
    }
}

static void vanish(struct ghost_group *group) {
    for (uint8_t i = 0; i < group->round.count; i++) {
        if (is_in(group->plan.vanishing, i)) {
            group->hosts[i].is_here = 0;
        }
    }
}

static void step_aggregator(struct ghost_group *group,
                            enum mask_event_kind kind) {
    const struct mask_event event = {.kind = kind};

    if (group->hosts[group->round.aggregator].is_here) {
        group->refused +=
            mask_aggregator_step(&group->aggregator, &event) != QRES_OK;
    }
}

void ghost_group_run(struct ghost_group *group) {
    const struct mask_event closes = {.kind = MASK_CLOSE};
    uint8_t aggregator = group->round.aggregator;

    for (uint8_t i = 0; i < group->round.count; i++) {
        open_host(group, &group->hosts[i], i);
    }
    group->collector.signer = group->hosts[aggregator].signer;
    open_host(group, &group->collector, aggregator);
    mask_aggregator_init(&group->aggregator, &group->round,
                         &group->collector.ports);
    step_aggregator(group, MASK_BEGIN);
    for (unsigned step = GHOST_KEYS; step < GHOST_STEPS; step++) {
        if (step == (unsigned)group->plan.before) {
            vanish(group);
        }
        if (step == GHOST_KEYS) {
            begin(group);
        }
        say_all(group);
        step_aggregator(group, MASK_CLOSE);
    }
    for (uint8_t i = 0; i < group->round.count; i++) {
        if (group->hosts[i].is_here) { /* nobody waits for ever */
            group->refused +=
                mask_member_step(&group->hosts[i].member, &closes) != QRES_OK;
        }
    }
}
