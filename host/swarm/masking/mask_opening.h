/*
 * mask_opening.h: takes the pads off a sum.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4.
 */
#ifndef MASK_OPENING_H
#define MASK_OPENING_H

#include "mask_aggregator.h"

/*
 * Opens the secrets of all partners and fills `total`, which is checked.
 * Returns MASK_CLOSED, or why there is no sum; for MASK_BAD_SHARES `dealer` is
 * to blame.
 */
enum mask_reason mask_opening_sum(const struct mask_aggregator *aggregator,
                                  struct mask_total *total, uint8_t *dealer);

#endif
