/*
 * forward_http.c: posts to a database or a recorder with libcurl.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 2.2.
 */
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include <curl/curl.h>
#define ZLIB_CONST
#include <zlib.h>

#include "base64.h"
#include "base_os.h"
#include "replica_forward_private.h"

#define CONNECT_TIMEOUT_S 30L
#define STALL_TIMEOUT_S   60L
#define TOTAL_TIMEOUT_S   600L
#define RETRY_AFTER_MAX_S 3600
#define BODY_SIZE_MAX     4096 /* bytes of a response that are kept */
#define GZIP_WINDOW_BITS  (15 + 16)
#define GZIP_MEMORY_LEVEL 8

/* The functions that are used, without their prefix "curl_". */
#define CURL_LIBRARY_CALLS(CALL)                                               \
    CALL(easy_cleanup)                                                         \
    CALL(easy_getinfo)                                                         \
    CALL(easy_init)                                                            \
    CALL(easy_perform)                                                         \
    CALL(easy_setopt)                                                          \
    CALL(easy_strerror)                                                        \
    CALL(global_init)                                                          \
    CALL(slist_append)                                                         \
    CALL(slist_free_all)

#define CURL_LIBRARY_POINTER(name) __typeof__(curl_##name) *(name);

struct curl_library {
    CURL_LIBRARY_CALLS(CURL_LIBRARY_POINTER)
};

struct http_link {
    const struct forward_config *config;
    struct curl_library curl;
    CURL *handle;
    bool has_accepted;             /* the last probe, or any rows since then */
    struct mqtt_credentials login; /* HTTP uses the same kind of file */
    char authorization[2 * MQTT_CREDENTIALS_SIZE_MAX];

    /* Of the last response. */
    long status;
    enum forward_kind kind;
    uint8_t body[BODY_SIZE_MAX];
    size_t body_size;
    char error[CURL_ERROR_SIZE];
};

#define SET(link, option, value)                                               \
    ((link)->curl.easy_setopt((link)->handle, CURLOPT_##option, value) ==      \
     CURLE_OK)

/* ---- loading libcurl ---------------------------------------------------- */

#ifdef __APPLE__
#define LIBRARY_NAME "libcurl.4.dylib"
#else
#define LIBRARY_NAME "libcurl.so.4"
#endif

#define FIND(name)                                                             \
    has_all &= shared_library_find(handle, "curl_" #name, &library->name);

/*
 * Linking libcurl would load it into every recorder. Returns 0 or QRES_E_FOUND.
 * The library is never unloaded. Not thread-safe.
 */
static int curl_library_load(struct curl_library *library,
                             struct fault *fault) {
    void *handle = dlopen(LIBRARY_NAME, RTLD_NOW | RTLD_NODELETE);
    bool has_all = true;

    if (handle == NULL) {
        return fault_set(fault, QRES_E_FOUND,
                         "%.140s; install the package libcurl4", dlerror());
    }
    CURL_LIBRARY_CALLS(FIND)
    (void)dlclose(handle);
    return has_all && library->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK
               ? QRES_OK
               : fault_set(fault, QRES_E_FOUND,
                           LIBRARY_NAME
                           " is incompatible; install version 7.66 or later");
}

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

static size_t on_body(char *bytes, size_t size, size_t count, void *context) {
    struct http_link *link = context;
    size_t room = sizeof link->body - link->body_size;
    size_t kept = size * count < room ? size * count : room;

    memcpy(link->body + link->body_size, bytes, kept);
    link->body_size += kept;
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

static bool set_security(const struct http_link *link) {
    const struct mqtt_broker server =
        forward_target_server(link->config->target);

    if (server.ca_file != NULL) { /* not every TLS library has a directory */
        (void)SET(link, CAPATH, (const char *)NULL);
    }
    return SET(link, FOLLOWLOCATION, 0L) && SET(link, SSL_VERIFYPEER, 1L) &&
           SET(link, SSL_VERIFYHOST, 2L) &&
           SET(link, SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           (server.ca_file == NULL || SET(link, CAINFO, server.ca_file)) &&
           (server.cert_file == NULL || (SET(link, SSLCERT, server.cert_file) &&
                                         SET(link, SSLKEY, server.key_file)));
}

static bool set_options(struct http_link *link) {
    const struct forward_url url = forward_target_url(link->config->target);

    return SET(link, URL, url.place) && set_security(link) &&
           SET(link, USERAGENT, "qresd/" QRES_VERSION_TEXT) &&
           SET(link, NOSIGNAL, 1L) &&
           SET(link, CONNECTTIMEOUT, CONNECT_TIMEOUT_S) &&
           SET(link, LOW_SPEED_LIMIT, 1L) &&
           SET(link, LOW_SPEED_TIME, STALL_TIMEOUT_S) &&
           SET(link, TIMEOUT, TOTAL_TIMEOUT_S) &&
           SET(link, ERRORBUFFER, link->error) &&
           SET(link, HEADERFUNCTION, on_header) &&
           SET(link, HEADERDATA, link) && SET(link, WRITEFUNCTION, on_body) &&
           SET(link, WRITEDATA, link) &&
           SET(link, XFERINFOFUNCTION, on_progress) &&
           SET(link, XFERINFODATA, link) && SET(link, NOPROGRESS, 0L);
}

static int open_link(void **state, const struct forward_config *config,
                     struct fault *fault) {
    struct http_link *link = calloc(1, sizeof *link);

    *state = link;
    if (link == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    link->config = config;
    if (curl_library_load(&link->curl, fault) != QRES_OK) {
        return fault->result;
    }
    /* NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): it was loaded */
    link->handle = link->curl.easy_init();
    return link->handle != NULL && set_options(link)
               ? QRES_OK
               : fault_set(fault, QRES_E_STATE,
                           "cannot configure libcurl; install a version with "
                           "TLS support");
}

static void close_link(void *state) {
    struct http_link *link = state;

    if (link != NULL && link->handle != NULL) {
        link->curl.easy_cleanup(link->handle);
    }
    free(link);
}

/* ---- credentials -------------------------------------------------------- */

static void format_basic(struct http_link *link) {
    static const char start[] = "Authorization: Basic ";
    char *digits = link->authorization + strlen(start);
    char pair[MQTT_CREDENTIALS_SIZE_MAX + 1];
    size_t size;

    (void)snprintf(pair, sizeof pair, "%s:%s", link->login.user,
                   link->login.password);
    memcpy(link->authorization, start, sizeof start);
    base64_encode(qres_cell_of(pair), (uint8_t *)digits);
    for (size = BASE64_ENCODED_SIZE(strlen(pair)); size % 4 != 0; size++) {
        digits[size] = '=';
    }
    digits[size] = '\0';
}

/* The file is read for each request, so that a new token needs no reload. */
static int read_login(struct http_link *link, struct fault *fault) {
    const char *path = link->config->target->options[FORWARD_CREDENTIALS_FILE];
    const struct mqtt_credentials *login = &link->login;

    if (path == NULL ||
        mqtt_credentials_read(&link->login, path, fault) != QRES_OK) {
        return fault->result;
    }
    if (login->password != NULL) {
        format_basic(link);
    } else {
        (void)snprintf(link->authorization, sizeof link->authorization,
                       "Authorization: %s%s",
                       strchr(login->user, ' ') != NULL ? "" : "Token ",
                       login->user);
    }
    return QRES_OK;
}

static void hide_in_body(struct http_link *link, const char *secret) {
    size_t size = secret != NULL ? strlen(secret) : 0;

    for (size_t i = 0; size != 0 && i + size <= link->body_size; i++) {
        if (memcmp(link->body + i, secret, size) == 0) {
            memset(link->body + i, '*', size);
        }
    }
}

/* ---- requests ----------------------------------------------------------- */

/* A body without `text` makes it a GET request. */
static CURLcode perform(struct http_link *link, const char *type,
                        const char *encoding, struct qres_cell body) {
    const char *const lines[] = {type, encoding, link->authorization,
                                 "Expect:", "Accept:"};
    struct curl_slist *headers = NULL;
    CURLcode code = CURLE_OUT_OF_MEMORY;
    bool is_ready = true;

    for (size_t i = 0; i < sizeof lines / sizeof *lines && is_ready; i++) {
        if (lines[i][0] != '\0') {
            struct curl_slist *longer =
                link->curl.slist_append(headers, lines[i]);

            is_ready = longer != NULL;
            headers = is_ready ? longer : headers;
        }
    }
    link->kind = FORWARD_TO_UNKNOWN;
    link->body_size = 0;
    link->error[0] = '\0';
    if (is_ready && SET(link, HTTPHEADER, headers) &&
        SET(link, POSTFIELDSIZE, (long)body.size) &&
        (body.text != NULL ? SET(link, POSTFIELDS, body.text)
                           : SET(link, HTTPGET, 1L))) {
        code = link->curl.easy_perform(link->handle);
    }
    link->curl.slist_free_all(headers);
    return code;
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
        code = link->curl.easy_getinfo(link->handle, CURLINFO_RESPONSE_CODE,
                                       &link->status);
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        forward_answer_set(answer, OUTCOME_FAILED,
                           "%s; check the host name and forward-ca-file",
                           link->error);
    } else if (code != CURLE_OK) {
        /* A server may refuse a large body by closing the connection. */
        forward_answer_set(answer,
                           code == CURLE_OPERATION_TIMEDOUT ||
                                   code == CURLE_SEND_ERROR
                               ? OUTCOME_TIMEOUT
                               : OUTCOME_FAILED,
                           "%s", link->curl.easy_strerror(code));
    }
    return code == CURLE_OK;
}

/* The body is logged, and an error page may quote the request. */
static void read_status(struct http_link *link, struct forward_answer *answer) {
    const char *token = strrchr(link->authorization, ' ');
    curl_off_t delay_s = 0;

    hide_in_body(link, token != NULL ? token + 1 : NULL);
    hide_in_body(link, link->login.password);
    forward_answer_of_http(answer, link->status,
                           (struct qres_cell){link->body, link->body_size},
                           link->has_accepted);
    answer->kind = link->kind;
    link->has_accepted |= answer->outcome == OUTCOME_ACCEPTED;
    (void)link->curl.easy_getinfo(link->handle, CURLINFO_RETRY_AFTER, &delay_s);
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
        if (forward_reply_read(
                &reply, &key, request->mac,
                (struct qres_cell){link->body, link->body_size})) {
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
