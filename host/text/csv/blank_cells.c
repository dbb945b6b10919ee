/*
 * blank_cells.c: splits a row at runs of spaces and tabs.
 *
 * Module: text/csv.
 */
#include "blank_cells.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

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

struct qres_cell qres_blank_cells_next(struct qres_cell *row) {
    const uint8_t *at = row->text;
    const uint8_t *end = at + row->size;
    struct qres_cell cell;
    bool is_quoted = false;

    while (at < end && is_blank(*at)) {
        at++;
    }
    cell.text = at;
    while (at < end && (is_quoted || !is_blank(*at))) {
        is_quoted ^= *at++ == '"';
    }
    at = skip_clock(cell.text, at, end);
    cell.size = (size_t)(at - cell.text);
    while (at < end && is_blank(*at)) {
        at++;
    }
    *row = (struct qres_cell){at != end ? at : NULL, (size_t)(end - at)};
    return cell;
}
