/*
 * batch_kernels.c: loops over whole columns that compile to vector code.
 *
 * Module: table/batch. Baseline x86-64 cannot compare 64-bit integers in
 * vectors, so each loop is compiled a second time for AVX2. AArch64 needs no
 * second form.
 */
#include "table_batch_private.h"

#include "qres/kernels.h"

#ifdef QRES_AVX2
#define KERNEL_LOOP static inline __attribute__((always_inline)) void
#define KERNEL(name, arguments, parameters)                                    \
    KERNEL_LOOP name##_loop parameters;                                        \
    QRES_AVX2 static void name##_avx2 parameters {                             \
        name##_loop arguments;                                                 \
    }                                                                          \
    void name parameters {                                                     \
        if ((qres_kernels_here() & QRES_KERNEL_AVX2) != 0) {                   \
            name##_avx2 arguments;                                             \
        } else {                                                               \
            name##_loop arguments;                                             \
        }                                                                      \
    }                                                                          \
    KERNEL_LOOP name##_loop parameters
#else
#define KERNEL(name, arguments, parameters) void name parameters
#endif

KERNEL(kernel_mark_present, (cells, count, null, marks),
       (const int64_t *restrict cells, size_t count, int64_t null,
        uint8_t *restrict marks)) {
    for (size_t i = 0; i < count; i++) {
        marks[i] = cells[i] != null;
    }
}

KERNEL(kernel_mark_range, (keys, marks, count, range, matches),
       (const int64_t *restrict keys, const uint8_t *restrict marks,
        size_t count, struct key_range range, uint8_t *restrict matches)) {
    uint8_t flip = range.is_inverted;

    for (size_t i = 0; i < count; i++) {
        uint8_t is_inside = (keys[i] >= range.low) & (keys[i] <= range.high);

        matches[i] |= (uint8_t)(marks[i] & (is_inside ^ flip));
    }
}

KERNEL(kernel_find_range, (cells, count, range),
       (const int64_t *cells, size_t count, struct key_range *range)) {
    int64_t below = INT64_MAX - 1; /* INT64_MIN - 1 wraps to above this */
    int64_t high = INT64_MIN;

    for (size_t i = 0; i < count; i++) {
        int64_t less = qres_sub64_wrap(cells[i], 1);

        below = less < below ? less : below;
        high = cells[i] > high ? cells[i] : high;
    }
    *range = (struct key_range){below + 1, high, false};
}

KERNEL(kernel_make_codes, (cells, count, word_count, codes, found),
       (const int64_t *restrict cells, size_t count, uint32_t word_count,
        uint32_t *restrict codes, struct code_counts *found)) {
    size_t nulls = 0;
    size_t others = 0;

    for (size_t i = 0; i < count; i++) {
        bool is_word = (uint64_t)cells[i] < word_count;

        nulls += cells[i] == INT64_MIN;
        others += !is_word;
        codes[i] = is_word ? (uint32_t)cells[i] : word_count;
    }
    *found = (struct code_counts){nulls, others - nulls};
}

KERNEL(kernel_scale, (cells, count, factor, offset),
       (int64_t * cells, size_t count, int64_t factor, int64_t offset)) {
    for (size_t i = 0; i < count; i++) {
        cells[i] = qres_int64((uint64_t)cells[i] * (uint64_t)factor +
                              (uint64_t)offset);
    }
}

KERNEL(kernel_order_floats, (cells, count, magnitude, infinity),
       (int64_t * cells, size_t count, int64_t magnitude, int64_t infinity)) {
    for (size_t i = 0; i < count; i++) {
        int64_t size = cells[i] & magnitude;
        int64_t key = size == cells[i] ? size : ~size;

        cells[i] = size > infinity ? infinity + 1 : key;
    }
}

KERNEL(kernel_count_equal, (cells, count, value, found),
       (const int64_t *cells, size_t count, int64_t value, size_t *found)) {
    size_t sum = 0;

    for (size_t i = 0; i < count; i++) {
        sum += cells[i] == value;
    }
    *found = sum;
}

KERNEL(kernel_count_above, (cells, count, mask, limit, found),
       (const int64_t *cells, size_t count, int64_t mask, int64_t limit,
        size_t *found)) {
    size_t sum = 0;

    for (size_t i = 0; i < count; i++) {
        sum += (cells[i] & mask) > limit;
    }
    *found = sum;
}

/*
 * Modulo 2^64, multiplying by the inverse of an odd number divides its
 * multiples, and takes all other numbers beyond the range of their quotients.
 */
bool kernel_divide_exactly(const int64_t *cells, size_t count, int64_t divisor,
                           int64_t *out) {
    unsigned shift = qres_bit_length64((uint64_t)(divisor & -divisor)) - 1;
    uint64_t odd = (uint64_t)divisor >> shift;
    uint64_t limit = (uint64_t)(INT64_MAX / divisor);
    uint64_t inverse = odd; /* right in 3 bits, and each step doubles them */
    uint64_t low_bits = 0;
    bool is_beyond = false;

    for (unsigned i = 0; i < 5; i++) {
        inverse *= 2 - odd * inverse;
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t quotient = (uint64_t)qres_asr64(cells[i], shift) * inverse;
        bool is_null = cells[i] == INT64_MIN;

        low_bits |= (uint64_t)cells[i];
        is_beyond |= !is_null & (quotient + limit > 2 * limit);
        out[i] = is_null ? INT64_MIN : qres_int64(quotient);
    }
    return !is_beyond && low_bits % ((uint64_t)1 << shift) == 0;
}

uint32_t kernel_count_marks(const uint8_t *marks, size_t count) {
    uint32_t sum = 0;

    for (size_t i = 0; i < count; i++) {
        sum += marks[i];
    }
    return sum;
}
