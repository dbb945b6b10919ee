/*
 * forward_http.c: posts to a database or a recorder with libcurl.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 2.2.
 */
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define ZLIB_CONST
#include <zlib.h>

#include "curl_client.h"
#include "replica_forward_private.h"

#define CONNECT_TIMEOUT_S 30L
#define STALL_TIMEOUT_S   60L
#define TOTAL_TIMEOUT_S   600L
#define RETRY_AFTER_MAX_S 3600
#define GZIP_WINDOW_BITS  (15 + 16)
#define GZIP_MEMORY_LEVEL 8

struct http_link {
    const struct forward_config *config;
    struct curl_client client;
    bool has_accepted; /* the last probe, or any rows since then */

    /* Of the last response. */
    long status;
    enum forward_kind kind;
};

#define SET(link, option, value) CURL_CLIENT_SET(&(link)->client, option, value)

/* ---- callbacks of libcurl ----------------------------------------------- */

/*
 * VictoriaMetrics claims to be InfluxDB 1.8.0, but has no build. Its proxy adds
 * the host name to any response, so that header counts last.
 */
static size_t on_header(char *text, size_t size, size_t count, void *context) {
    static const struct {
        const char *start;
        enum forward_kind kind;
    } signs[] = {{FORWARD_HTTP_HEADER ":", FORWARD_TO_QRESD},
                 {"X-Influxdb-Build:", FORWARD_TO_INFLUXDB},
                 {"X-Influxdb-Version: 1.8.0\r", FORWARD_TO_VICTORIAMETRICS},
                 {"X-Server-Hostname:", FORWARD_TO_VICTORIAMETRICS}};
    struct http_link *link = context;

    for (size_t i = 0;
         i < sizeof signs / sizeof *signs && link->kind != signs[i].kind; i++) {
        size_t start_size = strlen(signs[i].start);

        if (size * count >= start_size &&
            strncasecmp(text, signs[i].start, start_size) == 0) {
            link->kind = signs[i].kind;
            break;
        }
    }
    return size * count;
}

static int on_progress(void *context, curl_off_t to_receive,
                       curl_off_t received, curl_off_t to_send,
                       curl_off_t sent) {
    const struct http_link *link = context;

    (void)to_receive;
    (void)received;
    (void)to_send;
    (void)sent;
    return forward_must_stop(link->config);
}

/* ---- the connection ----------------------------------------------------- */

static bool set_options(struct http_link *link) {
    return SET(link, CONNECTTIMEOUT, CONNECT_TIMEOUT_S) &&
           SET(link, LOW_SPEED_LIMIT, 1L) &&
           SET(link, LOW_SPEED_TIME, STALL_TIMEOUT_S) &&
           SET(link, TIMEOUT, TOTAL_TIMEOUT_S) &&
           SET(link, HEADERFUNCTION, on_header) &&
           SET(link, HEADERDATA, link) &&
           SET(link, XFERINFOFUNCTION, on_progress) &&
           SET(link, XFERINFODATA, link) && SET(link, NOPROGRESS, 0L);
}

static int open_link(void **state, const struct forward_config *config,
                     struct fault *fault) {
    const struct forward_url url = forward_target_url(config->target);
    const struct mqtt_broker server = forward_target_server(config->target);
    struct http_link *link = calloc(1, sizeof *link);

    *state = link;
    if (link == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    link->config = config;
    RETURN_IF_ERROR(curl_client_open(&link->client, url.place, &server, fault));
    return set_options(link) ? QRES_OK : fault_memory(fault);
}

static void close_link(void *state) {
    struct http_link *link = state;

    if (link != NULL) {
        curl_client_close(&link->client);
    }
    free(link);
}

/* ---- credentials -------------------------------------------------------- */

/* The file is read for each request, so that a new token needs no reload. */
static int read_login(struct http_link *link, struct fault *fault) {
    const char *path = link->config->target->options[FORWARD_CREDENTIALS_FILE];

    return curl_client_read_login(&link->client, path, "Token ", fault);
}

static void hide_in_body(struct http_link *link, const char *secret) {
    size_t size = secret != NULL ? strlen(secret) : 0;

    for (size_t i = 0; size != 0 && i + size <= link->client.body_size; i++) {
        if (memcmp(link->client.body + i, secret, size) == 0) {
            memset(link->client.body + i, '*', size);
        }
    }
}

/* ---- requests ----------------------------------------------------------- */

/* A body without `text` makes it a GET request. */
static CURLcode perform(struct http_link *link, const char *type,
                        const char *encoding, struct qres_cell body) {
    link->kind = FORWARD_TO_UNKNOWN;
    return curl_client_request(&link->client, type, encoding, body);
}

/* Returns whether there is a response; otherwise `answer` has the reason. */
static bool post(struct http_link *link, const char *type, const char *encoding,
                 struct qres_cell body, struct forward_answer *answer) {
    struct fault fault = {0};
    CURLcode code;

    if (read_login(link, &fault) != QRES_OK) {
        forward_answer_set(answer, OUTCOME_FAILED, "%s", fault.reason);
        return false;
    }
    answer->sent_size = body.size;
    code = perform(link, type, encoding, body);
    if (code == CURLE_OK) {
        code = link->client.curl.easy_getinfo(
            link->client.handle, CURLINFO_RESPONSE_CODE, &link->status);
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        forward_answer_set(answer, OUTCOME_FAILED,
                           "%s; check the host name and forward-ca-file",
                           link->client.error);
    } else if (code != CURLE_OK) {
        /* A server may refuse a large body by closing the connection. */
        forward_answer_set(answer,
                           code == CURLE_OPERATION_TIMEDOUT ||
                                   code == CURLE_SEND_ERROR
                               ? OUTCOME_TIMEOUT
                               : OUTCOME_FAILED,
                           "%s", link->client.curl.easy_strerror(code));
    }
    return code == CURLE_OK;
}

/* The body is logged, and an error page may quote the request. */
static void read_status(struct http_link *link, struct forward_answer *answer) {
    const char *token = strrchr(link->client.authorization, ' ');
    curl_off_t delay_s = 0;

    hide_in_body(link, token != NULL ? token + 1 : NULL);
    hide_in_body(link, link->client.login.password);
    forward_answer_of_http(
        answer, link->status,
        (struct qres_cell){link->client.body, link->client.body_size},
        link->has_accepted);
    answer->kind = link->kind;
    link->has_accepted |= answer->outcome == OUTCOME_ACCEPTED;
    (void)link->client.curl.easy_getinfo(link->client.handle,
                                         CURLINFO_RETRY_AFTER, &delay_s);
    if (delay_s > 0) {
        answer->retry_after_ms =
            1000 * (uint64_t)(delay_s < RETRY_AFTER_MAX_S ? delay_s
                                                          : RETRY_AFTER_MAX_S);
    }
}

static void exchange(void *state, struct forward_request *request,
                     struct forward_answer *answer) {
    static const struct forward_key key;
    struct http_link *link = state;
    struct qres_buffer message = {0};
    struct forward_reply reply;

    if (forward_request_write(request, &key, &message) != QRES_OK) {
        forward_answer_set(answer, OUTCOME_FAILED, "out of memory");
    } else if (post(link, "Content-Type: " FORWARD_HTTP_TYPE, "",
                    qres_buffer_view(&message), answer)) {
        if (forward_reply_read(&reply, &key, request->mac,
                               (struct qres_cell){link->client.body,
                                                  link->client.body_size})) {
            forward_answer_of_reply(answer, &reply);
        } else { /* only a reply accepts or rejects rows */
            read_status(link, answer);
            if (answer->outcome == OUTCOME_ACCEPTED ||
                answer->outcome == OUTCOME_REJECTED) {
                answer->outcome = OUTCOME_FAILED;
            }
        }
    }
    qres_buffer_free(&message);
}

static bool compress_lines(struct qres_cell lines, struct qres_buffer *out) {
    z_stream stream = {.next_in = lines.text, .avail_in = (uInt)lines.size};
    bool is_done = false;

    if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED,
                     GZIP_WINDOW_BITS, GZIP_MEMORY_LEVEL,
                     Z_DEFAULT_STRATEGY) != Z_OK) {
        return false;
    }
    if (qres_buffer_put(out, NULL, deflateBound(&stream, stream.avail_in)) ==
        QRES_OK) {
        stream.next_out = out->data;
        stream.avail_out = (uInt)out->size;
        is_done = deflate(&stream, Z_FINISH) == Z_STREAM_END;
        out->size = stream.total_out;
    }
    (void)deflateEnd(&stream);
    return is_done;
}

/* Replaces the write route with /ping, and keeps the prefix of a proxy. */
static bool make_ping_url(struct forward_url *url) {
    static const char *const routes[] = {"/api/v2/write", "/api/v3/write_lp",
                                         "/write"};
    size_t end = strcspn(url->place, "?");

    for (size_t i = 0; i < sizeof routes / sizeof *routes; i++) {
        size_t size = strlen(routes[i]);

        if (end > size && url->place[end - size - 1] != '/' &&
            memcmp(url->place + end - size, routes[i], size) == 0) {
            memcpy(url->place + end - size, "/ping", sizeof "/ping");
            return true;
        }
    }
    return false;
}

/*
 * InfluxDB 3 identifies itself only in its reply to GET /ping. Other kinds are
 * ignored here, because many servers imitate the version header on this route.
 */
static void identify_by_ping(struct http_link *link,
                             struct forward_answer *answer) {
    const struct forward_url url = forward_target_url(link->config->target);
    struct forward_url ping = url;

    if (make_ping_url(&ping) && SET(link, URL, ping.place) &&
        perform(link, "", "", (struct qres_cell){0}) == CURLE_OK &&
        link->kind == FORWARD_TO_INFLUXDB) {
        answer->kind = link->kind;
    }
    (void)SET(link, URL, url.place); /* or no URL is left, and writes fail */
}

/* A server may refuse an empty body and still accept rows. */
static void probe(struct http_link *link, const char *type,
                  struct forward_answer *answer) {
    link->has_accepted = false;
    if (post(link, type, "", qres_cell_of(""), answer)) {
        read_status(link, answer);
        if (link->status == 400 || link->status == 422) {
            answer->outcome = OUTCOME_REJECTED;
        }
        if (answer->kind == FORWARD_TO_UNKNOWN &&
            answer->outcome != OUTCOME_FAILED &&
            forward_target_kind(link->config->target) == FORWARD_TO_UNKNOWN) {
            identify_by_ping(link, answer);
        }
    }
}

static void write_lines(void *state, struct qres_cell lines,
                        struct forward_answer *answer) {
    static const char type[] = "Content-Type: text/plain; charset=utf-8";
    struct qres_buffer packed = {0};

    if (lines.size == 0) {
        probe(state, type, answer);
    } else if (!compress_lines(lines, &packed)) {
        forward_answer_set(answer, OUTCOME_FAILED, "out of memory");
    } else if (post(state, type, "Content-Encoding: gzip",
                    qres_buffer_view(&packed), answer)) {
        read_status(state, answer);
    }
    qres_buffer_free(&packed);
}

const struct forward_transport forward_http = {.open = open_link,
                                               .exchange = exchange,
                                               .write = write_lines,
                                               .close = close_link};
