/*
 * merge_duplicates.c: finds the rows that several files of a directory repeat.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.4. Only files of one scope
 * that overlap in time are compared, by a merge that writes nothing.
 */
#include "merge_directory.h"

/* A partition; or one of its directories, if those are series of their own. */
struct duplicate_scope {
    struct u32_array files; /* by their first timestamp */
    size_t timeless_count;  /* of files with rows that lack one */
};

struct duplicate_search {
    struct directory_merge *task;
    struct name_table names;
    ARRAY(struct duplicate_scope) scopes;
    struct u32_array chosen;
};

static int add_to_scope(struct duplicate_search *search, uint32_t index) {
    const struct routes *routes = &search->task->routes;
    const struct routed_file *file = &routes->files.items[index];
    const char *path = file->member.path;
    int size = routes->series.items[file->series].is_split
                   ? (int)(platform_base_name(path) - path)
                   : 0;
    uint32_t number = name_table_add(
        &search->names, qres_cell_of(STATE_PATH(
                            "%u %.*s", (unsigned)file->partition, size, path)));

    RETURN_IF_ERROR(number != NAME_NONE
                        ? ARRAY_PAD(&search->scopes, (size_t)number + 1)
                        : QRES_E_MEMORY);
    search->scopes.items[number].timeless_count += file->has_timeless_rows;
    return ARRAY_PUSH(&search->scopes.items[number].files, index);
}

/* Fills `chosen` with the files that may share rows, in the dataset's order. */
static int choose_files(struct duplicate_search *search,
                        const struct duplicate_scope *scope) {
    const struct routed_file *all = search->task->routes.files.items;
    const uint32_t *files = scope->files.items;
    struct time_span earlier = {0};

    search->chosen.count = 0;
    for (size_t i = 0; i < scope->files.count; i++) {
        const struct routed_file *file = &all[files[i]];
        size_t next = i + 1;

        while (file->span.known != 0 && next < scope->files.count &&
               all[files[next]].span.known == 0) {
            next++;
        }
        if ((file->has_timeless_rows && scope->timeless_count > 1) ||
            dataset_spans_overlap(&earlier, &file->span) ||
            (next < scope->files.count &&
             dataset_spans_overlap(&file->span, &all[files[next]].span))) {
            RETURN_IF_ERROR(ARRAY_PUSH(&search->chosen, files[i]));
        }
        time_span_unite(&earlier, &file->span);
    }
    ARRAY_SORT(&search->chosen, compare_u32s);
    return QRES_OK;
}

/* A correction is not a duplicate of the row that it replaces. */
static int probe_files(struct directory_merge *task,
                       const struct u32_array *chosen) {
    struct routed_file *all = task->routes.files.items;
    struct merge_share share = {.is_probe = true};
    struct merge_job *probe = NULL;
    /* Sorting reads the timestamps, by which the probe compares the files. */
    struct qres_merge_plan plan = {
        .removes_duplicates = 1,
        .sorts = task->dataset->time_names[1][0] == '\0',
        .partitioning =
            task->merge->request.plan.partitioning == QRES_PARTITIONS_NONE
                ? QRES_PARTITIONS_NONE
                : QRES_PARTITIONS_BELOW};
    int result;

    for (size_t i = 0; i < chosen->count; i++) {
        RETURN_IF_ERROR(
            directory_add_member(task, &all[chosen->items[i]].member));
        plan.sorts &= !all[chosen->items[i]].has_timeless_rows;
    }
    for (size_t i = 0; i < chosen->count && !merge_corrects_rows(task->merge);
         i++) {
        RETURN_IF_ERROR(directory_add_pieces(task, &all[chosen->items[i]]));
    }
    result = directory_open_part(task, &share, plan, &probe);
    merge_close(probe);
    return result;
}

static int search_scopes(struct duplicate_search *search) {
    const struct routes *routes = &search->task->routes;
    bool is_split = false;

    for (size_t i = 0; i < routes->by_time.count; i++) {
        RETURN_IF_ERROR(add_to_scope(search, routes->by_time.items[i]));
    }
    for (size_t i = 0; i < search->scopes.count; i++) {
        RETURN_IF_ERROR(choose_files(search, &search->scopes.items[i]));
        RETURN_IF_ERROR(search->chosen.count != 0
                            ? probe_files(search->task, &search->chosen)
                            : QRES_OK);
    }
    for (size_t i = 0; i < routes->series.count; i++) {
        is_split |= routes->series.items[i].is_split;
    }
    return !is_split ? QRES_OK
                     : merge_notice(search->task->merge,
                                    "its subdirectories cover the same period, "
                                    "so each counts as a series of its own");
}

int directory_find_duplicates(struct directory_merge *task) {
    struct duplicate_search search = {.task = task};
    int result = search_scopes(&search);

    for (size_t i = 0; i < search.scopes.count; i++) {
        ARRAY_FREE(&search.scopes.items[i].files);
    }
    ARRAY_FREE(&search.scopes);
    ARRAY_FREE(&search.chosen);
    name_table_free(&search.names);
    return result;
}
