/*
 * payload_store.c: keeps, serves, combines and saves a member's payloads.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 4.
 */
#include "payload_store_private.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"

static bool is_same_id(const uint8_t *a, const uint8_t *b) {
    return memcmp(a, b, PAYLOAD_ID_SIZE) == 0;
}

void held_model_free(struct held_model *model) {
    free(model->bytes);
    spool_close(model->difference);
    *model = (struct held_model){0};
}

void arrival_clear(struct payload_arrival *arrival) {
    transfer_close(arrival->download);
    spool_close(arrival->spool);
    *arrival = (struct payload_arrival){0};
}

bool payload_store_identify(struct payload_store *store,
                            const struct payload_spool *spool,
                            uint8_t id[PAYLOAD_ID_SIZE]) {
    crypto_generichash_state hash;

    (void)crypto_generichash_init(&hash, NULL, 0, PAYLOAD_ID_SIZE);
    for (size_t at = 0; at < spool_size(spool); at += MODEL_BLOCK_SIZE) {
        size_t left = spool_size(spool) - at;
        size_t size = left < MODEL_BLOCK_SIZE ? left : MODEL_BLOCK_SIZE;

        if (!spool_read(spool, at, store->base.values, size)) {
            return false;
        }
        (void)crypto_generichash_update(&hash, store->base.values, size);
    }
    (void)crypto_generichash_final(&hash, id, PAYLOAD_ID_SIZE);
    return true;
}

struct authored_change *payload_store_find_author(struct payload_store *store,
                                                  uint32_t author) {
    for (size_t i = 0; i < store->change_count; i++) {
        if (store->changes[i].author == author) {
            return &store->changes[i];
        }
    }
    if (store->change_count == AUTHORS_HELD_MAX) {
        return NULL;
    }
    store->changes[store->change_count].author = author;
    return &store->changes[store->change_count++];
}

/* ---- models -------------------------------------------------------------- */

struct held_model *payload_store_find_next(struct payload_store *store,
                                           const uint8_t *id) {
    for (size_t i = 0; i < NEXT_MODELS_MAX; i++) {
        if (store->next[i].bytes != NULL && is_same_id(store->next[i].id, id)) {
            return &store->next[i];
        }
    }
    return NULL;
}

static void set_own_model(struct payload_store *store,
                          struct held_model model) {
    held_model_free(&store->model);
    store->model = model;
    store->base.model = model.bytes;
    if (model.bytes != NULL) {
        (void)model_layout_read(&store->base.layout, model.bytes, model.size,
                                store->config.training.weights);
    }
    arrival_clear(&store->initial);
}

void payload_store_hold(struct payload_store *store, struct held_model model) {
    size_t slot = 0;

    if (is_same_id(model.id, store->model.id) && store->model.bytes == NULL) {
        set_own_model(store, model);
        return;
    }
    if (is_same_id(model.id, store->model.id) ||
        payload_store_find_next(store, model.id) != NULL) {
        held_model_free(&model);
        return;
    }
    while (store->next[slot].bytes != NULL) {
        slot++;
        QRES_ASSERT(slot < NEXT_MODELS_MAX);
    }
    store->next[slot] = model;
}

/* Returns false unless it is a model of this swarm, and memory suffices. */
static bool hold_copy(struct payload_store *store, struct qres_cell bytes,
                      const uint8_t *id) {
    struct held_model model = {.size = bytes.size};
    struct model_layout layout;

    if (!model_layout_read(&layout, bytes.text, bytes.size,
                           store->config.training.weights)) {
        return false;
    }
    payload_identify(bytes.text, bytes.size, model.id);
    if (id != NULL && !is_same_id(model.id, id)) {
        return false;
    }
    model.bytes = malloc(bytes.size);
    if (model.bytes == NULL) {
        store->error = ENOMEM;
        return false;
    }
    memcpy(model.bytes, bytes.text, bytes.size);
    payload_store_hold(store, model);
    return true;
}

struct qres_cell payload_store_model(const struct payload_store *store) {
    return (struct qres_cell){store->model.bytes, store->model.size};
}

void payload_store_supply(struct payload_store *store, struct qres_cell model) {
    if (store->model.bytes == NULL) {
        (void)hold_copy(store, model, store->model.id);
    }
}

static void clear_changes(struct payload_store *store) {
    for (size_t i = 0; i < store->change_count; i++) {
        arrival_clear(&store->changes[i].payload);
    }
    store->change_count = 0;
    spool_close(store->submitted);
    store->submitted = NULL;
}

static void on_adoption(void *context, const uint8_t *id) {
    struct payload_store *store = context;
    struct held_model *next = payload_store_find_next(store, id);
    struct held_model model = {0};

    arrival_clear(&store->fetched);
    if (is_same_id(id, store->model.id)) {
        return;
    }
    if (next != NULL) {
        model = *next;
        *next = (struct held_model){0};
    }
    memcpy(model.id, id, sizeof model.id);
    clear_changes(store);
    set_own_model(store, model);
}

static int aggregate_step(const struct payload_store *store,
                          const struct aggregation *step, uint8_t *model) {
    const struct qres_training *training = &store->config.training;

    memcpy(model, store->model.bytes, MODEL_HEADER_SIZE);
    if (qres_training_has_groups(training)) {
        return aggregate_masked(step, qres_training_lane_bits(training), model);
    }
    return training->faults == 0 ? aggregate_plain(step, model)
                                 : aggregate_clipped(step, model);
}

static int on_combination(void *context, const struct payload_term *terms,
                          size_t count, uint8_t *id) {
    struct payload_store *store = context;
    struct aggregation step = {
        .base = &store->base, .terms = terms, .count = count};
    struct held_model model = {.size = store->model.size};

    for (size_t i = 0; i < count; i++) {
        const struct authored_change *change =
            payload_store_find_author(store, terms[i].author);

        if (change == NULL || change->payload.verdict != PAYLOAD_READY) {
            return 0;
        }
        step.payloads[i] = change->payload.spool;
    }
    model.bytes = malloc(model.size);
    model.difference = spool_open(store->config.directory,
                                  difference_bound(&store->base.layout));
    if (model.bytes == NULL || model.difference == NULL ||
        aggregate_step(store, &step, model.bytes) != QRES_OK ||
        difference_encode(&store->base, model.bytes, model.difference) !=
            QRES_OK) {
        store->error = errno;
        held_model_free(&model);
        return 0;
    }
    payload_identify(model.bytes, model.size, model.id);
    memcpy(id, model.id, sizeof model.id);
    payload_store_hold(store, model);
    return 1;
}

/* ---- serving ------------------------------------------------------------- */

static const struct held_model *find_served_model(struct payload_store *store,
                                                  const uint8_t *id) {
    return is_same_id(id, store->model.id) ? &store->model
                                           : payload_store_find_next(store, id);
}

static const struct payload_spool *
find_served_spool(struct payload_store *store, const struct payload_key *key) {
    const struct held_model *model = find_served_model(store, key->id);

    if (key->kind == PAYLOAD_DIFFERENCE && model != NULL) {
        return model->difference;
    }
    for (size_t i = 0; key->kind == PAYLOAD_CHANGE && i < store->change_count;
         i++) {
        const struct payload_arrival *payload = &store->changes[i].payload;

        if (payload->verdict == PAYLOAD_READY &&
            is_same_id(payload->key.id, key->id)) {
            return payload->spool;
        }
    }
    return NULL;
}

static size_t on_measure(void *context, const struct payload_key *key) {
    const struct held_model *model = find_served_model(context, key->id);
    const struct payload_spool *spool = find_served_spool(context, key);

    if (key->kind == PAYLOAD_MODEL && model != NULL) {
        return model->size;
    }
    return spool == NULL ? 0 : spool_size(spool);
}

static bool on_payload_read(void *context, const struct payload_key *key,
                            size_t offset, uint8_t *out, size_t size) {
    const struct held_model *model = find_served_model(context, key->id);

    if (key->kind != PAYLOAD_MODEL || model == NULL) {
        return spool_read(find_served_spool(context, key), offset, out, size);
    }
    memcpy(out, model->bytes + offset, size);
    return true;
}

static void on_payload_send(void *context, const struct qres_address *to,
                            const uint8_t *bytes, size_t size) {
    const struct payload_store *store = context;

    store->config.send(store->config.context, to, bytes, size);
}

/* ---- events -------------------------------------------------------------- */

struct committee_payload_port payload_store_port(struct payload_store *store) {
    return (struct committee_payload_port){.fetch_change = payload_fetch_change,
                                           .fetch_model = payload_fetch_model,
                                           .publish = payload_publish,
                                           .combine = on_combination,
                                           .adopt = on_adoption,
                                           .context = store};
}

void payload_store_begin(struct payload_store *store, uint64_t now_us) {
    store->now_us = now_us;
}

/* A failure is forgotten with the step, so that the next turn tries again. */
static void pause_unless_polled(struct payload_store *store,
                                struct payload_arrival *arrival) {
    if (arrival->is_polled) {
        arrival->is_polled = false;
    } else if (arrival->download != NULL) {
        transfer_set_source(arrival->download, store->now_us, NULL);
    } else if (arrival->verdict != PAYLOAD_READY) {
        arrival_clear(arrival);
    }
}

void payload_store_end(struct payload_store *store, const uint8_t *candidate) {
    for (size_t i = 0; i < NEXT_MODELS_MAX; i++) {
        if (candidate == NULL || !is_same_id(store->next[i].id, candidate)) {
            held_model_free(&store->next[i]);
        }
    }
    for (size_t i = 0; i < store->change_count; i++) {
        pause_unless_polled(store, &store->changes[i].payload);
    }
    pause_unless_polled(store, &store->initial);
}

struct transfers *payload_store_transfers(struct payload_store *store) {
    return store->transfers;
}

int payload_store_take_error(struct payload_store *store) {
    int error = store->error;

    store->error = 0;
    return error;
}

/* ---- the saved state ----------------------------------------------------- */

size_t payload_store_save_bound(const struct qres_training *training) {
    return 2 * (4 + MODEL_HEADER_SIZE + 8 * (size_t)training->weights);
}

static size_t save_model(const struct held_model *model, uint8_t *out) {
    size_t size = model == NULL ? 0 : model->size;

    qres_store32(out, (uint32_t)size);
    if (size != 0) {
        memcpy(out + 4, model->bytes, size);
    }
    return 4 + size;
}

size_t payload_store_save(struct payload_store *store, const uint8_t *candidate,
                          uint8_t *out) {
    size_t size = save_model(&store->model, out);

    return size + save_model(candidate == NULL
                                 ? NULL
                                 : payload_store_find_next(store, candidate),
                             out + size);
}

bool saved_payloads_split(struct saved_payloads *saved,
                          struct qres_cell bytes) {
    struct qres_cell *parts[] = {&saved->state, &saved->model,
                                 &saved->candidate};

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (bytes.size < 4 || qres_load32(bytes.text) > bytes.size - 4) {
            return false;
        }
        *parts[i] = (struct qres_cell){bytes.text + 4, qres_load32(bytes.text)};
        bytes.text += 4 + parts[i]->size;
        bytes.size -= 4 + parts[i]->size;
    }
    return bytes.size == 0;
}

bool payload_store_restore(struct payload_store *store,
                           const struct saved_payloads *saved) {
    return (saved->model.size == 0 || hold_copy(store, saved->model, NULL)) &&
           (saved->candidate.size == 0 ||
            hold_copy(store, saved->candidate, NULL));
}

/* ---- open and close ------------------------------------------------------ */

struct payload_store *
payload_store_open(const struct payload_store_config *config) {
    struct payload_store *store = calloc(1, sizeof *store);

    if (store == NULL) {
        return NULL;
    }
    store->config = *config;
    memcpy(store->model.id, config->training.initial, sizeof store->model.id);
    store->transfers =
        transfers_open(&(struct transfer_port){on_payload_send, on_measure,
                                               on_payload_read, store},
                       config->datagram);
    if (store->transfers == NULL) {
        free(store);
        return NULL;
    }
    return store;
}

void payload_store_close(struct payload_store *store) {
    if (store == NULL) {
        return;
    }
    clear_changes(store);
    arrival_clear(&store->fetched);
    payload_store_end(store, NULL);
    set_own_model(store, (struct held_model){0});
    transfers_close(store->transfers);
    free(store);
}
