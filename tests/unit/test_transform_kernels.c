/*
 * test_transform_kernels.c: the search's shortcuts against plain loops.
 *
 * Tests: module transform. Spec: spec/transforms.md 7.
 */
#include "../../core/transform/step_search.h"
#include "../../core/transform/value_scans.h"
#include "rows.h"

#include <fenv.h>
#include <string.h>

#define COUNT_MAX 9000
#define SEEDS     1300

#define EXPECT(condition)                                                      \
    do {                                                                       \
        if (!(condition)) {                                                    \
            fail_msg("seed %u: %s", seed, #condition);                         \
        }                                                                      \
    } while (0)

static int64_t work[QRES_TRANSFORM_ENCODE_SIZE(COUNT_MAX) / 8];
static int64_t page_work[FORMULA_WORK_SIZE / 8];
static int64_t memory[COUNT_MAX];
static uint16_t row_numbers[COUNT_MAX];
static const struct qres_transform_input input;
static struct step_search search;
static struct candidate candidate;
static struct sequence sequence;
static struct qres_rng rng;
static unsigned seed;

static unsigned draw(unsigned bound) {
    return (unsigned)qres_rng_below(&rng, bound);
}

static int64_t draw_integer(unsigned bits) {
    return qres_asr64(qres_int64(qres_rng_u64(&rng)), 64 - bits);
}

/* Noise of any size and offset, with runs, periods, spikes and numbers around
 * powers of two. It ends with its array, so that sanitizers see overruns. */
static void draw_sequence(void) {
    static const int64_t origins[8] = {INT64_MIN, INT64_MAX, (int64_t)1 << 62,
                                       1 << 30};
    size_t count = 1 + draw(seed % 25 == 0 ? COUNT_MAX : 700);
    int64_t *values = memory + COUNT_MAX - count;
    int64_t origin = origins[draw(8)];
    unsigned lag = draw(2) ? 1 : 1 + draw(30);
    unsigned hold = 1u << draw(6);
    unsigned bits = 1 + seed % 64;

    for (size_t i = 0; i < count; i++) {
        int64_t offset = draw(8)
                             ? draw_integer(bits)
                             : qres_int64(((uint64_t)1 << draw(bits)) - i % 2);

        values[i] = i >= lag && draw(hold) != 0
                        ? values[i - lag]
                        : qres_add64_wrap(origin, offset);
        row_numbers[i] = (uint16_t)i;
    }
    if (seed % 3 == 0) {
        values[draw((unsigned)count)] = origins[seed % 5];
    }
    /* Multiples of a Fibonacci number are dense, but defeat the hash table. */
    if (seed == 1) {
        count = 60;
        values = memory + COUNT_MAX - count;
        for (size_t i = 0; i < count; i++) {
            values[i] = (int64_t)(i < 44 ? i : 43) * 377;
            row_numbers[i] = (uint16_t)i;
        }
    }
    sequence = (struct sequence){
        .values = values, .rows = row_numbers, .count = (uint32_t)count};
}

static void check_scans(const int64_t *values, size_t count) {
    static uint16_t starts[COUNT_MAX];
    size_t runs = qres_scan_runs(values, count, count, starts);
    value_bounds bounds = qres_scan_bounds(values, count);
    uint64_t limit = qres_abs64(draw_integer(1 + seed % 64));
    int64_t sought = values[draw((unsigned)count)] ^ seed % 2;
    int64_t least = values[0];
    int64_t most = values[0];
    int is_found = values[0] == sought;
    uint32_t bits = 0;
    size_t leaps = 0;
    size_t run = 1;

    for (size_t i = 1; i < count; i++) {
        least = values[i] < least ? values[i] : least;
        most = values[i] > most ? values[i] : most;
        is_found |= values[i] == sought;
        bits += difference_bits(values[i], values[i - 1]);
        leaps += qres_abs64(qres_sub64_wrap(values[i], values[i - 1])) > limit;
        EXPECT(values[i] == values[i - 1] || starts[run++] == i);
    }
    EXPECT(run == runs && starts[0] == 0);
    EXPECT(bounds.least == least);
    EXPECT(bounds.span == (uint64_t)most - (uint64_t)least);
    EXPECT(qres_scan_contains(values, count, sought) == is_found);
    EXPECT(qres_scan_step_bits(values, count) == bits);
    EXPECT(qres_scan_leaps(values, count, limit) == leaps);
}

static void check_stretches(const int64_t *values, size_t count) {
    static uint16_t edges[COUNT_MAX];
    int64_t usual = values[draw((unsigned)count)];
    size_t found = qres_scan_edges(values, count, usual, edges);
    size_t equal = 0;
    size_t edge = 0;

    memcpy(work, values, count * sizeof *values);
    qres_scan_subtract(work, count);
    for (size_t i = 0; i < count; i++) {
        int was_usual = i == 0 || values[i - 1] == usual;

        equal += values[i] == usual;
        EXPECT((values[i] == usual) == was_usual || edges[edge++] == i);
        EXPECT(work[i] == qres_sub64_wrap(values[i], i ? values[i - 1] : 0));
    }
    EXPECT(edge == found);
    EXPECT(qres_scan_equal(values, count, usual) == equal);
}

static void check_ranks(const int64_t *values, size_t count) {
    const struct sequence *children = candidate.children;
    struct scratch *scratch = &search.frame.scratch;
    const uint16_t *order = qres_sequence_sort(scratch, values, count);
    size_t distinct;
    const int64_t *sorted =
        qres_sample_distinct(scratch, &candidate, &distinct);
    int64_t rank = 0;

    qres_split_dictionary(&search, &sequence, &candidate);
    EXPECT((candidate.child_count != 0) == (distinct <= count * 3 / 4));
    for (size_t i = 0; i < count; i++) {
        int64_t value = values[order[i]];

        if (i != 0) {
            int64_t before = values[order[i - 1]];

            EXPECT(before == value ? order[i - 1] < order[i] : before < value);
            rank += before != value;
        }
        EXPECT(sorted[rank] == value);
        EXPECT(candidate.child_count == 0 ||
               (children[0].values[rank] == value &&
                children[1].values[order[i]] == rank));
    }
    EXPECT((size_t)rank + 1 == distinct);
}

/* Another rounding mode selects the scalar code. */
static void check_estimates(const int64_t *values, size_t count) {
    int64_t found[2][3];

    (void)values;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(fesetround(i == 0 ? FE_UPWARD : FE_TONEAREST), 0);
        candidate.step.parameters[1] = 0;
        if (count >= 16) {
            (void)qres_detect_period(&search, &sequence, &candidate);
        }
        found[i][0] = candidate.step.parameters[1];
        found[i][1] = qres_estimate_bits(search.frame.scratch, &sequence);
        found[i][2] = qres_estimate_step_bits(search.frame.scratch, &sequence);
    }
    EXPECT(memcmp(found[0], found[1], sizeof found[0]) == 0);
}

static void check_division(const int64_t *values, size_t count) {
    int64_t divisor = 2 + (int64_t)qres_abs64(draw_integer(1 + draw(63)));

    candidate.step.parameters[0] = divisor;
    qres_split_divide(&search, &sequence, &candidate);
    for (size_t i = 0; i < count; i++) {
        int64_t rest = values[i] % divisor;

        EXPECT(candidate.children[0].values[i] ==
               values[i] / divisor - (rest < 0));
        EXPECT(candidate.children[1].values[i] ==
               (rest < 0 ? rest + divisor : rest));
    }
}

static uint8_t draw_format(void) {
    static const uint8_t formats[] = {NUMBER_INTEGER, NUMBER_INTEGER,
                                      NUMBER_FLOAT32, NUMBER_FLOAT64};

    return draw(3) ? formats[draw(4)] : (uint8_t)(1 + draw(NUMBER_DIGITS_MAX));
}

/* The stored formula copies its operand, whatever the scale and offset are. */
static void check_grid(const int64_t *values, size_t count) {
    unsigned format = draw_format();

    sequence.format = draw_format();
    candidate.step = (struct tree_step){{format, FACTOR(1, FACTOR_VALUE), 1},
                                        QRES_TRANSFORM_GRID};
    candidate.scale = soft_make(draw(2) ? 256 : draw_integer(12), -8);
    candidate.offset = soft_make(draw(3) ? 0 : draw_integer(30), -4);
    qres_split_grid(&search, &sequence, &candidate);
    for (size_t i = 0; i < count; i++) {
        soft_float x = soft_subtract(
            qres_number_value(sequence.format, values[i]), candidate.offset);
        int64_t coarse =
            qres_number_nearest(format, soft_multiply(x, candidate.scale));

        EXPECT(candidate.children[0].values[i] == coarse);
        EXPECT(qres_sub64_wrap(values[i], candidate.children[1].values[i]) ==
               qres_number_nearest(sequence.format,
                                   qres_number_value(format, coarse)));
    }
}

static void check_cells(const int64_t *values, size_t count) {
    struct sequence copy = {
        .values = work, .count = sequence.count, .format = draw_format()};

    memcpy(work, values, count * sizeof *values);
    (seed % 3 ? qres_sequence_to_cells : qres_sequence_from_cells)(&copy);
    for (size_t i = 0; i < count; i++) {
        EXPECT(work[i] == (seed % 3 ? number_to_cell : number_from_cell)(
                              copy.format, values[i]));
    }
}

static const struct kernel_case {
    const char *name;
    void (*check)(const int64_t *values, size_t count);
} cases[] = {
    {"scans", check_scans},
    {"stretches and differences", check_stretches},
    {"sorts and dictionaries", check_ranks},
    {"estimates and periods", check_estimates},
    {"division", check_division},
    {"grids", check_grid},
    {"cells and ordinals", check_cells},
};

static void kernels_match_plain_loops(void **state) {
    const struct kernel_case *row = *state;

    search.input = &input;
    search.effort = &qres_efforts[EFFORT_BEST];
    search.frame.page_work = page_work;
    search.frame.root.rows = row_numbers;
    for (seed = 0; seed < SEEDS; seed++) {
        qres_rng_init(&rng, seed, 0);
        draw_sequence();
        candidate = (struct candidate){.sample = &sequence};
        search.frame.scratch =
            (struct scratch){(uint8_t *)work, (uint8_t *)work + sizeof work};
        row->check(sequence.values, sequence.count);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, kernels_match_plain_loops, cases);
    return rows_run("transform kernels", &rows);
}
