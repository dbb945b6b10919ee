/*
 * swarm_masking.h: secure aggregation of model updates.
 *
 * Module: swarm/masking. Members add pads that cancel in the sum, so the
 * aggregator learns only the sum. Requires libsodium.
 */
#ifndef QRES_HOST_SWARM_MASKING_H
#define QRES_HOST_SWARM_MASKING_H

#include "base_io.h"
#include "qres/hash.h"
#include "qres/swarm.h"
#include "qres/trust.h"
#include "swarm_crypto.h"
#include "swarm_privacy.h"
#include "swarm_proof.h"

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
#define MASK_ROSTER_TAIL_MAX                                                   \
    (MASK_ROSTER_TIME + MASK_ROSTER_SHARE + NOISE_RULES_SIZE +                 \
     MASK_ROSTER_CHANGE)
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

/* ==== Sealing (sealing.c) ================================================= */

/*
 * A pair of shares for the eyes of one holder, and the proof that a dealer
 * sealed wrong ones. Spec: spec/masking.md 4, 6. Dealer and holder have a point
 * in common. The holder can show it and prove that it is the right one, so that
 * others open the same row and see who has lied.
 */

/* Name of the share of b, name of that of e, both sealed. */
#define MASK_ROW_SIZE 96

struct mask_shares {
    struct scalar self; /* of b */
    struct scalar mask; /* of e */
};

/* The long-term pair of a member; the point is in the roster. */
void mask_sealing_derive(struct scalar *secret, struct point *key,
                         const uint8_t bytes[32]);

/*
 * Proof that common = s E for the s of a holder's key s G (Chaum and Pedersen).
 */
#define MASK_EQUALITY_SIZE 64

/* ==== Mask message (mask_message.c) ======================================= */

/*
 * What members of a group say to each other, byte by byte. Spec:
 * spec/masking.md 3.
 */

enum mask_type {
    MASK_KEYS = 1,
    MASK_PARTNERS,
    MASK_UPLOAD,
    MASK_MANIFEST,
    MASK_UNMASK,
    MASK_RESULT,
    MASK_COMPLAINT,
    MASK_PROVE
};

/* Why a round has no sum: what RESULT says. */
enum mask_reason {
    MASK_CLOSED, /* it has one */
    MASK_FEW_KEYS,
    MASK_FEW_UPLOADS,
    MASK_FEW_SHARES,
    MASK_BAD_SHARES,
    MASK_WRONG_SUM,
    MASK_NO_AGGREGATOR, /* vanished, or lied: only members say so */
    MASK_LEFT_OUT       /* the member's own keys did not arrive in time */
};

#define MASK_BODY 8 /* where it begins */

/* In KEYS. */
#define MASK_KEYS_SEAL (MASK_BODY + 32)
#define MASK_KEYS_NAME (MASK_KEYS_SEAL + POINT_SIZE)
#define MASK_KEYS_ROWS (MASK_KEYS_NAME + MASK_NAME_SIZE)

/* In UPLOAD. */
#define MASK_UPLOAD_POINT (MASK_BODY + MASK_HASH_SIZE)
#define MASK_UPLOAD_RHO   (MASK_UPLOAD_POINT + POINT_SIZE)
#define MASK_UPLOAD_LANES (MASK_UPLOAD_RHO + SCALAR_SIZE)

/* In a summary, which has V at the same offset as UPLOAD. */
#define MASK_SUMMARY_PROOF (MASK_UPLOAD_POINT + POINT_SIZE)

/* In UNMASK and RESULT, behind the hash of a manifest. */
#define MASK_UNMASK_SHARES (MASK_BODY + MASK_HASH_SIZE + 4)
#define MASK_RESULT_REASON (MASK_BODY + MASK_HASH_SIZE)
#define MASK_RESULT_LANES  (MASK_RESULT_REASON + 1 + SCALAR_SIZE)

#define MASK_KEYS_SIZE(g)                                                      \
    (MASK_KEYS_ROWS + MASK_ROW_SIZE * (size_t)(g) + QRES_SIGNATURE_SIZE)
#define MASK_EXCERPT_SIZE(g)                                                   \
    (MASK_KEYS_ROWS + MASK_ROW_SIZE + MASK_NAME_SIZE * (size_t)(g) +           \
     QRES_SIGNATURE_SIZE)
#define MASK_UPLOAD_SIZE(d, proof)                                             \
    (MASK_UPLOAD_LANES + 4 * (size_t)(d) + (size_t)(proof) +                   \
     QRES_SIGNATURE_SIZE)
#define MASK_SUMMARY_SIZE(proof)                                               \
    (MASK_SUMMARY_PROOF + (size_t)(proof) + QRES_SIGNATURE_SIZE)
#define MASK_UNMASK_SIZE(shares)                                               \
    (MASK_UNMASK_SHARES + SCALAR_SIZE * (size_t)(shares) + QRES_SIGNATURE_SIZE)
#define MASK_RESULT_SIZE(d)                                                    \
    (MASK_RESULT_LANES + 4 * (size_t)(d) + QRES_SIGNATURE_SIZE)
#define MASK_VOID_SIZE (MASK_RESULT_REASON + 1 + QRES_SIGNATURE_SIZE)
#define MASK_COMPLAINT_SIZE(g)                                                 \
    (MASK_BODY + MASK_EXCERPT_SIZE(g) + POINT_SIZE + MASK_EQUALITY_SIZE +      \
     QRES_SIGNATURE_SIZE)

#define MASK_PROVE_MAX (MASK_BODY + MASK_PROOF_MAX + QRES_SIGNATURE_SIZE)

/* The longest message from a member, and the longest entry of MANIFEST. */
#define MASK_UPLOAD_MAX MASK_UPLOAD_SIZE(MASK_DIMENSION_MAX, MASK_PROOF_MAX)
#define MASK_ENTRY_MAX  MASK_SUMMARY_SIZE(MASK_PROOF_MAX)

/* Of any message; the longest is a manifest. */
#define MASK_MESSAGE_MAX                                                       \
    (MASK_BODY + QRES_SIGNATURE_SIZE + MASK_GROUP_MAX * MASK_ENTRY_MAX)

/* Writes the first MASK_BODY bytes. */
void mask_message_begin(uint8_t *out, const struct mask_round *round,
                        enum mask_type type, uint8_t sender);

/* Bytes of PROVE; 0: the updates of the roster have their proofs with them. */
size_t mask_prove_size(const struct mask_rules *rules);

/* Signs `size` bytes; returns the size with the signature behind them. */
size_t mask_message_sign(uint8_t *out, size_t size,
                         const struct mask_round *round,
                         const struct qres_signer *signer);

/* ==== Mask step =========================================================== */

/*
 * What befalls the two machines of a masked round, and what they want done.
 * Spec: spec/masking.md 4 to 6. A host hands events to mask_member_step() and
 * mask_aggregator_step() and does what they say. They have no socket, no clock,
 * no disk and no randomness of their own.
 */

/* ---- events -------------------------------------------------------------- */

/* The first round that a member may begin; zeros if it never began one. */
struct mask_mark {
    uint64_t roster;
    uint64_t round;
};

enum mask_event_kind {
    MASK_BEGIN = 1, /* a round */
    MASK_HEAR,      /* a message came */
    MASK_CLOSE      /* nobody is waited for any longer */
};

struct mask_event {
    enum mask_event_kind kind;
    const uint8_t *bytes; /* HEAR */
    size_t size;
    /* BEGIN, of a member alone: */
    const int32_t *values; /* [d] its update, with noise if it is to have any */
    const uint8_t *fresh;  /* [32] of the system's randomness, new each time */
    struct mask_mark mark; /* as it was stored last */
};

/* ---- effects ------------------------------------------------------------- */

/* What a member is to blame for. */
enum mask_fault {
    MASK_FAULT_KEYS = 1,  /* keys that all can guess */
    MASK_FAULT_PROOF,     /* an update without a good proof */
    MASK_FAULT_SHARE,     /* gave another share than it was dealt */
    MASK_FAULT_DEALT,     /* dealt shares that do not give its secret */
    MASK_FAULT_TWICE,     /* said two things where one counts */
    MASK_FAULT_LIST,      /* as aggregator: listed what does not count */
    MASK_FAULT_SUM,       /* as aggregator: a sum that nobody committed to */
    MASK_FAULT_COMPLAINT, /* accused a dealer falsely */
    MASK_FAULT_OWES       /* did not prove its update when it was drawn */
};

enum mask_effect_kind {
    MASK_STORE =
        1,      /* `mark` must be on the disk before anything else is done */
    MASK_SEND,  /* `bytes` to `to` */
    MASK_BLAME, /* `who` for `fault` */
    MASK_SUM,   /* the round is over: `sums` of `count` updates */
    MASK_VOID   /* it is over without a sum: `reason` */
};

#define MASK_ALL 255 /* the whole group */

struct mask_effect {
    enum mask_effect_kind kind;
    enum mask_fault fault;
    enum mask_reason reason;
    uint8_t to; /* a position, or MASK_ALL */
    uint8_t who;
    uint8_t count;
    uint8_t is_in;       /* of a member's SUM: its own update is in there */
    uint8_t is_evidence; /* of SEND: a rejected UPLOAD is being forwarded */
    struct mask_mark mark;
    const uint8_t *bytes;
    size_t size;
    const int32_t *sums; /* [d] */
};

/* ---- what a host provides ------------------------------------------------ */

/* That the norm of an update is at most B. */
struct mask_claim {
    const struct mask_round *round;
    uint8_t position;
    uint8_t is_late; /* 1: it was asked for when the sum was known */
    struct point commitment;
    const uint8_t *proof; /* [rules.proof_size]; not read by `prove` */
};

/* Who makes and checks such proofs: "Mask norm". */
struct mask_prover {
    /* Returns 0, or an error. */
    int (*prove)(const void *context, const struct mask_claim *claim,
                 const struct norm_witness *witness, uint8_t *proof);
    /* Returns 0 if all claims are true. */
    int (*verify)(const void *context, const struct mask_claim *claims,
                  size_t count);
    const void *context;
};

struct mask_ports {
    const struct generators *generators;
    struct qres_signer signer;
    struct mask_prover prover; /* not asked where proofs have no bytes */
    /*
     * Does something. What an effect points to is valid until it returns.
     * Returns 0; an error for MASK_STORE ends the round before it begins.
     */
    int (*effect)(void *context, const struct mask_effect *effect);
    void *context;
};

/* ==== Pads (pads.c) ======================================================= */

/*
 * A member's secrets of one round, and what hides its update. Spec:
 * spec/masking.md 1, 4. Pads of two partners come from a key that both know.
 * One adds and the other subtracts them, so they vanish from the sum. The pad
 * of one's own is taken off with the help of others.
 */

#define MASK_KEY_SIZE 32 /* X25519 */

struct mask_pair {
    uint8_t secret[MASK_KEY_SIZE]; /* x */
    uint8_t key[MASK_KEY_SIZE];    /* X */
};

/* Used in one round, never stored. mask_secrets_forget() at its end. */
struct mask_secrets {
    struct scalar self; /* b: what one's own pad comes from */
    struct scalar mask; /* e: what the pair comes from */
    struct scalar seal; /* epsilon */
    struct scalar blinding;
    struct scalar nonce; /* for complaints */
    struct scalar self_terms[MASK_THRESHOLD_MAX - 1];
    struct scalar mask_terms[MASK_THRESHOLD_MAX - 1];
    struct mask_pair pair;
};

/* What is added to an update: to its blinding, and to its lanes mod 2^32. */
struct mask_pad {
    struct scalar blinding;
    uint32_t lanes[MASK_DIMENSION_MAX];
};

/* ==== Mask update (mask_update.c) ========================================= */

/*
 * An update under its pads, and the sum that must be what was committed to.
 * Spec: spec/masking.md 4.
 */

/* What both machines want to know of UPLOAD. */
struct mask_upload {
    uint8_t sender;
    uint8_t hash[MASK_HASH_SIZE];
    struct point commitment;
    struct scalar blinding; /* rho */
    const uint8_t *proof;   /* in the message */
};

/* What `count` members have committed to together, and are said to have. */
struct mask_total {
    struct point commitments;
    unsigned count;
    struct scalar blinding;           /* R */
    int32_t sums[MASK_DIMENSION_MAX]; /* S */
};

/* ==== Mask aggregator (mask_aggregator.c) ================================= */

/*
 * The member that collects, adds and publishes. Spec: spec/masking.md 4 to 6.
 * It is trusted to be there and for nothing else. Its host also runs it as a
 * member, and hands it what it sends itself.
 *
 *   BEGIN, KEYS come, CLOSE -> PARTNERS, UPLOAD come, CLOSE -> MANIFEST,
 *   UNMASK come, CLOSE -> RESULT
 */

/* Nothing in it is secret. Fields belong to host/swarm/masking; 230 KB. */
struct mask_aggregator {
    const struct mask_round *round;
    const struct mask_ports *ports;
    uint8_t phase; /* enum mask_collecting */
    /* Members by position whose message is there. */
    uint32_t keyed; /* the partners, from PARTNERS on */
    uint32_t uploaded;
    uint32_t answered;
    uint32_t rejected; /* their UPLOAD had an invalid proof */
    uint8_t key_hashes[MASK_GROUP_MAX][MASK_HASH_SIZE];
    uint8_t keys[MASK_GROUP_MAX][MASK_KEYS_SIZE(MASK_GROUP_MAX)];
    struct mask_upload uploads[MASK_GROUP_MAX];
    uint8_t entries[MASK_GROUP_MAX][MASK_ENTRY_MAX]; /* for MANIFEST */
    struct mask_pad masked; /* the sum of rho and y over `uploaded` */
    uint8_t answer_hashes[MASK_GROUP_MAX][MASK_HASH_SIZE];
    uint32_t given[MASK_GROUP_MAX]; /* holders with a right share, by dealer */
    struct scalar shares[MASK_GROUP_MAX][MASK_GROUP_MAX]; /* dealer, holder */
    uint8_t partners_hash[MASK_HASH_SIZE];
    uint8_t manifest[MASK_HASH_SIZE];
    uint8_t out[MASK_MESSAGE_MAX];
};

/* Readies one; `round` and `ports` must outlive it. */
void mask_aggregator_init(struct mask_aggregator *aggregator,
                          const struct mask_round *round,
                          const struct mask_ports *ports);

/*
 * Takes an event. CLOSE ends a phase: the host says it when all have come, or
 * when it has waited long enough. Returns 0, or for what changes nothing
 *   QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM  as mask_message_check();
 *   QRES_E_STATE also if it does not belong to this phase, or came before
 *   QRES_E_FOUND  an upload over another list of partners
 *   QRES_E_RANGE  an upload whose proof is wrong
 */
QRES_MUST_CHECK int mask_aggregator_step(struct mask_aggregator *aggregator,
                                         const struct mask_event *event);

/* ==== Mask audit (mask_audit.c) =========================================== */

/*
 * Proofs that are asked for when a sum is known. Spec: spec/masking.md 8. Where
 * a roster has no bytes for proofs, updates are taken on trust. Some members
 * then have to prove theirs; whoever cannot is heard no more.
 */

/* What a member keeps of its update until it knows that nobody asks. Secret. */
struct mask_record {
    int32_t values[MASK_DIMENSION_MAX];
    uint8_t fresh[32]; /* as in BEGIN */
};

/* Members are bits by position. */
struct mask_audit {
    const struct mask_round *round;
    uint32_t listed; /* whose updates are in the sum */
    uint32_t drawn;  /* of them, who has to prove */
    uint32_t proved;
    struct point commitments[MASK_GROUP_MAX];
};

/*
 * Draws who has to prove an update of a round that has a sum.
 *
 *   audit     out
 *   round     in   must outlive it
 *   signer    in   who checks signatures
 *   manifest  in   messages MANIFEST and
 *   result    in   RESULT that the members took
 *   share     in   of 256 updates; the same for the whole group
 *
 * Returns 0, or QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM: these are not the
 * messages of a round with a sum.
 */
QRES_MUST_CHECK int mask_audit_draw(struct mask_audit *audit,
                                    const struct mask_round *round,
                                    const struct qres_signer *signer,
                                    const struct qres_part *manifest,
                                    const struct qres_part *result,
                                    unsigned share);

/*
 * Writes the message PROVE of a member that was drawn.
 *
 *   ports     in
 *   position  in                  of the member
 *   secret    in   [32]           that of mask_member_init()
 *   record    in
 *   out       out  [MASK_PROVE_MAX]  mask_prove_size() bytes
 *
 * Returns 0, QRES_E_STATE (it was not drawn, or the record is of another
 * round), QRES_E_RANGE (the update is too long), or an error of the prover.
 */
QRES_MUST_CHECK int mask_audit_prove(const struct mask_audit *audit,
                                     const struct mask_ports *ports,
                                     uint8_t position, const uint8_t secret[32],
                                     const struct mask_record *record,
                                     uint8_t *out);

/*
 * Takes such a message. Returns 0, or
 *   QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM  as mask_message_check();
 *                 QRES_E_STATE also if the sender was not drawn
 *   QRES_E_RANGE  the sender has signed a proof that is false
 *   QRES_E_MEMORY the proof could not be checked
 */
QRES_MUST_CHECK int mask_audit_hear(struct mask_audit *audit,
                                    const struct mask_ports *ports,
                                    const uint8_t *bytes, size_t size);

/* Who still owes a proof, and is barred as long. */
uint32_t mask_audit_owing(const struct mask_audit *audit);

/*
 * Whether a host may hand a message to its machines: it neither comes from a
 * barred member nor lists one. Groups last as long as their roster, and so do
 * the bits of `barred`.
 */
int mask_audit_allows(uint32_t barred, const struct mask_round *round,
                      const uint8_t *bytes, size_t size);

/* ==== Mask debts (mask_seat.c) ============================================ */

/*
 * Who owes the proof of an update, from round to round. Spec: spec/masking.md 8
 * and 9. Positions are those of one roster: with another one a host begins with
 * zeros.
 */

/* An update that was drawn and is not proved. */
struct mask_debt {
    uint32_t round;
    struct point commitment;
    uint8_t parent[MASK_HASH_SIZE]; /* of that round */
};

/* Zeroed: nobody owes a proof. */
struct mask_debts {
    uint32_t owing;                      /* by position; never the member */
    struct mask_debt of[MASK_GROUP_MAX]; /* of those alone */
    /* PROVE of the member's last update, while others may miss it. */
    uint16_t own_size; /* 0: there is none */
    uint8_t own[MASK_PROVE_MAX];
};

/*
 * With transition proofs, forgets debts after MASK_DEBT_ROUNDS. The sender may
 * have discarded a proof that an aggregator withheld from this member.
 */
enum { MASK_DEBT_ROUNDS = 64 };
void mask_debts_expire(struct mask_debts *debts,
                       const struct mask_round *round);

/* ==== Mask member (mask_member.c) ========================================= */

/*
 * A member in one masked round. Spec: spec/masking.md 4.
 *
 *   BEGIN -> KEYS -> PARTNERS comes -> UPLOAD -> MANIFEST comes -> UNMASK
 *         -> RESULT comes -> sum, or void
 */

/* Fields belong to mask_member.c. Secret until the round is over. */
struct mask_member {
    const struct mask_round *round;
    const struct mask_ports *ports;
    uint8_t position;
    uint8_t phase; /* enum mask_phase */
    uint8_t is_in; /* the manifest has its update */
    uint8_t partner_count;
    struct scalar sealing;
    uint8_t secret[32];
    struct mask_secrets secrets;
    int32_t values[MASK_DIMENSION_MAX];
    uint32_t partners; /* by position */
    uint32_t held;     /* whose shares are right */
    uint32_t listed;   /* in the verified manifest */
    uint32_t examined; /* whose forwarded UPLOAD was verified */
    struct mask_shares shares[MASK_GROUP_MAX];
    uint8_t partners_hash[MASK_HASH_SIZE];
    uint8_t manifest[MASK_HASH_SIZE];
    struct mask_total total;
    uint8_t out[MASK_UPLOAD_MAX]; /* its longest message */
};

/*
 * Readies a member for a round.
 *
 *   round, ports  in  must outlive it
 *   position      in  of this member in the group
 *   secret        in  32 bytes that it keeps for long; its sealing key in the
 *                     roster comes from them, by mask_sealing_derive()
 */
void mask_member_init(struct mask_member *member,
                      const struct mask_round *round,
                      const struct mask_ports *ports, uint8_t position,
                      const uint8_t secret[32]);

/*
 * Takes an event. Returns 0, or for BEGIN
 *   QRES_E_STATE  it has begun this round, or a later one
 *   QRES_E_RANGE  the update is longer than the roster allows
 *   any error     of MASK_STORE, or of the prover
 * and for a message that changes nothing
 *   QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM  as mask_message_check();
 *   QRES_E_STATE also if it does not belong to this phase
 *
 * The values of BEGIN may not be handed in again once UPLOAD was sent, not even
 * if the round is void: two sums with them tell whose they are (spec 7).
 *
 * Cost: 2 ms and 2 proofs for a group of 16, all messages together.
 */
QRES_MUST_CHECK int mask_member_step(struct mask_member *member,
                                     const struct mask_event *event);

/* ==== Mask memory (mask_memory.c) ========================================= */

/*
 * What a member must know of masked rounds after a loss of power, in a file.
 * Spec: spec/masking.md 9.
 */

/* Zeroed: it never took part. */
struct mask_memory {
    struct mask_mark mark;
    uint8_t spent[MASK_HASH_SIZE]; /* name of the last update handed in */
    int32_t sums[MASK_MODEL_DIMENSION_MAX]; /* the last ones, */
    uint8_t count;                          /* of so many updates; 0: none */
    uint8_t dimension;
    struct mask_debts debts; /* of proofs on demand */
};

/* The "update" hash of the round's d values. */
void mask_update_hash(const struct mask_round *round, const int32_t *values,
                      uint8_t name[MASK_HASH_SIZE]);

/* Before UPLOAD leaves: the update is spent. */
void mask_memory_spend(struct mask_memory *memory,
                       const struct mask_round *round, const int32_t *values);

/*
 * Whether a member may take part in a round with an update, or without one
 * (NULL). Returns 0, or
 *   QRES_E_STATE  it has begun this round, or a later one
 *   QRES_E_FOUND  the update went into a sum before
 */
QRES_MUST_CHECK int mask_memory_check(const struct mask_memory *memory,
                                      const struct mask_round *round,
                                      const int32_t *values);

/*
 * Reads it; without a file it is zeros. Returns 0, or QRES_E_DATA (damaged, or
 * of a later version), QRES_E_IO, with `fault`: then the member takes no part.
 */
QRES_MUST_CHECK int mask_memory_read(struct mask_memory *memory,
                                     const char *path, struct fault *fault);
/* It is safe when this returns 0. */
QRES_MUST_CHECK int mask_memory_write(const struct mask_memory *memory,
                                      const char *path, struct fault *fault);

/* ==== Mask norm (mask_norm.c) ============================================= */

/*
 * The norm proof of host/swarm/proof for updates under masks. Spec:
 * spec/masking.md 3, spec/proof.md.
 */

/*
 * Makes and checks norm proofs. Rosters then have norm_proof_size() of their
 * rules as `proof_size`, and no proof is good under another one.
 */
struct mask_prover mask_norm_prover(const struct generators *generators);

/* ==== Mask post (mask_post.c) ============================================= */

/*
 * Carries messages of a round that are longer than a datagram. Spec:
 * spec/masking.md 9. No socket and no clock: a host hands in what came and what
 * time it is. Positions are those of the group.
 */

enum mask_datagram {
    MASK_DATAGRAM = 0xc0, /* bits that all of them have */
    MASK_HERE,
    MASK_PIECE,
    MASK_GOT
};

struct mask_letter; /* a message on its way */

/* What has come of a message. */
struct mask_basket {
    uint8_t *bytes; /* allocated when the first piece comes */
    size_t size;
    uint32_t pieces; /* bits */
    uint8_t number;
    uint8_t last;
    uint8_t is_whole;
};

/* Fields belong to mask_post.c. */
struct mask_post {
    struct mask_letter *letters[MASK_GROUP_MAX]; /* the next one to each */
    struct mask_basket baskets[MASK_GROUP_MAX];
    uint8_t numbers[MASK_GROUP_MAX];
    uint32_t round;
    /* Set by the host: the time between retransmissions, whose number is then
     * limited (spec/masking.md 10). 0 selects the backoff of section 9. */
    uint64_t interval_us;
    /* Sends a datagram to a member. */
    void (*put)(void *context, uint8_t to, const uint8_t *bytes, size_t size);
    void *context;
};

/* Begins a round; what was under way is forgotten. */
void mask_post_open(struct mask_post *post, uint32_t round);
void mask_post_close(struct mask_post *post);

/* Copies a message for a member; it goes at the next tick. Returns 0, or
 * QRES_E_MEMORY. */
QRES_MUST_CHECK int mask_post_send(struct mask_post *post, uint8_t to,
                                   const uint8_t *bytes, size_t size);

/*
 * A datagram came from a member. Returns the message that is whole by it, valid
 * until the next one from there; or NULL.
 */
const uint8_t *mask_post_hear(struct mask_post *post, uint64_t now_us,
                              uint8_t from, const uint8_t *bytes, size_t size,
                              size_t *message_size);

/* A member can be reached: what waits for it is due. */
void mask_post_wake(struct mask_post *post, uint8_t to);

/* The transmissions of the current message to a member since its last GOT. */
unsigned mask_post_unanswered(const struct mask_post *post, uint8_t to);

/* Sends what is due; again at mask_post_due(), UINT64_MAX: never. */
void mask_post_tick(struct mask_post *post, uint64_t now_us);
uint64_t mask_post_due(const struct mask_post *post);

/* ==== Mask roster file (mask_roster_file.c) =============================== */

/* A roster as the members of a swarm are given it. Spec: spec/masking.md 2. */

/* Beside the join files of a swarm. */
#define MASK_ROSTER_NAME "masked.roster"

/* Zeroed: none. */
struct mask_roster_file {
    uint8_t *bytes; /* allocated */
    struct mask_roster roster;
};

/*
 * Reads the roster of a swarm. Returns 0, or QRES_E_FOUND, QRES_E_IO,
 * QRES_E_MEMORY, or what mask_roster_read() does, with `fault`; `file` is
 * untouched then. What was in it before is closed.
 */
QRES_MUST_CHECK int mask_roster_open(struct mask_roster_file *file,
                                     const char *path,
                                     const struct qres_swarm_policy *policy,
                                     const struct qres_signer *signer,
                                     struct fault *fault);
void mask_roster_close(struct mask_roster_file *file);

/* ==== Mask seat (mask_seat.c) ============================================= */

/*
 * A member's whole part in a round: what it says for itself, and as aggregator
 * if it is its turn. Spec: spec/masking.md 4 and 9. It may be used by another
 * thread than the one that carries messages: its port is called within the
 * functions below alone.
 */

struct mask_seat_port {
    /*
     * As in mask_ports, with one SUM or VOID at the end, and behind it what
     * is said of proofs on demand. A member that is the aggregator also SENDs
     * to itself: that is not to be carried. After an error for a SEND nobody
     * gets it.
     */
    int (*effect)(void *context, const struct mask_effect *effect);
    void *context;
};

struct mask_seat;

/* Who sits there. */
struct mask_sitter {
    const struct generators *generators;
    struct qres_signer signer;
    const uint8_t *secret;    /* [32] that it keeps for long */
    struct mask_debts *debts; /* if the roster has proofs on demand; what is in
                                 there has to be on the disk before UPLOAD
                                 leaves, and after SUM */
    uint8_t position;
};

/* NULL: out of memory. `round` is copied; `sitter` has to outlive it. */
struct mask_seat *mask_seat_open(const struct mask_round *round,
                                 const struct mask_sitter *sitter,
                                 const struct mask_seat_port *port);
/* Overwrites its secrets; NULL: nothing. */
void mask_seat_close(struct mask_seat *seat);

/* Begins the round; results as of mask_member_step(). */
QRES_MUST_CHECK int mask_seat_begin(struct mask_seat *seat,
                                    const struct mask_event *event);
/* A message came from somebody. */
void mask_seat_hear(struct mask_seat *seat, const uint8_t *bytes, size_t size);
/* The time for the first `steps` collections is over, of 3; 4: the round is. */
void mask_seat_pass(struct mask_seat *seat, unsigned steps);
/*
 * Whether it has more to do as soon as what it said has left. Then call
 * mask_seat_go_on(), until it does not wait any more.
 */
int mask_seat_waits(const struct mask_seat *seat);
void mask_seat_go_on(struct mask_seat *seat);
/* Whether an aggregator is here that waits for KEYS. */
int mask_seat_gathers(const struct mask_seat *seat);

/* What a seat has established so far in its round, as bitmaps by position. */
struct mask_verdicts {
    uint32_t valid;   /* it verified their proofs */
    uint32_t invalid; /* they signed an invalid proof for this round */
    /* Their messages do not verify under this parent and roster. This proves
     * no fault, and the host must authenticate the senders. */
    uint32_t mismatched;
};

struct mask_verdicts mask_seat_verdicts(const struct mask_seat *seat);

/* ==== Mask traffic (mask_post.c) ========================================== */

/*
 * The bytes that a round of secure aggregation sends. Spec: spec/masking.md 3
 * and 9.
 */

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
