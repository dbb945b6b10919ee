/*
 * swarm_run_progress.c: reports the steps of qres swarm run, and why it waits.
 *
 * Program: qres. Whole lines on standard error suit a terminal and a log alike,
 * and do not disturb the output of the scripts.
 */
#include "swarm_run.h"

#include <math.h>
#include <stdlib.h>

#include "base_json.h"
#include "wall_clock.h"

#define PATIENCE_MIN_S 5.0
#define SLOW_STEP_S    10.0

/* A wait is worth a line when it lasts twice as long as the previous one. */
static void note_progress(struct trial *trial, double waited_s) {
    trial->progress_s = monotonic_s();
    trial->patience_s = fmax(PATIENCE_MIN_S, 2 * waited_s);
}

void trial_show_start(struct trial *trial) {
    trial->shown_steps = trial->start_steps;
    note_progress(trial, trial->step_s);
    if (trial->step_s > SLOW_STEP_S) {
        say("warning: each step of this swarm lasts %g s; for a quick trial, "
            "use `qres swarm create` with only --members and --model",
            trial->step_s);
    }
    if (trial->options->quiet) {
        return;
    }
    say("running %u members with steps of %g s; dashboard: %s",
        trial->member_count, trial->step_s, trial->members[0].url);
    if (trial->privacy.blocks != 0) {
        say("%s %s; " PRIVACY_BLOCK_CAVEAT,
            trial->start_steps != 0 ? "the model is final, and has cost"
                                    : "the only step costs",
            privacy_describe(&trial->privacy, 1).text);
    } else if (trial->start_steps != 0) {
        say("continuing the model after step %lld; to start afresh, delete %s",
            trial->start_steps, trial->work);
    }
}

static void show_step(const struct trial *trial, const char *model) {
    const char *loss = json_member(model, "loss");
    char suffix[32] = "";

    if (loss != NULL && !json_is(loss, "null")) {
        (void)snprintf(suffix, sizeof suffix, ", loss %.4g",
                       strtod(loss, NULL));
    }
    say("step %lld: %lld of %u members%s", json_number(model, "applied_steps"),
        json_number(model, "members"), trial->member_count, suffix);
}

void trial_show_steps(struct trial *trial, const struct trial_member *member) {
    const char *models = json_member(
        trial_request(trial, member, "/api/v1/model/history?limit=8", NULL),
        "models");

    for (const char *model = json_next(models, NULL); model != NULL;
         model = json_next(models, model)) {
        long long steps = json_number(model, "applied_steps");

        if (steps <= trial->shown_steps) {
            continue;
        }
        trial->shown_steps = steps;
        note_progress(trial, monotonic_s() - trial->progress_s);
        if (!trial->options->quiet) {
            show_step(trial, model);
        }
    }
}

/* Returns the JSON string with the reason, or NULL without a submission. */
static const char *ask_why_waiting(struct trial *trial, unsigned member) {
    const char *status =
        trial_request(trial, &trial->members[member], "/api/status", NULL);
    const char *reason = json_member(
        json_member(json_member(status, "node"), "vector"), "waiting");

    return json_is(reason, "null") ? NULL : reason;
}

void trial_show_wait(struct trial *trial) {
    const double waited_s = monotonic_s() - trial->progress_s;
    char busy[TRIAL_MEMBERS_MAX * sizeof ", 255"] = "";
    const char *reason = NULL;
    unsigned count = 0;
    size_t size = 0;

    if (waited_s < trial->patience_s || trial->options->quiet) {
        return;
    }
    trial->patience_s = 3 * waited_s;
    for (unsigned i = 0; i < trial->member_count; i++) {
        reason = ask_why_waiting(trial, i);
        if (reason == NULL && trial->members[i].script.guard != 0) {
            size += (size_t)snprintf(busy + size, sizeof busy - size, "%s%u",
                                     count++ == 0 ? "" : ", ", i);
        }
    }
    if (count == trial->member_count &&
        trial->shown_steps == trial->start_steps) {
        say("waiting for %.0f s: no script has submitted weights yet",
            waited_s);
    } else if (count != 0) {
        say("waiting for %.0f s: member%s %s %s not %s yet", waited_s,
            count == 1 ? "" : "s", busy, count == 1 ? "has" : "have",
            trial_count_scripts(trial) == trial->member_count ? "submitted"
                                                              : "exited");
    } else if (reason != NULL) {
        (void)fprintf(stderr, "qres: waiting for %.0f s: ", waited_s);
        json_print(reason, stderr);
        (void)fputc('\n', stderr);
    }
}
