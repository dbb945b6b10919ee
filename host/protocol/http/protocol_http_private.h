/*
 * protocol_http_private.h: declarations that only this module uses.
 *
 * Module: protocol/http. Other modules include protocol_http.h.
 */
#ifndef QRES_HOST_PROTOCOL_HTTP_PRIVATE_H
#define QRES_HOST_PROTOCOL_HTTP_PRIVATE_H

#include "protocol_http.h"

/* ==== HTTP TLS (http_tls.c) =============================================== */

/*
 * Starts a session on a non-blocking socket, which it borrows. It first reloads
 * the files if they have changed, and keeps the old pair while the new one is
 * invalid. Returns NULL without memory.
 */
struct tls_session *tls_session_open(struct tls_server *server, int socket);
/* Like recv(). It also performs the handshake. */
ssize_t tls_receive(struct tls_session *session, void *bytes, size_t size);
/* Like send(). The next call must begin with all bytes that were not sent. */
ssize_t tls_send(struct tls_session *session, const void *bytes, size_t size);
/*
 * Like shutdown(SHUT_WR); further input is discarded. Unless the output
 * `is_complete`, the client can detect a truncation.
 */
void tls_shutdown(struct tls_session *session, bool is_complete);

/* When to call tls_receive() next. */
enum tls_trigger { TLS_WHEN_READABLE, TLS_WHEN_WRITABLE, TLS_AT_ONCE };

/* Both accept NULL, for a connection without TLS. */
enum tls_trigger tls_receive_trigger(const struct tls_session *session);
void tls_session_free(struct tls_session *session);

/* ==== HTTP client (http_client.c) ========================================= */

#define HTTP_RESPONSE_MAX       (16u << 20)  /* bytes, with the headers */
#define HTTP_MODEL_RESPONSE_MAX (513u << 20) /* of the type HTTP_MODEL */

/*
 * Sets `status` and `body` from `bytes`. `is_closed` tells that no more bytes
 * will arrive. Returns 0, QRES_E_END if the response is incomplete, QRES_E_DATA
 * or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int http_response_parse(struct http_response *response,
                                        bool is_closed);

/* ==== HTTP guard (http_guard.c) =========================================== */

/*
 * Who may ask. A page of another site can make a browser ask servers of its own
 * machine. The browser then says in `Origin` which site that was, and in `Host`
 * the name that the site gave this machine.
 */

enum http_verdict {
    HTTP_WELCOME,
    HTTP_WRONG_HOST,   /* not a name of this machine */
    HTTP_WRONG_ORIGIN, /* a page of another site asks */
    HTTP_WRONG_TOKEN
};

/* Headers of a request; NULL or "": there is none. */
struct http_visitor {
    const char *host;
    const char *origin;
    const char *authorization;
    const char *password; /* the parameter `p` */
    bool is_ingest;       /* accepts `password` and the scheme Token */
};

/* What the server accepts. `name` and `aliases` may be NULL. */
struct http_site {
    const char *machine; /* its host name; NAME.local is accepted too */
    const char *name;    /* another host name */
    const char *aliases; /* further host names, comma-separated */
    http_caller_finder *find_caller;
    void *context;
    bool requires_token;
};

/* Sets `caller` to the holder of the visitor's token, or to NULL. */
enum http_verdict http_guard(const struct http_visitor *visitor,
                             const struct http_site *site,
                             struct http_caller **caller);

/* ==== Snappy block (snappy_block.c) ======================================= */

/*
 * Decompresses Snappy's block format, which Prometheus sends. The Snappy
 * library would load the C++ runtime into the recorder for this one function.
 */

/* Reads the size after decompression. False if no such block can have it. */
bool snappy_block_size(struct qres_cell block, size_t *size);
/* Fills `out`, which has that size. False if the block is invalid. */
bool snappy_block_decode(struct qres_cell block, uint8_t *out, size_t size);

#endif
