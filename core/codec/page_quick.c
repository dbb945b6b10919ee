/*
 * page_quick.c: pages of method QUICK, which ignore the column's front end.
 *
 * Module: codec. Spec: spec/quick.md.
 */
#include "page.h"

#include "qres/quick.h"

_Static_assert(QRES_QUICK_WORK_SIZE <= QRES_PAGE_FORM_SIZE(QRES_LEVEL_EDGE),
               "the working memory of level 1 decodes quick pages");

int qres_page_quick_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out, uint8_t *method) {
    const struct qres_front *front = &page->column->front;
    struct qres_quick quick = {page->direct, page->count, page->column->type,
                               0};
    int error;

    *method = QRES_METHOD_QUICK;
    qres_writer_u8(out, QRES_METHOD_QUICK);
    error = qres_quick_encode(&quick, cells, out, &page->missing);
    if (front->has_missing) {
        page->missing = 0;
        for (size_t i = 0; i < page->count; i++) {
            page->missing += cells[i] == front->missing;
        }
    }
    return out->position > page->count * page->width ? QRES_E_SPACE : error;
}

int qres_page_quick_decode(const struct page *page, struct qres_reader *in,
                           int64_t *cells) {
    struct qres_quick quick = {page->direct, page->count, page->column->type,
                               0};

    if (page->level_end <= QRES_LEVEL_EDGE) {
        return QRES_E_LIMIT;
    }
    return qres_quick_decode(&quick, in, cells, page->side->samples,
                             page->side->stride);
}
