/*
 * uplink_device.c: the memory of frames, their lists and devices.
 *
 * Module: protocol/frames.
 */
#include "uplink_device.h"

#include <stdlib.h>
#include <string.h>

#define ENTRY_POINTER_SIZE  sizeof(struct uplink_entry *)
#define DEVICE_POINTER_SIZE sizeof(struct uplink_device *)
#define LIST_CAPACITY_MIN   4

struct uplink_entry *uplink_entry_create(struct qres_cell bytes,
                                         int64_t arrival_ns) {
    struct uplink_entry *entry = calloc(1, sizeof *entry + bytes.size);

    QRES_ASSERT(bytes.size >= 1 && bytes.size <= UPLINK_FRAME_MAX);
    if (entry != NULL) {
        entry->arrival_ns = arrival_ns;
        entry->size = (uint8_t)bytes.size;
        memcpy(entry->bytes, bytes.text, bytes.size);
    }
    return entry;
}

int uplink_entry_decode(struct uplink_entry *entry,
                        const struct uplink_schema *schema,
                        struct uplink_rows *rows) {
    int result = uplink_decode(schema, uplink_bytes(entry), rows);

    if (result == QRES_OK) {
        entry->number = rows->number;
        entry->number_bits = (uint8_t)rows->number_bits;
        entry->age = (uint16_t)rows->age;
        entry->count = (uint8_t)rows->count;
        entry->flags |= rows->number_bits == 32 ? UPLINK_MARKED : 0;
    }
    return result;
}

/* ---- lists -------------------------------------------------------------- */

static bool resize(struct uplink_list *list, size_t capacity) {
    struct uplink_entry **items =
        realloc(list->items, capacity * ENTRY_POINTER_SIZE);

    if (items != NULL) {
        list->items = items;
        list->capacity = capacity;
    }
    return items != NULL;
}

int uplink_list_insert(struct uplink_list *list, size_t index,
                       struct uplink_entry *entry) {
    QRES_ASSERT(index <= list->count);
    if (list->count == list->capacity &&
        !resize(list, LIST_CAPACITY_MIN + list->count * 3 / 2)) {
        free(entry);
        return QRES_E_MEMORY;
    }
    memmove(list->items + index + 1, list->items + index,
            (list->count++ - index) * ENTRY_POINTER_SIZE);
    list->items[index] = entry;
    return QRES_OK;
}

int uplink_list_append(struct uplink_list *list, struct uplink_entry *entry) {
    return uplink_list_insert(list, list->count, entry);
}

static void close_up(struct uplink_list *list, size_t index, size_t count) {
    QRES_ASSERT(index + count <= list->count);
    list->count -= count;
    memmove(list->items + index, list->items + index + count,
            (list->count - index) * ENTRY_POINTER_SIZE);
    if (list->capacity > 4 * (list->count + LIST_CAPACITY_MIN)) {
        (void)resize(list, list->count + LIST_CAPACITY_MIN);
    }
}

struct uplink_entry *uplink_list_take(struct uplink_list *list, size_t index) {
    struct uplink_entry *entry = list->items[index];

    close_up(list, index, 1);
    return entry;
}

void uplink_list_delete(struct uplink_list *list, size_t index, size_t count) {
    for (size_t i = index; i < index + count; i++) {
        free(list->items[i]);
    }
    if (count != 0) {
        close_up(list, index, count);
    }
}

const struct uplink_entry *uplink_list_twin(const struct uplink_list *list,
                                            const struct uplink_entry *entry) {
    for (size_t i = list->count; i-- != 0;) {
        if (list->items[i]->size == entry->size &&
            memcmp(list->items[i]->bytes, entry->bytes, entry->size) == 0) {
            return list->items[i];
        }
    }
    return NULL;
}

/* ---- devices ------------------------------------------------------------ */

struct uplink_device *uplink_device_create(struct uplink_receiver *receiver,
                                           size_t index,
                                           struct qres_cell name) {
    struct uplink_device **devices = realloc(
        receiver->devices, (receiver->device_count + 1) * DEVICE_POINTER_SIZE);
    struct uplink_device *device;

    QRES_ASSERT(name.size >= 1 && name.size <= UPLINK_DEVICE_NAME_MAX);
    if (devices == NULL) {
        return NULL;
    }
    receiver->devices = devices;
    device = calloc(1, sizeof *device);
    if (device != NULL) {
        memcpy(device->name, name.text, name.size);
        device->stats.device = (struct qres_cell){device->name, name.size};
        memmove(devices + index + 1, devices + index,
                (receiver->device_count++ - index) * DEVICE_POINTER_SIZE);
        devices[index] = device;
    }
    return device;
}

void uplink_device_delete(struct uplink_receiver *receiver, size_t index) {
    struct uplink_device *device = receiver->devices[index];

    receiver->waiting_count -= device->lists[UPLINK_WAITING].count;
    for (size_t kind = 0; kind < UPLINK_LIST_COUNT; kind++) {
        uplink_list_delete(&device->lists[kind], 0, device->lists[kind].count);
        free(device->lists[kind].items);
    }
    free(device);
    memmove(receiver->devices + index, receiver->devices + index + 1,
            (--receiver->device_count - index) * DEVICE_POINTER_SIZE);
}

void uplink_device_discard(const struct uplink_receiver *receiver,
                           struct uplink_device *device,
                           struct uplink_entry *entry, const char *reason) {
    struct uplink_frame frame = {device->stats.device, uplink_bytes(entry),
                                 entry->arrival_ns};

    if (uplink_has(entry, UPLINK_ECHO)) {
        device->stats.duplicate_frames++;
    } else {
        device->stats.discarded_frames++;
        receiver->config.discard(receiver->config.context, &frame, reason);
    }
    free(entry);
}
