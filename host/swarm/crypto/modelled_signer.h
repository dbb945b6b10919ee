/*
 * modelled_signer.h: signatures for simulated worlds, a hundred times faster.
 *
 * Module: swarm/crypto. Nobody who lacks the world's secret can forge one, and
 * nothing in a world has it but this signer. Outside of it they mean nothing.
 */
#ifndef MODELLED_SIGNER_H
#define MODELLED_SIGNER_H

#include "qres/trust.h"

struct modelled_signer {
    uint8_t secret[QRES_BLAKE3_SIZE]; /* of the world, for all the same */
    uint8_t key[QRES_KEY_SIZE];       /* public, of the node */
};

/* The port of one node; `own` must outlive it. Threads may share it. */
struct qres_signer modelled_signer_port(struct modelled_signer *own);

#endif
