/*
 * table_names.c: the column names of a text table that is being compressed.
 *
 * Module: file/write. Spec: spec/table.md 6.
 */
#include "table_names.h"

#include <stdlib.h>
#include <string.h>

#include "table_encoding.h"
#include "utf8.h"

void table_name_column(const struct qres_dialect *dialect, uint32_t index,
                       struct qres_column *column) {
    size_t size;

    column->name = qres_dialect_name(dialect, index, &size);
    column->name_size =
        (uint16_t)utf8_prefix_size(column->name, size, QRES_NAME_MAX);
}

void table_side_column(const struct text_encoding *encoding,
                       struct qres_column *column) {
    const char *name = text_encoding_name(encoding);

    column->type = QRES_TYPE_BYTES;
    if ((encoding->is_given || encoding->layer != 0) &&
        encoding->kind < ENCODING_UTF16) {
        column->note = (const uint8_t *)name;
        column->note_size = (uint32_t)strlen(name);
    }
}

int table_names_open(struct table_names *names,
                     const struct qres_dialect *dialect,
                     const struct text_encoding *encoding) {
    struct text_converter converter = {.encoding = *encoding};
    int result;

    names->columns =
        calloc((size_t)dialect->columns + 1, sizeof *names->columns);
    if (names->columns == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < dialect->columns; i++) {
        table_name_column(dialect, i, &names->columns[i]);
    }
    names->schema.column_count = dialect->columns;
    names->schema.columns = names->columns;
    result = column_names_to_utf8(&converter, names->columns, dialect->columns,
                                  &names->texts);
    text_converter_close(&converter);
    return result;
}

void table_names_close(struct table_names *names) {
    free(names->columns);
    qres_buffer_free(&names->texts);
}
