/*
 * page_ulps.c: how many floats a cell is off the decimal that was meant.
 *
 * Room: codec. Spec: spec/format.md 5.13, where such an offset is a nudge.
 *
 * A computed 0.1 + 0.2 is 0.30000000000000004, one unit in the last place (ulp)
 * above the float64 next to 0.3. The model sees the 3 of 0.3; this section
 * keeps the +1, so that the float comes back bit for bit.
 */
#include "page.h"

#include "qres/cells.h"

#define DECIMAL_BATCH 256

/* The coder's memory takes the place of segments, which decimals have not. */
static void begin_ulps(struct page *page, struct qres_nudge_coder *coder) {
    unsigned bits = qres_bit_length64(page->count);

    QRES_ASSERT(page->segment_count == 0);
    _Static_assert(sizeof(struct qres_segment) / QRES_SEGMENT_ROWS_MIN >=
                       2 * sizeof(struct qres_nudge_memory),
                   "2^bits <= 2 rows");
    qres_nudge_init(coder, (struct qres_nudge_memory *)(void *)page->segments,
                    bits < QRES_NUDGE_MEMORY_BITS ? bits
                                                  : QRES_NUDGE_MEMORY_BITS);
}

/* The decimals of a batch of the model's integers, from `first` on. */
static void find_decimals(const struct page *page, size_t first,
                          int64_t *decimals) {
    const int64_t *values = page->values + first;
    size_t left = page->value_count - first;
    size_t count = left < DECIMAL_BATCH ? left : DECIMAL_BATCH;
    int is_rank = page->column->front.alphabet_count != 0;

    for (size_t i = 0; i < count; i++) {
        decimals[i] = is_rank ? page->alphabet.values[values[i]] : values[i];
    }
    qres_cells_map(&page->map, decimals, count);
}

int qres_page_ulps_encode(struct page *page, const int64_t *cells,
                          struct qres_writer *out) {
    struct qres_nudge_coder coder;
    struct qres_range_encoder range;
    int64_t *decimals = (void *)&page->side->squares; /* free after a fit */
    size_t index = 0;

    _Static_assert(sizeof page->side->squares >=
                       DECIMAL_BATCH * sizeof *decimals,
                   "work size");
    if (!page->has_ulps) {
        return out->error;
    }
    begin_ulps(page, &coder);
    qres_page_section_begin(page, &range);
    for (size_t row = 0; row < page->count; row++) {
        if (page->marks[row] == MARK_NORMAL) {
            int64_t decimal;

            if (index % DECIMAL_BATCH == 0) {
                find_decimals(page, index, decimals);
            }
            decimal = decimals[index++ % DECIMAL_BATCH];
            qres_nudge_put(
                &coder, &range, (uint64_t)decimal,
                (int)qres_nudge_between(&page->map, decimal, cells[row]));
        }
    }
    return qres_page_section_end(&range, page, out);
}

int qres_page_ulps_decode(struct page *page, struct qres_reader *in) {
    int error = qres_page_section_open(page, in);

    page->has_ulps = 1;
    return error == QRES_OK && page->map.narrow ? QRES_E_DATA : error;
}

int qres_page_ulps_apply(struct page *page, int64_t *cells) {
    struct qres_nudge_coder coder;

    begin_ulps(page, &coder);
    for (size_t row = 0; row < page->count; row++) {
        size_t end = qres_page_next_mark(page, row);

        qres_nudge_restore(&coder, page->corrections, &page->map, cells + row,
                           cells + row, end - row);
        row = end;
    }
    return qres_range_decoder_is_done(page->corrections) ? QRES_OK
                                                         : QRES_E_DATA;
}
