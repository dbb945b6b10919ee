/*
 * conform_plan.c: tables of the default level, encoded by an earlier plan.
 *
 * Tests: conformance of module file. Spec: spec/transforms.md 7.
 */
#include "conform.h"
#include "../support/drawn_steps.h"
#include "internal/encoder_plan.h"
#include "scratch.h"

#define PLANNED_ROWS  512
#define SAVED_SIZE    8192
#define PLANNED_COUNT 2

static void fold_planned_group(struct conform *c, struct qres_encoder *encoder,
                               unsigned shape, uint64_t seed) {
    uint8_t bytes[64];

    for (size_t i = 0; i < PLANNED_ROWS; i++) {
        qres_encoder_cells(encoder, 0)[i] =
            qres_int64(steps_cell(shape, seed, i));
        qres_encoder_cells(encoder, 1)[i] =
            qres_int64(steps_operand(shape, seed, i));
    }
    conform_i32(c, qres_encoder_commit(encoder, PLANNED_ROWS));
    while (qres_encoder_waits(encoder)) {
        conform_bytes(c, bytes,
                      qres_encoder_pull(encoder, bytes, sizeof bytes));
    }
}

/* The first row group outgrows the plan of the previous shape; the second
 * follows the new plan. */
static void fold_planned_table(struct conform *c, unsigned shape) {
    const struct qres_column columns[] = {{.type = QRES_TYPE_I64},
                                          {.type = QRES_TYPE_I64}};
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = PLANNED_COUNT,
                                               .rows = PLANNED_ROWS,
                                               .level = QRES_LEVEL_ARCHIVE,
                                               .format = QRES_FORMAT_QUICK,
                                               .transforms =
                                                   QRES_TRANSFORMS_THOROUGH};
    struct qres_encoder *encoder;
    int error =
        qres_encoder_init(&encoder, &config, conform_scratch + SAVED_SIZE / 8,
                          SCRATCH_SIZE - SAVED_SIZE);

    conform_i32(c, error);
    if (error != QRES_OK) {
        return;
    }
    qres_encoder_check(encoder);
    if (shape != QRES_TRANSFORM_PAGE) {
        qres_encoder_plan_load(encoder, conform_scratch);
    }
    fold_planned_group(c, encoder, shape, 1);
    conform_i32(c, qres_encoder_change(encoder, 1, columns + 1));
    fold_planned_group(c, encoder, shape, 2);
    conform_u32(c, qres_encoder_mended(encoder));
    if (qres_encoder_plan_size(encoder) <= SAVED_SIZE) {
        qres_encoder_plan_save(encoder, conform_scratch);
    }
}

void conform_plan(struct conform *c) {
    conform_section(c, "plan");
    for (unsigned shape = QRES_TRANSFORM_PAGE; shape < STEPS_SHAPE_COUNT;
         shape++) {
        fold_planned_table(c, shape);
    }
}
