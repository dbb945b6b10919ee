/*
 * uplink_pieces.c: joins the pieces of frames that exceeded a packet.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 2.2. Pieces never expire by time,
 * because a duty cycle or a stopped recorder can put days between them.
 */
#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"
#include "radio_uplink_private.h"

#define FIRST         128
#define LAST          64
#define COUNTER_COUNT 64
#define HEADER_SIZE   2
#define CHECKSUM_SIZE 2
#define REPORT_SIZE   5
#define FRAME_MIN     3
/* With a padding byte. */
#define MESSAGE_MAX (CHECKSUM_SIZE + REPORT_SIZE + UPLINK_FRAME_MAX + 1)
/* The longest message, whose last piece may be late. */
#define DISTANCE_MAX (131 + COUNTER_COUNT / 2)

bool uplink_is_piece(struct qres_cell packet) {
    uint32_t hash;

    return packet.size > HEADER_SIZE && packet.text[0] == 0 &&
           !uplink_is_schema_frame(packet, &hash);
}

uint8_t uplink_piece_check(struct qres_cell packet) {
    size_t at = HEADER_SIZE + CHECKSUM_SIZE;

    if (!uplink_is_piece(packet) || (packet.text[1] & FIRST) == 0) {
        return 0;
    }
    at += at < packet.size && packet.text[at] == 0 ? REPORT_SIZE : 0;
    return at < packet.size ? packet.text[at] : 0;
}

/* Keeps the list sorted by position, which is in `row`. */
static int keep_piece(struct uplink_device *device, struct uplink_entry *piece,
                      size_t *index) {
    struct uplink_list *pieces = &device->lists[UPLINK_PIECES];

    piece->row = device->piece_position =
        uplink_unwrap(piece->bytes[1] % COUNTER_COUNT, COUNTER_COUNT,
                      device->piece_position - 1);
    *index = 0;
    for (size_t i = pieces->count; i-- != 0;) {
        const struct uplink_entry *kept = pieces->items[i];

        if (kept->row == piece->row ||
            llabs(kept->row - piece->row) > DISTANCE_MAX) {
            device->stats.duplicate_frames +=
                kept->row == piece->row &&
                qres_cell_same(uplink_bytes(kept), uplink_bytes(piece));
            uplink_list_delete(pieces, i, 1);
        } else {
            *index += kept->row < piece->row;
        }
    }
    return uplink_list_insert(pieces, *index, piece);
}

/* Whether the piece at `index` continues the one before it. */
static bool is_continuation(const struct uplink_list *pieces, size_t index) {
    return index != 0 && index != pieces->count &&
           pieces->items[index]->row == pieces->items[index - 1]->row + 1 &&
           (pieces->items[index]->bytes[1] & FIRST) == 0 &&
           (pieces->items[index - 1]->bytes[1] & LAST) == 0;
}

/* Returns the size of the message, or 0 if the pieces do not form one. */
static size_t join(const struct uplink_list *pieces, size_t first, size_t last,
                   uint8_t message[MESSAGE_MAX]) {
    size_t size = 0;

    if ((pieces->items[first]->bytes[1] & FIRST) == 0 ||
        (pieces->items[last]->bytes[1] & LAST) == 0) {
        return 0;
    }
    for (size_t i = first; i <= last; i++) {
        size_t part = (size_t)pieces->items[i]->size - HEADER_SIZE;

        if (size + part > MESSAGE_MAX) {
            return 0;
        }
        memcpy(message + size, pieces->items[i]->bytes + HEADER_SIZE, part);
        size += part;
    }
    size -= size != 0 && message[size - 1] == 0;
    return size >= CHECKSUM_SIZE + FRAME_MIN &&
                   uplink_hash(0, message + CHECKSUM_SIZE,
                               size - CHECKSUM_SIZE) >>
                           16 ==
                       qres_load16(message)
               ? size
               : 0;
}

int uplink_join_piece(struct uplink_device *device, struct uplink_entry *piece,
                      struct uplink_entry **frame) {
    struct uplink_list *pieces = &device->lists[UPLINK_PIECES];
    uint8_t message[MESSAGE_MAX];
    size_t first;
    size_t last;
    size_t start = CHECKSUM_SIZE;
    size_t size;

    *frame = NULL;
    RETURN_IF_ERROR(keep_piece(device, piece, &first));
    for (last = first; is_continuation(pieces, last + 1);) {
        last++;
    }
    while (is_continuation(pieces, first)) {
        first--;
    }
    size = join(pieces, first, last, message);
    start += size != 0 && message[start] == 0 ? REPORT_SIZE : 0;
    if (size < start + FRAME_MIN || size > start + UPLINK_FRAME_MAX ||
        message[start] == 0 || message[size - 1] == 0) {
        return QRES_OK;
    }
    *frame =
        uplink_entry_create((struct qres_cell){message + start, size - start},
                            pieces->items[first]->arrival_ns);
    if (*frame == NULL) {
        return QRES_E_MEMORY;
    }
    (*frame)->flags = pieces->items[first]->flags | UPLINK_JOINED;
    if (start != CHECKSUM_SIZE) {
        (*frame)->flags |= UPLINK_COUNTED;
        (*frame)->dropped = qres_load32(message + CHECKSUM_SIZE + 1);
    }
    uplink_list_delete(pieces, first, last + 1 - first);
    return QRES_OK;
}
