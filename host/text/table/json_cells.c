/*
 * json_cells.c: rewritten JSON values as the cells of an ordinary table.
 *
 * Module: text/table. Spec: spec/table.md 8.2.
 */
#include "json_cells.h"

#include <string.h>

#include "json_token.h"

/* The text has no quotes, but \u0022 yields one and leaves room for two. */
static size_t unescape_between_quotes(uint8_t *text, size_t size) {
    size = json_token_unescape((struct qres_cell){text, size}, text);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '"') {
            memmove(text + i + 1, text + i, size - i);
            size++;
            i++;
        }
    }
    return size;
}

size_t qres_json_cells_unescape(uint8_t *line, size_t size) {
    bool is_string = size != 0 && line[0] == '"';
    size_t used = 0;

    for (size_t at = 0; at < size;) {
        size_t end = at;
        size_t count;

        while (end < size && line[end] != '"' && line[end] != '\t') {
            end++;
        }
        count =
            is_string ? unescape_between_quotes(line + at, end - at) : end - at;
        memmove(line + used, line + at, count);
        used += count;
        if (end < size) {
            if (line[end] == '\t') {
                is_string = end + 1 < size && line[end + 1] == '"';
            }
            line[used++] = line[end];
        }
        at = end + 1;
    }
    return used;
}
