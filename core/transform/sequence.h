/*
 * sequence.h: sequences and steps, as the encoder and the decoder share them.
 *
 * Module: transform. Spec: spec/transforms.md 1 and 2.
 */
#ifndef QRES_SEQUENCE_H
#define QRES_SEQUENCE_H

#include "internal/pipeline.h"
#include "soft_float.h"

#include <string.h>

/* Limits of the format. */
#define STEP_DEPTH_MAX           10
#define STEP_COUNT_MAX           255
#define FORMULA_TERMS_MAX        8
#define STEP_PARAMETERS_MAX      (1 + 3 * FORMULA_TERMS_MAX)
#define COEFFICIENT_EXPONENT_MAX 8191
#define MATCH_SHARE              4 /* values per match, at least */
#define FILTER_TAPS              3
#define FILTER_BITS              12 /* of the fraction of a weight */
#define TREE_KIND_BITS           4  /* of a step's head in a transformed page */
#define PIPELINE_KIND_BITS       5  /* likewise in a pipeline page */

#define HASH_MULTIPLIER 0x9e3779b97f4a7c15u /* 2^64 / golden ratio */

static inline uint32_t hash_value(uint64_t value) {
    return (uint32_t)((value ^ value >> 32) * HASH_MULTIPLIER >> 32);
}

/* The sort key for two operands. Rows with an equal `first` stay together. */
static inline int64_t combine_keys(int64_t first, int64_t second) {
    return qres_int64(((uint64_t)hash_value((uint64_t)first) << 32) +
                      (uint64_t)second);
}

/* A stack allocator: copying it and restoring the copy frees memory. */
struct scratch {
    uint8_t *next;
    uint8_t *end;
};

static inline int scratch_has(struct scratch scratch, size_t size) {
    return size <= (size_t)(scratch.end - scratch.next);
}

/* The caller has ensured that there is space. */
static inline void *scratch_take(struct scratch *scratch, size_t size) {
    uint8_t *taken = scratch->next;

    size = (size + 7) & ~(size_t)7;
    QRES_ASSERT(size <= (size_t)(scratch->end - taken));
    scratch->next += size;
    return taken;
}

#define SCRATCH_ARRAY(scratch, type, count)                                    \
    ((type *)scratch_take(scratch, sizeof(type) * (count)))

/* The cells of other columns, or of a sibling sequence. */
struct operands {
    const int64_t *cells[QRES_REFERENCES_MAX]; /* NULL: not available */
    uint8_t formats[QRES_REFERENCES_MAX];      /* enum number_format */
};

struct sequence {
    int64_t *values;      /* [count] ordinals */
    const uint16_t *rows; /* [count] where each value's operands are */
    const struct operands *operands;
    uint32_t count;
    uint8_t format; /* enum number_format */
    uint8_t depth;
    uint8_t is_main; /* decoder: the page's signal comes from it or below it */
    uint8_t wants_cells; /* decoder: it is restored as cells, not ordinals */
    uint8_t places;      /* encoder: decimal places that the values stand for */
    uint8_t is_derived;  /* encoder: a new quantity, not the parent's values */
    uint8_t derivations; /* encoder: derived sequences down to this one */
};

struct tree_step {
    int64_t parameters[STEP_PARAMETERS_MAX];
    unsigned kind; /* enum qres_transform */
};

/* What all steps of a page use. */
struct page_frame {
    struct scratch scratch;
    struct operands operands;
    struct sequence root;
    struct qres_column leaf; /* of the page leaf at hand */
    const struct qres_column *column;
    const struct qres_page_links *links;
    void *page_work;
    struct key_order *order; /* shared by the row group; or NULL */
    /* The signals' running sums, which each series would compute again. */
    uint16_t *totals;     /* [references][root.count]; or NULL */
    unsigned total_count; /* of the signals that are summed there */
};

static inline unsigned number_format_of(unsigned type) {
    return type == QRES_TYPE_F32   ? NUMBER_FLOAT32
           : type == QRES_TYPE_F64 ? NUMBER_FLOAT64
                                   : NUMBER_INTEGER;
}

/* The cells of operand `number`, counting from 1; NULL if there is none. */
static inline const int64_t *operand_cells(const struct sequence *sequence,
                                           int64_t number) {
    return number >= 1 && number <= QRES_REFERENCES_MAX
               ? sequence->operands->cells[number - 1]
               : NULL;
}

static inline int operand_is_null(unsigned format, int64_t cell) {
    return cell == (format == NUMBER_FLOAT32   ? 0x7fc00000
                    : format == NUMBER_FLOAT64 ? 0x7ff8000000000000
                                               : INT64_MIN);
}

/* Like memmove. Most stretches of a sparse step are long, or a single item. */
static inline void move_items(void *to, const void *from, size_t count,
                              size_t size) {
    if (count == 1) {
        memmove(to, from, size);
    } else {
        memmove(to, from, count * size);
    }
}

/* The prediction of a filter step from the last differences, newest first. */
static inline int64_t filter_predict(const int64_t *weights,
                                     const uint64_t *differences) {
    uint64_t sum = 1 << (FILTER_BITS - 1);

    for (size_t j = FILTER_TAPS; j-- != 0;) {
        sum += (uint64_t)weights[j] * differences[j];
    }
    return qres_asr64(qres_int64(sum), FILTER_BITS);
}

/* ---- sequence.c ---------------------------------------------------------- */

/* Completes a frame that has its scratch memory, column and links. The root has
 * no values yet. QRES_E_ARG: a signal or one of the `operands` is missing. */
int qres_frame_init(struct page_frame *frame,
                    const struct qres_transform_context *context,
                    unsigned operands, size_t count);

/* Sets frame->leaf and `links` for a page leaf that uses the first
 * `signal_count` references. */
void qres_frame_leaf(struct page_frame *frame, const struct sequence *sequence,
                     unsigned signal_count, struct qres_page_links *links);

/* Makes the cells of `sibling` the only operand of `sequence`. */
void qres_frame_sibling(struct page_frame *frame, struct sequence *sequence,
                        const struct sequence *sibling);

/* Returns the indexes of `keys` in ascending order; ties keep their order. */
uint16_t *qres_sequence_sort(struct scratch *scratch, const int64_t *keys,
                             size_t count);

/* Returns the order of all rows by a key, which is computed once for the row
 * group and may overwrite the values. Returns NULL if a step and its sequence
 * need another order. */
const struct key_order *qres_frame_order(const struct page_frame *frame,
                                         const struct sequence *sequence,
                                         const struct tree_step *step);

/* The first place in such an order, after `start`, that has another key. */
uint32_t qres_sequence_key_end(const int64_t *keys, const uint16_t *order,
                               uint32_t start, uint32_t end);

/* Computes the sort keys of a valid key or period step. */
void qres_sequence_keys(const struct sequence *sequence,
                        const struct tree_step *step, int64_t *keys);

void qres_sequence_to_cells(const struct sequence *sequence);
void qres_sequence_from_cells(const struct sequence *sequence);

/* Sets the values to the ordinals of `cells`, which may be the values. */
void qres_sequence_load(const struct sequence *sequence, const int64_t *cells);

/* Replaces each integer k by the ordinal of the float k / 10^places, or by
 * its cell if the sequence wants that. */
void qres_sequence_from_decimals(const struct sequence *sequence,
                                 unsigned places);

/* ---- step_cost.c --------------------------------------------------------- */

#define DECISION_COST 80 /* of the symbol coder */

/* The cost of a step without its children, page or decisions. */
uint32_t qres_step_cost(unsigned kind, const struct sequence *sequence);

/* ---- formula.c ----------------------------------------------------------- */

/* How a factor uses its operand. */
enum factor_view {
    FACTOR_VALUE,
    FACTOR_RECIPROCAL,
    FACTOR_DIFFERENCE, /* minus the previous value */
    FACTOR_PAIR_SUM    /* plus the previous value: the trapezoidal rule */
};

#define FACTOR_BITS           5
#define FACTOR(operand, view) ((unsigned)(operand) | (unsigned)(view) << 3)
#define TERM(first, second)   ((uint16_t)((first) | (second) << FACTOR_BITS))

struct formula {
    soft_float coefficients[FORMULA_TERMS_MAX];
    uint16_t terms[FORMULA_TERMS_MAX]; /* 0: the constant */
    uint8_t term_count;
    uint8_t is_integral;
};

/* Whether the operands of a term are available. */
int qres_term_is_valid(int64_t term, const struct sequence *sequence);

/* Reads the terms of a grid or formula step. QRES_E_DATA: invalid. */
int qres_formula_parse(struct formula *formula, const struct tree_step *step,
                       const struct sequence *sequence);

/* Multiplies `*product` by the factors of a term at values[index]. */
void qres_formula_scale(soft_float *product, unsigned term,
                        const struct sequence *sequence, size_t index);

/* Returns the predicted ordinal. An integral reads values[index - 1]. */
int64_t qres_formula_predict(const struct formula *formula,
                             const struct sequence *sequence, size_t index);

#define FORMULA_WORK_SIZE 65536

/* Adds its prediction to each value, in order. `work` has FORMULA_WORK_SIZE
 * bytes. */
void qres_formula_restore(const struct formula *formula,
                          const struct sequence *sequence, void *work);

/* The reverse: stores each value minus its prediction. */
void qres_formula_subtract(const struct formula *formula,
                           const struct sequence *sequence, void *work,
                           int64_t *corrections);

/* Returns the predictions of the FORMULA_TILE values from `first`, in `work`,
 * or NULL if vectors do not help. Those near a tie are UNDECIDED, and those of
 * an integral lack the previous value. Defined only with SCAN_SIMD. */
const int64_t *qres_formula_tile(const struct formula *formula,
                                 const struct sequence *sequence, size_t first,
                                 void *work);

/* ---- symbol_coder.c ------------------------------------------------------ */

enum symbol_parameter {
    SYMBOL_SIZE,
    SYMBOL_ORIGIN,    /* the value before the first; with a width, the least */
    SYMBOL_WIDTH,     /* bits of a value; 0: differences are coded */
    SYMBOL_PRECISION, /* modelled bits below the leading one of a difference */
    SYMBOL_LENGTH,    /* the typical number of bits below it */
    SYMBOL_CONTEXTS   /* QRES_CONTEXTS_MAX operands */
};

#define SYMBOL_WIDTH_MAX 16

/* Prepares to encode to `out` or, if that is NULL, to decode from `in`. `work`
 * has QRES_DIRECT_WORK_SIZE bytes. */
void qres_symbols_begin(const struct sequence *sequence,
                        const struct tree_step *step, void *work,
                        struct qres_range_encoder *out,
                        struct qres_range_decoder *in);

/* Codes the next values. Returns the number of binary decisions so far. */
size_t qres_symbols_code(void *work, size_t start, size_t end);

/* Shared by the scalar and the vector evaluation of formulas. */
#define FORMULA_TILE 128 /* rows */
#define UNDECIDED    INT64_MIN
#define INTEGRAL_MAX ((uint64_t)1 << 38)

#endif
