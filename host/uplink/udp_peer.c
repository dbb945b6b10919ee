/*
 * udp_peer.c: the sockets of a stream that travels as datagrams.
 *
 * Host room: telemetry.
 */
#include "udp_peer.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define START_MS 2000 /* for a receiver that begins a little later */
#define TAKEN_MS 200  /* without refusal: somebody seems to listen */

/* ---- addresses ---------------------------------------------------------- */

/* To be freed; NULL and a fault if there are none. */
static struct addrinfo *find_addresses(const char *place, int family, int flags,
                                       struct fault *fault) {
    struct addrinfo hints = {
        .ai_family = family, .ai_socktype = SOCK_DGRAM, .ai_flags = flags};
    struct addrinfo *found = NULL;
    const char *colon = strrchr(place, ':');
    const char *name = place;
    size_t size = colon != NULL ? (size_t)(colon - place) : 0;
    char host[256];
    int error;

    if (size >= 2 && name[0] == '[' && name[size - 1] == ']') {
        name++;
        size -= 2;
    }
    if (size >= sizeof host) {
        (void)fault_set(fault, QRES_E_ARG, "--udp: the name is too long");
        return NULL;
    }
    memcpy(host, name, size);
    host[size] = '\0';
    error = getaddrinfo(size != 0 ? host : NULL,
                        colon != NULL ? colon + 1 : place, &hints, &found);
    if (error != 0) {
        (void)fault_set(fault, QRES_E_IO, "--udp %s: %s", place,
                        gai_strerror(error));
        return NULL;
    }
    return found;
}

/* ---- receiver ----------------------------------------------------------- */

/* The first address that can be had. */
static int bind_first(const char *place, int family, struct fault *fault) {
    struct addrinfo *found = find_addresses(place, family, AI_PASSIVE, fault);
    int only_6 = 0;
    int error = 0;
    int fd = -1;

    for (struct addrinfo *at = found; at != NULL && fd < 0; at = at->ai_next) {
        fd = socket(at->ai_family, SOCK_DGRAM, 0);
        if (fd >= 0 && at->ai_family == AF_INET6) {
            (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only_6,
                             sizeof only_6);
        }
        if (fd >= 0 && bind(fd, at->ai_addr, at->ai_addrlen) != 0) {
            error = errno;
            (void)close(fd);
            fd = -1;
        }
    }
    if (found != NULL) {
        freeaddrinfo(found);
    }
    if (fd < 0) {
        (void)fault_set(fault, QRES_E_IO, "--udp %s: %s", place,
                        strerror(error != 0 ? error : errno));
    }
    return fd;
}

int udp_bind(const char *place, struct fault *fault) {
    const char *colon = strrchr(place, ':');

    if (colon == NULL || colon == place) {
        struct fault ignored = {0}; /* a machine without IPv6 */
        int fd = bind_first(place, AF_INET6, &ignored);

        return fd >= 0 ? fd : bind_first(place, AF_INET, fault);
    }
    return bind_first(place, AF_UNSPEC, fault);
}

/* ---- sender ------------------------------------------------------------- */

int64_t udp_now_ms(void) {
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int udp_peer_open(struct udp_peer *peer, const char *place,
                  struct fault *fault) {
    struct addrinfo *found = find_addresses(place, AF_UNSPEC, 0, fault);

    memset(peer, 0, sizeof *peer);
    if (found == NULL) {
        return fault->result;
    }
    for (const struct addrinfo *at = found;
         at != NULL && peer->count < UDP_ADDRESSES_MAX; at = at->ai_next) {
        int fd = socket(at->ai_family, SOCK_DGRAM, 0);

        if (fd >= 0 && connect(fd, at->ai_addr, at->ai_addrlen) == 0) {
            peer->sockets[peer->count++] = fd;
        } else if (fd >= 0) {
            (void)close(fd);
        }
    }
    freeaddrinfo(found);
    peer->start_ms = udp_now_ms();
    return peer->count != 0 ? QRES_OK
                            : fault_set(fault, QRES_E_IO, "--udp %s: %s", place,
                                        strerror(errno));
}

static bool is_refusal(int error) {
    return error == ECONNREFUSED || error == EHOSTUNREACH ||
           error == ENETUNREACH;
}

static void note_refusal(struct udp_peer *peer) {
    peer->refused_ms = udp_now_ms();
    peer->taken_ms = 0;
    peer->is_refused = true;
}

/*
 * The system reports a refusal with the next call, which then does nothing: so
 * a frame is tried once for each address, and once again.
 */
void udp_peer_send(struct udp_peer *peer, const uint8_t *frame, size_t size) {
    int64_t now = udp_now_ms();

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
        int64_t rest = until_ms - udp_now_ms();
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
