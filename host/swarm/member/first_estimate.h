/*
 * first_estimate.h: sends a joining node an approximate global model.
 *
 * Module: swarm/member. Requires libsodium. Spec: spec/first_estimate.md.
 *
 * The module has no socket and no clock and does not allocate. The host passes
 * in datagrams and the time of a monotonic clock.
 */
#ifndef QRES_HOST_FIRST_ESTIMATE_H
#define QRES_HOST_FIRST_ESTIMATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/averager.h"

enum {
    FIRST_ESTIMATE_REQUEST = 0x84,
    FIRST_ESTIMATE_PAGE = 0x85,
    FIRST_ESTIMATE_ID_SIZE = 8, /* prefix of a gene's id or a model's digest */
    FIRST_ESTIMATE_REQUEST_SIZE = 10,
    FIRST_ESTIMATE_HEADER_SIZE = 27, /* of a page */
    FIRST_ESTIMATE_RETRY_MS = 500,
    FIRST_ESTIMATE_RETRIES = 10, /* before the interval starts to double */
    /* A node sends BUDGET bytes per WINDOW_MS to each of CLIENTS peers. */
    FIRST_ESTIMATE_BUDGET = 32768,
    FIRST_ESTIMATE_WINDOW_MS = 10000,
    FIRST_ESTIMATE_CLIENTS = 8
};

#define FIRST_ESTIMATE_NEVER UINT64_MAX

struct first_estimate_peer {
    uint64_t serial; /* of its certificate, not 0 */
    struct qres_address address;
};

/* What the host provides. None of these may call the module. */
struct first_estimate_port {
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    /* Lists the peers of the open links and returns their number. */
    unsigned (*links)(void *context,
                      struct first_estimate_peer out[QRES_ACTIVE_MAX]);
    /* The verified global model and its weights; NULL if there is none. */
    const struct qres_global_model *(*model)(void *context,
                                             const int32_t **weights);
    void *context;
};

struct first_estimate_config {
    const struct qres_swarm_policy *policy; /* of a vector swarm */
    /* Its inputs are bottleneck_block_width() of the policy's length. */
    struct qres_bottleneck gene;
    uint8_t gene_id[FIRST_ESTIMATE_ID_SIZE];
    uint64_t retry_max_ms; /* longest interval between two requests */
    struct first_estimate_port port;
};

/* An estimate. All of it is the unverified claim of one peer. */
struct first_estimate_model {
    uint64_t peer; /* serial */
    uint64_t step;
    uint8_t digest[FIRST_ESTIMATE_ID_SIZE]; /* only tells models apart */
    uint8_t members;
    int32_t weights[QRES_LENGTH_MAX]; /* Q16.16 */
};

/* The host may read `bytes`; the other fields are private. */
struct first_estimate {
    uint64_t bytes; /* of the node's requests and of the pages it accepted */

    struct first_estimate_config config;
    struct first_estimate_model model;
    uint64_t due_ms;                 /* of the next request */
    uint64_t asked[QRES_ACTIVE_MAX]; /* recent recipients of requests, a ring */
    uint64_t request_count;          /* for first pages */
    struct qres_address source;      /* of the pages so far */
    unsigned next_page;
    unsigned retries; /* of that page, unless it is the first */
    bool is_complete;
    uint64_t window_ms; /* when the window of the rate limit began */
    struct {
        uint64_t serial;
        size_t bytes;
    } clients[FIRST_ESTIMATE_CLIENTS];
};

enum first_estimate_result {
    FIRST_ESTIMATE_FOREIGN, /* the datagram belongs to another protocol */
    FIRST_ESTIMATE_HANDLED,
    FIRST_ESTIMATE_COMPLETE, /* it completed the estimate */
    FIRST_ESTIMATE_REJECTED  /* it completed one above the norm limit */
};

/* Copies `config`. The policy and the gene's body must outlive `estimate`. */
void first_estimate_init(struct first_estimate *estimate,
                         const struct first_estimate_config *config);

/*
 * Sends a request if one is due. Returns the time of the next call, or
 * FIRST_ESTIMATE_NEVER if the node needs no estimate or has no open link. Also
 * call it after a datagram, which may have opened a link.
 */
uint64_t first_estimate_tick(struct first_estimate *estimate, uint64_t now_ms);

/* Handles a datagram from an authenticated peer. */
enum first_estimate_result
first_estimate_receive(struct first_estimate *estimate, uint64_t now_ms,
                       const struct first_estimate_peer *from,
                       const uint8_t *bytes, size_t size);

/* NULL until the estimate is complete, and once there is a verified model. */
const struct first_estimate_model *
first_estimate_get(const struct first_estimate *estimate);

/* Whether the node has neither an estimate nor a verified model. */
bool first_estimate_is_needed(const struct first_estimate *estimate);

#endif
