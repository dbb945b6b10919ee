/*
 * compress_command.c: qres compress and qres decompress.
 *
 * Program: qres. Spec: spec/inference.md, "Threads".
 *
 * A task writes a temporary file, then commits and reports it. The first step
 * may run early, on another thread. If it fails there, or an earlier task turns
 * out to have written one of its files, it is repeated in its turn.
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "choices.h"
#include "file_dataset.h"
#include "file_reader.h"
#include "file_wal.h"
#include "files_rows.h"
#include "format_table.h"
#include "interrupt.h"
#include "joining.h"
#include "open_file.h"
#include "options.h"
#include "plan_history.h"
#include "progress_bar.h"
#include "say_counts.h"
#include "thread_option.h"
#include "thread_pool.h"
#include "unpacker.h"
#include "visible.h"
#include "work_list.h"
#include "output_guard.h"
#include "output_name.h"
#include "dataset_select.h"
#include "dataset_sources.h"

#ifndef QRES_PORTABLE_ONLY
#include "base_os.h"
#endif

#define SUFFIX ".qres"

/* Bytes. Smaller inputs, and level quick, fill no further huge page. */
#define HUGE_INPUT_MIN (512 << 10)
/* Text files have these names too; many instruments call theirs .xls. */
#define TEXT_EXTENSIONS                                                        \
    ".csv .tsv .txt .json .jsonl .ndjson .dat .data .log .tab .asc .nmea "     \
    ".lvm .xls"

/* What one run of either command does with one file. */
struct task {
    const struct options *options;
    struct work_item *item;
    const char *path;
    char *made_name; /* to be freed; or NULL */
    const char *out_name;
    struct input in;
    struct output out;
    struct row_tail tail; /* that an old file of that name may have */
    struct progress_bar progress;
    struct json *json;
    struct fault fault;
    int result;                  /* of writing the temporary file */
    struct compress_job job;     /* compress */
    struct pack_counts counts;   /* compress */
    struct plan_use plan;        /* compress */
    struct dialect_scope scope;  /* compress */
    enum qres_form origin;       /* decompress */
    struct qres_prior prior;     /* --prior; or zeroed */
    struct source_memo *sources; /* compress */
    struct joined *joined;       /* --join: instead of `path`; or NULL */
    struct name_table *written;  /* the outputs of this run, by file_identity */
    bool is_early;   /* before its turn: `written` and `json` are unavailable */
    bool is_current; /* the existing output has the right content */
    bool is_unchecked;  /* but it may have been written with other options */
    bool is_raw;        /* decompress: the original may be any file */
    bool is_text;       /* decompress: the original is a text table */
    bool is_json;       /* decompress: it is JSON, or may be */
    bool may_have_tabs; /* decompress: not delimited by , or ; */
};

static const char *plural(uint64_t count) {
    return count == 1 ? "" : "s";
}

static double ratio(uint64_t raw, uint64_t coded) {
    return coded != 0 ? (double)raw / (double)coded : 0;
}

/* OUT, or the input's name with another suffix; "-" stays "-". */
static int choose_name(struct task *task, const char *old_suffix,
                       const char *suffix, struct fault *fault) {
    task->out_name = task->item->output;
    if (task->out_name == NULL && strcmp(task->path, "-") == 0) {
        task->out_name = "-";
    }
    if (task->out_name == NULL) {
        /* Of x.csv.gz as of x.csv. */
        char *bare = name_with_suffix(
            task->item->mirror != NULL ? task->item->mirror : task->path,
            task->in.is_unpacked ? ".gz" : NULL, "");

        free(task->made_name);
        task->made_name =
            bare != NULL ? name_with_suffix(bare, old_suffix, suffix) : NULL;
        task->out_name = task->made_name;
        free(bare);
    }
    return task->out_name != NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

/* A key for a regular file, in `numbers`; empty if there is none. */
static struct qres_cell file_identity(const char *path, uint64_t numbers[2]) {
    struct platform_status status;
    bool is_known = platform_stat(path, &status) == 0 &&
                    status.kind == PLATFORM_REGULAR && status.inode != 0;

    numbers[0] = status.device;
    numbers[1] = status.inode;
    return (struct qres_cell){(const uint8_t *)numbers,
                              is_known ? 2 * sizeof *numbers : 0};
}

static bool was_written(const struct task *task, const char *path) {
    uint64_t numbers[2];

    return !task->is_early &&
           name_table_find(task->written, file_identity(path, numbers)) !=
               NAME_NONE;
}

static int note_output(struct task *task, struct fault *fault) {
    uint64_t numbers[2];
    struct qres_cell key = file_identity(task->out_name, numbers);

    return task->item->is_last || key.size == 0 ||
                   name_table_add(task->written, key) != NAME_NONE
               ? QRES_OK
               : fault_memory(fault);
}

static int commit_output(struct task *task, struct fault *fault) {
    RETURN_IF_ERROR(fold_replace(&task->out, &task->tail, fault));
    task->item->output_size = task->out.size;
    return note_output(task, fault);
}

/* With -r, an earlier run may have finished the existing output. */
static bool may_be_current(const struct task *task) {
    return task->fault.result == QRES_E_EXISTS && task->options->recursive &&
           strcmp(task->path, "-") != 0;
}

static bool keep_current(struct task *task) {
    const struct options *options = task->options;

    if (!task->is_current || note_output(task, &(struct fault){0}) != QRES_OK) {
        return false;
    }
    task->item->is_current = true;
    if (options->json) {
        json_open(task->json, NULL, '{');
        json_text(task->json, "input", task->path);
        json_text(task->json, "output", task->out_name);
        json_bool(task->json, "up_to_date", true);
        json_close(task->json, '}');
    } else if (!options->quiet) {
        visible_print(stderr, "%s%s: %s\n", task->item->counter, task->out_name,
                      task->is_unchecked
                          ? "same content, kept with its earlier options; -f "
                            "applies new ones"
                          : "up to date");
    }
    return true;
}

static int open_output(struct task *task, struct fault *fault) {
    int result;

    if (task->is_early && path_is_stream(task->out_name)) {
        return QRES_E_STATE;
    }
    RETURN_IF_ERROR(output_guard_input(task->out_name, task->path, fault));
    RETURN_IF_ERROR(work_item_make_directories(task->item, fault));
    /* a.csv and a.npy both want a.qres. */
    if (was_written(task, task->out_name)) {
        fault->is_output = true;
        return fault_set(fault, QRES_E_EXISTS,
                         "already written from another input of this command; "
                         "process the inputs separately with -o");
    }
    result =
        interrupt_open(&task->out, task->out_name, task->options->force, fault);

    if (result == QRES_E_EXISTS && task->options->recursive) {
        /* The caller reports this only if the output is not current. */
        *fault = (struct fault){.is_output = true};
        return fault_set(fault, result,
                         "already exists with other content; compare the "
                         "files, then remove one or use -f");
    }
    if (result == QRES_OK && task->options->json &&
        task->out.fd == PLATFORM_STDOUT) {
        return fault_set(fault, QRES_E_ARG,
                         "--json cannot be used when the data goes to standard "
                         "output; use -o FILE");
    }
    if (result == QRES_OK && task->out.is_terminal &&
        task->options->output == NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "refusing to write binary data to a terminal; use -o "
                         "FILE or redirect the output");
    }
    if (task->joined != NULL) {
        joined_permit(task->joined, &task->out.permissions);
    } else {
        output_like(&task->out, &task->in, true);
    }
    return result;
}

static void close_task(struct task *task) {
    compress_job_close(&task->job);
    row_tail_close(&task->tail);
    recorded_close(&task->in);
    interrupt_close(&task->out);
    free(task->made_name);
}

/* The reason, with the name of the side where it is. */
static enum exit_code say_fault(const struct task *task,
                                const struct fault *fault) {
    const char *in = task->in.name != NULL ? task->in.name : task->path;
    const char *out = task->item->output;
    const char *dot = out != NULL ? strrchr(out, '.') : NULL;

    if (task->options->json && task->options->recursive) {
        json_open(task->json, NULL, '{');
        json_text(task->json, "input", in);
        json_text(task->json, "error", qres_result_name(fault->result));
        json_close(task->json, '}');
    }
    return fault_say_input(fault, fault->is_output ? task->out_name : in,
                           dot != NULL && strcmp(dot, SUFFIX) == 0 ? out
                                                                   : NULL);
}

/* What the files of one run share. */
struct task_run {
    enum command_id command;
    int (*write)(struct task *task, struct fault *fault);
    void (*report)(const struct task *task);
    struct joined *joined;
    struct prior_file prior;
    struct name_table written;
    struct dialect_memo dialects;
    struct source_memo sources;
    struct plan_history *plans; /* compress, with several files; or NULL */
};

static void start_task(struct task *task, const struct options *options,
                       struct work_item *item, struct task_run *run,
                       bool is_early) {
    *task = (struct task){.options = options,
                          .item = item,
                          .path = item->path,
                          .in = {.fd = -1},
                          .out = {.fd = -1},
                          .tail = {.fd = -1},
                          .prior = run->prior.prior,
                          .scope.memo = &run->dialects,
                          .sources = &run->sources,
                          .joined = run->joined,
                          .written = &run->written,
                          .is_early = is_early};
    plan_use_begin(&task->plan, run->plans, item);
    task->result = run->write(task, &task->fault);
    plan_use_end(&task->plan, task->result == QRES_OK);
    task->is_early = false;
}

static void drop_prepared_task(struct work_item *item) {
    close_task(item->prepared);
    free(item->prepared);
    item->prepared = NULL;
}

static void prepare_task(const struct options *options, struct work_item *item,
                         void *context) {
    struct task *task = malloc(sizeof *task);

    if (task == NULL) {
        struct plan_use none;

        plan_use_begin(&none, ((struct task_run *)context)->plans, item);
        plan_use_end(&none, false);
        return;
    }
    item->prepared = task;
    item->discard = drop_prepared_task;
    start_task(task, options, item, context, true);
    if (!task->is_current &&
        (task->result != QRES_OK ||
         output_sync(&task->out, &task->fault) != QRES_OK)) {
        item->lacked_space =
            task->fault.result == QRES_E_MEMORY ||
            (task->fault.result == QRES_E_IO && task->fault.is_output);
        drop_prepared_task(item);
    }
}

/* Locks the write-ahead log that an old file of the output's name may have. */
static int claim_output_log(struct task *task, struct fault *fault) {
    int result = QRES_OK;

    if (task->out.temporary != NULL) {
        result = row_tail_claim(&task->tail, task->out_name,
                                task->options->force, fault);
        fault->is_output = fault->is_output || result != QRES_OK;
    }
    return result;
}

/* Makes the checks that an early task has skipped. */
static bool confirm_task(struct task *task, enum command_id command) {
    return !was_written(task, task->path) &&
           !was_written(task, task->out_name) &&
           plan_use_confirm(&task->plan) &&
           (command != COMMAND_COMPRESS ||
            claim_output_log(task, &task->fault) == QRES_OK);
}

static enum exit_code finish_task(struct task *task,
                                  const struct task_run *run) {
    if (task->result == QRES_OK &&
        commit_output(task, &task->fault) == QRES_OK) {
        run->report(task);
        return EXIT_CODE_DONE;
    }
    if (task->result == QRES_E_END && run->command == COMMAND_DECOMPRESS) {
        return fault_say(&task->fault, task->in.name);
    }
    return keep_current(task) ? EXIT_CODE_DONE : say_fault(task, &task->fault);
}

static enum exit_code run_task(const struct options *options,
                               struct work_item *item, struct json *json,
                               void *context) {
    struct task_run *run = context;
    struct task *task = item->prepared;
    struct task own;
    enum exit_code code;

    if (task != NULL && !confirm_task(task, run->command)) {
        drop_prepared_task(item);
        task = NULL;
    }
    if (task == NULL) {
        task = &own;
        start_task(task, options, item, run, false);
    }
    task->json = json;
    code = finish_task(task, run);
    close_task(task);
    free(item->prepared);
    return code;
}

/* `useful` applies to an input of unknown size. */
static struct qres_threads *open_task_threads(const struct task *task,
                                              uint64_t useful) {
    return workers_open(task->item->threads != 0
                            ? task->item->threads
                            : workers_choose(task->options->threads, useful));
}

static enum exit_code for_each(const struct options *options,
                               struct task_run *run) {
    enum exit_code worst = choice_of_prior(&run->prior, options->prior);

    if (worst != EXIT_CODE_DONE) {
        return worst;
    }
    if (options->operand_count > 1 && options->output != NULL) {
        return say_usage(NULL, "-o requires a single input; to combine several "
                               "tables, use `qres compress --join`");
    }
    if (run->command == COMMAND_COMPRESS &&
        (options->recursive || options->operand_count > 1)) {
        run->plans = plan_history_open();
    }
    dialect_memo_open(&run->dialects);
    source_memo_open(&run->sources, options->recursive);
    worst = work_list_run(options, run->command, prepare_task, run_task, run);
    source_memo_close(&run->sources);
    dialect_memo_close(&run->dialects);
    plan_history_close(run->plans);
    name_table_free(&run->written);
    return worst;
}

/* ---- compress ----------------------------------------------------------- */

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
    RETURN_IF_ERROR(open_output(task, fault));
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

/* Whether decompress -r only removes .qres, as from log.txt.qres. */
static bool keeps_inner_name(const char *path) {
    char *name = name_with_suffix(platform_base_name(path), SUFFIX, "");
    const char *dot = name != NULL ? strrchr(name, '.') : NULL;
    bool is_kept =
        dot != NULL && path_has_extension(path, SUFFIX) &&
        (dot[1] == '\0' || path_has_extension(name, TEXT_EXTENSIONS) ||
         (isalnum((uint8_t)dot[1]) && isalnum((uint8_t)dot[2]) &&
          isalnum((uint8_t)dot[3]) && dot[4] == '\0'));

    free(name);
    return is_kept;
}

/* Files do not store their names, so -r chooses one that leads back. */
static int choose_reversible_name(struct task *task, const char *suffix,
                                  struct fault *fault) {
    const char *rest =
        platform_base_name(task->path) +
        (strlen(platform_base_name(task->out_name)) - strlen(SUFFIX));
    /* A second copy under another name would double the rows of a directory. */
    bool has_usual =
        platform_exists(task->out_name) && !was_written(task, task->out_name);

    if (strncmp(rest, suffix, strlen(suffix)) == 0 &&
        !keeps_inner_name(task->out_name)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(choose_name(task, NULL, SUFFIX, fault));
    if (!keeps_inner_name(task->out_name)) {
        RETURN_IF_ERROR(choose_name(task, NULL, "." SUFFIX, fault));
    }
    if (!has_usual || platform_exists(task->out_name)) {
        return QRES_OK;
    }
    /* An earlier task may yet write either name. */
    return task->is_early ? QRES_E_STATE
                          : choose_name(task, suffix, SUFFIX, fault);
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
    RETURN_IF_ERROR(choose_name(task, pack_suffix(job), SUFFIX, fault));
    if (options->recursive && task->made_name != NULL &&
        job->imported == NULL) {
        RETURN_IF_ERROR(choose_reversible_name(task, pack_suffix(job), fault));
    }
    RETURN_IF_ERROR(check_changed_output(task, fault));
    result = open_packed(task, fault);
    if (may_be_current(task)) {
        check_existing_output(task);
    }
    RETURN_IF_ERROR(result);
    RETURN_IF_ERROR(fault_code(fault, plan_use_take(&task->plan, job)));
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
                                   options->level == QRES_LEVEL_QUICK)) {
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
            code = for_each(&one, &run);
        }
        joined_close(joined);
        return code > worst ? code : worst;
    }
    return for_each(options, &run);
}

/* ---- decompress --------------------------------------------------------- */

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

        result =
            choose_name(task, is_marked ? "." SUFFIX : SUFFIX, suffix, fault);
    }
    if (result == QRES_OK && task->item->output != NULL && !task->is_raw) {
        result = output_guard_name(task->options, task->out_name,
                                   TEXT_EXTENSIONS " .npy .raw .svg", fault);
    }
    if (result == QRES_OK) {
        result = open_output(task, fault);
    }
    if (result == QRES_OK) {
        progress_bar_begin(&task->progress, task->path, task->in.size,
                           task->item->shows_progress);
        result = restore(task, task->origin, &task->item->rows, fault);
        progress_bar_end(&task->progress);
    }
    task->is_current =
        may_be_current(task) &&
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

    return for_each(options, &run);
}
