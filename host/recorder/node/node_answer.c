/*
 * node_answer.c: how a node is doing, as JSON.
 *
 * Program: qresd.
 */
#include "membership.h"

#ifdef QRES_HAVE_SODIUM

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "json_text.h"
#include "link_address.h"
#include "member_words.h"
#include "node_host.h"

static void write_text(FILE *out, const char *text) {
    json_write_text(out, text, strlen(text));
}

static const char *regime_name(uint8_t regime) {
    return qres_regime_policy((enum qres_regime)regime)->name;
}

static void write_peer(const struct node_host *host,
                       const struct qres_link_report *link, FILE *out) {
    char address[LINK_ADDRESS_TEXT];
    int64_t period_s = (int64_t)(host->policy.period_us / 1000000);

    link_address_write(&link->peer, address);
    (void)fprintf(
        out,
        "{\"serial\": %" PRIu64 ", \"address\": \"%s\", \"linked\": "
        "%s, \"loss\": %.2f, \"ahead_s\": %" PRId64 ", \"regime\": \"%s\"}",
        link->serial, address, link->is_open ? "true" : "false",
        (link->loss_in > link->loss_out ? link->loss_in : link->loss_out) /
            256.0,
        link->ahead * period_s, regime_name(link->regime));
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

static void write_own(const struct node_host *host, FILE *out) {
    struct qres_address address;
    char text[LINK_ADDRESS_TEXT];

    if (node_host_address(host, &address)) {
        link_address_write(&address, text);
        write_text(out, text);
    } else {
        (void)fputs("null", out);
    }
}

static void write_number(FILE *out, const char *key, double value,
                         int decimals) {
    if (isnan(value)) {
        (void)fprintf(out, ", \"%s\": null", key);
    } else {
        (void)fprintf(out, ", \"%s\": %.*f", key, decimals, value);
    }
}

static void write_place(const struct node_host *host, uint32_t place,
                        uint32_t column, FILE *out) {
    const struct join_column *terms = &host->file.columns[column];
    int decimals = neighbours_decimals(terms);
    struct neighbour_view view;

    neighbours_look(host->neighbours, place, column, &view);
    (void)fprintf(out, "{\"place\": %" PRIu64 ", \"column\": ", view.author);
    write_text(out, terms->name);
    (void)fprintf(out, ", \"state\": \"%s\"", neighbour_news_state(view.state));
    write_number(out, "value", view.value, decimals);
    write_number(out, "expected", view.expected, decimals);
    write_number(out, "bound", view.bound, decimals);
    (void)fprintf(out, ", \"since_s\": %" PRId64 "}", view.since_s);
}

/* In the order of the nodes; the place of the last one is 0. */
static void write_places(const struct node_host *host, FILE *out) {
    uint32_t places = neighbours_places(host->neighbours);
    const char *before = "";

    (void)fprintf(out, ", \"hours_to_verdicts\": %" PRIu32 ", \"places\": [",
                  neighbours_wait(host->neighbours));
    for (uint32_t node = 1; node <= places; node++) {
        for (uint32_t i = 0; i < host->file.column_count; i++) {
            (void)fputs(before, out);
            write_place(host, node % places, i, out);
            before = ", ";
        }
    }
    (void)fputs("]", out);
}

static void write_speakers(const struct node_host *host, FILE *out) {
    struct member_speaker speaker;
    uint32_t slot = 0;
    const char *before = "";

    (void)fputs("], \"speakers\": [", out);
    while (member_next_speaker(host->member, &slot, &speaker)) {
        (void)fprintf(out,
                      "%s{\"serial\": %" PRIu64 ", \"round\": %" PRIu64 "}",
                      before, speaker.author, speaker.round);
        before = ", ";
    }
}

void node_host_write(struct node_host *host, uint64_t stamp, FILE *out) {
    struct member_status status;
    const struct qres_report *report = &status.report;
    char words[MEMBER_WORDS_SIZE];

    node_host_look(host, &status);
    (void)fprintf(out, "{\"serial\": %" PRIu64 ", \"address\": ",
                  host->file.certificate.serial);
    write_own(host, out);
    (void)fputs(", \"swarm\": ", out);
    write_text(out, host->file.name);
    (void)fprintf(out, ", \"round\": %" PRIu64 ", \"spoken\": ", report->round);
    if (report->spoken == 0) {
        (void)fputs("null", out);
    } else {
        (void)fprintf(out, "%" PRIu64, report->spoken - 1);
    }
    (void)fputs(", \"model\": ", out);
    if (report->authors == 0) {
        (void)fputs("null", out);
    } else {
        (void)fputc('"', out);
        for (unsigned i = 0; i < sizeof report->digest; i++) {
            (void)fprintf(out, "%02x", report->digest[i]);
        }
        (void)fputc('"', out);
    }
    (void)fprintf(out,
                  ", \"authors\": %u, \"shown\": %u, \"same\": %u, "
                  "\"banned\": %" PRIu32 ", \"trouble\": ",
                  report->authors, report->shown, report->same, report->banned);
    if (status.trouble == MEMBER_WELL) {
        (void)fputs("null", out);
    } else {
        member_words(&status, &host->file, words);
        write_text(out, words);
    }
    (void)fputs(", \"peers\": [", out);
    for (unsigned i = 0; i < report->link_count; i++) {
        (void)fputs(i == 0 ? "" : ", ", out);
        write_peer(host, &report->links[i], out);
    }
    write_speakers(host, out);
    (void)fprintf(out,
                  "], \"regime\": \"%s\", \"sent_bytes\": %" PRIu64
                  ", \"alive_bytes\": %" PRIu64 ", \"revoked\": [",
                  regime_name(report->regime), host->link.sent_bytes,
                  host->link.session.kept_bytes);
    for (uint32_t i = 0; i < host->link.session.revoked_count; i++) {
        (void)fprintf(out, "%s%" PRIu64, i == 0 ? "" : ", ",
                      qres_load64(host->link.session.revoked[i]));
    }
    (void)fputs("], \"privacy\": ", out);
    blurring_write(&host->blurring, out);
    (void)fputs(", \"masked\": ", out);
    masked_write(&host->masked, out);
    if (host->neighbours != NULL) {
        write_places(host, out);
    } else {
        (void)fputs(", ", out);
        fleet_write(host, stamp, out);
    }
    (void)fputs("}", out);
}

#endif
