/*
 * decode_ahead.c: pages that threads decode before they are asked for.
 *
 * Module: file/container.
 */
#include "file_reader.h"

#include <stdlib.h>
#include <string.h>

/* Per cell, in the unit of qres_transform_leaf_cost. */
#define COPY_COST         3  /* of passing a cell through the buffer */
#define FIRST_COPY_COST   16 /* the same, if the buffer serves only once */
#define FAST_STEPS_COST   12
#define SLOW_STEPS_COST   128
#define SMALL_TABLE_CELLS ((size_t)1 << 20)

int decode_ahead_is_full(const struct decode_ahead *ahead) {
    return ahead->pages.count >= 2 * (size_t)ahead->crew.worker_count;
}

void decode_ahead_clear(struct decode_ahead *ahead) {
    ahead->pages.count = 0;
    ahead->next = 0;
}

int decode_ahead_add(struct decode_ahead *ahead,
                     const struct qres_schema *schema,
                     const struct qres_group_view *group, uint64_t offset) {
    size_t first = ahead->pages.count;
    struct qres_reader sizes;

    if (ARRAY_RESERVE(&ahead->pages, group->column_count) != QRES_OK) {
        return 0;
    }
    ahead->schema = schema;
    qres_reader_init(&sizes, group->sizes, group->sizes_size);
    for (uint32_t i = 0; i < group->column_count; i++) {
        struct decoded_page *page = &ahead->pages.items[ahead->pages.count];

        page->offset = offset;
        page->size = (size_t)qres_reader_varint(&sizes);
        page->column = i;
        page->group = first;
        page->rows =
            schema->columns[i].type != QRES_TYPE_BYTES ? group->row_count : 0;
        page->result = QRES_OK;
        offset += page->size;
        ahead->pages.count++;
    }
    return 1;
}

/* Task: one page. */
static void decode_page(void *context, uint32_t index, uint32_t worker) {
    struct decode_ahead *ahead = context;
    struct decoded_page *page = &ahead->pages.items[index];
    const uint8_t *bytes = ahead->bytes + (page->offset - ahead->bytes_offset);

    const struct qres_column *column = &ahead->schema->columns[page->column];
    struct qres_page_output output = {.column = column,
                                      .cells = page->cells,
                                      .count = page->rows,
                                      .links.signal = page->signal};
    uint8_t *work = ahead->work + worker * ahead->work_size;
    struct qres_transform_context operands = {
        .page_work = work, .work = work + QRES_PAGE_WORK_SIZE(page->rows)};

    if (page->rows == 0 ||
        qres_schema_depth(ahead->schema, page->column) != ahead->depth) {
        return;
    }
    for (unsigned i = 0; i < column->reference_count; i++) {
        const struct decoded_page *other =
            &ahead->pages.items[page->group + column->references[i]];

        page->result = page->result != QRES_OK ? page->result : other->result;
        output.links.references[i] = other->signal;
        operands.cells[i] = other->cells;
        operands.types[i] = ahead->schema->columns[other->column].type;
    }
    if (ahead->workers[worker].group != page->group) {
        ahead->workers[worker].group = page->group;
        ahead->workers[worker].order.key = 0;
    }
    if (page->result == QRES_OK) {
        page->result = qres_transform_decode_ordered(
            &output, &operands, &ahead->workers[worker].order, bytes,
            page->size);
    }
}

static uint64_t estimate_page_cost(const struct decoded_page *page,
                                   const uint8_t *bytes) {
    unsigned level;
    bool is_fast;

    if (page->size == 0 || page->rows == 0) {
        return 0;
    }
    if (!qres_transform_has_steps(bytes, page->size)) {
        return qres_transform_leaf_cost(bytes, page->rows, 0);
    }
    /* Only these levels write leaves that decode slowly. */
    level = qres_transform_level(bytes, page->size);
    is_fast = level != QRES_LEVEL_EDGE && level != QRES_LEVEL_BEST;
    return (uint64_t)page->rows * (is_fast ? FAST_STEPS_COST : SLOW_STEPS_COST);
}

/* Whether threads save more time than the copy of the cells takes. */
static bool is_worth_decoding_ahead(const struct decode_ahead *ahead,
                                    size_t cells, const uint8_t *bytes,
                                    uint64_t offset) {
    const struct decoded_page *pages = ahead->pages.items;
    const struct decoded_page *last = &pages[ahead->pages.count - 1];
    bool is_small_table =
        last->rows == 0 && last->group == 0 && cells < SMALL_TABLE_CELLS;
    uint64_t cost = 0;

    for (size_t i = 0; i < ahead->pages.count; i++) {
        cost +=
            estimate_page_cost(&pages[i], bytes + (pages[i].offset - offset));
    }
    return cost >
           (uint64_t)cells * (is_small_table ? FIRST_COPY_COST : COPY_COST);
}

void decode_ahead_run(struct decode_ahead *ahead, const uint8_t *bytes,
                      uint64_t offset) {
    size_t cells = 0;
    uint32_t rows = 0;
    size_t size;

    for (size_t i = 0; i < ahead->pages.count; i++) {
        cells += ahead->pages.items[i].rows;
    }
    if (ahead->pages.count < 2 ||
        !is_worth_decoding_ahead(ahead, cells, bytes, offset) ||
        ARRAY_RESIZE(&ahead->cells, cells) != QRES_OK ||
        ARRAY_RESIZE(&ahead->signals, cells) != QRES_OK) {
        decode_ahead_clear(ahead);
        return;
    }
    cells = 0;
    for (size_t i = 0; i < ahead->pages.count; i++) {
        ahead->pages.items[i].cells = ahead->cells.items + cells;
        ahead->pages.items[i].signal = ahead->signals.items + cells;
        cells += ahead->pages.items[i].rows;
        rows = ahead->pages.items[i].rows > rows ? ahead->pages.items[i].rows
                                                 : rows;
    }
    size = (QRES_PAGE_WORK_SIZE(rows) + QRES_TRANSFORM_DECODE_SIZE(rows) +
            KEY_ORDER_SIZE(rows) + 63) &
           ~(size_t)63;
    if (size > ahead->work_size) {
        free(ahead->work);
        ahead->work = malloc(size * ahead->crew.worker_count);
        ahead->work_size = ahead->work != NULL ? size : 0;
    }
    if (ahead->work == NULL) {
        decode_ahead_clear(ahead);
        return;
    }
    for (uint32_t i = 0; i < ahead->crew.worker_count; i++) {
        ahead->workers[i].order = key_order_at(
            ahead->work + (i + 1) * ahead->work_size - KEY_ORDER_SIZE(rows),
            rows);
    }
    ahead->bytes = bytes;
    ahead->bytes_offset = offset;
    for (ahead->depth = 0; ahead->depth <= QRES_DEPTH_MAX; ahead->depth++) {
        ahead->crew.run(ahead->crew.host, decode_page, ahead,
                        (uint32_t)ahead->pages.count);
    }
}

const struct decoded_page *decode_ahead_find(struct decode_ahead *ahead,
                                             uint64_t offset) {
    while (ahead->next < ahead->pages.count &&
           (ahead->pages.items[ahead->next].offset < offset ||
            ahead->pages.items[ahead->next].rows == 0)) {
        ahead->next++;
    }
    return ahead->next < ahead->pages.count &&
                   ahead->pages.items[ahead->next].offset == offset
               ? &ahead->pages.items[ahead->next]
               : NULL;
}

void decode_ahead_close(struct decode_ahead *ahead) {
    ARRAY_FREE(&ahead->pages);
    ARRAY_FREE(&ahead->cells);
    ARRAY_FREE(&ahead->signals);
    free(ahead->work);
    memset(ahead, 0, sizeof *ahead);
}
