/*
 * program_benchmark.h: times a function, alike for QRES and other compressors.
 *
 * Module: base/platform.
 */
#ifndef QRES_HOST_PROGRAM_BENCHMARK_H
#define QRES_HOST_PROGRAM_BENCHMARK_H

/*
 * The best of up to five runs, which end after `budget` seconds: the same for
 * this codec and all others. There are `least` runs in any case: where the
 * first is short it finds cold memory.
 */
#define BENCH_BUDGET       0.3
#define BENCH_DECODE_LEAST 2
int bench_time(int (*once)(void *context), void *context, int least,
               double budget, double *seconds);

#endif
