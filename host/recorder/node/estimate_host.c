/*
 * estimate_host.c: runs the first-estimate protocol on the recorder's loop.
 *
 * Module: recorder/node. Spec: spec/first_estimate.md.
 */
#include "hook.h"
#include "input.h"
#include "recorder_node.h"
#include "settings.h"
#include "wall_clock.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "bottleneck_gene.h"
#include "certificate_file.h"
#include "estimate_host.h"
#include "first_estimate.h"
#include "host_member.h"
#include "link_udp.h"
#include "recorder_node_private.h"

enum { RETRY_MAX_MS = 8000 }; /* or one round, if that is longer */

/* ---- the protocol's port ------------------------------------------------ */

static void send_datagram(void *context, const struct qres_address *to,
                          const uint8_t *bytes, size_t size) {
    struct node_host *host = context;

    host->sent += size;
    link_udp_send(&host->link, to, bytes, size);
}

static unsigned list_links(void *context,
                           struct first_estimate_peer out[QRES_ACTIVE_MAX]) {
    struct member_status status;
    unsigned count = 0;

    node_host_look(context, &status);
    for (unsigned i = 0; i < status.report.link_count; i++) {
        const struct qres_link_report *link = &status.report.links[i];

        if (link->is_open) {
            out[count++] =
                (struct first_estimate_peer){link->serial, link->peer};
        }
    }
    return count;
}

static const struct qres_global_model *find_model(void *context,
                                                  const int32_t **weights) {
    struct node_host *host = context;
    const struct qres_averager *averager =
        member_vector(host->member)->averager;

    *weights = qres_averager_weights(averager);
    return averager->model.members != 0 ? &averager->model : NULL;
}

/* ---- events ------------------------------------------------------------- */

static void on_timer(uv_timer_t *timer) {
    struct node_host *host = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    uint64_t due_ms = first_estimate_tick(host->estimate.protocol, now_ms);

    if (due_ms != FIRST_ESTIMATE_NEVER) {
        (void)uv_timer_start(timer, on_timer, due_ms - now_ms, 0);
    }
}

bool estimate_host_receive(struct node_host *host,
                           const struct qres_link_effect *datagram) {
    struct estimate_host *estimate = &host->estimate;
    const struct first_estimate_peer from = {datagram->serial,
                                             datagram->address};
    enum first_estimate_result result;

    if (estimate->protocol == NULL || !host->is_open) {
        return false;
    }
    result =
        first_estimate_receive(estimate->protocol, uv_now(estimate->timer.loop),
                               &from, datagram->bytes, datagram->size);
    if (result == FIRST_ESTIMATE_COMPLETE) {
        news("swarm %s: received an unverified first estimate of the global "
             "model from node %" PRIu64 " in %" PRIu64 " bytes",
             host->file.name, node_number(from.serial),
             estimate->protocol->bytes);
    } else if (result == FIRST_ESTIMATE_REJECTED && !estimate->has_warned) {
        estimate->has_warned = true;
        news("swarm %s: rejected the first estimate from node %" PRIu64
             ", which exceeds the norm limit of %g; if no other arrives, train "
             "the gene on more recent models",
             host->file.name, node_number(from.serial),
             host->policy.norm / 65536.0);
    }
    /* The timer fires after the node has seen whether this opens a link. */
    if (first_estimate_is_needed(estimate->protocol)) {
        (void)uv_timer_start(&estimate->timer, on_timer, 0, 0);
    }
    return result != FIRST_ESTIMATE_FOREIGN;
}

bool membership_estimate(struct membership *membership,
                         struct swarm_model *model) {
    struct node_host *host = membership_swarm_node(membership);
    const struct first_estimate_model *estimate =
        host != NULL && host->estimate.protocol != NULL
            ? first_estimate_get(host->estimate.protocol)
            : NULL;

    if (estimate == NULL) {
        return false;
    }
    *model = (struct swarm_model){
        .swarm = host->file.name,
        .step = estimate->step,
        .round =
            (estimate->step + 1) * qres_policy_step_rounds(&host->policy) - 1,
        .members = estimate->members,
        .error = NAN,
        .is_estimate = true,
        .peer = estimate->peer,
        .length = qres_policy_length(&host->policy),
        .weights = host->model.weights};
    for (size_t i = 0; i < model->length; i++) {
        host->model.weights[i] = estimate->weights[i] / 65536.0;
    }
    return true;
}

/* ---- open and close ----------------------------------------------------- */

static int load_gene(struct node_host *host, const char *path,
                     struct qres_bottleneck *bottleneck, struct fault *fault) {
    struct gene_copy *copy = &host->estimate.gene;
    uint32_t length = qres_policy_length(&host->policy);

    if (input_read_all(path, &copy->bytes, &copy->size, fault) != QRES_OK) {
        return fault->result;
    }
    if (qres_gene_unpack(&copy->gene, copy->bytes, copy->size) != QRES_OK) {
        return fault_set(fault, QRES_E_DATA, "damaged, or not a gene");
    }
    if (copy->gene.kind != QRES_GENE_BOTTLENECK ||
        qres_bottleneck_open(bottleneck, copy->gene.body,
                             copy->gene.body_size) != QRES_OK) {
        return fault_set(fault, QRES_E_DATA,
                         "expected a bottleneck gene, but this is a %s gene",
                         gene_kind_name(copy->gene.kind));
    }
    if (bottleneck->inputs != bottleneck_block_width(length)) {
        return fault_set(fault, QRES_E_DATA,
                         "the gene has %u inputs, but the %" PRIu32
                         " weights of swarm %s require %u",
                         bottleneck->inputs, length, host->file.name,
                         bottleneck_block_width(length));
    }
    return QRES_OK;
}

bool estimate_host_open(struct node_host *host, const struct settings *settings,
                        uv_loop_t *loop) {
    struct estimate_host *estimate = &host->estimate;
    uint64_t round_ms = host->policy.period_us / 1000 / wall_clock_speed();
    struct first_estimate_config config = {
        .policy = &host->policy,
        .retry_max_ms = round_ms > RETRY_MAX_MS ? round_ms : RETRY_MAX_MS,
        .port = {send_datagram, list_links, find_model, host}};
    struct fault fault = {0};
    struct qres_blake3 hash;
    uint8_t id[QRES_BLAKE3_SIZE];

    if (settings->first_estimate == NULL ||
        (host->neighbours != NULL && settings->join_count > 1)) {
        return true;
    }
    if (qres_policy_length(&host->policy) == 0) {
        news("first-estimate: swarm %s is not a vector swarm; remove the "
             "setting, or join a swarm from `qres swarm init --vector N`",
             host->file.name);
        return false;
    }
    if (load_gene(host, settings->first_estimate, &config.gene, &fault) !=
        QRES_OK) {
        news("first-estimate: %s: %s; copy the gene from another member, or "
             "create it with `qres gene train-bottleneck`",
             settings->first_estimate, fault.reason);
        return false;
    }
    estimate->protocol = malloc(sizeof *estimate->protocol);
    if (estimate->protocol == NULL) {
        news("out of memory");
        return false;
    }
    qres_gene_id(&hash, estimate->gene.bytes, estimate->gene.size, id);
    memcpy(config.gene_id, id, sizeof config.gene_id);
    first_estimate_init(estimate->protocol, &config);
    (void)uv_timer_init(loop, &estimate->timer);
    estimate->timer.data = host;
    return true;
}

void estimate_host_end(struct node_host *host) {
    if (host->estimate.protocol != NULL) {
        uv_close((uv_handle_t *)&host->estimate.timer, NULL);
    }
}

void estimate_host_free(struct node_host *host) {
    free(host->estimate.protocol);
    gene_copy_free(&host->estimate.gene);
}
