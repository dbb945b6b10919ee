/*
 * row_queue.c: a priority queue of rows by time, in bounded memory.
 *
 * Module: base/io.
 */
#include "fault.h"
#include "input.h"
#include "row_queue.h"

#include <stdlib.h>
#include <string.h>

#define RUN_BUFFER_SIZE 16384

/* Sorted rows in the temporary file, each followed by its bytes. */
struct queue_run {
    uint64_t offset; /* of what is not in `buffer` yet */
    uint64_t end;
    struct qres_buffer buffer;
    size_t at; /* of the bytes of its first row */
};

static bool is_before(const struct queued_row *a, const struct queued_row *b) {
    if (a->time_ns != b->time_ns) {
        return a->time_ns < b->time_ns;
    }
    return a->rank != b->rank ? a->rank < b->rank : a->arrival < b->arrival;
}

/* ---- binary heaps ------------------------------------------------------- */

static int heap_add(struct queued_rows *heap, struct queued_row row) {
    size_t at = heap->count;
    struct queued_row *rows;

    RETURN_IF_ERROR(ARRAY_EXTEND(heap, 1));
    rows = heap->items;
    for (; at != 0 && is_before(&row, &rows[(at - 1) / 2]); at = (at - 1) / 2) {
        rows[at] = rows[(at - 1) / 2];
    }
    rows[at] = row;
    return QRES_OK;
}

static void heap_pop(struct queued_rows *heap) {
    struct queued_row *rows = heap->items;
    size_t count = --heap->count;
    const struct queued_row row = rows[count];
    size_t at = 0;

    for (size_t child = 1; child < count; child = 2 * at + 1) {
        child += child + 1 < count && is_before(&rows[child + 1], &rows[child]);
        if (!is_before(&rows[child], &row)) {
            break;
        }
        rows[at] = rows[child];
        at = child;
    }
    rows[at] = row;
}

/* ---- rows in memory ----------------------------------------------------- */

static const struct queued_row *first_in_memory(const struct row_queue *queue) {
    return queue->rows.count != 0 ? &queue->rows.items[queue->first] : NULL;
}

static void pop_from_memory(struct row_queue *queue) {
    queue->live_size -=
        sizeof(struct queued_row) + queue->rows.items[queue->first].size;
    if (queue->is_heap) {
        heap_pop(&queue->rows);
    } else {
        queue->first++;
    }
    if (queue->live_size == 0) {
        queue->rows.count = 0;
        queue->bytes.size = 0;
        queue->first = 0;
        queue->is_heap = false;
    }
}

/* What remains is sorted, and therefore also a heap. */
static void drop_departed(struct row_queue *queue) {
    ARRAY_REMOVE(&queue->rows, 0, queue->first);
    queue->first = 0;
}

static int compact(struct row_queue *queue) {
    struct queued_row *rows = queue->rows.items;
    struct qres_buffer bytes = {0};

    RETURN_IF_ERROR(qres_buffer_put(&bytes, NULL, queue->live_size));
    drop_departed(queue);
    bytes.size = 0;
    for (size_t i = 0; i < queue->rows.count; i++) {
        memcpy(bytes.data + bytes.size, queue->bytes.data + rows[i].place,
               rows[i].size);
        rows[i].place = (uint32_t)bytes.size;
        bytes.size += rows[i].size;
    }
    qres_buffer_free(&queue->bytes);
    queue->bytes = bytes;
    return QRES_OK;
}

/* Merges the sorted rows below `right` with those from there to `end`. */
static void merge_sorted(struct queued_row *rows, size_t right, size_t end,
                         struct queued_row *spare) {
    size_t at = right;

    while (at != 0 && is_before(&rows[right], &rows[at - 1])) {
        at--;
    }
    memcpy(spare, rows + at, (right - at) * sizeof *rows);
    while (at < right) {
        rows[at++] = right < end && is_before(&rows[right], spare)
                         ? rows[right++]
                         : *spare++;
    }
}

int row_queue_sort(struct row_queue *queue) {
    size_t count = queue->is_heap ? queue->rows.count : 0;
    struct queued_row *spare = malloc(count * sizeof *spare + 1);

    RETURN_IF_ERROR(spare != NULL ? QRES_OK : QRES_E_MEMORY);
    for (size_t width = 1; width < count; width *= 2) {
        for (size_t at = 0; at + width < count; at += 2 * width) {
            merge_sorted(queue->rows.items + at, width,
                         count - at < 2 * width ? count - at : 2 * width,
                         spare);
        }
    }
    free(spare);
    queue->is_heap = false;
    return QRES_OK;
}

/* ---- rows in the temporary file ----------------------------------------- */

int row_queue_scratch(struct output *file, struct fault *fault) {
    struct fault cause = {0};
    int result = output_scratch(file, &cause);

    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result == QRES_E_MEMORY ? result : QRES_E_IO,
                           "%.140s; set TMPDIR to a writable directory",
                           cause.reason);
}

/* Makes `size` bytes available at run->at. */
static int fill_run(struct row_queue *queue, struct queue_run *run, size_t size,
                    struct fault *fault) {
    struct qres_buffer *buffer = &run->buffer;
    size_t kept = buffer->size - run->at;
    size_t wanted = size > RUN_BUFFER_SIZE ? size : RUN_BUFFER_SIZE;
    struct input file;
    size_t got = 0;

    if (kept >= size) {
        return QRES_OK;
    }
    if (kept != 0) {
        memmove(buffer->data, buffer->data + run->at, kept);
    }
    buffer->size = kept;
    run->at = 0;
    wanted = wanted - kept < run->end - run->offset
                 ? wanted - kept
                 : (size_t)(run->end - run->offset);
    if (fault_code(fault, qres_buffer_put(buffer, NULL, wanted)) != QRES_OK ||
        output_reread(&queue->file, &file, fault) != QRES_OK ||
        input_read_at(&file, run->offset, buffer->data + kept, wanted, &got,
                      fault) != QRES_OK) {
        return fault->result;
    }
    run->offset += got;
    return kept + got >= size
               ? QRES_OK
               : fault_set(fault, QRES_E_IO,
                           "the temporary file is truncated; check TMPDIR");
}

static int advance_run(struct row_queue *queue, uint32_t index,
                       struct fault *fault) {
    struct queue_run *run = &queue->runs.items[index];
    struct queued_row row;

    if (run->at == run->buffer.size && run->offset == run->end) {
        qres_buffer_free(&run->buffer);
        return QRES_OK;
    }
    RETURN_IF_ERROR(fill_run(queue, run, sizeof row, fault));
    memcpy(&row, run->buffer.data + run->at, sizeof row);
    run->at += sizeof row;
    row.place = index;
    RETURN_IF_ERROR(fill_run(queue, run, row.size, fault));
    return fault_code(fault, heap_add(&queue->heads, row));
}

static int write_queue_run(struct row_queue *queue, struct fault *fault) {
    struct queue_run run = {.offset = queue->file.size};

    RETURN_IF_ERROR(row_queue_sort(queue));
    while (queue->live_size != 0) {
        const struct queued_row *row = &queue->rows.items[queue->first];

        RETURN_IF_ERROR(output_write(&queue->file, row, sizeof *row, fault));
        RETURN_IF_ERROR(output_write(
            &queue->file, queue->bytes.data + row->place, row->size, fault));
        pop_from_memory(queue);
    }
    run.end = queue->file.size;
    RETURN_IF_ERROR(ARRAY_PUSH(&queue->runs, run));
    return advance_run(queue, (uint32_t)queue->runs.count - 1, fault);
}

static int spill(struct row_queue *queue, struct fault *fault) {
    struct fault cause = {0};

    if (!queue->has_file) {
        queue->has_file = true;
        RETURN_IF_ERROR(row_queue_scratch(&queue->file, fault));
    }
    return fault_code(&cause, write_queue_run(queue, &cause)) == QRES_E_IO
               ? fault_set(fault, QRES_E_IO,
                           "temporary file: %.100s; set TMPDIR to a directory "
                           "with more space",
                           cause.reason)
               : fault_code(fault, cause.result);
}

/* ---- the queue ---------------------------------------------------------- */

int row_queue_add(struct row_queue *queue, struct queued_row row,
                  const uint8_t *bytes, struct fault *fault) {
    size_t budget = queue->budget != 0 ? queue->budget : ROW_QUEUE_BUDGET;
    int result = QRES_OK;

    if (queue->live_size != 0 &&
        (queue->rows.count + 1) * sizeof row + queue->bytes.size + row.size >
            budget) {
        result = queue->live_size < budget / 2 ? compact(queue)
                                               : spill(queue, fault);
    }
    if (result != QRES_OK) {
        return fault_code(fault, result);
    }
    row.arrival = queue->arrivals++;
    row.place = (uint32_t)queue->bytes.size;
    if (!queue->is_heap && queue->rows.count != 0 &&
        is_before(&row, &queue->rows.items[queue->rows.count - 1])) {
        drop_departed(queue);
        queue->is_heap = true;
    }
    /* The spare byte gives even an empty row an address. */
    result = qres_buffer_put(&queue->bytes, NULL, (size_t)row.size + 1);
    if (result == QRES_OK) {
        memcpy(queue->bytes.data + row.place, bytes, row.size);
        queue->bytes.size--;
        result = queue->is_heap && !queue->is_batch
                     ? heap_add(&queue->rows, row)
                     : ARRAY_PUSH(&queue->rows, row);
    }
    if (result != QRES_OK) {
        return fault_code(fault, result);
    }
    queue->live_size += sizeof row + row.size;
    return QRES_OK;
}

static bool is_first_in_file(const struct row_queue *queue) {
    return queue->heads.count != 0 &&
           (queue->rows.count == 0 ||
            is_before(queue->heads.items, first_in_memory(queue)));
}

const struct queued_row *row_queue_peek(const struct row_queue *queue,
                                        const uint8_t **bytes) {
    const struct queued_row *row = first_in_memory(queue);

    if (is_first_in_file(queue)) {
        const struct queue_run *run;

        row = queue->heads.items;
        run = &queue->runs.items[row->place];
        *bytes = run->buffer.data + run->at;
    } else if (row != NULL) {
        *bytes = queue->bytes.data + row->place;
    }
    return row;
}

int row_queue_pop(struct row_queue *queue, struct fault *fault) {
    struct queued_row row;

    if (!is_first_in_file(queue)) {
        QRES_ASSERT(queue->live_size != 0);
        pop_from_memory(queue);
        return QRES_OK;
    }
    row = *queue->heads.items;
    heap_pop(&queue->heads);
    queue->runs.items[row.place].at += row.size;
    return advance_run(queue, row.place, fault);
}

void row_queue_free(struct row_queue *queue) {
    for (size_t i = 0; i < queue->runs.count; i++) {
        qres_buffer_free(&queue->runs.items[i].buffer);
    }
    if (queue->has_file) {
        output_close(&queue->file);
    }
    ARRAY_FREE(&queue->rows);
    qres_buffer_free(&queue->bytes);
    ARRAY_FREE(&queue->runs);
    ARRAY_FREE(&queue->heads);
    *queue = (struct row_queue){0};
}
