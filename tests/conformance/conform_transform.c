/*
 * conform_transform.c: transformed pages with every kind of step.
 *
 * Tests: conformance of module transform. Spec: spec/transforms.md.
 */
#include "conform.h"
#include "../support/drawn_steps.h"
#include "internal/encoder_borrow.h"
#include "internal/task_graph.h"
#include "internal/transform_search.h"
#include "qres/file.h"
#include "scratch.h"

#define COUNT          1024
#define PAGE_WORK_SIZE QRES_PAGE_WORK_SIZE_AT(COUNT, QRES_LEVEL_EDGE)

/* All in the shared memory, as the smallest board has little else. */
struct buffers {
    uint64_t work[(PAGE_WORK_SIZE + QRES_TRANSFORM_ENCODE_SIZE(COUNT)) / 8];
    int64_t cells[COUNT];
    int64_t operand[COUNT];
    int64_t back[COUNT];
    int16_t reference[COUNT];
    int16_t signal[COUNT];
    uint8_t page[QRES_PAGE_BOUND(COUNT, 8)];
};

_Static_assert(sizeof(struct buffers) <= SCRATCH_SIZE, "shared memory");
_Static_assert(QRES_PAGE_WORK_SIZE(COUNT) <= SCRATCH_SIZE, "sequence offset");

static void draw(struct buffers *b, unsigned shape) {
    for (size_t i = 0; i < COUNT; i++) {
        b->cells[i] = qres_int64(steps_cell(shape, 1, i));
        b->operand[i] = qres_int64(steps_operand(shape, 1, i));
        b->back[i] = 0;
        b->reference[i] = 0;
        b->signal[i] = 0;
    }
}

static void fold_result(struct conform *c, const struct buffers *b,
                        size_t size) {
    conform_bytes(c, b->page, size);
    conform_u32(c, qres_transform_steps(b->page, size));
    conform_u32(c, qres_transform_operands(b->page, size));
    conform_u32(c, qres_transform_level(b->page, size));
    for (size_t i = 0; i < COUNT; i++) {
        conform_i64(c, b->back[i]);
        conform_i32(c, b->signal[i]);
    }
}

static void fold_page(struct conform *c, struct buffers *b, unsigned shape,
                      uint8_t is_brief) {
    const struct qres_column column = {.type = steps_type(shape),
                                       .front.base =
                                           steps_base(steps_type(shape)),
                                       .reference_count = 1};
    const struct qres_page_links links = {{b->reference}, b->signal};
    struct qres_transform_input input = {
        .page = {&column, b->cells, COUNT, QRES_LEVEL_EDGE, links, 0, is_brief},
        .context = {{b->operand},
                    {QRES_TYPE_I64},
                    b->work,
                    b->work + PAGE_WORK_SIZE / 8},
        .plan = steps_plan(shape),
        .is_thorough = 1};
    const struct qres_page_output output = {&column, b->back, COUNT, 0, links};
    size_t size = 0;

    draw(b, shape);
    conform_i32(c,
                qres_transform_encode(&input, b->page, sizeof b->page, &size));
    conform_i32(c,
                qres_transform_decode(&output, &input.context, b->page, size));
    conform_u64(c, qres_transform_cost(&input.context));
    fold_result(c, b, size);
    if (is_brief) { /* again, with the search of the default level */
        input.is_thorough = 0;
        conform_i32(c, qres_transform_encode_with(
                           &input, qres_effort_from_level(QRES_LEVEL_ARCHIVE),
                           0, b->page, sizeof b->page, &size));
        conform_bytes(c, b->page, size);
    }
}

/* Adds a random walk to the cells, whose steps are the reference's signal. */
static void add_walk(struct buffers *b) {
    int64_t walk = 0;

    for (size_t i = 0; i < COUNT; i++) {
        b->reference[i] = (int16_t)((int32_t)(steps_hash(7, i) % 801) - 400);
        walk += b->reference[i];
        b->cells[i] += walk;
    }
}

/* Whether the cells are restored from only the signals that the page lists. */
static int restores_cells(struct buffers *b, uint8_t type, unsigned shape) {
    const struct qres_column column = {
        .type = type, .front.base = steps_base(type), .reference_count = 1};
    const struct qres_page_links links = {{b->reference}, b->signal};
    const struct qres_transform_input input = {
        .page = {&column, b->cells, COUNT, QRES_LEVEL_EDGE, links, 0, 0},
        .context = {{b->operand},
                    {QRES_TYPE_I64},
                    b->work,
                    b->work + PAGE_WORK_SIZE / 8},
        .plan = steps_plan(shape),
        .is_thorough = 1};
    const struct qres_page_output output = {&column, b->back, COUNT, 0, links};
    size_t size = 0;
    int is_same;

    if (qres_transform_encode(&input, b->page, sizeof b->page, &size) !=
        QRES_OK) {
        return 0;
    }
    if (qres_transform_signals(b->page, size) == 0) {
        for (size_t i = 0; i < COUNT; i++) {
            b->reference[i] = 99;
        }
    }
    is_same = qres_transform_decode(&output, &input.context, b->page, size) ==
              QRES_OK;
    for (size_t i = 0; i < COUNT; i++) {
        is_same &= b->back[i] == b->cells[i];
    }
    return is_same;
}

/* The digest changes only if a round trip fails. */
static void check_references(struct conform *c, struct buffers *b) {
    int is_restored;

    draw(b, QRES_TRANSFORM_KEY);
    add_walk(b);
    is_restored = restores_cells(b, QRES_TYPE_I64, QRES_TRANSFORM_KEY);
    draw(b, QRES_TRANSFORM_FORMULA);
    for (size_t i = 0; i < COUNT; i++) { /* the float32 1 + operand^2 / 2^27 */
        b->cells[i] = 0x3f800000 + b->operand[i] * b->operand[i] / 16;
    }
    is_restored &= restores_cells(b, QRES_TYPE_F32, QRES_TRANSFORM_FORMULA);
    if (!is_restored) {
        conform_u32(c, 0);
    }
}

static void fold_relations(struct conform *c, struct buffers *b,
                           unsigned shape) {
    struct qres_column columns[] = {{.type = QRES_TYPE_I64},
                                    {.type = QRES_TYPE_I64}};
    struct qres_transform_plan plans[2] = {{0}, {0}};
    const int64_t *cells[] = {b->operand, b->cells};
    const struct qres_transform_table table = {columns, plans, cells, 2,
                                               COUNT,   1,     0,     0};

    draw(b, shape);
    qres_transform_relate(&table, b->work);
    for (size_t i = 0; i < 2; i++) {
        conform_u32(c, columns[i].reference_count);
        conform_bytes(c, plans[i].keys, sizeof plans[i].keys);
        conform_bytes(c, plans[i].contexts, sizeof plans[i].contexts);
        conform_u32(c, plans[i].terms[0]);
        conform_u32(c, plans[i].terms[1]);
    }
}

/* QRES_SEQUENCE_WORK_SIZE exceeds the board; level 0 needs only page memory. */
static void fold_sequence(struct conform *c, struct buffers *b) {
    struct qres_writer out;

    draw(b, QRES_TRANSFORM_RUNS);
    qres_writer_init(&out, b->page, sizeof b->page);
    conform_i32(c, qres_sequence_encode(b->cells, COUNT, QRES_LEVEL_FAST,
                                        b->work, &out));
    conform_i32(c, qres_sequence_decode(b->page, out.position, b->work, b->back,
                                        COUNT));
    fold_result(c, b, out.position);
}

/* Whether a table's pages pass the encoder's check and halve its size. */
static int encodes_table(unsigned shape) {
    enum { ROWS = COUNT / 2 };
    const struct qres_column columns[] = {{.type = QRES_TYPE_I64},
                                          {.type = QRES_TYPE_I64}};
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = 2,
                                               .rows = ROWS,
                                               .level = QRES_LEVEL_EDGE,
                                               .transforms =
                                                   QRES_TRANSFORMS_THOROUGH};
    int64_t *cells = (void *)conform_scratch;
    struct qres_encoder *encoder;
    uint8_t bytes[64];
    size_t size = 0;

    if (qres_encoder_init(&encoder, &config, cells + ROWS,
                          SCRATCH_SIZE - ROWS * sizeof *cells) != QRES_OK) {
        return 0;
    }
    qres_encoder_check(encoder);
    qres_encoder_schedule(encoder, NULL);
    for (size_t i = 0; i < ROWS; i++) {
        cells[i] = qres_int64(steps_cell(shape, 1, i));
        qres_encoder_cells(encoder, 1)[i] =
            qres_int64(steps_operand(shape, 1, i));
    }
    qres_encoder_borrow(encoder, 0, cells, ROWS);
    qres_encoder_mark_text(encoder, 1, 1);
    if (qres_encoder_commit(encoder, ROWS) != QRES_OK) {
        return 0;
    }
    while (qres_encoder_waits(encoder)) {
        size += qres_encoder_pull(encoder, bytes, sizeof bytes);
    }
    return qres_encoder_mended(encoder) == 0 && size != 0 &&
           size < ROWS * sizeof(int64_t);
}

void conform_transform(struct conform *c) {
    struct buffers *b = (void *)conform_scratch;

    conform_section(c, "transform");
    /* test_transform.c checks that these pages have every kind of step. */
    for (unsigned shape = 0; shape < STEPS_SHAPE_COUNT; shape++) {
        fold_page(c, b, shape, 0);
        fold_page(c, b, shape, 1);
    }
    fold_relations(c, b, QRES_TRANSFORM_KEY);
    fold_relations(c, b, QRES_TRANSFORM_FORMULA);
    fold_sequence(c, b);
    check_references(c, b);
    if (!encodes_table(QRES_TRANSFORM_FORMULA)) {
        conform_u32(c, 0);
    }
}
