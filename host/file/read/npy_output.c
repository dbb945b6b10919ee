/*
 * npy_output.c: restores the byte order and Fortran order of an array.
 *
 * Module: file/read. Spec: spec/table.md 5.
 *
 * A Fortran-order file starts with all rows of its first column. Decoding the
 * file once per column would read it up to 4,096 times, so the row groups are
 * decoded once into a spool, from which the columns are collected.
 */
#include "fault.h"
#include "file_read_private.h"

#include <string.h>

#define SPOOL_MEMORY_MAX ((size_t)16 << 20)

static void open_spool(struct npy_output *output, const struct output *out) {
    const struct qres_array *array = &output->array;
    struct fault ignored = {0};

    output->has_spool = true;
    if (!out->in_memory &&
        array->rows > SPOOL_MEMORY_MAX / qres_array_row_size(array)) {
        if (output_scratch(&output->spool, &ignored) == QRES_OK) {
            return;
        }
        /* WebAssembly and read-only containers have no temporary files. */
        output_close(&output->spool);
    }
    output_memory(&output->spool);
}

static int spool_columns(struct npy_output *output, const uint8_t *rows,
                         size_t count, struct fault *fault) {
    size_t width = qres_type_width(output->array.type);
    size_t row_size = qres_array_row_size(&output->array);
    int result = QRES_OK;

    output->column.size = 0;
    if (qres_buffer_put(&output->column, NULL, count * width) != QRES_OK ||
        ARRAY_PUSH(&output->batch_rows, count) != QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (size_t at = 0; at < row_size && result == QRES_OK; at += width) {
        for (size_t row = 0; row < count; row++) {
            memcpy(output->column.data + row * width,
                   rows + row * row_size + at, width);
        }
        result = output_write(&output->spool, output->column.data,
                              count * width, fault);
    }
    return result;
}

int npy_output_write(struct npy_output *output, uint8_t *rows, size_t count,
                     size_t row_size, struct output *out, struct fault *fault) {
    const struct qres_array *array = &output->array;

    if (qres_array_is_converted(array) &&
        row_size != qres_array_row_size(array)) {
        return fault_set(
            fault, QRES_E_DATA,
            "corrupt GROUP chunk: the columns do not match the NumPy header");
    }
    qres_array_swap_bytes(array, rows, count * row_size);
    if (!array->is_fortran) {
        return output_write(out, rows, count * row_size, fault);
    }
    /* The caller reports a row count that differs from the header. */
    output->row_count += count;
    if (count == 0 || output->row_count > array->rows) {
        return QRES_OK;
    }
    if (!output->has_spool) {
        open_spool(output, out);
    }
    return spool_columns(output, rows, count, fault);
}

static int write_spooled_column(struct npy_output *output,
                                const struct input *spool, uint32_t index,
                                struct output *out, struct fault *fault) {
    const size_t *batch_rows = output->batch_rows.items;
    size_t batch_count = output->batch_rows.count;
    uint64_t offset = 0;
    int result = QRES_OK;

    for (size_t i = 0; i < batch_count && result == QRES_OK; i++) {
        size_t size = batch_rows[i] * qres_type_width(output->array.type);
        size_t got = 0;

        /* The column buffer has grown to the size of the largest batch. */
        result = input_read_at(spool, offset + (uint64_t)index * size,
                               output->column.data, size, &got, fault);
        if (result == QRES_OK) {
            result = got == size
                         ? output_write(out, output->column.data, size, fault)
                         : fault_set(fault, QRES_E_IO,
                                     "a temporary file was truncated; check "
                                     "the free disk space and retry");
        }
        offset += (uint64_t)output->array.channels * size;
    }
    return result;
}

int npy_output_finish(struct npy_output *output, struct output *out,
                      struct fault *fault) {
    struct input spool;
    int result = QRES_OK;

    if (!output->has_spool) {
        return QRES_OK;
    }
    if (output->spool.in_memory) {
        input_memory(&spool, output->spool.memory, (size_t)output->spool.size);
    } else {
        result = output_reread(&output->spool, &spool, fault);
    }
    for (uint32_t i = 0; i < output->array.channels && result == QRES_OK; i++) {
        result = write_spooled_column(output, &spool, i, out, fault);
    }
    return result;
}

void npy_output_close(struct npy_output *output) {
    if (output->has_spool) {
        output_close(&output->spool);
    }
    qres_array_free(&output->array);
    ARRAY_FREE(&output->batch_rows);
    qres_buffer_free(&output->column);
}
