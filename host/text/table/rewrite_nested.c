/*
 * rewrite_nested.c: checks a nested JSON rewrite against the lines of a text.
 *
 * Module: text/table. Spec: spec/table.md 8.3.
 */
#include "rewrite_nested.h"

#include <string.h>

#include "cell_form.h"
#include "json_leaves.h"

#define REVISIONS_MAX 64 /* lines after the sample that bring new keys */

/* An object whose keys are identifiers would make a column of each. */
#define COLUMNS_PER_LEAF 4
#define COLUMNS_SPARE    32

/* The most leaves of a line of the sample; 0 if none is in an inner object. */
static uint32_t count_leaves(const struct qres_json_nesting *nesting) {
    struct qres_cell text = {nesting->sample.data, nesting->sample.size};
    bool has_inner = false;
    uint32_t most = 0;

    for (size_t at = 0; at < text.size;) {
        struct json_leaves leaves;
        uint32_t count = 0;

        qres_json_walk(&nesting->nested, qres_rewrite_line(text, &at), &leaves);
        for (; json_leaves_next(&leaves); count++) {
            has_inner |= leaves.depth != 0;
        }
        most = count > most ? count : most;
    }
    return has_inner ? most : 0;
}

static int detect_paths(struct qres_json_nesting *nesting) {
    struct qres_cell text = {nesting->sample.data, nesting->sample.size};
    struct qres_rewrite *nested = &nesting->nested;
    bool is_found = false;
    uint32_t leaves;
    int result = QRES_OK;

    qres_rewrite_free(nested);
    qres_json_layout_free(&nesting->layout);
    nested->nested = true;
    nested->swaps = nesting->flat->swaps;
    leaves = count_leaves(nesting);
    if (leaves != 0) {
        result = qres_json_detect(nested, text, UINT32_MAX, &is_found);
    }
    nesting->is_possible = result == QRES_OK && is_found &&
                           nested->keys <= nesting->flat->keys +
                                               COLUMNS_PER_LEAF * leaves +
                                               COLUMNS_SPARE;
    return result;
}

/* Appends text with LF as its line ending. */
static int put_text(const struct qres_json_nesting *nesting,
                    struct qres_cell text, struct qres_buffer *out) {
    int result = qres_buffer_put(out, text.text, text.size);

    if (result == QRES_OK && nesting->flat->swaps && text.size != 0) {
        qres_rewrite_swap(out->data + out->size - text.size, text.size);
    }
    return result;
}

int qres_json_nesting_begin(struct qres_json_nesting *nesting,
                            struct qres_rewrite *flat, struct qres_cell start) {
    struct qres_buffer *sample = &nesting->sample;
    size_t end = 0;
    int result;

    *nesting = (struct qres_json_nesting){.flat = flat};
    if (flat->kind != QRES_REWRITE_JSON) {
        return QRES_OK;
    }
    result = put_text(nesting, start, sample);
    if (result != QRES_OK) {
        return result;
    }
    for (unsigned i = 0; i < QRES_JSON_SAMPLE_LINES && end < sample->size;) {
        struct qres_cell text = {sample->data, sample->size};

        i += qres_rewrite_line(text, &end).size != 0;
    }
    sample->size = end;
    result = qres_buffer_put(sample, "\n", 1);
    return result == QRES_OK ? detect_paths(nesting) : result;
}

/* QRES_E_RANGE unless the rewrite restores the line from its cells. */
static int try_line(struct qres_json_nesting *nesting,
                    const struct qres_rewrite *rewrite, struct qres_cell line) {
    struct qres_buffer *cells = &nesting->cells;
    struct qres_buffer *joined = &nesting->joined;
    int result;

    cells->size = 0;
    joined->size = 0;
    result = qres_json_cut(rewrite, line, cells);
    if (result == QRES_OK) {
        result = qres_json_join(
            rewrite, (struct qres_cell){cells->data, cells->size}, joined);
    }
    return result == QRES_OK &&
                   !qres_cell_same(
                       line, (struct qres_cell){joined->data, joined->size})
               ? QRES_E_RANGE
               : result;
}

static int learn_line(struct qres_json_nesting *nesting,
                      struct qres_cell line) {
    int result = qres_buffer_put(&nesting->sample, line.text, line.size);

    if (result == QRES_OK) {
        result = qres_buffer_put(&nesting->sample, "\n", 1);
    }
    if (result == QRES_OK) {
        result = detect_paths(nesting);
    }
    if (result == QRES_OK && nesting->is_possible) {
        result = try_line(nesting, &nesting->nested, line);
    }
    return result;
}

static int check_line(struct qres_json_nesting *nesting,
                      struct qres_cell line) {
    struct qres_buffer *cells = &nesting->cells;
    int result;

    cells->size = 0;
    result = qres_json_layout_cut(&nesting->layout, line, cells);
    if (result != QRES_E_RANGE) {
        return result;
    }
    result = try_line(nesting, &nesting->nested, line);
    if (result == QRES_OK) {
        result = qres_json_layout_offer(
            &nesting->layout, &nesting->nested, line,
            (struct qres_cell){cells->data, cells->size});
    }
    if (result != QRES_E_RANGE) {
        return result;
    }
    result = try_line(nesting, nesting->flat, line);
    if (result != QRES_OK) {
        return result == QRES_E_RANGE ? QRES_OK : result;
    }
    result = !nesting->is_repeated && nesting->revisions++ < REVISIONS_MAX
                 ? learn_line(nesting, line)
                 : QRES_E_RANGE;
    nesting->is_possible &= result == QRES_OK;
    return result == QRES_E_RANGE ? QRES_OK : result;
}

int qres_json_nesting_put(struct qres_json_nesting *nesting,
                          struct qres_cell text) {
    struct qres_buffer *rest = &nesting->rest;
    int result = put_text(nesting, text, rest);
    struct qres_cell whole = {rest->data, rest->size};
    size_t at = 0;

    while (whole.size != 0 && whole.text[whole.size - 1] != '\n') {
        whole.size--;
    }
    while (result == QRES_OK && nesting->is_possible && at < whole.size) {
        struct qres_cell line = qres_rewrite_line(whole, &at);

        result = nesting->skips_line ? QRES_OK : check_line(nesting, line);
        nesting->skips_line = false;
    }
    rest->size -= whole.size;
    if (rest->size > QRES_TABLE_LINE_MAX) {
        nesting->skips_line = true;
        rest->size = 0;
    } else if (whole.size != 0) {
        memmove(rest->data, rest->data + whole.size, rest->size);
    }
    nesting->is_possible &= result == QRES_OK;
    return result;
}

int qres_json_nesting_end_line(struct qres_json_nesting *nesting) {
    uint8_t ending = nesting->flat->swaps ? '\r' : '\n';

    return qres_json_nesting_put(nesting, (struct qres_cell){&ending, 1});
}

bool qres_json_nesting_repeat(struct qres_json_nesting *nesting) {
    bool is_due = nesting->is_possible && nesting->revisions != 0 &&
                  !nesting->is_repeated;

    nesting->is_repeated = true;
    nesting->skips_line = false;
    nesting->rest.size = 0;
    return is_due;
}

void qres_json_nesting_end(struct qres_json_nesting *nesting) {
    if (nesting->is_possible) {
        nesting->nested.has_bom = nesting->flat->has_bom;
        qres_rewrite_free(nesting->flat);
        *nesting->flat = nesting->nested;
    } else {
        qres_rewrite_free(&nesting->nested);
    }
    qres_buffer_free(&nesting->sample);
    qres_buffer_free(&nesting->rest);
    qres_json_layout_free(&nesting->layout);
    qres_buffer_free(&nesting->cells);
    qres_buffer_free(&nesting->joined);
}
