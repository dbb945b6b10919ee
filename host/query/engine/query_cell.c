/*
 * query_cell.c: formats typed cells, and interprets stored ones.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <math.h>
#include <stdio.h>

#include "archive_query.h"
#include "base_json.h"
#include "device_message.h"
#include "number_text.h"
#include "series_run.h"

size_t query_print_time(int64_t time_ns, unsigned digits, char *out) {
    const struct batch_type type = {.kind = QRES_TIME, .has_zone = true};
    const struct series_value value = value_of_integer(time_ns);

    return batch_text_write(&type, &value, digits, out);
}

size_t query_print_value(const struct series_value *value, char *out) {
    /* Counters and Unix times that arrive as floats get no exponent. */
    if (value->type == SERIES_FLOAT && fabs(value->real) >= 1e15 &&
        fabs(value->real) < 1e19 && value->real == floor(value->real)) {
        return (size_t)snprintf(out, BATCH_TEXT_SIZE, "%.0f", value->real);
    }
    return value_format(value, out);
}

/* Tools such as nvidia-smi write [N/A] and [Not Supported]. */
static bool is_bracketed_null(const struct qres_meaning *meaning,
                              struct qres_cell text) {
    struct qres_cell inner;

    if (text.size < 3 || text.text[0] != '[' ||
        text.text[text.size - 1] != ']') {
        return false;
    }
    inner = (struct qres_cell){text.text + 1, text.size - 2};
    return qres_cell_is(inner, "Not Supported") ||
           qres_meaning_is_null(meaning, inner);
}

enum stored_type query_cell_classify(const struct stored_format *format,
                                     struct qres_cell text,
                                     char literal[QRES_SHAPE_CELL_MAX]) {
    const struct qres_meaning *meaning = &format->meaning;
    bool is_string = cell_has_quotes(text);
    /* Among words, NA may be a region. */
    bool keeps_markers = meaning->kind == QRES_MEANING_TEXT &&
                         !meaning->mixed && !format->quotes_strings;
    struct qres_cell bare;

    if (text.size == 0 ||
        (!keeps_markers && qres_meaning_is_null(meaning, text))) {
        return STORED_NULL;
    }
    if (is_string && meaning->kind == QRES_MEANING_TEXT &&
        (format->quotes_strings || !meaning->mixed)) {
        return STORED_STRING;
    }
    if (qres_meaning_number(meaning, text, literal)) {
        return STORED_LITERAL;
    }
    bare = qres_number_text_bare(text);
    if (!is_string &&
        (qres_cell_is(bare, "true") || qres_cell_is(bare, "false"))) {
        memcpy(literal, bare.text, bare.size);
        literal[bare.size] = '\0';
        return STORED_LITERAL;
    }
    return !is_string && is_bracketed_null(meaning, bare) ? STORED_NULL
                                                          : STORED_STRING;
}

int query_cell_value(const struct stored_format *format, struct qres_cell cell,
                     struct qres_buffer *room, struct series_value *value) {
    char literal[QRES_SHAPE_CELL_MAX];
    enum stored_type kind = query_cell_classify(format, cell, literal);
    struct qres_cell text = qres_cell_trim(cell, " ", " ");

    *value = (struct series_value){.type = SERIES_NULL};
    if (kind == STORED_NULL) {
        return QRES_OK;
    }
    /* One word among the readings of a day can make their column text. */
    if (kind == STORED_LITERAL || json_is_number(text.text, text.size)) {
        *value = device_message_value(
            kind == STORED_LITERAL ? qres_cell_of(literal) : text);
        if (value->type != SERIES_STRING) {
            return QRES_OK;
        }
    }
    *value = (struct series_value){.type = SERIES_STRING, .text = cell};
    return cell_unquote_into(&value->text, room);
}

unsigned query_cell_types(const struct stored_format *format) {
    const struct qres_meaning *meaning = &format->meaning;

    switch (meaning->spelled_kind != 0 ? meaning->spelled_kind
                                       : meaning->kind) {
    case QRES_MEANING_EMPTY:
        return 1u << SERIES_NULL;
    case QRES_MEANING_INTEGER:
        return 1u << SERIES_INTEGER;
    case QRES_MEANING_REAL:
        return 1u << SERIES_FLOAT;
    case QRES_MEANING_TIME:
        return QUERY_TIME_TYPE;
    default:
        return 1u << (meaning->mixed ? SERIES_FLOAT : SERIES_STRING);
    }
}
