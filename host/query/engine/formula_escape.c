/*
 * formula_escape.c: keeps a spreadsheet from evaluating the text of a cell.
 *
 * Module: query/engine.
 */
#include "formula_escape.h"

#include "fault.h"

#define DIGITS     "0123456789"
#define DELIMITERS ";\t\r\n"

/* Removes the first byte of `text` if it is in `set`. */
static bool take(struct qres_cell *text, const char *set) {
    bool is_found = text->size != 0 && is_byte_in(text->text[0], set);

    *text = (struct qres_cell){text->text + is_found, text->size - is_found};
    return is_found;
}

static void take_all(struct qres_cell *text, const char *set) {
    while (take(text, set)) {
    }
}

/* In any locale, such as -1.5e-3, -1.234,5 or +2%. */
static bool is_signed_number(struct qres_cell text) {
    take_all(&text, " ");
    if (!take(&text, "+-")) {
        return false;
    }
    (void)take(&text, ".,");
    if (!take(&text, DIGITS)) {
        return false;
    }
    take_all(&text, DIGITS ".,");
    if (take(&text, "eE")) {
        (void)take(&text, "+-");
        if (!take(&text, DIGITS)) {
            return false;
        }
        take_all(&text, DIGITS);
    }
    (void)take(&text, "%");
    take_all(&text, " ");
    return text.size == 0;
}

static bool is_formula(struct qres_cell text) {
    struct qres_cell rest = text;

    /* Some spreadsheets drop control characters. */
    while (rest.size != 0 && (rest.text[0] <= ' ' || rest.text[0] == '"')) {
        rest = (struct qres_cell){rest.text + 1, rest.size - 1};
    }
    return take(&rest, "=+-@") && !is_signed_number(text);
}

int formula_escape(struct qres_cell text, struct qres_buffer *out) {
    for (size_t start = 0, end = 0; start < text.size; start = ++end) {
        while (end < text.size && !is_byte_in(text.text[end], DELIMITERS)) {
            end++;
        }
        if (is_formula((struct qres_cell){text.text + start, end - start})) {
            RETURN_IF_ERROR(qres_buffer_put(out, "'", 1));
        }
        RETURN_IF_ERROR(qres_buffer_put(out, text.text + start,
                                        end - start + (end < text.size)));
    }
    return QRES_OK;
}
