/*
 * predictive_store.c: keeps the devices' state files in step with their rows.
 *
 * Module: recorder/source. Spec: spec/predictive.md 5.
 */
#include "recorder_source_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "radio_predictive.h"

#define SLOT_DIRECTORY(store)                                                  \
    STATE_PATH("%s/predictive/%s", (store)->stream->config.state,              \
               (store)->stream->config.name)

/* ---- writing ------------------------------------------------------------ */

static int write_slot(struct predictive_store *store, size_t slot,
                      struct fault *fault) {
    struct qres_buffer *image = &store->slots[slot].image;
    const char *path = STATE_PATH("%s/%zu", SLOT_DIRECTORY(store), slot);

    if (store->slots[slot].has_failed) {
        return fault_memory(fault);
    }
    RETURN_IF_ERROR(state_file_write(path, 0, qres_buffer_view(image), fault));
    qres_buffer_free(image);
    return QRES_OK;
}

static void pack_slot(struct predictive_store *store, size_t slot) {
    store->slots[slot].has_failed =
        predictive_state_pack(store->router->devices[slot],
                              &store->slots[slot].image) != QRES_OK;
}

static void forget_durable_rows(struct predictive_store *store) {
    for (size_t i = 0; store->is_committed && i < store->router->slot_count;
         i++) {
        if (store->slots[i].outbox_size != 0) {
            predictive_device_forget(store->router->devices[i],
                                     store->slots[i].outbox_size);
            store->slots[i].outbox_size = 0;
        }
    }
    store->is_committed = false;
}

void predictive_store_collect(struct predictive_store *store) {
    if (store->stream != NULL && !store->stream->is_busy) {
        forget_durable_rows(store);
    }
}

static void on_prepare(void *context) {
    struct predictive_store *store = context;

    forget_durable_rows(store);
    for (size_t i = 0; i < store->router->slot_count; i++) {
        const struct predictive_device *device = store->router->devices[i];

        if (device != NULL && device->outbox.size != 0) {
            store->slots[i].outbox_size = device->delivered;
            pack_slot(store, i);
        }
    }
}

static int on_before_append(void *context, enum stream_content content,
                            const struct stream_file *file,
                            struct fault *fault) {
    struct predictive_store *store = context;
    int result = QRES_OK;

    (void)content;
    (void)file;
    for (size_t i = 0; i < PREDICTIVE_DEVICE_MAX && result == QRES_OK; i++) {
        if (store->slots[i].image.size != 0 || store->slots[i].has_failed) {
            result = write_slot(store, i, fault);
        }
    }
    return result;
}

static void on_after_append(void *context, enum stream_content content,
                            uint64_t row_count) {
    (void)context;
    (void)content;
    (void)row_count;
}

static int on_commit(void *context, struct fault *fault) {
    struct predictive_store *store = context;

    (void)fault;
    store->is_committed = true;
    return QRES_OK;
}

/* Saves the held rows, and removes the stored ones from the files. */
static void on_finish(void *context) {
    struct predictive_store *store = context;
    struct fault fault = {0};

    for (size_t i = 0; i < store->router->slot_count; i++) {
        struct predictive_device *device = store->router->devices[i];

        if (device != NULL && device->is_unsaved) {
            predictive_device_forget(device, device->delivered);
            pack_slot(store, i);
            (void)write_slot(store, i, &fault);
        }
    }
    if (fault.result != QRES_OK) {
        news("%s: cannot save the state of a device: %s; the next start will "
             "request its latest frames again",
             store->stream->config.name, fault.reason);
    }
}

static const struct stream_checkpoint checkpoint = {
    on_prepare, on_before_append, on_after_append, on_commit, on_finish};

/* ---- reading ------------------------------------------------------------ */

static void load_slot(struct predictive_store *store, size_t slot,
                      int64_t now_us) {
    struct predictive_router *router = store->router;
    const char *path = STATE_PATH("%s/%zu", SLOT_DIRECTORY(store), slot);
    struct fault fault = {0};
    uint8_t *bytes = NULL;
    size_t size = 0;

    if (input_read_all(path, &bytes, &size, &fault) == QRES_OK &&
        predictive_state_unpack(
            &router->devices[slot], (struct qres_cell){bytes, size},
            router->catalog.time, now_us, &fault) == QRES_OK) {
        router->held_size += router->devices[slot]->held.size;
        router->slot_count =
            slot < router->slot_count ? router->slot_count : slot + 1;
    }
    if (fault.result != QRES_OK) {
        news("%s: cannot restore a device from %s: %s; it will continue "
             "with its next key frame",
             store->stream->config.name, path, fault.reason);
    }
    free(bytes);
}

static void load_devices(struct predictive_store *store, int64_t now_us) {
    const char *directory = SLOT_DIRECTORY(store);
    struct dir_list entries;
    const char *name;

    if (!dir_list_open(&entries, directory) && errno != ENOENT) {
        news("%s: cannot list %s: %s; devices will continue with their next "
             "key frame",
             store->stream->config.name, directory, strerror(errno));
    }
    while ((name = dir_list_next(&entries)) != NULL) {
        unsigned long slot = strtoul(name, NULL, 10);

        if (name[strspn(name, "0123456789")] == '\0' &&
            slot < PREDICTIVE_DEVICE_MAX &&
            store->router->devices[slot] == NULL) {
            load_slot(store, slot, now_us);
        }
    }
    dir_list_close(&entries);
}

void predictive_store_open(struct predictive_store *store,
                           struct predictive_router *router,
                           struct stream *stream, int64_t now_us) {
    store->router = router;
    store->stream = stream;
    stream->config.checkpoint = &checkpoint;
    stream->config.checkpoint_context = store;
    load_devices(store, now_us);
}

void predictive_store_free(struct predictive_store *store) {
    for (size_t i = 0; i < PREDICTIVE_DEVICE_MAX; i++) {
        qres_buffer_free(&store->slots[i].image);
    }
}
