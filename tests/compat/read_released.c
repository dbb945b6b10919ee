/*
 * read_released.c: reads stored data with the core library, as firmware does.
 *
 * Tests: test_released_core.sh compares its output with that of each release.
 *
 *   read_released cells PRIOR FILE...  the rows and a checksum of each file
 *   read_released link FILE            what both ends of a stream must agree on
 *   read_released learner FILE         loads and saves a stream learner
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <qres/file.h>
#include <qres/hash.h>
#include <qres/mind.h>
#include <qres/silence.h>

#define FILE_MAX 65536

#define MUST(condition)                                                        \
    do {                                                                       \
        if (!(condition)) {                                                    \
            printf("line %d: %s\n", __LINE__, #condition);                     \
            exit(1);                                                           \
        }                                                                      \
    } while (0)

static uint8_t file[FILE_MAX];

static size_t load(const char *path) {
    FILE *in = fopen(path, "rb");
    size_t size;

    MUST(in != NULL);
    size = fread(file, 1, sizeof file, in);
    (void)fclose(in);
    return size;
}

/* ---- files --------------------------------------------------------------- */

/* Adds the cells or the bytes of a column to a sum over all of them. */
static uint32_t sum_column(const struct qres_decoder *decoder, uint32_t column,
                           uint32_t sum) {
    if (qres_decoder_schema(decoder)->columns[column].type == QRES_TYPE_BYTES) {
        size_t size;
        const uint8_t *blob = qres_decoder_blob(decoder, column, &size);

        return qres_crc32c(sum, blob, size);
    }
    for (uint32_t i = 0; i < qres_decoder_rows(decoder); i++) {
        uint8_t cell[8];

        qres_store64(cell, (uint64_t)qres_decoder_cells(decoder, column)[i]);
        sum = qres_crc32c(sum, cell, sizeof cell);
    }
    return sum;
}

/* Gives the decoder a file in pieces; returns its rows and their sum. */
static uint32_t read_all(struct qres_decoder *decoder, size_t size,
                         uint32_t *sum) {
    enum qres_event event = QRES_EVENT_MORE;
    const uint8_t *bytes = file;
    uint32_t rows = 0;

    *sum = 0;
    while (event != QRES_EVENT_MORE || size != 0) {
        size_t piece = size < 999 ? size : 999;

        if (event == QRES_EVENT_MORE) {
            MUST(qres_decoder_push(decoder, bytes, piece, &piece) == QRES_OK);
            bytes += piece;
            size -= piece;
        } else if (event == QRES_EVENT_GROUP) {
            for (uint32_t i = 0; i < qres_decoder_schema(decoder)->column_count;
                 i++) {
                *sum = sum_column(decoder, i, *sum);
            }
            rows += qres_decoder_rows(decoder);
        }
        MUST(qres_decoder_next(decoder, &event) == QRES_OK);
    }
    return rows;
}

/* A .qprior file: a magic and a chunk. */
static void load_prior(const char *path, uint8_t *bytes, uint8_t *digest) {
    size_t size = load(path);
    struct qres_chunk_view view;
    struct qres_prior prior;
    struct qres_blake3 hash;

    MUST(qres_magic_check(file) == QRES_OK);
    MUST(qres_chunk_unpack(file + QRES_MAGIC_SIZE, size - QRES_MAGIC_SIZE,
                           QRES_PAYLOAD_MAX, &view) == QRES_OK);
    MUST(qres_prior_unpack(&prior, view.payload, view.payload_size) == QRES_OK);
    memcpy(bytes, prior.bytes, QRES_PRIOR_SIZE);
    qres_blake3_init(&hash);
    qres_blake3_push(&hash, bytes, QRES_PRIOR_SIZE);
    qres_blake3_pull(&hash, 0, digest, QRES_DIGEST_SIZE);
}

static void decode(const char *path, const struct qres_prior *prior) {
    const char *name = strrchr(path, '/');
    struct qres_decoder_config config = {.column_max = 64, .prior = *prior};
    struct qres_decoder *decoder;
    uint32_t rows;
    uint32_t sum;
    void *memory;
    size_t size;

    MUST(qres_decoder_size(&config, &size) == QRES_OK);
    memory = malloc(size);
    MUST(memory != NULL);
    MUST(qres_decoder_init(&decoder, &config, memory, size) == QRES_OK);
    rows = read_all(decoder, load(path), &sum);
    printf("%s %u rows %08x%s\n", name != NULL ? name + 1 : path,
           (unsigned)rows, (unsigned)sum,
           qres_decoder_is_complete(decoder) ? "" : " cut");
    free(memory);
}

static void print_cells(const char *prior_path, char **paths, int count) {
    uint8_t bytes[QRES_PRIOR_SIZE];
    uint8_t digest[QRES_DIGEST_SIZE];
    const struct qres_prior prior = {bytes, digest};

    load_prior(prior_path, bytes, digest);
    for (int i = 0; i < count; i++) {
        decode(paths[i], &prior);
    }
}

/* ---- stream links and learners ------------------------------------------- */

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

static void read_link(const char *path) {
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
    size_t size = load(path);

    MUST(size >= QRES_MAGIC_SIZE);
    MUST(qres_chunk_unpack(file + QRES_MAGIC_SIZE, size - QRES_MAGIC_SIZE,
                           sizeof file, &chunk) == QRES_OK);
    MUST(qres_stream_link_unpack(&stream, &link, bounds, &space, chunk.payload,
                                 chunk.payload_size) == QRES_OK);
    print_link(&stream, schema.column_count);
}

/* Saving it again must give the same bytes, and it must accept a sample. */
static void read_learner(const char *path) {
    static struct qres_mind_desk desk;
    static struct qres_mind mind;
    uint8_t saved[QRES_MIND_PACKED_MAX];
    size_t size = load(path);
    size_t saved_size;

    MUST(qres_mind_unpack(&mind, &desk, file, size) == QRES_OK);
    MUST(qres_mind_pack(&mind, saved, sizeof saved, &saved_size) == QRES_OK);
    MUST(saved_size == size && memcmp(file, saved, size) == 0);
    (void)qres_mind_push(&mind, &desk, qres_mind_predict(&mind));
}

int main(int argc, char **argv) {
    MUST(argc >= 3);
    if (strcmp(argv[1], "cells") == 0) {
        print_cells(argv[2], argv + 3, argc - 3);
    } else if (strcmp(argv[1], "link") == 0) {
        read_link(argv[2]);
    } else {
        MUST(strcmp(argv[1], "learner") == 0);
        read_learner(argv[2]);
    }
    return 0;
}
