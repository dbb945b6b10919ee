/*
 * format_import.c: stores the batches that a format reads as a typed table.
 *
 * Module: file/write. Spec: spec/table.md 10.
 */
#include "file_write_private.h"

#include "fault.h"
#include "format_table.h"
#include "typed_table.h"

struct format_import {
    struct format_reader reader; /* first, so that its functions can cast it */
    const struct pack_job *job;
    struct batch_schema schema;
    struct typed_packer packer;
    uint64_t row_count;
    struct import_target *target; /* or NULL */
};

static int begin_imported_table(struct format_reader *reader,
                                const struct qres_field *fields,
                                const struct qres_logical *types,
                                uint32_t count) {
    struct format_import *import = (struct format_import *)reader;
    struct pack_job job = *import->job;

    QRES_ASSERT(import->packer.schema == NULL);
    import->packer.chooses_time = import->target == NULL;
    import->packer.checks_times = import->target == NULL;
    job.progress.call = NULL; /* the packer would report rows, not bytes */
    import->row_count = 0;
    batch_schema_free(&import->schema);
    RETURN_IF_ERROR(batch_schema_copy(&import->schema, fields, types, count,
                                      NULL, reader->fault));
    RETURN_IF_ERROR(typed_schema_check(&import->schema, reader->fault));
    if (import->target != NULL && import->target->is_trial) {
        return QRES_OK;
    }
    return typed_packer_open(&import->packer, &job,
                             import->target != NULL ? import->target->schema
                                                    : &import->schema,
                             reader->fault);
}

static int take_imported_batch(struct format_reader *reader,
                               const struct qres_batch *batch) {
    struct format_import *import = (struct format_import *)reader;
    struct qres_batch rows = *batch;

    QRES_ASSERT(import->schema.fields != NULL);
    RETURN_IF_ERROR(batch_check_cells(&import->schema, batch, import->row_count,
                                      TYPED_STRINGS_MAX, reader->fault));
    if (import->target != NULL) {
        RETURN_IF_ERROR(import->target->convert(import->target, &import->schema,
                                                &rows, import->row_count,
                                                reader->fault));
    }
    import->row_count += batch->row_count;
    if (import->target == NULL || !import->target->is_trial) {
        RETURN_IF_ERROR(
            typed_packer_push(&import->packer, &rows, reader->fault));
    }
    return progress_tell(&import->job->progress, reader->in->offset,
                         reader->in->size, reader->fault);
}

static int import_batches(struct format_import *import, struct output *spool,
                          struct pack_counts *counts) {
    const struct pack_job *job = import->job;
    struct format_reader *reader = &import->reader;

    if (job->choice.relative != NULL) {
        return fault_set(
            reader->fault, QRES_E_ARG,
            "--max-error-rel does not apply to %s input; use --max-error",
            job->imported->name);
    }
    /* Seeking backwards in a gzip file would unpack it again each time. */
    if (!job->in->can_seek || job->in->is_unpacked ||
        job->in->offset != job->before_size) {
        RETURN_IF_ERROR(pack_spool(job, spool, reader->in, reader->fault));
    }
    if (import->target != NULL) {
        input_seek(reader->in, 0);
        import->target->is_trial = true;
        RETURN_IF_ERROR(job->imported->read(reader));
        import->target->is_trial = false;
    }
    input_seek(reader->in, 0);
    *counts = (struct pack_counts){.bytes = reader->in->size};
    RETURN_IF_ERROR(job->imported->read(reader));
    QRES_ASSERT(import->packer.schema != NULL);
    return typed_packer_finish(&import->packer, counts, reader->fault);
}

int pack_imported_format(const struct pack_job *job,
                         struct import_target *target,
                         struct pack_counts *counts, struct fault *fault) {
    struct input in = *job->in;
    struct output spool = {.fd = -1};
    struct format_import import = {
        .reader = {&in, fault, begin_imported_table, take_imported_batch},
        .job = job,
        .target = target};
    int result = import_batches(&import, &spool, counts);

    typed_packer_close(&import.packer);
    batch_schema_free(&import.schema);
    output_close(&spool);
    return pack_fail(fault, result);
}
