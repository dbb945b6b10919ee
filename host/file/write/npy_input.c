/*
 * npy_input.c: converts big-endian and Fortran-order arrays while reading.
 *
 * Module: file/write. Spec: spec/table.md 5.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "sample_array.h"

/* Large enough to read 1 KiB at a time from each of 4,096 columns. */
#define NPY_BLOCK_SIZE ((size_t)4 << 20)

static int read_stored(const struct npy_input *input, uint64_t offset,
                       uint8_t *out, size_t size, struct fault *fault) {
    size_t got = 0;
    int result;

    offset += input->array->head.size;
    result = input_read_at(&input->stored, offset, out, size, &got, fault);
    return result == QRES_OK && got != size
               ? fault_at(fault, QRES_E_END, offset + got,
                          "truncated NumPy file: the array data is incomplete; "
                          "copy or save it again")
               : result;
}

static int interleave_columns(struct npy_input *input, uint64_t first,
                              size_t rows, struct fault *fault) {
    const struct qres_array *array = input->array;
    size_t width = qres_type_width(array->type);
    const struct sample_columns columns = {input->column, rows * width, width,
                                           array->channels, rows};

    for (uint32_t i = 0; i < array->channels; i++) {
        RETURN_IF_ERROR(read_stored(input, (i * array->rows + first) * width,
                                    input->column + i * columns.stride,
                                    columns.stride, fault));
    }
    interleave_samples(&columns, input->block);
    return QRES_OK;
}

/* Converts the rows from the one that contains `offset`. */
static int load_block(struct npy_input *input, uint64_t offset,
                      struct fault *fault) {
    const struct qres_array *array = input->array;
    size_t row_size = qres_array_row_size(array);
    uint64_t first = offset / row_size;
    size_t rows = array->rows - first < input->block_rows
                      ? (size_t)(array->rows - first)
                      : input->block_rows;
    int result = array->is_fortran
                     ? interleave_columns(input, first, rows, fault)
                     : read_stored(input, first * row_size, input->block,
                                   rows * row_size, fault);

    input->block_offset = first * row_size;
    input->block_size = result == QRES_OK ? rows * row_size : 0;
    qres_array_swap_bytes(array, input->block, input->block_size);
    return result;
}

static int read_view(void *context, uint64_t offset, void *out, size_t size,
                     size_t *got, struct fault *fault) {
    struct npy_input *input = context;
    const struct qres_buffer *head = &input->array->head;

    *got = 0;
    while (*got < size && offset < input->view.size) {
        uint64_t at = offset - head->size;
        const uint8_t *from;
        size_t count;

        if (offset < head->size) {
            from = head->data + offset;
            count = head->size - (size_t)offset;
        } else {
            if ((at < input->block_offset ||
                 at - input->block_offset >= input->block_size) &&
                load_block(input, at, fault) != QRES_OK) {
                return fault->result;
            }
            from = input->block + (at - input->block_offset);
            count = input->block_size - (size_t)(at - input->block_offset);
        }
        count = count < size - *got ? count : size - *got;
        memcpy((uint8_t *)out + *got, from, count);
        *got += count;
        offset += count;
    }
    return QRES_OK;
}

static int check_stored_size(const struct npy_input *input,
                             struct fault *fault) {
    const struct qres_array *array = input->array;
    size_t row_size = qres_array_row_size(array);
    uint64_t size = input->stored.size;
    uint64_t end;

    if (size < array->head.size ||
        (size - array->head.size) / row_size < array->rows) {
        return fault_at(fault, QRES_E_END, size,
                        "truncated NumPy file: the array data is incomplete; "
                        "copy or save it again");
    }
    end = array->head.size + array->rows * row_size;
    return size == end ? QRES_OK
                       : fault_at(fault, QRES_E_DATA, end,
                                  "unexpected data after the end of the NumPy "
                                  "array; save one array per file");
}

int npy_input_open(struct npy_input *input, const struct qres_array *array,
                   struct pack_job *job, struct fault *fault) {
    int result = QRES_OK;

    *input = (struct npy_input){
        .array = array, .stored = *job->in, .spool = {.fd = -1}};
    input->block_rows = NPY_BLOCK_SIZE / qres_array_row_size(array);
    input->block = malloc(NPY_BLOCK_SIZE);
    input->column = malloc(NPY_BLOCK_SIZE);
    if (input->block == NULL || input->column == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    /* Seeking backwards in a gzip file inflates it again from the start. */
    if (!job->in->can_seek || (job->in->is_unpacked && array->is_fortran)) {
        result = pack_spool(job, &input->spool, &input->stored, fault);
    }
    if (result == QRES_OK) {
        result = check_stored_size(input, fault);
    }
    input->view = (struct input){.name = job->in->name,
                                 .source = read_view,
                                 .context = input,
                                 .fd = -1,
                                 .can_seek = true,
                                 .size = input->stored.size,
                                 .offset = array->head.size};
    job->in = &input->view;
    job->before_size = array->head.size;
    return result;
}

void npy_input_close(struct npy_input *input) {
    output_close(&input->spool);
    free(input->block);
    free(input->column);
}
