/*
 * first_estimate.c: requests, sends and decodes the pages of an estimate.
 *
 * Module: swarm/member. Spec: spec/first_estimate.md.
 */
#include "first_estimate.h"

#include <string.h>

#include "bottleneck_gene.h"

/* Offsets in a datagram. A request ends after AT_PAGE. */
enum {
    AT_GENE = 1,
    AT_PAGE = 9,
    AT_DIGEST = 10,
    AT_STEP = 18,
    AT_MEMBERS = 26
};

enum { DOUBLINGS_MAX = 32 };

#define STEP_LIMIT (UINT64_C(1) << 40) /* keeps round numbers exact in JSON */

void first_estimate_init(struct first_estimate *estimate,
                         const struct first_estimate_config *config) {
    QRES_ASSERT(qres_policy_length(config->policy) != 0);
    QRES_ASSERT(config->gene.inputs ==
                bottleneck_block_width(qres_policy_length(config->policy)));
    QRES_ASSERT(config->policy->datagram >=
                FIRST_ESTIMATE_HEADER_SIZE + BOTTLENECK_CODES_SIZE_MAX);
    memset(estimate, 0, sizeof *estimate);
    estimate->config = *config;
}

static bool has_verified_model(const struct first_estimate *estimate) {
    const struct first_estimate_port *port = &estimate->config.port;
    const int32_t *weights;

    return port->model(port->context, &weights) != NULL;
}

bool first_estimate_is_needed(const struct first_estimate *estimate) {
    return !estimate->is_complete && !has_verified_model(estimate);
}

const struct first_estimate_model *
first_estimate_get(const struct first_estimate *estimate) {
    return estimate->is_complete && !has_verified_model(estimate)
               ? &estimate->model
               : NULL;
}

/* ---- pages -------------------------------------------------------------- */

struct page {
    size_t first; /* block */
    size_t count; /* of blocks; 0: the vector has no such page */
    size_t size;  /* of the datagram */
};

static struct page find_page(const struct first_estimate_config *config,
                             unsigned index) {
    size_t blocks = bottleneck_block_count(qres_policy_length(config->policy));
    size_t code_size = qres_bottleneck_size(&config->gene);
    size_t capacity =
        ((size_t)config->policy->datagram - FIRST_ESTIMATE_HEADER_SIZE) /
        code_size;
    struct page page = {.first = index * capacity};
    size_t left = page.first < blocks ? blocks - page.first : 0;

    page.count = left < capacity ? left : capacity;
    page.size = FIRST_ESTIMATE_HEADER_SIZE + page.count * code_size;
    return page;
}

static void put_header(const struct first_estimate_config *config, uint8_t kind,
                       unsigned page, uint8_t *out) {
    out[0] = kind;
    memcpy(out + AT_GENE, config->gene_id, FIRST_ESTIMATE_ID_SIZE);
    out[AT_PAGE] = (uint8_t)page;
}

/* ---- answering ---------------------------------------------------------- */

/* Charges a peer for `size` bytes; false if that exceeds the rate limit. */
static bool charge_client(struct first_estimate *estimate, uint64_t now_ms,
                          uint64_t serial, size_t size) {
    if (now_ms - estimate->window_ms >= FIRST_ESTIMATE_WINDOW_MS) {
        estimate->window_ms = now_ms;
        memset(estimate->clients, 0, sizeof estimate->clients);
    }
    for (unsigned i = 0; i < FIRST_ESTIMATE_CLIENTS; i++) {
        size_t *bytes = &estimate->clients[i].bytes;

        if (*bytes != 0 && estimate->clients[i].serial != serial) {
            continue;
        }
        if (*bytes + size > FIRST_ESTIMATE_BUDGET) {
            return false;
        }
        estimate->clients[i].serial = serial;
        *bytes += size;
        return true;
    }
    return false;
}

static void answer_request(struct first_estimate *estimate, uint64_t now_ms,
                           const struct first_estimate_peer *from,
                           unsigned index) {
    const struct first_estimate_config *config = &estimate->config;
    const struct page page = find_page(config, index);
    const int32_t *weights = NULL;
    const struct qres_global_model *model =
        config->port.model(config->port.context, &weights);
    uint8_t out[QRES_DATAGRAM_MAX];
    size_t size = FIRST_ESTIMATE_HEADER_SIZE;

    if (model == NULL || page.count == 0 ||
        !charge_client(estimate, now_ms, from->serial, page.size)) {
        return;
    }
    put_header(config, FIRST_ESTIMATE_PAGE, index, out);
    memcpy(out + AT_DIGEST, model->digest, FIRST_ESTIMATE_ID_SIZE);
    qres_store64(out + AT_STEP, model->step);
    out[AT_MEMBERS] = (uint8_t)model->members;
    for (size_t i = 0; i < page.count; i++) {
        int32_t block[QRES_BOTTLENECK_INPUTS_MAX];
        size_t written;

        bottleneck_block_get(weights, qres_policy_length(config->policy),
                             model->fraction, page.first + i, block);
        if (qres_bottleneck_pack(&config->gene, block, 0, out + size,
                                 sizeof out - size, &written) != QRES_OK) {
            return;
        }
        size += written;
    }
    config->port.send(config->port.context, &from->address, out, size);
}

/* ---- requesting --------------------------------------------------------- */

/* The interval after a request for a first page. */
static uint64_t backoff_ms(const struct first_estimate *estimate) {
    uint64_t wait_ms = FIRST_ESTIMATE_RETRY_MS;

    if (estimate->request_count > FIRST_ESTIMATE_RETRIES) {
        uint64_t doublings = estimate->request_count - FIRST_ESTIMATE_RETRIES;

        wait_ms <<= doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX;
    }
    return wait_ms < estimate->config.retry_max_ms
               ? wait_ms
               : estimate->config.retry_max_ms;
}

static void send_request(struct first_estimate *estimate, uint64_t now_ms,
                         const struct qres_address *to) {
    const struct first_estimate_config *config = &estimate->config;
    uint8_t out[FIRST_ESTIMATE_REQUEST_SIZE];

    estimate->due_ms =
        now_ms + (estimate->next_page == 0 ? backoff_ms(estimate)
                                           : FIRST_ESTIMATE_RETRY_MS);
    estimate->bytes += sizeof out;
    put_header(config, FIRST_ESTIMATE_REQUEST, estimate->next_page, out);
    config->port.send(config->port.context, to, out, sizeof out);
}

/* Asks the linked peers in turn for the first page; false if there is none. */
static bool ask_next_peer(struct first_estimate *estimate, uint64_t now_ms) {
    const struct first_estimate_port *port = &estimate->config.port;
    struct first_estimate_peer peers[QRES_ACTIVE_MAX];
    unsigned count = port->links(port->context, peers);
    const struct first_estimate_peer *peer;

    estimate->next_page = 0;
    if (count == 0) {
        return false;
    }
    peer = &peers[estimate->request_count % count];
    estimate->asked[estimate->request_count++ % QRES_ACTIVE_MAX] = peer->serial;
    send_request(estimate, now_ms, &peer->address);
    return true;
}

uint64_t first_estimate_tick(struct first_estimate *estimate, uint64_t now_ms) {
    if (!first_estimate_is_needed(estimate)) {
        return FIRST_ESTIMATE_NEVER;
    }
    if (now_ms < estimate->due_ms) {
        return estimate->due_ms;
    }
    if (estimate->next_page != 0 &&
        estimate->retries < FIRST_ESTIMATE_RETRIES) {
        estimate->retries++;
        send_request(estimate, now_ms, &estimate->source);
    } else if (!ask_next_peer(estimate, now_ms)) {
        return FIRST_ESTIMATE_NEVER;
    }
    return estimate->due_ms;
}

/* ---- decoding ----------------------------------------------------------- */

static bool is_expected_from(const struct first_estimate *estimate,
                             uint64_t serial) {
    if (estimate->next_page != 0) {
        return serial == estimate->model.peer;
    }
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        if (estimate->asked[i] == serial && serial != 0) {
            return true;
        }
    }
    return false;
}

/* Stores the header of a first page; compares that of any other with it. */
static bool accept_header(struct first_estimate *estimate,
                          const struct first_estimate_peer *from,
                          const uint8_t *bytes) {
    struct first_estimate_model *model = &estimate->model;

    if (estimate->next_page != 0) {
        return memcmp(model->digest, bytes + AT_DIGEST, sizeof model->digest) ==
               0;
    }
    estimate->source = from->address;
    model->peer = from->serial;
    model->step = qres_load64(bytes + AT_STEP);
    model->members = bytes[AT_MEMBERS];
    memcpy(model->digest, bytes + AT_DIGEST, sizeof model->digest);
    /* One transfer per request, so that a peer cannot restart it at will. */
    memset(estimate->asked, 0, sizeof estimate->asked);
    return model->step < STEP_LIMIT && model->members != 0 &&
           model->members <= estimate->config.policy->authors;
}

static bool decode_page(struct first_estimate *estimate, struct page page,
                        const uint8_t *codes) {
    const struct first_estimate_config *config = &estimate->config;
    size_t code_size = qres_bottleneck_size(&config->gene);

    for (size_t i = 0; i < page.count; i++) {
        int32_t block[QRES_BOTTLENECK_INPUTS_MAX];

        if (qres_bottleneck_unpack(&config->gene, codes + i * code_size,
                                   code_size, block) != QRES_OK) {
            return false;
        }
        bottleneck_block_put(block, page.first + i, estimate->model.weights,
                             qres_policy_length(config->policy));
    }
    return true;
}

static bool is_within_norm(const struct qres_swarm_policy *policy,
                           const int32_t *weights) {
    uint64_t room = (uint64_t)policy->norm * policy->norm;

    for (size_t i = 0; policy->norm != 0 && i < qres_policy_length(policy);
         i++) {
        uint64_t square = qres_abs64(weights[i]) * qres_abs64(weights[i]);

        if (square > room) {
            return false;
        }
        room -= square;
    }
    return true;
}

static enum first_estimate_result
accept_page(struct first_estimate *estimate, uint64_t now_ms,
            const struct first_estimate_peer *from, const uint8_t *bytes,
            size_t size) {
    const struct first_estimate_config *config = &estimate->config;
    const struct page page = find_page(config, estimate->next_page);

    if (!first_estimate_is_needed(estimate) || size != page.size ||
        bytes[AT_PAGE] != estimate->next_page ||
        !is_expected_from(estimate, from->serial)) {
        return FIRST_ESTIMATE_HANDLED;
    }
    estimate->bytes += size;
    if (!accept_header(estimate, from, bytes) ||
        !decode_page(estimate, page, bytes + FIRST_ESTIMATE_HEADER_SIZE)) {
        estimate->next_page = 0;
        estimate->due_ms = now_ms + backoff_ms(estimate);
        return FIRST_ESTIMATE_HANDLED;
    }
    estimate->retries = 0;
    if (find_page(config, ++estimate->next_page).count != 0) {
        send_request(estimate, now_ms, &estimate->source);
        return FIRST_ESTIMATE_HANDLED;
    }
    estimate->next_page = 0;
    estimate->due_ms = now_ms + backoff_ms(estimate);
    estimate->is_complete =
        is_within_norm(config->policy, estimate->model.weights);
    return estimate->is_complete ? FIRST_ESTIMATE_COMPLETE
                                 : FIRST_ESTIMATE_REJECTED;
}

enum first_estimate_result
first_estimate_receive(struct first_estimate *estimate, uint64_t now_ms,
                       const struct first_estimate_peer *from,
                       const uint8_t *bytes, size_t size) {
    if (size == 0 || (bytes[0] != FIRST_ESTIMATE_REQUEST &&
                      bytes[0] != FIRST_ESTIMATE_PAGE)) {
        return FIRST_ESTIMATE_FOREIGN;
    }
    if (size < FIRST_ESTIMATE_REQUEST_SIZE ||
        memcmp(bytes + AT_GENE, estimate->config.gene_id,
               FIRST_ESTIMATE_ID_SIZE) != 0) {
        return FIRST_ESTIMATE_HANDLED;
    }
    if (bytes[0] == FIRST_ESTIMATE_PAGE) {
        return accept_page(estimate, now_ms, from, bytes, size);
    }
    if (size == FIRST_ESTIMATE_REQUEST_SIZE) {
        answer_request(estimate, now_ms, from, bytes[AT_PAGE]);
    }
    return FIRST_ESTIMATE_HANDLED;
}
