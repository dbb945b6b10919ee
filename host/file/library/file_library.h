/*
 * file_library.h: the internals of qres-files.h that other modules use.
 *
 * Module: file/library. Prefer the public header. This one adds the scan of row
 * groups, the state of an open file, and a loader for the timestamps, numbers
 * and labels of any file, which analyses use instead of reading formats.
 */
#ifndef QRES_HOST_FILE_LIBRARY_H
#define QRES_HOST_FILE_LIBRARY_H

#include <stdatomic.h>
#include <stdbool.h>

#include "base_collections.h"
#include "base_io.h"
#include "file_container.h"
#include "file_read.h"
#include "file_write.h"
#include "qres-files.h"
#include "qres-scan.h"
#include "qres-schema.h"
#include "table_batch.h"
#include "table_format.h"
#include "text_codec.h"
#include "text_encoding.h"
#include "text_shape.h"
#include "text_time.h"

/* ==== Files hints (files_open.c) ========================================== */

/* A file's own copy of the caller's struct qres_text_hints. */

/* Zeroed: no hints. */
struct files_hints {
    char *header;
    char *encoding;
    char *column_types;
    uint32_t skip;
};

/* ==== Files preamble (files_preamble.c) =================================== */

/* The preamble of a text table as metadata. */

/* Zeroed: no preamble. All strings are UTF-8. */
struct files_preamble {
    struct qres_preamble known;
    struct qres_buffer text;
    struct qres_buffer strings; /* keys and values, each with its zero */
    ARRAY(struct qres_setting) settings;
    struct qres_buffer units; /* strings */
    ARRAY(size_t) unit_at;    /* [columns] offsets in `units` */
};

/* ==== Open files ========================================================== */

/*
 * What the functions of qres-files.h share. The door is a thin layer over
 * "Row selection" in file_read.h, "Restoration" in file_read.h and "Packer" in
 * file_write.h: it turns names, rows and texts into typed columns.
 */

#define FILES_MEMORY_DEFAULT ((uint64_t)1 << 30)

struct files_details;
struct header_cache;

struct qres_file {
    atomic_uint users;      /* the caller, rows and streams */
    struct qres_file *self; /* for these, who may change nothing else */
    struct qres_options options;
    struct input in;         /* what is opened */
    void *read_context;      /* for options.read */
    uint8_t *loaded;         /* all bytes of a small `in`; or NULL */
    struct output kept;      /* as .qres, if it was none; or a pipe's bytes */
    struct input qres;       /* what is read: one of both */
    struct prior_file prior; /* zeroed: the program gave none */
    char *time_texts[2];     /* copies of what the program said: */
    struct time_choice time;
    struct files_hints hints;
    struct platform_mutex lock; /* of what follows, and of `qres` if a pipe */
    bool is_foreign;            /* the input is not a .qres file */
    bool is_converted;
    bool has_inferred_times;
    bool keeps_timestamps;         /* see files_types.c */
    bool is_spent;                 /* the bytes of a pipe were handed on */
    bool is_known;                 /* it was tried: see files_know */
    struct fault fault;            /* why it could not be */
    struct files_details *details; /* what qres_file_details found; or NULL */
    struct time_columns inferred_times; /* see typed_infer_times */
    bool has_directory;                 /* see files_directory */
    struct page_directory directory;
    bool has_printer;
    struct print_job job;
    struct qres_counts counts;
    struct printer printer; /* never printed from: what is known of columns */
    struct qres_info info;
    struct files_preamble preamble;
    struct qres_field *fields;  /* [info.field_count] */
    struct qres_logical *types; /* likewise */
    struct string_array texts;  /* of the fields */
    atomic_bool claims_warning; /* a thread writes encoding_warning */
    atomic_bool has_warning;    /* and has finished */
    char encoding_warning[ENCODING_WARNING_SIZE];
    char *name;         /* as errors say it */
    const char *blamed; /* the same of its prior's file; or NULL */
};

/* Whether a text column consists of JSON strings that spell numbers. */
static inline bool files_spells_numbers(const struct qres_file *file,
                                        uint32_t field) {
    const struct qres_meaning *meaning =
        file_meanings_of(&file->printer.meanings, field);

    return meaning != NULL && meaning->spelled_kind != 0;
}

/* Numbers are read and written as in the C locale, whatever the program's. */
struct files_locale {
    struct c_locale scope;
};
void files_enter(struct files_locale *locale);
void files_leave(struct files_locale *locale);

/*
 * Leaves the library with a result: after an error, `error` gets its sentence,
 * where options of the command are fields of structs. Returns fault->result.
 */
int files_fail(const char *name, const struct fault *fault,
               struct qres_error *error);
/* The same with the name of the file, whose program is told of the parts. */
int files_fail_at(const struct qres_file *file, const struct fault *fault,
                  struct qres_error *error);
/* The same where there was no memory for the file. */
int files_fail_early(const struct qres_options *options,
                     struct qres_error *error);
/* For a user who should know, though all is well. */
void files_notice(const struct qres_file *file, const char *text);
/* files_text.c: notifies once per file, unless the text is empty. */
void files_warn_of_encoding(const struct qres_file *file, const char *text);
void files_check_encoding(const struct qres_file *file,
                          const struct text_converter *converter);
/* Warns of rows that could not be split into cells. */
struct pack_counts;
void files_say_unsplit(const struct qres_file *file,
                       const struct pack_counts *counts);
/* files_export.c: what was chosen by time may lack rows that have none. */
void files_say_times(const struct qres_file *file,
                     const struct qres_counts *counts);
void files_say_malformed(const struct qres_file *file, uint64_t row_count);
/* One notice per column; see unconverted_report. */
void files_say_cells(const struct qres_file *file, struct unconverted *cells,
                     const char *fate);

/* Like qres_open; the result is as for files_begin. */
struct qres_file *files_open(const char *path,
                             const struct qres_options *options,
                             struct fault *fault);
/* How a dataset opens one of its files. */
struct files_access {
    void *read_context;     /* replaces options->context for options->read */
    uint64_t load_size_max; /* a local file up to this is read whole */
    const struct header_cache *earlier; /* of the previous file; may be empty */
    bool selects_types; /* hints may name columns of other files */
    bool *used_types;   /* see column_types_select */
};
struct qres_file *files_open_member(const char *path,
                                    const struct qres_options *options,
                                    const struct files_access *access,
                                    struct fault *fault);
/*
 * Estimates the memory of a file after files_know, in bytes. UINT64_MAX if it
 * needs a file descriptor.
 */
uint64_t files_cached_size(const struct qres_file *file);
/* Reads the page directory on first use. That of a pipe is empty. */
int files_directory(const struct qres_file *file,
                    const struct page_directory **directory,
                    struct fault *fault);
/*
 * What the columns are: fills in info, fields and printer, once, for whoever
 * asks first. After an error they are empty.
 */
int files_know(const struct qres_file *file, struct fault *fault);
/*
 * The bytes with a position of their own. Those of a pipe are handed on once,
 * unless `whole` wants them in a temporary file, where all find them.
 */
int files_input(const struct qres_file *file, bool whole, struct input *in,
                struct fault *fault);

/* typed_inference.c; the result is kept with the file. */
print_infer_times typed_infer_times;

/*
 * A selection as a job of the printer: checks it, and finds its columns, which
 * the caller frees as job->chosen.
 */
int files_select(const struct qres_file *file,
                 const struct qres_selection *selection, struct print_job *job,
                 struct fault *fault);

/* As many as the program allows, to be closed; NULL: none. */
struct qres_threads *files_threads(const struct qres_file *file);

/* The file for one more user, and for one less. */
struct qres_file *files_share(const struct qres_file *file);

/* ==== Arrow import (arrow_import.c) ======================================= */

/*
 * qres_arrow_write for producers that push their batches. The arguments and
 * errors are those of qres_arrow_write. After an error, only arrow_import_close
 * may be called.
 */

struct arrow_import;

/*
 * Checks the types, level, error bounds and timestamp column without touching a
 * file. `path` is for messages; `plan` and `options` are required.
 */
int arrow_import_check(const char *path, const struct ArrowSchema *schema,
                       const struct qres_plan *plan,
                       const struct qres_options *options,
                       struct qres_error *error);

/*
 * Takes over `schema` and sets `*import`, even on failure. `path` must stay
 * valid until arrow_import_close.
 */
int arrow_import_open(struct arrow_import **import, const char *path,
                      struct ArrowSchema *schema, const struct qres_plan *plan,
                      const struct qres_options *options,
                      struct qres_error *error);

/* Takes over `batch`, even on failure. */
int arrow_import_push(struct arrow_import *import, struct ArrowArray *batch,
                      struct qres_error *error);

int arrow_import_finish(struct arrow_import *import, struct qres_error *error);

/* Without arrow_import_finish, the file stays unchanged. Accepts NULL. */
void arrow_import_close(struct arrow_import *import);

/* ==== Files arrays (files_arrays.c) ======================================= */

/*
 * Compresses and restores NumPy arrays in memory. For the Python package, where
 * a call on a short array must take only microseconds: nothing is opened,
 * detected or copied.
 */

struct array_call {
    /* As in struct qres_options, but required. */
    int (*progress)(void *context, uint64_t done, uint64_t total);
    void *context;
    bool is_throttled; /* progress is reported only every 50 ms */
    uint64_t threads;  /* including the caller's */
    uint8_t *result;   /* after success; the caller frees it */
    size_t result_size;
    struct qres_error error;
};

/*
 * Compresses little-endian samples in C order to the bytes of a .qres file.
 * `head` is their .npy header, of version 1. `level` and `max_error` may be
 * NULL, as in struct qres_compression. Returns 0, or the code of call->error.
 */
int files_compress_array(struct array_call *call, const uint8_t *head,
                         const void *samples, size_t size, const char *level,
                         const char *max_error);

/* Restores the .npy file. QRES_E_ARG: the input is not an array. */
int files_restore_array(struct array_call *call, const void *bytes,
                        size_t size);

/* ==== Scan reader (scan_reader.c) ========================================= */

/*
 * One iterator over the batches of a file or a dataset, for the Arrow export
 * and the language bindings. Errors and notices are reported as in
 * qres-files.h.
 */

struct scan_reader;

/* A file or a dataset. A reader keeps it open. */
struct scan_source {
    const void *table;
    const struct qres_file *reporter;
    /*
     * Concatenates consecutive small batches. A Python consumer spends more
     * time on each batch than it takes to decode a small row group.
     */
    bool joins_batches;
    /* Sets the reader's `iterator` and `column_count`. */
    int (*open)(struct scan_reader *reader,
                const struct qres_selection *selection);
    void (*describe)(const void *iterator, uint32_t column,
                     struct qres_field *field, struct qres_logical *type);
    /* Sets the reader's `batch` and `owner`. Not called after the end. */
    int (*next)(struct scan_reader *reader);
    void (*close)(void *iterator);
};

struct scan_reader {
    struct scan_source source;
    void *iterator;
    uint32_t column_count;
    struct qres_field *fields;  /* [column_count] */
    struct qres_logical *types; /* [column_count] */
    struct qres_batch batch;
    /* The memory of `batch`, if the caller may take its values; or NULL. */
    struct batch_columns *owner;
    struct batch_columns joined;
    bool has_ended;
    int deferred; /* an error that follows the rows of `batch` */
    struct qres_error error;
};

struct scan_source scan_source_of_file(const struct qres_file *file);

/* Like qres_file_read, but `selection` and `error` are required. */
int scan_reader_open(const struct scan_source *source,
                     const struct qres_selection *selection,
                     struct scan_reader **reader, struct qres_error *error);
/* Like qres_rows_next; the result is reader->batch. */
int scan_reader_next(struct scan_reader *reader, struct qres_error *error);
/* Accepts NULL. */
void scan_reader_close(struct scan_reader *reader);

/*
 * Numbers the distinct strings of a column in order of appearance, so that a
 * binding makes one object for each. Nulls count by their text.
 *
 *   codes   out  [count] the number of each row's string
 *   firsts  out  [count] the first row that has each number
 *
 * Returns the number of distinct strings, or a negative QRES_E_* code.
 */
int64_t scan_number_strings(const struct qres_cells *cells, size_t count,
                            int64_t *codes, int64_t *firsts);

/* ==== Files Arrow (files_arrow.c) ========================================= */

/* qres_file_arrow with adjustments, for the language bindings. */

/* Changes to the schema of one column. Zeroed: none. */
struct arrow_request {
    const char *name;
    const char *zone;
    const struct qres_logical *type; /* must outlive the stream */
    bool is_for_polars;
    bool is_plain; /* nullable and not categorical, which saves a pass */
};

/*
 * As qres_file_arrow.
 *
 *   requests  in  [chosen columns]  copied; or NULL
 *   note      in  must outlive the stream; NULL: that of the file
 */
int files_arrow(const struct scan_source *source,
                const struct qres_selection *selection,
                const struct arrow_request *requests, const char *note,
                struct ArrowArrayStream *stream, struct qres_error *error);

/* The next two accept only streams of files_arrow. */
const struct qres_error *
files_arrow_error(const struct ArrowArrayStream *stream);
/* Sets a function that is called after the stream has been released. */
void files_arrow_on_release(struct ArrowArrayStream *stream,
                            void (*call)(void *context), void *context);

/* ==== Files dates (files_dates.c) ========================================= */

/*
 * One date order for all the files of a table. Rules:
 * spec/inference.md. Open the files, add each in the order of their
 * rows, decide, and apply the result before a file is first used. `option` is
 * as in "Time warning" in file_read.h.
 */

#define FILES_DATES_NAME_SIZE 101

struct printer;

struct dated_file {
    char name[FILES_DATES_NAME_SIZE]; /* the end of its path */
    char column[COLUMN_NAME_SIZE];
    char format[QRES_MOMENT_FORMAT_SIZE]; /* "": no file */
};

/* Zeroed: no files. */
struct files_dates {
    struct dated_file certain;     /* the first that decides its own order */
    struct dated_file contrary;    /* the first that decides on another */
    struct dated_file ambiguous;   /* the first of the others */
    struct date_evidence evidence; /* of all of these others */
};

/*
 * Returns whether the dates of the file are ambiguous by themselves. A file
 * that cannot be read is ignored, because reading its rows reports the error.
 */
bool files_dates_add(struct files_dates *dates, const struct qres_file *file);
/* Returns the order for the ambiguous files. warning->text may be empty. */
uint8_t files_dates_decide(const struct files_dates *dates, const char *option,
                           struct qres_error *warning);
void files_dates_apply(struct qres_file *file, uint8_t order);

/*
 * Whether the timestamps of a file's rows are still ambiguous; if so, fills in
 * the warning. Call it after qres_file_info has returned fields.
 */
bool files_dates_warning(const struct qres_file *file, const char *option,
                         struct qres_error *warning);
/* Passes a notice for each ambiguous timestamp column that `printer` reads. */
void files_dates_notify(const struct qres_file *file,
                        const struct printer *printer);

/* ==== Files rows (files_rows.c) =========================================== */

/*
 * Rows on their way to a program. Cells gather column by column until they are
 * a batch.
 */

struct qres_rows {
    struct qres_file *file;
    struct input in; /* with a position of its own */
    struct print_job job;
    struct qres_counts counts;
    struct qres_counts *told; /* the program's copy; or NULL */
    struct printer printer;
    struct unconverted unconverted; /* reported after the last row */
    struct qres_threads *threads;   /* for the pages of a single row group */
    struct files_scan *scan;        /* reads instead of the printer; or NULL */
    char *start;                    /* copies: the selection may be gone */
    char *stop;
    uint64_t batch_rows;
    uint64_t as;
    bool is_export; /* numbers among words count, and nothing is noticed */
    /* The chosen columns as they are returned, [printer.chosen_count] each: */
    struct qres_field *fields;
    struct qres_logical *types;
    const struct qres_meaning **meanings; /* of the cells of a text table */
    struct batch_columns columns; /* rows that were read and not yet dropped */
    struct batch_column stored;   /* of a typed column before `as` applies */
    uint64_t count;               /* rows gathered */
    uint64_t given;               /* of them in the last batch */
    bool more;                    /* groups may follow */
    struct fault fault;           /* said when the rows before it were given */
    struct qres_batch batch;
};

/*
 * qres_file_read and qres_rows_next within the library: the fault is in *fault
 * or rows->fault, and the batch in rows->batch. Close *rows in any case.
 */
int files_rows_open(const struct qres_file *file,
                    const struct qres_selection *selection, bool is_export,
                    struct qres_rows **rows, struct fault *fault);
int files_rows_next(struct qres_rows *rows);

/* An iterator for files_rows_decode, without filters or threads. */
int files_rows_open_columns(const struct qres_file *file,
                            const struct qres_selection *selection,
                            const uint32_t *chosen, uint32_t count,
                            struct qres_rows **rows, struct fault *fault);
/* Replaces `columns`, `count` and `counts` by those of a range of rows. */
int files_rows_decode(struct qres_rows *rows, const struct qres_row_group *part,
                      struct fault *fault);

/* files_statistics.c. `index` is among the chosen columns. */
int files_rows_statistics(struct qres_rows *rows, uint32_t index,
                          const struct qres_row_group *part,
                          struct qres_statistics *out, struct fault *fault);
/*
 * Call it after files_rows_statistics has found bounds and no nulls. Returns
 * whether both bounds are values of the range.
 */
bool files_rows_reach_bounds(const struct qres_rows *rows, uint32_t index,
                             const struct qres_row_group *part);

/* ==== Files text (files_text.c) =========================================== */

/*
 * How the text that a file was made from is written. For clients in host/ that
 * read cells with QRES_AS_TEXT and must parse or imitate them. A file that was
 * not made from text has the defaults. Call these after qres_file_info has
 * returned fields.
 */

/* The strings or numbers that say the time, and their format; or none. */
struct time_key files_text_times(const struct qres_file *file);
/* By default a comma. */
char files_text_delimiter(const struct qres_file *file);
/* By default a point. */
char files_text_decimal_mark(const struct qres_file *file, uint32_t field);

/* ==== Files types (files_types.c) ========================================= */

/*
 * Times of day and declared types in text tables. Rules:
 * spec/inference.md.
 */

/*
 * Keeps times of day and durations as timestamps since 1970-01-01, for callers
 * that need only a time axis. Call it before the file is first used.
 */
void files_types_keep_timestamps(struct qres_file *file);

/*
 * Reads the columns of a .qres file that have a declared type, so that `notice`
 * receives the cells that do not fit. Errors are left to later readers.
 */
void files_types_check(const char *path, const struct qres_options *options);

/* ==== Group scan (group_scan.c) =========================================== */

/*
 * Reads the row groups of one or more files with filters and threads. Both
 * qres_file_read and qres_scan_open are built on it. Design:
 * docs/DESIGN.md.
 */

/* Where one file has a column of the table. */
struct scan_origin {
    uint32_t column; /* of the file; UINT32_MAX: it is not stored */
    /* Otherwise one row of the column's type for all rows; NULL: null. */
    const struct qres_cells *constant;
};

/* The table to scan. What it points to must outlive the scan. */
struct scan_table {
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint32_t field_count;
    const struct qres_row_group *groups; /* whole row groups, or parts */
    uint64_t group_count;
    /* Called on any thread. The scan closes `*file`, also after an error. */
    int (*open_file)(const void *context, uint64_t index,
                     struct qres_file **file, struct fault *fault);
    /* The statistics of a whole file, to skip it unopened; or NULL. */
    struct qres_statistics (*summarize)(const void *context, uint64_t index,
                                        uint32_t field);
    /* NULL: columns are matched by name. `summarize` covers the constants. */
    struct scan_origin (*locate)(const void *context, uint64_t index,
                                 uint32_t field);
    /* The field with a name that only some files use; or NULL. */
    uint32_t (*find_alias)(const void *context, const char *name);
    const void *context;
    const struct qres_options *options; /* for threads and memory_max */
};

/* ---- scan_plan.c -------------------------------------------------------- */

struct scan_column {
    uint32_t field; /* of the table */
    struct batch_type type;
    bool is_tested; /* by a filter */
};

struct scan_filter {
    struct qres_filter filter;
    uint32_t column; /* of the plan */
};

/* A validated copy of a query. Threads share it. */
struct scan_plan {
    struct scan_table table;
    struct qres_selection selection; /* only start, stop and as */
    struct scan_column *columns;     /* the output, then those only tested */
    uint32_t output_count;
    uint32_t column_count;
    struct scan_filter *filters;
    size_t filter_count;
    struct batch_schema kept; /* owns the strings; `fields` has the kinds */
};

/* Also finds aliases. Returns table->field_count if there is no such field. */
uint32_t scan_table_find(const struct scan_table *table, const char *name,
                         uint32_t guess);
/* plan->table is set, and the rest is zeroed. Free the plan in any case. */
int scan_plan_make(struct scan_plan *plan,
                   const struct qres_selection *selection,
                   const uint32_t *chosen, uint32_t count, struct fault *fault);

/* ---- scan_cursor.c ------------------------------------------------------ */

/* The outcome of one row group. */
struct scan_batch {
    struct batch_columns columns; /* valid if counts.rows is not 0 */
    struct qres_counts counts;
    struct unconverted unconverted;
    char encoding_warning[ENCODING_WARNING_SIZE];
    struct fault fault;
};

/* Decodes either the tested columns or the others. */
struct scan_decoder {
    struct qres_rows *rows; /* opened on first use */
    uint32_t *positions;    /* [plan columns] in `rows`, or UINT32_MAX */
};

/* The state of one thread. Zeroed, except for the plan. */
struct scan_cursor {
    const struct scan_plan *plan;
    struct qres_file *file;
    uint64_t file_index;
    struct scan_decoder decoders[2]; /* indexed by is_tested */
    struct qres_buffer statistics;
    struct qres_buffer matches;
};

/* Judges a row group by statistics alone. */
int scan_cursor_may_match(struct scan_cursor *cursor,
                          const struct qres_row_group *group, bool *may_match,
                          struct fault *fault);
/* The same, and by the time range, which decoding otherwise applies. */
int scan_cursor_may_select(struct scan_cursor *cursor,
                           const struct qres_row_group *group, bool *may_match,
                           struct fault *fault);
void scan_cursor_read(struct scan_cursor *cursor,
                      const struct qres_row_group *group,
                      struct scan_batch *batch);
void scan_cursor_close(struct scan_cursor *cursor);

/* ---- group_scan.c ------------------------------------------------------- */

struct group_scan {
    struct scan_plan plan;
    uint64_t next; /* in plan.table.groups */
    uint64_t end;
    uint32_t worker_count;
    struct scan_cursor *cursors; /* one for each worker */
    struct scan_batch *slots;
    struct prefetch *prefetch; /* started by the first group_scan_next */
    uint32_t process;          /* that started it */
};

/* Call it on a zeroed scan after scan_plan_make. Close the scan in any case. */
int group_scan_open(struct group_scan *scan, struct fault *fault);
void group_scan_seek(struct group_scan *scan, uint64_t first, uint64_t end);
/*
 * Reads row group `next`, which must be below `end`, and adds its omissions to
 * `counts` and `unconverted`. The batch is the caller's until the next call.
 */
int group_scan_next(struct group_scan *scan, struct scan_batch **batch,
                    struct qres_counts *counts, struct unconverted *unconverted,
                    struct fault *fault);
void group_scan_close(struct group_scan *scan);

/* ==== Number table (number_table.c) ======================================= */

/*
 * The timestamps and numeric columns of any file. Every analysis reads its
 * files through this header, in the C locale. Functions return 0, or an error
 * with its reason in `fault`.
 */

#define NO_TIME  INT64_MIN
#define NO_FIELD UINT32_MAX

struct row_stamp {
    int64_t time_s; /* since 1970 UTC, or NO_TIME */
    uint32_t fraction_ns;
    int32_t offset_s; /* of the row's zone */
};

struct row_order {
    struct row_stamp *stamps; /* [row_count], in the order of the file */
    size_t row_count;         /* at most UINT32_MAX */
    uint32_t *rows;           /* [count] that have a time, oldest first */
    size_t count;
    bool is_sorted; /* `rows` is in the order of the file */
    bool has_zone;
};

/* It may be moved, and must be closed even if opening failed. */
struct number_table {
    struct qres_file *file;
    /* From number_table_describe(): */
    const struct qres_field *fields;
    uint32_t field_count;
    bool is_array;       /* made from raw samples or a .npy array of one type */
    struct time_key key; /* count 0: none; no format: a typed column */
    struct qres_error date_warning; /* no text: the dates are not ambiguous */
    /* From number_table_load(); the counts also from number_table_times(): */
    struct qres_buffer *columns; /* [field_count]; empty unless loaded */
    size_t row_count;
    uint64_t malformed_rows; /* omitted */
};

enum time_need { TIMES_IGNORED, TIMES_OPTIONAL, TIMES_REQUIRED };

/* Opens any input of qres_open(). "-" without `bytes` is standard input. */
int number_table_open(struct number_table *table, const char *path,
                      const struct qres_options *options, struct fault *fault);
/* Infers the columns. Files that share a date order get it before this. */
int number_table_describe(struct number_table *table, enum time_need need,
                          struct fault *fault);
/* The field with this name, or else this index; or NO_FIELD. */
uint32_t number_table_find(const struct number_table *table,
                           struct qres_cell name);
void number_table_close(struct number_table *table);

/* ---- whole columns ------------------------------------------------------- */

/* Replaces table->columns. `as` must give values of a fixed width. */
int number_table_load(struct number_table *table, const uint32_t *fields,
                      size_t count, enum qres_as as, struct fault *fault);
void number_table_unload(struct number_table *table);

/* [row_count] values of a field that was loaded as QRES_AS_F64. */
static inline double *number_table_values(const struct number_table *table,
                                          uint32_t field) {
    return (void *)table->columns[field].data;
}

#define NO_NUMBERS_REASON                                                      \
    "no numeric columns found; check the header row and the number format"
/* Whether any value is not NaN. */
bool numbers_exist(const double *values, size_t count);

/*
 * Reads the stamps of a zeroed order, and sends a notice of malformed rows.
 * Without a key, row N has the time N seconds. QRES_E_ARG if no row has a time.
 */
int number_table_times(struct number_table *table, struct row_order *order,
                       struct fault *fault);
/*
 * Fills in `rows`. Rows with equal timestamps keep their order, or reverse it
 * if the table is mostly newest first. Returns 0 or QRES_E_MEMORY.
 */
int row_order_sort(struct row_order *order);
void row_order_free(struct row_order *order);
/* The seconds from one row to another; both must have a time. */
double row_order_gap(const struct row_order *order, uint32_t from, uint32_t to);

static inline int64_t row_stamp_ns(const struct row_stamp *stamp) {
    return stamp->time_s * 1000000000 + stamp->fraction_ns;
}

/* ---- one row group at a time --------------------------------------------- */

/*
 * A cursor keeps its first error in `result`, where the caller may store one
 * too. It then yields no more rows, and closing it returns the error.
 */
struct table_cursor {
    const struct qres_cells *cells; /* one for each selected field */
    size_t first;                   /* the number of earlier rows */
    size_t count;
    int result;
    const struct number_table *table;
    struct qres_rows *rows;
    struct fault *fault;
    struct batch_type types[TIME_COLUMNS_MAX]; /* of the first fields */
};

/* `fields` is NULL for the first `count`. Without any, there are no rows. */
struct table_cursor table_cursor_open(const struct number_table *table,
                                      const uint32_t *fields, size_t count,
                                      enum qres_as as, struct fault *fault);
/* Selects the key. The UTC offset of each row costs the parsing of its text. */
struct table_cursor table_cursor_times(const struct number_table *table,
                                       bool needs_offsets, struct fault *fault);
bool table_cursor_next(struct table_cursor *cursor);
/* Advances two cursors of one table to the same rows. */
bool table_cursor_next_both(struct table_cursor *a, struct table_cursor *b);
/* Returns the cursor's error, or else `result`. */
int table_cursor_close(struct table_cursor *cursor, int result);

/* Closes it after the last row, and sets the counts of the table. */
int number_table_finish(struct number_table *table,
                        struct table_cursor *cursor);

/* For QRES_AS_TEXT. `index` is among the selected fields. */
struct qres_cell table_cursor_text(const struct table_cursor *cursor,
                                   size_t index, size_t row);
/* For table_cursor_times(). Sets `*has_zone` if the timestamp has one. */
struct row_stamp table_cursor_stamp(const struct table_cursor *cursor,
                                    size_t row, bool *has_zone);

/* ==== Row labels (row_labels.c) =========================================== */

/*
 * The distinct labels in some columns, and the label of each row. In a long
 * table, a label is the name of a sensor.
 */

#define LABEL_FIELDS_MAX 8
#define LABEL_EMPTY      "(unnamed)" /* the label of empty cells */

/* The columns whose cells, joined by dots, are the label of a row. */
struct label_fields {
    uint32_t of[LABEL_FIELDS_MAX];
    uint32_t count;
};

/* Zeroed, it gives every row the label 0. */
struct row_labels {
    struct name_table texts;
    uint32_t *of; /* [row_count] numbers in `texts` */
};

/*
 * Reads the labels of the rows that have a time. Returns 0, an error of
 * reading, or, without a fault, QRES_E_RANGE for more than QRES_WORDS_MAX
 * labels. Free the labels in any case.
 */
int row_labels_read(struct row_labels *labels, const struct number_table *table,
                    const struct label_fields *fields,
                    const struct row_order *order, struct fault *fault);
void row_labels_free(struct row_labels *labels);

const char *row_labels_text(const struct row_labels *labels, uint32_t label);

static inline uint32_t row_labels_of(const struct row_labels *labels,
                                     size_t row) {
    return labels->of != NULL ? labels->of[row] : 0;
}

static inline uint32_t row_labels_count(const struct row_labels *labels) {
    return labels->of != NULL ? labels->texts.count : 1;
}

/* ==== Label pattern (label_pattern.c) ===================================== */

/*
 * How the labels of a table's rows alternate in time. The pattern tells the
 * sensor names of a long table from a status column in a wide one.
 */

struct label_pattern {
    uint32_t count;        /* of labels; the next three count some of them */
    uint32_t simultaneous; /* mostly at the same instants as another label */
    uint32_t interleaved;  /* mostly preceded by a row of another label */
    uint32_t periodic;     /* interleaved, and at a steady interval */
    bool is_concurrent;    /* the labels' time ranges overlap */
    bool is_steady;        /* the rows have a steady interval without labels */
    bool is_grouped;       /* the file has all rows of a label together */
    bool is_unique;        /* a label seldom occurs twice at one instant */
    bool is_complete;      /* most instants have most labels */
};

/*
 * Describes `labels` within each of the coarser `groups`, which may be zeroed.
 * Returns 0 or QRES_E_MEMORY.
 */
int label_pattern_find(struct label_pattern *pattern,
                       const struct row_order *order,
                       const struct row_labels *groups,
                       const struct row_labels *labels);

/* ==== Name hint (name_hint.c) ============================================= */

/* What the name of a column suggests about a long table. */

enum name_hint {
    HINT_NONE,
    HINT_ID,       /* "entity_id", "SensorID" */
    HINT_SENSOR,   /* "sensor", "Series", "TagName", "_field" */
    HINT_VALUE,    /* "value", "state" */
    HINT_UNIT,     /* "unit_of_measurement" */
    HINT_ATTRIBUTE /* "quality", "hour": never the name of a sensor */
};

/* Decided by the last word of the name, in any case. */
enum name_hint name_hint_of(const char *name);

#endif
