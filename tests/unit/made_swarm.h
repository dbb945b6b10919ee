/*
 * made_swarm.h: a swarm of certified members that say what a test wants.
 *
 * Tests: support of rooms trust and swarm.
 */
#ifndef QRES_TESTS_MADE_SWARM_H
#define QRES_TESTS_MADE_SWARM_H

#include <string.h>

#include "qres/trust.h"
#include "swarm_crypto.h"

#define MADE_DIMENSION 8

struct made_swarm {
    struct qres_swarm_policy policy;
    struct modelled_signer authority;
};

struct made_member {
    struct modelled_signer signer;
    struct qres_certificate certificate;
};

struct made_slot {
    struct qres_slot slot; /* valid; its bytes are the next field */
    uint8_t bytes[QRES_SLOT_SIZE_MAX(MADE_DIMENSION)];
};

/* Everybody is drawn in every round, unless `fleet` is raised. */
static inline struct made_swarm made_swarm(void) {
    struct made_swarm own = {.policy = {.start_us = 1000000,
                                        .period_us = 5000000,
                                        .fleet = 1,
                                        .speakers = 8,
                                        .history = 16,
                                        .authors = 8,
                                        .ripening = 2,
                                        .dimension = MADE_DIMENSION,
                                        .datagram = 1200},
                             .authority = {.secret = {1}, .key = {2}}};
    struct qres_signer port = modelled_signer_port(&own.authority);
    uint8_t bytes[QRES_POLICY_SIZE];

    memcpy(own.policy.authority, own.authority.key, QRES_KEY_SIZE);
    assert_int_equal(qres_policy_sign(&own.policy, &port, bytes), QRES_OK);
    return own;
}

static inline struct made_member made_member(struct made_swarm *swarm,
                                             uint64_t serial) {
    struct made_member own = {.signer = swarm->authority,
                              .certificate = {.roles = QRES_ROLE_MEMBER,
                                              .serial = serial,
                                              .last_epoch = 1000}};
    struct qres_signer port = modelled_signer_port(&swarm->authority);

    qres_store64(own.signer.key + 8, serial);
    memcpy(own.certificate.key, own.signer.key, QRES_KEY_SIZE);
    memcpy(own.certificate.swarm, swarm->policy.swarm, QRES_SWARM_ID_SIZE);
    qres_certificate_sign(&own.certificate, &port);
    return own;
}

static inline void made_slot(struct made_swarm *swarm,
                             struct made_member *member, uint64_t round,
                             struct qres_statement *statement,
                             struct made_slot *out) {
    struct qres_signer port = modelled_signer_port(&member->signer);
    size_t size = qres_slot_write(&swarm->policy, &member->certificate, round,
                                  statement, &port, out->bytes);

    assert_int_equal(
        qres_slot_read(&out->slot, &swarm->policy, round, out->bytes, size),
        QRES_OK);
    assert_int_equal(out->slot.size, size);
    assert_int_equal(qres_slot_check(&out->slot, &swarm->policy,
                                     &member->certificate, &port),
                     QRES_OK);
}

#endif
