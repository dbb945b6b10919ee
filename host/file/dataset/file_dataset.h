/*
 * file_dataset.h: reads many files as one table, and merges them.
 *
 * Module: file/dataset. It implements qres-scan.h and qres-merge.h.
 */
#ifndef QRES_HOST_FILE_DATASET_H
#define QRES_HOST_FILE_DATASET_H

#include <stdbool.h>
#include <stddef.h>

#include "base_collections.h"
#include "group_scan.h"
#include "open_file.h"
#include "qres-files.h"
#include "qres-merge.h"
#include "qres-scan.h"
#include "scan_reader.h"
#include "table_batch.h"
#include "input_survey.h"

struct joined;

/* ==== Dataset reader (dataset_reader.c) =================================== */

/* What the language bindings need beyond qres-scan.h. */

/* Of a selection, only the members that struct qres_query also has apply. */
struct scan_source dataset_scan_source(const struct qres_dataset *dataset);

/*
 * Lets later batches keep dictionaries of strings. For a column of the latest
 * batch, dataset_scan_words then returns NULL, or the strings to which its
 * values are uint32_t indices. See batch_column_gather.
 */
void dataset_scan_allow_words(struct qres_scan *scan);
const struct batch_column *dataset_scan_words(const struct qres_scan *scan,
                                              size_t column);

/* A checksum of the rows in the first bytes of a file. Zeroed: unknown. */
struct dataset_stamp {
    uint64_t size;
    uint32_t checksum;
};

struct dataset_member {
    void *context; /* of its qres_input */
    uint64_t row_count;
    uint64_t field_count;
    uint32_t names_checksum;
    struct dataset_stamp stamp;
    uint32_t layout; /* see dataset_checksum_layout */
};

struct dataset_member dataset_member_at(const struct qres_dataset *dataset,
                                        size_t index);

/* Whether rows may have been appended after the categories were stored. */
bool dataset_may_have_grown(const struct qres_file *file);

/*
 * Like qres_file_groups, but ignores the row range.
 *
 *   statistics  out  [group_count] for each listed row group, of the column of
 *                    the first filter; or NULL
 */
int dataset_list_groups(const struct qres_dataset *dataset,
                        const struct qres_selection *selection,
                        struct qres_row_group *groups,
                        struct qres_statistics *statistics, uint64_t *count,
                        struct qres_error *error);

/* ==== Dataset ============================================================= */

/*
 * Many files as one table. public header: qres-scan.h. The rules are in
 * spec/inference.md.
 */

#define DATASET_PATH_SIZE 4096
/* Begins a notice that the command prints even with --quiet. */
#define DATASET_WARNING "warning: "

/* The statistics of one column over a whole file. */
struct column_summary {
    struct qres_statistics statistics;
    struct batch_type type;
};

struct dataset_file {
    char *path;
    struct qres_input input; /* without `path` and `listed_in` */
    bool is_listed;          /* by a directory or a pattern */
    bool may_be_side_file;   /* see dataset_may_be_side_file */
    bool is_skipped;         /* by its name, but it may hold rows */
    bool is_dropped;
    bool is_text; /* not a .qres file */
    bool is_typed;
    bool lacks_header;
    uint64_t field_count;
    uint32_t time_column;    /* 1 + the position of its first one; 0: none */
    uint32_t names_checksum; /* to notice that it has been replaced */
    uint32_t layout;         /* see dataset_checksum_layout */
    struct qres_file *open;  /* NULL: scans open it again */
    /* By field of the dataset: 1 + its position in the file; 0: absent. */
    struct u32_array columns;
    struct column_summary *summaries; /* by position; NULL: unknown */
    struct dataset_stamp stamp;
    uint64_t first_group;
    uint64_t end_group;
};

/* A difference between a file and the earlier ones. */
struct column_conflict {
    const char *path;
    const char *name; /* of the column in that file */
    const char *text; /* NULL: none */
};

/* The least that a type needs to hold the values of all files. 0: none. */
struct column_needs {
    uint8_t integer_bits; /* without the sign */
    bool is_signed;
    uint8_t float_bits;   /* of the significand */
    uint8_t whole_digits; /* of decimals */
    uint8_t scale;
    uint8_t time_unit; /* of timestamps; UINT8_MAX: some have none */
};

/* What the files so far have shown of a column. */
struct column_traits {
    const char *values; /* such as "numbers"; NULL: all were null */
    bool has_type;      /* otherwise its type is only a placeholder */
    bool has_words;     /* they made it text in some file */
    bool has_markers;   /* some file has only words such as NA */
    bool has_cell_unit; /* a text table has set `cell_unit` */
    uint8_t cell_unit;  /* written in the cells; 0: none */
    uint8_t marks[2];   /* by which a declared type read 1.100 and 1,100 */
    /* For '.' and ',': the delimiter of a file that shows or presumes it. */
    uint8_t shown_with[2];
    uint8_t presumed_with[2];
    struct qres_meaning_counts cells; /* only numbers and words */
    struct column_needs needs;
    struct column_conflict type;
    struct column_conflict spelling;
    const char *refusal; /* if units, zones or marks differ; or NULL */
};

/* The union of the columns of all files. Zeroed: empty. */
struct dataset_schema {
    struct column_union names;
    ARRAY(struct qres_field) fields; /* these three: [names.count] */
    ARRAY(struct qres_logical) types;
    ARRAY(struct column_traits) traits;
    struct column_union distinct; /* names that one file has in two cases */
    bool has_typed_table;
    bool finds_nulls; /* in typed tables, which may require decoding them */
    /* `distinct` or `finds_nulls` came too late: clear it and add all again. */
    bool is_stale;
    uint64_t row_count; /* of the files so far */
    bool is_fixed;      /* by a preset */
    struct batch_schema strings;
};

/* A partition key or the file name. */
struct path_column {
    uint32_t field;
    struct batch_column values; /* one row for each file */
    struct qres_cells *rows;    /* [files] each of these rows by itself */
};

struct qres_dataset {
    atomic_uint users;
    struct qres_dataset *self;
    /* Holds only the name and the options, for errors and notices. */
    struct qres_file reporter;
    struct qres_text_hints hints;
    bool selects_types; /* see struct files_access */
    bool is_confined;   /* the plan has `authorize` */
    struct dialect_memo dialects;
    bool skips_repeats;  /* a text would be read if a .qres file changed */
    bool has_named_zone; /* in the row times of a typed table */
    /* The timestamp columns of the first file, and of one that differs. */
    char time_names[2][128];
    char other_time_path[60];
    struct u64_array identities;    /* see dataset_begin_snapshot */
    struct string_array identified; /* their paths */
    bool was_changing; /* a merge has finished since the files were listed */
    bool is_reopened;  /* with a preset */
    char directory[DATASET_PATH_SIZE]; /* current when it was opened, or "" */
    char root[DATASET_PATH_SIZE];      /* common to all inputs and files */
    ARRAY(struct dataset_file) files;
    ARRAY(struct dataset_file) skipped;
    ARRAY(const char *) refusals; /* by field: why no scan reads it; or NULL */
    struct string_array copies;   /* skipped, as `files` has all their rows */
    ARRAY(const char *) paths;
    ARRAY(struct qres_row_group) groups;
    ARRAY(struct path_column) path_columns;
    struct dataset_schema schema;
    uint32_t stored_count; /* fields before those that only paths supply */
    struct qres_dataset_info info;
};

/* ---- dataset_paths.c ---------------------------------------------------- */

/* Whether a path names one table, and neither a directory nor a pattern. */
bool dataset_is_single(const char *path);
/* Whether it is named like a recorder's segment, which datasets refuse. */
bool dataset_is_segment(const char *path);

/* ---- dataset_schema.c --------------------------------------------------- */

/* Adds the columns of a file, and sets `columns` as in struct dataset_file. */
int dataset_schema_add(struct dataset_schema *schema,
                       const struct qres_file *file, bool is_alone,
                       struct u32_array *columns, struct fault *fault);
/*
 * Gives mixed types the narrowest type that holds them instead of 64 bits, as
 * the Python package promises. Call it before the first scan.
 */
void dataset_schema_narrow(struct qres_dataset *dataset);
/* Removes the columns; `distinct` and `strings` stay. */
void dataset_schema_clear(struct dataset_schema *schema);
void dataset_schema_free(struct dataset_schema *schema);

/* ---- dataset_open.c ----------------------------------------------------- */

/* What was decided for a dataset, so that another process can read a part. */
struct dataset_preset {
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint64_t field_count; /* 0: the columns are decided again */
    const char *root;
    const char *directory;
    /* [inputs] limits each file to the rows that it had; or NULL. */
    const struct dataset_member *members;
    const char *const *refusals; /* [field_count] of the dataset; or NULL */
};

/* Valid until the dataset is closed. */
struct dataset_preset dataset_preset_of(const struct qres_dataset *dataset);
/*
 * Like qres_dataset_open_plan. With a preset, which is copied, the inputs must
 * be among the `paths` of its dataset, and opening reports no notices.
 */
int dataset_open_preset(struct qres_dataset **dataset,
                        const struct qres_dataset_plan *plan,
                        const struct qres_options *options,
                        const struct dataset_preset *preset,
                        struct qres_error *error);
/* Lists NULL-terminated paths, and sets only `files` and `copies`. */
int dataset_open_listing(struct qres_dataset **dataset,
                         const char *const *paths,
                         const struct qres_options *options,
                         struct qres_error *error);
/* Appends the files that NULL-terminated paths stand for, without opening. */
int dataset_list_names(const char *const *paths,
                       const struct qres_options *options,
                       struct string_array *names, struct qres_error *error);
struct scan_table dataset_table(const struct qres_dataset *dataset);

/* ==== Dataset aggregate (dataset_aggregate.c) ============================= */

/* The extremes or the count of a column, from statistics. */

enum dataset_aggregate {
    DATASET_NO_AGGREGATE,
    DATASET_MIN,
    DATASET_MAX,
    DATASET_MIN_MAX, /* two rows */
    DATASET_COUNT    /* of the values that are not null */
};

/*
 * Computes the result of a full scan, but decodes only the row groups whose
 * statistics leave it open. Values are ordered as in filters.
 *
 *   range  in   only `start` and `stop` apply
 *   out    out  reset to the column's kind, or to QRES_I64 for a count
 *
 * Fails like qres_scan_open and qres_scan_next.
 */
int dataset_aggregate(const struct qres_dataset *dataset, const char *name,
                      const struct qres_query *range,
                      enum dataset_aggregate aggregate,
                      struct batch_column *out, struct qres_error *error);

/*
 * True if the cell format shows that the first row group has no timestamp finer
 * than a microsecond in this column. Decodes no page. See dataset_times.c.
 */
bool dataset_starts_in_microseconds(const struct qres_dataset *dataset,
                                    uint32_t field);

/* ==== Dataset export (dataset_export.c) =================================== */

/* Writes the rows of a dataset in a file format. */

/*
 * Like qres_file_export, but values are written in the dataset's types. Uses
 * the selection's `columns`, `rows`, `start` and `stop`, and requires `counts`,
 * which replaces the notices about omitted rows. Errors go to `failure`.
 */
int dataset_export(const struct qres_dataset *dataset,
                   const struct qres_selection *selection,
                   const struct format_entry *format, output_sink *write,
                   void *context);

/* ==== Dataset times (dataset_times.c) ===================================== */

/*
 * Checks of appended rows and of time ranges. The command,
 * datasets and the Python package share them.
 */

struct file_growth;

/*
 * Checks the rows from `first_row` on, before their append is committed.
 * Returns QRES_E_DATA if they repeat stored rows, or lack a usable timestamp
 * (spec/inference.md 10). A file without timestamps passes, as does one that
 * cannot be read.
 */
int dataset_check_append(const char *path, const struct qres_options *options,
                         uint64_t first_row, struct fault *fault);
/* The same for a new table of several inputs, which may repeat rows. */
int dataset_check_joined(const char *path, const struct qres_options *options,
                         uint64_t first_row, struct fault *fault);

/* New rows that the file has already, and that an append skips. */
struct append_repeats {
    struct u64_array rows; /* ascending positions among the well-formed ones */
    uint64_t row_count;    /* of all well-formed new rows */
    uint64_t other_lines;  /* comments and so on, stored among the equal rows */
    uint64_t known_lines; /* the caller's: so many first rows are skipped too */
    bool was_line_open; /* the caller's: a merge may have ended the next one */
    bool repeats_last;  /* one equals the last well-formed stored row */
    bool are_accepted;  /* the caller's: none is searched for */
};

void dataset_free_repeats(struct append_repeats *repeats);

/* Chunks that are to follow the first `offset` bytes and `first_row` rows. */
struct staged_growth {
    const struct input *file;
    uint64_t offset;
    const struct input *chunks;
    uint64_t first_row;
};

/* Like dataset_check_append, but lists the rows to skip in zeroed `repeats`. */
int dataset_check_staged(struct staged_growth *growth, const char *prior,
                         struct append_repeats *repeats, struct fault *fault);
/* The `check` of an appender. Its context may receive the refused repeats. */
int dataset_check_growth(struct file_growth *growth, struct fault *fault);

/*
 * Applies files_place_bound with the zone of the dataset's timestamp column.
 * QRES_E_ARG also if there is a bound, and the files use different columns.
 */
int dataset_place_range(const struct qres_dataset *dataset, const char **start,
                        const char **stop, char rooms[2][QRES_MOMENT_TEXT_SIZE],
                        struct fault *fault);

/* ==== Merge job (merge_job.c) ============================================= */

/*
 * Rewrites tables into one file, which appears on commit. public header:
 * qres-merge.h. An append that adds columns writes to the uncommitted copy, so
 * that both changes are one atomic step.
 */

struct merge_job;
struct merge_share;

/* What it points to must stay valid until merge_close. */
struct merge_request {
    const char *const *paths; /* [path_count], at least 1 */
    size_t path_count;
    struct qres_merge_plan plan;
    struct qres_options options;
    uint32_t group_rows; /* 0: the default */
    /* Further inputs contribute their columns, but no rows. */
    bool adds_columns_only;
    /* With adds_columns_only: [field_count] as for qres_add_columns. */
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint64_t field_count;
    /*
     * So many fields, which come first, are new types for columns of a typed
     * table. QRES_E_RANGE if one of these columns has a value, unless it is a
     * decimal that gains digits and still holds its values, or it only gains
     * ordered categories.
     */
    uint32_t retyped_count;
    const char *note; /* of a typed table; NULL keeps that of the file */
    /* Receives the name of the temporary file; or NULL. */
    void (*on_temporary)(const char *path);
    /* A text table with so many rows loses its last line, which is open. */
    uint64_t unfinished_row;
    bool encodes_all;                /* no row group is copied */
    bool is_command;                 /* `qres merge`, which reports more */
    const struct merge_share *share; /* in a change to a directory; or NULL */
};

/* Like qres_merge. `merged` may be NULL. */
int merge_run(const struct merge_request *request, struct qres_merged *merged,
              struct qres_error *error);

/*
 * Locks the output until merge_close, and writes the result to a temporary
 * file. Errors also go to the `failure` callback of the options.
 */
int merge_open(struct merge_job **merge, const struct merge_request *request,
               struct qres_error *error);
/* The temporary file; NULL if adds_columns_only has nothing to change. */
const char *merge_copy_path(const struct merge_job *merge);
const struct qres_merged *merge_result(const struct merge_job *merge);
/* Gives the temporary file its name, and then reports the notices. */
int merge_commit(struct merge_job *merge, struct qres_error *error);
/* Discards a result that was not committed. Accepts NULL. */
void merge_close(struct merge_job *merge);

/*
 * For an append with new columns to the file `target`. If `path` repeats
 * partition keys of the target's path, checks their values, joins the other
 * columns and returns 1. Otherwise returns 0, or an error.
 */
int merge_join_without_keys(struct joined *joined, const char *target,
                            const char *path,
                            const struct qres_options *options,
                            struct fault *fault);
/*
 * Writes the text of `input` in UTF-8 to a scratch file, without the repeats of
 * an append to `target`. Returns 1 instead if the input completes the target's
 * last line, which must first be removed. Close `scratch` in any case.
 */
int merge_omit_repeats(const struct qres_file *target,
                       const struct qres_file *input,
                       const struct append_repeats *repeats,
                       struct output *scratch, struct fault *fault);
/* The value that a file's path gives a column, for a binding; or false. */
bool merge_find_path_key(const char *target, const char *name,
                         char value[DATASET_PATH_SIZE]);
/* Whether two texts are the same value of a partition key. */
bool merge_keys_match(const char *a, const char *b);
/* Like input_survey_path, but a write-ahead log alone counts as stored. */
struct input_survey merge_survey(const char *path);
/* Like joined_add, for the text that a .qres file restores. */
int merge_join_stored(struct joined *joined, const char *path,
                      const struct qres_options *options, struct fault *fault);

#endif
