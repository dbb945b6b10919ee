/*
 * cpu_model.c: the variable behind __builtin_cpu_supports, which Zig lacks.
 *
 * It reports only the features that QRES tests for; others appear absent.
 */
#include <cpuid.h>

/* The layout and the bit numbers are the ABI of libgcc and compiler-rt. */
#define FEATURES_INDEX 3
#define FEATURE_AVX2   (1u << 10)
#define FEATURE_BMI    (1u << 16)
#define FEATURE_BMI2   (1u << 17)
#define XCR0_XMM_YMM   6u

__attribute__((visibility("hidden"))) unsigned __cpu_model[4];

__attribute__((constructor)) static void detect_features(void) {
    unsigned a, b, c, d;

    if (!__get_cpuid(1, &a, &b, &c, &d) || !(c & bit_OSXSAVE) ||
        !(c & bit_AVX)) {
        return;
    }
    __asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
    if ((a & XCR0_XMM_YMM) != XCR0_XMM_YMM ||
        !__get_cpuid_count(7, 0, &a, &b, &c, &d)) {
        return;
    }
    __cpu_model[FEATURES_INDEX] = ((b & bit_AVX2) ? FEATURE_AVX2 : 0) |
                                  ((b & bit_BMI) ? FEATURE_BMI : 0) |
                                  ((b & bit_BMI2) ? FEATURE_BMI2 : 0);
}
