/*
 * decode_ahead.c: pages that threads decode before they are asked for.
 *
 * Host room: file.
 */
#include "decode_ahead.h"

#include <stdlib.h>
#include <string.h>

int decode_ahead_is_full(const struct decode_ahead *ahead) {
    return ahead->count >= 2 * (size_t)ahead->crew.worker_count;
}

void decode_ahead_clear(struct decode_ahead *ahead) {
    ahead->count = 0;
    ahead->next = 0;
    ahead->cell_count = 0;
}

static int make_room(struct decode_ahead *ahead, size_t pages, size_t cells) {
    if (pages > ahead->room) {
        struct decoded_page *grown =
            realloc(ahead->pages, pages * sizeof *ahead->pages);

        if (grown == NULL) {
            return 0;
        }
        ahead->pages = grown;
        ahead->room = pages;
    }
    if (cells > ahead->cell_room) {
        int64_t *grown = realloc(ahead->cells, cells * sizeof *ahead->cells);
        int16_t *signals;

        if (grown == NULL) {
            return 0;
        }
        ahead->cells = grown;
        signals = realloc(ahead->signals, cells * sizeof *ahead->signals);
        if (signals == NULL) {
            return 0;
        }
        ahead->signals = signals;
        ahead->cell_room = cells;
    }
    return 1;
}

int decode_ahead_add(struct decode_ahead *ahead,
                     const struct qres_schema *schema,
                     const struct qres_group_view *group, uint64_t offset) {
    size_t cells = (size_t)group->row_count * group->column_count;
    size_t first = ahead->count;
    struct qres_reader sizes;

    if (!make_room(ahead, ahead->count + group->column_count,
                   ahead->cell_count + cells)) {
        return 0;
    }
    ahead->schema = schema;
    qres_reader_init(&sizes, group->sizes, group->sizes_size);
    for (uint32_t i = 0; i < group->column_count; i++) {
        struct decoded_page *page = &ahead->pages[ahead->count];

        page->offset = offset;
        page->size = (size_t)qres_reader_varint(&sizes);
        page->column = i;
        page->group = first;
        page->rows =
            schema->columns[i].type != QRES_TYPE_BYTES ? group->row_count : 0;
        page->result = QRES_OK;
        offset += page->size;
        ahead->cell_count += page->rows;
        ahead->count++;
    }
    return 1;
}

/* Task: one page. */
static void decode_page(void *context, uint32_t index, uint32_t worker) {
    struct decode_ahead *ahead = context;
    struct decoded_page *page = &ahead->pages[index];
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
            &ahead->pages[page->group + column->references[i]];

        page->result = page->result != QRES_OK ? page->result : other->result;
        output.links.references[i] = other->signal;
        operands.cells[i] = other->cells;
        operands.types[i] = ahead->schema->columns[other->column].type;
    }
    if (page->result == QRES_OK) {
        page->result =
            qres_transform_decode(&output, &operands, bytes, page->size);
    }
}

void decode_ahead_run(struct decode_ahead *ahead, const uint8_t *bytes,
                      uint64_t offset) {
    size_t cells = 0;
    uint32_t rows = 0;
    size_t size;

    for (size_t i = 0; i < ahead->count; i++) {
        ahead->pages[i].cells = ahead->cells + cells;
        ahead->pages[i].signal = ahead->signals + cells;
        cells += ahead->pages[i].rows;
        rows = ahead->pages[i].rows > rows ? ahead->pages[i].rows : rows;
    }
    size = (QRES_PAGE_WORK_SIZE(rows) + QRES_TRANSFORM_DECODE_SIZE(rows) + 63) &
           ~(size_t)63;
    if (size > ahead->work_size) {
        free(ahead->work);
        ahead->work = malloc(size * ahead->crew.worker_count);
        ahead->work_size = ahead->work != NULL ? size : 0;
    }
    if (ahead->work == NULL || ahead->count < 2) {
        decode_ahead_clear(ahead);
        return;
    }
    ahead->bytes = bytes;
    ahead->bytes_offset = offset;
    for (ahead->depth = 0; ahead->depth <= QRES_DEPTH_MAX; ahead->depth++) {
        ahead->crew.run(ahead->crew.host, decode_page, ahead,
                        (uint32_t)ahead->count);
    }
}

const struct decoded_page *decode_ahead_find(struct decode_ahead *ahead,
                                             uint64_t offset) {
    while (ahead->next < ahead->count &&
           (ahead->pages[ahead->next].offset < offset ||
            ahead->pages[ahead->next].rows == 0)) {
        ahead->next++;
    }
    return ahead->next < ahead->count &&
                   ahead->pages[ahead->next].offset == offset
               ? &ahead->pages[ahead->next]
               : NULL;
}

void decode_ahead_close(struct decode_ahead *ahead) {
    free(ahead->pages);
    free(ahead->cells);
    free(ahead->signals);
    free(ahead->work);
    memset(ahead, 0, sizeof *ahead);
}
