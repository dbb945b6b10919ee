/*
 * files_verify.c: whether a file is whole, and every fault if it is not.
 *
 * Module: file/library; door: qres-files.h.
 */
#include <stdlib.h>

#include "file_library_private.h"
#include "open_file.h"
#include "thread_pool.h"
#include "verify.h"

/* The first fault in `error`, each of them to the program. */
static int tell(const struct qres_file *file, const struct check *check,
                struct qres_checked *checked, struct qres_error *error) {
    *checked = (struct qres_checked){check->rows, check->group_total,
                                     check->page_total, check->fault_count};
    for (size_t i = 0; i < check->fault_count; i++) {
        (void)files_fail_at(file, &check->faults[i], i == 0 ? error : NULL);
    }
    return check->fault_count != 0 ? check->faults[0].result : QRES_OK;
}

struct verify_passes {
    struct qres_file *file;
    struct check *check;
    struct input in; /* a copy, because the first pass advances the file's */
    struct fault record_fault;
    int record_result;
};

/* Task: the chunks, on the calling thread, or the schema record. */
static void run_verify_pass(void *context, uint32_t index, uint32_t worker) {
    struct verify_passes *passes = context;
    struct qres_file *file = passes->file;
    struct progress progress = {file->options.progress, file->options.context};

    if (index == 0) {
        check_all(passes->check, &file->in, &file->prior.prior, &progress);
    } else if (worker != 0 || passes->check->fault_count == 0) {
        passes->record_result = schema_record_verify(
            &passes->in, &file->prior.prior, &passes->record_fault);
    }
}

static void run_verify_passes(struct qres_file *file, struct check *check) {
    struct verify_passes passes = {
        .file = file, .check = check, .in = file->in};
    struct qres_threads *threads = files_threads(file);

    check->crew = qres_threads_crew(threads);
    qres_threads_run(&check->crew, run_verify_pass, &passes, 2);
    qres_threads_close(threads);
    if (check->fault_count == 0 && passes.record_result != QRES_OK) {
        check_note(check, &passes.record_fault);
    }
}

int qres_verify(const char *path, const struct qres_options *options,
                struct qres_checked *checked, struct qres_error *error) {
    struct check *check = calloc(1, sizeof *check);
    struct fault fault = {0};
    struct files_locale locale;
    struct qres_file *file;
    int result;

    QRES_ASSERT(checked != NULL);
    files_enter(&locale);
    file = files_begin(path, options, &fault);
    if (file == NULL || check == NULL) {
        *checked = (struct qres_checked){.fault_count = 1};
        result = files_fail_early(options, error);
    } else {
        if (fault.result != QRES_OK) {
            check_note(check, &fault);
        } else {
            run_verify_passes(file, check);
        }
        result = tell(file, check, checked, error);
        check_close(check);
    }
    files_leave(&locale);
    qres_file_close(file);
    free(check);
    return result;
}
