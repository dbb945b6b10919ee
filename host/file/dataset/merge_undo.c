/*
 * merge_undo.c: keeps, restores and erases the version before a merge.
 *
 * Module: file/dataset. Spec: spec/undo.md.
 */
#include <inttypes.h>
#include <string.h>

#include "merge_private.h"
#include "merge_journal.h"

/* ---- keeping ------------------------------------------------------------ */

/* The result is committed, so a failure is only a warning. */
static void prune_after_commit(struct merge_job *merge,
                               const struct kept_version *spared) {
    struct fault fault = {0};
    int count = version_prune(merge->out.place, spared, &fault);

    if (count < 0) {
        (void)merge_notice(merge, DATASET_WARNING "%s", fault.reason);
    } else if (count != 0 && spared == NULL) {
        (void)merge_notice(merge, DATASET_WARNING
                           "erased the version that an earlier merge "
                           "had kept, so that cannot be undone");
    }
}

static int commit_with_version(struct merge_job *merge) {
    const char *place = merge->out.place;
    const struct kept_version version = {
        version_next_change(&(struct string_array){&merge->out.place, 1, 1}), 1,
        merge->stamp};
    struct kept_version older;
    struct dataset_stamp current;
    struct fault *fault = &merge->fault;
    char name[STATE_PATH_SIZE];

    RETURN_IF_ERROR(version_stamp_path(place, &current, fault));
    /* Repeating a correction must not displace the version before it. */
    if (stamps_equal(current, merge->stamp)) {
        merge->result.changed_files = 0;
        return QRES_OK;
    }
    (void)version_find(place, &older);
    RETURN_IF_ERROR(output_sync(&merge->out, fault));
    if (version_link(place, version_path(name, place, &version), fault) !=
            QRES_OK ||
        output_commit(&merge->out, fault) != QRES_OK) {
        (void)version_prune(place, &older, &(struct fault){0});
        return fault->result;
    }
    merge->result.keeps_previous = 1;
    prune_after_commit(merge, &version);
    if (merge->request.plan.undo == QRES_UNDO_DEFAULT &&
        !merge->request.is_command) {
        (void)merge_notice(
            merge, DATASET_WARNING
            "kept the previous version in " UNDO_DIRECTORY ", because the "
            "timestamps are doubtful; `qres merge FILE --undo` restores it, "
            "and `--discard-previous` erases it");
    }
    return QRES_OK;
}

int merge_commit_version(struct merge_job *merge) {
    output_sweep(&merge->out);
    if (merge_keeps_previous(merge)) {
        return commit_with_version(merge);
    }
    RETURN_IF_ERROR(
        merge->is_in_place
            ? output_commit(&merge->out, &merge->fault)
            : fold_replace(&merge->out, &merge->tail, &merge->fault));
    if (!merge->request.adds_columns_only) {
        prune_after_commit(merge, NULL);
    }
    return QRES_OK;
}

/* ---- restoring ---------------------------------------------------------- */

/* The files of the latest merge that can be undone. */
struct restoration {
    struct merge_job *merge;
    struct string_array paths; /* of all files with a version */
    struct kept_version latest;
    struct journal journal;
};

static int check_restorable(struct restoration *task, const char *path,
                            const struct kept_version *version,
                            struct dataset_stamp *previous) {
    struct merge_job *merge = task->merge;
    char kept[STATE_PATH_SIZE];
    struct dataset_stamp current;

    merge->blamed = batch_schema_keep(&merge->keys, path, strlen(path));
    RETURN_IF_ERROR(merge->blamed != NULL ? QRES_OK : QRES_E_MEMORY);
    RETURN_IF_ERROR(version_stamp_path(path, &current, &merge->fault));
    RETURN_IF_ERROR(version_stamp_path(version_path(kept, path, version),
                                       previous, &merge->fault));
    if (!stamps_equal(current, version->result)) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "has changed since the merge, so undoing it would "
                         "lose newer rows; `qres merge` accepts the previous "
                         "version as an input: %s",
                         strlen(kept) < 80
                             ? kept
                             : STATE_PATH(UNDO_DIRECTORY "/%.60s~/%s",
                                          platform_base_name(path), "*"));
    }
    merge->blamed = merge->target;
    merge->result.changed_files++;
    merge->result.input_size += current.size;
    merge->result.size += previous->size;
    return QRES_OK;
}

static int restore_file(struct restoration *task) {
    const char *path = task->paths.items[0];
    struct merge_job *merge = task->merge;
    struct dataset_stamp previous;
    char kept[STATE_PATH_SIZE];

    RETURN_IF_ERROR(check_restorable(task, path, &task->latest, &previous));
    if (merge->request.plan.is_dry_run != 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(journal_exchange(path, task->latest.result,
                                     version_path(kept, path, &task->latest),
                                     NULL, &merge->fault));
    (void)version_prune(path, NULL, &(struct fault){0});
    return task->latest.file_count == 1
               ? QRES_OK
               : merge_notice(merge,
                              DATASET_WARNING
                              "that merge changed %" PRIu64 " files; the "
                              "others must now be undone one by one",
                              task->latest.file_count);
}

static int restore_directory(struct restoration *task) {
    struct merge_job *merge = task->merge;
    struct journal *journal = &task->journal;

    for (size_t i = 0; i < task->paths.count; i++) {
        const char *path = task->paths.items[i];
        struct dataset_stamp previous;
        struct kept_version version;

        if (version_find(path, &version) &&
            version.change == task->latest.change) {
            RETURN_IF_ERROR(check_restorable(task, path, &version, &previous));
            RETURN_IF_ERROR(journal_add(journal, path + strlen(merge->root),
                                        version.result, previous));
        }
    }
    if (journal->entries.count != task->latest.file_count) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "only %zu of the %" PRIu64 " files of the last merge "
                         "have their previous version here; the others were "
                         "merged again or are elsewhere, so undo these files "
                         "one by one",
                         journal->entries.count, task->latest.file_count);
    }
    journal->kind = JOURNAL_UNDO;
    journal->change = task->latest.change;
    return merge->request.plan.is_dry_run != 0 ? QRES_OK
                                               : journal_commit(journal, merge);
}

static int restore_latest(struct restoration *task, bool is_directory) {
    struct merge_job *merge = task->merge;
    char time[QRES_MOMENT_TEXT_SIZE];
    uint64_t count;

    for (size_t i = 0; i < task->paths.count; i++) {
        struct kept_version version;

        if (version_find(task->paths.items[i], &version) &&
            version.change > task->latest.change) {
            task->latest = version;
        }
    }
    if (task->latest.change == 0) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "nothing to undo, because no previous version is "
                         "kept; merge with --keep-previous to keep one");
    }
    RETURN_IF_ERROR(is_directory ? restore_directory(task)
                                 : restore_file(task));
    count = merge->result.changed_files;
    qres_moment_write(
        &(struct qres_moment){
            .clock_ns = qres_int64(task->latest.change / 1000000 * 1000000000)},
        time);
    return !merge->request.is_command
               ? QRES_OK
               : merge_notice(merge,
                              "restored %" PRIu64
                              " file%s as before the merge of %s UTC",
                              count, count == 1 ? "" : "s", time);
}

static int list_restorable(struct restoration *task, bool is_directory) {
    struct merge_job *merge = task->merge;
    char *place;
    int result;

    if (is_directory) {
        RETURN_IF_ERROR(
            merge->request.plan.is_dry_run != 0
                ? QRES_OK
                : journal_open(&task->journal, merge->root, &merge->fault));
        return version_list(merge->root, &task->paths, &merge->fault);
    }
    place = platform_follow_links(merge->target);
    result =
        string_array_add(&task->paths, place != NULL ? place : merge->target);
    free(place);
    return result;
}

int merge_restore_versions(struct merge_job *merge, bool is_directory) {
    struct restoration task = {.merge = merge};
    int result = list_restorable(&task, is_directory);

    if (result == QRES_OK) {
        result = restore_latest(&task, is_directory);
    }
    journal_close(&task.journal);
    string_array_free(&task.paths);
    return result;
}

/* ---- erasing ------------------------------------------------------------ */

int merge_erase_versions(struct merge_job *merge, bool is_directory) {
    struct restoration task = {.merge = merge};
    struct kept_version version;
    int result = list_restorable(&task, is_directory);
    int total = 0;

    for (size_t i = 0; result >= 0 && i < task.paths.count; i++) {
        result = merge->request.plan.is_dry_run != 0
                     ? version_find(task.paths.items[i], &version)
                     : version_prune(task.paths.items[i], NULL, &merge->fault);
        total += result;
    }
    journal_close(&task.journal);
    string_array_free(&task.paths);
    RETURN_IF_ERROR(result < 0 ? result : QRES_OK);
    if (total == 0 && recorded_is_absent(merge->target) && !is_directory) {
        return fault_set(&merge->fault, QRES_E_FOUND,
                         "no such file or directory; check the path");
    }
    if (total == 0 && !is_directory &&
        platform_exists(
            STATE_PATH("%.*s" UNDO_DIRECTORY,
                       (int)(platform_base_name(merge->target) - merge->target),
                       merge->target))) {
        return merge_notice(merge, DATASET_WARNING
                            "has no previous version under this name; if it "
                            "was renamed, name its directory to erase all");
    }
    return !merge->request.is_command
               ? QRES_OK
               : merge_notice(merge, "erased %d previous version%s", total,
                              total == 1 ? "" : "s");
}
