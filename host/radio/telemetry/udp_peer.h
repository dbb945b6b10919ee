/*
 * udp_peer.h: the sockets of a stream that travels as datagrams.
 *
 * Module: radio/telemetry. Places read "HOST:PORT" or "[::1]:PORT"; a
 * receiver's also "PORT", which is every address of the machine, IPv6 and IPv4.
 */
#ifndef QRES_HOST_UDP_PEER_H
#define QRES_HOST_UDP_PEER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "fault.h"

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

/* The socket of a receiver, or -1. */
int udp_bind(const char *place, struct fault *fault);

#endif
