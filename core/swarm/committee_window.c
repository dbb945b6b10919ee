/*
 * committee_window.c: tracks the pieces of a transfer, and schedules them in
 * batches.
 *
 * Module: swarm. Spec: spec/committee.md 5.1.
 *
 * A batch contains the first missing pieces. The next one follows when it has
 * arrived, or when its responses stop. Before the first response only one piece
 * is repeated, so a long round trip causes few duplicates.
 */
#include "committee_state.h"

enum {
    WIDTH_FIRST = 32,
    WIDTH_MIN = 2,
    BATCH_PHASES = 16, /* for which a batch should occupy a slow link */
    SILENCE_PHASES = 2,
    SILENCE_PHASES_MAX = 32,
    BACKLOG_PHASES_MAX = 12 /* low, because a peer can fake duplicates */
};

/* ---- windows ------------------------------------------------------------- */

int qres_committee_lacks(const struct committee_window *window, size_t offset,
                         size_t room) {
    size_t index = (offset - window->held) / room;

    return offset >= window->held && (offset - window->held) % room == 0 &&
           index < WINDOW_PIECES && (window->ahead >> index & 1) == 0;
}

int qres_committee_mark(struct committee_window *window, size_t offset,
                        size_t room, size_t total) {
    if (offset >= total || !qres_committee_lacks(window, offset, room)) {
        return 0;
    }
    window->ahead |= UINT64_C(1) << (offset - window->held) / room;
    for (; (window->ahead & 1) != 0; window->ahead >>= 1) {
        size_t end = window->held + room;

        window->held = (uint32_t)(end < total ? end : total);
    }
    return 1;
}

uint64_t qres_committee_missing(const struct committee_window *window,
                                size_t room, size_t end, unsigned count_max) {
    uint64_t pieces = 0;

    for (size_t i = 0;
         i < WINDOW_PIECES && window->held + i * room < end && count_max != 0;
         i++) {
        if ((window->ahead >> i & 1) == 0) {
            pieces |= UINT64_C(1) << i;
            count_max--;
        }
    }
    return pieces;
}

/* ---- batches ------------------------------------------------------------- */

static uint64_t phase_us(const struct qres_committee *member) {
    return member->config.policy.period_us / PHASE_COUNT;
}

/* Follows the rate of the link, and a receiver with a short queue. */
static void adapt_width(struct committee_batch *batch) {
    unsigned spread = (unsigned)batch->latest - batch->first;
    unsigned width = spread == 0
                         ? WINDOW_PIECES
                         : batch->arrived * (unsigned)BATCH_PHASES / spread;

    if (3 * batch->arrived < batch->count && width > batch->count / 2u) {
        width = batch->count / 2u;
    }
    if (width > 2u * batch->width) {
        width = 2u * batch->width;
    }
    batch->width = (uint8_t)(width < WIDTH_MIN       ? WIDTH_MIN
                             : width > WINDOW_PIECES ? WINDOW_PIECES
                                                     : width);
}

uint64_t qres_committee_next_batch(const struct qres_committee *member,
                                   struct committee_batch *batch,
                                   const struct committee_window *window,
                                   size_t room, size_t end) {
    uint64_t pieces;

    if (batch->count != 0 && batch->arrived == 0) {
        return 1;
    }
    if (batch->width == 0) {
        batch->width = WIDTH_FIRST;
    } else if (batch->count > 1 && batch->arrived > 1) {
        adapt_width(batch);
    }
    pieces = qres_committee_missing(window, room, end, batch->width);
    *batch = (struct committee_batch){.sent_us = member->now_us,
                                      .width = batch->width,
                                      .first = batch->first};
    for (size_t i = 0; i < WINDOW_PIECES; i++) {
        if ((pieces >> i & 1) != 0) {
            batch->last = (uint32_t)(window->held + i * room);
            batch->count++;
        }
    }
    return pieces;
}

unsigned qres_committee_patience(const struct committee_batch *batch) {
    unsigned phases = SILENCE_PHASES + batch->first;

    return phases < SILENCE_PHASES_MAX ? phases : SILENCE_PHASES_MAX;
}

/* Short updates cannot fill a queue. */
void qres_committee_on_duplicate(struct qres_committee *member) {
    if (member->backlog < BACKLOG_PHASES_MAX &&
        committee_update_size(&member->config) > QRES_DATAGRAM_MAX) {
        member->backlog++;
    }
}

struct committee_retry
qres_committee_on_arrival(const struct qres_committee *member,
                          struct committee_batch *batch,
                          const struct committee_window *window, size_t room) {
    uint64_t elapsed_us = member->now_us - batch->sent_us;
    uint64_t phases = elapsed_us / phase_us(member);
    struct committee_retry next = {0};

    batch->latest = (uint8_t)(phases < UINT8_MAX ? phases : UINT8_MAX);
    if (batch->arrived++ == 0) {
        batch->first = batch->latest;
    }
    if (qres_committee_lacks(window, batch->last, room)) {
        next.due_us = member->now_us +
                      (qres_committee_patience(batch) + member->backlog) *
                          phase_us(member);
    } else if (window->held <= batch->last) { /* lost, or only overtaken */
        next.due_us =
            member->now_us + (phases == 0 ? elapsed_us : phase_us(member));
    }
    return next;
}
