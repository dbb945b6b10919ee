/*
 * merge_history.c: records, lists and expires the changes of a table.
 *
 * Module: file/dataset. Spec: spec/undo.md 1.
 */
#include <string.h>

#include "merge_journal.h"
#include "merge_private.h"
#include "wall_clock.h"

#define KEEP_US (UINT64_C(7) * 86400 * 1000000)

/* ---- recording ---------------------------------------------------------- */

uint64_t merge_action_of(const struct qres_merge_plan *plan) {
    if (plan->range_action != QRES_RANGE_NONE) {
        return plan->range_action == QRES_RANGE_DELETE ? QRES_CHANGE_DELETE
                                                       : QRES_CHANGE_REPLACE;
    }
    if (plan->updates != 0) {
        return QRES_CHANGE_UPDATE;
    }
    return plan->removes_duplicates != 0 ? QRES_CHANGE_UNIQUE
                                         : QRES_CHANGE_MERGE;
}

struct version_effect merge_effect_of(const struct merge_job *merge) {
    uint64_t before = merge_share_of(merge)->new_path == NULL
                          ? merge->first->info.row_count
                          : 0;
    uint64_t after = merge->result.row_count;
    uint64_t added =
        merge_edits_rows(merge) ? merge->added_rows : after - before;
    struct version_effect effect = {merge_action_of(&merge->request.plan),
                                    before + added - after, added, 1, 0};

    if (merge->deleted.known != 0) {
        effect.first_s = merge->deleted.first.clock_ns / MERGE_SECOND_NS;
        effect.last_s = merge->deleted.last.clock_ns / MERGE_SECOND_NS;
    }
    return effect;
}

static int commit_change(struct merge_job *merge,
                         const struct history *history) {
    const char *place = merge->out.place;
    const struct kept_version version = {history_next_change(history), 1,
                                         merge->stamp, merge_effect_of(merge)};
    struct fault *fault = &merge->fault;
    char name[STATE_PATH_SIZE];

    RETURN_IF_ERROR(output_sync(&merge->out, fault));
    if (version_link(place, version_path(name, place, &version), fault) !=
            QRES_OK ||
        output_commit(&merge->out, fault) != QRES_OK) {
        struct dataset_stamp now;

        /* The old file must stay somewhere, even if it was not put back. */
        if (version_stamp_path(place, &now, &(struct fault){0}) == QRES_OK &&
            !stamps_equal(now, merge->stamp)) {
            (void)platform_unlink(name);
            version_tidy(place);
        }
        return fault->result;
    }
    merge->result.keeps_previous = 1;
    return QRES_OK;
}

/* A repack keeps the rows, so the latest change now leads to its result. */
static int commit_repack(struct merge_job *merge, const struct history *history,
                         struct dataset_stamp before) {
    const char *place = merge->out.place;
    char names[2][STATE_PATH_SIZE];
    struct kept_version version;

    version_drop_links(place);
    RETURN_IF_ERROR(output_commit(&merge->out, &merge->fault));
    if (history->count != 0 && !merge->request.adds_columns_only &&
        stamps_equal(history->items[0].version.result, before)) {
        version = history->items[0].version;
        (void)version_path(names[0], place, &version);
        version.result = merge->stamp;
        /* If this fails, an undo refuses, and names the version. */
        (void)state_file_rename(names[0],
                                version_path(names[1], place, &version),
                                &(struct fault){0});
    }
    return QRES_OK;
}

static int commit_in_place(struct merge_job *merge, struct history *history) {
    uint64_t undo = merge->request.plan.undo;
    struct dataset_stamp before;

    RETURN_IF_ERROR(
        version_stamp_path(merge->out.place, &before, &merge->fault));
    RETURN_IF_ERROR(history_load(history, merge->out.place, &merge->fault));
    if (!merge->request.adds_columns_only &&
        stamps_equal(before, merge->stamp)) {
        merge->result.changed_files = 0;
        return QRES_OK;
    }
    return undo == QRES_UNDO_KEEP || merge_is_recorded(merge)
               ? commit_change(merge, history)
               : commit_repack(merge, history, before);
}

int merge_commit_version(struct merge_job *merge) {
    struct history history = {0};
    int result;

    output_sweep(&merge->out);
    if (!merge->is_in_place) {
        return fold_replace(&merge->out, &merge->tail, &merge->fault);
    }
    result = merge->request.plan.undo == QRES_UNDO_DISCARD
                 ? output_commit(&merge->out, &merge->fault)
                 : commit_in_place(merge, &history);
    history_free(&history);
    return result;
}

/* ---- erasing ------------------------------------------------------------ */

static int prune_expired(const char *target, struct fault *fault) {
    struct history history = {0};
    int result = history_load(&history, target, fault);
    uint64_t now_us = wall_clock_us();

    if (result == QRES_OK && history.count != 0 && now_us > KEEP_US) {
        uint64_t latest = history.items[0].version.change;

        result = version_prune(
            target, latest < now_us - KEEP_US ? latest : now_us - KEEP_US,
            fault);
    }
    history_free(&history);
    return result;
}

/* The result is committed, so a failure is only a warning. */
void merge_expire_versions(struct merge_job *merge) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    struct fault fault = {0};
    int count;

    if (plan->is_dry_run != 0 || merge->request.adds_columns_only) {
        return;
    }
    count = plan->undo == QRES_UNDO_DISCARD
                ? version_prune(merge->target, VERSION_ALL, &fault)
                : prune_expired(merge->target, &fault);
    if (count < 0) {
        (void)fault_code(&fault, count);
        (void)merge_notice(merge, DATASET_WARNING "%s", fault.reason);
    }
}

static int count_or_erase(struct merge_job *merge, struct history *history,
                          struct journal *journal) {
    if (merge->request.plan.is_dry_run != 0) {
        RETURN_IF_ERROR(history_load(history, merge->target, &merge->fault));
        return (int)history->count;
    }
    if (merge->root != NULL) {
        RETURN_IF_ERROR(journal_open(journal, merge->root, &merge->fault));
    }
    return version_prune(merge->target, VERSION_ALL, &merge->fault);
}

int merge_erase_versions(struct merge_job *merge) {
    struct history history = {0};
    struct journal journal = {0};
    int count = count_or_erase(merge, &history, &journal);

    journal_close(&journal);
    history_free(&history);
    RETURN_IF_ERROR(count < 0 ? count : QRES_OK);
    if (count == 0 && recorded_is_absent(merge->target)) {
        return fault_set(&merge->fault, QRES_E_FOUND,
                         "no such file or directory; check the path");
    }
    if (count == 0 && merge->root == NULL &&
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
               : merge_notice(merge, "erased %d previous version%s", count,
                              count == 1 ? "" : "s");
}

/* ---- listing ------------------------------------------------------------ */

static void write_clock(int64_t time_s, char out[QRES_MOMENT_TEXT_SIZE]) {
    const struct qres_moment moment = {
        .clock_ns = qres_int64((uint64_t)time_s * MERGE_SECOND_NS)};

    (void)qres_moment_write_iso(&moment, out);
}

static struct qres_change describe_change(const struct history *history,
                                          size_t first) {
    const struct kept_version *version = &history->items[first].version;
    struct qres_change change = {.time_us = version->change,
                                 .action = version->effect.action,
                                 .file_count = version->file_count,
                                 .kept_files =
                                     history_count_files(history, first)};
    int64_t first_s = INT64_MAX;
    int64_t last_s = INT64_MIN;

    for (size_t i = first; i < first + change.kept_files; i++) {
        const struct version_effect *own = &history->items[i].version.effect;

        change.removed_rows += own->removed_rows;
        change.added_rows += own->added_rows;
        change.size += history->items[i].size;
        if (own->action != QRES_CHANGE_UNKNOWN && own->first_s <= own->last_s) {
            first_s = own->first_s < first_s ? own->first_s : first_s;
            last_s = own->last_s > last_s ? own->last_s : last_s;
        }
    }
    if (first_s <= last_s) {
        write_clock(first_s, change.first);
        write_clock(last_s, change.last);
    }
    if (first != 0 && change.action != QRES_CHANGE_UNKNOWN) {
        change.expires_us = change.time_us + KEEP_US;
    }
    return change;
}

int qres_history(const char *path, struct qres_change *changes, uint64_t *count,
                 struct qres_error *error) {
    struct history history = {0};
    struct fault fault = {0};
    uint64_t found = 0;

    if (fault_code(&fault, history_load(&history, path, &fault)) == QRES_OK &&
        history.count == 0 && recorded_is_absent(path)) {
        (void)fault_set(&fault, QRES_E_FOUND,
                        "no such file or directory; check the path");
    }
    for (size_t i = 0; fault.result == QRES_OK && i < history.count;
         i += history_count_files(&history, i)) {
        if (found++ < *count) {
            changes[found - 1] = describe_change(&history, i);
        }
    }
    *count = found;
    history_free(&history);
    return files_fail(path, &fault, error);
}

const char *qres_change_name(uint64_t action) {
    static const char *const names[] = {
        "unknown", "merge", "delete", "replace", "update", "unique", "compact"};

    return names[action < sizeof names / sizeof *names ? action : 0];
}
