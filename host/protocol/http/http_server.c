/*
 * http_server.c: connections of libwebsockets.
 *
 * Host room: api.
 */
#include "http_server.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http_exchange.h"

#define CONNECTIONS_MOST 32
#define HEADERS_MOST     4096 /* bytes */
#define BODY_S           10   /* without a byte that comes */
#define IDLE_S           30   /* between two requests */
#define PAUSE_MS         1000 /* where no file can be opened */

static int begin_connection(struct http_server *server, struct lws *socket) {
    struct http_exchange *exchange = calloc(1, sizeof *exchange);

    if (exchange == NULL) {
        return -1;
    }
    exchange->server = server;
    exchange->socket = socket;
    exchange->next = server->exchanges;
    server->exchanges = exchange;
    server->counts.connected++;
    server->library->set_opaque_user_data(socket, exchange);
    return 0;
}

static void end_connection(struct http_exchange *exchange) {
    if (!exchange->is_gone) {
        exchange->is_gone = true;
        exchange->is_listening = false;
        http_end_request(exchange);
    }
}

static void free_connection(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    struct http_exchange **at = &server->exchanges;

    end_connection(exchange);
    while (*at != exchange) {
        at = &(*at)->next;
    }
    *at = exchange->next;
    server->counts.connected--;
    server->library->set_opaque_user_data(exchange->socket, NULL);
    free(exchange);
}

static int is_called(struct lws *socket, enum lws_callback_reasons reason,
                     void *user, void *in, size_t size) {
    const struct http_library *library = http_library();
    struct http_server *server =
        library->context_user(library->get_context(socket));
    struct http_exchange *exchange = library->get_opaque_user_data(socket);

    (void)user;
    if (reason == LWS_CALLBACK_SERVER_NEW_CLIENT_INSTANTIATED) {
        return begin_connection(server, socket);
    }
    if (exchange == NULL) {
        return 0;
    }
    switch ((int)reason) {
    case LWS_CALLBACK_HTTP:
        return http_begin_request(exchange);
    case LWS_CALLBACK_HTTP_BODY:
        return http_take_body(exchange, in, size);
    case LWS_CALLBACK_HTTP_BODY_COMPLETION:
        return http_end_body(exchange);
    case LWS_CALLBACK_HTTP_WRITEABLE:
        return http_write_more(exchange);
    case LWS_CALLBACK_HTTP_CONFIRM_UPGRADE:
        return http_begin_upgrade(exchange, in);
    case LWS_CALLBACK_SERVER_WRITEABLE:
        return http_write_event(exchange);
    case LWS_CALLBACK_RAW_ADOPT: /* the method CONNECT */
        return -1;
    case LWS_CALLBACK_CLOSED_HTTP:
    case LWS_CALLBACK_CLOSED:
        end_connection(exchange);
        return 0;
    case LWS_CALLBACK_WSI_DESTROY:
        free_connection(exchange);
        return 0;
    default:
        return 0;
    }
}

/* ---- the server --------------------------------------------------------- */

static void is_knocked(uv_poll_t *knocks, int status, int events);

static void look_again(uv_timer_t *pause) {
    struct http_server *server = pause->data;

    (void)uv_poll_start(&server->knocks, UV_READABLE, is_knocked);
}

/*
 * The library gets connections, not the socket: that outlives it, if the
 * program starts again. Where no file can be opened, they wait a moment.
 */
static void is_knocked(uv_poll_t *knocks, int status, int events) {
    const int on = 1;
    struct http_server *server = knocks->data;
    int file = accept(server->config.socket, NULL, NULL);

    (void)status;
    (void)events;
    if (file >= 0 && server->counts.connected < CONNECTIONS_MOST &&
        fcntl(file, F_SETFD, FD_CLOEXEC) == 0 &&
        fcntl(file, F_SETFL, O_NONBLOCK) == 0) {
        (void)setsockopt(file, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        (void)server->library->adopt_socket_vhost(
            server->library->get_vhost_by_name(server->context, "default"),
            file);
    } else if (file >= 0) {
        (void)close(file);
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM) {
        (void)uv_poll_stop(knocks);
        (void)uv_timer_start(&server->pause, look_again, PAUSE_MS, 0);
    }
}

static bool begin_context(struct http_server *server) {
    void *loops[] = {server->config.loop};
    const struct lws_context_creation_info info = {
        .port = CONTEXT_PORT_NO_LISTEN_SERVER,
        .protocols = server->protocols,
        .options = LWS_SERVER_OPTION_LIBUV,
        .foreign_loops = loops,
        .user = server,
        .pcontext = &server->context,
        .fd_limit_per_thread = CONNECTIONS_MOST + 8,
        .max_http_header_data = HEADERS_MOST,
        .max_http_header_pool = CONNECTIONS_MOST,
        .timeout_secs = BODY_S,
        .keepalive_timeout = IDLE_S,
        .vhost_name = "default"};

    server->library->set_log_level(0, NULL);
    server->context = server->library->create_context(&info);
    return server->context != NULL;
}

static void begin_listening(struct http_server *server) {
    uv_loop_t *loop = server->config.loop;

    (void)uv_timer_init(loop, &server->pause);
    (void)uv_poll_init(loop, &server->knocks, server->config.socket);
    server->pause.data = server;
    server->knocks.data = server;
    (void)uv_poll_start(&server->knocks, UV_READABLE, is_knocked);
}

struct http_server *http_open(const struct http_config *config, char *reason,
                              size_t room) {
    const struct http_library *library = http_library_load(reason, room);
    struct http_server *server =
        library == NULL ? NULL : calloc(1, sizeof *server);

    if (server == NULL) {
        return NULL;
    }
    server->config = *config;
    server->library = library;
    server->drops = DROPS_MOST;
    server->drops_ms = http_now_ms();
    server->protocols[0] =
        (struct lws_protocols){.name = "events", .callback = is_called};
    (void)gethostname(server->machine, sizeof server->machine - 1);
    if (!begin_context(server)) {
        (void)snprintf(reason, room, "cannot initialise libwebsockets");
        free(server);
        return NULL;
    }
    begin_listening(server);
    return server;
}

void http_count(const struct http_server *server, struct http_counts *counts) {
    *counts = server->counts;
}

void http_leave(struct http_server *server) {
    (void)uv_poll_stop(&server->knocks);
    (void)uv_timer_stop(&server->pause);
}

void http_close(struct http_server *server) {
    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = each->next) {
        if (each->is_answered && !each->is_gone) {
            (void)http_end_at_once(each);
        }
    }
    uv_close((uv_handle_t *)&server->knocks, NULL);
    uv_close((uv_handle_t *)&server->pause, NULL);
    (void)close(server->config.socket);
    server->library->context_destroy(server->context);
}

void http_free(struct http_server *server) {
    if (server == NULL) {
        return;
    }
    /* In the loop of another program it ends its sockets first, then itself. */
    if (server->context != NULL) {
        server->library->context_destroy(server->context);
    }
    for (unsigned i = 0; i < EVENTS_KEPT; i++) {
        free(server->events[i].text);
    }
    free(server);
}
