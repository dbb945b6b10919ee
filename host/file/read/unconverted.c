/*
 * unconverted.c: per-column counts and examples of unconverted cells.
 *
 * Module: file/read.
 */
#include "file_read_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "column_numbers.h"
#include "native_only.h"
#include "number_text.h"
#include "printer.h"
#include "text_csv.h"
#include "unconverted.h"

#define REPORTS_MAX 20 /* columns; the others are summed up */

struct unconverted_column {
    uint64_t count;
    char name[TEXT_DOUBTS_QUOTE_SIZE];
    char example[TEXT_DOUBTS_QUOTE_SIZE]; /* the first cell */
    const char *expected;                 /* "a number" */
    struct text_doubts *doubts; /* of cells returned as text; or NULL */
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

static bool reserve_unconverted(struct unconverted *cells, uint32_t count) {
    if (cells->columns == NULL) {
        cells->columns = calloc(count, sizeof *cells->columns);
        cells->count = cells->columns != NULL ? count : 0;
    }
    return cells->columns != NULL;
}

static bool reserve_doubts(struct unconverted_column *column) {
    if (column->doubts == NULL) {
        column->doubts = calloc(1, sizeof *column->doubts);
    }
    return column->doubts != NULL;
}

int unconverted_move(struct unconverted *to, uint32_t count, uint32_t target,
                     struct unconverted *from, uint32_t index) {
    struct unconverted_column *source =
        from->columns != NULL ? &from->columns[index] : NULL;
    struct unconverted_column *column;

    if (source == NULL || (source->count == 0 && source->doubts == NULL)) {
        return QRES_OK;
    }
    if (!reserve_unconverted(to, count)) {
        return QRES_E_MEMORY;
    }
    column = &to->columns[target];
    if (source->doubts != NULL) {
        if (!reserve_doubts(column)) {
            return QRES_E_MEMORY;
        }
        text_doubts_move(column->doubts, source->doubts);
    }
    if (column->count == 0) {
        memcpy(column->name, source->name, sizeof column->name);
        memcpy(column->example, source->example, sizeof column->example);
        column->expected = source->expected;
    }
    column->count += source->count;
    source->count = 0;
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
    cells->effect = CELL_EFFECT_LOST;
    if (column->count++ == 0) {
        text_doubts_quote(name_of(printer, index, room), column->name);
        text_doubts_quote(qres_number_text_bare(cell), column->example);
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
    struct qres_cell name = {NULL, 0};

    if (meaning == NULL || meaning->kind != QRES_MEANING_TEXT ||
        meaning->is_declared) {
        return QRES_OK;
    }
    if (!reserve_unconverted(cells, printer->chosen_count) ||
        !reserve_doubts(&cells->columns[index])) {
        return QRES_E_MEMORY;
    }
    column = &cells->columns[index];
    if (!column->doubts->is_open) {
        name = name_of(printer, index, room);
        text_doubts_quote(name, column->name);
    }
    cells->effect = (uint8_t)text_doubts_add(column->doubts, &printer->meanings,
                                             stored, name, cell);
    return QRES_OK;
}

uint64_t unconverted_repeat(struct unconverted *cells, uint32_t index,
                            uint32_t repeats[CELL_EFFECT_VARIES]) {
    uint64_t most = UINT64_MAX;

    if (cells->columns != NULL) {
        struct unconverted_column *column = &cells->columns[index];

        column->count += repeats[CELL_EFFECT_LOST];
        if (column->doubts != NULL) {
            most = text_doubts_repeat(column->doubts, repeats);
        }
    }
    memset(repeats, 0, CELL_EFFECT_VARIES * sizeof *repeats);
    return most;
}

static void describe(const struct unconverted_column *column, const char *fate,
                     char *text, size_t size) {
    bool is_one = column->count == 1;

    (void)snprintf(
        text, size,
        "column \"%s\": %llu cell%s \"%s\", could not be converted to %s and "
        "%s %s" UNCONVERTED_REMEDY,
        column->name, (unsigned long long)column->count,
        is_one ? "," : "s, such as", column->example, column->expected,
        is_one ? "was" : "were", fate);
}

static void report_doubts(const struct unconverted *cells,
                          void (*report)(const void *context, const char *text),
                          const void *context) {
    uint32_t found = 0;
    char text[400];

    for (uint32_t i = 0; i < cells->count; i++) {
        const struct text_doubts *doubts = cells->columns[i].doubts;
        const char *name = cells->columns[i].name;

        if (doubts == NULL) {
            continue;
        }
        if (text_doubts_describe(doubts, name, text, sizeof text) &&
            found++ < REPORTS_MAX) {
            report(context, text);
        }
        if (text_doubts_describe_total(doubts, name, text, sizeof text)) {
            report(context, text);
        }
    }
    if (found > REPORTS_MAX) {
        (void)snprintf(
            text, sizeof text,
            "%u more column(s) have numbers or timestamps but are "
            "read as text; choose their types" TEXT_DOUBTS_TYPE_REMEDY,
            (unsigned)(found - REPORTS_MAX));
        report(context, text);
    }
}

void unconverted_report(struct unconverted *cells, const char *fate,
                        void (*report)(const void *context, const char *text),
                        const void *context) {
    uint64_t other_cells = 0;
    uint32_t found = 0;
    char text[400];

    for (uint32_t i = 0; i < cells->count; i++) {
        const struct unconverted_column *column = &cells->columns[i];

        if (column->count != 0 && found++ < REPORTS_MAX) {
            describe(column, fate, text, sizeof text);
            report(context, text);
        } else {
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
    if (NATIVE_ONLY(cells->count != 0)) {
        report_doubts(cells, report, context);
    }
    unconverted_free(cells);
}

void unconverted_free(struct unconverted *cells) {
    for (uint32_t i = 0; NATIVE_ONLY(i < cells->count); i++) {
        free(cells->columns[i].doubts);
    }
    free(cells->columns);
    memset(cells, 0, sizeof *cells);
}
