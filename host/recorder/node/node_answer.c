/*
 * node_answer.c: how a node is doing, as JSON.
 *
 * Module: recorder/node.
 */
#include "base_json.h"
#include "recorder_node.h"

#include <string.h>

#include "certificate_file.h"
#include "fleet_view.h"
#include "host_member.h"
#include "join_file.h"
#include "link_udp.h"
#include "neighbouring.h"
#include "recorder_node_private.h"

static const char *regime_name(uint8_t regime) {
    return qres_regime_policy((enum qres_regime)regime)->name;
}

static void write_peer(const struct node_host *host,
                       const struct qres_link_report *link, struct json *json) {
    char address[LINK_ADDRESS_TEXT];

    link_address_write(&link->peer, address);
    json_open(json, NULL, '{');
    json_count(json, "serial", node_number(link->serial));
    json_text(json, "address", address);
    json_bool(json, "linked", link->is_open);
    json_real(
        json, "loss",
        (link->loss_in > link->loss_out ? link->loss_in : link->loss_out) /
            256.0,
        2);
    json_integer(json, "ahead_s",
                 link->ahead * (int64_t)(host->policy.period_us / 1000) / 1000);
    json_text(json, "regime",
              host->committee.node != NULL ? NULL : regime_name(link->regime));
    json_close(json, '}');
}

static void write_peers(const struct node_host *host,
                        const struct member_status *status, struct json *json) {
    struct qres_link_report links[MEMBER_LINKS_MAX];
    size_t count = member_links(host->member, status, links);

    json_open(json, "peers", '[');
    for (size_t i = 0; i < count; i++) {
        write_peer(host, &links[i], json);
    }
    json_close(json, ']');
}

/* Bound to all addresses: the first one that others may reach. */
static void choose_own(struct sockaddr_storage *bound) {
    struct sockaddr_in6 all;
    struct sockaddr_in own = {.sin_family = AF_INET};
    uv_interface_address_t *list;
    int count = 0;

    memcpy(&all, bound, sizeof all);
    own.sin_port = all.sin6_port; /* at the same place in both kinds */
    if (uv_interface_addresses(&list, &count) != 0) {
        return;
    }
    for (int i = 0; i < count; i++) {
        if (!list[i].is_internal &&
            list[i].address.address4.sin_family == AF_INET) {
            own.sin_addr = list[i].address.address4.sin_addr;
            memcpy(bound, &own, sizeof own);
            break;
        }
    }
    uv_free_interface_addresses(list, count);
}

/* Behind a router others know it by another one. */
bool node_host_address(const struct node_host *host,
                       struct qres_address *address) {
    struct sockaddr_storage bound = {0};
    int size = sizeof bound;
    char name[64] = "";

    if (uv_udp_getsockname(&host->link.socket, (struct sockaddr *)&bound,
                           &size) != 0) {
        return false;
    }
    (void)uv_ip_name((const struct sockaddr *)&bound, name, sizeof name);
    if (strcmp(name, "::") == 0 || strcmp(name, "0.0.0.0") == 0) {
        choose_own(&bound);
    }
    link_address_take(address, (const struct sockaddr *)&bound);
    return true;
}

static void write_own(const struct node_host *host, struct json *json) {
    struct qres_address address;
    char text[LINK_ADDRESS_TEXT];

    if (node_host_address(host, &address)) {
        link_address_write(&address, text);
        json_text(json, "address", text);
    } else {
        json_null(json, "address");
    }
}

static void write_place(const struct node_host *host, uint32_t place,
                        uint32_t column, struct json *json) {
    const struct join_column *terms = &host->file.columns[column];
    int decimals = neighbours_decimals(terms);
    struct neighbour_view view;

    neighbours_look(host->neighbours, place, column, &view);
    json_open(json, NULL, '{');
    json_count(json, "place", view.author);
    json_text(json, "column", terms->name);
    json_text(json, "state", neighbour_news_state(view.state));
    json_real(json, "value", view.value, decimals);
    json_real(json, "expected", view.expected, decimals);
    json_real(json, "bound", view.bound, decimals);
    json_integer(json, "since_s", view.since_s);
    json_close(json, '}');
}

/* In the order of the nodes; the place of the last one is 0. */
static void write_places(const struct node_host *host, struct json *json) {
    uint32_t places = neighbours_places(host->neighbours);

    json_count(json, "hours_to_verdicts", neighbours_wait(host->neighbours));
    json_open(json, "places", '[');
    for (uint32_t node = 1; node <= places; node++) {
        for (uint32_t i = 0; i < host->file.column_count; i++) {
            write_place(host, node % places, i, json);
        }
    }
    json_close(json, ']');
}

static void write_speakers(const struct node_host *host, struct json *json) {
    struct member_speaker speaker;
    uint32_t slot = 0;

    json_open(json, "speakers", '[');
    while (member_next_speaker(host->member, &slot, &speaker)) {
        json_open(json, NULL, '{');
        json_count(json, "serial", node_number(speaker.author));
        json_count(json, "round", speaker.round);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void write_vector_model(struct node_host *host, struct json *json) {
    struct swarm_model model;

    if (!model_host_read(host, SWARM_VIEW_GLOBAL, &model) ||
        model.is_estimate) {
        json_null(json, "model");
        return;
    }
    json_open(json, "model", '{');
    json_count(json, "step", model.step);
    json_count(json, "members", model.members);
    json_hex(json, "digest", model.digest, sizeof model.digest);
    json_exact(json, "error", model.error);
    json_bool(json, "converged", model.is_converged);
    json_close(json, '}');
}

static void write_vector(struct node_host *host, uint64_t round,
                         struct json *json) {
    static const char *const states[] = {
        [QRES_SUBMISSION_NONE] = "none",
        [QRES_SUBMISSION_PENDING] = "pending",
        [QRES_SUBMISSION_PUBLISHED] = "published",
        [QRES_SUBMISSION_INCLUDED] = "included"};
    struct swarm_info info;
    char reason[MEMBERSHIP_REASON_SIZE];

    model_host_describe(host, &info);
    json_open(json, "vector", '{');
    json_count(json, "length", info.length);
    json_count(json, "step", round / (info.step_us / host->policy.period_us));
    json_text(json, "submission", states[info.submission]);
    if (info.submission == QRES_SUBMISSION_PENDING ||
        info.submission == QRES_SUBMISSION_PUBLISHED) {
        model_host_explain_wait(host, reason);
        json_text(json, "waiting", reason);
    } else {
        json_null(json, "waiting");
    }
    write_vector_model(host, json);
    json_close(json, '}');
}

static void write_learning(struct node_host *host, struct json *json) {
    struct swarm_model model;

    if (model_host_read(host, SWARM_VIEW_GLOBAL, &model) &&
        !model.is_estimate) {
        json_open(json, "learning", '{');
        json_count(json, "step", model.step);
        json_count(json, "members", model.members);
        json_exact(json, "error", model.error);
        json_bool(json, "converged", model.is_converged);
        json_close(json, '}');
    }
}

unsigned node_host_trouble(const struct node_host *host,
                           const struct member_status *status) {
    return (status->trouble == MEMBER_WELL ||
            status->trouble == MEMBER_STALLED) &&
                   host->is_failing
               ? FLEET_UNWRITTEN
               : (unsigned)status->trouble;
}

void node_host_write(struct node_host *host, uint64_t stamp,
                     struct json *json) {
    struct member_status status;
    const struct qres_report *report = &status.report;
    char words[MEMBERSHIP_REASON_SIZE];

    node_host_look(host, &status);
    json_count(json, "serial", host->number);
    write_own(host, json);
    json_text(json, "swarm", host->file.name);
    json_count(json, "round", report->round);
    json_count_or_null(json, "spoken", report->spoken != 0, report->spoken - 1);
    json_hex(json, "model", report->authors == 0 ? NULL : report->digest,
             sizeof report->digest);
    json_count(json, "authors", report->authors);
    json_count(json, "shown", report->shown);
    json_count(json, "same", report->same);
    json_count(json, "banned", report->banned);
    if (status.trouble == MEMBER_WELL) {
        json_null(json, "trouble");
    } else {
        node_host_explain(host, &status, words);
        json_text(json, "trouble", words);
    }
    json_text(json, "state",
              member_state_name(node_host_trouble(host, &status)));
    node_validity_write(host, json);
    write_peers(host, &status, json);
    write_speakers(host, json);
    json_text(json, "regime", regime_name(report->regime));
    json_count(json, "sent_bytes", host->link.sent_bytes);
    json_count(json, "alive_bytes", host->link.session.kept_bytes);
    json_open(json, "revoked", '[');
    for (uint32_t i = 0; i < host->link.session.revoked_count; i++) {
        json_count(json, NULL, qres_load64(host->link.config.revoked[i]));
    }
    json_close(json, ']');
    node_host_write_distrusted(host, json);
    blurring_write(&host->blurring, json, "privacy");
    masked_write(&host->masked, json, "masked");
    if (host->committee.node != NULL) {
        committee_host_write(&host->committee, json);
    }
    if (model_host_length(host) != 0) {
        write_vector(host, report->round + stall_report_lead(host), json);
    }
    if (host->neighbours != NULL) {
        write_places(host, json);
    } else {
        write_learning(host, json);
        fleet_write(host, stamp, json);
    }
}
