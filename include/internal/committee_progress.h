/*
 * internal/committee_progress.h: the facts that explain why a committee member
 * waits.
 *
 * Module: swarm. Spec: spec/committee.md.
 */
#ifndef QRES_INTERNAL_COMMITTEE_PROGRESS_H
#define QRES_INTERNAL_COMMITTEE_PROGRESS_H

#include "qres/committee.h"

/* Why a seat holder abstains (3.1). */
enum committee_handover {
    HANDOVER_DONE,
    HANDOVER_SEATS, /* a seat that has not responded may hold a newer model */
    HANDOVER_FIRST, /* the same, for a limited time before the first model */
    HANDOVER_MODEL, /* the swarm has or had a model that this member lacks */
    HANDOVER_DOUBT, /* an absent seat may know the outcome of a vote (7.3) */
    HANDOVER_REPLACED
};

struct committee_download {
    uint32_t height; /* of a certified result; 0 if none is being fetched */
    uint32_t source; /* node number */
    uint32_t held;   /* bytes */
};

struct committee_progress {
    struct committee_download download;
    uint64_t now_us;     /* of the last tick or datagram */
    uint32_t clock_step; /* below the member's step if it has skipped (2.4) */
    uint32_t height;
    uint32_t next_vote; /* the first step in which it may vote again */
};

struct committee_seat_state {
    uint32_t holder;   /* the founder's number until a holder is known */
    uint8_t is_voting; /* in this step */
    uint8_t is_silent; /* it did not respond when it was last needed */
};

/* As of the peer's last datagram. */
struct committee_peer_state {
    uint8_t has_change; /* unless chained, only an aggregator can know */
    uint8_t is_training;
    uint8_t has_newer_result;
    uint8_t is_late;    /* it is training beyond its deadline (8.4) */
    uint8_t has_update; /* the member holds all of it, as an aggregator */
    uint8_t abstains;   /* that update, or its own submission, is no change */
    uint8_t is_revoked;
};

struct committee_progress
qres_committee_get_progress(const struct qres_committee *member);
/* Returns HANDOVER_DONE for a member without a seat. */
enum committee_handover
qres_committee_get_handover(const struct qres_committee *member);
struct committee_seat_state
qres_committee_get_seat_state(const struct qres_committee *member,
                              uint32_t seat);
struct committee_peer_state
qres_committee_get_peer_state(struct qres_committee *member, uint32_t number);

/*
 * Ends the training time like a submission, although the host has refused that.
 * A late member is thus awaited again, and its deadline adapts (8.4).
 */
void qres_committee_skip_submission(struct qres_committee *member,
                                    uint64_t now_us,
                                    enum qres_submission_kind kind);

#endif
