/*
 * column_links.c: chooses which columns refer to which, for encoders.
 *
 * Room: codec. Spec: spec/format.md 4.6.
 *
 * Each column gets a depth; it may lean on columns of a lower one. What it
 * gains by that is read from the correlations of the signals' levels: the
 * best six columns are taken one after the other, each with what those
 * before leave of it (a Cholesky factor of the correlations). Depths are
 * changed one at a time as long as the sum of all gains rises.
 */
#include "qres/codec.h"

#include "qres/simd.h"

#include <string.h>

#define UNIT_BITS      4   /* of covariances that are worked on */
#define RATIO_BITS     24  /* of quotients of two of them */
#define SHARE_SHIFT    8   /* a reference explains at least 1/256 of what is */
#define SHARE_SAMPLES  80  /* left, and 80 times what chance would */
#define SINGULAR_SHIFT 10  /* columns of which less is left are of no use */
#define REST_SHIFT     12  /* nothing is explained further than this */
#define GAIN_MIN       200 /* a move of a column, Q16.16 bits a sample */
#define MOVES_MAX      64

/* A choice holds as long as no decisive column becomes or ceases to be
 * eligible. */
struct choice {
    uint32_t eligible; /* bits of the columns of a lower depth */
    uint32_t decisive; /* those taken, and others that would have been */
    uint32_t gain;     /* bits a sample, Q16.16 */
    uint8_t count;
    uint8_t columns[QRES_REFERENCES_MAX];
};

struct links {
    int64_t covariance[QRES_LINK_COLUMNS][QRES_LINK_COLUMNS];
    int64_t rows[QRES_REFERENCES_MAX][QRES_LINK_COLUMNS]; /* of a factor */
    int64_t left[QRES_LINK_COLUMNS];  /* variance of what was not taken */
    int64_t cross[QRES_LINK_COLUMNS]; /* its covariance with the column */
    struct choice choices[QRES_LINK_COLUMNS];
    /* Of a column after another has moved, or itself to each depth. */
    struct choice trials[QRES_LINK_COLUMNS]
                        [QRES_LINK_COLUMNS + QRES_DEPTH_MAX + 1];
    int64_t shares[QRES_LINK_COLUMNS];
    uint8_t depths[QRES_LINK_COLUMNS];
    uint32_t
        below[QRES_DEPTH_MAX + 1]; /* bits of the columns of a lower depth */
    uint32_t count;
    uint32_t samples;
};

#if defined(QRES_SIMD) && !defined(QRES_SMALL)
#define LEVEL_VECTORS

/* For whole vectors. With a bias, two products make a positive 16-bit sum. */
QRES_SIMD static int32_t sum_level_vectors(const int8_t *a, const int8_t *b,
                                           size_t count) {
    typedef int16_t pairs __attribute__((vector_size(SIMD_SIZE)));
    simd_u32 sums = {0};

    for (size_t k = 0; k < count; k += SIMD_SIZE) {
        simd_u32 x = simd_load(a + k);
        simd_u32 y = simd_load(b + k);
        simd_u32 both =
            (simd_u32)(((pairs)x >> 8) * ((pairs)y >> 8) +
                       ((pairs)(x << 8) >> 8) * ((pairs)(y << 8) >> 8) + 8192);

        sums += (both & 0xffff) + (both >> 16);
    }
    return (int32_t)simd_sum(sums) - (int32_t)count * 4096;
}
#endif

/* 4,096 products of 2^12 at most. */
static int32_t sum_level_products(const int8_t *a, const int8_t *b,
                                  size_t count) {
    int32_t sum = 0;
    size_t k = 0;

#ifdef LEVEL_VECTORS
    if (simd_is_available()) {
        k = count - count % SIMD_SIZE;
        sum = sum_level_vectors(a, b, k);
    }
#endif
    for (; k < count; k++) {
        sum += a[k] * b[k];
    }
    return sum;
}

static void measure(struct links *links, const struct qres_link_input *input,
                    int8_t *levels) {
    size_t used = input->rows < QRES_LINK_ROWS ? input->rows : QRES_LINK_ROWS;
    size_t from = (input->rows - used) / 2;

    links->samples = (uint32_t)used;
    for (uint32_t i = 0; i < input->count; i++) {
        const int8_t *a = levels + i * used;

        qres_levels_make(input->signals[i] + from, used, levels + i * used);
        for (uint32_t j = 0; j <= i; j++) {
            int32_t sum = sum_level_products(a, levels + j * used, used);

            links->covariance[i][j] = (int64_t)sum * (1 << UNIT_BITS);
            links->covariance[j][i] = links->covariance[i][j];
        }
    }
}

/* x / divisor with RATIO_BITS, towards 0; |x| < 2^30. */
static int64_t divide(int64_t x, int64_t divisor) {
    uint64_t size = (qres_abs64(x) << RATIO_BITS) / (uint64_t)divisor;

    return x < 0 ? -qres_int64(size) : qres_int64(size);
}

/* a -= ratio * b, over all columns. */
static void subtract(const struct links *links, int64_t *a, int64_t ratio,
                     const int64_t *b) {
    for (uint32_t j = 0; j < links->count; j++) {
        a[j] -= qres_asr64(ratio * b[j], RATIO_BITS);
    }
}

/* Takes a column: the next row of the factor, and what it leaves. */
static void take(struct links *links, struct choice *choice, uint8_t taken) {
    int64_t *row = links->rows[choice->count];
    int64_t pivot = links->left[taken];

    QRES_ASSERT(choice->count < QRES_REFERENCES_MAX && pivot > 0);
    memcpy(row, links->covariance[taken], sizeof links->covariance[taken]);
    for (unsigned i = 0; i < choice->count; i++) {
        const int64_t *before = links->rows[i];

        subtract(links, row, divide(before[taken], before[choice->columns[i]]),
                 before);
    }
    for (uint32_t j = 0; j < links->count; j++) {
        links->left[j] -=
            qres_asr64(divide(row[j], pivot) * row[j], RATIO_BITS);
    }
    subtract(links, links->cross, divide(links->cross[taken], pivot), row);
    choice->columns[choice->count++] = taken;
}

/* The eligible column that explains most of what is left, if more than *most.
 */
static uint8_t find_best(struct links *links, struct choice *choice,
                         int64_t *most) {
    uint8_t best = QRES_LINK_COLUMNS;

    for (uint32_t j = 0; j < links->count; j++) {
        int64_t least = qres_asr64(links->covariance[j][j], SINGULAR_SHIFT);
        int64_t square = links->cross[j] * links->cross[j];

        links->shares[j] =
            links->left[j] > least &&
                    (uint64_t)square >=
                        (uint64_t)*most * (uint64_t)links->left[j]
                ? square / links->left[j]
                : 0;
        if ((choice->eligible >> j & 1) && links->shares[j] > *most) {
            *most = links->shares[j];
            best = (uint8_t)j;
        }
    }
    for (uint32_t j = 0; j < links->count; j++) {
        choice->decisive |= (uint32_t)(links->shares[j] >= *most) << j;
    }
    return best;
}

/* The best references of a column among the eligible ones. */
static void choose(struct links *links, uint32_t column, uint32_t eligible,
                   struct choice *choice) {
    int64_t variance = links->covariance[column][column];
    int64_t rest = variance;

    memset(choice, 0, sizeof *choice);
    choice->eligible = eligible;
    choice->decisive = (uint32_t)1 << column; /* not 0, which marks no choice */
    if (variance == 0) {
        return;
    }
    memcpy(links->cross, links->covariance[column], sizeof links->cross);
    for (uint32_t j = 0; j < links->count; j++) {
        links->left[j] = links->covariance[j][j];
    }
    while (choice->count < QRES_REFERENCES_MAX) {
        int64_t most = qres_asr64(rest, SHARE_SHIFT) +
                       rest * SHARE_SAMPLES / links->samples;
        uint8_t best = find_best(links, choice, &most);

        if (best == QRES_LINK_COLUMNS) {
            break;
        }
        take(links, choice, best);
        rest -= most;
        if (rest < qres_asr64(variance, REST_SHIFT)) {
            rest = qres_asr64(variance, REST_SHIFT);
            break;
        }
    }
    choice->gain = (uint32_t)(qres_q16_log2_u64((uint64_t)variance).raw -
                              qres_q16_log2_u64((uint64_t)rest).raw) /
                   2;
}

static int still_holds(const struct choice *choice, uint32_t eligible) {
    return choice->decisive != 0 &&
           ((choice->eligible ^ eligible) & choice->decisive) == 0;
}

/* The choice of a column at the current depths. `trial` caches a new one. */
static const struct choice *find_choice(struct links *links, uint32_t column,
                                        struct choice *trial) {
    uint32_t eligible = links->below[links->depths[column]];

    if (still_holds(&links->choices[column], eligible)) {
        return &links->choices[column];
    }
    if (!still_holds(trial, eligible)) {
        choose(links, column, eligible, trial);
    }
    return trial;
}

static void set_depth(struct links *links, uint32_t column, uint8_t depth) {
    links->depths[column] = depth;
    for (unsigned i = 0; i <= QRES_DEPTH_MAX; i++) {
        links->below[i] &= ~((uint32_t)1 << column);
        links->below[i] |= (uint32_t)(depth < i) << column;
    }
}

/* What all gain if a column moves to another depth, less what they do now. */
static int64_t weigh_move(struct links *links, uint32_t column, uint8_t depth) {
    uint8_t before = links->depths[column];
    int64_t sum = 0;

    set_depth(links, column, depth);
    for (uint32_t j = 0; j < links->count; j++) {
        if (j == column ||
            (before < links->depths[j]) != (depth < links->depths[j])) {
            struct choice *trial =
                &links->trials[j][j == column ? links->count + depth : column];

            sum += (int64_t)find_choice(links, j, trial)->gain -
                   links->choices[j].gain;
        }
    }
    set_depth(links, column, before);
    return sum;
}

/* Makes the best move of one column; 0 if none gains enough. */
static int improve(struct links *links) {
    int64_t most = GAIN_MIN;
    uint32_t mover = 0;
    uint8_t target = 0;

    for (uint32_t k = 0; k < links->count; k++) {
        for (uint8_t depth = 0; depth <= QRES_DEPTH_MAX; depth++) {
            int64_t gain =
                depth != links->depths[k] ? weigh_move(links, k, depth) : 0;

            if (gain > most) {
                most = gain;
                mover = k;
                target = depth;
            }
        }
    }
    set_depth(links, mover, most > GAIN_MIN ? target : links->depths[mover]);
    for (uint32_t j = 0; j < links->count && most > GAIN_MIN; j++) {
        (void)find_choice(links, j, &links->choices[j]);
    }
    return most > GAIN_MIN;
}

void qres_columns_link(struct qres_column *columns,
                       const struct qres_link_input *input, void *work) {
    struct links *links = work;
    unsigned moves = 0;

    _Static_assert(sizeof(struct links) + QRES_LINK_COLUMNS * QRES_LINK_ROWS <=
                       QRES_LINK_WORK_SIZE,
                   "work size");
    QRES_ASSERT(input->count <= QRES_LINK_COLUMNS && input->rows != 0);
    memset(links, 0, sizeof *links);
    links->count = input->count;
    for (uint32_t k = 0; k < input->count; k++) {
        set_depth(links, k, 0);
    }
    measure(links, input, (int8_t *)(links + 1));
    while (moves < MOVES_MAX && improve(links)) {
        moves++;
    }
    for (uint32_t k = 0; k < input->count; k++) {
        const struct choice *choice = &links->choices[k];

        columns[k].reference_count = choice->count;
        for (unsigned i = 0; i < choice->count; i++) {
            columns[k].references[i] =
                (uint16_t)(input->first + choice->columns[i]);
        }
    }
}
