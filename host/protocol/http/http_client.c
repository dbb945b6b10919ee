/*
 * http_client.c: one blocking HTTP request to a recorder.
 *
 * Module: protocol/http.
 */
#include "protocol_http_private.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "fault.h"
#include "wall_clock.h"

#define CONNECT_S 10.0 /* for each of the host's addresses */

bool http_url_parse(struct net_address *address, const char *url) {
    char text[NET_TEXT_SIZE];
    size_t size;
    bool has_port;

    url += strncasecmp(url, "http://", 7) == 0 ? 7 : 0;
    size = strcspn(url, "/?#@");
    if (size == 0 || size + sizeof ":80" > sizeof text ||
        (url[size] != '\0' && strcmp(url + size, "/") != 0)) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        if (url[i] <= ' ' || url[i] > '~') {
            return false;
        }
    }
    /* A number alone is a port on this machine, as in `qresd --http 7380`. */
    has_port = strspn(url, "0123456789") == size ||
               (url[size - 1] != ']' && memchr(url, ':', size) != NULL);
    (void)snprintf(text, sizeof text, "%.*s%s", (int)size, url,
                   has_port ? "" : ":80");
    if (!net_address_parse(address, text, 0) || address->port == 0) {
        return false;
    }
    if (address->kind == NET_HOST_NONE) {
        *address =
            (struct net_address){NET_HOST_IPV4, address->port, "127.0.0.1"};
    }
    return true;
}

/* Returns false, with errno, if the socket is not ready by the deadline. */
static bool wait_for(int fd, short events, double deadline_s) {
    struct pollfd watched = {.fd = fd, .events = events};

    for (;;) {
        double left_s = deadline_s - monotonic_s();
        int count;

        if (left_s <= 0) {
            errno = ETIMEDOUT;
            return false;
        }
        count = poll(&watched, 1, (int)ceil(fmin(left_s, 3600) * 1000));
        if (count > 0 || (count < 0 && errno != EINTR)) {
            return count > 0;
        }
    }
}

/* Returns a non-blocking socket, or -1 with errno. */
static int connect_endpoint(const struct net_endpoint *endpoint) {
    int fd = socket(endpoint->any.sa_family, SOCK_STREAM, 0);
    const int on = 1;
    int error = 0;
    socklen_t size = sizeof error;

    if (fd < 0) {
        return -1;
    }
    if (fcntl(fd, F_SETFL, O_NONBLOCK) != 0 ||
        setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on) != 0 ||
        (connect(fd, &endpoint->any, endpoint->size) != 0 &&
         errno != EINPROGRESS) ||
        !wait_for(fd, POLLOUT, monotonic_s() + CONNECT_S) ||
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
        error = errno;
    }
    if (error != 0) {
        (void)close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

static int connect_address(const struct net_address *address,
                           struct fault *fault) {
    struct net_endpoints found;
    const char *problem = net_address_resolve(address, &found);

    for (size_t i = 0; problem == NULL && i < found.count; i++) {
        int fd = connect_endpoint(&found.list[i]);

        if (fd >= 0) {
            return fd;
        }
    }
    (void)fault_set(fault, QRES_E_IO, "cannot connect: %s",
                    problem != NULL ? problem : strerror(errno));
    return -1;
}

static bool send_text(int fd, const char *text, size_t size,
                      double deadline_s) {
    while (size != 0 && wait_for(fd, POLLOUT, deadline_s)) {
        ssize_t sent = send(fd, text, size, MSG_NOSIGNAL);

        if (sent >= 0) {
            text += sent;
            size -= (size_t)sent;
        } else if (errno != EAGAIN && errno != EINTR) {
            break;
        }
    }
    return size == 0;
}

/*
 * A failure to send is not reported: the server may already have refused the
 * request, and otherwise reading fails too.
 */
static int send_request(int fd, const struct http_call *call,
                        double deadline_s) {
    char host[NET_TEXT_SIZE];
    char *text = NULL;
    size_t size = 0;
    size_t length = 0;
    FILE *out = open_memstream(&text, &size);

    if (out == NULL) {
        return QRES_E_MEMORY;
    }
    net_address_format(&call->address, host);
    (void)fprintf(out, "%s %s HTTP/1.0\r\nHost: %s\r\nConnection: close\r\n",
                  call->body != NULL ? "POST" : "GET", call->target, host);
    if (call->token != NULL) {
        (void)fprintf(out, "Authorization: Bearer %s\r\n", call->token);
    }
    if (call->takes_model) {
        (void)fputs("Accept: " HTTP_MODEL "\r\n", out);
    }
    if (call->body != NULL) {
        length = call->model_size != 0 ? call->model_size : strlen(call->body);
        (void)fprintf(out, "Content-Type: %s\r\nContent-Length: %zu\r\n\r\n",
                      call->model_size != 0 ? HTTP_MODEL : "application/json",
                      length);
    } else {
        (void)fputs("\r\n", out);
    }
    if (fclose(out) != 0) {
        free(text);
        return QRES_E_MEMORY;
    }
    if (send_text(fd, text, size, deadline_s)) {
        (void)send_text(fd, call->body, length, deadline_s);
    }
    free(text);
    return QRES_OK;
}

/* Returns the value after `name` in the headers before `end`, or NULL. */
static const char *find_header_value(const char *text, const char *end,
                                     const char *name) {
    const size_t size = strlen(name);

    for (; text < end; text++) {
        if (strncasecmp(text, name, size) == 0) {
            text += size;
            return text + strspn(text, " \t");
        }
    }
    return NULL;
}

int http_response_parse(struct http_response *response, bool is_closed) {
    size_t size = response->bytes.size;
    size_t limit;
    const char *length;
    char *text;
    char *body;
    size_t body_size;

    if (qres_buffer_put(&response->bytes, "", 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    response->bytes.size = size;
    text = (char *)response->bytes.data;
    if (strncmp(text, "HTTP/1.", size < 7 ? size : 7) != 0) {
        return QRES_E_DATA;
    }
    body = strstr(text, "\r\n\r\n");
    if (body == NULL) {
        return size > HTTP_RESPONSE_MAX ? QRES_E_DATA : QRES_E_END;
    }
    if (body - text < 12 || text[8] != ' ' ||
        strspn(text + 9, "0123456789") != 3) {
        return QRES_E_DATA;
    }
    length = find_header_value(text, body, "\r\nContent-Length:");
    response->is_model =
        find_header_value(text, body, "\r\nContent-Type: " HTTP_MODEL) != NULL;
    limit = response->is_model ? HTTP_MODEL_RESPONSE_MAX : HTTP_RESPONSE_MAX;
    if (size > limit) {
        return QRES_E_DATA;
    }
    body += 4;
    body_size = size - (size_t)(body - text);
    if (length != NULL) {
        unsigned long expected = strtoul(length, NULL, 10);

        if (*length < '0' || *length > '9' || expected > limit) {
            return QRES_E_DATA;
        }
        if (body_size < expected) {
            return QRES_E_END;
        }
        body[expected] = '\0';
    } else if (!is_closed) {
        return QRES_E_END;
    }
    response->status = (unsigned)strtoul(text + 9, NULL, 10);
    response->body = body;
    return QRES_OK;
}

static int receive_response(int fd, double deadline_s,
                            struct http_response *response,
                            struct fault *fault) {
    int result = QRES_E_END;

    while (result == QRES_E_END) {
        uint8_t piece[16384];
        ssize_t size = wait_for(fd, POLLIN, deadline_s)
                           ? recv(fd, piece, sizeof piece, 0)
                           : -1;

        if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
            continue;
        }
        if (size < 0) {
            return fault_set(fault, QRES_E_IO, "no response: %s",
                             strerror(errno));
        }
        result = size == 0
                     ? QRES_OK
                     : qres_buffer_put(&response->bytes, piece, (size_t)size);
        if (result == QRES_OK) {
            result = http_response_parse(response, size == 0);
        }
        if (result == QRES_E_END && size == 0) {
            return fault_set(
                fault, QRES_E_IO,
                "the connection closed before the response was complete");
        }
    }
    return result == QRES_E_DATA
               ? fault_set(fault, result,
                           "the response is not valid HTTP, or is too long")
               : fault_code(fault, result);
}

int http_call(const struct http_call *call, struct http_response *response,
              struct fault *fault) {
    int fd = connect_address(&call->address, fault);
    double deadline_s = monotonic_s() + call->wait_s;
    int result;

    if (fd < 0) {
        return QRES_E_IO;
    }
    response->was_connected = true;
    result = fault_code(fault, send_request(fd, call, deadline_s));
    if (result == QRES_OK) {
        result = receive_response(fd, deadline_s, response, fault);
    }
    (void)close(fd);
    return result;
}
