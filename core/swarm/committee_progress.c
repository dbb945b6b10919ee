/*
 * committee_progress.c: reads the facts that explain why a member waits.
 *
 * Module: swarm. Spec: spec/committee.md.
 */
#include "internal/committee_progress.h"

#include "committee_groups.h"

struct committee_progress
qres_committee_get_progress(const struct qres_committee *member) {
    uint32_t step = member->step.index;
    int is_in_gap = !committee_is_trusting(member) &&
                    step + 1 >= member->gap.first && step < member->gap.end;
    uint32_t held = member->download.window.held;

    if (committee_has_payloads(member)) {
        held += committee_payloads_view(member)->progress;
    }
    return (struct committee_progress){
        .download = {.height = member->is_download_candidate
                                   ? 0
                                   : member->download_height,
                     .source = member->download.source,
                     .held = held},
        .now_us = member->now_us,
        .clock_step = qres_committee_clock_step(member),
        .height = member->height,
        .next_vote = is_in_gap ? member->gap.first : member->next_vote};
}

enum committee_handover
qres_committee_get_handover(const struct qres_committee *member) {
    if (member->is_in_doubt && qres_committee_may_vote(member)) {
        return HANDOVER_DOUBT;
    }
    return (member->config.certificate.roles & QRES_ROLE_AGGREGATOR) != 0
               ? qres_committee_handover(member)
               : HANDOVER_DONE;
}

struct committee_seat_state
qres_committee_get_seat_state(const struct qres_committee *member,
                              uint32_t seat) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const struct committee_route *routes = committee_view(member, AREA_ROUTES);
    struct committee_seat_state state = {
        .holder = seat + 1,
        .is_voting = (uint8_t)committee_is_trusting(member)};

    QRES_ASSERT(seat < member->config.policy.fleet);
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        state.is_voting |= qres_committee_seat(&member->config.policy,
                                               member->step.index, i) == seat;
    }
    for (uint32_t i = 0; i < member->peer_count; i++) {
        if (peers[i].number > state.holder &&
            qres_committee_seat_of(member, &peers[i]) == seat) {
            state.holder = peers[i].number;
        }
    }
    state.is_silent = state.holder != peers[0].number &&
                      (routes[seat].silent_steps != 0 || !member->has_peer);
    return state;
}

struct committee_peer_state
qres_committee_get_peer_state(struct qres_committee *member, uint32_t number) {
    const struct committee_peer *peer = qres_committee_find(member, number);
    const uint8_t *update;
    unsigned activity;
    int is_self = peer == committee_view(member, AREA_PEERS);
    uint8_t is_revoked = (uint8_t)qres_committee_is_revoked(member, number);

    if (peer == NULL) {
        return (struct committee_peer_state){.is_revoked = is_revoked};
    }
    activity = is_self && committee_is_chained(member)
                   ? qres_committee_pace(member) & PACE_ACTIVITY_MASK
                   : peer->activity;
    update = is_self && committee_has_submission(member)
                 ? committee_view(member, AREA_SUBMISSION)
                 : qres_committee_update(member, peer);
    return (struct committee_peer_state){
        .abstains = update != NULL &&
                    committee_kind_of(member, update) != QRES_SUBMIT_CHANGE,
        .has_change = activity >= ACTIVITY_READY || peer->step.update.held != 0,
        .has_update = qres_committee_update(member, peer) != NULL,
        .is_revoked = is_revoked,
        .is_training = activity == ACTIVITY_TRAINING,
        .has_newer_result = peer->is_ahead,
        .is_late = (uint8_t)(is_self ? qres_committee_is_late(member)
                                     : peer->is_late)};
}
