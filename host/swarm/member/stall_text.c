/*
 * stall_text.c: describes why a committee member waits, and the remedy.
 *
 * Module: swarm/member.
 */
#include "stall_watch.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base_platform.h"
#include "wall_clock.h"

enum { NAMED_NODES_MAX = 8 };

/* A reason follows the numbers of the nodes that cause it. */
static const struct {
    const char *name;
    const char *reason;
} group_causes[] = {
    [STALL_REPLACED] =
        {"replaced", "the replacement of this node, which no longer counts; "
                     "stop this node, and revoke it with `qres cert revoke`"},
    [STALL_MATE_REVOKED] =
        {"mate_revoked",
         "revoked; use `qres swarm replace`, and start the replacement"},
    [STALL_MATE_SILENT] =
        {"mate_silent",
         "silent: offline, never started, or replaced; start qresd there or on "
         "the replacement, or use `qres swarm replace`"},
    [STALL_MATE_IDLE] =
        {"mate_idle",
         "online without a training script; start the script there"},
    [STALL_MATE_LATE] = {"mate_late",
                         "still training after the deadline; restart a script "
                         "that hangs, or give it less work per step"},
    [STALL_MATE_TRAINING] = {"mate_training",
                             "still training or evaluating; wait longer, or "
                             "restart a script that hangs"},
    [STALL_MATE_UPLOAD] =
        {"mate_upload",
         "ready, but the upload does not arrive; check the disk and the clock "
         "there, and that the uplink carries large UDP datagrams (MTU) and a "
         "change within half a step"},
    [STALL_GROUP_FAULT] =
        {"group_fault",
         "the possible source of a wrong key or a corrupt upload; if this "
         "recurs, check the clock, the hardware and QRES there"},
    [STALL_MATE_ABSTAINS] = {"mate_abstains",
                             "abstaining; make the script there submit a "
                             "change whenever the others do"},
    [STALL_ZERO_CHANGE] =
        {"zero_change",
         "submitting a change that is zero after weighting, and would hide "
         "nothing; train on data that changes the model, or create a swarm "
         "with a smaller --range or without `examples`"},
    [STALL_GROUP_REPEATED] =
        {"group_repeated",
         "abstaining, because the group has already masked other changes for "
         "this model, before a restart, a replacement or a rollback; this ends "
         "by itself once the swarm is past that model"},
    [STALL_MATE_WITHHOLDS] = {
        "mate_withholds",
        "withholding an offered change, which was zero after weighting or "
        "followed another one for this model; the script there receives the "
        "reason and the remedy"}};

static bool is_group_cause(enum stall_cause cause) {
    return cause >= STALL_REPLACED && cause <= STALL_MATE_WITHHOLDS;
}

const char *stall_cause_name(enum stall_cause cause) {
    static const char *const names[] = {[STALL_NONE] = "none",
                                        [STALL_EARLY_CLOCK] = "clock",
                                        [STALL_OWN_CLOCK] = "clock",
                                        [STALL_FUTURE_MODEL] = "future_model",
                                        [STALL_FUTURE_VOTE] = "future_vote",
                                        [STALL_SCRIPT_FAILED] = "script_failed",
                                        [STALL_DOWNLOAD] = "download",
                                        [STALL_MASKING] = "secure_aggregation",
                                        [STALL_UNREACHABLE] = "unreachable",
                                        [STALL_PEER_CLOCK] = "peer_clock",
                                        [STALL_TRAINING] = "still_training",
                                        [STALL_FEW_CHANGES] = "few_changes",
                                        [STALL_NOT_SUBMITTING] =
                                            "not_submitting",
                                        [STALL_HANDOVER] = "handover",
                                        [STALL_NO_RESULT] = "no_result",
                                        [STALL_LEFT_OUT] = "left_out",
                                        [STALL_LATE] = "late"};

    return is_group_cause(cause) ? group_causes[cause].name : names[cause];
}

PRINTF_LIKE(2, 3) static void add_phrase(char *text, const char *format, ...) {
    size_t length = strlen(text);
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text + length, STALL_TEXT_SIZE - length, format, arguments);
    va_end(arguments);
}

/* "node 3" or "nodes 3, 4" */
static void add_nodes(char *text, const struct stall_nodes *nodes) {
    add_phrase(text, nodes->count == 1 ? "node" : "nodes");
    for (uint32_t i = 0; i < nodes->count && i < NAMED_NODES_MAX; i++) {
        add_phrase(text, "%s %" PRIu32, i == 0 ? "" : ",", nodes->numbers[i]);
    }
    if (nodes->count > NAMED_NODES_MAX) {
        add_phrase(text, " and %" PRIu32 " more",
                   nodes->count - NAMED_NODES_MAX);
    }
}

/* "; nodes 3, 4 are STATE", unless there are none. */
static void add_node_state(char *text, const struct stall_nodes *nodes,
                           const char *state) {
    if (nodes->count != 0) {
        add_phrase(text, "; ");
        add_nodes(text, nodes);
        add_phrase(text, " %s %s", nodes->count == 1 ? "is" : "are", state);
    }
}

static void add_span(char *text, int64_t span_us) {
    double seconds = fabs((double)span_us) / 1e6;

    if (seconds >= 2 * 86400) {
        add_phrase(text, "%.1f days", seconds / 86400);
    } else {
        add_phrase(text, "%.*f s", seconds < 10, seconds);
    }
}

static void add_offset(char *text, const struct stall_watch *watch,
                       const struct stall_diagnosis *diagnosis) {
    add_phrase(text, "about ");
    add_span(text, diagnosis->ahead_us);
    if (diagnosis->is_ambiguous) {
        add_phrase(text, " (modulo ");
        add_span(text, (int64_t)watch->policy->period_us * 65536);
        add_phrase(text, ")");
    }
    add_phrase(text, diagnosis->ahead_us < 0 ? " behind " : " ahead of ");
}

static void describe_clock(const struct stall_watch *watch,
                           const struct stall_diagnosis *diagnosis,
                           char *text) {
    add_phrase(text, "this node's clock is ");
    add_offset(text, watch, diagnosis);
    if (diagnosis->cause == STALL_EARLY_CLOCK) {
        add_phrase(text, "the creation of the swarm");
    } else {
        add_nodes(text, &diagnosis->members);
    }
    add_phrase(text, ", and shows %s; synchronise the clocks",
               UTC_TEXT((int64_t)(watch->now_us / 1000000), SECOND));
}

static void describe_future(const struct stall_watch *watch,
                            const struct stall_diagnosis *diagnosis,
                            char *text) {
    bool is_model = diagnosis->cause == STALL_FUTURE_MODEL;
    int64_t end_s = ((int64_t)watch->now_us + diagnosis->ahead_us) / 1000000;

    add_phrase(text, "%s a future step, ",
               is_model ? "the model is from" : "this node has voted in");
    add_span(text, diagnosis->ahead_us);
    add_phrase(text,
               " ahead of this node's clock, so %s is suspended until %s; "
               "check the clocks",
               is_model ? "training" : "its voting", UTC_TEXT(end_s, MINUTE));
    if (!is_model) {
        add_phrase(
            text, watch->training->faults == 0
                      ? "; a trusting swarm gives up such a vote after a minute"
                      : ", then wait or use `qres swarm replace`");
    } else if (watch->training->is_masked) {
        add_phrase(text, ", then wait, or export the model with `qres swarm "
                         "model -o` and create a new swarm from it");
    }
}

static void describe_download(const struct committee_download *download,
                              char *text) {
    add_phrase(text,
               "the download of the model of step %" PRIu32
               " from node %" PRIu32 " has not advanced beyond %" PRIu32
               " bytes; if this lasts, "
               "check the link for loss of large UDP datagrams (MTU)",
               download->height - 1, download->source, download->held);
}

static const struct {
    const char *reason;
    const char *remedy;
} handovers[] = {
    [HANDOVER_SEATS] =
        {"an aggregator that it has not heard may hold a newer model",
         "start or replace the other aggregators"},
    [HANDOVER_FIRST] = {"an absent always-on member may already hold a model",
                        "start them all, or training begins from the initial "
                        "weights after 10 minutes and at least 16 steps"},
    [HANDOVER_MODEL] =
        {"it lacks the swarm's trained model",
         "start an unrevoked member that has it, or export it with `qres swarm "
         "model --state DIR` and create a new swarm from it"},
    [HANDOVER_DOUBT] = {"a crash or a clock correction interrupted a vote, and "
                        "a missing aggregator may hold its result",
                        "start or replace the missing aggregators"},
    [HANDOVER_REPLACED] = {"it has been replaced", "stop this node"}};

/* Returns the remedy. */
static const char *describe_vote(const struct stall_watch *watch,
                                 uint32_t quorum, char *text) {
    add_phrase(text, "waiting for %" PRIu32 " aggregator%s to certify a step",
               quorum, quorum == 1 ? "" : "s");
    if (watch->training->faults != 0 &&
        qres_policy_is_extended(watch->policy)) {
        add_phrase(text, " with as many changes (abstentions do not count)");
    }
    return "if this lasts, run `qres node status` on the others, and "
           "check that large UDP datagrams arrive; round "
           "trips above a third of a step, or slow uploads, require a "
           "swarm with a longer --round";
}

static void describe_wait(const struct stall_watch *watch,
                          const struct stall_diagnosis *diagnosis, char *text) {
    uint32_t quorum = qres_training_quorum(watch->training, watch->policy);
    const char *remedy = "if this lasts, run `qres node status` on the others";

    if (diagnosis->cause == STALL_UNREACHABLE) {
        add_phrase(text,
                   "only %" PRIu32 " of the required %" PRIu32
                   " aggregators respond",
                   diagnosis->present, quorum);
        remedy = "start qresd there, and check that its UDP port is open";
    } else if (diagnosis->cause == STALL_PEER_CLOCK) {
        add_phrase(text, "too few aggregators agree on the time");
        add_node_state(text, &diagnosis->members, "");
        add_offset(text, watch, diagnosis);
        add_phrase(text, "this node's clock");
        remedy = "synchronise the clocks";
    } else if (diagnosis->cause == STALL_TRAINING && watch->has_single_step) {
        add_phrase(text, "the only step waits for the sums of other members");
        add_node_state(text, &diagnosis->members, "yet to submit");
        remedy = "submit there, or wait three days and at least three steps "
                 "for a model without them";
    } else if (diagnosis->is_late) {
        add_phrase(text, "a step requires the changes of %" PRIu32 " members",
                   quorum);
        add_node_state(text, &diagnosis->members,
                       "still training after the deadline");
        remedy = "restart a script that hangs, or submit on more members";
    } else if (diagnosis->cause == STALL_TRAINING) {
        add_phrase(text, "the step waits for the changes of other members");
        add_node_state(text, &diagnosis->members, "still training");
        remedy = "wait longer, or stop a trainer that hangs";
    } else if (diagnosis->cause == STALL_FEW_CHANGES) {
        add_phrase(text,
                   "only %" PRIu32 " of the required %" PRIu32
                   " members have a change, and abstentions do not count",
                   diagnosis->present, quorum);
        add_node_state(text, &diagnosis->members, "abstaining or evaluating");
        remedy = "submit a change on more members, or abstain on all";
    } else if (diagnosis->cause == STALL_NOT_SUBMITTING) {
        add_phrase(text,
                   "only %" PRIu32 " of the required %" PRIu32
                   " members are known to have submitted",
                   diagnosis->present, quorum);
        add_node_state(text, &diagnosis->members,
                       "reachable but not submitting");
        remedy = "submit on more members";
    } else if (diagnosis->cause == STALL_MASKING) {
        add_phrase(text, "the change is in no secure aggregation sum yet");
    } else if (diagnosis->cause == STALL_HANDOVER) {
        add_phrase(text, "this node does not vote, because %s",
                   handovers[diagnosis->handover].reason);
        remedy = handovers[diagnosis->handover].remedy;
    } else if (watch->missed > 1) {
        add_phrase(text,
                   "%" PRIu32
                   " models were certified without this node's change",
                   watch->missed);
        remedy = "check its clock, and that its large UDP datagrams arrive "
                 "within half a step";
    } else {
        remedy = describe_vote(watch, quorum, text);
    }
    add_node_state(text, &diagnosis->silent, "unreachable");
    add_phrase(text, "; %s", remedy);
}

static void describe_omission(enum stall_cause cause, char *text) {
    if (cause == STALL_UNREACHABLE) {
        add_phrase(text, "it is always on but unreachable; start qresd there, "
                         "and check its network, or replace it");
    } else if (cause == STALL_LATE) {
        add_phrase(text, "it is still training when the steps end; restart its "
                         "script if that hangs, or give it less work per step");
    } else {
        add_phrase(text,
                   "its changes do not reach the aggregators in time; "
                   "check its clock, and that its uplink carries large UDP "
                   "datagrams (MTU) and a change within half a step");
    }
}

void stall_describe_group(enum stall_cause cause,
                          const struct stall_nodes *members,
                          char text[STALL_TEXT_SIZE]) {
    text[0] = '\0';
    if (cause != STALL_REPLACED) {
        add_phrase(text, "a masked group trains only while all its members do");
    }
    add_node_state(text, members, group_causes[cause].reason);
}

void stall_describe_peer(const struct stall_peer *peer,
                         char text[STALL_TEXT_SIZE]) {
    if (peer->blame != STALL_NONE &&
        peer->omission.cause != STALL_UNREACHABLE) {
        stall_describe_group(peer->blame,
                             &(struct stall_nodes){1, {peer->number}}, text);
        return;
    }
    text[0] = '\0';
    add_phrase(text, "the models leave out node %" PRIu32 ": ", peer->number);
    describe_omission(peer->omission.cause, text);
}

void stall_describe(const struct stall_watch *watch,
                    const struct stall_diagnosis *diagnosis,
                    char text[STALL_TEXT_SIZE]) {
    enum stall_cause cause = diagnosis->cause;

    text[0] = '\0';
    if (cause == STALL_EARLY_CLOCK || cause == STALL_OWN_CLOCK) {
        describe_clock(watch, diagnosis, text);
    } else if (cause == STALL_FUTURE_MODEL || cause == STALL_FUTURE_VOTE) {
        describe_future(watch, diagnosis, text);
    } else if (cause == STALL_SCRIPT_FAILED) {
        add_phrase(text, "this node's script has died or keeps failing, so it "
                         "contributes no changes; check the script's output, "
                         "correct the cause and start it again");
    } else if (cause == STALL_DOWNLOAD) {
        describe_download(&diagnosis->download, text);
    } else if (is_group_cause(cause)) {
        stall_describe_group(cause, &diagnosis->members, text);
    } else if (diagnosis->is_blocking && cause == STALL_LATE) {
        add_phrase(text, "other members wait for this node, which has been "
                         "training for much longer than expected; restart its "
                         "script if that hangs");
    } else if (cause >= STALL_LEFT_OUT) {
        add_phrase(text, "the models leave out this node: ");
        describe_omission(cause, text);
    } else if (cause != STALL_NONE) {
        describe_wait(watch, diagnosis, text);
    }
}
