/*
 * lone_sequence.c: pages for integers that belong to no column.
 *
 * Module: transform. Spec: spec/transforms.md 2.
 */
#include "internal/transform_search.h"

static const struct qres_column integers = {.type = QRES_TYPE_I64};

int qres_sequence_encode(const int64_t *values, size_t count, unsigned level,
                         void *work, struct qres_writer *out) {
    struct qres_transform_input input = {
        .page = {.column = &integers,
                 .cells = values,
                 .count = count,
                 .level = (uint8_t)level,
                 .is_brief = level == QRES_LEVEL_ARCHIVE}};
    uint8_t *page = out->data + out->position;
    struct qres_page_summary summary;
    int error = level > QRES_LEVEL_QUICK ? QRES_E_ARG : out->error;

    if (error == QRES_OK) {
        error = qres_page_encode(&input.page, work, page,
                                 out->size - out->position, &summary);
    }
    if (error != QRES_OK) {
        return error;
    }
    input.context.page_work = work;
    input.context.work = (uint8_t *)work + QRES_PAGE_WORK_SIZE(count);
    input.rival_size = summary.size;
    input.is_thorough = !input.page.is_brief;
    input.plan.is_promising = 1;
    if (level == QRES_LEVEL_QUICK ||
        qres_transform_encode(&input, page,
                              summary.size - 1 - summary.size / 64,
                              &summary.size) != QRES_OK) {
        summary.size = input.rival_size;
    }
    out->position += summary.size;
    return QRES_OK;
}

int qres_sequence_decode(const uint8_t *page, size_t size, void *work,
                         int64_t *values, size_t count) {
    struct qres_page_output output = {.column = &integers, .count = count};
    struct qres_transform_context context = {.page_work = work};

    output.cells = values;
    context.work = (uint8_t *)work + QRES_PAGE_WORK_SIZE(count);
    return qres_transform_decode(&output, &context, page, size);
}
