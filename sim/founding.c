/*
 * founding.c: a swarm's policy, its authority, keys and certificates.
 *
 * Simulator.
 */
#include "founding.h"

#include <string.h>

#include "adversary.h"
#include "stations.h"

#define STREAM_MODEL UINT64_C(0x700000000)

static void make_policy(const struct sim_scenario *scenario,
                        const uint8_t *authority,
                        struct qres_swarm_policy *policy) {
    const struct sim_swarm_part *swarm = &scenario->swarm;

    sim_derive(scenario, "qres-sim swarm", 0, policy->swarm);
    memcpy(policy->authority, authority, QRES_KEY_SIZE);
    policy->start_us = SIM_EPOCH_US - SIM_FIRST_ROUND * swarm->period_us;
    policy->period_us = swarm->period_us;
    policy->fleet = swarm->hourly != 0  ? station_places(scenario)
                    : swarm->fleet != 0 ? swarm->fleet
                                        : scenario->world.nodes;
    policy->speakers = (uint16_t)swarm->speakers;
    policy->history = (uint16_t)swarm->history;
    policy->authors = (uint16_t)swarm->authors;
    policy->ripening = (uint16_t)swarm->ripening;
    policy->dimension = (uint16_t)swarm->dimension;
    policy->datagram = (uint16_t)swarm->datagram;
    policy->norm = (uint32_t)((uint64_t)swarm->norm * 65536 / 1000);
    policy->reserved =
        (swarm->storms != 0 ? QRES_POLICY_SHORT_STORMS : 0) |
        (swarm->rule == QRES_RULE_CLIPPED ? QRES_POLICY_CLIPPED : 0) |
        (swarm->rule == QRES_RULE_MEAN ? QRES_POLICY_MEAN : 0) |
        (swarm->freshness != 0 ? QRES_POLICY_FRESHNESS : 0);
}

void sim_found_sources(const struct sim_scenario *scenario,
                       struct sim_card_sources *sources) {
    sources->scenario = scenario;
    sim_source_open(&sources->key, scenario, SIM_KEY_PURPOSE);
    sim_source_open(&sources->transport, scenario, "qres-sim transport");
    sim_source_open(&sources->hardware, scenario, "qres-sim hardware");
    sim_source_open(&sources->kind, scenario, "qres-sim kind");
}

void sim_found_card(const struct sim_card_sources *sources, uint32_t host,
                    struct sim_card *card) {
    const struct sim_scenario *scenario = sources->scenario;
    struct qres_rng unused;
    int is_own_kind =
        scenario->attack.open != 0 && attack_recruits(scenario, host, &unused);

    sim_source_derive(&sources->key, host, card->key);
    sim_source_derive(&sources->transport, host, card->transport);
    if (scenario->swarm.judges == SIM_JUDGES_ANY && !is_own_kind) {
        static const char unspecified[32] = QRES_KIND_UNSPECIFIED;

        memcpy(card->hardware, unspecified, sizeof card->hardware);
    } else if (scenario->swarm.judges && !is_own_kind) {
        sim_source_derive(&sources->kind, sim_sensor_kind(scenario, host),
                          card->hardware);
    } else {
        sim_source_derive(&sources->hardware, host, card->hardware);
    }
}

void sim_found_member(const struct sim_scenario *scenario, uint32_t host,
                      struct qres_node_config *config,
                      struct sim_signer *keys) {
    struct qres_certificate *certificate = &config->certificate;
    struct sim_signer authority;
    struct qres_signer signer = sim_signer_port(&authority);
    struct sim_card_sources sources;
    struct sim_card card;
    uint32_t contacts[4] = {0};

    sim_found_sources(scenario, &sources);
    sim_found_card(&sources, host, &card);
    memset(config, 0, sizeof *config);
    sim_signer_open(keys, scenario, host);
    sim_signer_open(&authority, scenario, SIM_AUTHORITY);
    make_policy(scenario, keys->authority, &config->policy);
    certificate->roles = QRES_ROLE_MEMBER;
    memcpy(certificate->swarm, config->policy.swarm, QRES_SWARM_ID_SIZE);
    memcpy(certificate->key, keys->modelled.key, QRES_KEY_SIZE);
    memcpy(certificate->transport, card.transport, sizeof card.transport);
    memcpy(certificate->hardware, card.hardware, sizeof card.hardware);
    certificate->serial = (uint64_t)host + 1;
    certificate->last_epoch =
        (sim_round(scenario, scenario->world.time_us) + 1000) /
        QRES_EPOCH_ROUNDS;
    qres_certificate_sign(certificate, &signer);
    sim_address(host, &config->address);
    config->contact_count =
        (uint8_t)sim_layout_contacts(scenario, host, contacts, 4);
    for (unsigned i = 0; i < config->contact_count; i++) {
        sim_address(contacts[i], &config->contacts[i]);
    }
    config->fixed = scenario->world.layout != SIM_LAYOUT_FULL;
    config->silent = scenario->swarm.gossips == 0;
}

void sim_found_model(const struct sim_scenario *scenario, uint32_t host,
                     int32_t *model) {
    struct qres_rng truth;
    struct qres_rng own;

    qres_rng_init(&truth, scenario->world.seed, STREAM_MODEL - 1);
    qres_rng_init(&own, scenario->world.seed, STREAM_MODEL | host);
    for (unsigned i = 0; i < scenario->swarm.dimension; i++) {
        model[i] = (int32_t)qres_rng_below(&truth, 65536) - 32768 +
                   (int32_t)qres_rng_below(&own, 4097) - 2048;
    }
}
