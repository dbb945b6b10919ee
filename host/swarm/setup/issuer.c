/*
 * issuer.c: signs certificates and writes join files.
 *
 * Module: swarm/setup. Spec: spec/protocol.md 2, spec/join_file.md.
 */
#include "issuer.h"

#include <stdio.h>
#include <string.h>

#include "swarm_founding.h"

void issuer_path(const struct issuer *issuer, uint32_t number, char *out) {
    if (number == 0) {
        (void)snprintf(out, ISSUER_PATH_SIZE, "%s/authority.key",
                       issuer->folder);
    } else {
        (void)snprintf(out, ISSUER_PATH_SIZE, "%s/node-%0*u.join",
                       issuer->folder, issuer->digits, (unsigned)number);
    }
}

int issuer_write_join(struct issuer *issuer, uint32_t number) {
    const uint64_t years = UINT64_C(31557600000000) * SWARM_YEARS;
    struct qres_signer signer = node_keys_signer(&issuer->authority);
    struct qres_certificate *certificate = &issuer->join.certificate;
    char path[ISSUER_PATH_SIZE];
    struct node_keys keys;

    node_keys_random(issuer->join.secret, sizeof issuer->join.secret);
    node_keys_derive(&keys, issuer->join.secret);
    *certificate = (struct qres_certificate){
        .roles = QRES_ROLE_MEMBER,
        .serial = number,
        .last_epoch = years / issuer->policy.period_us / QRES_EPOCH_ROUNDS};
    memcpy(certificate->swarm, issuer->policy.swarm, QRES_SWARM_ID_SIZE);
    memcpy(certificate->key, keys.sign_public, QRES_KEY_SIZE);
    memcpy(certificate->transport, keys.link_public, QRES_KEY_SIZE);
    memcpy(certificate->hardware, issuer->hardware,
           sizeof certificate->hardware);
    qres_certificate_sign(certificate, &signer);
    node_keys_forget(&keys);
    issuer_path(issuer, number, path);
    return join_file_write(&issuer->join, path);
}
