/*
 * committee_push.c: uploads a member's update to the aggregators.
 *
 * Module: swarm. Spec: spec/committee.md 5.1.
 */
#include "committee_state.h"

enum { ACK_MASK_SIZE = 8, QUEUE_PHASES = 8 };

static void send_push(struct qres_committee *member,
                      const struct qres_address *to, const uint8_t *update,
                      size_t offset) {
    size_t field = committee_offset_size(member);
    size_t count = qres_committee_piece_size(
        member, COMMITTEE_PUSH,
        committee_update_size(&member->config) - offset);
    uint8_t *body = qres_committee_body(member);

    qres_committee_store_offset(member, body, offset);
    memcpy(body + field, update + offset, count);
    qres_committee_send(member, to, COMMITTEE_PUSH, field + count);
}

/* Whether a piece that has been sent is missing. */
static int would_repeat(const struct committee_rank *rank) {
    return rank->batch.count != 0 &&
           rank->acknowledged.held <= rank->batch.last;
}

void qres_committee_push(struct qres_committee *member, const uint8_t *update,
                         unsigned index) {
    struct committee_rank *rank = committee_rank_at(member, index);
    struct committee_route *route = committee_route(member, index);
    size_t room = qres_committee_piece_size(member, COMMITTEE_PUSH, SIZE_MAX);
    size_t size = committee_update_size(&member->config);
    size_t start = committee_update_start(member, update);
    size_t offset = rank->acknowledged.held;
    /* The batches of a long update have to share the time. */
    unsigned gap = offset != 0            ? 1 + rank->push.tries / 2
                   : rank->push.tries < 4 ? 4
                                          : 8;
    int is_saving =
        committee_is_over_budget(member) && size > COMMITTEE_SMALL_SIZE;
    const struct qres_address *to;
    uint64_t pieces;

    if (offset == size || (is_saving && would_repeat(rank)) ||
        rank->push.tries >= qres_committee_tries_max(member, index) ||
        !qres_committee_try(member, &rank->push,
                            gap + rank->batch.first / 2u + member->backlog)) {
        return;
    }
    to = qres_committee_use(member, route);
    if (start != 0) {
        send_push(member, to, update, start);
        return;
    }
    pieces = qres_committee_next_batch(
        member, &rank->batch, &rank->acknowledged, room,
        route->silent_steps != 0 || (is_saving && offset == 0) ? offset + 1
                                                               : size);
    for (; pieces != 0; pieces >>= 1, offset += room) {
        if ((pieces & 1) != 0) {
            send_push(member, to, update, offset);
        }
    }
}

void qres_committee_send_ack(struct qres_committee *member,
                             const struct qres_address *to,
                             const struct committee_window *window) {
    uint8_t *body = qres_committee_body(member);
    size_t size = committee_offset_size(member);

    qres_committee_store_offset(member, body, window->held);
    if (committee_is_chained(member) && window->ahead != 0) {
        qres_store64(body + size, window->ahead);
        size += ACK_MASK_SIZE;
    }
    qres_committee_send(member, to, COMMITTEE_ACK, size);
}

int qres_committee_is_ack(const struct qres_committee *member, size_t size) {
    size_t field = committee_offset_size(member);

    return size == field ||
           (committee_is_chained(member) && size == field + ACK_MASK_SIZE);
}

/* On a slow uplink, the batches for later ranks are queued and not lost. */
static void postpone_later_ranks(struct qres_committee *member,
                                 struct committee_rank *rank) {
    const struct committee_rank *end =
        committee_rank_at(member, committee_ranks(&member->config.training));
    uint64_t due_us = member->now_us + member->config.policy.period_us /
                                           PHASE_COUNT * QUEUE_PHASES;

    while (++rank != end) {
        if (rank->batch.count > 1 && rank->batch.arrived == 0 &&
            rank->push.due_us < due_us) {
            rank->push.due_us = due_us;
        }
    }
}

static void acknowledge_piece(struct qres_committee *member,
                              struct committee_rank *rank, size_t offset,
                              size_t room) {
    if (qres_committee_mark(&rank->acknowledged, offset, room,
                            committee_update_size(&member->config))) {
        rank->push = qres_committee_on_arrival(member, &rank->batch,
                                               &rank->acknowledged, room);
        if (rank->batch.latest > rank->batch.first) {
            postpone_later_ranks(member, rank);
        }
    }
}

void qres_committee_on_ack(struct qres_committee *member,
                           const struct committee_message *message) {
    size_t room = qres_committee_piece_size(member, COMMITTEE_PUSH, SIZE_MAX);
    size_t size = committee_update_size(&member->config);
    size_t field = committee_offset_size(member);
    size_t held = qres_committee_load_offset(member, message->body);
    uint64_t ahead =
        message->size > field ? qres_load64(message->body + field) : 0;
    unsigned index =
        qres_committee_rank(member, message->peer, member->step.index);
    struct committee_rank *rank;

    if (!message->is_same_step || index == RANK_NONE ||
        !member->step.has_update || held > size ||
        (held != size && held % room != 0)) {
        return;
    }
    rank = committee_rank_at(member, index);
    if (held == size && rank->acknowledged.held == size &&
        message->height == member->height) {
        qres_committee_on_duplicate(member);
    }
    while (rank->acknowledged.held < held) {
        acknowledge_piece(member, rank, rank->acknowledged.held, room);
    }
    for (; ahead != 0; ahead >>= 1, held += room) {
        if ((ahead & 1) != 0) {
            acknowledge_piece(member, rank, held, room);
        }
    }
}
