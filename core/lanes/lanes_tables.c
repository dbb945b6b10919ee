/*
 * lanes_tables.c: how often each token comes, by context.
 *
 * Room: lanes. Spec: spec/format.md 5.14.
 *
 * A value v below 2^32 is a *token* and raw bits: its octave and the first
 * bits behind the leading one make the token, the rest goes as it is. With two
 * bits behind: 0 .. 7 are tokens 0 .. 7, 8 and 9 are token 8, 40 .. 47 are 17.
 *
 * Frequencies are those of a small floating-point number with two bits behind
 * the leading one. The most frequent token takes what the others leave.
 */
#include "lane_state.h"

#include "qres/fix.h"
#include "qres/simd.h"

#include <string.h>

#if LANES_VECTORS && defined(QRES_SIMD)
#include "slots_simd.h"
#endif

#define CODE_MAX      43   /* (4 + 3) * 2^9 = 3584 */
#define FREQUENCY_END 4096 /* slots have 12 bits for it */
#define CODE_START    16
#define RAW_MAX       31

static unsigned frequency_of(unsigned code) {
    return code < 8 ? code : (4 + (code & 3)) << ((code >> 2) - 1);
}

/* The code whose frequency is nearest, in units of 1/16. */
static unsigned code_near(uint32_t target) {
    unsigned code = lanes_token(target / 16, 2); /* rounded down */

    code = code < 1 ? 1 : code > CODE_MAX ? CODE_MAX : code;
    while (code < CODE_MAX &&
           8 * (frequency_of(code) + frequency_of(code + 1)) < target) {
        code++;
    }
    return code;
}

/* ---- contexts ----------------------------------------------------------- */

/* log2(x) in Q16 for x > 0, within 0.001: a cubic between powers of two. */
static uint32_t approximate_log(uint32_t x) {
    unsigned zeros = qres_clz32(x);
    uint32_t fraction = x << zeros >> 15 & 0xffff;
    uint32_t arch = fraction * (65536 - fraction) >> 16;

    return ((31 - zeros) << 16) + fraction +
           (arch * (27714 - (fraction * 10252 >> 16)) >> 16);
}

/* n log2 n, 2^-16 bit. */
static inline uint64_t weight_of(const struct lanes *lanes, uint32_t count) {
    if (count == 0) {
        return 0;
    }
    return (uint64_t)count * (lanes->is_brief
                                  ? approximate_log(count)
                                  : (uint32_t)qres_q16_log2_u64(count).raw);
}

static uint64_t cost_of(const struct lanes *lanes, const uint32_t *counts) {
    /* A token takes about 5 bits of a table; brief searches add its time. */
    uint64_t token_cost = (uint64_t)(lanes->is_brief ? 8 : 5) << 16;
    uint64_t cost = 0;
    uint32_t sum = 0;

    for (unsigned i = 0; i < lanes->token_end; i++) {
        if (counts[i] != 0) {
            sum += counts[i];
            cost += token_cost - weight_of(lanes, counts[i]);
        }
    }
    return cost + weight_of(lanes, sum);
}

/* A run of octaves that have one table. */
struct span {
    unsigned first;
    unsigned end;
    uint64_t cost;
    int64_t gain; /* of joining the next */
};

static void add_counts(const struct lanes *lanes, const struct span *pair,
                       uint32_t *sums) {
    const uint32_t *first = lanes->counts[pair[0].first];
    const uint32_t *second = lanes->counts[pair[1].first];

    for (unsigned i = 0, end = lanes->token_end; i < end; i++) {
        sums[i] = first[i] + second[i];
    }
}

/* What is saved if two neighbours have one table. */
static int64_t join_gain(struct lanes *lanes, const struct span *span) {
    uint32_t *sum = lanes->sums;

    add_counts(lanes, span, sum);
    return (int64_t)(span[0].cost + span[1].cost - cost_of(lanes, sum));
}

/*
 * Joins neighbours as long as that pays, and until there are few enough: the
 * first and the last span are as wide as you like. Counts are at the first
 * octave of a span.
 */
static unsigned join_spans(struct lanes *lanes, struct span *spans,
                           unsigned count) {
    for (unsigned i = 0; i + 1 < count; i++) {
        spans[i].gain = join_gain(lanes, &spans[i]);
    }
    while (count > 1) {
        unsigned at = 0;

        for (unsigned i = 1; i + 1 < count; i++) {
            at = spans[i].gain > spans[at].gain ? i : at;
        }
        if (spans[at].gain < 0 &&
            spans[count - 1].first - spans[0].end + 2 <= LANES_CONTEXTS) {
            break;
        }
        spans[at].cost =
            (uint64_t)((int64_t)(spans[at].cost + spans[at + 1].cost) -
                       spans[at].gain);
        add_counts(lanes, &spans[at], lanes->counts[spans[at].first]);
        spans[at].end = spans[at + 1].end;
        count--;
        memmove(spans + at + 1, spans + at + 2,
                (count - at - 1) * sizeof *spans);
        if (at + 1 < count) {
            spans[at].gain = join_gain(lanes, &spans[at]);
        }
        if (at > 0) {
            spans[at - 1].gain = join_gain(lanes, &spans[at - 1]);
        }
    }
    return count;
}

/* ---- frequencies ------------------------------------------------------ */

/*
 * Rounded up, many tokens may have more slots than there are: the largest
 * shares shrink until the most frequent token has one. `left` is mod 2^32.
 */
static uint32_t make_room(uint16_t *frequencies, uint32_t left) {
    while (left == 0 || left >> 31 != 0) {
        unsigned largest = 0;
        uint32_t frequency;

        for (unsigned i = 1; i < LANES_TOKENS; i++) {
            largest = frequencies[i] > frequencies[largest] ? i : largest;
        }
        frequency = frequencies[largest];
        QRES_ASSERT(frequency > 1);
        frequencies[largest] =
            (uint16_t)frequency_of(code_near(16 * frequency) - 1);
        left += frequency - frequencies[largest];
    }
    return left;
}

static uint8_t find_frequencies(const struct lanes *lanes,
                                const uint32_t *counts, uint16_t *frequencies) {
    unsigned slot_bits = lanes->plan.slot_bits;
    uint32_t total = 0;
    uint32_t left = (uint32_t)1 << slot_bits;
    unsigned most = 0;

    for (unsigned i = 0; i < lanes->token_end; i++) {
        total += counts[i];
        most = counts[i] > counts[most] ? i : most;
    }
    memset(frequencies, 0, LANES_TOKENS * sizeof *frequencies);
    for (unsigned i = 0; i < lanes->token_end; i++) {
        if (counts[i] != 0 && i != most) {
            uint64_t target = ((uint64_t)counts[i] << (slot_bits + 4)) / total;

            frequencies[i] =
                (uint16_t)frequency_of(code_near((uint32_t)target));
            left -= frequencies[i];
        }
    }
    left = make_room(frequencies, left);
    if (left == FREQUENCY_END) {
        frequencies[most == 0] = 1;
        left--;
    }
    frequencies[most] = (uint16_t)left;
    return (uint8_t)most;
}

static unsigned slot_bits_for(const struct lanes *lanes, unsigned contexts) {
    unsigned bits = 12;

    while (bits > 9 && ((contexts << bits) > LANES_SLOTS ||
                        (contexts << bits) > lanes->steps * lanes->width)) {
        bits--;
    }
    return bits;
}

uint64_t qres_lanes_tables_choose(struct lanes *lanes) {
    struct lanes_plan *plan = &lanes->plan;
    struct span *spans = (void *)lanes->slots; /* free by now */
    unsigned count = 0;
    unsigned at = 0;
    uint64_t bits = qres_lanes_tokens_find(lanes) << 16;

    for (unsigned octave = 0; octave < LANES_OCTAVES; octave++) {
        uint64_t cost = cost_of(lanes, lanes->counts[octave]);

        if (cost != 0) {
            spans[count++] = (struct span){octave, octave + 1, cost, 0};
        }
    }
    if (count == 0) {
        spans[count++] = (struct span){0, 1, 0, 0};
        lanes->counts[0][0] = 1;
    }
    count = join_spans(lanes, spans, count);
    plan->lowest = (uint8_t)(spans[0].end - 1);
    plan->contexts = (uint8_t)(spans[count - 1].first - plan->lowest + 1);
    if (count == 1) {
        plan->contexts = 1;
    }
    plan->slot_bits = (uint8_t)slot_bits_for(lanes, plan->contexts);
    for (unsigned c = 0; c < plan->contexts; c++) {
        while (at + 1 < count && spans[at + 1].first <= plan->lowest + c) {
            at++;
        }
        lanes->rests[c] = find_frequencies(
            lanes, lanes->counts[spans[at].first], lanes->frequencies[c]);
    }
    for (unsigned i = 0; i < count; i++) {
        bits += spans[i].cost;
    }
    lanes->estimate = (size_t)(bits >> 19);
    return bits;
}

/* ---- on the wire ------------------------------------------------------ */

static unsigned code_of(unsigned frequency) {
    unsigned code = lanes_token(frequency, 2);

    while (frequency_of(code) < frequency) {
        code++;
    }
    return code;
}

/* Codes of neighbours are alike; behind a token without slots come more. */
static void put_code(unsigned code, unsigned before,
                     struct qres_bit_writer *out) {
    if (before != 0) {
        qres_rice_put(out, qres_zigzag((int64_t)code - (int64_t)before), 1);
        return;
    }
    qres_bit_writer_put(out, code != 0, 1);
    if (code != 0) {
        qres_rice_put(out, code - 1, 2);
    }
}

/* As qres_rice_get(in, 1), which has the long form. */
static inline uint64_t get_step(struct qres_bit_reader *in) {
    uint32_t zeros;
    unsigned ones;

    if (in->count < 32) {
        qres_bit_reader_fill(in);
    }
    zeros = ~(uint32_t)in->held;
    if ((zeros & 0xffffff) == 0) {
        return qres_rice_get(in, 1);
    }
    ones = 31 - qres_clz32(zeros & (0 - zeros));
    zeros = (uint32_t)(in->held >> (ones + 1)) & 1;
    in->held >>= ones + 2;
    in->count -= ones + 2;
    return 2 * ones + zeros;
}

static unsigned get_code(unsigned before, struct qres_bit_reader *in) {
    uint64_t code;

    if (before != 0) {
        code = before + (uint64_t)qres_unzigzag(get_step(in));
    } else {
        code = qres_bit_reader_get(in, 1) ? qres_rice_get(in, 2) + 1 : 0;
    }
    return code <= CODE_MAX ? (unsigned)code : CODE_MAX + 1;
}

static void put_table(const struct lanes *lanes, unsigned context,
                      struct qres_bit_writer *out) {
    const uint16_t *frequencies = lanes->frequencies[context];
    unsigned rest = lanes->rests[context];
    unsigned end =
        lanes->token_end < LANES_REGULAR ? lanes->token_end : LANES_REGULAR;
    unsigned before = CODE_START;

    while (end > 1 && frequencies[end - 1] == 0) {
        end--;
    }
    qres_bit_writer_put(out, end - 1, 7);
    qres_bit_writer_put(out, rest, 8);
    for (unsigned i = 0; i < LANES_REGULAR + lanes->favourite_count;
         i = lanes_next_token(i, end)) {
        if (i != rest) {
            unsigned code = code_of(frequencies[i]);

            put_code(code, before, out);
            before = code;
        }
    }
}

void qres_lanes_tables_put(const struct lanes *lanes,
                           struct qres_bit_writer *out) {
    for (unsigned c = 0; c < lanes->plan.contexts; c++) {
        if (c != 0) {
            int same = memcmp(lanes->frequencies[c], lanes->frequencies[c - 1],
                              sizeof lanes->frequencies[c]) == 0;

            qres_bit_writer_put(out, (uint32_t)same, 1);
            if (same) {
                continue;
            }
        }
        put_table(lanes, c, out);
    }
}

/* `end` is the first token behind the regular ones that may have slots. */
static int get_table(struct lanes *lanes, uint16_t *frequencies, unsigned *end,
                     struct qres_bit_reader *in) {
    unsigned rest;
    unsigned count = LANES_REGULAR + lanes->favourite_count;
    uint32_t left = (uint32_t)1 << lanes->plan.slot_bits;
    unsigned code = CODE_START;

    *end = qres_bit_reader_get(in, 7) + 1;
    rest = qres_bit_reader_get(in, 8);
    if (rest >= count || (rest >= *end && rest < LANES_REGULAR)) {
        return QRES_E_DATA;
    }
    for (unsigned i = 0; i < count; i = lanes_next_token(i, *end)) {
        if (i != rest) {
            code = get_code(code, in);
            if (code > CODE_MAX || frequency_of(code) >= left) {
                return QRES_E_DATA;
            }
            frequencies[i] = (uint16_t)frequency_of(code);
            left -= frequencies[i];
        }
    }
    frequencies[rest] = (uint16_t)left;
    for (unsigned i = (RAW_MAX + 2u) << lanes->plan.mantissa; i < *end; i++) {
        if (frequencies[i] != 0) { /* more raw bits than RAW_MAX */
            return QRES_E_DATA;
        }
    }
    return left < FREQUENCY_END ? in->error : QRES_E_DATA;
}

/* Also writes up to three slots after those of the token. */
static void fill_token(uint32_t *slots, uint32_t label, uint32_t frequency) {
    uint32_t entry = label << 24 | frequency;

    for (size_t i = 0; i < frequency; i += 4) {
        slots[i] = entry;
        slots[i + 1] = entry + (1 << 12);
        slots[i + 2] = entry + (2 << 12);
        slots[i + 3] = entry + (3 << 12);
        entry += 4 << 12;
    }
}

static void fill_slots(struct lanes *lanes, unsigned context,
                       const uint16_t *frequencies, unsigned end) {
    size_t size = (size_t)1 << lanes->plan.slot_bits;
    uint32_t *slot = lanes->slots + context * size;
    const uint32_t *limit = slot + size;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        wide_fill_slots(lanes, frequencies, end, slot);
        return;
    }
#endif
    for (unsigned token = 0; slot < limit;
         token = lanes_next_token(token, end)) {
        fill_token(slot, lanes_label(lanes, token), frequencies[token]);
        slot += frequencies[token];
    }
}

int qres_lanes_tables_get(struct lanes *lanes, struct qres_bit_reader *in) {
    uint16_t *frequencies = lanes->frequencies[0]; /* of one after the other */
    size_t size = (size_t)1 << lanes->plan.slot_bits;
    unsigned end;

    if (lanes->plan.contexts * size > LANES_SLOTS) {
        return QRES_E_DATA;
    }
    for (unsigned c = 0; c < lanes->plan.contexts; c++) {
        if (c != 0 && qres_bit_reader_get(in, 1)) {
            memcpy(lanes->slots + c * size, lanes->slots + (c - 1) * size,
                   size * sizeof *lanes->slots);
        } else {
            int error = get_table(lanes, frequencies, &end, in);

            if (error != QRES_OK) {
                return error;
            }
            fill_slots(lanes, c, frequencies, end);
        }
    }
    return QRES_OK;
}
