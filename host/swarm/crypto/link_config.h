/*
 * link_config.h: the table sizes and the cryptography of a host's links.
 *
 * Module: swarm/crypto. Spec: spec/link.md 8 and 11.
 */
#ifndef LINK_CONFIG_H
#define LINK_CONFIG_H

#include "qres/link.h"

enum { LINK_CALLS = 16, LINK_ANSWERS = 32 };

struct link_tables {
    struct qres_link_call calls[LINK_CALLS];
    struct qres_link_handshake answers[LINK_ANSWERS];
    uint8_t revoked[QRES_REVOCATIONS_MAX][QRES_REVOCATION_SIZE];
};

/* For a committee swarm, where all members call the same aggregator at once. */
enum { LINK_COMMITTEE_CALLS = 64, LINK_COMMITTEE_ANSWERS = 256 };

struct link_committee_tables {
    struct qres_link_call calls[LINK_COMMITTEE_CALLS];
    struct qres_link_handshake answers[LINK_COMMITTEE_ANSWERS];
};

/*
 * Completes a configuration with libsodium, these tables and the key pair of
 * `secret`. If `random` is NULL, it becomes the system's random source.
 */
void link_config_complete(struct qres_link_config *config,
                          struct link_tables *tables,
                          const uint8_t secret[QRES_KEY_SIZE]);

/* Replaces the handshake tables of a complete configuration. */
void link_config_enlarge(struct qres_link_config *config,
                         struct link_committee_tables *tables);

#endif
