/*
 * link_address.h: addresses of the swarm, of the system, and as text.
 *
 * Module: swarm/fleet. Spec: spec/protocol.md 8.1.
 */
#ifndef LINK_ADDRESS_H
#define LINK_ADDRESS_H

#include <sys/socket.h>

#include "qres/swarm.h"

/* One that a datagram came from. */
void link_address_take(struct qres_address *address,
                       const struct sockaddr *from);

/*
 * One that a datagram goes to; `is_ipv4` says of what kind the socket is.
 * Returns 0, or QRES_E_RANGE if it cannot send there.
 */
QRES_MUST_CHECK int link_address_give(const struct qres_address *address,
                                      int is_ipv4, struct sockaddr_storage *to);

/* "192.0.2.7:7300", "[fe80::1%eth0]:7300". Returns 0, or QRES_E_DATA. */
QRES_MUST_CHECK int link_address_read(struct qres_address *address,
                                      const char *text);

/* 1 if it means something on one network link of this machine only. */
int link_address_is_local(const struct qres_address *address);

enum { LINK_ADDRESS_TEXT = 80 };

void link_address_write(const struct qres_address *address,
                        char text[LINK_ADDRESS_TEXT]);

#endif
