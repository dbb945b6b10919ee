/*
 * http_exchange.h: a connection, with the request in hand and its answer.
 *
 * Host room: api. What the files of the server share.
 */
#ifndef HTTP_EXCHANGE_H
#define HTTP_EXCHANGE_H

#include <uv.h>

#include "http_library.h"
#include "http_server.h"
#include "table.h"

#define TEXT_SIZE   4096 /* path, words and type of a request */
#define PATIENCE_S  60   /* without a byte that is taken */
#define EVENTS_KEPT 64
#define DROPS_MOST  200 /* requests at once; see http_requests.c */

struct event {
    char *text;
    size_t size;
};

struct http_exchange {
    struct http_server *server;
    struct http_exchange *next;
    struct lws *socket;
    struct http_request request;
    char text[TEXT_SIZE];
    struct qres_buffer body;
    struct qres_buffer out;
    struct qres_buffer headers; /* of http_add_header() */
    size_t written;             /* of `out` */
    struct http_worker worker;
    uint64_t next_event;
    bool is_ingest;
    bool is_head;     /* the answer has no body */
    bool is_old;      /* HTTP/1.0 knows no chunks */
    bool is_last;     /* the connection ends with the answer */
    bool is_refused;  /* while its body comes */
    bool is_whole;    /* its body came */
    bool in_chunks;   /* the answer is */
    bool is_answered; /* all of it is in `out` */
    bool is_cut;      /* it ends before its end */
    bool is_listening;
    bool is_gone;
};

struct http_server {
    struct http_config config;
    uv_poll_t knocks; /* at its socket */
    uv_timer_t pause; /* until it looks there again */
    const struct http_library *library;
    struct lws_context *context; /* NULL once it is gone */
    struct lws_protocols protocols[2];
    struct http_exchange *exchanges;
    struct http_counts counts;
    char machine[256];
    size_t body_size; /* of all */
    uint64_t drops_ms;
    unsigned drops;
    struct event events[EVENTS_KEPT];
    uint64_t event_count; /* so far */
};

/* http_requests.c: each returns -1 where the connection ends. */
int http_begin_request(struct http_exchange *exchange);
int http_take_body(struct http_exchange *exchange, const void *bytes,
                   size_t size);
int http_end_body(struct http_exchange *exchange);
/* 0: the connection is one of events from now on. */
int http_begin_upgrade(struct http_exchange *exchange, const char *what);
/* Writes the rest of a short answer before the connection is closed. */
int http_end_at_once(struct http_exchange *exchange);
/* Nobody waits for the answer, or it is on its way. */
void http_end_request(struct http_exchange *exchange);
/* Milliseconds of the machine's monotonic clock. */
uint64_t http_now_ms(void);

/* http_answers.c */
void http_want_to_write(struct http_exchange *exchange);
/* As http_begin, where the size is known; headers as of http_give_file. */
void http_begin_sized(struct http_exchange *exchange, const char *type,
                      size_t size, const char *headers);
int http_write_more(struct http_exchange *exchange);

/* http_events.c */
int http_write_event(struct http_exchange *exchange);

#endif
