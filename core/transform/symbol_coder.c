/*
 * symbol_coder.c: context mixing for values that recur rather than drift.
 *
 * Module: transform. Spec: spec/transforms.md 6. All constants are format.
 *
 * Several guessers remember the value that last followed their context. The
 * most reliable guess is offered first, then the previous value, so predictable
 * data takes one binary decision per value. Other values are spelled out bit by
 * bit. Each decision mixes the statistics of several contexts in the logistic
 * domain (Mahoney, Adaptive weighing of context models, 2005).
 */
#include "symbol_coder.h"
#include "symbol_simd.h"

#include <string.h>

#ifdef __GNUC__
#define PREFETCH_COUNTER(address) __builtin_prefetch(address)
#else
#define PREFETCH_COUNTER(address) ((void)0)
#endif

static uint32_t combine(uint32_t hash, uint64_t value) {
    value = (value ^ value >> 32) + (uint64_t)hash * 0x2545f491u + 1;
    return (uint32_t)(value * HASH_MULTIPLIER >> 32);
}

static int16_t stretch(int16_t chance) {
    return (int16_t)qres_logistic_stretch((uint32_t)(chance + 32768) >> 4 | 1);
}

/* `rate` is in units of 2^-15. */
static void adapt(int16_t *chance, unsigned bit, int32_t rate) {
    int32_t error = 65535 * (int32_t)bit - 32768 - *chance;

    *chance = (int16_t)(*chance + qres_asr32(error * rate, 15));
}

/* Looks up the mixer's inputs. Returns the number of contexts seen before. */
static unsigned find_inputs(struct symbol_coder *coder, unsigned decision,
                            uint32_t node) {
    uint32_t hashes[CONTEXT_COUNT];
    size_t count = coder->context_count;
    unsigned known = 0;

    /* Three short loops, so that the cache misses of all contexts overlap. */
    for (size_t i = 0; i < count; i++) {
        hashes[i] = (coder->contexts[i] ^ node) * 0x9e3779b1u;
        coder->selected[i] =
            &coder->counters[hashes[i] >> (32 - coder->table_bits)];
        PREFETCH_COUNTER(coder->selected[i]);
    }
    for (size_t i = 0; i < count; i++) {
        struct counter *counter = coder->selected[i];
        unsigned check = hashes[i] << 1 & 0xfc00;
        /* A mask, because a branch would be mispredicted. */
        int kept = -((counter->state & 0xfc00u) == check);
        unsigned state = (unsigned)(counter->state & kept) | check;
        unsigned seen = state >> 4 & SEEN_MAX;
        int16_t *shared =
            &coder->by_history[decision][i]
                              [16 * (31 ^ qres_clz32(2 * seen + 1)) +
                               (state & 15)];

        counter->state = (uint16_t)state;
        counter->chance = (int16_t)(counter->chance & kept);
        coder->shared[i] = shared;
        coder->inputs[i] = counter->chance;
        known += seen != 0;
    }
    for (size_t i = 0; i < count; i++) {
        coder->inputs[i] = stretch(coder->inputs[i]);
        coder->inputs[CONTEXT_COUNT + i] = stretch(*coder->shared[i]);
    }
    return known;
}

static void update_counters(struct symbol_coder *coder, unsigned bit) {
    for (unsigned i = 0; i < coder->context_count; i++) {
        struct counter *counter = coder->selected[i];
        unsigned state = counter->state;
        unsigned seen = state >> 4 & SEEN_MAX;

        adapt(&counter->chance, bit, coder->rates[seen]);
        adapt(coder->shared[i], bit, SHARED_RATE);
        counter->state =
            (uint16_t)((state & ~15u) + (seen < SEEN_MAX ? 16 : 0) +
                       ((state << 1 | bit) & 15));
    }
}

static unsigned decide_in_order(struct symbol_coder *coder, unsigned decision,
                                uint32_t node, unsigned bit) {
    unsigned known = find_inputs(coder, decision, node);
    int32_t *weights = coder->weights[decision][known];
    int32_t sum = 0;
    int16_t error;

    for (unsigned i = 0; i < INPUT_COUNT; i++) {
        sum += (int16_t)(qres_asr32(weights[i], 16) + WEIGHT_START) *
               coder->inputs[i];
    }
    error = code_mixed(coder, sum, &bit);
    for (unsigned i = 0; i < INPUT_COUNT; i++) {
        weights[i] = qres_int32((uint32_t)weights[i] +
                                (uint32_t)(error * coder->inputs[i]));
    }
    update_counters(coder, bit);
    return bit;
}

/* Encodes `bit`, or ignores it and decodes one. Returns the bit. */
static unsigned code_bit(struct symbol_coder *coder, unsigned decision,
                         uint64_t node, unsigned bit) {
    uint32_t hash = combine(decision, node);

#ifdef QRES_AVX2
    if (coder->has_vectors) {
        unsigned coded = decide_at_once(coder, decision, hash, bit);

        if (coded != COUNTERS_COLLIDE) {
            return coded;
        }
    }
#endif
    return decide_in_order(coder, decision, hash, bit);
}

/* Codes the low `count` bits of `bits`. Returns them after a leading 1. */
static uint64_t code_tree(struct symbol_coder *coder, uint64_t prefix,
                          uint64_t bits, unsigned count) {
    uint64_t node = 1;

    while (count-- != 0) {
        node = 2 * node +
               code_bit(coder, node < 4 ? DECISION_LEADING : DECISION_TRAILING,
                        node << 8 | prefix, bits >> count & 1);
    }
    return node;
}

/* Codes a bit length of 1 to 64 by walking from the expected one. */
static unsigned code_length(struct symbol_coder *coder, unsigned sign,
                            unsigned actual) {
    unsigned length = (unsigned)coder->parameters[SYMBOL_LENGTH] + 1;
    unsigned start = length;

    while (length < 64 && code_bit(coder, DECISION_LENGTH, 2 * length + sign,
                                   actual > length)) {
        length++;
    }
    while (length <= start && length > 1 &&
           code_bit(coder, DECISION_LENGTH, 2 * length + sign - 2,
                    actual < length)) {
        length--;
    }
    return length;
}

static uint64_t code_difference(struct symbol_coder *coder, int64_t actual) {
    unsigned precision = (unsigned)coder->parameters[SYMBOL_PRECISION];
    uint64_t size = qres_abs64(actual);
    unsigned sign = code_bit(coder, DECISION_SIGN, 0, actual < 0);
    unsigned rest = code_length(coder, sign, qres_bit_length64(size)) - 1;
    unsigned raw = rest > precision ? rest - precision : 0;
    uint64_t high = code_tree(coder, 2 * rest + sign, size >> raw, rest - raw);

    if (coder->out != NULL) {
        qres_range_put_bits(coder->out, size, raw);
    } else {
        size = high << raw | qres_range_get_bits(coder->in, raw);
    }
    return sign != 0 ? 0 - size : size;
}

static void find_operand_contexts(struct symbol_coder *coder, size_t index) {
    const struct sequence *sequence = coder->sequence;
    uint32_t *contexts = coder->contexts;
    uint32_t changes = 0;
    uint32_t hashes[QRES_CONTEXTS_MAX] = {0};

    for (unsigned i = 0; i < QRES_CONTEXTS_MAX; i++) {
        int64_t number = coder->parameters[SYMBOL_CONTEXTS + i];
        const int64_t *cells = operand_cells(sequence, number);

        if (cells != NULL) {
            int64_t now = cells[sequence->rows[index]];
            int64_t before = cells[sequence->rows[index - (index != 0)]];

            hashes[i] = combine(0, (uint64_t)now);
            changes =
                4 * changes +
                (operand_is_null(sequence->operands->formats[number - 1], now)
                     ? 3u
                     : (now != before) + (unsigned)(now < before));
        }
    }
    contexts[5] = combine(hashes[0], 5);
    contexts[6] = combine(2 * changes + (coder->run != 0), 6);
    contexts[7] = combine(hashes[0] + 3 * hashes[1], coder->values[0]);
    coder->guess_contexts[3] = hashes[0];
    coder->guess_contexts[4] = hashes[0] + 3 * hashes[1] + 5 * hashes[2];
}

static void find_contexts(struct symbol_coder *coder, size_t index) {
    int has_width = coder->parameters[SYMBOL_WIDTH] != 0;
    const uint32_t *recent = has_width ? coder->values : coder->steps;
    uint32_t *contexts = coder->contexts;

    contexts[1] = combine(has_width ? 0 : coder->activity >> 4, 1);
    contexts[2] = combine(coder->values[0], 2);
    contexts[3] = combine(recent[0], recent[1]);
    contexts[4] = combine(16 + (coder->run < RUN_MAX ? coder->run : RUN_MAX),
                          (uint64_t)coder->last_change);
    coder->guess_contexts[0] = coder->step_trail;
    coder->guess_contexts[1] = coder->value_trail;
    coder->guess_contexts[2] = combine(coder->values[0], coder->values[1]);
    if (coder->context_count > OWN_CONTEXT_COUNT) {
        find_operand_contexts(coder, index);
    }
}

/* Returns the guesser that is most likely to be right. */
static unsigned find_guesses(struct symbol_coder *coder) {
    const int64_t *values = coder->sequence->values;
    int32_t highest = INT32_MIN;
    unsigned best = 0;

    for (unsigned i = 0; i < coder->guesser_count; i++) {
        uint32_t hash = combine(coder->guess_contexts[i], i);
        struct guess *guess = &coder->guesses[hash >> (32 - coder->table_bits)];
        int64_t value = coder->last;

        if (guess->check != (uint8_t)hash) {
            guess->check = (uint8_t)hash;
            guess->history = 0;
        }
        if (guess->history != 0) {
            size_t at = guess->index;

            /* The first guesser repeats a difference, the others a value. */
            value = i != 0
                        ? values[at]
                        : qres_add64_wrap(
                              value, qres_sub64_wrap(values[at],
                                                     values[at - (at != 0)]));
        }
        coder->guessers[i] = guess;
        coder->guessed[i] = value;
        if (coder->reliability[i][guess->history] > highest) {
            highest = coder->reliability[i][guess->history];
            best = i;
        }
    }
    return best;
}

/* Codes whether `actual` equals `offer`, given the guessers that agree. */
static unsigned code_offer(struct symbol_coder *coder, int64_t offer,
                           int64_t actual) {
    uint32_t support = 0;
    unsigned decision = offer == coder->last ? DECISION_SAME : DECISION_GUESS;

    for (unsigned i = 0; i < coder->guesser_count; i++) {
        unsigned history = coder->guessers[i]->history;
        unsigned was_right = history > 1 ? history & 1 : 0;

        support =
            8 * support +
            (history == 0 ? 0
                          : 1 + 2 * was_right + (coder->guessed[i] == offer));
    }
    coder->contexts[0] = combine(support, 1000);
    return code_bit(coder, decision, 0, actual == offer);
}

static int64_t code_value(struct symbol_coder *coder, int64_t actual) {
    unsigned width = (unsigned)coder->parameters[SYMBOL_WIDTH];
    uint64_t base =
        (uint64_t)(width != 0 ? coder->parameters[SYMBOL_ORIGIN] : coder->last);
    unsigned best = find_guesses(coder);
    int64_t guess = coder->guessed[best];

    if (guess != coder->last &&
        coder->reliability[best][coder->guessers[best]->history] >
            RELIABILITY_MIN &&
        code_offer(coder, guess, actual)) {
        return guess;
    }
    if (code_offer(coder, coder->last, actual)) {
        return coder->last;
    }
    coder->contexts[0] = combine(0, (uint64_t)guess - base);
    if (width == 0) {
        unsigned cut = qres_bit_length64(qres_abs64(coder->last_change) >> 2);

        coder->contexts[4] =
            combine(128 + 2 * cut + (coder->run != 0),
                    (uint64_t)qres_asr64(coder->last_change, cut));
        return qres_int64(
            base + code_difference(coder, qres_int64((uint64_t)actual - base)));
    }
    return qres_int64(base +
                      code_tree(coder, 0, (uint64_t)actual - base, width) -
                      ((uint64_t)1 << width));
}

static void learn_value(struct symbol_coder *coder, size_t index) {
    int64_t value = coder->sequence->values[index];
    int64_t difference = qres_sub64_wrap(value, coder->last);

    for (unsigned i = 0; i < coder->guesser_count; i++) {
        struct guess *guess = coder->guessers[i];
        unsigned is_right = coder->guessed[i] == value;
        unsigned history = 2u * guess->history + is_right;

        adapt(&coder->reliability[i][guess->history], is_right,
              RELIABILITY_RATE);
        guess->history = (uint8_t)(history < 2    ? 1
                                   : history < 32 ? history
                                                  : 16 + (history & 15));
        guess->index = (uint16_t)index;
    }
    coder->values[1] = coder->values[0];
    coder->values[0] = combine(0, (uint64_t)value);
    coder->steps[1] = coder->steps[0];
    coder->steps[0] = combine(1, (uint64_t)difference);
    coder->value_trail = (coder->value_trail << 6) + coder->values[0];
    coder->step_trail = (coder->step_trail << 8) + coder->steps[0];
    coder->activity =
        (3 * coder->activity + 16 * qres_bit_length64(qres_abs64(difference))) /
        4;
    coder->run++;
    if (difference != 0) {
        coder->last_change = difference;
        coder->run = 0;
    }
    coder->last = value;
}

void qres_symbols_begin(const struct sequence *sequence,
                        const struct tree_step *step, void *work,
                        struct qres_range_encoder *out,
                        struct qres_range_decoder *in) {
    struct symbol_coder *coder = work;
    unsigned bits = qres_bit_length64(sequence->count) + 5;
    int has_operands = step->parameters[SYMBOL_CONTEXTS] != 0;

    bits = bits < COUNTER_BITS_MAX ? bits : COUNTER_BITS_MAX;
    memset(coder, 0,
           offsetof(struct symbol_coder, counters) +
               (sizeof(struct counter) << bits));
    memset(coder->guesses, 0, sizeof(struct guess) << bits);
    coder->out = out;
    coder->in = in;
    coder->sequence = sequence;
    coder->parameters = step->parameters;
    coder->table_bits = bits;
#ifdef QRES_AVX2
    coder->has_vectors = simd_is_available();
#endif
    coder->context_count = has_operands ? CONTEXT_COUNT : OWN_CONTEXT_COUNT;
    coder->guesser_count = has_operands ? GUESSER_COUNT : OWN_GUESSER_COUNT;
    coder->last = step->parameters[SYMBOL_ORIGIN];
    for (unsigned seen = 0; seen <= SEEN_MAX; seen++) {
        coder->rates[seen] = (int32_t)(65536 / (2 * seen + 3));
    }
    coder->rates[SEEN_MAX] = SETTLED_RATE;
}

size_t qres_symbols_code(void *work, size_t start, size_t end) {
    struct symbol_coder *coder = work;
    const struct sequence *sequence = coder->sequence;
    const struct qres_range_encoder *out = coder->out;

    for (size_t i = start; i < end && (out == NULL || out->error == QRES_OK);
         i++) {
        find_contexts(coder, i);
        sequence->values[i] =
            code_value(coder, out != NULL ? sequence->values[i] : 0);
        learn_value(coder, i);
    }
    return coder->decisions;
}
