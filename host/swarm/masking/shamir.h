/*
 * shamir.h: a secret in shares of which any `threshold` give it back, and fewer
 * say nothing.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4. The secret is the constant of
 * a polynomial with threshold - 1 random terms, modulo the order of the group;
 * the share of position p is its value at p + 1 (Shamir, How to share a
 * secret).
 *
 * Private to this module.
 */
#ifndef SHAMIR_H
#define SHAMIR_H

#include "swarm_crypto.h"

/*
 * The share of one position.
 *
 *   secret    in
 *   terms     in  [count]  random, the coefficient of x first
 *   count     in           threshold - 1
 *   position  in           0..
 */
struct scalar shamir_share(const struct scalar *secret,
                           const struct scalar *terms, size_t count,
                           unsigned position);

/*
 * The secret of `count` = threshold shares of different positions. Wrong shares
 * give another number: who opens a secret must know how to recognise it.
 *
 * Cost: 50 us for 11 shares.
 */
struct scalar shamir_open(const struct scalar *shares, const uint8_t *positions,
                          size_t count);

#endif
