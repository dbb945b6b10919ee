/*
 * stream_buffer.c: frames that were made, to be sent and to be sent again.
 *
 * Room: stream. Spec: spec/stream.md 5. A frame stands as u16 size, number,
 * u16 that its checksum begins with, bytes; those from sender->unsent on are
 * still to be sent.
 */
#include "sender.h"

#include "qres/hash.h"

#include <string.h>

#define ENTRY_EXTRA 5u
#define AGAIN_MIN   4 /* frames that one ASK brings */
#define AGAIN_MAX   64
#define KEYS_MAX    32 /* in a row */
#define KEY_MEMORY  64 /* rows */

static uint32_t entry_size(const struct qres_stream_sender *sender,
                           uint32_t at) {
    QRES_ASSERT(at < sender->used);
    return ENTRY_EXTRA + qres_load16(sender->buffer + at);
}

static uint32_t behind(const struct qres_stream_sender *sender, uint32_t at) {
    return at + entry_size(sender, at);
}

/* Room for one more: the oldest go, also if nobody has pulled them. */
static void make_room(struct qres_stream_sender *sender, uint32_t size) {
    uint32_t gone = 0;

    while (sender->used - gone + size > sender->config.buffer_size) {
        gone = behind(sender, gone);
    }
    memmove(sender->buffer, sender->buffer + gone, sender->used - gone);
    sender->used -= gone;
    sender->unsent -= gone < sender->unsent ? gone : sender->unsent;
    sender->again_left = gone > sender->again_at ? 0 : sender->again_left;
    sender->again_at -= gone < sender->again_at ? gone : sender->again_at;
    QRES_ASSERT(sender->used + size <= sender->config.buffer_size);
    QRES_ASSERT(sender->unsent <= sender->used);
}

size_t qres_stream_frame_begin(const struct qres_frame *frame,
                               struct qres_writer *out) {
    struct qres_frame head = *frame;
    const uint8_t *end;
    int error;

    head.payload = NULL;
    head.payload_size = 0;
    error = qres_frame_pack(&head, NULL, out);
    QRES_ASSERT(error == QRES_OK);
    (void)error;
    end = out->data + out->position;
    return (size_t)(end - out->data);
}

static uint16_t seed_of(const struct qres_stream_sender *sender,
                        unsigned kind) {
    return kind == QRES_FRAME_COLD || kind == QRES_FRAME_DIGEST
               ? sender->twin.stream->digest
               : sender->chain;
}

void qres_buffer_seal(struct qres_stream_sender *sender, unsigned kind,
                      size_t size) {
    uint16_t seed = seed_of(sender, kind);
    uint8_t *to;

    QRES_ASSERT(size + 2 <= sender->frame_max);
    qres_store16(sender->frame + size, qres_crc16(seed, sender->frame, size));
    sender->chain = qres_load16(sender->frame + size);
    size += 2;
    make_room(sender, (uint32_t)size + ENTRY_EXTRA);
    to = sender->buffer + sender->used;
    qres_store16(to, (uint16_t)size);
    to[2] = sender->next;
    qres_store16(to + 3, seed);
    memcpy(to + ENTRY_EXTRA, sender->frame, size);
    sender->used += (uint32_t)size + ENTRY_EXTRA;
    sender->next++;
    sender->quiet = 0;
}

void qres_buffer_silence(struct qres_stream_sender *sender) {
    struct qres_frame frame = {.kind = QRES_FRAME_SILENT,
                               .sequence = sender->next};
    struct qres_silent silent = {
        .rows = sender->run,
        .regime = sender->regime,
        .digest = qres_stream_digest(&sender->twin, sender->row)};
    struct qres_writer out;

    QRES_ASSERT(sender->run != 0 &&
                sender->run <= sender->twin.stream->heartbeat);
    QRES_ASSERT(sender->payload == 0);
    qres_writer_init(&out, sender->frame, sender->frame_max);
    (void)qres_stream_frame_begin(&frame, &out);
    qres_silent_pack(&silent, &out);
    sender->run = 0;
    sender->since = sender->config.one_way ? sender->since : 0;
    sender->digests++;
    sender->twin.marks.regime = sender->regime;
    qres_buffer_seal(sender, QRES_FRAME_SILENT, out.position);
}

static size_t pull_digest(struct qres_stream_sender *sender, uint8_t *bytes) {
    uint8_t payload[2];
    struct qres_frame frame = {.kind = QRES_FRAME_DIGEST,
                               .sequence = (uint8_t)(sender->next - 1),
                               .payload = payload,
                               .payload_size = sizeof payload};
    struct qres_writer out;
    int error;

    qres_store16(payload, qres_stream_digest(&sender->twin, sender->row));
    qres_writer_init(&out, bytes, QRES_STREAM_FRAME_MAX);
    error = qres_frame_pack(&frame, &sender->twin.stream->digest, &out);
    QRES_ASSERT(error == QRES_OK);
    (void)error;
    sender->digest_due = 0;
    sender->digests++;
    return out.position;
}

/* The frame at *at, which moves behind it. */
static size_t pull_frame(const struct qres_stream_sender *sender, uint32_t *at,
                         uint8_t *frame) {
    size_t size = qres_load16(sender->buffer + *at);

    memcpy(frame, sender->buffer + *at + ENTRY_EXTRA, size);
    *at = behind(sender, *at);
    return size;
}

size_t qres_stream_sender_pull(struct qres_stream_sender *sender,
                               uint8_t *frame) {
    if (sender->again_left != 0 && sender->again_at < sender->unsent) {
        sender->again_left--;
        return pull_frame(sender, &sender->again_at, frame);
    }
    sender->again_left = 0;
    if (sender->unsent != sender->used) {
        return pull_frame(sender, &sender->unsent, frame);
    }
    return sender->digest_due ? pull_digest(sender, frame) : 0;
}

/* What a receiver asks for. */
struct wish {
    uint32_t epoch;
    uint16_t chain; /* the checksum of the frame before */
    uint8_t number;
    uint8_t wants; /* enum wants */
};

static int read_wish(const struct qres_frame *frame, struct wish *wish) {
    struct qres_reader in;
    const uint8_t *chain;

    qres_reader_init(&in, frame->payload, frame->payload_size);
    wish->number = frame->sequence;
    wish->wants = qres_reader_u8(&in);
    wish->epoch = (uint32_t)qres_reader_size(&in, EPOCH_MAX);
    chain = qres_reader_bytes(&in, 2);
    if (chain == NULL) {
        return in.error;
    }
    wish->chain = qres_load16(chain);
    return wish->wants > WANTS_NOTHING || in.position != in.size ? QRES_E_DATA
                                                                 : QRES_OK;
}

/* Where the frame stands that goes on from what the receiver has. */
static int find_frame(const struct qres_stream_sender *sender,
                      const struct wish *wish, uint32_t *found) {
    uint16_t digest = sender->twin.stream->digest;
    int is_there = 0;

    for (uint32_t at = 0; at < sender->used; at = behind(sender, at)) {
        uint16_t seed = qres_load16(sender->buffer + at + 3);

        if (sender->buffer[at + 2] == wish->number &&
            (seed == wish->chain || seed == digest)) {
            *found = at;
            is_there = 1;
        }
    }
    return is_there;
}

/* Whether the receiver has a frame of that number that was never sent. */
static int is_doubtful(const struct qres_stream_sender *sender,
                       const struct wish *wish) {
    int doubt = 0;

    for (uint32_t at = 0; at < sender->used; at = behind(sender, at)) {
        if (sender->buffer[at + 2] == (uint8_t)(wish->number - 1)) {
            doubt = qres_load16(sender->buffer + behind(sender, at) - 2) !=
                    wish->chain;
        }
    }
    return doubt;
}

/* Twice as many if all of those before came, half as many if not. */
static void send_again(struct qres_stream_sender *sender, uint8_t number,
                       uint32_t at) {
    unsigned came = (uint8_t)(number - sender->again_from);
    unsigned count = came >= sender->again_count ? 2u * sender->again_count
                                                 : sender->again_count / 2u;

    QRES_ASSERT(at < sender->used);
    count = count < AGAIN_MIN   ? AGAIN_MIN
            : count > AGAIN_MAX ? AGAIN_MAX
                                : count;
    sender->again_count = (uint8_t)count;
    sender->again_from = number;
    sender->again_at = at;
    sender->again_left = count;
    sender->again++;
}

/*
 * The next row is a key. One that is asked for soon again was lost: then twice
 * as many rows are, so that a link that loses nearly all tells of some.
 */
static void want_key(struct qres_stream_sender *sender) {
    unsigned count = 2u * sender->key_count;

    if (!sender->is_warm) {
        return;
    }
    if (count == 0 || sender->row - sender->key_row > KEY_MEMORY) {
        count = 1;
    }
    sender->is_warm = 0;
    sender->key_row = sender->row;
    sender->key_count = (uint8_t)(count < KEYS_MAX ? count : KEYS_MAX);
    sender->keys_left = sender->key_count;
}

/* The receiver took what was never sent: only a new epoch is surely newer. */
static void renounce(struct qres_stream_sender *sender,
                     const struct wish *wish) {
    if (sender->is_warm && is_doubtful(sender, wish)) {
        sender->doubt = 1;
        sender->config.epoch += sender->config.epoch < EPOCH_MAX;
    }
}

int qres_stream_sender_hear(struct qres_stream_sender *sender,
                            const uint8_t *bytes, size_t size) {
    struct qres_frame frame;
    struct wish wish = {0};
    uint32_t at;
    int error = qres_frame_unpack(&frame, bytes, size, 0);

    if (error == QRES_OK && frame.kind != QRES_FRAME_ASK) {
        error = QRES_E_VERSION;
    }
    if (error == QRES_OK) {
        error = qres_frame_check(sender->twin.stream->digest, bytes, size);
    }
    if (error == QRES_OK) {
        error = read_wish(&frame, &wish);
    }
    if (error != QRES_OK) {
        return error;
    }
    if (wish.epoch > sender->config.epoch) {
        /* This end forgot that it lived so long. */
        sender->config.epoch =
            wish.epoch < EPOCH_MAX ? wish.epoch + 1 : EPOCH_MAX;
        want_key(sender);
        qres_genes_forget(sender);
    } else if (wish.epoch < sender->config.epoch || wish.wants == WANTS_KEY) {
        if (wish.epoch == sender->config.epoch) {
            renounce(sender, &wish);
        }
        want_key(sender);
        qres_genes_forget(sender);
    } else if (wish.wants == WANTS_NOTHING) {
        if (!is_doubtful(sender, &wish)) {
            qres_genes_confirm(sender, wish.number);
        }
    } else if (wish.number == sender->next && wish.chain == sender->chain) {
        qres_stream_sender_flush(sender); /* it has all there is */
    } else if (find_frame(sender, &wish, &at)) {
        send_again(sender, wish.number, at);
    } else {
        renounce(sender, &wish);
        want_key(sender);
    }
    return QRES_OK;
}
