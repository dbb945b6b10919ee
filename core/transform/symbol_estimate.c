/*
 * symbol_estimate.c: estimates what the symbol coder would gain.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 *
 * The coder is too slow to try on every sequence. Here a few contexts each
 * count whole symbols in one stretch, and fall back on the distribution of the
 * differences (Witten and Bell, The zero-frequency problem, 1991).
 */
#include "step_search.h"

#include <string.h>

#define STRETCH_MIN 512
#define STRETCH_MAX 4096
#define HISTORY     3 /* values before the stretch */
#define CHANCE_BITS 20

struct tally {
    uint16_t check;
    uint16_t count;
};

struct stretch {
    const int64_t *values;
    uint32_t *symbols; /* hashes of values or differences, from -HISTORY */
    uint32_t *contexts;
    uint16_t *fallback; /* Q8 bits without a context */
    struct tally *table;
    unsigned table_bits;
    uint32_t count;
    uint32_t warm_up; /* values that are learned but not counted */
};

static uint16_t *find_count(const struct stretch *stretch, uint32_t key) {
    uint32_t hash = key * 0x9e3779b1u;
    struct tally *tally = &stretch->table[hash >> (32 - stretch->table_bits)];

    tally->count &= (uint16_t)(0u - (tally->check == (uint16_t)hash));
    tally->check = (uint16_t)hash;
    return &tally->count;
}

static uint32_t weigh_fallback(const struct stretch *stretch) {
    const int64_t *before = stretch->values - 1;
    uint16_t counts[65] = {0};
    uint32_t bits = 1;

    for (size_t i = 0; i < stretch->count; i++) {
        unsigned length = qres_bit_length64(
            qres_abs64(qres_sub64_wrap(stretch->values[i], before[i])));

        stretch->fallback[i] = (uint16_t)length;
        counts[length]++;
    }
    for (size_t i = 0; i < stretch->count; i++) {
        unsigned length = stretch->fallback[i];

        stretch->fallback[i] =
            (uint16_t)(256 * length + log2_q8(stretch->count) -
                       log2_q8(counts[length]));
        bits += i >= stretch->warm_up ? stretch->fallback[i] : 0;
    }
    return bits;
}

static uint32_t weigh_contexts(const struct stretch *stretch) {
    int32_t bits = 0;

    memset(stretch->table, 0, sizeof *stretch->table << stretch->table_bits);
    for (size_t i = 0; i < stretch->count; i++) {
        uint32_t context = stretch->contexts[i];
        uint32_t seen =
            (*find_count(stretch, context * 31 + stretch->symbols[i] + 2))++;
        uint32_t total = (*find_count(stretch, context))++;
        uint16_t *kinds = find_count(stretch, context + 1);
        uint32_t escape = 2u * *kinds + 1u;
        uint32_t fallback = stretch->fallback[i];
        /* About 2^-fallback. */
        uint64_t chance = fallback >> 8 < CHANCE_BITS
                              ? (uint32_t)(512 - (fallback & 255))
                                        << (CHANCE_BITS - 9) >>
                                    (fallback >> 8)
                              : 0;

        *kinds = (uint16_t)(*kinds + (seen == 0));
        if (i >= stretch->warm_up) {
            bits +=
                (int32_t)log2_q8((total > seen ? total : seen) + escape) -
                (seen == 0 ? (int32_t)log2_q8(escape) - (int32_t)fallback
                           : (int32_t)log2_q8(((uint64_t)seen << CHANCE_BITS) +
                                              escape * chance) -
                                 256 * CHANCE_BITS);
        }
    }
    return bits > 0 ? (uint32_t)bits : 0;
}

static uint32_t weigh_history(const struct stretch *stretch, size_t order) {
    memset(stretch->contexts, 0, stretch->count * sizeof *stretch->contexts);
    for (size_t back = 1; back <= order; back++) {
        const uint32_t *earlier = stretch->symbols - back;

        for (size_t i = 0; i < stretch->count; i++) {
            stretch->contexts[i] = stretch->contexts[i] * 33 + earlier[i] + 5;
        }
    }
    return weigh_contexts(stretch);
}

/* Values depend on an operand's value, and differences on its changes. */
static uint32_t weigh_operands(const struct stretch *stretch,
                               const struct sequence *sequence,
                               const int64_t *numbers, int is_difference) {
    const uint16_t *rows =
        sequence->rows + (stretch->values - sequence->values) - 1;

    memset(stretch->contexts, 0, stretch->count * sizeof *stretch->contexts);
    for (unsigned k = 0; k < (is_difference ? QRES_CONTEXTS_MAX : 1); k++) {
        const int64_t *cells = operand_cells(sequence, numbers[k]);

        for (size_t i = 0; cells != NULL && i < stretch->count; i++) {
            int64_t now = cells[rows[i + 1]];

            stretch->contexts[i] =
                hash_value(stretch->contexts[i] +
                           (is_difference ? 1u + (now != cells[rows[i]]) +
                                                (now < cells[rows[i]])
                                          : (uint64_t)now));
        }
    }
    return weigh_contexts(stretch);
}

uint32_t qres_estimate_symbols(struct scratch scratch,
                               const struct sequence *sequence,
                               const struct tree_step *step) {
    int is_difference = step->parameters[SYMBOL_WIDTH] == 0;
    uint32_t available = sequence->count - HISTORY - 1;
    uint32_t count = available / 8;
    struct stretch stretch;
    uint32_t plain;
    uint32_t least;

    count = count < STRETCH_MIN   ? STRETCH_MIN
            : count > STRETCH_MAX ? STRETCH_MAX
                                  : count;
    stretch.count = count < available ? count : available;
    stretch.warm_up = stretch.count < available / 2 ? stretch.count / 2 : 0;
    stretch.values = sequence->values + (available - stretch.count) / 2 + 1;
    stretch.table_bits = qres_bit_length64(stretch.count - 1) + 2;
    stretch.table =
        SCRATCH_ARRAY(&scratch, struct tally, (size_t)1 << stretch.table_bits);
    stretch.symbols =
        SCRATCH_ARRAY(&scratch, uint32_t, stretch.count + HISTORY);
    stretch.contexts = SCRATCH_ARRAY(&scratch, uint32_t, stretch.count);
    stretch.fallback = SCRATCH_ARRAY(&scratch, uint16_t, stretch.count);
    for (size_t i = 0; i < stretch.count + HISTORY; i++) {
        const int64_t *value = stretch.values + i;

        stretch.symbols[i] = hash_value(
            (uint64_t)value[0] - (is_difference ? (uint64_t)value[-1] : 0));
    }
    stretch.values += HISTORY;
    stretch.symbols += HISTORY;
    plain = weigh_fallback(&stretch);
    least = UINT32_MAX;
    for (size_t order = 0; order <= HISTORY; order += 1 + order) {
        uint32_t bits = weigh_history(&stretch, order);

        least = bits < least ? bits : least;
    }
    if (step->parameters[SYMBOL_CONTEXTS] != 0) {
        uint32_t bits =
            weigh_operands(&stretch, sequence,
                           step->parameters + SYMBOL_CONTEXTS, is_difference);

        least = bits < least ? bits : least;
    }
    return (uint32_t)((uint64_t)least * 256 / (plain + 256));
}
