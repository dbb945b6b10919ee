/*
 * http_guard.c: who may ask.
 *
 * Module: protocol/http.
 */
#include "protocol_http_private.h"

#include <arpa/inet.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#define HOST_SIZE     256
#define PASSWORD_SIZE 512

/* "[::1]:7380" is ::1, and "hut:7380" is hut. */
static bool cut_port(const char *host, char name[HOST_SIZE]) {
    size_t size = strlen(host);
    const char *end = host[0] == '[' ? strchr(host, ']') : strchr(host, ':');

    if (host[0] == '[') {
        if (end == NULL || (end[1] != ':' && end[1] != '\0')) {
            return false;
        }
        host++;
    }
    size = end == NULL ? size : (size_t)(end - host);
    if (size != 0 && host[size - 1] == '.') { /* a fully qualified name */
        size--;
    }
    if (size == 0 || size >= HOST_SIZE) {
        return false;
    }
    memcpy(name, host, size);
    name[size] = '\0';
    return true;
}

/* Whether `name` is the machine's name for multicast DNS. */
static bool is_local_name(const char *name, const char *machine) {
    size_t size = strcspn(machine, ".");

    return size != 0 && strncasecmp(name, machine, size) == 0 &&
           strcasecmp(name + size, ".local") == 0;
}

static bool is_listed(const char *name, const char *list) {
    while (list != NULL && *list != '\0') {
        size_t size = strcspn(list, ", ");

        if (size == strlen(name) && strncasecmp(name, list, size) == 0) {
            return true;
        }
        list += size;
        list += strspn(list, ", ");
    }
    return false;
}

/* No other site can have such a name: an address, or that of this machine. */
static bool is_own(const char *host, const struct http_site *site) {
    char name[HOST_SIZE];
    struct in6_addr address;

    return cut_port(host, name) &&
           (strcasecmp(name, "localhost") == 0 ||
            strcasecmp(name, site->machine) == 0 ||
            is_local_name(name, site->machine) || is_listed(name, site->name) ||
            is_listed(name, site->aliases) ||
            inet_pton(AF_INET, name, &address) == 1 ||
            inet_pton(AF_INET6, name, &address) == 1);
}

static bool is_same_site(const char *origin, const char *host) {
    static const char *const schemes[] = {"http://", "https://"};

    for (unsigned i = 0; i < 2; i++) {
        size_t size = strlen(schemes[i]);

        if (strncasecmp(origin, schemes[i], size) == 0 &&
            strcasecmp(origin + size, host) == 0) {
            return true;
        }
    }
    return false;
}

/* What stands behind the first colon of what was coded; false: none does. */
static bool read_password(const char *coded, char out[PASSWORD_SIZE]) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                 "abcdefghijklmnopqrstuvwxyz0123456789+/";
    const char *digit;
    uint32_t bits = 0;
    unsigned count = 0;
    size_t size = 0;
    bool is_name = true;

    for (; *coded != '\0' && (digit = strchr(digits, *coded)) != NULL;
         coded++) {
        bits = bits << 6 | (uint32_t)(digit - digits);
        count += 6;
        if (count < 8) {
            continue;
        }
        count -= 8;
        if (is_name) {
            is_name = (bits >> count & 0xff) != ':';
        } else if (size < PASSWORD_SIZE - 1) {
            out[size++] = (char)(bits >> count & 0xff);
        } else {
            return false;
        }
    }
    out[size] = '\0';
    return !is_name && coded[strspn(coded, "=")] == '\0';
}

/* The rest of an Authorization header of that scheme, or NULL. */
static const char *after_scheme(const char *header, const char *scheme) {
    size_t size = strlen(scheme);

    return strncasecmp(header, scheme, size) == 0 ? header + size : NULL;
}

/*
 * Programs send a bearer token, and browsers a name and a password. InfluxDB
 * clients also send `Token TOKEN`, `Token USER:TOKEN` or a parameter.
 */
static struct http_caller *find_holder(const struct http_visitor *visitor,
                                       const struct http_site *site) {
    const char *header =
        visitor->authorization == NULL ? "" : visitor->authorization;
    const char *basic = after_scheme(header, "Basic ");
    const char *influx =
        visitor->is_ingest ? after_scheme(header, "Token ") : NULL;
    const char *colon = influx != NULL ? strchr(influx, ':') : NULL;
    char password[PASSWORD_SIZE];
    const char *const secrets[] = {
        after_scheme(header, "Bearer "),
        basic != NULL && read_password(basic, password) ? password : NULL,
        influx, colon != NULL ? colon + 1 : NULL,
        visitor->is_ingest ? visitor->password : NULL};
    struct http_caller *caller = NULL;

    for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++) {
        if (caller == NULL && secrets[i] != NULL && secrets[i][0] != '\0') {
            caller = site->find_caller(site->context, secrets[i]);
        }
    }
    return caller;
}

enum http_verdict http_guard(const struct http_visitor *visitor,
                             const struct http_site *site,
                             struct http_caller **caller) {
    const char *host = visitor->host == NULL ? "" : visitor->host;
    const char *origin = visitor->origin == NULL ? "" : visitor->origin;
    bool has_token;

    *caller = find_holder(visitor, site);
    has_token = *caller != NULL && !(*caller)->is_revoked;
    /*
     * A site that points its name at this machine does not have the token. It
     * gets no 401 either, which would make the browser ask its user for it.
     */
    if (has_token ? host[0] == '\0' : !is_own(host, site)) {
        return HTTP_WRONG_HOST;
    }
    if (origin[0] != '\0' && !is_same_site(origin, host)) {
        return HTTP_WRONG_ORIGIN;
    }
    return has_token || (*caller == NULL && !site->requires_token)
               ? HTTP_WELCOME
               : HTTP_WRONG_TOKEN;
}
