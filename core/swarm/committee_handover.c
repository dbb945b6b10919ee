/*
 * committee_handover.c: keeps the model when seats change hands or lose their
 * state.
 *
 * Module: swarm. Spec: spec/committee.md 3.1.
 *
 * Two quorums share a seat, which carries the model from one to the next. A new
 * or erased holder knows nothing, so it must catch up before it votes.
 */
#include "committee_state.h"

#define YOUNG_US    UINT64_C(3600000000) /* so it is probably untrained */
#define PATIENCE_US UINT64_C(600000000)  /* for absent seats */
enum { WAIT_STEPS_MIN = 16 };            /* in either time */

/* A larger swarm cannot wait for every seat before its first step. */
enum { FIRST_STEP_SEATS_MAX = 16 };

/* Numbers of other members. */
struct roll_call {
    uint32_t ahead;    /* that last showed a newer result */
    uint32_t level;    /* voters that have shown none */
    uint32_t veterans; /* founders and contributors among those voters */
};

static int is_founder(const struct qres_committee *member,
                      const struct committee_peer *peer) {
    return peer->number <= member->config.policy.fleet;
}

static int has_lasted(const struct qres_committee *member, uint32_t steps,
                      uint64_t duration_us) {
    return steps >= WAIT_STEPS_MIN &&
           steps >= duration_us / member->config.policy.period_us;
}

/* It may have been erased, but one absent seat must not block it for ever. */
static int founder_awaits_seats(const struct qres_committee *member) {
    return committee_is_chained(member) &&
           has_lasted(member, member->step.index, YOUNG_US) &&
           !has_lasted(member, member->connected_steps, PATIENCE_US);
}

int qres_committee_is_replaced(const struct qres_committee *member,
                               const struct committee_peer *peer) {
    const struct committee_route *routes = committee_view(member, AREA_ROUTES);
    uint32_t seat = qres_committee_seat_of(member, peer);

    return committee_is_chained(member) && seat != UINT32_MAX &&
           routes[seat].holder > peer->number &&
           !qres_committee_is_revoked(member, routes[seat].holder);
}

static int holds_other_vote(const struct qres_committee *member,
                            const struct committee_peer *peer) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    uint32_t seat = qres_committee_seat_of(member, peer);

    return seat != UINT32_MAX && seat != qres_committee_seat_of(member, self) &&
           !qres_committee_is_replaced(member, peer) &&
           (member->height == 0 || committee_is_trusting(member) ||
            qres_committee_rank(member, peer, member->step.index) != RANK_NONE);
}

static struct roll_call call_roll(const struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const uint8_t *result = committee_view(member, AREA_RESULT);
    struct roll_call count = {0};

    for (uint32_t i = 1; i < member->peer_count; i++) {
        const struct committee_peer *peer = &peers[i];

        if (qres_committee_is_revoked(member, peer->number)) {
            continue;
        }
        count.ahead += peer->is_ahead;
        if (peer->was_level && holds_other_vote(member, peer)) {
            count.level++;
            count.veterans +=
                is_founder(member, peer) ||
                qres_committee_lists(member, result, peer->number);
        }
    }
    return count;
}

int qres_committee_inherits_vote(const struct qres_committee *member,
                                 const struct committee_peer *voter) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);

    if (voter->number > self->number ||
        qres_committee_seat_of(member, voter) !=
            qres_committee_seat_of(member, self)) {
        return 0;
    }
    /* With f + 1 veterans, a genuine result has enough witnesses. */
    return member->height == 0 ||
           (!committee_has_voted(member) &&
            call_roll(member).veterans <= member->config.training.faults);
}

enum committee_handover
qres_committee_handover(const struct qres_committee *member) {
    const struct qres_committee_config *config = &member->config;
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    int is_new = !is_founder(member, self) || member->has_lost_state;
    uint32_t quorum = qres_training_quorum(&config->training, &config->policy);
    uint32_t voters = committee_is_trusting(member)
                          ? config->policy.fleet
                          : committee_ranks(&config->training);
    struct roll_call count;

    if (qres_committee_is_replaced(member, self)) {
        return HANDOVER_REPLACED;
    }
    if (member->height != 0 && (!is_new || committee_has_voted(member))) {
        return HANDOVER_DONE;
    }
    count = call_roll(member);
    if (member->height != 0) {
        return count.veterans > voters - quorum || count.level + 1 >= voters
                   ? HANDOVER_DONE
                   : HANDOVER_SEATS;
    }
    if (count.ahead > config->training.faults || member->has_seen_quorum) {
        return HANDOVER_MODEL;
    }
    if (!is_new && !founder_awaits_seats(member)) {
        return HANDOVER_DONE;
    }
    if (count.level + 1 < config->policy.fleet &&
        count.level + 1 < FIRST_STEP_SEATS_MAX) {
        return is_new ? HANDOVER_SEATS : HANDOVER_FIRST;
    }
    return is_new && count.veterans == 0 ? HANDOVER_MODEL : HANDOVER_DONE;
}
