/*
 * delivery.h: how soon what members say in a round is here.
 *
 * Module: swarm/member.
 */
#ifndef DELIVERY_H
#define DELIVERY_H

#include "qres/window.h"

enum { DELIVERY_BOUNDS = 8, DELIVERY_ROUNDS = 16 };

/* Seconds since the round began. */
extern const double delivery_bounds[DELIVERY_BOUNDS];

/* Zeroed is a start. */
struct delivery {
    uint64_t within[DELIVERY_BOUNDS + 1]; /* a bound but not the one before */
    double sum_s;
    uint64_t round;                 /* the newest that was looked at */
    uint32_t held[DELIVERY_ROUNDS]; /* slots of the last rounds: round mod 16 */
};

#endif
