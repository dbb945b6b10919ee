/*
 * certificate.c: who is a member, as the authority signed it.
 *
 * Room: trust. Spec: spec/protocol.md 2.
 */
#include "qres/trust.h"

#include <string.h>

#define CONTEXT      "qres/1/mcert"
#define CONTEXT_SIZE (sizeof CONTEXT - 1)

enum {
    UNSIGNED = QRES_CERTIFICATE_SIZE - QRES_SIGNATURE_SIZE,
    EPOCH_BITS = 57
};

/* What a certificate may say, for who signs and who reads. */
static int fits(unsigned roles, uint64_t first_epoch, uint64_t last_epoch) {
    unsigned allowed =
        (roles & QRES_ROLE_MEMBER) != 0
            ? QRES_ROLE_MEMBER | QRES_ROLE_GATEWAY | QRES_ROLE_AGGREGATOR
            : QRES_ROLE_GATEWAY;

    return roles != 0 && (roles & ~allowed) == 0 && first_epoch <= last_epoch &&
           last_epoch >> EPOCH_BITS == 0;
}

static void pack_unsigned(const struct qres_certificate *certificate,
                          uint8_t *out) {
    memcpy(out, "QRC1\1", 6);
    qres_store16(out + 6, certificate->roles);
    memcpy(out + 8, certificate->swarm, QRES_SWARM_ID_SIZE);
    memcpy(out + 40, certificate->key, QRES_KEY_SIZE);
    memcpy(out + 72, certificate->transport, QRES_KEY_SIZE);
    qres_store64(out + 104, certificate->serial);
    qres_store64(out + 112, certificate->first_epoch);
    qres_store64(out + 120, certificate->last_epoch);
    memcpy(out + 128, certificate->hardware, sizeof certificate->hardware);
}

void qres_certificate_pack(const struct qres_certificate *certificate,
                           uint8_t out[QRES_CERTIFICATE_SIZE]) {
    pack_unsigned(certificate, out);
    memcpy(out + UNSIGNED, certificate->signature, QRES_SIGNATURE_SIZE);
}

int qres_certificate_unpack(struct qres_certificate *certificate,
                            const uint8_t in[QRES_CERTIFICATE_SIZE]) {
    uint16_t roles = qres_load16(in + 6);
    uint64_t first = qres_load64(in + 112);
    uint64_t last = qres_load64(in + 120);

    if (memcmp(in, "QRC1", 4) != 0) {
        return QRES_E_DATA;
    }
    if (qres_load16(in + 4) != 1) {
        return QRES_E_VERSION;
    }
    if (!fits(roles, first, last)) {
        return QRES_E_DATA;
    }
    certificate->roles = roles;
    memcpy(certificate->swarm, in + 8, QRES_SWARM_ID_SIZE);
    memcpy(certificate->key, in + 40, QRES_KEY_SIZE);
    memcpy(certificate->transport, in + 72, QRES_KEY_SIZE);
    certificate->serial = qres_load64(in + 104);
    certificate->first_epoch = first;
    certificate->last_epoch = last;
    memcpy(certificate->hardware, in + 128, sizeof certificate->hardware);
    memcpy(certificate->signature, in + UNSIGNED, QRES_SIGNATURE_SIZE);
    return QRES_OK;
}

int qres_certificate_check(const struct qres_certificate *certificate,
                           const struct qres_swarm_policy *policy,
                           const struct qres_signer *signer) {
    uint8_t message[CONTEXT_SIZE + UNSIGNED] = CONTEXT;

    if (memcmp(certificate->swarm, policy->swarm, QRES_SWARM_ID_SIZE) != 0) {
        return 0;
    }
    pack_unsigned(certificate, message + CONTEXT_SIZE);
    return signer->verify(signer->context, policy->authority, message,
                          sizeof message, certificate->signature);
}

void qres_certificate_sign(struct qres_certificate *certificate,
                           const struct qres_signer *authority) {
    uint8_t message[CONTEXT_SIZE + UNSIGNED] = CONTEXT;

    QRES_ASSERT(fits(certificate->roles, certificate->first_epoch,
                     certificate->last_epoch));
    pack_unsigned(certificate, message + CONTEXT_SIZE);
    authority->sign(authority->context, message, sizeof message,
                    certificate->signature);
}
