/*
 * membership_model.c: submissions, models and their watchers.
 *
 * Module: recorder/node. Spec: spec/vector.md.
 */
#include "hook.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "certificate_file.h"
#include "host_member.h"
#include "recorder_node.h"
#include "recorder_node_private.h"
#include "settings.h"

static int refuse_submission(struct fault *fault) {
    return fault_set(
        fault, QRES_E_STATE,
        "this recorder is not in a vector swarm; create one with "
        "`qres swarm init --vector N` and start qresd with --join");
}

uint32_t model_host_length(const struct node_host *host) {
    return qres_policy_is_committee(&host->policy)
               ? qres_training_coefficients(&host->file.training)
               : qres_policy_length(&host->policy);
}

/* Returns NULL unless the recorder is in a vector swarm. */
static struct node_host *find_vector_node(struct membership *membership) {
    struct node_host *host = membership_swarm_node(membership);

    return host != NULL && model_host_length(host) != 0 ? host : NULL;
}

void model_host_describe(struct node_host *host, struct swarm_info *info) {
    const struct member_vector *vector = member_vector(host->member);
    struct member_status status;

    node_host_look(host, &status);
    *info = (struct swarm_info){
        .name = host->file.name,
        .policy = &host->policy,
        .is_protected = host->blurring.is_on || host->file.training.is_masked,
        .norm = host->policy.norm / 65536.0,
        .sent_bytes = host->link.sent_bytes,
        .is_current = status.trouble == MEMBER_WELL,
        .length = qres_policy_length(&host->policy),
        .quorum = QRES_STATE_AUTHORS_MIN,
        .carries_loss =
            qres_policy_is_chained(&host->policy) && !host->blurring.is_on,
        .is_forecast = (host->policy.reserved & QRES_POLICY_FORECAST) != 0,
        .step_us =
            host->policy.period_us * qres_policy_step_rounds(&host->policy),
        .start_us = host->policy.start_us,
        .valid_steps =
            host->policy.history / (2 * qres_policy_step_rounds(&host->policy)),
        .submissions = vector->submissions,
        .vanished = vector->vanished};
    info->is_weighted = info->carries_loss && host->file.training.faults == 0;
    if (vector->averager != NULL) {
        info->submission = (enum qres_submission)vector->averager->submission;
        info->scale = vector->averager->monitor.scale;
    } else if (host->committee.node != NULL) {
        info->quorum =
            qres_training_quorum(&host->file.training, &host->policy);
        committee_host_describe(&host->committee, info);
    }
}

bool membership_describe(struct membership *membership,
                         struct swarm_info *info) {
    struct node_host *host = membership_swarm_node(membership);

    if (host != NULL) {
        model_host_describe(host, info);
    }
    return host != NULL;
}

/* ---- submissions -------------------------------------------------------- */

int membership_submit(struct membership *membership,
                      const struct model_submission *submission,
                      struct fault *fault) {
    struct node_host *host = find_vector_node(membership);

    if (host == NULL) {
        return refuse_submission(fault);
    }
    if (host->committee.node != NULL) {
        return committee_host_submit(&host->committee, submission, fault);
    }
    QRES_ASSERT(!submission->is_change);
    return member_vector_submit(member_vector(host->member), submission->values,
                                submission->count, submission->error, fault);
}

void membership_note_trainer(struct membership *membership,
                             enum trainer_event event) {
    struct node_host *host = find_vector_node(membership);

    if (host != NULL && host->committee.node != NULL) {
        committee_host_note_trainer(&host->committee, event);
    }
}

/* Members whose newest update is recent enough for the next global model. */
static uint32_t count_submitters(const struct node_host *host, uint64_t round) {
    uint64_t rounds = qres_policy_step_rounds(&host->policy);
    uint64_t steps = host->policy.history / (2 * rounds);
    struct member_speaker speaker;
    uint32_t slot = 0;
    uint32_t count = 0;

    while (member_next_speaker(host->member, &slot, &speaker)) {
        count += speaker.round / rounds + steps > round / rounds;
    }
    return count;
}

static const char *explain_progress(const struct node_host *host) {
    const struct qres_node *node = member_inside(host->member).node;

    if (host->is_failing) {
        return "the node cannot write its state; check the free space and "
               "permissions";
    }
    if (node->join.state == QRES_JOIN_BANNED) {
        return "this node is banned; give it a new join file";
    }
    if (!node->join.may_speak || node->round < node->quiet_until) {
        return "this node is still joining the swarm; wait a few steps";
    }
    if (member_vector(host->member)->averager->submission ==
        QRES_SUBMISSION_PENDING) {
        return "the weights are published in the next step; wait longer";
    }
    return NULL;
}

void model_host_explain_wait(struct node_host *host,
                             char reason[MEMBERSHIP_REASON_SIZE]) {
    struct member_status status;
    char words[MEMBERSHIP_REASON_SIZE];
    const char *progress;
    uint32_t count;

    node_host_look(host, &status);
    count = count_submitters(host, status.report.round);
    if (status.trouble != MEMBER_WELL) {
        node_host_explain(host, &status, words);
        (void)snprintf(reason, MEMBERSHIP_REASON_SIZE, "%s%.560s",
                       status.report.open_count == 0 &&
                               status.trouble != MEMBER_STALLED &&
                               status.trouble != MEMBER_CLOCK
                           ? "no peers: "
                           : "",
                       words);
    } else if (host->committee.node != NULL) {
        committee_host_explain_wait(&host->committee, reason);
    } else if ((progress = explain_progress(host)) != NULL) {
        (void)snprintf(reason, MEMBERSHIP_REASON_SIZE, "%s", progress);
    } else if (count < QRES_STATE_AUTHORS_MIN) {
        (void)snprintf(reason, MEMBERSHIP_REASON_SIZE,
                       "only %" PRIu32 " of the required %d members have "
                       "submitted weights; submit on more members",
                       count, QRES_STATE_AUTHORS_MIN);
    } else {
        (void)snprintf(reason, MEMBERSHIP_REASON_SIZE,
                       "waiting for the step to end and for two peers to "
                       "confirm its model; if this lasts several steps, check "
                       "the links with `qres node peers`");
    }
}

void membership_explain_wait(struct membership *membership,
                             char reason[MEMBERSHIP_REASON_SIZE]) {
    struct node_host *host = find_vector_node(membership);

    reason[0] = '\0';
    if (host != NULL) {
        model_host_explain_wait(host, reason);
    }
}

/* ---- models ------------------------------------------------------------- */

static void model_host_set_weights(struct node_host *host,
                                   const int32_t *values, int fraction,
                                   struct swarm_model *model) {
    for (size_t i = 0; i < model->length; i++) {
        host->model.weights[i] = ldexp(values[i], -fraction);
    }
    model->weights = host->model.weights;
}

static bool read_vector(struct node_host *host, enum swarm_view view,
                        struct swarm_model *model) {
    const struct member_vector *vector = member_vector(host->member);
    const struct qres_averager *averager = vector->averager;
    const struct qres_global_model *global = &averager->model;

    if (global->members == 0) {
        return false;
    }
    *model = (struct swarm_model){.step = global->step,
                                  .round = global->round,
                                  .members = global->members,
                                  .error = member_decode_error(global->error),
                                  .is_converged = global->is_converged,
                                  .length = qres_policy_length(&host->policy)};
    memcpy(model->digest, global->digest, sizeof model->digest);
    for (uint32_t i = 0; i < model->members; i++) {
        model->contributors[i] = qres_averager_contributors(averager)[i].author;
    }
    model_host_set_weights(host,
                           view == SWARM_VIEW_LOCAL
                               ? vector->view
                               : qres_averager_weights(averager),
                           global->fraction, model);
    return true;
}

static bool read_built_in(struct node_host *host, enum swarm_view view,
                          struct swarm_model *model) {
    const struct member_inside inside = member_inside(host->member);
    struct qres_window *window = inside.parts->window;
    struct qres_state state;
    int32_t local[QRES_DIMENSION_MAX];

    if (!qres_node_state(inside.node, inside.parts, &state)) {
        return false;
    }
    *model =
        (struct swarm_model){.step = state.round,
                             .round = state.round,
                             .members = state.authors,
                             .error = member_decode_error(state.error),
                             .is_converged = inside.node->singularity.below >=
                                             QRES_SINGULARITY_WINDOW,
                             .length = state.dimension};
    memcpy(model->digest, state.digest, sizeof model->digest);
    for (uint32_t i = 0; i < model->members; i++) {
        /* `chosen` counts from the oldest, the window from the newest. */
        uint32_t index = window->count - 1u - state.work.chosen[i];

        model->contributors[i] = qres_window_held(window, index)->author;
    }
    if (view == SWARM_VIEW_LOCAL) {
        qres_state_view(&state, window, member_reputation(host->member),
                        member_link_config(host->member)->certificate->serial,
                        local);
    }
    model_host_set_weights(
        host, view == SWARM_VIEW_LOCAL ? local : state.values, 16, model);
    return true;
}

bool model_host_read(struct node_host *host, enum swarm_view view,
                     struct swarm_model *model) {
    if (!(host->committee.node != NULL
              ? committee_host_read(&host->committee, model)
          : qres_policy_length(&host->policy) != 0
              ? read_vector(host, view, model)
              : read_built_in(host, view, model))) {
        return false;
    }
    model->swarm = host->file.name;
    for (uint32_t i = 0; i < model->members; i++) {
        model->contributors[i] = node_number(model->contributors[i]);
    }
    qsort(model->contributors, model->members, sizeof model->contributors[0],
          compare_u64s);
    return true;
}

bool membership_model(struct membership *membership, enum swarm_view view,
                      struct swarm_model *model) {
    struct node_host *host = membership_swarm_node(membership);

    return host != NULL && model_host_read(host, view, model);
}

bool membership_evaluated(struct membership *membership,
                          struct swarm_model *model) {
    struct node_host *host = membership_swarm_node(membership);

    return host != NULL && host->committee.node != NULL &&
           committee_host_read_evaluated(&host->committee, model);
}

/* ---- watchers ----------------------------------------------------------- */

void membership_watch(struct membership *membership,
                      struct model_watcher *watcher) {
    struct node_host *host = find_vector_node(membership);
    struct model_watcher **at;

    if (host == NULL) {
        return;
    }
    at = &host->model.watchers;
    while (*at != NULL && *at != watcher) {
        at = &(*at)->next;
    }
    if (*at == NULL) {
        watcher->next = NULL;
        *at = watcher;
    }
}

void model_host_tell_converged(struct node_host *host) {
    struct swarm_model model;
    char text[HOOK_TEXT_SIZE];

    if (model_host_read(host, SWARM_VIEW_GLOBAL, &model)) {
        (void)snprintf(text, sizeof text,
                       "swarm %s has converged: the global error of %" PRIu32
                       " members is %.4f, below 0.01, in round %" PRIu64,
                       model.swarm, model.members, model.error, model.round);
        news("%s", text);
        hook_pass(host->hook, "converged", model.swarm, text);
    }
}

void model_host_notify(void *context, unsigned events) {
    struct node_host *host = context;

    if ((events & QRES_AVERAGER_CONVERGED) != 0) {
        model_host_tell_converged(host);
    }
    for (struct model_watcher *watcher = host->model.watchers; watcher != NULL;
         watcher = watcher->next) {
        watcher->on_model(watcher->context, events);
    }
}

/* ---- open and close ----------------------------------------------------- */

bool model_host_open(struct node_host *host, const struct settings *settings) {
    struct member_vector *vector = member_vector(host->member);
    size_t length = model_host_length(host);

    if (vector->averager != NULL &&
        (settings->privacy.epsilon > 0 || settings->masked)) {
        news("swarm %s is a vector swarm, whose weights `%s` cannot protect: "
             "every member receives them unchanged; create a swarm with "
             "`qres swarm init --masked` or `--epsilon E`, or accept that with "
             "`privacy = off` and `masked = no`, which also override a preset",
             host->file.name, settings->masked ? "masked" : "privacy");
        return false;
    }
    host->model.weights = calloc(length != 0 ? length : host->policy.dimension,
                                 sizeof *host->model.weights);
    if (host->model.weights == NULL) {
        news("out of memory");
        return false;
    }
    vector->on_model = model_host_notify;
    vector->context = host;
    return true;
}

void model_host_end(struct node_host *host) {
    while (host->model.watchers != NULL) {
        struct model_watcher *watcher = host->model.watchers;

        host->model.watchers = watcher->next;
        watcher->on_model(watcher->context, 0);
    }
}

void model_host_free(struct node_host *host) {
    free(host->model.weights);
}
