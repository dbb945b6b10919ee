/*
 * quotes.c: what many datagrams say, kept once while they are on their way.
 *
 * Simulator.
 *
 * A message is a row of pieces: `u8 n` below 128 and n bytes, `u8 128` and the
 * place of a quote, or `u8 129 + i` for the sum at place i.
 */
#include "quotes.h"

#include <string.h>

#include "qres/base.h"

#define KEY   16 /* bytes that a quote is found by */
#define NAMED 128
#define TRIES 8 /* places that are looked at for a new quote */

/* Its lowest 8 bits are free for the place; never 0: no quote has that. */
static uint32_t hash(const uint8_t *at) {
    uint64_t sum =
        qres_load64(at) ^ qres_load64(at + 8) * UINT64_C(0x9e3779b97f4a7c15);

    return ((uint32_t)(sum * UINT64_C(0xd6e8feb86659fd93) >> 32) | 1u << 31) /
           QUOTE_COUNT * QUOTE_COUNT;
}

static uint32_t *bucket_of(struct quotes *quotes, uint32_t key) {
    return &quotes->buckets[key / QUOTE_COUNT % QUOTE_BUCKETS];
}

/* The quote that these bytes begin with, or NULL. */
static struct quote *find(struct quotes *quotes, const uint8_t *at,
                          size_t left) {
    uint32_t key = hash(at);
    uint32_t found = *bucket_of(quotes, key);
    struct quote *quote = &quotes->list[found % QUOTE_COUNT];

    return found - found % QUOTE_COUNT == key && quote->size <= left &&
                   memcmp(quote->bytes, at, quote->size) == 0
               ? quote
               : NULL;
}

/* A place that no message on its way names; NULL: there is none near. */
static struct quote *find_free(struct quotes *quotes, uint64_t now_us) {
    for (unsigned i = 0; i < TRIES; i++) {
        struct quote *quote = &quotes->list[quotes->next];

        quotes->next = (quotes->next + 1) % QUOTE_COUNT;
        if (quote->size == 0 || quote->until_us + quotes->window_us < now_us) {
            return quote;
        }
    }
    return NULL;
}

void quotes_note(struct quotes *quotes, const uint8_t *bytes, size_t size,
                 uint64_t now_us) {
    struct quote *quote;
    uint32_t key;

    size = size < sizeof quote->bytes ? size : sizeof quote->bytes;
    if (size < KEY || find(quotes, bytes, size) != NULL) {
        return;
    }
    quote = find_free(quotes, now_us);
    if (quote == NULL) {
        return;
    }
    key = hash(bytes);
    quote->until_us = now_us;
    quote->size = (uint16_t)size;
    memcpy(quote->bytes, bytes, size);
    *bucket_of(quotes, key) = key | (uint32_t)(quote - quotes->list);
}

void quotes_note_all(struct quotes *quotes, const uint8_t *bytes, size_t size,
                     uint64_t now_us) {
    const size_t most = sizeof quotes->list[0].bytes;

    for (; size >= KEY; bytes += most, size -= size < most ? size : most) {
        quotes_note(quotes, bytes, size, now_us);
    }
}

/* ---- sums ---------------------------------------------------------------- */

_Static_assert(NAMED + QUOTE_SUM_COUNT <= UINT8_MAX, "a byte names a sum");

static uint32_t sum_bucket(uint32_t value) {
    return (uint32_t)(value * UINT64_C(0x9e3779b97f4a7c15) >> 32) %
           QUOTE_BUCKETS;
}

static struct quote_sum *find_sum(struct quotes *quotes, uint32_t value) {
    struct quote_sum *sum =
        &quotes->sums[quotes->sum_places[sum_bucket(value)]];

    return sum->value == value ? sum : NULL;
}

static void keep_sum(struct quotes *quotes, uint32_t value, uint64_t now_us) {
    for (unsigned i = 0; i < TRIES; i++) {
        uint32_t place = quotes->next_sum;
        struct quote_sum *sum = &quotes->sums[place];

        quotes->next_sum = (place + 1) % QUOTE_SUM_COUNT;
        if (sum->until_us + quotes->window_us < now_us) {
            *sum = (struct quote_sum){now_us, value};
            quotes->sum_places[sum_bucket(value)] = (uint8_t)place;
            return;
        }
    }
}

void quotes_note_sums(struct quotes *quotes, const uint8_t *bytes, size_t count,
                      uint64_t now_us) {
    for (size_t i = 0; i < count; i++) {
        uint32_t value = qres_load32(bytes + QUOTE_SUM_SIZE * i);
        uint32_t *seen = &quotes->seen[sum_bucket(value)];

        if (find_sum(quotes, value) == NULL) {
            if (*seen == value) {
                keep_sum(quotes, value, now_us);
            }
            *seen = value;
        }
    }
}

/* ---- messages ------------------------------------------------------------ */

static void prolong(uint64_t *until_us, uint64_t other_us) {
    if (*until_us < other_us) {
        *until_us = other_us;
    }
}

static uint8_t *copy(uint8_t *out, const uint8_t *bytes, size_t size) {
    while (size != 0) {
        size_t part = size < NAMED ? size : NAMED - 1;

        *out++ = (uint8_t)part;
        memcpy(out, bytes, part);
        out += part;
        bytes += part;
        size -= part;
    }
    return out;
}

size_t quotes_pack(struct quotes *quotes, const uint8_t *bytes, size_t size,
                   uint64_t until_us, uint8_t *out) {
    uint8_t *end = out;
    size_t copied = 0;

    for (size_t at = 0; at < size;) {
        struct quote *quote =
            size - at >= KEY ? find(quotes, bytes + at, size - at) : NULL;
        struct quote_sum *sum = quote == NULL && size - at >= QUOTE_SUM_SIZE
                                    ? find_sum(quotes, qres_load32(bytes + at))
                                    : NULL;

        if (quote == NULL && sum == NULL) {
            at++;
            continue;
        }
        end = copy(end, bytes + copied, at - copied);
        if (quote != NULL) {
            prolong(&quote->until_us, until_us);
            *end++ = NAMED;
            *end++ = (uint8_t)(quote - quotes->list);
            at += quote->size;
        } else {
            prolong(&sum->until_us, until_us);
            *end++ = (uint8_t)(NAMED + 1 + (sum - quotes->sums));
            at += QUOTE_SUM_SIZE;
        }
        copied = at;
    }
    end = copy(end, bytes + copied, size - copied);
    return (size_t)(end - out);
}

void quotes_unpack(const struct quotes *quotes, const uint8_t *in,
                   uint8_t *bytes, size_t size, struct quotes *learns,
                   uint64_t now_us) {
    for (size_t at = 0; at < size;) {
        size_t part = *in++;

        if (part == NAMED) {
            const struct quote *quote = &quotes->list[*in++];

            part = quote->size;
            memcpy(bytes + at, quote->bytes, part);
            if (learns != NULL) {
                quotes_note(learns, bytes + at, part, now_us);
            }
        } else if (part > NAMED) {
            qres_store32(bytes + at, quotes->sums[part - NAMED - 1].value);
            part = QUOTE_SUM_SIZE;
        } else {
            memcpy(bytes + at, in, part);
            in += part;
        }
        QRES_ASSERT(part != 0 && part <= size - at);
        at += part;
    }
}
