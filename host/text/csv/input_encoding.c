/*
 * input_encoding.c: the character encoding of text that is compressed.
 *
 * Module: text/csv. Spec: spec/table.md 6.1 and 8.9.
 */
#include "text_csv.h"

#include <string.h>

#include "fault.h"
#include "text_encoding.h"

/* Of the encodings of iconv, these have ASCII among their second bytes. */
static uint8_t double_byte_layer(const struct text_encoding *encoding) {
    static const char *const prefixes[] = {"GB",    "BIG",   "CP936",
                                           "CP950", "MS936", "WINDOWS-936"};

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        if (strncmp(encoding->name, prefixes[i], strlen(prefixes[i])) == 0) {
            return TEXT_LAYER_DOUBLE_BYTE;
        }
    }
    return encoding->kind == ENCODING_SHIFT_JIS ? TEXT_LAYER_SHIFT_JIS
                                                : TEXT_LAYER_NONE;
}

/* Whether the parser would give a meaning to `\` or `|`. */
static bool has_special_bytes(struct qres_cell text, bool is_whole) {
    struct qres_dialect dialect = {0};
    size_t at = 0;
    bool has_bars;

    while (at < text.size && text.text[at] <= ' ') {
        at++;
    }
    if (at < text.size && (text.text[at] == '{' || text.text[at] == '[')) {
        return true;
    }
    for (size_t i = 1; i < text.size; i++) {
        if (text.text[i] == '|' && text.text[i - 1] < 0x80) {
            return true;
        }
    }
    has_bars = qres_dialect_detect(&dialect, text.text, text.size, is_whole) ==
                   QRES_OK &&
               dialect.separator == '|';
    qres_dialect_free(&dialect);
    return has_bars;
}

static void guess_text(struct input_encoding *encoding, struct qres_cell text) {
    bool is_whole = text.size < INPUT_START_SIZE;
    struct encoding_survey survey = {0};
    uint8_t layer;

    text.size = is_whole ? text.size : text_complete_size(text);
    encoding_survey_add(&survey, text);
    if (!encoding->text.is_given) {
        encoding->text = encoding_guess(&survey);
    }
    layer = double_byte_layer(&encoding->text);
    if (layer != TEXT_LAYER_NONE && has_special_bytes(text, is_whole)) {
        encoding->text.layer = layer;
    }
}

int input_encoding_recode(struct input_encoding *encoding,
                          struct input_start *start, const struct recoding *how,
                          struct fault *fault) {
    int result;

    encoding->view = *start->in;
    encoding->view.release = NULL; /* the caller closes the original */
    start->in = &encoding->view;
    result = input_recode(
        start->in, (struct qres_cell){start->bytes, start->size}, how, fault);
    return result == QRES_OK && start->bytes != NULL
               ? input_read(start->in, start->bytes, INPUT_START_SIZE,
                            &start->size, fault)
               : result;
}

int input_encoding_detect(struct input_encoding *encoding,
                          struct input_start *start, struct fault *fault) {
    struct qres_cell text = {start->bytes, start->size};
    struct recoding how = {RECODING_EXACT, {0}, {0}};

    if (encoding->text.kind < ENCODING_UTF16) {
        guess_text(encoding, text);
    }
    how.from = how.to = encoding->text;
    return encoding->text.layer != TEXT_LAYER_NONE
               ? input_encoding_recode(encoding, start, &how, fault)
               : QRES_OK;
}

void input_encoding_close(struct input_encoding *encoding) {
    if (encoding->view.release != NULL) {
        encoding->view.release(encoding->view.context);
        encoding->view.release = NULL;
    }
}
