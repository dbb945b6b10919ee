/*
 * label_pattern.c: how the labels of a table's rows alternate in time.
 *
 * Module: file/library.
 */
#include "number_table.h"
#include "row_labels.h"

#include <math.h>
#include <stdlib.h>

/* The rows of a label or a group so far. */
struct tally {
    size_t rows;
    size_t instants;    /* distinct timestamps */
    size_t steady;      /* gaps that are about as long as the one before */
    size_t shared;      /* instants that another label has too */
    size_t last_shared; /* the value of `instants` at the last of those */
    size_t after_other; /* rows that follow a row of another label */
    double last_gap_s;
    double span_s;
    uint32_t last_row;
    uint32_t group;
};

static void add_row(struct tally *tally, const struct row_order *order,
                    uint32_t row) {
    double gap_s =
        tally->rows != 0 ? row_order_gap(order, tally->last_row, row) : 0;

    tally->instants += tally->rows == 0 || gap_s > 0;
    if (gap_s > 0) {
        tally->steady += fabs(gap_s - tally->last_gap_s) <= 0.2 * gap_s;
        tally->last_gap_s = gap_s;
        tally->span_s += gap_s;
    }
    tally->last_row = row;
    tally->rows++;
}

static void mark_shared(struct tally *tally) {
    tally->shared += tally->last_shared != tally->instants;
    tally->last_shared = tally->instants;
}

/* The first two instants have no pair of gaps to compare. */
static bool is_steady(size_t steady, size_t instants, size_t series) {
    return instants > 2 * series &&
           (double)steady >= 0.7 * (double)(instants - 2 * series);
}

static void tally_rows(const struct row_order *order,
                       const struct row_labels *groups,
                       const struct row_labels *labels, struct tally *of_group,
                       struct tally *of_label) {
    for (size_t i = 0; i < order->count; i++) {
        uint32_t row = order->rows[i];
        struct tally *own = &of_label[row_labels_of(labels, row)];
        struct tally *group = &of_group[row_labels_of(groups, row)];
        struct tally *before =
            &of_label[row_labels_of(labels, group->last_row)];

        own->group = row_labels_of(groups, row);
        add_row(own, order, row);
        if (group->rows != 0 && before != own) {
            own->after_other++;
            if (!(row_order_gap(order, group->last_row, row) > 0)) {
                mark_shared(own);
                mark_shared(before);
            }
        }
        add_row(group, order, row);
    }
}

static struct tally add_up(const struct tally *tallies, uint32_t count) {
    struct tally sum = {0};

    for (uint32_t i = 0; i < count; i++) {
        sum.rows += tallies[i].rows;
        sum.instants += tallies[i].instants;
        sum.steady += tallies[i].steady;
        sum.span_s += tallies[i].span_s;
    }
    return sum;
}

static size_t count_runs(const struct row_order *order,
                         const struct row_labels *labels) {
    uint32_t before = UINT32_MAX;
    size_t runs = 0;

    for (size_t row = 0; row < order->row_count; row++) {
        if (order->stamps[row].time_s != NO_TIME) {
            runs += row_labels_of(labels, row) != before;
            before = row_labels_of(labels, row);
        }
    }
    return runs;
}

static void summarise(struct label_pattern *pattern,
                      const struct tally *of_group, uint32_t group_count,
                      const struct tally *of_label) {
    struct tally groups = add_up(of_group, group_count);
    struct tally labels = add_up(of_label, pattern->count);
    double possible = 0; /* rows, if every label had every instant */

    for (uint32_t i = 0; i < pattern->count; i++) {
        const struct tally *own = &of_label[i];
        bool is_interleaved = 2 * own->after_other >= own->instants;

        pattern->simultaneous += 2 * own->shared >= own->instants;
        pattern->interleaved += is_interleaved;
        pattern->periodic +=
            is_interleaved && is_steady(own->steady, own->instants, 1);
        possible += (double)of_group[own->group].instants;
    }
    pattern->is_concurrent = labels.span_s >= 1.2 * groups.span_s;
    pattern->is_steady = is_steady(groups.steady, groups.instants, group_count);
    pattern->is_unique = (double)labels.instants >= 0.95 * (double)labels.rows;
    pattern->is_complete = (double)labels.instants >= 0.7 * possible;
}

int label_pattern_find(struct label_pattern *pattern,
                       const struct row_order *order,
                       const struct row_labels *groups,
                       const struct row_labels *labels) {
    uint32_t group_count = row_labels_count(groups);
    uint32_t count = row_labels_count(labels);
    struct tally *tallies =
        calloc((size_t)group_count + count + 1, sizeof *tallies);

    if (tallies == NULL) {
        return QRES_E_MEMORY;
    }
    *pattern = (struct label_pattern){
        .count = count, .is_grouped = count_runs(order, labels) == count};
    tally_rows(order, groups, labels, tallies, tallies + group_count);
    summarise(pattern, tallies, group_count, tallies + group_count);
    free(tallies);
    return QRES_OK;
}
