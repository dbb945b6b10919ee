/*
 * swarm_privacy_private.h: declarations that only this module uses.
 *
 * Module: swarm/privacy. Other modules include swarm_privacy.h.
 */
#ifndef QRES_HOST_SWARM_PRIVACY_PRIVATE_H
#define QRES_HOST_SWARM_PRIVACY_PRIVATE_H

#include "swarm_privacy.h"

/* ==== Noise share (noise_share.c) ========================================= */

/* The variance that one member adds. */
uint64_t noise_share_variance(const struct noise_rules *rules, uint32_t honest);

/* ==== Change lanes (change_lanes.c) ======================================= */

/*
 * Estimates S N / C for change_lanes_rules(), without its search: the factor by
 * which rounding increases a member's noise of `share` blocks.
 */
double change_lanes_overhead(const struct privacy_terms *terms, double share);

#endif
