/*
 * committee_result.c: reads and adopts the result of a step.
 *
 * Module: swarm. Spec: spec/committee.md 3.
 */
#include "committee_groups.h"
#include "exact.h"

#define VOTE_CONTEXT "qres/1/committee-result"

/* ---- layout -------------------------------------------------------------- */

static struct committee_layout
place_fields(const struct qres_committee_config *config, size_t runs,
             size_t entries) {
    const struct qres_training *training = &config->training;
    size_t votes = (size_t)committee_quorum(training) * COMMITTEE_VOTE_SIZE;
    size_t start = RESULT_HEADER_SIZE + runs * RESULT_RUN_SIZE;
    struct committee_layout at;

    if (qres_policy_is_extended(&config->policy)) {
        at.votes = start + EXTENSION_SIZE + entries * METRIC_SIZE;
        at.delta = at.votes + votes;
        at.coefficients = at.delta + committee_delta_size(training);
    } else {
        at.delta = start + (qres_policy_is_chained(&config->policy)
                                ? EXTENSION_AT_APPLIED
                                : 0);
        at.votes = at.delta + committee_delta_size(training);
        at.coefficients = at.votes + votes;
    }
    at.end = at.coefficients + (size_t)4 * committee_coefficients(training);
    return at;
}

struct committee_layout
qres_committee_layout(const struct qres_committee_config *config, size_t runs) {
    return place_fields(config, runs, qres_policy_metrics(&config->policy) + 1);
}

struct committee_layout
qres_committee_least_layout(const struct qres_committee_config *config) {
    return place_fields(config, 1, 0);
}

static size_t count_entries(const struct qres_committee *member,
                            const uint8_t *result) {
    return committee_is_extended(member)
               ? (size_t)qres_load16(result + RESULT_AT_RUNS) >>
                     RUNS_ENTRY_SHIFT
               : 0;
}

static size_t count_runs(const struct qres_committee *member,
                         const uint8_t *result) {
    return qres_load16(result + RESULT_AT_RUNS) -
           (count_entries(member, result) << RUNS_ENTRY_SHIFT);
}

struct committee_layout
qres_committee_layout_of(const struct qres_committee *member,
                         const uint8_t *result) {
    return place_fields(&member->config, count_runs(member, result),
                        count_entries(member, result));
}

/* Returns the end of the runs. */
static const uint8_t *extension_of(const struct qres_committee *member,
                                   const uint8_t *result) {
    return result + RESULT_HEADER_SIZE +
           count_runs(member, result) * RESULT_RUN_SIZE;
}

uint32_t qres_committee_depth_of(const struct qres_committee *member,
                                 const uint8_t *result) {
    uint32_t high = committee_is_chained(member)
                        ? qres_load16(extension_of(member, result))
                        : 0;

    return high << 16 | qres_load16(result + RESULT_AT_DEPTH);
}

uint32_t qres_committee_applied_of(const struct qres_committee *member,
                                   const uint8_t *result) {
    return committee_is_extended(member)
               ? qres_load32(extension_of(member, result) +
                             EXTENSION_AT_APPLIED)
               : qres_committee_depth_of(member, result);
}

int qres_committee_is_evaluation(const struct qres_committee *member,
                                 const uint8_t *result) {
    return committee_is_extended(member) &&
           extension_of(member, result)[EXTENSION_AT_KIND] != 0;
}

static uint32_t count_contributors(const struct qres_committee *member,
                                   const uint8_t *result) {
    const uint8_t *end = extension_of(member, result);
    uint32_t count = 0;

    for (result += RESULT_HEADER_SIZE; result < end;
         result += RESULT_RUN_SIZE) {
        count += result[4] + 1u;
    }
    return count;
}

static uint32_t first_of_run(const struct qres_committee *member,
                             const uint8_t *run) {
    return qres_load32(run) &
           ~(committee_is_extended(member) ? RUN_ABSTAINED : 0);
}

static const uint8_t *run_of(const struct qres_committee *member,
                             const uint8_t *result, uint32_t contributor) {
    const uint8_t *end = extension_of(member, result);

    for (result += RESULT_HEADER_SIZE; result < end;
         result += RESULT_RUN_SIZE) {
        if (contributor - first_of_run(member, result) <= result[4]) {
            return result;
        }
    }
    return NULL;
}

int qres_committee_lists(const struct qres_committee *member,
                         const uint8_t *result, uint32_t contributor) {
    return run_of(member, result, contributor) != NULL;
}

int qres_committee_counts(const struct qres_committee *member,
                          const uint8_t *result, uint32_t contributor) {
    const uint8_t *run = run_of(member, result, contributor);

    return run != NULL && qres_load32(run) < RUN_ABSTAINED;
}

size_t qres_committee_needed_size(const struct qres_committee *member,
                                  const uint8_t *result, uint32_t height) {
    struct committee_layout at = qres_committee_layout_of(member, result);
    int has_parent = qres_load32(result + RESULT_AT_PARENT) == height;

    if (has_parent && qres_committee_is_evaluation(member, result)) {
        return at.delta;
    }
    return has_parent || committee_is_exact(&member->config.training)
               ? at.coefficients
               : at.end;
}

int qres_committee_is_well_formed(const struct qres_committee *member,
                                  const uint8_t *result, size_t size) {
    struct committee_layout at;
    size_t digests;

    if (size < RESULT_HEADER_SIZE) {
        return 0;
    }
    at = qres_committee_layout_of(member, result);
    if (size < at.delta) {
        return 0;
    }
    digests = (size_t)qres_committee_is_evaluation(member, result);
    return (size == at.coefficients || size == at.end ||
            (size == at.delta && digests != 0)) &&
           count_entries(member, result) >= digests &&
           count_entries(member, result) - digests <=
               qres_policy_metrics(&member->config.policy) &&
           qres_load32(result + RESULT_AT_PARENT) < qres_load32(result) &&
           count_contributors(member, result) <= QRES_TRAINING_MEMBERS_MAX;
}

void qres_committee_digest(struct qres_committee *member, const uint8_t *result,
                           uint8_t digest[QRES_BLAKE3_SIZE]) {
    struct committee_layout at = qres_committee_layout_of(member, result);
    struct qres_blake3 *hash = committee_area(member, AREA_WORK);
    size_t rest = committee_is_extended(member) ? at.delta : at.coefficients;

    qres_blake3_init(hash);
    qres_blake3_push(hash, member->config.policy.swarm, QRES_SWARM_ID_SIZE);
    qres_blake3_push(hash, result, at.votes);
    qres_blake3_push(hash, result + rest, at.end - rest);
    qres_blake3_pull(hash, 0, digest, QRES_BLAKE3_SIZE);
}

void qres_committee_vote_text(const uint8_t digest[QRES_BLAKE3_SIZE],
                              uint8_t text[COMMITTEE_SIGNED_SIZE]) {
    memcpy(text, VOTE_CONTEXT, sizeof VOTE_CONTEXT - 1);
    memcpy(text + sizeof VOTE_CONTEXT - 1, digest, QRES_BLAKE3_SIZE);
}

void qres_committee_derive(struct qres_committee *member, uint8_t *result) {
    const struct qres_training *training = &member->config.training;
    struct committee_layout at = qres_committee_layout_of(member, result);
    size_t count = committee_coefficients(training);
    int32_t *work = committee_area(member, AREA_WORK);

    if (committee_has_payloads(member)) {
        return;
    }
    memcpy(work, committee_view(member, AREA_COEFFICIENTS),
           count * sizeof *work);
    if (committee_is_exact(training)) {
        for (size_t i = 0; i < count; i++) {
            work[i] = qres_exact_to_units(
                qres_load64(result + at.delta + i * EXACT_SIZE),
                training->fraction_bits);
        }
    } else if (!qres_committee_is_evaluation(member, result)) {
        qres_change_apply(training, result + at.delta, work);
    }
    for (size_t i = 0; i < count; i++) {
        qres_store32(result + at.coefficients + 4 * i, (uint32_t)work[i]);
    }
}

/* ---- the member's result ------------------------------------------------- */

const uint8_t *qres_committee_own_delta(const struct qres_committee *member) {
    const uint8_t *result = committee_view(member, AREA_RESULT);

    if (committee_has_payloads(member) && member->height == 0) {
        return member->config.training.initial;
    }
    return result + qres_committee_layout_of(member, result).delta;
}

const uint8_t *
qres_committee_model_digest(const struct qres_committee *member) {
    const uint8_t *result = committee_view(member, AREA_RESULT);

    return qres_committee_is_evaluation(member, result)
               ? extension_of(member, result) + EXTENSION_SIZE
               : member->digest;
}

int qres_committee_keeps_model(const struct qres_committee *member,
                               const uint8_t *result) {
    return qres_committee_is_evaluation(member, result) &&
           memcmp(extension_of(member, result) + EXTENSION_SIZE,
                  qres_committee_model_digest(member), QRES_BLAKE3_SIZE) == 0;
}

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

static void adopt_payload(struct qres_committee *member) {
    const struct committee_payload_port *port =
        &committee_payloads(member)->port;

    if (port->adopt != NULL) {
        port->adopt(port->context, qres_committee_own_delta(member));
    }
}

void qres_committee_adopt(struct qres_committee *member,
                          const uint8_t *result) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);
    struct committee_layout at = qres_committee_layout_of(member, result);
    struct committee_retry *examination = &member->step.proposal.retry;
    int32_t *coefficients = committee_area(member, AREA_COEFFICIENTS);
    size_t count = committee_coefficients(&member->config.training);
    uint32_t depth = qres_committee_depth_of(member, result);

    if (!committee_is_newer(member, depth, qres_load32(result))) {
        return;
    }
    member->events |=
        classify_descent(member, qres_load32(result + RESULT_AT_PARENT), depth);
    qres_committee_resolve(member, result);
    memcpy(committee_area(member, AREA_RESULT), result, at.end);
    for (size_t i = 0; i < count; i++) {
        coefficients[i] =
            qres_int32(qres_load32(result + at.coefficients + 4 * i));
    }
    qres_committee_digest(member, committee_view(member, AREA_RESULT),
                          member->digest);
    member->height = qres_load32(result);
    member->depth = depth;
    if (committee_has_payloads(member)) {
        adopt_payload(member);
    }
    member->trainer.progress_us = member->now_us;
    member->awaited_height = 0;
    qres_committee_drop_candidate(member);
    member->download_height = 0;
    memset(examination, 0, sizeof *examination); /* it may await its parent */
    member->events |= QRES_COMMITTEE_MODEL | QRES_COMMITTEE_UNSAVED;
    for (uint32_t i = 0; i < member->peer_count; i++) {
        peers[i].was_ahead = peers[i].is_ahead;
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
        .coefficients = committee_has_payloads(member)
                            ? NULL
                            : committee_view(member, AREA_COEFFICIENTS),
        .error = UINT16_MAX};
    if (member->height == 0) {
        return 0;
    }
    memcpy(model->digest, member->digest, sizeof model->digest);
    model->step = member->height - 1;
    model->contributors = count_contributors(member, result);
    model->error = qres_load16(result + RESULT_AT_ERROR);
    return 1;
}

void qres_committee_get_lineage(const struct qres_committee *member,
                                struct qres_committee_lineage *lineage) {
    const uint8_t *result = committee_view(member, AREA_RESULT);

    lineage->depth = qres_committee_applied_of(member, result);
    lineage->parent_height = qres_load32(result + RESULT_AT_PARENT);
    lineage->loss =
        member->height != 0 && committee_is_chained(member)
            ? qres_load32(extension_of(member, result) + EXTENSION_AT_LOSS)
            : QRES_LOSS_UNKNOWN;
}

void qres_committee_get_summary(const struct qres_committee *member,
                                struct qres_committee_summary *summary) {
    const uint8_t *result = committee_view(member, AREA_RESULT);
    const uint8_t *entries = extension_of(member, result) + EXTENSION_SIZE;

    *summary = (struct qres_committee_summary){
        .coefficients = committee_is_exact(&member->config.training)
                            ? qres_committee_own_delta(member)
                            : NULL,
        .results = member->depth,
        .is_evaluation = (uint8_t)qres_committee_is_evaluation(member, result)};
    memcpy(summary->digest, qres_committee_model_digest(member),
           sizeof summary->digest);
    for (size_t i = summary->is_evaluation; i < count_entries(member, result);
         i++) {
        summary->metric_count += (uint32_t)qres_committee_load_metric(
            entries + i * METRIC_SIZE,
            &summary->metrics[summary->metric_count]);
    }
}

/* Returns the run of a contributor, and makes `index` relative to it. */
static const uint8_t *find_run(const struct qres_committee *member,
                               uint32_t *index) {
    const uint8_t *result = committee_view(member, AREA_RESULT);
    const uint8_t *run = result + RESULT_HEADER_SIZE;

    QRES_ASSERT(*index < count_contributors(member, result));
    for (; *index > run[4]; run += RESULT_RUN_SIZE) {
        *index -= run[4] + 1u;
    }
    return run;
}

uint32_t qres_committee_contributor(const struct qres_committee *member,
                                    uint32_t index) {
    const uint8_t *run = find_run(member, &index);

    return first_of_run(member, run) + index;
}

int qres_committee_has_abstained(const struct qres_committee *member,
                                 uint32_t index) {
    const uint8_t *run = find_run(member, &index);

    return first_of_run(member, run) != qres_load32(run);
}
