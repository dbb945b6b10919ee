/*
 * transfers.h: moves payloads between members, with congestion control.
 *
 * Module: swarm/exact. Spec: spec/transfers.md.
 *
 * The receiver drives a transfer. The module has no socket and no clock. It
 * does not verify what it fetches, and no callback may call it.
 */
#ifndef QRES_HOST_TRANSFERS_H
#define QRES_HOST_TRANSFERS_H

#include "model_layout.h"
#include "qres/swarm.h"
#include "spool.h"

/* Names a payload. */
struct payload_key {
    uint8_t kind; /* opaque to this module */
    uint8_t id[PAYLOAD_ID_SIZE];
};

struct transfer_port {
    /* Sends a datagram over an authenticated link. */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    /* Returns the size of a payload that this member serves, or 0. */
    size_t (*measure)(void *context, const struct payload_key *key);
    /* Reads a part of a payload that it has just measured. */
    bool (*read)(void *context, const struct payload_key *key, size_t offset,
                 uint8_t *out, size_t size);
    void *context;
};

/* All transfers of a member, and what it has learned about each path. */
struct transfers;
/* One download. */
struct payload_download;

enum transfer_state {
    TRANSFER_RUNNING,
    TRANSFER_STALLED, /* nothing new has arrived for a while, or it is paused */
    /* The others are final. */
    TRANSFER_COMPLETE,
    TRANSFER_REFUSED, /* the source has no such payload, or a larger one */
    TRANSFER_FAILED   /* the spool cannot be written */
};

/* Returns NULL if memory runs out. */
struct transfers *transfers_open(const struct transfer_port *port,
                                 size_t datagram_size);
/* Requires that all downloads are closed. Accepts NULL. */
void transfers_close(struct transfers *all);

/* Whether a datagram belongs to this protocol. */
bool transfers_is_datagram(const uint8_t *bytes, size_t size);
/*
 * Processes a datagram, and ignores a malformed one. Returns true if a download
 * has reached a final state.
 */
bool transfers_receive(struct transfers *all, uint64_t now_us,
                       const struct qres_address *from, const uint8_t *bytes,
                       size_t size);
/* Returns the time of the next tick, or UINT64_MAX. Any call can change it. */
uint64_t transfers_due(const struct transfers *all);
/* Sends the requests that are due. An early tick is harmless. */
void transfers_tick(struct transfers *all, uint64_t now_us);

/*
 * Creates a paused download of at most `size_max` bytes into an empty spool,
 * which must outlive it. Returns NULL if memory runs out.
 */
struct payload_download *transfer_open(struct transfers *all,
                                       const struct payload_key *key,
                                       size_t size_max,
                                       struct payload_spool *into);
/* Accepts NULL. */
void transfer_close(struct payload_download *transfer);

/*
 * Continues a download from this address, or pauses it for NULL. What has
 * arrived is kept. Repeating the current address has no effect.
 */
void transfer_set_source(struct payload_download *transfer, uint64_t now_us,
                         const struct qres_address *from);

enum transfer_state transfer_get_state(const struct payload_download *transfer,
                                       uint64_t now_us);

#endif
