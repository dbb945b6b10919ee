/*
 * founding.h: a swarm's policy, its authority, keys and certificates.
 *
 * Simulator.
 */
#ifndef SIM_FOUNDING_H
#define SIM_FOUNDING_H

#include "members.h"
#include "signer.h"

/* What a certificate says of one member, and follows from the seed. */
struct sim_card {
    uint8_t key[QRES_KEY_SIZE]; /* if signatures are modelled */
    uint8_t transport[QRES_KEY_SIZE];
    uint8_t hardware[32];
};

/* What the cards of a world are made of. */
struct sim_card_sources {
    const struct sim_scenario *scenario;
    struct sim_source key;
    struct sim_source transport;
    struct sim_source hardware; /* a name for each host */
    struct sim_source kind;     /* and for each kind of sensor */
};

/* `scenario` must live on. */
void sim_found_sources(const struct sim_scenario *scenario,
                       struct sim_card_sources *sources);
/* Cost: three blocks of BLAKE3. */
void sim_found_card(const struct sim_card_sources *sources, uint32_t host,
                    struct sim_card *card);

/* Everything of a member that the authority gave it; its own keys. */
void sim_found_member(const struct sim_scenario *scenario, uint32_t host,
                      struct qres_node_config *config, struct sim_signer *keys);

/* What a member without a mind says, d values near what all of them say. */
void sim_found_model(const struct sim_scenario *scenario, uint32_t host,
                     int32_t *model);

#endif
