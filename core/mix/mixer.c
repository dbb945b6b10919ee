/*
 * mixer.c: evidence of many sources to one probability; counters.
 *
 * Room: mix. Spec: spec/arithmetic.md 6.4, 6.5.
 *
 * Logistic mixing (Mahoney, Adaptive weighing of context models for lossless
 * data compression, 2005), with s[i] = log2(p[i] / (1 - p[i])) of source i:
 *
 *     p = squash(sum of w[i] s[i])            w[i] += rate (bit - p) s[i]
 *
 * The step is the gradient of the bit's code length, -log2 of its chance. A
 * source that is sure and right gains weight, one that is sure and wrong loses
 * it. Three sets of weights, picked by context, each give a p; three more
 * weights mix those.
 */
#include "mixing.h"

#include <string.h>

#define WEIGHT_ONE   65536
#define RATE         10 /* and more in a set's first decisions */
#define RATE_FIRST   20
#define RATE_SPAN    64
#define RATE_FINAL   2
#define RATE_CUT     6
#define REFINE_SHIFT 6

/* 0: the portable form, for tests. */
#ifndef MIX_VECTORS
#define MIX_VECTORS 1
#endif

void qres_mixer_init(struct mixer *mixer) {
    mixer->kernels = qres_kernels_here();
    memset(mixer->ages, 0, sizeof mixer->ages);
    for (unsigned i = 0; i < 256; i++) {
        mixer->rates[i] =
            (uint8_t)(RATE + RATE_FIRST * RATE_SPAN / (RATE_SPAN + i));
    }
    for (int32_t i = -EVIDENCE_MAX; i <= EVIDENCE_MAX; i++) {
        mixer->squash[i + EVIDENCE_MAX] = (uint16_t)logistic_squash(i);
    }
    for (unsigned j = 0; j < INPUT_COUNT; j++) {
        mixer->weights[0][j] = j < EXPERT_MEAN    ? WEIGHT_ONE / 16
                               : j == EXPERT_MEAN ? WEIGHT_ONE / 4
                                                  : WEIGHT_ONE * 3 / 20;
    }
    for (unsigned i = 1; i < WEIGHT_SETS; i++) {
        memcpy(mixer->weights[i], mixer->weights[0], sizeof mixer->weights[0]);
    }
    for (unsigned i = 0; i < 256; i++) {
        for (unsigned j = 0; j < SET_COUNT; j++) {
            mixer->last[i][j] = WEIGHT_ONE / SET_COUNT;
        }
    }
    for (int k = 0; k < REFINE_KNOTS; k++) {
        mixer->refine[0][0][k] = mixer->squash[256 * k];
    }
    for (unsigned i = 1; i < REFINE_CONTEXTS; i++) {
        memcpy(mixer->refine[0][i], mixer->refine[0][0],
               sizeof mixer->refine[0][0]);
    }
    memcpy(mixer->refine[1], mixer->refine[0], sizeof mixer->refine[0]);
}

/* logistic_squash of what is within its limits */
static inline uint32_t chance_of(const struct mixer *mixer, int32_t evidence) {
    QRES_ASSERT(evidence >= -EVIDENCE_MAX && evidence <= EVIDENCE_MAX);
    return mixer->squash[evidence + EVIDENCE_MAX];
}

/* Between two knots, by evidence; both sum up below 2^24. */
static uint32_t refined(const uint16_t *knots, int32_t evidence) {
    uint32_t place = (uint32_t)(evidence + EVIDENCE_MAX);
    uint32_t index =
        place >> 8 < REFINE_KNOTS - 1 ? place >> 8 : REFINE_KNOTS - 2;
    uint32_t part = place - 256 * index;

    QRES_ASSERT(place <= 2 * EVIDENCE_MAX);
    return (knots[index] * (256 - part) + knots[index + 1] * part) >> 8;
}

/* w + factor * input / 2^14, rounded half up and kept within -8..8. */
static inline int32_t moved(int32_t weight, int16_t factor, int16_t input) {
    weight += qres_asr32(factor * input + (1 << (RATE_SHIFT - 1)), RATE_SHIFT);
    weight = weight < -WEIGHT_MAX ? -WEIGHT_MAX : weight;
    return weight > WEIGHT_MAX - 1 ? WEIGHT_MAX - 1 : weight;
}

#if MIX_VECTORS && defined(__SSE2__)

#include "mixer_sse2.h"

#else

/* Weights are below 2^14 when cut, inputs below 2^12: 16 products fit. */
static int32_t mixer_sum(const int32_t *weights, const int16_t *inputs) {
    int32_t sum = 0;

    for (unsigned i = 0; i < INPUT_COUNT; i++) {
        sum += (int16_t)qres_asr32(weights[i], WEIGHT_CUT) * inputs[i];
    }
    return sum;
}

static void mixer_step(int32_t *weights, int16_t factor,
                       const int16_t *inputs) {
    for (unsigned i = 0; i < INPUT_COUNT; i++) {
        weights[i] = moved(weights[i], factor, inputs[i]);
    }
}

#endif

#if MIX_VECTORS && defined(QRES_AVX2)
#include "counters_avx2.h"
#include "mixer_avx2.h"
#define IF_AVX2(kernels) if (((kernels)&QRES_KERNEL_AVX2) != 0)
#endif

/* Sums of the active sets. */
static void sum_sets(const struct mixer *mixer, int32_t sums[SET_COUNT + 1]) {
#ifdef IF_AVX2
    IF_AVX2(mixer->kernels) {
        mixer_wide_sums(mixer, sums);
        return;
    }
#endif
    for (unsigned s = 0; s < SET_COUNT; s++) {
        sums[s] = mixer_sum(mixer->weights[mixer->sets[s]], mixer->inputs);
    }
}

/* Steps of the active sets. */
static void move_sets(struct mixer *mixer, const int16_t factors[SET_COUNT]) {
#ifdef IF_AVX2
    IF_AVX2(mixer->kernels) {
        mixer_wide_steps(mixer, factors);
        return;
    }
#endif
    for (unsigned s = 0; s < SET_COUNT; s++) {
        mixer_step(mixer->weights[mixer->sets[s]], factors[s], mixer->inputs);
    }
}

void qres_mixer_predict(struct mixer *mixer) {
    int32_t sums[SET_COUNT + 1];
    int64_t sum = 0;
    uint32_t p;

    sum_sets(mixer, sums);
    for (unsigned s = 0; s < SET_COUNT; s++) {
        mixer->outputs[s] =
            (int16_t)evidence_limit(qres_asr32(sums[s], 16 - WEIGHT_CUT));
        sum += (int64_t)mixer->final[s] * mixer->outputs[s];
    }
    mixer->evidence = evidence_limit(qres_asr64(sum, 16));
    p = 2 * chance_of(mixer, mixer->evidence);
    p += refined(mixer->knots[0], mixer->evidence);
    p += refined(mixer->knots[1], mixer->evidence);
    p = (p + 2) >> 2;
    mixer->probability = p < PROBABILITY_MIN           ? PROBABILITY_MIN
                         : p > 65536 - PROBABILITY_MIN ? 65536 - PROBABILITY_MIN
                                                       : p;
}

/* What an error moves weights by: 65,520 x 30 / 64 is below 2^15. */
static int16_t factor_of(const struct mixer *mixer, int32_t goal,
                         int32_t evidence, int32_t rate) {
    int32_t error = goal - (int32_t)chance_of(mixer, evidence);

    return (int16_t)qres_asr32(error * rate, RATE_CUT);
}

void qres_mixer_learn(struct mixer *mixer, unsigned bit) {
    int32_t goal = (int32_t)(bit << 16);
    int16_t last = factor_of(mixer, goal, mixer->evidence, RATE_FINAL);
    uint32_t knot = (uint32_t)(mixer->evidence + EVIDENCE_MAX + 128) >> 8;
    int16_t factors[SET_COUNT];

    for (unsigned s = 0; s < SET_COUNT; s++) {
        uint8_t *age = &mixer->ages[mixer->sets[s]];

        factors[s] =
            factor_of(mixer, goal, mixer->outputs[s], mixer->rates[*age]);
        mixer->final[s] = moved(mixer->final[s], last, mixer->outputs[s]);
        *age = (uint8_t)(*age + (*age < UINT8_MAX));
    }
    move_sets(mixer, factors);
    for (unsigned k = 0; k < 2; k++) {
        uint16_t *p = &mixer->knots[k][knot];

        *p = qres_bit_model_move(*p, bit, REFINE_SHIFT);
    }
}

/* ---- counters --------------------------------------------------------- */

/*
 * Decisions that often follow each other share a line of 16 slots: zero,
 * sign and seven classes; three bits of a size on both sides.
 */
void qres_counters_init(struct mix_counters *counters, uint32_t count) {
    unsigned bits = qres_bit_length64(count) + 2;

    counters->bits = bits < 10              ? 10
                     : bits > SLOT_BITS_MAX ? SLOT_BITS_MAX
                                            : bits;
    counters->kernels = qres_kernels_here();
    for (unsigned k = 0; k < CONTEXT_COUNT; k++) {
        memset(counters->slots + (k << SLOT_BITS_MAX), 0,
               sizeof(struct mix_slot) << counters->bits);
    }
    for (uint32_t n = 0; n <= COUNT_MAX; n++) {
        /* 65,536 / (n + 1.6) is the rate, n / (n + 1) what they are worth. */
        counters->steps[n] =
            655360u / (10u * n + 16u) << 16 | 65536u * n / (n + 1);
    }
}

static inline void fetch(const void *from) {
#if defined(__GNUC__)
    __builtin_prefetch(from, 1);
#else
    (void)from;
#endif
}

void qres_counters_turn(struct mix_counters *counters, uint32_t group) {
    counters->group = group;
    for (uint32_t k = 0; k < CONTEXT_COUNT; k++) {
        uint32_t hash = mix_hash(counters->contexts[k], group * 8 + k);
        uint32_t line = hash >> (32 - counters->bits) & ~(uint32_t)15;

        line |= k << SLOT_BITS_MAX;
        counters->hashes[k] = hash;
        counters->lines[k] = line;
        fetch(&counters->slots[line]);
    }
}

void qres_counters_predict(struct mix_counters *counters, uint32_t member,
                           int16_t *inputs) {
    counters->member = member;
#ifdef IF_AVX2
    IF_AVX2(counters->kernels) {
        counters_wide_predict(counters, inputs);
        return;
    }
#endif
    for (uint32_t k = 0; k < CONTEXT_COUNT; k++) {
        struct mix_slot *slot = &counters->slots[counters->lines[k] | member];
        uint8_t check = (uint8_t)counters->hashes[k];

        if (slot->check != check) {
            slot->probability = 32768;
            slot->count = 0;
            slot->check = check;
        }
        inputs[k] =
            (int16_t)qres_asr32(logistic_stretch(slot->probability) *
                                    (uint16_t)counters->steps[slot->count],
                                16);
    }
}

void qres_counters_learn(struct mix_counters *counters, unsigned bit) {
#ifdef IF_AVX2
    IF_AVX2(counters->kernels) {
        counters_wide_learn(counters, bit);
        return;
    }
#endif
    for (unsigned k = 0; k < CONTEXT_COUNT; k++) {
        struct mix_slot *slot =
            &counters->slots[counters->lines[k] | counters->member];
        uint32_t p = slot->probability;
        uint32_t rate = counters->steps[slot->count] >> 16;

        slot->probability = (uint16_t)(bit != 0 ? p + ((65535 - p) * rate >> 16)
                                                : p - (p * rate >> 16));
        slot->count = (uint8_t)(slot->count + (slot->count < COUNT_MAX));
    }
}
