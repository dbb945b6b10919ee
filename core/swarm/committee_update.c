/*
 * committee_update.c: sends a member's update, and collects those of others.
 *
 * Module: swarm. Spec: spec/committee.md 2.1.
 */
#include "committee_state.h"

#define UPDATE_CONTEXT "qres/1/committee-change"

static size_t update_offset(const struct qres_committee *member,
                            const struct committee_peer *peer) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);

    QRES_ASSERT(peer == peers || member->step.rank != RANK_NONE);
    return (size_t)(peer - peers) * committee_update_size(&member->config);
}

const uint8_t *qres_committee_update(const struct qres_committee *member,
                                     const struct committee_peer *peer) {
    const uint8_t *updates = committee_view(member, AREA_UPDATES);

    return peer->step.held == committee_update_size(&member->config)
               ? updates + update_offset(member, peer)
               : NULL;
}

void qres_committee_discard_updates(struct qres_committee *member) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);
    struct committee_step *step = &member->step;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        peers[i].step.held = 0;
        peers[i].step.is_timely = 0;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        struct committee_rank *rank = &step->ranks[i];

        *rank = (struct committee_rank){.seat = rank->seat,
                                        .has_voted = rank->has_voted};
    }
    step->updates = 0;
    step->has_update = 0;
}

static size_t unsigned_update_size(const struct qres_committee *member) {
    return committee_update_size(&member->config) - QRES_SIGNATURE_SIZE;
}

static void make_update_text(struct qres_committee *member, uint32_t author,
                             const uint8_t *update,
                             uint8_t text[COMMITTEE_SIGNED_SIZE]) {
    struct qres_blake3 *hash = &member->hash;
    uint8_t numbers[8];

    qres_store32(numbers, member->step.index);
    qres_store32(numbers + 4, author);
    qres_blake3_init(hash);
    qres_blake3_push(hash, member->config.policy.swarm, QRES_SWARM_ID_SIZE);
    qres_blake3_push(hash, numbers, sizeof numbers);
    if (committee_is_chained(member)) {
        qres_blake3_push(hash, member->digest, sizeof member->digest);
    }
    qres_blake3_push(hash, update, unsigned_update_size(member));
    memcpy(text, UPDATE_CONTEXT, sizeof UPDATE_CONTEXT - 1);
    qres_blake3_pull(hash, 0, text + sizeof UPDATE_CONTEXT - 1,
                     QRES_BLAKE3_SIZE);
}

/* ---- as a contributor ---------------------------------------------------- */

/* Whether an honest peer has a newer result, which may include the change. */
static int is_behind(const struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    unsigned count = 0;

    for (uint32_t i = 1; i < member->peer_count; i++) {
        count += peers[i].is_ahead && peers[i].heard - member->step.index <= 1;
    }
    return count > member->config.training.faults;
}

static int may_sign(const struct qres_committee *member) {
    const struct committee_step *step = &member->step;
    int is_joining = member->height == 0 && member->download_height != 0 &&
                     !member->is_download_doubtful;

    if (!committee_has_submission(member) || step->has_update ||
        step->may_have_signed || step->ballot != BALLOT_NONE ||
        member->now_us >= qres_committee_time(member, PHASE_CLOSE)) {
        return 0;
    }
    /* In another step, a group's mean could count twice. */
    if (member->config.training.is_masked) {
        return member->submitted_height == step->index + 1;
    }
    return member->has_peer && !is_joining && !is_behind(member);
}

static void sign_submission(struct qres_committee *member) {
    const struct qres_signer *signer = &member->config.signer;
    struct committee_peer *self = committee_area(member, AREA_PEERS);
    struct committee_step *step = &member->step;
    uint8_t *update = committee_area(member, AREA_UPDATES);
    size_t size = unsigned_update_size(member);
    uint8_t text[COMMITTEE_SIGNED_SIZE];

    member->outcome = QRES_OUTCOME_SENT;
    memcpy(update, committee_view(member, AREA_SUBMISSION), size);
    make_update_text(member, self->number, update, text);
    signer->sign(signer->context, text, sizeof text, update + size);
    self->step.held = (uint16_t)(size + QRES_SIGNATURE_SIZE);
    self->step.is_timely = 1;
    step->has_update = 1;
    if (step->rank != RANK_NONE) {
        step->ranks[step->rank].acknowledged = self->step.held;
        step->updates++;
    }
    if (member->submitted_height == 0 ||
        member->submitted_height > step->index) {
        member->submitted_height = step->index + 1;
    }
}

static void push_update(struct qres_committee *member, const uint8_t *update,
                        unsigned index) {
    struct committee_rank *rank = &member->step.ranks[index];
    size_t count = qres_committee_piece_size(
        member, COMMITTEE_PUSH,
        committee_update_size(&member->config) - rank->acknowledged);
    /* The pieces of a long update have to share the time. */
    unsigned gap = rank->acknowledged != 0 ? 1 + rank->push.tries / 2
                   : rank->push.tries < 4  ? 4
                                           : 8;
    uint8_t *body = qres_committee_body(member);

    if (count != 0 &&
        rank->push.tries < qres_committee_tries_max(member, index) &&
        qres_committee_try(member, &rank->push, gap)) {
        qres_store16(body, rank->acknowledged);
        memcpy(body + 2, update + rank->acknowledged, count);
        qres_committee_send(
            member, qres_committee_use(member, committee_route(member, index)),
            COMMITTEE_PUSH, 2 + count);
    }
}

void qres_committee_run_update(struct qres_committee *member) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    const struct committee_step *step = &member->step;
    const uint8_t *update;

    if (committee_is_certified(member)) {
        return;
    }
    if (may_sign(member) &&
        qres_committee_is_due(member,
                              qres_committee_time(member, PHASE_SEND))) {
        sign_submission(member);
    }
    update = qres_committee_update(member, self);
    if (!step->has_update || update == NULL) {
        return;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        push_update(member, update, i);
    }
}

void qres_committee_on_ack(struct qres_committee *member,
                           const struct committee_message *message) {
    size_t size = committee_update_size(&member->config);
    unsigned index =
        qres_committee_rank(member, message->peer, member->step.index);
    uint16_t held = qres_load16(message->body);
    struct committee_rank *rank;
    size_t sent;

    if (!message->is_same_step || index == RANK_NONE ||
        !member->step.has_update) {
        return;
    }
    rank = &member->step.ranks[index];
    sent = qres_committee_piece_size(member, COMMITTEE_PUSH,
                                     size - rank->acknowledged);
    if (held <= size && held >= rank->acknowledged + sent) {
        rank->acknowledged = held;
        memset(&rank->push, 0, sizeof rank->push);
    }
}

/* ---- as an aggregator ---------------------------------------------------- */

static int is_valid_update(struct qres_committee *member,
                           const struct committee_peer *peer,
                           const uint8_t *update) {
    const struct qres_signer *signer = &member->config.signer;
    uint8_t text[COMMITTEE_SIGNED_SIZE];

    make_update_text(member, peer->number, update, text);
    return (peer->certificate.roles & QRES_ROLE_MEMBER) != 0 &&
           qres_committee_find_valid(member, peer->number,
                                     member->step.index) != NULL &&
           qres_change_is_valid(&member->config.training, update + 2) &&
           signer->verify(signer->context, peer->certificate.key, text,
                          sizeof text, update + unsigned_update_size(member));
}

int qres_committee_collect(struct qres_committee *member,
                           struct committee_peer *peer,
                           const struct committee_piece *piece) {
    size_t size = committee_update_size(&member->config);
    uint8_t *update = committee_area(member, AREA_UPDATES);

    if (piece->offset != peer->step.held ||
        piece->count > size - piece->offset) {
        return 0;
    }
    update += update_offset(member, peer);
    memcpy(update + piece->offset, piece->bytes, piece->count);
    peer->step.held = (uint16_t)(piece->offset + piece->count);
    if (peer->step.held == size && !is_valid_update(member, peer, update)) {
        peer->step.held = 0;
        member->rejected++;
        return 0;
    }
    if (peer->step.held == size) {
        member->step.updates++;
    }
    return 1;
}

void qres_committee_on_push(struct qres_committee *member,
                            const struct committee_message *message) {
    size_t size = committee_update_size(&member->config);
    struct committee_peer *peer = message->peer;
    const struct committee_piece piece = {.bytes = message->body + 2,
                                          .count = message->size - 2,
                                          .offset = qres_load16(message->body)};
    int has_other_parent =
        message->height != member->height && !member->config.training.is_masked;
    /*
 * An author with two updates must not displace the proposed one. One that runs release 0.5 must not repeat a stale update under its next height.
 */
    int is_declined = peer->step.is_wanted || has_other_parent;

    if (!message->is_same_step || member->step.rank == RANK_NONE ||
        (has_other_parent &&
         (peer->is_ahead || committee_is_chained(member)))) {
        qres_committee_send_status(member, &peer->address);
        return;
    }
    if (!is_declined && qres_committee_collect(member, peer, &piece)) {
        peer->step.is_timely |=
            peer->step.held == size &&
            member->now_us < qres_committee_time(member, PHASE_TIMELY);
    }
    qres_store16(qres_committee_body(member),
                 is_declined ? (uint16_t)size : peer->step.held);
    qres_committee_send(member, &peer->address, COMMITTEE_ACK, 2);
}
