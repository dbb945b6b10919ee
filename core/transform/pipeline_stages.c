/*
 * pipeline_stages.c: the stages that reorder, thin out and renumber values.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 */
#include "pipeline.h"

#include "tokens.h"
#include "value_scans.h"

#include <string.h>

#define PROBE_COUNT 32

/* ---- order --------------------------------------------------------------- */

int qres_stage_key(struct passage *passage) {
    struct step_search *search = passage->search;
    struct candidate *candidate = &passage->candidate;
    const struct sequence *sequence = &passage->sequence;
    const struct key_order *order;
    struct sequence *child;

    if (!qres_detect_key(search, sequence, candidate)) {
        return 0;
    }
    order = qres_frame_order(&search->frame, sequence, &candidate->step);
    if (order == NULL) {
        qres_split_series(search, sequence, candidate);
        return 1;
    }
    child = qres_passage_reuse(passage);
    child->rows = order->rows;
    for (size_t i = 0, count = child->count; i < count; i++) {
        child->values[i] = search->input->page.cells[order->rows[i]];
    }
    qres_sequence_from_cells(child);
    return 1;
}

/* Whether the children of a whole sequence are estimated to save a share. */
static int children_save(struct passage *passage, unsigned share) {
    const struct candidate *candidate = &passage->candidate;
    uint32_t before = qres_passage_bits(passage);
    uint32_t bits = 0;

    for (unsigned i = 0; i < candidate->child_count; i++) {
        bits += 32 + qres_estimate_bits(passage->search->frame.scratch,
                                        &candidate->children[i]);
    }
    return bits != 0 && bits < before - before / share;
}

int qres_stage_period(struct passage *passage) {
    struct candidate *candidate = &passage->candidate;

    if (!qres_detect_period(passage->search, &passage->sequence, candidate)) {
        return 0;
    }
    candidate->step.parameters[0] = 1;
    qres_split_series(passage->search, &passage->sequence, candidate);
    return children_save(passage, 12);
}

/* ---- repetition ---------------------------------------------------------- */

static struct sequence *add_list(struct passage *passage, size_t count) {
    static const struct operands none;
    struct sequence *list = qres_child_add(
        passage->search, &passage->candidate, &passage->sequence, count, 0);

    list->operands = &none;
    return list;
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
    int64_t *gaps = add_list(passage, count)->values;
    int64_t *lengths = add_list(passage, count)->values;
    struct sequence *child = qres_passage_reuse(passage);
    int64_t *values = child->values;
    size_t kept = 0;

    for (size_t i = 0, end = 0; i < count; i++) {
        size_t at = edges[2 * i];

        gaps[i] = (int64_t)(at - end);
        end = 2 * i + 1 < edge_count ? edges[2 * i + 1] : total;
        lengths[i] = (int64_t)(end - at);
        for (; at < end; at++, kept++) {
            values[kept] = values[at];
            rows[kept] = sequence->rows[at];
        }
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

/* Returns the most frequent of a few values, and sets its share in Q8. */
static int64_t find_usual(const struct sequence *sequence, uint32_t *share) {
    int64_t probes[PROBE_COUNT / 2];
    int64_t usual = 0;
    size_t most = 0;

    for (size_t i = 0; i < PROBE_COUNT / 2; i++) {
        size_t equal = 1;

        probes[i] = sequence->values[spread_index(i + 1, sequence->count)];
        for (size_t j = 0; j < i; j++) {
            equal += probes[j] == probes[i];
        }
        usual = equal > most ? probes[i] : usual;
        most = equal > most ? equal : most;
    }
    *share = most < 2 ? 0
                      : (uint32_t)(256 *
                                   qres_scan_equal(sequence->values,
                                                   sequence->count, usual) /
                                   sequence->count);
    return usual;
}

int qres_stage_usual(struct passage *passage) {
    uint32_t share;
    int64_t usual = find_usual(&passage->sequence, &share);

    return share >= 216 && split_sparse(passage, usual);
}

static int split_runs(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    size_t total = sequence->count;
    uint16_t *rows =
        SCRATCH_ARRAY(&passage->search->frame.scratch, uint16_t, total);
    size_t count = qres_scan_runs(sequence->values, total, total, rows);
    int64_t *lengths = add_list(passage, count)->values;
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

int qres_stage_runs(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    const struct sequence *sample = passage->candidate.sample;

    return qres_scan_leaps(sample->values, sample->count, 0) <
               sample->count * 3 / 4 &&
           qres_scan_leaps(sequence->values, sequence->count, 0) <
               sequence->count * 64 / 256 &&
           split_runs(passage);
}

/* Equal neighbours among large steps are held values, not chance. */
int qres_stage_held(struct passage *passage) {
    const struct sequence *sample = passage->candidate.sample;
    const struct sequence *sequence = &passage->sequence;
    size_t changes = qres_scan_leaps(sample->values, sample->count, 0);

    return changes < sample->count - sample->count / 32 &&
           qres_scan_step_bits(sample->values, sample->count) >
               6 * changes &&
           qres_scan_leaps(sequence->values, sequence->count, 0) <
               sequence->count * 220 / 256 &&
           split_runs(passage);
}

/* Looks for repeats in a window only. */
int qres_stage_matches(struct passage *passage) {
    struct candidate *candidate = &passage->candidate;
    struct scratch saved = passage->search->frame.scratch;
    struct sequence window = passage->sequence;
    uint32_t bits = qres_passage_bits(passage);

    if (window.count < 256 || bits < window.count * 4 / 8) {
        return 0;
    }
    if (window.count > 4096) {
        window.values += (window.count - 4096) / 2;
        window.count = 4096;
    }
    candidate->stake =
        (size_t)((uint64_t)bits / 8 * window.count / passage->sequence.count);
    if (!qres_detect_matches(passage->search, &window, candidate)) {
        return 0;
    }
    passage->search->frame.scratch = saved;
    qres_split_matches(passage->search, &passage->sequence, candidate);
    return children_save(passage, 16);
}

/* ---- dictionaries -------------------------------------------------------- */

/*
 * Estimates the number of distinct values from those that a sample has once
 * and twice (Chao, Scandinavian Journal of Statistics 11, 1984).
 */
static size_t estimate_distinct(const struct passage *passage) {
    enum { SLOT_BITS = 13 };
    const struct sequence *sequence = &passage->sequence;
    size_t count = sequence->count < 2048 ? sequence->count / 8 + 8 : sequence->count < 16384 ? 256 : 512;
    uint8_t *uses = passage->search->frame.page_work;
    size_t reached[4] = {0}; /* values that were seen more often than this */

    memset(uses, 0, 1 << SLOT_BITS);
    for (size_t i = 0; i < count; i++) {
        int64_t value = sequence->values[spread_index(i, sequence->count)];
        uint8_t *slot = &uses[hash_value((uint64_t)value) >> (32 - SLOT_BITS)];

        reached[*slot]++;
        *slot = (uint8_t)(*slot + (*slot < 3));
    }
    {
        size_t chance = reached[0] * reached[0] >> (SLOT_BITS + 1);
        size_t once = reached[0] - reached[1];
        size_t twice = reached[1] - reached[2];

        twice = twice > chance ? twice - chance : 0;
        return reached[0] + once * once / (2 * twice + 1);
    }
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

/* Sorted entries usually have further structure. */
static uint32_t weigh_entries(const struct passage *passage) {
    return 64 + qres_estimate_bits(passage->search->frame.scratch,
                                   &passage->candidate.children[0]) *
                    4 / 8;
}

int qres_stage_dictionary(struct passage *passage) {
    uint32_t bits;

    if (has_unit_steps(passage->candidate.sample) ||
        estimate_distinct(passage) > passage->sequence.count / 3 ||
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
    struct scratch scratch = passage->search->frame.scratch;
    size_t count = sequence->count < 512 ? sequence->count : 512;
    int64_t *probes = SCRATCH_ARRAY(&scratch, int64_t, count);

    for (size_t i = 0; i < count; i++) {
        probes[i] = sequence->values[count < 512 ? i : spread_index(i, sequence->count)];
    }
    return qres_tokens_estimate(probes, count, sequence->count,
                                passage->search->frame.page_work);
}

/* A token for each of a few scattered values. */
int qres_stage_peaks(struct passage *passage) {
    const struct sequence *sequence = &passage->sequence;
    const struct sequence *sample = passage->candidate.sample;
    uint32_t bits;

    if (sequence->count < 64 ||
        qres_scan_leaps(sample->values, sample->count, 16) < sample->count / 16 ||
        estimate_distinct(passage) > (qres_scan_leaps(sample->values, sample->count, 1 << 16) > sample->count / 2 ? sequence->count / 2 : sequence->count / 4 < 400 ? sequence->count / 4 : 400) ||
        !split_dictionary(passage)) {
        return 0;
    }
    bits = weigh_leaf(passage, sequence);
    return weigh_entries(passage) * 2 +
               weigh_leaf(passage, &passage->candidate.children[1]) <
           bits - bits / 32;
}

/* ---- numbers ------------------------------------------------------------- */

int qres_stage_decimal(struct passage *passage) {
    struct candidate *candidate = &passage->candidate;

    if (!qres_detect_decimal(passage->search, &passage->sequence, candidate) ||
        candidate->hints[1] == 0) {
        return 0;
    }
    qres_split_decimal(passage->search, &passage->sequence, candidate);
    return 1;
}

/* Floats that are only near decimals need a correction in many rows. */
int qres_stage_near_decimal(struct passage *passage) {
    return qres_detect_decimal(passage->search, &passage->sequence,
                               &passage->candidate) &&
           qres_passage_try(passage, qres_split_decimal, 32);
}

/* Values that the sample's divisor does not fit get a correction. */
int qres_stage_divisor(struct passage *passage) {
    const struct sequence *sample = passage->candidate.sample;
    uint64_t divisor = 0;
    size_t probes = 0;

    for (size_t i = 1; i < sample->count && divisor != 1 && probes < 64; i++) {
        uint64_t step =
            qres_abs64(qres_sub64_wrap(sample->values[i], sample->values[i - 1]));

        if (step != 0) {
            divisor = step == divisor ? step : qres_gcd64(step, divisor);
            i += sample->count / 64;
            probes++;
        }
    }
    if (qres_int64(divisor) < 2 || probes < 8) {
        return 0;
    }
    passage->candidate.step.parameters[0] = qres_int64(divisor);
    qres_split_divide(passage->search, &passage->sequence, &passage->candidate);
    return 1;
}

static int is_costly(struct passage *passage, unsigned bits_per_value) {
    return passage->sequence.count >= 64 &&
           qres_passage_bits(passage) > bits_per_value * passage->sequence.count;
}

int qres_stage_remainders(struct passage *passage) {
    return is_costly(passage, 12) &&
           qres_detect_remainders(passage->search, &passage->sequence,
                                  &passage->candidate) &&
           qres_passage_try(passage, qres_split_divide, 3);
}

/* Float32 values in longer numbers, or numbers with few significant digits. */
int qres_stage_narrow(struct passage *passage) {
    struct step_search *search = passage->search;
    struct candidate *candidate = &passage->candidate;

    if (!is_costly(passage, 8)) {
        return 0;
    }
    if (qres_detect_float32(search, &passage->sequence, candidate) &&
        qres_passage_try(passage, qres_split_grid, 32)) {
        return 1;
    }
    memset(candidate->step.parameters, 0, sizeof candidate->step.parameters);
    candidate->child_count = 0;
    return qres_detect_digits(search, &passage->sequence, candidate) &&
           qres_passage_try(passage, qres_split_grid, 32);
}

int qres_stage_grid(struct passage *passage) {
    return is_costly(passage, 4) &&
           qres_detect_grid(passage->search, &passage->sequence,
                            &passage->candidate) &&
           qres_passage_try(passage, qres_split_grid, 16);
}

int qres_stage_formula(struct passage *passage) {
    return passage->search->input->plan.terms[0] != 0 &&
           qres_detect_formula(passage->search, &passage->sequence,
                               &passage->candidate) &&
           qres_passage_try(passage, qres_split_formula, 8);
}

int qres_stage_exact_formula(struct passage *passage) {
    return passage->search->input->plan.terms[0] != 0 && passage->sequence.format != NUMBER_INTEGER &&
           qres_detect_formula(passage->search, &passage->sequence,
                               &passage->candidate) &&
           qres_passage_try(passage, qres_split_formula, 0);
}

int qres_stage_wrap(struct passage *passage) {
    if (!qres_detect_wrap(passage->search, &passage->sequence,
                          &passage->candidate)) {
        return 0;
    }
    qres_split_wrap(passage->search, &passage->sequence, &passage->candidate);
    return children_save(passage, 32);
}
