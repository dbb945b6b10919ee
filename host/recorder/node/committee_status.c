/*
 * committee_status.c: reports the progress of a node in a committee swarm.
 *
 * Module: recorder/node.
 */
#include "base_json.h"
#include "recorder_node.h"
#include "wall_clock.h"

#include <math.h>

#include "host_member.h"
#include "internal/committee_masks.h"
#include "qres/committee.h"
#include "recorder_node_private.h"

static struct qres_committee_status read_status(const struct node_host *host) {
    struct qres_committee_status status;

    qres_committee_get_status(member_committee(host->member), &status);
    return status;
}

static int64_t step_end_s(const struct node_host *host) {
    uint64_t step =
        qres_committee_get_progress(member_committee(host->member)).clock_step;

    return (
        int64_t)((host->policy.start_us + (step + 1) * host->policy.period_us) /
                 1000000);
}

void committee_host_describe(const struct committee_host *committee,
                             struct swarm_info *info) {
    const struct node_host *host = committee->node;
    const struct qres_committee_status status = read_status(host);

    info->training = &host->file.training;
    info->privacy = host->file.privacy.blocks != 0 ? &host->blurring.own : NULL;
    info->group = qres_training_has_groups(info->training)
                      ? qres_committee_get_group(member_committee(host->member))
                      : NULL;
    info->warning = warning_report_explain_weight(host);
    info->blocks =
        host->blurring.is_on ? host->blurring.budget.terms.blocks : 0;
    info->honest = host->blurring.budget.honest;
    info->length = qres_training_coefficients(info->training);
    info->step_us = host->policy.period_us;
    info->valid_steps = 1;
    info->binds_parent = (host->policy.reserved & QRES_POLICY_TRANSITIONS) != 0;
    info->is_paced = qres_policy_is_chained(&host->policy);
    info->is_waiting =
        committee->is_supervised ||
        qres_committee_is_waiting(member_committee(host->member));
    info->is_current = status.is_current;
    info->submissions = committee->submissions;
    info->vanished = committee->vanished;
    if (committee->stage == SUBMISSION_INCLUDED) {
        info->submission = QRES_SUBMISSION_INCLUDED;
    } else if (committee->stage == SUBMISSION_RELEASED &&
               status.acknowledged != 0) {
        info->submission = QRES_SUBMISSION_PUBLISHED;
    } else if (committee->stage != SUBMISSION_NONE) {
        info->submission = QRES_SUBMISSION_PENDING;
    }
}

/* Returns what keeps the submission on this node, or NULL. */
static const char *explain_local_wait(const struct committee_host *committee) {
    const struct node_host *host = committee->node;

    if (committee->stage == SUBMISSION_HELD) {
        return "this node is still fetching the newest model; wait longer";
    }
    if (committee->stage != SUBMISSION_PROTECTING) {
        return NULL;
    }
    if (host->file.training.is_masked) {
        return masked_explain_wait(&host->masked);
    }
    return "the charge to the privacy budget is not on disk yet; if this "
           "lasts, check the free space and permissions";
}

void committee_host_explain_wait(const struct committee_host *committee,
                                 char reason[MEMBERSHIP_REASON_SIZE]) {
    const struct node_host *host = committee->node;
    const char *local = explain_local_wait(committee);
    struct stall_diagnosis diagnosis;
    char text[STALL_TEXT_SIZE];

    stall_watch_diagnose(&host->stall.watch, &diagnosis);
    stall_describe(&host->stall.watch, &diagnosis, text);
    if (local != NULL) {
        (void)snprintf(reason, MEMBERSHIP_REASON_SIZE, "%s", local);
    } else if (diagnosis.cause >= STALL_FEW_CHANGES &&
               host->stall.watch.height == read_status(host).step + 1) {
        (void)snprintf(reason, MEMBERSHIP_REASON_SIZE,
                       "this step is already certified; the change enters the "
                       "next one, which begins at %s",
                       UTC_TEXT(step_end_s(host), SECOND));
    } else {
        (void)snprintf(reason, MEMBERSHIP_REASON_SIZE,
                       "%s; the next step begins at %s", text,
                       UTC_TEXT(step_end_s(host), SECOND));
    }
}

void committee_host_write(const struct committee_host *committee,
                          struct json *json) {
    const struct node_host *host = committee->node;
    const struct qres_committee_status status = read_status(host);
    const struct qres_training *training = &host->file.training;
    struct swarm_model model = {.loss = NAN};

    (void)committee_host_read(committee, &model);
    json_open(json, "committee", '{');
    json_count(json, "weights", host->file.training.weights);
    json_count(json, "size",
               training->faults == 0 ? host->policy.fleet
                                     : 3u * training->faults + 1);
    json_count(json, "quorum", qres_training_quorum(training, &host->policy));
    json_count(json, "responding", status.aggregators);
    json_count(json, "acknowledged", status.acknowledged);
    json_count(json, "updates", status.updates);
    json_count(json, "rejected", status.rejected);
    json_bool(json, "is_aggregator", status.is_aggregator);
    json_bool(json, "is_current", status.is_current);
    json_text(json, "step_ends", UTC_TEXT(step_end_s(host), SECOND));
    json_count(json, "applied_steps", model.applied_steps);
    json_exact(json, "loss", model.loss);
    stall_report_write(host, json);
    json_close(json, '}');
}
