/*
 * history_host.c: adds a node's models to its history, and reports losses.
 *
 * Module: recorder/node. Spec: spec/model_history.md 2.
 */
#include "hook.h"
#include "recorder_node.h"
#include "settings.h"

#include <inttypes.h>

#include "directories.h"
#include "recorder_node_private.h"
#include "state_file.h"
#include "stored_models.h"
#include "wall_clock.h"

/* A crash during a write leaves a hidden temporary file. */
static void remove_unfinished_models(const char *directory) {
    struct dir_list files;
    const char *name;

    if (dir_list_open(&files, STATE_PATH("%s/history", directory))) {
        while ((name = dir_list_next(&files)) != NULL) {
            if (name[0] == '.') {
                dir_list_remove(&files, name);
            }
        }
        dir_list_close(&files);
    }
}

void history_host_open(struct node_host *host,
                       const struct settings *settings) {
    const struct history_config config = {
        host->folder, host->file.name, &host->file.training,
        settings->model_history, settings->model_history_size};
    struct model_history *models = &host->history.models;
    struct fault fault = {0};

    remove_unfinished_models(host->folder);
    if (model_history_open(models, &config, &fault) != QRES_OK ||
        stored_models_prepare(host->folder, &host->file, &fault) != QRES_OK) {
        news("model history of swarm %s: %s", host->file.name, fault.reason);
    }
    if (models->damaged != 0) {
        news("%s/history: removing damaged models: %u; other members may still "
             "have them",
             host->folder, models->damaged);
    }
}

/* The protocol cannot report a fork if the node has lost its saved state. */
static enum model_fate find_fate(const struct swarm_model *previous,
                                 const struct swarm_model *model,
                                 bool has_forked) {
    if (previous == NULL || model->parent_height == previous->step + 1) {
        return MODEL_CONTINUED;
    }
    if (previous->evaluation.height != 0) {
        if (model->parent_height == previous->evaluation.height) {
            return MODEL_CONTINUED;
        }
        /* The fork may have discarded only the evaluation. */
        has_forked = model->applied_steps == previous->applied_steps;
    }
    /* Under the policy of release 0.5, the count saturates. */
    return has_forked || model->parent_height <= previous->step ||
                   (model->applied_steps <= previous->applied_steps &&
                    model->applied_steps != UINT16_MAX)
               ? MODEL_DISCARDED
               : MODEL_UNTRACED;
}

static void announce_fate(struct node_host *host, const char *kind,
                          const char *text) {
    news("%s", text);
    hook_pass(host->hook, kind, host->file.name,
              STATE_PATH("%.*s", HOOK_TEXT_SIZE - 1, text));
}

static void report_fate(struct node_host *host,
                        const struct swarm_model *previous,
                        const struct swarm_model *model, enum model_fate fate) {
    const char *command =
        STATE_PATH("qres swarm model --state %s --digest %s%s", host->state,
                   HEX_TEXT(previous->digest, 4),
                   model->training->projection == QRES_PROJECTION_NONE
                       ? ""
                       : " --model INITIAL.npz -o OUT.npz");

    if (fate == MODEL_DISCARDED) {
        const char *text = STATE_PATH(
            "swarm %s discarded the model of step %" PRIu64 " (%" PRIu32
            " applied steps) for that of step %" PRIu64 " (%" PRIu32
            "), which was trained separately; export it with `%s`",
            model->swarm, previous->step, previous->applied_steps, model->step,
            model->applied_steps, command);

        host->history.discarded++;
        announce_fate(host, "discarded", text);
        return;
    }
    host->history.gaps++;
    if (news_is_due(&host->history.untraced_logged_s, 60)) {
        const char *text = STATE_PATH(
            "swarm %s: this node missed the models between steps %" PRIu64
            " and %" PRIu64 "; in case training did not continue from the "
            "earlier one, export it with `%s`",
            model->swarm, previous->step, model->step, command);

        announce_fate(host, "model_gap", text);
    }
}

void history_host_add(struct node_host *host, const struct swarm_model *model,
                      bool has_forked) {
    struct model_history *models = &host->history.models;
    const struct swarm_model *previous = model_history_newest(models);
    enum model_fate fate = find_fate(previous, model, has_forked);
    bool is_new = model_history_find(models, model->digest) == NULL;

    /* An evaluation can lead back to an earlier model, or the initial one. */
    if (model->is_evaluation && previous != NULL &&
        model->applied_steps < previous->applied_steps) {
        if (!has_forked && model->step < previous->step) {
            return; /* the saved state was behind the history */
        }
        report_fate(host, previous, model, MODEL_DISCARDED);
        model_history_return_to(models, model->digest);
        fate = MODEL_CONTINUED;
    } else if (is_new && fate != MODEL_CONTINUED) {
        report_fate(host, previous, model, fate);
    } else if (is_new) { /* only a node that keeps missing models logs less */
        host->history.untraced_logged_s = 0;
    }
    if (model_history_add(models, model, wall_clock_s(), fate) != QRES_OK) {
        news("out of memory: the model history lacks step %" PRIu64,
             model->step);
    }
}

void history_host_finish(struct history_host *history) {
    struct history_batch *batch = &history->batch;
    bool is_failing = batch->saved != batch->count;

    if (is_failing && !history->is_failing) {
        news("%s; the model history stays in memory until it can be saved",
             batch->fault.reason);
    } else if (!is_failing && history->is_failing) {
        news("%s/history is writable again", batch->directory);
    }
    history->is_failing = is_failing;
    model_history_finish(&history->models, batch);
}

void history_host_close(struct history_host *history) {
    do {
        model_history_take(&history->models, &history->batch);
        history_batch_save(&history->batch);
        history_host_finish(history);
    } while (history->batch.saved == HISTORY_BATCH_MAX);
    model_history_close(&history->models);
}

const struct model_history *membership_history(struct membership *membership) {
    struct node_host *host = membership_swarm_node(membership);

    return host != NULL && host->committee.node != NULL ? &host->history.models
                                                        : NULL;
}
