/*
 * committee_masks.c: offers a member's change to its group, and masks it.
 *
 * Module: swarm. Spec: spec/masked_groups.md 2, 4 and 5.
 *
 * The pairwise masks are those of Bonawitz et al., Practical Secure Aggregation
 * for Privacy-Preserving Machine Learning, 2017, without their recovery.
 * Secrets stay in the member's memory, so no compiler can omit their erasure.
 */
#include "committee_groups.h"
#include "contribution.h"
#include "merge.h"

#define OFFER_CONTEXT "qres/1/committee-offers"

/* Starts a hash in AREA_WORK with a string literal. */
#define START_GROUP_HASH(member, context)                                      \
    start_group_hash(member, context, sizeof(context) - 1)

enum {
    RECORD_AT_HEIGHT = 4, /* after the mark */
    RECORD_AT_WEIGHT = 8,
    RECORD_AT_SALT = 12,
    RECORD_AT_SET = 28,
    SALT_SIZE = RECORD_AT_SET - RECORD_AT_SALT,
    SET_SIZE = GROUP_RECORD_SIZE - RECORD_AT_SET,
    DOMINANT_FACTOR = 4
};

/* The member's part of its group's mean is weight / total. */
struct group_share {
    uint64_t weight;
    uint64_t total;
    uint64_t largest; /* among the weights of its mates */
};

static struct qres_blake3 *start_group_hash(struct qres_committee *member,
                                            const char *context, size_t size) {
    struct qres_blake3 *hash = committee_area(member, AREA_WORK);

    qres_blake3_init(hash);
    qres_blake3_push(hash, context, size);
    return hash;
}

/* Requires that the member's group is complete. */
static const uint8_t *offer_at(const struct qres_committee *member,
                               unsigned position) {
    const struct committee_mate *own = committee_masks_view(member)->mates;

    return committee_mate(member, committee_holder(member, own, position))
        ->offer;
}

/* ---- the record ---------------------------------------------------------- */

void qres_committee_set_masks(struct qres_committee *member,
                              const struct committee_mask_port *port,
                              const uint8_t *record) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    struct committee_masks *masks = committee_masks(member);

    QRES_ASSERT(committee_has_groups(member));
    masks->port = *port;
    masks->report.place =
        qres_group_read_place(member->config.certificate.hardware);
    (void)qres_committee_get_mates(member, self->number, masks->report.holders);
    if (record != NULL) {
        memcpy(masks->record, record, GROUP_RECORD_SIZE);
    } else {
        port->random(port->context, masks->record + RECORD_AT_SALT, SALT_SIZE);
    }
}

void qres_committee_record_stored(struct qres_committee *member,
                                  const uint8_t record[GROUP_RECORD_SIZE]) {
    memcpy(committee_masks(member)->stored, record, GROUP_RECORD_SIZE);
    member->due_us = 0;
}

int qres_committee_is_spent(const struct qres_committee *member,
                            const uint8_t *result, uint32_t height) {
    const uint8_t *record = committee_masks_view(member)->record;

    return height != 0 && height <= qres_load32(record + RECORD_AT_HEIGHT) &&
           qres_committee_applied_of(member, result) >= qres_load32(record);
}

/* ---- offers -------------------------------------------------------------- */

int qres_committee_hold_change(struct qres_committee *member,
                               const struct qres_committee_submission *change,
                               unsigned kind) {
    const struct qres_training *training = &member->config.training;
    uint8_t *lanes = (uint8_t *)committee_area(member, AREA_SUBMISSION) + 2;
    size_t count = committee_coefficients(training);

    if (committee_masks(member)->port.random == NULL) {
        return QRES_E_ARG;
    }
    if (kind != QRES_SUBMIT_CHANGE) {
        /* The last change must not reach an upload's buffer. */
        memset(lanes, 0, count * LANE_SIZE);
        return QRES_OK;
    }
    if (qres_committee_is_spent(member, committee_view(member, AREA_RESULT),
                                change->sent_height)) {
        return QRES_E_END;
    }
    if (count != 0 && !qres_change_is_within_norm(training, change->change)) {
        return QRES_E_RANGE;
    }
    for (size_t i = 0; i < count; i++) {
        qres_store32(lanes + i * LANE_SIZE, (uint32_t)change->change[i]);
    }
    return QRES_OK;
}

void qres_committee_identify_submission(struct qres_committee *member) {
    const struct qres_training *training = &member->config.training;
    struct committee_masks *masks = committee_masks(member);
    const uint8_t *update = committee_view(member, AREA_SUBMISSION);
    const uint8_t kind = (uint8_t)committee_own_kind(member);
    struct qres_blake3 *hash = START_GROUP_HASH(member, "qres/1/group-id");

    qres_blake3_push(hash, masks->record + RECORD_AT_SALT, SALT_SIZE);
    qres_blake3_push(hash, &kind, 1);
    if (committee_has_payloads(member)) {
        qres_blake3_push(hash, update,
                         committee_update_size(&member->config) -
                             QRES_SIGNATURE_SIZE);
    } else if (kind == QRES_SUBMIT_CHANGE) {
        qres_blake3_push(hash, update + 2,
                         committee_coefficients(training) * LANE_SIZE);
    }
    qres_blake3_pull(hash, 0, masks->id, sizeof masks->id);
    masks->report.refusal = REFUSAL_NONE;
}

void qres_committee_discard_offers(struct qres_committee *member) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);
    struct committee_masks *masks = committee_masks(member);

    memset(&masks->step, 0, sizeof masks->step);
    for (uint32_t i = 0; i < member->peer_count; i++) {
        peers[i].step.has_offer = 0;
        masks->mates[i].is_corrupt = 0;
    }
}

int qres_committee_has_stale_offer(const struct qres_committee *member) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    const struct committee_masks *masks = committee_masks_view(member);

    return self->step.has_offer && committee_has_submission(member) &&
           memcmp(masks->step.id, masks->id, sizeof masks->id) != 0;
}

static int masks_evaluation(const struct qres_committee *member) {
    return committee_has_payloads(member) &&
           committee_own_kind(member) == QRES_SUBMIT_EVALUATION;
}

void qres_committee_make_offer(struct qres_committee *member) {
    static const uint8_t base[QRES_KEY_SIZE] = {9};
    const struct qres_signer *signer = &member->config.signer;
    struct committee_peer *self = committee_area(member, AREA_PEERS);
    struct committee_masks *masks = committee_masks(member);
    const uint8_t *submission = committee_view(member, AREA_SUBMISSION);
    const uint8_t *weight =
        submission + committee_loss_offset(&member->config.training) + 4;
    uint8_t *offer = masks->mates[0].offer;
    uint8_t text[COMMITTEE_SIGNED_SIZE];
    struct qres_blake3 *hash;

    if (self->step.has_offer) {
        return;
    }
    if (qres_load32(masks->record) != 0 && !masks_evaluation(member)) {
        weight = masks->record + RECORD_AT_WEIGHT;
    }
    memcpy(masks->step.id, masks->id, sizeof masks->id);
    offer[0] = (uint8_t)committee_own_kind(member);
    memcpy(offer + OFFER_AT_WEIGHT, weight, 4);
    hash = START_GROUP_HASH(member, "qres/1/group-tag");
    qres_blake3_push(hash, masks->id, sizeof masks->id);
    qres_blake3_push(hash, qres_committee_model_digest(member),
                     QRES_BLAKE3_SIZE);
    qres_blake3_pull(hash, 0, offer + OFFER_AT_TAG,
                     OFFER_AT_KEY - OFFER_AT_TAG);
    masks->port.random(masks->port.context, masks->step.secret, QRES_KEY_SIZE);
    (void)masks->port.agree(masks->port.context, masks->step.secret, base,
                            offer + OFFER_AT_KEY);
    qres_committee_author_text(member, OFFER_CONTEXT, self->number, offer,
                               OFFER_TERMS_SIZE, text);
    signer->sign(signer->context, text, sizeof text, offer + OFFER_TERMS_SIZE);
    self->step.has_offer = 1;
    masks->mates[0].was_holder = masks->mates[0].size != 0;
}

/* After a replacement, mates may have masked with the predecessor's offer. */
static int has_rival_offer(const struct qres_committee *member,
                           const struct committee_mate *mate) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const struct committee_mate *mates = committee_masks_view(member)->mates;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        if (peers[i].step.has_offer && mates[i].was_holder &&
            mates[i].first == mate->first &&
            mates[i].position == mate->position) {
            return 1;
        }
    }
    return 0;
}

void qres_committee_take_offer(struct qres_committee *member,
                               struct committee_peer *peer,
                               const uint8_t offer[OFFER_SIZE]) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct committee_mate *mate = &committee_masks(member)->mates[peer - peers];
    uint8_t text[COMMITTEE_SIGNED_SIZE];

    if (peer->step.has_offer || peer == peers ||
        has_rival_offer(member, mate)) {
        return;
    }
    qres_committee_author_text(member, OFFER_CONTEXT, peer->number, offer,
                               OFFER_TERMS_SIZE, text);
    if (offer[0] > QRES_SUBMIT_EVALUATION ||
        !qres_committee_is_signed(member, peer, text,
                                  offer + OFFER_TERMS_SIZE)) {
        member->rejected++;
        qres_committee_note_fault(member, GROUP_FAULT_OFFER, peer->number);
        return;
    }
    memcpy(mate->offer, offer, OFFER_SIZE);
    mate->was_holder = mate->size != 0;
    peer->step.has_offer = 1;
}

/* ---- the rules ----------------------------------------------------------- */

static void find_weights(const struct qres_committee *member,
                         uint32_t weights[GROUP_SIZE_MAX]) {
    const struct committee_mate *own = committee_masks_view(member)->mates;

    for (unsigned i = 0; i < own->size; i++) {
        weights[i] = qres_load32(offer_at(member, i) + OFFER_AT_WEIGHT);
    }
    qres_contribution_fill(weights, own->size);
}

static struct group_share find_share(const struct qres_committee *member) {
    const struct committee_mate *own = committee_masks_view(member)->mates;
    uint32_t weights[GROUP_SIZE_MAX] = {0};
    struct group_share share = {0};

    find_weights(member, weights);
    for (unsigned i = 0; i < own->size; i++) {
        share.total += weights[i];
        if (i != own->position && weights[i] > share.largest) {
            share.largest = weights[i];
        }
    }
    share.weight = weights[own->position];
    return share;
}

static int32_t weigh_lane(const uint8_t *lane, struct group_share share) {
    return (int32_t)qres_merge_divide(
        qres_int32(qres_load32(lane)) * (int64_t)share.weight, share.total);
}

static int has_zero_change(const struct qres_committee *member) {
    const uint8_t *submission = committee_view(member, AREA_SUBMISSION);
    size_t count = qres_training_coefficients(&member->config.training);
    struct group_share share = find_share(member);

    if (committee_has_payloads(member)) {
        return committee_payloads_view(member)->largest <=
               (share.total - 1) / share.weight;
    }
    for (size_t i = 0; i < count; i++) {
        if (weigh_lane(submission + 2 + i * LANE_SIZE, share) != 0) {
            return 0;
        }
    }
    return 1;
}

static enum mask_stage refuse_masking(struct qres_committee *member,
                                      enum group_refusal refusal,
                                      unsigned position) {
    struct committee_masks *masks = committee_masks(member);

    masks->report.refusal = (uint8_t)refusal;
    masks->report.refused_node =
        committee_holder(member, masks->mates, position)->number;
    return MASK_REFUSED;
}

static void store_record(struct qres_committee *member, uint32_t mark,
                         uint32_t weight, const uint8_t set[SET_SIZE]) {
    struct committee_masks *masks = committee_masks(member);
    uint32_t height = qres_load32(masks->record + RECORD_AT_HEIGHT);

    height = height > member->step.index ? height : member->step.index + 1;
    height =
        height > member->submitted_height ? height : member->submitted_height;
    qres_store32(masks->record, mark);
    qres_store32(masks->record + RECORD_AT_HEIGHT, height);
    qres_store32(masks->record + RECORD_AT_WEIGHT, weight);
    memcpy(masks->record + RECORD_AT_SET, set, SET_SIZE);
    masks->port.store(masks->port.context, masks->record);
}

static enum mask_stage apply_rules(struct qres_committee *member) {
    struct committee_masks *masks = committee_masks(member);
    const struct committee_mate *own = masks->mates;
    uint32_t mark =
        qres_committee_applied_of(member, committee_view(member, AREA_RESULT)) +
        1;
    struct qres_blake3 *hash = START_GROUP_HASH(member, "qres/1/group-set");
    uint32_t weights[GROUP_SIZE_MAX] = {0};
    uint8_t set[SET_SIZE];

    find_weights(member, weights);
    qres_blake3_push(hash, qres_committee_model_digest(member),
                     QRES_BLAKE3_SIZE);
    for (unsigned i = 0; i < own->size; i++) {
        uint8_t weight[4];

        if (offer_at(member, i)[0] != QRES_SUBMIT_CHANGE) {
            return refuse_masking(member, REFUSAL_MATE, i);
        }
        qres_store32(weight, weights[i]);
        qres_blake3_push(hash, weight, sizeof weight);
        qres_blake3_push(hash, offer_at(member, i) + OFFER_AT_TAG,
                         OFFER_AT_KEY - OFFER_AT_TAG);
    }
    qres_blake3_pull(hash, 0, set, sizeof set);
    if (has_zero_change(member)) {
        return refuse_masking(member, REFUSAL_ZERO, own->position);
    }
    if (mark <= qres_load32(masks->record) &&
        memcmp(set, masks->record + RECORD_AT_SET, sizeof set) != 0) {
        return refuse_masking(member, REFUSAL_SET, own->position);
    }
    masks->report.refusal = REFUSAL_NONE;
    if (masks->step.stage != MASK_ALLOWED) {
        store_record(member, mark, weights[own->position], set);
    }
    return MASK_ALLOWED;
}

/* Without its whole group, an evaluation counts only for the quorum. */
static int prepare_evaluation(struct qres_committee *member) {
    struct committee_masks *masks = committee_masks(member);

    if (!qres_committee_has_evaluated(
            member, committee_view(member, AREA_SUBMISSION))) {
        return 1;
    }
    if (qres_committee_is_complete(member, masks->mates)) {
        masks->step.stage = MASK_ALLOWED;
        return 1;
    }
    if (member->step.rank == 0) {
        qres_committee_send_group(member, committee_view(member, AREA_PEERS),
                                  1);
    }
    return masks->step.is_alone || masks->mates[0].size == 0;
}

/* The rules apply again after the wait, because a holder may have changed. */
int qres_committee_prepare_upload(struct qres_committee *member) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    struct committee_masks *masks = committee_masks(member);

    if (!self->step.has_offer || masks->step.stage == MASK_ENDED) {
        return 0;
    }
    if (committee_own_kind(member) != QRES_SUBMIT_CHANGE) {
        return !masks_evaluation(member) || prepare_evaluation(member);
    }
    if (!qres_committee_is_complete(member, masks->mates)) {
        return 0;
    }
    masks->step.stage = (uint8_t)apply_rules(member);
    return masks->step.stage == MASK_REFUSED ||
           memcmp(masks->stored, masks->record, GROUP_RECORD_SIZE) == 0;
}

/* ---- masking ------------------------------------------------------------- */

/* Returns 0 if the mate's key is invalid. */
static int derive_pad_key(struct qres_committee *member, unsigned position,
                          uint8_t key[QRES_KEY_SIZE]) {
    const struct committee_masks *masks = committee_masks(member);
    const struct committee_mate *own = masks->mates;
    struct qres_blake3 *hash;
    uint8_t fields[4];

    if (masks->port.agree(masks->port.context, masks->step.secret,
                          offer_at(member, position) + OFFER_AT_KEY,
                          key) != 0) {
        return 0;
    }
    hash = START_GROUP_HASH(member, "qres/1/group-pad");
    qres_blake3_push(hash, key, QRES_KEY_SIZE);
    qres_blake3_push(hash, member->config.policy.swarm, QRES_SWARM_ID_SIZE);
    qres_store32(fields, member->step.index);
    qres_blake3_push(hash, fields, 4);
    qres_blake3_push(hash, member->digest, sizeof member->digest);
    fields[position > own->position] = (uint8_t)position;
    fields[position < own->position] = own->position;
    qres_blake3_push(hash, fields, 2);
    for (unsigned i = 0; i < own->size; i++) {
        qres_blake3_push(hash, offer_at(member, i), OFFER_TERMS_SIZE);
    }
    qres_blake3_pull(hash, 0, key, QRES_KEY_SIZE);
    memset(hash, 0, sizeof *hash);
    return 1;
}

static void refuse_key(struct qres_committee *member, unsigned position) {
    struct committee_masks *masks = committee_masks(member);

    masks->step.stage = (uint8_t)refuse_masking(member, REFUSAL_KEY, position);
    qres_committee_note_fault(member, GROUP_FAULT_OFFER,
                              masks->report.refused_node);
}

static void add_pad(struct qres_committee *member, unsigned position,
                    uint8_t *lanes) {
    struct committee_masks *masks = committee_masks(member);
    size_t size = committee_loss_offset(&member->config.training) - 2;
    uint8_t *pad = committee_area(member, AREA_WORK);
    uint32_t sign = position > masks->mates[0].position ? 1 : UINT32_MAX;
    uint8_t *key = masks->step.key;

    if (!derive_pad_key(member, position, key)) {
        refuse_key(member, position);
        return;
    }
    masks->port.stream(masks->port.context, key, pad, size);
    for (size_t at = 0; at < size; at += LANE_SIZE) {
        qres_store32(lanes + at,
                     qres_load32(lanes + at) + sign * qres_load32(pad + at));
    }
    memset(key, 0, QRES_KEY_SIZE);
    memset(pad, 0, size);
}

static void mask_lanes(struct qres_committee *member, uint8_t *lanes) {
    const struct committee_masks *masks = committee_masks(member);
    const struct committee_mate *own = masks->mates;
    size_t count = qres_training_coefficients(&member->config.training);
    struct group_share share = find_share(member);
    uint32_t checks[2];

    for (size_t at = 0; at < count * LANE_SIZE; at += LANE_SIZE) {
        qres_store32(lanes + at, (uint32_t)weigh_lane(lanes + at, share));
    }
    qres_committee_check_lanes(lanes, count, checks);
    qres_store32(lanes + count * LANE_SIZE, checks[0]);
    qres_store32(lanes + (count + 1) * LANE_SIZE, checks[1]);
    for (unsigned i = 0; i < own->size && masks->step.stage == MASK_ALLOWED;
         i++) {
        if (i != own->position) {
            add_pad(member, i, lanes);
        }
    }
}

static void mask_payload(struct qres_committee *member, uint8_t *update) {
    struct committee_masks *masks = committee_masks(member);
    struct committee_payloads *payloads = committee_payloads(member);
    struct payload_masking *masking = &payloads->masking;
    struct group_share share = find_share(member);
    struct qres_blake3 *hash;

    masking->weight = share.weight;
    masking->total = share.total;
    hash = START_GROUP_HASH(member, "qres/1/group-dither");
    qres_blake3_push(hash, masks->id, sizeof masks->id);
    qres_blake3_pull(hash, 0, masking->dither, sizeof masking->dither);
    masking->size = masks->mates[0].size;
    masking->position = masks->mates[0].position;
    for (unsigned i = 0; i < masking->size; i++) {
        if (i != masking->position &&
            !derive_pad_key(member, i, masking->keys[i])) {
            refuse_key(member, i);
        }
    }
    if (masks->step.stage == MASK_ALLOWED &&
        committee_own_kind(member) == QRES_SUBMIT_CHANGE &&
        !payloads->port.publish(payloads->port.context, masking, update + 2)) {
        masks->step.stage = MASK_REFUSED;
    }
    if (masks->step.stage == MASK_ALLOWED) {
        qres_committee_mask_values(member, update);
    }
    memset(masking, 0, sizeof *masking);
}

static void note_share(struct qres_committee *member) {
    struct committee_masks *masks = committee_masks(member);
    struct group_share share = find_share(member);

    masks->report.weight = qres_load32(masks->record + RECORD_AT_WEIGHT);
    masks->report.is_dominant =
        share.weight >
        DOMINANT_FACTOR * (share.total - share.weight - share.largest);
}

void qres_committee_mask(struct qres_committee *member, uint8_t *update) {
    struct committee_masks *masks = committee_masks(member);
    int is_change = committee_own_kind(member) == QRES_SUBMIT_CHANGE;

    if (masks->step.stage == MASK_ALLOWED && is_change) {
        note_share(member);
    }
    if (masks->step.stage == MASK_ALLOWED && committee_has_payloads(member)) {
        mask_payload(member, update);
    } else if (masks->step.stage == MASK_ALLOWED && is_change) {
        mask_lanes(member, update + 2);
    }
    if (masks->step.stage != MASK_ALLOWED && is_change) {
        memset(update, 0, committee_loss_offset(&member->config.training));
        update[committee_kind_offset(&member->config)] = QRES_SUBMIT_ABSTENTION;
    }
    if (masks->step.stage != MASK_ALLOWED &&
        (is_change || committee_has_payloads(member))) {
        qres_committee_omit_values(member, update);
    }
    memset(masks->step.secret, 0, sizeof masks->step.secret);
    masks->step.stage = MASK_ENDED;
}
