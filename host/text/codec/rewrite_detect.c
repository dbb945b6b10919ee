/*
 * rewrite_detect.c: detects JSON Lines, aligned columns and CR line endings.
 *
 * Module: text/codec. Spec: spec/table.md 8.
 */
#include <string.h>

#include "dialect_line.h"
#include "rewrite.h"

struct qres_cell qres_rewrite_line(struct qres_cell text, size_t *at) {
    while (*at != 0 && text.text[*at - 1] != '\n') {
        --*at;
    }
    return qres_cell_trim(qres_text_next_line(text, at), "", "\r");
}

static int detect_lines(struct qres_rewrite *rewrite,
                        const struct qres_dialect *dialect,
                        struct qres_cell text, bool whole, bool *found) {
    int result = QRES_OK;

    while (!whole && text.size != 0 && text.text[text.size - 1] != '\n') {
        text.size--;
    }
    *found = qres_json_detect(rewrite, qres_line_unmarked(text));
    rewrite->has_bom = qres_line_unmarked(text).size != text.size;
    if (!*found) {
        /* Before spaces, a byte order mark would count as a cell. */
        bool skips_bom =
            rewrite->has_bom && text.size > 3 && text.text[3] == ' ';

        qres_rewrite_free(rewrite);
        result = qres_spaces_detect(rewrite, dialect,
                                    skips_bom ? qres_line_unmarked(text) : text,
                                    found);
        rewrite->has_bom = skips_bom;
    }
    if (result != QRES_OK || !*found) {
        qres_rewrite_free(rewrite);
    }
    return result;
}

/* Lines end in CR, and LF is at most inside of a few cells. */
static bool ends_in_cr(struct qres_cell text) {
    size_t cr = 0;
    size_t lf = 0;

    if (text.size == 0 || memchr(text.text, '\r', text.size) == NULL) {
        return false;
    }
    for (size_t i = 0; i < text.size; i++) {
        bool is_cr = text.text[i] == '\r';

        lf += text.text[i] == '\n';
        cr += is_cr && (i + 1 == text.size || text.text[i + 1] != '\n');
    }
    return cr > 16 * lf;
}

int qres_rewrite_detect(struct qres_rewrite *rewrite,
                        const struct qres_dialect *dialect,
                        struct qres_cell text, bool whole, bool *found) {
    struct qres_dialect own = {0};
    struct qres_buffer lines = {0};
    int result;

    memset(rewrite, 0, sizeof *rewrite);
    if (!ends_in_cr(text)) {
        return detect_lines(rewrite, dialect, text, whole, found);
    }
    result = qres_buffer_put(&lines, text.text, text.size);
    if (result == QRES_OK) {
        qres_rewrite_swap(lines.data, lines.size);
        text.text = lines.data;
        result = qres_dialect_detect(&own, lines.data, lines.size, whole);
    }
    if (result == QRES_OK) {
        result = detect_lines(rewrite, &own, text, whole, found);
        rewrite->swaps = true;
        *found = true;
    }
    qres_dialect_free(&own);
    qres_buffer_free(&lines);
    return result;
}
