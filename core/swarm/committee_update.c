/*
 * committee_update.c: sends a member's update, and collects those of others.
 *
 * Module: swarm. Spec: spec/committee.md 2.1.
 */
#include "committee_groups.h"
#include "exact.h"

#define UPDATE_CONTEXT "qres/1/committee-change"

static size_t update_offset(const struct qres_committee *member,
                            const struct committee_peer *peer) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);

    QRES_ASSERT(peer == peers || member->step.rank != RANK_NONE);
    return (size_t)(peer - peers) * committee_update_size(&member->config);
}

const uint8_t *qres_committee_signed_update(const struct qres_committee *member,
                                            const struct committee_peer *peer) {
    const uint8_t *updates = committee_view(member, AREA_UPDATES);

    return peer->step.update.held == committee_update_size(&member->config)
               ? updates + update_offset(member, peer)
               : NULL;
}

const uint8_t *qres_committee_update(const struct qres_committee *member,
                                     const struct committee_peer *peer) {
    return peer->step.lacks_payload
               ? NULL
               : qres_committee_signed_update(member, peer);
}

void qres_committee_discard_updates(struct qres_committee *member) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);
    struct committee_step *step = &member->step;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        peers[i].step.update = (struct committee_window){0};
        peers[i].step.lacks_payload = 0;
        peers[i].step.is_uploading = 0;
        peers[i].step.is_timely = 0;
        peers[i].step.is_present = 0;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        struct committee_rank *rank = committee_rank_at(member, i);

        *rank = (struct committee_rank){.seat = rank->seat,
                                        .has_voted = rank->has_voted};
    }
    step->invite = (struct committee_retry){0};
    step->updates = 0;
    step->has_update = 0;
    if (committee_has_groups(member)) {
        qres_committee_discard_offers(member);
    }
}

static size_t unsigned_update_size(const struct qres_committee *member) {
    return committee_update_size(&member->config) - QRES_SIGNATURE_SIZE;
}

void qres_committee_author_text(struct qres_committee *member,
                                const char *context, uint32_t author,
                                const uint8_t *fields, size_t size,
                                uint8_t text[COMMITTEE_SIGNED_SIZE]) {
    struct qres_blake3 *hash = committee_area(member, AREA_WORK);
    uint8_t numbers[8];

    qres_store32(numbers, member->step.index);
    qres_store32(numbers + 4, author);
    qres_blake3_init(hash);
    qres_blake3_push(hash, member->config.policy.swarm, QRES_SWARM_ID_SIZE);
    qres_blake3_push(hash, numbers, sizeof numbers);
    if (committee_is_chained(member)) {
        qres_blake3_push(hash, member->digest, sizeof member->digest);
    }
    qres_blake3_push(hash, fields, size);
    memcpy(text, context, sizeof UPDATE_CONTEXT - 1);
    qres_blake3_pull(hash, 0, text + sizeof UPDATE_CONTEXT - 1,
                     QRES_BLAKE3_SIZE);
}

static void make_update_text(struct qres_committee *member, uint32_t author,
                             const uint8_t *update,
                             uint8_t text[COMMITTEE_SIGNED_SIZE]) {
    size_t start = committee_update_start(member, update);

    qres_committee_author_text(member, UPDATE_CONTEXT, author, update + start,
                               unsigned_update_size(member) - start, text);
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
    int is_joining = member->height == 0 &&
                     (!member->has_peer || (member->download_height != 0 &&
                                            !member->is_download_doubtful));

    if (!committee_has_submission(member) || step->has_update ||
        step->may_have_signed || step->ballot != BALLOT_NONE ||
        !qres_committee_is_open(member)) {
        return 0;
    }
    /* In another step, a group's mean could count twice. */
    if (member->config.training.is_masked) {
        return member->submitted_height == step->index + 1;
    }
    return !is_joining && !is_behind(member);
}

static void sign_submission(struct qres_committee *member) {
    const struct qres_signer *signer = &member->config.signer;
    struct committee_peer *self = committee_area(member, AREA_PEERS);
    struct committee_step *step = &member->step;
    uint8_t *update = committee_area(member, AREA_UPDATES);
    size_t size = unsigned_update_size(member);
    uint8_t text[COMMITTEE_SIGNED_SIZE];

    if (member->outcome == QRES_OUTCOME_WAITING &&
        member->signed_height == step->index + 1) {
        member->shared_height = member->signed_height;
    }
    member->signed_height = step->index + 1;
    member->outcome = QRES_OUTCOME_SENT;
    memcpy(update, committee_view(member, AREA_SUBMISSION), size);
    if (committee_has_groups(member)) {
        qres_committee_mask(member, update);
    } else if (committee_has_payloads(member) &&
               committee_own_kind(member) == QRES_SUBMIT_CHANGE) {
        const struct committee_payload_port *port =
            &committee_payloads(member)->port;

        (void)port->publish(port->context, NULL, update + 2);
    }
    make_update_text(member, self->number, update, text);
    signer->sign(signer->context, text, sizeof text, update + size);
    self->step.update.held = (uint32_t)(size + QRES_SIGNATURE_SIZE);
    self->step.is_timely = 1;
    step->has_update = 1;
    if (step->rank != RANK_NONE) {
        committee_rank_at(member, step->rank)->acknowledged = self->step.update;
        step->updates++;
    }
    if (member->submitted_height == 0 ||
        member->submitted_height > step->index) {
        member->submitted_height = step->index + 1;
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
                              qres_committee_time(member, PHASE_SEND)) &&
        (!committee_has_groups(member) ||
         qres_committee_prepare_upload(member))) {
        sign_submission(member);
    }
    update = qres_committee_update(member, self);
    if (!step->has_update || update == NULL) {
        return;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        if (qres_committee_may_push(member, i)) {
            qres_committee_push(member, update, i);
        }
    }
}

/* ---- as an aggregator ---------------------------------------------------- */

static int has_valid_change(const struct qres_committee *member,
                            const uint8_t *update) {
    const struct qres_training *training = &member->config.training;
    unsigned kind = committee_kind_of(member, update);
    size_t end = committee_loss_offset(training);
    int is_finite = 1;

    if (kind != QRES_SUBMIT_CHANGE || committee_has_groups(member) ||
        committee_has_payloads(member)) {
        return kind <= QRES_SUBMIT_EVALUATION;
    }
    if (!committee_is_exact(training)) {
        return qres_change_is_valid(training, update + 2);
    }
    for (size_t at = 2; at < end; at += EXACT_SIZE) {
        is_finite &= exact_is_finite(qres_load64(update + at));
    }
    return is_finite;
}

int qres_committee_is_signed(struct qres_committee *member,
                             const struct committee_peer *peer,
                             const uint8_t text[COMMITTEE_SIGNED_SIZE],
                             const uint8_t *signature) {
    const struct qres_signer *signer = &member->config.signer;

    return (peer->certificate.roles & QRES_ROLE_MEMBER) != 0 &&
           qres_committee_find_valid(member, peer->number,
                                     member->step.index) != NULL &&
           (peer->number < RUN_ABSTAINED || !committee_is_extended(member)) &&
           signer->verify(signer->context, peer->certificate.key, text,
                          COMMITTEE_SIGNED_SIZE, signature);
}

static int is_valid_update(struct qres_committee *member,
                           const struct committee_peer *peer,
                           const uint8_t *update) {
    uint8_t text[COMMITTEE_SIGNED_SIZE];

    make_update_text(member, peer->number, update, text);
    return has_valid_change(member, update) &&
           qres_committee_is_signed(member, peer, text,
                                    update + unsigned_update_size(member));
}

/* Whether a piece is a whole update without a change. */
static int is_short_update(const struct qres_committee *member,
                           const struct committee_piece *piece) {
    const struct qres_committee_config *config = &member->config;

    return committee_is_extended(member) &&
           piece->offset == committee_loss_offset(&config->training) &&
           piece->offset + piece->count == committee_update_size(config) &&
           piece->bytes[committee_kind_offset(config) - piece->offset] !=
               QRES_SUBMIT_CHANGE;
}

int qres_committee_collect(struct qres_committee *member,
                           struct committee_peer *peer,
                           const struct committee_piece *piece) {
    size_t size = committee_update_size(&member->config);
    uint8_t *update = committee_area(member, AREA_UPDATES);
    enum committee_type type =
        peer->step.is_wanted ? COMMITTEE_PIECE : COMMITTEE_PUSH;
    size_t room = qres_committee_piece_size(member, type, SIZE_MAX);

    if (peer->step.update.held != size && is_short_update(member, piece)) {
        peer->step.update = (struct committee_window){.held = (uint32_t)size};
    } else if (piece->count != qres_committee_piece_size(
                                   member, type, size - piece->offset) ||
               !qres_committee_mark(&peer->step.update, piece->offset, room,
                                    size)) {
        return 0;
    }
    update += update_offset(member, peer);
    memcpy(update + piece->offset, piece->bytes, piece->count);
    if (peer->step.update.held == size &&
        !is_valid_update(member, peer, update)) {
        peer->step.update = (struct committee_window){0};
        member->rejected++;
        if (committee_has_groups(member)) {
            qres_committee_note_fault(member, GROUP_FAULT_UPLOAD, peer->number);
        }
        return 0;
    }
    if (peer->step.update.held == size) {
        peer->step.lacks_payload =
            committee_has_payloads(member) &&
            committee_kind_of(member, update) == QRES_SUBMIT_CHANGE;
        member->step.updates =
            (uint16_t)(member->step.updates + !peer->step.lacks_payload);
    }
    return 1;
}

void qres_committee_on_push(struct qres_committee *member,
                            const struct committee_message *message) {
    size_t size = committee_update_size(&member->config);
    struct committee_peer *peer = message->peer;
    size_t field = committee_offset_size(member);
    const struct committee_window complete = {.held = (uint32_t)size};
    const struct committee_piece piece = {
        .bytes = message->body + field,
        .count = message->size - field,
        .offset = qres_committee_load_offset(member, message->body)};
    int has_other_parent =
        message->height != member->height && !member->config.training.is_masked;
    /*
 * An author with two updates must not displace the proposed one. One that
     * runs release 0.5 must not repeat a stale update under its next height.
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
            qres_committee_update(member, peer) != NULL &&
            member->now_us < qres_committee_time(member, PHASE_TIMELY);
    }
    qres_committee_send_ack(member, &peer->address,
                            is_declined ? &complete : &peer->step.update);
}
