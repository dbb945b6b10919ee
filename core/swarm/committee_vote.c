/*
 * committee_vote.c: an aggregator's proposals and its vote.
 *
 * Module: swarm. Spec: spec/committee.md 2.2 and 2.3.
 */
#include "committee_state.h"

enum { EXAMINE_REQUESTS_MAX = 16, EXAMINE_TRIES = 10, PROPOSE_TRIES = 12 };

static uint64_t proposal_time(const struct qres_committee *member,
                              unsigned rank) {
    unsigned span = PHASE_PROPOSE_LAST - PHASE_PROPOSE;
    unsigned faults = member->config.training.faults;

    return qres_committee_time(
        member, PHASE_PROPOSE + (faults == 0 ? 0 : span * rank / faults));
}

static uint8_t *proposal_entry(struct qres_committee *member, size_t index) {
    uint8_t *proposal = committee_area(member, AREA_PROPOSAL);

    return proposal + PROPOSAL_HEADER_SIZE + index * PROPOSAL_ENTRY_SIZE;
}

/* The digest depends on the update, so an author cannot prepare a collision. */
static uint32_t update_id(const struct qres_committee *member,
                          const uint8_t *update) {
    size_t size = committee_update_size(&member->config);
    const struct qres_part parts[] = {
        {committee_view(member, AREA_PROPOSAL), QRES_BLAKE3_SIZE},
        {update + size - QRES_SIGNATURE_SIZE, QRES_SIGNATURE_SIZE}};
    uint8_t hash[QRES_BLAKE3_SIZE];

    qres_blake3_short(parts, 2, hash);
    return qres_load32(hash);
}

/* ---- the vote ------------------------------------------------------------ */

int qres_committee_may_vote(const struct qres_committee *member) {
    return qres_committee_is_unvoted(member) &&
           qres_committee_handover(member) == HANDOVER_DONE;
}

void qres_committee_store_vote(struct qres_committee *member) {
    const struct qres_committee_port *port = &member->config.port;

    QRES_ASSERT(qres_committee_may_vote(member));
    member->step.ballot = BALLOT_STORING;
    qres_committee_mark_voted(member);
    port->store(port->context, member->next_vote);
}

static void send_vote(struct qres_committee *member,
                      const struct qres_address *to) {
    memcpy(qres_committee_body(member), member->step.vote, QRES_SIGNATURE_SIZE);
    qres_committee_send(member, to, COMMITTEE_VOTE, QRES_SIGNATURE_SIZE);
}

static void count_vote(struct qres_committee *member, unsigned rank,
                       uint32_t number, const uint8_t *signature) {
    const struct qres_training *training = &member->config.training;
    struct committee_step *step = &member->step;
    uint8_t *candidate = committee_area(member, AREA_CANDIDATE);
    uint8_t *vote = candidate +
                    qres_committee_layout_of(member, candidate).votes +
                    (size_t)step->votes * COMMITTEE_VOTE_SIZE;

    QRES_ASSERT(step->votes < committee_quorum(training));
    committee_rank_at(member, rank)->has_voted = 1;
    qres_store32(vote, number);
    memcpy(vote + 4, signature, QRES_SIGNATURE_SIZE);
    if (++step->votes < committee_quorum(training)) {
        return;
    }
    qres_committee_adopt(member, candidate);
    qres_committee_announce(member, 1);
}

static void cast_vote(struct qres_committee *member) {
    const struct qres_signer *signer = &member->config.signer;
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    struct committee_step *step = &member->step;
    uint8_t text[COMMITTEE_SIGNED_SIZE];

    qres_committee_vote_text(committee_view(member, AREA_PROPOSAL), text);
    signer->sign(signer->context, text, sizeof text, step->vote);
    step->ballot = BALLOT_CAST;
    if (step->proposer != step->rank) {
        send_vote(member, &step->proposal.from);
    }
    count_vote(member, step->rank, self->number, step->vote);
}

void qres_committee_on_vote(struct qres_committee *member,
                            const struct committee_message *message) {
    const struct qres_signer *signer = &member->config.signer;
    const struct committee_peer *peer = message->peer;
    struct committee_step *step = &member->step;
    unsigned rank = qres_committee_rank(member, peer, step->index);
    uint8_t text[COMMITTEE_SIGNED_SIZE];

    if (!message->is_same_step || step->ballot < BALLOT_STORING ||
        committee_is_trusting(member) || committee_is_certified(member) ||
        rank == RANK_NONE || rank == step->rank ||
        committee_rank_at(member, rank)->has_voted) {
        return;
    }
    committee_rank_at(member, rank)->has_voted = 1;
    if (message->size == 0) {
        return;
    }
    qres_committee_vote_text(committee_view(member, AREA_PROPOSAL), text);
    if (qres_committee_find_valid(member, peer->number, step->index) != NULL &&
        signer->verify(signer->context, peer->certificate.key, text,
                       sizeof text, message->body)) {
        count_vote(member, rank, peer->number, message->body);
    } else {
        member->rejected++;
    }
}

/* ---- examining a proposal ------------------------------------------------ */

/* Whether the member holds another update of the peer than an entry lists. */
static int is_other_update(struct qres_committee *member,
                           const struct committee_peer *peer, size_t index) {
    const uint8_t *update = qres_committee_signed_update(member, peer);

    return update != NULL && update_id(member, update) !=
                                 qres_load32(proposal_entry(member, index) + 4);
}

static int is_acceptable_list(struct qres_committee *member, size_t count) {
    const struct qres_training *training = &member->config.training;
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    uint32_t previous = 0;
    size_t timely = 0;
    size_t listed = 0;

    for (size_t i = 0; i < count; i++) {
        uint32_t number = qres_load32(proposal_entry(member, i));
        const struct committee_peer *peer = qres_committee_find(member, number);

        if (number <= previous || qres_committee_is_revoked(member, number)) {
            return 0;
        }
        previous = number;
        listed += peer != NULL && peer->step.is_timely &&
                  !is_other_update(member, peer, i);
    }
    for (uint32_t i = 0; i < member->peer_count; i++) {
        timely += peers[i].step.is_timely;
    }
    return count >= committee_quorum(training) &&
           timely - listed <= training->faults + timely / 8;
}

/* Until the proposer responds, a repeated request is for one piece only. */
static void request_update(struct qres_committee *member,
                           const struct committee_peer *author) {
    struct committee_transfer *transfer = &member->step.proposal;
    size_t room = qres_committee_piece_size(member, COMMITTEE_PIECE, SIZE_MAX);
    size_t offset = author->step.update.held;
    uint64_t pieces = qres_committee_missing(
        &author->step.update, room, committee_update_size(&member->config),
        transfer->retry.tries > 1 ? 1 : WINDOW_PIECES);

    for (; pieces != 0; pieces >>= 1, offset += room) {
        if ((pieces & 1) != 0) {
            transfer->requests++;
            qres_committee_send_get(member, &transfer->from, OBJECT_UPDATE,
                                    author->number, offset);
        }
    }
}

/*
 * Enters a listed update in AREA_ORDER, or requests what is missing. Returns 0
 * if the proposer has supplied another update than it listed.
 */
static int gather_update(struct qres_committee *member, size_t index) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct committee_transfer *transfer = &member->step.proposal;
    uint16_t *order = committee_area(member, AREA_ORDER);
    uint32_t number = qres_load32(proposal_entry(member, index));
    struct committee_peer *peer =
        qres_committee_find_valid(member, number, member->step.index);
    const uint8_t *update;

    if (peer == NULL) {
        transfer->requests++;
        qres_committee_send_get(member, &transfer->from, OBJECT_CERTIFICATE,
                                number, 0);
        return 1;
    }
    update = qres_committee_signed_update(member, peer);
    if (update != NULL && !is_other_update(member, peer, index)) {
        order[index] = (uint16_t)(peer - peers);
        if (peer->step.lacks_payload) {
            peer->step.is_wanted = 1;
            transfer->requests++;
        }
        return 1;
    }
    if (update != NULL && peer->step.is_wanted) {
        return 0;
    }
    if (!peer->step.is_wanted) {
        member->step.updates =
            (uint16_t)(member->step.updates -
                       (qres_committee_update(member, peer) != NULL));
        peer->step.lacks_payload = 0;
        peer->step.is_uploading = 0;
        peer->step.is_wanted = 1;
        peer->step.update = (struct committee_window){0};
    }
    request_update(member, peer);
    return 1;
}

/* Returns 0 if the complete proposal is to be refused. */
static int check_proposal(struct qres_committee *member) {
    struct committee_transfer *transfer = &member->step.proposal;
    const uint8_t *proposal = committee_view(member, AREA_PROPOSAL);
    uint32_t parent = qres_load32(proposal + QRES_BLAKE3_SIZE);
    size_t count =
        ((size_t)transfer->size - PROPOSAL_HEADER_SIZE) / PROPOSAL_ENTRY_SIZE;
    uint8_t digest[QRES_BLAKE3_SIZE];

    if ((parent < member->height && member->download_height == 0) ||
        !qres_committee_may_vote(member) ||
        !is_acceptable_list(member, count)) {
        return 0;
    }
    transfer->requests = 0;
    for (size_t i = 0; i < count && transfer->requests < EXAMINE_REQUESTS_MAX;
         i++) {
        if (!gather_update(member, i)) {
            return 0;
        }
    }
    if (transfer->requests != 0 || parent != member->height) {
        return 1;
    }
    if (!qres_committee_compute(member, count, digest) ||
        memcmp(digest, proposal, sizeof digest) != 0) {
        member->rejected++;
        return 0;
    }
    qres_committee_store_vote(member);
    return 1;
}

static void examine_proposal(struct qres_committee *member) {
    struct committee_transfer *transfer = &member->step.proposal;

    if (transfer->retry.tries >= EXAMINE_TRIES ||
        !qres_committee_try(member, &transfer->retry,
                            1 + transfer->retry.tries / 3)) {
        return;
    }
    if (transfer->window.held < transfer->size) {
        qres_committee_send_get(member, &transfer->from, OBJECT_PROPOSAL, 0,
                                transfer->window.held);
    } else if (!check_proposal(member)) {
        member->step.ballot = BALLOT_REFUSED;
        qres_committee_send(member, &transfer->from, COMMITTEE_VOTE, 0);
    }
}

static void open_ballot(struct qres_committee *member,
                        const struct committee_peer *proposer, unsigned rank) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);
    struct committee_step *step = &member->step;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        peers[i].step.is_wanted = 0;
    }
    step->proposal = (struct committee_transfer){.from = proposer->address,
                                                 .source = proposer->number};
    step->proposer = (uint8_t)rank;
    step->ballot = BALLOT_EXAMINING;
}

/* Responds to a first piece that changes nothing. STATUS means "not yet". */
static void answer_proposer(struct qres_committee *member,
                            const struct qres_address *to, unsigned rank,
                            const uint8_t *digest) {
    const struct committee_step *step = &member->step;
    int is_chosen = step->ballot >= BALLOT_STORING &&
                    memcmp(digest, committee_view(member, AREA_PROPOSAL),
                           QRES_BLAKE3_SIZE) == 0;

    if (is_chosen && step->ballot == BALLOT_CAST) {
        send_vote(member, to);
    } else if ((!is_chosen && !qres_committee_may_vote(member)) ||
               (step->ballot == BALLOT_REFUSED && rank == step->proposer)) {
        qres_committee_send(member, to, COMMITTEE_VOTE, 0);
    } else {
        qres_committee_send_status(member, to);
    }
}

void qres_committee_on_proposal(struct qres_committee *member,
                                const struct committee_message *message,
                                const struct committee_piece *piece) {
    const struct committee_peer *peer = message->peer;
    struct committee_step *step = &member->step;
    unsigned rank = qres_committee_rank(member, peer, step->index);
    size_t size_max = PROPOSAL_HEADER_SIZE +
                      (size_t)member->config.capacity * PROPOSAL_ENTRY_SIZE;

    if (!message->is_same_step || step->rank == RANK_NONE ||
        rank > member->config.training.faults || rank == step->rank ||
        committee_is_certified(member) || piece->total > size_max ||
        piece->total < PROPOSAL_HEADER_SIZE ||
        (piece->total - PROPOSAL_HEADER_SIZE) % PROPOSAL_ENTRY_SIZE != 0) {
        qres_committee_send_status(member, &peer->address);
        return;
    }
    if (piece->offset == 0 && qres_committee_may_vote(member) &&
        (step->ballot == BALLOT_NONE || rank > step->proposer) &&
        member->now_us >= (rank == 0 ? qres_committee_time(member, PHASE_TIMELY)
                                     : proposal_time(member, rank))) {
        open_ballot(member, peer, rank);
    }
    if (step->ballot == BALLOT_EXAMINING &&
        step->proposal.source == peer->number &&
        qres_committee_append(member, &step->proposal, piece,
                              committee_area(member, AREA_PROPOSAL),
                              size_max)) {
        return;
    }
    if (piece->offset == 0) {
        answer_proposer(member, &peer->address, rank, piece->bytes);
    }
}

/* ---- proposing ----------------------------------------------------------- */

size_t qres_committee_sort_authors(struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    uint16_t *order = committee_area(member, AREA_ORDER);
    size_t count = 0;

    for (uint32_t i = 0;
         i < member->peer_count && count < member->config.capacity; i++) {
        size_t at = count;

        if (qres_committee_update(member, &peers[i]) == NULL ||

            qres_committee_is_revoked(member, peers[i].number)) {
            continue;
        }
        for (; at > 0 && peers[order[at - 1]].number > peers[i].number; at--) {
            order[at] = order[at - 1];
        }
        order[at] = (uint16_t)i;
        count++;
    }
    return count;
}

static void make_proposal(struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const uint16_t *order = committee_view(member, AREA_ORDER);
    uint8_t *proposal = committee_area(member, AREA_PROPOSAL);
    size_t count = qres_committee_sort_authors(member);

    if (count < committee_quorum(&member->config.training) ||
        !qres_committee_compute(member, count, proposal)) {
        return;
    }
    qres_store32(proposal + QRES_BLAKE3_SIZE, member->height);
    for (size_t i = 0; i < count; i++) {
        const struct committee_peer *peer = &peers[order[i]];
        const uint8_t *update = qres_committee_update(member, peer);

        qres_store32(proposal_entry(member, i), peer->number);
        qres_store32(proposal_entry(member, i) + 4, update_id(member, update));
    }
    member->step.proposal.size =
        (uint16_t)(PROPOSAL_HEADER_SIZE + count * PROPOSAL_ENTRY_SIZE);
    member->step.proposer = member->step.rank;
    qres_committee_store_vote(member);
}

static void request_votes(struct qres_committee *member) {
    struct committee_step *step = &member->step;
    const struct committee_piece piece = {
        .bytes = committee_view(member, AREA_PROPOSAL),
        .total = step->proposal.size,
        .object = OBJECT_PROPOSAL};

    if (step->propose.tries >= PROPOSE_TRIES ||
        !qres_committee_try(member, &step->propose,
                            step->propose.tries < 6 ? 2 : 4)) {
        return;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        if (i != step->rank && !committee_rank_at(member, i)->has_voted &&
            qres_committee_tries_max(member, i) != 0) {
            (void)qres_committee_send_piece(
                member, qres_committee_use(member, committee_route(member, i)),
                &piece);
        }
    }
}

void qres_committee_run_vote(struct qres_committee *member) {
    struct committee_step *step = &member->step;

    if (step->rank == RANK_NONE || committee_is_certified(member)) {
        return;
    }
    if (step->ballot == BALLOT_EXAMINING) {
        examine_proposal(member);
    }
    if (step->rank <= member->config.training.faults && !step->has_proposed &&
        qres_committee_is_due(member, proposal_time(member, step->rank)) &&
        (step->ballot >= BALLOT_STORING ||
         qres_committee_may_propose(member))) {
        step->has_proposed = 1;
        if (qres_committee_may_vote(member) &&
            !qres_committee_is_out_of_step(member)) {
            make_proposal(member);
        }
    }
    if (step->has_proposed && step->ballot >= BALLOT_STORING) {
        request_votes(member);
    }
    if (step->ballot == BALLOT_STORING &&
        member->stored_vote == member->next_vote) {
        cast_vote(member);
    }
}
