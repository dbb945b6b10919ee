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
#include "dataset_sources.h"
#include "dialect_survey.h"
#include "file_dataset.h"
#include "file_wal.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "joining.h"
#include "merge_command.h"
#include "new_rows.h"
#include "progress_bar.h"
#include "row_queue.h"
#include "say_counts.h"
#include "visible.h"

/* What the attempts of one append share. */
struct append_attempts {
    struct typed_retry retry;
    uint64_t dropped_size;   /* a rewritten copy no longer has these bytes */
    uint64_t unfinished_row; /* the input completes this last stored row */
    struct input original;   /* the operand, or the copy of a pipe */
    struct output piped;     /* that copy */
};

struct appending {
    const struct options *options;
    const char *path; /* of the file, or of its copy */
    struct input file;
    struct qres_file *target; /* the same, if it is a table; or NULL */
    struct new_rows rows;
    struct append_repeats repeats;
    struct source_growth growth;
    uint64_t skipped_rows; /* for either reason */
    struct output fresh;   /* the text without them */
    struct input text;     /* one of these texts */
    struct input in;
    struct output staged; /* the new chunks, until they have been checked */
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
    RETURN_IF_ERROR(fold_lock_end(path, &task->lock, fault));
    RETURN_IF_ERROR(input_open(&task->file, path, fault));
    task->job.head.defers_last = true;
    RETURN_IF_ERROR(
        append_job_open(&task->job, &task->file, task->prior, fault));
    /* An append that was killed leaves an earlier END; anything else is cut. */
    if (!task->job.index.is_complete && !task->job.index.is_appended &&
        !task->options->force) {
        return fault_at(fault, QRES_E_END, task->job.index.end,
                        "truncated file; restore it from a backup, or append "
                        "to its intact rows with --force");
    }
    return QRES_OK;
}

/* ---- the new rows ------------------------------------------------------- */

static int read_borrowed(void *context, uint64_t offset, void *out, size_t size,
                         size_t *got, struct fault *fault) {
    return input_read_at(context, offset, out, size, got, fault);
}

/* Closing the result leaves `in` open. */
static struct input borrow_input(struct input *in, const char *name) {
    return (struct input){.name = name,
                          .source = read_borrowed,
                          .context = in,
                          .fd = -1,
                          .can_seek = true,
                          .size = in->size};
}

/* Rows are checked before they are written, so a pipe is read to its end. */
static int open_original(struct appending *task, const char *path,
                         struct fault *fault) {
    const struct options *options = task->options;
    struct append_attempts *attempts = task->attempts;
    enum source_kind kind = task->job.tail.source.kind;
    struct input pipe;
    int result;

    if (attempts->original.name != NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(options->type != 0 || kind == SOURCE_RAW
                        ? input_open(&attempts->original, path, fault)
                        : input_open_rows(&attempts->original, path, fault));
    if (attempts->original.can_seek ||
        (options->force && !options->join && !options->add_columns) ||
        (kind != SOURCE_CSV && kind != SOURCE_TYPED)) {
        return QRES_OK;
    }
    pipe = attempts->original;
    attempts->original = (struct input){.fd = -1};
    result = output_keep(&attempts->piped, &pipe, &attempts->original, fault);
    input_close(&pipe);
    return result;
}

/* A table whose own dates are beyond doubt does not need --time-format. */
static void open_target(struct appending *task) {
    const struct options *options = task->options;
    struct qres_options reading = {.prior = options->prior, .partial = 1};
    struct fault fault = {0};

    for (unsigned i = 0; i < 2; i++) {
        qres_file_close(task->target);
        fault = (struct fault){0};
        reading.time = options->time;
        task->target = files_open(task->path, &reading, &fault);
        if (fault.result != QRES_OK ||
            files_know(task->target, &fault) != QRES_OK ||
            options->time_format == NULL ||
            (task->target->printer.times.key.count != 0 &&
             !time_columns_are_ambiguous(&task->target->printer.times))) {
            break;
        }
        reading.time_format = options->time_format;
    }
    if (fault.result != QRES_OK) {
        qres_file_close(task->target);
        task->target = NULL;
    }
}

static int convert_rows(struct appending *task, bool reads_all,
                        struct fault *fault) {
    const struct options *options = task->options;
    struct input *in = &task->attempts->original;
    const struct qres_options reading = {.time_format = options->time_format,
                                         .hints = &options->hints};

    /* JSON takes only JSON, and a typed table converts batches itself. */
    if (task->target == NULL || !in->can_seek || options->type != 0 ||
        source_is_json(&task->job.tail.source) ||
        merge_survey(options->operands[1]).is_stored ||
        task->attempts->retry.text.size != 0) {
        return QRES_OK;
    }
    task->rows = (struct new_rows){.target = task->target,
                                   .may_lack_time = options->force,
                                   .needs_layout = !options->join};
    return new_rows_read(&task->rows, in, &reading, reads_all, fault);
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
    struct input *original = &task->attempts->original;
    const struct qres_head_choice *head =
        task->rows.is_converted ? &task->rows.head : NULL;

    task->job.retry = kept->size == 0 ? &task->attempts->retry : NULL;
    if (task->fresh.name != NULL) { /* it has the earlier head */
        RETURN_IF_ERROR(output_reread(&task->fresh, &task->text, fault));
        task->in = borrow_input(&task->text, path);
        return QRES_OK;
    }
    if (kept->size != 0) {
        input_memory(&task->in, kept->data, kept->size);
        task->in.name = path;
        if (options->join) { /* it has removed the preamble */
            task->job.head.choice = (struct qres_head_choice){0};
        }
        return QRES_OK;
    }
    if (head != NULL) {
        RETURN_IF_ERROR(output_reread(&task->rows.text, &task->text, fault));
        task->in = borrow_input(&task->text, path);
    } else if (original->can_seek) {
        task->in = borrow_input(original, original->name);
    } else {
        task->in = *original;
        *original = (struct input){.fd = -1};
    }
    if (joins_new_rows(task, path)) {
        RETURN_IF_ERROR(append_job_read_last(&task->job, fault));
        return joining_follow(&task->joined, options, &task->job, head,
                              &task->in, fault);
    }
    if (head != NULL) {
        task->job.head.choice = *head;
        return QRES_OK;
    }
    return text_encoding_choose(&task->job.input.text, options->encoding,
                                fault);
}

/* Rows that are still to be checked go to task->staged. */
static int add_rows(struct appending *task, const char *path,
                    struct pack_counts *counts, struct fault *fault) {
    const struct options *options = task->options;
    struct dialect_scope scope = {.path = task->job.tail.file->name};
    struct pack_job next = {.dialect = {dialect_survey, &scope}};
    bool is_staged = task->target != NULL && !options->force;
    int result = open_new_rows(task, path, fault);

    task->job.by_name = options->join || task->joined != NULL;
    next.in = &task->in;
    next.out = is_staged ? &task->staged : &task->out;
    next.progress = progress_bar_hook(&task->progress);
    next.level = options->has_level ? (uint8_t)options->level : task->job.level;
    next.no_cross = options->no_cross;
    next.group = options->group;
    next.checks_numbers = true;
    next.refuses_long_rows = true;
    next.time = (struct time_choice){.columns = options->time,
                                     .format = options->time_format};
    if (task->rows.is_converted && task->target->time.format == NULL) {
        next.time.format = NULL; /* it has described only the input */
    }
    if (result == QRES_OK) {
        result = is_staged ? row_queue_scratch(&task->staged, fault)
                           : output_append(&task->out, task->path,
                                           task->job.index.end, fault);
    }
    if (result == QRES_OK) {
        progress_bar_begin(&task->progress, path, task->in.size,
                           !options->quiet);
        result = append_job_pack(&task->job, &next, options->type,
                                 options->channels, counts, fault);
        progress_bar_end(&task->progress);
    }
    return result;
}

/* Forgets the chunks, so that other text can take their place. */
static int restart_job(struct appending *task, struct qres_head_choice head,
                       struct fault *fault) {
    output_close(&task->staged);
    task->staged = (struct output){.fd = -1};
    append_job_close(&task->job);
    task->job =
        (struct append_job){.head = {.choice = head, .defers_last = true}};
    input_seek(&task->file, 0);
    return append_job_open(&task->job, &task->file, task->prior, fault);
}

static int stage_and_check(struct appending *task, struct pack_counts *counts,
                           struct fault *fault) {
    struct input chunks;
    struct staged_growth growth = {&task->file, task->job.index.end, &chunks,
                                   task->job.index.rows};

    RETURN_IF_ERROR(
        fault_code(fault, add_rows(task, task->blamed, counts, fault)));
    if (task->staged.name == NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(output_reread(&task->staged, &chunks, fault));
    return dataset_check_staged(&growth, task->options->prior, &task->repeats,
                                fault);
}

/*
 * Counts the rows of the input that the file stands for, although a merge may
 * have corrected or deleted them. An unfinished last one is compared as usual.
 */
static int count_known_lines(struct appending *task,
                             const struct qres_options *reading,
                             struct fault *fault) {
    struct input known = task->in;
    struct qres_file *text;
    uint8_t edge[2] = {0, '\n'};
    size_t got = 0;

    known.size = task->growth.known_size;
    if (task->rows.is_converted || task->joined != NULL) {
        return fault_set(fault, QRES_E_DATA,
                         "a merge has changed the columns of its earlier rows; "
                         "append only the text after byte %" PRIu64
                         ", below the header row",
                         known.size);
    }
    RETURN_IF_ERROR(input_read_at(&task->in, known.size - 1, edge, sizeof edge,
                                  &got, fault));
    text = new_rows_open(&known, reading, false, fault);
    if (fault->result == QRES_OK && files_know(text, fault) == QRES_OK) {
        task->repeats.was_line_open = text->info.row_count != 0 &&
                                      edge[0] != '\n' && edge[1] != '\n' &&
                                      edge[1] != '\r';

        task->repeats.known_lines =
            text->info.row_count - task->repeats.was_line_open;
    }
    qres_file_close(text);
    return fault->result;
}

/* Returns QRES_E_STATE if the last stored line must be removed first. */
static int skip_repeats(struct appending *task, struct pack_counts *counts,
                        struct fault *fault) {
    struct qres_text_hints hints = {.encoding = task->options->encoding};
    const struct qres_options reading = {.hints = &hints};
    uint64_t row_count = counts->rows;
    struct qres_file *text;
    int result;

    if (task->rows.is_converted || task->joined != NULL) {
        hints.encoding = NULL;
    }
    if (task->joined != NULL) { /* its size is only an estimate */
        struct input joined = task->in;

        input_seek(&joined, 0);
        output_close(&task->staged);
        RETURN_IF_ERROR(output_keep(&task->staged, &joined, &task->in, fault));
        task->text = task->in;
        task->in = borrow_input(&task->text, joined.name);
    }
    if (task->job.tail.source.kind == SOURCE_CSV &&
        task->job.tail.source.rewrite == NULL) {
        hints.header = "none";
        hints.skip = task->job.head.follow.lines;
    }
    RETURN_IF_ERROR(task->growth.known_size != 0
                        ? count_known_lines(task, &reading, fault)
                        : QRES_OK);
    text = new_rows_open(&task->in, &reading, true, fault);
    result = fault->result == QRES_OK ? files_know(text, fault) : fault->result;
    if (result == QRES_OK) {
        result = merge_omit_repeats(task->target, text, &task->repeats,
                                    &task->fresh, fault);
    }
    qres_file_close(text);
    if (result > 0 && task->merging == NULL) {
        task->attempts->unfinished_row = task->job.index.rows;
        return QRES_E_STATE;
    }
    RETURN_IF_ERROR(result < 0 ? result : QRES_OK);
    /* Without its delimiter, a text must have rows below the skipped lines. */
    if ((task->repeats.rows.count == task->repeats.row_count ||
         task->repeats.known_lines == row_count) &&
        task->job.head.choice.skip != 0) {
        task->job.head.choice.separator =
            (uint8_t)files_text_delimiter(task->target);
    }
    RETURN_IF_ERROR(restart_job(task, task->job.head.choice, fault));
    RETURN_IF_ERROR(add_rows(task, task->blamed, counts, fault));
    task->skipped_rows = task->repeats.known_lines != 0
                             ? row_count - counts->rows
                             : task->repeats.rows.count;
    return QRES_OK;
}

/* Repeating an append leaves the file as it is. */
static int write_staged(struct appending *task, uint64_t row_count,
                        struct fault *fault) {
    uint8_t piece[16384];
    struct input chunks;
    size_t got = 0;

    RETURN_IF_ERROR(output_reread(&task->staged, &chunks, fault));
    RETURN_IF_ERROR(
        output_append(&task->out, task->path, task->job.index.end, fault));
    if (row_count == 0 && task->skipped_rows != 0 &&
        (task->growth.known_size == 0 ||
         task->growth.known_size == task->attempts->original.size) &&
        task->job.index.is_complete && task->options->time == NULL &&
        task->options->time_format == NULL) {
        return QRES_OK;
    }
    do {
        RETURN_IF_ERROR(input_read(&chunks, piece, sizeof piece, &got, fault));
        RETURN_IF_ERROR(output_write(&task->out, piece, got, fault));
    } while (got != 0);
    return sources_write(&task->growth.note, &chunks, &task->out, fault);
}

static int write_new_rows(struct appending *task, struct pack_counts *counts,
                          struct fault *fault) {
    const struct qres_head_choice head = task->job.head.choice;
    enum source_kind kind = task->job.tail.source.kind;

    RETURN_IF_ERROR(open_original(task, task->blamed, fault));
    if (kind == SOURCE_CSV || kind == SOURCE_TYPED) {
        open_target(task);
    }
    RETURN_IF_ERROR(convert_rows(task, task->options->force, fault));
    /* Later rows may differ from the target although the first ones do not. */
    if (stage_and_check(task, counts, fault) == QRES_E_DATA &&
        task->rows.target != NULL && task->rows.input == NULL) {
        struct fault refusal = *fault;

        *fault = (struct fault){0};
        RETURN_IF_ERROR(convert_rows(task, true, fault));
        *fault = task->rows.is_converted ? *fault : refusal;
        RETURN_IF_ERROR(fault->result);
        joined_close(task->joined);
        task->joined = NULL;
        RETURN_IF_ERROR(restart_job(task, head, fault));
        (void)stage_and_check(task, counts, fault);
    }
    RETURN_IF_ERROR(fault->result);
    if (task->staged.name != NULL && kind == SOURCE_CSV) {
        task->growth.head_size = task->target->printer.table.dialect.head.size;
        RETURN_IF_ERROR(sources_follow(&task->file, &task->attempts->original,
                                       &task->growth, fault));
    }
    if (task->repeats.rows.count != 0 || task->growth.known_size != 0) {
        RETURN_IF_ERROR(skip_repeats(task, counts, fault));
    }
    return task->staged.name != NULL ? write_staged(task, counts->rows, fault)
                                     : QRES_OK;
}

/* ---- the report --------------------------------------------------------- */

static void report(const struct appending *task,
                   const struct pack_counts *counts) {
    struct json json = {0};
    uint64_t repeated = task->skipped_rows;
    char head[TABLE_HEAD_TEXT_SIZE];
    char skipped[64] = "";

    if (repeated != 0) {
        (void)snprintf(skipped, sizeof skipped,
                       "; skipped %" PRIu64 " row%s already stored", repeated,
                       repeated == 1 ? "" : "s");
    }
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
        json_count(&json, "repeated_rows", repeated);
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
            " bytes%s%s\n",
            task->file.name, counts->rows, counts->rows == 1 ? "" : "s",
            task->job.index.rows + counts->rows, task->out.size, skipped, head);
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

static int append_and_report(struct appending *task, struct fault *fault) {
    const struct options *options = task->options;
    const char *path = options->operands[0];
    struct merge_job *merge =
        task->merging != NULL ? task->merging->merge : NULL;
    struct pack_counts counts = {0};

    RETURN_IF_ERROR(table_head_choose(&task->job.head, options->header,
                                      options->skip, fault));
    task->path = merge != NULL ? merge_copy_path(merge) : path;
    RETURN_IF_ERROR(open_file(task, task->path, fault));
    task->file.name = path;
    task->attempts->dropped_size += task->file.size - task->job.index.end;
    if (!task->job.index.is_complete && !options->quiet) {
        say("%s: an earlier append was interrupted, or the file was truncated; "
            "the new rows follow its %" PRIu64 " intact rows",
            path, task->job.index.rows);
    }
    task->blamed = options->operands[1];
    RETURN_IF_ERROR(write_new_rows(task, &counts, fault));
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
    if (!options->quiet && task->attempts->unfinished_row != 0) {
        say("%s: rewrote the file to complete its unfinished last line", path);
    }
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
                             .fresh = {.fd = -1},
                             .staged = {.fd = -1},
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
    output_close(&task.staged);
    output_close(&task.fresh);
    input_close(&task.in);
    dataset_free_repeats(&task.repeats);
    qres_buffer_free(&task.growth.note);
    new_rows_close(&task.rows);
    qres_file_close(task.target);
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
    struct append_attempts attempts = {.original = {.fd = -1},
                                       .piped = {.fd = -1}};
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
    if (fault.result == QRES_E_STATE && attempts.unfinished_row != 0 &&
        merging_shorten(&merging, options, attempts.unfinished_row) ==
            EXIT_CODE_DONE) {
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
    if (attempts.piped.name == NULL) {
        input_close(&attempts.original);
    }
    output_close(&attempts.piped);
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
