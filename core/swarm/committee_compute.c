/*
 * committee_compute.c: computes the result of a step from its updates.
 *
 * Module: swarm. Spec: spec/committee.md 3 and 8.2, spec/change.md.
 */
#include "committee_groups.h"
#include "contribution.h"
#include "exact.h"
#include "merge.h"

/* The updates of a result. Only the counted ones enter its means. */
struct tally {
    struct qres_committee *member;
    const uint16_t *counted; /* indices of peers */
    size_t count;
    size_t listed;
    int is_evaluation;
};

static const uint8_t *update_of(const struct qres_committee *member,
                                uint16_t index) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);

    return qres_committee_update(member, &peers[index]);
}

static const uint8_t *counted_update(const struct tally *tally, size_t index) {
    return update_of(tally->member, tally->counted[index]);
}

static const uint8_t *counted_change(const void *context, size_t index) {
    return counted_update(context, index) + 2;
}

/* ---- metrics ------------------------------------------------------------- */

int qres_metric_has_valid_name(const struct qres_metric *metric) {
    int has_ended = 0;

    for (size_t i = 0; i < sizeof metric->name; i++) {
        uint8_t byte = (uint8_t)metric->name[i];

        if (byte != 0 && (has_ended || byte < ' ' || byte > '~')) {
            return 0;
        }
        has_ended = byte == 0;
    }
    return metric->name[0] != '\0';
}

int qres_committee_load_metric(const uint8_t *in, struct qres_metric *metric) {
    memcpy(metric->name, in, sizeof metric->name);
    metric->value = qres_load64(in + sizeof metric->name);
    return qres_metric_has_valid_name(metric) && exact_is_finite(metric->value);
}

void qres_committee_store_metric(uint8_t *out,
                                 const struct qres_metric *metric) {
    memcpy(out, metric->name, sizeof metric->name);
    qres_store64(out + sizeof metric->name, metric->value);
}

/* Looks up the value of the first valid metric with this name in a list. */
static int find_metric(const uint8_t *list, size_t count,
                       struct qres_metric *metric) {
    for (; count != 0; count--, list += METRIC_SIZE) {
        if (memcmp(list, metric->name, sizeof metric->name) == 0 &&
            qres_committee_load_metric(list, metric)) {
            return 1;
        }
    }
    return 0;
}

static const uint8_t *metrics_of(const struct qres_committee *member,
                                 const uint8_t *update) {
    return update + committee_kind_offset(&member->config) + 1;
}

/* Returns the number of examples of each counted update, none of them 0. */
static uint32_t *gather_examples(const struct tally *tally,
                                 uint32_t *examples) {
    const struct qres_training *training = &tally->member->config.training;

    for (size_t i = 0; i < tally->count; i++) {
        examples[i] = training->faults != 0
                          ? 1
                          : qres_load32(counted_update(tally, i) +
                                        committee_loss_offset(training) + 4);
    }
    qres_contribution_fill(examples, tally->count);
    return examples;
}

/* Sums a masked value, and returns the divisor, or 0 if no group reports it. */
static uint64_t sum_masked(const struct tally *tally,
                           const struct qres_metric *label) {
    return qres_committee_sum_values(
        tally->member, tally->counted,
        gather_examples(tally, committee_area(tally->member, AREA_WORK)),
        tally->count, label);
}

static int has_masked_values(const struct tally *tally) {
    return committee_masks_values(&tally->member->config.training);
}

/* Sets the value of a named metric, or returns 0 if too few report it. */
static int combine_metric(const struct tally *tally,
                          struct qres_metric *metric) {
    struct qres_committee *member = tally->member;
    uint64_t *values = committee_area(member, AREA_WORK);
    uint32_t *weights =
        gather_examples(tally, (uint32_t *)(values + tally->count));
    size_t known = 0;

    if (has_masked_values(tally)) {
        uint64_t total = sum_masked(tally, metric);

        metric->value =
            total == 0 ? 0
                       : qres_wide_take_float(&committee_payloads(member)->sum,
                                              total, FLOAT_BINARY64);
        return total != 0;
    }
    for (size_t i = 0; i < tally->count; i++) {
        if (find_metric(metrics_of(member, counted_update(tally, i)),
                        qres_policy_metrics(&member->config.policy), metric)) {
            weights[known] = weights[i];
            values[known++] = metric->value;
        }
    }
    if (committee_is_trusting(member)) {
        metric->value = qres_exact_mean(values, weights, known);
        return 1;
    }
    metric->value = qres_exact_median(values, known);
    return known >= committee_quorum(&member->config.training);
}

/* Returns the number of metrics that it has written. */
static size_t write_metrics(const struct tally *tally, uint8_t *out) {
    size_t slots = qres_policy_metrics(&tally->member->config.policy);
    size_t count = 0;

    for (size_t i = 0; i < tally->count * slots && count < slots; i++) {
        const uint8_t *list =
            metrics_of(tally->member, counted_update(tally, i / slots));
        struct qres_metric metric;

        if (qres_committee_load_metric(list + i % slots * METRIC_SIZE,
                                       &metric) &&
            !find_metric(out, count, &metric) &&
            combine_metric(tally, &metric)) {
            qres_committee_store_metric(out + count++ * METRIC_SIZE, &metric);
        }
    }
    return count;
}

/* ---- contributors -------------------------------------------------------- */

/* Alternation keeps either kind from starving the other. */
static int chooses_evaluation(const struct qres_committee *member,
                              size_t listed) {
    const struct qres_committee_config *config = &member->config;
    const uint16_t *order = committee_view(member, AREA_ORDER);
    size_t count = 0;

    for (size_t i = 0; i < listed; i++) {
        count += committee_kind_of(member, update_of(member, order[i])) ==
                 QRES_SUBMIT_EVALUATION;
    }
    if (count != 0 && listed - count < qres_committee_updates_min(member)) {
        return 1;
    }
    return count > config->training.faults &&
           !qres_committee_is_evaluation(member,
                                         committee_view(member, AREA_RESULT));
}

int qres_committee_has_evaluated(const struct qres_committee *member,
                                 const uint8_t *update) {
    return committee_kind_of(member, update) == QRES_SUBMIT_EVALUATION &&
           (qres_load32(update +
                        committee_loss_offset(&member->config.training)) !=
                QRES_LOSS_UNKNOWN ||
            (qres_policy_metrics(&member->config.policy) != 0 &&
             metrics_of(member, update)[0] != 0));
}

static int is_counted(const struct tally *tally, const uint8_t *update) {
    return tally->is_evaluation
               ? qres_committee_has_evaluated(tally->member, update)
               : committee_kind_of(tally->member, update) == QRES_SUBMIT_CHANGE;
}

/* Writes the runs, returns their number, and selects the counted updates. */
static size_t write_contributors(struct tally *tally, uint8_t *result) {
    struct qres_committee *member = tally->member;
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    uint16_t *order = committee_area(member, AREA_ORDER);
    uint16_t *counted =
        order + (committee_is_extended(member) ? tally->listed : 0);
    uint8_t *end = result + RESULT_HEADER_SIZE;
    uint32_t previous = 0;
    size_t runs = 0;

    for (size_t i = 0; i < tally->listed; i++) {
        uint32_t number = peers[order[i]].number;

        if (is_counted(tally, update_of(member, order[i]))) {
            counted[tally->count++] = order[i];
        } else {
            number |= RUN_ABSTAINED;
        }
        if (i != 0 && previous + 1 == number) {
            end[-1]++;
        } else {
            qres_store32(end, number);
            end[4] = 0;
            end += RESULT_RUN_SIZE;
            runs++;
        }
        previous = number;
    }
    tally->counted = counted;
    return runs;
}

/* ---- the other fields ---------------------------------------------------- */

static uint16_t unmask_error(const struct tally *tally) {
    uint64_t total = sum_masked(tally, &qres_committee_error_label);
    int64_t mean;

    if (total == 0) {
        return UINT16_MAX;
    }
    mean = qres_wide_take_integer(&committee_payloads(tally->member)->sum,
                                  total, 0);
    return mean >= 0 && mean < UINT16_MAX ? (uint16_t)mean : UINT16_MAX;
}

static uint32_t unmask_loss(const struct tally *tally) {
    uint64_t total = sum_masked(tally, &qres_committee_loss_label);

    return total == 0 ? QRES_LOSS_UNKNOWN
                      : (uint32_t)qres_wide_take_float(
                            &committee_payloads(tally->member)->sum, total,
                            FLOAT_BINARY32);
}

static uint16_t find_median_error(const struct tally *tally) {
    int32_t *errors = committee_area(tally->member, AREA_WORK);
    struct qres_committee_model parent;

    if (tally->is_evaluation || tally->count == 0) {
        (void)qres_committee_get_model(tally->member, &parent);
        return parent.error;
    }
    if (has_masked_values(tally)) {
        return unmask_error(tally);
    }
    for (size_t i = 0; i < tally->count; i++) {
        errors[i] = qres_load16(counted_update(tally, i));
    }
    qres_merge_sort(errors, tally->count);
    return (uint16_t)errors[tally->count / 2];
}

/* Returns the weights, at the end of AREA_WORK, or NULL if there are none. */
static const uint32_t *weigh_contributors(const struct tally *tally) {
    uint32_t *weights = committee_area(tally->member, AREA_WORK);

    if (!committee_is_trusting(tally->member)) {
        return NULL;
    }
    weights +=
        committee_coefficients(&tally->member->config.training) + tally->listed;
    qres_contribution_weigh(gather_examples(tally, weights), tally->count);
    return weights;
}

static uint32_t combine_losses(const struct tally *tally) {
    size_t offset = committee_loss_offset(&tally->member->config.training);
    uint32_t *losses = committee_area(tally->member, AREA_WORK);
    const uint32_t *weights = weigh_contributors(tally);
    size_t known = 0;

    if (has_masked_values(tally)) {
        return unmask_loss(tally);
    }
    for (size_t i = 0; i < tally->count; i++) {
        losses[i] = qres_load32(counted_update(tally, i) + offset);
        known += (size_t)qres_loss_is_finite(losses[i]);
    }
    if (committee_is_extended(tally->member) &&
        known < committee_quorum(&tally->member->config.training)) {
        return QRES_LOSS_UNKNOWN;
    }
    return weights != NULL ? qres_loss_mean(losses, weights, tally->count)
                           : qres_loss_median(losses, tally->count);
}

/* Returns the number of entries. */
static size_t write_extension(const struct tally *tally, uint8_t *out) {
    const struct qres_committee *member = tally->member;
    const uint8_t *parent = committee_view(member, AREA_RESULT);
    size_t digests = (size_t)tally->is_evaluation;

    qres_store32(out + EXTENSION_AT_APPLIED,
                 qres_committee_applied_of(member, parent) +
                     !tally->is_evaluation);
    out[EXTENSION_AT_KIND] = (uint8_t)tally->is_evaluation;
    out += EXTENSION_SIZE;
    if (tally->is_evaluation) {
        memcpy(out, qres_committee_model_digest(member), QRES_BLAKE3_SIZE);
    }
    return digests + write_metrics(tally, out + digests * METRIC_SIZE);
}

static void write_fields(struct tally *tally, uint8_t *result) {
    const struct qres_committee *member = tally->member;
    size_t runs = write_contributors(tally, result);
    uint8_t *extension = result + RESULT_HEADER_SIZE + runs * RESULT_RUN_SIZE;
    uint32_t depth = member->depth + 1;

    qres_store32(result, member->step.index + 1);
    qres_store32(result + RESULT_AT_PARENT, member->height);
    qres_store16(result + RESULT_AT_ERROR, find_median_error(tally));
    if (committee_is_chained(member)) {
        qres_store16(extension, (uint16_t)(depth >> 16));
        qres_store32(extension + EXTENSION_AT_LOSS, combine_losses(tally));
    } else if (depth > UINT16_MAX) {
        depth = UINT16_MAX;
    }
    if (committee_is_extended(member)) {
        runs |= write_extension(tally, extension) << RUNS_ENTRY_SHIFT;
    }
    qres_store16(result + RESULT_AT_RUNS, (uint16_t)runs);
    qres_store16(result + RESULT_AT_DEPTH, (uint16_t)depth);
}

/* Returns 0 if a masked swarm has no delta, or the host cannot compute it. */
static int write_delta(const struct tally *tally, uint8_t *delta) {
    struct qres_committee *member = tally->member;
    const struct qres_training *training = &member->config.training;
    const struct qres_changes changes = {.get = counted_change,
                                         .context = tally,
                                         .count = tally->count,
                                         .work =
                                             committee_area(member, AREA_WORK)};
    const uint8_t *previous = qres_committee_own_delta(member);
    const uint8_t *momentum =
        member->height == 0 || training->momentum == 0 ? NULL : previous;

    if (tally->is_evaluation ||
        (tally->count == 0 &&
         (committee_is_exact(training) || committee_has_payloads(member)))) {
        memcpy(delta, previous, committee_delta_size(training));
    } else if (tally->count == 0) {
        memset(delta, 0, committee_delta_size(training));
    } else if (committee_has_payloads(member)) {
        return qres_committee_combine_payloads(
            member, tally->counted,
            gather_examples(tally, (uint32_t *)changes.work), tally->count,
            delta);
    } else if (committee_is_exact(training)) {
        (void)gather_examples(tally, (uint32_t *)changes.work);
        qres_exact_aggregate(training, &changes, previous, delta);
    } else if (committee_has_groups(member)) {
        qres_committee_average_groups(member, tally->counted,
                                      weigh_contributors(tally), tally->count);
        qres_change_make_delta(training, changes.work, momentum, delta);
    } else {
        return qres_change_aggregate_weighted(training, &changes,
                                              weigh_contributors(tally),
                                              momentum, delta) == QRES_OK;
    }
    return 1;
}

int qres_committee_compute(struct qres_committee *member, size_t count,
                           uint8_t digest[QRES_BLAKE3_SIZE]) {
    struct tally tally = {.member = member,
                          .listed = count,
                          .is_evaluation = chooses_evaluation(member, count)};
    uint8_t *result = committee_area(member, AREA_CANDIDATE);

    QRES_ASSERT(count >= 1 && count <= member->config.capacity);
    write_fields(&tally, result);
    /* With fewer changes, the malicious ones could be the majority. */
    if (!tally.is_evaluation && tally.count != 0 &&
        tally.count < committee_quorum(&member->config.training)) {
        return 0;
    }
    if (!write_delta(&tally,
                     result + qres_committee_layout_of(member, result).delta)) {
        return 0;
    }
    qres_committee_derive(member, result);
    qres_committee_digest(member, result, digest);
    return 1;
}
