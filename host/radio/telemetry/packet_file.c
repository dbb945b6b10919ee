/*
 * packet_file.c: rows as a file of packets, and back.
 *
 * Module: radio/telemetry.
 */
#include "output.h"
#include "radio_telemetry_private.h"
#include "sample_set.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- writing ------------------------------------------------------------ */

static int put_packet(struct output *out, const uint8_t *packet, size_t size,
                      struct fault *fault) {
    uint8_t head[2];
    int result;

    if (size > PACKET_SIZE_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "a compressed packet of %zu bytes exceeds the limit "
                         "of %d bytes; reduce --rows",
                         size, PACKET_SIZE_MAX);
    }
    qres_store16(head, (uint16_t)size);
    result = output_write(out, head, sizeof head, fault);
    return result == QRES_OK ? output_write(out, packet, size, fault) : result;
}

static int put_head(const struct packet_link *own, struct output *out,
                    struct fault *fault) {
    uint8_t magic[QRES_MAGIC_SIZE];
    int result;

    qres_magic_pack(magic);
    result = output_write(out, magic, sizeof magic, fault);
    return result == QRES_OK
               ? output_write(out, own->chunk, own->chunk_size, fault)
               : result;
}

int packet_file_write(struct packet_link *own, const struct sample_set *set,
                      uint32_t resync, struct output *out,
                      struct packet_counts *counts, struct fault *fault) {
    size_t room = own->link.rows * own->row_size + QRES_PACKET_EXTRA;
    uint8_t *packet = malloc(room);
    struct qres_packet_encoder encoder;
    int result = packet != NULL ? QRES_OK : QRES_E_MEMORY;

    if (result == QRES_OK) {
        result = packet_link_encoder(own, resync, &encoder);
    }
    if (result != QRES_OK) {
        free(packet);
        return fault_set(fault, result, "cannot encode packets: %s",
                         qres_result_text(result));
    }
    result = put_head(own, out, fault);
    for (uint64_t row = 0; result == QRES_OK && row < set->rows;) {
        uint64_t left = set->rows - row;
        uint32_t rows = left < own->link.rows ? (uint32_t)left : own->link.rows;
        size_t size = 0;

        result =
            qres_packet_encode(&encoder, set->samples + row * own->row_size,
                               rows, packet, room, &size);
        result = result == QRES_OK
                     ? put_packet(out, packet, size, fault)
                     : fault_set(fault, result, "cannot encode packets: %s",
                                 qres_result_text(result));
        counts->packets++;
        counts->cold += encoder.since == 1;
        counts->packet_bytes += size;
        row += rows;
    }
    counts->rows = set->rows;
    free(packet);
    return result;
}

/* ---- reading ------------------------------------------------------------ */

struct taking {
    struct qres_packet_decoder decoder;
    struct packet_counts *counts;
    uint8_t *rows;
    size_t room;
    size_t row_size;
};

static void refuse(struct taking *taking, int result, size_t at) {
    struct packet_counts *counts = taking->counts;

    (void)fault_at(
        &counts->damage, result, at, "cannot decode packet %" PRIu64 ": %s; %s",
        counts->packets + counts->refused, qres_result_text(result),
        result == QRES_E_END || result == QRES_E_DUPLICATE ||
                result == QRES_E_LATE
            ? "it was skipped"
            : "decoding resumes at the next self-contained (cold) packet, "
              "which `encode --resync N` makes more frequent");
    counts->refused++;
}

/* A link loses packets: those that are whole and have what they need count. */
static int take_packet(struct taking *taking, const uint8_t *file, size_t at,
                       size_t length, struct output *out, struct fault *fault) {
    struct packet_counts *counts = taking->counts;
    struct qres_packet_info info;
    int error = qres_packet_decode(&taking->decoder, file + at + 2, length,
                                   taking->rows, taking->room, &info);

    if (error != QRES_OK) {
        refuse(taking, error, at);
        return QRES_OK;
    }
    counts->packets++;
    counts->cold += info.kind != QRES_FRAME_WARM;
    counts->packet_bytes += length;
    counts->rows += info.rows;
    counts->lost += info.lost;
    return output_write(out, taking->rows, info.rows * taking->row_size, fault);
}

int packet_file_read(const struct packet_link *own, const uint8_t *file,
                     size_t size, struct output *out,
                     struct packet_counts *counts, struct fault *fault) {
    struct taking taking = {.counts = counts,
                            .room = QRES_ROWS_MAX * own->row_size,
                            .row_size = own->row_size};
    size_t at = QRES_MAGIC_SIZE + own->chunk_size;
    int result;

    taking.rows = malloc(taking.room);
    result = taking.rows != NULL
                 ? qres_packet_decoder_init(&taking.decoder, &own->link,
                                            own->state, own->state_size)
                 : QRES_E_MEMORY;
    if (result != QRES_OK) {
        (void)fault_set(fault, result, "cannot decode packets: %s",
                        qres_result_text(result));
    }
    while (result == QRES_OK && at < size) {
        size_t length = size - at >= 2 ? qres_load16(file + at) : 0;

        if (size - at < 2 + length) {
            refuse(&taking, QRES_E_END, at);
            break;
        }
        result = take_packet(&taking, file, at, length, out, fault);
        at += 2 + length;
    }
    free(taking.rows);
    return result;
}
