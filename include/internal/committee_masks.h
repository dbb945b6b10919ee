/*
 * internal/committee_masks.h: the host's part of secure aggregation in fixed
 * groups.
 *
 * Module: swarm. Spec: spec/masked_groups.md.
 */
#ifndef QRES_INTERNAL_COMMITTEE_MASKS_H
#define QRES_INTERNAL_COMMITTEE_MASKS_H

#include "qres/committee.h"

enum { GROUP_SIZE_MIN = 3, GROUP_SIZE_MAX = 11, GROUP_RECORD_SIZE = 44 };

/* A node's place, as the hardware identifier of its certificate states it. */
struct mate_place {
    uint32_t first; /* the founder at position p is first + p * stride */
    uint16_t stride;
    uint8_t size; /* 0: the node has no group */
    uint8_t position;
};

struct mate_place qres_group_read_place(const uint8_t hardware[32]);
void qres_group_write_place(struct mate_place place, uint8_t hardware[32]);

/* The host's services. No callback may call the member. */
struct committee_mask_port {
    /* Writes secret random bytes, and cannot fail. */
    void (*random)(void *context, uint8_t *out, size_t size);
    /* X25519. Returns 0, or another value if the result is all zeros. */
    int (*agree)(void *context, const uint8_t secret[32],
                 const uint8_t point[32], uint8_t out[32]);
    /* The ChaCha20 key stream of RFC 8439, with nonce and counter 0. */
    void (*stream)(void *context, const uint8_t key[32], uint8_t *out,
                   size_t size);
    /* Starts to store a record; see qres_committee_record_stored(). */
    void (*store)(void *context, const uint8_t record[GROUP_RECORD_SIZE]);
    void *context;
};

/*
 * Lets a new member of a swarm with QRES_MASKED_BITS submit. `record` is the
 * last one that was stored, or NULL. Offering a retry then fails with
 * QRES_E_END if its change is spent.
 */
void qres_committee_set_masks(struct qres_committee *member,
                              const struct committee_mask_port *port,
                              const uint8_t *record);

/* Reports that a record is durable. */
void qres_committee_record_stored(struct qres_committee *member,
                                  const uint8_t record[GROUP_RECORD_SIZE]);

/* A holder as the leader sees it. The values are part of the protocol. */
enum group_state {
    GROUP_SILENT,
    GROUP_IDLE,
    GROUP_LATE,
    GROUP_TRAINING,
    GROUP_READY, /* without an offer of a training update */
    GROUP_OFFERED,
    GROUP_UPLOADED,
    GROUP_ABSTAINED,
    GROUP_CORRUPT /* the group's sum has failed its check */
};

/* Why the member has uploaded an abstention instead of its change. */
enum group_refusal {
    REFUSAL_NONE,
    REFUSAL_MATE, /* `refused_node` has abstained */
    REFUSAL_ZERO, /* its change is zero after weighting */
    REFUSAL_SET,  /* the group has masked other changes for this model */
    REFUSAL_KEY   /* `refused_node` has offered an invalid key */
};

enum group_fault {
    GROUP_FAULT_NONE,
    GROUP_FAULT_OFFER,  /* `faulty_node` has an invalid signature or key */
    GROUP_FAULT_UPLOAD, /* its signature or payload is invalid */
    GROUP_FAULT_SUM     /* the sum of its group has failed the check */
};

struct group_report {
    /* From the latest leader that reported on the member's group: */
    uint32_t holders[GROUP_SIZE_MAX]; /* the founders until then */
    uint8_t states[GROUP_SIZE_MAX];   /* enum group_state */
    uint32_t rolls;                   /* such reports since the start */
    struct mate_place place;
    /* Of the latest submission: */
    uint32_t refused_node;
    uint8_t refusal; /* enum group_refusal */
    /* As of the last change that was masked: */
    uint8_t is_dominant; /* a mate can nearly read it */
    uint32_t weight;     /* within the group */
    /* The latest fault, and the number of faults since the start: */
    uint32_t faulty_node;
    uint32_t faults;
    uint8_t fault; /* enum group_fault */
};

/* Requires QRES_MASKED_BITS. Valid until the member changes. */
const struct group_report *
qres_committee_get_group(const struct qres_committee *member);

/* Lists the holders of a known node's group, and returns their number. */
size_t qres_committee_get_mates(struct qres_committee *member, uint32_t number,
                                uint32_t holders[GROUP_SIZE_MAX]);

#endif
