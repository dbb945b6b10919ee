/*
 * http_exchange.h: a connection with its current request and response.
 *
 * Module: protocol/http. Internal to the server. A connection handles one
 * request at a time; pipelined bytes wait until the response has been sent.
 *
 * Private to this module.
 */
#ifndef HTTP_EXCHANGE_H
#define HTTP_EXCHANGE_H

#include <uv.h>

#include "base_collections.h"
#include "http_syntax.h"
#include "protocol_http.h"

/* Timeouts. */
#define IDLE_S     30  /* between requests */
#define RECEIVE_S  10  /* for all headers, and between two pieces of a body */
#define PATIENCE_S 60  /* without progress of a response */
#define DRAIN_S    30  /* for the rest of a refused body */
#define PING_S     300 /* before a silent WebSocket is probed */

/* Deadlines for a whole body. */
#define READ_BODY_S  20
#define WRITE_BODY_S 600
#define BODY_RATE    256 /* bytes per second that a body must reach */
#define BODY_LAG_S   20  /* by which it may fall behind that rate */

/* That handlers of reads may take before the event loop runs again. */
#define READ_SLICE_NS 5000000

#define EVENTS_KEPT 64

enum http_phase {
    PHASE_IDLE,
    PHASE_HEAD,
    PHASE_BODY,
    PHASE_ANSWER,
    PHASE_EVENTS, /* a WebSocket */
    PHASE_DRAIN   /* discards input, so that no reset destroys the response */
};

struct event {
    char *text; /* followed by the topic, as a string */
    size_t size;
};

struct http_body {
    struct qres_buffer bytes; /* decompressed */
    struct z_stream_s *gzip;  /* NULL: not compressed */
    size_t received;          /* before decompression */
    size_t charged;           /* to the server's body_memory */
    unsigned age_s;
    size_t lag; /* bytes by which it is behind BODY_RATE */
    bool is_member_complete;
    bool is_snappy;  /* `bytes` is compressed until the body is complete */
    bool is_waiting; /* for memory, so its socket is not read */
};

/* Zeroed for each request. */
struct http_flags {
    struct http_route route;
    struct http_caller *caller; /* NULL until it is admitted */
    bool is_head;               /* the response has no body */
    bool is_old;                /* HTTP/1.0 has no chunks */
    bool is_last;               /* the connection ends with the response */
    bool has_unread_body;       /* a response now must be the last */
    bool is_admitted;           /* counted in the server's `active` */
    bool is_write;
    size_t granted_size; /* see http_grant_body() */
    bool is_upgrade;
    bool can_defer;  /* it is neither a write nor a health check */
    uint64_t ticket; /* its place among the deferred requests; 0: not one */
    bool has_begun;  /* the status line is in `out` or sent */
    bool has_piece;  /* the worker waits for go_on() */
    bool in_chunks;
    bool is_answered;    /* all of the response is in `out` or sent */
    bool is_cut;         /* the response is incomplete */
    uint64_t blocked_ms; /* loop time since which the socket is full; or 0 */
    uint64_t delay_ms;   /* for which it was full before that */
};

struct http_exchange {
    struct http_server *server;
    struct http_exchange *next;

    /* The connection. */
    uv_poll_t poll;
    int socket;
    struct net_endpoint peer;
    struct http_caller *anonymous; /* of the peer; NULL until it is needed */
    struct tls_session *tls;       /* or NULL */
    int poll_events;
    int input_event; /* the one that lets it receive, or 0 */
    enum http_phase phase;
    unsigned seconds_left;
    uint64_t idle_since;   /* the server's `sequence` at that time */
    struct qres_buffer in; /* received, but not yet parsed */
    struct qres_buffer out;
    size_t written;  /* of `out` */
    bool is_due;     /* for the server's next pass */
    bool is_blocked; /* the socket accepts no more */
    bool has_eof;
    bool is_writer; /* its last admitted request was a write */

    /* The request. */
    struct http_syntax *syntax; /* NULL once it has been handled */
    struct http_request request;
    struct http_body body;
    struct http_flags flags;
    struct qres_buffer headers; /* of http_add_header() */
    struct http_worker worker;

    struct http_listener *listener; /* in PHASE_EVENTS */
};

struct http_server {
    struct http_config config;
    uv_poll_t accepts;
    uv_timer_t tick; /* each second, for timeouts */
    uv_idle_t pass;  /* serves the connections that are due */
    bool is_paused;  /* does not accept until the next tick */
    bool is_leaving; /* see http_leave() */
    struct http_exchange *exchanges;
    struct http_counts counts;
    unsigned connections_max;
    unsigned active; /* requests and WebSockets */
    unsigned active_max;
    unsigned active_reads;    /* of them */
    unsigned active_upgrades; /* of those */
    uint64_t sequence;
    uint64_t read_ns; /* spent on reads since the last pass */
    unsigned deferred_count;
    char machine[256];
    struct qres_buffer spare_body; /* kept until the next tick */
    size_t taken_size;             /* by http_take_body() */
    size_t body_memory[3];         /* of reads, writes and granted bodies */
    struct http_bucket rejected;
    struct event events[EVENTS_KEPT];
    uint64_t event_count; /* so far */
};

static inline bool http_is_revoked(const struct http_exchange *exchange) {
    return exchange->flags.caller != NULL && exchange->flags.caller->is_revoked;
}

/* http_server.c */
/* Serves a connected socket, or closes it. */
void http_adopt(struct http_server *server, int socket);
/* Has http_connection_serve() called soon, from the event loop. */
void http_schedule(struct http_exchange *exchange);

/* http_connection.c */
bool http_connection_open(struct http_server *server, int socket);
/* Sends pending output and continues with pending input. */
void http_connection_serve(struct http_exchange *exchange);
/* Sends as much pending output as possible. Returns false on an error. */
bool http_connection_flush(struct http_exchange *exchange);
/* The exchange is freed later, by the event loop. */
void http_connection_close(struct http_exchange *exchange);

/* http_requests.c */
/* Parses up to the end of a request. Returns the number of bytes used. */
size_t http_request_feed(struct http_exchange *exchange, const char *bytes,
                         size_t size);
/* Starts a new slice of time for reads, and runs deferred ones in it. */
void http_request_run_deferred(struct http_server *server);
/* Stops the worker and releases all that belongs to the request. */
void http_request_end(struct http_exchange *exchange);

/* http_admission.c */
/* Returns false after refusing the request. */
bool http_admit(struct http_exchange *exchange);
/* Undoes http_admit(), if that counted the request. */
void http_release(struct http_exchange *exchange);
/* Callers that only read leave an eighth of a limit to the others. */
size_t http_share(const struct http_exchange *exchange, size_t limit);

/* http_body.c: each returns false after refusing the request. */
bool http_body_begin(struct http_exchange *exchange);
bool http_body_add(struct http_exchange *exchange, const char *bytes,
                   size_t size);
bool http_body_end(struct http_exchange *exchange);
void http_body_free(struct http_exchange *exchange);
/* Updates and returns body.is_waiting. */
bool http_body_waits(struct http_exchange *exchange);
/* Counts a second of receiving. Returns whether the body is overdue. */
bool http_body_tick(struct http_exchange *exchange);

/* http_answers.c */
/* Appends to `out`. Without memory, the connection ends after what it has. */
void http_put(struct http_exchange *exchange, const void *bytes, size_t size);
/* As http_begin, where the size is known; headers as of http_give_file. */
void http_begin_sized(struct http_exchange *exchange, const char *type,
                      size_t size, const char *headers);

/* http_events.c: each returns false if the connection must end. */
bool http_events_receive(struct http_exchange *exchange, const char *bytes,
                         size_t size);
/* Appends the next frames to `out`, which must be empty. */
bool http_events_send(struct http_exchange *exchange);
bool http_events_ping(struct http_exchange *exchange);
void http_events_free(struct http_exchange *exchange);

#endif
