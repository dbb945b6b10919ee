/*
 * merge_command.c: qres merge: merges, repacks, sorts and corrects tables.
 *
 * Program: qres. The work is done by host/file/dataset.
 */
#include "merge_command.h"

#include <inttypes.h>
#include <stdio.h>

#include "base_json.h"
#include "reading.h"
#include "interrupt.h"
#include "thread_option.h"
#include "visible.h"

static int on_merge_progress(void *context, uint64_t done, uint64_t total) {
    struct merging *task = context;
    const struct progress hook = progress_bar_hook(&task->progress);

    return hook.call(hook.context, done, total);
}

static void on_merge_notice(void *context, const struct qres_error *what) {
    (void)context;
    say("%s", what->text);
}

static void on_merge_failure(void *context, const struct qres_failure *what) {
    struct merging *task = context;
    struct fault fault = {0};

    progress_bar_end(&task->progress);
    reading_fault(&fault, what);
    task->code = fault_say(&fault, what->file);
}

/* The size of a directory or a pattern is unknown until the merge lists it. */
static uint64_t count_merge_threads(const struct options *options) {
    uint64_t size = 0;

    for (size_t i = 0; i < options->operand_count; i++) {
        struct platform_status status;

        if (platform_stat(options->operands[i], &status) != 0 ||
            status.kind != PLATFORM_REGULAR) {
            return QRES_WORKERS_MAX;
        }
        size += status.size;
    }
    return 1 + size / THREAD_INPUT_SIZE;
}

enum exit_code merging_open(struct merging *task, const struct options *options,
                            size_t operand_count,
                            const struct batch_schema *retyped) {
    struct merge_request request = {
        .paths = options->operands,
        .path_count = operand_count,
        .plan = {.output = options->output,
                 .replaces = options->force,
                 .level = options->has_level ? task->level : NULL,
                 .sorts = options->sort,
                 .removes_duplicates = options->unique,
                 .range_action = options->delete_range    ? QRES_RANGE_DELETE
                                 : options->replace_range ? QRES_RANGE_REPLACE
                                                          : QRES_RANGE_NONE,
                 .start = options->from,
                 .stop = options->to,
                 .partitioning = options->partitions,
                 .key = options->key,
                 .updates = options->update || options->key != NULL,
                 .deletion = &task->deletion,
                 .is_dry_run = options->dry_run},
        .options = {.progress = on_merge_progress,
                    .notice =
                        options->quiet ? reading_say_warning : on_merge_notice,
                    .failure = on_merge_failure,
                    .context = task,
                    .time = options->time,
                    .time_format = options->time_format,
                    .threads = workers_choose(options->threads,
                                              count_merge_threads(options)) -
                               1,
                    .prior = options->prior,
                    .hints = &options->hints},
        .group_rows = options->group,
        .adds_columns_only = retyped != NULL,
        .on_temporary = interrupt_add};

    if (retyped != NULL) {
        request.fields = retyped->fields;
        request.types = retyped->types;
        request.field_count = request.retyped_count = retyped->count;
    }
    *task = (struct merging){.level = {(char)('0' + options->level)}};
    progress_bar_begin(&task->progress, options->operands[0], 0,
                       !options->quiet);
    task->progress.counts_steps = true;
    if (merge_open(&task->merge, &request, NULL) == QRES_OK) {
        progress_bar_end(&task->progress);
    }
    return task->code;
}

static void print_merge_json(const char *name, const struct qres_merged *merged,
                             const struct qres_deletion *deletion,
                             bool is_dry_run) {
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_text(&json, "output", name);
    json_count(&json, "rows", merged->row_count);
    json_count(&json, "columns", merged->column_count);
    json_count(&json, "added_columns", merged->added_columns);
    json_count(&json, "deleted_rows", merged->deleted_rows);
    json_count(&json, "duplicate_rows", merged->duplicate_rows);
    json_count(&json, "input_bytes", merged->input_size);
    json_count(&json, "bytes", merged->size);
    json_bool(&json, "keeps_text", merged->keeps_text != 0);
    json_bool(&json, "dry_run", is_dry_run);
    if (deletion->time_name[0] != '\0') {
        json_text(&json, "time_column", deletion->time_name);
    }
    if (deletion->first[0] != '\0') {
        json_text(&json, "first_deleted", deletion->first);
        json_text(&json, "last_deleted", deletion->last);
    }
    json_close(&json, '}');
    if (!is_dry_run && say_report_is_lost()) {
        say("%s: the file was written, but the JSON report could not be; do "
            "not merge the same rows again",
            name);
    }
}

static void print_merge_count(const char *lead, uint64_t count,
                              const char *noun) {
    visible_print(stderr, "%s %" PRIu64 " %s%s", lead, count, noun,
                  count == 1 ? "" : "s");
}

static void report_merge(const struct options *options,
                         const struct qres_merged *merged,
                         const struct qres_deletion *deletion) {
    const char *name =
        options->output != NULL ? options->output : options->operands[0];

    if (options->json) {
        print_merge_json(name, merged, deletion, options->dry_run);
    }
    if (options->json || (options->quiet && !options->dry_run)) {
        return;
    }
    visible_print(stderr, "%s%s", name,
                  options->dry_run ? " (dry run, nothing written)" : "");
    print_merge_count(":", merged->row_count, "row");
    print_merge_count(",", merged->column_count, "column");
    visible_print(stderr, ", %" PRIu64 " -> %" PRIu64 " bytes",
                  merged->input_size, merged->size);
    if (merged->added_columns != 0) {
        print_merge_count("; added", merged->added_columns, "column");
    }
    if (options->delete_range || options->replace_range || options->update ||
        options->key != NULL) {
        print_merge_count(options->delete_range ? "; deleted" : "; replaced",
                          merged->deleted_rows, "row");
    }
    if (deletion->time_name[0] != '\0') {
        visible_print(stderr, " by \"%s\"", deletion->time_name);
    }
    if (deletion->first[0] != '\0') {
        visible_print(stderr, ", from %s through %s", deletion->first,
                      deletion->last);
    }
    if (options->unique) {
        print_merge_count("; removed", merged->duplicate_rows, "duplicate");
    }
    visible_print(stderr, "\n");
    /* Level best, and the default of release 0.5, search more thoroughly. */
    if (options->operand_count == 1 && !options->has_level &&
        merged->size > merged->input_size + merged->input_size / 50 + 256) {
        say("%s: larger than the input; --level best compresses more", name);
    }
}

enum exit_code run_merge(const struct options *options) {
    struct merging task;

    if (options->delete_range && options->replace_range) {
        return say_usage("merge", "--delete cannot be combined with --replace");
    }
    if (merging_open(&task, options, options->operand_count, NULL) ==
            EXIT_CODE_DONE &&
        merge_commit(task.merge, NULL) == QRES_OK) {
        report_merge(options, merge_result(task.merge), &task.deletion);
    }
    merge_close(task.merge);
    return task.code;
}
