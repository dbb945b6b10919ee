/*
 * conform_pipeline.c: pipeline pages, and tables at the levels that write them.
 *
 * Tests: conformance of modules transform and file. Spec: spec/pipeline.md.
 */
#include "conform.h"
#include "../support/drawn_pipeline.h"
#include "internal/pipeline.h"
#include "qres/file.h"
#include "scratch.h"

#define PIPED_ROWS 1023 /* not a multiple of the strips or of a vector */
#define LEAF_WORK  QRES_PAGE_WORK_SIZE_AT(PIPED_ROWS, QRES_LEVEL_EDGE)

struct pipeline_buffers {
    uint64_t work[(LEAF_WORK + QRES_TRANSFORM_ENCODE_SIZE(PIPED_ROWS)) / 8];
    int64_t cells[PIPED_ROWS];
    int64_t operand[PIPED_ROWS];
    int64_t back[PIPED_ROWS];
    int16_t reference[PIPED_ROWS];
    uint16_t order[2 * PIPED_ROWS];
    uint8_t page[16 * PIPED_ROWS];
};

_Static_assert(sizeof(struct pipeline_buffers) <= SCRATCH_SIZE,
               "shared memory");

static void fold_pipeline_page(struct conform *c, unsigned shape,
                               size_t count) {
    struct pipeline_buffers *b = (void *)conform_scratch;
    uint8_t type = pipeline_type(shape);
    const struct qres_column column = {
        .type = type, .front.base = steps_base(type), .reference_count = 1};
    const struct qres_page_links links = {{b->reference}, NULL};
    const struct qres_transform_input input = {
        .page = {&column, b->cells, count, QRES_LEVEL_STANDARD, links, 0, 1},
        .context = {{b->operand},
                    {QRES_TYPE_I64},
                    b->work,
                    b->work + LEAF_WORK / 8},
        .plan = steps_plan(shape)};
    const struct qres_page_output output = {&column, b->back, count, 0, links};
    struct key_order order = key_order_at(b->order, count);
    struct qres_writer out;

    for (size_t i = 0; i < count; i++) {
        b->cells[i] = pipeline_cell(shape, type, 1, i);
        b->operand[i] = qres_int64(steps_operand(shape, 1, i));
        b->reference[i] = 0;
    }
    qres_writer_init(&out, b->page, sizeof b->page);
    conform_i32(c, qres_pipeline_encode(
                       &input, qres_effort_from_level(QRES_LEVEL_STANDARD),
                       &order, &out));
    conform_bytes(c, b->page, out.position);
    conform_u32(c, qres_transform_steps(b->page, out.position));
    conform_i32(c, qres_transform_decode_ordered(
                       &output, &input.context, &order, b->page, out.position));
    for (size_t i = 0; i < count; i++) {
        conform_i64(c, b->back[i]);
    }
}

#ifdef __linux__ /* this encoder exceeds the memory of the boards */
/* Whether a table passes the encoder's check. Its second row group has other
 * relations than its first. */
static int encodes_related_table(uint8_t level) {
    enum { COLUMNS = 4 };
    static const uint8_t shapes[COLUMNS] = {PIPELINE_KEYS, QRES_TRANSFORM_KEY,
                                            PIPELINE_OPERAND,
                                            QRES_TRANSFORM_FORMULA};
    static uint64_t memory[1 << 19];
    struct qres_column columns[COLUMNS] = {{0}};
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = COLUMNS,
                                               .rows = PIPED_ROWS,
                                               .level = level,
                                               .format = QRES_FORMAT_PIPELINE,
                                               .transforms =
                                                   QRES_TRANSFORMS_THOROUGH};
    struct qres_encoder *encoder;
    uint8_t bytes[64];

    for (unsigned i = 0; i < COLUMNS; i++) {
        columns[i].type = QRES_TYPE_I64;
    }
    if (qres_encoder_init(&encoder, &config, memory, sizeof memory) !=
        QRES_OK) {
        return 0;
    }
    qres_encoder_check(encoder);
    for (unsigned group = 0; group < 2; group++) {
        for (unsigned i = 0; i < COLUMNS * PIPED_ROWS; i++) {
            qres_encoder_cells(encoder, i % COLUMNS)[i / COLUMNS] =
                pipeline_cell(shapes[(i + group) % COLUMNS], QRES_TYPE_I64, 1,
                              i / COLUMNS);
        }
        if (qres_encoder_commit(encoder, PIPED_ROWS) != QRES_OK) {
            return 0;
        }
        while (qres_encoder_pull(encoder, bytes, sizeof bytes) != 0) {
        }
    }
    return qres_encoder_mended(encoder) == 0;
}
#endif

void conform_pipeline(struct conform *c) {
    conform_section(c, "pipeline");
    for (unsigned shape = 0; shape < PIPELINE_SHAPE_COUNT; shape++) {
        fold_pipeline_page(c, shape, PIPED_ROWS);
        fold_pipeline_page(c, shape, 16 + shape);
    }
#ifdef __linux__
    if (!encodes_related_table(QRES_LEVEL_STANDARD) ||
        !encodes_related_table(QRES_LEVEL_ARCHIVE)) {
        conform_u32(c, 0); /* only a failure changes the digest */
    }
#endif
}
