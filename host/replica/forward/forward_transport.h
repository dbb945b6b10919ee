/*
 * forward_transport.h: carries one request at a time to a target.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 2.1 and 2.2. Every function
 * blocks, but returns soon after the sender is asked to stop.
 */
#ifndef QRES_FORWARD_TRANSPORT_H
#define QRES_FORWARD_TRANSPORT_H

#include "forward_message.h"
#include "forward_sender.h"

enum forward_outcome {
    OUTCOME_ACCEPTED,
    OUTCOME_REJECTED,  /* because of its rows */
    OUTCOME_TOO_LARGE, /* a smaller request can follow at once */
    OUTCOME_TIMEOUT,   /* a smaller one may succeed later */
    OUTCOME_FAILED
};

/* The caller zeroes it. */
struct forward_answer {
    enum forward_outcome outcome;
    enum forward_kind kind;  /* of the server, if its response shows it */
    bool may_blame_rows;     /* a failure that other rows might not cause */
    bool blames_field;       /* a rejection that other fields might not cause */
    uint64_t position;       /* that a recorder confirmed */
    uint64_t rejected_count; /* 0: unknown */
    uint64_t retry_after_ms;
    size_t sent_size; /* bytes of the request's body */
    char text[FORWARD_PROBLEM_SIZE];
};

struct forward_transport {
    /* `config` outlives the state. Close it also after an error. */
    int (*open)(void **state, const struct forward_config *config,
                struct fault *fault);
    void (*exchange)(void *state, struct forward_request *request,
                     struct forward_answer *answer);
    /* Sends line protocol, or none as a probe. NULL: targets are recorders. */
    void (*write)(void *state, struct qres_cell lines,
                  struct forward_answer *answer);
    /* Keeps the connection alive, without blocking; or NULL. */
    void (*tick)(void *state);
    /* Accepts NULL. */
    void (*close)(void *state);
};

/* Each exists only in a build with its library. */
extern const struct forward_transport forward_http;
extern const struct forward_transport forward_mqtt;

void forward_answer_set(struct forward_answer *answer,
                        enum forward_outcome outcome, const char *format, ...)
    PRINTF_LIKE(3, 4);
void forward_answer_of_reply(struct forward_answer *answer,
                             const struct forward_reply *reply);
/*
 * Interprets the response to line protocol. `has_accepted` tells that another
 * request succeeded, so that status 400 can only be about the rows.
 */
void forward_answer_of_http(struct forward_answer *answer, long status,
                            struct qres_cell body, bool has_accepted);

#endif
