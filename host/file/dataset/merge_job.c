/*
 * merge_job.c: the settings, inputs, locks and commit of a merge.
 *
 * Module: file/dataset; public header: qres-merge.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "compress_job.h"
#include "merge_private.h"
#include "file_wal.h"
#include "merge_directory.h"
#include "thread_pool.h"
#include "output_name.h"

#define MERGE_SORT_SIZE     ((size_t)32 << 20)
#define MERGE_SORT_SIZE_MIN ((size_t)1 << 16)

/* ---- settings ----------------------------------------------------------- */

/* Whether it names one path, and asks for no change to it. */
static bool is_bare_request(const struct merge_request *request) {
    const struct qres_merge_plan *plan = &request->plan;

    return request->path_count == 1 && plan->output == NULL &&
           plan->level == NULL && request->group_rows == 0 &&
           (plan->sorts | plan->removes_duplicates | plan->range_action |
            plan->updates | plan->compacts) == 0 &&
           request->options.time == NULL &&
           request->options.time_format == NULL;
}

bool merge_changes_rows(const struct merge_job *merge) {
    return !merge->inputs[0].is_target || merge->has_other_rows ||
           merge->result.added_columns != 0 ||
           merge->result.row_count != merge->first->info.row_count;
}

bool merge_is_recorded(const struct merge_job *merge) {
    return merge_changes_rows(merge) && !merge->request.adds_columns_only &&
           merge->request.unfinished_row == 0;
}

static const char *find_removal_problem(const struct merge_request *request) {
    const struct qres_merge_plan *plan = &request->plan;
    bool has_range = plan->start != NULL || plan->stop != NULL;
    bool corrects =
        plan->range_action == QRES_RANGE_REPLACE || plan->updates != 0;

    if (plan->updates != 0 &&
        (has_range || plan->range_action != QRES_RANGE_NONE)) {
        return "an update by key cannot be combined with deleting or replacing "
               "a time range; choose one";
    }
    if (plan->key != NULL && !corrects) {
        return "--key requires --update or --replace; to delete the rows of "
               "one sensor, use --where";
    }
    if (plan->where != NULL &&
        (plan->where[0] == NULL || plan->range_action != QRES_RANGE_DELETE)) {
        return "--where requires a condition, and --delete";
    }
    if (plan->range_action == QRES_RANGE_NONE && has_range) {
        return "--from and --to do not select rows here; specify whether to "
               "delete or to replace that time range";
    }
    if (plan->range_action == QRES_RANGE_DELETE && !has_range &&
        plan->where == NULL) {
        return "deleting requires a time range or a series; specify --from, "
               "--to or --where";
    }
    if (corrects && request->path_count < 2 && request->share == NULL) {
        return "replacing requires new rows; add the file that contains them";
    }
    if (plan->compacts != 0 && request->share == NULL &&
        (request->path_count != 1 || plan->output != NULL || corrects ||
         (plan->sorts | plan->removes_duplicates | plan->range_action) != 0)) {
        return "compacting requires one directory, and no other change";
    }
    return NULL;
}

static const char *find_request_problem(const struct merge_request *request) {
    const struct qres_merge_plan *plan = &request->plan;
    const struct qres_options *options = &request->options;

    if ((plan->replaces | plan->sorts | plan->removes_duplicates |
         plan->updates | plan->is_dry_run | plan->compacts) > 1 ||
        plan->range_action > QRES_RANGE_REPLACE) {
        return "plan: flags must be 0 or 1, and range_action a value of enum "
               "qres_range_action";
    }
    if (plan->partitioning > QRES_PARTITIONS_ALL) {
        return "plan: partitioning must be a value of enum qres_partitioning";
    }
    if (plan->undo > QRES_UNDO_RESTORE) {
        return "plan: undo must be a value of enum qres_undo";
    }
    if (plan->undo == QRES_UNDO_RESTORE && !is_bare_request(request)) {
        return "undoing requires one file or directory, and no other change";
    }
    if (plan->undo == QRES_UNDO_KEEP && plan->output != NULL) {
        return "only a merge in place keeps the previous version; omit the "
               "output";
    }
    if (options->bytes != NULL || options->read != NULL) {
        return "options: bytes and read must be NULL when merging";
    }
    return find_removal_problem(request);
}

static int match_requested_fields(const struct merge_job *merge,
                                  uint32_t *places) {
    struct column_union names = {0};
    int result = typed_append_index(&names, merge->first->fields,
                                    (uint32_t)merge->first->info.field_count);

    if (result == QRES_OK) {
        result = typed_append_match(&names, merge->fields.fields,
                                    merge->fields.count, places);
    }
    column_union_free(&names);
    return result;
}

static int keep_new_fields(struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    struct batch_schema *added = &merge->fields;
    uint32_t places[QRES_COLUMNS_MAX] = {0};
    uint32_t count = 0;

    if (request->field_count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(batch_schema_copy(added, request->fields, request->types,
                                      request->field_count, NULL,
                                      &merge->fault));
    RETURN_IF_ERROR(match_requested_fields(merge, places));
    for (uint32_t i = 0; i < added->count; i++) {
        struct qres_field field = added->fields[i];

        if (request->types == NULL && batch_is_time(field.kind) &&
            field.zone == NULL) {
            field.zone = "UTC"; /* as in an appender */
        }
        if (places[i] == COLUMN_NONE || i < request->retyped_count) {
            added->fields[count] = field;
            added->types[count++] = added->types[i];
        }
    }
    added->count = count;
    return QRES_OK;
}

/* Nobody asked for this rewrite, so it must not require a newer reader. */
static int keep_append_level(struct merge_job *merge) {
    struct input in = merge->first->qres;
    struct append_job job = {.head.defers_last = true};
    int result;

    input_seek(&in, 0);
    result =
        append_job_open(&job, &in, &merge->first->prior.prior, &merge->fault);
    merge->pack.level = job.level;
    append_job_close(&job);
    return result;
}

/* `format` is that of the first input. */
static int choose_merged_level(struct merge_job *merge, unsigned format) {
    const struct merge_request *request = &merge->request;
    struct pack_job *pack = &merge->pack;
    bool keeps_level = request->retyped_count != 0 || request->note != NULL;
    /* An append must not make the file require a reader of pipeline pages. */
    bool keeps_methods = format < QRES_FORMAT_PIPELINE &&
                         (keeps_level || request->adds_columns_only);

    pack->level = keeps_methods ? QRES_LEVEL_ARCHIVE : QRES_LEVEL_STANDARD;
    if (request->plan.level != NULL) {
        RETURN_IF_ERROR(
            level_choose(request->plan.level, &pack->level, &merge->fault));
    } else if (keeps_level ||
               (format >= QRES_FORMAT_QUICK && !merge->first->is_converted)) {
        RETURN_IF_ERROR(keep_append_level(merge));
    }
    if (keeps_methods && pack->level != QRES_LEVEL_STANDARD) {
        pack->format = QRES_FORMAT_QUICK;
    }
    return QRES_OK;
}

static int configure_writer(struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    uint64_t budget = request->options.memory_max / 4;
    uint16_t format = 0;

    merge->rows.budget =
        request->options.memory_max == 0 || budget > MERGE_SORT_SIZE
            ? MERGE_SORT_SIZE
        : budget < MERGE_SORT_SIZE_MIN ? MERGE_SORT_SIZE_MIN
                                       : (size_t)budget;
    RETURN_IF_ERROR(magic_read(&merge->first->qres, &format, &merge->fault));
    merge->threads = files_threads(merge->first);
    merge->pack = (struct pack_job){
        .out = &merge->out,
        .progress = {request->options.progress, request->options.context},
        .group = request->group_rows,
        .crew = qres_threads_crew(merge->threads),
        .format = QRES_FORMAT_NEWEST};
    return choose_merged_level(merge, format);
}

/* ---- the target --------------------------------------------------------- */

static int lock_merge_target(struct merge_job *merge) {
    const char *path = merge->target;
    struct fault *fault = &merge->fault;

    if (merge->is_in_place) {
        return fold_lock(path, &merge->tail, &merge->lock, fault);
    }
    RETURN_IF_ERROR(row_tail_claim(&merge->tail, path,
                                   merge->request.plan.replaces != 0, fault));
    /* fold_replace takes this lock itself if the log has rows. */
    return merge->tail.rows.size == 0 && platform_is_writable(path)
               ? append_lock(&merge->lock, path, fault)
               : QRES_OK;
}

static int open_merge_output(struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    bool replaces = request->plan.output == NULL || request->plan.replaces != 0;

    /* Even locking would move the rows of a write-ahead log into the file. */
    if (request->plan.is_dry_run != 0) {
        return !replaces && platform_exists(merge->target)
                   ? output_refuse(&merge->fault)
                   : row_queue_scratch(&merge->out, &merge->fault);
    }
    RETURN_IF_ERROR(lock_merge_target(merge));
    RETURN_IF_ERROR(output_open_marked(&merge->out, merge->target, replaces,
                                       &merge->fault));
    if (merge->out.temporary == NULL) { /* it has just become a device */
        return output_refuse(&merge->fault);
    }
    if (request->on_temporary != NULL) {
        request->on_temporary(merge->out.temporary);
    }
    /* Without the lock, another merge may be running: sweep on commit. */
    if (merge->lock >= 0 && merge_has_result(merge)) {
        output_sweep(&merge->out);
    }
    return QRES_OK;
}

/* The target stays locked only while its replacement is prepared. */
static int open_share_output(struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    const struct merge_share *share = request->share;

    merge->blamed = merge->target;
    merge->is_in_place =
        share->router == NULL && !share->is_probe && share->new_path == NULL;
    if (share->output == NULL || request->plan.is_dry_run != 0) {
        return row_queue_scratch(&merge->out, &merge->fault);
    }
    RETURN_IF_ERROR(merge->is_in_place ? lock_merge_target(merge) : QRES_OK);
    RETURN_IF_ERROR(
        output_open(&merge->out, share->output, false, &merge->fault));
    if (merge->inputs[0].status.kind != PLATFORM_ABSENT) {
        permissions_limit(&merge->out.permissions, &merge->inputs[0].status);
    }
    if (request->on_temporary != NULL) {
        request->on_temporary(merge->out.temporary);
    }
    return QRES_OK;
}

static int open_merge_target(struct merge_job *merge) {
    struct platform_status status = {0};

    merge->blamed = merge->target;
    (void)platform_stat(merge->target, &status);
    if (strcmp(merge->target, "-") == 0 ||
        (status.kind != PLATFORM_ABSENT && status.kind != PLATFORM_REGULAR)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "the output must be a regular file; specify its name");
    }
    for (size_t i = 0; i < merge->input_count; i++) {
        if (!merge->inputs[i].is_target) {
            continue;
        }
        if (!merge->inputs[i].is_stored) {
            return fault_set(&merge->fault, QRES_E_ARG,
                             "only a .qres file can be rewritten in place; "
                             "specify another output file");
        }
        merge->is_in_place = true;
    }
    if (!merge->is_in_place) {
        RETURN_IF_ERROR(output_name_permit(merge->target, ".qres",
                                           merge->request.plan.replaces != 0,
                                           &merge->fault));
        if (output_name_misleads(merge->target, ".qres")) {
            RETURN_IF_ERROR(
                merge_notice(merge, OUTPUT_NAME_WARNING "%s",
                             output_name_hint(merge->target, ".qres")));
        }
    }
    /* Its summaries and backups would not follow the change. */
    if (merge->is_in_place && !merge->request.adds_columns_only &&
        (merge->input_count > 1 || merge_edits_rows(merge))) {
        RETURN_IF_ERROR(merge_refuse_recorded(merge, merge->target));
    }
    RETURN_IF_ERROR(merge_check_neighbours(merge));
    RETURN_IF_ERROR(open_merge_output(merge));
    for (size_t i = 0; i < merge->input_count; i++) {
        const struct platform_status *input = &merge->inputs[i].status;

        merge->result.input_size += input->size;
        if (!merge->is_in_place && input->kind != PLATFORM_ABSENT) {
            permissions_limit(&merge->out.permissions, input);
        }
    }
    return QRES_OK;
}

/* ---- the steps ---------------------------------------------------------- */

/* See spec/undo.md 3. An append that rewrites the file keeps its note. */
static int write_sources(struct merge_job *merge) {
    const struct qres_buffer *given = merge_share_of(merge)->sources;
    struct qres_buffer note = {0};
    struct input written;
    int result = QRES_OK;

    if (merge->is_unchanged || !merge_has_result(merge)) {
        return QRES_OK;
    }
    if (given == NULL && merge->is_in_place && merge->inputs[0].is_target) {
        result = sources_collect(merge->first, "", merge_is_recorded(merge),
                                 &note, &merge->fault);
    }
    if (result == QRES_OK) {
        result = output_reread(&merge->out, &written, &merge->fault);
    }
    if (result == QRES_OK) {
        result = sources_write(given != NULL ? given : &note, &written,
                               &merge->out, &merge->fault);
    }
    qres_buffer_free(&note);
    return result;
}

static int write_merge_result(struct merge_job *merge) {
    const char *problem = find_request_problem(&merge->request);
    struct input flushed;

    if (problem != NULL) {
        return fault_set(&merge->fault, QRES_E_ARG, "%s", problem);
    }
    RETURN_IF_ERROR(merge_list_inputs(merge));
    RETURN_IF_ERROR(merge->request.share != NULL ? open_share_output(merge)
                                                 : open_merge_target(merge));
    RETURN_IF_ERROR(merge_open_input(merge, 0, &merge->first));
    RETURN_IF_ERROR(merge_find_path_keys(merge));
    RETURN_IF_ERROR(keep_new_fields(merge));
    if (!merge_has_result(merge) && merge->input_count == 1 &&
        merge->fields.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(configure_writer(merge));
    RETURN_IF_ERROR(merge->first->printer.source.kind == SOURCE_TYPED
                        ? merge_typed_tables(merge)
                        : merge_text_tables(merge));
    if (merge->needs_encoding || merge_share_of(merge)->router != NULL) {
        return QRES_OK;
    }
    if (merge_identify_inputs(merge) != merge->listed_identity) {
        return fault_set(&merge->fault, QRES_E_IO,
                         "input files were replaced during the merge; retry");
    }
    RETURN_IF_ERROR(write_sources(merge));
    merge->result.size =
        merge->is_unchanged ? merge->first->qres.size : merge->out.size;
    RETURN_IF_ERROR(output_reread(&merge->out, &flushed, &merge->fault));
    if (merge->is_unchanged) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(version_stamp(&flushed, &merge->stamp, &merge->fault));
    return merge_verify_times(merge);
}

static int report_merge_fault(const struct merge_job *merge,
                              struct qres_error *error) {
    const struct qres_file reporter = {
        .options = merge->request.options,
        .blamed = merge->fault.is_output ? merge->target : merge->blamed};

    return files_fail_at(&reporter, &merge->fault, error);
}

int merge_notice(struct merge_job *merge, const char *format, ...) {
    char text[400] = "dry run: ";
    size_t used = merge->request.plan.is_dry_run != 0 ? strlen(text) : 0;
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(text + used, sizeof text - used, format, arguments);
    va_end(arguments);
    return string_array_add(&merge->notices, text);
}

int merge_note_spelling(struct merge_job *merge,
                        const struct column_union *names, uint32_t column,
                        const char *name) {
    struct qres_cell own;

    if (column >= QRES_COLUMNS_MAX || merge->is_respelled[column]) {
        return QRES_OK;
    }
    own = column_union_name(names, column);
    merge->is_respelled[column] =
        !qres_cell_same(own, qres_cell_of(name)) &&
        column_names_match(own, qres_cell_of(name), NAMES_IGNORE_CASE);
    return !merge->is_respelled[column]
               ? QRES_OK
               : merge_notice(
                     merge,
                     "column \"%.80s\" differs only in case from \"%.80s\" in "
                     "earlier files, so both are stored as one column",
                     name, (const char *)own.text);
}

/* Reports a lack of memory, and then returns NULL. */
static struct merge_job *make_merge(const struct merge_request *request,
                                    struct qres_error *error) {
    struct merge_job *made = calloc(1, sizeof *made);

    QRES_ASSERT(request->path_count != 0);
    if (made == NULL) {
        (void)files_fail_early(&request->options, error);
        return NULL;
    }
    made->request = *request;
    made->target =
        request->plan.output != NULL ? request->plan.output : request->paths[0];
    made->blamed = made->target;
    made->series = request->share != NULL && request->share->series != NULL
                       ? request->share->series
                       : &made->own_series;
    made->rows.is_batch = true;
    made->tail.fd = -1;
    made->lock = -1;
    made->out.fd = -1;
    return made;
}

static int run_merge_step(struct merge_job *merge,
                          int (*step)(struct merge_job *merge),
                          struct qres_error *error) {
    struct files_locale locale;

    files_enter(&locale);
    (void)fault_code(&merge->fault, step(merge));
    files_leave(&locale);
    /* Only a directory's merge retries if another writer has come between. */
    if (merge->fault.result == QRES_E_STATE) {
        merge->fault.result = QRES_E_IO;
    }
    return report_merge_fault(merge, error);
}

int merge_open(struct merge_job **merge, const struct merge_request *request,
               struct qres_error *error) {
    struct merge_request next = *request;

    for (;;) {
        struct merge_job *made = make_merge(&next, error);
        int result = made != NULL
                         ? run_merge_step(made, write_merge_result, error)
                         : QRES_E_MEMORY;

        if (result == QRES_OK && !made->needs_encoding) {
            *merge = made;
            return QRES_OK;
        }
        next.encodes_all = true;
        merge_close(made);
        RETURN_IF_ERROR(result);
    }
}

const char *merge_copy_path(const struct merge_job *merge) {
    return merge_has_result(merge) ? merge->out.temporary : NULL;
}

const struct qres_merged *merge_result(const struct merge_job *merge) {
    return &merge->result;
}

static void report_merge_result(const struct merge_job *merge) {
    const struct qres_file reporter = {.options = merge->request.options,
                                       .name = STATE_PATH("%s", merge->target)};
    const struct qres_merge_plan *plan = &merge->request.plan;

    for (size_t i = 0; merge_has_result(merge) && i < merge->notices.count;
         i++) {
        files_notice(&reporter, merge->notices.items[i]);
    }
    if (plan->deletion != NULL) {
        *plan->deletion = merge_removes_rows(merge) ? merge->deletion
                                                    : (struct qres_deletion){0};
    }
}

static int commit_merge(struct merge_job *merge) {
    merge->blamed = merge->target;
    if (merge_has_result(merge) && !merge->is_unchanged) {
        merge->result.changed_files = 1;
        RETURN_IF_ERROR(merge->request.plan.is_dry_run == 0
                            ? merge_commit_version(merge)
                            : QRES_OK);
    }
    merge_expire_versions(merge);
    report_merge_result(merge);
    return QRES_OK;
}

int merge_commit(struct merge_job *merge, struct qres_error *error) {
    return run_merge_step(merge, commit_merge, error);
}

void merge_close(struct merge_job *merge) {
    if (merge == NULL) {
        return;
    }
    row_queue_free(&merge->rows);
    qres_threads_close(merge->threads);
    qres_file_close(merge->first);
    output_close(&merge->out);
    if (merge->lock >= 0) {
        (void)platform_close(merge->lock);
    }
    row_tail_close(&merge->tail);
    string_array_free(&merge->notices);
    batch_schema_free(&merge->fields);
    batch_schema_free(&merge->keys);
    for (size_t i = 0; i < merge->input_count; i++) {
        free((void *)merge->inputs[i].keys);
        ARRAY_FREE(&merge->inputs[i].instants);
        ARRAY_FREE(&merge->inputs[i].path_keys);
        qres_buffer_free(&merge->inputs[i].converted);
    }
    ARRAY_FREE(&merge->groups.times);
    ARRAY_FREE(&merge->groups.is_copied);
    merge_series_close(&merge->own_series);
    string_array_free(&merge->listed);
    ARRAY_FREE(&merge->key_fields);
    ARRAY_FREE(&merge->key_places);
    free(merge->root);
    free(merge->inputs);
    free(merge);
}

/* ---- public functions --------------------------------------------------- */

static int recover_target(struct merge_job *merge,
                          enum journal_outcome *outcome) {
    const char *problem = find_request_problem(&merge->request);

    if (problem != NULL) {
        return fault_set(&merge->fault, QRES_E_ARG, "%s", problem);
    }
    if (merge->request.plan.output == NULL) {
        merge->root = dataset_directory_root(merge->target);
    }
    RETURN_IF_ERROR(merge->root == NULL ? merge_list_targets(merge) : QRES_OK);
    if (merge->root == NULL && merge->request.plan.compacts != 0) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "is not a directory; to repack one file, merge it "
                         "without --compact");
    }
    return merge->request.plan.is_dry_run != 0
               ? QRES_OK
               : journal_recover(
                     merge, merge->root != NULL ? merge->root : merge->target,
                     outcome);
}

/* Does all that is not the merge of one file, which it otherwise prepares. */
static int start_merge(struct merge_job *merge) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    enum journal_outcome outcome = JOURNAL_NONE;

    RETURN_IF_ERROR(recover_target(merge, &outcome));
    if (plan->undo == QRES_UNDO_RESTORE && outcome == JOURNAL_ROLLED_BACK) {
        /* The user may mean the interrupted merge, not the one before it. */
        return fault_set(&merge->fault, QRES_E_ARG,
                         "nothing was undone, because a merge had been "
                         "interrupted; check the rows, and see with --history "
                         "which change would be undone next");
    }
    if (outcome == JOURNAL_MERGED && merge->request.path_count > 1 &&
        (plan->start != NULL || plan->stop != NULL)) {
        /* Repeating it would add the new rows outside the range again. */
        return fault_set(&merge->fault, QRES_E_IO,
                         "only the interrupted merge was finished; run this "
                         "one again unless it is the same");
    }
    if (plan->undo == QRES_UNDO_RESTORE) {
        RETURN_IF_ERROR(outcome == JOURNAL_UNDONE ? QRES_OK
                                                  : merge_undo(merge));
    } else if (plan->undo == QRES_UNDO_DISCARD &&
               is_bare_request(&merge->request)) {
        RETURN_IF_ERROR(merge_erase_versions(merge));
    } else if (merge->root != NULL &&
               (merge_removes_rows(merge) ||
                (plan->removes_duplicates | plan->compacts) != 0)) {
        RETURN_IF_ERROR(merge_directory(merge));
        merge_expire_versions(merge);
    } else {
        return QRES_OK;
    }
    merge->is_finished = true;
    report_merge_result(merge);
    return QRES_OK;
}

int merge_run(const struct merge_request *request, struct qres_merged *merged,
              struct qres_error *error) {
    struct merge_job *merge = make_merge(request, error);
    int result = merge != NULL ? run_merge_step(merge, start_merge, error)
                               : QRES_E_MEMORY;

    if (result == QRES_OK && !merge->is_finished) {
        merge_close(merge);
        merge = NULL;
        RETURN_IF_ERROR(merge_open(&merge, request, error));
        result = merge_commit(merge, error);
    }
    if (result == QRES_OK && merged != NULL) {
        *merged = merge->result;
    }
    merge_close(merge);
    return result;
}

static int merge_and_commit(struct merge_request *request,
                            const struct qres_options *options,
                            struct qres_merged *merged,
                            struct qres_error *error) {
    struct fault fault = {0};

    if (request->path_count == 0) {
        (void)fault_set(&fault, QRES_E_ARG, "no input; specify a path");
        return files_fail("merge", &fault, error);
    }
    if (options != NULL) {
        request->options = *options;
    }
    return merge_run(request, merged, error);
}

int qres_merge(const char *const *paths, const struct qres_merge_plan *plan,
               const struct qres_options *options, struct qres_merged *merged,
               struct qres_error *error) {
    struct merge_request request = {.paths = paths};

    while (paths != NULL && paths[request.path_count] != NULL) {
        request.path_count++;
    }
    if (plan != NULL) {
        request.plan = *plan;
    }
    return merge_and_commit(&request, options, merged, error);
}

int qres_add_columns(const char *path, const struct qres_field *fields,
                     const struct qres_logical *types, uint64_t count,
                     const struct qres_options *options,
                     struct qres_error *error) {
    struct merge_request request = {.paths = &path,
                                    .path_count = path != NULL,
                                    .adds_columns_only = true,
                                    .fields = fields,
                                    .types = types,
                                    .field_count = count};

    return merge_and_commit(&request, options, NULL, error);
}
