/*
 * link_address.c: addresses of the swarm, of the system, and as text.
 *
 * Host room: link. Spec: spec/protocol.md 8.1.
 */
#include "link_address.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const uint8_t mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

int link_address_is_local(const struct qres_address *address) {
    return address->bytes[0] == 0xfe && (address->bytes[1] & 0xc0) == 0x80;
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
        return memcmp(bytes, mapped, sizeof mapped) == 0 ? 0 : QRES_E_RANGE;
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

size_t link_address_cost(const struct qres_address *to, size_t size) {
    return size + 8 + (memcmp(to->bytes, mapped, sizeof mapped) == 0 ? 20 : 40);
}

/* ---- text --------------------------------------------------------------- */

/* The number of an IPv6 address, "%eth0" behind one of a network link. */
static int read_six(const char *host, struct qres_address *address) {
    uint8_t *bytes = address->bytes;
    char number[LINK_ADDRESS_TEXT];
    size_t size = strcspn(host, "%");
    unsigned scope = 0;

    (void)snprintf(number, sizeof number, "%.*s", (int)size, host);
    if (inet_pton(AF_INET6, number, bytes) != 1) {
        return QRES_E_DATA;
    }
    if (host[size] != '\0') {
        scope = if_nametoindex(host + size + 1);
    }
    if (link_address_is_local(address) != (scope != 0) || scope > UINT16_MAX) {
        return QRES_E_DATA;
    }
    if (scope != 0) {
        bytes[2] = (uint8_t)(scope >> 8);
        bytes[3] = (uint8_t)scope;
    }
    return QRES_OK;
}

static int read_port(const char *text, uint8_t *bytes) {
    char *end;
    long port = text[0] >= '0' && text[0] <= '9' ? strtol(text, &end, 10) : 0;

    if (port < 1 || port > UINT16_MAX || *end != '\0') {
        return QRES_E_DATA;
    }
    bytes[0] = (uint8_t)(port >> 8);
    bytes[1] = (uint8_t)port;
    return QRES_OK;
}

int link_address_read(struct qres_address *address, const char *text) {
    const char *colon = strrchr(text, ':');
    char host[LINK_ADDRESS_TEXT] = "";
    struct qres_address found = {{0}};
    size_t size = colon == NULL ? 0 : (size_t)(colon - text);

    if (size == 0 || size >= sizeof host ||
        read_port(colon + 1, found.bytes + 16) != QRES_OK) {
        return QRES_E_DATA;
    }
    memcpy(host, text, size);
    if (host[0] == '[') {
        if (host[size - 1] != ']') {
            return QRES_E_DATA;
        }
        host[size - 1] = '\0';
        if (read_six(host + 1, &found) != QRES_OK) {
            return QRES_E_DATA;
        }
    } else {
        memcpy(found.bytes, mapped, sizeof mapped);
        if (inet_pton(AF_INET, host, found.bytes + sizeof mapped) != 1) {
            return QRES_E_DATA;
        }
    }
    *address = found;
    return QRES_OK;
}

void link_address_write(const struct qres_address *address,
                        char text[LINK_ADDRESS_TEXT]) {
    const uint8_t *bytes = address->bytes;
    unsigned port = (unsigned)bytes[16] << 8 | bytes[17];
    unsigned scope = (unsigned)bytes[2] << 8 | bytes[3];
    char host[INET6_ADDRSTRLEN] = "";
    char name[IF_NAMESIZE + 1] = "";
    uint8_t plain[16];

    memcpy(plain, bytes, sizeof plain);
    if (memcmp(bytes, mapped, sizeof mapped) == 0) {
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
