/*
 * peer_codecs.c: the general compressors that `qres bench` compares with.
 *
 * Program: qres-peers. The labels in bench_peers.c name these settings.
 */
#include "peer_codecs.h"

#include <brotli/decode.h>
#include <brotli/encode.h>
#include <bzlib.h>
#include <lz4.h>
#include <lz4hc.h>
#include <lzma.h>
#include <string.h>
#include <zstd.h>

static size_t zstd_encode(const uint8_t *in, size_t size, uint8_t *out,
                          size_t room) {
    size_t written = ZSTD_compress(out, room, in, size, 19);

    return ZSTD_isError(written) ? 0 : written;
}

static size_t zstd_decode(const uint8_t *in, size_t size, uint8_t *out,
                          size_t room) {
    size_t written = ZSTD_decompress(out, room, in, size);

    return ZSTD_isError(written) ? 0 : written;
}

static size_t zstd_bound(size_t size) {
    return ZSTD_compressBound(size);
}

static size_t xz_encode(const uint8_t *in, size_t size, uint8_t *out,
                        size_t room) {
    size_t written = 0;

    return lzma_easy_buffer_encode(9 | LZMA_PRESET_EXTREME, LZMA_CHECK_CRC32,
                                   NULL, in, size, out, &written,
                                   room) == LZMA_OK
               ? written
               : 0;
}

static size_t xz_decode(const uint8_t *in, size_t size, uint8_t *out,
                        size_t room) {
    uint64_t memory = UINT64_MAX;
    size_t taken = 0;
    size_t written = 0;

    return lzma_stream_buffer_decode(&memory, 0, NULL, in, &taken, size, out,
                                     &written, room) == LZMA_OK
               ? written
               : 0;
}

static size_t xz_bound(size_t size) {
    return lzma_stream_buffer_bound(size);
}

static size_t lz4_encode(const uint8_t *in, size_t size, uint8_t *out,
                         size_t room) {
    int written = LZ4_compress_HC((const char *)in, (char *)out, (int)size,
                                  (int)room, LZ4HC_CLEVEL_MAX);

    return written > 0 ? (size_t)written : 0;
}

static size_t lz4_decode(const uint8_t *in, size_t size, uint8_t *out,
                         size_t room) {
    int written = LZ4_decompress_safe((const char *)in, (char *)out, (int)size,
                                      (int)room);

    return written > 0 ? (size_t)written : 0;
}

static size_t lz4_bound(size_t size) {
    return size <= LZ4_MAX_INPUT_SIZE ? (size_t)LZ4_compressBound((int)size)
                                      : 0;
}

static size_t brotli_encode(const uint8_t *in, size_t size, uint8_t *out,
                            size_t room) {
    size_t written = room;

    return BrotliEncoderCompress(BROTLI_MAX_QUALITY, BROTLI_MAX_WINDOW_BITS,
                                 BROTLI_DEFAULT_MODE, size, in, &written, out)
               ? written
               : 0;
}

static size_t brotli_decode(const uint8_t *in, size_t size, uint8_t *out,
                            size_t room) {
    size_t written = room;

    return BrotliDecoderDecompress(size, in, &written, out) ==
                   BROTLI_DECODER_RESULT_SUCCESS
               ? written
               : 0;
}

static size_t brotli_bound(size_t size) {
    return BrotliEncoderMaxCompressedSize(size);
}

/* bzlib's input is not const, though it only reads it. */
static char *unconst(const uint8_t *bytes) {
    char *same;

    memcpy(&same, &bytes, sizeof same);
    return same;
}

static size_t bzip2_encode(const uint8_t *in, size_t size, uint8_t *out,
                           size_t room) {
    unsigned written = (unsigned)room;

    return BZ2_bzBuffToBuffCompress((char *)out, &written, unconst(in),
                                    (unsigned)size, 9, 0, 0) == BZ_OK
               ? written
               : 0;
}

static size_t bzip2_decode(const uint8_t *in, size_t size, uint8_t *out,
                           size_t room) {
    unsigned written = (unsigned)room;

    return BZ2_bzBuffToBuffDecompress((char *)out, &written, unconst(in),
                                      (unsigned)size, 0, 0) == BZ_OK
               ? written
               : 0;
}

static size_t bzip2_bound(size_t size) {
    return size < UINT32_MAX / 2 ? size + size / 100 + 600 : 0;
}

const struct peer_codec *peer_codec_find(const char *name) {
    static const struct peer_codec codecs[] = {
        {"zstd", zstd_bound, zstd_encode, zstd_decode},
        {"xz", xz_bound, xz_encode, xz_decode},
        {"lz4", lz4_bound, lz4_encode, lz4_decode},
        {"brotli", brotli_bound, brotli_encode, brotli_decode},
        {"bzip2", bzip2_bound, bzip2_encode, bzip2_decode},
    };

    for (size_t i = 0; i < sizeof codecs / sizeof *codecs; i++) {
        if (strcmp(codecs[i].name, name) == 0) {
            return &codecs[i];
        }
    }
    return NULL;
}
