/*
 * qres-scan.h: filters, row-group statistics, and scans of many files.
 *
 * Module: file (host/dataset); link libqres-files. Spec: spec/table.md 11.
 * See docs/guides/c-scans.md. The conventions and general error codes of
 * qres-files.h apply.
 */
#ifndef QRES_SCAN_H
#define QRES_SCAN_H

#include "qres-schema.h"

#ifdef __cplusplus
extern "C" {
#endif
#ifdef __GNUC__
#pragma GCC visibility push(default)
#endif

struct qres_dataset; /* files that are read as one table */
struct qres_scan;    /* an iterator over the result of a query */

/* ---- filters ------------------------------------------------------------- */

/*
 * A number, a timestamp or a string. Numbers of different kinds are compared
 * exactly, and so are timestamps. As in DuckDB and polars, -0.0 equals 0.0, and
 * NaN equals itself and exceeds every other number. Strings are compared by
 * their bytes. Decimals, durations and Booleans are the integers of a batch.
 */
struct qres_scalar {
    uint64_t kind;    /* enum qres_kind; selects one of the fields below */
    double real;      /* QRES_F64 and QRES_F32 */
    int64_t integer;  /* integers and timestamps; QRES_U64: its bits */
    const char *text; /* [size] QRES_TEXT */
    uint64_t size;
};

/* A null satisfies only QRES_IS_NULL. */
enum qres_comparison {
    QRES_EQUAL,
    QRES_NOT_EQUAL,
    QRES_LESS,
    QRES_LESS_EQUAL,
    QRES_GREATER,
    QRES_GREATER_EQUAL,
    QRES_IS_NULL,
    QRES_IS_NOT_NULL
};

/*
 * A condition on a column, which need not be selected. The filters of an array
 * are joined by AND, except that `is_alternative` joins a filter to the one
 * before it by OR, which binds more tightly: (a OR b) AND c.
 */
struct qres_filter {
    const char *name;         /* of the column */
    uint64_t comparison;      /* enum qres_comparison */
    struct qres_scalar value; /* the right-hand side; unused by null tests */
    uint64_t is_alternative;
};

/* ---- row groups ---------------------------------------------------------- */

struct qres_row_group {
    uint64_t file;      /* index in a dataset; otherwise 0 */
    uint64_t first_row; /* in its file */
    uint64_t row_count; /* including malformed rows */
};

/* What is known about one column of one row group without decoding it. */
struct qres_statistics {
    /* 1: all values other than NaN lie within min and max. Never for text. */
    uint64_t has_bounds;
    struct qres_scalar min; /* a bound, which no row needs to reach */
    struct qres_scalar max;
    uint64_t may_have_values; /* 0: every row is null */
    uint64_t may_have_nulls;
    uint64_t may_have_nan;
};

/* Returns the number of row groups, or 0 if the file cannot be read. */
uint64_t qres_file_group_count(const struct qres_file *file);

/*
 * Lists the row groups that a selection cannot rule out by their statistics.
 *
 *   selection  in   NULL: all row groups
 *   groups     out  [qres_file_group_count]; undefined on failure
 *   count      out  how many were listed
 *
 * Returns 0 or an error of qres_file_read. Thread-safe.
 */
int qres_file_groups(const struct qres_file *file,
                     const struct qres_selection *selection,
                     struct qres_row_group *groups, uint64_t *count,
                     struct qres_error *error);

/*
 * Gets the statistics of a column for every row group.
 *
 *   statistics  out  [qres_file_group_count]; undefined on failure
 *
 * Returns 0, or QRES_E_FOUND if `name` is not a column. Thread-safe.
 */
int qres_file_statistics(const struct qres_file *file, const char *name,
                         struct qres_statistics *statistics,
                         struct qres_error *error);

/* ---- datasets ------------------------------------------------------------ */

/* The schema and layout of a dataset. */
struct qres_dataset_info {
    const struct qres_field *fields;  /* [field_count] */
    const struct qres_logical *types; /* [field_count] without categories */
    uint64_t field_count;
    const char *const *paths; /* [file_count] in row order */
    uint64_t file_count;
    const struct qres_row_group *groups; /* [group_count] in row order */
    uint64_t group_count;
    uint64_t row_count; /* including malformed rows */
};

/*
 * Opens files as one table, including the rows in their write-ahead logs.
 *
 *   dataset  out  release it with qres_dataset_close; threads may share it
 *   paths    in   NULL-terminated: files, directories of .qres files, or glob
 *                 patterns, in which one ** matches any number of directories
 *   options  in   copied; NULL: defaults; `bytes` and `read` must be NULL
 *
 * Columns are matched by name, and are null in files that lack them. Differing
 * types are widened; see docs/reference/data-types.md. At most eight files stay
 * open, plus one for each thread of a scan. Rows appended later are not read.
 *
 * Returns 0, QRES_E_FOUND if a path matches no file, QRES_E_END if a file is
 * truncated, or an error of qres_open.
 */
int qres_dataset_open(struct qres_dataset **dataset, const char *const *paths,
                      const struct qres_options *options,
                      struct qres_error *error);

/* Returns the schema and layout, valid until qres_dataset_close. */
const struct qres_dataset_info *
qres_dataset_describe(const struct qres_dataset *dataset);

/* Closes a dataset. Its scans remain valid until closed. Accepts NULL. */
void qres_dataset_close(struct qres_dataset *dataset);

/* ---- scans --------------------------------------------------------------- */

/* Selects columns and rows of a dataset. */
struct qres_query {
    /* NULL-terminated and distinct; NULL: all. Empty: only count the rows. */
    const char *const *names;
    const char *start; /* as in qres_selection */
    const char *stop;
    const struct qres_filter *filters; /* [filter_count] */
    uint64_t filter_count;
    uint64_t later[4]; /* reserved */
};

/*
 * Creates a scan of all row groups. It decodes them ahead of the caller on the
 * `threads` of the dataset's options. Threads must not share a scan.
 *
 *   query  in   copied; NULL: the whole table
 *   scan   out  release it with qres_scan_close
 *
 * Returns 0, QRES_E_FOUND for an unknown column, or QRES_E_ARG if a filter's
 * value cannot be compared with its column.
 */
int qres_scan_open(const struct qres_dataset *dataset,
                   const struct qres_query *query, struct qres_scan **scan,
                   struct qres_error *error);

/*
 * Restarts a scan on the row groups from `first` to before `end`, and clears
 * any error. An engine with its own threads opens one scan for each, and
 * distributes the row groups with this function. It reads nothing.
 */
void qres_scan_seek(struct qres_scan *scan, uint64_t first, uint64_t end);

/*
 * Sets `*batch` to the matching rows of the next row group that has any; an
 * empty batch marks the end. It is valid until the next call on the scan. At
 * the end, the `notice` callback reports omitted rows and unconverted cells.
 *
 * Returns 0, QRES_E_RANGE if a value does not fit the widened type of its
 * column, QRES_E_DATA if a file has since lost rows or changed its columns, or
 * an error of qres_rows_next.
 */
int qres_scan_next(struct qres_scan *scan, const struct qres_batch **batch,
                   struct qres_error *error);

/* Frees a scan and its current batch. Accepts NULL. */
void qres_scan_close(struct qres_scan *scan);

#ifdef __GNUC__
#pragma GCC visibility pop
#endif
#ifdef __cplusplus
}
#endif

#endif
