/*
 * telemetry.h: the two ends of a stream, with memory behind them.
 *
 * Module: radio/telemetry.
 */
#ifndef QRES_HOST_TELEMETRY_H
#define QRES_HOST_TELEMETRY_H

#include "gene_shelf.h"
#include "packets.h"
#include "qres/silence.h"
#include "output.h"

#define TELEMETRY_BUFFER 8192u /* bytes to send again from */

struct telemetry_choice {
    uint32_t learn;     /* rows to learn from; 0: the default */
    const char *bound;  /* "0.5", "temp=0.1"; NULL: none */
    const char *period; /* seconds between rows; NULL: not known */
    const char *gene;   /* of the columns: its file or id; NULL: none */
    const char *store;  /* folder of genes; NULL: the default */
    const char *udp;    /* "HOST:PORT"; NULL: files */
    const char *device; /* name in an envelope around each datagram; or NULL */
    uint32_t heartbeat; /* rows; 0: the default */
    uint32_t wait;      /* rows */
    uint32_t pace;      /* ms between rows */
    int stop; /* a descriptor: readable when receiving is to end; 0: none */
    bool one_way;
    bool no_install;
};

/* What both ends know: the link of packets, bounds, and its packed form. */
struct telemetry_link {
    struct packet_link packets;
    struct qres_stream_link stream;
    uint64_t *bounds;
    uint8_t *payload;
    size_t payload_size;
};
/* From samples, as the options say. */
int telemetry_link_learn(struct telemetry_link *own,
                         const struct sample_set *set,
                         const struct telemetry_choice *choice,
                         struct fault *fault);
/* From the payload of a chunk STREAM. */
int telemetry_link_read(struct telemetry_link *own, const uint8_t *payload,
                        size_t size, struct fault *fault);
void telemetry_link_free(struct telemetry_link *own);

/* What one model integer of a column is worth; 0 if it is no number. */
double telemetry_unit(const struct qres_column *column);
/* Bytes of memory for qres_stream_receiver_init(). */
size_t telemetry_receiver_size(const struct telemetry_link *link);

struct telemetry_ends {
    struct qres_stream_sender sender;
    struct qres_stream_receiver receiver;
    void *sender_memory;
    void *receiver_memory;
    struct gene_copy gene; /* of the sender's columns, if any */
    uint8_t *row;
    uint8_t *statuses;
};
int telemetry_ends_open(struct telemetry_ends *ends,
                        const struct telemetry_link *link,
                        const struct telemetry_choice *choice,
                        struct fault *fault);
void telemetry_ends_close(struct telemetry_ends *ends);

/* ---- frames that travel ------------------------------------------------- */

int telemetry_link_write(const struct telemetry_link *own, struct output *out,
                         struct fault *fault);
int telemetry_link_take(struct telemetry_link *own, struct input *in,
                        struct fault *fault);
/* "row,status,..." and a line for each effect of the receiver. */
int telemetry_print_head(const struct telemetry_link *link, struct output *out,
                         struct fault *fault);
int telemetry_print_rows(struct telemetry_ends *ends,
                         const struct telemetry_link *link, struct output *out,
                         struct fault *fault);

int telemetry_send_file(struct telemetry_ends *ends,
                        const struct telemetry_link *link,
                        const struct sample_set *set, struct output *out,
                        struct fault *fault);
int telemetry_receive_file(struct telemetry_ends *ends,
                           const struct telemetry_link *link, struct input *in,
                           struct output *out, struct fault *fault);
int telemetry_send_udp(struct telemetry_ends *ends,
                       const struct telemetry_link *link,
                       const struct sample_set *set,
                       const struct telemetry_choice *choice,
                       struct fault *fault);
int telemetry_receive_udp(struct telemetry_ends *ends,
                          const struct telemetry_link *link,
                          const struct telemetry_choice *choice,
                          struct output *out, struct fault *fault);

#endif
