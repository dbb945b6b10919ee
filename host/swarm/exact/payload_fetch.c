/*
 * payload_fetch.c: downloads changes and models, and checks them.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 4.
 */
#include "payload_store_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"

static bool is_arrival_of(const struct payload_arrival *arrival,
                          const uint8_t *id) {
    return memcmp(arrival->key.id, id, PAYLOAD_ID_SIZE) == 0;
}

static size_t bound_payload(const struct payload_store *store,
                            enum payload_kind kind) {
    const struct qres_training *training = &store->config.training;
    size_t lanes = 8 * (size_t)training->weights;

    if (kind == PAYLOAD_MODEL) {
        return store->model.size != 0 ? store->model.size
                                      : MODEL_HEADER_SIZE + lanes;
    }
    return kind == PAYLOAD_CHANGE && qres_training_has_groups(training)
               ? lanes
               : difference_bound(&store->base.layout);
}

/* A fault of this member is no reason to distrust the source. */
static enum payload_state fail_arrival(struct payload_store *store,
                                       struct payload_arrival *arrival) {
    const struct payload_key key = arrival->key;

    store->error = errno;
    arrival_clear(arrival);
    arrival->key = key;
    arrival->is_polled = true;
    return PAYLOAD_STALLED;
}

static void start_arrival(struct payload_store *store,
                          struct payload_arrival *arrival,
                          enum payload_kind kind, const uint8_t *id) {
    size_t size_max = bound_payload(store, kind);

    arrival_clear(arrival);
    arrival->key.kind = (uint8_t)kind;
    memcpy(arrival->key.id, id, PAYLOAD_ID_SIZE);
    arrival->spool = spool_open(store->config.directory, size_max);
    if (arrival->spool != NULL) {
        arrival->download = transfer_open(store->transfers, &arrival->key,
                                          size_max, arrival->spool);
    }
    if (arrival->download == NULL) {
        (void)fail_arrival(store, arrival);
    }
}

/* PAYLOAD_READY means that the download has just ended, and is unchecked. */
static enum payload_state continue_arrival(struct payload_store *store,
                                           struct payload_arrival *arrival,
                                           const struct qres_address *from) {
    enum transfer_state state;

    arrival->from = *from;
    transfer_set_source(arrival->download, store->now_us, from);
    state = transfer_get_state(arrival->download, store->now_us);
    if (state == TRANSFER_RUNNING || state == TRANSFER_STALLED) {
        return state == TRANSFER_RUNNING ? PAYLOAD_ARRIVING : PAYLOAD_STALLED;
    }
    if (state == TRANSFER_FAILED) {
        errno = errno != 0 ? errno : EIO;
        return fail_arrival(store, arrival);
    }
    transfer_close(arrival->download);
    arrival->download = NULL;
    return state == TRANSFER_COMPLETE ? PAYLOAD_READY : PAYLOAD_INVALID;
}

static bool has_other_source(const struct payload_arrival *arrival,
                             const struct qres_address *from) {
    return memcmp(&arrival->from, from, sizeof *from) != 0;
}

/* ---- models -------------------------------------------------------------- */

static int unpack_fetched(struct payload_store *store,
                          struct payload_arrival *arrival,
                          struct held_model *model) {
    bool is_difference = arrival->key.kind == PAYLOAD_DIFFERENCE;

    model->size =
        is_difference ? store->model.size : spool_size(arrival->spool);
    model->bytes = malloc(model->size);
    if (model->bytes == NULL) {
        return QRES_E_MEMORY;
    }
    if (is_difference) {
        model->difference = arrival->spool;
        arrival->spool = NULL;
        RETURN_IF_ERROR(
            difference_decode(&store->base, model->difference, model->bytes));
    } else if (!spool_read(arrival->spool, 0, model->bytes, model->size)) {
        return QRES_E_IO;
    }
    payload_identify(model->bytes, model->size, model->id);
    return is_arrival_of(arrival, model->id) &&
                   model_layout_read(&(struct model_layout){{0}}, model->bytes,
                                     model->size,
                                     store->config.training.weights)
               ? QRES_OK
               : QRES_E_DATA;
}

static enum payload_state take_fetched_model(struct payload_store *store,
                                             struct payload_arrival *arrival) {
    struct held_model model = {0};
    int result = unpack_fetched(store, arrival, &model);
    enum payload_state state = result == QRES_OK ? PAYLOAD_READY
                               : result == QRES_E_DATA
                                   ? PAYLOAD_INVALID
                                   : fail_arrival(store, arrival);

    arrival_clear(arrival);
    if (result == QRES_OK) {
        payload_store_hold(store, model);
    } else {
        held_model_free(&model);
    }
    return state;
}

/* Two sources may encode a difference differently, so it starts again. */
static enum payload_state poll_model(struct payload_store *store,
                                     struct payload_arrival *arrival,
                                     enum payload_kind kind, const uint8_t *id,
                                     const struct qres_address *from) {
    enum payload_state state;

    if (arrival->download == NULL || !is_arrival_of(arrival, id) ||
        has_other_source(arrival, from)) {
        start_arrival(store, arrival, kind, id);
    }
    if (arrival->download == NULL) {
        return PAYLOAD_STALLED;
    }
    state = continue_arrival(store, arrival, from);
    if (state == PAYLOAD_INVALID && arrival->key.kind == PAYLOAD_DIFFERENCE) {
        /* A source that has restarted or joined has only the model. */
        start_arrival(store, arrival, PAYLOAD_MODEL, id);
        return arrival->download == NULL
                   ? PAYLOAD_STALLED
                   : continue_arrival(store, arrival, from);
    }
    if (state == PAYLOAD_INVALID) { /* it may only have a newer model */
        return PAYLOAD_STALLED;
    }
    return state == PAYLOAD_READY ? take_fetched_model(store, arrival) : state;
}

enum payload_state payload_fetch_model(void *context, const uint8_t *id,
                                       int has_parent,
                                       const struct qres_address *from) {
    struct payload_store *store = context;

    if (memcmp(id, store->model.id, PAYLOAD_ID_SIZE) == 0 ||
        payload_store_find_next(store, id) != NULL) {
        return PAYLOAD_READY;
    }
    return poll_model(store, &store->fetched,
                      has_parent && store->model.bytes != NULL
                          ? PAYLOAD_DIFFERENCE
                          : PAYLOAD_MODEL,
                      id, from);
}

/* ---- changes ------------------------------------------------------------- */

static enum payload_state check_change(struct payload_store *store,
                                       struct payload_arrival *payload) {
    uint8_t id[PAYLOAD_ID_SIZE];
    int result = QRES_OK;

    if (!payload_store_identify(store, payload->spool, id)) {
        return fail_arrival(store, payload);
    }
    if (!is_arrival_of(payload, id)) {
        return PAYLOAD_INVALID;
    }
    if (!qres_training_has_groups(&store->config.training)) {
        result = difference_decode(&store->base, payload->spool, NULL);
    } else if (spool_size(payload->spool) !=
               bound_payload(store, PAYLOAD_CHANGE)) {
        result = QRES_E_DATA;
    }
    return result == QRES_OK       ? PAYLOAD_READY
           : result == QRES_E_DATA ? PAYLOAD_INVALID
                                   : fail_arrival(store, payload);
}

/* All authors have the initial model. One serves it, until it stalls. */
static enum payload_state fetch_initial(struct payload_store *store,
                                        const struct qres_address *from) {
    struct payload_arrival *initial = &store->initial;
    struct qres_address source = *from;
    enum payload_state state;

    if (initial->download != NULL &&
        transfer_get_state(initial->download, store->now_us) !=
            TRANSFER_STALLED) {
        source = initial->from;
    }
    state = poll_model(store, initial, PAYLOAD_MODEL, store->model.id, &source);
    initial->is_polled = true;
    return state;
}

enum payload_state payload_fetch_change(void *context, uint32_t author,
                                        const uint8_t *id,
                                        const struct qres_address *from) {
    struct payload_store *store = context;
    struct authored_change *change = payload_store_find_author(store, author);
    enum payload_state state =
        store->model.bytes != NULL ? PAYLOAD_READY : fetch_initial(store, from);
    struct payload_arrival *payload;

    if (change == NULL || state != PAYLOAD_READY) {
        return state == PAYLOAD_ARRIVING ? state : PAYLOAD_STALLED;
    }
    payload = &change->payload;
    if (!is_arrival_of(payload, id) || (payload->verdict == PAYLOAD_INVALID &&
                                        has_other_source(payload, from))) {
        start_arrival(store, payload, PAYLOAD_CHANGE, id);
    }
    payload->is_polled = true;
    if (payload->download == NULL) {
        return payload->verdict;
    }
    state = continue_arrival(store, payload, from);
    if (state == PAYLOAD_READY) {
        state = check_change(store, payload);
    }
    if (payload->download == NULL) {
        payload->verdict = state;
    }
    return state;
}
