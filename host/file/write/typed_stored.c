/*
 * typed_stored.c: the stored rows of a typed table that is being appended to.
 *
 * Module: file/write. Spec: spec/table.md 10.3.
 */
#include "file_write_private.h"

#include <string.h>

#include "file_read.h"
#include "table_batch.h"

/* Walks the row groups. */
struct stored_cursor {
    struct input in;
    struct file_reader reader;
    struct file_chunk chunk;
    struct typed_table table;
    struct batch_column values; /* of the column that was read last */
    struct batch_column cast;
};

/* Returns false at the end, and after an error in `*result`. */
static bool next_stored_group(struct stored_cursor *cursor, int *result,
                              struct fault *fault) {
    struct file_reader *reader = &cursor->reader;

    while (*result == QRES_OK &&
           reader->offset + reader->current < cursor->in.size) {
        *result = file_reader_next(reader, &cursor->chunk, fault);
        if (*result != QRES_OK) {
            break;
        }
        if (cursor->chunk.view.type == QRES_CHUNK_SCHEMA) {
            *result = typed_table_schema(&cursor->table, reader, fault);
        } else if (cursor->chunk.view.type == QRES_CHUNK_GROUP) {
            *result = typed_table_group(&cursor->table, reader, &cursor->chunk,
                                        fault);
            return *result == QRES_OK;
        }
    }
    return false;
}

static int check_stored_group(struct stored_cursor *cursor, uint32_t column,
                              const struct batch_type *type,
                              struct fault *fault) {
    struct qres_cells cells;
    const struct batch_view view = {cursor->table.storage[column].type, &cells,
                                    cursor->table.rows};
    size_t row;

    RETURN_IF_ERROR(batch_column_reset(&cursor->values, view.type.kind));
    RETURN_IF_ERROR(typed_table_read(&cursor->table, &cursor->reader, column,
                                     NULL, &cursor->values, fault));
    if (type == NULL) {
        return view.count != 0 &&
                       memchr(cursor->values.marks.data, 1, view.count) != NULL
                   ? QRES_E_RANGE
                   : QRES_OK;
    }
    RETURN_IF_ERROR(batch_column_lend(&cursor->values, view.count, &cells));
    RETURN_IF_ERROR(batch_column_reset(&cursor->cast, type->kind));
    return batch_cast(&view, type, &cursor->cast, &row);
}

int typed_stored_fit(const struct append_job *job, uint32_t column,
                     const struct batch_type *type, struct fault *fault) {
    struct stored_cursor cursor = {.in = *job->reader.in};
    int result;

    cursor.in.size = job->index.end;
    input_seek(&cursor.in, 0);
    result = file_reader_open(&cursor.reader, &cursor.in,
                              &job->reader.own_prior, fault);
    while (next_stored_group(&cursor, &result, fault)) {
        result = check_stored_group(&cursor, column, type, fault);
    }
    batch_column_free(&cursor.values);
    batch_column_free(&cursor.cast);
    typed_table_close(&cursor.table);
    file_reader_close(&cursor.reader);
    return result;
}
