/*
 * file_write_private.h: declarations that only this module uses.
 *
 * Module: file/write.
 */
#ifndef QRES_HOST_FILE_WRITE_PRIVATE_H
#define QRES_HOST_FILE_WRITE_PRIVATE_H

#include "packer.h"
#include "rewrite.h"
#include "schema_record.h"
#include "table_restorer.h"

struct append_job;
struct joined;
struct joined_part;
struct qres_array;
struct table_head;

/* ==== Error bounds (bound.c) ============================================== */

/* `columns` by name; the schema lives as long as the call. */
int bounds_read(struct bounds *bounds, const struct bound_choice *choice,
                const struct qres_schema *columns, struct fault *fault);
void bounds_close(struct bounds *bounds);

/* The 0.5th and 99.5th percentile, of a million values spread evenly. */
struct spread {
    double *values;
    size_t count;
    uint64_t seen;
    uint64_t stride;
};
int spread_add(struct spread *spread, double value, struct fault *fault);
double spread_range(struct spread *spread);
void spread_close(struct spread *spread);
/* Makes relative bounds absolute, from all rows of the file. */
int bounds_measure_samples(struct bounds *bounds, const struct input *in,
                           uint64_t offset, enum qres_type type,
                           struct fault *fault);
/* The same, and what the columns mean, if the input can be read twice. */
int bounds_measure_table(struct bounds *bounds, const struct input *in,
                         struct qres_meanings *meanings, struct fault *fault);

/* ==== Packer (packer.c) =================================================== */

/* Collects the bytes that are read from the input. */
struct pack_copy {
    struct qres_buffer *bytes;
    bool is_on;
};

/* The parts of pack() by kind of input. */

/* The typed table that an import is appended to. */
struct import_target {
    const struct batch_schema *schema;
    bool is_trial; /* a first pass stores nothing, and may widen `schema` */
    /* Replaces the cells of `batch` by cells in the types of `schema`. */
    int (*convert)(struct import_target *target,
                   const struct batch_schema *given, struct qres_batch *batch,
                   uint64_t first_row, struct fault *fault);
};

/* `target` is NULL for a new file. */
int pack_imported_format(const struct pack_job *job,
                         struct import_target *target,
                         struct pack_counts *counts, struct fault *fault);
int pack_samples(const struct pack_job *job, struct pack_counts *counts,
                 struct fault *fault);

/* ---- for these parts ---------------------------------------------------- */

/* Reads `before` first. */
int pack_read(const struct pack_job *job, struct pack_counts *counts, void *out,
              size_t size, size_t *got, struct fault *fault);
/* Copies the whole input to a temporary file, which `copy` then reads. */
int pack_spool(const struct pack_job *job, struct output *spool,
               struct input *copy, struct fault *fault);
/* Returns `result`, and records it if it is an error without a reason. */
int pack_fail(struct fault *fault, int result);

/* Fills in what all kinds share (level, rows, append) and begins. */
int packer_open(struct packer *packer, const struct pack_job *job,
                struct qres_encoder_config *config, struct fault *fault);
/* Writes what waits. */
int packer_drain(struct packer *packer, struct fault *fault);

/* The newest format whose cell formats and text pages a job may use. */
static inline unsigned pack_text_format(const struct pack_job *job) {
    unsigned newest =
        job->level == QRES_LEVEL_FAST ? QRES_FORMAT(1, 2) : QRES_FORMAT_NEWEST;

    return job->format != 0 && job->format < newest ? job->format : newest;
}

/* ==== JSON columns (json_columns.c) ======================================= */

/*
 * Runs qres_json_survey on the text that begins at `origin` in an input, which
 * must be able to seek unless survey.start is all of the text.
 */
int json_columns_survey(struct json_columns *columns, const struct input *in,
                        uint64_t origin, struct qres_rewrite *rewrite,
                        bool *found, struct fault *fault);
/* The same for a new file. May replace job->in by the copy of a pipe. */
int json_columns_find(struct json_columns *columns, struct pack_job *job,
                      struct qres_rewrite *rewrite, bool *found,
                      struct fault *fault);
/*
 * The same for an append: prepares the file's `rewrite` for the new text, and
 * counts keys that it lacks. QRES_E_DATA if the text cannot continue the file.
 */
int json_columns_follow(struct json_columns *columns, struct pack_job *job,
                        struct qres_rewrite *rewrite, struct fault *fault);
void json_columns_close(struct json_columns *columns);

/* ==== Table head (table_head.c) =========================================== */

/* Reads the file's last rows; its last SCHEMA for them is in `walk`. */
int table_head_last(struct table_head *head, struct file_reader *reader,
                    const struct group_place *last, struct fault *fault);
/*
 * Sets job->start for the file's next rows; QRES_E_DATA if these have other
 * columns.
 */
int table_head_follow(struct table_head *head, struct pack_job *job,
                      struct fault *fault);
/* Whether the table's last line, of its head if it has no rows, is open. */
bool table_head_joins(const struct table_head *head);

/* ==== Bound compare (bound_compare.c) ===================================== */

/* A bound of the error never makes a file larger. */

/* Codes a job by its kind, as it is. */
typedef int pack_once(const struct pack_job *job, struct pack_counts *counts,
                      struct fault *fault);
/* For a job with a bound: rounded, or exactly if that is smaller. */
int bound_compare(const struct pack_job *job, pack_once *code,
                  struct pack_counts *counts, struct fault *fault);

/* ==== Bound roles (bound_table.c) ========================================= */

/*
 * Columns that a general error bound leaves exact. An axis, a coordinate or a
 * status code is not a measurement: rounding moves a row to another place or
 * changes its meaning.
 */

/* Integers with at most so many different values may be codes. */
#define BOUND_CODES_MAX 8

/* The values of a column in its first row group. Zeroed: none. */
struct bound_survey {
    double previous;
    double distinct[BOUND_CODES_MAX];
    uint32_t distinct_count; /* BOUND_CODES_MAX + 1: there are more */
    uint32_t count;
    uint32_t rises;
    uint32_t falls;
    bool has_fraction;
};

void bound_survey_add(struct bound_survey *survey, double value);
/* Whether the column stays exact unless the user names it. */
bool bound_survey_is_exact(const struct bound_survey *survey,
                           struct qres_cell name, uint32_t column,
                           uint32_t column_count);

/* ==== Bound samples (bound_samples.c) ===================================== */

/* Samples rounded within their bounds. */

struct bound_samples {
    struct qres_quantum *quanta; /* [columns] */
    uint32_t columns;
    uint8_t *peeked;
    uint8_t *notes; /* [columns][BOUND_NOTE_SIZE] */
};

/* Front ends and notes of the columns; job->before then holds more. */
int bound_samples_open(struct bound_samples *samples, struct pack_job *job,
                       struct pack_counts *counts, struct qres_column *columns,
                       uint32_t count, struct fault *fault);
/* Rounds interleaved rows in place. */
void bound_samples_round(const struct bound_samples *samples, uint8_t *rows,
                         size_t count);
void bound_samples_close(struct bound_samples *samples);

/* ==== Bound table (bound_table.c) ========================================= */

/* Columns of a table rounded within their bounds. */

struct bound_outcome {
    bool is_spared;     /* an axis, a coordinate or a code that was not named */
    bool is_named_time; /* called like a time, and named in the bound */
    bool is_rounded;    /* a cell was changed */
};

struct bound_table {
    bool is_chosen;
    uint8_t level; /* of the pages */
    struct bounds bounds;
    const struct qres_column *columns; /* their names, in UTF-8 */
    struct qres_quantum *quanta;       /* [bounds.count] */
    uint8_t *kinds; /* [bounds.count] enum qres_kind of the original values */
    struct bound_outcome *outcomes; /* [bounds.count] */
    struct qres_meanings meanings;
    bool is_surveyed; /* the first row group was examined for axes and codes */
    bool is_seen; /* they follow from all rows; of a pipe, from those so far */
    size_t room;  /* bytes by which the rows of a group may get longer */
};

/* Of a group's text before it is rounded: a quarter is left free. */
#define BOUND_TABLE_TEXT_MAX (QRES_TABLE_TEXT_MAX / 4 * 3)

/*
 * `columns` have their names; they and `dialect` outlive the table. `first` is
 * the first row group, or NULL.
 */
int bound_table_open(struct bound_table *table, const struct pack_job *job,
                     const struct qres_dialect *dialect,
                     const struct qres_schema *columns,
                     const struct qres_table_group *first, struct fault *fault);
/* Each group before its columns. */
int bound_table_look(struct bound_table *table,
                     const struct qres_table_group *group);
/*
 * What a new shape means for the bound of a column: its front end, and the
 * shape as it is to be noted.
 */
int bound_table_column(struct bound_table *table, uint32_t index,
                       const struct qres_table_column *column, uint32_t rows,
                       struct qres_front *front, struct qres_shape *noted);
/* Rounds the cells of a column; 0 or QRES_E_MEMORY. */
int bound_table_round(struct bound_table *table, uint32_t index,
                      struct qres_table_column *column, uint32_t rows);
/* Fills in counts->rounded and counts->spared. */
void bound_table_list(const struct bound_table *table,
                      struct pack_counts *counts);
void bound_table_close(struct bound_table *table);

/* ==== Group spool (group_spool.c) ========================================= */

/*
 * Compact copies in memory of some columns of row groups. For inference that
 * revisits row groups after they were written, possibly to a pipe.
 */

#define GROUP_SPOOL_MAX ((size_t)32 << 20) /* bytes */

struct group_spool {
    bool *wanted; /* [columns]; set by the caller. NULL: not open */
    struct qres_buffer bytes;
    ARRAY(size_t) starts; /* of each row group */
    ARRAY(int64_t) cells;
    struct qres_table_column *columns; /* the same; they own no memory */
};

/* Returns 0 or QRES_E_MEMORY; close the spool in either case. */
int group_spool_open(struct group_spool *spool, uint32_t column_count);
/* Returns 0, QRES_E_MEMORY, or QRES_E_LIMIT above GROUP_SPOOL_MAX. */
int group_spool_add(struct group_spool *spool,
                    const struct qres_table_group *group);
/* Makes table_groups_read return the wanted columns from the spool. */
void group_spool_attach(struct group_spool *spool, struct table_groups *groups);
void group_spool_close(struct group_spool *spool);

/* ==== Layout packer (layout_packer.c) ===================================== */

/*
 * Compresses text whose header repeats or whose rows vary. Spec: spec/table.md
 * 8.4.
 *
 * Compression assumes one layout and watches the rows. When a row differs, it
 * scans the input for all columns and starts again with a layout column.
 */

/* pack_table() for a job that may have job->watches_layout set. */
int layout_pack(const struct pack_job *job, struct pack_counts *counts,
                struct fault *fault);

/* ==== NumPy input (npy_input.c) =========================================== */

/* A NumPy file of any layout as little-endian rows. Spec: spec/table.md 5. */

struct npy_input {
    struct input view; /* the original header, then little-endian rows */
    const struct qres_array *array;
    struct input stored; /* the file as it is; can seek */
    struct output spool; /* holds it if the original input cannot seek */
    uint8_t *block;      /* converted rows, [block_rows] at most */
    uint8_t *column;     /* Fortran order: the block by columns */
    size_t block_rows;
    uint64_t block_offset; /* of the block, in bytes after the header */
    size_t block_size;
};

/*
 * Redirects `job`, whose first bytes contain the header of `array`, to the
 * converted view. `input` must not move, and `array` must outlive it. A pipe or
 * gzip stream is first copied to a temporary file, so memory use is bounded.
 * Call npy_input_close after an error too.
 *
 * Returns 0, QRES_E_END or QRES_E_DATA if the file is shorter or longer than
 * its header states, QRES_E_IO or QRES_E_MEMORY.
 */
int npy_input_open(struct npy_input *input, const struct qres_array *array,
                   struct pack_job *job, struct fault *fault);
void npy_input_close(struct npy_input *input);

/* ==== Number guard (number_guard.c) ======================================= */

/* `dialect` must outlive the guard. Returns 0 or QRES_E_MEMORY. */
int number_guard_open(struct number_guard *guard, const struct pack_job *job,
                      const struct qres_dialect *dialect);

/* ==== Rewritten input (rewritten_input.c) ================================= */

/*
 * Converts JSON Lines or aligned text while it is read. Spec: spec/table.md 8.
 */

/* The caller zeroes it, sets three fields, and frees the rewriter. */
struct rewritten_input {
    const struct pack_job *job;
    struct pack_counts *counts;
    struct fault *fault;
    struct qres_rewriter rewriter;
};

/* Like pack_read(), but returns tab-delimited lines if job->rewrite is set. */
int rewritten_read(void *context, uint8_t *out, size_t size, size_t *got);

/* ==== Schema builder (schema_builder.c) =================================== */

/*
 * Infers the schema of a text table while it is written. Spec: spec/table.md
 * 7.2. The result equals inference on the finished file. No function reports an
 * error: after one the builder is closed, the file gets no record, and readers
 * infer the schema.
 */

struct column_guess;

/* Zeroed or closed: ignores row groups and produces no record. */
struct schema_builder {
    struct schema_record record;
    struct qres_meanings meanings;
    struct table_groups groups;   /* owns nothing */
    struct column_guess *guesses; /* [columns] */
    struct group_spool spool;     /* open if a time format is ambiguous */
    struct table_dialect dialect; /* that the file stores */
    bool is_settled;
};

/*
 * After the last row group, adds to builder->dialect what `source` knows of
 * open columns. `types` are those that the user declared, or NULL.
 */
void schema_builder_settle(struct schema_builder *builder,
                           const struct dialect_source *source,
                           const char *types);

/*
 * Starts with the first row group of a new file. `names` has the column names,
 * and `given` is as in time_columns_guess. `dialect` must outlive the builder.
 */
void schema_builder_begin(struct schema_builder *builder,
                          const struct qres_dialect *dialect,
                          const struct qres_schema *names,
                          const struct time_key *given,
                          const struct qres_table_group *first);
/* Starts from the record of a file that is appended to, if it has state. */
void schema_builder_resume(struct schema_builder *builder,
                           const struct qres_dialect *dialect,
                           const struct input *file);
/* Adds each row group as it is stored, the first one included. */
void schema_builder_add(struct schema_builder *builder,
                        const struct qres_table_group *group);
/*
 * Puts the META chunk, or nothing, into an empty buffer. Unless the record
 * `is_required`, it is omitted where it would suppress a warning.
 */
void schema_builder_finish(struct schema_builder *builder, bool is_required,
                           struct qres_buffer *out);
void schema_builder_close(struct schema_builder *builder);

/* ==== Table check (table_check.c) ========================================= */

/*
 * Whether the groups of a table give their text back. The pages of cells are
 * checked by the encoder (qres_encoder_check); this is the rest of the way,
 * from cells to text.
 */

struct table_check {
    struct qres_crew crew;         /* zeroed: no threads */
    struct qres_dialect dialect;   /* as its bytes tell it */
    struct qres_table_group group; /* as a reader gets it */
    struct qres_table_decoder *decoder;
    struct qres_buffer packed; /* the dialect; see table_check_open */
    struct qres_buffer note;
    const uint8_t *expected; /* NULL: any text will do */
    size_t left;             /* of it */
    bool trusts_parser;      /* cells of qres_cell_run_read are not printed */
    bool is_off;             /* bench: table_check_side does not look */
};

/*
 * Packs the dialect to check->packed and unpacks it to check->dialect.
 * QRES_E_STATE if the head does not come back.
 */
QRES_MUST_CHECK int table_check_open(struct table_check *check,
                                     const struct qres_dialect *dialect);
/*
 * Makes the side data, and checks the group with it. Rounded values may change
 * the text. QRES_E_STATE: the group does not hold its text.
 */
QRES_MUST_CHECK int table_check_side(struct table_check *check,
                                     const struct qres_table_group *group,
                                     struct qres_buffer *side, bool is_rounded);
void table_check_close(struct table_check *check);

/* ==== Joined input (joined.c) ============================================= */

/* Makes it the file in work, converted to UTF-8. */
int joined_open_file(struct joined *joined, const char *path,
                     struct fault *fault);
/* qres_table_read of the file in work; the context is `joined`. */
/* After joined_begin(). */
int joined_read(void *context, uint8_t *out, size_t size, size_t *got);

/* Begins to read the file that is open. */
void joined_begin(struct joined *joined, const struct joined_part *part);

/* ==== Typed import (typed_import.c) ======================================= */

/* Appends CSV text to a typed table. Spec: spec/table.md 10.3. */

/*
 * Reads all of next->in into memory, since its last row may widen a column. A
 * header row is optional unless job->by_name is set; without that flag, columns
 * must be in the order of the file.
 */
int typed_import(struct append_job *job, const struct pack_job *next,
                 struct pack_counts *counts, struct fault *fault);
/* The same for the batches of next->imported, matched by name. */
int typed_import_format(struct append_job *job, const struct pack_job *next,
                        struct pack_counts *counts, struct fault *fault);

/* ==== Row times of a text table (table_times.c) =========================== */

struct table_groups;
struct time_columns;

/*
 * Checks the row times against the first row group, which is borrowed.
 *
 *   guessed   in      time_columns_guess for `key`; NULL if it is not known
 *   is_given  in      a user chose the columns of `key`
 *   key       in/out  what the file stores; extended if the rows require it
 */
int table_times_check(struct table_groups *first,
                      const struct time_columns *guessed, bool is_given,
                      struct time_key *key, char warning[TIME_DOUBT_SIZE],
                      struct fault *fault);
/* An append that names the columns of an extended key keeps its format. */
void table_times_keep_stored(const struct input *file, struct time_key *key);

#endif
