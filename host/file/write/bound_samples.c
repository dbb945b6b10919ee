/*
 * bound_samples.c: samples rounded within their bounds.
 *
 * Module: file/write.
 */
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_write_private.h"
#include "quantum.h"

#define PEEK_SIZE     ((size_t)1 << 20)
#define ROUNDING_ROWS 256

/*
 * The first rows, which tell the decimals of each column; they are read
 * again from job->before.
 */
static int peek(struct bound_samples *samples, struct pack_job *job,
                struct pack_counts *counts, struct fault *fault) {
    uint64_t start = counts->bytes;
    size_t size = (size_t)start + PEEK_SIZE;
    size_t got = 0;
    int result;

    size = size > job->before_size ? size : job->before_size;
    samples->peeked = malloc(size);
    if (samples->peeked == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    counts->bytes = 0;
    result = pack_read(job, counts, samples->peeked, size, &got, fault);
    counts->bytes = start;
    job->before = samples->peeked;
    job->before_size = got;
    return result;
}

static int selection_begin(struct bound_samples *samples,
                           const struct pack_job *job, uint64_t start,
                           struct qres_column *column, uint32_t index,
                           double bound) {
    enum qres_type type = (enum qres_type)column->type;
    size_t width = qres_type_width(type);
    size_t row_size = width * samples->columns;
    size_t size =
        job->before_size > start ? (size_t)(job->before_size - start) : 0;
    size_t rows = size / row_size;
    struct qres_quantum *quantum = &samples->quanta[index];
    uint8_t *note = samples->notes + (size_t)index * BOUND_NOTE_SIZE;
    const struct qres_quantum_goal goal = {
        .type = type, .bound = bound, .level = job->level};
    int64_t *cells;
    int result;

    rows = rows < QRES_ROWS_MAX ? rows : QRES_ROWS_MAX;
    cells = malloc(rows * sizeof *cells + 1);
    if (cells == NULL) {
        return QRES_E_MEMORY;
    }
    qres_type_load(type, job->before + start + index * width, row_size, rows,
                   cells);
    result = qres_quantum_init(quantum, &goal, cells, rows);
    free(cells);
    column->front = quantum->front;
    if (quantum->front.step != 0) {
        bound_note_pack(bound, note);
        column->note = note;
        column->note_size = BOUND_NOTE_SIZE;
    }
    return result;
}

int bound_samples_open(struct bound_samples *samples, struct pack_job *job,
                       struct pack_counts *counts, struct qres_column *columns,
                       uint32_t count, struct fault *fault) {
    struct qres_schema schema = {0, count, 0, NULL, columns};
    uint64_t start = counts->bytes;
    struct bounds bounds = {0};
    int result;

    memset(samples, 0, sizeof *samples);
    samples->columns = count;
    samples->quanta = calloc(count, sizeof *samples->quanta);
    samples->notes = calloc(count, BOUND_NOTE_SIZE);
    result = samples->quanta != NULL && samples->notes != NULL
                 ? bounds_read(&bounds, &job->choice, &schema, fault)
                 : fault_memory(fault);
    if (result == QRES_OK) {
        result = bounds_measure_samples(&bounds, job->in, start,
                                        (enum qres_type)columns[0].type, fault);
    }
    if (result == QRES_OK) {
        result = peek(samples, job, counts, fault);
    }
    for (uint32_t i = 0; result == QRES_OK && i < count; i++) {
        result = selection_begin(samples, job, start, &columns[i], i,
                                 bounds.absolute[i]);
    }
    bounds_close(&bounds);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot apply the error bound: %s",
                           qres_result_text(result));
}

/* Looks for missing-value codes, or else rounds. */
static void pass_over_samples(const struct bound_samples *samples,
                              uint8_t *rows, size_t count, bool looks) {
    enum qres_type type = samples->quanta[0].type;
    size_t width = qres_type_width(type);
    size_t row_size = width * samples->columns;
    int64_t cells[ROUNDING_ROWS];

    for (size_t row = 0; row < count; row += ROUNDING_ROWS) {
        size_t block =
            count - row < ROUNDING_ROWS ? count - row : ROUNDING_ROWS;

        for (uint32_t i = 0; i < samples->columns; i++) {
            uint8_t *first = rows + row * row_size + i * width;

            qres_type_load(type, first, row_size, block, cells);
            if (looks) {
                qres_quantum_look(&samples->quanta[i], cells, block);
                continue;
            }
            qres_quantum_round_cells(&samples->quanta[i], cells, block);
            qres_type_store(type, cells, block, first, row_size);
        }
    }
}

void bound_samples_round(const struct bound_samples *samples, uint8_t *rows,
                         size_t count) {
    pass_over_samples(samples, rows, count, true);
    pass_over_samples(samples, rows, count, false);
}

void bound_samples_close(struct bound_samples *samples) {
    free(samples->quanta);
    free(samples->peeked);
    free(samples->notes);
}
