/*
 * udp_source.c: reads datagrams and counts those that were dropped.
 *
 * Module: recorder/source.
 */
#include <sys/socket.h>

#ifdef __linux__
#include <asm/socket.h>
#include <linux/sock_diag.h>
#endif

#include "listening.h"
#include "recorder_source_private.h"
#include "unprotected.h"

#define REPORT_INTERVAL_MS 60000

/* More than a receive buffer holds; a sender cannot delay the end for long. */
#define DRAIN_MAX 100000

struct udp_reader {
    uv_udp_t socket;
    bool has_handle;
    uint64_t overflowed;  /* of the dropped datagrams, those by the kernel */
    uint64_t drops_noted; /* in the alert */
    uint64_t drops_reported;
    uint64_t drops_reported_ms; /* time of the loop */
};

static bool check_address(const char *place, char reason[REASON_SIZE]) {
    struct net_address address;

    return settings_parse_address(SOCKET_OF_UDP, place, &address, reason);
}

static bool resolve_address(const char *place, char reason[REASON_SIZE]) {
    struct net_endpoint endpoint;

    return settings_resolve(SOCKET_OF_UDP, place, &endpoint, reason);
}

static void take_datagram(struct source *source, const char *bytes, size_t size,
                          const struct sockaddr *from) {
    const struct qres_cell datagram = {(const uint8_t *)bytes, size};

    if (source_is_full(source)) {
        source->stream.stats.dropped += size != 0;
    } else if (source->predictive != NULL) {
        predictive_input_put(source->predictive, datagram, from);
    } else if (size != 0) {
        source_force_message(source, datagram);
    }
}

static void on_datagram(uv_udp_t *udp, ssize_t size, const uv_buf_t *buffer,
                        const struct sockaddr *from, unsigned flags) {
    (void)flags;
    if (size < 0) {
        source_report(udp->data, "cannot receive on", (int)-size);
    } else if (from != NULL) {
        take_datagram(udp->data, buffer->base, (size_t)size, from);
    }
}

static int open_udp(struct source *source) {
    struct udp_reader *reader = source->state;
    int result = uv_udp_init(source->loop, &reader->socket);

    source->stream.config.is_lossy = true;
    reader->has_handle = result == 0;
    reader->socket.data = source;
    if (result == 0) {
        result = listening_udp(&reader->socket, source->place);
    }
    if (result == 0 && source->predictive != NULL) {
        result = predictive_input_open(source->predictive, &reader->socket);
    }
    return result == 0
               ? uv_udp_recv_start(&reader->socket, source_lend, on_datagram)
               : result;
}

/*
 * SO_RXQ_OVFL would deliver the count only with a later datagram, and so miss
 * the end of a burst. SO_MEMINFO can be asked at any time.
 */
static void add_kernel_drops(struct source *source) {
#ifdef SO_MEMINFO
    struct udp_reader *reader = source->state;
    uint32_t info[SK_MEMINFO_VARS] = {0};
    socklen_t size = sizeof info;
    uv_os_fd_t fd;

    if (uv_fileno((uv_handle_t *)&reader->socket, &fd) == 0 &&
        getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info, &size) == 0) {
        uint32_t more = info[SK_MEMINFO_DROPS] - (uint32_t)reader->overflowed;

        reader->overflowed += more;
        source->stream.stats.dropped += more;
    }
#else
    (void)source;
#endif
}

static bool report_drops(const struct source *source) {
    const struct udp_reader *reader = source->state;
    const char *name = source->stream.config.name;
    uint64_t dropped = source->stream.stats.dropped;

    if (reader->overflowed != 0) {
        news("%s: the kernel has dropped %llu datagrams because the receive "
             "buffer was full; send more slowly or raise net.core.rmem_max",
             name, (unsigned long long)reader->overflowed);
    }
    if (dropped != reader->overflowed) {
        news("%s: dropped %llu datagrams because too many rows were waiting "
             "for the disk; send more slowly, or check that the disk is "
             "writable and fast enough",
             name, (unsigned long long)(dropped - reader->overflowed));
    }
    return dropped != 0;
}

static void count_drops(struct source *source) {
    struct udp_reader *reader = source->state;
    uint64_t now_ms = uv_now(source->loop);

    add_kernel_drops(source);
    if (source->stream.stats.dropped != reader->drops_noted) {
        reader->drops_noted = source->stream.stats.dropped;
        unprotected_limit(source->stream.config.hook, "udp-buffer",
                          source->stream.config.name,
                          "datagrams were dropped unread, because a buffer was "
                          "full; send more slowly, raise net.core.rmem_max, or "
                          "check that the disk keeps up");
    }
    if (source->stream.stats.dropped == reader->drops_reported ||
        (reader->drops_reported != 0 &&
         now_ms < reader->drops_reported_ms + REPORT_INTERVAL_MS)) {
        return;
    }
    reader->drops_reported = source->stream.stats.dropped;
    reader->drops_reported_ms = now_ms;
    (void)report_drops(source);
}

static void drain(struct source *source, uv_os_fd_t fd) {
    ssize_t size = 0;

    for (unsigned i = 0; i < DRAIN_MAX && size >= 0; i++) {
        struct net_endpoint from = {.size = sizeof from.v6};

        size = recvfrom(fd, source_buffer, SOURCE_READ_SIZE, MSG_DONTWAIT,
                        &from.any, &from.size);
        if (size >= 0) {
            take_datagram(source, source_buffer, (size_t)size, &from.any);
        }
    }
    add_kernel_drops(source);
}

static void close_udp(struct source *source) {
    struct udp_reader *reader = source->state;
    uv_handle_t *handle = (uv_handle_t *)&reader->socket;
    uv_os_fd_t fd;

    if (!reader->has_handle) {
        return;
    }
    if (uv_fileno(handle, &fd) == 0) {
        drain(source, fd);
    }
    uv_close(handle, NULL);
}

static void hand_over(struct source *source) {
    const struct udp_reader *reader = source->state;

    listening_keep((const uv_handle_t *)&reader->socket);
}

const struct source_type udp_source = {
    .key = "udp",
    .has_place = true,
    .check = check_address,
    .resolve = resolve_address,
    .state_size = sizeof(struct udp_reader),
    .open = open_udp,
    .poll = count_drops,
    .close = close_udp,
    .hand_over = hand_over,
    .report_loss = report_drops,
};
