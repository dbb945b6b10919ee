/*
 * forward_message.h: the authenticated requests and replies of two recorders.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 2.
 */
#ifndef QRES_FORWARD_MESSAGE_H
#define QRES_FORWARD_MESSAGE_H

#include "forward_rows.h"

#define FORWARD_MAC_SIZE       16
#define FORWARD_TEXT_SIZE      200 /* of a reply, with a NUL byte */
#define FORWARD_REPLY_SIZE_MAX 256

#define FORWARD_HTTP_HEADER   "X-Qres-Forward"
#define FORWARD_HTTP_TYPE     "application/vnd.qres.forward"
#define FORWARD_REQUEST_LEVEL "/request/"
#define FORWARD_REPLY_LEVEL   "/reply/"

/* Zeroed for HTTP. */
struct forward_key {
    uint8_t bytes[32];
};

struct forward_request {
    char site[FORWARD_SITE_SIZE];
    uint64_t session;
    uint64_t number;
    uint64_t epoch; /* 0: a hello, which lacks the next four */
    uint64_t first;
    uint64_t end;
    struct qres_cell measurement;
    struct qres_cell rows;         /* see forward_batch.h */
    uint8_t mac[FORWARD_MAC_SIZE]; /* set by writing and by reading */
};

/* The values are part of the format. */
enum forward_status { FORWARD_ACCEPTED, FORWARD_UNAVAILABLE, FORWARD_REJECTED };

struct forward_reply {
    enum forward_status status;
    uint64_t position;
    char text[FORWARD_TEXT_SIZE];
};

/* Derives the key from a file that only its owner can read. */
int forward_key_read(struct forward_key *key, const char *path,
                     struct fault *fault);
/* Whether an MQTT message belongs to this protocol, in any version. */
bool forward_message_is_one(const char *topic, struct qres_cell payload);

/* Replaces the contents of `out`. Returns 0 or QRES_E_MEMORY. */
int forward_request_write(struct forward_request *request,
                          const struct forward_key *key,
                          struct qres_buffer *out);
/*
 * The request points into `bytes`. It is not authenticated yet, because the key
 * may depend on its site. False if it is malformed or of another version.
 */
bool forward_request_read(struct forward_request *request,
                          struct qres_cell bytes);
bool forward_request_is_authentic(struct qres_cell bytes,
                                  const struct forward_key *key);

/* `mac` is that of the request. Returns the size. */
size_t forward_reply_write(const struct forward_reply *reply,
                           const struct forward_key *key,
                           const uint8_t mac[FORWARD_MAC_SIZE],
                           uint8_t out[FORWARD_REPLY_SIZE_MAX]);
/* False, with `reply` unchanged, unless it is an authentic one for `mac`. */
bool forward_reply_read(struct forward_reply *reply,
                        const struct forward_key *key,
                        const uint8_t mac[FORWARD_MAC_SIZE],
                        struct qres_cell bytes);
/* Copies the start of a peer's text, with spaces for control characters. */
void forward_copy_text(struct qres_cell text, char out[FORWARD_TEXT_SIZE]);
/* Whether `part`, which is not empty, occurs in the text. */
bool forward_text_has(struct qres_cell text, const char *part);

#endif
