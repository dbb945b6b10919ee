/*
 * committee_fetch.c: announces, fetches and verifies certified results.
 *
 * Module: swarm. Spec: spec/committee.md 3 and 5.
 *
 * One result is fetched at a time. A source that stalls or sends an invalid
 * result gets strikes, and any peer with fewer replaces it.
 */
#include "committee_groups.h"

enum {
    FETCH_TRIES = 14,
    FETCH_RESULTS_MAX = 32, /* within which a source should deliver a model */
    FETCH_STALLED_TRIES = 6,
    STRIKES_DOUBTFUL = 2,
    STRIKES_CARRY = 4, /* forgiven, because another source would start again */
    STRIKES_INVALID = 16
};

static void abandon_download(struct qres_committee *member, unsigned strikes) {
    struct committee_peer *source =
        qres_committee_find(member, member->download.source);

    member->download_height = 0;
    if (source != NULL) {
        unsigned sum = source->strikes + strikes;

        source->strikes = (uint8_t)(sum < UINT8_MAX ? sum : UINT8_MAX);
        source->step.has_failed |= strikes == STRIKES_INVALID;
    }
}

static int is_downloaded(const struct qres_committee *member) {
    return member->download.size != 0 &&
           member->download.window.held == member->download.size;
}

/* Continues with the source's next result. Returns 0 if it is too slow. */
static int follow_source(struct qres_committee *member, uint32_t height) {
    size_t gained = qres_committee_carry_over(member) / sizeof(int32_t);

    member->download_height = height;
    return gained * FETCH_RESULTS_MAX >=
           committee_coefficients(&member->config.training);
}

static void start_download(struct qres_committee *member,
                           const struct committee_peer *source,
                           uint32_t height) {
    member->download = (struct committee_transfer){.from = source->address,
                                                   .source = source->number};
    qres_committee_restart_download(member);
    member->download_height = height;
    member->is_download_doubtful = source->strikes >= STRIKES_DOUBTFUL;
    member->is_download_candidate = 0;
}

/*
 * A faulty source could send each piece just before it counts as stalled. The
 * required half delta per step halves with each strike of the alternative
 * source, because the member's own link may be the slow one.
 */
static int is_trickling(const struct qres_committee *member,
                        const struct committee_peer *alternative) {
    const struct committee_transfer *download = &member->download;
    uint32_t required =
        qres_training_coefficients(&member->config.training) / 2;
    uint32_t held = download->window.held;

    if (committee_is_trusting(member) || download->steps < 2 ||
        alternative->number == download->source ||
        alternative->strikes >= STRIKES_INVALID) {
        return 0;
    }
    if (committee_has_payloads(member)) {
        return download->steps >> alternative->strikes >= 2;
    }
    if (member->carry.parent == 0 && held > member->carry.size) {
        held -= member->carry.size;
    }
    return held / (download->steps - 1u) < required >> alternative->strikes;
}

static int replaces_source(struct qres_committee *member,
                           const struct committee_message *message) {
    const struct committee_peer *source =
        qres_committee_find(member, member->download.source);
    unsigned margin = member->carry.size != 0 ? STRIKES_CARRY : 0;

    if (source == message->peer) {
        return message->height > member->download_height &&
               (!is_downloaded(member) || committee_has_payloads(member));
    }
    return source == NULL ||
           message->peer->strikes + margin < source->strikes ||
           member->download.retry.tries >= FETCH_STALLED_TRIES ||
           is_trickling(member, message->peer);
}

void qres_committee_on_height(struct qres_committee *member,
                              const struct committee_message *message) {
    const struct committee_peer *peer = message->peer;

    if (message->height == member->download_height &&
        committee_may_show_candidate(member, message)) {
        member->is_download_candidate = 0;
    }
    if (!peer->is_ahead && is_trickling(member, peer)) {
        member->is_download_doubtful = 1;
    }
    if (!committee_is_newer(member, message->depth, message->height) ||
        !qres_committee_may_follow(member, message) || peer->step.has_failed) {
        return;
    }
    if (member->download_height != 0 && !member->is_download_candidate) {
        if (!replaces_source(member, message) ||
            (peer->number == member->download.source &&
             follow_source(member, message->height))) {
            return;
        }
        abandon_download(member, 1);
    }
    start_download(member, peer, message->height);
}

void qres_committee_fetch_candidate(struct qres_committee *member,
                                    const struct committee_peer *peer,
                                    uint32_t height) {
    const struct committee_peer *source =
        qres_committee_find(member, member->download.source);

    if (member->download_height == 0 ||
        (member->is_download_candidate &&
         (member->download_height != height ||
          (source != NULL && source->cannot_serve && !peer->cannot_serve) ||
          member->download.retry.tries >= FETCH_STALLED_TRIES))) {
        start_download(member, peer, height);
        member->is_download_candidate = 1;
    }
}

void qres_committee_announce(struct qres_committee *member, int is_proposer) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const struct committee_step *step = &member->step;
    unsigned shares = committee_ranks(&member->config.training) - 1;

    if (step->rank == RANK_NONE ||
        (!is_proposer && member->height != step->index + 1)) {
        return;
    }
    for (uint32_t i = 1; i < member->peer_count; i++) {
        const struct committee_peer *peer = &peers[i];

        if (peer->heard == step->index + 1 &&
            (shares == 0 ||
                     qres_committee_rank(member, peer, step->index) != RANK_NONE
                 ? is_proposer
                 : 1 + peer->number % shares == step->rank)) {
            qres_committee_send_status(member, &peer->address);
        }
    }
}

/* Returns the step that the certificates of a result's voters must cover. */
static uint32_t covered_step(const struct qres_committee *member,
                             const uint8_t *result) {
    return qres_load32(result) - 1 -
           committee_lead(member, qres_committee_depth_of(member, result) - 1);
}

/* Returns the number of voters whose certificate it had to request. */
static uint16_t request_voters(struct qres_committee *member,
                               const uint8_t *result) {
    const uint8_t *vote =
        result + qres_committee_layout_of(member, result).votes;
    uint32_t step = covered_step(member, result);
    uint16_t requests = 0;

    for (unsigned i = 0; i < committee_quorum(&member->config.training);
         i++, vote += COMMITTEE_VOTE_SIZE) {
        if (qres_committee_find_valid(member, qres_load32(vote), step) ==
            NULL) {
            qres_committee_send_get(member, &member->download.from,
                                    OBJECT_CERTIFICATE, qres_load32(vote), 0);
            requests++;
        }
    }
    return requests;
}

static void add_witness(struct qres_committee *member, uint32_t number) {
    struct committee_route *routes = committee_area(member, AREA_ROUTES);
    const struct committee_peer *peer = qres_committee_find(member, number);
    uint32_t seat =
        peer == NULL ? UINT32_MAX : qres_committee_seat_of(member, peer);

    if (seat != UINT32_MAX && !qres_committee_is_revoked(member, number)) {
        routes[seat].is_witness = 1;
    }
}

/*
 * Revoked keys may be stolen, so f + 1 current seat holders must have signed
 * the result or have served it. The sources of one result add up.
 */
static int has_witnesses(struct qres_committee *member, const uint8_t *result,
                         const uint8_t digest[QRES_BLAKE3_SIZE]) {
    const struct qres_training *training = &member->config.training;
    const uint8_t *votes =
        result + qres_committee_layout_of(member, result).votes;
    struct committee_route *routes = committee_area(member, AREA_ROUTES);
    unsigned count = 0;

    if (memcmp(member->witnessed, digest, QRES_BLAKE3_SIZE) != 0) {
        memcpy(member->witnessed, digest, QRES_BLAKE3_SIZE);
        for (uint32_t i = 0; i < member->config.policy.fleet; i++) {
            routes[i].is_witness = 0;
        }
    }
    add_witness(member, member->download.source);
    for (size_t i = 0; i < committee_quorum(training); i++) {
        add_witness(member, qres_load32(votes + i * COMMITTEE_VOTE_SIZE));
    }
    for (uint32_t i = 0; i < member->config.policy.fleet; i++) {
        count += routes[i].is_witness;
    }
    return count > training->faults;
}

static int has_quorum(struct qres_committee *member, const uint8_t *result) {
    const struct qres_training *training = &member->config.training;
    const struct qres_signer *signer = &member->config.signer;
    const uint8_t *vote =
        result + qres_committee_layout_of(member, result).votes;
    uint32_t step = qres_load32(result) - 1;
    uint8_t digest[QRES_BLAKE3_SIZE];
    uint8_t text[COMMITTEE_SIGNED_SIZE];
    uint32_t ranks = 0;
    int needs_witnesses = !committee_is_trusting(member);

    qres_committee_digest(member, result, digest);
    qres_committee_vote_text(digest, text);
    for (unsigned i = 0; i < committee_quorum(training);
         i++, vote += COMMITTEE_VOTE_SIZE) {
        const struct committee_peer *voter = qres_committee_find_valid(
            member, qres_load32(vote), covered_step(member, result));
        unsigned rank = voter == NULL
                            ? RANK_NONE
                            : qres_committee_rank(member, voter, step);

        /* The leader of an early step depends on its parent. */
        if (voter != NULL && committee_has_early_steps(member)) {
            rank = qres_committee_seat_of(member, voter) != UINT32_MAX
                       ? 0
                       : RANK_NONE;
        }
        if (rank == RANK_NONE || (ranks >> rank & 1) != 0 ||
            !signer->verify(signer->context, voter->certificate.key, text,
                            sizeof text, vote + 4)) {
            return 0;
        }
        ranks |= UINT32_C(1) << rank;
        needs_witnesses &= !qres_committee_inherits_vote(member, voter);
    }
    member->has_seen_quorum |= (uint8_t)needs_witnesses;
    return !needs_witnesses || has_witnesses(member, result, digest);
}

/* Returns 0 if the complete download is invalid. */
static int check_download(struct qres_committee *member) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    struct committee_transfer *download = &member->download;
    uint8_t *result = committee_area(member, AREA_DOWNLOAD);
    struct committee_peer *source;
    struct committee_layout at;
    uint8_t had_seen_quorum = member->has_seen_quorum;

    if (!qres_committee_is_well_formed(member, result, download->size) ||
        qres_load32(result) != member->download_height ||
        !committee_is_newer(member, qres_committee_depth_of(member, result),
                            member->download_height)) {
        return 0;
    }
    download->requests = request_voters(member, result);
    if (download->requests != 0) {
        return 1;
    }
    at = qres_committee_layout_of(member, result);
    if (download->size == at.delta) { /* an evaluation repeats that field */
        memcpy(result + at.delta, qres_committee_own_delta(member),
               at.coefficients - at.delta);
    }
    if (download->size != at.end) {
        qres_committee_derive(member, result);
    }
    if (!has_quorum(member, result)) {
        return 0;
    }
    source = qres_committee_find(member, download->source);
    if (committee_has_payloads(member)) {
        enum payload_state state = qres_committee_fetch_model(member, result);

        if (source != NULL && member->is_download_candidate &&
            state != PAYLOAD_ARRIVING) {
            source->cannot_serve = state == PAYLOAD_STALLED;
        }
        if (state != PAYLOAD_READY) {
            /* A result whose model is withheld must not make it abstain. */
            member->has_seen_quorum = had_seen_quorum;
            return state != PAYLOAD_INVALID;
        }
    }
    if (source != NULL && source->strikes != 0) {
        source->strikes--;
    }
    if (member->is_download_candidate) {
        member->download_height = 0;
        qres_committee_hold(member, result);
        return 1;
    }
    member->has_lost_state |=
        member->height == 0 &&
        (member->submitted_height == 0 ||
         member->submitted_height > member->download_height) &&
        qres_committee_lists(member, result, self->number);
    qres_committee_adopt(member, result);
    qres_committee_announce(member, 0);
    if (committee_has_payloads(member)) { /* the source may be holding steps */
        qres_committee_send_status(member, &download->from);
    }
    return 1;
}

static void judge_candidate_source(struct qres_committee *member) {
    const struct committee_transfer *download = &member->download;
    struct committee_peer *source =
        qres_committee_find(member, download->source);

    if (source == NULL) {
        return;
    }
    if (download->window.held == 0) {
        source->cannot_serve |= download->retry.tries >= FETCH_STALLED_TRIES;
    } else if (!committee_has_payloads(member)) { /* else its model decides */
        source->cannot_serve = 0;
    }
}

void qres_committee_run_fetch(struct qres_committee *member) {
    struct committee_transfer *download = &member->download;
    unsigned gap = download->retry.tries == 0
                       ? qres_committee_patience(&member->download_batch)
                       : 2u << download->retry.tries / 5;

    if (member->download_height == 0 ||
        !qres_committee_try(member, &download->retry, gap + member->backlog)) {
        return;
    }
    if (member->is_download_candidate) {
        judge_candidate_source(member);
    }
    if (download->retry.tries > FETCH_TRIES) {
        abandon_download(member, 1);
    } else if (!is_downloaded(member)) {
        qres_committee_request_pieces(member);
    } else if (!check_download(member)) {
        member->rejected++;
        abandon_download(member, STRIKES_INVALID);
    }
}
