/*
 * membership.c: one or two nodes, and what reaches them.
 *
 * Module: recorder/node.
 */
#include "base_json.h"
#include "recorder_node.h"
#include "settings.h"
#include "stream_monitor.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "fleet_view.h"
#include "host_member.h"
#include "recorder_node_private.h"

_Static_assert(MEMBERSHIP_STATES == FLEET_REGIMES + 2, "and two more");

struct membership {
    struct node_host nodes[JOINS_MOST];
    size_t count;
};

/* The second node has the next port; false: there is none. */
static bool find_place(const char *text, size_t index,
                       struct net_address *place) {
    char reason[REASON_SIZE];

    if (!settings_parse_address(SOCKET_OF_NODE, text, place, reason)) {
        news("%s", reason);
        return false;
    }
    if (place->port + index > UINT16_MAX) {
        news("listen: the second node uses the next port, but %zu is out of "
             "range; choose a port below 65535",
             place->port + index);
        return false;
    }
    place->port = (uint16_t)(place->port + index);
    return true;
}

bool membership_open(struct membership **membership,
                     const struct settings *settings, const char *state,
                     struct hook *hook) {
    struct membership *all = calloc(1, sizeof *all);
    char reason[REASON_SIZE] = "out of memory";
    bool is_right = all != NULL && membership_check_protection(
                                       settings, state, reason, sizeof reason);

    *membership = all;
    if (!is_right) {
        news("%s", reason);
    }
    for (size_t i = 0; i < settings->join_count && is_right; i++) {
        struct node_host *node = &all->nodes[all->count++];
        struct net_address place;

        node->lock = -1;
        is_right = find_place(settings->listen, i, &place) &&
                   node_host_open(node, settings->joins[i], &place, settings,
                                  state, hook);
    }
    if (is_right && all->count == 2 &&
        (all->nodes[0].neighbours == NULL) ==
            (all->nodes[1].neighbours == NULL)) {
        news("join: both join files are of the same type; expected one for a "
             "swarm and one for a neighbourhood (`qres swarm init "
             "--neighbours`)");
        return false;
    }
    return is_right;
}

struct node_host *membership_swarm_node(struct membership *membership) {
    for (size_t i = 0; membership != NULL && i < membership->count; i++) {
        struct node_host *node = &membership->nodes[i];

        if (node->neighbours == NULL && node->is_started && node->is_open) {
            return node;
        }
    }
    return NULL;
}

void membership_row(struct membership *membership,
                    const struct stream_monitor *monitor, struct qres_cell head,
                    struct qres_cell row, int64_t time_s) {
    for (size_t i = 0; i < membership->count; i++) {
        if (membership->nodes[i].neighbours != NULL) {
            node_host_tell_neighbours(&membership->nodes[i], monitor, head, row,
                                      time_s);
        }
    }
}

void membership_series(struct membership *membership,
                       const struct series_row *row) {
    for (size_t i = 0; i < membership->count; i++) {
        if (membership->nodes[i].neighbours != NULL) {
            node_host_share_series(&membership->nodes[i], row);
        }
    }
}

void membership_watch_fleet(struct membership *membership) {
    for (size_t i = 0; membership != NULL && i < membership->count; i++) {
        if (membership->nodes[i].neighbours == NULL) {
            fleet_watch(&membership->nodes[i]);
        }
    }
}

void membership_write(struct membership *membership, uint64_t stamp,
                      struct json *json) {
    for (size_t i = 0; i < membership->count; i++) {
        struct node_host *node = &membership->nodes[i];

        json_open(json, node->neighbours == NULL ? "node" : "neighbourhood",
                  '{');
        node_host_write(node, stamp, json);
        json_close(json, '}');
    }
}

void membership_write_list(struct membership *membership,
                           enum membership_list list, struct json *json) {
    static node_list *const lists[] = {
        [MEMBERSHIP_ROUNDS] = node_host_write_rounds,
        [MEMBERSHIP_REPUTATION] = node_host_write_reputation,
        [MEMBERSHIP_GENES] = node_host_write_genes};

    for (size_t i = 0; i < membership->count; i++) {
        lists[list](&membership->nodes[i], json);
    }
}

static void count_model(struct node_host *node,
                        struct membership_counts *counts) {
    const struct member_vector *vector = member_vector(node->member);
    struct swarm_model model;

    counts->model_step = counts->model_members = NAN;
    counts->model_error = counts->model_converged = NAN;
    counts->discarded_models = NAN;
    counts->model_gaps = NAN;
    counts->applied_steps = counts->loss = NAN;
    counts->is_stalled = counts->stall_ahead_s = NAN;
    counts->daily_bytes = counts->is_over_budget = counts->group_faults = NAN;
    counts->submissions = counts->scale = counts->vanished = NAN;
    if (node->neighbours == NULL &&
        model_host_read(node, SWARM_VIEW_GLOBAL, &model) &&
        !model.is_estimate) {
        counts->model_step = (double)model.step;
        counts->model_members = model.members;
        counts->model_error = model.error;
        counts->model_converged = model.is_converged;
    }
    if (vector->averager != NULL) {
        counts->submissions = (double)vector->submissions;
    }
    if (vector->averager != NULL && vector->submissions != 0) {
        counts->scale = ldexp(1, vector->averager->monitor.scale);
        counts->vanished = vector->vanished;
    }
}

static void count_committee(const struct node_host *node,
                            const struct member_status *status,
                            struct membership_counts *counts) {
    struct qres_link_report links[MEMBER_LINKS_MAX];
    struct swarm_model model = {.loss = NAN};

    (void)committee_host_read(&node->committee, &model);
    counts->applied_steps = (double)model.applied_steps;
    counts->loss = model.loss;
    stall_report_count(node, counts);
    counts->peers = (double)member_links(node->member, status, links);
    counts->discarded_models = (double)node->history.discarded;
    counts->model_gaps = (double)node->history.gaps;
    counts->submissions = (double)node->committee.submissions;
    if (node->committee.submissions != 0 && !node->file.training.is_masked &&
        !node->blurring.is_on) {
        counts->vanished = node->committee.vanished;
    }
}

bool membership_count(struct membership *membership, size_t number,
                      struct membership_counts *counts) {
    const struct delivery *delivery;
    struct node_host *node;
    struct member_status status;

    if (membership == NULL || number >= membership->count) {
        return false;
    }
    node = &membership->nodes[number];
    node_host_look(node, &status);
    delivery = member_delivery(node->member);
    *counts = (struct membership_counts){
        .swarm = node->file.name,
        .round = (double)status.report.round,
        .bytes = {(double)node->sent, (double)node->heard},
        .peers = status.report.open_count,
        .bans = node->bans,
        .epsilon = NAN,
        .releases_left = NAN,
        .masked = {NAN, NAN},
        .masked_bytes = {NAN, NAN},
        .proofs = {NAN, NAN},
        .owing = NAN,
        .bounds = delivery_bounds,
        .within = delivery->within,
        .bound_count = DELIVERY_BOUNDS,
        .sum_s = delivery->sum_s};
    counts->expires_s = (double)node_validity_expiry_s(node);
    counts->is_healthy = node_host_trouble(node, &status) == MEMBER_WELL;
    counts->is_revoked = status.trouble == MEMBER_REVOKED;
    counts->distrusted = node_host_count_distrusted(node);
    count_model(node, counts);
    if (node->committee.node != NULL) {
        count_committee(node, &status, counts);
    }
    if (node->blurring.is_on) {
        counts->epsilon = blurring_epsilon(&node->blurring);
        counts->releases_left =
            (double)privacy_budget_left(&node->blurring.budget);
    }
    if (node->masked.is_on) {
        counts->masked[0] = (double)node->masked.done;
        counts->masked[1] = (double)masked_void(&node->masked);
        counts->masked_bytes[0] = (double)node->masked.sent;
        counts->masked_bytes[1] = (double)node->masked.passed_on;
        counts->proofs[0] = (double)node->masked.proofs[0];
        counts->proofs[1] = (double)node->masked.proofs[1];
        counts->owing = (double)masked_owing(&node->masked);
    }
    return true;
}

bool membership_fleet(struct membership *membership, size_t number, bool asks,
                      const char **swarm, uint32_t counts[MEMBERSHIP_STATES]) {
    struct fleet_counts all;
    struct node_host *node;

    if (membership == NULL || number >= membership->count ||
        membership->nodes[number].neighbours != NULL) {
        return false;
    }
    node = &membership->nodes[number];
    if (asks) {
        fleet_ask(node);
    }
    fleet_count(node, &all);
    *swarm = node->file.name;
    memcpy(counts, all.regimes, sizeof all.regimes);
    counts[MEMBERSHIP_STATES - 1] = all.silent;
    return true;
}

void membership_end(struct membership *membership) {
    for (size_t i = 0; membership != NULL && i < membership->count; i++) {
        node_host_end(&membership->nodes[i]);
    }
}

bool membership_is_over(const struct membership *membership) {
    for (size_t i = 0; membership != NULL && i < membership->count; i++) {
        if (membership->nodes[i].is_busy ||
            membership->nodes[i].blurring.is_busy ||
            membership->nodes[i].masked.is_busy) {
            return false;
        }
    }
    return true;
}

void membership_free(struct membership *membership) {
    for (size_t i = 0; membership != NULL && i < membership->count; i++) {
        node_host_free(&membership->nodes[i]);
    }
    free(membership);
}
