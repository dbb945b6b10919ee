/*
 * test_threads_pipeline.c: pieces come and go in order, whoever works at them.
 *
 * Tests: host room threads. Under the preset tsan, races are failures.
 */
#include <string.h>

#include "rows.h"
#include "thread_pool.h"

#define PIECES 300
#define NEVER  UINT32_MAX

struct line_row {
    const char *name;
    uint32_t workers; /* 0: no threads */
    uint32_t slots;
    uint32_t bad_take; /* the piece that cannot be taken */
    uint32_t bad_give;
    uint32_t given; /* pieces that come out */
    int result;
};

static const struct line_row line_rows[] = {
    {"pipeline: no threads", 0, 1, NEVER, NEVER, PIECES, 0},
    {"pipeline: of 1", 1, 3, NEVER, NEVER, PIECES, 0},
    {"pipeline: of 2", 2, 4, NEVER, NEVER, PIECES, 0},
    {"pipeline: of 2, one slot", 2, 1, NEVER, NEVER, PIECES, 0},
    {"pipeline: of 8", 8, 10, NEVER, NEVER, PIECES, 0},
    {"pipeline: of 64", 64, 128, NEVER, NEVER, PIECES, 0},
    {"pipeline: no piece at all", 2, 4, 0, NEVER, 0, QRES_E_IO},
    {"pipeline: what was taken goes before the error", 3, 5, 100, NEVER, 100,
     QRES_E_IO},
    {"pipeline: the first error ends it", 3, 5, 105, 102, 102, QRES_E_DATA},
};

struct line {
    const struct line_row *row;
    uint32_t taken;
    uint32_t given;
    uint32_t pieces[QRES_PIPELINE_SLOTS_MAX];
    uint32_t answers[QRES_PIPELINE_SLOTS_MAX];
};

static int take(void *context, uint32_t slot, bool *more) {
    struct line *line = context;

    if (line->taken == line->row->bad_take) {
        return QRES_E_IO;
    }
    *more = line->taken < PIECES;
    line->pieces[slot] = line->taken;
    line->taken += *more;
    return QRES_OK;
}

/* Some take long, so that the next ones are done first. */
static void work(void *context, uint32_t slot, uint32_t worker) {
    struct line *line = context;
    uint64_t state = line->pieces[slot] + 1;
    unsigned rounds = line->pieces[slot] % 7 == 0 ? 20000 : 20;

    assert_true(worker < line->row->workers || worker == 0);
    for (unsigned i = 0; i < rounds; i++) {
        (void)random_u64(&state);
    }
    line->answers[slot] = line->pieces[slot] + (state == 0) + 1;
}

static int give(void *context, uint32_t slot) {
    struct line *line = context;

    if (line->given == line->row->bad_give) {
        return QRES_E_DATA;
    }
    assert_int_equal(line->pieces[slot], line->given);
    assert_int_equal(line->answers[slot], line->given + 1);
    line->given++;
    return QRES_OK;
}

static void pieces_keep_their_order(void **state) {
    const struct line_row *row = *state;
    struct qres_threads *threads = NULL;

    if (row->workers != 0) {
        assert_int_equal(qres_threads_open(&threads, row->workers), QRES_OK);
    }
    for (unsigned round = 0; round < 20; round++) {
        struct line line = {.row = row};
        struct qres_pipeline pipeline = {&line, row->slots, take, work, give};

        assert_int_equal(qres_pipeline_run(&pipeline, threads), row->result);
        assert_int_equal(line.given, row->given);
    }
    qres_threads_close(threads);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, pieces_keep_their_order, line_rows);
    return rows_run("threads_pipeline", &rows);
}
