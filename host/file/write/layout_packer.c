/*
 * layout_packer.c: compresses text whose header repeats or whose rows vary.
 *
 * Module: file/write. Spec: spec/table.md 8.4.
 */
#include "file_write_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"

/* Of a pipe, if the output can be rewound; otherwise the first row group. */
#define PIPE_COPY_SIZE ((size_t)4 << 20)

struct layout_packer {
    struct pack_job job;
    struct pack_counts *counts;
    struct fault *fault;
    uint64_t in_offset; /* of the input and output at the start */
    uint64_t out_size;
    struct qres_layout_guard guard;
    bool is_rewindable; /* the output */
    bool may_restart;
    bool is_stopped;         /* by the guard, for a restart */
    struct qres_buffer copy; /* of the start of a pipe */
    struct pack_copy copying;
};

/* ---- one layout -------------------------------------------------------- */

static int inspect_group(void *context, struct qres_row_reader *group) {
    struct layout_packer *packer = context;
    const struct qres_layout_guard *guard = &packer->guard;
    int result = qres_layout_guard_check(&packer->guard, group);

    packer->is_stopped =
        result == QRES_OK && guard->differs && packer->may_restart;
    if (packer->is_stopped) {
        return QRES_E_RANGE;
    }
    if (packer->copying.is_on &&
        (packer->copy.size > PIPE_COPY_SIZE || !packer->is_rewindable)) {
        packer->copying.is_on = false;
        packer->may_restart = false;
        qres_buffer_free(&packer->copy);
    }
    return result == QRES_OK && guard->misplaced != 0 &&
                   (guard->is_exposed || packer->job.tail != NULL)
               ? QRES_E_DATA
               : result;
}

static int refuse_change(struct layout_packer *packer) {
    memset(packer->fault, 0, sizeof *packer->fault);
    return fault_set(packer->fault, QRES_E_DATA,
                     "the header row changes before row %" PRIu64
                     "; match the columns by name with `qres %s --join`",
                     packer->guard.first_misplaced,
                     packer->job.tail != NULL ? "append" : "compress");
}

/* Rows in another order are stored as malformed rows, unless it restarts. */
static int pack_guarded(struct layout_packer *packer) {
    struct qres_table_start start = *packer->job.start;
    struct pack_job job = packer->job;
    int result = qres_layout_guard_open(&packer->guard, start.dialect);

    start.inspect = inspect_group;
    start.inspector = packer;
    job.start = &start;
    if (packer->may_restart && NATIVE_ONLY(!job.in->can_seek) &&
        result == QRES_OK) {
        packer->copying = (struct pack_copy){&packer->copy, true};
        job.copy = &packer->copying;
        /* Growing by steps would need the old and the new memory at once. */
        result = qres_buffer_put(&packer->copy, NULL, 2 * PIPE_COPY_SIZE);
        packer->copy.size = 0;
        if (result == QRES_OK) {
            result =
                qres_buffer_put(&packer->copy, job.before, job.before_size);
        }
    }
    if (result == QRES_OK) {
        result = pack_table(&job, packer->counts, packer->fault);
    }
    packer->counts->misplaced = packer->guard.misplaced;
    packer->counts->ragged = packer->guard.ragged;
    packer->counts->malformed = packer->guard.malformed;
    if (result == QRES_E_DATA && packer->guard.misplaced != 0) {
        result = refuse_change(packer);
    }
    qres_layout_guard_close(&packer->guard);
    return pack_fail(packer->fault, result);
}

/* ---- several layouts --------------------------------------------------- */

static void rewind_input(struct layout_packer *packer) {
    memset(packer->counts, 0, sizeof *packer->counts);
    if (packer->job.in->can_seek) {
        input_seek(packer->job.in, packer->in_offset);
    }
}

/* Of a pipe, only the part that was copied can be scanned. */
static int scan(struct layout_packer *packer) {
    struct pack_job job = packer->job;
    struct rewritten_input text = {
        .job = &job, .counts = packer->counts, .fault = packer->fault};
    struct input nothing;
    int result = qres_layout_guard_open(&packer->guard, job.start->dialect);

    if (!job.in->can_seek) {
        input_memory(&nothing, (const uint8_t *)"", 0);
        job.in = &nothing;
    }
    job.progress.call = NULL;
    if (result == QRES_OK) {
        result = qres_layout_guard_scan(&packer->guard, rewritten_read, &text);
    }
    qres_rewriter_free(&text.rewriter);
    rewind_input(packer);
    return result;
}

/* Input bytes are counted here, and read by the converter. */
struct converted {
    struct pack_job source;
    struct pack_counts counts;
    struct fault fault;
    struct rewritten_input text;
    struct qres_layout_converter converter;
};

static int read_converted(void *context, struct pack_counts *counts, void *out,
                          size_t size, size_t *got, struct fault *fault) {
    struct converted *input = context;
    const struct qres_layout_converter *converter = &input->converter;
    int result = qres_layout_converter_read(&input->converter, out, size, got);

    counts->bytes = input->counts.bytes;
    if (input->fault.result != QRES_OK) {
        *fault = input->fault;
    }
    if (result != QRES_OK || !NATIVE_ONLY(input->source.tail != NULL)) {
        return result;
    }
    if (converter->tracker.is_unmatched) {
        return fault_set(fault, QRES_E_DATA,
                         "a header row has a column or unit that is not in the "
                         "existing file; rename or remove it");
    }
    return converter->is_ended && converter->malformed > converter->row_count
               ? fault_set(fault, QRES_E_DATA,
                           "most input lines do not have the columns of the "
                           "existing file; compress the input to a new file")
               : QRES_OK;
}

/* `columns` is NULL if the rows continue an existing file. */
static int pack_converted(struct layout_packer *packer, struct pack_job *job,
                          const struct qres_layout_columns *columns) {
    struct qres_table_start start = *job->start;
    struct converted input = {.source = packer->job};
    struct qres_layout_converter *converter = &input.converter;
    int result;

    input.source.progress.call = NULL;
    input.text = (struct rewritten_input){
        .job = &input.source, .counts = &input.counts, .fault = &input.fault};
    converter->rows.read = rewritten_read;
    converter->rows.context = &input.text;
    result =
        columns != NULL
            ? qres_layout_converter_open(converter, columns, NULL)
            : qres_layout_converter_resume(converter, start.dialect,
                                           job->tail->last_text, start.skip);
    start.skip = 0;
    job->start = &start;
    job->convert = read_converted;
    job->converter = &input;
    if (result == QRES_OK) {
        result = pack_table(job, packer->counts, packer->fault);
    } else if (input.fault.result != QRES_OK) {
        *packer->fault = input.fault;
    }
    job->start = NULL;
    job->converter = NULL;
    packer->counts->columns = start.dialect->columns - 1;
    packer->counts->misplaced = converter->unmatched;
    qres_layout_converter_close(converter);
    qres_rewriter_free(&input.text.rewriter);
    return result;
}

static void note_similar_names(struct pack_counts *counts,
                               const struct qres_layout_columns *columns) {
    for (size_t i = 0; i < 2 && columns->similar[1] != 0; i++) {
        (void)snprintf(counts->similar[i], sizeof counts->similar[i], "%s",
                       (const char *)column_union_name(&columns->names,
                                                       columns->similar[i])
                           .text);
    }
}

static int pack_scanned(struct layout_packer *packer) {
    struct pack_job job = packer->job;
    struct qres_dialect dialect = {0};
    struct qres_table_start start = {.dialect = &dialect};
    struct qres_rewrite rewrite = {0};
    const struct qres_layout_columns *columns = &packer->guard.tracker.columns;
    int result = scan(packer);
    bool differs = packer->guard.differs;

    if (job.rewrite != NULL) {
        rewrite = *job.rewrite; /* only its flags are in use */
    }
    rewrite.kind = QRES_REWRITE_LAYOUT;
    if (result == QRES_OK && differs) {
        result =
            qres_layout_columns_dialect(columns, &dialect, &rewrite.layout);
        differs = result != QRES_E_RANGE;
        result = differs ? result : QRES_OK;
    }
    if (result == QRES_OK && differs) {
        job.rewrite = &rewrite;
        job.start = &start;
        result = pack_converted(packer, &job, columns);
    }
    if (NATIVE_ONLY(result == QRES_OK && differs)) {
        note_similar_names(packer->counts, columns);
    }
    qres_layout_guard_close(&packer->guard);
    ARRAY_FREE(&rewrite.layout.edits);
    qres_dialect_free(&dialect);
    packer->may_restart = false;
    return result == QRES_OK && !differs ? pack_guarded(packer) : result;
}

/* More of the pipe may show more columns. */
static int extend_copy(struct layout_packer *packer) {
    size_t size = packer->copy.size;
    size_t got = 0;
    int result = qres_buffer_put(&packer->copy, NULL, PIPE_COPY_SIZE);

    if (result == QRES_OK) {
        result = input_read(packer->job.in, packer->copy.data + size,
                            PIPE_COPY_SIZE, &got, packer->fault);
    }
    packer->copy.size = size + got;
    return result;
}

static int restart(struct layout_packer *packer) {
    struct pack_job *job = &packer->job;

    memset(packer->fault, 0, sizeof *packer->fault);
    if (NATIVE_ONLY(!job->in->can_seek)) {
        int result = packer->is_rewindable ? extend_copy(packer) : QRES_OK;

        if (result != QRES_OK) {
            return result;
        }
        job->before = packer->copy.data;
        job->before_size = packer->copy.size;
    }
    packer->copying.is_on = false;
    rewind_input(packer);
    return job->out->size != packer->out_size
               ? output_restart(job->out, packer->out_size, packer->fault)
               : QRES_OK;
}

static int pack_watched(struct layout_packer *packer) {
    const struct pack_job *job = &packer->job;
    int result;

    if (packer->may_restart && job->in->can_seek && !packer->is_rewindable) {
        return pack_scanned(packer);
    }
    result = pack_guarded(packer);
    if (result != QRES_E_RANGE || !packer->is_stopped) {
        return result;
    }
    result = restart(packer);
    return result == QRES_OK ? pack_scanned(packer) : result;
}

int layout_pack(const struct pack_job *job, struct pack_counts *counts,
                struct fault *fault) {
    unsigned kind =
        job->rewrite != NULL ? job->rewrite->kind : QRES_REWRITE_BYTES;
    struct layout_packer packer = {.job = *job,
                                   .counts = counts,
                                   .fault = fault,
                                   .in_offset = job->in->offset,
                                   .out_size = job->out->size,
                                   .is_rewindable =
                                       output_can_restart(job->out)};
    int result;

    if (NATIVE_ONLY(kind == QRES_REWRITE_LAYOUT)) {
        struct pack_job appending = *job;

        return pack_fail(fault, pack_converted(&packer, &appending, NULL));
    }
    if (!job->watches_layout || job->start == NULL ||
        job->start->dialect->separator == 0 ||
        job->start->dialect->columns == 0 ||
        (kind != QRES_REWRITE_BYTES && kind != QRES_REWRITE_SPACES)) {
        return pack_table(job, counts, fault);
    }
    packer.may_restart = kind == QRES_REWRITE_BYTES && job->tail == NULL;
    result = pack_fail(fault, pack_watched(&packer));
    qres_buffer_free(&packer.copy);
    return result;
}
