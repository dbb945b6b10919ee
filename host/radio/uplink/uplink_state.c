/*
 * uplink_state.c: saves and restores the state of a receiver.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.7. The same functions do
 * both, so that the two directions cannot differ.
 */
#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"
#include "radio_uplink_private.h"

#define VERSION        3
#define POSITION_MAX   (INT64_C(1) << 60)
#define TIMESTAMP_MAX  (INT64_MAX / 8 * 7)
#define FLAGS_MAX      (2 * UPLINK_JOINED - 1)
#define LIST_COUNT_MAX (1 << 24)

struct transfer {
    struct qres_buffer *out; /* NULL when restoring */
    struct qres_reader in;
    int64_t version;
    int result;
};

static void fail(struct transfer *transfer, int result) {
    if (transfer->result == QRES_OK) {
        transfer->result = result;
    }
}

/* Returns the value that was written or read; `least` after an error. */
static int64_t integer(struct transfer *transfer, int64_t value, int64_t least,
                       int64_t most) {
    if (transfer->out != NULL) {
        fail(transfer, qres_buffer_varint(transfer->out, qres_zigzag(value)));
        return value;
    }
    value = qres_unzigzag(qres_reader_varint(&transfer->in));
    if (transfer->in.error != 0 || value < least || value > most) {
        fail(transfer, QRES_E_DATA);
    }
    return transfer->result == QRES_OK ? value : least;
}

static uint64_t natural(struct transfer *transfer, uint64_t value,
                        int64_t most) {
    return (uint64_t)integer(transfer, (int64_t)value, 0, most);
}

static struct qres_cell text(struct transfer *transfer, struct qres_cell value,
                             int64_t most) {
    value.size = (size_t)integer(transfer, (int64_t)value.size, 1, most);
    if (transfer->out != NULL) {
        fail(transfer, qres_buffer_put(transfer->out, value.text, value.size));
    } else {
        value.text = qres_reader_bytes(&transfer->in, value.size);
        fail(transfer, value.text != NULL ? QRES_OK : QRES_E_DATA);
    }
    return value;
}

static void transfer_timeline(struct transfer *io,
                              struct uplink_timeline *timeline) {
    timeline->row = integer(io, timeline->row, -POSITION_MAX, POSITION_MAX);
    timeline->time_ns = integer(io, timeline->time_ns, 0, TIMESTAMP_MAX);
    timeline->period_ns = integer(io, timeline->period_ns, 0, POSITION_MAX);
    timeline->wander_ppm = (uint32_t)natural(
        io, timeline->wander_ppm, (int64_t)(1e6 * UPLINK_WANDER_MAX) + 1);
}

static void transfer_entry(struct transfer *io, struct uplink_entry *entry) {
    entry->arrival_ns = integer(io, entry->arrival_ns, 0, UPLINK_TIME_MAX_NS);
    entry->order = integer(io, entry->order, 0, POSITION_MAX);
    entry->row = integer(io, entry->row, -POSITION_MAX, POSITION_MAX);
    entry->slot = integer(io, entry->slot, 0, POSITION_MAX);
    entry->first_ns = integer(io, entry->first_ns, 0, TIMESTAMP_MAX);
    entry->last_ns = integer(io, entry->last_ns, 0, TIMESTAMP_MAX);
    entry->boot = (uint32_t)natural(io, entry->boot, UINT32_MAX);
    entry->gap = (uint32_t)natural(io, entry->gap, UINT32_MAX);
    entry->number = (uint32_t)natural(io, entry->number, UINT32_MAX);
    entry->number_bits = (uint8_t)natural(io, entry->number_bits, 32);
    entry->age = (uint16_t)natural(io, entry->age, UINT16_MAX);
    entry->count = (uint8_t)natural(io, entry->count, UPLINK_ROW_COUNT_MAX);
    entry->flags = (uint16_t)natural(io, entry->flags, FLAGS_MAX);
    if (io->version >= 2) {
        entry->uncertainty_ns =
            integer(io, entry->uncertainty_ns, 0, UPLINK_TIME_MAX_NS);
        transfer_timeline(io, &entry->timeline);
    }
    if (io->version >= 3) {
        entry->dropped = (uint32_t)natural(io, entry->dropped, UINT32_MAX);
    }
}

/* What version 2 adds. */
static void transfer_reports(struct transfer *io,
                             struct uplink_device *device) {
    struct uplink_device_stats *stats = &device->stats;
    struct uplink_doubt *doubt = &stats->last_doubt;
    uint64_t *counts[] = {&stats->doubtful_rows, &stats->period_changes,
                          &doubt->row_count, &device->jump.certain_rows};
    int64_t *times_ns[] = {&doubt->first_ns,
                           &doubt->last_ns,
                           &doubt->uncertainty_ns,
                           &stats->period_ns,
                           &device->reported_period_ns,
                           &device->jump.time_ns};

    device->identity.eui = (uint64_t)integer(io, (int64_t)device->identity.eui,
                                             INT64_MIN, INT64_MAX);
    device->identity.application =
        (uint32_t)natural(io, device->identity.application, UINT32_MAX);
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        *counts[i] = natural(io, *counts[i], INT64_MAX);
    }
    for (size_t i = 0; i < sizeof times_ns / sizeof *times_ns; i++) {
        *times_ns[i] = integer(io, *times_ns[i], 0, TIMESTAMP_MAX);
    }
    device->jump.shift_ns = integer(io, device->jump.shift_ns,
                                    -UPLINK_TIME_MAX_NS, UPLINK_TIME_MAX_NS);
    device->announced_check =
        (uint8_t)natural(io, device->announced_check, UINT8_MAX);
    stats->is_unverified = natural(io, stats->is_unverified, 1) != 0;
    device->lacks_clock = natural(io, device->lacks_clock, 1) != 0;
}

static void transfer_device(struct transfer *io, struct uplink_device *device) {
    struct uplink_device_stats *stats = &device->stats;
    uint64_t *counts[] = {&stats->frames,
                          &stats->duplicate_frames,
                          &stats->discarded_frames,
                          &stats->received_rows,
                          &stats->repaired_rows,
                          &stats->lost_rows,
                          &stats->boots};

    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        *counts[i] = natural(io, *counts[i], INT64_MAX);
    }
    stats->last_frame_ns =
        integer(io, stats->last_frame_ns, 0, UPLINK_TIME_MAX_NS);
    device->order = integer(io, device->order, 0, POSITION_MAX);
    device->latest_ns = integer(io, device->latest_ns, 0, TIMESTAMP_MAX);
    device->doubts = (uint8_t)natural(io, device->doubts, UINT8_MAX);
    device->wrong_check = (uint8_t)natural(io, device->wrong_check, UINT8_MAX);
    device->has_forgotten = natural(io, device->has_forgotten, 1) != 0;
    if (io->version >= 2) {
        transfer_reports(io, device);
    }
    if (io->version >= 3) {
        stats->dropped_rows = natural(io, stats->dropped_rows, INT64_MAX);
        device->excused_rows = natural(io, device->excused_rows, INT64_MAX);
        stats->last_drop_ns =
            integer(io, stats->last_drop_ns, 0, UPLINK_TIME_MAX_NS);
        device->piece_position =
            integer(io, device->piece_position, -POSITION_MAX, POSITION_MAX);
        stats->has_excess_columns =
            natural(io, stats->has_excess_columns ? 2 : 0, 2) == 2;
        stats->last_slow_ns =
            integer(io, stats->last_slow_ns, 0, UPLINK_TIME_MAX_NS);
    }
}

static size_t count_lists(const struct transfer *io) {
    return io->version >= 3 ? UPLINK_LIST_COUNT : UPLINK_PIECES;
}

/* ---- saving ------------------------------------------------------------- */

static void save_device(struct transfer *io, struct uplink_device device) {
    (void)text(io, device.stats.device, UPLINK_DEVICE_NAME_MAX);
    transfer_device(io, &device);
    for (size_t kind = 0; kind < count_lists(io); kind++) {
        const struct uplink_list *list = &device.lists[kind];

        (void)natural(io, list->count, LIST_COUNT_MAX);
        for (size_t i = 0; i < list->count; i++) {
            (void)text(io, uplink_bytes(list->items[i]), UPLINK_FRAME_MAX);
            transfer_entry(io, list->items[i]);
        }
    }
}

int uplink_receiver_save(const struct uplink_receiver *receiver,
                         struct qres_buffer *out) {
    struct transfer io = {.out = out, .version = VERSION};
    size_t count = 0;

    for (size_t check = 0; check < UPLINK_CHECK_COUNT; check++) {
        count += receiver->schemas[check] != NULL;
    }
    (void)integer(&io, io.version, 1, VERSION);
    (void)natural(&io, receiver->device_max, INT32_MAX);
    (void)natural(&io, count, UPLINK_CHECK_COUNT);
    for (size_t check = 0; check < UPLINK_CHECK_COUNT; check++) {
        const struct uplink_schema *schema = receiver->schemas[check];

        if (schema != NULL) {
            (void)text(&io,
                       (struct qres_cell){(const uint8_t *)schema->text,
                                          strlen(schema->text) + 1},
                       UPLINK_SCHEMA_MAX + 1);
        }
    }
    (void)natural(&io, receiver->devices.count, INT32_MAX);
    for (size_t i = 0; i < receiver->devices.count; i++) {
        save_device(&io, *receiver->devices.items[i]);
    }
    return io.result;
}

/* ---- restoring ---------------------------------------------------------- */

/* What the stages rely on, so that a damaged state cannot derail them. */
static bool is_consistent(struct uplink_receiver *receiver,
                          const struct uplink_list *list, size_t kind,
                          const struct uplink_entry *entry) {
    const struct uplink_schema *schema = receiver->schemas[entry->bytes[0]];
    const struct uplink_entry *last =
        list->count != 0 ? list->items[list->count - 1] : NULL;

    if (kind == UPLINK_WAITING) {
        return true;
    }
    if (kind == UPLINK_PIECES) {
        return uplink_is_piece(uplink_bytes(entry));
    }
    if (kind == UPLINK_LOOSE || kind == UPLINK_SUMS) {
        return schema != NULL && uplink_is_parity(schema, uplink_bytes(entry));
    }
    if (kind == UPLINK_PLACED && last != NULL && last->boot == entry->boot &&
        (last->bytes[0] != entry->bytes[0] ||
         uplink_end_row(last) + entry->gap != entry->row)) {
        return false;
    }
    if (schema == NULL) {
        return kind == UPLINK_PLACED && entry->bytes[0] == 0 &&
               entry->count != 0 && uplink_has(entry, UPLINK_STORED);
    }
    return uplink_decode(schema, uplink_bytes(entry), &receiver->rows) ==
               QRES_OK &&
           receiver->rows.count == entry->count &&
           (kind == UPLINK_PLACED ||
            (entry->row == 0 && !uplink_has(entry, UPLINK_STORED)));
}

static void load_list(struct transfer *io, struct uplink_receiver *receiver,
                      struct uplink_list *list, size_t kind) {
    for (uint64_t left = natural(io, 0, LIST_COUNT_MAX); left != 0; left--) {
        struct qres_cell bytes =
            text(io, (struct qres_cell){0}, UPLINK_FRAME_MAX);
        struct uplink_entry *entry =
            io->result == QRES_OK ? uplink_entry_create(bytes, 0) : NULL;

        if (entry == NULL) {
            fail(io, QRES_E_MEMORY);
            return;
        }
        transfer_entry(io, entry);
        if (!is_consistent(receiver, list, kind, entry)) {
            fail(io, QRES_E_DATA);
        }
        fail(io, uplink_list_append(list, entry));
    }
}

static void load_device(struct transfer *io, struct uplink_receiver *receiver) {
    struct qres_cell name =
        text(io, (struct qres_cell){0}, UPLINK_DEVICE_NAME_MAX);
    size_t count = receiver->devices.count;
    struct uplink_device *device;

    if (io->result != QRES_OK ||
        (count != 0 &&
         qres_cell_compare(receiver->devices.items[count - 1]->stats.device,
                           name) >= 0)) {
        fail(io, QRES_E_DATA);
        return;
    }
    device = uplink_device_create(receiver, count, name);
    if (device == NULL) {
        fail(io, QRES_E_MEMORY);
        return;
    }
    transfer_device(io, device);
    for (size_t kind = 0; kind < count_lists(io); kind++) {
        load_list(io, receiver, &device->lists[kind], kind);
    }
    receiver->waiting_count += device->lists[UPLINK_WAITING].count;
    device->has_new_rows = true;
}

static void load_configuration(struct transfer *io,
                               struct uplink_receiver *receiver) {
    const char *schemas[UPLINK_CHECK_COUNT];
    size_t device_max = (size_t)natural(io, 0, INT32_MAX);
    size_t count = (size_t)natural(io, 0, UPLINK_CHECK_COUNT);
    struct fault ignored = {0};

    for (size_t i = 0; i < count && io->result == QRES_OK; i++) {
        struct qres_cell schema =
            text(io, (struct qres_cell){0}, UPLINK_SCHEMA_MAX + 1);

        if (schema.text == NULL || schema.text[schema.size - 1] != '\0') {
            fail(io, QRES_E_DATA);
        }
        schemas[i] = (const char *)schema.text;
    }
    if (io->result == QRES_OK) {
        int result = uplink_receiver_configure(receiver, schemas, count,
                                               device_max, &ignored);

        fail(io, result == QRES_E_ARG ? QRES_E_DATA : result);
    }
}

int uplink_receiver_load(struct uplink_receiver *receiver,
                         struct qres_cell state, struct fault *fault) {
    struct transfer io = {0};

    QRES_ASSERT(receiver->devices.count == 0);
    qres_reader_init(&io.in, state.text, state.size);
    io.version = integer(&io, 0, 1, VERSION);
    load_configuration(&io, receiver);
    for (uint64_t left = natural(&io, 0, INT32_MAX);
         left != 0 && io.result == QRES_OK; left--) {
        load_device(&io, receiver);
    }
    if (io.in.position != state.size) {
        fail(&io, QRES_E_DATA);
    }
    return io.result == QRES_E_DATA
               ? fault_set(fault, QRES_E_DATA,
                           "the saved state of the uplink receiver is damaged "
                           "or from a later version")
               : fault_code(fault, io.result);
}
