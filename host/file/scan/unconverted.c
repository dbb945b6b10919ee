/*
 * unconverted.c: per-column counts and examples of unconverted cells.
 *
 * Module: file/scan.
 */
#include "unconverted.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cell_form.h"
#include "column_role.h"
#include "native_only.h"
#include "number_text.h"
#include "printer.h"

#define QUOTE_SIZE  64
#define REPORTS_MAX 20 /* columns; the others are summed up */

struct unconverted_column {
    uint64_t count;
    char name[QUOTE_SIZE];
    char example[QUOTE_SIZE]; /* the first cell */
    const char *expected;     /* "a number"; NULL: the cells are zero-padded */
    bool is_identifier;       /* so zero-padded cells are not reported */
};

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

/* Truncates between characters, and replaces control characters. */
static void quote(struct qres_cell text, char out[QUOTE_SIZE]) {
    size_t size = text.size < QUOTE_SIZE ? text.size : QUOTE_SIZE - 1;

    while (size != 0 && size < text.size && (text.text[size] & 0xc0) == 0x80) {
        size--;
    }
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = text.text[i];

        out[i] = (char)(byte < ' ' || byte == 0x7f ? '?' : byte);
    }
    out[size] = '\0';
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
    if (from->columns == NULL || from->columns[index].count == 0) {
        return QRES_OK;
    }
    if (!reserve_unconverted(to, count)) {
        return QRES_E_MEMORY;
    }
    if (to->columns[target].count == 0) {
        to->columns[target] = from->columns[index];
    } else {
        to->columns[target].count += from->columns[index].count;
    }
    from->columns[index].count = 0;
    return QRES_OK;
}

static bool is_declared_integer(const struct printer *printer, uint32_t index) {
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, printer->chosen[index]);

    return NATIVE_ONLY(meaning != NULL && meaning->is_declared &&
                       meaning->kind == QRES_MEANING_INTEGER);
}

int unconverted_add(struct unconverted *cells, const struct printer *printer,
                    uint32_t index, struct qres_cell cell, bool is_time) {
    struct unconverted_column *column;
    char room[COLUMN_NAME_SIZE];

    QRES_ASSERT(index < printer->chosen_count);
    if (!reserve_unconverted(cells, printer->chosen_count)) {
        return QRES_E_MEMORY;
    }
    column = &cells->columns[index];
    if (column->count++ == 0) {
        quote(name_of(printer, index, room), column->name);
        quote(qres_number_text_bare(cell), column->example);
        column->expected = is_time                               ? "a timestamp"
                           : is_declared_integer(printer, index) ? "an integer"
                                                                 : "a number";
    }
    return QRES_OK;
}

int unconverted_add_text(struct unconverted *cells,
                         const struct printer *printer, uint32_t index,
                         struct qres_cell cell) {
    uint32_t stored = printer->chosen[index];
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, stored);
    struct unconverted_column *column;
    char room[COLUMN_NAME_SIZE];
    struct qres_cell name;

    if (meaning == NULL || !meaning->is_padded ||
        file_meanings_has_digit_strings(&printer->meanings, stored)) {
        return QRES_OK;
    }
    if (!reserve_unconverted(cells, printer->chosen_count)) {
        return QRES_E_MEMORY;
    }
    column = &cells->columns[index];
    cell = qres_number_text_bare(cell);
    if (column->count != 0 || column->is_identifier || cell.size == 0) {
        return QRES_OK;
    }
    name = name_of(printer, index, room);
    column->is_identifier = qres_column_is_identifier(name) ||
                            qres_column_role(name, false) == QRES_ROLE_TIME;
    column->count = !column->is_identifier;
    quote(name, column->name);
    return QRES_OK;
}

static void describe(const struct unconverted_column *column, const char *fate,
                     char *text, size_t size) {
    bool is_one = column->count == 1;

    if (NATIVE_ONLY(column->expected == NULL)) {
        (void)snprintf(text, size,
                       "column \"%s\" is read as text because some of its "
                       "numbers have leading zeros" UNCONVERTED_PADDED_REMEDY,
                       column->name);
        return;
    }
    (void)snprintf(
        text, size,
        "column \"%s\": %llu cell%s \"%s\", could not be converted to %s and "
        "%s %s" UNCONVERTED_REMEDY,
        column->name, (unsigned long long)column->count,
        is_one ? "," : "s, such as", column->example, column->expected,
        is_one ? "was" : "were", fate);
}

void unconverted_report(struct unconverted *cells, const char *fate,
                        void (*report)(const void *context, const char *text),
                        const void *context) {
    uint64_t other_cells = 0;
    uint32_t found = 0;
    uint32_t padded = 0;
    char text[400];

    for (uint32_t i = 0; i < cells->count; i++) {
        const struct unconverted_column *column = &cells->columns[i];
        uint32_t *seen = column->expected != NULL ? &found : &padded;

        if (column->count != 0 && (*seen)++ < REPORTS_MAX) {
            describe(column, fate, text, sizeof text);
            report(context, text);
        } else if (column->expected != NULL) {
            other_cells += column->count;
        }
    }
    if (other_cells != 0) {
        (void)snprintf(text, sizeof text,
                       "%llu more cell(s) in %u other column(s) could not be "
                       "converted and were %s" UNCONVERTED_REMEDY,
                       (unsigned long long)other_cells,
                       (unsigned)(found - REPORTS_MAX), fate);
        report(context, text);
    }
    if (NATIVE_ONLY(padded > REPORTS_MAX)) {
        (void)snprintf(text, sizeof text,
                       "%u more column(s) are read as text because of leading "
                       "zeros" UNCONVERTED_PADDED_REMEDY,
                       (unsigned)(padded - REPORTS_MAX));
        report(context, text);
    }
    unconverted_free(cells);
}

void unconverted_free(struct unconverted *cells) {
    free(cells->columns);
    memset(cells, 0, sizeof *cells);
}
