/*
 * words_simd.h: rANS decoding, a vector of lanes at a time.
 *
 * Module: lanes. Spec: spec/format.md 5.14. Reference: lanes_words.c.
 *
 * The vectors of a step depend on each other only through the position of
 * their words, so the processor overlaps them.
 */
#ifndef QRES_WORDS_SIMD_H
#define QRES_WORDS_SIMD_H

#include "lanes_simd.h"

#ifdef QRES_COMPUTED_TABLES /* bindings/wasm fills it at start-up */
extern const uint8_t refill_table[256][32];
#else
#include "refill_table.h"
#endif

struct wide_decoder {
    simd_u32 states;
    struct wide_means means;
    simd_u32 entry; /* the slot of the current step */
    simd_u32 value;
    simd_u32 missing; /* raw bits that `value` still lacks */
};

/* A copy of the plan that stores cannot alias. */
struct wide_plan {
    const uint32_t *slots;
    const uint32_t *favourites;
    unsigned slot_bits;
    unsigned lowest; /* as a result of wide_exponent() */
    unsigned last;   /* context */
    unsigned mantissa;
    int is_split;
};

/* Lanes below 2^16 take the next words, in order. */
SIMD_INLINE simd_u32 wide_refill(simd_u32 states, const uint8_t **words) {
    simd_i32 is_low = states >> 16 == 0;
    size_t mask = simd_mask(is_low);
    simd_u32 next = wide_pick_bytes(*words, simd_load(refill_table[mask]));

    *words += 2 * wide_count(mask);
#if defined(QRES_AVX2)
    return states << ((simd_u32)is_low & 16) | next;
#else
    return simd_select((simd_u32)is_low, states << 16, states) | next;
#endif
}

SIMD_INLINE void wide_find_slot(const struct wide_plan *plan,
                                struct wide_decoder *decoder) {
    simd_u32 octave = wide_exponent(decoder->means.slow + decoder->means.fast);
    simd_u32 context = simd_min(wide_excess(octave, simd_splat(plan->lowest)),
                                simd_splat(plan->last));
    simd_u32 slot = decoder->states & ((1u << plan->slot_bits) - 1);

    decoder->entry =
        wide_look_up(plan->slots, wide_left(context, plan->slot_bits) | slot);
}

/* Decodes a token and the raw bits that come with it. */
SIMD_INLINE void wide_get_token(const struct wide_plan *plan,
                                struct wide_decoder *decoder,
                                const uint8_t **words) {
    simd_u32 entry = decoder->entry;
    simd_u32 rest = wide_right(decoder->states, plan->slot_bits);
    simd_u32 label = entry >> 24; /* see lanes_label() */
    simd_u32 raw_bits = entry >> 27;
    simd_u32 head = label & 7;
    simd_u32 quotient;
    simd_u32 bits;

    if (!plan->is_split) {
        simd_u32 is_favourite = simd_asr(entry, 31);

        raw_bits = wide_raw_bits(label, plan->mantissa) & ~is_favourite;
        head = simd_select(
            is_favourite,
            wide_look_up(plan->favourites, label & (LANES_REGULAR - 1)),
            label - wide_left(raw_bits, plan->mantissa));
    }
    bits = simd_min(raw_bits, simd_splat(16 - plan->slot_bits));
    quotient = wide_right_each(rest, bits);
    decoder->states =
        wide_refill((entry & 4095) * quotient + (entry >> 12 & 4095), words);
    decoder->value = rest + wide_left_each(head - quotient, bits);
    decoder->missing = raw_bits - bits;
}

SIMD_INLINE int wide_lacks_bits(const struct wide_decoder *group) {
    _Static_assert(GROUP_VECTORS <= 2, "the first and the last");
    return simd_any(group[0].missing | group[GROUP_VECTORS - 1].missing);
}

/* Inserts the missing raw bits above the `done` bits that the values have. */
SIMD_INLINE void wide_get_rest(struct wide_decoder *group, unsigned done,
                               const uint8_t **words) {
    SIMD_UNROLL
    for (size_t v = 0; v < GROUP_VECTORS; v++) {
        struct wide_decoder *decoder = &group[v];
        simd_u32 bits = simd_min(decoder->missing, simd_splat(16));
        simd_u32 quotient = decoder->states >> bits;
        simd_u32 head = decoder->value >> done;

        decoder->value += (decoder->states + ((head - quotient) << bits) - head)
                          << done;
        decoder->states = wide_refill(quotient, words);
        decoder->missing -= bits;
    }
}

SIMD_INLINE void wide_get_group(const struct wide_plan *plan,
                                struct wide_decoder *group,
                                const uint8_t **words, uint32_t *values) {
    SIMD_UNROLL
    for (size_t v = 0; v < GROUP_VECTORS; v++) {
        wide_get_token(plan, &group[v], words);
    }
    for (unsigned done = 16 - plan->slot_bits;
         __builtin_expect(wide_lacks_bits(group), 0); done += 16) {
        wide_get_rest(group, done, words);
    }
    SIMD_UNROLL
    for (size_t v = 0; v < GROUP_VECTORS; v++) {
        simd_store(values + v * SIMD_LANES, group[v].value);
        wide_means_learn(&group[v].means, group[v].value);
        wide_find_slot(plan, &group[v]);
    }
}

SIMD_INLINE void wide_get_steps(struct lanes *lanes, size_t width, int is_split,
                                struct lanes_words *words) {
    const struct wide_plan plan = {.slots = lanes->slots,
                                   .favourites = lanes->favourites,
                                   .slot_bits = lanes->plan.slot_bits,
                                   .lowest = 126u + lanes->plan.lowest,
                                   .last = lanes->plan.contexts - 1u,
                                   .mantissa = lanes->plan.mantissa,
                                   .is_split = is_split};
    struct wide_decoder decoders[STEP_VECTORS_MAX];
    struct lanes_words in = *words;
    size_t steps = lanes->steps;

    WIDE_UNROLL
    for (size_t l = 0; l < width; l += SIMD_LANES) {
        struct wide_decoder *decoder = &decoders[l / SIMD_LANES];

        decoder->states = simd_load(lanes->states + l);
        decoder->means.slow = simd_load(lanes->means.slow + l);
        decoder->means.fast = simd_load(lanes->means.fast + l);
        wide_find_slot(&plan, decoder);
    }
    for (; in.step < steps && in.next <= in.end; in.step++) {
        WIDE_UNROLL
        for (size_t l = 0; l < width; l += LANES_GROUP) {
            wide_get_group(&plan, &decoders[l / SIMD_LANES], &in.next,
                           lanes->cells + in.step * width + l);
        }
    }
    WIDE_UNROLL
    for (size_t l = 0; l < width; l += SIMD_LANES) {
        const struct wide_decoder *decoder = &decoders[l / SIMD_LANES];

        simd_store(lanes->states + l, decoder->states);
        simd_store(lanes->means.slow + l, decoder->means.slow);
        simd_store(lanes->means.fast + l, decoder->means.fast);
    }
    *words = in;
}

/* The format also allows 32 lanes, which are no faster and never written. */
static inline int wide_can_get(size_t width) {
    return simd_is_available() && (!WIDE_SPECIALISES || width <= 16);
}

/* Decodes steps as long as there are words. */
QRES_SIMD static void wide_get(struct lanes *lanes, struct lanes_words *words) {
    int is_split = lanes_is_split(lanes);

    if (!WIDE_SPECIALISES) {
        wide_get_steps(lanes, lanes->width, is_split, words);
    } else if (lanes->width == 8) {
        wide_get_steps(lanes, 8, is_split, words);
    } else if (is_split) {
        wide_get_steps(lanes, 16, 1, words);
    } else {
        wide_get_steps(lanes, 16, 0, words);
    }
}

/* Reads but ignores one row after the planes, which holds the states. */
SIMD_INLINE void wide_add_rows(struct lanes *lanes, size_t width,
                               const uint8_t *planes) {
    const uint32_t *end = lanes->cells + lanes->steps * width;
    unsigned cut = lanes->plan.cut;
    unsigned bit = 0;

    for (uint32_t *row = lanes->cells + width; row < end; row += width) {
        const uint8_t *words = planes + 4 * width * (bit / 32);

        for (size_t l = 0; l < width; l += SIMD_LANES) {
            simd_u32 next = simd_load(words + 4 * (width + l)) << 1;
            simd_u32 low = wide_right(simd_load(words + 4 * l), bit % 32) |
                           wide_left(next, 31 - bit % 32);

            simd_store(row + l, wide_left(simd_load(row + l), cut) |
                                    (low & ((1u << cut) - 1)));
        }
        bit += cut;
    }
}

/* Appends the low bits to the values. */
QRES_SIMD static void wide_add_planes(struct lanes *lanes,
                                      const uint8_t *planes) {
    if (WIDE_SPECIALISES && lanes->width == 16) {
        wide_add_rows(lanes, 16, planes);
    } else {
        wide_add_rows(lanes, lanes->width, planes);
    }
}

#endif
