/*
 * test_threads.c: the pool of threads, and files coded with it.
 *
 * Tests: host room threads. Under the preset tsan, races are failures.
 */
#include "drawn_table.h"
#include "thread_pool.h"

#define TASKS 1000

struct pool_row {
    const char *name;
    uint32_t workers;
};

static const struct pool_row pool_rows[] = {
    {"pool: of 1", 1}, {"pool: of 2", 2},   {"pool: of 3", 3},
    {"pool: of 8", 8}, {"pool: of 64", 64},
};

/* A task that two threads do at once under one number is a race. */
struct work {
    uint32_t done[TASKS];
    uint32_t by_worker[QRES_WORKERS_MAX];
};

static void count_task(void *context, uint32_t index, uint32_t worker) {
    struct work *work = context;

    work->done[index]++;
    work->by_worker[worker]++;
}

static void pool_does_each_task_once(void **state) {
    const struct pool_row *row = *state;
    static struct work work;
    struct qres_threads *threads;
    struct qres_crew crew;

    assert_int_equal(qres_threads_open(&threads, row->workers), QRES_OK);
    crew = qres_threads_crew(threads);
    assert_int_equal(crew.worker_count, row->workers);
    for (uint32_t count = 0; count < TASKS; count = 2 * count + 1) {
        uint32_t sum = 0;

        memset(&work, 0, sizeof work);
        crew.run(crew.host, count_task, &work, count);
        for (uint32_t i = 0; i < TASKS; i++) {
            assert_int_equal(work.done[i], i < count);
        }
        for (uint32_t i = 0; i < QRES_WORKERS_MAX; i++) {
            sum += work.by_worker[i];
            assert_true(i < row->workers || work.by_worker[i] == 0);
        }
        assert_int_equal(sum, count);
    }
    qres_threads_close(threads);
}

#define NESTED_RUNS 9

struct nested_work {
    struct qres_crew crew;
    struct work inner[NESTED_RUNS];
};

static void run_inner_tasks(void *context, uint32_t index, uint32_t worker) {
    struct nested_work *work = context;

    (void)worker;
    for (unsigned round = 0; round < 50; round++) {
        work->crew.run(work->crew.host, count_task, &work->inner[index],
                       index * index);
    }
}

static void tasks_may_run_tasks(void **state) {
    const struct pool_row *row = *state;
    static struct nested_work work;
    struct qres_threads *threads;

    assert_int_equal(qres_threads_open(&threads, row->workers), QRES_OK);
    memset(&work, 0, sizeof work);
    work.crew = qres_threads_crew(threads);
    work.crew.run(work.crew.host, run_inner_tasks, &work, NESTED_RUNS);
    for (uint32_t run = 0; run < NESTED_RUNS; run++) {
        for (uint32_t i = 0; i < QRES_WORKERS_MAX; i++) {
            assert_int_equal(work.inner[run].done[i], i < run * run ? 50 : 0);
            assert_true((i < row->workers && i < run * run) ||
                        work.inner[run].by_worker[i] == 0);
        }
    }
    qres_threads_close(threads);
}

/* Chains of three tasks, which point both forwards and backwards. */
static unsigned list_chained_inputs(void *context, uint32_t index,
                                    uint32_t inputs[QRES_REFERENCES_MAX]) {
    (void)context;
    inputs[0] = index * 7 % (TASKS / 3) * 3;
    inputs[1] = index * 11 % (TASKS / 3) * 3 + 1;
    return index % 3;
}

static void sum_chained_inputs(void *context, uint32_t index, uint32_t worker) {
    struct work *work = context;
    uint32_t inputs[QRES_REFERENCES_MAX];

    count_task(work, index, worker);
    for (unsigned i = list_chained_inputs(NULL, index, inputs); i-- != 0;) {
        work->done[index] += work->done[inputs[i]];
    }
}

static void tasks_follow_their_inputs(void **state) {
    const struct pool_row *row = *state;
    struct work work = {{0}, {0}};
    const struct task_graph graph = {sum_chained_inputs, list_chained_inputs,
                                     &work, TASKS};
    struct qres_threads *threads;
    struct qres_crew crew;

    assert_int_equal(qres_threads_open(&threads, row->workers), QRES_OK);
    crew = qres_threads_crew(threads);
    assert_int_equal(qres_threads_run_graph(&crew, &graph), QRES_OK);
    for (uint32_t i = 0; i < TASKS; i++) {
        assert_int_equal(work.done[i], 1u << i % 3);
    }
    qres_threads_close(threads);
}

static void files_are_those_of_one_thread(void **state) {
    const struct pool_row *row = *state;
    const struct qres_crew none = {0};
    static struct drawn_table table;
    static uint8_t want[DRAWN_FILE_MAX];
    static uint8_t got[DRAWN_FILE_MAX];
    static uint8_t back[DRAWN_RAW_MAX];
    struct qres_threads *threads;
    uint64_t random = row->workers;

    assert_int_equal(qres_threads_open(&threads, row->workers), QRES_OK);
    for (unsigned round = 0; round < 20; round++) {
        struct qres_crew crew = qres_threads_crew(threads);
        size_t written;
        size_t size;

        drawn_table_fill(&table, &random);
        size = drawn_table_compress(&table, none, want);
        assert_int_equal(drawn_table_compress(&table, crew, got), size);
        assert_memory_equal(got, want, size);
        assert_int_equal(
            drawn_table_decompress(got, size, crew, back, &written), QRES_OK);
        assert_int_equal(written, table.rows * table.row_size);
        assert_memory_equal(back, table.raw, written);
    }
    qres_threads_close(threads);
}

static void no_pool_is_no_crew(void **state) {
    struct qres_crew crew = qres_threads_crew(NULL);

    (void)state;
    assert_int_equal(crew.worker_count, 0);
    qres_threads_close(NULL);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, pool_does_each_task_once, pool_rows);
    ROWS_TABLE(&rows, tasks_may_run_tasks, pool_rows);
    ROWS_TABLE(&rows, tasks_follow_their_inputs, pool_rows);
    ROWS_TABLE(&rows, files_are_those_of_one_thread, pool_rows);
    ROWS_TEST(&rows, no_pool_is_no_crew);
    return rows_run("threads", &rows);
}
