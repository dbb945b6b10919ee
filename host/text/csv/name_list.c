/*
 * name_list.c: column names that a preamble lists, one in each line.
 *
 * Module: text/csv. Spec: spec/table.md 6.
 */
#include "text_csv_private.h"

#define NUMBER_MAX 9999

/* Rewritten space-delimited text has control characters among its spaces. */
static size_t skip_gap(struct qres_cell line, size_t at) {
    while (at < line.size && line.text[at] <= ' ') {
        at++;
    }
    return at;
}

/* Returns the name without a description after ':'; empty for other lines. */
static struct qres_cell read_entry(struct qres_cell line, uint32_t *number) {
    size_t at = skip_gap(line, qres_line_marker_size(line));
    size_t key_size = qres_cell_column_key_size(
        (struct qres_cell){line.text + at, line.size - at});
    size_t digits_from = skip_gap(line, at + key_size);
    struct qres_cell name = {line.text, 0};

    *number = 0;
    for (at = digits_from;
         at < line.size && (uint8_t)(line.text[at] - '0') <= 9 &&
         *number <= NUMBER_MAX;
         at++) {
        *number = *number * 10 + (uint32_t)(line.text[at] - '0');
    }
    if (key_size == 0 || at == digits_from) {
        return name;
    }
    at = skip_gap(line, at);
    if (at == line.size || (line.text[at] != ':' && line.text[at] != '=')) {
        return name;
    }
    at = skip_gap(line, at + 1);
    name.text += at;
    for (size_t i = 0; at + i < line.size && name.text[i] != ':'; i++) {
        name.size = name.text[i] > ' ' ? i + 1 : name.size;
    }
    return name;
}

struct qres_cell qres_name_list_find(const struct qres_dialect *dialect) {
    struct qres_cell head = {dialect->head.data, dialect->head.size};
    size_t first = 0;
    uint32_t count = 0;
    uint32_t next = 0;

    for (size_t at = 0; !dialect->header && at < head.size;) {
        uint32_t number;

        if (read_entry(qres_line_next(head, &at), &number).size != 0 &&
            (count == 0 ? number <= 1 : number == next)) {
            count++;
            next = number + 1;
        } else if (count == dialect->columns) {
            break;
        } else {
            first = at;
            count = 0;
        }
    }
    return count != 0 && count == dialect->columns
               ? (struct qres_cell){head.text + first, head.size - first}
               : (struct qres_cell){NULL, 0};
}

struct qres_cell qres_name_list_next(struct qres_cell list, size_t *at) {
    uint32_t number;

    return read_entry(qres_line_next(list, at), &number);
}

bool qres_name_lists_conflict(const struct qres_dialect *a,
                              const struct qres_dialect *b) {
    struct qres_cell first = qres_name_list_find(a);
    struct qres_cell second = qres_name_list_find(b);
    size_t at[2] = {0, 0};
    bool is_same = a->columns == b->columns;

    if (first.size == 0 || second.size == 0) {
        return false;
    }
    for (uint32_t i = 0; is_same && i < a->columns; i++) {
        is_same = qres_cell_same(qres_name_list_next(first, &at[0]),
                                 qres_name_list_next(second, &at[1]));
    }
    return !is_same;
}
