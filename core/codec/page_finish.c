/*
 * page_finish.c: from the base integers of a page to cells and samples.
 *
 * Room: codec. Spec: spec/format.md 4.3.
 */
#include "page.h"

#include "qres/cells.h"

#include <string.h>

#define ROWS 1024 /* at a time: they stay near the processor */

void qres_page_values_aim(struct page *page, int64_t *cells) {
    if (page->value_count == page->count &&
        (page->column->front.alphabet_count == 0 || page->is_plain)) {
        page->values = cells; /* no need to move them */
    }
}

/* Ranks to the values of an alphabet; 0 if one has none. */
static int name_ranks(const struct qres_alphabet *alphabet,
                      const int64_t *ranks, size_t count, int64_t *cells) {
    const int64_t *values = alphabet->values;
    uint64_t end = alphabet->count;

    for (size_t i = 0; i < count; i++) {
        if ((uint64_t)ranks[i] >= end) {
            return 0;
        }
        cells[i] = values[ranks[i]];
    }
    return 1;
}

int qres_page_values_place(const struct page *page, int64_t *cells) {
    int is_rank = page->column->front.alphabet_count != 0 && !page->is_plain;
    const int64_t *values = page->values;

    if (!is_rank && page->value_count == page->count) {
        return QRES_OK;
    }
    for (size_t i = 0; i < page->count; i++) {
        size_t end = qres_page_next_mark(page, i);

        if (!is_rank) {
            memcpy(cells + i, values, (end - i) * sizeof *cells);
        } else if (!name_ranks(&page->alphabet, values, end - i, cells + i)) {
            return QRES_E_DATA;
        }
        values += end - i;
        i = end;
    }
    return QRES_OK;
}

/* Integers that a page of their type cannot mean lose their high bits. */
static void reduce(const struct page *page, int64_t *cells, size_t count) {
    unsigned spare = 64 - 8 * page->width;
    int is_signed = page->column->type <= QRES_TYPE_I64;

    if (spare == 0) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t high = (uint64_t)cells[i] << spare;

        cells[i] = is_signed ? qres_asr64(qres_int64(high), spare)
                             : qres_int64(high >> spare);
    }
}

void qres_page_samples_put(const struct page *page, const int64_t *cells,
                           size_t row, size_t end) {
    const struct page_side_info *side = page->side;

    if (side->samples != NULL) {
        qres_type_store((enum qres_type)page->column->type, cells + row,
                        end - row, side->samples + row * side->stride,
                        side->stride);
    }
}

/* `mark` is the first row from `row` on that is not normal; returns the next
 * one from `end` on. */
static size_t map_rows(const struct page *page, int64_t *cells, size_t row,
                       size_t end, size_t mark) {
    int64_t missing = qres_front_missing((enum qres_type)page->column->type,
                                         &page->column->front);

    for (; mark < end; mark = qres_page_next_mark(page, row)) {
        qres_cells_map(&page->map, cells + row, mark - row);
        if (page->marks[mark] == MARK_MISSING) {
            cells[mark] = missing;
        }
        row = mark + 1;
    }
    qres_cells_map(&page->map, cells + row, end - row);
    return mark;
}

void qres_page_finish(const struct page *page, int64_t *cells) {
    int is_native = page->map.base == QRES_BASE_NATIVE;
    int has_step = page->map.step != 1;
    size_t mark = qres_page_next_mark(page, 0);

    for (size_t row = 0; row < page->count; row += ROWS) {
        size_t left = page->count - row;
        size_t end = row + (left < ROWS ? left : ROWS);

        if (is_native && !has_step) {
            reduce(page, cells + row, end - row);
        }
        mark = map_rows(page, cells, row, end, mark);
        if (is_native && has_step) {
            reduce(page, cells + row, end - row);
        }
        if (!page->has_ulps) {
            qres_page_samples_put(page, cells, row, end);
        }
    }
}
