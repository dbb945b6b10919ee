/*
 * table_restorer.c: schema and groups of a .qres file to those of a table.
 *
 * Module: file/container. Spec: spec/table.md 6.
 */
#include "base_platform.h"
#include "fault.h"
#include "file_container_private.h"
#include "header_cache.h"
#include "native_only.h"
#include "source_format.h"
#include "table_restorer.h"

#include <stdlib.h>
#include <string.h>

#define HUGE_CELLS_MIN   ((size_t)3 << 19) /* bytes */
#define HUGE_CELLS_SLACK ((size_t)5 << 19)

static int read_dialect(struct table_restorer *table,
                        const struct file_reader *reader, struct fault *fault) {
    struct source_format source;
    int result = source_format_read(&reader->schema, &source, fault);

    if (result == QRES_OK && source.kind != SOURCE_CSV) {
        result = QRES_E_DATA;
    }
    if (result == QRES_OK) {
        result = input_dialect(reader->in, &table->dialect, source.detail,
                               source.detail_size);
    }
    if (result != QRES_OK) {
        return fault_at(fault, result, reader->schema_offset,
                        "corrupt SCHEMA chunk: invalid CSV dialect");
    }
    table->dialect.json_depth = source_json_depth(&source);
    table->dialect.rewrite_kind = (uint8_t)source_rewrite_kind(&source);
    if (qres_table_group_open(&table->group, table->dialect.columns) !=
        QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    table->begun = true;
    return QRES_OK;
}

static int read_shape(struct table_restorer *table,
                      const struct file_reader *reader, uint32_t index,
                      struct fault *fault) {
    const struct qres_column *column = &reader->schema.columns[index];
    struct qres_shape *shape = &table->group.column[index].shape;
    int result = QRES_OK;

    if (column->note_size != 0) {
        result = qres_shape_unpack(shape, column->note, column->note_size);
    } else {
        /* A table without rows has no shapes. */
        memset(shape, 0, sizeof *shape);
        shape->kind = QRES_SHAPE_TEXT;
        shape->type = QRES_TYPE_BYTES;
    }
    if (result == QRES_OK && shape->type != column->type) {
        result = QRES_E_DATA;
    }
    return result == QRES_OK
               ? result
               : fault_at(
                     fault, result, reader->schema_offset,
                     "corrupt SCHEMA chunk: invalid cell format for column %u",
                     (unsigned)index);
}

static bool is_padded_shape(const struct qres_shape *shape) {
    return (shape->prefix.size != 0 && shape->prefix.text[0] == ' ') ||
           (shape->suffix.size != 0 &&
            shape->suffix.text[shape->suffix.size - 1] == ' ') ||
           (shape->dress.pad != 0 && shape->dress.pad != QRES_PAD_ZEROS);
}

static bool is_padded_name(const struct qres_dialect *dialect, uint32_t index) {
    struct qres_cell head = qres_buffer_view(&dialect->head);
    struct qres_span name = dialect->names.items[index];
    bool is_quoted = qres_cell_byte(head, (size_t)name.from - 1) == '"';

    return qres_cell_byte(head, (size_t)name.from - 1 - is_quoted) == ' ' ||
           qres_cell_byte(head, name.from + name.size + is_quoted) == ' ';
}

/*
 * Padding is a convention of the file if half of the names have it, or half of
 * the columns of numbers. The first column follows no delimiter.
 */
static void find_conventions(struct table_restorer *table) {
    struct qres_dialect *dialect = &table->dialect;
    int names = 0;
    int numbers = 0;
    bool has_padded_number = false;

    for (uint32_t i = 0; i < dialect->columns; i++) {
        const struct qres_shape *shape = &table->group.column[i].shape;

        if (i < dialect->names.count) {
            names += is_padded_name(dialect, i) ? 1 : -(i != 0);
        }
        if (shape->kind < QRES_SHAPE_WORDS) {
            dialect->leads_with_value |= i == 0;
            has_padded_number |= is_padded_shape(shape);
            numbers += is_padded_shape(shape) ? 1 : -(i != 0);
        }
    }
    dialect->is_padded = dialect->columns > 1 && dialect->json_depth == 0 &&
                         ((dialect->names.count != 0 && names >= 0) ||
                          (has_padded_number && numbers >= 0));
}

int table_restorer_schema(struct table_restorer *table,
                          const struct file_reader *reader,
                          struct fault *fault) {
    const struct qres_schema *schema = &reader->schema;
    bool is_first = !table->begun;
    int result = QRES_OK;

    if (is_first) {
        result = read_dialect(table, reader, fault);
    }
    if (result == QRES_OK &&
        (schema->column_count != table->dialect.columns + 1 ||
         schema->columns[schema->column_count - 1].type != QRES_TYPE_BYTES)) {
        return fault_at(
            fault, QRES_E_DATA, reader->schema_offset,
            "corrupt SCHEMA chunk: the columns do not match the table");
    }
    for (uint32_t i = 0; result == QRES_OK && i < table->dialect.columns; i++) {
        result = read_shape(table, reader, i, fault);
    }
    if (result == QRES_OK && is_first) {
        find_conventions(table);
    }
    return result;
}

void table_restorer_drop_cells(struct table_restorer *table) {
    for (uint32_t i = 0; table->cells != NULL && i < table->group.columns;
         i++) {
        table->group.column[i].cells = NULL;
    }
    free(table->cells);
    table->cells = NULL;
    table->room = 0;
}

/* Columns a power of two apart would compete for the same cache sets. */
static size_t column_stride(uint32_t rows) {
    return rows + rows / 4096 * 8;
}

/*
 * Many cells get huge pages, whose last one also serves the next allocations.
 * The hint must cover it before the allocator writes there.
 */
static int64_t *allocate_filled_cells(size_t size) {
    size_t hinted = size >= HUGE_CELLS_MIN ? size + HUGE_CELLS_SLACK : size;
    int64_t *cells = malloc(hinted);
    int64_t *trimmed;

    if (cells == NULL || hinted == size) {
        return cells;
    }
    platform_hint_huge_pages(cells, hinted);
    trimmed = realloc(cells, size);
    /* cppcheck-suppress memleak ; it returns the one that is valid */
    return trimmed != NULL ? trimmed : cells;
}

/*
 * Columns that are not `wanted` share a spare one. Unused room makes the
 * allocator shrink its heap after each query, which costs page faults.
 */
static int make_room(struct table_restorer *table, uint32_t rows, bool is_whole,
                     const bool *wanted, struct fault *fault) {
    uint32_t count = table->group.columns;
    size_t size = column_stride(rows) * sizeof *table->cells;

    for (uint32_t i = 0; wanted != NULL && i < table->group.columns; i++) {
        count -= !wanted[i];
    }
    if (rows > table->room || count > table->room_columns) {
        table_restorer_drop_cells(table);
        /* The reader is lent room for every column, including the side data. */
        table->cells = NATIVE_ONLY(is_whole)
                           ? allocate_filled_cells((count + 1) * size)
                           : malloc((count + 1) * size);
        if (table->cells == NULL) {
            return fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
        if (NATIVE_ONLY(is_whole)) {
            platform_hint_filling(table->cells, count * size);
        }
        table->room = rows;
        table->room_columns = count;
    }
    for (uint32_t i = 0, used = 0; i < table->group.columns; i++) {
        table->group.column[i].cells =
            table->cells + (wanted == NULL || wanted[i] ? used++ : count) *
                               column_stride(table->room);
    }
    return QRES_OK;
}

static int read_page(struct table_restorer *table, struct file_reader *reader,
                     const struct file_group *group, uint32_t index,
                     const struct file_page *page, struct fault *fault) {
    struct qres_table_column *column = &table->group.column[index];

    if (reader->schema.columns[index].type != QRES_TYPE_BYTES) {
        return file_reader_decode(reader, group, index, page, column->cells,
                                  fault);
    }
    column->text.size = 0;
    return qres_buffer_put(&column->text, page->bytes, page->size) == QRES_OK
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

int table_restorer_group(struct table_restorer *table,
                         struct file_reader *reader,
                         const struct file_chunk *chunk, const bool *wanted,
                         struct fault *fault) {
    bool is_whole = NATIVE_ONLY(wanted == NULL && reader->wanted == NULL);
    struct file_group group;
    struct file_page page;
    int result = file_reader_group(reader, chunk, &group, fault);

    if (result == QRES_OK &&
        (size_t)group.view.row_count * table->group.columns >
            QRES_TABLE_CELLS_MAX) {
        return fault_at(
            fault, QRES_E_LIMIT, chunk->offset,
            "cannot read GROUP chunk: the number of cells exceeds the limit");
    }
    if (result == QRES_OK) {
        result = make_room(
            table, group.view.row_count, is_whole,
            NATIVE_ONLY(wanted == reader->wanted) ? wanted : NULL, fault);
    }
    if (result != QRES_OK) {
        return result;
    }
    table->group.rows = group.view.row_count;
    if (is_whole) {
        file_reader_lend_cells(reader, table->cells,
                               column_stride(table->room));
    }
    for (uint32_t i = 0; result == QRES_OK && i < table->group.columns; i++) {
        file_group_page(&group, &page);
        if (wanted == NULL || wanted[i]) {
            result = read_page(table, reader, &group, i, &page, fault);
        }
    }
    if (is_whole) {
        file_reader_lend_cells(reader, NULL, 0);
    }
    if (result != QRES_OK) {
        return result;
    }
    file_group_page(&group, &page);
    result = side_unpack(&table->group, page.bytes, page.size);
    return result == QRES_OK
               ? result
               : fault_at(fault, result, page.offset,
                          "cannot decode the side data of a row group: %s",
                          qres_result_text(result));
}

int table_restorer_write(const struct table_restorer *table,
                         struct qres_table_decoder *decoder,
                         const struct file_chunk *chunk, struct fault *fault) {
    int result = qres_table_decoder_group(decoder, &table->group);

    if (result == QRES_OK) {
        result = qres_table_decoder_finish(decoder);
    }
    return result == QRES_OK
               ? result
               : fault_at(fault, result, chunk->offset,
                          "cannot restore the text of a row group: %s",
                          qres_result_text(result));
}

void table_restorer_close(struct table_restorer *table) {
    table_restorer_drop_cells(table);
    qres_table_group_free(&table->group);
    qres_dialect_free(&table->dialect);
    memset(table, 0, sizeof *table);
}
