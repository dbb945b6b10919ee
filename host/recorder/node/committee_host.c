/*
 * committee_host.c: takes a submission from the client to the aggregators.
 *
 * Module: recorder/node. Spec: spec/committee.md.
 */
#include "hook.h"
#include "recorder_node.h"
#include "settings.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "host_member.h"
#include "internal/committee_progress.h"
#include "link_udp.h"
#include "payload_store.h"
#include "qres/committee.h"
#include "recorder_node_private.h"
#include "wall_clock.h"

#define TRAINER_LEASE_US 10000000 /* that the swarm waits after a start */
#define DETACHED_US      UINT64_C(3600000000) /* see TRAINER_DETACHED */

static struct qres_committee *core_of(const struct committee_host *committee) {
    return member_committee(committee->node->member);
}

/* Returns NULL unless the policy is exact. */
static struct payload_store *
payloads_of(const struct committee_host *committee) {
    return member_payloads(committee->node->member);
}

/* If so, a change cannot be made again, so it is never withdrawn. */
static bool has_single_step(const struct committee_host *committee) {
    return committee->node->file.privacy.blocks != 0;
}

static bool awaits_single_step(const struct committee_host *committee) {
    struct qres_committee_model model;

    return has_single_step(committee) &&
           !qres_committee_get_model(core_of(committee), &model);
}

static bool is_pending(const struct committee_host *committee) {
    return committee->stage != SUBMISSION_NONE &&
           committee->stage != SUBMISSION_INCLUDED;
}

/* ---- submissions -------------------------------------------------------- */

static void fail_submission(struct committee_host *committee, const char *code,
                            const char *message) {
    committee->stage = SUBMISSION_NONE;
    committee->failure = message;
    for (struct model_watcher *watcher = committee->node->model.watchers;
         watcher != NULL; watcher = watcher->next) {
        if (watcher->on_failure != NULL) {
            watcher->on_failure(watcher->context, code, message);
        }
    }
}

/* The code is the one on which clients of release 0.5 continue to train. */
static void fail_dropped(struct committee_host *committee) {
    if (committee->kind == QRES_SUBMIT_EVALUATION) {
        fail_submission(committee, "consumed", OVERTAKEN_MESSAGE);
        return;
    }
    fail_submission(
        committee, "consumed",
        committee->store.record.outcome == OUTCOME_EXPIRED
            ? stall_report_explain_expiry(committee->node)
            : "this change may already have counted, before a crash or in a "
              "model that the node "
              "missed, so it is not sent again; train again from the current "
              "model");
}

/*
 * A change that was trained from the newest result was not sent for an earlier
 * one, so it is not spent (spec/masked_groups.md 5).
 */
static uint32_t find_sent_height(const struct committee_host *committee) {
    struct swarm_model model;

    return qres_training_has_groups(&committee->node->file.training) &&
                   committee->sent_height != 0 && committee->has_parent &&
                   committee_host_read_result(committee, &model) &&
                   !model.is_evaluation &&
                   memcmp(committee->parent, model.digest,
                          sizeof model.digest) == 0 &&
                   model.step + 2 > committee->sent_height
               ? (uint32_t)model.step + 2
               : committee->sent_height;
}

static int offer_payload(struct committee_host *committee,
                         const struct qres_committee_submission *submission,
                         const struct qres_committee_extension *extension) {
    const int32_t *noised =
        submission_is_protected(committee) ? submission->change : NULL;
    struct payload_submission payload = {0};

    if (committee->kind == QRES_SUBMIT_CHANGE) {
        RETURN_IF_ERROR(submission_spool(committee, noised, &payload));
    }
    return qres_committee_offer_payload(core_of(committee), submission,
                                        extension, &payload);
}

static int offer_change(struct committee_host *committee,
                        const int32_t *change) {
    struct qres_committee_submission submission = {
        .change = change,
        .loss = QRES_LOSS_UNKNOWN,
        .sent_height = find_sent_height(committee),
        .error = QRES_ERROR_UNKNOWN};
    struct qres_committee_extension extension = {
        .change = committee->exact, .kind = (uint8_t)committee->kind};

    if (!submission_is_protected(committee)) {
        submission.loss = committee->loss;
        submission.examples = committee->examples;
        submission.error = committee->error;
        extension.metrics = committee->metrics;
        extension.metric_count = committee->metric_count;
    }
    if (has_single_step(committee)) {
        submission.patience_s = single_release_patience_s(committee->node);
    }
    if (committee->kind != QRES_SUBMIT_CHANGE ||
        submission_is_protected(committee)) {
        extension.change = NULL;
    }
    if (payloads_of(committee) != NULL) {
        return offer_payload(committee, &submission, &extension);
    }
    return qres_policy_is_extended(&committee->node->policy)
               ? qres_committee_offer_extended(core_of(committee), &submission,
                                               &extension)
               : qres_committee_offer(core_of(committee), &submission);
}

/* A group's mean is not this node's to withdraw. */
static void stop_sending(struct committee_host *committee) {
    if (committee->node->file.training.is_masked) {
        masked_withdraw(&committee->node->masked);
    } else {
        qres_committee_withdraw(core_of(committee));
    }
}

/* Returns why the node cannot protect a submission now, or NULL. */
static const char *find_refusal(struct committee_host *committee,
                                enum qres_submission_kind kind,
                                bool is_block_sum) {
    struct node_host *host = committee->node;

    if (kind == QRES_SUBMIT_EVALUATION) {
        return NULL; /* a protected one has no values, and costs no budget */
    }
    if (host->file.training.is_masked && !host->masked.is_on) {
        return "secure aggregation is not running on this node; see its log";
    }
    if (submission_is_protected(committee) &&
        !node_validity_can_publish(host)) {
        return "this node is expired or revoked, and keeps its privacy budget; "
               "`qres node status` shows the remedy";
    }
    if (has_single_step(committee) && !awaits_single_step(committee)) {
        return "the swarm has made its only step; use its model";
    }
    if (host->release.refusal[0] != '\0') {
        return host->release.refusal;
    }
    if (host->release.is_doubtful) {
        return "this member's state is an old copy, so it may have released "
               "its sums already; wait for the model, or, if it has never "
               "submitted, delete the file `budget` that its log names and "
               "restart it";
    }
    if (has_single_step(committee) && is_block_sum &&
        host->blurring.budget.made != 0) {
        return "this member has spent its only release; wait for the model";
    }
    return blurring_refusal(&host->blurring, is_block_sum);
}

static void add_noise(struct committee_host *committee) {
    struct blurring *blurring = &committee->node->blurring;

    if (!blurring_draw(blurring, committee->change)) {
        fail_submission(committee, "privacy", BLURRING_NO_RANDOMNESS);
    } else if (has_single_step(committee) &&
               !single_release_save(committee->node)) {
        fail_submission(
            committee, "privacy",
            "the recorder cannot store the noised sums, and has spent no "
            "budget; check its free space and permissions, and submit again");
    } else {
        blurring_charge(blurring);
    }
}

/* The retry of a change that may have entered a sum for an earlier model. */
static void fail_spent(struct committee_host *committee) {
    stop_sending(committee);
    committee->store.record.outcome = OUTCOME_EXPIRED;
    submission_store_save(&committee->store);
    fail_submission(
        committee, "consumed",
        "this change has expired, because masking it for a second "
        "model could reveal it; train again from the current model");
}

static void fail_offer(struct committee_host *committee) {
    if (committee->refusal.result != QRES_OK) {
        stop_sending(committee);
        fail_submission(committee, "weights", committee->refusal.reason);
    } else if (qres_training_has_groups(&committee->node->file.training)) {
        fail_spent(committee);
    }
}

/* Every submission takes exactly one of these three paths. */
static void route_change(struct committee_host *committee) {
    struct node_host *host = committee->node;

    /* Under an exact policy, only noise requires units. */
    if (committee->kind == QRES_SUBMIT_CHANGE &&
        (payloads_of(committee) == NULL || host->blurring.is_on)) {
        if (payloads_of(committee) != NULL &&
            submission_subtract(committee) != QRES_OK) {
            fail_offer(committee);
            return;
        }
        submission_convert(committee);
    }
    committee->stage = SUBMISSION_PROTECTING;
    if (!committee->has_parent) {
        (void)committee_host_digest(committee, committee->parent);
    }
    if (host->file.training.is_masked) {
        masked_submit(&host->masked, committee->change, committee->values,
                      committee->expects_noise);
    } else if (host->blurring.is_on && committee->kind == QRES_SUBMIT_CHANGE) {
        add_noise(committee);
    } else if (offer_change(committee, committee->change) == QRES_OK) {
        committee->stage = SUBMISSION_RELEASED;
    } else {
        fail_offer(committee);
    }
    node_host_schedule(host);
}

/* Ends the pending submission, and returns true, if it is outdated. */
static bool drop_outdated(struct committee_host *committee) {
    const char *reason =
        is_pending(committee) && committee->has_parent
            ? submission_find_outdated(committee, committee->kind,
                                       committee->parent)
            : NULL;

    if (reason != NULL) {
        stop_sending(committee);
        qres_committee_skip_submission(core_of(committee), link_udp_now(),
                                       committee->kind);
        committee->store.record.outcome = OUTCOME_EXPIRED;
        submission_store_save(&committee->store);
        fail_submission(
            committee, "consumed",
            submission_explain_outdated(committee, committee->kind, reason));
    }
    return reason != NULL;
}

/*
 * The core would attribute an evaluation to whichever model the node holds, and
 * mask a change for it.
 */
static bool can_route_early(const struct committee_host *committee) {
    bool requires_parent =
        committee->kind == QRES_SUBMIT_EVALUATION ||
        (committee->has_parent &&
         (payloads_of(committee) != NULL ||
          qres_training_has_groups(&committee->node->file.training)));
    uint8_t newest[QRES_BLAKE3_SIZE];

    (void)committee_host_digest(committee, newest);
    return committee->is_change && !committee->is_retry &&
           (!requires_parent ||
            memcmp(committee->parent, newest, sizeof newest) == 0);
}

/* Weights refer to the newest model, and a retry may be included in it. */
static void route_if_ready(struct committee_host *committee) {
    const char *refusal =
        find_refusal(committee, committee->kind, committee->is_block_sum);
    struct qres_committee_status status;

    qres_committee_get_status(core_of(committee), &status);
    if (refusal != NULL) {
        fail_submission(committee, "privacy", refusal);
    } else if ((status.is_current || can_route_early(committee)) &&
               !drop_outdated(committee)) {
        committee->routed_step = status.step;
        route_change(committee);
    }
}

static void begin_record(struct committee_host *committee,
                         const uint8_t fingerprint[QRES_BLAKE3_SIZE]) {
    struct submission_record record = {.outcome = OUTCOME_OPEN,
                                       .kind = committee->kind};
    struct qres_committee_status status;
    struct swarm_model model;

    qres_committee_get_status(core_of(committee), &status);
    record.first_step = status.step;
    memcpy(record.fingerprint, fingerprint, sizeof record.fingerprint);
    if (committee_host_read_result(committee, &model)) {
        submission_record_settle(&record, &model, OUTCOME_OPEN);
    }
    submission_store_begin(&committee->store, &record);
}

/*
 * After a power failure, any request may be a retry. Only a model from which it
 * was trained is known not to include it.
 */
static void replace_lost_record(struct committee_host *committee,
                                const uint8_t fingerprint[QRES_BLAKE3_SIZE],
                                const uint8_t *parent) {
    struct submission_record record = {.outcome = OUTCOME_OPEN,
                                       .kind = committee->kind};
    struct swarm_model model;

    memcpy(record.fingerprint, fingerprint, sizeof record.fingerprint);
    if (committee_host_read_result(committee, &model)) {
        bool is_parent = parent != NULL && !model.training->is_masked &&
                         memcmp(parent, model.digest, sizeof model.digest) == 0;

        submission_record_settle(&record, &model,
                                 is_parent ? OUTCOME_OPEN : OUTCOME_UNKNOWN);
        record.first_step = record.checked_height;
    }
    submission_store_begin(&committee->store, &record);
}

static void hold_submission(struct committee_host *committee,
                            const struct model_submission *submission) {
    size_t size = qres_training_coefficients(&committee->node->file.training) *
                  sizeof *committee->values;
    float loss = (float)submission->loss;

    committee->loss = QRES_LOSS_UNKNOWN;
    if (isfinite(loss)) {
        memcpy(&committee->loss, &loss, sizeof loss);
    }
    committee->examples = submission->examples;
    committee->kind = submission->kind;
    committee->metric_count = submission->metric_count;
    for (uint32_t i = 0; i < submission->metric_count; i++) {
        committee->metrics[i] = submission->metrics[i];
    }
    committee->trained = submission->trained;
    committee->refusal = (struct fault){0};
    if (submission->kind == QRES_SUBMIT_CHANGE && submission->count != 0) {
        memcpy(committee->values, submission->values, size);
    } else if (submission->kind == QRES_SUBMIT_ABSTENTION &&
               submission_is_protected(committee)) {
        /* Whether the node has data is secret, so it sends noise as usual. */
        memset(committee->values, 0, size);
        committee->kind = QRES_SUBMIT_CHANGE;
    }
    committee->is_change = submission->is_change;
    committee->is_block_sum = submission->is_block_sum;
    committee->has_parent = submission->parent != NULL;
    if (committee->has_parent) {
        memcpy(committee->parent, submission->parent, sizeof committee->parent);
    } else if (submission->kind == QRES_SUBMIT_EVALUATION) {
        (void)committee_host_digest(committee, committee->parent);
    }
    committee->error = member_encode_error(submission->error);
    committee->expects_noise =
        committee->node->blurring.mode == BLURRING_SHARED;
    committee->abandoned_us = 0;
    committee->stage = SUBMISSION_HELD;
}

/* A trained model outlives its request only until it can be routed. */
static int keep_trained(struct committee_host *committee, struct fault *fault) {
    const struct qres_cell trained = committee->trained;
    bool is_needed = trained.size != 0 && is_pending(committee) &&
                     committee->stage != SUBMISSION_RELEASED;

    if (is_needed && trained.text == committee->copy) {
        return QRES_OK;
    }
    free(committee->copy);
    committee->copy = is_needed ? malloc(trained.size) : NULL;
    committee->trained = (struct qres_cell){0};
    if (committee->copy != NULL) {
        committee->trained = (struct qres_cell){
            memcpy(committee->copy, trained.text, trained.size), trained.size};
    } else if (is_needed) {
        stop_sending(committee);
        committee->stage = SUBMISSION_NONE;
        return fault_memory(fault);
    }
    return QRES_OK;
}

static int report_failure(const struct committee_host *committee,
                          struct fault *fault) {
    int result = committee->refusal.result;

    if (result == QRES_OK) {
        result = committee->store.record.outcome == OUTCOME_EXPIRED
                     ? QRES_E_END
                     : QRES_E_STATE;
    }
    return fault_set(fault, result, "%s", committee->failure);
}

/*
 * A script that crashed before the answer joins again, so its saved weights
 * come with a newer parent.
 */
static bool repeats_record(const struct submission_record *record,
                           const uint8_t fingerprint[QRES_BLAKE3_SIZE],
                           size_t values_part) {
    const bool may_have_counted = record->outcome == OUTCOME_INCLUDED ||
                                  record->outcome == OUTCOME_UNKNOWN;

    if (values_part != 0 && may_have_counted &&
        memcmp(record->fingerprint, fingerprint, values_part) == 0) {
        return true;
    }
    return record->outcome != OUTCOME_NONE &&
           memcmp(record->fingerprint + values_part, fingerprint + values_part,
                  QRES_BLAKE3_SIZE - values_part) == 0;
}

int committee_host_submit(struct committee_host *committee,
                          const struct model_submission *submission,
                          struct fault *fault) {
    const struct submission_record *record = &committee->store.record;
    const char *refusal =
        find_refusal(committee, submission->kind, submission->is_block_sum);
    uint8_t fingerprint[QRES_BLAKE3_SIZE];
    const char *outdated = submission_find_outdated(committee, submission->kind,
                                                    submission->parent);
    double norm = 0;
    bool is_retry;

    RETURN_IF_ERROR(submission_check(committee, submission, &norm, fault));
    if (has_single_step(committee) && is_pending(committee) &&
        submission->is_block_sum) {
        return QRES_OK; /* the client waits for the first sums */
    }
    submission_hash(committee, submission, fingerprint);
    is_retry =
        repeats_record(record, fingerprint,
                       submission_values_part(committee, submission->kind));
    if (refusal != NULL && !is_retry) {
        return fault_set(fault, QRES_E_STATE, "%s", refusal);
    }
    if (outdated != NULL && !is_retry) {
        return submission_refuse_outdated(committee, submission->kind, outdated,
                                          fault);
    }
    if (!is_retry) {
        RETURN_IF_ERROR(submission_check_range(committee, submission, fault));
    }
    if (submission->base.size != 0) {
        payload_store_supply(payloads_of(committee), submission->base);
    }
    hold_submission(committee, submission);
    committee->norm = norm;
    if (committee->store.is_doubtful && !is_retry) {
        replace_lost_record(committee, fingerprint, submission->parent);
        is_retry = true;
    }
    committee->store.is_doubtful = false;
    committee->is_retry = is_retry;
    committee->sent_height = is_retry ? record->first_step + 1 : 0;
    if (is_retry) {
        return keep_trained(committee, fault); /* see advance_retry() */
    }
    committee->submissions++;
    begin_record(committee, fingerprint);
    route_if_ready(committee);
    RETURN_IF_ERROR(keep_trained(committee, fault));
    return committee->stage == SUBMISSION_NONE
               ? report_failure(committee, fault)
               : QRES_OK;
}

void committee_host_fail(struct committee_host *committee, const char *code,
                         const char *message) {
    /* Otherwise another submission has replaced it. */
    if (committee->stage == SUBMISSION_PROTECTING) {
        fail_submission(committee, code, message);
    }
}

static void release_change(struct committee_host *committee,
                           const int32_t *change) {
    if (has_single_step(committee)) {
        single_release_copy(committee->node);
    }
    /* A protected change is within the policy's norm, but it may be spent. */
    if (offer_change(committee, change) == QRES_E_END ||
        committee->refusal.result != QRES_OK) {
        fail_offer(committee);
    }
    node_host_schedule(committee->node);
}

static void on_noised(void *context, const int32_t *change) {
    struct committee_host *committee = context;

    if (committee->stage == SUBMISSION_PROTECTING) {
        committee->stage = SUBMISSION_RELEASED;
        release_change(committee, change);
    }
}

static void fail_expired(struct committee_host *committee) {
    committee->store.record.outcome = OUTCOME_UNKNOWN;
    submission_store_save(&committee->store);
    fail_submission(committee, "consumed",
                    "this change entered a secure aggregation sum, but the "
                    "node has no certified model of that step that lists it; "
                    "train again from the current model");
}

void committee_host_release_mean(struct committee_host *committee,
                                 const int32_t *mean, uint32_t step,
                                 bool has_submission) {
    struct qres_committee_status status;

    if (committee->stage == SUBMISSION_RELEASED) {
        fail_expired(committee); /* it belongs to the previous mean */
    } else if (has_submission && committee->stage == SUBMISSION_PROTECTING) {
        committee->stage = SUBMISSION_RELEASED;
    }
    committee->mean_step = step;
    qres_committee_get_status(core_of(committee), &status);
    if (status.step == step) {
        release_change(committee, mean);
    } else if (committee->stage == SUBMISSION_RELEASED) {
        fail_expired(committee);
    }
}

void committee_host_expire_mean(struct committee_host *committee) {
    const struct qres_swarm_policy *policy = &committee->node->policy;
    uint64_t end_us = policy->start_us +
                      (committee->mean_step + UINT64_C(1)) * policy->period_us;
    struct qres_committee_status status;
    struct qres_committee_model model;

    if (committee->stage != SUBMISSION_RELEASED ||
        !committee->node->file.training.is_masked) {
        return;
    }
    qres_committee_get_status(core_of(committee), &status);
    if (!status.has_submission) {
        return; /* it is included, and the event is pending */
    }
    /* A result that is being fetched may be the missing one. */
    end_us += status.is_current ? policy->period_us / COMMITTEE_GRACE_DIVISOR
                                : policy->period_us;
    if (link_udp_now() >= end_us ||
        (qres_committee_get_model(core_of(committee), &model) &&
         model.step >= committee->mean_step)) {
        fail_expired(committee);
    }
}

bool committee_host_locate(struct committee_host *committee, uint32_t number,
                           bool is_silent, struct qres_address *address) {
    int is_known =
        qres_committee_locate(core_of(committee), number, is_silent, address);

    node_host_schedule(committee->node);
    return is_known != 0;
}

/* ---- retries and abandoned submissions ---------------------------------- */

/* If so, the record decides the outcome, because the core has no submission. */
static bool is_retry_unsent(const struct committee_host *committee) {
    return committee->is_retry && (committee->stage == SUBMISSION_HELD ||
                                   committee->stage == SUBMISSION_PROTECTING);
}

/* Answers a retry from the record, or resumes its submission. */
static void advance_retry(struct committee_host *committee) {
    struct submission_record *record = &committee->store.record;
    struct qres_committee_status status;
    struct swarm_model model;
    bool is_behind = committee_host_read_result(committee, &model)
                         ? submission_record_is_ahead(record, &model)
                         : record->checked_height != 0;

    qres_committee_get_status(core_of(committee), &status);
    if (is_behind && !status.is_current) {
        return;
    }
    if (is_behind) {
        record->outcome = OUTCOME_UNKNOWN;
    }
    if (record->outcome == OUTCOME_INCLUDED &&
        !committee->node->file.training.is_masked) {
        committee->stage = SUBMISSION_INCLUDED;
        model_host_notify(committee->node, QRES_AVERAGER_INCLUDED);
    } else if (record->outcome != OUTCOME_OPEN) {
        stop_sending(committee);
        fail_dropped(committee);
    } else if (committee->stage == SUBMISSION_HELD) {
        route_if_ready(committee);
    }
}

static bool can_withdraw(const struct committee_host *committee) {
    return is_pending(committee) && !has_single_step(committee);
}

/* The record stays open, because an update may be on its way. */
static void withdraw_submission(struct committee_host *committee) {
    stop_sending(committee);
    committee->stage = SUBMISSION_NONE;
    for (struct model_watcher *watcher = committee->node->model.watchers;
         watcher != NULL; watcher = watcher->next) {
        if (watcher->on_withdrawal != NULL) {
            watcher->on_withdrawal(watcher->context);
        }
    }
}

void committee_host_expire(struct committee_host *committee) {
    const struct node_host *host = committee->node;
    uint64_t now_us = link_udp_now();

    if (committee->abandoned_us > now_us) { /* the clock was set back */
        committee->abandoned_us = now_us;
    }
    if (can_withdraw(committee) && committee->abandoned_us != 0 &&
        now_us - committee->abandoned_us >= committee->grace_us &&
        (now_us - committee->abandoned_us - committee->grace_us) /
                host->policy.period_us >=
            committee->expiry_steps) {
        news("swarm %s: withdrew a change for which no client has waited "
             "in %" PRIu32 " steps; see the setting submission-expiry",
             host->file.name, committee->expiry_steps);
        withdraw_submission(committee);
    }
}

static void expect_trainer(struct committee_host *committee,
                           uint64_t duration_us) {
    bool is_awaited = committee->is_supervised || awaits_single_step(committee);

    qres_committee_expect(core_of(committee), link_udp_now(),
                          is_awaited ? UINT64_MAX : duration_us);
    node_host_schedule(committee->node);
}

/* An equal request then means a lost answer (spec/model_history.md 3). */
static bool keeps_answer(const struct committee_host *committee) {
    const struct submission_record *record = &committee->store.record;
    uint8_t newest[QRES_BLAKE3_SIZE];

    (void)committee_host_digest(committee, newest);
    return committee->has_parent && record->kind != QRES_SUBMIT_EVALUATION &&
           (record->outcome == OUTCOME_INCLUDED ||
            (qres_training_has_groups(&committee->node->file.training) &&
             memcmp(committee->parent, newest, sizeof newest) != 0));
}

void committee_host_note_trainer(struct committee_host *committee,
                                 enum trainer_event event) {
    const size_t values_part =
        submission_values_part(committee, committee->store.record.kind);

    switch (event) {
    case TRAINER_WAITS:
        committee->abandoned_us = 0;
        if (is_retry_unsent(committee)) {
            advance_retry(committee);
        }
        break;
    case TRAINER_LEFT:
    case TRAINER_DETACHED:
        committee->grace_us = event == TRAINER_DETACHED ? DETACHED_US : 0;
        committee->abandoned_us = link_udp_now();
        if (event == TRAINER_DETACHED && values_part != 0) {
            submission_store_forget_values(&committee->store, values_part);
        }
        break;
    case TRAINER_ANSWERED:
        if (!keeps_answer(committee)) {
            submission_store_forget(&committee->store);
        } else if (values_part != 0) {
            submission_store_forget_values(&committee->store, values_part);
        }
        break;
    case TRAINER_FAILS:
    case TRAINER_CHANGES:
        stall_watch_set_failed(&committee->node->stall.watch,
                               event == TRAINER_FAILS);
        break;
    case TRAINER_STARTS:
        stall_watch_set_failed(&committee->node->stall.watch, false);
        if (can_withdraw(committee)) {
            news("swarm %s: withdrew the pending change, because the trainer "
                 "has started again",
                 committee->node->file.name);
            withdraw_submission(committee);
        }
        /* A new script has a new deadline. */
        if (qres_committee_get_peer_state(core_of(committee),
                                          (uint32_t)committee->node->number)
                .is_late) {
            qres_committee_expect(core_of(committee), link_udp_now(), 0);
        }
        expect_trainer(committee, TRAINER_LEASE_US);
        break;
    case TRAINER_SUPERVISED:
        committee->is_supervised = true;
        expect_trainer(committee, UINT64_MAX);
        break;
    case TRAINER_WORKS: /* it renews the lease by the real clock */
        expect_trainer(committee, TRAINER_LEASE_US * wall_clock_speed());
        break;
    case TRAINER_IDLES:
        expect_trainer(committee, 0);
        break;
    case TRAINER_ENDS:
        if (can_withdraw(committee)) {
            withdraw_submission(committee);
        }
        expect_trainer(committee, 0);
        break;
    }
}

static enum submission_outcome
read_outcome(const struct committee_host *committee, unsigned events) {
    if (committee->stage != SUBMISSION_RELEASED) {
        return OUTCOME_OPEN; /* the events concern an earlier submission */
    }
    if ((events & QRES_COMMITTEE_DROPPED) != 0) {
        return qres_committee_get_outcome(core_of(committee)) ==
                       QRES_OUTCOME_EXPIRED
                   ? OUTCOME_EXPIRED
                   : OUTCOME_UNKNOWN;
    }
    return (events & QRES_COMMITTEE_INCLUDED) != 0 ? OUTCOME_INCLUDED
                                                   : OUTCOME_OPEN;
}

/* After the clock is set back, the change can count in an earlier step. */
static void backdate_record(struct committee_host *committee) {
    struct submission_record record = committee->store.record;
    struct qres_committee_status status;

    if (!is_pending(committee) || record.outcome != OUTCOME_OPEN) {
        return;
    }
    qres_committee_get_status(core_of(committee), &status);
    if (status.step < record.first_step) {
        record.first_step = status.step;
        submission_store_begin(&committee->store, &record);
    }
}

static void update_record(struct committee_host *committee,
                          const struct swarm_model *model, unsigned events) {
    struct submission_record *record = &committee->store.record;

    if (record->outcome != OUTCOME_OPEN) {
        return;
    }
    if (is_pending(committee) && !is_retry_unsent(committee)) {
        submission_record_settle(record, model,
                                 read_outcome(committee, events));
    } else {
        submission_record_follow(record, model, committee->node->number,
                                 committee->expiry_steps);
    }
    submission_store_save(&committee->store);
}

/* ---- models ------------------------------------------------------------- */

static void take_model(struct committee_host *committee,
                       const struct swarm_model *model,
                       enum submission_outcome outcome) {
    unsigned events = QRES_AVERAGER_MODEL;
    struct qres_committee_status status;

    qres_committee_get_status(core_of(committee), &status);
    if (!committee->has_joined) {
        const struct qres_notice joined = {.note = QRES_NOTE_JOINED,
                                           .value = model->members +
                                                    model->abstained};

        committee->has_joined = true;
        node_host_note(committee->node, &joined);
    }
    if (!model->is_evaluation) {
        if (model->is_converged && !committee->is_converged) {
            events |= QRES_AVERAGER_CONVERGED;
        }
        committee->is_converged = model->is_converged;
    }
    if (outcome == OUTCOME_INCLUDED) {
        committee->stage = SUBMISSION_INCLUDED;
        committee->included = model->step + 1;
        events |= QRES_AVERAGER_INCLUDED;
    } else if (has_single_step(committee) && is_pending(committee)) {
        stop_sending(committee);
        fail_submission(
            committee, "ended",
            "the swarm has made its only step without this member's sums");
    } else if (outcome != OUTCOME_OPEN) {
        fail_dropped(committee);
    } else if (committee->stage == SUBMISSION_RELEASED &&
               !committee->is_change && !submission_is_protected(committee) &&
               !status.is_in_flight) {
        if (qres_committee_get_outcome(core_of(committee)) ==
            QRES_OUTCOME_SENT) {
            committee->sent_height = committee->store.record.first_step + 1;
        }
        route_change(committee); /* the same weights are now another change */
    }
    if (has_single_step(committee)) {
        expect_trainer(committee, 0);
    }
    model_host_notify(committee->node, events);
    masked_wake(&committee->node->masked); /* the parent has changed */
}

/* A charge that could not be written is repeated once in each step. */
static bool is_charge_due(const struct committee_host *committee) {
    const struct blurring *blurring = &committee->node->blurring;
    struct qres_committee_status status;

    if (committee->stage != SUBMISSION_PROTECTING ||
        committee->node->file.training.is_masked || blurring->is_busy ||
        !blurring->is_failing) {
        return false;
    }
    qres_committee_get_status(core_of(committee), &status);
    return status.step != committee->routed_step;
}

static void update_payloads(struct committee_host *committee) {
    int error = payload_store_take_error(payloads_of(committee));

    (void)keep_trained(committee, &(struct fault){0}); /* it only frees */
    if (error != 0 && news_is_due(&committee->spool_logged_s, 60)) {
        news("%s: cannot hold the swarm's changes and models: %s; check the "
             "free space and memory",
             committee->node->folder, strerror(error));
    }
}

void committee_host_update(struct committee_host *committee) {
    struct swarm_model model;
    unsigned events;

    if (committee->node == NULL) {
        return;
    }
    backdate_record(committee);
    events = member_take_events(committee->node->member);
    if ((events & (QRES_COMMITTEE_MODEL | QRES_COMMITTEE_INCLUDED)) != 0 &&
        committee_host_read_result(committee, &model)) {
        update_record(committee, &model, events);
        history_host_add(committee->node, &model,
                         (events & QRES_COMMITTEE_FORKED) != 0);
        take_model(committee, &model, read_outcome(committee, events));
        if (!is_retry_unsent(committee)) {
            (void)drop_outdated(committee);
        }
    }
    submission_store_tick(&committee->store);
    committee_host_expire_mean(committee);
    if (is_retry_unsent(committee)) {
        advance_retry(committee);
    }
    if (committee->stage == SUBMISSION_HELD || is_charge_due(committee)) {
        route_if_ready(committee);
    }
    if (payloads_of(committee) != NULL) {
        update_payloads(committee);
    }
    stall_report_update(committee->node, events);
}

/* ---- open and close ----------------------------------------------------- */

bool committee_host_open(struct node_host *host,
                         const struct settings *settings) {
    struct committee_host *committee = &host->committee;
    size_t count = qres_training_coefficients(&host->file.training);
    bool is_exact = host->file.training.change_bits == QRES_EXACT_BITS;
    bool has_payloads = qres_training_has_payloads(&host->file.training);

    if (has_payloads && count > CHANGE_LANES_MAX) {
        count = 1; /* only noise uses these arrays, and it has that limit */
    }
    committee->node = host;
    stall_report_open(host);
    committee->expiry_steps = settings->submission_expiry;
    submission_store_open(&committee->store, host->folder);
    committee->values = calloc(count, sizeof *committee->values);
    committee->change = calloc(count, sizeof *committee->change);
    committee->exact =
        is_exact ? calloc(count, sizeof *committee->exact) : NULL;
    if (committee->values == NULL || committee->change == NULL ||
        (is_exact && committee->exact == NULL) ||
        (has_payloads && !member_open_payloads(host->member, host->folder))) {
        news("out of memory");
        return false;
    }
    blurring_open_committee(&host->blurring, settings, &host->file,
                            &host->policy, host->hook->loop);
    host->blurring.on_change = on_noised;
    host->blurring.context = committee;
    return committee_settings_check(host, settings);
}

static void resume_single_step(struct committee_host *committee) {
    bool has_release = single_release_recover(committee->node);

    if (!awaits_single_step(committee)) {
        if (has_release) {
            single_release_copy(committee->node);
        }
        return;
    }
    expect_trainer(committee, UINT64_MAX);
    if (has_release) {
        committee->sent_height = 1; /* it may have been sent in any step */
        committee->stage = SUBMISSION_RELEASED;
        release_change(committee, committee->node->blurring.noised);
    }
}

void committee_host_start(struct committee_host *committee) {
    struct swarm_model model;

    if (committee->node != NULL &&
        committee_host_read_result(committee, &model)) {
        update_record(committee, &model, 0);
        history_host_add(committee->node, &model, false);
    }
    /* A second update in this step could be mistaken for the first. */
    if (committee->node != NULL &&
        (committee->store.record.outcome == OUTCOME_OPEN ||
         committee->store.is_doubtful) &&
        !committee->node->file.training.is_masked) {
        qres_committee_resume(core_of(committee), link_udp_now());
    }
    if (committee->node != NULL && has_single_step(committee)) {
        resume_single_step(committee);
    }
}

void committee_host_free(struct committee_host *committee) {
    if (committee->node != NULL) {
        submission_store_close(&committee->store);
    }
    free(committee->values);
    free(committee->change);
    free(committee->exact);
    free(committee->copy);
}
