/*
 * tokens_encode.c: encodes the leaves of pipeline pages.
 *
 * Module: transform. Spec: spec/pipeline.md 3 and 4.
 */
#include "tokens.h"

#include "scan_simd.h"
#include "step_search.h"
#include "value_scans.h"

#include <string.h>

#define CENTRE_PROBES    15
#define PROBES_MAX       1024 /* values that decide on precision and classes */
#define TOKENS_COUNT_MIN 24   /* fewer values always get codes */
#define CODES_COUNT_MAX  256  /* more values never do */
#define WEIGHT_BITS      4    /* about, of a token in a table */
#define OPEN_PRICE       16   /* Q8 bits per value in a block with open bits */
#define TABLE_BITS       48   /* the price of a further class */
#define TABLES_SIZE_MAX  4096
#define BACKWARD_SIZE    (QRES_ROWS_MAX / 8 * TOKEN_LOG_MAX + 32)

/* How a token changes the encoder's state. */
struct token_rule {
    uint32_t shift; /* added to the state, it has the bit count << 16 */
    uint32_t find;  /* added to the rest of the state, it indexes `states` */
};

struct token_encoder {
    struct token_rule rules[TOKEN_CLASSES_MAX * TOKEN_COUNT];
    uint32_t counts[TOKEN_CLASSES_MAX * TOKEN_COUNT];
    uint16_t states[TOKEN_CLASSES_MAX * TOKEN_STATES_MAX];
    uint16_t classes[ACTIVITY_END];
    uint8_t widths[TOKEN_COUNT];
    struct token_table table;
    int64_t probes[PROBES_MAX];
    int64_t centre;
    unsigned precision;
    unsigned token_count;
    unsigned log;
    uint16_t symbols[QRES_ROWS_MAX]; /* the token, and later its class << 8 */
    uint8_t backward[BACKWARD_SIZE];
    uint8_t payload[TABLES_SIZE_MAX + TOKEN_STREAM_SIZE_MAX];
};

_Static_assert(sizeof(struct token_encoder) <= QRES_DIRECT_WORK_SIZE, "work");

/* ---- tokens -------------------------------------------------------------- */

static unsigned token_of(uint64_t distance, unsigned precision) {
    uint64_t sign = distance >> 63;
    uint64_t size = distance ^ (0 - sign);
    unsigned width = qres_bit_length64(size >> precision >> 1);

    return 2 * ((width << precision) + (unsigned)(size >> width)) +
           (unsigned)sign;
}

#ifdef SCAN_SIMD
/* The exponent and fraction of a binary32 are a token, where it is exact. */
QRES_SIMD static size_t make_token_vectors(const struct token_encoder *encoder,
                                           const int64_t *values, size_t count,
                                           uint16_t *tokens) {
    uint64_t centre = (uint64_t)encoder->centre;
    unsigned precision = encoder->precision;
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u64 a = scan_load(values + i) - centre;
        simd_u64 b = scan_load(values + i + SCAN_LANES) - centre;
        simd_u32 halves[2];
        simd_u32 sign;
        simd_u32 size;
        simd_u32 rounded;

        if (simd_any((simd_u32)(((a + (1 << 24)) | (b + (1 << 24))) >> 25))) {
            for (size_t j = i; j < i + SIMD_LANES; j++) {
                tokens[j] =
                    (uint16_t)token_of((uint64_t)values[j] - centre, precision);
            }
            continue;
        }
        simd_unzip((simd_u32)a, (simd_u32)b, halves);
        sign = simd_asr(halves[0], 31);
        size = halves[0] ^ sign;
        rounded = ((simd_u32)simd_f32_from_int(size) >> (23 - precision)) -
                  ((126 + precision) << precision);
        size = simd_select((simd_u32)(size >> precision == 0), size, rounded);
        simd_store_i16(tokens + i, size + size - sign);
    }
    return i;
}
#endif

static void make_tokens(struct token_encoder *encoder, const int64_t *values,
                        size_t count) {
    uint16_t *tokens = encoder->symbols;

    for (size_t i =
             SCAN_VECTORS(make_token_vectors(encoder, values, count, tokens));
         i < count; i++) {
        tokens[i] =
            (uint16_t)token_of((uint64_t)values[i] - (uint64_t)encoder->centre,
                               encoder->precision);
    }
}

/* The median of a few values, or 0 if that is about as central. */
static int64_t find_centre(const int64_t *values, size_t count) {
    int64_t probes[CENTRE_PROBES];
    int64_t median;

    for (size_t i = 0; i < CENTRE_PROBES; i++) {
        int64_t value = values[spread_index(i + 1, count)];
        size_t at = i;

        for (; at != 0 && probes[at - 1] > value; at--) {
            probes[at] = probes[at - 1];
        }
        probes[at] = value;
    }
    median = probes[CENTRE_PROBES / 2];
    return probes[4] <= 0 && probes[CENTRE_PROBES - 5] >= 0 ? 0 : median;
}

/* The entropy of some counts in Q8 bits, plus `price` for each that is used. */
static uint32_t weigh_counts(const uint32_t *counts, unsigned token_count,
                             uint32_t price) {
    uint32_t total = 0;
    uint32_t bits = 0;

    for (unsigned t = 0; t < token_count; t++) {
        if (counts[t] != 0) {
            total += counts[t];
            bits += price - counts[t] * log2_q8(counts[t]);
        }
    }
    return total != 0 ? bits + total * log2_q8(total) : 0;
}

static unsigned count_tokens(const struct token_encoder *encoder,
                             value_bounds bounds) {
    unsigned precision = encoder->precision;
    uint64_t least = (uint64_t)bounds.least - (uint64_t)encoder->centre;
    unsigned low = token_of(least, precision);
    unsigned high = token_of(least + bounds.span, precision);

    if (bounds.span >> 62 != 0) { /* the distances may wrap */
        return token_of(INT64_MAX, precision) + 2;
    }
    return (low > high ? low : high) + 1;
}

/* Halves the resolution of the counts. Returns their new number. */
static unsigned coarsen_counts(uint32_t *counts, unsigned token_count,
                               unsigned precision, uint32_t *open_bits) {
    unsigned exact = 2u << precision; /* tokens that keep their meaning */
    unsigned end = token_count < exact ? token_count : exact;

    for (unsigned t = exact; t < token_count; t++) {
        unsigned merged = (t + exact) / 4 * 2 + t % 2;
        uint32_t count = counts[t];

        counts[t] = 0;
        counts[merged] += count;
        *open_bits += count;
        end = merged + 1 > end ? merged + 1 : end;
    }
    return end;
}

/* Counts the tokens of `count` values at the finest precision up to `most` that
 * their bounds allow. Returns the bits that the tokens leave open. */
static uint32_t count_probes(struct token_encoder *encoder,
                             const int64_t *values, size_t count,
                             value_bounds bounds, unsigned most) {
    uint32_t *counts = encoder->counts;
    uint32_t open_bits = 0;

    encoder->centre = find_centre(values, count);
    encoder->precision = most;
    while (count_tokens(encoder, bounds) > TOKEN_COUNT) {
        encoder->precision--;
    }
    encoder->token_count = count_tokens(encoder, bounds);
    make_tokens(encoder, values, count);
    memset(counts, 0, encoder->token_count * sizeof *counts);
    for (size_t i = 0; i < count; i++) {
        counts[encoder->symbols[i]]++;
    }
    for (unsigned t = 4u << encoder->precision; t < encoder->token_count; t++) {
        open_bits += counts[t] * token_width(t, encoder->precision);
    }
    return open_bits;
}

/* The Q8 bits of counted tokens, which are `count` of `total`. A sample misses
 * about a bit of entropy for each token, and bears a part of the tables. */
static uint32_t weigh_tokens(const struct token_encoder *encoder, size_t count,
                             size_t total) {
    uint32_t share = (uint32_t)(256 * count / total);

    return weigh_counts(encoder->counts, encoder->token_count,
                        256 + 6 * share) +
           encoder->token_count * share;
}

uint32_t qres_tokens_estimate(const int64_t *values, size_t count, size_t total,
                              void *work) {
    uint64_t bits =
        count_probes(work, values, count, qres_scan_bounds(values, count), 1);

    return (uint32_t)((256 * bits + weigh_tokens(work, count, total)) * total /
                      count / 256);
}

/* Chooses the centre and the precision from `count` of `total` values. */
static void choose_precision(struct token_encoder *encoder,
                             const int64_t *values, size_t count, size_t total,
                             value_bounds bounds) {
    uint32_t open_bits =
        count_probes(encoder, values, count, bounds, TOKEN_PRECISION_MAX);
    unsigned precision = encoder->precision;
    uint32_t least = UINT32_MAX;

    /* Small tokens mean the same at the next lower precision. */
    while (precision != 0 && encoder->token_count <= 2u << precision) {
        precision--;
    }
    for (;; precision--) {
        /* Open bits take time, unless most blocks have none. */
        size_t slow_count = 8 * open_bits < count ? 8 * open_bits : count;
        uint32_t bits = weigh_tokens(encoder, count, total) + 256 * open_bits +
                        OPEN_PRICE * (uint32_t)slow_count;

        if (bits < least) {
            least = bits;
            encoder->precision = precision;
        }
        if (precision == 0 || bits - least > 2 * OPEN_PRICE * count) {
            break;
        }
        encoder->token_count = coarsen_counts(
            encoder->counts, encoder->token_count, precision, &open_bits);
    }
    encoder->token_count = count_tokens(encoder, bounds);
}

/* ---- classes ------------------------------------------------------------- */

/* Small tokens depend most on the previous one, and large ones on a mean. */
static unsigned choose_rate(const struct token_encoder *encoder, size_t count) {
    enum { PROBES = 64 };
    size_t small = 0;

    for (size_t i = 0; i < PROBES; i++) {
        small += encoder->symbols[spread_index(i, count)] < 4;
    }
    return small > PROBES / 2 ? 0 : 2;
}

/* The classes whose tables so many values may pay for. */
static size_t count_classes_max(size_t count) {
    if (count < 3000) {
        return count < 400 ? 1 : 3;
    }
    return count < 12000 ? 5 : TOKEN_CLASSES_MAX;
}

/* Sets the rate, and limits that give each class a like share of the bits. */
static void choose_limits(struct token_encoder *encoder, size_t count,
                          struct tree_step *step) {
    enum { WINDOW = 64 };
    size_t wanted = count_classes_max(count);
    size_t windows = (count < PROBES_MAX ? count : PROBES_MAX) / WINDOW;
    uint32_t *shares = encoder->counts;
    int64_t *limit = step->parameters + TOKEN_LIMITS;
    uint32_t total = 0;
    unsigned rate;

    if (wanted == 1) {
        return;
    }
    rate = choose_rate(encoder, count);
    memset(shares, 0, 4 * encoder->token_count * sizeof *shares);
    for (size_t w = 0; w < windows; w++) {
        const uint16_t *tokens =
            encoder->symbols + w * (count - WINDOW) / (windows - 1);
        uint32_t activity = 4u * tokens[0] << rate;

        for (size_t i = 1; i < WINDOW; i++) {
            uint32_t share = 1 + (tokens[i] < 4 ? tokens[i] : 4);

            shares[activity >> rate] += share;
            total += share;
            activity = next_activity(activity, tokens[i], rate);
        }
    }
    step->parameters[TOKEN_RATE] = rate;
    for (uint32_t level = 0, sum = 0; wanted > 1 && sum < total; level++) {
        if (shares[level] != 0 && sum != 0 &&
            (sum + shares[level] / 2) * wanted >= total) {
            *limit++ = level << rate;
            total -= sum;
            sum = 0;
            wanted--;
        }
        sum += shares[level];
    }
}

TOKEN_LOOP void count_symbol(struct token_encoder *encoder, unsigned rate,
                             uint16_t *symbol, uint32_t *activity) {
    uint32_t token = *symbol;
    uint32_t classed = token + encoder->classes[*activity];

    *symbol = (uint16_t)classed;
    encoder->counts[classed]++;
    *activity = next_activity(*activity, token, rate);
}

/* Adds its class to each token, and counts both. */
TOKEN_LOOP void count_symbols(struct token_encoder *encoder, unsigned rate,
                              size_t count) {
    uint32_t activities[TOKEN_STRIPS] = {0};
    size_t length = count / TOKEN_STRIPS;

    for (size_t i = 0; i < length; i++) {
        TOKEN_UNROLL
        for (size_t s = 0; s < TOKEN_STRIPS; s++) {
            count_symbol(encoder, rate, encoder->symbols + s * length + i,
                         &activities[s]);
        }
    }
    for (size_t i = TOKEN_STRIPS * length; i < count; i++) {
        count_symbol(encoder, rate, encoder->symbols + i,
                     &activities[TOKEN_STRIPS - 1]);
    }
}

/*
 * Joins each class to the one before it, unless a table of its own pays. Sets
 * targets[c] to the new number of class c, and returns the new count.
 */
static unsigned join_classes(struct token_encoder *encoder, size_t count,
                             struct tree_step *step, uint8_t *targets) {
    int64_t *limits = step->parameters + TOKEN_LIMITS;
    unsigned token_count = encoder->token_count;
    uint32_t *both = (uint32_t *)(void *)encoder->probes;
    uint32_t *last = encoder->counts;
    uint32_t last_bits = weigh_counts(last, token_count, 256 * WEIGHT_BITS);
    unsigned kept = 0;

    for (unsigned c = 1; c < TOKEN_CLASSES_MAX && limits[c - 1] != 0; c++) {
        const uint32_t *own = encoder->counts + c * TOKEN_COUNT;
        uint32_t own_bits = weigh_counts(own, token_count, 256 * WEIGHT_BITS);
        int64_t limit = limits[c - 1];
        uint32_t both_bits;

        for (unsigned t = 0; t < token_count; t++) {
            both[t] = last[t] + own[t];
        }
        both_bits = weigh_counts(both, token_count, 256 * WEIGHT_BITS);
        limits[c - 1] = 0;
        if (both_bits > last_bits + own_bits +
                            256 * (TABLE_BITS + token_count + count / 2048)) {
            limits[kept++] = limit;
            last += TOKEN_COUNT;
            last_bits = own_bits;
            memmove(last, own, token_count * sizeof *last);
        } else {
            last_bits = both_bits;
            memcpy(last, both, token_count * sizeof *last);
        }
        targets[c] = (uint8_t)kept;
    }
    return kept + 1;
}

/* ---- tables -------------------------------------------------------------- */

/* Writes an exponential-Golomb code. */
static void put_code(struct qres_bit_writer *out, uint64_t value,
                     unsigned order) {
    unsigned length = qres_bit_length64(value >> order);

    qres_bit_writer_put64(
        out, length < 64 ? low_bits_of(UINT64_MAX, length) : UINT64_MAX,
        length + (length < 64));
    if (length > 1) {
        qres_bit_writer_put64(out, low_bits_of(value >> order, length - 1),
                              length - 1);
    }
    qres_bit_writer_put64(out, low_bits_of(value, order), order);
}

static void put_weights(struct token_table *table, const uint32_t *counts,
                        unsigned token_count, struct qres_bit_writer *out) {
    uint32_t most = TOKEN_WEIGHT_MAX * TOKEN_WEIGHT_MAX;
    uint64_t scale;

    for (unsigned t = 0; t < token_count; t++) {
        most = counts[t] > most ? counts[t] : most;
        table->count = counts[t] != 0 ? t + 1 : table->count;
    }
    scale = ((uint64_t)4 * TOKEN_WEIGHT_MAX * TOKEN_WEIGHT_MAX << 16) / most;
    qres_bit_writer_put(out, table->count - 1, 8);
    for (unsigned t = 0; t < table->count; t++) {
        uint32_t weight =
            counts[t] == 0
                ? 0
                : (qres_square_root64(counts[t] * scale >> 16 | 1) + 1) / 2;
        int64_t before = t == 0 ? 0 : table->weights[t - 1 - (t > 1)];

        table->weights[t] = (uint8_t)weight;
        put_code(out, qres_zigzag(weight - before), t == 0 ? 5 : 0);
    }
}

/* The inverse of the decoder's moves. States count from 2^log here. */
static void list_rules(struct token_encoder *encoder, unsigned class_number) {
    struct token_rule *rules = encoder->rules + class_number * TOKEN_COUNT;
    struct token_table *table = &encoder->table;
    uint32_t states = (uint32_t)1 << encoder->log;
    uint32_t first = class_number * states;

    for (unsigned t = 0; t < table->count; t++) {
        uint32_t slots = table->slots[t];
        /* With log + 1 as the first term, opt of LLVM 14 does not end. */
        uint32_t most = qres_bit_length64(states) - qres_bit_length64(slots);

        rules[t] =
            (struct token_rule){(most << 16) - (slots << most), first - slots};
        table->slots[t] = (uint16_t)first;
        first += slots;
    }
    for (uint32_t state = 0; state < states; state++) {
        encoder->states[table->slots[table->owners[state]]++] =
            (uint16_t)(states + state);
    }
}

/* Writes the tables, and returns their size. */
static size_t put_tables(struct token_encoder *encoder, size_t count,
                         struct tree_step *step) {
    uint8_t targets[TOKEN_CLASSES_MAX] = {0, 1, 2, 3, 4, 5, 6, 7};
    unsigned class_count = join_classes(encoder, count, step, targets);
    unsigned log = qres_bit_length64(count / class_count) - 2;
    unsigned least = qres_bit_length64(encoder->token_count) + 2;
    struct qres_bit_writer out;

    log = log < least ? least : log;
    log = log < TOKEN_LOG_MIN ? TOKEN_LOG_MIN : log;
    encoder->log = log < TOKEN_LOG_MAX ? log : TOKEN_LOG_MAX;
    step->parameters[TOKEN_LOG] = encoder->log;
    step->parameters[TOKEN_RATE] *= class_count > 1;
    qres_bit_writer_init(&out, encoder->payload, TABLES_SIZE_MAX);
    for (unsigned c = 0; c < class_count; c++) {
        put_weights(&encoder->table, encoder->counts + c * TOKEN_COUNT,
                    encoder->token_count, &out);
        (void)qres_token_table_build(&encoder->table, encoder->log);
        list_rules(encoder, c);
    }
    /* The symbols still have the classes from before they were joined. */
    for (unsigned c = TOKEN_CLASSES_MAX; c-- != 0;) {
        if (targets[c] != c) {
            memcpy(encoder->rules + c * TOKEN_COUNT,
                   encoder->rules + targets[c] * TOKEN_COUNT,
                   encoder->token_count * sizeof *encoder->rules);
        }
    }
    return qres_bit_writer_finish(&out) == QRES_OK ? out.position : 0;
}

/* ---- loops --------------------------------------------------------------- */

/* Up to 63 bits, and where they go. Each flush stores eight bytes. */
struct bit_buffer {
    uint8_t *next;
    uint64_t held;
    unsigned count;
};

TOKEN_LOOP void prepend_bits(struct bit_buffer *out, uint64_t bits,
                             unsigned count) {
    out->held = out->held << count | low_bits_of(bits, count);
    out->count += count;
}

TOKEN_LOOP void flush_backward(struct bit_buffer *out) {
    qres_store64(out->next - 8, out->held << 1 << (63 - out->count));
    out->next -= out->count / 8;
    out->count %= 8;
}

TOKEN_LOOP void put_symbol(const struct token_encoder *encoder, size_t index,
                           uint32_t *state, struct bit_buffer *out) {
    struct token_rule rule = encoder->rules[encoder->symbols[index]];
    unsigned count = (*state + rule.shift) >> 16;

    prepend_bits(out, *state, count);
    *state = encoder->states[(*state >> count) + rule.find];
}

/* Encodes from the last token to the first, and returns the stream's start. */
TOKEN_LOOP const uint8_t *put_symbols(struct token_encoder *encoder,
                                      size_t count) {
    struct bit_buffer out = {encoder->backward + BACKWARD_SIZE, 0, 0};
    uint32_t first = (uint32_t)1 << encoder->log;
    uint32_t states[TOKEN_STRIPS] = {first, first, first, first};
    size_t length = count / TOKEN_STRIPS;

    for (size_t i = count; i-- != TOKEN_STRIPS * length;) {
        put_symbol(encoder, i, &states[TOKEN_STRIPS - 1], &out);
    }
    for (size_t i = length; i-- != 0;) {
        flush_backward(&out);
        TOKEN_UNROLL
        for (size_t s = TOKEN_STRIPS; s-- != 0;) {
            put_symbol(encoder, s * length + i, &states[s], &out);
        }
    }
    flush_backward(&out);
    TOKEN_UNROLL
    for (size_t s = TOKEN_STRIPS; s-- != 0;) {
        prepend_bits(&out, states[s], encoder->log);
    }
    prepend_bits(&out, 1, 1);
    prepend_bits(&out, 0, (0u - out.count) % 8);
    flush_backward(&out);
    return out.next;
}

/* `count` is at most 56. */
TOKEN_LOOP void append_bits(struct bit_buffer *out, uint64_t bits,
                            unsigned count) {
    out->held |= low_bits_of(bits, count) << out->count;
    out->count += count;
}

TOKEN_LOOP void flush_forward(struct bit_buffer *out) {
    qres_store64(out->next, out->held);
    out->next += out->count / 8;
    out->held >>= out->count & 56;
    out->count %= 8;
}

/* Appends the bits that some tokens leave open. */
TOKEN_LOOP void put_open_bits(const struct token_encoder *encoder,
                              const int64_t *values, size_t first, size_t end,
                              struct bit_buffer *out) {
    for (size_t i = first; i < end; i++) {
        uint64_t distance = (uint64_t)values[i] - (uint64_t)encoder->centre;
        unsigned width = encoder->widths[encoder->symbols[i] & 255];

        if (width > 56) {
            append_bits(out, distance, 32);
            flush_forward(out);
            distance >>= 32;
            width -= 32;
        }
        append_bits(out, distance, width);
        flush_forward(out);
    }
}

#ifdef SCAN_SIMD
/* Skips blocks without open bits, and flushes once for four narrow values.
 * Returns the values done. */
QRES_SIMD static size_t put_open_vectors(const struct token_encoder *encoder,
                                         const int64_t *values, size_t count,
                                         struct bit_buffer *buffer) {
    uint32_t exact = 4u << encoder->precision;
    uint32_t open = 0x10001 * (0xff & (0u - exact));
    uint32_t wide = 2 * (16u << encoder->precision); /* over 14 open bits */
    uint32_t too_wide = 0x10001 * (0xff & (0u - wide));
    uint64_t centre = (uint64_t)encoder->centre;
    struct bit_buffer out = *buffer;
    size_t i = 0;

    for (; i + TOKEN_BLOCK <= count; i += TOKEN_BLOCK) {
        simd_u32 symbols = simd_load(encoder->symbols + i);

        if (!simd_any(symbols & open)) {
            continue;
        }
        if (simd_any(symbols & too_wide)) {
            put_open_bits(encoder, values, i, i + TOKEN_BLOCK, &out);
            continue;
        }
        SIMD_UNROLL
        for (size_t j = 0; j < TOKEN_BLOCK; j++) {
            append_bits(&out, (uint64_t)values[i + j] - centre,
                        encoder->widths[encoder->symbols[i + j] & 255]);
            if (j % 4 == 3) {
                flush_forward(&out);
            }
        }
    }
    *buffer = out;
    return i;
}
#endif

/* Returns the size of the payload. */
TOKEN_LOOP size_t put_tokens(struct token_encoder *encoder,
                             const int64_t *values, size_t count,
                             struct tree_step *step) {
    const uint8_t *stream;
    struct bit_buffer out = {encoder->payload, 0, 0};
    size_t size;

    count_symbols(encoder, (unsigned)step->parameters[TOKEN_RATE], count);
    out.next += put_tables(encoder, count, step);
    stream = put_symbols(encoder, count);
    size = (size_t)(encoder->backward + BACKWARD_SIZE - stream);
    out.next = (uint8_t *)memcpy(out.next, stream, size) + size;
    put_open_bits(encoder, values,
                  SCAN_VECTORS(put_open_vectors(encoder, values, count, &out)),
                  count, &out);
    return (size_t)(out.next - encoder->payload) + (out.count != 0);
}

#ifdef TOKEN_LOOPS_TWICE
QRES_SIMD static size_t put_tokens_quickly(struct token_encoder *encoder,
                                           const int64_t *values, size_t count,
                                           struct tree_step *step) {
    return put_tokens(encoder, values, count, step);
}
#endif

static size_t encode_tokens(struct token_encoder *encoder,
                            const int64_t *values, size_t count,
                            value_bounds bounds, struct tree_step *step) {
    size_t most = count < 8192 ? PROBES_MAX / 2 : PROBES_MAX;
    size_t probes = count < most ? count : most;

    for (size_t i = 0; probes < count && i < probes; i++) {
        encoder->probes[i] = values[spread_index(i, count)];
    }
    choose_precision(encoder, probes < count ? encoder->probes : values, probes,
                     count, bounds);
    for (unsigned t = 0; t < encoder->token_count; t++) {
        encoder->widths[t] = (uint8_t)token_width(t, encoder->precision);
    }
    make_tokens(encoder, values, count);
    step->kind = QRES_TRANSFORM_TOKENS;
    step->parameters[TOKEN_CENTRE] = encoder->centre;
    step->parameters[TOKEN_PRECISION] = encoder->precision;
    choose_limits(encoder, count, step);
    qres_token_classes(step, encoder->token_count, 8, encoder->classes);
    for (size_t c = 0; c == 0 || step->parameters[TOKEN_LIMITS + c - 1] != 0;
         c++) {
        memset(encoder->counts + c * TOKEN_COUNT, 0,
               encoder->token_count * sizeof *encoder->counts);
    }
#ifdef TOKEN_LOOPS_TWICE
    if (simd_is_available()) {
        return put_tokens_quickly(encoder, values, count, step);
    }
#endif
    return put_tokens(encoder, values, count, step);
}

/* ---- codes --------------------------------------------------------------- */

static uint64_t code_of(int64_t value, int64_t origin, unsigned form) {
    int64_t distance = qres_sub64_wrap(value, origin);

    return form % 2 != 0 ? qres_zigzag(distance) : (uint64_t)distance;
}

/* Raises a form to its best order, and returns the bits of the codes. */
static uint32_t choose_order(const int64_t *values, size_t count,
                             int64_t origin, unsigned *form) {
    uint16_t lengths[65] = {0};
    uint32_t longer = (uint32_t)count; /* than the order */
    uint32_t bits = 0;

    for (size_t i = 0; i < count; i++) {
        unsigned length = qres_bit_length64(code_of(values[i], origin, *form));

        lengths[length]++;
        bits += length != 0 ? 2 * length : 1;
    }
    /* A further order costs each short code a bit, and saves each long one. */
    for (unsigned order = 0; order < 63; order++, *form += 2) {
        uint32_t shorter;

        longer -= lengths[order];
        shorter = (uint32_t)count - longer;
        if (longer - lengths[order + 1] <= shorter) {
            break;
        }
        bits -= longer - lengths[order + 1] - shorter;
    }
    return bits;
}

/* Sets `step` to codes, unless it has tokens that are smaller. */
static void offer_codes(struct token_encoder *encoder, const int64_t *values,
                        size_t count, int64_t least, struct tree_step *step) {
    int64_t origin = find_centre(values, count);
    unsigned form = 1;
    unsigned rising_form = 0;
    uint32_t bits = choose_order(values, count, origin, &form);
    uint32_t rising_bits = choose_order(values, count, least, &rising_form);
    struct qres_bit_writer out;

    if (rising_bits <= bits) {
        bits = rising_bits;
        origin = least;
        form = rising_form;
    }
    if (step->kind == QRES_TRANSFORM_TOKENS &&
        bits / 8 > step->parameters[TOKEN_SIZE]) {
        return;
    }
    qres_bit_writer_init(&out, encoder->payload, bits / 8 + 8);
    for (size_t i = 0; i < count; i++) {
        put_code(&out, code_of(values[i], origin, form), form / 2);
    }
    memset(step, 0, sizeof *step);
    step->kind = QRES_TRANSFORM_CODES;
    step->parameters[CODE_SIZE] =
        qres_bit_writer_finish(&out) == QRES_OK ? (int64_t)out.position : 0;
    step->parameters[CODE_ORIGIN] = origin;
    step->parameters[CODE_FORM] = form;
}

const uint8_t *qres_tokens_encode(const int64_t *values, size_t count,
                                  void *work, struct tree_step *step) {
    struct token_encoder *encoder = work;
    value_bounds bounds = qres_scan_bounds(values, count);

    memset(step, 0, sizeof *step);
    if (bounds.span == 0) {
        step->kind = QRES_TRANSFORM_CONSTANT;
        step->parameters[0] = bounds.least;
        return NULL;
    }
    if (count >= TOKENS_COUNT_MIN) {
        step->parameters[TOKEN_SIZE] =
            (int64_t)encode_tokens(encoder, values, count, bounds, step);
    }
    if (count <= CODES_COUNT_MAX) {
        offer_codes(encoder, values, count, bounds.least, step);
    }
    return encoder->payload;
}
