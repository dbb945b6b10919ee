/*
 * json_rows.c: finds the cells of a JSON object that is a malformed row.
 *
 * Module: text/codec. Spec: spec/table.md 8.6.
 */
#include "text_codec_private.h"

#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "json_table.h"
#include "text_csv.h"

int qres_json_line_unescape(struct qres_cell line, struct qres_buffer *out) {
    size_t end = out->size;
    int result = qres_buffer_put(out, NULL, line.size);

    for (size_t i = 0; result == QRES_OK && i < line.size; i++) {
        if (line.text[i] == QRES_JSON_ESCAPE && i + 1 < line.size) {
            out->data[end++] = line.text[++i] ^ 0x40u;
        } else {
            out->data[end++] = line.text[i];
        }
    }
    out->size = end;
    return result;
}

/* Removes the white space between the tokens of a value; returns its size. */
static size_t minify(uint8_t *value, size_t size) {
    struct json_scanner scanner = {.input = {value, size}};
    struct json_token token;

    size = 0;
    while ((token = json_token_next(&scanner)).kind != JSON_TOKEN_END) {
        memmove(value + size, token.span.text, token.span.size);
        size += token.span.size;
    }
    return size;
}

size_t qres_json_to_cell(uint8_t *value, size_t size) {
    if (value[0] != '"') {
        return memchr(value, '\n', size) != NULL ||
                       memchr(value, '\t', size) != NULL
                   ? minify(value, size)
                   : size;
    }
    /* \" becomes "", so that a CSV parser sees where the string ends. */
    for (size_t i = 1; i + 2 < size; i++) {
        if (value[i] == '\\') {
            value[i] = value[i + 1] == '"' ? '"' : '\\';
            i++;
        }
    }
    return size;
}

size_t qres_json_lead_size(struct qres_cell text) {
    return text.size - qres_cell_trim(text, " \t\r\n,", "").size;
}

/*
 * Concatenated files leave byte order marks, RFC 7464 has record separators,
 * and a logger that lost power leaves zeros.
 */
struct json_scanner qres_json_scan(struct qres_cell line) {
    size_t at = line.size - qres_line_unmarked(line).size;

    while (at < line.size && (line.text[at] == 0 || line.text[at] == 0x1e)) {
        at++;
    }
    return (struct json_scanner){line, at, JSON_TRAILING_COMMAS};
}

/* Whether `name` begins with the quoted name of the leaf's column. */
static bool is_name_of(const struct json_leaves *leaves,
                       struct qres_cell name) {
    size_t at = 1;

    for (unsigned i = 0; i <= leaves->depth; i++) {
        struct qres_cell key = leaves->path[i].key;

        for (size_t j = 1; j < key.size; j++, at++) {
            uint8_t byte =
                j + 1 == key.size && i != leaves->depth ? '.' : key.text[j];

            if (at >= name.size || (name.text[at] != byte &&
                                    (byte != '\\' || name.text[at] != '"'))) {
                return false;
            }
        }
    }
    return at < name.size && name.text[at] < ' ';
}

/* A position in the header row; the next key is usually the next column. */
struct name_cursor {
    uint32_t column;
    size_t at;
};

/* The leaf's column, or dialect->columns. */
static uint32_t find_column(const struct qres_dialect *dialect,
                            const struct json_leaves *leaves,
                            struct name_cursor *cursor) {
    for (uint32_t i = 0; i < dialect->columns; i++) {
        struct qres_cell name = {dialect->head.data + cursor->at,
                                 dialect->head.size - cursor->at};
        const uint8_t *tab = memchr(name.text, '\t', name.size);
        uint32_t column = cursor->column++;

        if (tab != NULL && cursor->column < dialect->columns) {
            cursor->at = (size_t)(tab - dialect->head.data) + 1;
        } else {
            *cursor = (struct name_cursor){0, 0};
        }
        if (is_name_of(leaves, name)) {
            return column;
        }
    }
    return dialect->columns;
}

static int cut_object(const struct qres_dialect *dialect,
                      struct qres_buffer *text, struct qres_span *spans) {
    struct qres_cell object = {text->data, text->size};
    size_t lead = qres_json_lead_size(object);
    struct name_cursor cursor = {0, 0};
    struct json_leaves leaves;
    int result = QRES_OK;

    object = (struct qres_cell){object.text + lead, object.size - lead};
    json_leaves_begin(&leaves, qres_json_scan(object), dialect->json_depth);
    while (json_leaves_next(&leaves)) {
        struct qres_cell value = leaves.path[leaves.depth].value.span;
        uint32_t column = find_column(dialect, &leaves, &cursor);
        size_t from = (size_t)(value.text - text->data);
        struct qres_span *span = &spans[column];

        if (column == dialect->columns) {
            result = QRES_E_FOUND;
            continue;
        }
        value.size = qres_json_to_cell(text->data + from, value.size);
        if (span->size != 0 &&
            !qres_cell_same(value, (struct qres_cell){text->data + span->from,
                                                      span->size})) {
            result = QRES_E_FOUND; /* a repeated key */
        }
        *span = (struct qres_span){(uint32_t)from, (uint32_t)value.size};
    }
    object = qres_cell_after(object, leaves.scanner.at);
    return leaves.expected == NULL && qres_json_lead_size(object) == object.size
               ? result
               : QRES_E_RANGE;
}

int qres_json_row_cut(const struct qres_dialect *dialect, struct qres_cell row,
                      struct qres_buffer *text, struct qres_span *spans) {
    size_t skip;
    int result;

    if (dialect->json_depth == 0 || dialect->head.size == 0 || row.size < 2) {
        return QRES_E_RANGE;
    }
    /* The line ending of the previous row, and the mark of a verbatim line. */
    skip = qres_json_lead_size(row);
    skip += skip + 1 < row.size && row.text[skip] == QRES_JSON_ESCAPE;
    row = (struct qres_cell){row.text + skip, row.size - skip};
    if (row.size == 0) {
        return QRES_E_RANGE;
    }
    text->size = 0;
    result = qres_json_line_unescape(row, text);
    memset(spans, 0, dialect->columns * sizeof *spans);
    return result == QRES_OK ? cut_object(dialect, text, spans) : result;
}
