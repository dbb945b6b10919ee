/*
 * merge_directory.c: deletes and corrects rows in the files of a directory.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.4. Each affected file gets a
 * merge of its own, whose result the journal then switches in.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "files_row_time.h"
#include "merge_journal.h"
#include "merge_routes_private.h"

/* A notice that the merges of several files may give. */
struct file_notice {
    const char *path; /* of the first one */
    size_t count;
};

struct directory_merge {
    struct merge_job *merge;
    struct qres_dataset *dataset;
    struct routes routes;
    struct journal journal;
    size_t model; /* the file whose columns and format a new one gets */
    ARRAY(const char *) paths; /* of the inputs of the next merge */
    ARRAY(struct merge_member *) members;
    struct name_table identities; /* of the stored files and the inputs */
    struct time_span deleted;
    struct name_table texts;
    ARRAY(struct file_notice) notices; /* [texts.count] */
};

static bool has_plan_range(const struct qres_merge_plan *plan) {
    return plan->start != NULL || plan->stop != NULL;
}

/* ---- the stored files --------------------------------------------------- */

static int refuse_recorded(struct merge_job *merge, const char *path) {
    return !merge_is_recorded(path)
               ? QRES_OK
               : fault_set(&merge->fault, QRES_E_ARG,
                           "belongs to a recorder's state directory; delete "
                           "rows with InfluxQL's DELETE, or merge into a new "
                           "file with --output");
}

static int open_stored_files(struct directory_merge *task) {
    struct merge_job *merge = task->merge;
    struct qres_options options = merge_relay_options(merge);
    const struct qres_input input = {.path = merge->root};
    const struct qres_dataset_plan plan = {
        .inputs = &input,
        .input_count = 1,
        .partitioning = merge->request.plan.partitioning == QRES_PARTITIONS_NONE
                            ? QRES_PARTITIONS_NONE
                            : QRES_PARTITIONS_BELOW};
    const struct qres_dataset *dataset;

    options.hints = NULL; /* they describe the new rows */
    options.threads = options.memory_max = 0;
    RETURN_IF_ERROR(
        qres_dataset_open_plan(&task->dataset, &plan, &options, NULL));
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
            has_plan_range(plan) &&
            merge_range_overlaps(plan, range, &groups->items[i]);
    }
    routed->may_be_in_range |=
        has_plan_range(plan) && (routed->span.far | routed->span.invalid) != 0;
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
    if (merge->request.path_count > 1) {
        routes_find_shadowed_keys(&task->routes, index, file);
    }
    result = routed->row_count != 0 ? survey_times(task, index, file, &groups)
                                    : QRES_OK;
    ARRAY_FREE(&groups);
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
    return QRES_OK;
}

/* ---- the merge of one file ---------------------------------------------- */

static int add_member(struct directory_merge *task,
                      struct merge_member *member) {
    RETURN_IF_ERROR(ARRAY_PUSH(&task->paths, member->path));
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers */
    return ARRAY_PUSH(&task->members, member);
}

static int add_pieces(struct directory_merge *task,
                      const struct routed_file *file) {
    for (size_t i = 0; i < file->pieces.count; i++) {
        RETURN_IF_ERROR(add_member(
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

/* Merges the members that were added, and removes them. */
static int open_part(struct directory_merge *task, struct merge_share *share,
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
    share->plan = &merge->plan;
    share->date_orders = task->routes.date_orders;
    task->paths.count = task->members.count = 0;
    RETURN_IF_ERROR(merge_open(part, &request, NULL));
    return collect_notices(task, *part,
                           share->new_path != NULL ? share->new_path
                                                   : request.paths[0]);
}

/* A replacement applies only to the series that get new rows. */
static bool has_rows_to_remove(const struct directory_merge *task,
                               const struct routed_file *file) {
    const struct qres_merge_plan *plan = &task->merge->request.plan;
    const struct merge_periods *periods =
        &task->routes.series.items[file->series].periods;

    if (plan->range_action != QRES_RANGE_REPLACE) {
        return file->may_be_in_range;
    }
    return periods->count != 0 &&
           (file->may_be_in_range ||
            (!has_plan_range(plan) && file->span.known != 0 &&
             merge_periods_overlap(periods, &file->span.first,
                                   &file->span.last)));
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
        plan.key = NULL;
    }
    if (plan.range_action == QRES_RANGE_REPLACE && file->pieces.count == 0 &&
        !has_rows_to_remove(task, file)) {
        plan.range_action = QRES_RANGE_NONE;
        plan.start = plan.stop = NULL;
    }
    return plan;
}

/* All prepared files are renamed from one directory. */
static int check_replaceable(struct directory_merge *task, size_t index) {
    struct merge_job *merge = task->merge;
    const char *path = task->routes.files.items[index].member.path;
    bool is_new = index >= task->dataset->files.count;
    struct platform_status status;
    struct platform_status root;

    merge->blamed = path;
    (void)platform_stat(merge->root, &root);
    if (task->dataset->files.items[is_new ? task->model : index].is_text) {
        return fault_set(
            &merge->fault, QRES_E_ARG,
            "only .qres files can be rewritten; run `qres compress "
            "-r` on the directory first");
    }
    if (platform_lstat(path, &status) == 0 &&
        (is_new || status.kind == PLATFORM_LINK ||
         status.device != root.device)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         is_new ? "is in the way of a new partition; remove it"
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

    total->row_count += own->row_count - file->row_count;
    total->size += own->size - file->size;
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

/* `qres compress -r` leaves each source beside its file. */
static bool has_source_beside(const char *path) {
    static const char *const endings[] = {"csv",   "CSV",  "tsv",   "txt",
                                          "jsonl", "json", "csv.gz"};
    const char *dot = strrchr(path, '.');
    bool is_found = false;

    for (size_t i = 0; dot != NULL && i < sizeof endings / sizeof *endings;
         i++) {
        is_found |= platform_exists(
            STATE_PATH("%.*s.%s", (int)(dot - path), path, endings[i]));
    }
    return is_found;
}

static int note_other_copies(struct directory_merge *task, const char *path) {
    struct kept_version older;

    if (task->merge->request.is_command && version_find(path, &older)) {
        RETURN_IF_ERROR(
            add_file_notice(task, path,
                            "this merge erases the version that an earlier "
                            "one kept, which then cannot be undone"));
    }
    return !has_source_beside(path)
               ? QRES_OK
               : add_file_notice(task, path,
                                 DATASET_WARNING
                                 "the text file of the same name keeps the old "
                                 "rows; remove it, because compressing it "
                                 "again would revert this change");
}

/* Consecutive exports may share the timestamp at their edge. */
static bool are_parallel(const struct time_span *a, const struct time_span *b) {
    const int64_t own[2] = {qres_moment_utc(&a->first),
                            qres_moment_utc(&a->last)};
    const int64_t other[2] = {qres_moment_utc(&b->first),
                              qres_moment_utc(&b->last)};

    return a->known != 0 && b->known != 0 &&
           ((own[0] < other[1] && other[0] < own[1]) ||
            (own[0] == other[0] && own[1] == other[1]));
}

/* Only the times would choose among files such as pump1.qres and pump2.qres. */
static int check_parallel_files(struct directory_merge *task,
                                const struct routed_file *file) {
    for (size_t i = 0; i < task->dataset->files.count; i++) {
        const struct routed_file *other = &task->routes.files.items[i];

        if (other != file && other->partition == file->partition &&
            are_parallel(&other->span, &file->span)) {
            return fault_set(&task->merge->fault, QRES_E_ARG,
                             "covers the same period as %.80s, which may hold "
                             "another sensor; name the file to change",
                             other->member.path);
        }
    }
    return QRES_OK;
}

/* Refuses changes which suggest that the files are not one series. */
static int check_part(struct directory_merge *task,
                      const struct routed_file *file,
                      const struct merge_job *part) {
    const struct qres_merge_plan *plan = &task->merge->request.plan;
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
    if (own->row_count > file->row_count ||
        (own->deleted_rows != 0 && plan->range_action == QRES_RANGE_REPLACE)) {
        return check_parallel_files(task, file);
    }
    return QRES_OK;
}

static int stage_part(struct directory_merge *task, size_t index,
                      struct merge_job *part) {
    const struct routed_file *file = &task->routes.files.items[index];
    struct merge_job *merge = task->merge;
    struct dataset_stamp before = {0};

    add_part_result(task, file, part);
    RETURN_IF_ERROR(check_replaceable(task, index));
    if (index < task->dataset->files.count) {
        RETURN_IF_ERROR(
            version_stamp(&part->first->qres, &before, &merge->fault));
    } else {
        RETURN_IF_ERROR(merge_notice(
            merge, "created the partition %.*s",
            (int)(platform_base_name(file->member.path) - file->member.path),
            file->member.path));
    }
    /* Repeating a correction must not displace the version before it. */
    if (stamps_equal(before, part->stamp)) {
        return QRES_OK;
    }
    merge->result.changed_files++;
    RETURN_IF_ERROR(note_other_copies(task, file->member.path));
    RETURN_IF_ERROR(check_part(task, file, part));
    if (merge->request.plan.is_dry_run != 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(output_commit(&part->out, &merge->fault));
    return journal_add(&task->journal, file->member.path + strlen(merge->root),
                       before, part->stamp);
}

static int prepare_file(struct directory_merge *task, size_t index) {
    struct routed_file *file = &task->routes.files.items[index];
    struct merge_member model = {
        .path = task->routes.files.items[task->model].member.path};
    bool is_new = index >= task->dataset->files.count;
    struct merge_share share = {
        .new_path = is_new ? file->member.path : NULL,
        .periods = &task->routes.series.items[file->series].periods,
        .number = (uint32_t)index + 1};
    struct merge_job *part = NULL;
    char output[STATE_PATH_SIZE];
    int result;

    RETURN_IF_ERROR(
        refuse_recorded(task->merge, is_new ? model.path : file->member.path));
    if (task->journal.root != NULL &&
        !task->dataset->files.items[is_new ? task->model : index].is_text) {
        share.output = journal_next_path(output, &task->journal);
    }
    RETURN_IF_ERROR(add_member(task, is_new ? &model : &file->member));
    RETURN_IF_ERROR(add_pieces(task, file));
    result = open_part(task, &share, plan_part(task, file), &part);
    if (result == QRES_OK && !part->is_unchanged) {
        result = stage_part(task, index, part);
    } else if (result == QRES_OK) {
        task->merge->result.duplicate_rows += part->result.duplicate_rows;
    }
    merge_close(part);
    return result;
}

/* ---- duplicates in several files ---------------------------------------- */

static bool may_share_rows(const struct routed_file *a,
                           const struct routed_file *b) {
    return a != b && a->partition == b->partition &&
           ((a->has_timeless_rows && b->has_timeless_rows) ||
            dataset_spans_overlap(&a->span, &b->span));
}

/* A correction is not a duplicate of the row that it replaces. */
static int probe_partition(struct directory_merge *task,
                           const struct u32_array *files) {
    struct merge_job *merge = task->merge;
    struct routed_file *all = task->routes.files.items;
    struct merge_share share = {.is_probe = true};
    struct merge_job *probe = NULL;
    /* Sorting reads the timestamps, by which the probe compares the files. */
    struct qres_merge_plan plan = {
        .removes_duplicates = 1,
        .sorts = task->dataset->time_names[1][0] == '\0',
        .partitioning = plan_part(task, all).partitioning};
    struct u32_array chosen = {0};
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < files->count; i++) {
        size_t k = 0;

        while (k < files->count &&
               !may_share_rows(&all[files->items[i]], &all[files->items[k]])) {
            k++;
        }
        if (k < files->count &&
            (result = ARRAY_PUSH(&chosen, files->items[i])) == QRES_OK) {
            result = add_member(task, &all[files->items[i]].member);
            plan.sorts &= !all[files->items[i]].has_timeless_rows;
        }
    }
    for (size_t i = 0;
         result == QRES_OK && i < chosen.count && !merge_corrects_rows(merge);
         i++) {
        result = add_pieces(task, &all[chosen.items[i]]);
    }
    if (result == QRES_OK && chosen.count != 0) {
        result = open_part(task, &share, plan, &probe);
    }
    merge_close(probe);
    ARRAY_FREE(&chosen);
    return result;
}

static int probe_duplicates(struct directory_merge *task) {
    struct u32_array files = {0};
    int result = QRES_OK;

    for (uint32_t partition = 0;
         result == QRES_OK && partition < task->routes.partitions.count;
         partition++) {
        files.count = 0;
        for (uint32_t i = 0;
             result == QRES_OK && i < task->dataset->files.count; i++) {
            result = task->routes.files.items[i].partition == partition
                         ? ARRAY_PUSH(&files, i)
                         : QRES_OK;
        }
        result = result == QRES_OK ? probe_partition(task, &files) : result;
    }
    ARRAY_FREE(&files);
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
    if (count == 0 && has_plan_range(&merge->request.plan)) {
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
    return QRES_OK;
}

static int check_directory_replacement(struct directory_merge *task) {
    struct merge_job *merge = task->merge;
    const struct routes *routes = &task->routes;
    size_t spared = 0;

    if (routes->timed_rows == 0) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "no new row has a valid timestamp; check the new "
                         "files, or delete the range instead of replacing it");
    }
    RETURN_IF_ERROR(merge_check_ratio(merge, routes->timed_rows));
    for (size_t i = 0; i < routes->files.count; i++) {
        const struct routed_file *file = &routes->files.items[i];

        spared += file->may_be_in_range && !has_rows_to_remove(task, file);
    }
    return spared == 0 ? QRES_OK
                       : merge_notice(merge,
                                      "kept the time range in %zu file%s whose "
                                      "partitions get no new rows",
                                      spared, spared == 1 ? "" : "s");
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

static int commit_directory(struct directory_merge *task,
                            struct string_array *paths) {
    struct merge_job *merge = task->merge;
    bool discards = merge->request.plan.undo == QRES_UNDO_DISCARD;

    if (merge->request.plan.is_dry_run != 0 ||
        (task->journal.entries.count == 0 && !discards)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(version_list(merge->root, paths, &merge->fault));
    task->journal.change = version_next_change(paths);
    task->journal.kind = discards ? JOURNAL_DISCARD : JOURNAL_KEEP;
    merge->result.keeps_previous = !discards;
    return journal_commit(&task->journal, merge);
}

static int change_directory(struct directory_merge *task,
                            struct string_array *names) {
    struct merge_job *merge = task->merge;
    const struct qres_merge_plan *plan = &merge->request.plan;

    RETURN_IF_ERROR(refuse_recorded(merge, merge->root));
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
    RETURN_IF_ERROR(routes_group_files(&task->routes));
    RETURN_IF_ERROR(route_inputs(task, names));
    RETURN_IF_ERROR(routes_check_calendar(&task->routes));
    RETURN_IF_ERROR(plan->removes_duplicates != 0 ? probe_duplicates(task)
                                                  : QRES_OK);
    RETURN_IF_ERROR(prepare_files(task));
    RETURN_IF_ERROR(plan->range_action == QRES_RANGE_REPLACE
                        ? check_directory_replacement(task)
                        : QRES_OK);
    string_array_free(names);
    RETURN_IF_ERROR(commit_directory(task, names));
    report_file_notices(task);
    merge_describe_deletion(merge, &task->deleted);
    memcpy(merge->deletion.time_name, task->routes.time_name,
           sizeof merge->deletion.time_name);
    return QRES_OK;
}

int merge_directory(struct merge_job *merge) {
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
    qres_dataset_close(task.dataset);
    string_array_free(&names);
    ARRAY_FREE(&task.paths);
    ARRAY_FREE(&task.members);
    ARRAY_FREE(&task.notices);
    name_table_free(&task.texts);
    name_table_free(&task.identities);
    return result;
}
