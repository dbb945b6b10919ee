/*
 * udp_source.c: reads datagrams and counts those that were dropped.
 *
 * Module: qresd.
 */
#include <sys/socket.h>

#ifdef __linux__
#include <asm/socket.h>
#include <linux/sock_diag.h>
#endif

#include "listening.h"
#include "source_kinds.h"

#define REPORT_INTERVAL_MS 60000

/* More than a receive buffer holds; a sender cannot delay the end for long. */
#define DRAIN_MAX 100000

static void take_datagram(struct source *source, const char *bytes,
                          size_t size) {
    if (size != 0 && !source_give(source, bytes, size)) {
        source->dropped++;
    }
}

static void on_datagram(uv_udp_t *udp, ssize_t size, const uv_buf_t *buffer,
                        const struct sockaddr *from, unsigned flags) {
    (void)flags;
    if (size < 0) {
        source_report(udp->data, "cannot receive on", (int)-size);
    } else if (from != NULL) {
        take_datagram(udp->data, buffer->base, (size_t)size);
    }
}

int udp_open(struct source *source, uv_loop_t *loop) {
    int result = uv_udp_init(loop, &source->uv.udp);

    source->has_handle = result == 0;
    source->uv.handle.data = source;
    if (result == 0) {
        result = listening_udp(&source->uv.udp, source->place);
    }
    return result == 0
               ? uv_udp_recv_start(&source->uv.udp, source_lend, on_datagram)
               : result;
}

/*
 * SO_RXQ_OVFL would deliver the count only with a later datagram, and so miss
 * the end of a burst. SO_MEMINFO can be asked at any time.
 */
static void add_kernel_drops(struct source *source) {
#ifdef SO_MEMINFO
    uint32_t info[SK_MEMINFO_VARS] = {0};
    socklen_t size = sizeof info;
    uv_os_fd_t fd;

    if (uv_fileno(&source->uv.handle, &fd) == 0 &&
        getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info, &size) == 0) {
        uint32_t more = info[SK_MEMINFO_DROPS] - (uint32_t)source->overflowed;

        source->overflowed += more;
        source->dropped += more;
    }
#else
    (void)source;
#endif
}

void udp_count_drops(struct source *source) {
    uint64_t now_ms = uv_now(source->uv.handle.loop);

    add_kernel_drops(source);
    if (source->dropped == source->drops_reported ||
        (source->drops_reported != 0 &&
         now_ms < source->drops_reported_ms + REPORT_INTERVAL_MS)) {
        return;
    }
    source->drops_reported = source->dropped;
    source->drops_reported_ms = now_ms;
    source_report_drops(source);
}

void source_report_drops(const struct source *source) {
    if (source->overflowed != 0) {
        news("%s: the kernel has dropped %llu datagrams because the receive "
             "buffer was full; send more slowly or raise net.core.rmem_max",
             source->name, (unsigned long long)source->overflowed);
    }
    if (source->dropped != source->overflowed) {
        news("%s: dropped %llu datagrams because too many rows were waiting "
             "for the disk",
             source->name,
             (unsigned long long)(source->dropped - source->overflowed));
    }
}

void udp_drain(struct source *source) {
    ssize_t size = 0;
    uv_os_fd_t fd;

    if (!source->has_handle || uv_fileno(&source->uv.handle, &fd) != 0) {
        return;
    }
    for (unsigned i = 0; i < DRAIN_MAX && size >= 0; i++) {
        size = recv(fd, source_buffer, SOURCE_READ_SIZE, MSG_DONTWAIT);
        take_datagram(source, source_buffer, size > 0 ? (size_t)size : 0);
    }
    add_kernel_drops(source);
}
