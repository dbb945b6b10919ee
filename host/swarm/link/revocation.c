/*
 * revocation.c: what is signed when a certificate is revoked.
 *
 * Host room: link. Spec: spec/link.md 10.
 */
#include "revocation.h"

#include <string.h>

#define CONTEXT "qres/1/revoke"

enum { CONTEXT_SIZE = sizeof CONTEXT - 1 };

static void write_message(uint8_t out[CONTEXT_SIZE + REVOCATION_NAME],
                          const uint8_t name[REVOCATION_NAME]) {
    memcpy(out, CONTEXT, CONTEXT_SIZE);
    memcpy(out + CONTEXT_SIZE, name, REVOCATION_NAME);
}

void revocation_sign(uint8_t out[REVOCATION_SIZE], uint64_t serial,
                     const struct qres_signer *authority) {
    uint8_t message[CONTEXT_SIZE + REVOCATION_NAME];

    qres_store64(out, serial);
    write_message(message, out);
    authority->sign(authority->context, message, sizeof message,
                    out + REVOCATION_NAME);
}

int revocation_check(const uint8_t in[REVOCATION_SIZE],
                     const uint8_t authority[QRES_KEY_SIZE],
                     const struct qres_signer *signer) {
    uint8_t message[CONTEXT_SIZE + REVOCATION_NAME];

    write_message(message, in);
    return signer->verify(signer->context, authority, message, sizeof message,
                          in + REVOCATION_NAME);
}
