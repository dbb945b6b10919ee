/*
 * merge_input.h: how a merge reads its inputs and their timestamps.
 *
 * Module: file/dataset. Private to this module. Spec: spec/inference.md 10.
 */
#ifndef QRES_HOST_MERGE_INPUT_H
#define QRES_HOST_MERGE_INPUT_H

#include "file_dataset.h"
#include "row_queue.h"

struct merge_row;

/* Instants in nanoseconds. */
ARRAY_STRUCT(time_array, int64_t);

struct merge_input {
    const char *path;
    struct platform_status status; /* zeroed if it has only a write-ahead log */
    bool is_stored;                /* a .qres file */
    bool is_target;
    bool is_listed; /* by a directory or a pattern */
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
    struct time_array instants;  /* of a further input, ascending */
    struct merge_member *member; /* or NULL */
    /* Its rows in the formats of the first input, as a .qres file; or empty. */
    struct qres_buffer converted;
    bool was_compared;
    bool loses_types; /* by the conversion, and that is not reported yet */
    struct u32_array path_keys; /* fields that the target's path supplies */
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
    char bounds[2][QRES_MOMENT_TEXT_SIZE]; /* room for those of the plan */
};

/* ---- merge_open.c ------------------------------------------------------- */

/* Like files_open, for any kind of input. */
struct qres_file *merge_open_file(const struct merge_job *merge, size_t index,
                                  const struct qres_options *options,
                                  struct fault *fault);
/* Sets `converted` of a further input if it needs that; see new_rows.h. */
int merge_convert_input(struct merge_job *merge, size_t index);
/* Opens an intact table, and blames it for errors. Close *file in any case. */
int merge_open_input(struct merge_job *merge, size_t index,
                     struct qres_file **file);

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
/* Refuses a flushed result whose rows would be read with other times. */
int merge_verify_times(struct merge_job *merge);

/* ---- merge_lines.c ------------------------------------------------------ */

/* Receives the stored text of a row, with its line ending. */
typedef int merge_take_line(void *context, uint32_t row, struct qres_cell line,
                            bool is_malformed);
/* A sink of a table decoder that appends to a buffer. */
int merge_collect_text(void *buffer, const uint8_t *bytes, size_t size);
/* Prints the row group that was read last, unless it has malformed rows. */
int merge_print_lines(const struct table_groups *groups,
                      struct qres_buffer *text);
/* Passes on its rows. `text` is the result of merge_print_lines. */
int merge_read_lines(const struct table_groups *groups,
                     const struct qres_buffer *text, merge_take_line *take,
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
/* Writes that text to a scratch file, new if `fd` is -1. Always close it. */
int merge_restore_text(const struct qres_file *file, struct output *scratch,
                       struct fault *fault);
/* Its last line, if that qualifies. Returns 0 or QRES_E_MEMORY. */
int merge_read_last_line(const struct qres_file *file, bool may_have_ending,
                         struct qres_buffer *line);
/* Like merge_restore_text, in UTF-8 and without the `omitted` fields. */
int merge_export_text(const struct qres_file *file,
                      const struct u32_array *omitted, enum qres_form form,
                      struct output *scratch, struct fault *fault);
#define MERGE_EXPORT_HEAD ((struct qres_head_choice){.header = 1, .skip = 1})
/* Adds the text to a join. `bypass` may be NULL. */
int merge_join_file(struct joined *joined, const char *path,
                    const struct qres_file *file,
                    const struct u32_array *omitted,
                    struct merge_bypass *bypass, struct fault *fault);

/* ---- merge_stage.c ------------------------------------------------------ */

/* The rows of all inputs as one text table. */
struct merge_stage {
    struct output scratch;
    struct input first;
    struct input appended;       /* in the scratch file, unless `is_joined` */
    struct qres_file *shortened; /* see merge_request.unfinished_row */
    struct input table;          /* both, or only one of them */
    struct merge_bypass bypass;
    bool is_joined; /* otherwise it has the format of the first input */
};

/* Sets the row counts of the inputs. Close the stage in any case. */
int merge_stage_open(struct merge_stage *stage, struct merge_job *merge);
void merge_stage_close(struct merge_stage *stage);
/* Text that is split into rows again must have as many as before. */
int merge_check_row_count(struct merge_job *merge, uint64_t written,
                          uint64_t expected);

#endif
