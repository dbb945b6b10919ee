/*
 * table_groups.c: single groups of a table in a .qres file, in any order.
 *
 * Module: file/container.
 */
#include "fault.h"
#include "source_format.h"
#include "table_restorer.h"

#include <string.h>

static int adopt_schema(struct table_groups *groups, struct fault *fault) {
    int result = table_restorer_schema(&groups->table, &groups->reader, fault);

    return result == QRES_OK ? table_encoding_schema(&groups->encoding,
                                                     &groups->reader, fault)
                             : result;
}

int table_groups_start(struct table_groups *groups, const struct input *in,
                       const struct qres_prior *prior, struct fault *fault) {
    struct source_format source = {0};

    memset(groups, 0, sizeof *groups);
    groups->in = *in;
    RETURN_IF_ERROR(file_reader_start(&groups->reader, &groups->in, prior, 0,
                                      &source, fault));
    if (source.kind != SOURCE_CSV) {
        return fault_set(fault, QRES_E_ARG,
                         "this operation requires a file created from "
                         "delimited text such as CSV");
    }
    RETURN_IF_ERROR(adopt_schema(groups, fault));
    groups->column_count = groups->table.dialect.columns;
    return QRES_OK;
}

int table_groups_open(struct table_groups *groups, const struct input *in,
                      const struct qres_prior *prior, struct fault *fault) {
    RETURN_IF_ERROR(table_groups_start(groups, in, prior, fault));
    return group_index_read(&groups->index, &groups->in, GROUP_INDEX_NO_COLUMN,
                            fault);
}

int table_groups_schema(struct table_groups *groups, size_t index,
                        struct fault *fault) {
    uint64_t offset = groups->index.places.items[index].group.schema_offset;
    struct file_chunk chunk;

    QRES_ASSERT(index < groups->index.places.count);
    if (groups->reader.has_schema && groups->reader.schema_offset == offset) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(file_reader_at(&groups->reader, offset, QRES_CHUNK_SCHEMA,
                                   &chunk, fault));
    return adopt_schema(groups, fault);
}

int table_groups_read(struct table_groups *groups, size_t index,
                      const bool *wanted, struct fault *fault) {
    struct file_chunk chunk;

    if (groups->load != NULL) {
        return groups->load(groups, index);
    }
    RETURN_IF_ERROR(table_groups_schema(groups, index, fault));
    RETURN_IF_ERROR(file_reader_at(
        &groups->reader, groups->index.places.items[index].group.offset,
        QRES_CHUNK_GROUP, &chunk, fault));
    return table_restorer_group(&groups->table, &groups->reader, &chunk, wanted,
                                fault);
}

static int keep_first_group(struct table_groups *groups, size_t index) {
    (void)groups;
    (void)index;
    return QRES_OK;
}

void table_groups_borrow(struct table_groups *groups,
                         const struct qres_dialect *dialect,
                         const struct qres_schema *names,
                         const struct qres_table_group *first) {
    groups->reader.schema = *names;
    groups->table.dialect = *dialect;
    groups->table.group = *first;
    groups->column_count = dialect->columns;
    groups->index.places.count = 1;
    groups->load = keep_first_group;
}

void table_groups_close(struct table_groups *groups) {
    table_restorer_close(&groups->table);
    table_encoding_close(&groups->encoding);
    group_index_free(&groups->index);
    file_reader_close(&groups->reader);
}
