/*
 * appender_rewrite.c: rewrites a table whose decimals require more digits.
 *
 * Module: file/library. Spec: spec/inference.md 11. The rewrite is atomic and
 * changes no value, so it need not be undone if the new rows then fail.
 */
#include <string.h>

#include "append_job.h"
#include "file_library_private.h"

static int write_refined_table(struct qres_appender *appender, struct input *in,
                               const struct batch_schema *columns,
                               struct output *out, struct fault *fault) {
    const struct pack_job next = {.out = out, .crew = appender->wish.crew};
    struct append_job job = {0};
    int result;

    RETURN_IF_ERROR(input_open(in, appender->target, fault));
    RETURN_IF_ERROR(output_open(out, appender->target, true, fault));
    result = append_job_open(&job, in, NULL, fault);
    if (result == QRES_OK) {
        result = typed_append_refine(&job, columns, &next, fault);
    }
    append_job_close(&job);
    return result;
}

int appender_refine(struct qres_appender *appender,
                    const struct batch_schema *columns, struct fault *fault) {
    struct output out = {.fd = -1};
    struct input in = {.fd = -1};
    int lock = -1;
    int result;

    QRES_ASSERT(appender->mode == QRES_APPEND);
    /* The mark of an obsolete log would not match the new file. */
    RETURN_IF_ERROR(row_tail_repair(&appender->tail, fault));
    RETURN_IF_ERROR(row_tail_sync(&appender->tail, fault));
    result = append_lock(&lock, appender->target, fault);
    if (result == QRES_OK) {
        result = write_refined_table(appender, &in, columns, &out, fault);
    }
    input_close(&in);
    result = output_finish(&out, result, fault);
    if (lock >= 0) {
        (void)platform_close(lock);
    }
    return result;
}

bool appender_refine_for_text(struct qres_appender *appender,
                              const struct row_text *rows,
                              struct fault *fault) {
    struct typed_retry retry = {.is_for_decimals = true};
    struct append_job job = {0};
    struct fault trial = {0};
    struct pack_counts counts;
    struct input file = {.fd = -1};
    struct input text;
    struct output unused;
    struct pack_job next = {.in = &text, .out = &unused};

    if (fault->result != QRES_E_RANGE || appender->mode != QRES_APPEND ||
        appender->found != TARGET_TYPED || rows->kind == ROWS_TYPED) {
        return false;
    }
    input_memory(&text, rows->bytes, rows->size);
    output_memory(&unused);
    if (input_open(&file, appender->target, &trial) == QRES_OK &&
        append_job_open(&job, &file, NULL, &trial) == QRES_OK) {
        job.retry = &retry;
        job.is_logged = true;
        (void)(rows->kind == ROWS_ONLY
                   ? append_job_rows(&job, &next, &counts, &trial)
                   : append_job_pack(&job, &next, 0, 0, &counts, &trial));
    }
    append_job_close(&job);
    input_close(&file);
    output_close(&unused);
    if (retry.text.size != 0) {
        memset(fault, 0, sizeof *fault);
        (void)appender_refine(appender, &retry.columns, fault);
    }
    batch_schema_free(&retry.columns);
    qres_buffer_free(&retry.text);
    return fault->result == QRES_OK;
}
