/*
 * page_marks.c: which rows are missing or escaped, and the escapes.
 *
 * Room: codec. Spec: spec/format.md 5.2.
 *
 *     row     0    1    2        3     4
 *     cell    1.5  1.6  missing  pi    1.7      a column with one decimal place
 *     mark    -    -    missing  escape -
 *     model   15   16                  17
 *     as is                      pi
 *
 * The model never sees the gaps. Bits (level 0) have the lengths of runs, the
 * range coder one bit a row.
 */
#include "page.h"

#include <string.h>

/* ---- through bits: runs of equal marks -------------------------------- */

static void put_runs(const struct page *page, struct qres_bit_writer *out,
                     int missing) {
    unsigned last = 0;
    uint64_t run = 0;

    for (size_t i = 0; i < page->count; i++) {
        unsigned mark = page->marks[i];
        unsigned bit = missing ? mark == MARK_MISSING : mark != MARK_NORMAL;

        if (!missing && mark == MARK_MISSING) {
            continue;
        }
        if (bit != last) {
            qres_exponent_put(out, run);
            last = bit;
            run = 0;
        }
        run++;
        if (!NARROW_LEFT_OUT && mark == MARK_NORMAL) {
            size_t more = qres_page_next_mark(page, i) - i - 1;

            run += more;
            i += more;
        }
    }
    qres_exponent_put(out, run);
}

/* Marks a run of rows; those that are missing stay so and do not count. */
static size_t set_run(struct page *page, size_t row, size_t run,
                      enum mark set) {
    for (; run != 0; row++) {
        if (page->marks[row] != MARK_MISSING) {
            page->marks[row] = (uint8_t)set;
            run--;
        }
    }
    return row;
}

/*
 * Sets mark `set` on every second run of the rows that are still normal, and
 * subtracts those runs from `normal`, their number.
 */
static int get_runs(struct page *page, struct qres_bit_reader *in,
                    enum mark set, size_t *normal) {
    int has_missing = *normal != page->count;
    size_t left = *normal;
    size_t row = 0;

    for (unsigned bit = 0;; bit ^= 1) {
        uint64_t run = qres_exponent_get(in);
        enum mark mark = bit ? set : MARK_NORMAL;

        if (run > left || (run == 0 && bit + row != 0)) {
            return QRES_E_DATA;
        }
        if (has_missing) {
            row = set_run(page, row, (size_t)run, mark);
        } else {
            if (bit) {
                memset(page->marks + row, (int)mark, (size_t)run);
            }
            row += (size_t)run;
        }
        *normal -= bit ? (size_t)run : 0;
        left -= (size_t)run;
        if (left == 0) {
            return in->error;
        }
    }
}

/* The low bytes of a cell, which may be negative. */
static uint64_t narrow(const struct page *page, int64_t cell) {
    QRES_ASSERT(page->width >= 1 && page->width <= 8);
    return (uint64_t)cell & (UINT64_MAX >> (64 - 8 * page->width));
}

void qres_page_marks_put(const struct page *page, const int64_t *cells,
                         struct qres_bit_writer *out) {
    if (page->missing != 0) {
        put_runs(page, out, 1);
    }
    if (page->escapes == 0) {
        return;
    }
    put_runs(page, out, 0);
    for (size_t i = 0; i < page->count; i++) {
        if (page->marks[i] == MARK_ESCAPE) {
            qres_bit_writer_put64(out, narrow(page, cells[i]), 8 * page->width);
        }
    }
}

/* The low `width` bytes of a cell to the cell. */
static int64_t widen(const struct page *page, uint64_t bits) {
    int64_t cell;
    uint8_t bytes[8];

    if (page->column->type > QRES_TYPE_I64) {
        return qres_int64(bits); /* it has no sign to extend */
    }
    qres_store64(bytes, bits);
    qres_type_load((enum qres_type)page->column->type, bytes, page->width, 1,
                   &cell);
    return cell;
}

int qres_page_marks_get(struct page *page, int64_t *cells, unsigned flags,
                        struct qres_bit_reader *in) {
    int error = QRES_OK;

    page->value_count = page->count;
    if (flags & PAGE_HAS_MISSING) {
        error = get_runs(page, in, MARK_MISSING, &page->value_count);
    }
    if ((flags & PAGE_HAS_ESCAPES) == 0) {
        return error;
    }
    if (error == QRES_OK) {
        error = get_runs(page, in, MARK_ESCAPE, &page->value_count);
    }
    for (size_t i = qres_page_next_mark(page, 0);
         error == QRES_OK && i < page->count;
         i = qres_page_next_mark(page, i + 1)) {
        if (page->marks[i] == MARK_ESCAPE) {
            cells[i] = widen(page, qres_bit_reader_get64(in, 8 * page->width));
            error = in->error;
        }
    }
    return error;
}

/* ---- through the range coder: adaptive bits --------------------------- */

struct mark_coder {
    struct qres_bit_model models[4]; /* by the last two bits */
    unsigned history;
};

static void mark_coder_init(struct mark_coder *coder) {
    for (unsigned i = 0; i < 4; i++) {
        qres_bit_model_init(&coder->models[i]);
    }
    coder->history = 0;
}

static void encode_marks(const struct page *page,
                         struct qres_range_encoder *out, int missing) {
    struct mark_coder coder;

    mark_coder_init(&coder);
    for (size_t i = 0; i < page->count; i++) {
        unsigned mark = page->marks[i];
        unsigned bit = missing ? mark == MARK_MISSING : mark != MARK_NORMAL;

        if (missing || mark != MARK_MISSING) {
            qres_range_put(out, &coder.models[coder.history], bit);
            coder.history = (coder.history << 1 | bit) & 3;
        }
    }
}

static void decode_marks(struct page *page, struct qres_range_decoder *in,
                         enum mark set) {
    struct mark_coder coder;

    mark_coder_init(&coder);
    for (size_t i = 0; i < page->count; i++) {
        if (page->marks[i] != MARK_MISSING) {
            unsigned bit = qres_range_get(in, &coder.models[coder.history]);

            coder.history = (coder.history << 1 | bit) & 3;
            if (bit) {
                page->marks[i] = (uint8_t)set;
            }
        }
    }
}

void qres_page_marks_encode(const struct page *page, const int64_t *cells,
                            struct qres_range_encoder *out) {
    if (page->missing != 0) {
        encode_marks(page, out, 1);
    }
    if (page->escapes == 0) {
        return;
    }
    encode_marks(page, out, 0);
    for (size_t i = 0; i < page->count; i++) {
        if (page->marks[i] == MARK_ESCAPE) {
            qres_range_put_bits(out, narrow(page, cells[i]), 8 * page->width);
        }
    }
}

void qres_page_marks_decode(struct page *page, int64_t *cells, unsigned flags,
                            struct qres_range_decoder *in) {
    if (flags & PAGE_HAS_MISSING) {
        decode_marks(page, in, MARK_MISSING);
    }
    if ((flags & PAGE_HAS_ESCAPES) == 0) {
        return;
    }
    decode_marks(page, in, MARK_ESCAPE);
    for (size_t i = 0; i < page->count; i++) {
        if (page->marks[i] == MARK_ESCAPE) {
            cells[i] = widen(page, qres_range_get_bits(in, 8 * page->width));
        }
    }
}
