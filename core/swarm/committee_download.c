/*
 * committee_download.c: requests and assembles the pieces of a result.
 *
 * Module: swarm. Spec: spec/committee.md 5.1.
 *
 * A source serves only its newest result. If that changes during a download,
 * the coefficients received so far are carried over: the new delta brings them
 * up to date. A link that can follow the deltas therefore obtains the model.
 */
#include "committee_state.h"

static size_t download_room(const struct qres_committee *member) {
    return qres_committee_piece_size(member, COMMITTEE_PIECE, SIZE_MAX);
}

void qres_committee_restart_download(struct qres_committee *member) {
    member->download = (struct committee_transfer){
        .from = member->download.from, .source = member->download.source};
    member->download_batch.count = 0;
    member->carry = (struct committee_carry){0};
}

size_t qres_committee_carry_over(struct qres_committee *member) {
    const uint8_t *result = committee_view(member, AREA_DOWNLOAD);
    const struct committee_carry previous = member->carry;
    size_t held = member->download.window.held;
    size_t start = held < RESULT_HEADER_SIZE
                       ? held
                       : qres_committee_layout_of(member, result).coefficients;

    qres_committee_restart_download(member);
    if (held <= start || previous.parent != 0 ||
        committee_is_exact(&member->config.training)) {
        return 0;
    }
    member->carry =
        (struct committee_carry){.parent = member->download_height,
                                 .offset = (uint32_t)start,
                                 .size = (uint32_t)((held - start) / 4 * 4)};
    return member->carry.size > previous.size
               ? member->carry.size - previous.size
               : 0;
}

/* Returns how far the object certainly extends, or is needed for now. */
static size_t request_end(const struct qres_committee *member) {
    struct committee_layout least =
        qres_committee_least_layout(&member->config);

    if (member->download.size != 0) {
        return member->carry.parent != 0 ? member->carry.offset
                                         : member->download.size;
    }
    return committee_own_kind(member) == QRES_SUBMIT_EVALUATION &&
                   committee_has_submission(member)
               ? least.delta
               : least.coefficients;
}

void qres_committee_request_pieces(struct qres_committee *member) {
    struct committee_transfer *download = &member->download;
    size_t room = download_room(member);
    size_t offset = download->window.held;
    uint64_t pieces =
        qres_committee_next_batch(member, &member->download_batch,
                                  &download->window, room, request_end(member));

    for (; pieces != 0; pieces >>= 1, offset += room) {
        if ((pieces & 1) != 0) {
            qres_committee_send_get(member, &download->from, OBJECT_RESULT,
                                    member->download_height, offset);
        }
    }
}

/* The list of contributors varies in length, so the coefficients move. */
static void place_carry(struct qres_committee *member, size_t total) {
    struct committee_layout least =
        qres_committee_least_layout(&member->config);
    struct committee_carry *carry = &member->carry;
    uint8_t *result = committee_area(member, AREA_DOWNLOAD);
    size_t size = least.end - least.coefficients;

    if (total < least.end || carry->size > size) {
        *carry = (struct committee_carry){0};
        return;
    }
    memmove(result + total - size, result + carry->offset, carry->size);
    carry->offset = (uint32_t)(total - size);
}

/* Adds the complete delta, and continues after the carried coefficients. */
static void apply_carry(struct qres_committee *member) {
    struct committee_carry *carry = &member->carry;
    uint8_t *result = committee_area(member, AREA_DOWNLOAD);
    struct committee_layout at = qres_committee_layout_of(member, result);
    int32_t *work = committee_area(member, AREA_WORK);
    size_t end;

    if (at.coefficients == carry->offset &&
        qres_load32(result + RESULT_AT_PARENT) == carry->parent) {
        for (size_t i = 0; i < carry->size / 4; i++) {
            work[i] = qres_int32(qres_load32(result + at.coefficients + 4 * i));
        }
        if (!qres_committee_is_evaluation(member, result)) {
            qres_change_apply(&member->config.training, result + at.delta,
                              work);
        }
        for (size_t i = 0; i < carry->size / 4; i++) {
            qres_store32(result + at.coefficients + 4 * i, (uint32_t)work[i]);
        }
        end = carry->offset + carry->size;
    } else {
        end = carry->offset;
    }
    carry->parent = 0;
    member->download.window = (struct committee_window){
        .held = (uint32_t)(end - end % download_room(member))};
    member->download.retry.due_us = 0;
}

int qres_committee_on_result(struct qres_committee *member,
                             struct committee_piece piece) {
    struct committee_transfer *download = &member->download;
    const struct committee_carry *carry = &member->carry;
    size_t size_max =
        qres_committee_layout(&member->config, QRES_TRAINING_MEMBERS_MAX).end;

    if (carry->parent != 0 && download->size == 0 && piece.total <= size_max) {
        place_carry(member, piece.total);
    }
    if (carry->parent != 0 && piece.offset + piece.count > carry->offset) {
        piece.count =
            piece.offset < carry->offset ? carry->offset - piece.offset : 0;
    }
    if (!qres_committee_append(member, download, &piece,
                               committee_area(member, AREA_DOWNLOAD),
                               size_max)) {
        return 0;
    }
    download->retry =
        qres_committee_on_arrival(member, &member->download_batch,
                                  &download->window, download_room(member));
    if (carry->parent != 0 && download->window.held >= carry->offset) {
        apply_carry(member);
    }
    if (committee_is_extended(member) &&
        download->window.held == download->size) {
        download->retry.due_us = 0; /* an evaluation ends before its batch */
    }
    return 1;
}
