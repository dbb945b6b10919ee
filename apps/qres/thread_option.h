/*
 * thread_option.h: chooses the number of threads.
 *
 * Program: qres. Spec: spec/inference.md, "Threads".
 */
#ifndef QRES_APP_WORKERS_H
#define QRES_APP_WORKERS_H

#include <stdint.h>

/* The bytes of input that justify one more thread. */
#define THREAD_INPUT_SIZE ((uint64_t)32 << 10)

struct options;
struct qres_threads;

/*
 * Returns 1 to QRES_WORKERS_MAX: the value of --threads, or if `option` is 0,
 * as many of the `useful` threads as the limits of the process allow.
 */
uint32_t workers_choose(uint32_t option, uint64_t useful);
/* The same for a command that reads all of its operands as one table. */
uint32_t workers_for_operands(const struct options *options);
/* NULL, which means the calling thread alone, if count < 2 or on failure. */
struct qres_threads *workers_open(uint32_t count);

#endif
