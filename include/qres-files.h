/*
 * qres-files.h: reads .qres, text and .npy tables and writes .qres files.
 *
 * Module: file (host/file/library); link libqres-files. Spec: none; see
 * docs/guides/c-libraries.md, and examples/read_column.c for a short example.
 *
 * Zero-initialise every struct that you pass in: 0 and NULL select the
 * defaults, and the reserved `later` fields must stay 0. Arguments need to stay
 * valid only during the call, unless stated otherwise.
 *
 * Functions that return int return 0 or a negative QRES_E_* code. On failure,
 * outputs are unchanged and `error`, which may be NULL, receives a message.
 * Besides the codes that a function lists, it may return QRES_E_ARG for an
 * invalid argument, QRES_E_IO, QRES_E_MEMORY, QRES_E_LIMIT, or QRES_E_CANCEL if
 * `progress` cancels it. Reading a file may also fail with QRES_E_DATA or
 * QRES_E_CHECKSUM (corrupt), QRES_E_END (truncated), QRES_E_VERSION
 * (unsupported format) or QRES_E_FOUND (a required prior is missing).
 *
 * Threads may share a qres_file, but not a qres_rows or a qres_appender. The
 * library installs no signal handlers, and starts threads only if the option
 * `threads` is set. Its only global state is a thread-safe cache of the
 * dialects of four directories, which it checks against their files.
 */
#ifndef QRES_FILES_H
#define QRES_FILES_H

#include <stddef.h>
#include <stdint.h>

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif
#ifdef __GNUC__
#pragma GCC visibility push(default)
#endif

struct qres_file;        /* a table that is open for reading */
struct qres_rows;        /* an iterator over selected rows */
struct qres_appender;    /* a table that is open for writing */
struct qres_filter;      /* a condition on a column; see qres-scan.h */
struct ArrowArrayStream; /* see the Arrow C stream interface */

/* An error or a notice, with a message for the user. */
struct qres_error {
    int32_t code;   /* QRES_E_*; 0 in a notice */
    char text[508]; /* NUL-terminated: "FILE: problem at byte 1042" */
};

/*
 * The parts of an error, for programs that format their own messages. The
 * strings are valid only during the `failure` callback.
 */
struct qres_failure {
    int32_t code;       /* QRES_E_* */
    const char *file;   /* path of the input, prior or output concerned */
    const char *reason; /* uses the option names of qres, such as --columns */
    uint64_t offset;    /* byte offset in the file; UINT64_MAX: none */
};

/*
 * Corrections to what is detected in a text table. With `header` or `skip`, a
 * .qres file is read as if its original text had been compressed with them,
 * which takes as long as decompressing and compressing it.
 */
struct qres_text_hints {
    const char *header; /* line of the header row: "3", "none"; NULL: detect */
    uint64_t skip;      /* data rows start after this line; 0: detect */
    const char *encoding; /* such as "windows-1252"; NULL: detect */
    uint64_t later[4];    /* reserved */
    /*
     * Types of columns, such as "count=integer,id=text": text, integer, real,
     * time, timestamp or auto. They override those that the file stores, and
     * qres_compress_file stores them. NULL: none.
     */
    const char *column_types;
};

/*
 * Input sources, callbacks and resource limits. `bytes`, `context` and the
 * callbacks must stay valid until the file or appender is closed, along with
 * any iterators and streams created from it.
 */
struct qres_options {
    const void *bytes; /* [size] input in memory; NULL: use the path */
    uint64_t size;     /* length of `bytes`; with `read`, a hint or 0 */
    struct ArrowArrayStream *arrow; /* must be NULL; see qres_arrow_write */
    /*
     * Input callback, as an alternative to `bytes`. Returns the number of bytes
     * copied to `out`, which may be less than `size`, 0 at the end of the
     * input, or a negative value on error. Must be thread-safe if threads share
     * the file or `threads` is set.
     */
    int64_t (*read)(void *context, uint64_t offset, void *out, size_t size);
    /*
     * Called periodically on the calling thread. The unit of `done` and `total`
     * depends on the operation; `total` is 0 if unknown. Return non-zero to
     * cancel the operation with QRES_E_CANCEL.
     */
    int (*progress)(void *context, uint64_t done, uint64_t total);
    /* Receives warnings, such as omitted rows. Copy `what` to keep it. */
    void (*notice)(void *context, const struct qres_error *what);
    void *context;           /* passed to every callback */
    const char *time;        /* timestamp column; NULL: detect it */
    uint64_t memory_max;     /* limit in bytes for a batch of rows; 0: 1 GiB */
    uint64_t threads;        /* additional worker threads, up to 63 */
    const char *time_format; /* such as "%d/%m/%Y %H:%M"; NULL: detect it */
    const char *prior;       /* path of a .qprior file; NULL: none */
    /* Called before an error is returned, except by appender functions. */
    void (*failure)(void *context, const struct qres_failure *what);
    uint64_t in_order;  /* 1: `read` is sequential, like a pipe */
    uint64_t only_qres; /* 1: reject input that is not a .qres file */
    const struct qres_text_hints *hints; /* copied; NULL: detect everything */
    /*
     * 1: a read that cannot return every requested row and value returns the
     * readable part, and reports the rest through `notice`. 0: it fails.
     */
    uint64_t partial;
    uint64_t later[1]; /* reserved */
};

/*
 * The memory layout of a column's values, in native byte order: floats, signed
 * and unsigned integers of the given number of bits, text or timestamps.
 */
enum qres_kind {
    QRES_F64,
    QRES_F32,
    QRES_I8,
    QRES_I16,
    QRES_I32,
    QRES_I64,
    QRES_U8,
    QRES_U16,
    QRES_U32,
    QRES_U64,
    QRES_TEXT,   /* concatenated strings; see `offsets` in qres_cells */
    QRES_TIME,   /* int64: nanoseconds since 1970 UTC */
    QRES_TIME_US /* int64: microseconds, for years outside 1678 to 2262 */
};

/* Describes a column. All strings except `name` are NULL if unknown. */
struct qres_field {
    const char *name;    /* non-empty and unique: a second "a" becomes "a_2" */
    const char *unit;    /* such as "hPa" */
    const char *zone;    /* time zone of timestamps, such as "+02:00" */
    const char *missing; /* text that represents a null, such as "NA" */
    const char *spelled; /* cell format for display, such as "2 decimals" */
    uint64_t kind;       /* enum qres_kind; default QRES_F64 */
    uint64_t later[4];   /* reserved */
};

/*
 * The values of one column, laid out as in Arrow. In batches that are read, a
 * null is NaN in floats, INT64_MIN in timestamps and 0 in integers.
 */
struct qres_cells {
    const void *values;     /* one per row, or the bytes of all strings */
    const uint8_t *present; /* validity bitmap, LSB first; NULL: no nulls */
    const int64_t *offsets; /* [rows + 1] string offsets; QRES_TEXT only */
};

/* ---- reading ------------------------------------------------------------- */

/* The schema and size of a table. */
struct qres_info {
    const struct qres_field *fields; /* [field_count] */
    uint64_t field_count;
    uint64_t row_count; /* stored rows, including malformed rows */
    const char *note;   /* the `note` of the writer's qres_plan, or NULL */
};

/* A conversion that is applied to every selected column. */
enum qres_as {
    QRES_AS_IS,  /* none: each column has the kind of its field */
    QRES_AS_F64, /* timestamps become Unix seconds, non-numeric text null */
    QRES_AS_TEXT /* cells in their original format, such as "1.50" */
};

/*
 * Counts of the rows that a read or export returned or omitted, among those it
 * examined. Fields marked ".npy" apply only to exports as QRES_NPY. Timestamps
 * are ambiguous if both `time_format` and `other_format` match them.
 */
struct qres_counts {
    uint64_t rows;           /* rows returned */
    uint64_t odd_rows;       /* malformed rows omitted */
    uint64_t timeless_rows;  /* omitted by a time range: null timestamp */
    uint64_t unread_rows;    /* omitted by a time range: invalid timestamp */
    uint64_t doubtful_rows;  /* always 0: such a time range is refused */
    uint64_t text_columns;   /* .npy: text columns omitted */
    uint64_t text_cells;     /* cells that do not fit their column's type */
    uint64_t gap_columns;    /* .npy: integer columns with INT64_MIN as null */
    uint64_t has_merged;     /* .npy: 1 if adjacent columns share a field */
    uint64_t doubtful_times; /* always 0: ambiguous dates are text */
    char time_name[128];     /* names of the timestamp columns, or "" */
    char time_format[64];    /* format used to parse them */
    char other_format[64];   /* another format that matches, or "" */
};

/*
 * Selects columns and rows. Rows are numbered from 0, and must lie in both the
 * time range and the row range. Timestamps are text, such as "2016-02-01".
 */
struct qres_selection {
    const char *const *names; /* NULL-terminated column names; NULL: all */
    const char *start;        /* earliest timestamp, inclusive; NULL: none */
    const char *stop;         /* latest timestamp, exclusive; NULL: none */
    uint64_t first_row;       /* inclusive */
    uint64_t end_row;         /* exclusive; 0: the end of the table */
    uint64_t batch_rows;      /* maximum; 0: one row group; UINT64_MAX: all */
    uint64_t as;              /* enum qres_as */
    const char *columns; /* instead of `names`: names or indices, "temp,3" */
    const char *rows;    /* instead of first_row and end_row: "10:20", "5:" */
    /* Updated with each batch, so it must outlive the iterator; or NULL. */
    struct qres_counts *counts;
    uint64_t filter_count;
    /* [filter_count] conditions that rows must satisfy; not for exports. */
    const struct qres_filter *filters;
    uint64_t later[3]; /* reserved */
};

/* Consecutive selected rows, stored by column. */
struct qres_batch {
    const struct qres_cells *cells; /* one per selected column, in that order */
    uint64_t row_count;             /* 0: no more rows */
    uint64_t left_out;              /* malformed rows that `partial` skipped */
};

/*
 * Opens a .qres file, a text table or a .npy array for reading.
 *
 *   file     out  release it with qres_file_close
 *   path     in   with `bytes` or `read`, only a name for messages, or NULL
 *   options  in   NULL: defaults
 *
 * For a .qres file, reads only the beginning; column types are determined on
 * first use. Other input is first compressed into memory, or into a temporary
 * file if it exceeds a quarter of `memory_max`.
 *
 * A .qres file from a pipe is copied to a temporary file on first use, unless
 * that use can stream: qres_file_details, or an export as QRES_ORIGINAL or as
 * QRES_CSV or QRES_SOURCE_TEXT without `names` or a time range. These consume
 * the input, and later calls fail with QRES_E_STATE.
 *
 * Returns 0 or one of the general error codes.
 */
int qres_open(struct qres_file **file, const char *path,
              const struct qres_options *options, struct qres_error *error);

/*
 * Returns the schema and row count, valid until qres_file_close. Never returns
 * NULL: if the file cannot be read, the result has no fields, and
 * qres_file_read reports the error.
 */
const struct qres_info *qres_file_info(const struct qres_file *file);

/*
 * Creates an iterator over the selected columns and rows. With `threads`, it
 * decodes row groups ahead of the caller, also between calls.
 *
 *   selection  in   NULL: the whole table
 *   rows       out  release it with qres_rows_close
 *
 * Returns 0, QRES_E_FOUND if an entry of `names` is not a column, or QRES_E_ARG
 * if the selection is invalid.
 */
int qres_file_read(const struct qres_file *file,
                   const struct qres_selection *selection,
                   struct qres_rows **rows, struct qres_error *error);

/*
 * Sets `*batch` to the next batch; an empty batch marks the end. The iterator
 * owns the batch, which is valid until the next call or qres_rows_close.
 *
 * Returns 0, or QRES_E_LIMIT if a batch exceeds `memory_max`. Unless `partial`
 * is set, QRES_E_DATA also reports a malformed row, or an invalid timestamp in
 * a read with a time range. The row groups before a fault precede its error,
 * unless `batch_rows` is UINT64_MAX. After QRES_E_CANCEL, the next call
 * resumes; other errors are permanent.
 */
int qres_rows_next(struct qres_rows *rows, const struct qres_batch **batch,
                   struct qres_error *error);

/* Frees an iterator and its current batch. Accepts NULL. */
void qres_rows_close(struct qres_rows *rows);

/*
 * Returns the selected rows as an Arrow stream, which the caller must release
 * with its `release` callback. `selection` and the error codes are as for
 * qres_file_read and qres_rows_next.
 */
int qres_file_arrow(const struct qres_file *file,
                    const struct qres_selection *selection,
                    struct ArrowArrayStream *stream, struct qres_error *error);

/* The output format of an export. */
enum qres_form {
    QRES_ORIGINAL, /* the original input, or CSV for a typed table */
    QRES_CSV,      /* with the delimiter of a CSV input, otherwise commas */
    QRES_JSONL,    /* JSON Lines */
    QRES_NPY,      /* NumPy array; text columns are omitted */
    /* Like QRES_CSV, but JSON and space-aligned input keep their syntax. */
    QRES_SOURCE_TEXT
};

/*
 * Exports the selected rows through a callback. QRES_ORIGINAL restores the
 * input of a losslessly compressed file byte for byte.
 *
 *   selection  in  NULL: the whole table; `as` must be 0
 *   write      in  receives the output in order; returns 0 to continue
 *   context    in  passed to `write`
 *
 * Omitted columns, and rows that `partial` skips, are reported through `notice`
 * and the selection's `counts`. `write` may have received partial output
 * before an error.
 *
 * Returns 0, an error of qres_file_read, QRES_E_CANCEL if `write` returns
 * non-zero, or QRES_E_ARG if rows or columns are selected with QRES_ORIGINAL.
 */
int qres_file_export(const struct qres_file *file,
                     const struct qres_selection *selection,
                     enum qres_form form,
                     int (*write)(void *context, const void *bytes,
                                  size_t size),
                     void *context, struct qres_error *error);

/* The number of a column's pages that use one encoding method. */
struct qres_method_pages {
    const char *method; /* identifier, such as "mix" */
    const char *words;  /* name for display */
    uint64_t count;     /* may be 0 */
};

/*
 * How one column is stored. Text and typed tables have an extra last column for
 * side data, which belongs to no other column.
 */
struct qres_stored_column {
    const char *name;     /* as stored; not necessarily unique */
    const char *type;     /* storage type, such as "f32" */
    const char *meaning;  /* "time", "integer", "real", "text" or "empty" */
    const char *unit;     /* or "" */
    const char *spelled;  /* cell format for display, or "" */
    const char *coded_as; /* description of the transform, for display */
    uint64_t scale;       /* decimal places of numbers stored as integers */
    double max_error;     /* absolute error bound; 0: lossless */
    uint64_t row_count;
    uint64_t size;                         /* compressed bytes */
    const struct qres_method_pages *pages; /* [method_count] */
    uint64_t method_count;
    uint64_t forward_pages; /* pages that use least-squares prediction */
    /* [reference_count] indices of the columns that help predict this one. */
    const uint32_t *refers_to;
    uint64_t reference_count;
};

/* How a file is stored, as reported by `qres info`. */
struct qres_details {
    /* The kind of input: "csv" (any text table), "npy", "raw" or "typed". */
    const char *origin;
    const char *words;    /* the kind of input, for display */
    uint64_t size;        /* of the file, in bytes */
    uint64_t is_complete; /* 0: truncated, or corrupt in what was read */
    uint64_t row_count;
    uint64_t group_count;     /* row groups */
    uint64_t group_rows;      /* rows in the largest row group */
    uint64_t schema_count;    /* SCHEMA chunks */
    const char *prior;        /* digest of a custom prior, or NULL */
    uint64_t has_prior;       /* 1: that prior is embedded in the file */
    uint64_t header_line;     /* line of the header row, from 1; 0: none */
    uint64_t first_line;      /* line of the first row; 0: not applicable */
    const uint32_t *times;    /* [time_count] indices of timestamp columns */
    uint64_t time_count;      /* 0: none; the next five fields are unset */
    const char *time_format;  /* such as "%Y-%m-%d %H:%M" */
    const char *other_format; /* another format that matches, or "" */
    uint64_t is_time_given;   /* 1: column or format was given, not detected */
    const char *first_time;   /* such as "2025-06-01 00:00:00" */
    const char *last_time;
    const struct qres_stored_column *columns; /* [column_count] */
    uint64_t column_count;
};

/*
 * Describes how a file is stored. The first call reads the index and a sample
 * of the row groups; only qres_verify finds damage in the others. The file
 * owns `*details`, which is valid until qres_file_close.
 *
 * Returns 0 or an error code. For a corrupt or truncated file whose schema is
 * readable, it returns the error and also sets `*details` to describe the
 * intact part. Initialise the pointer to NULL to detect this case.
 */
int qres_file_details(const struct qres_file *file,
                      const struct qres_details **details,
                      struct qres_error *error);

/*
 * Closes a file. Its iterators and Arrow streams remain valid until they are
 * released. Accepts NULL.
 */
void qres_file_close(struct qres_file *file);

/* Totals of a verification, up to the point where it ended. */
struct qres_checked {
    uint64_t row_count;
    uint64_t group_count; /* row groups */
    uint64_t page_count;
    uint64_t fault_count; /* verification stops after 20 faults */
};

/*
 * Verifies every checksum, page and index of a .qres file, like `qres verify`.
 *
 *   path, options  in   as for qres_open
 *   checked        out  required; also set on failure
 *
 * Returns 0 if the file is intact, or the code of the first fault. The
 * `failure` callback receives every fault.
 */
int qres_verify(const char *path, const struct qres_options *options,
                struct qres_checked *checked, struct qres_error *error);

/* ---- writing ------------------------------------------------------------- */

/*
 * How an appender treats its path. With QRES_NEW and QRES_REPLACE, the file
 * appears only when qres_appender_finish succeeds.
 */
enum qres_mode {
    QRES_NEW,     /* create a file; fail if it exists */
    QRES_REPLACE, /* create a file, replacing any existing one */
    QRES_APPEND   /* append in place; create the file if it is missing */
};

/* The schema and compression settings of a table to write. */
struct qres_plan {
    /* [field_count] columns; NULL: those of the first text or file added. */
    const struct qres_field *fields;
    uint64_t field_count;
    uint64_t mode; /* enum qres_mode; default QRES_NEW */
    /*
     * "quick" (the fastest), "standard", "archive", "best" (the smallest),
     * "edge" or "fast". NULL: "standard" for a plan with fields in mode
     * QRES_NEW or QRES_REPLACE; "standard", "archive" or "quick" when appending
     * to a typed table that already uses it; and otherwise "edge". An append
     * keeps the file's format, and "standard" requires format 1.5.
     */
    const char *level;
    const char *max_error; /* error bound: "0.05", "temp=0.05"; NULL: exact */
    const char *source;    /* not implemented; must be NULL */
    /* Text for qres_info, or NULL. Requires fields, and not QRES_APPEND. */
    const char *note;
    uint64_t later[7]; /* reserved */
};

/*
 * Opens a .qres file for writing.
 *
 *   appender  out  release it with qres_appender_close
 *   plan      in   copied; NULL: defaults
 *   options   in   NULL: defaults; `bytes`, `read` and `prior` must be NULL
 *
 * Returns 0, QRES_E_EXISTS if the mode is QRES_NEW and the file exists,
 * QRES_E_ARG if the plan is invalid, or QRES_E_IO if the file cannot be written
 * or another writer keeps it locked for 60 seconds ($QRES_LOCK_WAIT), as an
 * open QRES_APPEND appender does.
 */
int qres_appender_open(struct qres_appender **appender, const char *path,
                       const struct qres_plan *plan,
                       const struct qres_options *options,
                       struct qres_error *error);

/*
 * Adds `row_count` rows from column arrays. Adds all rows or none.
 *
 *   cells  in  one for each field of the plan, in that order; copied
 *
 * Returns 0, QRES_E_STATE if the plan has no fields, QRES_E_DATA if the columns
 * do not match the table, or QRES_E_RANGE if a value cannot be stored exactly.
 * In mode QRES_NEW or QRES_REPLACE, an error during compression or writing is
 * permanent: close the appender.
 */
int qres_appender_push(struct qres_appender *appender,
                       const struct qres_cells *cells, uint64_t row_count,
                       struct qres_error *error);

/*
 * Adds `size` bytes of a text table, such as CSV, beginning with its header
 * row. The text may be split between calls at any byte. It is buffered, so a
 * later call may report that its rows do not fit the table.
 *
 * Returns 0, QRES_E_STATE if the plan has fields, or QRES_E_DATA if the text
 * contains a zero byte.
 */
int qres_appender_text(struct qres_appender *appender, const char *text,
                       size_t size, struct qres_error *error);

/*
 * Adds the selected rows of an open file, matching columns by name. Adds all
 * rows or none. `selection` may be NULL for the whole table.
 *
 * Returns 0, an error of qres_file_read or qres_rows_next, or QRES_E_DATA or
 * QRES_E_RANGE as for qres_appender_push.
 */
int qres_appender_file(struct qres_appender *appender,
                       const struct qres_file *file,
                       const struct qres_selection *selection,
                       struct qres_error *error);

/*
 * Makes the rows added so far durable across crashes and power loss, and
 * visible to readers. Rows that are not yet compressed are kept in a
 * write-ahead log, PATH-tail, which must stay with the file.
 *
 * Returns 0, QRES_E_IO, or QRES_E_STATE unless the mode is QRES_APPEND.
 */
int qres_appender_sync(struct qres_appender *appender,
                       struct qres_error *error);

/*
 * Compresses the remaining rows and completes the file. After success, call
 * qres_appender_close; all other calls return QRES_E_STATE.
 *
 * Returns 0, QRES_E_IO, or an error if buffered rows do not fit the table.
 */
int qres_appender_finish(struct qres_appender *appender,
                         struct qres_error *error);

/*
 * Frees an appender. Accepts NULL. Without qres_appender_finish, QRES_NEW and
 * QRES_REPLACE leave the path unchanged, and QRES_APPEND may lose the rows
 * added since the last qres_appender_sync.
 */
void qres_appender_close(struct qres_appender *appender);

/* ---- whole files --------------------------------------------------------- */

/*
 * Settings for qres_compress_file. The defaults are those of `qres compress`.
 */
struct qres_compression {
    /*
     * As in qres_plan. NULL: "standard", or "edge" with a prior. A prior
     * requires "edge" or "best".
     */
    const char *level;
    const char *max_error; /* as in qres_plan */
    /* An error bound as a fraction of each column's range, or NULL. */
    const char *max_error_rel;
    const char *format; /* reserved; must be NULL */
    const char *type;   /* type of raw samples: "i16"; NULL: detect */
    uint64_t channels;  /* interleaved channels of raw samples; 0: 1 */
    const char *header; /* line of the header row: "3", "none"; NULL: detect */
    uint64_t skip;      /* lines to skip above the table */
    uint64_t replaces;  /* 1: replace an existing output file */
    uint64_t names_prior; /* 1: store the prior's digest, not the prior */
    /*
     * Receives the output, with the options' `context`, instead of a file; or
     * NULL. Returns 0 to continue, or non-zero to fail with QRES_E_CANCEL.
     */
    int (*write)(void *context, const void *bytes, size_t size);
    uint64_t later[7]; /* reserved */
};

/* The result of qres_compress_file. */
struct qres_compressed {
    uint64_t row_count;
    uint64_t column_count;
    uint64_t raw_size;     /* input bytes */
    uint64_t size;         /* output bytes */
    uint64_t mended;       /* parts re-encoded after a failed self-check */
    const char *made_from; /* kind of input, such as "csv"; a static string */
};

/*
 * Compresses a text table, a .npy array or raw samples, like `qres compress`,
 * and checks that the output decodes correctly.
 *
 *   from     in   input path; `bytes` or `read` in the options override it
 *   to       in   output path; must be NULL if how->write is set
 *   how      in   NULL: defaults
 *   options  in   NULL: defaults
 *   made     out  may be NULL
 *
 * The output file appears only when it is complete, and inherits the input's
 * permissions and modification time. To decompress it, call qres_file_export
 * with QRES_ORIGINAL.
 *
 * Returns 0, QRES_E_EXISTS if `to` exists and `replaces` is 0, or QRES_E_ARG if
 * a setting is invalid.
 */
int qres_compress_file(const char *from, const char *to,
                       const struct qres_compression *how,
                       const struct qres_options *options,
                       struct qres_compressed *made, struct qres_error *error);

#ifdef __GNUC__
#pragma GCC visibility pop
#endif
#ifdef __cplusplus
}
#endif

#endif
