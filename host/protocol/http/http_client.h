/*
 * http_client.h: one blocking HTTP request to a recorder.
 *
 * Module: protocol/http. Requests use HTTP/1.0, so responses are not chunked.
 * There is no TLS, proxy or redirect: docs/contributing/design-nodes.md.
 */
#ifndef HTTP_CLIENT_H
#define HTTP_CLIENT_H

#include "buffer.h"
#include "fault.h"
#include "net_address.h"

#define HTTP_RESPONSE_MAX (1u << 20) /* bytes, with the headers */

struct http_call {
    struct net_address address;
    const char *target; /* path and query */
    const char *token;  /* or NULL */
    const char *body;   /* JSON to POST; NULL: GET */
    double wait_s;      /* for the response; may be INFINITY */
};

struct http_response {
    struct qres_buffer bytes; /* the caller frees it, even after an error */
    bool was_connected;
    unsigned status;
    const char *body; /* in `bytes`, terminated */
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

/*
 * Sets `status` and `body` from `bytes`. `is_closed` tells that no more bytes
 * will arrive. Returns 0, QRES_E_END if the response is incomplete, QRES_E_DATA
 * or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int http_response_parse(struct http_response *response,
                                        bool is_closed);

#endif
