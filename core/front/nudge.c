/*
 * nudge.c: how many floats (units in the last place) a number is off the
 * decimal that was meant: its nudge.
 *
 * Room: front. Spec: spec/format.md 5.13.
 */
#include "qres/nudge.h"

#include <string.h>

/* Above them any binary32 (binary64) stands near some decimal. */
#define MEANT_BITS32 17
#define MEANT_BITS64 44

void qres_nudge_init(struct qres_nudge_coder *coder,
                     struct qres_nudge_memory *memory, unsigned memory_bits) {
    QRES_ASSERT(memory_bits >= 1 && memory_bits <= QRES_NUDGE_MEMORY_BITS);
    memset(memory, 0, sizeof *memory << memory_bits);
    coder->memory = memory;
    coder->memory_bits = (uint8_t)memory_bits;
    coder->is_off = 0;
    for (unsigned i = 0; i <= QRES_NUDGE_TRUST_MAX; i++) {
        qres_bit_model_init(&coder->same[i][0]);
        qres_bit_model_init(&coder->same[i][1]);
    }
    qres_bit_model_init(&coder->zero);
    qres_bit_model_init(&coder->sign);
    for (unsigned i = 0; i < QRES_NUDGE_MAX; i++) {
        qres_bit_model_init(&coder->more[i]);
    }
}

static struct qres_nudge_memory *recall(const struct qres_nudge_coder *coder,
                                        uint64_t bits) {
    QRES_ASSERT(coder->memory_bits != 0);
    return &coder->memory[bits * 0x9e3779b97f4a7c15u >>
                          (64 - coder->memory_bits)];
}

static void remember(struct qres_nudge_coder *coder,
                     struct qres_nudge_memory *memory, int nudge) {
    if (memory->trust == 0 || memory->nudge != nudge) {
        memory->nudge = (int8_t)nudge;
        memory->trust = 1;
    } else if (memory->trust < QRES_NUDGE_TRUST_MAX) {
        memory->trust++;
    }
    coder->is_off = nudge != 0;
}

void qres_nudge_put(struct qres_nudge_coder *coder,
                    struct qres_range_encoder *out, uint64_t bits, int nudge) {
    struct qres_nudge_memory *memory = recall(coder, bits);
    unsigned same = nudge == memory->nudge;

    QRES_ASSERT(nudge >= -QRES_NUDGE_MAX && nudge <= QRES_NUDGE_MAX);
    qres_range_put(out, &coder->same[memory->trust][coder->is_off], same);
    if (!same && memory->nudge != 0) {
        qres_range_put(out, &coder->zero, nudge == 0);
    }
    if (!same && nudge != 0) {
        int size = nudge < 0 ? -nudge : nudge;

        qres_range_put(out, &coder->sign, nudge < 0);
        for (int i = 1; i < size; i++) {
            qres_range_put(out, &coder->more[i], 1);
        }
        if (size < QRES_NUDGE_MAX) {
            qres_range_put(out, &coder->more[size], 0);
        }
    }
    remember(coder, memory, nudge);
}

/* A nudge that is not the one remembered. */
static int get_other(struct qres_nudge_coder *coder,
                     struct qres_range_decoder *in, int remembered) {
    unsigned is_negative;
    int size = 1;

    if (remembered != 0 && qres_range_get(in, &coder->zero)) {
        return 0;
    }
    is_negative = qres_range_get(in, &coder->sign);
    while (size < QRES_NUDGE_MAX && qres_range_get(in, &coder->more[size])) {
        size++;
    }
    return is_negative ? -size : size;
}

int qres_nudge_get(struct qres_nudge_coder *coder,
                   struct qres_range_decoder *in, uint64_t bits) {
    struct qres_nudge_memory *memory = recall(coder, bits);
    int nudge = (int)memory->nudge; /* -15..15 */

    QRES_ASSERT(memory->trust <= QRES_NUDGE_TRUST_MAX);
    if (!qres_range_get(in, &coder->same[memory->trust][coder->is_off])) {
        nudge = get_other(coder, in, nudge);
    }
    remember(coder, memory, nudge);
    return nudge;
}

#ifndef QRES_SMALL
/*
 * Consumes the usual case, and returns its length: numbers that have long had
 * no nudge, and have none again. These change only one model and the range,
 * which stay in registers.
 */
static size_t skip_exact(struct qres_nudge_coder *coder,
                         struct qres_range_decoder *in, const int64_t *numbers,
                         size_t count) {
    struct qres_bit_model *model = &coder->same[QRES_NUDGE_TRUST_MAX][0];
    uint32_t code = (uint32_t)(in->code >> 32);
    uint32_t least = code >> 24 != 0 ? code : ((uint32_t)1 << 24) - 1;
    uint32_t range = in->range;
    uint32_t fast = 65535u - model->fast; /* distances from certainty */
    uint32_t slow = 65535u - model->slow;
    size_t i = 0;

    if (coder->is_off || model->fast < QRES_BIT_WARM_UP) {
        return 0;
    }
    for (; i < count; i++) {
        const struct qres_nudge_memory *memory =
            recall(coder, (uint64_t)numbers[i]);
        uint32_t bound = (range >> 12) * ((2 * 65535u - fast - slow) >> 5);

        if (memory->nudge != 0 || memory->trust != QRES_NUDGE_TRUST_MAX ||
            bound <= least) {
            break;
        }
        range = bound;
        fast -= fast >> QRES_BIT_FAST_SHIFT;
        slow -= slow >> QRES_BIT_SLOW_SHIFT;
    }
    in->range = range;
    model->fast = (uint16_t)(65535u - fast);
    model->slow = (uint16_t)(65535u - slow);
    return i;
}

/*
 * Restores binary64 cells as long as their nudges are the remembered ones, and
 * returns how many. No branch depends on a nudge.
 */
static size_t restore_remembered(struct qres_nudge_coder *coder,
                                 struct qres_range_decoder *in,
                                 const int64_t *numbers, int64_t *cells,
                                 size_t count) {
    uint32_t code = (uint32_t)(in->code >> 32);
    uint32_t least = code >> 24 != 0 ? code : ((uint32_t)1 << 24) - 1;
    uint32_t range = in->range;
    size_t is_off = coder->is_off;
    size_t i = 0;

    for (; i < count; i++) {
        struct qres_nudge_memory *memory = recall(coder, (uint64_t)numbers[i]);
        size_t trust = memory->trust;
        int64_t nudge = (int64_t)memory->nudge;
        struct qres_bit_model *model = &coder->same[trust][is_off];
        /* Both estimates in one word, or compilers use a slow vector. */
        uint32_t pair = model->fast | (uint32_t)model->slow << 16;
        uint32_t bound =
            (range >> 12) * (((pair & 0xffff) + (pair >> 16)) >> 5);

        if ((pair & 0xffff) < QRES_BIT_WARM_UP || bound <= least) {
            break;
        }
        range = bound;
        pair += ((~pair & 0xffff) >> QRES_BIT_FAST_SHIFT) +
                (~pair >> QRES_BIT_SLOW_SHIFT & 0xffff0000u);
        model->fast = (uint16_t)pair;
        model->slow = (uint16_t)(pair >> 16);
        memory->trust = (uint8_t)(trust + (trust < QRES_NUDGE_TRUST_MAX));
        is_off = nudge != 0;
        cells[i] = qres_int64(qres_float64_unorder(
            qres_add64_wrap(qres_float64_order((uint64_t)cells[i]), nudge)));
    }
    in->range = range;
    coder->is_off = (uint8_t)is_off;
    return i;
}
#endif

void qres_nudge_restore(struct qres_nudge_coder *coder,
                        struct qres_range_decoder *in,
                        const struct qres_front_map *map,
                        const int64_t *numbers, int64_t *cells, size_t count) {
    for (size_t i = 0; i < count; i++) {
#ifndef QRES_SMALL
        i += skip_exact(coder, in, numbers + i, count - i - 1);
        if (map->wide) {
            i += restore_remembered(coder, in, numbers + i, cells + i,
                                    count - i - 1);
        }
#endif
        cells[i] = qres_nudge_apply(
            map, cells[i], qres_nudge_get(coder, in, (uint64_t)numbers[i]));
    }
}

/*
 * |k| of the decimal nearest to a binary64, as far as 64 bits of the product
 * tell: who asks compares the way back. 0 if it has more than 44 bits.
 */
static uint64_t find_meant(const struct qres_decimal *decimal, uint64_t bits) {
    const uint64_t hidden = (uint64_t)1 << 52;
    int32_t field = (int32_t)(bits >> 52 & 0x7ff);
    /* value x 10^places = mantissa x 5^places / 2^shift */
    int32_t shift = 1075 - field - decimal->places;
    qres_u128 product =
        qres_multiply64((bits & (hidden - 1)) | hidden, decimal->power);
    uint64_t twice; /* 2 |k| before it is rounded */

    if (field == 0x7ff || shift < 2 || shift > 128) {
        return 0;
    }
    if (shift > 64) {
        twice = product.high >> (shift - 65);
    } else if (product.high >> (shift - 1) != 0) {
        return 0;
    } else {
        twice = product.high << (65 - shift) | product.low >> (shift - 1);
    }
    twice++;
    return twice >> (MEANT_BITS64 + 1) == 0 ? twice >> 1 : 0;
}

int qres_nudge_find(const struct qres_front_map *map, int64_t *cell) {
    uint64_t bits = (uint64_t)*cell;
    int64_t distance;
    int64_t meant;
    uint64_t size;
    int64_t k;

    if (map->base != QRES_BASE_DECIMAL || map->narrow) {
        return 0;
    }
    bits = map->wide ? bits : qres_float32_widen((uint32_t)bits);
    size = find_meant(map->decimal, bits);
    if (size == 0 || (!map->wide && size >> MEANT_BITS32 != 0)) {
        return 0;
    }
    k = bits >> 63 != 0 ? -(int64_t)size : (int64_t)size;
    meant = qres_int64(map->wide ? qres_decimal_round64(map->decimal, k)
                                 : qres_decimal_round32(map->decimal, k));
    distance = qres_nudge_between(map, meant, *cell);
    if (qres_abs64(distance) > QRES_NUDGE_MAX) {
        return 0;
    }
    *cell = meant;
    return (int)distance;
}

enum qres_nearness qres_nudge_seek(const struct qres_front_map *map,
                                   int64_t cell, int64_t *base) {
    return qres_nudge_find(map, &cell) != 0 &&
                   qres_front_map_forward(map, cell, base)
               ? QRES_NEARNESS_NUDGED
               : QRES_NEARNESS_NONE;
}
