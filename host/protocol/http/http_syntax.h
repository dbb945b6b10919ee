/*
 * http_syntax.h: parses one HTTP/1 request as its bytes arrive.
 *
 * Module: protocol/http. Hides which of llhttp and its predecessor http-parser
 * does the work, and their names, which collide with those of "HTTP server" in
 * protocol_http.h.
 *
 * Private to this module.
 */
#ifndef HTTP_SYNTAX_H
#define HTTP_SYNTAX_H

#include <stdbool.h>
#include <stddef.h>

#define HTTP_TARGET_MAX  8192  /* bytes of the path and query string */
#define HTTP_HEADERS_MAX 16384 /* bytes of all header lines */

enum http_progress {
    HTTP_INCOMPLETE,
    HTTP_COMPLETE,
    HTTP_STOPPED, /* by a handler */
    HTTP_MALFORMED,
    HTTP_INVALID_LENGTH,
    HTTP_LONG_TARGET,
    HTTP_LONG_HEADERS,
    HTTP_NO_MEMORY
};

/* A handler returns false to stop the parser. */
struct http_handlers {
    bool (*on_head)(void *context);
    /* Receives the body without its chunk framing. */
    bool (*on_body)(void *context, const char *bytes, size_t size);
    void *context;
};

struct http_syntax;

/* Returns NULL if out of memory. */
struct http_syntax *http_syntax_new(const struct http_handlers *handlers);
void http_syntax_free(struct http_syntax *syntax);

/*
 * Parses the next `size` bytes, at least one. With HTTP_COMPLETE, `used` is the
 * number that belonged to this request; otherwise it is `size`. Only
 * HTTP_INCOMPLETE permits another call.
 */
enum http_progress http_syntax_feed(struct http_syntax *syntax,
                                    const char *bytes, size_t size,
                                    size_t *used);

/* The request target so far, which the caller may modify; or NULL. */
char *http_syntax_target(struct http_syntax *syntax);

/* The remaining functions are valid from on_head() on. */

const char *http_syntax_method(const struct http_syntax *syntax);
/* Whether the version is older than HTTP/1.1. */
bool http_syntax_is_old(const struct http_syntax *syntax);
/* The first value of a header, which the caller may modify; or NULL. */
char *http_syntax_header(struct http_syntax *syntax, const char *name);
bool http_syntax_is_repeated(struct http_syntax *syntax, const char *name);
/* Whether a header's comma-separated list has `word`, without parameters. */
bool http_syntax_lists(struct http_syntax *syntax, const char *name,
                       const char *word);

#endif
