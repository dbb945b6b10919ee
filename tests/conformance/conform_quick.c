/*
 * conform_quick.c: quick pages of every shape, by both sets of kernels.
 *
 * Tests: conformance of module quick. Spec: spec/quick.md.
 */
#include "conform.h"
#include "../support/drawn_quick.h"
#include "scratch.h"

#define COUNT 4500 /* a tile and a part of one */

struct quick_buffers {
    uint64_t work[QRES_QUICK_WORK_SIZE / 8];
    int64_t cells[COUNT];
    int64_t back[COUNT];
    uint8_t samples[8 * COUNT];
    uint8_t page[16 * COUNT];
};

_Static_assert(sizeof(struct quick_buffers) <= SCRATCH_SIZE, "shared memory");

static void fold_quick(struct conform *c, struct quick_buffers *b,
                       const struct qres_quick *page) {
    size_t width = qres_type_width((enum qres_type)page->type);
    struct qres_writer out;
    struct qres_reader in;
    size_t nulls = 0;

    qres_writer_init(&out, b->page, sizeof b->page);
    conform_i32(c, qres_quick_encode(page, b->cells, &out, &nulls));
    conform_u32(c, (uint32_t)nulls);
    conform_bytes(c, b->page, out.position);
    qres_reader_init(&in, b->page, out.position);
    conform_i32(c, qres_quick_decode(page, &in, b->back, NULL, 0));
    qres_reader_init(&in, b->page, out.position);
    conform_i32(c, !qres_quick_matches(page, &in, b->back));
    qres_reader_init(&in, b->page, out.position);
    conform_i32(c, qres_quick_decode(page, &in, NULL, b->samples, width));
    conform_bytes(c, b->samples, width * page->count);
}

void conform_quick(struct conform *c) {
    static const uint8_t types[] = {QRES_TYPE_I16, QRES_TYPE_I64, QRES_TYPE_F32,
                                    QRES_TYPE_F64};
    struct quick_buffers *b = (void *)conform_scratch;

    conform_section(c, "quick");
    for (unsigned i = 0; i < DRAWN_COUNT * 4; i++) {
        struct qres_quick page = {b->work, COUNT - i, types[i % 4], 0};

        quick_draw(i / 4, (enum qres_type)page.type, i / 4, b->cells,
                   page.count);
        fold_quick(c, b, &page);
        page.count = 300;
        page.is_scalar = 1;
        fold_quick(c, b, &page);
    }
}
