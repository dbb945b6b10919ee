/*
 * predictive_input.h: records the predictive streams that reach a UDP source.
 *
 * Module: recorder/source. Spec: spec/predictive.md.
 */
#ifndef QRESD_PREDICTIVE_INPUT_H
#define QRESD_PREDICTIVE_INPUT_H

#include "event_limit.h"
#include "predictive_store.h"
#include "settings.h"

struct predictive_input {
    struct predictive_router router;
    struct predictive_store store;
    struct stream *stream;
    uv_udp_t *socket;
    struct event_limit limit;
    uint64_t rejected; /* datagrams */
    int64_t logged_s[NOTICE_COUNT];
    int64_t revocation_logged_s;
};

/* Whether the streams with a link have valid settings. */
bool predictive_input_check(const struct settings *settings, bool reads_links,
                            char reason[REASON_SIZE]);

/* Returns NULL without memory. The setting and the stream must outlive it. */
struct predictive_input *
predictive_input_new(const struct stream_setting *setting,
                     struct stream *stream);
/* Restores the devices. Returns 0 or a libuv error. */
int predictive_input_open(struct predictive_input *input, uv_udp_t *socket);
void predictive_input_put(struct predictive_input *input,
                          struct qres_cell datagram,
                          const struct sockaddr *from);
/* Once a second: repeats requests, and reports silent devices. */
void predictive_input_tick(struct predictive_input *input);
/* After stream_close(). Accepts NULL. */
void predictive_input_free(struct predictive_input *input);

#endif
