/*
 * conform_plan.c: pages and tables that are encoded by an earlier search.
 *
 * Tests: conformance of modules transform and file. Spec: spec/transforms.md 7.
 */
#include "conform.h"
#include "../support/drawn_steps.h"
#include "internal/encoder_plan.h"
#include "internal/transform_search.h"
#include "scratch.h"

#define PLANNED_ROWS 512
#define LEAF_WORK    QRES_PAGE_WORK_SIZE_AT(PLANNED_ROWS, QRES_LEVEL_EDGE)

struct tree_buffers {
    uint64_t work[(LEAF_WORK + QRES_TRANSFORM_ENCODE_SIZE(PLANNED_ROWS)) / 8];
    int64_t cells[PLANNED_ROWS];
    int64_t operand[PLANNED_ROWS];
    int16_t reference[PLANNED_ROWS];
    uint8_t page[QRES_PAGE_BOUND(PLANNED_ROWS, 8)];
    struct step_tree tree;
};

_Static_assert(sizeof(struct tree_buffers) <= SCRATCH_SIZE, "shared memory");

/* Searches for a tree, and applies it to other values, with and without nulls.
 */
static void fold_tree(struct conform *c, unsigned shape) {
    struct tree_buffers *b = (void *)conform_scratch;
    const struct qres_column column = {.type = steps_type(shape),
                                       .front.base =
                                           steps_base(steps_type(shape)),
                                       .reference_count = 1};
    const struct qres_transform_input input = {
        .page = {&column,
                 b->cells,
                 PLANNED_ROWS,
                 QRES_LEVEL_EDGE,
                 {{b->reference}, NULL},
                 0,
                 1},
        .context = {{b->operand},
                    {QRES_TYPE_I64},
                    b->work,
                    b->work + LEAF_WORK / 8},
        .plan = steps_plan(shape)};

    b->tree.size = 0;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct qres_writer out;

        for (size_t i = 0; i < PLANNED_ROWS; i++) {
            b->cells[i] = seed != 2 && i % 50 == 0
                              ? qres_type_missing((enum qres_type)column.type)
                              : qres_int64(steps_cell(shape, seed, i));
            b->operand[i] = qres_int64(steps_operand(shape, seed, i));
            b->reference[i] = 0;
        }
        qres_writer_init(&out, b->page, sizeof b->page);
        conform_i32(c, qres_transform_encode_tree(
                           &input, qres_effort_from_level(QRES_LEVEL_ARCHIVE),
                           &b->tree, &out));
        conform_bytes(c, b->page, out.position);
    }
}

#ifdef __linux__ /* this encoder exceeds the memory of the boards */
static int encodes_group(struct qres_encoder *encoder, unsigned shape,
                         uint64_t seed) {
    uint8_t bytes[64];
    int error;

    for (size_t i = 0; i < PLANNED_ROWS; i++) {
        qres_encoder_cells(encoder, 0)[i] =
            qres_int64(steps_cell(shape, seed, i));
        qres_encoder_cells(encoder, 1)[i] =
            qres_int64(steps_operand(shape, seed, i));
    }
    error = qres_encoder_commit(encoder, PLANNED_ROWS);
    while (qres_encoder_pull(encoder, bytes, sizeof bytes) != 0) {
    }
    return error == QRES_OK && qres_encoder_mended(encoder) == 0;
}

/* The first row group outgrows the plan of the previous shape. The second
 * follows the new plan, after a change of format. */
static int encodes_by_plan(unsigned shape) {
    static uint64_t memory[1 << 19];
    const struct qres_column columns[] = {{.type = QRES_TYPE_I64},
                                          {.type = QRES_TYPE_I64}};
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = 2,
                                               .rows = PLANNED_ROWS,
                                               .level = QRES_LEVEL_ARCHIVE,
                                               .format = QRES_FORMAT_QUICK,
                                               .transforms =
                                                   QRES_TRANSFORMS_THOROUGH};
    struct qres_encoder *encoder;

    if (qres_encoder_init(&encoder, &config, memory, sizeof memory) !=
        QRES_OK) {
        return 0;
    }
    qres_encoder_check(encoder);
    if (shape != 0) {
        qres_encoder_plan_load(encoder, conform_scratch);
    }
    if (!encodes_group(encoder, shape, 1) ||
        qres_encoder_change(encoder, 1, columns + 1) != QRES_OK ||
        !encodes_group(encoder, shape, 2) ||
        qres_encoder_plan_size(encoder) == 0) {
        return 0;
    }
    qres_encoder_plan_save(encoder, conform_scratch);
    return 1;
}
#endif

void conform_plan(struct conform *c) {
    conform_section(c, "plan");
    for (unsigned shape = 0; shape < STEPS_SHAPE_COUNT; shape++) {
        fold_tree(c, shape);
    }
#ifdef __linux__
    for (unsigned shape = 0; shape < STEPS_SHAPE_COUNT; shape++) {
        if (!encodes_by_plan(shape)) {
            conform_u32(c, shape); /* only a failure changes the digest */
        }
    }
#endif
}
