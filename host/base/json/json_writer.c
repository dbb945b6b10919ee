/*
 * json_writer.c: JSON to a file, always well-formed.
 *
 * Module: base/json.
 */
#include "base_json_private.h"

#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base64.h"
#include "base_collections.h"
#include "qres/bits.h"
#include "qres/base.h"

#define JSON_DECIMALS_MAX 400 /* more than the smallest double needs */

static void emit_bytes(struct json *json, const void *bytes, size_t size) {
    size_t room = json->memory_size - json->size;

    if (json->memory == NULL) {
        (void)fwrite(bytes, 1, size, json->to != NULL ? json->to : stdout);
        return;
    }
    QRES_ASSERT(size <= room);
    size = size < room ? size : room;
    memcpy(json->memory + json->size, bytes, size);
    json->size += size;
}

static void emit_word(struct json *json, const char *word) {
    emit_bytes(json, word, strlen(word));
}

static void emit_string(struct json *json, const void *text, size_t size) {
    const uint8_t *bytes = text;
    char piece[256] = "\"";
    size_t used = 1;

    for (size_t at = 0; at < size;) {
        size_t written;

        at += json_escape_next(bytes + at, size - at, piece + used, &written);
        used += written;
        if (used > sizeof piece - 8) {
            emit_bytes(json, piece, used);
            used = 0;
        }
    }
    piece[used] = '"';
    emit_bytes(json, piece, used + 1);
}

static void emit_line_break(struct json *json) {
    emit_word(json, "\n");
    for (unsigned i = 0; i < json->depth; i++) {
        emit_word(json, "  ");
    }
}

/* Writes what precedes a value: comma, white space and key. */
static void begin_item(struct json *json, const char *key) {
    unsigned bit = 1u << json->depth;
    bool has_comma = json->depth != 0 && (json->has_items & bit) != 0;

    if ((json->is_compact & bit) != 0) {
        emit_word(json, has_comma ? ", " : "");
    } else if (json->depth != 0) {
        emit_word(json, has_comma ? "," : "");
        emit_line_break(json);
    }
    json->has_items |= bit;
    if (key != NULL) {
        emit_string(json, key, strlen(key));
        emit_word(json, ": ");
    }
}

static void emit_item(struct json *json, const char *key, const char *word) {
    begin_item(json, key);
    emit_word(json, word);
}

/* ---- objects and arrays ------------------------------------------------- */

void json_open(struct json *json, const char *key, char bracket) {
    unsigned inherited = json->is_compact >> json->depth & 1;

    QRES_ASSERT(json->depth < 31);
    begin_item(json, key);
    emit_bytes(json, &bracket, 1);
    json->depth++;
    json->has_items &= ~(1u << json->depth);
    json->is_compact |= inherited << json->depth;
}

void json_open_compact(struct json *json, const char *key, char bracket) {
    json_open(json, key, bracket);
    json->is_compact |= 1u << json->depth;
}

void json_close(struct json *json, char bracket) {
    unsigned bit = 1u << json->depth;
    bool has_lines = (json->is_compact & bit) == 0 &&
                     (json->splits_empty || (json->has_items & bit) != 0);

    QRES_ASSERT(json->depth != 0);
    json->is_compact &= ~bit;
    json->depth--;
    if (has_lines) {
        emit_line_break(json);
    }
    emit_bytes(json, &bracket, 1);
    if (json->depth == 0) {
        emit_word(json, "\n");
    }
}

/* ---- values ------------------------------------------------------------- */

void json_null(struct json *json, const char *key) {
    emit_item(json, key, "null");
}

void json_bool(struct json *json, const char *key, int value) {
    emit_item(json, key, value ? "true" : "false");
}

void json_bytes(struct json *json, const char *key, const void *text,
                size_t size) {
    begin_item(json, key);
    emit_string(json, text, size);
}

void json_text(struct json *json, const char *key, const char *text) {
    if (text == NULL) {
        json_null(json, key);
    } else {
        json_bytes(json, key, text, strlen(text));
    }
}

void json_hex(struct json *json, const char *key, const uint8_t *bytes,
              size_t size) {
    if (bytes == NULL) {
        json_null(json, key);
        return;
    }
    emit_item(json, key, "\"");
    for (size_t i = 0; i < size; i++) {
        emit_word(json, HEX_TEXT(bytes + i, 1));
    }
    emit_word(json, "\"");
}

void json_packed(struct json *json, const char *key, const int32_t *values,
                 size_t count) {
    enum { PIECE_COUNT = 3 * 128 }; /* fills whole groups of base64 digits */
    uint8_t bytes[4 * PIECE_COUNT];
    uint8_t digits[BASE64_ENCODED_SIZE(sizeof bytes)];

    emit_item(json, key, "\"");
    for (size_t i = 0; i < count;) {
        size_t size = 0;

        for (; i < count && size < sizeof bytes; size += 4) {
            qres_store32(bytes + size, (uint32_t)values[i++]);
        }
        base64_encode((struct qres_cell){bytes, size}, digits);
        emit_bytes(json, (const char *)digits, BASE64_ENCODED_SIZE(size));
    }
    emit_bytes(json, "==", (3 - count % 3) % 3);
    emit_word(json, "\"");
}

void json_count(struct json *json, const char *key, uint64_t value) {
    json_count_or_null(json, key, true, value);
}

void json_count_or_null(struct json *json, const char *key, bool is_known,
                        uint64_t value) {
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRIu64, value);
    emit_item(json, key, is_known ? text : "null");
}

void json_integer(struct json *json, const char *key, int64_t value) {
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRId64, value);
    emit_item(json, key, text);
}

void json_real(struct json *json, const char *key, double value, int decimals) {
    char text[DBL_MAX_10_EXP + JSON_DECIMALS_MAX + 8];

    (void)snprintf(text, sizeof text, "%.*f",
                   decimals < JSON_DECIMALS_MAX ? decimals : JSON_DECIMALS_MAX,
                   value);
    emit_item(json, key, isfinite(value) ? text : "null");
}

void json_approximate(struct json *json, const char *key, double value) {
    char text[32];

    (void)snprintf(text, sizeof text, "%g", value);
    emit_item(json, key, isfinite(value) ? text : "null");
}

void json_exact(struct json *json, const char *key, double value) {
    char text[SCALAR_TEXT_SIZE] = "null";

    if (isfinite(value)) {
        (void)scalar_put_real(value, 15, text);
    }
    emit_item(json, key, text);
}
