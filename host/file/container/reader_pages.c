/*
 * reader_pages.c: pages of a group, each with those it refers to.
 *
 * Module: file/container.
 */
#include "file_container_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_reader.h"
#include "native_only.h"

#define MARK_REFERRED 1 /* another page reads its signal */
#define MARK_KNOWN    2 /* its signal of this group is there */
#define MARK_OPERAND  4 /* its cells are kept for a transformed page */

int file_reader_group(struct file_reader *reader,
                      const struct file_chunk *chunk, struct file_group *group,
                      struct fault *fault) {
    int result = QRES_E_DATA;

    QRES_ASSERT(chunk->view.type == QRES_CHUNK_GROUP);
    if (!reader->has_schema) {
        return fault_at(
            fault, QRES_E_DATA, chunk->offset,
            "cannot read GROUP chunk: no valid SCHEMA chunk precedes it");
    }
    result = qres_group_unpack(&group->view, chunk->view.payload,
                               chunk->view.payload_size,
                               reader->schema.column_count);
    if (result == QRES_OK &&
        group->view.schema_version != reader->schema.version) {
        return fault_at(fault, QRES_E_DATA, chunk->offset,
                        "cannot read GROUP chunk: it requires schema version "
                        "%u, but the current version is %u",
                        (unsigned)group->view.schema_version,
                        (unsigned)reader->schema.version);
    }
    if (result == QRES_OK &&
        (size_t)group->view.row_count * reader->schema.column_count >
            QRES_CELLS_MAX) {
        result = QRES_E_LIMIT;
    }
    if (result != QRES_OK) {
        return fault_at(fault, result, chunk->offset,
                        "cannot read GROUP chunk: %s",
                        qres_result_text(result));
    }
    qres_reader_init(&group->sizes, group->view.sizes, group->view.sizes_size);
    group->next = group->view.pages;
    group->offset =
        chunk->offset + chunk->view.size - 4 - group->view.pages_size;
    group->start = group->offset;
    group->index = 0;
    return QRES_OK;
}

void file_group_page(struct file_group *group, struct file_page *page) {
    /* Once for each column. */
    QRES_ASSERT(group->index < group->view.column_count);
    page->bytes = group->next;
    page->size = (size_t)qres_reader_varint(&group->sizes);
    page->offset = group->offset;
    group->next += page->size;
    group->offset += page->size;
    group->index++;
}

void file_reader_drop_work(struct file_reader *reader) {
    free(reader->work);
    reader->work = NULL;
    reader->work_rows = 0;
}

/* Memory for pages of so many rows. */
static int make_work(struct file_reader *reader, uint32_t rows) {
    size_t size;

    if (reader->work_rows >= rows) {
        return QRES_OK;
    }
    file_reader_drop_work(reader);
    /* Row groups of text vary in length, and new memory costs page faults. */
    if (NATIVE_ONLY(rows > QRES_ROWS_MAX / 2)) {
        rows = QRES_ROWS_MAX;
    }
    size = QRES_PAGE_WORK_SIZE(rows) + QRES_TRANSFORM_DECODE_SIZE(rows);
    reader->work = malloc(size + KEY_ORDER_SIZE(rows));
    if (reader->work == NULL) {
        return QRES_E_MEMORY;
    }
    reader->order = key_order_at((uint8_t *)reader->work + size, rows);
    reader->work_rows = rows;
    return QRES_OK;
}

static void free_early(const struct file_reader *reader, int64_t *cells) {
    if (!NATIVE_ONLY(reader->lent != NULL)) {
        free(cells);
    }
}

void file_reader_drop_early(struct file_reader *reader) {
    for (uint32_t i = 0; reader->early != NULL && i < reader->early_count;
         i++) {
        free_early(reader, reader->early[i]);
    }
    free(reader->early);
    reader->early = NULL;
}

void file_reader_lend_cells(struct file_reader *reader, int64_t *cells,
                            size_t stride) {
    file_reader_drop_early(reader);
    reader->signals_start = 0;
    reader->lent = cells;
    reader->lent_stride = stride;
}

/* Marks what a page reads of its references, and returns those as bits. */
static unsigned mark_references(struct file_reader *reader, uint32_t column,
                                const struct file_page *page) {
    const struct qres_column *chosen = &reader->schema.columns[column];
    unsigned signals = qres_transform_signals(page->bytes, page->size);
    unsigned operands = qres_transform_operands(page->bytes, page->size);

    for (unsigned i = 0; i < chosen->reference_count; i++) {
        reader->marks[chosen->references[i]] |=
            (uint8_t)((signals >> i & 1) * MARK_REFERRED |
                      (operands >> i & 1) * MARK_OPERAND);
    }
    return signals | operands;
}

/* Foresees what the wanted pages read, so that no page is decoded twice. */
static void mark_wanted(struct file_reader *reader,
                        const struct file_group *group) {
    for (unsigned depth = 0; depth < QRES_DEPTH_MAX; depth++) {
        struct file_page page = {group->view.pages, 0, 0};
        struct qres_reader sizes;

        qres_reader_init(&sizes, group->view.sizes, group->view.sizes_size);
        for (uint32_t i = 0; i < reader->schema.column_count; i++) {
            page.bytes += page.size;
            page.size = (size_t)qres_reader_varint(&sizes);
            if (reader->schema.columns[i].reference_count != 0 &&
                (reader->wanted == NULL || reader->wanted[i] ||
                 reader->marks[i] != 0)) {
                (void)mark_references(reader, i, &page);
            }
        }
    }
}

/*
 * Forgets the signals of the group before, also where nothing refers in this
 * one: marks that stay would have pages write signals where there is no room.
 */
static int begin_signals(struct file_reader *reader,
                         const struct file_group *group) {
    uint32_t count = reader->schema.column_count;
    size_t size = (size_t)group->view.row_count * count;
    unsigned any = 0;

    if (reader->signals_start == group->start) {
        return QRES_OK;
    }
    free(reader->signals);
    free(reader->marks);
    reader->signals = NULL;
    reader->marks = NULL;
    reader->signals_start = group->start;
    reader->order.key = 0;
    file_reader_drop_early(reader);
    for (uint32_t i = 0; i < count; i++) {
        any |= reader->schema.columns[i].reference_count;
    }
    if (any == 0) {
        return QRES_OK;
    }
    reader->signals = malloc(size * sizeof *reader->signals);
    reader->marks = calloc(count, 1);
    reader->early = calloc(count, sizeof *reader->early);
    reader->early_count = count;
    if (reader->signals == NULL || reader->marks == NULL ||
        reader->early == NULL) {
        reader->signals_start = 0;
        return QRES_E_MEMORY;
    }
    mark_wanted(reader, group);
    return QRES_OK;
}

/* Cells that are there already, to where they are wanted. */
static void copy_cells(const struct file_reader *reader, uint32_t column,
                       const int64_t *from, size_t rows,
                       const struct file_target *target) {
    if (target->samples != NULL) {
        qres_type_store((enum qres_type)reader->schema.columns[column].type,
                        from, rows, target->samples, target->stride);
    } else if (target->cells != from) {
        memcpy(target->cells, from, rows * sizeof *from);
    }
}

/* One page whose references are known. */
static int decode(struct file_reader *reader, const struct file_group *group,
                  uint32_t column, const struct file_page *page,
                  const struct file_target *target) {
    const struct qres_column *chosen = &reader->schema.columns[column];
    size_t rows = group->view.row_count;
    struct qres_page_output output = {.column = chosen, .count = rows};
    struct qres_transform_context context = {.page_work = reader->work};
    int is_referred =
        reader->marks != NULL && (reader->marks[column] & MARK_REFERRED) != 0;
    int result;

    output.cells = target->cells;
    for (unsigned i = 0; i < chosen->reference_count; i++) {
        uint32_t other = chosen->references[i];

        output.links.references[i] = reader->signals + other * rows;
        context.cells[i] = reader->early[other];
        context.types[i] = reader->schema.columns[other].type;
    }
    if (is_referred) {
        output.links.signal = reader->signals + column * rows;
    }
    if (qres_transform_has_steps(page->bytes, page->size)) {
        context.work = (uint8_t *)reader->work + QRES_PAGE_WORK_SIZE(rows);
        result = qres_transform_decode_ordered(
            &output, &context, &reader->order, page->bytes, page->size);
        if (result == QRES_OK && target->samples != NULL) {
            copy_cells(reader, column, target->cells, rows, target);
        }
    } else if (NATIVE_ONLY(target->is_scratch)) {
        result = qres_page_decode_signal(&output, page->bytes, page->size,
                                         reader->work);
    } else {
        result = qres_page_decode_samples(&output, page->bytes, page->size,
                                          reader->work, target->samples,
                                          target->stride);
    }
    if (is_referred && result == QRES_OK) {
        reader->marks[column] |= MARK_KNOWN;
    }
    return result;
}

static int decode_early(struct file_reader *reader,
                        const struct file_group *group, uint32_t column);

/* Decodes what a page requires. The schema limits the depth of recursion. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by QRES_DEPTH_MAX */
static int decode_references(struct file_reader *reader,
                             const struct file_group *group, uint32_t column,
                             const struct file_page *page) {
    const struct qres_column *chosen = &reader->schema.columns[column];
    unsigned used = mark_references(reader, column, page);
    int result = QRES_OK;

    for (unsigned i = 0; result == QRES_OK && i < chosen->reference_count;
         i++) {
        if ((used >> i & 1) != 0) {
            result = decode_early(reader, group, chosen->references[i]);
        }
    }
    return result;
}

/* Provides a page's signal and its cells, as far as they are needed. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by QRES_DEPTH_MAX */
static int decode_early(struct file_reader *reader,
                        const struct file_group *group, uint32_t column) {
    unsigned marks = reader->marks[column];
    bool is_operand = (marks & MARK_OPERAND) != 0;
    struct file_target target = {0};
    struct file_page page;
    int result;

    QRES_ASSERT(reader->early != NULL); /* some column has references */
    if ((marks & (MARK_REFERRED | MARK_KNOWN)) != MARK_REFERRED &&
        (!is_operand || reader->early[column] != NULL)) {
        return QRES_OK;
    }
    page.bytes = qres_group_page(&group->view, column, &page.size);
    result = decode_references(reader, group, column, &page);
    if (result != QRES_OK) {
        return result;
    }
    target.is_scratch = NATIVE_ONLY(!is_operand && reader->wanted != NULL &&
                                    !reader->wanted[column]);
    target.cells = NATIVE_ONLY(reader->lent != NULL)
                       ? reader->lent + column * reader->lent_stride
                       : malloc(((size_t)group->view.row_count + 1) *
                                sizeof *target.cells);
    if (target.cells == NULL) {
        return QRES_E_MEMORY;
    }
    result = decode(reader, group, column, &page, &target);
    if (result == QRES_OK && !NATIVE_ONLY(target.is_scratch)) {
        free_early(reader, reader->early[column]);
        reader->early[column] = target.cells;
    } else {
        free_early(reader, target.cells);
    }
    return result;
}

static int decode_now(struct file_reader *reader,
                      const struct file_group *group, uint32_t column,
                      const struct file_page *page,
                      const struct file_target *target) {
    int result = make_work(reader, group->view.row_count);

    if (result == QRES_OK) {
        result = begin_signals(reader, group);
    }
    if (result == QRES_OK && reader->early != NULL &&
        (reader->marks[column] & MARK_OPERAND) != 0) {
        result = decode_early(reader, group, column);
    }
    if (result == QRES_OK && reader->early != NULL &&
        reader->early[column] != NULL) {
        copy_cells(reader, column, reader->early[column], group->view.row_count,
                   target);
        if ((reader->marks[column] & MARK_OPERAND) == 0) {
            free_early(reader, reader->early[column]);
            reader->early[column] = NULL;
        }
        return QRES_OK;
    }
    if (result == QRES_OK) {
        result = decode_references(reader, group, column, page);
    }
    return result == QRES_OK ? decode(reader, group, column, page, target)
                             : result;
}

int file_reader_decode(struct file_reader *reader,
                       const struct file_group *group, uint32_t column,
                       const struct file_page *page, int64_t *cells,
                       struct fault *fault) {
    struct file_target target = {0};

    QRES_ASSERT(column < reader->schema.column_count);
    target.cells = cells;
    return file_reader_samples(reader, group, column, page, &target, fault);
}

int file_reader_samples(struct file_reader *reader,
                        const struct file_group *group, uint32_t column,
                        const struct file_page *page,
                        const struct file_target *target, struct fault *fault) {
    char name[64] = "";
    const struct qres_column *chosen = &reader->schema.columns[column];
    const struct decoded_page *ahead =
        decode_ahead_find(&reader->ahead, page->offset);
    int result;

    if (reader->lacks_prior) {
        return file_reader_refuse(reader, fault);
    }
    if (ahead != NULL) {
        result = ahead->result;
        copy_cells(reader, column, ahead->cells, ahead->rows, target);
    } else {
        result = decode_now(reader, group, column, page, target);
    }
    if (result == QRES_E_MEMORY) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (result != QRES_OK) {
        size_t size = chosen->name_size < 40 ? chosen->name_size : 40;

        if (size != 0) {
            memcpy(name + 1, chosen->name, size);
            name[0] = ' ';
            name[size + 1] = '\0';
        }
        return fault_at(fault, result, page->offset,
                        "cannot decode a page of column %u%s: %s",
                        (unsigned)column, name, qres_result_text(result));
    }
    return QRES_OK;
}

/* Those whose references reach as far as `depth`, or all. */
static int read_columns(struct file_reader *reader, struct file_group group,
                        const unsigned *depth,
                        const struct file_samples *samples,
                        struct fault *fault) {
    const struct qres_schema *schema = &reader->schema;
    struct file_target target = {samples->cells, NULL, samples->row_size,
                                 false};
    size_t at = 0; /* in a row */
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < schema->column_count; i++) {
        enum qres_type type = (enum qres_type)schema->columns[i].type;
        size_t width = qres_type_width(type);
        struct file_page page;

        file_group_page(&group, &page);
        if (type == QRES_TYPE_BYTES) {
            return fault_at(fault, QRES_E_DATA, page.offset,
                            "column %u is not numeric", (unsigned)i);
        }
        target.samples = samples->bytes + at;
        if (samples->row_size == 0) {
            target.samples = samples->bytes + at * samples->array_rows +
                             width * samples->first_row;
            target.stride = width;
        }
        at += width;
        if (depth == NULL || qres_schema_depth(schema, i) == *depth) {
            result =
                file_reader_samples(reader, &group, i, &page, &target, fault);
        }
    }
    return result;
}

int file_reader_columns(struct file_reader *reader,
                        const struct file_group *group,
                        const struct file_samples *samples,
                        struct fault *fault) {
    int result = QRES_OK;

    if (reader->ahead.pages.count != 0) {
        return read_columns(reader, *group, NULL, samples, fault);
    }
    /* First what others refer to: it need not wait for its turn. */
    for (unsigned depth = 0; result == QRES_OK && depth <= QRES_DEPTH_MAX;
         depth++) {
        result = read_columns(reader, *group, &depth, samples, fault);
    }
    return result;
}
