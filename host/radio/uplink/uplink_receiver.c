/*
 * uplink_receiver.c: passes each frame to its device, schema and stage.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.
 */
#include "radio_uplink_private.h"
#include "uplink_receiver.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOUBTS        64 /* after a frame that may be foreign */
#define NAME_KEPT_MAX (UPLINK_DEVICE_NAME_MAX - 17) /* before "@" and an EUI */

/* No frame of a device with rows after 2020 arrives before 2010. */
#define DATE_KNOWN_NS    (INT64_C(1577836800) * SERIES_SECOND_NS)
#define DATE_POSSIBLE_NS (INT64_C(1262304000) * SERIES_SECOND_NS)

#define PATIENCE_FRAMES     4
#define PATIENCE_MIN_NS     60e9
#define PATIENCE_GAP_MAX_NS 86400e9 /* of the time between two frames */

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
                          UPLINK_WAITING_LIMIT_TEXT);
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

/* The check byte of the schema that a frame is of, or tells of. */
static uint8_t check_of(const struct uplink_entry *entry) {
    uint32_t hash;

    return uplink_is_schema_frame(uplink_bytes(entry), &hash)
               ? uplink_check_byte(hash)
               : entry->bytes[0];
}

/*
 * The firmware has another schema with this check byte. Held frames may be its
 * first ones, so they wait too.
 */
static int wait_for_other_schema(struct uplink_receiver *receiver,
                                 struct uplink_device *device,
                                 struct uplink_entry *evidence) {
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    uint8_t check = check_of(evidence);
    int result = wait_for_schema(receiver, device, evidence);

    device->doubts = device->stats.boots != 0 ? DOUBTS : device->doubts;
    for (size_t i = 0; i < held->count && result == QRES_OK;) {
        const struct uplink_entry *entry = held->items[i];

        if (device->wrong_check == check && entry->bytes[0] == check &&
            !uplink_has(entry, UPLINK_MARKED | UPLINK_VERIFIED | UPLINK_ECHO)) {
            result =
                wait_for_schema(receiver, device, uplink_list_take(held, i));
        } else {
            i++;
        }
    }
    return result;
}

/* Firmware inverts bit 0 to confirm `:split`, and bit 1 if it cannot send. */
#define EXCESS_COLUMNS_BIT 2u

static bool is_hash_of(const struct uplink_schema *schema, uint32_t hash) {
    return schema != NULL &&
           ((schema->hash ^ hash) & ~EXCESS_COLUMNS_BIT) <= schema->splits;
}

static int accept_schema_frame(struct uplink_receiver *receiver,
                               struct uplink_device *device,
                               struct uplink_entry *entry, uint32_t hash) {
    uint8_t check = uplink_check_byte(hash);
    const struct uplink_schema *schema = receiver->schemas[check];
    bool has_excess;

    if (!is_hash_of(schema, hash)) {
        device->wrong_check = schema != NULL ? check : device->wrong_check;
        return wait_for_other_schema(receiver, device, entry);
    }
    device->wrong_check =
        device->wrong_check != check ? device->wrong_check : 0;
    has_excess = ((schema->hash ^ hash) & EXCESS_COLUMNS_BIT) != 0;
    if (has_excess && !device->stats.has_excess_columns) {
        uplink_notice_excess_columns(receiver, device);
    }
    device->stats.has_excess_columns = has_excess;
    device->announced_check = has_excess ? 0 : check;
    free(entry);
    return QRES_OK;
}

/* Repairs what the newly placed frames allow, and places what that allows. */
static int repair(struct uplink_receiver *receiver,
                  struct uplink_device *device) {
    int result = uplink_assign_parity(receiver, device);

    while (result == QRES_OK && device->needs_repair) {
        RETURN_IF_ERROR(uplink_repair(receiver, device));
        result = uplink_place_held(receiver, device, false);
    }
    return result;
}

static int accept_frame(struct uplink_receiver *receiver,
                        struct uplink_device *device,
                        struct uplink_entry *entry) {
    uint8_t check = entry->bytes[0];
    const struct uplink_schema *schema = receiver->schemas[check];
    uint32_t hash;
    int result;

    if (uplink_is_schema_frame(uplink_bytes(entry), &hash)) {
        return accept_schema_frame(receiver, device, entry, hash);
    }
    result = schema != NULL
                 ? uplink_entry_decode(entry, schema, &receiver->rows)
                 : QRES_E_FOUND;
    if (result == QRES_E_CHECKSUM) {
        device->wrong_check = check;
    } else if (result == QRES_OK && uplink_has(entry, UPLINK_MARKED) &&
               device->wrong_check == check) {
        device->wrong_check = 0;
    }
    if (schema == NULL || device->wrong_check == check) {
        return wait_for_other_schema(receiver, device, entry);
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
    if (result == QRES_OK) {
        entry->flags |= device->announced_check == check ? UPLINK_VERIFIED : 0;
        device->announced_check = 0;
    }
    if (result == QRES_OK && uplink_has(entry, UPLINK_MARKED)) {
        device->stats.has_excess_columns = false;
    }
    RETURN_IF_ERROR(result == QRES_OK ? uplink_place(receiver, device, entry)
                                      : accept_parity(device, entry));
    RETURN_IF_ERROR(repair(receiver, device));
    if (!device->has_legacy_frames) {
        uplink_store(receiver, device, UPLINK_ON_EVIDENCE);
    }
    return QRES_OK;
}

static int accept_packet(struct uplink_receiver *receiver,
                         struct uplink_device *device,
                         struct uplink_entry *entry) {
    if (uplink_is_piece(uplink_bytes(entry))) {
        RETURN_IF_ERROR(uplink_join_piece(device, entry, &entry));
    }
    return entry != NULL ? accept_frame(receiver, device, entry) : QRES_OK;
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

/* Returns NULL if there is none with this name. */
static struct uplink_device *lookup(const struct uplink_receiver *receiver,
                                    struct qres_cell name) {
    size_t index = find_device(receiver, name);

    return index != receiver->devices.count &&
                   qres_cell_same(receiver->devices.items[index]->stats.device,
                                  name)
               ? receiver->devices.items[index]
               : NULL;
}

static bool are_different(struct uplink_identity a, struct uplink_identity b) {
    if (a.eui != 0 && b.eui != 0) {
        return a.eui != b.eui;
    }
    return a.application != 0 && b.application != 0 &&
           a.application != b.application;
}

/* The first device with a name keeps it, and the others get a suffix. */
static struct qres_cell resolve_name(const struct uplink_receiver *receiver,
                                     const struct uplink_frame *frame,
                                     char room[UPLINK_DEVICE_NAME_MAX + 1]) {
    const struct uplink_identity *identity = &frame->identity;
    const struct uplink_device *first = lookup(receiver, frame->device);
    int size = (int)frame->device.size;

    if (identity->eui == 0 && identity->application == 0) {
        return frame->device;
    }
    (void)snprintf(room, UPLINK_DEVICE_NAME_MAX + 1, "%.*s@%016" PRIX64,
                   size < NAME_KEPT_MAX ? size : NAME_KEPT_MAX,
                   (const char *)frame->device.text,
                   identity->eui != 0 ? identity->eui : identity->application);
    return lookup(receiver, qres_cell_of(room)) != NULL ||
                   (first != NULL && are_different(first->identity, *identity))
               ? qres_cell_of(room)
               : frame->device;
}

/* A sensor may send nothing but pieces, so the first of a frame counts too. */
static bool is_valid(struct uplink_receiver *receiver,
                     struct qres_cell packet) {
    const struct uplink_schema *schema = receiver->schemas[packet.text[0]];

    if (schema != NULL) {
        return uplink_decode(schema, packet, &receiver->rows) == QRES_OK;
    }
    return receiver->schemas[uplink_piece_check(packet)] != NULL;
}

/* A valid frame may replace a device that has never sent a row. */
static bool make_room(struct uplink_receiver *receiver,
                      const struct uplink_frame *frame) {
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
    if (idle == NULL || !is_valid(receiver, frame->bytes)) {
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

static int put_entry(struct uplink_receiver *receiver,
                     struct uplink_device *device,
                     const struct uplink_frame *frame) {
    struct uplink_entry *entry =
        uplink_entry_create(frame->bytes, frame->time_ns);
    int result;

    if (entry == NULL) {
        return QRES_E_MEMORY;
    }
    device->stats.frames++;
    device->silent_since_ms = 0;
    device->has_legacy_frames |= frame->stamp == UPLINK_STAMP_LEGACY;
    entry->flags = frame->stamp == UPLINK_STAMP_READER ? UPLINK_UNSTAMPED : 0;
    if (frame->time_ns > device->stats.last_frame_ns) {
        device->stats.last_frame_ns = frame->time_ns;
    } else if (frame->time_ns < DATE_POSSIBLE_NS &&
               device->stats.last_frame_ns > DATE_KNOWN_NS &&
               frame->stamp != UPLINK_STAMP_LEGACY) {
        entry->arrival_ns = device->stats.last_frame_ns;
        entry->flags |= UPLINK_MISDATED;
    }
    result = accept_packet(receiver, device, entry);
    if (!device->has_legacy_frames) {
        uplink_forget(receiver, device);
    }
    return result;
}

int uplink_receiver_put(struct uplink_receiver *receiver,
                        const struct uplink_frame *frame) {
    const struct uplink_receiver_config *config = &receiver->config;
    char name[UPLINK_DEVICE_NAME_MAX + 1];
    struct uplink_frame named = *frame;
    const struct uplink_device *first;
    struct uplink_device *device;
    bool is_new;

    named.device = resolve_name(receiver, frame, name);
    if (named.time_ns < 0 || named.time_ns > UPLINK_TIME_MAX_NS) {
        config->discard(config->context, &named,
                        "its time of arrival is before 1970 or after 2191");
        return QRES_OK;
    }
    device = lookup(receiver, named.device);
    is_new = device == NULL;
    if (is_new && !make_room(receiver, &named)) {
        config->discard(config->context, &named, UPLINK_DEVICE_LIMIT_TEXT);
        return QRES_OK;
    }
    if (is_new) {
        device = uplink_device_create(
            receiver, find_device(receiver, named.device), named.device);
    }
    if (device == NULL) {
        return QRES_E_MEMORY;
    }
    if (named.identity.eui != 0) {
        device->identity.eui = named.identity.eui;
    }
    if (named.identity.application != 0) {
        device->identity.application = named.identity.application;
    }
    first = is_new ? lookup(receiver, frame->device) : NULL;
    if (first != NULL && first != device) {
        uplink_notice_namesake(receiver, device, first);
    }
    return put_entry(receiver, device, &named);
}

/* ---- the end of a wait -------------------------------------------------- */

static void flush_device(struct uplink_receiver *receiver,
                         struct uplink_device *device,
                         enum uplink_urgency urgency) {
    if (device->has_new_rows || urgency != UPLINK_AT_FLUSH) {
        uplink_store(receiver, device,
                     device->has_legacy_frames ? UPLINK_AT_ONCE : urgency);
        uplink_forget(receiver, device);
    }
    device->has_new_rows = device->has_legacy_frames = false;
}

static int flush_all(struct uplink_receiver *receiver,
                     enum uplink_urgency urgency, struct fault *fault) {
    struct fault own;

    for (size_t i = 0; i < receiver->devices.count; i++) {
        flush_device(receiver, receiver->devices.items[i], urgency);
    }
    own = receiver->row_fault;
    receiver->row_fault = (struct fault){0};
    if (fault->result == QRES_OK) {
        *fault = own;
    }
    return own.result;
}

int uplink_receiver_flush(struct uplink_receiver *receiver,
                          struct fault *fault) {
    return flush_all(receiver, UPLINK_AT_FLUSH, fault);
}

int uplink_receiver_end(struct uplink_receiver *receiver, struct fault *fault) {
    return flush_all(receiver, UPLINK_AT_END, fault);
}

int uplink_receiver_settle(struct uplink_receiver *receiver,
                           struct qres_cell name) {
    for (size_t i = 0; i < receiver->devices.count; i++) {
        struct uplink_device *device = receiver->devices.items[i];

        if (name.size != 0 && !qres_cell_same(device->stats.device, name)) {
            continue;
        }
        RETURN_IF_ERROR(uplink_place_held(receiver, device, true));
        RETURN_IF_ERROR(repair(receiver, device));
        flush_device(receiver, device, UPLINK_AT_ONCE);
    }
    return QRES_OK;
}

static size_t count_held(const struct uplink_device *device) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    size_t count = device->lists[UPLINK_HELD].count;

    for (size_t i = 0; i < placed->count; i++) {
        count += !uplink_has(placed->items[i], UPLINK_STORED);
    }
    return count;
}

/* The longest that one of its latest frames took to fill, or to follow. */
static double find_frame_duration_ns(const struct uplink_receiver *receiver,
                                     const struct uplink_device *device) {
    const struct uplink_entry *before = NULL;
    double longest_ns = 0;

    for (size_t kind = UPLINK_PLACED; kind <= UPLINK_HELD; kind++) {
        const struct uplink_list *list = &device->lists[kind];

        for (size_t i = list->count > PATIENCE_FRAMES
                            ? list->count - PATIENCE_FRAMES
                            : 0;
             i < list->count; before = list->items[i++]) {
            const struct uplink_entry *entry = list->items[i];
            const struct uplink_schema *schema =
                receiver->schemas[entry->bytes[0]];
            double period_ns =
                fmax((double)device->stats.period_ns,
                     schema != NULL ? (double)schema->period_ns : 0);

            longest_ns = fmax(longest_ns, entry->count * period_ns);
            if (before != NULL) {
                longest_ns =
                    fmax(longest_ns,
                         fmin((double)(entry->arrival_ns - before->arrival_ns),
                              PATIENCE_GAP_MAX_NS));
            }
        }
    }
    return longest_ns;
}

bool uplink_receiver_is_overdue(struct uplink_receiver *receiver, size_t index,
                                uint64_t now_ms) {
    struct uplink_device *device = receiver->devices.items[index];

    if (device->silent_since_ms == 0) {
        device->silent_since_ms = count_held(device) != 0 ? now_ms : UINT64_MAX;
    }
    if (device->silent_since_ms >= now_ms ||
        1e6 * (double)(now_ms - device->silent_since_ms) <
            fmax(PATIENCE_MIN_NS,
                 PATIENCE_FRAMES * find_frame_duration_ns(receiver, device))) {
        return false;
    }
    device->silent_since_ms = UINT64_MAX;
    return true;
}

/* ---- statistics --------------------------------------------------------- */

size_t uplink_receiver_device_count(const struct uplink_receiver *receiver) {
    return receiver->devices.count;
}

static uint8_t count_unknown_run(const struct uplink_device *device) {
    const struct uplink_list *waiting = &device->lists[UPLINK_WAITING];
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    int64_t known_ns =
        placed->count != 0 ? placed->items[placed->count - 1]->arrival_ns : -1;
    uint8_t run = 0;

    while (run < UPLINK_UNKNOWN_RUN && run < waiting->count &&
           waiting->items[waiting->count - 1 - run]->arrival_ns > known_ns) {
        run++;
    }
    return run;
}

struct uplink_device_stats
uplink_receiver_stats(const struct uplink_receiver *receiver, size_t index) {
    const struct uplink_device *device = receiver->devices.items[index];
    const struct uplink_list *waiting = &device->lists[UPLINK_WAITING];
    struct uplink_device_stats stats = device->stats;

    stats.lost_rows = uplink_device_lost_rows(device);
    stats.piece_count = device->lists[UPLINK_PIECES].count;
    stats.held_frames = count_held(device);
    stats.waiting_frames = waiting->count;
    stats.unknown_run = count_unknown_run(device);
    stats.waiting_check =
        waiting->count != 0 ? check_of(waiting->items[waiting->count - 1]) : 0;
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
    if (is_changed[device->announced_check]) {
        device->announced_check = 0;
    }
    if (is_changed[device->wrong_check]) {
        device->wrong_check = 0;
    }
    return result;
}

static bool is_known_hash(const struct uplink_receiver *receiver,
                          const struct uplink_entry *entry) {
    uint32_t hash;

    return uplink_is_schema_frame(uplink_bytes(entry), &hash) &&
           is_hash_of(receiver->schemas[uplink_check_byte(hash)], hash);
}

static int release_frames(struct uplink_receiver *receiver,
                          struct uplink_device *device,
                          const bool is_changed[UPLINK_CHECK_COUNT]) {
    struct uplink_list *waiting = &device->lists[UPLINK_WAITING];
    bool are_all_known = waiting->count != 0;
    int result = QRES_OK;

    for (size_t i = 0; i < waiting->count; i++) {
        uint8_t check = check_of(waiting->items[i]);

        are_all_known &=
            uplink_is_piece(uplink_bytes(waiting->items[i])) ||
            (is_changed[check] && receiver->schemas[check] != NULL);
    }
    if (are_all_known) { /* they were not foreign, unless they fail to decode */
        device->doubts = 0;
    }
    /* All move, so that joined frames which wait again keep their order. */
    for (size_t left = waiting->count; left != 0 && result == QRES_OK; left--) {
        struct uplink_entry *entry = uplink_list_take(waiting, 0);
        uint8_t check = check_of(entry);

        receiver->waiting_count--;
        /* Earlier releases let schema frames and pieces wait. */
        if (uplink_is_piece(uplink_bytes(entry)) ||
            is_known_hash(receiver, entry) ||
            (receiver->schemas[check] != NULL && is_changed[check])) {
            entry->flags &= UPLINK_UNSTAMPED | UPLINK_MISDATED |
                            UPLINK_COUNTED | UPLINK_JOINED;
            entry->flags |= UPLINK_RELEASED;
            result = accept_packet(receiver, device, entry);
        } else {
            result = wait_for_schema(receiver, device, entry);
        }
    }
    return result;
}

/* Frames cannot wait for their times beyond the life of their schema. */
static void store_before_change(struct uplink_receiver *receiver,
                                const bool is_changed[UPLINK_CHECK_COUNT]) {
    for (size_t i = 0; i < receiver->devices.count; i++) {
        struct uplink_device *device = receiver->devices.items[i];
        const struct uplink_list *placed = &device->lists[UPLINK_PLACED];

        for (size_t k = 0; k < placed->count; k++) {
            if (is_changed[placed->items[k]->bytes[0]] &&
                !uplink_has(placed->items[k], UPLINK_STORED)) {
                uplink_store(receiver, device, UPLINK_AT_ONCE);
            }
        }
    }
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
    for (size_t check = 1; check < UPLINK_CHECK_COUNT; check++) {
        const struct uplink_schema *old = receiver->schemas[check];

        is_changed[check] = old == NULL || others[check] == NULL
                                ? old != others[check]
                                : strcmp(old->text, others[check]->text) != 0;
    }
    store_before_change(receiver, is_changed);
    result = uplink_receiver_flush(receiver, fault);
    receiver->device_max = device_max != 0 ? device_max : UPLINK_DEVICE_COUNT;
    free_schemas(receiver->schemas);
    memcpy(receiver->schemas, others, sizeof others);
    for (size_t i = 0; i < receiver->devices.count; i++) {
        struct uplink_device *device = receiver->devices.items[i];
        int retired = retire_frames(receiver, device, is_changed);

        if (release_frames(receiver, device, is_changed) != QRES_OK ||
            retired != QRES_OK) {
            result = fault_code(fault, QRES_E_MEMORY);
        }
        uplink_forget(receiver, device);
        device->silent_since_ms = 0;
    }
    return result;
}
