/*
 * committee_wire.c: the datagrams of a committee swarm, and transfers of
 * objects in pieces.
 *
 * Module: swarm. Spec: spec/committee.md 5.
 */
#include "committee_groups.h"

enum {
    REQUEST_AT_OFFSET = 5, /* after the object and the subject */
    SERVED_COPIES_MAX = 8  /* of everything that a peer can need in a step */
};

/* ---- fields -------------------------------------------------------------- */

/* Returns the size of the fixed fields of a PUSH, GET or PIECE. */
static size_t fields_size(const struct qres_committee *member,
                          enum committee_type type) {
    size_t offset = committee_offset_size(member);

    if (type == COMMITTEE_PUSH) {
        return offset;
    }
    return REQUEST_AT_OFFSET + (type == COMMITTEE_PIECE ? 2 * offset : offset);
}

void qres_committee_store_offset(const struct qres_committee *member,
                                 uint8_t *out, size_t offset) {
    if (committee_is_chained(member)) {
        qres_store32(out, (uint32_t)offset);
    } else {
        QRES_ASSERT(offset <= UINT16_MAX);
        qres_store16(out, (uint16_t)offset);
    }
}

size_t qres_committee_load_offset(const struct qres_committee *member,
                                  const uint8_t *in) {
    return committee_is_chained(member) ? qres_load32(in) : qres_load16(in);
}

/* ---- sending ------------------------------------------------------------- */

uint8_t *qres_committee_body(struct qres_committee *member) {
    uint8_t *datagram = committee_area(member, AREA_DATAGRAM);

    return datagram + committee_header_size(&member->config);
}

/* Appends the member's offer to a report, and returns the added size. */
static size_t attach_offer(struct qres_committee *member,
                           enum committee_type type, size_t body_size) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    uint8_t *body = qres_committee_body(member);

    if (!self->step.has_offer || member->step.ballot != BALLOT_NONE ||
        (type != COMMITTEE_VOTE &&
         (type != COMMITTEE_PUSH || body_size != 0))) {
        return 0;
    }
    body[-1] |= PACE_OFFER;
    memcpy(body + body_size, committee_mate(member, self)->offer, OFFER_SIZE);
    return OFFER_SIZE;
}

void qres_committee_send(struct qres_committee *member,
                         const struct qres_address *to,
                         enum committee_type type, size_t body_size) {
    const struct qres_committee_port *port = &member->config.port;
    uint8_t *datagram = committee_area(member, AREA_DATAGRAM);
    size_t size = committee_header_size(&member->config) + body_size;

    QRES_ASSERT(size <= member->config.policy.datagram);
    datagram[0] = (uint8_t)type;
    qres_store16(datagram + 1, (uint16_t)committee_period(member));
    qres_store16(datagram + 3, (uint16_t)member->depth);
    qres_store32(datagram + 5, member->height);
    if (committee_is_chained(member)) {
        qres_store16(datagram + 9, (uint16_t)(member->depth >> 16));
        datagram[11] = qres_committee_pace(member);
    }
    if (committee_has_groups(member)) {
        size += attach_offer(member, type, body_size);
    }
    port->send(port->context, to, datagram, size);
}

void qres_committee_send_status(struct qres_committee *member,
                                const struct qres_address *to) {
    qres_store16(qres_committee_body(member), committee_offers(&member->step));
    qres_committee_send(member, to, COMMITTEE_STATUS, 2);
}

void qres_committee_send_get(struct qres_committee *member,
                             const struct qres_address *to,
                             enum committee_object object, uint32_t subject,
                             size_t offset) {
    uint8_t *body = qres_committee_body(member);

    body[0] = (uint8_t)object;
    qres_store32(body + 1, subject);
    qres_committee_store_offset(member, body + REQUEST_AT_OFFSET, offset);
    qres_committee_send(member, to, COMMITTEE_GET,
                        fields_size(member, COMMITTEE_GET));
}

size_t qres_committee_piece_size(const struct qres_committee *member,
                                 enum committee_type type, size_t remaining) {
    size_t fields = fields_size(member, type);
    size_t room = (size_t)member->config.policy.datagram -
                  committee_header_size(&member->config) - fields;

    return remaining < room ? remaining : room;
}

size_t qres_committee_send_piece(struct qres_committee *member,
                                 const struct qres_address *to,
                                 const struct committee_piece *piece) {
    uint8_t *body = qres_committee_body(member);
    size_t count = qres_committee_piece_size(member, COMMITTEE_PIECE,
                                             piece->total - piece->offset);

    QRES_ASSERT(piece->offset < piece->total);
    body[0] = piece->object;
    qres_store32(body + 1, piece->subject);
    qres_committee_store_offset(member, body + REQUEST_AT_OFFSET,
                                piece->offset);
    qres_committee_store_offset(
        member, body + fields_size(member, COMMITTEE_GET), piece->total);
    memcpy(body + fields_size(member, COMMITTEE_PIECE),
           piece->bytes + piece->offset, count);
    qres_committee_send(member, to, COMMITTEE_PIECE,
                        fields_size(member, COMMITTEE_PIECE) + count);
    return count;
}

/* ---- serving objects ----------------------------------------------------- */

static struct committee_piece parse_request(const struct qres_committee *member,
                                            const uint8_t *body) {
    const struct committee_piece piece = {
        .object = body[0],
        .subject = qres_load32(body + 1),
        .offset = qres_committee_load_offset(member, body + REQUEST_AT_OFFSET)};

    return piece;
}

/* Sets `bytes` and `total` if the sender may have the object. */
static void find_object(struct qres_committee *member,
                        const struct committee_message *message,
                        int is_aggregator, struct committee_piece *piece) {
    const struct committee_peer *peer =
        qres_committee_find(member, piece->subject);
    int may_examine = is_aggregator && member->step.ballot >= BALLOT_STORING;

    if (piece->object == OBJECT_RESULT && piece->subject != 0 &&
        (piece->subject == member->height ||
         piece->subject == member->accepted.height)) {
        const uint8_t *result = committee_view(
            member,
            piece->subject == member->height ? AREA_RESULT : AREA_CANDIDATE);

        piece->bytes = result;
        piece->total =
            qres_committee_needed_size(member, result, message->height);
        qres_committee_on_fetch(member, message, piece->subject);
    } else if (piece->object == OBJECT_PROPOSAL && may_examine &&
               !committee_has_groups(member)) { /* that area holds secrets */
        piece->bytes = committee_view(member, AREA_PROPOSAL);
        piece->total = member->step.proposal.size;
    } else if (piece->object == OBJECT_UPDATE && may_examine && peer != NULL) {
        piece->bytes = qres_committee_update(member, peer);
        piece->total = committee_update_size(&member->config);
        if (piece->bytes != NULL &&
            committee_update_start(member, piece->bytes) != 0) {
            piece->offset = piece->offset == 0
                                ? committee_update_start(member, piece->bytes)
                                : piece->total;
        }
    } else if (piece->object == OBJECT_CERTIFICATE && peer != NULL) {
        qres_committee_pack_peer(member, peer, member->packed);
        piece->bytes = member->packed;
        piece->total = QRES_CERTIFICATE_SIZE;
    }
}

/* Bounds what small requests can make a member send over a metered link. */
static size_t served_max(const struct qres_committee *member,
                         const struct committee_message *message,
                         const struct committee_piece *piece,
                         int is_aggregator) {
    const struct qres_training *training = &member->config.training;
    size_t size =
        qres_committee_layout(&member->config, QRES_TRAINING_MEMBERS_MAX).end +
        (size_t)committee_quorum(training) * QRES_CERTIFICATE_SIZE;

    if (committee_is_over_budget(member) && piece->object == OBJECT_RESULT &&
        piece->total > COMMITTEE_SMALL_SIZE &&
        qres_load32(piece->bytes + RESULT_AT_PARENT) == message->height) {
        return piece->subject == member->height || member->step.rank == 0
                   ? piece->total + QRES_CERTIFICATE_SIZE
                   : 0;
    }
    if (is_aggregator) {
        size += member->step.updates * (committee_update_size(&member->config) +
                                        QRES_CERTIFICATE_SIZE);
    }
    return SERVED_COPIES_MAX * size;
}

static void on_get(struct qres_committee *member,
                   const struct committee_message *message) {
    struct committee_peer *peer = message->peer;
    int is_aggregator =
        message->is_same_step &&
        qres_committee_rank(member, peer, member->step.index) != RANK_NONE;
    struct committee_piece piece = parse_request(member, message->body);

    find_object(member, message, is_aggregator, &piece);
    if (piece.bytes == NULL || piece.offset >= piece.total) {
        qres_committee_send_status(member, &peer->address);
    } else if (peer->step.served <
               served_max(member, message, &piece, is_aggregator)) {
        peer->step.served +=
            (uint32_t)qres_committee_send_piece(member, &peer->address, &piece);
    }
}

/* ---- receiving objects --------------------------------------------------- */

int qres_committee_append(const struct qres_committee *member,
                          struct committee_transfer *transfer,
                          const struct committee_piece *piece, uint8_t *buffer,
                          size_t buffer_size) {
    size_t room = qres_committee_piece_size(member, COMMITTEE_PIECE, SIZE_MAX);

    if (piece->total > buffer_size ||
        (transfer->size != 0 && piece->total != transfer->size) ||
        !qres_committee_mark(&transfer->window, piece->offset, room,
                             piece->total)) {
        return 0;
    }
    memcpy(buffer + piece->offset, piece->bytes, piece->count);
    transfer->size = (uint32_t)piece->total;
    memset(&transfer->retry, 0, sizeof transfer->retry);
    return 1;
}

void qres_committee_settle(struct committee_transfer *transfer) {
    if (transfer->requests == 0) {
        return;
    }
    transfer->retry.tries = 0;
    if (--transfer->requests == 0) {
        transfer->retry.due_us = 0;
    }
}

/* Returns 1 if the certificate is valid and new to the member. */
static int accept_certificate(struct qres_committee *member,
                              const struct committee_piece *piece) {
    const struct committee_peer *known =
        qres_committee_find(member, piece->subject);
    struct qres_certificate *certificate = &member->unpacked;

    if (piece->count != QRES_CERTIFICATE_SIZE ||
        qres_certificate_unpack(certificate, piece->bytes) != QRES_OK ||
        certificate->serial % QRES_SERIAL_STRIDE != piece->subject ||
        (known != NULL &&
         known->certificate.last_epoch >= certificate->last_epoch)) {
        return 0;
    }
    if (!qres_certificate_check(certificate, &member->config.policy,
                                &member->config.signer)) {
        member->rejected++;
        return 0;
    }
    return qres_committee_admit(member, certificate) != NULL;
}

static void route_piece(struct qres_committee *member,
                        const struct committee_message *message,
                        const struct committee_piece *piece) {
    struct committee_transfer *proposal = &member->step.proposal;
    uint32_t sender = message->peer->number;
    int is_source =
        member->download_height != 0 && member->download.source == sender;
    int is_proposer = message->is_same_step && proposal->source == sender &&
                      member->step.ballot == BALLOT_EXAMINING;
    int is_inviter =
        committee_has_groups(member) && message->is_same_step &&
        qres_committee_rank(member, message->peer, member->step.index) == 0;

    if (piece->object == OBJECT_RESULT) {
        if (!is_source || piece->subject != member->download_height ||
            !qres_committee_on_result(member, *piece)) {
            qres_committee_on_duplicate(member);
        }
    } else if (piece->object == OBJECT_PROPOSAL &&
               !committee_is_trusting(member)) {
        qres_committee_on_proposal(member, message, piece);
    } else if (piece->object == OBJECT_UPDATE && is_proposer) {
        struct committee_peer *author =
            qres_committee_find(member, piece->subject);

        if (author != NULL && author->step.is_wanted &&
            qres_committee_collect(member, author, piece)) {
            qres_committee_settle(proposal);
        }
    } else if (piece->object == OBJECT_CERTIFICATE &&
               (is_source || is_proposer || is_inviter) &&
               accept_certificate(member, piece)) {
        qres_committee_settle(is_source ? &member->download : proposal);
    }
}

static void on_piece(struct qres_committee *member,
                     const struct committee_message *message) {
    struct committee_piece piece = parse_request(member, message->body);

    piece.total = qres_committee_load_offset(
        member, message->body + fields_size(member, COMMITTEE_GET));
    piece.bytes = message->body + fields_size(member, COMMITTEE_PIECE);
    piece.count = message->size - fields_size(member, COMMITTEE_PIECE);
    if (piece.offset >= piece.total ||
        piece.count != qres_committee_piece_size(member, COMMITTEE_PIECE,
                                                 piece.total - piece.offset)) {
        member->rejected++;
        return;
    }
    route_piece(member, message, &piece);
}

void qres_committee_dispatch(struct qres_committee *member, unsigned type,
                             const struct committee_message *message) {
    size_t size = message->size;
    int is_report = size == 0 && committee_is_chained(member);

    if (type == COMMITTEE_QUERY) {
        qres_committee_on_query(member, message);
    } else if (type == COMMITTEE_STATUS && size >= 2) {
        qres_committee_on_status(member, message);
    } else if (type == COMMITTEE_PUSH && is_report) {
        qres_committee_on_report(member, message);
    } else if (type == COMMITTEE_ACK && is_report) {
        qres_committee_on_receipt(member, message);
    } else if (type == COMMITTEE_VOTE && size == MAJORITY_VOTE_SIZE &&
               committee_is_trusting(member)) {
        qres_committee_on_candidate(member, message);
    } else if (type == COMMITTEE_PUSH &&
               size > fields_size(member, COMMITTEE_PUSH)) {
        qres_committee_on_push(member, message);
    } else if (type == COMMITTEE_ACK && qres_committee_is_ack(member, size)) {
        qres_committee_on_ack(member, message);
    } else if (type == COMMITTEE_GET &&
               size == fields_size(member, COMMITTEE_GET)) {
        on_get(member, message);
    } else if (type == COMMITTEE_PIECE &&
               size > fields_size(member, COMMITTEE_PIECE)) {
        on_piece(member, message);
    } else if (type == COMMITTEE_VOTE &&
               (size == 0 || size == QRES_SIGNATURE_SIZE)) {
        qres_committee_on_vote(member, message);
    } else if (type == COMMITTEE_GROUP && committee_has_groups(member)) {
        qres_committee_on_group(member, message);
    } else {
        member->rejected++;
    }
}
