/*
 * json_writer.h: JSON to a file, always well-formed.
 *
 * Host room: io. Keys come in the order of the calls: the form is stable.
 */
#ifndef QRES_JSON_WRITER_H
#define QRES_JSON_WRITER_H

#include "json_text.h"

/* Each value has a key inside an object, none (NULL) inside an array. */
struct json {
    FILE *to; /* NULL: standard output */
    unsigned depth;
    unsigned has_items; /* a bit for each depth */
};
void json_open(struct json *json, const char *key, char bracket);
void json_close(struct json *json, char bracket);
void json_text(struct json *json, const char *key, const char *text);
void json_count(struct json *json, const char *key, uint64_t value);
/* With so many decimals; null if it is no number. */
void json_real(struct json *json, const char *key, double value, int decimals);
void json_bool(struct json *json, const char *key, int value);

#endif
