/*
 * bench_packets.c: a set as cold packets, decoded and compared.
 *
 * Program: qres.
 */
#include <stdlib.h>
#include <string.h>

#include "bench.h"
#include "radio_telemetry.h"

struct ends {
    struct packet_link link;
    struct qres_packet_encoder encoder;
    struct qres_packet_decoder decoder;
    void *state; /* of the decoder; the link has the encoder's */
    uint8_t *packet;
    uint8_t *rows;
    size_t room;
};

static int open_ends(struct ends *ends, struct fault *fault) {
    struct packet_link *own = &ends->link;
    int result = QRES_E_MEMORY;

    ends->room = own->link.rows * own->row_size + QRES_PACKET_EXTRA;
    ends->state = malloc(own->state_size);
    ends->packet = malloc(ends->room);
    ends->rows = malloc(ends->room);
    if (ends->state != NULL && ends->packet != NULL && ends->rows != NULL) {
        result = packet_link_encoder(own, 1, &ends->encoder);
    }
    if (result == QRES_OK) {
        result = qres_packet_decoder_init(&ends->decoder, &own->link,
                                          ends->state, own->state_size);
    }
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result, "cannot encode packets: %s",
                           qres_result_text(result));
}

/* One packet there and back; `size` is what it took. */
static int send_rows(struct ends *ends, const uint8_t *rows, uint32_t count,
                     size_t *size, struct fault *fault) {
    struct qres_packet_info info;
    int result = qres_packet_encode(&ends->encoder, rows, count, ends->packet,
                                    ends->room, size);

    if (result == QRES_OK) {
        result = qres_packet_decode(&ends->decoder, ends->packet, *size,
                                    ends->rows, ends->room, &info);
    }
    if (result == QRES_OK &&
        memcmp(rows, ends->rows, count * ends->link.row_size) != 0) {
        result = QRES_E_DATA;
    }
    return result == QRES_OK
               ? QRES_OK
               : fault_set(
                     fault, result,
                     "packet round trip failed: the input was not restored");
}

int bench_packets(const struct sample_set *set, uint32_t rows,
                  struct figures *figures, struct fault *fault) {
    const struct packet_choice choice = {.level = QRES_LEVEL_EDGE,
                                         .packet_rows = rows};
    struct ends ends = {0};
    int result = packet_link_learn(&ends.link, set, &choice, fault);

    memset(figures, 0, sizeof *figures);
    if (result == QRES_OK) {
        result = open_ends(&ends, fault);
    }
    for (uint64_t row = 0; result == QRES_OK && row < set->rows; row += rows) {
        uint64_t left = set->rows - row;
        uint32_t count = left < rows ? (uint32_t)left : rows;
        size_t size = 0;

        result = send_rows(&ends, set->samples + row * ends.link.row_size,
                           count, &size, fault);
        figures->raw += count * ends.link.row_size;
        figures->coded += size;
    }
    packet_link_free(&ends.link);
    free(ends.state);
    free(ends.packet);
    free(ends.rows);
    return result;
}
