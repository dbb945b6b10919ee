/*
 * page_curve.c: floats of a smooth curve, in lanes.
 *
 * Room: codec. Spec: spec/format.md 5.14, "Curves". page_lanes.c reads them.
 */
#include "page.h"

#include "qres/lanes.h"

#include <string.h>

int qres_page_may_be_curve(const struct page *page) {
    return page->map.base == QRES_BASE_ORDERED && !page->map.wide &&
           page->column->front.alphabet_count == 0 && page->segment_count == 0;
}

int qres_page_curve_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out) {
    struct qres_lanes_run run;
    struct qres_bit_writer bits;

    if (!qres_page_may_be_curve(page)) {
        return QRES_E_RANGE;
    }
    qres_writer_u8(out, (uint8_t)page->scale);
    if (out->error != QRES_OK) {
        return out->error;
    }
    memset(&run, 0, sizeof run);
    run.count = page->value_count;
    qres_bit_writer_init(&bits, out->data + out->position,
                         out->size - out->position);
    qres_page_marks_put(page, cells, &bits);
    out->error = (page->is_brief ? qres_lanes_encode_curve_brief
                                 : qres_lanes_encode_curve)(
        &run, page->values, page->direct, &bits);
    out->position += bits.position;
    return out->error;
}
