/*
 * encoder.c: rows in, the bytes of a file out: the caller's side.
 *
 * Room: file. Spec: spec/format.md 3.
 *
 * A group gathers as cells, column by column, in the ring. While output
 * waits no new group may be gathered.
 */
#include "encoder.h"

#include <string.h>

#include "internal/encoder_borrow.h"

/* Each column passes over the rows, so they are loaded in cached tiles. */
#define LOAD_TILE_SIZE     16384
#define LOAD_TILE_ROWS_MIN 64

/* The group that fills next; what is coded needs its cells no more. */
static struct gathered *filling(const struct qres_encoder *encoder) {
    return &encoder->ring[encoder->out_end != 0 ? 0 : encoder->gathered];
}

int64_t *qres_encoder_cells(struct qres_encoder *encoder, uint32_t column) {
    QRES_ASSERT(column < encoder->schema.column_count);
    return filling(encoder)->slots[column].cells;
}

void qres_encoder_borrow(struct qres_encoder *encoder, uint32_t column,
                         int64_t *cells, uint32_t count) {
    QRES_ASSERT(column < encoder->schema.column_count &&
                count <= encoder->rows);
    if (encoder->ring_size == 1) {
        filling(encoder)->slots[column].cells = cells;
    } else {
        memcpy(qres_encoder_cells(encoder, column), cells,
               count * sizeof *cells);
    }
}

void qres_encoder_mark_text(struct qres_encoder *encoder, uint32_t column,
                            int is_text) {
    QRES_ASSERT(column < encoder->schema.column_count);
    encoder->streams[column].is_text = is_text != 0;
}

uint32_t qres_encoder_rows(const struct qres_encoder *encoder) {
    return encoder->rows;
}

int qres_encoder_blob(struct qres_encoder *encoder, uint32_t column,
                      const uint8_t *bytes, size_t size) {
    size_t total = size;

    if (column >= encoder->schema.column_count ||
        encoder->streams[column].column.type != QRES_TYPE_BYTES) {
        return QRES_E_ARG;
    }
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        total += i != column ? encoder->streams[i].blob_size : 0;
    }
    if (total > encoder->blob_max) {
        return QRES_E_LIMIT;
    }
    encoder->streams[column].blob = bytes;
    encoder->streams[column].blob_size = size;
    return QRES_OK;
}

/*
 * Codes what is in the ring and puts it where it is pulled from. After an
 * error come the groups before it, and no END.
 */
static int code(struct qres_encoder *encoder) {
    int error = encoder->gathered != 0 ? qres_encoder_code(encoder) : QRES_OK;

    if (error != QRES_OK) {
        encoder->finished = ENCODER_ENDED;
    }
    if (encoder->gathered != 0 || encoder->finished == ENCODER_END_DUE) {
        qres_encoder_emit(encoder);
    }
    return error;
}

/* Blobs become pages as they are; the caller may use their bytes again. */
static void gather(struct qres_encoder *encoder, uint32_t row_count) {
    struct gathered *group = &encoder->ring[encoder->gathered];
    size_t used = 0;

    QRES_ASSERT(row_count >= 1 && row_count <= encoder->rows);
    QRES_ASSERT(encoder->gathered < encoder->ring_size);
    group->row_count = row_count;
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        struct stream_column *stream = &encoder->streams[i];
        struct slot *slot = &group->slots[i];

        slot->page = slot->memory;
        slot->size = 0;
        slot->error = QRES_OK;
        slot->coded = 0;
        slot->changed = 0;
        slot->settled = 0;
        slot->mended = 0;
        slot->reference_count = 0;
        if (stream->column.type == QRES_TYPE_BYTES) {
            memset(&slot->front, 0, sizeof slot->front);
            memset(&slot->measured, 0, sizeof slot->measured);
            slot->page = group->blobs + used;
            slot->size = stream->blob_size;
            if (slot->size != 0) {
                memcpy(group->blobs + used, stream->blob, slot->size);
            }
            used += slot->size;
        }
        stream->blob_size = 0;
    }
    encoder->gathered++;
}

int qres_encoder_commit(struct qres_encoder *encoder, uint32_t row_count) {
    if (row_count == 0 || row_count > encoder->rows) {
        return QRES_E_ARG;
    }
    if (encoder->finished || encoder->row_count != 0 || encoder->out_end != 0) {
        return QRES_E_STATE;
    }
    gather(encoder, row_count);
    return encoder->gathered == encoder->ring_size ? code(encoder) : QRES_OK;
}

int qres_encoder_flush(struct qres_encoder *encoder) {
    if (encoder->finished || encoder->row_count != 0 || encoder->out_end != 0) {
        return QRES_E_STATE;
    }
    return code(encoder);
}

/* `count` rows behind those that are there already. */
static void load_rows(struct qres_encoder *encoder, const uint8_t *rows,
                      size_t count) {
    const struct gathered *group = &encoder->ring[encoder->gathered];

    QRES_ASSERT(encoder->row_count + count <= encoder->rows);
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        enum qres_type type = (enum qres_type)encoder->streams[i].column.type;

        qres_type_load(type, rows, encoder->row_size, count,
                       group->slots[i].cells + encoder->row_count);
        rows += qres_type_width(type);
    }
    encoder->row_count += (uint32_t)count;
}

int qres_encoder_push(struct qres_encoder *encoder, const uint8_t *rows,
                      size_t row_count, size_t *taken) {
    int error = QRES_OK;

    *taken = 0;
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        if (encoder->streams[i].column.type == QRES_TYPE_BYTES) {
            return QRES_E_ARG;
        }
    }
    if (encoder->finished) {
        return QRES_E_STATE;
    }
    while (error == QRES_OK && *taken < row_count && encoder->out_end == 0) {
        size_t tile =
            (size_t)LOAD_TILE_SIZE / encoder->row_size + LOAD_TILE_ROWS_MIN;
        size_t room = encoder->rows - encoder->row_count;
        size_t count = row_count - *taken < room ? row_count - *taken : room;

        count = count < tile ? count : tile;
        load_rows(encoder, rows + *taken * encoder->row_size, count);
        *taken += count;
        if (encoder->row_count == encoder->rows) {
            encoder->row_count = 0;
            error = qres_encoder_commit(encoder, encoder->rows);
        }
    }
    return error;
}

int qres_encoder_finish(struct qres_encoder *encoder) {
    if (encoder->finished) {
        return QRES_E_STATE;
    }
    if (encoder->row_count != 0) {
        gather(encoder, encoder->row_count);
        encoder->row_count = 0;
    }
    encoder->finished = ENCODER_END_DUE;
    /* What waits goes first. */
    return encoder->out_end == 0 ? code(encoder) : QRES_OK;
}
