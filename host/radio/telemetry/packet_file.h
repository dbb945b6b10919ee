/*
 * packet_file.h: rows as a file of packets, and back.
 *
 * Module: radio/telemetry. The form of the file is that of packets.h.
 */
#ifndef QRES_HOST_PACKET_FILE_H
#define QRES_HOST_PACKET_FILE_H

#include "output.h"
#include "packets.h"

struct packet_counts {
    uint64_t packets;
    uint64_t cold;
    uint64_t packet_bytes;
    uint64_t rows;
    uint64_t refused;    /* packets that came and could not be decoded */
    uint64_t lost;       /* numbers that did not come */
    struct fault damage; /* of the first packet that was refused */
};

/*
 * Magic, link and all rows. One packet of `resync` is cold; 1: all are, 0: the
 * first only.
 */
int packet_file_write(struct packet_link *own, const struct sample_set *set,
                      uint32_t resync, struct output *out,
                      struct packet_counts *counts, struct fault *fault);
/*
 * The rows of all packets that are whole and have what they need, behind the
 * link of the same file: a link loses some.
 */
int packet_file_read(const struct packet_link *own, const uint8_t *file,
                     size_t size, struct output *out,
                     struct packet_counts *counts, struct fault *fault);

#endif
