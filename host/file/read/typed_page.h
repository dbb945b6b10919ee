/*
 * typed_page.h: converts a column to the cells of a page and its side data.
 *
 * Module: file/read. Spec: spec/table.md 10.2.
 */
#ifndef QRES_HOST_TYPED_PAGE_H
#define QRES_HOST_TYPED_PAGE_H

#include <stdint.h>
#include <string.h>

#include "qres-files.h"
#include "table_batch.h"
#include "text_shape.h"

struct typed_storage;

/* Rows `first` to `first + count - 1` of one column. */
struct typed_slice {
    const struct qres_cells *cells;
    uint64_t first;
    uint32_t count;
};

/* Of a timestamp column; INT64_MIN for null. */
static inline int64_t typed_slice_time(const struct typed_slice *slice,
                                       uint32_t row) {
    const uint8_t *values = slice->cells->values;
    int64_t time = INT64_MIN;

    if (batch_is_present(slice->cells, slice->first + row)) {
        memcpy(&time, values + (slice->first + row) * sizeof time, sizeof time);
    }
    return time;
}

/* Memory that is reused from page to page. Zeroed at first. */
struct typed_page_work {
    struct qres_words words;
    ARRAY(struct qres_cell) strings;
    ARRAY(int64_t) numbers; /* of the words, in a shape */
    struct qres_buffer part;
    struct qres_text_forms forms;
};

/*
 * Lists the distinct strings in work->words, in order of appearance. `cells`
 * [slice->count] gets their indices, or INT64_MIN for null.
 */
int typed_page_index(struct typed_page_work *work,
                     const struct typed_slice *slice, int64_t *cells);
/*
 * Fills `cells` [slice->count] and appends what else the column needs to the
 * side data of its row group. Returns 0 or QRES_E_MEMORY.
 */
int typed_page_fill(struct typed_page_work *work, uint32_t column,
                    const struct typed_storage *storage,
                    const struct typed_slice *slice, int64_t *cells,
                    struct qres_buffer *side);
/*
 * The remainder that timestamps at regular intervals have in common. Without
 * it, the page encoder finds the interval as their common divisor.
 */
int64_t typed_page_phase(const struct typed_slice *slice);
void typed_page_free(struct typed_page_work *work);

#endif
