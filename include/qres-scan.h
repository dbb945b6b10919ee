/*
 * qres-scan.h: filters, row-group statistics, and scans of many files.
 *
 * Module: file (host/file/dataset); link libqres-files. Spec: spec/table.md 11.
 * See docs/guides/c-libraries.md. The conventions and general error codes of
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

/* The location and size of a row group. */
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

/* A path, or a file whose bytes the caller supplies. */
struct qres_input {
    /*
     * A file, a directory or a glob pattern, in which ** matches any number
     * of directories. With `bytes` or `read`, only the name of one file.
     */
    const char *path;
    /*
     * These four are as in qres_options, and must stay valid until the dataset,
     * its scans and its files are closed.
     */
    const void *bytes;
    uint64_t size;
    int64_t (*read)(void *context, uint64_t offset, void *out, size_t size);
    void *context; /* passed to `read` */
    /*
     * With `bytes` or `read`: the directory or pattern in whose recursive
     * listing the caller found the file; or NULL. Adjacent inputs of one
     * listing are selected and ordered like local files.
     */
    const char *listed_in;
    uint64_t later[4]; /* reserved */
};

/* Which directories named KEY=VALUE become columns. */
enum qres_partitioning {
    QRES_PARTITIONS_BELOW, /* those below the directory common to all inputs */
    QRES_PARTITIONS_NONE,
    QRES_PARTITIONS_ALL /* all in the path, also that of a single file */
};

/* The files of a dataset, and the columns that are derived from their paths. */
struct qres_dataset_plan {
    const struct qres_input *inputs; /* [input_count] in row order */
    uint64_t input_count;
    const char *filename;  /* name of a last column with the path; or NULL */
    uint64_t partitioning; /* enum qres_partitioning */
    uint64_t unused;       /* reserved */
    /*
     * Called with the options' `context` before a local file or directory is
     * first read; or NULL. Return non-zero to fail with QRES_E_CANCEL.
     */
    int (*authorize)(void *context, const char *path);
    uint64_t later[6]; /* reserved */
};

/*
 * Opens files as one table, including the rows in their write-ahead logs.
 *
 *   dataset  out  release it with qres_dataset_close; threads may share it
 *   plan     in   copied
 *   options  in   copied; NULL: defaults; `bytes` and `read` must be NULL
 *
 * spec/inference.md describes which files are read and how their
 * columns are matched. The stored columns come first, then the partition keys.
 * At most eight file descriptors stay open, plus one for each thread of a scan.
 * Rows appended later are not read.
 *
 * Returns 0, QRES_E_FOUND if a path matches no file, QRES_E_END if a file is
 * truncated, QRES_E_ARG if `filename` names an existing column, or an error of
 * qres_open.
 */
int qres_dataset_open_plan(struct qres_dataset **dataset,
                           const struct qres_dataset_plan *plan,
                           const struct qres_options *options,
                           struct qres_error *error);

/* Like qres_dataset_open_plan with the defaults, for NULL-terminated paths. */
int qres_dataset_open(struct qres_dataset **dataset, const char *const *paths,
                      const struct qres_options *options,
                      struct qres_error *error);

/* Returns the schema and layout, valid until qres_dataset_close. */
const struct qres_dataset_info *
qres_dataset_describe(const struct qres_dataset *dataset);

/*
 * Opens one file of a dataset, to read its note, categories or preamble.
 *
 *   index  in   in the `paths` of qres_dataset_info
 *   file   out  release it with qres_file_close; it reports no notices
 *
 * Returns 0, QRES_E_DATA if its columns have changed, or an error of qres_open.
 * Thread-safe.
 */
int qres_dataset_file(const struct qres_dataset *dataset, uint64_t index,
                      struct qres_file **file, struct qres_error *error);

/*
 * Returns the position of the dataset's column `field` among the fields of file
 * `index`, or -1 if the file does not store it. Thread-safe.
 */
int64_t qres_dataset_column(const struct qres_dataset *dataset, uint64_t index,
                            uint64_t field);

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
    uint64_t first_row; /* of the whole dataset; inclusive */
    uint64_t end_row;   /* exclusive; 0: the end of the table */
    uint64_t as;        /* enum qres_as */
    uint64_t later[1];  /* reserved */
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
 * column, QRES_E_DATA if a file has since changed or lost rows, or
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
