/*
 * decompress_command.c: qres decompress.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "file_reader.h"
#include "file_task.h"
#include "format_table.h"
#include "open_file.h"
#include "say_counts.h"
#include "thread_option.h"
#include "thread_pool.h"
#include "unpacker.h"
#include "visible.h"
#include "output_guard.h"
#include "output_name.h"
#include "dataset_select.h"

/* log.txt.qres was log.txt. */
static bool has_inner_suffix(const char *path) {
    const char *name = platform_base_name(path);
    const char *dot = strchr(name, '.');

    return dot != NULL && dot != name && dot != strrchr(name, '.');
}

static bool may_have_tabs(const struct source_format *source) {
    struct qres_dialect dialect = {0};
    bool is_other = qres_dialect_unpack(&dialect, source->detail,
                                        source->detail_size) == QRES_OK &&
                    (dialect.separator == ',' || dialect.separator == ';');

    qres_dialect_free(&dialect);
    return !is_other;
}

/* The origin stands in the first chunk; a pipe's bytes cannot be put back. */
static int look_at_origin(struct task *task, enum qres_form *form,
                          const char **suffix, struct fault *fault) {
    struct file_reader reader;
    struct file_chunk chunk;
    struct source_format source = {0};
    int result = file_reader_open(&reader, &task->in, NULL, fault);

    if (result == QRES_OK) {
        result = file_reader_next(&reader, &chunk, fault);
    }
    if (result == QRES_OK && reader.has_schema) {
        result = source_format_read(&reader.schema, &source, fault);
    }
    /* A typed table is converted, because its last SCHEMA has its types. */
    *form = source.kind != SOURCE_TYPED ? source_form(&source) : QRES_ORIGINAL;
    *suffix = source_is_json_array(&source)
                  ? ".json"
                  : source_suffix((enum source_kind)source.kind);
    task->is_text = source.kind == SOURCE_CSV;
    task->is_raw = source.kind == SOURCE_RAW;
    task->may_have_tabs = task->is_text && may_have_tabs(&source);
    task->is_json = source_is_json(&source);
    file_reader_close(&reader);
    input_seek(&task->in, 0);
    if (task->options->recursive
            ? source.kind != SOURCE_TYPED && keeps_inner_name(task->path)
            : source.rewrite != NULL && has_inner_suffix(task->path)) {
        *suffix = "";
    }
    return result;
}

struct conversion {
    struct task *task;
    struct fault *fault;
};

static int write_converted(void *context, const void *bytes, size_t size) {
    struct conversion *conversion = context;

    return output_write(&conversion->task->out, bytes, size, conversion->fault);
}

static int64_t read_converted(void *context, uint64_t offset, void *out,
                              size_t size) {
    struct conversion *conversion = context;
    size_t got;

    return input_read_at(&conversion->task->in, offset, out, size, &got,
                         conversion->fault) == QRES_OK
               ? (int64_t)got
               : -1;
}

static void fail_conversion(void *context, const struct qres_failure *what) {
    struct conversion *conversion = context;

    (void)(what->offset != UINT64_MAX
               ? fault_at(conversion->fault, what->code, what->offset, "%s",
                          what->reason)
               : fault_set(conversion->fault, what->code, "%s", what->reason));
}

/* To another format than the one that the file was made from. */
static int convert(struct task *task, enum qres_form form, uint64_t *rows,
                   struct fault *fault) {
    struct conversion conversion = {task, fault};
    const struct qres_options options = {
        .read = read_converted,
        .failure = fail_conversion,
        .notice = task->options->quiet ? NULL : say_unconverted,
        .context = &conversion,
        .prior = task->options->prior,
        .only_qres = 1,
        .partial = task->options->partial};
    struct qres_counts counts = {0};
    const struct qres_selection all = {.counts = &counts};
    struct qres_file *file = NULL;
    int result = qres_open(&file, task->path, &options, NULL);

    if (result == QRES_OK) {
        files_use_directory(file, NULL);
        result = qres_file_export(file, &all, form, write_converted,
                                  &conversion, NULL);
    }
    qres_file_close(file);
    *rows = counts.rows;
    if (result == QRES_OK && !task->options->quiet && task->is_text &&
        !format_is_binary(form)) {
        say("%s: converted to %s; for the original bytes, omit -o or use "
            "another extension",
            task->path, form == QRES_CSV ? "CSV" : "JSON Lines");
    }
    if (result == QRES_OK && !task->options->quiet) {
        say_left_out(&counts, task->path);
    }
    return result;
}

static int restore(struct task *task, enum qres_form origin, uint64_t *rows,
                   struct fault *fault) {
    const char *name = task->item->output;
    enum source_kind wanted =
        name != NULL ? source_by_name(name) : SOURCE_COUNT;
    enum qres_form form =
        name != NULL ? format_form_of_path(name) : QRES_ORIGINAL;
    struct unpack_job job = {
        &task->in, &task->out, progress_bar_hook(&task->progress),
        wanted,    NULL,       &task->prior,
        false,     form};
    struct unpack_counts counts;
    int result;

    if (task->in.can_seek && form != QRES_ORIGINAL && form != origin) {
        return convert(task, form, rows, fault);
    }
    /* Threads read ahead, which would delay the rows of a live stream. */
    job.threads = open_task_threads(
        task, task->in.can_seek ? 1 + task->in.size / THREAD_INPUT_SIZE : 1);
    result = unpack(&job, &counts, fault);
    qres_threads_close(job.threads);
    *rows = counts.rows;
    return result;
}

/* The original may have had such a name, so it is not refused. */
static void say_unconverted_name(const struct task *task) {
    const char *name = task->item->output;

    if (name != NULL &&
        (task->is_raw
             ? output_name_check(name, ".raw .csv .jsonl .ndjson .npy",
                                 &(struct fault){0}) != QRES_OK
             : path_has_extension(name, ".xls .svg") ||
                   (!task->is_json && path_has_extension(name, ".json")) ||
                   (!task->may_have_tabs &&
                    path_has_extension(name, ".tsv")))) {
        say("%s: warning: written in the original format; only the extensions "
            ".csv, .jsonl and .npy convert the table",
            name);
    }
}

static int decompress_one(struct task *task, struct fault *fault) {
    const char *suffix = source_suffix(SOURCE_RAW);
    int result = recorded_open(&task->in, task->path, fault);

    task->origin = QRES_ORIGINAL;
    task->is_json = task->may_have_tabs = true;
    if (result == QRES_OK && task->in.can_seek) {
        result = look_at_origin(task, &task->origin, &suffix, fault);
    }
    if (result == QRES_OK) {
        bool is_marked =
            task->options->recursive &&
            path_has_extension(platform_base_name(task->path), "." SUFFIX);

        result = task_choose_name(task, is_marked ? "." SUFFIX : SUFFIX, suffix,
                                  fault);
    }
    if (result == QRES_OK && task->item->output != NULL && !task->is_raw) {
        result = output_guard_name(task->options, task->out_name,
                                   TEXT_EXTENSIONS " .npy .raw .svg", fault);
    }
    if (result == QRES_OK) {
        result = task_open_output(task, fault);
    }
    if (result == QRES_OK) {
        progress_bar_begin(&task->progress, task->path, task->in.size,
                           task->item->shows_progress);
        result = restore(task, task->origin, &task->item->rows, fault);
        progress_bar_end(&task->progress);
    }
    task->is_current =
        task_may_be_current(task) &&
        dataset_match_source(task->path, task->out_name,
                             task->options->prior) == DATASET_IDENTICAL;
    return result;
}

static void report_decompressed(const struct task *task) {
    uint64_t rows = task->item->rows;

    task->item->input_size = task->in.size;
    if (!task->options->quiet) {
        visible_print(stderr, "%s%s: %" PRIu64 " row%s, %" PRIu64 " bytes\n",
                      task->item->counter, task->out.name, rows, plural(rows),
                      task->out.size);
    }
    say_unconverted_name(task);
    if (task->origin == QRES_JSONL && task->item->output == NULL &&
        format_form_of_path(task->out.name) == QRES_CSV &&
        !task->options->quiet) {
        say("%s: contains the original JSON Lines; for CSV, name the output "
            "with -o",
            task->out.name);
    }
}

enum exit_code run_decompress(const struct options *options) {
    struct task_run run = {.command = COMMAND_DECOMPRESS,
                           .write = decompress_one,
                           .report = report_decompressed};

    return task_run_all(options, &run);
}
