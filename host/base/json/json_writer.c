/*
 * json_writer.c: JSON to a file, always well-formed.
 *
 * Host room: io.
 */
#include "json_writer.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "qres/base.h"

/* Comma, line break, indent, key; then the value goes where it returns. */
static FILE *begin_item(struct json *json, const char *key) {
    FILE *to = json->to != NULL ? json->to : stdout;

    if (json->depth != 0) {
        (void)fprintf(to, "%s\n%*s",
                      (json->has_items >> json->depth & 1) != 0 ? "," : "",
                      (int)(2 * json->depth), "");
    }
    json->has_items |= 1u << json->depth;
    if (key != NULL) {
        json_write_text(to, key, strlen(key));
        (void)fputs(": ", to);
    }
    return to;
}

void json_open(struct json *json, const char *key, char bracket) {
    FILE *to = begin_item(json, key);

    QRES_ASSERT(json->depth < 31);
    (void)fputc(bracket, to);
    json->depth++;
    json->has_items &= ~(1u << json->depth);
}

void json_close(struct json *json, char bracket) {
    FILE *to = json->to != NULL ? json->to : stdout;
    int is_empty = (json->has_items >> json->depth & 1) == 0;

    QRES_ASSERT(json->depth != 0);
    json->depth--;
    if (!is_empty) {
        (void)fprintf(to, "\n%*s", (int)(2 * json->depth), "");
    }
    (void)fputc(bracket, to);
    if (json->depth == 0) {
        (void)fputc('\n', to);
    }
}

void json_text(struct json *json, const char *key, const char *text) {
    FILE *to = begin_item(json, key);

    json_write_text(to, text, strlen(text));
}

void json_count(struct json *json, const char *key, uint64_t value) {
    FILE *to = begin_item(json, key);

    (void)fprintf(to, "%" PRIu64, value);
}

void json_real(struct json *json, const char *key, double value, int decimals) {
    FILE *to = begin_item(json, key);

    if (isfinite(value)) {
        (void)fprintf(to, "%.*f", decimals, value);
    } else {
        (void)fputs("null", to);
    }
}

void json_bool(struct json *json, const char *key, int value) {
    FILE *to = begin_item(json, key);

    (void)fputs(value ? "true" : "false", to);
}
