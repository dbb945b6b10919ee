/*
 * http_server.c: accepts connections, schedules them and times them out.
 *
 * Module: protocol/http.
 */
#include "protocol_http.h"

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
#define ACCEPTS_MAX     8 /* in one turn of the event loop */

/* ---- scheduling --------------------------------------------------------- */

/* Each connection gets one step per pass, so none can delay the recorder. */
static void on_pass(uv_idle_t *pass) {
    struct http_server *server = pass->data;
    struct http_exchange *next;

    (void)uv_idle_stop(pass);
    http_request_run_deferred(server);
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

/*
 * A socket is reported as writable only when much of its buffer is free, which
 * takes a slow client longer than PATIENCE_S. Sending detects any progress.
 */
static void time_out_response(struct http_exchange *exchange) {
    if (exchange->is_blocked && http_connection_flush(exchange) &&
        exchange->seconds_left != 0) {
        http_schedule(exchange);
    } else if (exchange->flags.has_begun) {
        http_abort(exchange);
    } else {
        http_connection_close(exchange);
    }
}

/* Counts ticks, not time: a stalled process must not blame its clients. */
static void on_tick(uv_timer_t *tick) {
    struct http_server *server = tick->data;
    struct http_exchange *next;

    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = next) {
        next = each->next;
        if (each->body.is_waiting) {
            continue;
        }
        if (each->phase == PHASE_BODY && http_body_tick(each)) {
            each->seconds_left = 0;
        }
        if (each->seconds_left != 0) {
            each->seconds_left--;
        } else if (each->phase == PHASE_ANSWER) {
            time_out_response(each);
        } else if (each->phase != PHASE_EVENTS || !http_events_ping(each)) {
            http_connection_close(each);
        }
    }
    qres_buffer_free(&server->spare_body);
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

/*
 * Closes the connection that has had no admitted request for longest. Those of
 * writers are spared while the others leave a new one time to send its request.
 */
static void evict(struct http_server *server) {
    struct http_exchange *oldest[2] = {NULL, NULL}; /* by `is_writer` */
    struct http_exchange *victim;
    unsigned other_count = 0;

    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = each->next) {
        struct http_exchange **known = &oldest[each->is_writer];

        if (each->flags.is_admitted) {
            continue;
        }
        other_count += !each->is_writer;
        if (*known == NULL || each->idle_since < (*known)->idle_since) {
            *known = each;
        }
    }
    victim = oldest[1] == NULL || other_count > server->connections_max / 10
                 ? oldest[0]
                 : oldest[1];
    if (victim != NULL) {
        http_connection_close(victim);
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

    (void)status;
    (void)events;
    for (unsigned i = 0; i < ACCEPTS_MAX; i++) {
        int socket = accept(server->config.socket, NULL, NULL);

        if (socket >= 0) {
            http_adopt(server, socket);
            continue;
        }
        /* Without a free descriptor, this fails even if no client waits. */
        if (i == 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM)) {
            evict(server);
            (void)uv_poll_stop(accepts);
            server->is_paused = true;
            start_ticks(server);
        }
        return;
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

void http_revoke(struct http_server *server, struct http_caller *caller) {
    caller->is_revoked = true;
    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = each->next) {
        if (http_is_revoked(each)) {
            http_schedule(each);
        }
    }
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
    qres_buffer_free(&server->spare_body);
    free(server);
}
