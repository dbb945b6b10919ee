/*
 * http_connection.c: moves bytes between a socket and its exchange.
 *
 * Module: protocol/http.
 */
#include "http_exchange.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "protocol_http_private.h"

#define READ_SIZE 16384 /* also the most that waits in `in` */

static bool is_transient(int error) {
    return error == EAGAIN || error == EINTR;
}

static void on_closed(uv_handle_t *poll) {
    free(poll->data);
}

void http_connection_close(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    struct http_exchange **at = &server->exchanges;

    http_request_end(exchange);
    while (*at != exchange) {
        at = &(*at)->next;
    }
    *at = exchange->next;
    exchange->is_due = false;
    server->counts.connected--;
    qres_buffer_free(&exchange->in);
    tls_session_free(exchange->tls);
    uv_close((uv_handle_t *)&exchange->poll, on_closed);
    (void)close(exchange->socket);
}

/* A reset frees the kernel's buffer, and tells even HTTP/1.0 of the loss. */
void http_abort(struct http_exchange *exchange) {
    const struct linger reset = {.l_onoff = 1, .l_linger = 0};

    (void)setsockopt(exchange->socket, SOL_SOCKET, SO_LINGER, &reset,
                     sizeof reset);
    http_connection_close(exchange);
}

/* ---- input -------------------------------------------------------------- */

static bool is_receiving(const struct http_exchange *exchange) {
    return exchange->phase == PHASE_IDLE || exchange->phase == PHASE_HEAD ||
           exchange->phase == PHASE_BODY;
}

/* Handles at most one request from `in`. Returns false on an error. */
static bool use_input(struct http_exchange *exchange) {
    struct qres_buffer *in = &exchange->in;
    size_t used = in->size;

    if (in->size == 0 || exchange->phase == PHASE_ANSWER) {
        return true;
    }
    if (is_receiving(exchange)) {
        used = http_request_feed(exchange, (const char *)in->data, in->size);
    } else if (exchange->phase == PHASE_EVENTS) {
        if (exchange->out.size != 0) {
            return true; /* pings must not queue unlimited pongs */
        }
        if (!http_events_receive(exchange, (const char *)in->data, in->size)) {
            return false;
        }
    }
    in->size -= used;
    memmove(in->data, in->data + used, in->size);
    if (in->size == 0) {
        qres_buffer_free(in);
    }
    return true;
}

/* Returns false on an error. */
static bool receive(struct http_exchange *exchange) {
    char bytes[READ_SIZE];
    size_t space = sizeof bytes - exchange->in.size;
    ssize_t size = exchange->tls != NULL
                       ? tls_receive(exchange->tls, bytes, space)
                       : recv(exchange->socket, bytes, space, 0);
    size_t used = 0;

    if (size <= 0) {
        exchange->has_eof = size == 0;
        return size == 0 || is_transient(errno);
    }
    if (exchange->phase == PHASE_DRAIN) {
        return true;
    }
    if (is_receiving(exchange) && exchange->in.size == 0) {
        used = http_request_feed(exchange, bytes, (size_t)size);
    }
    return qres_buffer_put(&exchange->in, bytes + used, (size_t)size - used) ==
           QRES_OK;
}

/*
 * The end of input does not tell whether the client has left or still reads, as
 * `nc -N` does. It gets a response that has begun or that acknowledges a write,
 * but the server does not run queries or long polls for it.
 */
static bool is_abandoned(const struct http_exchange *exchange) {
    if (!exchange->has_eof) {
        return false;
    }
    if (exchange->phase == PHASE_ANSWER) {
        return !exchange->flags.has_begun && exchange->flags.ticket == 0 &&
               (exchange->request.method != HTTP_POST ||
                exchange->worker.is_long_poll);
    }
    return exchange->in.size == 0 && !exchange->is_due;
}

/* ---- output ------------------------------------------------------------- */

struct http_delay http_measure_delay(const struct http_exchange *exchange) {
    const struct http_flags *flags = &exchange->flags;
    uint64_t current_ms =
        flags->blocked_ms == 0
            ? 0
            : uv_now(exchange->server->config.loop) - flags->blocked_ms;

    return (struct http_delay){flags->delay_ms + current_ms, current_ms};
}

bool http_connection_flush(struct http_exchange *exchange) {
    struct qres_buffer *out = &exchange->out;
    size_t left = out->size - exchange->written;
    ssize_t size;

    if (out->size == 0) {
        return true;
    }
    size = exchange->tls != NULL
               ? tls_send(exchange->tls, out->data + exchange->written, left)
               : send(exchange->socket, out->data + exchange->written, left,
                      MSG_NOSIGNAL);
    if (size < 0 && !is_transient(errno)) {
        return false;
    }
    if (size > 0) {
        exchange->written += (size_t)size;
        exchange->flags.delay_ms = http_measure_delay(exchange).total_ms;
        exchange->flags.blocked_ms = 0;
        if (exchange->phase == PHASE_ANSWER && exchange->flags.has_begun) {
            exchange->seconds_left = PATIENCE_S;
        }
    }
    exchange->is_blocked = exchange->written < out->size;
    if (!exchange->is_blocked) {
        out->size = 0;
        exchange->written = 0;
    } else if (exchange->flags.blocked_ms == 0) {
        exchange->flags.blocked_ms = uv_now(exchange->server->config.loop);
    }
    return true;
}

static void become_idle(struct http_exchange *exchange) {
    exchange->phase = PHASE_IDLE;
    exchange->seconds_left = IDLE_S;
    exchange->idle_since = exchange->server->sequence++;
}

/* The response has been sent. */
static void finish(struct http_exchange *exchange, bool is_last) {
    bool is_complete = !exchange->flags.is_cut;

    http_request_end(exchange);
    become_idle(exchange);
    if (is_last) {
        if (exchange->tls != NULL) {
            tls_shutdown(exchange->tls, is_complete);
        } else {
            (void)shutdown(exchange->socket, SHUT_WR);
        }
        exchange->phase = PHASE_DRAIN;
        exchange->seconds_left = DRAIN_S;
    }
}

/* Continues the response when `out` is empty. */
static void continue_output(struct http_exchange *exchange) {
    struct http_flags *flags = &exchange->flags;

    if (exchange->phase == PHASE_EVENTS) {
        if (flags->is_cut || !http_events_send(exchange)) {
            finish(exchange, true);
        }
    } else if (exchange->phase != PHASE_ANSWER) {
        return;
    } else if (flags->is_answered) {
        finish(exchange, flags->is_last || flags->is_cut);
    } else if (flags->has_piece && exchange->worker.go_on != NULL) {
        flags->has_piece = false;
        exchange->worker.go_on(exchange->worker.context);
    }
}

/* ---- events of the socket ----------------------------------------------- */

static void on_ready(uv_poll_t *poll, int status, int events);

static bool can_receive(struct http_exchange *exchange) {
    return !http_body_waits(exchange) && !exchange->has_eof &&
           exchange->in.size < READ_SIZE;
}

/* The socket does not report the rest of a TLS record that was read in part. */
static bool has_decrypted_input(struct http_exchange *exchange) {
    return tls_receive_trigger(exchange->tls) == TLS_AT_ONCE &&
           can_receive(exchange);
}

static void update_poll(struct http_exchange *exchange) {
    int events = tls_receive_trigger(exchange->tls) == TLS_WHEN_WRITABLE
                     ? UV_WRITABLE
                     : UV_READABLE;

    exchange->input_event = can_receive(exchange) ? events : 0;
    events = exchange->input_event | (exchange->is_blocked ? UV_WRITABLE : 0);
    if (has_decrypted_input(exchange)) {
        http_schedule(exchange);
    }
    if (events != exchange->poll_events) {
        exchange->poll_events = events;
        (void)uv_poll_start(&exchange->poll, events, on_ready);
    }
}

void http_connection_serve(struct http_exchange *exchange) {
    bool is_open;

    if (http_is_revoked(exchange)) {
        http_abort(exchange);
        return;
    }
    is_open = (!has_decrypted_input(exchange) || receive(exchange)) &&
              http_connection_flush(exchange);
    if (is_open && !exchange->is_blocked) {
        continue_output(exchange);
    }
    if (is_open && use_input(exchange) && !is_abandoned(exchange)) {
        update_poll(exchange);
    } else {
        http_connection_close(exchange);
    }
}

static void on_ready(uv_poll_t *poll, int status, int events) {
    struct http_exchange *exchange = poll->data;

    /* Another body may have become the largest since the poll was set. */
    if (status < 0 || ((events & exchange->input_event) != 0 &&
                       can_receive(exchange) && !receive(exchange))) {
        http_connection_close(exchange);
    } else {
        http_connection_serve(exchange);
    }
}

bool http_connection_open(struct http_server *server, int socket) {
    struct http_exchange *exchange = calloc(1, sizeof *exchange);

    if (exchange == NULL) {
        return false;
    }
    if (server->config.tls != NULL) {
        exchange->tls = tls_session_open(server->config.tls, socket);
    }
    if ((server->config.tls != NULL && exchange->tls == NULL) ||
        uv_poll_init(server->config.loop, &exchange->poll, socket) != 0) {
        tls_session_free(exchange->tls);
        free(exchange);
        return false;
    }
    exchange->poll.data = exchange;
    exchange->server = server;
    exchange->socket = socket;
    /* After a reset, the socket no longer has this address. */
    exchange->peer.size = sizeof exchange->peer.v6;
    (void)getpeername(socket, &exchange->peer.any, &exchange->peer.size);
    exchange->next = server->exchanges;
    server->exchanges = exchange;
    server->counts.connected++;
    become_idle(exchange);
    update_poll(exchange);
    return true;
}
