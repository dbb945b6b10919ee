/*
 * signer.h: the keys of a host: modelled ones, or those of libsodium.
 *
 * Simulator. Both give the same run, but for the draw: a ticket is a hash of
 * the authority's signature on a certificate. Where only the authority signs
 * with Ed25519, certificates are the same bytes as where everybody does, and
 * so is everything else but the signatures of members.
 */
#ifndef SIM_SIGNER_H
#define SIM_SIGNER_H

#include "scenario.h"
#include "swarm_crypto.h"

struct sim_signer {
    struct modelled_signer modelled; /* its key is the host's, in any case */
    struct node_keys real;           /* unless all are modelled */
    uint8_t authority[QRES_KEY_SIZE];
    uint8_t signatures; /* enum sim_signatures */
};

/* By enum sim_signatures. */
extern const char *const sim_signature_names[];

/* 1: this build can make them. */
int sim_signer_knows(uint32_t signatures);

/*
 * Makes the keys of a host.
 *
 *   signer     out
 *   scenario   in   which signatures are wanted, and the seed
 *   host       in   SIM_AUTHORITY: the authority's
 */
void sim_signer_open(struct sim_signer *signer,
                     const struct sim_scenario *scenario, uint32_t host);
#define SIM_AUTHORITY UINT32_MAX

/* The port; `signer` must outlive it. */
struct qres_signer sim_signer_port(struct sim_signer *signer);

/* 32 bytes that belong to a purpose and a host of this seed. */
void sim_derive(const struct sim_scenario *scenario, const char *purpose,
                uint32_t host, uint8_t out[QRES_BLAKE3_SIZE]);

/* The same for many hosts: the purpose is hashed once. */
struct sim_source {
    struct qres_blake3 hash;
    uint32_t seed;
};
void sim_source_open(struct sim_source *source,
                     const struct sim_scenario *scenario, const char *purpose);
void sim_source_derive(const struct sim_source *source, uint32_t host,
                       uint8_t out[QRES_BLAKE3_SIZE]);

/* Of the keys of modelled signatures. */
#define SIM_KEY_PURPOSE "qres-sim key"

#endif
