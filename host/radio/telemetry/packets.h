/*
 * packets.h: a file of packets: the link, then each packet with its size.
 *
 * Module: radio/telemetry. `89 51 52 45 53 0A`, version, chunk LINK, and then
 * for each packet a u16 and so many bytes.
 */
#ifndef QRES_HOST_PACKETS_H
#define QRES_HOST_PACKETS_H

#include "qres/file.h"
#include "qres/packet.h"
#include "sample_set.h"

#define PACKET_SIZE_MAX 65535 /* what a u16 holds */

/* Both ends' knowledge, and the memory behind it. */
struct packet_link {
    struct qres_link link;
    struct qres_schema schema;
    struct qres_column *columns;
    struct qres_start *starts;
    int64_t *alphabets;
    uint8_t *odds;
    uint8_t *chunk; /* LINK, as it stands in the file */
    size_t chunk_size;
    void *state; /* of encoder or decoder */
    size_t state_size;
    void *seek; /* of an encoder, where columns have series */
    size_t seek_size;
    size_t row_size;
    uint8_t *file; /* in which names and odds lie, of a link that was taken */
};

struct packet_choice {
    uint32_t packet_rows; /* 0: the default */
    uint32_t learn;       /* rows to learn from; 0: all */
    uint32_t level;       /* enum qres_level */
};

/* Front ends and starts from the samples of a set. */
int packet_link_learn(struct packet_link *own, const struct sample_set *set,
                      const struct packet_choice *choice, struct fault *fault);
/* From the start of a file: its size there is own->chunk_size. */
int packet_link_read(struct packet_link *own, const uint8_t *file, size_t size,
                     struct fault *fault);
/* That of a file of packets, for an encoder: a new device of the same kind. */
int packet_link_take(struct packet_link *own, const char *path,
                     struct fault *fault);
/* Whether the samples of a set have the columns of a link. */
int packet_link_fits(const struct packet_link *own,
                     const struct sample_set *set, struct fault *fault);
/* An encoder in the state of a link that was learnt. */
int packet_link_encoder(struct packet_link *own, uint32_t resync,
                        struct qres_packet_encoder *encoder);
void packet_link_free(struct packet_link *own);

#endif
