/*
 * files_arrays.c: compresses and restores NumPy arrays in memory.
 *
 * Module: file/library.
 */
#include "files_arrays.h"

#include "compress_job.h"
#include "open_file.h"
#include "thread_pool.h"
#include "unpacker.h"
#include "wall_clock.h"

#define REPORT_INTERVAL_US 50000
#define NPY_PREFIX_SIZE    10 /* magic, version and header length */

/* Input sizes that repay starting threads, at the faster levels. */
#define THREADED_SAMPLES_SIZE_MIN 65536
#define THREADED_FILE_SIZE_MIN    262144

struct array_run {
    struct array_call *call;
    struct input in;
    struct output out;
    struct qres_threads *threads;
    struct fault fault;
    uint64_t reported_us;
};

static int report_array_progress(void *context, uint64_t done, uint64_t total) {
    struct array_run *run = context;
    const struct array_call *call = run->call;
    uint64_t now_us = monotonic_us();

    if (call->is_throttled && now_us - run->reported_us < REPORT_INTERVAL_US) {
        return 0;
    }
    run->reported_us = now_us;
    /* Only `done` includes a separate header. */
    return call->progress(call->context, done < total ? done : total, total);
}

static void begin_array_run(struct array_run *run, const void *bytes,
                            size_t size, bool is_long) {
    uint64_t count = run->call->threads;

    input_memory(&run->in, bytes, size);
    output_memory(&run->out);
    run->reported_us = monotonic_us();
    count = count < QRES_WORKERS_MAX ? count : QRES_WORKERS_MAX;
    if (is_long && count > 1 &&
        qres_threads_open(&run->threads, (uint32_t)count) != QRES_OK) {
        run->threads = NULL;
    }
}

static int end_array_run(struct array_run *run, int result) {
    struct array_call *call = run->call;

    if (fault_code(&run->fault, result) == QRES_OK) {
        call->result = run->out.memory;
        call->result_size = (size_t)run->out.size;
        run->out.memory = NULL;
    }
    qres_threads_close(run->threads);
    output_close(&run->out);
    return files_fail(run->in.name, &run->fault, &call->error);
}

int files_compress_array(struct array_call *call, const uint8_t *head,
                         const void *samples, size_t size, const char *level,
                         const char *max_error) {
    struct array_run run = {.call = call};
    struct pack_job job = {.in = &run.in,
                           .out = &run.out,
                           .progress = {report_array_progress, &run},
                           .kind = SOURCE_NPY,
                           .level = QRES_LEVEL_ARCHIVE,
                           .before = head,
                           .choice.absolute = max_error,
                           .format = QRES_FORMAT_NEWEST};
    struct pack_counts counts;
    struct files_locale locale;
    int result =
        level != NULL ? level_choose(level, &job.level, &run.fault) : QRES_OK;

    job.before_size =
        NPY_PREFIX_SIZE + (size_t)qres_load16(head + NPY_PREFIX_SIZE - 2);
    begin_array_run(&run, samples, size,
                    size >= THREADED_SAMPLES_SIZE_MIN ||
                        job.level == QRES_LEVEL_BEST);
    if (result == QRES_OK) {
        job.crew = qres_threads_crew(run.threads);
        files_enter(&locale);
        result = pack(&job, &counts, &run.fault);
        files_leave(&locale);
    }
    return end_array_run(&run, result);
}

int files_restore_array(struct array_call *call, const void *bytes,
                        size_t size) {
    struct array_run run = {.call = call};
    struct unpack_job job = {.in = &run.in,
                             .out = &run.out,
                             .progress = {report_array_progress, &run},
                             .wanted = SOURCE_NPY,
                             .reserves = true};
    struct unpack_counts counts;

    /* Collecting the pages of levels quick and archive from threads costs
     * about as much as decoding them. */
    begin_array_run(&run, bytes, size,
                    size >= THREADED_FILE_SIZE_MIN &&
                        qres_magic_format(bytes) != QRES_FORMAT_QUICK);
    job.threads = run.threads;
    return end_array_run(&run, unpack(&job, &counts, &run.fault));
}
