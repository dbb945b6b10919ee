/*
 * stored_array.c: the operations on raw samples and NumPy arrays.
 *
 * Module: file/read. Spec: spec/table.md 5.
 */
#include "file_read_private.h"

#include <string.h>

#include "base_platform.h"
#include "native_only.h"
#include "fault.h"
#include "stored_kind.h"
#include "unpacker.h"

/* Interleaving holds a row group twice, so larger ones are decoded in place. */
#define INTERLEAVED_SIZE_MAX ((size_t)8 << 20)

/* The header of an array to which rows were appended is in the last note. */
static int find_last_note(struct restorer *restorer, struct qres_array *array,
                          struct fault *fault) {
    struct input in = *restorer->job->in;
    struct group_index index;
    struct file_reader reader;
    struct source_format source;
    int result = group_index_read(&index, &in, GROUP_INDEX_NO_COLUMN, fault);

    if (result == QRES_OK &&
        index.schema_offset > restorer->reader.schema_offset) {
        result = file_reader_start(&reader, &in, NULL, index.schema_offset,
                                   &source, fault);
        if (result == QRES_OK) {
            qres_array_free(array);
            result =
                qres_array_unpack(array, source.detail, source.detail_size);
        }
        file_reader_close(&reader);
    }
    group_index_free(&index);
    return result;
}

/* Whether the schema holds what the header promises. */
static bool is_array_of(const struct qres_array *array,
                        const struct qres_schema *schema) {
    bool fits = array->channels == schema->column_count;

    for (uint32_t i = 0; fits && i < schema->column_count; i++) {
        fits = schema->columns[i].type == array->type;
    }
    return fits;
}

static int write_head(struct restorer *restorer, struct fault *fault) {
    struct qres_array *array = &restorer->npy.array;
    int result = qres_array_unpack(array, restorer->source.detail,
                                   restorer->source.detail_size);

    if (result == QRES_OK && restorer->job->in->can_seek) {
        result = find_last_note(restorer, array, fault);
    }
    if (result != QRES_OK || !is_array_of(array, &restorer->reader.schema)) {
        return fault_at(fault, QRES_E_DATA, restorer->chunk.offset,
                        "corrupt SCHEMA chunk: invalid NumPy header");
    }
    if (NATIVE_ONLY(restorer->job->reserves) &&
        array->rows < SIZE_MAX / 2 / qres_array_row_size(array)) {
        size_t size =
            array->head.size + (size_t)array->rows * qres_array_row_size(array);

        platform_hint_huge_pages(output_room(restorer->job->out, size), size);
    }
    return output_write(restorer->job->out, array->head.data, array->head.size,
                        fault);
}

static int finish_npy(struct restorer *restorer, struct fault *fault) {
    if (!restorer->reader.is_complete) {
        return QRES_OK; /* unpack() reports the truncation */
    }
    if (restorer->counts->rows != restorer->npy.array.rows) {
        return fault_set(
            fault, QRES_E_DATA,
            restorer->job->in->can_seek
                ? "corrupt file: the row count does not match the stored NumPy "
                  "header"
                : "a NumPy array with appended rows cannot be restored from a "
                  "pipe; specify the file by name");
    }
    return npy_output_finish(&restorer->npy, restorer->job->out, fault);
}

/* ---- samples ------------------------------------------------------------ */

static int make_room(struct restorer *restorer, size_t rows, size_t row_size) {
    restorer->rows = output_room(restorer->job->out, rows * row_size);
    if (restorer->rows == NULL) {
        RETURN_IF_ERROR(ARRAY_RESIZE(&restorer->own_rows, rows * row_size));
        restorer->rows = restorer->own_rows.items;
    }
    return ARRAY_RESIZE(&restorer->cells, rows);
}

/* The width of all samples; 0 if the columns differ. */
static size_t common_width(const struct qres_schema *schema) {
    for (uint32_t i = 1; i < schema->column_count; i++) {
        if (schema->columns[i].type != schema->columns[0].type) {
            return 0;
        }
    }
    return qres_type_width((enum qres_type)schema->columns[0].type);
}

/* Pages decode fastest into contiguous columns, which are then interleaved. */
static int decode_sample_rows(struct restorer *restorer,
                              const struct file_group *group, size_t row_size,
                              struct fault *fault) {
    struct file_reader *reader = &restorer->reader;
    struct file_samples samples = {.cells = restorer->cells.items};
    struct sample_columns columns = {.width = common_width(&reader->schema),
                                     .count = reader->schema.column_count,
                                     .row_count = group->view.row_count};

    if (columns.count == 1 || columns.width == 0 ||
        columns.row_count * row_size > INTERLEAVED_SIZE_MAX) {
        samples.bytes = restorer->rows;
        samples.row_size = row_size;
        return file_reader_columns(reader, group, &samples, fault);
    }
    /* An odd multiple of 16 rows spreads the columns over the cache sets. */
    samples.array_rows = ((columns.row_count + 15) / 16 | 1) * 16;
    restorer->columns.size = 0;
    if (qres_buffer_put(&restorer->columns, NULL,
                        samples.array_rows * row_size + 63) != QRES_OK) {
        return fault_memory(fault);
    }
    samples.bytes = restorer->columns.data;
    samples.bytes += (0 - (uintptr_t)samples.bytes) % 64; /* a cache line */
    RETURN_IF_ERROR(file_reader_columns(reader, group, &samples, fault));
    columns.bytes = samples.bytes;
    columns.stride = samples.array_rows * columns.width;
    interleave_samples(&columns, restorer->rows);
    return QRES_OK;
}

static int restore_samples(struct restorer *restorer, struct fault *fault) {
    const struct qres_schema *schema = &restorer->reader.schema;
    struct file_group group;
    size_t row_size = 0;
    int result =
        file_reader_group(&restorer->reader, &restorer->chunk, &group, fault);

    for (uint32_t i = 0; i < schema->column_count; i++) {
        row_size += qres_type_width((enum qres_type)schema->columns[i].type);
    }
    if (result == QRES_OK && row_size == 0) {
        return fault_at(fault, QRES_E_DATA, restorer->chunk.offset,
                        "corrupt GROUP chunk: no numeric columns");
    }
    if (result == QRES_OK) {
        result = fault_code(
            fault, make_room(restorer, group.view.row_count, row_size));
    }
    if (result == QRES_OK) {
        result = decode_sample_rows(restorer, &group, row_size, fault);
    }
    if (result == QRES_OK) {
        restorer->counts->rows += group.view.row_count;
        result = npy_output_write(&restorer->npy, restorer->rows,
                                  group.view.row_count, row_size,
                                  restorer->job->out, fault);
    }
    return result;
}

static int read_sample_bound(const struct qres_column *column, double *bound) {
    uint64_t bits =
        column->note_size == sizeof bits ? qres_load64(column->note) : 0;

    memcpy(bound, &bits, sizeof *bound);
    return QRES_OK;
}

const struct stored_kind stored_raw = {
    .origin = "raw",
    .words = "raw samples",
    .read_bound = read_sample_bound,
    .adopt_schema = stored_typed_adopt,
    .load_group = stored_typed_load,
    .restore_group = restore_samples,
};

const struct stored_kind stored_npy = {
    .origin = "npy",
    .words = "NumPy array",
    .read_bound = read_sample_bound,
    .adopt_schema = stored_typed_adopt,
    .load_group = stored_typed_load,
    .restore_begin = write_head,
    .restore_group = restore_samples,
    .restore_end = finish_npy,
};
