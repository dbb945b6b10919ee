/*
 * line_cells.c: where a line is cut, and how a cell is quoted.
 *
 * Host room: ingest.
 */
#include <ctype.h>
#include <string.h>

#include "lines.h"

static bool is_blank(uint8_t byte) {
    return byte == ' ' || byte == '\t';
}

/* Digits in groups, as 2026-12-20 (3 '-') or 10:15 (2 ':'); 0: it is none. */
static size_t count_groups(const uint8_t *at, const uint8_t *end,
                           const char *marks) {
    const uint8_t *mark = NULL;
    size_t groups = 0;

    while (at < end && isdigit(*at) != 0) {
        while (at < end && isdigit(*at) != 0) {
            at++;
        }
        groups++;
        if (at == end || is_blank(*at)) {
            return groups;
        }
        if (strchr(marks, *at) == NULL || (mark != NULL && *mark != *at)) {
            return groups > 1 && *at == '.' ? groups : 0; /* decimals */
        }
        mark = at++;
    }
    return 0;
}

/* Behind "2026-12-20", the end of " 10:15:00", as both are one time. */
static const uint8_t *skip_clock(const uint8_t *day, const uint8_t *at,
                                 const uint8_t *end) {
    const uint8_t *clock = at;

    if (at - day < 8 || at - day > 10 || count_groups(day, at, "-./") != 3) {
        return at;
    }
    while (clock < end && is_blank(*clock)) {
        clock++;
    }
    if (clock != at + 1 || count_groups(clock, end, ":") < 2) {
        return at;
    }
    while (clock < end && !is_blank(*clock)) {
        clock++;
    }
    return clock;
}

bool lines_next_cell(struct qres_cell *line, char separator,
                     struct qres_cell *cell) {
    const uint8_t *at = line->text;
    const uint8_t *end;
    bool is_quoted = false;

    if (at == NULL) {
        return false;
    }
    end = at + line->size;
    while (separator == ' ' && at < end && is_blank(*at)) {
        at++;
    }
    cell->text = at;
    while (at < end &&
           (is_quoted ||
            (separator == ' ' ? !is_blank(*at) : *at != (uint8_t)separator))) {
        is_quoted ^= *at++ == '"';
    }
    at = separator == ' ' ? skip_clock(cell->text, at, end) : at;
    cell->size = (size_t)(at - cell->text);
    while (separator == ' ' && at < end && is_blank(*at)) {
        at++;
    }
    if (at == end) {
        *line = (struct qres_cell){NULL, 0};
    } else {
        at += separator != ' ';
        *line = (struct qres_cell){at, (size_t)(end - at)};
    }
    return true;
}

size_t lines_count_cells(struct qres_cell line, char separator) {
    struct qres_cell cell;
    size_t count = 0;

    while (lines_next_cell(&line, separator, &cell)) {
        count++;
    }
    return count;
}

/* Between quotes, and those within come in pairs. */
static bool is_quoted(struct qres_cell cell) {
    size_t at = 1;

    if (cell.size < 2 || cell.text[0] != '"') {
        return false;
    }
    for (; at + 1 < cell.size; at++) {
        if (cell.text[at] == '"' && cell.text[++at] != '"') {
            return false;
        }
    }
    return at + 1 == cell.size && cell.text[at] == '"';
}

int lines_put_cell(struct qres_buffer *out, struct qres_cell cell) {
    int result;

    if (is_quoted(cell) || cell.size == 0 ||
        (memchr(cell.text, ',', cell.size) == NULL &&
         memchr(cell.text, '"', cell.size) == NULL)) {
        return qres_buffer_put(out, cell.text, cell.size);
    }
    result = qres_buffer_put(out, "\"", 1);
    for (size_t i = 0; i < cell.size && result == QRES_OK; i++) {
        result = qres_buffer_put(out, &cell.text[i], 1);
        if (result == QRES_OK && cell.text[i] == '"') {
            result = qres_buffer_put(out, "\"", 1);
        }
    }
    return result == QRES_OK ? qres_buffer_put(out, "\"", 1) : result;
}
