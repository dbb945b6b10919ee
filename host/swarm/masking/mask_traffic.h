/*
 * mask_traffic.h: the bytes that a round of secure aggregation sends.
 *
 * Module: swarm/masking. Spec: spec/masking.md 3 and 9.
 */
#ifndef MASK_TRAFFIC_H
#define MASK_TRAFFIC_H

#include "mask_round.h"

struct mask_traffic {
    uint64_t member;     /* sent by each member other than the aggregator */
    uint64_t aggregator; /* sent by the aggregator */
};

/*
 * Returns the bytes of one round without loss or dropouts. They include the
 * acknowledgements and the expected proofs on demand, but no link handshakes.
 *
 *   members   in  the size of the group, at least 2
 *   overhead  in  bytes that the link, UDP and IP add to each datagram
 */
struct mask_traffic mask_traffic_estimate(const struct mask_rules *rules,
                                          unsigned members, size_t overhead);

#endif
