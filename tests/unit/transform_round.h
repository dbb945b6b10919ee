/*
 * transform_round.h: a column with one operand, to a transformed page and back.
 *
 * Tests: unit and fuzz. Buffers have their documented sizes exactly, so that a
 * sanitizer detects an overrun.
 */
#ifndef QRES_TESTS_TRANSFORM_ROUND_H
#define QRES_TESTS_TRANSFORM_ROUND_H

#include <stdlib.h>
#include <string.h>

#include "drawn_steps.h"
#include "internal/pipeline.h"

struct trial {
    struct qres_column column;
    struct qres_transform_input input;
    struct qres_page_output output;
    int64_t *cells;
    int64_t *operand;
    uint8_t *page;
    size_t size; /* 0: no page was found */
};

static inline void *trial_allocate(size_t size) {
    void *memory = malloc(size);

    if (memory == NULL) {
        abort();
    }
    return memory;
}

static inline void trial_init(struct trial *t, unsigned shape, unsigned type,
                              size_t count, uint64_t seed) {
    static int16_t reference[QRES_ROWS_MAX];
    struct qres_page_links links = {{reference}, trial_allocate(2 * count)};

    t->column =
        (struct qres_column){.type = (uint8_t)type, .reference_count = 1};
    t->column.front.base = steps_base(type);
    t->cells = trial_allocate(8 * count);
    t->operand = trial_allocate(8 * count);
    t->page = trial_allocate(8 * count);
    t->size = 0;
    t->input = (struct qres_transform_input){
        .page = {&t->column, t->cells, count, QRES_LEVEL_EDGE, links, 0, 0},
        .context = {{t->operand},
                    {QRES_TYPE_I64},
                    trial_allocate(
                        QRES_PAGE_WORK_SIZE_AT(count, QRES_LEVEL_EDGE)),
                    trial_allocate(QRES_TRANSFORM_ENCODE_SIZE(count))},
        .plan = steps_plan(shape),
        .is_thorough = 1};
    t->output = (struct qres_page_output){&t->column, trial_allocate(8 * count),
                                          count, QRES_LEVEL_EDGE + 1, links};
    for (size_t i = 0; i < count; i++) {
        t->cells[i] = steps_narrow(type, steps_cell(shape, seed, i));
        t->operand[i] = qres_int64(steps_operand(shape, seed, i));
    }
}

static inline void trial_free(struct trial *t) {
    free(t->cells);
    free(t->operand);
    free(t->page);
    free(t->input.context.page_work);
    free(t->input.context.work);
    free(t->output.cells);
    free(t->output.links.signal);
}

static inline int trial_decode(const struct trial *t, const uint8_t *page,
                               size_t size) {
    struct qres_transform_context context = t->input.context;
    int error;

    context.work = trial_allocate(QRES_TRANSFORM_DECODE_SIZE(t->output.count));
    error = qres_transform_decode(&t->output, &context, page, size);
    free(context.work);
    return error;
}

/* Whether the encoder finds no page, or one that restores the cells. */
static inline int trial_is_lossless(struct trial *t) {
    size_t raw = 8 * t->output.count;
    int error = qres_transform_encode(&t->input, t->page, raw, &t->size);

    return error == QRES_E_SPACE ||
           (error == QRES_OK && trial_decode(t, t->page, t->size) == QRES_OK &&
            memcmp(t->cells, t->output.cells, raw) == 0);
}

/* Likewise for a pipeline page, which has no limit but its buffer. With
 * `shares_order`, a further decoder keeps the order of a key. */
static inline int trial_pipeline_is_lossless(struct trial *t,
                                             unsigned shares_order) {
    size_t count = t->output.count;
    struct key_order order =
        key_order_at(trial_allocate(KEY_ORDER_SIZE(count)), count);
    size_t capacity = 32 * count + 4096;
    struct qres_writer out;
    int is_same;

    free(t->page);
    t->page = trial_allocate(capacity);
    t->input.page.level = QRES_LEVEL_STANDARD;
    qres_writer_init(&out, t->page, capacity);
    is_same = qres_pipeline_encode(&t->input,
                                   qres_effort_from_level(QRES_LEVEL_STANDARD),
                                   &order, &out) == QRES_OK &&
              trial_decode(t, t->page, out.position) == QRES_OK &&
              memcmp(t->cells, t->output.cells, 8 * count) == 0;
    t->size = out.position;
    if (is_same && shares_order) {
        order.key = 0;
        memset(t->output.cells, 0, 8 * count);
        is_same =
            qres_transform_decode_ordered(&t->output, &t->input.context, &order,
                                          t->page, t->size) == QRES_OK &&
            memcmp(t->cells, t->output.cells, 8 * count) == 0;
    }
    free(order.rows);
    return is_same;
}

#endif
