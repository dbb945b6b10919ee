/*
 * backup_job.c: decides which files to copy, and verifies them.
 *
 * Module: replica/backup.
 */
#include "replica_backup_private.h"

#include <fnmatch.h>
#include <unistd.h>

#include "file_reader.h"
#include "input.h"
#include "rollup_list.h"

bool backup_path_is(const char *path, const char *pattern) {
    return fnmatch(pattern, path, 0) == 0;
}

bool backup_path_is_day(const char *path) {
    return fnmatch("archive/*/*.qres", path, FNM_PATHNAME) == 0;
}

void backup_job_problem(struct backup_job *job, const char *text) {
    const struct qres_cell name = qres_cell_of(text);

    if (name_table_find(&job->next.problems, name) == NAME_NONE &&
        name_table_find(&job->earlier.problems, name) == NAME_NONE) {
        job->report->problem_count++;
        job->request->warn(text);
    }
    /* Without memory, the next run only reports it again. */
    (void)name_table_add(&job->next.problems, name);
}

static const struct backup_file *find_latest_copy(const struct backup_job *job,
                                                  const char *path) {
    const struct backup_file *file = backup_list_find(&job->stored, path);

    file = file != NULL ? file : backup_list_find(&job->earlier, path);
    return file == NULL || file->is_lost || backup_is_directory(file) ? NULL
                                                                      : file;
}

const struct backup_file *backup_job_find(const struct backup_job *job,
                                          const char *path, uint64_t stamp) {
    const struct backup_file *file = find_latest_copy(job, path);

    return file != NULL && stamp != 0 && file->stamp == stamp ? file : NULL;
}

/* Checksums suffice: decoding would cost many times more than the copy. */
static bool is_source_damaged(const struct backup_job *job, const char *path,
                              const struct input *input) {
    const struct backup_file *earlier = backup_list_find(&job->earlier, path);
    uint64_t index_offset;

    if (backup_path_is(path, "rollups/*.rollup")) {
        return !backup_path_is(path, "*_0.rollup") &&
               !stored_content_is_intact(input);
    }
    /* A day file lacks its end during an append, and after a crash in one. */
    if (backup_path_is_day(path) &&
        !chunk_find_end(input, &index_offset, &(struct fault){0})) {
        return earlier != NULL && input->size <= earlier->size;
    }
    return backup_path_is(path, "archive/*.qres") &&
           !stored_content_is_intact(input);
}

int backup_job_store(struct backup_job *job, const char *path,
                     const struct input *input, struct backup_file *file) {
    const struct backup_file *copy = find_latest_copy(job, path);

    file->size = input->size;
    if (copy != NULL && copy->size == file->size) {
        RETURN_IF_ERROR(backup_digest(input, &file->digest, job->fault));
    }
    if (copy != NULL && copy->size == file->size &&
        copy->digest == file->digest) {
        file->staged = copy->staged;
        file->is_damaged = copy->is_damaged;
    } else {
        if (copy != NULL && copy->staged != 0) {
            (void)unlink(BACKUP_STAGED_PATH(job->target.root, copy->staged));
        }
        RETURN_IF_ERROR(
            backup_target_stage(&job->target, input, file, job->fault));
        file->is_damaged = is_source_damaged(job, path, input);
    }
    return fault_code(job->fault, backup_list_put(&job->stored, path, file));
}
