/*
 * stream_sender.c: rows to the frames that a receiver needs.
 *
 * Room: stream. Spec: spec/stream.md 4, 5.
 */
#include "sender.h"

#include <string.h>

#define MORE_SIZE 12u /* what a range coder holds back, and the tail */
#define TAIL_SIZE 4u  /* a digest, the checksum */
#define HEAD_SIZE 32u /* head, number, epoch, row, and what a coder adds */
#define CELL_SIZE 48u /* of a spoken cell at most: spec/stream.md 4 */

static size_t row_max(const struct qres_stream_sender *sender) {
    return HEAD_SIZE + CELL_SIZE * (size_t)qres_shared_count(&sender->twin);
}

int qres_stream_sender_init(struct qres_stream_sender *sender,
                            const struct qres_stream_link *stream,
                            const struct qres_stream_sender_config *config,
                            void *memory, size_t size) {
    uint32_t count = stream->link->schema->column_count;
    uint8_t *bytes = memory;

    if (count == 0 || count > QRES_STREAM_COLUMNS_MAX ||
        config->epoch > EPOCH_MAX || config->row > INT64_MAX ||
        config->buffer_size < QRES_STREAM_BUFFER_MIN(count) ||
        size < QRES_STREAM_SENDER_MEMORY(count, config->buffer_size) +
                   QRES_STREAM_SENDER_GENES(qres_stream_gene_count(stream))) {
        return QRES_E_ARG;
    }
    memset(sender, 0, sizeof *sender);
    sender->config = *config;
    bytes = qres_shared_init(&sender->twin, stream, bytes);
    if (bytes == NULL) {
        return QRES_E_ARG;
    }
    sender->shadows = (struct qres_stream_shadow *)(void *)bytes;
    memset(bytes, 0, count * sizeof *sender->shadows);
    bytes += count * sizeof *sender->shadows;
    sender->genes = (struct qres_stream_gene *)(void *)bytes;
    count = qres_stream_gene_count(stream);
    memset(bytes, 0, count * sizeof *sender->genes);
    bytes += count * sizeof *sender->genes;
    sender->frame = bytes;
    sender->buffer = bytes + QRES_STREAM_FRAME_MAX;
    sender->frame_max = config->buffer_size / 3 - 16;
    if (sender->frame_max > QRES_STREAM_FRAME_MAX) {
        sender->frame_max = QRES_STREAM_FRAME_MAX;
    }
    sender->row = config->row;
    return QRES_OK;
}

/* ---- the frame in work -------------------------------------------------- */

static void begin_frame(struct qres_stream_sender *sender, unsigned kind) {
    const struct qres_schema *schema = sender->twin.stream->link->schema;
    struct qres_frame frame = {.kind = (uint8_t)kind,
                               .sequence = sender->next,
                               .version = (uint8_t)schema->version};
    struct qres_writer out;
    uint8_t head[16];

    QRES_ASSERT(sender->payload == 0);
    qres_writer_init(&out, sender->frame, sender->frame_max);
    sender->payload = qres_stream_frame_begin(&frame, &out);
    if (kind == QRES_FRAME_COLD) {
        struct qres_writer inner;

        qres_writer_init(&inner, head, sizeof head);
        qres_writer_varint(&inner,
                           2 * (uint64_t)sender->config.epoch + sender->doubt);
        qres_writer_varint(&inner, sender->row);
        qres_writer_bytes(&out, head, inner.position);
        sender->payload = out.position;
    }
    sender->kind = (uint8_t)kind;
    sender->waiting = 0;
    sender->is_empty = 1;
    QRES_ASSERT(sender->payload != 0 &&
                sender->payload < sender->frame_max - TAIL_SIZE);
    qres_range_encoder_init(&sender->range, sender->frame + sender->payload,
                            sender->frame_max - sender->payload - TAIL_SIZE);
}

static void put_row(struct qres_stream_sender *sender) {
    if (sender->payload == 0) {
        begin_frame(sender, QRES_FRAME_WARM);
    }
    if (!sender->is_empty) {
        qres_more_put(&sender->twin.marks, &sender->range);
    }
    sender->is_empty = 0;
    qres_run_put(&sender->twin.marks, &sender->range, sender->run);
    for (uint32_t i = 0; i < qres_shared_count(&sender->twin); i++) {
        qres_cell_put(&sender->twin, i, &sender->shadows[i].cell,
                      &sender->range);
    }
    sender->run = 0;
}

/*
 * A frame that goes anyway takes the digest along, if three quarters of a
 * heartbeat are over and the shared model is where the frame ends. On a steady
 * link, one quarter suffices after a suppressed row: that often saves a frame.
 */
static void add_digest(struct qres_stream_sender *sender, size_t *size) {
    uint32_t heartbeat = sender->twin.stream->heartbeat;
    uint32_t earliest = sender->twin.marks.was_silent &&
                                qres_stream_is_steady(sender->twin.stream)
                            ? heartbeat / 4
                            : heartbeat - heartbeat / 4;
    struct qres_frame frame = {.kind = sender->kind,
                               .sequence = sender->next,
                               .payload = sender->frame + sender->payload,
                               .payload_size = *size - sender->payload};
    struct qres_writer out;
    int error;

    if (sender->kind != QRES_FRAME_WARM || sender->run != 0 ||
        sender->config.one_way || sender->since < earliest) {
        return;
    }
    frame.rows = (uint32_t)qres_stream_digest(&sender->twin, sender->row) + 1;
    qres_writer_init(&out, sender->frame, sender->frame_max);
    error = qres_frame_pack(&frame, NULL, &out);
    QRES_ASSERT(error == QRES_OK);
    (void)error;
    *size = out.position;
    sender->digests++;
    sender->since = 0;
}

static void finish_frame(struct qres_stream_sender *sender) {
    size_t size;
    int error;

    if (sender->payload == 0) {
        return;
    }
    qres_end_put(&sender->twin.marks, &sender->range, sender->regime);
    error = qres_range_encoder_finish(&sender->range);
    /* Each row was put only where all of it had room. */
    QRES_ASSERT(error == QRES_OK);
    (void)error;
    size = sender->payload + sender->range.position;
    add_digest(sender, &size);
    sender->payload = 0;
    qres_buffer_seal(sender, sender->kind, size);
}

/* ---- events ------------------------------------------------------------- */

/* All rows are told. */
static void tell(struct qres_stream_sender *sender) {
    finish_frame(sender);
    if (sender->run != 0) {
        qres_buffer_silence(sender);
    }
    QRES_ASSERT(sender->payload == 0 && sender->run == 0);
}

/* A key: everything begins anew. */
static void begin_key(struct qres_stream_sender *sender) {
    if (sender->is_warm) {
        tell(sender);
    } else {
        finish_frame(sender);
    }
    qres_genes_again(sender);
    qres_shared_start(&sender->twin);
    sender->run = 0;
    begin_frame(sender, QRES_FRAME_COLD);
    sender->doubt = 0;
    sender->keys++;
    if (sender->keys_left != 0) {
        sender->keys_left--;
    }
    sender->is_warm = 1;
    sender->since = 0;
}

static int is_key_due(const struct qres_stream_sender *sender) {
    return !sender->is_warm || sender->keys_left != 0 ||
           (sender->config.one_way &&
            sender->since + 1 >= sender->twin.stream->heartbeat);
}

/* Whether the shared model expects what came. */
static int is_expected(const struct qres_stream_sender *sender, uint32_t index,
                       const struct qres_stream_cell *cell) {
    const struct qres_stream_channel *channel = &sender->twin.channels[index];
    const struct qres_column *column;
    int64_t expected;

    if (cell->kind != KIND_NORMAL || channel->absent || !channel->begun) {
        return cell->kind == KIND_MISSING && channel->absent;
    }
    column = &sender->twin.stream->link->schema->columns[index];
    expected = qres_shared_forecast(&sender->twin, index).expected;
    return qres_channel_is_near(channel, column, cell->x, expected) &&
           qres_channel_is_sample(channel, column, expected);
}

static int load_row(struct qres_stream_sender *sender, const uint8_t *row) {
    const struct qres_schema *schema = sender->twin.stream->link->schema;
    uint32_t count = 0;

    for (uint32_t i = 0; i < schema->column_count; i++) {
        enum qres_type type = (enum qres_type)schema->columns[i].type;
        struct qres_stream_cell *cell = &sender->shadows[i].cell;

        qres_type_load(type, row, qres_type_width(type), 1, &cell->cell);
        row += qres_type_width(type);
        qres_cell_classify(&sender->twin.channels[i], &schema->columns[i],
                           cell);
        count += (uint32_t)is_expected(sender, i, cell);
        qres_local_compare(sender, i, cell);
    }
    qres_local_regime(sender);
    sender->expected += count;
    return count == schema->column_count;
}

/* All rows are told, with a digest: if no frame took it along, its own. */
static void beat(struct qres_stream_sender *sender) {
    uint32_t digests = sender->digests;

    tell(sender);
    sender->digest_due = sender->digests == digests;
    sender->since = 0;
}

/* Whether there was silence for so long that a sign of life is due. */
static int is_overdue(const struct qres_stream_sender *sender) {
    const struct qres_stream_link *stream = sender->twin.stream;
    uint32_t now = qres_stream_pace(stream, (enum qres_regime)sender->regime);
    uint32_t told =
        qres_stream_pace(stream, (enum qres_regime)sender->twin.marks.regime);

    return sender->quiet >= (now < told ? now : told);
}

/* Without a frame of its own, a storm could pass between two heartbeats. */
static int has_unreported_storm(const struct qres_stream_sender *sender) {
    return sender->regime == QRES_REGIME_STORM &&
           sender->twin.marks.regime != QRES_REGIME_STORM &&
           qres_stream_is_steady(sender->twin.stream);
}

/* Whether the frame in work may wait for one more row. */
static int may_wait(struct qres_stream_sender *sender) {
    return sender->kind != QRES_FRAME_COLD &&
           sender->waiting++ < sender->twin.stream->wait &&
           sender->payload + sender->range.position + MORE_SIZE +
                   row_max(sender) <=
               sender->frame_max;
}

static void end_row(struct qres_stream_sender *sender) {
    sender->row++;
    sender->since++;
    sender->quiet++;
    if (sender->payload != 0 && !may_wait(sender)) {
        finish_frame(sender);
        if (sender->run == 0 && !sender->config.no_install) {
            qres_local_install(sender);
        }
    }
    if (sender->genes_due) {
        tell(sender);
        qres_genes_install(sender);
    }
    if (sender->since >= sender->twin.stream->heartbeat) {
        beat(sender);
    } else if (is_overdue(sender) || has_unreported_storm(sender)) {
        tell(sender);
    }
}

void qres_stream_sender_push(struct qres_stream_sender *sender,
                             const uint8_t *row) {
    int expected = load_row(sender, row);

    sender->digest_due = 0; /* it was of the row before */
    if (is_key_due(sender)) {
        begin_key(sender);
        put_row(sender);
    } else if (expected) {
        qres_shared_tick(&sender->twin, 1);
        sender->run++;
        sender->silent++;
    } else {
        put_row(sender);
    }
    end_row(sender);
}

void qres_stream_sender_flush(struct qres_stream_sender *sender) {
    if (sender->is_warm) {
        beat(sender);
        sender->digest_due = 1; /* it says as well that this was all */
    }
}
