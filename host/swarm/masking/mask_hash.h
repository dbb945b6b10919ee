/*
 * mask_hash.h: the hashes of masked sums, each for one purpose.
 *
 * Module: swarm/masking. Spec: spec/masking.md 1.
 */
#ifndef MASK_HASH_H
#define MASK_HASH_H

#include "qres/hash.h"

/* What signatures begin with; the hash of a message or roster follows. */
#define MASK_SIGNED "qres/1/masking"

#define MASK_HASH_ROSTER   "qres/1/masking/roster"
#define MASK_HASH_SHUFFLE  "qres/1/masking/shuffle"
#define MASK_HASH_ROUND    "qres/1/masking/round"
#define MASK_HASH_MESSAGE  "qres/1/masking/message"
#define MASK_HASH_KEYS     "qres/1/masking/keys"
#define MASK_HASH_ROW      "qres/1/masking/row"
#define MASK_HASH_SHARE    "qres/1/masking/share"
#define MASK_HASH_PARTNERS "qres/1/masking/partners"
#define MASK_HASH_SECRETS  "qres/1/masking/secrets"
#define MASK_HASH_MASK     "qres/1/masking/mask"
#define MASK_HASH_SELF     "qres/1/masking/self"
#define MASK_HASH_PAIR     "qres/1/masking/pair"
#define MASK_HASH_SEAL     "qres/1/masking/seal"
#define MASK_HASH_EQUALITY "qres/1/masking/equality"
#define MASK_HASH_NONCE    "qres/1/masking/nonce"
#define MASK_HASH_PROOF    "qres/1/masking/proof"
#define MASK_HASH_SEALING  "qres/1/masking/sealing"
#define MASK_HASH_UPDATE   "qres/1/masking/update"
#define MASK_HASH_LANES    "qres/1/masking/lanes"
#define MASK_HASH_UPLOAD   "qres/1/masking/upload"
#define MASK_HASH_AUDIT    "qres/1/masking/audit"

#define MASK_HASH_SIZE QRES_BLAKE3_SIZE
#define MASK_NAME_SIZE 16 /* of a hash that names something */

/* `size` bytes of the hash of parts joined. Leaves nothing of them behind. */
void mask_hash(const char *purpose, const struct qres_part *parts, size_t count,
               void *out, size_t size);

#endif
