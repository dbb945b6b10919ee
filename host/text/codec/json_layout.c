/*
 * json_layout.c: cuts a JSON line by comparing it with an earlier one.
 *
 * Module: text/codec. Spec: spec/table.md 8.2.
 */
#include "text_codec_private.h"

#include <string.h>

#include "base_json.h"
#include "json_table.h"
#include "rewrite.h"

#define OFFERS_PER_ADOPTION 32

struct layout_leaf {
    struct qres_span value;
    uint32_t tabs; /* before its cell */
};

static uint32_t skip_tabs(struct qres_cell cells, size_t *at) {
    size_t from = *at;

    while (*at < cells.size && cells.text[*at] == '\t') {
        (*at)++;
    }
    return (uint32_t)(*at - from);
}

bool qres_json_layout_is_due(const struct qres_json_layout *layout) {
    return layout->misses % OFFERS_PER_ADOPTION == 0;
}

int qres_json_layout_offer(struct qres_json_layout *layout,
                           const struct qres_rewrite *rewrite,
                           struct qres_cell line, struct qres_cell cells) {
    struct json_leaves leaves;
    size_t at = 0;
    int result;

    /* With one order, values and cells come in the same sequence. */
    if (rewrite->order_count != 0 ||
        layout->misses++ % OFFERS_PER_ADOPTION != 0) {
        return QRES_OK;
    }
    layout->is_nested = rewrite->nested;
    layout->expands_values = qres_json_mark(rewrite, MARK_INDENT).size != 0;
    layout->line.size = 0;
    layout->leaves.count = 0;
    result = qres_buffer_put(&layout->line, line.text, line.size);
    qres_json_walk(rewrite, line, &leaves);
    while (result == QRES_OK && json_leaves_next(&leaves)) {
        struct qres_cell value = leaves.path[leaves.depth].value.span;
        struct layout_leaf leaf = {
            {(uint32_t)(value.text - line.text), (uint32_t)value.size},
            skip_tabs(cells, &at)};

        while (at < cells.size && cells.text[at] != '\t') {
            at++;
        }
        result = ARRAY_PUSH(&layout->leaves, leaf);
    }
    layout->last_tabs = skip_tabs(cells, &at);
    layout->leaves.count = result == QRES_OK ? layout->leaves.count : 0;
    return result;
}

/* Copies a value that is its own cell: no escaped quote, no control byte. */
static bool copy_plain_value(struct qres_cell value, uint8_t *out) {
    for (size_t i = 0; i < value.size; i++) {
        if (value.text[i] < ' ' || value.text[i] == '\\') {
            return false;
        }
        out[i] = value.text[i];
    }
    return true;
}

/* Writes the cells up to the last value; returns their end, or NULL. */
static uint8_t *match_leaves(const struct qres_json_layout *layout,
                             struct json_scanner *scanner, uint8_t *out) {
    const struct layout_leaf *leaves = layout->leaves.items;
    size_t count = layout->leaves.count;
    struct qres_cell line = scanner->input;
    size_t from = 0;

    for (size_t i = 0; i <= count; i++) {
        size_t gap =
            (i < count ? leaves[i].value.from : layout->line.size) - from;
        const uint8_t *start = line.text + scanner->at;
        struct json_token value;

        if (gap > line.size - scanner->at ||
            memcmp(start, layout->line.data + from, gap) != 0) {
            return NULL;
        }
        scanner->at += gap;
        if (i == count) {
            break;
        }
        value = json_token_value(scanner);
        for (uint32_t tab = 0; tab < leaves[i].tabs; tab++) {
            *out++ = '\t';
        }
        if (value.kind == JSON_TOKEN_END ||
            (value.kind == JSON_TOKEN_OBJECT && layout->is_nested) ||
            (value.kind >= JSON_TOKEN_OBJECT && layout->expands_values) ||
            value.span.text != start + gap ||
            !copy_plain_value(value.span, out)) {
            return NULL;
        }
        out += value.span.size;
        from = (size_t)leaves[i].value.from + leaves[i].value.size;
    }
    return scanner->at == line.size ? out : NULL;
}

int qres_json_layout_cut(const struct qres_json_layout *layout,
                         struct qres_cell line, struct qres_buffer *out) {
    struct json_scanner scanner = {.input = line};
    size_t start = out->size;
    uint8_t *end;

    if (layout->leaves.count == 0 || line.size == 0) {
        return QRES_E_RANGE;
    }
    if (qres_buffer_put(out, NULL, line.size + QRES_TABLE_COLUMNS_MAX) !=
        QRES_OK) {
        return QRES_E_MEMORY;
    }
    end = match_leaves(layout, &scanner, out->data + start);
    out->size = start;
    if (end == NULL) {
        return QRES_E_RANGE;
    }
    memset(end, '\t', layout->last_tabs);
    out->size = (size_t)(end - out->data) + layout->last_tabs;
    return QRES_OK;
}

void qres_json_layout_free(struct qres_json_layout *layout) {
    qres_buffer_free(&layout->line);
    ARRAY_FREE(&layout->leaves);
    layout->misses = 0;
}
