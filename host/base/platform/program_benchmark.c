/*
 * program_benchmark.c: times a function, alike for QRES and other compressors.
 *
 * Module: base/platform.
 */
#include "program_benchmark.h"

#include "base_platform.h"
#include "qres/base.h"

#define RUNS_MAX    5
#define CLOCK_LEAST 1e-4 /* s, as a look at the clock takes up to 1e-6 */

int bench_time(int (*once)(void *context), void *context, int least,
               double budget, double *seconds) {
    double begin = platform_benchmark_seconds();
    unsigned times = 1; /* between two looks at the clock */
    int result = QRES_OK;

    *seconds = 0;
    for (int i = 0;
         result == QRES_OK && i < RUNS_MAX &&
         (i < least || platform_benchmark_seconds() - begin < budget);
         i++) {
        double start = platform_benchmark_seconds();
        double took;

        for (unsigned k = 0; result == QRES_OK && k < times; k++) {
            result = once(context);
        }
        took = (platform_benchmark_seconds() - start) / times;
        *seconds = i == 0 || took < *seconds ? took : *seconds;
        if (took * times < CLOCK_LEAST) {
            times = 1 + (unsigned)(CLOCK_LEAST / (took + 1e-7));
        }
    }
    return result;
}
