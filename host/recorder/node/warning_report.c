/*
 * warning_report.c: reports left-out peers, the budget and the masked group.
 *
 * Module: recorder/node. Spec: spec/notification-targets.md 6.
 *
 * Unlike a stall, none keeps this node from training, so it stays healthy.
 */
#include "base_json.h"
#include "hook.h"
#include "recorder_node.h"
#include "wall_clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "internal/committee_masks.h"
#include "recorder_node_private.h"

/* A cause that persists after a restart is usually found again by then. */
enum { RESTORED_STEPS = 64, RESTORED_S = 900 };

enum { FAULT_INTERVAL_S = 3600 }; /* between events */

static struct alert_key key_of(const struct node_host *host,
                               enum alert_kind kind, uint64_t node) {
    return (struct alert_key){kind, host->file.name, "", node};
}

static void raise_warning(struct node_host *host, struct alert_key key,
                          const char *text) {
    alert_store_raise(&host->hook->alerts, key, wall_clock_s(), text);
    hook_alert(host->hook, alert_kind_name(key.kind), key, "%s", text);
}

static void end_warning(struct node_host *host, struct alert_key key) {
    if (key.kind == ALERT_LEFT_OUT) {
        hook_alert(host->hook, "left-out-ended", key,
                   "node %" PRIu64 " is no longer left out: it takes part "
                   "again, or has stopped training",
                   key.node);
    } else {
        hook_alert(host->hook, "within-budget", key,
                   "node %" PRIu64 " is within its traffic budget again",
                   key.node);
    }
    alert_store_end(&host->hook->alerts, key, wall_clock_s());
}

/* ---- peers that are left out -------------------------------------------- */

static struct left_out_member *find_reported(struct stall_report *report,
                                             uint64_t number) {
    for (uint32_t i = 0; i < report->left_out_count; i++) {
        if (report->left_out[i].number == number) {
            return &report->left_out[i];
        }
    }
    return NULL;
}

static bool is_left_out(const struct stall_watch *watch, uint32_t number) {
    for (uint32_t i = 0; i < watch->peer_count; i++) {
        if (watch->peers[i].number == number) {
            return stall_group_find_cause(watch, &watch->peers[i]) !=
                   STALL_NONE;
        }
    }
    return false;
}

static void report_peers(struct node_host *host) {
    struct stall_report *report = &host->stall;
    const struct stall_watch *watch = &report->watch;
    char text[STALL_TEXT_SIZE];

    for (uint32_t i = report->left_out_count; i-- > 0;) {
        uint32_t number = report->left_out[i].number;

        if (!is_left_out(watch, number)) {
            report->left_out[i] = report->left_out[--report->left_out_count];
            end_warning(host, key_of(host, ALERT_LEFT_OUT, number));
        }
    }
    for (uint32_t i = 0; i < watch->peer_count; i++) {
        const struct stall_peer *peer = &watch->peers[i];
        enum stall_cause found = stall_group_find_cause(watch, peer);
        const char *cause = stall_cause_name(found);
        struct left_out_member *entry = find_reported(report, peer->number);

        if (found == STALL_NONE ||
            (entry != NULL && strcmp(entry->cause, cause) == 0)) {
            continue;
        }
        if (entry == NULL) {
            entry = &report->left_out[report->left_out_count++];
        }
        *entry = (struct left_out_member){peer->number, cause};
        stall_describe_peer(peer, text);
        raise_warning(host, key_of(host, ALERT_LEFT_OUT, peer->number), text);
    }
}

/* ---- the traffic budget ------------------------------------------------- */

static void describe_budget(const struct node_host *host,
                            char text[STALL_TEXT_SIZE]) {
    const struct traffic_budget *budget = &host->stall.budget;

    (void)snprintf(
        text, STALL_TEXT_SIZE,
        "node %" PRIu64 " is sending faster than its traffic budget of %.4g MB "
        "per day allows, so %s",
        host->number, (double)budget->daily_bytes / 1e6,
        budget->is_reached
            ? "it repeats no large datagrams; check its link for loss, or "
              "create the swarm with a larger --daily-bytes"
            : "steps follow the clock instead of starting early; for faster "
              "steps, create the swarm with a larger --daily-bytes");
}

static void apply_budget(struct node_host *host) {
    struct stall_report *report = &host->stall;
    struct traffic_budget *budget = &report->budget;
    struct alert_key key = key_of(host, ALERT_OVER_BUDGET, host->number);
    bool was_limiting = budget->is_limiting;
    bool was_reached = budget->is_reached;
    bool was_slowed = budget->is_slowed;
    struct qres_committee_summary summary;
    char text[STALL_TEXT_SIZE];

    if (budget->daily_bytes != 0 &&
        qres_policy_has_early_steps(&host->policy)) {
        qres_committee_get_summary(report->watch.member, &summary);
        traffic_budget_count(budget, summary.results);
    }
    traffic_budget_update(budget, report->watch.elapsed_us,
                          host->link.sent_bytes);
    if (budget->is_limiting != was_limiting) {
        qres_committee_set_over_budget(report->watch.member,
                                       budget->is_limiting);
    }
    if (budget->is_reached && !was_reached) {
        describe_budget(host, text);
        raise_warning(host, key, text);
    } else if (was_reached && !budget->is_reached) {
        end_warning(host, key);
    } else if (budget->is_slowed && !was_slowed) {
        describe_budget(host, text);
        news("%s: %s", host->file.name, text);
    }
}

/* ---- the masked group --------------------------------------------------- */

static const char dominant_warning[] =
    "another member of this node's group can nearly read its changes, because "
    "this node has far more examples than the rest; report the same number of "
    "examples on all members of a new swarm, or give it a larger --group";
static const char drift_warning[] =
    "`examples` differs by more than a quarter from this node's first value, "
    "which remains its weight within its group, because sums with changing "
    "weights would reveal the members; for a new weight, create a new swarm";

/* Returns NULL in a swarm without groups. */
static const struct group_report *find_group(const struct node_host *host) {
    return qres_training_has_groups(&host->file.training)
               ? qres_committee_get_group(host->stall.watch.member)
               : NULL;
}

static void describe_fault(const struct group_report *group,
                           char text[STALL_TEXT_SIZE]) {
    static const char *const problems[] = {
        [GROUP_FAULT_OFFER] = "an invalid key came from",
        [GROUP_FAULT_UPLOAD] = "a corrupt upload came from",
        [GROUP_FAULT_SUM] =
            "a wrong key or a corrupt upload spoiled the sum of the group of"};

    (void)snprintf(text, STALL_TEXT_SIZE,
                   "%s node %" PRIu32
                   ", and was kept out of the model (fault %" PRIu32
                   " since the recorder started); if this recurs, check the "
                   "clock, the hardware and QRES there",
                   problems[group->fault], group->faulty_node, group->faults);
}

static void review_group(struct node_host *host,
                         const struct group_report *group) {
    const struct committee_host *committee = &host->committee;
    struct stall_report *report = &host->stall;
    char text[STALL_TEXT_SIZE];

    if (group->faults != report->faults &&
        news_is_due(&report->fault_s, FAULT_INTERVAL_S)) {
        report->faults = group->faults;
        describe_fault(group, text);
        hook_tell(host->hook, "group-fault", host->file.name, "%s", text);
    }
    if (committee->stage == SUBMISSION_INCLUDED &&
        committee->kind == QRES_SUBMIT_CHANGE) {
        report->has_drifted =
            committee->examples != 0 && !submission_is_protected(committee) &&
            4 * llabs((long long)committee->examples - group->weight) >
                group->weight;
    }
}

const char *warning_report_explain_weight(const struct node_host *host) {
    const struct group_report *group = find_group(host);

    return group != NULL && group->is_dominant ? dominant_warning
           : host->stall.has_drifted           ? drift_warning
                                               : NULL;
}

static void write_group(const struct node_host *host, struct json *json) {
    const struct group_report *group = find_group(host);
    char text[STALL_TEXT_SIZE];

    if (group == NULL) {
        json_null(json, "group");
        return;
    }
    json_open(json, "group", '{');
    json_open(json, "members", '[');
    for (unsigned i = 0; i < group->place.size; i++) {
        json_count(json, NULL, group->holders[i]);
    }
    json_close(json, ']');
    json_count_or_null(json, "weight", group->weight != 0, group->weight);
    json_count(json, "faults", group->faults);
    json_open(json, "warnings", '[');
    if (group->is_dominant) {
        json_text(json, NULL, dominant_warning);
    }
    if (host->stall.has_drifted) {
        json_text(json, NULL, drift_warning);
    }
    if (group->faults != 0) {
        describe_fault(group, text);
        json_text(json, NULL, text);
    }
    json_close(json, ']');
    json_close(json, '}');
}

/* ---- all warnings ------------------------------------------------------- */

static void end_restored_warning(void *context, struct alert *alert) {
    struct node_host *host = context;
    struct alert_key key = key_of(host, alert->key.kind, alert->key.node);
    bool is_over = key.kind == ALERT_LEFT_OUT
                       ? find_reported(&host->stall, key.node) == NULL
                       : key.kind == ALERT_OVER_BUDGET &&
                             key.node == host->number &&
                             !host->stall.budget.is_reached;

    if (is_over && strcmp(alert->key.stream, key.stream) == 0) {
        end_warning(host, key);
    }
}

void warning_report_update(struct node_host *host) {
    struct stall_report *report = &host->stall;
    const struct stall_watch *watch = &report->watch;

    apply_budget(host);
    if (find_group(host) != NULL) {
        review_group(host, find_group(host));
    }
    if (report->warned_us == watch->judged_us) {
        return;
    }
    report->warned_us = watch->judged_us;
    report_peers(host);
    if (!report->has_ended_restored &&
        watch->elapsed_us >=
            stall_watch_span(watch, RESTORED_STEPS, RESTORED_S)) {
        report->has_ended_restored = true;
        alert_list_visit_active(&host->hook->alerts.list, end_restored_warning,
                                host);
    }
}

void warning_report_write(const struct node_host *host, struct json *json) {
    const struct stall_watch *watch = &host->stall.watch;
    const struct traffic_budget *budget = &host->stall.budget;
    char text[STALL_TEXT_SIZE];

    write_group(host, json);
    json_open(json, "left_out", '[');
    for (uint32_t i = 0; i < watch->peer_count; i++) {
        const struct stall_peer *peer = &watch->peers[i];
        enum stall_cause cause = stall_group_find_cause(watch, peer);

        if (cause != STALL_NONE) {
            stall_describe_peer(peer, text);
            json_open(json, NULL, '{');
            json_count(json, "member", peer->number);
            json_text(json, "cause", stall_cause_name(cause));
            json_text(json, "text", text);
            json_close(json, '}');
        }
    }
    json_close(json, ']');
    if (budget->daily_bytes == 0) {
        json_null(json, "budget");
        return;
    }
    describe_budget(host, text);
    json_open(json, "budget", '{');
    json_count(json, "daily_bytes", budget->daily_bytes);
    json_integer(json, "credit_bytes", (int64_t)budget->credit);
    json_text(json, "text", budget->is_reached ? text : NULL);
    json_text(json, "note",
              budget->is_slowed && !budget->is_reached ? text : NULL);
    json_close(json, '}');
}

void warning_report_count(const struct node_host *host,
                          struct membership_counts *counts) {
    const struct stall_report *report = &host->stall;

    counts->left_out = report->left_out;
    counts->left_out_count = report->left_out_count;
    if (find_group(host) != NULL) {
        counts->group_faults = find_group(host)->faults;
    }
    if (report->budget.daily_bytes != 0) {
        counts->daily_bytes = (double)report->budget.daily_bytes;
        counts->is_over_budget = report->budget.is_reached;
    }
}
