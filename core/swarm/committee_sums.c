/*
 * committee_sums.c: checks and averages the sums of masked groups.
 *
 * Module: swarm. Spec: spec/masked_groups.md 6.
 */
#include "committee_groups.h"
#include "merge.h"

enum { GROUP_BLOCK_COUNT = 8 }; /* sums that fit a small stack frame */

void qres_committee_check_lanes(const uint8_t *lanes, size_t count,
                                uint32_t checks[2]) {
    uint32_t plain = 0;
    uint32_t weighted = 0;

    while (count != 0) { /* lane i enters `weighted` i + 1 times */
        plain += qres_load32(lanes + --count * LANE_SIZE);
        weighted += plain;
    }
    checks[0] = plain;
    checks[1] = weighted;
}

/* Returns the training update of a position's holder, or NULL. */
static const uint8_t *upload_at(const struct qres_committee *member,
                                const struct committee_mate *mate,
                                unsigned position) {
    const struct committee_peer *holder;
    const uint8_t *update;

    if (!committee_has_holder(member, mate, position)) {
        return NULL;
    }
    holder = committee_holder(member, mate, position);
    update = qres_committee_update(member, holder);
    return committee_mate(member, holder)->is_author &&
                   committee_kind_of(member, update) != QRES_SUBMIT_EVALUATION
               ? update
               : NULL;
}

/* The checks are linear, so the errors of the uploads add up to 0. */
static int has_valid_sum(const struct qres_committee *member,
                         const struct committee_mate *mate) {
    size_t count = qres_training_coefficients(&member->config.training);
    uint32_t errors[2] = {0, 0};

    if (committee_has_payloads(member)) {
        return qres_committee_pads_cancel(member, mate);
    }
    for (unsigned i = 0; i < mate->size; i++) {
        const uint8_t *lanes =
            qres_committee_update(member, committee_holder(member, mate, i)) +
            2;
        uint32_t checks[2];

        qres_committee_check_lanes(lanes, count, checks);
        errors[0] += checks[0] - qres_load32(lanes + count * LANE_SIZE);
        errors[1] += checks[1] - qres_load32(lanes + (count + 1) * LANE_SIZE);
    }
    return errors[0] == 0 && errors[1] == 0;
}

/* Returns GROUP_UPLOADED or GROUP_ABSTAINED if a result lists the group. */
static enum group_state find_outcome(const struct qres_committee *member,
                                     const struct committee_mate *mate) {
    enum group_state state = mate->size == 0 ? GROUP_SILENT : GROUP_UPLOADED;

    for (unsigned i = 0; i < mate->size; i++) {
        const uint8_t *update = upload_at(member, mate, i);

        if (update == NULL) {
            return GROUP_SILENT;
        }
        if (committee_kind_of(member, update) != QRES_SUBMIT_CHANGE) {
            state = GROUP_ABSTAINED;
        }
    }
    return mate->is_corrupt ? GROUP_CORRUPT : state;
}

static void check_sums(struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct committee_mate *mates = committee_masks(member)->mates;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        if (mates[i].position != 0 ||
            find_outcome(member, &mates[i]) != GROUP_UPLOADED ||
            has_valid_sum(member, &mates[i])) {
            continue;
        }
        for (unsigned k = 0; k < mates[i].size; k++) {
            mates[committee_holder(member, &mates[i], k) - peers].is_corrupt =
                1;
        }
        qres_committee_note_fault(member, GROUP_FAULT_SUM, peers[i].number);
    }
}

/* Only the leader holds the uploads, so it may change their kind. */
static void discount_groups(struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const struct committee_mate *mates = committee_masks(member)->mates;
    uint8_t *updates = committee_area(member, AREA_UPDATES);

    for (uint32_t i = 0; i < member->peer_count; i++) {
        int has_change =
            peers[i].step.has_offer && mates[i].offer[0] == QRES_SUBMIT_CHANGE;
        /* The step has not waited for it, so its change will be outdated. */
        int is_training =
            (i == 0 || peers[i].step.is_present) &&
            qres_committee_get_peer_state(member, peers[i].number).is_training;

        if ((has_change || is_training) &&
            find_outcome(member, &mates[i]) != GROUP_UPLOADED) {
            qres_committee_send_group(member, &peers[i], 0);
        }
    }
    for (uint32_t i = 0; i < member->peer_count; i++) {
        if (find_outcome(member, &mates[i]) == GROUP_ABSTAINED) {
            updates[i * committee_update_size(&member->config) +
                    committee_kind_offset(&member->config)] =
                QRES_SUBMIT_ABSTENTION;
        }
    }
}

static int has_masked_evaluations(const struct qres_committee *member,
                                  const struct committee_mate *mate) {
    for (unsigned i = 0; i < mate->size; i++) {
        const struct committee_peer *holder;

        if (!committee_has_holder(member, mate, i)) {
            return 0;
        }
        holder = committee_holder(member, mate, i);
        if (!committee_mate(member, holder)->is_author ||
            !qres_committee_has_evaluated(
                member, qres_committee_update(member, holder))) {
            return 0;
        }
    }
    return mate->size != 0 && qres_committee_pads_cancel(member, mate);
}

/* The values of an incomplete group cannot be unmasked. */
static void discount_evaluations(struct qres_committee *member, size_t count) {
    const uint16_t *order = committee_view(member, AREA_ORDER);
    uint8_t *updates = committee_area(member, AREA_UPDATES);

    for (size_t i = 0; i < count; i++) {
        uint8_t *update =
            updates + order[i] * committee_update_size(&member->config);

        if (qres_committee_has_evaluated(member, update) &&
            !has_masked_evaluations(
                member, &committee_masks(member)->mates[order[i]])) {
            qres_committee_omit_values(member, update);
        }
    }
}

size_t qres_committee_select_groups(struct qres_committee *member,
                                    size_t count) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    uint16_t *order = committee_area(member, AREA_ORDER);
    struct committee_mate *mates = committee_masks(member)->mates;
    size_t listed = 0;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        mates[i].is_author = 0;
    }
    for (size_t i = 0; i < count; i++) {
        mates[order[i]].is_author = 1;
    }
    check_sums(member);
    for (size_t i = 0; i < count; i++) {
        const struct committee_peer *peer = &peers[order[i]];
        enum group_state state = find_outcome(member, &mates[order[i]]);

        if (state == GROUP_UPLOADED || state == GROUP_ABSTAINED ||
            committee_kind_of(member, qres_committee_update(member, peer)) ==
                QRES_SUBMIT_EVALUATION) {
            order[listed++] = order[i];
        }
    }
    if (listed != 0) {
        discount_groups(member);
    }
    if (committee_has_payloads(member)) {
        discount_evaluations(member, listed);
    }
    return listed;
}

/* Adds the weighted mean of a group to the sums of `count` values. */
static void add_group(const struct qres_committee *member,
                      const struct committee_mate *group, size_t offset,
                      size_t count, int64_t sums[GROUP_BLOCK_COUNT]) {
    const uint8_t *updates = committee_view(member, AREA_UPDATES);
    size_t size = committee_update_size(&member->config);
    uint32_t mean[GROUP_BLOCK_COUNT] = {0};

    for (size_t k = 0; k < GROUP_SIZE_MAX && group->holders[k] != 0; k++) {
        const uint8_t *lanes =
            updates + (group->holders[k] - 1u) * size + offset;

        for (size_t i = 0; i < count; i++) {
            mean[i] += qres_load32(lanes + i * LANE_SIZE);
        }
    }
    for (size_t i = 0; i < count; i++) {
        sums[i] += (int64_t)qres_int32(mean[i]) * group->weight;
    }
}

void qres_committee_average_groups(struct qres_committee *member,
                                   const uint16_t *counted,
                                   const uint32_t *weights, size_t count) {
    struct committee_mate *mates = committee_masks(member)->mates;
    size_t length = qres_training_coefficients(&member->config.training);
    int32_t *values = committee_area(member, AREA_WORK);
    uint64_t total = 0;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        mates[i].weight = 0;
    }
    for (size_t i = 0; i < count; i++) {
        mates[mates[counted[i]].first].weight += weights[i];
        total += weights[i];
    }
    for (size_t first = 0; first < length; first += GROUP_BLOCK_COUNT) {
        int64_t sums[GROUP_BLOCK_COUNT] = {0}; /* 2^31 * 2^16 * 2^8 at most */
        size_t block = length - first < GROUP_BLOCK_COUNT ? length - first
                                                          : GROUP_BLOCK_COUNT;

        for (uint32_t i = 0; i < member->peer_count; i++) {
            if (mates[i].weight != 0) {
                add_group(member, &mates[i], 2 + first * LANE_SIZE, block,
                          sums);
            }
        }
        for (size_t i = 0; i < block; i++) {
            values[first + i] = (int32_t)qres_merge_divide(sums[i], total);
        }
    }
}
