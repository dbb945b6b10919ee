/*
 * qres/committee.h: a member of a swarm that trains through rotating
 * aggregators.
 *
 * Module: swarm. Spec: spec/committee.md.
 *
 * The member lives in one block of the caller's memory and does not allocate.
 * It is not thread-safe. Times are microseconds since 1970. After each call
 * that changes the member, ask qres_committee_due() for the next tick.
 *
 * With QRES_MASKED_BITS (spec/masked_groups.md), a member created through this
 * header follows the model, votes and leads steps, but cannot submit.
 */
#ifndef QRES_COMMITTEE_H
#define QRES_COMMITTEE_H

#include "qres/change.h"
#include "qres/swarm.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_COMMITTEE_CONTACTS_MAX 4
#define QRES_SUBMISSION_AGE_MAX     8 /* applied steps until a change expires */

/* A loss is the bit pattern of a finite IEEE 754 binary32, or this NaN. */
#define QRES_LOSS_UNKNOWN 0x7fc00000u

/* A member, created by qres_committee_init(). */
struct qres_committee;

/* The host's services. No callback may call the member. */
struct qres_committee_port {
    /* Sends a datagram over an authenticated link (spec/link.md). */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    /* The peer may have restarted: renews the link's keys. Optional. */
    void (*reconnect)(void *context, const struct qres_address *to);
    /*
     * Starts to store `next_vote` durably. The host reports success with
     * qres_committee_stored(); until then the member does not vote. If the same
     * call returns QRES_COMMITTEE_UNSAVED, saving first lets a trusting swarm
     * with absent members continue after a crash.
     */
    void (*store)(void *context, uint32_t next_vote);
    /* Returns 1 if the node with this number is revoked. Optional. */
    int (*is_revoked)(void *context, uint32_t number);
    void *context;
};

/* The credentials, callbacks and limits of a member. */
struct qres_committee_config {
    struct qres_swarm_policy policy;
    struct qres_training training;
    struct qres_certificate certificate;
    struct qres_signer signer;
    struct qres_committee_port port;
    struct qres_address contacts[QRES_COMMITTEE_CONTACTS_MAX];
    uint32_t contact_count;
    /*
     * Members for which there is memory, from policy.fleet to
     * QRES_TRAINING_MEMBERS_MAX; 0 means the latter. A member cannot vote in a
     * step with more contributors.
     */
    uint32_t capacity;
    uint32_t next_vote; /* the last value stored through the port, or 0 */
    uint64_t seed;      /* random, for rounding and for choosing peers */
};

/*
 * Functions that advance the member return a set of these. With early steps,
 * the saved state must not fall more than eight results behind.
 */
enum qres_committee_event {
    QRES_COMMITTEE_MODEL = 1,    /* there is a newer certified model */
    QRES_COMMITTEE_INCLUDED = 2, /* that model includes the submission */
    QRES_COMMITTEE_UNSAVED = 4,  /* qres_committee_save() has new content */
    QRES_COMMITTEE_DROPPED = 8,  /* the submission is now EXPIRED or UNKNOWN */
    QRES_COMMITTEE_FORKED = 16,  /* the previous model is not an ancestor */
    QRES_COMMITTEE_SKIPPED = 32  /* models were missed, so it may not be one */
};

/* Returns the bytes of memory that a member requires. */
QRES_API size_t qres_committee_size(const struct qres_committee_config *config);

/*
 * Creates a member in `memory`, which has qres_committee_size() bytes and is
 * aligned for uint64_t. Copies the configuration, whose policies and
 * certificate must have been verified. Sends nothing before the first tick.
 */
QRES_API struct qres_committee *
qres_committee_init(void *memory, const struct qres_committee_config *config,
                    uint64_t now_us);

/* Buffer sizes in bytes. */
struct qres_committee_sizes {
    uint32_t saved;   /* minimum for qres_committee_save_within() */
    uint32_t scratch; /* bytes of qres_committee_scratch() */
};

/* Returns the buffer sizes for a configuration. */
QRES_API struct qres_committee_sizes
qres_committee_get_sizes(const struct qres_committee_config *config);

/*
 * Lends the end of the member's memory, aligned for uint64_t, until the next
 * tick, datagram or restore. It may hold a change to submit or a saved state.
 * A download of a model that is in progress starts again.
 */
QRES_API void *qres_committee_scratch(struct qres_committee *member);

/*
 * Reports the first correct time after a reset. The member sends no update in
 * this step if it may have signed one before the reset.
 */
QRES_API void qres_committee_resume(struct qres_committee *member,
                                    uint64_t now_us);

/* Continues under a renewal of the member's certificate. */
QRES_API void qres_committee_renew(struct qres_committee *member,
                                   const struct qres_certificate *certificate);

/*
 * Replaces contact `index`, which is below config.contact_count, for example
 * when its host name resolves. Until then, that contact may be all zeros.
 */
QRES_API void qres_committee_set_contact(struct qres_committee *member,
                                         uint32_t index,
                                         const struct qres_address *address);

/* Returns the time of the next tick, which may be in the past. */
QRES_API uint64_t qres_committee_due(const struct qres_committee *member);

/* Performs the work that is due. An early tick is harmless. */
QRES_API unsigned qres_committee_tick(struct qres_committee *member,
                                      uint64_t now_us);

/* Returns 1 if a datagram belongs to this protocol, otherwise 0. */
QRES_API int qres_committee_is_datagram(const uint8_t *bytes, size_t size);

/*
 * Processes a datagram. `sender` is the certificate that the link verified.
 * Malformed datagrams are ignored.
 */
QRES_API unsigned qres_committee_receive(struct qres_committee *member,
                                         uint64_t now_us,
                                         const struct qres_address *from,
                                         const struct qres_certificate *sender,
                                         const uint8_t *bytes, size_t size);

/* Reports that `next_vote` is durable. */
QRES_API void qres_committee_stored(struct qres_committee *member,
                                    uint32_t next_vote);

/*
 * Submits a change, replacing any earlier submission. It enters the current
 * step if less than half of that has passed and the member has sent no update
 * in it. It is sent again in each step until QRES_COMMITTEE_INCLUDED or
 * QRES_COMMITTEE_DROPPED occurs, and counts at most once in any model.
 * With training.is_masked it is sent only in the step of the last tick or
 * datagram.
 *
 *   change  in  [K]  in the units of the training policy
 *   error   in       of the member's model, Q0.16; UINT16_MAX if unknown
 *
 * Returns 0; QRES_E_RANGE if the norm of the change exceeds the limit; or
 * QRES_E_ARG with QRES_MASKED_BITS. After an error, the member is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_committee_submit(struct qres_committee *member, const int32_t *change,
                      uint16_t error);

/* A change and what its author reports about it. */
struct qres_committee_submission {
    const int32_t *change; /* [K], in the units of the training policy */
    uint32_t loss;         /* or QRES_LOSS_UNKNOWN; only in a chained swarm */
    uint32_t examples;     /* its weight in a trusting swarm; 0 if unknown */
    /*
 * 0 for a new change. For a retry after a restart: 1 plus the first step in
 * which it may have been sent. The member's model must not include it.
 */
    uint32_t sent_height;
    uint16_t error; /* Q0.16; UINT16_MAX if unknown */
    /* For this long, a chained step also waits for absent and slow members. */
    uint32_t patience_s;
};

/* Like qres_committee_submit(), with a loss and a weight. */
QRES_MUST_CHECK QRES_API int
qres_committee_offer(struct qres_committee *member,
                     const struct qres_committee_submission *submission);

#define QRES_METRIC_NAME_SIZE 24

/* A named number, such as an accuracy. */
struct qres_metric {
    char name[QRES_METRIC_NAME_SIZE]; /* see below; zeros fill the rest */
    uint64_t value;                   /* bits of a finite IEEE 754 binary64 */
};

/* Returns 1 if a name has 1 to 24 printable ASCII characters, otherwise 0. */
QRES_API int qres_metric_has_valid_name(const struct qres_metric *metric);

/* The purpose of a submission. The last two have no change. */
enum qres_submission_kind {
    QRES_SUBMIT_CHANGE,
    QRES_SUBMIT_ABSTENTION, /* counts for the quorum, but not for any mean */
    QRES_SUBMIT_EVALUATION  /* the loss and metrics of the member's model */
};

/* The parts of a submission that require an extended policy. */
struct qres_committee_extension {
    /*
     * With QRES_EXACT_BITS, the change as [K] binary64 numbers, in weights and
     * not in units. NULL selects the submission's `change`.
     */
    const uint64_t *change;
    const struct qres_metric *metrics; /* [metric_count] */
    uint32_t metric_count;             /* up to qres_policy_metrics() */
    uint8_t kind;                      /* enum qres_submission_kind */
};

/*
 * Like qres_committee_offer(). An evaluation is included in a result that
 * applies no step, and expires if a step is applied first. One without a loss
 * and metrics counts only for the quorum. It must describe the member's current
 * model, so compare the digests of qres_committee_get_summary() first.
 *
 * Returns 0; QRES_E_ARG if the policy does not permit the extension or has
 * QRES_MASKED_BITS, or a metric is invalid or repeated; or QRES_E_RANGE if the
 * change exceeds the limit or is not finite. After an error, the member is
 * unchanged.
 */
QRES_MUST_CHECK QRES_API int qres_committee_offer_extended(
    struct qres_committee *member,
    const struct qres_committee_submission *submission,
    const struct qres_committee_extension *extension);

/*
 * Reports whether the member has used up its traffic budget. If so, it sends no
 * large datagram twice in a step, except to a peer that needs a whole model,
 * and takes no part in early steps. Only an extended policy is affected.
 */
QRES_API void qres_committee_set_over_budget(struct qres_committee *member,
                                             int is_over_budget);

/* The state of the latest submission. */
enum qres_submission_outcome {
    QRES_OUTCOME_NONE,
    QRES_OUTCOME_WAITING, /* it has not left the member */
    QRES_OUTCOME_SENT,
    QRES_OUTCOME_INCLUDED,
    QRES_OUTCOME_EXPIRED,  /* too many steps were applied without it */
    QRES_OUTCOME_UNKNOWN,  /* it may count, so do not submit it again */
    QRES_OUTCOME_WITHDRAWN /* before it left the member */
};

/* Returns the state of the latest submission. */
QRES_API enum qres_submission_outcome
qres_committee_get_outcome(const struct qres_committee *member);

/*
 * Ends a pending submission without an event. If it has been sent, it can still
 * count in that step, and its outcome is QRES_OUTCOME_UNKNOWN.
 */
QRES_API void qres_committee_withdraw(struct qres_committee *member);

/*
 * Asks a chained swarm to wait up to `duration_us` for this member's next
 * change, replacing any earlier request; 0 ends the wait. When a model ends a
 * submission, the member itself requests three times its last training time
 * plus 10 s, at most 10 minutes, unless a longer request is in force.
 */
QRES_API void qres_committee_expect(struct qres_committee *member,
                                    uint64_t now_us, uint64_t duration_us);

/* Returns 1 if steps are waiting for a member that is still training. */
QRES_API int qres_committee_is_waiting(const struct qres_committee *member);

/* A global model that the aggregators have certified. */
struct qres_committee_model {
    const int32_t *coefficients; /* [K]; valid until the member changes */
    uint8_t digest[QRES_BLAKE3_SIZE];
    uint32_t step;
    uint32_t contributors; /* number of contributing members */
    uint16_t error; /* their median error, Q0.16; UINT16_MAX if unknown */
};

/*
 * Reads the newest certified model and returns 1. If there is none, it returns
 * 0, and all coefficients are 0.
 */
QRES_API int qres_committee_get_model(const struct qres_committee *member,
                                      struct qres_committee_model *model);

/* The position of a model in the course of training. */
struct qres_committee_lineage {
    uint32_t depth;         /* applied steps; at most 65535 unless chained */
    uint32_t parent_height; /* the parent's step plus 1; 0: the initial model */
    uint32_t loss;          /* weighted mean if trusting, otherwise median */
};

/* Describes the newest certified model, or the initial one. */
QRES_API void
qres_committee_get_lineage(const struct qres_committee *member,
                           struct qres_committee_lineage *lineage);

/* Returns the node number of a contributor of that model, ascending. */
QRES_API uint32_t
qres_committee_contributor(const struct qres_committee *member, uint32_t index);

/*
 * Returns 1 if that contributor counted only for the quorum: it abstained, or
 * its submission was not of the result's kind. With QRES_MASKED_BITS, a whole
 * group abstains if one of its members does.
 */
QRES_API int qres_committee_has_abstained(const struct qres_committee *member,
                                          uint32_t index);

/*
 * The rest of the newest result. If that is an evaluation, it has its own step,
 * digest, contributors and loss, but the coefficients and depth of its parent.
 */
struct qres_committee_summary {
    /* [8 K] little-endian binary64 with QRES_EXACT_BITS, otherwise NULL */
    const uint8_t *coefficients;
    struct qres_metric metrics[QRES_METRICS_MAX]; /* combined like the loss */
    uint8_t digest[QRES_BLAKE3_SIZE]; /* of the last applied step, or zeros */
    uint32_t metric_count;
    uint32_t results; /* applied steps plus evaluations */
    uint8_t is_evaluation;
};

/*
 * Describes the newest result under any policy. With QRES_EXACT_BITS, the
 * coefficients of qres_committee_get_model() are these, rounded and saturated.
 */
QRES_API void
qres_committee_get_summary(const struct qres_committee *member,
                           struct qres_committee_summary *summary);

/* A member's connectivity and progress. */
struct qres_committee_status {
    uint32_t step;          /* by the member's clock */
    uint32_t peer_step;     /* in the latest datagram, exact within 32,767 */
    uint32_t peers;         /* that sent a datagram in this step or the last */
    uint32_t aggregators;   /* of this step among them, or the member itself */
    uint32_t acknowledged;  /* aggregators that hold its update of this step */
    uint32_t updates;       /* most that an aggregator last reported holding */
    uint32_t rejected;      /* invalid messages since the start */
    uint8_t is_aggregator;  /* in this step */
    uint8_t has_submission; /* that no certified model includes yet */
    uint8_t is_in_flight;   /* it was sent in this step, which has no result */
    uint8_t is_current;     /* a peer has responded; no newer model is known */
};

/* Reads the member's current status. */
QRES_API void qres_committee_get_status(const struct qres_committee *member,
                                        struct qres_committee_status *status);

/*
 * Looks up the address of any node for another protocol, and returns 1 if one
 * is known. If none is, or `is_silent` reports that the last one did not
 * respond, the member asks its peers; call again later. One lookup runs at a
 * time. The address may be wrong, so the link must confirm the node.
 */
QRES_API int qres_committee_locate(struct qres_committee *member,
                                   uint32_t number, int is_silent,
                                   struct qres_address *address);

/* Returns the seat, from 0, of a step's aggregator. Rank 0 proposes first. */
QRES_API uint32_t qres_committee_seat(const struct qres_swarm_policy *policy,
                                      uint32_t step, uint32_t rank);

/* Returns the most bytes that qres_committee_save() writes. */
QRES_API size_t qres_committee_save_bound(const struct qres_committee *member);

/* Writes the certified model and the known peers, and returns their size. */
QRES_API size_t qres_committee_save(const struct qres_committee *member,
                                    uint8_t *out);

/*
 * Like qres_committee_save(), but writes at most `size` bytes, omitting peers
 * that do not fit. The size from qres_committee_get_sizes() holds any model,
 * and normally all members.
 */
QRES_API size_t qres_committee_save_within(const struct qres_committee *member,
                                           uint8_t *out, size_t size);

/*
 * Restores a saved model and peers into a new member. Returns 0, QRES_E_DATA,
 * QRES_E_VERSION or QRES_E_CHECKSUM. After an error, the member obtains the
 * model from its peers.
 */
QRES_MUST_CHECK QRES_API int
qres_committee_restore(struct qres_committee *member, const uint8_t *in,
                       size_t size);

#ifdef __cplusplus
}
#endif

#endif
