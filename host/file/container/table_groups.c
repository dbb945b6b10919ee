/*
 * table_groups.c: single groups of a table in a .qres file, in any order.
 *
 * Host room: file.
 */
#include "table_groups.h"

#include <string.h>

static int adopt_schema(struct table_groups *groups, struct fault *fault) {
    int result = table_restorer_schema(&groups->table, &groups->reader, fault);

    return result == QRES_OK ? table_encoding_schema(&groups->encoding,
                                                     &groups->reader, fault)
                             : result;
}

static int take_schema(struct table_groups *groups, uint64_t offset,
                       struct fault *fault) {
    struct file_chunk chunk;
    int result;

    file_reader_seek(&groups->reader, offset);
    result = file_reader_next(&groups->reader, &chunk, fault);
    if (result == QRES_OK &&
        (chunk.view.type != QRES_CHUNK_SCHEMA || !groups->reader.has_schema)) {
        result = fault_at(fault, QRES_E_DATA, offset,
                          "corrupt file: expected a SCHEMA chunk");
    }
    return result == QRES_OK ? adopt_schema(groups, fault) : result;
}

int table_groups_open(struct table_groups *groups, const struct input *in,
                      const struct qres_prior *prior, struct fault *fault) {
    struct source_format source = {0};
    struct file_chunk chunk;
    int result;

    memset(groups, 0, sizeof *groups);
    groups->in = *in;
    input_seek(&groups->in, 0);
    result = file_reader_open(&groups->reader, &groups->in, prior, fault);
    if (result == QRES_OK) {
        result = file_reader_next(&groups->reader, &chunk, fault);
    }
    if (result == QRES_OK && !groups->reader.has_schema) {
        result = fault_at(fault, QRES_E_DATA, groups->reader.offset,
                          "the file does not begin with a SCHEMA chunk");
    }
    if (result == QRES_OK) {
        result = source_format_read(&groups->reader.schema, &source, fault);
    }
    if (result == QRES_OK && source.kind != SOURCE_CSV) {
        result = fault_set(fault, QRES_E_ARG,
                           "this operation requires a file created from "
                           "delimited text such as CSV");
    }
    if (result == QRES_OK) {
        result = adopt_schema(groups, fault);
    }
    if (result == QRES_OK) {
        groups->column_count = groups->table.dialect.columns;
        result = group_index_read(&groups->index, &groups->in,
                                  GROUP_INDEX_NO_COLUMN, fault);
    }
    return result;
}

int table_groups_schema(struct table_groups *groups, size_t index,
                        struct fault *fault) {
    uint64_t offset = groups->index.places.items[index].group.schema_offset;

    QRES_ASSERT(index < groups->index.places.count);
    return groups->reader.has_schema && groups->reader.schema_offset == offset
               ? QRES_OK
               : take_schema(groups, offset, fault);
}

static int decode_group_at(struct table_groups *groups, size_t index,
                           const bool *wanted, struct fault *fault) {
    uint64_t offset = groups->index.places.items[index].group.offset;
    struct file_chunk chunk = {0};
    int result = table_groups_schema(groups, index, fault);

    QRES_ASSERT(index < groups->index.places.count);
    if (result == QRES_OK) {
        file_reader_seek(&groups->reader, offset);
        result = file_reader_next(&groups->reader, &chunk, fault);
    }
    if (result == QRES_OK && chunk.view.type != QRES_CHUNK_GROUP) {
        result = fault_at(fault, QRES_E_DATA, offset,
                          "corrupt file: expected a GROUP chunk");
    }
    return result == QRES_OK
               ? table_restorer_group(&groups->table, &groups->reader, &chunk,
                                      wanted, fault)
               : result;
}

int table_groups_read(struct table_groups *groups, size_t index,
                      const bool *wanted, struct fault *fault) {
    return groups->load != NULL ? groups->load(groups, index)
                                : decode_group_at(groups, index, wanted, fault);
}

void table_groups_close(struct table_groups *groups) {
    table_restorer_close(&groups->table);
    table_encoding_close(&groups->encoding);
    group_index_free(&groups->index);
    file_reader_close(&groups->reader);
}
