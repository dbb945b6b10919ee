/*
 * page_narrow.c: from lanes to floats, by integers of 32 bits.
 *
 * Module: codec. Spec: spec/format.md 4.3, 5.14.
 *
 * The integers of most float columns fit 32 bits, which halves their memory and
 * doubles their number in a vector. They are converted and stored in tiles that
 * stay in the first-level cache. Samples and cells both take this path, so
 * verifying a page by its cells exercises the code that reads it.
 */
#include "page.h"

#include "qres/cells.h"
#include "qres/lanes.h"
#include "qres/simd.h"

#include <string.h>

/* 0: the portable form, for tests. */
#ifndef NARROW_VECTORS
#define NARROW_VECTORS 1
#endif

#if NARROW_VECTORS && defined(QRES_SIMD)
#include "narrow_simd.h"
#define BY_KERNEL(call) (simd_is_available() ? (call) : 0)
#define NARROW_LIST_MAX 0
#else
#define BY_KERNEL(call) 0
/* Without a kernel to divide, a list of all numbers in use is quicker. */
#define NARROW_LIST_MAX 16384
#endif

#define TILE_COUNT 1024

/* Cells of the integers from `least` on. */
struct list {
    const int64_t *cells; /* NULL: there is no list */
    uint32_t least;
};

/* Where the rows go: to the samples, or else to the cells. */
struct row_output {
    const int64_t *escapes; /* [count] */
    int64_t missing;
    uint8_t *bytes;
    size_t stride;
    size_t size;  /* of a row: 4 or 8 */
    int is_array; /* of native, aligned integers */
    size_t row;   /* the next one */
    size_t mark;  /* the next row that is not normal */
};

int qres_page_may_be_narrow(const struct page *page) {
    return !NARROW_LEFT_OUT && page->segment_count == 0 &&
           (page->side->omits_cells || (page->map.base != QRES_BASE_NATIVE &&
                                        page->map.step <= INT32_MAX));
}

static int is_rank(const struct page *page) {
    return page->column->front.alphabet_count != 0 && !page->is_plain;
}

/* ULP offsets are applied to cells, which then become samples. */
static int has_samples(const struct page *page) {
    return page->side->samples != NULL && !page->has_ulps;
}

static int has_sample_array(const struct page *page) {
    const struct page_side_info *side = page->side;
    const uint32_t one = 1;
    uint8_t first;

    memcpy(&first, &one, 1);
    return first == 1 && has_samples(page) && side->stride == page->width &&
           ((uintptr_t)side->samples & (page->width - 1)) == 0;
}

/* The least and the greatest value. */
static void find_ends(const int32_t *values, size_t count, int32_t ends[2]) {
    ends[0] = INT32_MAX;
    ends[1] = INT32_MIN;
    for (size_t i = BY_KERNEL(wide_find_ends(values, count, ends)); i < count;
         i++) {
        ends[0] = values[i] < ends[0] ? values[i] : ends[0];
        ends[1] = values[i] > ends[1] ? values[i] : ends[1];
    }
}

/*
 * Callers may have declared their samples as floats, which compilers take for
 * other memory than integers: what was written to them stays on its side.
 */
static void part_accesses(void) {
#ifdef __GNUC__
    __asm__ volatile("" ::: "memory");
#endif
}

int qres_page_narrow_take(struct page *page) {
    int is_in_place = page->width == 4 && has_sample_array(page) &&
                      page->value_count == page->count;
    /* `packed` is twice as large as needed, which leaves room to align. */
    size_t skip = page->count >= 16 ? -(uintptr_t)page->packed & 63 : 0;
    void *room =
        is_in_place ? page->side->samples : (uint8_t *)page->packed + skip;
    int32_t *values = room;
    int32_t ends[2];

    part_accesses();
    if (NARROW_LEFT_OUT ||
        qres_lanes_take32(page->direct, page->value_count, values) != QRES_OK) {
        return 0;
    }
    page->narrow_fits = 1;
    if (is_rank(page)) {
        find_ends(values, page->value_count, ends);
        page->narrow_fits =
            ends[0] >= 0 && (size_t)ends[1] < page->alphabet.count;
    } else if (page->map.step != 1 && !page->map.wide) {
        /* 32 bits must hold each integer times the step as well. */
        int32_t most = (int32_t)(INT32_MAX / page->map.step);

        find_ends(values, page->value_count, ends);
        if (ends[0] < -most || ends[1] > most) {
            return 0;
        }
    }
    page->narrow = values;
    return 1;
}

/* ---- conversion ---------------------------------------------------------- */

/*
 * Converts the alphabet, which is not needed again; or else all integers from
 * the least to the greatest, if those are fewer than half of the rows.
 */
static struct list list_cells(struct page *page) {
    /* NOLINTNEXTLINE(clang-analyzer-deadcode.DeadStores): in some builds */
    int64_t *cells = page->direct;
    int32_t ends[2];
    uint32_t span;

    if (is_rank(page)) {
        qres_cells_map(&page->map, page->alphabet.values, page->alphabet.count);
        return (struct list){page->alphabet.values, 0};
    }
    if (NARROW_LIST_MAX == 0 || page->map.base != QRES_BASE_DECIMAL) {
        return (struct list){NULL, 0};
    }
    find_ends(page->narrow, page->value_count, ends);
    span = (uint32_t)ends[1] - (uint32_t)ends[0];
    if (span > NARROW_LIST_MAX || span >= page->value_count / 2) {
        return (struct list){NULL, 0};
    }
    for (uint32_t i = 0; i <= span; i++) {
        cells[i] = (int64_t)ends[0] + i;
    }
    qres_cells_map(&page->map, cells, span + 1);
    return (struct list){cells, (uint32_t)ends[0]};
}

static void convert_in_place(const struct qres_front_map *map, struct list list,
                             uint32_t *values, size_t count) {
    struct qres_front_map single = *map;

    if (list.cells == NULL) {
        single.narrow = 0;
        qres_cells_map32(&single, values, count);
        return;
    }
#pragma GCC unroll 8
    for (size_t i = 0; i < count; i++) {
        values[i] = (uint32_t)(uint64_t)list.cells[values[i] - list.least];
    }
}

static void extend(const uint32_t *values, size_t count, uint64_t mask,
                   int64_t *cells) {
    for (size_t i = BY_KERNEL(wide_extend(values, count, mask, cells));
         i < count; i++) {
        cells[i] = qres_int64((uint64_t)qres_int32(values[i]) & mask);
    }
}

static void convert_to_cells(const struct qres_front_map *map, struct list list,
                             uint32_t *values, size_t count, int64_t *cells) {
    if (list.cells != NULL) {
#pragma GCC unroll 8
        for (size_t i = 0; i < count; i++) {
            cells[i] = list.cells[values[i] - list.least];
        }
    } else if (map->wide) {
        extend(values, count, UINT64_MAX, cells);
        qres_cells_map(map, cells, count);
    } else if (map->narrow) {
        convert_in_place(map, list, values, count);
        for (size_t i = BY_KERNEL(wide_promote(values, count, cells));
             i < count; i++) {
            cells[i] = qres_int64(qres_float32_widen(values[i]));
        }
    } else {
        convert_in_place(map, list, values, count);
        extend(values, count, UINT32_MAX, cells);
    }
}

/* ---- rows ---------------------------------------------------------------- */

/* `from` is an array of integers of out->size bytes. */
static inline void put_rows(struct row_output *out, const void *from,
                            size_t count) {
    size_t stride = out->stride;
    uint8_t *to = out->bytes + out->row * stride;

    if (out->is_array) {
        if (to != from) {
            memcpy(to, from, count * out->size);
        }
    } else if (out->size == 4) {
        for (size_t i = 0; i < count; i++) {
            qres_store32(to + i * stride, ((const uint32_t *)from)[i]);
        }
    } else {
        for (size_t i = 0; i < count; i++) {
            qres_store64(to + i * stride, ((const uint64_t *)from)[i]);
        }
    }
    out->row += count;
}

/* Writes the missing and escaped rows up to the next normal one. */
static void put_marked(const struct page *page, struct row_output *out) {
    size_t row = out->row;

    for (; row < page->count && page->marks[row] != MARK_NORMAL; row++) {
        uint8_t *to = out->bytes + row * out->stride;
        int64_t cell =
            page->marks[row] == MARK_MISSING ? out->missing : out->escapes[row];

        if (out->size == 4) {
            qres_store32(to, (uint32_t)(uint64_t)cell);
        } else if (out->is_array) {
            memcpy(to, &cell, sizeof cell);
        } else {
            qres_store64(to, (uint64_t)cell);
        }
    }
    out->row = row;
    out->mark = qres_page_next_mark(page, row);
}

static void put_tile(const struct page *page, struct list list,
                     uint32_t *values, size_t count, struct row_output *out) {
    void *tile = values;

    if (out->size == 4) {
        convert_in_place(&page->map, list, values, count);
    } else {
        tile = out->is_array && count <= out->mark - out->row
                   ? out->bytes + out->row * out->size
                   : page->trial;
        convert_to_cells(&page->map, list, values, count, tile);
    }
    for (size_t done = 0; done < count;) {
        size_t run = out->mark - out->row;

        run = run < count - done ? run : count - done;
        put_rows(out, (uint8_t *)tile + done * out->size, run);
        done += run;
        if (out->row == out->mark) {
            put_marked(page, out);
        }
    }
}

void qres_page_narrow_put(struct page *page, int64_t *cells) {
    struct row_output out = {.escapes = cells,
                             .stride = sizeof *cells,
                             .size = sizeof *cells,
                             .is_array = 1};
    struct list list;

    if (NARROW_LEFT_OUT) {
        return;
    }
    out.bytes = (uint8_t *)cells;
    if (has_samples(page)) {
        out.bytes = page->side->samples;
        out.stride = page->side->stride;
        out.size = page->width;
        out.is_array = has_sample_array(page);
    }
    out.missing = qres_front_missing((enum qres_type)page->column->type,
                                     &page->column->front);
    out.mark = page->value_count == page->count ? page->count : 0;
    list = list_cells(page);
    for (size_t done = 0; done < page->value_count; done += TILE_COUNT) {
        size_t left = page->value_count - done;

        put_tile(page, list, (uint32_t *)page->narrow + done,
                 left < TILE_COUNT ? left : TILE_COUNT, &out);
    }
    part_accesses();
}
