/*
 * internal/committee_payloads.h: the host's part of an exact policy.
 *
 * Module: swarm. Spec: spec/exact_steps.md 4 to 6.
 *
 * The member agrees on ids of 32 bytes. Its host holds, fetches and combines
 * the payloads that they name.
 */
#ifndef QRES_INTERNAL_COMMITTEE_PAYLOADS_H
#define QRES_INTERNAL_COMMITTEE_PAYLOADS_H

#include "internal/committee_masks.h"

enum { COMMITTEE_ID_SIZE = 32 };

enum payload_state {
    PAYLOAD_STALLED,
    PAYLOAD_ARRIVING,
    PAYLOAD_READY,
    PAYLOAD_INVALID /* the source has sent other bytes, or has none */
};

/* A counted contributor. */
struct payload_term {
    uint32_t author;
    uint32_t examples; /* never 0 */
    uint32_t group;    /* with masks, equal among mates */
};

/* How a member's change enters the mean of its group. */
struct payload_masking {
    uint8_t keys[GROUP_SIZE_MAX][QRES_KEY_SIZE]; /* of the pads, by position */
    uint8_t dither[QRES_KEY_SIZE]; /* the same whenever it is masked again */
    uint64_t weight;
    uint64_t total; /* of the group's weights */
    uint8_t size;
    uint8_t position; /* it adds the pads of higher ones */
};

/* The host's services. No callback may call the member. */
struct committee_payload_port {
    /*
     * These start or continue a download. The first is repeated in every event
     * for as long as the member wants that payload.
     */
    enum payload_state (*fetch_change)(void *context, uint32_t author,
                                       const uint8_t *id,
                                       const struct qres_address *from);
    enum payload_state (*fetch_model)(void *context, const uint8_t *id,
                                      int has_parent,
                                      const struct qres_address *from);
    /*
     * Makes the submission the member's own payload, masked unless `masking` is
     * NULL. Writes its id and returns 1, or returns 0 on failure.
     */
    int (*publish)(void *context, const struct payload_masking *masking,
                   uint8_t *id);
    /* Computes and keeps a step's model. It returns like `publish`. */
    int (*combine)(void *context, const struct payload_term *terms,
                   size_t count, uint8_t *id);
    /* A model that was fetched, combined or restored is now the member's. */
    void (*adopt)(void *context, const uint8_t *id);
    void *context;
};

/* Lets a new member of an exact swarm take part. */
void qres_committee_set_payloads(struct qres_committee *member,
                                 const struct committee_payload_port *port);

/* A trained model that the host holds for `publish`. */
struct payload_submission {
    uint8_t id[COMMITTEE_ID_SIZE]; /* of its difference */
    uint64_t largest;              /* its largest change, in a lane's units */
};

/*
 * Like qres_committee_offer_extended(), with a change that was trained from the
 * member's model. With masks, it returns QRES_E_RANGE for a loss or a metric of
 * 2^62 or more.
 */
QRES_MUST_CHECK int
qres_committee_offer_payload(struct qres_committee *member,
                             const struct qres_committee_submission *submission,
                             const struct qres_committee_extension *extension,
                             const struct payload_submission *payload);

/* Makes the next tick ask for a model whose download has ended. */
void qres_committee_wake_fetch(struct qres_committee *member);

/* Returns the id of the model that the member has voted for, or NULL. */
const uint8_t *qres_committee_candidate_id(const struct qres_committee *member);

#endif
