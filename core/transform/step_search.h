/*
 * step_search.h: the interface between the search and its transforms.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_STEP_SEARCH_H
#define QRES_STEP_SEARCH_H

#include "sequence.h"

#include "internal/transform_search.h"

#define PERIOD_MAX   128 /* rows, of the periods that are sought */
#define CHILDREN_MAX 24
#define WINDOW_SIZE  64   /* consecutive values in a sample */
#define SAMPLE_MAX   1024 /* values */

/* Scratch memory that a transform may use for a sequence. */
#define TRANSFORM_SCRATCH_SIZE(count) ((size_t)(count)*40 + 65536)

/* Q8: the optimistic size of a page leaf, relative to its estimate. */
#define PAGE_RATIO_LOW 192

struct step_search {
    struct page_frame frame;
    const struct qres_transform_input *input;
    const struct effort *effort;
    uint8_t *end;        /* of the output buffer */
    int64_t budget;      /* values that may still be split */
    uint32_t price;      /* bytes per 2^20 units of decoding cost */
    uint32_t page_ratio; /* Q8: actual size of the rival page / its estimate */
};

/* A step that is being considered, and the sequences that it would store. */
struct candidate {
    struct tree_step step;
    struct sequence children[CHILDREN_MAX];
    const struct sequence *sample; /* windows of the sequence */
    int64_t *distinct;     /* NULL, or room to keep its distinct values */
    size_t distinct_count; /* 0: they are not known yet */
    size_t stake; /* bytes that the sequence is expected to take otherwise */
    int64_t hints[2]; /* from detect to split */
    soft_float scale; /* likewise, for grids */
    soft_float offset;
    unsigned child_count;
    unsigned operands; /* bits of the references that the step reads */
    unsigned flags;    /* those of the transform; detect may change them */
};

enum transform_flag {
    TRANSFORM_WHOLE = 1,   /* a sample does not show its gain */
    TRANSFORM_ALWAYS = 2,  /* no estimate does: it is encoded to find out */
    TRANSFORM_CERTAIN = 4, /* it cannot lose: no alternative is tried */
    TRANSFORM_RIVAL = 8,   /* page leaves get most of its gain by themselves */
    TRANSFORM_SCREEN = 16, /* it can start a search that is not thorough */
    TRANSFORM_ENABLER = 32 /* it prepares later steps: it must only not lose */
};

/* Sets the parameters of a step. Returns 0, quickly, if it does not apply. */
typedef int transform_detect(struct step_search *search,
                             const struct sequence *sequence,
                             struct candidate *candidate);

/* Adds the children for a sequence, or for its sample unless the transform is
 * TRANSFORM_WHOLE. Adds none if the step turns out not to apply. */
typedef void transform_split(struct step_search *search,
                             const struct sequence *sequence,
                             struct candidate *candidate);

/* split_series.c */
transform_detect qres_detect_nulls, qres_detect_outliers, qres_detect_key,
    qres_detect_keyed_series, qres_detect_idle, qres_detect_period;
transform_split qres_split_partition, qres_split_series;

/* split_numbers.c */
transform_detect qres_detect_decimal, qres_detect_multiples,
    qres_detect_remainders, qres_detect_wrap, qres_detect_delta;
transform_split qres_split_decimal, qres_split_divide, qres_split_wrap,
    qres_split_delta;

/* split_grid.c */
transform_detect qres_detect_grid, qres_detect_float32, qres_detect_digits;
transform_split qres_split_grid;

/* split_formula.c */
transform_detect qres_detect_formula, qres_detect_sum;
transform_split qres_split_formula;

/* split_repeats.c */
transform_detect qres_detect_dictionary, qres_detect_float_dictionary,
    qres_detect_skew, qres_detect_runs, qres_detect_matches;
transform_split qres_split_dictionary, qres_split_folded, qres_split_runs,
    qres_split_matches;

/* ---- step_search.c ------------------------------------------------------- */

/* Prepares a search at the start of input->context.work. The root has memory
 * but no values yet. QRES_E_ARG: a signal or an operand is missing. */
int qres_search_begin(const struct qres_transform_input *input,
                      const struct effort *effort);

/* Adds a child of `count` integers with the parent's rows and operands. It is
 * main if the parent is and `is_main` is set. */
struct sequence *qres_child_add(struct step_search *search,
                                struct candidate *candidate,
                                const struct sequence *parent, size_t count,
                                int is_main);

/* The bytes that a decoding cost counts as; at most more than any page has. */
static inline size_t price_cost(const struct step_search *search,
                                uint64_t cost) {
    uint64_t price = cost * search->price >> 20;

    return price < 1 << 24 ? (size_t)price : 1 << 24;
}

static inline int is_skipped(const struct step_search *search, unsigned kind) {
    return search->input->skipped_steps >> kind & 1;
}

static inline int has_column_operands(const struct step_search *search,
                                      const struct sequence *sequence) {
    return sequence->operands == &search->frame.operands;
}

/* ---- step_leaves.c ------------------------------------------------------- */

/* The cheapest encoding of a sequence so far. Trials are written after it. */
struct encoding {
    uint8_t *bytes;
    size_t size;     /* 0: there is none yet */
    size_t cost;     /* size plus a price for decoding time; else the limit */
    size_t estimate; /* the sum of the estimates of its leaves */
    unsigned step_count;
    unsigned operands;
};

/* Starts a trial with a step's header. Returns 0 if it cannot beat `best`. */
int qres_trial_begin(const struct step_search *search,
                     const struct encoding *best, const struct tree_step *step,
                     struct encoding *trial);
void qres_trial_keep(struct encoding *best, const struct encoding *trial);

/* Tries the entropy coders. `estimate` is from qres_estimate_bits, in bytes. */
void qres_leaves_try(struct step_search *search,
                     const struct sequence *sequence, size_t estimate,
                     struct encoding *best);

/* Writes the head and the parameters of a step. */
void qres_step_put(const struct tree_step *step, unsigned kind_bits,
                   struct qres_writer *out);

/* ---- size_estimate.c ----------------------------------------------------- */

/* log2(x) in Q8 for x > 0, within 0.01. */
static inline uint32_t log2_q8(uint64_t x) {
    unsigned zeros = qres_clz64(x);
    uint32_t fraction = (uint32_t)(x << zeros >> 55) & 255;

    return ((63 - zeros) << 8) + fraction +
           (fraction * (256 - fraction) * 89 >> 16);
}

/* Irregular indexes that cover `count` evenly, so that no period misleads. */
static inline size_t spread_index(size_t probe, size_t count) {
    return (probe * 40503u & 0xffff) * count >> 16;
}

/* A rough code length in bits for the difference a - b. */
static inline unsigned difference_bits(int64_t a, int64_t b) {
    return qres_bit_length64(qres_abs64(qres_sub64_wrap(a, b)) | 1) +
           3 * (unsigned)(a != b) - 1;
}

/* Returns evenly spread windows of a sequence, or a short one itself. */
const struct sequence *qres_sample_take(struct scratch *scratch,
                                        const struct sequence *sequence);

/* Fills only those windows of a sequence from `cells`. Returns 0 at a `null`.
 */
int qres_sample_copy(const int64_t *cells, int64_t null,
                     const struct sequence *sequence);

/* Returns the distinct values of the sample in ascending order. */
int64_t *qres_sample_distinct(struct scratch *scratch,
                              struct candidate *candidate, size_t *count);

/* Estimates the bits that a predictive coder needs. */
uint32_t qres_estimate_bits(struct scratch scratch,
                            const struct sequence *sequence);

/* The same with only the previous value as the predictor. */
uint32_t qres_estimate_step_bits(struct scratch scratch,
                                 const struct sequence *sequence);

/* Replaces cells by the integers that a page of `column` would predict, and
 * nulls and escapes by their predecessor. Returns the bits that they add. */
uint32_t qres_estimate_integers(const struct qres_column *column,
                                int64_t *cells, size_t count);

/* ---- symbol_estimate.c --------------------------------------------------- */

#define SYMBOL_COUNT_MIN 32

/* Estimates the size of a symbol leaf with the width and contexts of `step`,
 * relative to qres_estimate_step_bits, in Q8. */
uint32_t qres_estimate_symbols(struct scratch scratch,
                               const struct sequence *sequence,
                               const struct tree_step *step);

/* ---- formula_fit.c ------------------------------------------------------- */

/* Finds coefficients for a formula's terms, of which the first must be the
 * constant, and drops terms that do not help. Skips outliers. Returns the bits
 * per value that it saves over the previous value, in Q8. */
int32_t qres_formula_fit(struct scratch scratch, struct formula *formula,
                         const struct sequence *sample);

/* Stores the terms in a step, and returns the operands that they use. */
unsigned qres_formula_store(const struct formula *formula,
                            struct tree_step *step);

#endif
