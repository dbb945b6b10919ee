/*
 * telemetry_udp.c: a stream's frames as datagrams, a frame each.
 *
 * Module: radio/telemetry. Both ends wait for one socket and for time: poll()
 * does. An empty datagram ends a stream; a silent one may go on for long.
 */
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "output.h"
#include "qres_uplink.h"
#include "radio_telemetry_private.h"
#include "sample_set.h"
#include "wall_clock.h"

#define LINGER_MS   1000   /* after the last row or frame */
#define BEAT_MS     100    /* between heartbeats then */
#define PATIENCE_MS 600000 /* with a sender that says nothing, not even that */
#define FAREWELLS   3      /* one could get lost */

/* ---- sender ------------------------------------------------------------- */

static void send_frame(struct udp_peer *peer, const char *device,
                       const uint8_t *frame, size_t size) {
    uint8_t datagram[UDP_DATAGRAM];

    if (device == NULL) {
        udp_peer_send(peer, frame, size);
    } else {
        udp_peer_send(
            peer, datagram,
            qres_uplink_wrap(datagram, device, frame, (uint16_t)size));
    }
}

/* Frames out, then what is asked for until `pace_ms` have passed. */
static bool exchange(struct telemetry_ends *ends, struct udp_peer *peer,
                     const char *device, uint32_t pace_ms) {
    int64_t until = (int64_t)monotonic_ms() + pace_ms;
    uint8_t frame[UDP_DATAGRAM];
    bool was_asked = false;
    size_t size;

    do {
        while ((size = qres_stream_sender_pull(&ends->sender, frame)) != 0) {
            send_frame(peer, device, frame, size);
        }
        size = udp_peer_hear(peer, until, frame);
        was_asked |= size != 0 && qres_stream_sender_hear(&ends->sender, frame,
                                                          size) == QRES_OK;
    } while (size != 0);
    return was_asked;
}

/* The last rows are told until nobody has asked for a while. */
static void linger(struct telemetry_ends *ends, struct udp_peer *peer,
                   const char *device) {
    peer->is_refused = false;
    for (int quiet = 0; quiet < LINGER_MS; quiet += BEAT_MS) {
        qres_stream_sender_flush(&ends->sender);
        if (exchange(ends, peer, device, BEAT_MS)) {
            quiet = 0;
        }
    }
}

int telemetry_send_udp(struct telemetry_ends *ends,
                       const struct telemetry_link *link,
                       const struct sample_set *set,
                       const struct telemetry_choice *choice,
                       struct fault *fault) {
    struct udp_peer peer;
    int result = udp_peer_open(&peer, choice->udp, fault);

    if (result != QRES_OK) {
        return result;
    }
    for (uint64_t row = 0; row < set->rows && !udp_peer_is_hopeless(&peer);
         row++) {
        qres_stream_sender_push(&ends->sender,
                                set->samples + row * link->packets.row_size);
        (void)exchange(ends, &peer, choice->device, choice->pace);
    }
    if (!udp_peer_is_hopeless(&peer)) {
        linger(ends, &peer, choice->device);
    }
    if (peer.is_refused) {
        result = fault_set(fault, QRES_E_IO,
                           "no receiver at --udp %s, so rows were lost; start "
                           "qresd or qres stream receive first",
                           choice->udp);
    }
    for (int i = 0; i < FAREWELLS && result == QRES_OK; i++) {
        udp_peer_send(&peer, NULL, 0);
    }
    udp_peer_close(&peer);
    return result;
}

/* ---- receiver ----------------------------------------------------------- */

/* Whether a datagram came within the time, and nobody wants to stop. */
static bool waits(int fd, int stop, int timeout_ms) {
    struct pollfd both[2] = {{.fd = fd, .events = POLLIN},
                             {.fd = stop, .events = POLLIN}};
    int count;

    do {
        count = poll(both, stop != 0 ? 2 : 1, timeout_ms);
    } while (count < 0);
    return count > 0 && both[1].revents == 0;
}

int telemetry_receive_udp(struct telemetry_ends *ends,
                          const struct telemetry_link *link,
                          const struct telemetry_choice *choice,
                          struct output *out, struct fault *fault) {
    uint8_t frame[UDP_DATAGRAM];
    int fd = udp_bind(choice->udp, fault);
    int patience_ms = -1; /* for ever, until the first */
    int result =
        fd >= 0 ? telemetry_print_head(link, out, fault) : fault->result;

    while (result == QRES_OK && waits(fd, choice->stop, patience_ms)) {
        struct sockaddr_storage from;
        socklen_t from_size = sizeof from;
        ssize_t got = recvfrom(fd, frame, sizeof frame, 0,
                               (struct sockaddr *)&from, &from_size);
        size_t size;

        if (got < 0) {
            continue;
        }
        if (got == 0) {
            break;
        }
        patience_ms = PATIENCE_MS;
        (void)!qres_stream_receiver_push(&ends->receiver, frame, (size_t)got);
        result = telemetry_print_rows(ends, link, out, fault);
        size = qres_stream_receiver_ask(&ends->receiver, frame);
        if (size != 0) {
            (void)!sendto(fd, frame, size, 0, (struct sockaddr *)&from,
                          from_size);
        }
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return result;
}
