/*
 * link_config.c: the table sizes and the cryptography of a host's links.
 *
 * Module: swarm/crypto. Spec: spec/link.md 8 and 11.
 */
#include "swarm_crypto.h"

static void on_random(void *context, void *out, size_t size) {
    (void)context;
    node_keys_random(out, size);
}

void link_config_complete(struct qres_link_config *config,
                          struct link_tables *tables,
                          const uint8_t secret[QRES_KEY_SIZE]) {
    config->crypto = &sodium_crypto;
    qres_link_pair_derive(&config->pair, config->crypto, secret);
    config->calls = tables->calls;
    config->call_count = LINK_CALLS;
    config->answers = tables->answers;
    config->answer_count = LINK_ANSWERS;
    config->revoked = tables->revoked;
    config->revoked_max = QRES_REVOCATIONS_MAX;
    if (config->random == NULL) {
        config->random = on_random;
    }
}

void link_config_enlarge(struct qres_link_config *config,
                         struct link_committee_tables *tables) {
    config->calls = tables->calls;
    config->call_count = LINK_COMMITTEE_CALLS;
    config->answers = tables->answers;
    config->answer_count = LINK_COMMITTEE_ANSWERS;
}
