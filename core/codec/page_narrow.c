/*
 * page_narrow.c: from lanes to binary32, by integers of 32 bits.
 *
 * Room: codec. Spec: spec/format.md 4.3, 5.14.
 *
 * Most of what is read are floats of 32 bits whose integers have no more.
 * Eight of them fit a vector, and they need half the memory. Samples and cells
 * come this way, so that whoever checks a page by its cells has seen how others
 * read it.
 */
#include "page.h"

#include "qres/cells.h"
#include "qres/kernels.h"
#include "qres/lanes.h"

#include <string.h>

/* Without a kernel to divide, a list of all numbers in use is quicker. */
#ifndef NARROW_LIST_MAX /* tests say it */
#if defined(QRES_AVX2) || defined(QRES_NEON)
#define NARROW_LIST_MAX 0
#else
#define NARROW_LIST_MAX 16384
#endif
#endif

/* Floats of the integers from `least` on, in the memory of the lanes. */
struct list {
    const uint32_t *floats;
    uint32_t least;
};

int qres_page_may_be_narrow(const struct page *page) {
    const struct qres_front_map *map = &page->map;

    if (!NARROW_LEFT_OUT && page->side->omits_cells) {
        return page->segment_count == 0;
    }
    return !NARROW_LEFT_OUT && page->column->type == QRES_TYPE_F32 &&
           (map->base == QRES_BASE_DECIMAL || map->base == QRES_BASE_ORDERED) &&
           map->step <= INT32_MAX && page->segment_count == 0 &&
           !page->has_ulps;
}

static int is_rank(const struct page *page) {
    return page->column->front.alphabet_count != 0 && !page->is_plain;
}

/*
 * Whether integers may wait where their floats go: one behind the other and in
 * the order of bytes that samples have.
 */
static int is_in_place(const struct page *page) {
    const struct page_side_info *side = page->side;
    const uint32_t one = 1;
    uint8_t first;

    memcpy(&first, &one, 1);
    return first == 1 && side->samples != NULL && side->stride == 4 &&
           ((uintptr_t)side->samples & 3) == 0 &&
           page->value_count == page->count;
}

/* Whether 32 bits hold each integer times the step as well. */
static int is_step_narrow(const struct page *page, const int32_t *values) {
    int32_t most = (int32_t)(INT32_MAX / page->map.step);
    uint32_t far = 0;

    for (size_t i = 0; page->map.step != 1 && i < page->value_count; i++) {
        far |= (uint32_t)(values[i] > most) | (uint32_t)(values[i] < -most);
    }
    return far == 0;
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
    void *room =
        is_in_place(page) ? (void *)page->side->samples : (void *)page->packed;
    int32_t *values = room;
    uint32_t most = (uint32_t)page->alphabet.count - 1;
    uint32_t signs = 0;
    size_t ranks = is_rank(page) ? page->value_count : 0;

    part_accesses();
    if (NARROW_LEFT_OUT ||
        qres_lanes_take32(page->direct, page->value_count, values) != QRES_OK ||
        !is_step_narrow(page, values)) {
        return 0;
    }
    page->narrow = values;
    /* Of a rank below zero, or a difference that is. */
    for (size_t i = 0; i < ranks; i++) {
        signs |= (uint32_t)values[i] | (most - (uint32_t)values[i]);
    }
    page->narrow_fits = signs >> 31 == 0;
    return 1;
}

/* Floats to the rows from `row` on, as who reads the page wants them. */
static void put_rows(const struct page *page, const uint32_t *floats,
                     size_t row, size_t count, int64_t *cells) {
    size_t stride = page->side->stride;
    uint8_t *out = page->side->samples;

    if (out == NULL) {
        for (size_t i = 0; i < count; i++) {
            cells[row + i] = floats[i];
        }
        return;
    }
    out += row * stride;
    if (stride == 4) { /* for vectors */
        for (size_t i = 0; i < count; i++) {
            qres_store32(out + 4 * i, floats[i]);
        }
        return;
    }
    for (size_t i = 0; i < count; i++) {
        qres_store32(out + stride * i, floats[i]);
    }
}

/* Of an alphabet each value is mapped once; nobody asks for it again. */
static struct list list_ranks(struct page *page) {
    uint32_t *floats = page->direct;
    struct list list = {floats, 0};

    qres_cells_map(&page->map, page->alphabet.values, page->alphabet.count);
    for (size_t i = 0; i < page->alphabet.count; i++) {
        floats[i] = (uint32_t)page->alphabet.values[i];
    }
    return list;
}

/*
 * Lists the floats of all integers from the least to the most, if those are
 * fewer than half of the rows.
 */
static struct list list_floats(const struct page *page) {
    uint32_t *floats = page->direct;
    struct list list = {NULL, 0};
    int32_t least = INT32_MAX;
    int32_t most = INT32_MIN;
    uint32_t span;

    if (NARROW_LIST_MAX == 0 || page->map.base != QRES_BASE_DECIMAL) {
        return list;
    }
    for (size_t i = 0; i < page->value_count; i++) {
        least = page->narrow[i] < least ? page->narrow[i] : least;
        most = page->narrow[i] > most ? page->narrow[i] : most;
    }
    span = (uint32_t)most - (uint32_t)least;
    if (span > NARROW_LIST_MAX || span >= page->value_count / 2) {
        return list;
    }
    for (uint32_t i = 0; i <= span; i++) {
        floats[i] = (uint32_t)least + i;
    }
    qres_cells_map32(&page->map, floats, span + 1);
    list.floats = floats;
    list.least = (uint32_t)least;
    return list;
}

/* Integers of the model's sequence to floats, in their place. */
static void map_values(struct page *page, uint32_t *values) {
    struct list list = is_rank(page) ? list_ranks(page) : list_floats(page);

    if (list.floats == NULL) {
        qres_cells_map32(&page->map, values, page->value_count);
        return;
    }
    for (size_t i = 0; i < page->value_count; i++) {
        values[i] = list.floats[values[i] - list.least];
    }
}

void qres_page_narrow_put(struct page *page, int64_t *cells) {
    uint32_t *values = (uint32_t *)page->narrow;
    uint32_t missing = (uint32_t)(uint64_t)qres_front_missing(
        (enum qres_type)page->column->type, &page->column->front);

    if (NARROW_LEFT_OUT) {
        return;
    }
    map_values(page, values);
    if (is_in_place(page)) {
        part_accesses();
        return;
    }
    for (size_t row = 0; row < page->count; row++) {
        size_t end = qres_page_next_mark(page, row);

        put_rows(page, values, row, end - row, cells);
        values += end - row;
        row = end;
        if (row < page->count) {
            uint32_t cell = page->marks[row] == MARK_MISSING
                                ? missing
                                : (uint32_t)(uint64_t)cells[row];

            put_rows(page, &cell, row, 1, cells);
        }
    }
}
