/*
 * udp_peer.c: the sockets of a stream that travels as datagrams.
 *
 * Module: radio/telemetry.
 */
#include "radio_telemetry_private.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base_os.h"
#include "wall_clock.h"

#define START_MS 2000 /* for a receiver that begins a little later */
#define TAKEN_MS 200  /* without refusal: somebody seems to listen */

/* ---- addresses ---------------------------------------------------------- */

/* Returns QRES_OK with at least one endpoint, or a fault. */
static int find_endpoints(const char *place, bool is_receiver,
                          struct net_endpoints *found, struct fault *fault) {
    static const struct net_address wildcards[] = {
        {NET_HOST_IPV6, 0, "::"}, {NET_HOST_IPV4, 0, "0.0.0.0"}};
    struct net_address address;
    const char *error;

    found->count = 0;
    if (!net_address_parse(&address, place,
                           NET_LOOSE_HOST | NET_SERVICE_NAME)) {
        return fault_set(fault,
                         strlen(place) > NET_HOST_SIZE ? QRES_E_ARG : QRES_E_IO,
                         "invalid --udp value '%.80s': expected PORT, "
                         "HOST:PORT or [IPV6]:PORT",
                         place);
    }
    if (is_receiver && address.kind == NET_HOST_NONE) {
        for (; found->count < 2; found->count++) {
            struct net_address wildcard = wildcards[found->count];

            wildcard.port = address.port;
            (void)net_address_resolve_one(&wildcard,
                                          &found->list[found->count]);
        }
        return QRES_OK;
    }
    error = net_address_resolve(&address, found);
    return error == NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_IO, "cannot resolve --udp %s: %s",
                           place, error);
}

/* ---- receiver ----------------------------------------------------------- */

/* Binds the first endpoint that is available. */
int udp_bind(const char *place, struct fault *fault) {
    const int only_6 = 0;
    struct net_endpoints found;
    int error = 0;

    if (find_endpoints(place, true, &found, fault) != QRES_OK) {
        return -1;
    }
    for (size_t i = 0; i < found.count; i++) {
        const struct net_endpoint *endpoint = &found.list[i];
        int fd = socket(endpoint->any.sa_family, SOCK_DGRAM, 0);

        if (fd < 0) {
            error = error != 0 ? error : errno;
            continue;
        }
        if (endpoint->any.sa_family == AF_INET6) {
            (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only_6,
                             sizeof only_6);
        }
        if (bind(fd, &endpoint->any, endpoint->size) == 0) {
            return fd;
        }
        error = errno;
        (void)close(fd);
    }
    (void)fault_set(fault, QRES_E_IO, "cannot listen on --udp %s: %s", place,
                    strerror(error));
    return -1;
}

/* ---- sender ------------------------------------------------------------- */

int udp_peer_open(struct udp_peer *peer, const char *place,
                  struct fault *fault) {
    struct net_endpoints found;
    int result = find_endpoints(place, false, &found, fault);

    memset(peer, 0, sizeof *peer);
    if (result != QRES_OK) {
        return result;
    }
    for (size_t i = 0; i < found.count && peer->count < UDP_ADDRESSES_MAX;
         i++) {
        const struct net_endpoint *endpoint = &found.list[i];
        int fd = socket(endpoint->any.sa_family, SOCK_DGRAM, 0);

        if (fd >= 0 && connect(fd, &endpoint->any, endpoint->size) == 0) {
            peer->sockets[peer->count++] = fd;
        } else if (fd >= 0) {
            (void)close(fd);
        }
    }
    peer->start_ms = (int64_t)monotonic_ms();
    return peer->count != 0
               ? QRES_OK
               : fault_set(fault, QRES_E_IO, "cannot connect to --udp %s: %s",
                           place, strerror(errno));
}

static bool is_refusal(int error) {
    return error == ECONNREFUSED || error == EHOSTUNREACH ||
           error == ENETUNREACH;
}

static void note_refusal(struct udp_peer *peer) {
    peer->refused_ms = (int64_t)monotonic_ms();
    peer->taken_ms = 0;
    peer->is_refused = true;
}

/*
 * The system reports a refusal with the next call, which then does nothing: so
 * a frame is tried once for each address, and once again.
 */
void udp_peer_send(struct udp_peer *peer, const uint8_t *frame, size_t size) {
    int64_t now = (int64_t)monotonic_ms();

    if (peer->taken_ms == 0) {
        peer->taken_ms = now;
    }
    peer->was_there |= now - peer->taken_ms > TAKEN_MS;
    if (size != 0) {
        memcpy(peer->frame, frame, size);
    }
    peer->size = size;
    for (unsigned i = 0; i <= peer->count; i++) {
        /* What is lost otherwise is lost as on the way. */
        if (send(peer->sockets[peer->at], peer->frame, size, 0) >= 0 ||
            !is_refusal(errno)) {
            return;
        }
        note_refusal(peer);
        peer->at = (peer->at + 1) % peer->count;
    }
}

size_t udp_peer_hear(struct udp_peer *peer, int64_t until_ms, uint8_t *frame) {
    unsigned refusals = 0;

    while (true) {
        int64_t rest = until_ms - (int64_t)monotonic_ms();
        struct pollfd one = {.fd = peer->sockets[peer->at], .events = POLLIN};
        ssize_t got;

        /* Refused by all: only the time is waited for. */
        if (poll(&one, refusals < peer->count ? 1 : 0,
                 rest > 0 ? (int)rest : 0) <= 0) {
            return 0;
        }
        got = recv(one.fd, frame, UDP_DATAGRAM, 0);
        if (got > 0) {
            peer->was_there = true;
            peer->is_refused = false;
            return (size_t)got;
        }
        if (got < 0 && is_refusal(errno)) {
            note_refusal(peer);
            refusals++;
            QRES_ASSERT(peer->count != 0);
            peer->at = (peer->at + 1) % peer->count;
            if (refusals < peer->count) {
                (void)!send(peer->sockets[peer->at], peer->frame, peer->size,
                            0);
            }
        }
    }
}

bool udp_peer_is_hopeless(const struct udp_peer *peer) {
    return !peer->was_there && peer->refused_ms - peer->start_ms >= START_MS;
}

void udp_peer_close(struct udp_peer *peer) {
    for (unsigned i = 0; i < peer->count; i++) {
        (void)close(peer->sockets[i]);
    }
    peer->count = 0;
}
