/*
 * split_series.c: separates interleaved series, nulls and outliers.
 *
 * Module: transform. Spec: spec/transforms.md 4.1.
 */
#include "step_search.h"

#include "scan_simd.h"
#include "value_scans.h"

#include <string.h>

#define PERIOD_PROBES    24  /* values by which periods are compared */
#define SERIES_COUNT_MIN 256 /* mean length of series that are stored apart */

/* Adds a child with the values at some indexes, which become its rows. */
static void add_selection(struct step_search *search,
                          const struct sequence *sequence,
                          struct candidate *candidate, uint16_t *indexes,
                          size_t count) {
    struct sequence *child =
        qres_child_add(search, candidate, sequence, count, 1);

    child->format = sequence->format;
    child->places = sequence->places;
    child->rows = indexes;
    for (size_t i = 0; i < count; i++) {
        child->values[i] = sequence->values[indexes[i]];
        indexes[i] = sequence->rows[indexes[i]];
    }
}

/* Adds one child for each key, or one for all of them. */
static void add_series(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate, const int64_t *keys) {
    uint16_t *order =
        qres_sequence_sort(&search->frame.scratch, keys, sequence->count);
    int is_joined = candidate->step.parameters[0] != 0;

    for (uint32_t start = 0, end = 0; start < sequence->count; start = end) {
        end = is_joined
                  ? sequence->count
                  : qres_sequence_key_end(keys, order, start, sequence->count);
        if (candidate->child_count == CHILDREN_MAX) {
            candidate->child_count = 0;
            return;
        }
        add_selection(search, sequence, candidate, order + start, end - start);
    }
}

/* ---- partitions: the values from hints[0] to hints[1] are set apart ------ */

void qres_split_partition(struct step_search *search,
                          const struct sequence *sequence,
                          struct candidate *candidate) {
    int64_t *labels =
        qres_child_add(search, candidate, sequence, sequence->count, 0)->values;
    uint64_t least = (uint64_t)candidate->hints[0];
    uint64_t span = (uint64_t)candidate->hints[1] - least;

    for (size_t i = 0; i < sequence->count; i++) {
        labels[i] = (uint64_t)sequence->values[i] - least <= span;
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
    return sequence->depth == 1 &&
           qres_scan_contains(sequence->values, sequence->count, null);
}

/*
 * A dropout or a second state costs two large steps each time. The widest gap
 * between the values separates them, if the sequence crosses it often.
 */
int qres_detect_outliers(struct step_search *search,
                         const struct sequence *sequence,
                         struct candidate *candidate) {
    size_t count;
    const int64_t *sorted =
        qres_sample_distinct(&search->frame.scratch, candidate, &count);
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

/* Looks for a value to which a sequence often returns, such as 0 at night. */
int qres_detect_idle(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    const struct sequence *sample = candidate->sample;
    int64_t idle = 0;
    size_t votes = 0;
    size_t count = 0;

    (void)sequence;
    if (!search->effort->regroups) {
        return 0;
    }
    /* A majority vote (Boyer and Moore) among the values that repeat. */
    for (size_t i = 1; i < sample->count; i++) {
        if (sample->values[i] == sample->values[i - 1]) {
            idle = votes == 0 ? sample->values[i] : idle;
            votes = sample->values[i] == idle ? votes + 1 : votes - 1;
        }
    }
    for (size_t i = 0; i < sample->count; i++) {
        count += sample->values[i] == idle;
    }
    candidate->hints[0] = idle;
    candidate->hints[1] = idle;
    return votes > sample->count / 16 && count < sample->count;
}

/* ---- keys and periods ---------------------------------------------------- */

/* Like add_series for the phases of a period, whose order needs no sort. */
static void add_phases(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    size_t period = (size_t)candidate->step.parameters[1];
    size_t count = sequence->count;
    uint16_t *order = SCRATCH_ARRAY(&search->frame.scratch, uint16_t, count);

    for (size_t phase = 0, start = 0, end = 0; end < count; phase++) {
        for (size_t i = phase; i < count; i += period) {
            order[end++] = (uint16_t)i;
        }
        if (candidate->step.parameters[0] == 0 || end == count) {
            add_selection(search, sequence, candidate, order + start,
                          end - start);
            start = end;
        }
    }
}

void qres_split_series(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    if (candidate->step.kind == QRES_TRANSFORM_PERIOD) {
        add_phases(search, sequence, candidate);
    } else {
        int64_t *keys =
            SCRATCH_ARRAY(&search->frame.scratch, int64_t, sequence->count);

        qres_sequence_keys(sequence, &candidate->step, keys);
        add_series(search, sequence, candidate, keys);
    }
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

/* A pseudo-random value that has `lag_max` predecessors. */
static const int64_t *probe_period(const struct sequence *sequence,
                                   uint32_t lag_max, uint32_t probe) {
    return sequence->values + lag_max +
           ((probe * 40503u & 0xffff) * (sequence->count - lag_max) >> 16);
}

/* The bits of the differences at consecutive lags, the longest first. */
struct lag_weights {
    uint32_t bits[8];
    uint32_t last; /* the longest lag; 0: none yet */
    uint32_t probes;
};

#ifdef SCAN_SIMD
QRES_SIMD static void weigh_lag_vector(const struct sequence *sequence,
                                       uint32_t lag_max,
                                       struct lag_weights *weights) {
    simd_u32 bits = {0};

    for (uint32_t i = 0; i < weights->probes; i++) {
        const int64_t *at = probe_period(sequence, lag_max, i);
        const int64_t *from = at - weights->last;

        bits += scan_code_lengths((uint64_t)*at - scan_load(from),
                                  (uint64_t)*at - scan_load(from + SCAN_LANES));
    }
    simd_store(weights->bits, bits);
}
#endif

/* The bits of the differences at `lag`, which rises from call to call. */
static uint32_t weigh_lag(const struct sequence *sequence, uint32_t lag,
                          uint32_t lag_max, struct lag_weights *weights) {
    uint32_t bits = 0;

#ifdef SCAN_SIMD
    if (lag > weights->last && lag_max >= SIMD_LANES && scan_has_floats()) {
        weights->last =
            lag + SIMD_LANES <= lag_max ? lag + SIMD_LANES - 1 : lag_max;
        weigh_lag_vector(sequence, lag_max, weights);
    }
    if (lag <= weights->last) {
        return weights->bits[weights->last - lag];
    }
#endif
    for (uint32_t i = 0; i < weights->probes; i++) {
        const int64_t *at = probe_period(sequence, lag_max, i);

        bits += difference_bits(*at, *(at - lag));
    }
    return bits;
}

int qres_detect_period(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    uint32_t lag_max =
        sequence->count / 16 < PERIOD_MAX ? sequence->count / 16 : PERIOD_MAX;
    struct lag_weights rough = {.probes = PERIOD_PROBES};
    struct lag_weights fine = {.probes = 8 * PERIOD_PROBES};
    uint32_t first_look = weigh_lag(sequence, 1, lag_max, &rough);
    uint32_t least = weigh_lag(sequence, 1, lag_max, &fine);
    int64_t *parameters = candidate->step.parameters;
    /* Few changes among the probes look periodic by chance. */
    uint32_t quiet = search->effort->prunes ? PERIOD_PROBES : 0;

    for (uint32_t lag = 2; first_look > quiet && lag <= lag_max; lag++) {
        if (weigh_lag(sequence, lag, lag_max, &rough) <
            first_look - first_look / 16) {
            uint32_t bits = weigh_lag(sequence, lag, lag_max, &fine);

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
