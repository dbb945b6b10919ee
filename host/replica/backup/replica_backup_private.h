/*
 * replica_backup_private.h: declarations that only this module uses.
 *
 * Module: replica/backup. Other modules include replica_backup.h.
 */
#ifndef QRES_HOST_REPLICA_BACKUP_PRIVATE_H
#define QRES_HOST_REPLICA_BACKUP_PRIVATE_H

#include <sys/stat.h>

#include "replica_backup.h"
#include "state_file.h"

struct input;

/* ==== Backup (backup.c) =================================================== */

#define MANIFEST_ID_FILE "manifest/id"

/*
 * Appends the files that differ from the list, unless `found` has them. Does
 * nothing for a directory that is not a backup.
 */
int backup_verify(const char *root, struct damage_list *found,
                  struct fault *fault);

/* ==== Backup list (backup_list.c) ========================================= */

/*
 * The list of a backup's files. Spec: spec/backup_format.md 2. Internal to the
 * module.
 */

/* Part of the format. */
#define BACKUP_META           "qres-backup"
#define BACKUP_PREVIOUS       "qres-previous"
#define BACKUP_MODE_DIRECTORY 0x4000u

struct backup_file {
    uint64_t mode;
    uint64_t size;
    uint64_t modified_s;
    uint64_t stamp;
    uint64_t digest;
    uint64_t staged;
    bool is_damaged; /* in the source; not stored */
    bool is_lost;    /* in the backup; not stored */
};

/* Zeroed is empty. */
struct backup_list {
    uint64_t time_s;
    uint64_t user;
    uint64_t group;
    struct name_table paths;
    ARRAY(struct backup_file) files; /* numbered like the paths */
    struct name_table problems;
};

static inline bool backup_is_directory(const struct backup_file *file) {
    return (file->mode & BACKUP_MODE_DIRECTORY) != 0;
}

static inline const char *backup_list_path(const struct backup_list *list,
                                           size_t index) {
    return (const char *)name_table_at(&list->paths, (uint32_t)index).text;
}

/* NULL if the path is not listed. */
struct backup_file *backup_list_find(const struct backup_list *list,
                                     const char *path);
/* Adds or replaces an entry. Returns 0 or QRES_E_MEMORY. */
int backup_list_put(struct backup_list *list, const char *path,
                    const struct backup_file *file);
/* Returns 0, QRES_E_DATA, QRES_E_VERSION or QRES_E_MEMORY. */
int backup_list_parse(struct backup_list *list, struct qres_cell bytes);
/* Fills an empty buffer. Returns 0 or QRES_E_MEMORY. */
int backup_list_format(const struct backup_list *list, struct qres_buffer *out);
/* Free the list in any case. */
int backup_list_load(struct backup_list *list, const char *path,
                     struct fault *fault);
/* The same for "list" or "pending" of a backup. */
int backup_list_read(struct backup_list *list, const char *root,
                     const char *name, struct fault *fault);
void backup_list_free(struct backup_list *list);

/* ==== Backup target (backup_target.c) ===================================== */

/*
 * Replaces the content of a directory atomically. Spec: spec/backup_format.md
 * 4. Internal to the module.
 */

#define BACKUP_META_PATH(root, name)                                           \
    STATE_PATH("%s/" BACKUP_META "/%s", root, name)
#define BACKUP_STAGED_PATH(root, number)                                       \
    STATE_PATH("%s/" BACKUP_META "/new/%llu", root,                            \
               (unsigned long long)(number))

#define BACKUP_UNSYNCED_MAX 256

struct backup_target {
    const char *root;
    struct stat facts; /* of the root, whose owner gets all files */
    int lock;          /* negative if not held */
    uint64_t staged_count;
    /* Files that are synced together share a commit of the disk's journal. */
    int unsynced[BACKUP_UNSYNCED_MAX];
    size_t unsynced_count;
    size_t unsynced_max; /* descriptors that the caller can spare */
};

/* Records the failure in errno. */
int backup_fail(struct fault *fault, const char *path, const char *action);
/* Whether the backup has that file of its own; "" asks if it is a backup. */
bool backup_has(const char *root, const char *name);
/* Whether a directory is missing, or has nothing but an uncommitted backup. */
bool backup_is_vacant(const char *root);
/* Fails unless a backup has been committed. */
int backup_require_list(const char *root, struct fault *fault);
/* Hashes the first `input->size` bytes. */
int backup_digest(const struct input *input, uint64_t *digest,
                  struct fault *fault);

/* Creates and locks it, and completes a commit. Close it in any case. */
int backup_target_open(struct backup_target *target, const char *root,
                       struct fault *fault);
/* Copies the first `input->size` bytes, and sets `digest` and `staged`. */
int backup_target_stage(struct backup_target *target, const struct input *input,
                        struct backup_file *file, struct fault *fault);
int backup_target_commit(struct backup_target *target,
                         const struct backup_list *list, struct fault *fault);
/* Discards staged files that were not committed. */
void backup_target_close(struct backup_target *target);
/* Gives a file to the target's owner, if the user and file system can. */
void backup_target_give(const struct backup_target *target, const char *path);

/* ==== Backup job (backup_job.c) =========================================== */

/* One run of a backup. Internal to the module. */

struct backup_job {
    const struct backup_request *request;
    struct backup_report *report;
    struct backup_target target;
    struct backup_list earlier; /* what the target has in place */
    struct backup_list stored;  /* the last version that this run has read */
    struct backup_list next;
    struct backup_list version; /* the previous one that is being restored */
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

/* ==== Previous versions (backup_previous.c) =============================== */

/* Whether it is the list of a previous version. The newest is listed first. */
bool backup_path_is_version(const char *path);
/* Names the entry of `list` that has the content of a version's file. */
void backup_previous_locate(const struct backup_list *list, const char *path,
                            const struct backup_file *file,
                            char name[STATE_PATH_SIZE]);
/* Adds the versions of the last 30 days to a complete `job->next`. */
int backup_job_keep_previous(struct backup_job *job);

/* ==== Backup history (backup_history.c) =================================== */

#define SOURCE_ID_FILE "backup-id"

/* A failure only leaves an older or unknown time, so it is not an error. */
void backup_record_time(const char *state, int64_t time_s);
/* Reports rows of the earlier backup that a restore or roll-back has undone. */
void backup_compare_history(struct backup_job *job, const char *stream);

/* ==== State check (state_check.c) ========================================= */

/* Lists a stream's segments and day files in its manifests, if possible. */
void state_track_stream(const char *state, const char *stream);

/* ==== State table (state_table.c) ========================================= */

enum state_sync { SYNC_ALWAYS, SYNC_NAME /* only that matters */, SYNC_NEVER };

/* The steps of spec/backup_format.md 3. */
enum copy_phase {
    COPY_NEVER,
    COPY_FIRST,
    COPY_SOURCES, /* in directories with an entry per stream */
    COPY_RECORDS,
    COPY_ROWS, /* the same */
    COPY_LAST
};

struct state_entry {
    /*
     * A shell pattern. A final slash includes all below it, and two initial
     * stars stand for any directory.
     */
    const char *path;
    enum state_sync sync;
    enum copy_phase phase;
    const struct file_kind *kind; /* NULL: it is not verified */
    const char *contents;         /* for the manual */
    const char *shape;   /* a regular expression, up to the first zero byte */
    const char *removal; /* its consequence; NULL: no repair by removal */
    bool is_loss;        /* the operator has to accept that */
    bool may_be_blank;   /* a crash can leave it empty, or zeros at its start */
    bool is_lock;        /* matches only empty files: a stream may be "lock" */
};

/* The last entry has no path, and stands for the files of other programs. */
extern const struct state_entry state_table[];

/* The first entry that matches a path below the state directory. */
const struct state_entry *state_entry_find(const char *path, bool is_empty);

/* Visits the top directories of a phase. Start with only `phase` set. */
struct state_area {
    enum copy_phase phase;
    size_t next;
    char name[32];
};

bool state_area_next(struct state_area *area);

/* ==== File kinds ========================================================== */

/*
 * Verifies and repairs each kind of file in a state directory. Internal to the
 * module. Spec: spec/damage.md 6.
 */

struct examined_file {
    const char *state;
    const char *stream; /* or NULL */
    const char *path;   /* begins with `state` and a slash */
    char outcome[200];  /* of its repair */
};

struct file_kind {
    /* Returns 0, QRES_E_FOUND if the file is gone, or its damage. */
    int (*verify)(const struct examined_file *file, struct fault *damage);
    int (*repair)(struct examined_file *file, struct fault *fault);
    bool is_table;  /* a .qres file */
    bool is_listed; /* by its stream or the logs, instead of by its pattern */
    /* For verify_content(). A zero byte follows the bytes. */
    bool (*accepts)(const struct state_entry *entry, struct qres_cell bytes);
    /*
     * For record_kinds.c: appends the part that a repair keeps. Returns 0,
     * QRES_E_CHECKSUM for a damaged file, QRES_E_VERSION or QRES_E_MEMORY.
     */
    int (*salvage)(struct qres_cell bytes, struct qres_buffer *intact);
    const char *outcome; /* of such a repair */
    const char *lock;    /* of its writer, beside it; NULL: .lock-NAME */
};

int verify_content(const struct examined_file *file, struct fault *damage);

extern const struct file_kind segment_file_kind;
extern const struct file_kind day_file_kind;
extern const struct file_kind tail_file_kind;
extern const struct file_kind rollup_file_kind;
extern const struct file_kind retained_file_kind; /* a rollup of expired rows */
extern const struct file_kind log_file_kind;
extern const struct file_kind catalog_file_kind;
extern const struct file_kind owner_file_kind;
extern const struct file_kind continuous_file_kind;
extern const struct file_kind pins_file_kind;
extern const struct file_kind dashboard_file_kind;
extern const struct file_kind tombstone_file_kind;
extern const struct file_kind zone_file_kind;
extern const struct file_kind patterned_file_kind; /* has the entry's shape */
extern const struct file_kind sealed_file_kind; /* ends with a checksum line */
extern const struct file_kind summed_file_kind; /* ends with its CRC-32C */
extern const struct file_kind updates_file_kind;
extern const struct file_kind points_file_kind; /* line protocol, or empty */
extern const struct file_kind queue_file_kind;
extern const struct file_kind tokens_file_kind;
extern const struct file_kind cursor_file_kind;
extern const struct file_kind receipts_file_kind;
extern const struct file_kind uplinks_file_kind;

static inline const char *examined_name(const struct examined_file *file) {
    return file->path + strlen(file->state) + 1;
}

enum failure_cause {
    CAUSE_DAMAGE,    /* of its content, or of the disk below it */
    CAUSE_NO_ACCESS, /* it may be intact, but is protected or too new */
    CAUSE_TRANSIENT  /* such as a lack of memory or descriptors */
};

/* Why reading the file failed with `result`. Only damage justifies a repair. */
enum failure_cause examined_cause(const struct examined_file *file, int result);

/* Durably links or copies the file to STATE/damage/files. */
int examined_keep(const struct examined_file *file, struct fault *fault);
/*
 * Precedes every change to the file: keeps it, sets the outcome, and records
 * that as a loss if it `is_loss`.
 */
int examined_set_aside(struct examined_file *file, bool is_loss,
                       const char *outcome, struct fault *fault);
int examined_remove(const struct examined_file *file, struct fault *fault);

#endif
