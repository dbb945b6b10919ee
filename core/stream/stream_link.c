/*
 * stream_link.c: what both ends of a stream know, as bytes.
 *
 * Room: stream. Spec: spec/stream.md 2.
 */
#include "shared_model.h"

#include <string.h>

#include "qres/hash.h"

#define ROWS_MAX  ((uint32_t)1 << 20)
#define SIZE_SIZE 4u /* of the link within */

static int check_column(const struct qres_column *column, uint64_t bound) {
    const struct qres_front *front = &column->front;

    return column->type < QRES_TYPE_BYTES && front->alphabet_count == 0 &&
           bound <= QRES_STREAM_BOUND_MAX &&
           (bound == 0 || front->base == QRES_BASE_NATIVE ||
            front->base == QRES_BASE_DECIMAL);
}

static int check_link(const struct qres_stream_link *stream) {
    const struct qres_schema *schema = stream->link->schema;

    if (schema->column_count == 0 ||
        schema->column_count > QRES_STREAM_COLUMNS_MAX ||
        stream->link->level != 0 || stream->heartbeat == 0 ||
        stream->heartbeat > ROWS_MAX || stream->wait > ROWS_MAX ||
        stream->genes >> schema->column_count != 0) {
        return QRES_E_DATA;
    }
    for (uint32_t i = 0; i < schema->column_count; i++) {
        if (!check_column(&schema->columns[i], stream->bounds[i])) {
            return QRES_E_DATA;
        }
    }
    return QRES_OK;
}

int qres_stream_link_pack(struct qres_stream_link *stream, uint8_t *payload,
                          size_t size, size_t *written) {
    struct qres_link link = *stream->link;
    struct qres_writer out;
    size_t inner;
    int error = check_link(stream);

    if (error == QRES_OK && size < SIZE_SIZE) {
        error = QRES_E_SPACE;
    }
    if (error == QRES_OK) {
        error = qres_link_pack(&link, payload + SIZE_SIZE, size - SIZE_SIZE,
                               &inner);
    }
    if (error == QRES_OK && inner > UINT32_MAX) {
        error = QRES_E_LIMIT;
    }
    if (error != QRES_OK) {
        return error;
    }
    qres_store32(payload, (uint32_t)inner);
    qres_writer_init(&out, payload, size);
    out.position = SIZE_SIZE + inner;
    qres_writer_varint(&out, stream->heartbeat);
    qres_writer_varint(&out, stream->wait);
    qres_writer_varint(&out, stream->genes);
    for (uint32_t i = 0; i < link.schema->column_count; i++) {
        qres_writer_varint(&out, stream->bounds[i]);
    }
    if (out.error != QRES_OK) {
        return out.error;
    }
    stream->digest = qres_crc16(0, payload, out.position);
    *written = out.position;
    return QRES_OK;
}

int qres_stream_is_steady(const struct qres_stream_link *stream) {
    const struct qres_schema *schema =
        stream->link != NULL ? stream->link->schema : NULL;

    return schema != NULL &&
           schema->note_size == sizeof QRES_STREAM_STEADY - 1 &&
           memcmp(schema->note, QRES_STREAM_STEADY, schema->note_size) == 0;
}

uint32_t qres_stream_pace(const struct qres_stream_link *stream,
                          enum qres_regime regime) {
    uint32_t calm_s = qres_regime_policy(QRES_REGIME_CALM)->heartbeat_s;
    uint64_t rows =
        (uint64_t)stream->heartbeat * qres_regime_policy(regime)->heartbeat_s;

    QRES_ASSERT(regime < QRES_REGIME_COUNT && stream->heartbeat != 0);
    if (regime == QRES_REGIME_CALM || qres_stream_is_steady(stream)) {
        return stream->heartbeat;
    }
    /* At most 2^20 * 3600. */
    return rows < calm_s ? 1 : (uint32_t)rows / calm_s;
}

int qres_stream_link_inner(const uint8_t *payload, size_t size,
                           const uint8_t **inner, size_t *inner_size) {
    if (size < SIZE_SIZE || size - SIZE_SIZE < qres_load32(payload)) {
        return QRES_E_END;
    }
    *inner = payload + SIZE_SIZE;
    *inner_size = qres_load32(payload);
    return QRES_OK;
}

int qres_stream_link_unpack(struct qres_stream_link *stream,
                            struct qres_link *link, uint64_t *bounds,
                            const struct qres_link_space *space,
                            const uint8_t *payload, size_t size) {
    struct qres_stream_link found = {.link = link, .bounds = bounds};
    struct qres_reader in;
    const uint8_t *inner;
    size_t inner_size;
    int error = qres_stream_link_inner(payload, size, &inner, &inner_size);

    if (error == QRES_OK) {
        error = qres_link_unpack(link, space, inner, inner_size);
    }
    if (error != QRES_OK) {
        return error;
    }
    qres_reader_init(&in, payload, size);
    in.position = SIZE_SIZE + inner_size;
    found.heartbeat = (uint32_t)qres_reader_size(&in, ROWS_MAX);
    found.wait = (uint32_t)qres_reader_size(&in, ROWS_MAX);
    found.genes = (uint32_t)qres_reader_size(&in, UINT32_MAX);
    for (uint32_t i = 0; in.error == QRES_OK && i < link->schema->column_count;
         i++) {
        bounds[i] = qres_reader_varint(&in);
    }
    error = in.error != QRES_OK      ? in.error
            : in.position != in.size ? QRES_E_DATA
                                     : check_link(&found);
    if (error == QRES_OK) {
        found.digest = qres_crc16(0, payload, size);
        *stream = found;
    }
    return error;
}
