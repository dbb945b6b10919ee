/*
 * uplink_receiver.c: passes each frame to its device, schema and stage.
 *
 * Module: protocol/frames. Spec: spec/uplink.md 7.
 */
#include "uplink_receiver.h"

#include <stdlib.h>
#include <string.h>

#include "uplink_device.h"

#define DOUBTS 64 /* after a frame that may be foreign */

struct uplink_receiver *
uplink_receiver_create(const struct uplink_receiver_config *config) {
    struct uplink_receiver *receiver = calloc(1, sizeof *receiver);

    QRES_ASSERT(config->put_row != NULL && config->discard != NULL);
    if (receiver != NULL) {
        receiver->config = *config;
        receiver->device_max = UPLINK_DEVICE_COUNT;
    }
    return receiver;
}

static void free_schemas(struct uplink_schema *schemas[UPLINK_CHECK_COUNT]) {
    for (size_t check = 0; check < UPLINK_CHECK_COUNT; check++) {
        free(schemas[check]);
    }
}

void uplink_receiver_destroy(struct uplink_receiver *receiver) {
    if (receiver == NULL) {
        return;
    }
    while (receiver->devices.count != 0) {
        uplink_device_delete(receiver, receiver->devices.count - 1);
    }
    free_schemas(receiver->schemas);
    series_builder_free(&receiver->builder);
    ARRAY_FREE(&receiver->devices);
    free(receiver);
}

/* ---- frames ------------------------------------------------------------- */

static size_t waiting_count(const struct uplink_device *device) {
    return device->lists[UPLINK_WAITING].count;
}

/* When there are too many, the device with the most loses its oldest. */
static int wait_for_schema(struct uplink_receiver *receiver,
                           struct uplink_device *device,
                           struct uplink_entry *entry) {
    if (uplink_list_append(&device->lists[UPLINK_WAITING], entry) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (++receiver->waiting_count <= UPLINK_WAITING_TOTAL_MAX &&
        waiting_count(device) <= UPLINK_WAITING_MAX) {
        return QRES_OK;
    }
    for (size_t i = 0; i < receiver->devices.count; i++) {
        if (waiting_count(receiver->devices.items[i]) > waiting_count(device)) {
            device = receiver->devices.items[i];
        }
    }
    receiver->waiting_count--;
    uplink_device_discard(receiver, device,
                          uplink_list_take(&device->lists[UPLINK_WAITING], 0),
                          "too many frames are waiting for an unknown schema");
    return QRES_OK;
}

static int accept_parity(struct uplink_device *device,
                         struct uplink_entry *entry) {
    if (uplink_list_twin(&device->lists[UPLINK_LOOSE], entry) == NULL &&
        uplink_list_twin(&device->lists[UPLINK_SUMS], entry) == NULL) {
        return uplink_list_append(&device->lists[UPLINK_LOOSE], entry);
    }
    device->stats.duplicate_frames++;
    free(entry);
    return QRES_OK;
}

/* After a wrong checksum, the firmware has another schema with this check. */
static int accept_frame(struct uplink_receiver *receiver,
                        struct uplink_device *device,
                        struct uplink_entry *entry) {
    uint8_t check = entry->bytes[0];
    const struct uplink_schema *schema = receiver->schemas[check];

    int result = schema != NULL
                     ? uplink_entry_decode(entry, schema, &receiver->rows)
                     : QRES_E_FOUND;

    if (result == QRES_E_CHECKSUM) {
        device->wrong_check = check;
    } else if (result == QRES_OK && uplink_has(entry, UPLINK_MARKED) &&
               device->wrong_check == check) {
        device->wrong_check = 0;
    }
    if (schema == NULL || device->wrong_check == check) {
        device->doubts = device->stats.boots != 0 ? DOUBTS : device->doubts;
        return wait_for_schema(receiver, device, entry);
    }
    if (result != QRES_OK && !uplink_is_parity(schema, uplink_bytes(entry))) {
        device->doubts = DOUBTS;
        uplink_device_discard(receiver, device, entry,
                              "it has the check byte of a schema, but does not "
                              "decode; it may be foreign, or its firmware may "
                              "have another schema");
        return QRES_OK;
    }
    entry->order = ++device->order;
    result = result == QRES_OK ? uplink_place(receiver, device, entry)
                               : accept_parity(device, entry);
    if (result == QRES_OK) {
        result = uplink_assign_parity(receiver, device);
    }
    while (result == QRES_OK && device->needs_repair) {
        result = uplink_repair(receiver, device);
        result =
            result == QRES_OK ? uplink_place_held(receiver, device) : result;
    }
    return result;
}

/* ---- devices ------------------------------------------------------------ */

/* The index of the first device whose name is not less than `name`. */
static size_t find_device(const struct uplink_receiver *receiver,
                          struct qres_cell name) {
    size_t low = 0;

    for (size_t high = receiver->devices.count; low != high;) {
        size_t middle = low + (high - low) / 2;

        if (qres_cell_compare(receiver->devices.items[middle]->stats.device,
                              name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* A valid frame may replace a device that has never sent a row. */
static bool make_room(struct uplink_receiver *receiver,
                      const struct uplink_frame *frame) {
    const struct uplink_schema *schema =
        receiver->schemas[frame->bytes.text[0]];
    struct uplink_device *idle = NULL;

    if (receiver->devices.count < receiver->device_max) {
        return true;
    }
    for (size_t i = 0; i < receiver->devices.count; i++) {
        struct uplink_device *device = receiver->devices.items[i];

        if (device->stats.boots == 0 &&
            (idle == NULL ||
             device->stats.last_frame_ns < idle->stats.last_frame_ns)) {
            idle = device;
        }
    }
    if (idle == NULL || schema == NULL ||
        uplink_decode(schema, frame->bytes, &receiver->rows) != QRES_OK) {
        return false;
    }
    receiver->waiting_count -= waiting_count(idle);
    while (waiting_count(idle) + idle->lists[UPLINK_HELD].count != 0) {
        size_t kind = waiting_count(idle) != 0 ? UPLINK_WAITING : UPLINK_HELD;

        uplink_device_discard(receiver, idle,
                              uplink_list_take(&idle->lists[kind], 0),
                              "the limit on devices is reached, and this one "
                              "has never sent a row");
    }
    uplink_device_delete(receiver, find_device(receiver, idle->stats.device));
    return true;
}

int uplink_receiver_put(struct uplink_receiver *receiver,
                        const struct uplink_frame *frame) {
    const struct uplink_receiver_config *config = &receiver->config;
    size_t index = find_device(receiver, frame->device);
    struct uplink_device *device;
    struct uplink_entry *entry;

    if (frame->time_ns < 0 || frame->time_ns > UPLINK_TIME_MAX_NS) {
        config->discard(config->context, frame,
                        "its time of arrival is before 1970 or after 2191");
        return QRES_OK;
    }
    if (index != receiver->devices.count &&
        qres_cell_compare(receiver->devices.items[index]->stats.device,
                          frame->device) == 0) {
        device = receiver->devices.items[index];
    } else if (make_room(receiver, frame)) {
        device = uplink_device_create(
            receiver, find_device(receiver, frame->device), frame->device);
    } else {
        config->discard(config->context, frame,
                        "the limit on devices is reached");
        return QRES_OK;
    }
    entry = device != NULL ? uplink_entry_create(frame->bytes, frame->time_ns)
                           : NULL;
    if (entry == NULL) {
        return QRES_E_MEMORY;
    }
    device->stats.frames++;
    if (frame->time_ns > device->stats.last_frame_ns) {
        device->stats.last_frame_ns = frame->time_ns;
    }
    return accept_frame(receiver, device, entry);
}

int uplink_receiver_flush(struct uplink_receiver *receiver,
                          struct fault *fault) {
    int result = QRES_OK;

    for (size_t i = 0; i < receiver->devices.count; i++) {
        if (receiver->devices.items[i]->has_new_rows) {
            int code =
                uplink_store(receiver, receiver->devices.items[i], fault);

            result = result != QRES_OK ? result : code;
        }
    }
    return result;
}

size_t uplink_receiver_device_count(const struct uplink_receiver *receiver) {
    return receiver->devices.count;
}

struct uplink_device_stats
uplink_receiver_stats(const struct uplink_receiver *receiver, size_t index) {
    const struct uplink_device *device = receiver->devices.items[index];
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    const struct uplink_list *waiting = &device->lists[UPLINK_WAITING];
    struct uplink_device_stats stats = device->stats;

    for (size_t i = 0; i < placed->count; i++) {
        stats.lost_rows += placed->items[i]->gap;
    }
    stats.held_frames = device->lists[UPLINK_HELD].count;
    stats.waiting_frames = waiting->count;
    stats.waiting_check =
        waiting->count != 0 ? waiting->items[waiting->count - 1]->bytes[0] : 0;
    return stats;
}

/* ---- schemas ------------------------------------------------------------ */

/* Stored frames of a replaced schema remain only as bounds for timestamps. */
static int retire_frames(struct uplink_receiver *receiver,
                         struct uplink_device *device,
                         const bool is_changed[UPLINK_CHECK_COUNT]) {
    int result = QRES_OK;

    for (size_t kind = 0; kind < UPLINK_WAITING; kind++) {
        struct uplink_list *list = &device->lists[kind];

        for (size_t i = 0; i < list->count;) {
            struct uplink_entry *entry = list->items[i];

            if (!is_changed[entry->bytes[0]]) {
                i++;
            } else if (kind == UPLINK_PLACED) {
                entry->bytes[0] = 0;
            } else if (kind != UPLINK_HELD || uplink_has(entry, UPLINK_ECHO)) {
                uplink_list_delete(list, i, 1);
            } else if (wait_for_schema(receiver, device,
                                       uplink_list_take(list, i)) != QRES_OK) {
                result = QRES_E_MEMORY;
            }
        }
    }
    if (is_changed[device->wrong_check]) {
        device->wrong_check = 0;
    }
    return result;
}

static int release_frames(struct uplink_receiver *receiver,
                          struct uplink_device *device,
                          const bool is_changed[UPLINK_CHECK_COUNT]) {
    struct uplink_list *waiting = &device->lists[UPLINK_WAITING];
    bool are_all_known = waiting->count != 0;
    int result = QRES_OK;

    for (size_t i = 0; i < waiting->count; i++) {
        uint8_t check = waiting->items[i]->bytes[0];

        are_all_known &= is_changed[check] && receiver->schemas[check] != NULL;
    }
    if (are_all_known) { /* they were not foreign, unless they fail to decode */
        device->doubts = 0;
    }
    for (size_t i = 0, left = waiting->count; left != 0 && result == QRES_OK;
         left--) {
        uint8_t check = waiting->items[i]->bytes[0];

        if (is_changed[check] && receiver->schemas[check] != NULL) {
            struct uplink_entry *entry = uplink_list_take(waiting, i);

            entry->flags = UPLINK_RELEASED;
            receiver->waiting_count--;
            result = accept_frame(receiver, device, entry);
        } else {
            i++;
        }
    }
    return result;
}

static int parse_schemas(const char *const *texts, size_t count,
                         struct uplink_schema *schemas[UPLINK_CHECK_COUNT],
                         struct fault *fault) {
    int result = uplink_schema_check_all(texts, count, fault);

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct uplink_schema *schema = malloc(sizeof *schema);

        if (schema == NULL) {
            return fault_code(fault, QRES_E_MEMORY);
        }
        result = uplink_schema_parse(texts[i], schema, fault);
        free(schemas[schema->check]);
        schemas[schema->check] = schema;
    }
    return result;
}

int uplink_receiver_configure(struct uplink_receiver *receiver,
                              const char *const *schemas, size_t schema_count,
                              size_t device_max, struct fault *fault) {
    struct uplink_schema *others[UPLINK_CHECK_COUNT] = {0};
    bool is_changed[UPLINK_CHECK_COUNT] = {false};
    int result = parse_schemas(schemas, schema_count, others, fault);

    if (result != QRES_OK) {
        free_schemas(others);
        return result;
    }
    result = uplink_receiver_flush(receiver, fault);
    receiver->device_max = device_max != 0 ? device_max : UPLINK_DEVICE_COUNT;
    for (size_t check = 1; check < UPLINK_CHECK_COUNT; check++) {
        struct uplink_schema *old = receiver->schemas[check];

        is_changed[check] = old == NULL || others[check] == NULL
                                ? old != others[check]
                                : strcmp(old->text, others[check]->text) != 0;
        receiver->schemas[check] = others[check];
        free(old);
    }
    for (size_t i = 0; i < receiver->devices.count; i++) {
        struct uplink_device *device = receiver->devices.items[i];
        int retired = retire_frames(receiver, device, is_changed);

        if (release_frames(receiver, device, is_changed) != QRES_OK ||
            retired != QRES_OK) {
            result = fault_code(fault, QRES_E_MEMORY);
        }
    }
    return result;
}
