/*
 * committee_groups.h: the state of a member with masked groups or payloads.
 *
 * Module: swarm. Spec: spec/masked_groups.md, spec/exact_steps.md.
 */
#ifndef QRES_COMMITTEE_GROUPS_H
#define QRES_COMMITTEE_GROUPS_H

#include "committee_state.h"
#include "internal/committee_masks.h"
#include "internal/wide_sum.h"

enum {
    OFFER_AT_WEIGHT = 1,
    OFFER_AT_TAG = 5,
    OFFER_AT_KEY = 13,
    OFFER_TERMS_SIZE = OFFER_AT_KEY + QRES_KEY_SIZE,
    OFFER_SIZE = OFFER_TERMS_SIZE + QRES_SIGNATURE_SIZE,
    LANE_SIZE = 4
};

/* There is one for each peer, with the same index. */
struct committee_mate {
    /* Of the group, in the entry of its first peer: indices of peers plus 1. */
    uint16_t holders[GROUP_SIZE_MAX];
    uint32_t weight;    /* of the group in the result; 0 unless it is counted */
    uint16_t first;     /* index of the group's first peer */
    uint8_t size;       /* of the group; 0 unless the peer is a holder */
    uint8_t position;   /* in the group */
    uint8_t is_corrupt; /* its group's sum in this step */
    uint8_t is_author;  /* a result can list its update */
    uint8_t was_holder; /* when its offer was taken */
    uint8_t offer[OFFER_SIZE]; /* valid if peer->step.has_offer */
};

/* What the member has decided about its offered change. */
enum mask_stage {
    MASK_UNDECIDED,
    MASK_REFUSED,
    MASK_ALLOWED,
    MASK_ENDED /* the secret is erased */
};

/* A trusting swarm has no proposals, so this occupies AREA_PROPOSAL. */
struct committee_masks {
    struct committee_mask_port port;
    struct group_report report;
    struct {
        struct committee_retry roll;
        uint8_t secret[QRES_KEY_SIZE];
        uint8_t key[QRES_KEY_SIZE];   /* of a pad, while it is added */
        uint8_t id[QRES_BLAKE3_SIZE]; /* of the offered submission */
        uint8_t stage;                /* enum mask_stage */
        uint8_t is_alone; /* its group cannot evaluate in this step */
    } step;
    uint8_t id[QRES_BLAKE3_SIZE]; /* of the latest submission */
    uint8_t record[GROUP_RECORD_SIZE];
    uint8_t stored[GROUP_RECORD_SIZE];
    struct committee_mate mates[];
};

/* An exact policy has no coefficients, so this occupies AREA_COEFFICIENTS. */
struct committee_payloads {
    struct committee_payload_port port;
    struct payload_masking masking; /* secret, while it is applied */
    struct exact_sum sum;
    uint64_t largest;    /* as in struct payload_submission */
    uint32_t held_peer;  /* the last one for whose download steps wait */
    uint32_t progress;   /* grows while a model arrives */
    uint8_t is_fetching; /* the model of a verified result */
    struct payload_term terms[];
};

static inline struct committee_payloads *
committee_payloads(struct qres_committee *member) {
    return committee_area(member, AREA_COEFFICIENTS);
}

static inline const struct committee_payloads *
committee_payloads_view(const struct qres_committee *member) {
    return committee_view(member, AREA_COEFFICIENTS);
}

static inline struct committee_masks *
committee_masks(struct qres_committee *member) {
    return committee_area(member, AREA_PROPOSAL);
}

static inline const struct committee_masks *
committee_masks_view(const struct qres_committee *member) {
    return committee_view(member, AREA_PROPOSAL);
}

static inline const struct committee_mate *
committee_mate(const struct qres_committee *member,
               const struct committee_peer *peer) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);

    return &committee_masks_view(member)->mates[peer - peers];
}

static inline int committee_has_holder(const struct qres_committee *member,
                                       const struct committee_mate *mate,
                                       unsigned position) {
    return committee_masks_view(member)->mates[mate->first].holders[position] !=
           0;
}

/* Returns the holder of a position in a peer's group, which must have one. */
static inline const struct committee_peer *
committee_holder(const struct qres_committee *member,
                 const struct committee_mate *mate, unsigned position) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const struct committee_mate *mates = committee_masks_view(member)->mates;

    QRES_ASSERT(committee_has_holder(member, mate, position));
    return &peers[mates[mate->first].holders[position] - 1];
}

/* ---- committee_groups.c -------------------------------------------------- */

/* Finds the holders again, after a new peer and in each step. */
void qres_committee_regroup(struct qres_committee *member);
void qres_committee_note_fault(struct qres_committee *member,
                               enum group_fault fault, uint32_t number);
/*
 * Whether all holders of a holder's group have offered a training update, or
 * all an evaluation that is to be masked.
 */
int qres_committee_is_complete(const struct qres_committee *member,
                               const struct committee_mate *mate);
/* Whether the peer holds a position in a group whose holders are all active. */
int qres_committee_is_viable(const struct qres_committee *member,
                             const struct committee_peer *peer,
                             int is_impatient);
/* Whether the step can use the submission of a ready peer. */
int qres_committee_is_usable(const struct qres_committee *member,
                             const struct committee_peer *peer, int is_viable);
/* Sends GROUP to a peer. The member itself, as the leader, only notes it. */
void qres_committee_send_group(struct qres_committee *member,
                               const struct committee_peer *peer,
                               int is_inviting);
/* Tells ready members why their groups wait, if that is due. */
void qres_committee_run_groups(struct qres_committee *member);
void qres_committee_on_group(struct qres_committee *member,
                             const struct committee_message *message);

/* ---- committee_masks.c --------------------------------------------------- */

/* Forgets all offers, and the secret of the member's own. */
void qres_committee_discard_offers(struct qres_committee *member);
/* Checks a submission, and copies its lanes, if any, to AREA_SUBMISSION. */
int qres_committee_hold_change(struct qres_committee *member,
                               const struct qres_committee_submission *change,
                               unsigned kind);
/* Derives the secret id of the complete submission. */
void qres_committee_identify_submission(struct qres_committee *member);
/* Whether a change that was first sent at `height` is spent in a result. */
int qres_committee_is_spent(const struct qres_committee *member,
                            const uint8_t *result, uint32_t height);
/* Whether another submission has replaced the offered one. */
int qres_committee_has_stale_offer(const struct qres_committee *member);
/* Makes the offer of this step, unless there is one. */
void qres_committee_make_offer(struct qres_committee *member);
void qres_committee_take_offer(struct qres_committee *member,
                               struct committee_peer *peer,
                               const uint8_t offer[OFFER_SIZE]);
/* Returns 1 once the member knows what to upload, and may do so. */
int qres_committee_prepare_upload(struct qres_committee *member);
/* Masks a copy of the submission, or removes what it must not reveal. */
void qres_committee_mask(struct qres_committee *member, uint8_t *update);

/* ---- committee_sums.c ---------------------------------------------------- */

/* Computes the two check lanes for `count` lanes. */
void qres_committee_check_lanes(const uint8_t *lanes, size_t count,
                                uint32_t checks[2]);
/* Keeps the authors in AREA_ORDER that a result lists; returns their number. */
size_t qres_committee_select_groups(struct qres_committee *member,
                                    size_t count);
/* Writes the aggregate of the counted peers to the start of AREA_WORK. */
void qres_committee_average_groups(struct qres_committee *member,
                                   const uint16_t *counted,
                                   const uint32_t *weights, size_t count);

/* ---- committee_payloads.c ------------------------------------------------ */

void qres_committee_run_payloads(struct qres_committee *member);
/* Has the host compute a model, and writes its id. Returns 0 on failure. */
int qres_committee_combine_payloads(struct qres_committee *member,
                                    const uint16_t *counted,
                                    const uint32_t *examples, size_t count,
                                    uint8_t *id);
/* Has the host fetch the model of a downloaded and verified result. */
enum payload_state qres_committee_fetch_model(struct qres_committee *member,
                                              const uint8_t *result);

/* ---- committee_values.c -------------------------------------------------- */

/* Only the name of a label matters. A metric is its own label. */
extern const struct qres_metric qres_committee_error_label;
extern const struct qres_metric qres_committee_loss_label;

/* Whether the loss and the metrics are within the range of their lanes. */
int qres_committee_can_mask_values(
    const struct qres_committee_submission *submission,
    const struct qres_committee_extension *extension);
/* Removes the loss and the metrics from an update. */
void qres_committee_omit_values(const struct qres_committee *member,
                                uint8_t *update);
/* Replaces the values of an update by masked lanes. */
void qres_committee_mask_values(struct qres_committee *member, uint8_t *update);
/* Whether the check lanes of a group, whose updates are held, add up to 0. */
int qres_committee_pads_cancel(const struct qres_committee *member,
                               const struct committee_mate *mate);
/*
 * Adds a value of the counted peers to the wide sum, and returns their total
 * weight. That is 0 if no whole group reports the value.
 */
uint64_t qres_committee_sum_values(struct qres_committee *member,
                                   const uint16_t *counted,
                                   const uint32_t *examples, size_t count,
                                   const struct qres_metric *label);

#endif
