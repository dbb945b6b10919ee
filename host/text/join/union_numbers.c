/*
 * union_numbers.c: compares the units in the cells of joined tables.
 *
 * Module: text/join. A sample of the rows is enough to find the unit of a
 * column. Readers compare each cell with it.
 */
#include <stdlib.h>

#include "number_text.h"
#include "union_parts.h"

/* The first so many rows are sampled, and then one row in so many. */
#define SAMPLE_STEP 64
/* The unit of a column in which a table has several. */
#define UNIT_MIXED UINT8_MAX

struct qres_union_tally {
    uint64_t same;  /* cells with `unit` */
    uint64_t other; /* cells with another one */
    uint8_t unit;
};

static void tally_cell(struct qres_union_candidate *candidate,
                       struct qres_union_tally *tally, struct qres_cell cell,
                       bool may_have_commas) {
    char text[QRES_SHAPE_CELL_MAX];
    struct qres_number_text point;
    struct qres_number_text comma;
    bool is_point = qres_number_text_read(&point, cell, false, text);
    bool is_comma = qres_number_text_read(&comma, cell, true, text);
    const struct qres_number_text *figure = is_point ? &point : &comma;

    if ((!is_point && !is_comma) || figure->tight) {
        return;
    }
    if (is_point != is_comma && figure->decimals != 0) {
        candidate->has_point |= is_point;
        candidate->has_comma |= is_comma && may_have_commas;
    }
    if (figure->unit == 0) {
        return;
    }
    if (qres_number_text_same_unit(figure->unit, tally->unit)) {
        tally->same++;
    } else if (++tally->other > tally->same) {
        *tally =
            (struct qres_union_tally){tally->other, tally->same, figure->unit};
    }
}

int qres_union_tally_row(struct qres_union_candidate *candidate,
                         const struct qres_union_row *row) {
    const struct qres_dialect *dialect = candidate->rows.dialect;
    const uint8_t *text = candidate->rows.rows_in.text.data;
    uint64_t index = candidate->part->rows;

    if (index >= SAMPLE_STEP && index % SAMPLE_STEP != 0) {
        return QRES_OK;
    }
    if (candidate->tallies == NULL) {
        candidate->tallies =
            calloc((size_t)dialect->columns + 1, sizeof *candidate->tallies);
        if (candidate->tallies == NULL) {
            return QRES_E_MEMORY;
        }
    }
    for (uint32_t i = 0; i < row->cells && i < dialect->columns; i++) {
        struct qres_cell cell = {text + row->spans[i].from, row->spans[i].size};

        tally_cell(candidate, &candidate->tallies[i], cell,
                   dialect->separator != ',');
    }
    return QRES_OK;
}

static uint8_t unit_of(const struct qres_union_tally *tally) {
    return tally->other > tally->same / 16 ? UNIT_MIXED : tally->unit;
}

int qres_union_check_units(const struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    const struct qres_union_layout *layout =
        candidate->is_known ? &table->layouts[candidate->part->layout]
                            : &candidate->layout;

    for (uint32_t i = 0;
         candidate->tallies != NULL && i < layout->dialect.columns; i++) {
        uint8_t unit = unit_of(&candidate->tallies[i]);
        uint8_t before = layout->column[i] != QRES_UNION_NEW
                             ? table->columns[layout->column[i]].unit
                             : 0;
        struct qres_cell name = qres_union_name(&layout->dialect, i);

        if (unit != 0 && unit != UNIT_MIXED && before != 0 &&
            before != UNIT_MIXED && !qres_number_text_same_unit(unit, before)) {
            return qres_union_refuse(
                candidate->problem, UINT64_MAX,
                "column %u (\"%.*s\") has the unit %s, but %s in earlier "
                "input; convert the numbers to match",
                (unsigned)i + 1, (int)(name.size < 40 ? name.size : 40),
                name.size != 0 ? (const char *)name.text : "",
                qres_number_text_unit(unit), qres_number_text_unit(before));
        }
    }
    return QRES_OK;
}

void qres_union_keep_units(const struct qres_union_candidate *candidate) {
    struct qres_union *table = candidate->table;
    const struct qres_union_layout *layout =
        &table->layouts[candidate->part->layout];

    for (uint32_t i = 0;
         candidate->tallies != NULL && i < layout->dialect.columns; i++) {
        struct qres_union_column *column = &table->columns[layout->column[i]];
        uint8_t unit = unit_of(&candidate->tallies[i]);

        if (column->unit == 0 || unit == UNIT_MIXED) {
            column->unit = unit;
        }
    }
}
