/*
 * committee_payloads.c: waits for the payloads that updates and results name.
 *
 * Module: swarm. Spec: spec/exact_steps.md 4.
 */
#include "committee_groups.h"

enum {
    KEEP_ALIVE_UNITS = 2,
    UPLOAD_CHECK_UNITS = 8 /* between looks for a stalled upload */
};

void qres_committee_set_payloads(struct qres_committee *member,
                                 const struct committee_payload_port *port) {
    QRES_ASSERT(committee_has_payloads(member));
    committee_payloads(member)->port = *port;
}

void qres_committee_wake_fetch(struct qres_committee *member) {
    if (committee_payloads(member)->is_fetching) {
        member->download.retry.due_us = 0;
    }
    member->due_us = 0;
}

const uint8_t *
qres_committee_candidate_id(const struct qres_committee *member) {
    const uint8_t *candidate = committee_view(member, AREA_CANDIDATE);
    int is_voting = member->step.ballot >= BALLOT_STORING &&
                    !committee_is_certified(member);

    return member->accepted.height != 0 || is_voting
               ? candidate + qres_committee_layout_of(member, candidate).delta
               : NULL;
}

/* ---- updates ------------------------------------------------------------- */

static void poll_change(struct qres_committee *member,
                        struct committee_peer *peer) {
    const struct committee_payload_port *port =
        &committee_payloads(member)->port;
    struct committee_transfer *proposal = &member->step.proposal;
    enum payload_state state = port->fetch_change(
        port->context, peer->number,
        qres_committee_signed_update(member, peer) + 2,
        peer->step.is_wanted ? &proposal->from : &peer->address);

    if (state == PAYLOAD_INVALID && peer->step.is_uploading &&
        committee_has_groups(member)) {
        qres_committee_note_fault(member, GROUP_FAULT_UPLOAD, peer->number);
    }
    peer->step.is_uploading = state == PAYLOAD_ARRIVING;
    if (state == PAYLOAD_READY) {
        peer->step.lacks_payload = 0;
        peer->step.is_timely |=
            !peer->step.is_wanted &&
            member->now_us < qres_committee_time(member, PHASE_TIMELY);
        member->step.updates++;
    }
    if (peer->step.is_wanted && state == PAYLOAD_READY) {
        proposal->retry.due_us = 0;
    }
    if (peer->step.is_wanted && state == PAYLOAD_ARRIVING) {
        proposal->retry.tries = 0;
    }
}

void qres_committee_run_payloads(struct qres_committee *member) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);

    if (committee_payloads(member)->port.fetch_change == NULL ||
        committee_is_certified(member) ||
        member->step.ballot >= BALLOT_STORING) {
        return;
    }
    for (uint32_t i = 1; i < member->peer_count; i++) {
        if (peers[i].step.lacks_payload) {
            poll_change(member, &peers[i]);
        }
        if (peers[i].step.is_uploading) {
            (void)qres_committee_is_due(
                member, member->now_us + UPLOAD_CHECK_UNITS *
                                             qres_committee_unit_us(member));
        }
    }
}

int qres_committee_combine_payloads(struct qres_committee *member,
                                    const uint16_t *counted,
                                    const uint32_t *examples, size_t count,
                                    uint8_t *id) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct committee_payloads *payloads = committee_payloads(member);

    for (size_t i = 0; i < count; i++) {
        const struct committee_peer *peer = &peers[counted[i]];

        payloads->terms[i] =
            (struct payload_term){peer->number, examples[i], 0};
        if (committee_has_groups(member)) {
            payloads->terms[i].group = committee_mate(member, peer)->first;
        }
    }
    return payloads->port.combine(payloads->port.context, payloads->terms,
                                  count, id);
}

/* ---- results ------------------------------------------------------------- */

enum payload_state qres_committee_fetch_model(struct qres_committee *member,
                                              const uint8_t *result) {
    struct committee_payloads *payloads = committee_payloads(member);
    struct committee_transfer *download = &member->download;
    enum payload_state state = PAYLOAD_STALLED;

    if (payloads->port.fetch_model != NULL) {
        state = payloads->port.fetch_model(
            payloads->port.context,
            result + qres_committee_layout_of(member, result).delta,
            qres_load32(result + RESULT_AT_PARENT) == member->height,
            &download->from);
    }
    payloads->is_fetching = state <= PAYLOAD_ARRIVING;
    if (state == PAYLOAD_ARRIVING) {
        payloads->progress++;
        download->retry = (struct committee_retry){
            .due_us = member->now_us +
                      KEEP_ALIVE_UNITS * qres_committee_unit_us(member)};
        (void)qres_committee_is_due(member, download->retry.due_us);
        qres_committee_send_get(member, &download->from, OBJECT_RESULT,
                                member->download_height, UINT32_MAX);
    }
    return state;
}
