/*
 * link_udp.h: swarm addresses and sessions over UDP.
 *
 * Module: swarm/fleet. Requires libsodium.
 */
#ifndef QRES_HOST_LINK_UDP_H
#define QRES_HOST_LINK_UDP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "qres/link.h"

/* ==== Link address (link_address.c) ======================================= */

/*
 * Addresses of the swarm, of the system, and as text. Spec: spec/protocol.md
 * 8.1.
 */

/* One that a datagram came from. */
void link_address_take(struct qres_address *address,
                       const struct sockaddr *from);

int link_address_is_ipv4(const struct qres_address *address);
int link_address_is_loopback(const struct qres_address *address);

enum { LINK_ADDRESS_TEXT = 80 };

void link_address_write(const struct qres_address *address,
                        char text[LINK_ADDRESS_TEXT]);

/* ==== Link UDP (link_udp.c) =============================================== */

/*
 * A session on a UDP socket, in a loop of libuv. Addresses are those of
 * spec/protocol.md 8.1.
 */

#include <uv.h>

/* Datagrams that wait to be sent in one system call. */
struct link_batch {
    struct qres_address to;
    size_t segment; /* the size of each datagram */
    size_t size;
    uint8_t bytes[48000]; /* more than a transfer requests at once */
};

/* Fields belong to link_udp.c. It may not move while it is open. */
struct link_udp {
    struct qres_link_session session;
    struct qres_link_config config; /* of the session */
    struct qres_link_config host;   /* as it was given */
    uv_udp_t socket;
    uv_poll_t watcher; /* of the socket; initialised if it has `data` */
    int descriptor;
    uv_timer_t timer;
    uv_prepare_t before_poll; /* these two run while sending is unfinished */
    uv_check_t after_poll;
    uint64_t unsent;     /* datagrams that the system did not take */
    uint64_t sent_bytes; /* with UDP and IP */
    uint8_t is_ipv4;     /* 1: of the socket, as this machine lacks IPv6 */
    bool can_batch;
    struct link_batch batch;
    uint8_t received[1 << 16];
};

/*
 * Begins a session on `port` of `host`.
 *
 *   config  in  copied; its `effect` receives all but QRES_LINK_SEND
 *   host    in  a number; NULL for all addresses of this machine
 *   port    in  0: any
 *
 * Returns 0 or an error of libuv; then, too, close it.
 */
int link_udp_open(struct link_udp *udp, uv_loop_t *loop,
                  const struct qres_link_config *config, const char *host,
                  unsigned port);

/*
 * Sends 1 to QRES_DATAGRAM_MAX bytes to an address. Datagrams keep their order.
 * A long one may wait for others until the loop's current phase ends, and is
 * counted only then.
 */
void link_udp_send(struct link_udp *udp, const struct qres_address *to,
                   const uint8_t *bytes, size_t size);

/*
 * Others see this end at an address. If it is one of this machine, there is no
 * router between: see qres_link_hide().
 */
void link_udp_locate(struct link_udp *udp, const struct qres_address *seen);

/* See qres_link_reconnect(). */
void link_udp_reconnect(struct link_udp *udp, const struct qres_address *to);

/* See qres_link_revoke(). */
QRES_MUST_CHECK int
link_udp_revoke(struct link_udp *udp,
                const uint8_t revocation[QRES_REVOCATION_SIZE]);

/* See qres_link_drop(). */
void link_udp_drop(struct link_udp *udp, uint64_t serial);

/*
 * Forgets all keys and closes its handles; the memory is free again when the
 * loop has run.
 */
void link_udp_close(struct link_udp *udp);

/* Microseconds since 1970, by wall_clock.h. */
uint64_t link_udp_now(void);

#endif
