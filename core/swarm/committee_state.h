/*
 * committee_state.h: the state that the files of a committee member share.
 *
 * Module: swarm. Spec: spec/committee.md.
 *
 * Every event ends with a pass over the four tasks: sending the update, voting,
 * fetching a result and querying peers. Each does what is due, and registers
 * its next time through qres_committee_is_due().
 */
#ifndef QRES_COMMITTEE_STATE_H
#define QRES_COMMITTEE_STATE_H

#include <stdbool.h>
#include <string.h>

#include "internal/committee_payloads.h"
#include "internal/committee_progress.h"
#include "qres/bits.h"
#include "qres/committee.h"
#include "qres/fix.h"

/* Times within a step (2). They are part of the protocol. */
enum {
    PHASE_SEND = 4,
    PHASE_INVITE = 16,
    PHASE_PROPOSE_EARLY = 32,
    PHASE_CLOSE = 64,
    PHASE_TIMELY = 72,
    PHASE_PROPOSE = 80,
    PHASE_POLL = 90,
    PHASE_PROPOSE_LATE = 104,
    PHASE_PROPOSE_LAST = 116,
    PHASE_COUNT = 128
};

enum committee_type {
    COMMITTEE_QUERY = 1,
    COMMITTEE_STATUS,
    COMMITTEE_PUSH,
    COMMITTEE_ACK,
    COMMITTEE_GET,
    COMMITTEE_PIECE,
    COMMITTEE_VOTE,
    COMMITTEE_GROUP
};

/* What a member of a chained swarm reports. The last three have a change. */
enum committee_activity {
    ACTIVITY_IDLE,
    ACTIVITY_TRAINING,
    ACTIVITY_READY,
    ACTIVITY_OVERDUE,  /* it waits only for members that are training */
    ACTIVITY_IMPATIENT /* it waits for nobody */
};

/* The last byte of a chained header. */
enum {
    PACE_ACTIVITY_MASK = 7,
    PACE_INVITING = 8,
    PACE_AWAITING = 16,
    PACE_LATE = 32,
    PACE_IMPATIENT = 64,
    PACE_OFFER = 128 /* the datagram ends with one */
};

enum committee_object {
    OBJECT_RESULT,
    OBJECT_PROPOSAL,
    OBJECT_UPDATE,
    OBJECT_CERTIFICATE
};

enum {
    COMMITTEE_HEADER_SIZE = 9,
    CHAINED_HEADER_SIZE = 12,
    MAJORITY_VOTE_SIZE = 8,
    COMMITTEE_SMALL_SIZE = 448, /* an object that is repeated at any cost */
    COMMITTEE_VOTE_SIZE = 4 + QRES_SIGNATURE_SIZE,
    COMMITTEE_SIGNED_SIZE = 23 + QRES_BLAKE3_SIZE,
    RESULT_AT_PARENT = 4,
    RESULT_AT_ERROR = 8,
    RESULT_AT_RUNS = 10,
    RESULT_AT_DEPTH = 12,
    RESULT_HEADER_SIZE = 14,
    RESULT_RUN_SIZE = 5,
    PROPOSAL_HEADER_SIZE = QRES_BLAKE3_SIZE + 4,
    PROPOSAL_ENTRY_SIZE = 8,
    WINDOW_PIECES = 64,
    RANKS_MAX = 3 * QRES_TRAINING_FAULTS_MAX + 1,
    RANK_NONE = UINT8_MAX
};

/* After the runs of a chained result, and then those of an extended one. */
enum {
    EXTENSION_AT_LOSS = 2,
    EXTENSION_AT_APPLIED = 6,
    EXTENSION_AT_KIND = 10,
    EXTENSION_SIZE = 11,
    RUNS_ENTRY_SHIFT = 12, /* the number of runs shares its field */
    METRIC_SIZE = QRES_METRIC_NAME_SIZE + 8
};

/* After the metrics of a masked update under an exact policy. */
enum { VALUE_SLOT_SIZE = 16, VALUE_FIXED_SLOTS = 3 };

#define RUN_ABSTAINED UINT32_C(0x80000000) /* in a run's first number */

/* The pieces of an object that have arrived. */
struct committee_window {
    uint64_t ahead; /* bit i: the piece that starts i pieces after `held` */
    uint32_t held;  /* bytes without a gap */
};

/* Pieces that were sent or requested together. */
struct committee_batch {
    uint64_t sent_us;
    uint32_t last; /* offset of its last piece */
    uint16_t arrived;
    uint8_t count;
    uint8_t width;  /* limit on the count; 0 before the first batch */
    uint8_t first;  /* phases until the first arrival */
    uint8_t latest; /* and until the latest one */
};

/* Coefficients in AREA_DOWNLOAD that remain from a superseded download. */
struct committee_carry {
    uint32_t parent; /* its height; 0 once they are up to date */
    uint32_t offset;
    uint32_t size;
};

/* A certificate without the swarm id, which is that of the policy. */
struct peer_certificate {
    uint64_t serial;
    uint64_t first_epoch;
    uint64_t last_epoch;
    uint8_t key[QRES_KEY_SIZE];
    uint8_t transport[QRES_KEY_SIZE];
    uint8_t hardware[32];
    uint8_t signature[QRES_SIGNATURE_SIZE];
    uint16_t roles;
};

/* A node whose certificate is known. The first one is the member itself. */
struct committee_peer {
    struct peer_certificate certificate;
    struct qres_address address; /* zeros if it has sent nothing */
    uint8_t strikes;             /* failures as the source of a result */
    uint8_t is_ahead;            /* its last datagram showed a newer result */
    uint8_t activity;            /* enum committee_activity, as last reported */
    bool was_level : 1;    /* any of its datagrams showed no newer result */
    bool offers_skip : 1;  /* its newer result would make the member skip */
    bool cannot_serve : 1; /* its last candidate did not begin to arrive */
    bool was_ahead : 1;    /* just before the last adoption */
    bool is_late : 1;      /* it is training beyond its deadline */
    bool is_impatient : 1; /* it waits for no late trainer */
    uint32_t number;
    uint32_t heard; /* step of its last datagram, plus 1 */
    struct {
        struct committee_window update; /* valid if complete */
        uint32_t served;                /* bytes of objects */
        uint16_t hinted;                /* bytes of addresses */
        bool is_timely : 1;
        bool is_present : 1;  /* it has shown the same step and result */
        bool is_informed : 1; /* that this step waits for a trainer */
        bool is_wanted : 1;   /* the update is being fetched from a proposer */
        bool is_pinned : 1;   /* the entry is in use */
        bool has_other_clock : 1; /* by two steps or more */
        bool has_failed : 1;      /* it sent an invalid result */
        bool has_offer : 1;       /* for its masked group */
        bool lacks_payload : 1;   /* of a complete update */
        bool is_uploading : 1;    /* that payload is arriving */
    } step;
};

/* How a seat or a contact is reached. */
struct committee_route {
    struct qres_address address; /* confirmed, or that of the contact */
    struct qres_address hint;
    uint32_t holder;      /* the highest known node number with this seat */
    uint8_t unanswered;   /* requests since its last datagram */
    uint8_t silent_steps; /* in which it was needed and sent nothing */
    uint8_t has_responded;
    uint8_t is_witness; /* its holder vouches for the result `witnessed` */
    struct {
        uint32_t lost_ballot; /* in its promise */
        uint8_t is_needed;
        uint8_t is_heard;
        uint8_t has_promised;
        uint8_t has_accepted;
    } step;
};

struct committee_retry {
    uint64_t due_us;
    uint32_t tries;
};

struct committee_rank {
    struct committee_retry push;
    struct committee_batch batch;
    struct committee_window acknowledged; /* of the member's update */
    uint16_t seat;
    uint8_t has_voted;    /* on the member's proposal, for or against */
    uint8_t has_report;   /* of the member's current activity */
    uint8_t is_reporting; /* its retry in AREA_REPORTS is valid */
    uint8_t is_inviting;
};

enum committee_ballot {
    BALLOT_NONE,
    BALLOT_EXAMINING,
    BALLOT_REFUSED,
    BALLOT_STORING, /* the proposal and the candidate are final from here */
    BALLOT_CAST
};

/* An object that is being fetched. */
struct committee_transfer {
    struct committee_retry retry;
    struct qres_address from;
    uint32_t source; /* node number */
    struct committee_window window;
    uint32_t size;     /* 0 until the first piece */
    uint16_t requests; /* unanswered, for objects that this one refers to */
    uint16_t steps;    /* that have begun during the download of a result */
};

/* A result that a leader has proposed; zeros if there is none. */
struct committee_candidate {
    uint32_t ballot;
    uint32_t height;
};

/* Cleared at the start of each step. */
struct committee_step {
    uint64_t start_us;
    struct committee_retry greetings[QRES_COMMITTEE_CONTACTS_MAX];
    struct committee_retry search;
    struct committee_retry lookup;
    struct committee_retry poll;
    struct committee_retry propose;
    struct committee_retry invite;
    struct committee_candidate chosen; /* for the vote of this step */
    struct committee_transfer proposal;
    uint8_t vote[QRES_SIGNATURE_SIZE];
    uint32_t index;
    uint16_t updates;  /* complete ones */
    uint16_t ready;    /* members that have reported a change */
    uint16_t reported; /* most updates in a STATUS */
    uint8_t rank;      /* the member's own, or RANK_NONE */
    uint8_t proposer;  /* rank */
    uint8_t ballot;    /* enum committee_ballot */
    uint8_t votes;     /* in the candidate */
    uint8_t activity;  /* that is being reported */
    uint8_t is_reporting;
    uint8_t is_awaiting; /* a trainer, as an aggregator */
    uint8_t has_update;
    uint8_t may_have_signed; /* an update, before a reset */
    uint8_t is_partial;      /* the member started after PHASE_SEND */
    uint8_t has_proposed;
    uint8_t has_polled;
    uint8_t has_peer;
};

/* The pace of the member's trainer. */
struct committee_trainer {
    uint64_t started_us;
    uint64_t submitted_us; /* 0 until the first event after a submission */
    uint64_t expected_us;  /* the swarm is asked to wait until this time */
    uint64_t progress_us;  /* last sign of a new result or an awaited trainer */
    uint32_t patience_s;   /* of the submission */
    uint8_t is_requested;  /* expected_us is from the host, not an estimate */
};

/* Only under an extended policy. It ends AREA_REPORTS. */
struct committee_schedule {
    uint64_t period_start_us; /* of the clock's step */
    uint64_t usual_us;        /* training time; 0 before the first change */
    uint64_t hold_us;         /* early steps wait until then for a download */
    uint32_t lead;            /* with which the current step began */
    uint8_t is_early;         /* a result has started the current step */
    uint8_t is_over_budget;
};

/* The arrays that follow struct qres_committee in its memory. */
enum committee_area {
    AREA_PEERS,
    AREA_RANKS,   /* cleared at the start of each step */
    AREA_REPORTS, /* a retry for each rank, if chained */
    AREA_ROUTES,  /* the seats, then the contacts */
    AREA_UPDATES, /* one per peer; only the first without a seat */
    AREA_SUBMISSION,
    AREA_PROPOSAL,
    AREA_ORDER, /* uint16_t: the peers in the proposal, then the counted ones */
    AREA_RESULT,
    AREA_CANDIDATE,
    AREA_COEFFICIENTS, /* or struct committee_payloads */
    AREA_DOWNLOAD,     /* from here on: qres_committee_scratch() */
    AREA_WORK, /* for arithmetic, or a hash that extends into the next */
    AREA_DATAGRAM,
    AREA_COUNT
};

struct qres_committee {
    struct qres_committee_config config;
    struct committee_step step;
    struct committee_transfer download;
    struct committee_batch download_batch;
    struct committee_carry carry;
    struct committee_trainer trainer;
    struct committee_candidate accepted; /* in AREA_CANDIDATE, if trusting */
    union {                              /* scratch */
        struct qres_certificate unpacked;
        uint8_t packed[QRES_CERTIFICATE_SIZE];
    };
    struct qres_rng rng;
    uint64_t now_us;
    uint64_t due_us;
    uint32_t areas[AREA_COUNT]; /* offsets */
    uint8_t digest[QRES_BLAKE3_SIZE];
    uint8_t witnessed[QRES_BLAKE3_SIZE];
    uint32_t height;
    uint32_t download_height; /* 0: nothing is being fetched */
    uint32_t next_vote;
    uint32_t stored_vote;
    uint32_t promised;       /* ballot */
    uint32_t lost_ballot;    /* of a vote whose candidate is gone */
    uint32_t awaited_height; /* last step that awaited a trainer, plus 1 */
    uint32_t lost_vote; /* step in which it may have voted before, plus 1 */
    struct {
        uint32_t first;
        uint32_t end;
    } gap; /* steps below next_vote in which it has not voted (2.3) */
    uint32_t submitted_height; /* first result that can include it; 0: unsent */
    uint32_t signed_height;    /* step of its latest update, plus 1 */
    uint32_t shared_height;    /* the same, where two submissions were signed */
    uint32_t peer_count;
    uint32_t peer_step;
    uint32_t rejected;
    uint32_t lookup_number;
    struct qres_address lookup_hint;
    struct qres_address queried[2]; /* the latest two that may send hints */
    uint32_t depth;
    uint16_t reported;     /* of the previous step */
    uint16_t future_steps; /* in which a ballot from the future blocked votes */
    uint16_t connected_steps; /* since it first heard a peer; saturates */
    uint8_t pause;            /* steps to wait, since the clock went back */
    uint8_t is_in_doubt; /* it had too few reliable promises as the leader */
    uint8_t is_download_candidate; /* it is not known to be certified */
    uint8_t is_download_doubtful;  /* its source has failed repeatedly */
    uint8_t has_seen_quorum;       /* for a result, with or without witnesses */
    uint8_t has_lost_state;        /* its first result already listed it */
    uint8_t backlog; /* phases by which the retries of transfers are delayed */
    uint8_t is_looking_up;
    uint8_t outcome; /* enum qres_submission_outcome */
    uint8_t age;     /* steps applied since the submission */
    uint8_t has_peer;
    uint8_t events;
};

/* A received datagram. */
struct committee_message {
    struct committee_peer *peer;
    const uint8_t *body;
    size_t size;
    uint32_t height;
    uint32_t depth;
    int is_same_period; /* of the clock; the step can differ by early ones */
    int is_same_step;
    uint8_t pace; /* the last byte of a chained header */
};

/* The body of a PIECE; or of a PUSH or GET, as far as they have the fields. */
struct committee_piece {
    const uint8_t *bytes;
    size_t count;
    size_t offset;
    size_t total;
    uint32_t subject;
    uint8_t object;
};

static inline void *committee_area(struct qres_committee *member,
                                   enum committee_area area) {
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): never NULL */
    return (uint8_t *)member + member->areas[area];
}

static inline const void *committee_view(const struct qres_committee *member,
                                         enum committee_area area) {
    return (const uint8_t *)member + member->areas[area];
}

static inline struct committee_rank *
committee_rank_at(struct qres_committee *member, unsigned rank) {
    return (struct committee_rank *)committee_area(member, AREA_RANKS) + rank;
}

static inline const struct committee_rank *
committee_rank_view(const struct qres_committee *member, unsigned rank) {
    return (const struct committee_rank *)committee_view(member, AREA_RANKS) +
           rank;
}

static inline unsigned committee_ranks(const struct qres_training *training) {
    return 3u * training->faults + 1;
}

static inline unsigned committee_quorum(const struct qres_training *training) {
    return 2u * training->faults + 1;
}

static inline int committee_is_chained(const struct qres_committee *member) {
    return qres_policy_is_chained(&member->config.policy);
}

static inline int committee_is_trusting(const struct qres_committee *member) {
    return member->config.training.faults == 0;
}

static inline int committee_is_extended(const struct qres_committee *member) {
    return qres_policy_is_extended(&member->config.policy);
}

static inline int
committee_has_early_steps(const struct qres_committee *member) {
    return qres_policy_has_early_steps(&member->config.policy);
}

static inline int committee_has_groups(const struct qres_committee *member) {
    return qres_training_has_groups(&member->config.training);
}

static inline int committee_has_payloads(const struct qres_committee *member) {
    return qres_training_has_payloads(&member->config.training);
}

/* The coefficients in a result. With payloads, the host has them. */
static inline size_t
committee_coefficients(const struct qres_training *training) {
    return qres_training_has_payloads(training)
               ? 0
               : qres_training_coefficients(training);
}

static inline int committee_masks_values(const struct qres_training *training) {
    return qres_training_has_payloads(training) &&
           qres_training_has_groups(training);
}

static inline int committee_is_exact(const struct qres_training *training) {
    return QRES_HAVE_EXTENDED_POLICY &&
           training->change_bits == QRES_EXACT_BITS;
}

/* Requires an extended policy. */
static inline struct committee_schedule *
committee_schedule(struct qres_committee *member) {
    return (struct committee_schedule *)committee_area(member, AREA_ROUTES) - 1;
}

static inline const struct committee_schedule *
committee_schedule_view(const struct qres_committee *member) {
    return (const struct committee_schedule *)committee_view(member,
                                                             AREA_ROUTES) -
           1;
}

static inline int committee_is_early(const struct qres_committee *member) {
    return committee_has_early_steps(member) &&
           committee_schedule_view(member)->is_early;
}

static inline int
committee_is_over_budget(const struct qres_committee *member) {
    return committee_is_extended(member) &&
           committee_schedule_view(member)->is_over_budget;
}

/* The steps by which a result of this depth puts a member ahead. */
static inline uint32_t committee_lead(const struct qres_committee *member,
                                      uint32_t depth) {
    return committee_has_early_steps(member) ? depth : 0;
}

/* The member's step without that lead. */
static inline uint32_t committee_period(const struct qres_committee *member) {
    return member->step.index - (committee_has_early_steps(member)
                                     ? committee_schedule_view(member)->lead
                                     : 0);
}

static inline size_t
committee_header_size(const struct qres_committee_config *config) {
    return qres_policy_is_chained(&config->policy) ? CHAINED_HEADER_SIZE
                                                   : COMMITTEE_HEADER_SIZE;
}

/* Of the offsets and sizes in PUSH, ACK, GET and PIECE. */
static inline size_t
committee_offset_size(const struct qres_committee *member) {
    return committee_is_chained(member) ? 4 : 2;
}

static inline size_t committee_vector_size(const struct qres_training *training,
                                           unsigned bits) {
    size_t count = qres_training_coefficients(training);

    if (qres_training_has_payloads(training)) {
        return COMMITTEE_ID_SIZE;
    }
    return committee_is_exact(training) ? 8 * count
                                        : QRES_CHANGE_SIZE(count, bits);
}

static inline size_t
committee_delta_size(const struct qres_training *training) {
    return committee_vector_size(training,
                                 QRES_DELTA_BITS_FOR(training->change_bits));
}

/*
 * The offset in an update of the loss, which the examples follow. An update
 * without a change begins there.
 */
static inline size_t
committee_loss_offset(const struct qres_training *training) {
    return 2 + (qres_training_has_groups(training) &&
                        !committee_masks_values(training)
                    ? 4 * ((size_t)qres_training_coefficients(training) + 2)
                    : committee_vector_size(training, training->change_bits));
}

/* The offset of an extended update's kind, which the metrics follow. */
static inline size_t
committee_kind_offset(const struct qres_committee_config *config) {
    size_t loss = qres_policy_is_chained(&config->policy) ? 4 : 0;
    size_t examples = config->training.faults == 0 ? 4 : 0;

    return committee_loss_offset(&config->training) + loss + examples;
}

static inline size_t
committee_update_size(const struct qres_committee_config *config) {
    size_t extension =
        qres_policy_is_extended(&config->policy)
            ? 1 + qres_policy_metrics(&config->policy) * (size_t)METRIC_SIZE
            : 0;

    if (committee_masks_values(&config->training)) {
        extension +=
            (VALUE_FIXED_SLOTS + qres_policy_metrics(&config->policy)) *
            (size_t)VALUE_SLOT_SIZE;
    }
    return committee_kind_offset(config) + extension + QRES_SIGNATURE_SIZE;
}

/* Returns an enum qres_submission_kind. */
static inline unsigned committee_kind_of(const struct qres_committee *member,
                                         const uint8_t *update) {
    return committee_is_extended(member)
               ? update[committee_kind_offset(&member->config)]
               : QRES_SUBMIT_CHANGE;
}

static inline unsigned committee_own_kind(const struct qres_committee *member) {
    return committee_kind_of(member, committee_view(member, AREA_SUBMISSION));
}

/* Returns the offset of the first byte of an update that is signed and sent. */
static inline size_t committee_update_start(const struct qres_committee *member,
                                            const uint8_t *update) {
    return committee_kind_of(member, update) == QRES_SUBMIT_CHANGE
               ? 0
               : committee_loss_offset(&member->config.training);
}

static inline int
committee_has_submission(const struct qres_committee *member) {
    return member->outcome == QRES_OUTCOME_WAITING ||
           member->outcome == QRES_OUTCOME_SENT;
}

static inline uint32_t
committee_capacity(const struct qres_committee_config *config) {
    return config->capacity != 0 ? config->capacity : QRES_TRAINING_MEMBERS_MAX;
}

/* The voters of an old result may have been replaced since. */
static inline uint32_t
committee_peers_max(const struct qres_committee_config *config) {
    return committee_capacity(config) + committee_quorum(&config->training);
}

static inline int committee_has_voted(const struct qres_committee *member) {
    return member->config.next_vote != 0 || member->stored_vote != 0;
}

static inline int committee_is_certified(const struct qres_committee *member) {
    return member->height > member->step.index ||
           member->step.votes == committee_quorum(&member->config.training);
}

/* The updates that an aggregator holds, or would receive if it invited them. */
static inline uint16_t committee_offers(const struct committee_step *step) {
    return step->ready > step->updates ? step->ready : step->updates;
}

/* Whether a result takes precedence over the member's own (3). */
static inline int committee_is_newer(const struct qres_committee *member,
                                     uint32_t depth, uint32_t height) {
    return depth != member->depth ? depth > member->depth
                                  : height > member->height;
}

/* With early steps, the children of two parents can have the same height. */
static inline int
committee_may_show_candidate(const struct qres_committee *member,
                             const struct committee_message *message) {
    return !committee_has_early_steps(member) ||
           message->depth == member->depth + 1;
}

static inline struct committee_route *
committee_route(struct qres_committee *member, unsigned rank) {
    struct committee_route *routes = committee_area(member, AREA_ROUTES);

    return &routes[committee_rank_at(member, rank)->seat];
}

/* ---- committee.c --------------------------------------------------------- */

/* Returns the time of a phase of the current step. */
uint64_t qres_committee_time(const struct qres_committee *member,
                             unsigned phase);
/* Postpones the remaining phases, if this one has passed, so that it is now. */
void qres_committee_set_phase(struct qres_committee *member, unsigned phase);
/* Returns 1 if the time has come, and otherwise requests a tick for it. */
int qres_committee_is_due(struct qres_committee *member, uint64_t time_us);
/* Returns the unit of retries: a phase, but at least 1/128 s. */
uint64_t qres_committee_unit_us(const struct qres_committee *member);
/* Returns 1 if a try is due. It is counted, and the next is `gap` later. */
int qres_committee_try(struct qres_committee *member,
                       struct committee_retry *retry, unsigned gap);

/* ---- committee_clock.c --------------------------------------------------- */

uint32_t qres_committee_clock_step(const struct qres_committee *member);
/* Returns the step that the clock and the member's result give (2.4, 8.5). */
uint32_t qres_committee_current_step(const struct qres_committee *member);
/* Returns 0 if the sender's result is too far in the future to be fetched. */
int qres_committee_may_follow(struct qres_committee *member,
                              const struct committee_message *message);
/* Returns the epoch that a certificate must reach to cover a step. */
uint32_t qres_committee_epoch_of(const struct qres_committee *member,
                                 uint32_t step);
/* Abstains in this step after a late start without a stored vote (2.3). */
void qres_committee_assume_lost_vote(struct qres_committee *member);
/* Keeps that assumption from blocking votes after the clock is set back. */
void qres_committee_revise_lost_vote(struct qres_committee *member);
/* Whether the member is known not to have voted in this step. */
int qres_committee_is_unvoted(const struct qres_committee *member);
void qres_committee_mark_voted(struct qres_committee *member);
/* Whether too many aggregators have other clocks for a quorum in this step. */
int qres_committee_is_out_of_step(const struct qres_committee *member);

/* ---- committee_save.c ---------------------------------------------------- */

size_t qres_committee_saved_min(const struct qres_committee_config *config);

/* ---- committee_wire.c ---------------------------------------------------- */

/* Returns where the body of the next datagram is to be written. */
uint8_t *qres_committee_body(struct qres_committee *member);
void qres_committee_send(struct qres_committee *member,
                         const struct qres_address *to,
                         enum committee_type type, size_t body_size);
void qres_committee_send_status(struct qres_committee *member,
                                const struct qres_address *to);
void qres_committee_send_get(struct qres_committee *member,
                             const struct qres_address *to,
                             enum committee_object object, uint32_t subject,
                             size_t offset);
/* `piece->bytes` is the whole object. Returns how much of it was sent. */
size_t qres_committee_send_piece(struct qres_committee *member,
                                 const struct qres_address *to,
                                 const struct committee_piece *piece);
/* Returns the bytes of an object that a PUSH or PIECE carries. */
size_t qres_committee_piece_size(const struct qres_committee *member,
                                 enum committee_type type, size_t remaining);
void qres_committee_store_offset(const struct qres_committee *member,
                                 uint8_t *out, size_t offset);
size_t qres_committee_load_offset(const struct qres_committee *member,
                                  const uint8_t *in);
/* Copies a missing piece of a transfer to `buffer`, or returns 0. */
int qres_committee_append(const struct qres_committee *member,
                          struct committee_transfer *transfer,
                          const struct committee_piece *piece, uint8_t *buffer,
                          size_t buffer_size);
/* Counts the response to one of the transfer's `requests`. */
void qres_committee_settle(struct committee_transfer *transfer);
void qres_committee_dispatch(struct qres_committee *member, unsigned type,
                             const struct committee_message *message);

/* ---- committee_peers.c --------------------------------------------------- */

struct committee_peer *qres_committee_find(struct qres_committee *member,
                                           uint32_t number);
/* The same, but only with a certificate that covers the step. */
struct committee_peer *qres_committee_find_valid(struct qres_committee *member,
                                                 uint32_t number,
                                                 uint32_t step);
/* Adds or renews a verified certificate. Returns NULL if there is no room. */
struct committee_peer *
qres_committee_admit(struct qres_committee *member,
                     const struct qres_certificate *certificate);
void qres_committee_pack_peer(const struct qres_committee *member,
                              const struct committee_peer *peer,
                              uint8_t out[QRES_CERTIFICATE_SIZE]);
int qres_committee_is_revoked(const struct qres_committee *member,
                              uint32_t number);
/* Returns the seat of a peer, or UINT32_MAX. */
uint32_t qres_committee_seat_of(const struct qres_committee *member,
                                const struct committee_peer *peer);
/* Returns its rank in a step, or RANK_NONE. */
unsigned qres_committee_rank(const struct qres_committee *member,
                             const struct committee_peer *peer, uint32_t step);

/* ---- committee_routes.c -------------------------------------------------- */

void qres_committee_set_address(struct qres_committee *member,
                                struct committee_peer *peer,
                                const struct qres_address *address);
void qres_committee_mark_heard(struct qres_committee *member,
                               struct committee_peer *peer);
void qres_committee_age_routes(struct qres_committee *member);
/* Returns how often a request to an aggregator may be sent in this step. */
unsigned qres_committee_tries_max(struct qres_committee *member, unsigned rank);
/* Returns the address for the next request on a route that has one. */
const struct qres_address *qres_committee_use(struct qres_committee *member,
                                              struct committee_route *route);
void qres_committee_run_queries(struct qres_committee *member);
void qres_committee_on_query(struct qres_committee *member,
                             const struct committee_message *message);
void qres_committee_on_status(struct qres_committee *member,
                              const struct committee_message *message);

/* ---- committee_submission.c ---------------------------------------------- */

/* Decides the fate of the submission, just before `result` is adopted. */
void qres_committee_resolve(struct qres_committee *member,
                            const uint8_t *result);

/* ---- committee_pace.c ---------------------------------------------------- */

/* Runs at the start of each event, before member->now_us changes. */
void qres_committee_time_trainer(struct qres_committee *member,
                                 uint64_t now_us);
/* Assumes that the trainer continues, because its submission has ended. */
void qres_committee_expect_next(struct qres_committee *member, unsigned kind);
/* Returns the last byte of a chained header. */
uint8_t qres_committee_pace(const struct qres_committee *member);
void qres_committee_on_pace(struct qres_committee *member,
                            const struct committee_message *message);
/* Whether the member's trainer has exceeded its deadline (8.4). */
int qres_committee_is_late(const struct qres_committee *member);
/* Whether a step does not wait for a member, because it is late. */
int qres_committee_is_excused(const struct qres_committee *member,
                              const struct committee_peer *peer,
                              int is_impatient);
/* Holds steps if the peer that fetches a result will take part. */
void qres_committee_on_fetch(struct qres_committee *member,
                             const struct committee_message *message,
                             uint32_t height);
/* Whether the member's submission can enter this step now. */
int qres_committee_is_open(const struct qres_committee *member);
int qres_committee_may_push(const struct qres_committee *member, unsigned rank);
int qres_committee_may_propose(struct qres_committee *member);
void qres_committee_on_report(struct qres_committee *member,
                              const struct committee_message *message);
void qres_committee_on_receipt(struct qres_committee *member,
                               const struct committee_message *message);
void qres_committee_run_pace(struct qres_committee *member);

/* ---- committee_majority.c ------------------------------------------------ */

/* These run in each new step, and after an adoption. */
void qres_committee_age_candidate(struct qres_committee *member,
                                  uint32_t next_step);
void qres_committee_drop_candidate(struct qres_committee *member);
/* Whether a result fits into AREA_CANDIDATE, which depends on the capacity. */
int qres_committee_can_hold(const struct qres_committee *member,
                            const uint8_t *result);
/* Keeps a verified candidate, unless the member has a later one. */
void qres_committee_hold(struct qres_committee *member, const uint8_t *result);
/* Adopts the member's candidate if it has this certified height. */
void qres_committee_learn(struct qres_committee *member, uint32_t height);
/* Returns 0, and sends nothing, if the member cannot vote in this step. */
int qres_committee_send_promise(struct qres_committee *member,
                                const struct qres_address *to);
/* Whether the leader is free to propose a new result. */
int qres_committee_may_extend(struct qres_committee *member);
void qres_committee_on_candidate(struct qres_committee *member,
                                 const struct committee_message *message);
/* The updates that a result requires. Masked groups are listed only whole. */
uint32_t qres_committee_updates_min(const struct qres_committee *member);
void qres_committee_run_majority(struct qres_committee *member);

/* ---- committee_update.c -------------------------------------------------- */

/* Returns the valid update of a peer, even without its payload, or NULL. */
const uint8_t *qres_committee_signed_update(const struct qres_committee *member,
                                            const struct committee_peer *peer);
/* The same, but only if the member has all that a result requires. */
const uint8_t *qres_committee_update(const struct qres_committee *member,
                                     const struct committee_peer *peer);
/* Writes the text that an author signs in this step. `context` has 23 bytes. */
void qres_committee_author_text(struct qres_committee *member,
                                const char *context, uint32_t author,
                                const uint8_t *fields, size_t size,
                                uint8_t text[COMMITTEE_SIGNED_SIZE]);
/* Whether the peer may contribute in this step, and has signed such a text. */
int qres_committee_is_signed(struct qres_committee *member,
                             const struct committee_peer *peer,
                             const uint8_t text[COMMITTEE_SIGNED_SIZE],
                             const uint8_t *signature);
/* Stores a missing piece of a peer's update, or returns 0. */
int qres_committee_collect(struct qres_committee *member,
                           struct committee_peer *peer,
                           const struct committee_piece *piece);
/* Discards the updates of this step, because their parent was replaced. */
void qres_committee_discard_updates(struct qres_committee *member);
void qres_committee_run_update(struct qres_committee *member);
void qres_committee_on_push(struct qres_committee *member,
                            const struct committee_message *message);

/* ---- committee_push.c ---------------------------------------------------- */

/* Sends the pieces of the update that are due to the aggregator of a rank. */
void qres_committee_push(struct qres_committee *member, const uint8_t *update,
                         unsigned index);
void qres_committee_send_ack(struct qres_committee *member,
                             const struct qres_address *to,
                             const struct committee_window *window);
/* Whether the body of an ACK can have this size. */
int qres_committee_is_ack(const struct qres_committee *member, size_t size);
void qres_committee_on_ack(struct qres_committee *member,
                           const struct committee_message *message);

/* ---- committee_window.c -------------------------------------------------- */

/* `room` is the size of a full piece. Sets of pieces are like `ahead`. */

/* Whether a missing piece within the window starts at `offset`. */
int qres_committee_lacks(const struct committee_window *window, size_t offset,
                         size_t room);
/* Records the arrival of such a piece, or returns 0. */
int qres_committee_mark(struct committee_window *window, size_t offset,
                        size_t room, size_t total);
/* Returns the first missing pieces that start before `end`. */
uint64_t qres_committee_missing(const struct committee_window *window,
                                size_t room, size_t end, unsigned count_max);
/* Returns the pieces to send or request now that a try is due. */
uint64_t qres_committee_next_batch(const struct qres_committee *member,
                                   struct committee_batch *batch,
                                   const struct committee_window *window,
                                   size_t room, size_t end);
/* Returns the phases after which a response is overdue. */
unsigned qres_committee_patience(const struct committee_batch *batch);
/* Notes a piece that was repeated although it had only been queued. */
void qres_committee_on_duplicate(struct qres_committee *member);
/* Counts a piece that has just been marked, and returns the next try. */
struct committee_retry
qres_committee_on_arrival(const struct qres_committee *member,
                          struct committee_batch *batch,
                          const struct committee_window *window, size_t room);

/* ---- committee_handover.c ------------------------------------------------ */

enum committee_handover
qres_committee_handover(const struct qres_committee *member);
/* Whether a chained swarm has given the peer's seat to a later node. */
int qres_committee_is_replaced(const struct qres_committee *member,
                               const struct committee_peer *peer);
/* Whether the member is still taking over the seat of this voter. */
int qres_committee_inherits_vote(const struct qres_committee *member,
                                 const struct committee_peer *voter);

/* ---- committee_download.c ------------------------------------------------ */

void qres_committee_restart_download(struct qres_committee *member);
/*
 * Restarts for the source's next result, but keeps the coefficients. Returns
 * the bytes of them that were gained since the last call.
 */
size_t qres_committee_carry_over(struct qres_committee *member);
void qres_committee_request_pieces(struct qres_committee *member);
/* Returns 0 if the download has no use for the piece. */
int qres_committee_on_result(struct qres_committee *member,
                             struct committee_piece piece);

/* ---- committee_vote.c ---------------------------------------------------- */

int qres_committee_may_vote(const struct qres_committee *member);
/* Starts to store that the member has voted in this step. */
void qres_committee_store_vote(struct qres_committee *member);
/* Fills AREA_ORDER with the authors of the held updates, by node number. */
size_t qres_committee_sort_authors(struct qres_committee *member);
void qres_committee_run_vote(struct qres_committee *member);
void qres_committee_on_proposal(struct qres_committee *member,
                                const struct committee_message *message,
                                const struct committee_piece *piece);
void qres_committee_on_vote(struct qres_committee *member,
                            const struct committee_message *message);

/* ---- committee_compute.c ------------------------------------------------- */

/* Returns 0 if the bytes are no valid metric. */
int qres_committee_load_metric(const uint8_t *in, struct qres_metric *metric);
void qres_committee_store_metric(uint8_t *out,
                                 const struct qres_metric *metric);
/* Whether an update is an evaluation that reports a loss or a metric. */
int qres_committee_has_evaluated(const struct qres_committee *member,
                                 const uint8_t *update);
/* Computes the candidate from `count` peers in AREA_ORDER, or returns 0. */
int qres_committee_compute(struct qres_committee *member, size_t count,
                           uint8_t digest[QRES_BLAKE3_SIZE]);

/* ---- committee_result.c -------------------------------------------------- */

/* Offsets in a result. In an extended one, the votes precede the delta. */
struct committee_layout {
    size_t delta;
    size_t votes;
    size_t coefficients;
    size_t end;
};

/* The layouts of the largest result with these runs, and of the smallest. */
struct committee_layout
qres_committee_layout(const struct qres_committee_config *config, size_t runs);
struct committee_layout
qres_committee_least_layout(const struct qres_committee_config *config);
struct committee_layout
qres_committee_layout_of(const struct qres_committee *member,
                         const uint8_t *result);
uint32_t qres_committee_depth_of(const struct qres_committee *member,
                                 const uint8_t *result);
uint32_t qres_committee_applied_of(const struct qres_committee *member,
                                   const uint8_t *result);
int qres_committee_is_evaluation(const struct qres_committee *member,
                                 const uint8_t *result);
int qres_committee_lists(const struct qres_committee *member,
                         const uint8_t *result, uint32_t contributor);
/* Whether it lists a contributor as counted. Requires an extended policy. */
int qres_committee_counts(const struct qres_committee *member,
                          const uint8_t *result, uint32_t contributor);
/* Of the member's result; the digest is that of its last applied step. */
const uint8_t *qres_committee_own_delta(const struct qres_committee *member);
const uint8_t *qres_committee_model_digest(const struct qres_committee *member);
/* Whether a result is an evaluation of the member's model. */
int qres_committee_keeps_model(const struct qres_committee *member,
                               const uint8_t *result);
/* Returns the bytes of a result that a member of this height requires. */
size_t qres_committee_needed_size(const struct qres_committee *member,
                                  const uint8_t *result, uint32_t height);
/* Checks the header and the runs of a result, which may lack coefficients. */
int qres_committee_is_well_formed(const struct qres_committee *member,
                                  const uint8_t *result, size_t size);
/* Derives the coefficients of a child of the member's result. */
void qres_committee_derive(struct qres_committee *member, uint8_t *result);
void qres_committee_digest(struct qres_committee *member, const uint8_t *result,
                           uint8_t digest[QRES_BLAKE3_SIZE]);
void qres_committee_vote_text(const uint8_t digest[QRES_BLAKE3_SIZE],
                              uint8_t text[COMMITTEE_SIGNED_SIZE]);
/* Makes a certified result the member's own, if it is newer. */
void qres_committee_adopt(struct qres_committee *member, const uint8_t *result);

/* ---- committee_fetch.c --------------------------------------------------- */

/* Considers the sender of a datagram as the source of a newer result. */
void qres_committee_on_height(struct qres_committee *member,
                              const struct committee_message *message);
/* Starts to fetch a peer's candidate for qres_committee_hold(). */
void qres_committee_fetch_candidate(struct qres_committee *member,
                                    const struct committee_peer *peer,
                                    uint32_t height);
/* Announces a result of this step to the peers that this member informs. */
void qres_committee_announce(struct qres_committee *member, int is_proposer);
void qres_committee_run_fetch(struct qres_committee *member);

#endif
