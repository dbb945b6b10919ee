/*
 * recoded_input.c: an input that is converted to another encoding when read.
 *
 * Module: text/encoding.
 */
#include "text_encoding_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "input.h"
#include "native_only.h"

#define PIECE_SIZE 65536
#define FIELD_MAX  ((size_t)1 << 22) /* longer ones are converted in parts */

struct recoder {
    struct input original;
    struct recoding how;
    struct text_layer_state unpacking; /* of UTF-16 */
    struct text_layer_state packing;   /* of a double-byte encoding */
    struct text_converter decoder;
    struct text_converter encoder;
    bool is_decided; /* whether the text is converted */
    bool converts;
    bool is_ended;
    uint64_t position;       /* in the converted text */
    uint64_t original_size;  /* as far as it was read */
    size_t used;             /* bytes of `ready` that were returned */
    struct qres_buffer raw;  /* read and not yet unpacked */
    struct qres_buffer text; /* unpacked and not yet converted */
    struct qres_buffer utf8;
    struct qres_buffer converted;
    struct qres_buffer ready;
};

/* ---- conversion --------------------------------------------------------- */

/* The first text beyond ASCII decides for the whole input. */
static void decide(struct recoder *recoder, struct qres_cell text) {
    const struct text_encoding *to = &recoder->how.to;
    struct text_encoding *from = &recoder->decoder.encoding;
    struct encoding_survey survey = {0};
    bool is_presumed_same = false;

    *from = recoder->how.from;
    if (recoder->how.goal == RECODING_LENIENT) {
        is_presumed_same = !text_is_utf8(text);
    } else if (!from->is_given && from->kind == ENCODING_UTF8) {
        encoding_survey_add(&survey, text);
        *from = encoding_guess(&survey);
        /* A few new rows say less about their encoding than the table. */
        is_presumed_same =
            text_encoding_is_legacy(from) &&
            (to->kind == ENCODING_OTHER ||
             (to->kind == ENCODING_SHIFT_JIS && survey.not_japanese == 0));
    }
    recoder->is_decided = true;
    recoder->converts =
        to->kind >= ENCODING_UTF16
            ? from->kind < ENCODING_UTF16
            : !is_presumed_same && !from->is_doubtful && !to->is_doubtful &&
                  (text_encoding_is_legacy(from) ||
                   text_encoding_is_legacy(to)) &&
                  strcmp(text_encoding_name(from), text_encoding_name(to)) != 0;
    recoder->decoder.keeps_invalid = true;
    recoder->encoder.encoding = *to;
}

static int encode_lines(struct recoder *recoder, struct qres_cell text,
                        struct fault *fault) {
    struct qres_buffer *out = &recoder->converted;
    bool is_lenient = recoder->how.goal == RECODING_LENIENT;
    int result = QRES_OK;

    text = qres_line_unmarked(text);
    while (result == QRES_OK && text.size != 0) {
        const uint8_t *end = memchr(text.text, '\n', text.size);
        struct qres_cell line = {
            text.text, end != NULL ? (size_t)(end - text.text) + 1 : text.size};
        struct fault ignored = {0};
        size_t start = out->size;

        result = text_from_utf8(&recoder->encoder, line, out,
                                is_lenient ? &ignored : fault);
        if (result == QRES_E_DATA && is_lenient) {
            out->size = start;
            result = qres_buffer_put(out, line.text, line.size);
        }
        text = (struct qres_cell){text.text + line.size, text.size - line.size};
    }
    return result;
}

/* Replaces *text, which has complete fields, by its conversion. */
static int convert(struct recoder *recoder, struct qres_cell *text,
                   struct fault *fault) {
    const struct text_converter *decoder = &recoder->decoder;
    int result;

    if (!recoder->is_decided && text_ascii_size(*text) != text->size) {
        decide(recoder, *text);
    }
    if (!recoder->converts) {
        return QRES_OK;
    }
    recoder->utf8.size = 0;
    recoder->converted.size = 0;
    result = text_to_utf8(&recoder->decoder, *text, &recoder->utf8);
    *text = qres_buffer_view(&recoder->utf8);
    if (recoder->how.goal == RECODING_CONVERT &&
        recoder->how.to.kind != ENCODING_UTF8 &&
        (decoder->invalid != 0 || decoder->encoding.is_doubtful)) {
        return fault_set(fault, QRES_E_DATA,
                         "cannot convert the input to %s, the encoding of the "
                         "existing file: it is not clearly %s; specify "
                         "--encoding",
                         text_encoding_name(&recoder->how.to),
                         text_encoding_name(&decoder->encoding));
    }
    if (result == QRES_OK && text_encoding_is_legacy(&recoder->how.to)) {
        result = encode_lines(recoder, *text, fault);
        *text = qres_buffer_view(&recoder->converted);
    }
    return result;
}

/* ---- the stream --------------------------------------------------------- */

/* Fills recoder->raw, unless the bytes from before are still there. */
static int read_raw(struct recoder *recoder, struct fault *fault) {
    struct qres_buffer *raw = &recoder->raw;
    int result = QRES_OK;

    if (raw->size == 0) {
        result = qres_buffer_put(raw, NULL, PIECE_SIZE);
        if (result == QRES_OK) {
            result = input_read(&recoder->original, raw->data, PIECE_SIZE,
                                &raw->size, fault);
        }
        recoder->is_ended = raw->size < PIECE_SIZE;
    }
    if (recoder->original.offset > recoder->original_size) {
        recoder->original_size = recoder->original.offset;
    }
    return result;
}

static int refill(struct recoder *recoder, struct fault *fault) {
    struct qres_buffer *text = &recoder->text;
    size_t held = text->size; /* of an incomplete field */
    struct qres_cell complete;
    size_t size;
    int result = read_raw(recoder, fault);

    recoder->ready.size = 0;
    recoder->used = 0;
    if (result == QRES_OK) {
        result = text_layer_apply(&recoder->unpacking,
                                  qres_buffer_view(&recoder->raw),
                                  recoder->is_ended, text);
    }
    recoder->raw.size = 0;
    complete = qres_buffer_view(text);
    if (result == QRES_OK && NATIVE_ONLY(recoder->how.goal != RECODING_EXACT)) {
        if (!recoder->is_ended && text->size < FIELD_MAX) {
            size = text_complete_size(qres_cell_after(complete, held));
            complete.size = size != 0 ? held + size : 0;
        }
        size = complete.size;
        result = convert(recoder, &complete, fault);
    } else {
        size = complete.size;
    }
    if (result == QRES_OK) {
        result = text_layer_apply(&recoder->packing, complete,
                                  recoder->is_ended, &recoder->ready);
    }
    if (result == QRES_OK && size != 0) {
        text->size -= size;
        memmove(text->data, text->data + size, text->size);
    }
    return fault_code(fault, result);
}

static void rewind_text(struct recoder *recoder) {
    input_seek(&recoder->original, 0);
    recoder->unpacking =
        (struct text_layer_state){.kind = recoder->unpacking.kind};
    recoder->packing = (struct text_layer_state){.kind = recoder->packing.kind};
    recoder->is_ended = false;
    recoder->position = 0;
    recoder->used = 0;
    recoder->raw.size = 0;
    recoder->text.size = 0;
    recoder->ready.size = 0;
}

/* Returns up to `size` bytes; `out` NULL: skips them. */
static int read_on(struct recoder *recoder, uint8_t *out, uint64_t size,
                   struct fault *fault) {
    int result = QRES_OK;

    while (result == QRES_OK && size != 0) {
        size_t count = recoder->ready.size - recoder->used;

        if (count == 0 && recoder->is_ended) {
            break;
        }
        if (count == 0) {
            result = refill(recoder, fault);
            continue;
        }
        count = count < size ? count : (size_t)size;
        if (out != NULL) {
            memcpy(out, recoder->ready.data + recoder->used, count);
            out += count;
        }
        recoder->used += count;
        recoder->position += count;
        size -= count;
    }
    return result;
}

/* A reader that goes back gets the text from the start again. */
static int read_text(void *context, uint64_t offset, void *out, size_t size,
                     size_t *got, struct fault *fault) {
    struct recoder *recoder = context;
    uint64_t start;
    int result;

    if (offset < recoder->position) {
        rewind_text(recoder);
    }
    result = read_on(recoder, NULL, offset - recoder->position, fault);
    start = recoder->position;
    if (result == QRES_OK) {
        result = read_on(recoder, out, size, fault);
    }
    *got = (size_t)(recoder->position - start);
    return result;
}

static void release(void *context) {
    struct recoder *recoder = context;

    if (recoder->original.release != NULL) {
        recoder->original.release(recoder->original.context);
    }
    text_converter_close(&recoder->decoder);
    text_converter_close(&recoder->encoder);
    qres_buffer_free(&recoder->raw);
    qres_buffer_free(&recoder->text);
    qres_buffer_free(&recoder->utf8);
    qres_buffer_free(&recoder->converted);
    qres_buffer_free(&recoder->ready);
    free(recoder);
}

int input_recode(struct input *input, struct qres_cell before,
                 const struct recoding *how, struct fault *fault) {
    struct recoder *recoder = calloc(1, sizeof *recoder);
    int result;

    if (recoder == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    recoder->original = *input;
    recoder->how = *how;
    if (how->from.kind >= ENCODING_UTF16) {
        recoder->unpacking.kind = how->from.layer;
    }
    if (how->to.layer >= TEXT_LAYER_SHIFT_JIS) {
        recoder->packing.kind = how->to.layer;
    }
    input->memory = NULL;
    input->source = read_text;
    input->context = recoder;
    input->release = release;
    input->offset = 0;
    input->held_size = 0;
    result = fault_code(
        fault, qres_buffer_put(&recoder->raw, before.text, before.size));
    if (result == QRES_OK && input->can_seek && how->goal == RECODING_EXACT) {
        result = read_on(recoder, NULL, UINT64_MAX, fault);
        input->size = recoder->position;
    }
    return result;
}

uint64_t recoded_original_size(const struct input *input, uint64_t otherwise) {
    const struct recoder *recoder = input->context;

    return input->source == read_text ? recoder->original_size : otherwise;
}

const char *recoded_from(const struct input *input,
                         char name[ENCODING_NAME_SIZE]) {
    const struct recoder *recoder = input->context;

    if (input->source != read_text ||
        (!recoder->converts && recoder->unpacking.kind == TEXT_LAYER_NONE)) {
        return NULL;
    }
    (void)snprintf(name, ENCODING_NAME_SIZE, "%s",
                   text_encoding_name(recoder->converts
                                          ? &recoder->decoder.encoding
                                          : &recoder->how.from));
    return name;
}

int text_encoding_find_utf16(struct text_encoding *encoding,
                             struct qres_cell first, struct fault *fault) {
    enum encoding_kind found;

    if (encoding->is_given && encoding->kind < ENCODING_UTF16) {
        return QRES_OK;
    }
    found = encoding_guess_utf16(first);
    if (found == ENCODING_UTF8 && encoding->kind == ENCODING_UTF16) {
        found = first.size >= 2 && (first.text[0] == 0 || first.text[0] == 0xfe)
                    ? ENCODING_UTF16BE
                    : ENCODING_UTF16LE;
    }
    if (encoding->kind <= ENCODING_UTF16) {
        encoding->kind = (uint8_t)found;
    } else if (found != ENCODING_UTF8 && found != encoding->kind) {
        return fault_set(fault, QRES_E_ARG,
                         "the text has the opposite byte order from %s; omit "
                         "--encoding",
                         text_encoding_name(encoding));
    }
    if (encoding->kind != ENCODING_UTF8) {
        encoding->layer = encoding->kind == ENCODING_UTF16LE
                              ? TEXT_LAYER_UTF16LE
                              : TEXT_LAYER_UTF16BE;
    }
    return QRES_OK;
}
