/*
 * lanes_tokens.c: residuals as tokens, counted by context, for encoders.
 *
 * Room: lanes. Spec: spec/format.md 5.14.
 */
#include "lane_state.h"

#include "qres/simd.h"

#include <string.h>

#if LANES_VECTORS && defined(QRES_SIMD)
#include "tokens_simd.h"
#endif

#define GUESS_BITS 12
#define COUNTS     (LANES_OCTAVES * LANES_TOKENS)

/* Regular tokens, with the octave of the means before them. */
static void split(struct lanes *lanes) {
    const struct lanes_plan *plan = &lanes->plan;
    struct lanes_means *means = &lanes->means;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        wide_split(lanes);
        return;
    }
#endif
    lanes_means_init(means, plan);
    for (size_t t = 1; t < lanes->steps; t++) {
        for (unsigned l = 0; l < lanes->width; l++) {
            size_t i = t * lanes->width + l;
            uint32_t value = lanes->residuals[i] >> plan->cut;

            lanes->codes[i] = lanes_code(lanes_octave(means, l),
                                         lanes_token(value, plan->mantissa));
            lanes_means_learn(means, l, value);
        }
    }
}

/* Tokens of their own for favourites, which are guessed by their hash. */
static void mark_favourites(struct lanes *lanes) {
    uint8_t *guesses = (void *)lanes->slots; /* free by now */
    size_t end = lanes->steps * lanes->width;

    memset(guesses, 0, (size_t)1 << GUESS_BITS);
    for (unsigned i = 0; i < lanes->favourite_count; i++) {
        guesses[lanes_hash(lanes->favourites[i], GUESS_BITS)] =
            (uint8_t)(i + 1);
    }
    for (size_t i = lanes->width; i < end; i++) {
        uint32_t value = lanes->residuals[i] >> lanes->plan.cut;
        unsigned guess = guesses[lanes_hash(value, GUESS_BITS)];

        if (guess != 0) {
            unsigned token = lanes->favourites[guess - 1] == value
                                 ? LANES_REGULAR + guess - 1
                                 : qres_lanes_favourite_token(lanes, value);

            lanes->codes[i] = lanes_code(lanes->codes[i] / LANES_TOKENS, token);
        }
    }
}

/* Neighbours are often alike: two tables, for no count to wait for the last. */
static void count_codes(struct lanes *lanes) {
    uint32_t *counts = (void *)lanes->counts;
    const uint16_t *codes = lanes->codes;
    size_t end = lanes->steps * lanes->width;
    uint32_t *others =
        end > 2 * COUNTS ? lanes->slots : counts; /* free by now */

    _Static_assert(COUNTS <= LANES_SLOTS, "room");
    memset(counts, 0, sizeof lanes->counts);
    if (others != counts) {
        memset(others, 0, sizeof lanes->counts);
    }
    for (size_t i = lanes->width; i < end; i += 4) {
        counts[codes[i]]++;
        others[codes[i + 1]]++;
        counts[codes[i + 2]]++;
        others[codes[i + 3]]++;
    }
    for (size_t octave = 0; others != counts && octave < LANES_OCTAVES;
         octave++) {
        for (size_t i = 0; i < LANES_TOKENS; i++) {
            lanes->counts[octave][i] += lanes->slots[octave * LANES_TOKENS + i];
        }
    }
}

/* Also sets token_end. */
static uint64_t count_raw_bits(struct lanes *lanes) {
    uint64_t bits = 0;

    memset(lanes->sums, 0, sizeof lanes->sums);
    for (unsigned octave = 0; octave < LANES_OCTAVES; octave++) {
        for (unsigned i = 0; i < LANES_REGULAR; i++) {
            lanes->sums[i] += lanes->counts[octave][i];
        }
    }
    lanes->token_end = 2; /* a lone token leaves a slot to another */
    for (unsigned i = 0; i < LANES_REGULAR; i++) {
        if (lanes->sums[i] != 0) {
            bits += (uint64_t)lanes->sums[i] *
                    lanes_raw_bits(i, lanes->plan.mantissa);
            lanes->token_end = i > 1 ? i + 1 : 2;
        }
    }
    if (lanes->favourite_count != 0) {
        lanes->token_end = LANES_REGULAR + lanes->favourite_count;
    }
    return bits;
}

uint64_t qres_lanes_tokens_find(struct lanes *lanes) {
    split(lanes);
    if (lanes->favourite_count != 0) {
        mark_favourites(lanes);
    }
    count_codes(lanes);
    return count_raw_bits(lanes) +
           (uint64_t)lanes->plan.cut * lanes->width * (lanes->steps - 1);
}
