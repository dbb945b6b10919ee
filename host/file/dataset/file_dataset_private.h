/*
 * file_dataset_private.h: declarations that only this module uses.
 *
 * Module: file/dataset. Other modules include file_dataset.h.
 */
#ifndef QRES_HOST_FILE_DATASET_PRIVATE_H
#define QRES_HOST_FILE_DATASET_PRIVATE_H

#include "appender_copy.h"
#include "common_columns.h"
#include "file_dataset.h"
#include "file_wal.h"
#include "packer.h"
#include "row_queue.h"

/* ==== Dataset reader (dataset_reader.c) =================================== */

/*
 * A checksum of the note and the declared columns, so that a binding examines
 * only one of many similar files.
 */
uint32_t dataset_checksum_layout(const struct qres_file *file);

/* Identifies the rows of a file, in a way that appends do not affect. */
struct dataset_stamp dataset_stamp_of(const struct qres_file *file);
/*
 * QRES_E_DATA if the file has been rewritten since the stamp was taken. With
 * `known`, a rewrite passes if the old statistics hold for `row_count` rows.
 */
int dataset_check_stamp(const struct qres_file *file,
                        struct dataset_stamp stamp,
                        const struct dataset_file *known, uint64_t row_count,
                        struct fault *fault);

/*
 * Whether a .qres file that fails that check still has `row_count` rows, and
 * no timestamp shows that inserted rows have displaced some of them.
 */
bool dataset_accepts_rewrite(const struct qres_file *file,
                             const struct dataset_file *known,
                             uint64_t row_count);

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
/* The file, directory or pattern that an input stands for. */
const char *dataset_place(const struct qres_input *input);

/* ---- dataset_schema.c --------------------------------------------------- */

/* Adds a copy of a column. Returns 0 or QRES_E_MEMORY. */
int dataset_schema_append(struct dataset_schema *schema,
                          const struct qres_field *field,
                          const struct qres_logical *type);
/* Decides the types that depend on all files. */
void dataset_schema_finish(struct dataset_schema *schema);
/* Makes a file read words as null where the dataset has numbers. */
void dataset_schema_apply(const struct dataset_schema *schema,
                          const struct u32_array *columns,
                          struct qres_file *file);

/* ---- dataset_partitions.c ----------------------------------------------- */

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
 * warns. The first `field_count` columns are compared. Returns 0,
 * QRES_E_MEMORY or QRES_E_CANCEL; damage is reported when its rows are read.
 */
int dataset_find_repeats(struct qres_dataset *dataset, uint32_t field_count);

/* ---- dataset_open.c ----------------------------------------------------- */

/* Warns once of a rewritten file, which a worker thread may have found. */
void dataset_report_rewrite(struct qres_dataset *dataset);
/* Removes the callbacks and threads. */
void dataset_mute(struct qres_options *options);
/* Closes and removes the files that have `is_dropped`. Returns their number. */
size_t dataset_drop_files(struct qres_dataset *dataset);
/* Reports a fault of the file `path`, and returns its code. */
int dataset_fail(const struct qres_dataset *dataset, const char *path,
                 const struct fault *fault, struct qres_error *error);
/* Passes a notice about `path`, unless the text is empty. */
void dataset_warn(const struct qres_dataset *dataset, const char *path,
                  const char *format, ...) PRINTF_LIKE(3, 4);

static inline bool dataset_is_local(const struct qres_input *input) {
    return input->bytes == NULL && input->read == NULL;
}

/* ==== Dataset select (dataset_select.c) =================================== */

/* Whether recursion passes over a name. Paths of directories end in '/'. */
bool dataset_skips_directory(const char *path, enum dataset_origin origin);
/* Whether it is neither a partition nor always skipped. */
bool dataset_is_plain_directory(const char *path);
/* It is local unless `remote_file` is the relative path of a file in it. */
bool dataset_holds_series(const char *path, const char *remote_file);
/* Whether such a directory has segments, or the log may have rows for it. */
bool dataset_has_tagged_rows(const char *path, const char *remote_file);
bool dataset_is_segment(const char *path);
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
/* Extends a span by the times of all rows, which `known` counts. */
int dataset_extend_span(const struct qres_file *file, struct time_span *span,
                        struct fault *fault);

/* ==== Merge state ========================================================= */

/*
 * What the steps of a merge share. merge_text.c and merge_typed.c each present
 * the rows of all inputs in common columns, and write the result. Between the
 * two, merge_rows.c selects and orders the rows as opaque bytes.
 */

struct merge_input {
    const char *path;
    struct platform_status status; /* zeroed if it has only a write-ahead log */
    bool is_stored;                /* a .qres file */
    bool is_target;
    bool was_opened;
    bool is_muted; /* its notices have been reported */
    const char *
        *keys; /* [merge->keys.count] values as text, or NULL for none */
    uint64_t row_count;
    struct time_key time; /* those of the result, as it reads them */
    bool has_unix_times;
    bool is_time_imposed; /* on its own, it uses other columns */
    bool has_span;        /* it replaces the rows from first_key to last_key */
    int64_t first_key;
    int64_t last_key;
    int64_t surplus[2]; /* old minus new rows with each of these keys */
};

/* The timestamps of the first input that has any, and how others compare. */
struct merge_times {
    struct time_key key; /* in columns of the result */
    bool is_given;
    bool is_converted; /* to a typed column, so formats do not matter */
    bool has_other_formats;
    bool has_ambiguous_input;
    uint8_t date_order;
    struct time_span kept; /* of the result, if merge_needs_times */
    struct string_array
        rivals;            /* values of --time that must remove the same rows */
    uint64_t deleted_hash; /* of the positions of the removed rows */
};

struct merge_job {
    struct merge_request request;
    struct merge_input *inputs; /* [input_count] */
    size_t input_count;
    bool has_listing;         /* a path is a directory or a pattern */
    struct batch_schema keys; /* of partitions; owns the strings of `inputs` */
    struct qres_file *first;
    struct batch_schema fields; /* of the request: retyped, then new ones */
    const char *target;
    const char *blamed; /* the file that an error is about */
    struct fault fault;
    struct string_array notices;
    struct row_tail tail; /* of the target; excludes appenders and recorders */
    int lock;             /* excludes `qres append` */
    bool is_in_place;     /* the target is an input */
    struct output out;
    struct qres_threads *threads;
    struct pack_job pack;  /* output, level, threads and progress */
    struct row_queue rows; /* see merge_select_rows */
    bool is_reordered;
    bool needs_index;   /* kept rows differ only in an index that is omitted */
    bool ignores_clock; /* a column of times of day is not in the timestamp */
    /* See merge_note_input: */
    struct merge_times times;
    bool is_key[QRES_COLUMNS_MAX]; /* of an update, besides the timestamp */
    uint32_t first_places[QRES_COLUMNS_MAX];
    const char *partial_path; /* the first input that lacks columns; or NULL */
    const char *lacked_name;
    uint32_t lacked_count;
    bool is_respelled[QRES_COLUMNS_MAX];
    struct qres_merged result;
    struct qres_deletion deletion;
};

/* ---- merge_inputs.c ----------------------------------------------------- */

/* Sets `inputs` and `keys`, which also become the fields of the request. */
int merge_list_inputs(struct merge_job *merge);
/* A path of the request that lists the target among other files; or NULL. */
const char *merge_find_target_listing(const struct merge_job *merge);

/* ---- merge_job.c -------------------------------------------------------- */

/* Opens an intact table, and blames it for errors. Close *file in any case. */
int merge_open_input(struct merge_job *merge, size_t index,
                     struct qres_file **file);
/* Warns once if an input has the name of a column in another case. */
int merge_note_spelling(struct merge_job *merge,
                        const struct column_union *names, uint32_t column,
                        const char *name);
/* Keeps a warning until the commit. Returns 0 or QRES_E_MEMORY. */
int merge_notice(struct merge_job *merge, const char *format, ...)
    PRINTF_LIKE(2, 3);

static inline bool merge_has_result(const struct merge_job *merge) {
    return !merge->request.adds_columns_only ||
           merge->result.added_columns != 0 ||
           merge->request.retyped_count != 0 || merge->request.note != NULL;
}

static inline bool merge_corrects_rows(const struct merge_job *merge) {
    return merge->request.plan.updates != 0 ||
           merge->request.plan.range_action == QRES_RANGE_REPLACE;
}

static inline bool merge_removes_rows(const struct merge_job *merge) {
    return merge->request.plan.updates != 0 ||
           merge->request.plan.range_action != QRES_RANGE_NONE;
}

static inline bool merge_needs_times(const struct merge_job *merge) {
    return merge->request.plan.sorts != 0 || merge_removes_rows(merge);
}

static inline bool merge_edits_rows(const struct merge_job *merge) {
    return merge_needs_times(merge) ||
           merge->request.plan.removes_duplicates != 0;
}

/* ---- merge_rows.c ------------------------------------------------------- */

#define MERGE_PROGRESS_ROWS 65536
/* Reads any Unix time as its plain number. */
#define MERGE_COUNT_FORMAT "%9s"

/* The value of an unnamed index; see spec/inference.md 9.1. */
struct merge_label {
    uint32_t value; /* plus 1; 0: none */
    uint32_t frame; /* equal for the rows of one write or append */
};

static inline bool merge_labels_distinguish(struct merge_label a,
                                            struct merge_label b) {
    return a.frame == b.frame && a.value != b.value && a.value != 0 &&
           b.value != 0;
}

struct merge_row {
    struct qres_cell bytes; /* equal for duplicates */
    size_t ignored_size;    /* final bytes, which hold `label` */
    struct merge_label label;
    struct qres_cell key_cells; /* equal if the columns of `is_key` are */
    size_t input;
    bool is_malformed;
    bool is_replaced; /* by an update */
    bool has_time;
    /* Without has_time: zeroed, or read by MERGE_COUNT_FORMAT. */
    struct qres_moment moment;
    int64_t key; /* orders instants; +-QRES_MOMENT_FAR if it cannot */
};

static inline bool merge_has_sort_key(const struct merge_row *row) {
    return row->has_time && row->key != QRES_MOMENT_FAR &&
           row->key != -QRES_MOMENT_FAR;
}

typedef int merge_visit(void *visitor, const struct merge_row *row);

struct merge_source {
    /* Visits the rows of the inputs from `first_input` on. */
    int (*walk)(void *context, size_t first_input, merge_visit *visit,
                void *visitor);
    void *context;
    const struct time_columns *times; /* if merge_needs_times */
};

/*
 * Checks the timestamps and the key of an input, and notes the columns that it
 * would make null. Call it for each input in order, with the columns of its
 * fields in the result.
 */
int merge_note_input(struct merge_job *merge, size_t index,
                     const struct qres_file *file, const uint32_t *places);
/* Whether a row lies in the period that a further input covers. */
bool merge_is_in_new_span(const struct merge_job *merge,
                          const struct merge_row *row);
/* Fills merge->rows with the rows of the result, and counts them. */
int merge_select_rows(struct merge_job *merge,
                      const struct merge_source *source);

/* ---- merge_times.c ------------------------------------------------------ */

/* What the timestamps of all rows have shown. */
struct merge_survey {
    const struct merge_input *inputs; /* set by the caller, as the next */
    bool is_unix_time;
    struct time_span span;
    bool has_other_unit;
    bool has_zone;
    bool has_offset; /* other than 0 */
    bool lacks_zone;
};

/* Refuses doubtful timestamps, which would delete or shuffle rows for good. */
int merge_check_times(const struct time_columns *times, struct fault *fault);
/* The part of merge_note_input that fills merge->times. */
int merge_note_times(struct merge_job *merge, size_t index,
                     const struct qres_file *file, const uint32_t *places);
void merge_survey_row(struct merge_survey *survey, const struct merge_row *row);
/* Refuses doubtful units and zones. An absent bound of `range` is zeroed. */
int merge_check_survey(struct merge_job *merge,
                       const struct merge_survey *survey,
                       const struct qres_moment range[2]);
/* Repeats the merge as a dry run for each rival, and refuses a difference. */
int merge_try_rivals(struct merge_job *merge);
/* Refuses a flushed result whose rows would be read with other times. */
int merge_verify_times(struct merge_job *merge);

/* ---- merge_update.c ----------------------------------------------------- */

/* The rows of a source after the replacements by timestamp and key. */
struct merge_update {
    struct merge_job *merge;
    const struct merge_source *source;
    struct row_queue edits;   /* by row number */
    struct row_queue applied; /* kept for the next walk */
    struct qres_buffer row;
    int64_t number; /* of the next row */
    merge_visit *visit;
    void *visitor;
};

/* Requires the spans of the inputs. Close the update in any case. */
int merge_update_open(struct merge_update *update, struct merge_job *merge,
                      const struct merge_source *source);
/* Also visits the replaced rows of the first input, with `is_replaced`. */
int merge_update_walk(struct merge_update *update, merge_visit *visit,
                      void *visitor);
void merge_update_close(struct merge_update *update);

/* ---- merge_lines.c ------------------------------------------------------ */

/* Receives the stored text of a row, with its line ending. */
typedef int merge_take_line(void *context, uint32_t row, struct qres_cell line,
                            bool is_malformed);
/* Decodes the row group that was read last. */
int merge_read_lines(const struct table_groups *groups, merge_take_line *take,
                     void *context);

/* Malformed rows that bypass a join, queued by the number of the next row. */
struct merge_bypass {
    struct row_queue rows;
    uint64_t next_row; /* well-formed rows so far */
    uint32_t input;
    bool has_wrapper; /* that input is a JSON array inside an object */
};

/* The lines above the rows of the text that a known file restores. */
struct qres_head_choice merge_head_of(const struct qres_file *file);
/* Writes that text to a scratch file, which is to be closed in any case. */
int merge_restore_text(const struct qres_file *file, struct output *scratch,
                       struct fault *fault);
/* Adds that text to a join. `bypass` may be NULL. */
int merge_join_file(struct joined *joined, const char *path,
                    const struct qres_file *file, struct merge_bypass *bypass,
                    struct fault *fault);

/* ---- merge_stage.c ------------------------------------------------------ */

/* The rows of all inputs as one text table. */
struct merge_stage {
    struct output scratch;
    struct input table; /* the scratch file, or the only input */
    struct merge_bypass bypass;
    bool is_joined; /* otherwise it has the format of the first input */
};

/* Sets the row counts of the inputs. Close the stage in any case. */
int merge_stage_open(struct merge_stage *stage, struct merge_job *merge);
void merge_stage_close(struct merge_stage *stage);
/* Text that is split into rows again must have as many as before. */
int merge_check_row_count(struct merge_job *merge, uint64_t written,
                          uint64_t expected);

/* ---- merge_columns.c ---------------------------------------------------- */

/* The state of a merge into a typed table. */
struct typed_merge {
    struct merge_job *merge;
    struct batch_schema schema; /* with room for BATCH_COLUMNS_MAX */
    struct column_union names;
    double bounds[BATCH_COLUMNS_MAX];
    uint64_t declared_categories[BATCH_COLUMNS_MAX];
    bool has_values[BATCH_COLUMNS_MAX];
    uint32_t requested[BATCH_COLUMNS_MAX]; /* the columns of merge->fields */
    bool is_retyped[BATCH_COLUMNS_MAX];
    bool has_reported_rounding;
    struct name_table *categories; /* [schema.count] after the survey */
    bool lists_categories;         /* during that pass */
    bool has_text_input;
    struct u32_array orders[BATCH_COLUMNS_MAX]; /* see category_order_find */
    bool drops_attributes;
    uint32_t row_numbers; /* their column; or COLUMN_NONE */
    bool has_reported_index;
    uint32_t frame; /* see struct merge_label */
    /* The input that is being read: */
    size_t input;
    struct qres_file *file;
    struct qres_rows *values;
    struct qres_rows *texts; /* the same cells of a text table; or NULL */
    uint32_t places[BATCH_COLUMNS_MAX]; /* in `schema`; or COLUMN_NONE */
    uint64_t first_row;                 /* of the batch */
    size_t next_group; /* the first that visited rows have not reached */
    struct batch_column scratch;
    struct batch_columns columns; /* a batch in the types of `schema` */
    struct time_columns times;
    struct typed_times row_times;
    merge_visit *visit;
    void *visitor;
    struct qres_buffer record;
    struct qres_buffer key_cells;
    struct typed_packer packer;
};

void typed_merge_set_type(struct typed_merge *typed, uint32_t column,
                          const struct qres_field *field,
                          const struct qres_logical *type);
/* Appends a column to the schema. */
int typed_merge_add_column(struct typed_merge *typed,
                           const struct qres_field *field,
                           const struct qres_logical *type);
/* Sets `places` for the current input, and adds its new columns. */
int typed_merge_place_fields(struct typed_merge *typed);
struct batch_view typed_merge_view(const struct qres_rows *rows,
                                   uint32_t field);
/* Widens the schema until it holds the current batch. */
int typed_merge_survey(struct typed_merge *typed);
/* Fills `columns` with the current batch. */
int typed_merge_conform(struct typed_merge *typed);

/* ---- merge_text.c and merge_typed.c ------------------------------------- */

/* Both write merge->out, unless merge_has_result turns out to be false. */
int merge_text_tables(struct merge_job *merge);
int merge_typed_tables(struct merge_job *merge);

#endif
