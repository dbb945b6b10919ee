/*
 * least_squares.c: the coefficients that predict a run best, for encoders.
 *
 * Room: model. Spec: spec/arithmetic.md 5.9. A choice of the encoder: readers
 * take any coefficients.
 *
 * Iteratively reweighted least squares: three passes over ever more samples,
 * the error of each pass weighting the next, so that outliers count little. A
 * weighted sample is a row of 13 bits a term, so that the sums of products are
 * what vectors of 16 bits do best. The diagonal of the normal equations is
 * brought to 28..30 bits, then they are solved by LDL^T with a ridge. Bad luck
 * with a matrix gives bad coefficients, which a page then does without.
 */
#include "nlms.h"

#include <string.h>

#include "qres/kernels.h"

#define RUN_SAMPLES    64 /* taken together */
#define PASS_COUNT     3
#define PASS_SAMPLES   512 /* of the first pass, twice as many a pass more */
#define PASS_SHARE     8   /* of a short run an eighth, */
#define PASS_LEAST     256 /* or this many */
#define DIAGONAL_BITS  30
#define RIDGE_SHIFT    13
#define FACTOR_BITS    24 /* fraction bits of factors and solution */
#define WEIGHT_BITS    12 /* weight of an error as large as is usual */
#define WEIGHT_MAX     65535
#define ERROR_MAX      65535
#define ROOT_BITS      6  /* fraction bits of its square root */
#define ROW_BITS       13 /* of weighted terms */
#define LEVEL_BITS     9  /* of those as large as is usual */
#define PRECISION_BITS 3  /* rounding of coefficients below 1/8 of the error */

/* The loops over a run have a fixed length, so that compilers vectorise them.
 * With AVX2 they are compiled a second time. */
#if defined(QRES_AVX2) && !defined(QRES_SMALL)
#define SQUARES_AVX2
#define SQUARES_LOOP   static inline __attribute__((always_inline))
#define SQUARES_UNROLL _Pragma("GCC unroll 4")
#else
#define SQUARES_LOOP static
#define SQUARES_UNROLL
#endif

struct squares_run {
    /* As qres_fixed_predict orders them, followed by the samples themselves. */
    int16_t terms[QRES_COEFFICIENTS_MAX + 1][RUN_SAMPLES];
    int32_t high[RUN_SAMPLES]; /* predictions = high 2^12 + low */
    int32_t low[RUN_SAMPLES];
    int32_t shifts[RUN_SAMPLES];
    int16_t weights[RUN_SAMPLES];
    uint16_t sizes[RUN_SAMPLES]; /* the magnitudes of all terms, ORed */
    uint64_t mean;               /* 16 x the recent |error| */
    uint64_t total;              /* of |error| in this pass */
};

struct equations {
    int64_t products[QRES_COEFFICIENTS_MAX + 1][QRES_COEFFICIENTS_MAX + 1];
    union {
        int64_t factors[QRES_COEFFICIENTS_MAX + 1][QRES_COEFFICIENTS_MAX + 1];
        struct squares_run run; /* before */
    };
    int64_t pivots[QRES_COEFFICIENTS_MAX];
    int64_t solution[QRES_COEFFICIENTS_MAX + 1];
    int32_t exponents[QRES_COEFFICIENTS_MAX + 1];
    uint64_t level; /* 16 x mean |error| of the pass before, and 16 */
    unsigned shift; /* of weighted terms */
};
_Static_assert(sizeof(struct equations) <= sizeof(struct qres_squares), "size");

static int64_t shift_by(int64_t x, int n) {
    return n >= 0 ? qres_int64((uint64_t)x << n) : qres_asr64(x, (unsigned)-n);
}

static int64_t multiply(int64_t a, int64_t b) {
    return qres_int64((uint64_t)a * (uint64_t)b);
}

/* Copies the values `lag` before a run; those outside the input are 0. */
SQUARES_LOOP void copy_term(const int16_t *values, size_t count, size_t from,
                            size_t lag, int16_t *term) {
    if (from >= lag && from - lag + RUN_SAMPLES <= count) {
        memcpy(term, values + from - lag, RUN_SAMPLES * sizeof *term);
        return;
    }
    for (size_t i = 0, at = from - lag; i < RUN_SAMPLES; i++, at++) {
        term[i] = at < count ? values[at] : (int16_t)0;
    }
}

SQUARES_LOOP void copy_terms(const struct qres_fixed_plan *plan,
                             const struct qres_squares_input *input,
                             size_t from, struct squares_run *run) {
    unsigned j = 0;

    for (size_t lag = 1; lag <= plan->lags; lag++) {
        copy_term(input->own, input->count, from, lag, run->terms[j++]);
    }
    for (size_t lag = 0; lag <= plan->before; lag++) {
        for (size_t r = 0; r < plan->references; r++) {
            copy_term(input->references + r * input->count, input->count, from,
                      lag, run->terms[j++]);
        }
    }
    if (plan->period != 0) {
        copy_term(input->own, input->count, from, plan->period,
                  run->terms[j++]);
    }
    copy_term(input->own, input->count, from, 0, run->terms[j]);
}

/* Splits coefficients in two: 16 products of 2^11 * 2^15 fit in 32 bits. */
SQUARES_LOOP void predict_terms(const struct qres_fixed_plan *plan,
                                unsigned count, struct squares_run *run) {
    memset(run->high, 0, sizeof run->high);
    memset(run->low, 0, sizeof run->low);
    memset(run->sizes, 0, sizeof run->sizes);
    for (unsigned j = 0; j <= count; j++) {
        int32_t whole = j < count ? plan->coefficients[j] : 0;
        int16_t high = (int16_t)qres_asr32(whole + 2048, 12);
        int16_t low = (int16_t)(whole - high * 4096);

        for (size_t i = 0; i < RUN_SAMPLES; i++) {
            run->sizes[i] |=
                (uint16_t)(run->terms[j][i] ^ qres_asr32(run->terms[j][i], 15));
        }
        if (whole == 0) {
            continue;
        }
        for (size_t i = 0; i < RUN_SAMPLES; i++) {
            run->high[i] += high * run->terms[j][i];
            run->low[i] += low * run->terms[j][i];
        }
    }
}

/*
 * The square root of 1 / (s (s + 2 |e|)), about, in units of 1 / level:
 * absolute errors count, in quiet times more. s is 16 x the mean error,
 * level that of all samples.
 */
SQUARES_LOOP uint32_t weigh(uint64_t level, uint64_t mean, uint64_t error,
                            unsigned *bits) {
    uint64_t s = mean + 16;
    uint64_t weight = (level * level << WEIGHT_BITS) / (s * (s + 32 * error));
    uint32_t square = weight > WEIGHT_MAX ? WEIGHT_MAX : (uint32_t)weight;
    unsigned octaves = qres_bit_length64(square | 1) - 1;

    /* Of m 4^n, 1 <= m < 4: (m + 2) / 3 * 2^n. */
    octaves /= 2;
    *bits = ROOT_BITS + octaves + 1;
    return (((square | 1) << ROOT_BITS >> octaves) +
            ((uint32_t)2 << (ROOT_BITS + octaves))) /
           3;
}

/*
 * Sets the weights of `size` samples, and shifts that limit weighted terms
 * to 2^ROW_BITS. Returns whether any may exceed half of that.
 */
SQUARES_LOOP int weigh_samples(struct equations *memory, unsigned count,
                               unsigned fraction, size_t size) {
    struct squares_run *run = &memory->run;
    unsigned usual = memory->shift;
    uint64_t mean = run->mean;
    int is_large = 0;

    memset(run->weights, 0, sizeof run->weights);
    memset(run->shifts, 0, sizeof run->shifts);
    for (size_t i = 0; i < size; i++) {
        uint64_t error = qres_abs64(
            qres_asr64(run->terms[count][i] * ((int64_t)1 << fraction) -
                           run->high[i] * (int64_t)4096 - run->low[i],
                       fraction));
        unsigned shift = usual;
        unsigned bits;

        error = error < ERROR_MAX ? error : ERROR_MAX;
        run->weights[i] = (int16_t)weigh(memory->level, mean, error, &bits);
        if ((uint32_t)run->sizes[i] >> (ROW_BITS - 1 + shift - bits) != 0) {
            shift = bits + qres_bit_length64(run->sizes[i]) - ROW_BITS;
            is_large = 1;
        }
        run->shifts[i] = (int32_t)shift;
        run->total += error;
        mean += error;
        mean -= mean >> 4;
    }
    run->mean = mean;
    return is_large;
}

/* Sums in parts of `size` products, each of which must fit in 32 bits. */
SQUARES_LOOP int64_t sum_term_products(const int16_t *a, const int16_t *b,
                                       size_t size) {
    int64_t total = 0;

    for (size_t from = 0; from < RUN_SAMPLES; from += size) {
        int32_t sum = 0;

        SQUARES_UNROLL
        for (size_t i = 0; i < size; i++) {
            sum += a[from + i] * b[from + i];
        }
        total += sum;
    }
    return total;
}

SQUARES_LOOP void add_weighted_terms(struct equations *memory, unsigned count,
                                     int is_large) {
    struct squares_run *run = &memory->run;

    for (unsigned j = 0; j <= count; j++) {
        /* Products are below 2^29, so the bias makes them positive. */
        for (size_t i = 0; i < RUN_SAMPLES; i++) {
            uint32_t biased = (uint32_t)(run->terms[j][i] * run->weights[i]) +
                              (1u << 30) + (1u << run->shifts[i] >> 1);

            run->terms[j][i] = (int16_t)((int32_t)(biased >> run->shifts[i]) -
                                         (int32_t)(1u << 30 >> run->shifts[i]));
        }
        for (unsigned k = 0; k <= j; k++) {
            memory->products[j][k] +=
                is_large ? sum_term_products(run->terms[j], run->terms[k], 16)
                         : sum_term_products(run->terms[j], run->terms[k],
                                             RUN_SAMPLES);
        }
    }
}

SQUARES_LOOP void sum_equations(const struct qres_fixed_plan *plan,
                                const struct qres_squares_input *input,
                                size_t sample_max, struct equations *memory) {
    unsigned count = qres_fixed_plan_count(plan);
    size_t runs = (input->count + RUN_SAMPLES - 1) / RUN_SAMPLES;
    size_t stride = (runs * RUN_SAMPLES + sample_max - 1) / sample_max;
    struct squares_run *run = &memory->run;
    size_t taken = 0;

    run->mean = memory->level - 16;
    run->total = 0;
    memset(memory->products, 0, sizeof memory->products);
    for (size_t from = 0; from < input->count; from += stride * RUN_SAMPLES) {
        size_t size = input->count - from < RUN_SAMPLES ? input->count - from
                                                        : RUN_SAMPLES;
        int is_large;

        copy_terms(plan, input, from, run);
        predict_terms(plan, count, run);
        is_large = weigh_samples(memory, count, plan->fraction, size);
        if (from == 0) {
            run->weights[0] = 0;
        }
        add_weighted_terms(memory, count, is_large);
        taken += size;
    }
    QRES_ASSERT(taken != 0);
    /* cppcheck-suppress zerodiv ; the input has at least one sample */
    memory->level = 16 * run->total / taken + 16;
}

#ifdef SQUARES_AVX2
QRES_AVX2 static void sum_equations_avx2(const struct qres_fixed_plan *plan,
                                         const struct qres_squares_input *input,
                                         size_t sample_max,
                                         struct equations *memory) {
    sum_equations(plan, input, sample_max, memory);
}
#endif

static void gather_equations(const struct qres_fixed_plan *plan,
                             const struct qres_squares_input *input,
                             size_t sample_max, struct equations *memory) {
#ifdef SQUARES_AVX2
    if (qres_kernels_here() & QRES_KERNEL_AVX2) {
        sum_equations_avx2(plan, input, sample_max, memory);
        return;
    }
#endif
    sum_equations(plan, input, sample_max, memory);
}

/* At most 2^16 magnitudes of 2^15. */
static inline uint32_t sum_input_sizes(const int16_t *values, size_t count) {
    uint32_t total = 0;

    for (size_t i = 0; i < count; i++) {
        total += (uint16_t)(values[i] < 0 ? -values[i] : values[i]);
    }
    return total;
}

/* Brings the diagonal to 28..30 bits; the factor of two a term is kept. */
static void normalise(struct equations *memory, unsigned count) {
    for (unsigned j = 0; j <= count; j++) {
        int bits = (int)qres_bit_length64((uint64_t)memory->products[j][j]);

        memory->exponents[j] = (bits + 1 - DIAGONAL_BITS) / 2;
        if (bits == 0) {
            memory->products[j][j] = (int64_t)1 << (DIAGONAL_BITS - 1);
        }
    }
    for (unsigned j = 0; j <= count; j++) {
        for (unsigned k = 0; k <= j; k++) {
            memory->products[j][k] =
                shift_by(memory->products[j][k],
                         -memory->exponents[j] - memory->exponents[k]);
        }
        memory->products[j][j] +=
            qres_asr64(memory->products[j][j], RIDGE_SHIFT) + 1;
    }
}

static int64_t divide(int64_t x, int64_t divisor) {
    uint64_t size = qres_abs64(x) / (uint64_t)divisor;

    return qres_int64(x < 0 ? 0 - size : size);
}

/*
 * LDL^T of the normalised matrix with the sample's row below: that row of L
 * is the right side of the triangular system that is left. Products stay
 * below 2^62, as |L[i][k]| D[k] <= sqrt(A[i][i] D[k]) and D >= A 2^-13.
 */
static void factorise(struct equations *memory, unsigned count) {
    int64_t *row = memory->solution;

    for (unsigned j = 0; j < count; j++) {
        for (unsigned k = 0; k < j; k++) {
            row[k] =
                qres_asr64(multiply(memory->factors[j][k], memory->pivots[k]),
                           FACTOR_BITS);
        }
        for (unsigned i = j; i <= count; i++) {
            int64_t rest = 0;

            for (unsigned k = 0; k < j; k++) {
                rest = qres_add64_wrap(rest,
                                       multiply(memory->factors[i][k], row[k]));
            }
            rest = qres_sub64_wrap(memory->products[i][j],
                                   qres_asr64(rest, FACTOR_BITS));
            if (i == j) {
                memory->pivots[j] = rest > 1 ? rest : 1;
            }
            memory->factors[i][j] =
                divide(shift_by(rest, FACTOR_BITS), memory->pivots[j]);
        }
    }
}

/* What is left of the sample's own square, 1 and more. */
static int64_t left_over(const struct equations *memory, unsigned count) {
    int64_t left = memory->products[count][count];

    for (unsigned k = 0; k < count; k++) {
        int64_t factor = memory->factors[count][k];
        int64_t part =
            qres_asr64(multiply(factor, memory->pivots[k]), FACTOR_BITS);

        left = qres_sub64_wrap(left,
                               qres_asr64(multiply(factor, part), FACTOR_BITS));
    }
    return left > 1 ? left : 1;
}

static void substitute(struct equations *memory, unsigned count) {
    for (unsigned i = count; i-- > 0;) {
        int64_t sum = 0;

        for (unsigned k = i + 1; k < count; k++) {
            sum = qres_add64_wrap(
                sum, multiply(memory->factors[k][i], memory->solution[k]));
        }
        memory->solution[i] = qres_sub64_wrap(memory->factors[count][i],
                                              qres_asr64(sum, FACTOR_BITS));
    }
}

/* One coefficient with `fraction` bits, or 0 and *fits = 0. */
static int32_t coefficient(const struct equations *memory, unsigned j,
                           unsigned count, int fraction, int *fits) {
    int n = FACTOR_BITS - fraction + memory->exponents[j] -
            memory->exponents[count];
    int64_t x = memory->solution[j];

    if (n >= 0) {
        x = n > 62 ? 0 : shift_by(x + (n > 0 ? (int64_t)1 << (n - 1) : 0), -n);
    } else {
        x = n < -30 || qres_abs64(x) >> (40 + n) != 0 ? INT64_MAX
                                                      : shift_by(x, -n);
    }
    if (qres_abs64(x) > QRES_COEFFICIENT_MAX) {
        *fits = 0;
        x = 0;
    }
    return (int32_t)x;
}

/* As many fraction bits as the error warrants and 2^23 allows. */
static void quantise(struct qres_fixed_plan *plan,
                     const struct equations *memory, unsigned count) {
    unsigned bits = qres_bit_length64((uint64_t)left_over(memory, count));
    int most = memory->exponents[0];
    int fraction;
    int fits;

    for (unsigned j = 1; j < count; j++) {
        most = memory->exponents[j] > most ? memory->exponents[j] : most;
    }
    fraction = most - memory->exponents[count] + DIAGONAL_BITS / 2 +
               PRECISION_BITS - (int)(bits / 2);
    fraction = fraction < 0                   ? 0
               : fraction > QRES_FRACTION_MAX ? QRES_FRACTION_MAX
                                              : fraction;
    do {
        fits = 1;
        for (unsigned j = 0; j < count; j++) {
            plan->coefficients[j] =
                coefficient(memory, j, count, fraction, &fits);
        }
        plan->fraction = (uint8_t)fraction;
    } while (!fits && fraction-- > 0);
}

static void fit_in_passes(struct qres_fixed_plan *plan,
                          const struct qres_squares_input *input,
                          unsigned passes, size_t samples,
                          struct qres_squares *squares) {
    struct equations *memory = (void *)squares->memory;
    unsigned count = qres_fixed_plan_count(plan);
    size_t whole = input->count & ~(size_t)15;
    uint64_t total;

    QRES_ASSERT(count >= 1 && count <= QRES_COEFFICIENTS_MAX);
    QRES_ASSERT(input->count >= 1 && input->count <= 65536);
    /* At -O2, GCC vectorises only loops that have no remainder. */
    total = sum_input_sizes(input->own, whole) +
            sum_input_sizes(input->own + whole, input->count - whole);
    memory->level = 16 * total / input->count + 16;
    memory->shift = qres_bit_length64(memory->level >> 4) + WEIGHT_BITS / 2 +
                    ROOT_BITS - LEVEL_BITS;
    plan->fraction = 0;
    memset(plan->coefficients, 0, sizeof plan->coefficients);
    for (unsigned pass = 0; pass < passes; pass++) {
        gather_equations(plan, input, samples << pass, memory);
        normalise(memory, count);
        factorise(memory, count);
        substitute(memory, count);
        quantise(plan, memory, count);
    }
}

void qres_fixed_plan_fit(struct qres_fixed_plan *plan,
                         const struct qres_squares_input *input,
                         struct qres_squares *squares) {
    size_t samples = input->count / PASS_SHARE;

    samples = samples < PASS_SAMPLES ? samples : PASS_SAMPLES;
    samples = samples > PASS_LEAST ? samples : PASS_LEAST;
    fit_in_passes(plan, input, PASS_COUNT, samples, squares);
}

void qres_fixed_plan_fit_brief(struct qres_fixed_plan *plan,
                               const struct qres_squares_input *input,
                               struct qres_squares *squares) {
    int is_short = input->count < PASS_SHARE * PASS_LEAST;

    fit_in_passes(plan, input, PASS_COUNT - 1,
                  is_short ? PASS_LEAST / 2 : PASS_LEAST, squares);
}
