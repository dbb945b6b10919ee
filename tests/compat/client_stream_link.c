/*
 * client_stream_link.c: firmware of release 0.5 that loads a stream link file.
 *
 * Usage: client_stream_link <FILE. Prints the parameters on which a deployed
 * sender and its receiver must agree, including the heartbeat of each regime.
 */
#include <stdio.h>

#include <qres/file.h>
#include <qres/silence.h>

static void print_link(const struct qres_stream_link *stream,
                       uint32_t column_count) {
    printf("digest %u, wait %u, bounds", (unsigned)stream->digest,
           (unsigned)stream->wait);
    for (uint32_t i = 0; i < column_count; i++) {
        printf(" %u", (unsigned)stream->bounds[i]);
    }
    printf(", heartbeats");
    for (int i = QRES_REGIME_CALM; i <= QRES_REGIME_ADAPTING; i++) {
        printf(" %u", (unsigned)qres_stream_pace(stream, (enum qres_regime)i));
    }
    printf("\n");
}

int main(void) {
    static uint8_t file[4096];
    static struct qres_column columns[QRES_STREAM_COLUMNS_MAX];
    static struct qres_start starts[QRES_STREAM_COLUMNS_MAX];
    static uint64_t bounds[QRES_STREAM_COLUMNS_MAX];
    struct qres_schema schema;
    const struct qres_link_space space = {
        .schema = &schema,
        .columns = {.columns = columns, .column_max = QRES_STREAM_COLUMNS_MAX},
        .starts = starts};
    struct qres_chunk_view chunk;
    struct qres_stream_link stream;
    struct qres_link link;
    size_t size = fread(file, 1, sizeof file, stdin);

    if (size < QRES_MAGIC_SIZE ||
        qres_chunk_unpack(file + QRES_MAGIC_SIZE, size - QRES_MAGIC_SIZE,
                          sizeof file, &chunk) != QRES_OK ||
        qres_stream_link_unpack(&stream, &link, bounds, &space, chunk.payload,
                                chunk.payload_size) != QRES_OK) {
        printf("invalid link file\n");
        return 1;
    }
    print_link(&stream, schema.column_count);
    return 0;
}
