/*
 * lanes_words.c: residuals as tokens in words of 16 bits, and back.
 *
 * Room: lanes. Spec: spec/format.md 5.14.
 *
 * Range asymmetric numeral systems (Duda, Asymmetric numeral systems, 2013):
 * a lane's state x, 2^16 .. 2^32 - 1, is a number whose low digits are the
 * tokens to come. Taking one divides x by its probability; a state that falls
 * below 2^16 takes a word. All lanes share one run of words. The last state
 * is no waste: it holds the low bits of the lane's first integer.
 */
#include "lane_state.h"

#include "qres/simd.h"

#include <string.h>

#if LANES_VECTORS && defined(QRES_SIMD)
#include "words_simd.h"
#endif

/* A step takes at most three words a lane, and looks at eight more. */
#define MARGIN (2 * (3 * LANES_MAX + LANES_GROUP))

/*
 * What a token and an octave of the means stand for, looked up. A token is its
 * least value, then from bit 32 on how many raw bits come with it, and from bit
 * 40 on how many follow.
 */
struct token_guide {
    uint64_t tokens[LANES_TOKENS];
    const uint32_t *slots[32]; /* by the zeros above the means */
    uint8_t tail[2 * MARGIN];  /* the last words, and zeros */
};

_Static_assert(sizeof(struct token_guide) <= sizeof(uint32_t) * LANES_CELLS,
               "room");

static void guide_init(struct token_guide *guide, const struct lanes *lanes) {
    const struct lanes_plan *plan = &lanes->plan;
    unsigned most = 16u - plan->slot_bits;

    for (unsigned i = 0; i < LANES_FAVOURITES; i++) {
        guide->tokens[LANES_REGULAR + i] = lanes->favourites[i];
    }
    for (unsigned token = 0; token < LANES_REGULAR; token++) {
        unsigned raw = lanes_raw_bits(token, plan->mantissa);
        unsigned bits = raw < most ? raw : most;

        if (raw <= 31) { /* the others have no slots */
            guide->tokens[lanes_label(lanes, token)] =
                lanes_token_least(token, plan->mantissa) |
                (uint64_t)bits << 32 | (uint64_t)(raw - bits) << 40;
        }
    }
    for (unsigned zeros = 0; zeros < 32; zeros++) {
        guide->slots[zeros] =
            lanes->slots +
            ((size_t)lanes_context(plan, 31 - zeros) << plan->slot_bits);
    }
}

/* Without a branch: whether a word is taken cannot be foretold. */
static inline uint32_t refill(const uint8_t **words, uint32_t state) {
    size_t low = 0 - (size_t)(state < LANES_STATE_LEAST); /* all bits, or 0 */
    uint32_t word = qres_load16(*words) & (uint32_t)low;

    *words += 2 & low;
    return state << (16 & low) | word;
}

/* Raw bits beyond those that came with the tokens, seldom. */
static void get_rest(const uint8_t **words, uint32_t *states, unsigned done,
                     const uint64_t *tokens, uint32_t *values) {
    for (unsigned from = 0, any = 1; any != 0; from += 16) {
        any = 0;
        for (unsigned l = 0; l < LANES_GROUP; l++) {
            unsigned raw = (unsigned)(tokens[l] >> 40);
            unsigned left = raw > from ? raw - from : 0;
            unsigned bits = left < 16 ? left : 16;

            values[l] += (states[l] & (((uint32_t)1 << bits) - 1))
                         << (done + from);
            any |= left - bits;
            states[l] = refill(words, states[l] >> bits);
        }
    }
}

/* As lanes_means_learn(), for eight lanes, in a form that suits vectors. */
static inline void learn_group(int32_t *restrict slow, int32_t *restrict fast,
                               const uint32_t *restrict values) {
    for (unsigned l = 0; l < LANES_GROUP; l++) {
        int32_t size =
            (int32_t)(16 * (values[l] < LANES_SIZE_MAX ? values[l]
                                                       : LANES_SIZE_MAX));

        slow[l] += qres_asr32(size - slow[l], 4);
        fast[l] = (int32_t)((uint32_t)(size + fast[l]) >> 1);
    }
}

/* Eight lanes at a step, from lane `first` on. */
static inline const uint8_t *get_group(struct lanes *lanes,
                                       const struct token_guide *guide,
                                       unsigned slot_bits, unsigned first,
                                       const uint8_t *words, uint32_t *values) {
    uint32_t slot_mask = ((uint32_t)1 << slot_bits) - 1;
    uint32_t *states = lanes->states + first;
    uint64_t tokens[LANES_GROUP];
    uint64_t any = 0;

#ifndef QRES_SMALL
#pragma GCC unroll 8
#endif
    for (unsigned l = 0; l < LANES_GROUP; l++) {
        uint32_t state = states[l];
        uint32_t means = (uint32_t)(lanes->means.slow[first + l] +
                                    lanes->means.fast[first + l]);
        /* Their octave from above; the lowest bit keeps it below 32. */
        uint32_t entry =
            guide->slots[qres_clz32(means << 1 | 1)][state & slot_mask];
        uint64_t token = guide->tokens[entry >> 24];
        unsigned bits = token >> 32 & 31;
        uint32_t rest = state >> slot_bits;
        uint32_t quotient = rest >> bits;

        values[l] = (uint32_t)token + rest - (quotient << bits);
        tokens[l] = token;
        any |= token;
        states[l] =
            refill(&words, (entry & 4095) * quotient + (entry >> 12 & 4095));
    }
    if (any >> 40 != 0) {
        get_rest(&words, states, 16 - slot_bits, tokens, values);
    }
    learn_group(lanes->means.slow + first, lanes->means.fast + first, values);
    return words;
}

static inline void get_steps(struct lanes *lanes,
                             const struct token_guide *guide,
                             unsigned slot_bits, struct lanes_words *words) {
    const uint8_t *next = words->next;
    size_t t = words->step;

    for (; t < lanes->steps && next <= words->end; t++) {
        for (unsigned l = 0; l < lanes->width; l += LANES_GROUP) {
            next = get_group(lanes, guide, slot_bits, l, next,
                             lanes->cells + t * lanes->width + l);
        }
    }
    words->next = next;
    words->step = t;
}

static int has_kernel(size_t width) {
#if LANES_VECTORS && defined(QRES_SIMD)
    return wide_can_get(width);
#else
    (void)width;
    return 0;
#endif
}

/* Steps as long as there are words, by a kernel if there is one. */
static void get_some(struct lanes *lanes, const struct token_guide *guide,
                     int is_quick, struct lanes_words *words) {
    (void)is_quick;
#if LANES_VECTORS && defined(QRES_SIMD)
    if (is_quick) {
        wide_get(lanes, words);
        return;
    }
#endif
    /* Shifts by what a compiler knows are quicker. */
    switch (lanes->plan.slot_bits) {
    case 9:
        get_steps(lanes, guide, 9, words);
        break;
    case 10:
        get_steps(lanes, guide, 10, words);
        break;
    case 11:
        get_steps(lanes, guide, 11, words);
        break;
    default:
        get_steps(lanes, guide, 12, words);
        break;
    }
}

/*
 * All steps; returns the bytes taken, more than `size` if that was too little.
 * The last words are copied to where it does no harm to look behind them.
 */
static size_t get_all(struct lanes *lanes, const uint8_t *data, size_t size,
                      int is_quick) {
    /* Signals of other columns come later. */
    struct token_guide *guide = (void *)lanes->references;
    struct lanes_words words = {data, data, 1};
    size_t taken;

    if (!is_quick) {
        guide_init(guide, lanes);
    }
    lanes_means_init(&lanes->means, &lanes->plan);
    if (size >= MARGIN) {
        words.end = data + (size - MARGIN);
        get_some(lanes, guide, is_quick, &words);
    }
    taken = (size_t)(words.next - data);
    if (words.step < lanes->steps) {
        size_t left = size - taken;

        QRES_ASSERT(left <= MARGIN);
        memset(guide->tail, 0, sizeof guide->tail);
        memcpy(guide->tail, words.next, left);
        words.next = guide->tail;
        words.end = guide->tail + left;
        get_some(lanes, guide, is_quick, &words);
        taken += (size_t)(words.next - guide->tail);
    }
    return words.step == lanes->steps ? taken : size + 1;
}

/* Low bits join the values. */
static void add_planes(struct lanes *lanes, const uint8_t *planes,
                       int is_quick) {
    unsigned cut = lanes->plan.cut;
    size_t width = lanes->width;
    uint32_t mask = ((uint32_t)1 << cut) - 1;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (is_quick && cut != 0) {
        wide_add_planes(lanes, planes);
        return;
    }
#endif
    (void)is_quick;
    for (size_t t = 1; cut != 0 && t < lanes->steps; t++) {
        size_t bit = (t - 1) * cut;
        const uint8_t *words = planes + 4 * (bit / 32) * width;
        uint32_t *values = lanes->cells + t * width;

        for (size_t l = 0; l < width; l++) {
            uint64_t low = qres_load32(words + 4 * l);

            if (bit % 32 + cut > 32) {
                low |= (uint64_t)qres_load32(words + 4 * (width + l)) << 32;
            }
            values[l] = values[l] << cut | ((uint32_t)(low >> bit % 32) & mask);
        }
    }
}

int qres_lanes_words_get(struct lanes *lanes, struct qres_bit_reader *bits,
                         uint16_t *lows) {
    size_t width = lanes->width;
    size_t planes = 4 * width * lanes_plane_words(lanes);
    size_t fixed = planes + 4 * width;
    const uint8_t *data = bits->data + bits->position;
    size_t size = bits->size - bits->position;
    int is_quick = has_kernel(width);
    size_t taken;

    if (size < fixed) {
        return QRES_E_END;
    }
    for (unsigned l = 0; l < width; l++) {
        lanes->states[l] = qres_load32(data + planes + 4 * l);
    }
    taken = get_all(lanes, data + fixed, size - fixed, is_quick);
    if (taken != size - fixed) {
        return taken > size - fixed ? QRES_E_END : QRES_E_DATA;
    }
    for (unsigned l = 0; l < width; l++) {
        if (lanes->states[l] >> 16 != 1) {
            return QRES_E_DATA;
        }
        lows[l] = (uint16_t)lanes->states[l];
    }
    add_planes(lanes, data, is_quick);
    return QRES_OK;
}
