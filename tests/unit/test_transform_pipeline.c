/*
 * test_transform_pipeline.c: round trips of pipeline pages, and invalid ones.
 *
 * Tests: module transform. Spec: spec/pipeline.md.
 */
#include "../../core/transform/tokens.h"
#include "drawn_pipeline.h"
#include "rows.h"
#include "transform_round.h"

#define LEAF_MAX 5000

#define BYTES(...) {__VA_ARGS__}, sizeof((uint8_t[]){__VA_ARGS__})

/* The head of a step with `count` parameters; LONG has two bytes. */
#define HEAD(kind, count) (32 * (count) + QRES_TRANSFORM_##kind)
#define LONG(kind, count)                                                      \
    (HEAD(kind, count) % 128 + 128), HEAD(kind, count) / 128
#define P(value)   ((uint8_t)((value) < 0 ? -2 * (value)-1 : 2 * (value)))
#define ALL(value) HEAD(CONSTANT, 1), P(value)

/* Tables whose only weight is 1, and a stream of four states that are 0. */
#define ONE_TOKEN    0x00, 0x04
#define THREE_TABLES 0x00, 0x04, 0x00, 0x01, 0x40, 0x00
#define IDLE         0x01, 0x00, 0x00

#define TOKENS(size, precision, log)                                           \
    LONG(TOKENS, 4), P(size), P(7), P(precision), P(log)
#define CLASSES(size, rate, first, second)                                     \
    LONG(TOKENS, 7), P(size), P(7), 0, P(5), P(rate), P(first), P(second)

/* Pages of four rows, without their first two bytes. */
static const struct page_case {
    const char *name;
    uint8_t steps[40];
    size_t size;
    int error;
    int64_t cells[4];
} page_cases[] = {
    {"constant", BYTES(ALL(-3)), QRES_OK, {-3, -3, -3, -3}},
    {"page leaf", BYTES(HEAD(PAGE, 0)), .error = QRES_E_VERSION},
    {"symbol leaf", BYTES(HEAD(SYMBOLS, 0)), .error = QRES_E_VERSION},
    {"unknown kind", BYTES(HEAD(COUNT, 0)), .error = QRES_E_VERSION},
    {"26 parameters", BYTES(LONG(CONSTANT, 26)), .error = QRES_E_VERSION},
    {"missing parameter", BYTES(HEAD(CONSTANT, 1)), .error = QRES_E_END},
    {"missing child", BYTES(HEAD(FILTER, 0)), .error = QRES_E_END},
    {"byte after the root", BYTES(ALL(1), 0), .error = QRES_E_DATA},
    {"sparse",
     BYTES(HEAD(SPARSE, 2), P(2), P(9), ALL(1), ALL(1), ALL(5)),
     QRES_OK,
     {9, 5, 9, 5}},
    {"adjacent stretches",
     BYTES(HEAD(SPARSE, 2), P(2), P(9), ALL(0), ALL(1), ALL(5)),
     QRES_OK,
     {5, 5, 9, 9}},
    {"no stretch", BYTES(HEAD(SPARSE, 0), 0, 0, 0), .error = QRES_E_DATA},
    {"too many stretches", BYTES(HEAD(SPARSE, 1), P(3), ALL(0), ALL(1), 0),
     .error = QRES_E_DATA},
    {"negative gap", BYTES(HEAD(SPARSE, 1), P(1), ALL(-1), ALL(1), 0),
     .error = QRES_E_DATA},
    {"empty stretch", BYTES(HEAD(SPARSE, 1), P(1), ALL(1), ALL(0), 0),
     .error = QRES_E_DATA},
    {"stretch beyond the end", BYTES(HEAD(SPARSE, 1), P(1), ALL(2), ALL(3), 0),
     .error = QRES_E_DATA},
    {"filter with weight 1/2",
     BYTES(HEAD(FILTER, 2), P(10), 0x80, 0x20, ALL(-3)),
     QRES_OK,
     {7, 3, -2, -7}},
    {"codes",
     BYTES(HEAD(CODES, 2), P(2), P(10), 0x9a, 0x05),
     QRES_OK,
     {10, 11, 12, 13}},
    {"signed codes",
     BYTES(HEAD(CODES, 3), P(2), P(10), P(1), 0x9a, 0x05),
     QRES_OK,
     {10, 9, 11, 8}},
    {"negative form", BYTES(HEAD(CODES, 3), P(1), 0, P(-1), 0),
     .error = QRES_E_DATA},
    {"negative size", BYTES(HEAD(CODES, 1), P(-1)), .error = QRES_E_DATA},
    {"truncated payload", BYTES(HEAD(CODES, 1), P(2), 0), .error = QRES_E_END},
    {"too few codes", BYTES(HEAD(CODES, 1), P(1), 0x9a), .error = QRES_E_DATA},
    {"bit after the codes", BYTES(HEAD(CODES, 1), P(1), 16),
     .error = QRES_E_DATA},
    {"byte after the codes", BYTES(HEAD(CODES, 1), P(2), 0, 0),
     .error = QRES_E_DATA},
    {"tokens", BYTES(TOKENS(5, 0, 5), ONE_TOKEN, IDLE), QRES_OK, {7, 7, 7, 7}},
    {"three classes",
     BYTES(CLASSES(9, 3, 1, 2), THREE_TABLES, IDLE),
     QRES_OK,
     {7, 7, 7, 7}},
    {"equal limits", BYTES(CLASSES(9, 3, 2, 2), THREE_TABLES, IDLE),
     .error = QRES_E_DATA},
    {"negative limit", BYTES(CLASSES(9, 3, -1, 2), THREE_TABLES, IDLE),
     .error = QRES_E_DATA},
    {"weight 64", BYTES(TOKENS(6, 0, 5), 0, 7, 0, IDLE), .error = QRES_E_DATA},
    {"precision 7", BYTES(TOKENS(5, 7, 5), ONE_TOKEN, IDLE),
     .error = QRES_E_DATA},
    {"log 4", BYTES(TOKENS(5, 0, 4), ONE_TOKEN, IDLE), .error = QRES_E_DATA},
    {"log 12", BYTES(TOKENS(9, 0, 12), ONE_TOKEN, IDLE, 0, 0, 0, 0),
     .error = QRES_E_DATA},
    {"rate 4", BYTES(CLASSES(5, 4, 0, 0), ONE_TOKEN, IDLE),
     .error = QRES_E_DATA},
    {"no weight", BYTES(TOKENS(5, 0, 5), 0, 0, IDLE), .error = QRES_E_DATA},
    {"negative weight", BYTES(TOKENS(5, 0, 5), 0, 2, IDLE),
     .error = QRES_E_DATA},
    {"bit after the tables", BYTES(TOKENS(5, 0, 5), 0, 0x44, IDLE),
     .error = QRES_E_DATA},
    {"no stream", BYTES(TOKENS(2, 0, 5), ONE_TOKEN), .error = QRES_E_DATA},
    {"no marker", BYTES(TOKENS(6, 0, 5), ONE_TOKEN, 0, IDLE),
     .error = QRES_E_DATA},
    {"short stream", BYTES(TOKENS(4, 0, 5), ONE_TOKEN, 1, 0),
     .error = QRES_E_DATA},
    {"long stream", BYTES(TOKENS(6, 0, 5), ONE_TOKEN, IDLE, 0),
     .error = QRES_E_DATA},
    {"final state 1", BYTES(TOKENS(5, 0, 5), ONE_TOKEN, 3, 0, 0),
     .error = QRES_E_DATA},
};

static void pages_decode_as_specified(void **state) {
    const struct page_case *row = *state;
    uint8_t *page = trial_allocate(2 + row->size);
    struct trial t;

    trial_init(&t, STEPS_NOISE, QRES_TYPE_I64, 4, 1);
    memset(t.output.links.signal, 1, 4 * sizeof(int16_t));
    page[0] = QRES_METHOD_PIPELINE;
    page[1] = 0;
    memcpy(page + 2, row->steps, row->size);
    assert_int_equal(trial_decode(&t, page, 2 + row->size), row->error);
    for (size_t i = 0; i < 4 && row->error == QRES_OK; i++) {
        assert_int_equal(t.output.cells[i], row->cells[i]);
        assert_int_equal(t.output.links.signal[i], 0);
    }
    trial_free(&t);
    free(page);
}

/* Returns the steps of the page. */
static unsigned round_trip(unsigned shape, unsigned type, size_t count,
                           unsigned seed) {
    struct trial t;
    unsigned steps;

    trial_init(&t, shape, type, count, seed);
    for (size_t i = 0; i < count; i++) {
        t.cells[i] = pipeline_cell(shape, type, seed, i);
    }
    if (!trial_pipeline_is_lossless(&t, seed % 2)) {
        fail_msg("shape %u, type %u, count %zu, seed %u", shape, type, count,
                 seed);
    }
    steps = qres_transform_steps(t.page, t.size);
    trial_free(&t);
    return steps;
}

static void short_pages_round_trip(void **state) {
    static const size_t counts[] = {1,   2,   3,   4,   5,   15,  16,
                                    17,  23,  24,  25,  63,  64,  65,
                                    127, 128, 129, 255, 256, 257, 401};
    unsigned seed = 0;

    (void)state;
    for (unsigned shape = 0; shape < PIPELINE_SHAPE_COUNT; shape++) {
        for (unsigned type = 0; type < QRES_TYPE_BYTES; type++) {
            for (size_t i = seed % THINNED; i < sizeof counts / sizeof *counts;
                 i += THINNED) {
                (void)round_trip(shape, type, counts[i], ++seed);
            }
        }
    }
}

static void long_pages_use_the_steps(void **state) {
    static const size_t counts[] = {QRES_ROWS_MAX - 1, QRES_ROWS_MAX, 12001};
    /* The writer has no use for these; a period replaces the wrap. */
    unsigned steps = 1 << QRES_TRANSFORM_PAGE | 1 << QRES_TRANSFORM_SYMBOLS |
                     1 << QRES_TRANSFORM_PARTITION | 1 << QRES_TRANSFORM_WRAP;

    (void)state;
    for (unsigned shape = 0; shape < PIPELINE_SHAPE_COUNT; shape++) {
        steps |= round_trip(shape, pipeline_type(shape), 3001, shape);
        (void)round_trip(shape, shape % QRES_TYPE_BYTES, 1024, shape + 1);
        (void)round_trip(shape, pipeline_type(shape), counts[shape % 3], shape);
    }
    assert_int_equal(~steps % (1u << QRES_TRANSFORM_COUNT), 0);
}

static void truncated_pages_are_rejected(void **state) {
    (void)state;
    for (unsigned shape = 0; shape < STEPS_NOISE; shape++) {
        struct trial t;

        trial_init(&t, shape, steps_type(shape), 500, 1);
        assert_true(trial_pipeline_is_lossless(&t, 0) && t.size != 0);
        assert_int_equal(trial_decode(&t, t.page, 1), QRES_E_VERSION);
        for (size_t size = 2; size < t.size; size += 1 + size / 4) {
            assert_int_equal(trial_decode(&t, t.page, size), QRES_E_END);
        }
        t.page[1] ^= 2; /* an operand that the column lacks */
        assert_int_equal(trial_decode(&t, t.page, t.size), QRES_E_DATA);
        t.page[0] |= 16;
        assert_int_equal(trial_decode(&t, t.page, t.size), QRES_E_VERSION);
        trial_free(&t);
    }
}

/* Each sparse step has the most stretches, which select all of its values. */
static void deepest_tree_fits_its_memory(void **state) {
    static const uint8_t sparse[] = {HEAD(SPARSE, 1), 0x80,  0x80, 0x04,
                                     ALL(0),          ALL(2)};
    uint8_t page[2 + STEP_DEPTH_MAX * sizeof sparse + 1] = {
        QRES_METHOD_PIPELINE};
    size_t size = 2;
    struct trial t;

    (void)state;
    trial_init(&t, STEPS_NOISE, QRES_TYPE_I64, QRES_ROWS_MAX, 1);
    for (unsigned depth = 2; depth <= STEP_DEPTH_MAX + 1; depth++) {
        memcpy(page + size, sparse, sizeof sparse);
        size += sizeof sparse;
        assert_int_equal(trial_decode(&t, page, size + 1),
                         depth <= STEP_DEPTH_MAX ? QRES_OK : QRES_E_DATA);
    }
    trial_free(&t);
}

/*
 * A value has only one token, so a round trip also compares the vector code
 * with the definition. Its binary32 shortcut ends at distances of 2^24.
 */
static void leaves_round_trip(void **state) {
    static int64_t values[LEAF_MAX], back[LEAF_MAX];
    void *work = trial_allocate(QRES_PAGE_WORK_SIZE_AT(LEAF_MAX, 1));
    void *other = trial_allocate(QRES_DIRECT_WORK_SIZE);

    (void)state;
    for (uint64_t seed = 1; seed < 1280 / THINNED; seed++) {
        uint64_t rng = steps_hash(seed, 0);
        uint64_t centre = seed % 3 == 0 ? random_u64(&rng) : 0;
        uint64_t peak = (uint64_t)1 << seed % 64;
        struct sequence leaf = {.values = back};
        struct tree_step step;
        const uint8_t *payload;

        leaf.count = 2 + (uint32_t)(rng % (seed % 5 ? 300 : LEAF_MAX - 1));
        for (size_t i = 0; i < leaf.count; i++) {
            uint64_t noise = random_u64(&rng) >> 8;
            uint64_t size = noise % 4 == 0 ? peak + noise / 4 % 5 - 2
                                           : random_wide(&rng) % peak;

            values[i] = qres_int64(centre + (noise / 32 % 2 ? ~size : size));
        }
        values[1] = values[0] ^ 1;
        payload = qres_tokens_encode(values, leaf.count, work, &step);
        if (!(step.kind == QRES_TRANSFORM_CODES
                  ? qres_codes_decode(&step, payload, &leaf)
                  : qres_tokens_decode(&step, payload, &leaf, other)) ||
            memcmp(values, back, leaf.count * sizeof *back) != 0) {
            fail_msg("seed %u", (unsigned)seed);
        }
    }
    free(work);
    free(other);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, pages_decode_as_specified, page_cases);
    ROWS_TEST(&rows, short_pages_round_trip);
    ROWS_TEST(&rows, long_pages_use_the_steps);
    ROWS_TEST(&rows, truncated_pages_are_rejected);
    ROWS_TEST(&rows, deepest_tree_fits_its_memory);
    ROWS_TEST(&rows, leaves_round_trip);
    return rows_run("pipeline pages", &rows);
}
