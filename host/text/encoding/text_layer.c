/*
 * text_layer.c: reversible conversions that make delimiters unambiguous.
 *
 * Module: text/encoding. Spec: spec/table.md 8.9.
 */
#include "text_encoding.h"

#include <string.h>

#include "utf8.h"

#define ODD_BYTE 0xf8 /* begins the stored form of an odd last byte */

/* ---- double-byte encodings ---------------------------------------------- */

/* 7f and ff are never second bytes. The exchange is its own inverse. */
static int swap_second_bytes(struct text_layer_state *layer,
                             struct qres_cell text, struct qres_buffer *out) {
    size_t start = out->size;
    int result = qres_buffer_put(out, text.text, text.size);

    for (size_t i = start; result == QRES_OK && i < out->size; i++) {
        uint8_t byte = out->data[i];

        if (layer->is_second && (byte == '\\' || byte == 0xff)) {
            out->data[i] ^= '\\' ^ 0xff;
        } else if (layer->is_second && (byte == '|' || byte == 0x7f)) {
            out->data[i] ^= '|' ^ 0x7f;
        }
        layer->is_second =
            !layer->is_second && byte >= 0x81 &&
            (layer->kind == TEXT_LAYER_DOUBLE_BYTE
                 ? byte <= 0xfe
                 : byte <= 0x9f || (byte >= 0xe0 && byte <= 0xfc));
    }
    return result;
}

/* ---- UTF-16 ------------------------------------------------------------- */

/*
 * Converts the character that begins `text` and advances *out. Returns the
 * bytes taken, which is 0 if more are needed and `is_last` is false.
 */
typedef size_t convert_one(bool is_big, struct qres_cell text, bool is_last,
                           uint8_t **out);

static uint32_t load_unit(bool is_big, const uint8_t *bytes) {
    return (uint32_t)bytes[!is_big] << 8 | bytes[is_big];
}

static void store_unit(bool is_big, uint32_t unit, uint8_t **out) {
    (*out)[!is_big] = (uint8_t)(unit >> 8);
    (*out)[is_big] = (uint8_t)unit;
    *out += 2;
}

static size_t from_utf16(bool is_big, struct qres_cell text, bool is_last,
                         uint8_t **out) {
    uint32_t unit;

    if (text.size == 1) {
        if (is_last) {
            *(*out)++ = (uint8_t)(ODD_BYTE | text.text[0] >> 6);
            *(*out)++ = (uint8_t)(0x80 | (text.text[0] & 0x3f));
        }
        return is_last;
    }
    unit = load_unit(is_big, text.text);
    if (unit >> 10 == 0x36) {
        uint32_t low = text.size >= 4 ? load_unit(is_big, text.text + 2) : 0;

        if (text.size < 4 && !is_last) {
            return 0;
        }
        if (low >> 10 == 0x37) {
            *out += utf8_encode(
                0x10000 + ((unit & 0x3ff) << 10 | (low & 0x3ff)), *out);
            return 4;
        }
    }
    *out += utf8_encode(unit, *out);
    return 2;
}

static size_t to_utf16(bool is_big, struct qres_cell text, bool is_last,
                       uint8_t **out) {
    uint8_t first = text.text[0];
    size_t size = first < 0xc0 || first > 0xfb        ? 1
                  : first < 0xe0 || first >= ODD_BYTE ? 2
                  : first < 0xf0                      ? 3
                                                      : 4;
    uint32_t point = first & (0x7fu >> size);
    size_t at = 1;

    for (; at < size && at < text.size && text.text[at] >> 6 == 2; at++) {
        point = point << 6 | (text.text[at] & 0x3fu);
    }
    if (at < size && at == text.size && !is_last) {
        return 0;
    }
    if (size == 1 || at < size || point > 0x10ffff) {
        store_unit(is_big, first, out);
        return 1;
    }
    if (first >= ODD_BYTE) {
        *(*out)++ = (uint8_t)point;
    } else if (point >= 0x10000) {
        store_unit(is_big, 0xd800 | (point - 0x10000) >> 10, out);
        store_unit(is_big, 0xdc00 | (point & 0x3ff), out);
    } else {
        store_unit(is_big, point, out);
    }
    return size;
}

/* Feeds bytes to the held character until none is held or `text` is empty. */
static void complete_held(struct text_layer_state *layer, convert_one *convert,
                          struct qres_cell *text, bool is_last, uint8_t **out) {
    while (layer->held_size != 0) {
        size_t size = convert(layer->kind == TEXT_LAYER_UTF16BE,
                              (struct qres_cell){layer->held, layer->held_size},
                              is_last && text->size == 0, out);

        if (size != 0) {
            layer->held_size = (uint8_t)(layer->held_size - size);
            memmove(layer->held, layer->held + size, layer->held_size);
        } else if (text->size != 0) {
            layer->held[layer->held_size++] = *text->text++;
            text->size--;
        } else {
            break;
        }
    }
}

static int convert_all(struct text_layer_state *layer, convert_one *convert,
                       struct qres_cell text, bool is_last,
                       struct qres_buffer *out) {
    size_t start = out->size;
    uint8_t *at;
    int result;

    if (layer->kind == TEXT_LAYER_NONE) {
        return qres_buffer_put(out, text.text, text.size);
    }
    if (layer->kind >= TEXT_LAYER_SHIFT_JIS) {
        return swap_second_bytes(layer, text, out);
    }
    result = qres_buffer_put(out, NULL, 2 * (text.size + sizeof layer->held));
    if (result != QRES_OK) {
        return result;
    }
    at = out->data + start;
    complete_held(layer, convert, &text, is_last, &at);
    while (text.size != 0) {
        size_t size =
            convert(layer->kind == TEXT_LAYER_UTF16BE, text, is_last, &at);

        if (size == 0) {
            memcpy(layer->held, text.text, text.size);
            layer->held_size = (uint8_t)text.size;
            break;
        }
        text = (struct qres_cell){text.text + size, text.size - size};
    }
    out->size = (size_t)(at - out->data);
    return QRES_OK;
}

int text_layer_apply(struct text_layer_state *layer, struct qres_cell text,
                     bool is_last, struct qres_buffer *out) {
    return convert_all(layer, from_utf16, text, is_last, out);
}

int text_layer_remove(struct text_layer_state *layer, struct qres_cell text,
                      bool is_last, struct qres_buffer *out) {
    return convert_all(layer, to_utf16, text, is_last, out);
}

bool text_layer_ends_odd(struct qres_cell text) {
    return text.size >= 2 && (text.text[text.size - 2] & 0xfc) == ODD_BYTE;
}
