/*
 * merge_command.c: qres merge: merges, repacks, sorts and corrects tables.
 *
 * Program: qres. The work is done by host/file/dataset.
 */
#include "merge_command.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "reading.h"
#include "interrupt.h"
#include "thread_option.h"
#include "visible.h"

static int on_merge_progress(void *context, uint64_t done, uint64_t total) {
    struct merging *task = context;
    const struct progress hook = progress_bar_hook(&task->progress);

    task->progress.total = task->is_directory ? total : 0;
    return hook.call(hook.context, done, total);
}

static void on_merge_notice(void *context, const struct qres_error *what) {
    struct merging *task = context;
    bool is_warning = strstr(what->text, ": " DATASET_WARNING) != NULL;

    if (is_warning || !task->is_quiet) {
        progress_bar_end(&task->progress);
        say("%s", what->text);
    }
    if (is_warning && task->has_report &&
        string_array_add(&task->warnings, what->text) != QRES_OK) {
        say("out of memory; the JSON report lacks a warning");
    }
}

static void on_merge_failure(void *context, const struct qres_failure *what) {
    struct merging *task = context;
    struct fault fault = {0};

    progress_bar_end(&task->progress);
    reading_fault(&fault, what);
    task->code = fault_say(&fault, what->file);
}

static struct merge_request begin_merging(struct merging *task,
                                          const struct options *options,
                                          size_t operand_count) {
    const struct merge_request request = {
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
                 .updates = options->update ||
                            (options->key != NULL && !options->replace_range &&
                             !options->delete_range),
                 .where = options->where_count != 0 ? options->where : NULL,
                 .compacts = options->compact,
                 .deletion = &task->deletion,
                 .is_dry_run = options->dry_run,
                 .undo = options->undo               ? QRES_UNDO_RESTORE
                         : options->keep_previous    ? QRES_UNDO_KEEP
                         : options->discard_previous ? QRES_UNDO_DISCARD
                                                     : QRES_UNDO_DEFAULT},
        .options = {.progress = on_merge_progress,
                    .notice = on_merge_notice,
                    .failure = on_merge_failure,
                    .context = task,
                    .time = options->time,
                    .time_format = options->time_format,
                    .threads = workers_for_operands(options) - 1,
                    .prior = options->prior,
                    .hints = &options->hints},
        .group_rows = options->group,
        .on_temporary = interrupt_add,
        .is_command = true};

    *task = (struct merging){.is_quiet = options->quiet && !options->dry_run,
                             .level = {(char)('0' + options->level)}};
    progress_bar_begin(&task->progress, options->operands[0], 0,
                       !options->quiet);
    task->progress.counts_steps = true;
    return request;
}

enum exit_code merging_shorten(struct merging *task,
                               const struct options *options, uint64_t rows) {
    struct merge_request request = begin_merging(task, options, 1);

    request.unfinished_row = rows;
    if (merge_open(&task->merge, &request, NULL) == QRES_OK) {
        progress_bar_end(&task->progress);
    }
    return task->code;
}

enum exit_code merging_open(struct merging *task, const struct options *options,
                            size_t operand_count,
                            const struct batch_schema *retyped) {
    struct merge_request request = begin_merging(task, options, operand_count);

    request.adds_columns_only = true;
    request.fields = retyped->fields;
    request.types = retyped->types;
    request.field_count = request.retyped_count = retyped->count;
    if (merge_open(&task->merge, &request, NULL) == QRES_OK) {
        progress_bar_end(&task->progress);
    }
    return task->code;
}

static void print_merge_json(const char *name, const struct qres_merged *merged,
                             const struct merging *task, bool is_dry_run) {
    const struct qres_deletion *deletion = &task->deletion;
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_text(&json, "output", name);
    json_count(&json, "rows", merged->row_count);
    json_count(&json, "columns", merged->column_count);
    json_count(&json, "added_columns", merged->added_columns);
    json_count(&json, "deleted_rows", merged->deleted_rows);
    json_count(&json, "duplicate_rows", merged->duplicate_rows);
    json_count(&json, "overridden_rows", merged->overridden_rows);
    json_count(&json, "changed_files", merged->changed_files);
    json_count(&json, "input_bytes", merged->input_size);
    json_count(&json, "bytes", merged->size);
    json_bool(&json, "keeps_text", merged->keeps_text != 0);
    json_bool(&json, "keeps_previous", merged->keeps_previous != 0);
    json_bool(&json, "dry_run", is_dry_run);
    if (deletion->time_name[0] != '\0') {
        json_text(&json, "time_column", deletion->time_name);
    }
    if (deletion->first[0] != '\0') {
        json_text(&json, "first_deleted", deletion->first);
        json_text(&json, "last_deleted", deletion->last);
    }
    json_open(&json, "warnings", '[');
    for (size_t i = 0; i < task->warnings.count; i++) {
        json_text(&json, NULL, task->warnings.items[i]);
    }
    json_close(&json, ']');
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

static void print_merge_summary(const char *name, const struct options *options,
                                const struct qres_merged *merged,
                                const struct qres_deletion *deletion,
                                bool is_directory) {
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
    if (is_directory || merged->changed_files != 1) {
        print_merge_count("; changed", merged->changed_files, "file");
    }
    visible_print(stderr, "\n");
    /* Level best, and the default of release 0.5, search more thoroughly. */
    if (options->operand_count == 1 && !options->has_level && !is_directory &&
        merged->size > merged->input_size + merged->input_size / 50 + 256) {
        say("%s: larger than the input; --level best compresses more", name);
    }
}

static void report_merge(const struct options *options,
                         const struct qres_merged *merged,
                         const struct merging *task) {
    const char *name =
        options->output != NULL ? options->output : options->operands[0];
    bool is_directory = task->is_directory;

    if (options->json) {
        print_merge_json(name, merged, task, options->dry_run);
    } else if (!task->is_quiet && merged->column_count != 0) {
        print_merge_summary(name, options, merged, &task->deletion,
                            is_directory);
    }
    if (merged->keeps_previous != 0 && !options->quiet && !options->json) {
        say("%s: --undo reverts this change; the previous rows stay in "
            ".qres-undo for seven days, or until --discard-previous",
            name);
    }
}

enum exit_code run_merge(const struct options *options) {
    struct merge_request request;
    struct platform_status status;
    struct qres_merged merged;
    struct merging task;

    if (options->delete_range && options->replace_range) {
        return say_usage("merge", "--delete cannot be combined with --replace");
    }
    if (options->undo + options->keep_previous + options->discard_previous >
        1) {
        return say_usage("merge", "--undo, --keep-previous and "
                                  "--discard-previous exclude each other");
    }
    if (options->history) {
        return history_print(options);
    }
    request = begin_merging(&task, options, options->operand_count);
    task.has_report = options->json;
    task.is_directory = options->output == NULL &&
                        platform_stat(options->operands[0], &status) == 0 &&
                        status.kind == PLATFORM_DIRECTORY;
    if (merge_run(&request, &merged, NULL) == QRES_OK) {
        progress_bar_end(&task.progress);
        report_merge(options, &merged, &task);
    }
    string_array_free(&task.warnings);
    return task.code;
}
