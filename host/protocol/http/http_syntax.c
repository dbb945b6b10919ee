/*
 * http_syntax.c: parses one HTTP/1 request as its bytes arrive.
 *
 * Module: protocol/http.
 */
#include "http_syntax.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_collections.h"

#ifdef QRES_HAVE_LLHTTP
#include <llhttp.h>
typedef llhttp_t library_parser;
typedef llhttp_settings_t library_settings;
#else
#include <http_parser.h>
typedef http_parser library_parser;
typedef http_parser_settings library_settings;
#endif

/*
 * http-parser accepts any byte in place of the LF after a CR, and any two after
 * a chunk. A proxy could then disagree about where a request ends, so the line
 * breaks outside the body's data are checked here.
 */
struct line_breaks {
    const char *unchecked; /* during http_syntax_feed() */
    char required;         /* as the next byte; or 0 */
    bool has_bare_lf;      /* tolerated unless the body is chunked */
    bool is_invalid;
};

struct http_syntax {
    library_parser parser;
    struct http_handlers handlers;
    enum http_progress progress;
    struct qres_buffer target;  /* followed by a zero byte */
    struct qres_buffer headers; /* NAME, 0, VALUE, 0 and so on */
    size_t header_bytes;        /* as sent, including trailers */
    struct line_breaks breaks;
    bool in_value;
    bool has_head;
    bool has_target;        /* only with llhttp, like the next */
    bool is_break_withheld; /* until it is known not to fold a header line */
};

static int stop(struct http_syntax *syntax, enum http_progress progress) {
    syntax->progress = progress;
    return -1;
}

static void check_breaks(struct line_breaks *breaks, const char *end) {
    for (; breaks->unchecked < end; breaks->unchecked++) {
        char byte = *breaks->unchecked;

        breaks->is_invalid |= breaks->required != 0 && byte != breaks->required;
        breaks->has_bare_lf |= breaks->required == 0 && byte == '\n';
        breaks->required = byte == '\r' ? '\n' : '\0';
    }
}

/* Appends to a string and keeps a zero byte after the buffer's end. */
static int append(struct http_syntax *syntax, struct qres_buffer *buffer,
                  const char *bytes, size_t size) {
    if (memchr(bytes, 0, size) != NULL) {
        return stop(syntax, HTTP_MALFORMED);
    }
    if (qres_buffer_put(buffer, bytes, size) != QRES_OK ||
        qres_buffer_put(buffer, "", 1) != QRES_OK) {
        return stop(syntax, HTTP_NO_MEMORY);
    }
    buffer->size--;
    return 0;
}

static int on_target(library_parser *parser, const char *bytes, size_t size) {
    struct http_syntax *syntax = parser->data;
    size_t room = HTTP_TARGET_MAX - syntax->target.size;
    int result =
        append(syntax, &syntax->target, bytes, size < room ? size : room);

    return size > room ? stop(syntax, HTTP_LONG_TARGET) : result;
}

/* Completes the last name or value, without its trailing blanks. */
static void end_string(struct http_syntax *syntax) {
    struct qres_buffer *headers = &syntax->headers;

    while (headers->size != 0 && (headers->data[headers->size - 1] == ' ' ||
                                  headers->data[headers->size - 1] == '\t')) {
        headers->size--;
    }
    if (headers->data != NULL) {
        headers->data[headers->size++] = 0;
    }
}

/* Trailers count towards the limit, but are not stored. */
static int add_header_text(struct http_syntax *syntax, bool is_value,
                           const char *bytes, size_t size) {
    bool is_new = is_value != syntax->in_value;

    syntax->in_value = is_value;
    syntax->header_bytes += size + (is_new && is_value ? 4 : 0);
    if (syntax->header_bytes > HTTP_HEADERS_MAX) {
        return stop(syntax, HTTP_LONG_HEADERS);
    }
    if (syntax->has_head) {
        return 0;
    }
    if (is_new) {
        end_string(syntax);
    }
    return append(syntax, &syntax->headers, bytes, size);
}

static int on_name(library_parser *parser, const char *bytes, size_t size) {
    /* http-parser permits spaces, which a proxy may interpret differently. */
    if (memchr(bytes, ' ', size) != NULL) {
        return stop(parser->data, HTTP_MALFORMED);
    }
    return add_header_text(parser->data, false, bytes, size);
}

static int on_value(library_parser *parser, const char *bytes, size_t size) {
    /* http-parser does not check the first byte. */
    if (size != 0 && bytes[0] != '\t' &&
        ((unsigned char)bytes[0] < ' ' || bytes[0] == 0x7f)) {
        return stop(parser->data, HTTP_MALFORMED);
    }
    return add_header_text(parser->data, true, bytes, size);
}

static int on_head(library_parser *parser) {
    struct http_syntax *syntax = parser->data;

    if (parser->http_major != 1 || syntax->target.size == 0 ||
        (syntax->headers.size != 0 && !syntax->in_value)) {
        return stop(syntax, HTTP_MALFORMED);
    }
    end_string(syntax);
    syntax->has_head = true;
    parser->upgrade = 0; /* an offer does not change the framing */
    return syntax->handlers.on_head(syntax->handlers.context)
               ? 0
               : stop(syntax, HTTP_STOPPED);
}

static int on_body(library_parser *parser, const char *bytes, size_t size) {
    struct http_syntax *syntax = parser->data;

    if (size == 0) {
        return 0;
    }
    check_breaks(&syntax->breaks, bytes);
    syntax->breaks.unchecked = bytes + size;
    syntax->breaks.required = '\r';
    return syntax->handlers.on_body(syntax->handlers.context, bytes, size)
               ? 0
               : stop(syntax, HTTP_STOPPED);
}

static int on_complete(library_parser *parser);

static const library_settings settings = {.on_url = on_target,
                                          .on_header_field = on_name,
                                          .on_header_value = on_value,
                                          .on_headers_complete = on_head,
                                          .on_body = on_body,
                                          .on_message_complete = on_complete};

/* ---- where the libraries differ ----------------------------------------- */

#ifdef QRES_HAVE_LLHTTP

static void init_parser(library_parser *parser) {
    llhttp_init(parser, HTTP_REQUEST, &settings);
#if LLHTTP_VERSION_MAJOR * 100 + LLHTTP_VERSION_MINOR >= 901
    llhttp_set_lenient_spaces_after_chunk_size(parser, 1);
#endif
}

static int on_complete(library_parser *parser) {
    (void)parser;
    return HPE_PAUSED;
}

/*
 * Translates what http-parser and InfluxDB accept, but llhttp 9 does not: bare
 * LFs, folded header lines, and unescaped UTF-8 in the target. The library's
 * own option for bare LFs misreads the end of the request line in version 9.2.
 */
static llhttp_errno_t feed_head_byte(struct http_syntax *syntax, char byte) {
    library_parser *parser = &syntax->parser;
    bool follows_break = syntax->is_break_withheld;
    bool in_target = syntax->target.size != 0 && !syntax->has_target;
    llhttp_errno_t error = HPE_OK;

    if (byte == '\r') {
        return HPE_OK; /* check_breaks() requires an LF after it */
    }
    if (follows_break && byte != ' ' && byte != '\t') {
        error = llhttp_execute(parser, "\r\n", 2);
    }
    syntax->has_target |= in_target && (byte == ' ' || byte == '\n');
    syntax->is_break_withheld =
        byte == '\n' && !follows_break && syntax->headers.size != 0;
    if (error != HPE_OK || syntax->is_break_withheld) {
        return error;
    }
    if (byte == '\n') {
        return llhttp_execute(parser, "\r\n", 2);
    }
    if (in_target && ((byte & 0x80) != 0 || byte == '\t' || byte == '\f')) {
        error = llhttp_execute(parser, "{", 1); /* valid in the same places */
        if (error == HPE_OK) {
            syntax->target.data[syntax->target.size - 1] = (uint8_t)byte;
        }
        return error;
    }
    return llhttp_execute(parser, &byte, 1);
}

static int run_parser(library_parser *parser, const char *bytes, size_t size,
                      size_t *used) {
    struct http_syntax *syntax = parser->data;
    llhttp_errno_t error = HPE_OK;
    size_t at = 0;

    while (error == HPE_OK && at < size && !syntax->has_head) {
        error = feed_head_byte(syntax, bytes[at++]);
    }
    if (error == HPE_OK && at < size) {
        error = llhttp_execute(parser, bytes + at, size - at);
        if (error == HPE_PAUSED) {
            at = (size_t)(llhttp_get_error_pos(parser) - bytes);
        }
    }
    *used = error == HPE_PAUSED ? at : size;
    return (int)error;
}

const char *http_syntax_method(const struct http_syntax *syntax) {
    return llhttp_method_name((llhttp_method_t)syntax->parser.method);
}

#else

static void init_parser(library_parser *parser) {
    http_parser_init(parser, HTTP_REQUEST);
}

static int on_complete(library_parser *parser) {
    http_parser_pause(parser, 1);
    return 0;
}

static int run_parser(library_parser *parser, const char *bytes, size_t size,
                      size_t *used) {
    size_t parsed = http_parser_execute(parser, &settings, bytes, size);

    *used = HTTP_PARSER_ERRNO(parser) == HPE_PAUSED ? parsed : size;
    return (int)HTTP_PARSER_ERRNO(parser);
}

const char *http_syntax_method(const struct http_syntax *syntax) {
    return http_method_str((enum http_method)syntax->parser.method);
}

#endif

/* ---- the interface ------------------------------------------------------ */

struct http_syntax *http_syntax_new(const struct http_handlers *handlers) {
    struct http_syntax *syntax = calloc(1, sizeof *syntax);

    if (syntax != NULL) {
        init_parser(&syntax->parser);
        syntax->parser.data = syntax;
        syntax->handlers = *handlers;
    }
    return syntax;
}

void http_syntax_free(struct http_syntax *syntax) {
    if (syntax != NULL) {
        qres_buffer_free(&syntax->target);
        qres_buffer_free(&syntax->headers);
        free(syntax);
    }
}

static bool has_valid_breaks(struct http_syntax *syntax, const char *end) {
    check_breaks(&syntax->breaks, end);
    return !syntax->breaks.is_invalid &&
           !(syntax->breaks.has_bare_lf && syntax->has_head &&
             http_syntax_header(syntax, "Transfer-Encoding") != NULL);
}

enum http_progress http_syntax_feed(struct http_syntax *syntax,
                                    const char *bytes, size_t size,
                                    size_t *used) {
    int error;

    syntax->breaks.unchecked = bytes;
    error = run_parser(&syntax->parser, bytes, size, used);
    if (syntax->progress != HTTP_INCOMPLETE) {
        return syntax->progress;
    }
    switch (error) {
    case HPE_OK:
    case HPE_PAUSED:
        if (!has_valid_breaks(syntax, bytes + *used)) {
            *used = size;
            return HTTP_MALFORMED;
        }
        return error == HPE_OK ? HTTP_INCOMPLETE : HTTP_COMPLETE;
    case HPE_INVALID_CONTENT_LENGTH:
    case HPE_UNEXPECTED_CONTENT_LENGTH:
    case HPE_INVALID_TRANSFER_ENCODING:
        return HTTP_INVALID_LENGTH;
    default:
        return HTTP_MALFORMED;
    }
}

char *http_syntax_target(struct http_syntax *syntax) {
    return (char *)syntax->target.data;
}

bool http_syntax_is_old(const struct http_syntax *syntax) {
    return syntax->parser.http_minor == 0;
}

/* The next value of `name` from offset `*at` on, which it advances; or NULL. */
static char *next_value(struct http_syntax *syntax, const char *name,
                        size_t *at) {
    while (*at < syntax->headers.size) {
        char *found = (char *)syntax->headers.data + *at;
        char *value = found + strlen(found) + 1;

        *at += (size_t)(value - found) + strlen(value) + 1;
        if (strcasecmp(found, name) == 0) {
            return value;
        }
    }
    return NULL;
}

char *http_syntax_header(struct http_syntax *syntax, const char *name) {
    size_t at = 0;

    return next_value(syntax, name, &at);
}

bool http_syntax_is_repeated(struct http_syntax *syntax, const char *name) {
    size_t at = 0;

    (void)next_value(syntax, name, &at);
    return next_value(syntax, name, &at) != NULL;
}

bool http_syntax_lists(struct http_syntax *syntax, const char *name,
                       const char *word) {
    size_t word_size = strlen(word);
    size_t at = 0;
    const char *list;

    while ((list = next_value(syntax, name, &at)) != NULL) {
        for (; *list != '\0'; list += strspn(list, ", \t")) {
            size_t size = strcspn(list, ",");

            if (strncasecmp(list, word, word_size) == 0 &&
                word_size + strspn(list + word_size, " \t") == size) {
                return true;
            }
            list += size;
        }
    }
    return false;
}
