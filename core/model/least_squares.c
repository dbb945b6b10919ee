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

#include "products.h"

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

struct equations {
    int64_t products[QRES_COEFFICIENTS_MAX + 1][QRES_COEFFICIENTS_MAX + 1];
    union {
        int64_t factors[QRES_COEFFICIENTS_MAX + 1][QRES_COEFFICIENTS_MAX + 1];
        int32_t sums[QRES_COEFFICIENTS_MAX + 1][PRODUCTS_TERMS]; /* before */
    };
    int64_t pivots[QRES_COEFFICIENTS_MAX];
    int64_t solution[QRES_COEFFICIENTS_MAX + 1];
    int32_t exponents[QRES_COEFFICIENTS_MAX + 1];
    uint64_t level; /* 16 x mean |error| of the pass before, and 16 */
    unsigned shift; /* of weighted terms */
    /* Of this row and the next: put together well before they are loaded as
     * vectors, which narrow stores would hold up. */
    int16_t terms[2][PRODUCTS_TERMS];
    int16_t high[PRODUCTS_TERMS]; /* coefficients = high 2^12 + low */
    int16_t low[PRODUCTS_TERMS];
    int16_t turned[RUN_SAMPLES + QRES_COEFFICIENTS_MAX];
    products_row rows[PRODUCTS_ROWS]; /* weighted terms */
};
_Static_assert(sizeof(struct equations) <= sizeof(struct qres_squares), "size");

static int64_t shift_by(int64_t x, int n) {
    return n >= 0 ? qres_int64((uint64_t)x << n) : qres_asr64(x, (unsigned)-n);
}

static int64_t multiply(int64_t a, int64_t b) {
    return qres_int64((uint64_t)a * (uint64_t)b);
}

/* Own inputs of a run and of the samples before it, the last one first. */
static void turn_run(const struct qres_squares_input *input, size_t from,
                     struct equations *memory) {
    int16_t *last = memory->turned + RUN_SAMPLES - 1;

    for (size_t i = 0; i < RUN_SAMPLES + QRES_COEFFICIENTS_MAX; i++) {
        size_t at = from + i - QRES_COEFFICIENTS_MAX;

        last[QRES_COEFFICIENTS_MAX - (ptrdiff_t)i] =
            at < input->count ? input->own[at] : (int16_t)0;
    }
}

/* Terms of sample i as qres_fixed_predict has them; behind them own[i]. */
static void gather(const struct qres_fixed_plan *plan,
                   const struct qres_squares_input *input, size_t i,
                   struct equations *memory) {
    const int16_t *lags = memory->turned + RUN_SAMPLES - i % RUN_SAMPLES;
    int16_t *terms = memory->terms[i % 2];
    unsigned count = plan->lags;

    memcpy(terms, lags, QRES_COEFFICIENTS_MAX * sizeof *terms);
    for (size_t before = 0; before <= plan->before; before++) {
        for (size_t r = 0; r < plan->references; r++) {
            terms[count++] =
                i >= before ? input->references[r * input->count + i - before]
                            : (int16_t)0;
        }
    }
    if (plan->period != 0) {
        terms[count++] =
            i >= plan->period ? input->own[i - plan->period] : (int16_t)0;
    }
    terms[count++] = lags[-1];
    while (count < QRES_COEFFICIENTS_MAX) {
        terms[count++] = 0;
    }
}

/* Coefficients in two parts of 12 bits each: sums of products fit 32 bits. */
static void split(const struct qres_fixed_plan *plan,
                  struct equations *memory) {
    memset(memory->high, 0, sizeof memory->high);
    memset(memory->low, 0, sizeof memory->low);
    for (unsigned j = 0; j < qres_fixed_plan_count(plan); j++) {
        int32_t high = qres_asr32(plan->coefficients[j] + 2048, 12);

        memory->high[j] = (int16_t)high;
        memory->low[j] = (int16_t)(plan->coefficients[j] - high * 4096);
    }
}

static uint64_t error_of(const struct equations *memory, unsigned count,
                         unsigned fraction, const int16_t *terms) {
    int32_t high = 0;
    int32_t low = 0;
    uint64_t size;

    /* 16 terms of at most 2^11 * 2^15. */
    for (unsigned j = 0; j < PRODUCTS_TERMS; j++) {
        high += memory->high[j] * terms[j];
        low += memory->low[j] * terms[j];
    }
    size = qres_abs64(qres_asr64(terms[count] * ((int64_t)1 << fraction) -
                                     high * (int64_t)4096 - low,
                                 fraction));
    return size < ERROR_MAX ? size : ERROR_MAX;
}

/*
 * The square root of 1 / (s (s + 2 |e|)), about, in units of 1 / level:
 * absolute errors count, in quiet times more. s is 16 x the mean error,
 * level that of all samples.
 */
static uint32_t weigh(uint64_t level, uint64_t mean, uint64_t error) {
    uint64_t s = mean + 16;
    uint64_t weight = (level * level << WEIGHT_BITS) / (s * (s + 32 * error));
    uint32_t square = weight > WEIGHT_MAX ? WEIGHT_MAX : (uint32_t)weight;
    unsigned octaves = qres_bit_length64(square | 1) - 1;

    /* Of m 4^n, 1 <= m < 4: (m + 2) / 3 * 2^n. */
    octaves /= 2;
    return (((square | 1) << ROOT_BITS >> octaves) +
            ((uint32_t)2 << (ROOT_BITS + octaves))) /
           3;
}

/*
 * A row of the equations: the terms times a weight, with 13 bits and a sign,
 * fewer for a row that stands out.
 */
static void put_row(const int16_t *terms, uint32_t weight, unsigned shift,
                    int16_t *row) {
    uint32_t most = 0;
    unsigned bits;
    int16_t factor;
    int32_t half;

    for (unsigned j = 0; j < PRODUCTS_TERMS; j++) {
        most |= (uint16_t)(terms[j] ^ qres_asr32(terms[j], 15));
    }
    /* 15 bits of weight at most, as many of a term. */
    bits = qres_bit_length64(weight) + qres_bit_length64(most);
    if (bits > ROW_BITS + shift) {
        shift = bits - ROW_BITS;
    }
    half = (int32_t)((uint32_t)1 << shift >> 1);
    factor = (int16_t)weight;
    for (unsigned j = 0; j < PRODUCTS_TERMS; j++) {
        row[j] = (int16_t)qres_asr32(terms[j] * factor + half, shift);
    }
}

static void add_rows(struct equations *memory, unsigned count) {
    products_sum(memory->rows, count + 1, memory->sums);
    for (unsigned j = 0; j <= count; j++) {
        for (unsigned k = 0; k <= j; k++) {
            memory->products[j][k] += memory->sums[j][k];
        }
    }
}

static void gather_equations(const struct qres_fixed_plan *plan,
                             const struct qres_squares_input *input,
                             size_t sample_max, struct equations *memory) {
    unsigned count = qres_fixed_plan_count(plan);
    size_t runs = (input->count + RUN_SAMPLES - 1) / RUN_SAMPLES;
    size_t stride = (runs * RUN_SAMPLES + sample_max - 1) / sample_max;
    uint64_t mean = memory->level - 16;
    uint64_t total = 0;
    size_t taken = 0;
    unsigned used = 0;

    split(plan, memory);
    memset(memory->products, 0, sizeof memory->products);
    for (size_t run = 0; run < runs; run += stride) {
        size_t from = run * RUN_SAMPLES;

        size_t end = input->count - from < RUN_SAMPLES ? input->count
                                                       : from + RUN_SAMPLES;

        turn_run(input, from, memory);
        gather(plan, input, from, memory);
        for (size_t i = from; i < end; i++) {
            const int16_t *terms = memory->terms[i % 2];
            uint64_t error;

            if (i + 1 < end) {
                gather(plan, input, i + 1, memory);
            }
            error = error_of(memory, count, plan->fraction, terms);
            if (i != 0) {
                put_row(terms, weigh(memory->level, mean, error), memory->shift,
                        memory->rows[used++]);
            }
            if (used == PRODUCTS_ROWS) {
                add_rows(memory, count);
                used = 0;
            }
            mean += error;
            mean -= mean >> 4;
            total += error;
            taken++;
        }
    }
    memset(memory->rows[used], 0,
           (PRODUCTS_ROWS - used) * sizeof memory->rows[0]);
    add_rows(memory, count);
    QRES_ASSERT(taken != 0);
    memory->level = 16 * total / taken + 16;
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
    uint64_t total = 0;

    QRES_ASSERT(count >= 1 && count <= QRES_COEFFICIENTS_MAX);
    QRES_ASSERT(input->count >= 1 && input->count <= 65536);
    for (size_t i = 0; i < input->count; i++) {
        total += qres_abs64(input->own[i]);
    }
    memory->level = 16 * total / input->count + 16;
    memory->shift = qres_bit_length64(memory->level >> 4) + WEIGHT_BITS / 2 +
                    ROOT_BITS - LEVEL_BITS;
    memset(memory->terms, 0, sizeof memory->terms);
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
