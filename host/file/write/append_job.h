/*
 * append_job.h: appends rows to an existing file.
 *
 * Module: file/write.
 */
#ifndef QRES_HOST_APPEND_JOB_H
#define QRES_HOST_APPEND_JOB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "file_reader.h"
#include "group_index.h"
#include "table_encoding.h"
#include "table_head.h"

/* ==== Append job (append_job.c) =========================================== */

/*
 * More rows at the end of a .qres file. Chunks are added behind END, so a run
 * that is killed at any moment leaves all that was there, and whole groups of
 * what is new. A reader walks the chunks of such a file; the next append drops
 * what is left of a chunk and goes on behind the last whole one.
 */

struct typed_retry;

/* A file to which rows are to be added; zeroed before it is opened. */
struct append_job {
    struct table_head head;   /* its `choice` is the caller's */
    struct group_index index; /* may be that of an earlier append to the file */
    struct file_reader reader; /* its schema is the last one */
    struct tail tail;
    const struct qres_prior *prior;
    struct table_encoding stored; /* of the existing text */
    struct input_encoding input;  /* of the new text; `text` is the caller's */
    uint16_t format; /* that the file tells: nothing newer may follow */
    bool by_name;    /* the caller's: a typed table matches columns by name */
    bool is_logged;  /* the caller's: a program wrote the text for this file */
    uint8_t level;   /* archive or quick as the last row group, or edge */
    struct typed_retry *retry; /* the caller's; see typed_append.c; or NULL */
};

/*
 * Two appends at a time would write over each other, so this waits as in
 * lock_wait.h. *lock is to be closed. Never lock the file's write-ahead log
 * while holding it: all writers take that lock first.
 */
int append_lock(int *lock, const char *path, struct fault *fault);
/* The same, but a recorder never `waits`. */
int append_lock_take(int *lock, const char *path, bool waits,
                     struct fault *fault);
/*
 * Looks at the file so far, which must live as long as the job. New chunks
 * are to stand at job->index.end, and nothing behind them.
 *
 *   prior  in  for a file that names it; zeroed: none at hand
 */
int append_job_open(struct append_job *job, struct input *file,
                    const struct qres_prior *prior, struct fault *fault);
/*
 * The last rows cost a row group to decode, and most input does not need them.
 * If the caller sets head.defers_last before opening, they are read only here
 * or by append_job_pack.
 */
int append_job_read_last(struct append_job *job, struct fault *fault);
/* Sets the fields of `next` that follow from the file. */
int append_job_continue(struct append_job *job, struct pack_job *next,
                        struct fault *fault);
/*
 * Codes all of next->in behind it. Of `next` the caller has filled in what it
 * wishes; the rest follows from the file. `type` and `channels` are as in
 * pack_detect, and refused if the file has others.
 */
int append_job_pack(struct append_job *job, struct pack_job *next,
                    uint32_t type, uint32_t channels,
                    struct pack_counts *counts, struct fault *fault);
/* The same for rows of a table's text that go on where the last ones end. */
int append_job_rows(struct append_job *job, struct pack_job *next,
                    struct pack_counts *counts, struct fault *fault);
void append_job_close(struct append_job *job);

/* QRES_E_VERSION if a file of that format cannot hold pages of the level. */
int append_check_level(unsigned format, unsigned level, struct fault *fault);

/* ==== Typed append (typed_append.c) ======================================= */

/*
 * Converts new rows to the columns and types of a typed table. Spec:
 * spec/table.md 10.3.
 */

#define WIDER_TYPES_MAX 4

/* New rows. */
struct typed_rows {
    const struct qres_field *fields; /* [count]; their names and units */
    const struct batch_view *views;  /* [count]; all of one length */
    uint32_t count;
    uint64_t first_row; /* for messages */
};

/*
 * What an append of text leaves, with QRES_E_STATE, if columns without values
 * require unrelated types, or decimals more digits. The caller rewrites the
 * file ("Merge job" in file_dataset.h), appends `text` and frees both members.
 */
struct typed_retry {
    struct batch_schema columns;
    struct qres_buffer
        text;             /* the input in UTF-8, which may have been a pipe */
    bool is_for_decimals; /* the caller's: other columns keep their types */
};

/* Adds the names of stored fields. Returns 0 or QRES_E_MEMORY, as the next. */
int typed_append_index(struct column_union *names,
                       const struct qres_field *fields, uint32_t count);
/* Fills `places` [count] with the column of each new field, or COLUMN_NONE. */
int typed_append_match(struct column_union *names,
                       const struct qres_field *fields, uint32_t count,
                       uint32_t *places);
/* QRES_E_DATA if both have a unit, and not the same. */
int typed_append_check_unit(const struct qres_field *stored,
                            const struct qres_field *given,
                            struct fault *fault);
/* Lists the types that a column may widen to, narrowest first. */
size_t typed_append_wider_types(const struct batch_type *type,
                                struct batch_type wider[WIDER_TYPES_MAX]);
/*
 * Gives a decimal `type` at least 38 digits and the first scale, from its own
 * on, that holds the numbers or strings of `view`, and replaces `out` by them.
 * Stored rows must then be rewritten. QRES_E_RANGE if there is no such type.
 */
int typed_append_widen_decimal(struct qres_logical *type,
                               const struct batch_view *view,
                               struct batch_column *out);
/* For a binding: 1 if it had to widen `type`, otherwise 0 or an error. */
int typed_append_fit_decimal(struct qres_logical *type, uint64_t kind,
                             const struct qres_logical *given,
                             const struct qres_batch *column);
/*
 * Writes the job's table to next->out, with the decimal types of `columns`
 * (see struct typed_retry). QRES_E_RANGE if a stored value does not fit.
 */
int typed_append_refine(const struct append_job *job,
                        const struct batch_schema *columns,
                        const struct pack_job *next, struct fault *fault);
/* Returns QRES_E_RANGE with a message about a value that does not fit. */
int typed_append_reject(const struct batch_schema *schema, uint32_t column,
                        const struct batch_view *view, size_t row,
                        uint64_t first_row, struct fault *fault);

/* The last schema of the job's file, with its categories; to be freed. */
int typed_append_schema(const struct append_job *job,
                        struct batch_schema *schema, struct fault *fault);
/*
 * Puts the rows into the columns of their names, in the types of `schema`.
 * Columns that they lack are null.
 *
 *   job  in  NULL: a value that does not fit is QRES_E_RANGE. Otherwise its
 *            column in `schema` is widened, if the file's values survive that.
 *   out  out lent, in the order of `schema`
 *
 * After an error, `schema` may have been widened in part and must be discarded.
 */
int typed_append_conform(const struct append_job *job,
                         struct batch_schema *schema,
                         const struct typed_rows *rows,
                         struct batch_columns *out, struct fault *fault);

/* The same for a batch. */
struct typed_batch {
    const struct batch_schema *schema;
    const struct qres_batch *batch;
    uint64_t first_row; /* for messages */
};
int typed_append_batch(const struct append_job *job,
                       struct batch_schema *schema,
                       const struct typed_batch *given,
                       struct batch_columns *out, struct fault *fault);

#endif
