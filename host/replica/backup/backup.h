/*
 * backup.h: backs up and restores the state directory of a running recorder.
 *
 * Module: replica/backup. Spec: spec/backup_format.md. Errors name their file.
 */
#ifndef QRES_BACKUP_H
#define QRES_BACKUP_H

#include <stddef.h>

#include "damage_report.h"

struct backup_request {
    const char *state;
    const char *backup;
    bool accepts_problems; /* commit in spite of damage or loss */
    bool verifies;         /* the content of the earlier backup */
    size_t open_files_max; /* that a snapshot may hold */
    void (*warn)(const char *text);
    /* Lists the source's problems; it need not read the .qres files. */
    int (*check)(const char *state, struct damage_list *found,
                 struct fault *fault);
};

struct backup_report {
    int64_t time_s; /* at which the backup began */
    uint64_t file_count;
    uint64_t size;
    uint64_t copied_count;
    uint64_t copied_size;
    uint64_t problem_count; /* each was passed to `warn` */
    bool is_committed;
};

/*
 * Creates or updates a backup with every row that was durable at the call.
 * Problems of the source are not errors, but leave an earlier backup unchanged.
 * After an error or a crash, the earlier or the new backup can be restored.
 */
int backup_create(const struct backup_request *request,
                  struct backup_report *report, struct fault *fault);
/*
 * Verifies a backup and copies it to an empty or missing state directory. It
 * never writes to the backup. Damaged files are problems.
 */
int backup_restore(const struct backup_request *request,
                   struct backup_report *report, struct fault *fault);

#define BACKUP_NEVER   0
#define BACKUP_UNKNOWN (-1)
/* The start of a state directory's last completed backup, or one of those. */
int64_t backup_last_time(const char *state);

/*
 * Appends the files that differ from the list, unless `found` has them. Does
 * nothing for a directory that is not a backup.
 */
int backup_verify(const char *root, struct damage_list *found,
                  struct fault *fault);
/* For writers of a state directory: fails if it is a backup. */
int backup_forbid_change(const char *state, struct fault *fault);

/* For readers of a state directory: fails if it is a half-written backup. */
int backup_require_complete(const char *state, struct fault *fault);
/*
 * For a recorder: if the directory is a backup, makes it an ordinary state
 * directory, which no later backup overwrites. Fails if it is incomplete.
 */
int backup_promote(const char *state, struct fault *fault);

#endif
