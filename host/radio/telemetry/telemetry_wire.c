/*
 * telemetry_wire.c: a stream's frames in a file or pipe, and rows out of it.
 *
 * Module: radio/telemetry. Magic, chunk STREAM, then each frame behind its size
 * (u16).
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "input.h"
#include "output.h"
#include "radio_telemetry_private.h"
#include "sample_set.h"

#define LINK_SIZE_MAX (1u << 20)

static int refuse(struct fault *fault, int result) {
    return fault_set(fault, result, "cannot process the stream: %s",
                     qres_result_text(result));
}

/* ---- the link at the front ---------------------------------------------- */

int telemetry_link_write(const struct telemetry_link *own, struct output *out,
                         struct fault *fault) {
    uint8_t magic[QRES_MAGIC_SIZE];
    uint8_t *chunk = malloc(own->payload_size + QRES_CHUNK_EXTRA);
    size_t size = 0;
    int result = QRES_E_MEMORY;

    qres_magic_pack(magic);
    if (chunk != NULL) {
        result =
            qres_chunk_pack(QRES_CHUNK_STREAM, own->payload, own->payload_size,
                            chunk, own->payload_size + QRES_CHUNK_EXTRA, &size);
    }
    if (result != QRES_OK) {
        free(chunk);
        return refuse(fault, result);
    }
    result = output_write(out, magic, sizeof magic, fault);
    if (result == QRES_OK) {
        result = output_write(out, chunk, size, fault);
    }
    free(chunk);
    return result;
}

/* All `size` bytes, or QRES_E_END. */
static int read_whole(struct input *in, uint8_t *bytes, size_t size,
                      struct fault *fault) {
    size_t got = 0;
    int result = input_read(in, bytes, size, &got, fault);

    if (result == QRES_OK && got < size) {
        return fault_set(
            fault, QRES_E_END,
            "truncated stream; obtain a complete copy, or send it again");
    }
    return result;
}

/* Type and length of a chunk; a varint ends with a byte below 128. */
static int read_chunk_head(struct input *in, uint8_t *chunk, size_t *head,
                           size_t *length, struct fault *fault) {
    int result = read_whole(in, chunk, 1, fault);

    *head = 1;
    *length = 0;
    do {
        if (result == QRES_OK) {
            result = read_whole(in, chunk + *head, 1, fault);
        }
        if (result != QRES_OK) {
            return result;
        }
        *length |= (size_t)(chunk[*head] & 127u) << (7 * (*head - 1));
    } while (chunk[(*head)++] >= 128 && *head < 4);
    return *length <= LINK_SIZE_MAX
               ? QRES_OK
               : fault_set(fault, QRES_E_LIMIT,
                           "not a stream file; expected the "
                           "output of qres stream send");
}

int telemetry_link_take(struct telemetry_link *own, struct input *in,
                        struct fault *fault) {
    uint8_t *chunk = malloc(LINK_SIZE_MAX + QRES_CHUNK_EXTRA);
    struct qres_chunk_view view;
    uint8_t magic[QRES_MAGIC_SIZE];
    size_t head;
    size_t length = 0;
    int result;

    memset(own, 0, sizeof *own);
    if (chunk == NULL) {
        return refuse(fault, QRES_E_MEMORY);
    }
    result = read_whole(in, magic, sizeof magic, fault);
    if (result == QRES_OK) {
        result = fault_magic(
            fault, magic,
            "not a stream file; expected the output of qres stream send");
    }
    if (result == QRES_OK) {
        result = read_chunk_head(in, chunk, &head, &length, fault);
    }
    if (result == QRES_OK) {
        result = read_whole(in, chunk + head, length + 4, fault);
    }
    if (result == QRES_OK) {
        result = qres_chunk_unpack(chunk, head + length + 4,
                                   LINK_SIZE_MAX + QRES_CHUNK_EXTRA, &view);
        result = result != QRES_OK ? refuse(fault, result)
                 : view.type != QRES_CHUNK_STREAM
                     ? fault_set(fault, QRES_E_DATA,
                                 "not a stream file; expected the output of "
                                 "qres stream send")
                     : telemetry_link_read(own, view.payload, view.payload_size,
                                           fault);
    }
    free(chunk);
    return result;
}

/* ---- rows out of it ----------------------------------------------------- */

int telemetry_print_head(const struct telemetry_link *link, struct output *out,
                         struct fault *fault) {
    int result = output_print(out, fault, "row,status");

    for (uint32_t i = 0;
         result == QRES_OK && i < link->packets.schema.column_count; i++) {
        const struct qres_column *column = &link->packets.columns[i];

        result = column->name_size != 0
                     ? output_print(out, fault, ",%.*s", column->name_size,
                                    (const char *)column->name)
                     : output_print(out, fault, ",c%u", (unsigned)i);
    }
    return result == QRES_OK ? output_print(out, fault, "\n") : result;
}

/* Only NaN is no value: what the coder takes for a gap may be a real one, as
 * 0 is of a pump that mostly runs. */
static int print_cell(const struct qres_column *column, const uint8_t *sample,
                      struct output *out, struct fault *fault) {
    enum qres_type type = (enum qres_type)column->type;
    char text[SCALAR_TEXT_SIZE];
    float narrow;
    double wide;
    struct qres_front_map map;
    int64_t cell;
    int64_t x;

    qres_type_load(type, sample, 8, 1, &cell);
    if (type == QRES_TYPE_U64) {
        return output_print(out, fault, ",%" PRIu64, (uint64_t)cell);
    }
    if (type < QRES_TYPE_F32) {
        return output_print(out, fault, ",%" PRId64, cell);
    }
    if (type == QRES_TYPE_F32) {
        memcpy(&narrow, sample, sizeof narrow);
        wide = (double)narrow;
    } else {
        memcpy(&wide, sample, sizeof wide);
    }
    if (isnan(wide)) {
        return output_print(out, fault, ",");
    }
    if (column->front.base == QRES_BASE_DECIMAL &&
        column->front.unit.power == 0 &&
        qres_front_map_init(&map, type, &column->front) == QRES_OK &&
        qres_front_map_forward(&map, cell, &x)) { /* no escape */
        return output_print(out, fault, ",%.*f", column->front.places, wide);
    }
    (void)scalar_put_real(wide, type == QRES_TYPE_F32 ? 7 : 15, text);
    return output_print(out, fault, ",%s", text);
}

int telemetry_print_rows(struct telemetry_ends *ends,
                         const struct telemetry_link *link, struct output *out,
                         struct fault *fault) {
    static const char letters[] = "upce";
    struct qres_stream_row what;
    int result = QRES_OK;

    while (result == QRES_OK &&
           qres_stream_receiver_pull(&ends->receiver, &what, ends->row,
                                     ends->statuses)) {
        const uint8_t *sample = ends->row;
        char text[QRES_STREAM_COLUMNS_MAX + 1] = {0};

        for (uint32_t i = 0; i < link->packets.schema.column_count; i++) {
            text[i] = letters[ends->statuses[i] & 3];
        }
        result =
            what.count == 1
                ? output_print(out, fault, "%" PRIu64 ",%s", what.index, text)
                : output_print(out, fault, "%" PRIu64 "-%" PRIu64 ",%s",
                               what.index, what.index + what.count - 1, text);
        for (uint32_t i = 0;
             result == QRES_OK && i < link->packets.schema.column_count; i++) {
            result = print_cell(&link->packets.columns[i], sample, out, fault);
            sample +=
                qres_type_width((enum qres_type)link->packets.columns[i].type);
        }
        if (result == QRES_OK) {
            result = output_print(out, fault, "\n");
        }
    }
    return result;
}

/* ---- through a file or pipe --------------------------------------------- */

static int put_frames(struct telemetry_ends *ends, struct output *out,
                      struct fault *fault) {
    uint8_t frame[2 + QRES_STREAM_FRAME_MAX];
    size_t size;
    int result = QRES_OK;

    while (result == QRES_OK &&
           (size = qres_stream_sender_pull(&ends->sender, frame + 2)) != 0) {
        qres_store16(frame, (uint16_t)size);
        result = output_write(out, frame, 2 + size, fault);
    }
    return result;
}

int telemetry_send_file(struct telemetry_ends *ends,
                        const struct telemetry_link *link,
                        const struct sample_set *set, struct output *out,
                        struct fault *fault) {
    int result = telemetry_link_write(link, out, fault);

    for (uint64_t row = 0; result == QRES_OK && row < set->rows; row++) {
        qres_stream_sender_push(&ends->sender,
                                set->samples + row * link->packets.row_size);
        result = put_frames(ends, out, fault);
    }
    qres_stream_sender_flush(&ends->sender);
    return result == QRES_OK ? put_frames(ends, out, fault) : result;
}

/* Frames until the end of the input; a bad one is told and passed over. */
int telemetry_receive_file(struct telemetry_ends *ends,
                           const struct telemetry_link *link, struct input *in,
                           struct output *out, struct fault *fault) {
    uint8_t frame[65536];
    int worst = QRES_OK;
    int result = telemetry_print_head(link, out, fault);

    while (result == QRES_OK) {
        size_t got = 0;
        size_t size;

        result = input_read(in, frame, 2, &got, fault);
        if (result != QRES_OK || got == 0) {
            break;
        }
        size = qres_load16(frame);
        result = got == 2 ? read_whole(in, frame, size, fault)
                          : fault_set(fault, QRES_E_END,
                                      "truncated stream; obtain a complete "
                                      "copy, or send it again");
        if (result == QRES_OK) {
            int error = qres_stream_receiver_push(&ends->receiver, frame, size);

            worst = worst != QRES_OK ? worst : error;
            result = telemetry_print_rows(ends, link, out, fault);
        }
    }
    return result != QRES_OK ? result
           : worst != QRES_OK
               ? fault_set(fault, worst,
                           "cannot decode a frame: %s; obtain an intact copy "
                           "of the stream, or send it again",
                           qres_result_text(worst))
               : QRES_OK;
}
