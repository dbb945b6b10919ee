/*
 * text_encoding.c: converts text to and from UTF-8.
 *
 * Module: text/encoding.
 */
#include "text_encoding_private.h"

#include <stdio.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "utf8.h"

/* ---- scanning ----------------------------------------------------------- */

size_t text_ascii_size(struct qres_cell text) {
    size_t at = 0;

    for (uint64_t words[4]; text.size - at >= sizeof words;
         at += sizeof words) {
        memcpy(words, text.text + at, sizeof words);
        if (((words[0] | words[1] | words[2] | words[3]) &
             UINT64_C(0x8080808080808080)) != 0) {
            break;
        }
    }
    while (at < text.size && text.text[at] < 0x80) {
        at++;
    }
    return at;
}

static size_t valid_size(struct qres_cell text) {
    size_t at = text_ascii_size(text);

    while (at < text.size) {
        size_t size = utf8_sequence_size(text.text + at, text.size - at);

        if (size == 0) {
            break;
        }
        at += size;
        at += text_ascii_size(qres_cell_after(text, at));
    }
    return at;
}

bool text_is_utf8(struct qres_cell text) {
    return valid_size(text) == text.size;
}

static bool ends_field(uint8_t byte) {
    return byte == ',' || byte == ';' || byte == '\t' || byte == '\n' ||
           byte == '\r' || byte == '"';
}

size_t text_field_size(struct qres_cell text) {
    size_t at = 0;

    while (at < text.size && !ends_field(text.text[at])) {
        at++;
    }
    return at;
}

size_t text_complete_size(struct qres_cell text) {
    while (text.size != 0 && !ends_field(text.text[text.size - 1])) {
        text.size--;
    }
    return text.size;
}

/* ---- to UTF-8 ----------------------------------------------------------- */

static void *open_table(struct text_converter *converter, bool to_utf8) {
    void **table = &converter->tables[!to_utf8];

    if (*table == NULL && !converter->is_unsupported) {
        *table = system_iconv_open(&converter->encoding, to_utf8);
        converter->is_unsupported = *table == NULL;
    }
    /* JavaScript decodes the bytes, unless they may be taken for syntax. */
    if (!NATIVE_ONLY(true) &&
        converter->encoding.layer < TEXT_LAYER_SHIFT_JIS) {
        converter->keeps_invalid = converter->is_silent = true;
    }
    return *table;
}

static int put_windows_1252(struct qres_cell text, struct qres_buffer *out) {
    size_t start = out->size;

    RETURN_IF_ERROR(qres_buffer_put(out, NULL, WINDOWS_1252_BOUND(text.size)));
    out->size = start;
    for (size_t i = 0; i < text.size; i++) {
        out->size +=
            windows_1252_to_utf8(text.text + i, 1, out->data + out->size);
    }
    return QRES_OK;
}

/* Takes the invalid sequence that begins *text. */
static int put_invalid(struct text_converter *converter, struct qres_cell *text,
                       struct qres_buffer *out) {
    const struct text_encoding *encoding = &converter->encoding;
    struct qres_cell bytes = {text->text, 1};

    /* A lone surrogate or an odd last byte is one character. */
    while (encoding->kind >= ENCODING_UTF16 && bytes.size < text->size &&
           (text->text[bytes.size] & 0xc0) == 0x80) {
        bytes.size++;
    }
    *text = qres_cell_after(*text, bytes.size);
    converter->invalid++;
    converter->is_suspect |= !converter->is_silent;
    if (converter->keeps_invalid) {
        return qres_buffer_put(out, bytes.text, bytes.size);
    }
    return encoding->kind == ENCODING_UTF8 && !encoding->is_given
               ? put_windows_1252(bytes, out)
               : qres_buffer_put(out, "\xef\xbf\xbd", 3);
}

/* Converts *text up to its first invalid sequence. */
static int put_valid(struct text_converter *converter, struct qres_cell *text,
                     struct qres_buffer *out) {
    bool is_legacy = text_encoding_is_legacy(&converter->encoding);
    struct qres_cell valid = *text;

    if (is_legacy && open_table(converter, true) != NULL) {
        return system_iconv_run(converter->tables[0], text, out);
    }
    valid.size = is_legacy ? text_ascii_size(valid) : valid_size(valid);
    *text = qres_cell_after(*text, valid.size);
    return qres_buffer_put(out, valid.text, valid.size);
}

/*
 * Logs change their encoding when the logger is replaced. Windows-1252 is
 * almost never valid UTF-8, but two half-width katakana can be.
 */
static bool is_evidently_utf8(const struct text_encoding *encoding,
                              struct qres_cell field) {
    size_t high = 0;

    if (encoding->is_given || !text_is_utf8(field)) {
        return false;
    }
    for (size_t i = 0; i < field.size; i++) {
        high += field.text[i] >= 0xe2 && field.text[i] <= 0xe9;
    }
    return encoding->kind != ENCODING_SHIFT_JIS || high != 0;
}

static int put_field(struct text_converter *converter, struct qres_cell field,
                     struct qres_buffer *out) {
    const struct text_encoding *encoding = &converter->encoding;
    int result = QRES_OK;

    if (is_evidently_utf8(encoding, field)) {
        return qres_buffer_put(out, field.text, field.size);
    }
    converter->is_suspect |= encoding->is_doubtful;
    if (encoding->kind == ENCODING_WINDOWS_1252) {
        return put_windows_1252(field, out);
    }
    while (result == QRES_OK && field.size != 0) {
        result = put_valid(converter, &field, out);
        if (result == QRES_OK && field.size != 0) {
            result = put_invalid(converter, &field, out);
        }
    }
    return result;
}

int text_to_utf8(struct text_converter *converter, struct qres_cell text,
                 struct qres_buffer *out) {
    bool is_legacy = text_encoding_is_legacy(&converter->encoding);
    int result = QRES_OK;

    if (converter->encoding.layer >= TEXT_LAYER_SHIFT_JIS) {
        struct text_layer_state layer = {.kind = converter->encoding.layer};

        converter->scratch.size = 0;
        result = text_layer_remove(&layer, text, true, &converter->scratch);
        text.text = converter->scratch.data;
    }
    while (result == QRES_OK && text.size != 0) {
        size_t size = is_legacy ? text_ascii_size(text) : valid_size(text);

        result = qres_buffer_put(out, text.text, size);
        text = qres_cell_after(text, size);
        if (result == QRES_OK && text.size != 0) {
            size = text_field_size(text);
            result =
                put_field(converter, (struct qres_cell){text.text, size}, out);
            text = qres_cell_after(text, size);
        }
    }
    return result;
}

/* ---- from UTF-8 --------------------------------------------------------- */

/* The byte for a character that is not ASCII; 0 if there is none. */
static uint8_t find_windows_1252(const uint8_t *character, size_t size) {
    for (uint8_t byte = 0xff; byte >= 0x80; byte--) {
        const uint8_t text[4] = {byte}; /* cppcheck overlooks the size of 1 */
        uint8_t own[WINDOWS_1252_BOUND(1)];

        if (windows_1252_to_utf8(text, 1, own) == size &&
            memcmp(own, character, size) == 0) {
            return byte;
        }
    }
    return 0;
}

static int encode_windows_1252(struct qres_cell *text,
                               struct qres_buffer *out) {
    int result = QRES_OK;

    while (result == QRES_OK && text->size != 0) {
        size_t size = text_ascii_size(*text);

        if (size != 0) {
            result = qres_buffer_put(out, text->text, size);
        } else {
            uint8_t byte;

            size = utf8_sequence_size(text->text, text->size);
            byte = find_windows_1252(text->text, size);
            if (byte == 0) {
                break;
            }
            result = qres_buffer_put(out, &byte, 1);
        }
        *text = qres_cell_after(*text, size);
    }
    return result;
}

int text_from_utf8(struct text_converter *converter, struct qres_cell text,
                   struct qres_buffer *out, struct fault *fault) {
    int result = QRES_OK;
    size_t size;

    QRES_ASSERT(text_encoding_is_legacy(&converter->encoding));
    if (converter->encoding.kind == ENCODING_WINDOWS_1252) {
        result = encode_windows_1252(&text, out);
    } else if (text.size != 0 && open_table(converter, false) != NULL) {
        result = system_iconv_run(converter->tables[1], &text, out);
    }
    if (result != QRES_OK || text.size == 0) {
        return fault_code(fault, result);
    }
    size = utf8_sequence_size(text.text, text.size);
    return fault_set(fault, QRES_E_DATA,
                     "the existing file is in %s, which cannot represent "
                     "\"%.*s\"; combine the tables in a new file with `qres "
                     "compress --join`",
                     text_encoding_name(&converter->encoding),
                     size != 0 ? (int)size : 3,
                     size != 0 ? (const char *)text.text : "\xef\xbf\xbd");
}

/* ---- the converter ------------------------------------------------------ */

void text_converter_problem(const struct text_converter *converter,
                            char out[ENCODING_PROBLEM_SIZE]) {
    const struct text_encoding *encoding = &converter->encoding;
    const char *problem = "is not valid";
    const char *remedy = "correct it, or specify --encoding";

    if (converter->is_unsupported) {
        problem = "is in";
        remedy = "read it on a system that has iconv";
    } else if (encoding->is_doubtful) {
        problem = "is neither UTF-8 nor clearly";
        remedy = "specify --encoding, such as windows-1252, shift-jis or "
                 "cp1251";
    } else if (encoding->kind >= ENCODING_UTF16) {
        remedy = "correct it";
    }
    (void)snprintf(out, ENCODING_PROBLEM_SIZE, "%s %s; %s", problem,
                   text_encoding_name(encoding), remedy);
}

void text_converter_close(struct text_converter *converter) {
    platform_converter_close(converter->tables[0]);
    platform_converter_close(converter->tables[1]);
    qres_buffer_free(&converter->scratch);
    memset(converter, 0, sizeof *converter);
}
