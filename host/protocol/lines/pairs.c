/*
 * pairs.c: flat and nested JSON objects, and words with a '='.
 *
 * Host room: ingest.
 */
#include "pairs.h"

#include <ctype.h>
#include <string.h>

#include "cell_form.h"
#include "csv_output.h"
#include "json_leaves.h"
#include "row_reader.h"

struct scan {
    const uint8_t *at;
    const uint8_t *end;
    struct qres_cell stored;
    struct qres_cell numeric;
    struct qres_buffer *names;
    struct qres_buffer *values;
    struct qres_buffer text; /* of a name or value, without its escapes */
    size_t count;            /* of values */
    bool has_number;
};

static struct qres_cell cell_of(const struct qres_buffer *buffer) {
    return (struct qres_cell){buffer->data, buffer->size};
}

/* ---- a pair ------------------------------------------------------------- */

static bool is_listed_name(struct qres_cell names, struct qres_cell wanted) {
    struct qres_cell name;

    while (names.size != 0 && qres_row_next_cell(&names, ',', &name)) {
        if (qres_cell_same(name, wanted)) {
            return true;
        }
    }
    return false;
}

/* The name that was put when the list had `before` bytes. */
static struct qres_cell last_name(const struct scan *scan, size_t before) {
    size_t from = before + (before != 0);

    return (struct qres_cell){scan->names->data + from,
                              scan->names->size - from};
}

static bool put_name(struct scan *scan, struct qres_cell name) {
    size_t before = scan->names->size;

    return name.size != 0 &&
           (before == 0 || csv_output_plain(scan->names, ",") == QRES_OK) &&
           csv_output_name(scan->names, name) == QRES_OK &&
           !is_listed_name((struct qres_cell){scan->names->data, before},
                           last_name(scan, before));
}

/* `put` is one of the functions of csv_output.h. */
static bool put_value(struct scan *scan, struct qres_cell value,
                      int (*put)(struct qres_buffer *, struct qres_cell)) {
    size_t sign = value.size > 1 && value.text[0] == '-';

    scan->has_number |= value.size != 0 && isdigit(value.text[sign]) != 0;
    return (scan->count++ == 0 ||
            csv_output_plain(scan->values, ",") == QRES_OK) &&
           put(scan->values, value) == QRES_OK;
}

static bool put_literal(struct scan *scan, struct qres_cell value) {
    if (value.size == 4 && memcmp(value.text, "null", 4) == 0) {
        value.size = 0;
    }
    return put_value(scan, value, csv_output_cell);
}

/* ---- JSON --------------------------------------------------------------- */

/* Release 0.3 decoded only \", \\ and \/. */
static size_t unescape_as_released(uint8_t *text, size_t size) {
    size_t used = 0;

    for (size_t i = 0; i < size; i++) {
        i += text[i] == '\\' && i + 1 < size &&
             strchr("\"\\/", text[i + 1]) != NULL;
        text[used++] = text[i];
    }
    return used;
}

/* Appends the contents of a string token to scan->text. */
static bool decode_string(struct scan *scan, struct qres_cell string,
                          bool as_released) {
    struct qres_buffer *text = &scan->text;
    size_t from = text->size;
    struct qres_cell body;

    if (qres_buffer_put(text, string.text + 1, string.size - 1) != QRES_OK) {
        return false;
    }
    body = (struct qres_cell){text->data + from, string.size - 2};
    text->size =
        from + (as_released ? unescape_as_released(text->data + from, body.size)
                            : json_token_unescape(body, text->data + from));
    csv_output_replace_nul(text, from);
    return true;
}

static bool put_path(struct scan *scan, const struct json_leaves *leaves,
                     bool as_released) {
    bool is_put = leaves->path[leaves->depth].key.size > 2;

    scan->text.size = 0;
    for (unsigned i = 0; is_put && i <= leaves->depth; i++) {
        is_put = (i == 0 || csv_output_plain(&scan->text, ".") == QRES_OK) &&
                 decode_string(scan, leaves->path[i].key, as_released);
    }
    return is_put && put_name(scan, cell_of(&scan->text));
}

static bool put_key(struct scan *scan, const struct json_leaves *leaves,
                    bool has_escapes) {
    size_t before = scan->names->size;

    if (has_escapes && put_path(scan, leaves, true) &&
        is_listed_name(scan->stored, last_name(scan, before))) {
        return true;
    }
    scan->names->size = before;
    return put_path(scan, leaves, false);
}

static bool must_quote(struct qres_cell name, struct qres_cell string,
                       struct qres_cell numeric) {
    return csv_output_is_ambiguous(string) && !is_listed_name(numeric, name);
}

bool pairs_is_quoted_string(struct qres_cell name, struct qres_cell value,
                            struct qres_cell numeric) {
    return qres_row_is_quoted(value) &&
           must_quote(name, (struct qres_cell){value.text + 1, value.size - 2},
                      numeric);
}

static bool put_string(struct scan *scan, struct qres_cell name,
                       struct qres_cell string) {
    scan->text.size = 0;
    if (!decode_string(scan, string, false)) {
        return false;
    }
    string = cell_of(&scan->text);
    return put_value(scan, string,
                     must_quote(name, string, scan->numeric)
                         ? csv_output_quoted
                         : csv_output_string);
}

static bool is_empty_object(struct json_token value) {
    struct json_scanner scanner = {.input = value.span};

    (void)json_token_next(&scanner); /* the opening brace */
    return json_token_next(&scanner).kind == JSON_TOKEN_OBJECT_END;
}

static bool read_object(struct scan *scan, struct qres_cell line) {
    bool has_escapes = memchr(line.text, '\\', line.size) != NULL;
    struct json_leaves leaves;
    struct json_token rest;

    json_leaves_begin(&leaves,
                      (struct json_scanner){.input = line, .is_lenient = true},
                      JSON_DEPTH_MAX);
    while (json_leaves_next(&leaves)) {
        struct json_token value = leaves.path[leaves.depth].value;
        size_t before = scan->names->size;

        if (value.kind == JSON_TOKEN_OBJECT && is_empty_object(value)) {
            continue;
        }
        if (!put_key(scan, &leaves, has_escapes) ||
            !(value.kind == JSON_TOKEN_STRING
                  ? put_string(scan, last_name(scan, before), value.span)
                  : put_literal(scan, value.span))) {
            return false;
        }
    }
    return json_leaves_end(&leaves, &rest) && rest.span.size == 0;
}

/* ---- words -------------------------------------------------------------- */

static uint8_t next(struct scan *scan) {
    while (scan->at < scan->end && isspace(*scan->at) != 0) {
        scan->at++;
    }
    return scan->at < scan->end ? *scan->at : '\0';
}

static bool read_words(struct scan *scan) {
    while (next(scan) != '\0') {
        const uint8_t *name = scan->at;
        const uint8_t *equals;
        bool is_quoted = false;

        while (scan->at < scan->end &&
               (is_quoted || strchr(" \t,;", *scan->at) == NULL)) {
            is_quoted ^= *scan->at++ == '"';
        }
        equals = memchr(name, '=', (size_t)(scan->at - name));
        if (equals == NULL || isdigit(*name) != 0 ||
            !put_name(scan,
                      (struct qres_cell){name, (size_t)(equals - name)}) ||
            !put_literal(scan,
                         (struct qres_cell){equals + 1,
                                            (size_t)(scan->at - equals - 1)})) {
            return false;
        }
        scan->at += scan->at < scan->end;
    }
    return true;
}

bool pairs_is_object(struct qres_cell line) {
    struct json_scanner first = {.input = line};

    return json_token_next(&first).kind == JSON_TOKEN_OBJECT;
}

bool pairs_read(struct qres_cell line, struct qres_cell stored,
                struct qres_cell numeric, struct qres_buffer *names,
                struct qres_buffer *values) {
    struct scan scan = {.at = line.text,
                        .end = line.text + line.size,
                        .stored = stored,
                        .numeric = numeric,
                        .names = names,
                        .values = values};
    bool is_object = pairs_is_object(line);
    bool is_read = is_object || (line.size != 0 &&
                                 memchr(line.text, '=', line.size) != NULL);

    names->size = 0;
    values->size = 0;
    is_read =
        is_read && (is_object ? read_object(&scan, line) : read_words(&scan));
    qres_buffer_free(&scan.text);
    return is_read && scan.has_number;
}
