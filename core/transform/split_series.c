/*
 * split_series.c: separates interleaved series, nulls and outliers.
 *
 * Module: transform. Spec: spec/transforms.md 4.1.
 */
#include "step_search.h"

#include <string.h>

#define PERIOD_MAX       128
#define PERIOD_PROBES    24  /* values by which periods are compared */
#define SERIES_COUNT_MIN 256 /* mean length of series that are stored apart */

/* Adds one child for each key, or one for all of them. */
static void add_series(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate, const int64_t *keys) {
    struct scratch *scratch = &search->frame.scratch;
    const uint16_t *order = qres_sequence_sort(scratch, keys, sequence->count);
    uint16_t *rows = SCRATCH_ARRAY(scratch, uint16_t, sequence->count);
    int is_joined = candidate->step.parameters[0] != 0;

    for (size_t start = 0, end = 0; start < sequence->count; start = end) {
        struct sequence *child;

        while (end < sequence->count &&
               (is_joined || keys[order[end]] == keys[order[start]])) {
            end++;
        }
        if (candidate->child_count == CHILDREN_MAX) {
            candidate->child_count = 0;
            return;
        }
        child = qres_child_add(search, candidate, sequence, end - start, 1);
        child->format = sequence->format;
        child->places = sequence->places;
        child->rows = rows + start;
        for (size_t i = start; i < end; i++) {
            child->values[i - start] = sequence->values[order[i]];
            rows[i] = sequence->rows[order[i]];
        }
    }
}

/* ---- partitions: the values from hints[0] to hints[1] are set apart ------ */

void qres_split_partition(struct step_search *search,
                          const struct sequence *sequence,
                          struct candidate *candidate) {
    int64_t *labels =
        qres_child_add(search, candidate, sequence, sequence->count, 0)->values;

    for (size_t i = 0; i < sequence->count; i++) {
        labels[i] = sequence->values[i] >= candidate->hints[0] &&
                    sequence->values[i] <= candidate->hints[1];
    }
    add_series(search, sequence, candidate, labels);
}

int qres_detect_nulls(struct step_search *search,
                      const struct sequence *sequence,
                      struct candidate *candidate) {
    const struct qres_column *column = search->frame.column;
    int64_t null = number_from_cell(
        sequence->format,
        qres_front_missing((enum qres_type)column->type, &column->front));

    candidate->hints[0] = null;
    candidate->hints[1] = null;
    for (size_t i = 0; sequence->depth == 1 && i < sequence->count; i++) {
        if (sequence->values[i] == null) {
            return 1;
        }
    }
    return 0;
}

/*
 * A dropout or a second state costs two large steps each time. The widest gap
 * between the values separates them, if the sequence crosses it often.
 */
int qres_detect_outliers(struct step_search *search,
                         const struct sequence *sequence,
                         struct candidate *candidate) {
    const struct sequence *sample = candidate->sample;
    size_t count;
    const int64_t *sorted =
        qres_sample_distinct(&search->frame.scratch, sample, &count);
    uint64_t widest = 0;
    size_t above = 0;
    int64_t middle;

    (void)sequence;
    for (size_t i = 1; i < count; i++) {
        uint64_t gap = (uint64_t)sorted[i] - (uint64_t)sorted[i - 1];

        if (gap > widest) {
            widest = gap;
            above = i;
        }
    }
    if (count < 8 ||
        widest < ((uint64_t)sorted[count - 1] - (uint64_t)sorted[0]) / 4) {
        return 0;
    }
    middle = sorted[above - 1] + (int64_t)(widest / 2);
    candidate->hints[0] = above < count / 2 ? INT64_MIN : middle + 1;
    candidate->hints[1] = above < count / 2 ? middle : INT64_MAX;
    return 1;
}

/* ---- keys and periods ---------------------------------------------------- */

void qres_split_series(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    int64_t *keys =
        SCRATCH_ARRAY(&search->frame.scratch, int64_t, sequence->count);

    qres_sequence_keys(sequence, &candidate->step, keys);
    add_series(search, sequence, candidate, keys);
    if (candidate->child_count > 1 + sequence->count / SERIES_COUNT_MIN) {
        candidate->child_count = 0;
    }
}

int qres_detect_keyed_series(struct step_search *search,
                             const struct sequence *sequence,
                             struct candidate *candidate) {
    const uint8_t *keys = search->input->plan.keys;

    for (unsigned i = 0; i < 2 && operand_cells(sequence, keys[i]) != NULL;
         i++) {
        candidate->step.parameters[1 + i] = keys[i];
        candidate->operands |= 1u << (keys[i] - 1);
    }
    return candidate->operands != 0 && has_column_operands(search, sequence);
}

int qres_detect_key(struct step_search *search, const struct sequence *sequence,
                    struct candidate *candidate) {
    candidate->step.parameters[0] = 1;
    return qres_detect_keyed_series(search, sequence, candidate);
}

/* The bits of the differences at `lag`, at pseudo-random positions. */
static uint32_t weigh_lag(const struct sequence *sequence, uint32_t lag,
                          uint32_t lag_max, uint32_t probes) {
    uint32_t bits = 0;

    for (uint32_t i = 0; i < probes; i++) {
        uint32_t at =
            lag_max +
            ((i * 40503u & 0xffff) * (sequence->count - lag_max) >> 16);

        bits +=
            difference_bits(sequence->values[at], sequence->values[at - lag]);
    }
    return bits;
}

int qres_detect_period(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    uint32_t lag_max =
        sequence->count / 16 < PERIOD_MAX ? sequence->count / 16 : PERIOD_MAX;
    uint32_t first_look = weigh_lag(sequence, 1, lag_max, PERIOD_PROBES);
    uint32_t least = weigh_lag(sequence, 1, lag_max, 8 * PERIOD_PROBES);
    int64_t *parameters = candidate->step.parameters;

    (void)search;
    for (uint32_t lag = 2; lag <= lag_max; lag++) {
        if (weigh_lag(sequence, lag, lag_max, PERIOD_PROBES) <
            first_look - first_look / 16) {
            uint32_t bits =
                weigh_lag(sequence, lag, lag_max, 8 * PERIOD_PROBES);

            if (bits < least - least / 10) {
                least = bits;
                parameters[1] = lag;
            }
        }
    }
    parameters[0] = parameters[1] > CHILDREN_MAX ||
                    parameters[1] * SERIES_COUNT_MIN * 8 > sequence->count;
    return parameters[1] != 0;
}
