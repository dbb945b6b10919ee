/*
 * conform_brief.c: the conversion of cells and the pages of a brief search.
 *
 * Tests: conformance of modules front and codec. Spec: spec/format.md 4.3, 5.
 */
#include "conform.h"
#include "scratch.h"

#include "qres/cells.h"
#include "qres/codec.h"

#define BRIEF_COUNT 1000

struct brief_buffers {
    uint64_t work[QRES_PAGE_WORK_SIZE(BRIEF_COUNT) / 8 + 1];
    int64_t cells[BRIEF_COUNT];
    int64_t integers[BRIEF_COUNT];
    uint8_t nearness[BRIEF_COUNT];
    uint8_t page[QRES_PAGE_BOUND(BRIEF_COUNT, 8)];
};

_Static_assert(sizeof(struct brief_buffers) <= SCRATCH_SIZE, "shared memory");

/* A random walk from `walk`, with a few neighbouring and wild cells. */
static void fold_brief_page(struct conform *c, uint8_t type,
                            struct qres_front front, int64_t walk) {
    struct brief_buffers *b = (void *)conform_scratch;
    const struct qres_column column = {.type = type, .front = front};
    const struct qres_page_input input = {.column = &column,
                                          .cells = b->cells,
                                          .count = BRIEF_COUNT,
                                          .level = QRES_LEVEL_ARCHIVE,
                                          .is_brief = 1};
    struct qres_page_summary summary = {0};
    struct qres_front_map map;

    conform_i32(c, qres_front_map_init(&map, (enum qres_type)type, &front));
    for (size_t i = 0; i < BRIEF_COUNT; i++) {
        uint64_t cell =
            i % 199 == 7
                ? conform_wild(c)
                : (uint64_t)qres_front_map_backward(&map, walk) + (i % 61 == 0);

        b->cells[i] = qres_int64(type == QRES_TYPE_F32 ? (uint32_t)cell : cell);
        walk += (int64_t)(conform_random(c) % 41) - 20;
    }
    conform_u64(c, qres_cells_forward(&map, b->cells[1], b->cells, BRIEF_COUNT,
                                      b->integers, b->nearness));
    conform_bytes(c, b->nearness, BRIEF_COUNT);
    conform_i32(c, qres_page_encode(&input, b->work, b->page, sizeof b->page,
                                    &summary));
    conform_bytes(c, b->page, summary.size);
}

void conform_brief(struct conform *c) {
    struct qres_front decimal = {.base = QRES_BASE_DECIMAL, .places = 2};
    struct qres_front ordered = {.base = QRES_BASE_ORDERED};
    struct qres_front digits = {.base = QRES_BASE_DIGITS, .digits = 3};

    conform_section(c, "brief");
    fold_brief_page(c, QRES_TYPE_I64, (struct qres_front){.step = 6}, 0);
    fold_brief_page(c, QRES_TYPE_F32, decimal, 0);
    fold_brief_page(c, QRES_TYPE_F32, decimal, 1 << 25);
    fold_brief_page(c, QRES_TYPE_F32, ordered, -0x40000000);
    fold_brief_page(c, QRES_TYPE_F64, digits, -25 * 900);
    decimal.step = 5;
    fold_brief_page(c, QRES_TYPE_F64, decimal, 0);
    decimal.narrow = 1;
    ordered.narrow = 1;
    fold_brief_page(c, QRES_TYPE_F64, decimal, 0);
    fold_brief_page(c, QRES_TYPE_F64, ordered, 0x40000000);
}
