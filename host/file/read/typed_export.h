/*
 * typed_export.h: writes the row groups of a typed table or an array in a file
 * format.
 *
 * Module: file/read.
 */
#ifndef QRES_TYPED_EXPORT_H
#define QRES_TYPED_EXPORT_H

#include "format_table.h"
#include "typed_table.h"

/* The caller zeroes it and sets format, out, counts and fault of the writer. */
struct typed_export {
    struct format_writer writer;
    const uint32_t *chosen;
    struct qres_field *fields; /* [writer.count]; the caller may rename them */
    struct qres_logical *types;
    struct batch_columns columns;
};

/* `chosen` [count] must outlive the export; NULL: all columns. */
int typed_export_open(struct typed_export *export,
                      const struct typed_table *table, const uint32_t *chosen,
                      uint32_t count);
/* Writes rows of the current row group; `mask` as in typed_table_read. */
int typed_export_group(struct typed_export *export, struct typed_table *table,
                       struct file_reader *reader, const uint8_t *mask);
void typed_export_close(struct typed_export *export);

#endif
