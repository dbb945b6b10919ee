/*
 * unpacker.c: restores the original input from a .qres file.
 *
 * Module: file/read.
 */
#include "file_read_private.h"

#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "thread_pool.h"
#include "unpacker.h"
#include "stored_kind.h"

static int begin_restoring(struct restorer *restorer, struct fault *fault) {
    enum source_kind wanted = restorer->job->wanted;
    const char *suffix = source_suffix(restorer->source.kind);

    if (NATIVE_ONLY(restorer->job->form != QRES_ORIGINAL &&
                    restorer->job->form != source_form(&restorer->source))) {
        return fault_set(fault, QRES_E_ARG,
                         "cannot convert a file from a pipe to the format of "
                         "the output's extension; specify the file by name, "
                         "or use `qres cat`");
    }
    if (NATIVE_ONLY(wanted == SOURCE_RAW) && !restorer->kind->is_table) {
        restorer->kind = &stored_raw; /* the samples without their header */
    } else if (NATIVE_ONLY(wanted != SOURCE_COUNT) &&
               strcmp(source_suffix(wanted), suffix) != 0) {
        return fault_set(
            fault, QRES_E_ARG,
            "the file was created from %s input and cannot be restored as %s; "
            "keep the original extension, or convert it with `qres cat`",
            suffix, source_suffix(wanted));
    }
    return restorer->kind->restore_begin != NULL
               ? restorer->kind->restore_begin(restorer, fault)
               : QRES_OK;
}

static int restore_schema(struct restorer *restorer, struct fault *fault) {
    const struct stored_walk walk = {&restorer->reader, &restorer->chunk,
                                     &restorer->table, &restorer->text,
                                     &restorer->typed};
    bool is_first = !restorer->begun;

    if (is_first) {
        RETURN_IF_ERROR(source_format_read(&restorer->reader.schema,
                                           &restorer->source, fault));
        restorer->kind = stored_kind_of(restorer->source.kind);
        restorer->begun = true;
    }
    if (restorer->kind->is_table) {
        RETURN_IF_ERROR(restorer->kind->adopt_schema(&walk, fault));
    }
    return is_first ? begin_restoring(restorer, fault) : QRES_OK;
}

static int restore_chunk(struct restorer *restorer, struct fault *fault) {
    switch (restorer->chunk.view.type) {
    case QRES_CHUNK_SCHEMA:
        return restore_schema(restorer, fault);
    case QRES_CHUNK_GROUP:
        return restorer->kind->restore_group(restorer, fault);
    default:
        return QRES_OK;
    }
}

/*
 * Threads take groups of text side by side where there are several, else the
 * pages of one.
 */
static int next_chunk(struct restorer *restorer, struct fault *fault) {
    const struct qres_crew none = {0};
    struct qres_crew crew = qres_threads_crew(restorer->job->threads);

    restorer->is_parallel = crew.worker_count > 1 && restorer->text != NULL &&
                            file_reader_has_groups(&restorer->reader);
    file_reader_lend(&restorer->reader, restorer->is_parallel ? &none : &crew);
    return file_reader_next(&restorer->reader, &restorer->chunk, fault);
}

int unpack(const struct unpack_job *job, struct unpack_counts *counts,
           struct fault *fault) {
    struct restorer restorer = {.kind = &stored_raw};
    int result;

    QRES_ASSERT(job->wanted <= SOURCE_COUNT && job->out != NULL);
    memset(counts, 0, sizeof *counts);
    restorer.job = job;
    restorer.counts = counts;
    restorer.fault = fault;
    result = file_reader_open(&restorer.reader, job->in, job->prior, fault);
    while (result == QRES_OK) {
        result = next_chunk(&restorer, fault);
        if (result != QRES_OK || restorer.chunk.view.type == 0) {
            break;
        }
        result = restore_chunk(&restorer, fault);
        if (result == QRES_OK) {
            result = progress_tell(&job->progress, restorer.reader.offset,
                                   job->in->size, fault);
        }
    }
    if (result == QRES_OK && restorer.kind->restore_end != NULL) {
        result = restorer.kind->restore_end(&restorer, fault);
    }
    if (result == QRES_OK && !restorer.reader.is_complete) {
        result = fault_at(fault, QRES_E_END, restorer.reader.offset,
                          "truncated file: missing END chunk");
    }
    npy_output_close(&restorer.npy);
    qres_table_decoder_close(restorer.text);
    table_restorer_close(&restorer.table);
    typed_export_close(&restorer.export);
    typed_table_close(&restorer.typed);
    rewritten_close(&restorer.spelled);
    file_reader_close(&restorer.reader);
    ARRAY_FREE(&restorer.cells);
    ARRAY_FREE(&restorer.own_rows);
    qres_buffer_free(&restorer.columns);
    return result;
}
