/*
 * quick_vector.c: the kernels of quick_kernels.h in portable vectors.
 *
 * Module: quick. Spec: spec/quick.md. The reference is quick_scalar.c.
 */
#include "quick_kernels.h"

#include "qres/simd.h"

#ifdef QRES_SIMD

#define HALF        (SIMD_LANES / 2) /* lanes of 64 bits */
#define STRIP_COUNT (QUICK_TILE / QUICK_STRIP)
#define ROW_SIZE    (4 * QUICK_WORDS)

/* For loops with a large body, which gain little from unrolling. */
#ifdef QRES_SMALL
#define UNROLL_LARGE_BODY
#else
#define UNROLL_LARGE_BODY SIMD_UNROLL
#endif

/* ---- cells and planes ---------------------------------------------------- */

SIMD_INLINE void split_pair(simd_u64 a, simd_u64 b, simd_u32 out[2]) {
    simd_unzip((simd_u32)a, (simd_u32)b, out);
    out[1] += out[0] >> 31;
}

QRES_SIMD static unsigned vector_split(const int64_t *values, size_t count,
                                       uint32_t *low, uint32_t *high) {
    simd_u32 any = {0};

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 planes[2];

        split_pair((simd_u64)simd_load(values + i),
                   (simd_u64)simd_load(values + i + HALF), planes);
        simd_store(low + i, planes[0]);
        if (high != NULL) {
            simd_store(high + i, planes[1]);
            any |= planes[1];
        }
    }
    return quick_planes_used(simd_any(any), 0);
}

QRES_SIMD static void vector_scale(const struct quick_header *header,
                                   uint32_t *low, size_t count) {
    uint32_t step = (uint32_t)header->step;
    uint32_t base = (uint32_t)header->base;

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_store(low + i, simd_load(low + i) * step + base);
    }
}

QRES_SIMD static void vector_join(const struct quick_header *header,
                                  const uint32_t *low, const uint32_t *high,
                                  size_t count, int64_t *values) {
    uint64_t step = header->step;
    uint64_t base = header->base;

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 x = simd_load(low + i);
        simd_u32 upper = simd_asr(x, 31);
        simd_u32 pair[2];

        simd_zip(x, high != NULL ? upper + simd_load(high + i) : upper, pair);
        if (step != 1) {
            pair[0] = (simd_u32)((simd_u64)pair[0] * step + base);
            pair[1] = (simd_u32)((simd_u64)pair[1] * step + base);
        }
        simd_store(values + i, pair[0]);
        simd_store(values + i + HALF, pair[1]);
    }
}

QRES_SIMD static void vector_widen(enum qres_type type, const uint32_t *values,
                                   size_t count, int64_t *cells) {
    uint32_t mask = UINT32_MAX >> (32 - 8 * qres_type_width(type));
    uint32_t extension = type <= QRES_TYPE_I64 ? UINT32_MAX : 0;
    uint32_t sign = (mask / 2 + 1) & extension;

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 x = ((simd_load(values + i) & mask) ^ sign) - sign;
        simd_u32 pair[2];

        simd_zip(x, simd_asr(x, 31) & extension, pair);
        simd_store(cells + i, pair[0]);
        simd_store(cells + i + HALF, pair[1]);
    }
}

QRES_SIMD static void vector_order32(uint32_t *values, size_t count) {
    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 x = simd_load(values + i);
        simd_u32 sign = simd_asr(x, 31);

        simd_store(values + i, ((x ^ sign) - sign) | sign << 31);
    }
}

QRES_SIMD static void vector_order64(const int64_t *from, size_t count,
                                     int64_t *to) {
    for (size_t i = 0; i < count; i += HALF) {
        simd_u64 x = (simd_u64)simd_load(from + i);
        simd_u64 sign = (simd_u64)((simd_i64)x < 0);

        simd_store(to + i, (simd_u32)(((x ^ sign) - sign) | sign << 63));
    }
}

QRES_SIMD static int vector_match(const uint32_t *values, size_t count,
                                  uint32_t wanted, uint32_t *mask) {
    uint32_t any = 0;

    for (size_t i = 0; i < count; i += QUICK_BLOCK) {
        uint32_t bits = 0;

        SIMD_UNROLL
        for (unsigned j = 0; j < QUICK_BLOCK; j += SIMD_LANES) {
            bits |= simd_mask(simd_load(values + i + j) == wanted) << j;
        }
        *mask++ = bits;
        any |= bits;
    }
    return any != 0;
}

/* ---- decimals ------------------------------------------------------------ */

/* Both operands of each division are exact, so it rounds as specified. */
QRES_SIMD static unsigned vector_decimal32(unsigned places, uint32_t *values,
                                           size_t count, uint32_t *offsets) {
    simd_u32 any = {0};
    simd_f32 power = (simd_f32)simd_splat(qres_float32_from_fixed(
        (int64_t)qres_decimal_at(places)->power, (int32_t)places));

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 x = simd_load(values + i);
        simd_i32 product = (simd_i32)((simd_f32)x * power);
        simd_i32 fits = (product & INT32_MAX) < (int32_t)QUICK_LIMIT32;
        simd_u32 n = simd_f32_to_int((simd_f32)(product & fits));

        x -= (simd_u32)(simd_f32_from_int(n) / power);
        any |= x;
        simd_store(values + i, n);
        simd_store(offsets + i, simd_select((simd_u32)fits, x,
                                            simd_splat(QUICK_NOT_DECIMAL)));
    }
    return quick_planes_used(0, simd_any(any));
}

QRES_SIMD static unsigned
vector_decimal64(unsigned places, const int64_t *cells, size_t count,
                 uint32_t *const planes[QUICK_PLANES]) {
    simd_u32 any_high = {0};
    simd_u32 any_offset = {0};
    simd_f64 power = (simd_f64)simd_splat64(qres_float64_from_fixed(
        (int64_t)qres_decimal_at(places)->power, (int32_t)places));

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u64 n[2];
        simd_u64 offsets[2];
        simd_u32 pair[2];

        SIMD_UNROLL
        for (size_t j = 0; j < 2; j++) {
            simd_u64 x = (simd_u64)simd_load(cells + i + j * HALF);
            simd_i64 product = (simd_i64)((simd_f64)x * power);

            product &=
                (simd_i64)((product & INT64_MAX) < (int64_t)QUICK_LIMIT64);
            n[j] = simd_f64_to_int((simd_f64)product);
            offsets[j] = x - (simd_u64)(simd_f64_from_int(n[j]) / power);
        }
        split_pair(n[0], n[1], pair);
        simd_store(planes[QUICK_LOW] + i, pair[0]);
        simd_store(planes[QUICK_HIGH] + i, pair[1]);
        any_high |= pair[1];
        split_pair(offsets[0], offsets[1], pair);
        pair[0] = simd_select((simd_u32)(pair[1] == 0), pair[0],
                              simd_splat(QUICK_NOT_DECIMAL));
        simd_store(planes[QUICK_OFFSET] + i, pair[0]);
        any_offset |= pair[0];
    }
    return quick_planes_used(simd_any(any_high), simd_any(any_offset));
}

#ifndef QRES_SMALL
/* The integers are exact in binary64, whether the product is fused or not. */
QRES_SIMD static int vector_divide(const struct quick_header *header,
                                   const uint32_t *low, size_t count,
                                   int64_t *cells) {
    unsigned places = header->mapping;
    simd_f64 step;
    simd_f64 base;
    simd_f64 power;

    if (header->step >> 20 != 0 ||
        qres_abs64(qres_int64(header->base)) >> 50 != 0 ||
        !simd_rounds_to_nearest()) {
        return 0;
    }
    step = simd_f64_from_int(simd_splat64(header->step));
    base = simd_f64_from_int(simd_splat64(header->base));
    power = (simd_f64)simd_splat64(qres_float64_from_fixed(
        (int64_t)qres_decimal_at(places)->power, (int32_t)places));
    for (size_t i = 0; i < count; i += HALF) {
        simd_f64 x = simd_f64_from_int(simd_load_i32(low + i)) * step + base;

        simd_store(cells + i,
                   places != 0 ? (simd_u32)(x / power) : (simd_u32)x);
    }
    return 1;
}
#else
#define vector_divide NULL
#endif

QRES_SIMD static void vector_add32(const uint32_t *offsets, size_t count,
                                   uint32_t *values) {
    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_store(values + i, simd_load(values + i) + simd_load(offsets + i));
    }
}

QRES_SIMD static void vector_add64(const uint32_t *offsets, size_t count,
                                   int64_t *values) {
    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 x = simd_load(offsets + i);
        simd_u32 pair[2];

        simd_zip(x, simd_asr(x, 31), pair);
        SIMD_UNROLL
        for (size_t j = 0; j < 2; j++, values += HALF) {
            simd_store(values, (simd_u32)((simd_u64)simd_load(values) +
                                          (simd_u64)pair[j]));
        }
    }
}

/* ---- prediction ---------------------------------------------------------- */

SIMD_INLINE simd_u32 zigzag_lanes(simd_u32 x) {
    return (x + x) ^ simd_asr(x, 31);
}

SIMD_INLINE simd_u32 unzigzag_lanes(simd_u32 z) {
    return z >> 1 ^ -(z & 1);
}

/* A filter in registers. Its order is a constant wherever it is used. */
struct vector_filter {
    simd_u32 coefficients[QUICK_ORDER_MAX];
    simd_u32 half;
    unsigned shift;
    unsigned order;
};

SIMD_INLINE void load_filter(const struct quick_predictor *predictor,
                             unsigned order, struct vector_filter *filter) {
    SIMD_UNROLL
    for (size_t j = 0; j < order; j++) {
        filter->coefficients[j] = simd_splat(predictor->coefficients[j]);
    }
    filter->half = simd_splat((uint32_t)1 << predictor->shift >> 1);
    filter->shift = predictor->shift;
    filter->order = order;
}

/* Estimates the differences `at` a place; `last` is one stride before it. */
SIMD_INLINE simd_u32 apply_filter(const struct vector_filter *filter,
                                  const uint32_t *at, size_t stride,
                                  simd_u32 last) {
    simd_u32 sum = filter->half;

    SIMD_UNROLL
    for (size_t j = filter->order; j > 1; j--) {
        sum += filter->coefficients[j - 1] * simd_load(at - j * stride);
    }
    return simd_asr(sum + filter->coefficients[0] * last, filter->shift);
}

SIMD_INLINE int predict_strips(const struct quick_predictor *predictor,
                               unsigned order, const uint32_t *values,
                               size_t count, uint32_t *residuals) {
    _Alignas(SIMD_SIZE) uint32_t history[QUICK_ORDER_MAX + QUICK_STRIP] = {0};
    uint32_t *d = history + QUICK_ORDER_MAX;
    simd_u32 bias = simd_splat(predictor->bias);
    simd_u32 any = {0};
    struct vector_filter filter;

    load_filter(predictor, order, &filter);
    for (size_t first = 0; first < count; first += QUICK_STRIP) {
        size_t size = count - first < QUICK_STRIP ? count - first : QUICK_STRIP;

        for (size_t i = 0; i < size; i += SIMD_LANES, values += SIMD_LANES) {
            simd_store(d + i, simd_load(values) - simd_load(values - 1) - bias);
        }
        for (size_t i = 0; i < size; i += SIMD_LANES) {
            simd_u32 e = simd_load(d + i) -
                         apply_filter(&filter, d + i, 1, simd_load(d + i - 1));

            simd_store(residuals + first + i, zigzag_lanes(e));
            any |= e;
        }
    }
    return simd_any(any);
}

QRES_SIMD static int vector_predict(const struct quick_predictor *predictor,
                                    const uint32_t *values, size_t count,
                                    uint32_t *residuals) {
    simd_u32 is_delta = simd_splat(0u - predictor->kind);
    simd_u32 bias = simd_splat(predictor->bias);
    simd_u32 any = {0};

    switch (predictor->kind) {
    case 2:
        return predict_strips(predictor, 2, values, count, residuals);
    case 4:
        return predict_strips(predictor, 4, values, count, residuals);
    case 8:
        return predict_strips(predictor, 8, values, count, residuals);
    default:
        break;
    }
    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 e = simd_load(values + i) - bias -
                     (simd_load(values + i - 1) & is_delta);

        simd_store(residuals + i, zigzag_lanes(e));
        any |= e;
    }
    return simd_any(any);
}

/*
 * Each row has one residual of every strip. It becomes a difference, and the
 * strip's running sum replaces the row that the filter has just left behind.
 */
SIMD_INLINE void restore_rows(const struct quick_predictor *predictor,
                              unsigned order, uint32_t *rows) {
    simd_u32 last[STRIP_COUNT / SIMD_LANES] = {{0}};
    simd_u32 sums[STRIP_COUNT / SIMD_LANES] = {{0}};
    simd_u32 bias = simd_splat(predictor->bias);
    struct vector_filter filter;

    load_filter(predictor, order, &filter);
    for (size_t t = 0; t < QUICK_STRIP; t++) {
        SIMD_UNROLL
        for (size_t j = 0; j < STRIP_COUNT / SIMD_LANES; j++) {
            last[j] = unzigzag_lanes(simd_load(rows)) +
                      apply_filter(&filter, rows, STRIP_COUNT, last[j]);
            sums[j] += last[j] + bias;
            simd_store(rows, last[j]);
            simd_store(rows - QUICK_ORDER_MAX * STRIP_COUNT, sums[j]);
            rows += SIMD_LANES;
        }
    }
}

/* Transposes the sums, and adds the value that precedes each strip. */
SIMD_INLINE void join_strips(const uint32_t *sums, uint32_t previous,
                             uint32_t *values, size_t count) {
    for (size_t s = 0; s * QUICK_STRIP < count; s += 4) {
        simd_u32 starts[4];

        SIMD_UNROLL
        for (size_t j = 0; j < 4; j++) {
            starts[j] = simd_splat(previous);
            previous += sums[(QUICK_STRIP - 1) * STRIP_COUNT + s + j];
        }
        for (size_t t = 0; t < QUICK_STRIP; t += SIMD_LANES) {
            uint32_t block[4 * SIMD_LANES];

            simd_transpose(sums + t * STRIP_COUNT + s, STRIP_COUNT, block,
                           SIMD_LANES);
            SIMD_UNROLL
            for (size_t j = 0; j < 4; j++) {
                simd_store(values + (s + j) * QUICK_STRIP + t,
                           simd_load(block + j * SIMD_LANES) + starts[j]);
            }
        }
    }
}

/* The filter is recursive, so the lanes of a vector run different strips. */
QRES_SIMD static void restore_strips(const struct quick_predictor *predictor,
                                     uint32_t *values, size_t count,
                                     uint32_t *scratch) {
    uint32_t *rows = scratch + QUICK_ORDER_MAX * STRIP_COUNT;

    for (uint32_t *row = scratch; row < rows; row += SIMD_LANES) {
        simd_store(row, simd_splat(0));
    }
    for (size_t s = 0; s * QUICK_STRIP < count; s += SIMD_LANES) {
        for (size_t t = 0; t < QUICK_STRIP; t += 4) {
            simd_transpose(values + s * QUICK_STRIP + t, QUICK_STRIP,
                           rows + t * STRIP_COUNT + s, STRIP_COUNT);
        }
    }
    if (predictor->kind == 2) {
        restore_rows(predictor, 2, rows);
    } else if (predictor->kind == 4) {
        restore_rows(predictor, 4, rows);
    } else {
        restore_rows(predictor, 8, rows);
    }
    join_strips(scratch, predictor->previous, values, count);
}

SIMD_INLINE void accumulate_tile(const struct quick_predictor *predictor,
                                 uint32_t *values, size_t count) {
    simd_u32 bias = simd_splat(predictor->bias);
    simd_u32 previous = simd_splat(predictor->previous);

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 d = simd_load(values + i);

        d = simd_prefix_sum(unzigzag_lanes(d) + bias);
        simd_store(values + i, previous + d);
        previous += simd_last(d);
    }
}

QRES_SIMD static void vector_restore(const struct quick_predictor *predictor,
                                     uint32_t *values, size_t count,
                                     uint32_t *scratch) {
    simd_u32 bias = simd_splat(predictor->bias);

    if (predictor->kind == QUICK_CONSTANT) {
        for (size_t i = 0; i < count; i += SIMD_LANES) {
            simd_store(values + i,
                       unzigzag_lanes(simd_load(values + i)) + bias);
        }
    } else if (predictor->kind == QUICK_DELTA) {
        accumulate_tile(predictor, values, count);
    } else {
        restore_strips(predictor, values, count, scratch);
    }
}

/* ---- Rice blocks --------------------------------------------------------- */

/* Two passes, so that no block waits for its first horizontal sum. */
QRES_SIMD static void vector_measure(const uint32_t *values, size_t count,
                                     uint8_t *parameters) {
    for (size_t b = 0; b < count / QUICK_BLOCK; b++) {
        const uint32_t *block = values + b * QUICK_BLOCK;
        simd_u32 sum = {0};

        SIMD_UNROLL
        for (size_t i = 0; i < QUICK_BLOCK / 2; i += SIMD_LANES) {
            simd_u32 x = simd_load(block + i) |
                         simd_load(block + i + QUICK_BLOCK / 2) | 2;

            /* Without its second bit, x cannot round up to a power of two. */
            sum += (simd_u32)simd_f32_from_int(x >> 1 & ~(x >> 2)) >> 23;
        }
        parameters[b] = (uint8_t)(simd_sum(sum) / (QUICK_BLOCK / 2) - 127);
    }
    for (size_t b = 0; b < count / QUICK_BLOCK; b++, values += QUICK_BLOCK) {
        simd_u32 k = simd_splat(parameters[b]);
        simd_u32 sum = {0};

        SIMD_UNROLL
        for (size_t i = 0; i < QUICK_BLOCK; i += SIMD_LANES) {
            sum += simd_min(simd_load(values + i) >> k, simd_splat(QUICK_CAP));
        }
        parameters[b] = quick_parameter(parameters[b], simd_sum(sum));
    }
}

SIMD_INLINE void put_low_bits(uint8_t *low, unsigned bit, simd_u32 x) {
    uint8_t *row = low + (size_t)(bit / 32) * ROW_SIZE;

    simd_store(row, simd_load(row) | x << bit % 32);
    simd_store(row + ROW_SIZE, x >> 1 >> (31 - bit % 32));
}

/* The 32 bits of each lane that start at `bit`. */
SIMD_INLINE simd_u32 get_low_bits(const uint8_t *low, unsigned bit) {
    const uint8_t *row = low + (size_t)(bit / 32) * ROW_SIZE;

    return simd_load(row) >> bit % 32 | simd_load(row + ROW_SIZE)
                                            << 1 << (31 - bit % 32);
}

/* Stores the low bits of the four values of each lane. */
SIMD_INLINE void push_low_bits(const uint32_t *values, unsigned k, unsigned bit,
                               uint8_t *low) {
    simd_u32 mask = simd_splat(~(UINT32_MAX << k));

    SIMD_UNROLL
    for (unsigned j = 0; j < 4; j += 2, values += 2 * QUICK_WORDS) {
        simd_u32 a = simd_load(values) & mask;
        simd_u32 b = simd_load(values + QUICK_WORDS) & mask;

        if (k <= 16) {
            put_low_bits(low, bit + j * k, a | b << k);
        } else {
            put_low_bits(low, bit + j * k, a);
            put_low_bits(low, bit + j * k + k, b);
        }
    }
}

/* Appends the code of each lane, at most 28 bits, two per store. */
SIMD_INLINE void add_codes(simd_u32 codes, simd_u32 sizes,
                           struct quick_unary *unary) {
    simd_u64 first = (simd_u64)sizes & UINT32_MAX;
    /* Volatile, because loads cost less than extracting lanes. */
    volatile union {
        simd_u64 vectors[2];
        uint64_t words[2][HALF];
    } pairs;

    pairs.vectors[0] =
        ((simd_u64)codes & UINT32_MAX) | (simd_u64)codes >> 32 << first;
    pairs.vectors[1] = first + ((simd_u64)sizes >> 32);
    SIMD_UNROLL
    for (size_t i = 0; i < HALF; i++) {
        uint64_t code = pairs.words[0][i];

        quick_unary_put(unary, code, (unsigned)pairs.words[1][i]);
    }
}

/* Appends the four quotients of each lane, and returns the mask of escapes. */
SIMD_INLINE uint32_t pack_quotients(const uint32_t *values, unsigned k,
                                    struct quick_unary *unary) {
    simd_u32 q[4];
    simd_u32 codes[2];
    simd_u32 sizes[2];

    SIMD_UNROLL
    for (size_t j = 0; j < 4; j++) {
        q[j] = simd_min(simd_load(values + j * QUICK_WORDS) >> k,
                        simd_splat(QUICK_ESCAPE));
    }
    SIMD_UNROLL
    for (size_t j = 0; j < 2; j++) {
        codes[j] = (simd_splat(2) << q[2 * j + 1] | 1) << q[2 * j];
        sizes[j] = q[2 * j] + q[2 * j + 1] + 2;
    }
    if (simd_any((simd_u32)((simd_i32)(sizes[0] + sizes[1]) > 28))) {
        simd_zip(codes[0], codes[1], codes);
        simd_zip(sizes[0], sizes[1], sizes);
        add_codes(codes[0], sizes[0], unary);
        add_codes(codes[1], sizes[1], unary);
    } else {
        add_codes(codes[0] | codes[1] << sizes[0], sizes[0] + sizes[1], unary);
    }
    q[0] |= q[1] << 8 | q[2] << 16 | q[3] << 24;
    return simd_mask8((simd_i8)((simd_i8)q[0] == QUICK_ESCAPE));
}

QRES_SIMD static void vector_pack(const uint32_t *values, size_t count,
                                  struct quick_blocks *blocks,
                                  struct quick_unary *unary) {
    struct quick_unary local = *unary;
    unsigned bit = 0;

    __builtin_memset(blocks->low, 0, ROW_SIZE);
    for (size_t b = 0; b < count / QUICK_BLOCK; b++, values += QUICK_BLOCK) {
        unsigned k = blocks->parameters[b] - 1u;
        uint32_t escapes = 0;

        if (blocks->parameters[b] != 0) {
            UNROLL_LARGE_BODY
            for (size_t i = 0; i < QUICK_WORDS; i += SIMD_LANES) {
                push_low_bits(values + i, k, bit, blocks->low + 4 * i);
                escapes |= pack_quotients(values + i, k, &local) << 4 * i;
            }
            bit += 4 * k;
        }
        blocks->escapes[b] = escapes;
    }
    *unary = local;
}

/* Decodes the four values of each lane, and returns the mask of escapes. */
SIMD_INLINE uint32_t unpack_lanes(const uint8_t *ends, const uint8_t *low,
                                  unsigned bit, unsigned k, uint32_t *values) {
    simd_u8 q = ((simd_u8)simd_load(ends) + ~(simd_u8)simd_load(ends - 1)) & 15;
    simd_u32 mask = simd_splat(~(UINT32_MAX << k));
    simd_u32 bits[4];

    bits[0] = get_low_bits(low, bit);
    bits[2] = k <= 8 ? bits[0] >> 2 * k : get_low_bits(low, bit + 2 * k);
    if (k <= 16) {
        bits[1] = bits[0] >> k;
        bits[3] = bits[2] >> k;
    } else {
        bits[1] = get_low_bits(low, bit + k);
        bits[3] = get_low_bits(low, bit + 3 * k);
    }
    SIMD_UNROLL
    for (unsigned j = 0; j < 4; j++, values += QUICK_WORDS) {
        simd_store(values,
                   ((simd_u32)q >> 8 * j & 255) << k | (bits[j] & mask));
    }
    return simd_mask8((simd_i8)((simd_i8)q >= QUICK_ESCAPE));
}

QRES_SIMD static void vector_unpack(struct quick_blocks *blocks,
                                    const uint8_t *ends, size_t count,
                                    uint32_t *values) {
    unsigned bit = 0;

    for (size_t b = 0; b < count / QUICK_BLOCK; b++, values += QUICK_BLOCK) {
        unsigned k = blocks->parameters[b] - 1u;
        uint32_t escapes = 0;

        if (blocks->parameters[b] == 0) {
            SIMD_UNROLL
            for (size_t i = 0; i < QUICK_BLOCK; i += SIMD_LANES) {
                simd_store(values + i, simd_splat(0));
            }
        } else {
            UNROLL_LARGE_BODY
            for (size_t i = 0; i < ROW_SIZE; i += SIMD_SIZE) {
                escapes |= unpack_lanes(ends + i, blocks->low + i, bit, k,
                                        values + i / 4)
                           << i;
            }
            ends += QUICK_BLOCK;
            bit += 4 * k;
        }
        blocks->escapes[b] = escapes;
    }
}

#endif

const struct quick_write_kernels *qres_quick_write_kernels(void) {
#ifdef QRES_SIMD
    static const struct quick_write_kernels kernels = {
        .split = vector_split,
        .order32 = vector_order32,
        .order64 = vector_order64,
        .decimal32 = vector_decimal32,
        .decimal64 = vector_decimal64,
        .match = vector_match,
        .predict = vector_predict,
        .measure = vector_measure,
        .pack = vector_pack};

    if (simd_is_available() && simd_rounds_to_nearest()) {
        return &kernels;
    }
#endif
    return &qres_quick_write_scalar;
}

const struct quick_read_kernels *qres_quick_read_kernels(void) {
#ifdef QRES_SIMD
    static const struct quick_read_kernels kernels = {.unpack = vector_unpack,
                                                      .restore = vector_restore,
                                                      .scale = vector_scale,
                                                      .join = vector_join,
                                                      .divide = vector_divide,
                                                      .order32 = vector_order32,
                                                      .order64 = vector_order64,
                                                      .add32 = vector_add32,
                                                      .add64 = vector_add64,
                                                      .widen = vector_widen};

    if (simd_is_available()) {
        return &kernels;
    }
#endif
    return &qres_quick_read_scalar;
}
