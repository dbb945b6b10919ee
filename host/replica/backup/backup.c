/*
 * backup.c: backs up and restores a state directory.
 *
 * Module: replica/backup. Spec: spec/backup_format.md.
 */
/* NOLINTNEXTLINE(bugprone-reserved-identifier): declares realpath() */
#define _XOPEN_SOURCE 700

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/file.h>
#include <unistd.h>

#include "base_collections.h"
#include "directories.h"
#include "expected_files.h"
#include "file_wal.h"
#include "input.h"
#include "replica_backup_private.h"
#include "row_delivery.h"
#include "segment_list.h"
#include "wall_clock.h"

static bool has_child(const char *directory, const char *name) {
    return access(STATE_PATH("%s/%s", directory, name), F_OK) == 0;
}

static bool is_stream_directory(const char *path) {
    return backup_path_is(path, "archive/*") && !backup_path_is(path, "*/*/*");
}

/* `inner` need not exist yet. */
static bool lies_within(const char *inner, const char *outer) {
    char *top = realpath(outer, NULL);
    char *path = realpath(
        has_child(inner, ".") ? inner : dirname(STATE_PATH("%s", inner)), NULL);
    bool is_within = top != NULL && path != NULL &&
                     strncmp(STATE_PATH("%s/", path), STATE_PATH("%s/", top),
                             strlen(top) + 1) == 0;

    free(top);
    free(path);
    return is_within;
}

static int require_apart(const struct backup_request *request,
                         struct fault *fault) {
    return lies_within(request->backup, request->state) ||
                   lies_within(request->state, request->backup)
               ? fault_set(fault, QRES_E_IO,
                           "%.80s: the backup and the state directory must not "
                           "be inside each other; choose another place",
                           request->backup)
               : QRES_OK;
}

static bool has_listed_content(const char *path,
                               const struct backup_file *file) {
    struct fault ignored = {0};
    struct input input;
    uint64_t digest = 0;
    bool is_intact;

    if (input_open(&input, path, &ignored) != QRES_OK) {
        return false;
    }
    is_intact = backup_digest(&input, &digest, &ignored) == QRES_OK &&
                digest == file->digest;
    input_close(&input);
    return is_intact;
}

static int commit_backup_job(struct backup_job *job) {
    struct backup_report *report = job->report;

    RETURN_IF_ERROR(backup_target_commit(&job->target, &job->next, job->fault));
    for (size_t i = 0; i < job->next.files.count; i++) {
        const struct backup_file *file = &job->next.files.items[i];

        report->file_count += !backup_is_directory(file);
        report->size += file->size;
        report->copied_count += file->staged != 0;
        report->copied_size += file->staged != 0 ? file->size : 0;
    }
    report->time_s = (int64_t)job->next.time_s;
    report->is_committed = true;
    return QRES_OK;
}

static int run_backup_job(int (*run)(struct backup_job *),
                          const struct backup_request *request,
                          struct backup_report *report, struct fault *fault) {
    struct backup_job job = {.request = request,
                             .report = report,
                             .target.lock = -1,
                             .fault = fault};
    int result;

    QRES_ASSERT(request->warn != NULL && fault->result == QRES_OK);
    *report = (struct backup_report){0};
    RETURN_IF_ERROR(require_apart(request, fault));
    result = run(&job);
    backup_target_close(&job.target);
    backup_list_free(&job.earlier);
    backup_list_free(&job.stored);
    backup_list_free(&job.next);
    backup_list_free(&job.version);
    return fault_code(fault, result);
}

/* ---- backing up --------------------------------------------------------- */

static int examine_state(struct backup_job *job) {
    const char *state = job->request->state;
    struct stat facts;

    if (access(state, R_OK | X_OK) != 0 ||
        (stat(STATE_PATH("%s/archive", state), &facts) != 0 &&
         stat(state, &facts) != 0)) {
        return backup_fail(job->fault, state, "open the state directory");
    }
    RETURN_IF_ERROR(backup_require_complete(state, job->fault));
    if (!has_child(state, "archive") && !has_child(state, "wal") &&
        !has_child(state, "swarm") && !has_child(state, "databases") &&
        !has_child(state, "run")) {
        return fault_set(
            job->fault, QRES_E_IO,
            "%.120s: not a recorder's state directory; check --state", state);
    }
    job->next.time_s = (uint64_t)wall_clock_s();
    job->next.user = facts.st_uid;
    job->next.group = facts.st_gid;
    return QRES_OK;
}

static void create_identifier(const struct backup_job *job, const char *name) {
    const char *path = STATE_PATH("%s/%s", job->request->state, name);
    const char *text =
        STATE_PATH("%016llx\n", (unsigned long long)tail_link_make());
    struct stat facts;

    if (lstat(path, &facts) != 0 && errno == ENOENT) {
        if (state_file_write(path, 0, qres_cell_of(text), &(struct fault){0}) !=
            QRES_OK) {
            (void)unlink(path); /* a power cut would make it look lost */
            return;
        }
        (void)!lchown(path, (uid_t)job->next.user, (gid_t)job->next.group);
    }
}

/* A source that is read-only or full is backed up without identifiers. */
static void identify_source(const struct backup_job *job) {
    const char *state = job->request->state;
    const char *manifests = STATE_PATH("%s/manifest", state);
    struct stat facts;

    if (backup_has(state, "")) {
        return;
    }
    if (!has_child(state, SOURCE_ID_FILE)) {
        backup_record_time(state, backup_last_time(state));
        create_identifier(job, SOURCE_ID_FILE);
    }
    /* The recorder must be able to write there. */
    if ((geteuid() == 0 || geteuid() == job->next.user) &&
        mkdir(manifests, 0777) == 0) {
        (void)!lchown(manifests, (uid_t)job->next.user, (gid_t)job->next.group);
    }
    if (lstat(manifests, &facts) == 0 && S_ISDIR(facts.st_mode) &&
        !has_child(state, MANIFEST_ID_FILE) && folder_sync(manifests) == 0) {
        create_identifier(job, MANIFEST_ID_FILE);
    }
}

static int require_own_target(const char *root, struct fault *fault) {
    if (access(root, R_OK | W_OK | X_OK) != 0 && errno != ENOENT) {
        return backup_fail(fault, root, "use as a directory");
    }
    if (backup_is_vacant(root) ||
        ((backup_has(root, "list") || backup_has(root, "pending")) &&
         !has_child(root, "run"))) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_IO,
                     "%.100s: not empty, and not a backup or already used by a "
                     "recorder; choose a new directory",
                     root);
}

static int read_earlier_backup(struct backup_job *job) {
    const struct backup_request *request = job->request;
    const struct backup_file *identifier;

    RETURN_IF_ERROR(
        backup_list_read(&job->earlier, request->backup, "list", job->fault));
    identifier = backup_list_find(&job->earlier, SOURCE_ID_FILE);
    if (identifier != NULL &&
        !has_listed_content(STATE_PATH("%s/" SOURCE_ID_FILE, request->state),
                            identifier)) {
        return fault_set(job->fault, QRES_E_IO,
                         "%.100s: a backup of another state directory; restore "
                         "it, or choose a new directory",
                         request->backup);
    }
    for (size_t i = 0; i < job->earlier.files.count; i++) {
        struct backup_file *file = &job->earlier.files.items[i];
        const char *path = STATE_PATH("%s/%s", request->backup,
                                      backup_list_path(&job->earlier, i));
        struct stat facts;

        /* FAT stores times in units of two seconds. */
        file->is_lost = !backup_is_directory(file) &&
                        (lstat(path, &facts) != 0 || !S_ISREG(facts.st_mode) ||
                         (uint64_t)facts.st_size != file->size ||
                         ((request->verifies || (uint64_t)facts.st_mtime / 2 !=
                                                    file->modified_s / 2) &&
                          !has_listed_content(path, file)));
        if (file->is_lost) {
            request->warn(STATE_PATH("%s: missing or damaged in the backup, so "
                                     "it is not reused; check that disk",
                                     path));
        }
    }
    return QRES_OK;
}

/* Deletes and retention keep a stream's directory and its last sequence. */
static int compare_stream_with_backup(struct backup_job *job,
                                      const char *stream) {
    struct segment_list now = {0};
    struct segment_list then = {0};

    if (!has_child(job->request->state, STATE_PATH("archive/%s", stream))) {
        backup_job_problem(job,
                           STATE_PATH("archive/%s: the stream has disappeared "
                                      "from the state directory",
                                      stream));
    } else if (segment_list_read(&now, job->request->state, stream,
                                 job->fault) == QRES_OK &&
               segment_list_read(&then, job->request->backup, stream,
                                 job->fault) == QRES_OK &&
               now.end_sequence < then.end_sequence) {
        backup_job_problem(job, STATE_PATH("archive/%s: the backup has newer "
                                           "rows than the state directory",
                                           stream));
    } else {
        backup_compare_history(job, stream);
    }
    segment_list_free(&now);
    segment_list_free(&then);
    return job->fault->result;
}

/* Without its manifests, a source cannot tell a loss from a removal. */
static void compare_manifests_with_backup(struct backup_job *job) {
    const struct backup_file *identifier =
        backup_list_find(&job->earlier, MANIFEST_ID_FILE);
    const char *example = NULL;
    size_t count = 0;

    if (identifier == NULL ||
        has_listed_content(
            STATE_PATH("%s/" MANIFEST_ID_FILE, job->request->state),
            identifier)) {
        return;
    }
    for (size_t i = 0; i < job->earlier.files.count; i++) {
        const char *path = backup_list_path(&job->earlier, i);
        const struct backup_file *now = backup_list_find(&job->next, path);

        if ((expected_kind_of(path) != EXPECTED_NONE ||
             backup_path_is(path, "archive/*.qres")) &&
            (now == NULL ||
             now->digest != job->earlier.files.items[i].digest)) {
            example = example == NULL || now == NULL ? path : example;
            count++;
        }
    }
    /* It is not listed as reported, because it can only recur as a new loss. */
    if (example != NULL) {
        job->report->problem_count++;
        job->request->warn(STATE_PATH(
            "manifest: lost since the last backup, so `qres check` cannot find "
            "other losses; %zu file(s) of the backup are gone or changed in "
            "the state directory, such as %s",
            count, example));
    }
}

/* No release removes this directory, so its loss needs no witness. */
static void compare_rollup_with_backup(struct backup_job *job,
                                       const char *path) {
    if (!has_child(job->request->state, dirname(STATE_PATH("%s", path)))) {
        backup_job_problem(
            job, STATE_PATH("%s: missing in the state directory", path));
    }
}

static int report_checked_problems(struct backup_job *job) {
    struct damage_list found = {0};
    int result = job->request->check(job->request->state, &found, job->fault);

    for (size_t i = 0; i < found.count; i++) {
        const struct damage_report *report = &found.items[i];

        backup_job_problem(
            job, report->kind == DAMAGE_LOST
                     ? STATE_PATH("%s: %s", report->file, report->reason)
                     : STATE_PATH("%s: %s in the state directory", report->file,
                                  damage_kind_names[report->kind]));
    }
    ARRAY_FREE(&found);
    return result;
}

static int find_source_problems(struct backup_job *job, bool has_earlier) {
    for (size_t i = 0; i < job->next.files.count; i++) {
        const struct backup_file *file = &job->next.files.items[i];
        const char *path = backup_list_path(&job->next, i);

        if (file->is_damaged) {
            backup_job_problem(
                job, STATE_PATH("%s: damaged in the state directory", path));
        }
        if (has_earlier && file->staged != 0 &&
            backup_path_is(path, "uplinks/*/damaged-*")) {
            backup_job_problem(
                job,
                STATE_PATH("%s: damage was found since the last backup", path));
        }
    }
    for (size_t i = 0; i < job->earlier.files.count; i++) {
        const char *path = backup_list_path(&job->earlier, i);

        if (is_stream_directory(path)) {
            RETURN_IF_ERROR(
                compare_stream_with_backup(job, path + strlen("archive/")));
        } else if (expected_kind_of(path) == EXPECTED_ROLLUP) {
            compare_rollup_with_backup(job, path);
        }
    }
    compare_manifests_with_backup(job);
    return QRES_OK;
}

static int create_backup(struct backup_job *job) {
    const char *root = job->request->backup;
    bool has_earlier;

    RETURN_IF_ERROR(examine_state(job));
    RETURN_IF_ERROR(require_own_target(root, job->fault));
    RETURN_IF_ERROR(backup_target_open(&job->target, root, job->fault));
    RETURN_IF_ERROR(require_own_target(root, job->fault)); /* under the lock */
    job->target.unsynced_max = job->request->open_files_max / 4;
    has_earlier = backup_has(root, "list");
    RETURN_IF_ERROR(has_earlier ? read_earlier_backup(job) : QRES_OK);
    identify_source(job);
    RETURN_IF_ERROR(backup_job_snapshot(job));
    RETURN_IF_ERROR(report_checked_problems(job));
    RETURN_IF_ERROR(find_source_problems(job, has_earlier));
    if (has_earlier && job->report->problem_count != 0 &&
        !job->request->accepts_problems) {
        return QRES_OK;
    }
    if (!job->request->discards_previous) {
        RETURN_IF_ERROR(backup_job_keep_previous(job));
    }
    return commit_backup_job(job);
}

int backup_create(const struct backup_request *request,
                  struct backup_report *report, struct fault *fault) {
    struct fault unsynced = {0};

    /* A failing disk must not prevent the backup of what it has. */
    (void)row_delivery_sync(request->state, &unsynced);
    RETURN_IF_ERROR(run_backup_job(create_backup, request, report, fault));
    if (report->is_committed && unsynced.result != QRES_OK) {
        request->warn(unsynced.reason);
        return fault_set(fault, QRES_E_IO,
                         "%.70s: written without the acknowledged rows that "
                         "are still waiting for the recorder's disk; back up "
                         "again once it works",
                         request->backup);
    }
    if (report->is_committed) {
        backup_record_time(request->state, report->time_s);
    }
    return QRES_OK;
}

/* ---- restoring ---------------------------------------------------------- */

static bool is_restored_path(const struct backup_request *request,
                             const char *name) {
    return !backup_path_is(name, BACKUP_PREVIOUS) &&
           !backup_path_is(name, BACKUP_PREVIOUS "/*") &&
           (request->selects == NULL ||
            request->selects(request->context, name));
}

/* After an interrupted commit, the content may still be staged. */
static void find_listed_content(const struct backup_job *job, const char *name,
                                char path[STATE_PATH_SIZE]) {
    const struct backup_file *file = backup_list_find(&job->earlier, name);
    const char *root = job->request->backup;

    (void)state_path(path, "%s/%s", root, name);
    if (file != NULL && file->staged != 0 &&
        access(BACKUP_STAGED_PATH(root, file->staged), F_OK) == 0) {
        (void)state_path(path, "%s", BACKUP_STAGED_PATH(root, file->staged));
    }
}

static int restore_listed_file(struct backup_job *job, const char *name,
                               const struct backup_file *listed) {
    char holder[STATE_PATH_SIZE];
    char path[STATE_PATH_SIZE];
    struct backup_file file = *listed;
    struct fault cause = {0};
    struct input input;
    int result;

    if (!is_restored_path(job->request, name)) {
        return QRES_OK;
    }
    if (backup_is_directory(listed)) {
        return backup_list_put(&job->next, name, listed);
    }
    backup_previous_locate(&job->earlier, name, listed, holder);
    find_listed_content(job, holder, path);
    if (input_open(&input, path, &cause) != QRES_OK) {
        input_close(&input);
        backup_job_problem(job, STATE_PATH("%s: %s", path, cause.reason));
        return QRES_OK;
    }
    result = backup_target_stage(&job->target, &input, &file, job->fault);
    /* A bad sector of the backup must not cost the other files. */
    if (result != QRES_OK &&
        backup_digest(&input, &file.digest, &cause) != QRES_OK &&
        strcmp(cause.reason, job->fault->reason) == 0) {
        *job->fault = (struct fault){0};
        backup_job_problem(job, cause.reason);
    }
    input_close(&input);
    if (result != QRES_OK) {
        return job->fault->result;
    }
    if (file.digest != listed->digest) {
        backup_job_problem(job, STATE_PATH("%s: damaged in the backup", path));
    }
    return backup_list_put(&job->next, name, &file);
}

/* The new manifests do not list them, so no check would miss them. */
static int record_unrestored_files(const struct backup_job *job) {
    static const char *const created[] = {"damage", DAMAGE_REPORTS_FILE,
                                          (DAMAGE_REPORTS_FILE ".lock")};
    const char *state = job->request->state;
    struct damage_list lost = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < job->earlier.files.count && result == QRES_OK; i++) {
        const char *name = backup_list_path(&job->earlier, i);

        if (is_restored_path(job->request, name) &&
            backup_list_find(&job->next, name) == NULL) {
            result = ARRAY_PUSH(
                &lost, damage_report_make(
                           DAMAGE_LOST, name,
                           "it was missing or unreadable in the backup"));
        }
    }
    if (result == QRES_OK && lost.count != 0) {
        result = damage_list_update(state, &lost, &(struct damage_list){0},
                                    job->fault);
        for (size_t i = 0; i < sizeof created / sizeof *created; i++) {
            backup_target_give(&job->target,
                               STATE_PATH("%s/%s", state, created[i]));
        }
    }
    ARRAY_FREE(&lost);
    return result;
}

static void give_with_parents(const struct backup_job *job, char *path) {
    while (strlen(path) > strlen(job->request->state)) {
        backup_target_give(&job->target, path);
        *strrchr(path, '/') = '\0';
    }
}

static void expect_restored_stream(const struct backup_job *job,
                                   const char *stream) {
    const char *state = job->request->state;

    state_track_stream(state, stream);
    /* The lock may belong to root, and no recorder can run here yet. */
    (void)unlink(STATE_PATH("%s/archive/%s/series/write.lock", state, stream));
    give_with_parents(job, STATE_PATH(MANIFEST_OF_SERIES, state, stream));
    give_with_parents(job, STATE_PATH(MANIFEST_OF_DAYS, state, stream));
}

/* Otherwise the next backup could copy the loss of a restored file. */
static void expect_restored_files(const struct backup_job *job) {
    const char *state = job->request->state;

    for (size_t i = 0; i < job->next.files.count; i++) {
        const char *name = backup_list_path(&job->next, i);
        const char *path = STATE_PATH("%s/%s", state, name);
        enum expected_kind kind = expected_kind_of(name);

        expected_add(kind, path);
        if (expected_is_missed(kind, path)) { /* a tail without rows */
            (void)expected_remove(kind, path);
        }
        if (kind != EXPECTED_NONE) {
            give_with_parents(job, STATE_PATH(WITNESS_PATH, state, name));
        } else if (is_stream_directory(name)) {
            expect_restored_stream(job, name + strlen("archive/"));
        }
    }
}

static int require_vacant_state(const char *state, struct fault *fault) {
    return backup_is_vacant(state)
               ? QRES_OK
               : fault_set(fault, QRES_E_IO,
                           "%.100s: not an empty directory; stop its recorder "
                           "and move it aside, or choose another --state",
                           state);
}

/* Counts the previous versions, and reads the requested one. */
static int read_requested_version(struct backup_job *job) {
    for (size_t i = 0; i < job->earlier.files.count; i++) {
        const char *name = backup_list_path(&job->earlier, i);
        char path[STATE_PATH_SIZE];

        if (backup_path_is_version(name) &&
            ++job->report->previous_count == job->request->version) {
            find_listed_content(job, name, path);
            RETURN_IF_ERROR(backup_list_load(&job->version, path, job->fault));
        }
    }
    return QRES_OK;
}

static int restore_backup(struct backup_job *job) {
    const struct backup_request *request = job->request;
    struct backup_list *list = &job->earlier;
    const struct backup_list *files =
        request->version == 0 ? list : &job->version;

    RETURN_IF_ERROR(backup_require_list(request->backup, job->fault));
    RETURN_IF_ERROR(backup_list_read(
        list, request->backup,
        backup_has(request->backup, "pending") ? "pending" : "list",
        job->fault));
    RETURN_IF_ERROR(read_requested_version(job));
    RETURN_IF_ERROR(require_vacant_state(request->state, job->fault));
    if (!has_child(request->state, ".")) {
        if (state_folder_create(request->state, &(struct fault){0}) !=
            QRES_OK) {
            return backup_fail(job->fault, request->state, "create");
        }
        (void)!lchown(request->state, (uid_t)list->user, (gid_t)list->group);
    }
    RETURN_IF_ERROR(
        backup_target_open(&job->target, request->state, job->fault));
    RETURN_IF_ERROR(require_vacant_state(request->state, job->fault));
    job->target.unsynced_max = request->open_files_max;
    job->next.time_s = list->time_s;
    for (size_t i = 0; i < files->files.count; i++) {
        RETURN_IF_ERROR(restore_listed_file(job, backup_list_path(files, i),
                                            &files->files.items[i]));
    }
    if (job->report->problem_count != 0 && !request->accepts_problems) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(commit_backup_job(job));
    expect_restored_files(job);
    return request->selects == NULL ? record_unrestored_files(job) : QRES_OK;
}

int backup_restore(const struct backup_request *request,
                   struct backup_report *report, struct fault *fault) {
    int lock;
    int result;

    if (access(BACKUP_META_PATH(request->backup, "."), F_OK) != 0) {
        return errno != ENOENT
                   ? backup_fail(fault, request->backup, "open")
                   : fault_set(
                         fault, QRES_E_IO,
                         "%.120s: not a directory that `qres backup` wrote",
                         request->backup);
    }
    lock =
        open(BACKUP_META_PATH(request->backup, "lock"), O_RDONLY | O_CLOEXEC);
    result =
        lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK
            ? fault_set(fault, QRES_E_IO,
                        "%.120s: in use by a backup; try again later",
                        request->backup)
            : run_backup_job(restore_backup, request, report, fault);
    if (lock >= 0) {
        (void)close(lock);
    }
    return result == QRES_OK && report->is_committed
               ? backup_promote(request->state, fault)
               : result;
}

/* ---- checking ----------------------------------------------------------- */

int backup_verify(const char *root, struct damage_list *found,
                  struct fault *fault) {
    struct backup_list list = {0};
    int result = backup_has(root, "")
                     ? backup_list_read(&list, root, "list", fault)
                     : QRES_OK;

    for (size_t i = 0; i < list.files.count && result == QRES_OK; i++) {
        const struct backup_file *file = &list.files.items[i];
        const char *name = backup_list_path(&list, i);

        if (backup_is_directory(file) ||
            damage_list_has(found, DAMAGE_UNREADABLE, name) ||
            damage_list_has(found, DAMAGE_MISSING, name) ||
            has_listed_content(STATE_PATH("%s/%s", root, name), file)) {
            continue;
        }
        result = ARRAY_PUSH(
            found, has_child(root, name)
                       ? damage_report_make(DAMAGE_UNREADABLE, name,
                                            "it has changed since the backup")
                       : damage_report_of_missing(name));
    }
    backup_list_free(&list);
    return fault_code(fault, result);
}

int backup_forbid_change(const char *state, struct fault *fault) {
    return backup_has(state, "")
               ? fault_set(
                     fault, QRES_E_IO,
                     "a backup cannot be changed; use `qres restore` first")
               : QRES_OK;
}
