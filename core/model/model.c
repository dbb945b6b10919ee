/*
 * model.c: the bank of candidates, its choice and its spread.
 *
 * Room: model. Spec: spec/arithmetic.md 5.1, 5.3, 5.4.
 */
#include "qres/model.h"

#include "bank.h"
#include "nlms.h"

#include "qres/simd.h"

#include <string.h>

/* Where words are short the way of 64 bits is rare: kept small. */
#if MODEL_WORDS && defined(__GNUC__)
#define MODEL_WIDE static __attribute__((noinline, cold))
#else
#define MODEL_WIDE static inline
#endif

#define WORD_REACH ((uint64_t)1 << 23) /* differences of 32 bits */
#define INPUT_BITS 11 /* the shift brings the mean |d| below 2^11 */

#define TRAVEL_BLOCK 64 /* samples whose limit is looked at once */

void qres_model_init(struct qres_model *model, int64_t first, unsigned scale) {
    /* Half of 2^scale, Q4: the mean |difference| is near it. */
    uint64_t spread = ((uint64_t)1 << scale) << (BANK_ERROR_FRACTION_BITS - 1);
    unsigned shift = scale > INPUT_BITS ? scale - INPUT_BITS : 0;

    QRES_ASSERT(scale <= QRES_SCALE_MAX);
    memset(model, 0, sizeof *model);
    model->neuron.shift =
        (uint16_t)(shift < QRES_SHIFT_MAX ? shift : QRES_SHIFT_MAX);
    model->last = first;
    model->spread.slow = spread;
    model->spread.fast = spread;
}

#if MODEL_WORDS
/*
 * Whether a state that has just learnt is narrow; learn_words leaves it so.
 * The mean error of the last value, below 2^30, says that |step| < 2^27.
 */
static inline int is_narrow(const struct qres_model *model) {
    uint64_t means = model->errors[QRES_CANDIDATE_LAST] |
                     model->errors[QRES_CANDIDATE_LINE] |
                     model->errors[QRES_CANDIDATE_NEURON] | model->spread.slow |
                     model->spread.fast;

    return means >> 30 == 0 && model->neuron.shift < 16;
}
#endif

MODEL_WIDE void learn_wide(struct qres_model *model, int64_t difference) {
    bank_follow(model, difference);
    (void)bank_choose(model);
#if MODEL_WORDS
    model->neuron.is_narrow = (uint16_t)is_narrow(model);
#endif
}

#if MODEL_WORDS
/* Whether learn_words does for this state and difference. */
static inline int fits_words(const struct qres_model *model,
                             int64_t difference) {
    uint64_t reach = ((uint64_t)difference + WORD_REACH) |
                     ((uint64_t)model->ahead + WORD_REACH);

    return model->neuron.is_narrow && reach < 2 * WORD_REACH;
}

/* asr64 where 1 <= n <= 31. */
static inline int64_t shift_right(int64_t x, unsigned n) {
    uint32_t high = (uint32_t)((uint64_t)x >> 32);
    uint32_t low = (uint32_t)x >> n | high << (32 - n);

    high = (uint32_t)qres_asr32(qres_int32(high), n);
    return qres_int64((uint64_t)high << 32 | low);
}

static inline uint32_t size_of(int32_t x) {
    return (uint32_t)(x < 0 ? -x : x);
}

static inline uint32_t decay_word(uint64_t *mean, uint32_t size, unsigned n) {
    uint32_t sum = (uint32_t)*mean + size;

    sum -= sum >> n;
    *mean = sum;
    return sum;
}

static inline int32_t clamp_word(int32_t x, int32_t low) {
    return (uint32_t)(x - low) <= (uint32_t)(INT16_MAX - low) ? x
           : x < 0                                            ? low
                                                              : INT16_MAX;
}

/*
 * learn where all of it fits 32 bits: errors are below 2^24, but for the first
 * of the line, below 2^27; so sums of them in Q4 and their means, which are at
 * most 15 times the largest, stay below 2^32.
 */
static inline void learn_words(struct qres_model *model, int32_t difference) {
    unsigned shift = model->neuron.shift;
    int32_t step = (int32_t)model->step;
    int32_t error = difference - (int32_t)model->ahead;
    uint32_t used = size_of(difference - (int32_t)model->chosen);
    uint32_t last = size_of(difference);
    uint32_t neuron = size_of(error);
    uint32_t line =
        decay_word(&model->errors[QRES_CANDIDATE_LINE],
                   size_of(difference - step) << 4, BANK_DECAY_SHIFT);
    /* One more bit in both lengths: clz needs no look for zero. */
    int32_t credit =
        bank_credit(model->neuron.credit, qres_clz32(2 * neuron + 1),
                    qres_clz32(2 * last + 1));
    int64_t sum;

    model->neuron.credit = credit;
    last = decay_word(&model->errors[QRES_CANDIDATE_LAST], last << 4,
                      BANK_DECAY_SHIFT);
    neuron = decay_word(&model->errors[QRES_CANDIDATE_NEURON], neuron << 4,
                        BANK_DECAY_SHIFT);
    (void)decay_word(&model->spread.slow, used, BANK_DECAY_SHIFT);
    (void)decay_word(&model->spread.fast, used << 3, BANK_FAST_SHIFT);
    sum = neuron_pass(&model->neuron,
                      clamp_word(qres_asr32(error, shift), -NEURON_ERROR_MAX),
                      clamp_word(qres_asr32(difference, shift), INT16_MIN),
                      (int32_t)1 << (15 - shift));
    model->ahead = shift_right(sum, 16 - shift);
    model->step = difference;
    neuron = credit > 0 ? neuron : UINT32_MAX;
    model->chosen = line < last >> 1 && line < neuron ? difference
                    : neuron < last                   ? model->ahead
                                                      : 0;
}
#endif

void qres_model_learn(struct qres_model *model, int64_t sample) {
    int64_t difference = qres_sub64_wrap(sample, model->last);

    model->last = sample;
#if MODEL_WORDS
    if (fits_words(model, difference)) {
        learn_words(model, (int32_t)difference);
        return;
    }
#endif
    learn_wide(model, difference);
}

#if defined(QRES_SIMD) && !defined(QRES_SMALL)
#define TRAVEL_LANES (SIMD_LANES / 2)

/* Like travel_of, for a multiple of TRAVEL_LANES samples. */
QRES_SIMD static uint64_t travel_of_vectors(const int64_t *samples,
                                            size_t count) {
    simd_u64 sums = {0};
    uint64_t travel = 0;

    for (size_t i = 0; i < count; i += TRAVEL_LANES) {
        simd_u64 step = (simd_u64)simd_load(samples + i + 1) -
                        (simd_u64)simd_load(samples + i);
        simd_u64 sign = (simd_u64)((simd_i64)step < 0);
        simd_u64 excess = (step ^ sign) - sign - QRES_STEP_MAX;

        sums += excess & (simd_u64)((simd_i64)excess < 0);
    }
    for (size_t i = 0; i < TRAVEL_LANES; i++) {
        travel += sums[i];
    }
    return travel + (uint64_t)count * QRES_STEP_MAX;
}
#endif

/* Sum of |differences| of a few samples behind the first, each limited. */
static inline uint64_t travel_of(const int64_t *samples, size_t count) {
    uint64_t travel = 0;

#if !MODEL_WORDS
    uint64_t any = 0;

    for (size_t i = 1; i <= count; i++) {
        uint64_t step = qres_abs64(qres_sub64_wrap(samples[i], samples[i - 1]));

        any |= step;
        travel += step;
    }
    if (any < QRES_STEP_MAX) {
        return travel;
    }
    travel = 0;
#endif
    for (size_t i = 1; i <= count; i++) {
        uint64_t step = qres_abs64(qres_sub64_wrap(samples[i], samples[i - 1]));

        travel += step < QRES_STEP_MAX ? step : QRES_STEP_MAX;
    }
    return travel;
}

unsigned qres_model_scale(const int64_t *samples, size_t count) {
    uint64_t travel = 0;
    size_t done = 0;
    size_t size;

    QRES_ASSERT(count <= 65536);
#ifdef TRAVEL_LANES
    if (count > TRAVEL_LANES && simd_is_available()) {
        done = (count - 1) / TRAVEL_LANES * TRAVEL_LANES;
        travel = travel_of_vectors(samples, done);
    }
#endif
    for (size_t i = done + 1; i < count; i += size) {
        size = count - i < TRAVEL_BLOCK ? count - i : TRAVEL_BLOCK;
        travel += travel_of(samples + i - 1, size);
    }
    return count < 2 ? 0 : qres_bit_length64(travel / (count - 1));
}
