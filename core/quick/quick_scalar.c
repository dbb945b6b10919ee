/*
 * quick_scalar.c: the reference form of the kernels in quick_kernels.h.
 *
 * Module: quick. Spec: spec/quick.md.
 */
#include "quick_kernels.h"

#include <string.h>

#define SIGN32 0x80000000u
#define SIGN64 ((uint64_t)1 << 63)

/* ---- cells and planes ---------------------------------------------------- */

static unsigned scalar_split(const int64_t *values, size_t count, uint32_t *low,
                             uint32_t *high) {
    for (size_t i = 0; i < count; i++) {
        low[i] = (uint32_t)values[i];
        if (high != NULL) {
            high[i] = quick_high((uint64_t)values[i]);
        }
    }
    return quick_planes_used(1, 0);
}

static void scalar_scale(const struct quick_header *header, uint32_t *low,
                         size_t count) {
    for (size_t i = 0; i < count; i++) {
        low[i] = low[i] * (uint32_t)header->step + (uint32_t)header->base;
    }
}

static void scalar_join(const struct quick_header *header, const uint32_t *low,
                        const uint32_t *high, size_t count, int64_t *values) {
    for (size_t i = 0; i < count; i++) {
        uint64_t n = quick_join(low[i], high != NULL ? high[i] : 0);

        values[i] = qres_int64(n * header->step + header->base);
    }
}

static void scalar_widen(enum qres_type type, const uint32_t *values,
                         size_t count, int64_t *cells) {
    uint32_t mask = UINT32_MAX >> (32 - 8 * qres_type_width(type));
    uint32_t sign = type <= QRES_TYPE_I64 ? mask / 2 + 1 : 0;

    for (size_t i = 0; i < count; i++) {
        cells[i] = (int64_t)((values[i] & mask) ^ sign) - sign;
    }
}

static void scalar_order32(uint32_t *values, size_t count) {
    for (size_t i = 0; i < count; i++) {
        values[i] = values[i] & SIGN32 ? (0u - values[i]) | SIGN32 : values[i];
    }
}

static void scalar_order64(const int64_t *from, size_t count, int64_t *to) {
    for (size_t i = 0; i < count; i++) {
        to[i] = from[i] < 0 ? qres_int64((0 - (uint64_t)from[i]) | SIGN64)
                            : from[i];
    }
}

static int scalar_match(const uint32_t *values, size_t count, uint32_t wanted,
                        uint32_t *mask) {
    uint32_t any = 0;

    for (size_t i = 0; i < count; i += QUICK_BLOCK) {
        uint32_t bits = 0;

        for (unsigned j = 0; j < QUICK_BLOCK; j++) {
            bits |= (uint32_t)(values[i + j] == wanted) << j;
        }
        *mask++ = bits;
        any |= bits;
    }
    return any != 0;
}

/* ---- decimals ------------------------------------------------------------ */

/* x / 2^shift to the nearest integer, ties to even; x < 2^63. */
static uint64_t round_shifted(uint64_t x, unsigned shift) {
    if (shift == 0 || shift > 63) {
        return shift == 0 ? x : 0;
    }
    return (x + ((uint64_t)1 << (shift - 1)) - 1 + (x >> shift & 1)) >> shift;
}

/*
 * Rounds a float's product with 10^places as IEEE 754 does, and then to an
 * integer. Returns 0 unless the product is below QUICK_LIMIT32 or 64. Zeros and
 * subnormal numbers get a hidden bit too, and still give 0.
 */
static inline int round_product(const struct qres_decimal *decimal,
                                uint64_t bits, int is_wide, int64_t *n) {
    unsigned fraction = is_wide ? 52 : 23;
    int bias = is_wide ? 1023 : 127;
    uint64_t one = (uint64_t)1 << fraction;
    qres_u128 product = qres_multiply64(bits % one + one, decimal->power);
    unsigned drop = qres_bit_length64(product.high << 1 | product.low >> 63);
    int exponent = (int)(bits >> fraction & (unsigned)(2 * bias + 1)) - bias -
                   (int)fraction + decimal->places + (int)drop;
    uint64_t x = product.low;

    if (drop != 0) { /* to 63 bits, the last one sticky */
        x = product.high << (64 - drop) | x >> drop | (x << (64 - drop) != 0);
    }
    drop = qres_bit_length64(x) - fraction - 1;
    x = round_shifted(x, drop);
    exponent += (int)drop;
    if ((int)qres_bit_length64(x) + exponent > (is_wide ? 50 : 24)) {
        *n = 0;
        return 0;
    }
    x = round_shifted(x, (unsigned)-exponent);
    *n = bits >> (is_wide ? 63 : 31) != 0 ? -(int64_t)x : (int64_t)x;
    return 1;
}

static unsigned scalar_decimal32(unsigned places, uint32_t *values,
                                 size_t count, uint32_t *offsets) {
    const struct qres_decimal *decimal = qres_decimal_at(places);

    for (size_t i = 0; i < count; i++) {
        int64_t n;

        offsets[i] = round_product(decimal, values[i], 0, &n)
                         ? values[i] - qres_decimal_round32(decimal, n)
                         : QUICK_NOT_DECIMAL;
        values[i] = (uint32_t)n;
    }
    return quick_planes_used(0, 1);
}

static unsigned scalar_decimal64(unsigned places, const int64_t *cells,
                                 size_t count,
                                 uint32_t *const planes[QUICK_PLANES]) {
    const struct qres_decimal *decimal = qres_decimal_at(places);

    for (size_t i = 0; i < count; i++) {
        int64_t n;
        uint64_t offset = (uint64_t)cells[i];

        (void)round_product(decimal, offset, 1, &n);
        offset -= qres_decimal_round64(decimal, n);
        planes[QUICK_LOW][i] = (uint32_t)n;
        planes[QUICK_HIGH][i] = quick_high((uint64_t)n);
        planes[QUICK_OFFSET][i] =
            quick_high(offset) == 0 ? (uint32_t)offset : QUICK_NOT_DECIMAL;
    }
    return quick_planes_used(1, 1);
}

static void scalar_add32(const uint32_t *offsets, size_t count,
                         uint32_t *values) {
    for (size_t i = 0; i < count; i++) {
        values[i] += offsets[i];
    }
}

static void scalar_add64(const uint32_t *offsets, size_t count,
                         int64_t *values) {
    for (size_t i = 0; i < count; i++) {
        values[i] = qres_add64_wrap(values[i], qres_int32(offsets[i]));
    }
}

/* ---- prediction ---------------------------------------------------------- */

/* The filter's estimate of differences[i], from the earlier ones. */
static uint32_t filter_at(const struct quick_predictor *predictor,
                          const uint32_t *differences, size_t i) {
    uint32_t sum = (uint32_t)1 << predictor->shift >> 1;
    size_t order =
        i % QUICK_STRIP < predictor->kind ? i % QUICK_STRIP : predictor->kind;

    for (size_t j = 0; j < order; j++) {
        sum += predictor->coefficients[j] * differences[i - 1 - j];
    }
    return (uint32_t)qres_asr32(qres_int32(sum), predictor->shift);
}

static int scalar_predict(const struct quick_predictor *predictor,
                          const uint32_t *values, size_t count,
                          uint32_t *residuals) {
    const uint32_t *before = values - 1;
    uint32_t any = 0;

    for (size_t i = 0; i < count; i++) {
        residuals[i] = values[i] - predictor->bias -
                       (predictor->kind != QUICK_CONSTANT ? before[i] : 0);
    }
    for (size_t i = count; i-- > 0;) {
        if (predictor->kind > QUICK_DELTA) {
            residuals[i] -= filter_at(predictor, residuals, i);
        }
        residuals[i] = quick_zigzag(residuals[i]);
        any |= residuals[i];
    }
    return any != 0;
}

static void scalar_restore(const struct quick_predictor *predictor,
                           uint32_t *values, size_t count, uint32_t *scratch) {
    uint32_t value = predictor->previous;

    for (size_t i = 0; i < count; i++) {
        scratch[i] = quick_unzigzag(values[i]);
        if (predictor->kind > QUICK_DELTA) {
            scratch[i] += filter_at(predictor, scratch, i);
        }
        value = scratch[i] + predictor->bias +
                (predictor->kind != QUICK_CONSTANT ? value : 0);
        values[i] = value;
    }
}

/* ---- Rice blocks --------------------------------------------------------- */

/* Starts from the mean logarithm of pairs, which tolerates spikes and zeros. */
static void scalar_measure(const uint32_t *values, size_t count,
                           uint8_t *parameters) {
    for (; count != 0; count -= QUICK_BLOCK, values += QUICK_BLOCK) {
        unsigned k = 0;
        uint32_t sum = 0;

        for (size_t i = 0; i < QUICK_BLOCK / 2; i++) {
            k += 30 - qres_clz32(values[i] | values[i + QUICK_BLOCK / 2] | 2);
        }
        k /= QUICK_BLOCK / 2;
        for (size_t i = 0; i < QUICK_BLOCK; i++) {
            sum += values[i] >> k < QUICK_CAP ? values[i] >> k : QUICK_CAP;
        }
        *parameters++ = quick_parameter(k, sum);
    }
}

/* The word that holds a bit of a lane. */
static uint8_t *word_at(struct quick_blocks *blocks, unsigned lane,
                        size_t bit) {
    return blocks->low + 4 * (bit / 32 * QUICK_WORDS + lane);
}

static void scalar_pack(const uint32_t *values, size_t count,
                        struct quick_blocks *blocks,
                        struct quick_unary *unary) {
    size_t start = 0;

    memset(blocks->low, 0, 4 * QUICK_WORDS);
    for (size_t b = 0; b < count / QUICK_BLOCK; b++, values += QUICK_BLOCK) {
        unsigned k = blocks->parameters[b] - 1u;

        blocks->escapes[b] = 0;
        if (blocks->parameters[b] == 0) {
            continue;
        }
        for (unsigned i = 0; i < QUICK_BLOCK; i++) {
            size_t bit = start + i % 4 * k;
            uint8_t *word = word_at(blocks, i / 4, bit);
            uint32_t value = values[quick_position(i)];
            uint32_t q = value >> k;
            uint64_t low = (uint64_t)(value - (q << k)) << bit % 32;

            qres_store32(word, qres_load32(word) | (uint32_t)low);
            qres_store32(word + 4 * QUICK_WORDS, (uint32_t)(low >> 32));
            if (q >= QUICK_ESCAPE) {
                q = QUICK_ESCAPE;
                blocks->escapes[b] |= (uint32_t)1 << i;
            }
            quick_unary_put(unary, 1u << q, q + 1);
        }
        start += 4 * k;
    }
}

static void scalar_unpack(struct quick_blocks *blocks, const uint8_t *ends,
                          size_t count, uint32_t *values) {
    size_t start = 0;

    for (size_t b = 0; b < count / QUICK_BLOCK; b++, values += QUICK_BLOCK) {
        unsigned k = blocks->parameters[b] - 1u;

        blocks->escapes[b] = 0;
        if (blocks->parameters[b] == 0) {
            memset(values, 0, QUICK_BLOCK * sizeof *values);
            continue;
        }
        for (unsigned i = 0; i < QUICK_BLOCK; i++, ends++) {
            size_t bit = start + i % 4 * k;
            const uint8_t *word = word_at(blocks, i / 4, bit);
            uint64_t low = qres_load32(word) |
                           (uint64_t)qres_load32(word + 4 * QUICK_WORDS) << 32;
            uint32_t q = (ends[0] - 1u - ends[-1]) % 16;

            values[quick_position(i)] =
                q << k | ((uint32_t)(low >> bit % 32) & ~(UINT32_MAX << k));
            blocks->escapes[b] |= (uint32_t)(q >= QUICK_ESCAPE) << i;
        }
        start += 4 * k;
    }
}

const struct quick_write_kernels qres_quick_write_scalar = {
    .split = scalar_split,
    .order32 = scalar_order32,
    .order64 = scalar_order64,
    .decimal32 = scalar_decimal32,
    .decimal64 = scalar_decimal64,
    .match = scalar_match,
    .predict = scalar_predict,
    .measure = scalar_measure,
    .pack = scalar_pack};

const struct quick_read_kernels qres_quick_read_scalar = {
    .unpack = scalar_unpack,
    .restore = scalar_restore,
    .scale = scalar_scale,
    .join = scalar_join,
    .order32 = scalar_order32,
    .order64 = scalar_order64,
    .add32 = scalar_add32,
    .add64 = scalar_add64,
    .widen = scalar_widen};
