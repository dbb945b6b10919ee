/*
 * net_address.h: parses and resolves network addresses.
 *
 * Module: base/os. An address is PORT, IPV4:PORT, [IPV6]:PORT or NAME:PORT.
 * An IPv6 address may have a zone: [fe80::1%eth0]:7300.
 */
#ifndef QRES_NET_ADDRESS_H
#define QRES_NET_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#define NET_HOST_SIZE     256
#define NET_TEXT_SIZE     (NET_HOST_SIZE + 8)
#define NET_ENDPOINTS_MAX 8

enum net_host_kind {
    NET_HOST_NONE, /* only a port was given */
    NET_HOST_IPV4,
    NET_HOST_IPV6,
    NET_HOST_NAME
};

/* Further spellings, for the options whose releases accepted them. */
enum {
    /* ":7300", "::1:7300", "[localhost]:7300", "127.1:7300" */
    NET_LOOSE_HOST = 1,
    NET_SERVICE_NAME = 2 /* "localhost:syslog", a UDP service */
};

struct net_address {
    enum net_host_kind kind;
    uint16_t port;            /* may be 0 */
    char host[NET_HOST_SIZE]; /* without brackets */
};

/* An argument for bind or connect; unused bytes are zero. */
struct net_endpoint {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    };
    socklen_t size;
};

struct net_endpoints {
    struct net_endpoint list[NET_ENDPOINTS_MAX];
    size_t count;
};

/* Returns false if the syntax is invalid. Does not look up host names. */
bool net_address_parse(struct net_address *address, const char *text,
                       unsigned spellings);

void net_address_format(const struct net_address *address,
                        char text[NET_TEXT_SIZE]);

/*
 * Finds the endpoints in the resolver's order; blocks while it looks up a name.
 * A port alone is on the loopback interface. IPv4-mapped addresses become IPv4.
 * Returns NULL with at least one endpoint, or else a static error message.
 */
const char *net_address_resolve(const struct net_address *address,
                                struct net_endpoints *found);

/*
 * The same for a listener with one socket: the first IPv4 endpoint if there is
 * one, as it also works where IPv6 is disabled.
 */
const char *net_address_resolve_one(const struct net_address *address,
                                    struct net_endpoint *endpoint);

/* Whether only this machine can reach it. */
bool net_endpoint_is_loopback(const struct net_endpoint *endpoint);

/* The numeric address of a resolved endpoint. */
void net_endpoint_address(const struct net_endpoint *endpoint,
                          struct net_address *address);

#endif
