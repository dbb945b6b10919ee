/*
 * symbol_coder.h: the state that the scalar and vector symbol coders share.
 *
 * Module: transform. Spec: spec/transforms.md 6. All constants are format.
 */
#ifndef QRES_SYMBOL_CODER_H
#define QRES_SYMBOL_CODER_H

#include "sequence.h"

#define CONTEXT_COUNT     8
#define OWN_CONTEXT_COUNT 5 /* without operands */
#define GUESSER_COUNT     5
#define OWN_GUESSER_COUNT 3
#define INPUT_COUNT       (2 * CONTEXT_COUNT)
#define COUNTER_BITS_MAX  17
#define SEEN_MAX          63
#define RUN_MAX           64
#define SETTLED_RATE      400 /* of a counter at SEEN_MAX */
#define SHARED_RATE       512
#define RELIABILITY_RATE  1024
#define RELIABILITY_MIN   16384 /* 3/4: a guess that is offered */
#define WEIGHT_START      600   /* Q12 */
#define EARLY_DECISIONS   4096  /* in which weights learn faster */

/* Each kind of decision has its own weights. */
enum decision {
    DECISION_GUESS,
    DECISION_SAME,
    DECISION_SIGN,
    DECISION_LENGTH,
    DECISION_LEADING,
    DECISION_TRAILING,
    DECISION_COUNT
};

/* The statistics of one decision in one context. */
struct counter {
    int16_t chance; /* of a 1 in units of 2^-16, less one half */
    uint16_t state; /* hash check << 10 | bits seen << 4 | the last four */
};

struct guess {
    uint16_t index;  /* of the value that last followed the context */
    uint8_t history; /* a leading 1, then up to four results; 0: unused */
    uint8_t check;
};

struct symbol_coder {
    struct qres_range_encoder *out;
    struct qres_range_decoder *in;
    const struct sequence *sequence;
    const int64_t *parameters;
    size_t decisions;
    unsigned context_count;
    unsigned guesser_count;
    unsigned table_bits;
    int has_vectors;
    int64_t last;
    int64_t last_change;  /* the last difference that was not 0 */
    uint32_t values[2];   /* hashes of the previous values */
    uint32_t steps[2];    /* and of the previous differences */
    uint32_t value_trail; /* rolling hashes of more of them */
    uint32_t step_trail;
    uint32_t run;      /* values since the last change */
    uint32_t activity; /* 16 times the mean bit length of differences */
    uint32_t contexts[CONTEXT_COUNT];
    uint32_t guess_contexts[GUESSER_COUNT];
    struct guess *guessers[GUESSER_COUNT];
    int64_t guessed[GUESSER_COUNT];
    struct counter *selected[CONTEXT_COUNT];
    int16_t *shared[CONTEXT_COUNT];
    int16_t inputs[INPUT_COUNT];
    int32_t rates[SEEN_MAX + 1];
    int16_t reliability[GUESSER_COUNT][32];
    int16_t by_history[DECISION_COUNT][CONTEXT_COUNT][7 * 16];
    int32_t weights[DECISION_COUNT][CONTEXT_COUNT + 1][INPUT_COUNT];
    struct counter counters[1 << COUNTER_BITS_MAX];
    struct guess guesses[1 << COUNTER_BITS_MAX];
};

_Static_assert(sizeof(struct symbol_coder) <= QRES_DIRECT_WORK_SIZE, "size");

/* Codes a bit at the mixer's output `sum`. Returns the error to learn from. */
static inline int16_t code_mixed(struct symbol_coder *coder, int32_t sum,
                                 unsigned *bit) {
    uint32_t chance = qres_logistic_squash(qres_asr32(sum, 12));

    if (coder->out != NULL) {
        qres_range_put_even_at(coder->out, chance, *bit);
    } else {
        *bit = qres_range_get_even_at(coder->in, chance);
    }
    return (int16_t)(((int32_t)(*bit << 12) - (int32_t)chance) *
                     (coder->decisions++ < EARLY_DECISIONS ? 6 : 2));
}

#endif
