/*
 * committee_submission.c: follows a member's change until it counts or ends.
 *
 * Module: swarm. Spec: spec/committee.md 2.1.
 *
 * A submission stays pending only while neither the member's result nor any of
 * its ancestors can include it. An update counts only in a child of the result
 * for which it was signed, so no model includes a change twice.
 */
#include "committee_groups.h"
#include "exact.h"

static int
is_valid_extension(const struct qres_committee *member,
                   const struct qres_committee_extension *extension) {
    const struct qres_metric *metrics = extension->metrics;

    if (extension->kind > (committee_is_extended(member)
                               ? QRES_SUBMIT_EVALUATION
                               : QRES_SUBMIT_CHANGE) ||
        extension->metric_count > qres_policy_metrics(&member->config.policy) ||
        (extension->change != NULL &&
         !committee_is_exact(&member->config.training))) {
        return 0;
    }
    for (size_t i = 0;
         committee_is_extended(member) && i < extension->metric_count; i++) {
        if (!qres_metric_has_valid_name(&metrics[i]) ||
            !exact_is_finite(metrics[i].value)) {
            return 0;
        }
        for (size_t k = 0; k < i; k++) {
            if (memcmp(metrics[k].name, metrics[i].name,
                       QRES_METRIC_NAME_SIZE) == 0) {
                return 0;
            }
        }
    }
    return 1;
}

static int encode_exact(const struct qres_training *training,
                        const int32_t *units, const uint64_t *numbers,
                        uint8_t *out) {
    size_t count = qres_training_coefficients(training);

    for (size_t i = 0; numbers != NULL && i < count; i++) {
        if (!exact_is_finite(numbers[i])) {
            return QRES_E_RANGE;
        }
    }
    for (size_t i = 0; i < count; i++) {
        qres_store64(out + i * EXACT_SIZE,
                     numbers != NULL ? numbers[i]
                                     : qres_exact_from_units(
                                           units[i], training->fraction_bits));
    }
    return QRES_OK;
}

static void store_extension(const struct qres_committee_config *config,
                            const struct qres_committee_extension *extension,
                            uint8_t *update) {
    uint8_t *out = update + committee_kind_offset(config);

    *out++ = extension->kind;
    memset(out, 0, qres_policy_metrics(&config->policy) * (size_t)METRIC_SIZE);
    for (size_t i = 0; i < extension->metric_count; i++) {
        qres_committee_store_metric(out + i * METRIC_SIZE,
                                    &extension->metrics[i]);
    }
}

/* Writes the submission's change, if any, and changes nothing on error. */
static int store_change(struct qres_committee *member,
                        const struct qres_committee_submission *submission,
                        const struct qres_committee_extension *extension) {
    const struct qres_training *training = &member->config.training;
    uint8_t *change = (uint8_t *)committee_area(member, AREA_SUBMISSION) + 2;
    struct qres_rng rng = member->rng;
    int result;

    if (committee_has_groups(member)) {
        return qres_committee_hold_change(member, submission, extension->kind);
    }
    if (extension->kind != QRES_SUBMIT_CHANGE ||
        committee_has_payloads(member)) {
        return QRES_OK;
    }
    if (committee_is_exact(training)) {
        return encode_exact(training, submission->change, extension->change,
                            change);
    }
    result = qres_change_encode(training, submission->change,
                                qres_rng_u64(&rng), change);
    if (result == QRES_OK) {
        member->rng = rng;
    }
    return result;
}

int qres_committee_offer_payload(
    struct qres_committee *member,
    const struct qres_committee_submission *submission,
    const struct qres_committee_extension *extension,
    const struct payload_submission *payload) {
    const struct qres_training *training = &member->config.training;
    uint8_t *update = committee_area(member, AREA_SUBMISSION);
    uint8_t *loss = update + committee_loss_offset(training);
    int result;

    if (!is_valid_extension(member, extension) ||
        committee_has_payloads(member) != (payload != NULL)) {
        return QRES_E_ARG;
    }
    if (committee_masks_values(training) &&
        !qres_committee_can_mask_values(submission, extension)) {
        return QRES_E_RANGE;
    }
    result = store_change(member, submission, extension);
    if (result != QRES_OK) {
        return result;
    }
    if (QRES_HAVE_EXTENDED_POLICY && payload != NULL) {
        memcpy(update + 2, payload->id, sizeof payload->id);
        committee_payloads(member)->largest = payload->largest;
    }
    if (committee_is_extended(member)) {
        store_extension(&member->config, extension, update);
    }
    qres_store16(update, submission->error);
    if (committee_is_chained(member)) {
        qres_store32(loss, submission->loss);
    }
    if (committee_is_trusting(member)) {
        qres_store32(loss + 4, submission->examples);
    }
    if (committee_has_groups(member)) {
        qres_committee_identify_submission(member);
    }
    member->submitted_height =
        training->is_masked ? member->step.index + 1 : submission->sent_height;
    member->outcome = member->submitted_height == 0 ? QRES_OUTCOME_WAITING
                                                    : QRES_OUTCOME_SENT;
    member->age = 0;
    member->trainer.submitted_us = 0;
    member->trainer.patience_s = submission->patience_s;
    member->due_us = 0;
    return QRES_OK;
}

int qres_committee_offer_extended(
    struct qres_committee *member,
    const struct qres_committee_submission *submission,
    const struct qres_committee_extension *extension) {
    return qres_committee_offer_payload(member, submission, extension, NULL);
}

int qres_committee_offer(struct qres_committee *member,
                         const struct qres_committee_submission *submission) {
    return qres_committee_offer_extended(member, submission,
                                         &(struct qres_committee_extension){0});
}

int qres_committee_submit(struct qres_committee *member, const int32_t *change,
                          uint16_t error) {
    const struct qres_committee_submission submission = {
        .change = change, .loss = QRES_LOSS_UNKNOWN, .error = error};

    return qres_committee_offer(member, &submission);
}

enum qres_submission_outcome
qres_committee_get_outcome(const struct qres_committee *member) {
    return (enum qres_submission_outcome)member->outcome;
}

void qres_committee_withdraw(struct qres_committee *member) {
    if (committee_has_submission(member)) {
        member->outcome = member->outcome == QRES_OUTCOME_SENT
                              ? QRES_OUTCOME_UNKNOWN
                              : QRES_OUTCOME_WITHDRAWN;
        member->due_us = 0;
    }
}

static void end_submission(struct qres_committee *member,
                           enum qres_submission_outcome outcome) {
    qres_committee_expect_next(member, committee_own_kind(member));
    member->outcome = (uint8_t)outcome;
    member->events |= outcome == QRES_OUTCOME_INCLUDED ? QRES_COMMITTEE_INCLUDED
                                                       : QRES_COMMITTEE_DROPPED;
}

/* A result of equal depth also counts, because a depth can be saturated. */
static void age_submission(struct qres_committee *member,
                           const uint8_t *result) {
    uint32_t depth = qres_committee_applied_of(member, result);
    uint32_t own =
        qres_committee_applied_of(member, committee_view(member, AREA_RESULT));
    uint32_t steps = depth <= own ? 1 : depth - own;

    if (qres_committee_keeps_model(member, result)) {
        return;
    }
    if ((uint64_t)member->age + steps >= QRES_SUBMISSION_AGE_MAX ||
        committee_own_kind(member) == QRES_SUBMIT_EVALUATION ||
        (committee_has_payloads(member) &&
         committee_own_kind(member) == QRES_SUBMIT_CHANGE)) {
        end_submission(member, QRES_OUTCOME_EXPIRED);
    } else {
        member->age = (uint8_t)(member->age + steps);
    }
}

/* A result can list an earlier submission after a fork or a clock error. */
static int may_list_another(const struct qres_committee *member,
                            const uint8_t *result) {
    uint32_t height = qres_load32(result);

    return (member->signed_height != 0 && height > member->signed_height) ||
           (height == member->shared_height &&
            qres_load32(result + RESULT_AT_PARENT) != member->height);
}

void qres_committee_resolve(struct qres_committee *member,
                            const uint8_t *result) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    uint32_t parent = qres_load32(result + RESULT_AT_PARENT);
    int is_sent = member->outcome == QRES_OUTCOME_SENT;
    int is_masked = committee_has_groups(member) && is_sent &&
                    committee_own_kind(member) == QRES_SUBMIT_CHANGE;

    /* A member without a result may have been erased during this step. */
    member->step.may_have_signed |=
        member->step.is_partial && member->height == 0 &&
        (committee_is_chained(member) || member->has_lost_state);
    if (is_sent && qres_load32(result) >= member->submitted_height &&
        qres_committee_lists(member, result, self->number) &&
        (committee_own_kind(member) == QRES_SUBMIT_EVALUATION
             ? qres_committee_keeps_model(member, result)
             : !qres_committee_is_evaluation(member, result))) {
        int is_discounted =
            is_masked && !qres_committee_counts(member, result, self->number);

        end_submission(member, may_list_another(member, result)
                                   ? QRES_OUTCOME_UNKNOWN
                               : is_discounted ? QRES_OUTCOME_EXPIRED
                                               : QRES_OUTCOME_INCLUDED);
        return;
    }
    if (!committee_has_submission(member) ||
        member->config.training.is_masked) {
        return;
    }
    if (is_sent && parent != member->height &&
        parent >= member->submitted_height) {
        end_submission(member, QRES_OUTCOME_UNKNOWN);
    } else if (is_masked && qres_committee_is_spent(member, result,
                                                    member->submitted_height)) {
        end_submission(member, QRES_OUTCOME_EXPIRED);
    } else {
        age_submission(member, result);
    }
}
