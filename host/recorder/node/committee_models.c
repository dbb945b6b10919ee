/*
 * committee_models.c: reads the newest result and model of a committee member.
 *
 * Module: recorder/node. Spec: spec/committee.md 8.2.
 */
#include "recorder_node.h"

#include <string.h>

#include "host_member.h"
#include "payload_store.h"
#include "qres/committee.h"
#include "recorder_node_private.h"

bool committee_host_read_result(const struct committee_host *committee,
                                struct swarm_model *result) {
    const struct node_host *host = committee->node;
    struct qres_cell arrays = {0};

    if (member_payloads(host->member) != NULL) {
        arrays = payload_store_model(member_payloads(host->member));
    }
    if (!member_read_model(member_committee(committee->node->member),
                           &host->policy, &host->file.training, arrays,
                           result)) {
        return false;
    }
    result->swarm = host->file.name;
    return true;
}

bool committee_host_digest(const struct committee_host *committee,
                           uint8_t digest[QRES_BLAKE3_SIZE]) {
    struct qres_committee_status status;
    struct qres_committee_summary summary;

    qres_committee_get_summary(member_committee(committee->node->member),
                               &summary);
    memcpy(digest, summary.digest, QRES_BLAKE3_SIZE);
    qres_committee_get_status(member_committee(committee->node->member),
                              &status);
    return status.is_current;
}

/* Replaces an evaluation by its model, as far as the history knows that. */
static void resolve_evaluation(const struct committee_host *committee,
                               struct swarm_model *model) {
    const struct swarm_model result = *model;
    const struct swarm_model *known =
        model_history_find(&committee->node->history.models, result.digest);

    *model = known != NULL ? *known : swarm_model_infer(&result);
    model->swarm = result.swarm;
    model->training = result.training;
    model->coefficients = result.coefficients;
    model->length = result.length;
}

bool committee_host_read(const struct committee_host *committee,
                         struct swarm_model *model) {
    struct swarm_model result;

    if (!committee_host_read_result(committee, &result) ||
        (result.is_evaluation && result.applied_steps == 0)) {
        return false;
    }
    *model = result;
    if (model->is_evaluation) {
        resolve_evaluation(committee, model);
    }
    return true;
}

bool committee_host_read_evaluated(const struct committee_host *committee,
                                   struct swarm_model *model) {
    const struct swarm_model *known =
        model_history_find(&committee->node->history.models, committee->parent);

    if (known != NULL) {
        *model = *known;
    } else if (committee_host_read_result(committee, model) &&
               model->is_evaluation &&
               memcmp(model->digest, committee->parent, sizeof model->digest) ==
                   0) {
        resolve_evaluation(committee, model);
    } else {
        return false;
    }
    return model->evaluation.height != 0;
}
