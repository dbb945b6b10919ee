/*
 * swift.c: a run of integers to one lane and back.
 *
 * Room: lanes. Spec: spec/format.md 5.15.
 *
 *     head | raw bits -> ... <- words | state
 *
 * An error is a token, coded by tables that adapt, and raw bits. Raw bits are
 * read from the front and words from the back, until both meet. The entropy
 * coder is that of qres/lanes.h with one state: rANS, which gives back first
 * what it took last, so that an encoder goes through its tokens backwards.
 */
#include "swift_state.h"

#include "qres/fix.h"

#include <string.h>

#define RATE 6 /* tables move by 1/64 */

#define LENGTH_BITS 6 /* of an escape, its length less 8 */

/* ---- tables ------------------------------------------------------------- */

/*
 * Three equal tables, of a law by which each value is by theta rarer than the
 * one before, theta = mean / (mean + base); a sixteenth is even.
 */
static void tables_start(swift_table tables[3], unsigned is_coarse,
                         uint32_t mean, uint32_t base) {
    uint32_t powers[11];   /* theta to the 2^i */
    uint32_t left = 65536; /* of what is at or above a token */

    powers[0] = (mean << 16) / (mean + base);
    for (unsigned i = 1; i < sizeof powers / sizeof *powers; i++) {
        powers[i] = (uint32_t)((uint64_t)powers[i - 1] * powers[i - 1] >> 16);
    }
    for (unsigned i = 0; i < SWIFT_TOKENS; i++) {
        uint32_t rest =
            (uint32_t)((uint64_t)left * powers[swift_raw[is_coarse][i]] >> 16);

        tables[0][i] = (int16_t)(128 * i + ((65536 - left) * 15 >> 5));
        left = i == 0 && is_coarse ? left - (left >> 5) : rest;
    }
    memcpy(tables[1], tables[0], sizeof tables[0]);
    memcpy(tables[2], tables[0], sizeof tables[0]);
}

static void tables_init(struct swift_tables *tables) {
    for (unsigned i = 0; i < 4 * SWIFT_OCTAVES; i++) {
        tables_start(tables->slow + 3 * (size_t)i, i / 4 >= SWIFT_FINE,
                     (9 + 2 * (i % 4)) << (i / 4), 45);
    }
    for (unsigned i = 0; i < SWIFT_REACHES; i++) {
        swift_table *quick = tables->quick + 3 * (size_t)i;

        tables_start(quick, 0, (uint32_t)3 << i, 5);
        tables_start(quick + 3 * SWIFT_REACHES, 1, (uint32_t)3 << i, 5);
    }
}

static inline int16_t *slow_table(struct swift_tables *tables,
                                  const struct swift_view *view) {
    return tables->slow[view->slow];
}

static inline int16_t *quick_table(struct swift_tables *tables,
                                   const struct swift_view *view) {
    return tables->quick[view->quick];
}

static inline void tables_learn(struct swift_tables *tables,
                                const struct swift_view *view, unsigned token) {
    swift_move(slow_table(tables, view), token, RATE);
    swift_move(quick_table(tables, view), token, RATE);
}

static void past_init(struct swift_past *past, unsigned spread) {
    memset(past, 0, sizeof *past);
    past->slow = (uint64_t)1 << spread;
    past->fast = past->slow;
}

/* ---- writing ------------------------------------------------------------ */

/* Of an error that is not 0, whose zigzag code has `value` whole units. */
static unsigned token_of(uint64_t value, unsigned is_coarse) {
    /* The first one of each length. */
    static const uint8_t firsts[2][12] = {
        {0, 1, 2, 4, 8, 10, 12, 14, 15, 15, 15, 15},
        {1, 1, 1, 2, 3, 4, 6, 8, 10, 12, 14, 15}};
    unsigned length = qres_bit_length64(value);
    unsigned token = firsts[is_coarse][length < 11 ? length : 11];

    return token == SWIFT_ESCAPE
               ? token
               : token + (((unsigned)value - swift_least[is_coarse][token]) >>
                          swift_raw[is_coarse][token]);
}

/* Puts the raw bits of all errors and keeps their tokens for later. */
static void put_errors(struct swift *swift, size_t count,
                       struct qres_bit_writer *bits) {
    struct swift_past past;
    size_t noted = 0;
    uint64_t cost = 0; /* of tokens, 2^-8 bit */

    past_init(&past, swift->spread);
    for (size_t i = 1; i < count; i++) {
        struct swift_view view = swift_look(&past);
        uint64_t z = qres_zigzag(swift->space.coded.errors[i]);
        unsigned token = z != 0 ? token_of(z >> view.unit, view.is_coarse) : 0;
        unsigned raw = swift_raw[view.is_coarse][token] + view.unit;
        uint64_t size = (uint64_t)swift_sizes[view.is_coarse][token]
                        << view.unit;
        uint16_t mixed[SWIFT_TOKENS + 1];

        if (token == SWIFT_ESCAPE) {
            unsigned length = qres_bit_length64(z) - 1;

            qres_bit_writer_put(bits, length - raw, LENGTH_BITS);
            raw = length;
        }
        if (token != 0) {
            qres_bit_writer_put64(bits, z & (((uint64_t)1 << raw) - 1), raw);
        }
        swift_mix(slow_table(&swift->tables, &view),
                  quick_table(&swift->tables, &view), mixed);
        swift->space.coded.tokens[i] =
            mixed[token] | (uint32_t)(mixed[token + 1] - mixed[token]) << 16;
        tables_learn(&swift->tables, &view, token);
        swift_note(&past, z, size);
        if (noted < SWIFT_LOOKS) {
            cost += (SWIFT_BITS << 8) -
                    lanes_log(swift->space.coded.tokens[i] >> 16);
            if (i == (size_t)SWIFT_LOOK << noted) {
                swift->sizes[noted++] =
                    bits->position + bits->count / 8 + (size_t)(cost >> 11);
            }
        }
    }
}

/* The tokens from the last to the first; a reader begins at the end. */
static int put_words(const uint32_t *tokens, size_t count,
                     struct qres_writer *out) {
    uint32_t state = LANES_STATE_LEAST;
    uint8_t *to = out->data + out->position;
    size_t room = out->size - out->position;
    size_t size = 0;

    for (size_t i = count - 1; i > 0; i--) {
        uint32_t low = tokens[i] & 0xffff;
        uint32_t share = tokens[i] >> 16;

        if (state >> (32 - SWIFT_BITS) >= share) {
            if (room - size < 6) {
                return QRES_E_SPACE;
            }
            qres_store16(to + size, (uint16_t)state);
            size += 2;
            state >>= 16;
        }
        /* NOLINTNEXTLINE(clang-analyzer-core.DivideZero): at least 1 */
        state = (state / share << SWIFT_BITS) + state % share + low;
    }
    if (room - size < 4) {
        return QRES_E_SPACE;
    }
    qres_store32(to + size, state);
    out->position += size + 4;
    return QRES_OK;
}

size_t qres_swift_size_of(const void *work, size_t count) {
    const struct swift *swift = work;
    unsigned k = qres_bit_length64(count / SWIFT_LOOK) - 1;

    QRES_ASSERT(k < SWIFT_LOOKS);
    return swift->sizes[k];
}

int qres_swift_encode(const struct qres_lanes_run *run, const int64_t *values,
                      void *work, struct qres_bit_writer *bits) {
    struct swift *swift = work;
    int64_t *errors = swift->space.coded.errors;
    uint64_t first = qres_zigzag(values[0]);
    struct qres_writer out;
    uint64_t sum = 0;
    size_t early = run->count < 17 ? run->count : 17;
    int error;

    qres_swift_predict(swift, run, values, run->count, errors);
    for (size_t i = 1; i < early; i++) {
        uint64_t size = qres_abs64(errors[i]);

        sum += size < SWIFT_SIZE_MAX ? size : SWIFT_SIZE_MAX;
    }
    swift->spread = qres_bit_length64(sum);
    qres_exponent_put(bits, first >> 1);
    qres_bit_writer_put(bits, (uint32_t)(first & 1), 1);
    qres_bit_writer_put(bits, swift->spread, 6);
    qres_lanes_neuron_put(&swift->plan, bits);
    tables_init(&swift->tables);
    put_errors(swift, run->count, bits);
    error = qres_bit_writer_finish(bits);
    if (error != QRES_OK) {
        return error;
    }
    qres_writer_init(&out, bits->data, bits->size);
    out.position = bits->position;
    error = put_words(swift->space.coded.tokens, run->count, &out);
    bits->position = out.position;
    return error;
}

/* ---- reading ------------------------------------------------------------ */

/* What is left of a page: raw bits from the front, words from the back. */
struct feed {
    const uint8_t *page;
    size_t bit;
    size_t end; /* of the words */
    uint32_t state;
};

/* Up to 57 bits. */
static inline uint64_t take_bits(struct feed *feed, unsigned count) {
    uint64_t bits = qres_load64(feed->page + feed->bit / 8) >> (feed->bit & 7);

    feed->bit += count;
    return bits & (((uint64_t)1 << count) - 1);
}

static inline unsigned take_token(struct feed *feed, const uint16_t *mixed) {
    uint32_t place = feed->state & ((1U << SWIFT_BITS) - 1);
    unsigned token = swift_find(mixed, place);
    uint32_t low = mixed[token];
    uint32_t state =
        (mixed[token + 1] - low) * (feed->state >> SWIFT_BITS) + place - low;
    uint32_t word = qres_load16(feed->page + feed->end - 2);
    uint32_t is_short = 0U - (state < LANES_STATE_LEAST); /* no branch */

    feed->state = state << (16 & is_short) | (word & is_short);
    feed->end -= 2 & is_short;
    return token;
}

/* Of an error with at least `least` bits below the leading one; 0 is wrong. */
static uint64_t take_escape(struct feed *feed, unsigned least) {
    unsigned raw = (unsigned)take_bits(feed, LENGTH_BITS) + least;
    uint64_t low;

    if (raw > 63) {
        return 0;
    }
    low = take_bits(feed, raw < 32 ? raw : 32);
    if (raw > 32) {
        low |= take_bits(feed, raw - 32) << 32;
    }
    return (uint64_t)1 << raw | low;
}

static int get_errors(struct swift *swift, struct feed *from, size_t count,
                      int64_t *errors) {
    struct feed feed = *from; /* in registers */
    struct swift_past past;

    past_init(&past, swift->spread);
    for (size_t i = 1; i < count; i++) {
        struct swift_view view = swift_look(&past);
        uint16_t mixed[SWIFT_TOKENS + 1];
        unsigned token;
        unsigned raw;
        uint64_t z;
        uint64_t size;

        swift_mix(slow_table(&swift->tables, &view),
                  quick_table(&swift->tables, &view), mixed);
        token = take_token(&feed, mixed);
        tables_learn(&swift->tables, &view, token);
        raw = swift_raw[view.is_coarse][token] + view.unit;
        size = (uint64_t)swift_sizes[view.is_coarse][token] << view.unit;
        if (token != SWIFT_ESCAPE) {
            /* Zero is the one token without bits. */
            z = ((uint64_t)swift_least[view.is_coarse][token] << view.unit) +
                take_bits(&feed, raw & (0U - (token != 0)));
        } else {
            struct feed aside = feed;

            z = take_escape(&aside, raw);
            if (z == 0) {
                return QRES_E_DATA;
            }
            feed = aside;
        }
        if (feed.bit > 8 * feed.end) {
            return QRES_E_END; /* raw bits and words have met before */
        }
        errors[i] = qres_unzigzag(z);
        swift_note(&past, z, size);
    }
    *from = feed;
    return QRES_OK;
}

/* A copy of what is left, with room to look a little past its ends. */
static int open_feed(struct swift *swift, const struct qres_bit_reader *bits,
                     struct feed *feed) {
    uint8_t *page = swift->space.page;
    size_t bit = 8 * bits->position - (bits->count - bits->padding);
    size_t size = bits->size - bit / 8;

    if (size < 4) {
        return QRES_E_END;
    }
    if (size > SWIFT_PAGE_MAX) {
        return QRES_E_DATA;
    }
    memset(page, 0, SWIFT_MARGIN);
    memcpy(page + SWIFT_MARGIN, bits->data + bit / 8, size);
    memset(page + SWIFT_MARGIN + size, 0, SWIFT_MARGIN);
    feed->page = page;
    feed->bit = 8 * SWIFT_MARGIN + bit % 8;
    feed->end = SWIFT_MARGIN + size - 4;
    feed->state = qres_load32(page + feed->end);
    return QRES_OK;
}

/* Whether all was taken, and the rest of the last byte is zero. */
static int close_feed(struct feed *feed) {
    unsigned rest = (unsigned)(0 - feed->bit) & 7;

    return feed->state == LANES_STATE_LEAST && take_bits(feed, rest) == 0 &&
                   feed->bit == 8 * feed->end
               ? QRES_OK
               : QRES_E_DATA;
}

int qres_swift_decode(const struct qres_lanes_run *run, void *work,
                      struct qres_bit_reader *bits, int64_t *values) {
    struct swift *swift = work;
    uint64_t first = qres_exponent_get(bits) << 1;
    struct feed feed;
    int error;

    QRES_ASSERT(run->count >= 1 && run->count <= QRES_LANES_ROWS_MAX);
    values[0] = qres_unzigzag(first | qres_bit_reader_get(bits, 1));
    swift->spread = qres_bit_reader_get(bits, 6);
    memset(&swift->plan, 0, sizeof swift->plan);
    error = qres_lanes_neuron_get(&swift->plan, run->reference_count, bits);
    if (error == QRES_OK && bits->padding > bits->count) {
        error = QRES_E_END;
    }
    if (error == QRES_OK && swift->spread > SWIFT_SPREAD_MAX) {
        error = QRES_E_DATA;
    }
    if (error == QRES_OK) {
        error = open_feed(swift, bits, &feed);
    }
    if (error == QRES_OK) {
        tables_init(&swift->tables);
        error = get_errors(swift, &feed, run->count, values);
    }
    if (error == QRES_OK) {
        error = close_feed(&feed);
    }
    if (error == QRES_OK) {
        qres_swift_restore(swift, run, values);
    }
    return error;
}
