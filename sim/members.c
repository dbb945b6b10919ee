/*
 * members.c: the shipped node on every host of a world.
 *
 * Simulator.
 */
#include "members.h"

#include <stdlib.h>
#include <string.h>

#include "adversary.h"
#include "directory.h"
#include "founding.h"
#include "lodging.h"
#include "register.h"
#include "schooling.h"
#include "stations.h"

/* Room for datagrams in pieces, if the swarm's are small. */
#define ASSEMBLIES 16 /* datagrams in pieces that are under way, or lost */
#define PIECES     500

/*
 * Somebody waits for a world that is open to deeds: it may take more memory. So
 * may nodes with minds, beside which a whole node is little.
 */
#define QUICK_MAX 4096

#define ALWAYS 65536 /* the chance of a mutation in an epoch of storm */

/* Whether anybody says another model than the one that the seed gives it. */
static int changes_models(const struct sim_scenario *scenario) {
    return scenario->attack.kind != 0 || scenario->deeds.count != 0 ||
           scenario->deeds.is_open || scenario->privacy.epsilon != 0 ||
           scenario->swarm.hourly != 0;
}

static int32_t *model_of(const struct sim_members *members, uint32_t host) {
    QRES_ASSERT(members->models != NULL);
    return members->models + (size_t)host * members->scenario->swarm.dimension;
}

/* ---- steps -------------------------------------------------------------- */

/* What a member was given when the swarm was founded. */
static void provide(const struct shelf *shelf) {
    const struct sim_members *members = shelf->members;
    uint32_t host = shelf->host;
    const struct member *member = &members->members[host];
    struct bench *bench = shelf->bench;

    directory_write(shelf, host, &bench->config.certificate);
    sim_address(host, &bench->config.address);
    bench->config.contact_count = 0;
    for (uint32_t i = 0; i < CONTACTS && member->contacts[i] != UINT32_MAX;
         i++) {
        sim_address(member->contacts[i], &bench->config.contacts[i]);
        bench->config.contact_count++;
    }
    if (members->keys != NULL) {
        bench->keys = members->keys[host];
    } else {
        memcpy(bench->keys.modelled.key, bench->config.certificate.key,
               QRES_KEY_SIZE);
    }
}

static void gather_parts(struct sim_members *members, struct shelf *shelf,
                         uint32_t worker, struct qres_node_parts *parts) {
    uint32_t host = shelf->host;
    struct bench *bench = &members->benches[worker];

    provide(shelf);
    memset(parts, 0, sizeof *parts);
    parts->config = &bench->config;
    parts->signer = sim_signer_port(&bench->keys);
    parts->directory = directory_port(shelf);
    parts->window = bench->packing.window;
    if (members->models != NULL) {
        parts->model = model_of(members, host);
    } else if (members->minds == NULL) {
        sim_found_model(members->scenario, host, bench->model);
        parts->model = bench->model;
    }
    parts->work = &bench->work;
    if (members->minds != NULL) {
        parts->mind = &members->minds[host];
        parts->cures = &members->cures[host];
        parts->desk = &bench->desk;
        parts->judge = members->judges == NULL ||
                               (members->scenario->attack.colludes != 0 &&
                                sim_members_attacks(members, host))
                           ? NULL
                           : &members->judges[host];
    }
    if (members->assemblies != NULL) {
        parts->assemblies = &members->assemblies[host * ASSEMBLIES];
        parts->assembly_count = ASSEMBLIES;
    }
}

/* Power came: memory is empty but for what its store gives back. */
static void begin(struct sim_members *members, uint32_t host,
                  const struct qres_node_parts *parts,
                  struct packing *packing) {
    if (members->known != NULL) {
        uint8_t *known = members->known + host * members->known_size;

        memset(known, 0, members->known_size);
        known[host / 8] |= (uint8_t)(1u << host % 8);
    }
    packing_clear(packing, members->members[host].packed);
    qres_node_init(&packing->own.node, parts, members->scenario->world.seed);
    qres_window_pooled_init(packing->window, &packing->pool.port,
                            &parts->config->policy, 0);
    if (parts->assemblies != NULL) {
        memset(parts->assemblies, 0, ASSEMBLIES * sizeof *parts->assemblies);
    }
    if (members->hoods != NULL) {
        qres_neighbourhood_init(hood_of(members, host), &parts->config->policy);
    }
    if (members->beginnings != NULL) {
        memset(&members->beginnings[host], 0, sizeof *members->beginnings);
    }
    if (parts->mind != NULL && parts->cures != NULL) {
        const struct sim_scenario *scenario = members->scenario;
        uint32_t evolves = scenario->swarm.evolves;
        struct qres_mind_config config = {0};

        memset(parts->cures, 0, sizeof *parts->cures);
        config.seed = (uint64_t)scenario->world.seed << 32 | host;
        config.chance = evolves == SIM_EVOLVES_ONE ? ALWAYS : 0;
        config.is_dreamless = !scenario->swarm.dreams;
        config.is_unchanging = evolves == SIM_EVOLVES_NONE ||
                               (evolves == SIM_EVOLVES_ONE &&
                                !school_is_central(scenario, host, 1));
        qres_mind_init(parts->mind, &config);
        if (school_is_central(scenario, host, scenario->swarm.evolved)) {
            school_teach(members->scenario, host, parts->mind, parts->desk);
        }
    }
}

static void lie(const struct sim_attacker *attacker,
                struct qres_statement *statement) {
    const struct sim_scenario *scenario = attacker->scenario;

    for (unsigned i = 0; i < scenario->swarm.dimension; i++) {
        statement->values[i] =
            attacker->adversary->lie(attacker, i, statement->values[i]);
    }
}

/* What a node says is its mind's; without one its model, once and for ever. */
static void bend(struct sim_attacker *attacker, struct qres_node_event *event) {
    const struct sim_scenario *scenario = attacker->scenario;

    if (attacker->parts->mind != NULL) {
        attack_restate(attacker, event, lie);
    } else if (attacker->is_active && !attacker->is_begun) {
        attacker->is_begun = 1;
        for (unsigned i = 0; i < scenario->swarm.dimension; i++) {
            attacker->model[i] =
                attacker->adversary->lie(attacker, i, attacker->model[i]);
        }
    }
}

/* A step with the attacker's hands in it. */
static void attack(struct sim_attacker *attacker, struct qres_node *node,
                   const struct qres_node_parts *parts,
                   const struct qres_node_event *event,
                   struct qres_effects *effects) {
    const struct sim_scenario *scenario = attacker->scenario;
    const struct sim_adversary *adversary = attacker->adversary;
    struct qres_node_event bent = *event;
    uint64_t time_us = event->now_us - SIM_EPOCH_US;

    attacker->parts = parts;
    attacker->node = node;
    attacker->is_active =
        attacker->is_lasting ||
        (event->now_us >= SIM_EPOCH_US && time_us >= scenario->faults.from_us &&
         time_us < scenario->faults.until_us);
    if (adversary->before != NULL) {
        adversary->before(attacker, &bent);
    }
    if (adversary->lie != NULL) {
        bend(attacker, &bent);
    }
    qres_node_step(attacker->node, parts, &bent, effects);
    if (adversary->after != NULL) {
        adversary->after(attacker, event, effects);
    }
}

/* What it says, if it has a privacy budget. */
static void take_release(const struct sim_members *members, uint32_t host,
                         struct bench *bench,
                         const struct qres_node_event *event,
                         struct qres_node_parts *parts) {
    if (members->releasings != NULL) {
        bench->config.relays =
            !releasing_step(&members->releasings[host], members->scenario, host,
                            event, parts, model_of(members, host));
    }
}

static void learn_merged(const struct sim_members *members, uint32_t host,
                         struct bench *bench) {
    if (members->releasings != NULL) {
        releasing_learn(&members->releasings[host], &members->minds[host],
                        &bench->desk);
    }
}

/* The mind took a sample: what it cost counts if it is one of the first. */
static void count_cost(const struct sim_members *members, uint32_t host,
                       int64_t sample) {
    struct beginning *beginning = &members->beginnings[host];

    if (beginning->count == SIM_FIRST_SAMPLES) {
        return;
    }
    if (members->firsts != NULL) {
        members->firsts[(size_t)host * SIM_FIRST_SAMPLES + beginning->count] =
            sample;
    }
    beginning->count++;
    beginning->cost += qres_mind_cost(&members->minds[host]);
    if (beginning->count == SIM_EARLY_SAMPLES) {
        beginning->early = beginning->cost;
    }
}

/*
 * Most events are samples that a mind takes without a word. If nothing else is
 * due, its node need not be unpacked for them. Returns 0 if it must; then
 * `event` has what the mind said to a sample.
 */
static int learn_alone(const struct sim_members *members, uint32_t host,
                       struct bench *bench, struct qres_node_event *event,
                       struct qres_effects *effects) {
    unsigned events;

    if (event->kind != QRES_EVENT_SAMPLE || members->minds == NULL ||
        event->now_us >= members->quiet_us[host] ||
        members->attackers[host] != NULL || members->hoods != NULL ||
        members->releasings != NULL || members->arrivals != NULL) {
        return 0;
    }
    events = qres_mind_push(&members->minds[host], &bench->desk, event->sample);
    count_cost(members, host, event->sample);
    event->kind = QRES_EVENT_LEARNED;
    event->size = events;
    effects->timer_us = members->quiet_us[host];
    return events == 0;
}

static void step(void *context, uint32_t host, uint32_t worker,
                 const struct qres_node_event *event,
                 struct qres_effects *effects) {
    struct sim_members *members = context;
    struct member *member = &members->members[host];
    struct bench *bench = &members->benches[worker];
    struct packing *packing = &bench->packing;
    struct shelf shelf = {members, bench, host};
    struct sim_attacker *attacker = members->attackers[host];
    struct qres_node_parts parts;
    struct qres_node_event woken = *event;

    if (members->hoods != NULL) {
        if (!station_is_here(members->scenario, host, event, effects)) {
            return;
        }
        if (hood_of(members, host)->places == 0) { /* it has just come */
            woken.kind = QRES_EVENT_START;
            woken.size = 0;
        }
    }
    if (learn_alone(members, host, bench, &woken, effects)) {
        return;
    }
    event = &woken;
    gather_parts(members, &shelf, worker, &parts);
    if (event->kind == QRES_EVENT_START) {
        begin(members, host, &parts, packing);
    } else {
        packing_unpack(packing, member->packed);
    }
    if (members->hoods != NULL) {
        station_speak(members->scenario, &bench->config.policy, host,
                      event->now_us - SIM_EPOCH_US, model_of(members, host));
    }
    take_release(members, host, bench, event, &parts);
    if (attacker != NULL) {
        attack(attacker, &packing->own.node, &parts, event, effects);
    } else {
        qres_node_step(&packing->own.node, &parts, event, effects);
    }
    if ((effects->notes & QRES_NOTE_STATE) != 0) {
        learn_merged(members, host, bench);
    }
    if (members->hoods != NULL &&
        hood_of(members, host)->seen < packing->own.node.round) {
        qres_neighbourhood_listen(hood_of(members, host), parts.window);
    }
    if (members->arrivals != NULL) {
        arrival_note(&members->arrivals[host], &packing->own.node, event,
                     effects);
    }
    if (members->minds != NULL) {
        members->quiet_us[host] =
            packing->own.node.stale ? 0 : effects->timer_us;
    }
    if (packing_pack(packing, &member->packed) != QRES_OK) {
        bench->result = QRES_E_MEMORY;
    }
    if (event->kind == QRES_EVENT_SAMPLE && parts.mind != NULL) {
        count_cost(members, host, event->sample);
    }
    if (effects->store_size != 0) {
        register_add(&member->sayings, effects->store, effects->store_size);
    }
    for (uint32_t i = 0; i < effects->send_count; i++) {
        wire_weigh(&bench->config.policy, effects->sends[i].bytes,
                   effects->sends[i].size, bench->kinds);
    }
}

static void expect(void *context, uint32_t host) {
    const struct sim_members *members = context;

    __builtin_prefetch(members->members[host].signature);
    packing_expect(members->members[host].packed);
}

struct sim_program sim_members_program(struct sim_members *members) {
    struct sim_program program = {step, members, expect, 0};

    return program;
}

int sim_members_result(const struct sim_members *members) {
    for (uint32_t i = 0; i < members->worker_count; i++) {
        if (members->benches[i].result != QRES_OK) {
            return members->benches[i].result;
        }
    }
    return QRES_OK;
}

const struct qres_swarm_policy *
sim_members_policy(const struct sim_members *members) {
    return &members->benches[0].config.policy;
}

/* ---- founding ----------------------------------------------------------- */

static int found(struct sim_members *members) {
    const struct sim_scenario *scenario = members->scenario;
    struct bench *first = &members->benches[0];

    if (scenario->swarm.signatures != SIM_SIGNATURES_MODELLED) {
        members->keys = calloc(scenario->world.nodes, sizeof *members->keys);
        if (members->keys == NULL) {
            return QRES_E_MEMORY;
        }
    }
    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        struct member *member = &members->members[i];

        sim_found_member(scenario, i, &first->config, &first->keys);
        memcpy(member->signature, first->config.certificate.signature,
               sizeof member->signature);
        for (uint32_t k =
                 sim_layout_contacts(scenario, i, member->contacts, CONTACTS);
             k < CONTACTS; k++) {
            member->contacts[k] = UINT32_MAX;
        }
        if (members->keys != NULL) {
            members->keys[i] = first->keys;
        }
    }
    for (uint32_t i = 0; i < members->worker_count; i++) {
        members->benches[i].config = first->config;
        members->benches[i].keys = first->keys;
        if (packing_open(&members->benches[i].packing, &first->config.policy) !=
            QRES_OK) {
            return QRES_E_MEMORY;
        }
        members->benches[i].packing.is_quick =
            scenario->swarm.learns != 0 ||
            (scenario->deeds.is_open && scenario->world.nodes <= QUICK_MAX);
    }
    members->known_size = (scenario->world.nodes + 7) / 8;
    return directory_open(members);
}

struct sim_attacker *lodging_enlist(struct sim_members *members, uint32_t host,
                                    const struct sim_adversary *adversary,
                                    const struct qres_rng *rng) {
    struct sim_attacker *attacker = calloc(1, sizeof *attacker);

    if (attacker != NULL) {
        attacker->scenario = members->scenario;
        attacker->adversary = adversary;
        attacker->model = model_of(members, host);
        attacker->rng = *rng;
        attacker->host = host;
        members->attackers[host] = attacker;
    }
    return attacker;
}

/* Chance decides who attacks. */
static int recruit(struct sim_members *members) {
    const struct sim_scenario *scenario = members->scenario;
    struct qres_rng rng;

    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        int recruits = attack_recruits(scenario, i, &rng);

        if (scenario->swarm.hourly != 0 ? !station_attacks(scenario, i)
                                        : !recruits) {
            continue;
        }
        if (lodging_enlist(members, i, sim_adversaries[scenario->attack.kind],
                           &rng) == NULL) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static int make_models(struct sim_members *members) {
    const struct sim_scenario *scenario = members->scenario;
    size_t nodes = scenario->world.nodes;

    if (!changes_models(scenario)) {
        return QRES_OK;
    }
    members->models =
        calloc(nodes * scenario->swarm.dimension, sizeof *members->models);
    if (members->models == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < nodes; i++) {
        sim_found_model(scenario, i, model_of(members, i));
    }
    return QRES_OK;
}

static int allocate(struct sim_members *members) {
    const struct sim_scenario *scenario = members->scenario;
    size_t nodes = scenario->world.nodes;

    if (judges_arrivals(scenario)) {
        members->arrivals = calloc(nodes, sizeof *members->arrivals);
        if (members->arrivals == NULL) {
            return QRES_E_MEMORY;
        }
    }
    if (!scenario->swarm.genesis) {
        members->known = calloc(nodes, members->known_size);
        if (members->known == NULL) {
            return QRES_E_MEMORY;
        }
    }
    if (scenario->swarm.learns) {
        members->minds = calloc(nodes, sizeof *members->minds);
        members->cures = calloc(nodes, sizeof *members->cures);
        members->beginnings = calloc(nodes, sizeof *members->beginnings);
        members->quiet_us = calloc(nodes, sizeof *members->quiet_us);
        if (members->minds == NULL || members->cures == NULL ||
            members->quiet_us == NULL || members->beginnings == NULL) {
            return QRES_E_MEMORY;
        }
    }
    if (scenario->swarm.judges) {
        members->judges = calloc(nodes, sizeof *members->judges);
        if (members->judges == NULL) {
            return QRES_E_MEMORY;
        }
    }
    if (scenario->privacy.epsilon != 0) {
        members->releasings = calloc(nodes, sizeof *members->releasings);
        if (members->releasings == NULL) {
            return QRES_E_MEMORY;
        }
    }
    if (scenario->check.gain != 0) {
        members->firsts =
            calloc(nodes * SIM_FIRST_SAMPLES, sizeof *members->firsts);
        if (members->firsts == NULL) {
            return QRES_E_MEMORY;
        }
    }
    if (scenario->swarm.hourly != 0) {
        members->hood_size =
            (qres_neighbourhood_size(sim_members_policy(members)) + 7) / 8 * 8;
        members->hoods = calloc(nodes, members->hood_size);
        if (members->hoods == NULL) {
            return QRES_E_MEMORY;
        }
    }
    if (scenario->swarm.datagram < PIECES) {
        members->assemblies =
            calloc(nodes * ASSEMBLIES, sizeof *members->assemblies);
        if (members->assemblies == NULL) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

struct sim_members *sim_members_open(const struct sim_scenario *scenario,
                                     uint32_t worker_count) {
    struct sim_members *members = calloc(1, sizeof *members);

    if (members == NULL) {
        return NULL;
    }
    members->scenario = scenario;
    members->members = calloc(scenario->world.nodes, sizeof *members->members);
    members->attackers =
        calloc(scenario->world.nodes, sizeof(struct sim_attacker *));
    members->benches = calloc(worker_count, sizeof *members->benches);
    members->worker_count = members->benches != NULL ? worker_count : 0;
    if (members->members != NULL && members->attackers != NULL &&
        members->benches != NULL && found(members) == QRES_OK &&
        make_models(members) == QRES_OK && allocate(members) == QRES_OK &&
        recruit(members) == QRES_OK) {
        return members;
    }
    sim_members_close(members);
    return NULL;
}

void sim_members_close(struct sim_members *members) {
    if (members != NULL) {
        for (uint32_t i = 0;
             members->members != NULL && members->attackers != NULL &&
             members->worker_count != 0 && i < members->scenario->world.nodes;
             i++) {
            free(members->attackers[i]);
            packing_free(packing_of(members, i), members->members[i].packed);
            free(members->members[i].sayings);
        }
        free(members->members);
        free(members->attackers);
        free(members->arrivals);
        free(members->beginnings);
        free(members->quiet_us);
        free(members->keys);
        free(members->models);
        free(members->known);
        free(members->minds);
        free(members->cures);
        free(members->judges);
        free(members->releasings);
        free(members->hoods);
        free(members->firsts);
        free(members->assemblies);
        for (uint32_t i = 0; i < members->worker_count; i++) {
            packing_close(&members->benches[i].packing);
            free(members->benches[i].cards);
        }
        free(members->benches);
        free(members);
    }
}
