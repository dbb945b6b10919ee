/*
 * curl_client.h: a connection through libcurl, which is loaded on demand.
 *
 * Module: protocol/client. Requests block and the library is large, so the
 * recorder uses this only in child processes.
 */
#ifndef QRES_HOST_CURL_CLIENT_H
#define QRES_HOST_CURL_CLIENT_H

#include <curl/curl.h>

#include "protocol_mqtt.h"

/* Bytes of a response that are kept. Some repeat the whole request. */
#define CURL_CLIENT_BODY_MAX (1 << 20)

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

/* Starts zeroed, and must not move. */
struct curl_client {
    struct curl_library curl;
    CURL *handle;
    struct mqtt_credentials login; /* all protocols use this kind of file */
    char authorization[2 * MQTT_CREDENTIALS_SIZE_MAX]; /* a header, or "" */

    /* Of the last response. */
    uint8_t body[CURL_CLIENT_BODY_MAX + 1]; /* followed by a NUL byte */
    size_t body_size;
    char error[CURL_ERROR_SIZE];
};

/* Returns whether libcurl accepts the option. */
#define CURL_CLIENT_SET(client, option, value)                                 \
    ((client)->curl.easy_setopt((client)->handle, CURLOPT_##option, value) ==  \
     CURLE_OK)

/*
 * Prepares requests to `url` that verify the server with the certificate files
 * of `files`, and follow no redirect. Returns 0, QRES_E_FOUND or QRES_E_STATE.
 * Close the client in any case. Not thread-safe.
 */
int curl_client_open(struct curl_client *client, const char *url,
                     const struct mqtt_broker *files, struct fault *fault);
void curl_client_close(struct curl_client *client);

/*
 * Sets `login` and `authorization` from a file with USER:PASSWORD or a token,
 * unless `path` is NULL. A token of one word gets `prefix`, such as "Bearer ".
 */
int curl_client_read_login(struct curl_client *client, const char *path,
                           const char *prefix, struct fault *fault);

/*
 * Sends a POST request, or GET if `body` has no text. `type` and `encoding` are
 * whole headers, or empty.
 */
CURLcode curl_client_request(struct curl_client *client, const char *type,
                             const char *encoding, struct qres_cell body);

#endif
