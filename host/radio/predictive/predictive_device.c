/*
 * predictive_device.c: decodes the frames of one sensor into series rows.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 3 and 4. The receiver's
 * clock is never advanced, so it produces no provisional rows.
 */
#include "radio_predictive_private.h"

#include <stdlib.h>
#include <string.h>

#include "row_batch.h"

#define SILENCE_MIN_US INT64_C(60000000)
#define PERIOD_MAX_US  (INT64_C(1) << 44) /* 200 days; keeps products small */
#define STEP_NS        1000 /* between rows that would have the same time */
#define SETBACK_MAX_NS (UINT64_C(3600) * 1000000000)
#define SAMPLES_MAX    (8 * QRES_STREAM_COLUMNS_MAX)

/* Offsets in a held row. Its time is 0 until it is known. */
enum { HELD_INDEX = 0, HELD_TIME = 8, HELD_EXACT = 16 };

/* ---- sessions ----------------------------------------------------------- */

int predictive_session_open(struct predictive_session *session,
                            struct qres_cell link, const char *time,
                            struct fault *fault) {
    int result;

    memset(session, 0, sizeof *session);
    result = predictive_link_open(&session->link, link, time, fault);
    if (result == QRES_OK) {
        const struct telemetry_link *wire = &session->link->wire;
        size_t size = telemetry_receiver_size(wire);

        session->memory = calloc(1, size);
        result =
            session->memory == NULL
                ? QRES_E_MEMORY
                : qres_stream_receiver_init(&session->receiver, &wire->stream,
                                            session->memory, size);
    }
    if (result != QRES_OK) {
        predictive_session_close(session);
        (void)fault_code(fault, result);
    }
    return result;
}

void predictive_session_close(struct predictive_session *session) {
    predictive_link_close(session->link);
    free(session->memory);
    memset(session, 0, sizeof *session);
}

/* ---- held rows ---------------------------------------------------------- */

static size_t held_row_size(const struct predictive_device *device) {
    return PREDICTIVE_HEAD_SIZE + device->session.link->wire.packets.row_size;
}

size_t predictive_device_held_count(const struct predictive_device *device) {
    size_t row_size = device->held.size == 0 ? 0 : held_row_size(device);

    return row_size == 0 ? 0 : device->held.size / row_size;
}

static uint8_t *held_at(const struct predictive_device *device, size_t number) {
    return device->held.data + number * held_row_size(device);
}

static uint64_t index_at(const struct predictive_device *device,
                         size_t number) {
    return qres_load64(held_at(device, number) + HELD_INDEX);
}

static int64_t time_at(const struct predictive_device *device, size_t number) {
    return (int64_t)qres_load64(held_at(device, number) + HELD_TIME);
}

static void remove_front(struct qres_buffer *buffer, size_t size) {
    if (size == buffer->size) {
        qres_buffer_free(buffer);
    } else if (size != 0) {
        memmove(buffer->data, buffer->data + size, buffer->size - size);
        buffer->size -= size;
    }
}

static void hold_rows(struct predictive_device *device) {
    uint8_t row[PREDICTIVE_HEAD_SIZE + SAMPLES_MAX] = {0};
    uint8_t statuses[QRES_STREAM_COLUMNS_MAX];
    struct qres_stream_row what;

    while (qres_stream_receiver_pull(&device->session.receiver, &what,
                                     row + PREDICTIVE_HEAD_SIZE, statuses)) {
        uint32_t exact = 0;

        if (statuses[0] < QRES_STATUS_CONFIRMED) {
            continue; /* all values of the row are unknown */
        }
        for (uint32_t i = 0; i < device->session.link->column_count; i++) {
            exact |= (uint32_t)(statuses[i] == QRES_STATUS_EXACT) << i;
        }
        qres_store64(row + HELD_INDEX, what.index);
        qres_store32(row + HELD_EXACT, exact);
        if (qres_buffer_put(&device->held, row, held_row_size(device)) !=
            QRES_OK) {
            device->counts.lost++;
        }
    }
}

/* Drops the held rows from index `first` on. */
static void revoke_rows(struct predictive_device *device, uint64_t first) {
    for (size_t count = predictive_device_held_count(device);
         count != 0 && index_at(device, count - 1) >= first; count--) {
        device->held.size -= held_row_size(device);
        device->counts.lost++;
        device->has_revoked = true;
    }
}

void predictive_device_discard(struct predictive_device *device) {
    device->counts.lost += predictive_device_held_count(device);
    qres_buffer_free(&device->held);
}

/* ---- timestamps --------------------------------------------------------- */

/* Spaces the rows that have no time yet `period_us` apart, after the anchor. */
static void assign_times(struct predictive_device *device, double period_us,
                         int64_t now_us) {
    const struct predictive_clock *clock = &device->clock;

    for (size_t i = predictive_device_held_count(device);
         i-- > 0 && time_at(device, i) == 0;) {
        double time_us =
            (double)clock->anchor_us +
            period_us * (double)(index_at(device, i) - clock->anchor_row);
        bool is_now = clock->anchor_us == 0 || time_us >= (double)now_us;

        qres_store64(held_at(device, i) + HELD_TIME,
                     (uint64_t)(is_now ? now_us : (int64_t)time_us));
    }
}

/* No frame is missing, so the newest row was measured just now. */
static void set_anchor(struct predictive_device *device, int64_t now_us) {
    struct predictive_clock *clock = &device->clock;
    size_t count = predictive_device_held_count(device);
    double period_us = 0;
    int64_t latest_us;

    if (count == 0 || time_at(device, count - 1) != 0) {
        return;
    }
    if (clock->anchor_us != 0 && now_us > clock->anchor_us &&
        index_at(device, count - 1) > clock->anchor_row) {
        period_us = (double)(now_us - clock->anchor_us) /
                    (double)(index_at(device, count - 1) - clock->anchor_row);
        latest_us = period_us < (double)PERIOD_MAX_US ? (int64_t)period_us + 1
                                                      : PERIOD_MAX_US;
        clock->period_us =
            latest_us > clock->period_us
                ? latest_us
                : clock->period_us - (clock->period_us - latest_us) / 8;
    }
    assign_times(device, period_us, now_us);
    clock->anchor_row = index_at(device, count - 1);
    clock->anchor_us = now_us;
}

/* Rows with the same key and time would merge, so each gets its own time. */
static bool choose_time(struct predictive_device *device, size_t number,
                        int64_t *time_ns) {
    const struct predictive_link *link = device->session.link;
    struct predictive_clock *clock = &device->clock;
    bool is_taken;

    if (link->time_column == PREDICTIVE_NO_TIME) {
        *time_ns = time_at(device, number) / 1000 * 1000000;
        /* A clock that was far ahead must not misdate all later rows. */
        is_taken =
            *time_ns <= clock->stored_ns &&
            (uint64_t)clock->stored_ns - (uint64_t)*time_ns <= SETBACK_MAX_NS;
    } else if (predictive_link_time(
                   link, held_at(device, number) + PREDICTIVE_HEAD_SIZE,
                   time_ns)) {
        is_taken = *time_ns >= clock->source_ns && *time_ns <= clock->stored_ns;
        clock->source_ns = *time_ns;
    } else {
        return false;
    }
    if (is_taken && clock->stored_ns < INT64_MAX - STEP_NS) {
        *time_ns = clock->stored_ns + STEP_NS;
    }
    clock->stored_ns = *time_ns;
    return true;
}

bool predictive_device_is_overdue(const struct predictive_device *device,
                                  int64_t now_us) {
    int64_t pause_us = now_us - device->heard_us;

    return device->session.link != NULL && device->clock.period_us != 0 &&
           pause_us > SILENCE_MIN_US &&
           pause_us /
                   (2 * (int64_t)device->session.link->wire.stream.heartbeat) >
               device->clock.period_us;
}

/* ---- the outbox --------------------------------------------------------- */

static void write_rows(struct predictive_device *device, size_t count,
                       struct qres_cell key, struct row_batch *batch) {
    struct series_field fields[PREDICTIVE_FIELD_MAX];
    struct series_row row = {
        .key = key, .has_own_time = true, .fields = fields};
    struct fault ignored = {0};

    for (size_t i = 0; i < count; i++) {
        const uint8_t *held = held_at(device, i);

        row.field_count = predictive_link_fields(
            device->session.link, held + PREDICTIVE_HEAD_SIZE,
            qres_load32(held + HELD_EXACT), fields);
        if (!choose_time(device, i, &row.time_ns)) {
            device->untimed_count++;
            device->counts.lost++;
        } else if (row_batch_put(batch, &row, &ignored) != QRES_OK) {
            device->counts.lost++;
        } else if (predictive_row_approximate(&row) != 0) {
            device->counts.confirmed++;
        } else {
            device->counts.exact++;
        }
    }
}

/* Releases the rows before index `end` whose time is known. */
static void release_rows(struct predictive_device *device, uint64_t end) {
    const struct series_tag tag = {qres_cell_of("device"),
                                   qres_cell_of(device->name)};
    uint8_t key[sizeof "device=" + 2 * sizeof device->name];
    size_t held_count = predictive_device_held_count(device);
    size_t start = device->outbox.size;
    struct row_batch batch = {0};
    size_t count = 0;

    while (count < held_count && index_at(device, count) < end &&
           time_at(device, count) != 0) {
        count++;
    }
    if (count == 0) {
        return;
    }
    write_rows(device, count,
               (struct qres_cell){key, series_tag_print(&tag, key) - 1},
               &batch);
    /* No commit would remove an empty batch. */
    if (batch.block.row_count != 0 &&
        qres_buffer_put(&device->outbox, NULL, 4) == QRES_OK &&
        row_batch_encode(&batch, &device->outbox) == QRES_OK) {
        qres_store32(device->outbox.data + start,
                     (uint32_t)(device->outbox.size - start - 4));
    } else {
        device->outbox.size = start;
        device->counts.lost += batch.block.row_count;
    }
    remove_front(&device->held, count * held_row_size(device));
    row_batch_free(&batch);
}

void predictive_device_settle(struct predictive_device *device,
                              int64_t now_us) {
    assign_times(device, (double)device->clock.period_us, now_us);
    release_rows(device, UINT64_MAX);
    predictive_device_discard(device);
}

int predictive_device_deliver(struct predictive_device *device,
                              series_row_put *put, void *context,
                              struct fault *fault) {
    int result = QRES_OK;

    while (result == QRES_OK && device->outbox.size - device->delivered >= 4) {
        const uint8_t *at = device->outbox.data + device->delivered;
        struct qres_cell payload = {at + 4, qres_load32(at)};

        if (payload.size > device->outbox.size - device->delivered - 4) {
            result = fault_code(fault, QRES_E_DATA);
            break;
        }
        device->delivered += 4 + payload.size;
        result = row_batch_decode(payload, put, context, fault);
    }
    device->delivered = device->outbox.size;
    return result;
}

void predictive_device_forget(struct predictive_device *device, size_t size) {
    QRES_ASSERT(size <= device->delivered);
    remove_front(&device->outbox, size);
    device->delivered -= size;
}

/* ---- frames ------------------------------------------------------------- */

/* The receiver's position before a frame. */
struct receiver_position {
    uint64_t row;
    uint64_t checked;
    uint32_t epoch;
    bool has_begun;
    bool wants_key;
};

/* A key frame was accepted; the receiver is at its row. */
static void note_key(struct predictive_device *device,
                     const struct receiver_position *before,
                     struct qres_cell bytes, int64_t now_us) {
    const struct qres_stream_receiver *receiver = &device->session.receiver;
    bool is_new_epoch = !before->has_begun || receiver->epoch != before->epoch;
    struct qres_frame key;
    bool is_continued;
    uint64_t gap;

    if (qres_frame_unpack(&key, bytes.text, bytes.size, 0) != QRES_OK) {
        return;
    }
    is_continued = before->has_begun && receiver->row >= before->row &&
                   (!is_new_epoch || key.sequence != 0);
    /* Only the first key frame of a doubt is marked, and it may be lost. */
    if (before->has_begun &&
        ((key.payload[0] & 1) != 0 ||
         (is_continued && receiver->epoch == before->epoch + 1))) {
        revoke_rows(device, before->checked);
    }
    if (is_new_epoch) {
        predictive_device_settle(device, now_us);
        device->clock.anchor_us = 0;
    }
    gap = is_continued        ? receiver->row - before->row
          : key.sequence != 0 ? receiver->row
                              : 0;
    device->counts.lost += gap <= QRES_STREAM_JUMP_MAX ? gap : 0;
}

static bool is_key_frame(struct qres_cell frame) {
    struct qres_frame parsed;

    return qres_frame_unpack(&parsed, frame.text, frame.size, 0) == QRES_OK &&
           parsed.kind == QRES_FRAME_COLD;
}

/* A key frame depends on no other, so its row needs no digest. */
static void accept_frame(struct predictive_device *device,
                         const struct receiver_position *before,
                         struct qres_cell frame, int64_t now_us) {
    const struct qres_stream_receiver *receiver = &device->session.receiver;
    bool is_key = is_key_frame(frame);

    if (is_key) {
        note_key(device, before, frame, now_us);
    }
    hold_rows(device);
    if (!receiver->is_lost) {
        set_anchor(device, now_us);
    }
    release_rows(device, receiver->checked + is_key);
    device->accepted_us = device->heard_us = now_us;
    device->has_ended = device->is_out_of_step = false;
}

int predictive_device_put(struct predictive_device *device,
                          struct qres_cell frame, int64_t now_us) {
    struct qres_stream_receiver *receiver = &device->session.receiver;
    const struct receiver_position before = {
        receiver->row, receiver->checked, receiver->epoch, receiver->begun != 0,
        receiver->wants_key != 0};
    int result = qres_stream_receiver_push(receiver, frame.text, frame.size);

    device->heard_us = now_us;
    device->retry_count = 0;
    if (result == QRES_OK) {
        accept_frame(device, &before, frame, now_us);
        return QRES_OK;
    }
    device->is_out_of_step = true;
    hold_rows(device); /* takes the report of unknown rows */
    if (result == QRES_E_CHECKSUM && receiver->wants_key && !before.wants_key) {
        revoke_rows(device, receiver->checked);
    }
    return result;
}

int predictive_device_start(struct predictive_device *device,
                            const struct predictive_link *link,
                            const char *time, struct qres_cell frame,
                            int64_t now_us) {
    const struct receiver_position before = {0};
    struct predictive_session session;
    struct fault fault = {0};
    int result = predictive_session_open(
        &session, predictive_link_payload(link), time, &fault);

    if (result == QRES_OK) {
        result = qres_stream_receiver_push(&session.receiver, frame.text,
                                           frame.size);
    }
    if (result != QRES_OK) {
        predictive_session_close(&session);
        return result;
    }
    predictive_device_settle(device, now_us);
    predictive_session_close(&device->session);
    device->session = session;
    device->clock.period_us = 0;
    accept_frame(device, &before, frame, now_us);
    return QRES_OK;
}

void predictive_device_free(struct predictive_device *device) {
    if (device != NULL) {
        predictive_session_close(&device->session);
        qres_buffer_free(&device->held);
        qres_buffer_free(&device->outbox);
        free(device);
    }
}
