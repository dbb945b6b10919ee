/*
 * tokens_table.c: the tables that the encoder and the decoder of tokens share.
 *
 * Module: transform. Spec: spec/pipeline.md 4.
 */
#include "tokens.h"

static uint32_t frequency_of(const struct token_table *table, unsigned token) {
    return (uint32_t)table->weights[token] * table->weights[token];
}

/* Rare tokens get one state each, and the others share the rest. */
static int divide_states(struct token_table *table, uint32_t states) {
    uint32_t total = 0;
    uint32_t used = 0;
    uint32_t rest = states;
    uint32_t common = 0;
    uint32_t given = 0;

    for (unsigned t = 0; t < table->count; t++) {
        total += frequency_of(table, t);
        used += table->weights[t] != 0;
    }
    if (used == 0 || 2 * used > states) {
        return 0;
    }
    for (unsigned t = 0; t < table->count; t++) {
        uint32_t frequency = frequency_of(table, t);
        int is_rare = frequency * (states - used) < total;

        table->slots[t] = is_rare && frequency != 0;
        rest -= table->slots[t];
        common += is_rare ? 0 : frequency;
    }
    QRES_ASSERT(common != 0); /* the most frequent token is not rare */
    for (uint32_t t = 0, sum = 0; t < table->count; t++) {
        if (table->slots[t] == 0 && table->weights[t] != 0) {
            sum += frequency_of(table, t);
            table->slots[t] = (uint16_t)(sum * rest / common - given);
            given += table->slots[t];
        }
    }
    return 1;
}

int qres_token_table_build(struct token_table *table, unsigned log) {
    size_t states = (size_t)1 << log;
    size_t stride = states / 2 + states / 8 + 3;
    uint8_t *next = table->sorted;

    if (!divide_states(table, (uint32_t)states)) {
        return 0;
    }
    for (unsigned t = 0; t < table->count; t++) {
        size_t slots = table->slots[t];
        size_t i = 0;

        do {
            qres_store64(next + i, t * (uint64_t)0x0101010101010101u);
            i += 8;
        } while (i < slots);
        next += slots;
    }
    for (size_t i = 0; i < states; i++) {
        table->owners[i * stride & (states - 1)] = table->sorted[i];
    }
    return 1;
}

void qres_token_classes(const struct tree_step *step, unsigned token_count,
                        unsigned shift, uint16_t *classes) {
    const int64_t *limits = step->parameters + TOKEN_LIMITS;
    size_t end = (size_t)4 * token_count << step->parameters[TOKEN_RATE];
    size_t activity = 0;

    for (unsigned c = 0; activity < end; c++) {
        size_t limit = end;

        if (c + 1 < TOKEN_CLASSES_MAX && limits[c] != 0 &&
            (size_t)limits[c] < end) {
            limit = (size_t)limits[c];
        }
        for (; activity < limit; activity++) {
            classes[activity] = (uint16_t)(c << shift);
        }
    }
}
