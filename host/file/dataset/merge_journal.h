/*
 * merge_journal.h: previous versions of files, and changes to several files.
 *
 * Module: file/dataset, and private to it. Spec: spec/undo.md.
 */
#ifndef QRES_HOST_MERGE_JOURNAL_H
#define QRES_HOST_MERGE_JOURNAL_H

#include "file_dataset.h"
#include "state_file.h"

/* ==== Previous versions (merge_versions.c) ================================ */

/* What the name of a kept file records. */
struct kept_version {
    uint64_t change;     /* the time of the merge in microseconds */
    uint64_t file_count; /* that it changed */
    struct dataset_stamp result;
};

static inline bool stamps_equal(struct dataset_stamp a,
                                struct dataset_stamp b) {
    return a.size == b.size && a.checksum == b.checksum;
}

/* Identifies the content of a .qres file by the checksums of its chunks. */
int version_stamp(const struct input *in, struct dataset_stamp *stamp,
                  struct fault *fault);
/* The same, including a write-ahead log. An absent file has a zeroed stamp. */
int version_stamp_path(const char *path, struct dataset_stamp *stamp,
                       struct fault *fault);

/* Where a version of the file `path` is kept. Returns `out`. */
char *version_path(char out[STATE_PATH_SIZE], const char *path,
                   const struct kept_version *version);
/* Finds the latest version of a file; false if there is none. */
bool version_find(const char *path, struct kept_version *version);
/* The time, or a later one if the clock was set back since their versions. */
uint64_t version_next_change(const struct string_array *paths);
/* Durably gives a file a second name. An absent file becomes an empty one. */
int version_link(const char *path, const char *name, struct fault *fault);
/*
 * Removes the versions of a file, except `spared` unless that is NULL. Returns
 * their number, or QRES_E_IO with a reason.
 */
int version_prune(const char *path, const struct kept_version *spared,
                  struct fault *fault);
/* Adds the files below `root` that have versions, even if they are gone. */
int version_list(const char *root, struct string_array *paths,
                 struct fault *fault);
/* Prunes all of these files, and returns the number of versions or an error. */
int version_erase_all(const char *root, struct fault *fault);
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
 * contain `path` or lie in it. QRES_E_IO if one of them is still running.
 */
int journal_recover(struct merge_job *merge, const char *path,
                    enum journal_outcome *outcome);
/* Excludes other changes to the directory. Close the journal in any case. */
int journal_open(struct journal *journal, const char *root,
                 struct fault *fault);
/* Where the next entry's new file is to be prepared. Returns `out`. */
char *journal_next_path(char out[STATE_PATH_SIZE],
                        const struct journal *journal);
int journal_add(struct journal *journal, const char *name,
                struct dataset_stamp before, struct dataset_stamp after);
/* Switches all files, or none. */
int journal_commit(struct journal *journal, struct merge_job *merge);
void journal_close(struct journal *journal);
/*
 * Renames `from` to `path`, or removes both if `from` is empty. Fails unless
 * `path` has the stamp `expected`. Its file is first linked to `to`, if given.
 */
int journal_exchange(const char *path, struct dataset_stamp expected,
                     const char *from, const char *to, struct fault *fault);

/* ==== Undo (merge_undo.c) ================================================= */

/* Commits the output of a single merge, and keeps or erases older versions. */
int merge_commit_version(struct merge_job *merge);
/* For the file or directory `target` of the merge. */
int merge_restore_versions(struct merge_job *merge, bool is_directory);
int merge_erase_versions(struct merge_job *merge, bool is_directory);

/* ==== Directories (merge_directory.c) ===================================== */

/* Applies the request to the directory `target`. */
int merge_directory(struct merge_job *merge);

#endif
