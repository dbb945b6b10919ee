/*
 * append_command.c: qres append: more rows at the end of a file.
 *
 * Program: qres. The work is done by "Append job" in append_job.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "choices.h"
#include "dialect_survey.h"
#include "file_dataset.h"
#include "file_wal.h"
#include "files_row_time.h"
#include "joining.h"
#include "merge_command.h"
#include "progress_bar.h"
#include "say_counts.h"
#include "visible.h"

/* What the attempts of one append share. */
struct append_attempts {
    struct typed_retry retry;
    uint64_t dropped_size; /* a rewritten copy no longer has these bytes */
};

struct appending {
    const struct options *options;
    struct input file;
    struct input in;
    struct output out;
    struct append_job job;
    const struct qres_prior *prior; /* --prior */
    struct progress_bar progress;
    struct joined *joined;   /* --join; or NULL */
    struct merging *merging; /* has the copy to append to; or NULL */
    const char *blamed;
    int lock;
    struct append_attempts *attempts;
};

static int open_file(struct appending *task, const char *path,
                     struct fault *fault) {
    int result = fold_lock_end(path, &task->lock, fault);

    if (result == QRES_OK) {
        result = input_open(&task->file, path, fault);
    }
    if (result == QRES_OK) {
        result = append_job_open(&task->job, &task->file, task->prior, fault);
    }
    /* An append that was killed leaves an earlier END; anything else is cut. */
    if (result == QRES_OK && !task->job.index.is_complete &&
        !task->job.index.is_appended && !task->options->force) {
        return fault_at(fault, QRES_E_END, task->job.index.end,
                        "truncated file; restore it from a backup, or append "
                        "to its intact rows with --force");
    }
    return result == QRES_OK
               ? output_append(&task->out, path, task->job.index.end, fault)
               : result;
}

/* A typed table takes imported batches directly; a text table needs a join. */
static bool joins_new_rows(const struct appending *task, const char *path) {
    return task->options->source == NULL &&
                   input_survey_path(path).imported != NULL
               ? task->job.tail.source.kind == SOURCE_CSV
               : task->options->join;
}

static int open_new_rows(struct appending *task, const char *path,
                         struct fault *fault) {
    const struct options *options = task->options;
    const struct qres_buffer *kept = &task->attempts->retry.text;

    if (kept->size != 0) {
        input_memory(&task->in, kept->data, kept->size);
        task->in.name = path;
        if (options->join) { /* it has removed the preamble */
            task->job.head.choice = (struct qres_head_choice){0};
        }
        return QRES_OK;
    }
    task->job.retry = &task->attempts->retry;
    if (joins_new_rows(task, path)) {
        return joining_follow(&task->joined, options, &task->job, &task->in,
                              fault);
    }
    RETURN_IF_ERROR(options->type != 0 ||
                            task->job.tail.source.kind == SOURCE_RAW
                        ? input_open(&task->in, path, fault)
                        : input_open_rows(&task->in, path, fault));
    return text_encoding_choose(&task->job.input.text, options->encoding,
                                fault);
}

static int add_rows(struct appending *task, const char *path,
                    struct pack_counts *counts, struct fault *fault) {
    const struct options *options = task->options;
    struct dialect_scope scope = {.path = task->job.tail.file->name};
    struct pack_job next = {.dialect = {dialect_survey, &scope}};
    int result = open_new_rows(task, path, fault);

    task->job.by_name = options->join || task->joined != NULL;
    next.in = &task->in;
    next.out = &task->out;
    next.progress = progress_bar_hook(&task->progress);
    next.level = options->has_level ? (uint8_t)options->level : task->job.level;
    next.no_cross = options->no_cross;
    next.group = options->group;
    next.checks_numbers = true;
    next.refuses_long_rows = true;
    next.time = (struct time_choice){.columns = options->time,
                                     .format = options->time_format};
    if (result == QRES_OK) {
        progress_bar_begin(&task->progress, path, task->in.size,
                           !options->quiet);
        result = append_job_pack(&task->job, &next, options->type,
                                 options->channels, counts, fault);
        progress_bar_end(&task->progress);
    }
    return result;
}

static void report(const struct appending *task,
                   const struct pack_counts *counts) {
    struct json json = {0};
    char head[TABLE_HEAD_TEXT_SIZE];

    table_head_describe(&task->job.head, task->in.name, head);
    if (task->options->json) {
        json_open(&json, NULL, '{');
        json_text(&json, "file", task->file.name);
        json_text(&json, "input", task->in.name);
        json_count(&json, "rows_before", task->job.index.rows);
        json_count(&json, "rows_added", counts->rows);
        json_count(&json, "dropped_bytes", task->attempts->dropped_size);
        json_count(&json, "bytes", task->out.size);
        json_count(&json, "mended", counts->mended);
        json_count(&json, "left_out_lines", task->job.head.follow.lines);
        json_count(&json, "repeated_rows", counts->repeated);
        json_close(&json, '}');
        /* An exit code that is an error would have the rows appended again. */
        if (say_report_is_lost()) {
            say("%s: all rows were appended, but the JSON report could not be "
                "written; do not append them again",
                task->file.name);
        }
    } else if (!task->options->quiet) {
        visible_print(
            stderr,
            "%s: appended %" PRIu64 " row%s (%" PRIu64 " in total), %" PRIu64
            " bytes%s\n",
            task->file.name, counts->rows, counts->rows == 1 ? "" : "s",
            task->job.index.rows + counts->rows, task->out.size, head);
    }
}

static void tell_new_types(const struct appending *task, const char *path) {
    for (uint32_t i = 0; i < task->attempts->retry.columns.count; i++) {
        const struct batch_schema *changed = &task->attempts->retry.columns;

        say("%s: rewrote the file, because column \"%s\" %s", path,
            changed->fields[i].name,
            changed->types[i].type == QRES_LOGICAL_DECIMAL
                ? "requires more digits for the new values"
                : "had no values and now has another type");
    }
}

/* This reads the input again, which a pipe does not allow. */
static void warn_of_offsets(const struct appending *task, const char *path) {
    const struct qres_options reading = {.notice = say_any_notice,
                                         .prior = task->options->prior};
    const char *input = task->options->operands[1];
    struct platform_status status;

    if (task->job.tail.source.kind == SOURCE_TYPED && strcmp(input, "-") != 0 &&
        platform_stat(input, &status) == 0 && status.kind == PLATFORM_REGULAR) {
        files_check_appended_offsets(path, input, &reading);
    }
}

/* After a refusal, output_revert removes the new rows. */
static int check_rows(struct appending *task, struct fault *fault) {
    const struct qres_options reading = {.prior = task->options->prior};

    RETURN_IF_ERROR(output_reread(&task->out, &(struct input){0}, fault));
    return task->options->force
               ? QRES_OK
               : dataset_check_append(task->out.name, &reading,
                                      task->job.index.rows, fault);
}

static int append_and_report(struct appending *task, struct fault *fault) {
    const struct options *options = task->options;
    const char *path = options->operands[0];
    struct merge_job *merge =
        task->merging != NULL ? task->merging->merge : NULL;
    struct pack_counts counts = {0};

    RETURN_IF_ERROR(table_head_choose(&task->job.head, options->header,
                                      options->skip, fault));
    RETURN_IF_ERROR(
        open_file(task, merge != NULL ? merge_copy_path(merge) : path, fault));
    task->file.name = path;
    task->attempts->dropped_size += task->file.size - task->job.index.end;
    if (!task->job.index.is_complete && !options->quiet) {
        say("%s: an earlier append was interrupted, or the file was truncated; "
            "the new rows follow its %" PRIu64 " intact rows",
            path, task->job.index.rows);
    }
    task->blamed = options->operands[1];
    RETURN_IF_ERROR(add_rows(task, task->blamed, &counts, fault));
    RETURN_IF_ERROR(check_rows(task, fault));
    RETURN_IF_ERROR(output_commit(&task->out, fault));
    if (merge != NULL && merge_commit(merge, NULL) != QRES_OK) {
        return QRES_OK; /* task->merging has the exit code */
    }
    if (merge != NULL && merge_result(merge)->added_columns != 0 &&
        !options->quiet) {
        uint64_t count = merge_result(merge)->added_columns;

        say("%s: rewrote the file to add %" PRIu64 " column%s", path, count,
            count == 1 ? "" : "s");
    }
    report(task, &counts);
    if (!options->quiet) {
        tell_new_types(task, path);
        warn_of_offsets(task, path);
    }
    say_mended(path, &counts);
    if (!options->quiet) {
        say_dates(path, &counts);
    }
    return QRES_OK;
}

/* Returns the file that an error is about. */
static const char *try_append(const struct options *options,
                              const struct qres_prior *prior,
                              struct merging *merging,
                              struct append_attempts *attempts,
                              struct fault *fault) {
    struct appending task = {.options = options,
                             .file = {.fd = -1},
                             .in = {.fd = -1},
                             .out = {.fd = -1},
                             .prior = prior,
                             .merging = merging,
                             .attempts = attempts,
                             .blamed = options->operands[0],
                             .lock = -1};

    if (fault_code(fault, append_and_report(&task, fault)) != QRES_OK) {
        output_revert(&task.out, fault);
    }
    output_close(&task.out);
    input_close(&task.in);
    joined_close(task.joined);
    append_job_close(&task.job);
    input_close(&task.file);
    if (task.lock >= 0) {
        (void)platform_close(task.lock);
    }
    return task.blamed;
}

static enum exit_code append_with_retries(const struct options *options) {
    struct merging merging = {0};
    struct append_attempts attempts = {0};
    struct typed_retry *retry = &attempts.retry;
    struct prior_file prior;
    struct fault fault = {0};
    const char *blamed;
    enum exit_code code;

    if (options->source != NULL && !options->join) {
        return say_usage("append", "--source requires --join");
    }
    code = choice_of_prior(&prior, options->prior);
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    blamed = try_append(options, &prior.prior, NULL, &attempts, &fault);
    if (fault.result == QRES_E_DATA && options->add_columns &&
        merging_open(&merging, options, 2, &retry->columns) == EXIT_CODE_DONE &&
        merge_copy_path(merging.merge) != NULL) {
        fault = (struct fault){0};
        blamed = try_append(options, &prior.prior, &merging, &attempts, &fault);
    }
    if (retry->text.size != 0) {
        size_t operand_count = merging.merge != NULL ? 2 : 1;

        merge_close(merging.merge);
        fault = (struct fault){0};
        if (merging_open(&merging, options, operand_count, &retry->columns) ==
            EXIT_CODE_DONE) {
            blamed =
                try_append(options, &prior.prior, &merging, &attempts, &fault);
        }
    }
    merge_close(merging.merge);
    batch_schema_free(&retry->columns);
    qres_buffer_free(&retry->text);
    return merging.code != EXIT_CODE_DONE || fault.result == QRES_OK
               ? merging.code
               : fault_say(&fault, blamed);
}

/* --time and --time-format are stored, so they also apply to earlier rows. */
enum exit_code run_append(const struct options *options) {
    const char *path = options->operands[0];
    char before[FILES_TIME_TEXT_SIZE];
    char after[FILES_TIME_TEXT_SIZE];
    bool may_change = (options->time != NULL || options->time_format != NULL) &&
                      files_describe_time(path, options->prior, before);
    enum exit_code code = append_with_retries(options);

    if (may_change && files_describe_time(path, options->prior, after) &&
        strcmp(before, after) != 0) {
        say("%s: warning: the stored rows now take their time from %s instead "
            "of %s; to change that, use `qres merge` with --time or "
            "--time-format",
            path, after, before);
    }
    return code;
}
