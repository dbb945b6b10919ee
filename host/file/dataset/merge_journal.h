/*
 * merge_journal.h: previous versions of files, and changes to several files.
 *
 * Module: file/dataset. Private to this module. Spec: spec/undo.md.
 */
#ifndef QRES_HOST_MERGE_JOURNAL_H
#define QRES_HOST_MERGE_JOURNAL_H

#include "dataset_sources.h"
#include "state_file.h"

/* ==== Previous versions (merge_versions.c) ================================ */

/* What a change did to one file. Zeroed: unknown, as release 0.7 kept it. */
struct version_effect {
    uint64_t action; /* enum qres_change_action */
    uint64_t removed_rows;
    uint64_t added_rows;
    /* The clock times of the removed rows; first_s > last_s if unknown. */
    int64_t first_s;
    int64_t last_s;
};

/* What the name of a kept file records. */
struct kept_version {
    uint64_t change;     /* the time of the merge in microseconds */
    uint64_t file_count; /* that it changed */
    struct dataset_stamp result;
    struct version_effect effect;
};

struct kept_entry {
    char *path; /* of the file that was changed */
    struct kept_version version;
    uint64_t size; /* of the version */
};

/* The versions of a file or below a directory, the latest change first. */
ARRAY_STRUCT(history, struct kept_entry);

/* Where a version of the file `path` is kept. Returns `out`. */
char *version_path(char out[STATE_PATH_SIZE], const char *path,
                   const struct kept_version *version);
/* Fills a zeroed history, which is to be freed in any case. */
int history_load(struct history *history, const char *target,
                 struct fault *fault);
/* The number of entries from `first` on that belong to one change. */
size_t history_count_files(const struct history *history, size_t first);
/* The time, or a later one if the clock was set back since the last change. */
uint64_t history_next_change(const struct history *history);
void history_free(struct history *history);

/* Removes what a merge leaves if it is killed before it replaces the file. */
void version_drop_links(const char *path);
/* Durably gives a file a second name. An absent file becomes an empty one. */
int version_link(const char *path, const char *name, struct fault *fault);
/*
 * Removes the versions of a file, or of all files below a directory, that have
 * an effect and precede the change `limit`. VERSION_ALL removes everything.
 * Returns their number, or an error.
 */
int version_prune(const char *target, uint64_t limit, struct fault *fault);
#define VERSION_ALL UINT64_MAX
/* Removes the directories for a file's versions if they are empty. */
void version_tidy(const char *path);
/* Creates the missing directories of a path, each like its parent. */
int version_make_parents(const char *path, struct fault *fault);

/* ==== Journal (merge_journal.c) =========================================== */

/* The values are part of the format. */
enum journal_kind {
    JOURNAL_KEEP = 'k',
    JOURNAL_DISCARD = 'd',
    JOURNAL_UNDO = 'u'
};

struct journal_entry {
    char *name; /* relative to the root */
    struct dataset_stamp before;
    struct dataset_stamp after;
    struct version_effect effect;
};

/* A change to the files of a directory. Zeroed: closed. */
struct journal {
    char *root; /* ends in '/' */
    int lock;
    bool has_work; /* its directory for prepared files */
    char kind;     /* enum journal_kind */
    uint64_t change;
    ARRAY(struct journal_entry) entries;
};

/* What became of an interrupted change. */
enum journal_outcome {
    JOURNAL_NONE,
    JOURNAL_MERGED,
    JOURNAL_UNDONE,
    JOURNAL_ROLLED_BACK
};

/*
 * Finishes or rolls back the interrupted changes of the directories that
 * contain `path` or lie in it, and waits for those that are running.
 */
int journal_recover(struct merge_job *merge, const char *path,
                    enum journal_outcome *outcome);
/* Waits for other changes to the directory. Close the journal in any case. */
int journal_open(struct journal *journal, const char *root,
                 struct fault *fault);
/* Where the next entry's new file is to be prepared. Returns `out`. */
char *journal_next_path(char out[STATE_PATH_SIZE],
                        const struct journal *journal);
/* Adds an entry, with a copy of `name`. */
int journal_add(struct journal *journal, const char *name,
                struct journal_entry entry);
/* Switches all files, or none. QRES_E_STATE if one of them has changed. */
int journal_commit(struct journal *journal, struct merge_job *merge);
void journal_close(struct journal *journal);
/*
 * Renames `from` to `path`, or removes both if `from` is empty. Fails unless
 * `path` has the stamp `expected`. Its file is first linked to `to`, if given.
 */
int journal_exchange(const char *path, struct dataset_stamp expected,
                     const char *from, const char *to, struct fault *fault);

/* ==== History (merge_history.c) =========================================== */

/* A value of enum qres_change_action. */
uint64_t merge_action_of(const struct qres_merge_plan *plan);
/* What a merge that has written its result does to its first input. */
struct version_effect merge_effect_of(const struct merge_job *merge);
/* Commits the output of a single merge, and keeps the previous version. */
int merge_commit_version(struct merge_job *merge);
/* After a merge: erases the versions that have expired, or all on request. */
void merge_expire_versions(struct merge_job *merge);
/* Does nothing but erase all versions of the target. */
int merge_erase_versions(struct merge_job *merge);

/* ==== Undo (merge_undo.c) ================================================= */

/* Reverts the latest change to the target. */
int merge_undo(struct merge_job *merge);

#endif
