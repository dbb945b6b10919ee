/*
 * submission_age.c: refuses submissions that were trained from an older model.
 *
 * Module: recorder/node. Spec: spec/model_history.md 4.
 */
#include "hook.h"
#include "recorder_node.h"

#include <string.h>

#include "host_member.h"
#include "internal/committee_progress.h"
#include "link_udp.h"
#include "qres/committee.h"
#include "recorder_node_private.h"

#define OUTDATED_MESSAGE                                                       \
    "this change missed the deadline, or was trained from a model that is at " \
    "least 8 applied steps old or that this recorder does not know, so it is " \
    "not applied; train again from the current model"
#define REPEATED_MESSAGE                                                       \
    "a change of this member has already counted since the model from which "  \
    "this one was trained; train again from the current model"
#define STALE_MESSAGE                                                          \
    "this change was not trained from the current model, so it has expired "   \
    "unless it was counted before; train again from the current model"

/* The mean of a trusting swarm has no other protection from a hung script. */
const char *submission_find_outdated(const struct committee_host *committee,
                                     enum qres_submission_kind kind,
                                     const uint8_t *parent) {
    static const uint8_t initial[QRES_BLAKE3_SIZE];
    const struct node_host *host = committee->node;
    const struct swarm_model *known;
    struct qres_committee_lineage lineage;
    uint8_t newest[QRES_BLAKE3_SIZE];
    bool is_current = committee_host_digest(committee, newest);
    bool has_groups = qres_training_has_groups(&host->file.training);
    /* Waiting for one member would make the changes of all its mates stale. */
    uint64_t age_max = has_groups ? 1 : QRES_SUBMISSION_AGE_MAX;

    if (parent == NULL || host->file.training.is_masked ||
        memcmp(parent, newest, sizeof newest) == 0) {
        return NULL;
    }
    known = model_history_find(&host->history.models, parent);
    if (known == NULL && !is_current &&
        memcmp(parent, initial, sizeof initial) != 0) {
        return NULL; /* the node may be about to fetch it */
    }
    if (kind == QRES_SUBMIT_CHANGE &&
        qres_training_has_payloads(&host->file.training) &&
        (is_current || known == NULL)) {
        return STALE_MESSAGE;
    }
    if (kind == QRES_SUBMIT_CHANGE && !has_groups &&
        model_history_has_counted(&host->history.models, host->number,
                                  known == NULL ? 0 : known->applied_steps)) {
        return REPEATED_MESSAGE;
    }
    if (!qres_policy_is_extended(&host->policy)) {
        return NULL;
    }
    qres_committee_get_lineage(member_committee(committee->node->member),
                               &lineage);
    if (kind == QRES_SUBMIT_EVALUATION) {
        return is_current || known == NULL ||
                       known->applied_steps < lineage.depth
                   ? OVERTAKEN_MESSAGE
                   : NULL;
    }
    if (qres_committee_get_peer_state(member_committee(committee->node->member),
                                      (uint32_t)host->number)
            .is_late) {
        age_max = 1;
    }
    return kind == QRES_SUBMIT_CHANGE && host->file.training.faults == 0 &&
                   lineage.depth >=
                       (known == NULL ? 0 : known->applied_steps) + age_max
               ? (has_groups ? STALE_MESSAGE : OUTDATED_MESSAGE)
               : NULL;
}

const char *submission_explain_outdated(struct committee_host *committee,
                                        enum qres_submission_kind kind,
                                        const char *reason) {
    return committee->node->stall.watch.blame.cause != STALL_NONE &&
                   kind == QRES_SUBMIT_CHANGE
               ? stall_report_explain_expiry(committee->node)
               : reason;
}

/*
 * Steps wait for the members of a masked group. A client that ignores the model
 * that it was given must therefore not extend its deadline again.
 */
int submission_refuse_outdated(struct committee_host *committee,
                               enum qres_submission_kind kind,
                               const char *reason, struct fault *fault) {
    struct qres_committee_lineage lineage;

    qres_committee_get_lineage(member_committee(committee->node->member),
                               &lineage);
    if (kind == QRES_SUBMIT_CHANGE &&
        qres_training_has_groups(&committee->node->file.training)) {
        if (committee->refused_depth == lineage.depth + 1) {
            return fault_set(fault, QRES_E_VERSION,
                             "this is the second change in a row that was not "
                             "trained from the current model; with masks, no "
                             "other change counts");
        }
        committee->refused_depth = lineage.depth + 1;
    }
    qres_committee_skip_submission(member_committee(committee->node->member),
                                   link_udp_now(), kind);
    node_host_schedule(committee->node);
    return fault_set(fault, QRES_E_END, "%s",
                     submission_explain_outdated(committee, kind, reason));
}
