/*
 * http_server.c: accepts connections, schedules them and times them out.
 *
 * Module: protocol/http.
 */
#include "http_server.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http_exchange.h"

#define CONNECTIONS_MAX 320
#define TICK_MS         1000

/* ---- scheduling --------------------------------------------------------- */

/* Each connection gets one step per pass, so none can delay the recorder. */
static void on_pass(uv_idle_t *pass) {
    struct http_server *server = pass->data;
    struct http_exchange *next;

    (void)uv_idle_stop(pass);
    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = next) {
        next = each->next;
        if (each->is_due) {
            each->is_due = false;
            http_connection_serve(each);
        }
    }
}

void http_schedule(struct http_exchange *exchange) {
    exchange->is_due = true;
    (void)uv_idle_start(&exchange->server->pass, on_pass);
}

static void on_connection(uv_poll_t *accepts, int status, int events);

/* Counts ticks, not time: a stalled process must not blame its clients. */
static void on_tick(uv_timer_t *tick) {
    struct http_server *server = tick->data;
    struct http_exchange *next;

    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = next) {
        next = each->next;
        if (each->seconds_left != 0) {
            each->seconds_left--;
        } else if (each->phase != PHASE_EVENTS || !http_events_ping(each)) {
            http_connection_close(each);
        }
    }
    if (server->is_paused) {
        server->is_paused = false;
        (void)uv_poll_start(&server->accepts, UV_READABLE, on_connection);
    }
    if (server->exchanges == NULL) {
        (void)uv_timer_stop(tick);
    }
}

static void start_ticks(struct http_server *server) {
    if (!uv_is_active((uv_handle_t *)&server->tick)) {
        (void)uv_timer_start(&server->tick, on_tick, TICK_MS, TICK_MS);
    }
}

/* ---- accepting ---------------------------------------------------------- */

/* Closes the connection that has had no admitted request for longest. */
static void evict(struct http_server *server) {
    struct http_exchange *oldest = NULL;

    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = each->next) {
        if (!each->flags.is_admitted &&
            (oldest == NULL || each->idle_since < oldest->idle_since)) {
            oldest = each;
        }
    }
    if (oldest != NULL) {
        http_connection_close(oldest);
    }
}

void http_adopt(struct http_server *server, int socket) {
    const int on = 1;

    if (server->counts.connected >= server->connections_max) {
        evict(server);
    }
    (void)setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (fcntl(socket, F_SETFD, FD_CLOEXEC) == 0 &&
        fcntl(socket, F_SETFL, O_NONBLOCK) == 0 &&
        http_connection_open(server, socket)) {
        start_ticks(server);
    } else {
        (void)close(socket);
    }
}

static void on_connection(uv_poll_t *accepts, int status, int events) {
    struct http_server *server = accepts->data;
    int socket = accept(server->config.socket, NULL, NULL);

    (void)status;
    (void)events;
    if (socket >= 0) {
        http_adopt(server, socket);
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM) {
        evict(server);
        (void)uv_poll_stop(accepts);
        server->is_paused = true;
        start_ticks(server);
    }
}

/* ---- the server --------------------------------------------------------- */

/*
 * Leaves half of the file descriptors to the archive. A fifth of the
 * connections is never active, so that a new client always gets a response.
 */
static void set_limits(struct http_server *server) {
    struct rlimit files;

    server->connections_max = CONNECTIONS_MAX;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 &&
        files.rlim_cur / 2 < CONNECTIONS_MAX) {
        server->connections_max = (unsigned)(files.rlim_cur / 2);
    }
    server->active_max = server->connections_max * 4 / 5;
}

struct http_server *http_open(const struct http_config *config, char *reason,
                              size_t room) {
    struct http_server *server = calloc(1, sizeof *server);
    int result = server == NULL ? UV_ENOMEM
                                : uv_poll_init(config->loop, &server->accepts,
                                               config->socket);

    if (server == NULL || result != 0) {
        (void)snprintf(reason, room, "%s", uv_strerror(result));
        free(server);
        return NULL;
    }
    server->config = *config;
    set_limits(server);
    (void)gethostname(server->machine, sizeof server->machine - 1);
    (void)uv_timer_init(config->loop, &server->tick);
    (void)uv_idle_init(config->loop, &server->pass);
    server->accepts.data = server;
    server->tick.data = server;
    server->pass.data = server;
    (void)uv_poll_start(&server->accepts, UV_READABLE, on_connection);
    return server;
}

void http_count(const struct http_server *server, struct http_counts *counts) {
    *counts = server->counts;
}

void http_leave(struct http_server *server) {
    (void)uv_poll_stop(&server->accepts);
    server->is_paused = false;
    server->is_leaving = true;
}

void http_close(struct http_server *server) {
    while (server->exchanges != NULL) {
        (void)http_connection_flush(server->exchanges);
        http_connection_close(server->exchanges);
    }
    uv_close((uv_handle_t *)&server->accepts, NULL);
    uv_close((uv_handle_t *)&server->tick, NULL);
    uv_close((uv_handle_t *)&server->pass, NULL);
    (void)close(server->config.socket);
}

void http_free(struct http_server *server) {
    if (server == NULL) {
        return;
    }
    for (unsigned i = 0; i < EVENTS_KEPT; i++) {
        free(server->events[i].text);
    }
    free(server);
}
