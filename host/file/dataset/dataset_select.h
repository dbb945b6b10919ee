/*
 * dataset_select.h: recognises tables and their copies in a directory.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.
 */
#ifndef QRES_HOST_DATASET_SELECT_H
#define QRES_HOST_DATASET_SELECT_H

#include <stdbool.h>
#include <stddef.h>

#define UNDO_DIRECTORY ".qres-undo"
#define JOURNAL_NAME   UNDO_DIRECTORY "/journal"
#define JOURNAL_LOCK   UNDO_DIRECTORY "/lock"
#define JOURNAL_REFUSAL                                                        \
    "a merge is running or was interrupted, so only some files may be "        \
    "changed; wait for that merge, or repeat it"

struct qres_dataset;
struct qres_input;

/* What an entry of a directory is. All but tables are skipped. */
enum dataset_entry {
    DATASET_TABLE,      /* a possible table, or a directory that is entered */
    DATASET_SKIPPED,    /* may hold rows, as _2019/ or LOG0001 */
    DATASET_HIDDEN,     /* may hold rows, as .old/ or a.csv.bak */
    DATASET_OTHER,      /* holds no rows, as documents and scripts */
    DATASET_BOOKKEEPING /* never reported, as _SUCCESS or .qres-undo/ */
};

/*
 * The one rule for directories and archives. It judges the names after the
 * first `root_size` bytes of a path. Paths of directories end in '/'.
 */
enum dataset_entry dataset_classify(const char *path, size_t root_size);

/*
 * Whether a sample of a file has rows with the columns of a dataset. Without a
 * dataset, any table with numbers or timestamps counts.
 */
bool dataset_holds_rows(const struct qres_input *input,
                        const struct qres_dataset *dataset);
/* Whether each line of a short text is an extra in the dialect of `usual`. */
bool dataset_has_only_extras(const struct qres_dataset *dataset, size_t index,
                             size_t usual);

/*
 * Whether a path is that of a compressed file which a directory would not
 * contribute in its original form, as notes.txt.qres.
 */
bool dataset_may_be_side_file(const char *path);

enum dataset_match {
    DATASET_DIFFERENT, /* or one of the files is unreadable */
    DATASET_PREFIX,    /* more rows or damage follow the source's bytes */
    DATASET_IDENTICAL,
    DATASET_CONTINUED /* the source has further bytes */
};

/* Compares the bytes that a .qres file restores with an unpacked `source`. */
enum dataset_match dataset_match_source(const char *compressed,
                                        const char *source, const char *prior);
/* Whether rows were appended to the file after it was made from `source`. */
bool dataset_extends_source(const char *compressed, const char *source,
                            const char *prior);
/* Whether both local files exist, and the first was modified later. */
bool dataset_is_newer(const char *path, const char *other);
/* Waits for a merge of the directory "ROOT/"; false if its journal remains. */
bool dataset_await_change(const char *root);

#endif
