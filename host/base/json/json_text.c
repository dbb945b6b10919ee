/*
 * json_text.c: quotes, escapes and numbers of JSON.
 *
 * Module: base/json.
 */
#include "base_json_private.h"

#include <string.h>

#include "utf8.h"

size_t json_escape_next(const uint8_t *text, size_t rest, char *out,
                        size_t *written) {
    size_t count = utf8_sequence_size(text, rest);

    if (text[0] == '"' || text[0] == '\\') {
        out[0] = '\\';
        out[1] = (char)text[0];
        *written = 2;
    } else if (text[0] < 0x20 || text[0] == 0x7f || count == 0) {
        /* What is no UTF-8 becomes the replacement character. */
        *written =
            (size_t)snprintf(out, 7, "\\u%04x", count == 0 ? 0xfffdu : text[0]);
    } else {
        memcpy(out, text, count);
        *written = count;
    }
    return count != 0 ? count : 1;
}

size_t json_quote(const uint8_t *text, size_t size, char *out) {
    size_t used = 1;

    out[0] = '"';
    for (size_t i = 0; i < size;) {
        char piece[8];
        size_t written;

        if (text[i] >= ' ' && text[i] <= '~' && text[i] != '"' &&
            text[i] != '\\') {
            out[used++] = (char)text[i++];
            continue;
        }
        i += json_escape_next(text + i, size - i, piece, &written);
        memcpy(out + used, piece, written);
        used += written;
    }
    out[used] = '"';
    return used + 1;
}

static size_t skip_digits(const uint8_t *text, size_t size, size_t at) {
    while (at < size && text[at] >= '0' && text[at] <= '9') {
        at++;
    }
    return at;
}

int json_is_number(const uint8_t *text, size_t size) {
    size_t at = size != 0 && text[0] == '-';
    size_t start = at;

    at = skip_digits(text, size, at);
    if (at == start || (at - start > 1 && text[start] == '0')) {
        return 0;
    }
    if (at < size && text[at] == '.') {
        start = ++at;
        at = skip_digits(text, size, at);
        if (at == start) {
            return 0;
        }
    }
    if (at < size && (text[at] == 'e' || text[at] == 'E')) {
        at++;
        at += at < size && (text[at] == '+' || text[at] == '-');
        start = at;
        at = skip_digits(text, size, at);
        if (at == start) {
            return 0;
        }
    }
    return at == size;
}

int json_put_quoted(struct qres_buffer *out, struct qres_cell text) {
    size_t before = out->size;
    int result = qres_buffer_put(out, NULL, JSON_QUOTE_BOUND(text.size));

    if (result == QRES_OK) {
        out->size = before + json_quote(text.text, text.size,
                                        (char *)out->data + before);
    }
    return result;
}
