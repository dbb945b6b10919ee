/*
 * merge_journal.c: switches several files of a directory, all or none.
 *
 * Module: file/dataset. Spec: spec/undo.md 2. The stamps of an entry show
 * whether its file has been switched, so every step can be repeated.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "directories.h"
#include "merge_private.h"
#include "lock_wait.h"
#include "merge_journal.h"

#define JOURNAL_MAGIC "qres merge journal 2\n"
#define OLD_MAGIC     "qres merge journal 1\n" /* its entries have no effect */
#define WORK_NAME     UNDO_DIRECTORY "/work"

/* The places of an entry. A rollback exchanges the last two. */
struct entry_paths {
    char file[STATE_PATH_SIZE];
    char source[STATE_PATH_SIZE];
    char backup[STATE_PATH_SIZE];
    struct kept_version version;
};

static void locate_entry(const struct journal *journal, size_t index,
                         struct entry_paths *paths) {
    const struct journal_entry *entry = &journal->entries.items[index];
    bool is_undo = journal->kind == JOURNAL_UNDO;

    paths->version = (struct kept_version){
        journal->change, journal->entries.count,
        is_undo ? entry->before : entry->after, entry->effect};
    (void)state_path(paths->file, "%s%s", journal->root, entry->name);
    (void)state_path(paths->source, "%s" WORK_NAME "/%zu", journal->root,
                     index);
    (void)state_path(paths->backup, "%s.old", paths->source);
    if (journal->kind != JOURNAL_DISCARD) {
        (void)version_path(is_undo ? paths->source : paths->backup, paths->file,
                           &paths->version);
    }
}

/* ---- switching ---------------------------------------------------------- */

static int refuse_changed(const char *path, struct fault *fault) {
    size_t size = strlen(path);

    return fault_set(fault, QRES_E_STATE,
                     "%s changed during the merge; retry when it is no longer "
                     "being written",
                     path + (size > 100 ? size - 100 : 0));
}

/* Closing another descriptor of the file might release its lock. */
static int exchange_locked(const char *path, int lock,
                           struct dataset_stamp expected, const char *from,
                           const char *to, struct fault *fault) {
    struct dataset_stamp stamp = {0};
    struct platform_status status;
    bool is_done;

    if (lock >= 0 && platform_fstat(lock, &status) == 0) {
        const struct input in = {
            .fd = lock, .can_seek = true, .size = status.size};

        RETURN_IF_ERROR(version_stamp(&in, &stamp, fault));
    }
    if (!stamps_equal(stamp, expected)) {
        return refuse_changed(path, fault);
    }
    if (platform_stat(from, &status) != 0) {
        return fault_system(fault, "cannot find a file in " UNDO_DIRECTORY);
    }
    RETURN_IF_ERROR(version_make_parents(path, fault));
    RETURN_IF_ERROR(to != NULL ? version_link(path, to, fault) : QRES_OK);
    is_done = status.size != 0
                  ? platform_rename(from, path) == 0
                  : platform_unlink(path) == 0 && platform_unlink(from) == 0;
    if (!is_done) {
        return fault_system(fault, "cannot replace a file");
    }
    RETURN_IF_ERROR(folder_keep(path, fault));
    /* A version that was restored must not return after a power cut. */
    return strstr(from, "~/") != NULL ? folder_keep(from, fault) : QRES_OK;
}

int journal_exchange(const char *path, struct dataset_stamp expected,
                     const char *from, const char *to, struct fault *fault) {
    struct row_tail tail = {.fd = -1};
    int lock = -1;
    int result = recorded_is_absent(path)
                     ? QRES_OK
                     : fold_lock(path, &tail, &lock, fault);

    if (result == QRES_OK) {
        result = exchange_locked(path, lock, expected, from, to, fault);
    }
    if (lock >= 0) {
        (void)platform_close(lock);
    }
    row_tail_close(&tail);
    return result;
}

/* A file that another program has changed must already be on that side. */
static int move_entry(const struct journal *journal, size_t index,
                      bool is_forward, bool is_trial, struct fault *fault) {
    const struct journal_entry *entry = &journal->entries.items[index];
    struct dataset_stamp start = is_forward ? entry->before : entry->after;
    struct dataset_stamp stamp;
    struct entry_paths paths;

    locate_entry(journal, index, &paths);
    RETURN_IF_ERROR(version_stamp_path(paths.file, &stamp, fault));
    if (stamps_equal(stamp, is_forward ? entry->after : entry->before)) {
        /* The sync may have failed, or not have been reached. */
        return is_trial || stamp.size == 0 ? QRES_OK
                                           : folder_keep(paths.file, fault);
    }
    if (!stamps_equal(stamp, start)) {
        return platform_exists(paths.source) == is_forward
                   ? refuse_changed(paths.file, fault)
                   : QRES_OK;
    }
    return is_trial ? QRES_OK
                    : journal_exchange(paths.file, start,
                                       is_forward ? paths.source : paths.backup,
                                       is_forward ? paths.backup : paths.source,
                                       fault);
}

/* Files are removed last, so a listing that lacks a new one has an old one. */
static int move_entries(const struct journal *journal, bool is_forward,
                        bool is_trial, struct fault *fault) {
    size_t count = journal->entries.count;

    for (size_t i = 0; i < 2 * count; i++) {
        const struct journal_entry *entry = &journal->entries.items[i % count];
        bool removes = (is_forward ? entry->after : entry->before).size == 0;

        if (removes == (i >= count)) {
            RETURN_IF_ERROR(
                move_entry(journal, i % count, is_forward, is_trial, fault));
        }
    }
    return QRES_OK;
}

/* ---- cleaning up -------------------------------------------------------- */

/* For a file that is gone: its partition was new. */
static void remove_empty_parents(char *path, size_t root_size) {
    char *slash;

    while ((slash = strrchr(path + root_size, '/')) != NULL) {
        *slash = '\0';
        (void)platform_rmdir(path);
    }
}

static void tidy_entry(const struct journal *journal, size_t index,
                       bool is_forward) {
    struct entry_paths paths;

    locate_entry(journal, index, &paths);
    if (!is_forward && journal->kind == JOURNAL_KEEP) {
        (void)platform_unlink(paths.backup);
    }
    if (is_forward) { /* a kill may leave the empty source of a removal */
        (void)platform_unlink(paths.source);
    }
    version_tidy(paths.file);
    if (!platform_exists(paths.file)) {
        remove_empty_parents(paths.file, strlen(journal->root));
    }
}

static int remove_journal(const struct journal *journal, struct fault *fault) {
    const char *path = STATE_PATH("%s" JOURNAL_NAME, journal->root);

    return platform_unlink(path) == 0 || errno == ENOENT
               ? folder_keep(path, fault)
               : fault_system(fault, "cannot remove " JOURNAL_NAME);
}

static int end_change(const struct journal *journal, bool is_forward,
                      struct fault *fault) {
    for (size_t i = 0; i < journal->entries.count; i++) {
        tidy_entry(journal, i, is_forward);
    }
    if (is_forward && journal->kind == JOURNAL_DISCARD) {
        int count = version_prune(journal->root, VERSION_ALL, fault);

        RETURN_IF_ERROR(count < 0 ? count : QRES_OK);
    }
    return remove_journal(journal, fault);
}

static void remove_work(const char *root) {
    const char *undo = STATE_PATH("%s" UNDO_DIRECTORY, root);
    const char *work = STATE_PATH("%s" WORK_NAME, root);
    struct dir_list list;
    const char *name;

    (void)dir_list_open(&list, work);
    while ((name = dir_list_next(&list)) != NULL) {
        dir_list_remove(&list, name);
    }
    dir_list_close(&list);
    (void)dir_list_open(&list, undo);
    while ((name = dir_list_next(&list)) != NULL) {
        if (strncmp(name, ".journal", strlen(".journal")) == 0) {
            dir_list_remove(&list, name); /* a temporary name of the journal */
        }
    }
    dir_list_close(&list);
    (void)platform_rmdir(work);
}

/* ---- the journal -------------------------------------------------------- */

/*
 * The lock of a directory would not reach other clients of a network share. Its
 * holder removes the file, and perhaps its directory, so a waiter starts again.
 */
static int lock_root(struct journal *journal, const char *root,
                     struct fault *fault) {
    const char *path = STATE_PATH("%s" JOURNAL_LOCK, root);
    int result;
    int fd;

    journal->lock = -1;
    journal->root = strdup(root);
    RETURN_IF_ERROR(journal->root != NULL ? QRES_OK : QRES_E_MEMORY);
    do {
        RETURN_IF_ERROR(version_make_parents(path, fault));
        result = lock_wait_open(path, PLATFORM_READ_WRITE | PLATFORM_CREATE,
                                PLATFORM_LOCK_TRY, true, &fd);
    } while (fd < 0 && errno == ENOENT);
    if (fd < 0 && errno == EACCES &&
        platform_exists(path)) { /* another user's */
        result =
            lock_wait_open(path, PLATFORM_READ, PLATFORM_LOCK_TRY, true, &fd);
    }
    if (fd < 0) {
        return fault_system(fault, "cannot create " JOURNAL_LOCK);
    }
    if (result != 0 && lock_wait_fault(fault, root) != QRES_OK) {
        (void)platform_close(fd);
        return fault->result;
    }
    journal->lock = fd;
    return QRES_OK;
}

int journal_open(struct journal *journal, const char *root,
                 struct fault *fault) {
    RETURN_IF_ERROR(lock_root(journal, root, fault));
    /* It bypasses the permissions of subdirectories, so it is private. */
    journal->has_work =
        platform_mkdir(STATE_PATH("%s" WORK_NAME, root), 0700) == 0;
    return journal->has_work
               ? QRES_OK
               : fault_system(fault, errno == EEXIST
                                         ? "a merge was interrupted; retry"
                                         : "cannot create " WORK_NAME);
}

char *journal_next_path(char out[STATE_PATH_SIZE],
                        const struct journal *journal) {
    return state_path(out, "%s" WORK_NAME "/%zu", journal->root,
                      journal->entries.count);
}

int journal_add(struct journal *journal, const char *name,
                struct journal_entry entry) {
    RETURN_IF_ERROR(ARRAY_RESERVE(&journal->entries, 1));
    entry.name = strdup(name);
    journal->entries.items[journal->entries.count++] = entry;
    return entry.name != NULL ? QRES_OK : QRES_E_MEMORY;
}

static int pack_journal(const struct journal *journal,
                        struct qres_buffer *out) {
    RETURN_IF_ERROR(qres_buffer_varint(out, (uint64_t)journal->kind));
    RETURN_IF_ERROR(qres_buffer_varint(out, journal->change));
    for (size_t i = 0; i < journal->entries.count; i++) {
        const struct journal_entry *entry = &journal->entries.items[i];
        const uint64_t numbers[] = {entry->before.size,
                                    entry->before.checksum,
                                    entry->after.size,
                                    entry->after.checksum,
                                    entry->effect.action,
                                    entry->effect.removed_rows,
                                    entry->effect.added_rows,
                                    (uint64_t)entry->effect.first_s,
                                    (uint64_t)entry->effect.last_s};

        for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++) {
            RETURN_IF_ERROR(qres_buffer_varint(out, numbers[k]));
        }
        RETURN_IF_ERROR(qres_buffer_put_sized(out, (const uint8_t *)entry->name,
                                              strlen(entry->name)));
    }
    return QRES_OK;
}

static struct journal_entry unpack_entry(struct qres_reader *in,
                                         bool has_effect) {
    struct journal_entry entry = {0};

    entry.before.size = qres_reader_varint(in);
    entry.before.checksum = (uint32_t)qres_reader_varint(in);
    entry.after.size = qres_reader_varint(in);
    entry.after.checksum = (uint32_t)qres_reader_varint(in);
    if (has_effect) {
        entry.effect.action = qres_reader_varint(in);
        entry.effect.removed_rows = qres_reader_varint(in);
        entry.effect.added_rows = qres_reader_varint(in);
        entry.effect.first_s = qres_int64(qres_reader_varint(in));
        entry.effect.last_s = qres_int64(qres_reader_varint(in));
    }
    return entry;
}

/* No name may lead out of the directory. */
static int unpack_journal(struct journal *journal, struct qres_cell payload,
                          bool has_effects) {
    struct qres_reader in;

    qres_reader_init(&in, payload.text, payload.size);
    journal->kind = (char)qres_reader_size(&in, 127);
    journal->change = qres_reader_varint(&in);
    while (in.error == QRES_OK && in.position < in.size) {
        const struct journal_entry entry = unpack_entry(&in, has_effects);
        size_t size = (size_t)qres_reader_size(&in, DATASET_PATH_SIZE);
        const uint8_t *text = qres_reader_bytes(&in, size);
        char name[STATE_PATH_SIZE];

        if (in.error != QRES_OK ||
            strstr(platform_use_slashes(state_path(name, "/%.*s", (int)size,
                                                   (const char *)text)),
                   "/../") != NULL) {
            return QRES_E_DATA;
        }
        RETURN_IF_ERROR(journal_add(journal, name + 1, entry));
    }
    return in.error == QRES_OK && (journal->kind == JOURNAL_KEEP ||
                                   journal->kind == JOURNAL_DISCARD ||
                                   journal->kind == JOURNAL_UNDO)
               ? QRES_OK
               : QRES_E_DATA;
}

static int write_journal(const struct journal *journal, struct fault *fault) {
    struct qres_buffer payload = {0};
    int result = pack_journal(journal, &payload);

    if (result == QRES_OK) {
        result = checked_file_write(
            STATE_PATH("%s" JOURNAL_NAME, journal->root), JOURNAL_MAGIC,
            qres_buffer_view(&payload), fault);
    }
    qres_buffer_free(&payload);
    return result;
}

static int read_journal(struct journal *journal, const char *path,
                        struct fault *fault) {
    struct qres_buffer payload = {0};
    int result = checked_file_read(path, JOURNAL_MAGIC, &payload, fault);
    bool is_old = result == QRES_E_DATA;

    if (is_old) {
        result = checked_file_read(path, OLD_MAGIC, &payload, fault);
    }
    if (result == QRES_OK) {
        result = unpack_journal(journal, qres_buffer_view(&payload), !is_old);
    }
    qres_buffer_free(&payload);
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result,
                           "the journal of an interrupted merge is unreadable; "
                           "remove %.90s, and repeat that merge",
                           path);
}

static bool has_journal(const struct journal *journal) {
    return platform_exists(STATE_PATH("%s" JOURNAL_NAME, journal->root));
}

int journal_commit(struct journal *journal, struct merge_job *merge) {
    struct fault *fault = &merge->fault;
    struct fault later = {0};

    RETURN_IF_ERROR(move_entries(journal, true, true, fault));
    if (fault_code(fault, write_journal(journal, fault)) == QRES_OK &&
        move_entries(journal, true, false, fault) == QRES_OK) {
        if (fault_code(&later, end_change(journal, true, &later)) != QRES_OK) {
            (void)merge_notice(merge,
                               DATASET_WARNING
                               "all files were changed, but "
                               "the next merge must clean up: %s",
                               later.reason);
        }
    } else if ((move_entries(journal, false, false, &later) != QRES_OK ||
                end_change(journal, false, &later) != QRES_OK) &&
               has_journal(journal)) {
        later = *fault;
        (void)snprintf(fault->reason, sizeof fault->reason,
                       "%.130s; the next merge will finish this change or roll "
                       "it back",
                       later.reason);
    }
    return fault->result;
}

void journal_close(struct journal *journal) {
    if (journal->has_work && !has_journal(journal)) {
        remove_work(journal->root);
    }
    if (journal->root != NULL && journal->lock >= 0) {
        (void)platform_unlink(STATE_PATH("%s" JOURNAL_LOCK, journal->root));
        (void)platform_close(journal->lock);
    }
    if (journal->root != NULL) {
        (void)platform_rmdir(STATE_PATH("%s" UNDO_DIRECTORY, journal->root));
    }
    for (size_t i = 0; i < journal->entries.count; i++) {
        free(journal->entries.items[i].name);
    }
    ARRAY_FREE(&journal->entries);
    free(journal->root);
    *journal = (struct journal){0};
}

/* ---- recovery ----------------------------------------------------------- */

/* Any further switch would lose rows that were written after the crash. */
static int abandon_change(const struct journal *journal, struct fault *fault) {
    RETURN_IF_ERROR(remove_journal(journal, fault));
    return fault_set(
        fault, QRES_E_DATA,
        "an interrupted %s in %.60s reached only some files, and "
        "files have changed since; %s",
        journal->kind == JOURNAL_UNDO ? "undo" : "merge", journal->root,
        journal->kind == JOURNAL_UNDO ? "undo the others one by one"
                                      : "repeat that merge to complete it");
}

static int resume_change(const struct journal *journal,
                         enum journal_outcome *outcome, struct fault *fault) {
    struct fault forward = {0};
    struct fault backward = {0};
    bool may_finish = move_entries(journal, true, true, &forward) == QRES_OK;

    if (may_finish && move_entries(journal, true, false, &forward) == QRES_OK) {
        *outcome =
            journal->kind == JOURNAL_UNDO ? JOURNAL_UNDONE : JOURNAL_MERGED;
        return end_change(journal, true, fault);
    }
    if (move_entries(journal, false, true, &backward) != QRES_OK) {
        *fault = may_finish ? forward : *fault;
        return may_finish ? fault->result : abandon_change(journal, fault);
    }
    RETURN_IF_ERROR(move_entries(journal, false, false, fault));
    return end_change(journal, false, fault);
}

static int recover_root(struct merge_job *merge, const char *root,
                        enum journal_outcome *outcome) {
    const char *path = STATE_PATH("%s" JOURNAL_NAME, root);
    struct fault *fault = &merge->fault;
    struct journal journal = {0};
    int result = lock_root(&journal, root, fault);
    /* A merge that was running has cleaned up. */
    bool is_interrupted = result == QRES_OK &&
                          (has_journal(&journal) ||
                           platform_exists(STATE_PATH("%s" WORK_NAME, root)));

    journal.has_work = is_interrupted;
    *outcome = is_interrupted ? JOURNAL_ROLLED_BACK : *outcome;
    if (is_interrupted && has_journal(&journal) &&
        (result = read_journal(&journal, path, fault)) == QRES_OK) {
        result = resume_change(&journal, outcome, fault);
    }
    journal_close(&journal);
    if (result == QRES_OK && is_interrupted) {
        const struct qres_file reporter = {.options = merge->request.options,
                                           .name = STATE_PATH("%s", root)};

        files_notice(&reporter,
                     *outcome == JOURNAL_ROLLED_BACK
                         ? DATASET_WARNING "removed the unfinished files of an "
                                           "interrupted merge"
                         : DATASET_WARNING "finished an interrupted merge");
    }
    return result;
}

int journal_recover(struct merge_job *merge, const char *path,
                    enum journal_outcome *outcome) {
    struct string_array roots = {0};
    struct platform_status own;
    int result = QRES_OK;

    *outcome = JOURNAL_NONE;
    if (platform_stat(path, &own) == 0 && own.kind == PLATFORM_DIRECTORY) {
        result = dataset_list_directories(path, &roots, &merge->fault);
    }
    result = result == QRES_OK ? dataset_list_ancestors(path, &roots) : result;
    for (size_t i = 0; result == QRES_OK && i < roots.count; i++) {
        if (dataset_has_leftover(roots.items[i], JOURNAL_LOCK, &own) ||
            dataset_has_leftover(roots.items[i], WORK_NAME, &own) ||
            dataset_has_leftover(roots.items[i], JOURNAL_NAME, &own)) {
            result = recover_root(merge, roots.items[i], outcome);
        }
    }
    string_array_free(&roots);
    return result;
}
