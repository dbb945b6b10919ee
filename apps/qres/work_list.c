/*
 * work_list.c: runs a command on each operand or, with -r, each file below it.
 *
 * Program: qres. Spec: spec/inference.md, "Recursive commands".
 */
#include "work_list.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "dataset_select.h"
#include "directories.h"
#include "file_wal.h"
#include "lake_log.h"
#include "output_name.h"
#include "qres-scan.h"
#include "state_file.h"
#include "thread_option.h"
#include "thread_pool.h"
#include "visible.h"

/* Files in progress per thread, so that a slow one does not stall the rest. */
#define SLOTS_PER_THREAD 8

struct work_totals {
    size_t done;
    size_t current;
    uint64_t rows;
    uint64_t input_size;
    uint64_t output_size;
};

struct work_list {
    const struct options *options;
    enum command_id command;
    ARRAY(struct work_item) items;
    struct string_array directories; /* of the current operand, root first */
    size_t skipped;
    size_t failed;
    enum exit_code worst;
    work_prepare *prepare;
    work_call *call;
    void *context;
    struct json json;
    struct work_totals totals;
    size_t next; /* the first item that has not started */
    size_t end;  /* of the items that are processed in parallel */
    struct work_item *slots[QRES_PIPELINE_SLOTS_MAX];
};

static void note_work_result(struct work_list *list, enum exit_code code) {
    list->failed += code != EXIT_CODE_DONE;
    list->worst = code > list->worst ? code : list->worst;
}

/* ---- finding the files -------------------------------------------------- */

static char *join_work_path(const char *directory, const char *name) {
    size_t size = strlen(directory) + strlen(name) + 2;
    char *path = malloc(size);

    if (path != NULL) {
        (void)snprintf(path, size, "%s%s%s", directory,
                       platform_base_name(directory)[0] != '\0' ? "/" : "",
                       name);
    }
    return path;
}

static int add_work_item(struct work_list *list, const char *path) {
    const char *output = list->options->output;
    struct work_item item = {.path = strdup(path), .output = output};

    if (list->directories.count != 0 && output != NULL) {
        const char *below = path + strlen(list->directories.items[0]);

        below += *below == '/';
        item.below_size = strlen(below);
        item.mirror = join_work_path(output, below);
        item.output = NULL;
    }
    if (item.path == NULL || (item.below_size != 0 && item.mirror == NULL) ||
        ARRAY_PUSH(&list->items, item) != QRES_OK) {
        free(item.path);
        free(item.mirror);
        return QRES_E_MEMORY;
    }
    /* cppcheck-suppress memleak ; the list owns the item now */
    return QRES_OK;
}

static void refuse_work_path(struct work_list *list, const char *path,
                             const char *reason) {
    struct fault fault = {0};

    (void)fault_set(&fault, QRES_E_DATA, "%s", reason);
    note_work_result(list, fault_say(&fault, path));
}

static const char *reason_to_skip(const char *name, enum platform_kind kind,
                                  enum dataset_entry entry) {
    if (name[0] == '.' || (kind == PLATFORM_DIRECTORY && name[0] != '_' &&
                           entry == DATASET_OTHER)) {
        return "a hidden or system name";
    }
    if (kind == PLATFORM_LINK || kind == PLATFORM_SPECIAL) {
        return kind == PLATFORM_LINK ? "a symbolic link" : "a pipe or device";
    }
    return kind == PLATFORM_DIRECTORY || entry == DATASET_TABLE
               ? NULL
               : "not named like a table";
}

static void fail_listing(struct work_list *list, const char *path) {
    struct fault fault = {0};

    (void)fault_system(&fault, "cannot read");
    note_work_result(list, fault_say(&fault, path));
}

static bool is_within(const char *path, const char *directory) {
    char *own = platform_real_path(path);
    char *root = directory != NULL ? platform_real_path(directory) : NULL;
    bool is_found =
        own != NULL && root != NULL && strncmp(own, root, strlen(root)) == 0 &&
        (own[strlen(root)] == '\0' || platform_is_separator(own[strlen(root)]));

    free(own);
    free(root);
    return is_found;
}

/* Whether a skipped entry is a table that is not otherwise processed. */
static bool loses_table(const struct work_list *list, const char *path,
                        enum platform_kind kind, enum dataset_entry entry) {
    bool is_stored = path_has_extension(path, ".qres");
    int stem_size = (int)strlen(path) - (int)strlen(".qres");
    struct platform_status target;

    if (entry > DATASET_SKIPPED || platform_stat(path, &target) != 0 ||
        is_within(path, list->options->output) ||
        (kind == PLATFORM_LINK &&
         is_within(path, list->directories.items[0]))) {
        return false;
    }
    if (target.kind != PLATFORM_REGULAR) {
        return target.kind == PLATFORM_DIRECTORY &&
               !is_within(list->directories.items[0], path);
    }
    if (list->command != COMMAND_COMPRESS) {
        return is_stored;
    }
    if (is_stored) {
        return list->options->output != NULL &&
               !platform_exists(STATE_PATH("%.*s", stem_size, path)) &&
               !platform_exists(STATE_PATH("%.*s.csv", stem_size, path));
    }
    return dataset_holds_rows(&(struct qres_input){.path = path}, NULL);
}

static int visit_work_entry(struct work_list *list, char *path) {
    bool wants_qres = list->command != COMMAND_COMPRESS;
    size_t table_size = recorded_name_size(path);
    struct platform_status status;
    enum dataset_entry entry;
    const char *reason;

    if (path[table_size] != '\0') {
        /* A write-ahead log counts only while its table has no file. */
        path[table_size] = '\0';
        return wants_qres && !platform_exists(path) && !recorded_is_absent(path)
                   ? add_work_item(list, path)
                   : QRES_OK;
    }
    if (platform_lstat(path, &status) != 0) {
        /* A merge may have removed a file that is no input anyway. */
        if (errno != ENOENT || wants_qres ||
            !path_has_extension(path, ".qres")) {
            fail_listing(list, path);
        }
        return QRES_OK;
    }
    entry = dataset_classify(
        STATE_PATH("%s%s", platform_use_slashes(path),
                   status.kind == PLATFORM_DIRECTORY ? "/" : ""),
        (size_t)(platform_base_name(path) - path));
    /* Earlier releases compressed the files of directories like _temporary. */
    if (entry == DATASET_BOOKKEEPING &&
        (!wants_qres || platform_base_name(path)[0] == '.')) {
        return QRES_OK;
    }
    if (!wants_qres && (reason = lake_check_file(path)) != NULL) {
        refuse_work_path(list, path, reason);
        return QRES_OK;
    }
    if (status.kind == PLATFORM_REGULAR &&
        path_has_extension(path, ".qres") != wants_qres) {
        /* Only an output directory would lack a compressed table. */
        if (wants_qres || list->options->output == NULL) {
            return QRES_OK;
        }
        reason = "already compressed";
    } else {
        reason = reason_to_skip(platform_base_name(path), status.kind, entry);
    }
    if (reason == NULL) {
        return status.kind == PLATFORM_DIRECTORY
                   ? string_array_add(&list->directories, path)
                   : add_work_item(list, path);
    }
    if (loses_table(list, path, status.kind, entry)) {
        refuse_work_path(
            list, path,
            STATE_PATH(
                "holds rows, but is %s; process it separately, or move it",
                reason));
        return QRES_OK;
    }
    list->skipped++;
    if (!list->options->quiet) {
        say("%s: skipped: %s", path, reason);
    }
    return QRES_OK;
}

static int visit_work_directory(struct work_list *list, const char *directory) {
    const char *lake = list->command == COMMAND_COMPRESS
                           ? lake_check_directory(STATE_PATH("%s/", directory))
                           : NULL;
    struct dir_list entries;
    const char *name;
    int result = QRES_OK;

    if (lake != NULL) {
        refuse_work_path(list, directory, lake);
        return QRES_OK;
    }
    if (platform_exists(STATE_PATH("%s/" JOURNAL_NAME, directory)) &&
        !dataset_await_change(STATE_PATH("%s/", directory))) {
        refuse_work_path(list, directory, JOURNAL_REFUSAL);
    }
    if (!dir_list_open(&entries, directory)) {
        fail_listing(list, directory);
        return QRES_OK;
    }
    while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
        char *path = join_work_path(directory, name);

        result = path != NULL ? visit_work_entry(list, path) : QRES_E_MEMORY;
        free(path);
    }
    dir_list_close(&entries);
    return result;
}

static int add_work_directory(struct work_list *list, const char *path) {
    int result = string_array_add(&list->directories, path);

    for (size_t i = 0; result == QRES_OK && i < list->directories.count; i++) {
        result = visit_work_directory(list, list->directories.items[i]);
    }
    string_array_free(&list->directories);
    return result;
}

static int add_work_operand(struct work_list *list, const char *path,
                            struct fault *fault) {
    const char *output = list->options->output;
    size_t before = list->items.count + list->failed;
    struct platform_status status;
    int result;

    if (list->options->join || strcmp(path, "-") == 0 ||
        platform_stat(path, &status) != 0 ||
        status.kind != PLATFORM_DIRECTORY) {
        return add_work_item(list, path);
    }
    if (!list->options->recursive) {
        say("%s: use -r to process the files of a directory", path);
        return add_work_item(list, path);
    }
    if (output != NULL &&
        (strcmp(output, "-") == 0 || output[0] == '\0' ||
         (platform_stat(output, &status) == 0
              ? status.kind != PLATFORM_DIRECTORY
              : output_name_check(output, "", &(struct fault){0}) != 0))) {
        return fault_set(fault, QRES_E_ARG,
                         "with -r, -o must name a directory; for one file, use "
                         "`qres merge` or `qres cat`");
    }
    result = add_work_directory(list, path);
    /* The empty mount point of a missing disk must not pass as verified. */
    if (result == QRES_OK && list->command != COMMAND_COMPRESS &&
        list->items.count + list->failed == before) {
        return fault_set(fault, QRES_E_FOUND,
                         "no .qres files found; check the path");
    }
    return result;
}

/* ---- processing them ---------------------------------------------------- */

/* Both paths are shortened by `rest` bytes. */
static int mirror_directory(const struct work_item *item, size_t rest,
                            struct fault *fault) {
    char *from = string_copy(item->path, strlen(item->path) - rest);
    char *to = string_copy(item->mirror, strlen(item->mirror) - rest - 1);
    struct platform_status status;
    int result = QRES_OK;

    if (from == NULL || to == NULL) {
        result = fault_memory(fault);
    } else if (to[0] != '\0' && !platform_exists(to) &&
               (platform_stat(from, &status) != 0 ||
                folder_make(to, status.mode | 0700) != 0)) {
        fault->is_output = true;
        result = fault_system(fault, "cannot create its directory");
    }
    free(from);
    free(to);
    return result;
}

int work_item_list_paths(void *context, struct string_array *paths) {
    const struct work_item *item = context;
    const struct work_item *items = item - (item->number - 1);
    size_t size = (size_t)(platform_base_name(item->path) - item->path);
    size_t first = item->number - 1;
    size_t end = first;

    /* With -r, the files below one directory follow each other. */
    size = item->below_size != 0 ? size : 0;
    while (first != 0 &&
           strncmp(items[first - 1].path, item->path, size) == 0) {
        first--;
    }
    while (end < item->count &&
           strncmp(items[end].path, item->path, size) == 0) {
        end++;
    }
    for (size_t i = first; i < end; i++) {
        RETURN_IF_ERROR(string_array_add(paths, items[i].path));
    }
    return QRES_OK;
}

int work_item_make_directories(const struct work_item *item,
                               struct fault *fault) {
    for (size_t rest = item->below_size; rest != 0; rest--) {
        if (platform_is_separator(
                item->mirror[strlen(item->mirror) - rest - 1])) {
            RETURN_IF_ERROR(mirror_directory(item, rest, fault));
        }
    }
    return QRES_OK;
}

static void print_work_summary(const struct work_list *list) {
    const struct work_totals *totals = &list->totals;
    enum command_id command = list->command;

    (void)fflush(stdout);
    visible_print(stderr, "%zu file%s %s: %" PRIu64 " row%s, %" PRIu64,
                  totals->done, totals->done == 1 ? "" : "s",
                  command == COMMAND_COMPRESS     ? "compressed"
                  : command == COMMAND_DECOMPRESS ? "decompressed"
                  : command == COMMAND_VERIFY     ? "verified"
                                                  : "read",
                  totals->rows, totals->rows == 1 ? "" : "s",
                  totals->input_size);
    if (totals->output_size != 0) {
        visible_print(stderr, " -> %" PRIu64, totals->output_size);
    }
    visible_print(stderr, " bytes");
    if (totals->current != 0) {
        visible_print(stderr, "; %zu up to date", totals->current);
    }
    if (list->skipped != 0) {
        visible_print(stderr, "; %zu skipped", list->skipped);
    }
    if (list->failed != 0) {
        visible_print(stderr, "; %zu failed", list->failed);
    }
    visible_print(stderr, "\n");
}

static void finish_work_item(struct work_list *list, struct work_item *item) {
    struct work_totals *totals = &list->totals;
    enum exit_code code;

    if (list->options->recursive) {
        (void)snprintf(item->counter, sizeof item->counter, "[%zu/%zu] ",
                       item->number, list->items.count);
    }
    item->is_last = item->number == list->items.count;
    item->shows_progress = !list->options->quiet;
    code = list->call(list->options, item, &list->json, list->context);
    say_flush();
    note_work_result(list, code);
    totals->current += item->is_current;
    if (code == EXIT_CODE_DONE && !item->is_current) {
        totals->done++;
        totals->rows += item->rows;
        totals->input_size += item->input_size;
        totals->output_size += item->output_size;
    }
    free(item->mirror);
}

/* ---- sharing the threads ------------------------------------------------ */

static int take_work_item(void *context, uint32_t slot, bool *more) {
    struct work_list *list = context;

    *more = list->next < list->end;
    if (*more) {
        list->slots[slot] = &list->items.items[list->next++];
    }
    return QRES_OK;
}

static void prepare_work_item(void *context, uint32_t slot, uint32_t worker) {
    const struct work_list *list = context;

    /* Only the main thread prints. */
    list->slots[slot]->shows_progress = worker == 0 && !list->options->quiet;
    list->prepare(list->options, list->slots[slot], list->context);
}

static int give_work_item(void *context, uint32_t slot) {
    struct work_list *list = context;

    if (list->slots[slot]->lacked_space) {
        list->next = (size_t)(list->slots[slot] - list->items.items);
        return QRES_E_SPACE;
    }
    finish_work_item(list, list->slots[slot]);
    return QRES_OK;
}

/* First frees the space of later files, which an earlier one may need. */
static void finish_batch_serially(struct work_list *list) {
    struct work_item *items = list->items.items;

    for (size_t i = list->next; i < list->end; i++) {
        if (items[i].prepared != NULL && items[i].discard != NULL) {
            items[i].discard(&items[i]);
        }
    }
    while (list->next < list->end) {
        finish_work_item(list, &items[list->next++]);
    }
}

/*
 * Processes the items from list->next to list->end. A large file gets threads
 * in proportion to its size, and fewer files are then processed at once.
 */
static void run_work_batch(struct work_list *list, uint32_t thread_count) {
    struct qres_pipeline pipeline = {list, QRES_PIPELINE_SLOTS_MAX,
                                     take_work_item, prepare_work_item,
                                     give_work_item};
    struct work_item *items = &list->items.items[list->next];
    size_t count = list->end - list->next;
    uint32_t lanes = thread_count;
    struct qres_threads *threads;
    uint64_t total = 0;

    for (size_t i = 0; i < count; i++) {
        total += items[i].size;
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t share = total != 0 ? items[i].size * thread_count / total : 0;

        if (share < items[i].threads) {
            items[i].threads = share != 0 ? (uint32_t)share : 1;
        }
        lanes -= items[i].threads - 1;
    }
    threads = workers_open(count < lanes ? (uint32_t)count : lanes);
    if (lanes * SLOTS_PER_THREAD < pipeline.slots) {
        pipeline.slots = lanes * SLOTS_PER_THREAD;
    }
    if (threads == NULL || qres_pipeline_run(&pipeline, threads) != QRES_OK) {
        finish_batch_serially(list);
    }
    qres_threads_close(threads);
}

/* Sets the size of an item, and the number of threads that it could occupy. */
static void measure_work_item(const struct work_list *list,
                              struct work_item *item) {
    const struct options *options = list->options;
    uint64_t unit = options->level == QRES_LEVEL_QUICK ? 32 * THREAD_INPUT_SIZE
                                                       : THREAD_INPUT_SIZE;
    struct platform_status status;
    uint64_t useful;

    if (list->prepare == NULL || options->join ||
        strcmp(item->path, "-") == 0 ||
        platform_stat(item->path, &status) != 0 ||
        status.kind != PLATFORM_REGULAR) {
        return;
    }
    item->size = status.size;
    useful = options->threads != 0 ? options->threads : 1 + status.size / unit;
    item->threads =
        useful < QRES_WORKERS_MAX ? (uint32_t)useful : QRES_WORKERS_MAX;
}

/* A stream, or a file with most of the bytes, is processed on its own. */
static bool joins_work_batch(const struct work_item *item, uint64_t total) {
    return item->threads != 0 && item->size <= total - total / 3;
}

static void run_work_items(struct work_list *list) {
    struct work_item *items = list->items.items;
    uint64_t useful = 0;
    uint64_t total = 0;
    uint32_t thread_count;

    for (size_t i = 0; i < list->items.count; i++) {
        items[i].number = i + 1;
        items[i].count = list->items.count;
        measure_work_item(list, &items[i]);
        useful += items[i].threads;
        total += items[i].size;
    }
    thread_count = workers_choose(list->options->threads, useful);
    while (list->next < list->items.count) {
        list->end = list->next + 1;
        while (list->end < list->items.count &&
               joins_work_batch(&items[list->next], total) &&
               joins_work_batch(&items[list->end], total)) {
            list->end++;
        }
        if (items[list->next].threads != 0) {
            run_work_batch(list, thread_count);
        } else {
            finish_work_item(list, &items[list->next++]);
        }
    }
}

enum exit_code work_list_run(const struct options *options,
                             enum command_id command, work_prepare *prepare,
                             work_call *call, void *context) {
    struct work_list list = {.options = options,
                             .command = command,
                             .prepare = prepare,
                             .call = call,
                             .context = context};

    for (size_t i = 0; i < options->operand_count; i++) {
        const char *path = options->operands[i];
        struct fault fault = {0};

        if (fault_code(&fault, add_work_operand(&list, path, &fault)) != 0) {
            note_work_result(&list, fault_say(&fault, path));
        }
    }
    if (options->json) {
        json_open(&list.json, NULL, '[');
    }
    run_work_items(&list);
    if (options->json) {
        json_close(&list.json, ']');
    }
    if (options->recursive && !options->quiet) {
        print_work_summary(&list);
    }
    for (size_t i = 0; i < list.items.count; i++) {
        free(list.items.items[i].path);
    }
    ARRAY_FREE(&list.items);
    return list.worst;
}
