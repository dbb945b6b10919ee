/*
 * merge_private.h: the state and the steps of a merge.
 *
 * Module: file/dataset. Private to this module.
 */
#ifndef QRES_HOST_MERGE_PRIVATE_H
#define QRES_HOST_MERGE_PRIVATE_H

#include "file_dataset_private.h"
#include "merge_input.h"
#include "merge_series.h"

/* ==== Merge state ========================================================= */

/*
 * What the steps of a merge share. merge_text.c and merge_typed.c each present
 * the rows of all inputs in common columns, and write the result. Between the
 * two, merge_rows.c selects and orders the rows as opaque bytes.
 */

#define MERGE_SECOND_NS INT64_C(1000000000)

/* An input of a merge within a directory: a stored file, or some new rows. */
struct merge_member {
    const char *path;
    /* New rows are a .qres file in this part of a scratch file. */
    const struct output *scratch; /* or NULL */
    uint64_t offset;
    uint64_t size;
    /* Positions of well-formed rows that repeat others, as a probe found. */
    struct u64_array duplicates;
    uint64_t probed_rows;
    /* New rows that an update offers to several files: */
    bool *is_matched; /* [rows] by one of them; or NULL */
    uint32_t home;    /* the `number` of the last one, which adds the others */
};

struct merge_row;

/* Divides the rows of the only input into members. */
struct merge_router {
    /* Sets the number of the row's part, or MERGE_NO_PART to omit it. */
    int (*route)(void *context, const struct merge_row *row, int64_t *part);
    /* The part has been written to `scratch`, from `offset` to its end. */
    int (*add_part)(void *context, int64_t part, uint64_t offset,
                    uint64_t row_count);
    void *context;
    struct output *scratch;
};

#define MERGE_NO_PART (-1)

/* How a merge takes part in a change to a directory. */
struct merge_share {
    struct merge_member *const *members; /* [path_count]; NULL with `router` */
    const struct merge_router *router;   /* or NULL */
    bool is_probe;      /* it only fills in the members' `duplicates` */
    const char *output; /* instead of the target; NULL: nothing is kept */
    /* The path that the result will have, if the first input is only a model
     * for its columns and format; or NULL. */
    const char *new_path;
    /* Of the directory, with all new rows; NULL unless rows are removed. */
    struct merge_series *series;
    uint64_t partition; /* of the target, as `series` knows it */
    /* Is told of each stored row that a new one replaces; or NULL. */
    int (*on_replaced)(void *context, uint32_t number,
                       const struct merge_row *row);
    void *context;
    const struct qres_buffer
        *sources;         /* the note of a compacted file; or NULL */
    uint32_t number;      /* of the target, from 1 */
    unsigned date_orders; /* of the directory, a bit each */
};

/* The row groups of the first input. Zeroed: all are encoded again. */
struct merge_groups {
    struct group_times_array times; /* if merge_needs_times */
    ARRAY(bool) is_copied;
    bool is_used; /* by the walks from now on */
    int64_t part; /* see merge_peek_row */
};

struct merge_job {
    struct merge_request request;
    struct merge_input *inputs; /* [input_count] */
    size_t input_count;
    size_t tried_count;       /* further inputs; see merge_convert_input */
    bool has_listing;         /* a path is a directory or a pattern */
    struct batch_schema keys; /* of partitions; owns the strings of `inputs` */
    struct qres_file *first;
    struct batch_schema fields; /* of the request: retyped, then new ones */
    const char *target;
    char *root;         /* the target with a final '/', if it is a directory */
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
    struct merge_groups groups;
    struct merge_series *series; /* `own_series`, or that of the share */
    struct merge_series own_series;
    struct string_array
        listed;               /* the files of `root` to change; or empty: all */
    uint64_t listed_identity; /* the sum of dataset_identify over the inputs */
    struct time_span deleted;
    uint64_t added_rows;
    uint64_t progress[2]; /* done and total, in a change to a directory */
    bool is_finished;     /* see start_merge */
    bool is_unchanged;    /* so the result is not written */
    bool
        needs_encoding; /* the types have changed, so groups cannot be copied */
    struct dataset_stamp stamp; /* of the result */
    bool is_reordered;
    bool has_other_rows; /* than before, or in another order */
    bool has_data_index; /* an input has an unnamed index that is no range */
    bool ignores_clock;  /* a column of times of day is not in the timestamp */
    /* See merge_note_input: */
    struct merge_times times;
    struct u32_array key_fields; /* of the first input, by column of `series` */
    struct u32_array key_places; /* the same in the result; or COLUMN_NONE */
    bool is_key[QRES_COLUMNS_MAX]; /* the columns in `key_places` */
    uint32_t first_places[QRES_COLUMNS_MAX];
    const char *partial_path; /* the first input that lacks columns; or NULL */
    const char *lacked_name;
    bool is_respelled[QRES_COLUMNS_MAX];
    struct qres_merged result;
    struct qres_deletion deletion;
};

/* ---- merge_inputs.c ----------------------------------------------------- */

/* Sets `inputs` and `keys`, which also become the fields of the request. */
int merge_list_inputs(struct merge_job *merge);
/* Refuses to repeat rows in a directory that seems to be one table. */
int merge_check_neighbours(struct merge_job *merge);
/* Whether two paths differ only in file names, numbers and partitions. */
bool merge_are_in_one_table(const char *a, const char *b);
/* The options of the request, for a step that reports to this merge. */
struct qres_options merge_relay_options(struct merge_job *merge);
/* The sum of dataset_identify over the inputs that are not the target. */
uint64_t merge_identify_inputs(const struct merge_job *merge);
/* Sets `root` and `listed` if a request deletes from each of several files. */
int merge_list_targets(struct merge_job *merge);
/* Refuses a file or directory in the archive of a recorder. */
int merge_refuse_recorded(struct merge_job *merge, const char *path);

/* ---- merge_job.c -------------------------------------------------------- */

/* Warns once if an input has the name of a column in another case. */
int merge_note_spelling(struct merge_job *merge,
                        const struct column_union *names, uint32_t column,
                        const char *name);
/* After the result is written: whether it is more than a repack. */
bool merge_changes_rows(const struct merge_job *merge);
/* The same, unless the merge only prepares the file for an append. */
bool merge_is_recorded(const struct merge_job *merge);
/* Keeps a warning until the commit. Returns 0 or QRES_E_MEMORY. */
int merge_notice(struct merge_job *merge, const char *format, ...)
    PRINTF_LIKE(2, 3);

static inline bool merge_has_result(const struct merge_job *merge) {
    return !merge->request.adds_columns_only ||
           merge->result.added_columns != 0 ||
           merge->request.retyped_count != 0 || merge->request.note != NULL;
}

/* Zeroed outside a directory. */
static inline const struct merge_share *
merge_share_of(const struct merge_job *merge) {
    static const struct merge_share none;

    return merge->request.share != NULL ? merge->request.share : &none;
}

static inline bool merge_corrects_rows(const struct merge_job *merge) {
    return merge->request.plan.updates != 0 ||
           merge->request.plan.range_action == QRES_RANGE_REPLACE;
}

static inline bool merge_removes_rows(const struct merge_job *merge) {
    return merge->request.plan.updates != 0 ||
           merge->request.plan.range_action != QRES_RANGE_NONE;
}

static inline bool merge_has_range(const struct merge_job *merge) {
    return merge->request.plan.start != NULL ||
           merge->request.plan.stop != NULL;
}

static inline bool merge_has_time_options(const struct merge_job *merge) {
    return merge->request.options.time != NULL ||
           merge->request.options.time_format != NULL;
}

static inline bool merge_needs_times(const struct merge_job *merge) {
    return merge->request.plan.sorts != 0 || merge_removes_rows(merge);
}

static inline bool merge_edits_rows(const struct merge_job *merge) {
    return merge_needs_times(merge) ||
           merge->request.plan.removes_duplicates != 0 ||
           merge_share_of(merge)->router != NULL ||
           merge_share_of(merge)->new_path != NULL;
}

/* ---- merge_rows.c ------------------------------------------------------- */

#define MERGE_PROGRESS_ROWS 65536
#define MERGE_NO_NEW_TIMES                                                     \
    "no new row has a valid timestamp; check the new files, or delete the "    \
    "range instead of replacing it"
/* Reads any Unix time as its plain number. */
#define MERGE_COUNT_FORMAT "%9s"

struct merge_row {
    struct qres_cell bytes; /* equal for duplicates */
    size_t ignored_size;    /* final bytes, which hold an unnamed index */
    uint64_t series; /* the sum of merge_series_hash over its key columns */
    size_t input;
    uint64_t position; /* in a member: among its well-formed rows */
    /* If not 0, it stands for the rows of a row group that is copied. */
    uint32_t copied_rows;
    size_t group;
    bool is_malformed;
    bool is_replaced; /* by an update */
    bool has_time;
    bool has_invalid_time; /* its cells are not null, but misfit the format */
    /* Without has_time: zeroed, or read by MERGE_COUNT_FORMAT. */
    struct qres_moment moment;
    int64_t key; /* orders instants; +-QRES_MOMENT_FAR if it cannot */
};

static inline bool merge_has_sort_key(const struct merge_row *row) {
    return row->has_time && row->key != QRES_MOMENT_FAR &&
           row->key != -QRES_MOMENT_FAR;
}

static inline uint32_t merge_count_rows(const struct merge_row *row) {
    return row->copied_rows != 0 ? row->copied_rows : 1;
}

typedef int merge_visit(void *visitor, const struct merge_row *row);

struct merge_source {
    /* Visits the rows of the inputs from `first_input` on. */
    int (*walk)(void *context, size_t first_input, merge_visit *visit,
                void *visitor);
    void *context;
    const struct time_columns *times; /* if merge_needs_times */
    bool may_copy;                    /* it can skip row groups */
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
/* Fills in the first and the last timestamp of merge->deletion. */
void merge_describe_deletion(struct merge_job *merge,
                             const struct time_span *deleted);
/* The `origin` of a queued row that has the index of a copied row group. */
#define MERGE_COPIED_GROUP 1

/* ---- merge_range.c ------------------------------------------------------ */

/* Parses the plan's time range. An absent bound stays zeroed. */
int merge_parse_range(struct merge_job *merge, const char *format,
                      struct qres_moment range[2]);
/* Whether rows of the group may lie in that range, which must have a bound. */
bool merge_range_overlaps(const struct qres_merge_plan *plan,
                          const struct qres_moment range[2],
                          const struct group_times *times);

/* ---- merge_groups.c ----------------------------------------------------- */

/* Whether the request and the first input allow row groups to be copied. */
bool merge_may_copy(const struct merge_job *merge);
/* Chooses the row groups to copy. Requires the inputs' `instants`. */
int merge_choose_groups(struct merge_job *merge,
                        const struct qres_moment range[2]);
/* Excludes the row group that has this row of the first input. */
void merge_touch_row(struct merge_job *merge, uint64_t row);
/* Ends the choice; the walks then visit each copied group as one row. */
int merge_settle_groups(struct merge_job *merge);
bool merge_skips_group(const struct merge_job *merge, size_t index);
int merge_visit_group(const struct merge_job *merge, size_t index,
                      merge_visit *visit, void *visitor);

/* ---- merge_output.c ----------------------------------------------------- */

/* Writes the rows of merge_peek_row as a file, and sets their number. */
typedef int merge_pack(void *context, const struct pack_job *job,
                       uint64_t *row_count);

/* Like row_queue_peek, but NULL where the rows for one merge_pack end. */
const struct queued_row *merge_peek_row(const struct merge_job *merge,
                                        const uint8_t **bytes);
/* Whether merge_write_rows will copy row groups, and so requires `notes`. */
bool merge_splices(const struct merge_job *merge);
/* Writes merge->rows. `notes` are the META chunks of the table. */
int merge_write_rows(struct merge_job *merge, merge_pack *pack_rows,
                     void *context, const struct qres_buffer *notes);

/* ---- merge_keys.c ------------------------------------------------------- */

#define MERGE_KEY_SIZE 64

/* Reads some columns of a table as text, row by row. Zeroed: no columns. */
struct key_cursor {
    struct qres_rows *rows;
    uint64_t row; /* in the batch */
};

int key_cursor_open(struct key_cursor *cursor, const struct qres_file *file,
                    const struct u32_array *fields, struct fault *fault);
/* Moves to the next row, or clears *more. Refuses malformed rows. */
int key_cursor_next(struct key_cursor *cursor, bool *more, struct fault *fault);
/* Empty for null. */
struct qres_cell key_cursor_cell(const struct key_cursor *cursor,
                                 uint32_t index);

/* Reads the `series` of each row of a file. Zeroed: it is always 0. */
struct series_walk {
    struct key_cursor cells;
    const struct qres_file *file;
    struct u32_array fields;
};

/* Close the cursor in any case. */
int series_walk_open(struct series_walk *cursor, struct merge_job *merge,
                     const struct qres_file *file);
int series_walk_next(struct series_walk *cursor, struct merge_job *merge,
                     uint64_t *series);
void series_walk_close(struct series_walk *cursor);

/* Whether two paths differ only in their last components. */
bool merge_are_siblings(const char *a, const char *b);
/* The value of the outermost directory with this key, "" for null; or NULL. */
const char *merge_path_value(const char *path, const char *name,
                             struct key_reader *reader);
/* The field that is named like a partition key; or COLUMN_NONE. */
uint32_t merge_find_key_field(const struct qres_file *file, const char *key);
/* 64 bits, so that different texts never have the same one in practice. */
uint64_t merge_hash(uint64_t seed, struct qres_cell text);

static inline uint64_t merge_hash_row(const struct merge_row *row) {
    return merge_hash(0,
                      (struct qres_cell){row->bytes.text,
                                         row->bytes.size - row->ignored_size});
}

/* One form for equal values of a key, such as 06 and 6.0; it may be `out`. */
struct qres_cell merge_normalize_key(struct qres_cell value,
                                     char out[MERGE_KEY_SIZE]);
/* Sets `path_keys` of the further inputs, and checks their values. */
int merge_find_path_keys(struct merge_job *merge);
bool merge_is_path_key(const struct u32_array *path_keys, uint32_t field);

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
    struct name_table *categories; /* [schema.count] after the survey */
    bool lists_categories;         /* during that pass */
    bool has_text_input;
    struct u32_array orders[BATCH_COLUMNS_MAX]; /* see category_order_find */
    bool drops_attributes;
    bool trusts_first;    /* its rows fit its types, so this pass skips them */
    uint32_t row_numbers; /* their column; or COLUMN_NONE */
    /* The input that is being read: */
    size_t input;
    struct qres_file *file;
    struct qres_rows *values;
    struct qres_rows *texts; /* the same cells of a text table; or NULL */
    uint32_t places[BATCH_COLUMNS_MAX]; /* in `schema`; or COLUMN_NONE */
    uint64_t first_row;                 /* of the batch */
    struct batch_column scratch;
    struct batch_columns columns; /* a batch in the types of `schema` */
    struct time_columns times;
    struct typed_times row_times;
    merge_visit *visit;
    void *visitor;
    struct qres_buffer record;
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
