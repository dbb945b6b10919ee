/*
 * scan_reader.c: one iterator over the batches of a file or a dataset.
 *
 * Module: file/library.
 */
#include "scan_reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "files_rows.h"
#include "open_file.h"
#include "typed_page.h"

#define SMALL_BATCH_ROWS  8192 /* larger batches are not worth copying */
#define JOINED_BATCH_ROWS 32768
#define JOINED_BATCH_SIZE ((uint64_t)4 << 20)

/* ---- a file as the source ----------------------------------------------- */

static int open_file_rows(struct scan_reader *reader,
                          const struct qres_selection *selection) {
    struct qres_rows *rows;

    RETURN_IF_ERROR(
        qres_file_read(reader->source.table, selection, &rows, &reader->error));
    rows->printer.typed.omits_float_nulls = reader->source.omits_float_nulls;
    reader->iterator = rows;
    reader->column_count = rows->printer.chosen_count;
    return QRES_OK;
}

static void describe_file_column(const void *iterator, uint32_t column,
                                 struct qres_field *field,
                                 struct qres_logical *type) {
    const struct qres_rows *rows = iterator;

    *field = rows->fields[column];
    *type = rows->types[column];
}

static int next_file_rows(struct scan_reader *reader) {
    struct qres_rows *rows = reader->iterator;
    const struct qres_batch *batch;

    RETURN_IF_ERROR(qres_rows_next(rows, &batch, &reader->error));
    reader->batch = *batch;
    reader->owner = rows->given == rows->count ? &rows->columns : NULL;
    if (rows->printer.index.places.count == 1 && rows->batch_rows == 0) {
        reader->source.joins_batches = false; /* no other batch follows */
    }
    return QRES_OK;
}

static void close_file_rows(void *iterator) {
    qres_rows_close(iterator);
}

struct scan_source scan_source_of_file(const struct qres_file *file) {
    return (struct scan_source){.table = file,
                                .reporter = file,
                                .open = open_file_rows,
                                .describe = describe_file_column,
                                .next = next_file_rows,
                                .close = close_file_rows};
}

/* ---- the reader --------------------------------------------------------- */

static int open_source_iterator(struct scan_reader *reader,
                                const struct qres_selection *selection) {
    const struct scan_source *source = &reader->source;

    RETURN_IF_ERROR(source->open(reader, selection));
    reader->fields = calloc(reader->column_count + 1u, sizeof *reader->fields);
    reader->types = calloc(reader->column_count + 1u, sizeof *reader->types);
    if (reader->fields == NULL || reader->types == NULL) {
        return files_fail_early(&source->reporter->options, &reader->error);
    }
    for (uint32_t i = 0; i < reader->column_count; i++) {
        source->describe(reader->iterator, i, &reader->fields[i],
                         &reader->types[i]);
    }
    return QRES_OK;
}

int scan_reader_open(const struct scan_source *source,
                     const struct qres_selection *selection,
                     struct scan_reader **reader, struct qres_error *error) {
    struct scan_reader *made = calloc(1, sizeof *made);
    int result;

    if (made == NULL) {
        (void)files_fail_early(&source->reporter->options, error);
        return QRES_E_MEMORY;
    }
    made->source = *source;
    result = open_source_iterator(made, selection);
    if (result != QRES_OK) {
        *error = made->error;
        scan_reader_close(made);
        return result;
    }
    *reader = made;
    return QRES_OK;
}

/* Returns false, with an empty batch, at the end or after an error. */
static bool fetch_source_batch(struct scan_reader *reader) {
    reader->batch.row_count = 0;
    if (!reader->has_ended && reader->deferred == QRES_OK) {
        reader->deferred = reader->source.next(reader);
        reader->has_ended =
            reader->deferred == QRES_OK && reader->batch.row_count == 0;
    }
    return reader->batch.row_count != 0;
}

static int join_source_batches(struct scan_reader *reader) {
    uint64_t size_max = reader->source.reporter->options.memory_max / 4;
    struct batch_columns *joined = &reader->joined;
    size_t count = 0;
    uint64_t size;

    RETURN_IF_ERROR(
        batch_columns_reset(joined, reader->fields, reader->column_count));
    do {
        size_t added = (size_t)reader->batch.row_count;

        size = 0;
        for (uint32_t i = 0; i < reader->column_count; i++) {
            RETURN_IF_ERROR(batch_column_append(
                &joined->of[i], &reader->batch.cells[i], 0, added));
            size += joined->of[i].values.size;
        }
        count += added;
    } while (count < JOINED_BATCH_ROWS && size < JOINED_BATCH_SIZE &&
             size < size_max && fetch_source_batch(reader));
    reader->batch.cells = joined->cells;
    reader->batch.row_count = count;
    reader->owner = joined;
    return batch_columns_lend(joined, count);
}

int scan_reader_next(struct scan_reader *reader, struct qres_error *error) {
    int result;

    if (fetch_source_batch(reader)) {
        if (!reader->source.joins_batches ||
            reader->batch.row_count >= SMALL_BATCH_ROWS ||
            join_source_batches(reader) == QRES_OK) {
            return QRES_OK;
        }
        reader->deferred =
            files_fail_early(&reader->source.reporter->options, &reader->error);
    }
    result = reader->deferred;
    if (result != QRES_OK) {
        *error = reader->error;
    }
    if (result == QRES_E_CANCEL) {
        reader->deferred = QRES_OK; /* the next call resumes */
    }
    return result;
}

void scan_reader_close(struct scan_reader *reader) {
    if (reader == NULL) {
        return;
    }
    reader->source.close(reader->iterator);
    batch_columns_free(&reader->joined);
    free(reader->fields);
    free(reader->types);
    free(reader);
}

struct owned_column *scan_reader_take(struct scan_reader *reader,
                                      uint32_t column) {
    struct owned_column *taken = calloc(1, sizeof *taken);
    size_t count = (size_t)reader->batch.row_count;
    int result;

    if (taken == NULL) {
        return NULL;
    }
    result = batch_column_reset(&taken->memory, reader->fields[column].kind);
    if (result == QRES_OK && reader->owner != NULL) {
        batch_column_swap(&taken->memory, &reader->owner->of[column]);
        taken->cells = reader->batch.cells[column];
    } else if (result != QRES_OK ||
               batch_column_append(&taken->memory, &reader->batch.cells[column],
                                   0, count) != QRES_OK ||
               batch_column_lend(&taken->memory, count, &taken->cells) !=
                   QRES_OK) {
        owned_column_free(taken);
        return NULL;
    }
    qres_buffer_free(&taken->memory.marks);
    return taken;
}

void owned_column_free(struct owned_column *column) {
    batch_column_free(&column->memory);
    free(column);
}

int scan_describe_fields(const struct qres_field *fields,
                         const struct qres_logical *types, size_t count,
                         struct qres_buffer *out) {
    for (size_t i = 0; i < count; i++) {
        const struct qres_logical *type = &types[i];
        char codes[96];
        const char *parts[] = {fields[i].name, fields[i].unit, fields[i].zone,
                               type->origin, codes};

        (void)snprintf(codes, sizeof codes, "%u %u %u %u %u %d %d %d %d",
                       (unsigned)fields[i].kind, (unsigned)type->type,
                       (unsigned)type->time_unit, (unsigned)type->precision,
                       (unsigned)type->scale, type->has_nan != 0,
                       type->is_ordered != 0, type->origin != NULL,
                       type->categories != NULL);
        for (size_t k = 0; k < sizeof parts / sizeof *parts; k++) {
            const char *part = parts[k] != NULL ? parts[k] : "";

            RETURN_IF_ERROR(qres_buffer_put(out, part, strlen(part) + 1));
        }
    }
    return QRES_OK;
}

int64_t scan_number_strings(const struct qres_cells *cells, size_t count,
                            int64_t *codes, int64_t *firsts) {
    const struct qres_cells all = {cells->values, NULL, cells->offsets};
    const struct typed_slice slice = {&all, 0, (uint32_t)count};
    struct typed_page_work work = {0};
    int result = typed_page_index(&work, &slice, codes);
    int64_t distinct = 0;

    for (size_t row = 0; result == QRES_OK && distinct < work.words.count;
         row++) {
        if (codes[row] == distinct) {
            firsts[distinct++] = (int64_t)row;
        }
    }
    typed_page_free(&work);
    return result == QRES_OK ? distinct : result;
}
