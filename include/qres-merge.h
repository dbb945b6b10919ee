/*
 * qres-merge.h: rewrites tables: merge, repack, sort, delete and add columns.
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
    QRES_RANGE_DELETE, /* delete its rows; requires `start` or `stop` */
    /*
     * Delete its rows from the first input only, and sort. Without `start` and
     * `stop`, each further input replaces the range of its own timestamps.
     */
    QRES_RANGE_REPLACE
};

/* What a merge in place does with the previous version of a file. */
enum qres_undo {
    /* Keep it for a directory, or if the timestamps are doubtful. */
    QRES_UNDO_DEFAULT,
    QRES_UNDO_KEEP,
    /* Also erase older ones. With no other setting or input, do only that. */
    QRES_UNDO_DISCARD,
    QRES_UNDO_RESTORE /* instead of merging; only `is_dry_run` may be set */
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
    /* As in qres_plan. NULL: "archive", or "quick" if the first input is. */
    const char *level;
    uint64_t sorts;              /* 1: stable sort by timestamp, nulls last */
    uint64_t removes_duplicates; /* 1: keep the first of identical rows */
    uint64_t range_action;       /* enum qres_range_action */
    const char *start;           /* as in qres_selection */
    const char *stop;
    /* enum qres_partitioning: the directories KEY=VALUE that become columns. */
    uint64_t partitioning;
    /* With `updates`: names or indices of columns, "site,sensor"; or NULL. */
    const char *key;
    /*
     * 1: each row of a further input replaces the row with the same timestamp
     * and `key`, or is added if there is none. Excludes a `range_action`.
     */
    uint64_t updates;
    struct qres_deletion *deletion; /* filled on success; or NULL */
    uint64_t is_dry_run; /* 1: compute the result, but change no file */
    uint64_t undo;       /* enum qres_undo */
    uint64_t later[2];   /* reserved */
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
 * Without `output`, the first path may be a local directory if the plan removes
 * rows or duplicates. Each affected file is then rewritten, new rows go to
 * their partition, and `merged` describes the whole directory. After a crash,
 * the next merge finishes that change or rolls it back.
 *
 * Returns 0, QRES_E_EXISTS if `output` exists and `replaces` is 0, QRES_E_IO if
 * another writer has the file open, QRES_E_ARG if rows would be removed by a
 * doubtful timestamp column, unit or time zone, or QRES_E_DATA or QRES_E_RANGE
 * if an input does not fit the table. QRES_UNDO_RESTORE returns QRES_E_FOUND if
 * no version was kept, and QRES_E_DATA if a file has changed since the merge.
 */
int qres_merge(const char *const *paths, const struct qres_merge_plan *plan,
               const struct qres_options *options, struct qres_merged *merged,
               struct qres_error *error);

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
