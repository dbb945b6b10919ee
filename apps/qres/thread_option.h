/*
 * thread_option.h: as many threads as --threads says.
 *
 * Program: qres.
 */
#ifndef QRES_APP_WORKERS_H
#define QRES_APP_WORKERS_H

#include <stdint.h>

struct qres_threads;

/* 0: a thread a processor. NULL where one thread is enough. */
struct qres_threads *workers_open(uint32_t count);

#endif
