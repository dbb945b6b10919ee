/*
 * thread_option.c: chooses the number of threads.
 *
 * Program: qres. Spec: spec/inference.md, "Threads".
 */
#include "thread_option.h"

#include "base_platform.h"
#include "options.h"
#include "program_threads.h"
#include "thread_pool.h"

/* The documented bound, which tests/cli/test_parallel.py measures. */
#define THREAD_MEMORY_MAX ((uint64_t)256 << 20)
/* For the file that a thread works on, and those that await their report. */
#define THREAD_FILES_MAX 12

static uint64_t cap_workers(uint64_t count, uint64_t limit) {
    count = count < limit ? count : limit;
    return count != 0 ? count : 1;
}

uint32_t workers_choose(uint32_t option, uint64_t useful) {
    uint64_t count = option != 0 ? option : useful;

    if (option == 0 && useful > 1) {
        struct platform_limits limits = platform_program_limits();

        count = cap_workers(count, limits.processors);
        count = cap_workers(count, limits.memory / 2 / THREAD_MEMORY_MAX);
        count = cap_workers(count, limits.open_files / THREAD_FILES_MAX);
    }
    return (uint32_t)cap_workers(count, QRES_WORKERS_MAX);
}

/* The size of a directory or a pattern is unknown until it is listed. */
uint32_t workers_for_operands(const struct options *options) {
    uint64_t size = 0;

    for (size_t i = 0; i < options->operand_count; i++) {
        struct platform_status status;

        if (platform_stat(options->operands[i], &status) != 0 ||
            status.kind != PLATFORM_REGULAR) {
            return workers_choose(options->threads, QRES_WORKERS_MAX);
        }
        size += status.size;
    }
    return workers_choose(options->threads, 1 + size / THREAD_INPUT_SIZE);
}

struct qres_threads *workers_open(uint32_t count) {
    struct qres_threads *threads = NULL;

    return count > 1 && qres_threads_open(&threads, count) == QRES_OK ? threads
                                                                      : NULL;
}
