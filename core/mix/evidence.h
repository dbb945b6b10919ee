/*
 * evidence.h: log2, stretch and squash in integers.
 *
 * Room: mix. Spec: spec/arithmetic.md 6.1.
 *
 * Evidence is log2(p / (1 - p)) with 8 fraction bits, -12..12; evidence of
 * several sources can be added. Probabilities have 16 bits.
 */
#ifndef QRES_EVIDENCE_H
#define QRES_EVIDENCE_H

#include "qres/base.h"

#ifdef QRES_COMPUTED_TABLES /* bindings/wasm fills them at start-up */
extern const uint8_t log_table[256];
extern const uint32_t tail_table[481];
#else
#include "evidence_table.h"
#endif

#define EVIDENCE_MAX    3072
#define PROBABILITY_MIN 16 /* of 65,536; below 65,520 too */
#define TAIL_STEPS      481

static inline int32_t evidence_limit(int64_t x) {
    return (int32_t)(x < -EVIDENCE_MAX  ? -EVIDENCE_MAX
                     : x > EVIDENCE_MAX ? EVIDENCE_MAX
                                        : x);
}

/* log2(x), Q8, from the eight bits under the leading one; x is not 0. */
static inline int32_t logistic_log(uint64_t x) {
    unsigned zeros = qres_clz64(x);

    return (int32_t)((63 - zeros) * 256 + log_table[x << zeros >> 55 & 255]);
}

/* Evidence for `yes` against `no`, which are weights of at least 1. */
static inline int32_t logistic_weigh(uint64_t yes, uint64_t no) {
    return evidence_limit(logistic_log(yes) - logistic_log(no));
}

/* 1 / (1 + 2^(x / 256)) with 30 fraction bits, x >= 0. */
static inline uint32_t logistic_tail(uint32_t x) {
    uint32_t index = x >> 4;

    if (index >= TAIL_STEPS - 1) {
        return 1;
    }
    return tail_table[index] -
           (uint32_t)((uint64_t)(tail_table[index] - tail_table[index + 1]) *
                          (x & 15) >>
                      4);
}

/* Evidence to a probability, 16..65520. */
static inline uint32_t logistic_squash(int32_t evidence) {
    uint32_t tail =
        logistic_tail((uint32_t)(evidence < 0 ? -evidence : evidence)) >> 14;
    uint32_t p = evidence < 0 ? tail : 65536 - tail;

    return p < PROBABILITY_MIN           ? PROBABILITY_MIN
           : p > 65536 - PROBABILITY_MIN ? 65536 - PROBABILITY_MIN
                                         : p;
}

/* A probability 0..65535 to evidence. */
static inline int32_t logistic_stretch(uint32_t p) {
    return logistic_weigh(p | 1, 65536 - p);
}

#endif
