/*
 * files_verify.c: whether a file is whole, and every fault if it is not.
 *
 * Module: file/library; door: qres-files.h.
 */
#include <stdlib.h>
#include <string.h>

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
    struct shared_groups shared;
    struct fault record_fault;
    int record_result;
};

static void check_other_share(struct verify_passes *passes) {
    struct check *check = calloc(1, sizeof *check);
    struct input in = passes->in;

    if (check != NULL) {
        check->shared = &passes->shared;
        check_all(check, &in, &passes->file->prior.prior,
                  &(struct progress){0});
        platform_mutex_lock(&passes->shared.lock);
        passes->shared.has_fault |= check->fault_count != 0;
        platform_mutex_unlock(&passes->shared.lock);
        check_close(check);
    }
    free(check);
}

/*
 * Task: the chunks, on the calling thread; the schema record; or a further
 * share of the row groups.
 */
static void run_verify_pass(void *context, uint32_t index, uint32_t worker) {
    struct verify_passes *passes = context;
    struct qres_file *file = passes->file;
    struct progress progress = {file->options.progress, file->options.context};

    if (index == 0) {
        check_all(passes->check, &file->in, &file->prior.prior, &progress);
    } else if (index > 1) {
        check_other_share(passes);
    } else if (worker != 0 || passes->check->fault_count == 0) {
        passes->record_result = schema_record_verify(
            &passes->in, &file->prior.prior, &passes->record_fault);
    }
}

static bool has_group_for_each(const struct input *in, uint32_t workers) {
    struct group_index index = {0};
    bool has_enough = workers > 1 && in->can_seek && in->source == NULL &&
                      group_index_read(&index, in, GROUP_INDEX_NO_COLUMN,
                                       &(struct fault){0}) == QRES_OK &&
                      index.index_offset != 0 && index.is_complete &&
                      index.places.count >= workers;

    group_index_free(&index);
    return has_enough;
}

/* Returns false if a check of all row groups has to report the faults. */
static bool share_groups(struct verify_passes *passes,
                         const struct qres_crew *crew) {
    struct check *check = passes->check;

    platform_mutex_init(&passes->shared.lock);
    check->shared = &passes->shared;
    qres_threads_run(crew, run_verify_pass, passes, crew->worker_count + 1);
    platform_mutex_destroy(&passes->shared.lock);
    if (check->fault_count != 0 ? check->faults[0].result == QRES_E_CANCEL
                                : !passes->shared.has_fault) {
        return true;
    }
    check_close(check);
    memset(check, 0, sizeof *check);
    input_seek(&passes->file->in, passes->in.offset);
    passes->record_fault = (struct fault){0};
    return false;
}

static void run_verify_passes(struct qres_file *file, struct check *check) {
    struct verify_passes passes = {
        .file = file, .check = check, .in = file->in};
    struct qres_threads *threads = files_threads(file);
    struct qres_crew crew = qres_threads_crew(threads);

    if (!NATIVE_ONLY(has_group_for_each(&file->in, crew.worker_count) &&
                     share_groups(&passes, &crew))) {
        check->crew = crew;
        qres_threads_run(&crew, run_verify_pass, &passes, 2);
    }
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
