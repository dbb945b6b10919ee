/*
 * test_codec_vectors.c: signals of a page in vectors against their formula.
 *
 * Tests: room codec. Spec: spec/format.md 5.9.
 */
#include "qres/codec.h"
#include "qres/simd.h"

#include "rows.h"

#ifdef QRES_SIMD

#include "steps_simd.h"

#define COUNT 100

static int16_t step_of(const int64_t *value, unsigned shift) {
    int64_t step = qres_asr64(qres_sub64_wrap(value[0], value[-1]), shift);

    return (int16_t)(step > INT16_MAX   ? INT16_MAX
                     : step < INT16_MIN ? INT16_MIN
                                        : step);
}

static void steps_equal_their_formula(void **state) {
    uint64_t seed = 33;

    (void)state;
    if (!simd_is_available()) {
        skip();
    }
    for (unsigned run = 0; run < 2000; run++) {
        unsigned bits = 1 + (unsigned)(random_u64(&seed) % 63);
        unsigned shift = (unsigned)(random_u64(&seed) % 56);
        int64_t values[COUNT + 1];
        int16_t steps[COUNT];
        size_t done;

        for (size_t i = 0; i <= COUNT; i++) {
            values[i] = qres_asr64(qres_int64(random_u64(&seed)), 64 - bits);
        }
        done = wide_put_steps(values + 1, COUNT, shift, steps);
        assert_true(done % SIMD_LANES == 0);
        assert_true(done == COUNT - COUNT % SIMD_LANES || bits > shift + 30);
        for (size_t i = 0; i < done; i++) {
            assert_int_equal(steps[i], step_of(&values[i + 1], shift));
        }
    }
}

static void narrow_steps_equal_their_formula(void **state) {
    uint64_t seed = 34;

    (void)state;
    if (!simd_is_available()) {
        skip();
    }
    for (unsigned run = 0; run < 2000; run++) {
        unsigned bits = 1 + (unsigned)(random_u64(&seed) % 32);
        unsigned shift = (unsigned)(random_u64(&seed) % 32);
        int64_t values[COUNT + 1];
        int32_t narrow[COUNT + 1];
        int16_t steps[COUNT];
        size_t done;

        for (size_t i = 0; i <= COUNT; i++) {
            values[i] = qres_asr64(qres_int64(random_u64(&seed)), 64 - bits);
            narrow[i] = (int32_t)values[i];
        }
        done = wide_put_narrow(narrow + 1, COUNT, shift, steps);
        assert_true(done == COUNT - COUNT % SIMD_LANES || bits == 32);
        for (size_t i = 0; i < done; i++) {
            assert_int_equal(steps[i], step_of(&values[i + 1], shift));
        }
    }
}

#endif

int main(void) {
    static struct rows rows;

#ifdef QRES_SIMD
    ROWS_TEST(&rows, steps_equal_their_formula);
    ROWS_TEST(&rows, narrow_steps_equal_their_formula);
#endif
    return rows_run("codec vectors", &rows);
}
