/*
 * compress_command.c: qres compress.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "file_dataset.h"
#include "files_rows.h"
#include "file_task.h"
#include "say_counts.h"
#include "thread_option.h"
#include "thread_pool.h"
#include "visible.h"
#include "dataset_select.h"

#ifndef QRES_PORTABLE_ONLY
#include "base_os.h"
#endif

/* Bytes. Smaller inputs, and level quick, fill no further huge page. */
#define HUGE_INPUT_MIN (512 << 10)

static double ratio(uint64_t raw, uint64_t coded) {
    return coded != 0 ? (double)raw / (double)coded : 0;
}

static void report_packed(const struct task *task,
                          const struct pack_counts *counts) {
    double factor = ratio(counts->bytes, task->out.size);

    task->item->rows = counts->rows;
    task->item->input_size = counts->bytes;
    if (task->options->json) {
        json_open(task->json, NULL, '{');
        json_text(task->json, "input", task->in.name);
        json_text(task->json, "output", task->out.name);
        if (task->in.is_unpacked) {
            json_text(task->json, "unpacked", "gzip");
        }
        json_count(task->json, "columns", counts->columns);
        json_count(task->json, "rows", counts->rows);
        json_count(task->json, "raw_bytes", counts->bytes);
        json_count(task->json, "coded_bytes", task->out.size);
        json_real(task->json, "ratio", factor, 3);
        json_count(task->json, "mended", counts->mended);
        json_close(task->json, '}');
    } else if (!task->options->quiet) {
        visible_print(stderr,
                      "%s%s: %" PRIu64 " row%s, %u column%s, %" PRIu64
                      " -> %" PRIu64 " bytes (ratio %.2f)\n",
                      task->item->counter, task->out.name, counts->rows,
                      plural(counts->rows), (unsigned)counts->columns,
                      plural(counts->columns), counts->bytes, task->out.size,
                      factor);
    }
}

/* Whoever expects the same .gz back is told what comes instead. */
static void say_unpacked(const struct task *task, const struct pack_job *job) {
    char *name =
        name_with_suffix(task->out_name, SUFFIX, source_suffix(job->kind));

    if (name != NULL && task->in.is_unpacked && !task->options->quiet) {
        say("%s: gzip input was unpacked; `qres decompress` restores %s, not "
            "the gzip file",
            task->in.name,
            strcmp(task->out_name, "-") == 0 || job->rewrite != NULL
                ? "the contents"
                : name);
    }
    free(name);
}

static void say_uncut(const struct task *task, const char *reason) {
    if (reason != NULL && !task->options->quiet) {
        say("%s: %s; stored as a single text column, which is lossless but "
            "compresses less",
            task->path, reason);
    }
}

static void say_header_doubt(const struct task *task,
                             const struct table_head *head) {
    char text[PREAMBLE_DOUBT_SIZE];

    if (preamble_describe_doubt(&head->dialect, &head->choice, text)) {
        say("%s: warning: %s", task->path, text);
    }
}

/* What the command line says. */
static void fill_job(struct task *task, struct pack_job *job) {
    job->in = &task->in;
    job->out = &task->out;
    job->progress = progress_bar_hook(&task->progress);
    job->level = (uint8_t)task->options->level;
    job->no_cross = task->options->no_cross;
    job->group = task->options->group;
    job->choice.absolute = task->options->max_error;
    job->choice.relative = task->options->max_error_rel;
    job->time.columns = task->options->time;
    job->time.format = task->options->time_format;
    job->column_types = task->options->hints.column_types;
    job->prior = task->prior;
    job->start = task->joined != NULL ? joined_start(task->joined) : NULL;
    job->format = QRES_FORMAT_NEWEST;
    if (!task->options->prior_by_digest) {
        job->prior.digest = NULL;
    }
}

/* The other inputs and the output directory decide what a file leaves open. */
static void find_scope(struct task *task) {
    const struct options *options = task->options;
    struct dialect_scope *scope = &task->scope;

    scope->path = task->out.temporary != NULL ? task->out_name : NULL;
    scope->input = task->joined != NULL ? "" : task->path;
    scope->list_inputs = task->joined != NULL ? NULL : work_item_list_paths;
    scope->context = task->item;
    scope->hints = (struct qres_text_hints){.header = options->header,
                                            .skip = options->skip,
                                            .encoding = options->encoding};
    task->job.pack.dialect = (struct dialect_source){dialect_survey, scope};
}

static uint8_t repeat_dialect(void *old, enum dialect_question question,
                              uint32_t header) {
    struct table_dialect stored = table_dialect_read(old);

    (void)header;
    return question == DIALECT_DATE_ORDER ? stored.date_order : stored.mark;
}

static int open_packed(struct task *task, struct fault *fault) {
    RETURN_IF_ERROR(task_open_output(task, fault));
    return task->is_early ? QRES_OK : claim_output_log(task, fault);
}

/* Threads queue row groups, which would delay the reader of a live stream. */
static uint64_t count_pack_threads(const struct task *task) {
    if (task->in.can_seek) {
        return 1 + task->in.size / THREAD_INPUT_SIZE;
    }
    return task->joined != NULL ||
                   (task->out.temporary != NULL &&
                    task->job.pack.before_size >= THREAD_INPUT_SIZE)
               ? QRES_WORKERS_MAX
               : 1;
}

static int pack_task(struct task *task, struct fault *fault) {
    struct qres_threads *threads =
        open_task_threads(task, count_pack_threads(task));
    int result;

    task->job.pack.crew = qres_threads_crew(threads);
    progress_bar_begin(&task->progress, task->path, task->in.size,
                       task->item->shows_progress);
    result = pack(&task->job.pack, &task->counts, fault);
    progress_bar_end(&task->progress);
    qres_threads_close(threads);
    if (result != QRES_OK || task->joined == NULL || task->options->force ||
        task->out.temporary == NULL) {
        return result;
    }
    RETURN_IF_ERROR(output_reread(&task->out, &(struct input){0}, fault));
    return dataset_check_joined(
        task->out.temporary,
        &(struct qres_options){.prior = task->options->prior},
        task->joined->parts[0].table.rows, fault);
}

static void report_all(const struct task *task, const struct pack_job *job,
                       const struct pack_counts *counts) {
    if (counts->rows == 0 && (job->time.columns != NULL || job->time.format)) {
        say("%s: the input has no rows, so --time and --time-format are not "
            "saved in the file",
            task->path);
    }
    if (counts->rows == 0 && job->column_types != NULL) {
        say("%s: the input has no rows, so --column-types is not saved in the "
            "file",
            task->path);
    }
    if (task->joined != NULL) {
        joining_report(task->joined, task->options, task->json, counts,
                       &task->out);
    } else {
        report_packed(task, counts);
        say_unpacked(task, job);
        say_markup(&task->in, task->options->quiet);
    }
    if (bound_is_chosen(&job->choice) && job->kind == SOURCE_CSV &&
        !task->options->quiet) {
        say_rounded(task->out.name, counts);
    }
    say_mended(task->out.name, counts);
    if (!task->options->quiet && task->out.is_named) {
        say_dates(task->out_name, counts);
    }
    if (!task->options->quiet && task->out.is_named &&
        job->column_types != NULL) {
        files_types_check(task->out_name, &(struct qres_options){
                                              .notice = say_unconverted,
                                              .prior = task->options->prior});
    }
}

/* Files do not store their names, so -r chooses one that leads back. */
static int choose_reversible_name(struct task *task, const char *suffix,
                                  struct fault *fault) {
    const char *rest =
        platform_base_name(task->path) +
        (strlen(platform_base_name(task->out_name)) - strlen(SUFFIX));
    /* A second copy under another name would double the rows of a directory. */
    bool has_usual = platform_exists(task->out_name) &&
                     !task_has_written(task, task->out_name);

    if (strncmp(rest, suffix, strlen(suffix)) == 0 &&
        !keeps_inner_name(task->out_name)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(task_choose_name(task, NULL, SUFFIX, fault));
    if (!keeps_inner_name(task->out_name)) {
        RETURN_IF_ERROR(task_choose_name(task, NULL, "." SUFFIX, fault));
    }
    if (!has_usual || platform_exists(task->out_name)) {
        return QRES_OK;
    }
    /* An earlier task may yet write either name. */
    return task->is_early ? QRES_E_STATE
                          : task_choose_name(task, suffix, SUFFIX, fault);
}

/*
 * A lossy file cannot be compared with its input, so it is made again, in the
 * dialect of the file `path`. It must equal one of the states of a
 * source record or, without `states`, that file.
 */
static bool repeats_output(struct task *task, const char *path,
                           const struct dataset_stamp *states) {
    struct input old = {.fd = -1};
    struct dataset_stamp stamps[2];
    struct fault fault = {0};
    struct input made;
    bool is_same;

    output_close(&task->out);
    task->job.pack.dialect = (struct dialect_source){repeat_dialect, &old};
    is_same =
        input_open(&old, path, &fault) == QRES_OK && old.can_seek &&
        output_scratch(&task->out, &fault) == QRES_OK &&
        pack_task(task, &fault) == QRES_OK &&
        output_reread(&task->out, &made, &fault) == QRES_OK &&
        version_stamp(&made, &stamps[0], &fault) == QRES_OK &&
        version_stamp(&old, &stamps[1], &fault) == QRES_OK &&
        (states == NULL ? stamps_equal(stamps[0], stamps[1])
                        : stamps_equal(stamps[0], states[SOURCE_FIRST]) ||
                              stamps_equal(stamps[0], states[SOURCE_LATEST]));
    input_close(&old);
    output_close(&task->out);
    return is_same;
}

/*
 * An output that has been compacted is never written again, which would double
 * its rows. Nor does -r, even with -f, revert a merge or an append.
 */
static int check_changed_output(struct task *task, struct fault *fault) {
    const struct options *options = task->options;
    enum dataset_match match = DATASET_DIFFERENT;
    struct source_record source;
    int found = 0;

    if (options->recursive || task->made_name != NULL) {
        found = sources_find(task->sources, task->out_name, &source);
    }
    if (found == 0 && options->recursive &&
        dataset_extends_source(task->out_name, task->path, options->prior)) {
        task->is_current = true;
        return fault_code(fault, QRES_E_EXISTS);
    }
    if (found <= 0 || !(options->recursive || source.is_compacted)) {
        return fault_code(fault, found < 0 ? found : QRES_OK);
    }
    if (source.is_text) {
        match = sources_match_text(source, task->path);
    } else if (repeats_output(task, source.holder, source.digests)) {
        match = DATASET_IDENTICAL;
    }
    task->is_current = match == DATASET_IDENTICAL;
    fault->is_output = true;
    return fault_set(
        fault, QRES_E_EXISTS, "a merge has %s %.50s, and its input has %s",
        source.is_compacted ? "joined it into" : "changed",
        platform_base_name(source.holder),
        match == DATASET_CONTINUED
            ? "grown since; add the input to that file with `qres append`"
            : "changed since; apply the change with `qres merge`, and remove "
              "the input");
}

static bool has_storage_options(const struct options *options) {
    return options->has_level || options->group != 0 || options->no_cross ||
           options->prior != NULL || options->max_error != NULL ||
           options->max_error_rel != NULL || options->time != NULL ||
           options->time_format != NULL || options->header != NULL ||
           options->skip != 0 || options->encoding != NULL ||
           options->hints.column_types != NULL || options->type != 0;
}

/* Compares only the content if it can, so that resuming stays cheap. */
static void check_existing_output(struct task *task) {
    const struct options *options = task->options;
    const struct pack_job *job = &task->job.pack;

    task->is_current =
        (bound_is_chosen(&job->choice) || job->imported != NULL) &&
        repeats_output(task, task->out_name, NULL);
    if (task->is_current ||
        dataset_match_source(task->out_name, task->path, options->prior) !=
            DATASET_IDENTICAL) {
        return;
    }
    task->is_current = true;
    task->is_unchecked = has_storage_options(options);
}

static int compress_one(struct task *task, struct fault *fault) {
    const struct options *options = task->options;
    const struct input_choice choice = choice_of_input(options);
    struct pack_job *job = &task->job.pack;
    int result;

    RETURN_IF_ERROR(task->joined != NULL
                        ? joined_input(task->joined, &task->in)
                        : input_open(&task->in, task->path, fault));
#ifndef QRES_PORTABLE_ONLY
    if (options->level != QRES_LEVEL_QUICK && task->in.size >= HUGE_INPUT_MIN) {
        heap_extend_huge_pages();
    }
#endif
    fill_job(task, job);
    RETURN_IF_ERROR(compress_job_open(&task->job, &choice, fault));
    RETURN_IF_ERROR(task_choose_name(task, pack_suffix(job), SUFFIX, fault));
    if (options->recursive && task->made_name != NULL &&
        job->imported == NULL) {
        RETURN_IF_ERROR(choose_reversible_name(task, pack_suffix(job), fault));
    }
    RETURN_IF_ERROR(check_changed_output(task, fault));
    result = open_packed(task, fault);
    if (task_may_be_current(task)) {
        check_existing_output(task);
    }
    RETURN_IF_ERROR(result);
    find_scope(task);
    return pack_task(task, fault);
}

static void report_compressed(const struct task *task) {
    const struct compress_job *job = &task->job;

    say_uncut(task, table_limits_exceeded(&job->head, &job->pack));
    if (job->head.rewrite.is_incomplete) {
        say("%s: warning: the text is stored, but queries will fail: %s",
            task->path, qres_json_loss(&job->head.rewrite));
    }
    say_header_doubt(task, &job->head);
    report_all(task, &job->pack, &task->counts);
}

enum exit_code run_compress(const struct options *options) {
    struct task_run run = {.command = COMMAND_COMPRESS,
                           .write = compress_one,
                           .report = report_compressed};

    if (options->prior_by_digest && options->prior == NULL) {
        return say_usage("compress", "--prior-by-digest requires --prior");
    }
    if (options->prior != NULL && (options->level == QRES_LEVEL_FAST ||
                                   options->level == QRES_LEVEL_QUICK ||
                                   options->level == QRES_LEVEL_STANDARD)) {
        return say_usage(
            "compress",
            "--prior cannot be used with --level %s; use edge or best",
            level_name(options->level));
    }
    if (options->join || options->source != NULL) {
        struct options one = *options;
        struct joined *joined;
        enum exit_code worst = joining_open(&joined, options);
        enum exit_code code = EXIT_CODE_DONE;

        one.operand_count = 1;
        if (joined != NULL) {
            run.joined = joined;
            code = task_run_all(&one, &run);
        }
        joined_close(joined);
        return code > worst ? code : worst;
    }
    return task_run_all(options, &run);
}
