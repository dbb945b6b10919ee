/*
 * replica_backup.h: backs up, restores, checks and repairs recorded data.
 *
 * Module: replica/backup.
 */
#ifndef QRES_HOST_REPLICA_BACKUP_H
#define QRES_HOST_REPLICA_BACKUP_H

#include <stddef.h>

#include "damage_report.h"
#include "fault.h"

/* ==== Backup (backup.c) =================================================== */

/*
 * Backs up and restores the state directory of a running recorder. Spec:
 * spec/backup_format.md. Errors name their file.
 */

struct backup_request {
    const char *state;
    const char *backup;
    bool accepts_problems;  /* commit in spite of damage or loss */
    bool verifies;          /* the content of the earlier backup */
    bool discards_previous; /* instead of keeping deleted rows */
    size_t open_files_max;  /* that a snapshot may hold */
    void (*warn)(const char *text);
    /* Lists the source's problems; it need not read the .qres files. */
    int (*check)(const char *state, struct damage_list *found,
                 struct fault *fault);
    /* For a restore: the files and directories to copy; NULL: all. */
    bool (*selects)(const void *context, const char *path);
    const void *context;
    unsigned version; /* 0: the current state; 1: the newest previous one */
};

struct backup_report {
    int64_t time_s; /* at which the backup began */
    uint64_t file_count;
    uint64_t size;
    uint64_t copied_count;
    uint64_t copied_size;
    uint64_t problem_count;  /* each was passed to `warn` */
    unsigned previous_count; /* of a restore: the backup's other versions */
    bool is_committed;
};

/*
 * Creates or updates a backup with every row that was durable at the call.
 * Problems of the source are not errors, but leave an earlier backup unchanged.
 * After an error or a crash, the earlier or the new backup can be restored.
 * If a recorder cannot sync acknowledged rows, it commits and then fails.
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

/* For writers of a state directory: fails if it is a backup. */
int backup_forbid_change(const char *state, struct fault *fault);

/* For readers of a state directory: fails if it is a half-written backup. */
int backup_require_complete(const char *state, struct fault *fault);
/*
 * For a recorder: if the directory is a backup, makes it an ordinary state
 * directory, which no later backup overwrites. Fails if it is incomplete.
 */
int backup_promote(const char *state, struct fault *fault);

/* ==== State access (state_access.c) ======================================= */

/*
 * Closes a state directory or a backup to all but its owner and group. If it
 * also serves other purposes or cannot be changed, only the entries of QRES are
 * closed, and the result is false: new entries then depend on the umask.
 */
bool state_close_to_others(const char *state);

/* ==== State check (state_check.c) ========================================= */

/*
 * Finds and repairs damaged and missing files of a recorder. Spec:
 * spec/damage.md. It works beside running recorders.
 */

/* Zeroed except for `state`, it verifies everything and writes nothing. */
struct state_check {
    const char *state;
    /*
     * For maintenance: verifies a share of the files, and records the result.
     */
    bool is_audit;
    bool skips_tables; /* for a backup, which verifies those that it copies */
    bool repairs;
    bool accepts_loss;

    uint64_t stream_count;
    uint64_t file_count; /* that were verified, and their bytes */
    uint64_t size;
    struct damage_list problems; /* that remain */
    struct damage_list repaired; /* each reason describes the repair */
    struct damage_list accepted;
    struct fault fault; /* the first step that failed; the others still run */

    struct damage_list known; /* private: the reports at the start */
};

/* Returns the result of `fault`. Problems are not errors. */
int state_check_run(struct state_check *check);
void state_check_free(struct state_check *check);

/*
 * For a starting recorder: notes which files exist, unless a recorder has done
 * so. Maintenance makes up for any failure.
 */
void state_track_files(const char *state);

#endif
