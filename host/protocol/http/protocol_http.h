/*
 * protocol_http.h: an HTTP and WebSocket server, and a blocking client.
 *
 * Module: protocol/http. The routes of the recorder are in recorder/daemon.
 */
#ifndef QRES_HOST_PROTOCOL_HTTP_H
#define QRES_HOST_PROTOCOL_HTTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "base_collections.h"
#include "base_os.h"
#include "base_platform.h"

/* ==== HTTP TLS (http_tls.c) =============================================== */

/*
 * TLS for the HTTP server, through OpenSSL 3. The library is loaded on demand,
 * so that a server without a certificate uses no memory for it. The program
 * must ignore SIGPIPE.
 */

struct tls_config {
    const char *cert_file; /* PEM: the certificate, then its issuers */
    const char *key_file;  /* PEM, unencrypted; may be the same file */
    void (*log)(const char *format, ...) PRINTF_LIKE(1, 2); /* or NULL */
};

struct tls_server;
struct tls_session;

/* Borrows the paths. Returns NULL after an error. */
struct tls_server *tls_server_open(const struct tls_config *config,
                                   struct fault *fault);
/* After all its sessions. Accepts NULL. */
void tls_server_free(struct tls_server *server);

/* ==== HTTP server (http_server.c) ========================================= */

/*
 * Requests and their answers, and events by WebSocket. It runs in a loop of
 * libuv, which another program owns, and has no thread. What a request may
 * bring and how many come at a time is limited, and an answer is made only as
 * fast as it is taken.
 */

#define HTTP_WORDS_MOST 32 /* NAME=VALUE behind the path */

/* Bytes of the body of a request that is not a write, after decompression. */
#define HTTP_READ_BODY_MAX ((size_t)256 << 10)

#define HTTP_JSON  "application/json"
#define HTTP_MODEL "application/vnd.qres.model"

/* Answer HTTP_HEAD like HTTP_GET: the server omits the body. */
enum http_method { HTTP_GET, HTTP_HEAD, HTTP_POST, HTTP_OTHER };

/* Each class has its own limits, so that readers cannot displace the others. */
enum http_class {
    HTTP_READ,
    HTTP_WRITE,
    /* These two must be answered at once, and are admitted when all is busy. */
    HTTP_MONITOR,
    HTTP_HEALTH, /* as cheap as a refusal, so it has no rate limit either */
    HTTP_CLASS_COUNT
};

/* A token bucket that holds two seconds' worth of requests. */
struct http_bucket {
    uint64_t used; /* thousandths of a request */
    uint64_t updated_ms;
};

/* The sender of requests. It belongs to the handler and outlives the server. */
struct http_caller {
    bool only_reads; /* it leaves some capacity to the others */
    bool is_revoked; /* set by http_revoke() */
    struct http_bucket admitted[HTTP_CLASS_COUNT];
};

/*
 * Returns the holder of a token or password, or NULL. A request with an unknown
 * one counts as anonymous; return a revoked caller to prevent that.
 */
typedef struct http_caller *http_caller_finder(void *context,
                                               const char *secret);

/* What the server must know about a route even to refuse a request for it. */
struct http_route {
    /*
     * It follows InfluxDB's conventions, and also accepts the token as
     * `Authorization: Token [USER:]TOKEN` and as the parameter `p`. Its rate
     * limit is 503, not 429, because writers drop a batch on any 4xx status,
     * and its errors have the member "error".
     */
    bool is_ingest;
    bool is_influx_1; /* see http_refuse_token() */
    bool adds_rows;
    bool expects_snappy;
};

struct http_refusal {
    struct http_route route;
    unsigned status;
    const char *code;
    const char *message; /* may quote the request */
};

struct http_request {
    enum http_method method;
    struct http_caller *caller;
    const char *path;                   /* without escapes */
    const char *words[HTTP_WORDS_MOST]; /* the same */
    unsigned word_count;
    const char *type; /* Content-Type, in lower case up to ";"; or "" */
    const void *body; /* decompressed; NULL if empty */
    size_t body_size; /* in screen(), the announced size or 0 */
    bool is_upgrade;  /* asks for the events */
    bool takes_gzip;  /* as the coding of an answer */
    bool takes_message_pack;
    bool takes_model;     /* HTTP_MODEL */
    bool is_from_browser; /* any page can make it send a GET without Origin */
};

/* A request that waits for its answer. */
struct http_exchange;

/* Whoever has an answer in work. */
struct http_worker {
    void (*go_on)(void *context); /* what was sent is on its way */
    void (*stop)(void *context);  /* nobody waits: forget the exchange */
    void *context;
    bool is_long_poll; /* stops as soon as the client closes its side */
};

struct http_config {
    void *loop;             /* uv_loop_t */
    int socket;             /* of TCP, listens; the server closes it */
    struct tls_server *tls; /* or NULL, for plain HTTP */
    http_caller_finder *find_caller;
    /*
     * The callers of requests without a token: from root or this process's user
     * on this machine, and from anyone else. If NULL, a token is required.
     */
    struct http_caller *owner;
    struct http_caller *stranger;
    const char *name;    /* accepted in Host besides the machine's; or NULL */
    const char *aliases; /* further such names, comma-separated; or NULL */
    size_t body_max;     /* bytes after decompression, 1 to 2^30 */
    unsigned rate_max;   /* per second, class and caller; at least 1 */
    /*
     * Sees the head of an authenticated request, before its body is accepted.
     * Sets its class, or refuses it and returns false. If NULL, all are reads.
     */
    bool (*screen)(void *context, const struct http_request *request,
                   struct http_exchange *exchange, enum http_class *kind);
    /*
     * Answers a request, at once or later; the request is there only as long
     * as this runs. An upgrade is done with http_listen() or refused.
     */
    void (*ask)(void *context, const struct http_request *request,
                struct http_exchange *exchange);
    /* Optional. Only the method and the path of the request are valid. */
    struct http_route (*describe)(void *context,
                                  const struct http_request *request);
    /* Optional. Whether a caller may receive an event of http_tell(). */
    bool (*may_receive)(void *context, const struct http_caller *caller,
                        const char *topic);
    /* Optional. Sees every call of http_refuse(). */
    void (*on_refusal)(void *context, const struct http_exchange *exchange,
                       const struct http_refusal *refusal);
    void *context;
};

struct http_counts {
    uint64_t requests;
    uint64_t refused;   /* of them, by who asked, or as too many came */
    unsigned connected; /* now */
};

struct http_server;

/*
 * NULL: `reason` says why, and the socket is still the caller's. `config` is
 * copied, what it points to is not.
 */
struct http_server *http_open(const struct http_config *config, char *reason,
                              size_t room);
void http_count(const struct http_server *server, struct http_counts *counts);
/*
 * Leaves further connections to whoever has the socket next. Each further
 * response ends its connection, so that the client's next request goes there.
 */
void http_leave(struct http_server *server);
/* Refuses its requests from now on, and resets those in progress. */
void http_revoke(struct http_server *server, struct http_caller *caller);
/* Sends finished answers, ends all connections and closes its handles. */
void http_close(struct http_server *server);
/* The loop has run to its end; NULL: nothing. */
void http_free(struct http_server *server);

/* ---- answers ------------------------------------------------------------ */

/* The client's numeric address, or "an unknown address" as the host. */
struct net_address http_peer(const struct http_exchange *exchange);
/* Adds a header to the answer that follows. Neither text has line breaks. */
void http_add_header(struct http_exchange *exchange, const char *name,
                     const char *value);
/* Status 204 has no body: pass NULL, NULL and 0. */
void http_answer(struct http_exchange *exchange, unsigned status,
                 const char *type, const void *bytes, size_t size);
/*
 * {"code": CODE, "message": MESSAGE}, with "error": MESSAGE on an ingest path.
 * Statuses 429 and 503 get a Retry-After header.
 */
void http_refuse(struct http_exchange *exchange, unsigned status,
                 const char *code, const char *message);
/*
 * Likewise, if another token is the remedy. On the routes of InfluxDB 1, the
 * message starts with the words by which its clients detect a wrong password.
 */
void http_refuse_token(struct http_exchange *exchange, unsigned status,
                       const char *code, const char *message);
/* In the handler: keeps request->body valid until it is returned. */
struct qres_buffer http_take_body(struct http_exchange *exchange);
void http_return_body(struct http_exchange *exchange, struct qres_buffer *body);
/* The answer comes later. */
void http_wait(struct http_exchange *exchange,
               const struct http_worker *worker);
/* In `screen`: this write has its own limit and memory instead of body_max. */
void http_grant_body(struct http_exchange *exchange, size_t size);
/* Keeps the connection open for an answer that takes up to `seconds`. */
void http_extend_timeout(struct http_exchange *exchange, unsigned seconds);
/* In pieces of any number and size: begin, send, end. */
void http_begin(struct http_exchange *exchange, const char *type);
/* After each piece the worker waits for go_on(). */
void http_send(struct http_exchange *exchange, const void *bytes, size_t size);
/* Not whole: the client sees that something is missing. */
void http_end(struct http_exchange *exchange, bool is_whole);

/* How long a response has waited for its client to read. */
struct http_delay {
    uint64_t total_ms;
    uint64_t current_ms; /* since the client last accepted bytes */
};

struct http_delay http_measure_delay(const struct http_exchange *exchange);
/*
 * Stops the worker and resets the connection. Not for use within a callback of
 * the server.
 */
void http_abort(struct http_exchange *exchange);

/*
 * What a file has from where it stands, and closes it.
 *
 *   headers  in  further ones, each with its "\r\n"; they say how long the
 *                answer may be kept, too
 */
void http_give_file(struct http_exchange *exchange, int file, size_t size,
                    const char *type, const char *headers);

/* ---- events ------------------------------------------------------------- */

/* Whoever asked gets each event from now on. */
void http_listen(struct http_exchange *exchange);
/*
 * A JSON object to all who listen. Those who take them too slowly miss some,
 * and are told how many.
 */
void http_tell(struct http_server *server, const char *topic, const char *text,
               size_t size);

/* ==== HTTP client (http_client.c) ========================================= */

/*
 * One blocking HTTP request to a recorder. Requests use HTTP/1.0, so responses
 * are not chunked. There is no TLS, proxy or redirect:
 * docs/DESIGN.md.
 */

struct http_call {
    struct net_address address;
    const char *target; /* path and query */
    const char *token;  /* or NULL */
    const char *body;   /* JSON to POST; NULL: GET */
    size_t model_size;  /* of a body of the type HTTP_MODEL instead; or 0 */
    double wait_s;      /* for the response; may be INFINITY */
    bool takes_model;   /* the response may have that type */
};

struct http_response {
    struct qres_buffer bytes; /* the caller frees it, even after an error */
    bool was_connected;
    unsigned status;
    const char *body; /* in `bytes`, terminated */
    bool is_model;    /* it has the type HTTP_MODEL */
};

/* Accepts [http://]HOST[:PORT][/]. The default port is 80. */
bool http_url_parse(struct net_address *address, const char *url);

/*
 * Sends the request and fills `response`, which must be zeroed. Returns 0,
 * QRES_E_IO if the connection fails, ends early or times out, QRES_E_DATA if
 * the response is not HTTP or is too long, or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int http_call(const struct http_call *call,
                              struct http_response *response,
                              struct fault *fault);

/* ==== HTTP target (http_target.c) ========================================= */

/* Splits a request target into its path and parameters. */

/*
 * Decodes `target` in place and points the path and words of `request` into it.
 * The path begins with a slash and has no empty, "." or ".." segment, except an
 * empty last one. %00 and malformed escapes remain as they are.
 *
 * Returns false if there are more than HTTP_WORDS_MOST parameters.
 */
bool http_target_split(char *target, struct http_request *request);
/* The same for a URL-encoded form, whose parameters it adds to the words. */
bool http_form_split(char *query, struct http_request *request);
/*
 * The same for multipart/form-data, with the boundary in request->type. Also
 * returns false if the form is malformed or truncated.
 */
bool http_multipart_split(char *form, struct http_request *request);

/* ==== Metrics text (metrics_text.c) ======================================= */

/*
 * Numbers as Prometheus reads them. Its text format, version 0.0.4: what a name
 * means and its type stand once above all values of that name.
 */

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

struct described_metric {
    const char *name;
    const char *type;
    const char *help;
};

struct metric_label {
    const char *name;
    const char *text; /* UTF-8 (see unique_names.c); it gets its escapes */
    size_t size;
};

/*
 *   type  in  "counter", whose name ends with _total, or "gauge";
 *             or "histogram", whose values end with _bucket, _sum and _count
 *   help  in  a sentence, without escapes and ends of line
 */
void metric_begin(FILE *out, const char *name, const char *type,
                  const char *help);
void metric_put(FILE *out, const char *name, const struct metric_label *labels,
                unsigned count, double value);
/* Both, for a metric without labels. */
void metric_write_one(FILE *out, const char *name, const char *type,
                      const char *help, double value);

#endif
