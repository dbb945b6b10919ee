/*
 * server_url.c: the URL of a server to which the recorder connects.
 *
 * Module: protocol/client.
 */
#include "server_url.h"

#include <stdio.h>
#include <strings.h>

#include "fault.h"

#include "protocol_mqtt.h"

static bool has_only_url_bytes(const char *text) {
    while (*text > ' ' && *text <= '~' && *text != '#') {
        text++;
    }
    return *text == '\0';
}

static bool parse_host_and_port(struct server_url *url, const char *text) {
    size_t size = strcspn(text, "/?");
    char complete[NET_TEXT_SIZE + 8];

    if (size == 0 || size >= NET_TEXT_SIZE || memchr(text, '@', size) != NULL) {
        return false;
    }
    url->path = text + size;
    url->has_port = text[size - 1] != ']' && memchr(text, ':', size) != NULL;
    (void)snprintf(complete, sizeof complete, "%.*s:%u", (int)size, text,
                   url->scheme->port);
    if (url->has_port) {
        complete[size] = '\0';
    }
    return net_address_parse(&url->address, complete, 0) &&
           url->address.kind != NET_HOST_NONE && url->address.port != 0;
}

bool server_url_parse(struct server_url *url, const char *text,
                      const struct url_scheme *schemes) {
    for (; schemes->prefix != NULL; schemes++) {
        size_t size = strlen(schemes->prefix);

        if (strncasecmp(text, schemes->prefix, size) == 0) {
            *url = (struct server_url){.scheme = schemes};
            return has_only_url_bytes(text) &&
                   parse_host_and_port(url, text + size);
        }
    }
    return false;
}

bool server_url_is_local(const struct server_url *url) {
    struct net_endpoint endpoint;

    if (url->address.kind == NET_HOST_NAME) {
        return strcasecmp(url->address.host, "localhost") == 0;
    }
    return net_address_resolve_one(&url->address, &endpoint) == NULL &&
           net_endpoint_is_loopback(&endpoint);
}

struct clear_login clear_login_of(const char *scheme,
                                  struct mqtt_broker server) {
    bool is_clear = server.credentials_file != NULL && !server.url.is_secure &&
                    !server.url.accepts_clear_text;

    return (struct clear_login){is_clear ? scheme : NULL, server.url.address};
}

int clear_login_check(const struct clear_login *login,
                      const struct net_endpoints *found, struct fault *fault) {
    for (size_t i = 0; i < found->count; i++) {
        if (!net_endpoint_is_private(&found->list[i])) {
            return fault_set(fault, QRES_E_ARG,
                             "the credentials for %.60s would reach a public "
                             "address in clear text; use %ss://, or "
                             "%s" URL_INSECURE ":// to accept that",
                             login->address.host, login->scheme, login->scheme);
        }
    }
    return QRES_OK;
}

int clear_login_resolve(const struct clear_login *login, struct fault *fault) {
    struct net_endpoints found;

    if (login->scheme == NULL ||
        net_address_resolve(&login->address, &found) != NULL) {
        return QRES_OK;
    }
    return clear_login_check(login, &found, fault);
}
