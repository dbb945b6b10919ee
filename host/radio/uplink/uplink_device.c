/*
 * uplink_device.c: the memory of frames, their lists and devices.
 *
 * Module: radio/uplink.
 */
#include "radio_uplink_private.h"

#include <stdlib.h>
#include <string.h>

#define LIST_CAPACITY_MIN 4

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
    struct uplink_row_times times;

    if (result == QRES_OK) {
        entry->number = rows->number;
        entry->number_bits = (uint8_t)rows->number_bits;
        entry->age = (uint16_t)rows->age;
        entry->count = (uint8_t)rows->count;
        entry->flags |= rows->number_bits == 32 ? UPLINK_MARKED : 0;
        if (rows->number_bits != 32 || entry->dropped > rows->number) {
            entry->dropped = 0; /* no sender writes such a report */
            entry->flags &= (uint16_t)~UPLINK_COUNTED;
        } else if (schema->splits && rows->number == 0) {
            entry->flags |= UPLINK_COUNTED;
        }
    }
    if (result == QRES_OK &&
        uplink_row_times_from_clock(entry, schema, rows, &times)) {
        entry->flags |= UPLINK_CLOCKED;
        entry->first_ns = times.times_ns[0];
        entry->last_ns = times.times_ns[entry->count - 1];
    }
    return result;
}

/* ---- lists -------------------------------------------------------------- */

int uplink_list_insert(struct uplink_list *list, size_t index,
                       struct uplink_entry *entry) {
    QRES_ASSERT(index <= list->count);
    if (ARRAY_INSERT(list, index, entry) != QRES_OK) {
        free(entry);
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

int uplink_list_append(struct uplink_list *list, struct uplink_entry *entry) {
    return uplink_list_insert(list, list->count, entry);
}

static void close_up(struct uplink_list *list, size_t index, size_t count) {
    QRES_ASSERT(index + count <= list->count);
    ARRAY_REMOVE(list, index, count);
    if (list->capacity > 4 * (list->count + LIST_CAPACITY_MIN)) {
        size_t capacity = list->count + LIST_CAPACITY_MIN;
        void *items = realloc(list->items, capacity * ARRAY_ITEM_SIZE(list));

        if (items != NULL) {
            list->items = items;
            list->capacity = capacity;
        }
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
    struct uplink_device *device = calloc(1, sizeof *device);

    QRES_ASSERT(name.size >= 1 && name.size <= UPLINK_DEVICE_NAME_MAX);
    if (device == NULL ||
        ARRAY_INSERT(&receiver->devices, index, device) != QRES_OK) {
        free(device);
        return NULL;
    }
    memcpy(device->name, name.text, name.size);
    device->stats.device = (struct qres_cell){device->name, name.size};
    return device;
}

void uplink_device_delete(struct uplink_receiver *receiver, size_t index) {
    struct uplink_device *device = receiver->devices.items[index];

    receiver->waiting_count -= device->lists[UPLINK_WAITING].count;
    for (size_t kind = 0; kind < UPLINK_LIST_COUNT; kind++) {
        uplink_list_delete(&device->lists[kind], 0, device->lists[kind].count);
        free(device->lists[kind].items);
    }
    free(device);
    ARRAY_REMOVE(&receiver->devices, index, 1);
}

uint64_t uplink_device_lost_rows(const struct uplink_device *device) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    uint64_t rows = device->stats.lost_rows;

    for (size_t i = 0; i < placed->count; i++) {
        if (uplink_has(placed->items[i], UPLINK_STORED)) {
            rows += placed->items[i]->gap;
        }
    }
    return rows > device->excused_rows ? rows - device->excused_rows : 0;
}

void uplink_device_discard(const struct uplink_receiver *receiver,
                           struct uplink_device *device,
                           struct uplink_entry *entry, const char *reason) {
    struct uplink_frame frame = {.device = device->stats.device,
                                 .bytes = uplink_bytes(entry),
                                 .time_ns = entry->arrival_ns};

    if (uplink_has(entry, UPLINK_ECHO)) {
        device->stats.duplicate_frames++;
    } else {
        device->stats.discarded_frames++;
        receiver->config.discard(receiver->config.context, &frame, reason);
    }
    free(entry);
}
