/*
 * projection.c: seeded buckets and signs, projection and reconstruction.
 *
 * Module: swarm. Spec: spec/projection.md.
 */
#include "qres/projection.h"

#include <string.h>

#include "qres/fix.h"

#define PROJECTION_SUM_BITS  32 /* format: fraction bits of a bucket's sum */
#define PROJECTION_GAIN_BITS 8
#define WEIGHT_BITS          62
#define WEIGHT_ZERO_EXPONENT (-4096) /* below that of any other number */

/* ---- IEEE 754 arithmetic in integers ------------------------------------- */

/* size * 2^exponent. The size is 0 or has WEIGHT_BITS bits, the last 9 zero. */
typedef struct {
    uint64_t size;
    int32_t exponent;
    uint8_t is_negative;
    uint8_t is_finite;
} weight_value;

static const struct weight_format {
    uint8_t size;
    uint8_t mantissa_bits; /* 0 for integers */
    uint16_t bias;
} weight_formats[] = {
    [QRES_WEIGHT_F32] = {4, 23, 127}, [QRES_WEIGHT_F64] = {8, 52, 1023},
    [QRES_WEIGHT_F16] = {2, 10, 15},  [QRES_WEIGHT_I8] = {1, 0, 0},
    [QRES_WEIGHT_I16] = {2, 0, 0},    [QRES_WEIGHT_I32] = {4, 0, 0}};

/* Every member starts at the first byte, in either byte order. */
union weight_bits {
    uint64_t u64;
    uint32_t u32;
    uint16_t u16;
    uint8_t u8;
};

static int64_t weight_signed(uint64_t size, int is_negative) {
    return is_negative ? -(int64_t)size : (int64_t)size;
}

static weight_value weight_make(int64_t integer, int32_t exponent) {
    weight_value x = {qres_abs64(integer), WEIGHT_ZERO_EXPONENT, integer < 0,
                      1};

    if (integer != 0) {
        unsigned shift = WEIGHT_BITS - qres_bit_length64(x.size);

        x.size <<= shift;
        x.exponent = exponent - (int32_t)shift;
    }
    return x;
}

static weight_value weight_decode(const struct weight_format *format,
                                  uint64_t bits) {
    uint64_t hidden = (uint64_t)1 << format->mantissa_bits;
    uint32_t field_max = 2u * format->bias + 1;
    uint32_t top = (uint32_t)(bits >> format->mantissa_bits);
    uint32_t field = top & field_max;
    uint64_t size = (bits & (hidden - 1)) | (field != 0 ? hidden : 0);
    weight_value x = weight_make(weight_signed(size, top > field_max),
                                 (int32_t)(field != 0 ? field : 1) -
                                     format->bias - format->mantissa_bits);

    x.is_finite = field != field_max;
    return x;
}

/* Scales to a larger exponent. The last bit is set if any set bit is lost. */
static uint64_t weight_align(const weight_value *x, int32_t exponent) {
    int32_t shift = exponent - x->exponent < 63 ? exponent - x->exponent : 63;
    uint64_t size = x->size >> shift;

    return size | (uint64_t)(size << shift != x->size);
}

/* The correctly rounded binary64 sum. */
static weight_value weight_sum(const weight_value *a, const weight_value *b) {
    int32_t exponent = a->exponent > b->exponent ? a->exponent : b->exponent;
    int64_t sum = weight_signed(weight_align(a, exponent), a->is_negative) +
                  weight_signed(weight_align(b, exponent), b->is_negative);

    return weight_decode(&weight_formats[QRES_WEIGHT_F64],
                         qres_float64_from_fixed(sum, exponent));
}

/* |x| / 2^exponent, with ties to even; UINT64_MAX if it exceeds 64 bits. */
static uint64_t weight_round(const weight_value *x, int32_t exponent) {
    int32_t shift = exponent - x->exponent;

    if (shift <= 0) {
        return shift < WEIGHT_BITS - 64 ? UINT64_MAX : x->size << -shift;
    }
    if (shift > WEIGHT_BITS) {
        return 0;
    }
    return (x->size + ((uint64_t)1 << (shift - 1)) - 1 +
            (x->size >> shift & 1)) >>
           shift;
}

/* Rounds to the type of the span, saturating at its largest finite value. */
static uint64_t weight_encode(const struct qres_weight_span *span,
                              const weight_value *x) {
    const struct weight_format *format = &weight_formats[span->type];
    uint64_t sign = (uint64_t)1 << (8 * format->size - 1);
    int32_t lowest = 1 - (int32_t)format->bias - format->mantissa_bits;
    int32_t last = x->exponent + WEIGHT_BITS - 1 - format->mantissa_bits;
    uint64_t limit;
    uint64_t size;

    if (format->mantissa_bits == 0) {
        limit = x->is_negative ? sign : sign - 1;
        size = weight_round(x, -(int32_t)span->fraction_bits);
        return (uint64_t)weight_signed(size < limit ? size : limit,
                                       x->is_negative);
    }
    last = last > lowest ? last : lowest;
    limit = sign - ((uint64_t)1 << format->mantissa_bits) - 1;
    /* The hidden bit, and any carry from rounding, increments the exponent. */
    size = weight_round(x, last) +
           ((uint64_t)(uint32_t)(last - lowest) << format->mantissa_bits);
    return (size < limit ? size : limit) | (x->is_negative ? sign : 0);
}

static weight_value weight_load(const struct qres_weight_span *span,
                                const uint8_t *weights, size_t index) {
    const struct weight_format *format = &weight_formats[span->type];
    uint64_t sign = (uint64_t)1 << (8 * format->size - 1);
    union weight_bits stored = {0};
    uint64_t bits;

    memcpy(&stored, weights + index * format->size, format->size);
    bits = format->size == 8   ? stored.u64
           : format->size == 4 ? stored.u32
           : format->size == 2 ? stored.u16
                               : stored.u8;
    return format->mantissa_bits != 0
               ? weight_decode(format, bits)
               : weight_make(qres_int64((bits ^ sign) - sign),
                             -(int32_t)span->fraction_bits);
}

static void weight_store(const struct qres_weight_span *span,
                         const weight_value *x, uint8_t *weights,
                         size_t index) {
    size_t size = weight_formats[span->type].size;
    uint64_t bits = weight_encode(span, x);
    union weight_bits stored = {bits};

    if (size == 4) {
        stored.u32 = (uint32_t)bits;
    } else if (size == 2) {
        stored.u16 = (uint16_t)bits;
    } else if (size == 1) {
        stored.u8 = (uint8_t)bits;
    }
    memcpy(weights + index * size, &stored, size);
}

/* ---- buckets and signs --------------------------------------------------- */

struct projection_cursor {
    uint32_t index;
    uint32_t bucket;
    uint32_t signs; /* bit 0 belongs to this weight */
    uint32_t run;   /* weights until the block or the word of signs ends */
};

static uint32_t projection_mix(uint32_t x) {
    x = (x ^ x >> 16) * 0x85ebca6bu;
    x = (x ^ x >> 13) * 0xc2b2ae35u;
    return x ^ x >> 16;
}

static uint32_t projection_hash(uint32_t x, const uint8_t key[8]) {
    return projection_mix(projection_mix(x + qres_load32(key)) ^
                          qres_load32(key + 4));
}

static struct projection_cursor
projection_seek(const struct qres_training *training, uint32_t index) {
    uint32_t buckets = qres_training_coefficients(training);
    uint32_t rotation =
        projection_hash(index / buckets, training->seed) % buckets;
    uint32_t block_left = buckets - index % buckets;
    uint32_t signs_left = 32 - index % 32;
    struct projection_cursor cursor = {
        .index = index,
        .bucket = (index % buckets + rotation) % buckets,
        .signs =
            projection_hash(index / 32, training->seed + 8) >> (index % 32),
        .run = block_left < signs_left ? block_left : signs_left};

    return cursor;
}

static void projection_advance(struct projection_cursor *cursor,
                               const struct qres_training *training) {
    cursor->index++;
    cursor->signs >>= 1;
    if (--cursor->run == 0) {
        *cursor = projection_seek(training, cursor->index);
    } else if (++cursor->bucket == qres_training_coefficients(training)) {
        cursor->bucket = 0;
    }
}

/* ---- the interface ------------------------------------------------------- */

static int projection_is_valid(const struct qres_training *training) {
    return training->projection == QRES_PROJECTION_FIXED &&
           qres_training_coefficients(training) != 0 &&
           qres_training_coefficients(training) <= training->weights &&
           training->fraction_bits >= 8 && training->fraction_bits <= 30;
}

static int projection_has_span(const struct qres_training *training,
                               const struct qres_weight_span *span) {
    return projection_is_valid(training) && span->type <= QRES_WEIGHT_I32 &&
           span->fraction_bits <= 31 && span->first <= training->weights &&
           span->count <= training->weights - span->first;
}

int qres_projection_rebuild(const struct qres_training *training,
                            const struct qres_weight_span *span,
                            const void *initial, const int32_t *coefficients,
                            void *weights) {
    struct projection_cursor cursor;

    if (!projection_has_span(training, span)) {
        return QRES_E_ARG;
    }
    cursor = projection_seek(training, span->first);
    for (size_t i = 0; i < span->count; i++) {
        int64_t units = coefficients[cursor.bucket];
        weight_value weight = weight_load(span, initial, i);
        weight_value offset =
            weight_make((cursor.signs & 1) != 0 ? -units : units,
                        -(int32_t)training->fraction_bits);

        if (!weight.is_finite) {
            return QRES_E_RANGE;
        }
        weight = weight_sum(&weight, &offset);
        weight_store(span, &weight, weights, i);
        projection_advance(&cursor, training);
    }
    return QRES_OK;
}

int qres_projection_add(const struct qres_training *training,
                        const struct qres_weight_span *span, const void *base,
                        const void *trained, int64_t *sums) {
    struct projection_cursor cursor;
    uint64_t limit;

    if (!projection_has_span(training, span)) {
        return QRES_E_ARG;
    }
    limit =
        ((uint64_t)1 << 62) /
        ((training->weights - 1) / qres_training_coefficients(training) + 1);
    cursor = projection_seek(training, span->first);
    for (size_t i = 0; i < span->count; i++) {
        weight_value before = weight_load(span, base, i);
        weight_value after = weight_load(span, trained, i);
        weight_value change;
        uint64_t size;

        before.is_negative = !before.is_negative;
        change = weight_sum(&after, &before);
        size = weight_round(&change, -PROJECTION_SUM_BITS);
        if (!before.is_finite || !after.is_finite || size > limit) {
            return QRES_E_RANGE;
        }
        sums[cursor.bucket] = qres_add64_wrap(
            sums[cursor.bucket],
            weight_signed(size, change.is_negative != (cursor.signs & 1)));
        projection_advance(&cursor, training);
    }
    return QRES_OK;
}

/* |c_k| for a bucket of `count` weights, or any value above INT32_MAX. */
static uint64_t projection_scale(const struct qres_training *training,
                                 int64_t sum, uint32_t count) {
    uint64_t divisor = (uint64_t)count
                       << (PROJECTION_SUM_BITS + PROJECTION_GAIN_BITS -
                           training->fraction_bits);
    qres_u128 product = qres_multiply64(qres_abs64(sum), training->gain);
    uint64_t low = product.low + divisor / 2;
    uint64_t high = product.high + (low < product.low);

    return high < divisor ? qres_divide128(high, low, divisor, NULL)
                          : UINT64_MAX;
}

int qres_projection_finish(const struct qres_training *training,
                           const int64_t *sums, int32_t *change) {
    uint32_t buckets = qres_training_coefficients(training);
    uint32_t extra;
    uint32_t rotation;

    if (!projection_is_valid(training)) {
        return QRES_E_ARG;
    }
    /* The incomplete last block adds one weight to `extra` buckets. */
    extra = training->weights % buckets;
    rotation = projection_seek(training, training->weights - extra).bucket;
    for (uint32_t i = 0; i < buckets; i++) {
        uint32_t k = (rotation + i) % buckets;
        uint64_t size = projection_scale(
            training, sums[k], training->weights / buckets + (i < extra));

        if (size > INT32_MAX) {
            return QRES_E_RANGE;
        }
        change[k] = (int32_t)weight_signed(size, sums[k] < 0);
    }
    return QRES_OK;
}
