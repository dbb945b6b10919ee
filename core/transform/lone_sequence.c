/*
 * lone_sequence.c: pages for integers that belong to no column.
 *
 * Module: transform. Spec: spec/transforms.md 2.
 */
#include "internal/pipeline.h"

#include <string.h>

static const struct qres_column integers = {.type = QRES_TYPE_I64};

/* Returns the size of a pipeline page that restores the values, or 0. */
static size_t put_pipeline_sequence(const struct qres_transform_input *input,
                                    uint8_t *page, size_t size) {
    size_t count = input->page.count;
    uint8_t *work = input->context.work;
    int64_t *values =
        (int64_t *)(void *)(work + QRES_TRANSFORM_DECODE_SIZE(count));
    struct qres_writer out;

    qres_writer_init(&out, page, size < 8 * count ? size : 8 * count);
    if (count - 1 >= QRES_ROWS_MAX ||
        qres_pipeline_encode(input, &qres_efforts[EFFORT_STANDARD], NULL,
                             &out) != QRES_OK ||
        qres_sequence_decode(page, out.position, input->context.page_work,
                             values, count) != QRES_OK ||
        memcmp(values, input->page.cells, count * sizeof *values) != 0) {
        return 0;
    }
    return out.position;
}

int qres_sequence_encode(const int64_t *values, size_t count, unsigned level,
                         void *work, struct qres_writer *out) {
    struct qres_transform_input input = {
        .page = {.column = &integers,
                 .cells = values,
                 .count = count,
                 .level = (uint8_t)level,
                 .is_brief = level == QRES_LEVEL_ARCHIVE},
        .context = {.page_work = work,
                    .work = (uint8_t *)work + QRES_PAGE_WORK_SIZE(count)}};
    uint8_t *page = out->data + out->position;
    size_t room = out->size - out->position;
    struct qres_page_summary summary;
    int error = level > QRES_LEVEL_STANDARD ? QRES_E_ARG : out->error;

    if (error == QRES_OK && level == QRES_LEVEL_STANDARD) {
        size_t size = put_pipeline_sequence(&input, page, room);

        out->position += size;
        if (size != 0) {
            return QRES_OK;
        }
        input.page.level = QRES_LEVEL_QUICK;
    }
    if (error == QRES_OK) {
        error = qres_page_encode(&input.page, work, page, room, &summary);
    }
    if (error != QRES_OK) {
        return error;
    }
    input.rival_size = summary.size;
    input.is_thorough = !input.page.is_brief;
    input.plan.is_promising = 1;
    if (input.page.level == QRES_LEVEL_QUICK ||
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
