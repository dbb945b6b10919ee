/*
 * merge_directory.c: deletes and corrects rows in the files of a directory.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.4. Each affected file gets a
 * merge of its own, whose result the journal then switches in.
 */
#include <string.h>
#include <strings.h>

#include "files_row_time.h"
#include "merge_directory.h"

#define CHANGE_ATTEMPTS_MAX 5

/* ---- the stored files --------------------------------------------------- */

static int open_stored_files(struct directory_merge *task) {
    struct merge_job *merge = task->merge;
    struct qres_options options = merge_relay_options(merge);
    size_t count = merge->listed.count != 0 ? merge->listed.count : 1;
    struct qres_input *inputs = calloc(count, sizeof *inputs);
    const struct qres_dataset_plan plan = {
        .inputs = inputs,
        .input_count = count,
        .partitioning = merge->request.plan.partitioning == QRES_PARTITIONS_NONE
                            ? QRES_PARTITIONS_NONE
                            : QRES_PARTITIONS_BELOW};
    const struct qres_dataset *dataset;
    int result;

    RETURN_IF_ERROR(inputs != NULL ? QRES_OK : QRES_E_MEMORY);
    for (size_t i = 0; i < count; i++) {
        inputs[i].path =
            merge->listed.count != 0 ? merge->listed.items[i] : merge->root;
    }
    options.hints = NULL; /* they describe the new rows */
    options.threads = options.memory_max = 0;
    result = qres_dataset_open_plan(&task->dataset, &plan, &options, NULL);
    free(inputs);
    RETURN_IF_ERROR(result);
    dataset = task->routes.dataset = task->dataset;
    if (dataset->skips_repeats) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "a text file in it repeats the rows of a .qres file, "
                         "and would then be read as well; remove that copy");
    }
    if (dataset->time_names[1][0] != '\0' && merge_removes_rows(merge)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "its files have the timestamp columns \"%.40s\" and "
                         "\"%.40s\"; choose one with --time",
                         dataset->time_names[0], dataset->time_names[1]);
    }
    merge->result.column_count = dataset->info.field_count;
    return dataset_place_range(dataset, &merge->request.plan.start,
                               &merge->request.plan.stop, merge->times.bounds,
                               &merge->fault);
}

/* A file with doubtful timestamps counts as affected, so its merge refuses. */
static int survey_times(struct directory_merge *task, size_t index,
                        const struct qres_file *file,
                        struct group_times_array *groups) {
    struct merge_job *merge = task->merge;
    const struct qres_merge_plan *plan = &merge->request.plan;
    struct routed_file *routed = &task->routes.files.items[index];
    struct qres_moment range[2] = {{0}};
    struct time_columns times;

    RETURN_IF_ERROR(files_current_time(file, &times, &merge->fault));
    if (qres_date_order(times.key.format) != QRES_ORDER_NONE) {
        task->routes.date_orders |= 1u << files_dialect(file).date_order;
    }
    routed->has_timeless_rows = true;
    if (merge_needs_times(merge)) {
        RETURN_IF_ERROR(merge_check_times(&times, &merge->fault));
        RETURN_IF_ERROR(merge_parse_range(merge, times.key.format, range));
    } else if (merge_check_times(&times, &(struct fault){0}) != QRES_OK) {
        return QRES_OK;
    }
    if (task->routes.time_name[0] == '\0') {
        time_key_name(&times.key, &file->printer.reader.schema,
                      task->routes.time_name, sizeof task->routes.time_name);
    }
    if (qres_moment_is_extended(times.key.format)) {
        memcpy(task->routes.time_format, times.key.format,
               sizeof times.key.format);
    }
    RETURN_IF_ERROR(dataset_group_times(file, false, groups, &merge->fault));
    for (size_t i = 0; i < groups->count; i++) {
        time_span_unite(&routed->span, &groups->items[i].span);
        routed->may_be_in_range |=
            merge_has_range(merge) &&
            merge_range_overlaps(plan, range, &groups->items[i]);
    }
    routed->may_be_in_range |=
        merge_has_range(merge) ? (routed->span.far | routed->span.invalid) != 0
                               : plan->where != NULL;
    routed->has_timeless_rows = routed->span.known != routed->row_count;
    return QRES_OK;
}

static int survey_file(struct directory_merge *task, size_t index) {
    struct routed_file *routed = &task->routes.files.items[index];
    struct merge_job *merge = task->merge;
    struct group_times_array groups = {0};
    struct qres_file *file = NULL;
    int result;

    routed->member.path = merge->blamed = task->dataset->info.paths[index];
    RETURN_IF_ERROR(qres_dataset_file(task->dataset, index, &file, NULL));
    routed->row_count = file->info.row_count;
    routed->size = file->qres.size;
    merge->result.row_count += routed->row_count;
    merge->result.input_size += routed->size;
    if (routed->row_count != 0 && !file->is_foreign) {
        task->model = index;
    }
    if (merge->request.plan.compacts != 0) {
        routed->dialect = merge_checksum_dialect(file);
    }
    if (merge->request.path_count > 1) {
        routes_find_shadowed_keys(&task->routes, index, file);
    }
    result = routed->row_count != 0 ? survey_times(task, index, file, &groups)
                                    : QRES_OK;
    ARRAY_FREE(&groups);
    qres_file_close(file);
    return result;
}

static int find_key_columns(struct directory_merge *task) {
    struct merge_job *merge = task->merge;
    const char *path = task->dataset->info.paths[task->model];
    struct qres_file *file = NULL;
    int result;

    if (!merge_removes_rows(merge)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(qres_dataset_file(task->dataset, task->model, &file, NULL));
    result = merge_series_open(merge->series, merge, file, path);
    qres_file_close(file);
    return result;
}

/* ---- new rows ----------------------------------------------------------- */

static int identify_file(struct name_table *files, const char *path,
                         uint32_t *number) {
    struct platform_status status;
    uint64_t identity[2];

    *number = NAME_NONE;
    if (platform_stat(path, &status) != 0 || status.inode == 0) {
        return QRES_OK;
    }
    identity[0] = status.device;
    identity[1] = status.inode;
    *number = name_table_add(
        files, (struct qres_cell){(const uint8_t *)identity, sizeof identity});
    return *number != NAME_NONE ? QRES_OK : QRES_E_MEMORY;
}

/* The keys below the directory route the rows, but others would be lost. */
static int check_input_keys(struct directory_merge *task, const char *path) {
    struct merge_job *merge = task->merge;
    struct key_reader reader = {.rest = path};
    char own[DATASET_PATH_SIZE];

    while (merge->request.plan.partitioning != QRES_PARTITIONS_NONE &&
           dataset_next_key(&reader)) {
        bool is_routed = false;

        for (size_t i = 0; i < task->routes.keys.count; i++) {
            is_routed |=
                strcasecmp(task->routes.keys.items[i].name, reader.key) == 0;
        }
        if (!is_routed &&
            !(merge_find_path_key(merge->root, reader.key, own) &&
              merge_keys_match(own,
                               reader.value != NULL ? reader.value : ""))) {
            return fault_set(&merge->fault, QRES_E_ARG,
                             "its partition key \"%.60s\" is not that of the "
                             "directory to change; move the file, or turn "
                             "partition keys off",
                             reader.key);
        }
    }
    return QRES_OK;
}

static int route_input(struct directory_merge *task, const char *path) {
    struct merge_job *merge = task->merge;
    uint32_t count = task->identities.count;
    uint32_t number;

    path = batch_schema_keep(&merge->keys, path, strlen(path));
    RETURN_IF_ERROR(path != NULL ? QRES_OK : QRES_E_MEMORY);
    merge->blamed = path;
    RETURN_IF_ERROR(identify_file(&task->identities, path, &number));
    if (number < count) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "is a file of the directory, or an earlier input, so "
                         "its rows would be stored twice; move or omit it");
    }
    RETURN_IF_ERROR(check_input_keys(task, path));
    return routes_add_input(&task->routes, path);
}

/* A shell pattern makes one part the target of the others. */
static int check_operand(struct merge_job *merge, const char *path) {
    struct platform_status status;
    char *real[2] = {platform_real_path(merge->root), platform_real_path(path)};
    bool is_part = false;

    if (real[0] != NULL && real[1] != NULL &&
        platform_stat(path, &status) == 0 &&
        status.kind == PLATFORM_DIRECTORY) {
        is_part = merge_are_in_one_table(STATE_PATH("%s/", real[0]),
                                         STATE_PATH("%s/", real[1]));
    }
    free(real[0]);
    free(real[1]);
    if (is_part || merge->request.plan.range_action == QRES_RANGE_DELETE) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "would receive the rows of %.80s; to change both, "
                         "name only the directory that contains them",
                         path);
    }
    return QRES_OK;
}

static int route_inputs(struct directory_merge *task,
                        struct string_array *names) {
    struct merge_job *merge = task->merge;
    const struct qres_options options = merge_relay_options(merge);

    for (size_t i = 1; i < merge->request.path_count; i++) {
        const char *const paths[] = {merge->request.paths[i], NULL};

        RETURN_IF_ERROR(check_operand(merge, paths[0]));
        RETURN_IF_ERROR(dataset_list_names(paths, &options, names, NULL));
    }
    for (size_t i = 0; names->count != 0 && i < task->dataset->files.count;
         i++) {
        uint32_t unused;

        RETURN_IF_ERROR(identify_file(&task->identities,
                                      task->dataset->info.paths[i], &unused));
    }
    for (size_t i = 0; i < names->count; i++) {
        RETURN_IF_ERROR(route_input(task, names->items[i]));
    }
    merge_series_finish(merge->series);
    return merge->request.plan.range_action == QRES_RANGE_REPLACE &&
                   merge->series->instants.count == 0
               ? fault_set(&merge->fault, QRES_E_DATA, MERGE_NO_NEW_TIMES)
               : QRES_OK;
}

/* ---- the merge of one file ---------------------------------------------- */

int directory_add_member(struct directory_merge *task,
                         struct merge_member *member) {
    RETURN_IF_ERROR(ARRAY_PUSH(&task->paths, member->path));
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers */
    return ARRAY_PUSH(&task->members, member);
}

int directory_add_pieces(struct directory_merge *task,
                         const struct routed_file *file) {
    for (size_t i = 0; i < file->pieces.count; i++) {
        RETURN_IF_ERROR(directory_add_member(
            task, &task->routes.pieces.items[file->pieces.items[i]]));
    }
    return QRES_OK;
}

static int add_file_notice(struct directory_merge *task, const char *path,
                           const char *text) {
    uint32_t number = name_table_add(&task->texts, qres_cell_of(text));

    RETURN_IF_ERROR(number != NAME_NONE
                        ? ARRAY_PAD(&task->notices, (size_t)number + 1)
                        : QRES_E_MEMORY);
    if (task->notices.items[number].count++ == 0) {
        task->notices.items[number].path = path;
    }
    return QRES_OK;
}

static int collect_notices(struct directory_merge *task,
                           const struct merge_job *part, const char *path) {
    for (size_t i = 0; i < part->notices.count; i++) {
        const char *text = part->notices.items[i];

        if (!part->is_unchanged || strstr(text, DATASET_WARNING) != NULL) {
            RETURN_IF_ERROR(add_file_notice(task, path, text));
        }
    }
    return QRES_OK;
}

int directory_open_part(struct directory_merge *task, struct merge_share *share,
                        struct qres_merge_plan plan, struct merge_job **part) {
    struct merge_job *merge = task->merge;
    const struct merge_request request = {
        .paths = task->paths.items,
        .path_count = task->paths.count,
        .plan = plan,
        .options = merge_relay_options(merge),
        .group_rows = merge->request.group_rows,
        .on_temporary = merge->request.on_temporary,
        .share = share};

    share->members = task->members.items;
    share->series = merge->series;
    share->date_orders = task->routes.date_orders;
    task->paths.count = task->members.count = 0;
    RETURN_IF_ERROR(merge_open(part, &request, NULL));
    return plan.compacts != 0
               ? QRES_OK
               : collect_notices(task, *part,
                                 share->new_path != NULL ? share->new_path
                                                         : request.paths[0]);
}

/* A replacement applies only to the series that get new rows. */
static bool has_rows_to_remove(const struct directory_merge *task,
                               const struct routed_file *file) {
    const struct merge_job *merge = task->merge;
    uint64_t partition = routes_partition_of(file->series);

    if (merge->request.plan.range_action != QRES_RANGE_REPLACE) {
        return file->may_be_in_range &&
               merge_series_selects_path(merge, file->member.path);
    }
    return merge_has_range(merge)
               ? file->may_be_in_range &&
                     merge_series_overlaps(merge->series, partition, NULL)
               : merge_series_overlaps(merge->series, partition, &file->span);
}

static bool is_affected(const struct directory_merge *task,
                        const struct routed_file *file) {
    const struct qres_merge_plan *plan = &task->merge->request.plan;

    return file->pieces.count != 0 || has_rows_to_remove(task, file) ||
           (file->row_count != 0 &&
            (plan->removes_duplicates | plan->sorts) != 0);
}

static struct qres_merge_plan plan_part(const struct directory_merge *task,
                                        const struct routed_file *file) {
    struct qres_merge_plan plan = task->merge->request.plan;

    plan.deletion = NULL;
    if (plan.partitioning == QRES_PARTITIONS_ALL) {
        plan.partitioning = QRES_PARTITIONS_BELOW;
    }
    if (file->pieces.count == 0) {
        plan.updates = 0;
    }
    if (plan.range_action == QRES_RANGE_REPLACE && file->pieces.count == 0 &&
        !has_rows_to_remove(task, file)) {
        plan.range_action = QRES_RANGE_NONE;
        plan.start = plan.stop = NULL;
    }
    plan.key = NULL; /* the share has the key columns */
    return plan;
}

/* All prepared files are renamed from one directory. */
int directory_check_place(struct merge_job *merge, const char *path,
                          bool is_new) {
    struct platform_status status;
    struct platform_status root;

    merge->blamed = path;
    (void)platform_stat(merge->root, &root);
    if (platform_lstat(path, &status) == 0 &&
        (is_new || status.kind == PLATFORM_LINK ||
         status.device != root.device)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         is_new ? "is in the way of a new file; move it"
                                : "is a symbolic link, or on another file "
                                  "system; merge it separately");
    }
    return QRES_OK;
}

static void add_part_result(struct directory_merge *task,
                            const struct routed_file *file,
                            const struct merge_job *part) {
    struct qres_merged *total = &task->merge->result;
    const struct qres_merged *own = &part->result;

    if (!part->is_unchanged) {
        total->row_count += own->row_count - file->row_count;
        total->size += own->size - file->size;
    }
    total->deleted_rows += own->deleted_rows;
    total->duplicate_rows += own->duplicate_rows;
    if (own->added_columns > total->added_columns) {
        total->added_columns = own->added_columns;
    }
    if (own->column_count + task->routes.keys.count > total->column_count &&
        own->added_columns != 0) {
        total->column_count = own->column_count + task->routes.keys.count;
    }
    time_span_unite(&task->deleted, &part->deleted);
}

/* Refuses changes which suggest that the files are not one series. */
static int check_part(struct directory_merge *task,
                      const struct merge_job *part) {
    const struct qres_merged *own = &part->result;

    if (own->deleted_rows != 0 &&
        strcasecmp(part->deletion.time_name, task->routes.time_name) != 0) {
        return fault_set(&task->merge->fault, QRES_E_ARG,
                         "would lose rows by \"%.40s\", not \"%.40s\" as other "
                         "files; move it if it is another table, or merge it "
                         "by itself",
                         part->deletion.time_name, task->routes.time_name);
    }
    if (own->row_count == 0 && own->duplicate_rows != 0) {
        return fault_set(&task->merge->fault, QRES_E_ARG,
                         "other files repeat all its rows; delete it if it is "
                         "a copy, or merge each file by itself if it holds "
                         "another sensor");
    }
    return QRES_OK;
}

static int stage_part(struct directory_merge *task, size_t index,
                      struct merge_job *part) {
    const char *path = task->routes.files.items[index].member.path;
    bool is_new = index >= task->dataset->files.count;
    struct journal_entry entry = {.after = part->stamp,
                                  .effect = merge_effect_of(part)};
    struct merge_job *merge = task->merge;

    RETURN_IF_ERROR(directory_check_place(merge, path, is_new));
    if (task->dataset->files.items[is_new ? task->model : index].is_text) {
        return fault_set(
            &merge->fault, QRES_E_ARG,
            "only .qres files can be rewritten; run `qres compress "
            "-r` on the directory first");
    }
    RETURN_IF_ERROR(check_part(task, part));
    RETURN_IF_ERROR(
        is_new
            ? merge_notice(merge, "created the partition %.*s",
                           (int)(platform_base_name(path) - path), path)
            : version_stamp(&part->first->qres, &entry.before, &merge->fault));
    merge->result.changed_files++;
    if (merge->request.plan.is_dry_run != 0) {
        return QRES_OK;
    }
    entry.effect.action = merge_action_of(&merge->request.plan);
    RETURN_IF_ERROR(output_commit(&part->out, &merge->fault));
    return journal_add(&task->journal, path + strlen(merge->root), entry);
}

static int prepare_file(struct directory_merge *task, size_t index) {
    struct routed_file *file = &task->routes.files.items[index];
    struct merge_member model = {
        .path = task->routes.files.items[task->model].member.path};
    bool is_new = index >= task->dataset->files.count;
    struct merge_share share = {.new_path = is_new ? file->member.path : NULL,
                                .partition = routes_partition_of(file->series),
                                .on_replaced = routes_note_replaced,
                                .context = &task->routes,
                                .number = (uint32_t)index + 1};
    struct merge_job *part = NULL;
    char output[STATE_PATH_SIZE];
    int result;

    RETURN_IF_ERROR(merge_refuse_recorded(
        task->merge, is_new ? model.path : file->member.path));
    if (task->journal.root != NULL &&
        !task->dataset->files.items[is_new ? task->model : index].is_text) {
        share.output = journal_next_path(output, &task->journal);
    }
    RETURN_IF_ERROR(
        directory_add_member(task, is_new ? &model : &file->member));
    RETURN_IF_ERROR(directory_add_pieces(task, file));
    result = directory_open_part(task, &share, plan_part(task, file), &part);
    if (result == QRES_OK) {
        add_part_result(task, file, part);
        result = part->is_unchanged ? QRES_OK : stage_part(task, index, part);
    }
    merge_close(part);
    return result;
}

/* ---- all files ---------------------------------------------------------- */

static int prepare_files(struct directory_merge *task) {
    struct merge_job *merge = task->merge;
    struct routes *routes = &task->routes;
    size_t count = 0;

    for (size_t i = 0; i < routes->files.count; i++) {
        count += is_affected(task, &routes->files.items[i]);
    }
    /* Only a merge checks the range against the zone and unit of the rows. */
    if (count == 0 && merge_has_range(merge)) {
        routes->files.items[task->model].may_be_in_range = true;
    }
    merge->progress[1] = count > 1 ? count : 0;
    for (size_t i = 0; i < routes->files.count; i++) {
        if (is_affected(task, &routes->files.items[i])) {
            RETURN_IF_ERROR(prepare_file(task, i));
            merge->progress[0]++;
        }
    }
    merge->blamed = merge->target;
    return routes_check_overlaps(routes);
}

static void report_file_notices(const struct directory_merge *task) {
    for (uint32_t i = 0; i < task->texts.count; i++) {
        const struct file_notice *notice = &task->notices.items[i];
        const struct qres_cell text = name_table_at(&task->texts, i);
        char name[STATE_PATH_SIZE];
        const struct qres_file reporter = {
            .options = task->merge->request.options,
            .name = notice->count == 1
                        ? state_path(name, "%s", notice->path)
                        : state_path(name, "%s and %zu more", notice->path,
                                     notice->count - 1)};

        files_notice(&reporter, STATE_PATH("%.*s", (int)text.size,
                                           (const char *)text.text));
    }
}

static int commit_directory(struct directory_merge *task) {
    struct merge_job *merge = task->merge;
    bool discards = merge->request.plan.undo == QRES_UNDO_DISCARD;
    struct history history = {0};
    int result;

    if (task->journal.entries.count == 0) {
        return QRES_OK;
    }
    result = history_load(&history, merge->root, &merge->fault);
    task->journal.change = history_next_change(&history);
    history_free(&history);
    RETURN_IF_ERROR(result);
    task->journal.kind = discards ? JOURNAL_DISCARD : JOURNAL_KEEP;
    merge->result.keeps_previous = !discards;
    return journal_commit(&task->journal, merge);
}

static int change_rows(struct directory_merge *task,
                       struct string_array *names) {
    RETURN_IF_ERROR(route_inputs(task, names));
    RETURN_IF_ERROR(routes_check_calendar(&task->routes));
    RETURN_IF_ERROR(task->merge->request.plan.removes_duplicates != 0
                        ? directory_find_duplicates(task)
                        : QRES_OK);
    return prepare_files(task);
}

static int change_directory(struct directory_merge *task,
                            struct string_array *names) {
    struct merge_job *merge = task->merge;
    const struct qres_merge_plan *plan = &merge->request.plan;

    RETURN_IF_ERROR(merge_refuse_recorded(merge, merge->root));
    RETURN_IF_ERROR(
        plan->is_dry_run != 0
            ? QRES_OK
            : journal_open(&task->journal, merge->root, &merge->fault));
    RETURN_IF_ERROR(open_stored_files(task));
    RETURN_IF_ERROR(ARRAY_PAD(&task->routes.files, task->dataset->files.count));
    for (size_t i = 0; i < task->dataset->files.count; i++) {
        RETURN_IF_ERROR(survey_file(task, i));
    }
    merge->blamed = merge->target;
    merge->result.size = merge->result.input_size;
    RETURN_IF_ERROR(find_key_columns(task));
    RETURN_IF_ERROR(routes_group_files(&task->routes));
    RETURN_IF_ERROR(plan->compacts != 0 ? directory_compact(task)
                                        : change_rows(task, names));
    RETURN_IF_ERROR(commit_directory(task));
    report_file_notices(task);
    merge_describe_deletion(merge, &task->deleted);
    memcpy(merge->deletion.time_name, task->routes.time_name,
           sizeof merge->deletion.time_name);
    return QRES_OK;
}

static int attempt_change(struct merge_job *merge) {
    struct directory_merge task = {.merge = merge, .routes = {.merge = merge}};
    struct string_array names = {0};
    int result = change_directory(&task, &names);

    if (result != QRES_OK) { /* the dataset may own this path */
        const char *kept = batch_schema_keep(&merge->keys, merge->blamed,
                                             strlen(merge->blamed));

        merge->blamed = kept != NULL ? kept : merge->target;
    }
    journal_close(&task.journal);
    routes_close(&task.routes);
    merge_series_close(merge->series);
    qres_dataset_close(task.dataset);
    string_array_free(&names);
    ARRAY_FREE(&task.paths);
    ARRAY_FREE(&task.members);
    ARRAY_FREE(&task.notices);
    name_table_free(&task.texts);
    name_table_free(&task.identities);
    return result;
}

/* Files are locked one at a time, so another writer may get between. */
int merge_directory(struct merge_job *merge) {
    int result = attempt_change(merge);

    for (unsigned i = 1;
         result == QRES_E_STATE && i < CHANGE_ATTEMPTS_MAX &&
         !platform_exists(STATE_PATH("%s" JOURNAL_NAME, merge->root));
         i++) {
        merge->fault = (struct fault){0};
        merge->result = (struct qres_merged){0};
        merge->progress[0] = 0;
        string_array_free(&merge->notices);
        result = attempt_change(merge);
    }
    return result;
}
