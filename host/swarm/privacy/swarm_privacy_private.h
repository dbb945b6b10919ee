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

#endif
