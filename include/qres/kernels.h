/*
 * qres/kernels.h: which kernels the processor at hand can run.
 *
 * Room: base (layer 0). Spec: spec/arithmetic.md 1.
 *
 * A kernel is a second form of an inner loop, with the same bits. What every
 * processor of a target has is chosen by the compiler; what only some have is
 * asked for once by the init of a structure, which keeps the answer, so that
 * the choice is a branch that is always guessed right. Clearing a bit there
 * forces the other form.
 */
#ifndef QRES_KERNELS_H
#define QRES_KERNELS_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_KERNEL_AVX2 1u /* with BMI1 and BMI2 */

/* In front of a function that may use AVX2; not there: no such kernels. */
#if defined(__x86_64__) && defined(__SSE2__) && defined(__GNUC__)
#define QRES_AVX2 __attribute__((target("avx2")))
#endif

/* Every 64-bit ARM has NEON, whose kernels need no asking. */
#if defined(__aarch64__) && defined(__ARM_NEON) && defined(__GNUC__) &&        \
    !defined(__AARCH64EB__)
#define QRES_NEON
#endif

/*
 * The kernels that are worth calling here, QRES_KERNEL_*. Reads what the
 * compiler's runtime asked the processor and the system at start: cpuid traps
 * under a hypervisor and takes 30 us there, too long for each page.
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
