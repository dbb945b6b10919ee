/*
 * layout_summary.c: tells subtotals and footers from rows by their numbers.
 *
 * Module: text/codec. Rules: spec/inference.md 2.1.
 *
 * A label such as "Tagessumme" or "Total phosphorus" cannot show whether a line
 * that fits the columns has readings, but the rows above it can.
 */
#include "text_codec_private.h"

#include <math.h>
#include <string.h>

#include "digits.h"
#include "number_format.h"
#include "number_text.h"
#include "table_layout.h"

#define SUM_TOLERANCE 1e-9 /* relative */

/* The numbers of a line, by their relation to some rows above it. */
struct summary_counts {
    uint32_t numbers;
    uint32_t sums;       /* rounded; of nothing but zeros too */
    uint32_t statistics; /* sums, means, minima and maxima */
    uint32_t terms;      /* the most of any sum, without zeros */
    bool exceeds_sum;    /* some number does, with several terms */
};

/* Empty in a malformed row. */
static struct qres_cell summary_cell(const struct qres_layout_guard *guard,
                                     uint32_t row, uint32_t column) {
    const struct qres_row_reader *group = guard->group;
    size_t at = (size_t)row * guard->tracker.columns.dialect->columns + column;
    struct qres_span span = group->spans.items[at];
    struct qres_cell cell = {group->text.data + span.from,
                             group->odd.data[row] == 0 ? span.size : 0};

    return qres_cell_bare(qres_cell_trim(cell, "", "\r"));
}

static bool read_amount(struct qres_cell cell, double *amount) {
    struct qres_number number;
    bool is_number = qres_number_scan(&number, cell.text, cell.size,
                                      qres_cell_has(cell, ',') ? ',' : '.');

    *amount = is_number ? qres_real_value(&number, cell) : 0;
    return is_number;
}

static void compare_amount(const struct qres_layout_guard *guard, uint32_t from,
                           uint32_t end, uint32_t column,
                           struct summary_counts *counts) {
    struct qres_cell cell = summary_cell(guard, end, column);
    double tolerance = 0.5 * qres_power_of_ten(-qres_cell_count_decimals(cell));
    double low = INFINITY;
    double high = -INFINITY;
    double sum = 0;
    double own;
    uint32_t count = 0;
    uint32_t terms = 0;

    if (!read_amount(cell, &own)) {
        return;
    }
    for (uint32_t row = from; row < end; row++) {
        double term;

        if (read_amount(summary_cell(guard, row, column), &term)) {
            low = fmin(low, term);
            high = fmax(high, term);
            sum += term;
            count++;
            terms += term != 0;
        }
    }
    tolerance += SUM_TOLERANCE * fabs(own);
    counts->numbers++;
    counts->exceeds_sum |= terms > 1 && (own - sum) * own > 0;
    if (fabs(own - sum) < tolerance) {
        counts->sums++;
        counts->statistics++;
        counts->terms = terms > counts->terms ? terms : counts->terms;
    } else if (count > 1) {
        counts->statistics +=
            own == low || own == high || fabs(own - sum / count) < tolerance;
    }
}

/* Compares the row `end` with those from `from` on. */
static struct summary_counts
compare_amounts(const struct qres_layout_guard *guard, uint32_t from,
                uint32_t end) {
    struct summary_counts counts = {0};

    for (uint32_t i = 0; i < guard->tracker.columns.dialect->columns; i++) {
        compare_amount(guard, from, end, i, &counts);
    }
    return counts;
}

/* Two terms would too often match by chance. */
static bool has_only_sums(struct summary_counts counts) {
    return counts.sums == counts.numbers && counts.terms > 2;
}

/* Earlier row groups are gone, so a total need only exceed the last one. */
static bool has_some_sum(const struct qres_layout_guard *guard,
                         struct summary_counts counts) {
    return counts.terms > 1 || (guard->group_start != 0 && counts.exceeds_sum);
}

static bool has_row_time(const struct qres_layout_guard *guard, uint32_t row) {
    return qres_cell_has_digit(summary_cell(guard, row, guard->tracker.key));
}

/* The first of the consecutive rows with timestamps above `row`. */
static uint32_t find_section(const struct qres_layout_guard *guard,
                             uint32_t row) {
    uint32_t first = row > 0 && guard->group->odd.data[row - 1] ? row - 1 : row;

    while (first > 0 && has_row_time(guard, first - 1)) {
        first--;
    }
    return first;
}

/* Whether only extras follow, or in a time series only lines without a time. */
static bool ends_table(const struct qres_layout_guard *guard, uint32_t row,
                       bool has_times) {
    const struct qres_row_reader *group = guard->group;
    bool is_last = group->ended && group->used == group->text.size &&
                   row + QRES_FOOTER_ROWS >= group->rows;

    for (uint32_t i = row + 1; is_last && i < group->rows; i++) {
        is_last = has_times ? !has_row_time(guard, i) : group->odd.data[i] != 0;
    }
    return is_last;
}

/* For a line of a time series whose timestamp is empty or a word. */
static bool sums_up_series(const struct qres_layout_guard *guard, uint32_t row,
                           bool has_label, bool has_usual_label) {
    struct summary_counts all;

    if (has_only_sums(compare_amounts(guard, find_section(guard, row), row))) {
        return true;
    }
    if (!ends_table(guard, row, true)) {
        return false;
    }
    all = compare_amounts(guard, 0, row);
    if (!has_label) {
        return has_only_sums(all);
    }
    return has_usual_label || (row > 0 && guard->group->odd.data[row - 1]) ||
           has_some_sum(guard, all) ||
           (all.numbers != 0 && all.statistics == all.numbers);
}

bool qres_layout_is_summary(const struct qres_layout_guard *guard,
                            uint64_t index, struct qres_cell text) {
    const struct qres_layout_tracker *tracker = &guard->tracker;
    uint32_t row = (uint32_t)(index - guard->group_start);
    struct qres_dialect dialect;
    struct qres_cell key;

    if (index < guard->group_start || row >= guard->group->rows ||
        tracker->has_only_rows || tracker->headers != 0 ||
        tracker->key >= tracker->line.row.cells ||
        tracker->line.row.cells != tracker->columns.dialect->columns) {
        return false;
    }
    dialect = *tracker->columns.dialect;
    /* Among labels, only a sum of the rows above tells "Total" from a name. */
    if (tracker->columns.list.items[tracker->key].form != QRES_CELL_TIME) {
        return ends_table(guard, row, false) &&
               qres_extra_classify(&dialect, text) == QRES_EXTRA_TOTAL &&
               has_some_sum(guard, compare_amounts(guard, 0, row));
    }
    dialect.leads_with_value = tracker->key == 0;
    key = qres_split_cell(&tracker->line, tracker->key);
    return !qres_cell_has_digit(key) &&
           (key.size == 0 || qres_cell_role_of(key) == QRES_ROLE_WORD) &&
           qres_line_is_extra(&dialect, text) &&
           sums_up_series(guard, row, key.size != 0,
                          qres_extra_classify(&dialect, text) !=
                              QRES_EXTRA_NONE);
}
