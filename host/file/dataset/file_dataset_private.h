/*
 * file_dataset_private.h: declarations that only this module uses.
 *
 * Module: file/dataset. Other modules include file_dataset.h.
 */
#ifndef QRES_HOST_FILE_DATASET_PRIVATE_H
#define QRES_HOST_FILE_DATASET_PRIVATE_H

#include "appender_copy.h"
#include "common_columns.h"
#include "dataset_select.h"
#include "file_dataset.h"
#include "file_wal.h"
#include "packer.h"
#include "row_queue.h"
#include "state_file.h"

/* ==== Dataset reader (dataset_reader.c) =================================== */

/*
 * A checksum of the note and the declared columns, so that a binding examines
 * only one of many similar files.
 */
uint32_t dataset_checksum_layout(const struct qres_file *file);

/* Identifies the rows of a file, in a way that appends do not affect. */
struct dataset_stamp dataset_stamp_of(const struct qres_file *file);
/* False if the file has been rewritten since the stamp was taken. */
bool dataset_has_stamp(const struct qres_file *file,
                       struct dataset_stamp stamp);

/* ==== Dataset ============================================================= */

struct qres_scan {
    struct qres_dataset *dataset;
    struct group_scan groups;
    /* With a row range: the row groups cut to it, and those within it. */
    ARRAY(struct qres_row_group) parts;
    uint64_t first_group;
    uint64_t end_group;
    struct qres_counts counts; /* omissions that have not been reported */
    struct unconverted unconverted;
    const char *unconverted_path; /* the first file with such cells; or NULL */
    bool keeps_omissions;         /* the caller reports both */
    struct fault fault;
    const char *path; /* of the latest row group */
    struct qres_batch batch;
    struct batch_columns *columns; /* the memory of `batch` */
};

/* ---- dataset_paths.c ---------------------------------------------------- */

/* Sets `files` and `root`, and reporter.blamed after an error. */
int dataset_list(struct qres_dataset *dataset,
                 const struct qres_dataset_plan *plan, struct fault *fault);
/* Fills `found` with `root` and the directories below it. All end in '/'. */
int dataset_list_directories(const char *root, struct string_array *found,
                             struct fault *fault);
/* The file, directory or pattern that an input stands for. */
const char *dataset_place(const struct qres_input *input);

/* ---- dataset_snapshot.c ------------------------------------------------- */

/* The name of the file that a merge creates in a new partition. */
#define NEW_FILE_NAME "part-0.qres"

/* The path with a final '/', allocated; NULL unless it is a directory. */
char *dataset_directory_root(const char *path);
/* The directory with the previous versions of a file. Returns `out`. */
char *dataset_locate_versions(char out[STATE_PATH_SIZE], const char *path);
/* A number that changes if the file is replaced, but not if it grows; or 0. */
uint64_t dataset_identify(const char *path);
/* Adds the directories that contain a path, each with a final '/'. */
int dataset_list_ancestors(const char *path, struct string_array *found);
/* Whether `root` has this entry, and it applies to a file with status `own`. */
bool dataset_has_leftover(const char *root, const char *name,
                          const struct platform_status *own);
/*
 * Call it after listing. Waits for a running change to the dataset's files, and
 * fails if one was interrupted.
 */
int dataset_begin_snapshot(struct qres_dataset *dataset, struct fault *fault);
/*
 * Whether the files that were opened since may belong to different versions.
 * `new_files` is 0 at first, and must be kept for further attempts.
 */
bool dataset_is_torn(const struct qres_dataset *dataset, size_t *new_files);

/* ---- dataset_schema.c --------------------------------------------------- */

/* Adds a copy of a column. Returns 0 or QRES_E_MEMORY. */
int dataset_schema_append(struct dataset_schema *schema,
                          const struct qres_field *field,
                          const struct qres_logical *type);
/* Decides the types that depend on all files. */
void dataset_schema_finish(struct dataset_schema *schema);
/* Appends a copy, or NULL, to `refusals`. Returns 0 or QRES_E_MEMORY. */
int dataset_add_refusal(struct qres_dataset *dataset, const char *reason);
/* Sets `refusals`, and warns of the types that the files disagree on. */
int dataset_schema_report(struct qres_dataset *dataset);
/* Makes a file read words as null where the dataset has numbers. */
void dataset_schema_apply(const struct dataset_schema *schema,
                          const struct u32_array *columns,
                          struct qres_file *file);

/* ---- dataset_partitions.c ----------------------------------------------- */

#define PARTITION_NULL "__HIVE_DEFAULT_PARTITION__"

/* Walks the directories of a path that are named KEY=VALUE. */
struct key_reader {
    const char *rest;
    char key[DATASET_PATH_SIZE];
    char *value; /* within `key`; NULL: null */
};

bool dataset_next_key(struct key_reader *reader);
/* Adds the partition keys and the file name to a finished schema. */
int dataset_add_path_columns(struct qres_dataset *dataset,
                             const struct qres_dataset_plan *plan,
                             struct fault *fault);
/* One row with the value that a file's path gives a column; or NULL. */
const struct qres_cells *dataset_path_value(const struct qres_dataset *dataset,
                                            uint64_t file, uint32_t field);
void dataset_free_path_columns(struct qres_dataset *dataset);

/* ---- dataset_repeats.c -------------------------------------------------- */

/*
 * Sets `is_dropped` of listed text files whose rows a .qres file also has, and
 * fails if that is doubtful. The first `field_count` columns are compared.
 * Damage is reported when its rows are read.
 */
int dataset_find_repeats(struct qres_dataset *dataset, uint32_t field_count,
                         struct fault *fault);

/* ---- dataset_open.c ----------------------------------------------------- */

/* Removes the callbacks and threads. */
void dataset_mute(struct qres_options *options);
/* Closes and removes the files that have `is_dropped`. Returns their number. */
size_t dataset_drop_files(struct qres_dataset *dataset);
/* Reports a fault of the file `path`, and returns its code. */
int dataset_fail(const struct qres_dataset *dataset, const char *path,
                 const struct fault *fault, struct qres_error *error);
/* Passes a notice about `path`. */
void dataset_warn(const struct qres_dataset *dataset, const char *path,
                  const char *format, ...) PRINTF_LIKE(3, 4);
/* Like files_incomplete, for rows of `path`, which it blames for the error. */
int dataset_incomplete(struct qres_dataset *dataset, const char *path,
                       struct fault *fault, const char *format, ...)
    PRINTF_LIKE(4, 5);

static inline struct qres_input
dataset_input_of(const struct dataset_file *file) {
    struct qres_input input = file->input;

    input.path = file->path;
    return input;
}

static inline bool dataset_is_local(const struct qres_input *input) {
    return input->bytes == NULL && input->read == NULL;
}

/* ---- dataset_streams.c -------------------------------------------------- */

/*
 * Reports a recorder's stream as incomplete if rows are lost. `directory` is
 * empty or ends in '/', and `pattern` selects names in it or is empty.
 */
int dataset_check_stream(struct qres_dataset *dataset, const char *directory,
                         const char *pattern, struct fault *fault);

/* ---- dataset_contents.c ------------------------------------------------- */

/*
 * Compares two copies of a table. A difference that a correction or an error
 * bound explains gives DATASET_PREFIX, and so does an unreadable `kept`.
 */
enum dataset_match dataset_match_copy(struct qres_input kept,
                                      struct qres_input copy,
                                      const char *prior);
bool dataset_is_lossy(const struct qres_file *file);

/* ==== Dataset select (dataset_select.c) =================================== */

/* Formats that only the Python package reads. */
#define COLUMNAR_EXTENSIONS ".parquet .pq .arrow .arrows .feather .ipc"
#define PACKED_EXTENSIONS   ".zip .zst .xz .bz2"

enum dataset_origin {
    DATASET_LIST,          /* every entry is a table */
    DATASET_PATTERN,       /* all but the files of a deletion */
    DATASET_DIRECTORY,     /* .qres files */
    DATASET_DIRECTORY_TEXT /* also text tables and arrays */
};

/*
 * Sets `is_skipped` and `is_dropped` of the files from `first` on, so that one
 * copy of each table remains.
 */
int dataset_select(struct qres_dataset *dataset, size_t first,
                   enum dataset_origin origin, struct fault *fault);
/* Refuses or drops the files whose columns are not those of the table. */
int dataset_find_other_tables(struct qres_dataset *dataset,
                              struct fault *fault);
/* Whether the columns of a known text table have only the names c0, c1, ... */
bool dataset_lacks_header(const struct qres_file *file);
/* The last component, with its trailing slash if it has one. */
const char *dataset_last_name(const char *path);
/* Whether a directory reads such a name, at least after it is unpacked. */
bool dataset_names_table(const char *path);
const char *dataset_skipped_remedy(const char *path);
/* Whether its name is of the kind `first` or later. The path ends in '/'. */
bool dataset_skips_directory(const char *path, enum dataset_entry first);
/* Whether it is neither a partition nor always skipped. */
bool dataset_is_plain_directory(const char *path);
/* It is local unless `remote_file` is the relative path of a file in it. */
bool dataset_holds_series(const char *path, const char *remote_file);
/* Whether such a directory has segments, or the log may have rows for it. */
bool dataset_has_tagged_rows(const char *path, const char *remote_file);
/* For a daily file of a stream, the length of its directory; otherwise 0. */
size_t dataset_stream_size(const char *remote_file);
/* Whether a local directory is within a stream's, and may contain tables. */
bool dataset_is_in_stream(const char *path);

/* ==== Dataset times (dataset_times.c) ===================================== */

/* 1990 and 2100: the years in which numbers are detected as Unix times. */
#define UNIX_FIRST_NS INT64_C(631152000000000000)
#define UNIX_END_NS   INT64_C(4102444800000000000)

/* Whether a time lies in these years, at least if its unit is larger. */
bool dataset_scales_to_unix_time(int64_t time_ns);
bool dataset_spans_overlap(const struct time_span *a,
                           const struct time_span *b);
ARRAY_STRUCT(group_times_array, struct group_times);
/* See selection_group_times. A table without timestamps gives no items. */
int dataset_group_times(const struct qres_file *file, bool needs_order,
                        struct group_times_array *groups, struct fault *fault);
/* Extends a span by the times of all rows, which `known` counts. */
int dataset_extend_span(const struct qres_file *file, struct time_span *span,
                        struct fault *fault);

#endif
