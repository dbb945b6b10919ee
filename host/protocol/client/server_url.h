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

/* In a scheme, it accepts clear text on any network. */
#define URL_INSECURE "+insecure"

/* A server that would get credentials without TLS, and without URL_INSECURE. */
struct clear_login {
    const char *scheme; /* "http" or "mqtt"; NULL: there is no such login */
    struct net_address address;
};

struct mqtt_broker;
struct clear_login clear_login_of(const char *scheme,
                                  struct mqtt_broker server);

/*
 * Returns 0 if all endpoints that the address resolved to are private, or else
 * QRES_E_ARG with the remedy.
 */
int clear_login_check(const struct clear_login *login,
                      const struct net_endpoints *found, struct fault *fault);
/* The same after a blocking lookup. A name that does not resolve passes. */
int clear_login_resolve(const struct clear_login *login, struct fault *fault);

#endif
