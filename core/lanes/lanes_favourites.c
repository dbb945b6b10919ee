/*
 * lanes_favourites.c: residuals that come so often that each has a token.
 *
 * Room: lanes. Spec: spec/format.md 5.14; which they are is the encoder's
 * choice.
 *
 * A wind speed that is summed up moves by 0.89, 1.79 or 3.13 and hardly ever
 * by anything between: its residuals are a list more than a distribution.
 */
#include "lane_state.h"

#include <string.h>

#define TALLY_BITS  12
#define COUNT_LEAST 6 /* of a favourite */
#define GAIN_LEAST  3 /* times as often as its neighbours */

/* Values by their hash; the first one to come keeps the place. */
struct tally {
    uint32_t value;
    uint32_t count;
};

#ifndef QRES_SMALL
/* A quick precondition of may_pay(). */
static int has_large_values(const struct lanes *lanes, size_t end) {
    uint32_t counts[4] = {0};

    for (size_t i = lanes->width; i < end; i += 4) {
        for (size_t l = 0; l < 4; l++) {
            counts[l] += lanes->residuals[i + l] > 8;
        }
    }
    return counts[0] + counts[1] + counts[2] + counts[3] > end / 16;
}
#endif

static void tally_values(const struct lanes *lanes, size_t end, unsigned bits,
                         struct tally *tally) {
    memset(tally, 0, sizeof *tally << bits);
    /* Backwards, so that no store waits for a load. */
    for (size_t i = end, first = lanes->width; i-- > first;) {
        tally[lanes_hash(lanes->residuals[i], bits)].value =
            lanes->residuals[i];
    }
    for (size_t i = lanes->width; i < end; i++) {
        uint32_t value = lanes->residuals[i];
        struct tally *place = &tally[lanes_hash(value, bits)];

        place->count += place->value == value;
    }
}

/* Whether a sixteenth of the residuals are larger than 8 and came before. */
static int may_pay(const struct tally *tally, unsigned bits, size_t count) {
    uint32_t sum = 0;

    for (const struct tally *end = tally + ((size_t)1 << bits); tally < end;
         tally += 256) {
        for (size_t i = 0; i < 256; i++) { /* a fixed count is vectorised */
            sum +=
                tally[i].count &
                (0u - (uint32_t)((tally[i].value > 8) & (tally[i].count > 2)));
        }
    }
    return sum > count / 16;
}

/* Keeps `favourites` ascending. */
static void insert(struct lanes *lanes, uint32_t value) {
    unsigned i = lanes->favourite_count++;

    while (i > 0 && lanes->favourites[i - 1] > value) {
        lanes->favourites[i] = lanes->favourites[i - 1];
        i--;
    }
    lanes->favourites[i] = value;
}

uint64_t qres_lanes_favourites_choose(struct lanes *lanes, size_t steps) {
    struct tally *tally = (void *)lanes->slots; /* free by now */
    unsigned mantissa = lanes->plan.mantissa;
    uint32_t *counts = lanes->sums;
    size_t end = steps * lanes->width;
    unsigned bits =
        lanes->is_brief && end <= 2048 ? TALLY_BITS - 2 : TALLY_BITS;
    uint64_t saved = 0;

    _Static_assert(sizeof *tally << TALLY_BITS <= sizeof lanes->slots, "room");
    lanes->favourite_count = 0;
#ifndef QRES_SMALL
    if (!has_large_values(lanes, end)) {
        return 0;
    }
#endif
    tally_values(lanes, end, bits, tally);
    if (!may_pay(tally, bits, end)) {
        return 0;
    }
    memset(counts, 0, sizeof lanes->sums);
    for (size_t i = lanes->width; i < end; i++) {
        counts[lanes_token(lanes->residuals[i], mantissa)]++;
    }
    for (size_t i = 0; i < (size_t)1 << bits; i++) {
        uint32_t count = tally[i].count;
        unsigned token;
        unsigned raw;

        if (count < COUNT_LEAST) {
            continue;
        }
        token = lanes_token(tally[i].value, mantissa);
        raw = lanes_raw_bits(token, mantissa);
        if (raw != 0 && lanes->favourite_count < LANES_FAVOURITES &&
            (uint64_t)count << raw > GAIN_LEAST * (uint64_t)counts[token]) {
            insert(lanes, tally[i].value);
            saved += (uint64_t)count *
                     (256 * raw + lanes_log(count) - lanes_log(counts[token]));
        }
    }
    return saved;
}

unsigned qres_lanes_favourite_token(const struct lanes *lanes, uint32_t value) {
    unsigned least = 0;
    unsigned end = lanes->favourite_count;

    while (least < end) {
        unsigned middle = (least + end) / 2;

        if (lanes->favourites[middle] < value) {
            least = middle + 1;
        } else {
            end = middle;
        }
    }
    return least < lanes->favourite_count && lanes->favourites[least] == value
               ? LANES_REGULAR + least
               : lanes_token(value, lanes->plan.mantissa);
}

void qres_lanes_favourites_put(const struct lanes *lanes,
                               struct qres_bit_writer *out) {
    uint32_t before = 0;

    qres_exponent_put(out, lanes->favourite_count);
    for (unsigned i = 0; i < lanes->favourite_count; i++) {
        qres_exponent_put(out, lanes->favourites[i] - before);
        before = lanes->favourites[i];
    }
}

int qres_lanes_favourites_get(struct lanes *lanes, struct qres_bit_reader *in) {
    uint64_t count = qres_exponent_get(in);
    uint64_t value = 0;

    if (count > LANES_FAVOURITES) {
        return QRES_E_DATA;
    }
    lanes->favourite_count = (unsigned)count;
    for (unsigned i = 0; i < count; i++) {
        uint64_t step = qres_exponent_get(in);

        if (step > UINT32_MAX - value) {
            return QRES_E_DATA;
        }
        value += step;
        lanes->favourites[i] = (uint32_t)value;
    }
    return in->error;
}
