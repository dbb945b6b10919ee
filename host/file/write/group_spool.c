/*
 * group_spool.c: stores columns of row groups as differences, and loads them.
 *
 * Module: file/write. Evenly spaced timestamps take one byte per row.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

int group_spool_open(struct group_spool *spool, uint32_t column_count) {
    spool->wanted = calloc(column_count, sizeof *spool->wanted);
    spool->columns = calloc(column_count, sizeof *spool->columns);
    return spool->wanted != NULL && spool->columns != NULL ? QRES_OK
                                                           : QRES_E_MEMORY;
}

void group_spool_close(struct group_spool *spool) {
    free(spool->wanted);
    free(spool->columns);
    qres_buffer_free(&spool->bytes);
    ARRAY_FREE(&spool->starts);
    ARRAY_FREE(&spool->cells);
    memset(spool, 0, sizeof *spool);
}

static int spool_column(struct qres_buffer *out,
                        const struct qres_table_column *column, uint32_t rows) {
    int64_t before = 0;
    int result = qres_buffer_put(out, &column->shape, sizeof column->shape);

    if (result == QRES_OK) {
        result =
            qres_buffer_put_sized(out, column->text.data, column->text.size);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put_sized(out, column->escapes.data,
                                       column->escapes.size);
    }
    rows = column->shape.type != QRES_TYPE_BYTES ? rows : 0;
    for (uint32_t i = 0; result == QRES_OK && i < rows; i++) {
        result = qres_buffer_varint(
            out, qres_zigzag(qres_sub64_wrap(column->cells[i], before)));
        before = column->cells[i];
    }
    return result;
}

int group_spool_add(struct group_spool *spool,
                    const struct qres_table_group *group) {
    struct qres_buffer *out = &spool->bytes;
    int result = ARRAY_PUSH(&spool->starts, out->size);

    if (result == QRES_OK) {
        result = qres_buffer_varint(out, group->rows);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put_sized(out, group->odd.data, group->odd.size);
    }
    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        if (spool->wanted[i]) {
            result = spool_column(out, &group->column[i], group->rows);
        }
    }
    return out->size > GROUP_SPOOL_MAX ? QRES_E_LIMIT : result;
}

/* A view into the spool. */
static struct qres_buffer unspool_part(const struct group_spool *spool,
                                       struct qres_reader *reader) {
    size_t size = qres_reader_size(reader, SIZE_MAX);
    struct qres_buffer part = {spool->bytes.data + reader->position, size, 0};

    (void)qres_reader_bytes(reader, size);
    return part;
}

static void unspool_column(const struct group_spool *spool,
                           struct qres_reader *reader, uint32_t rows,
                           struct qres_table_column *column) {
    int64_t cell = 0;

    memcpy(&column->shape, qres_reader_bytes(reader, sizeof column->shape),
           sizeof column->shape);
    column->text = unspool_part(spool, reader);
    column->escapes = unspool_part(spool, reader);
    rows = column->shape.type != QRES_TYPE_BYTES ? rows : 0;
    for (uint32_t i = 0; i < rows; i++) {
        cell = qres_add64_wrap(cell, qres_unzigzag(qres_reader_varint(reader)));
        column->cells[i] = cell;
    }
}

static int unspool_group(struct table_groups *groups, size_t index) {
    struct group_spool *spool = groups->context;
    struct qres_table_group *group = &groups->table.group;
    struct qres_reader reader;
    size_t cell_count = 0;
    int64_t *cells;

    qres_reader_init(&reader, spool->bytes.data, spool->bytes.size);
    reader.position = spool->starts.items[index];
    group->rows = (uint32_t)qres_reader_varint(&reader);
    group->odd = unspool_part(spool, &reader);
    for (uint32_t i = 0; i < group->columns; i++) {
        cell_count += spool->wanted[i] ? group->rows : 0;
    }
    if (ARRAY_RESIZE(&spool->cells, cell_count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    cells = spool->cells.items;
    for (uint32_t i = 0; i < group->columns; i++) {
        if (spool->wanted[i]) {
            group->column[i].cells = cells;
            cells += group->rows;
            unspool_column(spool, &reader, group->rows, &group->column[i]);
        }
    }
    return QRES_OK;
}

void group_spool_attach(struct group_spool *spool,
                        struct table_groups *groups) {
    groups->load = unspool_group;
    groups->context = spool;
    groups->index.places.count = spool->starts.count;
    groups->table.group = (struct qres_table_group){
        .columns = groups->column_count, .column = spool->columns};
}
