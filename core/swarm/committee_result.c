/*
 * committee_result.c: computes, reads and adopts the result of a step.
 *
 * Module: swarm. Spec: spec/committee.md 3.
 */
#include "committee_state.h"
#include "contribution.h"
#include "merge.h"

#define VOTE_CONTEXT "qres/1/committee-result"

enum { RESULT_AT_ERROR = 8, RESULT_AT_RUNS = 10, RESULT_AT_DEPTH = 12 };

/* In a chained swarm, the depth's high half and the loss precede the delta. */
enum { EXTENSION_AT_LOSS = 2, EXTENSION_SIZE = 6 };

/* ---- layout -------------------------------------------------------------- */

struct committee_layout
qres_committee_layout(const struct qres_committee_config *config, size_t runs) {
    const struct qres_training *training = &config->training;
    struct committee_layout at;

    at.delta = RESULT_HEADER_SIZE + runs * RESULT_RUN_SIZE +
               (qres_policy_is_chained(&config->policy) ? EXTENSION_SIZE : 0);
    at.votes =
        at.delta + QRES_CHANGE_SIZE(qres_training_coefficients(training),
                                    QRES_DELTA_BITS_FOR(training->change_bits));
    at.coefficients =
        at.votes + (size_t)committee_quorum(training) * COMMITTEE_VOTE_SIZE;
    at.end = at.coefficients + (size_t)4 * qres_training_coefficients(training);
    return at;
}

struct committee_layout
qres_committee_layout_of(const struct qres_committee *member,
                         const uint8_t *result) {
    return qres_committee_layout(&member->config,
                                 qres_load16(result + RESULT_AT_RUNS));
}

static size_t extension_offset(const uint8_t *result) {
    return RESULT_HEADER_SIZE +
           (size_t)qres_load16(result + RESULT_AT_RUNS) * RESULT_RUN_SIZE;
}

uint32_t qres_committee_depth_of(const struct qres_committee *member,
                                 const uint8_t *result) {
    uint32_t high = committee_is_chained(member)
                        ? qres_load16(result + extension_offset(result))
                        : 0;

    return high << 16 | qres_load16(result + RESULT_AT_DEPTH);
}

static uint32_t count_contributors(const uint8_t *result) {
    uint32_t count = 0;

    for (size_t i = 0; i < qres_load16(result + RESULT_AT_RUNS); i++) {
        count += result[RESULT_HEADER_SIZE + i * RESULT_RUN_SIZE + 4] + 1u;
    }
    return count;
}

int qres_committee_lists(const uint8_t *result, uint32_t contributor) {
    for (size_t i = 0; i < qres_load16(result + RESULT_AT_RUNS); i++) {
        const uint8_t *run = result + RESULT_HEADER_SIZE + i * RESULT_RUN_SIZE;

        if (contributor - qres_load32(run) <= run[4]) {
            return 1;
        }
    }
    return 0;
}

int qres_committee_is_well_formed(const struct qres_committee *member,
                                  const uint8_t *result, size_t size) {
    struct committee_layout at;

    if (size < RESULT_HEADER_SIZE) {
        return 0;
    }
    at = qres_committee_layout_of(member, result);
    return (size == at.coefficients || size == at.end) &&
           qres_load32(result + RESULT_AT_PARENT) < qres_load32(result) &&
           count_contributors(result) <= QRES_TRAINING_MEMBERS_MAX;
}

void qres_committee_digest(struct qres_committee *member, const uint8_t *result,
                           uint8_t digest[QRES_BLAKE3_SIZE]) {
    struct committee_layout at = qres_committee_layout_of(member, result);
    struct qres_blake3 *hash = committee_area(member, AREA_WORK);

    qres_blake3_init(hash);
    qres_blake3_push(hash, member->config.policy.swarm, QRES_SWARM_ID_SIZE);
    qres_blake3_push(hash, result, at.votes);
    qres_blake3_push(hash, result + at.coefficients, at.end - at.coefficients);
    qres_blake3_pull(hash, 0, digest, QRES_BLAKE3_SIZE);
}

void qres_committee_vote_text(const uint8_t digest[QRES_BLAKE3_SIZE],
                              uint8_t text[COMMITTEE_SIGNED_SIZE]) {
    memcpy(text, VOTE_CONTEXT, sizeof VOTE_CONTEXT - 1);
    memcpy(text + sizeof VOTE_CONTEXT - 1, digest, QRES_BLAKE3_SIZE);
}

/* ---- computing ----------------------------------------------------------- */

void qres_committee_derive(struct qres_committee *member, uint8_t *result) {
    const struct qres_training *training = &member->config.training;
    struct committee_layout at = qres_committee_layout_of(member, result);
    int32_t *work = committee_area(member, AREA_WORK);

    memcpy(work, committee_view(member, AREA_COEFFICIENTS),
           qres_training_coefficients(training) * sizeof *work);
    qres_change_apply(training, result + at.delta, work);
    for (size_t i = 0; i < qres_training_coefficients(training); i++) {
        qres_store32(result + at.coefficients + 4 * i, (uint32_t)work[i]);
    }
}

static const struct committee_peer *
ordered_peer(const struct qres_committee *member, size_t index) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const uint16_t *order = committee_view(member, AREA_ORDER);

    return &peers[order[index]];
}

static const uint8_t *ordered_change(const void *context, size_t index) {
    return qres_committee_update(context, ordered_peer(context, index)) + 2;
}

static void write_contributors(struct qres_committee *member, size_t count,
                               uint8_t *result) {
    int32_t *errors = committee_area(member, AREA_WORK);
    uint8_t *end = result + RESULT_HEADER_SIZE;
    uint16_t runs = 0;

    for (size_t i = 0; i < count; i++) {
        const struct committee_peer *peer = ordered_peer(member, i);

        errors[i] = qres_load16(qres_committee_update(member, peer));
        if (i != 0 && ordered_peer(member, i - 1)->number + 1 == peer->number) {
            end[-1]++;
        } else {
            qres_store32(end, peer->number);
            end[4] = 0;
            end += RESULT_RUN_SIZE;
            runs++;
        }
    }
    qres_merge_sort(errors, count);
    qres_store16(result + RESULT_AT_ERROR, (uint16_t)errors[count / 2]);
    qres_store16(result + RESULT_AT_RUNS, runs);
}

static void write_depth(const struct qres_committee *member, uint8_t *result) {
    uint32_t depth = member->depth + 1;

    if (committee_is_chained(member)) {
        qres_store16(result + extension_offset(result),
                     (uint16_t)(depth >> 16));
    } else if (depth > UINT16_MAX) {
        depth = UINT16_MAX;
    }
    qres_store16(result + RESULT_AT_DEPTH, (uint16_t)depth);
}

/* Reads the u32 at one offset of each contributor's update. */
static void gather_field(const struct qres_committee *member, size_t offset,
                         uint32_t *values, size_t count) {
    for (size_t i = 0; i < count; i++) {
        values[i] = qres_load32(
            qres_committee_update(member, ordered_peer(member, i)) + offset);
    }
}

/* Returns the weights, at the end of AREA_WORK, or NULL if there are none. */
static const uint32_t *weigh_contributors(struct qres_committee *member,
                                          size_t count) {
    const struct qres_training *training = &member->config.training;
    uint32_t *weights = committee_area(member, AREA_WORK);

    if (!committee_is_trusting(member)) {
        return NULL;
    }
    weights += qres_training_coefficients(training) + count;
    gather_field(member, committee_loss_offset(training) + 4, weights, count);
    qres_contribution_weigh(weights, count);
    return weights;
}

static void write_loss(struct qres_committee *member, const uint32_t *weights,
                       size_t count, uint8_t *result) {
    uint32_t *losses = committee_area(member, AREA_WORK);

    gather_field(member, committee_loss_offset(&member->config.training),
                 losses, count);
    qres_store32(result + extension_offset(result) + EXTENSION_AT_LOSS,
                 weights != NULL ? qres_loss_mean(losses, weights, count)
                                 : qres_loss_median(losses, count));
}

int qres_committee_compute(struct qres_committee *member, size_t count,
                           uint8_t digest[QRES_BLAKE3_SIZE]) {
    const struct qres_changes changes = {.get = ordered_change,
                                         .context = member,
                                         .count = count,
                                         .work =
                                             committee_area(member, AREA_WORK)};
    const uint8_t *parent = committee_view(member, AREA_RESULT);
    const uint8_t *previous =
        member->height == 0
            ? NULL
            : parent + qres_committee_layout_of(member, parent).delta;
    uint8_t *result = committee_area(member, AREA_CANDIDATE);
    const uint32_t *weights = weigh_contributors(member, count);

    QRES_ASSERT(count >= 1 && count <= member->config.capacity);
    qres_store32(result, member->step.index + 1);
    qres_store32(result + RESULT_AT_PARENT, member->height);
    write_contributors(member, count, result);
    write_depth(member, result);
    if (committee_is_chained(member)) {
        write_loss(member, weights, count, result);
    }
    if (qres_change_aggregate_weighted(
            &member->config.training, &changes, weights, previous,
            result + qres_committee_layout_of(member, result).delta) !=
        QRES_OK) {
        return 0;
    }
    qres_committee_derive(member, result);
    qres_committee_digest(member, result, digest);
    return 1;
}

/* ---- the member's result ------------------------------------------------- */

/* Returns the event, if any, for a newer result that may not descend. */
static uint8_t classify_descent(const struct qres_committee *member,
                                uint32_t parent, uint32_t depth) {
    uint32_t steps = depth - member->depth;
    int is_saturated = depth == UINT16_MAX && !committee_is_chained(member);

    if (parent == member->height || member->height == 0) {
        return 0;
    }
    if (parent < member->height ||
        (!is_saturated && (steps < 2 || steps - 1 > parent - member->height))) {
        return QRES_COMMITTEE_FORKED;
    }
    return QRES_COMMITTEE_SKIPPED;
}

void qres_committee_adopt(struct qres_committee *member,
                          const uint8_t *result) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);
    struct committee_layout at = qres_committee_layout_of(member, result);
    struct committee_retry *examination = &member->step.proposal.retry;
    int32_t *coefficients = committee_area(member, AREA_COEFFICIENTS);
    uint32_t depth = qres_committee_depth_of(member, result);

    if (!committee_is_newer(member, depth, qres_load32(result))) {
        return;
    }
    member->events |=
        classify_descent(member, qres_load32(result + RESULT_AT_PARENT), depth);
    qres_committee_resolve(member, result);
    memcpy(committee_area(member, AREA_RESULT), result, at.end);
    for (size_t i = 0; i < qres_training_coefficients(&member->config.training);
         i++) {
        coefficients[i] =
            qres_int32(qres_load32(result + at.coefficients + 4 * i));
    }
    qres_committee_digest(member, committee_view(member, AREA_RESULT),
                          member->digest);
    member->height = qres_load32(result);
    member->depth = depth;
    member->trainer.progress_us = member->now_us;
    member->awaited_height = 0;
    qres_committee_drop_candidate(member);
    member->download_height = 0;
    memset(examination, 0, sizeof *examination); /* it may await its parent */
    member->events |= QRES_COMMITTEE_MODEL | QRES_COMMITTEE_UNSAVED;
    for (uint32_t i = 0; i < member->peer_count; i++) {
        peers[i].is_ahead = 0;
    }
    if (!committee_is_certified(member) && !member->config.training.is_masked) {
        qres_committee_discard_updates(member);
    }
}

int qres_committee_get_model(const struct qres_committee *member,
                             struct qres_committee_model *model) {
    const uint8_t *result = committee_view(member, AREA_RESULT);

    *model = (struct qres_committee_model){
        .coefficients = committee_view(member, AREA_COEFFICIENTS),
        .error = UINT16_MAX};
    if (member->height == 0) {
        return 0;
    }
    memcpy(model->digest, member->digest, sizeof model->digest);
    model->step = member->height - 1;
    model->contributors = count_contributors(result);
    model->error = qres_load16(result + RESULT_AT_ERROR);
    return 1;
}

void qres_committee_get_lineage(const struct qres_committee *member,
                                struct qres_committee_lineage *lineage) {
    const uint8_t *result = committee_view(member, AREA_RESULT);

    lineage->depth = member->depth;
    lineage->parent_height = qres_load32(result + RESULT_AT_PARENT);
    lineage->loss =
        member->height != 0 && committee_is_chained(member)
            ? qres_load32(result + extension_offset(result) + EXTENSION_AT_LOSS)
            : QRES_LOSS_UNKNOWN;
}

uint32_t qres_committee_contributor(const struct qres_committee *member,
                                    uint32_t index) {
    const uint8_t *result = committee_view(member, AREA_RESULT);
    const uint8_t *run = result + RESULT_HEADER_SIZE;

    QRES_ASSERT(index < count_contributors(result));
    for (; index > run[4]; run += RESULT_RUN_SIZE) {
        index -= run[4] + 1u;
    }
    return qres_load32(run) + index;
}
