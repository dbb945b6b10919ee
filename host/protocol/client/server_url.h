/*
 * server_url.h: the URL of a server to which the recorder connects.
 *
 * Module: protocol/client.
 */
#ifndef QRES_HOST_SERVER_URL_H
#define QRES_HOST_SERVER_URL_H

#include "base_os.h"

struct url_scheme {
    const char *prefix; /* "https://"; NULL ends a table */
    uint16_t port;      /* the default */
    bool is_secure;
};

struct server_url {
    const struct url_scheme *scheme;
    struct net_address address;
    bool has_port;
    const char *path; /* the rest of the text, with the query; may be empty */
};

/*
 * Parses SCHEME://HOST[:PORT][/PATH][?QUERY] with one of `schemes`. False for
 * any other text, such as one with a user name, a space or a non-ASCII byte.
 */
bool server_url_parse(struct server_url *url, const char *text,
                      const struct url_scheme *schemes);

/* Whether it names this machine. Does not look up host names. */
bool server_url_is_local(const struct server_url *url);

#endif
