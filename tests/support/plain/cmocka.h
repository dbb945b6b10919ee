/*
 * cmocka.h: what rows.h and the tests of vectors want of cmocka, for other
 * processors, whose libraries are not at hand.
 *
 * Tests: support. The first failure ends the program.
 */
#ifndef QRES_TESTS_PLAIN_CMOCKA_H
#define QRES_TESTS_PLAIN_CMOCKA_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef void (*CMUnitTestFunction)(void **state);

struct CMUnitTest {
    const char *name;
    CMUnitTestFunction test_func;
    void *setup_func;
    void *teardown_func;
    void *initial_state;
};

#define assert_true(condition)                                                 \
    ((condition) ? (void)0 : plain_fail(#condition, __FILE__, __LINE__))
#define assert_int_equal(a, b)              assert_true((a) == (b))
#define assert_int_not_equal(a, b)          assert_true((a) != (b))
#define assert_memory_equal(a, b, size)     assert_true(memcmp(a, b, size) == 0)
#define assert_memory_not_equal(a, b, size) assert_true(memcmp(a, b, size) != 0)
#define assert_false(condition)             assert_true(!(condition))
#define assert_non_null(pointer)            assert_true((pointer) != NULL)
#define assert_null(pointer)                assert_true((pointer) == NULL)
#define assert_string_equal(a, b)           assert_true(strcmp(a, b) == 0)
#define assert_in_range(value, low, high)                                      \
    assert_true((uint64_t)(value) - (uint64_t)(low) <=                         \
                (uint64_t)(high) - (uint64_t)(low))
#define assert_ptr_equal(a, b) assert_true((a) == (const void *)(b))
#define fail_msg(...)                                                          \
    ((void)printf("# " __VA_ARGS__), plain_fail("\n", __FILE__, __LINE__))

static inline void plain_fail(const char *what, const char *file, int line) {
    (void)printf("not ok - %s:%d: %s\n", file, line, what);
    exit(1);
}

static inline int _cmocka_run_group_tests(const char *group,
                                          const struct CMUnitTest *tests,
                                          size_t count, void *setup,
                                          void *teardown) {
    (void)setup;
    (void)teardown;
    for (size_t i = 0; i < count; i++) {
        void *state = tests[i].initial_state;

        tests[i].test_func(&state);
        (void)printf("ok %zu - %s: %s\n", i + 1, group, tests[i].name);
    }
    (void)printf("1..%zu\n", count);
    return 0;
}

#endif
