/*
 * qres/transform.h: pages that exploit the structure of a table.
 *
 * Module: transform (layer 5). Spec: spec/transforms.md.
 *
 * A transformed page is a tree of reversible steps. Each step splits a sequence
 * of integers into sequences that are cheaper to store, and the leaves are
 * entropy coded. Steps may read the cells of the columns that the page's column
 * refers to, which are called operands.
 *
 * Working memory belongs to the caller and is aligned to 8 bytes. Calls with
 * separate working memory may run concurrently.
 */
#ifndef QRES_TRANSFORM_H
#define QRES_TRANSFORM_H

#include "qres/codec.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The kinds of step in a transformed page. */
enum qres_transform {
    QRES_TRANSFORM_CONSTANT,   /* leaf: one value */
    QRES_TRANSFORM_PAGE,       /* leaf: a page of another method */
    QRES_TRANSFORM_SYMBOLS,    /* leaf: context mixing */
    QRES_TRANSFORM_PARTITION,  /* series selected by stored labels */
    QRES_TRANSFORM_KEY,        /* series selected by an operand */
    QRES_TRANSFORM_PERIOD,     /* series that alternate */
    QRES_TRANSFORM_DECIMAL,    /* floats as scaled integers */
    QRES_TRANSFORM_GRID,       /* a * k + b and corrections */
    QRES_TRANSFORM_FORMULA,    /* a formula of operands and corrections */
    QRES_TRANSFORM_DIVIDE,     /* quotients and remainders */
    QRES_TRANSFORM_DICTIONARY, /* distinct values and ranks */
    QRES_TRANSFORM_RUNS,       /* run lengths and values */
    QRES_TRANSFORM_MATCHES,    /* copies of earlier differences */
    QRES_TRANSFORM_DELTA,      /* differences */
    QRES_TRANSFORM_WRAP,       /* values modulo a range */
    /* The remaining kinds occur only in pipeline pages. */
    QRES_TRANSFORM_SPARSE, /* the stretches that differ from a usual value */
    QRES_TRANSFORM_FILTER, /* linear prediction of differences */
    QRES_TRANSFORM_CODES,  /* leaf: exponential-Golomb codes */
    QRES_TRANSFORM_TOKENS, /* leaf: tANS with contexts */
    QRES_TRANSFORM_COUNT
};

/* Worst-case working memory. A typical page touches a fifth of it. */
#define QRES_TRANSFORM_DECODE_SIZE(rows) ((size_t)(rows)*184 + 8192)
#define QRES_TRANSFORM_ENCODE_SIZE(rows) ((size_t)(rows)*256 + 393216)

/* The most rows of a row group with transformed pages. A decoder's working
 * memory for them then fits beside the cells, within QRES_CELLS_MAX. */
#define QRES_TRANSFORM_ROWS_MAX(columns)                                       \
    (QRES_CELLS_MAX / ((columns) + QRES_TRANSFORM_CELLS))
#define QRES_TRANSFORM_CELLS 23 /* per row */

/* The operands of a page, in the order of its column's references. */
struct qres_transform_context {
    const int64_t *cells[QRES_REFERENCES_MAX]; /* NULL if not required */
    uint8_t types[QRES_REFERENCES_MAX];        /* enum qres_type */
    void *page_work; /* [QRES_PAGE_WORK_SIZE_AT], for level 1 or higher */
    void *work;      /* [QRES_TRANSFORM_DECODE_SIZE] or [..._ENCODE_SIZE] */
};

/* ---- reading ------------------------------------------------------------- */

/* Returns 1 if a page consists of steps: a transformed or a pipeline page. */
static inline int qres_transform_has_steps(const uint8_t *page, size_t size) {
    return size > 1 && (page[0] == QRES_METHOD_TRANSFORMED ||
                        page[0] == QRES_METHOD_PIPELINE);
}

/* Returns the references whose cells a page of any method requires, as bits. */
static inline unsigned qres_transform_operands(const uint8_t *page,
                                               size_t size) {
    return qres_transform_has_steps(page, size) ? page[1] & 63u : 0;
}

/* Returns the level that wrote a page of steps; 0 for another method. */
static inline unsigned qres_transform_level(const uint8_t *page, size_t size) {
    if (!qres_transform_has_steps(page, size)) {
        return 0;
    }
    return page[0] == QRES_METHOD_PIPELINE && page[1] < 64
               ? (unsigned)QRES_LEVEL_STANDARD
               : page[1] / 64u;
}

/* Returns the bits 1 << enum qres_transform of a page's steps, without decoding
 * it, or 0 for a page of another method. Stops at a malformed step. */
QRES_API unsigned qres_transform_steps(const uint8_t *page, size_t size);

/* Returns the references whose signals a page of any method may read, as bits.
 * The other signals must not be NULL, but need not be decoded. */
QRES_API unsigned qres_transform_signals(const uint8_t *page, size_t size);

/* Decodes a page of any method. Fails like qres_page_decode_linked.
 * QRES_E_ARG: also if the cells of an operand are missing. */
QRES_MUST_CHECK QRES_API int
qres_transform_decode(const struct qres_page_output *output,
                      const struct qres_transform_context *context,
                      const uint8_t *page, size_t size);

/* Estimates the time to decode a page of `rows` that is not transformed and
 * reads so many `signals`. The unit is about a nanosecond at 2 GHz, but the
 * result is the same on every machine. It may change between releases. */
QRES_API uint64_t qres_transform_leaf_cost(const uint8_t *page, size_t rows,
                                           unsigned signals);

/*
 * Estimates the decoding time of the transformed page just decoded with
 * `context`, in the unit of qres_transform_leaf_cost.
 */
QRES_API uint64_t
qres_transform_cost(const struct qres_transform_context *context);

/* ---- writing ------------------------------------------------------------- */

#define QRES_CONTEXTS_MAX 3 /* operands that a plan uses as contexts */

/* The uses that a column's references are expected to have; zeroed: none.
 * Operands are numbered from 1, and 0 marks an unused entry. */
struct qres_transform_plan {
    uint8_t signal_count; /* the first references are linear predictors */
    uint8_t keys[2];      /* operands to sort by, most significant first */
    uint8_t contexts[QRES_CONTEXTS_MAX];
    uint8_t is_integral;  /* the formula predicts differences */
    uint8_t is_promising; /* search even if a sample shows no structure */
    uint16_t terms[2];    /* of the formula (spec/transforms.md 4.3) */
};

/* A row group to search for relations between columns. */
struct qres_transform_table {
    struct qres_column *columns;       /* [column_count] references change */
    struct qres_transform_plan *plans; /* [column_count] output */
    const int64_t *const *cells;       /* [column_count][row_count] */
    uint32_t column_count;
    uint32_t row_count;
    uint8_t is_thorough;      /* 0: keep only strong relations */
    uint8_t keeps_predictors; /* 1: then displace no existing reference */
    uint8_t is_brief;         /* 1: then also try fewer formulas */
};

/* Shorter row groups are not worth the search. */
#define QRES_TRANSFORM_ROWS_MIN 256

/* Finds keys, contexts and formulas in a sample of at least
 * QRES_TRANSFORM_ROWS_MIN rows, and merges them with the references that
 * qres_columns_link chose, within QRES_DEPTH_MAX. `work` has
 * QRES_TRANSFORM_ENCODE_SIZE(row_count) bytes. */
QRES_API void qres_transform_relate(const struct qres_transform_table *table,
                                    void *work);

/* A column to encode, its operands, and the settings of the search. */
struct qres_transform_input {
    struct qres_page_input page; /* its signal is not written */
    struct qres_transform_context context;
    struct qres_transform_plan plan;
    size_t rival_size; /* of the page from qres_page_encode; 0: unknown */
    /* 0: look only for large gains, and favour fast decoding. 1: search about
     * ten times as long, and use the slow symbol coder wherever it gains. */
    uint8_t is_thorough;
    /* Steps not to try, as in qres_transform_steps. Constant and page leaves
     * are always tried. */
    uint16_t skipped_steps;
};

/* Searches for a transformed page of at most `size` bytes. Steps that decode
 * slowly must beat that limit by a margin that depends on the effort. Decode
 * the page to obtain its signal. QRES_E_SPACE: none was found, and `page` is
 * unchanged; QRES_E_ARG: invalid column, count or level, including level 0. */
QRES_MUST_CHECK QRES_API int
qres_transform_encode(const struct qres_transform_input *input, uint8_t *page,
                      size_t size, size_t *written);

/*
 * Like qres_transform_encode, but 2^20 units of qres_transform_cost count as
 * `price` bytes.
 */
QRES_MUST_CHECK QRES_API int
qres_transform_encode_priced(const struct qres_transform_input *input,
                             uint32_t price, uint8_t *page, size_t size,
                             size_t *written);

/* ---- sequences outside a table ------------------------------------------- */

/* Bytes of working memory for a sequence of `count` integers. */
#define QRES_SEQUENCE_WORK_SIZE(count)                                         \
    (QRES_PAGE_WORK_SIZE(count) + QRES_TRANSFORM_ENCODE_SIZE(count))

/* Appends the smallest page for 1 to QRES_ROWS_MAX integers, at most
 * QRES_PAGE_BOUND(count, 8) bytes, to `out`. QRES_E_ARG: invalid count or
 * level; QRES_E_SPACE: `out` is too small. */
QRES_MUST_CHECK QRES_API int qres_sequence_encode(const int64_t *values,
                                                  size_t count, unsigned level,
                                                  void *work,
                                                  struct qres_writer *out);

/* Restores `count` integers from such a page. Fails like qres_page_decode. */
QRES_MUST_CHECK QRES_API int qres_sequence_decode(const uint8_t *page,
                                                  size_t size, void *work,
                                                  int64_t *values,
                                                  size_t count);

#ifdef __cplusplus
}
#endif

#endif
