/*
 * json_writer.h: JSON to a file, always well-formed.
 *
 * Module: base/json. Keys come in the order of the calls: the form is stable.
 */
#ifndef QRES_JSON_WRITER_H
#define QRES_JSON_WRITER_H

#include <stdbool.h>

#include "json_text.h"

/*
 * Each value has a key inside an object, none (NULL) inside an array. A line
 * break follows the outermost object or array. The caller checks the stream
 * for errors.
 */
struct json {
    FILE *to; /* NULL: `memory`, or without that standard output */
    /* A buffer that must be large enough. It is not null-terminated. */
    char *memory;
    size_t memory_size;
    size_t size;       /* of the text in `memory` */
    bool splits_empty; /* "[" and "]" of an empty array are on two lines */
    unsigned depth;
    unsigned has_items;  /* a bit for each depth */
    unsigned is_compact; /* a bit for each depth */
};

/* Opens an object or array with one item per line. */
void json_open(struct json *json, const char *key, char bracket);
/* Opens one that is written on a single line, with all that it contains. */
void json_open_compact(struct json *json, const char *key, char bracket);
void json_close(struct json *json, char bracket);

void json_null(struct json *json, const char *key);
void json_bool(struct json *json, const char *key, int value);

/* Strings; null if the pointer is NULL. Invalid UTF-8 becomes U+FFFD. */
void json_text(struct json *json, const char *key, const char *text);
void json_hex(struct json *json, const char *key, const uint8_t *bytes,
              size_t size);
/* A string of `size` bytes, never null. */
void json_bytes(struct json *json, const char *key, const void *text,
                size_t size);

void json_count(struct json *json, const char *key, uint64_t value);
void json_count_or_null(struct json *json, const char *key, bool is_known,
                        uint64_t value);
void json_integer(struct json *json, const char *key, int64_t value);

/* Real numbers; null if not finite. */
void json_real(struct json *json, const char *key, double value, int decimals);
/* With six significant digits, as %g. */
void json_approximate(struct json *json, const char *key, double value);
/* With as many significant digits as it takes to read the value back. */
void json_exact(struct json *json, const char *key, double value);

#endif
