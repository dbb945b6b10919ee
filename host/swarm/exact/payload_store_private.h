/*
 * payload_store_private.h: the state of a payload store.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 4.
 */
#ifndef QRES_HOST_PAYLOAD_STORE_PRIVATE_H
#define QRES_HOST_PAYLOAD_STORE_PRIVATE_H

#include "aggregation.h"
#include "payload_store.h"
#include "transfers.h"

/* The kind in a payload's key. The values are part of the protocol. */
enum payload_kind {
    PAYLOAD_CHANGE,
    PAYLOAD_DIFFERENCE, /* of the model with that id, against its parent's */
    PAYLOAD_MODEL
};

enum {
    /* A candidate, and the fetched or computed models of one event. */
    NEXT_MODELS_MAX = 4,
    AUTHORS_HELD_MAX = 2 * QRES_TRAINING_MEMBERS_MAX
};

struct held_model {
    uint8_t id[PAYLOAD_ID_SIZE];
    uint8_t *bytes; /* NULL: there is none */
    size_t size;
    struct payload_spool *difference; /* or NULL */
};

/* A payload that is arriving or has arrived. Zeros are none. */
struct payload_arrival {
    struct payload_key key;
    struct payload_spool *spool;
    struct payload_download *download; /* NULL once it has been examined */
    struct qres_address from;
    enum payload_state verdict; /* without a download */
    bool is_polled;             /* in this event */
};

struct authored_change {
    uint32_t author; /* 0: the entry is free */
    struct payload_arrival payload;
};

struct payload_store {
    struct payload_store_config config;
    struct transfers *transfers;
    uint64_t now_us;
    int error;
    struct held_model model;
    struct held_model next[NEXT_MODELS_MAX];
    struct payload_arrival fetched; /* for a newer result */
    struct payload_arrival
        initial; /* the member's own model, if it lacks that */
    struct payload_spool *submitted; /* a difference that is not being served */
    uint8_t submitted_id[PAYLOAD_ID_SIZE];
    size_t change_count; /* entries that have been used */
    struct authored_change changes[AUTHORS_HELD_MAX];
    struct difference_base base; /* refers to `model` */
};

/* Computes the id of a spooled payload. Returns false, with errno set. */
bool payload_store_identify(struct payload_store *store,
                            const struct payload_spool *spool,
                            uint8_t id[PAYLOAD_ID_SIZE]);
/* Returns an author's entry, which may be a new one, or NULL. */
struct authored_change *payload_store_find_author(struct payload_store *store,
                                                  uint32_t author);
/* Returns a newer model with this id, or NULL. */
struct held_model *payload_store_find_next(struct payload_store *store,
                                           const uint8_t *id);
/* Takes over a model as the member's own if it lacks that, or as a next one. */
void payload_store_hold(struct payload_store *store, struct held_model model);
void held_model_free(struct held_model *model);
void arrival_clear(struct payload_arrival *arrival);

/* ---- payload_fetch.c ----------------------------------------------------- */

enum payload_state payload_fetch_change(void *context, uint32_t author,
                                        const uint8_t *id,
                                        const struct qres_address *from);
enum payload_state payload_fetch_model(void *context, const uint8_t *id,
                                       int has_parent,
                                       const struct qres_address *from);

/* ---- payload_submission.c ------------------------------------------------ */

int payload_publish(void *context, const struct payload_masking *masking,
                    uint8_t *id);

#endif
