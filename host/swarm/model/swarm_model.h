/*
 * swarm_model.h: model weights as files and as first estimates.
 *
 * Module: swarm/model.
 */
#ifndef QRES_HOST_SWARM_MODEL_H
#define QRES_HOST_SWARM_MODEL_H

#include <stdbool.h>

#include "base_collections.h"
#include "base_io.h"
#include "qres/averager.h"
#include "qres/projection.h"
#include "qres/summary.h"

/* ==== First estimate (first_estimate.c) =================================== */

/*
 * Sends a joining node an approximate global model. Spec:
 * spec/first_estimate.md.
 *
 * The module has no socket and no clock and does not allocate. The host passes
 * in datagrams and the time of a monotonic clock.
 */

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

/* ==== ZIP archive (zip_archive.c) ========================================= */

/* Reads and writes the ZIP container of .npz files. */

struct zip_member {
    char *name;
    uint8_t *bytes;
    size_t size;
};

ARRAY_STRUCT(zip_archive, struct zip_member);

/* ==== Model file (model_file.c) =========================================== */

/*
 * The weights of a model in an .npz file. Spec: spec/projection.md.
 *
 * Functions that can fail return 0, or an error code with the reason in
 * `fault`.
 */

#define MODEL_DIGEST_SIZE 32

struct model_array;

struct model_file {
    struct zip_archive archive;       /* all arrays, as in the file */
    ARRAY(struct model_array) arrays; /* in canonical order */
    size_t shared;                    /* arrays, which precede the local ones */
    uint32_t weights;                 /* in the shared arrays; at least 1 */
};

/* Reads a file, or standard input for "-". On error the model is empty. */
int model_file_read(struct model_file *model, const char *path,
                    struct fault *fault);
int model_file_parse(struct model_file *model, const uint8_t *data, size_t size,
                     struct fault *fault);
void model_file_free(struct model_file *model);

void model_file_digest(const struct model_file *model,
                       uint8_t digest[MODEL_DIGEST_SIZE]);

/*
 * Checks that the shared arrays have the names, shapes and types of those in
 * `initial`. The next two functions require this of their models.
 */
int model_file_match(const struct model_file *model,
                     const struct model_file *initial, struct fault *fault);

/* Computes the K coefficients of the change from `base` to `model`. */
int model_file_project(const struct model_file *model,
                       const struct model_file *base,
                       const struct qres_training *training, int32_t *change,
                       struct fault *fault);

/* Sets the shared arrays to the global model. `model` may be `initial`. */
int model_file_rebuild(struct model_file *model,
                       const struct model_file *initial,
                       const struct qres_training *training,
                       const int32_t *coefficients, struct fault *fault);

/* Writes all arrays in the order and layout in which they were read. */
int model_file_write(const struct model_file *model, struct output *out,
                     struct fault *fault);

#endif
