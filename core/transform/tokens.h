/*
 * tokens.h: the leaves of pipeline pages.
 *
 * Module: transform. Spec: spec/pipeline.md 3 and 4.
 *
 * A token names the sign and the leading bits of a value's distance from a
 * centre. Tokens are entropy coded by tANS (Duda, arXiv:1311.2540), and the
 * remaining bits are stored as they are.
 */
#ifndef QRES_TOKENS_H
#define QRES_TOKENS_H

#include "qres/simd.h"
#include "sequence.h"

/* Constants of the format. */
#define TOKEN_COUNT         256
#define TOKEN_PRECISION_MAX 6
#define TOKEN_STRIPS        4
#define TOKEN_CLASSES_MAX   8
#define TOKEN_RATE_MAX      3
#define TOKEN_LOG_MIN       5
#define TOKEN_LOG_MAX       11
#define TOKEN_WEIGHT_MAX    63

#define TOKEN_STATES_MAX (1 << TOKEN_LOG_MAX)
#define TOKEN_BLOCK      (SIMD_SIZE / 2) /* tokens in a vector */
#define ACTIVITY_END     (4 * TOKEN_COUNT << TOKEN_RATE_MAX)

/* What any tokens can make a decoder read, so that its loops need no checks. */
#define TOKEN_STREAM_SIZE_MAX (QRES_ROWS_MAX / 8 * (TOKEN_LOG_MAX + 63) + 64)

enum token_parameter {
    TOKEN_SIZE,
    TOKEN_CENTRE,
    TOKEN_PRECISION, /* bits of a token below the leading one */
    TOKEN_LOG,       /* of the number of states */
    TOKEN_RATE,      /* at which the activity forgets; 0: the previous token */
    TOKEN_LIMITS     /* of the activity, between classes */
};

enum code_parameter {
    CODE_SIZE,
    CODE_ORIGIN,
    CODE_FORM /* twice the order of the code, plus 1 for signed values */
};

/*
 * The serial loops gain a quarter from shifts by any register, which x86 has
 * only together with AVX2. So their bodies are compiled twice.
 */
#if defined(QRES_AVX2) && !defined(QRES_SMALL)
#define TOKEN_LOOP static inline __attribute__((always_inline))
#define TOKEN_LOOPS_TWICE
#else
#define TOKEN_LOOP static inline
#endif

#if defined(QRES_SIMD) && !defined(QRES_SMALL)
#define TOKEN_UNROLL SIMD_UNROLL
#else
#define TOKEN_UNROLL
#endif

static inline uint64_t low_bits_of(uint64_t x, unsigned count) {
    return x & (((uint64_t)1 << count) - 1);
}

/* The number of bits that a token leaves open. */
static inline unsigned token_width(unsigned token, unsigned precision) {
    unsigned octave = token / 2 >> precision;

    return octave - (octave != 0);
}

/* The least distance that has a token; its width must be below 64. */
static inline uint64_t token_base(unsigned token, unsigned precision) {
    unsigned width = token_width(token, precision);
    uint64_t leading = token / 2 - (width << precision);

    return (token % 2 != 0 ? ~leading : leading) << width;
}

static inline uint32_t next_activity(uint32_t activity, uint32_t token,
                                     unsigned rate) {
    return activity - (activity >> rate) + 4 * token;
}

/* The tANS code of one class. */
struct token_table {
    uint8_t weights[TOKEN_COUNT]; /* square roots of the frequencies */
    uint16_t slots[TOKEN_COUNT];  /* states per token */
    uint8_t owners[TOKEN_STATES_MAX];
    uint8_t sorted[TOKEN_STATES_MAX + 8]; /* scratch */
    unsigned count;                       /* of tokens */
};

/* Derives the slots and their owners from the weights. Returns 0 if no token
 * has a weight, or more than half as many as there are states. */
int qres_token_table_build(struct token_table *table, unsigned log);

/* Sets classes[a] to the class of each activity a, times 2^shift, for a step
 * whose limits ascend. */
void qres_token_classes(const struct tree_step *step, unsigned token_count,
                        unsigned shift, uint16_t *classes);

/*
 * Decode the payload of a leaf to sequence->values. `work` has
 * QRES_DIRECT_WORK_SIZE bytes. They return 0 if the data is invalid.
 */
int qres_tokens_decode(const struct tree_step *step, const uint8_t *payload,
                       const struct sequence *sequence, void *work);
int qres_codes_decode(const struct tree_step *step, const uint8_t *payload,
                      const struct sequence *sequence);

/* Estimates the bits of a leaf from evenly spread values, `count` of `total`.
 * `work` is as above. */
uint32_t qres_tokens_estimate(const int64_t *values, size_t count, size_t total,
                              void *work);

/* Sets `step` to the leaf for some values, and returns its payload, which is
 * in `work`. That has QRES_PAGE_WORK_SIZE_AT(count, 1) bytes. */
const uint8_t *qres_tokens_encode(const int64_t *values, size_t count,
                                  void *work, struct tree_step *step);

#endif
