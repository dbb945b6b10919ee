/*
 * node_number.h: the identity that all certificates of one node share.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md 1.
 */
#ifndef NODE_NUMBER_H
#define NODE_NUMBER_H

#include "qres/reputation.h"

/*
 * Each renewal adds this to the serial. It is part of the protocol: it exceeds
 * 2^32 and is a multiple of 3 to 16, which preserves neighbourhood places.
 */
#define NODE_SERIAL_STRIDE QRES_SERIAL_STRIDE

static inline uint64_t node_number(uint64_t serial) {
    return serial % NODE_SERIAL_STRIDE;
}

#endif
