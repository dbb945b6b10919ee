/*
 * stall_report.c: reports stalled training as events, status and metrics.
 *
 * Module: recorder/node.
 */
#include "base_json.h"
#include "hook.h"
#include "recorder_node.h"
#include "wall_clock.h"

#include <inttypes.h>
#include <math.h>

#include "host_member.h"
#include "recorder_node_private.h"

/* A stall that persists after a restart is usually found again by then. */
#define RESTORED_STALL_US UINT64_C(900000000)

static bool is_own_clock(enum stall_cause cause) {
    return cause == STALL_EARLY_CLOCK || cause == STALL_OWN_CLOCK;
}

static double stalled_s(const struct stall_watch *watch) {
    return (double)(watch->elapsed_us - watch->stall_first_us) / 1e6;
}

static double ahead_s(const struct stall_diagnosis *stall) {
    return stall->ahead_us != 0 ? (double)stall->ahead_us / 1e6 : NAN;
}

uint32_t stall_report_lead(const struct node_host *host) {
    const struct stall_watch *watch = &host->stall.watch;
    struct qres_committee_status status;

    if (watch->member == NULL) {
        return 0;
    }
    qres_committee_get_status(watch->member, &status);
    return status.step - qres_committee_get_progress(watch->member).clock_step;
}

void stall_report_open(struct node_host *host) {
    struct stall_report *report = &host->stall;

    stall_watch_init(&report->watch, member_committee(host->member),
                     &host->policy, &host->file.training);
    report->watch.number = (uint32_t)host->number;
    report->watch.has_single_step = host->file.privacy.blocks != 0;
    traffic_budget_init(&report->budget,
                        qres_policy_get_limits(&host->policy).daily_bytes,
                        &host->policy, &host->file.training);
}

/* ---- events ------------------------------------------------------------- */

/* A node that is out of the swarm has events of its own. */
static enum stall_change locate_change(const struct node_host *host) {
    enum submission_stage stage = host->committee.stage;

    if (!node_validity_can_publish(host)) {
        return CHANGE_NONE;
    }
    if (stage == SUBMISSION_HELD || stage == SUBMISSION_RELEASED) {
        return CHANGE_WAITING;
    }
    /* With noise, the privacy budget decides when a sum is due. */
    return stage == SUBMISSION_PROTECTING && !host->blurring.is_on
               ? CHANGE_MASKING
               : CHANGE_NONE;
}

/* Each cause is raised once per stall. */
static void raise_stall_events(struct node_host *host, bool is_included) {
    struct stall_report *report = &host->stall;
    const struct stall_watch *watch = &report->watch;
    enum stall_cause cause = watch->stall.cause;
    const struct alert_key key = {ALERT_STALLED, host->file.name, "",
                                  host->number};
    struct alert_store *alerts = &host->hook->alerts;
    char text[STALL_TEXT_SIZE];

    if (cause == STALL_NONE && report->raised != 0) {
        report->raised = 0;
        hook_alert(host->hook, "resumed", key,
                   "the stall of node %" PRIu64 " has ended after %.0f s%s",
                   host->number, stalled_s(watch),
                   watch->change == CHANGE_NONE && !is_included
                       ? "; no change is waiting"
                       : "");
        alert_store_end(alerts, key, wall_clock_s());
    } else if (cause == STALL_NONE &&
               (is_included || watch->elapsed_us >= RESTORED_STALL_US) &&
               alert_list_find(&alerts->list, &key) != NULL) {
        hook_alert(host->hook, "resumed", key,
                   "the stall of node %" PRIu64 " has ended after a restart",
                   host->number);
        alert_store_end(alerts, key, wall_clock_s());
    } else if (cause != STALL_NONE && (report->raised >> cause & 1) == 0) {
        report->raised |= 1u << cause;
        stall_describe(watch, &watch->stall, text);
        alert_store_raise(alerts, key, wall_clock_s(), text);
        hook_alert(host->hook, "stalled", key,
                   "training is stalled on node %" PRIu64 ": %s", host->number,
                   text);
    }
}

static void log_skipped_steps(struct node_host *host) {
    uint32_t skipped = stall_watch_skipped(&host->stall.watch);

    if (skipped != 0 && !host->stall.is_skipping) {
        news("%s: the model is from a future step, so the swarm's clocks were "
             "ahead, or this one (%s) is behind; training continues from that "
             "model and skips %" PRIu32 " step numbers",
             host->file.name, UTC_TEXT(wall_clock_s(), MINUTE), skipped);
    }
    host->stall.is_skipping = skipped != 0;
}

void stall_report_receive(struct node_host *host,
                          const struct qres_link_effect *effect) {
    struct stall_watch *watch = &host->stall.watch;
    uint32_t sender = (uint32_t)node_number(effect->serial);
    const struct stall_peer *duplicate;
    char addresses[2][LINK_ADDRESS_TEXT];

    stall_watch_receive(watch, sender, effect->bytes, effect->size);
    duplicate = stall_watch_locate(watch, sender, &effect->address);
    if (duplicate == NULL) {
        return;
    }
    link_address_write(&duplicate->addresses[0], addresses[0]);
    link_address_write(&duplicate->addresses[1], addresses[1]);
    hook_tell(host->hook, "duplicate", host->file.name,
              "node %" PRIu32 " alternates between %s and %s; if two machines "
              "share its join file, their changes displace each other, so "
              "give each its own",
              sender, addresses[0], addresses[1]);
}

void stall_report_update(struct node_host *host, unsigned events) {
    stall_watch_update(&host->stall.watch, events, locate_change(host));
    raise_stall_events(host, (events & QRES_COMMITTEE_INCLUDED) != 0);
    log_skipped_steps(host);
    warning_report_update(host);
}

/* ---- status and metrics ------------------------------------------------- */

void stall_report_amend(const struct node_host *host,
                        struct member_status *status) {
    const struct stall_watch *watch = &host->stall.watch;
    enum stall_cause cause = watch->stall.cause;

    if (cause == STALL_NONE || status->trouble == MEMBER_EXPIRED) {
        return;
    }
    /* These clock faults also silence the node, so it appears disconnected. */
    if (is_own_clock(cause)) {
        status->trouble = MEMBER_CLOCK;
    } else if (cause == STALL_FUTURE_MODEL || status->trouble == MEMBER_WELL) {
        status->trouble = MEMBER_STALLED;
    }
}

void node_host_explain(const struct node_host *host,
                       const struct member_status *status,
                       char reason[MEMBERSHIP_REASON_SIZE]) {
    const struct stall_watch *watch = &host->stall.watch;
    bool is_stall =
        status->trouble == MEMBER_STALLED ||
        (status->trouble == MEMBER_CLOCK && host->committee.node != NULL);
    char words[MEMBER_WORDS_SIZE] = "";
    char stall[STALL_TEXT_SIZE];

    if (!is_stall) {
        member_words(status, &host->file, words);
    }
    stall_describe(watch, &watch->stall, stall);
    (void)snprintf(reason, MEMBERSHIP_REASON_SIZE, "%s%s%s", words,
                   words[0] != '\0' && stall[0] != '\0' ? "; " : "", stall);
}

const char *stall_report_explain_expiry(struct node_host *host) {
    struct stall_report *report = &host->stall;
    struct stall_blame blame;
    char stall[STALL_TEXT_SIZE];

    stall_group_read(&report->watch, &blame);
    if (blame.cause != STALL_NONE) {
        stall_describe_group(blame.cause, &blame.members, stall);
    } else {
        stall_describe(&report->watch, &report->watch.stall, stall);
    }
    (void)snprintf(report->expiry, sizeof report->expiry,
                   "this change has expired, because the swarm advanced %s; "
                   "%s%strain again from the current model",
                   qres_training_has_groups(&host->file.training)
                       ? "without counting its group"
                       : "too far without it",
                   stall, stall[0] != '\0' ? "; then " : "");
    return report->expiry;
}

static void write_node_numbers(struct json *json, const char *key,
                               const struct stall_nodes *nodes) {
    json_open(json, key, '[');
    for (uint32_t i = 0; i < nodes->count; i++) {
        json_count(json, NULL, nodes->numbers[i]);
    }
    json_close(json, ']');
}

void stall_report_write(const struct node_host *host, struct json *json) {
    const struct stall_watch *watch = &host->stall.watch;
    const struct stall_diagnosis *stall = &watch->stall;
    char text[STALL_TEXT_SIZE];

    json_count(json, "skipped_steps", stall_watch_skipped(watch));
    warning_report_write(host, json);
    if (stall->cause == STALL_NONE) {
        json_null(json, "stall");
        return;
    }
    stall_describe(watch, stall, text);
    json_open(json, "stall", '{');
    json_text(json, "cause", stall_cause_name(stall->cause));
    json_text(json, "text", text);
    write_node_numbers(json, "members", &stall->members);
    write_node_numbers(json, "unreachable", &stall->silent);
    json_real(json, "ahead_s", ahead_s(stall), 2);
    json_real(json, "duration_s", stalled_s(watch), 0);
    json_close(json, '}');
}

void stall_report_count(const struct node_host *host,
                        struct membership_counts *counts) {
    const struct stall_diagnosis *stall = &host->stall.watch.stall;

    counts->is_stalled = stall->cause != STALL_NONE;
    warning_report_count(host, counts);
    if (stall->cause != STALL_NONE) {
        counts->stall_cause = stall_cause_name(stall->cause);
        counts->stall_ahead_s = ahead_s(stall);
        counts->stall_members = stall->members.numbers;
        counts->stall_member_count = stall->members.count;
    }
}
