/*
 * file_task.c: runs compress or decompress on each of several files.
 *
 * Program: qres.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "directories.h"
#include "file_task.h"
#include "interrupt.h"
#include "thread_option.h"
#include "visible.h"
#include "output_guard.h"
#include "output_name.h"

int task_choose_name(struct task *task, const char *old_suffix,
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

bool task_has_written(const struct task *task, const char *path) {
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

bool task_may_be_current(const struct task *task) {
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

int task_open_output(struct task *task, struct fault *fault) {
    int result;

    if (task->is_early && path_is_stream(task->out_name)) {
        return QRES_E_STATE;
    }
    RETURN_IF_ERROR(output_guard_input(task->out_name, task->path, fault));
    RETURN_IF_ERROR(work_item_make_directories(task->item, fault));
    /* a.csv and a.npy both want a.qres. */
    if (task_has_written(task, task->out_name)) {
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
    task->result = run->write(task, &task->fault);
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

int claim_output_log(struct task *task, struct fault *fault) {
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
    return !task_has_written(task, task->path) &&
           !task_has_written(task, task->out_name) &&
           (command != COMMAND_COMPRESS ||
            claim_output_log(task, &task->fault) == QRES_OK);
}

static bool has_same_directory(const char *a, const char *b) {
    size_t size = (size_t)(platform_base_name(a) - a);

    return size == (size_t)(platform_base_name(b) - b) &&
           memcmp(a, b, size) == 0;
}

/* With -r, a directory is synced after its last output, before the summary. */
static enum exit_code sync_left_directory(const struct task *task,
                                          struct task_run *run) {
    enum exit_code code = EXIT_CODE_DONE;
    struct fault fault = {0};

    if (run->unsynced != NULL &&
        (task->item->is_last ||
         (task->out.place != NULL &&
          !has_same_directory(task->out.place, run->unsynced)))) {
        if (folder_keep(run->unsynced, &fault) != QRES_OK) {
            code = fault_say(&fault, run->unsynced);
        }
        free(run->unsynced);
        run->unsynced = NULL;
    }
    return code;
}

/* A JSON report tells a program that one file is done, and a log is deleted. */
static void defer_directory_sync(struct task *task, struct task_run *run) {
    if (task->result == QRES_OK && task->options->recursive &&
        !task->options->json && !task->item->is_last &&
        task->out.place != NULL && task->tail.rows.size == 0) {
        run->unsynced =
            run->unsynced != NULL ? run->unsynced : strdup(task->out.place);
        task->out.defers_sync = run->unsynced != NULL;
    }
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
    enum exit_code synced;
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
    synced = sync_left_directory(task, run);
    defer_directory_sync(task, run);
    code = finish_task(task, run);
    close_task(task);
    free(item->prepared);
    return code != EXIT_CODE_DONE ? code : synced;
}

struct qres_threads *open_task_threads(const struct task *task,
                                       uint64_t useful) {
    return workers_open(task->item->threads != 0
                            ? task->item->threads
                            : workers_choose(task->options->threads, useful));
}

enum exit_code task_run_all(const struct options *options,
                            struct task_run *run) {
    enum exit_code worst = choice_of_prior(&run->prior, options->prior);

    if (worst != EXIT_CODE_DONE) {
        return worst;
    }
    if (options->operand_count > 1 && options->output != NULL) {
        return say_usage(NULL, "-o requires a single input; to combine several "
                               "tables, use `qres compress --join`");
    }
    dialect_memo_open(&run->dialects);
    source_memo_open(&run->sources, options->recursive);
    worst = work_list_run(options, run->command, prepare_task, run_task, run);
    source_memo_close(&run->sources);
    dialect_memo_close(&run->dialects);
    name_table_free(&run->written);
    return worst;
}

bool keeps_inner_name(const char *path) {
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
