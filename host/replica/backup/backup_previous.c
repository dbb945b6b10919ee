/*
 * backup_previous.c: keeps the rows that an update would delete from a backup.
 *
 * Module: replica/backup. Spec: spec/backup_format.md 6. The kept files are
 * ordinary entries of the list, so they are committed, verified and pruned like
 * all others.
 */
#include "replica_backup_private.h"

#include <inttypes.h>

#include "input.h"
#include "row_restore.h"

#define PREVIOUS_KEEP_S (UINT64_C(30) * 86400)
#define CONTENT_PATH(digest)                                                   \
    STATE_PATH(BACKUP_PREVIOUS "/%016" PRIx64, (uint64_t)(digest))

bool backup_path_is_version(const char *path) {
    return backup_path_is(path, BACKUP_PREVIOUS "/*.list");
}

static bool has_same_file(const struct backup_list *list, const char *path,
                          const struct backup_file *file) {
    const struct backup_file *found = backup_list_find(list, path);

    return found != NULL && found->digest == file->digest;
}

void backup_previous_locate(const struct backup_list *list, const char *path,
                            const struct backup_file *file,
                            char name[STATE_PATH_SIZE]) {
    (void)state_path(
        name, "%s",
        has_same_file(list, path, file) ? path : CONTENT_PATH(file->digest));
}

/* ---- keeping files ------------------------------------------------------ */

static int copy_outdated_file(struct backup_job *job, const char *path,
                              const char *name) {
    struct backup_file file = *backup_list_find(&job->earlier, path);
    struct fault cause = {0};
    struct input input;

    path = STATE_PATH("%s/%s", job->request->backup, path);
    if (input_open(&input, path, &cause) != QRES_OK) {
        (void)fault_set(job->fault, cause.result, "%.140s: %s", path,
                        cause.reason);
    } else {
        (void)backup_target_stage(&job->target, &input, &file, job->fault);
    }
    input_close(&input);
    RETURN_IF_ERROR(job->fault->result);
    return backup_list_put(&job->next, name, &file);
}

/* A file that the backup has lost is reported when a restore needs it. */
static int keep_version_file(struct backup_job *job, const char *path,
                             const struct backup_file *file) {
    const char *name = CONTENT_PATH(file->digest);
    const struct backup_file *kept = backup_list_find(&job->earlier, name);

    if (backup_is_directory(file) || has_same_file(&job->next, path, file) ||
        backup_list_find(&job->next, name) != NULL) {
        return QRES_OK;
    }
    if (kept != NULL) {
        return backup_list_put(&job->next, name, kept);
    }
    if (has_same_file(&job->earlier, path, file) &&
        !backup_list_find(&job->earlier, path)->is_lost) {
        return copy_outdated_file(job, path, name);
    }
    return QRES_OK;
}

static int keep_version(struct backup_job *job,
                        const struct backup_list *version, const char *name,
                        const struct backup_file *entry) {
    static const struct backup_file directory = {.mode = BACKUP_MODE_DIRECTORY |
                                                         0700};

    RETURN_IF_ERROR(backup_list_put(&job->next, BACKUP_PREVIOUS, &directory));
    for (size_t i = 0; i < version->files.count; i++) {
        RETURN_IF_ERROR(keep_version_file(job, backup_list_path(version, i),
                                          &version->files.items[i]));
    }
    return backup_list_put(&job->next, name, entry);
}

/* ---- the version that this update replaces ------------------------------ */

/* Every deletion changes the tombstones of its stream; retention does not. */
static int find_deleted_measurements(const struct backup_job *job,
                                     struct name_table *deleted) {
    for (size_t i = 0; i < job->next.files.count; i++) {
        const char *path = backup_list_path(&job->next, i);
        char name[STREAM_NAME_SIZE];

        if (backup_path_is(path, "deletes/*") &&
            !has_same_file(&job->earlier, path, &job->next.files.items[i]) &&
            row_restore_measurement(path, name) &&
            name_table_add(deleted, qres_cell_of(name)) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

/* Leaves the version empty if no measurement of the backup has lost rows. */
static int select_version_files(const struct backup_job *job,
                                const struct name_table *deleted,
                                struct backup_list *version) {
    const struct row_restore all = {.range = ALL_TIME};
    bool has_stream = false;

    for (size_t i = 0; i < job->earlier.files.count; i++) {
        const char *path = backup_list_path(&job->earlier, i);
        const struct backup_file *file = &job->earlier.files.items[i];
        bool is_wanted = strchr(path, '/') != NULL || backup_is_directory(file);
        char name[STREAM_NAME_SIZE];

        if (row_restore_measurement(path, name)) {
            is_wanted =
                name_table_find(deleted, qres_cell_of(name)) != NAME_NONE;
            has_stream |= is_wanted;
        }
        if (is_wanted && row_restore_needs(&all, path)) {
            RETURN_IF_ERROR(backup_list_put(version, path, file));
        }
    }
    if (!has_stream) {
        backup_list_free(version);
    }
    return QRES_OK;
}

static int store_new_version(struct backup_job *job,
                             struct backup_list *version) {
    struct backup_file entry = {.mode = 0600, .modified_s = job->next.time_s};
    struct qres_buffer bytes = {0};
    struct input input;
    int result;

    /* A clock that is behind must not shorten the 30 days. */
    if (entry.modified_s < job->earlier.time_s) {
        entry.modified_s = job->earlier.time_s;
    }
    version->time_s = job->earlier.time_s;
    result = backup_list_format(version, &bytes);
    if (result == QRES_OK) {
        input_memory(&input, bytes.data, bytes.size);
        entry.size = bytes.size;
        result = backup_target_stage(&job->target, &input, &entry, job->fault);
    }
    qres_buffer_free(&bytes);
    RETURN_IF_ERROR(result);
    return keep_version(job, version,
                        STATE_PATH("%s.list", CONTENT_PATH(entry.digest)),
                        &entry);
}

static int add_new_version(struct backup_job *job) {
    struct name_table deleted = {0};
    struct backup_list version = {0};
    int result = find_deleted_measurements(job, &deleted);

    if (result == QRES_OK && deleted.count != 0) {
        result = select_version_files(job, &deleted, &version);
    }
    if (result == QRES_OK && version.files.count != 0) {
        result = store_new_version(job, &version);
    }
    backup_list_free(&version);
    name_table_free(&deleted);
    return result;
}

/* ---- earlier versions --------------------------------------------------- */

/* A damaged version must not prevent further backups. */
static int carry_version(struct backup_job *job, const char *name,
                         const struct backup_file *entry) {
    const char *path = STATE_PATH("%s/%s", job->request->backup, name);
    struct backup_list version = {0};
    struct fault cause = {0};
    int result = backup_list_load(&version, path, &cause);

    if (result == QRES_OK) {
        result = keep_version(job, &version, name, entry);
    } else if (result == QRES_E_DATA) {
        job->request->warn(STATE_PATH("%s: damaged in the backup, so the "
                                      "deleted rows that it lists are lost",
                                      path));
        result = QRES_OK;
    } else {
        *job->fault = cause;
    }
    backup_list_free(&version);
    return result;
}

int backup_job_keep_previous(struct backup_job *job) {
    RETURN_IF_ERROR(add_new_version(job));
    for (size_t i = 0; i < job->earlier.files.count; i++) {
        const char *name = backup_list_path(&job->earlier, i);
        const struct backup_file *entry = &job->earlier.files.items[i];

        if (backup_path_is_version(name) &&
            job->next.time_s <= entry->modified_s + PREVIOUS_KEEP_S) {
            RETURN_IF_ERROR(carry_version(job, name, entry));
        }
    }
    return QRES_OK;
}
