/*
 * qres-merge.h: rewrites tables: merge, repack, sort, correct and compact.
 *
 * Module: file (host/file/dataset); link libqres-files. Spec: none; see
 * docs/guides/append-and-join.md. The conventions and general error codes of
 * qres-files.h apply.
 */
#ifndef QRES_MERGE_H
#define QRES_MERGE_H

#include "qres-scan.h"

#ifdef __cplusplus
extern "C" {
#endif
#ifdef __GNUC__
#pragma GCC visibility push(default)
#endif

/* What a merge does with a time range. */
enum qres_range_action {
    QRES_RANGE_NONE,
    QRES_RANGE_DELETE, /* delete its rows; requires a bound or `where` */
    /*
     * Delete its rows from the first input only, and sort. Without `start` and
     * `stop`, each further input replaces the range of its own timestamps, in
     * which it must have a row for each stored one.
     */
    QRES_RANGE_REPLACE
};

/* What a merge in place does with the previous version of a file. */
enum qres_undo {
    QRES_UNDO_DEFAULT, /* keep it for seven days if the rows change */
    QRES_UNDO_KEEP,    /* also if they do not, as in a repack */
    /* Also erase older ones. With no other setting or input, do only that. */
    QRES_UNDO_DISCARD,
    /* Undo the latest change instead. `replaces` accepts doubled rows. */
    QRES_UNDO_RESTORE
};

/* The timestamps by which a merge deleted or replaced rows. */
struct qres_deletion {
    char time_name[128]; /* names of the timestamp columns, or "" */
    char first[40];      /* of the earliest such row, in ISO 8601; or "" */
    char last[40];       /* of the latest one */
    uint64_t later[4];   /* reserved */
};

/* Settings for qres_merge. Zeroed: keep all rows in their order. */
struct qres_merge_plan {
    const char *output; /* NULL: rewrite the first input */
    uint64_t replaces;  /* 1: `output` may exist, and new rows may repeat */
    /*
     * As in qres_plan. NULL: "quick" if the first input is, "archive" if it is
     * and has format 1.5, and otherwise "standard".
     */
    const char *level;
    uint64_t sorts;              /* 1: stable sort by timestamp, nulls last */
    uint64_t removes_duplicates; /* 1: keep the first of identical rows */
    uint64_t range_action;       /* enum qres_range_action */
    const char *start;           /* as in qres_selection */
    const char *stop;
    /* enum qres_partitioning: the directories KEY=VALUE that become columns. */
    uint64_t partitioning;
    /*
     * With `updates` or QRES_RANGE_REPLACE: the names or indices of the columns
     * that identify a series, "site,sensor"; or NULL. Other series stay.
     */
    const char *key;
    /*
     * 1: each row of a further input replaces the row with the same timestamp
     * and `key`, or is added if there is none. Excludes a `range_action`.
     */
    uint64_t updates;
    struct qres_deletion *deletion; /* filled on success; or NULL */
    uint64_t is_dry_run; /* 1: compute the result, but change no file */
    uint64_t undo;       /* enum qres_undo */
    /*
     * With QRES_RANGE_DELETE: NULL-terminated conditions "COLUMN=VALUE" that a
     * deleted row meets, also of partition keys; or NULL.
     */
    const char *const *where;
    /*
     * 1: join the small files of a directory instead. The original files can
     * then no longer be restored singly.
     */
    uint64_t compacts;
};

/* The result of qres_merge. */
struct qres_merged {
    uint64_t row_count; /* written, including malformed rows */
    uint64_t column_count;
    uint64_t added_columns; /* that the first input lacks */
    uint64_t deleted_rows;  /* by the time range, or by `updates` */
    uint64_t duplicate_rows;
    uint64_t input_size; /* bytes of all inputs */
    uint64_t size;       /* output bytes */
    /* 1: the output restores the same text as the only input. */
    uint64_t keeps_text;
    uint64_t overridden_rows; /* always 0: new rows that conflict are refused */
    uint64_t changed_files;   /* written, restored or removed */
    uint64_t keeps_previous;  /* 1: QRES_UNDO_RESTORE can undo this merge */
    uint64_t later[1];        /* reserved */
};

/*
 * Writes the rows of several tables to one .qres file, like `qres merge`.
 * Columns are matched by name. The first input determines the metadata, and
 * whether the result is a text table or a typed table. Lossy values are not
 * rounded again.
 *
 *   paths    in   NULL-terminated: .qres files, text tables, and directories
 *                 or patterns as for qres_dataset_open
 *   plan     in   NULL: defaults
 *   options  in   NULL: defaults; `bytes` and `read` must be NULL. `hints`
 *                 apply to text inputs. Sorting uses temporary files beyond
 *                 32 MiB or a quarter of `memory_max`.
 *   merged   out  may be NULL
 *
 * After an error or a crash, the output has its old or its new content. A file
 * that is rewritten is locked against appends, and keeps the rows of its
 * write-ahead log.
 *
 * Without `output`, the first path may be a local directory if the plan
 * compacts it, or removes rows or duplicates. Each affected file is then
 * rewritten, new rows go to their partition, and `merged` describes the whole
 * directory. After a crash, the next merge finishes that change or rolls it
 * back.
 *
 * Returns 0, QRES_E_EXISTS if `output` exists and `replaces` is 0, QRES_E_IO if
 * another writer holds the target for over a minute, QRES_E_ARG if rows would
 * be removed by a doubtful timestamp or from a series that the plan does not
 * name, or QRES_E_DATA or QRES_E_RANGE if an input does not fit the table.
 * QRES_UNDO_RESTORE returns QRES_E_ARG if no change is kept, and QRES_E_DATA if
 * it would lose or double rows.
 */
int qres_merge(const char *const *paths, const struct qres_merge_plan *plan,
               const struct qres_options *options, struct qres_merged *merged,
               struct qres_error *error);

/* The values are stored in the names of previous versions. */
enum qres_change_action {
    QRES_CHANGE_UNKNOWN, /* release 0.7 kept it, without its effect */
    QRES_CHANGE_MERGE,   /* it added or sorted rows, or repacked the file */
    QRES_CHANGE_DELETE,
    QRES_CHANGE_REPLACE,
    QRES_CHANGE_UPDATE,
    QRES_CHANGE_UNIQUE,
    QRES_CHANGE_COMPACT
};

/* A change that can be undone. Its counts are those of the `kept_files`. */
struct qres_change {
    uint64_t time_us;    /* since 1970 */
    uint64_t expires_us; /* a merge erases it from then on; 0: it stays */
    uint64_t action;     /* enum qres_change_action */
    uint64_t file_count; /* that it wrote or removed */
    uint64_t kept_files; /* fewer if some are not below the path, or erased */
    uint64_t removed_rows;
    uint64_t added_rows;
    uint64_t size;     /* bytes of the previous versions */
    char first[40];    /* clock time of the earliest removed row; or "" */
    char last[40];     /* of the latest one */
    uint64_t later[4]; /* reserved */
};

/*
 * Lists the kept changes of a file, or of the files below a directory, in the
 * order in which QRES_UNDO_RESTORE undoes them. Thread-safe.
 *
 *   changes  out     [*count]  the first changes; may be NULL if *count is 0
 *   count    in/out  the room in `changes`; then the number of all changes
 *
 * Returns 0, or QRES_E_FOUND if neither the path nor a version of it exists.
 */
int qres_history(const char *path, struct qres_change *changes, uint64_t *count,
                 struct qres_error *error);

/* A static word for an enum qres_change_action, such as "delete". */
const char *qres_change_name(uint64_t action);

/*
 * Adds the fields that a .qres file lacks as its last columns, which are null
 * in the stored rows. Rewrites the file as qres_merge does, unless it has all
 * the fields. Call it before qres_appender_open, with the fields of the plan.
 *
 *   fields  in  [count]
 *   types   in  [count] as for qres_appender_logical; or NULL
 *
 * Returns 0 or an error of qres_merge.
 */
int qres_add_columns(const char *path, const struct qres_field *fields,
                     const struct qres_logical *types, uint64_t count,
                     const struct qres_options *options,
                     struct qres_error *error);

#ifdef __GNUC__
#pragma GCC visibility pop
#endif
#ifdef __cplusplus
}
#endif

#endif
