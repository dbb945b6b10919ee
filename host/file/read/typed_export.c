/*
 * typed_export.c: writes the row groups of a typed table or an array in a file
 * format.
 *
 * Module: file/read.
 */
#include "fault.h"
#include "file_read_private.h"
#include "table_export.h"

#include <stdlib.h>

static uint32_t exported_column(const struct typed_export *export,
                                uint32_t index) {
    return export->chosen != NULL ? export->chosen[index] : index;
}

int typed_export_open(struct typed_export *export,
                      const struct typed_table *table, const uint32_t *chosen,
                      uint32_t count) {
    struct format_writer *writer = &export->writer;

    export->chosen = chosen;
    export->fields = calloc(count + 1u, sizeof *export->fields);
    export->types = calloc(count + 1u, sizeof *export->types);
    if (export->fields == NULL || export->types == NULL) {
        return fault_code(writer->fault, QRES_E_MEMORY);
    }
    for (uint32_t i = 0; i < count && table->schema.count != 0; i++) {
        export->fields[i] = table->schema.fields[exported_column(export, i)];
    }
    writer->fields = export->fields;
    writer->types = export->types;
    writer->count = count;
    writer->is_array = table->is_array;
    writer->has_units = chosen == NULL;
    return QRES_OK;
}

int typed_export_group(struct typed_export *export, struct typed_table *table,
                       struct file_reader *reader, const uint8_t *mask) {
    struct format_writer *writer = &export->writer;
    struct batch_columns *columns = &export->columns;
    struct qres_batch batch = {0};
    int result;

    for (uint32_t i = 0; i < writer->count; i++) {
        uint32_t column = exported_column(export, i);

        export->fields[i].kind = table->schema.fields[column].kind;
        export->types[i] = table->schema.types[column];
    }
    result = batch_columns_reset(columns, export->fields, writer->count);
    for (uint32_t i = 0; i < writer->count && result == QRES_OK; i++) {
        result = typed_table_read(table, reader, exported_column(export, i),
                                  mask, &columns->of[i], writer->fault);
    }
    if (result == QRES_OK) {
        batch.cells = columns->cells;
        batch.row_count = batch_column_rows(&columns->of[0]);
        result = batch_columns_lend(columns, (size_t)batch.row_count);
    }
    if (result == QRES_OK) {
        result = writer->format->write(writer, &batch);
    }
    return fault_code(writer->fault, result);
}

void typed_export_close(struct typed_export *export) {
    format_close(&export->writer);
    batch_columns_free(&export->columns);
    free(export->fields);
    free(export->types);
}
