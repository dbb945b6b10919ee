/*
 * merge_undo.c: reverts the latest change to a file or a directory.
 *
 * Module: file/dataset. Spec: spec/undo.md 1.2.
 */
#include <inttypes.h>
#include <string.h>

#include "directories.h"
#include "merge_journal.h"
#include "merge_private.h"
#include "wall_clock.h"

struct restoration {
    struct merge_job *merge;
    struct history history;
    size_t count;               /* of its first entries, which are restored */
    struct name_table own;      /* their paths */
    struct string_array others; /* the files that may repeat their rows */
    struct journal journal;
};

/* ---- rows that would be doubled ----------------------------------------- */

static bool is_later(struct platform_time time, uint64_t change_us) {
    return time.seconds * 1000000 + time.nanoseconds / 1000 >
           qres_int64(change_us);
}

/* Duplicates are meant to return, and a compaction has kept all rows. */
static bool returns_rows(const struct version_effect *effect) {
    return effect->action == QRES_CHANGE_UNKNOWN ||
           (effect->removed_rows > effect->added_rows &&
            effect->first_s <= effect->last_s);
}

static bool have_same_keys(const char *a, const char *b) {
    struct key_reader own = {.rest = a};
    struct key_reader other = {.rest = b};

    while (dataset_next_key(&own)) {
        if (!dataset_next_key(&other) || strcmp(own.key, other.key) != 0 ||
            !merge_keys_match(own.value != NULL ? own.value : "",
                              other.value != NULL ? other.value : "")) {
            return false;
        }
    }
    return !dataset_next_key(&other);
}

/* Rows of `path`. A file that cannot be merged with `first` has none. */
static size_t count_shared_rows(const char *first, const char *path,
                                const char *prior) {
    const char *paths[] = {first, path};
    struct merge_member members[] = {{.path = paths[0]}, {.path = paths[1]}};
    struct merge_member *const listed[] = {&members[0], &members[1]};
    const struct merge_request request = {
        .paths = paths,
        .path_count = 2,
        .plan = {.removes_duplicates = 1, .partitioning = QRES_PARTITIONS_NONE},
        .options = {.prior = prior},
        .share = &(struct merge_share){.members = listed, .is_probe = true}};
    struct merge_job *probe = NULL;
    size_t count = merge_open(&probe, &request, NULL) == QRES_OK
                       ? members[1].duplicates.count
                       : 0;

    merge_close(probe);
    ARRAY_FREE(&members[0].duplicates);
    ARRAY_FREE(&members[1].duplicates);
    return count;
}

/* Rows that it already shares with the current file are no reason to refuse. */
static bool repeats_version(const struct kept_entry *entry, const char *path,
                            const char *prior) {
    char kept[STATE_PATH_SIZE];

    return count_shared_rows(version_path(kept, entry->path, &entry->version),
                             path, prior) >
           count_shared_rows(entry->path, path, prior);
}

/*
 * A file that was modified before the change may be of another sensor, and only
 * have been restored or moved since. So may any file beside a single target.
 * Their rows count only if they are equal.
 */
static int check_other_file(struct restoration *task, const char *path) {
    struct merge_job *merge = task->merge;
    const struct qres_options options = {.prior = merge->request.options.prior};
    uint64_t change = task->history.items[0].version.change;
    struct platform_status status;
    struct qres_file *file = NULL;
    struct time_span span = {0};

    if (platform_stat(path, &status) != 0 ||
        !is_later(status.changed, change) ||
        name_table_find(&task->own, qres_cell_of(path)) != NAME_NONE ||
        qres_open(&file, path, &options, NULL) != QRES_OK) {
        return QRES_OK;
    }
    (void)dataset_extend_span(file, &span, &(struct fault){0});
    qres_file_close(file);
    for (size_t i = 0; span.known != 0 && i < task->count; i++) {
        const struct kept_entry *entry = &task->history.items[i];
        const struct version_effect *effect = &entry->version.effect;
        bool is_known = effect->action != QRES_CHANGE_UNKNOWN;
        bool overlaps =
            span.first.clock_ns / MERGE_SECOND_NS <= effect->last_s &&
            span.last.clock_ns / MERGE_SECOND_NS >= effect->first_s;

        if (returns_rows(effect) && (overlaps || !is_known) &&
            have_same_keys(entry->path, path) &&
            ((is_known && merge->root != NULL &&
              is_later(status.modified, change)) ||
             repeats_version(entry, path, options.prior))) {
            return fault_set(&merge->fault, QRES_E_DATA,
                             "undoing would double rows that %.80s has gained "
                             "since; remove that file, or accept them with "
                             "--force",
                             path);
        }
    }
    return QRES_OK;
}

static int check_doubling(struct restoration *task) {
    struct merge_job *merge = task->merge;
    const struct qres_options options = {.prior = merge->request.options.prior,
                                         .partial = 1};
    const char *first = task->history.items[0].path;
    bool has_returning_rows = false;

    for (size_t i = 0; i < task->count; i++) {
        const struct kept_entry *entry = &task->history.items[i];

        has_returning_rows |= returns_rows(&entry->version.effect);
        if (name_table_add(&task->own, qres_cell_of(entry->path)) ==
            NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    if (!has_returning_rows || merge->request.plan.replaces != 0) {
        return QRES_OK;
    }
    /* What cannot be listed is no table whose rows could be doubled. */
    (void)(merge->root != NULL
               ? dataset_list_names((const char *[]){merge->root, NULL},
                                    &options, &task->others, NULL)
               : path_match(STATE_PATH("%.*s",
                                       (int)(platform_base_name(first) - first),
                                       first),
                            "*.qres", &task->others));
    for (size_t i = 0; i < task->others.count; i++) {
        RETURN_IF_ERROR(check_other_file(task, task->others.items[i]));
    }
    return QRES_OK;
}

/* ---- restoring ---------------------------------------------------------- */

static int add_restored_file(struct restoration *task,
                             const struct kept_entry *entry) {
    struct merge_job *merge = task->merge;
    struct journal_entry step = {.effect = entry->version.effect};
    const char *path = entry->path;
    char kept[STATE_PATH_SIZE];

    RETURN_IF_ERROR(version_stamp_path(path, &step.before, &merge->fault));
    RETURN_IF_ERROR(version_stamp_path(
        version_path(kept, path, &entry->version), &step.after, &merge->fault));
    if (!stamps_equal(step.before, entry->version.result)) {
        merge->blamed = batch_schema_keep(&merge->keys, path, strlen(path));
        if (step.before.size == 0) {
            return fault_set(
                &merge->fault, QRES_E_DATA,
                "was removed or renamed since the merge; put it back first");
        }
        return fault_set(
            &merge->fault, QRES_E_DATA,
            "has changed since the merge, so undoing it would "
            "lose newer rows; merge its previous version from " UNDO_DIRECTORY
            "/%.40s~/%" PRIu64 "-* beside it with --unique",
            platform_base_name(path), entry->version.change);
    }
    merge->result.changed_files++;
    merge->result.input_size += step.before.size;
    merge->result.size += step.after.size;
    return journal_add(&task->journal,
                       path + (merge->root != NULL ? strlen(merge->root) : 0),
                       step);
}

static int switch_back(struct restoration *task) {
    const struct kept_entry *entry = task->history.items;
    char kept[STATE_PATH_SIZE];

    if (task->merge->root != NULL) {
        task->journal.kind = JOURNAL_UNDO;
        task->journal.change = entry->version.change;
        return journal_commit(&task->journal, task->merge);
    }
    RETURN_IF_ERROR(
        journal_exchange(entry->path, entry->version.result,
                         version_path(kept, entry->path, &entry->version), NULL,
                         &task->merge->fault));
    version_tidy(entry->path);
    return QRES_OK;
}

static int restore_latest(struct restoration *task) {
    struct merge_job *merge = task->merge;
    const struct kept_version *latest;

    RETURN_IF_ERROR(history_load(&task->history, merge->target, &merge->fault));
    if (task->history.count == 0) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "nothing to undo, because no change is kept");
    }
    latest = &task->history.items[0].version;
    task->count = history_count_files(&task->history, 0);
    /* Release 0.7 erased parts of a change; the rest opens file by file. */
    if (task->count != latest->file_count &&
        (merge->request.plan.replaces == 0 ||
         latest->effect.action == QRES_CHANGE_COMPACT) &&
        (merge->root != NULL || latest->effect.action != QRES_CHANGE_UNKNOWN)) {
        return fault_set(
            &merge->fault, QRES_E_DATA,
            "has only %zu of the %" PRIu64 " files of its last "
            "change; name the directory that contains all of them%s",
            task->count, latest->file_count,
            latest->effect.action == QRES_CHANGE_COMPACT
                ? ""
                : ", or undo only this part with --force");
    }
    for (size_t i = 0; i < task->count; i++) {
        RETURN_IF_ERROR(add_restored_file(task, &task->history.items[i]));
    }
    RETURN_IF_ERROR(check_doubling(task));
    RETURN_IF_ERROR(merge->request.plan.is_dry_run == 0 ? switch_back(task)
                                                        : QRES_OK);
    return !merge->request.is_command
               ? QRES_OK
               : merge_notice(
                     merge, "undid the change of %s (%s) in %zu file%s",
                     UTC_TEXT((int64_t)(latest->change / 1000000), SECOND),
                     qres_change_name(latest->effect.action), task->count,
                     task->count == 1 ? "" : "s");
}

int merge_undo(struct merge_job *merge) {
    struct restoration task = {.merge = merge};
    int result = merge->root != NULL && merge->request.plan.is_dry_run == 0
                     ? journal_open(&task.journal, merge->root, &merge->fault)
                     : QRES_OK;

    if (result == QRES_OK) {
        result = restore_latest(&task);
    }
    journal_close(&task.journal);
    history_free(&task.history);
    name_table_free(&task.own);
    string_array_free(&task.others);
    return result;
}
