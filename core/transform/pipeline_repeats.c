/*
 * pipeline_repeats.c: the stages that remove repetition.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 */
#include "pipeline_stages.h"

#include "tokens.h"
#include "value_scans.h"

#include <string.h>

#define PROBE_COUNT 32
#define CHILD_BITS  32 /* about, of a header */

/* Shares of the values, in Q8. */
#define USUAL_SHARE_MIN  216 /* that equal the usual one */
#define RUNS_CHANGES_END 64  /* that change, where runs always pay */
#define HELD_CHANGES_END 220 /* likewise, where the steps are large */
#define HELD_STEP_BITS   6   /* which means more than these bits */

/* Values in which repeats are sought: a quarter, within these limits. */
#define MATCH_COUNT_MIN  256
#define MATCH_WINDOW_MIN 1536
#define MATCH_WINDOW_MAX 4096

#define OUTLIER_SPAN_MIN 32
#define PEAKS_COUNT_MAX  400 /* entries, unless the values are large */

/* Whether the children of a whole sequence are estimated to save a share. */
static int children_save(const struct passage *passage, uint32_t before,
                         unsigned share) {
    const struct candidate *candidate = &passage->candidate;
    uint32_t bits = 0;

    for (unsigned i = 0; i < candidate->child_count; i++) {
        bits += CHILD_BITS + qres_estimate_bits(passage->search->frame.scratch,
                                                &candidate->children[i]);
    }
    return bits != 0 && bits < before - before / share;
}

/* ---- cycles, runs and stretches ------------------------------------------ */

/* A step has two keys at most, and the first two are already in order. */
int qres_stage_more_keys(struct passage *passage) {
    const uint8_t *keys = passage->search->input->plan.contexts;
    struct candidate *candidate = &passage->candidate;

    if (keys[0] == 0) {
        return 0;
    }
    candidate->step.parameters[0] = 1;
    candidate->step.parameters[1] = keys[0];
    candidate->step.parameters[2] = keys[1];
    candidate->operands = (1u << keys[0] | 1u << keys[1]) >> 1;
    qres_split_series(passage->search, &passage->sequence, candidate);
    return 1;
}

/*
 * Dropouts such as -9999, or a second state, show as steps across the range,
 * beyond those between the windows of a sample. They lie past the widest gap
 * between the values, or they are the least value.
 */
int qres_stage_outliers(struct passage *passage) {
    struct candidate *candidate = &passage->candidate;
    const int64_t *values = candidate->sample->values;
    size_t count = candidate->sample->count;
    value_bounds bounds = qres_scan_bounds(values, count);
    size_t large = qres_scan_leaps(values, count, bounds.span / 4);

    if (bounds.span < OUTLIER_SPAN_MIN || large <= 2 + count / WINDOW_SIZE ||
        2 * large < qres_scan_leaps(values, count, bounds.span / 32)) {
        return 0;
    }
    if (qres_detect_outliers(passage->search, &passage->sequence, candidate) &&
        qres_passage_try(passage, qres_split_partition, LEAVES_PARTITION)) {
        return 1;
    }
    candidate->child_count = 0;
    candidate->hints[0] = candidate->hints[1] = bounds.least;
    return 4 * qres_scan_equal(values, count, bounds.least) > large &&
           qres_passage_try(passage, qres_split_partition, LEAVES_PARTITION);
}

/* Series that alternate without a key. */
int qres_stage_period(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    struct candidate *candidate = &passage->candidate;
    size_t equal = 0;
    size_t near = 0; /* unequal, but much closer than the neighbour */
    size_t period;

    if (!qres_detect_period(passage->search, sequence, candidate)) {
        return 0;
    }
    period = (size_t)candidate->step.parameters[1];
    for (size_t i = 0; i < PROBE_COUNT; i++) {
        const int64_t *at =
            sequence->values + spread_index(i, sequence->count - period);
        uint64_t distance = qres_abs64(qres_sub64_wrap(at[0], at[period]));

        equal += distance == 0;
        near += distance != 0 &&
                distance < qres_abs64(qres_sub64_wrap(at[0], at[1])) / 2;
    }
    /* Matches copy a cycle of labels, also with gaps, and decode faster. */
    if (equal > PROBE_COUNT / 4 && 3 * near <= PROBE_COUNT - equal) {
        return 0;
    }
    candidate->step.parameters[0] = 1;
    qres_split_series(passage->search, sequence, candidate);
    return children_save(passage, qres_passage_bits(passage), 12);
}

/* Removes all occurrences of a value, which must not be the only one. */
static int split_sparse(struct passage *passage, int64_t usual) {
    const struct sequence *sequence = &passage->sequence;
    struct scratch *scratch = &passage->search->frame.scratch;
    size_t total = sequence->count;
    uint16_t *edges = SCRATCH_ARRAY(scratch, uint16_t, total);
    uint16_t *rows = SCRATCH_ARRAY(scratch, uint16_t, total);
    size_t edge_count = qres_scan_edges(sequence->values, total, usual, edges);
    size_t count = (edge_count + 1) / 2;
    int64_t *gaps = qres_passage_list(passage, count)->values;
    int64_t *lengths = qres_passage_list(passage, count)->values;
    struct sequence *child = qres_passage_reuse(passage);
    int64_t *values = child->values;
    size_t kept = 0;

    for (size_t i = 0, end = 0; i < count; i++) {
        size_t at = edges[2 * i];

        gaps[i] = (int64_t)(at - end);
        end = 2 * i + 1 < edge_count ? edges[2 * i + 1] : total;
        lengths[i] = (int64_t)(end - at);
        move_items(values + kept, values + at, end - at, sizeof *values);
        move_items(rows + kept, sequence->rows + at, end - at, sizeof *rows);
        kept += end - at;
    }
    child->rows = rows;
    child->count = (uint32_t)kept;
    passage->candidate.step.parameters[0] = (int64_t)count;
    passage->candidate.step.parameters[1] = usual;
    return 1;
}

int qres_stage_nulls(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    const struct qres_column *column = passage->search->frame.column;
    int64_t null = number_from_cell(
        sequence->format, qres_type_missing((enum qres_type)column->type));

    return qres_scan_contains(sequence->values, sequence->count, null) &&
           split_sparse(passage, null);
}

/* A few values suggest the usual one, and a count confirms it. */
int qres_stage_usual(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    int64_t usual = 0;
    size_t votes = 0;

    /* A majority vote (Boyer and Moore). */
    for (size_t i = 0; i < PROBE_COUNT; i++) {
        int64_t value = sequence->values[spread_index(i, sequence->count)];

        usual = votes == 0 ? value : usual;
        votes = value == usual ? votes + 1 : votes - 1;
    }
    return votes >= PROBE_COUNT / 4 &&
           256 * qres_scan_equal(sequence->values, sequence->count, usual) >=
               (size_t)USUAL_SHARE_MIN * sequence->count &&
           split_sparse(passage, usual);
}

static int split_runs(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    size_t total = sequence->count;
    uint16_t *rows =
        SCRATCH_ARRAY(&passage->search->frame.scratch, uint16_t, total);
    size_t count = qres_scan_runs(sequence->values, total, total, rows);
    int64_t *lengths = qres_passage_list(passage, count)->values;
    struct sequence *child = qres_passage_reuse(passage);

    for (size_t i = 0; i < count; i++) {
        size_t start = rows[i];

        lengths[i] = (int64_t)((i + 1 < count ? rows[i + 1] : total) - start);
        child->values[i] = child->values[start];
        rows[i] = sequence->rows[start];
    }
    child->rows = rows;
    child->count = (uint32_t)count;
    passage->candidate.step.parameters[0] = (int64_t)count;
    return 1;
}

/* The Q8 share of values that differ from their predecessor. The windows of a
 * sample are too few for that, as idle stretches are long. */
static size_t estimate_changes(const struct sequence *sequence) {
    return 256 * qres_pipeline_changes(sequence->values, sequence->count) /
           sequence->count;
}

int qres_stage_runs(struct passage *passage) {
    return estimate_changes(&passage->sequence) < RUNS_CHANGES_END &&
           split_runs(passage);
}

/* Equal neighbours among large steps are held values, not chance. */
int qres_stage_held(struct passage *passage) {
    const struct sequence *sample = passage->candidate.sample;

    return estimate_changes(&passage->sequence) < HELD_CHANGES_END &&
           qres_scan_step_bits(sample->values, sample->count) >
               HELD_STEP_BITS *
                   qres_scan_leaps(sample->values, sample->count, 0) &&
           split_runs(passage);
}

static void take_window(struct sequence *window) {
    uint32_t count = window->count / 4;

    count = count < MATCH_WINDOW_MIN ? MATCH_WINDOW_MIN : count;
    count = count < MATCH_WINDOW_MAX ? count : MATCH_WINDOW_MAX;
    if (window->count > count) {
        window->values += (window->count - count) / 2;
        window->count = count;
    }
}

static int matches_save(struct passage *passage,
                        const struct sequence *sequence) {
    struct step_search *search = passage->search;

    passage->candidate.child_count = 0;
    qres_split_matches(search, sequence, &passage->candidate);
    return children_save(
        passage, qres_estimate_bits(search->frame.scratch, sequence), 16);
}

/* Whether the last values occur earlier, as in a cycle beyond the window. */
static int has_repeated_end(const struct sequence *sequence) {
    enum { LENGTH = 32 };
    const int64_t *values = sequence->values;
    size_t last = sequence->count - LENGTH;
    size_t end = sequence->count - sequence->count / 8;

    if (qres_scan_leaps(values + last, LENGTH, 0) < LENGTH / 4) {
        return 0;
    }
    for (size_t i = 0; i < end; i++) {
        i += qres_scan_find(values + i, end - i, values[last]);
        if (i < end &&
            memcmp(values + i, values + last, LENGTH * sizeof *values) == 0) {
            return 1;
        }
    }
    return 0;
}

/* Matches are slow to find, so they must first pay in a window. */
int qres_stage_matches(struct passage *passage) {
    struct scratch saved = passage->search->frame.scratch;
    struct sequence window = passage->sequence;
    uint32_t count = passage->sequence.count;
    int is_cycle;

    if (count < MATCH_COUNT_MIN || qres_passage_bits(passage) < count / 2) {
        return 0;
    }
    is_cycle = has_repeated_end(&window);
    if (!is_cycle) {
        take_window(&window);
        is_cycle = has_repeated_end(&window);
    }
    passage->candidate.stake =
        (size_t)((uint64_t)passage->bits / 8 * window.count / count);
    /* The detector also sets the hints, but may overlook a short cycle. */
    if ((!qres_detect_matches(passage->search, &window, &passage->candidate) &&
         !is_cycle) ||
        (window.count < count / 2 && !matches_save(passage, &window))) {
        return 0;
    }
    passage->search->frame.scratch = saved;
    return matches_save(passage, &passage->sequence);
}

/* ---- dictionaries -------------------------------------------------------- */

/*
 * Estimates the number of distinct values from those that a sample has once
 * and twice (Chao, Scandinavian Journal of Statistics 11, 1984).
 */
static size_t estimate_distinct(const struct passage *passage) {
    enum { SLOT_BITS = 13 };
    const struct sequence *sequence = &passage->sequence;
    size_t count = sequence->count < 2048 ? sequence->count / 8 + 8 : 256;
    uint8_t *uses = passage->search->frame.page_work;
    size_t reached[4] = {0}; /* values that were seen more often than this */
    size_t chance;
    size_t once;
    size_t twice;

    count = sequence->count < 16384 ? count : 512;
    memset(uses, 0, 1 << SLOT_BITS);
    for (size_t i = 0; i < count; i++) {
        int64_t value = sequence->values[spread_index(i, sequence->count)];
        uint8_t *slot = &uses[hash_value((uint64_t)value) >> (32 - SLOT_BITS)];

        reached[*slot]++;
        *slot = (uint8_t)(*slot + (*slot < 3));
    }
    chance = reached[0] * reached[0] >> (SLOT_BITS + 1); /* equal hashes */
    once = reached[0] - reached[1];
    twice = reached[1] - reached[2];
    twice = twice > chance ? twice - chance : 0;
    return reached[0] + once * once / (2 * twice + 1);
}

/* Steps of 1 show that the values leave no gaps. */
static int has_unit_steps(const struct sequence *sample) {
    size_t moves = qres_scan_leaps(sample->values, sample->count, 0);

    return moves - qres_scan_leaps(sample->values, sample->count, 1) >
           moves / 16;
}

static int split_dictionary(struct passage *passage) {
    struct candidate *candidate = &passage->candidate;

    qres_split_dictionary(passage->search, &passage->sequence, candidate);
    return candidate->child_count != 0;
}

/* Sorted entries usually have further structure, so they count half. */
static uint32_t weigh_entries(const struct passage *passage) {
    return 2 * CHILD_BITS +
           qres_estimate_bits(passage->search->frame.scratch,
                              &passage->candidate.children[0]) /
               2;
}

/* Floats that are not exact decimals gain even if many are distinct, because
 * only the entries then need corrections. */
int qres_stage_dictionary(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    size_t sixteenths = sequence->format == NUMBER_INTEGER ? 3 : 10;
    uint32_t bits;

    if (has_unit_steps(passage->candidate.sample) ||
        estimate_distinct(passage) > sequence->count * sixteenths / 16 ||
        !split_dictionary(passage)) {
        return 0;
    }
    bits = qres_passage_bits(passage);
    return weigh_entries(passage) +
               qres_estimate_bits(passage->search->frame.scratch,
                                  &passage->candidate.children[1]) <
           bits - bits / 64;
}

static uint32_t weigh_leaf(const struct passage *passage,
                           const struct sequence *sequence) {
    enum { COUNT = 512 };
    void *work = passage->search->frame.page_work;
    struct scratch scratch = passage->search->frame.scratch;
    int64_t *probes = SCRATCH_ARRAY(&scratch, int64_t, COUNT);

    if (sequence->count <= COUNT) {
        return qres_tokens_estimate(sequence->values, sequence->count,
                                    sequence->count, work);
    }
    for (size_t i = 0; i < COUNT; i++) {
        probes[i] = sequence->values[spread_index(i, sequence->count)];
    }
    return qres_tokens_estimate(probes, COUNT, sequence->count, work);
}

/* The most entries with which a dictionary of residuals can pay. */
static size_t count_peaks_max(const struct passage *passage) {
    const struct sequence *sample = passage->candidate.sample;
    size_t count = passage->sequence.count;

    /* Small residuals have a token each anyway. */
    if (count < WINDOW_SIZE || qres_scan_leaps(sample->values, sample->count,
                                               16) < sample->count / 16) {
        return 0;
    }
    if (qres_scan_leaps(sample->values, sample->count, 1 << 16) >
        sample->count / 2) {
        return count / 2;
    }
    return count / 4 < PEAKS_COUNT_MAX ? count / 4 : PEAKS_COUNT_MAX;
}

/* A token for each of a few scattered residuals. */
int qres_stage_peaks(struct passage *passage) {
    size_t most = count_peaks_max(passage);
    uint32_t bits;

    if (most == 0 || estimate_distinct(passage) > most ||
        !split_dictionary(passage)) {
        return 0;
    }
    bits = weigh_leaf(passage, &passage->sequence);
    return 2 * weigh_entries(passage) +
               weigh_leaf(passage, &passage->candidate.children[1]) <
           bits - bits / 32;
}
