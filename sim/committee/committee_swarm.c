/*
 * committee_swarm.c: the hosts of a simulated committee swarm.
 *
 * Simulator. Members minimise the distance to a common optimum with noisy
 * gradients, and submit their next change as soon as the last one is included.
 */
#include "committee_swarm.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "founding.h"

#define STREAM_TRAINER UINT64_C(0x2000000000)
#define VOTE_CONTEXT   "qres/1/committee-result"

enum { OPTIMUM_MAX = 1 << 20, NOISE_MAX = 1 << 14 };

static void draw_link_bytes(void *context, void *out, size_t size) {
    struct sim_trainer *trainer = context;
    uint8_t *bytes = out;

    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)qres_rng_u32(&trainer->rng);
    }
}

static int32_t draw_signed(struct qres_rng *rng, int32_t max) {
    return (int32_t)qres_rng_below(rng, 2 * (uint64_t)max + 1) - max;
}

uint32_t sim_committee_rank(const struct sim_trainer *trainer, uint32_t step) {
    uint32_t seats = trainer->config.policy.fleet;

    return trainer->host < seats
               ? (trainer->position + SIM_FIRST_ROUND + seats - step % seats) %
                     seats
               : UINT32_MAX;
}

/* ---- the member's ports -------------------------------------------------- */

static void on_send(void *context, const struct qres_address *to,
                    const uint8_t *bytes, size_t size) {
    struct sim_replica *replica = context;
    struct sim_trainer *trainer = replica->trainer;
    const struct sim_committee *swarm = trainer->swarm;
    uint32_t host = sim_address_host(to);
    struct sim_plaintext datagram;

    datagram.peer =
        host < swarm->scenario->world.nodes ? &swarm->trainers[host] : NULL;
    datagram.size = size;
    memcpy(datagram.bytes, bytes, size);
    if (datagram.peer == NULL || sim_committee_filter_out(replica, &datagram)) {
        qres_link_send(&trainer->link, trainer->now_us, to, datagram.bytes,
                       datagram.size);
    }
}

static void on_reconnect(void *context, const struct qres_address *to) {
    struct sim_trainer *trainer = ((struct sim_replica *)context)->trainer;

    qres_link_reconnect(&trainer->link, trainer->now_us, to);
}

static void on_store(void *context, uint32_t next_vote) {
    struct sim_replica *replica = context;
    struct qres_effects *effects = replica->trainer->swarm->effects;

    replica->next_vote = next_vote;
    if (replica->trainer->is_attacker) {
        replica->skips_store = 1;
        return;
    }
    qres_store32(effects->store, next_vote);
    effects->store_size = 4;
}

static int on_verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                     const uint8_t *message, size_t size,
                     const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct sim_trainer *trainer = context;
    struct qres_signer keys = sim_signer_port(&trainer->keys);

    return keys.verify(keys.context, key, message, size, signature);
}

static void on_sign(void *context, const uint8_t *message, size_t size,
                    uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct sim_trainer *trainer = context;
    struct qres_signer keys = sim_signer_port(&trainer->keys);
    size_t prefix = sizeof VOTE_CONTEXT - 1;

    keys.sign(keys.context, message, size, signature);
    if (size == prefix + QRES_BLAKE3_SIZE &&
        memcmp(message, VOTE_CONTEXT, prefix) == 0) {
        sim_committee_record_vote(trainer, message + prefix);
    }
}

/* ---- events -------------------------------------------------------------- */

/* Returns an error only if attackers have moved the model out of range. */
static int train(struct sim_replica *replica) {
    struct sim_trainer *trainer = replica->trainer;
    struct sim_committee *swarm = trainer->swarm;
    struct qres_committee_model model;

    (void)qres_committee_get_model(replica->member, &model);
    for (size_t i = 0; i < trainer->config.training.coefficients; i++) {
        int64_t gradient = (int64_t)swarm->optimum[i] - model.coefficients[i];

        swarm->change[i] =
            (int32_t)(gradient / 4) + draw_signed(&trainer->rng, NOISE_MAX);
    }
    return qres_committee_submit(replica->member, swarm->change, UINT16_MAX);
}

static void handle_events(struct sim_replica *replica, unsigned events) {
    if ((events & QRES_COMMITTEE_MODEL) != 0 &&
        !replica->trainer->is_attacker) {
        sim_committee_record_model(replica->trainer);
    }
    if ((events & (QRES_COMMITTEE_INCLUDED | QRES_COMMITTEE_DROPPED)) != 0) {
        (void)train(replica);
    }
}

static void deliver(struct sim_replica *replica,
                    const struct qres_link_effect *effect) {
    const struct sim_trainer *trainer = replica->trainer;
    struct sim_plaintext datagram;

    datagram.peer =
        &trainer->swarm->trainers[sim_address_host(&effect->address)];
    datagram.size = effect->size;
    memcpy(datagram.bytes, effect->bytes, effect->size);
    if (sim_committee_filter_in(replica, &datagram)) {
        handle_events(replica,
                      qres_committee_receive(
                          replica->member, trainer->now_us, &effect->address,
                          effect->certificate, datagram.bytes, datagram.size));
    }
}

static void on_link_effect(void *context,
                           const struct qres_link_effect *effect) {
    struct sim_trainer *trainer = context;

    if (effect->kind == QRES_LINK_SEND) {
        const struct sim_datagram datagram = {&effect->address, effect->bytes,
                                              (uint16_t)effect->size};

        sim_world_send(trainer->swarm->run->world, trainer->host,
                       trainer->swarm->time_us, &datagram);
    } else if (effect->kind == QRES_LINK_DATAGRAM) {
        for (unsigned i = 0; i < trainer->replica_count; i++) {
            deliver(&trainer->replicas[i], effect);
        }
    }
}

static void start_trainer(struct sim_trainer *trainer,
                          const struct qres_node_event *event) {
    struct qres_committee_config config = trainer->config;

    if (event->size == 0 && trainer->replicas[0].next_vote != 0) {
        trainer->saved_size = 0; /* the disk was lost */
    }
    config.next_vote = event->size != 0 ? qres_load32(event->bytes) : 0;
    qres_link_begin(&trainer->link, &trainer->link_config, trainer->now_us);
    for (unsigned i = 0; i < trainer->replica_count; i++) {
        struct sim_replica *replica = &trainer->replicas[i];

        config.port.context = replica;
        config.seed = qres_rng_u64(&trainer->rng);
        replica->next_vote = config.next_vote;
        replica->member =
            qres_committee_init(replica->member, &config, trainer->now_us);
        if (trainer->saved_size != 0 &&
            qres_committee_restore(replica->member, trainer->saved,
                                   trainer->saved_size) != QRES_OK) {
            trainer->swarm->ledger.mismatches++;
        }
        handle_events(replica, QRES_COMMITTEE_MODEL | QRES_COMMITTEE_INCLUDED);
    }
}

/* Performs the work that is due, and returns the time of the next. */
static uint64_t tick_trainer(struct sim_trainer *trainer) {
    uint64_t member_us = sim_committee_announce(trainer);
    uint64_t link_us;

    for (unsigned i = 0; i < trainer->replica_count; i++) {
        struct sim_replica *replica = &trainer->replicas[i];

        if (qres_committee_due(replica->member) <= trainer->now_us) {
            handle_events(
                replica, qres_committee_tick(replica->member, trainer->now_us));
        }
        if (replica->skips_store) {
            replica->skips_store = 0;
            qres_committee_stored(replica->member, replica->next_vote);
        }
        if (qres_committee_due(replica->member) < member_us) {
            member_us = qres_committee_due(replica->member);
        }
    }
    link_us = qres_link_due(&trainer->link);
    if (link_us <= trainer->now_us) {
        qres_link_tick(&trainer->link, trainer->now_us);
        link_us = qres_link_due(&trainer->link);
    }
    return link_us < member_us ? link_us : member_us;
}

static void on_event(void *context, uint32_t host, uint32_t worker,
                     const struct qres_node_event *event,
                     struct qres_effects *effects) {
    struct sim_committee *swarm = context;
    struct sim_trainer *trainer = &swarm->trainers[host];

    (void)worker;
    trainer->now_us = event->now_us;
    swarm->time_us = sim_world_time(swarm->run->world, host, event->now_us);
    swarm->effects = effects;
    if (event->kind == QRES_EVENT_START) {
        start_trainer(trainer, event);
    } else if (event->kind == QRES_EVENT_STORED) {
        qres_committee_stored(trainer->replicas[0].member,
                              qres_load32(event->bytes));
    } else if (event->kind == QRES_EVENT_DATAGRAM &&
               !sim_committee_is_partitioned(
                   trainer, &swarm->trainers[sim_address_host(&event->from)])) {
        qres_link_receive(&trainer->link, event->now_us, &event->from,
                          event->bytes, event->size);
    }
    effects->timer_us = tick_trainer(trainer);
}

/* ---- setup --------------------------------------------------------------- */

static void configure_trainer(struct sim_trainer *trainer) {
    const struct sim_scenario *scenario = trainer->swarm->scenario;
    struct qres_committee_config *config = &trainer->config;
    struct qres_certificate *certificate = &config->certificate;
    struct qres_link_config *link = &trainer->link_config;
    struct qres_node_config founded;
    struct sim_signer authority;
    struct qres_signer signer = sim_signer_port(&authority);

    sim_found_member(scenario, trainer->host, &founded, &trainer->keys);
    *config = (struct qres_committee_config){
        .policy = founded.policy,
        .training = {.weights = scenario->committee.coefficients,
                     .gain = 256,
                     .norm = INT32_MAX,
                     .coefficients = (uint16_t)scenario->committee.coefficients,
                     .fraction_bits = 20,
                     .change_bits = (uint8_t)scenario->committee.bits,
                     .momentum = 64,
                     .rule = (uint8_t)scenario->swarm.rule,
                     .faults = (uint8_t)scenario->committee.faults},
        .certificate = founded.certificate,
        .signer = {on_verify, on_sign, trainer},
        .port = {.send = on_send, .reconnect = on_reconnect, .store = on_store},
        .capacity = scenario->world.nodes};
    config->policy.reserved =
        QRES_POLICY_COMMITTEE |
        (scenario->committee.is_chained ? QRES_POLICY_CHAINED : 0);
    *link = (struct qres_link_config){.policy = &config->policy,
                                      .certificate = certificate,
                                      .signer = config->signer,
                                      .peer_count = scenario->world.nodes,
                                      .random = draw_link_bytes,
                                      .effect = on_link_effect,
                                      .context = trainer};
    link_config_complete(link, &trainer->tables, founded.certificate.transport);
    memcpy(certificate->transport, link->pair.key, sizeof link->pair.key);
    if (trainer->host < config->policy.fleet) {
        certificate->roles |= QRES_ROLE_AGGREGATOR;
    }
    sim_signer_open(&authority, scenario, SIM_AUTHORITY);
    qres_certificate_sign(certificate, &signer);
}

/* Attackers enter the committee one by one from the second step. */
static void assign_seats(struct sim_committee *swarm) {
    const struct sim_committee_part *part = &swarm->scenario->committee;
    const struct qres_swarm_policy *policy = &swarm->trainers[0].config.policy;
    int has_twins = part->attack == SIM_COMMITTEE_TWINS ||
                    part->attack == SIM_COMMITTEE_EQUIVOCATE;

    for (uint32_t i = 0; i < policy->fleet; i++) {
        uint32_t position = (3 * part->faults + 1 + i) % policy->fleet;
        struct sim_trainer *trainer = &swarm->trainers[qres_committee_seat(
            policy, SIM_FIRST_ROUND + position, 0)];

        trainer->position = position;
        trainer->is_attacker = i < part->attackers;
        trainer->replica_count = trainer->is_attacker && has_twins ? 2 : 1;
    }
}

/* All members have the same two contacts. One is an attacker, if any exist. */
static void choose_contacts(struct sim_trainer *trainer) {
    const struct sim_committee *swarm = trainer->swarm;
    struct qres_committee_config *config = &trainer->config;
    unsigned attackers = swarm->scenario->committee.attackers != 0;
    unsigned needed[2] = {2 - attackers, attackers};

    for (uint32_t i = 0; i < config->policy.fleet; i++) {
        unsigned *count = &needed[swarm->trainers[i].is_attacker];

        if (*count == 0 || sim_is_newcomer(swarm->scenario, i)) {
            continue;
        }
        --*count;
        if (i != trainer->host) {
            sim_address(i, &config->contacts[config->contact_count++]);
        }
    }
}

static int allocate_trainer(struct sim_trainer *trainer) {
    struct qres_link_config *link = &trainer->link_config;

    for (uint8_t i = 0; i < trainer->replica_count; i++) {
        void *memory = malloc(qres_committee_size(&trainer->config));

        if (memory == NULL) {
            return QRES_E_MEMORY;
        }
        trainer->replicas[i] = (struct sim_replica){
            .trainer = trainer,
            .member = qres_committee_init(memory, &trainer->config, 0),
            .index = i};
    }
    trainer->saved =
        malloc(qres_committee_save_bound(trainer->replicas[0].member));
    link->peers = calloc(link->peer_count, sizeof *link->peers);
    link_config_enlarge(link, &trainer->committee_tables);
    return trainer->saved != NULL && link->peers != NULL ? QRES_OK
                                                         : QRES_E_MEMORY;
}

static int open_swarm(struct sim_run *run) {
    const struct sim_scenario *scenario = run->scenario;
    struct sim_committee *swarm = calloc(1, sizeof *swarm);
    int result = QRES_OK;

    run->program = (struct sim_program){
        .step = on_event, .context = swarm, .is_sealed = 1};
    if (swarm == NULL || sodium_init() < 0) {
        return QRES_E_MEMORY;
    }
    swarm->scenario = scenario;
    swarm->run = run;
    swarm->trainers = calloc(scenario->world.nodes, sizeof *swarm->trainers);
    if (swarm->trainers == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        struct sim_trainer *trainer = &swarm->trainers[i];

        trainer->swarm = swarm;
        trainer->host = i;
        trainer->position = i;
        trainer->replica_count = 1;
        qres_rng_init(&trainer->rng, scenario->world.seed, STREAM_TRAINER | i);
        configure_trainer(trainer);
    }
    assign_seats(swarm);
    for (uint32_t i = 0; i < scenario->committee.coefficients; i++) {
        swarm->optimum[i] = draw_signed(&swarm->trainers[0].rng, OPTIMUM_MAX);
    }
    for (uint32_t i = 0; i < scenario->world.nodes && result == QRES_OK; i++) {
        choose_contacts(&swarm->trainers[i]);
        result = allocate_trainer(&swarm->trainers[i]);
    }
    return result;
}

static void close_swarm(struct sim_run *run) {
    struct sim_committee *swarm = run->program.context;

    if (swarm == NULL) {
        return;
    }
    for (uint32_t i = 0;
         swarm->trainers != NULL && i < run->scenario->world.nodes; i++) {
        struct sim_trainer *trainer = &swarm->trainers[i];

        free(trainer->replicas[0].member);
        free(trainer->replicas[1].member);
        free(trainer->saved);
        free(trainer->link_config.peers);
    }
    ARRAY_FREE(&swarm->ledger.ballots);
    free(swarm->trainers);
    free(swarm);
}

/* Members save only here, so a restart can take them back to an older model. */
static void look_at_swarm(struct sim_run *run, struct sim_row *row) {
    struct sim_committee *swarm = run->program.context;

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        struct sim_trainer *trainer = &swarm->trainers[i];

        if (sim_world_power(run->world, i) == SIM_POWER_ON) {
            trainer->saved_size = qres_committee_save(
                trainer->replicas[0].member, trainer->saved);
        }
    }
    sim_committee_count(swarm, row);
}

const struct sim_protocol sim_committee_protocol = {
    open_swarm, look_at_swarm, sim_committee_judge, close_swarm};
