/*
 * http_guard.h: who may ask.
 *
 * Host room: api. A page of another site can make a browser ask servers of its
 * own machine. The browser then says in `Origin` which site that was, and in
 * `Host` the name that the site gave this machine.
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

/*
 *   token    in  that each request must bring; NULL: none
 *   machine  in  its name
 */
enum http_verdict http_guard(const struct http_visitor *visitor,
                             const char *token, const char *machine);

#endif
