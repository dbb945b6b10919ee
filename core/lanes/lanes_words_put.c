/*
 * lanes_words_put.c: residuals as tokens in words of 16 bits.
 *
 * Room: lanes. Spec: spec/format.md 5.14. lanes_words.c reads them and says
 * how they work. All is written backwards, for the last word written is the
 * first one read.
 */
#include "words_put.h"

#include "qres/simd.h"

#include <string.h>

#if LANES_VECTORS && defined(QRES_SIMD)
#include "words_put_simd.h"
#endif

static inline void push_word(struct word_writer *out, uint32_t word) {
    if (out->position < out->least + 2) {
        out->error = QRES_E_SPACE;
        return;
    }
    out->position -= 2;
    qres_store16(out->data + out->position, (uint16_t)word);
}

static inline void put_raw(struct word_writer *out, uint32_t *state,
                           uint32_t raw, unsigned bits) {
    if (bits != 0) {
        if (*state >> (32 - bits) != 0) {
            push_word(out, *state);
            *state >>= 16;
        }
        *state = *state << bits | raw;
    }
}

static void find_symbols(const struct lanes *lanes, struct symbol *symbols) {
    for (unsigned c = 0; c < lanes->plan.contexts; c++) {
        uint32_t start = 0;

        for (unsigned i = 0; i < lanes->token_end; i++) {
            uint32_t frequency = lanes->frequencies[c][i];

            if (frequency != 0) {
                symbols[i] = (struct symbol){
                    frequency > 1 ? (uint32_t)(((uint64_t)1 << 32) / frequency)
                                  : UINT32_MAX,
                    frequency | start << 16};
                start += frequency;
            }
        }
        symbols += LANES_TOKENS;
    }
}

/* bits: of `raw`, those that go with the token. */
static inline void put_token(const struct lanes_plan *plan,
                             struct word_writer *out, uint32_t *state,
                             const struct symbol *symbol, uint32_t raw,
                             unsigned bits) {
    uint32_t frequency = symbol->slots & 0xffff;
    uint32_t quotient;
    uint32_t rest;

    QRES_ASSERT(frequency != 0);
    if (*state >= (uint64_t)frequency << (32 - plan->slot_bits - bits)) {
        push_word(out, *state);
        *state >>= 16;
    }
    /* One too small at most. */
    quotient = (uint32_t)((uint64_t)*state * symbol->reciprocal >> 32);
    rest = *state - quotient * frequency;
    if (rest >= frequency) {
        quotient++;
        rest -= frequency;
    }
    *state = ((quotient << bits | (raw & (((uint32_t)1 << bits) - 1)))
              << plan->slot_bits) +
             rest + (symbol->slots >> 16);
}

/* Eight lanes at a step: first what is read last. */
static void put_group(const struct lanes *lanes, struct word_writer *out,
                      uint32_t *states, const struct symbol *symbols,
                      size_t at) {
    const struct lanes_plan *plan = &lanes->plan;
    const uint16_t *codes = lanes->codes + at;
    const uint32_t *residuals = lanes->residuals + at;
    unsigned most = 16u - plan->slot_bits;
    unsigned raw_bits[LANES_GROUP];
    unsigned any = 0;

    for (unsigned l = 0; l < LANES_GROUP; l++) {
        unsigned token = codes[l] % LANES_TOKENS;

        raw_bits[l] =
            token < LANES_REGULAR ? lanes_raw_bits(token, plan->mantissa) : 0;
        any |= raw_bits[l] > most;
    }
    for (unsigned round = any ? 2 : 0; round-- > 0;) {
        unsigned done = most + 16 * round;

        for (unsigned l = LANES_GROUP; l-- > 0;) {
            if (raw_bits[l] > done) {
                unsigned bits = raw_bits[l] - done;

                bits = bits < 16 ? bits : 16;
                put_raw(out, &states[l],
                        residuals[l] >> plan->cut >> done &
                            (((uint32_t)1 << bits) - 1),
                        bits);
            }
        }
    }
    for (unsigned l = LANES_GROUP; l-- > 0;) {
        unsigned context = lanes_context(plan, codes[l] / LANES_TOKENS);

        put_token(plan, out, &states[l],
                  &symbols[context * LANES_TOKENS + codes[l] % LANES_TOKENS],
                  residuals[l] >> plan->cut,
                  raw_bits[l] < most ? raw_bits[l] : most);
    }
}

/* By a kernel as far as there is room for it; returns the steps left. */
static size_t put_quickly(const struct lanes *lanes, struct word_writer *out,
                          uint32_t *states, const struct symbol *symbols) {
#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        return wide_put(lanes, out, states, symbols);
    }
#endif
    (void)out;
    (void)states;
    (void)symbols;
    return lanes->steps;
}

static void put_words(uint64_t *words, size_t width, uint8_t *out) {
    for (size_t l = 0; l < width; l++) {
        qres_store32(out + 4 * l, (uint32_t)words[l]);
        words[l] >>= 32;
    }
}

/* Low bits of all lanes, a word of each in turns. */
static void put_planes(struct lanes *lanes, uint8_t *out) {
    unsigned cut = lanes->plan.cut;
    size_t width = lanes->width;
    uint64_t *words = lanes->highs; /* free by now */
    unsigned used = 0;              /* bits of each */
    uint32_t low = ((uint32_t)1 << cut % 32) - 1;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (WIDE_SPECIALISES && cut != 0 && simd_is_available()) {
        wide_put_planes(lanes, out);
        return;
    }
#endif
    memset(words, 0, width * sizeof *words);
    for (size_t t = 1; cut != 0 && t < lanes->steps; t++) {
        const uint32_t *residuals = lanes->residuals + t * width;

        for (size_t l = 0; l < width; l++) {
            words[l] |= (uint64_t)(residuals[l] & low) << used;
        }
        used += cut;
        if (used >= 32) {
            put_words(words, width, out);
            out += 4 * width;
            used -= 32;
        }
    }
    if (used != 0) {
        put_words(words, width, out);
    }
}

int qres_lanes_words_put(struct lanes *lanes, const uint16_t *lows,
                         struct qres_bit_writer *bits) {
    size_t width = lanes->width;
    size_t head = bits->position;
    size_t fixed = 4 * width * (lanes_plane_words(lanes) + 1);
    struct symbol *symbols = (void *)lanes->slots; /* free by now */
    struct word_writer out = {(void *)lanes->references, 0, 0, QRES_OK};
    size_t room = 6 * lanes->steps * width; /* three words per value suffice */
    uint32_t *states = lanes->states;
    size_t size;
    size_t t;

    _Static_assert(sizeof *symbols * LANES_CONTEXTS * LANES_TOKENS <=
                       sizeof lanes->slots,
                   "room");
    if (bits->size - head < fixed) {
        return QRES_E_SPACE;
    }
    /* The margin lets the kernel finish a page that barely fits. */
    _Static_assert(
        6 * LANES_CELLS + WORDS_PUT_MARGIN <= sizeof lanes->references, "room");
    room = room < bits->size - head - fixed ? room : bits->size - head - fixed;
    out.least = WORDS_PUT_MARGIN;
    out.position = out.least + room;
    put_planes(lanes, bits->data + head);
    find_symbols(lanes, symbols);
    for (unsigned l = 0; l < width; l++) {
        states[l] = LANES_STATE_LEAST | lows[l];
    }
    t = put_quickly(lanes, &out, states, symbols);
    while (t-- > 1 && out.error == QRES_OK) {
        for (size_t l = width; l != 0; l -= LANES_GROUP) {
            put_group(lanes, &out, states + l - LANES_GROUP, symbols,
                      t * width + l - LANES_GROUP);
        }
    }
    if (out.error != QRES_OK || out.position < out.least) {
        return QRES_E_SPACE;
    }
    for (unsigned l = 0; l < width; l++) {
        qres_store32(bits->data + head + fixed - 4 * (width - l), states[l]);
    }
    size = out.least + room - out.position;
    memcpy(bits->data + head + fixed, out.data + out.position, size);
    bits->position = head + fixed + size;
    return QRES_OK;
}
