/*
 * revocation.h: the authority's word that a certificate holds no more.
 *
 * Host room: link. Spec: spec/link.md 10.
 */
#ifndef REVOCATION_H
#define REVOCATION_H

#include "qres/trust.h"

enum {
    REVOCATION_NAME = 8, /* the serial, with which it begins */
    REVOCATION_SIZE = REVOCATION_NAME + QRES_SIGNATURE_SIZE,
    REVOCATIONS_MAX = 128 /* that a member holds */
};

/* Signs as the authority: `authority` holds its key. */
void revocation_sign(uint8_t out[REVOCATION_SIZE], uint64_t serial,
                     const struct qres_signer *authority);

/* 1 if this authority has signed it. */
int revocation_check(const uint8_t in[REVOCATION_SIZE],
                     const uint8_t authority[QRES_KEY_SIZE],
                     const struct qres_signer *signer);

#endif
