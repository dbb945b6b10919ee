/*
 * qres/kernels.h: detects which SIMD kernels the processor supports.
 *
 * Module: base (layer 0). Spec: spec/arithmetic.md 1.
 *
 * A kernel is an optimised inner loop with bit-identical results. Features that
 * all processors of a target have are selected at compile time. Optional
 * features are detected once, when an object is initialised, and stored in it,
 * so dispatch is a predictable branch. Clearing a stored flag forces the
 * fallback.
 */
#ifndef QRES_KERNELS_H
#define QRES_KERNELS_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_KERNEL_AVX2 1u /* with BMI1 and BMI2 */

/* The attribute of functions that use AVX2; undefined on other targets. */
#if defined(__x86_64__) && defined(__SSE2__) && defined(__GNUC__)
#define QRES_AVX2 __attribute__((target("avx2")))
#endif

/* Defined on little-endian AArch64, where NEON requires no detection. */
#if defined(__aarch64__) && defined(__ARM_NEON) && defined(__GNUC__) &&        \
    !defined(__AARCH64EB__)
#define QRES_NEON
#endif

/*
 * Returns the QRES_KERNEL_* flags for this processor. Thread-safe. Uses the
 * features that the compiler's runtime detected at start-up, because cpuid
 * takes 30 us under a hypervisor, which is too slow for every page.
 */
static inline uint32_t qres_kernels_here(void) {
#if defined(QRES_AVX2)
    return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") &&
                   __builtin_cpu_supports("bmi2")
               ? QRES_KERNEL_AVX2
               : 0;
#else
    return 0;
#endif
}

#ifdef __cplusplus
}
#endif

#endif
