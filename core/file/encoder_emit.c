/*
 * encoder_emit.c: coded groups to the chunks of a file, as they are pulled.
 *
 * Room: file. Spec: spec/format.md 3.
 *
 * Pages stay where they were coded: `out` holds what stands before and
 * behind them, and pulling goes from one to the other.
 */
#include "encoder.h"
#include "qres/hash.h"

#include <string.h>

static void write_chunk(struct qres_encoder *encoder, unsigned type,
                        const uint8_t *payload, size_t size) {
    size_t written = 0;
    int error =
        qres_chunk_pack(type, payload, size, encoder->out + encoder->out_end,
                        encoder->out_size - encoder->out_end, &written);

    QRES_ASSERT(error == QRES_OK);
    (void)error;
    encoder->out_end += written;
    encoder->offset += written;
}

/*
 * Magic, and the prior if it is not the shipped one.
 *
 * Every file is of the first version as long as that reads all there is. A
 * feature of a later one is left out where config->format is below it, and
 * raises the version where it is in use: the magic goes before the pages.
 */
static void write_magic(struct qres_encoder *encoder) {
    int error = qres_magic_pack_format(encoder->out, encoder->format);

    QRES_ASSERT(error == QRES_OK);
    (void)error;
    encoder->out_end = QRES_MAGIC_SIZE;
    if (encoder->prior.bytes != NULL) {
        encoder->out_end +=
            qres_prior_pack(&encoder->prior, encoder->out + QRES_MAGIC_SIZE);
    }
    encoder->offset = encoder->out_end;
    encoder->magic_due = 0;
}

/* With a group's front ends and references, or of none before the first. */
static void write_schema(struct qres_encoder *encoder,
                         const struct gathered *group) {
    uint8_t *payload;
    size_t size = 0;
    size_t columns;
    size_t alphabets;
    int error;

    if (encoder->magic_due) {
        write_magic(encoder);
    }
    payload = encoder->out + encoder->out_end;
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        struct qres_column *column = &encoder->schema.columns[i];

        *column = encoder->streams[i].column;
        if (group != NULL) {
            column->front = group->slots[i].front;
            column->reference_count = group->slots[i].reference_count;
            memcpy(column->references, group->slots[i].references,
                   sizeof column->references);
        }
    }
    if (encoder->group_count != 0) {
        encoder->schema.version++;
    }
    encoder->schema_offset = encoder->offset;
    error = qres_schema_pack(&encoder->schema, payload,
                             encoder->out_size - encoder->out_end, &size);
    QRES_ASSERT(error == QRES_OK);
    (void)error;
    /* Beyond the limits of the config, which was checked, are its fronts. */
    QRES_ASSERT(qres_schema_measure(payload, size, &columns, &alphabets) ==
                QRES_OK);
    write_chunk(encoder, QRES_CHUNK_SCHEMA, payload, size);
}

static void write_index(struct qres_encoder *encoder) {
    const uint8_t *payload;
    size_t size =
        qres_index_finish(&encoder->index, encoder->index_offset, &payload);

    encoder->index_offset = encoder->offset;
    qres_index_begin(&encoder->index,
                     encoder->index.entries.data - INDEX_HEAD_MAX,
                     encoder->index.entries.size + INDEX_HEAD_MAX,
                     encoder->schema.column_count,
                     encoder->index.first_row + encoder->index.row_count);
    write_chunk(encoder, QRES_CHUNK_INDEX, payload, size);
}

static void note_group(struct qres_encoder *encoder,
                       const struct gathered *group, uint64_t offset) {
    struct qres_index_group entry = {offset, encoder->schema_offset,
                                     encoder->offset - offset,
                                     group->row_count};

    qres_index_put_group(&encoder->index, &entry);
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        struct qres_index_column column = group->slots[i].measured;

        column.page_size = group->slots[i].size;
        qres_index_put_column(&encoder->index, &column);
    }
}

/* The GROUP chunk: its head, where its pages go in, its checksum. */
static void write_group(struct qres_encoder *encoder,
                        const struct gathered *group) {
    uint32_t count = encoder->schema.column_count;
    uint8_t *chunk = encoder->out + encoder->out_end;
    size_t room = encoder->out_size - encoder->out_end;
    uint64_t offset = encoder->offset;
    struct qres_writer frame;
    struct qres_writer head;
    size_t pages_size = 0;
    uint32_t crc;

    /* All of the group before it was pulled. */
    QRES_ASSERT(encoder->page == count);
    for (uint32_t i = 0; i < count; i++) {
        encoder->page_sizes[i] = group->slots[i].size;
        pages_size += group->slots[i].size;
    }
    qres_writer_init(&head, chunk + QRES_CHUNK_EXTRA, room - QRES_CHUNK_EXTRA);
    if (qres_group_pack(encoder->schema.version, group->row_count,
                        encoder->page_sizes, count, &head) != QRES_OK) {
        QRES_ASSERT(0);
    }
    qres_writer_init(&frame, chunk, QRES_CHUNK_EXTRA);
    qres_writer_u8(&frame, QRES_CHUNK_GROUP);
    qres_writer_varint(&frame, head.position + pages_size);
    memmove(chunk + frame.position, head.data, head.position);
    crc = qres_crc32c(0, chunk, frame.position + head.position);
    for (uint32_t i = 0; i < count; i++) {
        crc = qres_crc32c(crc, group->slots[i].page, group->slots[i].size);
    }
    encoder->out_end += frame.position + head.position;
    encoder->out_split = encoder->out_end;
    encoder->slots = group->slots;
    encoder->page = 0;
    qres_store32(encoder->out + encoder->out_end, crc);
    encoder->out_end += 4;
    encoder->offset += frame.position + head.position + pages_size + 4;
    note_group(encoder, group, offset);
    encoder->group_count = encoder->group_count == 0 ? 1 : 2;
}

/*
 * A single row group is found without an index. It gets one for its statistics
 * if it has several columns and the index adds only about 0.5 %.
 */
static int needs_index(const struct qres_encoder *encoder) {
    uint32_t count = encoder->schema.column_count;

    return encoder->group_count > 1 || encoder->is_append ||
           (count > 2 && encoder->offset / 4096 >= (count > 8 ? count : 8));
}

static void write_end(struct qres_encoder *encoder) {
    if (encoder->index.group_count != 0 && needs_index(encoder)) {
        write_index(encoder);
    }
    QRES_ASSERT(encoder->out_size - encoder->out_end >= QRES_END_SIZE);
    qres_end_pack(encoder->index_offset, encoder->out + encoder->out_end);
    encoder->out_end += QRES_END_SIZE;
    encoder->offset += QRES_END_SIZE;
}

void qres_encoder_emit(struct qres_encoder *encoder) {
    QRES_ASSERT(encoder->emitted <= encoder->gathered);
    if (encoder->emitted < encoder->gathered) {
        const struct gathered *group = &encoder->ring[encoder->emitted++];

        if (group->schema_due) {
            write_schema(encoder, group);
        }
        write_group(encoder, group);
        if (qres_index_is_full(&encoder->index)) {
            write_index(encoder);
        }
    } else if (encoder->group_count == 0 && encoder->schema_due) {
        write_schema(encoder, NULL);
        encoder->schema_due = 0;
    }
    if (encoder->finished == ENCODER_END_DUE &&
        encoder->emitted == encoder->gathered) {
        write_end(encoder);
        encoder->finished = ENCODER_ENDED;
    }
}

int qres_encoder_meta(struct qres_encoder *encoder, const uint8_t *bytes,
                      size_t size) {
    if (size > QRES_META_MAX) {
        return QRES_E_ARG;
    }
    if (encoder->magic_due || encoder->finished || encoder->gathered != 0 ||
        encoder->row_count != 0 || encoder->out_end != 0) {
        return QRES_E_STATE;
    }
    write_chunk(encoder, QRES_CHUNK_META, bytes, size);
    return QRES_OK;
}

/* ---- pulling -------------------------------------------------------- */

/* All groups are out: the ring is used again. */
static void clear_ring(struct qres_encoder *encoder) {
    uint32_t count = encoder->schema.column_count;

    for (uint32_t i = 0; i < count; i++) {
        struct stream_column *stream = &encoder->streams[i];
        struct qres_front *front = &stream->column.front;

        if (front->alphabet_count != 0 && front->alphabet != stream->alphabet) {
            memcpy(stream->alphabet, front->alphabet,
                   front->alphabet_count * sizeof *stream->alphabet);
            front->alphabet = stream->alphabet;
        }
    }
    encoder->gathered = 0;
    encoder->emitted = 0;
}

/* The bytes that come next, *size at a stretch. */
static const uint8_t *next_bytes(const struct qres_encoder *encoder,
                                 size_t *size) {
    int pages_left = encoder->page < encoder->schema.column_count;

    QRES_ASSERT(encoder->out_start < encoder->out_end);
    if (pages_left && encoder->out_start == encoder->out_split) {
        const struct slot *slot = &encoder->slots[encoder->page];

        *size = slot->size - encoder->page_start;
        return slot->page + encoder->page_start;
    }
    *size = (pages_left ? encoder->out_split : encoder->out_end) -
            encoder->out_start;
    return encoder->out + encoder->out_start;
}

static void take_bytes(struct qres_encoder *encoder, size_t size) {
    if (encoder->page < encoder->schema.column_count &&
        encoder->out_start == encoder->out_split) {
        encoder->page_start += size;
        if (encoder->page_start == encoder->slots[encoder->page].size) {
            encoder->page_start = 0;
            encoder->page++;
        }
        return;
    }
    encoder->out_start += size;
    if (encoder->out_start == encoder->out_end) {
        encoder->out_start = 0;
        encoder->out_end = 0;
        if (encoder->emitted == encoder->gathered) {
            clear_ring(encoder);
        }
        if (encoder->gathered != 0 || encoder->finished == ENCODER_END_DUE) {
            qres_encoder_emit(encoder);
        }
    }
}

int qres_encoder_waits(const struct qres_encoder *encoder) {
    return encoder->out_end != 0;
}

size_t qres_encoder_pull(struct qres_encoder *encoder, uint8_t *out,
                         size_t size) {
    size_t count = 0;

    while (count < size && encoder->out_end != 0) {
        size_t part;
        const uint8_t *bytes = next_bytes(encoder, &part);

        part = part < size - count ? part : size - count;
        if (part != 0) {
            memcpy(out + count, bytes, part);
        }
        count += part;
        take_bytes(encoder, part);
    }
    return count;
}
