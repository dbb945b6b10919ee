/*
 * thread_option.c: as many threads as --threads says.
 *
 * Program: qres.
 */
#include "thread_option.h"
#include "thread_pool.h"

struct qres_threads *workers_open(uint32_t count) {
    struct qres_threads *threads = NULL;

    if (count == 0) {
        count = qres_threads_available();
    }
    count = count < QRES_WORKERS_MAX ? count : QRES_WORKERS_MAX;
    return count > 1 && qres_threads_open(&threads, count) == QRES_OK ? threads
                                                                      : NULL;
}
