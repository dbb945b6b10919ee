/*
 * web.h: the recorder seen from outside, by HTTP.
 *
 * Module: recorder/serve. docs/openapi.json describes it. It requires the
 * libraries of the HTTP server.
 */
#ifndef QRESD_WEB_H
#define QRESD_WEB_H

#include "status.h"

struct web;

struct web_config {
    const struct settings *settings;
    struct status *status;
    struct hook *hook; /* whose events are told */
    uv_loop_t *loop;
    /* Leaves the swarm or joins it again; false: it is so already. */
    bool (*steer)(void *context, bool is_member);
    void *context;
};

/* Logs an invalid certificate or key, which would make web_open() fail. */
bool web_check_tls(const struct settings *settings);
/* False: it cannot be, which is said. */
bool web_open(struct web **web, const struct web_config *config);
/* The program starts again: who asks from now on waits for that. */
void web_hand_on(struct web *web);
/* Closes its handles; NULL: nothing. */
void web_close(struct web *web);
/* The loop is over. */
void web_free(struct web *web);

#endif
