/*
 * radio_telemetry.h: both ends of `qres packets` and `qres stream`.
 *
 * Module: radio/telemetry. It adds memory, files and sockets to qres/packet.h
 * and qres/silence.h.
 */
#ifndef QRES_HOST_RADIO_TELEMETRY_H
#define QRES_HOST_RADIO_TELEMETRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "fault.h"
#include "qres/file.h"
#include "qres/packet.h"
#include "qres/silence.h"
#include "store_folder.h"

struct input;
struct output;
struct sample_set;

/* ==== Packets ============================================================= */

/*
 * A file of packets: the link, then each packet with its size. `89 51 52 45 53
 * 0A`, version, chunk LINK, and then for each packet a u16 and so many bytes.
 */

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

/* ==== Packet file (packet_file.c) ========================================= */

/*
 * Rows as a file of packets, and back. The form of the file is that of
 * "Packets".
 */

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

/* ==== Telemetry =========================================================== */

/* The two ends of a stream, with memory behind them. */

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

/* ==== Telemetry trial (telemetry_trial.c) ================================= */

/*
 * Both ends of a stream, and a link that loses frames. Each row the sender
 * pushes it, both ends exchange frames twice at most, and the receiver's clock
 * says that the row was due.
 */

#define TRIAL_STATUSES 4 /* of enum qres_status */

/* Filled in are link, set and ends; the rest is 0. */
struct telemetry_trial {
    const struct telemetry_link *link;
    const struct sample_set *set;
    struct telemetry_ends ends;

    uint64_t frames;
    uint64_t frame_bytes;
    uint64_t asks;
    uint64_t ask_bytes;
    uint64_t lost;     /* of both */
    uint64_t recovery; /* rows from the last loss until all was known again;
                          0: none was lost, or it never was */
    uint64_t samples[TRIAL_STATUSES];    /* as known at last */
    uint64_t regimes[QRES_REGIME_COUNT]; /* rows of the sender in each */
    uint64_t still;     /* samples of columns that stand still too long */
    double worst;       /* error of what is confirmed or exact */
    double worst_share; /* of its bound */
    uint64_t broken;    /* samples beyond their bound, or not exact */
    bool ends_agree;    /* on the shared model */
};

/*
 * Sends all rows of the set. The link loses a share of the frames from 0 to 1,
 * chosen by the seed; in the last two heartbeats it loses none. The result is
 * 0 or QRES_E_MEMORY.
 */
int telemetry_trial_run(struct telemetry_trial *trial, double loss,
                        uint64_t seed, struct fault *fault);

/* ==== UDP peer (udp_peer.c) =============================================== */

/*
 * The sockets of a stream that travels as datagrams. Places read "HOST:PORT" or
 * "[::1]:PORT"; a receiver's also "PORT", which is every address of the
 * machine, IPv6 and IPv4.
 */

#define UDP_ADDRESSES_MAX 8
#define UDP_DATAGRAM      2048

/*
 * Whoever a sender talks to: the addresses of a name, in turn until one does
 * not refuse. A machine refuses where nobody listens; one that is not there
 * says nothing, and a receiver only speaks when it misses something.
 */
struct udp_peer {
    int sockets[UDP_ADDRESSES_MAX]; /* connected, a socket an address */
    unsigned count;
    unsigned at;
    bool is_refused;    /* since the caller set it to false */
    bool was_there;     /* at any time, as far as that can be known */
    int64_t start_ms;   /* of all */
    int64_t refused_ms; /* the last time; 0: never */
    int64_t taken_ms;   /* the first frame since that was not; 0: none */
    size_t size;        /* of `frame` */
    uint8_t frame[UDP_DATAGRAM]; /* the last one, for the next address */
};

int udp_peer_open(struct udp_peer *peer, const char *place,
                  struct fault *fault);
void udp_peer_send(struct udp_peer *peer, const uint8_t *frame, size_t size);
/*
 * Waits until `until_ms` of monotonic_ms() for a datagram: its size in `frame`
 * [UDP_DATAGRAM], or 0 when the time is over.
 */
size_t udp_peer_hear(struct udp_peer *peer, int64_t until_ms, uint8_t *frame);
/* Whether nobody has listened since the start, and that for long enough. */
bool udp_peer_is_hopeless(const struct udp_peer *peer);
void udp_peer_close(struct udp_peer *peer);

#endif
