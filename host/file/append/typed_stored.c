/*
 * typed_stored.c: the stored rows of a typed table that is being appended to.
 *
 * Module: file/append. Spec: spec/table.md 10.3.
 */
#include "typed_stored.h"

#include <string.h>

#include "batch_cast.h"
#include "typed_packer.h"
#include "typed_table.h"

/* Walks the row groups. Zeroed before it is opened. */
struct stored_cursor {
    struct input in;
    struct file_reader reader;
    struct file_chunk chunk;
    struct typed_table table;
    struct batch_column values; /* of the column that was read last */
    struct batch_column cast;
};

static int open_stored(struct stored_cursor *cursor,
                       const struct append_job *job, struct fault *fault) {
    cursor->in = *job->reader.in;
    cursor->in.size = job->index.end;
    input_seek(&cursor->in, 0);
    return file_reader_open(&cursor->reader, &cursor->in,
                            &job->reader.own_prior, fault);
}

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

static int read_stored(struct stored_cursor *cursor, uint32_t column,
                       struct fault *fault) {
    RETURN_IF_ERROR(batch_column_reset(
        &cursor->values, cursor->table.storage[column].type.kind));
    return typed_table_read(&cursor->table, &cursor->reader, column, NULL,
                            &cursor->values, fault);
}

static int cast_stored(struct stored_cursor *cursor, uint32_t column,
                       const struct batch_type *type, struct batch_column *out,
                       struct fault *fault) {
    struct qres_cells cells;
    const struct batch_view view = {cursor->table.storage[column].type, &cells,
                                    cursor->table.rows};
    size_t row;

    RETURN_IF_ERROR(read_stored(cursor, column, fault));
    RETURN_IF_ERROR(batch_column_lend(&cursor->values, view.count, &cells));
    RETURN_IF_ERROR(batch_column_reset(out, type->kind));
    return batch_cast(&view, type, out, &row);
}

static void close_stored(struct stored_cursor *cursor) {
    batch_column_free(&cursor->values);
    batch_column_free(&cursor->cast);
    typed_table_close(&cursor->table);
    file_reader_close(&cursor->reader);
}

int typed_stored_fit(const struct append_job *job, uint32_t column,
                     const struct batch_type *type, struct fault *fault) {
    struct stored_cursor cursor = {0};
    int result = open_stored(&cursor, job, fault);

    while (next_stored_group(&cursor, &result, fault)) {
        result = cast_stored(&cursor, column, type, &cursor.cast, fault);
    }
    close_stored(&cursor);
    return result;
}

int typed_stored_are_null(const struct append_job *job, uint32_t column,
                          struct fault *fault) {
    struct stored_cursor cursor = {0};
    const struct qres_buffer *marks = &cursor.values.marks;
    int result = open_stored(&cursor, job, fault);

    while (next_stored_group(&cursor, &result, fault)) {
        result = read_stored(&cursor, column, fault);
        if (result == QRES_OK && marks->size != 0 &&
            memchr(marks->data, 1, marks->size) != NULL) {
            result = QRES_E_RANGE;
        }
    }
    close_stored(&cursor);
    return result;
}

/* ---- rewriting ---------------------------------------------------------- */

/* A new timestamp column must not displace the one that rows are found by. */
static int keep_stored_settings(struct typed_packer *packer,
                                const struct append_job *job,
                                struct fault *fault) {
    struct time_key *key = &packer->time;
    bool is_displaced = false;

    RETURN_IF_ERROR(
        time_note_read(key, job->reader.in, job->index.note_offset, fault));
    for (uint32_t i = 0, times = 0; i < packer->schema->count; i++) {
        struct typed_storage before = {0};

        RETURN_IF_ERROR(typed_field_unpack(&job->reader.schema.columns[i],
                                           &before, NULL, 0));
        if (before.type.kind == packer->storage[i].type.kind ||
            batch_is_real(packer->storage[i].type.kind)) {
            packer->storage[i].bound = before.bound;
        }
        if (!batch_is_time(packer->storage[i].type.kind)) {
            continue;
        }
        if (!batch_is_time(before.type.kind)) {
            is_displaced = true;
        } else if (times++ == 0 && is_displaced && key->count == 0) {
            *key = (struct time_key){{i}, 1, ""};
        }
    }
    return QRES_OK;
}

static int copy_stored_group(struct stored_cursor *cursor,
                             struct typed_packer *packer,
                             struct batch_columns *columns,
                             struct fault *fault) {
    const struct batch_schema *schema = packer->schema;
    struct qres_batch batch = {.row_count = cursor->table.rows};

    RETURN_IF_ERROR(
        batch_columns_reset(columns, schema->fields, schema->count));
    for (uint32_t i = 0; i < schema->count; i++) {
        const struct batch_type type = batch_schema_type(schema, i);

        RETURN_IF_ERROR(cast_stored(cursor, i, &type, &columns->of[i], fault));
    }
    RETURN_IF_ERROR(batch_columns_lend(columns, cursor->table.rows));
    batch.cells = columns->cells;
    return typed_packer_push(packer, &batch, fault);
}

int typed_stored_rewrite(const struct append_job *job,
                         const struct batch_schema *schema,
                         const struct pack_job *wish,
                         const struct qres_batch *more, struct fault *fault) {
    const struct pack_job own = {.out = wish->out,
                                 .level = wish->level,
                                 .group = wish->group,
                                 .crew = wish->crew};
    struct stored_cursor cursor = {0};
    struct typed_packer packer = {0};
    struct batch_columns columns = {0};
    struct pack_counts counts;
    int result = open_stored(&cursor, job, fault);

    if (result == QRES_OK) {
        result = typed_packer_open(&packer, &own, schema, fault);
    }
    if (result == QRES_OK) {
        result = keep_stored_settings(&packer, job, fault);
    }
    while (next_stored_group(&cursor, &result, fault)) {
        result = copy_stored_group(&cursor, &packer, &columns, fault);
    }
    if (result == QRES_OK && more != NULL) {
        result = typed_packer_push(&packer, more, fault);
    }
    if (result == QRES_OK) {
        result = typed_packer_finish(&packer, &counts, fault);
    }
    batch_columns_free(&columns);
    typed_packer_close(&packer);
    close_stored(&cursor);
    return fault_code(fault, result);
}
