/*
 * unconverted.c: per-column counts and examples of unconverted cells.
 *
 * Module: file/read.
 */
#include "file_read_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "fault.h"
#include "number_text.h"
#include "printer.h"
#include "text_csv.h"
#include "unconverted.h"
#include "utf8.h"

#define REPORTS_MAX 20 /* columns; the others are summed up */
#define QUOTE_SIZE  64

struct unconverted_column {
    uint64_t count;
    char name[QUOTE_SIZE];
    char example[QUOTE_SIZE]; /* the first cell */
    const char *expected; /* "a number"; NULL: the example is kept as text */
    bool is_examined;     /* as a column of text, which sets the following */
    bool needs_example;
    struct qres_meaning numbers; /* of most of its cells */
};

/* Truncates between characters, and replaces control characters. */
static void quote(struct qres_cell text, char out[QUOTE_SIZE]) {
    size_t size = utf8_prefix_size(text.text, text.size, QUOTE_SIZE - 1);

    for (size_t i = 0; i < size; i++) {
        uint8_t byte = text.text[i];

        out[i] = (char)(byte < ' ' || byte == 0x7f ? '?' : byte);
    }
    out[size] = '\0';
}

static const struct qres_meaning *meaning_of(const struct printer *printer,
                                             uint32_t index) {
    static const struct qres_meaning unknown;
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, printer->chosen[index]);

    return meaning != NULL ? meaning : &unknown;
}

static struct qres_cell name_of(const struct printer *printer, uint32_t index,
                                char room[COLUMN_NAME_SIZE]) {
    const char *name =
        column_name(&printer->reader.schema, printer->chosen[index], room);

    return qres_cell_of(name);
}

bool unconverted_is_notable(const struct printer *printer, uint32_t index,
                            struct qres_cell cell) {
    char room[COLUMN_NAME_SIZE];

    return cell.size != 0 && !qres_meaning_is_null_marker(cell) &&
           !qres_cell_same(qres_number_text_bare(cell),
                           name_of(printer, index, room));
}

static bool reserve_unconverted(struct unconverted *cells, uint32_t count) {
    if (cells->columns == NULL) {
        cells->columns = calloc(count, sizeof *cells->columns);
        cells->count = cells->columns != NULL ? count : 0;
    }
    return cells->columns != NULL;
}

int unconverted_move(struct unconverted *to, uint32_t count, uint32_t target,
                     struct unconverted *from, uint32_t index) {
    struct unconverted_column *source =
        from->columns != NULL ? &from->columns[index] : NULL;

    if (source == NULL || source->example[0] == '\0') {
        return QRES_OK;
    }
    if (!reserve_unconverted(to, count)) {
        return QRES_E_MEMORY;
    }
    if (to->columns[target].example[0] == '\0') {
        to->columns[target] = *source;
    } else {
        to->columns[target].count += source->count;
    }
    source->count = 0;
    source->example[0] = '\0';
    return QRES_OK;
}

static void keep_example(struct unconverted_column *column,
                         const struct printer *printer, uint32_t index,
                         struct qres_cell cell) {
    char room[COLUMN_NAME_SIZE];

    quote(name_of(printer, index, room), column->name);
    quote(qres_number_text_bare(cell), column->example);
}

int unconverted_add(struct unconverted *cells, const struct printer *printer,
                    uint32_t index, struct qres_cell cell, bool is_time) {
    bool is_integer = meaning_of(printer, index)->kind == QRES_MEANING_INTEGER;
    struct unconverted_column *column;

    QRES_ASSERT(index < printer->chosen_count);
    if (!reserve_unconverted(cells, printer->chosen_count)) {
        return QRES_E_MEMORY;
    }
    column = &cells->columns[index];
    if (column->count++ == 0) {
        keep_example(column, printer, index, cell);
        column->expected = is_time      ? "a timestamp"
                           : is_integer ? "an integer"
                                        : "a number";
    }
    return QRES_OK;
}

int unconverted_add_declared(struct unconverted *cells,
                             const struct printer *printer, uint32_t index,
                             struct qres_cell cell) {
    struct unconverted_column column;

    if (meaning_of(printer, index)->is_declared) {
        return unconverted_add(cells, printer, index, cell, false);
    }
    keep_example(&column, printer, index, cell);
    return fault_set(printer->fault, QRES_E_RANGE,
                     "column \"%s\" has \"%s\" among its numbers; choose text, "
                     "or real to make such cells null, with --column-types",
                     column.name, column.example);
}

/* Whether the column has mostly numbers, and does not identify something. */
static bool is_unexpected_text(const struct printer *printer, uint32_t index,
                               struct qres_meaning *numbers) {
    const struct qres_meaning_counts *counts;
    const uint64_t *count;
    struct qres_meaning named = {0};
    char room[COLUMN_NAME_SIZE];
    struct qres_cell name = name_of(printer, index, room);

    *numbers = *meaning_of(printer, index);
    if (numbers->kind != QRES_MEANING_TEXT || numbers->is_declared) {
        return false;
    }
    counts = &printer->meanings.known.counts[printer->chosen[index]];
    count = counts->count;
    if (count[COUNT_NO_UNIT] > count[COUNT_UNIT] && !numbers->is_unit_rare) {
        numbers->unit = 0;
    }
    qres_meaning_heed(&named, name.text, name.size);
    return count[COUNT_NUMBER] >
               count[COUNT_WORD] + count[COUNT_OTHER] + count[COUNT_TIME] &&
           count[COUNT_STRING] == 0 &&
           (numbers->mixed ||
            qres_meaning_counts_have_strays(counts, numbers)) &&
           !named.exact && !qres_column_is_identifier(name);
}

int unconverted_add_text(struct unconverted *cells,
                         const struct printer *printer, uint32_t index,
                         struct qres_cell cell) {
    struct unconverted_column *column;
    char number[QRES_SHAPE_CELL_MAX];

    if (!reserve_unconverted(cells, printer->chosen_count)) {
        return QRES_E_MEMORY;
    }
    column = &cells->columns[index];
    if (!column->is_examined) {
        column->is_examined = true;
        column->needs_example =
            is_unexpected_text(printer, index, &column->numbers);
    }
    /* If other values made the column text, its rare words did not. */
    if (column->needs_example &&
        !qres_meaning_convert(&column->numbers, cell, number) &&
        (column->numbers.spelled_kind == 0 || qres_cell_has_digit(cell)) &&
        unconverted_is_notable(printer, index, cell)) {
        column->needs_example = false;
        keep_example(column, printer, index, cell);
    }
    return QRES_OK;
}

static void describe(const struct unconverted_column *column, const char *fate,
                     char *text, size_t size) {
    bool is_one = column->count == 1;

    if (column->expected == NULL) {
        (void)snprintf(text, size,
                       "column \"%s\" is read as text, which keeps every "
                       "value, because of cells such as \"%s\"; choose "
                       "integer, real or text with --column-types",
                       column->name, column->example);
        return;
    }
    (void)snprintf(
        text, size,
        "column \"%s\": %llu cell%s \"%s\", could not be converted to %s and "
        "%s %s; to keep the text, choose text with --column-types",
        column->name, (unsigned long long)column->count,
        is_one ? "," : "s, such as", column->example, column->expected,
        is_one ? "was" : "were", fate);
}

void unconverted_report(struct unconverted *cells, const char *fate,
                        void (*report)(const void *context, const char *text),
                        const void *context) {
    uint32_t found = 0;
    char text[400];

    for (uint32_t i = 0; i < cells->count; i++) {
        const struct unconverted_column *column = &cells->columns[i];

        if (column->example[0] != '\0' && found++ < REPORTS_MAX) {
            describe(column, fate, text, sizeof text);
            report(context, text);
        }
    }
    if (found > REPORTS_MAX) {
        (void)snprintf(text, sizeof text,
                       "%u more column(s) have such cells; choose their types "
                       "with --column-types",
                       (unsigned)(found - REPORTS_MAX));
        report(context, text);
    }
    unconverted_free(cells);
}

void unconverted_free(struct unconverted *cells) {
    free(cells->columns);
    memset(cells, 0, sizeof *cells);
}
