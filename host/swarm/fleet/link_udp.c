/*
 * link_udp.c: what the session wants goes to a socket and a timer of libuv.
 *
 * Module: swarm/fleet.
 *
 * A system call per datagram would cost more than its encryption. Linux accepts
 * and returns a run of equal datagrams in one call (UDP_SEGMENT and UDP_GRO).
 * libuv offers neither, so it only binds and watches the socket.
 */
#include "swarm_fleet_private.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <sodium.h>
#include <string.h>

#include "link_udp.h"
#include "swarm_crypto.h"
#include "wall_clock.h"

enum {
    BURST_SIZE = 2 << 20, /* the updates that reach one aggregator */
    SEGMENT_MIN = 256,    /* a shorter datagram never waits for a batch */
    SEGMENTS_MAX = 64,    /* the limit of Linux */
    READS_MAX = 32        /* calls before the loop's other work has a turn */
};

/* Space for the one control message of a batch. */
union batch_control {
    uint8_t bytes[64];
    size_t alignment;
};

uint64_t link_udp_now(void) {
    return wall_clock_us();
}

static void is_due(uv_timer_t *timer);

/*
 * Every call of the session may change when it wants the next one. It is asked
 * again after a second at most: the clock may have been set back by an hour.
 */
static void set_timer(struct link_udp *udp) {
    uint64_t due_us = qres_link_due(&udp->session);

    if (due_us == UINT64_MAX) {
        (void)uv_timer_stop(&udp->timer);
    } else {
        uv_update_time(udp->timer.loop);
        (void)uv_timer_start(&udp->timer, is_due, wall_clock_wait_ms(due_us),
                             0);
    }
}

static void is_due(uv_timer_t *timer) {
    struct link_udp *udp = timer->data;

    qres_link_tick(&udp->session, link_udp_now());
    set_timer(udp);
}

/* ---- sending ------------------------------------------------------------ */

/* Sends a part of the batch in one call. Returns 0 or an errno. */
static int send_segments(struct link_udp *udp, size_t at, size_t size) {
    struct link_batch *batch = &udp->batch;
    struct sockaddr_storage to;
    struct iovec part = {batch->bytes + at, size};
    struct msghdr message = {.msg_name = &to,
                             .msg_namelen = udp->is_ipv4
                                                ? sizeof(struct sockaddr_in)
                                                : sizeof(struct sockaddr_in6),
                             .msg_iov = &part,
                             .msg_iovlen = 1};
#ifdef UDP_GRO
    union batch_control control = {{0}};
    uint16_t segment = (uint16_t)batch->segment;

    if (size > segment) {
        struct cmsghdr header = {.cmsg_len = CMSG_LEN(sizeof segment),
                                 .cmsg_level = IPPROTO_UDP,
                                 .cmsg_type = UDP_SEGMENT};

        memcpy(control.bytes, &header, sizeof header);
        memcpy(control.bytes + CMSG_LEN(0), &segment, sizeof segment);
        message.msg_control = control.bytes;
        message.msg_controllen = CMSG_SPACE(sizeof segment);
    }
#endif
    if (link_address_give(&batch->to, udp->is_ipv4, &to) != 0) {
        return EAFNOSUPPORT;
    }
    while (sendmsg(udp->descriptor, &message, 0) < 0) {
        if (errno != EINTR) {
            return errno;
        }
    }
    return 0;
}

/*
 * A full buffer is a loss like any other: the swarm repeats what it must. A
 * route may refuse batches, as when its datagrams need fragments. Then they go
 * one by one.
 */
static void send_link_batch(struct link_udp *udp) {
    struct link_batch *batch = &udp->batch;
    bool is_sent =
        batch->size > batch->segment && send_segments(udp, 0, batch->size) == 0;

    for (size_t at = 0; at < batch->size; at += batch->segment) {
        size_t rest = batch->size - at;
        size_t size = rest < batch->segment ? rest : batch->segment;

        if (is_sent || send_segments(udp, at, size) == 0) {
            udp->sent_bytes += qres_link_address_cost(&batch->to, size);
        } else {
            udp->unsent++;
        }
    }
    batch->size = 0;
}

/* Does what sending has put off. */
static void finish_sending(struct link_udp *udp) {
    send_link_batch(udp);
    (void)uv_prepare_stop(&udp->before_poll);
    (void)uv_check_stop(&udp->after_poll);
    set_timer(udp);
}

static void on_before_poll(uv_prepare_t *handle) {
    finish_sending(handle->data);
}

static void on_after_poll(uv_check_t *handle) {
    finish_sending(handle->data);
}

static void finish_sending_soon(struct link_udp *udp) {
    if (!uv_is_closing((uv_handle_t *)&udp->socket)) {
        (void)uv_prepare_start(&udp->before_poll, on_before_poll);
        (void)uv_check_start(&udp->after_poll, on_after_poll);
    }
}

/* The datagrams of a batch have one address, and all but the last one size. */
static void put(struct link_udp *udp, const struct qres_link_effect *effect) {
    struct link_batch *batch = &udp->batch;

    if (effect->size > batch->segment ||
        memcmp(&effect->address, &batch->to, sizeof batch->to) != 0) {
        send_link_batch(udp);
    }
    if (batch->size == 0) {
        batch->to = effect->address;
        batch->segment = effect->size;
    }
    memcpy(batch->bytes + batch->size, effect->bytes, effect->size);
    batch->size += effect->size;
    if (!udp->can_batch || effect->size < SEGMENT_MIN ||
        effect->size < batch->segment ||
        batch->size == SEGMENTS_MAX * batch->segment ||
        batch->size + batch->segment > sizeof batch->bytes) {
        send_link_batch(udp);
    } else {
        finish_sending_soon(udp);
    }
}

/* ---- the session's calls ------------------------------------------------ */

/* The session's context is this; the host has its own. */
static void take_effect(void *context, const struct qres_link_effect *effect) {
    struct link_udp *udp = context;

    if (effect->kind == QRES_LINK_SEND) {
        put(udp, effect);
    } else {
        udp->host.effect(udp->host.context, effect);
    }
}

static void draw_random(void *context, void *out, size_t size) {
    const struct qres_link_config *host = &((struct link_udp *)context)->host;

    host->random(host->context, out, size);
}

static int is_refused(void *context, uint64_t serial) {
    const struct qres_link_config *host = &((struct link_udp *)context)->host;

    return host->is_refused != NULL && host->is_refused(host->context, serial);
}

/* ---- receiving ---------------------------------------------------------- */

/* Returns the size of each datagram in a message, but for a shorter last. */
static size_t received_segment(const struct msghdr *message, size_t size) {
#ifdef UDP_GRO
    const uint8_t *control = message->msg_control;
    struct cmsghdr header;
    int segment;

    memcpy(&header, control, sizeof header);
    memcpy(&segment, control + CMSG_LEN(0), sizeof segment);
    if (header.cmsg_level == IPPROTO_UDP && header.cmsg_type == UDP_GRO &&
        segment > 0) {
        return (size_t)segment;
    }
#endif
    (void)message;
    return size;
}

/* Returns false if the socket is empty. */
static bool receive_batch(struct link_udp *udp) {
    struct sockaddr_storage from;
    union batch_control control = {{0}};
    struct iovec part = {udp->received, sizeof udp->received};
    struct msghdr message = {.msg_name = &from,
                             .msg_namelen = sizeof from,
                             .msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof control.bytes};
    ssize_t result = recvmsg(udp->descriptor, &message, 0);
    size_t size = (size_t)result;
    size_t segment = received_segment(&message, size);
    struct qres_address address;

    if (result < 0) {
        return false;
    }
    if (segment > QRES_DATAGRAM_MAX + QRES_LINK_OVERHEAD + 1 ||
        (message.msg_flags & MSG_TRUNC) != 0) {
        return true;
    }
    link_address_take(&address, (const struct sockaddr *)&from);
    for (size_t at = 0;
         at < size && !uv_is_closing((uv_handle_t *)&udp->socket);
         at += segment) {
        qres_link_receive(&udp->session, link_udp_now(), &address,
                          udp->received + at,
                          size - at < segment ? size - at : segment);
        send_link_batch(udp); /* the next datagram may keep the host busy */
    }
    return true;
}

static void on_link_readable(uv_poll_t *watcher, int status, int events) {
    struct link_udp *udp = watcher->data;

    (void)events;
    if (status < 0) { /* libuv has stopped; the read clears the error */
        (void)uv_poll_start(watcher, UV_READABLE, on_link_readable);
    }
    for (unsigned i = 0; i < READS_MAX && receive_batch(udp); i++) {
        if (uv_is_closing((uv_handle_t *)watcher)) {
            return;
        }
    }
    set_timer(udp);
}

/* ---- open and close ----------------------------------------------------- */

static int bind_to(struct link_udp *udp, const char *host, unsigned port) {
    struct sockaddr_in6 six;
    struct sockaddr_in four;

    if (uv_ip6_addr(host, (int)port, &six) == 0) {
        return uv_udp_bind(&udp->socket, (struct sockaddr *)&six, 0);
    }
    udp->is_ipv4 = 1;
    return uv_ip4_addr(host, (int)port, &four) != 0
               ? UV_EINVAL
               : uv_udp_bind(&udp->socket, (struct sockaddr *)&four, 0);
}

static int watch_link_socket(struct link_udp *udp, uv_loop_t *loop) {
    int result = uv_fileno((uv_handle_t *)&udp->socket, &udp->descriptor);

    if (result == 0) {
        result = uv_poll_init_socket(loop, &udp->watcher, udp->descriptor);
    }
    if (result != 0) {
        return result;
    }
    udp->watcher.data = udp;
#ifdef UDP_GRO
    /* A kernel that knows this option also knows UDP_SEGMENT. */
    udp->can_batch = setsockopt(udp->descriptor, IPPROTO_UDP, UDP_GRO,
                                &(int){1}, sizeof(int)) == 0;
#endif
    return uv_poll_start(&udp->watcher, UV_READABLE, on_link_readable);
}

int link_udp_open(struct link_udp *udp, uv_loop_t *loop,
                  const struct qres_link_config *config, const char *host,
                  unsigned port) {
    int result;

    /* The two buffers at the end take up memory only once they are used. */
    memset(udp, 0, offsetof(struct link_udp, batch.bytes));
    udp->host = *config;
    udp->config = *config;
    udp->config.effect = take_effect;
    udp->config.is_refused = is_refused;
    udp->config.random = draw_random;
    udp->config.context = udp;
    udp->config.clock_speed = wall_clock_speed();
    qres_link_begin(&udp->session, &udp->config, link_udp_now());
    qres_link_hide(&udp->session, 1); /* until peers say where it is */
    (void)uv_timer_init(loop, &udp->timer);
    (void)uv_udp_init(loop, &udp->socket);
    (void)uv_prepare_init(loop, &udp->before_poll);
    (void)uv_check_init(loop, &udp->after_poll);
    udp->timer.data = udp;
    udp->before_poll.data = udp;
    udp->after_poll.data = udp;
    result = bind_to(udp, host != NULL ? host : "::", port);
    if (result == UV_EAFNOSUPPORT && host == NULL) { /* no IPv6 here */
        result = bind_to(udp, "0.0.0.0", port);
    }
    if (result == 0 && config->answer_count > LINK_ANSWERS) {
        int size = BURST_SIZE; /* the system may grant less */

        (void)uv_recv_buffer_size((uv_handle_t *)&udp->socket, &size);
    }
    return result == 0 ? watch_link_socket(udp, loop) : result;
}

void link_udp_close(struct link_udp *udp) {
    qres_link_end(&udp->session);
    send_link_batch(udp);
    sodium_memzero(&udp->config.pair, sizeof udp->config.pair);
    sodium_memzero(&udp->host.pair, sizeof udp->host.pair);
    uv_close((uv_handle_t *)&udp->timer, NULL);
    uv_close((uv_handle_t *)&udp->before_poll, NULL);
    uv_close((uv_handle_t *)&udp->after_poll, NULL);
    if (udp->watcher.data != NULL) {
        uv_close((uv_handle_t *)&udp->watcher, NULL);
    }
    uv_close((uv_handle_t *)&udp->socket, NULL);
}

void link_udp_send(struct link_udp *udp, const struct qres_address *to,
                   const uint8_t *bytes, size_t size) {
    qres_link_send(&udp->session, link_udp_now(), to, bytes, size);
    finish_sending_soon(udp);
}

void link_udp_reconnect(struct link_udp *udp, const struct qres_address *to) {
    qres_link_reconnect(&udp->session, link_udp_now(), to);
    set_timer(udp);
}

/* 1 if an interface has this address; the port is that of the socket. */
static int is_own(const struct link_udp *udp, const struct qres_address *seen) {
    struct sockaddr_storage bound;
    uv_interface_address_t *list;
    struct qres_address own;
    int size = sizeof bound;
    int count = 0;
    int result = 0;

    if (uv_udp_getsockname(&udp->socket, (struct sockaddr *)&bound, &size) !=
            0 ||
        uv_interface_addresses(&list, &count) != 0) {
        return 1; /* nobody knows */
    }
    for (int i = 0; i < count && !result; i++) {
        link_address_take(&own, (const struct sockaddr *)&list[i].address);
        result = memcmp(own.bytes, seen->bytes, 16) == 0;
    }
    uv_free_interface_addresses(list, count);
    link_address_take(&own, (const struct sockaddr *)&bound);
    return result && memcmp(own.bytes + 16, seen->bytes + 16, 2) == 0;
}

void link_udp_locate(struct link_udp *udp, const struct qres_address *seen) {
    qres_link_hide(&udp->session, !is_own(udp, seen));
    set_timer(udp);
}

int link_udp_revoke(struct link_udp *udp,
                    const uint8_t revocation[QRES_REVOCATION_SIZE]) {
    int result = qres_link_revoke(&udp->session, link_udp_now(), revocation);

    set_timer(udp);
    return result;
}

void link_udp_drop(struct link_udp *udp, uint64_t serial) {
    qres_link_drop(&udp->session, serial);
    set_timer(udp);
}
