/*
 * test_host_row_queue.c: rows leave in order, whatever the memory budget.
 */
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "row_queue.h"
#include "rows.h"

#define ROW_COUNT 6000
#define SIZE_MOST 40000 /* more than the read buffer of a run */

struct queue_case {
    const char *name;
    size_t budget;
    int64_t step;       /* of the time, from row to row */
    uint32_t jitter;    /* added to it at random */
    uint32_t backlog;   /* rows that are added before one is removed */
    bool has_straggler; /* the first row has the last time */
    bool uses_file;
    bool is_batch;
};

static const struct queue_case cases[] = {
    {"ordered", 1 << 17, 1, 1, 10, false, false, false},
    {"shuffled in memory", 0, 0, 500, ROW_COUNT, false, false, false},
    {"sorted at once in memory", 0, 0, 500, ROW_COUNT, false, false, true},
    {"sorted at once in runs", 4096, 1, 30, ROW_COUNT, true, true, true},
    {"shuffled in runs", 4096, 0, 500, ROW_COUNT, false, true, false},
    {"reversed in runs", 4096, -1, 1, ROW_COUNT, false, true, false},
    {"equal times in runs", 4096, 0, 1, ROW_COUNT, false, true, false},
    {"runs while rows leave", 4096, 1, 300, 400, false, true, false},
    {"one row that stays is compacted", 1 << 17, 1, 5, 10, true, false, false}};

static uint32_t size_of(uint32_t number) {
    return number % 1000 == 999 ? SIZE_MOST : number % 37;
}

static void remove_row(struct row_queue *queue, struct queued_row *previous) {
    struct fault fault = {0};
    const uint8_t *bytes = NULL;
    const struct queued_row *row = row_queue_peek(queue, &bytes);

    if (row == NULL) {
        fail();
        return;
    }
    assert_true(
        row->time_ns > previous->time_ns ||
        (row->time_ns == previous->time_ns &&
         (row->rank > previous->rank ||
          (row->rank == previous->rank && row->origin > previous->origin))));
    assert_int_equal(row->size, size_of(row->origin));
    for (uint32_t i = 0; i < row->size; i++) {
        assert_true(bytes[i] == (uint8_t)(row->origin + i));
    }
    *previous = *row;
    assert_int_equal(row_queue_pop(queue, &fault), QRES_OK);
}

static void test_order(void **state) {
    static uint8_t bytes[SIZE_MOST];
    const struct queue_case *test = *state;
    struct row_queue queue = {.budget = test->budget,
                              .is_batch = test->is_batch};
    struct queued_row previous = {.time_ns = INT64_MIN};
    const uint8_t *rest = NULL;
    struct fault fault = {0};
    uint32_t random = 1;

    for (uint32_t i = 0; i < ROW_COUNT; i++) {
        struct queued_row row = {
            .rank = i % 3 == 0, .origin = i, .size = size_of(i)};

        random = random * 1664525 + 1013904223;
        row.time_ns = test->has_straggler && i == 0
                          ? INT64_MAX
                          : test->step * i + (random >> 8) % test->jitter;
        for (uint32_t k = 0; k < row.size; k++) {
            bytes[k] = (uint8_t)(i + k);
        }
        assert_int_equal(row_queue_add(&queue, row, bytes, &fault), QRES_OK);
        assert_true(test->budget == 0 ||
                    queue.rows.count * sizeof(struct queued_row) +
                            queue.bytes.size <=
                        test->budget + SIZE_MOST);
        if (i >= test->backlog) {
            remove_row(&queue, &previous);
        }
    }
    if (test->is_batch) {
        assert_int_equal(row_queue_sort(&queue), QRES_OK);
    }
    for (uint32_t i = 0; i < test->backlog; i++) {
        remove_row(&queue, &previous);
    }
    assert_null(row_queue_peek(&queue, &rest));
    assert_int_equal(queue.has_file, test->uses_file);
    row_queue_free(&queue);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_order, cases);
    return rows_run("row_queue", &rows);
}
