/*
 * committee_clock.c: derives a member's step from a clock that may have been
 * wrong.
 *
 * Module: swarm. Spec: spec/committee.md 2.3 and 2.4.
 */
#include "committee_state.h"

enum {
    FUTURE_STEPS_MAX = 8,
    STEP_CYCLE = 1 << 16 /* datagrams carry the step modulo this */
};

/* Release 0.5 cannot skip steps, so a short wait is better than losing it. */
#define MIXED_WAIT_US UINT64_C(900000000)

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

uint32_t qres_committee_step_after(const struct qres_committee *member,
                                   uint32_t height) {
    uint32_t clock = qres_committee_clock_step(member);
    uint32_t lead = height - 1 - clock;
    uint64_t step = (uint64_t)height - 1 - FUTURE_STEPS_MAX;

    if (!is_far_ahead(height, clock) || member->config.training.is_masked ||
        (!committee_is_chained(member) &&
         lead <= MIXED_WAIT_US / member->config.policy.period_us)) {
        return clock;
    }
    step += (clock - step) % STEP_CYCLE;
    return step < UINT32_MAX ? (uint32_t)step : clock;
}

/* Groups with different clocks would otherwise skip past each other forever. */
int qres_committee_may_follow(const struct qres_committee *member,
                              const struct committee_message *message) {
    uint32_t step = message->is_same_step
                        ? qres_committee_step_after(member, message->height)
                        : 0;

    return message->height != 0 &&
           (!is_far_ahead(message->height, member->step.index) ||
            !is_far_ahead(message->height, step));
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
    int has_voted = member->config.next_vote != 0 || member->stored_vote != 0;

    if (!has_voted && is_far_ahead(member->next_vote, member->step.index)) {
        member->next_vote = member->step.index + 1;
    }
}
