/*
 * made_masks.h: a group that masks its updates, with its aggregator, in memory.
 *
 * Tests: support of host room masking. Signatures are modelled, and so are the
 * proofs of norms; keys, shares, pads and commitments are real. A step takes
 * the members that are still there, as bits by position.
 */
#ifndef QRES_TESTS_MADE_MASKS_H
#define QRES_TESTS_MADE_MASKS_H

#include <string.h>

#include "made_swarm.h"
#include "mask_aggregator.h"
#include "mask_member.h"
#include "swarm_proof.h"

#ifndef MADE_MASKS
#define MADE_MASKS 17 /* members at most */
#endif

enum {
    MADE_PROOF = 32,
    MADE_COUNT = 8, /* of the usual group, all of them, */
    MADE_ALL = 0xff,
    MADE_FAULTS = MASK_FAULT_COMPLAINT + 1
};

struct made_note {
    size_t size; /* 0: nothing was said */
    uint8_t bytes[MASK_UPLOAD_MAX];
};

/* What a host has heard from its machine. */
struct made_hearer {
    struct mask_ports ports;
    struct modelled_signer signer;
    struct mask_mark mark; /* on its disk */
    int disk_is_full;
    unsigned stored;
    unsigned closed;
    unsigned voided;
    enum mask_reason reason;
    uint32_t blamed[MADE_FAULTS]; /* by position */
    unsigned count;               /* updates in the sum */
    int32_t sums[MASK_DIMENSION_MAX];
    struct made_note said[MASK_COMPLAINT + 1]; /* by type */
};

struct made_masker {
    struct made_hearer hearer;
    struct mask_member member;
    uint8_t secret[32];
    int32_t values[MASK_DIMENSION_MAX];
};

struct made_masks {
    struct made_swarm swarm;
    struct mask_prover prover;
    struct generators generators;
    uint8_t roster_bytes[MASK_ROSTER_SIZE(MADE_MASKS) + MASK_ROSTER_TAIL_MAX];
    struct mask_roster roster;
    struct mask_round round;
    struct made_masker members[MADE_MASKS];
    /* The aggregator's part, and what it sends. */
    struct made_hearer hearer;
    struct mask_aggregator aggregator;
    size_t list_sizes[MADE_MASKS];
    uint8_t lists[MADE_MASKS][MASK_MESSAGE_MAX];
    size_t manifest_size;
    uint8_t manifest[MASK_MESSAGE_MAX];
};

/* ---- hosts --------------------------------------------------------------- */

static inline struct made_masks **made_masks_now(void) {
    static struct made_masks *now;

    return &now;
}

static inline void made_send(struct made_hearer *hearer,
                             const struct mask_effect *effect) {
    struct made_masks *masks = *made_masks_now();
    uint8_t type = effect->bytes[0];

    assert_true(effect->size <= MASK_MESSAGE_MAX);
    if (type == MASK_PARTNERS) {
        memcpy(masks->lists[effect->to], effect->bytes, effect->size);
        masks->list_sizes[effect->to] = effect->size;
    } else if (type == MASK_MANIFEST) {
        memcpy(masks->manifest, effect->bytes, effect->size);
        masks->manifest_size = effect->size;
    } else {
        assert_true(effect->size <= sizeof hearer->said[0].bytes);
        memcpy(hearer->said[type].bytes, effect->bytes, effect->size);
        hearer->said[type].size = effect->size;
    }
}

static inline int made_effect(void *context, const struct mask_effect *effect) {
    struct made_hearer *hearer = context;

    switch (effect->kind) {
    case MASK_STORE:
        hearer->mark = effect->mark;
        hearer->stored++;
        return hearer->disk_is_full ? QRES_E_IO : QRES_OK;
    case MASK_SEND:
        made_send(hearer, effect);
        break;
    case MASK_BLAME:
        hearer->blamed[effect->fault] |= UINT32_C(1) << effect->who;
        break;
    case MASK_SUM:
        hearer->closed++;
        hearer->count = effect->count;
        memcpy(hearer->sums, effect->sums, sizeof hearer->sums);
        break;
    case MASK_VOID:
        hearer->voided++;
        hearer->reason = effect->reason;
        break;
    default:
        assert_true(0);
    }
    return QRES_OK;
}

/* A proof that anybody could make, for who does not cheat. */
static inline void made_proof(const struct mask_claim *claim, uint8_t *proof) {
    const struct qres_part parts[] = {{claim->round->id, MASK_HASH_SIZE},
                                      {&claim->position, 1},
                                      {claim->commitment.bytes, POINT_SIZE}};

    mask_hash("a proof of tests", parts, 3, proof, MADE_PROOF);
}

static inline int made_prove(const void *context,
                             const struct mask_claim *claim,
                             const struct norm_witness *witness,
                             uint8_t *proof) {
    (void)context;
    (void)witness;
    made_proof(claim, proof);
    return QRES_OK;
}

static inline int made_verify(const void *context,
                              const struct mask_claim *claims, size_t count) {
    (void)context;
    for (size_t i = 0; i < count; i++) {
        uint8_t right[MADE_PROOF];

        made_proof(&claims[i], right);
        if (memcmp(right, claims[i].proof, sizeof right) != 0) {
            return QRES_E_CHECKSUM;
        }
    }
    return QRES_OK;
}

static inline void made_ports(struct made_hearer *hearer) {
    struct made_masks *masks = *made_masks_now();
    const struct mask_ports ports = {.generators = &masks->generators,
                                     .signer =
                                         modelled_signer_port(&hearer->signer),
                                     .prover = masks->prover,
                                     .effect = made_effect,
                                     .context = hearer};

    hearer->ports = ports;
}

/* ---- a group ------------------------------------------------------------- */

static inline struct mask_party
made_party(struct made_masks *masks, unsigned number, struct scalar *sealing) {
    struct mask_party party = {.serial = 100 + number};
    uint8_t secret[32] = {(uint8_t)(number + 1)};
    struct modelled_signer signer = masks->swarm.authority;

    qres_store64(signer.key + 8, party.serial);
    memcpy(party.key, signer.key, QRES_KEY_SIZE);
    mask_sealing_derive(sealing, &party.sealing, secret);
    return party;
}

/* Puts members where the roster has them, ready for round `number`. */
static inline void made_round(struct made_masks *masks, uint32_t number) {
    const uint8_t parent[MASK_HASH_SIZE] = {7};

    assert_int_equal(
        mask_round_init(&masks->round, &masks->roster, 0, number, parent),
        QRES_OK);
    for (uint8_t i = 0; i < masks->round.count; i++) {
        struct made_masker *own = &masks->members[i];
        const struct mask_mark mark = own->hearer.mark;

        memset(&own->hearer, 0, sizeof own->hearer);
        own->hearer.mark = mark;
        own->hearer.signer = masks->swarm.authority;
        memcpy(own->hearer.signer.key, masks->round.parties[i].key, 32);
        made_ports(&own->hearer);
        own->secret[0] = (uint8_t)(masks->round.parties[i].serial - 99);
        mask_member_init(&own->member, &masks->round, &own->hearer.ports, i,
                         own->secret);
    }
    memset(&masks->hearer, 0, sizeof masks->hearer);
    masks->hearer.signer =
        masks->members[masks->round.aggregator].hearer.signer;
    made_ports(&masks->hearer);
    mask_aggregator_init(&masks->aggregator, &masks->round,
                         &masks->hearer.ports);
    memset(masks->list_sizes, 0, sizeof masks->list_sizes);
    masks->manifest_size = 0;
}

/* Founds a group of `count` by these rules; proofs go by their size. */
static inline void made_found(struct made_masks *masks, unsigned count,
                              const struct mask_rules *rules) {
    struct qres_signer authority =
        modelled_signer_port(&masks->swarm.authority);
    struct mask_party parties[MADE_MASKS];
    const uint8_t random[32] = {9};
    const struct mask_draft draft = {*rules, masks->swarm.policy.swarm, parties,
                                     (uint16_t)count};
    struct scalar sealing;

    for (unsigned i = 0; i < count; i++) {
        parties[i] = made_party(masks, i, &sealing);
    }
    assert_int_equal(
        mask_roster_write(&draft, random, &authority, masks->roster_bytes),
        QRES_OK);
    assert_int_equal(mask_roster_read(&masks->roster, &masks->swarm.policy,
                                      &authority, masks->roster_bytes,
                                      mask_roster_size(rules, draft.count)),
                     QRES_OK);
}

/* A group of `count` with updates of `dimension` and |x| <= 2^20. */
static inline void made_masks_open(struct made_masks *masks, unsigned count,
                                   uint8_t dimension) {
    const struct mask_rules rules = {
        1, UINT64_C(1) << 40, MADE_PROOF, 17, dimension, 0, 0, {0}, 0};
    const struct mask_prover prover = {made_prove, made_verify, NULL};

    *made_masks_now() = masks;
    memset(masks->members, 0, sizeof masks->members);
    masks->swarm = made_swarm();
    masks->prover = prover;
    if (point_is_identity(&masks->generators.h)) { /* the first time */
        assert_int_equal(generators_make(&masks->generators, GENERATORS_MIN),
                         QRES_OK);
    }
    made_found(masks, count, &rules);
    for (unsigned i = 0; i < count; i++) {
        for (unsigned j = 0; j < dimension; j++) {
            masks->members[i].values[j] =
                (int32_t)((i + 1) * (j + 3) * 1237) * (j % 2 == 0 ? 1 : -1);
        }
    }
    made_round(masks, 1);
}

/* The same under a roster of version 5. */
static inline void made_changes_open(struct made_masks *masks, unsigned count,
                                     uint16_t dimension, uint16_t proof_size) {
    const struct mask_rules rules = {.number = 1,
                                     .bound = 8191 * 8191,
                                     .proof_size = proof_size,
                                     .most = MASK_GROUP_MAX,
                                     .dimension = dimension,
                                     .period_us = 10000000,
                                     .clip = 1000};

    made_masks_open(masks, 5, 1);
    made_found(masks, count, &rules);
    for (unsigned i = 0; i < count; i++) {
        for (unsigned j = 0; j < dimension; j++) {
            masks->members[i].values[j] =
                (int32_t)((i + 1) * (j + 3) % 601) - 300;
        }
    }
    made_round(masks, 1);
}

/* ---- steps --------------------------------------------------------------- */

static inline int made_begin(struct made_masks *masks, unsigned position) {
    struct made_masker *own = &masks->members[position];
    const uint8_t fresh[32] = {(uint8_t)position, 77};
    const struct mask_event event = {.kind = MASK_BEGIN,
                                     .values = own->values,
                                     .fresh = fresh,
                                     .mark = own->hearer.mark};

    return mask_member_step(&own->member, &event);
}

static inline int made_tell(struct made_masks *masks, unsigned position,
                            const uint8_t *bytes, size_t size) {
    const struct mask_event event = {
        .kind = MASK_HEAR, .bytes = bytes, .size = size};

    return mask_member_step(&masks->members[position].member, &event);
}

static inline int made_hand_in(struct made_masks *masks,
                               const struct made_note *note) {
    const struct mask_event event = {
        .kind = MASK_HEAR, .bytes = note->bytes, .size = note->size};

    return mask_aggregator_step(&masks->aggregator, &event);
}

static inline void made_close(struct made_masks *masks) {
    const struct mask_event event = {.kind = MASK_CLOSE};

    assert_int_equal(mask_aggregator_step(&masks->aggregator, &event), QRES_OK);
}

static inline void made_keys(struct made_masks *masks, uint32_t there) {
    const struct mask_event event = {.kind = MASK_BEGIN};

    assert_int_equal(mask_aggregator_step(&masks->aggregator, &event), QRES_OK);
    for (unsigned i = 0; i < masks->round.count; i++) {
        if ((there >> i & 1u) != 0) {
            assert_int_equal(made_begin(masks, i), QRES_OK);
            assert_int_equal(
                made_hand_in(masks, &masks->members[i].hearer.said[MASK_KEYS]),
                QRES_OK);
        }
    }
}

/* PARTNERS to those, and their uploads to the aggregator. */
static inline void made_uploads(struct made_masks *masks, uint32_t there) {
    for (unsigned i = 0; i < masks->round.count; i++) {
        if ((there >> i & 1u) != 0) {
            assert_int_equal(
                made_tell(masks, i, masks->lists[i], masks->list_sizes[i]),
                QRES_OK);
            assert_int_equal(
                made_hand_in(masks,
                             &masks->members[i].hearer.said[MASK_UPLOAD]),
                QRES_OK);
        }
    }
}

/* MANIFEST to those, and their answers to the aggregator. */
static inline void made_answers(struct made_masks *masks, uint32_t there) {
    for (unsigned i = 0; i < masks->round.count; i++) {
        const struct made_note *answer =
            &masks->members[i].hearer.said[MASK_UNMASK];

        if ((there >> i & 1u) != 0) {
            assert_int_equal(
                made_tell(masks, i, masks->manifest, masks->manifest_size),
                QRES_OK);
            assert_int_equal(made_hand_in(masks, answer), QRES_OK);
        }
    }
}

static inline int made_conclude(struct made_masks *masks, unsigned position) {
    const struct made_note *result = &masks->hearer.said[MASK_RESULT];

    return made_tell(masks, position, result->bytes, result->size);
}

/* Whether sums are those of the members that are in it. */
static inline int made_is_sum(const struct made_masks *masks,
                              const struct made_hearer *hearer, uint32_t of) {
    unsigned count = 0;

    for (unsigned i = 0; i < masks->round.count; i++) {
        count += of >> i & 1u;
    }
    for (unsigned j = 0; j < masks->round.rules.dimension; j++) {
        int32_t sum = 0;

        for (unsigned i = 0; i < masks->round.count; i++) {
            sum += (of >> i & 1u) != 0 ? masks->members[i].values[j] : 0;
        }
        if (sum != hearer->sums[j]) {
            return 0;
        }
    }
    return hearer->closed == 1 && hearer->voided == 0 && hearer->count == count;
}

/* ---- runs and findings --------------------------------------------------- */

/* To where all have uploaded, or all have answered. */
static inline void made_uploaded(struct made_masks *masks) {
    made_masks_open(masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(masks, MADE_ALL);
    made_close(masks);
    made_uploads(masks, MADE_ALL);
}

static inline void made_answered(struct made_masks *masks) {
    made_uploaded(masks);
    made_close(masks);
    made_answers(masks, MADE_ALL);
}

/* Signs a changed message anew, as its sender can. */
static inline void made_sign(struct made_masks *masks, uint8_t *bytes,
                             size_t size) {
    struct qres_signer signer =
        modelled_signer_port(&masks->members[bytes[1]].hearer.signer);

    (void)mask_message_sign(bytes, size - QRES_SIGNATURE_SIZE, &masks->round,
                            &signer);
}

static inline void made_blamed(const struct made_hearer *hearer,
                               enum mask_fault fault, uint32_t whom) {
    for (unsigned i = 0; i < MADE_FAULTS; i++) {
        assert_int_equal(hearer->blamed[i], i == (unsigned)fault ? whom : 0);
    }
}

static inline void made_void(const struct made_hearer *hearer,
                             enum mask_reason reason) {
    assert_int_equal(hearer->closed, 0);
    assert_int_equal(hearer->voided, 1);
    assert_int_equal(hearer->reason, reason);
}

#endif
