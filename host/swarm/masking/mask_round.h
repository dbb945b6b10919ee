/*
 * mask_round.h: the roster, groups and hashes of secure aggregation.
 *
 * Module: swarm/masking. Requires libsodium.
 */
#ifndef QRES_HOST_MASK_ROUND_H
#define QRES_HOST_MASK_ROUND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "swarm_crypto.h"
#include "swarm_privacy.h"

/* ==== Mask hash (mask_hash.c) ============================================= */

/* The hashes of masked sums, each for one purpose. Spec: spec/masking.md 1. */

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

/* ==== Mask round (mask_round.c) =========================================== */

/*
 * Who masks with whom: the roster, its groups, one round of one. Spec:
 * spec/masking.md 2.
 */

#define MASK_GROUP_MAX     32
#define MASK_DIMENSION_MAX 512
#define MASK_PROOF_MAX     1024 /* bytes, for 8,192 slots */
#define MASK_THRESHOLD_MAX (2 * MASK_GROUP_MAX / 3 + 1)
#define MASK_BOUND_MAX     (UINT64_C(1) << 50) /* of B^2: no lane wraps */

/* The limits in roster versions 1 to 4, whose updates are whole models. */
#define MASK_MODEL_DIMENSION_MAX 16
#define MASK_MODEL_PROOF_MAX     768

#define MASK_ROSTER_HEAD   60
#define MASK_ROSTER_ENTRY  72
#define MASK_ROSTER_TIME   8 /* more bytes where it says when rounds are, */
#define MASK_ROSTER_SHARE  2 /* and how many updates are proved on demand */
#define MASK_ROSTER_CHANGE 6 /* version 5: d and the clipping norm */
#define MASK_ROSTER_BLOCKS 4 /* version 6: N */
#define MASK_ROSTER_TAIL_MAX                                                   \
    (MASK_ROSTER_TIME + MASK_ROSTER_SHARE + NOISE_RULES_SIZE +                 \
     MASK_ROSTER_CHANGE + MASK_ROSTER_BLOCKS)
#define MASK_ROSTER_SIZE(members)                                              \
    (MASK_ROSTER_HEAD + MASK_ROSTER_ENTRY * (size_t)(members) +                \
     QRES_SIGNATURE_SIZE)

/* A member as the roster has it. */
struct mask_party {
    uint64_t serial;
    uint8_t key[QRES_KEY_SIZE]; /* Ed25519 */
    struct point sealing;       /* for shares that others deal to it */
};

struct mask_rules {
    uint64_t number; /* of the roster, 1.. */
    uint64_t bound;  /* B^2: greatest squared norm of an update */
    uint16_t proof_size;
    uint8_t most;       /* members of a group */
    uint16_t dimension; /* d */
    uint64_t period_us; /* P: length of a round; 0: the host knows */
    /* Of 256 updates, so many have to be proved when the sum is known; 0: they
     * come with their proofs, or the host knows. */
    uint16_t share;
    struct noise_rules noise; /* if the members of a group share the noise */
    /* Version 5: the norm to which a change is clipped, in training units. */
    uint32_t clip;
};

/* Whether the updates are changes of a committee swarm's model (version 5). */
static inline bool mask_sums_changes(const struct mask_rules *rules) {
    return rules->clip != 0;
}

struct mask_roster {
    struct mask_rules rules;
    uint8_t hash[MASK_HASH_SIZE];
    uint8_t swarm[QRES_SWARM_ID_SIZE];
    const uint8_t *entries; /* in the caller's bytes */
    uint16_t count;
    bool binds_parent; /* the swarm's policy has transition proofs */
};

/*
 * Writes and signs a roster.
 *
 *   rules      in
 *   swarm      in                its id
 *   parties    in   [count]      in any order
 *   count      in                5..65535
 *   random     in                32 bytes; shuffles the members
 *   authority  in                signs
 *   out        out               mask_roster_size() bytes
 *
 * Returns 0, or QRES_E_RANGE for a rule outside its range.
 */
struct mask_draft {
    struct mask_rules rules;
    const uint8_t *swarm;
    const struct mask_party *parties;
    uint16_t count;
};
size_t mask_roster_size(const struct mask_rules *rules, uint16_t count);
QRES_MUST_CHECK int mask_roster_write(const struct mask_draft *draft,
                                      const uint8_t random[32],
                                      const struct qres_signer *authority,
                                      uint8_t *out);

/*
 * Reads one; `bytes` must outlive it. Returns 0, or QRES_E_DATA (no roster of
 * this swarm), QRES_E_VERSION, QRES_E_RANGE, QRES_E_CHECKSUM (the authority did
 * not sign it).
 */
QRES_MUST_CHECK int mask_roster_read(struct mask_roster *roster,
                                     const struct qres_swarm_policy *policy,
                                     const struct qres_signer *signer,
                                     const uint8_t *bytes, size_t size);

uint16_t mask_roster_groups(const struct mask_roster *roster);
/* The size of a member's group; 0 if the roster does not list it. */
uint8_t mask_roster_group_size(const struct mask_roster *roster,
                               uint64_t serial);

/* One round of one group: what all of its members agree on. */
struct mask_round {
    uint8_t id[MASK_HASH_SIZE];
    uint8_t parent[MASK_HASH_SIZE]; /* the state that updates build on */
    uint8_t roster[MASK_HASH_SIZE];
    uint8_t swarm[QRES_SWARM_ID_SIZE];
    struct mask_rules rules;
    uint32_t number;
    uint16_t group;
    uint8_t count;     /* g */
    uint8_t threshold; /* t */
    uint8_t aggregator;
    bool binds_parent;                         /* as in the roster */
    struct mask_party parties[MASK_GROUP_MAX]; /* by position */
};

/*
 * Returns 0, or QRES_E_RANGE (no such group), QRES_E_DATA (a sealing key is no
 * point).
 */
QRES_MUST_CHECK int mask_round_init(struct mask_round *round,
                                    const struct mask_roster *roster,
                                    uint16_t group, uint32_t number,
                                    const uint8_t parent[MASK_HASH_SIZE]);

/*
 * The fewest uploads that a manifest must list, given the number of partners,
 * which is at least the threshold.
 */
unsigned mask_round_uploads_min(const struct mask_round *round,
                                unsigned partners);

/* The same group in another round of the same roster. */
void mask_round_move(struct mask_round *round, uint32_t number);

/*
 * Where a member is: its group, and its position in `position`. Returns the
 * group, or QRES_E_FOUND.
 */
QRES_MUST_CHECK int mask_roster_find(const struct mask_roster *roster,
                                     uint64_t serial, uint8_t *position);

#endif
