/*
 * listening.c: sockets where others are heard, also while qresd starts again.
 *
 * Module: recorder/config.
 */
#include "listening.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base_os.h"
#include "settings.h"

#define WAITING_SIZE (1 << 20)       /* bytes; the system may allow less */
#define WAITING_MOST 512             /* connections */
#define VARIABLE     "QRESD_SOCKETS" /* their numbers, for the next start */
#define KEPT_MOST    (STREAMS_MOST + 2)

static int kept[KEPT_MOST];
static size_t kept_count;

static int type_of(int fd) {
    int type = 0;
    socklen_t size = sizeof type;

    (void)getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size);
    return type;
}

/*
 * One of a type whose name begins so, of a struct that has zeros behind it; or
 * -1.
 */
static int take(int type, const void *name, size_t size) {
    for (size_t i = 0; i < kept_count; i++) {
        struct sockaddr_storage own = {0};
        socklen_t own_size = sizeof own;
        int fd = kept[i];

        if (getsockname(fd, (struct sockaddr *)&own, &own_size) == 0 &&
            type_of(fd) == type && memcmp(&own, name, size) == 0) {
            kept[i] = kept[--kept_count];
            return fd;
        }
    }
    return -1;
}

/* A kept IPv4 or IPv6 socket of this type; or -1. */
static int take_any(int type) {
    static const sa_family_t families[] = {AF_INET, AF_INET6};
    int fd = take(type, &families[0], sizeof families[0]);

    return fd >= 0 ? fd : take(type, &families[1], sizeof families[1]);
}

int listening_udp(uv_udp_t *udp, const char *place) {
    struct net_endpoint endpoint;
    char reason[REASON_SIZE];
    int size = WAITING_SIZE;
    int result;
    int fd;

    if (!settings_resolve(SOCKET_OF_UDP, place, &endpoint, reason)) {
        return UV_EAI_NONAME;
    }
    fd = take(SOCK_DGRAM, &endpoint.any, endpoint.size);
    if (fd >= 0) {
        return uv_udp_open(udp, fd);
    }
    result = uv_udp_bind(udp, &endpoint.any, 0);
    if (result == UV_EADDRINUSE) { /* maybe by what the old settings wanted */
        while ((fd = take_any(SOCK_DGRAM)) >= 0) {
            (void)close(fd);
        }
        result = uv_udp_bind(udp, &endpoint.any, 0);
    }
    if (result == 0) {
        (void)uv_recv_buffer_size((uv_handle_t *)udp, &size);
    }
    return result;
}

/*
 * The socket that was kept, if it is still at this path. Its address does not
 * tell: that of a long path only names a descriptor, so a connection decides.
 */
static int take_local(const char *path) {
    const struct sockaddr_un local = {.sun_family = AF_UNIX};
    int fd = take(SOCK_STREAM, &local, offsetof(struct sockaddr_un, sun_path));
    int probe = fd < 0 ? -1 : status_socket_connect(path, false);

    if (probe >= 0) {
        (void)close(probe);
    } else if (fd >= 0 && errno != EAGAIN) { /* else others are waiting */
        (void)close(fd);
        fd = -1;
    }
    return fd;
}

int listening_local(uv_pipe_t *pipe, const char *path) {
    int fd = take_local(path);
    int result;

    if (fd < 0) {
        (void)unlink(path); /* of a process that is long dead */
        fd = status_socket_bind(path);
    }
    result = fd < 0 ? uv_translate_sys_error(errno) : uv_pipe_open(pipe, fd);
    if (result != 0 && fd >= 0) {
        (void)close(fd);
    }
    return result;
}

/*
 * The one that was kept for HTTP, if it is at this address: where any port will
 * do, its own does. Else it is closed, as it may be in the way.
 */
static int take_tcp(const struct sockaddr_in6 *wanted) {
    struct sockaddr_in6 own = {0};
    socklen_t size = sizeof own;
    int fd = take_any(SOCK_STREAM);

    if (fd >= 0 && getsockname(fd, (struct sockaddr *)&own, &size) == 0 &&
        wanted->sin6_port == 0) { /* at the same place in both families */
        own.sin6_port = 0;
    }
    if (fd >= 0 && memcmp(&own, wanted, sizeof own) != 0) {
        (void)close(fd);
        fd = -1;
    }
    return fd;
}

static int open_tcp(int family) {
#if defined(SOCK_CLOEXEC) && defined(SOCK_NONBLOCK)
    return socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
#else
    int fd = socket(family, SOCK_STREAM, 0);

    if (fd >= 0) {
        (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
        (void)fcntl(fd, F_SETFL, O_NONBLOCK);
    }
    return fd;
#endif
}

int listening_tcp(const struct net_endpoint *endpoint) {
    const int on = 1;
    int fd = take_tcp(&endpoint->v6);

    if (fd >= 0) {
        return fd;
    }
    fd = open_tcp(endpoint->any.sa_family);
    if (fd >= 0 &&
        (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
         bind(fd, &endpoint->any, endpoint->size) != 0 ||
         listen(fd, WAITING_MOST) != 0)) {
        int reason = errno;

        (void)close(fd);
        errno = reason;
        fd = -1;
    }
    return fd;
}

int listening_port(int socket) {
    struct sockaddr_in6 own = {0};
    socklen_t size = sizeof own;

    (void)getsockname(socket, (struct sockaddr *)&own, &size);
    return ntohs(own.sin6_port);
}

void listening_keep_socket(int socket) {
    int copy = kept_count < KEPT_MOST
                   ? fcntl(socket, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
                   : -1;

    if (copy >= 0) {
        kept[kept_count++] = copy;
    }
}

void listening_keep(const uv_handle_t *handle) {
    uv_os_fd_t fd;

    if (uv_fileno(handle, &fd) == 0) {
        listening_keep_socket(fd);
    }
}

void listening_hand_on(void) {
    char numbers[KEPT_MOST * 12] = "";
    size_t size = 0;

    for (size_t i = 0; i < kept_count; i++) {
        (void)fcntl(kept[i], F_SETFD, 0);
        size += (size_t)snprintf(numbers + size, sizeof numbers - size, "%d ",
                                 kept[i]);
    }
    (void)setenv(VARIABLE, numbers, 1);
}

void listening_take_over(void) {
    const char *numbers = getenv(VARIABLE);
    char *end;

    for (const char *at = numbers; at != NULL; at = end) {
        int fd = (int)strtol(at, &end, 10);

        if (end == at || fd <= STDERR_FILENO || kept_count == KEPT_MOST) {
            break;
        }
        if (fcntl(fd, F_SETFD, FD_CLOEXEC) == 0) {
            kept[kept_count++] = fd;
        }
    }
    (void)unsetenv(VARIABLE);
}

void listening_settle(void) {
    while (kept_count != 0) {
        (void)close(kept[--kept_count]);
    }
}
