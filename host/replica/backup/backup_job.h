/*
 * backup_job.h: one run of a backup.
 *
 * Module: replica/backup. Internal to the module.
 */
#ifndef QRES_BACKUP_JOB_H
#define QRES_BACKUP_JOB_H

#include "backup_target.h"

struct backup_job {
    const struct backup_request *request;
    struct backup_report *report;
    struct backup_target target;
    struct backup_list earlier; /* what the target has in place */
    struct backup_list stored;  /* the last version that this run has read */
    struct backup_list next;
    struct fault *fault;
};

/* Whether a path matches a shell pattern, in which `*` also matches a slash. */
bool backup_path_is(const char *path, const char *pattern);
/* Whether it is a day file; not a tail or a segment. */
bool backup_path_is_day(const char *path);

/* Reports a problem of the source, unless the earlier backup has done so. */
void backup_job_problem(struct backup_job *job, const char *text);
/* The target's copy of the source file with that stamp, or NULL. */
const struct backup_file *backup_job_find(const struct backup_job *job,
                                          const char *path, uint64_t stamp);
/* Stages the content unless the target has it, and completes `file`. */
int backup_job_store(struct backup_job *job, const char *path,
                     const struct input *input, struct backup_file *file);
/* Fills `job->next` with a consistent snapshot, and stores its files. */
int backup_job_snapshot(struct backup_job *job);

#endif
