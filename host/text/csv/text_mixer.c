/*
 * text_mixer.c: the context-mixing model of text pages of form 2.
 *
 * Module: text/csv. Spec: spec/table.md 4.1. All constants are part of the
 * format.
 *
 * The design follows PAQ (Mahoney, 2005). Each context gives two predictions
 * for a bit: its frequency in that context, and its frequency after the same
 * recent bits in any context of that kind. A linear mixer adds their logits.
 */
#include "text_csv_private.h"

#include <stdbool.h>
#include <stdlib.h>

#include "qres/bits.h"

#define ORDERS       7
#define CONTEXTS     (ORDERS + 3)
#define INPUTS       (2 * CONTEXTS)
#define BUCKETS      65536 /* one holds half a byte in one context */
#define HISTORY_BITS 7
#define WEIGHT_FIRST 8192 /* Q16 */
#define WEIGHT_MAX   (1 << 20)

/* Zeroed: even odds, and never used. */
struct counter {
    int16_t p; /* probability of a 1, minus 32768 */
    uint8_t count;
    uint8_t history; /* the last bits, newest lowest */
};

struct bucket {
    uint32_t hash;
    struct counter nodes[15];
};

struct text_mixer {
    struct qres_range_decoder *decoder;
    uint32_t contexts[CONTEXTS];
    uint32_t word;      /* hash of the letters since the last other byte */
    uint32_t last_word; /* and of the word before them */
    uint32_t classes;   /* of the last bytes, newest lowest */
    int32_t rate;
    /* By the number of contexts that have seen the node; less WEIGHT_FIRST. */
    int32_t weights[CONTEXTS + 1][INPUTS];
    struct counter by_history[CONTEXTS][2 << HISTORY_BITS];
    struct bucket buckets[BUCKETS];
};

static int32_t logit_of(const struct counter *counter) {
    return qres_logistic_stretch((uint32_t)(counter->p + 32768) >> 4 | 1u);
}

static void count_bit(struct counter *counter, unsigned bit, unsigned limit) {
    counter->p =
        (int16_t)(counter->p + 2 * ((bit ? 32767 : -32768) - counter->p) /
                                   (2 * counter->count + 3));
    counter->count = (uint8_t)(counter->count + (counter->count < limit));
    counter->history = (uint8_t)((unsigned)counter->history << 1 | bit);
}

/* One of two neighbours; a new context replaces the less used one. */
static struct bucket *find_bucket(struct text_mixer *mixer, uint32_t hash) {
    struct bucket *first = &mixer->buckets[hash % BUCKETS];
    struct bucket *second = &mixer->buckets[hash % BUCKETS ^ 1u];

    if (first->hash != hash &&
        (second->hash == hash ||
         second->nodes[0].count < first->nodes[0].count)) {
        first = second;
    }
    if (first->hash != hash) {
        *first = (struct bucket){.hash = hash};
    }
    return first;
}

static unsigned mix_bit(struct text_mixer *mixer,
                        struct qres_range_encoder *encoder,
                        struct bucket *const buckets[CONTEXTS], unsigned node,
                        unsigned bit) {
    struct counter *counters[INPUTS];
    int32_t logits[INPUTS];
    int32_t *weights;
    unsigned seen = 0;
    int64_t sum = 0;
    uint32_t p;

    for (unsigned i = 0; i < CONTEXTS; i++) {
        struct counter *own = &buckets[i]->nodes[node - 1];
        unsigned top =
            1u << (own->count < HISTORY_BITS ? own->count : HISTORY_BITS);
        struct counter *shared =
            &mixer->by_history[i][top | (own->history & (top - 1))];

        if (shared->count == 0) {
            shared->p = own->p;
        }
        counters[i] = own;
        counters[CONTEXTS + i] = shared;
        logits[i] = own->count != 0 ? logit_of(own) : 0;
        logits[CONTEXTS + i] = own->count != 0 ? logit_of(shared) : 0;
        seen += own->count != 0;
    }
    weights = mixer->weights[seen];
    for (unsigned i = 0; i < INPUTS; i++) {
        sum += (int64_t)logits[i] * (weights[i] + WEIGHT_FIRST);
    }
    p = qres_logistic_squash(sum / 65536);
    if (encoder != NULL) {
        qres_range_put_at(encoder, p, bit);
    } else {
        bit = qres_range_get_at(mixer->decoder, p);
    }
    for (unsigned i = 0; i < INPUTS; i++) {
        int32_t error = (int32_t)(bit << 12) - (int32_t)p;
        int32_t weight =
            weights[i] + qres_asr32(error * logits[i] * mixer->rate + 8192, 14);

        if (weight > -WEIGHT_MAX && weight < WEIGHT_MAX) {
            weights[i] = weight;
        }
        count_bit(counters[i], bit, i < CONTEXTS ? 24 : 255);
    }
    return bit;
}

/* Codes four bits; `half` is 0, or 16 plus the high half of the byte. */
static unsigned mix_half(struct text_mixer *mixer,
                         struct qres_range_encoder *encoder, unsigned half,
                         unsigned value) {
    struct bucket *buckets[CONTEXTS];
    unsigned node = 1;

    for (unsigned i = 0; i < CONTEXTS; i++) {
        buckets[i] = find_bucket(
            mixer,
            qres_text_hash(qres_text_hash(mixer->contexts[i]) + 32 * i + half));
    }
    for (unsigned i = 4; i-- > 0;) {
        node =
            node << 1 | mix_bit(mixer, encoder, buckets, node, value >> i & 1u);
    }
    return node - 16;
}

/* Sets the contexts for the byte that follows text[0..size). */
static void find_contexts(struct text_mixer *mixer, const uint8_t *text,
                          size_t size) {
    static const uint8_t orders[ORDERS] = {0, 1, 2, 3, 4, 10, 24};
    uint32_t byte = text[size - 1];
    bool is_letter = (byte | 32u) - 'a' < 26;
    uint32_t kind = is_letter         ? (byte & 32u) + 'A'
                    : byte - '0' < 10 ? '0'
                                      : byte;
    uint32_t hash = 0;
    size_t used = 0;

    for (unsigned i = 0; i < ORDERS; i++) {
        for (; used < orders[i] && used < size; used++) {
            hash = qres_text_hash(hash + text[size - 1 - used] + 1);
        }
        mixer->contexts[i] = hash;
    }
    if (!is_letter && mixer->word != 0) {
        mixer->last_word = mixer->word;
    }
    mixer->word = is_letter ? qres_text_hash(mixer->word + (byte | 32u)) : 0;
    if (kind == '0' || kind != (mixer->classes & 255u)) {
        mixer->classes = mixer->classes << 8 | kind;
    }
    mixer->contexts[ORDERS] = mixer->word;
    mixer->contexts[ORDERS + 1] = mixer->word + 3 * mixer->last_word;
    mixer->contexts[ORDERS + 2] = mixer->classes;
}

int qres_text_mix(uint8_t *text, size_t size,
                  struct qres_range_encoder *encoder,
                  struct qres_range_decoder *decoder) {
    struct text_mixer *mixer = calloc(1, sizeof *mixer);

    if (mixer == NULL) {
        return QRES_E_MEMORY;
    }
    mixer->decoder = decoder;
    for (size_t i = 0; i < size; i++) {
        unsigned byte = encoder != NULL ? text[i] : 0;
        unsigned high;

        mixer->rate = (int32_t)(2 + 8192 / (1024 + i));
        high = mix_half(mixer, encoder, 0, byte >> 4);
        text[i] =
            (uint8_t)(high << 4 | mix_half(mixer, encoder, 16 + high, byte));
        find_contexts(mixer, text, i + 1);
    }
    free(mixer);
    return QRES_OK;
}
