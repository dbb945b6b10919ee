/*
 * file_read_private.h: declarations that only this module uses.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_FILE_READ_PRIVATE_H
#define QRES_HOST_FILE_READ_PRIVATE_H

#include "output.h"
#include "rewritten.h"
#include "sample_array.h"
#include "source_format.h"
#include "table_export.h"
#include "table_restorer.h"
#include "time_columns.h"
#include "typed_table.h"

struct qres_threads;
struct schema_record;
struct stored_kind;
struct unpack_counts;
struct unpack_job;

/* ==== Typed table (typed_table.c) ========================================= */

/* Where the parts of a column are in the current row group. */
struct typed_parts {
    struct file_page page;
    struct qres_cell presence;   /* empty: missing cells are nulls */
    struct qres_cell dictionary; /* of strings */
};

/* ==== Rewritten text (rewritten.c) ======================================== */

/* Writes what is held back. */
int rewritten_finish(struct rewritten *output, struct output *out,
                     struct fault *fault);

/* ==== Typed schema (typed_schema.c) ======================================= */

/* Both rotate the 2^64 - 1 values other than INT64_MIN, which is null. */
static inline int64_t typed_phase_add(int64_t cell, int64_t phase) {
    return cell == INT64_MIN           ? cell
           : cell <= INT64_MAX - phase ? cell + phase
                                       : cell - INT64_MAX + phase + INT64_MIN;
}
static inline int64_t typed_phase_remove(int64_t value, int64_t phase) {
    return value == INT64_MIN          ? value
           : value > INT64_MIN + phase ? value - phase
                                       : value - INT64_MIN - phase + INT64_MAX;
}

/* ==== Typed export (typed_export.c) ======================================= */

/* `chosen` [count] must outlive the export; NULL: all columns. */
int typed_export_open(struct typed_export *export,
                      const struct typed_table *table, const uint32_t *chosen,
                      uint32_t count);

/* ==== Typed times (typed_times.c) ========================================= */

/*
 * Takes the key from the user's choice, from the file's note of times (`noted`)
 * or from the first timestamp column. Reads no rows. Unless the key is
 * a timestamp column, the caller completes it by inference.
 */
int typed_times_choose(struct typed_times *times,
                       const struct typed_table *table,
                       const struct qres_schema *names,
                       const struct time_choice *choice,
                       const struct time_key *noted, struct fault *fault);
/* Decodes the key's columns of the current row group. */
int typed_times_read(struct typed_times *times, struct typed_table *table,
                     struct file_reader *reader, struct fault *fault);
/* Returns an enum time_state, and the time if that is TIME_KNOWN. */
uint8_t typed_times_at(const struct typed_times *times,
                       const struct typed_table *table, const char *format,
                       uint32_t row, struct qres_moment *moment);
/* The range of a row group by its index entry; false if that does not tell. */
bool typed_times_range(const struct typed_times *times,
                       const struct typed_table *table,
                       const struct group_place *place,
                       struct qres_moment range[2]);
void typed_times_close(struct typed_times *times);

/* ==== NumPy output (npy_output.c) ========================================= */

/* Little-endian rows as the samples of a NumPy file. Spec: spec/table.md 5. */

/* Zeroed: rows are written unchanged. */
struct npy_output {
    struct qres_array array; /* set by the caller; freed with the output */
    /* Fortran order: each batch of rows so far, column by column. */
    struct output spool;
    ARRAY(size_t) batch_rows; /* of each batch */
    struct qres_buffer column;
    uint64_t row_count;
    bool has_spool;
};

/*
 * Writes `count` rows of `row_size` bytes in the array's byte order; `rows` may
 * be modified. Rows of a Fortran-order array are held until npy_output_finish:
 * in memory if the array is small, otherwise in a temporary file.
 */
int npy_output_write(struct npy_output *output, uint8_t *rows, size_t count,
                     size_t row_size, struct output *out, struct fault *fault);
/* Writes the rows that were held. */
int npy_output_finish(struct npy_output *output, struct output *out,
                      struct fault *fault);
void npy_output_close(struct npy_output *output);

/* ==== Text pipeline (text_pipeline.c) ===================================== */

/* Groups of a table to text, several at a time. Spec: spec/table.md 1. */

/* What is done with a group that is text, in the order of the file. */
struct text_group {
    const uint8_t *text;
    size_t size;
    uint64_t offset; /* of its chunk */
    uint32_t rows;
    int result; /* not 0: the text is what came before this error */
};
typedef int text_pipeline_give(void *context, const struct text_group *group,
                               struct fault *fault);

/*
 * The GROUP in `chunk`, the reader's last, and all that follow it up to another
 * chunk. The reader must decode nothing ahead. Text and errors are those that
 * one group after the other gives.
 */
int text_pipeline_run(struct file_reader *reader, struct file_chunk *chunk,
                      struct qres_threads *threads, text_pipeline_give *give,
                      void *context, struct fault *fault);

/* ==== Restoration (unpacker.c) ============================================ */

/* ---- its state ---------------------------------------------------------- */

struct restorer {
    const struct unpack_job *job;
    struct unpack_counts *counts;
    struct file_reader reader;
    struct file_chunk chunk; /* the current one */
    struct source_format source;
    const struct stored_kind *kind; /* that it is restored as */
    struct npy_output npy;
    ARRAY(int64_t) cells;
    uint8_t *rows; /* in the output if that is memory, else own_rows */
    ARRAY(uint8_t) own_rows;
    struct qres_buffer columns; /* samples that wait to be interleaved */
    struct table_restorer table;
    struct typed_table typed; /* is restored as CSV */
    struct typed_export export;
    struct qres_table_decoder *text;
    struct rewritten spelled; /* what comes of the text */
    struct fault *fault;      /* for the writer of text */
    bool begun;
    bool is_parallel; /* the chunk is the first of several groups of text */
};

/* ==== Time trial (time_trial.c) =========================================== */

#define TIME_DAY_NS INT64_C(86400000000000)

/* Reads the current row group. All but `key` and `is_strict` must be zero. */
int time_trial_run(struct time_trial *trial,
                   const struct table_restorer *table);

/* Whether no other order reads more of the rows. */
bool date_evidence_fits(const struct date_evidence *evidence, uint8_t order);

/* ==== Time columns (time_columns.c) ======================================= */

/* Ends the alternative format if only the zone is ambiguous. */
#define TIME_CST_SUFFIX " CST"

/* The first step, from the first intact row group at or after `first_group`. */
int time_columns_search(struct time_columns *times, struct table_groups *groups,
                        const struct time_key *given, size_t first_group,
                        struct fault *fault);
/* Sets the key and its alternative from the evidence. */
void time_columns_conclude(struct time_columns *times);

/* ==== Time span (time_span.c) ============================================= */

/*
 * From what an INDEX says of the key's first column, without its cells. False
 * where that does not tell: some cells have no number, or their numbers do
 * not rise with the times.
 */
bool time_span_place(struct time_span *span, const struct time_key *key,
                     const struct qres_shape *shape,
                     const struct group_place *place);

/* ==== Row selection (printer.c) =========================================== */

/* ---- its state ---------------------------------------------------------- */

/* What to print: resolves columns, rows and times. Needs the schema. */
int selection_begin(struct printer *printer, struct fault *fault);

/* Whether the statistics prove that every row is within the time range. */
bool selection_covers_place(const struct printer *printer,
                            const struct group_place *place);
bool selection_has_place_by_time(const struct printer *printer,
                                 const struct group_place *place);

#endif
