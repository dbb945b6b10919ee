/*
 * committee_clock.c: derives a member's step from a clock that may have been
 * wrong.
 *
 * Module: swarm. Spec: spec/committee.md 2.3 and 2.4.
 */
#include "committee_state.h"

enum {
    FUTURE_STEPS_MAX = 8,
    GAP_STEPS_MIN = QRES_TRAINING_MEMBERS_MAX, /* more than any rotation */
    STEP_CYCLE = 1 << 16 /* datagrams carry the step modulo this */
};

uint32_t qres_committee_clock_step(const struct qres_committee *member) {
    const struct qres_swarm_policy *policy = &member->config.policy;
    uint64_t step =
        member->now_us < policy->start_us
            ? 0
            : (member->now_us - policy->start_us) / policy->period_us;

    return step < UINT32_MAX ? (uint32_t)step : UINT32_MAX - 1;
}

static int is_far_ahead(uint32_t height, uint32_t step) {
    return height > (uint64_t)step + 1 + FUTURE_STEPS_MAX;
}

/* Returns the height that a result would have without early steps. */
static uint32_t clock_height(const struct qres_committee *member,
                             uint32_t height, uint32_t depth) {
    uint32_t lead = depth == 0 ? 0 : committee_lead(member, depth - 1);

    return lead < height ? height - lead : 0;
}

/* Returns the step, without its lead, of a member with such a result. */
static uint32_t period_after(const struct qres_committee *member,
                             uint32_t height) {
    uint32_t clock = qres_committee_clock_step(member);
    uint64_t step = (uint64_t)height - 1 - FUTURE_STEPS_MAX;

    if (!is_far_ahead(height, clock) || member->config.training.is_masked) {
        return clock;
    }
    step += (clock - step) % STEP_CYCLE;
    return step < UINT32_MAX ? (uint32_t)step : clock;
}

uint32_t qres_committee_current_step(const struct qres_committee *member) {
    uint64_t step = (uint64_t)committee_lead(member, member->depth) +
                    period_after(member, clock_height(member, member->height,
                                                      member->depth));

    return step < UINT32_MAX ? (uint32_t)step : UINT32_MAX - 1;
}

static int has_honest_skip_offer(const struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    unsigned count = 0;

    for (uint32_t i = 1; i < member->peer_count; i++) {
        count += peers[i].is_ahead && peers[i].offers_skip;
    }
    return count > member->config.training.faults;
}

/* Groups with different clocks would otherwise skip past each other forever. */
int qres_committee_may_follow(struct qres_committee *member,
                              const struct committee_message *message) {
    uint32_t height = clock_height(member, message->height, message->depth);
    int is_future = is_far_ahead(height, committee_period(member));

    message->peer->offers_skip =
        is_future && message->is_same_period &&
        !is_far_ahead(height, period_after(member, height));
    if (!is_future) {
        return height != 0;
    }
    return message->peer->offers_skip &&
           (committee_period(member) == qres_committee_clock_step(member) ||
            has_honest_skip_offer(member));
}

uint32_t qres_committee_epoch_of(const struct qres_committee *member,
                                 uint32_t step) {
    uint32_t clock = qres_committee_clock_step(member);

    return (is_far_ahead(step + 1, clock) ? clock : step) / QRES_EPOCH_ROUNDS;
}

void qres_committee_assume_lost_vote(struct qres_committee *member) {
    if (member->next_vote == 0 &&
        member->now_us > qres_committee_time(member, PHASE_CLOSE)) {
        member->next_vote = member->step.index + 1;
        member->lost_vote = member->next_vote;
    }
}

/* The lost vote may belong to the step of either clock, so both are skipped. */
void qres_committee_revise_lost_vote(struct qres_committee *member) {
    if (!committee_has_voted(member) &&
        is_far_ahead(member->next_vote, member->step.index)) {
        member->next_vote = member->step.index + 1;
    }
}

/* The ballots of a trusting swarm must ascend, so it uses no gap. */
int qres_committee_is_unvoted(const struct qres_committee *member) {
    uint32_t step = member->step.index;

    return step + 1 != member->lost_vote &&
           (step >= member->next_vote ||
            (step >= member->gap.first && step < member->gap.end &&
             is_far_ahead(member->next_vote, step) &&
             !committee_is_trusting(member)));
}

void qres_committee_mark_voted(struct qres_committee *member) {
    uint32_t step = member->step.index;
    uint32_t first = committee_has_voted(member) ? member->next_vote : 0;

    if (step < member->gap.end) {
        member->gap.first = step + 1;
    }
    if (step < member->next_vote) {
        return;
    }
    if (step - first >= GAP_STEPS_MIN) {
        member->gap.first = first;
        member->gap.end = step;
    }
    member->next_vote = step + 1;
}

int qres_committee_is_out_of_step(const struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    uint32_t step = member->step.index;
    unsigned count = 0;

    for (uint32_t i = 1; i < member->peer_count; i++) {
        count += peers[i].step.has_other_clock &&
                 qres_committee_rank(member, &peers[i], step) != RANK_NONE;
    }
    return count > member->config.training.faults;
}
