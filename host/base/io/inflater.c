/*
 * inflater.c: a gzip file as the text in it.
 *
 * Module: base/io. Format: RFC 1952. Members follow each other, and zeros may
 * follow the last one, as tapes and `tar` leave them; anything else behind it
 * is refused, since whoever deletes the file would lose it.
 */
#include "base_io_private.h"
#include "fault.h"
#include "input.h"

#ifndef __wasm__ /* the modules contain no zlib */

#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#define PIECE_SIZE 65536

struct inflater {
    struct input packed;
    z_stream stream;
    uint64_t position; /* in the text */
    bool is_between;   /* members, or behind the last one */
    bool is_padded;    /* nothing but zeros may follow */
    uint8_t piece[PIECE_SIZE];
};

static uint64_t packed_offset(const struct inflater *inflater) {
    return inflater->packed.offset - inflater->stream.avail_in;
}

/* More of the file, if all of it was taken. */
static int refill(struct inflater *inflater, struct fault *fault) {
    size_t got = 0;
    int result = QRES_OK;

    if (inflater->stream.avail_in == 0) {
        result = input_read(&inflater->packed, inflater->piece, PIECE_SIZE,
                            &got, fault);
        inflater->stream.next_in = inflater->piece;
        inflater->stream.avail_in = (uInt)got;
    }
    return result;
}

/* Behind a member: the next one, zeros or the end. */
static int begin_member(struct inflater *inflater, struct fault *fault) {
    z_stream *stream = &inflater->stream;

    while (stream->avail_in != 0 && *stream->next_in == 0) {
        inflater->is_padded = true;
        stream->next_in++;
        stream->avail_in--;
    }
    if (stream->avail_in == 0) {
        return QRES_OK;
    }
    if (inflater->is_padded || *stream->next_in != 0x1f) {
        return fault_at(fault, QRES_E_DATA, packed_offset(inflater),
                        "unexpected data after the end of the gzip stream; "
                        "unpack it first with gunzip");
    }
    inflater->is_between = false;
    return inflateReset(stream) == Z_OK
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

static int inflate_piece(struct inflater *inflater, struct fault *fault) {
    int code = inflate(&inflater->stream, Z_NO_FLUSH);

    if (code == Z_MEM_ERROR) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR) {
        return fault_at(fault, QRES_E_DATA, packed_offset(inflater),
                        "corrupt gzip file: %s; obtain an intact copy",
                        inflater->stream.msg != NULL
                            ? inflater->stream.msg
                            : "a preset dictionary is required");
    }
    inflater->is_between = code == Z_STREAM_END;
    return QRES_OK;
}

/* The next bytes of the text, fewer only at its end. */
static int read_on(struct inflater *inflater, uint8_t *out, size_t size,
                   size_t *got, struct fault *fault) {
    z_stream *stream = &inflater->stream;
    int result = QRES_OK;

    size = size < PIECE_SIZE ? size : PIECE_SIZE;
    stream->next_out = out;
    stream->avail_out = (uInt)size;
    while (result == QRES_OK && stream->avail_out != 0) {
        result = refill(inflater, fault);
        if (result == QRES_OK && stream->avail_in == 0) {
            if (!inflater->is_between) {
                result =
                    fault_at(fault, QRES_E_END, packed_offset(inflater),
                             "truncated gzip file; obtain a complete copy");
            }
            break;
        }
        if (result == QRES_OK) {
            result = inflater->is_between ? begin_member(inflater, fault)
                                          : inflate_piece(inflater, fault);
        }
    }
    *got = size - stream->avail_out;
    inflater->position += *got;
    return result;
}

static void rewind_text(struct inflater *inflater) {
    input_seek(&inflater->packed, 0);
    (void)inflateReset(&inflater->stream);
    inflater->stream.avail_in = 0;
    inflater->position = 0;
    inflater->is_between = false;
    inflater->is_padded = false;
}

/* Who goes back reads from the start again. */
static int read_text(void *context, uint64_t offset, void *out, size_t size,
                     size_t *got, struct fault *fault) {
    struct inflater *inflater = context;
    uint8_t *bytes = out;
    size_t piece = 1;
    int result = QRES_OK;

    *got = 0;
    if (offset < inflater->position) {
        rewind_text(inflater);
    }
    while (result == QRES_OK && piece != 0 && size != 0 &&
           inflater->position < offset) {
        uint64_t rest = offset - inflater->position;

        result = read_on(inflater, bytes, rest < size ? (size_t)rest : size,
                         &piece, fault);
    }
    while (result == QRES_OK && piece != 0 && *got < size) {
        result = read_on(inflater, bytes + *got, size - *got, &piece, fault);
        *got += piece;
    }
    return result;
}

static void release(void *context) {
    struct inflater *inflater = context;

    (void)inflateEnd(&inflater->stream);
    free(inflater);
}

/* The size of the text, and whether all of it is there. */
static int measure(struct inflater *inflater, uint64_t *size,
                   struct fault *fault) {
    uint8_t *piece = malloc(PIECE_SIZE);
    size_t got = 1;
    int result = piece != NULL
                     ? QRES_OK
                     : fault_set(fault, QRES_E_MEMORY, "out of memory");

    while (result == QRES_OK && got != 0) {
        result = read_on(inflater, piece, PIECE_SIZE, &got, fault);
    }
    *size = inflater->position;
    rewind_text(inflater);
    free(piece);
    return result;
}

int input_inflate(struct input *input, struct fault *fault) {
    struct inflater *inflater = calloc(1, sizeof *inflater);

    /* 15 bits of window, 16 for the head and the checksum of gzip. */
    if (inflater == NULL || inflateInit2(&inflater->stream, 15 + 16) != Z_OK) {
        free(inflater);
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    inflater->packed = *input;
    input->source = read_text;
    input->context = inflater;
    input->release = release;
    input->held_size = 0;
    input->size = 0;
    input->is_unpacked = true;
    return input->can_seek ? measure(inflater, &input->size, fault) : QRES_OK;
}

#else

int input_inflate(struct input *input, struct fault *fault) {
    (void)input;
    return fault_set(fault, QRES_E_ARG,
                     "gzip input requires a build with zlib; unpack it first "
                     "with gunzip, or use --type for raw samples");
}

#endif
