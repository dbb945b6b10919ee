/*
 * http_guard.h: who may ask.
 *
 * Module: protocol/http. A page of another site can make a browser ask servers
 * of its own machine. The browser then says in `Origin` which site that was,
 * and in `Host` the name that the site gave this machine.
 */
#ifndef HTTP_GUARD_H
#define HTTP_GUARD_H

#include <stdbool.h>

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

/* What the server accepts. All but `machine` may be NULL. */
struct http_site {
    const char *token;   /* that each request must carry */
    const char *machine; /* its host name; NAME.local is accepted too */
    const char *name;    /* another host name */
    const char *aliases; /* further host names, comma-separated */
};

enum http_verdict http_guard(const struct http_visitor *visitor,
                             const struct http_site *site);

#endif
