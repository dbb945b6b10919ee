/*
 * qres/trust.h: swarm policies, certificates and signed model updates.
 *
 * Module: trust (layer 3). Spec: spec/protocol.md 1 to 4.
 *
 * A policy defines a swarm, and its authority issues the members' certificates.
 * A member that is selected in a round publishes one model update (`slot` in
 * names). Under a policy, an update's validity depends only on the update and
 * its author's certificate, never on the reader's state or the time.
 *
 * No function allocates, and all are thread-safe for distinct outputs if the
 * signer is.
 */
#ifndef QRES_TRUST_H
#define QRES_TRUST_H

#include "qres/hash.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Serialised sizes in bytes. */
#define QRES_KEY_SIZE         32
#define QRES_SIGNATURE_SIZE   64
#define QRES_SWARM_ID_SIZE    32
#define QRES_POLICY_SIZE      176
#define QRES_CERTIFICATE_SIZE 224
#define QRES_EPOCH_ROUNDS     64 /* rounds per certificate epoch */

/*
 * The platform's Ed25519 callbacks, which receive `context`. `verify` returns 1
 * for a valid signature (strict, RFC 8032), or else 0. `sign` signs with the
 * node's own key.
 */
struct qres_signer {
    int (*verify)(void *context, const uint8_t key[QRES_KEY_SIZE],
                  const uint8_t *message, size_t size,
                  const uint8_t signature[QRES_SIGNATURE_SIZE]);
    void (*sign)(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]);
    void *context;
};

/* ---- policy ------------------------------------------------------------- */

/*
 * Limits of a policy. A build for one swarm may lower the first two to shrink
 * its structs; it then rejects policies that exceed them.
 */
#ifndef QRES_DIMENSION_MAX
#define QRES_DIMENSION_MAX 179 /* coordinates of a model in the swarm */
#endif
#ifndef QRES_AUTHORS_MAX
#define QRES_AUTHORS_MAX 128
#endif
#define QRES_HISTORY_MAX  255
#define QRES_SPEAKERS_MAX 64
#define QRES_RIPENING_MAX 63

/* Options of a policy. Release 0.3 rejects all but the first. */
#define QRES_POLICY_SHORT_STORMS 1u   /* members in a storm publish in Q8.8 */
#define QRES_POLICY_CLIPPED      2u   /* aggregate by QRES_RULE_CLIPPED */
#define QRES_POLICY_MEAN         4u   /* or by QRES_RULE_MEAN */
#define QRES_POLICY_FRESHNESS    8u   /* with either: old updates weigh less */
#define QRES_POLICY_FORECAST     16u  /* the vector holds forecast weights */
#define QRES_POLICY_COMMITTEE    32u  /* a committee swarm: qres/committee.h */
#define QRES_POLICY_TRANSITIONS  64u  /* masked; proofs name the parent model */
#define QRES_POLICY_CHAINED      128u /* committee; updates name their parent */
#define QRES_POLICY_EXTENDED     256u /* chained; abstentions and metrics */
#define QRES_POLICY_EARLY_STEPS  512u /* extended; a result starts a step */
#define QRES_POLICY_METRIC_SHIFT 12   /* bits 12 to 15: metrics per update */
#define QRES_POLICY_LENGTH_SHIFT 16   /* bits 16 to 31: length of the vector */

#define QRES_LENGTH_MAX 8192 /* weights of a vector swarm */
#define QRES_SHARDS_MAX 64   /* updates that carry one vector */

/* How updates are aggregated: qres/aggregate.h. */
enum qres_rule {
    QRES_RULE_TRIMMED, /* trimmed mean of each coordinate */
    QRES_RULE_CLIPPED, /* mean of clipped offsets around the median */
    QRES_RULE_MEAN     /* plain mean; one attacker controls it */
};

/* The rules that all members of a swarm share. The authority signs them. */
struct qres_swarm_policy {
    uint8_t swarm[QRES_SWARM_ID_SIZE]; /* the id: a hash of the other fields */
    uint8_t authority[QRES_KEY_SIZE];  /* its public key */
    uint64_t start_us;                 /* t_0: when round 0 began */
    uint64_t period_us;                /* P: length of a round, 1 s or more */
    uint32_t fleet;    /* N_p: members assumed by the selection, at least 1 */
    uint16_t speakers; /* K: expected updates per round, 1..QRES_SPEAKERS_MAX */
    uint16_t history;  /* H: rounds of the window, 8..QRES_HISTORY_MAX */
    uint16_t authors;  /* M: updates per global model, 5..QRES_AUTHORS_MAX */
    uint16_t ripening; /* G: rounds until an update is final, 1..H - 1 */
    uint16_t dimension; /* d: 1..QRES_DIMENSION_MAX */
    uint16_t datagram;  /* largest datagram, bytes, 100..1200 */
    uint32_t norm;      /* C: greatest L2 norm of a model, Q16.16; 0: none */
    uint32_t reserved;  /* options: QRES_POLICY_* */
};

/* Returns the aggregation rule of a policy. */
static inline enum qres_rule
qres_policy_rule(const struct qres_swarm_policy *policy) {
    return (enum qres_rule)(policy->reserved >> 1 & 3);
}

/*
 * Returns the number of weights of a vector swarm (spec/vector.md), or 0 for
 * any other swarm.
 */
static inline uint32_t
qres_policy_length(const struct qres_swarm_policy *policy) {
    return policy->reserved >> QRES_POLICY_LENGTH_SHIFT;
}

/* Returns S, the number of updates, one per round, that carry a model. */
static inline uint32_t
qres_policy_shards(const struct qres_swarm_policy *policy) {
    uint32_t length = qres_policy_length(policy);

    /* NOLINTBEGIN(clang-analyzer-core.DivideZero): at least 1 */
    return length <= policy->dimension ? 1
                                       : (length - 1) / policy->dimension + 1;
    /* NOLINTEND(clang-analyzer-core.DivideZero): as above */
}

/* Returns L, the rounds per training step; 1 except in a vector swarm. */
static inline uint32_t
qres_policy_step_rounds(const struct qres_swarm_policy *policy) {
    return qres_policy_length(policy) == 0
               ? 1
               : qres_policy_shards(policy) + policy->ripening;
}

#define QRES_PIECE_HEAD 5 /* header bytes of a datagram fragment */
/*
 * The maximum size of a reassembled datagram. A build for one swarm may lower
 * it to 4 * (policy.datagram - QRES_PIECE_HEAD), the most that its peers send.
 */
#ifndef QRES_ASSEMBLY_SIZE
#define QRES_ASSEMBLY_SIZE 800
#endif

/*
 * Returns the maximum message size in bytes: one datagram or, if datagrams have
 * fewer than 500 bytes, four fragments, up to QRES_ASSEMBLY_SIZE. The two
 * updates that prove an equivocation must fit.
 */
QRES_API size_t qres_policy_room(const struct qres_swarm_policy *policy);

/*
 * Returns the `ripening` required at a datagram loss rate in Q0.8: 2 without
 * loss, 4 at 50% and 32 at 90%. With fewer rounds, members' models differ.
 */
QRES_API uint16_t qres_policy_ripening(unsigned loss);

/*
 * Sets the defaults for a swarm that shares NLMS weights, including rounds of 5
 * minutes and a norm limit of 2. The caller must set `authority`, `start_us`
 * and `fleet`, and should adjust `norm` for other models.
 */
QRES_API void qres_policy_init(struct qres_swarm_policy *policy);

/*
 * Turns a policy into that of a vector swarm with the default rule, freshness
 * decay and a norm limit of 1000. Set `fleet` and `datagram` first.
 *
 * Returns 0, or QRES_E_RANGE, leaving the policy unchanged, if the fleet is not
 * 1 to QRES_SPEAKERS_MAX, or the length is not 1 to QRES_LENGTH_MAX or needs
 * more than QRES_SHARDS_MAX updates.
 */
QRES_MUST_CHECK QRES_API int
qres_policy_set_vector(struct qres_swarm_policy *policy, uint32_t length);

/*
 * Creates a swarm: computes policy->swarm from the other fields, and writes the
 * signed policy to `out`. Returns 0, or QRES_E_RANGE if a field is out of
 * range.
 */
QRES_MUST_CHECK QRES_API int
qres_policy_sign(struct qres_swarm_policy *policy,
                 const struct qres_signer *authority,
                 uint8_t out[QRES_POLICY_SIZE]);

/*
 * Parses a policy and verifies it with the authority key that it contains.
 *
 * Returns 0, QRES_E_DATA if it is malformed, QRES_E_VERSION if its version is
 * unsupported, or QRES_E_CHECKSUM if its signature is invalid. On error
 * `policy` is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_policy_read(struct qres_swarm_policy *policy,
                 const struct qres_signer *signer,
                 const uint8_t in[QRES_POLICY_SIZE]);

/* ---- certificates ------------------------------------------------------- */

/* The roles that a certificate grants, as flags. */
enum qres_role {
    QRES_ROLE_MEMBER = 1,
    QRES_ROLE_GATEWAY = 2,
    QRES_ROLE_AGGREGATOR = 4 /* holds a seat in a committee swarm */
};

/*
 * The hardware identifier, padded with zeros, of nodes that evaluate each other
 * although their sensors may differ (spec/protocol.md 13).
 */
#define QRES_KIND_UNSPECIFIED "qres/1/any-kind"

/* Admits a node to a swarm from `first_epoch` to `last_epoch`. */
struct qres_certificate {
    uint16_t roles; /* a set of enum qres_role */
    uint8_t swarm[QRES_SWARM_ID_SIZE];
    uint8_t key[QRES_KEY_SIZE];       /* Ed25519, for its updates */
    uint8_t transport[QRES_KEY_SIZE]; /* X25519, for its links */
    uint64_t serial;                  /* identifies the author in the swarm */
    uint64_t first_epoch;
    uint64_t last_epoch;
    uint8_t hardware[32];                   /* identifies the kind of sensor */
    uint8_t signature[QRES_SIGNATURE_SIZE]; /* the authority's */
};

/* Serialises a certificate, including its signature. */
QRES_API void qres_certificate_pack(const struct qres_certificate *certificate,
                                    uint8_t out[QRES_CERTIFICATE_SIZE]);

/*
 * Parses a certificate without verifying it. Returns 0, QRES_E_DATA if it is
 * malformed, or QRES_E_VERSION if its version is unsupported. On error
 * `certificate` is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_certificate_unpack(struct qres_certificate *certificate,
                        const uint8_t in[QRES_CERTIFICATE_SIZE]);

/* Returns 1 if the authority signed the certificate for this swarm, else 0. */
QRES_API int qres_certificate_check(const struct qres_certificate *certificate,
                                    const struct qres_swarm_policy *policy,
                                    const struct qres_signer *signer);

/* Sets the certificate's signature. `authority` holds the authority's key. */
QRES_API void qres_certificate_sign(struct qres_certificate *certificate,
                                    const struct qres_signer *authority);

/* ---- selection of publishers --------------------------------------------- */

/*
 * Returns a member's lottery ticket for a round; lower tickets sort first. It
 * depends on the authority's signature, so the device cannot choose it.
 */
QRES_API uint64_t qres_ticket(const struct qres_certificate *certificate,
                              uint64_t round);

/* Returns 1 if the holder may publish (ticket * N_p < 2^64 * K), or else 0. */
QRES_API int qres_ticket_wins(const struct qres_swarm_policy *policy,
                              uint64_t ticket);

/* ---- model updates ------------------------------------------------------- */

#define QRES_ACCUSED_MAX 4  /* accusations per update */
#define QRES_SLOT_NAME   16 /* bytes of a content id */

/* Bytes of a model of d coordinates: blocks of 32, the last one shorter. */
#define QRES_VECTOR_SIZE(d) (2 * (size_t)(d) + ((size_t)(d) + 31) / 32)

/* Flags in the second byte of an update. */
#define QRES_SLOT_HAS_DIGEST 8
#define QRES_SLOT_IS_SHORT   16 /* the model is in Q8.8, not in BFP-16 */
#define QRES_SLOT_IS_SCALED  32 /* its values are also scaled by 2^8 */
#define QRES_SLOT_SCALE_MAX  24 /* bits 6 and 7: qres_slot_scale() */

/*
 * Offsets and sizes in a serialised update. The model precedes the tail: age,
 * digest, error and accused authors. For a Q8.8 update, whose tail begins
 * earlier, use qres_slot_tail().
 */
#define QRES_SLOT_MODEL   14
#define QRES_SLOT_TAIL(d) (QRES_SLOT_MODEL + QRES_VECTOR_SIZE(d))
#define QRES_SLOT_SIZE(d, accused)                                             \
    (QRES_SLOT_TAIL(d) + 11 + 8 * (size_t)(accused) + QRES_SIGNATURE_SIZE)
#define QRES_SLOT_SIZE_MAX(d) QRES_SLOT_SIZE(d, QRES_ACCUSED_MAX)

/* The content of a model update. */
struct qres_statement {
    int32_t values[QRES_DIMENSION_MAX]; /* the absolute model, Q16.16 */
    uint64_t digest_round; /* round of the author's newest global model */
    uint8_t digest[8];     /* the first bytes of its digest */
    uint8_t has_digest;    /* 1: the two fields above are set */
    uint8_t accused_count;
    uint16_t error; /* relative prediction error, Q0.16, saturated */
    uint64_t accused[QRES_ACCUSED_MAX]; /* authors to ban, ascending */
    uint8_t is_short; /* 1: Q8.8, if the policy allows it and the values fit */
    uint8_t scale;    /* vector swarms only: values are 2^scale times as large;
                         0, 8, 16 or 24 */
};

/*
 * A parsed model update. `bytes` points into the input. qres_slot_check sets
 * `ticket`, `end` and `name`, which are 0 until then.
 */
struct qres_slot {
    uint64_t author;
    uint64_t round;
    uint64_t ticket;              /* from qres_ticket */
    uint64_t end;                 /* last round of the author's certificate */
    uint8_t name[QRES_SLOT_NAME]; /* content id */
    const uint8_t *bytes;
    uint16_t size;
};

/*
 * Serialises and signs an update for `round`, and returns its size in bytes.
 *
 *   certificate  in     the author's
 *   statement    inout  its values are clipped to the norm limit
 *   out          out    [QRES_SLOT_SIZE_MAX(d)]
 */
QRES_API size_t qres_slot_write(const struct qres_swarm_policy *policy,
                                const struct qres_certificate *certificate,
                                uint64_t round,
                                struct qres_statement *statement,
                                const struct qres_signer *signer, uint8_t *out);

/*
 * Parses an update without verifying it.
 *
 *   near_round  in  the reader's round; the 32-bit round on the wire resolves
 *                   to the round nearest to it
 *   in          in  [size]  other data may follow the update
 *
 * Returns 0, QRES_E_END if it is truncated, or QRES_E_DATA if it is malformed
 * for this policy. On error `slot` is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_slot_read(struct qres_slot *slot, const struct qres_swarm_policy *policy,
               uint64_t near_round, const uint8_t *in, size_t size);

/*
 * Verifies a parsed update, and sets its `ticket`, `end` and `name`. The
 * certificate must have passed qres_certificate_check(). Cost: two hashes and a
 * signature check.
 *
 * Returns 0 or one of these errors:
 *
 *   QRES_E_FOUND     the certificate belongs to another author
 *   QRES_E_RANGE     the certificate is not valid in that round
 *   QRES_E_STATE     the author was not selected
 *   QRES_E_DATA      the model is off the Q16.16 grid or exceeds the norm
 *   QRES_E_CHECKSUM  the signature is invalid
 */
QRES_MUST_CHECK QRES_API int
qres_slot_check(struct qres_slot *slot, const struct qres_swarm_policy *policy,
                const struct qres_certificate *certificate,
                const struct qres_signer *signer);

/* Decodes a valid update into `statement`. */
QRES_API void qres_slot_open(const struct qres_slot *slot,
                             const struct qres_swarm_policy *policy,
                             struct qres_statement *statement);

/* Returns the number of authors that a serialised update accuses. */
static inline unsigned qres_slot_accused(const uint8_t *bytes) {
    return bytes[1] & 7;
}

/* Returns s, where the values of a vector swarm's update are scaled by 2^s. */
static inline unsigned qres_slot_scale(const uint8_t *bytes) {
    return 8u * (bytes[1] >> 6);
}

/* Returns the offset of the tail in a serialised update. */
static inline size_t qres_slot_tail(const uint8_t *bytes, size_t dimension) {
    return (bytes[1] & QRES_SLOT_IS_SHORT) != 0
               ? QRES_SLOT_MODEL + 2 * dimension
               : QRES_SLOT_TAIL(dimension);
}

/* Returns the size of a serialised update, from its first two bytes. */
static inline size_t qres_slot_size(const uint8_t *bytes, size_t dimension) {
    return qres_slot_tail(bytes, dimension) + 11 +
           8 * (size_t)qres_slot_accused(bytes) + QRES_SIGNATURE_SIZE;
}

/*
 * Returns coordinate `index` of the model in a serialised update, Q16.16. For
 * an invalid update, the result wraps modulo 2^32.
 */
static inline int32_t qres_slot_value(const uint8_t *bytes, size_t index) {
    const uint8_t *at = bytes + QRES_SLOT_MODEL + 2 * index;
    int shift = (bytes[1] & QRES_SLOT_IS_SCALED) != 0 ? 0 : 8;
    uint32_t bits;
    int32_t mantissa;

    if ((bytes[1] & QRES_SLOT_IS_SHORT) == 0) {
        const uint8_t *block = bytes + QRES_SLOT_MODEL + index / 32 * 65;

        at += index / 32 + 1;
        shift = (int)block[0] - (block[0] > INT8_MAX ? 256 : 0) + 16;
    }
    bits = qres_load16(at);
    mantissa = (int32_t)bits - (bits > INT16_MAX ? 65536 : 0);
    return shift >= 0 ? qres_int32((uint32_t)mantissa << (shift & 31))
                      : qres_asr32(mantissa, (unsigned)-shift & 31);
}

/*
 * Returns the norm limit for values scaled by 2^scale, or 0 if there is none.
 */
static inline uint32_t qres_policy_norm(const struct qres_swarm_policy *policy,
                                        unsigned scale) {
    return policy->norm > UINT32_MAX >> scale ? UINT32_MAX
                                              : policy->norm << scale;
}

/*
 * Scales `count` values down, if necessary, to an L2 norm of at most `norm`.
 * Uses integers only, and rounds towards zero.
 */
QRES_API void qres_clip(int32_t *values, size_t count, uint32_t norm);

#ifdef __cplusplus
}
#endif

#endif
