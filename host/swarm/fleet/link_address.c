/*
 * link_address.c: addresses of the swarm, of the system, and as text.
 *
 * Module: swarm/fleet. Spec: spec/protocol.md 8.1.
 */
#include "swarm_fleet_private.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "link_udp.h"

static const uint8_t mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

/* 1 if it means something on one network link of this machine only. */
static int link_address_is_local(const struct qres_address *address) {
    return address->bytes[0] == 0xfe && (address->bytes[1] & 0xc0) == 0x80;
}

int link_address_is_ipv4(const struct qres_address *address) {
    return memcmp(address->bytes, mapped, sizeof mapped) == 0;
}

int link_address_is_loopback(const struct qres_address *address) {
    return link_address_is_ipv4(address)
               ? address->bytes[12] == 127
               : memcmp(address->bytes, &in6addr_loopback, 16) == 0;
}

void link_address_take(struct qres_address *address,
                       const struct sockaddr *from) {
    uint8_t *bytes = address->bytes;

    if (from->sa_family == AF_INET) {
        struct sockaddr_in four;

        memcpy(&four, from, sizeof four);
        memcpy(bytes, mapped, sizeof mapped);
        memcpy(bytes + 12, &four.sin_addr, 4);
        memcpy(bytes + 16, &four.sin_port, 2);
    } else {
        struct sockaddr_in6 six;

        memcpy(&six, from, sizeof six);
        memcpy(bytes, &six.sin6_addr, 16);
        memcpy(bytes + 16, &six.sin6_port, 2);
        if (link_address_is_local(address)) {
            bytes[2] = (uint8_t)(six.sin6_scope_id >> 8);
            bytes[3] = (uint8_t)six.sin6_scope_id;
        }
    }
}

int link_address_give(const struct qres_address *address, int is_ipv4,
                      struct sockaddr_storage *to) {
    const uint8_t *bytes = address->bytes;
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    struct sockaddr_in four = {.sin_family = AF_INET};

    memset(to, 0, sizeof *to);
    if (is_ipv4) {
        memcpy(&four.sin_addr, bytes + 12, 4);
        memcpy(&four.sin_port, bytes + 16, 2);
        memcpy(to, &four, sizeof four);
        return link_address_is_ipv4(address) ? 0 : QRES_E_RANGE;
    }
    memcpy(&six.sin6_addr, bytes, 16);
    memcpy(&six.sin6_port, bytes + 16, 2);
    if (link_address_is_local(address)) {
        six.sin6_scope_id = (uint32_t)bytes[2] << 8 | bytes[3];
        six.sin6_addr.s6_addr[2] = 0;
        six.sin6_addr.s6_addr[3] = 0;
    }
    memcpy(to, &six, sizeof six);
    return QRES_OK;
}

/* ---- text --------------------------------------------------------------- */

void link_address_write(const struct qres_address *address,
                        char text[LINK_ADDRESS_TEXT]) {
    const uint8_t *bytes = address->bytes;
    unsigned port = (unsigned)bytes[16] << 8 | bytes[17];
    unsigned scope = (unsigned)bytes[2] << 8 | bytes[3];
    char host[INET6_ADDRSTRLEN] = "";
    char name[IF_NAMESIZE + 1] = "";
    uint8_t plain[16];

    memcpy(plain, bytes, sizeof plain);
    if (link_address_is_ipv4(address)) {
        (void)inet_ntop(AF_INET, bytes + 12, host, sizeof host);
        (void)snprintf(text, LINK_ADDRESS_TEXT, "%s:%u", host, port);
        return;
    }
    if (link_address_is_local(address)) {
        plain[2] = plain[3] = 0;
        name[0] = '%';
        if (if_indextoname(scope, name + 1) == NULL) {
            (void)snprintf(name, sizeof name, "%%%u", scope);
        }
    }
    (void)inet_ntop(AF_INET6, plain, host, sizeof host);
    (void)snprintf(text, LINK_ADDRESS_TEXT, "[%s%s]:%u", host, name, port);
}
