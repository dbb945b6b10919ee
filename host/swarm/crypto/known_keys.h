/*
 * known_keys.h: signatures of those who signed before, verified sooner.
 *
 * Module: swarm/crypto. Whoever has two good signatures is known, and multiples
 * of its key are kept. They confirm a further good signature in half of the
 * time. All others are judged by libsodium, so that the verdict is always its
 * own: a signature that one member takes and another refuses would split a
 * swarm.
 */
#ifndef KNOWN_KEYS_H
#define KNOWN_KEYS_H

#include "node_keys.h"

struct known_keys;

/* `keys` sign and must outlive it. NULL: out of memory. */
struct known_keys *known_keys_open(struct node_keys *keys);
/* NULL: nothing. */
void known_keys_close(struct known_keys *known);

/* Signs and verifies as node_keys_signer() does. */
struct qres_signer known_keys_signer(struct known_keys *known);

#endif
