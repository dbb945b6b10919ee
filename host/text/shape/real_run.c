/*
 * real_run.c: parses a column of floats or of numbers with exponents.
 *
 * Module: text/shape. Spec: spec/table.md 3.2.
 */
#include "text_shape_private.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>

#include "native_only.h"
#include "number_format.h"
#include "plain_digits.h"
#include "qres/fix.h"
#include "qres/kernels.h"
#include "real_cache.h"

#if defined(QRES_AVX2)
#include <immintrin.h>
#define WITH_AVX2_INLINED __attribute__((target("avx2,bmi"), flatten))
#endif

#define LOOKBACK_SIZE 32 /* bytes before a cell that vectors may load */
#define MOVES_MAX     UINT64_C(16) /* ULPs from a float64 to its float32 */

/* ---- digits ------------------------------------------------------------- */

/* read_plain, which also counts the digits after any leading zeros. */
typedef bool read_digits(const struct qres_cell_run *run, const uint8_t *text,
                         size_t size, struct plain *plain, unsigned *count);

SPECIALISED bool read_digits_scalar(const struct qres_cell_run *run,
                                    const uint8_t *text, size_t size,
                                    struct plain *plain, unsigned *count) {
    if (!read_plain(run, text, size, plain)) {
        return false;
    }
    *count = qres_figures_length(plain->mantissa);
    return true;
}

#if defined(QRES_AVX2)

WITH_AVX2_INLINED static inline __m256i load_32_bytes(const void *bytes) {
    return _mm256_loadu_si256(bytes);
}

/*
 * Has no branch on the length, which varies from cell to cell. Two loads that
 * end at the last digit, one byte apart, close the gap of the mark.
 */
WITH_AVX2_INLINED static inline bool
read_digits_avx2(const struct qres_cell_run *run, const uint8_t *text,
                 size_t size, struct plain *plain, unsigned *count) {
    static const int64_t zeros_then_ones[8] = {0, 0, 0, 0, -1, -1, -1, -1};
    const uint8_t *last_bytes = (const uint8_t *)zeros_then_ones;
    __m256i mark = _mm256_set1_epi8(run->shape.comma ? ',' : '.');
    size_t whole;
    size_t decimals;
    __m256i digits;
    __m256i groups;
    uint64_t high;
    uint64_t low;

    if (size - 1 >= PRECISE_MAX) {
        return false;
    }
    whole = _tzcnt_u32((uint32_t)_mm256_movemask_epi8(
                           _mm256_cmpeq_epi8(load_32_bytes(text), mark)) |
                       1u << size);
    decimals = size - whole - (whole != size);
    digits = _mm256_blendv_epi8(load_32_bytes(text + whole + decimals - 32),
                                load_32_bytes(text + size - 32),
                                load_32_bytes(last_bytes + decimals));
    digits = _mm256_and_si256(_mm256_xor_si256(digits, _mm256_set1_epi8('0')),
                              load_32_bytes(last_bytes + whole + decimals));
    groups = _mm256_madd_epi16(
        _mm256_maddubs_epi16(digits, _mm256_set1_epi16(1 << 8 | 10)),
        _mm256_set1_epi32(1 << 16 | 100));
    groups = _mm256_madd_epi16(_mm256_packus_epi32(groups, groups),
                               _mm256_set1_epi32(1 << 16 | 10000));
    low = (uint64_t)_mm256_extract_epi64(groups, 2);
    high = (uint64_t)(uint32_t)_mm256_extract_epi32(groups, 1) * 100000000 +
           (uint32_t)low;
    *plain = (struct plain){high * 100000000 + (low >> 32), (unsigned)whole,
                            (unsigned)decimals};
    *count = 32 - _tzcnt_u32((uint32_t)_mm256_movemask_epi8(
                      _mm256_cmpgt_epi8(digits, _mm256_setzero_si256())));
    /* As in read_longest, a long cell has no mark in its last eight bytes. */
    return _mm256_movemask_epi8(
               _mm256_adds_epu8(digits, _mm256_set1_epi8(0x76))) == 0 &&
           high < INT64_MAX / 100000000 &&
           size - whole - 1 >= (size > DIGITS_MAX ? WORD_SIZE : 1) &&
           has_printed_zeros(run, text, size, plain);
}

#endif

/* ---- floats ------------------------------------------------------------- */

/* The nearest float64. Up to 2^53, both operands are exact. */
static inline double divide(uint64_t mantissa, unsigned places) {
    uint64_t bits;
    double value;

#if FLT_EVAL_METHOD == 0
    if (mantissa >> 53 == 0) {
        return (double)(int64_t)mantissa / qres_digits_power(places);
    }
#endif
    bits = qres_decimal_to_float64((int64_t)mantissa, places);
    memcpy(&value, &bits, sizeof value);
    return value;
}

static bool is_shortest(const struct qres_shortest *digits, double value,
                        bool is_narrow) {
    struct qres_shortest name;

    return qres_shortest_find(&name, value, is_narrow) &&
           name.mantissa == digits->mantissa && name.power == digits->power;
}

/* Whether the float that is nearest to the digits is printed with them. */
SPECIALISED bool keeps_its_digits(const struct qres_shape *shape,
                                  const struct qres_shortest *digits,
                                  double value, bool is_shortest64) {
    unsigned zeros = shape->digits - digits->count;
    uint64_t rounded;

    if (shape->kind == QRES_SHAPE_SHORTEST32) {
        return digits->count <= 6 ||
               is_shortest(digits, (double)(float)value, true);
    }
    if (shape->kind > QRES_SHAPE_SHORTEST32) {
        return (shape->type == QRES_TYPE_F64 ||
                (double)(float)value == value) &&
               (digits->count <= 15 || is_shortest64 ||
                is_shortest(digits, value, false));
    }
    return shape->type == QRES_TYPE_F64 || shape->digits <= 6 ||
           digits->mantissa == 0 ||
           (qres_digits_scale((double)(float)value, (int)zeros - digits->power,
                              shape->digits, &rounded) &&
            rounded == digits->mantissa * qres_figures_powers[zeros]);
}

/*
 * Compares a float64 M * 2^e with a decimal m / 10^p in integers. Multiplied by
 * 5^p / 2^e, the two are M * 5^p and m * 2^(-e - p). They are close, so their
 * lowest 64 bits give the exact difference.
 */
struct float_distance {
    uint64_t bits; /* of the float64 */
    int64_t error; /* the float less the decimal */
    int64_t gap;   /* between two floats; odd */
    int64_t step;  /* of the decimal's last digit */
};

/* Finds the nearest float64. False if that needs more than 64 bits. */
SPECIALISED bool find_nearest(struct float_distance *found, uint64_t mantissa,
                              int places) {
    const uint64_t one = (uint64_t)1 << 52;
    uint64_t fraction;
    int64_t moves;
    int shift;

    if (places < 0 || places > QRES_DIGITS_POWER_MAX) {
        return false;
    }
    found->bits =
        qres_float_bits(QRES_TYPE_F64, (double)(int64_t)mantissa /
                                           qres_digits_power((unsigned)places));
    fraction = found->bits % one;
    shift = 1075 - (int)(found->bits >> 52) - places;
    if (shift < 1 || shift > 58) {
        return false;
    }
    found->gap = (int64_t)(qres_digits_power((unsigned)places) *
                           qres_float_value(QRES_TYPE_F64,
                                            (uint64_t)(1023 - places) << 52));
    found->step = (int64_t)1 << shift;
    found->error = qres_int64((one + fraction) * (uint64_t)found->gap -
                              (mantissa << shift));
    moves = (2 * found->error < -found->gap) - (2 * found->error > found->gap);
    found->bits += (uint64_t)moves;
    found->error += moves * found->gap;
    /* The gap changes at a power of two. */
    return (fraction - 2 * MOVES_MAX < one - 4 * MOVES_MAX ||
            (moves | found->error) == 0) &&
           2 * qres_abs64(found->error) < (uint64_t)found->gap;
}

/* Accepts most shortest decimals of 16 or 17 digits. */
SPECIALISED bool convert_shortest(const struct qres_shortest *digits,
                                  uint64_t *bits) {
    int64_t last = (int64_t)(digits->mantissa % 10);
    struct float_distance found;

    if (!find_nearest(&found, digits->mantissa, -digits->power)) {
        return false;
    }
    *bits = found.bits;
    /* Neither neighbour with a digit less may round to the float. */
    return 2 * qres_abs64(found.error) < (uint64_t)found.step &&
           2 * (last * found.step + found.error) > found.gap &&
           2 * ((10 - last) * found.step - found.error) > found.gap;
}

/* The magnitude of a float that is printed with more than 15 digits. */
static bool convert_precise(const struct qres_shape *shape,
                            const struct qres_shortest *digits,
                            uint64_t *bits) {
    int zeros = shape->digits - (int)digits->count;
    struct float_distance found;
    uint64_t mantissa;

    *bits = 0;
    if (!shift_decimal(digits->mantissa, zeros, &mantissa) ||
        !find_nearest(&found, mantissa, zeros - digits->power)) {
        return digits->mantissa == 0;
    }
    *bits = qres_float_bits(shape->type,
                            qres_float_value(QRES_TYPE_F64, found.bits));
    if (shape->type == QRES_TYPE_F32) {
        int64_t moves =
            qres_int64(qres_float_bits(QRES_TYPE_F64,
                                       qres_float_value(QRES_TYPE_F32, *bits)) -
                       found.bits);

        if (qres_abs64(moves) > MOVES_MAX) {
            return false;
        }
        found.error += moves * found.gap;
    }
    /* Below a power of ten, the digits are finer. */
    return 2 * qres_abs64(found.error) < (uint64_t)found.step &&
           (found.error >= 0 ||
            mantissa != qres_figures_powers[shape->digits - 1]);
}

SPECIALISED bool convert_real(const struct qres_shape *shape,
                              const struct qres_shortest *digits,
                              uint64_t negative, int64_t *value) {
    bool is_shortest64;
    uint64_t bits = 0;
    double wide;

    if (shape->kind <= QRES_SHAPE_SCIENTIFIC && digits->count > shape->digits) {
        return false;
    }
    if (shape->type == QRES_TYPE_I64) {
        if (!shift_decimal(digits->mantissa, digits->power + shape->scale,
                           &bits)) {
            return false;
        }
        *value = qres_int64((bits ^ (0 - negative)) + negative);
        return bits >= negative;
    }
    if (shape->kind <= QRES_SHAPE_SCIENTIFIC && shape->digits > 15) {
        if (!NATIVE_ONLY(convert_precise(shape, digits, &bits))) {
            return false;
        }
        *value = qres_int64(
            bits | negative << (shape->type == QRES_TYPE_F32 ? 31 : 63));
        return true;
    }
    is_shortest64 =
        NATIVE_ONLY(shape->kind > QRES_SHAPE_SHORTEST32 &&
                    digits->count - 16 < 2 && convert_shortest(digits, &bits));
    if (is_shortest64) {
        wide = qres_float_value(QRES_TYPE_F64, bits);
    } else if (digits->power <= 0 && digits->power >= -QRES_DIGITS_POWER_MAX) {
        wide = divide(digits->mantissa, (unsigned)-digits->power);
    } else if (shift_decimal(digits->mantissa, digits->power, &bits)) {
        wide = divide(bits, 0);
    } else {
        return false;
    }
    if (shape->type == QRES_TYPE_F32) {
        float narrow = (float)wide;
        uint32_t word;

        memcpy(&word, &narrow, sizeof word);
        *value = (int64_t)(word | negative << 31);
    } else {
        memcpy(&bits, &wide, sizeof bits);
        *value = qres_int64(bits | negative << 63);
    }
    return keeps_its_digits(shape, digits, wide, is_shortest64);
}

SPECIALISED bool read_real(const struct qres_cell_run *run, const uint8_t *text,
                           size_t size, int64_t *value, read_digits *read) {
    const struct qres_notation *notation = &run->shape.notation;
    size_t negative = text[0] == '-';
    struct qres_shortest digits;
    struct plain plain;
    int exponent;

    if (!read(run, text + negative, size - negative, &plain, &digits.count)) {
        return false;
    }
    digits.mantissa = plain.mantissa;
    digits.power = -(int)plain.decimals;
    exponent = (int)digits.count - 1 + digits.power;
    return ((exponent >= notation->low && exponent < notation->high) ||
            plain.mantissa == 0) &&
           (!notation->keep || digits.count == run->shape.digits) &&
           convert_real(&run->shape, &digits, negative, value);
}

/* Takes an exponent of the usual width off the end of a cell. */
SPECIALISED bool read_exponent(const struct qres_notation *notation,
                               const uint8_t *text, size_t *size,
                               int *exponent) {
    size_t at = *size - notation->exponent;
    uint64_t word;
    bool is_negative;

    if (*size < notation->exponent + 2u) {
        return false;
    }
    word = load_digits(text + at, notation->exponent);
    is_negative = text[at - 1] == '-';
    *exponent =
        (int)((word >> 56) + (word >> 48 & 0xff) * 10) * (1 - 2 * is_negative);
    *size = at - 1 - (is_negative | notation->plus);
    return are_digits(word) && word << 16 == 0 &&
           text[*size] == (notation->upper ? 'E' : 'e') &&
           is_negative == (*exponent < 0) &&
           (is_negative | !notation->plus | (text[at - 1] == '+'));
}

SPECIALISED bool read_scientific(const struct qres_cell_run *run,
                                 const uint8_t *text, size_t size,
                                 int64_t *value, read_digits *read) {
    size_t negative = text[0] == '-';
    struct qres_shortest digits;
    struct plain plain;
    int exponent = 0;

    if (!read_exponent(&run->shape.notation, text, &size, &exponent) ||
        !read(run, text + negative, size - negative, &plain, &digits.count) ||
        plain.whole != 1 ||
        (text[negative] == '0' && (plain.mantissa != 0 || exponent != 0))) {
        return false;
    }
    digits.mantissa = plain.mantissa;
    digits.count = plain.decimals + 1;
    digits.power = exponent - (int)plain.decimals;
    return convert_real(&run->shape, &digits, negative, value);
}

bool qres_real_run_read_nudged(const struct qres_cell_run *run,
                               struct qres_cell cell, uint64_t *bits,
                               int *nudge) {
    const struct qres_notation *notation = &run->shape.notation;
    size_t negative = cell.text[0] == '-';
    struct qres_shortest digits;
    struct plain plain;
    uint64_t wide;
    int exponent;

    if (run->width != 1 || notation->keep ||
        !read_plain(run, cell.text + negative, cell.size - negative, &plain) ||
        plain.decimals <= run->scale || plain.decimals <= run->padded) {
        return false;
    }
    digits = (struct qres_shortest){plain.mantissa, -(int)plain.decimals,
                                    qres_figures_length(plain.mantissa)};
    exponent = (int)digits.count - 1 + digits.power;
    return digits.count - 16 < 2 && exponent >= notation->low &&
           exponent < notation->high && convert_shortest(&digits, &wide) &&
           qres_ulp_offset_find(
               &run->shape,
               qres_float_value(QRES_TYPE_F64, wide | (uint64_t)negative << 63),
               bits, nudge);
}

/* ---- columns ------------------------------------------------------------ */

void qres_cell_run_add_cache(struct qres_cell_run *run, size_t rows) {
    unsigned bits = qres_bit_length64(rows / 8);

    bits = bits < REAL_CACHE_BITS_MAX ? bits : REAL_CACHE_BITS_MAX;
    if (NATIVE_ONLY(bits >= REAL_CACHE_BITS_MIN) &&
        (run->kind == QRES_CELL_RUN_REAL ||
         run->kind == QRES_CELL_RUN_SCIENTIFIC)) {
        run->cache = calloc(1, sizeof *run->cache +
                                   (sizeof *run->cache->entries << bits));
    }
    if (run->cache != NULL) {
        run->cache->shift = 64 - bits;
        run->cache->credit = (ptrdiff_t)1 << (bits - 1);
    }
}

/* `cache` may be NULL. Returns whether any cell is not accepted. */
SPECIALISED bool read_reals(const struct qres_cell_run *run,
                            struct qres_cell_column column,
                            struct qres_real_cache *cache,
                            int64_t *restrict cells, read_digits *read) {
    int64_t missing = qres_type_missing((enum qres_type)run->shape.type);
    ptrdiff_t misses = 0;
    bool has_gaps = false;

    for (size_t i = 0; i < column.count; i++) {
        const uint8_t *text =
            column.text + column.spans[i * column.stride].from;
        size_t size = column.spans[i * column.stride].size;
        struct real_cache_entry spare;
        struct real_cache_entry *entry = &spare;

        if (cache == NULL || size > REAL_CACHE_TEXT_MAX ||
            !real_cache_find(cache, text, size, &entry)) {
            misses++;
            if (!(run->kind == QRES_CELL_RUN_SCIENTIFIC
                      ? read_scientific(run, text, size, &entry->value, read)
                      : read_real(run, text, size, &entry->value, read))) {
                entry->value = missing;
            }
        }
        cells[i] = entry->value;
        has_gaps |= cells[i] == missing;
    }
    if (cache != NULL) {
        real_cache_rate(cache, (ptrdiff_t)column.count - misses, misses);
    }
    return has_gaps;
}

#if defined(QRES_AVX2)

/* The cells before the first with LOOKBACK_SIZE bytes in front of it. */
static size_t count_early_cells(const struct qres_cell_column *column) {
    size_t count = 0;

    while (count < column->count &&
           column->spans[count * column->stride].from < LOOKBACK_SIZE) {
        count++;
    }
    return count;
}

/* Common shapes get their own loop, in which these fields are constants. */
WITH_AVX2_INLINED static bool read_reals_avx2(const struct qres_cell_run *given,
                                              struct qres_cell_column column,
                                              struct qres_real_cache *cache,
                                              int64_t *cells) {
    struct qres_cell_run run = *given;

    run.width = 1;
    if (run.kind == QRES_CELL_RUN_SCIENTIFIC) {
        run.shape.kind = QRES_SHAPE_SCIENTIFIC;
        return read_reals(&run, column, cache, cells, read_digits_avx2);
    }
    if (run.shape.kind == QRES_SHAPE_SHORTEST64 &&
        run.shape.type == QRES_TYPE_F64) {
        run.shape.notation.keep = false;
        return read_reals(&run, column, cache, cells, read_digits_avx2);
    }
    if (run.shape.kind == QRES_SHAPE_SIGNIFICANT &&
        run.shape.type == QRES_TYPE_F32) {
        return read_reals(&run, column, cache, cells, read_digits_avx2);
    }
    return read_reals(&run, column, cache, cells, read_digits_avx2);
}

#endif

bool qres_real_run_read(const struct qres_cell_run *run,
                        const struct qres_cell_column *column, int64_t *cells) {
    struct qres_real_cache *cache =
        NATIVE_ONLY(run->cache != NULL) &&
                real_cache_pays(run->cache, column->count)
            ? run->cache
            : NULL;
    struct qres_cell_column first = *column;
    bool has_gaps = false;

#if defined(QRES_AVX2)
    if (run->uses_vectors && (qres_kernels_here() & QRES_KERNEL_AVX2) != 0 &&
        __builtin_cpu_supports("bmi")) {
        struct qres_cell_column rest = *column;

        first.count = count_early_cells(column);
        rest.spans +=
            first.count != column->count ? first.count * column->stride : 0;
        rest.count -= first.count;
        has_gaps = read_reals_avx2(run, rest, cache, cells + first.count);
        cache = NULL;
    }
#endif
    return read_reals(run, first, cache, cells, read_digits_scalar) || has_gaps;
}
