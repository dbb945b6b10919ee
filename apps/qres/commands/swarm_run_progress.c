/*
 * swarm_run_progress.c: reports the steps of qres swarm run, and why it waits.
 *
 * Program: qres. Whole lines on standard error suit a terminal and a log alike,
 * and do not disturb the output of the scripts.
 */
#include "swarm_run.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "model_client.h"
#include "wall_clock.h"

#define PATIENCE_MIN_S 5.0
#define SLOW_STEP_S    10.0
/* After this many early steps, lines are printed at most once per interval. */
#define UNTHINNED_STEPS 20
#define LINE_INTERVAL_S 1.0

/* A wait is worth a line when it lasts twice as long as the previous one. */
static void note_progress(struct trial *trial, double waited_s) {
    trial->progress_s = monotonic_s();
    trial->patience_s = fmax(PATIENCE_MIN_S, 2 * waited_s);
}

void trial_show_start(struct trial *trial) {
    const char *policy =
        trial_request(trial, &trial->members[0], "/api/v1/model/policy", NULL);

    trial->has_early_steps =
        json_is(json_member(policy, "early_steps"), "true");
    trial->shown_steps = trial->start_steps;
    note_progress(trial, trial->step_s);
    if (trial->step_s > SLOW_STEP_S && !trial->has_early_steps &&
        trial->join == NULL) {
        say("warning: each step of this swarm lasts %g s; for a quick trial, "
            "use `qres swarm create` with only --members and --model",
            trial->step_s);
    }
    if (trial->options->quiet) {
        return;
    }
    if (trial->join != NULL) {
        say("running member %u of %u (node %u); dashboard: %s",
            trial->members[0].index, trial->swarm_size,
            (unsigned)trial->members[0].node, trial->members[0].url);
    } else if (trial->has_early_steps) {
        say("running %u members; dashboard: %s", trial->member_count,
            trial->members[0].url);
    } else {
        say("running %u members with steps of %g s; dashboard: %s",
            trial->member_count, trial->step_s, trial->members[0].url);
    }
    if (trial->privacy.blocks != 0) {
        say("%s %s; " PRIVACY_BLOCK_CAVEAT,
            trial->start_steps != 0 ? "the model is final, and has cost"
                                    : "the only step costs",
            privacy_describe(&trial->privacy, 1).text);
    } else if (trial->start_steps != 0) {
        say("continuing the model after step %lld%s%s", trial->start_steps,
            trial->join == NULL ? "; to start afresh, delete " : "",
            trial->join == NULL ? trial->work : "");
    }
}

/* Describes a history entry, or the evaluation in it. */
static struct progress_line format_line(const struct trial *trial,
                                        const char *label, long long steps,
                                        const char *result) {
    const char *abstained = json_member(result, "abstained");
    const char *loss = json_member(result, "loss");
    struct progress_line line = {.steps = steps, .is_pending = true};
    FILE *out = fmemopen(line.text, sizeof line.text - 1, "w");
    unsigned count = 0;

    if (out == NULL) {
        return (struct progress_line){.steps = steps};
    }
    (void)fprintf(out, "%s %lld: %lld of %u members", label, steps,
                  json_number(result, "members"), trial->swarm_size);
    for (const char *node = json_next(abstained, NULL); node != NULL;
         node = json_next(abstained, node)) {
        count++;
    }
    if (count != 0) {
        (void)fprintf(out, ", %u abstained", count);
    }
    if (loss != NULL && !json_is(loss, "null") &&
        json_member(json_member(result, "metrics"), "loss") == NULL) {
        (void)fprintf(out, ", loss %.4g", strtod(loss, NULL));
    }
    model_client_print_metrics(result, ", ", out);
    (void)fclose(out);
    return line;
}

static void print_pending_lines(struct trial *trial) {
    struct progress_line *lines[] = {&trial->step_line,
                                     &trial->evaluation_line};
    size_t first = lines[1]->steps < lines[0]->steps;

    for (size_t i = first; i < first + 2; i++) {
        if (lines[i % 2]->is_pending && !trial->options->quiet) {
            say("%s", lines[i % 2]->text);
            trial->printed_s = monotonic_s();
        }
        lines[i % 2]->is_pending = false;
    }
}

bool is_node_listed(const char *list, uint32_t node) {
    const char *item = json_next(list, NULL);

    while (item != NULL && strtoul(item, NULL, 10) != node) {
        item = json_next(list, item);
    }
    return item != NULL;
}

/* A later evaluation of the same model changes its entry. */
static void read_entry(struct trial *trial, const char *model) {
    const char *evaluation = json_member(model, "evaluation");
    long long steps = json_number(model, "applied_steps");

    if (steps > trial->shown_steps) {
        trial->shown_steps = steps;
        trial->empty_steps +=
            json_number(model, "members") == 0 &&
            json_next(json_member(model, "abstained"), NULL) != NULL;
        for (unsigned i = 0; i < trial->member_count; i++) {
            trial->members[i].has_counted |= is_node_listed(
                json_member(model, "contributors"), trial->members[i].node);
        }
        trial->step_line = format_line(trial, "step", steps, model);
        note_progress(trial, monotonic_s() - trial->progress_s);
    }
    if (json_member(evaluation, "members") != NULL &&
        steps >= trial->start_steps && steps >= trial->evaluation_line.steps &&
        !json_is(json_member(model, "discarded"), "true")) {
        struct progress_line line =
            format_line(trial, "evaluation after step", steps, evaluation);

        if (strcmp(line.text, trial->evaluation_line.text) != 0) {
            trial->evaluation_line = line;
            trial->progress_s = monotonic_s();
        }
    }
    if (!trial->has_early_steps ||
        steps <= trial->start_steps + UNTHINNED_STEPS) {
        print_pending_lines(trial);
    }
}

void trial_show_steps(struct trial *trial, const struct trial_member *member) {
    const char *target = trial->has_early_steps
                             ? "/api/v1/model/history?limit=128"
                             : "/api/v1/model/history?limit=8";
    const char *models =
        json_member(trial_request(trial, member, target, NULL), "models");

    for (const char *model = json_next(models, NULL); model != NULL;
         model = json_next(models, model)) {
        read_entry(trial, model);
    }
    if (monotonic_s() - trial->printed_s >= LINE_INTERVAL_S ||
        trial_count_scripts(trial) == 0) {
        print_pending_lines(trial);
    }
}

bool trial_report_unused_groups(const struct trial *trial) {
    char unused[TRIAL_MEMBERS_MAX * sizeof ", 255"] = "";
    size_t size = 0;

    for (unsigned i = 0; trial->has_groups && i < trial->member_count; i++) {
        const struct trial_member *member = &trial->members[i];

        /* Only an app knows whether it has sampled the group. */
        if (trial->flower.count != 0
                ? member->script.status == FLOWER_LEFT_OUT_STATUS
                : !member->has_counted) {
            size +=
                (size_t)snprintf(unused + size, sizeof unused - size, "%s%u",
                                 size == 0 ? "" : ", ", member->index);
        }
    }
    if (size != 0) {
        say("no step of this run included a change of member%s %s; with masks, "
            "a group trains only while all its members do, so check their data "
            "and warnings",
            trial->member_count == 1 ? "" : "s", unused);
    }
    return size != 0;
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
                                     count++ == 0 ? "" : ", ",
                                     trial->members[i].index);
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
