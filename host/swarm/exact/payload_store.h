/*
 * payload_store.h: the models and changes of a member under an exact policy.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 4.
 *
 * Only models are in memory: the member's own, and those that may follow it.
 * Changes are spooled. The store is not thread-safe.
 */
#ifndef QRES_HOST_PAYLOAD_STORE_H
#define QRES_HOST_PAYLOAD_STORE_H

#include "base_collections.h"
#include "internal/committee_payloads.h"
#include "model_layout.h"

struct fault;
struct payload_store;

struct payload_store_config {
    struct qres_training training;
    const char *directory; /* for spools; it outlives the store */
    uint32_t number;       /* of the member */
    uint32_t datagram;     /* bytes */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    void *context;
};

/* Returns NULL if memory runs out. */
struct payload_store *
payload_store_open(const struct payload_store_config *config);
/* Accepts NULL. */
void payload_store_close(struct payload_store *store);

/* ---- events -------------------------------------------------------------- */

struct committee_payload_port payload_store_port(struct payload_store *store);

/*
 * These two surround each event of the committee member. `candidate` is the
 * result of qres_committee_candidate_id().
 */
void payload_store_begin(struct payload_store *store, uint64_t now_us);
void payload_store_end(struct payload_store *store, const uint8_t *candidate);

/* For transfers_receive() and transfers_due(). */
struct transfers *payload_store_transfers(struct payload_store *store);

/* Returns, and forgets, the errno of the last failure of a spool or memory. */
int payload_store_take_error(struct payload_store *store);

/* ---- the trainer --------------------------------------------------------- */

/*
 * Returns the member's model, until its next event. It is empty while it is the
 * initial model and nobody has supplied that.
 */
struct qres_cell payload_store_model(const struct payload_store *store);

/* Copies a model if it is the member's own, which the store lacks. */
void payload_store_supply(struct payload_store *store, struct qres_cell model);

/*
 * Writes a trained model minus the member's, one number per weight. Like the
 * next two functions, it requires the member's model. They return 0, or
 * QRES_E_ARG for another layout or a value that is not finite.
 */
int payload_store_subtract(const struct payload_store *store,
                           struct qres_cell trained, double *change,
                           struct fault *fault);

/*
 * Compresses a trained model as the next submission. It also returns
 * QRES_E_RANGE for a change beyond the policy's limit, and QRES_E_IO.
 */
int payload_store_submit(struct payload_store *store, struct qres_cell trained,
                         struct payload_submission *submission,
                         struct fault *fault);
/* The same for the member's model plus a change in the policy's units. */
int payload_store_submit_units(struct payload_store *store,
                               const int32_t *change,
                               struct payload_submission *submission,
                               struct fault *fault);

/* ---- the saved state ----------------------------------------------------- */

/* Returns the most bytes that payload_store_save() writes. */
size_t payload_store_save_bound(const struct qres_training *training);
/* Writes the models of the result and the candidate, and returns their size. */
size_t payload_store_save(struct payload_store *store, const uint8_t *candidate,
                          uint8_t *out);

/* The parts of a saved state. Either model can be empty. */
struct saved_payloads {
    struct qres_cell state;
    struct qres_cell model;
    struct qres_cell candidate;
};

/* Returns false if the sizes do not add up. */
bool saved_payloads_split(struct saved_payloads *saved, struct qres_cell bytes);
/* Call it before qres_committee_restore(). Returns false on any failure. */
bool payload_store_restore(struct payload_store *store,
                           const struct saved_payloads *saved);

#endif
